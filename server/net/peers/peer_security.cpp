#include "server/net/peers/peer_security.h"

#include <algorithm>
#include <utility>

namespace paddock::net {
namespace {

bool names_one_of(const std::vector<PeerAddress>& addresses, const PeerProof& proof,
                  const PeerSecurityOptions& options) {
  return std::any_of(addresses.begin(), addresses.end(), [&](const PeerAddress& each) {
    if (!options.accepts_go_names) return proof.names_as_zookeeper(each.host);
    return proof.names(each.host) || proof.names_as_go(each.host);
  });
}

bool names_own_address(const PeerProof& proof, const PeerSecurityOptions& options) {
  return proof.names_address() ||
         (!options.accepts_go_names && proof.names_as_zookeeper(proof.address.to_string()));
}

std::string hosts_of(const std::vector<PeerAddress>& addresses) {
  std::string hosts;
  for (const PeerAddress& each : addresses) hosts += (hosts.empty() ? "" : ", ") + each.host;
  return hosts;
}

}  // namespace

PeerSecurity::PeerSecurity(boost::asio::io_context& io, const PeerSecurityOptions& options,
                           std::function<void(std::string_view)> remark)
    : options_(options),
      contexts_(std::make_shared<TlsContexts>(io, options.tls, std::move(remark))),
      members_(std::make_shared<MemberHosts>(io)),
      threads_(io) {}

PeerSecurity::~PeerSecurity() {
  contexts_->close();
  members_->close();
}

Status PeerSecurity::open() {
  threads_.start_handshake_threads();
  return contexts_->open();
}

void PeerSecurity::set_members(const std::map<ServerId, std::vector<PeerAddress>>& members) {
  if (options_.checks_callers) members_->set(members);
}

// A certificate for the address is enough only if DNS has supplied that address.
Status PeerSecurity::verify_dialled(const std::vector<PeerAddress>& addresses, const PeerProof& proof) const {
  const bool is_resolved = std::ranges::all_of(addresses, [](const auto& each) { return each.pinned.empty(); });
  if (!options_.checks_names || names_one_of(addresses, proof, options_) ||
      (is_resolved && names_own_address(proof, options_)))
    return ok_status();
  return make_fault("it presented {}, which is not for {}; see ssl.quorum.hostnameVerification", proof.text(),
                    hosts_of(addresses));
}

bool PeerSecurity::is_certificate_of(ServerId server, const PeerProof& proof) {
  if (names_one_of(*members_->find(server), proof, options_)) return true;
  if (!names_own_address(proof, options_)) return false;
  if (members_->have(server, proof.address)) return true;
  members_->look_up(server);
  return false;
}

Status PeerSecurity::verify_caller(ServerId claimed, const PeerProof& proof) {
  const auto* const hosts = members_->find(claimed);
  if (!options_.checks_callers || !proof.certificate || hosts == nullptr) return ok_status();
  if (is_certificate_of(claimed, proof)) return ok_status();
  return make_fault(
      "it claims to be server {}, but presented {}, which is not for {}; see "
      "ssl.quorum.clientHostnameVerification",
      claimed.value, proof.text(), hosts_of(*hosts));
}

Status PeerSecurity::verify_learner(std::optional<ServerId> claimed, const PeerProof& proof) {
  if (claimed && members_->find(*claimed) != nullptr) return verify_caller(*claimed, proof);
  if (!options_.checks_callers || !proof.certificate || options_.admits_unlisted) return ok_status();
  const auto is_its_certificate = [&](const auto& member) { return is_certificate_of(member.first, proof); };
  if (std::ranges::any_of(members_->all(), is_its_certificate)) return ok_status();
  return make_fault(
      "an unlisted server presented {}, which is for no member's host; to admit it, add its server.N line "
      "to zoo.cfg on all servers, and restart them",
      proof.text());
}

}  // namespace paddock::net
