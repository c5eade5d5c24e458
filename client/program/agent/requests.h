// The requests of Consul's HTTP API, parsed and checked. Refusals have the status of Consul 1.7, and its text
// where clients look at it. The agent answers unsupported requests with status 501. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "client/program/agent/local_requests.h"
#include "client/program/agent/store.h"
#include "server/http/messages.h"

namespace paddock::agent {

inline constexpr size_t kMaxValueBytes = 512 << 10;

struct NodeInfo {
  std::string name;
  std::string id;  // a UUID
  std::string address;
  std::string datacenter;  // in lower case
  std::string version;     // of Paddock
};

struct Blocking {
  uint64_t index = 0;  // 0: do not block
  int64_t wait_ms = 0;
  bool allows_stale = false;
};

struct ReadKeys {
  enum class Form : uint8_t { entry, raw, entries, names };
  std::string key;  // a prefix for `entries` and `names`
  Form form = Form::entry;
  std::string separator = {};
  Blocking blocking = {};

  bool is_recursive() const { return form >= Form::entries; }
};

struct DeleteTree {
  std::string prefix;
};

struct ReadSessions {
  std::optional<std::string> id = {};
  std::optional<std::string> node = {};
  Blocking blocking = {};
};

struct ReadCatalog {};  // catalog::ConsulApi parses it
struct ReadLeader {};
struct Leave {};
struct ForceLeave {
  std::string node;
};
struct Deregister {
  std::string node;
  std::string service_id;  // empty: the node and all its services
};

// A Response is the complete answer. A CreateSession has no id yet.
using Request = std::variant<http::Response, Command, ReadKeys, DeleteTree, ReadSessions, LocalRequest,
                             ReadCatalog, ReadLeader, Leave, ForceLeave, Deregister>;

// `allows_remote`: any name may be in the Host header. Otherwise a web page that has its own name resolved to
// this machine could read the keys.
Request parse_request(const http::Request& request, const NodeInfo& node, bool allows_remote = false);

}  // namespace paddock::agent
