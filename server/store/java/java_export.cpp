// The formats are those of java_snapshot.cpp and java_log.cpp.
#include "server/store/java/java_export.h"

#include <zlib.h>

#include <algorithm>
#include <filesystem>
#include <span>
#include <utility>
#include <vector>

#include "protocol/jute/writer.h"
#include "protocol/txn/txn.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/format_file.h"
#include "server/store/java/java_export_note.h"
#include "server/store/java/java_guard.h"
#include "server/store/java/java_log.h"
#include "server/store/java/java_snapshot.h"
#include "server/store/snapshot/state_stream.h"
#include "server/store/store_opening.h"

namespace paddock::store {
namespace {

constexpr int32_t kFileVersion = 2;
constexpr int64_t kSnapshotDatabase = -1;
constexpr uint8_t kEndMarker = 'B';

uLong adler32_of(uLong adler, std::string_view bytes) {
  return adler32_z(adler, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
}

// A file written from its beginning to its end.
class Output {
 public:
  static Result<Output> create(Env& env, const std::string& path) {
    auto file = env.open(path, Env::Open::create_new);
    if (!file.ok()) return file.fault();
    return Output(std::move(*file));
  }
  Status write(std::string_view bytes) {
    if (Status done = file_->write_at(offset_, bytes); !done.ok()) return done;
    offset_ += bytes.size();
    adler_ = adler32_of(adler_, bytes);
    return ok_status();
  }
  Status sync() { return file_->sync_data(); }
  // Of all that was written.
  int64_t adler() const { return static_cast<int64_t>(adler_); }

 private:
  explicit Output(std::unique_ptr<File> file) : file_(std::move(file)) {}
  std::unique_ptr<File> file_;
  uint64_t offset_ = 0;
  uLong adler_ = adler32(0, nullptr, 0);
};

Status write_seal(Output& file) {
  std::string seal;
  jute::Writer writer(seal);
  writer.write_long(file.adler());
  writer.write_buffer(quorum::kSnapshotEnd);
  return file.write(seal);
}

Status write_snapshot(Env& env, const std::string& directory, const znode::State& state) {
  const std::string path = fmt::format("{}/snapshot.{:x}", directory, state.last_applied().value);
  const std::string unfinished = directory + "/unfinished";
  auto file = Output::create(env, unfinished);
  if (!file.ok()) return file.fault();
  std::string head;
  jute::Writer head_writer(head);
  head_writer.write_int(kJavaSnapshotMagic);
  head_writer.write_int(kFileVersion);
  head_writer.write_long(kSnapshotDatabase);
  if (Status done = file->write(head); !done.ok()) return done;
  const Status streamed = stream_state(state, quorum::SnapshotClosing::nothing,
                                       [&](std::string_view piece) { return file->write(piece); });
  if (!streamed.ok()) return streamed;
  if (Status done = write_seal(*file); !done.ok()) return done;
  std::string digest;
  jute::Writer digest_writer(digest);
  digest_writer.write_long(state.last_applied().value);
  digest_writer.write_int(txn::kDigestVersion);
  digest_writer.write_long(static_cast<int64_t>(state.tree().digest()));
  if (Status done = file->write(digest); !done.ok()) return done;
  if (Status done = write_seal(*file); !done.ok()) return done;
  if (Status done = file->sync(); !done.ok()) return done;
  if (Status done = env.rename(unfinished, path); !done.ok()) return done;
  return env.sync_directory(directory);
}

bool is_same_directory(const std::string& one, const std::string& other) {
  const auto normal = [](const std::string& path) {
    return std::filesystem::path(path + "/").lexically_normal();
  };
  std::error_code unknown;
  return normal(one) == normal(other) || std::filesystem::equivalent(one, other, unknown);
}

Status write_log(Env& env, const std::string& directory, std::span<const Append> records) {
  if (records.empty()) return ok_status();
  if (Status done = env.make_directories(directory); !done.ok()) return done;
  auto file = Output::create(env, fmt::format("{}/log.{:x}", directory, records.front().zxid.value));
  if (!file.ok()) return file.fault();
  std::string bytes;
  jute::Writer writer(bytes);
  writer.write_int(kJavaLogMagic);
  writer.write_int(kFileVersion);
  writer.write_long(0);
  for (const Append& record : records) {
    writer.write_long(static_cast<int64_t>(adler32_of(adler32(0, nullptr, 0), record.txn.view())));
    writer.write_buffer(record.txn.view());
    writer.write_byte(kEndMarker);
    if (Status done = file->write(std::exchange(bytes, {})); !done.ok()) return done;
  }
  if (Status done = file->sync(); !done.ok()) return done;
  return env.sync_directory(directory);
}

Status write_epoch_files(Env& env, const std::string& directory, const Epochs& epochs) {
  Status done = write_whole_file(env, directory, "acceptedEpoch", std::to_string(epochs.accepted));
  return done.ok() ? write_whole_file(env, directory, "currentEpoch", std::to_string(epochs.current)) : done;
}

// How many of the records behind the stored state are known to be committed; they are applied.
Result<size_t> apply_committed(const Recovered& recovered, znode::State& state) {
  size_t applied = 0;
  for (const Append& record : recovered.tail) {
    if (record.zxid > recovered.commit_point) break;
    const auto txn = txn::decode_txn(record.txn.view());
    if (!txn.ok()) return txn.fault();
    state.apply(*txn);
    ++applied;
  }
  return applied;
}

// By default, ZooKeeper accepts requests up to its limit, and transactions up to twice that.
size_t oversized_record_bytes(const znode::Tree& tree, std::span<const Append> log) {
  constexpr size_t kDefaultMaxBuffer = 0xfffff;
  size_t largest = 0;
  for (const Append& record : log) {
    if (record.txn.view().size() > 2 * kDefaultMaxBuffer) largest = std::max(largest, record.txn.view().size());
  }
  std::vector<std::pair<znode::NodeIndex, size_t>> pending{{znode::kRoot, 0}};  // with the path's length
  while (!pending.empty()) {
    const auto [node, path_bytes] = pending.back();
    pending.pop_back();
    largest = std::max(largest, path_bytes + tree.data(node).view().size());
    for (auto child = tree.first_child(node); child != znode::kNoNode; child = tree.next_sibling(child))
      pending.emplace_back(child, path_bytes + 1 + tree.name(child).size());
  }
  return largest > kDefaultMaxBuffer ? largest : 0;
}

}  // namespace

std::string JavaExport::advice(size_t max_buffer) const {
  constexpr size_t kRequestHeaderBytes = 1024;
  if (oversized_bytes == 0) return {};
  return fmt::format(
      "Start Apache ZooKeeper with -Djute.maxbuffer={} in SERVER_JVMFLAGS, because the data has a record of {} "
      "bytes. It ignores that key in zoo.cfg",
      std::max(max_buffer, oversized_bytes + kRequestHeaderBytes), oversized_bytes);
}

Result<JavaExport> export_to_java(Env& env, const StoreOptions& source, const znode::Options& options,
                                  const std::string& target) {
  return export_to_java(env, source, options, env, target);
}

Result<JavaExport> export_to_java(Env& source_env, const StoreOptions& source, const znode::Options& options,
                                  Env& env, const std::string& target) {
  const std::string final_directory = DataDirs{target}.java().data;
  const auto taken = env.exists(final_directory);
  if (!taken.ok()) return taken.fault();
  const auto guarded = is_guarded_against_java(env, final_directory);
  if (!guarded.ok()) return guarded.fault();
  if (*taken && !*guarded) return make_fault("{}: already exists", final_directory);
  const bool in_place = is_same_directory(target, source.data_dir);
  if (*taken && !in_place) {
    return make_fault("{} is the data directory of another Paddock server; choose another target", target);
  }
  const auto is_complete = has_format(source_env, source.dirs().store().data);
  if (!is_complete.ok()) return is_complete.fault();
  if (!*is_complete) return make_fault("{} holds no data of this server", source.data_dir);

  znode::State state(options);
  const auto opened = open_store_for_tool(source_env, source, state);
  if (!opened.ok()) return opened.fault();
  const Recovered& recovered = opened->recovered;
  const auto applied = apply_committed(recovered, state);
  if (!applied.ok()) return applied.fault();
  const auto rest = std::span(recovered.tail).subspan(*applied);
  const Zxid last = rest.empty() ? state.last_applied() : rest.back().zxid;

  // In the server's own dataDir there is a guard now. Until the snapshot has its name, that one counts, so
  // Java starts on all of the data or on nothing.
  const std::string directory = in_place ? final_directory : final_directory + ".unfinished";
  std::string log = directory;
  if (in_place) {
    const std::string note = export_note(state.last_applied(), last, state.checksum());
    Status noted = write_whole_file(env, opened->directories.data, kExportedFile.name, note);
    if (!noted.ok()) return noted.fault();
    if (source.dirs().has_log_dir()) log = source.dirs().java().log;
  } else if (Status done = remove_directory(env, directory); !done.ok()) {
    return done.fault();
  }
  if (Status done = env.make_directories(directory); !done.ok()) return done.fault();
  if (Status done = write_log(env, log, rest); !done.ok()) return done.fault();
  if (Status done = write_epoch_files(env, directory, recovered.epochs); !done.ok()) return done.fault();
  if (Status done = write_snapshot(env, directory, state); !done.ok()) return done.fault();
  Status done = in_place ? remove_guard(env, directory) : env.rename(directory, final_directory);
  if (done.ok()) done = env.sync_directory(target);
  if (!done.ok()) return done.fault();
  return JavaExport{state.last_applied(), last, state.tree().node_count(),
                    oversized_record_bytes(state.tree(), rest)};
}

}  // namespace paddock::store
