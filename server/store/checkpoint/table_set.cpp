#include "server/store/checkpoint/table_set.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <tuple>

#include "server/store/checkpoint/entry_order.h"
#include "server/store/directory/durable_file.h"

namespace paddock::store {
namespace {

constexpr char kCurrentName[] = "CURRENT";
constexpr std::string_view kManifestPrefix = "MANIFEST-";
constexpr std::string_view kKeptManifestSuffix = ".manifest";

// The number in "<number><suffix>".
std::optional<uint64_t> file_number(std::string_view name, std::string_view suffix) {
  uint64_t number = 0;
  const char* const end = name.data() + name.size();
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it stops at `end`
  const auto [rest, error] = std::from_chars(name.data(), end, number);
  if (error != std::errc() || std::string_view(rest, end) != suffix) return std::nullopt;
  return number;
}

SupersededFiles::Entry file_of(const Table& table) {
  return {table.path, table.listed.file_bytes, {}};
}

// Inlined, because gcc drops a call to a function that only prefetches.
[[gnu::always_inline]] inline void prefetch_content(const znode::Delta::Entry& entry) {
  constexpr size_t kLineBytes = 64;
  const std::string_view start = entry.value.value_or("").substr(0, 4 * kLineBytes);
  __builtin_prefetch(entry.key.data());
  for (size_t at = 0; at < start.size(); at += kLineBytes) __builtin_prefetch(start.data() + at);
}

}  // namespace

std::string table_path_in(const std::string& directory, uint64_t number) {
  return fmt::format("{}/{:06}.ldb", directory, number);
}

Result<std::string> current_manifest_name(Env& env, const std::string& directory) {
  const std::string path = directory + "/" + kCurrentName;
  const auto current = read_whole_file(env, path);
  if (!current.ok()) return current.fault();
  if (!current->starts_with(kManifestPrefix) || !file_number(current->substr(kManifestPrefix.size()), "\n"))
    return make_fault(FaultKind::corrupt, "{}: the file is corrupt: it does not name a manifest", path);
  return current->substr(0, current->size() - 1);
}

bool is_kept_manifest(std::string_view name) {
  return name.ends_with(kKeptManifestSuffix);
}

Result<std::vector<std::string>> unlisted_tables(Env& env, const std::string& directory) {
  const auto current = current_manifest_name(env, directory);
  if (!current.ok()) return current.fault();
  const Fault corrupt = make_fault(FaultKind::corrupt, "{}: the list of tables is corrupt", directory);
  const auto content = read_whole_file(env, directory + "/" + *current);
  if (!content.ok()) return content.fault();
  RecordsEnd end = RecordsEnd::complete;
  const std::optional<Manifest> manifest = decode_manifest(*content, end);
  if (!manifest || end != RecordsEnd::complete) return corrupt;
  std::set<uint64_t> listed;
  for (const ManifestTable& table : manifest->tables) listed.insert(table.number);
  const auto names = env.list(directory);
  if (!names.ok()) return names.fault();
  std::vector<std::string> paths;
  for (const std::string& name : *names) {
    const auto number = file_number(name, ".ldb");
    if (number && !listed.contains(*number)) paths.push_back(fmt::format("{}/{}", directory, name));
  }
  return paths;
}

std::shared_ptr<Table> TableSet::Version::marked() const {
  std::shared_ptr<Table> newest;
  for (const std::shared_ptr<Table>& table : tables) {
    if (key_of(table->listed.smallest) != kMarkKey) continue;
    if (!newest || tag_of(table->listed.smallest) > tag_of(newest->listed.smallest)) newest = table;
  }
  return newest;
}

// The next start removes a file that cannot be removed here.
TableSet::~TableSet() {
  if (!status_.ok() || kept_manifest_.path.empty()) return;
  superseded_.add(kept_manifest_);
  while (const auto file = superseded_.take_expired({}, 0)) std::ignore = env_.remove(file->path);
}

Status TableSet::recover() {
  const std::string current_path = directory_ + "/" + kCurrentName;
  const auto exists = env_.exists(current_path);
  if (!exists.ok()) return exists.fault();
  if (!*exists) return ok_status();
  const auto current = current_manifest_name(env_, directory_);
  if (!current.ok()) return current.fault();
  manifest_name_ = *current;
  const auto content = read_whole_file(env_, directory_ + "/" + manifest_name_);
  if (!content.ok()) return content.fault();
  RecordsEnd end = RecordsEnd::complete;
  const std::optional<Manifest> manifest = decode_manifest(*content, end);
  if (!manifest)
    return make_fault(FaultKind::corrupt, "{}/{}: the list of tables is corrupt", directory_, manifest_name_);
  is_broken_ = end == RecordsEnd::invalid;
  next_file_ = manifest->next_file;
  last_sequence_ = manifest->last_sequence;
  for (const ManifestTable& listed : manifest->tables) {
    version_.tables.push_back(std::make_shared<Table>(Table{table_path(listed.number), listed}));
  }
  return recover_logs(*manifest);
}

Status TableSet::recover_logs(const Manifest& manifest) {
  const auto names = env_.list(directory_);
  if (!names.ok()) return names.fault();
  std::map<uint64_t, std::string> logs;
  for (const std::string& name : *names) {
    const auto number = file_number(name, ".log");
    if (number && *number >= manifest.first_log) logs[*number] = directory_ + "/" + name;
    // The ignored part of a broken manifest may list this table, so its number is not free.
    const auto table = file_number(name, ".ldb");
    if (table && is_broken_) next_file_ = std::max(next_file_.load(), *table + 1);
  }
  if (!logs.empty()) next_file_ = std::max(next_file_.load(), logs.rbegin()->first + 1);

  znode::Delta logged;
  if (manifest.has_levels) {
    // An older mark may be in a table with a higher number, which counts once all tables are at level 0.
    const auto mark = read_mark();
    if (!mark.ok()) return mark.fault();
    if (*mark) logged.add(kMarkKey, **mark);
  }
  for (const auto& [number, path] : logs) {
    const auto content = read_whole_file(env_, path);
    if (!content.ok()) return content.fault();
    const RecordsEnd end = decode_batches(*content, logged);
    is_broken_ = is_broken_ || end == RecordsEnd::invalid;
    if (end != RecordsEnd::complete) break;
  }
  const auto table = write_table(std::move(logged), ++last_sequence_);
  if (!table.ok()) return table.fault();
  if (*table) version_.tables.push_back(*table);
  return ok_status();
}

Status TableSet::take_over() {
  if (std::exchange(is_taken_over_, true)) return note(ok_status());
  const Status named = rewrite_manifest();
  return note(named.ok() ? remove_unlisted() : named);
}

Status TableSet::verify_manifest() const {
  const std::lock_guard lock(mutex_);
  const Status listed = expect_content(env_, directory_ + "/" + manifest_name_, manifest_content_);
  return listed.ok() ? expect_content(env_, directory_ + "/" + kCurrentName, manifest_name_ + "\n") : listed;
}

Status TableSet::rewrite_manifest() {
  {
    const std::lock_guard lock(mutex_);
    if (Status done = commit(version_); !done.ok()) return done;
  }
  return write_whole_file(env_, directory_, kCurrentName, manifest_name_ + "\n");
}

Status TableSet::remove_unlisted() {
  std::set<uint64_t> listed;
  for (const std::shared_ptr<Table>& table : version().tables) listed.insert(table->listed.number);
  const auto names = env_.list(directory_);
  if (!names.ok()) return names.fault();
  for (const std::string& name : *names) {
    const auto table = file_number(name, ".ldb");
    const bool is_obsolete = (table && !listed.contains(*table)) || file_number(name, ".log") ||
                             file_number(name, ".dbtmp") || is_kept_manifest(name) ||
                             (name.starts_with(kManifestPrefix) && name != manifest_name_);
    if (!is_obsolete || kept_manifest_.path == fmt::format("{}/{}", directory_, name)) continue;
    if (Status done = env_.remove(directory_ + "/" + name); !done.ok()) return done;
  }
  return env_.sync_directory(directory_);
}

TableSet::Version TableSet::version() const {
  const std::lock_guard lock(mutex_);
  return version_;
}

Result<std::optional<std::string>> TableSet::read_mark() const {
  const std::shared_ptr<Table> table = version().marked();
  if (!table) return std::optional<std::string>();
  TableScan scan(env_, {table});
  const TableScan::Entry* const first = scan.next();
  if (!scan.status().ok()) return scan.status().fault();
  if (first == nullptr || first->key != kMarkKey) {
    return make_fault(FaultKind::corrupt, "{}: the table does not match the manifest", table->path);
  }
  return std::optional<std::string>(first->value);
}

TableWriter TableSet::new_table(TableCompression compression) {
  const uint64_t number = next_file_++;
  return {env_, table_path(number), number, compression};
}

Result<std::shared_ptr<Table>> TableSet::write_table(znode::Delta delta, uint64_t sequence,
                                                     TableCompression compression,
                                                     const OnDeltaProgress& on_progress) {
  if (delta.entries.empty()) return std::shared_ptr<Table>();
  constexpr size_t kLookahead = 4;
  constexpr size_t kProgressBytes = 64 << 10;
  size_t unreported = 0;
  const znode::Delta consumed = std::move(delta);  // its memory is free before the manifest is synced
  const std::vector<const znode::Delta::Entry*> entries = newest_entries_by_key(consumed);
  TableWriter writer = new_table(compression);
  for (size_t index = 0; index < entries.size(); ++index) {
    const znode::Delta::Entry& entry = *entries[index];
    // In this order, the entries are scattered over memory that another core has written.
    if (index + 2 * kLookahead < entries.size()) {
      __builtin_prefetch(entries[index + 2 * kLookahead]);
      prefetch_content(*entries[index + kLookahead]);
    }
    const uint64_t tag = make_tag(sequence, entry.value.has_value());
    if (Status done = writer.add(entry.key, tag, entry.value.value_or("")); !done.ok()) return done.fault();
    unreported += entry.key.size() + entry.value.value_or("").size();
    if (on_progress && unreported >= kProgressBytes) on_progress(std::exchange(unreported, 0));
  }
  return writer.finish();
}

Status TableSet::add(znode::Delta delta, TableCompression compression, const OnDeltaProgress& on_progress) {
  if (Status done = take_over(); !done.ok()) return done;
  const uint64_t state_bytes = delta.state_bytes;
  const auto table = write_table(std::move(delta), ++last_sequence_, compression, on_progress);
  if (!table.ok()) return note(table.fault());
  if (!*table) return ok_status();
  written_bytes_ += (*table)->listed.file_bytes;
  const std::lock_guard lock(mutex_);
  Version next{version_.tables, state_bytes, version_.rebuilds};
  next.tables.push_back(*table);
  return commit(std::move(next));
}

Status TableSet::replace(const Tables& inputs, std::shared_ptr<Table> output) {
  if (output) written_bytes_ += output->listed.file_bytes;
  const std::lock_guard lock(mutex_);
  Version next{{}, version_.state_bytes, version_.rebuilds};
  for (const std::shared_ptr<Table>& table : version_.tables) {
    if (std::find(inputs.begin(), inputs.end(), table) == inputs.end()) {
      next.tables.push_back(table);
    } else if (output) {
      next.tables.push_back(std::exchange(output, nullptr));
    }
  }
  if (Status done = commit(std::move(next)); !done.ok()) return done;
  for (const std::shared_ptr<Table>& table : inputs) replaced_.emplace_back(table, file_of(*table));
  return ok_status();
}

// Requires: mutex_ is held.
Status TableSet::commit(Version next) {
  if (!status_.ok()) return status_;
  Manifest manifest;
  manifest.next_file = manifest.first_log = next_file_;
  manifest.last_sequence = last_sequence_;
  for (const std::shared_ptr<Table>& table : next.tables) manifest.tables.push_back(table->listed);
  const std::string content = encode_manifest(manifest);
  written_bytes_ += content.size();
  manifest_content_ = content;
  status_ = env_.sync_directory(directory_);
  if (status_.ok() && retention_) status_ = keep_manifest(content);
  if (status_.ok()) status_ = write_whole_file(env_, directory_, manifest_name_, content);
  if (status_.ok()) version_ = std::move(next);
  return status_;
}

// It needs no sync, because it matters only while this process runs. Requires: mutex_ is held.
Status TableSet::keep_manifest(const std::string& content) {
  const std::string path =
      fmt::format("{}/{:06}-{}{}", directory_, next_file_.load(), ++commits_, kKeptManifestSuffix);
  const auto file = env_.open(path, Env::Open::create);
  Status done = file.ok() ? (*file)->write_at(0, content) : file.fault();
  kept_manifest_.since = retention_->now();
  if (!kept_manifest_.path.empty()) superseded_.add(kept_manifest_);
  kept_manifest_ = {path, std::max<uint64_t>(content.size(), File::kPageBytes), {}};
  return done;
}

// The removals need no sync: the next start removes what a crash brings back.
Status TableSet::remove_replaced() {
  std::vector<std::string> paths;
  {
    const std::lock_guard lock(mutex_);
    if (!status_.ok()) return status_;
    const Retention::Time now = retention_ ? retention_->now() : Retention::Time();
    std::erase_if(replaced_, [&](const auto& replaced) {
      if (!replaced.first.expired()) return false;
      superseded_.add({replaced.second.path, replaced.second.bytes, now});
      return true;
    });
    // Merges write each byte of the log up to twice, and one collection can replace all tables.
    const uint64_t room =
        retention_ ? std::min(retention_->room(now), 2 * (Retention::kLogBytes + version_.state_bytes)) : 0;
    while (auto file = superseded_.take_expired(now, room)) paths.push_back(std::move(file->path));
  }
  for (const std::string& path : paths) {
    if (const auto exists = env_.exists(path); exists.ok() && !*exists) continue;
    if (Status done = env_.remove(path); !done.ok()) return note(done);
  }
  return ok_status();
}

Status TableSet::note(const Status& done) {
  const std::lock_guard lock(mutex_);
  if (status_.ok()) status_ = done;
  return status_;
}

bool TableSet::has_replaced() const {
  const std::lock_guard lock(mutex_);
  return !replaced_.empty();
}

void TableSet::give_way() {
  if (retention_) retention_->give_way();
}

uint64_t TableSet::file_bytes() const {
  const std::lock_guard lock(mutex_);
  uint64_t bytes = manifest_content_.size() + manifest_name_.size() + 1;
  for (const std::shared_ptr<Table>& table : version_.tables) bytes += table->listed.file_bytes;
  for (const auto& replaced : replaced_) bytes += replaced.second.bytes;
  return bytes;
}

Status TableSet::note_corruption(const Fault& fault, uint64_t rebuilds) {
  if (!on_corruption_ || is_out_of_descriptors(fault)) return fault;
  const std::lock_guard lock(mutex_);
  if (rebuilds == version_.rebuilds && !is_corrupt_.exchange(true)) on_corruption_(fault);
  return ok_status();
}

Result<std::shared_ptr<Table>> TableSet::write_oldest_table(znode::Delta entries) {
  return write_table(std::move(entries), 0);
}

Status TableSet::finish_rebuild(const Tables& corrupt, Tables rebuilt) {
  for (const std::shared_ptr<Table>& table : rebuilt) written_bytes_ += table->listed.file_bytes;
  const std::lock_guard lock(mutex_);
  Version next{std::move(rebuilt), version_.state_bytes, version_.rebuilds + 1};
  for (const std::shared_ptr<Table>& table : version_.tables) {
    if (std::ranges::count(corrupt, table) == 0) next.tables.push_back(table);
  }
  if (Status done = commit(std::move(next)); !done.ok()) return done;
  for (const std::shared_ptr<Table>& table : corrupt) replaced_.emplace_back(table, file_of(*table));
  is_corrupt_ = false;
  return ok_status();
}

}  // namespace paddock::store
