#include "server/http/http_session.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/write.hpp>
#include <cerrno>
#include <chrono>
#include <exception>
#include <sstream>

#include "protocol/base/text.h"
#include "server/http/own_names.h"
#include "server/http/page_guard.h"
#include "server/http/target.h"
#include "server/net/peer_text.h"

namespace paddock::http {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
using beast::http::field;
using beast::http::verb;

constexpr std::chrono::seconds kFarewell{2};
constexpr const char* kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

Response plain_text(int status, std::string text) {
  return {status, "text/plain;charset=utf-8", std::move(text) + "\n"};
}

// What is said to a request that is none, or too large. 0: nothing, for nobody reads it.
int status_for(const boost::system::error_code& met) {
  using beast::http::error;
  if (met == error::body_limit) return 413;
  if (met == error::header_limit || met == error::buffer_overflow) return 431;
  const bool is_over = met == error::end_of_stream || met == error::partial_message;
  const bool is_malformed = met.category() == make_error_code(error::bad_method).category();
  return is_malformed && !is_over ? 400 : 0;
}

// What goes wrong with one answer costs no other, and not the server.
Response made_by(const AnswerMaker& make) {
  try {
    return make();
  } catch (const std::exception& error) {
    return plain_text(500, error.what());
  }
}

std::string text_of(beast::string_view text) {
  return {text.data(), text.size()};
}

bool is_forwarded(const beast::http::fields& header) {
  return std::any_of(header.begin(), header.end(), [](const auto& one) {
    const std::string name = to_lower(text_of(one.name_string()));
    return name == "forwarded" || name == "via" || name == "x-real-ip" || name.starts_with("x-forwarded-") ||
           name.starts_with("x-envoy-");
  });
}

// RFC 9110 section 5.6.7.
std::string http_date() {
  return fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(std::time(nullptr)));
}

}  // namespace

HttpSession::HttpSession(asio::ip::tcp::socket socket, std::shared_ptr<const HttpService> service,
                         HttpTraffic& traffic)
    : stream_(std::move(socket)),
      service_(std::move(service)),
      traffic_(traffic),
      place_(traffic.sessions.insert(traffic.sessions.end(), this)),
      reply_timer_(stream_.get_executor()),
      buffer_(HttpServer::kMostHeaderBytes + HttpServer::kMostBodyBytes) {
  Error gone;
  const auto local = stream_.socket().local_endpoint(gone);
  over_loopback_ = !gone && net::unmapped(local.address()).is_loopback();
  const auto remote = stream_.socket().remote_endpoint(gone);
  if (!gone) address_ = net::address_text(remote.address());
  from_loopback_ = !gone && over_loopback_ && net::unmapped(remote.address()).is_loopback();
}

HttpSession::~HttpSession() {
  release_body();
  traffic_.sessions.erase(place_);
}

void HttpSession::have_patience() {
  stream_.expires_after(std::chrono::milliseconds(service_->port.idle_ms));
}

void HttpSession::start() {
  if (!service_->tls) return read();
  // A connection that says nothing stays here, where close() frees its descriptor at once.
  have_patience();
  stream_.await_input([self = shared_from_this()](const Error& error, size_t) {
    if (!error && self->is_idle()) self->secure();
  });
}

void HttpSession::secure() {
  net::HandshakeOptions options;
  options.timeout = std::chrono::milliseconds(service_->port.idle_ms);
  options.accepts_plain = service_->port.plain;
  handshake_ = net::accept_tls(service_->threads, service_->tls, std::move(stream_.socket()),
                               std::move(options), service_->threads.loop(),
                               [self = shared_from_this()](Result<net::AcceptedStream> accepted) {
                                 self->secured(std::move(accepted));
                               });
}

void HttpSession::secured(Result<net::AcceptedStream> accepted) {
  if (phase_ == Phase::leaving) return;
  if (accepted) {
    stream_.adopt(std::move(accepted->stream));
    return read();
  }
  // A TCP health check connects and closes.
  if (accepted.fault().message == "closed") return;
  service_->handshake_failed(
      fmt::format("a handshake with {} failed: {}", address_, accepted.fault().message));
}

void HttpSession::read() {
  phase_ = Phase::reading;
  parser_.emplace();
  parser_->header_limit(HttpServer::kMostHeaderBytes);
  parser_->body_limit(boost::none);
  have_patience();
  beast::http::async_read_header(
      stream_, buffer_, *parser_,
      [self = shared_from_this()](const Error& error, size_t) { self->take_header(error); });
}

