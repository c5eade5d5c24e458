// Query: a request to one of Consul's read endpoints, parsed and checked. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "server/discovery/consul/filter.h"
#include "server/http/messages.h"

namespace paddock::catalog {

inline constexpr int64_t kDefaultWaitMs = 300'000;
inline constexpr int64_t kMaxWaitMs = 600'000;

enum class Endpoint : uint8_t {
  // These do not read the catalog, and never block.
  leader,
  peers,
  agent_self,
  agent_services,
  agent_checks,
  wan_members,
  datacenters,
  // These follow Catalog::index_of_registrations(), unless Selection::filter_reads_health is set.
  services,
  nodes,
  // This one follows Catalog::index_of_all().
  health_state,
  // This one follows the index of kNodesService.
  members,
  // These follow Catalog::index_of_node().
  catalog_node,
  node_services,
  health_node,
  // These follow the index of one service.
  catalog_service,
  health_service,
  health_checks,
};

// Everything that determines the body of the response.
struct Selection {
  Endpoint endpoint = Endpoint::leader;
  std::string name = {};               // of the service's directory, the node or the state, in lower case
  std::vector<std::string> tags = {};  // in lower case
  bool only_passing = false;
  std::map<std::string, std::string> node_meta = {};  // a node needs all of these
  std::string filter = {};                            // valid for the endpoint
  bool filter_reads_health = false;                   // through the metadata, where Spring Cloud keeps it

  bool reads_catalog() const { return endpoint >= Endpoint::services; }
  bool reads_one_service() const { return endpoint >= Endpoint::catalog_service; }
  bool reads_one_node() const { return endpoint >= Endpoint::catalog_node && !reads_one_service(); }
  bool operator<(const Selection& other) const;
};

struct Query {
  Selection selection;
  uint64_t index = 0;  // 0: do not block
  int64_t wait_ms = kDefaultWaitMs;
  bool allows_stale = false;
  bool is_cached = false;  // implies allows_stale
};

// Returns the query, or the response that refuses it. `datacenter`: in lower case.
std::variant<Query, http::Response> parse_query(std::string_view method, const http::Target& target,
                                                std::string_view datacenter);

// The `filter` parameter; empty if there is none.
std::string filter_text(const http::Target& target);
// As in Consul, an endpoint that has no selectors ignores the text.
Result<Filter> parse_filter(std::string_view text, Endpoint endpoint);

// Moves one of Go's escapes from `rest`, which begins after the backslash, to `text`. False if it is invalid.
bool take_go_escape(std::string_view& rest, std::string& text);
// As Go's strconv.ParseBool. A parameter without a value is true.
std::optional<bool> parse_go_flag(std::string_view text);
// A duration as Go writes it: "10s", "1m30s", "1.5h". Rejects a negative one, rounds up, and saturates at
// a year.
std::optional<int64_t> parse_go_duration_ms(std::string_view text);

http::Response error_response(int status, std::string message);

}  // namespace paddock::catalog
