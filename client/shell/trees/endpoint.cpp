#include "client/shell/trees/endpoint.h"

#include "client/shell/trees/directory_tree.h"
#include "client/shell/trees/etcd_paths.h"
#include "client/shell/trees/json_tree.h"
#include "client/shell/trees/snapshot_source.h"
#include "client/shell/trees/zk_tree.h"

namespace paddock::client::shell {

ExitCode check_places(Shell& shell, const Arguments& arguments, PathUse use) {
  for (const Word& word : arguments.words()) {
    const ExitCode code = Place::is_path(word.text) ? shell.check_path(word.text, use) : ExitCode::ok;
    if (code != ExitCode::ok) return code;
  }
  return ExitCode::ok;
}

ExitCode Endpoint::open() {
  if (place_.kind != Place::Kind::elsewhere) return ExitCode::ok;
  const auto servers = parse_connect_string(place_.servers);
  if (!servers) return shell_.wrong_usage(servers.fault().message);
  const auto target = shell_.target_for(servers->hosts);
  if (!target) return shell_.wrong_usage(target.fault().message);
  elsewhere_.emplace(*servers, target->connection, [](const Event&) {});
  const auto connected = elsewhere_->wait_connected_or_diagnose();
  return connected ? ExitCode::ok : shell_.fail(elsewhere_->why_unconnected(), connected.fault().message);
}

ExitCode Endpoint::probe_counters() {
  const auto traits = probe_server(connection());
  counters_ = traits.value.rule;
  return traits ? ExitCode::ok : shell_.refuse(traits.err, place_.path);
}

Seat Endpoint::seat() {
  if (elsewhere_) return {*elsewhere_, "", place_.path};
  const auto servers = parse_connect_string(shell_.options().servers);
  return {shell_.zk(), servers ? servers->chroot : "", place_.path};
}

std::unique_ptr<TreeSource> Endpoint::source(bool recursive, bool acl, JsonTreeRules rules) {
  rules.max_data = shell_.options().max_data;
  switch (place_.kind) {
    case Place::Kind::json:
      return std::make_unique<JsonSource>(shell_, place_.path, std::move(rules));
    case Place::Kind::directory:
      return std::make_unique<DirectorySource>(shell_, place_.path, acl);
    case Place::Kind::snapshot:
      return std::make_unique<SnapshotSource>(shell_, place_.path, acl);
    default:
      if (recursive && !elsewhere_) note_walk_lacks_etcd(shell_, place_.path);
      return std::make_unique<ZkSource>(shell_, connection(), place_.path,
                                        ZkTreeOptions{recursive, acl, counters_});
  }
}

std::unique_ptr<TreeSink> Endpoint::sink(const SinkOptions& options) {
  switch (place_.kind) {
    case Place::Kind::json:
      return std::make_unique<JsonSink>(shell_, place_.path);
    case Place::Kind::directory:
      return std::make_unique<DirectorySink>(
          shell_, place_.path, DirectorySinkOptions{options.overwrite, options.delete_rest, options.acl});
    default:
      return std::make_unique<ZkSink>(shell_, connection(), place_.path,
                                      ZkSinkOptions{options.overwrite, options.delete_rest, options.acl});
  }
}

}  // namespace paddock::client::shell