void HttpSession::take_header(const Error& error) {
  if (error) return take(error);
  const auto& message = parser_->get();
  awaits_go_ahead_ = beast::iequals(message[field::expect], "100-continue") && !parser_->is_done();
  const auto target = parse_target(text_of(message.target()));
  if (target && std::ranges::count(service_->port.upload_paths, target->path) > 0) {
    parser_->eager(true);
    return take_request(upload_of_this());
  }
  if (parser_->content_length().value_or(0) > HttpServer::kMostBodyBytes)
    return take(beast::http::error::body_limit);
  parser_->body_limit(HttpServer::kMostBodyBytes);
  const auto read_body = [self = shared_from_this()](const Error& failed) {
    if (failed) return;
    beast::http::async_read(self->stream_, self->buffer_, *self->parser_,
                            [self](const Error& ended, size_t) { self->take(ended); });
  };
  if (std::exchange(awaits_go_ahead_, false)) return send(kContinue, "", read_body);
  read_body({});
}

void HttpSession::take(const Error& error) {
  if (!error) return take_request(nullptr);
  const int status = status_for(error);
  if (status == 0) return;
  parser_.emplace();  // what was read of it counts no more
  parser_->get().keep_alive(false);
  answer(plain_text(status, error.message()));
}

// The first of those that it was forwarded for; what is no address has no address's rights.
std::string HttpSession::address_of(const beast::http::fields& header) const {
  const auto forwarded = header.find("X-Forwarded-For");
  if (!service_->port.is_behind_proxy || forwarded == header.end()) return address_;
  const std::string list = text_of(forwarded->value());
  return std::string(trim(std::string_view(list).substr(0, list.find(','))));
}

void HttpSession::take_request(Chunks upload) {
  auto& message = parser_->get();
  if (auto refused = refusal()) return answer(std::move(*refused));
  if (message.method() == verb::options && message.target() == "*")
    return answer({200, "", "", {{"Allow", "GET, HEAD, POST, OPTIONS"}}});
  auto target = parse_target(text_of(message.target()));
  if (!target) return answer(plain_text(400, target.fault().message));
  Request request{text_of(message.method_string()), std::move(*target),
                  text_of(message[field::authorization]), address_of(message), std::move(message.body())};
  phase_ = Phase::asking;
  stream_.expires_never();
  request.upload = std::move(upload);
  request.accept = text_of(message[field::accept]);
  request.host = text_of(message[field::host]);
  request.origin = text_of(message[field::origin]);
  request.console = text_of(message["X-Paddock-Console"]);
  request.fetch_site = text_of(message["Sec-Fetch-Site"]);
  request.has_own_host = has_own_host();
  request.is_rebound = is_rebound();
  const bool names_this_machine = request.host.empty() || (is_own_name(request.host, service_->port.names) &&
                                                           !is_remote_address(request.host));
  request.is_local = from_loopback_ && names_this_machine && !is_forwarded(message);
  // Either way it keeps this session until there is an answer.
  reply_timer_.expires_at(request.upload ? asio::steady_timer::time_point::max()
                                         : asio::steady_timer::clock_type::now() +
                                               std::chrono::milliseconds(HttpServer::kReplyMs));
  reply_timer_.async_wait([self = shared_from_this(), turn = turn_](const Error& stopped) {
    if (!stopped && self->turn_ == turn) self->answer(plain_text(503, "the server is too busy to answer"));
  });
  request.hold = [this](std::function<void()> abandoned) { hold(std::move(abandoned)); };
  service_->handler(std::move(request), reply_to_this());
}

// The wait is not cancelled by the reply. It ends with the next request or with the connection.
void HttpSession::hold(std::function<void()> abandoned) {
  reply_timer_.expires_at(asio::steady_timer::time_point::max());
  reply_timer_.async_wait([self = shared_from_this()](const Error&) {});
  stream_.socket().async_wait(
      asio::socket_base::wait_read,
      [weak = weak_from_this(), turn = turn_, abandoned = std::move(abandoned)](const Error&) {
        const auto self = weak.lock();
        if (!self || self->turn_ != turn) return;
        char next = 0;
        const ssize_t size = ::recv(self->stream_.socket().native_handle(), &next, 1, MSG_PEEK | MSG_DONTWAIT);
        if (size > 0) return;  // a pipelined request
        if (size < 0 && errno == EAGAIN) return self->hold(abandoned);
        ++self->turn_;
        self->reply_timer_.cancel();
        self->close();
        abandoned();
      });
}

