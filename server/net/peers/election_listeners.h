// ElectionListeners: the listening sockets of the election mesh. A name of this server that does not resolve
// yet, or whose address this machine does not have, is tried again every second.
//
// With a shared peer port, the election port serves only peers that cannot use the shared one. A failure to
// open it is then reported, but is no fault.
//
// Owner: the mesh, through shared_ptr; it replaces the object when its addresses change. No callback is
// called after the destruction. Threads: the loop thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "protocol/errands/resolver.h"
#include "server/net/listener.h"
#include "server/net/peers/election_mesh.h"

namespace paddock::net {

class ElectionListeners : public std::enable_shared_from_this<ElectionListeners> {
 public:
  using OnSocket = std::function<void(boost::asio::ip::tcp::socket, bool is_shared)>;
  using OnRemark = std::function<void(std::string_view)>;

  ElectionListeners(boost::asio::io_context& io, OnSocket on_socket, OnRemark on_remark);
  ~ElectionListeners() { resolver_.cancel(); }
  ElectionListeners(const ElectionListeners&) = delete;
  ElectionListeners& operator=(const ElectionListeners&) = delete;

  // Call it once. A fault names the address, and the object must then be destroyed.
  Status open(const ElectionMeshOptions& options);
  // The first required address that is open. Its port is 0 if there is none.
  boost::asio::ip::tcp::endpoint endpoint() const;

 private:
  enum class Use : uint8_t { election, shared, fallback };
  struct Entry {
    Entry(boost::asio::io_context& io, PeerAddress own, Use purpose)
        : address(std::move(own)), use(purpose), listener(io, PortKind::peer), retry(io) {}
    PeerAddress address;
    Use use;
    Listener listener;
    boost::asio::steady_timer retry;
  };

  Status open_entry(Entry& entry);
  Status listen(Entry& entry, const boost::asio::ip::tcp::endpoint& endpoint);
  void listen_when_resolved(Entry& entry);
  void retry_later(Entry& entry);
  void note_failure(Entry& entry, const Fault& fault);

  boost::asio::io_context& io_;
  const OnSocket on_socket_;
  const OnRemark on_remark_;
  errands::Resolver resolver_;
  std::list<Entry> entries_;
  std::set<std::string> reported_;
};

}  // namespace paddock::net
