#include "tests/sim/history_checker.h"

#include "tests/sim/violation.h"

namespace paddock::sim {

HistoryChecker::Number HistoryChecker::proposed(Number behind) {
  const Number number = txns_.size() + 1;
  const Txn before = behind == 0 ? Txn{} : txns_.at(behind);
  txns_[number] = {behind, behind == 0 ? number : before.first, before.length + 1};
  return number;
}

bool HistoryChecker::has(Number last, Number txn) const {
  if (txn == 0) return true;
  const size_t length = txns_.at(txn).length;
  while (last != 0 && txns_.at(last).length > length) last = txns_.at(last).behind;
  return last == txn;
}

void HistoryChecker::acknowledged(Number txn) {
  Number& last = acknowledged_[txns_.at(txn).first];
  if (has(last, txn)) return;  // a deposed leader may receive its acknowledgements late
  require(has(txn, last), "H3", "transaction {} is acknowledged, and does not have {}, which was", txn, last);
  last = txn;
}

void HistoryChecker::logged(ServerId server, Number behind, Number txn) const {
  require(txns_.at(txn).behind == behind, "H2", "s{} logs {} after {}, but it was proposed after {}",
          server.value, txn, behind, txns_.at(txn).behind);
}

void HistoryChecker::recovered(Directory directory, Number last) {
  held_[directory] = last;
  if (last != 0) acknowledged_[txns_.at(last).first] = last;
}

void HistoryChecker::serves(ServerId server, Directory directory, Number last) {
  require(has(last, held(directory)), "H1", "s{} serves up to {}, and its directory has held {}",
          server.value, last, held(directory));
  held_[directory] = last;
}

void HistoryChecker::leads(ServerId server, Number last, const std::vector<Directory>& voters,
                           bool may_begin) const {
  if (last != 0) {
    const auto known = acknowledged_.find(txns_.at(last).first);
    require(known == acknowledged_.end() || has(last, known->second), "H3",
            "s{} leads up to {}, and {} was acknowledged in its history", server.value, last,
            known == acknowledged_.end() ? 0 : known->second);
    return;
  }
  for (const Directory voter : voters) {
    require(may_begin || held(voter) == 0, "H3", "s{} begins a history, and a voter holds one up to {}",
            server.value, held(voter));
  }
}

HistoryChecker::Number HistoryChecker::held(Directory directory) const {
  const auto found = held_.find(directory);
  return found == held_.end() ? 0 : found->second;
}

}  // namespace paddock::sim
