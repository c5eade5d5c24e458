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

namespace paddock {

// The device and inode of the held directory of each path, if it has one.
using DirectoryLocations = std::map<std::string, std::pair<dev_t, ino_t>>;

// It blocks while a disk hangs.
DirectoryLocations locate_directories(const std::vector<std::string>& paths);

class DirectoryWatch {
 public:
  // Calls `on_change` once, with the first of `paths` that no longer leads to its place in `opened`. A path
  // that `opened` lacks has changed as soon as it exists.
  DirectoryWatch(boost::asio::io_context& io, std::vector<std::string> paths, DirectoryLocations opened,
                 std::function<void(const std::string&)> on_change);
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
