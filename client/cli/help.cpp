#include "client/cli/help.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "protocol/base/text.h"

namespace paddock::client::cli {
namespace {

constexpr std::string_view kHelpHeader =
    R"(The command-line client for Paddock and other ZooKeeper-compatible servers.

Usage: paddock [OPTIONS] [COMMAND [ARGUMENTS]]

Examples:
  paddock -s 127.0.0.1:2181                    open the prompt
  paddock -s a:2181,b:2181/app ls /            run one command, with /app as the root
  paddock create -p /app/greeting "hello"      create a node and its parents
  paddock -o json get -s /app/greeting         print the data and the stat as JSON
  paddock watch /app                           print changes until Ctrl-C
  paddock -c 'create /a' -c 'ls /'             run a script
  paddock lock backup -- pg_dump app           run a program while holding a lock
  paddock health                               check every server of the ensemble
  paddock init prod zk1 zk2 zk3                prepare a secure ensemble
)";

constexpr std::string_view kHelpNotes =
    R"(Without a command, paddock shows a prompt on a terminal. Otherwise it reads commands from standard
input, one per line.
A value in SECONDS, MS or DAYS may instead have the unit ms, s, m, h, d or w, as in 5s or 1h30m.
Results go to standard output. Errors and watch events go to standard error.
A script stops at a failed command, unless create finds the node or a deletion finds none. It exits
with the code of the last failure.
)";

constexpr std::string_view kExitCodeHelp = R"(  0    success
  1    the server rejected the request, or the answer is no (no match, different, unhealthy, corrupt)
  2    invalid arguments
  3    no server was reachable, or the connection was lost
  4    permission denied, or authentication failed
  5    version mismatch, or a transaction failed
  127  unknown command
  130  interrupted by Ctrl-C
)";

constexpr std::string_view kEnvironmentHelp =
    R"(  PADDOCK_PROFILE         default of --profile; takes precedence over the other variables. If
                          PADDOCK_SERVER names other servers, commands that replace a subtree refuse
  PADDOCK_SERVER          default of --server
  PADDOCK_OUTPUT          default of --output
  PADDOCK_PASSWORD        password for --sasl and --digest
  PADDOCK_STORE_PASSWORD  password of the files of --ca and --cert
  XDG_CONFIG_HOME         replaces ~/.config in the path of the default profile
  NO_COLOR                disables colors
)";

constexpr std::string_view kReferenceHeader = R"(# Shell reference

This page lists every command and option of `paddock`. `paddock help COMMAND` and `man paddock` describe them too. For an introduction, see
[the guide to the shell](shell.md), which also says [where the manual describes each task](shell.md#find-the-command-for-a-task).

```text
paddock [OPTIONS] [COMMAND [ARGUMENTS]]
```

Examples that do not begin with `paddock` are written as at the prompt. In the system's shell, put `paddock` and its options before them.
A value in `SECONDS`, `MS` or `DAYS` may instead have the unit `ms`, `s`, `m`, `h`, `d` or `w`, as in `5s` or `1h30m`. An `ACL` is
`SCHEME:ID:PERMISSIONS[,...]`.

The program generates this page from its command table: `paddock --markdown-reference >docs/shell-reference.md`.
)";

// "-s, --server"
std::string flag_spellings(const FlagSpec& flag) {
  if (flag.alias.empty()) return std::string(flag.name);
  return flag.alias.size() == 2 ? fmt::format("{}, {}", flag.alias, flag.name)
                                : fmt::format("{}, {}", flag.name, flag.alias);
}

std::string flag_description(const FlagSpec& flag) {
  return fmt::format("{}{}{}", flag.help, flag.is(kRepeated) ? "; may be repeated" : "",
                     flag.is(kOneDash) ? fmt::format("; also {}", flag.name.substr(1)) : "");
}

std::string wrapped_text(std::string_view text, size_t indent) {
  constexpr size_t kWidth = 100;
  std::string lines;
  size_t column = indent;
  for (const std::string_view word : parts_of(text, ' ')) {
    if (column > indent) {
      const bool fits = column + 1 + word.size() <= kWidth;
      lines.append(fits ? " " : "\n").append(fits ? 0 : indent, ' ');
      column = fits ? column + 1 : indent;
    }
    lines += word;
    column += word.size();
  }
  return lines;
}

