#include "client/program/agent/key_txn.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "client/program/agent/json.h"
#include "protocol/base/base64.h"

namespace paddock::agent {
namespace {

// In the order of KeyOperation::Verb.
constexpr std::array<std::string_view, 13> kVerbNames = {
    "set", "cas",          "lock",     "unlock",      "delete",        "delete-cas",      "delete-tree",
    "get", "get-or-empty", "get-tree", "check-index", "check-session", "check-not-exists"};

uint64_t unsigned_field(Fields& fields, std::string_view name) {
  const Json* value = fields.take(name);
  if (value == nullptr) return 0;
  if (value->is_number_unsigned()) return value->get<uint64_t>();
  throw Refusal{400, fmt::format("Failed to parse body: the field \"{}\" must be an unsigned integer", name)};
}

// Go's decoder skips line breaks, which the `base64` command inserts.
std::string base64_field(Fields& fields) {
  std::string text = fields.text("value");
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
  auto value = from_base64(text);
  if (!value) throw Refusal{400, "Failed to parse body: illegal base64 data in the field \"Value\""};
  return std::move(*value);
}

// Returns why the operation can never succeed, or an empty string.
std::string read_key_operation(const Json& object, KeyOperation& operation) {
  using Verb = KeyOperation::Verb;
  Fields fields(object);
  fields.refuse({"namespace", "partition"}, "there are no namespaces or partitions");
  operation.key = fields.text("key");
  operation.value = base64_field(fields);
  operation.flags = unsigned_field(fields, "flags");
  operation.index = unsigned_field(fields, "index");
  operation.session = fields.text("session");
  check_key_length(operation.key);
  const std::string verb = fields.text("verb");
  const auto* const name = std::find(kVerbNames.begin(), kVerbNames.end(), verb);
  if (name == kVerbNames.end()) return "unknown KV verb " + dump(verb);
  operation.verb = static_cast<Verb>(name - kVerbNames.begin());
  if (operation.key.empty() && !operation.is_recursive()) return "Must provide key";
  const bool needs_session = operation.verb == Verb::lock || operation.verb == Verb::unlock;
  return needs_session && operation.session.empty() ? "missing session" : "";
}

}  // namespace

bool KeyTxn::is_read_only() const {
  return std::all_of(operations.begin(), operations.end(),
                     [](const KeyOperation& one) { return one.verb >= KeyOperation::Verb::get; });
}

std::string KeyTxn::common_prefix() const {
  std::string prefix = operations.empty() ? "" : operations.front().key;
  for (const KeyOperation& one : operations)
    prefix.erase(std::mismatch(prefix.begin(), prefix.end(), one.key.begin(), one.key.end()).first,
                 prefix.end());
  return prefix;
}

// Trees may overlap, so either all of them have their values or none.
Scope KeyTxn::scope_of(const KeyOperation& operation, const Layout& layout) const {
  if (!operation.is_recursive()) return Scope::of_key(layout, operation.key);
  const auto reads_values = [](const KeyOperation& one) { return one.verb == KeyOperation::Verb::get_tree; };
  return Scope::of_prefix(layout, operation.key,
                          std::any_of(operations.begin(), operations.end(), reads_values));
}

void check_key_length(std::string_view key) {
  constexpr size_t kMaxBytesTimesDepth = 128 << 10;
  const auto depth = static_cast<size_t>(std::count(key.begin(), key.end(), '/'));
  if (std::max<size_t>(depth, 1) * (key.size() + 32) > kMaxBytesTimesDepth)
    throw Refusal{414, "The key is too long for its number of slashes"};
}

// Terraform splits its state when an error has the words "too large".
KeyTxn parse_key_txn(std::string_view body, std::vector<KeyTxnResult::Error>& errors) {
  if (body.size() > kMaxTxnBodyBytes)
    throw Refusal{413, fmt::format("Request body too large, max size: {} bytes", kMaxTxnBodyBytes)};
  const Json document = parse_json(body, json::BrokenText::refuse);
  if (!document.is_array() && !document.is_null())
    throw Refusal{400, "Failed to parse body: expected a list of operations"};
  if (document.size() > kMaxTxnOperations) {
    throw Refusal{413, fmt::format("Transaction contains too many operations ({} > {})", document.size(),
                                   kMaxTxnOperations)};
  }
  KeyTxn txn;
  for (const Json& item : document) {
    Fields fields(item);
    fields.refuse({"node", "service", "check", "session"}, "a transaction can only have operations on keys");
    const Json* object = fields.take("kv");
    if (object == nullptr) throw Refusal{400, "Failed to parse body: an operation lacks the field \"KV\""};
    std::string error = read_key_operation(*object, txn.operations.emplace_back());
    if (!error.empty()) errors.push_back({txn.operations.size() - 1, std::move(error)});
  }
  return txn;
}

}  // namespace paddock::agent
