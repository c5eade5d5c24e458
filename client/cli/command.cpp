#include "client/cli/command.h"

namespace paddock::client::cli {

const std::vector<FlagSpec>& global_options() {
  constexpr unsigned kAccess = kInherited | kSecurity;
  // Never destroyed, because a program may read a profile through libpaddock while it exits.
  static const auto& options = *new std::vector<FlagSpec>{
      {"--server", "SERVERS",
       "servers to connect to, as HOST:PORT[,HOST:PORT...][/CHROOT] (default: $PADDOCK_SERVER, or "
       "127.0.0.1:2181)",
       "-s", kOneDash},
      {"--profile", "FILE",
       "read the servers, TLS files and login from this file; none: use no profile (default: "
       "$PADDOCK_PROFILE, or ~/.config/paddock/default.profile)",
       "", kAccess},
      {"--output", "FORMAT", "plain, json or table (default: $PADDOCK_OUTPUT, or plain)", "-o", kInherited},
      {"--command", "LINES", "run these commands, one per line", "-c", kRepeated},
      {"--keep-going", "", "continue a script after any failed command"},
      {"--stop", "", "stop a script at any failed command, even if its work was already done"},
      {"--connect-timeout", "SECONDS", "how long to try to reach a server (default: 10; wait-ready: 600)",
       "-t"},
      {"--timeout", "MS", "session timeout (default: 30000)", "", kOneDash},
      {"--read-only", "", "also connect to a read-only server that has lost its quorum", "-r", kInherited},
      {"--max-data", "BYTES", "largest node data to read from a file or a script (default: 67108864)"},
      {"--tls", "", "connect with TLS, to the server's secureClientPort", "", kAccess},
      {"--ca", "FILE", "trusted CAs in PEM, PKCS12 or JKS format (default: the system's); implies --tls", "",
       kAccess},
      {"--cert", "FILE", "client key and certificate in PEM, PKCS12 or JKS format; implies --tls", "",
       kAccess},
      {"--key", "FILE", "private key in PEM format, if the file of --cert lacks it", "", kAccess},
      {"--any-host", "", "do not verify the host name in the server's certificate", "", kAccess},
      kDigestFlag,
      {"--sasl", "USER", "log in with SASL DIGEST-MD5 and the password in $PADDOCK_PASSWORD", "", kAccess},
      {"--kerberos", "", "log in with SASL GSSAPI and the tickets from kinit", "", kAccess},
      {"--keytab", "FILE", "log in with SASL GSSAPI and this keytab; needs --principal", "", kAccess},
      {"--principal", "NAME", "Kerberos principal to use from the keytab", "", kAccess},
      {"--service", "NAME", "the servers' Kerberos SERVICE[/HOST] (default: zookeeper)", "", kAccess},
      {"--jaas", "FILE", "log in as the Client section of this JAAS file specifies", "", kAccess},
      {"--client-configuration", "FILE",
       "read TLS and SASL settings from a properties file of ZooKeeper's Java client", "",
       kAccess | kOneDash},
      {"--zkcli", "",
       "treat paths, surplus arguments and failures in a script as Apache's zkCli does; zkCli.sh sets this "
       "option"},
      {"--waitforconnection", "", "accepted for compatibility with zkCli; paddock always waits", "",
       kOneDash},
      {"--version", "", "print the version and exit"},
      {"--help", "", "print this help and exit", "-h"},
  };
  return options;
}

const FlagSpec* find_flag(const std::vector<FlagSpec>& flags, std::string_view word) {
  if (word.empty()) return nullptr;
  for (const FlagSpec& flag : flags) {
    if (word == flag.name || word == flag.alias || (flag.is(kOneDash) && word == flag.name.substr(1)))
      return &flag;
  }
  return nullptr;
}

const Command* find_command(const CommandTable& table, std::string_view word) {
  for (const Family& family : table) {
    for (const Command& command : family.commands) {
      if (command.name == word || (!word.empty() && command.also == word)) return &command;
    }
  }
  return nullptr;
}

std::vector<std::string_view> command_names(const CommandTable& table) {
  std::vector<std::string_view> names;
  for (const Family& family : table) {
    for (const Command& command : family.commands) names.push_back(command.name);
  }
  return names;
}

std::vector<std::string_view> subcommand_names(const Command& command) {
  std::vector<std::string_view> names;
  if (command.subcommands == nullptr) return names;
  for (const Command& each : *command.subcommands) names.push_back(each.name.substr(command.name.size() + 1));
  return names;
}

}  // namespace paddock::client::cli
