// paddockd --image-directories: tells the scripts of the container image which directories a server will use
// (server/startup/image_directories.h). It is no interface for users, and changes no file.
//
//   --image-directories zookeeper DATA LOG PREVIOUS_DATA PREVIOUS_LOG     "-": the user has named none
//   --image-directories etcd [ETCD_FLAG...]
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace paddock {

// Returns one line for the data directory, one for the log's, which may be empty, and one for each warning.
Result<std::string> describe_image_directories(const std::vector<std::string>& arguments);

}  // namespace paddock
