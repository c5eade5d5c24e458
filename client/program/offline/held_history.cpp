#include "client/program/offline/held_history.h"

#include <algorithm>
#include <charconv>

#include "protocol/base/hex.h"
#include "server/etcd/layout.h"
#include "server/inspect/overlay_env.h"
#include "server/inspect/stored_tree.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/lineage_file.h"
#include "znode/last_change.h"

namespace paddock::client::tools {
namespace {

using Holds = zab::LogSummary::State;

std::string_view value_of(std::string_view text, std::string_view key) {
  for (size_t begin = 0; begin < text.size();) {
    const size_t end = std::min(text.find('\n', begin), text.size());
    const std::string_view line = text.substr(begin, end - begin);
    if (line.starts_with(key) && line.substr(key.size()).starts_with(": "))
      return line.substr(key.size() + 2);
    begin = end + 1;
  }
  return {};
}

int64_t number_of(std::string_view text) {
  const bool hex = text.starts_with("0x");
  if (hex) text.remove_prefix(2);
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, hex ? 16 : 10);
  return static_cast<int64_t>(number);
}

Status read_into(HeldHistory& held, const std::string& data_dir, const std::string& log_dir) {
  auto tree = inspect::load_tree(data_dir);
  if (!tree.ok()) return tree.fault();
  if (Status done = inspect::replay_log(*tree, log_dir); !done.ok()) return done;
  inspect::OverlayEnv env;
  const auto epochs = store::stored_epochs(env, tree->place.directory);
  if (!epochs.ok()) return epochs.fault();
  const uint32_t epoch = epochs->value_or(store::Epochs{}).current;
  const auto lineage = store::read_lineage(env, tree->place.directory, epoch);
  if (!lineage.ok()) return lineage.fault();
  describe_state(held, *tree->state, epoch, *lineage);
  return ok_status();
}

}  // namespace

void describe_state(HeldHistory& held, const znode::State& state, uint32_t epoch, std::string_view lineage) {
  held.last = held.account.committed = state.last_applied();
  held.nodes = static_cast<int64_t>(state.tree().node_count()) + 1;
  held.written_ms = znode::last_change_ms(state.tree());
  if (etcd::read_header(state)) held.etcd_revision = etcd::current_revision(state);
  held.epoch = epoch;
  held.account.lineage = zab::decode_lineage(lineage);
  if (held.epoch == 0 && held.last == Zxid{}) held.account.state = Holds::empty;
}

HeldHistory parse_hist(std::string_view server, std::string_view text) {
  HeldHistory held;
  held.where = server;
  const auto account = zab::decode_log_summary(from_hex(value_of(text, "Account")).value_or(""));
  if (!account) {
    held.trouble = "does not report its history: it is an older Paddock server, or Apache ZooKeeper";
    return held;
  }
  held.account = *account;
  held.epoch = static_cast<uint32_t>(number_of(value_of(text, "Epoch")));
  held.last = Zxid{number_of(value_of(text, "Committed"))};
  held.nodes = number_of(value_of(text, "Node count"));
  held.written_ms = number_of(value_of(text, "Last written"));
  held.reason = value_of(text, "Reason");
  held.server = number_of(value_of(text, "Server id"));
  held.data_dir = value_of(text, "Data directory");
  return held;
}

HeldHistory read_held_history(const store::StoreDirectories& place) {
  HeldHistory held;
  const Status done = read_into(held, place.data, place.log);
  if (!done.ok()) {
    held = {};
    held.trouble = done.fault().message;
  }
  held.where = place.data;
  return held;
}

std::vector<int> tell_apart(const std::vector<HeldHistory>& held) {
  std::vector<int> numbers(held.size(), -1);
  int next = 0;
  for (size_t i = 0; i < held.size(); ++i) {
    if (!held[i].trouble.empty() || held[i].account.state != Holds::intact) continue;
    for (int number = 0; number < next && numbers[i] < 0; ++number) {
      bool one = true;
      for (size_t other = 0; other < i; ++other) {
        if (numbers[other] == number) one = one && !zab::are_different_clusters(held[i].account, held[other].account);
      }
      if (one) numbers[i] = number;
    }
    if (numbers[i] < 0) numbers[i] = next++;
  }
  return numbers;
}

}  // namespace paddock::client::tools
