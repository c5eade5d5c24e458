// The input of the etcd port: HTTP/2 if it begins with the preface, and HTTP/1.1 otherwise. The
// first byte is the number of bytes that arrive at a time. The service returns each request as its response.
#include <algorithm>
#include <set>
#include <utility>

#include "server/grpc/session.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

namespace {

class EchoService {
 public:
  void serve(grpc::ThreadState& thread) {
    using Kind = etcd::CallEvent::Kind;
    for (etcd::CallEvent& event : std::exchange(thread.events, {})) {
      outbox.observe(event);
      if (event.kind == Kind::open) {
        PADDOCK_CHECK(seen_.insert(event.call).second, "a call was opened twice");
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
  const size_t part = 1 + data[0];
  grpc::ThreadState thread;
  thread.limits.max_message_bytes = 1000;
  thread.limits.max_streams = 8;
  grpc::ConnectionState connection{thread, 1, std::make_shared<const etcd::Caller>()};
  auto session =
      input.starts_with("PRI ") ? grpc::make_http2_session(connection) : grpc::make_http1_session(connection);
  EchoService service;
  for (int round = 0; !input.empty() && !session->is_finished(); ++round) {
    session->receive(input.substr(0, part));
    input.remove_prefix(std::min(part, input.size()));
    service.serve(thread);
    for (etcd::CallOutput& output : std::exchange(service.outbox.outputs(), {}))
      session->deliver(std::move(output));
    thread.now = thread.now.plus_ms(100);
    session->tick();
    if (part % 8 == 3 && round == 4) session->drain();
    std::string out;
    session->produce(out, 2 * part);
  }
  session.reset();
  service.serve(thread);
  PADDOCK_CHECK(service.open.empty(), "a stream was not cancelled");
  PADDOCK_CHECK(thread.incomplete_bytes == 0 && thread.open_streams == 0 && connection.request_bytes == 0,
                "memory is still accounted for");
  return 0;
}
