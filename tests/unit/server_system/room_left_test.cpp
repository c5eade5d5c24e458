#include "server/system/room_left.h"

#include <catch2/catch.hpp>
#include <filesystem>
#include <string>

#include "server/system/process.h"
#include "tests/support/files/temporary_directory.h"

namespace paddock {
namespace {

constexpr int64_t kMebibyte = 1 << 20;
constexpr int64_t kOwnBytes = 20 * kMebibyte;

std::string mebibytes(int64_t count) {
  return std::to_string(count * kMebibyte) + "\n";
}

// The kernel's files in a container of 512 MiB. It uses 13 MiB, and cached files fill the rest.
struct Container {
  explicit Container(bool is_v1)
      : group(is_v1 ? "sys/fs/cgroup/memory/" : "sys/fs/cgroup/"),
        limit(group + (is_v1 ? "memory.limit_in_bytes" : "memory.max")),
        usage(group + (is_v1 ? "memory.usage_in_bytes" : "memory.current")) {
    std::filesystem::create_directories(root.at(group));
    std::filesystem::create_directories(root.at("proc/self"));
    root.write("proc/self/cgroup", is_v1 ? "4:memory:/docker/1\n" : "0::/\n");
    root.write(limit, mebibytes(512));
    root.write(usage, mebibytes(510));
    const std::string prefix = is_v1 ? "total_" : "";
    root.write(group + "memory.stat",
               prefix + "inactive_file " + mebibytes(97) + prefix + "active_file " + mebibytes(400));
  }
  int64_t left() const { return memory_left(root.path(), kOwnBytes); }

  tests::TemporaryDirectory root;
  std::string group;
  std::string limit;
  std::string usage;
};

}  // namespace

TEST_CASE("cached files do not count as used memory") {
  const Container container(GENERATE(true, false));
  CHECK(container.left() == 499 * kMebibyte);
  CHECK(control_group_memory_limit(container.root.path()) == 512 * kMebibyte);
  container.root.write("proc/meminfo", "MemTotal: 4096000 kB\nMemAvailable: 102400 kB\n");
  CHECK(container.left() == 100 * kMebibyte);
  CHECK(machine_memory(container.root.path()) == 4000 * kMebibyte);
}

TEST_CASE("the limit of an enclosing group applies although the container cannot see that group") {
  const Container container(true);
  container.root.write(container.limit, GENERATE(mebibytes(512), std::string("9223372036854771712\n")));
  container.root.write(container.group + "memory.stat", "hierarchical_memory_limit " + mebibytes(128));
  CHECK(control_group_memory_limit(container.root.path()) == 128 * kMebibyte);
  CHECK(container.left() == 128 * kMebibyte - kOwnBytes);
}

TEST_CASE("an impossible amount of memory limits nothing") {
  const Container container(GENERATE(true, false));
  const std::string text = GENERATE(as<std::string>(), "", "max", "0", "-1", "536870912x",
                                    "9223372036854771712", "18446744073709551615", "-9223372036854775808");
  CAPTURE(text);
  container.root.write("proc/meminfo", "MemAvailable: " + text + " kB\n");
  container.root.write(container.usage, text);
  CHECK(container.left() == 512 * kMebibyte - kOwnBytes);
  container.root.write(container.limit, text);
  CHECK(container.left() == INT64_MAX);
  CHECK(control_group_memory_limit(container.root.path()) == INT64_MAX);
}

TEST_CASE("an impossible size of the machine limits nothing") {
  const Container container(false);
  const std::string text = GENERATE(as<std::string>(), "", "0", "1", "-1", "9223372036854771712");
  CAPTURE(text);
  container.root.write("proc/meminfo", "MemTotal: " + text + " kB\n");
  CHECK(machine_memory(container.root.path()) == INT64_MAX);
}

TEST_CASE("a control group file that opens but cannot be read counts as missing") {
  const Container container(GENERATE(true, false));
  const std::string details = container.root.at(container.group + "memory.stat");
  std::filesystem::remove(details);
  std::filesystem::create_directory(details);
  CHECK(container.left() == 512 * kMebibyte - kOwnBytes);
}

TEST_CASE("the size of a volume is unknown if no volume can have it") {
  CHECK(disk_space_of(4096, 1024, 256).bytes == 4 * kMebibyte);
  CHECK(disk_space_of(4096, 1024, 256).free_bytes == kMebibyte);
  CHECK(disk_space_of(4096, 1024, 0).free_bytes == 0);
  CHECK(disk_space_of(4096, uint64_t{1} << 38, 1).bytes == int64_t{1} << 50);
  for (const DiskSpace space :
       {disk_space_of(4096, 0, 0), disk_space_of(0, 1024, 256), disk_space_of(512, 1, 0),
        disk_space_of(4096, 1024, 1025), disk_space_of(4096, 1024, UINT64_MAX),
        disk_space_of(4096, UINT64_MAX, UINT64_MAX), disk_space_of(1 << 20, uint64_t{1} << 43, 1),
        disk_space_of(UINT64_MAX, 2, 1), disk_space("/no/such/directory")}) {
    CHECK(space.bytes == -1);
    CHECK(space.free_bytes == -1);
  }
}

TEST_CASE("the sockets are those of the innermost control group that has statistics") {
  Container container(false);
  CHECK(control_group_socket_bytes(container.root.path()) == 0);
  std::filesystem::create_directories(container.root.at(container.group + "pod/server/thread"));
  container.root.write("proc/self/cgroup", "0::/pod/server/thread\n");
  container.root.write(container.group + "pod/memory.stat", "sock " + mebibytes(90));
  container.root.write(container.group + "pod/server/memory.stat", "anon 1\nsock " + mebibytes(7));
  CHECK(control_group_socket_bytes(container.root.path()) == 7 * kMebibyte);
}

}  // namespace paddock
