#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "server/etcd/transfer/importer.h"
#include "server/recovery/forced_recovery.h"
#include "server/recovery/online_restore.h"
#include "server/recovery/restored_locks.h"
#include "server/recovery/restored_state.h"
#include "server/store/java/java_snapshot_intake.h"
#include "server/store/java/java_snapshot_stream.h"
#include "tests/sim/operator/actions.h"
#include "tests/sim/operator/directory_files.h"

namespace paddock::sim::actions {
namespace {

using etcd_snapshot::ImportReply;
using etcd_snapshot::ImportRequest;

// Of a command, once the faults have ended.
constexpr int kCalmAttempts = 5;

// The snapshot file of `paddock backup`, from a random member.
class Backup {
 public:
  explicit Backup(Deployment& site) : site_(site), taken_(site.world.scheduler.now()) {
    const znode::State& state = site.server(site.any(site.members)).replica()->state();
    zxid = state.last_applied();
    znodes = znode_items(state);
    keys = etcd_items(state);
    StateImage image;
    image.merge(state.full_delta());
    file_ = store::JavaSnapshotStream().add(encode_stream(image), true);
  }

  std::unique_ptr<znode::State> load() const {
    store::JavaSnapshotIntake intake(znode::Options{}, INT32_MAX);
    const Status read = intake.feed(file_, true);
    require(read.ok(), "H8", "a backup cannot be read: {}", read.ok() ? "" : read.fault().message);
    return intake.take_state();
  }
  int64_t age_ms() const { return site_.world.scheduler.now().ms() - taken_.ms(); }

  Zxid zxid;
  Items znodes;
  Items keys;

