#include "client/program/agent/requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <utility>

#include "client/program/agent/json.h"
#include "client/program/agent/responses.h"
#include "protocol/base/text.h"
#include "server/discovery/consul/query.h"

namespace paddock::agent {
namespace {

constexpr size_t kMaxSessionBytes = 16 << 10;

// As Go's HTTP server cleans a path: without empty, "." and ".." elements, but with its trailing slash.
std::string cleaned_path(std::string_view path) {
  std::vector<std::string_view> parts;
  for (const std::string_view part : split(path, '/')) {
    if (part == "..") {
      if (!parts.empty()) parts.pop_back();
    } else if (!part.empty() && part != ".") {
      parts.push_back(part);
    }
  }
  std::string cleaned;
  for (const std::string_view part : parts) cleaned.append("/").append(part);
  if (cleaned.empty() || path.ends_with('/')) cleaned += '/';
  return cleaned == "/v1/kv" ? "/v1/kv/" : cleaned;
}

std::string url_encoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = std::isalnum(byte) != 0 || std::string_view("/-_.~").find(c) != std::string::npos;
    encoded += is_plain ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

http::Response redirect(const std::string& path, const http::Target& target) {
  std::string location = url_encoded(path);
  char separator = '?';
  for (const auto& [name, value] : target.parameters)
    location += fmt::format("{}{}={}", std::exchange(separator, '&'), url_encoded(name), url_encoded(value));
  return {301, "", "", {{"Location", location}}};
}

class RequestParser {
 public:
  RequestParser(const http::Request& request, const NodeInfo& node) : request_(request), node_(node) {}

  Request parse(bool allows_remote) {
    const std::string& path = request_.target.path;
    refuse_web_pages(allows_remote);
    if (std::any_of(path.begin(), path.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; }))
      throw Refusal{400, "The path contains a control character"};
    if (const std::string cleaned = cleaned_path(path); cleaned != path)
      return redirect(cleaned, request_.target);
    require_own_datacenter(parameter("dc"));
    if (path == "/v1/status/leader" && request_.method == "GET") return ReadLeader{};
    if (is("PUT", "/v1/catalog/deregister")) return deregistration();
    if (below("/v1/catalog/") || below("/v1/health/") || below("/v1/status/")) return catalog_request();
    if (auto refusal = read_common_parameters()) return std::move(*refusal);
    if (below("/v1/kv/")) return key_request();
    if (is("PUT", "/v1/txn")) return txn_request();
    if (below("/v1/session/")) return session_request();
    if (path == "/v1/agent/members") return catalog_request();
    if (is("PUT", "/v1/agent/leave")) return Leave{};
    if (is("PUT", "/v1/agent/force-leave/")) return ForceLeave{rest_};
    if (auto local = read_local_request(request_)) return std::move(*local);
    if (path == "/") return text_response(200, "Paddock agent");
    throw path.starts_with("/v1/") ? unsupported() : Refusal{404, "The paths of the API begin with /v1/"};
  }

 private:
  // A browser adds Origin to every request but GET and HEAD, and no page can remove it.
  void refuse_web_pages(bool allows_remote) const {
    if (request_.is_rebound && !allows_remote) {
      throw Refusal{
          403, "The Host header names another machine. To accept it, start the agent with --allow-remote"};
    }
    if (request_.method != "GET" && (!request_.origin.empty() || !request_.fetch_site.empty()))
      throw Refusal{403, "The agent accepts no writes from web pages"};
  }

  void require_own_datacenter(std::string_view name) const {
    if (!name.empty() && to_lower(name) != node_.datacenter)
      throw Refusal{501, "No path to datacenter: the only one is " + node_.datacenter};
  }

  static Refusal unsupported() {
    return {501,
            "This endpoint is not supported. The agent serves registration, the catalog, health, keys and "
            "sessions. It has no tokens, events, service mesh or prepared queries."};
  }

  bool has(std::string_view name) const { return request_.target.parameter(name).has_value(); }
  std::string parameter(std::string_view name) const { return request_.target.parameter(name).value_or(""); }

  // If the path begins with `prefix`, sets rest_ to what follows.
  bool below(std::string_view prefix) {
    if (!request_.target.path.starts_with(prefix)) return false;
    rest_ = request_.target.path.substr(prefix.size());
    return true;
  }

  // A path that ends with '/' takes an argument, which is in rest_ afterwards.
  bool is(std::string_view method, std::string_view path) {
    if (path.ends_with('/') ? !below(path) : request_.target.path != path) return false;
    if (request_.method != method) throw Refusal{405, fmt::format("method {} not allowed", request_.method)};
    return true;
  }

  const std::string& argument(std::string_view missing, int status = 400) const {
    if (rest_.empty()) throw Refusal{status, std::string(missing)};
    return rest_;
  }

