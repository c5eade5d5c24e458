// Clients that read and write the same few nodes through every server of an ensemble, while a test kills and
// pauses and cuts off what it likes. In the end what they have heard is judged: is it linearizable?
//
//   fresh_clients SERVERS [PLAIN]        each HOST:PORT,HOST:PORT...
//
// They read freshly, but where they know only a server that is in the second list: there reads are as usual,
// because the server sees to it, or to show that they are not.
//
// Each line of standard input is answered with the number of answers so far. Its end is the end of the
// program: 0, linearizable; 1, an answer that no order explains; 2, too much for the judge; 3, wrong
// arguments.
#include <unistd.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/streambuf.hpp>
#include <cstdio>
#include <random>
#include <set>
#include <string>

#include "client/coroutine.h"
#include "client/helpers.h"
#include "protocol/base/random.h"
#include "tests/support/registers/judge.h"

namespace paddock {
namespace {

using client::Async;
using client::ClientPtr;
using client::Nothing;
using client::Outcome;
using client::use_awaitable;
using Kind = registers::Request::Kind;

constexpr uint64_t kNodes = 3;
constexpr int kClientsOfEach = 2;
constexpr int kWanderers = 2;
constexpr int32_t kSessionMs = 6000;
constexpr int64_t kAnswerMs = 8000;
constexpr int64_t kGoodbyeMs = 20'000;
constexpr uint64_t kMostSteps = 20'000'000;

struct Doings {
  // Nobody else's, and missing in the beginning, as the judge takes them to be.
  const std::string nodes = "/registers-" + client::make_guid() + "-";
  registers::History history;
  size_t answers = 0;
  uint64_t written = 0;
  int busy = 0;
  bool ending = false;
};

registers::Request draw(Random& random, Doings& doings) {
  const uint64_t chance = random.below(20);
  registers::Request request;
  request.kind = chance < 12   ? Kind::read
                 : chance < 17 ? Kind::set
                 : chance < 19 ? Kind::create
                               : Kind::remove;
  if (request.kind == Kind::set || request.kind == Kind::create)
    request.data = std::to_string(++doings.written);
  if (request.kind == Kind::set && random.one_in(4)) request.version = static_cast<int32_t>(random.below(3));
  return request;
}

// The answer to it, whatever the error.
Async<registers::Answer> perform(ClientPtr zk, bool fresh, std::string path, registers::Request request) {
  client::Operations operations = zk->within_ms(kAnswerMs);
  if (fresh) operations = operations.fresh();
  registers::Answer answer;
  if (request.kind == Kind::read) {
    const Outcome<client::NodeData> node = co_await operations.async_get(path, false, use_awaitable);
    answer = {node.err, node.value.data, node.value.stat.version};
  } else if (request.kind == Kind::create) {
    client::CreateOptions options;
    const Outcome<client::Created> made =
        co_await operations.async_create(path, request.data, options, use_awaitable);
    answer.err = made.err;
  } else if (request.kind == Kind::set) {
    const Outcome<client::Stat> stat =
        co_await operations.async_set(path, request.data, request.version, use_awaitable);
    answer.err = stat.err;
    answer.version = stat.value.version;
  } else {
    const Outcome<Nothing> removed = co_await operations.async_remove(path, -1, use_awaitable);
    answer.err = removed.err;
  }
  co_return answer;
}

bool tells_of_node(ErrorCode err) {
  return err == ErrorCode::ok || err == ErrorCode::no_node || err == ErrorCode::node_exists ||
         err == ErrorCode::bad_version;
}

Async<void> work(ClientPtr zk, bool fresh, Random random, Doings& doings) {
  ++doings.busy;
  while (!doings.ending) {
    const std::string path = doings.nodes + std::to_string(random.below(kNodes));
    const registers::Request request = draw(random, doings);
    const size_t number = doings.history.asked(path, request);
    const registers::Answer answer = co_await perform(zk, fresh, path, request);
    const bool is_heard = tells_of_node(answer.err);
    if (is_heard) {
      doings.history.answered(number, answer);
      ++doings.answers;
    }
    const int64_t rest_ms = is_heard ? 1 + static_cast<int64_t>(random.below(5)) : 50;
    co_await client::pause_ms(zk->executor(), rest_ms, {});
  }
  const Outcome<Nothing> closed = co_await zk->within_ms(1000).async_close(use_awaitable);
  static_cast<void>(closed);
  --doings.busy;
}

Async<void> obey(boost::asio::io_context& io, Doings& doings) {
  boost::asio::posix::stream_descriptor input(io, ::dup(STDIN_FILENO));
  boost::asio::streambuf buffer;
  for (;;) {
    const auto [err, size] =
        co_await boost::asio::async_read_until(input, buffer, '\n', boost::asio::as_tuple(use_awaitable));
    if (err) break;
    buffer.consume(size);
    fmt::print("{}\n", doings.answers);
    std::fflush(stdout);
  }
  doings.ending = true;
  const client::Deadline patience = client::Deadline::in_ms(kGoodbyeMs);
  while (doings.busy > 0 && !patience.passed()) co_await client::pause_ms(io.get_executor(), 10, {});
  io.stop();
}

int judge(const Doings& doings) {
  const registers::Verdict verdict = registers::judge(doings.history, kMostSteps);
  const size_t asked = doings.history.entries().size();
  fmt::print("{} requests, {} answered: ", asked, doings.answers);
  switch (verdict.kind) {
    case registers::Verdict::Kind::linearizable:
      fmt::print("linearizable\n");
      return 0;
    case registers::Verdict::Kind::impossible:
      fmt::print("no order explains this answer: {}\n", verdict.why);
      return 1;
    case registers::Verdict::Kind::undecided:
      break;
  }
  fmt::print("too much for the judge\n");
  return 2;
}

int run(const client::ConnectString& servers, const std::set<std::string>& plain) {
  Doings doings;
  boost::asio::io_context io;
  client::ClientOptions options;
  options.session.timeout_ms = kSessionMs;
  options.renew_sessions = true;
  Random random(std::random_device{}());
  const auto add = [&](const client::ConnectString& known) {
    const bool fresh = std::ranges::any_of(
        known.hosts, [&](const client::HostPort& host) { return !plain.contains(to_string(host)); });
    const auto zk = std::make_shared<client::AsyncClient>(io.get_executor(), known, options);
    boost::asio::co_spawn(io, work(zk, fresh, Random(random.next()), doings), boost::asio::detached);
  };
  for (const client::HostPort& host : servers.hosts) {
    for (int i = 0; i < kClientsOfEach; ++i) add({{host}, ""});
  }
  for (int i = 0; i < kWanderers; ++i) add(servers);
  boost::asio::co_spawn(io, obey(io, doings), boost::asio::detached);
  io.run();
  return judge(doings);
}

}  // namespace
}  // namespace paddock

int main(int count, char** arguments) {
  using paddock::client::parse_connect_string;
  const auto servers = parse_connect_string(count > 1 ? arguments[1] : "");
  if (!servers) return fmt::print(stderr, "{}\n", servers.fault().message), 3;
  std::set<std::string> plain;
  if (count > 2) {
    const auto named = parse_connect_string(arguments[2]);
    if (!named) return fmt::print(stderr, "{}\n", named.fault().message), 3;
    for (const auto& host : named->hosts) plain.insert(to_string(host));
  }
  return paddock::run(*servers, plain);
}
