#include "client/shell/backups/admin_port.h"

#include <algorithm>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <chrono>
#include <cstdlib>
#include <thread>
#include <utility>

#include "client/shell/ensemble/attendance.h"
#include "client/shell/input/interrupt.h"
#include "client/shell/output/progress.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

namespace http = boost::beast::http;

constexpr std::chrono::seconds kAnswerPatience{60};
// A large tree takes a while, and until it is there the ensemble serves nobody: to give up would change
// nothing.
constexpr std::chrono::hours kRestorePatience{24};
constexpr size_t kPieceBytes = 256 << 10;
constexpr uint64_t kMostQueryBytes = 256 << 20;  // `connections` lists every client
constexpr std::chrono::minutes kRateLimitPatience{15};
constexpr std::chrono::milliseconds kLeastRetryDelay{100};
constexpr std::chrono::milliseconds kMostRetryDelay{30'000};
constexpr std::chrono::seconds kMostRetryAfter{30 * 24 * 3600};
constexpr std::chrono::seconds kSilentWait{5};  // a cron job should not send mail about less

std::string_view view_of(boost::beast::string_view text) {
  return {text.data(), text.size()};
}

}  // namespace

ExitCode AdminPort::use(AdminAddress address) {
  address_ = std::move(address);
  tls_ = nullptr;
  if (!address_.is_secure) return ExitCode::ok;
  const auto made = make_tls_context(shell_.options().tls);
  if (!made) return shell_.wrong_usage(made.fault().message);
  tls_ = *made;
  return ExitCode::ok;
}

ExitCode AdminPort::begin(const Arguments& arguments) {
  // Without a login a client has the rights of its address.
  authorization_ = "ip";
  if (!arguments.has(kDigestFlag.name)) return ExitCode::ok;
  const char* const password = std::getenv("PADDOCK_PASSWORD");
  if (password == nullptr) return shell_.wrong_usage("--digest: $PADDOCK_PASSWORD is not set");
  authorization_ = fmt::format("digest {}:{}", arguments.text(kDigestFlag.name), password);
  if (authorization_.find_first_of("\r\n") != std::string::npos)
    return shell_.wrong_usage("--digest: the user or $PADDOCK_PASSWORD holds the end of a line");
  return ExitCode::ok;
}

Status AdminPort::connect() {
  is_rate_limited_ = is_out_of_service_ = false;
  std::string why;
  stream_.set_patience(kAnswerPatience);
  buffer_.reserve(kPieceBytes);  // or Beast reads 512 bytes at a time
  for (const HostPort& host : address_.hosts) {
    buffer_.clear();
    name_ = to_string(host);
    const Status connected = stream_.connect(host, tls_, shell_.options().tls.verify_host);
    if (connected.ok()) return ok_status();
    why += fmt::format("{}{}: {}", why.empty() ? "" : "; ", name_, connected.fault().message);
  }
  return Fault{why};
}

ExitCode AdminPort::unreachable(const Fault& fault) {
  return shell_.fail(ExitCode::unreachable, "No admin port answers (--admin HOST:PORT): " + fault.message);
}

AdminPort::Error AdminPort::send_head(std::string_view method, std::string_view command, uint64_t bytes,
                                      bool with_login) {
  const std::string login = with_login ? fmt::format("Authorization: {}\r\n", authorization_) : "";
  const std::string length = bytes > 0 ? fmt::format("Content-Length: {}\r\n", bytes) : "";
  return stream_.write(fmt::format("{} {}/{} HTTP/1.1\r\nHost: {}\r\n{}{}\r\n", method, address_.commands,
                                   command, name_, login, length));
}

std::string AdminPort::loss_text(const Error& error, bool has_answered) const {
  std::string why = fmt::format("{}: {}", name_, error.message());
  if (!has_answered && error != boost::asio::error::timed_out) {
    why += tls_
               ? "; if the server wants a certificate (admin.needClientAuth), --cert FILE shows one"
               : fmt::format("; if the server wants TLS (admin.forceHttps), write --admin https://{}", name_);
  }
  return why;
}

ExitCode AdminPort::lost(const Error& error, bool has_answered) {
  return shell_.fail(ExitCode::unreachable, loss_text(error, has_answered));
}

Result<Json> AdminPort::query(std::string_view command) {
  if (const Status connected = connect(); !connected) return connected.fault();
  Error error = send_head("GET", command, 0, false);
  http::response_parser<http::string_body> parser;
  parser.body_limit(kMostQueryBytes);
  if (!error) http::read(stream_, buffer_, parser, error);
  if (error) return Fault{loss_text(error, false)};
  Json answer = Json::parse(parser.get().body(), nullptr, false);
  if (!answer.is_object()) answer = Json::object();
  return {std::move(answer)};
}

bool AdminPort::note_rate_limit(unsigned status, std::string_view retry_after) {
  retry_after_.reset();
  if (const auto seconds = paddock::parse_number(retry_after); seconds && *seconds > 0)
    retry_after_ = std::min(std::chrono::seconds(*seconds), kMostRetryAfter);
  is_rate_limited_ = status == 429;
  return is_rate_limited_;
}

