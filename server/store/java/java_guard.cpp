#include "server/store/java/java_guard.h"

#include <algorithm>
#include <string_view>

#include "server/store/directory/durable_file.h"

namespace paddock::store {
namespace {

// Java reads "+0" as a zxid; zxid_in_java_name() and its likes in earlier versions do not. Apache ZooKeeper
// up to 3.5 takes only a name of two parts for a snapshot's, so there the text alone says what to do.
constexpr std::string_view kGuardPrefix = "snapshot.+0";
constexpr const char* kGuardNames[] = {"snapshot.+0.the-data-is-in-paddock-now--read-this-file",
                                       "snapshot.+0"};
// What Java looks for at the end of a snapshot before it tries to read it.
constexpr std::string_view kGuardEnd("\0\0\0\1/", 5);

constexpr char kGuardText[] =
    R"(The data of this server is in the directory "paddock" beside "version-2": a Paddock server has run here.

Apache ZooKeeper would begin with an empty tree. This file, which it takes for a snapshot and cannot read, keeps
it from that.

To go on with Paddock, start Paddock. This file does no harm.
To go back to Apache ZooKeeper with all data, stop Paddock and run
    paddockd --export ZOO_CFG DATADIR
with this server's zoo.cfg and dataDir. It puts the data here in the place of this file.
See docs/migrating.md#return-to-apache-zookeeper.
To begin with an empty tree, or with what an ensemble sends, remove the directory "version-2".

)";

}  // namespace

Result<bool> is_guarded_against_java(Env& env, const std::string& version_2) {
  const auto names = list_if_exists(env, version_2);
  if (!names.ok()) return names.fault();
  const auto is_guard = [](std::string_view name) { return name.starts_with(kGuardPrefix); };
  const auto is_snapshot = [](std::string_view name) { return name.starts_with("snapshot."); };
  return std::any_of(names->begin(), names->end(), is_guard) &&
         std::none_of(names->begin(), names->end(),
                      [&](std::string_view name) { return is_snapshot(name) && !is_guard(name); });
}

Result<bool> has_guard(Env& env, const std::string& version_2) {
  return env.exists(version_2 + "/" + kGuardNames[0]);
}

Status guard_against_java(Env& env, const std::string& version_2) {
  for (const char* name : kGuardNames) {
    const auto there = env.exists(version_2 + "/" + name);
    if (!there.ok()) return there.fault();
    if (*there) continue;
    if (Status done = env.make_directories(version_2); !done.ok()) return done;
    const std::string content = std::string(kGuardText).append(kGuardEnd);
    if (Status done = write_whole_file(env, version_2, name, content); !done.ok()) return done;
  }
  return ok_status();
}

Status remove_guard(Env& env, const std::string& version_2) {
  for (const char* name : kGuardNames) {
    if (Status done = remove_file_if_there(env, version_2, version_2 + "/" + name); !done.ok()) return done;
  }
  return ok_status();
}

}  // namespace paddock::store
