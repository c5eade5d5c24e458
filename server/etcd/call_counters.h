// CallCounters: counts the calls that cross the interface between the transport and the service, by method
// and status, as gRPC's Prometheus interceptors do in etcd. Pure.
//
// Owner: the host's metrics of the etcd port. Threads: the loop thread.
//
// Invariants
// 1. A call is counted as handled once, at its final output or at its cancellation, whichever comes first.
// 2. The health checks and /metrics are not calls of the API, and are not counted.
#pragma once

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>

#include "protocol/base/summary.h"
#include "protocol/base/time.h"
#include "protocol/etcd/call.h"

namespace paddock::etcd {

// Since the start of the process.
struct CallTotals {
  struct OfMethod {
    int64_t started = 0;
    std::array<int64_t, kGrpcCodeCount> handled{};  // indexed by GrpcCode
    Summary handling_us;
  };
  std::array<OfMethod, kMethodCount> methods{};  // indexed by Method
  // Of the protobuf messages, also for calls of the JSON gateway.
  int64_t received_bytes = 0;
  int64_t sent_bytes = 0;
};

class CallCounters {
 public:
  void observe(const CallEvent& event, Instant now);
  void observe(const CallOutput& output, Instant now);

  const CallTotals& totals() const { return totals_; }

 private:
  struct OpenCall {
    Method method;
    Instant started;
  };
  using OpenCalls = boost::unordered_flat_map<CallId, OpenCall, CallIdHash>;

  void end(OpenCalls::iterator call, GrpcCode code, Instant now);

  OpenCalls open_;
  CallTotals totals_;
};

}  // namespace paddock::etcd
