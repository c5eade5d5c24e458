#include "client/shell/input/line_completion.h"

#include <algorithm>

#include "client/shell/command.h"
#include "client/shell/input/completion.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

LineCompletion words_starting_with(std::string_view prefix, const std::vector<std::string_view>& words) {
  LineCompletion found;
  for (const std::string_view word : words) {
    if (word.starts_with(prefix)) found.candidates.emplace_back(word);
  }
  return found;
}

// Completes by the name of a value or a parameter in the usage text: "FILE", "[DATADIR]", "add|remove|list".
LineCompletion complete_placeholder(std::string_view placeholder, std::string_view word) {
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
  return is_choice ? words_starting_with(word, split(placeholder, '|')) : LineCompletion();
}

LineCompletion complete_own_program(const Command& command, const std::vector<std::string>& before,
                                    std::string_view word) {
  const auto dashes = std::find(before.begin(), before.end(), "--");
  if (dashes != before.end()) return {dashes + 1 == before.end() ? "programs" : "files"};
  if (word.starts_with('-')) return {"help", {before.front()}};
  return before.size() == 1 ? complete_placeholder(command.parameters, word) : LineCompletion();
}

LineCompletion complete_argument(const Command& command, const Invocation& invocation,
                                 const std::string& word, const ChildLister& children) {
  const std::vector<std::string>& before = invocation.command;
  if (command.verbatim && !command.needs_session) return complete_own_program(command, before, word);
  if (const FlagSpec* flag = find_flag(command.flags, before.back());
      flag != nullptr && !flag->value.empty()) {
    return complete_placeholder(flag->value, word);
  }
  std::vector<Word> words;
  words.reserve(before.size());
  for (const std::string& text : before) words.push_back({text});
  const auto list = [&](const std::string& path) { return children(invocation, path); };
  Completion found = complete(words, word, {list, [] { return "/"; }});
  if (found.paths || !found.words.empty()) return {found.paths ? "paths" : "words", std::move(found.words)};
  const auto arguments = Arguments::parse(command.flags, {words.begin() + 1, words.end()});
  const auto parameters = parts_of(command.parameters, ' ');
  if (!arguments || arguments->count() >= parameters.size()) return {};
  return complete_placeholder(parameters[arguments->count()], word);
}

}  // namespace

LineCompletion complete_invocation(std::vector<std::string> words, const ChildLister& children) {
  if (words.empty()) words.emplace_back();
  const std::string word = std::move(words.back());
  words.pop_back();
  const auto invocation = split_invocation(words);
  if (!invocation) {
    // The usual reason is that the word under the cursor is the value of the last option.
    const GlobalOption* option = words.empty() ? nullptr : find_global_option(words.back());
    return option == nullptr ? LineCompletion() : complete_placeholder(option->value, word);
  }
  if (!invocation->command.empty()) {
    const Command* command = find_command(invocation->command.front());
    return command == nullptr ? LineCompletion() : complete_argument(*command, *invocation, word, children);
  }
  if (!word.starts_with('-')) return {"words", complete(std::vector<Word>(), word, {}).words};
  std::vector<std::string_view> names;
  for (const GlobalOption& option : global_options()) {
    names.push_back(option.name);
    if (!option.letter.empty()) names.push_back(option.letter);
  }
  return words_starting_with(word, names);
}

}  // namespace paddock::client::shell
