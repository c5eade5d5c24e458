#include "server/startup/image_directories.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <string_view>
#include <utility>

#include "server/etcd_entry/member_layout.h"
#include "server/startup/listings.h"
#include "server/system/image.h"

namespace paddock {
namespace {

using Path = std::filesystem::path;

// The guard files that Paddock leaves in version-2 are named snapshot.+0, and are no data.
bool has_entry(const Path& directory, std::initializer_list<std::string_view> prefixes) {
  for (const std::string& name : names_in_directory(directory)) {
    for (const std::string_view prefix : prefixes) {
      if (name.starts_with(prefix) && !name.starts_with("snapshot.+")) return true;
    }
  }
  return false;
}

bool is_closed_to_user(const Path& directory) {
  std::error_code error;
  const std::filesystem::directory_iterator probe(directory, error);
  return error == std::errc::permission_denied;
}

// A directory that cannot be read has no entries.
store::Listing entries_of_store(const Path& path) {
  auto entries = store::list_directory(store::posix_env(), path);
  return entries ? std::move(*entries) : store::Listing();
}

// The name of the store with data, or else of one that has been set aside. Empty if there is none.
std::string store_in(const Path& directory) {
  const Path server_dir = etcd_entry::find_server_dir(directory);
  for (const std::string& name : names_in_directory(server_dir)) {
    if (name.starts_with(store::kStoreName) && entries_of_store(server_dir / name).has_state()) return name;
  }
  return "";
}

bool has_replaced_state(const Path& directory) {
  return has_entry(directory / store::kJavaName, {"snapshot.", "currentEpoch", "acceptedEpoch"}) ||
         has_entry(etcd_entry::find_member_layout(directory).member(),
                   {etcd_entry::kSnapName, etcd_entry::kEtcdWalName});
}

bool has_replaced_log(const Path& directory) {
  const std::vector<std::string> names = names_in_directory(directory);
  return has_entry(directory / store::kJavaName, {"log."}) ||
         std::any_of(names.begin(), names.end(),
                     [](const auto& name) { return name.ends_with(etcd_entry::kEtcdWalExtension); });
}

bool has_any_log(const Path& directory) {
  return !directory.empty() && (list_store(directory).has_log() || has_replaced_log(directory));
}

bool has_state(const Path& directory) {
  if (!store_in(directory).empty() || has_replaced_state(directory)) return true;
  // Only version-2 is a volume, and the imported data is gone. The store refuses to start there.
  if (has_entry(directory / store::kJavaName, {"version-2.imported"})) return true;
  return is_closed_to_user(directory) || is_closed_to_user(directory / store::kStoreName) ||
         is_closed_to_user(directory / store::kJavaName) ||
         is_closed_to_user(directory / etcd_entry::kMemberName);
}

struct DataPlace {
  enum class Use : uint8_t {
    any,
    existing,  // no new server goes there
    log,       // meant for a log; it takes the data only if nothing else is mounted
    mention,   // no image uses it by default, so data in it only causes a warning
  };

  std::string data;
  std::string log{};  // where the same image keeps the log; empty: with the data
  Use use = Use::any;
  bool is_previous = false;
  bool yields = false;  // release 0.3.0 did not know this place, so data in any other comes first

  // ZooKeeper 3.4 has only a log until its first snapshot.
  bool has_data() const { return has_state(data) || (use != Use::log && has_replaced_log(data)); }
};

class DirectorySearch {
 public:
  explicit DirectorySearch(bool is_etcd)
      : is_etcd_(is_etcd), setting_(is_etcd ? "--data-dir" : "ZOO_DATA_DIR") {}

  // Among equals, the place that was added first wins.
  void add(DataPlace place) {
    place.data = absolute_directory(place.data);
    if (!place.log.empty()) place.log = absolute_directory(place.log);
    places_.push_back(place);
    // A volume at the directory in which Apache ZooKeeper writes can serve as the data directory.
    const std::string inner = Path(place.data) / store::kJavaName;
    if (!is_etcd_ && place.use == DataPlace::Use::any && mounts_.holding(inner).point == inner)
      places_.push_back({inner});
  }

  Result<ImageDirectories> run(const std::string& named_data, const std::optional<std::string>& named_log,
                               const std::string& fallback) const {
    const auto place = Path(named_data).is_absolute() ? named_place(named_data) : unnamed_place(fallback);
    if (!place) return place.fault();
    const auto log = named_log ? Result<std::string>(named_log_of(*place, *named_log)) : log_of(*place);
    if (!log) return log.fault();
    ImageDirectories found{place->data, is_same_directory(*log, place->data) ? "" : *log};
    add_warnings(found);
    return found;
  }

