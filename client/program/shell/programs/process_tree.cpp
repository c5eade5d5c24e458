#include "client/program/shell/programs/process_tree.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>

namespace paddock::client::shell {
namespace {

std::multimap<pid_t, Descendant> processes_by_parent() {
  namespace fs = std::filesystem;
  std::multimap<pid_t, Descendant> found;
  std::error_code error;
  if (fs::read_symlink("/proc/self", error) != std::to_string(::getpid())) return found;
  for (fs::directory_iterator entry("/proc", error); !error && entry != fs::directory_iterator();
       entry.increment(error)) {
    Descendant process;
    if (!(std::istringstream(entry->path().filename().string()) >> process.pid)) continue;
    // "pid (name) state parent group ...". The name may contain any character.
    std::string stat;
    std::ifstream file(entry->path() / "stat");
    std::getline(file, stat, '\0');
    std::istringstream fields(stat.substr(stat.rfind(')') + 1));
    char state = 0;
    pid_t parent = 0;
    if (!(fields >> state >> parent >> process.group >> process.session)) continue;
    process.is_zombie = state == 'Z';
    found.emplace(parent, process);
  }
  return found;
}

}  // namespace

std::vector<Descendant> descendants() {
  auto processes = processes_by_parent();
  std::vector<Descendant> found;
  const auto add_children = [&](pid_t parent) {
    while (const auto child = processes.extract(parent)) found.push_back(child.mapped());
  };
  add_children(::getpid());
  for (size_t next = 0; next < found.size(); ++next) add_children(found[next].pid);
  return found;
}

}  // namespace paddock::client::shell
