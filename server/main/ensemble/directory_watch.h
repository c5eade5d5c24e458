// DirectoryWatch notices that dataDir or dataLogDir leads to another directory than the one that the member
// has opened, as after a late mount. The open files are hidden then: a restart would not find what the member
// writes to them, and the next log segment cannot be created. The owner therefore starts the server again.
//
// Owner: main. Threads: the loop thread. Another thread looks once a second, because a disk may hang.
//
// A path that cannot be examined counts as unchanged. The store reports a failing disk.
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

// The device and inode of each path that exists.
using DirectoryLocations = std::map<std::string, std::pair<dev_t, ino_t>>;

// It blocks while a disk hangs.
DirectoryLocations locate_directories(const std::vector<std::string>& paths);

// The first of `paths` that no longer leads to its place in `opened`, or empty. A path that `opened` lacks
// has changed as soon as it exists. It blocks while a disk hangs.
std::string first_changed(const std::vector<std::string>& paths, const DirectoryLocations& opened);

class DirectoryWatch {
 public:
  // Calls `on_change` once, with the result of first_changed().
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
