// Situations that random requests do not reach: backlogs of events, late logins, deleted gates and shortages.
#include <catch2/catch.hpp>

#include "../server_replica/server.h"
#include "protocol/client/keeper.h"
#include "protocol/client/multi.h"
#include "world.h"
#include "znode/prepare.h"

namespace paddock::isolation {
namespace {

// The digest of "ann:secret".
znode::AclView acl_for_ann() {
  static const std::string id =
      znode::authenticate({0, "digest", "ann:secret"}, {}, znode::Options{}).value().back().id;
  return {client::Acl{client::kPermAll, {"digest", id}}};
}

std::string multi_of(const std::vector<client::MultiOp>& operations) {
  std::string body;
  jute::Writer writer(body);
  client::encode_multi(writer, operations);
  return body;
}

// A standalone server commits all writes of one persist() in one turn of its loop. Their 40,000 events are
// two slices, so the later ones wait in the backlog.
class Crowd {
 public:
  static constexpr size_t kWatchers = 40;
  static constexpr size_t kChanges = 1000;

  explicit Crowd(const znode::AclView& gate) : admin_(start()) {
    admin_.create_with_acl("/a", gate);
    admin_.create("/a/x");
    for (size_t i = 0; i < kWatchers; ++i) {
      watchers_.push_back(server_.client());
      watchers_.back().send(OpCode::add_watch, jute::encoded(client::PathTypeRequest{"/", 1}));
      watchers_.back().heard();
    }
  }

  Client& admin() { return admin_; }
  static std::vector<client::MultiOp> changes() {
    return {kChanges, {OpCode::set_data, client::SetDataRequest{"/a/x", "", -1}}};
  }
  // The number of events that each watcher gets, which must be the same for all.
  size_t events() {
    server_.persist();
    server_.pass(3000);
    const Heard first = watchers_.front().heard();
    for (size_t i = 1; i < kWatchers; ++i) REQUIRE(watchers_[i].heard().size() == first.size());
    return first.size();
  }

 private:
  Client start() {
    server_.tree_options.isolation = server_.tree_options.x509_auth = true;
    server_.options.access.super_subjects = {"CN=admin"};
    Client admin = server_.client();
    server_.replica().client_certified(admin.connection(), "CN=admin");
    return admin;
  }

