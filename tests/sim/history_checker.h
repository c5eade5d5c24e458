// HistoryChecker: no acknowledged write of a history that was ever served disappears but by an operator's
// command.
//   H1  what a directory holds as committed is there when its server serves again
//   H2  a transaction is logged behind the one that it was proposed behind: two histories are never mixed
//   H3  who leads holds all that was acknowledged in its history; and it begins none while one of its voters
//       holds one, unless the operator has said that it may
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "protocol/base/ids.h"

namespace paddock::sim {

class HistoryChecker {
 public:
  // Of a transaction; 0: the beginning.
  using Number = uint64_t;
  using Directory = uint64_t;

  // Returns its number.
  Number proposed(Number behind);
  // The leader that has proposed it has it committed: its client hears so.
  void acknowledged(Number txn);
  // `voters`: the directories of those that its configuration names.
  void leads(ServerId server, Number last, const std::vector<Directory>& voters, bool may_begin) const;
  // From now on, its directory must always have `last`.
  void serves(ServerId server, Directory directory, Number last);
  // The operator has made a copy.
  void copied(Directory from, Directory to) { held_[to] = held_[from]; }

  // A forced recovery continues from `last`, and gives up all later transactions.
  void recovered(Directory directory, Number last);
  // `server` logs `txn` after `behind`.
  void logged(ServerId server, Number behind, Number txn) const;

  // Whether the history that ends with `last` has `txn`.
  bool has(Number last, Number txn) const;
  Number held(Directory directory) const;
  size_t written() const { return txns_.size(); }

 private:
  struct Txn {
    Number behind = 0;
    Number first = 0;  // of its history
    size_t length = 0;
  };

  std::map<Number, Txn> txns_;
  std::map<Number, Number> acknowledged_;  // the last one, by the first of its history
  std::map<Directory, Number> held_;       // the last one that was committed
};

}  // namespace paddock::sim
