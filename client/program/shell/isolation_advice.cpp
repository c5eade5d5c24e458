#include "client/program/shell/isolation_advice.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/program/shell/ensemble/four_letter.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

std::string top_level_node(const Shell& shell, std::string_view path) {
  const std::string whole = chroot_of(shell) + std::string(path);
  const std::string top = whole.substr(0, whole.find('/', 1));
  return top == "/zookeeper" ? "/" : top;
}

bool admits_everybody(Shell& shell, const std::string& path) {
  using NodeAcl = std::pair<std::vector<OwnedAcl>, Stat>;
  const auto node = shell.zk().call<NodeAcl>(
      [path](Client& client, Callback<NodeAcl> done) { client.get_acl(path, std::move(done)); });
  const auto is_open = [](const OwnedAcl& entry) {
    return entry.scheme == "world" && (entry.perms & kPermRead) != 0 &&
           (entry.perms & (kPermCreate | kPermWrite | kPermDelete)) != 0;
  };
  return node && std::ranges::any_of(node.value.first, is_open);
}

}  // namespace

bool are_of_reader(const std::vector<Identity>& identities) {
  return std::ranges::count(identities, "reader", &Identity::scheme) > 0 &&
         std::ranges::count(identities, "super", &Identity::scheme) == 0;
}

std::optional<reports::IsolationReport> isolation_of(Connection& zk, const MakeTransport& transport,
                                                     int64_t timeout_ms) {
  const auto server = zk.call<HostPort>([](Client& client, const Callback<HostPort>& done) {
    done({ErrorCode::ok, client.server()});
  });
  if (!server) return std::nullopt;
  const auto found = fetch_reports({server.value}, transport, timeout_ms);
  if (found.empty() || !found.front().is_serving() || !found.front().port_error.empty()) return std::nullopt;
  return found.front().ports.isolation;
}

const reports::IsolationReport& IsolationAdvice::settings(Shell& shell) {
  constexpr int64_t kTimeoutMs = 1000;  // a dead server must not delay the error message for long
  if (settings_ && servers_ == shell.options().servers) return *settings_;
  servers_ = shell.options().servers;
  return settings_.emplace(isolation_of(shell.zk(), shell.options().connection.transport, kTimeoutMs)
                               .value_or(reports::IsolationReport()));
}

// ZooKeeper before 3.7 closes the connection at a whoAmI, so only a server with readers gets one.
bool IsolationAdvice::is_reader(Shell& shell) {
  if (!shell.options().connection.transport || settings(shell).readers == 0) return false;
  const auto own = shell.zk().call<std::vector<Identity>>(
      [](Client& client, Callback<std::vector<Identity>> done) { client.who_am_i(std::move(done)); });
  return are_of_reader(own.value);
}

std::string IsolationAdvice::for_path(Shell& shell, std::string_view path) {
  if (is_reader(shell)) return kReaderAdvice;
  if (!path.starts_with('/')) return {};
  const std::string chroot = chroot_of(shell);
  const std::string gate = top_level_node(shell, path);
  const bool is_gate =
      (path == "/" ? chroot : chroot + std::string(path)) == gate || (path == "/" && chroot.empty());
  if (is_gate || (chroot.empty() && admits_everybody(shell, gate)) || !settings(shell).is_on) return {};
  // A read of the gate would not show which ACL has refused, because the gate may refuse only writes.
  return fmt::format(
      "with isolation, the ACL of {} must admit you too; an administrator can change it; also check the ACL "
      "of the node or its parent",
      gate);
}

std::string IsolationAdvice::for_history(Shell& shell, std::string_view path) {
  if (!settings(shell).is_on) return {};
  if (path == "/" && chroot_of(shell).empty())
    return "with isolation, the history of all nodes needs a super user or a reader; name your own subtree";
  return fmt::format("with isolation, {} must exist and let you read; otherwise ask an administrator",
                     top_level_node(shell, path));
}

std::string IsolationAdvice::for_purge(Shell& shell, std::string_view path) {
  if (is_reader(shell)) return kReaderAdvice;
  if (!settings(shell).is_on) return {};
  return fmt::format(
      "with isolation, {} must let you write, and only an administrator can purge that node itself; name a "
      "node below it, or ask an administrator",
      top_level_node(shell, path));
}

std::string IsolationAdvice::for_quota(Shell& shell) {
  if (!settings(shell).is_on) return {};
  return "with isolation, a change of a quota needs the permission to change /; ask an administrator";
}

}  // namespace paddock::client::shell