 private:
  using PlaceTest = std::function<bool(const DataPlace&)>;

  // Without duplicates: a volume may be mounted at two paths.
  std::vector<DataPlace> places_where(const PlaceTest& test) const {
    std::vector<DataPlace> found;
    for (const DataPlace& place : places_) {
      const auto is_same = [&](const DataPlace& other) { return is_same_directory(other.data, place.data); };
      if (test(place) && std::none_of(found.begin(), found.end(), is_same)) found.push_back(place);
    }
    return found;
  }

  // A tmpfs or a read-only mount far above the directory, such as /var, was not meant for it.
  Mount::Kind kind_under(const Path& directory) const {
    const Mount mount =
        mounts_.holding((is_etcd_ ? directory / etcd_entry::kMemberName : directory) / store::kStoreName);
    const bool is_near = mount.point.size() >= directory.parent_path().native().size();
    const bool can_keep = mount.kind != Mount::Kind::memory && !mount.is_read_only;
    return is_near || can_keep ? mount.kind : Mount::Kind::layer;
  }

  // Also a bind mount from the host's tmpfs, which outlasts the container but not a reboot.
  bool is_on_tmpfs(const Path& directory) const {
    struct statfs status {};
    const Mount mount = mounts_.holding(directory / store::kStoreName);
    return ::statfs(mount.point.c_str(), &status) == 0 && status.f_type == TMPFS_MAGIC;
  }

  // Whether a tmpfs would lose the log and leave the data, which is of no use without it.
  bool loses_log(const std::string& data, const std::string& log) const {
    if (log.empty()) return false;
    if (kind_under(log) == Mount::Kind::memory) return kind_under(data) != Mount::Kind::memory;
    return is_on_tmpfs(log) && !is_on_tmpfs(data);
  }

  // Null if the user has mounted none of them.
  const DataPlace* best_mounted(DataPlace::Use use) const {
    const DataPlace* best = nullptr;
    Mount::Kind best_kind = Mount::Kind::declared;
    for (const DataPlace& place : places_) {
      if (const Mount::Kind kind = kind_under(place.data); place.use == use && kind > best_kind) {
        best = &place;
        best_kind = kind;
      }
    }
    return best;
  }

  Result<DataPlace> named_place(const std::string& name) const {
    const DataPlace& previous = places_.front();
    DataPlace named{absolute_directory(name), previous.log};
    if (previous.is_previous && !named.has_data() && previous.has_data()) return previous;
    const auto known = places_where([&](const DataPlace& place) { return place.data == named.data; });
    if (!known.empty()) named = known.front();
    named.data = name;
    return named;
  }

  Result<DataPlace> unnamed_place(const std::string& fallback) const {
    const std::initializer_list<PlaceTest> tests = {
        [](const DataPlace& place) { return place.is_previous && !store_in(place.data).empty(); },
        [](const DataPlace& place) { return place.use != DataPlace::Use::mention && place.has_data(); },
        // The server itself decides whether a log without its data is enough.
        [](const DataPlace& place) { return has_any_log(place.log); }};
    for (const PlaceTest& test : tests) {
      std::vector<DataPlace> used = places_where(test);
      if (!std::ranges::all_of(used, &DataPlace::yields))
        std::erase_if(used, std::mem_fn(&DataPlace::yields));
      if (used.size() == 1 || (!used.empty() && used.front().is_previous)) return used.front();
      if (used.empty()) continue;
      std::vector<std::string> names;
      names.reserve(used.size());
      for (const DataPlace& place : used) names.push_back(place.has_data() ? place.data : place.log);
      return make_fault("several directories hold data: {}. Set {} to the right one, or unmount the others",
                        fmt::join(names, ", "), setting_);
    }
    if (const DataPlace* mounted = best_mounted(DataPlace::Use::any)) return *mounted;
    const DataPlace* for_log = best_mounted(DataPlace::Use::log);
    if (for_log != nullptr && kind_under(for_log->data) == Mount::Kind::lasting) return *for_log;
    const auto known = places_where([&](const DataPlace& place) { return place.data == fallback; });
    return known.empty() ? DataPlace{fallback} : known.front();
  }

  std::string named_log_of(const DataPlace& place, const std::string& name) const {
    const std::string& previous = place.log.empty() ? place.data : place.log;
    const bool stays = !name.empty() && place.is_previous && !has_any_log(name) && has_any_log(previous);
    return stays ? previous : name;
  }

  // The log directories of other images, unless they belong to the data of another server.
  std::vector<std::string> spare_logs(const DataPlace& own) const {
    std::vector<std::string> logs;
    for (const DataPlace& place : places_) {
      const auto is_same = [&](const std::string& log) { return is_same_directory(log, place.log); };
      if (place.log.empty() || is_same(own.log) || std::any_of(logs.begin(), logs.end(), is_same)) continue;
      if (is_same_directory(place.data, own.data) || !place.has_data()) logs.push_back(place.log);
    }
    return logs;
  }

