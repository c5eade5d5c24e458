#include "server/zab/identity/local_identity.h"

#include <catch2/catch.hpp>

namespace paddock::zab {
namespace {

constexpr ServerId kHere{1}, kElsewhere{2};

Membership voters_of_three() {
  Membership membership;
  for (const int64_t id : {1, 2, 3}) membership.members[ServerId{id}].id = ServerId{id};
  return membership;
}

// A server that has served epoch 3 of a history with one transaction.
store::Recovered after_serving(ServerId owner) {
  store::Recovered recovered;
  recovered.epochs = {3, 3};
  recovered.last_logged = recovered.checkpoint = Zxid::of(3, 1);
  recovered.lineage = encode_lineage({voters_of_three(), owner, true, {{3, 77, Zxid{}}}});
  return recovered;
}

// kHere of three voters, with what its disk holds.
struct OwnServer {
  Context context{own_options()};
  DiskState disk;
  MemoryLog memory;
  LocalIdentity identity;

  explicit OwnServer(const store::Recovered& recovered)
      : disk(recovered),
        memory(recovered, 10),
        identity({context, context.configs, disk, memory}, recovered, Random(1)) {}

  static EngineOptions own_options() {
    EngineOptions options;
    options.self = kHere;
    options.membership = voters_of_three();
    return options;
  }
};

}  // namespace

TEST_CASE("a server remembers its own promises, and not those of the server whose directory was copied") {
  const OwnServer own(after_serving(kHere));
  CHECK(own.identity.summary().log.state == LogSummary::State::intact);
  CHECK_FALSE(own.identity.may_have_lost_promises());

  const OwnServer copy(after_serving(kElsewhere));
  CHECK(copy.identity.may_have_lost_promises());
}

TEST_CASE(
    "a copy of the leader's epoch remains a copy if its recovery ends before it has stored that epoch") {
  store::Recovered recovered = after_serving(kElsewhere);
  recovered.copied = true;
  OwnServer server(recovered);
  server.identity.follow_epoch(3, OwnServer(after_serving(kElsewhere)).identity.summary().log);
  server.identity.catch_up_with_disk();
  CHECK(server.identity.summary().is_copy);
  CHECK_FALSE(server.identity.summary().has_promises);

  server.disk.enter_epoch(3, server.identity.encode_for_disk());
  server.identity.catch_up_with_disk();
  CHECK_FALSE(server.identity.summary().is_copy);
  CHECK(server.identity.summary().has_promises);
}

TEST_CASE("a new directory has promised nothing, so it has lost nothing") {
  const OwnServer server(store::Recovered{});
  CHECK(server.identity.is_blank());
  CHECK(server.identity.summary().log.state == LogSummary::State::empty);
  CHECK_FALSE(server.identity.may_have_lost_promises());
}

TEST_CASE("a part of a leader's data does not turn an empty directory into a standalone server's") {
  // The directory is new, and the leader has data of a standalone Apache server. Or it was served unused.
  const bool is_unused = GENERATE(false, true);
  const Zxid received = Zxid::of(is_unused ? 3 : 0, 1);
  store::Recovered recovered;
  recovered.epochs = is_unused ? store::Epochs{1, 1} : store::Epochs{};
  recovered.lineage = encode_lineage({Membership{}, {}, false, {}});
  OwnServer server(recovered);
  REQUIRE(server.identity.summary().log.state == LogSummary::State::empty);
  REQUIRE(server.identity.disown_standalone_data(received));
  CHECK(server.identity.summary().log.state == LogSummary::State::empty);

  recovered.last_logged = received;
  OwnServer original(recovered);
  CHECK(was_standalone(original.identity.summary().log));
  CHECK_FALSE(original.identity.disown_standalone_data(received));
  recovered.lineage = encode_lineage(server.identity.lineage());
  CHECK(OwnServer(recovered).identity.summary().log.state == LogSummary::State::damaged);
}

TEST_CASE("a standalone server's data counts as a copy from the report of a twin until its next epoch") {
  store::Recovered recovered = after_serving(kHere);
  recovered.lineage = encode_lineage({Membership{}, {}, true, {{3, 77, Zxid{}}}});
  OwnServer original(recovered);
  CHECK_FALSE(original.identity.summary().is_copy);
  REQUIRE(original.identity.note_twin());

  recovered.lineage = encode_lineage(original.identity.lineage());
  OwnServer restarted(recovered);
  CHECK(restarted.identity.summary().is_copy);
  restarted.identity.lead_epoch(4);
  restarted.identity.entered();
  CHECK_FALSE(restarted.identity.summary().is_copy);
}

TEST_CASE("the previous voters name a renumbered server by its new id") {
  Membership previous = voters_of_three();
  previous.members.erase(kHere);
  previous.members[ServerId{7}].id = ServerId{7};
  previous.members[ServerId{8}].id = ServerId{8};
  store::Recovered recovered = after_serving(ServerId{7});
  recovered.lineage = encode_lineage({previous, ServerId{7}, true, {{3, 77, Zxid{}}}});
  OwnServer server(recovered);
  server.identity.lead_epoch(4);
  const PreviousVoters& stored = server.identity.next_lineage().previous;
  REQUIRE(stored.sets.size() == 1);
  CHECK(stored.sets.front().is_voter(kHere));
  CHECK_FALSE(stored.sets.front().is_voter(ServerId{7}));
  CHECK(stored.changed_in == 4);
}

TEST_CASE("the lineage of an epoch takes its place when that epoch is current") {
  OwnServer server(after_serving(kHere));
  server.identity.lead_epoch(4);
  CHECK(server.identity.lineage().marks.back().epoch == 3);
  const EpochMark next = server.identity.next_lineage().marks.back();
  CHECK(next.epoch == 4);
  CHECK(next.token != 0);
  CHECK(next.previous_zxid == Zxid::of(3, 1));
  server.identity.entered();
  CHECK(server.identity.lineage().marks.back() == next);
}

TEST_CASE("a snapshot of a leader that says nothing of its history leaves no earlier epoch") {
  OwnServer server(after_serving(kHere));
  server.identity.follow_epoch(4, std::nullopt);
  CHECK(server.identity.next_lineage().marks.size() == 2);
  server.identity.take_snapshot();
  REQUIRE(server.identity.next_lineage().marks.size() == 1);
  CHECK(server.identity.next_lineage().marks.front().epoch == 4);
  CHECK_FALSE(server.identity.next_lineage().has_first_epoch);
}

TEST_CASE(
    "a server that cannot read the configuration does not vote before it has entered a leader's epoch") {
  OwnServer server(after_serving(kHere));
  server.identity.distrust_members();
  CHECK(server.identity.may_have_lost_promises());
  CHECK_FALSE(server.identity.summary().knows_members);
  server.identity.follow_epoch(4, std::nullopt);
  server.identity.recovered();
  CHECK_FALSE(server.identity.may_have_lost_promises());
  CHECK(server.identity.summary().knows_members);
}

}  // namespace paddock::zab
