// Elections against what Apache ZooKeeper 3.8.0 said (tests/vectors/quorum.txt).
#include <catch2/catch.hpp>

#include <utility>

#include "election_world.h"
#include "tests/support/records/samples.h"

namespace paddock::zab {
namespace {

constexpr size_t kLengthBytes = 4;

quorum::Notification recorded(const tests::Sample& sample) {
  auto decoded = quorum::decode_notification(std::string_view(sample.bytes).substr(kLengthBytes));
  return std::move(decoded.value());
}

}  // namespace

TEST_CASE("the answers of two Java servers that have a leader make a third one follow it") {
  const auto samples = tests::load_samples("quorum.txt");
  const Membership membership = voters({1, 2, 3});
  const Configs configs(membership);
  ElectionParts parts(configs, ServerId{3});
  Election& election = parts.election;
  election.start({}, at_ms(0));
  election.receive(ServerId{1}, read_vote(recorded(tests::sample_named(samples, "answer of server 1"))), at_ms(1));
  CHECK_FALSE(election.decided());
  election.receive(ServerId{2}, read_vote(recorded(tests::sample_named(samples, "answer of server 2"))), at_ms(2));
  CHECK(election.decided() == ServerId{2});
}

TEST_CASE("a leader of epoch 1 answers byte by byte as Java's does") {
  const auto samples = tests::load_samples("quorum.txt");
  Membership membership = voters({1, 2, 3});
  membership.version = 0x100000000;
  const Configs configs(membership);
  ElectionParts parts(configs, ServerId{2});
  Election& election = parts.election;
  election.start({}, at_ms(0));
  quorum::Notification agreed;
  agreed.leader = ServerId{2};
  agreed.round = 1;
  election.receive(ServerId{1}, read_vote(agreed), at_ms(1));
  election.tick(at_ms(21));
  REQUIRE(election.decided() == ServerId{2});
  election.note_established(1);
  election.take_messages();

  election.receive(ServerId{3}, read_vote(recorded(tests::sample_named(samples, "notification LOOKING"))), at_ms(30));
  auto answers = election.take_messages();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].to == ServerId{3});
  // Behind what Java reads.
  CHECK_FALSE(std::exchange(answers[0].message.extension, "").empty());
  CHECK(tests::to_hex(quorum::encode_notification(answers[0].message)) ==
        tests::to_hex(tests::sample_named(samples, "answer of server 2").bytes));
}

}  // namespace paddock::zab