// Escapes text so that roff prints it as it is, also at the start of a line.
std::string roff(std::string_view text) {
  std::string escaped = text.starts_with('.') ? "\\&" : "";
  for (const char c : text) {
    if (c == '\\') {
      escaped += "\\e";
    } else if (c == '-') {
      escaped += "\\-";
    } else if (c == '\'') {
      escaped += "\\(aq";
    } else {
      escaped += c;
    }
  }
  return escaped;
}

std::string roff_flags(const std::vector<FlagSpec>& flags) {
  std::string text;
  for (const FlagSpec& flag : flags) {
    const std::string value = flag.value.empty() ? "" : fmt::format(" \\fI{}\\fR", roff(flag.value));
    text += fmt::format(".TP\n\\fB{}\\fR{}\n{}\n", roff(flag_spellings(flag)), value,
                        roff(flag_description(flag)));
  }
  return text;
}

std::string roff_command(const Command& command) {
  std::string text =
      fmt::format(".TP\n\\fB{}\\fR{}\n{}", roff(command.name),
                  roff(usage_text(command).substr(command.name.size())), roff(command.summary));
  if (!command.also.empty()) text += fmt::format("; also \\fB{}\\fR", roff(command.also));
  text += "\n.RS\n" + roff_flags(command.flags);
  if (!command.details.empty()) text += ".PP\n" + roff(command.details) + '\n';
  if (!command.examples.empty()) {
    text += ".PP\n.nf\n";
    for (const std::string_view example : command.examples) text += roff(example) + '\n';
    text += ".fi\n";
  }
  text += ".RE\n";
  if (command.subcommands == nullptr) return text;
  for (const Command& each : *command.subcommands) text += roff_command(each);
  return text;
}

// Whether Markdown would misread the word, or a reader would type it.
bool is_code_word(std::string_view word) {
  const bool is_flag = word.starts_with('-') || word.starts_with('+');
  return is_flag || word.starts_with('/') || word.find_first_of("$~<>*_|[]\\:=") != std::string_view::npos;
}

// Turns flags, paths, variables and quoted phrases into code spans.
std::string markdown(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    const size_t start = std::min(text.find_first_not_of(" \n("), text.size());
    result += text.substr(0, start);
    text.remove_prefix(start);
    const size_t end = text.find_first_of("'`\"") == 0 ? text.find(text.front(), 1) : std::string_view::npos;
    if (end != std::string_view::npos) {
      // Double quotes are part of what the reader types.
      result += fmt::format("`{}`", text.front() == '"' ? text.substr(0, end + 1) : text.substr(1, end - 1));
      text.remove_prefix(end + 1);
      continue;
    }
    const std::string_view token = text.substr(0, text.find_first_of(" \n"));
    const std::string_view word =
        token.substr(0, token.ends_with("...") ? token.size() : token.find_last_not_of(",;:.)") + 1);
    result +=
        is_code_word(word) ? fmt::format("`{}`{}", word, token.substr(word.size())) : std::string(token);
    text.remove_prefix(token.size());
  }
  return result;
}

std::string markdown_flags(const std::vector<FlagSpec>& flags) {
  std::string text = flags.empty() ? "" : "\n| Option | Meaning |\n|---|---|\n";
  for (const FlagSpec& flag : flags) {
    text += fmt::format("| `{}{}{}` | {} |\n", flag_spellings(flag), flag.value.empty() ? "" : " ",
                        flag.value, markdown(flag_description(flag)));
  }
  return text;
}

// `model`: an earlier command with the same details, whose options are not repeated, or null.
std::string markdown_command(const Command& command, std::string_view heading,
                             const Command* model = nullptr) {
  std::vector<FlagSpec> flags = command.flags;
  std::erase_if(flags, [model](const FlagSpec& flag) {
    return flag == kDigestFlag || (model != nullptr && std::ranges::count(model->flags, flag) > 0);
  });
  std::string summary = markdown(command.summary);
  summary.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(summary.front())));
  std::string text = fmt::format("\n{} paddock {}\n\n{}.", heading, command.name, summary);
  if (!command.also.empty()) text += fmt::format(" Its other name is `{}`.", command.also);
  if (command.is_program) text += " It does not run at the prompt or in a script of the shell.";
  text += fmt::format("\n\n```text\npaddock {}\n```\n{}", wrapped_text(usage_text(command), 8),
                      markdown_flags(flags));
  if (model != nullptr) {
    text += fmt::format("\n{0} options, behavior and exit codes are those of [`{1}`](#paddock-{1}).\n",
                        flags.empty() ? "Its" : "Its other", model->name);
  } else if (!command.details.empty()) {
    text += fmt::format("\n{}\n", markdown(command.details));
  }
  if (!command.examples.empty()) {
    text += fmt::format("\nExample{}:\n\n```text\n{}\n```\n", command.examples.size() > 1 ? "s" : "",
                        fmt::join(command.examples, "\n"));
  }
  if (command.subcommands == nullptr) return text;
  for (const Command& each : *command.subcommands) text += markdown_command(each, "####");
  return text;
}