  Request catalog_request() const {
    const auto parsed = catalog::parse_query("GET", request_.target, node_.datacenter);
    const auto* refusal = std::get_if<http::Response>(&parsed);
    if (refusal != nullptr && refusal->status == 501) throw unsupported();
    if (request_.method != "GET") throw Refusal{405, fmt::format("method {} not allowed", request_.method)};
    return ReadCatalog{};
  }

  Request deregistration() {
    if (auto refusal = read_common_parameters()) return std::move(*refusal);
    const Json document = parse_json(request_.body, json::BrokenText::refuse);
    Fields fields(document);
    Deregister removal{fields.text("node"), fields.text("serviceid")};
    const std::string check = fields.text("checkid");
    require_own_datacenter(fields.text("datacenter"));
    fields.refuse({"namespace", "partition", "peername"}, "there is only one catalog");
    for (const char* ignored : {"address", "token", "writerequest"}) fields.take(ignored);
    fields.refuse_unknown();  // with a misspelled ServiceID, the whole node would go
    if (removal.node.empty()) throw Refusal{500, "Must provide node"};
    if (removal.service_id.empty() && !check.empty()) {
      throw Refusal{501,
                    "A single check cannot be removed from the catalog. For a dead host, give its ServiceID, "
                    "or only the Node. On a running host, use /v1/agent/check/deregister/ID"};
    }
    return removal;
  }

  // The parameters of blocking and consistency are those of the catalog, and so is their parser. As for the
  // datacenters, `cached` and `filter` have no effect.
  std::optional<http::Response> read_common_parameters() {
    const http::Target target{"/v1/catalog/datacenters", request_.target.parameters};
    auto parsed = catalog::parse_query("GET", target, node_.datacenter);
    const auto* query = std::get_if<catalog::Query>(&parsed);
    if (query == nullptr) return std::get<http::Response>(std::move(parsed));
    blocking_ = {query->index, query->wait_ms, query->allows_stale};
    return std::nullopt;
  }

  uint64_t unsigned_parameter(std::string_view name) const {
    const std::string text = parameter(name);
    uint64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error == std::errc() && end == text.data() + text.size()) return value;
    throw Refusal{
        500, fmt::format("strconv.ParseUint: parsing \"{}\": {}", text,
                         error == std::errc::result_out_of_range ? "value out of range" : "invalid syntax")};
  }

  void refuse_conflicts(const std::vector<std::string_view>& names) const {
    std::string given;
    int count = 0;
    for (const std::string_view name : names) {
      if (has(name)) given += fmt::format("{}{}={}", count++ > 0 ? "&" : "", name, parameter(name));
    }
    if (count > 1) throw Refusal{400, "Conflicting flags: " + given};
  }

  static std::string session_id(std::string_view text) {
    if (text.size() != 36)
      throw Refusal{500, "failed session lookup: index error: UUID must be 36 characters"};
    if (!std::all_of(text.begin(), text.end(), [](unsigned char c) { return std::isxdigit(c) || c == '-'; }))
      throw Refusal{500, "failed session lookup: index error: Invalid UUID"};
    return to_lower(text);
  }

  Request key_request() const {
    check_key_length(rest_);
    if (request_.method == "GET") return read_keys();
    if (request_.method == "PUT") return Command(put_key());
    if (request_.method != "DELETE")
      throw Refusal{405, fmt::format("method {} not allowed", request_.method)};
    refuse_conflicts({"cas", "recurse"});
    if (has("recurse")) return DeleteTree{rest_};
    DeleteKey removal{argument("Missing key name")};
    if (has("cas")) removal.cas = unsigned_parameter("cas");
    return Command(std::move(removal));
  }

  ReadKeys read_keys() const {
    using Form = ReadKeys::Form;
    const Form form = has("keys")      ? Form::names
                      : has("recurse") ? Form::entries
                      : has("raw")     ? Form::raw
                                       : Form::entry;
    // Consul accepts this misspelling too.
    ReadKeys read{rest_, form, parameter(has("separator") ? "separator" : "seperator"), blocking_};
    if (!read.is_recursive()) argument("Missing key name");
    return read;
  }

  PutKey put_key() const {
    PutKey put{argument("Missing key name")};
    refuse_conflicts({"acquire", "cas", "release"});
    if (has("flags")) put.flags = unsigned_parameter("flags");
    if (has("cas")) {
      put.mode = PutKey::Mode::cas;
      put.cas = unsigned_parameter("cas");
    } else if (has("acquire") || has("release")) {
      put.mode = has("acquire") ? PutKey::Mode::acquire : PutKey::Mode::release;
      put.session = parameter(has("acquire") ? "acquire" : "release");
      if (put.session.empty()) throw Refusal{500, "missing session"};
      if (has("acquire")) put.session = session_id(put.session);
    }
    if (request_.body.size() > kMaxValueBytes) {
      throw Refusal{413, fmt::format("Request body({} bytes) too large, max size: {} bytes.",
                                     request_.body.size(), kMaxValueBytes)};
    }
    put.value = request_.body;
    return put;
  }

