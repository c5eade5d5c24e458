#include "client/shell/help_pages.h"

#include <fmt/format.h>

#include "client/shell/command.h"
#include "client/shell/input/global_options.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

constexpr std::string_view kHelpHeader =
    R"(The command-line client for Paddock and other ZooKeeper-compatible servers.

Usage: paddock [OPTIONS] [COMMAND [ARGUMENTS]]

Without a command, paddock shows a prompt on a terminal. Otherwise it reads commands from standard
input, one per line. 'paddock help' lists the commands.

Options (before the command; --output, --read-only, TLS and logins also after it):
)";

constexpr std::string_view kHelpFooter = R"(
Examples:
  paddock -s 127.0.0.1:2181                    open the prompt
  paddock -s a:2181,b:2181/app ls /            run one command, with /app as the root
  paddock create -p /app/greeting "hello"      create a node and its parents
  paddock -o json get -s /app/greeting         print the data and the stat as JSON
  paddock watch /app                           print changes until Ctrl-C
  paddock -c 'create /a' -c 'ls /'             run a script
  paddock lock backup -- pg_dump app           run a program while holding a lock
  paddock log verify /var/lib/paddock          check a server's transaction log

A value in SECONDS, MS or DAYS may instead have the unit ms, s, m, h, d or w, as in 5s or 1h30m.
Results go to standard output. Errors and watch events go to standard error.
A script continues after a failed command and exits with the code of the last failure. Use --stop to
exit at the first failure.

Exit codes:
  0    success
  1    the server rejected the request, or the answer is no (no match, different, unhealthy, corrupt)
  2    invalid arguments
  3    no server was reachable, or the connection was lost
  4    permission denied, or authentication failed
  5    version mismatch, or a transaction failed
  127  unknown command
  130  interrupted by Ctrl-C

Environment:
  PADDOCK_SERVER          default of --server
  PADDOCK_OUTPUT          default of --output
  PADDOCK_PASSWORD        password for --sasl and --digest
  PADDOCK_STORE_PASSWORD  password of the files of --ca and --cert
  NO_COLOR                disables colors
)";

// "-s, --server"
std::string option_spellings(const GlobalOption& option) {
  return option.letter.empty() ? std::string(option.name) : fmt::format("{}, {}", option.letter, option.name);
}

std::string option_description(const GlobalOption& option) {
  return fmt::format("{}{}", option.help,
                     option.zkcli_spelling ? fmt::format("; also {}", option.name.substr(1)) : "");
}

std::string wrapped_text(std::string_view text, size_t indent) {
  constexpr size_t kWidth = 100;
  std::string lines;
  size_t column = indent;
  for (const std::string_view word : parts_of(text, ' ')) {
    if (column > indent) {
      const bool fits = column + 1 + word.size() <= kWidth;
      lines += fits ? " " : '\n' + std::string(indent, ' ');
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

std::string roff_item(std::string_view name, std::string_view value, std::string_view description) {
  const std::string argument = value.empty() ? "" : fmt::format(" \\fI{}\\fR", roff(value));
  return fmt::format(".TP\n\\fB{}\\fR{}\n{}\n", roff(name), argument, roff(description));
}

std::string roff_command(const Command& command) {
  std::string text =
      fmt::format(".TP\n\\fB{}\\fR{}\n{}", roff(command.name),
                  roff(usage_text(command).substr(command.name.size())), roff(command.summary));
  if (!command.also.empty()) text += fmt::format("; also \\fB{}\\fR", roff(command.also));
  text += "\n.RS\n";
  for (const FlagSpec& flag : command.flags) text += roff_item(flag.name, flag.value, flag.help);
  if (!command.examples.empty()) {
    text += ".PP\n.nf\n";
    for (const std::string_view example : command.examples) text += roff(example) + '\n';
    text += ".fi\n";
  }
  return text + ".RE\n";
}

}  // namespace

std::string program_help() {
  constexpr size_t kColumn = 33;
  std::string text(kHelpHeader);
  for (const GlobalOption& option : global_options()) {
    text += fmt::format("  {:<{}}{}\n", fmt::format("{} {}", option_spellings(option), option.value),
                        kColumn - 2, wrapped_text(option_description(option), kColumn));
  }
  return text + std::string(kHelpFooter);
}

std::string manual_sections() {
  std::string text = ".SH OPTIONS\nOptions come before the command.\n";
  for (const GlobalOption& option : global_options()) {
    text += roff_item(option_spellings(option), option.value, option_description(option));
  }
  text += ".SH COMMANDS\n";
  for (const Family& family : command_table()) {
    text += fmt::format(".SS \"{}\"\n", roff(family.title));
    for (const Command& command : family.commands) text += roff_command(command);
  }
  return text;
}

}  // namespace paddock::client::shell
