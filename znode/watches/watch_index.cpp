#include "znode/watches/watch_index.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

namespace paddock::znode {

WatchIndex::Name::~Name() {
  if (size_ > bytes_.size()) std::allocator<char>().deallocate(allocated(), size_);
}

void WatchIndex::Name::assign(std::string_view text) {
  char* target = bytes_.data();
  if (text.size() > bytes_.size()) {
    target = std::allocator<char>().allocate(text.size());
    std::memcpy(bytes_.data(), static_cast<const void*>(&target), sizeof target);
  }
  std::ranges::copy(text, target);
  size_ = static_cast<uint32_t>(text.size());
}

char* WatchIndex::Name::allocated() const {
  char* address = nullptr;
  std::memcpy(static_cast<void*>(&address), bytes_.data(), sizeof address);
  return address;
}

// --- Lookups

uint32_t WatchIndex::find_path(std::string_view name, uint32_t hash) const {
  return paths_by_name_.find(hash, [&](uint32_t path) { return paths_[path].name.view() == name; });
}

uint32_t WatchIndex::find_connection(ConnectionId id) const {
  return connections_by_id_.find(cell_hash(id.value),
                                 [&](uint32_t connection) { return connections_[connection].id == id; });
}

uint32_t WatchIndex::find_watch(uint32_t path, uint32_t connection) const {
  if (path == kNoCell || connection == kNoCell) return kNoCell;
  const uint32_t unindexed = paths_[path].unindexed;
  if (unindexed != kNoCell && watches_[unindexed].connection == connection) return unindexed;
  return watches_by_key_.find(hash_of(path, connection), [&](uint32_t index) {
    return watches_[index].path == path && watches_[index].connection == connection;
  });
}

uint32_t WatchIndex::find(WatchModes any_of, std::string_view path, ConnectionId connection) const {
  const uint32_t watcher = find_connection(connection);
  const uint32_t index = watcher == kNoCell ? kNoCell : find_watch(find_path(path), watcher);
  return index != kNoCell && (watches_[index].modes & any_of) != 0 ? index : kNoCell;
}

bool WatchIndex::contains(WatchModes any_of, std::string_view path, ConnectionId connection) const {
  return find(any_of, path, connection) != kNoCell;
}

size_t WatchIndex::count_of(ConnectionId connection) const {
  const uint32_t found = find_connection(connection);
  return found == kNoCell ? 0 : connections_[found].count;
}

size_t WatchIndex::path_bytes_of(ConnectionId connection) const {
  const uint32_t found = find_connection(connection);
  return found == kNoCell ? 0 : connections_[found].path_bytes;
}

size_t WatchIndex::bytes() const {
  constexpr size_t kBucketBytes = sizeof(uint32_t);
  return linked_watches_ * sizeof(Watch) + watches_by_key_.size() * kBucketBytes +
         paths() * (sizeof(Path) + kBucketBytes) + name_bytes_;
}

size_t WatchIndex::count_on(WatchModes modes, std::string_view path) const {
  const uint32_t found = find_path(path);
  if (found == kNoCell || (modes == kRecursiveWatch && paths_[found].first_recursive == kNoCell)) return 0;
  return paths_[found].count;
}

size_t WatchIndex::for_each(size_t first, size_t paths,
                            const std::function<void(std::string_view path, ConnectionId)>& visit) const {
  const size_t positions = paths_.end();
  first = std::min(first, positions);
  const size_t end = first + std::min(paths, positions - first);
  for (size_t at = first; at < end; ++at) {
    const Path& path = paths_[static_cast<uint32_t>(at)];
    for (const uint32_t list : {path.first, path.first_recursive}) {
      for (uint32_t index = list; index != kNoCell; index = watches_[index].next_of_path) {
        const Connection& connection = connections_[watches_[index].connection];
        if (!connection.is_dropped) visit(path.name.view(), connection.id);
      }
    }
  }
  return positions - end;
}

// --- Changes

void WatchIndex::add(WatchMode mode, std::string_view path, ConnectionId connection) {
  const uint32_t hash = cell_hash(path);
  const uint32_t known_path = find_path(path, hash);
  const uint32_t known_connection = find_connection(connection);
  if (const uint32_t index = find_watch(known_path, known_connection); index != kNoCell)
    return set_modes(index, watches_[index].modes | mode_bit(mode));
  insert(known_path != kNoCell ? known_path : add_path(path, hash),
         known_connection != kNoCell ? known_connection : add_connection(connection), mode_bit(mode));
  // Otherwise a client that keeps reconnecting could add watches faster than the turns free them.
  if (dropped_watches_ > 0) sweep(1);
}

bool WatchIndex::remove(WatchModes modes, std::string_view path, ConnectionId connection) {
  const uint32_t index = find(modes, path, connection);
  if (index != kNoCell) set_modes(index, watches_[index].modes & ~modes);
  return index != kNoCell;
}

bool WatchIndex::take_one(WatchModes modes, std::string_view path, ConnectionId connection) {
  const uint32_t index = find(modes, path, connection);
  if (index != kNoCell) set_modes(index, watches_[index].modes & ~(modes & kStandardWatch));
  return index != kNoCell;
}

void WatchIndex::drop_connection(ConnectionId connection) {
  const uint32_t found = find_connection(connection);
  if (found == kNoCell) return;
  connections_by_id_.erase(found);
  connections_[found].is_dropped = true;
  dropped_watches_ += connections_[found].count;
  dropped_.push_back(found);
}

void WatchIndex::sweep(size_t count) {
  for (; !dropped_.empty(); dropped_.pop_back()) {
    for (const Connection& connection = connections_[dropped_.back()]; connection.first != kNoCell; --count) {
      if (count == 0) return;
      erase(connection.first);
    }
    connections_.release(dropped_.back());
  }
}

uint32_t WatchIndex::add_path(std::string_view name, uint32_t hash) {
  const uint32_t index = paths_.allocate();
  paths_[index].hash = hash;
  paths_[index].name.assign(name);
  name_bytes_ += paths_[index].name.heap_bytes();
  paths_by_name_.insert(index);
  return index;
}

uint32_t WatchIndex::add_connection(ConnectionId id) {
  const uint32_t index = connections_.allocate();
  connections_[index].id = id;
  connections_by_id_.insert(index);
  return index;
}

void WatchIndex::insert(uint32_t path, uint32_t connection, WatchModes modes) {
  const uint32_t index = watches_.allocate();
  Watch& watch = watches_[index];
  watch.path = path;
  watch.connection = connection;
  watch.modes = modes;
  link_to_path(index);
  watch.next_of_connection = std::exchange(connections_[connection].first, index);
  if (watch.next_of_connection != kNoCell) watches_[watch.next_of_connection].prev_of_connection = index;
  ++connections_[connection].count;
  connections_[connection].path_bytes += paths_[path].name.view().size();
  ++linked_watches_;
  if (paths_[path].unindexed == kNoCell) {
    paths_[path].unindexed = index;
  } else {
    watches_by_key_.insert(index);
  }
}

void WatchIndex::set_modes(uint32_t index, int modes) {
  if (modes == 0) return erase(index);
  Watch& watch = watches_[index];
  const bool changes_list = ((watch.modes ^ modes) & kRecursiveWatch) != 0;
  if (changes_list) unlink_from_path(watch);
  watch.modes = static_cast<WatchModes>(modes);
  if (changes_list) link_to_path(index);
}

void WatchIndex::erase(uint32_t index) {
  const Watch& watch = watches_[index];
  --linked_watches_;
  if (paths_[watch.path].unindexed == index) {
    paths_[watch.path].unindexed = kNoCell;
  } else {
    watches_by_key_.erase(index);
  }
  connections_[watch.connection].path_bytes -= paths_[watch.path].name.view().size();
  unlink_from_path(watch);
  if (paths_[watch.path].count == 0) {
    name_bytes_ -= paths_[watch.path].name.heap_bytes();
    paths_by_name_.erase(watch.path);
    paths_.release(watch.path);
  }
  unlink_from_connection(watch);
  watches_.release(index);
}

// --- Lists

uint32_t& WatchIndex::list_of(const Watch& watch) {
  Path& path = paths_[watch.path];
  return (watch.modes & kRecursiveWatch) != 0 ? path.first_recursive : path.first;
}

void WatchIndex::link_to_path(uint32_t index) {
  Watch& watch = watches_[index];
  watch.prev_of_path = kNoCell;
  watch.next_of_path = std::exchange(list_of(watch), index);
  if (watch.next_of_path != kNoCell) watches_[watch.next_of_path].prev_of_path = index;
  Path& path = paths_[watch.path];
  ++path.count;
  if ((watch.modes & kRecursiveWatch) == 0) return;
  ++recursive_count_;
  ++recursive_by_length_[path.name.view().size() % kLengthClasses];
}

void WatchIndex::unlink_from_path(const Watch& watch) {
  if (watch.next_of_path != kNoCell) watches_[watch.next_of_path].prev_of_path = watch.prev_of_path;
  (watch.prev_of_path == kNoCell ? list_of(watch) : watches_[watch.prev_of_path].next_of_path) =
      watch.next_of_path;
  Path& path = paths_[watch.path];
  --path.count;
  if ((watch.modes & kRecursiveWatch) == 0) return;
  --recursive_count_;
  --recursive_by_length_[path.name.view().size() % kLengthClasses];
}

void WatchIndex::unlink_from_connection(const Watch& watch) {
  Connection& connection = connections_[watch.connection];
  if (watch.next_of_connection != kNoCell)
    watches_[watch.next_of_connection].prev_of_connection = watch.prev_of_connection;
  (watch.prev_of_connection == kNoCell ? connection.first
                                       : watches_[watch.prev_of_connection].next_of_connection) =
      watch.next_of_connection;
  --connection.count;
  if (connection.is_dropped) {
    --dropped_watches_;
  } else if (connection.count == 0) {
    connections_by_id_.erase(watch.connection);
    connections_.release(watch.connection);
  }
}

}  // namespace paddock::znode
