// One thread, real sockets on loopback: whoever waits for something runs the loop until it has happened.
#pragma once

#include <algorithm>
#include <boost/asio.hpp>
#include <catch2/catch.hpp>
#include <chrono>
#include <functional>
#include <string>
#include <string_view>

namespace paddock::net {

// For a test that listens on one port of several addresses. A port that the system chooses for 127.0.0.1 can
// be in use on 127.0.0.2, for example by an earlier test's connection in TIME_WAIT.
inline uint16_t port_free_on_all_addresses() {
  boost::asio::io_context io;
  const boost::asio::ip::tcp::socket socket(io, {boost::asio::ip::address_v4::any(), 0});
  return socket.local_endpoint().port();
}

class Loop {
 public:
  using Tcp = boost::asio::ip::tcp;

  // Runs the loop until `happened`, for at most 10 s.
  void until(const std::function<bool()>& happened) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    while (!happened()) {
      if (std::chrono::steady_clock::now() > deadline) FAIL("waited for 10 s; log: " << log);
      io.restart();  // it stops when it has nothing to do
      io.run_one_for(std::chrono::milliseconds(5));
    }
  }
  // Runs the loop until nothing is ready any more.
  void settle() {
    while (io.poll() > 0) {
    }
  }

  // A peer made by hand, on either side.
  Tcp::socket connect(uint16_t port) {
    Tcp::socket socket(io);
    socket.connect(Tcp::endpoint(boost::asio::ip::address_v4::loopback(), port));
    socket.non_blocking(true);
    return socket;
  }
  Tcp::acceptor listen() {
    return Tcp::acceptor(io, Tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0));
  }
  Tcp::socket accept(Tcp::acceptor& acceptor) {
    Tcp::socket socket(io);
    acceptor.non_blocking(true);
    until([&] {
      boost::system::error_code error;
      acceptor.accept(socket, error);
      return !error;
    });
    socket.non_blocking(true);
    return socket;
  }

  // Each piece of a write or a read has its own 10 s: a sanitizer on a busy machine is slow with megabytes.
  // Returns false if the connection ended before the last byte.
  // `write_some`: size_t(string_view, error_code&).
  template <typename WriteSome>
  bool write_pieces(std::string_view bytes, WriteSome write_some) {
    for (bool has_ended = false; !bytes.empty() && !has_ended;) {
      until([&] {
        boost::system::error_code error;
        const size_t taken = write_some(bytes, error);
        bytes.remove_prefix(taken);
        has_ended = error && error != boost::asio::error::would_block;
        return taken > 0 || has_ended;
      });
    }
    return bytes.empty();
  }
  bool write(Tcp::socket& socket, std::string_view bytes) {
    return write_pieces(bytes, [&](std::string_view rest, boost::system::error_code& error) {
      return socket.write_some(boost::asio::buffer(rest), error);
    });
  }
  // Exactly `count` bytes, or all up to the end if there are fewer.
  // `read_some`: size_t(char*, size_t, error_code&).
  template <typename ReadSome>
  std::string read_pieces(size_t count, ReadSome read_some) {
    std::string bytes;
    std::string piece(std::min<size_t>(count, 64 << 10), '\0');
    for (bool has_ended = false; bytes.size() < count && !has_ended;) {
      until([&] {
        boost::system::error_code error;
        const size_t taken = read_some(piece.data(), std::min(piece.size(), count - bytes.size()), error);
        bytes.append(piece, 0, taken);
        has_ended = error && error != boost::asio::error::would_block;
        return taken > 0 || has_ended;
      });
    }
    return bytes;
  }
  std::string read(Tcp::socket& socket, size_t count) {
    return read_pieces(count, [&](char* into, size_t size, boost::system::error_code& error) {
      return socket.read_some(boost::asio::buffer(into, size), error);
    });
  }
  bool ended(Tcp::socket& socket) { return read(socket, 1).empty(); }

  boost::asio::io_context io;
  std::string log;  // shown when a wait fails
};

}  // namespace paddock::net
