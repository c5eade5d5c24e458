#include "client/shell/command.h"

#include <algorithm>

#include "client/shell/input/suggestion.h"

namespace paddock::client::shell {
namespace {

// Names from other shells that are too different from ours to be found by their spelling.
constexpr std::pair<std::string_view, std::string_view> kForeignCommands[] = {
    {"cat", "get"},        {"copy", "cp"},          {"del", "delete"},          {"dir", "ls"},
    {"list", "ls"},        {"mkdir", "create"},     {"put", "create --or-set"}, {"remove", "delete"},
    {"rmdir", "delete"},   {"status", "health"},    {"touch", "create"},        {"undo", "restore"},
    {"revert", "restore"}, {"rollback", "restore"}, {"login", "addauth"}};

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

const Command* find_command(std::string_view name) {
  for (const Family& family : command_table()) {
    for (const Command& command : family.commands) {
      if (command.name == name || (!name.empty() && command.also == name)) return &command;
    }
  }
  return nullptr;
}

std::string suggest_command(std::string_view name) {
  for (const auto& [foreign, ours] : kForeignCommands) {
    if (name == foreign) return did_you_mean({ours});
  }
  std::vector<std::string_view> names;
  for (const Family& family : command_table()) {
    for (const Command& command : family.commands) names.push_back(command.name);
  }
  return did_you_mean(closest_names(name, names));
}

std::string usage_text(const Command& command) {
  std::string text(command.name);
  for (const FlagSpec& flag : command.flags) {
    text +=
        flag.value.empty() ? fmt::format(" [{}]", flag.name) : fmt::format(" [{} {}]", flag.name, flag.value);
  }
  if (!command.parameters.empty()) text += fmt::format(" {}", command.parameters);
  return text;
}

std::string help_text() {
  std::string text;
  for (const Family& family : command_table()) {
    text += fmt::format("{}\n", family.title);
    for (const Command& command : family.commands) {
      text += fmt::format("  {:<22}{}\n", command.name, command.summary);
    }
  }
  text +=
      "\n"
      "'help COMMAND' or 'COMMAND --help' shows the flags of a command and examples.\n"
      "Quote words that contain spaces with ' or \": create /a \"two words\".\n"
      "A value in SECONDS, MS or DAYS may instead have the unit ms, s, m, h, d or w, as in 5s or 1h30m.\n"
      "Paths may be relative to the working node (cd, pwd). The Tab key completes commands, flags and "
      "paths.\n"
      "paddockd imports Apache ZooKeeper's data directory at its first start; 'paddock export' converts it "
      "back.";
  return text;
}

std::string help_text(const Command& command) {
  std::string text = fmt::format("{}\n  {}", usage_text(command), command.summary);
  if (!command.also.empty()) text += fmt::format("; also {}", command.also);
  size_t width = 12;
  for (const FlagSpec& flag : command.flags)
    width = std::max(width, flag.name.size() + 1 + flag.value.size());
  for (const FlagSpec& flag : command.flags) {
    text += fmt::format("\n    {:<{}}  {}", fmt::format("{} {}", flag.name, flag.value), width, flag.help);
  }
  for (const std::string_view example : command.examples) text += fmt::format("\n  e.g. {}", example);
  return text;
}

}  // namespace paddock::client::shell
