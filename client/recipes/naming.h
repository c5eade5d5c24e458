// The names of sequential nodes that stand in line in one directory: how other libraries write them, and how
// they are read. Pure.
//
//   kazoo    <guid>__lock__0000000007      readers: <guid>__rlock__...
//   curator  _c_<g-u-i-d>-lock-0000000007  read-write locks: _c_<g-u-i-d>-__READ__..., __WRIT__...
//            elections: _c_<g-u-i-d>-latch-0000000007-lock-0000000007; see make_name()
//
// Invariants
// 1. Every known spelling is read, whichever one is written: programs of different libraries see each other
//    as far as their own reading allows. Other children are nobody's place in the line.
// 2. The order is that of the server's counter, by the number alone whatever is in front of it; and where the
//    counter has come to its end, that of creation. For servers from 3.6 on stay at 2147483647, and Apache's
//    count on from -2147483648 for as long as creations are under way together, and then give 2147483647
//    again. Older ones go on from there for good.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/client/records.h"

namespace paddock::recipes {

enum class Naming {
  kazoo,
  curator,
  bridge,  // one node of each in one transaction: no single name makes both libraries wait for us
};

// How a recipe creates its directory and that directory's missing ancestors. Existing znodes keep their type.
// The server deletes a container some time after its last child. kazoo's recipes create their directory only
// once and fail if it is deleted, so do not use containers for a path that kazoo uses.
enum class Parents {
  by_layout,  // own_container in Curator's layout, otherwise persistent
  persistent,
  containers,     // the ancestors too, so a value that is stored in one of them vanishes with it
  own_container,  // the recipe's path is a container, and its ancestors are persistent
};
// The arguments of client::ensure_levels(). `own`: how many levels of the directory belong to the recipe.
client::CreateMode parent_mode(Parents parents, Naming naming = Naming::kazoo);
size_t parent_levels(Parents parents, size_t own = 1);

// What a place in the line is for.
enum class Claim { lock, read, write, latch, lease, leader };

struct Position {
  std::string name;
  std::string number;  // as the server wrote it
  int32_t sequence = 0;
  bool shared = false;  // a reader: only writers are in its way
  Zxid made = {};       // where numbers_ended()

  // The number says no more than that whoever has a smaller one, of those from 0 on, came before.
  bool numbers_ended() const;
  // True: one's numbers, or creations, are the other's: nobody was first.
  bool came_with(const Position& other) const;
};

std::optional<Position> parse_position(std::string_view name);

// The places among `children`; not in order yet.
std::vector<Position> places(const std::vector<std::string>& children);

// The part of a long queue that decides a contender's turn: those of its `own` nodes that are among
// `children`, and the `count` nearest readers and the `count` nearest writers before the first of them. In no
// order. If the numbers of the directory have ended, it is all of `children`.
std::vector<std::string> nearest_places(std::vector<std::string> children,
                                        const std::vector<std::string>& own, size_t count);

// First come first. Whose numbers_ended() must know when they were `made`.
void put_in_order(std::vector<Position>& line);

// The index of `name`.
std::optional<size_t> place_of(const std::vector<Position>& line, std::string_view name);

// What stands before the sequence number: `prefix`, which holds the guid, and `rest`. `naming`: not bridge.
struct NodeName {
  std::string prefix;
  std::string rest;
};
// Curator's LeaderLatch sorts names by the text after "latch-", and its other recipes by that after "lock-".
// The name for Claim::leader has both. `rank`, its number for latches, predicts the sequence number.
NodeName make_name(Naming naming, Claim claim, const std::string& guid, int32_t rank = 0);
// False if a LeaderLatch would sort `own`, a name for Claim::leader, before an older one of `children`.
bool is_in_order_for_latches(const std::vector<std::string>& children, const std::string& own);

// The nodes of one contender: two with Naming::bridge, kazoo's first, and otherwise one.
std::vector<NodeName> contender_names(Naming naming, Claim claim, std::string guid, int32_t rank = 0);
// Removes the second node of each bridge contender.
std::vector<Position> one_per_contender(std::vector<Position> line);

// The path of a node that exists only within the transaction in which a holder deletes its node `path`. A
// watch on it tells a release from the departure of a contender that was still waiting.
std::string release_marker(const std::string& path);

}  // namespace paddock::recipes
