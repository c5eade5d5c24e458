// The load generator of `scripts/bench-vs-zookeeper --production`, whose help describes the workload.
//
//   production_load PORT TABLES
//
// It fills the empty server on that loopback port, sets the watches, and prints one line of JSON. It then
// reads lines of the form "SECONDS RATE", runs the load, and answers each with a line of JSON. With a rate of
// 0, every session keeps one request in flight. Otherwise requests are due at even intervals, and their
// latency counts from that time, so a pause of the server counts for every request that it delays. Sessions
// and watches stay alive between the runs. The end of the input ends the program. Any failure exits with 1.
//
// It is not part of `paddock bench`, whose runs neither share sessions nor receive events. The script
// compiles it with -O2. One thread.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <deque>
#include <iostream>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/bench/histogram.h"
#include "protocol/jute/endian.h"
#include "protocol/jute/writer.h"

namespace {

namespace jute = paddock::jute;

constexpr uint32_t kChildren = 1250;      // of each directory
constexpr uint32_t kWatchedParts = 1000;  // of each table
constexpr uint32_t kReplicas = 2;         // the sessions of a table
constexpr size_t kValueBytes = 100;
constexpr uint32_t kListPercent = 45;
constexpr uint32_t kReadPercent = 45;

constexpr int32_t kSessionTimeoutMs = 40'000;
constexpr int64_t kSecondNs = 1'000'000'000;
constexpr int64_t kPingIntervalNs = 8 * kSecondNs;
constexpr int64_t kSilenceLimitNs = 120 * kSecondNs;

constexpr int32_t kCreate = 1;
constexpr int32_t kDelete = 2;
constexpr int32_t kExists = 3;
constexpr int32_t kGetData = 4;
constexpr int32_t kSetData = 5;
constexpr int32_t kPing = 11;
constexpr int32_t kGetChildren2 = 12;
constexpr int32_t kMulti = 14;
constexpr int32_t kEventXid = -1;
constexpr int32_t kPingXid = -2;
constexpr int32_t kNoNode = -101;

enum Directory : uint32_t { parts, log, blocks, queue };
constexpr std::array kDirectories{parts, log, blocks, queue};
constexpr std::array kDirectoryNames{"/parts", "/log", "/blocks", "/queue"};
constexpr size_t kDigits = 10;

[[noreturn]] void fail(const std::string& message) {
  std::cerr << "production_load: " << message << '\n';
  std::exit(1);
}

int64_t now_ns() {
  return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

std::string padded(uint64_t number, size_t digits = kDigits) {
  std::string text = std::to_string(number);
  return text.insert(0, digits - std::min(digits, text.size()), '0');
}

// The generator's model of a table. It is ahead of the server by the requests in flight.
struct Table {
  std::string directory(Directory which) const { return path + kDirectoryNames[which]; }
  std::string replica(uint32_t number) const { return path + "/replica-" + std::to_string(number); }
  std::string child(Directory which, uint64_t number) const {
    const std::string digits = padded(number);
    if (which == parts) return path + "/parts/all_" + digits + "_" + digits + "_0";
    if (which == log) return path + "/log/log-" + digits;
    if (which == queue) return path + "/queue/queue-" + digits;
    // Block IDs are hashes.
    return path + "/blocks/all_" + padded(number * 0x9e3779b97f4a7c15, 20) + "_" + padded(number, 20);
  }
  // The child in one of the kChildren slots of a directory.
  std::string child_at(Directory which, uint32_t slot) const {
    return child(which, which == parts ? part_numbers[slot] : oldest[which] + slot);
  }

  std::string path;
  // Parts are replaced in random order. A number is congruent to its slot, and the slot's parity tells the
  // replica that replaces it, so no delete overtakes its create. The other replica watches it.
  std::vector<uint32_t> part_numbers;
  std::array<uint32_t, kDirectories.size()> oldest{};  // the other directories lose their oldest child
};

struct Request {
  int32_t type = 0;
  int64_t due_ns = 0;  // 0: it is not measured
};

struct Session {
  int fd = -1;
  Table* table = nullptr;
  uint32_t replica = 0;
  int32_t next_xid = 1;
  int64_t sent_ns = 0;
  std::deque<Request> requests;  // in flight
  std::string output;
  bool awaits_room = false;
  std::string head;       // the beginning of an incomplete frame
  size_t skip_bytes = 0;  // the rest of a frame whose beginning was enough
};

class Generator {
 public:
  // NOLINTNEXTLINE(bugprone-random-generator-seed): every run must send the same load
  Generator(uint16_t port, size_t tables) : tables_(tables), sessions_(tables * kReplicas) {
    while (text_.size() < (1 << 20)) {
      text_ += "format version: 4\nsource replica: replica-" + std::to_string(below(20)) +
               "\nblock_id: all_" + std::to_string(random_()) + "_" + std::to_string(random_()) +
               "\nget\npart_type: Compact\n";
    }
    for (size_t i = 0; i < tables; ++i) {
      tables_[i].path = "/clickhouse/tables/t" + padded(i, 5);
      for (uint32_t slot = 0; slot < kChildren; ++slot) tables_[i].part_numbers.push_back(slot);
    }
    for (size_t i = 0; i < sessions_.size(); ++i) {
      sessions_[i].table = &tables_[i / kReplicas];
      sessions_[i].replica = static_cast<uint32_t>(i % kReplicas);
      connect(sessions_[i], port);
    }
  }

  // The directories grow side by side, so siblings are scattered over the server's memory.
  void fill() {
    std::vector<std::string> paths;
    const auto create = [&](std::string path) {
      paths.push_back(std::move(path));
      if (paths.size() == 500) create_all(paths);
    };
    create("/clickhouse");
    create("/clickhouse/tables");
    for (const Table& table : tables_) {
      create(table.path);
      for (uint32_t replica = 0; replica < kReplicas; ++replica) create(table.replica(replica));
      for (const Directory directory : kDirectories) create(table.directory(directory));
    }
    for (uint32_t slot = 0; slot < kChildren; ++slot) {
      for (const Table& table : tables_) {
        for (const Directory directory : kDirectories) create(table.child_at(directory, slot));
      }
    }
    if (!paths.empty()) create_all(paths);
    wait_until_in_flight(0);
  }

  void set_watches() {
    for (Session& session : sessions_) {
      for (uint32_t slot = 1 - session.replica; slot < kWatchedParts; slot += kReplicas)
        watch_part(session, slot);
      flush(session);
      wait_until_in_flight(kWatchedParts);
    }
    wait_until_in_flight(0);
  }

  void run(double seconds, double rate) {
    latency_.clear();
    events_ = 0;
    const std::clock_t cpu_before = std::clock();
    const int64_t begin_ns = now_ns();
    const int64_t end_ns = begin_ns + static_cast<int64_t>(seconds * kSecondNs);
    rate > 0 ? run_at_rate(rate, begin_ns, end_ns) : run_saturated(end_ns);
    wait_until_in_flight(0);
    const auto ms = [&](double percent) {
      return static_cast<double>(latency_.percentile_ns(percent)) / 1e6;
    };
    std::cout << R"({"count": )" << latency_.count() << R"(, "events": )" << events_ << R"(, "seconds": )"
              << static_cast<double>(now_ns() - begin_ns) / kSecondNs << R"(, "own_cpu_s": )"
              << static_cast<double>(std::clock() - cpu_before) / CLOCKS_PER_SEC << R"(, "p50_ms": )"
              << ms(50) << R"(, "p99_ms": )" << ms(99) << R"(, "p99.9_ms": )" << ms(99.9) << R"(, "max_ms": )"
              << ms(100) << "}\n"
              << std::flush;
  }

  void wait_for_input() {
    for (pollfd input{STDIN_FILENO, POLLIN, 0}; ::poll(&input, 1, 0) == 0;) serve(kSecondNs / 20);
  }

 private:
  uint32_t below(size_t bound) { return static_cast<uint32_t>(random_() % bound); }

  // --- The workload

  void run_saturated(int64_t end_ns) {
    is_saturating_ = true;
    for (Session& session : sessions_) {
      add_request(session, now_ns());
      flush(session);
    }
    for (int64_t now = now_ns(); now < end_ns; now = now_ns()) serve(end_ns - now);
    is_saturating_ = false;
  }

  void run_at_rate(double rate, int64_t begin_ns, int64_t end_ns) {
    // A server that is too slow for the rate gets its requests late. They still count from when they were
    // due.
    const size_t max_in_flight = 8 * sessions_.size();
    const double interval_ns = kSecondNs / rate;
    int64_t sent = 0;
    int64_t due_ns = begin_ns;
    for (int64_t now = begin_ns; now < end_ns; now = now_ns()) {
      while (due_ns <= now && in_flight_ < max_in_flight) {
        Session& session = sessions_[below(sessions_.size())];
        add_request(session, due_ns);
        flush(session);
        due_ns = begin_ns + static_cast<int64_t>(static_cast<double>(++sent) * interval_ns);
      }
      serve((in_flight_ < max_in_flight ? std::min(due_ns, end_ns) : end_ns) - now_ns());
    }
  }

  void add_request(Session& session, int64_t due_ns) {
    const uint32_t kind = below(100);
    const Directory directory = kDirectories[below(kDirectories.size())];
    if (kind < kListPercent) {
      add_read(session, {kGetChildren2, due_ns}, session.table->directory(directory), directory == log);
    } else if (kind < kListPercent + kReadPercent) {
      add_read(session, {kGetData, due_ns}, session.table->child_at(directory, below(kChildren)), false);
    } else {
      add_frame(session, {kMulti, due_ns}, [&](jute::Writer& out) { write_multi(out, session); });
    }
  }

  // As in client/program/bench/clickhouse_source.h: five to ten operations, which keep the directories'
  // sizes.
  void write_multi(jute::Writer& out, const Session& session) {
    Table& table = *session.table;
    const uint32_t operations = 5 + below(6);
    const uint32_t replacements = (operations - 1) / 2;
    for (uint32_t i = 0; i < replacements; ++i) {
      const Directory directory = kDirectories[i];
      const uint32_t slot = below(kChildren / kReplicas) * kReplicas + session.replica;
      const uint32_t deleted = directory == parts ? table.part_numbers[slot] : table.oldest[directory]++;
      if (directory == parts) table.part_numbers[slot] += kChildren;
      std::string created = table.child(directory, deleted + kChildren);
      const bool is_sequential = directory == log || directory == queue;
      if (is_sequential) created.resize(created.size() - kDigits);
      write_create(out, created, is_sequential);
      write_operation(out, kDelete, table.child(directory, deleted));
      out.write_int(-1);
    }
    for (uint32_t i = 2 * replacements; i < operations; ++i) {
      write_operation(out, kSetData, table.replica(session.replica));
      write_value(out);
      out.write_int(-1);
    }
    write_multi_end(out);
  }

  // `exists` also watches a part whose create is still in flight.
  void watch_part(Session& session, uint32_t slot) {
    add_read(session, {kExists}, session.table->child_at(parts, slot), true);
  }

  void create_all(std::vector<std::string>& paths) {
    Session& session = sessions_.front();
    add_frame(session, {kMulti}, [&](jute::Writer& out) {
      for (const std::string& path : paths) write_create(out, path, false);
      write_multi_end(out);
    });
    paths.clear();
    flush(session);
    wait_until_in_flight(16);
  }

  // --- Encoding

  template <class WriteBody>
  void add_frame(Session& session, Request request, const WriteBody& write_body) {
    jute::Writer out(session.output);
    const size_t start = out.begin_frame();
    out.write_int(request.type == kPing ? kPingXid : session.next_xid++);
    out.write_int(request.type);
    write_body(out);
    out.end_frame(start);
    if (request.type == kPing) return;
    session.requests.push_back(request);
    ++in_flight_;
  }

  void add_read(Session& session, Request request, std::string_view path, bool watch) {
    add_frame(session, request, [&](jute::Writer& out) {
      out.write_buffer(path);
      out.write_bool(watch);
    });
  }

  static void write_operation(jute::Writer& out, int32_t type, std::string_view path) {
    out.write_int(type);
    out.write_bool(false);
    out.write_int(-1);
    out.write_buffer(path);
  }

  static void write_multi_end(jute::Writer& out) {
    out.write_int(-1);
    out.write_bool(true);
    out.write_int(-1);
  }

  void write_value(jute::Writer& out) {
    text_offset_ = (text_offset_ + kValueBytes) % (text_.size() - kValueBytes);
    out.write_buffer(std::string_view(text_).substr(text_offset_, kValueBytes));
  }

  void write_create(jute::Writer& out, std::string_view path, bool is_sequential) {
    constexpr int32_t kAllPermissions = 31;
    write_operation(out, kCreate, path);
    write_value(out);
    out.write_int(1);
    out.write_int(kAllPermissions);
    out.write_buffer(std::string_view("world"));
    out.write_buffer(std::string_view("anyone"));
    out.write_int(is_sequential ? 2 : 0);
  }

  // --- Responses

  // `frame` has no length field, and may lack its end.
  void take_frame(Session& session, std::string_view frame) {
    constexpr size_t kHeaderBytes = 16;
    if (frame.size() < kHeaderBytes) fail("a response has no header");
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it reads four bytes, not a C string
    const int32_t xid = jute::load_int(frame.data());
    if (xid == kPingXid) return;
    if (xid == kEventXid) return take_event(session, frame);
    if (session.requests.empty() || xid != session.next_xid - static_cast<int32_t>(session.requests.size()))
      fail("a response is out of order");
    const Request request = session.requests.front();
    session.requests.pop_front();
    --in_flight_;
    // A read can race with the other replica's multi.
    const int32_t error = jute::load_int(frame.data() + 12);
    if (error != 0 && !(error == kNoNode && (request.type == kGetData || request.type == kExists)))
      fail("a request of type " + std::to_string(request.type) + " got error " + std::to_string(error));
    // The first integer is the type of a multi's first result, or the length of a list.
    const int32_t first = frame.size() >= kHeaderBytes + 4 ? jute::load_int(frame.data() + kHeaderBytes) : -1;
    if (request.type == kMulti && first != kCreate) fail("a multi has failed");
    if (request.type == kGetChildren2 && first != static_cast<int32_t>(kChildren))
      fail("a list has " + std::to_string(first) + " children");
    if (request.due_ns == 0) return;
    latency_.record(heard_ns_ - request.due_ns);
    if (is_saturating_) add_request(session, heard_ns_);
  }

  // The watch moves to the part's successor, so their number stays the same.
  void take_event(Session& session, std::string_view frame) {
    ++events_;
    if (!frame.ends_with("_0")) return;
    const std::string digits(frame.substr(frame.size() - 2 - kDigits, kDigits));
    watch_part(session, static_cast<uint32_t>(std::stoul(digits) % kChildren));
  }

  // Only the beginning of a long frame is kept, so that lists cost the generator little.
  void take_bytes(Session& session, std::string_view bytes) {
    constexpr size_t kHeadBytes = 256;
    std::string& head = session.head;
    const auto collect = [&](size_t size) {
      const size_t count = std::min(size - std::min(size, head.size()), bytes.size());
      head.append(bytes.substr(0, count));
      bytes.remove_prefix(count);
      return head.size() >= size;
    };
    while (true) {
      const size_t skipped = std::min(session.skip_bytes, bytes.size());
      bytes.remove_prefix(skipped);
      session.skip_bytes -= skipped;
      if (session.skip_bytes > 0) return;
      if (skipped == 0) {
        if (!collect(4)) return;
        const size_t frame_bytes = 4 + static_cast<size_t>(jute::load_int(head.data()));
        if (!collect(std::min(frame_bytes, kHeadBytes))) return;
        session.skip_bytes = frame_bytes - head.size();
        if (session.skip_bytes > 0) continue;
      }
      take_frame(session, std::string_view(head).substr(4));
      head.clear();
    }
  }

  // --- Sockets

  void connect(Session& session, uint16_t port) {
    session.fd = ::socket(AF_INET, SOCK_STREAM, 0);
    const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    if (::connect(session.fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
      fail(std::string("cannot connect: ") + std::strerror(errno));
    const int on = 1;
    ::setsockopt(session.fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    jute::Writer out(session.output);
    const size_t start = out.begin_frame();
    out.write_int(0);   // protocol version
    out.write_long(0);  // last zxid
    out.write_int(kSessionTimeoutMs);
    out.write_long(0);  // session
    out.write_buffer(std::string_view(std::string(16, '\0')));
    out.write_bool(false);
    out.end_frame(start);
    control(EPOLL_CTL_ADD, session);
    flush(session);
    constexpr ssize_t kResponseBytes = 41;
    if (::recv(session.fd, input_.data(), kResponseBytes, MSG_WAITALL) != kResponseBytes ||
        jute::load_int(input_.data() + 8) <= 0)
      fail("the server has refused a session");
    serve(0);
  }

  void control(int operation, Session& session) const {
    epoll_event event{session.awaits_room ? EPOLLIN | EPOLLOUT : EPOLLIN, {.ptr = &session}};
    if (::epoll_ctl(epoll_fd_, operation, session.fd, &event) != 0) fail(std::strerror(errno));
  }

  void flush(Session& session) {
    if (session.output.empty()) return;
    const ssize_t sent =
        ::send(session.fd, session.output.data(), session.output.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN) fail(std::string("cannot send: ") + std::strerror(errno));
    if (sent > 0) session.output.erase(0, static_cast<size_t>(sent));
    session.sent_ns = now_ns();
    if (session.awaits_room == !session.output.empty()) return;
    session.awaits_room = !session.awaits_room;
    control(EPOLL_CTL_MOD, session);
  }

  void receive(Session& session) {
    const ssize_t received = ::recv(session.fd, input_.data(), input_.size(), MSG_DONTWAIT);
    if (received < 0 && errno == EAGAIN) return;
    if (received <= 0) fail("the server has closed a connection");
    heard_ns_ = now_ns();
    take_bytes(session, {input_.data(), static_cast<size_t>(received)});
  }

  // Handles the sockets that are ready within the timeout.
  void serve(int64_t timeout_ns) {
    std::array<epoll_event, 64> ready{};
    const auto fetch = [&] { return ::epoll_wait(epoll_fd_, ready.data(), ready.size(), 0); };
    int count = fetch();
    if (count == 0 && timeout_ns > 0) {
      // The timeout of epoll_wait is in milliseconds, which would delay the requests that are due.
      pollfd any{epoll_fd_, POLLIN, 0};
      const timespec timeout{0, std::min(timeout_ns, kSecondNs / 10)};
      if (::ppoll(&any, 1, &timeout, nullptr) > 0) count = fetch();
    }
    for (int i = 0; i < count; ++i) {
      const epoll_event& event = ready[static_cast<size_t>(i)];
      Session& session = *static_cast<Session*>(event.data.ptr);
      if (event.events != EPOLLOUT) receive(session);
      flush(session);
    }
    keep_alive();
  }

  void keep_alive() {
    const int64_t now = now_ns();
    if (now < next_ping_ns_) return;
    next_ping_ns_ = now + kSecondNs;
    if (now - heard_ns_ > kSilenceLimitNs) fail("the server has stopped responding");
    for (Session& session : sessions_) {
      if (session.fd < 0 || now - session.sent_ns < kPingIntervalNs) continue;
      add_frame(session, {kPing}, [](jute::Writer&) {});
      flush(session);
    }
  }

  void wait_until_in_flight(size_t count) {
    while (in_flight_ > count) serve(kSecondNs);
  }

  std::vector<Table> tables_;
  std::vector<Session> sessions_;
  std::mt19937_64 random_;
  std::string text_;  // values are pieces of it, because a constant would favour a server that compresses
  size_t text_offset_ = 0;
  const int epoll_fd_ = ::epoll_create1(0);
  std::vector<char> input_ = std::vector<char>(256 << 10);
  size_t in_flight_ = 0;
  bool is_saturating_ = false;
  int64_t heard_ns_ = now_ns();
  int64_t next_ping_ns_ = 0;
  paddock::client::bench::Histogram latency_;
  uint64_t events_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) fail("usage: production_load PORT TABLES");
  Generator generator(static_cast<uint16_t>(std::stoi(argv[1])), std::stoul(argv[2]));
  generator.fill();
  generator.set_watches();
  std::cout << "{}\n" << std::flush;
  for (double seconds = 0, rate = 0; generator.wait_for_input(), std::cin >> seconds >> rate;)
    generator.run(seconds, rate);
}
