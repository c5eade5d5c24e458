#include "server/net/peers/dial.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include "protocol/errands/address_race.h"
#include "protocol/errands/resolver.h"

namespace paddock::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

// Well below the time that a named successor has to open its port.
constexpr auto kFallbackDelay = std::chrono::milliseconds(50);
// The wait after a refusal is counted in retries, so that a pause of the process does not use it up.
constexpr auto kRefusedRetryInterval = std::chrono::milliseconds(25);
constexpr int64_t kRefusedRetries = 20;

}  // namespace

struct Dial::Way {
  explicit Way(asio::io_context& io) : resolver(io.get_executor()), next_lookup(io) {}
  errands::Resolver resolver;
  errands::CancelRace cancel_race;
  errands::Resolver::Endpoints endpoints;
  asio::steady_timer next_lookup;
  bool is_fallback = false;
  bool has_failed = false;
  bool awaits_retry = false;
};

std::shared_ptr<Dial> Dial::start(asio::io_context& io, const std::vector<PeerAddress>& addresses,
                                  int64_t timeout_ms, Done done, FallbackAddress fallback) {
  auto dial = std::make_shared<Dial>(io, std::move(done));
  dial->fallback_ = std::move(fallback);
  dial->begin(addresses, timeout_ms);
  return dial;
}

Dial::Dial(asio::io_context& io, Done done) : io_(io), done_(std::move(done)), deadline_(io) {}

void Dial::begin(const std::vector<PeerAddress>& addresses, int64_t timeout_ms) {
  if (addresses.empty()) {
    asio::post(io_, [self = shared_from_this()] {
      self->finish(asio::error::host_not_found, tcp::socket(self->io_));
    });
    return;
  }
  deadline_.expires_after(std::chrono::milliseconds(timeout_ms));
  deadline_.async_wait([self = shared_from_this()](const error_code& stopped) {
    if (stopped) return;
    const error_code reason = self->retries_left_ ? self->reason_ : error_code(asio::error::timed_out);
    self->finish(reason, tcp::socket(self->io_));
  });
  open_ways_ = addresses.size();
  for (const PeerAddress& address : addresses) {
    resolve(*ways_.emplace_back(std::make_unique<Way>(io_)), address);
  }
  fallback_port_ = static_cast<uint16_t>(addresses.front().port);
  poll_fallback();
}

// The address may become known only while this dial waits for one that drops all packets.
void Dial::poll_fallback() {
  if (!fallback_) return;
  fallback_timer_.expires_after(kFallbackDelay);
  fallback_timer_.async_wait([self = shared_from_this()](const error_code& stopped) {
    if (stopped || !self->done_) return;
    self->try_fallback();
    self->poll_fallback();
  });
}

void Dial::try_fallback() {
  if (!fallback_) return;
  error_code unknown;
  const tcp::endpoint endpoint(asio::ip::make_address(fallback_(), unknown), fallback_port_);
  const auto has_tried = [&](const auto& way) { return std::ranges::count(way->endpoints, endpoint) > 0; };
  if (unknown || std::ranges::any_of(ways_, has_tried)) return;
  fallback_ = nullptr;
  ++open_ways_;
  Way& way = *ways_.emplace_back(std::make_unique<Way>(io_));
  way.is_fallback = true;
  connect(way, {endpoint});
}

void Dial::resolve(Way& way, const PeerAddress& address) {
  const auto resolved = [self = shared_from_this(), &way, address](const error_code& error, const auto& found) {
    if (!self->done_) return;
    if (error) return self->failed(error);
    if (way.endpoints.empty()) {
      self->connect(way, found);
    } else if (!std::ranges::is_permutation(found, way.endpoints)) {
      ++self->open_ways_;
      return self->connect(*self->ways_.emplace_back(std::make_unique<Way>(self->io_)), found);
    }
    if (way.resolver.is_stale()) self->resolve_again(way, address);
  };
  way.resolver.resolve(address.pinned.empty() ? address.host : address.pinned,
                       static_cast<uint16_t>(address.port), resolved);
}

// A replaced pod has no name for a while, and its old address drops all packets.
void Dial::resolve_again(Way& way, const PeerAddress& address) {
  way.next_lookup.expires_after(errands::kSlowLookup);
  way.next_lookup.async_wait([self = shared_from_this(), &way, address](const error_code& stopped) {
    if (!stopped && self->done_) self->resolve(way, address);
  });
}

void Dial::connect(Way& way, const std::vector<tcp::endpoint>& endpoints) {
  way.endpoints = endpoints;
  const auto done = [self = shared_from_this(), &way](const error_code& error, tcp::socket socket) {
    self->take_result(way, error, std::move(socket));
  };
  way.cancel_race = errands::race_addresses(io_.get_executor(), endpoints, done);
}

void Dial::take_result(Way& way, const error_code& error, tcp::socket socket) {
  const bool is_refused = error == asio::error::connection_refused;
  // A new leader is about to open its port, so the caller must try again soon.
  if (!error || (way.is_fallback && is_refused)) return finish(error, std::move(socket));
  way.awaits_retry = is_refused;
  if (is_refused && !retries_left_) {
    // A distant host gets two more round trips.
    const auto taken = std::chrono::steady_clock::now() - began_;
    retries_left_ = kRefusedRetries + 2 * (taken / kRefusedRetryInterval);
    retry_refused_later();
  }
  if (!std::exchange(way.has_failed, true)) failed(error);
}

void Dial::retry_refused_later() {
  retry_timer_.expires_after(kRefusedRetryInterval);
  retry_timer_.async_wait([self = shared_from_this()](const error_code& stopped) {
    if (stopped || !self->done_) return;
    if (--*self->retries_left_ < 0) return self->finish(self->reason_, tcp::socket(self->io_));
    for (const auto& way : self->ways_) {
      if (std::exchange(way->awaits_retry, false)) self->connect(*way, way->endpoints);
    }
    self->retry_refused_later();
  });
}

void Dial::failed(const error_code& error) {
  if (!reason_ || error == asio::error::connection_refused) reason_ = error;
  if (--open_ways_ == 0) try_fallback();
  if (open_ways_ == 0) finish(reason_, tcp::socket(io_));
}

void Dial::finish(const error_code& error, tcp::socket socket) {
  const Done done = std::exchange(done_, nullptr);
  if (!done) return;
  cancel();
  error_code ignored;
  if (!error) {
    socket.non_blocking(true, ignored);
    socket.set_option(tcp::no_delay(true), ignored);
  }
  done(error, std::move(socket));
}

void Dial::cancel() {
  done_ = nullptr;
  deadline_.cancel();
  fallback_timer_.cancel();
  retry_timer_.cancel();
  for (const auto& way : ways_) {
    way->resolver.cancel();
    way->next_lookup.cancel();
    if (way->cancel_race) way->cancel_race();
  }
}

}  // namespace paddock::net
