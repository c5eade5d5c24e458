// The bytes are a subtree read against a small tree, and also a response to one.
#include "protocol/client/subtree_read.h"

#include "tests/fuzz/fuzz_target.h"
#include "znode/read.h"

using namespace paddock;

namespace {

struct NoEvents final : znode::WatchSink {
  void deliver(ConnectionId, client::EventType, std::string_view, int64_t,
               const jute::Vector<client::Acl>*) override {}
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr size_t kMaxBytes = 2048;
  const std::string_view bytes = fuzz::text_of(data, size);
  fuzz::note(!client::decode_subtree_response(bytes).empty(), "response");
  client::first_subtree_path(bytes);
  const auto queries = client::decode_subtree_request(bytes);
  fuzz::note(queries);
  if (!queries) return 0;

  const znode::State state{znode::Options{}};  // it has /zookeeper and its children
  znode::Watches watches;
  NoEvents sink;
  std::string body;
  jute::Writer writer(body);
  znode::read(state, watches,
              {ConnectionId{1}, SessionId{1}, client::OpCode::multi_read, bytes, nullptr, nullptr, kMaxBytes},
              writer, sink);
  const size_t results = client::decode_subtree_response(body).size();
  PADDOCK_CHECK(body.size() <= kMaxBytes && (results == 0 || results == queries->size()),
                "{} results in {} bytes", results, body.size());
  return 0;
}
