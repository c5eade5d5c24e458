// What stands in the first line of a request: a path, and parameters behind it.
#include "server/http/target.h"

#include <fmt/format.h>

#include "server/http/own_names.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

namespace {

std::string encode(std::string_view text) {
  std::string encoded;
  for (const char c : text) encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
  return encoded;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = fuzz::text_of(data, size);
  http::is_own_name(text, {"here"});
  const auto target = http::parse_target(text);
  fuzz::note(target);
  if (!target) return 0;
  std::string again = "/" + encode(std::string_view(target->path).substr(1));
  const char* separator = "?";
  for (const auto& [key, value] : target->parameters) {
    again += fmt::format("{}{}={}", separator, encode(key), encode(value));
    separator = "&";
  }
  const auto same = http::parse_target(again);
  PADDOCK_CHECK(same.ok() && same->path == target->path && same->parameters == target->parameters,
                "{} is read as something else than it means", again);
  return 0;
}
