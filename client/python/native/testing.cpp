// The C interface of paddock.testing: the calls of <paddock/testing.h> as operations (interface.h).
//
// Owner: Python picks the handle of a server, which lives from "open" to "close" or to the process's exit.
// Threads: any. Calls on one server may overlap, and "close" waits for them. Later ones fail with `closed`.
#include <paddock/testing.h>

#include <map>
#include <mutex>
#include <optional>
#include <shared_mutex>

#include "client/python/native/operation.h"

namespace paddock::python {
namespace {

class ServerSlot {
 public:
  // "open" takes the program and its settings, "expire_connection" a handle, and the others a name or
  // nothing.
  Fields perform(const std::string& call, const Fields& arguments) {
    if (call == "open" || call == "close") {
      const std::scoped_lock guard(mutex_);
      if (call == "close") {
        is_closed_ = true;
        server_.reset();
      } else if (!is_closed_) {  // after an interrupt, the thread of "close" can come first
        server_.emplace(testing::ServerOptions{arguments.at(0), {arguments.begin() + 1, arguments.end()}});
      }
      return {};
    }
    const std::shared_lock guard(mutex_);
    if (!server_) throw Error(Errc::closed, "the test server is closed; create a new Server");
    if (call == "stop") server_->stop();
    if (call == "start") server_->start();
    if (call == "restart") server_->restart();
    if (call == "expire_connection") server_->expire_session(*connection_of(std::stoull(arguments.at(0))));
    const auto for_clients = [&](const auto&... name) {
      if (call == "cut_off") server_->cut_off(name...);
      if (call == "reconnect") server_->reconnect(name...);
      if (call == "expire_session") server_->expire_session(name...);
      return call == "address" ? Fields{server_->address(name...)} : Fields{};
    };
    return arguments.empty() ? for_clients() : for_clients(arguments[0]);
  }

 private:
  std::shared_mutex mutex_;  // guards the fields below
  std::optional<testing::Server> server_;
  bool is_closed_ = false;
};

// An unknown handle gets an empty slot. Callers have the GIL, so os.fork() never finds the mutex locked.
std::shared_ptr<ServerSlot> server_slot(uint64_t handle, std::string_view call) {
  static std::mutex mutex;
  // Never destroyed, because threads may use a server during exit. The servers end with the process anyway.
  static auto& slots = *new std::map<uint64_t, std::shared_ptr<ServerSlot>>;
  const std::scoped_lock guard(mutex);
  auto slot = slots.contains(handle) ? slots[handle] : std::make_shared<ServerSlot>();
  if (call == "open") slots[handle] = slot;
  if (call == "close") slots.erase(handle);
  return slot;
}

}  // namespace

// Starts the operation `op`, and does not block. The arguments are copied.
extern "C" void paddock_testing_call(uint64_t op, uint64_t server, const char* call,
                                     const char* const* arguments, size_t count) noexcept {
  run_detached(op, [slot = server_slot(server, call), name = std::string(call),
                    fields = Fields(arguments, arguments + count)] { return slot->perform(name, fields); });
}

}  // namespace paddock::python
