#include "client/shell/input/global_options.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "client/connect_string.h"
#include "client/shell/command.h"
#include "client/shell/input/suggestion.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

constexpr GlobalOption security_option(std::string_view name, std::string_view value, std::string_view help) {
  return {name, "", value, help, name == "--client-configuration", true};
}

constexpr auto kGlobalOptions = std::to_array<GlobalOption>({
    {"--server", "-s", "SERVERS",
     "servers to connect to, as HOST:PORT[,HOST:PORT...][/CHROOT] (default: $PADDOCK_SERVER, or "
     "127.0.0.1:2181)",
     true},
    {"--output", "-o", "FORMAT",
     "plain, json or table (default: $PADDOCK_OUTPUT, or plain); may also follow the command"},
    {"--command", "-c", "LINES", "run these commands, one per line; may be repeated"},
    {"--stop", "", "", "stop a script at its first failed command"},
    {"--connect-timeout", "-t", "SECONDS", "how long to try to reach a server (default: 10)"},
    {"--timeout", "", "MS", "session timeout (default: 30000)", true},
    {"--read-only", "-r", "", "also connect to a read-only server that has lost its quorum"},
    {"--max-data", "", "BYTES", "largest node data to read from a file or a script (default: 67108864)"},
    security_option("--tls", "", "connect with TLS, to the server's secureClientPort"),
    security_option("--ca", "FILE",
                    "trusted CA certificates in PEM, PKCS12 or JKS format (default: the system's); implies "
                    "--tls"),
    security_option("--cert", "FILE",
                    "client key and certificate in PEM, PKCS12 or JKS format; implies --tls"),
    security_option("--any-host", "", "do not verify the host name in the server's certificate"),
    security_option("--digest", "USER",
                    "log in with the digest scheme and the password in $PADDOCK_PASSWORD"),
    security_option("--sasl", "USER", "log in with SASL DIGEST-MD5 and the password in $PADDOCK_PASSWORD"),
    security_option("--kerberos", "", "log in with SASL GSSAPI and the tickets from kinit"),
    security_option("--keytab", "FILE", "log in with SASL GSSAPI and this keytab; needs --principal"),
    security_option("--principal", "NAME", "Kerberos principal to use from the keytab"),
    security_option("--service", "NAME",
                    "Kerberos service of the servers, as SERVICE or SERVICE/HOST (default: zookeeper)"),
    security_option("--jaas", "FILE", "log in as the Client section of this JAAS file specifies"),
    security_option("--client-configuration", "FILE",
                    "read TLS and SASL settings from a properties file of ZooKeeper's Java client"),
    {"--zkcli", "", "", "accept only the paths that Apache ZooKeeper accepts; zkCli.sh sets this option"},
    {"--waitforconnection", "", "", "accepted for compatibility with zkCli; paddock always waits", true},
    {"--version", "", "", "print the version and exit"},
    {"--help", "-h", "", "print this help and exit"},
});

std::vector<std::string_view> options_close_to(std::string_view word) {
  std::vector<std::string_view> names;
  names.reserve(kGlobalOptions.size());
  for (const GlobalOption& option : kGlobalOptions) names.push_back(option.name);
  return closest_names(word, names);
}

Fault unknown_option(std::string_view word) {
  const std::string hint = did_you_mean(options_close_to(word));
  return make_fault("unknown option {}{}", word,
                    hint.empty() ? "; 'paddock --help' lists the options" : hint);
}

class InvocationParser {
 public:
  explicit InvocationParser(const std::vector<std::string>& arguments) : arguments_(arguments) {}

  Result<Invocation> parse() {
    while (!at_end() && (is_option(peek()) || is_further_script(peek()))) {
      const Status taken =
          is_option(peek()) ? take_option() : add(*invocation_.options.back().option, next());
      if (!taken) return taken.fault();
    }
    if (const Status taken = take_command(); !taken) return taken.fault();
    if (invocation_.has("--command") && !invocation_.command.empty()) {
      return make_fault("unexpected argument '{}' after -c; quote each command as one word, as in -c 'ls /'",
                        invocation_.command.front());
    }
    return std::move(invocation_);
  }

 private:
  bool at_end() const { return position_ == arguments_.size(); }
  const std::string& peek() const { return arguments_[position_]; }
  const std::string& next() { return arguments_[position_++]; }
  static bool is_option(std::string_view word) { return word.size() > 1 && word.starts_with('-'); }

  // -c 'create /a' 'ls /' runs both commands.
  bool is_further_script(std::string_view word) const {
    if (invocation_.options.empty() || invocation_.options.back().option->name != "--command") return false;
    return find_command(word.substr(0, word.find_first_of(" \t\n"))) != nullptr;
  }

  Status take_option() {
    const std::string& word = next();
    const size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    if (const GlobalOption* option = find_global_option(name)) {
      return equals == std::string::npos ? take_value(*option, name)
                                         : add_assigned(*option, word.substr(equals + 1));
    }
    // Without this check, -sasl would be read as "-s asl" and -ca as "-c a". But -t5s is not --tls.
    const bool has_number = word.size() > 2 && std::isdigit(static_cast<unsigned char>(word[2])) != 0;
    if (word.starts_with("--") || (!has_number && !options_close_to(name).empty()))
      return unknown_option(name);
    for (size_t i = 1; i < word.size(); ++i) {
      const GlobalOption* option = find_global_option(std::string{'-', word[i]});
      if (option == nullptr) return unknown_option(name);
      if (!option->value.empty() && i + 1 < word.size()) return add(*option, word.substr(i + 1));
      if (Status taken = take_value(*option, option->letter); !taken) return taken;
    }
    return ok_status();
  }

