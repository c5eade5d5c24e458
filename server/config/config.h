// What an operator wrote, understood: zoo.cfg (a Java properties file), -D options of the command line and of
// a JVM's flags, and the short form PORT DATADIR. Keys we do not know become system properties, as in Java;
// they are accepted and named once in the log. A bad value is a fault that names file, line and key. What can
// be read and means something else than it seems to say is a remark that names them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/membership/membership.h"
#include "server/config/known_keys.h"

namespace paddock::config {

struct Config {
  // zoo.cfg's own keys. parse_config() first sets those that have a default in key_table.h.
  int32_t client_port = -1;         // -1: no plain port
  std::string client_port_address;  // empty: any
  int32_t secure_client_port = -1;
  std::string secure_client_port_address;
  std::string data_dir;
  std::string data_log_dir;  // as data_dir if not given
  int32_t tick_ms = 0;
  int32_t init_limit_ticks = 0;
  int32_t sync_limit_ticks = 0;
  int32_t max_client_connections = 0;  // per address, 0: no limit
  int32_t min_session_timeout_ms = 0;
  int32_t max_session_timeout_ms = 0;
  int32_t client_port_listen_backlog = 0;
  bool standalone_enabled = false;
  bool reconfig_enabled = false;
  std::vector<std::string> four_letter_whitelist;  // "*": all
  zab::Membership membership;                      // empty: standalone
  std::string file;                                // zoo.cfg; empty: there is none
  int64_t server_id = 0;                           // myid; 0 stand-alone
  std::optional<zab::Member> unlisted_self;  // paddock.ownServer, if `membership` lacks this server

  // Properties without the prefix "zookeeper.": from zoo.cfg (every key without a field above) and -D, which
  // wins.
  struct Property {
    std::string value;
    std::string source;  // "zoo.cfg:12" or "-D option"
  };
  std::map<std::string, Property> properties;
  // Every line of zoo.cfg that counts, whether it has a field above or not.
  std::map<std::string, Property> written;
  // Every -D option that counts, under its name as given, with or without the prefix.
  std::map<std::string, Property> defines;
  // Keys of `written` whose lines have UTF-8 outside of ASCII.
  std::vector<std::string> utf8_keys;
  // Keys that neither ZooKeeper nor Paddock knows, in the order of the file, for the one log line.
  std::vector<std::string> unknown_keys;
  // Those that tune what Paddock does not have, likewise.
  std::vector<std::string> idle_keys;
  // "zoo.cfg:12: datadir: unknown, and without effect; did you mean dataDir?"
  std::vector<std::string> remarks;

  // Requires: !is_standalone().
  const zab::Member& self() const { return unlisted_self ? *unlisted_self : membership.members.at(ServerId{server_id}); }
  bool has_member_changes() const;

  // The configured value, if there is one.
  std::optional<std::string> property(KeyName key) const;
  // The declared default that applies to this configuration. Empty if the key has none.
  std::string default_of(KeyName key) const;
  // The configured value, or else the default.
  std::string text(KeyName key) const { return property(key).value_or(default_of(key)); }
  // Decimal, or hex behind 0x as Java's Integer.getInteger takes it. A value outside of the declared range is
  // a fault too.
  Result<int64_t> number(NumberKey key) const;
  Result<int64_t> number(ComputedNumberKey key, int64_t otherwise) const;
  // Only "true" is true, in any letter case, as in Java.
  bool flag(FlagKey key) const;
  bool flag(ComputedFlagKey key, bool otherwise) const;
  // "zoo.cfg:12: KEY: WHY", without the place if the property is not set.
  Fault fault(KeyName key, std::string_view why) const;

  // No ensemble is configured, or one of a single voter that may run alone (standaloneEnabled).
  bool is_standalone() const;
};

// A Java properties file: '=', ':' or blank separators, '\' escapes and continued lines, '#' and '!'
// comments.
struct PropertyLine {
  std::string key;
  std::string value;
  int line = 0;
  int last_line = 0;            // that continues it
  bool lost_backslash = false;  // one that protects nothing, as in C:\data, is not part of the value
};
Result<std::vector<PropertyLine>> parse_properties(std::string_view text);
// What a properties file counts as lines, each with its end: \n, \r\n or \r.
std::vector<std::string_view> natural_lines(std::string_view text);

// `file` is only for messages, nothing is read: neither dynamicConfigFile (an ensemble of it stays empty) nor
// myid. `defines`: key=value options in order, without the -D.
Result<Config> parse_config(std::string_view text, const std::string& file,
                            const std::vector<std::string>& defines);

// It is a field of Config and no property.
bool has_field(std::string_view key);

// The options of a shell-like line: blanks separate, quotes and '\' protect.
std::vector<std::string> split_options(std::string_view line);

// The whole command line after the program's name, and the environment's SERVER_JVMFLAGS and JVMFLAGS, to
// which java.env and zookeeper-env.sh beside zoo.cfg may add, as they do for zkServer.sh. Their -D options
// count as if they came first, in this order; their other options are a JVM's and are ignored. The arguments:
// -Dkey=value..., then a zoo.cfg or PORT DATADIR [TICKTIME [MAXCNXNS]]. Reads the files, dynamicConfigFile
// and, in an ensemble, myid.
struct CommandLine {
  std::vector<std::string> arguments;
  std::string server_jvm_flags;
  std::string jvm_flags = {};
  // Returns the id that a data directory remembers. It applies if myid cannot be read. May be null.
  std::optional<int64_t> (*recorded_id)(const std::string& data_dir) = nullptr;
};
Result<Config> load_config(const CommandLine& command_line);

}  // namespace paddock::config
