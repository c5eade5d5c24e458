#include "server/etcd/service.h"

#include <algorithm>
#include <map>
#include <utility>

#include "server/etcd/calls.h"
#include "server/etcd/cluster.h"
#include "server/etcd/housekeeping.h"
#include "server/etcd/keep_alives.h"
#include "server/etcd/planner.h"
#include "server/etcd/store.h"
#include "server/etcd/watches.h"

namespace paddock::etcd {
namespace {

// Reported until a leader has created the root. It reads "paddock".
constexpr uint64_t kProvisionalClusterId = 0x706164646f636b;

}  // namespace

// Connects the parts to each other and to the replica. It decides nothing but their order.
class Service::Impl final : public replica::FrontEnd, private StreamHost, private StoreObserver {
 public:
  Impl(ServiceOptions options, Random random)
      : options_(std::move(options)),
        store_(*this),
        planner_(*this, store_, extensions_, Random(random.next())),
        housekeeping_(*this, store_),
        watches_(*this),
        keep_alives_(*this),
        calls_(*this, extensions_, Random(random.next()), [this](CallId call) {
          watches_.close(call);
          keep_alives_.close(call);
        }) {
    extensions_ = make_extensions(*this);
  }

  // --- The transport and the host

  void on_event(CallEvent&& event, Now now) {
    set_time(now);
    outbox_.observe(event);
    const CallId call = event.call;
    const Method method = event.method;
    switch (event.kind) {
      case CallEvent::Kind::open:
        if (!calls_.open(std::move(event))) return;
        return method == Method::watch ? watches_.open(call) : keep_alives_.open(call);
      case CallEvent::Kind::message:
        keep_alives_.message(call, event.message);
        return watches_.message(call, std::move(event.message));
      case CallEvent::Kind::half_close:
        return keep_alives_.half_close(call);
      case CallEvent::Kind::cancel:
        return calls_.cancel(call);
      case CallEvent::Kind::drained:
        calls_.drained(call.connection);
        watches_.drained(call.connection);
        for (const auto& extension : extensions_) extension->drained(call.connection);
        return;
      case CallEvent::Kind::disconnected:
        return calls_.disconnected(call.connection);
    }
  }

  bool note_memory(MemoryUse memory) {
    housekeeping_.note_memory(memory);
    measured_bytes_ = held_bytes();
    outbox_.set_max_bytes(std::min(options_.max_pending_bytes, memory.buffer_bytes));
    return housekeeping_.is_near_memory_limit();
  }

  size_t buffered_bytes() const { return held_bytes() + outbox_.unsent_bytes(); }
  std::vector<std::string> take_refused() { return std::exchange(refused_, {}); }
  std::vector<Job> take_jobs() { return std::exchange(jobs_, {}); }

  void job_done(uint64_t id, std::string result, Now now) {
    set_time(now);
    if (auto job = running_jobs_.extract(id)) job.mapped()(std::move(result));
  }

  bool is_idle() const { return calls_.is_idle(); }
  bool is_drained() const { return replica_->server().is_drained; }
  bool is_removed() { return own_role(*this) == MemberRole::removed; }
  zab::MemberDirectory directory() const { return member_directory(*replica_); }
  const replica::ServerState& server() const { return replica_->server(); }
  const Extensions& extensions() const { return extensions_; }

  ServiceStats stats() const {
    ServiceStats stats;
    calls_.add_to(stats);
    watches_.add_to(stats);
    stats.leases_expired = planner_.leases_expired();
    stats.transactions = transactions_;
    stats.is_ready = store_.is_ready();
    stats.problem = store_.problem();
    stats.has_root = store_.has_root();
    stats.is_leader_unsupported = has_foreign_leader(replica_->server()) || housekeeping_.is_refused();
    stats.revision = store_.revision();
    stats.compact_revision = store_.header().compact_revision;
    stats.keys = store_.index().keys().live();
    stats.size_bytes = store_.size_bytes();
    stats.stored_bytes = store_.index().stored_bytes();
    stats.held_bytes = store_.holds().held_bytes(store_.index(), store_.header().compact_revision);
    stats.quota_bytes = options_.quota_bytes;
    housekeeping_.add_to(stats);
    stats.no_space_alarm = store_.header().has_alarm(AlarmType::no_space) ||
                           (replica_ != nullptr && replica_->server().full_disk);
    stats.corrupt_alarm = store_.header().has_alarm(AlarmType::corrupt);
    stats.leases = static_cast<int64_t>(store_.leases().all().size());
    return stats;
  }

  Outbox& outbox() override { return outbox_; }
  const Store& store() const override { return store_; }

  // --- replica::FrontEnd