 private:
  const Deployment& site_;
  Instant taken_;
  std::string file_;
};

// --- Stopped servers

// With the whole log, as a leader would have it.
std::unique_ptr<znode::State> state_in(const DiskImage& image) {
  auto state = std::make_unique<znode::State>(znode::Options{});
  image.checkpoint.load_into(*state);
  for (const store::Append& entry : image.entries) {
    if (entry.zxid > image.checkpoint.applied) state->apply(*txn::decode_txn(entry.txn.view()));
  }
  return state;
}

// Requires: no server runs.
void expect_contents(Deployment& site, const Items& znodes, const Items& keys) {
  site.znodes.begin_era(znodes);
  site.znodes.confirm_era();
  site.keys.begin_era(keys);
  site.keys.confirm_era();
}

DiskImage complete(DirectoryFiles& files, const DirectoryFiles::Command& command, WallTime now) {
  const Status done = files.run(command, now);
  Result<DiskImage> image = done.ok() ? files.read() : done.fault();
  require(image.ok(), "H8", "a recovery fails on a healthy disk: {}",
          image.ok() ? "" : image.fault().message);
  return std::move(*image);
}

DiskImage seed_directory(Deployment& site, const Backup& backup, int64_t age_ms, WallTime now) {
  const auto state = backup.load();
  require(recovery::prepare_restore(*state, {backup.zxid}, {age_ms}, now).ok(), "H8", "a backup is refused");
  recovery::end_all_locks(*state, etcd::kDefaultLockDelayMs, now);
  const auto command = [&](const recovery::Context& context, const store::DataDirs& place) {
    return recovery::seed_server(context, place, *state);
  };
  DirectoryFiles files(Random(site.random.next()));
  bool has_begun = false;
  for (uint64_t crashes = site.random.below(4); crashes > 0; --crashes) {
    site.note("is interrupted in an offline restore");
    files.interrupt(command, now);
    Result<DiskImage> found = files.read();
    // If a server starts there, the operator takes the restore for complete.
    if (found.ok() && (has_begun || found->last() != Zxid{})) return std::move(*found);
    has_begun = !found.ok();
  }
  return complete(files, command, now);
}

DiskImage recover_directory(Deployment& site, const DiskImage& before, WallTime now) {
  DirectoryFiles files(Random(site.random.next()));
  files.write(before);
  const auto command = [](const recovery::Context& context, const store::DataDirs& place) -> Status {
    const auto revision = recovery::force_recovery(context, place, 0);
    return revision.ok() ? ok_status() : revision.fault();
  };
  for (uint64_t crashes = site.random.below(3); crashes > 0; --crashes) {
    site.note("is interrupted in a forced recovery");
    files.interrupt(command, now);
    // A server that can already form a quorum by itself must be safe to start without another attempt.
    Result<DiskImage> found = files.read();
    if (found.ok() && found->lineage != before.lineage && site.random.one_in(2)) return std::move(*found);
  }
  return complete(files, command, now);
}

// The configuration that --force-new-cluster writes.
void keep_only(Deployment& site, int64_t survivor) {
  site.note("forces a new cluster");
  site.configure({survivor});
  zab::Membership alone = site.server(survivor).files().membership();
  alone.version = Zxid::of(site.disk(survivor).epochs.accepted, 0).value;
  site.server(survivor).files().replace(alone);
}

// --- Running servers

// Repeats a command until it succeeds. The first attempts are to suffer a fault.
void repeat_command(Deployment& site, const std::function<bool(int64_t id, bool has_fault)>& attempt) {
  for (int faults = static_cast<int>(site.random.below(4));; --faults) {
    require(faults > -kCalmAttempts, "H8", "a restore or an import keeps failing in a healthy ensemble");
    site.converge(site.members);
    if (attempt(site.any(site.members), faults > 0)) return;
    site.note("repeats a restore or an import");
    site.wait(1500);
  }
}

// Waits for a request that server `id` has just received. False: the process has ended first.
bool await_request(Deployment& site, int64_t id, bool has_fault, const Deployment::Condition& is_done) {
  const uint64_t life = site.server(id).life();
  // Such a request takes only a few round trips, which clients and faults would seldom hit by chance.
  for (uint64_t steps = site.random.below(8 * site.members.size()); steps > 0 && !is_done(); --steps) {
    site.wait_events(steps % 4 == 0 ? 40 : 6);
    site.prompt_clients();
  }
  if (has_fault) {
    site.strike(id);
    site.wait(1500);
    site.repair();
  }
  site.await([&] { return is_done() || site.server(id).life() != life; }, "a restore or an import hangs");
  return is_done();
}

etcd::Importer& importer_at(Deployment& site, int64_t id) {
  return etcd::importer_of(site.port(id).service());
}

bool restore_tree(Deployment& site, const Backup& backup, bool skips_keys, int64_t id, bool has_fault) {
  auto wanted = backup.load();
  const replica::RestoreOptions options =
      recovery::restore_options({.has_etcd = !skips_keys,
                                 .bump = {backup.age_ms()},
                                 .puts = etcd::BackupPuts::of(*wanted),
                                 .keyspaces = &importer_at(site, id).restore(),
                                 .is_live_partial = site.port(id).host().server().is_restoring,
                                 .clock = [&site, id] { return site.server(id).now().wall; }});
  site.server(id).input([&](replica::TestReplica& replica, Now /*now*/) {
    require(replica.restore(std::move(wanted), backup.zxid, options), "H8",
            "an earlier restore has not ended");
  });
  std::optional<replica::Restored> outcome;
  const auto is_done = [&] {
    if (!outcome) outcome = site.server(id).take_restored();
    return outcome.has_value();
  };
  if (!site.random.one_in(4))
    site.run_until([&] { return is_done() || site.port(id).host().server().is_restoring; }, 1000);
  // A client seldom reconnects and reads within the few round trips for which the tree is a mix.
  if (Server& server = site.server(id); server.up()) {
    const replica::ServerStatus status = server.replica()->status(server.now());
    require(!status.restoring || !status.serving, "H6", "s{} admits clients during a restore", id);
  }
  return await_request(site, id, has_fault, is_done) && outcome->fault.empty();
}

bool restore_keys(Deployment& site, const Backup& backup, int64_t id, bool has_fault) {
  const auto state = backup.load();
  require(etcd::verify_keyspace(*state).ok(), "H8", "the keyspace of a backup is refused");
  std::optional<bool> is_restored;
  site.server(id).input([&](replica::TestReplica& /*replica*/, Now /*now*/) {
    importer_at(site, id).restore().begin(
        *state, {backup.age_ms()}, [&](const Result<int64_t>& revision) { is_restored = revision.ok(); });
  });
  return await_request(site, id, has_fault, [&] { return is_restored.has_value(); }) && *is_restored;
}

// The steps of `paddock etcd import`, with one key in each batch.
class Import {
 public:
  explicit Import(Deployment& site) : site_(site) {
    manifest_.revision = site.random.one_in(2) ? 1 : 100'000;
    for (uint64_t left = 2 + site.random.below(3); left > 0; --left) {
      const std::string key = std::to_string(*items_.insert(site.keys.new_item()).first);
      const int64_t revision = ++manifest_.revision;
      const std::string& bytes =
          values_.emplace_back(etcd::encode(etcd::KeyValue{key, revision, revision, 1}));
      records_.push_back({etcd_snapshot::Record::put, revision, 0, bytes});
      ++manifest_.records;
    }
  }

