#include "client/program/agent/port/service_names.h"

#include <utility>

#include "client/recipes/service_spellings.h"
#include "protocol/base/text.h"

namespace paddock::agent {
namespace {

constexpr int64_t kNamesRetryMs = 1000;
constexpr int64_t kNamesAclCheckMs = 5000;

}  // namespace

ServiceNames::ServiceNames(Connection& connection, const std::string& base, bool allows_stale,
                           std::function<void()> changed)
    : connection_(connection),
      allows_stale_(allows_stale),
      changed_(std::move(changed)),
      events_(connection.client().listen_events(base,
                                                [this](const client::Event&) {
                                                  if (state_ != State::current)
                                                    return;  // a read that is in flight shows the change
                                                  state_ = State::outdated;
                                                  changed_();
                                                })),
      base_{{base}} {}

bool ServiceNames::refresh() {
  const Connection::Source source = connection_.source(allows_stale_);
  if (source.zk == nullptr) return false;
  const bool is_retry_due = retry_at_ && *retry_at_ <= monotonic_now();
  if (source == source_ && state_ != State::outdated && !is_retry_due)
    return state_ == State::current && awaited_acls_ == 0;
  source_ = source;
  state_ = State::reading;
  retry_at_.reset();
  const std::string& path = base_.scope.anchor;
  // Only `exists` can watch a missing znode.
  const auto has_existed = std::make_shared<bool>(false);
  source.zk->exists(path, !source.is_stale,
                    [has_existed](const auto& stat) { *has_existed = stat.err == ErrorCode::ok; });
  source.zk->children(path, !source.is_stale,
                      [this, has_existed, number = ++read_number_](const auto& children) {
                        if (number != read_number_) return;
                        take(children);
                        if (*has_existed && children.err == ErrorCode::no_node) state_ = State::outdated;
                        changed_();
                      });
  return false;
}

void ServiceNames::take(const client::Outcome<client::Children>& children) {
  const bool is_denied = children.err == ErrorCode::no_auth;
  const bool is_missing = children.err == ErrorCode::no_node;
  if (!children && !is_missing) retry_at_ = monotonic_now().plus_ms(kNamesRetryMs);
  if (!children && !is_missing && !is_denied) return;
  state_ = State::current;
  base_.nodes.clear();
  if (!is_missing) base_.nodes[base_.scope.anchor] = {"", children.value.stat, is_denied};
  spellings_.clear();
  for (const std::string& name : children.value.names) spellings_[to_lower(name)].push_back(name);
  read_owners();
}

void ServiceNames::read_owners() {
  owners_.clear();
  awaited_acls_ = 0;
  for (const auto& [key, names] : spellings_) {
    if (names.size() == 1) continue;
    owners_.try_emplace(key);
    awaited_acls_ += names.size();
    for (const std::string& name : names) {
      const auto take_acl = [this, name, number = read_number_](const auto& acl) {
        if (number != read_number_) return;
        if (!acl && acl.err != ErrorCode::no_node && acl.err != ErrorCode::no_auth) {
          retry_at_ = monotonic_now().plus_ms(kNamesRetryMs);
          return;
        }
        if (acl && recipes::reserves_name(acl.value.first))
          owners_[to_lower(name)].add_reserved(name, acl.value.second.czxid);
        if (--awaited_acls_ == 0) take_owners();
      };
      source_.zk->get_acl(base_.scope.anchor + "/" + name, take_acl);
    }
  }
  if (owners_.empty()) hidden_.clear();
}

void ServiceNames::take_owners() {
  hidden_.clear();
  for (const auto& [key, owner] : owners_) {
    for (const std::string& name : spellings_.at(key)) {
      if (owner.hides(name)) hidden_.insert(name);
    }
  }
  retry_at_ = monotonic_now().plus_ms(kNamesAclCheckMs);
  changed_();
}

std::vector<std::string> ServiceNames::spellings_of(const std::string& name) const {
  const auto found = spellings_.find(name);
  return found == spellings_.end() ? std::vector<std::string>() : found->second;
}

}  // namespace paddock::agent
