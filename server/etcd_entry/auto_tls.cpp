#include "server/etcd_entry/auto_tls.h"

#include <set>

#include "protocol/base/host_port.h"
#include "protocol/config/urls.h"
#include "server/etcd_entry/member_layout.h"

namespace paddock::etcd_entry {

bool generates_certificate(const Flags& flags, const std::string& group) {
  return flags.is_on(group + "auto-tls") && flags.text(group + "cert-file").empty() &&
         flags.text(group + "key-file").empty();
}

Result<AutoCertificate> auto_certificate(const Flags& flags, const std::string& group) {
  constexpr const char* kValidity = "self-signed-cert-validity";
  const bool is_peer = !group.empty();
  if (is_peer && (flags.is_on("peer-client-cert-auth") || !flags.text("peer-trusted-ca-file").empty())) {
    return flags.fault("peer-auto-tls",
                       "a self-signed certificate cannot authenticate a peer; set --peer-cert-file and "
                       "--peer-key-file, or remove --peer-client-cert-auth and --peer-trusted-ca-file");
  }
  const int64_t years = flags.number(kValidity).value_or(1);
  if (years < 1 || years > 1000) return flags.fault(kValidity, "it is not from 1 to 1000 years");
  std::set<std::string> hosts = {"localhost", "127.0.0.1"};
  for (const char* flag : {is_peer ? "listen-peer-urls" : "listen-client-urls",
                           is_peer ? "initial-advertise-peer-urls" : "advertise-client-urls"}) {
    const auto urls = config::parse_urls(flags.text(flag));
    if (!urls) return flags.fault(flag, urls.fault().message);
    for (const config::Url& url : *urls) {
      if (!is_wildcard_host(url.host)) hosts.insert(url.host);
    }
  }
  return AutoCertificate{MemberLayout{data_dir_of(flags)}.fixtures(is_peer),
                         {hosts.begin(), hosts.end()},
                         static_cast<int>(years)};
}

}  // namespace paddock::etcd_entry
