// ServiceInstance: one place where a service is offered, in the words of Curator's service discovery. Pure.
//
//   <base>/<name>/<id> {"name":"web","id":"7","address":"10.0.0.7","port":8080,"sslPort":null,"payload":null,
//                         "registrationTimeUTC":1700000000000,"serviceType":"DYNAMIC","uriSpec":null}
//
// Invariants
// 1. What format_instance() writes is, byte for byte, what Curator 5.4 writes of the same instance; only
//    "enabled":false is added, which its serializer knows and by default leaves out. A disabled instance may
//    also have "disabledReason", which Curator ignores. If its payload is Spring Cloud ZooKeeper's, or has an
//    "instance_status" in its metadata, that status is written as OUT_OF_SERVICE instead of UP.
// 2. What is read may have further members, and may lack all but name and id.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/co_await_check.h"
#include "client/recipes/uri_spec.h"
#include "protocol/base/result.h"

namespace paddock::recipes {

// The class of the payload from which Spring Cloud ZooKeeper reads an instance's metadata and health.
inline constexpr std::string_view kSpringPayloadClass =
    "org.springframework.cloud.zookeeper.discovery.ZookeeperInstance";

enum class ServiceType {
  dynamic,     // DYNAMIC: there as long as its session
  fixed,       // STATIC: there until somebody takes it away, for want of news of it for example
  permanent,   // PERMANENT: there until somebody takes it away
  sequential,  // DYNAMIC_SEQUENTIAL: as DYNAMIC, with a number behind the id; only read here
};

struct ServiceInstance {
  std::string name;
  std::string id;
  std::optional<std::string> address = {};
  std::optional<int32_t> port = {};
  std::optional<int32_t> ssl_port = {};
  std::string payload = "null";  // JSON; Java wants to be told the class of an object: {"@class":"...",...}
  int64_t registered_at_ms = 0;  // since 1970
  ServiceType type = ServiceType::dynamic;
  std::optional<UriSpec> uri_spec = {};
  bool enabled = true;
  [[no_unique_address]] client::coro_detail::CoAwaitCheck co_await_check = PADDOCK_CO_AWAIT_CHECK;

  // The URI of this instance; `more`: further variables, which go before those of the instance. Empty without
  // a UriSpec.
  std::string uri(const UriSpec::Variables& more = {}) const;
  friend bool operator==(const ServiceInstance&, const ServiceInstance&) = default;
};

// An instance of that name with a new id, registered now.
ServiceInstance make_service_instance(std::string name, std::string address, int32_t port);

// What a node holds. The fault says why it is none, or none that may be read: it has more than
// 1 MiB, 100 levels of nesting, or 5,000 members in one object.
Result<ServiceInstance> read_instance(std::string_view data);
// Nothing if `data` is none.
std::optional<ServiceInstance> parse_instance(std::string_view data);
// Told of a node among the instances that holds none: its name, and why.
using PassedOver = std::function<void(const std::string& id, const std::string& why)>;
// Nothing if the payload is no JSON, or none that others would read.
std::optional<std::string> format_instance(const ServiceInstance& instance);

// As format_instance() of the instance with `enabled` set to false. `reason` is shown to its consumers.
std::optional<std::string> format_disabled_instance(const ServiceInstance& instance, const std::string& reason);

// A payload with the tags and metadata that the discovery ports show (docs/discovery.md). They are added to
// `payload`, which must then be null or an object. Returns nothing if it is not, or if it is not JSON.
std::optional<std::string> tagged_payload(const std::vector<std::string>& tags,
                                          const std::map<std::string, std::string>& metadata = {},
                                          const std::string& payload = "null");

// `text` as a JSON string, for a payload.
std::string json_text(const std::string& text);

}  // namespace paddock::recipes
