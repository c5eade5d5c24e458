// OutputBudget bounds the memory of all unsent responses. It counts the copies that wait for a socket, and
// what the handler holds (ClientHandler::held_output_bytes()). A value that responses share with the tree
// counts only after it has changed, and then once.
//
// The share of the bound that is in use decides which requests are read:
//
//   1/2   A connection with more than kFloorBytes waits until its client has read them.
//   3/4   So does one whose client reads only after it has sent. A response above 1 MiB waits.
//   1     A response above kFloorBytes waits.
//
// A client that reads small responses therefore never waits for others. The sum exceeds the bound by at most
// one response, and by twice kFloorBytes for each connection. SlowReaders closes the connections that would
// keep others waiting, and those that keep too many changed values in memory.
//
// Owner: ClientServer. Threads: the loop thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "server/net/clients/client_server.h"

namespace paddock::net {

class OutputBudget {
 public:
  static constexpr size_t kFloorBytes = 16 << 10;

  // The copies in the output of one connection. A copy counts until the socket has taken all of its output.
  class Account {
   public:
    size_t bytes() const { return copied_bytes_; }
    // Output of `bytes` was queued, of which `copied` are not shared.
    void add(OutputBudget& budget, size_t bytes, size_t copied);
    // Only the last `unsent` bytes are still queued.
    void settle(OutputBudget& budget, size_t unsent);

   private:
    struct Entry {
      size_t bytes = 0;
      size_t copied = 0;
    };

    size_t copied_bytes_ = 0;
    size_t queued_bytes_ = 0;
    std::vector<Entry> entries_;  // oldest first
  };

  // `handler` must outlive the budget.
  OutputBudget(const ClientHandler& handler, size_t max_bytes) : handler_(handler), max_bytes_(max_bytes) {}

  size_t max_bytes() const { return max_bytes_; }
  void set_max_bytes(size_t bytes) { max_bytes_ = bytes; }
  void set_ceiling(size_t bytes) { ceiling_ = bytes; }
  size_t used_bytes() const { return copied_bytes_ + handler_.held_output_bytes(); }

  // The bytes that responses may add before the first rule applies. Callers need no other check until then.
  size_t room() const { return max_bytes_ / 2 - std::min(used_bytes(), max_bytes_ / 2); }
  // Whether a connection with more than kFloorBytes is read.
  bool allows_backlog(bool sends_first) const {
    return used_bytes() < (sends_first ? max_bytes_ / 4 * 3 : max_bytes_ / 2);
  }
  // How much must be freed before a response of this size is made. 0: it need not wait.
  size_t excess_for(size_t response_bytes) const;
  // How much of the changed values stalled readers must give up, and how much any reader must.
  size_t outdated_excess() const;
  size_t urgent_excess() const {
    return std::min(outdated_excess(), std::max(used_bytes(), ceiling_) - ceiling_);
  }

 private:
  const ClientHandler& handler_;
  size_t max_bytes_;
  size_t ceiling_ = 0;       // see ClientServer::limit_responses()
  size_t copied_bytes_ = 0;  // of all accounts
};

}  // namespace paddock::net
