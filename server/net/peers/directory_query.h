// DirectoryQuery: asks one server for its member directory (protocol/quorum/address_check.h). The caller
// needs no id, but it needs the certificate and the login of a peer.
//
// Owner: the caller, which also sets the deadline. Threads: that of the io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/net/peers/election_mesh.h"
#include "server/net/peers/election_peer.h"

namespace paddock::net {

class DirectoryQuery : private ElectionPeerOwner {
 public:
  enum class Outcome : uint8_t {
    pending,
    answered,     // text() is the directory
    unsupported,  // an earlier Paddock, or etcd, runs there
    failed,       // text() is the reason
  };

  // Starts the query. Requires: `addresses` is not empty.
  DirectoryQuery(boost::asio::io_context& io, ElectionMeshOptions options,
                 std::vector<PeerAddress> addresses);
  ~DirectoryQuery() override;
  DirectoryQuery(const DirectoryQuery&) = delete;
  DirectoryQuery& operator=(const DirectoryQuery&) = delete;

  Outcome outcome() const { return outcome_; }
  const std::string& text() const { return text_; }

 private:
  const ElectionMeshOptions& options() const override { return options_; }
  const std::string& hello() const override { return hello_; }
  void peer_message(ServerId peer, std::string_view body) override;
  void peer_up(ServerId /*peer*/) override {}
  void peer_down(ServerId /*peer*/) override { finish(Outcome::failed, "the connection was closed"); }
  void peer_unreachable(ServerId /*peer*/, const std::string& why) override { finish(Outcome::failed, why); }
  void peer_refuses(ServerId peer, const quorum::Refusal& /*refusal*/) override { peer_down(peer); }
  void peer_is_etcd(const PeerAddress& /*address*/) override { finish(Outcome::unsupported, ""); }

  void finish(Outcome outcome, std::string_view text);

  ElectionMeshOptions options_;
  std::string hello_;
  std::shared_ptr<ElectionPeer> peer_;
  Outcome outcome_ = Outcome::pending;
  std::string text_ = "no response";
};

}  // namespace paddock::net
