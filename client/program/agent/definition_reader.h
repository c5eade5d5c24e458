// DefinitionReader: validates the JSON of services and checks, and applies Consul's defaults. Requests and
// service files share it. Only for the .cpp files of this module, because it throws Refusal. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/program/agent/definitions.h"
#include "client/program/agent/json.h"

namespace paddock::agent {

class DefinitionReader {
 public:
  enum class Origin : uint8_t { request, file };  // only a file may have scripts
  // About a field that is accepted but has no effect.
  struct Warning {
    const Json* at = nullptr;
    std::string message;
  };

  explicit DefinitionReader(Origin origin) : origin_(origin) {}

  ServiceDefinition service(const Json& object);
  // A check that stands outside its service, or is of the node.
  ServiceCheck service_check(const Json& object);
  const std::vector<Warning>& warnings() const { return warnings_; }

 private:
  void ignore(Fields& fields, const std::vector<std::string_view>& names, std::string_view reason);
  int64_t duration_ms(Fields& fields, std::string_view name) const;
  void read_check_kind(Fields& fields, CheckDefinition& check);
  void warn_of_other_kinds(Fields& fields, const CheckDefinition& check);
  CheckDefinition read_check(Fields& fields);
  void read_checks(Fields& fields, ServiceDefinition& service);
  void read_weights(Fields& fields, ServiceDefinition& service) const;

  const Origin origin_;
  std::vector<Warning> warnings_;
};

Json tagged_addresses_json(const ServiceDefinition& service);
// Adds the pairs of the field `name` to `meta`. `owner`: "Service" or "Node".
void read_meta(Fields& fields, std::string_view name, std::string_view owner,
               std::map<std::string, std::string>& meta);

}  // namespace paddock::agent
