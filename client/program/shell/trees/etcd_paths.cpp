#include "client/program/shell/trees/etcd_paths.h"

#include <unistd.h>

#include "client/program/shell/trees/zk_past.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr std::string_view kEtcdRoot = "/paddock-etcd";  // as in znode/reserved.h

std::string server_path_of(const Shell& shell, std::string_view path) {
  const std::string chroot = chroot_of(shell);
  return path == "/" && !chroot.empty() ? chroot : chroot + std::string(path);
}

// The prefix of the keys that a user most likely means.
std::string etcd_prefix_of(const Shell& shell, std::string_view path) {
  std::string prefix = server_path_of(shell, path);
  if (is_at_or_below(prefix, kEtcdRoot)) prefix.erase(0, kEtcdRoot.size());
  return prefix.empty() ? "/" : prefix;
}

// No client may read the root of the keyspace. A session with a chroot cannot ask.
bool has_etcd_keyspace(Shell& shell) {
  if (const std::string chroot = chroot_of(shell); !chroot.empty()) return is_at_or_below(chroot, kEtcdRoot);
  return !shell.options().zkcli_paths && shell.zk().get(std::string(kEtcdRoot)).err == ErrorCode::no_auth;
}

std::string etcd_history_advice(const Shell& shell, std::string_view path) {
  return fmt::format(
      "Read their earlier values with 'etcdctl get --rev' or 'etcdctl watch --rev', and undo their changes "
      "with 'paddock etcd restore --prefix {} --at WHEN'",
      etcd_prefix_of(shell, path));
}

}  // namespace

bool is_etcd_path(const Shell& shell, std::string_view path) {
  return path.starts_with('/') && is_at_or_below(server_path_of(shell, path), kEtcdRoot);
}

ExitCode check_history_covers(Shell& shell, std::string_view path) {
  if (!is_etcd_path(shell, path)) return ExitCode::ok;
  return shell.fail(ExitCode::refused,
                    fmt::format("{} stands for etcd's keys, which the change history does not cover. {}",
                                server_path_of(shell, path), etcd_history_advice(shell, path)));
}

std::string etcd_advice(Shell& shell, std::string_view path) {
  if (!is_etcd_path(shell, path) || !has_etcd_keyspace(shell)) return {};
  return fmt::format("etcd's keys are not znodes; use etcdctl, as in 'etcdctl get --prefix {}'",
                     etcd_prefix_of(shell, path));
}

ExitCode check_watchable(Shell& shell, std::string_view path) {
  if (!is_etcd_path(shell, path) || !has_etcd_keyspace(shell)) return ExitCode::ok;
  return shell.fail(ExitCode::refused,
                    fmt::format("{} stands for etcd's keys, which trigger no watch of a znode. Use 'etcdctl "
                                "watch --prefix {}'",
                                server_path_of(shell, path), etcd_prefix_of(shell, path)));
}

void note_history_lacks_etcd(Shell& shell, std::string_view path) {
  if (!has_etcd_keyspace(shell)) return;
  shell.complain("The change history does not cover etcd's keys. " + etcd_history_advice(shell, path));
}

void note_walk_lacks_etcd(Shell& shell, std::string_view root) {
  if (root != "/" || ::isatty(STDERR_FILENO) == 0 || !has_etcd_keyspace(shell)) return;
  shell.complain(
      "etcd's keys are not znodes and are left out; use etcdctl, or 'paddock backup' to save them");
}

}  // namespace paddock::client::shell
