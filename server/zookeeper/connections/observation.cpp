#include "server/zookeeper/connections/observation.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "protocol/base/paths.h"
#include "protocol/txn/txn.h"
#include "server/zookeeper/connections/request_summary.h"

namespace paddock::zookeeper {
namespace {

using insight::WritePhase;

// The first operation's, for a multi. Empty: it failed, or names none.
std::string path_changed(std::string_view bytes) {
  const auto txn = txn::decode_txn(bytes);
  if (!txn) return {};
  const auto path_of = [](const auto& body) -> std::string {
    if constexpr (requires { body.path; }) return std::string(body.path.view());
    return {};
  };
  const auto* const multi = std::get_if<txn::MultiTxn>(&txn->body);
  if (multi == nullptr) return std::visit(path_of, txn->body);
  if (multi->txns.empty()) return {};
  const auto first = txn::decode_sub_txn(multi->txns.items.front());
  return first ? std::visit(path_of, *first) : std::string();
}

// Empty unless the request names a node: the marker of a linearizable sync, for example, is no valid path.
std::string_view node_asked(client::OpCode type, std::string_view body) {
  std::string_view path = path_asked(type, body);
  // The name of a sequential node may be only its number.
  if (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  return is_valid_path(path) ? path : std::string_view();
}

insight::PartTimes only(WritePhase part, int64_t us) {
  insight::PartTimes times{};
  times[static_cast<size_t>(part)] = us;
  return times;
}

}  // namespace

std::string user_among(const znode::Identities& identities) {
  for (const znode::Identity& identity : identities) {
    if (identity.scheme == "ip") continue;
    const std::string_view name = znode::display_user(identity);
    return name.empty() ? identity.scheme : identity.scheme + ':' + std::string(name);
  }
  return {};
}

const std::shared_ptr<const insight::Requester>& Observation::known(ClientConnection& connection) {
  if (!connection.observation.known_as_) {
    const znode::Identities& identities = *connection.identities();
    connection.observation.known_as_ = std::make_shared<const insight::Requester>(
        insight::Requester{identities.front().id, user_among(identities)});
  }
  return connection.observation.known_as_;
}

void Observation::note_read(ClientConnection& connection, const Asked& asked, std::string_view body,
                            int64_t answer_bytes, Instant now, bool is_picked) {
  if (is_picked) note_picked_read(connection, asked, body, answer_bytes, now);
  if (answer_bytes >= kLargeBytes || asked.type == client::OpCode::get_all_children_number)
    note_large(connection, asked, body);
  if (is_slow(asked, now)) note_slow_read(connection, asked, body, now);
}

void Observation::note_picked_read(ClientConnection& connection, const Asked& asked, std::string_view body,
                                   int64_t answer_bytes, Instant now) {
  const uint64_t number = activity_.load.note(insight::Kind::read, static_cast<size_t>(answer_bytes),
                                              node_asked(asked.type, body), known(connection), now);
  const int64_t waited_us = (now.ns - asked.received.ns) / 1000;
  activity_.load.answered(number, asked.bytes, waited_us);
  if (waited_us == 0) reads_noted_.push_back(number);
}

uint64_t Observation::note_write(ClientConnection& connection, const Asked& asked, std::string_view body,
                                 Instant now) {
  return activity_.load.note(insight::Kind::write, static_cast<size_t>(asked.bytes),
                             node_asked(asked.type, body), known(connection), now);
}

void Observation::worked(ClientConnection& connection, int64_t spent_ns) {
  share_out(spent_ns);
  if (spent_ns >= kSlowNs) note_long_turn(connection, spent_ns);
}

// The reads of one turn are assumed to cost the same.
void Observation::share_out(int64_t spent_ns) {
  const int64_t each_us = spent_ns / 1000 / std::max<int64_t>(1, requests_of_turn_);
  for (const uint64_t number : reads_noted_) activity_.load.answered(number, 0, each_us);
  reads_noted_.clear();
}

void Observation::note_large(const ClientConnection& connection, const Asked& asked, std::string_view body) {
  large_.connection = connection.id;
  large_.turn = turn_;
  large_.asked = asked;
  large_.path = node_asked(asked.type, body).substr(0, insight::Load::kMostPathBytes);
}

void Observation::note_slow_read(ClientConnection& connection, const Asked& asked, std::string_view body,
                                 Instant now) {
  const WritePhase part = asked.type == client::OpCode::sync ? WritePhase::quorum : WritePhase::queue;
  note_slow(connection, asked, node_asked(asked.type, body), only(part, (now.ns - asked.received.ns) / 1000));
}

void Observation::note_slow_write(ClientConnection& connection, const Asked& asked, std::string_view txn,
                                  Instant now) {
  const insight::PartTimes times = txn.empty()
                                       ? only(WritePhase::quorum, (now.ns - asked.received.ns) / 1000)
                                       : activity_.write_times.parts(txn::zxid_of(txn), asked.received, now);
  note_slow(connection, asked, path_changed(txn), times);
}

void Observation::note_long_turn(ClientConnection& connection, int64_t spent_ns) {
  const bool is_known = large_.turn + 1 == turn_ && large_.connection == connection.id;
  Asked asked = is_known ? large_.asked : Asked{};
  if (!is_known) asked.type = connection.counters.last_op;
  note_slow(connection, asked, is_known ? std::string_view(large_.path) : std::string_view(),
            only(WritePhase::apply, spent_ns / 1000));
}

void Observation::taken_late(ClientConnection& connection, int64_t waited_ms) {
  Asked asked;
  asked.type = connection.counters.last_op;
  note_slow(connection, asked, {}, only(WritePhase::socket, waited_ms * 1000));
}

void Observation::note_slow(ClientConnection& connection, const Asked& asked, std::string_view path,
                            const insight::PartTimes& times_us) {
  insight::SlowRequest request;
  request.times_us = times_us;
  request.operation = client::name_of(asked.type);
  request.path = path.substr(0, insight::Load::kMostPathBytes);
  request.client = known(connection);
  request.session = connection.session();
  request.bytes = asked.bytes;
  activity_.note_slow(std::move(request), activity_.ticked.monotonic);
}

}  // namespace paddock::zookeeper
