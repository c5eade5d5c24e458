// AddressVerifier: admits a caller under a member's id only if it is the process that listens at that
// member's configured address (rule "one machine per vote"). It connects to the address and compares the
// instance that answers with the caller's, so DNS, NAT and the spelling of an address make no difference.
//
// Owner: the election mesh has one for each member, and replaces it when the member's addresses change.
// PeerLocator has one for each reported address. Pending operations share it. Threads: the loop thread.
//
// Invariants
// 1. At most one instance is verified at a time. It is admitted again without a probe.
// 2. At most one probe is in flight. It has a deadline, and a bounded number of callers wait for it.
// 3. A refusal is not remembered, because the member's name may soon resolve to the caller.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/net/peers/election_mesh.h"
#include "server/net/peers/election_peer.h"

namespace paddock::net {

class AddressVerifier : public std::enable_shared_from_this<AddressVerifier>, private ElectionPeerOwner {
 public:
  enum class Outcome : uint8_t {
    verified,
    slow,  // the probe continues; this is repeated until another outcome follows
    no_answer,
    other_process,
  };
  // `reason` describes a failure, for the log.
  using Verdict = std::function<void(Outcome, const std::string& reason)>;

  // Requires: `addresses` is not empty.
  AddressVerifier(boost::asio::io_context& io, ElectionMeshOptions options,
                  std::vector<PeerAddress> addresses);

  const std::vector<PeerAddress>& addresses() const { return addresses_; }
  // `verdict` may be called at once. It is dropped if the same instance calls again, or if too many wait.
  void verify(int64_t instance, Verdict verdict);
  // Drops the callers that wait.
  void close();

 private:
  // --- ElectionPeerOwner, for the probe
  const ElectionMeshOptions& options() const override { return options_; }
  const std::string& hello() const override { return hello_; }
  void peer_message(ServerId peer, std::string_view body) override;
  void peer_up(ServerId /*peer*/) override {}
  void peer_down(ServerId peer) override;
  void peer_unreachable(ServerId peer, const std::string& why) override;
  void peer_refuses(ServerId peer, const quorum::Refusal& /*refusal*/) override { peer_down(peer); }

  void start_probe();
  void await_answer(int64_t left_ms);
  void finish_soon(const Result<int64_t>& found);
  void finish(const Result<int64_t>& found);

  boost::asio::io_context& io_;
  const ElectionMeshOptions options_;
  const std::vector<PeerAddress> addresses_;
  const std::string hello_;
  std::optional<int64_t> verified_;
  std::map<int64_t, Verdict> waiting_;  // by instance
  std::shared_ptr<ElectionPeer> probe_;
  boost::asio::steady_timer deadline_;
};

}  // namespace paddock::net