  void attached(replica::FrontEndHost& host) override { replica_ = &host; }

  void state_ready(Now now) override {
    set_time(now);
    store_.open(replica_->state());
  }

  void state_lost(Now now) override {
    set_time(now);
    store_.close();
  }

  void data_moved(znode::NodeIndex node, const char* old_data) override { store_.data_moved(node, old_data); }

  void before(const txn::Txn& txn, replica::Ticket /*ticket*/, Now now) override {
    set_time(now);
    store_.before(txn);
  }

  void applied(const txn::Txn& txn, replica::Ticket ticket, Now /*now*/) override {
    ++transactions_;
    const int64_t base = store_.revision();
    store_.applied(txn);
    planner_.applied(txn.zxid());
    if (ticket == 0 || calls_.applied(ticket, txn, base)) return;
    const auto* refusal = std::get_if<txn::ErrorTxn>(&txn.body);
    request_ended(ticket, refusal != nullptr ? static_cast<ErrorCode>(refusal->err) : ErrorCode::ok);
  }

  void server_changed(Now now) override {
    set_time(now);
    if (!replica_->server().is_leader) planner_.stop();
    housekeeping_.state_changed();
    calls_.server_changed();
    keep_alives_.server_changed();
  }

  void lost(replica::Ticket ticket, Now now) override {
    set_time(now);
    if (!calls_.lost(ticket)) request_ended(ticket, kRefusalNotReady);
  }

  void answered(replica::Ticket ticket, std::optional<std::string_view> answer, Now now) override {
    set_time(now);
    if (!calls_.answered(ticket, answer)) keep_alives_.answered(ticket, answer);
  }

  void read_round_done(uint64_t round, Now now) override {
    set_time(now);
    calls_.read_round_done(round);
    housekeeping_.read_round_done(round);
  }

  ErrorCode plan(std::string_view request, replica::Proposer& proposer, Now now) override {
    set_time(now);
    return planner_.plan(request, proposer);
  }

  std::string answer(std::string_view question, Now now) override {
    set_time(now);
    return planner_.answer(question);
  }

  void tick(Now now) override {
    set_time(now);
    store_.holds().expire(store_.index(), store_.header().compact_revision, options_, now.monotonic);
    housekeeping_.tick();
    calls_.tick();
    watches_.tick();
    keep_alives_.tick();
    for (const auto& extension : extensions_) extension->tick();
  }

  void work(Now now) override {
    set_time(now);
    // Watchers come before the store, which may trim the changes that they have yet to send.
    Budget watch_budget(2 * options_.slice_units);
    watches_.work(watch_budget);
    Budget store_budget(4 * options_.slice_units);
    store_.work(store_budget);
    housekeeping_.work();
    keep_alives_.work();
    Budget response_budget(options_.slice_units);
    calls_.work(response_budget);
    Budget extension_budget(2 * options_.slice_units);
    for (const auto& extension : extensions_) extension->work(extension_budget);
  }

  bool has_work() const override {
    for (const auto& extension : extensions_) {
      if (extension->has_work()) return true;
    }
    return calls_.has_work() || watches_.has_work() || keep_alives_.has_work() || store_.has_work() ||
           housekeeping_.has_work();
  }

 private:
  size_t held_bytes() const { return calls_.bytes() + watches_.bytes(); }

  void set_time(Now now) {
    now_ = now;
    store_.leases().advance(now.monotonic, replica_->server().can_submit);
  }

  void request_ended(replica::Ticket ticket, ErrorCode code) {
    keep_alives_.request_ended(ticket, code);
    housekeeping_.request_ended(ticket, code);
  }

  // --- StoreObserver

  void unloading() override {
    for (const auto& extension : extensions_) extension->unloading();
    planner_.suspend();
    watches_.unloading();
    calls_.unloading();
  }

  void loaded() override {
    housekeeping_.state_changed();
    for (const auto& extension : extensions_) extension->loaded();
    watches_.loaded();
    calls_.wake();
  }

  // A follower can apply a change, a compaction and the sweep in one batch.
  void before_sweep() override {
    Budget budget(2 * options_.slice_units);
    watches_.work(budget);
    calls_.sweep_advanced();
  }

  void key_changed(const Change& change) override {
    watches_.key_changed(change);
    for (const auto& extension : extensions_) extension->key_changed(change);
  }

  void node_changed(std::string_view path, std::optional<std::string_view> data) override {
    for (const auto& extension : extensions_) extension->node_changed(path, data);
  }

  // --- StreamHost

  const ServiceOptions& options() const override { return options_; }
  replica::FrontEndHost& replica() override { return *replica_; }
  RevisionHolds& holds() override { return store_.holds(); }
  Now now() const override { return now_; }
  bool can_serve() const override { return can_serve_extensions() && !holds_clients_; }