  // The directory in which `holds_log` finds the log of this data. Empty if there is none.
  Result<std::string> existing_log(const DataPlace& place,
                                   const std::function<bool(const Path&)>& holds_log) const {
    if (!place.log.empty() && holds_log(place.log)) return place.log;
    if (holds_log(place.data)) return place.data;
    std::vector<std::string> logs = spare_logs(place);
    std::erase_if(logs, [&](const std::string& log) { return !holds_log(log); });
    if (logs.size() <= 1) return logs.empty() ? std::string() : logs.front();
    return make_fault("several directories may hold the transaction log of {}: {}. Unmount the wrong one",
                      place.data, fmt::join(logs, ", "));
  }

  Result<std::string> log_of(const DataPlace& place) const {
    const Path server_dir = etcd_entry::find_server_dir(place.data);
    const std::string store = store_in(place.data);
    // A return from the replaced server comes first: its log must not be missed.
    if (has_replaced_state(place.data) && !place.log.empty() && has_replaced_log(place.log)) return place.log;
    if (!store.empty()) {
      const auto holds_log = [&](const Path& directory) {
        return entries_of_store(directory / store).has_log();
      };
      if (holds_log(server_dir)) return place.data;
      auto log = existing_log(place, holds_log);
      if (!log || !log->empty()) return log;
      // The log is lost. The store then reports the directory in which it misses it. A member writes its next
      // log there.
      if (list_store(server_dir).has(store::kFormatFile))
        return loses_log(place.data, place.log) ? std::string() : place.log;
    }
    if (place.has_data()) {
      auto log = existing_log(place, has_replaced_log);
      if (!log || !log->empty()) return log;
    }
    return has_any_log(place.log) ? place.log : new_log(place);
  }

  std::string new_log(const DataPlace& place) const {
    const auto is_suitable = [&](const std::string& log) {
      const Mount::Kind kind = kind_under(log);
      return (kind == Mount::Kind::lasting || kind == Mount::Kind::memory) && !loses_log(place.data, log);
    };
    if (!place.log.empty() && is_suitable(place.log)) return place.log;
    for (const std::string& log : spare_logs(place)) {
      if (is_suitable(log) && mounts_.holding(log).point == log && !has_any_log(log)) return log;
    }
    return "";
  }

  // Empty unless the log is on a tmpfs without its data, or is missing and may have been on one.
  std::string tmpfs_warning(const ImageDirectories& found) const {
    constexpr const char* kAdvice = "See \"A transaction log on a tmpfs\" in docs/kubernetes.md";
    if (is_etcd_) return "";
    const bool is_missing =
        list_store(found.data).has(store::kFormatFile) && !has_any_log(found.data) && !has_any_log(found.log);
    const auto missing = [&](const std::string& log) {
      return fmt::format(
          "the transaction log of {} is missing. If it was in {}, that tmpfs has lost it. A member of an "
          "ensemble copies the leader's data, and a standalone server needs a backup. {}",
          found.data, log, kAdvice);
    };
    if (loses_log(found.data, found.log)) {
      if (is_missing) return missing(found.log);
      return fmt::format(
          "the transaction log is in {}, a tmpfs, and {} is of no use once that is emptied. {}", found.log,
          found.data, kAdvice);
    }
    for (const DataPlace& place : places_) {
      if (is_missing && loses_log(found.data, place.log)) return missing(place.log);
    }
    return "";
  }

  void add_warnings(ImageDirectories& found) const {
    const auto is_other = [&](const DataPlace& place) {
      return !is_same_directory(place.data, found.data) && !is_same_directory(place.data, found.log);
    };
    for (const DataPlace& place :
         places_where([&](const DataPlace& each) { return is_other(each) && each.has_data(); })) {
      found.warnings.push_back(
          fmt::format("{} holds data that is not used, because the data directory is {}. To use it, set {}",
                      place.data, found.data, setting_));
    }
    const auto lasts = [&](const std::string& path) { return kind_under(path) == Mount::Kind::lasting; };
    if (const auto mounted = mounts_.lasting_directories(); !lasts(found.data) && !mounted.empty()) {
      found.warnings.push_back(fmt::format(
          "{} {} mounted, but the data is in {}, which is not a named volume. To keep the data, move it to a "
          "named volume and set {}",
          fmt::join(mounted, ", "), mounted.size() == 1 ? "is" : "are", found.data, setting_));
    }
    if (const std::string warning = tmpfs_warning(found); !warning.empty()) {
      found.warnings.push_back(warning);
    } else if (!found.log.empty() && lasts(found.data) != lasts(found.log)) {
      const auto& [kept, lost] =
          lasts(found.data) ? std::pair(found.data, found.log) : std::pair(found.log, found.data);
      found.warnings.push_back(
          fmt::format("{} is not a named volume, and {} is of no use without it. Copy it into a named volume "
                      "before you remove this container",
                      lost, kept));
    }
  }

