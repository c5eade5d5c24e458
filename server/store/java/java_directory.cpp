#include "server/store/java/java_directory.h"

#include <zlib.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "protocol/txn/txn.h"
#include "server/store/directory/durable_file.h"
#include "server/store/java/java_log.h"
#include "server/store/java/java_snapshot.h"
#include "server/store/java/java_snapshot_intake.h"
#include "znode/checkpoint/snapshot_loader.h"

namespace paddock::store {
namespace {

constexpr std::string_view kSnapshotPrefix = "snapshot.";
constexpr std::string_view kLogPrefix = "log.";
constexpr std::string_view kSnappy = ".snappy";
constexpr std::string_view kGzip = ".gz";
constexpr size_t kNewest = 100;  // that Java tries
constexpr size_t kJavaReadBytes = 1 << 20;

Result<std::vector<JavaFile>> files_in(Env& env, const std::string& directory, std::string_view prefix) {
  std::vector<JavaFile> files;
  const auto names = list_if_exists(env, directory);
  if (!names.ok()) return names.fault();
  for (const std::string& name : *names) {
    if (const auto zxid = zxid_in_java_name(name, prefix)) files.push_back({directory + "/" + name, *zxid});
  }
  std::sort(files.begin(), files.end(), [](const JavaFile& a, const JavaFile& b) { return a.zxid < b.zxid; });
  return files;
}

Status expect_none(Env& env, const std::string& directory, std::string_view prefix, const char* setting,
                   const std::string& home) {
  const auto files = files_in(env, directory, prefix);
  if (!files.ok()) return files.fault();
  if (files->empty()) return ok_status();
  return make_fault(
      "{}: Apache ZooKeeper keeps its {}* in {}, which is {}. Part of the data would be missing, so nothing "
      "was imported. Correct dataDir and dataLogDir, or move all {}* there",
      files->front().path, prefix, setting, home, prefix);
}

// Nothing if `bytes` are not one whole gzip stream.
std::optional<std::string> inflated(std::string_view bytes) {
  constexpr int kGzipWindow = 15 + 16;
  z_stream stream{};
  if (inflateInit2(&stream, kGzipWindow) != Z_OK) return std::nullopt;
  std::string content;
  std::string piece(1 << 20, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  int result = Z_OK;
  while (result == Z_OK) {
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = static_cast<uInt>(piece.size());
    result = inflate(&stream, Z_NO_FLUSH);
    content.append(piece, 0, piece.size() - stream.avail_out);
  }
  inflateEnd(&stream);
  if (result != Z_STREAM_END) return std::nullopt;
  return content;
}

Fault snappy_fault(const std::string& path) {
  return make_fault(
      "{}: is compressed with snappy, which Paddock cannot read; have ZooKeeper write a snapshot with "
      "zookeeper.snapshot.compression.method=gz or without compression",
      path);
}

// The last file that may hold the transaction behind `above`, and all later ones.
std::vector<JavaFile> logs_behind(std::vector<JavaFile> logs, Zxid above) {
  const auto first =
      std::find_if(logs.begin(), logs.end(), [&](const JavaFile& log) { return log.zxid > above.next(); });
  if (first != logs.begin()) logs.erase(logs.begin(), std::prev(first));
  return logs;
}

class ElementSkipper final : public quorum::SnapshotVisitor {
 public:
  Status session(const quorum::SessionTimeout& /*session*/) override { return ok_status(); }
  Status acl(const quorum::SnapshotAcl& /*acl*/) override { return ok_status(); }
  Status node(const quorum::SnapshotNode& /*node*/) override { return ok_status(); }
};

class JavaTreeLoader final : public quorum::SnapshotVisitor {
 public:
  explicit JavaTreeLoader(znode::State& state) : loader_(state, znode::SnapshotLoader::Index::at_last) {}

  Status session(const quorum::SessionTimeout& session) override {
    loader_.session(session.session_id, session.timeout_ms);
    return ok_status();
  }
  Status acl(const quorum::SnapshotAcl& acl) override {
    loader_.acl(acl.id, acl.acl);
    return ok_status();
  }
  Status node(const quorum::SnapshotNode& node) override {
    has_config_ = has_config_ || node.path.view() == znode::kConfigNode;
    return loader_.node(node.path.view(), node.data, node.acl_id, node.stat);
  }
  // Every Java server holds these nodes before its first transaction.
  Status add_first_nodes() {
    for (const char* path : {"", "/zookeeper", "/zookeeper/quota"}) {
      if (Status done = node({path, "", client::kOpenAclId, {}}); !done.ok()) return done;
    }
    return ok_status();
  }
  Status finish(Zxid applied) {
    // A snapshot of 3.4 has no config node. The other nodes are loaded, so any id is free for its ACL.
    if (!has_config_) {
      constexpr int64_t kAclId = 1;
      loader_.acl(kAclId, {client::Acl{client::kPermRead, {"world", "anyone"}}});
      client::StatPersisted stat{};
      stat.aversion = -1;
      if (Status done = loader_.node(znode::kConfigNode, "", kAclId, stat); !done.ok()) return done;
    }
    return loader_.finish(applied);
  }

 private:
  znode::SnapshotLoader loader_;
  bool has_config_ = false;
};

Result<bool> is_empty_file(Env& env, const std::string& path) {
  const auto file = env.open(path, Env::Open::existing);
  if (!file.ok()) return file.fault();
  const auto size = (*file)->size();
  if (!size.ok()) return size.fault();
  return *size == 0;
}

class HistoryImport {
 public:
  HistoryImport(Env& env, Zxid above, Zxid fuzzy, int32_t max_entry, const TakeTransactions& take)
      : env_(env), last_(above), fuzzy_(fuzzy), max_entry_(max_entry), take_(take) {}

  Status add(const JavaFile& log, bool newest) {
    const auto is_empty = is_empty_file(env_, log.path);
    if (!is_empty.ok()) return is_empty.fault();
    if (*is_empty && newest) return ok_status();
    const Status read = visit_java_log(env_, log.path, max_entry_, [&](const JavaLogEntry& entry) {
      // In the snapshot; or a repetition: a Java follower that leaves its leader between NEWLEADER and
      // UPTODATE logs once more what the next leader sends it once more.
      return entry.zxid <= last_ ? ok_status() : add(log, entry);
    });
    return read.ok() ? hand_over() : read;
  }

 private:
  static constexpr size_t kGroupBytes = 1 << 20;

  Status add(const JavaFile& log, const JavaLogEntry& entry) {
    auto txn = txn::decode_txn(entry.txn);
    if (!txn.ok()) return make_fault("{}: {}", log.path, txn.fault().message);
    std::string bytes(entry.txn);
    if (entry.zxid <= fuzzy_) {
      txn->digest.reset();
      bytes = txn::encode_txn(*txn);
    }
    last_ = entry.zxid;
    bytes_ += bytes.size();
    group_.push_back({{}, entry.zxid, Bytes(std::move(bytes))});
    return bytes_ < kGroupBytes ? ok_status() : hand_over();
  }

  Status hand_over() {
    if (group_.empty()) return ok_status();
    const Status taken = take_(group_);
    group_.clear();
    bytes_ = 0;
    return taken;
  }

  Env& env_;
  Zxid last_;
  const Zxid fuzzy_;
  const int32_t max_entry_;
  const TakeTransactions& take_;
  std::vector<Append> group_;
  size_t bytes_ = 0;
};

Result<std::optional<uint32_t>> read_epoch(Env& env, const std::string& path) {
  const auto content = read_whole_file(env, path);
  if (!content.ok() && content.fault().error_number == ENOENT) return std::optional<uint32_t>();
  if (!content.ok()) return content.fault();
  const size_t size = content->find_last_not_of("\r\n") + 1;  // none is npos, and npos + 1 is 0
  uint32_t epoch = 0;
  const auto [end, error] = std::from_chars(content->data(), content->data() + size, epoch);
  if (error != std::errc() || end != content->data() + size)
    return make_fault("{}: does not contain an epoch number", path);
  return std::optional(epoch);
}

}  // namespace

std::optional<Zxid> zxid_in_java_name(std::string_view name, std::string_view prefix) {
  if (!name.starts_with(prefix)) return std::nullopt;
  name.remove_prefix(prefix.size());
  const std::string_view digits = name.substr(0, name.find('.'));
  int64_t zxid = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), zxid, 16);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  return Zxid{zxid};
}

