#include "protocol/client/keeper.h"

#include <catch2/catch.hpp>

#include "ensemble.h"
#include "protocol/client/multi.h"
#include "server.h"
#include "znode/keeper.h"

namespace paddock::replica {
using namespace testing;

namespace {

namespace keeper = client::keeper;

std::string keeper_multi(const std::vector<std::pair<OpCode, std::string>>& operations) {
  std::string body;
  jute::Writer writer(body);
  for (const auto& [type, record] : operations) {
    jute::encode(writer, client::MultiHeader{static_cast<int32_t>(type), false, -1});
    writer.write_raw(record);
  }
  client::encode_multi_end(writer);
  return body;
}

std::string subtree_record(std::string_view path, int32_t max_nodes = 1000) {
  return jute::encoded(keeper::SubtreeRequest{path, max_nodes});
}

// Ten values of 1,000 bytes, of which a piece of a stream holds two.
struct KeeperServer : Server {
  static constexpr size_t kValues = 10;

  KeeperServer() {
    options.keeper_extensions = true;
    options.answers.piece_bytes = 2000;
  }
  static std::string path_of(size_t i) { return "/t/" + std::to_string(i); }
  static std::string value_of(size_t i) { return std::string(1000, static_cast<char>('a' + i)); }

  Client with_table() {
    Client writer = client();
    writer.create("/t");
    for (size_t i = 0; i < kValues; ++i) writer.create(path_of(i), i == 7 ? 1 : 0, value_of(i));
    persist();
    return writer;
  }
  Client clickhouse() {
    Client reader = client();
    reader.get(keeper::kFlagsPath);
    REQUIRE(reader.heard() == Heard{"1 ok"});
    return reader;
  }
  static void scan(Client& reader) {
    std::vector<std::pair<OpCode, std::string>> reads;
    reads.reserve(kValues);
    for (size_t i = 0; i < kValues; ++i)
      reads.emplace_back(OpCode::get_data, jute::encoded(client::PathWatchRequest{path_of(i), i >= 8}));
    reader.send(OpCode::multi_read, keeper_multi(reads));
  }
  void drain(const Client& reader) {
    for (size_t i = 0; i < 2 * kValues; ++i) {
      replica().client_has_room(reader.connection());
      step();
    }
  }
  static std::vector<std::string> values_in(const Reply& reply) {
    jute::Reader body(reply.body);
    std::vector<client::MultiResult> results;
    REQUIRE(client::decode_multi_results(body, results));
    std::vector<std::string> values;
    values.reserve(results.size());
    for (const auto& result : results)
      values.push_back(std::get<client::GetDataResponse>(result.body).data.str());
    return values;
  }
  static std::vector<std::string> first_values() {
    std::vector<std::string> values(kValues);
    for (size_t i = 0; i < kValues; ++i) values[i] = value_of(i);
    return values;
  }
};

}  // namespace

TEST_CASE("a streamed response shows the values of its request, and later events follow it") {
  KeeperServer server;
  Client writer = server.with_table();
  Client reader = server.clickhouse();
  KeeperServer::scan(reader);
  CHECK(reader.heard().empty());
  CHECK(server.replica().throttled(reader.connection()));

  writer.set("/t/9", "short");
  writer.set("/t/9", "changed twice");
  writer.remove("/t/8");
  writer.create("/reuses-the-node", 0, std::string(1000, '!'));
  writer.close_session();
  server.persist();
  CHECK(reader.heard().empty());

  server.drain(reader);
  CHECK(reader.heard() == Heard{"2 ok", "changed /t/9", "deleted /t/8"});
  CHECK(KeeperServer::values_in(reader.replies()[1]) == KeeperServer::first_values());
  CHECK_FALSE(server.replica().throttled(reader.connection()));
}

TEST_CASE("two streamed responses of one connection each show the values of their own time") {
  KeeperServer server;
  server.with_table();
  Client reader = server.clickhouse();
  reader.set("/t", "holds the queue");
  KeeperServer::scan(reader);
  reader.set("/t/6", std::string(500, 'z'));
  KeeperServer::scan(reader);
  server.persist();
  server.drain(reader);
  CHECK(reader.heard() == Heard{"2 ok", "3 ok", "4 ok", "5 ok"});
  std::vector<std::string> values = KeeperServer::first_values();
  CHECK(KeeperServer::values_in(reader.replies()[2]) == values);
  values[6] = std::string(500, 'z');
  CHECK(KeeperServer::values_in(reader.replies()[4]) == values);
}

TEST_CASE("shared values keep their places before, within and after a stream, and their memory is counted") {
  KeeperServer server;
  Client writer = server.with_table();
  std::vector<std::string> values = KeeperServer::first_values();
  for (const size_t i : {0, 4, 5}) {
    values[i].resize(20'000, 'L');
    writer.set(KeeperServer::path_of(i), values[i]);
  }
  server.persist();
  Client reader = server.clickhouse();
  reader.set("/t", "holds the queue");
  reader.get("/t/4");
  KeeperServer::scan(reader);
  reader.get("/t/5");
  CHECK(server.replica().held_output_bytes(reader.connection()) > 0);
  server.persist();
  writer.set("/t/5", "changed");
  server.persist();
  CHECK(server.replica().outdated_output_bytes() >= 20'000);
  server.drain(reader);
  REQUIRE(reader.heard() == Heard{"2 ok", "3 ok", "4 ok", "5 ok"});
  CHECK(jute::decoded<client::GetDataResponse>(reader.replies()[2].body)->data.str() == values[4]);
  CHECK(KeeperServer::values_in(reader.replies()[3]) == values);
  CHECK(reader.last<client::GetDataResponse>().data.str() == values[5]);
  CHECK(server.replica().held_output_bytes() == 0);
}

TEST_CASE("a connection that ends leaves no memory counted for its responses") {
  KeeperServer server;
  server.with_table();
  Client reader = server.clickhouse();
  if (GENERATE(false, true)) reader.set("/t", "holds the queue");
  KeeperServer::scan(reader);
  CHECK(server.replica().held_output_bytes() > 0);
  reader.disconnect();
  server.persist();
  CHECK(server.replica().held_output_bytes() == 0);
}

TEST_CASE("the oldest stream ends when the copies of changed values exceed their limit") {
  KeeperServer server;
  server.options.answers.piece_bytes = 100;
  server.options.answers.max_bytes = 1900;
  Client writer = server.with_table();
  Client slow = server.clickhouse();
  KeeperServer::scan(slow);
  for (size_t i = 0; i < KeeperServer::kValues; ++i) {
    writer.set(KeeperServer::path_of(i), "");
    server.persist();
    CHECK(slow.heard() == (i == 9 ? Heard{"closed"} : Heard{}));
  }
}

TEST_CASE("the session of a client that stops reading a stream expires although its watches fire") {
  KeeperServer server;
  Client writer = server.with_table();
  Client stalled = server.clickhouse();
  stalled.send(OpCode::add_watch, jute::encoded(client::PathTypeRequest{"/t", 0}));
  REQUIRE(stalled.heard() == Heard{"2 ok"});
  KeeperServer::scan(stalled);
  for (int second = 0; second < 15; ++second) {
    writer.set("/t", "");
    server.pass(1000);
    server.persist();
  }
  CHECK(stalled.heard() == Heard{"closed"});
}

TEST_CASE("a recursive remove answers NotEmpty whenever its deletes make the transaction too large") {
  KeeperServer server;
  server.tree_options.max_txn_bytes = 1200;
  Client writer = server.with_table();
  Client remover = server.clickhouse();
  const client::Vector<client::Acl> open{client::Acl{client::kPermAll, {"world", "anyone"}}};
  const std::string large(1000, 'x');
  remover.send(OpCode::multi,
               keeper_multi({{keeper::kRemoveRecursive, subtree_record("/t")},
                             {OpCode::create, jute::encoded(client::CreateRequest{"/t", large, open, 0})}}));
  server.persist();
  jute::Reader body(remover.replies().back().body);
  std::vector<client::MultiResult> results;
  REQUIRE(client::decode_multi_results(body, results));
  REQUIRE(results.size() == 2);
  CHECK(std::get<client::ErrorResponse>(results[0].body).err == static_cast<int32_t>(ErrorCode::not_empty));

  for (int i = 0; i < 100; ++i) writer.create("/t/0/" + std::to_string(i));
  remover.send(keeper::kRemoveRecursive, subtree_record("/t"));
  remover.send(keeper::kRemoveRecursive, subtree_record("/t/1"));
  remover.exists("/t/0/99");
  server.persist();
  CHECK(remover.heard() == Heard{"2 ok", "3 -111", "4 ok", "5 ok"});
}

TEST_CASE("bytes after the record of a single Keeper write do not become further operations") {
  KeeperServer server;
  server.with_table();
  Client remover = server.clickhouse();
  remover.send(keeper::kTryRemove, subtree_record("/none", -1) +
                                       keeper_multi({{keeper::kRemoveRecursive, subtree_record("/t")}}));
  remover.send(keeper::kTryRemove, "short");
  remover.exists("/t");
  server.persist();
  CHECK(remover.heard() == Heard{"2 ok", "3 -5", "4 ok"});
}

TEST_CASE("a connection is not read while a multiRead of long listings waits for its write") {
  KeeperServer server;
  Client writer = server.with_table();
  for (int i = 0; i < 400; ++i) writer.create("/t/0/" + std::to_string(i));
  server.persist();
  Client reader = server.clickhouse();
  const std::pair list(keeper::kListWithData,
                       jute::encoded(keeper::ListRequest{"/t/0", false, 0, true, true}));
  reader.set("/t", "holds the queue");
  reader.send(OpCode::multi_read, keeper_multi({list}));
  CHECK_FALSE(server.replica().throttled(reader.connection()));
  reader.send(OpCode::multi_read, keeper_multi({list, list, list}));
  CHECK(server.replica().throttled(reader.connection()));
}

TEST_CASE("the transaction of another request with the same xid is not paired with a Keeper write") {
  const std::pair remove(keeper::kTryRemove, subtree_record("/a", -1));
  const std::string marks = znode::keeper_marks(keeper_multi({remove, remove}));
  const size_t entries = GENERATE(0, 1, 2, 3);
  znode::ApplyResult result;
  result.op.type = entries == 0 ? OpCode::set_data : OpCode::multi;
  result.parts.resize(entries);
  CHECK(znode::pair_with_operations(marks, result) == (entries == 2));
}

TEST_CASE("a Keeper write that a failed leader never got is resubmitted and answered in Keeper's form") {
  TestOptions options;
  options.keeper_extensions = true;
  Ensemble ensemble(options);
  Client remover = ensemble.follower().client();
  remover.get(keeper::kFlagsPath);
  CHECK(remover.last<client::GetDataResponse>().data.view() == "\xff\x70");
  remover.create("/a");
  remover.create("/a/b");
  ensemble.run();
  remover.send(keeper::kRemoveRecursive, subtree_record("/a"));
  remover.exists("/a");
  ensemble.stop(ensemble.leader());
  ensemble.serve();
  CHECK(remover.heard() == Heard{"1 ok", "2 ok", "3 ok", "4 ok", "5 -101"});
  CHECK(remover.replies()[3].body.empty());
}

}  // namespace paddock::replica
