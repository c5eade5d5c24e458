#include "protocol/services/agent_details.h"

#include <fmt/format.h>

#include "protocol/base/paths.h"

namespace paddock::services {

std::string service_directory(std::string_view name) {
  if (name.find('/') == std::string_view::npos && is_valid_path("/" + std::string(name)))
    return std::string(name);
  std::string directory = "%%";
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = byte >= ' ' && byte <= '~' && c != '/' && c != '%';
    directory += is_plain ? std::string(1, c) : fmt::format("%{:02x}", byte);
  }
  return directory;
}

}  // namespace paddock::services
