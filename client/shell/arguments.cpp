#include "client/shell/arguments.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "client/shell/input/global_options.h"
#include "client/shell/input/suggestion.h"
#include "client/shell/input/working_path.h"

namespace paddock::client::shell {
namespace {

bool looks_like_flag(const Word& word) {
  if (word.quoted || word.text.size() < 2 || word.text[0] != '-') return false;
  return !std::isdigit(static_cast<unsigned char>(word.text[1]));
}

// "-server", "-tls" and "-fresh" must not be taken apart into letters and a value.
bool is_long_name(const std::vector<FlagSpec>& specs, const std::string& name) {
  return find_global_option('-' + name) != nullptr || find_flag(specs, '-' + name) != nullptr;
}

// Flags written together, as getopt and zkCli take them: "-se" is -s -e, "-v3" and "-v=3" are -v 3. Empty: it
// is nothing of the kind.
std::vector<Word> taken_apart(const std::vector<FlagSpec>& specs, const std::string& text) {
  const size_t equals = text.find('=');
  const FlagSpec* whole = find_flag(specs, text.substr(0, equals));
  if (whole != nullptr && !whole->value.empty()) {
    return {{text.substr(0, equals)}, {text.substr(equals + 1), true}};
  }
  if (is_long_name(specs, text.substr(0, equals))) return {};
  std::vector<Word> parts;
  for (size_t i = 1; i < text.size(); ++i) {
    const FlagSpec* letter = find_flag(specs, std::string{'-', text[i]});
    if (letter == nullptr) return {};
    parts.push_back({std::string(letter->name)});
    if (letter->value.empty()) continue;
    if (i + 1 < text.size()) parts.push_back({text.substr(i + 1), true});
    break;
  }
  return parts;
}

Fault unknown_flag(const std::vector<FlagSpec>& specs, const std::string& text) {
  const std::string name = text.substr(0, text.find('='));
  const GlobalOption* option =
      find_global_option(name.starts_with("--") || name == "-s" || name == "-o" ? name : '-' + name);
  if (option != nullptr) {
    return make_fault("unknown flag {}; the option {} of paddock must come before the command", name,
                      option->name);
  }
  std::vector<std::string_view> names;
  for (const FlagSpec& flag : specs) {
    if (flag.name.size() > 2 || name.size() == 2) names.push_back(flag.name);
  }
  return make_fault("unknown flag {}{}", text, did_you_mean(closest_names(name, names)));
}

}  // namespace

const FlagSpec* find_flag(const std::vector<FlagSpec>& specs, std::string_view name) {
  const auto spec =
      std::find_if(specs.begin(), specs.end(), [&](const FlagSpec& s) { return s.name == name; });
  return spec == specs.end() ? nullptr : &*spec;
}

Result<int64_t> parse_number(std::string_view text, std::string_view what) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || error != std::errc() || end != text.data() + text.size()) {
    return make_fault("{} needs a whole number, not '{}'", what, text);
  }
  return number;
}

Result<Arguments> Arguments::parse(const std::vector<FlagSpec>& specs, std::vector<Word> words) {
  Arguments parsed;
  bool flags_over = false;
  for (size_t i = 0; i < words.size(); ++i) {
    if (flags_over || !looks_like_flag(words[i])) {
      parsed.positional_.push_back(words[i]);
      continue;
    }
    if (words[i].text == "--") {
      flags_over = true;
      continue;
    }
    if (find_flag(specs, words[i].text) == nullptr) {
      const auto parts = taken_apart(specs, words[i].text);
      if (parts.empty()) return unknown_flag(specs, words[i].text);
      const auto here = words.erase(words.begin() + static_cast<ptrdiff_t>(i));
      words.insert(here, parts.begin(), parts.end());
    }
    const FlagSpec& flag = *find_flag(specs, words[i].text);
    if (!flag.value.empty() && parsed.has(flag.name)) return make_fault("{} is given twice", flag.name);
    const auto is_flag = [&](const Word& word) {
      return !word.quoted && find_flag(specs, word.text) != nullptr;
    };
    if (!flag.value.empty() && (++i == words.size() || is_flag(words[i])))
      return make_fault("{} needs a value: {} {}", flag.name, flag.name, flag.value);
    parsed.flags_[std::string(flag.name)] = flag.value.empty() ? std::string() : words[i].text;
  }
  return parsed;
}

Arguments Arguments::verbatim(const std::vector<Word>& words) {
  Arguments parsed;
  parsed.positional_ = words;
  return parsed;
}

void Arguments::resolve_paths(size_t count, std::string_view working) {
  for (size_t i = 0; i < std::min(count, positional_.size()); ++i) {
    positional_[i].text = resolve_path(working, positional_[i].text);
  }
}

void Arguments::turn_last_into(std::string_view flag, bool is_value) {
  flags_[std::string(flag)] = is_value ? positional_.back().text : std::string();
  positional_.pop_back();
}

std::string Arguments::text(std::string_view flag) const {
  const auto found = flags_.find(flag);
  return found == flags_.end() ? std::string() : found->second;
}

Result<std::optional<int64_t>> Arguments::number(std::string_view flag) const {
  if (!has(flag)) return std::optional<int64_t>();
  const auto parsed = parse_number(text(flag), flag);
  if (!parsed) return parsed.fault();
  return std::optional<int64_t>(parsed.value());
}

Result<std::optional<int64_t>> Arguments::duration_ms(std::string_view flag,
                                                      const config::DurationRule& rule) const {
  if (!has(flag)) return std::optional<int64_t>();
  const auto parsed = config::parse_duration(flag, text(flag), rule);
  if (!parsed) return parsed.fault();
  return std::optional<int64_t>(parsed.value());
}

Result<size_t> Arguments::count_of(std::string_view flag, int64_t otherwise) const {
  const auto given = number(flag);
  if (!given) return given.fault();
  const int64_t count = given.value().value_or(otherwise);
  if (count < 0) return make_fault("{} needs a number that is not negative", flag);
  return static_cast<size_t>(count);
}

}  // namespace paddock::client::shell
