#include "client/program/agent/port/known_copies.h"

#include <algorithm>

#include "client/program/agent/definitions.h"
#include "client/program/agent/layout.h"
#include "client/program/agent/port/clock.h"
#include "client/program/shell/output/errors.h"
#include "client/transaction.h"
#include "protocol/base/text.h"

namespace paddock::agent {
namespace {

constexpr int64_t kCopyRefusedRetryMs = 10'000;

ErrorCode unless(ErrorCode expected, ErrorCode err) {
  return err == expected ? ErrorCode::ok : err;
}

std::string_view advice_for(ErrorCode err) {
  if (err == ErrorCode::quota_exceeded)
    return "Raise the quota above that znode, which has a copy of each instance";
  if (err == ErrorCode::no_auth) return "Give all agents the same login, and let them create that znode";
  return "Run 'paddock health', and read the server's log";
}

}  // namespace

void remove_copy(client::Client& zk, const std::string& path, OnRemoved done) {
  client::Transaction both;
  both.remove(path);
  both.set(std::string(parent_path(path)), "");
  zk.multi(both.ops(),
           [done = std::move(done)](const auto& outcome) { done(unless(ErrorCode::no_node, outcome.err)); });
}

void remove_entry(client::Client& zk, const catalog::CatalogPaths& paths, const std::string& path,
                  const OnRemoved& done) {
  const OnRemoved next = [&zk, path, done](ErrorCode err) {
    if (err != ErrorCode::ok) return done(err);
    zk.remove(path, -1, [done](const auto& outcome) { done(unless(ErrorCode::no_node, outcome.err)); });
  };
  const std::string name = unescape_name(last_component(path)).value_or("");
  if (std::ranges::count(name, '/') != 1 || !is_valid_path("/" + name)) return next(ErrorCode::ok);
  remove_copy(zk, paths.known_instances + "/" + name, next);
}

KnownCopies::KnownCopies(client::Client& zk, const std::string& base, const std::string& node_name)
    : zk_(zk),
      paths_(base),
      node_name_(node_name),
      node_path_(paths_.known_nodes + "/" + to_lower(node_name)),
      events_(zk.listen_events(node_path_, [this](const client::Event&) { is_listed_ = false; })) {}

template <class Handler>
auto KnownCopies::counted(Handler handler) {
  ++outstanding_;
  return [this, handler = std::move(handler)](const auto& outcome) {
    handler(outcome);
    if (--outstanding_ == 0) advance();
  };
}

void KnownCopies::reserve(const std::string& id, const std::string& name) {
  Copy& copy = copies_[id];
  if (copy.name != name) copy = {name};
}

void KnownCopies::put(const std::string& id, std::string data) {
  has_work_ = true;
  if (id == kNodeId) {
    node_data_ = std::move(data);
    return;
  }
  const auto found = copies_.find(id);
  if (found == copies_.end()) return;
  Copy& copy = found->second;
  if (copy.state == State::current && copy.data != data) copy.state = State::outdated;
  copy.data = std::move(data);
}

// The next pass could come after the removal of the original. It still removes the entry, and the copy too if
// this request fails.
void KnownCopies::forget(const std::string& id, bool has_original) {
  const auto removed = copies_.extract(id);
  has_work_ = true;
  if (removed && has_original && holds_node_)
    zk_.remove(paths_.known_instances + "/" + removed.mapped().name, -1, [](const auto&) {});
}

void KnownCopies::update(bool holds_node) {
  const SessionId session = zk_.session_id();
  if (holds_node != holds_node_ || session != session_) {
    holds_node_ = holds_node;
    session_ = session;
    is_listed_ = false;
    for (auto& entry : copies_) entry.second.state = State::unknown;
  }
  advance();
}

void KnownCopies::when_settled(Instant deadline, Done done) {
  if (is_leaving_) return done();
  waiters_.emplace_back(deadline, std::move(done));
  advance();
}

void KnownCopies::leave(Instant deadline, Done done) {
  settle();
  is_leaving_ = has_work_ = true;
  retry_at_ = {};
  waiters_.emplace_back(deadline, [this, done = std::move(done)] {
    if (stored_node_ && (holds_node_ || zk_.connection_state() != client::ConnectionState::connected)) {
      client::shell::print_notice(fmt::format(
          "no server has confirmed the leave, so the node may stay listed as critical; to remove it, run "
          "'consul force-leave {}' on another host",
          node_name_));
    }
    done();
  });
  advance();
}

void KnownCopies::settle() {
  for (const auto& waiter : std::exchange(waiters_, {})) waiter.second();
}

void KnownCopies::advance() {
  const Instant now = monotonic_now();
  if (!waiters_.empty() && waiters_.front().first <= now) settle();
  if (outstanding_ > 0) return;
  if (!holds_node_ || node_data_.empty() || zk_.ended()) return settle();
  if (zk_.connection_state() != client::ConnectionState::connected) return;
  if (now < retry_at_) {
    if (now.plus_ms(kTickMs) < retry_at_) settle();
    return;
  }
  if (!is_listed_) return list();
  parent_error_ = ErrorCode::ok;
  if (std::exchange(has_work_, false)) is_leaving_ ? remove_all() : write_all();
  if (outstanding_ == 0) settle();
}

void KnownCopies::list() {
  is_listed_ = has_work_ = true;
  zk_.get(node_path_, true, counted([this](const client::Outcome<client::NodeData>& node) {
            if (node) stored_node_ = node.value.data;
            if (node.err == ErrorCode::no_node) stored_node_.reset();
            take_result(unless(ErrorCode::no_node, node.err));
          }));
  zk_.children(node_path_, true, counted([this](const client::Outcome<client::Children>& children) {
                 entries_ = {children.value.names.begin(), children.value.names.end()};
                 take_result(unless(ErrorCode::no_node, children.err));
               }));
}

void KnownCopies::write_all() {
  if (!std::exchange(has_parents_, true)) {
    for (const std::string& path : {paths_.known, paths_.known_instances, paths_.known_nodes})
      create_parent(path);
  }
  write_node();
  // An agent that may not store its node does not repeat a request for each of its services.
  if (!stored_node_ && reported_error_ != ErrorCode::ok) return;
  std::set<std::string> unwanted = entries_;
  for (auto& [id, copy] : copies_) {
    const std::string entry = escape_name(copy.name);
    const bool has_entry = unwanted.erase(entry) > 0;
    if (copy.data.empty()) continue;
    if (!has_entry) {
      copy.state = State::missing;
      zk_.create(node_path_ + "/" + entry, "", {}, counted([this](const auto& created) {
                   take_result(unless(ErrorCode::node_exists, created.err));
                 }));
    }
    if (copy.state != State::current) write(id, copy);
  }
  remove_entries(unwanted);
}

void KnownCopies::write_node() {
  if (stored_node_ == node_data_) return;
  // A missing znode has no watch.
  const auto done = counted([this](const auto& written) {
    is_listed_ = false;
    take_result(unless(ErrorCode::node_exists, written.err));
  });
  stored_node_ ? zk_.set(node_path_, node_data_, -1, done) : zk_.create(node_path_, node_data_, {}, done);
}

void KnownCopies::write(const std::string& id, Copy& copy) {
  const std::string path = paths_.known_instances + "/" + copy.name;
  if (copy.state == State::unknown) {
    return zk_.get(path, false, counted([this, id](const client::Outcome<client::NodeData>& stored) {
                     const auto found = copies_.find(id);
                     const bool is_same = found != copies_.end() && found->second.data == stored.value.data;
                     if (stored) set_state(id, is_same ? State::current : State::outdated);
                     if (stored.err == ErrorCode::no_node) set_state(id, State::missing);
                     take_result(unless(ErrorCode::no_node, stored.err));
                   }));
  }
  client::Transaction change;
  change.check(node_path_ + "/" + escape_name(copy.name));
  if (std::exchange(copy.state, State::current) == State::missing) {
    create_parent(std::string(parent_path(path)));
    change.create(path, copy.data);
  } else {
    change.set(path, copy.data);
  }
  zk_.multi(change.ops(), counted([this, id](const auto& written) {
              if (!written) set_state(id, State::unknown);
              take_result(unless(ErrorCode::node_exists, written.err));
            }));
}

void KnownCopies::set_state(const std::string& id, State state) {
  has_work_ = true;
  if (const auto found = copies_.find(id); found != copies_.end()) found->second.state = state;
}

void KnownCopies::remove_all() {
  if (!entries_.empty()) return remove_entries(entries_);
  if (!stored_node_) return;
  zk_.remove(node_path_, -1, counted([this](const auto& removed) {
               is_listed_ = false;
               take_result(unless(ErrorCode::no_node, removed.err));
             }));
}

void KnownCopies::remove_entries(const std::set<std::string>& entries) {
  for (const std::string& entry : entries) {
    remove_entry(zk_, paths_, node_path_ + "/" + entry, counted([this](ErrorCode err) {
                   is_listed_ = false;
                   take_result(err);
                 }));
  }
}

// The server checks the ACL first, so an error matters only if the parent then turns out to be missing.
void KnownCopies::create_parent(const std::string& path) {
  zk_.create(path, "", {}, counted([this](const auto& created) {
               if (parent_error_ == ErrorCode::ok)
                 parent_error_ = unless(ErrorCode::node_exists, created.err);
             }));
}

void KnownCopies::take_result(ErrorCode err) {
  if (err == ErrorCode::ok) return;
  if (err == ErrorCode::no_node && parent_error_ != ErrorCode::ok) err = parent_error_;
  is_listed_ = has_parents_ = false;
  const bool is_transient = err == ErrorCode::connection_loss || err == ErrorCode::session_expired ||
                            err == ErrorCode::session_moved || err == ErrorCode::no_node ||
                            err == ErrorCode::not_empty;
  retry_at_ = std::max(retry_at_, monotonic_now().plus_ms(is_transient ? kTickMs : kCopyRefusedRetryMs));
  if (is_transient || std::exchange(reported_error_, err) == err) return;
  client::shell::print_notice(
      fmt::format("{}: the server rejects a write: {}; trying again. Until it succeeds, this host may vanish "
                  "instead of turning critical if it dies. {}",
                  paths_.known, name_of(err), advice_for(err)));
}

}  // namespace paddock::agent
