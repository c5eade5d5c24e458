// PeerSecurity: how connections between servers are secured (sslQuorum, portUnification, ssl.quorum.*), and
// whose certificate is whose.
//
// Owner: the host, for the election port and the learner channel together. Loop thread.
//
// Invariants
// 1. A server is whom it says it is only if its certificate names one of the hosts that the configuration
//    gives to that id, or the address that it speaks from and that one of those hosts stands for.
// 2. A learner that is not configured needs the certificate of a server that is, unless `admits_unlisted`.
// 3. Names are looked up for configured hosts alone, never for an address (CVE-2026-24281).
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/net/peers/member_hosts.h"
#include "server/net/peers/peer_address.h"
#include "server/net/peers/peer_proof.h"
#include "server/net/threads/io_threads.h"
#include "server/net/tls/tls_context.h"
#include "server/net/tls/tls_options.h"

namespace paddock::net {

struct PeerSecurityOptions {
  TlsOptions tls;
  bool dials = true;                    // sslQuorum: what this server opens speaks TLS
  bool accepts_plain = false;           // portUnification: what others open may be either
  bool checks_names = true;             // ssl.quorum.hostnameVerification: of whom this server dials
  bool checks_callers = true;           // ssl.quorum.clientHostnameVerification: of whoever dials it
  int64_t handshake_timeout_ms = 5000;  // ssl.quorum.handshakeDetectionTimeoutMillis
  bool accepts_go_names = false;        // paddock.peerCertificateRules=etcd: see PeerProof::names_as_go()
  bool admits_unlisted = false;         // any trusted certificate may copy the data
};

class PeerSecurity {
 public:
  // `remark`: for the log, seldom.
  PeerSecurity(boost::asio::io_context& io, const PeerSecurityOptions& options,
               std::function<void(std::string_view)> remark);
  ~PeerSecurity();
  PeerSecurity(const PeerSecurity&) = delete;
  PeerSecurity& operator=(const PeerSecurity&) = delete;

  // A fault names the setting and the file.
  Status open();
  const PeerSecurityOptions& options() const { return options_; }
  // What a connection begins with now. Requires: open().
  const TlsContext& context() const { return contexts_->current(); }
  // A handshake thread that clients do not use, so that they cannot delay an election.
  IoThreads& threads() { return threads_; }
  // Of whose certificate it verified. Null: nobody is asked. Requires: open().
  Revocations* revocations() const { return contexts_->revocations(); }
  // Of a handshake that is done, with whoever speaks from `address`.
  void note_indulgence(const TlsSession& session, const std::string& address) {
    contexts_->note_indulgence(session, address);
  }
  // Looks for changed files now, as a timer does.
  void look_at_files() { contexts_->look(); }
  // Who is configured, and where; replaces what was said before.
  void set_members(const std::map<ServerId, std::vector<PeerAddress>>& members);

  // Of whoever was reached under these addresses. Faults of both are for the log.
  Status verify_dialled(const std::vector<PeerAddress>& addresses, const PeerProof& proof) const;
  // Of whoever dialled us, and says that it is this server. Whom nobody configured has no name to compare
  // with; who shows no certificate was asked for none (ssl.quorum.clientAuth).
  Status verify_caller(ServerId claimed, const PeerProof& proof);
  // The same for a learner, which gets all data. It may have sent no id.
  Status verify_learner(std::optional<ServerId> claimed, const PeerProof& proof);

 private:
  // Requires: `server` is configured.
  bool is_certificate_of(ServerId server, const PeerProof& proof);

  const PeerSecurityOptions options_;
  const std::shared_ptr<TlsContexts> contexts_;
  const std::shared_ptr<MemberHosts> members_;
  IoThreads threads_;
};

}  // namespace paddock::net
