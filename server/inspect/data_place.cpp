#include "server/inspect/data_place.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>

#include "protocol/jute/reader.h"
#include "server/store/directory/base.h"
#include "server/store/directory/survey.h"
#include "server/store/java/java_directory.h"
#include "server/store/java/java_log.h"
#include "server/store/java/java_snapshot.h"
#include "server/store/log/wal_format.h"
#include "server/store/log/wal_segment.h"
#include "server/store/snapshot/snapshot_file.h"

namespace paddock::inspect {
namespace {

namespace fs = std::filesystem;

constexpr size_t kMagicBytes = 8;

bool is_directory(const std::string& path) {
  std::error_code ignored;
  return fs::is_directory(path, ignored);
}

// A path that cannot be examined counts, so that opening it reports the cause.
bool is_there(const std::string& path) {
  std::error_code error;
  return fs::exists(path, error) || error;
}

// "data/" and "data" are one place.
std::string without_slash(std::string place) {
  while (place.size() > 1 && place.back() == '/') place.pop_back();
  return place;
}

enum class Content { segment, received_snapshot, java_log, java_snapshot, other };

Result<Content> content_of(store::Env& env, const std::string& path) {
  auto file = env.open(path, store::Env::Open::existing);
  if (!file.ok()) return file.fault();
  const auto head = (*file)->read_at(0, kMagicBytes);
  if (!head.ok()) return head.fault();
  if (head->starts_with(store::kSegmentMagic)) return Content::segment;
  if (head->starts_with(store::kReceivedSnapshotMagic)) return Content::received_snapshot;
  const int32_t java_magic = jute::Reader(*head).read_int();
  if (java_magic == store::kJavaLogMagic) return Content::java_log;
  if (java_magic == store::kJavaSnapshotMagic) return Content::java_snapshot;
  const bool compressed = head->starts_with("\x1f\x8b") || head->starts_with("\x82SNAPPY");
  return compressed ? Content::java_snapshot : Content::other;
}

std::vector<std::string> names_in(store::Env& env, const std::string& directory) {
  auto names = env.list(directory);
  return names.ok() ? std::move(*names) : std::vector<std::string>();
}

bool is_java_directory(const std::vector<std::string>& names) {
  return std::ranges::any_of(names, [](std::string_view name) {
    return store::zxid_in_java_name(name, "log.") || store::zxid_in_java_name(name, "snapshot.");
  });
}

// Which directory a place stands for.
struct Home {
  enum class Kind { paddock, java, wal, checkpoint } kind;
  std::string path;
};

Result<Home> home_of(store::Env& env, const std::string& place) {
  const store::DataDirs dirs = store::locate_dirs(place, {});
  const std::string paddock = dirs.store().data;
  const std::string java = dirs.java().data;
  const bool has_paddock = is_directory(paddock);
  if (has_paddock && is_java_directory(names_in(env, java))) {
    return make_fault("{} holds data of both Paddock and ZooKeeper; specify {} or {}", place, paddock, java);
  }
  if (has_paddock) return Home{Home::Kind::paddock, paddock};
  const auto java_listing = store::list_directory(env, java);
  if (!java_listing.ok()) return java_listing.fault();
  if (is_java_directory(java_listing->names)) return Home{Home::Kind::java, java};
  const auto listing = store::list_directory(env, place);
  if (!listing.ok()) return listing.fault();
  const auto& names = listing->names;
  if (listing->has_data()) return Home{Home::Kind::paddock, place};
  if (is_java_directory(names)) return Home{Home::Kind::java, place};
  if (std::ranges::any_of(names, [](const std::string& name) { return store::segment_index(name).has_value(); })) {
    return Home{Home::Kind::wal, place};
  }
  if (std::ranges::any_of(names, [](const std::string& name) { return name == "CURRENT"; })) {
    return Home{Home::Kind::checkpoint, place};
  }
  return make_fault("{} holds no data of Paddock or ZooKeeper", place);
}

Result<LogPlace> with_segments(store::Env& env, LogPlace log, const std::string& directory) {
  const auto names = env.list(directory);
  if (!names.ok()) return names.fault();
  for (const std::string& name : *names) {
    if (store::segment_index(name)) log.files.push_back(directory + "/" + name);
  }
  if (log.files.empty()) return make_fault("{} holds no log segment", directory);
  return log;
}

// A dataDir knows which log counts. A dataLogDir does not: there must be no choice.
Result<std::string> wal_of(store::Env& env, const std::string& paddock, const std::string& state_directory) {
  const auto listing = store::list_directory(env, paddock);
  if (!listing.ok()) return listing.fault();
  const store::Listing& entries = *listing;
  const bool is_told = !state_directory.empty() && is_there(store::kBaseFile.in(state_directory));
  const auto base = store::read_base(env, {is_told ? state_directory : paddock, paddock});
  if (!base.ok()) return base.fault();
  const std::string counts = store::wal_directory({paddock, paddock}, base->number);
  const bool knows = is_told || entries.has(store::kBaseFile) || is_there(store::checkpoint_directory({paddock, paddock}, 0));
  if (knows && is_directory(counts)) return counts;
  std::vector<std::string> logs;
  for (const std::string& name : entries.names) {
    if (const auto number = store::base_of(name, store::kWalPart))
      logs.push_back(store::wal_directory({paddock, paddock}, *number));
  }
  if (knows || logs.empty())
    return make_fault("{} holds no log; if dataLogDir is set, specify that directory", paddock);
  if (logs.size() == 1) return logs.front();
  return make_fault(
      "{} holds several logs; specify one of them (the file BASE in dataDir identifies the current one)",
      paddock);
}

Result<LogPlace> log_in(store::Env& env, const Home& home, const std::string& state_directory) {
  LogPlace log;
  log.whole = true;
  log.directory = home.path;
  switch (home.kind) {
    case Home::Kind::checkpoint:
      return make_fault("{} is a checkpoint, not a log; use 'snapshot' to show it", home.path);
    case Home::Kind::wal:
      log.directory.clear();
      return with_segments(env, log, home.path);
    case Home::Kind::paddock: {
      const auto wal = wal_of(env, home.path, state_directory);
      return wal.ok() ? with_segments(env, log, *wal) : wal.fault();
    }
    case Home::Kind::java: {
      log.maker = Maker::zookeeper;
      const auto files = store::java_logs(env, {home.path, home.path});
      if (!files.ok()) return files.fault();
      for (const store::JavaFile& file : *files) log.files.push_back(file.path);
      if (log.files.empty())
        return make_fault("{} holds no log; if dataLogDir is set, specify that directory", home.path);
      return log;
    }
  }
  return log;
}

Result<TreePlace> tree_in(store::Env& env, const Home& home) {
  switch (home.kind) {
    case Home::Kind::wal:
      return make_fault("{} is a log, not a snapshot; use 'log' to show it", home.path);
    case Home::Kind::checkpoint:
      return TreePlace{TreeForm::checkpoint, home.path, {}, {}};
    case Home::Kind::paddock: {
      const store::StoreDirectories directories{home.path, home.path};
      const auto base = store::read_base(env, directories);
      if (!base.ok()) return base.fault();
      TreePlace tree{
          TreeForm::checkpoint, store::checkpoint_directory(directories, base->number), home.path, {}};
      if (!base->has_checkpoint) {
        tree = {TreeForm::received_snapshot, store::snapshot_path(directories, base->number), home.path, {}};
      }
      if (!is_there(tree.path))
        return make_fault("{} holds no checkpoint; if it is a dataLogDir, specify dataDir instead",
                          home.path);
      return tree;
    }
    case Home::Kind::java: {
      const auto newest = store::newest_java_snapshot(env, {home.path, home.path});
      if (!newest.ok()) return newest.fault();
      if (newest->file.path.empty())
        return make_fault("{} holds no snapshot; specify the server's dataDir", home.path);
      return TreePlace{TreeForm::zookeeper_snapshot, newest->file.path, home.path, newest->passed_over};
    }
  }
  return TreePlace{};
}

}  // namespace

Result<LogPlace> find_log(store::Env& env, const std::string& named, const std::string& state_directory) {
  const std::string place = without_slash(named);
  if (!is_there(place)) return make_fault("{}: no such file or directory", place);
  if (is_directory(place)) {
    const auto home = home_of(env, place);
    return home.ok() ? log_in(env, *home, state_directory) : home.fault();
  }
  const auto content = content_of(env, place);
  if (!content.ok()) return content.fault();
  if (*content == Content::segment) return LogPlace{Maker::paddock, {place}, false, {}};
  if (*content == Content::java_log) return LogPlace{Maker::zookeeper, {place}, false, {}};
  if (*content == Content::other) return make_fault("{} is not a log of Paddock or ZooKeeper", place);
  return make_fault("{} is a snapshot, not a log; use 'snapshot' to show it", place);
}

Result<TreePlace> find_tree(store::Env& env, const std::string& named) {
  const std::string place = without_slash(named);
  if (!is_there(place)) return make_fault("{}: no such file or directory", place);
  if (is_directory(place)) {
    const auto home = home_of(env, place);
    return home.ok() ? tree_in(env, *home) : home.fault();
  }
  const auto content = content_of(env, place);
  if (!content.ok()) return content.fault();
  switch (*content) {
    case Content::received_snapshot:
      return TreePlace{TreeForm::received_snapshot, place, {}, {}};
    case Content::java_snapshot:
      return TreePlace{TreeForm::zookeeper_snapshot, place, {}, {}};
    case Content::other:
      return make_fault("{} is not a snapshot of Paddock or ZooKeeper", place);
    default:
      return make_fault("{} is a log, not a snapshot; use 'log' to show it", place);
  }
}

Result<bool> is_in_use(const std::string& directory) {
  const auto kept = keep_unused(directory);
  return kept.ok() || kept.fault().kind == FaultKind::locked ? Result<bool>(!kept.ok()) : kept.fault();
}

Result<KeptUnused> keep_unused(const std::string& directory) {
  const std::string path = store::kLockFile.in(directory);
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return errno == ENOENT ? Result<KeptUnused>(KeptUnused()) : store::system_fault(errno, "open", path);
  KeptUnused kept(new int(fd), [](const int* held) {
    ::close(*held);
    delete held;
  });
  if (::flock(fd, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK) return kept;
  return make_fault(FaultKind::locked, "{}: a server is running on this directory; stop it first", directory);
}

}  // namespace paddock::inspect
