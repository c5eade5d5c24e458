#include "client/cli/parse.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <utility>

#include "client/cli/suggestion.h"
#include "client/connect_string.h"
#include "protocol/base/text.h"

namespace paddock::client::cli {
namespace {

// Older versions of zkCli took this flag as a last argument: "ls PATH true", "set PATH DATA 3".
constexpr std::pair<std::string_view, std::string_view> kOldEndings[] = {
    {"ls", "-w"}, {"get", "-w"}, {"stat", "-w"}, {"set", "-v"}, {"delete", "-v"}, {"setAcl", "-v"}};

// Apache's zkCli ignores surplus arguments of all its commands but addWatch. Paddock's `history` takes its
// own.
constexpr std::string_view kLenientCommands[] = {"addauth",
                                                 "close",
                                                 "config",
                                                 "connect",
                                                 "create",
                                                 "delete",
                                                 "deleteall",
                                                 "delquota",
                                                 "get",
                                                 "getAcl",
                                                 "getAllChildrenNumber",
                                                 "getEphemerals",
                                                 "listquota",
                                                 "ls",
                                                 "printwatches",
                                                 "quit",
                                                 "reconfig",
                                                 "redo",
                                                 "removewatches",
                                                 "set",
                                                 "setAcl",
                                                 "setquota",
                                                 "stat",
                                                 "sync",
                                                 "version",
                                                 "whoami"};

std::string flag_name(const std::string& word) {
  return word.substr(0, word.find('='));
}

bool has_digit_at(const std::string& word, size_t index) {
  return index < word.size() && std::isdigit(static_cast<unsigned char>(word[index])) != 0;
}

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

// `placeholders` is the usage text of a flag's value, or of a command's parameters.
bool takes_local_path(std::string_view placeholders) {
  const auto has = [&](std::string_view word) { return placeholders.find(word) != placeholders.npos; };
  return has("FILE") || has("DIR") || has("SNAPSHOT");
}

class Parser {
 public:
  Parser(std::vector<Word> words, bool has_options, bool is_lenient = false)
      : words_(std::move(words)), has_options_(has_options), is_lenient_(is_lenient) {}

  Invocation parse(const CommandTable& table) {
    if (has_options_) take_options(table);
    if (line_.options.has("--stop") && line_.options.has("--keep-going"))
      fail(Scope::global, "--stop and --keep-going exclude each other");
    if (at_end()) return line_;
    const std::string name = words_[next_++].text;
    line_.name = name;
    line_.command = find_command(table, name == "ls2" ? "ls" : name);
    if (name == "ls2") {
      line_.arguments.add("-s");
      line_.warnings.emplace_back("'ls2 PATH' is an old form of 'ls -s PATH'");
    }
    if (line_.options.has("--command"))
      fail(Scope::global,
           fmt::format("unexpected argument '{}' after -c; quote each command as one word, as in -c 'ls /'",
                       name));
    take_arguments();
    if (line_.command != nullptr) check_arguments();
    if (command().name == "init") check_init();
    return line_;
  }

  Result<Arguments> parse_only(const Command& bare) {
    line_.command = &bare;
    take_arguments();
    if (!line_.error.empty()) return Fault{line_.error};
    return line_.arguments;
  }

 private:
  enum class Scope { global, command };

  bool at_end() const { return next_ == words_.size(); }
  bool is_next(std::string_view text) const {
    return !at_end() && !words_[next_].quoted && words_[next_].text == text;
  }
  const Command& command() const { return line_.command != nullptr ? *line_.command : unknown_; }

  void fail(Scope scope, std::string message) {
    std::string& error = scope == Scope::global ? line_.option_error : line_.error;
    if (error.empty()) error = std::move(message);
  }

  void expand(Scope scope, std::string_view placeholders, std::string& value) {
    const Status expanded = takes_local_path(placeholders) ? expand_home(value) : ok_status();
    if (!expanded) fail(scope, expanded.fault().message);
  }

  const FlagSpec* find(Scope scope, std::string_view name) const {
    if (scope == Scope::global) return find_flag(global_options(), name);
    return line_.name && name == kDigestFlag.name ? &kDigestFlag : find_flag(command().flags, name);
  }

  void take_options(const CommandTable& table) {
    while (!at_end()) {
      const std::string& word = words_[next_].text;
      if (word.size() > 1 && word.starts_with('-')) {
        take_flag(Scope::global);
        continue;
      }
      // -c 'create /a' 'ls /' runs both commands.
      if (last_flag_ != "--command" || !find_command(table, word.substr(0, word.find_first_of(" \t\n"))))
        return;
      line_.options.add("--command", words_[next_++].text);
    }
  }