ExitCode AdminPort::wait_for_rate_limit() {
  if (!retry_after_ && waited_ >= kRateLimitPatience) {
    return shell_.fail(ExitCode::refused,
                       fmt::format("{}: still rate limited after {} minutes (admin.rateLimiterIntervalInMS)",
                                   name_, kRateLimitPatience.count()));
  }
  const std::chrono::milliseconds delay =
      retry_after_ ? *retry_after_ : std::clamp(waited_ / 2, kLeastRetryDelay, kMostRetryDelay);
  if (waited_ < kSilentWait && waited_ + delay >= kSilentWait) {
    shell_.complain(fmt::format("{}: waiting {}for the rate limit (admin.rateLimiterIntervalInMS)", name_,
                                retry_after_ ? fmt::format("{} s ", retry_after_->count()) : ""));
  }
  waited_ += delay;
  PassingLine line;
  for (auto left = delay; left.count() > 0; left -= kLeastRetryDelay) {
    if (interrupt::requested()) return shell_.interrupted();
    if (line.is_due()) line.show(fmt::format("next attempt in {} s", left.count() / 1000));
    std::this_thread::sleep_for(kLeastRetryDelay);
  }
  return ExitCode::ok;
}

// {"command":"snapshot","error":"..."}
ExitCode AdminPort::refused(unsigned status, const std::string& body) {
  const Json answer = Json::parse(body, nullptr, false);
  std::string why = fmt::format("status {}", status);
  if (answer.is_object() && answer.contains("error") && answer["error"].is_string())
    why = answer["error"].get<std::string>();
  if (status == 503) why = "it is switched off in zoo.cfg (admin.snapshot.enabled, admin.restore.enabled)";
  is_out_of_service_ = status == 200;
  const bool is_denied = status == 401 || status == 403;
  if (is_denied) why += "; --digest USER logs in";
  return shell_.fail(is_denied ? ExitCode::not_permitted : ExitCode::refused,
                     fmt::format("{}: {}", name_, why));
}

ExitCode AdminPort::fetch_snapshot(int64_t& zxid, const TakePiece& take) {
  while (true) {
    if (const ExitCode code = try_snapshot(zxid, take); !is_rate_limited_) return code;
    if (const ExitCode code = wait_for_rate_limit(); code != ExitCode::ok) return code;
  }
}

ExitCode AdminPort::try_snapshot(int64_t& zxid, const TakePiece& take) {
  if (const Status connected = connect(); !connected) return unreachable(connected.fault());
  Error error = send_head("GET", "snapshot?confirm=true", 0);
  http::response_parser<http::buffer_body> parser;
  parser.body_limit(boost::none);
  if (!error) http::read_header(stream_, buffer_, parser, error);
  if (error) return lost(error, false);
  const auto& answer = parser.get();
  if (note_rate_limit(answer.result_int(), view_of(answer[http::field::retry_after])))
    return ExitCode::refused;
  const bool is_snapshot = answer.result() == http::status::ok &&
                           view_of(answer[http::field::content_type]) == "application/octet-stream";
  zxid = parse_decoded(view_of(answer["last_zxid"])).value_or(0);
  std::string refusal;
  std::string piece(kPieceBytes, '\0');
  while (!parser.is_done()) {
    auto& body = parser.get().body();
    body.data = piece.data();
    body.size = piece.size();
    http::read(stream_, buffer_, parser, error);
    if (error && error != http::error::need_buffer) return lost(error, true);
    const std::string_view come(piece.data(), piece.size() - body.size);
    if (interrupt::requested()) return shell_.interrupted();
    if (!is_snapshot) {
      refusal += come;
    } else if (const ExitCode code = take(come); code != ExitCode::ok) {
      return code;
    }
  }
  return is_snapshot ? ExitCode::ok : refused(answer.result_int(), refusal);
}

void AdminPort::confirm_backup() {
  if (!connect() || send_head("POST", "backup_done", 0)) return;
  http::response<http::string_body> answer;
  Error ignored;
  http::read(stream_, buffer_, answer, ignored);
}

ExitCode AdminPort::restore(std::string_view command, uint64_t bytes, const NextPiece& next,
                            Restored& restored) {
  if (const Status connected = connect(); !connected) return unreachable(connected.fault());
  Error error = send_head("POST", command, bytes);
  std::string piece;
  for (uint64_t sent = 0; !error && sent < bytes;) {
    // A request that breaks off changes nothing.
    if (interrupt::requested()) return shell_.interrupted();
    if (const ExitCode code = next(piece); code != ExitCode::ok) return code;
    sent += piece.size();
    error = stream_.write(piece);
  }
  // A server that refuses the request may not read it to its end.
  http::response<http::string_body> answer;
  Error unread;
  stream_.set_patience(kRestorePatience);
  http::read(stream_, buffer_, answer, unread);
  if (unread) return lost(error ? error : unread, true);
  if (note_rate_limit(answer.result_int(), view_of(answer[http::field::retry_after])))
    return ExitCode::refused;
  const Json told = Json::parse(answer.body(), nullptr, false);
  const bool is_done = answer.result() == http::status::ok && told.is_object() &&
                       told.contains("last_zxid") && told["last_zxid"].is_number_integer();
  if (!is_done) return refused(answer.result_int(), answer.body());
  restored.zxid = told["last_zxid"].get<int64_t>();
  if (told.contains("revision") && told["revision"].is_number_integer())
    restored.revision = told["revision"].get<int64_t>();
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
