#include "server/config/dynamic_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <vector>

#include "protocol/base/text.h"
#include "protocol/config/durable_files.h"
#include "protocol/config/owned_files.h"
#include "protocol/config/text_file.h"
#include "protocol/membership/membership_lines.h"
#include "server/config/config.h"

namespace paddock::config {
namespace {

// The lines in the order of their text, as ZooKeeper writes them.
std::string file_text(const zab::Membership& membership, bool with_version) {
  const std::string text = membership.to_text();
  std::vector<std::string_view> lines = split(text, '\n');
  if (!with_version) std::erase_if(lines, [](std::string_view line) { return line.starts_with("version"); });
  std::sort(lines.begin(), lines.end());
  return fmt::format("{}", fmt::join(lines, "\n"));
}

bool moves_out(std::string_view key, const MovedAddresses& addresses) {
  for (const std::string_view prefix : {"server.", "group", "weight", "dynamicConfigFile", "peerType"}) {
    if (key.starts_with(prefix)) return true;
  }
  if (addresses.secure_client && key.starts_with("secureClientPort")) return true;
  return addresses.client && key.starts_with("clientPort") && key != "clientPortListenBacklog";
}

// The settings that the line of `self` in the current dynamic file has replaced. A later line may lack the
// secure port, as when a new machine receives old configurations, and the next start would then have none.
std::string moved_secure_port(std::string_view static_text, ServerId self) {
  const auto properties = parse_properties(static_text);
  if (!properties) return {};
  std::string path;
  for (const PropertyLine& property : *properties) {
    if (trim(property.key) == "secureClientPort") return {};
    if (trim(property.key) == "dynamicConfigFile") path = trim(property.value);
  }
  const auto text = read_text(path);
  if (!text) return {};
  const auto membership = zab::parse_membership(*text);
  if (!membership || !membership->members.contains(self)) return {};
  const auto& address = membership->members.at(self).secure_client;
  if (!address) return {};
  std::string port = fmt::format("secureClientPort={}\n", address->port);
  if (address->host == "0.0.0.0") return port;
  return fmt::format("{}secureClientPortAddress={}\n", port, address->host);
}

// zoo.cfg can hold passwords, so its replacement and its copy get no readers that it does not have.
Status replace_like(const std::string& original, const std::string& path, std::string_view text) {
  struct stat status {};
  const mode_t mode = ::stat(original.c_str(), &status) == 0 ? 0600 | (status.st_mode & 0044) : 0600;
  return durable_files::replace(path, text, {.mode = mode});
}

}  // namespace

Result<std::string> pointing_to(std::string_view static_text, const std::string& dynamic_file,
                                const MovedAddresses& addresses) {
  const auto properties = parse_properties(static_text);
  if (!properties) return properties.fault();
  std::set<int> leaving;
  for (const PropertyLine& property : *properties) {
    if (!moves_out(trim(property.key), addresses)) continue;
    for (int line = property.line; line <= property.last_line; ++line) leaving.insert(line);
  }
  std::string text;
  int number = 0;
  for (const std::string_view line : natural_lines(static_text)) {
    if (!leaving.contains(++number)) text += line;
  }
  if (!text.empty() && !text.ends_with('\n') && !text.ends_with('\r')) text += '\n';
  return text + fmt::format("dynamicConfigFile={}\n", dynamic_file);
}

std::string DynamicFiles::dynamic_file(int64_t version) const {
  std::error_code error;
  const std::string path = std::filesystem::absolute(static_file_, error);
  return fmt::format("{}.dynamic.{:x}", error ? static_file_ : path, static_cast<uint64_t>(version));
}

Status DynamicFiles::back_up() const {
  const auto text = read_file(static_file_);
  if (!text) return text.fault();
  return replace_like(static_file_, static_file_ + ".bak", *text);
}

Status DynamicFiles::propose(const zab::Membership& membership) const {
  return durable_files::replace(next_file(), file_text(membership, true));
}

Status DynamicFiles::commit(const zab::Membership& membership, ServerId self) const {
  const std::string path = dynamic_file(membership.version);
  if (auto written = durable_files::replace(path, file_text(membership, false)); !written) return written;
  const auto text = read_text(static_file_);
  if (!text) return text.fault();
  const auto own = membership.members.find(self);
  MovedAddresses moved;
  if (own != membership.members.end())
    moved = {own->second.client.has_value(), own->second.secure_client.has_value()};
  auto edited = pointing_to(*text, path, moved);
  if (!edited) return make_fault("{}, {}", static_file_, edited.fault().message);
  if (!moved.secure_client) *edited += moved_secure_port(*text, self);
  if (auto written = replace_like(static_file_, static_file_, *edited); !written) return written;
  owned_files::remove(next_file());
  return ok_status();
}

}  // namespace paddock::config
