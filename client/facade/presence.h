// Presence is an ephemeral node that a recipe keeps for the program: that of a member, of a service's
// instance, or of keep_node(). Its destructor ends the recipe as paddock::Registration describes.
//
// Owner: the program's handle. Thread rule: any thread except the client's.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "client/facade/call.h"

namespace paddock::facade {

class Presence {
 public:
  struct Keeper {
    std::shared_ptr<void> recipe;  // is destroyed on the client's thread
    std::stop_token cleaned_up;    // fires after that, when the node needs no deletion any more

    // For a start that is refused.
    static Keeper none() {
      std::stop_source cleaned_up;
      cleaned_up.request_stop();
      return {nullptr, cleaned_up.get_token()};
    }
  };

  // `directory` is the node's parent. `start` runs on the client's thread. `function`: a literal.
  Presence(const Call& call, std::string_view function, std::string directory,
           const std::function<Keeper()>& start);
  ~Presence();
  Presence(const Presence&) = delete;
  Presence& operator=(const Presence&) = delete;

  // Without this, the destructor does not wait, because a call that has failed must not outlast its timeout.
  void confirm() { is_confirmed_ = true; }
  const std::shared_ptr<Backend>& backend() const { return backend_; }
  const std::string& directory() const { return directory_; }

 private:
  HeldLocks running_scope() const;

  const std::shared_ptr<Backend> backend_;
  const std::string_view function_;
  const std::string directory_;
  const HeldLocks started_under_;
  std::stop_token cleaned_up_;
  client::Subscription recipe_;
  bool is_confirmed_ = false;
};

}  // namespace paddock::facade
