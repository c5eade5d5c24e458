#include "client/program/shell/command.h"

namespace paddock::client::shell {
namespace {

std::vector<Family>& families() {
  static std::vector<Family> table = {reading_commands(),     navigation_commands(), searching_commands(),
                                      writing_commands(),     editing_commands(),    copying_commands(),
                                      comparing_commands(),   acl_commands(),        watching_commands(),
                                      transaction_commands(), quota_commands(),      cluster_commands(),
                                      health_commands(),      load_commands(),       maintenance_commands(),
                                      lookup_commands(),      session_commands(),    program_commands()};
  return table;
}

}  // namespace

void add_commands(Family family) {
  families().push_back(std::move(family));
}

const std::vector<Family>& command_table() {
  return families();
}

}  // namespace paddock::client::shell