  Status take_value(const GlobalOption& option, std::string_view spelling) {
    if (option.value.empty()) return add(option, "");
    if (at_end() || find_global_option(peek().substr(0, peek().find('='))) != nullptr) {
      return make_fault("{0} needs a value: {0} {1}", spelling, option.value);
    }
    return add(option, next());
  }

  Status add_assigned(const GlobalOption& option, const std::string& value) {
    if (!option.value.empty()) return add(option, value);
    const std::string answer = to_lower(value);
    if (answer == "true" || answer == "yes" || answer == "on" || answer == "1") return add(option, "");
    if (answer == "false" || answer == "no" || answer == "off" || answer == "0") return ok_status();
    return make_fault("{} takes no value", option.name);
  }

  Status add(const GlobalOption& option, const std::string& value) {
    if (!option.value.empty() && option.name != "--command") {
      // `--ca "$UNSET"` must not connect without TLS.
      if (value.empty()) return make_fault("the value of {} is empty", option.name);
      if (invocation_.has(option.name) && invocation_.text(option.name) != value) {
        return make_fault("{} is given twice with different values", option.name);
      }
    }
    invocation_.options.push_back({&option, value});
    return ok_status();
  }

  // Messages recommend these options, and users then append them to the command that failed. Shell and the
  // programs read --digest themselves, because it also works at the prompt.
  static bool may_follow(const Command* command, const std::string& word) {
    const std::string name = word.starts_with("--") ? word.substr(0, word.find('=')) : word;
    if (command != nullptr && find_flag(command->flags, name) != nullptr) return false;
    if (name == "-o" || name == "--output" || name == "--read-only") return true;
    const GlobalOption* option = find_global_option(name);
    return option != nullptr && option->security && option->name == name && name != "--digest";
  }

  Status take_command() {
    const Command* command = at_end() ? nullptr : find_command(peek());
    std::vector<std::string>& words = invocation_.command;
    while (!at_end() && peek() != "--") {
      const FlagSpec* own = command == nullptr ? nullptr : find_flag(command->flags, peek());
      if (may_follow(command, peek())) {
        if (Status taken = take_option(); !taken) return taken;
        continue;
      }
      words.push_back(next());
      if (own != nullptr && !own->value.empty() && !at_end()) words.push_back(next());
    }
    while (!at_end()) words.push_back(next());
    return ok_status();
  }

  const std::vector<std::string>& arguments_;
  size_t position_ = 0;
  Invocation invocation_;
};

// A word with a port, a list of hosts, an IPv4 address or "localhost".
bool looks_like_servers(const std::string& word) {
  const std::string hosts = word.substr(0, word.find('/'));
  const bool has_only_host_characters = std::all_of(hosts.begin(), hosts.end(), [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view(".-_:,[]").find(static_cast<char>(c)) != std::string_view::npos;
  });
  if (!has_only_host_characters || !parse_connect_string(hosts.starts_with(':') ? "h" + word : word))
    return false;
  const bool is_ipv4 = std::count(hosts.begin(), hosts.end(), '.') == 3 &&
                       hosts.find_first_not_of("0123456789.") == std::string::npos;
  return is_ipv4 || hosts == "localhost" || hosts.find(':') != std::string::npos;
}

// A bare host name is recognized by its position: before the path, or where the command takes no argument.
bool is_stray_host(const Command& command, const std::vector<std::string>& words, size_t index) {
  const std::string& word = words[index];
  if (word.empty() || std::isalpha(static_cast<unsigned char>(word.front())) == 0) return false;
  const auto is_path = [](const std::string& other) { return other.starts_with('/'); };
  const auto here = words.begin() + static_cast<ptrdiff_t>(index);
  if (std::none_of(words.begin(), here, is_path)) return std::any_of(here, words.end(), is_path);
  return command.most == 1 && word != "true" && word != "false" && word != "watch";
}

}  // namespace

std::span<const GlobalOption> global_options() {
  return kGlobalOptions;
}

const GlobalOption* find_global_option(std::string_view word) {
  for (const GlobalOption& option : kGlobalOptions) {
    const bool is_letter = !option.letter.empty() && word == option.letter;
    if (word == option.name || is_letter || (option.zkcli_spelling && word == option.name.substr(1))) {
      return &option;
    }
  }
  return nullptr;
}

bool Invocation::has(std::string_view name) const {
  return std::any_of(options.begin(), options.end(),
                     [&](const GivenOption& given) { return given.option->name == name; });
}

std::string Invocation::text(std::string_view name) const {
  const std::vector<std::string> values = all(name);
  return values.empty() ? std::string() : values.back();
}

std::vector<std::string> Invocation::all(std::string_view name) const {
  std::vector<std::string> values;
  for (const GivenOption& given : options) {
    if (given.option->name == name) values.push_back(given.value);
  }
  return values;
}

Result<Invocation> split_invocation(const std::vector<std::string>& arguments) {
  return InvocationParser(arguments).parse();
}

Status check_server_option_placement(const std::vector<std::string>& command) {
  if (command.empty()) return ok_status();
  const Command* known = find_command(command.front() == "ls2" ? "ls" : command.front());
  if (known == nullptr || !known->needs_session) return ok_status();
  for (size_t i = 1; i + 1 < command.size() && command[i] != "--"; ++i) {
    if (command[i] != "-s") continue;
    if (!looks_like_servers(command[i + 1]) && !is_stray_host(*known, command, i + 1)) continue;
    return make_fault(
        "{0}: '-s {1}' after the command does not select a server. Write 'paddock -s {1} {0} ...' to use "
        "that "
        "server, or '-s -- {1}' if it is an argument of {0}",
        command.front(), command[i + 1]);
  }
  return ok_status();
}

}  // namespace paddock::client::shell
