// Mirror: a copy of one Subtree, which knows when it is a snapshot ("settled").
//
// A mirror starts without a watch, and each confirm() is one subtree read. After follow(), it has a recursive
// watch and reads the znodes that have changed, in rounds. A server sends the event of a change before any
// response that shows the change. So when a round ends without a new event, the copy is the state of the tree
// at the last response. If several rounds fail to end like that, a subtree read settles it.
//
// If the server declines the subtree read, the mirror sets the watch and walks the tree. To settle, it then
// reads the znodes that are likely to change in every round, so that their events need no further one.
//
// It reads everything again after a lost connection, because events may have been missed.
//
// Owner: whoever holds the pointer; the listeners may drop it. Thread: the client's executor. No listener is
// called from inside a public function.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "client/program/agent/port/connection.h"

namespace paddock::agent {

class Mirror : public std::enable_shared_from_this<Mirror> {
 public:
  struct Listener {
    // A znode is new, has changed, or is gone (null). The mirror need not be settled.
    std::function<void(const std::string& path, const Node* node)> read = nullptr;
    // Without it, the mirror makes no effort to settle.
    std::function<void()> settled = nullptr;
  };

  // Starts the first read, whose number is 0. `connection` must outlive the mirror. `allows_stale`: it reads
  // from a server without a quorum while there is no other.
  static std::shared_ptr<Mirror> open(Connection& connection, Scope scope, Listener listener,
                                      bool allows_stale = false);
  // Reads nothing until confirm(), follow() or tick() is called.
  Mirror(Connection& connection, Scope scope, Listener listener, bool allows_stale = false);

  // Keeps the copy up to date from now on. The server then reports every change at or below the anchor.
  void follow();
  // Starts a linearizable read, and returns its number for has_confirmed().
  uint64_t confirm();
  // True: the mirror is settled, and has everything that was committed before confirm() returned `number`,
  // unless it is stale.
  bool has_confirmed(uint64_t number) const { return is_settled() && confirmed_ >= number; }
  bool is_settled() const { return is_current() && changed_.empty() && is_idle(); }
  // True: it has completed a read from its present server.
  bool is_current() const { return is_live() && is_current_; }
  bool is_stale() const { return source_.is_stale; }
  // Starts again if the server has changed, or has refused a request.
  void tick();

  // The data of the anchor's ancestors may be missing.
  const Subtree& subtree() const { return subtree_; }
  // Changes whenever it starts again.
  uint64_t generation() const { return generation_; }

 private:
  // Wraps a callback so that it is dropped if the mirror has gone or has started again.
  template <class T, class Handler>
  client::Callback<T> guarded(Handler handler);
  bool is_live() const { return !has_failed_ && source_ == connection_.source(allows_stale_); }
  bool is_idle() const { return round_.empty() && bytes_in_flight_ == 0; }
  bool needs_subtree_read() const;
  void restart();
  void on_event(const client::Event& event);
  void add_ancestors();
  void start_round();
  void continue_round();
  void start_subtree_read();
  void start_barrier();
  void start_read(const std::string& path, bool lists_children);
  void store(const std::string& path, Node node);
  void forget(const std::string& path);
  void advance();

  Connection& connection_;
  const Listener listener_;
  const bool allows_stale_;
  Subtree subtree_;
  Connection::Source source_;
  client::Subscription watch_;
  bool follows_ = false;
  bool walks_ = false;  // this source has declined the subtree read
  uint64_t requested_ = 0;
  uint64_t confirmed_ = 0;

  // Of this generation.
  uint64_t generation_ = 0;
  bool has_failed_ = true;
  bool is_current_ = false;
  std::set<std::string> changed_;      // for the next round
  std::map<std::string, bool> round_;  // paths still to read; true: and to list
  std::multiset<std::string> reading_;
  size_t bytes_in_flight_ = 0;  // estimated
  size_t unsettled_rounds_ = 0;
  std::set<std::string> busy_;    // changed during those rounds
  std::set<std::string> unseen_;  // znodes of the previous generation
};

}  // namespace paddock::agent
