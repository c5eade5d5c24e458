// ReplyWriter writes frames into a connection's output and counts them. A frame includes the shared parts
// that are added while it is written. A response carries the zxid of the state.
#pragma once

#include <cstdint>

#include "protocol/base/error_code.h"
#include "protocol/client/keeper.h"
#include "protocol/jute/endian.h"
#include "protocol/jute/writer.h"
#include "server/zookeeper/connections/client_table.h"
#include "znode/state.h"

namespace paddock::zookeeper {

class ReplyWriter {
 public:
  // All must outlive the writer.
  ReplyWriter(const znode::State& state, ClientTable& clients, ServerCounters& counters)
      : state_(state), clients_(clients), counters_(counters) {}

  // A reply whose body `fill(jute::Writer&)` appends; it returns the header's err.
  template <class Fill>
  void reply(ClientConnection& to, const Asked& asked, Instant now, Fill&& fill) {
    reply_at_once(to, asked.xid, state_.last_applied(), fill);
    count_answer(to, asked, now);
  }
  // The same with an encoded body, or without any.
  void header(ClientConnection& to, const Asked& asked, Instant now, ErrorCode err,
              std::string_view body = {});

  // The last frame, which begins at `start` of the output, has `bytes` more than its length says.
  void lengthen(ClientConnection& to, size_t start, size_t bytes);

  // Outside of the pipeline (auth, sasl, refusals): not part of the latencies.
  template <class Fill>
  void reply_at_once(ClientConnection& to, Xid xid, Zxid zxid, Fill&& fill) {
    clients_.catch_up(to);
    jute::Writer writer(clients_.output(to));
    const size_t start = begin(writer, xid, zxid);
    const size_t shared_before = to.shared.bytes;
    const ErrorCode err = fill(writer);
    const bool is_keeper_error = err != ErrorCode::ok && to.dialect == Dialect::keeper;
    set_err(writer, start, is_keeper_error ? client::keeper::known_error(err) : err);
    end(to, writer.out(), start, to.shared.bytes - shared_before);
  }
  void header_at_once(ClientConnection& to, Xid xid, ErrorCode err, Zxid zxid = {});
  // The same, and closes the connection.
  void refuse(ClientConnection& to, Xid xid, ErrorCode err, Zxid zxid = {}) {
    header_at_once(to, xid, err, zxid);
    clients_.close(to);
  }

  // A notification or connect response, encoded already and with its length.
  void frame(ClientConnection& to, std::string_view framed);

  void count_answer(ClientConnection& to, const Asked& asked, Instant now);

 private:
  static size_t begin(jute::Writer& writer, Xid xid, Zxid zxid);
  static void set_err(jute::Writer& writer, size_t start, ErrorCode err) {
    constexpr size_t kErrAt = 4 + 4 + 8;  // after length, xid and zxid
    jute::store_int(writer.out().data() + start + kErrAt, static_cast<int32_t>(err));
  }
  void end(ClientConnection& to, std::string& output, size_t start, size_t shared_bytes);

  const znode::State& state_;
  ClientTable& clients_;
  ServerCounters& counters_;
};

}  // namespace paddock::zookeeper
