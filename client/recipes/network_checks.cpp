// The HTTP and TCP checks of health_check.h.
#include <algorithm>

#include "client/connection/tcp_transport.h"
#include "client/recipes/check_url.h"
#include "client/recipes/health_check.h"
#include "client/tls_transport.h"
#include "protocol/base/base64.h"
#include "protocol/base/text.h"

namespace paddock::recipes {
namespace {

using client::Async;
using client::Limits;

constexpr int kMaxRedirects = 9;  // as in Consul
constexpr std::chrono::milliseconds kDrainTime{50};

// One connection of a probe.
class ProbeConnection {
 public:
  ProbeConnection(const boost::asio::any_io_executor& executor, const client::MakeTransport& make)
      : wake_(executor), transport_(make(executor)) {}
  ~ProbeConnection() { transport_->close(); }
  ProbeConnection(const ProbeConnection&) = delete;
  ProbeConnection& operator=(const ProbeConnection&) = delete;

  Async<Status> open(client::HostPort server, Limits limits) {
    // A transport gives up on a slow name lookup, which continues in the background.
    do {
      transport_->close();
      failure_.reset();
      transport_->open(server, listener());
      while (!is_open_ && !failure_ && !limits.reached()) co_await wake_.wait(limits);
    } while (failure_ == client::kNameLookupPending && !limits.reached());
    if (is_open_) co_return ok_status();
    co_return failure();
  }

  Async<Result<ResponseHead>> exchange(std::string request, Limits limits) {
    if (!failure_) transport_->send(std::move(request));
    for (;;) {
      const auto head = parse_response_head(received_);
      if (!head) co_return head.fault();
      if (head->has_value()) {
        co_await drain(limits);
        co_return **head;
      }
      if (failure_ || limits.reached()) co_return failure();
      co_await wake_.wait(limits);
    }
  }

 private:
  // Closing a socket with an unread body resets the connection, which the service would log as an error.
  Async<void> drain(Limits limits) {
    const auto now = client::Deadline::Clock::now();
    const Limits shortly(std::min<std::chrono::nanoseconds>(kDrainTime, (limits.deadline.at() - now) / 2),
                         limits.stop);
    while (!failure_ && !shortly.reached()) co_await wake_.wait(shortly);
  }

  client::Transport::Listener listener() {
    return {.opened =
                [this] {
                  is_open_ = true;
                  wake_.notify();
                },
            .received =
                [this](std::string_view bytes) {
                  if (received_.size() < kMaxResponseHeadBytes) received_ += bytes;
                  wake_.notify();
                },
            .sent = [] {},
            .failed =
                [this](std::string_view reason) {
                  failure_ = reason;
                  transport_->close();
                  wake_.notify();
                }};
  }

  Fault failure() const { return {failure_.value_or("timed out")}; }

  client::Wakeup wake_;
  const std::shared_ptr<client::Transport> transport_;
  bool is_open_ = false;
  std::string received_;
  std::optional<std::string> failure_;
};

ServiceHealth failed_probe(std::string reason) {
  return {false, std::move(reason)};
}

ServiceHealth passed_probe() {
  return {true, {}};
}

Async<ServiceHealth> probe_tcp(client::HostPort server, Limits limits) {
  const auto executor = co_await boost::asio::this_coro::executor;
  ProbeConnection connection(executor, client::make_tcp_transport);
  const Status opened = co_await connection.open(server, limits);
  if (!opened) co_return failed_probe(opened.fault().message);
  co_return passed_probe();
}

struct HttpProbe {
  CheckUrl url;
  std::vector<std::pair<std::string, std::string>> headers;
  client::MakeTransport tls;
  std::string method;
  std::string body;
  bool follows_redirects = true;

