// The server of <paddock/testing.h>.
#include <dlfcn.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <paddock/testing.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <random>
#include <sstream>

#include "client/connection/stream_transport.h"
#include "client/facade/core.h"
#include "client/facade/test_proxy.h"

namespace paddock::facade {
namespace {

constexpr std::chrono::seconds kServerTimeout(60);
// A paused client never starts a new session, and neither does ZooKeeper's Java client.
constexpr std::chrono::seconds kNewSessionTimeout(5);

Error server_error(const std::string& problem) {
  return {Errc::unavailable, "paddock::testing::Server: " + problem};
}

std::string find_paddockd(std::string chosen) {
  if (const char* variable = std::getenv("PADDOCKD"); chosen.empty() && variable != nullptr)
    chosen = variable;
  std::vector<std::filesystem::path> candidates;
  if (chosen.find('/') != std::string::npos) {
    candidates.emplace_back(chosen);
  } else {
    Dl_info library{};
    if (chosen.empty() && ::dladdr(&kServerTimeout, &library) != 0) {
      // From lib, and from a directory such as lib/x86_64-linux-gnu.
      const auto directory = std::filesystem::path(library.dli_fname).parent_path();
      candidates = {directory / "../bin/paddockd", directory / "../../bin/paddockd"};
    }
    const char* path = std::getenv("PATH");
    std::istringstream directories(path != nullptr ? path : "");
    for (std::string directory; std::getline(directories, directory, ':');) {
      candidates.push_back(std::filesystem::path(directory) / (chosen.empty() ? "paddockd" : chosen));
    }
  }
  for (const auto& candidate : candidates) {
    if (::access(candidate.c_str(), X_OK) == 0) return std::filesystem::absolute(candidate);
  }
  throw server_error(fmt::format("cannot find the program {}; set PADDOCKD to the path of paddockd",
                                 chosen.empty() ? "paddockd" : chosen));
}

bool is_child_running(pid_t child) {
  siginfo_t exited{};
  return ::waitid(P_PID, child, &exited, WEXITED | WNOHANG | WNOWAIT) == 0 && exited.si_pid == 0;
}

// `end` matters only before Linux 5.9, where each descriptor takes a system call.
void close_descriptors(int first, int end) {
#ifdef SYS_close_range
  if (::syscall(SYS_close_range, first, ~0U, 0) == 0) return;
#endif
  for (int descriptor = first; descriptor < end; ++descriptor) ::close(descriptor);
}

// Starts a program without blocked signals, without input, and with none of the test's descriptors
// except `kept`, which becomes descriptor 3. The kernel kills a `dependent` one when the calling thread ends.
// Returns when the program has its own session, where no signal for the test's process group reaches it.
pid_t spawn_child(std::vector<std::string> words, const std::string& output, int kept, bool dependent) {
  constexpr int kKept = 3;
  std::vector<char*> arguments(words.size() + 1, nullptr);
  std::transform(words.begin(), words.end(), arguments.begin(),
                 [](std::string& word) { return word.data(); });
  const pid_t parent = ::getpid();
  const auto descriptors = static_cast<int>(std::min(::sysconf(_SC_OPEN_MAX), 65536L));
  const pid_t child = ::fork();
  if (child < 0) throw std::system_error(errno, std::generic_category(), "fork");
  if (child > 0) {
    while (::getsid(child) != child && is_child_running(child))
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    return child;
  }
  ::setsid();
  if (dependent && (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent)) ::_exit(126);
  ::dup2(::dup(kept), kKept);
  ::fcntl(kKept, F_SETFD, 0);
  ::dup2(::open("/dev/null", O_RDONLY), STDIN_FILENO);
  ::dup2(::open(output.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600), STDOUT_FILENO);
  ::dup2(STDOUT_FILENO, STDERR_FILENO);
  close_descriptors(kKept + 1, descriptors);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::execv(arguments[0], arguments.data());
  ::_exit(127);
}

void kill_child(pid_t child) {
  ::kill(child, SIGKILL);
  while (::waitpid(child, nullptr, 0) < 0 && errno == EINTR) continue;
}

// A test program that crashes runs no destructor. A shell therefore waits until no process has in_use() open,
// and then deletes the directory. It starts before the directory exists, because a kill can come at any time.
class TemporaryDirectory {
 public:
  TemporaryDirectory() {
    try {
      if (::pipe2(pipe_.data(), O_CLOEXEC) != 0)
        throw std::system_error(errno, std::generic_category(), "pipe");
      cleaner_ = spawn_child({"/bin/sh", "-c", R"(read -r line <&3; command -p rm -rf -- "$0")", path_},
                             "/dev/null", pipe_[0], false);
      if (::mkdir(path_.c_str(), 0700) != 0) throw std::system_error(errno, std::generic_category(), path_);
    } catch (const std::system_error&) {
      stop_cleaner();
      throw;
    }
  }
  ~TemporaryDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
    stop_cleaner();
  }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  std::string file(std::string_view name) const { return fmt::format("{}/{}", path_, name); }
  int in_use() const { return pipe_[1]; }

