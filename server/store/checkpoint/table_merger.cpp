#include "server/store/checkpoint/table_merger.h"

#include <pthread.h>

#include <algorithm>
#include <span>
#include <utility>

namespace paddock::store {
namespace {

// In units of CheckpointOptions::delta_bytes.
constexpr uint64_t kToleratedGarbage = 4;
constexpr uint64_t kRewriteStep = 16;  // the extra disk space that a rewrite needs
constexpr uint64_t kToleratedBacklog = 64;

uint64_t entry_bytes_of(std::span<const std::shared_ptr<Table>> tables) {
  uint64_t bytes = 0;
  for (const std::shared_ptr<Table>& table : tables) bytes += table->entry_bytes;
  return bytes;
}

}  // namespace

TableMerger::~TableMerger() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void TableMerger::added(uint64_t bytes) {
  const uint64_t stored = entry_bytes_of(tables_.version().tables);
  const uint64_t backlog = std::max(stored / 3, kToleratedBacklog * options_.delta_bytes);
  std::unique_lock lock(mutex_);
  if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
  has_work_ = true;
  added_bytes_ += bytes;
  ++added_tables_;
  changed_.notify_all();
  // The time to collect garbage grows with the state. Only the limit in bytes grows with it.
  changed_.wait(lock, [&] {
    return added_bytes_ <= backlog && (is_collecting_ || added_tables_ <= options_.max_tables / 2);
  });
  // Overwrites can fill the rest of a volume before a collection has ended.
  changed_.wait(lock, [this] { return (!has_work_ && !is_busy_) || garbage_bytes() <= room_for_garbage(); });
}

uint64_t TableMerger::garbage_of(const TableSet::Version& version) const {
  if (version.state_bytes == 0) return 0;
  const uint64_t stored = entry_bytes_of(version.tables);
  return stored - std::min(stored, version.state_bytes + uncounted_bytes_);
}

void TableMerger::collect_now() {
  must_collect_ = true;
  const std::lock_guard lock(mutex_);
  if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
  has_work_ = true;
  changed_.notify_all();
}

Status TableMerger::note_unreadable(const TableScan& scan) const {
  return scan.status().ok() ? ok_status()
                            : tables_.note_corruption(scan.status().fault(), tables_.version().rebuilds);
}

void TableMerger::set_collecting(bool is_collecting) {
  const std::lock_guard lock(mutex_);
  is_collecting_ = is_collecting;
  added_tables_ = 0;
  changed_.notify_all();
}

void TableMerger::await_idle() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return !has_work_ && !is_busy_; });
}

void TableMerger::run() {
  ::pthread_setname_np(::pthread_self(), "paddock-merge");
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stopping_ || has_work_; });
    if (stopping_) return;
    has_work_ = false;
    is_busy_ = true;
    added_bytes_ = added_tables_ = 0;
    changed_.notify_all();
    lock.unlock();
    const Result<bool> merged = merge_once();
    const bool is_sound = tables_.note(merged.ok() ? tables_.remove_replaced() : merged.fault()).ok();
    lock.lock();
    has_work_ = has_work_ || (is_sound && *merged);
    is_busy_ = false;
    changed_.notify_all();
  }
}

// True if it has changed the tables.
Result<bool> TableMerger::merge_once() {
  if (is_interrupted()) return false;
  Result<bool> collected = false;
  if (must_collect_.exchange(false) || has_too_much_garbage(tables_.version())) {
    set_collecting(true);
    collected = collect_garbage(tables_.version());
    set_collecting(false);
  }
  if (!collected.ok()) return collected.fault();
  // New tables do not extend this loop, so that the backlog holds their writer back.
  size_t unmerged = tables_.version().tables.size();
  bool has_merged = *collected;
  for (; !is_interrupted() && unmerged >= options_.merge_width; unmerged -= options_.merge_width) {
    if (Status done = tables_.remove_replaced(); !done.ok()) return done.fault();
    const Tables inputs = neighbours_to_merge(tables_.version());
    if (inputs.empty()) break;
    const auto is_newest = [](const TableScan::Entry& entry) { return entry.is_newest; };
    if (Status done = merge(inputs, inputs, is_newest); !done.ok()) return done.fault();
    has_merged = true;
  }
  return has_merged;
}

