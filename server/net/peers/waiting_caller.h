// WaitingCaller: a connection on the election port between its hello and the decision about it.
//
// Owner: the election mesh. Threads: the loop thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "server/net/stream.h"

namespace paddock::net {

class WaitingCaller {
 public:
  // `received` came along with the hello.
  WaitingCaller(Stream stream, std::string_view received) : stream_(std::move(stream)), received_(received) {}

  Stream& stream() { return stream_; }
  const std::string& received() const { return received_; }
  Stream release() { return std::move(stream_); }

 private:
  Stream stream_;
  std::string received_;
};

}  // namespace paddock::net
