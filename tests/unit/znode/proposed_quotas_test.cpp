// Enforced quotas count the writes that are proposed and not yet applied.
#include <fmt/format.h>

#include <array>
#include <catch2/catch.hpp>
#include <deque>
#include <random>
#include <string>
#include <vector>

#include "service.h"
#include "znode/quotas/quota_registry.h"

namespace paddock::znode::test {
namespace {

constexpr const char* kLimitsOfQ = "/zookeeper/quota/q/zookeeper_limits";
constexpr const char* kStatsOfQ = "/zookeeper/quota/q/zookeeper_stats";
constexpr ErrorCode kPasses = ErrorCode::ok;
constexpr ErrorCode kOverQuota = ErrorCode::quota_exceeded;
using QuotaCodes = std::vector<ErrorCode>;

Options enforcing_quotas(bool lists_paths = true) {
  Options options;
  options.enforce_quota = true;
  options.close_session_lists_paths = lists_paths;
  return options;
}

std::string hard_limits(int count, int bytes) {
  return fmt::format("count=-1,bytes=-1=;byteHardLimit={};countHardLimit={}", bytes, count);
}

// /q has room for two children and ten bytes.
struct SmallQuota : Service {
  explicit SmallQuota(bool lists_paths = true) : Service(enforcing_quotas(lists_paths)) {
    REQUIRE(pipeline({create("/q"), create("/zookeeper/quota/q"), create(kLimitsOfQ, hard_limits(3, 10)),
                      create(kStatsOfQ)}) == QuotaCodes(4, kPasses));
  }
  ErrorCode propose(const Caller& from, const Request& asked) {
    submit(from, asked);
    return proposed_error();
  }
  // Applies none of them before the last is proposed.
  QuotaCodes pipeline(const std::vector<Request>& requests) {
    QuotaCodes codes;
    codes.reserve(requests.size());
    for (const Request& asked : requests) codes.push_back(propose(caller, asked));
    settle();
    return codes;
  }

  const Caller caller = connect();
};

// Writes to three subtrees, one inside another, and to their quota nodes. It deletes no node that can have
// children, because a parent stays "not empty" until the end of its children's session is applied.
class QuotaWorkload {
 public:
  static constexpr std::array<const char*, 3> kRoots = {"/q", "/q/inner", "/r"};

  explicit QuotaWorkload(uint32_t seed) : random_(seed) {}

  uint32_t below(uint32_t bound) { return static_cast<uint32_t>(random_() % bound); }

  Request next() {
    texts_.clear();
    std::vector<client::MultiOp> ops = {operation()};
    if (below(3) > 0) {
      const auto encode = [&ops](const auto& body) { return request(ops.front().type, body); };
      return std::visit(encode, ops.front().body);
    }
    for (uint32_t more = below(4); more > 0; --more) ops.push_back(operation());
    return multi(ops);
  }

 private:
  // Operations only view their texts.
  const std::string& keep(std::string text) { return texts_.emplace_back(std::move(text)); }

  client::MultiOp operation() {
    const char* const root = kRoots.at(below(3));
    if (below(8) > 0) {
      const std::string& path = keep(fmt::format("{}/{}", root, below(6)));
      return change(path, keep(std::string(below(8), 'x')), below(3) > 0 ? 1 : 0);
    }
    const bool is_limits = below(2) == 0;
    const auto count = static_cast<int>(below(8));
    const auto bytes = static_cast<int>(below(30));
    const std::string& path =
        keep(fmt::format("/zookeeper/quota{}/zookeeper_{}", root, is_limits ? "limits" : "stats"));
    const bool is_hard = is_limits && below(4) > 0;
    const std::string& text =
        keep(is_hard ? hard_limits(count, bytes) : fmt::format("count={},bytes={}", count, bytes));
    return change(path, text, 0);
  }

  client::MultiOp change(const std::string& path, const std::string& data, int32_t flags) {
    const uint32_t kind = below(5);
    if (kind == 0) return op_remove(path);
    if (kind == 1) return op_set(path, data);
    return {OpCode::create, client::CreateRequest{path, data, open_list(), flags}};
  }