  const Items& items() const { return items_; }

  bool attempt(int64_t server, bool has_fault) {
    const bool is_empty = send(server, {ImportRequest::status, 0, manifest_}, false);
    // The response to an earlier commit may have been lost.
    if (!is_empty) return ids_.contains(last_import_);
    const int64_t id = *ids_.insert(static_cast<int64_t>(site_.random.next() >> 1)).first;
    std::vector<ImportRequest> steps{{ImportRequest::begin, id, manifest_}};
    for (const etcd_snapshot::Record& record : records_)
      steps.push_back({ImportRequest::add, id, {}, {record}});
    steps.push_back({ImportRequest::commit, id, manifest_});
    const ImportRequest* faulty = has_fault ? &steps[site_.random.below(steps.size())] : nullptr;
    return std::ranges::all_of(
        steps, [&](const ImportRequest& step) { return send(server, step, &step == faulty); });
  }

 private:
  bool send(int64_t server, const ImportRequest& request, bool has_fault) {
    std::optional<bool> is_ok;
    site_.server(server).input([&](replica::TestReplica& /*replica*/, Now /*now*/) {
      importer_at(site_, server).execute(request, [&](const ImportReply& reply) {
        site_.world.tell("step {} of the import returns {} {}", request.step, reply.outcome,
                         reply.message.view());
        is_ok = reply.outcome == ImportReply::ok;
        last_import_ = reply.last_import;
      });
    });
    return await_request(site_, server, has_fault, [&] { return is_ok.has_value(); }) && *is_ok;
  }

