// Implements interface.h: turns each call and its fields into a call of <paddock/paddock.h>.
#include <dlfcn.h>
#include <paddock/paddock.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <system_error>

#include "client/python/native/interface.h"
#include "client/python/native/operation.h"
#include "client/python/native/session.h"

namespace paddock::python {
namespace {

constexpr std::chrono::seconds kExitTimeout(5);
constexpr uint64_t kDone = 2;  // the status of a closed connection or an unknown handle

using OperationPtr = std::shared_ptr<Operation>;

struct Request {
  std::string call;
  Fields fields;  // the first one is the path, except for "multi"
  Timeout timeout;
};

ConnectOptions connect_options(const Fields& fields) {
  size_t index = 1;
  const auto text = [&] { return fields.at(index++); };
  const auto number = [&] { return std::stoi(text()); };
  ConnectOptions options;
  options.session_timeout = std::chrono::milliseconds(number());
  options.layout = static_cast<LockLayout>(number());
  options.id = text();
  options.private_nodes = number() != 0;
  // The elements of a braced list are evaluated in order.
  if (number() != 0) options.tls = TlsFiles{text(), text(), text(), text(), text(), number() != 0};
  if (number() != 0) options.login = UserLogin{static_cast<UserLogin::Method>(number()), text(), text()};
  return options;
}

// Four fields for each operation. An empty version matches any.
std::vector<WriteOp> write_operations(const Fields& fields) {
  std::vector<WriteOp> operations;
  for (size_t index = 0; index < fields.size(); index += 4) {
    const std::string& version = fields.at(index + 3);
    operations.push_back({static_cast<WriteOp::Kind>(std::stoi(fields[index])), fields[index + 1],
                          fields[index + 2], version.empty() ? WriteOp::Version() : std::stoi(version)});
  }
  return operations;
}

template <class T>
Expected<Fields> as_fields(const Expected<T>& result) {
  if (!result) return Error(result.code(), result.message());
  if constexpr (std::is_void_v<T>) {
    return Fields();
  } else if constexpr (std::is_same_v<T, Node>) {
    return Fields{result->data, std::to_string(result->version)};
  } else if constexpr (std::is_same_v<T, std::string>) {
    return Fields{result.value()};
  } else {
    return result;
  }
}

// Keeps the operation active until Python ends it. `clean_up` may block, so it then runs on a native thread.
void keep_until_end(const OperationPtr& op, const std::function<void()>& clean_up) {
  op->activate([op, clean_up] {
    op->session()->run([op, clean_up] {
      op->attempt(clean_up);
      op->finish(Fields());
    });
  });
}

void keep_registration(const OperationPtr& op, Registration registration) {
  keep_until_end(op, [kept = std::make_shared<Registration>(std::move(registration))] { *kept = {}; });
}

void start_watch(const OperationPtr& op, const Connection& zk, const Request& request) {
  // Only a watch that cannot start calls back on the thread that starts it.
  static thread_local bool starts_watches = false;
  starts_watches = true;
  const auto deliver = [op](const auto& value) {
    starts_watches ? op->finish(as_fields(value)) : op->publish(as_fields(value));
  };
  const std::string& path = request.fields.at(0);
  keep_registration(op, request.call == "watch" ? zk.watch(path, deliver) : zk.watch_members(path, deliver));
}

void perform(const OperationPtr& op, const Connection& zk, const Request& request) {
  const auto& [call, fields, timeout] = request;
  const auto finish = [&op](const auto& result) { op->finish(as_fields(result)); };
  const auto number = [&request](size_t index) { return std::stoi(request.fields.at(index)); };
  const ScopedWork hold = [&op](const LockScope& lock) { op->hold(lock); };
  if (call == "multi") return finish(zk.multi(write_operations(fields), timeout));
  const std::string& path = fields.at(0);
  if (call == "lock") return finish(zk.with_lock(path, timeout, hold));
  if (call == "read_lock") return finish(zk.with_read_lock(path, timeout, hold));
  if (call == "write_lock") return finish(zk.with_write_lock(path, timeout, hold));
  if (call == "semaphore") return finish(zk.with_semaphore(path, number(1), timeout, hold));
  if (call == "lead") return finish(zk.lead(path, timeout.stop, hold));
  if (call == "leader") return finish(zk.leader(path, timeout));
  if (call == "members") return finish(zk.members(path, timeout));
  if (call == "get") return finish(zk.get(path, timeout));
  if (call == "children") return finish(zk.children(path, timeout));
  if (call == "create") return finish(zk.create(path, fields.at(1), timeout));
  if (call == "set" && fields.at(2).empty()) return finish(zk.set(path, fields[1], timeout));
  if (call == "set") return finish(zk.set(path, fields[1], number(2), timeout));
  if (call == "remove" && fields.at(1).empty()) return finish(zk.remove(path, timeout));
  if (call == "remove") return finish(zk.remove(path, number(1), timeout));
  if (call == "join") return keep_registration(op, zk.join(path, fields.at(1), timeout).value());
  if (call == "watch" || call == "watch_members") return start_watch(op, zk, request);
  throw Error(Errc::bad_arguments, "unknown call " + call);
}

void start_connection(uint64_t handle, const Fields& fields) {
  const auto session = std::make_shared<Session>(fields.at(0), connect_options(fields));
  const auto op = Table::instance().add_operation(handle, session);
  Table::instance().remember_connection(op);
  keep_until_end(op, [session] { session->close(); });
}

void start_call(uint64_t handle, const OperationPtr& scope, uint64_t term, Request request) {
  const auto lock = scope ? scope->lock_of(term) : nullptr;
  if (term != 0 && !lock) throw Error(Errc::lost, request.call + ": the lock has been released");
  if (!scope || !scope->session()) throw Error(Errc::closed, request.call + ": the connection is closed");
  const auto op = Table::instance().add_operation(handle, scope->session());
  request.timeout.stop = op->stop_token();
  op->session()->run([op, lock, request = std::move(request)] {
    op->attempt([&] {
      const std::shared_ptr<const Connection> zk = lock ? lock : op->session()->connection();
      perform(op, *zk, request);
    });
  });
}

// If Python has used OpenSSL before the library, as `import asyncio` does, exit() frees OpenSSL's state, and
// the thread of an open connection crashes. That handler cannot be removed, so the process ends at its start.
void exit_before_openssl_cleanup() {
  static int exit_code = 0;
  const auto at_cleanup = reinterpret_cast<int (*)(void (*)())>(::dlsym(RTLD_DEFAULT, "OPENSSL_atexit"));
  if (at_cleanup == nullptr || ::on_exit([](int code, void*) { exit_code = code; }, nullptr) != 0) return;
  at_cleanup([] {
    ::fcloseall();  // flushes as exit() does; fflush() would wait for a thread that reads standard input
    std::_Exit(exit_code);
  });
}

}  // namespace
}  // namespace paddock::python

