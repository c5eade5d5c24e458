#include "server/replica/requests/read_rounds.h"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "ensemble.h"
#include "protocol/client/freshness.h"
#include "server.h"

namespace paddock::replica {
using namespace testing;

namespace {

ReplicaOptions linearizable() {
  ReplicaOptions options;
  options.linearizable_reads = true;
  return options;
}

// A leader far away: it keeps what it is asked for.
class FarLeader : public ClientService {
 public:
  void stop() override {}
  void tick(Now) override {}
  ErrorCode admit(const ClientConnection&, Now) override { return ErrorCode::ok; }
  Resumed resume(const ClientConnection&, Now) override { return Resumed::later; }
  ErrorCode refusal(OpCode, std::string_view) const override { return ErrorCode::ok; }
  void submit(const Submission& submission, Now) override { asked.push_back(submission.type); }
  ConnectionId applied(const txn::TxnHeader&) override { return {}; }
  size_t adopt(SessionId, ConnectionId) override { return 0; }
  bool idle() const override { return true; }

  std::vector<OpCode> asked;
};

// The rounds by themselves, and clients that read.
struct Rounds {
  const Now now{Instant{}.plus_ms(1'000'000), WallTime{1'700'000'000'000}};
  ReplicaState replica{linearizable(), std::make_unique<znode::State>(znode::Options{}), {}, Random(1), {}};
  ReadPath reads{replica};
  ReadRounds rounds{replica, reads, Random(1)};
  FarLeader leader;

