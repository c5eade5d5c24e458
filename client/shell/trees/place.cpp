#include "client/shell/trees/place.h"

#include "client/shell/input/working_path.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr std::string_view kElsewhere = "zk://";
constexpr std::string_view kJson = "json:";
constexpr std::string_view kDirectory = "dir:";
constexpr std::string_view kSnapshotPlace = "snapshot:";

}  // namespace

bool Place::is_path(std::string_view text) {
  return !text.starts_with(kJson) && !text.starts_with(kDirectory) && !text.starts_with(kElsewhere) &&
         !text.starts_with(kSnapshotPlace);
}

Result<Place> Place::parse(std::string_view text, std::string_view working) {
  Place place;
  if (text.starts_with(kJson)) {
    place = {Kind::json, {}, std::string(text.substr(kJson.size()))};
  } else if (text.starts_with(kDirectory)) {
    place = {Kind::directory, {}, std::string(text.substr(kDirectory.size()))};
  } else if (text.starts_with(kSnapshotPlace)) {
    place = {Kind::snapshot, {}, std::string(text.substr(kSnapshotPlace.size()))};
  } else if (text.starts_with(kElsewhere)) {
    const std::string_view rest = text.substr(kElsewhere.size());
    const size_t slash = rest.find('/');
    place = {Kind::elsewhere, std::string(rest.substr(0, slash)),
             slash == rest.npos ? "/" : std::string(rest.substr(slash))};
    if (place.servers.empty()) return make_fault("'{}' names no server", text);
  } else {
    place.path = resolve_path(working, text);
  }
  const bool node = place.kind == Kind::here || place.kind == Kind::elsewhere;
  if (place.path.empty()) return make_fault("'{}' names no file", text);
  if (node && !is_valid_path(place.path)) return make_fault("'{}' is not a valid node path", place.path);
  return place;
}

}  // namespace paddock::client::shell
