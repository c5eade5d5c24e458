#include "server/config/java_env.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "server/config/config.h"

namespace paddock::config {
namespace {

// Stands for what only a shell could tell.
constexpr char kUnknown = '\x01';
// Of all values that a script reads. Without it, forty lines of A=$A$A would fill the memory.
constexpr size_t kMaxExpandedBytes = 16 << 20;

// The name with which `text` begins, or nothing.
std::string_view leading_name(std::string_view text) {
  const auto fits = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c >= '0' && c <= '9');
  };
  if (text.empty() || (text[0] >= '0' && text[0] <= '9')) return {};
  return {text.begin(), std::find_if_not(text.begin(), text.end(), fits)};
}

bool is_name(std::string_view text) {
  return !text.empty() && leading_name(text).size() == text.size();
}

// Cuts a script into commands of words, with quotes removed and variables put in.
class Commands {
 public:
  struct Command {
    std::vector<std::string> words;
    int line = 0;
    bool depends = false;  // on the command before it: behind && or ||
  };

  Commands(std::string_view text, const ShellVariables& variables) : rest_(text), variables_(variables) {}

  // Variables are as they are now. Without words: the script is over.
  Command next() {
    Command command;
    while (!rest_.empty() && (command.words.empty() || !at_end_)) {
      at_end_ = false;
      skip_blanks();
      if (rest_.empty() || at_end_) continue;
      if (command.words.empty()) {
        command.line = line_;
        command.depends = depends_;
      }
      command.words.push_back(word());
    }
    at_end_ = false;
    return command;
  }

  // The value is unknown once the script has read too much.
  std::string value_of(const std::string& name) {
    if (has_read_too_much()) return std::string(1, kUnknown);
    std::string value = variables_.get(name);
    expanded_bytes_ += value.size();
    return value;
  }
  bool has_read_too_much() const { return expanded_bytes_ > kMaxExpandedBytes; }

 private:
  char take() {
    const char c = rest_.front();
    rest_.remove_prefix(1);
    line_ += c == '\n';
    return c;
  }

  void skip_blanks() {
    while (!rest_.empty()) {
      if (rest_.starts_with("\\\n") || rest_.starts_with("\\\r\n")) {
        take();
      } else if (rest_.front() == '#') {
        while (!rest_.empty() && rest_.front() != '\n') take();
        if (rest_.empty()) return;
      } else if (rest_.front() == '\n' || rest_.front() == ';' || rest_.front() == '&' ||
                 rest_.front() == '|') {
        depends_ = rest_.starts_with("&&") || rest_.starts_with("||");
        if (depends_) take();
        take();
        at_end_ = true;
        return;
      } else if (rest_.front() != ' ' && rest_.front() != '\t' && rest_.front() != '\r') {
        return;
      }
      take();
    }
  }

  std::string word() {
    std::string word;
    char quote = 0;
    while (!rest_.empty()) {
      const char c = rest_.front();
      if (quote == 0 && std::string_view(" \t\r\n;&|").find(c) != std::string_view::npos) break;
      take();
      if (quote != '\'' && c == '\\' && !rest_.empty()) {
        add_escaped(word, quote);
      } else if (quote != '\'' && (c == '$' || c == '`')) {
        word += c == '$' ? expanded() : unknown_until('`', 0);
      } else if (quote == 0 && (c == '"' || c == '\'')) {
        quote = c;
      } else if (c == quote) {
        quote = 0;
      } else {
        word += c;
      }
    }
    return word;
  }

  void add_escaped(std::string& word, char quote) {
    const char c = take();
    if (c == '\n') return;
    if (quote == '"' && std::string_view("\"\\$`").find(c) == std::string_view::npos) word += '\\';
    word += c;
  }

  // `open`: begins another one within.
  std::string unknown_until(char end, char open) {
    for (int depth = 1; depth > 0 && !rest_.empty();) {
      const char c = take();
      depth += c == end ? -1 : c == open ? 1 : 0;
    }
    return std::string(1, kUnknown);
  }

  // Behind a '$'.
  std::string expanded() {
    if (rest_.starts_with('(')) return take(), unknown_until(')', '(');
    if (rest_.starts_with('{')) {
      const size_t end = std::min(rest_.find('}'), rest_.size() - 1);
      const std::string_view inner = rest_.substr(1, end - 1);
      rest_.remove_prefix(end + 1);
      return of_braces(inner);
    }
    const std::string name(leading_name(rest_));
    rest_.remove_prefix(name.size());
    return name.empty() ? std::string(1, kUnknown) : value_of(name);
  }

