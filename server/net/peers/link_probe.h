// LinkProbe: one test of whether this server can open a connection to a port of another server. It dials as
// an election would, and leaves the existing connections alone.
//
// Owner: its caller. Destroying it cancels the probe. Threads: the loop thread.
//
// Invariant: it has an outcome within a bounded time, whatever the peer does.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/net/peers/election_mesh.h"
#include "server/net/peers/election_peer.h"

namespace paddock::net {

class LinkProbe : public std::enable_shared_from_this<LinkProbe>, private ElectionPeerOwner {
 public:
  enum class Depth : uint8_t {
    connect,    // sends nothing
    handshake,  // also TLS, if the servers use it
    identity,   // also the hello of protocol/quorum/address_check.h and the login; not for Apache ZooKeeper
  };
  struct Outcome {
    std::string failure{};              // empty: it succeeded
    bool is_refused = false;            // the host responds, but nothing listens on the port
    std::optional<int64_t> instance{};  // of the process that answered, with Depth::identity
  };

  LinkProbe(boost::asio::io_context& io, ElectionMeshOptions options, FallbackAddress fallback);
  ~LinkProbe() override;
  LinkProbe(const LinkProbe&) = delete;
  LinkProbe& operator=(const LinkProbe&) = delete;

  // Call it once. Requires: `addresses` is not empty.
  void start(const std::vector<PeerAddress>& addresses, Depth depth);
  // Nothing while it is in flight.
  const std::optional<Outcome>& outcome() const { return outcome_; }

 private:
  // --- ElectionPeerOwner, for Depth::identity
  const ElectionMeshOptions& options() const override { return options_; }
  const std::string& hello() const override { return hello_; }
  FallbackAddress fallback_address(ServerId /*peer*/) const override { return fallback_; }
  void peer_message(ServerId peer, std::string_view body) override;
  void peer_up(ServerId /*peer*/) override {}
  void peer_down(ServerId /*peer*/) override { finish({"it closed the connection; see its log"}); }
  void peer_unreachable(ServerId /*peer*/, const std::string& why) override { finish({why}); }
  void peer_refuses(ServerId peer, const quorum::Refusal& /*refusal*/) override { peer_down(peer); }

  void secure(Stream stream, const std::vector<PeerAddress>& addresses);
  void await_rejection(Stream stream);
  void finish_after(int64_t ms, Outcome outcome);
  void finish(Outcome outcome);

  boost::asio::io_context& io_;
  const ElectionMeshOptions options_;
  const FallbackAddress fallback_;
  const std::string hello_;
  boost::asio::steady_timer deadline_;
  std::shared_ptr<ElectionPeer> peer_;
  std::shared_ptr<Dial> dial_;
  std::shared_ptr<PeerHandshake> handshake_;
  std::shared_ptr<ElectionConnection> connection_;
  std::optional<Outcome> outcome_;
};

}  // namespace paddock::net