  std::string request_text() const {
    std::string request = fmt::format("{} {} HTTP/1.1\r\n", method, url.target);
    const auto add_default = [&](std::string_view name, std::string_view value) {
      const auto has_name = [&](const auto& header) { return to_lower(header.first) == to_lower(name); };
      if (std::none_of(headers.begin(), headers.end(), has_name))
        request += fmt::format("{}: {}\r\n", name, value);
    };
    add_default("Host", url.authority);
    if (!url.login.empty()) add_default("Authorization", "Basic " + base64(url.login));
    add_default("User-Agent", "Paddock health check");
    add_default("Accept", "*/*");
    add_default("Connection", "close");
    if (!body.empty() || method == "POST" || method == "PUT")
      add_default("Content-Length", std::to_string(body.size()));
    for (const auto& [name, value] : headers) request += fmt::format("{}: {}\r\n", name, value);
    return request + "\r\n" + body;
  }

  client::MakeTransport transport() const {
    return url.tls ? tls : client::MakeTransport(client::make_tcp_transport);
  }

  void drop_header(std::string_view name) {
    std::erase_if(headers, [&](const auto& header) { return to_lower(header.first) == name; });
  }

  // Turns this into the request that follows a redirect. Credentials that were dropped do not return.
  bool follow(const ResponseHead& head) {
    Result<CheckUrl> next = resolve_location(url, head.location);
    if (!next) return false;
    if (!keeps_credentials(url, *next)) {
      for (const char* name :
           {"authorization", "proxy-authorization", "www-authenticate", "cookie", "cookie2"})
        drop_header(name);
    }
    if (next->authority != url.authority) drop_header("host");
    if (head.status != 307 && head.status != 308) {
      if (method != "HEAD") method = "GET";
      body.clear();
      drop_header("content-length");
    }
    url = std::move(*next);
    return true;
  }
};

bool is_redirect_status(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

Async<ServiceHealth> probe_http(std::shared_ptr<const HttpProbe> first, Limits limits) {
  const auto executor = co_await boost::asio::this_coro::executor;
  HttpProbe probe = *first;
  for (int redirects = 0; redirects <= kMaxRedirects; ++redirects) {
    ProbeConnection connection(executor, probe.transport());
    const Status opened = co_await connection.open(probe.url.server, limits);
    if (!opened) co_return failed_probe(opened.fault().message);
    const std::string request = probe.request_text();
    const Result<ResponseHead> head = co_await connection.exchange(request, limits);
    if (!head) co_return failed_probe(head.fault().message);
    if (head->status / 100 == 2) co_return passed_probe();
    if (!is_redirect_status(head->status) || head->location.empty() || !probe.follows_redirects)
      co_return failed_probe(fmt::format("status {}", head->status));
    if (!probe.follow(*head))
      co_return failed_probe(fmt::format("status {} redirects to an invalid URL", head->status));
  }
  co_return failed_probe("too many redirects");
}

}  // namespace

Result<HealthCheck> http_check(const std::string& url, const HttpCheckOptions& options) {
  auto parsed = parse_check_url(url);
  if (!parsed) return parsed.fault();
  for (const auto& [name, value] : options.headers) {
    if (!is_valid_header(name, value)) return make_fault("the header '{}' is not valid", name);
  }
  if (!is_valid_header(options.method, "")) return make_fault("the method '{}' is not valid", options.method);
  // Also for http://, which may redirect to https://.
  auto tls = options.tls_transport ? options.tls_transport : client::make_tls_transport(options.tls);
  if (!tls) return tls.fault();
  HealthCheck check;
  check.name = "HTTP check of " + to_string(parsed->server);
  check.probe =
      [probe = std::make_shared<const HttpProbe>(HttpProbe{*parsed, options.headers, *tls, options.method,
                                                           options.body, options.follows_redirects})](
          Limits limits) { return probe_http(probe, std::move(limits)); };
  return check;
}

Result<HealthCheck> tcp_check(const std::string& address) {
  const auto server = parse_check_address(address);
  if (!server) return server.fault();
  HealthCheck check;
  check.name = "TCP check of " + to_string(*server);
  check.probe = [server = *server](Limits limits) { return probe_tcp(server, std::move(limits)); };
  return check;
}

}  // namespace paddock::recipes
