#include "server/etcd/port/exchange.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "server/net/tls/tls_session.h"

namespace paddock::etcd::port {
namespace {

using http::kNever;

// Small requests pass the limits of the thread, so that some clients cannot lock out all others.
constexpr size_t kSmallRequest = 2048;

size_t large_share(size_t bytes) {
  return bytes > kSmallRequest ? bytes : 0;
}

// Up to eight digits and a unit. Rounds up, so that a timeout never becomes "none".
int64_t grpc_timeout_ms(std::string_view text) {
  if (text.size() < 2 || text.size() > 9) return -1;
  uint32_t count = 0;
  const char* const unit = &text.back();
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): `unit` is the end
  if (std::from_chars(text.data(), unit, count).ptr != unit) return -1;
  const int64_t n = std::max<int64_t>(count, 1);
  constexpr int64_t kYearMs = int64_t{365} * 86'400'000;
  switch (*unit) {
    case 'H':
      return std::min(n * 3'600'000, kYearMs);
    case 'M':
      return std::min(n * 60'000, kYearMs);
    case 'S':
      return std::min(n * 1000, kYearMs);
    case 'm':
      return n;
    case 'u':
      return (n + 999) / 1000;
    case 'n':
      return (n + 999'999) / 1'000'000;
    default:
      return -1;
  }
}

}  // namespace

void RequestHead::clear() {
  method.clear();
  target.clear();
  token.clear();
  encoding.clear();
  is_grpc = require_leader = false;
  timeout_ms = 0;
  content_length = 0;
}

void RequestHead::add(std::string_view name, std::string_view value) {
  constexpr std::string_view kMetadata = "grpc-metadata-";
  constexpr std::string_view kBearer = "Bearer ";
  if (name.starts_with(kMetadata)) name.remove_prefix(kMetadata.size());
  if (name == ":path") {
    // Proxies may send the absolute form, http://host/path (RFC 9112, section 3.2.2).
    if (value.starts_with("http://") || value.starts_with("https://"))
      value.remove_prefix(std::min(value.size(), value.find('/', value.find("//") + 2)));
    target = value;
  } else if (name == ":method") {
    method = value;
  } else if (name == "content-type") {
    is_grpc = is_grpc || value == "application/grpc" || value.starts_with("application/grpc+") ||
              value.starts_with("application/grpc;");
  } else if (name == "grpc-timeout") {
    timeout_ms = grpc_timeout_ms(value);
  } else if (name == "hasleader") {
    require_leader = value == "true";
  } else if (name == "token" || (name == "authorization" && token.empty())) {
    token = value.substr(value.starts_with(kBearer) ? kBearer.size() : 0);
  } else if (name == "grpc-encoding") {
    encoding = value;
  } else if (name == "content-length") {
    std::from_chars(value.data(), value.data() + value.size(), content_length);
  }
}

etcd::CallEvent& ConnectionState::add_event(etcd::CallEvent::Kind kind, uint32_t stream) {
  etcd::CallEvent& event = calls.events.emplace_back();
  event.kind = kind;
  event.call = {id, stream};
  return event;
}

void ConnectionState::note_drained(size_t bytes) {
  drained_bytes += bytes;
  if (drained_bytes < etcd::kConnectionDrainStep) return;
  add_event(etcd::CallEvent::Kind::drained, 0).connection_bytes = std::exchange(drained_bytes, 0);
}

Result<std::unique_ptr<http::Session>> ConnectionState::open_session(std::string_view first_bytes) {
  if (first_bytes.starts_with(net::kFirstByteOfTls))
    return Fault{"the client uses TLS, but paddock.etcd.tls is not set"};
  if (!first_bytes.empty() && (first_bytes.front() < 'A' || first_bytes.front() > 'Z'))
    return Fault{"the client uses neither gRPC nor HTTP; ZooKeeper clients must use the client port"};
  constexpr std::string_view kHttp2 = "PRI ";
  if (first_bytes.size() < kHttp2.size()) return std::unique_ptr<http::Session>();
  return first_bytes.starts_with(kHttp2) ? http::make_http2_session(*this) : http::make_http1_session(*this);
}

void ConnectionState::deliver(http::Session& session, etcd::CallOutput&& output) {
  const uint32_t stream = output.call.stream;
  auto* const exchange = static_cast<Exchange*>(session.exchange(stream));
  if (exchange == nullptr) return note_drained(output.size());
  exchange->deliver(std::move(output));
  session.advance(stream);
}

void ConnectionState::resume(http::Session& session, uint32_t stream) {
  auto& exchange = static_cast<Exchange&>(*session.exchange(stream));
  exchange.awaits_memory_ = false;
  exchange.extend_body_timeout(thread.now.plus_ms(limits.body_timeout_ms));
  session.advance(stream);
}

std::unique_ptr<http::Exchange> ConnectionState::start(uint32_t stream, http::Version version) {
  const RequestHead& head = head_;
  std::unique_ptr<Exchange> exchange;
  const bool is_grpc = version == http::Version::http2 && head.method == "POST" && head.is_grpc;
  const bool may_be_gateway = !is_grpc && caller->has_gateway && head.method != "OPTIONS";
  const std::string_view path = std::string_view(head.target).substr(0, head.target.find('?'));
  if (is_grpc && caller->has_grpc) {
    exchange = start_grpc(*this, stream, head);
  } else if (const auto method = may_be_gateway ? etcd::method_of_json_path(path) : std::nullopt) {
    exchange = start_gateway(*this, stream, head, *method, version);
  } else {
    exchange = start_status_page(*this, stream, head);
  }
  if (head.timeout_ms < 0) exchange->end(etcd::GrpcCode::internal, "malformed grpc-timeout");
  // The token is held until the request is complete.
  if (!head.token.empty() && !exchange->in_service_) exchange->hold_incomplete(0);
  return exchange;
}

Exchange::Exchange(ConnectionState& connection, uint32_t stream, const RequestHead& head,
                   std::string_view content_type)
    : require_leader_(head.require_leader),
      connection_(connection),
      stream_(stream),
      token_(head.token),
      timeout_ms_(std::max<int64_t>(head.timeout_ms, 0)) {
  content_type_ = content_type;
  body_deadline_ = connection.thread.now.plus_ms(limits().body_timeout_ms);
  if (timeout_ms_ > 0) deadline_ = connection.thread.now.plus_ms(timeout_ms_);
}

Exchange::~Exchange() {
  leave_service(etcd::GrpcCode::cancelled);
  connection_.note_drained(unsent_credit_);
}

void Exchange::receive(std::string_view body) {
  if (ended_) return;
  on_body(body);
  // A call may be silent after a complete request.
  const bool may_be_silent = ended_ || (in_service_ && incomplete_bytes_ == 0);
  body_deadline_ = may_be_silent ? kNever : connection_.thread.now.plus_ms(limits().body_timeout_ms);
}

void Exchange::end_request() {
  body_deadline_ = kNever;
  if (!ended_) on_body_end();
}

void Exchange::claim_memory(size_t bytes) {
  if (claim_ || ended_) return;
  claim_ = std::make_unique<RequestQueue::Claim>();
  claim_->call = {connection_.id, stream_};
  CallState& thread = connection_.calls;
  awaits_memory_ = !thread.large_requests.request(*claim_, bytes, *thread.memory);
  if (connection_.receive_cap.note_upload()) connection_.receive_cap.cap();
}

void Exchange::release_claim() {
  if (!claim_) return;
  connection_.calls.large_requests.release(*claim_);
  claim_.reset();
  awaits_memory_ = false;
}

bool Exchange::hold_incomplete(size_t bytes) {
  if (ended_) return false;
  bytes += token_.size();
  if (bytes == incomplete_bytes_) return true;
  CallState& thread = connection_.calls;
  const bool grows = bytes > incomplete_bytes_;
  thread.memory->note_resize(large_share(incomplete_bytes_), large_share(bytes));
  thread.incomplete_bytes = thread.incomplete_bytes - incomplete_bytes_ + bytes;
  connection_.request_bytes = connection_.request_bytes - incomplete_bytes_ + bytes;
  request_bytes_ = request_bytes_ - incomplete_bytes_ + bytes;
  incomplete_bytes_ = bytes;
  const bool is_granted = claim_ && !claim_->is_waiting();
  if (grows && bytes > kSmallRequest && !is_granted && thread.memory->refuses(thread.incomplete_bytes)) {
    thread.refused.push_back(connection_.caller->address);
    end(etcd::Error::too_many_requests);
  }
  const bool thread_is_full =
      thread.incomplete_bytes > limits().max_incomplete_bytes && bytes > kSmallRequest;
  if (grows && (thread_is_full || connection_.request_bytes > limits().max_request_bytes_per_connection)) {
    end(etcd::Error::too_many_requests);
  }
  return !ended_;
}

void Exchange::open(etcd::Method method, std::string message) {
  std::string token = std::exchange(token_, {});
  if (!hold_incomplete(0)) return;
  request_bytes_ += message.size() + token.size();
  connection_.request_bytes += message.size() + token.size();
  if (connection_.request_bytes > limits().max_request_bytes_per_connection)
    return end(etcd::Error::too_many_requests);

  long_lived_ = etcd::info_of(method).streaming == etcd::Streaming::both || method == etcd::Method::observe ||
                method == etcd::Method::lock || method == etcd::Method::campaign;
  if (long_lived_ && stopping_) return end(etcd::Error::stopped);
  if (long_lived_ || awaits_memory_) release_claim();
  if (claim_) connection_.calls.large_requests.received(*claim_);
  in_service_ = true;
  body_deadline_ = kNever;
  etcd::CallEvent& event = connection_.add_event(etcd::CallEvent::Kind::open, stream_);
  event.message = std::move(message);
  event.method = method;
  event.require_leader = require_leader_;
  event.timeout_ms = timeout_ms_;
  event.token = std::move(token);
  event.caller = connection_.caller;
  if (!event.caller->common_name.empty() && !has_trailers()) {
    // As in etcd, a certificate identifies only gRPC clients.
    etcd::Caller anonymous = *connection_.caller;
    anonymous.common_name.clear();
    event.caller = std::make_shared<const etcd::Caller>(std::move(anonymous));
  }
}

void Exchange::send_request(std::string message) {
  if (in_service_)
    connection_.add_event(etcd::CallEvent::Kind::message, stream_).message = std::move(message);
}

void Exchange::half_close() {
  if (in_service_) connection_.add_event(etcd::CallEvent::Kind::half_close, stream_);
}

void Exchange::deliver(etcd::CallOutput&& output) {
  using Kind = etcd::CallOutput::Kind;
  if (!in_service_) return connection_.note_drained(output.size());
  release_claim();
  const bool last = output.last;
  const etcd::GrpcCode code = output.code;
  std::string error = std::move(output.error);
  if (last) in_service_ = false;
  if (output.kind == Kind::message || output.kind == Kind::part) {
    unsent_credit_ += output.size();
    on_output(std::move(output));
  } else if (output.kind != Kind::none) {
    paused_ = output.kind == Kind::pause;
  }
  if (last) end(code, std::move(error));
}

void Exchange::release(size_t credit) {
  PADDOCK_CHECK(credit <= unsent_credit_, "{} bytes were drained, but {} sent", credit, unsent_credit_);
  unsent_credit_ -= credit;
  drained_credit_ += credit;
  if (!in_service_ || drained_credit_ < etcd::kCallDrainStep) return connection_.note_drained(credit);
  etcd::CallEvent& event = connection_.add_event(etcd::CallEvent::Kind::drained, stream_);
  event.call_bytes = std::exchange(drained_credit_, 0);
  event.connection_bytes = std::exchange(connection_.drained_bytes, 0) + credit;
}

void Exchange::expire() {
  const Instant now = connection_.thread.now;
  if (!wants_input()) extend_body_timeout(now.plus_ms(limits().body_timeout_ms));
  if (now >= deadline_) return end(etcd::Error::deadline_exceeded);
  if (now >= body_deadline_)
    end(etcd::GrpcCode::deadline_exceeded, "the request did not arrive completely in time");
}

void Exchange::stop_if_long_lived() {
  stopping_ = true;
  if (long_lived_) end(etcd::Error::stopped);
}

void Exchange::end(etcd::Error error) {
  end(etcd::code_of(error), std::string(etcd::text_of(error)));
}

void Exchange::end_too_large(size_t size) {
  end(etcd::GrpcCode::resource_exhausted,
      fmt::format("grpc: received message larger than max ({} vs. {})", size, limits().max_message_bytes));
}

void Exchange::end(etcd::GrpcCode code, std::string error) {
  if (std::exchange(ended_, true)) return;
  leave_service(code);
  deadline_ = body_deadline_ = kNever;
  paused_ = false;
  std::string().swap(token_);
  code_ = code;
  error_ = std::move(error);
  on_end();
}

void Exchange::leave_service(etcd::GrpcCode code) {
  if (std::exchange(in_service_, false))
    connection_.add_event(etcd::CallEvent::Kind::cancel, stream_).code = code;
  PADDOCK_CHECK(request_bytes_ <= connection_.request_bytes, "a call holds more than its connection");
  connection_.request_bytes -= std::exchange(request_bytes_, 0);
  release_claim();
  connection_.calls.memory->note_resize(large_share(incomplete_bytes_), 0);
  connection_.calls.incomplete_bytes -= std::exchange(incomplete_bytes_, 0);
}

}  // namespace paddock::etcd::port
