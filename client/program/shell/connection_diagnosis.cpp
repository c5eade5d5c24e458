#include "client/program/shell/connection_diagnosis.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <deque>
#include <memory>
#include <utility>

#include "client/connection/tcp_transport.h"
#include "client/program/shell/input/words.h"
#include "client/program/shell/output/errors.h"
#include "client/program/shell/output/table.h"
#include "client/tls_transport.h"
#include "protocol/reports/server_report.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kLongestDiagnosisMs = 2000;
constexpr size_t kMaxProbeResponse = 16 << 10;

// install.sh puts it on each server of an ensemble from `paddock init`.
constexpr const char* kServerProfile = "/etc/paddock/admin.profile";

bool may_mean_secure_server(const HostPort& server) {
  std::array<char, 256> own_name{};
  ::gethostname(own_name.data(), own_name.size() - 1);
  const std::string& host = server.host;
  const bool is_local =
      host == "127.0.0.1" || host == "::1" || host == "localhost" || host == own_name.data();
  return is_local && server.port == kDefaultPort && ::access(kServerProfile, F_OK) == 0;
}

// One request on a connection of its own. It is read until the server closes the connection.
class PortProbe {
 public:
  PortProbe() = default;
  ~PortProbe() {
    if (transport_) transport_->close();
  }
  PortProbe(const PortProbe&) = delete;
  PortProbe& operator=(const PortProbe&) = delete;

  void start(std::shared_ptr<Transport> transport, const HostPort& server, std::string request) {
    transport_ = std::move(transport);
    const auto on_open = [this, request = std::move(request)] {
      was_opened_ = true;
      transport_->send(request);
    };
    const auto on_bytes = [this](std::string_view bytes) {
      response_ += bytes;
      if (response_.size() > kMaxProbeResponse) end("");
    };
    transport_->open(server, {on_open, on_bytes, [] {}, [this](std::string_view reason) { end(reason); }});
  }

  bool was_opened() const { return was_opened_; }
  bool has_ended() const { return has_ended_; }
  bool is_running() const { return transport_ && !has_ended_; }
  const std::string& response() const { return response_; }
  const std::string& error() const { return error_; }
  // A transport gives its reason only as text.
  bool failed_with(std::string_view words) const { return error_.find(words) != std::string::npos; }
  // Requires: the probe uses TLS. A server that rejects the handshake also speaks TLS.
  bool met_tls() const { return was_opened_ || failed_in_tls(); }
  bool failed_in_tls() const { return failed_with("alert") || failed_with("certificate"); }
  bool met_http() const { return response_.starts_with("HTTP/"); }
  bool met_zookeeper() const {
    return response_.starts_with("Zookeeper version") || response_.starts_with("ClickHouse Keeper") ||
           response_.starts_with("srvr is not executed") || met_idle_server();
  }
  bool met_idle_server() const { return response_.find("not currently serving") != std::string::npos; }

 private:
  void end(std::string_view reason) {
    has_ended_ = true;
    error_ = reason;
    transport_->close();
  }

  std::shared_ptr<Transport> transport_;
  bool was_opened_ = false;
  bool has_ended_ = false;
  std::string response_;
  std::string error_;
};

class PortDiagnosis {
 public:
  PortDiagnosis(boost::asio::io_context& io, HostPort server, const ConnectionOptions& options)
      : io_(io),
        server_(std::move(server)),
        security_words_(options.security_words),
        users_tls_(options.transport) {
    same_.start(open(users_tls_), server_, "srvr");
  }

  bool has_first_result() const { return same_.has_ended(); }

  // A client port logs other protocols as mistakes of a client, so they are tried only if `srvr` got no
  // response.
  void start_further_probes(const MakeTransport& any_tls) {
    if (same_.met_zookeeper())
      return details_.start(open(users_tls_), server_, std::string(reports::kMoreOfSrvr));
    const std::string request =
        fmt::format("GET /version HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n", to_string(server_));
    opposite_.start(open(users_tls_ ? MakeTransport() : any_tls), server_, "srvr");
    http_.start(open(nullptr), server_, request);
    https_.start(open(users_tls_ ? users_tls_ : any_tls), server_, request);
  }

  bool is_complete() const {
    if (same_.met_zookeeper()) return same_.has_ended() && !details_.is_running();
    if (const PortProbe* web = http_response()) return web->has_ended();
    return same_.has_ended() && opposite_.has_ended() && http_.has_ended() && https_.has_ended();
  }

  Diagnosis result() const {
    std::string cause = same_.met_zookeeper() ? state_text() : protocol_text();
    const bool replaces_error = !cause.empty();
    if (cause.empty()) cause = outage_text();
    return {cause.empty() ? cause : fmt::format("{} {}", to_string(server_), cause), replaces_error,
            is_mistake()};
  }

