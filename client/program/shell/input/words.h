// Words: a command line taken apart as zkCli does it. Blanks separate; a word that begins with ' or " goes up
// to the next one of these, and nothing escapes; elsewhere they are letters: {"a":1} and it's are words. ""
// is an empty one.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/cli/arguments.h"

namespace paddock::client::shell {

using cli::Word;

// A fault for a quote that is not closed.
Result<std::vector<Word>> split_words(std::string_view line);

// The word that a line ends with, which may still grow: its text begins at `begin`, behind `quote` if it has
// one.
struct LastWord {
  size_t begin = 0;
  char quote = '\0';
  friend bool operator==(const LastWord&, const LastWord&) = default;
};
LastWord last_word(std::string_view line);

// "a b; c" -> {a b} {c}: cuts at ';' standing alone or at the end of an unquoted word. Empty parts are
// dropped.
std::vector<std::vector<Word>> split_at_semicolons(const std::vector<Word>& words);

// Quote and join the words of a suggested command: for the prompt, or as a call of `paddock` in the system's
// shell.
std::string prompt_line(const std::vector<std::string>& words);
std::string program_line(const std::string& servers, const std::vector<std::string>& options,
                         const std::vector<std::string>& words);

}  // namespace paddock::client::shell
