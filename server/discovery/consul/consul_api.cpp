#include "server/discovery/consul/consul_api.h"

#include <algorithm>

namespace paddock::catalog {
namespace {

constexpr size_t kMaxCachedBodyBytes = 32 << 20;

const std::string& topic_of(const Selection& selection) {
  static const std::string whole_catalog;
  return selection.reads_one_service() ? selection.name : whole_catalog;
}

http::Response no_leader() {
  http::Response response = error_response(500, "No cluster leader");
  response.headers.emplace_back("X-Consul-KnownLeader", "false");
  return response;
}

}  // namespace

std::optional<ConsulApi::QueryId> ConsulApi::handle(std::string_view method, const http::Target& target,
                                                    Reply reply, Instant now) {
  auto parsed = parse_query(method, target, agent_.datacenter);
  Query* const query = std::get_if<Query>(&parsed);
  if (query == nullptr) {
    reply(std::get<http::Response>(std::move(parsed)));
    return std::nullopt;
  }
  if (!query->selection.reads_catalog()) {
    reply({200, "application/json", render(query->selection, catalog_, agent_, ensemble_)});
    return std::nullopt;
  }
  return handle(std::move(*query), std::move(reply), now, max_stale_ms_ == 0 || age_ms(now) < max_stale_ms_);
}

std::optional<ConsulApi::QueryId> ConsulApi::handle(Query query, Reply reply, Instant now,
                                                    bool is_copy_usable) {
  // The jitter keeps clients that were woken together from returning together for ever.
  const int64_t jitter_ms = static_cast<int64_t>(random_()) % (query.wait_ms / 16 + 1);
  const Instant wait_until = now.plus_ms(query.wait_ms + jitter_ms);
  const QueryId id = ++last_id_;
  Pending& pending =
      queries_.emplace(id, Pending{std::move(query), std::move(reply), wait_until}).first->second;
  // An empty catalog of a server that is still starting would make consumers drop all instances.
  if (pending.query.allows_stale && catalog_.is_loaded() && is_copy_usable) {
    proceed(id, now);
  } else {
    next_read_.insert(id);
    set_deadline(id, pending, now.plus_ms(kLeaderWaitMs));
  }
  return queries_.contains(id) ? std::optional(id) : std::nullopt;
}

void ConsulApi::cancel(QueryId id) {
  const auto found = queries_.find(id);
  if (found == queries_.end()) return;
  const Pending& pending = found->second;
  deadlines_.erase({pending.deadline, id});
  if (pending.is_waiting) {
    const auto topic = topics_.find(topic_of(pending.query.selection));
    topic->second.erase(id);
    if (topic->second.empty()) topics_.erase(topic);
    --waiting_;
  } else {
    next_read_.erase(id);
    if (current_read_) current_read_->erase(id);
  }
  queries_.erase(found);
}

void ConsulApi::update(const UpdateBatch& batch, const CatalogChanges& changes, Instant now) {
  if (batch.ensemble) {
    if (ensemble_.leader && !batch.ensemble->leader) {
      leader_lost_ = now;
      leader_deadline_ = now.plus_ms(kLeaderWaitMs);
    }
    ensemble_ = *batch.ensemble;
    if (ensemble_.leader) leader_deadline_.reset();
  }
  if (batch.current_at) {
    current_at_ = batch.current_at;
    if (max_stale_ms_ > 0 && age_ms(now) < max_stale_ms_)
      stale_deadline_ = current_at_->plus_ms(max_stale_ms_);
  }
  if (changes.is_replaced) {
    bodies_.clear();
    body_bytes_ = 0;
    while (!topics_.empty()) wake(topics_.begin()->first, true, now);
  }
  for (const ServiceChange& change : changes.services) wake(change.key, false, now);
  if (!changes.services.empty()) wake("", false, now);
  if (batch.read_confirmed && current_read_) {
    const std::set<QueryId> confirmed = std::move(*current_read_);
    current_read_.reset();
    for (const QueryId id : confirmed) proceed(id, now);
  }
}

bool ConsulApi::take_read_request() {
  if (current_read_ || next_read_.empty()) return false;
  current_read_ = std::exchange(next_read_, {});
  return true;
}

std::optional<Instant> ConsulApi::next_deadline() const {
  std::optional<Instant> first;
  if (!deadlines_.empty()) first = deadlines_.begin()->first;
  for (const std::optional<Instant>& other : {leader_deadline_, stale_deadline_}) {
    if (other && (!first || *other < *first)) first = other;
  }
  return first;
}

void ConsulApi::expire(Instant now) {
  if (leader_deadline_ && *leader_deadline_ <= now) {
    leader_deadline_.reset();
    fail_waiting(false);
  }
  if (stale_deadline_ && *stale_deadline_ <= now) {
    stale_deadline_.reset();
    fail_waiting(true);
  }
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    const QueryId id = deadlines_.begin()->second;
    queries_.at(id).is_waiting ? answer(id, now) : finish(id, no_leader());
  }
}

