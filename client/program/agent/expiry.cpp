#include "client/program/agent/expiry.h"

#include <algorithm>

#include "protocol/base/paths.h"

namespace paddock::agent {

void Expiry::observe(const std::string& path, const Node* node, Instant now) {
  if (path == "/") return;
  const std::string_view parent = parent_path(path);
  if (parent == layout_.agents()) {
    node != nullptr ? void(agents_.insert(path)) : void(agents_.erase(path));
  } else if (parent == layout_.delays()) {
    if (node == nullptr || node->is_denied) return void(delays_.erase(path));
    if (delays_[path].watched.mzxid == node->stat.mzxid) return;
    delays_[path] = {{node->stat.mzxid, now}, decode_delay_ms(*node)};
  } else if (parent == layout_.sessions()) {
    const std::string id(last_component(path));
    auto record = node != nullptr ? decode_session(node->data) : std::nullopt;
    if (!record) return void(sessions_.erase(id));
    if (sessions_[id].watched.mzxid != node->stat.mzxid)
      sessions_[id] = {{node->stat.mzxid, now}, std::move(*record)};
  }
}

void Expiry::discount(int64_t outage_ms, Instant now) {
  for (auto& entry : sessions_) {
    Instant& since = entry.second.watched.since;
    since = std::min(since.plus_ms(outage_ms), now);
  }
}

std::vector<Command> Expiry::take_due(Instant now, int64_t patience_ms) {
  std::vector<Command> due;
  const auto add = [&](Watched& watched, int64_t period_ms, Command command) {
    if (now < watched.since.plus_ms(period_ms) || now < watched.not_before) return;
    watched.not_before = now.plus_ms(kRepeatMs);
    due.push_back(std::move(command));
  };
  for (auto& [id, session] : sessions_) {
    const SessionRecord& record = session.record;
    if (record.has_ended) {
      add(session.watched, kRepeatMs + patience_ms, EndSession{id});  // whoever began it has stopped
    } else if (record.ttl_ms > 0) {
      add(session.watched, 2 * record.ttl_ms + patience_ms, EndSession{id, session.watched.mzxid});
    } else if (!record.ends_with_agent() || agents_.contains(layout_.agent_path(record.agent))) {
      session.watched.since = now;
    } else {
      add(session.watched, patience_ms, EndSession{id, std::nullopt, true});
    }
  }
  for (auto& [path, delay] : delays_)
    add(delay.watched, delay.length_ms + patience_ms, EndDelay{path, delay.watched.mzxid});
  return due;
}

}  // namespace paddock::agent
