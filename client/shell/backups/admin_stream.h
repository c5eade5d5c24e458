// AdminStream: one connection to an admin port, with TLS or without it. Every call blocks, but no longer than
// the patience. Beast reads from it (SyncReadStream), so the shell compiles HTTP once for both kinds.
//
// Owner: AdminPort. One thread.
#pragma once

#include <boost/asio/buffer.hpp>
#include <boost/system/error_code.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string_view>

#include "client/connect_string.h"
#include "client/tls_context.h"
#include "protocol/base/result.h"

namespace paddock::client::shell {

class AdminStream {
 public:
  using Error = boost::system::error_code;

  AdminStream();
  ~AdminStream();

  // For each later call. The stream closes when a call takes longer.
  void set_patience(std::chrono::seconds patience) { patience_ = patience; }
  // Closes the connection before. `tls`: null for plain TCP. A fault says why, without the server's name.
  Status connect(const HostPort& server, const TlsContext& tls, bool verify_host);

  // These require a connect() that succeeded.
  Error write(std::string_view bytes);
  template <class Buffers>
  size_t read_some(const Buffers& buffers, Error& error) {
    return read(*boost::asio::buffer_sequence_begin(buffers), error);
  }
  // Beast's check of the concept wants to see the form that throws. Nothing calls it.
  template <class Buffers>
  size_t read_some(const Buffers& buffers);

 private:
  struct Connection;

  size_t read(boost::asio::mutable_buffer buffer, Error& error);

  std::chrono::seconds patience_{0};
  std::unique_ptr<Connection> connection_;
};

}  // namespace paddock::client::shell