  // Commands inherit no short option except -o: a stray -r must not mean --read-only.
  bool is_inherited(const std::string& word) const {
    if (!has_options_ || (word != "-o" && !word.starts_with("--"))) return false;
    const FlagSpec* option = find(Scope::global, flag_name(word));
    return option != nullptr && option->is(kInherited) && !find(Scope::command, flag_name(word));
  }

  void take_arguments() {
    while (!at_end() && !is_next("--")) {
      if (is_inherited(words_[next_].text)) {
        take_flag(Scope::global);
        continue;
      }
      size_t first = next_;
      take_argument();
      while (first < next_) own_words_.push_back(words_[first++].text);
    }
    if (at_end()) return;
    if (command().child != Child::none) line_.arguments.child.emplace();
    for (size_t i = command().verbatim ? next_ : next_ + 1; i < words_.size(); ++i) {
      line_.arguments.child ? line_.arguments.child->push_back(words_[i].text)
                            : line_.arguments.words().push_back(words_[i]);
    }
    while (!at_end()) own_words_.push_back(words_[next_++].text);
  }

  void take_argument() {
    const Word& word = words_[next_];
    const bool is_flag =
        !word.quoted && word.text.size() > 1 && word.text[0] == '-' && !has_digit_at(word.text, 1);
    if (command().subcommands != nullptr) return take_subcommand();
    const bool has_joined_help =
        is_flag && command().is_program && (word.text[1] == 'h' || flag_name(word.text) == "--help");
    if (line_.name && (is_next("-h") || is_next("--help") || has_joined_help)) {
      line_.wants_help = true;
      ++next_;
    } else if (is_flag && (!command().verbatim || find(Scope::command, flag_name(word.text)))) {
      take_flag(Scope::command);
    } else {
      line_.arguments.words().push_back(words_[next_++]);
    }
  }

  void take_subcommand() {
    const std::string& word = words_[next_++].text;
    if (!own_words_.empty()) return;
    line_.wants_help = word == "-h" || word == "--help";
    const auto names = subcommand_names(command());
    const auto index = static_cast<size_t>(std::find(names.begin(), names.end(), word) - names.begin());
    if (index == names.size())
      return fail(Scope::command,
                  fmt::format("unknown subcommand '{}'{}", word, did_you_mean(closest_names(word, names))));
    line_.command = &command().subcommands->at(index);
  }

  void take_flag(Scope scope) {
    const std::string& word = words_[next_++].text;
    const std::string name = flag_name(word);
    // The programs split only long flags at '=', and only before a value.
    const bool is_program = scope == Scope::command && command().is_program;
    const bool is_bare = word == name || (is_program && word == name + '=');
    if (const FlagSpec* flag = find(scope, is_program && name.size() == 2 ? word : name))
      return is_bare ? take_value(scope, *flag, name) : assign(scope, *flag, word.substr(name.size() + 1));
    // -sasl is not "-s asl", and -tls is not "-t ls". But -t5s is not a misspelled --tls.
    const bool is_long = scope == Scope::global
                             ? !has_digit_at(word, 2) && !suggest_flag(global_options(), name).empty()
                             : find(Scope::global, '-' + name) || find(scope, '-' + name);
    for (size_t i = 1; i < word.size(); ++i) {
      const std::string letter{'-', word[i]};
      const FlagSpec* flag = is_long ? nullptr : find(scope, letter);
      if (flag == nullptr) return fail(scope, unknown_flag(scope, name));
      if (!flag->value.empty() && i + 1 < word.size()) return add(scope, *flag, word.substr(i + 1));
      take_value(scope, *flag, letter);
    }
  }

  std::string unknown_flag(Scope scope, const std::string& name) const {
    const std::string about_options = suggest_flag(global_options(), name);
    if (scope == Scope::global)
      return "unknown option " + name +
             (about_options.empty() ? "; 'paddock --help' lists the options" : about_options);
    const std::string hint = suggest_flag(command().flags, name);
    const bool is_exact = name.starts_with("--") || name == "-s" || name == "-o";
    if (const FlagSpec* option = find(Scope::global, is_exact ? name : '-' + name))
      return fmt::format("unknown flag {}; the option {} of paddock must come before the command", name,
                         option->name);
    return "unknown flag " + name + (hint.empty() ? about_options : hint);
  }

  // "-se" or "-n3". Other words, such as the pattern "-draft*", are more likely values.
  bool is_joined_flags(Scope scope, const std::string& word) const {
    size_t end = 1;
    while (end < word.size() && find(scope, std::string{'-', word[end]}) != nullptr) ++end;
    return word.starts_with('-') && end > 1 && (end == word.size() || has_digit_at(word, end));
  }