  // NAME, NAME-text and NAME:-text.
  std::string of_braces(std::string_view inner) {
    const size_t end = std::min(inner.find_first_of(":-"), inner.size());
    const std::string_view name = inner.substr(0, end);
    std::string_view otherwise = inner.substr(end);
    if (otherwise.starts_with(':')) otherwise.remove_prefix(1);
    const bool is_known = is_name(name) && (end == inner.size() || otherwise.starts_with('-'));
    if (!is_known) return std::string(1, kUnknown);
    const std::string value = value_of(std::string(name));
    return value.empty() && !otherwise.empty() ? std::string(otherwise.substr(1)) : value;
  }

  std::string_view rest_;
  const ShellVariables& variables_;
  size_t expanded_bytes_ = 0;
  int line_ = 1;
  bool at_end_ = false;
  bool depends_ = false;
};

// What a script does only sometimes, or somewhere else, is not for us to guess.
int depth_change(const std::string& word) {
  constexpr auto kOpen = std::to_array<std::string_view>({"if", "case", "for", "while", "until", "{", "("});
  constexpr auto kClose = std::to_array<std::string_view>({"fi", "esac", "done", "}", ")"});
  if (std::find(kOpen.begin(), kOpen.end(), word) != kOpen.end()) return 1;
  return std::find(kClose.begin(), kClose.end(), word) != kClose.end() ? -1 : 0;
}

bool is_only_a_lead(const std::string& word) {
  return word == "export" || word == "then" || word == "else" || word == "do";
}

bool names_flags(const std::string& word) {
  return word.starts_with("JVMFLAGS") || word.starts_with("SERVER_JVMFLAGS");
}

void assign(const std::string& word, Commands& commands, ShellVariables& variables) {
  const size_t equals = word.find('=');
  std::string name = word.substr(0, equals);
  const bool appends = name.ends_with('+');
  if (appends) name.pop_back();
  if (!is_name(name)) return;
  std::string value = (appends ? commands.value_of(name) : "") + word.substr(equals + 1);
  if (!commands.has_read_too_much()) variables.set(name, std::move(value));
}

// The flags without those options that only a shell could tell.
std::string without_unknown(const std::string& flags, const std::string& place,
                            std::vector<std::string>& remarks) {
  if (flags.find(kUnknown) == std::string::npos) return flags;
  std::string known;
  for (const std::string& option : split_options(flags)) {
    if (option.find(kUnknown) == std::string::npos) {
      known += (known.empty() ? "'" : " '") + option + "'";
    } else if (option.starts_with("-D")) {
      remarks.push_back(
          fmt::format("{}: {}: ignored: only a shell can compute its value; give it as a -D option", place,
                      option.substr(0, option.find('='))));
    }
  }
  return known;
}

}  // namespace

std::string ShellVariables::get(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? environment_(name) : found->second;
}

void read_java_env(std::string_view text, const std::string& file, ShellVariables& variables,
                   std::vector<std::string>& remarks) {
  Commands commands(text, variables);
  int depth = 0;
  for (auto command = commands.next(); !command.words.empty(); command = commands.next()) {
    const std::string place = fmt::format("{}:{}", file, command.line);
    auto word = command.words.begin();
    depth = std::max(depth + depth_change(*word), 0);
    while (word != command.words.end() && is_only_a_lead(*word)) ++word;
    for (; word != command.words.end() && word->find('=') != std::string::npos; ++word) {
      if (depth == 0 && !command.depends) {
        assign(*word, commands, variables);
      } else if (names_flags(*word)) {
        remarks.push_back(
            fmt::format("{}: {}: ignored: it depends on a condition, and no shell is run; give its -D "
                        "options to paddockd",
                        place, word->substr(0, word->find('='))));
      }
    }
    for (const char* name : {"SERVER_JVMFLAGS", "JVMFLAGS"}) {
      const std::string flags = commands.has_read_too_much() ? variables.get(name) : commands.value_of(name);
      variables.set(name, without_unknown(flags, place, remarks));
    }
    if (commands.has_read_too_much()) {
      remarks.push_back(
          fmt::format("{}: the rest of the file is ignored: its variables expand to more than {} MiB; give its "
                      "-D options to paddockd",
                      place, kMaxExpandedBytes >> 20));
      return;
    }
  }
}

}  // namespace paddock::config
