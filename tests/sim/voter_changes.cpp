#include "tests/sim/voter_changes.h"

#include <numeric>
#include <utility>

#include "tests/sim/net.h"

namespace paddock::sim {
namespace {

// The numbers stand for the ids that a run draws. With an even number of previous voters, a wiped disk is an
// exception of the failure model.
const std::vector<VoterChange>& voter_changes() {
  static const ServerLines one{{1}};
  static const ServerLines three{{1, 2, 3}};
  static const ServerLines five{{1, 2, 3, 4, 5}};
  static const std::vector<VoterChange> changes{
      {"bootstraps three voters", 3, {three}},
      {"bootstraps five voters", 1, {five}},
      {"grows from one to three", 5, {one, three}},
      {"grows from three to five", 8, {three, five}},
      {"grows twice", 2, {one, three, five}},
      {"changes the new voters again", 1, {three, five, {{1, 2, 3, 4, 6}}}},
      {"shrinks from five to three", 1, {five, three}},
      {"lets previous voters observe", 2, {three, {{3, 4, 5}, {1, 2}}}},
      {"grows from two to three", 1, {{{1, 2}}, three}, false},
      {"halves four voters", 1, {{{1, 2, 3, 4}}, {{1, 2}}}, false},
      {"grows to three without a new server", 1, {one, three}, false, {3}},
      {"grows to five without an old and a new server", 1, {three, five}, false, {3, 5}},
  };
  return changes;
}

const VoterChange& draw_weighted(Random& random) {
  uint64_t total = 0;
  for (const VoterChange& change : voter_changes()) total += change.weight;
  uint64_t left = random.below(total);
  auto change = voter_changes().begin();
  for (; left >= change->weight; ++change) left -= change->weight;
  return *change;
}

// People usually count upwards from 0 or 1, which gives new servers the highest ids.
ServerIds draw_server_ids(Random& random, size_t count) {
  const int64_t first = random.one_in(2) ? 0 : 1;
  const bool is_counted = random.one_in(3);
  ServerIds ids(is_counted ? count : static_cast<size_t>(kFirstClient - first));
  std::iota(ids.begin(), ids.end(), first);
  if (is_counted) return ids;
  for (size_t i = 1; i < count; ++i) std::swap(ids[i], ids[i + random.below(ids.size() - i)]);
  std::swap(ids.front(), ids[random.below(count)]);
  ids.resize(count);
  return ids;
}

}  // namespace

VoterChange draw_voter_change(Random& random) {
  VoterChange change = draw_weighted(random);
  int64_t count = 0;
  for (const ServerLines& lines : change.files) count = std::max(count, std::ranges::max(lines.members()));
  change.servers = draw_server_ids(random, static_cast<size_t>(count));
  const auto renumber = [&change](ServerIds& numbers) {
    for (int64_t& number : numbers) number = change.servers[static_cast<size_t>(number - 1)];
  };
  for (ServerLines& lines : change.files) {
    renumber(lines.voters);
    renumber(lines.observers);
  }
  renumber(change.absent);
  return change;
}

}  // namespace paddock::sim
