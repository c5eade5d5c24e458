// import: fills an empty data directory with an exact copy of the tree of any ZooKeeper-compatible server.
#include <algorithm>
#include <string>

#include "client/connection/wire.h"
#include "client/program/offline/file_commands.h"
#include "client/program/offline/source_tree.h"
#include "client/program/offline/stopped_store.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/etcd_paths.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/jute/codec.h"
#include "server/recovery/ownership.h"
#include "server/recovery/restored_state.h"
#include "server/store/directory/seeding.h"
#include "server/store/directory/survey.h"
#include "znode/checkpoint/snapshot_loader.h"

namespace paddock::client::tools {
namespace {

using shell::ExitCode;

constexpr shell::FlagSpec kAllowExhaustedFlag{"--allow-exhausted", "",
                                              "import nodes whose sequence counters may exceed 2^31"};

class TreeImport {
 public:
  TreeImport(shell::Shell& shell, const shell::Arguments& arguments)
      : shell_(shell),
        arguments_(arguments),
        place_(store::locate_dirs(arguments.text(shell::kDataDirFlag.name),
                                  arguments.text(shell::kLogDirFlag.name))) {}

  ExitCode run() {
    if (place_.data_dir.empty()) return shell_.wrong_usage("import: give the empty dataDir with --data-dir");
    if (!shell_.options().servers_given || shell_.options().has_default_servers)
      return shell_.wrong_usage("import: name the source with -s HOST:PORT");
    if (!shell::chroot_of(shell_).empty())
      return shell_.wrong_usage(
          "import: -s has a chroot, but the import copies the whole tree; use -s HOST:PORT/");
    recovery::keep_owners(place_);
    if (const Status vacant = store::expect_seedable(store::posix_env(), place_); !vacant)
      return refuse(vacant.fault());
    ExitCode code = shell_.ensure_session();
    if (code == ExitCode::ok) code = shell_.log_in(arguments_);
    if (code == ExitCode::ok) code = read_source_tree(shell_, source_);
    if (code != ExitCode::ok) return code;
    if (const Status loaded = load(); !loaded) return refuse(loaded.fault());
    const auto context = context_for_seeding(place_, state_);
    if (!context) return refuse(context.fault());
    if (const auto prepared = recovery::prepare_restore(state_, {source_.last_zxid}, {}, context->now);
        !prepared)
      return refuse(prepared.fault());
    if (shell::interrupt::requested()) return shell_.interrupted();
    const Status seeded = recovery::seed_server(*context, place_, state_);
    give_to_owner(place_, place_.store());
    if (!seeded)
      return shell_.fail(ExitCode::refused,
                         seeded.fault().message + ". The import is incomplete, and can be repeated");
    report();
    return ExitCode::ok;
  }

 private:
  ExitCode refuse(const Fault& fault) {
    return shell_.fail(ExitCode::refused, fault.message + ". Nothing was changed");
  }

  // Frees the source's nodes as it goes, so that the data is in memory only once.
  Status load() {
    znode::SnapshotLoader loader(state_);
    for (const std::vector<OwnedAcl>& acl : source_.nodes.acls())
      loader.acl(source_.nodes.number_of(acl), wire::to_records(acl));
    const tree::Error error = source_.nodes.drain([&](tree::Node&& node) {
      if (node.is_ephemeral()) ++ephemerals_;
      const Status added = node.is_ephemeral() ? ok_status() : add(node, loader);
      return added ? tree::Error() : tree::failure(added.fault().message);
    });
    if (error) return Fault{error->message};
    for (const char* const path : {"/zookeeper", "/zookeeper/quota"}) {
      if (state_.tree().find(path) != znode::kNoNode) continue;
      if (Status added = loader.node(path, "", kOpenAclId, {}); !added) return added;
    }
    return loader.finish(source_.last_zxid);
  }

