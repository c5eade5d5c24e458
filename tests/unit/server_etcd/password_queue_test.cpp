// The order in which the service hashes passwords.
#include <fmt/format.h>

#include <vector>

#include "cluster.h"

namespace paddock::etcd::testing {

TEST_CASE("a long queue of passwords serves the newest call first, and skips cancelled calls") {
  ClusterOptions options{.voters = 1};
  options.service.bcrypt_cost = 4;
  options.service.secure_random = [](size_t count) { return std::string(count, 'r'); };
  Cluster cluster(options);
  Node& node = cluster.leader();
  std::vector<Exchange*> calls;
  for (int i = 0; i < 6; ++i) {
    calls.push_back(
        &node.open(Method::user_add, encode(AuthUserAddRequest{fmt::format("user{}", i), "secret"})));
    cluster.run();
  }
  // The first job keeps running, so the others pass one by one.
  std::vector<Job> jobs = node.service().take_jobs();
  REQUIRE(jobs.size() == 2);
  const bool is_long = GENERATE(false, true);
  if (is_long) cluster.pass(1000);
  node.cancel(*calls[4]);
  cluster.run();

  for (const size_t next : is_long ? std::vector<size_t>{1, 5, 3, 2} : std::vector<size_t>{1, 2, 3, 5}) {
    REQUIRE_FALSE(jobs.empty());
    CHECK_FALSE(calls[next]->is_over);
    node.service().job_done(jobs.back().id, jobs.back().work(), node.member().now());
    cluster.pass(10);
    CHECK((calls[next]->is_over && calls[next]->code == GrpcCode::ok));
    jobs = node.service().take_jobs();
  }
  CHECK(jobs.empty());
}

}  // namespace paddock::etcd::testing
