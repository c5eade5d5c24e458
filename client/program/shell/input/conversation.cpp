#include "client/program/shell/input/conversation.h"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <sstream>

#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/input/line_editor.h"
#include "client/program/shell/input/prompt_history.h"
#include "client/program/shell/input/script_reader.h"
#include "client/program/shell/input/words.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

using LineSource = std::function<bool(std::string_view prompt, std::string& line)>;

bool has_command(std::string_view line) {
  const std::string_view text = trim(line);
  return !text.empty() && !text.starts_with('#');
}

// A script whose lines end with only CR arrives as one line. In quotes, a CR is data.
bool joins_lines(std::string_view line) {
  auto count = std::ranges::count(trim(line), '\r');
  if (const auto words = count > 0 && has_command(line) ? split_words(line) : std::vector<Word>()) {
    for (const Word& word : *words) count -= std::ranges::count(word.text, '\r');
  }
  return count > 0;
}

// With `forgets_failures`, only the last command counts. As in zkCli, `quit` does not count as one.
// `may_have_more` must not block.
ExitCode run_lines(Shell& shell, const LineSource& next, const std::function<bool()>& may_have_more,
                   StopAt stop, bool forgets_failures) {
  shell.set_line_source(next);
  ExitCode last_failure = ExitCode::ok;
  std::string line;
  while (!shell.quitting() && next({}, line)) {
    if (joins_lines(line))
      return shell.wrong_usage(
          R"(The script has a CR without LF as a line end. Convert it with tr '\r' '\n')");
    const ExitCode code = shell.run_line(line);
    if (forgets_failures && has_command(line) && !shell.quitting()) last_failure = ExitCode::ok;
    if (code == ExitCode::ok) continue;
    last_failure = code;
    if (stop == StopAt::any || code == ExitCode::interrupted) break;
    if (stop == StopAt::none || shell.was_already_done()) continue;
    if (may_have_more())
      shell.complain("The script stops here. To continue after a failure, use --keep-going");
    break;
  }
  return interrupt::requested() ? ExitCode::interrupted : last_failure;
}

std::string coloured_prompt(const std::string& prompt) {
  return wants_colours(STDOUT_FILENO) ? "\1\033[1m\1" + prompt + "\1\033[0m\1" : prompt;
}

}  // namespace

ExitCode run_input(Shell& shell, StopAt stop) {
  ScriptReader reader(stdin, shell.options().max_data);
  const ExitCode code = run_lines(
      shell, [&reader](std::string_view, std::string& line) { return reader.next(line); },
      [] { return true; }, stop, shell.options().is_lenient);
  const auto& fault = reader.fault();
  return fault ? shell.wrong_usage(fault->message) : code;
}

ExitCode run_scripts(Shell& shell, const std::vector<std::string>& scripts, StopAt stop) {
  std::string all;
  for (const std::string& script : scripts) all += script + '\n';
  std::istringstream input(all);
  return run_lines(
      shell,
      [&input](std::string_view, std::string& line) { return static_cast<bool>(std::getline(input, line)); },
      [&input] { return !(input >> std::ws).eof(); }, stop, false);
}

ExitCode run_command(Shell& shell, const cli::Invocation& invocation) {
  ScriptReader reader(stdin, shell.options().max_data);
  shell.set_line_source([&reader](std::string_view prompt, std::string& line) {
    if (::isatty(STDIN_FILENO) != 0) std::cerr << prompt;
    return reader.next(line);
  });
  return shell.run(invocation);
}

ExitCode run_prompt(Shell& shell, Notices& notices) {
  LineEditor editor(
      default_history_file(), notices,
      {[&](const std::string& path) { return shell.children_of(path); }, [&] { return shell.here(); }});
  shell.set_line_source([&](std::string_view prompt, std::string& line) {
    return editor.read(prompt, line) == LineEditor::Read::line;
  });
  shell.connect({});
  std::string line;
  while (!shell.quitting()) {
    const LineEditor::Read read = editor.read(coloured_prompt(shell.prompt()), line);
    if (read == LineEditor::Read::end) break;
    if (read == LineEditor::Read::line) shell.run_line(line);
  }
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
