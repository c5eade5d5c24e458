#include "server/config/nearest_key.h"

#include <algorithm>
#include <vector>

#include "protocol/base/text.h"
#include "protocol/config/edit_distance.h"
#include "server/config/known_keys.h"

namespace paddock::config {
namespace {

// Letter case and marks between words are what people get wrong.
std::string letters_of(std::string_view key) {
  std::string letters = to_lower(key);
  std::erase_if(letters, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); });
  return letters;
}

// Each known key with its letters.
const std::vector<std::pair<std::string_view, std::string>>& known_spellings() {
  static const auto all = [] {
    std::vector<std::pair<std::string_view, std::string>> spellings;
    for (const KnownKey& each : known_keys()) spellings.emplace_back(each.name, letters_of(each.name));
    return spellings;
  }();
  return all;
}

std::string nearest_member_key(const std::string& letters) {
  for (const std::string_view group : {"server", "weight", "group"}) {
    if (letters.starts_with(group) && parse_number(letters.substr(group.size())))
      return std::string(group) + "." + letters.substr(group.size());
  }
  return {};
}

}  // namespace

std::string nearest_key(std::string_view key) {
  if (key.starts_with("zookeeper.")) key.remove_prefix(std::string_view("zookeeper.").size());
  const std::string letters = letters_of(key);
  if (std::string member = nearest_member_key(letters); !member.empty()) return member;
  const size_t allowed = letters.size() < 6 ? 0 : letters.size() < 10 ? 1 : 2;
  std::string nearest;
  size_t least = allowed + 1;
  const std::string in_group = "." + std::string(key);
  for (const auto& [name, its_letters] : known_spellings()) {
    const bool lacks_its_group = !key.empty() && name.ends_with(in_group);
    const size_t slips = lacks_its_group ? allowed : edit_distance(letters, its_letters, allowed);
    if (slips >= least) continue;
    least = slips;
    nearest = name;
  }
  return nearest;
}

std::string suggestion_for(std::string_view key) {
  const std::string nearest = nearest_key(key);
  return nearest.empty() || nearest == key ? "" : "; did you mean " + nearest + "?";
}

}  // namespace paddock::config
