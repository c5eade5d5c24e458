// WaitingCaller: a connection on the election port between its hello and the decision about it.
//
// Owner: the election mesh. A pending read shares it. Threads: the loop thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "server/net/stream.h"

namespace paddock::net {

class WaitingCaller : public std::enable_shared_from_this<WaitingCaller> {
 public:
  // `body` is empty if the connection has ended first, or if the frame is invalid.
  using OnMessage = std::function<void(std::string body)>;

  // `received` came along with the hello.
  WaitingCaller(Stream stream, std::string_view received) : stream_(std::move(stream)), received_(received) {}

  Stream& stream() { return stream_; }
  // All bytes after the hello, including those of the first message.
  const std::string& received() const { return received_; }
  // Calls `on_message` at most once, and never from within.
  void read_first_message(OnMessage on_message);
  // Stops reading, and gives up the connection.
  Stream release();

 private:
  void read();

  Stream stream_;
  std::string received_;
  OnMessage on_message_;
};

}  // namespace paddock::net
