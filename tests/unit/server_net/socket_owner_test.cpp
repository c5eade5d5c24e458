#include "server/net/socket_owner.h"

#include <unistd.h>

#include "loop.h"

namespace paddock::net {
namespace {

struct OwnedConnection : Loop {
  Tcp::acceptor acceptor = listen();
  Tcp::socket client = connect(acceptor.local_endpoint().port());
  Tcp::socket server = accept(acceptor);
  SocketEnds ends{server.local_endpoint(), server.remote_endpoint()};
};

TEST_CASE("the user of a local peer is known while it holds its socket") {
  OwnedConnection connection;
  CHECK(peer_user(connection.ends) == ::geteuid());
  connection.client.shutdown(Loop::Tcp::socket::shutdown_send);
  CHECK(is_peer_privileged(connection.ends));
  connection.client.close();
  CHECK_FALSE(peer_user(connection.ends).has_value());
  CHECK_FALSE(is_peer_privileged(connection.ends));
}

TEST_CASE("the user of an IPv4 peer is known on a port for both IP versions") {
  OwnedConnection connection;
  const auto mapped = [](const Loop::Tcp::endpoint& end) {
    return Loop::Tcp::endpoint(
        boost::asio::ip::make_address_v6(boost::asio::ip::v4_mapped, end.address().to_v4()), end.port());
  };
  CHECK(is_peer_privileged({mapped(connection.ends.local), mapped(connection.ends.remote)}));
}

TEST_CASE("a listener on the port of a peer that has gone does not stand for that peer") {
  OwnedConnection connection;
  const Loop::Tcp::acceptor other = connection.listen();
  CHECK_FALSE(peer_user({connection.ends.local, other.local_endpoint()}).has_value());
}

}  // namespace
}  // namespace paddock::net