  Request txn_request() const {
    KeyTxnResult result;
    KeyTxn txn = parse_key_txn(request_.body, result.errors);
    if (!result.errors.empty() || txn.operations.empty()) return render_txn(result, 0, txn.is_read_only());
    txn.allows_stale = blocking_.allows_stale;
    return Command(std::move(txn));
  }

  Request session_request() {
    const auto id = [this] { return session_id(argument("Missing session")); };
    if (is("PUT", "/v1/session/create")) return Command(CreateSession{"", session_record()});
    if (is("PUT", "/v1/session/renew/")) return Command(RenewSession{id()});
    if (is("PUT", "/v1/session/destroy/")) return Command(EndSession{id()});
    if (is("GET", "/v1/session/info/")) return ReadSessions{id(), std::nullopt, blocking_};
    if (is("GET", "/v1/session/node/"))
      return ReadSessions{std::nullopt, argument("Missing node name"), blocking_};
    if (is("GET", "/v1/session/list")) return ReadSessions{std::nullopt, std::nullopt, blocking_};
    throw unsupported();
  }

  static void read_lock_delay(Fields& fields, SessionRecord& record) {
    const Json* value = fields.take("lockdelay");
    if (value == nullptr) return;
    if (value->is_number()) {
      // Consul takes a small number for seconds, and any other for nanoseconds.
      const double number = std::clamp(value->get<double>(), 0.0, 1e18);
      record.lock_delay_ns = static_cast<int64_t>(number < 1000 ? number * 1e9 : number);
      return;
    }
    const std::string text = Fields::text_of(*value, "lockdelay");
    const auto ms = catalog::parse_go_duration_ms(text);
    if (!ms) throw Refusal{400, "Request decode failed: time: invalid duration " + text};
    record.lock_delay_ns = *ms * 1'000'000;
  }

  static void read_ttl(Fields& fields, SessionRecord& record) {
    record.ttl_text = fields.text("ttl");
    if (record.ttl_text.empty()) return;
    const auto ms = catalog::parse_go_duration_ms(record.ttl_text);
    if (!ms)
      throw Refusal{500,
                    fmt::format("Session TTL '{0}' invalid: time: invalid duration {0}", record.ttl_text)};
    if (*ms != 0 && (*ms < 10'000 || *ms > 86'400'000))
      throw Refusal{500,
                    fmt::format("Invalid Session TTL '{}', must be between [10s=24h0m0s]", *ms * 1'000'000)};
    record.ttl_ms = *ms;
  }

  static void read_session_checks(Fields& fields, SessionRecord& record) {
    const std::vector<std::string> given = fields.rest();
    const bool names_checks = std::any_of(given.begin(), given.end(), [](const std::string& name) {
      return to_lower(name) == "checks" || to_lower(name) == "nodechecks";
    });
    if (!names_checks) record.node_checks = {"serfHealth"};
    for (const char* name : {"checks", "nodechecks"}) {
      for (std::string& id : fields.texts(name)) record.node_checks.push_back(std::move(id));
    }
    for (const Json* check : fields.list("servicechecks"))
      record.service_checks.push_back(Fields(*check).text("id"));
  }

  SessionRecord session_record() const {
    if (request_.body.size() > kMaxSessionBytes)
      throw Refusal{413, fmt::format("Request body too large, max size: {} bytes.", kMaxSessionBytes)};
    const Json document = request_.body.empty() ? Json() : parse_json(request_.body);
    Fields fields(document);
    SessionRecord record{fields.text("name"), node_.name};
    record.node_id = node_.id;
    read_lock_delay(fields, record);
    read_session_checks(fields, record);
    const std::string behavior = fields.text("behavior");
    if (!behavior.empty() && behavior != "release" && behavior != "delete")
      throw Refusal{500, fmt::format("Invalid Behavior setting '{}'", behavior)};
    record.deletes_keys = behavior == "delete";
    read_ttl(fields, record);
    if (const std::string node = fields.text("node"); !node.empty() && to_lower(node) != to_lower(node_.name))
      throw Refusal{500, "Missing node registration"};
    return record;
  }

  const http::Request& request_;
  const NodeInfo& node_;
  std::string rest_;
  Blocking blocking_;
};

}  // namespace

Request parse_request(const http::Request& request, const NodeInfo& node, bool allows_remote) {
  try {
    return RequestParser(request, node).parse(allows_remote);
  } catch (const Refusal& refusal) {
    return text_response(refusal.status, refusal.message);
  }
}

}  // namespace paddock::agent
