// The only conversion from the options of `paddock` to the settings of a connection.
//
// For TLS and SASL, the options take precedence over the file of --client-configuration, and that over the -D
// options of zkCli.sh. The functions read files and the environment, and contact no server. No fault shows a
// secret.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/arguments.h"
#include "client/client.h"
#include "client/tls_options.h"

namespace paddock::client::cli {

struct ConnectionOptions {
  int32_t session_timeout_ms = 30000;
  bool has_own_timeout = false;        // the user has chosen it
  int64_t connect_timeout_ms = 10000;  // how long to be without a server before giving up
  bool has_own_connect_timeout = false;
  bool read_only = false;
  MakeTransport transport = nullptr;  // null: TCP
  MakeInitiator login = nullptr;      // null: none
  std::string digest = {};            // USER:PASSWORD for the digest scheme; empty: no such login
  bool is_operator = false;           // a drained server accepts the connection too
  // The TLS and login options of the command line, without passwords, for suggested commands.
  std::vector<std::string> security_words = {};
};

// Which servers to connect to, and how.
struct Target {
  std::string servers = "127.0.0.1:2181";
  bool servers_given = false;
  ConnectionOptions connection;
  TlsOptions tls;  // also for an admin port with TLS, if the client port has none
  // These are empty unless a profile applies to `servers`.
  std::string profile;             // its path
  std::string admin;               // the default of --admin
  std::string profile_login;       // USER:PASSWORD, which --digest USER may use
  bool has_private_locks = false;  // locks, services and the agent use the ACLs of a digest login

  // Returns USER:PASSWORD for the --digest in `arguments`, or an empty string without that flag.
  Result<std::string> digest_of(const Arguments& arguments) const;
  // Makes that the login of `connection`, if there is one. A fault changes nothing.
  Status take_digest(const Arguments& arguments);
  // Whether the digest login is that of a --digest, and not a profile's.
  bool has_digest_option() const;
  // Removes the digest login.
  void drop_digest();
};

// Must be callable from any thread.
using Warn = void (*)(std::string_view line);

// `options` may include a profile's --password and --store-password, which replace the variables.
// May set KRB5_CONFIG and KRB5CCNAME, so call it before other threads start.
Result<Target> make_target(const Arguments& options, Warn warn);
ClientOptions client_options(const ConnectionOptions& options);
std::vector<std::string> security_words_of(const Arguments& options);

// Turns zkCli's ":2181" into "127.0.0.1:2181", with a warning.
std::string with_default_host(const std::string& servers, Warn warn);
// Returns the variable's value, or an empty string.
std::string variable(const char* name);
// Reads at most 1 MiB of UTF-8 or UTF-16. The file may be a pipe.
Result<std::string> read_settings_file(const std::string& path);

}  // namespace paddock::client::cli
