#include "client/program/shell/input/words.h"

#include <algorithm>

#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

bool is_quote(char c) {
  return c == '\'' || c == '"';
}

std::string quoted_word(const std::string& word, bool for_prompt) {
  return for_prompt && word.find('\'') != std::string::npos ? '"' + word + '"' : shell_word(word);
}

}  // namespace

Result<std::vector<Word>> split_words(std::string_view line) {
  std::vector<Word> words;
  for (;;) {
    line.remove_prefix(std::min(line.size(), line.find_first_not_of(kBlanks)));
    if (line.empty()) return words;
    const char first = line.front();
    const bool quoted = is_quote(first);
    if (quoted) line.remove_prefix(1);
    const size_t end = quoted ? line.find(first) : std::min(line.size(), line.find_first_of(kBlanks));
    if (end == line.npos) return make_fault("the quote {} is not closed", first);
    words.push_back({std::string(line.substr(0, end)), quoted});
    line.remove_prefix(end + (quoted ? 1 : 0));
  }
}

LastWord last_word(std::string_view line) {
  size_t at = 0;
  for (;;) {
    at = std::min(line.size(), line.find_first_not_of(kBlanks, at));
    if (at == line.size()) return {at, '\0'};
    const bool quoted = is_quote(line[at]);
    const size_t end = quoted ? line.find(line[at], at + 1) : line.find_first_of(kBlanks, at);
    if (end == line.npos) return quoted ? LastWord{at + 1, line[at]} : LastWord{at, '\0'};
    at = end + 1;
  }
}

std::vector<std::vector<Word>> split_at_semicolons(const std::vector<Word>& words) {
  std::vector<std::vector<Word>> parts(1);
  for (Word word : words) {
    const bool cut = !word.quoted && word.text.ends_with(';');
    if (cut) word.text.pop_back();
    if (!word.text.empty() || word.quoted) parts.back().push_back(std::move(word));
    if (cut) parts.emplace_back();
  }
  std::erase_if(parts, [](const auto& part) { return part.empty(); });
  return parts;
}

std::string prompt_line(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) line += (line.empty() ? "" : " ") + quoted_word(word, true);
  return line;
}

std::string program_line(const std::string& servers, const std::vector<std::string>& options,
                         const std::vector<std::string>& words) {
  std::string line = "paddock -s " + quoted_word(servers, false);
  for (const std::string& option : options) line += ' ' + quoted_word(option, false);
  for (const std::string& word : words) line += ' ' + quoted_word(word, false);
  return line;
}

}  // namespace paddock::client::shell
