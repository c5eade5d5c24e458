#include "client/init/files.h"

#include <fmt/ranges.h>

#include <set>

#include "install_script.h"
#include "protocol/base/host_port.h"
#include "protocol/base/text.h"

namespace paddock::client::init {
namespace {

constexpr int kSecureClientPort = 2281;

constexpr std::string_view kZooCfg = R"(# Written by paddock init. See docs/secure-ensemble.md.
dataDir=/var/lib/paddock
# Writes are faster if the log has a disk of its own.
#dataLogDir=/var/lib/paddock-log
tickTime=2000
initLimit=10
syncLimit=5
paddock.hardening=strict
4lw.commands.whitelist=srvr,ruok,mntr,cons
admin.serverAddress=127.0.0.1

# Clients need a certificate. This port also trusts the servers, because the console and backups use it.
secureClientPort={}
ssl.keyStore.location=/etc/paddock/server.pem
ssl.trustStore.location=/etc/paddock/both-cas.pem
sessionSecretFile=/etc/paddock/session-secret

# The administrator has a certificate for the client port, and a password for the admin port.
X509AuthenticationProvider.superUser=CN={}
DigestAuthenticationProvider.digestAlg=SHA-256
DigestAuthenticationProvider.superDigest=super:{}

# Prometheus needs a client's certificate.
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpsPort=7000
metricsProvider.ssl.keyStore.location=/etc/paddock/server.pem
metricsProvider.ssl.trustStore.location=/etc/paddock/both-cas.pem

sslQuorum=true
ssl.quorum.keyStore.location=/etc/paddock/server.pem
ssl.quorum.trustStore.location=/etc/paddock/servers-ca.pem
# A host's own name may resolve to a loopback address, such as Debian's 127.0.1.1.
quorumListenOnAllIPs=true

# After the first start, the server keeps the members in a separate file, and `paddock reconfig` changes them.
reconfigEnabled=true
standaloneEnabled=false
{}
)";

constexpr const char* kSuperLogin = "digest=super\npassword-file=super-password\n";

std::string profile_text(const std::vector<Server>& servers, const std::string& name) {
  std::string addresses;
  for (const Server& server : servers) addresses += (addresses.empty() ? "" : ",") + client_address(server);
  return fmt::format("server={}\nca=servers-ca.pem\ncert={}.pem\n", addresses, name);
}

std::string zoo_cfg_text(const std::vector<Server>& servers, const Credentials& credentials) {
  std::vector<std::string> lines;
  lines.reserve(servers.size());
  for (const Server& server : servers) lines.push_back(server_line(server));
  return fmt::format(kZooCfg, kSecureClientPort, kAdminName,
                     sha256_base64("super:" + credentials.super_password), fmt::join(lines, "\n"));
}

std::string joining_text(const Server& server) {
  if (server.is_initial) return {};
  const std::string line = server_line(server);
  return fmt::format(
      "\n# Lets this server restart before `paddock reconfig` has added it.\npaddock.ownServer={}\n",
      line.substr(line.find('=') + 1));
}

std::set<std::string> lines_about_servers(std::string_view text) {
  std::set<std::string> lines;
  for (const std::string_view part : parts_of(text, '\n')) {
    std::string line(part);
    std::erase(line, ' ');
    if (line.starts_with("server.") || line.starts_with("server=")) lines.insert(line);
  }
  return lines;
}

}  // namespace

std::vector<File> generated_files(const Inventory& inventory, const Credentials& credentials) {
  const std::vector<Server> servers = inventory.members();
  const std::string password = credentials.super_password + "\n";
  const std::string zoo_cfg = zoo_cfg_text(servers, credentials);
  std::vector<File> files = {
      {kAdminProfile, profile_text(servers, "client") + kSuperLogin, true},
      {"admin/client.pem", "", true, Subject{kAdminName, false}},
      {"admin/servers-ca.pem", credentials.servers_ca},
      {"admin/super-password", password, true},
  };
  for (const Server& server : servers) {
    const std::string in = server_directory(server) + "/";
    files.push_back({in + "zoo.cfg", zoo_cfg + joining_text(server)});
    files.push_back({in + "myid", fmt::format("{}\n", server.id)});
    files.push_back({in + "server.pem", "", true, Subject{server.host, true}});
    files.push_back({in + "servers-ca.pem", credentials.servers_ca});
    files.push_back({in + "both-cas.pem", credentials.servers_ca + credentials.clients_ca});
    files.push_back({in + "session-secret", credentials.session_secrets, true});
    files.push_back({in + "super-password", password, true});
    // It names only this server, so it stays valid when the members change.
    files.push_back({in + "admin.profile",
                     profile_text({server}, "server") + "admin=127.0.0.1:8080\n" + kSuperLogin, true});
    files.push_back({in + "backup.env", "PADDOCK_PROFILE=/etc/paddock/admin.profile\n"});
    files.push_back({in + "install.sh", kInstallScript});
  }
  for (const std::string& name : inventory.clients) {
    const std::string in = client_directory(name) + "/";
    files.push_back(
        {fmt::format("{}{}.profile", in, name), profile_text(servers, "client") + "private-locks=true\n"});
    files.push_back({in + "client.pem", "", true, Subject{name, false}});
    files.push_back({in + "servers-ca.pem", credentials.servers_ca});
  }
  return files;
}

std::vector<std::string> missing_changes(std::string_view edited, std::string_view generated) {
  const std::set<std::string> present = lines_about_servers(edited);
  const std::set<std::string> wanted = lines_about_servers(generated);
  std::vector<std::string> changes;
  for (const std::string& line : present) {
    if (!wanted.contains(line)) changes.push_back("- " + line);
  }
  for (const std::string& line : wanted) {
    if (!present.contains(line)) changes.push_back("+ " + line);
  }
  return changes;
}

std::string server_directory(const Server& server) {
  return "servers/" + server.host;
}

std::string client_directory(const std::string& name) {
  return "clients/" + name;
}

std::string server_line(const Server& server) {
  // `reconfig -add` requires a client port. Other lines omit it, because older Java clients cannot parse
  // ";;".
  const std::string ports = server.is_initial ? "" : fmt::format(";;{}", kSecureClientPort);
  return fmt::format("server.{}={}:2888:3888{}{}", server.id, bracketed_host(server.host),
                     server.role == Role::observer ? ":observer" : "", ports);
}

std::string client_address(const Server& server) {
  return join_host_port(server.host, kSecureClientPort);
}

}  // namespace paddock::client::init
