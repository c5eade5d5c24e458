#include "client/program/agent/port/mirror.h"

#include <utility>

#include "protocol/base/paths.h"

namespace paddock::agent {
namespace {

// A renewal waits behind the responses that are in flight.
constexpr size_t kMirrorWindowBytes = 1 << 20;
constexpr size_t kSmallResponseBytes = 256;
constexpr size_t kUnknownResponseBytes = 16 << 10;
// Reading this many znodes is taken to cost as much as one more round.
constexpr size_t kNodesPerRound = 1000;

}  // namespace

Mirror::Mirror(Connection& connection, Scope scope, Listener listener, bool allows_stale)
    : connection_(connection),
      listener_(std::move(listener)),
      allows_stale_(allows_stale),
      subtree_{std::move(scope)} {}

std::shared_ptr<Mirror> Mirror::open(Connection& connection, Scope scope, Listener listener,
                                     bool allows_stale) {
  auto mirror = std::make_shared<Mirror>(connection, std::move(scope), std::move(listener), allows_stale);
  mirror->tick();
  return mirror;
}

template <class T, class Handler>
client::Callback<T> Mirror::guarded(Handler handler) {
  return [weak = weak_from_this(), generation = generation_,
          // NOLINTNEXTLINE(performance-unnecessary-value-param): some handlers keep the outcome
          handler = std::move(handler)](client::Outcome<T> outcome) {
    const auto self = weak.lock();
    if (!self || self->generation_ != generation) return;
    const bool is_answer = outcome || outcome.err == ErrorCode::no_node || outcome.err == ErrorCode::no_auth;
    self->has_failed_ = !is_answer || !self->is_live();
    if (self->has_failed_) return;
    handler(std::move(outcome));
    self->advance();
  };
}

void Mirror::tick() {
  if (!is_live()) restart();
}

void Mirror::follow() {
  if (!std::exchange(follows_, true) && !walks_) restart();
}

uint64_t Mirror::confirm() {
  const uint64_t number = ++requested_;
  is_live() ? start_round() : restart();
  return number;
}

void Mirror::restart() {
  const Connection::Source source = connection_.source(allows_stale_);
  has_failed_ = source.zk == nullptr;
  if (has_failed_) return;
  if (std::exchange(source_, source) != source) walks_ = false;
  ++generation_;
  ++requested_;
  is_current_ = false;
  bytes_in_flight_ = unsettled_rounds_ = 0;
  changed_.clear();
  round_.clear();
  reading_.clear();
  unseen_.clear();
  const auto listener = [this](const client::Event& event) { on_event(event); };
  watch_ =
      (follows_ || walks_) && !source_.is_stale
          ? connection_.watch(subtree_.scope.anchor, listener, guarded<client::Nothing>([](const auto&) {}))
          : client::Subscription();
  start_round();
}

// A read that is in flight is answered after this event, and so shows its change.
void Mirror::on_event(const client::Event& event) {
  has_failed_ = !is_live();
  if (has_failed_ || event.type == client::EventType::children_changed) return;
  const auto touch = [this](const std::string& path) {
    if (subtree_.scope.contains(path) && !reading_.contains(path) && !round_.contains(path))
      changed_.insert(path);
  };
  touch(event.path);
  if (event.type != client::EventType::data_changed && subtree_.scope.depth > 0)
    touch(std::string(parent_path(event.path)));
  start_round();
}

// The index of a missing anchor is that of an ancestor, and ancestors are not watched.
void Mirror::add_ancestors() {
  for (std::string_view path = subtree_.scope.anchor; path != "/"; path = parent_path(path))
    round_.emplace(parent_path(path), false);
}

bool Mirror::needs_subtree_read() const {
  const Scope& scope = subtree_.scope;
  if (!follows_ || !is_current_ || subtree_.find(scope.anchor) == nullptr) return true;
  if (changed_.empty()) return false;
  if (scope.depth == 0 || scope.summarizes) return true;
  return listener_.settled && unsettled_rounds_ > 1 + subtree_.nodes.size() / kNodesPerRound;
}

void Mirror::start_round() {
  if (!is_idle() || (changed_.empty() && confirmed_ == requested_)) return;
  if (!walks_ && needs_subtree_read()) return start_subtree_read();
  if (confirmed_ < requested_) start_barrier();
  const std::string& anchor = subtree_.scope.anchor;
  if (!is_current_) {
    for (const auto& known : subtree_.nodes) unseen_.insert(known.first);
    round_[anchor] = true;
  } else if (subtree_.find(anchor) == nullptr) {
    round_[anchor] = false;
  }
  if (++unsettled_rounds_ > 2 && walks_ && listener_.settled) {
    busy_.merge(changed_);
    changed_ = busy_;
    if (subtree_.nodes.size() <= kNodesPerRound) {
      for (const auto* known : subtree_.wanted()) changed_.insert(known->first);
    }
  }
  for (const std::string& path : std::exchange(changed_, {})) round_.emplace(path, false);
  continue_round();
}

// Children come first, so that a parent's pzxid includes the removal of a child that was found missing.
void Mirror::continue_round() {
  while (!round_.empty() && bytes_in_flight_ < kMirrorWindowBytes) {
    const auto next = round_.extract(std::prev(round_.end()));
    start_read(next.key(), next.mapped());
  }
}

void Mirror::start_subtree_read() {
  bytes_in_flight_ += kUnknownResponseBytes;
  const auto take = [this, number = requested_](client::Outcome<std::vector<Subtree>> read) {
    walks_ = read.value.empty();
    if (walks_) return restart();
    bytes_in_flight_ -= kUnknownResponseBytes;
    is_current_ = true;
    confirmed_ = number;
    changed_.clear();
    Subtree::Nodes& nodes = read.value.front().nodes;
    if (!listener_.read) return subtree_.nodes.swap(nodes);
    for (const auto& known : subtree_.nodes) {
      if (!nodes.contains(known.first)) unseen_.insert(known.first);
    }
    for (auto& node : nodes) store(node.first, std::move(node.second));
  };
  connection_.read(source_, {subtree_.scope}, guarded<std::vector<Subtree>>(take));
}

void Mirror::start_barrier() {
  bytes_in_flight_ += kSmallResponseBytes;
  const auto done = guarded<client::Stat>([this, number = requested_](const auto&) {
    bytes_in_flight_ -= kSmallResponseBytes;
    is_current_ = true;
    confirmed_ = number;
  });
  const auto send = [&] { source_.zk->exists(subtree_.scope.anchor, false, done); };
  source_.is_stale ? send() : source_.zk->freshly(send);
}

// A znode that is created later needs no listing, because each of its children has an event.
void Mirror::start_read(const std::string& path, bool lists_children) {
  const Node* known = subtree_.find(path);
  const size_t bytes = known != nullptr ? kSmallResponseBytes + static_cast<size_t>(known->stat.data_length)
                                        : kUnknownResponseBytes;
  bytes_in_flight_ += bytes;
  reading_.insert(path);
  const auto take_children = [this, path](const client::Outcome<client::Children>& children) {
    bytes_in_flight_ -= kUnknownResponseBytes;
    for (const std::string& name : children.value.names) {
      std::string child = fmt::format("{}/{}", path, name);
      if (subtree_.scope.contains(child)) round_[std::move(child)] = true;
    }
  };
  const auto take_node = [this, path, bytes, lists_children,
                          take_children](client::Outcome<client::NodeData> node) {
    bytes_in_flight_ -= bytes;
    reading_.erase(reading_.find(path));
    if (node.err == ErrorCode::no_node) {
      if (path == subtree_.scope.anchor) add_ancestors();
      return forget(path);
    }
    if (lists_children && node.value.stat.num_children > 0 && subtree_.scope.wants_children_of(path)) {
      bytes_in_flight_ += kUnknownResponseBytes;
      source_.zk->children(path, false, guarded<client::Children>(take_children));
    }
    std::string& data = node.value.data;
    store(path, {subtree_.scope.keeps_values ? std::move(data) : data.substr(0, kMaxKeyHeaderBytes),
                 node.value.stat, node.err == ErrorCode::no_auth});
  };
  source_.zk->get(path, false, guarded<client::NodeData>(take_node));
}

void Mirror::store(const std::string& path, Node node) {
  unseen_.erase(path);
  const Node* known = subtree_.find(path);
  if (known != nullptr && known->stat == node.stat && known->data == node.data) return;
  const Node& stored = subtree_.nodes[path] = std::move(node);
  if (listener_.read) listener_.read(path, &stored);
}

void Mirror::forget(const std::string& path) {
  busy_.erase(path);
  if (subtree_.nodes.erase(path) > 0 && listener_.read) listener_.read(path, nullptr);
}

void Mirror::advance() {
  if (has_failed_) return;
  continue_round();
  if (!is_idle()) return;
  for (const std::string& path : std::exchange(unseen_, {})) forget(path);
  if (is_settled()) {
    unsettled_rounds_ = 0;
    busy_.clear();
    if (listener_.settled) listener_.settled();
  }
  if (is_live()) start_round();
}

}  // namespace paddock::agent
