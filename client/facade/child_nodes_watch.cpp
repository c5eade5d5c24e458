#include "client/facade/child_nodes_watch.h"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "protocol/base/paths.h"

namespace paddock::facade {

std::map<std::string, Node> ChildNodes::by_name() const {
  std::map<std::string, Node> nodes;
  for (const Entry& entry : entries) nodes.insert(nodes.end(), *entry);
  return nodes;
}

bool ChildNodes::operator==(const ChildNodes& other) const {
  return std::equal(
      entries.begin(), entries.end(), other.entries.begin(), other.entries.end(),
      [](const Entry& ours, const Entry& theirs) { return ours == theirs || *ours == *theirs; });
}

ChildNodesWatch::ChildNodesWatch(client::ClientPtr zk, std::string path, Tell tell, OnError on_error)
    : zk_(std::move(zk)), path_(std::move(path)), tell_(std::move(tell)), on_error_(std::move(on_error)) {
  const auto take = [this](const std::optional<Names>& names) {
    next_listing_ = names.value_or(Names());
    record(directory_, names ? ErrorCode::ok : ErrorCode::no_node);
  };
  directory_watch_.emplace(zk_, path_, take, error_handler(directory_));
}

recipes::OnWatchError ChildNodesWatch::error_handler(Reading& reading) {
  return [this, &reading](ErrorCode err) {
    if (err == ErrorCode::connection_loss) {
      unread_.insert(&reading);
    } else {
      record(reading, err);
    }
  };
}

// Posted, so that the responses which arrive together cause one report.
void ChildNodesWatch::record(Reading& reading, ErrorCode err) {
  reading.err = err;
  unread_.erase(&reading);
  if (!unread_.empty() || std::exchange(is_update_posted_, true)) return;
  boost::asio::post(zk_->executor(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->update();
  });
}

// Requires: `unread_` is empty, so it keeps no child that is erased here.
void ChildNodesWatch::follow_listing(const Names& names) {
  std::erase_if(children_, [&](const auto& child) {
    return !std::binary_search(names.begin(), names.end(), child.first);
  });
  for (const std::string& name : names) {
    Child& child = children_[name];
    if (child.watch) continue;
    const auto take = [this, &child, name](const std::optional<client::NodeData>& node) {
      child.entry = nullptr;
      if (node)
        child.entry =
            std::make_shared<ChildNodes::Entry::element_type>(name, Node{node->data, node->stat.version});
      record(child, ErrorCode::ok);
    };
    unread_.insert(&child);
    child.watch.emplace(zk_, child_path(path_, name), take, error_handler(child));
  }
}

void ChildNodesWatch::update() {
  is_update_posted_ = false;
  if (!unread_.empty()) return;
  if (const auto names = std::exchange(next_listing_, std::nullopt)) {
    if (is_reading_new_children_) report();
    follow_listing(*names);
  }
  is_reading_new_children_ = !unread_.empty();
  if (!is_reading_new_children_) report();
}

void ChildNodesWatch::report() const {
  if (directory_.err != ErrorCode::ok) return on_error_(directory_.err, path_);
  ChildNodes nodes;
  nodes.entries.reserve(children_.size());
  for (const auto& [name, child] : children_) {
    if (child.err != ErrorCode::ok) return on_error_(child.err, child_path(path_, name));
    if (child.entry) nodes.entries.push_back(child.entry);
  }
  tell_(std::move(nodes));
}

}  // namespace paddock::facade
