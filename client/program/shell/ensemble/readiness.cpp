#include "client/program/shell/ensemble/readiness.h"

#include <algorithm>
#include <set>
#include <utility>

#include "client/connection/tls_server_name.h"
#include "client/program/shell/output/text_forms.h"

namespace paddock::client::shell {
namespace {

constexpr auto kLookupInterval = std::chrono::seconds(1);
// Limits the life of a session that cannot be closed, as when the server stops again.
constexpr int32_t kProbeSessionMs = 10'000;

ClientOptions probe_client_options(const cli::ConnectionOptions& options) {
  ClientOptions client = cli::client_options(options);
  client.session.read_only = false;
  if (!options.has_own_timeout) client.session.timeout_ms = kProbeSessionMs;
  client.renew_sessions = true;
  return client;
}

// Certificates and Kerberos principals belong to the name, not to one of its addresses.
cli::ConnectionOptions options_for_name(cli::ConnectionOptions options, const std::string& name) {
  options.transport = with_server_name(options.transport, name);
  if (options.login)
    options.login = [login = options.login, name](const std::string&) { return login(name); };
  return options;
}

bool is_ipv6_text(const std::string& host) {
  return host.find(':') != std::string::npos;
}

}  // namespace

ReadinessProbe::ReadinessProbe(const boost::asio::any_io_executor& executor, HostPort address,
                               cli::ConnectionOptions options)
    : address_(std::move(address)),
      options_(std::move(options)),
      client_(executor, ConnectString{{address_}, ""}, probe_client_options(options_)) {}

void ReadinessProbe::poll() {
  if (state() != State::waiting) return close();
  if (std::exchange(progress_->has_request, true)) return;
  // A session alone does not prove a quorum, because a server creates local sessions by itself.
  client_.sync("/", [progress = progress_](const Outcome<Nothing>& outcome) {
    progress->has_request = false;
    progress->error = outcome.err;
    // Only a server that serves clients tells them to log in.
    if (outcome.err == ErrorCode::ok || outcome.err == ErrorCode::session_closed_require_auth)
      progress->state = State::serving;
    if (outcome.err == ErrorCode::auth_failed) progress->state = State::login_rejected;
  });
}

void ReadinessProbe::close() {
  if (!std::exchange(is_closed_, true)) client_.close([](const Outcome<Nothing>&) {});
}

std::string ReadinessProbe::last_error() const {
  if (!has_session()) return client_.last_error();
  return progress_->error == ErrorCode::ok ? "no response to sync" : error_text(progress_->error, "sync");
}

ServerReadiness::ServerReadiness(boost::asio::any_io_executor executor, HostPort server,
                                 cli::ConnectionOptions options)
    : executor_(std::move(executor)),
      server_(std::move(server)),
      options_(std::move(options)),
      resolver_(executor_) {}

void ServerReadiness::poll() {
  is_serving_ = is_serving_ || has_serving_family();
  if (is_serving_) return close();
  for (auto& entry : probes_) entry.second.poll();
  const auto now = std::chrono::steady_clock::now();
  if (resolver_.is_busy() || now < next_lookup_) return;
  next_lookup_ = now + kLookupInterval;
  resolver_.resolve(server_.host, server_.port,
                    [this](const boost::system::error_code& error, const auto& endpoints) {
                      if (!error) probe_addresses(endpoints);
                    });
}

void ServerReadiness::restart(cli::ConnectionOptions options) {
  options_ = std::move(options);
  probes_.clear();
  next_lookup_ = {};
}

void ServerReadiness::close() {
  resolver_.cancel();
  for (auto& entry : probes_) entry.second.close();
}

void ServerReadiness::probe_addresses(const errands::Resolver::Endpoints& endpoints) {
  std::set<std::string> hosts;
  for (const auto& endpoint : endpoints) hosts.insert(endpoint.address().to_string());
  const auto ipv6 = static_cast<size_t>(std::ranges::count_if(hosts, is_ipv6_text));
  if (ipv6 <= 1 && hosts.size() - ipv6 <= 1) hosts = {server_.host};
  std::erase_if(probes_, [&](const auto& entry) { return !hosts.contains(entry.first); });
  for (const std::string& host : hosts) {
    const auto added = probes_.try_emplace(host, executor_, HostPort{host, server_.port},
                                           options_for_name(options_, server_.host));
    added.first->second.poll();
  }
}

bool ServerReadiness::has_serving_family() const {
  std::map<bool, bool> all_serve;  // by family
  for (const auto& [host, probe] : probes_) {
    bool& serves = all_serve.try_emplace(is_ipv6_text(host), true).first->second;
    serves = serves && probe.state() == ReadinessProbe::State::serving;
  }
  return std::ranges::any_of(all_serve, [](const auto& family) { return family.second; });
}

bool ServerReadiness::has_session() const {
  return std::ranges::any_of(probes_, [](const auto& entry) { return entry.second.has_session(); });
}

std::vector<const ReadinessProbe*> ServerReadiness::pending() const {
  std::vector<const ReadinessProbe*> found;
  for (const auto& entry : probes_) {
    if (entry.second.state() != ReadinessProbe::State::serving) found.push_back(&entry.second);
  }
  return found;
}

}  // namespace paddock::client::shell
