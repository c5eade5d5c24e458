// How a RequestPipeline sends its reads.
#include <algorithm>
#include <chrono>
#include <cstdint>

#include "client/facade/request_pipeline.h"
#include "protocol/client/freshness.h"

namespace paddock::facade {
namespace {

constexpr size_t kBytesPerName = 64;  // an estimate, because a stat has only the number of children

// A child that is forked while another thread initializes a local static waits for it forever.
[[gnu::constructor]] void prepare_fresh_reads() {
  client::proof_question();
  client::proof_answer();
}

CallResponse response_of(client::NodeData node) {
  CallResponse response;
  response.data = std::move(node.data);
  response.stat = node.stat;
  return response;
}

CallResponse response_of(client::Children children) {
  CallResponse response;
  response.names = std::move(children.names);
  return response;
}

CallResponse response_of(const client::Stat& stat) {
  CallResponse response;
  response.stat = stat;
  return response;
}

}  // namespace

// Each response may have 1 MB. A lock must survive that on a link of 10 Mbit/s, where it takes 0.8 s.
size_t RequestPipeline::max_unsized_reads() const {
  constexpr int32_t kTimeoutMsPerRead = 2000;
  if (backend_.lock_count() == 0) return SendWindow::kMaxUnsized;
  const auto affordable = static_cast<size_t>(zk_->negotiated_timeout_ms() / kTimeoutMsPerRead);
  return std::clamp(affordable, size_t{1}, SendWindow::kMaxUnsized);
}

// The measured reads go first, or small requests could keep a large one from its room.
void RequestPipeline::send_reads() {
  while (const PendingPtr read = first_of(measured_reads_)) {
    if (!read_window_.has_room(read->bytes)) return;
    send_read(read, false);
  }
  while (send_first_read(unordered_) || send_first_read(ordered_)) {
  }
}

bool RequestPipeline::send_first_read(Lane& lane) {
  const PendingPtr read = first_of(lane.reads);
  if (!read || !read_window_.has_room(0)) return false;
  const uint64_t first_write = ordered_.writes.empty() ? UINT64_MAX : ordered_.writes.begin()->first;
  if (read->is_ordered && read->number > std::min(first_write, blocker_.value_or(UINT64_MAX))) return false;
  read->bytes = 0;
  read->retries_seen = retry_count_;
  if (!read->has_unknown_size()) {
    send_read(read, false);
  } else if (!read->is_in_burst && unsized_reads_ < max_unsized_reads()) {
    send_read(read, true);
  } else {
    measure(read);
  }
  return true;
}

void RequestPipeline::send_read(const PendingPtr& read, bool is_unsized) {
  dequeue(*read);
  read->is_sent = true;
  if (is_unsized) ++unsized_reads_;
  const SendWindow::Ticket ticket = read_window_.add(read->bytes, std::chrono::steady_clock::now());
  const auto take = callback([this, read, is_unsized, ticket](auto outcome) {
    release(read_window_, ticket);
    if (is_unsized) --unsized_reads_;
    if (read->has_ended()) return;
    // An earlier write that is retried must still come first.
    const bool is_early = read->is_ordered && read->retries_seen != retry_count_;
    if (outcome.err == ErrorCode::connection_loss || prepare_retry(outcome.err) || is_early)
      return enqueue(read);
    if (!outcome) return end(read, read->call->error(outcome.err));
    end(read, response_of(std::move(outcome.value)));
  });
  const std::string& path = read->call->path();
  zk_->freshly([&] {
    if (read->kind == PendingCall::Kind::get) return zk_->get(path, false, take);
    if (read->kind == PendingCall::Kind::children) return zk_->children(path, false, take);
    zk_->exists(path, false, take);
  });
  ask_for_features();
}

void RequestPipeline::measure(const PendingPtr& read) {
  dequeue(*read);
  const SendWindow::Ticket ticket = read_window_.add(0, std::chrono::steady_clock::now());
  const auto take = [this, read, ticket](const client::Outcome<client::Stat>& stat) {
    release(read_window_, ticket);
    if (read->has_ended()) return;
    if (stat.err == ErrorCode::connection_loss || prepare_retry(stat.err)) return enqueue(read);
    const bool is_get = read->kind == PendingCall::Kind::get;
    const auto count =
        static_cast<size_t>(std::max(is_get ? stat.value.data_length : stat.value.num_children, 0));
    read->bytes = is_get ? count : count * kBytesPerName;
    measured_reads_.emplace(read->number, read);
  };
  zk_->exists(read->call->path(), false, callback(take));
}

}  // namespace paddock::facade
