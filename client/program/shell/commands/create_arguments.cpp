#include "client/program/shell/commands/create_arguments.h"

#include <algorithm>

#include "client/program/shell/input/file_bytes.h"
#include "client/program/shell/input/passwords.h"
#include "client/program/shell/output/text_forms.h"
#include "protocol/base/base64.h"
#include "protocol/base/paths.h"
#include "protocol/client/create_mode.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kMaxTtlMs = (int64_t{1} << 40) - 1;

Result<CreateMode> create_mode(const Arguments& arguments) {
  const bool ephemeral = arguments.has("-e");
  const bool sequential = arguments.has("-s");
  const bool ttl = arguments.has("-t");
  if (arguments.has("-c")) {
    if (ephemeral || sequential || ttl) return make_fault("create: -c cannot be combined with -e, -s or -t");
    return CreateMode::container;
  }
  if (ttl) {
    if (ephemeral) return make_fault("create: an ephemeral node has no TTL; -e and -t exclude each other");
    return sequential ? CreateMode::persistent_sequential_ttl : CreateMode::persistent_ttl;
  }
  if (ephemeral) return sequential ? CreateMode::ephemeral_sequential : CreateMode::ephemeral;
  return sequential ? CreateMode::persistent_sequential : CreateMode::persistent;
}

}  // namespace

Result<std::string> data_argument(const Arguments& arguments, size_t max_data) {
  const bool is_base64 = arguments.has("-b");
  auto bytes = arguments.has("-f") ? read_file_or_input(arguments.text("-f"),
                                                        is_base64 ? max_encoded_size(max_data) : max_data)
                                   : Result<std::string>(arguments.at(1));
  if (!bytes || !is_base64) return bytes;
  // base64(1) and other tools wrap their output.
  std::erase_if(*bytes, [](char c) { return c == '\n' || c == '\r'; });
  auto decoded = from_base64(*bytes);
  if (!decoded) return make_fault("-b: the data is not base64");
  return std::move(*decoded);
}

std::string_view acl_advice(ErrorCode err, const std::vector<OwnedAcl>& acl) {
  if (err != ErrorCode::invalid_acl || std::ranges::count(acl, "auth", &OwnedAcl::scheme) == 0) return {};
  return "to use the scheme 'auth', log in first, as with --digest USER";
}

std::string_view create_advice(ErrorCode err, const TxnOp& operation) {
  const CreateMode mode = operation.create.mode;
  const bool has_ttl = mode == CreateMode::persistent_ttl || mode == CreateMode::persistent_sequential_ttl;
  if (operation.type != OpCode::create) return {};
  if (err == ErrorCode::unimplemented && has_ttl) {
    return "TTL nodes are disabled; set extendedTypesEnabled=true on every server";
  }
  if (err != ErrorCode::bad_arguments) return acl_advice(err, operation.create.acl);
  if (!is_valid_path(operation.path + (is_sequential(mode) ? "1" : ""))) {
    return "the path contains a character that servers do not allow";
  }
  if (has_ttl && (operation.create.ttl_ms < 1 || operation.create.ttl_ms > kMaxTtlMs)) {
    return "a TTL is between 1 and 1099511627775 ms";
  }
  if (mode == CreateMode::ephemeral_sequential) {
    return "the path may exceed the server's paddock.maxPathBytes or paddock.maxPathDepth; if `paddock "
           "health` reports that the parent has no sequence numbers left, stop its clients, then delete it "
           "and create it again";
  }
  return "the path may exceed the server's paddock.maxPathBytes or paddock.maxPathDepth";
}

Result<CreateOptions> create_options(const Arguments& arguments, size_t acl_index) {
  const auto mode = create_mode(arguments);
  if (!mode) return mode.fault();
  // As with zkCli, the server checks the range of a whole number.
  auto ttl_ms = arguments.number("-t");
  if (!ttl_ms) ttl_ms = arguments.duration_ms("-t", {.bare_unit_ms = 1, .min_ms = 1, .max_ms = kMaxTtlMs});
  if (!ttl_ms) return ttl_ms.fault();
  CreateOptions options;
  options.mode = mode.value();
  options.ttl_ms = ttl_ms.value().value_or(0);
  if (arguments.count() > acl_index) {
    auto acl = parse_acl(arguments.at(acl_index));
    if (!acl && std::ranges::count(arguments.at(acl_index), ':') < 2)
      return make_fault("{}; {}", acl.fault().message, kQuoteAdvice);
    if (!acl) return acl.fault();
    warn_about_unhashed_digests(arguments.at(acl_index));
    options.acl = std::move(acl).value();
  }
  return options;
}

Result<int32_t> version_of(const Arguments& arguments) {
  const auto version = arguments.number("-v");
  if (!version) return version.fault();
  const int64_t number = version.value().value_or(-1);
  if (number < INT32_MIN || number > INT32_MAX) return make_fault("-v {} is out of range", number);
  return static_cast<int32_t>(number);
}

}  // namespace paddock::client::shell