  Deployment& site_;
  Items items_;
  etcd_snapshot::Manifest manifest_;
  std::deque<std::string> values_;
  std::vector<etcd_snapshot::Record> records_;
  std::set<int64_t> ids_;
  int64_t last_import_ = 0;
};

void delete_all_keys(Deployment& site) {
  const auto is_idle = [&](int64_t id) { return site.port(id).host().pending_bytes() == 0; };
  site.await([&] { return std::ranges::all_of(site.members, is_idle); }, "a write does not end");
  // A cancelled put may still be on its way to the leader. A linearizable read follows it on the same link.
  for (const int64_t id : site.members) {
    const etcd::RangeRequest request{.key = etcd::kZeroByte, .range_end = etcd::kZeroByte};
    const auto& call = site.port(id).open(etcd::Method::range, etcd::encode(request));
    site.await([&] { return call.is_over; }, "a read does not end");
  }
  site.keys.begin_era({});
  repeat_command(site, [&](int64_t id, bool /*has_fault*/) {
    const auto& call = site.port(id).open(
        etcd::Method::delete_range, etcd::encode(etcd::DeleteRangeRequest{etcd::kZeroByte, etcd::kZeroByte}));
    site.await([&] { return call.is_over; }, "a deletion does not end");
    return call.code == etcd::GrpcCode::ok;
  });
  site.keys.confirm_era();
}

}  // namespace

void force_recovery(Deployment& site) {
  site.note("forces recovery from a survivor");
  const int64_t survivor = site.any(site.members);
  Server& server = site.server(survivor);
  // The others go on, possibly in later epochs.
  site.random.one_in(2) ? site.isolate(survivor) : site.stop(survivor);
  site.wait(3000);
  // The recovery and its first leader use two epochs, so only further ones show whether it skips more.
  for (uint64_t elections = site.random.below(4); elections > 0; --elections) {
    for (const int64_t id : site.members_except(survivor)) site.stop(id);
    for (const int64_t id : site.members_except(survivor)) site.start(id);
    site.wait(3000);
  }
  site.stop_all();
  std::optional<std::pair<int64_t, Directory>> newer;
  for (const int64_t id : site.members_except(survivor)) {
    const Zxid committed = std::min(site.disk(id).commit_point, site.disk(id).last());
    if (committed > site.disk(survivor).last() && committed.counter() > 0)
      newer.emplace(id, site.history.directory_of(site.server(id)));
    site.mount(id);
  }
  const auto state = state_in(site.disk(survivor));
  expect_contents(site, znode_items(*state), etcd_items(*state));

  site.history.mount_recovered(server, recover_directory(site, site.disk(survivor), server.now().wall));
  if (site.has_member_api) keep_only(site, survivor);
  site.settle();
  if (!newer || site.has_member_api || site.random.one_in(2)) return;
  site.note("finds a lost disk after a forced recovery");
  expect_quarantine(site, newer->first, std::move(newer->second));
}

void restore_offline(Deployment& site) {
  constexpr int64_t kOutageMs = 600'000;  // only adds to the age of the backup
  const Backup backup(site);
  site.trouble();
  const int64_t losses = site.random.one_in(3) ? 2 : 1;
  for (int64_t loss = 1; loss <= losses; ++loss) {
    site.note(loss == 1 ? "restores a backup offline" : "restores the same backup after a second loss");
    site.wait(1500);
    site.stop_all();
    for (const int64_t id : site.members) site.mount(id);
    expect_contents(site, backup.znodes, backup.keys);
    Server& server = site.server(site.any(site.members));
    site.history.mount_restored(
        server, seed_directory(site, backup, backup.age_ms() + (loss - 1) * kOutageMs, server.now().wall));
    site.settle();
  }
}

void restore_online(Deployment& site) {
  const Backup backup(site);
  // After an import the backup has keys that the ensemble lacks. After a recovery its revision is far lower.
  const uint64_t meanwhile = site.random.below(6);
  if (meanwhile == 0) import_keys(site);
  if (meanwhile == 1) force_recovery(site);
  // A restore must not bring back the members of the backup.
  if (meanwhile > 1 && site.has_member_api) meanwhile % 2 == 0 ? add_members(site) : remove_member(site);
  site.settle();
  const bool has_znodes = !site.has_etcd || !site.random.one_in(3);
  const bool has_keys = !has_znodes || !site.random.one_in(3);
  site.note(!has_keys    ? "restores the znodes"
            : has_znodes ? "restores the whole tree"
                         : "restores etcd's keyspace");
  if (has_znodes) site.znodes.begin_era(backup.znodes);
  if (has_keys) site.keys.begin_era(backup.keys);
  repeat_command(site, [&](int64_t id, bool has_fault) {
    return has_znodes ? restore_tree(site, backup, !has_keys, id, has_fault)
                      : restore_keys(site, backup, id, has_fault);
  });
  if (has_znodes) site.znodes.confirm_era();
  if (has_keys) site.keys.confirm_era();
  site.settle();
}

void import_keys(Deployment& site) {
  if (!site.has_etcd) return;
  site.note("imports an etcd snapshot");
  site.set_load(Deployment::Load::reads);
  delete_all_keys(site);
  Import command(site);
  site.keys.begin_era(command.items());
  repeat_command(site, [&](int64_t id, bool has_fault) { return command.attempt(id, has_fault); });
  site.keys.confirm_era();
  site.set_load(Deployment::Load::all);
  site.settle();
}

}  // namespace paddock::sim::actions
