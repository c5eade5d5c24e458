#include "znode/quotas/quota.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "protocol/base/paths.h"
#include "protocol/base/text.h"

namespace paddock::znode {
namespace {

constexpr std::string_view kCount = "count";
constexpr std::string_view kBytes = "bytes";
constexpr std::string_view kCountHardLimit = "countHardLimit";
constexpr std::string_view kByteHardLimit = "byteHardLimit";

int64_t parse_number(std::string_view text) {
  int64_t number = -1;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? number : -1;
}

void assign(QuotaText& quota, std::string_view key, int64_t number) {
  if (key == kCount) {
    quota.count = number;
  } else if (key == kBytes) {
    quota.bytes = number;
  } else {
    if (key == kCountHardLimit) quota.count_hard_limit = number;
    if (key == kByteHardLimit) quota.byte_hard_limit = number;
    quota.others[std::string(key)] = number;
  }
}

// "key=number". Whatever follows a second '=' is ignored, and before such text the number may be missing.
bool is_valid_pair(std::string_view pair) {
  pair = pair.substr(0, pair.find_last_not_of('=') + 1);
  const size_t equals = pair.find('=');
  if (equals == 0 || equals == std::string_view::npos) return false;
  pair.remove_prefix(equals + 1);
  const std::string_view value = pair.substr(0, pair.find('='));
  return value.empty() || paddock::parse_number(value).has_value();
}

}  // namespace

std::string_view quota_target(std::string_view path, std::string_view name) {
  if (!path.starts_with(kQuotaRoot) || last_component(path) != name) return {};
  path.remove_prefix(kQuotaRoot.size());
  path.remove_suffix(name.size() + 1);
  return path.starts_with('/') ? path : std::string_view();
}

std::string quota_node_path(std::string_view target, std::string_view name) {
  std::string path(kQuotaRoot);
  path += target;
  path += '/';
  path += name;
  return path;
}

bool is_valid_quota_write(std::string_view path, const jute::Buffer& data) {
  if (!path.starts_with(kQuotaRoot) || !path.substr(kQuotaRoot.size()).starts_with('/')) return true;
  if (const std::string_view name = last_component(path); name != kLimitsNode && name != kStatsNode)
    return true;
  if (parent_path(path) == kQuotaRoot || data.is_null()) return false;
  std::string_view text = data.view();
  while (!text.empty()) {
    const std::string_view pair = text.substr(0, text.find_first_of(",;"));
    text.remove_prefix(std::min(text.find_first_not_of(",;", pair.size()), text.size()));
    // Java's split() yields an empty first pair, unless the text has only separators.
    if (pair.empty() ? !text.empty() : !is_valid_pair(pair)) return false;
  }
  return true;
}

QuotaText QuotaText::parse(std::string_view text) {
  QuotaText quota;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of(",;"), text.size());
    const std::string_view pair = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (pair.empty()) continue;
    const size_t equals = std::min(pair.find('='), pair.size());
    const std::string_view value = pair.substr(std::min(equals + 1, pair.size()));
    assign(quota, pair.substr(0, equals), parse_number(value.substr(0, value.find('='))));
  }
  return quota;
}

std::string QuotaText::to_text() const {
  std::map<std::string, int64_t> further = others;
  if (count_hard_limit != -1) further[std::string(kCountHardLimit)] = count_hard_limit;
  if (byte_hard_limit != -1) further[std::string(kByteHardLimit)] = byte_hard_limit;
  std::string text = fmt::format("count={},bytes={}", count, bytes);
  // Readers before 3.7 split at '=' and ignore what a second one hides from them.
  if (!further.empty()) text += '=';
  for (const auto& [key, number] : further) text += fmt::format(";{}={}", key, number);
  return text;
}

}  // namespace paddock::znode
