#include "client/program/agent/port/store_service.h"

#include <algorithm>
#include <utility>

#include "client/program/agent/deletion.h"
#include "client/program/agent/responses.h"

namespace paddock::agent {
namespace {

constexpr int64_t kKeepViewMs = 2000;  // a client that has blocked usually asks again at once
constexpr int64_t kSweepViewsMs = 1000;
constexpr int kMaxDeletionScans = 50;
constexpr int64_t kVerifyHoldsMs = 10'000;

}  // namespace

struct StoreService::Deletion {
  Waiter waiter;
  std::vector<Command> commands;
  size_t next = 0;
};

StoreService::StoreService(Connection& connection, Layout layout, const NodeInfo& node,
                           OwnSessions::HasFailed has_failed)
    : connection_(connection),
      layout_(std::move(layout)),
      expirer_(connection, layout_, writer_, node.id),
      own_sessions_(connection, layout_, writer_, node, std::move(has_failed)) {}

void StoreService::write(Command command, Respond respond) {
  if (auto* txn = std::get_if<KeyTxn>(&command); txn != nullptr && txn->is_read_only())
    return txn_reader_.submit(std::move(*txn), std::move(respond));
  if (const auto* creation = std::get_if<CreateSession>(&command))
    own_sessions_.add(creation->id, creation->record);
  writer_.submit(std::move(command), std::move(respond));
}

Scope StoreService::scope_of(const Query& query) const {
  if (const auto* tree = std::get_if<DeleteTree>(&query))
    return Scope::of_prefix(layout_, tree->prefix, false);
  if (const auto* sessions = std::get_if<ReadSessions>(&query))
    return sessions->id ? Scope{layout_.session_path(*sessions->id)} : Scope{layout_.sessions(), 1};
  const auto& read = std::get<ReadKeys>(query);
  if (!read.is_recursive()) return Scope::of_key(layout_, read.key);
  Scope scope = Scope::of_prefix(layout_, read.key, read.form == ReadKeys::Form::entries);
  scope.summarizes = read.form == ReadKeys::Form::names && read.separator == "/";
  return scope;
}

std::function<void()> StoreService::query(Query query, Respond respond) {
  if (const auto* tree = std::get_if<DeleteTree>(&query)) {
    delete_tree(*tree, respond);
    return nullptr;
  }
  Waiter waiter{std::move(query), std::move(respond)};
  if (const auto* keys = std::get_if<ReadKeys>(&waiter.query)) waiter.blocking = keys->blocking;
  if (const auto* sessions = std::get_if<ReadSessions>(&waiter.query)) waiter.blocking = sessions->blocking;
  if (waiter.blocking.index == 0) return enqueue(std::move(waiter));
  if (blocking_queries_ >= kMaxBlockingQueries) {
    waiter.respond(
        text_response(429, fmt::format("Too many blocking queries: the limit is {}", kMaxBlockingQueries)));
    return nullptr;
  }
  ++blocking_queries_;
  const auto jitter_ms = static_cast<int64_t>(random_()) % (waiter.blocking.wait_ms / 16 + 1);
  waiter.wait_until = monotonic_now().plus_ms(waiter.blocking.wait_ms + jitter_ms);
  next_sweep_ = std::min(next_sweep_, waiter.wait_until);
  waiter.respond = [this, inner = std::move(waiter.respond)](http::Response response) {
    --blocking_queries_;
    inner(std::move(response));
  };
  return enqueue(std::move(waiter));
}

std::function<void()> StoreService::enqueue(Waiter waiter) {
  const ViewId id{scope_of(waiter.query), waiter.blocking.allows_stale};
  View& view = views_[id];
  const bool is_new = !view.mirror;
  if (is_new) {
    const Mirror::Listener listener{nullptr, [this, id] { serve(id); }};
    view.mirror = std::make_shared<Mirror>(connection_, id.first, listener, id.second);
  }
  if (waiter.blocking.index != 0) watch(view);
  waiter.confirmation = is_new ? 0 : view.mirror->confirm();  // a new mirror begins with a linearizable read
  view.mirror->tick();
  waiter.deadline = monotonic_now().plus_ms(kRequestMs);
  view.waiters.emplace(++last_waiter_, std::move(waiter));
  return [this, id, number = last_waiter_] {
    const auto found = views_.find(id);
    if (found == views_.end()) return;
    if (const auto gone = found->second.waiters.extract(number)) gone.mapped().respond(no_leader_response());
  };
}

void StoreService::watch(View& view) {
  if (std::exchange(view.is_watched, true)) return;
  const Scope& scope = view.mirror->subtree().scope;
  if (scope.name_prefix.empty() && scope.anchor != layout_.sessions()) return view.mirror->follow();
  view.child_watch = child_watches_.add(*view.mirror);
}

http::Response StoreService::render(const Query& query, const Mirror& mirror) const {
  const auto* read = std::get_if<ReadKeys>(&query);
  http::Response response = read != nullptr
                                ? render_keys(*read, layout_, mirror.subtree())
                                : render_sessions(std::get<ReadSessions>(query), mirror.subtree());
  if (mirror.is_stale()) mark_stale(response, connection_.outage_ms());
  return response;
}

// A key that is restored as held may lack its hold, and then the end of its session would not release it.
void StoreService::verify_holds(const Subtree& subtree) {
  for (const auto* found : subtree.wanted()) {
    const Node& node = found->second;
    if (!node.data.starts_with('#')) continue;
    const auto entry = decode_key({node.data.substr(0, kMaxKeyHeaderBytes), node.stat});
    if (!entry || entry->session.empty()) continue;
    const auto key = layout_.key_of(found->first);
    if (!key || !verified_holds_.emplace(found->first, node.stat.mzxid).second) continue;
    const auto done = [this, key = *key](const auto& hold) {
      if (hold.err == ErrorCode::no_node) writer_.submit_once(RepairHold{key});
      if (hold.err == ErrorCode::connection_loss) verified_holds_.clear();
    };
    connection_.client().exists(layout_.hold_path(entry->session, *key), false, done);
  }
}

void StoreService::serve(const ViewId& id) {
  View& view = views_.at(id);
  if (view.waiters.empty()) return;
  const Mirror& mirror = *view.mirror;
  const Subtree& subtree = mirror.subtree();
  const bool is_sessions = subtree.scope.anchor.starts_with(layout_.sessions());
  if (!is_sessions && !mirror.is_stale() && subtree.scope.keeps_values) verify_holds(subtree);
  const auto index = static_cast<uint64_t>(is_sessions ? index_of_sessions(subtree) : subtree.index());
  const Instant now = monotonic_now();
  // With a quorum, only a restore lowers an index.
  const bool has_fallen = !mirror.is_stale() && index < std::exchange(view.index, index);
  // The readers of one form share a body. Copies of a large value would exceed the HTTP server's limit.
  std::map<std::pair<ReadKeys::Form, std::string>, http::Response> rendered;
  for (auto next = view.waiters.begin(); next != view.waiters.end();) {
    const auto at = next++;
    Waiter& waiter = at->second;
    if (has_fallen ||
        (!mirror.is_stale() && connection_.is_from_before_restore(waiter.blocking.index, index)))
      waiter.blocking.index = 0;
    if (!view.mirror->has_confirmed(waiter.confirmation)) continue;
    if (index <= waiter.blocking.index) {
      waiter.is_waiting = true;
      continue;
    }
    if (waiter.wait_until != Instant{}) view.keep_until = now.plus_ms(kKeepViewMs);
    const auto* read = std::get_if<ReadKeys>(&waiter.query);
    if (std::holds_alternative<DeleteTree>(waiter.query)) {
      delete_in_batches(std::move(waiter), subtree);
    } else if (read != nullptr) {
      http::Response& response = rendered[{read->form, read->separator}];
      if (!response.shared_body) {
        response = render(waiter.query, mirror);
        response.shared_body = std::make_shared<const std::string>(std::exchange(response.body, {}));
      }
      waiter.respond(response);
    } else {
      waiter.respond(render(waiter.query, mirror));
    }
    view.waiters.erase(at);
  }
  if (view.waiters.empty() && view.keep_until <= now) views_.erase(id);
}

// Batches need no fence, which a server that is short of space would reject.
void StoreService::delete_tree(const DeleteTree& tree, const Respond& respond) {
  const KeyOperation deletion{KeyOperation::Verb::remove_tree, tree.prefix};
  writer_.submit(KeyTxn{{deletion}}, [this, tree, respond](http::Response response) {
    const bool needs_batches = response.status == 413 || response.body == Writer::kKeepsConflicting ||
                               response.body.ends_with(name_of(ErrorCode::throttled_op)) ||
                               response.body.ends_with(name_of(ErrorCode::system_error));
    if (needs_batches) return void(enqueue({tree, respond}));
    respond(response.status == 200 ? json_response("true") : std::move(response));
  });
}

void StoreService::delete_in_batches(Waiter waiter, const Subtree& subtree) {
  const bool is_denied = std::any_of(subtree.nodes.lower_bound(subtree.scope.anchor), subtree.nodes.end(),
                                     [](const auto& node) { return node.second.is_denied; });
  if (is_denied) return waiter.respond(denied_response());
  continue_deletion(std::make_shared<Deletion>(Deletion{std::move(waiter), deletion_of(layout_, subtree)}));
}

void StoreService::continue_deletion(const std::shared_ptr<Deletion>& deletion) {
  if (deletion->next == deletion->commands.size()) return deletion->waiter.respond(json_response("true"));
  Command& command = deletion->commands[deletion->next++];
  const bool is_needed = std::holds_alternative<DeleteKeys>(command);
  writer_.submit(std::move(command), [this, deletion, is_needed](http::Response response) {
    if (response.body == "true") return continue_deletion(deletion);
    if (!is_needed) return deletion->waiter.respond(json_response("true"));
    if (response.status != 200) return deletion->waiter.respond(std::move(response));
    if (++deletion->waiter.scans > kMaxDeletionScans)
      return deletion->waiter.respond(text_response(500, "The keys keep changing while they are deleted"));
    enqueue(std::move(deletion->waiter));
  });
}

void StoreService::expire_waiters(View& view, bool fails_all, Instant now) {
  for (auto next = view.waiters.begin(); next != view.waiters.end();) {
    const auto at = next++;
    Waiter& waiter = at->second;
    if (fails_all || (!waiter.is_waiting && waiter.deadline <= now)) {
      waiter.respond(fails_all ? no_leader_response() : text_response(500, "The read has timed out"));
      view.waiters.erase(at);
    } else if (waiter.is_waiting && waiter.wait_until <= now) {
      waiter.is_waiting = false;
      waiter.blocking.index = 0;
      waiter.confirmation = view.mirror->confirm();
      waiter.deadline = now.plus_ms(kRequestMs);
    } else if (waiter.blocking.index != 0) {
      next_sweep_ = std::min(next_sweep_, waiter.wait_until);
    }
  }
}

// Visiting thousands of idle queries at every tick would cost more than the agent's other work.
void StoreService::sweep_views(bool is_stopping, Instant now) {
  const Connection::Source source = connection_.source(false);
  const bool is_calm = std::exchange(swept_source_, source) == source && connection_.outage_ms() == 0;
  if (is_calm && !is_stopping && now < next_sweep_) return;
  next_sweep_ = now.plus_ms(is_calm ? kSweepViewsMs : 0);
  const bool fails_all = is_stopping || connection_.is_cut_off();
  const bool fails_stale = is_stopping || connection_.fails_stale_reads();
  for (auto next = views_.begin(); next != views_.end();) {
    const auto at = next++;
    View& view = at->second;
    expire_waiters(view, at->first.second ? fails_stale : fails_all, now);
    view.waiters.empty() && view.keep_until <= now ? void(views_.erase(at)) : view.mirror->tick();
  }
}

void StoreService::tick(bool is_stopping) {
  const Instant now = monotonic_now();
  writer_.tick(is_stopping || connection_.is_cut_off());
  txn_reader_.tick(is_stopping);
  sweep_views(is_stopping, now);
  if (is_stopping) return;
  child_watches_.tick();
  own_sessions_.tick();
  expirer_.tick();
  if (now < verified_since_.plus_ms(kVerifyHoldsMs)) return;
  verified_holds_.clear();
  verified_since_ = now;
}

}  // namespace paddock::agent
