#include "tests/sim/seed_arguments.h"

#include <fmt/format.h>
#include <getopt.h>

#include <cstdlib>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

#include "protocol/base/text.h"

namespace paddock::sim {
namespace {

// "7" or "1..500".
std::optional<std::pair<uint64_t, uint64_t>> range_of(std::string_view text) {
  const size_t dots = text.find("..");
  const auto first = parse_number(text.substr(0, dots));
  const auto last = dots == std::string_view::npos ? first : parse_number(text.substr(dots + 2));
  if (!first || !last || *first < 0 || *last < *first) return std::nullopt;
  return std::pair(static_cast<uint64_t>(*first), static_cast<uint64_t>(*last));
}

void set_option(const SimOption& wanted, const char* value) {
  if (const auto* flag = std::get_if<bool*>(&wanted.target)) **flag = true;
  if (const auto* text = std::get_if<std::string*>(&wanted.target)) **text = value;
  if (const auto* number = std::get_if<int*>(&wanted.target)) {
    **number = static_cast<int>(parse_number(value).value_or(-1));
    if (**number < 0) reject_arguments(fmt::format("--{} takes a number, not '{}'", wanted.name, value));
  }
}

}  // namespace

void reject_arguments(const std::string& message) {
  fmt::print(stderr, "{}\n", message);
  std::exit(2);
}

void SeedArguments::parse(int argc, char** argv, const char* summary, std::vector<SimOption> options) {
  std::string seeds = fmt::format("{}..{}", first, last);
  options.insert(options.begin(), {{"seeds", &seeds, "which seeds: 7 or 1..500; 1..100 if none are named"},
                                   {"seed", &seeds, "the same"},
                                   {"trace", &trace, "tell everything that happens"},
                                   {"verbose", &verbose, "a report of each seed"},
                                   {"keep-going", &keep_going, "go on after a seed that broke a rule"}});
  // getopt_long() rejects an ambiguous abbreviation only if the options have different codes.
  constexpr int kFirstCode = 256;
  std::vector<::option> table;
  for (const SimOption& each : options) {
    const int has_value = std::holds_alternative<bool*>(each.target) ? no_argument : required_argument;
    table.push_back({each.name.c_str(), has_value, nullptr, kFirstCode + static_cast<int>(table.size())});
  }
  table.push_back({"help", no_argument, nullptr, 'h'});
  table.push_back({});
  int code = 0;
  while ((code = ::getopt_long(argc, argv, "h", table.data(), nullptr)) >= kFirstCode)
    set_option(options[static_cast<size_t>(code - kFirstCode)], optarg);
  if (code == 'h') {
    fmt::print("{}\n\n", summary);
    for (const SimOption& each : options) fmt::print("  --{:<24} {}\n", each.name, each.help);
    std::exit(0);
  }
  if (code != -1 || optind < argc) reject_arguments("invalid arguments; --help lists the options");
  const auto range = range_of(seeds);
  if (!range) reject_arguments(fmt::format("--seeds takes 7 or 1..500, not '{}'", seeds));
  std::tie(first, last) = *range;
}

std::string coverage_text(const std::map<std::string, uint64_t>& runs) {
  std::string text;
  for (const auto& [kind, count] : runs)
    text += fmt::format("{}{} {}", text.empty() ? "" : ", ", kind, count);
  return text;
}

}  // namespace paddock::sim
