#include "server/main/commands/directories_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/etcd_entry/start/etcd_command.h"
#include "server/startup/image_directories.h"

namespace paddock {
namespace {

Result<ImageDirectories> directories_for(const std::vector<std::string>& arguments) {
  constexpr size_t kZooKeeperArguments = 5;
  if (!arguments.empty() && arguments[0] == "etcd")
    return etcd_directories({arguments.begin() + 1, arguments.end()});
  if (arguments.size() != kZooKeeperArguments || arguments[0] != "zookeeper")
    return make_fault("--image-directories is for the scripts of the container image");
  return find_zookeeper_directories({arguments[1] == "-" ? "" : arguments[1],
                                     arguments[2] == "-" ? std::nullopt : std::optional(arguments[2]),
                                     arguments[3], arguments[4]});
}

}  // namespace

Result<std::string> describe_image_directories(const std::vector<std::string>& arguments) {
  const auto found = directories_for(arguments);
  if (!found) return found.fault();
  return fmt::format("{}\n{}\n{}", found->data, found->log, fmt::join(found->warnings, "\n"));
}

}  // namespace paddock
