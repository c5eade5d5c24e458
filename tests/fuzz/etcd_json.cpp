// The gateway's conversions. The input is tried as a JSON request and as a protobuf response.
#include <algorithm>

#include "protocol/etcd/codec.h"
#include "protocol/etcd/json.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

namespace {

template <class Request>
void check_request(etcd::Method method, std::string_view json) {
  const auto bytes = etcd::request_from_json(method, json);
  fuzz::note(bytes);
  if (!bytes) return;
  Request request;
  PADDOCK_CHECK(etcd::decode(*bytes, request) != etcd::Error::malformed_request,
                "JSON became malformed protobuf");
}

std::optional<std::string> response_json(etcd::Method method, std::string_view bytes, size_t part) {
  etcd::ResponseToJson converter(method);
  std::string json;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(part, bytes.size()))) {
    if (!converter.convert(bytes.substr(0, part), json)) return std::nullopt;
  }
  return converter.finish(json) ? std::optional(json) : std::nullopt;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input = fuzz::text_of(data, size);
  check_request<etcd::TxnRequest>(etcd::Method::txn, input);
  check_request<etcd::WatchRequest>(etcd::Method::watch, input);
  check_request<etcd::AlarmRequest>(etcd::Method::alarm, input);
  check_request<etcd::AuthUserAddRequest>(etcd::Method::user_add, input);
  for (const etcd::Method method : {etcd::Method::txn, etcd::Method::watch}) {
    const auto whole = response_json(method, input, size);
    PADDOCK_CHECK(whole == response_json(method, input, 3), "the JSON depends on where the response is cut");
    PADDOCK_CHECK(!whole || etcd::JsonSplitter().scan(*whole) == whole->size(), "unbalanced JSON: {}",
                  *whole);
  }
  return 0;
}