 private:
  static std::string unique_path() {
    std::random_device random;
    const std::string name = fmt::format("paddock-test-{:08x}{:08x}", random(), random());
    return std::filesystem::absolute(std::filesystem::temp_directory_path() / name);
  }

  void stop_cleaner() {
    if (cleaner_ != 0) kill_child(cleaner_);
    for (const int end : pipe_) ::close(end);
  }

  const std::string path_ = unique_path();
  std::array<int, 2> pipe_ = {-1, -1};
  pid_t cleaner_ = 0;
};

// A socket that is bound but does not listen. The server can listen on its port, and the kernel gives that
// port to no one else, not even during a restart.
class ReservedPort {
 public:
  uint16_t number() const { return number_; }

 private:
  boost::asio::io_context io_;
  const boost::asio::ip::tcp::acceptor socket_ = bind_loopback_port(io_);
  const uint16_t number_ = socket_.local_endpoint().port();
};

}  // namespace

class TestServer {
 public:
  explicit TestServer(const testing::ServerOptions& options)
      : program_(find_paddockd(options.program)), common_(port_.number()) {
    std::ofstream config(directory_.file("zoo.cfg"));
    config << "dataDir=" << directory_.file("data") << "\nclientPort=" << port_.number()
           << "\nclientPortAddress=127.0.0.1\ntickTime=100\nmaxSessionTimeout=600000\nmaxClientCnxns=0\n"
              "admin.enableServer=false\nforceSync=no\n4lw.commands.whitelist=*\n";
    for (const std::string& line : options.settings) config << line << '\n';
    config.close();
    if (!config) throw server_error("cannot write " + directory_.file("zoo.cfg"));
  }
  ~TestServer() { kill(); }
  TestServer(const TestServer&) = delete;
  TestServer& operator=(const TestServer&) = delete;

  bool is_forked() const { return ::getpid() != owner_; }
  std::string address() const { return common_.address(); }
  std::string address(std::string_view client) {
    const std::scoped_lock guard(lock_);
    const auto [named, is_new] = named_.try_emplace(std::string(client), port_.number());
    if (is_new) named->second.set_cut_off(common_.is_cut_off);
    return named->second.address();
  }

  void restart() {
    const std::scoped_lock guard(lock_);
    kill();
    launch();
  }

  void stop() {
    const std::scoped_lock guard(lock_);
    kill();
  }

  void start() {
    const std::scoped_lock guard(lock_);
    if (!is_running()) launch();
  }

  void set_cut_off(bool is_cut_off) {
    const std::scoped_lock guard(lock_);
    common_.set_cut_off(is_cut_off);
    for (auto& [name, route] : named_) route.set_cut_off(is_cut_off);
  }

  void set_cut_off(std::string_view client, bool is_cut_off) {
    const std::scoped_lock guard(lock_);
    route_of(client).set_cut_off(is_cut_off);
  }

