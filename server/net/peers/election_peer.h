// ElectionPeer: everything the mesh knows of one other server: its addresses, its connection, what it is
// still to be told, and when to dial it again.
//
// Owner: the mesh and the operations that are pending; after leave() it tells nobody anything.
//
// Invariants
// 1. At most one connection, and at most one dial at a time; a newer connection replaces the older
//    silently.
// 2. It dials only while a message waits: a peer with nothing to hear is left alone.
// 3. Who takes connections only to drop them is dialled ever more seldom, as is who cannot be reached.
// 4. Of the messages that wait only the newest is kept; a new connection begins with it, or with the last
//    message that was ever sent.
// 5. If the addresses have a shared port, each attempt begins there, and falls back to the election port if
//    the connection is refused or closed. Only the failure of both is reported.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/quorum/address_check.h"
#include "server/net/peers/channel_request.h"
#include "server/net/peers/dial.h"
#include "server/net/peers/election_connection.h"
#include "server/net/peers/peer_address.h"
#include "server/net/peers/peer_handshake.h"
#include "server/net/peers/peer_login.h"
#include "server/net/stream.h"

namespace paddock::net {

struct ElectionMeshOptions;

// The numeric address at the other end. Empty if the connection has ended.
std::string source_of(Stream& stream);

// What a peer tells the mesh.
class ElectionPeerOwner {
 public:
  virtual ~ElectionPeerOwner() = default;
  virtual const ElectionMeshOptions& options() const = 0;
  virtual const std::string& hello() const = 0;  // as it goes out
  virtual void peer_message(ServerId peer, std::string_view body) = 0;
  virtual void peer_up(ServerId peer) = 0;
  virtual void peer_down(ServerId peer) = 0;
  virtual void peer_unreachable(ServerId peer, const std::string& why) = 0;
  virtual void peer_refuses(ServerId peer, const quorum::Refusal& refusal) = 0;
  // If so, the message that waits is also sent with each request to be called back.
  virtual bool identifies_process() const { return false; }
  // Called whenever a message leaves, so that a repeated one carries no revoked address.
  virtual std::string with_locations(std::string frame) const { return frame; }
  virtual void peer_request(ServerId /*peer*/, std::string_view /*body*/, const std::string& /*source*/) {}
  virtual FallbackAddress fallback_address(ServerId /*peer*/) const { return nullptr; }
  // etcd responds on the shared port. peer_unreachable() follows.
  virtual void peer_is_etcd(const PeerAddress& /*address*/) {}
};

class ElectionPeer : public std::enable_shared_from_this<ElectionPeer> {
 public:
  ElectionPeer(boost::asio::io_context& io, ServerId id, ElectionPeerOwner& owner);

  void set_addresses(std::vector<PeerAddress> addresses);
  bool has_addresses() const { return !addresses_.empty(); }
  // A stranger may be forgotten when it has no connection and none is tried.
  bool is_idle() const { return !connection_ && !is_dialling() && !resting_; }
  // The numeric address at the other end of the last connection.
  const std::string& source() const { return source_; }
  bool shares_port() const { return shares_port_; }
  void set_shares_port(bool shares) { shares_port_ = shares; }

  void send(std::string frame);
  // It has dialled us, and is the one to keep the connection. `received` came along behind its hello.
  void adopt(Stream stream, std::string_view received);
  // It has dialled us and hung up, as the smaller id does: ours is the connection to keep.
  void call_back();
  // Passes the message on such a caller's connection to peer_request(), if one arrives.
  void read_request(Stream stream, std::string_view received);
  // Its fallback address has become known. Without a connection, this starts a new attempt.
  void retry();
  // Its address is no longer valid. Drops the connection or the attempt, and starts a new attempt.
  void reconnect();
  void leave();

 private:
  using Clock = std::chrono::steady_clock;
  struct Failure {
    std::string reason;
    bool is_down = false;
  };
  struct Attempt {
    Clock::time_point began{};
    std::vector<PeerAddress> shared{};  // empty while it uses the election port
    std::optional<Failure> shared_failure{};
  };

  void want_connection();
  void dial();
  void connect(const std::vector<PeerAddress>& addresses, int64_t timeout_ms);
  void fall_back(std::string reason, bool is_down);
  void request_channel(Stream stream);
  void channel_answered(ChannelRequest::Outcome outcome, const std::string& reason, Stream stream);
  bool is_dialling() const { return dial_ || handshake_ || channel_ || login_; }
  void dialled(const boost::system::error_code& error, boost::asio::ip::tcp::socket socket);
  void secure(Stream stream);
  void introduce(Stream stream);
  void log_in(Stream stream);
  void introduced(Stream stream, std::string_view received);
  void refused(const Fault& why);
  void request_call(Stream stream, std::string_view received);
  bool take_refusal(std::string_view body);
  void heard(std::string_view body);
  void rest();
  void hang_up();
  void connection_lost(const std::string& why);

  boost::asio::io_context& io_;
  const ServerId id_;
  ElectionPeerOwner* owner_;  // null behind leave()
  const int64_t first_rest_ms_;
  std::vector<PeerAddress> addresses_;
  std::shared_ptr<ElectionConnection> connection_;
  Clock::time_point connected_at_;
  std::string source_;
  std::shared_ptr<ElectionConnection> request_;  // for a call back; the larger id closes it
  Attempt attempt_;
  bool shares_port_ = false;
  std::shared_ptr<Dial> dial_;
  std::shared_ptr<ChannelRequest> channel_;
  std::shared_ptr<PeerHandshake> handshake_;  // behind the dial
  std::shared_ptr<PeerLogin> login_;          // behind both, and the hello
  boost::asio::steady_timer rest_timer_;
  bool resting_ = false;
  int64_t rest_ms_ = 0;  // the last rest; 0: something was heard since
  bool heard_ = false;   // something, on this connection
  std::string refusal_;  // why the last connection was lost unheard, as it was told
  std::string waiting_;  // not sent yet
  std::string last_sent_;
};

}  // namespace paddock::net