 private:
  bool is_mistake() const {
    if (same_.met_zookeeper()) return false;
    // A clock may still be set, and a server may recover from an error of its own.
    if (same_.failed_with("not yet valid") || same_.failed_with("internal error")) return false;
    const std::string cause = protocol_text();
    return has_separator() || (!cause.empty() && cause != closing_text());
  }

  bool has_separator() const { return server_.host.find_first_of("; ") != std::string::npos; }

  std::shared_ptr<Transport> open(const MakeTransport& make) const {
    return make ? make(io_.get_executor()) : make_tcp_transport(io_.get_executor());
  }

  const PortProbe& plaintext() const { return users_tls_ ? opposite_ : same_; }

  const PortProbe* http_response() const {
    if (https_.met_http()) return &https_;
    // An HTTPS port of etcd answers plaintext with an error page that does not name etcd.
    return http_.met_http() && https_.has_ended() ? &http_ : nullptr;
  }

  std::string command(const std::vector<std::string>& words) const {
    return program_line(to_string(server_), security_words_, words);
  }

  std::string state_text() const {
    const std::string& text = (details_.met_zookeeper() ? details_ : same_).response();
    const reports::ServerReport report = reports::parse_srvr("", text);
    if (report.mode == "read-only")
      return "has no quorum, and is read-only. Start the other servers. Until then, commands such as get and "
             "ls work with --read-only";
    if (report.drained)
      return "is drained. Use another server, or run: " + command({"undrain", to_string(server_)});
    if (report.restoring) return "is restoring a backup. Try again when the restore has finished";
    if (report.is_dedicated_leader) return "is the leader, and has leaderServes=no. Use another server";
    if (!same_.met_idle_server()) return {};
    if (text.find("\nReason: ") != std::string::npos)
      return "is running, but is not part of a quorum: " + cell_text(report.error);
    return "is running, but is not part of a quorum. Start or reconnect a majority of the servers. "
           "To see their state, run: " +
           command({"health"});
  }

  std::string outage_text() const {
    if (has_separator()) return "is not a host; separate servers with commas";
    if (same_.failed_with("Connection refused") && may_mean_secure_server(server_))
      return fmt::format(
          "is not listening. This host has a secure server; to use it, run as root: paddock "
          "--profile {} COMMAND",
          kServerProfile);
    if (same_.failed_with("Connection refused"))
      return "is not listening. Start the server, or name another: paddock --server HOST:PORT";
    if (same_.failed_with(kNameLookupPending))
      return "cannot be resolved quickly. Check your DNS servers, or use an IP address";
    if (same_.failed_with("cannot resolve"))
      return "cannot be resolved. Check the name and your DNS servers, or use an IP address";
    const bool was_closed = same_.has_ended() && plaintext().was_opened();
    if (was_closed || !same_.response().empty()) return {};
    return "does not respond. Check that the server is running and that no firewall blocks the port. It must "
           "be the client port (clientPort, usually 2181), not a quorum or election port";
  }

  std::string closing_text() const {
    if (!same_.has_ended() || !opposite_.has_ended() || !plaintext().was_opened()) return {};
    if (!same_.response().empty() || !opposite_.response().empty()) return {};
    return "closes connections without a response. Check that this is a clientPort, and not a quorum or "
           "election port. If it is, close other connections or raise maxClientCnxns and maxCnxns";
  }

  std::string handshake_text() const {
    if (same_.failed_with("certificate required"))
      return fmt::format("requires a client certificate: {}. Add --cert FILE", same_.error());
    if (same_.failed_with("alert certificate revoked"))
      return fmt::format("has revoked the client certificate: {}. Ask the administrator for a new one",
                         same_.error());
    if (same_.failed_with("alert unknown ca"))
      return fmt::format(
          "does not trust the client certificate: {}. Use a --cert from a CA in its ssl.trustStore",
          same_.error());
    // TLS 1.2 has no alert for a missing certificate.
    if (same_.failed_with("alert handshake failure"))
      return fmt::format("rejects the handshake: {}. Add --cert FILE, or check its ssl.ciphersuites",
                         same_.error());
    if (same_.failed_with("mismatch"))
      return fmt::format("has another name: {}. Connect by a name in its certificate, or add --any-host",
                         same_.error());
    if (same_.failed_with("has expired") || same_.failed_with("not yet valid") || same_.failed_with("weak"))
      return fmt::format("is not trusted: {}. Renew its certificate, or check this host's clock",
                         same_.error());
    if (same_.failed_with("purpose"))
      return fmt::format("is not trusted: {}. Give it a certificate that allows serverAuth", same_.error());
    if (same_.failed_with("its certificate is refused"))
      return fmt::format("is not trusted: {}. Name its CA with --ca FILE", same_.error());
    // Java's alerts do not tell a missing, an expired and an untrusted certificate apart.
    if (same_.failed_with("certificate"))
      return fmt::format("rejects this client: {}. Use an unexpired --cert from a CA in its ssl.trustStore",
                         same_.error());
    return fmt::format("rejects the handshake: {}. See its log", same_.error());
  }