Result<std::string> read_java_snapshot_file(Env& env, const std::string& path) {
  if (path.ends_with(kSnappy)) return snappy_fault(path);
  auto content = read_whole_file(env, path);
  if (!content.ok()) return content;
  if (path.ends_with(kGzip)) {
    auto plain = inflated(*content);
    if (!plain) return make_fault("{}: the gzip stream is truncated or damaged", path);
    content = std::move(*plain);
  }
  const auto snapshot = read_java_snapshot(*content);
  if (!snapshot.ok()) return make_fault("{}: {}", path, snapshot.fault().message);
  return content;
}

Result<std::vector<JavaFile>> java_snapshots(Env& env, const JavaDirectories& from) {
  return files_in(env, from.data, kSnapshotPrefix);
}

Result<std::vector<JavaFile>> java_logs(Env& env, const JavaDirectories& from) {
  return files_in(env, from.log, kLogPrefix);
}

Status expect_files_in_place(Env& env, const JavaDirectories& from) {
  if (from.data == from.log) return ok_status();
  if (Status done = expect_none(env, from.log, kSnapshotPrefix, "dataDir", from.data); !done.ok())
    return done;
  return expect_none(env, from.data, kLogPrefix, "dataLogDir", from.log);
}

Result<bool> has_java_data(Env& env, const JavaDirectories& from) {
  const auto snapshots = java_snapshots(env, from);
  if (!snapshots.ok()) return snapshots.fault();
  const auto logs = java_logs(env, from);
  if (!logs.ok()) return logs.fault();
  if (!snapshots->empty() || !logs->empty()) return true;
  return env.exists(from.data + "/acceptedEpoch");
}

