#include "server/config/control_groups.h"

#include <algorithm>
#include <fstream>
#include <sstream>

#include "protocol/base/text.h"

namespace paddock::config {
namespace {

namespace fs = std::filesystem;

bool has_controller(const std::string& controllers, std::string_view wanted) {
  const auto names = parts_of(controllers, ',');
  return std::find(names.begin(), names.end(), wanted) != names.end();
}

}  // namespace

std::vector<fs::path> control_groups(const std::string& root, const std::string& membership,
                                     std::string_view controller) {
  std::vector<fs::path> groups;
  std::istringstream lines(membership);
  for (std::string line; std::getline(lines, line);) {  // ID:CONTROLLERS:PATH; the second version names none
    std::istringstream fields(line);
    std::string id, controllers, path;
    std::getline(fields, id, ':');
    std::getline(fields, controllers, ':');
    std::getline(fields, path);
    if (path.empty() || (!controllers.empty() && !has_controller(controllers, controller))) continue;
    // A container sees its own group as the root, whatever the path says.
    for (fs::path group = path; true; group = group.parent_path()) {
      groups.push_back(fs::path(root) / controllers / group.relative_path());
      if (!group.has_relative_path()) break;
    }
  }
  return groups;
}

std::string text_of_kernel_file(const fs::path& path) {
  // A stream iterator would throw if the file opens and the read fails.
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.fail() ? std::string() : text.str();
}

}  // namespace paddock::config
