// The input of the etcd port: HTTP/2 if it begins with the preface, and HTTP/1.1 otherwise. The
// first byte is the number of bytes that arrive at a time, or 255 for a full read. The service returns each
// request as its response.
#include <algorithm>
#include <set>
#include <utility>

#include "server/etcd/port/exchange.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

namespace {

class EchoService {
 public:
  void serve(etcd::port::CallState& calls) {
    using Kind = etcd::CallEvent::Kind;
    for (etcd::CallEvent& event : std::exchange(calls.events, {})) {
      outbox.observe(event);
      if (event.kind == Kind::open) {
        PADDOCK_CHECK(seen_.insert(event.call).second, "a call was opened twice");
        fuzz::note(true);
        if (etcd::info_of(event.method).streaming == etcd::Streaming::none) {
          outbox.reply(event.call, std::move(event.message));
        } else {
          open.insert(event.call);
        }
      } else if (event.kind == Kind::message) {
        PADDOCK_CHECK(open.contains(event.call), "a message of a call that is not open");
        outbox.send(event.call, std::move(event.message));
      } else if (event.kind == Kind::cancel) {
        open.erase(event.call);
      }
    }
  }

  etcd::Outbox outbox;
  std::set<etcd::CallId> open;

 private:
  std::set<etcd::CallId> seen_;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  std::string_view input = fuzz::text_of(data, size).substr(1);
  const size_t part = data[0] == 255 ? 16384 : 1 + data[0];
  http::ThreadState thread;
  etcd::port::CallState calls;
  calls.limits.max_message_bytes = 1000;
  calls.limits.max_streams = 8;
  etcd::port::ConnectionState connection{thread, calls, 1, {}};
  auto session =
      input.starts_with("PRI ") ? http::make_http2_session(connection) : http::make_http1_session(connection);
  EchoService service;
  for (int round = 0; !input.empty() && !session->is_finished(); ++round) {
    session->receive(input.substr(0, part));
    input.remove_prefix(std::min(part, input.size()));
    service.serve(calls);
    for (etcd::CallOutput& output : std::exchange(service.outbox.outputs(), {}))
      connection.deliver(*session, std::move(output));
    thread.now = thread.now.plus_ms(100);
    session->tick();
    if (part % 8 == 3 && round == 4) session->drain();
    std::string out;
    session->produce(out, 2 * part);
  }
  session.reset();
  service.serve(calls);
  PADDOCK_CHECK(service.open.empty(), "a stream was not cancelled");
  PADDOCK_CHECK(calls.incomplete_bytes == 0 && thread.open_streams == 0 && connection.request_bytes == 0,
                "memory is still accounted for");
  return 0;
}
