#include "client/program/shell/input/path_rules.h"

#include <algorithm>
#include <string>

#include "protocol/base/paths.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

bool is_utf8_tail(char byte) {
  return (static_cast<unsigned char>(byte) & 0xc0) == 0x80;
}

// Says what is wrong with one component, as Apache does: "invalid character @3". `index` counts characters
// from the start of the path, and is advanced to the end of the component.
Status check_component(std::string_view name, size_t& index) {
  if (name.empty()) return make_fault("empty node name specified @{}", index);
  if (name == "." || name == "..")
    return make_fault("relative paths not allowed @{}", index + name.size() - 1);
  for (; !name.empty(); ++index) {
    size_t length = 1;
    while (length < name.size() && is_utf8_tail(name[length])) ++length;
    if (name.front() == '\0') return make_fault("null character not allowed @{}", index);
    if (!is_valid_path("/x" + std::string(name.substr(0, length)))) {
      return make_fault("invalid character @{}", index);
    }
    name.remove_prefix(length);
  }
  return ok_status();
}

}  // namespace

Status check_zookeeper_path(std::string_view typed, PathUse use) {
  const std::string path = std::string(typed) + (use == PathUse::create_sequential ? "1" : "");
  if (is_valid_path(path)) return ok_status();
  if (path.empty()) return make_fault("Path length must be > 0");
  if (!path.starts_with('/')) return make_fault("Path must start with / character");
  if (path.ends_with('/')) return make_fault("Path must not end with / character");
  size_t index = 0;
  for (const std::string_view name : split(std::string_view(path).substr(1), '/')) {
    if (const Status valid = check_component(name, ++index); !valid) {
      return make_fault("Invalid path string \"{}\" caused by {}", path, valid.fault().message);
    }
  }
  return make_fault("Invalid path string \"{}\"", path);
}

Status check_shell_path(std::string_view typed, PathUse use) {
  if (use == PathUse::read) return ok_status();
  if (typed.empty()) return make_fault("The path is empty; write / for the root or . for the working node");
  if (typed.find("//") != std::string_view::npos) {
    return make_fault("The path {} has an empty component between two slashes", typed);
  }
  if (use == PathUse::destroy && typed != "/" && typed.ends_with('/')) {
    return make_fault(
        "The path {} has a final slash, so a variable may be unset. To name {} itself, omit the slash", typed,
        typed.substr(0, typed.size() - 1));
  }
  return ok_status();
}

}  // namespace paddock::client::shell