// From any thread.
Chunks HttpSession::upload_of_this() {
  return [door = traffic_.door, self = weak_from_this(), turn = turn_](std::function<void(Chunk)> deliver) {
    const std::lock_guard lock(door->mutex);
    if (door->io == nullptr) return;
    asio::post(*door->io, [self, turn, deliver = std::move(deliver)]() mutable {
      const auto session = self.lock();
      if (!session || session->turn_ != turn) return deliver({"", true, true});
      session->read_piece(std::move(deliver));
    });
  };
}

void HttpSession::read_piece(std::function<void(Chunk)> deliver) {
  const auto hand_over = [self = shared_from_this(), deliver = std::move(deliver)](const Error& error) {
    self->stream_.expires_never();
    if (error) return deliver({"", true, true});
    deliver({std::exchange(self->parser_->get().body(), {}), self->parser_->is_done()});
  };
  if (parser_->is_done()) return hand_over({});
  if (std::exchange(awaits_go_ahead_, false)) return send(kContinue, "", hand_over);
  have_patience();
  beast::http::async_read_some(stream_, buffer_, *parser_,
                               [hand_over](const Error& error, size_t) { hand_over(error); });
}

bool HttpSession::has_own_host() const {
  const std::string host = text_of(parser_->get()[field::host]);
  return is_own_name(host, service_->port.names) || is_own_name(host, service_->port.proxy_names);
}

bool HttpSession::is_rebound() const {
  return over_loopback_ && !parser_->get()[field::host].empty() && !has_own_host();
}

std::optional<Response> HttpSession::refusal() const {
  const auto& message = parser_->get();
  if (message.method() == verb::trace) return Response{403, "", ""};
  if (message.version() >= 11 && message.count(field::host) != 1)
    return plain_text(400, "a request names one host");
  if (!over_loopback_) return std::nullopt;
  if (is_rebound() && !service_->port.accepts_any_host) return foreign_host_response();
  // A link to the page may be followed: opening it changes nothing.
  const bool is_followed =
      message.method() == verb::get && message["Sec-Fetch-Dest"] == "document" && message.target() == "/";
  if (message["Sec-Fetch-Site"] == "cross-site" && !is_followed)
    return plain_text(403, "a page of another site has sent this request");
  return std::nullopt;
}

Reply HttpSession::reply_to_this() {
  return [door = traffic_.door, self = weak_from_this(), turn = turn_](AnswerMaker make) {
    const std::lock_guard lock(door->mutex);
    if (door->io == nullptr) return;
    asio::post(*door->io, [self, turn, make = std::move(make)] {
      const auto session = self.lock();
      if (session && session->turn_ == turn) session->answer(made_by(make));
    });
  };
}

void HttpSession::answer(Response given) {
  ++turn_;
  reply_timer_.cancel();
  auto body = given.shared_body ? given.shared_body : std::make_shared<const std::string>(std::move(given.body));
  const bool is_free = traffic_.pending_bytes == 0 || body->size() <= HttpServer::kShortBytes ||
                       traffic_.body_readers.contains(body.get());
  if (!is_free && traffic_.pending_bytes + body->size() > HttpServer::kMostPendingBytes) {
    given = plain_text(503, "other long answers are not taken yet");
    body = std::make_shared<const std::string>(std::move(given.body));
  }
  const auto& asked = parser_->get();
  response_ = {};
  response_.version(asked.version());
  response_.result(static_cast<unsigned>(given.status));
  response_.set(field::date, http_date());
  for (const auto& [name, value] : given.headers) response_.set(name, value);
  if (!given.type.empty()) response_.set(field::content_type, given.type);
  // As Jetty tells browsers wherever there may be TLS.
  if (stream_.is_secured())
    response_.set(field::strict_transport_security, "max-age=86400; includeSubDomains");
  // Nobody waits for the rest of an upload that is refused.
  response_.keep_alive(asked.keep_alive() && parser_->is_done());
  pieces_ = asked.method() == verb::head ? nullptr : std::move(given.pieces);
  if (pieces_ && asked.version() < 11) response_.keep_alive(false);  // its end is that of the connection
  if (pieces_ && asked.version() >= 11) response_.chunked(true);
  if (!pieces_) response_.content_length(body->size());
  if (asked.method() == verb::head || pieces_) body = std::make_shared<const std::string>();
  owed_body_ = body;
  if (traffic_.body_readers[body.get()]++ == 0) traffic_.pending_bytes += body->size();
  phase_ = Phase::writing;
  std::ostringstream head;
  head << response_.base();
  send_shared(std::move(head).str(), std::move(body), [self = shared_from_this()](const Error& error) {
    if (error) return;
    self->pieces_ ? self->ask_for_piece() : self->written();
  });
}

