#include "server/zookeeper/port/port.h"

#include "server/logging/logger.h"

namespace paddock::zookeeper {

Port::Port(const Options& options, const net::ClientServerOptions& sockets, replica::SessionHost& host,
           Random random, Loop loop)
    : loop_(std::move(loop)),
      service_(options, host, random, now()),
      sockets_(loop_.threads, sockets, *this),
      timer_(loop_.io) {}

void Port::resume() {
  service_.set_response_room(sockets_.response_room());
  sockets_.resume_throttled();
  const bool is_letting_go = service_.is_letting_go();
  if (is_timer_armed_ || (!is_letting_go && !service_.is_braking())) return;
  is_timer_armed_ = true;
  timer_.expires_after(
      std::chrono::milliseconds(is_letting_go ? Service::kDepartureStepMs : Service::kBrakeStepMs));
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) on_timer();
  });
}

void Port::on_timer() {
  is_timer_armed_ = false;
  // While an I/O thread has yet to close a connection, more clients would leave than were asked for.
  if (service_.is_letting_go() && !sockets_.is_parting()) {
    for (const Departure& departure : service_.departures(now())) {
      if (sockets_.part(departure.connection, departure.is_cut_short)) service_.departed(departure);
    }
  }
  if (service_.is_braking()) service_.let_braked_go(now());
  loop_.step();
}

void Port::on_client_remark(std::string_view text) {
  logging::warn("client", {{"remark", text}});
}

}  // namespace paddock::zookeeper
