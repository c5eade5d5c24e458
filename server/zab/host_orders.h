// HostOrders: what the host has told this server and what holds for every role that it takes, until it is
// told otherwise.
//
// Owner: EngineState. Volatile.
#pragma once

#include <algorithm>
#include <cstdint>

namespace paddock::zab {

class HostOrders {
 public:
  // It leads no epoch up to `last` (Engine::pass_epochs).
  void pass_epochs(uint32_t last) { passed_epoch_ = std::max(passed_epoch_, last); }
  uint32_t passed_epoch() const { return passed_epoch_; }

  // It is about to be stopped: it does not count itself among the servers that stay.
  void set_leaving(bool leaves) { leaves_ = leaves; }
  bool leaves() const { return leaves_; }

  // See Engine::set_state_suspect().
  void set_state_suspect(bool is_suspect) { is_state_suspect_ = is_suspect; }
  bool is_state_suspect() const { return is_state_suspect_; }

 private:
  bool is_state_suspect_ = false;
  uint32_t passed_epoch_ = 0;
  bool leaves_ = false;
};

}  // namespace paddock::zab