void HttpSession::ask_for_piece() {
  const uint64_t turn = ++turn_;
  stream_.expires_never();
  reply_timer_.expires_after(std::chrono::milliseconds(HttpServer::kReplyMs));
  reply_timer_.async_wait([self = shared_from_this(), turn](const Error& stopped) {
    if (!stopped && self->turn_ == turn) self->close();
  });
  pieces_([door = traffic_.door, self = weak_from_this(), turn](Chunk piece) {
    const std::lock_guard lock(door->mutex);
    if (door->io == nullptr) return;
    asio::post(*door->io, [self, turn, piece = std::move(piece)]() mutable {
      const auto session = self.lock();
      if (session && session->turn_ == turn) session->write_piece(std::move(piece));
    });
  });
}

void HttpSession::write_piece(Chunk piece) {
  ++turn_;
  reply_timer_.cancel();
  if (piece.broken) return close();
  std::string size_line;
  if (response_.chunked()) {
    if (!piece.bytes.empty()) {
      size_line = fmt::format("{:x}\r\n", piece.bytes.size());
      piece.bytes += "\r\n";
    }
    if (piece.last) piece.bytes += "0\r\n\r\n";
  }
  send(std::move(size_line), std::move(piece.bytes),
       [self = shared_from_this(), last = piece.last](const Error& error) {
         if (error) return;
         last ? self->written() : self->ask_for_piece();
       });
}

void HttpSession::send(std::string head, std::string body, std::function<void(const Error&)> then) {
  send_shared(std::move(head), std::make_shared<const std::string>(std::move(body)), std::move(then));
}

void HttpSession::release_body() {
  const auto body = std::exchange(owed_body_, nullptr);
  if (!body || --traffic_.body_readers[body.get()] > 0) return;
  traffic_.body_readers.erase(body.get());
  traffic_.pending_bytes -= body->size();
}

void HttpSession::send_shared(std::string head, std::shared_ptr<const std::string> body,
                              std::function<void(const Error&)> then) {
  outgoing_head_ = std::move(head);
  outgoing_body_ = std::move(body);
  send_from(0, std::move(then));
}

// A client may read slowly: each part that it takes renews the deadline.
void HttpSession::send_from(size_t sent, std::function<void(const Error&)> then) {
  const size_t sent_of_head = std::min(sent, outgoing_head_.size());
  have_patience();
  stream_.write_some(
      {asio::buffer(outgoing_head_) + sent_of_head, asio::buffer(*outgoing_body_) + (sent - sent_of_head)},
      [self = shared_from_this(), sent, then = std::move(then)](const Error& error, size_t more) mutable {
        if (!error && sent + more < self->outgoing_head_.size() + self->outgoing_body_->size())
          return self->send_from(sent + more, std::move(then));
        self->outgoing_body_ = nullptr;  // an idle connection keeps no memory of a long answer
        then(error);
      });
}

void HttpSession::written() {
  release_body();
  const bool goes_on = response_.keep_alive();
  response_ = {};
  pieces_ = nullptr;
  goes_on ? read() : finish();
}

void HttpSession::finish() {
  if (!stream_.is_secured()) return say_goodbye();
  have_patience();
  stream_.end_tls([self = shared_from_this()](const Error&, size_t) { self->say_goodbye(); });
}

// A socket that is closed with something unread in it is reset, and the answer is lost with it.
void HttpSession::say_goodbye() {
  stream_.end_sending();
  phase_ = Phase::leaving;
  stream_.expires_after(kFarewell);
  read_on();
}

void HttpSession::read_on() {
  buffer_.clear();
  stream_.read_some(buffer_.prepare(4096), [self = shared_from_this()](const Error& error, size_t) {
    if (!error) self->read_on();
  });
}

void HttpSession::close() {
  const auto self = shared_from_this();  // a handshake may be the only owner
  phase_ = Phase::leaving;
  handshake_.cancel();
  stream_.close();
}

}  // namespace paddock::http
