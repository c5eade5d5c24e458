// Whom an etcd port serves that trusts the CAs of the ZooKeeper clients.
#include "../server_etcd/cluster.h"

namespace paddock::etcd::testing {
namespace {

using Admitted = CertificateRules::Admitted;

ClusterOptions admitting(Admitted admitted) {
  ClusterOptions options;
  options.service.certificate_rules = {admitted, "CN=admin", {"CN=carol"}, {"CN=reader"}};
  options.service.secure_random = [](size_t bytes) { return std::string(bytes, 'r'); };
  return options;
}

Node& as(Node& node, const std::string& name, bool has_tls_listener = true) {
  node.set_caller({.address = "10.0.0.7",
                   .common_name = name,
                   .has_tls_listener = has_tls_listener,
                   .subject = name.empty() ? "" : "CN=" + name});
  return node;
}

bool is_served(Node& node) {
  return node.call(Method::put, PutRequest{"key", "value"}).code == GrpcCode::ok;
}

}  // namespace

TEST_CASE("without etcd's users, the etcd port refuses every call of a certificate that it does not admit") {
  const auto [admitted, name] =
      GENERATE(std::pair(Admitted::super_users, "web"), std::pair(Admitted::super_users, ""),
               std::pair(Admitted::super_users, "reader"), std::pair(Admitted::all_but_readers, "reader"));
  Cluster cluster(admitting(admitted));
  Node& node = as(cluster.follower(), name);
  // The last two serve the status pages.
  for (size_t number = 0; number < static_cast<size_t>(Method::metrics); ++number) {
    const auto method = static_cast<Method>(number);
    INFO(name << " calls " << info_of(method).name);
    const Exchange& exchange = node.open(method);
    cluster.run();
    REQUIRE(exchange.is_over);
    CHECK(exchange.code == GrpcCode::permission_denied);
    CHECK_THAT(exchange.error, Catch::Contains("enables etcd's users"));
  }
  CHECK(node.call(Method::probe, ProbeRequest{}).code == GrpcCode::ok);
  CHECK(is_served(as(node, "admin")));
  CHECK(is_served(as(node, "carol")));
  CHECK(is_served(as(node, "", false)));
  CHECK(is_served(as(node, "web")) == (admitted == Admitted::all_but_readers));
}

TEST_CASE("a call that waits for a starting server is refused when the users are known") {
  Cluster cluster(admitting(Admitted::super_users));
  Node& node = as(cluster.follower(), "web");
  cluster.stop(node);
  cluster.start(node);
  const Exchange& exchange = node.open(Method::put, encode(PutRequest{"key", "value"}));
  REQUIRE_FALSE(exchange.is_over);
  cluster.serve();
  CHECK(exchange.code == GrpcCode::permission_denied);
}

TEST_CASE("etcd's own rules apply while its users are enabled") {
  Cluster cluster(admitting(Admitted::super_users));
  Node& node = cluster.follower();
  const auto succeeds = [&node](Method method, const auto& request) {
    REQUIRE(node.call(method, request).code == GrpcCode::ok);
  };
  as(node, "admin");
  for (const char* const name : {"root", "web"}) {
    AuthUserAddRequest user;
    user.name = name;
    user.options.no_password = true;
    succeeds(Method::user_add, user);
    succeeds(Method::user_grant_role, AuthUserGrantRoleRequest{name, "root"});
  }
  succeeds(Method::auth_enable, ProbeRequest{});
  CHECK(is_served(as(node, "web")));
  Exchange& stream = node.watch({.key = "key"});

  succeeds(Method::auth_disable, ProbeRequest{});
  CHECK_FALSE(is_served(node));
  node.send(stream, encode(WatchRequest{WatchCreateRequest{.key = "other"}}));
  cluster.run();
  REQUIRE_FALSE(stream.messages.empty());
  CHECK(parsed<WatchResponse>(stream.messages.back()).canceled);
}

}  // namespace paddock::etcd::testing
