// SharedValue: bytes that many read and change; Curator's SharedValue. Whoever wants to be told of changes
// has DataWatch.
//
//   SharedValue color(zk, "/color", "red");
//   const Outcome<SharedValue::Seen> seen = co_await color.get();
//   const Outcome<SharedValue::Seen> changed = co_await color.try_set(seen.value, "blue");
//
// Thread rule: the client's executor.
#pragma once

#include <cstdint>
#include <string>

#include "client/recipes/hold.h"

namespace paddock::recipes {

class SharedValue {
 public:
  struct Seen {
    std::string data;
    int32_t version = 0;
    [[no_unique_address]] client::coro_detail::CoAwaitCheck co_await_check = PADDOCK_CO_AWAIT_CHECK;
  };

  // `seed`: what it is at first, where nobody has made it yet.
  SharedValue(ClientPtr zk, std::string path, std::string seed = {});

  Async<Outcome<Seen>> get(Limits limits = {});
  // Whatever it is now.
  Async<Outcome<Nothing>> set(std::string data, Limits limits = {});
  // bad_version: it is not what was seen any more. connection_loss: it is unknown whether it was changed.
  Async<Outcome<Seen>> try_set(Seen seen, std::string data, Limits limits = {});

 private:
  const ClientPtr zk_;
  const std::string path_;
  const std::string seed_;
};

}  // namespace paddock::recipes
