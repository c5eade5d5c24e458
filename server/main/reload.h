// Reload: SIGHUP. Reads the configuration anew, takes over what a server that runs can change, and says in
// the log what that is and what waits for a restart. A configuration with which no server would start changes
// nothing.
//
// Owner: main. Loop thread; files are read on another one, for a disk may hang.
#pragma once

#include <boost/asio/io_context.hpp>

#include "protocol/errands/errands.h"
#include "server/config/config.h"
#include "server/config/settings/settings.h"
#include "server/main/host.h"

namespace paddock {

class Reload {
 public:
  // `running` and `settings`: what `command_line` came to when the server started. `host` must outlive it.
  Reload(boost::asio::io_context& io, config::CommandLine command_line, config::Config running,
         const Settings& settings, Host& host, bool has_etcd_flags);

  void begin();

 private:
  struct Wanted;

  void take(const Wanted& wanted);
  void note_logins(const Settings& settings);

  errands::Errands errands_;
  const config::CommandLine command_line_;
  config::Config running_;   // as far as it has taken effect
  const bool has_logins_;    // of clients
  sasl::Passwords clients_;  // who may log in
  Host& host_;
  const bool has_etcd_flags_;
};

}  // namespace paddock