  std::string protocol_text() const {
    constexpr const char* kUseClientPort = "Connect to the server's clientPort, which is usually 2181";
    if (https_.met_http() || http_.met_http()) {
      const std::string& page = (https_.met_http() ? https_ : http_).response();
      if (page.find("\"etcdserver\"") != std::string::npos)
        return fmt::format("is a port for etcd's clients, such as etcdctl. {}", kUseClientPort);
      return fmt::format("speaks HTTP, as the admin port does. {}", kUseClientPort);
    }
    if (!users_tls_) {
      // Apache ZooKeeper's TLS port does not close after `srvr`: it waits for a fifth byte.
      if (!opposite_.met_tls()) return closing_text();
      return "requires TLS. Add --tls or --ca FILE, and --cert FILE if it requires a client certificate";
    }
    if (same_.failed_in_tls()) return handshake_text();
    if (same_.was_opened() || !opposite_.met_zookeeper()) return closing_text();
    return "does not use TLS. Connect to the server's secureClientPort, or omit --tls, --ca and --cert";
  }

  boost::asio::io_context& io_;
  const HostPort server_;
  const std::vector<std::string> security_words_;
  const MakeTransport users_tls_;  // null: the user chose TCP
  PortProbe same_;                 // `srvr`, as the user connects
  PortProbe details_;              // `srvr more`, which Apache ZooKeeper may not answer
  PortProbe opposite_;             // `srvr` with TLS if the user has none, and otherwise without
  PortProbe http_;
  PortProbe https_;
};

std::vector<Diagnosis> diagnose_servers(const std::vector<HostPort>& servers,
                                        const ConnectionOptions& options) {
  std::vector<DiagnosisRequest> requests;
  requests.reserve(servers.size());
  for (const HostPort& server : servers) requests.push_back({server, options});
  return diagnose(requests);
}

}  // namespace

std::vector<Diagnosis> diagnose(const std::vector<DiagnosisRequest>& requests) {
  boost::asio::io_context io;
  std::deque<PortDiagnosis> ports;
  std::chrono::milliseconds limit(kLongestDiagnosisMs);
  for (const auto& [server, options] : requests) {
    ports.emplace_back(io, server, options);
    limit = std::min(limit, std::chrono::milliseconds(options.connect_timeout_ms));
  }
  const auto began = std::chrono::steady_clock::now();
  const auto run_until = [&](auto is_done, std::chrono::milliseconds time) {
    io.restart();
    while (!std::ranges::all_of(ports, is_done) && io.run_one_until(began + time) > 0) {
    }
  };
  // An HTTP port does not answer `srvr`: it waits for the rest of the line.
  run_until(&PortDiagnosis::has_first_result, limit / 4);
  if (const auto any_tls = make_unverified_tls_transport()) {
    for (PortDiagnosis& port : ports) port.start_further_probes(*any_tls);
  }
  run_until(&PortDiagnosis::is_complete, limit);
  std::vector<Diagnosis> causes;
  causes.reserve(ports.size());
  for (const PortDiagnosis& port : ports) causes.push_back(port.result());
  return causes;
}

size_t print_diagnoses(const std::vector<HostPort>& servers, const ConnectionOptions& options) {
  if (servers.empty()) return 0;
  size_t printed = 0;
  for (const Diagnosis& cause : diagnose_servers(servers, options)) {
    if (cause.text.empty()) continue;
    print_notice(cause.text);
    ++printed;
  }
  return printed;
}

std::string connection_failure_details(std::string_view servers, const ConnectionOptions& options,
                                       std::string_view last_error) {
  std::string lines;
  if (const auto parsed = parse_connect_string(servers)) {
    const std::vector<Diagnosis> causes = diagnose_servers(parsed->hosts, options);
    for (size_t i = 0; i < causes.size(); ++i) {
      if (causes[i].text.empty()) continue;
      lines += '\n' + causes[i].text;
      if (causes[i].replaces_error && last_error.starts_with(to_string(parsed->hosts[i]) + ": "))
        last_error = {};
    }
  }
  return last_error.empty() ? lines : fmt::format("; last: {}{}", last_error, lines);
}

}  // namespace paddock::client::shell
