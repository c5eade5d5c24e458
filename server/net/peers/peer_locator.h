// PeerLocator: the numeric addresses at which members run, for use while their names are stale or missing
// (rule "stale names"). It tracks only members that are configured by name.
//
// Owner: the election mesh, which passes it only the reports of authenticated members of this cluster.
// Threads: the loop thread.
//
// Invariants
// 1. It accepts an address if the member's name resolves to it, or if the reported process answers a probe
//    there with the member's certificate and login. An address behind NAT is therefore not used.
// 2. While a member is connected, only that process can set its address.
// 3. It forgets an address when the connection or a dial fails, because another pod may get it next.
// 4. A bounded number of probes is in flight, and a failed one is not repeated at once.
// 5. Every address needs a leader's grant. A leader grants one only to the data directory that it has last
//    synchronized for the member. A replaced machine could otherwise complete a second quorum.
// 6. It passes a grant on, or applies it again after a failure, only while its leader's table confirms it.
// 7. Another directory in that table revokes the grant.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/quorum/directory_ids.h"
#include "protocol/quorum/locations.h"
#include "server/net/peers/address_verifier.h"

namespace paddock::net {

class PeerLocator {
 public:
  // Called when a probe has found a member at an address to which `host` does not resolve.
  using OnFound = std::function<void(const quorum::Location&, const std::string& host)>;

  // `options` must outlive it.
  PeerLocator(boost::asio::io_context& io, const ElectionMeshOptions& options, OnFound on_found);

  // Replaces the earlier members. With none, no probe remains.
  void set_members(const std::map<ServerId, std::vector<PeerAddress>>& members);
  bool tracks(ServerId server) const { return members_.contains(server); }

  // See ElectionMesh::set_directories(). Returns the members whose addresses are revoked.
  std::vector<ServerId> set_directories(const quorum::DirectoryIds& directories, ServerId leader);

  void note_connected(ServerId server);
  // The connected process has identified itself. Returns false if that revokes its address.
  [[nodiscard]] bool note_process(const quorum::Location& process);
  void note_disconnected(ServerId server);
  // From the leader, or from a server that serves under it.
  void take_grant(const quorum::Location& location);
  // The member's own report. `is_vacant`: this server leads, and has no learner with that id.
  void take_claim(const quorum::Location& location, bool is_vacant);
  // On a leader: why the claim gets no grant, for the log. Empty if it needs none or this was returned
  // before.
  std::string take_refusal(const quorum::Location& claim);
  // Whether grants() may have grown since the last call.
  bool take_news() { return std::exchange(has_news_, false); }

  // Empty if it is unknown.
  std::string address_of(ServerId server) const;
  std::vector<quorum::Location> grants() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Member {
    PeerAddress configured;
    std::optional<quorum::Location> grant = {};
    std::optional<int64_t> refused_instance = {};
    // The rest ends with the connection.
    bool is_connected = false;
    std::optional<int64_t> connected_instance = {};
    std::optional<quorum::Location> claim = {};
    std::optional<quorum::Location> location = {};
  };
  struct Probe {
    quorum::Location location;
    Clock::time_point started;
    std::shared_ptr<AddressVerifier> verifier;
  };

  bool leads() const { return !directories_.empty() && leader_ == options_.self; }
  bool is_confirmed(const quorum::Location& location) const;
  bool is_replaced(const quorum::Location& location) const;
  bool revoke_if_replaced(ServerId server);
  bool accepts(const quorum::Location& location) const;
  void accept(const quorum::Location& location);
  void probe(const quorum::Location& location, PeerAddress address);
  void end_probes(const std::function<bool(const Probe&)>& matches);

  boost::asio::io_context& io_;
  const ElectionMeshOptions& options_;
  const OnFound on_found_;
  std::map<ServerId, Member> members_;
  quorum::DirectoryIds directories_;
  ServerId leader_;
  bool has_news_ = false;
  std::list<Probe> probes_;  // in flight or failed
};

// Whether the first address has a host name, and not a number.
bool is_named(const std::vector<PeerAddress>& addresses);

}  // namespace paddock::net
