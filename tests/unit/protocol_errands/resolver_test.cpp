#include "protocol/errands/resolver.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/errands/name_look_ups.h"
#include "tests/support/names/names.h"

namespace paddock::errands {
namespace {

using Error = boost::system::error_code;
using tests::set_address;
using tests::Silence;
using tests::times_asked;

constexpr auto kLong = std::chrono::seconds(30);

struct Asker {
  // The answer goes to `answers`, in the order of their arrival.
  void ask(const std::string& host) {
    resolver.resolve(host, 2181, [this, host](const Error& error, const Resolver::Endpoints& found) {
      answers.push_back(host + (error ? "?" : "=" + found.front().address().to_string()));
    });
  }
  // Until there are so many answers.
  void await(size_t count) {
    const auto deadline = std::chrono::steady_clock::now() + kLong;
    while (answers.size() < count && std::chrono::steady_clock::now() < deadline) {
      io.restart();
      io.run_one_for(std::chrono::milliseconds(100));
    }
    REQUIRE(answers.size() >= count);
  }

  std::string answer_for(const std::string& host) {
    ask(host);
    await(answers.size() + 1);
    return answers.back().substr(host.size());
  }

  boost::asio::io_context io;
  Resolver resolver{io.get_executor()};
  std::vector<std::string> answers;
};

}  // namespace

TEST_CASE("names and numbers are answered through the executor, which has work until then") {
  Asker asker;
  asker.ask("a.good");
  asker.ask("::1");
  CHECK(asker.answers.empty());
  asker.io.run_for(kLong);
  std::sort(asker.answers.begin(), asker.answers.end());
  CHECK(asker.answers == std::vector<std::string>{"::1=::1", "a.good=127.0.0.1"});
}

TEST_CASE("a name that hangs holds up no other one") {
  const Silence silence;
  Asker asker;
  for (const char* host : {"a.dead", "b.dead", "c.dead", "one.good"}) asker.ask(host);
  asker.await(1);
  CHECK(asker.answers == std::vector<std::string>{"one.good=127.0.0.1"});
}

TEST_CASE("all that ask for a name while it is looked up get the same answer") {
  std::optional<Silence> silence(std::in_place);
  Asker some;
  Asker others;
  some.ask("shared.dead");
  some.ask("shared.dead");
  others.ask("shared.dead");
  silence->end_with_answers();
  some.await(2);
  others.await(1);
  CHECK(others.answers == std::vector<std::string>{"shared.dead=127.0.0.1"});
  CHECK(times_asked("shared.dead") == 1);
}

TEST_CASE("an answer that comes too late is there for the next one who asks, once") {
  Silence silence;
  Asker asker;
  asker.ask("late.dead");
  asker.resolver.cancel();
  silence.end_with_answers();
  asker.ask("late.dead");  // it may still be under way: then this one waits for it
  asker.await(1);
  CHECK(times_asked("late.dead") == 1);
  asker.ask("late.dead");
  asker.await(2);
  CHECK(times_asked("late.dead") == 2);
}

TEST_CASE("after a cancel nothing is heard, and the loop has nothing to wait for") {
  std::optional<Silence> silence(std::in_place);
  Asker asker;
  asker.ask("x.dead");
  asker.ask("1.2.3.4");
  asker.resolver.cancel();
  asker.io.run();
  silence.reset();
  asker.io.restart();
  asker.io.run();
  CHECK(asker.answers.empty());
}

TEST_CASE("a context that ends forgets who waits, and an answer that comes later meets nobody") {
  std::optional<Silence> silence(std::in_place);
  const auto held = std::make_shared<int>();
  {
    boost::asio::io_context io;
    const auto resolver = std::make_shared<Resolver>(io.get_executor());
    // As connections do, it keeps what it is called for.
    resolver->resolve("y.dead", 1, [held, resolver](const Error&, const Resolver::Endpoints&) {});
  }
  CHECK(held.use_count() == 1);
  silence.reset();
}

TEST_CASE("beyond so many names that hang others wait, and are answered in the end") {
  std::optional<Silence> silence(std::in_place);
  Asker asker;
  for (size_t i = 0; i < kMostNames; ++i) asker.ask(std::to_string(i) + ".dead");
  asker.ask("patient.good");
  silence.reset();
  asker.await(kMostNames + 1);
}

TEST_CASE("a remembered name keeps its last good address while lookups fail, until a new answer comes") {
  Asker asker;
  set_address("fails.moving", "127.0.0.2");
  remember_addresses("fails.moving");
  CHECK(asker.answer_for("fails.moving") == "=127.0.0.2");
  set_address("fails.moving", "");
  CHECK(asker.answer_for("fails.moving") == "=127.0.0.2");
  CHECK(asker.resolver.is_stale());
  set_address("fails.moving", "127.0.0.3");
  while (asker.answer_for("fails.moving") != "=127.0.0.3") REQUIRE(asker.resolver.is_stale());
}

TEST_CASE("a name that is not remembered, such as that of a health check, fails with its lookup") {
  Asker asker;
  set_address("check.moving", "127.0.0.2");
  CHECK(asker.answer_for("check.moving") == "=127.0.0.2");
  set_address("check.moving", "");
  CHECK(asker.answer_for("check.moving") == "?");
}

TEST_CASE("callers get the last good address while one lookup hangs, and its late answer wins") {
  Asker asker;
  set_address("hangs.moving", "127.0.0.2");
  remember_addresses("hangs.moving");
  CHECK(asker.answer_for("hangs.moving") == "=127.0.0.2");
  const int asked = times_asked("hangs.moving");
  std::optional<Silence> silence(std::in_place);
  for (int i = 0; i < 1000; ++i) {
    remember_addresses("hangs.moving");
    REQUIRE(asker.answer_for("hangs.moving") == "=127.0.0.2");
  }
  CHECK(times_asked("hangs.moving") <= asked + 1);
  set_address("hangs.moving", "127.0.0.3");
  silence.reset();
  while (asker.answer_for("hangs.moving") != "=127.0.0.3") REQUIRE(asker.resolver.is_stale());
}

TEST_CASE("without a loop a look-up waits for no longer than it is told to") {
  const Silence silence;
  Error error;
  CHECK(resolve_within(std::chrono::milliseconds(1), "z.dead", 1, error).empty());
  CHECK(error == boost::asio::error::timed_out);
  const auto found = resolve_within(kLong, "two.good", 7, error);
  CHECK_FALSE(error);
  REQUIRE(found.size() == 1);
  CHECK(found.front().port() == 7);
}

}  // namespace paddock::errands
