#include "client/program/agent/port/service_watches.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/program/agent/local_documents.h"
#include "client/program/agent/responses.h"
#include "server/discovery/consul/query.h"

namespace paddock::agent {

std::function<void()> ServiceWatches::query(const std::string& id, const http::Target& target,
                                            const Respond& respond) {
  const std::string hash = target.parameter("hash").value_or("");
  if (hash.empty() || hash != hash_of(id)) {
    respond(response_for(id));
    return nullptr;
  }
  if (watches_.size() >= kMaxBlockingQueries) {
    http::Response refusal = text_response(
        429, fmt::format("Too many blocking queries: the agent allows {}", kMaxBlockingQueries));
    refusal.headers.emplace_back("Retry-After", "1");
    respond(std::move(refusal));
    return nullptr;
  }
  // parse_request() has refused an invalid duration.
  const int64_t wait_ms = catalog::parse_go_duration_ms(target.parameter("wait").value_or("0s")).value_or(0);
  const int64_t limit_ms = wait_ms > 0 ? std::min(wait_ms, catalog::kMaxWaitMs) : catalog::kDefaultWaitMs;
  watches_.emplace(++last_number_, Watch{id, hash, monotonic_now().plus_ms(limit_ms), respond});
  return [this, number = last_number_] { watches_.erase(number); };
}

void ServiceWatches::tick() {
  const Instant now = monotonic_now();
  std::map<std::string, std::string> hashes;  // many requests may wait for one service
  std::erase_if(watches_, [&](const auto& entry) {
    const Watch& watch = entry.second;
    const auto [known, is_new] = hashes.try_emplace(watch.id);
    if (is_new) known->second = hash_of(watch.id);
    if (known->second == watch.hash && now < watch.deadline) return false;
    watch.respond(response_for(watch.id));
    return true;
  });
}

std::string ServiceWatches::hash_of(const std::string& id) const {
  const LocalService* service = services_.find(id);
  return service != nullptr ? content_hash(service->definition) : "";
}

http::Response ServiceWatches::response_for(const std::string& id) const {
  return services_.decide({.action = LocalRequest::Action::show_service, .id = id}, monotonic_now()).response;
}

}  // namespace paddock::agent
