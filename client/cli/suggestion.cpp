#include "client/cli/suggestion.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "protocol/base/text.h"
#include "protocol/config/edit_distance.h"

namespace paddock::client::cli {
namespace {

// Names from other shells that are too different from ours to be found by their spelling.
constexpr std::pair<std::string_view, std::string_view> kForeignCommands[] = {
    {"cat", "get"},        {"copy", "cp"},          {"del", "delete"},          {"dir", "ls"},
    {"list", "ls"},        {"mkdir", "create"},     {"put", "create --or-set"}, {"remove", "delete"},
    {"rmdir", "delete"},   {"status", "health"},    {"touch", "create"},        {"undo", "restore"},
    {"revert", "restore"}, {"rollback", "restore"}, {"login", "addauth"},       {"member", "config"},
    {"members", "config"}, {"endpoint", "health"},  {"wait", "wait-ready"},     {"ready", "wait-ready"}};

// Those of etcdctl, curl and flock.
constexpr std::pair<std::string_view, std::string_view> kForeignFlags[] = {
    {"--cacert", "--ca"},   {"--ca-cert", "--ca"}, {"--ca-file", "--ca"},      {"--endpoints", "--server"},
    {"--user", "--digest"}, {"-n", "--wait 0"},    {"--nonblock", "--wait 0"}, {"-w", "--wait"}};

constexpr std::string_view kFourLetterWords[] = {"conf", "cons", "crst", "dirs", "dump",
                                                 "envi", "hash", "isro", "mntr", "ruok",
                                                 "srst", "srvr", "wchc", "wchp", "wchs"};

std::string comparable_name(std::string_view name) {
  return to_lower(name.substr(std::min(name.find_first_not_of('-'), name.size())));
}

}  // namespace

std::vector<std::string_view> closest_names(std::string_view typed,
                                            const std::vector<std::string_view>& names) {
  const std::string wanted = comparable_name(typed);
  size_t best = wanted.size() < 2 ? 0 : wanted.size() < 6 ? 1 : 2;
  std::vector<std::string_view> closest;
  for (const std::string_view name : names) {
    const size_t distance = config::edit_distance(wanted, comparable_name(name), best);
    if (distance > best) continue;
    if (distance < best) closest.clear();
    best = distance;
    closest.push_back(name);
  }
  return closest;
}

std::string did_you_mean(const std::vector<std::string_view>& names) {
  return names.empty() ? std::string() : fmt::format("; did you mean '{}'?", fmt::join(names, "' or '"));
}

std::string suggest_command(const CommandTable& table, std::string_view name) {
  for (const auto& [foreign, ours] : kForeignCommands) {
    if (name == foreign) return did_you_mean({ours});
  }
  if (std::ranges::count(kFourLetterWords, name) > 0) return did_you_mean({"word " + std::string(name)});
  return did_you_mean(closest_names(name, command_names(table)));
}

std::string suggest_flag(const std::vector<FlagSpec>& flags, std::string_view name) {
  for (const auto& [foreign, ours] : kForeignFlags) {
    if (name == foreign && find_flag(flags, ours.substr(0, ours.find(' ')))) return did_you_mean({ours});
  }
  std::vector<std::string_view> names;
  for (const FlagSpec& flag : flags) {
    if (flag.name.size() > 2 || name.size() == 2) names.push_back(flag.name);
  }
  return did_you_mean(closest_names(name, names));
}

}  // namespace paddock::client::cli
