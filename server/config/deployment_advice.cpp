#include "server/config/deployment_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <string_view>

namespace paddock::config {
namespace {

using Kind = FileSystem::Kind;

// A server has some dozens of its own: LevelDB's tables, logs, links to its peers.
constexpr int64_t kFewDescriptors = 4096;

// ZooKeeper's sample configuration, and that of Debian's package, have dataDir=/tmp/zookeeper.
bool is_in_tmp(std::string_view directory) {
  return (std::filesystem::path(directory) / "").lexically_normal().native().starts_with("/tmp/");
}

std::string advice_on(Kind kind, std::string_view key, std::string_view directory) {
  switch (kind) {
    case Kind::lasting:
      if (!is_in_tmp(directory)) return {};
      return fmt::format(
          "{}: {} is in /tmp, which most systems empty when they restart: move the data to another directory",
          key, directory);
    case Kind::memory:
      return fmt::format("{}: {} is in memory: its data is lost when the machine restarts", key, directory);
    case Kind::container:
      return fmt::format(
          "{}: {} is in the layer of a container and is lost with the container: put it on a persistent "
          "volume",
          key, directory);
    case Kind::network:
      return fmt::format(
          "{}: {} is on another machine: every write waits for the network, and fails if the network does",
          key, directory);
  }
  return {};
}

void advise_on_disks(const Config& config, const Machine& machine, std::vector<std::string>& advice) {
  const std::string data = advice_on(machine.data.kind, "dataDir", config.data_dir);
  if (!data.empty()) advice.push_back(data);
  if (config.data_log_dir != config.data_dir) {
    const std::string log = advice_on(machine.log.kind, "dataLogDir", config.data_log_dir);
    if (!log.empty()) advice.push_back(log);
  }
  if (machine.data.kind == Kind::lasting && machine.data.device == machine.log.device)
    advice.emplace_back(
        "dataLogDir: the log shares its disk with dataDir: writes may wait while a checkpoint is written; a "
        "separate disk avoids that");
}

void advise_on_voters(const zab::Membership& membership, std::vector<std::string>& advice) {
  const size_t voters = membership.voter_count();
  if (!membership.hierarchical && voters == 2)
    advice.emplace_back("server: 2 voters stop serving when either one is lost: add a third");
  if (!membership.hierarchical && voters > 2 && voters % 2 == 0)
    advice.push_back(fmt::format(
        "server: {} voters survive the loss of {}, as {} do: add one, or make one of them an observer",
        voters, voters / 2 - 1, voters - 1));
  std::map<std::string, size_t> by_host;
  for (const auto& [id, member] : membership.members) {
    if (!member.observer && !member.quorum.empty()) ++by_host[member.quorum[0].host];
  }
  const auto fullest = std::max_element(by_host.begin(), by_host.end(),
                                        [](const auto& a, const auto& b) { return a.second < b.second; });
  if (fullest != by_host.end() && fullest->second > 1 && 2 * fullest->second >= voters)
    advice.push_back(
        fmt::format("server: {} of {} voters are on {}: the ensemble stops serving without this machine",
                    fullest->second, voters, fullest->first));
}

}  // namespace

std::vector<std::string> deployment_advice(const Config& config, const Machine& machine) {
  std::vector<std::string> advice;
  if (!config.is_standalone()) advise_on_voters(config.membership, advice);
  advise_on_disks(config, machine, advice);
  if (machine.descriptors >= 0 && machine.descriptors < kFewDescriptors)
    advice.push_back(fmt::format(
        "ulimit -n: {} file descriptors limit the number of clients: raise the limit to at least {}",
        machine.descriptors, kFewDescriptors));
  return advice;
}

}  // namespace paddock::config
