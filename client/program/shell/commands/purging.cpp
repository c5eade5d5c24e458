#include "client/program/shell/commands/purging.h"

#include <memory>
#include <utility>
#include <vector>

#include "client/program/shell/commands/versions.h"
#include "client/program/shell/ensemble/ensemble.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

struct ServerPurge {
  ExitCode code = ExitCode::ok;
  std::string error = {};
  bool has_history = true;
  int64_t values = 0;
  int64_t versions = 0;
};

ServerPurge failed_purge(ErrorCode err) {
  switch (err) {
    case ErrorCode::no_auth:
      return {ExitCode::not_permitted,
              "permission denied: you need ADMIN on the node, and on each deleted node that had its path"};
    case ErrorCode::bad_arguments:
      return {ExitCode::refused, "the path is invalid, or the server's version cannot purge"};
    case ErrorCode::system_error:
      return {ExitCode::refused, "it could not rewrite its files, or is too busy; see its log"};
    case ErrorCode::unimplemented:  // Apache ZooKeeper
      return {ExitCode::ok, {}, false};
    default:
      return {exit_code_of(err), std::string(name_of(err))};
  }
}

// `logins`: the schemes and credentials to present.
ServerPurge purge_on(Connection& server, const std::vector<Connection::Login>& logins,
                     const std::vector<std::string>& paths, const std::string& chroot) {
  if (const Status connected = server.wait_connected(); !connected)
    return {server.why_unconnected(), connected.fault().message};
  for (const auto& [scheme, data] : logins) {
    if (const auto added = server.add_auth(scheme, data); !added) return failed_purge(added.err);
  }
  // A follower must first apply the change that replaced the secret.
  const auto synced =
      server.call<Nothing>([](Client& client, Callback<Nothing> done) { client.sync("/", std::move(done)); });
  if (!synced) return failed_purge(synced.err);
  ServerPurge result;
  PastQuery query;
  query.task = PastTask::purge;
  query.chroot = chroot;
  for (size_t first = 0; first < paths.size(); first += query.paths.size()) {
    query.paths = paths_at_once(paths, first);
    const auto view = server.call<PastView>([query](Client& client, Callback<PastView> done) {
      client::ask_past(client, query, std::move(done));
    });
    if (!view) return failed_purge(view.err);
    result.has_history = view.value.reach != PastReach::not_kept;
    result.values += view.value.details.purged_values;
    result.versions += view.value.details.known_versions;
  }
  return result;
}

void show_purge(Shell& shell, const std::string& server, const ServerPurge& result) {
  if (result.code != ExitCode::ok) {
    shell.out().row(fmt::format("{}: NOT purged: {}", server, result.error),
                    {{"server", server}, {"error", result.error}});
  } else {
    shell.out().row(result.has_history ? fmt::format("{}: purged {} value{}", server, result.values,
                                                     result.values == 1 ? "" : "s")
                                       : server + ": keeps no change history",
                    {{"server", server}, {"purged", result.values}});
  }
}

}  // namespace

ExitCode purge_history(Shell& shell, const Arguments& arguments, const std::string& path) {
  std::vector<std::string> paths = {path};
  if (arguments.has(kBelowFlag.name)) {
    if (const ExitCode code = known_paths(shell, path, paths); code != ExitCode::ok) return code;
  }
  // All connect at once, so that unreachable servers cost one timeout together. A drained server is purged
  // too.
  ConnectionOptions options = shell.options().connection;
  options.is_operator = true;
  std::vector<std::unique_ptr<Connection>> servers;
  const ServerList list = locate_servers(shell);
  servers.reserve(list.addresses.size());
  for (const HostPort& server : list.addresses)
    servers.push_back(
        std::make_unique<Connection>(ConnectString{{server}, ""}, options, [](const Event&) {}));

  ExitCode code = ExitCode::ok;
  std::string failed;
  int64_t versions = 0;
  for (const auto& server : servers) {
    const ServerPurge result = purge_on(*server, shell.zk().logins(), paths, chroot_of(shell));
    if (interrupt::requested()) return shell.interrupted();
    show_purge(shell, server->servers(), result);
    versions += result.versions;
    if (result.code == ExitCode::ok) continue;
    code = result.code;
    failed += (failed.empty() ? "" : ", ") + server->servers();
  }
  for (const std::string& id : list.unlocated) {
    code = ExitCode::unreachable;
    show_purge(shell, "server." + id, {code, "the configuration has no client port for it; name it in -s"});
    failed += (failed.empty() ? "server." : ", server.") + id;
  }
  shell.out().flush();
  const Outcome<Stat> live = shell.zk().exists(path);
  if (code == ExitCode::ok && versions == 0 && live.err == ErrorCode::no_node)
    return shell.fail(ExitCode::refused, "No server has an earlier value of " + path);
  if (live && live.value.data_length > 0) {
    shell.complain(fmt::format(
        "{} still has its current value. If that is the secret, change or delete the node and purge again.",
        path));
  }
  shell.complain(
      "The values remain in each server's transaction log and snapshots until those are replaced, and in "
      "every backup taken while they were current. Treat a secret as exposed, and change it.");
  if (code == ExitCode::ok) return code;
  const std::string advice =
      code == ExitCode::not_permitted ? shell.isolation_advice().for_purge(shell, path) : "";
  if (!advice.empty()) return shell.fail(code, fmt::format("Not purged on {}: {}", failed, advice));
  return shell.fail(code,
                    fmt::format("Not purged on {}: run the command again when that is resolved", failed));
}

}  // namespace paddock::client::shell
