#include "client/program/shell/input/completion.h"

#include <algorithm>

#include "client/program/shell/command.h"
#include "client/program/shell/input/working_path.h"
#include "client/program/shell/trees/subtree.h"

namespace paddock::client::shell {
namespace {

// As they were begun: relative, if they were.
std::vector<std::string> paths_with(std::string_view prefix, const CompletionSource& source) {
  const std::string here = source.here();
  if (prefix.empty() && here == "/") return {"/"};
  const size_t slash = prefix.rfind('/');
  const std::string_view directory = slash == prefix.npos ? std::string_view() : prefix.substr(0, slash + 1);
  const std::string parent = directory == "/" ? "/" : resolve_path(here, directory.substr(0, slash));
  std::vector<std::string> paths;
  for (const std::string& name : source.children_of(parent)) {
    std::string path = std::string(directory) + name;
    if (path.starts_with(prefix)) paths.push_back(std::move(path));
  }
  return paths;
}

void add_names_with(const Command& command, std::string_view prefix, const CompletionSource& source,
                    std::vector<std::string>& words) {
  if (prefix.find('/') != prefix.npos) return;
  for (const std::string_view directory : command.name_directories) {
    for (std::string& name : source.children_of(std::string(directory))) {
      if (name.starts_with(prefix)) words.push_back(std::move(name));
    }
  }
}

}  // namespace

Completion complete(std::string_view before, std::string_view word, const CompletionSource& source) {
  const auto words = split_words(before);
  const cli::Invocation line = cli::parse_line(command_table(), words ? *words : std::vector<Word>());
  cli::Candidates found = complete({}, line, word, source);
  return {std::move(found.words), found.kind == "paths"};
}

cli::Candidates complete(const std::vector<FlagSpec>& options, const cli::Invocation& before,
                         std::string_view word, const CompletionSource& source) {
  cli::Candidates found = cli::complete_word(command_table(), options, before, word);
  if (found.kind == "paths") {
    const Command& command = *before.command;
    const bool is_name = !command.name_directories.empty() && !word.starts_with('/') && source.here() == "/";
    if (!is_name) found.words = paths_with(word, source);
    add_names_with(command, word, source, found.words);
  }
  std::sort(found.words.begin(), found.words.end());
  found.words.erase(std::unique(found.words.begin(), found.words.end()), found.words.end());
  return found;
}

Completion complete_line(std::string_view line, size_t start, const CompletionSource& source) {
  const LastWord last = last_word(line);
  const size_t begin = last.quote == '\0' ? last.begin : last.begin - 1;
  if (start < begin) return {};
  Completion found = complete(line.substr(0, begin), line.substr(last.begin), source);
  const bool blanks = std::any_of(found.words.begin(), found.words.end(),
                                  [](const std::string& word) { return word.find(' ') != word.npos; });
  std::string quote;
  if (last.quote != '\0' || blanks) quote = last.quote == '\0' ? '"' : last.quote;
  for (std::string& word : found.words) word = (quote + word).substr(start - begin);
  return found;
}

}  // namespace paddock::client::shell
