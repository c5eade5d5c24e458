#include "client/program/shell/trees/place.h"

#include "client/cli/parse.h"
#include "client/program/shell/input/working_path.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr std::string_view kElsewhere = "zk://";
constexpr std::string_view kJson = "json:";
constexpr std::string_view kDirectory = "dir:";
constexpr std::string_view kSnapshotPlace = "snapshot:";
constexpr std::string_view kBackupPlace = "backup:";

// A time has colons, and a directory may contain "@" or "://". An empty part is probably an unset variable.
Result<Place> parse_backup_place(std::string_view text) {
  std::string_view rest = text.substr(kBackupPlace.size());
  size_t colon = rest.find(":/");
  while (colon != rest.npos && rest.substr(colon).starts_with("://")) colon = rest.find(":/", colon + 1);
  Place place{Place::Kind::backup, {}, colon == rest.npos ? "/" : std::string(rest.substr(colon + 1))};
  rest = rest.substr(0, colon);
  const size_t at = rest.find('@', rest.rfind('/') + 1);
  place.backups = rest.substr(0, at);
  if (at != rest.npos) place.when = rest.substr(at + 1);
  if (place.backups.empty() || rest.ends_with(':') || rest.ends_with('@'))
    return make_fault("'{}' has an empty part; write backup:DIR[@WHEN][:PATH]", text);
  if (!is_valid_path(place.path)) return make_fault("'{}' is not a valid node path", place.path);
  if (const Status expanded = cli::expand_home(place.backups); !expanded) return expanded.fault();
  return place;
}

}  // namespace

bool Place::is_path(std::string_view text) {
  return !text.starts_with(kJson) && !text.starts_with(kDirectory) && !text.starts_with(kElsewhere) &&
         !text.starts_with(kSnapshotPlace) && !text.starts_with(kBackupPlace);
}

Result<Place> Place::parse(std::string_view text, std::string_view working) {
  if (text.starts_with(kBackupPlace)) return parse_backup_place(text);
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
    if (const size_t at = place.servers.rfind('@'); at != std::string::npos) {
      place.user = place.servers.substr(0, at);
      place.servers.erase(0, at + 1);
      if (place.user.empty() || place.user.find(':') != std::string::npos)
        return make_fault("write zk://USER@HOST:PORT/PATH, and put the password into $PADDOCK_PASSWORD");
    }
    if (place.servers.empty()) return make_fault("'{}' names no server", text);
  } else {
    place.path = resolve_path(working, text);
  }
  const bool node = place.kind == Kind::here || place.kind == Kind::elsewhere;
  if (place.path.empty()) return make_fault("'{}' names no file", text);
  if (const Status expanded = cli::expand_home(place.path); !expanded) return expanded.fault();
  if (node && !is_valid_path(place.path)) return make_fault("'{}' is not a valid node path", place.path);
  return place;
}

}  // namespace paddock::client::shell