  std::mt19937 random_;
  std::deque<std::string> texts_;
};

}  // namespace

TEST_CASE("a hard quota counts proposed creates, deletes and values") {
  SmallQuota service;
  CHECK(service.pipeline({create("/q/a"), create("/q/b"), create("/q/c"), remove("/q/a"), create("/q/c")}) ==
        QuotaCodes{kPasses, kPasses, kOverQuota, kPasses, kPasses});
  CHECK(service.pipeline({set_data("/q/b", "123456"), set_data("/q/c", "12345"), set_data("/q/b", "1"),
                          set_data("/q/c", "12345")}) == QuotaCodes{kPasses, kOverQuota, kPasses, kPasses});
}

TEST_CASE("a hard quota counts each operation of a multi, and none of a multi that fails") {
  SmallQuota service;
  CHECK(service.pipeline({multi({op_create("/q/a"), op_create("/q/b"), op_create("/q/c")}),
                          multi({op_create("/q/a"), op_create("/q/b")}),
                          multi({op_remove("/q/a"), op_check("/missing")}), create("/q/c"),
                          multi({op_remove("/q/a"), op_create("/q/c")})}) ==
        QuotaCodes{kOverQuota, kPasses, ErrorCode::no_node, kOverQuota, kPasses});
}

TEST_CASE("the proposed end of a session makes room under a hard quota") {
  SmallQuota service(GENERATE(true, false));
  const Caller owner = service.connect();
  REQUIRE(service.write(owner, create("/q/a", "12345", 1)).err == kPasses);
  REQUIRE(service.write(owner, create("/q/b", "12345", 1)).err == kPasses);
  service.submit(owner, close_session());
  CHECK(service.pipeline({create("/q/c", "1234567890"), create("/q/d"), create("/q/e")}) ==
        QuotaCodes{kPasses, kPasses, kOverQuota});
}

TEST_CASE("a quota applies from its proposal on, and counts the proposals before it") {
  SmallQuota service;
  CHECK(service.pipeline({remove(kLimitsOfQ), remove(kStatsOfQ), create("/q/a"), create("/q/b"),
                          create("/q/c"), create(kLimitsOfQ, hard_limits(5, -1)), create(kStatsOfQ),
                          create("/q/d")}) == QuotaCodes(8, kPasses));
  CHECK(service.pipeline({create("/q/e"), set_data(kLimitsOfQ, hard_limits(6, -1)), create("/q/e"),
                          create("/q/f")}) == QuotaCodes{kOverQuota, kPasses, kPasses, kOverQuota});
}

TEST_CASE("a new leader does not count the proposals that were lost") {
  SmallQuota service;
  service.submit(service.caller, multi({op_create("/q/a"), op_create("/q/b")}));
  service.preparer.reset();
  CHECK(service.propose(service.caller, create("/q/c")) == kPasses);
}

TEST_CASE("the state knows how many quotas have a hard limit") {
  SmallQuota service;
  CHECK(service.state.quotas().hard_quotas() == 1);
  service.pipeline({set_data(kLimitsOfQ, "count=5,bytes=5")});
  CHECK(service.state.quotas().hard_quotas() == 0);
  service.pipeline({set_data(kLimitsOfQ, hard_limits(-1, 0))});
  CHECK(service.state.quotas().hard_quotas() == 1);
  service.pipeline({remove(kLimitsOfQ)});
  CHECK(service.state.quotas().hard_quotas() == 0);
}

TEST_CASE("under quotas, pipelined writes have the results of sequential ones") {
  const uint32_t seed = GENERATE(range(1U, 41U));
  CAPTURE(seed);
  QuotaWorkload workload(seed);
  Service sequential(enforcing_quotas(seed % 2 == 0));
  Service pipelined(enforcing_quotas(seed % 2 == 0));
  int refusals = 0;
  // Neither service checks sessions, so they need no createSession.
  std::array<Caller, 2> callers;
  int64_t sessions = 0;
  for (Caller& caller : callers) caller.session = SessionId{++sessions};
  const auto send = [&](const Caller& caller, const Request& asked) {
    sequential.submit(caller, asked);
    pipelined.submit(caller, asked);
    REQUIRE(pipelined.proposed_error() == sequential.proposed_error());
    REQUIRE(pipelined.excesses() == sequential.excesses());
    refusals += sequential.proposed_error() == kOverQuota ? 1 : 0;
    sequential.settle();
  };
  for (const char* const root : QuotaWorkload::kRoots) {
    send(callers[0], create(root));
    send(callers[0], create(fmt::format("/zookeeper/quota{}", root)));
  }
  for (int step = 0; step < 2000; ++step) {
    CAPTURE(step);
    Caller& caller = callers.at(workload.below(2));
    if (workload.below(25) == 0) {
      // Only a session with more nodes than there are outstanding changes is removed in bulk.
      if (workload.below(2) == 0) pipelined.settle();
      send(caller, close_session());
      caller.session = SessionId{++sessions};
    } else {
      send(caller, workload.next());
    }
    if (workload.below(8) > 0) continue;
    for (uint32_t n = workload.below(20); n > 0 && pipelined.outstanding() > 0; --n) pipelined.apply_next();
  }
  pipelined.settle();
  CHECK(pipelined.state.tree().digest() == sequential.state.tree().digest());
  CHECK(refusals > 0);
}

}  // namespace paddock::znode::test
