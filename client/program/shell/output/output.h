// Output: where a command puts what it found, in the form that the user chose. The command says it twice: as
// zkCli's text and as a value.
//
//   plain   the text
//   json    one document a line; a command that finds many things prints a line for each
//   table   columns; the rows of one command are shown together when it ends
//
// Owner: one thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/shell/output/table.h"

namespace paddock::client::shell {

enum class Format { plain, json, table };

// Colors the first `bytes` of a line: "red", "green", "yellow", "cyan" or "bold".
struct Highlight {
  std::string_view colour = {};
  size_t bytes = std::string_view::npos;
};

class Output {
 public:
  using Sink = std::function<void(std::string_view)>;

  // `colours`: whether a Highlight has an effect. For a terminal, all text passes through escape_controls().
  Output(Format format, bool colours, Sink sink, bool is_terminal = false);

  Format format() const { return format_; }
  // The whole result of a command.
  void show(std::string_view plain, const Json& document);
  // One of many.
  void row(std::string_view plain, Json document, Highlight highlight = {});
  // The same bytes in every form.
  void raw(std::string_view bytes, Highlight highlight = {});
  void clear_screen() { sink_("\033[H\033[J"); }
  // A command has ended, or wants its rows seen now.
  void flush();

 private:
  void line(std::string_view text);

  const Format format_;
  const bool colours_;
  const Sink sink_;
  const bool is_terminal_;
  std::vector<Json> rows_;
};

// Writes control characters as \x1b or \u009b, so that a terminal shows them and does not obey them. Tabs and
// line ends stay, and JSON stays valid.
std::string escape_controls(std::string_view text);
// The same if standard error is a terminal.
std::string for_standard_error(std::string_view text);

std::string painted(std::string_view colour, std::string_view text);
// Whether the terminal behind `descriptor` wants colours: there is one, it is not dumb, NO_COLOR is not set.
bool wants_colours(int descriptor);

}  // namespace paddock::client::shell
