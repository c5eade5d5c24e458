#include <cerrno>

#include "protocol/base/text.h"
#include "protocol/config/text_file.h"
#include "protocol/membership/membership_lines.h"
#include "server/config/config.h"
#include "server/config/defines.h"
#include "server/config/jvm_flags.h"
#include "server/config/nearest_key.h"
#include "server/config/repeated_keys.h"
#include "server/config/validate.h"

namespace paddock::config {
namespace {

struct Options {
  std::vector<Define> defines;
  std::vector<std::string> others;
};

Options separate(const std::vector<std::string>& words) {
  Options options;
  for (const std::string& word : words) {
    if (word.starts_with("-D")) {
      options.defines.push_back({word.substr(2), "-D option"});
    } else {
      options.others.push_back(word);
    }
  }
  return options;
}

// zoo.cfg.dynamic.100000003 -> version 0x100000003, as Java names these files.
int64_t version_of_file_name(const std::string& path) {
  const size_t dot = path.rfind('.');
  if (dot == std::string::npos) return 0;
  return parse_number(std::string_view(path).substr(dot + 1), 16).value_or(0);
}

Status read_dynamic_file(Config& config, const std::string& file, const std::string& path) {
  auto text = read_text(path);
  if (!text) return make_fault("{}: dynamicConfigFile: {}", file, text.fault().message);
  auto lines = parse_properties(*text);
  if (!lines) return make_fault("{}, {}", path, lines.fault().message);
  zab::MembershipLines ensemble;
  for (const PropertyLine& line : last_of_each(*lines, path, config.remarks)) {
    const std::string_view key = trim(line.key);
    if (!zab::MembershipLines::is_mine(key)) {
      return make_fault("{}:{}: {} is not allowed in a dynamic configuration{}", path, line.line, key,
                        suggestion_for(key));
    }
    if (auto added = ensemble.add(key, trim(line.value)); !added) {
      return make_fault("{}:{}: {}: {}", path, line.line, key, added.fault().message);
    }
  }
  auto membership = ensemble.finish();
  if (!membership) return make_fault("{}: {}", path, membership.fault().message);
  // Servers write this file. They must start, or nobody could remove the member.
  for (const auto& [id, member] : membership->members) {
    if (const Status usable = zab::check_server_id(id); !usable) {
      config.remarks.push_back(
          fmt::format("{}: {}. Remove it with reconfig -remove {}", path, usable.fault().message, id.value));
    }
  }
  config.membership = std::move(*membership);
  if (config.membership.version == 0) config.membership.version = version_of_file_name(path);
  return validate(config, file, false);
}

std::optional<int64_t> number_in_myid(std::string_view text) {
  return parse_number(text.substr(0, text.find_first_of("\r\n")));
}

// Needs no myid. One that says something else is that of a new member whose list is still the old one, or
// another server's.
void remark_on_myid_of_one(Config& config) {
  const std::string path = config.data_dir + "/myid";
  const auto text = read_text(path);
  const auto id = text ? number_in_myid(*text) : std::nullopt;
  if (!id || config.membership.members.contains(ServerId{*id})) return;
  config.remarks.push_back(
      fmt::format("{}: this is server {}, but the only server line is server.{}, so it runs standalone with "
                  "its own data. With standaloneEnabled=false it would not start",
                  path, *id, config.membership.members.begin()->first.value));
}

Status read_myid(Config& config, const CommandLine& command_line) {
  const std::string path = config.data_dir + "/myid";
  auto text = read_text(path);
  if (const auto id = !text && command_line.recorded_id ? command_line.recorded_id(config.data_dir) : std::nullopt) {
    config.remarks.push_back(
        fmt::format("{0}; using id {1}, with which this server last ran here. Write {1} to a new myid file",
                    text.fault().message, *id));
    text = std::to_string(*id);
  }
  if (!text && text.fault().error_number == EACCES) {
    return reword_fault(text.fault(), "{}; run this as the server's user, who must be allowed to read that file",
                        text.fault().message);
  }
  if (!text) {
    return make_fault("{}; in an ensemble this file must contain the N of this server's own server.N line",
                      text.fault().message);
  }
  const auto id = number_in_myid(*text);
  if (!id) {
    return make_fault("{}: '{}' is not a number without blanks", path,
                      text->substr(0, text->find_first_of("\r\n")));
  }
  if (const Status usable = zab::check_server_id(ServerId{*id}); !usable)
    return make_fault("{}: {}", path, usable.fault().message);
  if (!config.membership.members.contains(ServerId{*id})) {
    const auto line = config.property("paddock.ownServer");
    if (!line) return make_fault("{}: there is no server.{} line for myid {}", path, *id, *id);
    auto self = zab::parse_server_line(ServerId{*id}, *line);
    if (!self) return make_fault("paddock.ownServer: {}", self.fault().message);
    config.unlisted_self = std::move(*self);
  }
  if (config.flag("extendedTypesEnabled") && *id > 254) {
    return make_fault("{}: with extendedTypesEnabled, myid must be at most 254, but it is {}", path, *id);
  }
  config.server_id = *id;
  return ok_status();
}

Status take_address(const std::optional<zab::Address>& own, ServerId id, const std::string& file,
                    const char* key, int32_t& port, std::string& host) {
  if (!own) return ok_status();
  if (port >= 0 && port != own->port) {
    return make_fault("{}: {} is {}, but the line of server.{} specifies {}", file, key, port, id.value,
                      own->port);
  }
  port = own->port;
  if (host.empty() && own->host != "0.0.0.0") host = own->host;
  return ok_status();
}

// The client addresses of this server's own line count where zoo.cfg gives none.
Status take_client_addresses(Config& config, const std::string& file) {
  const auto own = config.is_standalone() ? config.membership.members.begin()
                                          : config.membership.members.find(ServerId{config.server_id});
  if (own == config.membership.members.end()) return ok_status();
  const auto& [id, member] = *own;
  auto taken =
      take_address(member.client, id, file, "clientPort", config.client_port, config.client_port_address);
  if (!taken) return taken;
  return take_address(member.secure_client, id, file, "secureClientPort", config.secure_client_port,
                      config.secure_client_port_address);
}

// Nobody starts, so the log will not have them.
Fault with_remarks(const Fault& fault, const Config& config) {
  std::string text = fault.message;
  for (const std::string& remark : config.remarks) text += "\n  " + remark;
  return reword_fault(fault, "{}", text);
}

Result<Config> load_file(const std::string& path, const std::vector<Define>& defines,
                         const CommandLine& command_line) {
  auto text = read_text(path);
  if (!text) return text.fault();
  auto config = parse_config_with(*text, path, defines);
  if (!config) return config;
  config->file = path;
  if (const auto dynamic = config->property("dynamicConfigFile")) {
    if (auto read = read_dynamic_file(*config, path, *dynamic); !read)
      return with_remarks(read.fault(), *config);
  }
  if (config->membership.members.empty()) return config;
  if (config->is_standalone()) {
    remark_on_myid_of_one(*config);
  } else if (auto read = read_myid(*config, command_line); !read) {
    return with_remarks(read.fault(), *config);
  }
  if (auto taken = take_client_addresses(*config, path); !taken) return taken.fault();
  return config;
}

// PORT DATADIR [TICKTIME [MAXCNXNS]], as if they stood in a file.
Result<Config> load_short_form(const std::vector<std::string>& words, const std::vector<Define>& defines) {
  static constexpr std::string_view kKeys[] = {"clientPort", "dataDir", "tickTime", "maxClientCnxns"};
  std::string text;
  for (size_t i = 0; i < words.size(); ++i) {
    if (i != 1) text += fmt::format("{}={}\n", kKeys[i], words[i]);
  }
  // The path is set behind the parser, which would take a '\' in it for an escape.
  auto parsed = parse_config_with(text + "dataDir=x\n", "command line", defines);
  if (!parsed) return parsed;
  parsed->data_dir = parsed->data_log_dir = words[1];
  return parsed;
}

}  // namespace

std::vector<std::string> split_options(std::string_view line) {
  std::vector<std::string> words;
  std::string word;
  bool inside = false;
  char quote = 0;
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote == 0 && (c == ' ' || c == '\t' || c == '\n' || c == '\r')) {
      if (inside) words.push_back(std::exchange(word, {}));
      inside = false;
      continue;
    }
    inside = true;
    if (c == '\\' && quote != '\'' && i + 1 < line.size()) {
      word += line[++i];
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    } else if (c == quote) {
      quote = 0;
    } else {
      word += c;
    }
  }
  if (inside) words.push_back(std::move(word));
  return words;
}

Result<Config> load_config(const CommandLine& command_line) {
  const Options own = separate(command_line.arguments);
  for (const std::string& word : own.others) {
    if (word == "--probe" || word == "--export" || word == "--etcd")
      return make_fault("{} must be the first argument", word);
    if (word.starts_with('-')) return make_fault("'{}' is not an option", word);
  }
  if (own.others.empty()) return make_fault("neither a zoo.cfg nor PORT DATADIR was given");
  if (own.others.size() > 4) return make_fault("too many arguments after PORT DATADIR TICKTIME MAXCNXNS");
  const bool has_file = own.others.size() == 1;
  std::vector<std::string> remarks;
  std::vector<Define> defines = jvm_defines(command_line, has_file ? own.others[0] : "", remarks);
  defines.insert(defines.end(), own.defines.begin(), own.defines.end());
  auto config = has_file ? load_file(own.others[0], defines, command_line) : load_short_form(own.others, defines);
  if (config) config->remarks.insert(config->remarks.begin(), remarks.begin(), remarks.end());
  return config;
}

}  // namespace paddock::config
