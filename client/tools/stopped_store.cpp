#include "client/tools/stopped_store.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <random>
#include <tuple>
#include <vector>

#include "client/shell/trees/zk_past.h"
#include "protocol/txn/txn.h"
#include "server/etcd/transfer/restored_header.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/lineage_file.h"
#include "server/store/store_opening.h"
#include "znode/reserved.h"

namespace paddock::client::tools {
namespace {

// Applies the whole log, as a leader would. Returns the last zxid that came from a leader: an interrupted
// attempt may have added transactions in epochs that never became current.
Result<Zxid> apply_whole_log(const store::Recovered& recovered, znode::State& state) {
  Zxid last = recovered.checkpoint;
  for (const store::Append& record : recovered.tail) {
    const auto txn = txn::decode_txn(record.txn.view());
    if (!txn.ok()) return txn.fault();
    state.apply(*txn);
    const bool is_from_attempt = record.zxid.epoch() > recovered.epochs.current &&
                                 record.zxid.counter() == 1 && txn->header.session_id == 0;
    if (!is_from_attempt) last = record.zxid;
  }
  return last;
}

// The transaction is marked as committed last. Until its epoch is current, a leader may still truncate it.
Status commit_in_lone_epoch(store::OpenedStore& opened, const store::Append& record, Zxid last) {
  store::Env& env = store::posix_env();
  const store::Recovered& recovered = opened.recovered;
  const std::string& directory = opened.directories.data;
  const uint32_t epoch = record.zxid.epoch();
  const std::string lineage =
      encode_lineage(lone_lineage(zab::decode_lineage(recovered.lineage), epoch, last));
  Status done = store::write_epochs(env, directory, {epoch, recovered.epochs.current});
  if (done.ok())
    done = opened.wal->append_group(std::array{record}, {recovered.commit_point}, opened.noted_checkpoint);
  if (done.ok()) done = store::note_lineage(env, directory, {{}, {epoch, epoch}, lineage});
  if (done.ok()) done = store::write_epochs(env, directory, {epoch, epoch});
  return done.ok() ? opened.wal->append_group({}, {record.zxid}, opened.noted_checkpoint) : done;
}

}  // namespace

znode::Options options_for_any_tree() {
  znode::Options options;
  options.extended_types = true;
  return options;
}

zab::Lineage lone_lineage(const zab::Lineage& lineage, uint32_t epoch, Zxid last) {
  std::random_device device;
  const uint64_t token = std::uniform_int_distribution<uint64_t>(1, UINT64_MAX)(device);
  zab::Lineage next = lineage.followed_by({epoch, token, last}, last.epoch(), {});
  next.owner.reset();
  return next;
}

std::string header_txn(const znode::State& state, const etcd::Header& header, Zxid zxid) {
  const std::string data = etcd::encode_header(header);
  const auto encode = [&](OpCode type, const txn::TxnBody& body) {
    return txn::encode_txn({{0, 0, zxid.value, shell::clock_ms(), static_cast<int32_t>(type)}, body, {}});
  };
  const znode::NodeIndex root = state.tree().find(znode::kReservedRoot);
  if (root == znode::kNoNode)
    return encode(OpCode::create, txn::CreateTxn{znode::kReservedRoot, data, znode::reserved_acl()});
  return encode(OpCode::set_data,
                txn::SetDataTxn{znode::kReservedRoot, data, state.tree().persisted(root).version});
}

Result<std::optional<int64_t>> raise_stored_revision(const ServerPlace& place, const std::string& name,
                                                     int64_t seen, int64_t extra) {
  store::StoreOptions options;
  options.data_dir = place.data_dir;
  std::error_code unknown;
  if (!std::filesystem::equivalent(place.log_dir, place.data_dir, unknown))
    options.data_log_dir = place.log_dir;
  znode::State state(options_for_any_tree());
  auto opened = store::open_store(store::posix_env(), options, state, store::OpenFor::exporting, name);
  if (!opened.ok()) return opened.fault();
  const auto last = apply_whole_log(opened->recovered, state);
  if (!last.ok()) return last.fault();
  const auto header = etcd::recovered_header(state, seen, {.extra = extra});
  if (!header.ok()) return header.fault();
  if (!*header) return std::optional<int64_t>();

  const uint32_t newest = std::max(opened->recovered.epochs.accepted, opened->recovered.last_logged.epoch());
  const Zxid zxid = Zxid::of(newest + kSkippedEpochs, 1);
  const store::Append record{{}, zxid, Bytes(header_txn(state, **header, zxid))};
  if (const Status done = commit_in_lone_epoch(*opened, record, *last); !done.ok()) return done.fault();
  return std::optional((*header)->revision_floor);
}

void give_to_owner(const ServerPlace& place, const std::string& name) {
  namespace fs = std::filesystem;
  struct stat owner {};
  if (geteuid() != 0 || stat(place.data_dir.c_str(), &owner) != 0 || owner.st_uid == 0) return;
  const auto give = [&](const fs::path& path) {
    std::ignore = lchown(path.c_str(), owner.st_uid, owner.st_gid);
  };
  std::vector<fs::path> tops = {fs::path(place.data_dir) / name, fs::path(place.data_dir) / "version-2"};
  if (!place.log_dir.empty()) tops.push_back(fs::path(place.log_dir) / name);
  for (const fs::path& top : tops) {
    std::error_code error;
    if (fs::is_symlink(top, error)) continue;
    give(top);
    for (fs::recursive_directory_iterator entry(top, error), end; !error && entry != end;
         entry.increment(error)) {
      give(entry->path());
    }
  }
}

}  // namespace paddock::client::tools
