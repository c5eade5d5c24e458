#include "client/helpers.h"

#include <catch2/catch.hpp>
#include <map>

#include "fake_server.h"

#include <boost/asio/co_spawn.hpp>

namespace paddock::client {
namespace {

// A directory whose children have owners. The connection is lost with the reply of the first creation.
class Directory {
 public:
  std::map<std::string, int64_t> owners;
  std::vector<std::string> removed;
  int created = 0;

  Answer operator()(OpCode type, std::string_view body) {
    switch (type) {
      case OpCode::create2:
        ++created;
        return {.drop = true};
      case OpCode::sync:
        return {.body = std::string(body)};
      case OpCode::get_children2:
        return {.body = jute::encoded(GetChildren2Response{names(), Stat()})};
      case OpCode::exists:
        return exists(jute::decoded<PathWatchRequest>(body)->path.str());
      case OpCode::remove:
        removed.push_back(jute::decoded<DeleteRequest>(body)->path.str());
        return {};
      default:
        return {.err = ErrorCode::unimplemented};
    }
  }

 private:
  jute::Vector<jute::Text> names() {
    jute::Vector<jute::Text> list;
    for (const auto& [name, owner] : owners) list.items.emplace_back(name);
    return list;
  }
  Answer exists(const std::string& path) const {
    Stat stat;
    stat.ephemeral_owner = owners.at(path.substr(path.rfind('/') + 1));
    return {.body = jute::encoded(StatResponse{stat})};
  }
};

constexpr int64_t kOurs = 0x77, kFormer = 0x66;

Outcome<Created> created_in(Directory& directory) {
  boost::asio::io_context io;
  FakeServer server(io, [&](OpCode type, std::string_view body) { return directory(type, body); });
  const auto zk = std::make_shared<AsyncClient>(io.get_executor(), ConnectString{{server.address()}, ""});
  run_until(io, [&] { return zk->state() == SessionState::connected; });
  std::optional<Outcome<Created>> outcome;
  ProtectedNode node{.directory = "/line", .prefix = "_c_guid-", .rest = "lock-", .data = "", .options = {}};
  boost::asio::co_spawn(io, create_protected(zk, node),
                        [&](const std::exception_ptr&, Outcome<Created> done) { outcome = std::move(done); });
  run_until(io, [&] { return outcome.has_value(); });
  return *outcome;
}

// A tree of names alone; what `vanished` names is listed by its parent and gone by then.
class Names {
 public:
  std::map<std::string, std::vector<std::string>> children;
  std::string vanished;

