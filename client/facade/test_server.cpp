// The server of <paddock/testing.h>.
#include <dlfcn.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <paddock/testing.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "client/facade/core.h"
#include "client/facade/test_proxy.h"
#include "client/stream_transport.h"

namespace paddock::facade {
namespace {

constexpr std::chrono::seconds kServerTimeout(60);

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

// Starts a program without blocked signals, without input, and with none of the test's descriptors
// except `kept`, which becomes descriptor 3. The kernel kills a `dependent` one when the calling thread ends.
// Any other gets its own session, so that it outlives the signals for the test's process group.
pid_t spawn_child(std::vector<std::string> words, const std::string& output, int kept, bool dependent) {
  constexpr int kKept = 3;
  std::vector<char*> arguments(words.size() + 1, nullptr);
  std::transform(words.begin(), words.end(), arguments.begin(),
                 [](std::string& word) { return word.data(); });
  const pid_t parent = ::getpid();
  const auto descriptors = static_cast<int>(std::min(::sysconf(_SC_OPEN_MAX), 65536L));
  const pid_t child = ::fork();
  if (child < 0) throw std::system_error(errno, std::generic_category(), "fork");
  if (child > 0) return child;
  if (!dependent) ::setsid();
  if (dependent && (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent)) ::_exit(126);
  ::dup2(::dup(kept), kKept);
  ::fcntl(kKept, F_SETFD, 0);
  ::dup2(::open("/dev/null", O_RDONLY), STDIN_FILENO);
  ::dup2(::open(output.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600), STDOUT_FILENO);
  ::dup2(STDOUT_FILENO, STDERR_FILENO);
  for (int descriptor = kKept + 1; descriptor < descriptors; ++descriptor) ::close(descriptor);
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
// and then deletes the directory.
class TemporaryDirectory {
 public:
  TemporaryDirectory()
      : path_(std::filesystem::absolute(std::filesystem::temp_directory_path() / "paddock-test-XXXXXX")) {
    if (::mkdtemp(path_.data()) == nullptr) throw std::system_error(errno, std::generic_category(), path_);
    try {
      if (::pipe2(pipe_.data(), O_CLOEXEC) != 0)
        throw std::system_error(errno, std::generic_category(), "pipe");
      cleaner_ = spawn_child({"/bin/sh", "-c", R"(read -r line <&3; command -p rm -rf -- "$0")", path_},
                             "/dev/null", pipe_[0], false);
    } catch (const std::system_error&) {
      remove();
      throw;
    }
  }
  ~TemporaryDirectory() {
    remove();
    kill_child(cleaner_);
  }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  std::string file(std::string_view name) const { return fmt::format("{}/{}", path_, name); }
  int in_use() const { return pipe_[1]; }

 private:
  void remove() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
    for (const int end : pipe_) ::close(end);
  }

  std::string path_;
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
    // The proxy's thread lives as long as this object, and the caller's may not.
    common_.proxy.execute([this] {
      process_ = spawn_child({program_, directory_.file("zoo.cfg")}, directory_.file("log"),
                             directory_.in_use(), true);
    });
    const auto deadline = client::Deadline::in(kServerTimeout);
    while (!is_serving()) {
      if (::waitpid(process_, nullptr, WNOHANG) != 0) process_ = 0;
      if (process_ == 0 || deadline.passed()) {
        std::ostringstream log;
        log << std::ifstream(directory_.file("log")).rdbuf();
        throw server_error(program_ + " did not start:\n" + log.str());
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }

  void set_cut_off(bool is_cut_off) {
    const std::scoped_lock guard(lock_);
    common_.set_cut_off(is_cut_off);
    for (auto& [name, route] : named_) route.set_cut_off(is_cut_off);
  }

  void set_cut_off(std::string_view client, bool is_cut_off) {
    const std::scoped_lock guard(lock_);
    const auto named = named_.find(std::string(client));
    if (named == named_.end()) {
      throw Error(
          Errc::bad_arguments,
          fmt::format("paddock::testing::Server: there is no client \"{0}\"; connect it to address(\"{0}\")",
                      client));
    }
    named->second.set_cut_off(is_cut_off);
  }

  void expire_session(client::BlockingClient& zk) {
    const std::scoped_lock guard(lock_);
    Route& route = route_to(zk.call([&] { return zk.client()->server().port; }));
    if (!route.is_cut_off && !zk.wait_connected(kServerTimeout))
      throw server_error("the connection has no session");
    client::ClientOptions options;
    options.session.resumed = zk.session_handle();
    const SessionId session = options.session.resumed.id;
    if (session == SessionId()) return;
    // A second client takes the session over and closes it. Meanwhile its owner must not take it back.
    route.proxy.set_cut_off(true);
    client::BlockingClient second(fmt::format("127.0.0.1:{}", port_.number()), options);
    const bool has_ended =
        second.wait_connected(kServerTimeout).err != ErrorCode::operation_timeout &&
        !second.run([&] { return second.client()->under(kServerTimeout).async_close(client::use_awaitable); })
             .timed_out();
    route.proxy.set_cut_off(route.is_cut_off);
    if (!has_ended) throw server_error("the server does not answer");
    const auto deadline = client::Deadline::in(kServerTimeout);
    while (!route.is_cut_off && !zk.client()->ended() &&
           (zk.session_id() == session || zk.connection_state() != client::ConnectionState::connected)) {
      if (deadline.passed())
        throw server_error("the session has not ended; does the connection use this server?");
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }

 private:
  // One address of the server.
  struct Route {
    explicit Route(uint16_t server_port) : proxy(server_port) {}
    std::string address() const { return fmt::format("127.0.0.1:{}", proxy.port()); }
    void set_cut_off(bool value) { proxy.set_cut_off(is_cut_off = value); }

    TestProxy proxy;
    bool is_cut_off = false;
  };

  Route& route_to(uint16_t port) {
    for (auto& [name, route] : named_) {
      if (route.proxy.port() == port) return route;
    }
    return common_;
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
inline namespace v1 {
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

}  // namespace testing
}  // namespace v1
}  // namespace paddock