  explicit Rounds(bool syncs_are_proof) {
    replica.service = &leader;
    replica.syncs_are_proof = syncs_are_proof;
  }
  void read(uint64_t client, int32_t xid) {
    const ConnectionId id{client};
    if (replica.clients.find(id) == nullptr) {
      replica.clients.add(id, "127.0.0.1", now.wall);
      replica.clients.bind(*replica.clients.find(id), SessionId{static_cast<int64_t>(client)});
      replica.clients.find(id)->stage = ClientConnection::Stage::established;
    }
    rounds.hold(*replica.clients.find(id), {Xid{xid}, OpCode::exists, now.monotonic},
                jute::encoded(client::PathWatchRequest{"/", false}));
  }
  size_t answered() {
    size_t bytes = 0;
    const auto at_once = [](const ClientConnection&) { return std::optional(0); };
    for (const ClientOutput& output : replica.clients.take_outputs(at_once)) bytes += output.bytes.size();
    static const size_t reply = 4 + 16 + jute::encoded_size(client::Stat{});
    CHECK(bytes % reply == 0);
    return bytes / reply;
  }
};

using Questions = std::vector<OpCode>;

}  // namespace

TEST_CASE("all reads of a batch share a round, and later ones wait for the next") {
  Rounds scene(true);
  scene.read(1, 1);
  scene.read(1, 2);
  scene.read(2, 1);
  scene.rounds.ask(scene.now);
  scene.rounds.ask(scene.now);
  CHECK(scene.leader.asked == Questions{OpCode::sync});
  scene.read(2, 2);
  scene.rounds.ask(scene.now);
  CHECK(scene.leader.asked == Questions{OpCode::sync, OpCode::sync});
  CHECK(scene.answered() == 0);
  scene.rounds.answered(scene.now.monotonic);
  CHECK(scene.answered() == 3);
  scene.rounds.answered(scene.now.monotonic);
  CHECK(scene.answered() == 1);
}

TEST_CASE("under a leader whose syncs prove nothing a round is a transaction, and there is one at a time") {
  Rounds scene(false);
  scene.read(1, 1);
  scene.rounds.ask(scene.now);
  scene.read(1, 2);
  scene.rounds.ask(scene.now);
  CHECK(scene.leader.asked == Questions{OpCode::multi});
  scene.rounds.answered(scene.now.monotonic);
  CHECK(scene.answered() == 1);
  scene.rounds.ask(scene.now);
  CHECK(scene.leader.asked == Questions{OpCode::multi, OpCode::multi});
  scene.rounds.answered(scene.now.monotonic);
  CHECK(scene.answered() == 1);
}

TEST_CASE("what a lost leader was asked is asked of the next, once, for all that wait") {
  Rounds scene(true);
  scene.read(1, 1);
  scene.rounds.ask(scene.now);
  scene.read(1, 2);
  scene.rounds.ask(scene.now);
  ++scene.replica.services_ended;
  scene.replica.service = nullptr;
  scene.rounds.ask(scene.now);
  scene.replica.service = &scene.leader;
  scene.leader.asked.clear();
  scene.rounds.ask(scene.now);
  CHECK(scene.leader.asked == Questions{OpCode::sync});
  scene.rounds.answered(scene.now.monotonic);
  CHECK(scene.answered() == 2);
}

TEST_CASE("a server that is behind does not answer before it has caught up") {
  const bool waits = GENERATE(true, false);
  Ensemble ensemble(waits ? linearizable() : ReplicaOptions());
  Client writer = ensemble.leader().client();
  writer.create("/a", 0, "old");
  Member& behind = ensemble.follower();
  Client reader = behind.client();
  ensemble.run();
  ensemble.pause(behind);
  writer.set("/a", "new");
  ensemble.run();
  REQUIRE(writer.heard() == Heard{"1 ok", "2 ok"});
  reader.get("/a");
  ensemble.resume(behind);
  REQUIRE(reader.heard() == Heard{"1 ok"});
  CHECK(reader.last<client::GetDataResponse>().data.view() == (waits ? "new" : "old"));
}

TEST_CASE("a leader that was deposed without knowing it answers no read from its old state") {
  Ensemble ensemble(linearizable());
  Member& old = ensemble.leader();
  Client reader = old.client();
  reader.create("/a", 0, "old");
  ensemble.run();
  REQUIRE(reader.heard() == Heard{"1 ok"});
  ensemble.pause(old);
  ensemble.pass(5'000);
  ensemble.serve();
  Client writer = ensemble.leader().client();
  writer.set("/a", "new");
  ensemble.run();
  REQUIRE(writer.heard() == Heard{"1 ok"});
  reader.get("/a");
  ensemble.resume(old);
  ensemble.serve();
  REQUIRE(reader.heard() == Heard{"2 ok"});
  CHECK(reader.last<client::GetDataResponse>().data.view() == "new");
}

TEST_CASE(
    "a read that waits is answered just before its session's next write is applied, if that comes first") {
  Rounds scene(true);
  scene.read(1, 1);
  ClientConnection& connection = *scene.replica.clients.find(ConnectionId{1});
  scene.replica.clients.push(connection,
                             {WaitingRequest::Kind::write, {Xid{2}, OpCode::set_data, {}}, {}, {}});
  scene.read(1, 3);
  scene.rounds.ask(scene.now);
  const auto commits = [&](int64_t session, int32_t cxid, OpCode type) {
    const txn::TxnHeader header{session, cxid, 1, 0, static_cast<int32_t>(type)};
    scene.rounds.before(header, scene.now.monotonic);
    return scene.answered();
  };
  CHECK(commits(2, 2, OpCode::set_data) == 0);
  CHECK(commits(1, 1, OpCode::set_data) == 0);
  CHECK(commits(1, 2, OpCode::close_session) == 0);
  CHECK(commits(1, 2, OpCode::error) == 1);
  REQUIRE(connection.waiting.size() == 2);
  CHECK(connection.waiting.front().kind == WaitingRequest::Kind::write);
  CHECK(connection.waiting.back().kind == WaitingRequest::Kind::unproven);
}

TEST_CASE("reads do not wait for the writes of others, nor for the disk") {
  Server server;
  server.options.linearizable_reads = true;
  Client writer = server.client();
  writer.create("/a", 0, "old");
  server.persist();
  Client reader = server.client();
  writer.set("/a", "new");
  reader.get("/a");
  CHECK(reader.heard() == Heard{"1 ok"});
  CHECK(reader.last<client::GetDataResponse>().data.view() == "old");
  server.persist();
  reader.get("/a");
  CHECK(reader.last<client::GetDataResponse>().data.view() == "new");
}

TEST_CASE("every server of ours tells a client that asks whether its syncs are proof, and nobody else") {
  Ensemble ensemble(3, 1);
  for (int64_t id = 1; id <= 4; ++id) {
    Client client = ensemble.server(id).client();
    client.sync(client::kIsSyncProof);
    ensemble.run();
    CHECK(client.last<client::PathRecord>().path.view() == client::kSyncIsProof);
    client.sync("/a");
    ensemble.run();
    CHECK(client.last<client::PathRecord>().path.view() == "/a");
  }
}

}  // namespace paddock::replica
