#include "client/program/shell/backups/backup_catalog.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>

namespace paddock::client::shell {
namespace {

using Candidates = std::vector<const CatalogEntry*>;

constexpr int64_t kLeastRunIntervalMs = int64_t{2} * 24 * 3600'000;

bool has_lower_zxid(const CatalogEntry& a, const CatalogEntry& b) {
  return std::tie(a.zxid, a.time_ms) < std::tie(b.zxid, b.time_ms);
}

bool has_earlier_time(const CatalogEntry& a, const CatalogEntry& b) {
  return std::tie(a.time_ms, a.zxid) < std::tie(b.time_ms, b.zxid);
}

// Zxids start again when an ensemble is rebuilt without a restore. One backup with a low zxid and a late time
// is more likely a wrong clock, so it takes two on each side.
bool starts_new_cluster(std::span<const CatalogEntry> earlier, std::span<const CatalogEntry> later,
                        int64_t now_ms) {
  if (earlier.size() < 2 || later.size() < 2 || later[1].time_ms > now_ms) return false;
  if (later[1].zxid >= std::min(earlier.back().zxid, earlier[earlier.size() - 2].zxid)) return false;
  return later[0].zxid < std::ranges::min_element(earlier, has_lower_zxid)->zxid;
}

// Requires: `entries` are sorted by time.
void sort_unrecorded(std::span<CatalogEntry> entries, int64_t now_ms) {
  auto begin = entries.begin();
  for (auto end = begin; end != entries.end(); ++end) {
    if (!starts_new_cluster({begin, end}, {end, entries.end()}, now_ms)) continue;
    std::sort(begin, end, has_lower_zxid);
    begin = end;
  }
  std::sort(begin, entries.end(), has_lower_zxid);
}

// A new host starts a new ORDER file, and its copy replaces the former host's in a bucket. The backups that
// predate all recorded ones therefore come first, even if a former ensemble gave them higher zxids. A single
// one is more likely a wrong clock. Requires: `unrecorded` is sorted by time.
size_t count_predecessors(const Catalog& unrecorded, const Catalog& recorded, int64_t now_ms) {
  const int64_t first_ms = std::ranges::min_element(recorded, has_earlier_time)->time_ms;
  const auto count =
      std::ranges::lower_bound(unrecorded, first_ms, {}, &CatalogEntry::time_ms) - unrecorded.begin();
  return count < 2 || first_ms > now_ms ? 0 : static_cast<size_t>(count);
}

// Places each backup by its zxid, until the remaining ones belong to a later ensemble.
// Requires: `unrecorded` is sorted by time.
void merge_unrecorded(Catalog& catalog, std::span<CatalogEntry> unrecorded, int64_t now_ms) {
  const int64_t last_ms = std::ranges::max_element(catalog, has_earlier_time)->time_ms;
  for (; !unrecorded.empty(); unrecorded = unrecorded.subspan(1)) {
    const CatalogEntry& entry = unrecorded.front();
    if (entry.time_ms > last_ms && starts_new_cluster(catalog, unrecorded, now_ms)) break;
    const auto before = std::find_if(catalog.rbegin(), catalog.rend(),
                                     [&](const CatalogEntry& other) { return has_lower_zxid(other, entry); });
    catalog.insert(before.base(), entry);
  }
  sort_unrecorded(unrecorded, now_ms);
  catalog.insert(catalog.end(), unrecorded.begin(), unrecorded.end());
}

// A whole second, as `backup --list` prints it, includes the backups of that second.
bool is_taken_by(const CatalogEntry& entry, int64_t time_ms) {
  return entry.time_ms <= (time_ms % 1000 == 0 ? time_ms + 999 : time_ms);
}

// How many backups from `first` on were stamped by a clock that fell behind and was then corrected. Such
// stamps lie before the two preceding ones, and are outnumbered by the stamps that they contradict.
size_t stamped_too_early(const Candidates& plausible, const Candidates& all, size_t first, int64_t now_ms) {
  if (plausible.empty()) return 0;
  const int64_t last_ms = plausible.back()->time_ms;
  const int64_t floor_ms = std::min(last_ms, plausible[std::max<size_t>(plausible.size(), 2) - 2]->time_ms);
  size_t end = first;
  while (end < all.size() && all[end]->time_ms < floor_ms) ++end;
  if (end == first || (end < all.size() ? all[end]->time_ms : now_ms) < last_ms) return 0;
  const auto contradicted = std::ranges::count_if(
      plausible, [&](const CatalogEntry* entry) { return entry->time_ms > all[end - 1]->time_ms; });
  return static_cast<size_t>(contradicted) >= end - first ? end - first : 0;
}

Candidates with_plausible_times(const Catalog& catalog, int64_t now_ms) {
  Candidates all;
  for (const CatalogEntry& entry : catalog) {
    if (!entry.is_pre_restore && entry.time_ms <= now_ms) all.push_back(&entry);
  }
  Candidates plausible;
  for (size_t i = 0; i < all.size();) {
    const size_t wrong = stamped_too_early(plausible, all, i, now_ms);
    if (wrong == 0) plausible.push_back(all[i]);
    i += std::max<size_t>(wrong, 1);
  }
  return plausible;
}

Candidates select_by_time(const Catalog& catalog, int64_t time_ms, int64_t now_ms) {
  const Candidates all = with_plausible_times(catalog, now_ms);
  // Each run of rising time stamps is one pass of the clock. The search starts with the latest pass.
  Candidates found;
  int64_t repeated_from_ms = 0;
  for (size_t end = all.size(); end > 0;) {
    size_t begin = end - 1;
    while (begin > 0 && all[begin - 1]->time_ms <= all[begin]->time_ms) --begin;
    size_t after = end;
    while (after > begin && !is_taken_by(*all[after - 1], time_ms)) --after;
    if (after > begin && found.empty()) {
      found.push_back(all[after - 1]);
      repeated_from_ms = all[begin]->time_ms;
    } else if (after > begin && after < end && all[after - 1]->time_ms >= repeated_from_ms) {
      found.insert(found.begin(), all[after - 1]);
    }
    end = begin;
  }
  if (found.size() > 1) return found;
  // The time that was printed for a backup selects it, whatever kind it is and whatever its clock was.
  const auto is_stamped_so = [time_ms](const CatalogEntry& entry) {
    return entry.time_ms == time_ms || entry.time_ms - entry.time_ms % 1000 == time_ms;
  };
  if (!found.empty() && is_stamped_so(*found.front())) return found;
  const auto exact = std::find_if(catalog.rbegin(), catalog.rend(), is_stamped_so);
  return exact == catalog.rend() ? found : Candidates{&*exact};
}

Candidates select_by_zxid(const Catalog& catalog, int64_t zxid) {
  const CatalogEntry* best = nullptr;
  const CatalogEntry* last_regular = nullptr;
  for (const CatalogEntry& entry : catalog) {
    if (!entry.is_pre_restore) {
      last_regular = &entry;
      if (entry.zxid <= zxid && (best == nullptr || entry.zxid >= best->zxid)) best = &entry;
      continue;
    }
    // After a total loss, the empty ensemble repeats the zxids of the lost one.
    const bool is_same_cluster = last_regular == nullptr || last_regular->zxid < entry.zxid;
    if (entry.zxid == zxid && is_same_cluster) best = &entry;
  }
  return best == nullptr ? Candidates() : Candidates{best};
}

const CatalogEntry* newest_regular(const Catalog& catalog) {
  const auto found = std::find_if(catalog.rbegin(), catalog.rend(),
                                  [](const CatalogEntry& entry) { return !entry.is_pre_restore; });
  return found == catalog.rend() ? nullptr : &*found;
}

}  // namespace

Catalog order_backups(std::vector<CatalogEntry> entries, const std::vector<std::string>& recorded,
                      int64_t now_ms) {
  std::unordered_map<std::string_view, size_t> ranks;
  for (size_t i = 0; i < recorded.size(); ++i) ranks[recorded[i]] = i;
  const auto rank_of = [&](const CatalogEntry& entry) {
    auto found = ranks.find(entry.name);
    if (found == ranks.end()) found = ranks.find(entry.original_name);
    return found == ranks.end() ? SIZE_MAX : found->second;
  };
  Catalog catalog;
  Catalog unrecorded;
  for (CatalogEntry& entry : entries)
    (rank_of(entry) == SIZE_MAX ? unrecorded : catalog).push_back(std::move(entry));
  std::ranges::sort(unrecorded, has_earlier_time);
  const size_t count = catalog.empty() ? unrecorded.size() : count_predecessors(unrecorded, catalog, now_ms);
  const auto predecessors = std::span(unrecorded).first(count);
  sort_unrecorded(predecessors, now_ms);
  std::ranges::stable_sort(catalog, {}, rank_of);
  if (!catalog.empty()) merge_unrecorded(catalog, std::span(unrecorded).subspan(count), now_ms);
  catalog.insert(catalog.begin(), predecessors.begin(), predecessors.end());
  return catalog;
}

std::vector<const CatalogEntry*> select_backup(const Catalog& catalog, const PastPoint& point,
                                               int64_t now_ms) {
  if (point.zxid != 0) return select_by_zxid(catalog, point.zxid);
  if (point.ms != 0) return select_by_time(catalog, point.ms, now_ms);
  const CatalogEntry* const newest = newest_regular(catalog);
  return newest == nullptr ? Candidates() : Candidates{newest};
}

std::vector<std::string> expired_backups(const Catalog& catalog, int64_t cutoff_ms, int64_t now_ms) {
  // A backup is at least as old as any later one. Only a stamp that is in order can prove an age.
  size_t expired = 0;
  int64_t latest_ms = 0;
  for (size_t i = 0; i < catalog.size(); ++i) {
    const int64_t time_ms = catalog[i].time_ms;
    if (time_ms > now_ms || time_ms < latest_ms) continue;
    latest_ms = time_ms;
    if (time_ms <= cutoff_ms) expired = i + 1;
  }
  const CatalogEntry* const newest = newest_regular(catalog);
  std::vector<std::string> names;
  for (size_t i = 0; i < expired; ++i) {
    if (&catalog[i] != newest) names.push_back(catalog[i].name);
  }
  return names;
}

int64_t plausible_now(const Catalog& catalog, int64_t last_run_ms, int64_t now_ms) {
  if (catalog.empty()) return now_ms;
  std::vector<int64_t> intervals_ms = {0};
  for (size_t i = 1; i < catalog.size(); ++i)
    intervals_ms.push_back(catalog[i].time_ms - catalog[i - 1].time_ms);
  std::ranges::sort(intervals_ms);
  const int64_t usual_ms = std::max(kLeastRunIntervalMs, 2 * intervals_ms[intervals_ms.size() / 2]);
  return std::min(now_ms, std::max(last_run_ms, catalog.back().written_ms) + usual_ms);
}

}  // namespace paddock::client::shell
