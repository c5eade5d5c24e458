#include "client/shell/profile_scope.h"

#include <algorithm>
#include <boost/asio/ip/address.hpp>

#include "client/shell/ensemble/ensemble.h"
#include "client/shell/ensemble/survey.h"
#include "client/shell/output/errors.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {

bool are_all_among(const std::vector<HostPort>& servers, const std::vector<HostPort>& known) {
  return std::ranges::all_of(servers, [&](const HostPort& server) {
    const auto is_same = [&](const HostPort& other) {
      return other.port == server.port && to_lower(other.host) == to_lower(server.host);
    };
    if (std::ranges::any_of(known, is_same)) return true;
    // Another name could have further addresses, or resolve differently for the connection.
    boost::system::error_code not_numeric;
    boost::asio::ip::make_address(server.host, not_numeric);
    return (!not_numeric || server.host == "localhost") &&
           same_endpoints(known, {server}).front().has_value();
  });
}

ProfileScope::ProfileScope(cli::Target own, cli::Arguments options)
    : own_(std::move(own)), named_(parse_connect_string(own_.servers)->hosts), options_(std::move(options)) {
  options_.remove("--server");
  options_.set("--profile", "none");
}

bool ProfileScope::covers(const std::vector<HostPort>& servers) {
  return are_all_among(servers, known_) || are_all_among(servers, members());
}

const std::vector<HostPort>& ProfileScope::members() {
  add_members(member_addresses(named_, own_.connection));
  return known_;
}

void ProfileScope::add_members(const std::vector<HostPort>& servers) {
  for (const HostPort& server : servers) {
    if (std::ranges::count(known_, server) == 0) known_.push_back(server);
  }
}

Result<cli::Target> ProfileScope::foreign(const std::vector<HostPort>& servers, std::string_view key) {
  std::string names;
  for (const HostPort& server : servers) names += (names.empty() ? "" : ",") + to_string(server);
  if (!names.empty()) {
    print_notice(
        fmt::format("warning: connecting to {} without the profile {}, whose servers do not report that "
                    "address. To use the profile there, add the address to its line {}=",
                    names, own_.profile, key));
  }
  if (!foreign_) foreign_ = cli::make_target(options_, print_notice);
  return *foreign_;
}

}  // namespace paddock::client::shell
