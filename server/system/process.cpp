#include "server/system/process.h"

#include <dirent.h>
#include <fcntl.h>
#include <malloc.h>
#include <pwd.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "server/system/block_cache.h"
#include "server/system/large_block_cache.h"

namespace paddock {
namespace {

constexpr int kTrimThreshold = 4 << 20;

std::string megabytes(uint64_t units, uint64_t unit_bytes) {
  return std::to_string(units * unit_bytes >> 20) + "MB";
}

// Java's names of processors.
std::string java_architecture(const std::string& machine) {
  return machine == "x86_64" ? "amd64" : machine;
}

const auto kStarted = std::chrono::system_clock::now();

struct MemoryUsed {
  int64_t whole = -1;
  int64_t resident = -1;
  int64_t of_files = 0;  // a part of `resident`
};

MemoryUsed memory_used() {
  MemoryUsed pages;
  if (!(std::ifstream("/proc/self/statm") >> pages.whole >> pages.resident >> pages.of_files)) return {};
  const int64_t page = sysconf(_SC_PAGESIZE);
  return {pages.whole * page, pages.resident * page, pages.of_files * page};
}

// As without a handler. But for that the kernel keeps such signals from the first process of a container.
void end_by(int signal) {
  std::signal(signal, SIG_DFL);
  std::raise(signal);
  _exit(128 + signal);
}

void end_when_told() {
  struct sigaction action {};
  action.sa_handler = end_by;
  action.sa_flags = SA_NODEFER;
  for (const int signal : {SIGTERM, SIGINT}) sigaction(signal, &action, nullptr);
}

// The kernel doubles the table of descriptors when it is full. In a process with threads, that blocks
// accept() for about 10 ms (synchronize_rcu), several times during a burst of connections. An entry takes 8
// bytes.
void grow_descriptor_table() {
  constexpr rlim_t kDescriptors = 32768;
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  const int highest =
      fcntl(STDERR_FILENO, F_DUPFD, static_cast<int>(std::min(limit.rlim_cur, kDescriptors)) - 1);
  if (highest >= 0) close(highest);
}

std::atomic<void (*)(int)> wrapped_stop_handler = nullptr;
std::atomic<int> recorded_stop_signal = 0;

void record_stop_signal(int signal) {
  recorded_stop_signal = signal;
  wrapped_stop_handler.load()(signal);
}

}  // namespace

void record_stop_signals() {
  for (const int signal : {SIGTERM, SIGINT}) {
    struct sigaction action {};
    sigaction(signal, nullptr, &action);
    wrapped_stop_handler = action.sa_handler;
    action.sa_handler = record_stop_signal;
    sigaction(signal, &action, nullptr);
  }
}

int last_stop_signal() {
  return recorded_stop_signal;
}

bool at_terminal() {
  return isatty(STDIN_FILENO) == 1;
}

void prepare_process() {
  std::signal(SIGPIPE, SIG_IGN);
  // Who asks for a reload may come while the server starts, and reads its configuration anyway.
  if (!at_terminal()) std::signal(SIGHUP, SIG_IGN);
  end_when_told();
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
  }
  grow_descriptor_table();
  // The loop owns nearly all memory; a pool per thread would only scatter it.
  mallopt(M_ARENA_MAX, 2);
  // What is large and goes soon (deltas, batches of the checkpoint) shall leave no holes between the nodes.
  // glibc would raise the limit by itself after the first of them.
  mallopt(M_MMAP_THRESHOLD, static_cast<int>(LargeBlockCache::kSmallestBlock));
  mallopt(M_TRIM_THRESHOLD, kTrimThreshold);
  // Never destroyed, because the destructors of static objects still use it.
  if (thread_block_cache == nullptr) thread_block_cache = new BlockCache;
}

void expect_memory(int64_t bytes) {
  constexpr uintptr_t kLargePage = 2 << 20;
  constexpr int kMmapMax = 65536;  // glibc's own
  if (bytes < 64 * static_cast<int64_t>(kLargePage)) return;
  mallopt(M_TRIM_THRESHOLD, -1);  // until trim_memory()
  // The heap grows by all of it at once, and keeps it.
  mallopt(M_MMAP_MAX, 0);
  const auto before = reinterpret_cast<uintptr_t>(sbrk(0));
  void* volatile whole = std::malloc(static_cast<size_t>(bytes));
  std::free(whole);
  mallopt(M_MMAP_MAX, kMmapMax);
  const uintptr_t first = (before + kLargePage - 1) / kLargePage * kLargePage;
  const auto end = reinterpret_cast<uintptr_t>(sbrk(0));
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the address was rounded to a page
  if (end > first) madvise(reinterpret_cast<void*>(first), end - first, MADV_HUGEPAGE);
}