  // After the command, an option of paddock counts even if it is misplaced there.
  bool is_known_flag(Scope scope, const std::string& word) const {
    const std::string name = flag_name(word);
    const bool may_be_global = name.starts_with("--") || name == "-o" || name == "-h";
    return find(scope, name) != nullptr || (may_be_global && find(Scope::global, name) != nullptr) ||
           is_joined_flags(scope, word);
  }

  // An unset variable must not make the next flag a value.
  bool is_value_next(Scope scope, const FlagSpec& flag) const {
    if (at_end() || is_next("--")) return false;
    const auto& [text, quoted] = words_[next_];
    if (quoted) return true;
    return &flag == &kDigestFlag ? !text.starts_with('-') : !is_known_flag(scope, text);
  }

  void take_value(Scope scope, const FlagSpec& flag, std::string_view spelling) {
    if (flag.value.empty()) return add(scope, flag, "");
    if (is_value_next(scope, flag)) return add(scope, flag, words_[next_++].text);
    if (at_end()) line_.awaited = &flag;
    // The next word is not repeated, because it may be --digest=USER:PASSWORD.
    const std::string advice =
        at_end() || is_next("--")
            ? ""
            : fmt::format("; write {}={} if the value looks like an option", flag.name, flag.value);
    fail(scope, fmt::format("{0} needs a value: {0} {1}{2}", spelling, flag.value, advice));
  }

  void assign(Scope scope, const FlagSpec& flag, const std::string& value) {
    if (!flag.value.empty()) return add(scope, flag, value);
    const std::optional<bool> is_on = parse_switch(value);
    if (!is_on || (scope == Scope::command && !command().is_program))
      return fail(scope, fmt::format("{} takes no value", flag.name));
    if (*is_on) return add(scope, flag, "");
    if (scope == Scope::global) line_.options.switched_off.insert(flag.name);
  }

  void add(Scope scope, const FlagSpec& flag, std::string value) {
    expand(scope, flag.value, value);
    Arguments& given = scope == Scope::global ? line_.options : line_.arguments;
    if (!flag.value.empty() && !flag.is(kRepeated)) {
      // `--ca "$UNSET"` must not connect without TLS.
      if (scope == Scope::global && value.empty())
        fail(scope, fmt::format("the value of {} is empty", flag.name));
      if (scope == Scope::command && given.has(flag.name))
        fail(scope, fmt::format("{} is given twice", flag.name));
      if (given.text(flag.name, value) != value)
        fail(scope, fmt::format("{} is given twice with different values", flag.name));
    }
    given.add(flag.name, std::move(value));
    last_flag_ = flag.name;
  }

  void check_arguments() {
    for (Word& word : line_.arguments.words()) expand(Scope::command, command().parameters, word.text);
    const Arguments& given = line_.arguments;
    const std::string advice =
        command().count_advice.empty() ? "" : "; " + std::string(command().count_advice);
    const bool lacks_child = given.child ? given.child->empty() : command().child == Child::required;
    // An old ending still applies if further words follow it: it may be the version that guards a write.
    if (given.count() > command().most) {
      std::vector<Word> surplus;
      take_surplus(command().most + 1, surplus);
      take_old_ending();
      take_surplus(command().most, surplus);
      if (!surplus.empty()) warn_about(surplus);
    }
    if (given.count() < command().least) fail(Scope::command, "too few arguments");
    if (lacks_child) fail(Scope::command, "put the command after --");
    if (given.count() > command().most) fail(Scope::command, "too many arguments" + advice);
    for (const FlagSpec& flag : command().flags) {
      if (flag.is(kRequired) && !given.has(flag.name))
        fail(Scope::command, fmt::format("{} is required", flag.name));
    }
    if (command().subcommands != nullptr) fail(Scope::command, "the subcommand is missing");
    if (line_.wants_help) line_.error.clear();
    if (!command().needs_session || line_.options.has("--help") || line_.options.has("--version")) return;
    // A script must notice that `set /a "$VALUE"` did nothing when the value is -h.
    const auto is_data = [](const std::string& word) { return !word.starts_with('-'); };
    if (line_.wants_help && !command().only_reads && std::ranges::any_of(own_words_, is_data))
      line_.error = "not run because of -h or --help; put -- before such data";
    // Apache's zkCli has no option -s, so `create /a -s host:80` is unambiguous there.
    if (has_options_ && !line_.options.has("--zkcli")) check_server_placement();
  }

  // Moves the arguments after the first `most` to the front of `surplus`, if zkCli would ignore them.
  void take_surplus(size_t most, std::vector<Word>& surplus) {
    std::vector<Word>& given = line_.arguments.words();
    if (!(is_lenient_ || is_lenient(line_.options)) || given.size() <= most ||
        std::ranges::count(kLenientCommands, command().name) == 0)
      return;
    surplus.insert(surplus.begin(), given.begin() + static_cast<ptrdiff_t>(most), given.end());
    given.resize(most);
  }

