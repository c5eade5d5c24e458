// The protobuf encoding of the messages in messages.h. The functions are instantiated in codec.cpp for every
// message, so including this header compiles no codec. All functions are pure and may run on any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "protocol/etcd/errors.h"
#include "protocol/etcd/messages.h"

namespace paddock::etcd {

// The default limit on the elements of all repeated fields in a request. It bounds the memory of a decoded
// request to a few MiB, although an element can take as little as two bytes on the wire.
inline constexpr size_t kMaxRequestElements = 65'536;
// The limit on nested messages. A nested transaction takes two levels, and etcd accepts 128 of them.
inline constexpr int kMaxNesting = 264;

// Decodes `bytes` into `message`, which must be newly constructed. Unknown fields are skipped. Returns
// Error::ok, Error::malformed_request, or Error::too_many_ops if one of the two limits is exceeded. After an
// error the message is partly filled.
template <class Message>
[[nodiscard]] Error decode(std::string_view bytes, Message& message,
                           size_t max_elements = kMaxRequestElements);

template <class Message>
size_t encoded_size(const Message& message);

// Appends the encoding to `out`, with at most one allocation.
template <class Message>
void encode(const Message& message, std::string& out);

template <class Message>
std::string encode(const Message& message) {
  std::string out;
  encode(message, out);
  return out;
}

// A protobuf message is a sequence of fields, so these functions can extend an encoded response. Keep the
// elements of a repeated field adjacent, because the JSON gateway converts a response in one pass.

// Appends one element of RangeResponse::kvs.
void append_kv(std::string& out, const KeyValue& kv);
// The number of bytes that append_kv() appends.
size_t appended_size(const KeyValue& kv);
// Appends one element of WatchResponse::events.
void append_event(std::string& out, const Event& event);

}  // namespace paddock::etcd