void trim_memory() {
  if (thread_block_cache != nullptr) thread_block_cache->clear();
  large_block_cache.clear();
  mallopt(M_TRIM_THRESHOLD, kTrimThreshold);
  malloc_trim(0);
}

// A server may have a hundred thousand, so they are listed only where the kernel does not tell how many there
// are.
int64_t open_file_descriptors() {
  struct stat told {};
  if (stat("/proc/self/fd", &told) == 0 && told.st_size > 0) return told.st_size;
  DIR* const directory = opendir("/proc/self/fd");
  if (directory == nullptr) return -1;
  int64_t count = -1;  // the directory itself
  while (const dirent* entry = readdir(directory)) count += entry->d_name[0] != '.';
  closedir(directory);
  return count;
}

int64_t max_file_descriptors() {
  rlimit limit{};
  return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? static_cast<int64_t>(limit.rlim_cur) : -1;
}

int64_t resident_bytes() {
  return memory_used().resident;
}

int64_t anonymous_bytes() {
  const MemoryUsed used = memory_used();
  return used.resident - used.of_files;
}

int64_t virtual_bytes() {
  return memory_used().whole;
}

DiskSpace disk_space(const std::string& directory) {
  struct statvfs told {};
  if (statvfs(directory.c_str(), &told) != 0) return {};
  return disk_space_of(told.f_frsize != 0 ? told.f_frsize : told.f_bsize, told.f_blocks, told.f_bavail);
}

DiskSpace disk_space_of(uint64_t block_bytes, uint64_t blocks, uint64_t free_blocks) {
  constexpr uint64_t kSmallestVolume = 1 << 20;
  constexpr uint64_t kLargestVolume = uint64_t{1} << 60;
  if (block_bytes == 0 || free_blocks > blocks || blocks > kLargestVolume / block_bytes) return {};
  if (blocks * block_bytes < kSmallestVolume) return {};
  return {static_cast<int64_t>(free_blocks * block_bytes), static_cast<int64_t>(blocks * block_bytes)};
}

double processor_seconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

double start_seconds() {
  return std::chrono::duration<double>(kStarted.time_since_epoch()).count();
}

std::string user_name() {
  const passwd* const user = getpwuid(getuid());
  return user == nullptr ? std::to_string(getuid()) : user->pw_name;
}

bool user_is_root() {
  return geteuid() == 0;
}

std::vector<std::pair<std::string, std::string>> environment() {
  utsname system{};
  uname(&system);
  struct sysinfo memory {};
  sysinfo(&memory);
  const passwd* const user = getpwuid(getuid());
  std::error_code ignored;
  std::vector<std::pair<std::string, std::string>> lines = {{"host.name", system.nodename}};
  for (const char* key :
       {"java.version", "java.vendor", "java.home", "java.class.path", "java.library.path"}) {
    lines.emplace_back(key, "<NA>");
  }
  lines.emplace_back("java.io.tmpdir", std::filesystem::temp_directory_path(ignored).string());
  lines.emplace_back("java.compiler", "<NA>");
  lines.emplace_back("os.name", system.sysname);
  lines.emplace_back("os.arch", java_architecture(system.machine));
  lines.emplace_back("os.version", system.release);
  lines.emplace_back("user.name", user_name());
  lines.emplace_back("user.home", user == nullptr ? "?" : user->pw_dir);
  lines.emplace_back("user.dir", std::filesystem::current_path(ignored).string());
  lines.emplace_back("os.memory.free", megabytes(memory.freeram, memory.mem_unit));
  lines.emplace_back("os.memory.max", megabytes(memory.totalram, memory.mem_unit));
  lines.emplace_back("os.memory.total", megabytes(memory.totalram, memory.mem_unit));
  return lines;
}

}  // namespace paddock
