#include "server/main/commands/dev_command.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <set>
#include <utility>
#include <vector>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"
#include "protocol/config/durable_files.h"
#include "protocol/config/text_file.h"
#include "server/config/jvm_flags.h"

namespace paddock {
namespace {

struct DevDirectory {
  std::string path;
  pid_t cleaner = -1;
  int pipe = -1;  // a byte dismisses the cleaner; at the end of the stream, it removes the directory
};

DevDirectory dev_directory;

bool remove_dev_files() {
  std::error_code error;
  std::filesystem::remove_all(dev_directory.path, error);
  return !error;
}

// Keeps all signals blocked, and leaves the process group, which may be killed as a whole.
[[noreturn]] void run_dev_cleaner(int pipe) {
  setsid();
  char dismissed = 0;
  if (read(pipe, &dismissed, 1) == 0) remove_dev_files();
  std::_Exit(0);
}

Status create_dev_directory() {
  const char* const variable = std::getenv("TMPDIR");
  const std::string parent = variable != nullptr && *variable != '\0' ? variable : "/tmp";
  std::string path = parent + "/paddock-dev-XXXXXX";
  if (mkdtemp(path.data()) == nullptr)
    return make_fault("cannot create a directory in {}: {}; set TMPDIR", parent, std::strerror(errno));
  dev_directory.path = path.starts_with('/') ? path : "./" + path;
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) == 0) dev_directory.cleaner = fork();
  if (dev_directory.cleaner < 0) return make_fault("cannot start a process: {}", std::strerror(errno));
  if (dev_directory.cleaner == 0) {
    close(ends[1]);
    run_dev_cleaner(ends[0]);
  }
  close(ends[0]);
  dev_directory.pipe = ends[1];
  return ok_status();
}

// A signal between mkdtemp() and fork() would leave the directory behind.
Status create_dev_directory_without_signals() {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  sigprocmask(SIG_BLOCK, &all, &before);
  Status created = create_dev_directory();
  sigprocmask(SIG_SETMASK, &before, nullptr);
  return created;
}

std::string dev_key_of(const std::string& option) {
  constexpr std::string_view kPrefix = "zookeeper.";
  std::string key = option.substr(0, option.find('='));
  if (key.starts_with(kPrefix)) key.erase(0, kPrefix.size());
  return key;
}

Status check_dev_key(std::string_view key, const std::string& source) {
  if (key != "dataDir" && key != "dataLogDir" && key != "dynamicConfigFile" && !key.starts_with("server."))
    return ok_status();
  return make_fault(
      "{}: {} is not allowed with --dev, which runs a single server and deletes its data at exit; remove the "
      "setting, or start without --dev",
      source, key);
}

// The user's text, followed by the defaults for the keys that it lacks. dataDir is still missing.
Result<std::string> dev_configuration(std::string text, const std::string& file,
                                      const std::vector<config::Define>& defines) {
  std::set<std::string, std::less<>> keys;
  const auto lines = config::parse_properties(text);
  if (!lines) return make_fault("{}, {}", file, lines.fault().message);
  for (const config::PropertyLine& line : *lines) {
    const Status allowed = check_dev_key(trim(line.key), fmt::format("{}:{}", file, line.line));
    if (!allowed) return allowed.fault();
    keys.emplace(trim(line.key));
  }
  for (const config::Define& define : defines) {
    const std::string key = dev_key_of(define.option);
    if (const Status allowed = check_dev_key(key, define.source); !allowed) return allowed.fault();
    if (!config::has_field(key)) keys.insert(key);
  }
  text += "\n\n";  // the last line may end with a backslash
  const auto by_default = [&](config::KeyName key, std::string_view value) {
    if (!keys.contains(key.name)) text += fmt::format("{}={}\n", key.name, value);
  };
  by_default("clientPort", "2181");
  by_default("clientPortAddress", "127.0.0.1");
  if (keys.contains("secureClientPort")) by_default("secureClientPortAddress", "127.0.0.1");
  if (keys.contains("metricsProvider.className")) by_default("metricsProvider.httpHost", "127.0.0.1");
  by_default("admin.serverPort", "0");
  by_default("tickTime", "2000");
  by_default("maxClientCnxns", "0");
  by_default("4lw.commands.whitelist", "*");
  by_default("preAllocSize", "1024");
  by_default("paddock.log.level", "warning");
  // Errors should name the user's file, and not its copy.
  const auto parsed = config::parse_config_with(text + "dataDir=unused\n", file, defines);
  if (!parsed) return parsed.fault();
  return text;
}