  void expire_session(client::BlockingClient& zk) {
    const std::scoped_lock guard(lock_);
    require_running();
    Route& route = route_to(zk.call([&] { return zk.client()->server().port; }));
    if (!route.is_cut_off && !zk.wait_connected(kServerTimeout))
      throw server_error("the connection has no session");
    const client::SessionHandle handle = zk.session_handle();
    const SessionId session = handle.id;
    if (session == SessionId()) return;
    route.while_cut_off([&] { close_session(handle); });
    const auto deadline = client::Deadline::in(kServerTimeout);
    while (!route.is_cut_off && !zk.client()->ended() &&
           (zk.session_id() == session || zk.connection_state() != client::ConnectionState::connected)) {
      if (deadline.passed())
        throw server_error("the session has not ended; does the connection use this server?");
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }

  // Without a name, of all clients.
  void expire_sessions(std::optional<std::string_view> name) {
    std::unique_lock guard(lock_);
    require_running();
    std::vector<Route*> routes = {name ? &route_of(*name) : &common_};
    if (!name) {
      for (auto& named : named_) routes.push_back(&named.second);
    }
    std::erase_if(routes, [](Route* route) { return route->proxy.session_count() == 0; });
    if (routes.empty()) {
      throw server_error(
          fmt::format("no client of address({}) has had a session yet; let it make a call first",
                      name ? fmt::format("\"{}\"", *name) : ""));
    }
    std::map<Route*, size_t> expected_counts;
    for (Route* route : routes) expected_counts[route] = close_sessions(*route);
    guard.unlock();  // a client may call address() to reconnect
    const auto deadline = client::Deadline::in(kNewSessionTimeout);
    for (const auto& [route, count] : expected_counts) {
      while (route->proxy.session_count() < count && !deadline.passed())
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }

 private:
  // One address of the server.
  struct Route {
    explicit Route(uint16_t server_port) : proxy(server_port) {}
    std::string address() const { return fmt::format("127.0.0.1:{}", proxy.port()); }
    void set_cut_off(bool value) { proxy.set_cut_off(is_cut_off = value); }
    void while_cut_off(const std::function<void()>& action) {
      proxy.set_cut_off(true);
      try {
        action();
      } catch (...) {
        proxy.set_cut_off(is_cut_off);
        throw;
      }
      proxy.set_cut_off(is_cut_off);
    }

    TestProxy proxy;
    bool is_cut_off = false;
  };

  Route& route_to(uint16_t port) {
    for (auto& [name, route] : named_) {
      if (route.proxy.port() == port) return route;
    }
    return common_;
  }

  Route& route_of(std::string_view client) {
    const auto named = named_.find(std::string(client));
    if (named == named_.end()) {
      throw Error(
          Errc::bad_arguments,
          fmt::format("paddock::testing::Server: there is no client \"{0}\"; connect it to address(\"{0}\")",
                      client));
    }
    return named->second;
  }

  // A second client takes the session over and closes it. Its owner must be cut off, or would take it back.
  void close_session(const client::SessionHandle& session) const {
    client::ClientOptions options;
    options.session.resumed = session;
    const auto deadline = client::Deadline::in(kServerTimeout);
    for (bool is_retry = false; !deadline.passed(); is_retry = true) {
      client::BlockingClient second(fmt::format("127.0.0.1:{}", port_.number()), options);
      if (second.exists("/", kServerTimeout).err == ErrorCode::session_expired) return;
      const auto granted = second.session_timeout();
      second.close();
      // Only the next attempt proves the session's end. A server that requires a login refuses to close it,
      // so that attempt shortens its timeout and lets it expire.
      options.session.timeout_ms = 1000;
      if (is_retry) std::this_thread::sleep_for(2 * granted);
    }
    throw server_error("the server does not answer");
  }

  // Returns the session_count() that the route reaches when its connected clients have new sessions.
  size_t close_sessions(Route& route) const {
    size_t count = 0;
    route.while_cut_off([&] {
      count = route.proxy.session_count();
      for (const TestProxy::SeenSession& session : route.proxy.take_sessions()) {
        close_session(session.handle);
        if (session.is_connected && !route.is_cut_off) ++count;
      }
    });
    return count;
  }

  bool is_running() {
    if (process_ != 0 && ::waitpid(process_, nullptr, WNOHANG) != 0) process_ = 0;
    return process_ != 0;
  }

  void require_running() {
    if (!is_running()) throw server_error("the server is stopped; call start() first");
  }

  void launch() {
    // The proxy's thread lives as long as this object, and the caller's may not.
    common_.proxy.execute([this] {
      process_ = spawn_child({program_, directory_.file("zoo.cfg")}, directory_.file("log"),
                             directory_.in_use(), true);
    });
    const auto deadline = client::Deadline::in(kServerTimeout);
    while (!is_serving()) {
      if (!is_running() || deadline.passed()) {
        kill();
        std::ostringstream log;
        log << std::ifstream(directory_.file("log")).rdbuf();
        throw server_error(program_ + " did not start:\n" + log.str());
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }

  void kill() {
    if (process_ != 0) kill_child(std::exchange(process_, 0));
  }

  bool is_serving() const {
    boost::asio::io_context io;
    boost::asio::ip::tcp::socket socket(io);
    boost::system::error_code err = client::open_socket(socket, boost::asio::ip::tcp::v4());
    if (!err) socket.connect({boost::asio::ip::address_v4::loopback(), port_.number()}, err);
    if (err) return false;
    boost::asio::ip::tcp::iostream stream(std::move(socket));
    stream.expires_after(std::chrono::seconds(5));
    stream << "srvr" << std::flush;
    for (std::string line; std::getline(stream, line);) {
      if (line.starts_with("Mode: ")) return true;
    }
    return false;
  }

  const pid_t owner_ = ::getpid();
  const std::string program_;
  const TemporaryDirectory directory_;
  const ReservedPort port_;
  std::mutex lock_;  // guards the fields below, and lets one fault happen at a time
  Route common_;
  std::map<std::string, Route> named_;
  pid_t process_ = 0;
};

namespace {

// Turns the exceptions of Asio and of the file system into the documented one.
void with_server_errors(const TestServer* server, const std::function<void()>& action) {
  if (server != nullptr && server->is_forked())
    throw Error(Errc::forked, "paddock::testing::Server: the server belongs to the parent process");
  try {
    action();
  } catch (const Error&) {
    throw;
  } catch (const std::runtime_error& thrown) {
    throw server_error(thrown.what());
  }
}

}  // namespace
}  // namespace paddock::facade

namespace paddock {
inline namespace v2 {
namespace testing {

Server::Server(const ServerOptions& options) {
  facade::with_server_errors(nullptr, [&] { server_ = std::make_unique<facade::TestServer>(options); });
  restart();
}

Server::~Server() {
  if (server_->is_forked()) [[maybe_unused]]
    const auto* left_to_the_parent = server_.release();
}

std::string Server::address() const {
  return server_->address();
}

std::string Server::address(std::string_view client) const {
  std::string address;
  facade::with_server_errors(server_.get(), [&] { address = server_->address(client); });
  return address;
}

void Server::restart() {
  facade::with_server_errors(server_.get(), [this] { server_->restart(); });
}

void Server::stop() {
  facade::with_server_errors(server_.get(), [this] { server_->stop(); });
}

void Server::start() {
  facade::with_server_errors(server_.get(), [this] { server_->start(); });
}

void Server::cut_off() {
  facade::with_server_errors(server_.get(), [this] { server_->set_cut_off(true); });
}

void Server::reconnect() {
  facade::with_server_errors(server_.get(), [this] { server_->set_cut_off(false); });
}

void Server::cut_off(std::string_view client) {
  facade::with_server_errors(server_.get(), [&] { server_->set_cut_off(client, true); });
}

void Server::reconnect(std::string_view client) {
  facade::with_server_errors(server_.get(), [&] { server_->set_cut_off(client, false); });
}

void Server::expire_session(const Connection& zk) {
  const auto core = facade::Core::of(zk);
  if (!core || core->backend()->is_forked()) throw facade::server_error("the connection has no session");
  facade::with_server_errors(server_.get(), [&] { server_->expire_session(core->backend()->zk()); });
}

void Server::expire_session() {
  facade::with_server_errors(server_.get(), [this] { server_->expire_sessions(std::nullopt); });
}

void Server::expire_session(std::string_view client) {
  facade::with_server_errors(server_.get(), [&] { server_->expire_sessions(client); });
}

}  // namespace testing
}  // namespace v2
}  // namespace paddock