  bool is_etcd_;
  const char* setting_;
  MountTable mounts_;
  std::vector<DataPlace> places_;
};

}  // namespace

Result<ImageDirectories> find_zookeeper_directories(const ZooKeeperDirectories& given) {
  using Use = DataPlace::Use;
  constexpr const char* kConfluentLog = "/var/lib/zookeeper/log";
  constexpr const char* kDebeziumLog = "/zookeeper/txns";
  DirectorySearch search(false);
  // A relative name is resolved against the working directory, which is part of the image.
  const bool is_relative = !given.named_data.empty() && Path(given.named_data).is_relative();
  search.add({given.previous_data, given.previous_log, is_relative ? Use::existing : Use::any, true});
  const std::string fallback = absolute_directory(Path(kImageDataVolume) / given.named_data);
  if (is_relative) search.add({fallback, kImageLogVolume});
  search.add({kImageDataVolume, kImageLogVolume});
  search.add({"/bitnami/zookeeper/data"});
  search.add({"/var/lib/zookeeper/data", kConfluentLog});
  // The directory of wurstmeister's image has ZooKeeper's version in its name.
  for (const std::string& name : names_in_directory("/opt")) {
    if (name.starts_with("zookeeper")) search.add({Path("/opt") / name / "data"});
  }
  search.add({"/zookeeper/data", kDebeziumLog, Use::any, false, true});
  for (const char* log : {kImageLogVolume, kConfluentLog, kDebeziumLog}) search.add({log, "", Use::log});
  // Confluent's zookeeper.properties names the first. The second is a volume that was mounted too high.
  for (const char* parent : {"/var/lib/zookeeper", "/bitnami/zookeeper"})
    search.add({parent, "", Use::existing});
  const bool is_log_relative =
      given.named_log && !given.named_log->empty() && given.named_log->front() != '/';
  return search.run(given.named_data, is_log_relative ? std::nullopt : given.named_log, fallback);
}

Result<ImageDirectories> find_etcd_directories(const EtcdDirectories& given) {
  using Use = DataPlace::Use;
  constexpr const char* kBitnamiData = "/bitnami/etcd/data";
  constexpr const char* kImageWorkingDirectory = "/usr/share/paddock";
  const bool is_log_relative = !given.log.empty() && given.log.front() != '/';
  const auto log_in = [&](const Path& base) { return given.log.empty() ? Path() : base / given.log; };
  const std::string working = absolute_directory(".");
  const auto use_of = [&](const std::string& base) {
    // A volume at the working directory hides the image's scripts, so the mount must be the data's own.
    const std::string data = absolute_directory(Path(base) / given.data / etcd_entry::kMemberName);
    return base != kImageWorkingDirectory || MountTable().holding(data).point.size() > base.size()
               ? Use::any
               : Use::existing;
  };

  DirectorySearch search(true);
  // Release 0.2.0 applied Bitnami's default only in the entry point, which leaves the working directory.
  const bool was_bitnami = given.has_bitnami_variables && working != kImageWorkingDirectory;
  if (given.is_default && was_bitnami) search.add({kBitnamiData, log_in(working), Use::any, true});
  search.add({Path(working) / given.data, log_in(working), use_of(working), true});
  if (given.is_default) search.add({kBitnamiData, log_in("/opt/bitnami/etcd")});
  // The working directories of etcd's image since 3.5.7 and before, of Bitnami's, and of this one.
  for (const char* base :
       {"/var/lib/etcd", "/", "/opt/bitnami/etcd", kImageWorkingDirectory, kImageDataVolume}) {
    search.add({Path(base) / given.data, log_in(base), use_of(base)});
    // A member that has got another name starts empty, as etcd does.
    for (const std::string& name : given.is_default ? names_in_directory(base) : std::vector<std::string>()) {
      if (name.ends_with(".etcd")) search.add({Path(base) / name, "", Use::mention});
    }
  }
  for (const char* usual : {kBitnamiData, "/bitnami/etcd", "/var/lib/etcd", "/etcd-data", kImageDataVolume})
    search.add({usual, "", Use::mention});
  return search.run(given.data, is_log_relative ? std::nullopt : std::optional(given.log),
                    absolute_directory(Path(kImageDataVolume) / given.data));
}

}  // namespace paddock