  void warn_about(const std::vector<Word>& surplus) {
    std::string shown;
    // They may be the rest of a password that contains spaces.
    if (command().name != "addauth") {
      for (const Word& word : surplus) shown += fmt::format(" '{}'", word.text);
    }
    line_.warnings.push_back(
        fmt::format("warning: {} ignores the surplus argument{}{}, as Apache's zkCli does", command().name,
                    surplus.size() == 1 ? "" : "s", shown));
  }

  void take_old_ending() {
    Arguments& given = line_.arguments;
    const std::string last = given.words().back().text;
    for (const auto& [name, flag] : kOldEndings) {
      if (name != command().name || given.count() != command().most + 1 || !line_.error.empty()) continue;
      // Data without quotes, or a second path, is a mistake.
      const bool is_version = flag == "-v";
      if (is_version ? given.has(flag) || !parse_number(last, "") : last.starts_with('/')) return;
      given.words().pop_back();
      given.add(flag, is_version ? last : "");
      line_.warnings.push_back(fmt::format("'{0} {1} {2}' is an old form of '{0} {3}{4} {1}'", name,
                                           command().parameters, last, flag, is_version ? " " + last : ""));
    }
  }

  // Two mistakes that only the parser can see.
  void check_init() {
    // These options are for connections, which init does not open. It warns about them.
    for (const char* const option : {"--ca", "--cert", "--key"}) {
      if (line_.options.has(option)) line_.arguments.add(option);
      line_.options.remove(option);
    }
    if (!line_.error.empty() || line_.arguments.count() < 2) return;
    for (size_t i = 1; i < own_words_.size(); ++i) {
      const std::string& word = own_words_[i];
      const bool is_joined =
          own_words_[i - 1].starts_with("--") && own_words_[i - 1].find('=') != std::string::npos;
      const std::string flag = is_joined ? flag_name(own_words_[i - 1]) : i > 1 ? own_words_[i - 2] : "";
      if ((flag != "--client" && flag != "--admin") || word.starts_with('-') ||
          word == line_.arguments.at(0) || line_.arguments.has("--renew"))
        continue;
      line_.warnings.push_back(fmt::format(
          "{0} counts as a server, because {1} takes its names with commas. If that is wrong, "
          "skip the commands, and undo this with --remove {0}, or delete the directory if it is new",
          word, flag));
    }
  }

  // `create /a -s host:2181` would create a sequential node on the default server.
  void check_server_placement() {
    for (size_t i = 1; i < own_words_.size() && own_words_[i - 1] != "--"; ++i) {
      if (own_words_[i - 1] != "-s") continue;
      if (!looks_like_servers(own_words_[i]) && !is_stray_host(command(), own_words_, i)) continue;
      fail(Scope::global,
           fmt::format("{0}: '-s {1}' after the command does not select a server. Write 'paddock -s {1} {0} "
                       "...' to use that server, or '-s -- {1}' if it is an argument of {0}",
                       command().name, own_words_[i]));
    }
  }

  const std::vector<Word> words_;
  const bool has_options_;
  const bool is_lenient_;
  const Command unknown_{.name = "", .summary = ""};
  size_t next_ = 0;
  std::string_view last_flag_;
  std::vector<std::string> own_words_;  // after the command's name, without inherited options
  Invocation line_;
};

}  // namespace

Invocation parse_command_line(const CommandTable& table, const std::vector<std::string>& arguments) {
  std::vector<Word> words;
  words.reserve(arguments.size());
  for (const std::string& text : arguments) words.push_back({text});
  return Parser(std::move(words), true).parse(table);
}

Invocation parse_line(const CommandTable& table, const std::vector<Word>& words, bool is_lenient) {
  return Parser(words, false, is_lenient).parse(table);
}

bool is_lenient(const Arguments& options) {
  return options.has("--zkcli") && !options.has("--stop");
}

Result<Arguments> parse_flags(const std::vector<FlagSpec>& flags, const std::vector<Word>& words) {
  const Command bare{.name = "", .summary = "", .flags = flags};
  return Parser(words, false).parse_only(bare);
}

Status expand_home(std::string& path) {
  if (path != "~" && !path.starts_with("~/")) return ok_status();
  const char* const home = std::getenv("HOME");
  if (home == nullptr || *home == '\0')
    return make_fault("cannot expand {}, because HOME is not set. Write the whole path", path);
  path.replace(0, 1, home);
  return ok_status();
}

std::optional<bool> parse_switch(std::string_view text) {
  const std::string word = to_lower(text);
  if (word == "true" || word == "yes" || word == "on" || word == "1") return true;
  if (word == "false" || word == "no" || word == "off" || word == "0") return false;
  return std::nullopt;
}

}  // namespace paddock::client::cli
