// DirectoryWatch notices that a path no longer leads to the directory that the server holds
// (protocol/config/held_directories.h), as after a late mount. The server still writes only into that
// directory, but its next start would not find those writes. The owner therefore starts the server again.
//
// Owner: main. Threads: the loop thread. Another thread looks once a second, because a disk may hang.
//
// A path counts as unchanged if it cannot be examined, or if it is missing because the held directory was
// deleted. The store reports both as a failure of the disk.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/errands/inbox.h"
#include "server/store/directory/layout.h"

namespace paddock {

// The server also writes beside its store: ZooKeeper's guard files, etcd's entry files, and often its
// configuration.
std::vector<std::string> data_directories(const store::DataDirs& dirs);

// Where the data directories of the runs of this process are. Locating them blocks while a disk hangs.
class OpenedDirectories {
 public:
  // Call one before the store opens, and one after: a disk that appears during a wait is a change, and a new
  // directory is none.
  void locate_before_opening(const store::DataDirs& dirs);
  void locate_created();
  // The current run has recorded votes or acknowledgements.
  void note_acknowledged() { acknowledged_in_ = current_; }
  // An earlier run has recorded them in other directories than the current ones.
  bool has_hidden_writes() const { return !acknowledged_in_.empty() && acknowledged_in_ != current_; }
  // The first path that no longer leads to its directory, or that had none and exists now. Empty: none.
  std::string changed_path() const;

 private:
  using Locations = std::map<std::string, std::pair<dev_t, ino_t>>;  // of the paths that have a directory

  bool has_changed(const std::string& path) const;

  std::vector<std::string> paths_;
  Locations current_;
  Locations acknowledged_in_;
};

class DirectoryWatch {
 public:
  // Logs the first change, and then calls `on_change`.
  DirectoryWatch(boost::asio::io_context& io, OpenedDirectories opened, std::function<void()> on_change);
  ~DirectoryWatch() { *is_closed_ = true; }
  DirectoryWatch(const DirectoryWatch&) = delete;
  DirectoryWatch& operator=(const DirectoryWatch&) = delete;

  // False if there was no thread for it.
  bool is_watching() const { return is_watching_; }

 private:
  errands::Inbox inbox_;
  const std::shared_ptr<std::atomic<bool>> is_closed_ = std::make_shared<std::atomic<bool>>(false);
  bool is_watching_ = false;
};

}  // namespace paddock
