// Completion: what the word before the cursor may become. Pure; the children of a node come from a function.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/help.h"
#include "client/program/shell/input/words.h"

namespace paddock::client::shell {

struct CompletionSource {
  std::function<std::vector<std::string>(const std::string& path)> children_of;
  std::function<std::string()> here;  // the node that relative paths begin at
};

struct Completion {
  std::vector<std::string> words;  // whole words, sorted
  bool paths = false;              // they are paths, and may go on
};

// `before`: the line up to the word. Commands at the start of the line and behind "help", the command's flags
// behind '-', znode paths where the command takes them.
Completion complete(std::string_view before, std::string_view word, const CompletionSource& source);
// As cli::complete_word(), with the paths listed and all words sorted.
cli::Candidates complete(const std::vector<cli::FlagSpec>& options, const cli::Invocation& before,
                         std::string_view word, const CompletionSource& source);

// The same for the end of a line, whose last word may be in quotes. What is found may stand in the place of
// all that follows `start`, and gets a quote where names have blanks.
Completion complete_line(std::string_view line, size_t start, const CompletionSource& source);

}  // namespace paddock::client::shell
