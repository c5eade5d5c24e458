#include "client/program/shell/ensemble/load_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "protocol/reports/load_ranking.h"

namespace paddock::client::shell {
namespace {

using reports::amount;
using reports::ranked_value;

constexpr std::array<std::pair<const char*, const char*>, 4> kLists = {
    {{"subtrees", "subtree"}, {"paths", "node"}, {"clients", "client"}, {"users", "user"}}};

// With a decimal where it says something.
Json rate(double number) {
  const double tenths = std::round(number * 10) / 10;
  return number < 10 && tenths != std::floor(tenths) ? Json(tenths) : Json(std::llround(number));
}

Json row_of_table(const Json& row, const char* title, const std::string& by, double seconds, double all) {
  const double share = all > 0 ? ranked_value(row, by) / all : 0;
  return {{title, row["name"]},
          {"share %", std::llround(100 * share)},
          {"reads/s", rate(amount(row, "reads") / seconds)},
          {"writes/s", rate(amount(row, "writes") / seconds)},
          {"KiB/s", rate(amount(row, "bytes") / 1024 / seconds)},
          {"ms/s", rate(amount(row, "time_ms") / seconds)},
          {"events/s", rate(amount(row, "events") / seconds)}};
}

}  // namespace

std::string top_text(const Json& top, size_t servers) {
  const std::string by = top.value("by", "requests");
  const double seconds = std::max(1.0, amount(top, "seconds"));
  const Json& total = top.at("total");
  const double all = ranked_value(total, by);
  const auto rate_of = [&](const char* key) { return amount(total, key) / seconds; };
  std::string text =
      fmt::format("{} reads, {} writes and {} events a second, {} KiB/s, on {} server{} in the last {}",
                  cell_text(rate(rate_of("reads"))), cell_text(rate(rate_of("writes"))),
                  cell_text(rate(rate_of("events"))), cell_text(rate(rate_of("bytes") / 1024)), servers,
                  servers == 1 ? "" : "s", top.value("window", "minute"));
  for (const auto& [list, title] : kLists) {
    std::vector<Json> rows;
    for (const Json& row : top.at(list)) rows.push_back(row_of_table(row, title, by, seconds, all));
    if (!rows.empty()) text += "\n\n" + table_text(rows);
  }
  return text;
}

}  // namespace paddock::client::shell