  replica::testing::Server server_;
  Client admin_;
  std::vector<Client> watchers_;
};

}  // namespace

TEST_CASE("events in the backlog obey the gate's ACL at the time of their change") {
  const bool was_open = GENERATE(true, false);
  Crowd crowd(was_open ? acl_for_everybody() : acl_for("CN=a"));
  crowd.admin().send(OpCode::multi, multi_of(Crowd::changes()));
  const znode::AclView later = was_open ? acl_for("CN=a") : acl_for_everybody();
  crowd.admin().send(OpCode::set_acl, jute::encoded(client::SetAclRequest{"/a", later, -1}));
  CHECK(crowd.events() == (was_open ? Crowd::kChanges : 0));
}

TEST_CASE("a transaction that deletes a gate delivers its events by that gate's last ACL") {
  const bool was_open = GENERATE(true, false);
  Crowd crowd(was_open ? acl_for_everybody() : acl_for("CN=a"));
  std::vector<client::MultiOp> operations = Crowd::changes();
  operations.push_back({OpCode::remove, client::DeleteRequest{"/a/x", -1}});
  operations.push_back({OpCode::remove, client::DeleteRequest{"/a", -1}});
  crowd.admin().send(OpCode::multi, multi_of(operations));
  CHECK(crowd.events() == (was_open ? Crowd::kChanges + 2 : 0));
}

TEST_CASE("the watches of a setWatches wait until their gate admits the client") {
  World world;
  world.create("/a", acl_for_ann());
  for (const char* const path : {"/a/changed", "/a/quiet", "/a/late", "/a/parent"}) world.create(path);
  client::SetWatchesRequest watches;
  watches.relative_zxid = world.zxid();
  watches.data = {client::Text("/a/changed"), client::Text("/a/deleted"), client::Text("/a/late"),
                  client::Text("/a/quiet"), client::Text("/missing/x")};
  watches.exist = {client::Text("/a/created")};
  watches.child = {client::Text("/a/parent")};
  world.set("/a/changed", "1");
  world.create("/a/created");
  world.create("/a/parent/child");

  Client client = world.connect(world.ensemble().follower(), "CN=b");
  client.send(OpCode::set_watches, jute::encoded(watches));
  CHECK(client.heard() == Heard{"deleted /missing/x", "1 ok"});
  world.set("/a/late", "1");
  client.auth("digest", "ann:wrong");
  CHECK(client.heard() == Heard{"-4 ok"});

  if (GENERATE(true, false)) {
    client.auth("digest", "ann:secret");
  } else {
    world.set_acl("/a", acl_for("CN=b"));
  }
  Heard events = client.heard();
  std::erase(events, "-4 ok");
  CHECK(events == Heard{"created /a/created", "changed /a/changed", "deleted /a/deleted", "changed /a/late",
                        "children /a/parent"});
  world.set("/a/quiet", "1");
  CHECK(client.heard() == Heard{"changed /a/quiet"});
}

TEST_CASE("watches that wait behind a gate count toward the server's limit until their connection ends") {
  World world({.max_all_watches = 2});
  world.create("/a", acl_for("CN=a"));
  world.create("/b", acl_for("CN=b"));
  client::SetWatchesRequest watches;
  watches.exist = {client::Text("/a/1"), client::Text("/a/2")};
  Client outsider = world.connect(world.ensemble().follower(), "CN=c");
  outsider.send(OpCode::set_watches, jute::encoded(watches));
  REQUIRE(outsider.heard() == Heard{"1 ok"});

  Actor actor(world, world.ensemble().follower(), "CN=b");
  const Request watch{OpCode::get_data, jute::encoded(client::PathWatchRequest{"/b", true})};
  CHECK(error_of(actor.send(watch)) == ErrorCode::system_error);
  outsider.send(OpCode::close_session, "");
  world.run();
  CHECK(error_of(actor.send(watch)) == ErrorCode::ok);
}

TEST_CASE("a gate that grants only reading, or only writing, admits only that") {
  World world;
  world.create("/r", acl_for("CN=b", client::kPermRead));
  world.create("/w", acl_for("CN=b", client::kPermAll & ~client::kPermRead));
  world.create("/r/x");
  world.create("/w/x");
  world.create("/w/private", acl_for("CN=a"));
  Actor actor(world, world.ensemble().follower(), "CN=b");
  const auto get = [&](const char* path) {
    return error_of(actor.send({OpCode::get_data, jute::encoded(client::PathWatchRequest{path, false})}));
  };
  const auto set = [&](const char* path) {
    return error_of(actor.send({OpCode::set_data, jute::encoded(client::SetDataRequest{path, "", -1})}));
  };
  const auto check = [&](const char* path) {
    const std::string record = jute::encoded(client::CheckVersionRequest{path, -1});
    const auto reply = actor.send({OpCode::multi, client::keeper::as_multi({OpCode::check, record})});
    return jute::decoded<client::MultiHeader>(reply.value().body).value().err;
  };
  const auto purge = [&](const char* path) {
    client::PastRequest request;
    request.task = static_cast<int32_t>(client::PastTask::purge);
    request.paths = {client::Text(path)};
    return error_of(actor.send({client::kAskPast, jute::encoded(request)}));
  };
  CHECK(get("/r/x") == ErrorCode::ok);
  CHECK(check("/r/x") == 0);
  CHECK(set("/r/x") == ErrorCode::no_auth);
  CHECK(purge("/r/x") == ErrorCode::no_auth);
  CHECK(get("/w/x") == ErrorCode::no_auth);
  CHECK(check("/w/x") == static_cast<int32_t>(ErrorCode::no_auth));
  CHECK(set("/w/x") == ErrorCode::ok);
  CHECK(purge("/w/x") == ErrorCode::ok);
  CHECK(set("/w/private") == ErrorCode::no_auth);  // a gate grants nothing
}

TEST_CASE("a full disk does not reveal a node behind a closed gate") {
  std::vector<std::string> responses;
  for (const char* const secret : {"/a/x", "/a/y"}) {
    World world;
    world.create("/a", acl_for("CN=a"));
    world.create(secret, acl_for_everybody(), std::string(20'000, 's'));
    world.create("/b", acl_for("CN=b"));
    Actor outsider(world, world.ensemble().leader(), "CN=b");
    for (int64_t id = 1; id <= 3; ++id) world.ensemble().server(id).replica().set_disk_low(true);
    world.ensemble().pass(2000);
    // The deletion of a large node pays for the rest of a write.
    const std::string value(3000, 'v');
    const std::string body =
        multi_of({{OpCode::remove, client::DeleteRequest{"/a/x", -1}},
                  {OpCode::create, client::CreateRequest{"/b/1", value, acl_for_everybody(), 0}},
                  {OpCode::create, client::CreateRequest{"/b/2", value, acl_for_everybody(), 0}}});
    responses.push_back(text_of(outsider.send({OpCode::multi, body})));
  }
  CHECK(responses[0] == responses[1]);
}

TEST_CASE("a reader cannot reconfigure while an open ACL of the configuration is outstanding") {
  const znode::State state(tree_options({}));
  znode::Preparer preparer(state);
  const znode::Identities admin = {{"super", ""}};
  const std::string open = jute::encoded(client::SetAclRequest{znode::kConfigNode, acl_for_everybody(), -1});
  REQUIRE(preparer.prepare({SessionId{1}, Xid{1}, OpCode::set_acl, open, &admin}, Zxid{1}, {}).err ==
          ErrorCode::ok);
  const znode::ReconfigAnswer answer{ErrorCode::ok, "server.1=host1:2888:3888"};
  const std::string body = jute::encoded(client::ReconfigRequest{});
  const auto reconfig = [&](const znode::Identities& who, int64_t zxid) {
    return preparer
        .prepare({SessionId{1}, Xid{2}, OpCode::reconfig, body, &who, ErrorCode::ok, &answer}, Zxid{zxid}, {})
        .err;
  };
  CHECK(reconfig({{"reader", "CN=reader"}}, 2) == ErrorCode::no_auth);
  CHECK(reconfig({{"reader", "CN=reader"}, {"super", ""}}, 3) == ErrorCode::ok);
  CHECK(reconfig({}, 4) == ErrorCode::ok);
}

TEST_CASE("a reload closes the connections that become readers or stop being readers") {
  World world;
  Member& server = world.ensemble().follower();
  Client former = world.connect(server, "CN=reader");
  Client future = world.connect(server, "CN=b");
  Client other = world.connect(server, "CN=a");
  replica::TestOptions options = replica_options({});
  options.access.reader_subjects = {"CN=b"};
  server.replica().adjust(options, server.now());
  world.run();
  CHECK(former.heard() == Heard{"closed"});
  CHECK(future.heard() == Heard{"closed"});
  CHECK(other.heard().empty());
}

}  // namespace paddock::isolation