using paddock::python::Table;

void paddock_op_start(uint64_t op, uint64_t scope, uint64_t term, const char* call, double timeout_s,
                      const char* fields, size_t size) noexcept {
  using namespace paddock::python;
  try {
    Request request{call, decode_fields({fields, size}), paddock::Timeout::never()};
    if (std::isfinite(timeout_s)) request.timeout = std::chrono::duration<double>(timeout_s);
    if (request.call == "connect") return start_connection(op, request.fields);
    start_call(op, Table::instance().operation(scope), term, std::move(request));
  } catch (const std::exception&) {
    Table::instance().add_operation(op, nullptr)->attempt([] { throw; });
  }
}

uint64_t paddock_op_status(uint64_t op) noexcept {
  const auto found = Table::instance().operation(op);
  return found ? found->status() : paddock::python::kDone;
}

size_t paddock_op_result(uint64_t op, char* buffer, size_t capacity) noexcept {
  const auto found = Table::instance().operation(op);
  return found ? found->copy_result(buffer, capacity) : 0;
}

bool paddock_op_is_lost(uint64_t op, uint64_t term) noexcept {
  const auto found = Table::instance().operation(op);
  const auto lock = found ? found->lock_of(term) : nullptr;
  return !lock || lock->is_lost();
}

void paddock_op_stop(uint64_t op) noexcept {
  if (const auto found = Table::instance().operation(op)) found->stop();
}

void paddock_op_end_term(uint64_t op, bool throws) noexcept {
  if (const auto found = Table::instance().operation(op)) found->end_term(throws);
}

void paddock_op_end(uint64_t op) noexcept {
  if (const auto found = Table::instance().operation(op)) found->end();
}

void paddock_op_free(uint64_t op) noexcept {
  paddock_op_end(op);
  Table::instance().remove(op);
}

int paddock_queue_open(uint64_t queue) noexcept {
  try {
    return Table::instance().add_queue(queue)->descriptor();
  } catch (const std::system_error& error) {
    return -error.code().value();
  } catch (const std::bad_alloc&) {
    return -ENOMEM;
  }
}

void paddock_queue_subscribe(uint64_t queue, uint64_t op) noexcept {
  if (const auto found = Table::instance().operation(op)) found->subscribe(Table::instance().queue(queue));
}

uint64_t paddock_queue_next(uint64_t queue) noexcept {
  const auto found = Table::instance().queue(queue);
  return found ? found->next() : 0;
}

void paddock_queue_free(uint64_t queue) noexcept {
  Table::instance().remove(queue);
}

size_t paddock_log_take(char* buffer, size_t capacity) noexcept {
  return Table::instance().take_log(buffer, capacity);
}

uint64_t paddock_fork_count() noexcept {
  return Table::fork_count();
}

void paddock_at_exit() noexcept {
  using namespace paddock::python;
  const auto deadline = std::chrono::steady_clock::now() + kExitTimeout;
  const auto connections = Table::instance().connections_without_locks();
  for (const auto& connection : connections) connection->end();
  for (const auto& connection : connections) connection->wait_until_done(deadline);
  const auto all = Table::instance().connections();
  const auto needs_openssl = [](const auto& op) {
    return op->status() != kDone && op->session()->uses_openssl();
  };
  if (std::any_of(all.begin(), all.end(), needs_openssl)) exit_before_openssl_cleanup();
}