Result<JavaSnapshotFile> newest_java_snapshot(Env& env, const JavaDirectories& from) {
  auto files = java_snapshots(env, from);
  if (!files.ok()) return files.fault();
  std::reverse(files->begin(), files->end());
  if (files->size() > kNewest) files->resize(kNewest);
  std::string faults;
  for (const JavaFile& file : *files) {
    if (file.path.ends_with(kSnappy)) return snappy_fault(file.path);
    ElementSkipper skipper;
    const auto fuzzy = visit_java_snapshot(env, file, skipper);
    if (fuzzy.ok()) return JavaSnapshotFile{file, *fuzzy, std::move(faults)};
    faults += (faults.empty() ? "" : "; ") + fuzzy.fault().message;
  }
  if (!faults.empty()) return make_fault("{}: no snapshot can be read: {}", from.data, faults);
  return JavaSnapshotFile{{{}, Zxid{-1}}, {}, {}};
}

Result<Zxid> visit_java_snapshot(Env& env, const JavaFile& file, quorum::SnapshotVisitor& visitor) {
  const auto opened = env.open(file.path, Env::Open::existing);
  if (!opened.ok()) return opened.fault();
  JavaSnapshotParser parser(visitor, INT32_MAX);
  bool is_last = false;
  for (uint64_t offset = 0; !is_last; offset += kJavaReadBytes) {
    const auto piece = (*opened)->read_at(offset, kJavaReadBytes);
    if (!piece.ok()) return piece.fault();
    is_last = piece->size() < kJavaReadBytes;
    if (const Status fed = parser.feed(*piece, is_last); !fed.ok())
      return make_fault("{}: {}", file.path, fed.fault().message);
  }
  const std::optional<JavaSnapshotDigest>& digest = parser.digest();
  return digest ? Zxid{digest->zxid} : file.zxid;
}

