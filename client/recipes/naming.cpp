#include "client/recipes/naming.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <set>

#include "client/helpers.h"
#include "protocol/client/sequence_end.h"

namespace paddock::recipes {
namespace {

struct Marker {
  std::string_view text;
  bool shared;
};
// Longer ones first where one ends in another.
constexpr Marker kMarkers[] = {{"__rlock__", true}, {"__lock__", false}, {"__READ__", true},
                               {"__WRIT__", false}, {"latch-", false},   {"lease-", false},
                               {"lock-", false}};

// "-?[0-9]{10}" at the end: the server writes %010d, which is eleven characters for negative numbers.
std::string_view number_at_end(std::string_view name) {
  size_t digits = 0;
  while (digits < name.size() && digits < 10 && name[name.size() - 1 - digits] >= '0' &&
         name[name.size() - 1 - digits] <= '9') {
    ++digits;
  }
  if (digits == 10) {
    // -2147483648 has ten digits behind its sign, -000000001 nine.
    const bool negative = name.size() > 10 && name[name.size() - 11] == '-';
    const std::string_view number = name.substr(name.size() - 10);
    const bool a_wrapped_one = negative && number >= "1000000000";
    return a_wrapped_one ? name.substr(name.size() - 11) : number;
  }
  if (digits == 9 && name.size() > 9 && name[name.size() - 10] == '-') return name.substr(name.size() - 10);
  return {};
}

// A Position that allocates nothing.
struct ParsedName {
  std::string_view number;
  int32_t sequence = 0;
  bool shared = false;
};

std::optional<ParsedName> parse_name(std::string_view name) {
  std::string_view number = number_at_end(name);
  if (number.empty()) return std::nullopt;
  for (const bool dash_is_sign : {true, false}) {
    if (!dash_is_sign && number.front() == '-') number.remove_prefix(1);
    if (!dash_is_sign && number.size() != 10) break;
    const std::string_view before = name.substr(0, name.size() - number.size());
    for (const Marker& marker : kMarkers) {
      if (!before.ends_with(marker.text)) continue;
      int32_t sequence = 0;
      const auto [end, err] = std::from_chars(number.data(), number.data() + number.size(), sequence);
      if (err != std::errc() || end != number.data() + number.size()) return std::nullopt;
      return ParsedName{number, sequence, marker.shared};
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<Position> parse_position(std::string_view name) {
  const auto parsed = parse_name(name);
  if (!parsed) return std::nullopt;
  return Position{std::string(name), std::string(parsed->number), parsed->sequence, parsed->shared};
}

bool Position::numbers_ended() const {
  return client::have_numbers_ended(sequence);
}

bool Position::came_with(const Position& other) const {
  if (numbers_ended() != other.numbers_ended()) return false;
  return numbers_ended() ? made == other.made : sequence == other.sequence;
}

std::vector<Position> places(const std::vector<std::string>& children) {
  std::vector<Position> all;
  for (const std::string& name : children) {
    if (auto position = parse_position(name)) all.push_back(std::move(*position));
  }
  return all;
}

std::vector<std::string> nearest_places(std::vector<std::string> children,
                                        const std::vector<std::string>& own, size_t count) {
  const auto mine = parse_position(own.front());
  if (!mine || mine->numbers_ended()) return children;
  using Candidates = std::vector<std::pair<int32_t, std::string*>>;
  Candidates readers;
  Candidates writers;
  std::vector<std::string> nearest;
  for (std::string& name : children) {
    const auto parsed = parse_name(name);
    if (!parsed) continue;
    if (parsed->sequence >= 0 && parsed->sequence < mine->sequence) {
      (parsed->shared ? readers : writers).emplace_back(parsed->sequence, &name);
    } else if (std::find(own.begin(), own.end(), name) != own.end()) {
      nearest.push_back(std::move(name));
    }
  }
  for (Candidates* before : {&readers, &writers}) {
    const auto end = before->begin() + static_cast<std::ptrdiff_t>(std::min(count, before->size()));
    std::nth_element(before->begin(), end, before->end(), std::greater<>());
    for (auto at = before->begin(); at != end; ++at) nearest.push_back(std::move(*at->second));
  }
  return nearest;
}

void put_in_order(std::vector<Position>& line) {
  const auto rank = [](const Position& position) {
    const bool ended = position.numbers_ended();
    return std::pair(ended, ended ? position.made.value : position.sequence);
  };
  std::stable_sort(line.begin(), line.end(),
                   [&](const Position& a, const Position& b) { return rank(a) < rank(b); });
}

std::optional<size_t> place_of(const std::vector<Position>& line, std::string_view name) {
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i].name == name) return i;
  }
  return std::nullopt;
}

NodeName make_name(Naming naming, Claim claim, const std::string& guid, int32_t rank) {
  if (naming == Naming::kazoo) return {guid, claim == Claim::read ? "__rlock__" : "__lock__"};
  const std::string prefix = "_c_" + client::with_dashes(guid) + "-";
  switch (claim) {
    case Claim::read:
      return {prefix, "__READ__"};
    case Claim::write:
      return {prefix, "__WRIT__"};
    case Claim::latch:
      return {prefix, "latch-"};
    case Claim::lease:
      return {prefix, "lease-"};
    case Claim::leader:
      return {prefix, fmt::format("latch-{:010}-lock-", rank)};
    case Claim::lock:
      break;
  }
  return {prefix, "lock-"};
}

bool is_in_order_for_latches(const std::vector<std::string>& children, const std::string& own) {
  const auto sort_key = [](std::string_view name) {
    const size_t at = name.rfind("latch-");
    return at == std::string_view::npos ? std::string_view() : name.substr(at);
  };
  const auto mine = parse_name(own);
  return std::none_of(children.begin(), children.end(), [&](const std::string& name) {
    const auto other = parse_name(name);
    return mine && other && other->sequence < mine->sequence && sort_key(name) > sort_key(own);
  });
}

std::vector<NodeName> contender_names(Naming naming, Claim claim, std::string guid, int32_t rank) {
  if (naming != Naming::bridge) return {make_name(naming, claim, guid, rank)};
  // Curator compares a foreign name with the sequence numbers of its own nodes. A name that began with a
  // small digit could sort first, and a Curator contender that is ahead of ours would then wait for it.
  guid.front() = 'f';
  return {make_name(Naming::kazoo, claim, guid), make_name(Naming::curator, claim, guid, rank)};
}

std::vector<Position> one_per_contender(std::vector<Position> line) {
  constexpr size_t kGuidSize = 32;
  constexpr size_t kCuratorPrefixSize = 40;
  std::set<std::string> twins;
  for (const Position& position : line) {
    if (position.name.find("__") != kGuidSize) continue;
    twins.insert(make_name(Naming::curator, Claim::lock, position.name.substr(0, kGuidSize)).prefix);
  }
  std::erase_if(line, [&](const Position& position) {
    return twins.contains(position.name.substr(0, kCuratorPrefixSize));
  });
  return line;
}

client::CreateMode parent_mode(Parents parents, Naming naming) {
  const bool containers =
      parents == Parents::by_layout ? naming == Naming::curator : parents != Parents::persistent;
  return containers ? client::CreateMode::container : client::CreateMode::persistent;
}

size_t parent_levels(Parents parents, size_t own) {
  return parents == Parents::containers ? client::kAllLevels : own;
}

std::string release_marker(const std::string& path) {
  return path + "-released";
}

}  // namespace paddock::recipes
