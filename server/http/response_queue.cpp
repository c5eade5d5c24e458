#include "server/http/response_queue.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "server/http/http_server.h"

namespace paddock::http {
namespace {

constexpr size_t kPassingBytes = 1 << 20;
constexpr size_t kPassingMarginBytes = 4 << 20;
constexpr size_t kMaxRememberedTargets = 1024;

std::atomic<size_t>& response_bound() {
  static std::atomic<size_t> bytes = HttpServer::kMostPendingBytes;
  return bytes;
}

size_t passing_share(size_t bytes) {
  return bytes <= kPassingBytes ? bytes : 0;
}

}  // namespace

void ResponseQueue::set_max_bytes(size_t bytes) {
  response_bound().store(bytes, std::memory_order_relaxed);
}

size_t ResponseQueue::expected_bytes(std::string_view target) const {
  if (sizes_.empty()) return 0;
  const auto found = sizes_.find(std::hash<std::string_view>()(target));
  return found == sizes_.end() ? 0 : found->second;
}

void ResponseQueue::remember(std::string_view target, size_t bytes) {
  if (bytes > HttpServer::kShortBytes) {
    if (sizes_.size() >= kMaxRememberedTargets) sizes_.clear();
    sizes_[std::hash<std::string_view>()(target)] = bytes;
  } else if (!sizes_.empty()) {
    sizes_.erase(std::hash<std::string_view>()(target));
  }
}

bool ResponseQueue::grant_if_fits(Claim& claim, bool is_first) {
  const size_t max_bytes = response_bound().load(std::memory_order_relaxed);
  if (readers_.contains(claim.body.lock().get())) claim.bytes = 0;
  const bool passes = claim.bytes == 0 ||
                      (claim.bytes <= kPassingBytes && passing_bytes_ + claim.bytes <= kPassingMarginBytes);
  const size_t used = used_bytes_ - std::min(passing_bytes_, kPassingMarginBytes);
  claim.is_granted = passes || (is_first && (used <= max_bytes / 2 || used + claim.bytes <= max_bytes));
  if (claim.is_granted) add(claim.bytes);
  return claim.is_granted;
}

void ResponseQueue::add(size_t bytes) {
  used_bytes_ += bytes;
  passing_bytes_ += passing_share(bytes);
}

void ResponseQueue::subtract(size_t bytes) {
  used_bytes_ -= bytes;
  passing_bytes_ -= passing_share(bytes);
  if (bytes > 0) admit();
}

bool ResponseQueue::try_grant(Claim& claim) {
  return grant_if_fits(claim, waiting_.empty());
}

void ResponseQueue::wait(Claim& claim, std::function<void()> on_granted) {
  claim.on_granted = std::move(on_granted);
  waiting_.push_back(&claim);
}

void ResponseQueue::release(Claim& claim) {
  if (claim.on_granted) std::erase(waiting_, &claim);
  if (claim.is_granted) subtract(claim.bytes);
  claim = {};
}

void ResponseQueue::admit() {
  bool is_first = true;
  std::erase_if(waiting_, [&](Claim* claim) {
    if (grant_if_fits(*claim, is_first)) {
      std::exchange(claim->on_granted, nullptr)();
    } else {
      is_first = false;
    }
    return claim->is_granted;
  });
}

void ResponseQueue::begin_sending(const std::string& body) {
  if (body.size() > HttpServer::kShortBytes && readers_[&body]++ == 0) add(body.size());
}

void ResponseQueue::end_sending(const std::string& body) {
  if (body.size() <= HttpServer::kShortBytes || --readers_[&body] > 0) return;
  readers_.erase(&body);
  subtract(body.size());
}

}  // namespace paddock::http