// Neighbours have about the same age, so their entries tend to become obsolete together.
Tables TableMerger::neighbours_to_merge(TableSet::Version version) const {
  const bool has_too_many = version.tables.size() > options_.max_tables;
  std::erase(version.tables, version.marked());
  std::span<const std::shared_ptr<Table>> smallest;
  uint64_t smallest_bytes = has_too_many ? UINT64_MAX : options_.delta_bytes;
  for (size_t first = 0; first + options_.merge_width <= version.tables.size(); ++first) {
    const auto window = std::span(version.tables).subspan(first, options_.merge_width);
    if (const uint64_t bytes = entry_bytes_of(window); bytes < smallest_bytes) {
      smallest = window;
      smallest_bytes = bytes;
    }
  }
  return {smallest.begin(), smallest.end()};
}

bool TableMerger::has_too_much_garbage(const TableSet::Version& version) const {
  if (version.state_bytes == 0) return false;
  if (garbage_of(version) > room_for_garbage() / 2 && !tables_.has_replaced()) return true;
  const uint64_t stored = entry_bytes_of(version.tables);
  const uint64_t live = version.state_bytes + uncounted_bytes_;
  const uint64_t garbage = stored - std::min(stored, live + kToleratedGarbage * options_.delta_bytes);
  if (garbage > live) return true;
  // A collection leaves up to a quarter of `live` as garbage, so the threshold must stay above that.
  return garbage > live * 2 / 5 && missing_bytes(options_.free_bytes(), stored) > 0;
}

Result<bool> TableMerger::collect_garbage(TableSet::Version version) {
  std::vector<Usage> usage;
  const Result<uint64_t> live = survey(version.tables, usage);
  if (!live.ok()) return live.fault();
  if (is_interrupted()) return false;
  if (version.state_bytes != 0) uncounted_bytes_ = *live - std::min(*live, version.state_bytes);
  std::erase_if(usage, [marked = version.marked()](const Usage& each) { return each.table == marked; });
  version.tables.clear();  // or the replaced files would stay until the last step

  // A table that is mostly garbage is cheap to rewrite. Others follow until little garbage is left.
  const auto needed_share = [](const Usage* each) {
    return static_cast<double>(each->needed_bytes) / static_cast<double>(each->table->entry_bytes + 1);
  };
  std::vector<Usage*> by_share;
  uint64_t garbage = 0;
  for (Usage& each : usage) {
    by_share.push_back(&each);
    garbage += each.table->entry_bytes - each.needed_bytes;
  }
  std::sort(by_share.begin(), by_share.end(),
            [&](const Usage* left, const Usage* right) { return needed_share(left) < needed_share(right); });
  // While a reader keeps replaced tables, a rewrite frees nothing.
  const uint64_t tolerated = std::min(*live, tables_.has_replaced() ? UINT64_MAX : room_for_garbage()) / 4;
  for (Usage* const each : by_share) {
    if (garbage == 0 || (garbage <= tolerated && needed_share(each) > 0.25)) break;
    // A tiny table without garbage sorts before a large one with little. If the large one does not fit on the
    // disk, rewriting the tiny one would count as progress forever, and added() would never return.
    if (each->needed_bytes != 0 && each->needed_bytes == each->table->entry_bytes) continue;
    each->is_chosen = true;
    garbage -= each->table->entry_bytes - each->needed_bytes;
  }
  std::erase_if(usage, [](const Usage& each) { return !each.is_chosen; });

  // Tables without needed entries go first, because removing them frees space without taking any.
  const auto first_needed = std::stable_partition(usage.begin(), usage.end(),
                                                  [](const Usage& each) { return each.needed_bytes == 0; });
  const uint64_t step_bytes = std::clamp<uint64_t>(kMergeStepShare.of(options_.free_bytes()), 1,
                                                   std::max(kRewriteStep * options_.delta_bytes, *live / 64));
  bool has_rewritten = false;
  for (auto next = usage.begin(); next != usage.end() && !is_interrupted();) {
    const auto end = next < first_needed ? first_needed : usage.end();
    std::vector<Usage> group;
    // A rewrite that filled the disk would end the process.
    const uint64_t room = kMergeShare.of(options_.free_bytes());
    for (uint64_t bytes = 0; next != end && bytes < step_bytes && bytes + next->needed_bytes <= room;
         ++next) {
      bytes += next->needed_bytes;
      group.push_back(std::move(*next));
    }
    if (group.empty()) {
      ++next;
      continue;
    }
    has_rewritten = true;
    if (Status done = rewrite(group); !done.ok()) return done.fault();
    group.clear();
    if (Status done = tables_.remove_replaced(); !done.ok()) return done.fault();
    const std::lock_guard lock(mutex_);
    changed_.notify_all();  // added() may wait for room
  }
  return has_rewritten;
}

