#include "client/program/agent/definition_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <set>

#include "client/recipes/check_url.h"
#include "protocol/base/host_port.h"
#include "protocol/base/text.h"

namespace paddock::agent {
namespace {

using CheckKind = CheckDefinition::Kind;

constexpr size_t kMaxNameBytes = 512;
// With these two, an instance stays below services::kMaxRecordBytes.
constexpr size_t kMaxTagBytes = 16 << 10;  // also of the tagged addresses
constexpr size_t kMaxMetaBytes = 64 << 10;

std::string short_text(Fields& fields, std::string_view name, std::string_view what) {
  std::string text = fields.text(name);
  fields.require(text.size() <= kMaxNameBytes, name,
                 fmt::format("{} is longer than {} bytes", what, kMaxNameBytes));
  return text;
}

bool is_token(std::string_view text) {
  return std::all_of(text.begin(), text.end(),
                     [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; });
}

void read_probe_options(Fields& fields, CheckDefinition& check) {
  check.method = fields.text("method");
  fields.require(check.method.empty() || recipes::is_valid_header(check.method, ""), "method",
                 "Invalid check: the method is not valid");
  check.body = fields.text("body");
  check.follows_redirects = !fields.flag("disableredirects");
  check.uses_tls = fields.flag("grpcusetls");
  check.skips_tls_verification = fields.flag("tlsskipverify");
  check.tls_server_name = short_text(fields, "tlsservername", "The TLS server name");
  for (const auto& [name, values] : fields.entries("header")) {
    fields.require(!values->is_object(), "header", "Invalid check: a header needs a list of strings");
    for (const Json& value : *values) {
      check.headers.emplace_back(name, Fields::text_of(value, "header"));
      if (!recipes::is_valid_header(name, check.headers.back().second))
        throw Refusal{400, "Invalid check: a header is not valid", &value};
    }
  }
}

// Completes the target, and returns why it cannot be probed.
std::optional<std::string> fault_in_target(CheckDefinition& check) {
  const auto fault_of = [](const auto& parsed) {
    return parsed ? std::nullopt : std::optional(parsed.fault().message);
  };
  if (check.kind == CheckKind::http) return fault_of(recipes::parse_check_url(check.target));
  if (check.target.starts_with(':')) check.target.insert(0, "localhost");
  const size_t end = check.kind == CheckKind::grpc ? check.target.find('/') : std::string::npos;
  return fault_of(recipes::parse_check_address(check.target.substr(0, end)));
}

services::TaggedAddress read_address(Fields& fields) {
  const std::string address(trim(short_text(fields, "address", "The service address")));
  fields.require(address.empty() || (!is_wildcard_host(address) && address != "[::]" && address != "[]"),
                 "address", "Invalid service address");
  const int64_t port = fields.number("port");
  fields.require(port >= 0 && port <= UINT16_MAX, "port", "Invalid service port");
  return {address, static_cast<int32_t>(port)};
}

void read_addresses(Fields& fields, ServiceDefinition& service) {
  services::TaggedAddress own = read_address(fields);
  service.address = std::move(own.address);
  service.port = own.port;
  for (const auto& [tag, object] : fields.entries("taggedaddresses")) {
    Fields members(*object);
    service.tagged_addresses[tag] = read_address(members);
    members.refuse_unknown();
  }
  fields.require(dump(tagged_addresses_json(service)).size() <= kMaxTagBytes, "taggedaddresses",
                 fmt::format("The tagged addresses are larger than {} bytes", kMaxTagBytes));
}

void refuse_reserved_id(const Fields& fields, const std::string& id) {
  fields.require(id != kSerfHealth && id != kNodeMaintenance && !id.starts_with(kServiceMaintenance), "id",
                 fmt::format("Invalid check: the ID \"{}\" is in use", id));
}

}  // namespace

Json tagged_addresses_json(const ServiceDefinition& service) {
  Json object = Json::object();
  for (const auto& [tag, tagged] : service.tagged_addresses)
    object[tag] = {{"Address", tagged.address}, {"Port", tagged.port}};
  return object;
}

void read_meta(Fields& fields, std::string_view name, std::string_view owner,
               std::map<std::string, std::string>& meta) {
  for (const auto& [key, value] : fields.entries(name)) {
    const std::string& text = meta[key] = Fields::text_of(*value, key);
    const char* fault = key.empty()                  ? "Key cannot be blank"
                        : !is_token(key)             ? "Key contains invalid characters"
                        : key.size() > 128           ? "Key is too long (limit: 128 characters)"
                        : key.starts_with("consul-") ? "Key prefix 'consul-' is reserved for internal use"
                        : text.size() > 512          ? "Value is too long (limit: 512 characters)"
                                                     : nullptr;
    if (fault == nullptr) continue;
    throw Refusal{400,
                  fmt::format("Invalid {} Meta: Couldn't load metadata pair ('{}', '{}'): {}", owner,
                              key.substr(0, kMaxNameBytes), text.substr(0, kMaxNameBytes), fault),
                  value};
  }
  fields.require(meta.size() <= 64, name,
                 fmt::format("Invalid {} Meta: it cannot contain more than 64 key/value pairs", owner));
  fields.require(dump(meta).size() <= kMaxMetaBytes, name,
                 fmt::format("Invalid {} Meta: it is too large", owner));
}

void DefinitionReader::ignore(Fields& fields, const std::vector<std::string_view>& names,
                              std::string_view reason) {
  for (const std::string_view name : names) {
    fields.take(name);
    if (const Json* value = fields.peek(name); value != nullptr && !is_blank(*value))
      warnings_.push_back({value, fmt::format("\"{}\" is ignored: {}", fields.spelling(name), reason)});
  }
}

// A number counts nanoseconds, which nobody means by `ttl = 30`.
int64_t DefinitionReader::duration_ms(Fields& fields, std::string_view name) const {
  const int64_t ms = fields.duration_ms(name);
  if (origin_ == Origin::file && ms == 1 && fields.peek(name)->is_number())
    fields.require(false, name,
                   fmt::format(R"(the field "{}" needs a unit, as in "10s")", fields.spelling(name)));
  return ms;
}

void DefinitionReader::read_check_kind(Fields& fields, CheckDefinition& check) {
  int probes = 0;
  for (const CheckKind kind : {CheckKind::http, CheckKind::tcp, CheckKind::grpc}) {
    std::string target = fields.text(check_type(kind));
    if (target.empty()) continue;
    check.kind = kind;
    check.target = std::move(target);
    ++probes;
  }
  for (const char* name : {"args", "scriptargs"}) {
    std::vector<std::string> command = fields.texts(name);
    if (command.empty()) continue;
    check.kind = CheckKind::script;
    check.command = std::move(command);
    ++probes;
  }
  const int64_t ttl_ms = duration_ms(fields, "ttl");
  const int64_t interval_ms = duration_ms(fields, "interval");
  check.timeout_ms = duration_ms(fields, "timeout");
  fields.refuse_unknown();  // a misspelled name is the likely cause of the errors below
  fields.require(interval_ms == 0 || ttl_ms == 0, "ttl",
                 "Invalid check: Interval and TTL cannot both be specified");
  if (probes == 0) {
    fields.require(ttl_ms > 0, "ttl", "Invalid check: TTL must be > 0 for TTL checks");
    check.period_ms = ttl_ms;
    return;
  }
  fields.require(interval_ms > 0, "interval",
                 "Invalid check: Interval must be > 0 for Script, HTTP, or TCP checks");
  if (check.kind == CheckKind::script && origin_ == Origin::request)
    throw Refusal{500, "Scripts are disabled on this agent from remote calls; put them into a service file"};
  fields.require(probes == 1, check_type(check.kind),
                 "Invalid check: only one of HTTP, TCP, GRPC and Args can be specified");
  check.period_ms = std::max<int64_t>(interval_ms, 1000);
  if (check.timeout_ms == 0) check.timeout_ms = check.kind == CheckKind::script ? 30'000 : 10'000;
  if (check.kind == CheckKind::script)
    return fields.require(!check.command.front().empty(), "args", "Invalid check: the command is empty");
  // Consul registers the service too. A refusal would stop a program, or the agent, that runs with Consul.
  if (const auto fault = fault_in_target(check))
    warnings_.push_back({fields.peek(check_type(check.kind)), "the check will be critical: " + *fault});
}

void DefinitionReader::warn_of_other_kinds(Fields& fields, const CheckDefinition& check) {
  const std::string reason = fmt::format("it does not apply to this {} check", check_type(check.kind));
  ignore(fields, {"shell"}, reason);  // Consul uses it only with Docker
  if (check.kind != CheckKind::grpc) ignore(fields, {"grpcusetls"}, reason);
  if (check.kind == CheckKind::http) return;
  ignore(fields, {"method", "header", "body", "disableredirects"}, reason);
  if (check.kind != CheckKind::grpc || !check.uses_tls)
    ignore(fields, {"tlsskipverify", "tlsservername"}, reason);
  if (check.kind != CheckKind::ttl) return;
  ignore(fields, {"successbeforepassing", "failuresbeforewarning", "failuresbeforecritical"}, reason);
  if (check.timeout_ms > 0) ignore(fields, {"timeout"}, reason);
}

CheckDefinition DefinitionReader::read_check(Fields& fields) {
  CheckDefinition check;
  check.id = fields.text("checkid");
  if (std::string id = fields.text("id"); !id.empty() && id != check.id) {
    ignore(fields, {"checkid"}, "the check also has an ID");
    check.id = std::move(id);
  }
  check.name = fields.text("name");
  check.notes = fields.text("notes");
  check.initial_status = fields.text("status");
  fields.require(check.initial_status.empty() || is_check_status(check.initial_status), "status",
                 "Status for checks must 'passing', 'warning', 'critical'");
  fields.require(check.id.size() <= 2 * kMaxNameBytes && check.name.size() <= 2 * kMaxNameBytes, "name",
                 "Invalid check: its ID or name is too long");
  fields.refuse({"script"}, R"(write args = ["sh", "-c", "COMMAND"] in a service file)");
  fields.refuse({"h2ping", "h2pingusetls", "udp", "osservice", "dockercontainerid", "aliasnode",
                 "aliasservice", "tcpusetls", "namespace", "partition"},
                "the agent runs HTTP, TCP, gRPC and TTL checks, and scripts from service files");
  check.deregister_after_ms = duration_ms(fields, "deregistercriticalserviceafter");
  if (check.deregister_after_ms > 0)  // Consul's minimum, on which services with a slow start rely
    check.deregister_after_ms = std::max<int64_t>(check.deregister_after_ms, 60'000);
  check.successes_before_passing = fields.number("successbeforepassing");
  check.failures_before_warning = fields.number("failuresbeforewarning");
  check.failures_before_critical = fields.number("failuresbeforecritical");
  ignore(fields, {"token"}, "there are no tokens");
  ignore(fields, {"outputmaxsize"}, "the output has a fixed limit");
  fields.take("shell");
  read_probe_options(fields, check);
  read_check_kind(fields, check);
  warn_of_other_kinds(fields, check);
  return check;
}

void DefinitionReader::read_checks(Fields& fields, ServiceDefinition& service) {
  // A file may repeat the block `check`.
  std::vector<const Json*> checks =
      origin_ == Origin::file ? fields.list("check") : std::vector{fields.take("check")};
  std::erase_if(checks,
                [](const Json* one) { return one == nullptr || (one->is_object() && is_blank(*one)); });
  for (const Json* object : fields.list("checks")) checks.push_back(object);
  std::set<std::string> ids;
  for (const Json* object : checks) {
    Fields members(*object);
    if (members.text("serviceid") != service.id)
      ignore(members, {"serviceid"}, "the check belongs to the service that contains it");
    CheckDefinition check = read_check(members);
    if (check.id.empty()) {
      check.id = "service:" + service.id;
      if (checks.size() > 1) check.id += fmt::format(":{}", service.checks.size() + 1);
    }
    if (check.name.empty()) check.name = fmt::format("Service '{}' check", service.name);
    refuse_reserved_id(members, check.id);
    members.require(ids.insert(check.id).second, "id",
                    fmt::format("Invalid check: the ID \"{}\" occurs twice", check.id));
    service.checks.push_back(std::move(check));
    if (const auto excess = excess_of_checks(service)) throw Refusal{400, *excess, object};
  }
}

void DefinitionReader::read_weights(Fields& fields, ServiceDefinition& service) const {
  const Json* object = fields.take("weights");
  if (object == nullptr) return;
  Fields weights(*object);
  // Consul's default for a missing weight is 1 in a file, and 0 in a request.
  const auto weight = [&](std::string_view name) -> int64_t {
    return origin_ == Origin::file && weights.peek(name) == nullptr ? 1 : weights.number(name);
  };
  const int64_t passing = weight("passing");
  const int64_t warning = weight("warning");
  weights.refuse_unknown();
  weights.require(passing > 0, "passing", "Invalid Weights: Passing must be greater than 0");
  weights.require(warning >= 0, "warning", "Invalid Weights: Warning must be greater or equal than 0");
  fields.require(std::max(passing, warning) <= UINT16_MAX, "weights",
                 "Invalid Weights: Weight must be between 0 and 65535");
  service.passing_weight = static_cast<int32_t>(passing);
  service.warning_weight = static_cast<int32_t>(warning);
}

ServiceDefinition DefinitionReader::service(const Json& object) {
  Fields fields(object);
  fields.refuse({"kind", "proxy", "proxydestination"}, "there is no service mesh");
  // An empty SidecarService asks for a sidecar with the defaults.
  if (const Json* connect = fields.take("connect");
      connect != nullptr && (!is_blank(*connect) || Fields(*connect).take("sidecarservice") != nullptr))
    throw Refusal{501, "The field \"connect\" is not supported: there is no service mesh", connect};
  fields.refuse({"namespace", "partition"}, "there are no namespaces or partitions");
  fields.refuse({"socketpath", "ports"}, "a service has one address and one port");
  ignore(fields, {"token"}, "there are no tokens");
  ignore(fields, {"locality"}, "there is no service mesh");
  ServiceDefinition service;
  service.name = short_text(fields, "name", "The service name");
  service.id = short_text(fields, "id", "The service ID");
  if (service.id.empty()) service.id = service.name;
  read_addresses(fields, service);
  service.tags = fields.texts("tags");
  fields.require(dump(service.tags).size() <= kMaxTagBytes, "tags",
                 fmt::format("The tags are larger than {} bytes", kMaxTagBytes));
  service.enables_tag_override = fields.flag("enabletagoverride");
  read_meta(fields, "meta", "Service", service.meta);
  read_weights(fields, service);
  read_checks(fields, service);
  fields.refuse_unknown();
  fields.require(!service.name.empty(), "name", "Missing service name");
  return service;
}

ServiceCheck DefinitionReader::service_check(const Json& object) {
  Fields fields(object);
  ServiceCheck result{fields.text("serviceid"), read_check(fields)};
  CheckDefinition& check = result.check;
  if (origin_ == Origin::file && check.name.empty()) check.name = check.id;
  fields.require(!check.name.empty(), "name", "Missing check name");
  if (check.id.empty()) check.id = check.name;
  refuse_reserved_id(fields, check.id);
  if (result.service_id == kNodeId && std::exchange(check.deregister_after_ms, 0) > 0)
    ignore(fields, {"deregistercriticalserviceafter"}, "the check belongs to the node");
  return result;
}

}  // namespace paddock::agent
