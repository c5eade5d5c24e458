#include "protocol/errands/resolver.h"

#include <atomic>
#include <boost/asio/error.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <utility>

#include "protocol/errands/name_look_ups.h"

namespace paddock::errands {

namespace asio = boost::asio;
using boost::system::error_code;

void Resolver::resolve(const std::string& host, uint16_t port, Done done) {
  struct Outcome {
    std::atomic<bool> is_set = false;  // by the lookup or by the timer, whichever is first
    NameAnswer answer;
  };
  const auto outcome = std::make_shared<Outcome>();
  const LastAddresses last = last_addresses(host);
  // The inbox owns the timer, so it ends with the request.
  const auto timer = last.addresses.empty() ? nullptr : std::make_shared<asio::steady_timer>(executor_);
  const Inbox::Ring ring = inbox_.expect([this, outcome, timer, host, port, done = std::move(done)] {
    NameAnswer answer = outcome->answer;
    if (answer.error) answer.addresses = last_addresses(host).addresses;
    is_stale_ = answer.error && !answer.addresses.empty();
    Endpoints endpoints;
    for (const auto& address : answer.addresses) endpoints.emplace_back(address, port);
    done(is_stale_ ? error_code() : answer.error, endpoints);
  });
  const auto finish = [outcome, ring](const NameAnswer& answer) {
    if (outcome->is_set.exchange(true)) return false;
    outcome->answer = answer;
    return ring();
  };
  error_code no_number;
  const auto number = asio::ip::make_address(host, no_number);
  if (!no_number) {
    finish({{}, {number}});
    return;
  }
  if (timer) {
    const auto now = std::chrono::steady_clock::now();
    const auto slow_at = last.asked_at.value_or(now) + kSlowLookup;
    timer->expires_at(slow_at);
    timer->async_wait([finish](const error_code& stopped) {
      if (!stopped) finish({asio::error::timed_out, {}});
    });
    if (slow_at <= now) return;  // callers do not pile up behind a lookup that hangs
  }
  look_up(host, finish);
}

Resolver::Endpoints resolve_within(std::chrono::milliseconds patience, const std::string& host, uint16_t port,
                                   error_code& error) {
  asio::io_context io(1);
  Resolver resolver(io.get_executor());
  Resolver::Endpoints endpoints;
  error = asio::error::timed_out;
  resolver.resolve(host, port, [&](const error_code& failed, const Resolver::Endpoints& found) {
    error = failed;
    endpoints = found;
  });
  io.run_for(patience);
  return endpoints;
}

}  // namespace paddock::errands
