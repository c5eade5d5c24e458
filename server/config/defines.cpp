#include "server/config/defines.h"

#include "protocol/base/text.h"
#include "protocol/membership/membership_lines.h"
#include "server/config/known_keys.h"
#include "server/config/nearest_key.h"
#include "server/config/setting_remarks.h"

namespace paddock::config {
namespace {

constexpr std::string_view kPrefix = "zookeeper.";

// Of the many properties that a JVM has, those that look like ZooKeeper's and are none.
std::string remark_on_name(std::string_view name, bool is_zookeepers) {
  const bool is_for_file =
      has_field(name) || zab::MembershipLines::is_mine(name) || name == "dynamicConfigFile";
  if (is_for_file) return is_zookeepers ? "without effect: only zoo.cfg sets it" : "";
  if (!is_zookeepers || is_known_key(name)) return {};
  const std::string nearest = nearest_key(name);
  return nearest.empty() ? "" : fmt::format("unknown, and without effect; did you mean {}?", nearest);
}

}  // namespace

std::vector<Define> defines_in(std::string_view line, const std::string& source) {
  std::vector<Define> defines;
  for (const std::string& word : split_options(line)) {
    if (word.starts_with("-D")) defines.push_back({word.substr(2), source});
  }
  return defines;
}

void apply_defines(Config& config, const std::vector<Define>& defines) {
  for (const Define& define : defines) {
    const size_t equals = define.option.find('=');
    std::string name = define.option.substr(0, equals);
    const bool is_zookeepers = name.starts_with(kPrefix);
    if (is_zookeepers) name.erase(0, kPrefix.size());
    std::string value = equals == std::string::npos ? "" : define.option.substr(equals + 1);
    const auto remark = [&](const std::string& text) {
      if (!text.empty()) config.remarks.push_back(fmt::format("{}: {}: {}", define.source, name, text));
    };
    remark(remark_on_name(name, is_zookeepers));
    if (find_known_key(name) != nullptr) remark(remark_on_value(name, trim(value)));
    const auto before = config.properties.find(name);
    if (before != config.properties.end() && before->second.value != value)
      remark(fmt::format("overrides the value in {}", before->second.source));
    config.defines[define.option.substr(0, equals)] = {value, define.source};
    config.properties[name] = {std::move(value), define.source};
  }
}

}  // namespace paddock::config
