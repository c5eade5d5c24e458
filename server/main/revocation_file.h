// RevocationFile keeps the file revoked-certificates, which lies beside zoo.cfg, in force on all TLS ports
// (server/net/tls/revocation_list.h). It has no setting, so a revocation needs no restart, and an earlier
// release starts with the same zoo.cfg. A server without a TLS port ignores the file.
//
// If the file becomes unusable, the previous list stays in force. A server that starts has no previous list,
// and would admit every revoked key, so open() fails instead.
//
// Owner: main. Threads: the loop thread, which looks at the file once a second.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <string>

#include "protocol/base/result.h"
#include "server/config/settings/settings.h"

namespace paddock {

class RevocationFile {
 public:
  RevocationFile(boost::asio::io_context& io, const Settings& settings);

  // Call it before any port is open.
  Status open();
  // Reads the file now if it has changed.
  void look();

 private:
  void arm();

  const std::string path_;  // empty: no file applies
  boost::asio::steady_timer timer_;
  std::string seen_;     // identifies the version of the file that was read last
  std::string problem_;  // why that version is unusable; empty: it is in force
};

// The line for --check, which is empty if nothing is revoked, or the fault with which open() would fail.
Result<std::string> check_revocation_file(const Settings& settings);

}  // namespace paddock
