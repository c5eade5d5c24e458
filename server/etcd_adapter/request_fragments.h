// RequestFragments: reassembles a request of `paddock etcd import` or `paddock etcd restore --prefix` that
// exceeds the limit of the client port. It holds the fragments of one request. A first fragment displaces
// them, and their sender is told to send its request again.
//
// Owner: EtcdAdminRequests. Threads: the loop thread.
//
// `Reply` is ImportReply or UndoReply.
#pragma once

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "protocol/etcd_snapshot/import_messages.h"
#include "protocol/jute/codec.h"
#include "server/admin/service/server_parts.h"
#include "server/system/clock.h"

namespace paddock {

template <class Reply>
class RequestFragments {
 public:
  // `parts` must outlive it.
  explicit RequestFragments(const ServerParts& parts) : parts_(parts) {}

  // Returns the request if this is its last fragment. Otherwise it has replied.
  std::optional<std::string> take(const replica::AdminRequest& request) {
    const replica::AdminTicket& ticket = request.ticket;
    const auto answer = [&](Reply result) {
      reply(ticket, std::move(result));
      return std::nullopt;
    };
    const auto fragment = jute::decoded<etcd_snapshot::ImportFragment>(request.parameters);
    if (!fragment) return answer({Reply::refused, "The request is malformed"});
    if (fragment->offset == 0 && fragment->is_last) return fragment->bytes.str();
    if (fragment->offset == 0) {
      sender_ = ticket.client;
      received_.clear();
    }
    if (sender_ != ticket.client || fragment->offset != static_cast<int64_t>(received_.size()))
      return answer({Reply::interrupted, "The connection has changed"});
    if (received_.size() + fragment->bytes.size() > parts_.settings.znode.max_txn_bytes)
      return answer({Reply::refused, "The request exceeds jute.maxbuffer"});
    received_ += fragment->bytes.view();
    if (!fragment->is_last) return answer({});
    return std::exchange(received_, {});
  }

  // Adds the size that fragments may have. The reply leaves later, because the replica is in the middle of a
  // batch when the etcd service completes a request.
  void reply(const replica::AdminTicket& ticket, Reply result) const {
    constexpr int64_t kEnvelopeBytes = 256;
    constexpr int64_t kLargestFragment = 512 << 10;
    result.max_fragment_bytes =
        std::min(parts_.settings.clients.max_frame - kEnvelopeBytes, kLargestFragment);
    boost::asio::post(parts_.io, [this, ticket, body = jute::encoded(result)] {
      parts_.reply(ticket, body);
      parts_.step();
    });
  }

 private:
  const ServerParts& parts_;
  uint64_t sender_ = 0;
  std::string received_;
};

}  // namespace paddock