// Returns the bytes of the state's keys and values.
Result<uint64_t> TableMerger::survey(const Tables& tables, std::vector<Usage>& usage) const {
  for (const std::shared_ptr<Table>& table : tables) usage.push_back({table, {}});
  uint64_t live = 0;
  Usage* deleted_in = nullptr;  // the table with the current key's deletion, until that proves to be needed
  size_t deleted_at = 0;
  TableScan scan(env_, tables, TableScan::Values::ignored);
  for (const TableScan::Entry* entry = scan.next(); entry != nullptr && !is_interrupted();
       entry = scan.next()) {
    Usage& home = usage[entry->table];
    home.is_needed.push_back(entry->is_newest && entry->has_value());
    if (entry->is_newest) {
      deleted_in = entry->has_value() ? nullptr : &home;
      deleted_at = home.is_needed.size() - 1;
    }
    if (home.is_needed.back()) {
      home.needed_bytes += entry->bytes();
      live += entry->bytes();
    } else if (entry->has_value() && deleted_in != nullptr) {
      deleted_in->is_needed[deleted_at] = true;
      deleted_in->needed_bytes += entry->key.size();
      deleted_in = nullptr;
    }
  }
  if (Status noted = note_unreadable(scan); !noted.ok()) return noted.fault();
  return live;
}

Status TableMerger::rewrite(const std::vector<Usage>& group) {
  Tables replaced;
  Tables sources;
  std::vector<std::vector<bool>::const_iterator> is_needed;  // for the next entry of each source
  for (const Usage& each : group) {
    replaced.push_back(each.table);
    if (each.needed_bytes == 0) continue;
    sources.push_back(each.table);
    is_needed.push_back(each.is_needed.begin());
  }
  return merge(sources, replaced, [&](const TableScan::Entry& entry) { return *is_needed[entry.table]++; });
}

// `keep`: bool(const TableScan::Entry&), called once for each entry of `sources`.
template <class Keep>
Status TableMerger::merge(const Tables& sources, const Tables& replaced, Keep keep) {
  TableWriter writer = tables_.new_table();
  TableScan scan(env_, sources);
  while (const TableScan::Entry* const entry = scan.next()) {
    if (is_interrupted()) return ok_status();
    if (!keep(*entry) || entry->key == kMarkKey) continue;
    if (Status done = writer.add(entry->key, entry->tag, entry->value); !done.ok()) return done;
  }
  if (!scan.status().ok()) return note_unreadable(scan);
  auto output = writer.finish();
  return output.ok() ? tables_.replace(replaced, std::move(*output)) : output.fault();
}

}  // namespace paddock::store
