#include "client/shell/backups/admin_port.h"

#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "client/shell/backups/flags.h"
#include "client/shell/ensemble/attendance.h"
#include "client/shell/input/interrupt.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

namespace http = boost::beast::http;

constexpr std::chrono::seconds kAnswerPatience{60};
// A large tree takes a while, and until it is there the ensemble serves nobody: to give up would change
// nothing.
constexpr std::chrono::hours kRestorePatience{24};
constexpr size_t kPieceBytes = 256 << 10;

std::string_view view_of(boost::beast::string_view text) {
  return {text.data(), text.size()};
}

}  // namespace

ExitCode AdminPort::begin(const Arguments& arguments) {
  if (arguments.has(kAdminFlag.name)) {
    const auto given = parse_admin_address(arguments.text(kAdminFlag.name));
    if (!given) return shell_.wrong_usage("--admin: " + given.fault().message);
    address_ = *given;
  } else {
    const auto servers = parse_connect_string(shell_.options().servers);
    if (!servers) return shell_.wrong_usage(servers.fault().message);
    for (const HostPort& server : servers->hosts) address_.hosts.push_back({server.host, kAdminPort});
  }
  if (address_.is_secure) {
    const auto made = make_tls_context(shell_.options().tls);
    if (!made) return shell_.wrong_usage(made.fault().message);
    tls_ = *made;
  }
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

ExitCode AdminPort::connect() {
  std::string why;
  stream_.set_patience(kAnswerPatience);
  buffer_.reserve(kPieceBytes);  // or Beast reads 512 bytes at a time
  for (const HostPort& host : address_.hosts) {
    buffer_.clear();
    name_ = to_string(host);
    const Status connected = stream_.connect(host, tls_, shell_.options().tls.verify_host);
    if (connected.ok()) return ExitCode::ok;
    why += fmt::format("{}{}: {}", why.empty() ? "" : "; ", name_, connected.fault().message);
  }
  return shell_.fail(ExitCode::unreachable, "No admin port answers (--admin HOST:PORT): " + why);
}

AdminPort::Error AdminPort::send_head(std::string_view method, std::string_view command, uint64_t bytes) {
  const std::string length = bytes > 0 ? fmt::format("Content-Length: {}\r\n", bytes) : "";
  return stream_.write(fmt::format("{} {}/{} HTTP/1.1\r\nHost: {}\r\nAuthorization: {}\r\n{}\r\n", method,
                                   address_.commands, command, name_, authorization_, length));
}

ExitCode AdminPort::lost(const Error& error, bool has_answered) {
  std::string why = fmt::format("{}: {}", name_, error.message());
  if (!has_answered && error != boost::asio::error::timed_out) {
    why += tls_
               ? "; if the server wants a certificate (admin.needClientAuth), --cert FILE shows one"
               : fmt::format("; if the server wants TLS (admin.forceHttps), write --admin https://{}", name_);
  }
  return shell_.fail(ExitCode::unreachable, why);
}

// {"command":"snapshot","error":"..."}
ExitCode AdminPort::refused(unsigned status, const std::string& body) {
  const Json answer = Json::parse(body, nullptr, false);
  std::string why = fmt::format("status {}", status);
  if (answer.is_object() && answer.contains("error") && answer["error"].is_string())
    why = answer["error"].get<std::string>();
  if (status == 429) why = "it has done that a moment ago, or does it for somebody else";
  if (status == 503) why = "it is switched off in zoo.cfg (admin.snapshot.enabled, admin.restore.enabled)";
  is_out_of_service_ = status == 200;
  const bool is_denied = status == 401 || status == 403;
  if (is_denied) why += "; --digest USER logs in";
  return shell_.fail(is_denied ? ExitCode::not_permitted : ExitCode::refused,
                     fmt::format("{}: {}", name_, why));
}

ExitCode AdminPort::fetch_snapshot(int64_t& zxid, const TakePiece& take) {
  if (const ExitCode code = connect(); code != ExitCode::ok) return code;
  Error error = send_head("GET", "snapshot", 0);
  http::response_parser<http::buffer_body> parser;
  parser.body_limit(boost::none);
  if (!error) http::read_header(stream_, buffer_, parser, error);
  if (error) return lost(error, false);
  const auto& answer = parser.get();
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

ExitCode AdminPort::restore(uint64_t bytes, const NextPiece& next, int64_t& zxid) {
  if (const ExitCode code = connect(); code != ExitCode::ok) return code;
  Error error = send_head("POST", "restore", bytes);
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
  const Json told = Json::parse(answer.body(), nullptr, false);
  const bool is_done = answer.result() == http::status::ok && told.is_object() && told.contains("last_zxid");
  if (!is_done) return refused(answer.result_int(), answer.body());
  zxid = told["last_zxid"].get<int64_t>();
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
