// A real Host, replica and store of a standalone server, with a port that records how it is called.
#include "server/main/host.h"

#include <catch2/catch.hpp>
#include <condition_variable>
#include <mutex>

#include "tests/support/files/temporary_directory.h"

using namespace paddock;

namespace {

using Calls = std::vector<std::string>;

// Holds back the store's reports of durable work, so that the test decides when the host gets them.
class DiskReports {
 public:
  void add(DiskSeq seq) {
    const std::lock_guard lock(mutex_);
    reports_.push_back(seq);
    added_.notify_all();
  }
  // False: the store was given no work.
  bool wait_for_one() {
    std::unique_lock lock(mutex_);
    return added_.wait_for(lock, std::chrono::minutes(1), [this] { return !reports_.empty(); });
  }
  void deliver(Host& host) {
    std::unique_lock lock(mutex_);
    const std::vector<DiskSeq> reports = std::exchange(reports_, {});
    lock.unlock();
    for (const DiskSeq seq : reports) host.persisted(seq);
  }

 private:
  std::mutex mutex_;
  std::condition_variable added_;
  std::vector<DiskSeq> reports_;
};

// It is idle while it has no request whose response is still to be sent.
class FakePort final : public FrontEndPort, private PortMemory, private replica::FrontEnd {
 public:
  explicit FakePort(const ServerParts& parts) : step(parts.step) {
    parts.replica.attach(replica::FrontEndId::etcd, *this);
  }

  bool can_submit() const { return is_ready_ && replica_->server().can_submit; }
  void submit() { ticket_ = replica_->submit("request", replica::OnFailover::resubmit); }
  Calls take_calls() { return std::exchange(calls_, {}); }

  const std::function<void()> step;
  std::function<void()> on_flush = [] {};

 private:
  Status start() override { return ok_status(); }
  void flush() override {
    calls_.emplace_back("flush");
    on_flush();
    if (std::exchange(has_response_, false)) ticket_ = 0;
  }
  void drain() override { calls_.emplace_back("drain"); }
  bool is_idle() const override { return ticket_ == 0; }
  void add_metrics(std::vector<admin::Metric>&) const override {}
  PortMemory* memory() override { return this; }

  Use take_use() override {
    calls_.emplace_back("memory");
    return {};
  }
  void note_memory(int64_t, int64_t, int64_t, size_t) override {}

  void attached(replica::FrontEndHost& host) override { replica_ = &host; }
  void state_ready(Now) override { is_ready_ = true; }
  void state_lost(Now) override {}
  ErrorCode plan(std::string_view, replica::Proposer&, Now) override {
    calls_.emplace_back("plan");
    return ErrorCode::ok;
  }
  void applied(const txn::Txn&, replica::Ticket ticket, Now) override {
    if (ticket == 0) return;
    calls_.emplace_back("applied");
    has_response_ = true;
  }

  replica::FrontEndHost* replica_ = nullptr;
  replica::Ticket ticket_ = 0;
  bool is_ready_ = false;
  bool has_response_ = false;
  Calls calls_;
};

Settings standalone_settings(const std::string& directory) {
  const auto config = config::parse_config(
      "clientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\nforceSync=no\npreAllocSize=1024\n"
      "paddock.ioThreads=0\npaddock.diskReserveMiB=0\npaddock.maxMemoryMiB=0\ndataDir=" +
          directory,
      "zoo.cfg", {});
  REQUIRE(config.ok());
  auto settings = settings_of(*config);
  REQUIRE(settings.ok());
  settings->store.repairs = true;  // for the scrub
  return std::move(*settings);
}

// After the constructor the server takes requests, and only the test starts batches.
struct HostedServer {
  HostedServer() {
    auto state = std::make_unique<znode::State>(settings.znode);
    store::Recovered recovered;
    store::StoreEvents events;
    events.persisted = [this](DiskSeq seq) { disk.add(seq); };
    events.failed = [](const Fault& fault) { PADDOCK_CHECK(false, "{}", fault.message); };
    auto opened = store::Store::open(watchdog.env(), settings.store, *state, recovered, events);
    REQUIRE(opened.ok());
    store = std::move(*opened);
    replica.emplace(settings.replica, std::move(state), recovered, Random(1), now());
    host.emplace(io, settings, *replica, *store, watchdog, nullptr, nullptr, StartRecord{}, Random(2),
                 [this](AdminHooks& admin, net::IoThreads&) {
                   Host::Ports ports;
                   ports.emplace_back(port = new FakePort(admin.parts));
                   return ports;
                 });
    REQUIRE(host->replay().ok());
    REQUIRE(host->start().ok());
    while (!port->can_submit()) {
      REQUIRE(disk.wait_for_one());
      disk.deliver(*host);
    }
    port->take_calls();
  }

  tests::TemporaryDirectory directory;
  const Settings settings = standalone_settings(directory.path());
  boost::asio::io_context io{1};
  DiskWatchdog watchdog{store::posix_env(), settings.replica.engine.hung_disk_ms()};
  DiskReports disk;
  std::unique_ptr<store::Store> store;
  std::optional<replica::Replica> replica;
  FakePort* port = nullptr;
  std::optional<Host> host;
};

}  // namespace

TEST_CASE_METHOD(HostedServer,
                 "a batch measures memory, runs the replica, starts the disk, and then flushes") {
  port->submit();
  port->on_flush = [this] { CHECK(disk.wait_for_one()); };
  port->step();
  CHECK(port->take_calls() == Calls{"memory", "plan", "flush"});

  port->on_flush = [] {};
  port->step();
  CHECK(port->take_calls() ==
        Calls{"memory", "flush"});  // the host does not know yet that the write is durable

  disk.deliver(*host);
  CHECK(port->take_calls() == Calls{"memory", "applied", "flush"});
}

TEST_CASE_METHOD(HostedServer, "a drain ends the loop once the port has sent its last response") {
  port->submit();
  port->step();
  REQUIRE(disk.wait_for_one());
  port->take_calls();

  host->drain();
  CHECK(port->take_calls() == Calls{"drain", "memory", "flush"});
  CHECK_FALSE(io.stopped());

  disk.deliver(*host);
  // The replica drains only after the ports, in a batch of its own.
  CHECK(port->take_calls() == Calls{"memory", "applied", "flush", "memory", "flush"});
  CHECK(io.stopped());
}
