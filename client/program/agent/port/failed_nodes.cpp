#include "client/program/agent/port/failed_nodes.h"

#include <cstdlib>
#include <memory>
#include <set>
#include <vector>

#include "client/program/agent/local_documents.h"
#include "client/program/agent/responses.h"
#include "client/program/shell/output/errors.h"
#include "protocol/base/text.h"

namespace paddock::agent {
namespace {

constexpr int64_t kKeepFailedMs = int64_t{72} * 3600 * 1000;  // Consul's reconnect_timeout
constexpr int64_t kSweepFailedMs = 600'000;
constexpr int64_t kLookForSweepMs = 60'000;
constexpr int kRemovalRetries = 2;

bool is_entry_of(const std::string& entry, std::string_view node, std::string_view service_id) {
  const std::string instance = unescape_name(entry).value_or("");
  return is_instance_of(instance.substr(instance.find('/') + 1), node, service_id);
}

}  // namespace

void FailedNodes::force_leave(const std::string& node, const Respond& respond) {
  const Respond without_body = [respond](http::Response response) {
    respond(response.status == 200 ? http::Response{200, "", ""} : std::move(response));
  };
  deregister({node, ""}, without_body, [node, respond] {
    respond(text_response(500, fmt::format("agent: No node found with name '{}'", node)));
  });
}

void FailedNodes::deregister(const Deregister& removal, const Respond& respond,
                             const std::function<void()>& on_unknown) {
  const std::string& node = removal.node;
  const std::string name = "/" + to_lower(node);
  if (node.empty() || node.find('/') != std::string::npos || !is_valid_path(name)) return on_unknown();
  if (connection_.is_cut_off()) return respond(no_leader_response());
  const OnRemoved report = [this, name, on_unknown, respond](ErrorCode err) {
    if (err == ErrorCode::ok) return respond(json_response("true"));
    if (err == ErrorCode::no_auth) return respond(denied_response());
    if (err != ErrorCode::no_node && err != ErrorCode::not_empty)
      return respond(text_response(500, fmt::format("The node may remain: {}. Try again", name_of(err))));
    // A running agent has no copy if it is of an earlier release, and otherwise keeps restoring it.
    zk_.exists(paths_.nodes + name, false, [on_unknown, respond](const client::Outcome<client::Stat>& live) {
      live ? respond(json_response("true")) : on_unknown();
    });
  };
  remove(paths_.known_nodes + name, removal.service_id, kRemovalRetries, report);
}

void FailedNodes::remove(const std::string& path, const std::string& service_id, int attempts,
                         const OnRemoved& done) {
  const OnRemoved finish = [this, path, service_id, attempts, done](ErrorCode err) {
    if (attempts == 0 || (err != ErrorCode::not_empty && err != ErrorCode::connection_loss)) return done(err);
    remove(path, service_id, attempts - 1,
           [done](ErrorCode last) { done(last == ErrorCode::no_node ? ErrorCode::ok : last); });
  };
  const OnRemoved after_entries = [this, path, service_id, finish](ErrorCode err) {
    if (err != ErrorCode::ok || !service_id.empty()) return finish(err);
    remove_copy(zk_, path, finish);
  };
  const auto take = [this, path, service_id,
                     after_entries](const client::Outcome<client::Children>& children) {
    if (!children) return after_entries(children.err);
    std::vector<std::string> entries;
    for (const std::string& entry : children.value.names) {
      if (service_id.empty() || is_entry_of(entry, last_component(path), service_id))
        entries.push_back(entry);
    }
    if (entries.empty()) return after_entries(service_id.empty() ? ErrorCode::ok : ErrorCode::no_node);
    struct Progress {
      size_t outstanding = 0;
      ErrorCode err = ErrorCode::ok;
    };
    const auto progress = std::make_shared<Progress>(Progress{entries.size()});
    const OnRemoved count = [after_entries, progress](ErrorCode err) {
      if (err != ErrorCode::ok) progress->err = err;
      if (--progress->outstanding == 0) after_entries(progress->err);
    };
    for (const std::string& entry : entries)
      remove_entry(zk_, paths_, fmt::format("{}/{}", path, entry), count);
  };
  zk_.freshly([&] { zk_.children(path, false, take); });
}

void FailedNodes::tick() {
  const Instant now = monotonic_now();
  if (now < next_look_ || connection_.source(false).zk == nullptr) return;
  next_look_ = now.plus_ms(kLookForSweepMs);
  const std::string path = paths_.known + "/sweep";
  zk_.exists(path, false, [this, path](const client::Outcome<client::Stat>& last) {
    if (last.err == ErrorCode::no_node) {
      zk_.create(path, "", {}, [this](const client::Outcome<client::Created>& created) {
        if (created) sweep(created.value.stat.mtime);
      });
    } else if (last && std::abs(both_clocks().wall.ms - last.value.mtime) >= kSweepFailedMs) {
      zk_.set(path, "", last.value.version, [this](const client::Outcome<client::Stat>& changed) {
        if (changed) sweep(changed.value.mtime);
      });
    }
  });
}

void FailedNodes::sweep(int64_t now_ms) {
  zk_.children(paths_.known_nodes, false, [this, now_ms](const client::Outcome<client::Children>& known) {
    const auto take = [this, now_ms,
                       names = known.value.names](const client::Outcome<client::Children>& live) {
      if (!live && live.err != ErrorCode::no_node) return;
      const std::set<std::string> running(live.value.names.begin(), live.value.names.end());
      for (const std::string& name : names) {
        if (!running.contains(name)) examine(name, now_ms);
      }
    };
    zk_.children(paths_.nodes, false, take);
  });
}

void FailedNodes::examine(const std::string& node, int64_t now_ms) {
  const std::string path = paths_.known_nodes + "/" + node;
  zk_.get(path + "/failed", false, [this, node, path, now_ms](const client::Outcome<client::NodeData>& mark) {
    if (mark.err == ErrorCode::no_node)
      return zk_.create(path + "/failed", std::to_string(now_ms), {}, [](const auto&) {});
    if (!mark || parse_number(mark.value.data).value_or(mark.value.stat.ctime) > now_ms - kKeepFailedMs)
      return;
    remove(path, "", kRemovalRetries, [node](ErrorCode err) {
      if (err == ErrorCode::ok)
        client::shell::print_notice(
            fmt::format("the node {} is removed: it has been dead for 72 hours", node));
    });
  });
}

}  // namespace paddock::agent
