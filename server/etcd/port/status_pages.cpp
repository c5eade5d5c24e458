// /version, /metrics, /health, /livez and /readyz in etcd's formats, and the errors for unknown paths.
#include <fmt/format.h>

#include <utility>

#include "protocol/base/text.h"
#include "protocol/etcd/codec.h"
#include "protocol/etcd/json.h"
#include "server/etcd/port/exchange.h"

namespace paddock::etcd::port {
namespace {

constexpr std::string_view kJsonPage = "application/json";
constexpr std::string_view kTextPage = "text/plain; charset=utf-8";
constexpr std::string_view kMetricsPage = "text/plain; version=0.0.4; charset=utf-8";

// A response that is known from the head of the request. It waits for the end of the body, so that the
// connection can be used again.
class FixedPage final : public Exchange {
 public:
  FixedPage(ConnectionState& connection, uint32_t stream, const RequestHead& head, int status,
            std::string_view content_type, std::string body)
      : Exchange(connection, stream, head, content_type), body_(std::move(body)) {
    http_status_ = status;
  }

 private:
  void on_body(std::string_view body) override {
    received_ += body.size();
    if (received_ > limits().max_message_bytes) end(etcd::Error::ok);
  }
  void on_body_end() override { end(etcd::Error::ok); }
  void on_output(etcd::CallOutput&&) override {}
  void on_end() override { output_.push({}, std::move(body_), {}, 0); }

  std::string body_;
  size_t received_ = 0;
};

struct HealthCheck {
  etcd::ProbeRequest probe;
  bool is_json = false;                 // /health
  std::vector<std::string_view> names;  // of the checks of /livez or /readyz
  bool verbose = false;
};

std::optional<HealthCheck> health_check_of(std::string_view path, std::string_view query) {
  const std::vector<std::string_view> parameters = parts_of(query, '&');
  const auto has = [&](std::string_view parameter) {
    return std::find(parameters.begin(), parameters.end(), parameter) != parameters.end();
  };
  HealthCheck check;
  if (path == "/health") {
    check.is_json = true;
    check.probe = {has("serializable=true"), has("exclude=NOSPACE"), has("exclude=CORRUPT")};
    return check;
  }
  const std::string_view root = path.substr(0, path.find('/', 1));
  if (root == "/livez") check.names = {"serializable_read"};
  if (root == "/readyz")
    check.names = {"data_corruption", "serializable_read", "linearizable_read", "non_learner"};
  if (root != path)
    std::erase_if(check.names, [&](std::string_view name) { return name != path.substr(root.size() + 1); });
  if (check.names.empty()) return std::nullopt;
  std::erase_if(check.names, [&](std::string_view name) { return has(fmt::format("exclude={}", name)); });
  const auto checks = [&](std::string_view name) {
    return std::find(check.names.begin(), check.names.end(), name) != check.names.end();
  };
  check.probe = {!checks("linearizable_read"), true, !checks("data_corruption"), checks("non_learner")};
  check.verbose = query.find("verbose") != std::string_view::npos;
  return check;
}

class HealthPage final : public Exchange {
 public:
  HealthPage(ConnectionState& connection, uint32_t stream, const RequestHead& head, HealthCheck check)
      : Exchange(connection, stream, head, check.is_json ? kJsonPage : kTextPage), check_(std::move(check)) {
    // Without a leader the check fails at once instead of waiting for one.
    require_leader_ = !check_.probe.serializable;
  }

 private:
  void on_body(std::string_view) override {}
  void on_body_end() override { open(etcd::Method::probe, etcd::encode(check_.probe)); }
  void on_output(etcd::CallOutput&& output) override { release(output.size()); }

  void on_end() override {
    if (code() != etcd::GrpcCode::ok) http_status_ = 503;
    output_.push({}, check_.is_json ? json_body() : text_body(), {}, 0);
  }

  bool failed_with(etcd::Error wanted) const { return error() == etcd::text_of(wanted); }

  std::string json_body() const {
    if (code() == etcd::GrpcCode::ok) return R"({"health":"true","reason":""})";
    std::string reason = "RANGE ERROR:" + error();
    if (failed_with(etcd::Error::no_leader)) reason = "RAFT NO LEADER";
    if (failed_with(etcd::Error::no_space)) reason = "ALARM NOSPACE";
    if (failed_with(etcd::Error::corrupt)) reason = "ALARM CORRUPT";
    std::string body = R"({"health":"false","reason":)";
    etcd::append_json_string(body, reason);
    return body + "}";
  }

  std::string text_body() const {
    if (check_.probe.requires_vote && failed_with(etcd::Error::not_supported_for_learner))
      return "[-]non_learner failed: not supported for learner\n";
    if (code() != etcd::GrpcCode::ok) {
      const char* const read = check_.probe.serializable ? "serializable_read" : "linearizable_read";
      return fmt::format("[-]{} failed: {}\n", failed_with(etcd::Error::corrupt) ? "data_corruption" : read,
                         error());
    }
    std::string body;
    for (const std::string_view name : check_.names) {
      if (check_.verbose) body += fmt::format("[+]{} ok\n", name);
    }
    return body + "ok\n";
  }

  const HealthCheck check_;
};

class MetricsPage final : public Exchange {
 public:
  MetricsPage(ConnectionState& connection, uint32_t stream, const RequestHead& head)
      : Exchange(connection, stream, head, kMetricsPage) {}

 private:
  void on_body(std::string_view) override {}
  void on_body_end() override { open(etcd::Method::metrics, {}); }

  void on_output(etcd::CallOutput&& output) override {
    const size_t size = output.size();
    output_.push({}, std::move(output.head), std::move(output.shared), size);
  }

  void on_end() override {
    if (code() == etcd::GrpcCode::ok) return;
    http_status_ = etcd::http_status_of(code());
    output_.push({}, error() + '\n', {}, 0);
  }
};

}  // namespace

std::unique_ptr<Exchange> start_status_page(ConnectionState& connection, uint32_t stream,
                                            const RequestHead& head) {
  const auto fixed = [&](int status, std::string_view type, std::string body) {
    return std::make_unique<FixedPage>(connection, stream, head, status, type, std::move(body));
  };
  // As in etcd, whatever the path. This is the default health check of HAProxy.
  if (head.method == "OPTIONS") return fixed(200, kTextPage, "");
  const std::string_view target = head.target;
  const std::string_view path = target.substr(0, target.find('?'));
  auto check = health_check_of(path, target.substr(std::min(target.size(), path.size() + 1)));
  if (check || path == "/version") {
    if (head.method != "GET") return fixed(405, kTextPage, "Method Not Allowed\n");
    if (check) return std::make_unique<HealthPage>(connection, stream, head, std::move(*check));
    return fixed(200, kJsonPage,
                 fmt::format(R"({{"etcdserver":"{0}","etcdcluster":"{1}","storage":"{1}"}})",
                             etcd::kServerVersion, etcd::kClusterVersion));
  }
  if (path.starts_with("/v3/") || path.starts_with("/v3beta/")) {
    return fixed(404, kJsonPage, R"({"error":"Not Found","code":5,"message":"Not Found"})");
  }
  if (connection.caller->has_grpc && etcd::method_of_grpc_path(path)) {
    return fixed(415, kTextPage, "gRPC requires HTTP/2, POST and the content type application/grpc\n");
  }
  if (path == "/metrics") return std::make_unique<MetricsPage>(connection, stream, head);
  return fixed(404, kTextPage, "404 page not found\n");
}

}  // namespace paddock::etcd::port