  Answer operator()(OpCode, std::string_view body) {
    const std::string path = jute::decoded<PathWatchRequest>(body)->path.str();
    if (path == vanished) return {.err = ErrorCode::no_node};
    jute::Vector<jute::Text> list;
    for (const std::string& name : children[path]) list.items.emplace_back(name);
    return {.body = jute::encoded(GetChildren2Response{list, Stat()})};
  }
};

Outcome<std::vector<std::string>> listed(Names& names, const std::string& path) {
  boost::asio::io_context io;
  FakeServer server(io, [&](OpCode type, std::string_view body) { return names(type, body); });
  const auto zk = std::make_shared<AsyncClient>(io.get_executor(), ConnectString{{server.address()}, ""});
  std::optional<Outcome<std::vector<std::string>>> outcome;
  boost::asio::co_spawn(io, list_tree(zk, path),
                        [&](const std::exception_ptr&, auto done) { outcome = std::move(done); });
  run_until(io, [&] { return outcome.has_value(); });
  return *outcome;
}

// What becomes of a coroutine with a client of this server.
template <class Start>
ErrorCode error_of(const FakeServer::Script& script, Start start, const std::string& chroot = "") {
  boost::asio::io_context io;
  FakeServer server(io, script);
  const auto zk = std::make_shared<AsyncClient>(io.get_executor(), ConnectString{{server.address()}, chroot});
  std::optional<ErrorCode> err;
  boost::asio::co_spawn(io, start(zk),
                        [&](const std::exception_ptr&, Outcome<Nothing> done) { err = done.err; });
  run_until(io, [&] { return err.has_value(); });
  return *err;
}

}  // namespace

TEST_CASE("a tree is listed parents first, siblings by name") {
  Names names{{{"/", {"b", "a"}}, {"/a", {"z", "c"}}, {"/a/c", {"d"}}}, ""};
  CHECK(listed(names, "/").value == std::vector<std::string>{"/", "/a", "/a/c", "/a/c/d", "/a/z", "/b"});
  CHECK(listed(names, "/a/c").value == std::vector<std::string>{"/a/c", "/a/c/d"});
  SECTION("what vanishes meanwhile is left out") {
    names.vanished = "/a";
    CHECK(listed(names, "/").value == std::vector<std::string>{"/", "/b"});
  }
  SECTION("but what was asked for has to be there") {
    names.vanished = "/a";
    CHECK(listed(names, "/a").err == ErrorCode::no_node);
  }
}

TEST_CASE("a chroot that is missing is said to be, however deep the path that is wanted") {
  const auto nothing = [](OpCode, std::string_view) { return Answer{.err = ErrorCode::no_node}; };
  const char* path = GENERATE("/", "/a", "/a/b");
  const auto ensure = [&](const ClientPtr& zk) { return ensure_path(zk, path); };
  CHECK(error_of(nothing, ensure, "/gone") == ErrorCode::no_node);
}

TEST_CASE("a path is fine that is there, though one may not create it") {
  const bool there = GENERATE(true, false);
  const auto guarded = [there](OpCode type, std::string_view) {
    if (type == OpCode::create2) return Answer{.err = ErrorCode::no_auth};
    return there ? Answer{.body = jute::encoded(StatResponse{})} : Answer{.err = ErrorCode::no_node};
  };
  const auto ensure = [](const ClientPtr& zk) { return ensure_path(zk, "/a/b"); };
  CHECK(error_of(guarded, ensure) == (there ? ErrorCode::ok : ErrorCode::no_auth));
}

TEST_CASE("a node is removed later when the server is busy or has no quorum") {
  std::vector<ErrorCode> answers = {ErrorCode::ok, ErrorCode::not_read_only, ErrorCode::throttled_op,
                                    ErrorCode::system_error};
  const auto busy = [&](OpCode, std::string_view) {
    const Answer answer{.err = answers.back()};
    answers.pop_back();
    return answer;
  };
  const auto remove = [](const ClientPtr& zk) -> Async<Outcome<Nothing>> {
    const ErrorCode err = co_await remove_surely(zk, "/a");
    co_return Outcome<Nothing>{err, {}};
  };
  CHECK(error_of(busy, remove) == ErrorCode::ok);
  CHECK(answers.empty());
}

TEST_CASE("a protected node whose reply was lost is found again") {
  Directory directory;
  directory.owners = {{"_c_guid-lock-0000000003", kOurs}, {"_c_other-lock-0000000002", kOurs}};
  const Outcome<Created> created = created_in(directory);
  CHECK(created.err == ErrorCode::ok);
  CHECK(created.value.path == "/line/_c_guid-lock-0000000003");
  CHECK(directory.created == 1);
  CHECK(directory.removed.empty());
}

TEST_CASE("a node that only a former session has is removed") {
  Directory directory;
  directory.owners = {{"_c_guid-lock-0000000003", kFormer}};
  CHECK(created_in(directory).err == ErrorCode::session_expired);
  CHECK(directory.removed == std::vector<std::string>{"/line/_c_guid-lock-0000000003"});
}

TEST_CASE("of several nodes with the same mark one is ours, and none of the others stays") {
  Directory directory;
  SECTION("a former session's came about later than we looked") {
    directory.owners = {{"_c_guid-lock-0000000001", kFormer}, {"_c_guid-lock-0000000002", kOurs}};
    CHECK(created_in(directory).value.path == "/line/_c_guid-lock-0000000002");
    CHECK(directory.removed == std::vector<std::string>{"/line/_c_guid-lock-0000000001"});
  }
  SECTION("in any order") {
    directory.owners = {{"_c_guid-lock-0000000001", kOurs}, {"_c_guid-lock-0000000002", kFormer}};
    CHECK(created_in(directory).value.path == "/line/_c_guid-lock-0000000001");
    CHECK(directory.removed == std::vector<std::string>{"/line/_c_guid-lock-0000000002"});
  }
}

}  // namespace paddock::client
