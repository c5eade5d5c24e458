// Call is one running function of a Connection. It counts the call as running, combines everything that may
// end its waits, and turns the client's error codes into the program's.
//
// Owner: the stack of the calling thread, through perform().
#pragma once

#include <paddock/paddock.h>

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "client/facade/core.h"
#include "client/recipes/hold.h"

namespace paddock::facade {

using StopHook = std::stop_callback<std::function<void()>>;

// A lock whose Work runs on this thread. The locks of one thread form a stack.
class HeldLock {
 public:
  // The arguments must outlive the object.
  HeldLock(const Core& core, const std::string& path, const recipes::Hold& hold);
  ~HeldLock();
  HeldLock(const HeldLock&) = delete;
  HeldLock& operator=(const HeldLock&) = delete;

  static std::vector<const HeldLock*> of_this_thread(const Core& core);
  const std::string& path() const { return path_; }
  const recipes::Hold& hold() const { return hold_; }

 private:
  const Core& core_;
  const std::string& path_;
  const recipes::Hold& hold_;
  const HeldLock* const outer_;
};

// Whether the locks that the calling thread holds apply to a call.
enum class Fencing { none, by_held_locks };

struct CallRequest {
  std::string_view function;
  std::string_view path;
  Timeout timeout;
  Fencing fencing = Fencing::none;
};

Error call_error(const CallRequest& request, Errc code, const std::string& detail = {});

class Call {
 public:
  // Requires: Core::enter() has succeeded. The destructor leaves.
  Call(std::shared_ptr<Core> core, CallRequest request);
  ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  Core& core() const { return *core_; }
  client::BlockingClient& zk() const { return core_->zk(); }
  const std::string& path() const { return path_; }
  // Reached by the timeout, by its stop token, by close(), and by the loss of one of held_locks().
  const client::Limits& limits() const { return limits_; }
  // Empty with Fencing::none. The result is valid on any thread for as long as the call runs.
  const std::vector<const HeldLock*>& held_locks() const { return held_locks_; }
  bool has_lost_a_lock() const;

  // Waits for a connection, and logs a warning if that takes long.
  ErrorCode await_connection() const;
  // Makes the next reads see every write that is complete now.
  std::optional<Error> catch_up() const;
  // True if a request that failed with `err` was not applied and may succeed now. May pause first.
  bool may_retry(ErrorCode err) const;
  // Repeats `read`, which returns an Outcome, until it has a lasting result.
  template <class Read>
  auto read(const Read& read) const {
    for (;;) {
      auto outcome = read();
      if (outcome.err != ErrorCode::connection_loss && !may_retry(outcome.err)) return outcome;
    }
  }

  Error error(Errc code, const std::string& detail = {}) const { return call_error(request_, code, detail); }
  Error error(ErrorCode err, const std::string& detail = {}) const;

 private:
  Errc end_of_wait() const;

  const std::shared_ptr<Core> core_;
  const CallRequest request_;
  const std::string path_;
  const std::vector<const HeldLock*> held_locks_;
  std::stop_source stop_;
  const client::Limits limits_;
  std::list<StopHook> hooks_;
};

// Returns an error if the call must not start. Otherwise Core::enter() has succeeded.
std::optional<Error> admit(Core* core, const CallRequest& request);

// Runs `body(Call&)`, which returns an Expected<T>.
template <class T, class Body>
Expected<T> perform(const std::shared_ptr<Core>& core, const CallRequest& request, const Body& body) {
  if (const auto error = admit(core.get(), request)) return *error;
  // The program's Work may fork, and the child may return through this frame.
  const auto call = make_process_local<Call>(core, request);
  return body(*call);
}

}  // namespace paddock::facade
