#include "client/program/shell/backups/admin_port.h"

#include <algorithm>
#include <boost/asio/error.hpp>
#include <chrono>
#include <cstdlib>
#include <limits>
#include <thread>
#include <utility>

#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/progress.h"
#include "protocol/base/text.h"
#include "protocol/json/document.h"

namespace paddock::client::shell {
namespace {

constexpr std::string_view kAdminPortAdvice = "; check that --admin names admin.serverPort, usually 8080";
constexpr std::string_view kDigestAuthorization = "digest ";
constexpr std::chrono::seconds kAnswerPatience{60};
constexpr std::chrono::seconds kSnapshotProbeInterval{15};
constexpr std::chrono::milliseconds kInterruptPoll{100};
// A large tree takes a while, and until it is there the ensemble serves nobody: to give up would change
// nothing.
constexpr std::chrono::hours kRestorePatience{24};
constexpr uint64_t kMostResultBytes = 8 << 20;
constexpr uint64_t kMostQueryBytes = json::kResponse.max_bytes;  // `connections` lists every client
constexpr std::chrono::minutes kRateLimitPatience{15};
constexpr std::chrono::milliseconds kLeastRetryDelay{100};
constexpr std::chrono::milliseconds kMostRetryDelay{30'000};
constexpr std::chrono::seconds kMostRetryAfter{30 * 24 * 3600};
constexpr std::chrono::seconds kSilentWait{5};  // a cron job should not send mail about less

// {"command":"snapshot","error":"..."}; empty if the body has no such text.
std::string error_in(const std::string& body) {
  const Json answer = json::read_or_null(body, json::kResponse);
  const bool has_text = answer.is_object() && answer.contains("error") && answer["error"].is_string();
  return has_text ? answer["error"].get<std::string>() : "";
}

// The body may be a proxy's, so it is cut short and ends before any control character.
std::string first_line_of(std::string_view body) {
  body = body.substr(0, 200);
  return {body.begin(), std::ranges::find_if(body, [](unsigned char each) { return each < ' '; })};
}

}  // namespace

ExitCode AdminPort::use(AdminAddress address) {
  address_ = std::move(address);
  tls_ = nullptr;
  if (!address_.is_secure) return ExitCode::ok;
  const auto made = make_tls_context(tls_options_);
  if (!made) return shell_.wrong_usage(made.fault().message);
  tls_ = *made;
  return ExitCode::ok;
}

ExitCode AdminPort::begin(cli::Target target, const Arguments& arguments) {
  tls_options_ = target.tls;
  uses_profile_ = !target.profile.empty();
  // Without a login a client has the rights of its address.
  authorization_ = "ip";
  if (const Status taken = target.take_digest(arguments); !taken)
    return shell_.wrong_usage(taken.fault().message);
  if (target.connection.digest.empty()) return ExitCode::ok;
  authorization_ = std::string(kDigestAuthorization) + target.connection.digest;
  if (authorization_.find_first_of("\r\n") != std::string::npos)
    return shell_.wrong_usage("--digest: the user or $PADDOCK_PASSWORD contains a line break");
  return ExitCode::ok;
}

AdminPort::Error AdminPort::await(const std::function<void(http::Client::Done)>& operation) {
  std::optional<Error> result;
  operation([&result](const Error& error) { result = error; });
  io_.restart();
  io_.run_for(timeout_);
  return result ? *result : time_out();
}

AdminPort::Error AdminPort::time_out() {
  client_->close();
  io_.restart();
  io_.run();
  return boost::asio::error::timed_out;
}

// A server verifies its whole checkpoint before it responds, and itself gives up if its disk hangs.
AdminPort::Error AdminPort::await_snapshot_head() {
  using Clock = std::chrono::steady_clock;
  std::optional<Error> result;
  client_->receive([&result](const Error& error) { result = error; });
  io_.restart();
  PassingLine line;
  for (Clock::time_point heard_at = Clock::now(), probed_at = heard_at;;) {
    io_.run_for(kInterruptPoll);
    if (result) return *result;
    if (interrupt::requested() || Clock::now() > heard_at + kAnswerPatience) return time_out();
    if (line.is_due()) line.show("waiting for the server to prepare its snapshot");
    if (Clock::now() < probed_at + kSnapshotProbeInterval) continue;
    if (is_server_alive()) heard_at = Clock::now();
    probed_at = Clock::now();
  }
}

// A refusal counts too, but not the 503 of a server whose event loop is stuck.
bool AdminPort::is_server_alive() const {
  AdminPort probe(shell_);
  probe.address_ = address_;
  probe.address_.hosts = {host_};
  probe.tls_options_ = tls_options_;
  probe.tls_ = tls_;
  return probe.connect(kMostResultBytes) && !probe.send_head("GET", "ruok", 0, false) &&
         !probe.receive_all() && probe.client_->status() < 500;
}

AdminPort::Error AdminPort::send(std::string_view bytes) {
  return await([&](http::Client::Done done) { client_->send(bytes, std::move(done)); });
}

AdminPort::Error AdminPort::receive() {
  return await([&](http::Client::Done done) { client_->receive(std::move(done)); });
}

AdminPort::Error AdminPort::receive_all() {
  Error error;
  while (!error && !client_->is_done()) error = receive();
  return error;
}

Status AdminPort::connect_to(const HostPort& host) {
  Error error = await([&](http::Client::Done done) { client_->connect(host.host, host.port, std::move(done)); });
  if (error) return Fault{error.message()};
  if (!tls_) return ok_status();
  SSL* const connection = client_->prepare_tls(tls_.get());
  expect_server(connection, host.host, tls_options_.verify_host);
  error = await([&](http::Client::Done done) { client_->shake_hands(std::move(done)); });
  if (!error) return ok_status();
  const long verified = SSL_get_verify_result(connection);
  if (verified != X509_V_OK) return Fault{refused_certificate(verified)};
  return make_fault("the TLS handshake failed: {}", error.message());
}

Status AdminPort::connect(uint64_t max_body_bytes) {
  is_rate_limited_ = is_out_of_service_ = false;
  std::string why;
  timeout_ = kAnswerPatience;
  for (const HostPort& host : address_.hosts) {
    client_ = http::Client::make(io_, max_body_bytes);
    host_ = host;
    name_ = to_string(host);
    const Status connected = connect_to(host);
    if (connected.ok()) return ok_status();
    why += fmt::format("{}{}: {}", why.empty() ? "" : "; ", name_, connected.fault().message);
  }
  return Fault{why};
}

ExitCode AdminPort::unreachable(const Fault& fault) {
  return shell_.fail(ExitCode::unreachable,
                     fmt::format("No admin port answers (--admin HOST:PORT): {}. Check that the server is "
                                 "running, and its admin.enableServer and admin.serverPort",
                                 fault.message));
}

AdminPort::Error AdminPort::send_head(std::string_view method, std::string_view command, uint64_t bytes,
                                      bool with_login) {
  const std::string login = with_login ? fmt::format("Authorization: {}\r\n", authorization_) : "";
  return send(http::request_head(method, fmt::format("{}/{}", address_.commands, command), name_, login, bytes));
}

std::string AdminPort::loss_text(const Error& error, bool has_answered) const {
  std::string why = fmt::format("{}: {}", name_, error.message());
  if (!has_answered && error != boost::asio::error::timed_out) {
    why += tls_ ? "; if the server requires a certificate (admin.needClientAuth), give one with --cert FILE"
                : fmt::format("; if the server requires TLS (admin.forceHttps), write --admin https://{}",
                              name_);
    why += kAdminPortAdvice;
  }
  return why;
}

ExitCode AdminPort::lost(const Error& error, bool has_answered) {
  return shell_.fail(ExitCode::unreachable, loss_text(error, has_answered));
}

Result<Json> AdminPort::query(std::string_view command) {
  if (const Status connected = connect(kMostQueryBytes); !connected) return connected.fault();
  Error error = send_head("GET", command, 0, false);
  if (!error) error = receive_all();
  if (error) return Fault{loss_text(error, false)};
  Result<Json> answer = json::read_object("its response", client_->take_body(), json::kResponse);
  if (answer) return answer;
  if (answer.fault().kind == FaultKind::too_large) return make_fault("{}: {}", name_, answer.fault().message);
  return Result<Json>(Json::object());
}

bool AdminPort::note_rate_limit() {
  retry_after_.reset();
  if (const auto seconds = paddock::parse_number(client_->header("Retry-After")); seconds && *seconds > 0)
    retry_after_ = std::min(std::chrono::seconds(*seconds), kMostRetryAfter);
  is_rate_limited_ = client_->status() == 429;
  if (is_rate_limited_) wait_reason_ = receive_all() ? "" : error_in(client_->take_body());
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
    shell_.complain(!wait_reason_.empty()
                        ? fmt::format("{}: waiting, because {}", name_, wait_reason_)
                        : fmt::format("{}: waiting {}for the rate limit (admin.rateLimiterIntervalInMS)",
                                      name_,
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

ExitCode AdminPort::refused(unsigned status, const std::string& body) {
  std::string why = error_in(body);
  // Both Apache ZooKeeper and Paddock give a disabled command's response no error text.
  if (why.empty() && status == 503 && json::read_or_null(body, json::kResponse).contains("command"))
    why = "it is disabled in zoo.cfg (admin.snapshot.enabled, admin.restore.enabled)";
  if (why.empty()) {
    why = fmt::format("status {}{}", status, status == 404 ? kAdminPortAdvice : "");
    if (status >= 500 && client_->header("Content-Type").starts_with("text/plain") && !body.empty())
      why += ": " + first_line_of(body);
  }
  // ZooKeeper says so with status 200. A proxy or a disabled command gives 503 for another reason.
  is_out_of_service_ =
      status == 200 || (status == 503 && why.find("not currently serving") != std::string::npos);
  const bool is_denied = status == 401 || status == 403;
  if (is_denied && authorization_.starts_with(kDigestAuthorization)) {
    // The server cannot distinguish the two causes: a wrong password is just another identity.
    const std::string login = authorization_.substr(kDigestAuthorization.size());
    why = fmt::format(
        "the login as '{}' was rejected: the password is wrong, or the user lacks permission. If superDigest "
        "has changed, restart the servers. The server's response: {}",
        login.substr(0, login.find(':')), why);
  } else if (is_denied) {
    why += "; log in with --digest USER";
  }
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
  if (const Status connected = connect(std::numeric_limits<uint64_t>::max()); !connected) return unreachable(connected.fault());
  Error error = send_head("GET", "snapshot?confirm=true", 0);
  while (!error && !client_->has_head()) error = await_snapshot_head();
  if (interrupt::requested()) return shell_.interrupted();
  if (error) return lost(error, false);
  if (note_rate_limit()) return ExitCode::refused;
  const bool is_snapshot =
      client_->status() == 200 && client_->header("Content-Type") == "application/octet-stream";
  zxid = parse_decoded(client_->header("last_zxid")).value_or(0);
  may_be_stale_ = client_->header("may_be_stale") == "true";
  is_isolated_ = client_->header("isolated") == "true";
  std::string refusal;
  while (true) {
    const std::string come = client_->take_body();
    if (interrupt::requested()) return shell_.interrupted();
    if (!is_snapshot) {
      refusal += come;
    } else if (const ExitCode code = take(come); code != ExitCode::ok) {
      return code;
    }
    if (client_->is_done()) break;
    error = receive();
    if (error) {
      return shell_.fail(
          ExitCode::unreachable,
          loss_text(error, true) + "; the snapshot is incomplete, see `paddock health` and the server's log");
    }
  }
  if (is_snapshot) return ExitCode::ok;
  return refused(client_->status(), refusal);
}

void AdminPort::confirm_backup() {
  if (connect(kMostResultBytes) && !send_head("POST", "backup_done", 0)) receive_all();
}

ExitCode AdminPort::restore(std::string_view command, uint64_t bytes, const NextPiece& next,
                            Restored& restored) {
  if (const Status connected = connect(kMostResultBytes); !connected) return unreachable(connected.fault());
  Error error = send_head("POST", command, bytes);
  std::string piece;
  for (uint64_t sent = 0; !error && sent < bytes;) {
    // A request that breaks off changes nothing.
    if (interrupt::requested()) return shell_.interrupted();
    if (const ExitCode code = next(piece); code != ExitCode::ok) return code;
    sent += piece.size();
    error = send(piece);
  }
  // A server that refuses the request may not read it to its end.
  timeout_ = kRestorePatience;
  if (const Error unread = receive_all()) return lost(error ? error : unread, true);
  if (note_rate_limit()) return ExitCode::refused;
  const std::string body = client_->take_body();
  const Json told = json::read_or_null(body, json::kResponse);
  const bool is_done = client_->status() == 200 && told.is_object() && told.contains("last_zxid") &&
                       told["last_zxid"].is_number_integer();
  if (!is_done) return refused(client_->status(), body);
  restored.zxid = told["last_zxid"].get<int64_t>();
  if (told.contains("revision") && told["revision"].is_number_integer())
    restored.revision = told["revision"].get<int64_t>();
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
