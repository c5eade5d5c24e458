// The server of <paddock/testing.h>.
#include <dlfcn.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <paddock/testing.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "client/facade/core.h"
#include "client/facade/test_proxy.h"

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

class TemporaryDirectory {
 public:
  TemporaryDirectory() : path_(std::filesystem::temp_directory_path() / "paddock-test-XXXXXX") {
    if (::mkdtemp(path_.data()) == nullptr) throw std::system_error(errno, std::generic_category(), path_);
  }
  ~TemporaryDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  std::string file(std::string_view name) const { return fmt::format("{}/{}", path_, name); }

 private:
  std::string path_;
};

// A socket that is bound but does not listen. The server can listen on its port, and the kernel gives that
// port to no one else, not even during a restart.
class ReservedPort {
 public:
  ReservedPort() : socket_(io_, boost::asio::ip::tcp::v4()) {
    socket_.set_option(boost::asio::socket_base::reuse_address(true));
    socket_.bind({boost::asio::ip::address_v4::loopback(), 0});
  }
  uint16_t number() const { return socket_.local_endpoint().port(); }

 private:
  boost::asio::io_context io_;
  boost::asio::ip::tcp::socket socket_;
};

// The kernel kills the process when the calling thread ends.
pid_t spawn_server(std::string program, std::string config, const std::string& log) {
  const std::array<char*, 3> arguments = {program.data(), config.data(), nullptr};
  const pid_t parent = ::getpid();
  const auto descriptors = static_cast<int>(std::min(::sysconf(_SC_OPEN_MAX), 65536L));
  const pid_t child = ::fork();
  if (child < 0) throw std::system_error(errno, std::generic_category(), "fork");
  if (child > 0) return child;
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent) ::_exit(126);
  const int output = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  // Otherwise the server would keep the test's connections open.
  for (int descriptor = STDERR_FILENO + 1; descriptor < descriptors; ++descriptor) ::close(descriptor);
  ::execv(arguments[0], arguments.data());
  ::_exit(127);
}

}  // namespace

class TestServer {
 public:
  explicit TestServer(const testing::ServerOptions& options)
      : program_(find_paddockd(options.program)), proxy_(port_.number()) {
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
  std::string address() const { return fmt::format("127.0.0.1:{}", proxy_.port()); }

  void restart() {
    const std::scoped_lock guard(lock_);
    kill();
    // The proxy's thread lives as long as this object, and the caller's may not.
    proxy_.execute(
        [this] { process_ = spawn_server(program_, directory_.file("zoo.cfg"), directory_.file("log")); });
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
    is_cut_off_ = is_cut_off;
    proxy_.set_cut_off(is_cut_off);
  }

  void expire_session(client::BlockingClient& zk) {
    const std::scoped_lock guard(lock_);
    if (!is_cut_off_ && !zk.wait_connected(kServerTimeout))
      throw server_error("the connection has no session");
    client::ClientOptions options;
    options.session.resumed = zk.session_handle();
    const SessionId session = options.session.resumed.id;
    if (session == SessionId()) return;
    // A second client takes the session over and closes it. Meanwhile its owner must not take it back.
    proxy_.set_cut_off(true);
    client::BlockingClient second(fmt::format("127.0.0.1:{}", port_.number()), options);
    const bool has_ended =
        second.wait_connected(kServerTimeout).err != ErrorCode::operation_timeout &&
        !second.run([&] { return second.client()->under(kServerTimeout).async_close(client::use_awaitable); })
             .timed_out();
    proxy_.set_cut_off(is_cut_off_);
    if (!has_ended) throw server_error("the server does not answer");
    const auto deadline = client::Deadline::in(kServerTimeout);
    while (!is_cut_off_ && !zk.client()->ended() &&
           (zk.session_id() == session || zk.connection_state() != client::ConnectionState::connected)) {
      if (deadline.passed())
        throw server_error("the session has not ended; does the connection use this server?");
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }

 private:
  void kill() {
    if (process_ == 0) return;
    ::kill(process_, SIGKILL);
    while (::waitpid(process_, nullptr, 0) < 0 && errno == EINTR) continue;
    process_ = 0;
  }

  bool is_serving() const {
    boost::asio::ip::tcp::iostream stream;
    stream.expires_after(std::chrono::seconds(5));
    stream.connect(boost::asio::ip::tcp::endpoint(boost::asio::ip::address_v4::loopback(), port_.number()));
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
  TestProxy proxy_;
  std::mutex lock_;  // guards the fields below, and lets one fault happen at a time
  pid_t process_ = 0;
  bool is_cut_off_ = false;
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

void Server::restart() {
  facade::with_server_errors(server_.get(), [this] { server_->restart(); });
}

void Server::cut_off() {
  facade::with_server_errors(server_.get(), [this] { server_->set_cut_off(true); });
}

void Server::reconnect() {
  facade::with_server_errors(server_.get(), [this] { server_->set_cut_off(false); });
}

void Server::expire_session(const Connection& zk) {
  const auto core = facade::Core::of(zk);
  if (!core || core->is_forked()) throw facade::server_error("the connection has no session");
  facade::with_server_errors(server_.get(), [&] { server_->expire_session(core->zk()); });
}

}  // namespace testing
}  // namespace v1
}  // namespace paddock