  bool can_serve_extensions() const override {
    return store_.is_ready() && !housekeeping_.is_creating_root();
  }

  void hold_clients(bool are_held) override {
    if (std::exchange(holds_clients_, are_held) && !are_held) calls_.wake();
  }

  ResponseHeader response_header() const override {
    const replica::ServerState& server = replica_->server();
    const uint64_t cluster_id = store_.header().cluster_id;
    return {cluster_id != 0 ? cluster_id : kProvisionalClusterId, member_id_of(server.self),
            store_.revision(), std::max<uint64_t>(server.epoch, 1)};
  }

  bool is_short_of_memory() const override {
    return housekeeping_.is_near_memory_limit() || replica_->server().is_short_of_memory ||
           replica_->server().full_disk || store_.header().has_memory_alarm();
  }

  MemoryUse memory() const override {
    MemoryUse use = housekeeping_.memory();
    use.resident_bytes += static_cast<int64_t>(held_bytes()) - static_cast<int64_t>(measured_bytes_);
    return use;
  }

  void note_refusal(CallId call) override {
    const Caller* const caller = caller_of(call);
    refused_.push_back(caller != nullptr ? caller->address : std::string());
  }

  const Caller* caller_of(CallId call) const override { return calls_.caller_of(call); }
  void finish(CallId call, Outcome outcome) override { calls_.finish(call, std::move(outcome)); }
  Error authorize(CallId call, const Request& request) override { return calls_.authorize(call, request); }

  void observe(CallId call, std::string_view key, insight::Kind kind, size_t bytes) override {
    calls_.observe(call, key, kind, bytes);
  }

  void execute(Method method, Identity identity, std::string request, Completion done) override {
    calls_.open_internal(method, std::nullopt, std::move(identity), std::move(request), std::move(done));
  }

  void propose(uint8_t operation, Identity identity, std::string body, Completion done) override {
    calls_.open_internal(Method::probe, static_cast<Operation>(operation), std::move(identity),
                         std::move(body), std::move(done));
  }

  void after_read_round(Completion done) override {
    calls_.open_internal(Method::probe, std::nullopt, {}, {}, std::move(done));
  }

  void run_job(std::function<std::string()> work, std::function<void(std::string)> done) override {
    jobs_.push_back({++last_job_, std::move(work)});
    running_jobs_[last_job_] = std::move(done);
  }

  const ServiceOptions options_;
  replica::FrontEndHost* replica_ = nullptr;
  Now now_;
  Outbox outbox_{options_.max_pending_bytes};
  Extensions extensions_;
  Store store_;
  Planner planner_;
  Housekeeping housekeeping_;
  Watches watches_;
  KeepAlives keep_alives_;
  Calls calls_;
  size_t measured_bytes_ = 0;  // held_bytes() at the last measurement
  std::vector<std::string> refused_;
  bool holds_clients_ = false;
  int64_t transactions_ = 0;
  uint64_t last_job_ = 0;
  std::vector<Job> jobs_;
  std::map<uint64_t, std::function<void(std::string)>> running_jobs_;
};

Service::Service(ServiceOptions options, Random random)
    : impl_(std::make_unique<Impl>(std::move(options), random)) {}
Service::~Service() = default;

replica::FrontEnd& Service::front_end() {
  return *impl_;
}

void Service::on_event(CallEvent&& event, Now now) {
  impl_->on_event(std::move(event), now);
}

Outbox& Service::outbox() {
  return impl_->outbox();
}

bool Service::note_memory(MemoryUse memory) {
  return impl_->note_memory(memory);
}

size_t Service::buffered_bytes() const {
  return impl_->buffered_bytes();
}

std::vector<std::string> Service::take_refused() {
  return impl_->take_refused();
}

std::vector<Job> Service::take_jobs() {
  return impl_->take_jobs();
}

void Service::job_done(uint64_t id, std::string result, Now now) {
  impl_->job_done(id, std::move(result), now);
}

bool Service::is_idle() const {
  return impl_->is_idle();
}

bool Service::is_drained() const {
  return impl_->is_drained();
}

bool Service::is_removed() const {
  return impl_->is_removed();
}

zab::MemberDirectory Service::directory() const {
  return impl_->directory();
}

const Extensions& Service::extensions() const {
  return impl_->extensions();
}

const replica::ServerState& Service::server() const {
  return impl_->server();
}

ServiceStats Service::stats() const {
  return impl_->stats();
}

const Store& Service::store() const {
  return impl_->store();
}

}  // namespace paddock::etcd
