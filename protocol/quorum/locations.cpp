#include "protocol/quorum/locations.h"

#include <fmt/format.h>

#include <string_view>

#include "protocol/base/text.h"
#include "protocol/jute/reader.h"
#include "protocol/jute/writer.h"

namespace paddock::quorum {
namespace {

constexpr std::string_view kLocationsTag = "PKAD";
constexpr size_t kLocationsEndBytes = sizeof(int32_t) + kLocationsTag.size();

}  // namespace

void append_locations(Notification& message, const std::vector<Location>& locations) {
  if (locations.empty()) return;
  const size_t used = encode_notification(message).size() + kLocationsEndBytes;
  std::string text;
  for (const auto& [server, instance, address, directory] : locations) {
    std::string next = fmt::format("{}{}/{}/{}", text.empty() ? "" : ",", server.value, instance, address);
    if (directory != 0) next += fmt::format("/{}", static_cast<int64_t>(directory));
    const size_t size = text.size() + next.size();
    if (size > kMaxLocationBytes || used + size > size_t{kMaxElectionMessage}) break;
    text += next;
  }
  if (text.empty()) return;
  jute::Writer writer(message.extension);
  writer.write_raw(text);
  writer.write_int(static_cast<int32_t>(text.size()));
  writer.write_raw(kLocationsTag);
}

std::vector<Location> take_locations(Notification& message) {
  const std::string_view extension = message.extension;
  if (extension.size() < kLocationsEndBytes || !extension.ends_with(kLocationsTag)) return {};
  const size_t end = extension.size() - kLocationsEndBytes;
  const auto length = static_cast<size_t>(jute::Reader(extension.substr(end)).read_int());
  if (length > end || length > kMaxLocationBytes) return {};
  std::vector<Location> locations;
  for (const std::string_view entry : split(extension.substr(end - length, length), ',')) {
    const auto fields = split(entry, '/');
    if (fields.size() < 3) return {};
    const auto server = parse_number(fields[0]);
    const auto instance = parse_number(fields[1]);
    const auto directory = parse_number(fields.size() > 3 ? fields[3] : "0");
    if (!server || !instance || !directory) return {};
    locations.push_back(
        {ServerId{*server}, *instance, std::string(fields[2]), static_cast<uint64_t>(*directory)});
  }
  message.extension.resize(end - length);
  return locations;
}

}  // namespace paddock::quorum
