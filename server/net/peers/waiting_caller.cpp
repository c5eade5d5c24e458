#include "server/net/peers/waiting_caller.h"

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <cstdint>

#include "protocol/jute/reader.h"
#include "protocol/quorum/records.h"

namespace paddock::net {

void WaitingCaller::read_first_message(OnMessage on_message) {
  on_message_ = std::move(on_message);
  boost::asio::post(stream_.get_executor(), [self = shared_from_this()] { self->read(); });
}

void WaitingCaller::read() {
  constexpr size_t kLengthBytes = sizeof(int32_t);
  if (!on_message_) return;
  std::string body;
  for (boost::system::error_code error; !error;) {
    if (received_.size() >= kLengthBytes) {
      const int32_t length = jute::Reader(received_).read_int();
      if (length <= 0 || length > quorum::kMaxElectionMessage) break;
      if (received_.size() - kLengthBytes >= static_cast<size_t>(length)) {
        body = received_.substr(kLengthBytes, static_cast<size_t>(length));
        break;
      }
    }
    std::array<char, 4096> space{};
    const size_t count = stream_.read_some(boost::asio::buffer(space), error);
    received_.append(space.data(), count);
    if (error == boost::asio::error::would_block || error == boost::asio::error::interrupted)
      return stream_.wait_readable([self = shared_from_this()](const auto&) { self->read(); });
  }
  std::exchange(on_message_, nullptr)(std::move(body));
}

Stream WaitingCaller::release() {
  boost::system::error_code ignored;
  if (std::exchange(on_message_, nullptr)) stream_.socket().cancel(ignored);
  return std::move(stream_);
}

}  // namespace paddock::net