std::string dev_data_dir_line() {
  std::string line = "dataDir=";
  for (const char c : dev_directory.path) {
    const bool is_special = c == '\\' || c == '\n' || c == '\r';
    line += is_special ? fmt::format("\\u{:04x}", static_cast<int>(c)) : std::string(1, c);
  }
  return line + "\n";
}

}  // namespace

Result<config::CommandLine> prepare_dev_start(const config::CommandLine& given) {
  std::vector<config::Define> own_defines;
  std::string own_lines;  // -D options for keys that the server reads only from a file
  std::vector<std::string> words;
  for (const std::string& word : given.arguments) {
    if (word.starts_with("-D") && config::has_field(dev_key_of(word.substr(2)))) {
      const std::string key = dev_key_of(word.substr(2));
      if (const Status allowed = check_dev_key(key, "-D option"); !allowed) return allowed.fault();
      own_lines += "\n\n" + word.substr(word.find(key));
    } else if (word.starts_with("-D")) {
      own_defines.push_back({word.substr(2), "-D option"});
    } else if (word.starts_with('-')) {
      return make_fault("'{}' is not an option of --dev, which takes -D options and a PORT or ZOO_CFG", word);
    } else {
      words.push_back(word);
    }
  }
  if (words.size() > 1)
    return make_fault("--dev takes one PORT or ZOO_CFG, and no dataDir; to keep the data, omit --dev");
  const bool has_file = !words.empty() && !parse_number(words[0]);
  Result<std::string> text = words.empty() ? std::string() : "clientPort=" + words[0];
  if (has_file) text = config::read_text(words[0]);
  if (!text) return text.fault();
  std::vector<std::string> remarks;
  std::vector<config::Define> defines = config::jvm_defines(given, has_file ? words[0] : "", remarks);
  defines.insert(defines.end(), own_defines.begin(), own_defines.end());
  text = dev_configuration(*text + own_lines, has_file ? words[0] : "command line", defines);
  if (!text) return text.fault();

  if (const Status created = create_dev_directory_without_signals(); !created) return created.fault();
  const std::string file = dev_directory.path + "/zoo.cfg";
  if (const Status written = durable_files::replace(file, *text + dev_data_dir_line()); !written)
    return written.fault();
  config::CommandLine start{{file}, ""};
  for (const config::Define& define : defines) start.arguments.push_back("-D" + define.option);
  return start;
}

std::string dev_announcement(const Settings& settings, uint16_t client_port, uint16_t admin_port) {
  const auto address = [](const std::string& host, uint16_t port) {
    return join_host_port(is_wildcard_host(host) ? "127.0.0.1" : host, port);
  };
  std::string text = fmt::format("address: {}\n", address(settings.clients.address, client_port));
  if (admin_port != 0 && settings.admin.console) {
    text += fmt::format("console: {}://{}/\n", settings.admin.commands->plain ? "http" : "https",
                        address(settings.admin.commands->address, admin_port));
  }
  return text + fmt::format("data: {} (removed at exit)\n", dev_directory.path);
}

void remove_dev_directory() {
  // If another thread is still creating files, the cleaner finishes the job.
  if (dev_directory.path.empty() || !remove_dev_files()) return;
  if (write(dev_directory.pipe, "x", 1) == 1) waitpid(dev_directory.cleaner, nullptr, 0);
}

}  // namespace paddock
