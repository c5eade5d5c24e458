#include "server/etcd/port/call_worker.h"

#include <fmt/format.h>

#include <boost/asio/post.hpp>
#include <utility>

namespace paddock::etcd::port {
namespace {

constexpr size_t kEventsPerRound = 2048;
constexpr size_t kMaxUnacknowledgedBytes = 4 << 20;

}  // namespace

CallWorker::CallWorker(boost::asio::io_context& io, const Limits& limits, std::shared_ptr<PortMemory> memory,
                       std::function<void(WorkerReport&&)> on_report)
    : report_(std::move(on_report)), calls_{.limits = limits, .memory = std::move(memory)} {
  http::Worker::Hooks hooks{[this](uint64_t id) { report_closed(id); }};
  hooks.on_problem = [this](const http::Responder& from, std::string_view action, const std::string& reason) {
    remark(*static_cast<const ConnectionState&>(from).caller, action, reason);
  };
  hooks.is_congested = [this] {
    return calls_.events.size() >= kEventsPerRound || unacknowledged_.load() >= kMaxUnacknowledgedBytes;
  };
  hooks.has_report = [this] {
    return !calls_.events.empty() || !remark_.empty() || !calls_.refused.empty() ||
           calls_.large_requests.has_granted();
  };
  hooks.on_tick = [this] {
    if (const auto call = calls_.large_requests.tick(http_->state().now, *calls_.memory)) {
      remark(*static_cast<ConnectionState&>(http_->find(call->connection)->responder()).caller,
             "delayed a large request",
             "other requests take the free memory; send fewer at once, or give the server more memory");
    }
    if (calls_.large_requests.has_granted() || !remark_.empty()) http_->schedule_round_end();
  };
  hooks.report = [this] { report(); };
  http_ = std::make_shared<http::Worker>(io, std::move(hooks));
}

void CallWorker::adopt(uint64_t id, net::Stream stream, etcd::Caller caller) {
  if (http_->is_closed() || (draining_ && caller.has_grpc)) return report_closed(id);
  http_->adopt(std::move(stream),
               std::make_unique<ConnectionState>(http_->state(), calls_, id, std::move(caller)));
}

void CallWorker::report_closed(uint64_t id) {
  calls_.events.push_back({.kind = etcd::CallEvent::Kind::disconnected, .call = {id, 0}});
  http_->schedule_round_end();
}

void CallWorker::remark(const etcd::Caller& caller, std::string_view action, const std::string& reason) {
  if (remark_pace_.allows())
    remark_ = fmt::format("{} from {} port {}: {}", action, caller.address, caller.port, reason);
}

// A claim is released with its exchange, so the connection exists.
void CallWorker::resume_granted() {
  while (calls_.large_requests.has_granted()) {
    const etcd::CallId call = calls_.large_requests.take_granted();
    http::Connection& connection = *http_->find(call.connection);
    static_cast<ConnectionState&>(connection.responder()).resume(*connection.session(), call.stream);
    connection.flush_soon();
  }
}

void CallWorker::report() {
  resume_granted();
  WorkerReport batch;
  batch.events.reserve(std::min(calls_.events.size(), kEventsPerRound));
  batch.events.swap(calls_.events);
  batch.remark.swap(remark_);
  batch.refused.swap(calls_.refused);
  for (const etcd::CallEvent& event : batch.events) batch.weight += sizeof event + event.message.size();
  unacknowledged_ += batch.weight;
  report_(std::move(batch));
}

void CallWorker::acknowledge(size_t weight) {
  if (unacknowledged_.fetch_sub(weight) < kMaxUnacknowledgedBytes) return;
  boost::asio::post(io(), [weak = std::weak_ptr(http_)] {
    if (const auto worker = weak.lock()) worker->resume_reads();
  });
}

void CallWorker::deliver(std::vector<etcd::CallOutput>& outputs) {
  for (etcd::CallOutput& output : outputs) {
    http::Connection* const connection = http_->find(output.call.connection);
    if (connection == nullptr || connection->session() == nullptr) continue;
    static_cast<ConnectionState&>(connection->responder()).deliver(*connection->session(), std::move(output));
    connection->flush_soon();
  }
  http_->flush();
}

void CallWorker::set_draining(bool draining) {
  draining_ = draining;
  if (draining) http_->drain();
}

}  // namespace paddock::etcd::port
