#include "server/zookeeper/requests/admission.h"

#include "server/zookeeper/api/console_connections.h"
#include "server/zookeeper/connections/request_summary.h"
#include "server/zookeeper/operators/operator_rights.h"

namespace paddock::zookeeper {
namespace {

bool is_exempt_from_rate_limits(const ClientConnection& connection, const znode::State& state) {
  // An undo can send as much as any other client.
  if (is_console(connection.id)) return !is_undo(connection.id);
  // Any client can announce itself as an operator's tool.
  return connection.is_operator && has_all_rights(state, *connection.identities());
}

}  // namespace

Admission::Ticket Admission::ticket_for(ClientConnection& connection, const RequestHead& head,
                                        std::string_view frame) {
  Ticket ticket{head, static_cast<int64_t>(frame.size()), {}};
  if (!limits_.empty() && head.type != client::OpCode::close_session &&
      !is_exempt_from_rate_limits(connection, host_.state())) {
    ticket.limits = limits_.for_request(*Observation::known(connection),
                                        path_asked(head.type, frame.substr(RequestHead::kBytes)));
  }
  return ticket;
}

bool Admission::admit(const ClientConnection& connection, const Ticket& ticket, Instant now) {
  if (lacks_room(connection, ticket)) {
    ++counters_.writes_delayed;
  } else if (connection.braked() == 0 &&
             (ticket.limits.empty() || limits_.take(ticket.limits, ticket.bytes, now))) {
    return true;
  }
  limits_.begins_to_wait(ticket.limits);
  return false;
}

bool Admission::admit_waiting(const ClientConnection& connection, const Ticket& ticket, Instant stalled_since,
                              Instant now) {
  // A later response would have to renew the session (response_gate.h), even if its client is dead.
  const bool is_silent = now >= connection.heard_at().plus_ms(int64_t{connection.timeout_ms()} * 3 / 10);
  if (is_silent && !are_limits_lifted_ && !limits_.empty()) return false;
  if (limits_.take(ticket.limits, ticket.bytes, now)) return true;
  if (!are_limits_lifted_ && now < stalled_since.plus_ms(connection.timeout_ms() / 4)) return false;
  limits_.force(ticket.limits, ticket.bytes);
  return true;
}

bool Admission::take_reopened() {
  if (!awaits_window_ || !host_.has_room(SIZE_MAX)) return false;
  awaits_window_ = false;
  return true;
}

bool Admission::lacks_room(const ClientConnection& connection, const Ticket& ticket) {
  const bool lacks = requests_.must_wait(connection, ticket.head.type, static_cast<size_t>(ticket.bytes));
  awaits_window_ = awaits_window_ || lacks;
  return lacks;
}

}  // namespace paddock::zookeeper
