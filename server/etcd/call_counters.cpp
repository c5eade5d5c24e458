#include "server/etcd/call_counters.h"

namespace paddock::etcd {

void CallCounters::observe(const CallEvent& event, Instant now) {
  if (event.kind == CallEvent::Kind::open) {
    if (info_of(event.method).grpc_path.empty()) return;
    open_.try_emplace(event.call, OpenCall{event.method, now});
    ++totals_.methods[static_cast<size_t>(event.method)].started;
  } else if (event.kind == CallEvent::Kind::cancel) {
    if (const auto call = open_.find(event.call); call != open_.end()) end(call, event.code, now);
  }
  totals_.received_bytes += static_cast<int64_t>(event.message.size());
}

void CallCounters::observe(const CallOutput& output, Instant now) {
  const auto call = open_.find(output.call);
  if (call == open_.end()) return;
  totals_.sent_bytes += static_cast<int64_t>(output.size());
  if (output.last) end(call, output.code, now);
}

void CallCounters::end(OpenCalls::iterator call, GrpcCode code, Instant now) {
  CallTotals::OfMethod& totals = totals_.methods[static_cast<size_t>(call->second.method)];
  ++totals.handled[static_cast<size_t>(code)];
  totals.handling_us.add((now.ns - call->second.started.ns) / 1000);
  open_.erase(call);
}

}  // namespace paddock::etcd
