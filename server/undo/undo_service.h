// UndoService: plans and applies the web console's undos with client/tree, the code of `paddock restore`.
//
// That code blocks, so each job gets a thread, and one job runs at a time. The requests of the page are:
//
//   undo          makes a plan, which replaces the visitor's previous one
//   undo/apply    applies that plan, once
//   undo/status   reports on it
//   undo/stop     discards it, or stops it after the requests in flight
//
// Each responds when the job has ended, or after a second with its progress.
//
// Owner: ConsoleSessions. Threads: the loop thread.
//
// Invariants
// 1. A job reaches the tree only through a session with its visitor's address and login (visitor_session.h).
// 2. What is applied is the stored plan that the visitor has seen. Nodes that have changed since are skipped.
// 3. A plan is found only by its visitor's token, and ends with that token. A running undo is finished.
// 4. The plans that wait for their visitors take at most kMostBytes together. The oldest are dropped first.
// 5. No password is kept while a plan waits.
//
// Failure: after a lost connection, a stop or a shutdown, the next plan holds the remaining steps.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "server/console/undo_request.h"
#include "server/undo/visitor.h"
#include "server/zookeeper/service.h"

namespace paddock::undo {

class LocalConnection;

class UndoService {
 public:
  static constexpr size_t kMostNodes = 10'000;
  static constexpr size_t kMostBytes = 64 << 20;

  struct Host {
    boost::asio::io_context& loop;
    zookeeper::Service& service;
    std::function<void()> on_work;  // the service has got something to do
    int32_t max_frame;              // jute.maxbuffer
    // The memory that the server can spare, in bytes.
    std::function<size_t()> spare_memory;
    std::function<bool(const std::string& token)> is_logged_in;
    bool is_isolated = false;
  };
  using Reply = std::function<void(http::AnswerMaker)>;

  explicit UndoService(Host host);
  // Abandons the running job, and waits for its thread.
  ~UndoService();
  UndoService(const UndoService&) = delete;
  UndoService& operator=(const UndoService&) = delete;

  // Requires: the request's login, if its action has one, is that of the visitor's token.
  void answer(const Visitor& visitor, const console::UndoRequest& request, const Reply& reply);

  // False: it is for another client.
  bool take(zookeeper::ClientOutput& output);
  // Call it after each batch: a connection that had to wait may go on.
  void resume();
  // Drops the plans of visitors who have left.
  void tick();

 private:
  struct Job;
  using JobPtr = std::shared_ptr<Job>;

  void plan(const Visitor& visitor, const console::UndoRequest& request, const Reply& reply);
  void enqueue(const JobPtr& job, const std::string& login);
  void stop(const JobPtr& job);
  void drop(const JobPtr& job);
  void reply_when_ended(const JobPtr& job, const Reply& reply);
  void respond(Job& job);
  void start_next();
  std::function<void()> worker_for(const JobPtr& job);
  void join();
  void finish(const JobPtr& job);
  void limit_stored_plans(const JobPtr& newest);

  const Host host_;
  int64_t last_id_ = 0;
  uint64_t last_connection_ = 0;
  std::map<std::string, JobPtr> jobs_;  // by token
  std::deque<JobPtr> queue_;
  // These three are set while a job runs.
  JobPtr running_;
  std::shared_ptr<LocalConnection> connection_;
  std::thread thread_;
};

}  // namespace paddock::undo
