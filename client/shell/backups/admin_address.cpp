#include "client/shell/backups/admin_address.h"

#include "protocol/base/text.h"

namespace paddock::client::shell {

Result<AdminAddress> parse_admin_address(std::string_view text) {
  AdminAddress address;
  bool is_url = false;
  for (std::string_view part : parts_of(text, ',')) {
    if (const size_t end = part.find("://"); end != std::string_view::npos) {
      const std::string scheme = to_lower(part.substr(0, end));
      if (scheme != "http" && scheme != "https")
        return make_fault("'{}' begins with neither http:// nor https://", part);
      if (!address.hosts.empty() && address.is_secure != (scheme == "https"))
        return make_fault("'{}' mixes hosts with TLS and without it", text);
      is_url = true;
      address.is_secure = scheme == "https";
      part.remove_prefix(end + 3);
    }
    if (part.ends_with('/')) part.remove_suffix(1);
    const auto parsed = parse_connect_string(part);
    if (!parsed) return parsed.fault();
    HostPort& host = address.hosts.emplace_back(parsed->hosts.front());
    const std::string_view authority = part.substr(0, part.find('/'));
    if (authority.ends_with(']') || authority.find(':') == std::string_view::npos) host.port = kAdminPort;
    // Without a scheme the path is the chroot of a connect string.
    if (is_url && !parsed->chroot.empty()) address.commands = parsed->chroot;
  }
  if (address.hosts.empty()) return make_fault("'{}' names no server; write [https://]HOST[:PORT]", text);
  return address;
}

}  // namespace paddock::client::shell
