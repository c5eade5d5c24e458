// word: sends a four-letter word to servers. Unlike `nc`, it uses the shell's TLS options and key stores.
#include "client/program/offline/file_commands.h"
#include "client/program/shell/connection_diagnosis.h"
#include "client/program/shell/ensemble/four_letter.h"
#include "client/program/shell/shell.h"
#include "protocol/reports/server_report.h"

namespace paddock::client::tools {
namespace {

shell::ExitCode run_word(shell::Shell& shell, const shell::Arguments& arguments) {
  const std::string& word = arguments.at(0);
  if (word.size() != 4 && word != reports::kMoreOfSrvr) {
    return shell.wrong_usage(fmt::format("word: '{}' is not a four-letter word such as srvr or mntr", word));
  }
  const auto servers = parse_connect_string(shell.options().servers);
  if (!servers) return shell.wrong_usage(servers.fault().message);
  const auto responses = shell::ask_servers(servers->hosts, word, shell.options().connection.transport);
  shell::ExitCode code = shell::ExitCode::ok;
  std::vector<HostPort> silent;
  bool any_closed = false;
  for (size_t i = 0; i < responses.size(); ++i) {
    const std::string server = to_string(servers->hosts[i]);
    if (!responses[i]) {
      code = shell.fail(shell::ExitCode::refused, responses[i].fault().message);
      any_closed = any_closed || responses[i].fault().message.ends_with("closed the connection");
      silent.push_back(servers->hosts[i]);
      continue;
    }
    std::string text = responses[i]->text;
    if (text.ends_with('\n')) text.pop_back();
    shell.out().show(responses.size() > 1 ? fmt::format("{}:\n{}", server, text) : text,
                     {{"server", server}, {"response", responses[i]->text}});
  }
  // A server closes the connection after an unknown word, but answers the probes.
  const size_t explained = shell::print_diagnoses(silent, shell.options().connection);
  if (explained < silent.size() && any_closed && word != "srvr")
    shell.complain(fmt::format("The server may not know the word '{}'. Check it, or try srvr", word));
  return code;
}

}  // namespace

shell::Command word_command() {
  return {
      .name = "word",
      .parameters = "WORD",
      .summary = "send a four-letter word to each server of --server and print the responses",
      .examples = {"word srvr"},
      .least = 1,
      .most = 1,
      .paths = 0,
      .needs_session = false,
      .run = run_word,
      .details =
          "It also works over TLS. 'srvr more', as one argument, adds Paddock's own lines to the response.\n"
          "It exits with 1 if a server does not respond.",
  };
}

}  // namespace paddock::client::tools
