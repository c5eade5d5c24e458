#include "client/program/agent/deletion.h"

#include "protocol/base/paths.h"

namespace paddock::agent {
namespace {

// Adds `item` to the last command, or to a new one if that is full or of another type.
template <class Batch, class Item>
void add_to_batch(std::vector<Command>& commands, size_t& bytes, std::vector<Item> Batch::*items, Item item,
                  size_t item_bytes) {
  if (commands.empty() || !std::holds_alternative<Batch>(commands.back()) || bytes > 2 * kBatchBytes) {
    commands.emplace_back(Batch{});
    bytes = 0;
  }
  bytes += item_bytes;
  (std::get<Batch>(commands.back()).*items).push_back(std::move(item));
}

}  // namespace

std::vector<Command> deletion_of(const Layout& layout, const Subtree& subtree) {
  constexpr size_t kOverheadBytes = 48;
  std::vector<Command> commands;
  std::vector<std::string> directories;
  size_t bytes = 0;
  for (std::string_view path = subtree.scope.anchor; path != layout.keys(); path = parent_path(path))
    directories.emplace(directories.begin(), path);
  for (const auto* found : subtree.wanted()) {
    const auto& [path, node] = *found;
    auto key = layout.key_of(path);
    if (!key) continue;
    const auto entry = decode_key(node);
    const bool stays = node.stat.num_children > 0 || node.stat.aversion != 0;
    if (entry ? stays : node.data == kDirectoryData) directories.push_back(path);
    if (!entry) continue;
    const size_t hold_bytes = entry->session.empty() ? 0 : layout.hold_path(entry->session, *key).size();
    add_to_batch(commands, bytes, &DeleteKeys::entries, {std::move(*key), entry->session, stays},
                 path.size() + hold_bytes + kOverheadBytes);
  }
  for (auto path = directories.rbegin(); path != directories.rend(); ++path)
    add_to_batch(commands, bytes, &PruneDirectories::paths, *path, path->size() + kOverheadBytes);
  return commands;
}

}  // namespace paddock::agent
