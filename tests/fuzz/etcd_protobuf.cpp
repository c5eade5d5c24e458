// A request of the etcd API as protobuf. A valid request must survive encoding and decoding unchanged.
#include "protocol/etcd/codec.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

namespace {

template <class Message>
void check_message(std::string_view bytes) {
  Message message;
  const bool is_valid = etcd::decode(bytes, message) == etcd::Error::ok;
  fuzz::note(is_valid);
  if (!is_valid) return;
  const std::string encoded = etcd::encode(message);
  Message again;
  PADDOCK_CHECK(etcd::decode(encoded, again) == etcd::Error::ok, "an encoded message does not decode");
  PADDOCK_CHECK(etcd::encode(again) == encoded, "a message changes when it is encoded twice");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes = fuzz::text_of(data, size);
  // Between them, these contain every kind of field.
  check_message<etcd::TxnRequest>(bytes);
  check_message<etcd::WatchRequest>(bytes);
  check_message<etcd::AuthUserAddRequest>(bytes);
  check_message<etcd::AuthRoleGrantPermissionRequest>(bytes);
  check_message<etcd::StatusResponse>(bytes);
  return 0;
}
