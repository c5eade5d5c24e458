#include "server/zab/history/lineage.h"

#include <catch2/catch.hpp>

#include "election_world.h"
#include "server/zab/history/account.h"

namespace paddock::zab {
namespace {

Account account(Zxid committed, std::vector<EpochMark> marks, bool from_birth = false) {
  Account account;
  account.committed = committed;
  account.lineage.marks = std::move(marks);
  account.lineage.from_birth = from_birth;
  return account;
}

}  // namespace

TEST_CASE("a lineage is read as it was written, and anything else is not known") {
  Lineage lineage;
  SECTION("nothing is known") {}
  SECTION("of a server that stood alone") {
    lineage.voters.emplace();
  }
  SECTION("of an ensemble") {
    lineage.voters = without_addresses(with_observer(voters({1, 2, 3}), 4));
    lineage.voters->version = 7;
    lineage.owner = ServerId{2};
    lineage.from_birth = true;
    lineage.marks = {{1, 77, Zxid{}}, {4, 0, EpochMark::kUnknown}, {5, 99, Zxid::of(4, 2)}};
  }
  const std::string bytes = encode_lineage(lineage);
  CHECK(decode_lineage(bytes) == lineage);
  CHECK(decode_lineage(bytes.substr(0, bytes.size() - 1)).empty());
  CHECK(decode_lineage("").empty());
  CHECK(decode_lineage("something else").empty());
}

TEST_CASE(
    "a history that goes on keeps its first epoch and the newest, and forgets those that came to nothing") {
  const Membership served = voters({1, 2, 3});
  Lineage lineage = Lineage().followed_by({1, 11, Zxid{}}, 0, served);
  CHECK(lineage.from_birth);
  CHECK(same_voters(*lineage.voters, served));
  // Nothing was logged in epoch 1: the next one is the first.
  lineage = lineage.followed_by({2, 22, Zxid{}}, 0, served);
  CHECK(lineage.marks == std::vector<EpochMark>{{2, 22, Zxid{}}});
  for (uint32_t epoch = 3; epoch < 200; ++epoch) {
    lineage = lineage.followed_by({epoch, epoch, Zxid::of(epoch - 1, 1)}, epoch - 1, served);
  }
  CHECK(lineage.marks.size() == Lineage::kMostMarks);
  CHECK(lineage.marks.front().epoch == 2);
  CHECK(lineage.marks.back().epoch == 199);
  CHECK(lineage.from_birth);
  // A leader that says nothing of its history: only what is committed is certain to be in it.
  lineage = lineage.followed_by({300, 0, EpochMark::kUnknown}, 150, served);
  CHECK(lineage.marks.size() == Lineage::kMostMarks - 49 + 1);
  // It is followed a second time.
  CHECK(lineage.followed_by({300, 0, EpochMark::kUnknown}, 300, served) == lineage);
}

TEST_CASE("two histories are told by an epoch that they share in name only") {
  const Account one = account(Zxid::of(2, 5), {{1, 10, Zxid{}}, {2, 20, Zxid::of(1, 3)}});
  Account other = account(Zxid::of(2, 1), {{2, 21, Zxid::of(1, 3)}});
  CHECK(are_two_histories(one, other));
  CHECK(are_two_histories(other, one));
  SECTION("not where one of them knows of nothing that was committed in it") {
    other.committed = Zxid::of(1, 3);
    CHECK_FALSE(are_two_histories(one, other));
  }
  SECTION("not where its leader said nothing") {
    other.lineage.marks.front().token = 0;
    CHECK_FALSE(are_two_histories(one, other));
  }
  SECTION("not where nothing is known") {
    other.lineage = {};
    CHECK_FALSE(are_two_histories(one, other));
  }
  SECTION("not beside a server that holds nothing") {
    other.holds = Account::Holds::nothing;
    CHECK_FALSE(are_two_histories(one, other));
  }
}

TEST_CASE("two histories are told by their births, however far apart they are") {
  const Account one = account(Zxid::of(1, 1), {{1, 10, Zxid{}}}, true);
  const Account other = account(Zxid::of(90, 1), {{2, 11, Zxid{}}, {90, 12, Zxid::of(89, 4)}}, true);
  CHECK(are_two_histories(one, other));
  Account older = other;
  older.lineage.from_birth = false;
  older.lineage.marks.front().behind = EpochMark::kUnknown;
  CHECK_FALSE(are_two_histories(one, older));
}

TEST_CASE("the history of a lone server has not gone on where nobody knows its epochs") {
  Account lone = account(Zxid::of(2, 5), {{2, 20, Zxid{}}}, true);
  lone.lineage.voters.emplace();
  // Of an ensemble that began with an earlier version.
  Account ensemble = account(Zxid::of(9, 5), {{7, 0, EpochMark::kUnknown}, {8, 80, Zxid::of(7, 3)}});
  CHECK(are_two_histories(lone, ensemble));
  CHECK(are_two_histories(ensemble, lone));
  SECTION("it has") {
    ensemble.lineage.marks.front() = {2, 20, Zxid{}};
    CHECK_FALSE(are_two_histories(lone, ensemble));
  }
  SECTION("who does not say anything may know them") {
    ensemble.lineage.marks.pop_back();
    CHECK_FALSE(are_two_histories(lone, ensemble));
  }
  SECTION("one that others served, too, may have gone on without this server") {
    lone.lineage.voters = voters({1, 2, 3});
    CHECK_FALSE(are_two_histories(lone, ensemble));
  }
}

TEST_CASE("a history that went on without what is committed is another one") {
  const Account served = account(Zxid::of(5, 120), {{5, 50, Zxid::of(4, 9)}});
  const Account forked =
      account(Zxid::of(7, 3), {{5, 50, Zxid::of(4, 9)}, {6, 60, Zxid::of(5, 80)}, {7, 70, Zxid::of(6, 2)}});
  CHECK(are_two_histories(served, forked));
  CHECK(are_two_histories(forked, served));
  SECTION("not if it had all of it") {
    const Account behind = account(Zxid::of(5, 80), {{5, 50, Zxid::of(4, 9)}});
    CHECK_FALSE(are_two_histories(behind, forked));
  }
  SECTION("also if nothing has been committed since, in an epoch that is in use") {
    Account idle = account(Zxid::of(5, 80), {{5, 50, Zxid::of(4, 9)}, {6, 60, Zxid::of(5, 80)}});
    idle.established = 6;
    CHECK(are_two_histories(served, idle));
  }
  SECTION("not if its epochs came to nothing") {
    const Account hopeful = account(Zxid::of(5, 80), {{5, 50, Zxid::of(4, 9)}, {6, 60, Zxid::of(5, 80)}});
    CHECK_FALSE(are_two_histories(served, hopeful));
  }
}

TEST_CASE("a pending configuration follows the bytes that Paddock 0.1.0 reads of an account") {
  const Account plain = account(Zxid::of(2, 5), {{2, 20, Zxid::of(1, 3)}});
  Account pending = plain;
  pending.pending_config = "server.1=a:1:2:participant\nversion=200000006";
  const std::string bytes = encode_account(pending);
  CHECK(decode_account(bytes) == pending);
  REQUIRE(bytes.starts_with(encode_account(plain)));
  for (size_t size = encode_account(plain).size(); size < bytes.size(); ++size)
    CHECK(decode_account(bytes.substr(0, size)) == plain);
}

TEST_CASE("the accepted epoch follows the bytes that Paddock 0.2.0 reads of an account") {
  Account earlier = account(Zxid::of(2, 5), {{2, 20, Zxid::of(1, 3)}});
  const bool has_pending_config = GENERATE(false, true);
  if (has_pending_config) earlier.pending_config = "server.1=a:1:2:participant\nversion=200000006";
  Account later = earlier;
  later.accepted_epoch = 3;
  const std::string bytes = encode_account(later);
  CHECK(decode_account(bytes) == later);
  REQUIRE(bytes.starts_with(encode_account(earlier)));
  for (size_t size = encode_account(earlier).size(); size < bytes.size(); ++size)
    CHECK(decode_account(bytes.substr(0, size)) == earlier);
}

TEST_CASE("an account is read as it was written, and what others say behind a vote is none") {
  Account said = account(Zxid::of(2, 5), {{2, 20, Zxid::of(1, 3)}});
  said.holds = Account::Holds::remains;
  said.reached = {2, Zxid::of(2, 7)};
  said.established = 3;
  CHECK(decode_account(encode_account(said)) == said);
  CHECK_FALSE(decode_account(""));
  CHECK_FALSE(decode_account("a comment of somebody else"));
}

}  // namespace paddock::zab
