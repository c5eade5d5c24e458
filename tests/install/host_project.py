"""A project that Paddock must not disturb: it has headers with our names, uses Asio's deprecated interface, and links both kinds of library."""
FILES = {
    "src/client/client.h": '#error "the project\'s own client/client.h was included"\n',
    "src/protocol/base/result.h": '#error "the project\'s own protocol/base/result.h was included"\n',
    "old_asio.cpp": """#if defined(BOOST_ASIO_NO_DEPRECATED) || defined(BOOST_ASIO_SEPARATE_COMPILATION)
#error "Paddock has changed how this file uses Asio"
#endif
#include <boost/asio/io_context.hpp>
#include <boost/version.hpp>
bool runs_a_handler() {
  bool ran = true;
#if BOOST_VERSION < 108700
  ran = false;
  boost::asio::io_context io;
  io.post([&] { ran = true; });
  boost::system::error_code err;
  io.run(err);
#endif
  return ran;
}
""",
    "host.cpp": """#include <paddock/paddock.h>
#include <paddock/testing.h>
#include <client/recipes/blocking.h>
#include <paddock/client/client.h>
#include <iostream>
using namespace paddock;
using namespace paddock::blocking;
using namespace paddock::client;
using namespace std::chrono_literals;
bool runs_a_handler();
int main(int, char** argv) {
  testing::Server server({.program = argv[1]});
  const Connection zk = connect(server.address(), ConnectOptions());
  BlockingClient other(server.address());
  const Expected<> done = zk.with_lock("/lock", Timeout(60s), [&](const LockScope&) {
    const Outcome<LockGuard> guard = Lock(other, "/lock").try_acquire(60s);
    std::cout << guard.error_name() << '\\n';
  });
  return done && runs_a_handler() ? 0 : 1;
}
""",
}
# Before Paddock is added, so that Paddock's own directory inherits it.
INCLUDES = "include_directories(src)\n"
TARGET = "add_executable(host host.cpp old_asio.cpp)\ntarget_link_libraries(host PRIVATE paddock::recipes paddock::paddock)\n"
OUTPUT = "Busy\n"


def write(directory):
    for name, text in FILES.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
