// Where a server in the container image keeps its data and its transaction log. The image replaces several
// others, each with its own directories. One rule serves ZooKeeper and etcd:
//
// 1. An absolute directory that the user names is used as it is. The exception is a name that release 0.2.0
//    ignored: if that release has left data elsewhere, and the named directory has none, the data stays.
// 2. Otherwise existing data wins, Paddock's or the replaced server's. The directory that release 0.2.0 would
//    choose comes first, and Debezium's last. If several of the others have data, the choice fails.
// 3. A new server uses the directory that the user has mounted, among those of the replaced images.
// 4. If nothing is mounted, it uses the volume that the image declares.
//
// An existing log stays where it is. A new log goes with the data, unless the user has named or mounted a
// place for it. A tmpfs that is only mounted takes it only if the data is on a tmpfs too. A directory that
// this user may not read counts as one with data.
//
// The functions change no file. Call them only if runs_in_image(). They block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace paddock {

struct ImageDirectories {
  std::string data;
  std::string log;  // empty: the log is in `data`
  // Data that is left unused, data that the next container will not find, and a log that a tmpfs has lost.
  std::vector<std::string> warnings{};
};

struct ZooKeeperDirectories {
  std::string named_data;                // empty: not named
  std::optional<std::string> named_log;  // empty: with the data
  // The choice of release 0.2.0, which depended on the variables of the replaced images.
  std::string previous_data;
  std::string previous_log;
};
Result<ImageDirectories> find_zookeeper_directories(const ZooKeeperDirectories& given);

struct EtcdDirectories {
  std::string data;  // --data-dir, or NAME.etcd
  std::string log;   // --wal-dir, or empty
  bool is_default = false;
  bool has_bitnami_variables = false;
};
Result<ImageDirectories> find_etcd_directories(const EtcdDirectories& given);

}  // namespace paddock
