#include "server/net/peers/dial.h"

#include <catch2/catch.hpp>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "loop.h"
#include "protocol/errands/address_race.h"
#include "protocol/errands/name_look_ups.h"
#include "tests/support/names/names.h"

namespace paddock::net {

TEST_CASE("a dial that waits for a silent last good address follows the name when it returns") {
  using boost::asio::ip::make_address;
  using boost::asio::ip::tcp;
  boost::asio::io_context io;
  // With a full accept queue, the old address drops connection attempts.
  tcp::acceptor old_host(io, {make_address("127.0.0.2"), port_free_on_all_addresses()});
  old_host.listen(0);
  const uint16_t port = old_host.local_endpoint().port();
  tcp::socket queued(io);
  queued.connect(old_host.local_endpoint());
  const tcp::acceptor new_host(io, {make_address("127.0.0.3"), port});

  const std::string name = "replaced.moving";
  tests::set_address(name, "127.0.0.2");
  errands::remember_addresses(name);
  // A Resolver would stop waiting for a slow lookup, and the dial would take the late result as current.
  const auto resolved = std::make_shared<std::promise<size_t>>();
  auto addresses = resolved->get_future();
  errands::look_up(name, [resolved](const errands::NameAnswer& answer) {
    resolved->set_value(answer.addresses.size());
    return true;
  });
  REQUIRE(addresses.get() == 1);
  tests::set_address(name, "");
  const int asked = tests::times_asked(name);

  std::string reached;
  const auto dial = Dial::start(io, {{name, port}}, 30'000, [&](const auto& failure, tcp::socket socket) {
    reached = failure ? failure.message() : socket.remote_endpoint().address().to_string();
  });
  while (reached.empty() && tests::times_asked(name) < asked + 2) io.run_one();
  tests::set_address(name, "127.0.0.3");
  io.run();
  CHECK(reached == "127.0.0.3");
}

TEST_CASE("a silent address of a name hides neither the refusal of another nor its opening") {
  using boost::asio::ip::make_address;
  using boost::asio::ip::tcp;
  boost::asio::io_context io;
  tcp::acceptor silent(io, {make_address("127.0.0.2"), 0});
  silent.listen(0);
  tcp::socket queued(io);
  queued.connect(silent.local_endpoint());
  tcp::acceptor closed(io, tcp::v4());
  closed.bind({make_address("127.0.0.3"), 0});

  boost::system::error_code result = boost::asio::error::in_progress;
  errands::race_addresses(io.get_executor(), {closed.local_endpoint(), silent.local_endpoint()},
                          [&](const auto& failure, const tcp::socket&) { result = failure; });
  io.run_one();
  const bool opens = GENERATE(true, false);
  if (opens) closed.listen();
  io.run();
  CHECK(result.value() == (opens ? 0 : ECONNREFUSED));
}

TEST_CASE("a silent network of a member hides neither the refusal in its other network nor its opening") {
  using boost::asio::ip::make_address;
  using boost::asio::ip::tcp;
  boost::asio::io_context io;
  tcp::acceptor silent(io, {make_address("127.0.0.2"), 0});
  silent.listen(0);
  tcp::socket queued(io);
  queued.connect(silent.local_endpoint());
  tcp::acceptor closed(io, tcp::v4());
  closed.bind({make_address("127.0.0.3"), 0});
  std::vector<PeerAddress> addresses{{"127.0.0.2", silent.local_endpoint().port()},
                                     {"127.0.0.3", closed.local_endpoint().port()}};
  if (GENERATE(false, true)) std::swap(addresses[0], addresses[1]);

  boost::system::error_code result = boost::asio::error::in_progress;
  const auto dial =
      Dial::start(io, addresses, 600'000, [&](const auto& failure, const tcp::socket&) { result = failure; });
  // Two lookups and one refusal take fewer handlers than this, and the whole wait takes more.
  for (int i = 0; i < 10; ++i) io.run_one();
  const bool opens = GENERATE(true, false);
  if (opens) closed.listen();
  io.run();
  CHECK(result.value() == (opens ? 0 : ECONNREFUSED));
}

}  // namespace paddock::net
