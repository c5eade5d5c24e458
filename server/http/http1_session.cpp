// HTTP/1.1 with Beast's parser. Requests are served one at a time. A response can begin while its request is
// still arriving, so a client can add watchers to a stream.
#include <fmt/format.h>

#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/status.hpp>
#include <iterator>
#include <optional>
#include <utility>

#include "protocol/base/text.h"
#include "server/http/session.h"

namespace paddock::http {
namespace {

namespace beast = boost::beast;

// Input is read ahead up to this size, so that the session notices when the client of a watch disconnects.
constexpr size_t kReadAheadBytes = 64 << 10;
// HTTP/1.1 can announce the end of a connection only in a response. A draining connection therefore waits
// this long after its last response, because a busy client may have sent its next request already.
constexpr int64_t kNextRequestMs = 500;

// Passes the head to the responder, and collects the body that each put() yields.
class RequestParser final : public beast::http::basic_parser<true> {
 public:
  explicit RequestParser(Responder& responder) : responder_(responder) { responder.begin_head(); }

  std::string body;
  bool is_head = false;  // the method
  bool is_http10 = false;
  bool expects_continue = false;

 private:
  using Error = beast::error_code;
  static std::string_view view(beast::string_view text) { return {text.data(), text.size()}; }

  void on_request_impl(beast::http::verb, beast::string_view method, beast::string_view target, int version,
                       Error&) override {
    responder_.add_field(":method", view(method));
    responder_.add_field(":path", view(target));
    is_head = method == "HEAD";
    is_http10 = version < 11;
  }
  void on_field_impl(beast::http::field, beast::string_view name, beast::string_view value, Error&) override {
    if (is_header_done()) return;  // a trailer
    const std::string lower = to_lower(view(name));
    if (lower == "expect" && !is_http10) expects_continue = true;
    responder_.add_field(lower, view(value));
  }
  size_t on_body_impl(beast::string_view data, Error&) override {
    body += view(data);
    return data.size();
  }
  size_t on_chunk_body_impl(uint64_t, beast::string_view data, Error& error) override {
    return on_body_impl(data, error);
  }
  void on_response_impl(int, beast::string_view, int, Error&) override {}
  void on_header_impl(Error&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>&, Error&) override {}
  void on_chunk_header_impl(uint64_t, beast::string_view, Error&) override {}
  void on_finish_impl(Error&) override {}
  // Recent releases of Beast require this function. Older ones lack it, so it cannot be marked as override.
  [[maybe_unused]] void on_trailer_field_impl(beast::http::field, beast::string_view, beast::string_view,
                                              Error&) {}

  Responder& responder_;
};

class Http1Session final : public Session {
 public:
  explicit Http1Session(Responder& responder) : responder_(responder) { next_request(); }

  void receive(std::string_view bytes) override {
    if (closing_) return;
    input_ += bytes;
    parse();
  }

  void end_input() override { input_ended_ = true; }
  Exchange* exchange(uint32_t stream) override { return stream == number_ ? exchange_.get() : nullptr; }
  void produce(std::string& out, size_t limit) override;
  bool tick() override;

  void drain() override {
    draining_ = true;
    if (exchange_) {
      if (exchange_->is_stream()) keep_alive_ = false;
      exchange_->stop_if_long_lived();
    }
    close_if_drained();
  }

  bool wants_input() const override {
    return !closing_ && input_.size() < kReadAheadBytes && !(exchange_ && exchange_->awaits_memory());
  }
  bool is_finished() const override { return closing_ && own_output_.empty(); }

 private:
  enum class Framing { none, length, chunked, until_close };

  const Limits& limits() const { return responder_.limits; }
  void next_request();
  void close_if_drained();
  void parse();
  void begin_exchange();
  void invite_body();
  void reject(int status, const std::string& reason);
  void write_head(std::string& out);
  void write_body(std::string& out, size_t limit);

