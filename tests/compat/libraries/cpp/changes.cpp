// Everything that happens below a node, in order. Only Paddock's servers know it.
#include "client/changes.h"

#include <optional>

#include "session.h"
#include "stages.h"

namespace paddock::tour {
namespace {

constexpr const char* kRoot = "/followed";
constexpr int64_t kLongMs = 20000;

// A stream lives and ends on the client's thread.
class Followed {
 public:
  Followed(Session& session, const std::string& path, int64_t from) : session_(session) {
    session_.zk.read([&](AsyncClient& zk) {
      stream_.emplace(zk.changes(path, {from, 0}));
      return true;
    });
  }
  ~Followed() {
    session_.zk.read([&](AsyncClient&) {
      stream_.reset();
      return true;
    });
  }
  Followed(const Followed&) = delete;
  Followed& operator=(const Followed&) = delete;

  Outcome<ChangeSet> next(int64_t ms = kLongMs) {
    return session_.zk.run([this, ms] { return next_of(*stream_, Deadline::in_ms(ms)); });
  }

 private:
  static Async<Outcome<ChangeSet>> next_of(ChangeStream& stream, Deadline until) {
    Outcome<ChangeSet> set = co_await stream.async_next(use_awaitable, until);
    co_return set;
  }

  Session& session_;
  std::optional<ChangeStream> stream_;
};

}  // namespace

void changes(const Arguments& arguments) {
  Session s(arguments.servers);
  s.clear(kRoot);
  s.create(kRoot, "0");
  const int64_t begin = s.stat(kRoot).czxid;
  Followed followed(s, kRoot, begin);
  step("a transaction is told as a whole, with what was there before");
  Transaction order;
  order.create("/followed/a", "a");
  order.set(kRoot, "1");
  ok(s.zk.commit(order));
  const ChangeSet first = ok(followed.next());
  expect_number(2, static_cast<int64_t>(first.nodes.size()));
  expect_text("/followed/a", first.nodes.front().path);
  expect_text("0", first.nodes.back().before.data.value_or("none"));
  expect_text("1", first.nodes.back().after.data.value_or("none"));
  expect_number(s.id(), first.session);
  step("a call that waits in vain loses nothing");
  expect_error(ErrorCode::operation_timeout, followed.next(100));
  s.set(kRoot, "2");
  expect_text("2", ok(followed.next()).nodes.at(0).after.data.value_or("none"));
  step("a changed ACL is told, though no watch tells of it");
  const int32_t perms = kPermRead | kPermAdmin | kPermDelete;
  ok(s.zk.set_acl("/followed/a", {OwnedAcl{perms, "world", "anyone"}}));
  expect_number(perms, ok(followed.next()).nodes.at(0).after.acl.at(0).perms);
  step("a session with a root of its own is told the paths that it knows");
  Session below(arguments.servers + kRoot);
  expect_text("/a", ok(Followed(below, "/", begin).next()).nodes.front().path);
  step("what is no path is refused");
  expect_error(ErrorCode::bad_arguments, Followed(s, "followed", begin).next());
}

void no_changes(const Arguments& arguments) {
  Session s(arguments.servers);
  step("a server that keeps no history says so, and the session goes on");
  expect_error(ErrorCode::unimplemented, Followed(s, "/", 1).next());
  s.wait_connections(2);  // Apache ZooKeeper closes the connection of a request that it does not know
  expect(s.is_there("/"), "the session goes on");
}

}  // namespace paddock::tour