Status load_java_snapshot(Env& env, const JavaFile& file, znode::State& state) {
  JavaTreeLoader loader(state);
  if (file.path.empty()) {
    const Status added = loader.add_first_nodes();
    return added.ok() ? loader.finish(Zxid{}) : added;
  }
  if (const auto read = visit_java_snapshot(env, file, loader); !read.ok()) return read.fault();
  const Status done = loader.finish(file.zxid);
  return done.ok() ? done : make_fault("{}: {}", file.path, done.fault().message);
}

Status visit_java_log(Env& env, const std::string& path, int32_t max_entry,
                      const std::function<Status(const JavaLogEntry&)>& visit) {
  const auto file = env.open(path, Env::Open::existing);
  if (!file.ok()) return file.fault();
  const auto size = (*file)->size();
  if (!size.ok()) return size.fault();
  for (size_t offset = 0, count = kJavaReadBytes;;) {
    const auto part = (*file)->read_at(offset, count);
    if (!part.ok()) return part.fault();
    auto cursor = offset == 0 ? JavaLogCursor::open(*part, max_entry)
                              : Result<JavaLogCursor>(JavaLogCursor::resume(*part, offset, max_entry));
    if (!cursor.ok()) return make_fault("{}: {}", path, cursor.fault().message);
    while (true) {
      const auto next = cursor->next();
      if (!next.ok()) return make_fault("{}: {}", path, next.fault().message);
      const std::optional<JavaLogEntry>& entry = *next;
      if (!entry) break;
      if (Status done = visit(*entry); !done.ok()) return done;
    }
    const size_t needed = cursor->cut_entry_bytes();
    offset = cursor->offset();
    if (needed == 0 || part->size() < count || offset + needed > *size) return ok_status();
    count = std::max(needed, kJavaReadBytes);
  }
}

int32_t max_java_entry(const znode::Options& options) {
  constexpr size_t kMargin = 8;  // see znode::max_txn_bytes_for()
  return static_cast<int32_t>(
      std::clamp<size_t>(options.max_txn_bytes + kMargin, kJavaEntryLimit, INT32_MAX));
}

Status read_java_history(Env& env, const JavaDirectories& from, Zxid above, Zxid fuzzy, int32_t max_entry,
                         const TakeTransactions& take) {
  auto logs = java_logs(env, from);
  if (!logs.ok()) return logs.fault();
  logs = logs_behind(std::move(*logs), above);
  HistoryImport history(env, above, fuzzy, max_entry, take);
  for (const JavaFile& log : *logs) {
    if (Status done = history.add(log, &log == &logs->back()); !done.ok()) return done;
  }
  return ok_status();
}

Result<Epochs> read_java_epochs(Env& env, const JavaDirectories& from, Zxid last) {
  const auto accepted = read_epoch(env, from.data + "/acceptedEpoch");
  if (!accepted.ok()) return accepted.fault();
  const std::string path = from.data + "/currentEpoch";
  const auto current = read_epoch(env, path);
  if (!current.ok()) return current.fault();
  Epochs epochs;
  epochs.current = current->value_or(last.epoch());
  if (last.epoch() > epochs.current) {
    const auto begun = read_epoch(env, path + ".tmp");
    if (!begun.ok()) return begun.fault();
    if (begun->value_or(0) != last.epoch()) {
      return make_fault("{}: contains {}, but the log has reached epoch {}", path, epochs.current,
                        last.epoch());
    }
    epochs.current = last.epoch();
  }
  epochs.accepted = accepted->value_or(epochs.current);
  if (epochs.accepted < epochs.current) {
    return make_fault("{}/acceptedEpoch: contains {}, which is less than currentEpoch's {}", from.data,
                      epochs.accepted, epochs.current);
  }
  return epochs;
}

}  // namespace paddock::store
