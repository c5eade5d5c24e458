// Scout: looks for a server that takes writes for a client whose own does not. Asks one after the other, less
// and less often, as Java's client does.
//
// Thread rule: the transport's executor. Nobody is called from inside start() or stop().
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>

#include "client/transport.h"

namespace paddock::client {

class Scout : public std::enable_shared_from_this<Scout> {
 public:
  using Next = std::function<HostPort()>;
  using Found = std::function<void(const HostPort&)>;

  // `next`: whom to ask. `found`: called once after each start(), unless stop() comes first.
  Scout(const boost::asio::any_io_executor& executor, std::shared_ptr<Transport> transport, Next next,
        Found found);

  void start();
  void stop();

 private:
  void wait();
  void ask();
  void heard(std::string_view bytes);

  const std::shared_ptr<Transport> transport_;
  const Next next_;
  const Found found_;
  boost::asio::steady_timer timer_;
  int64_t pause_ms_ = 0;
  // One question
  HostPort server_;
  std::string answer_;
};

}  // namespace paddock::client
