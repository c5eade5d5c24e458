#include "client/connection/tcp_transport.h"

#include "client/connection/stream_transport.h"
#include "protocol/errands/address_race.h"

namespace paddock::client {
namespace {

using Socket = boost::asio::ip::tcp::socket;

class TcpTransport : public StreamTransport<Socket> {
 public:
  using StreamTransport::StreamTransport;

 private:
  std::shared_ptr<Socket> make_stream(const boost::asio::any_io_executor& executor,
                                      const HostPort&) override {
    return std::make_shared<Socket>(executor);
  }
  void prepare(Socket&, Ready ready) override { ready({}); }
  std::string reason_of(Error err) const override {
    return err == boost::asio::error::eof ? "closed the connection" : err.message();
  }
};

}  // namespace

std::shared_ptr<Transport> make_tcp_transport(const boost::asio::any_io_executor& executor) {
  return std::make_shared<TcpTransport>(executor);
}

// The header of the race is not installed.
errands::CancelRace detail::connect_to_any(const boost::asio::any_io_executor& executor,
                                           const std::vector<boost::asio::ip::tcp::endpoint>& endpoints,
                                           errands::RaceDone done) {
  return errands::race_addresses(executor, endpoints, std::move(done));
}

}  // namespace paddock::client