int64_t ConsulApi::age_ms(Instant now) const {
  if (current_at_) return std::max<int64_t>(now.ms() - current_at_->ms(), 0);
  return ensemble_.leader ? 0 : now.ms() - leader_lost_.ms();
}

void ConsulApi::fail_waiting(bool with_stale) {
  for (auto next = queries_.begin(); next != queries_.end();) {
    const auto& [id, pending] = *next++;
    if (pending.is_waiting && pending.query.allows_stale == with_stale) finish(id, no_leader());
  }
}

int64_t ConsulApi::index_of(const Selection& selection) const {
  if (selection.reads_one_service()) return catalog_.index_of(selection.name);
  if (selection.reads_one_node()) return catalog_.index_of_node(selection.name);
  if (selection.endpoint == Endpoint::members) return catalog_.index_of(kNodesService);
  const bool reads_health = selection.endpoint == Endpoint::health_state || selection.filter_reads_health;
  return reads_health ? catalog_.index_of_all() : catalog_.index_of_registrations();
}

bool ConsulApi::has_news(const Query& query) const {
  const auto index = static_cast<uint64_t>(index_of(query.selection));
  return index > query.index || (is_obsolete_ && is_obsolete_(query.index, index));
}

void ConsulApi::proceed(QueryId id, Instant now) {
  Pending& pending = queries_.at(id);
  if (has_news(pending.query) || pending.wait_until <= now) return answer(id, now);
  if (waiting_ >= max_waiting_) {
    ++refused_;
    http::Response response = error_response(
        429, fmt::format("Too many blocking queries: paddock.discovery.maxWaitingQueries allows {}",
                         max_waiting_));
    response.headers.emplace_back("Retry-After", "1");
    return finish(id, std::move(response));
  }
  ++waiting_;
  pending.is_waiting = true;
  topics_[topic_of(pending.query.selection)].insert(id);
  set_deadline(id, pending, pending.wait_until);
}

void ConsulApi::set_deadline(QueryId id, Pending& pending, Instant deadline) {
  deadlines_.erase({pending.deadline, id});
  pending.deadline = deadline;
  pending.has_waited = true;
  deadlines_.emplace(deadline, id);
}

void ConsulApi::wake(const std::string& topic, bool is_forced, Instant now) {
  const auto found = topics_.find(topic);
  if (found == topics_.end()) return;
  // Answering changes the set, and may remove it together with `topic`.
  for (const QueryId id : std::vector<QueryId>(found->second.begin(), found->second.end())) {
    if (is_forced || has_news(queries_.at(id).query)) answer(id, now);
  }
}

void ConsulApi::answer(QueryId id, Instant now) {
  const Pending& pending = queries_.at(id);
  const bool is_linearizable = !pending.query.allows_stale && !pending.is_waiting;
  http::Response response = response_to(pending.query.selection, is_linearizable ? 0 : age_ms(now));
  if (pending.query.is_cached) {
    response.headers.emplace_back("X-Cache", pending.has_waited ? "MISS" : "HIT");
    if (!pending.has_waited) response.headers.emplace_back("Age", std::to_string(age_ms(now) / 1000));
  }
  finish(id, std::move(response));
}

void ConsulApi::finish(QueryId id, http::Response response) {
  const Reply reply = std::move(queries_.at(id).reply);
  cancel(id);
  reply(std::move(response));
}

http::Response ConsulApi::response_to(const Selection& selection, int64_t last_contact_ms) {
  http::Response response{200, "application/json", {}};
  response.shared_body = body_of(selection);
  response.headers = {{"X-Consul-Index", std::to_string(index_of(selection))},
                      {"X-Consul-KnownLeader", ensemble_.leader ? "true" : "false"},
                      {"X-Consul-LastContact", std::to_string(last_contact_ms)}};
  return response;
}

std::shared_ptr<const std::string> ConsulApi::body_of(const Selection& selection) {
  const int64_t index = index_of(selection);
  if (const auto known = bodies_.find(selection); known != bodies_.end() && known->second.index == index)
    return known->second.text;
  auto text = std::make_shared<const std::string>(render(selection, catalog_, agent_, ensemble_));
  // Replaced entries stay in the count, which only empties the cache earlier.
  size_t bytes = sizeof(Selection) * 4 + selection.name.size() + selection.filter.size() + text->size();
  for (const std::string& tag : selection.tags) bytes += sizeof(std::string) + tag.size();
  for (const auto& [key, value] : selection.node_meta)
    bytes += 3 * sizeof(std::string) + key.size() + value.size();
  if (body_bytes_ + bytes > kMaxCachedBodyBytes) {
    bodies_.clear();
    body_bytes_ = 0;
  }
  body_bytes_ += bytes;
  bodies_[selection] = {index, text};
  return text;
}

}  // namespace paddock::catalog