  Responder& responder_;
  std::string input_;
  std::optional<RequestParser> parser_;
  std::unique_ptr<Exchange> exchange_;
  uint32_t number_ = 0;  // of the request, which serves as its stream id
  Instant head_due_ = kNever;
  size_t head_bytes_ = 0;  // of the request line and the headers so far
  Instant idle_since_;
  std::string own_output_;  // what is not part of an exchange's response
  Framing framing_ = Framing::none;
  size_t chunk_left_ = 0;
  bool keep_alive_ = true;
  bool input_ended_ = false;
  bool draining_ = false;
  bool closing_ = false;
};

std::string status_line(int status, bool is_http10 = false) {
  const auto reason = beast::http::obsolete_reason(beast::http::int_to_status(static_cast<unsigned>(status)));
  return fmt::format("HTTP/1.{} {} {}\r\n", is_http10 ? 0 : 1, status,
                     std::string_view(reason.data(), reason.size()));
}

void Http1Session::next_request() {
  exchange_.reset();
  idle_since_ = responder_.thread.now;
  framing_ = Framing::none;
  head_bytes_ = 0;
  parser_.emplace(responder_);
  parser_->header_limit(static_cast<uint32_t>(limits().max_header_bytes));
  parser_->body_limit(std::numeric_limits<uint64_t>::max());  // the exchange has the limit
  if (++number_ == std::numeric_limits<uint32_t>::max()) keep_alive_ = false;
}

void Http1Session::close_if_drained() {
  const bool is_idle = !exchange_ && head_due_ == kNever && input_.empty();
  if (draining_ && is_idle && responder_.thread.now >= idle_since_.plus_ms(kNextRequestMs)) closing_ = true;
}

void Http1Session::parse() {
  size_t used = 0;
  while (!closing_ && used < input_.size() && !parser_->is_done() &&
         (!exchange_ || exchange_->wants_input())) {
    if (!exchange_ && head_due_ == kNever)
      head_due_ = responder_.thread.now.plus_ms(limits().head_timeout_ms);
    beast::error_code error;
    const size_t taken =
        parser_->put(boost::asio::const_buffer(input_.data() + used, input_.size() - used), error);
    used += taken;
    // Beast's own limit does not count the lines that an earlier call has consumed.
    if (!exchange_) head_bytes_ += taken;
    const bool needs_more = error == beast::http::error::need_more;
    // Depending on its version, Beast does not limit the header of a chunk, or reports a bad extension. The
    // first two bytes can be the end of the previous chunk.
    const bool is_long_chunk_header =
        error == beast::http::error::bad_chunk_extension && input_.find('\n', used + 2) == std::string::npos;
    const size_t waiting = needs_more ? input_.size() - used : 0;
    if (is_long_chunk_header || std::max(head_bytes_, waiting) > limits().max_header_bytes)
      return reject(431, "header limit exceeded");
    if (needs_more) break;
    if (error) return reject(error == beast::http::error::header_limit ? 431 : 400, error.message());
    if (!exchange_ && parser_->is_header_done()) begin_exchange();
    if (!parser_->body.empty()) exchange_->receive(std::exchange(parser_->body, {}));
    if (parser_->is_done()) exchange_->end_request();
  }
  input_.erase(0, used);
  if (input_.empty()) input_.shrink_to_fit();
}

void Http1Session::begin_exchange() {
  head_due_ = kNever;
  if (!parser_->keep_alive() || (parser_->is_http10 && !limits().speaks_http10)) keep_alive_ = false;
  exchange_ = responder_.start(number_, parser_->is_http10 ? Version::http10 : Version::http11);
  if (draining_) exchange_->stop_if_long_lived();
  invite_body();
}

void Http1Session::invite_body() {
  if (!exchange_->wants_input() || !std::exchange(parser_->expects_continue, false)) return;
  if (framing_ == Framing::none && !exchange_->has_response() && !parser_->is_done())
    own_output_ += "HTTP/1.1 100 Continue\r\n\r\n";
}

void Http1Session::reject(int status, const std::string& reason) {
  failure_ = "not a valid HTTP request: " + reason;
  if (framing_ == Framing::none) {
    own_output_ +=
        fmt::format("{}Content-Type: text/plain\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}\n",
                    status_line(status), failure_.size() + 1, failure_);
  }
  exchange_.reset();
  closing_ = true;
}

void Http1Session::produce(std::string& out, size_t limit) {
  while (true) {
    if (!input_.empty()) parse();
    if (exchange_) invite_body();
    // parse() has left only input that is incomplete, or that belongs to later requests.
    if (input_ended_ && !exchange_) closing_ = true;
    if (input_ended_ && exchange_ && (parser_->is_done() || exchange_->wants_input())) exchange_->end_input();
    out += std::exchange(own_output_, {});
    if (closing_ || out.size() >= limit || !exchange_) return;
    const bool has_head = framing_ == Framing::none && !exchange_->header_lines().empty();
    if (!has_head && !exchange_->has_response()) return;
    if (framing_ == Framing::none && exchange_->http_status() != 0) write_head(out);
    write_body(out, limit);
    if (!exchange_->has_ended() || !exchange_->output().empty()) continue;
    const bool complete = !exchange_->is_broken();
    if (complete && framing_ == Framing::chunked && !parser_->is_head) out += "0\r\n\r\n";
    is_cut_off_ = !complete && framing_ != Framing::chunked;
    closing_ = !complete || !keep_alive_ || !parser_->is_done();
    next_request();
  }
}

void Http1Session::write_head(std::string& out) {
  const auto to = std::back_inserter(out);
  const bool is_http10 = parser_->is_http10 && limits().speaks_http10;
  out += status_line(exchange_->http_status(), is_http10);
  if (!exchange_->content_type().empty())
    fmt::format_to(to, "Content-Type: {}\r\n", exchange_->content_type());
  out += exchange_->header_lines();
  // Patroni can read a stream only in chunks, even one that has ended already.
  if (exchange_->has_ended() && !exchange_->is_broken() && !exchange_->is_stream()) {
    framing_ = Framing::length;
    fmt::format_to(to, "Content-Length: {}\r\n", exchange_->output().size());
  } else {
    framing_ = parser_->is_http10 ? Framing::until_close : Framing::chunked;
    if (framing_ == Framing::chunked) out += "Transfer-Encoding: chunked\r\n";
  }
  if (draining_ || framing_ == Framing::until_close || (exchange_->has_ended() && !parser_->is_done()))
    keep_alive_ = false;
  // Each version names only what is not its default.
  if (keep_alive_ == is_http10) out += keep_alive_ ? "Connection: keep-alive\r\n" : "Connection: close\r\n";
  out += "\r\n";
}

void Http1Session::write_body(std::string& out, size_t limit) {
  const OutputQueue& output = exchange_->output();
  if (parser_->is_head) {
    std::string discarded;
    return exchange_->take_output(output.size(), discarded);
  }
  while (!output.empty() && out.size() < limit) {
    if (chunk_left_ == 0) {
      chunk_left_ = output.front_size();
      PADDOCK_CHECK(chunk_left_ > 0 || framing_ != Framing::chunked, "an empty chunk would end the body");
      if (framing_ == Framing::chunked) fmt::format_to(std::back_inserter(out), "{:x}\r\n", chunk_left_);
    }
    const size_t size = std::min(chunk_left_, limit);
    exchange_->take_output(size, out);
    chunk_left_ -= size;
    if (chunk_left_ == 0 && framing_ == Framing::chunked) out += "\r\n";
  }
}

bool Http1Session::tick() {
  if (closing_) return false;
  close_if_drained();
  const int64_t idle_ms = limits().idle_timeout_ms;
  if (!exchange_ && idle_ms > 0 && responder_.thread.now >= idle_since_.plus_ms(idle_ms))
    return is_cut_off_ = closing_ = true;
  if (responder_.thread.now < (exchange_ ? exchange_->due() : head_due_)) return closing_;
  if (exchange_) {
    exchange_->expire();
  } else {
    reject(408, "its head did not arrive in time");
  }
  return true;
}

}  // namespace

std::unique_ptr<Session> make_http1_session(Responder& responder) {
  return std::make_unique<Http1Session>(responder);
}

}  // namespace paddock::http
