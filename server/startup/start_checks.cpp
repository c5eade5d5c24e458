#include "server/startup/start_checks.h"

#include <fmt/ranges.h>

#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "server/config/settings/port_list.h"
#include "server/logging/logger.h"
#include "server/net/listener.h"
#include "server/net/tls/tls_context.h"
#include "server/store/directory/layout.h"
#include "server/store/directory/survey.h"
#include "server/store/java/java_directory.h"
#include "server/store/java/java_process.h"
#include "server/system/start_patience.h"

namespace paddock {
namespace {

using TcpEndpoint = boost::asio::ip::tcp::endpoint;

constexpr std::chrono::milliseconds kClientNamePatience{30'000};

TcpEndpoint wildcard_endpoint(int32_t port) {
  return {boost::asio::ip::tcp::v4(), static_cast<uint16_t>(port)};
}

bool is_import_pending(const store::StoreOptions& options) {
  const auto found = store::has_java_data(store::posix_env(), options.dirs().java());
  return found && *found;
}

// The listener waits for a slow name itself. Only an import justifies waiting for it here as well.
Status reserve_client_port(net::PortReservation& ports, const char* setting, const std::string& address,
                           int32_t port, bool must_resolve) {
  if (port < 0) return ok_status();
  const std::chrono::milliseconds patience = must_resolve ? kClientNamePatience : net::kOwnNamePatience;
  const auto endpoint = address.empty() ? Result<TcpEndpoint>(wildcard_endpoint(port))
                                        : net::resolve_local(address, port, patience);
  if (!endpoint) return must_resolve ? make_fault("{} {}", setting, endpoint.fault().message) : ok_status();
  return listen_patiently([&] { return ports.reserve(*endpoint); });
}

Status try_to_reserve_peer_port(net::PortReservation& ports, const Port& port) {
  const auto endpoint = port.host.empty() ? Result<TcpEndpoint>(wildcard_endpoint(port.number))
                                          : net::resolve_local(port.host, port.number, net::kOwnNamePatience);
  // A server starts before its own name resolves, as in a new Kubernetes pod.
  if (!endpoint) return ok_status();
  return listen_patiently([&]() -> Status {
    const Status bound = ports.reserve(*endpoint);
    return bound ? bound : reword_fault(bound.fault(), "{} port: {}", port.name, bound.fault().message);
  });
}

// The name of a server that has moved may still have its old address. Without a limit on the retries the
// server starts, so that it answers liveness probes, and its listeners wait.
Status reserve_peer_port(net::PortReservation& ports, const Port& port, int64_t retries) {
  for (int64_t tries = 0;; ++tries) {
    Status reserved = try_to_reserve_peer_port(ports, port);
    if (reserved || !net::is_foreign_address(reserved.fault())) return reserved;
    if (retries == 0) return ok_status();
    if (tries == retries) {
      return make_fault("{}; with electionPortBindRetry=0 the server waits for the address",
                        reserved.fault().message);
    }
    if (tries == 0) logging::warn("waiting", {{"seconds", retries}, {"reason", reserved.fault().message}});
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

Fault restriction_fault(const Settings& settings) {
  return make_fault("{}", fmt::join(settings.unsupported_restrictions, ". "));
}

}  // namespace

Status expect_unused_directories(const store::StoreOptions& options) {
  const auto locks = store::lock_existing(store::posix_env(), options.dirs().store(), options.lock_patience);
  if (!locks) return locks.fault();
  return store::expect_no_java_server(options.data_dir, options.data_log_dir, options.lock_patience);
}

Status check_tls_keys(const Settings& settings) {
  for (const Port& port : ports_of(settings)) {
    if (!port.tls || port.audience == Port::Audience::optional) continue;
    if (auto loaded = net::TlsContext::load(*port.tls); !loaded) return loaded.fault();
  }
  return ok_status();
}

Status check_restrictions(const Settings& settings) {
  if (settings.unsupported_restrictions.empty()) return ok_status();
  const store::StoreOptions& options = settings.store;
  // A directory that this user may not read, as in --check, is not taken for a new one.
  const auto entries = store::list_directory(store::posix_env(), options.dirs().store().data);
  const bool is_unused = entries && !entries->has(store::kFormatFile);
  const bool starts_ensemble =
      !options.ensemble ||
      std::ranges::any_of(options.dirs().roots().distinct(), [](const std::string& root) {
        std::error_code unknown;
        return std::filesystem::exists(store::kInitializeFile.in(root), unknown);
      });
  if (is_import_pending(options) || (is_unused && starts_ensemble)) return restriction_fault(settings);
  return ok_status();
}

Status check_restrictions(const Settings& settings, store::Recovered& recovered) {
  if (settings.unsupported_restrictions.empty()) return ok_status();
  const bool is_new = recovered.empty && recovered.damage.empty();
  if (is_new && (!settings.store.ensemble || recovered.initialized)) return restriction_fault(settings);
  if (is_new) recovered.damage = restriction_fault(settings).message;
  for (const std::string& restriction : settings.unsupported_restrictions) {
    logging::error("unsupported_restriction",
                   {{"reason", restriction},
                    {"consequence", is_new ? "this server joins a running ensemble, but starts no new one"
                                           : "this server admits callers that ZooKeeper rejects"}});
  }
  return ok_status();
}

Status check_restored_isolation(const config::Config& config) {
  const std::string directory = store::DataDirs{config.data_dir}.store().data;
  std::error_code unknown;
  if (config.property("paddock.isolation") ||
      !std::filesystem::exists(store::kIsolatedFile.in(directory), unknown))
    return ok_status();
  return make_fault(
      "{} was restored from the backups of servers with isolation, and more clients could read its nodes "
      "without that. Set paddock.isolation=true on all servers, or paddock.isolation=false to open the nodes",
      directory);
}

Status reserve_ports(const Settings& settings, net::PortReservation& ports) {
  for (const Port& port : ports_of(settings)) {
    if (port.audience != Port::Audience::peers) continue;
    if (auto done = reserve_peer_port(ports, port, settings.peers->bind_retries); !done) return done;
  }
  const net::ClientServerOptions& clients = settings.clients;
  const bool imports = is_import_pending(settings.store);
  if (const auto& etcd = settings.etcd.port) {
    for (const etcd::port::ListenerOptions& listener : etcd->listeners) {
      const Status done = reserve_client_port(ports, "the address", listener.address, listener.port, imports);
      if (!done) return make_fault("{}: {}", listener.setting, done.fault().message);
    }
  }
  if (auto done = reserve_client_port(ports, "clientPortAddress", clients.address, clients.port, imports);
      !done) {
    return done;
  }
  return reserve_client_port(ports, "secureClientPortAddress", clients.secure_address, clients.secure_port,
                             imports);
}

}  // namespace paddock
