#include "server/zookeeper/connections/reply_writer.h"

namespace paddock::zookeeper {

size_t ReplyWriter::begin(jute::Writer& writer, Xid xid, Zxid zxid) {
  const size_t start = writer.begin_frame();
  writer.write_int(xid.value);
  writer.write_long(zxid.value);
  writer.write_int(static_cast<int32_t>(ErrorCode::ok));
  return start;
}

void ReplyWriter::end(ClientConnection& to, std::string& output, size_t start, size_t shared_bytes) {
  const size_t framed_bytes = output.size() - start + shared_bytes;
  jute::store_int(output.data() + start, static_cast<int32_t>(framed_bytes - sizeof(int32_t)));
  clients_.count_output(to);
  ++to.counters.sent;
  ++counters_.packets_sent;
  counters_.response_size.add(static_cast<int64_t>(framed_bytes));
}

void ReplyWriter::header(ClientConnection& to, const Asked& asked, Instant now, ErrorCode err,
                         std::string_view body) {
  reply(to, asked, now, [&](jute::Writer& writer) {
    writer.write_raw(body);
    return err;
  });
}

void ReplyWriter::lengthen(ClientConnection& to, size_t start, size_t bytes) {
  char* const length = clients_.output(to).data() + start;
  const size_t framed_bytes = sizeof(int32_t) + static_cast<size_t>(jute::load_int(length)) + bytes;
  jute::store_int(length, static_cast<int32_t>(framed_bytes - sizeof(int32_t)));
  counters_.response_size.add(static_cast<int64_t>(framed_bytes));
}

void ReplyWriter::header_at_once(ClientConnection& to, Xid xid, ErrorCode err, Zxid zxid) {
  reply_at_once(to, xid, zxid, [err](jute::Writer&) { return err; });
}

void ReplyWriter::frame(ClientConnection& to, std::string_view framed) {
  clients_.output(to).append(framed);
  clients_.count_output(to);
  ++to.counters.sent;
  ++counters_.packets_sent;
}

void ReplyWriter::count_answer(ClientConnection& to, const Asked& asked, Instant now) {
  const int64_t latency_ms = now.ms() - asked.received.ms();
  ConnectionCounters& counters = to.counters;
  if (asked.xid.value >= 0) counters.last_xid = asked.xid.value;
  counters.last_zxid = state_.last_applied().value;
  counters.last_op = asked.type;
  counters.last_response = now;
  counters.latency.add(latency_ms);
  counters_.latency.add(latency_ms);
  counters_.latencies_us[client::index_of(asked.type)].add((now.ns - asked.received.ns) / 1000);
}

}  // namespace paddock::zookeeper