  Status add(const tree::Node& node, znode::SnapshotLoader& loader) {
    const std::string_view path = node.path;
    const Stat& stat = node.stat;
    const int64_t counter = shell::sequence_counter(stat, source_.rule);
    if (counter > INT32_MAX) {
      const std::string problem =
          fmt::format("The sequence counter of {} may exceed 2^31, where Paddock's end", path);
      if (!arguments_.has(kAllowExhaustedFlag.name))
        return make_fault("{}. If it gets no sequential children, add {}", problem, kAllowExhaustedFlag.name);
      shell_.complain(problem);
    }
    ++nodes_;
    largest_bytes_ = std::max(largest_bytes_, path.size() + node.bytes().size());
    return loader.node(path == "/" ? std::string_view() : path,
                       node.data ? jute::Buffer(node.bytes()) : jute::Buffer(),
                       node.acl.empty() ? kOpenAclId : source_.nodes.number_of(node.acl),
                       {.czxid = stat.czxid,
                        .mzxid = stat.mzxid,
                        .ctime = stat.ctime,
                        .mtime = stat.mtime,
                        .version = stat.version,
                        .cversion = static_cast<int32_t>(std::min<int64_t>(counter, INT32_MAX)),
                        .aversion = stat.aversion,
                        .ephemeral_owner = stat.ephemeral_owner == kContainerOwner ? kContainerOwner : 0,
                        .pzxid = stat.pzxid});
  }

  void report() {
    const bool is_exact = source_.rule == shell::CounterRule::zookeeper;
    if (!is_exact)
      shell_.complain("The source does not reveal its sequence counters, so they continue at an upper bound");
    if (ephemerals_ > 0) {
      shell_.complain(
          fmt::format("Ephemeral nodes that are left out: {}. Their clients may still be running, and "
                      "what they write from now on is not imported",
                      ephemerals_));
    }
    if (largest_bytes_ > shell::kDefaultMaxData)
      shell_.complain(
          fmt::format("A node has {} bytes. Set jute.maxbuffer above that on all servers", largest_bytes_));
    if (is_exact) shell_.complain("Containers and nodes with a TTL, if there are any, are now persistent");
    if (is_exact) shell::note_walk_lacks_etcd(shell_, "/");
    const int64_t zxid = state_.last_applied().value;
    shell_.out().show(fmt::format("Imported {} nodes as of zxid {:#x}; the tree begins at zxid {:#x}", nodes_,
                                  source_.last_zxid.value, zxid),
                      {{"nodes", nodes_},
                       {"ephemerals", ephemerals_},
                       {"exact_counters", is_exact},
                       {"source_zxid", shell::hex_text(source_.last_zxid.value)},
                       {"zxid", shell::hex_text(zxid)}});
    shell_.complain(
        "Start this server, and the other servers with empty data directories: they copy its data");
  }

  shell::Shell& shell_;
  const shell::Arguments& arguments_;
  const store::DataDirs place_;
  SourceTree source_;
  znode::State state_{options_for_any_tree()};
  size_t nodes_ = 0;
  size_t ephemerals_ = 0;
  size_t largest_bytes_ = 0;
};

}  // namespace

shell::Command import_command() {
  return {
      .name = "import",
      .summary = "copy the tree of the server in -s into an empty dataDir, with its versions and counters",
      .flags = {{shell::kDataDirFlag.name, "DIR", "the empty dataDir of a server that is stopped"},
                {shell::kLogDirFlag.name, "DIR", "that server's dataLogDir"},
                kAllowExhaustedFlag,
                shell::kDigestFlag},
      .examples = {"import --data-dir /var/lib/paddock"},
      .paths = 0,
      .needs_session = false,  // the directory is checked first
      .run = [](shell::Shell& shell,
                const shell::Arguments& arguments) { return TreeImport(shell, arguments).run(); },
      .count_advice = "to load a file, use 'cp -r json:FILE PATH' or 'restore --from DIR'",
  };
}

}  // namespace paddock::client::tools
