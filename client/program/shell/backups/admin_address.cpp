#include "client/program/shell/backups/admin_address.h"

#include <boost/url/parse.hpp>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

Status add_admin_host(std::string_view authority, AdminAddress& address) {
  const auto parsed = parse_connect_string(authority);
  if (!parsed) return parsed.fault();
  HostPort& host = address.hosts.emplace_back(parsed->hosts.front());
  if (!split_host_port(trim(authority)).value_or(HostPortText{}).port) host.port = kAdminPort;
  return ok_status();
}

Status add_admin_url(std::string_view text, AdminAddress& address) {
  const auto url = boost::urls::parse_uri(text);
  if (!url) return make_fault("'{}' is not a valid URL", text);
  const bool is_secure = url->scheme_id() == boost::urls::scheme::https;
  if (!is_secure && url->scheme_id() != boost::urls::scheme::http)
    return make_fault("'{}' begins with neither http:// nor https://", text);
  if (!address.hosts.empty() && address.is_secure != is_secure)
    return make_fault("'{}' mixes hosts with TLS and without it", text);
  address.is_secure = is_secure;
  std::string path(url->encoded_path());
  if (path.ends_with('/')) path.pop_back();
  if (!path.empty()) address.commands = path;
  return add_admin_host(std::string(url->encoded_authority()), address);
}

}  // namespace

Result<AdminAddress> parse_admin_address(std::string_view text) {
  AdminAddress address;
  for (const std::string_view part : parts_of(text, ',')) {
    // Without a scheme, a path is the chroot of a connect string.
    const bool is_url = part.find("://") != std::string_view::npos;
    const Status added =
        is_url ? add_admin_url(trim(part), address) : add_admin_host(part.substr(0, part.find('/')), address);
    if (!added) return added.fault();
  }
  if (address.hosts.empty()) return make_fault("'{}' names no server; write [https://]HOST[:PORT]", text);
  return address;
}

}  // namespace paddock::client::shell
