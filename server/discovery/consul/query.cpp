#include "server/discovery/consul/query.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <tuple>

#include "protocol/base/result.h"
#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "protocol/config/duration.h"
#include "protocol/services/agent_details.h"
#include "protocol/services/instance_fields.h"

namespace paddock::catalog {
namespace {

struct Route {
  std::string_view path;  // a name follows if it ends with '/'
  Endpoint endpoint;
};
constexpr auto kRoutes = std::to_array<Route>({{"/v1/agent/checks", Endpoint::agent_checks},
                                               {"/v1/agent/members", Endpoint::members},
                                               {"/v1/agent/self", Endpoint::agent_self},
                                               {"/v1/agent/services", Endpoint::agent_services},
                                               {"/v1/catalog/datacenters", Endpoint::datacenters},
                                               {"/v1/catalog/node/", Endpoint::catalog_node},
                                               {"/v1/catalog/node-services/", Endpoint::node_services},
                                               {"/v1/catalog/nodes", Endpoint::nodes},
                                               {"/v1/catalog/service/", Endpoint::catalog_service},
                                               {"/v1/catalog/services", Endpoint::services},
                                               {"/v1/health/checks/", Endpoint::health_checks},
                                               {"/v1/health/node/", Endpoint::health_node},
                                               {"/v1/health/service/", Endpoint::health_service},
                                               {"/v1/health/state/", Endpoint::health_state},
                                               {"/v1/status/leader", Endpoint::leader},
                                               {"/v1/status/peers", Endpoint::peers}});

http::Response unsupported(int status, std::string_view what) {
  std::string text = fmt::format(
      "{} is not supported. This port serves Consul's service catalog for reading only. For registration, "
      "deregistration, keys and sessions, run 'paddock agent' on the client's host and use its port. "
      "'paddock service register' "
      "also registers an instance.\n\n"
      "The supported requests are:",
      what);
  for (const Route& route : kRoutes) {
    const char* name = route.endpoint == Endpoint::health_state ? "STATE" : "NAME";
    text += fmt::format("\n  GET {}{}", route.path, route.path.ends_with('/') ? name : "");
  }
  http::Response response = error_response(status, std::move(text));
  if (status == 405) response.headers.emplace_back("Allow", "GET");
  return response;
}

Status read_selection(const http::Target& target, Selection& selection) {
  // Ignoring one of these would return more than the client has asked for.
  for (const auto& [name, value] : target.parameters) {
    const bool narrows = name == "ns" || name == "partition" || name == "peer" || name == "sameness-group";
    if (narrows && !value.empty())
      return make_fault(
          "The parameter '{}' is not supported. Select instances with 'filter', 'tag', 'passing' and "
          "'node-meta'.",
          name);
  }
  if (selection.reads_one_service() && selection.name.empty()) return make_fault("Missing service name");
  if (selection.reads_one_node() && selection.name.empty()) return make_fault("Missing node name");
  for (const std::string& pair : target.all("node-meta")) {
    const size_t colon = pair.find(':');
    if (!pair.empty() && !selection.reads_one_node())
      selection.node_meta[pair.substr(0, colon)] = colon == std::string::npos ? "" : pair.substr(colon + 1);
  }
  if (selection.endpoint == Endpoint::members && !target.parameter("wan").value_or("").empty())
    selection.endpoint = Endpoint::wan_members;
  selection.filter = filter_text(target);
  const Result<Filter> filter = parse_filter(selection.filter, selection.endpoint);
  if (!filter) return filter.fault();
  selection.filter_reads_health = filter->depends_on_key(services::kStatusKey);
  if (selection.endpoint == Endpoint::health_state) {
    const std::string& state = selection.name;
    if (state != "any" && state != "passing" && state != "warning" && state != "critical")
      return make_fault("The state must be any, passing, warning or critical");
  }
  if (selection.endpoint == Endpoint::health_service) {
    const auto passing = parse_go_flag(target.parameter("passing").value_or("false"));
    if (!passing) return make_fault("Invalid value for ?passing: use true or false");
    selection.only_passing = *passing;
  }
  if (selection.endpoint == Endpoint::health_service || selection.endpoint == Endpoint::catalog_service) {
    for (const std::string& tag : target.all("tag")) {
      if (!tag.empty()) selection.tags.push_back(to_lower(tag));
    }
    std::sort(selection.tags.begin(), selection.tags.end());
    selection.tags.erase(std::unique(selection.tags.begin(), selection.tags.end()), selection.tags.end());
  }
  return ok_status();
}

Status read_blocking(const http::Target& target, Query& query) {
  query.allows_stale = target.parameter("stale").has_value();
  if (query.allows_stale && target.parameter("consistent"))
    return make_fault("Cannot specify ?stale with ?consistent");
  if (target.parameter("cached")) {
    if (target.parameter("consistent")) return make_fault("Cannot specify ?cached with ?consistent");
    // Consul caches only these. It refreshes them in the background, and therefore ignores Cache-Control.
    const Endpoint endpoint = query.selection.endpoint;
    query.is_cached = endpoint == Endpoint::services || endpoint == Endpoint::catalog_service ||
                      endpoint == Endpoint::health_service;
    query.allows_stale |= query.is_cached;
  }
  if (const std::string index = target.parameter("index").value_or(""); !index.empty()) {
    const auto [end, error] = std::from_chars(index.data(), index.data() + index.size(), query.index);
    if (error != std::errc() || end != index.data() + index.size())
      return make_fault("Invalid index: use the value of X-Consul-Index");
  }
  if (const std::string wait = target.parameter("wait").value_or(""); !wait.empty()) {
    const auto wait_ms = parse_go_duration_ms(wait);
    if (!wait_ms) return make_fault("Invalid wait time: use a number with a unit, such as 500ms, 30s or 5m");
    if (*wait_ms > 0) query.wait_ms = std::min(*wait_ms, kMaxWaitMs);
  }
  return ok_status();
}

}  // namespace

bool Selection::operator<(const Selection& other) const {
  return std::tie(endpoint, name, tags, only_passing, node_meta, filter) <
         std::tie(other.endpoint, other.name, other.tags, other.only_passing, other.node_meta, other.filter);
}

std::string filter_text(const http::Target& target) {
  for (const auto& [name, value] : target.parameters) {
    if (name == "filter" && !value.empty()) return value;
  }
  return {};
}

Result<Filter> parse_filter(std::string_view text, Endpoint endpoint) {
  switch (endpoint) {
    case Endpoint::nodes:
      return Filter::parse(text, FilterSchema::node);
    case Endpoint::agent_services:
    case Endpoint::catalog_node:
    case Endpoint::node_services:
      return Filter::parse(text, FilterSchema::service);
    case Endpoint::agent_checks:
    case Endpoint::health_checks:
    case Endpoint::health_node:
    case Endpoint::health_state:
      return Filter::parse(text, FilterSchema::check);
    case Endpoint::services:
    case Endpoint::catalog_service:
      return Filter::parse(text, FilterSchema::catalog_entry);
    case Endpoint::health_service:
      return Filter::parse(text, FilterSchema::health_entry);
    case Endpoint::members:
    case Endpoint::wan_members:
      return Filter::parse(text, FilterSchema::member);
    case Endpoint::leader:
    case Endpoint::peers:
    case Endpoint::agent_self:
    case Endpoint::datacenters:
      break;
  }
  return Filter();
}

bool take_go_escape(std::string_view& rest, std::string& text) {
  constexpr std::string_view kLetters = "abfnrtv\\\"";
  constexpr std::string_view kMeanings = "\a\b\f\n\r\t\v\\\"";
  const char letter = rest.empty() ? '\0' : rest.front();
  if (const size_t simple = kLetters.find(letter); simple != std::string_view::npos) {
    rest.remove_prefix(1);
    text += kMeanings[simple];
    return true;
  }
  const bool is_unicode = letter == 'u' || letter == 'U';
  const bool is_hex = is_unicode || letter == 'x';
  if (is_hex) rest.remove_prefix(1);
  const size_t count = letter == 'U' ? 8 : letter == 'u' ? 4 : is_hex ? 2 : 3;
  const std::string_view digits = rest.substr(0, count);
  uint32_t code = 0;
  const char* end = std::from_chars(digits.data(), digits.data() + digits.size(), code, is_hex ? 16 : 8).ptr;
  if (static_cast<size_t>(end - digits.data()) != count || code > (is_unicode ? 0x10ffffU : 0xffU) ||
      (code >= 0xd800 && code <= 0xdfff))
    return false;
  rest.remove_prefix(count);
  is_unicode ? append_utf8(text, code) : text.push_back(static_cast<char>(code));
  return true;
}

std::optional<bool> parse_go_flag(std::string_view text) {
  const std::string lower = to_lower(text);
  if (lower.empty() || lower == "1" || lower == "t" || lower == "true") return true;
  if (lower == "0" || lower == "f" || lower == "false") return false;
  return std::nullopt;
}

std::optional<int64_t> parse_go_duration_ms(std::string_view text) {
  constexpr double kYearMs = 365 * 86'400'000.0;
  const auto ms = config::go_duration_ms(text);
  if (!ms || *ms < 0) return std::nullopt;
  return static_cast<int64_t>(std::ceil(std::min(*ms, kYearMs)));
}

http::Response error_response(int status, std::string message) {
  return {status, "text/plain;charset=utf-8", std::move(message) + "\n"};
}

std::variant<Query, http::Response> parse_query(std::string_view method, const http::Target& target,
                                                std::string_view datacenter) {
  const auto route = std::find_if(kRoutes.begin(), kRoutes.end(), [&](const Route& one) {
    return one.path.ends_with('/') ? target.path.starts_with(one.path) : target.path == one.path;
  });
  // Consul's clients take 404 for a missing key or service, and discard the text.
  if (route == kRoutes.end()) return unsupported(target.path.starts_with("/v1/") ? 501 : 404, "This path");
  if (method != "GET") return unsupported(405, "This method");
  Query query;
  query.selection = {route->endpoint, to_lower(std::string_view(target.path).substr(route->path.size()))};
  if (query.selection.reads_one_service())
    query.selection.name = services::service_directory(query.selection.name);
  for (const Status& status : {read_selection(target, query.selection), read_blocking(target, query)}) {
    if (!status) return error_response(400, status.fault().message);
  }
  if (route->endpoint == Endpoint::members) query.allows_stale = true;  // Consul needs no leader for it
  const std::string wanted = to_lower(target.parameter("dc").value_or(""));
  if (!wanted.empty() && wanted != datacenter)
    return error_response(500, fmt::format("No path to datacenter: the only one is {}", datacenter));
  return query;
}

}  // namespace paddock::catalog
