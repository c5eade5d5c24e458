// EventListeners: who is told of which events of watches: all, those of a node, or those of a node and of all
// that is below it.
//
// Thread rule: one thread, subscriptions included.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include "client/client.h"
#include "client/listeners.h"
#include "protocol/base/paths.h"

namespace paddock::client {

class EventListeners {
 public:
  using Listener = std::function<void(const Event&)>;

  // Told before the others; nothing unsets it.
  void set_first(Listener listener) { first_ = std::move(listener); }
  [[nodiscard]] Subscription add(Listener listener) { return all_.add(std::move(listener)); }
  [[nodiscard]] Subscription add_at(const std::string& path, Listener listener) {
    return add_in(at_, path, std::move(listener));
  }
  [[nodiscard]] Subscription add_below(const std::string& path, Listener listener) {
    return add_in(below_, path, std::move(listener));
  }

  void tell(const Event& event) {
    if (first_) first_(event);
    all_.tell(event);
    tell_in(*at_, event.path, event);
    std::string_view path = event.path;
    while (!below_->empty() && path.starts_with('/')) {
      tell_in(*below_, std::string(path), event);
      path = path == "/" ? std::string_view() : parent_path(path);
    }
  }
  // True: somebody asked for the events of this very node, or for all.
  bool hear_of(const std::string& path) const {
    return first_ || !all_.empty() || at_->contains(path) || below_->contains(path);
  }
  // Also those who are being told just now.
  void clear() {
    first_ = nullptr;
    all_.clear();
    for (const auto& table : {at_, below_}) {
      for (auto& [path, listeners] : *table) listeners.clear();
    }
  }

 private:
  using ByPath = std::unordered_map<std::string, Listeners<Event>>;

  static Subscription add_in(const std::shared_ptr<ByPath>& table, const std::string& path,
                             Listener listener) {
    auto ends = std::make_shared<Subscription>((*table)[path].add(std::move(listener)));
    return Subscription([weak = std::weak_ptr<ByPath>(table), path, ends] {
      ends->cancel();
      const auto listened = weak.lock();
      if (!listened) return;
      const auto found = listened->find(path);
      if (found != listened->end() && found->second.empty()) listened->erase(found);
    });
  }
  // By a copy: a listener may be the last of its path and go.
  static void tell_in(const ByPath& table, const std::string& path, const Event& event) {
    const auto found = table.find(path);
    if (found == table.end()) return;
    const auto listeners = found->second;
    listeners.tell(event);
  }

  Listener first_;
  Listeners<Event> all_;
  std::shared_ptr<ByPath> at_ = std::make_shared<ByPath>();
  std::shared_ptr<ByPath> below_ = std::make_shared<ByPath>();
};

}  // namespace paddock::client
