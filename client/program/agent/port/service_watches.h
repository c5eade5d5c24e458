// ServiceWatches: serves GET /v1/agent/service/ID. If the parameter `hash` is the service's ContentHash, the
// request waits until the service changes or is deregistered, or until `wait` has passed.
//
// Owner: the agent. Thread: the client's executor. It needs no server.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "client/program/agent/local_services.h"
#include "client/program/agent/port/clock.h"

namespace paddock::agent {

class ServiceWatches {
 public:
  // `services` must outlive it.
  explicit ServiceWatches(const LocalServices& services) : services_(services) {}

  // If the request waits, returns a function that withdraws it, and otherwise null.
  std::function<void()> query(const std::string& id, const http::Target& target, const Respond& respond);
  void tick();

 private:
  struct Watch {
    std::string id;
    std::string hash;
    Instant deadline;
    Respond respond;
  };

  // Empty if the service does not exist.
  std::string hash_of(const std::string& id) const;
  http::Response response_for(const std::string& id) const;

  const LocalServices& services_;
  std::map<uint64_t, Watch> watches_;
  uint64_t last_number_ = 0;
};

}  // namespace paddock::agent
