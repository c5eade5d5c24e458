#include "protocol/etcd/call.h"

#include <algorithm>
#include <utility>

namespace paddock::etcd {

void Outbox::observe(const CallEvent& event) {
  switch (event.kind) {
    case CallEvent::Kind::open:
      connection_unsent_.try_emplace(event.call.connection, 0);
      break;
    case CallEvent::Kind::cancel:
      call_unsent_.erase(event.call);
      break;
    case CallEvent::Kind::disconnected:
      if (auto ended = connection_unsent_.extract(event.call.connection)) set_unsent(ended.mapped(), 0);
      break;
    case CallEvent::Kind::drained:
      if (const auto call = call_unsent_.find(event.call); call != call_unsent_.end()) {
        call->second -= std::min(call->second, event.call_bytes);
      }
      if (const auto found = connection_unsent_.find(event.call.connection);
          found != connection_unsent_.end()) {
        set_unsent(found->second, found->second - std::min(found->second, event.connection_bytes));
      }
      break;
    case CallEvent::Kind::message:
    case CallEvent::Kind::half_close:
      break;
  }
}

void Outbox::set_unsent(size_t& of_connection, size_t bytes) {
  unsent_ += std::max(bytes, kConnectionDrainStep) - std::max(of_connection, kConnectionDrainStep);
  of_connection = bytes;
}

size_t Outbox::room(CallId call) const {
  const auto connection = connection_unsent_.find(call.connection);
  if (connection == connection_unsent_.end() || connection->second >= kConnectionLimit) return 0;
  const bool has_room = connection->second < kConnectionWindow && unsent_ <= max_bytes_;
  const size_t window = has_room ? kCallWindow : kSmallCallWindow;
  const auto unsent = call_unsent_.find(call);
  return unsent == call_unsent_.end() ? window : window - std::min(window, unsent->second);
}

CallOutput& Outbox::add(CallId call, CallOutput::Kind kind, size_t bytes, bool last) {
  const auto connection = connection_unsent_.find(call.connection);
  if (connection == connection_unsent_.end()) return dropped_;
  set_unsent(connection->second, connection->second + bytes);
  if (last) {
    if (!call_unsent_.empty()) call_unsent_.erase(call);
  } else if (bytes != 0) {
    call_unsent_[call] += bytes;
  }
  CallOutput& output = outputs_.emplace_back();
  output.call = call;
  output.kind = kind;
  output.last = last;
  return output;
}

void Outbox::reply(CallId call, std::string message) {
  CallOutput& output = add(call, CallOutput::Kind::message, message.size(), true);
  output.head = std::move(message);
}

void Outbox::send(CallId call, std::string head, Bytes shared) {
  CallOutput& output = add(call, CallOutput::Kind::message, head.size() + shared.size(), false);
  output.head = std::move(head);
  output.shared = std::move(shared);
}

void Outbox::begin_message(CallId call, size_t total_size, std::string first) {
  CallOutput& output = add(call, CallOutput::Kind::message, first.size(), false);
  output.remaining = total_size - first.size();
  output.head = std::move(first);
}

void Outbox::continue_message(CallId call, std::string part) {
  CallOutput& output = add(call, CallOutput::Kind::part, part.size(), false);
  output.head = std::move(part);
}

void Outbox::finish(CallId call, Error error) {
  finish(call, code_of(error), std::string(text_of(error)));
}

void Outbox::finish(CallId call, GrpcCode code, std::string message) {
  CallOutput& output = add(call, CallOutput::Kind::none, 0, true);
  output.code = code;
  output.error = std::move(message);
}

void Outbox::pause(CallId call) {
  add(call, CallOutput::Kind::pause, 0, false);
}

void Outbox::resume(CallId call) {
  add(call, CallOutput::Kind::resume, 0, false);
}

}  // namespace paddock::etcd
