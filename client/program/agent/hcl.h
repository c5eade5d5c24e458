// The syntax of Consul's configuration files: version 1 of HCL, and JSON. HCL has blocks with labels,
// attributes, lists, maps, comments and heredocs. It has no expressions, and "${x}" in a string is plain
// text. Unlike a JSON parser, this one keeps line numbers and repeated names. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::agent {

enum class Syntax : uint8_t { hcl, json };

struct HclValue {
  enum class Kind : uint8_t { string, literal, list, object };

  Kind kind = Kind::object;
  int line = 1;
  std::string text = {};             // a decoded string, or a number, true, false or null as JSON writes it
  std::vector<HclValue> items = {};  // of a list or an object, in their order
  std::string name = {};             // within an object
};

// Returns an object, in which `a "b" {}` appears as `a { b {} }`. A fault is "LINE: cause". The size and the
// depth have the limits of protocol/json/events.h.
Result<HclValue> parse_hcl(std::string_view text, Syntax syntax);

}  // namespace paddock::agent