Candidates words_starting_with(std::string_view prefix, const std::vector<std::string_view>& words) {
  Candidates found;
  for (const std::string_view word : words) {
    if (word.starts_with(prefix)) found.words.emplace_back(word);
  }
  return found;
}

// Completes by the name of a value or a parameter in the usage text: "FILE", "[DATADIR]", "add|remove|list".
Candidates complete_placeholder(std::string_view placeholder, std::string_view word) {
  if (placeholder == "FORMAT") return words_starting_with(word, {"json", "plain", "table"});
  if (placeholder == "MODE") return words_starting_with(word, {"PERSISTENT", "PERSISTENT_RECURSIVE"});
  for (const std::string_view kind : {"FILE", "DIR", "PLACE", "TARGET"}) {
    if (placeholder.find(kind) != std::string_view::npos) return {"files"};
  }
  if (placeholder.starts_with('[') && placeholder.ends_with(']')) {
    placeholder = placeholder.substr(1, placeholder.size() - 2);
  }
  const bool is_choice =
      placeholder.find('|') != std::string_view::npos && to_lower(placeholder) == placeholder;
  return is_choice ? words_starting_with(word, split(placeholder, '|')) : Candidates();
}

Candidates complete_flag(const std::vector<FlagSpec>& flags, std::string_view word, unsigned traits = 0) {
  std::vector<std::string_view> names;
  for (const FlagSpec& flag : flags) {
    if ((flag.traits & traits) == traits) names.insert(names.end(), {flag.name, flag.alias});
  }
  return words_starting_with(word, names);
}

}  // namespace

std::string usage_text(const Command& command) {
  std::string text(command.name);
  if (command.is_program && !command.flags.empty()) text += " [OPTIONS]";
  for (const FlagSpec& flag : command.flags) {
    const std::string form = fmt::format("{}{}{}", flag.name, flag.value.empty() ? "" : " ", flag.value);
    if (flag.is(kRequired) || !command.is_program)
      text += flag.is(kRequired) ? ' ' + form : " [" + form + ']';
  }
  if (!command.parameters.empty()) text += fmt::format(" {}", command.parameters);
  return text;
}

std::string help_text(const CommandTable& table) {
  std::string text;
  for (const Family& family : table) {
    text += fmt::format("{}\n", family.title);
    for (const Command& command : family.commands) {
      text += fmt::format("  {:<22}{}\n", command.name, command.summary);
    }
  }
  text +=
      "\n"
      "'help COMMAND' or 'COMMAND --help' shows the flags of a command and examples.\n"
      "Quote words that contain spaces with ' or \": create /a \"two words\".\n"
      "A value in SECONDS, MS or DAYS may instead have the unit ms, s, m, h, d or w, as in 5s or 1h30m.\n"
      "Paths may be relative to the working node (cd, pwd). The Tab key completes commands, flags and "
      "paths.\n"
      "paddockd imports Apache ZooKeeper's data directory at its first start; 'paddock export' converts it "
      "back.";
  return text;
}

std::string help_text(const Command& command) {
  std::string text = fmt::format("{}\n  {}", usage_text(command), command.summary);
  if (!command.also.empty()) text += fmt::format("; also {}", command.also);
  const auto form = [](const FlagSpec& flag) {
    return fmt::format("{} {}", flag_spellings(flag), flag.value);
  };
  size_t width = 12;
  for (const FlagSpec& flag : command.flags) width = std::max(width, form(flag).size());
  for (const FlagSpec& flag : command.flags)
    text += fmt::format("\n    {:<{}}  {}", form(flag), width, flag_description(flag));
  for (const std::string_view example : command.examples) text += fmt::format("\n  e.g. {}", example);
  if (!command.details.empty()) text += fmt::format("\n\n{}", command.details);
  if (command.subcommands == nullptr) return text;
  for (const Command& each : *command.subcommands) text += "\n\n" + help_text(each);
  return text;
}

std::string program_help(const CommandTable& table) {
  constexpr size_t kColumn = 33;
  const auto row = [](std::string_view head, std::string_view text) {
    return fmt::format("  {:<{}}{}\n", head, kColumn - 2, wrapped_text(text, kColumn));
  };
  std::string commands;
  for (const Family& family : table) {
    std::vector<std::string_view> names;
    names.reserve(family.commands.size());
    for (const Command& command : family.commands) names.push_back(command.name);
    commands += row(family.title, fmt::format("{}", fmt::join(names, ", ")));
  }
  std::string options;
  std::string logins;
  for (const FlagSpec& option : global_options()) {
    (option.is(kSecurity) && option.name != "--profile" ? logins : options) +=
        row(fmt::format("{} {}", flag_spellings(option), option.value), flag_description(option));
  }
  return fmt::format(
      "{}\nCommands ('paddock help' describes each, and 'paddock help COMMAND' shows its flags):\n{}"
      "\nOptions (before the command; --profile, --output and --read-only also after it):\n{}\n{}"
      "\nExit codes:\n{}\nEnvironment:\n{}\nOptions for TLS and logins (before or after the command):\n{}",
      kHelpHeader, commands, options, kHelpNotes, kExitCodeHelp, kEnvironmentHelp, logins);
}

std::string manual_sections(const CommandTable& table) {
  std::string text =
      ".SH OPTIONS\nOptions come before the command.\n" + roff_flags(global_options()) + ".SH COMMANDS\n";
  for (const Family& family : table) {
    text += fmt::format(".SS \"{}\"\n", roff(family.title));
    for (const Command& command : family.commands) text += roff_command(command);
  }
  return text;
}

std::string markdown_reference(const CommandTable& table) {
  std::string index;
  std::string commands;
  for (const Family& family : table) {
    std::vector<std::string> links;
    commands += fmt::format("\n## {}\n", family.title);
    for (const Command& command : family.commands) {
      links.push_back(fmt::format("[`{}`](#paddock-{})", command.name, to_lower(command.name)));
      const Command& first = *std::ranges::find(family.commands, command.details, &Command::details);
      const bool repeats = &first != &command && !command.details.empty();
      commands += markdown_command(command, "###", repeats ? &first : nullptr);
    }
    index += fmt::format("| {} | {} |\n", family.title, fmt::join(links, ", "));
  }
  return fmt::format(
      "{}\n| Group | Commands |\n|---|---|\n{}\n## Global options\n\nOptions come before the command. "
      "`--profile`, `--output`, `--read-only`, and those for TLS and logins may also follow it.\n{}"
      "\n## Environment variables\n\n```text\n{}```\n\n## Exit codes\n\nSome commands have further codes, "
      "which their entries list.\n\n```text\n{}```\n{}",
      kReferenceHeader, index, markdown_flags(global_options()), kEnvironmentHelp, kExitCodeHelp, commands);
}

Candidates complete_word(const CommandTable& table, const std::vector<FlagSpec>& options,
                         const Invocation& before, std::string_view word) {
  if (before.awaited != nullptr) return complete_placeholder(before.awaited->value, word);
  if (!before.name && word.starts_with('-')) return complete_flag(options, word);
  if (!before.name || before.name == "help") return words_starting_with(word, command_names(table));
  if (before.command == nullptr || !before.option_error.empty()) return {};
  const Command& command = *before.command;
  const Arguments& given = before.arguments;
  if (given.child) return {given.child->empty() ? "programs" : "files"};
  if (word.starts_with('-')) {
    Candidates flags = complete_flag(command.flags, word);
    if (flags.words.empty() && word.starts_with("--")) flags = complete_flag(options, word, kInherited);
    if (!flags.words.empty()) return flags;
  }
  if (command.verbatim || given.count() < command.paths) return {"paths"};
  const auto parameters = parts_of(command.parameters, ' ');
  return given.count() < parameters.size() ? complete_placeholder(parameters[given.count()], word)
                                           : Candidates();
}

}  // namespace paddock::client::cli
