#include "tests/sim/etcd/port.h"

#include <algorithm>
#include <span>
#include <utility>

#include "tests/sim/output_hash.h"

namespace paddock::sim {
namespace {

// Simulated time must advance during long work.
constexpr int64_t kTurnNs = 20'000;

class WatchedProposer final : public replica::Proposer {
 public:
  explicit WatchedProposer(replica::Proposer& real) : real_(real) {}

  Zxid zxid() const override { return real_.zxid(); }
  ErrorCode propose(std::span<const znode::ReservedChange> changes) override {
    const ErrorCode code = real_.propose(changes);
    has_changes = code == ErrorCode::ok;
    return code;
  }
  ErrorCode propose_large(std::span<const znode::ReservedChange> changes) override {
    const ErrorCode code = real_.propose_large(changes);
    has_changes = code == ErrorCode::ok;
    return code;
  }
  ErrorCode reconfigure(const zab::Membership& next) override { return real_.reconfigure(next); }

  bool has_changes = false;

 private:
  replica::Proposer& real_;
};

}  // namespace

EtcdPort::EtcdPort(World& world, Server& server, etcd::ServiceOptions options,
                   etcd::testing::History& history, Random random, std::function<void()> on_batch)
    : world_(world),
      server_(server),
      options_(std::move(options)),
      history_(history),
      random_(random),
      on_batch_(std::move(on_batch)) {
  server.set_front_end(*this);
}

// --- The process

void EtcdPort::process_started() {
  create_service(options_, Random(random_.next()));
  server_.replica()->attach(replica::FrontEndId::etcd, *this);
}

void EtcdPort::batch_ended() {
  for (const auto& output : service().outbox().outputs())
    hash_output(world_.trace, server_.id(), world_.scheduler.now(), output);
  deliver();
  on_batch_();
  if (std::exchange(is_check_due_, false)) check_rebuild(*this);
  if (has_work()) schedule_turn();
}

void EtcdPort::process_ended() {
  destroy_service();
}

void EtcdPort::post(etcd::CallEvent event) {
  server_.input([this, event = std::move(event)](auto& /*replica*/, Now now) mutable {
    service().on_event(std::move(event), now);
  });
}

// --- Long work

void EtcdPort::schedule_turn() {
  if (std::exchange(has_turn_, true)) return;
  world_.scheduler.at(std::max(next_work_, Instant{world_.scheduler.now().ns + kTurnNs}), [this] {
    has_turn_ = false;
    server_.input([](auto& /*replica*/, Now /*now*/) {});
  });
}

void EtcdPort::work(Now now) {
  if (world_.scheduler.now() < next_work_) return;
  inner().work(now);
  if (work_pause_ms_ == 0) return;
  const uint64_t pause_ms = random_.below(static_cast<uint64_t>(work_pause_ms_));
  next_work_ = world_.scheduler.now().plus_ms(static_cast<int64_t>(pause_ms));
}

// --- What the replica reports

void EtcdPort::state_lost(Now now) {
  world_.tell("s{} etcd: the state is lost", server_.id().value);
  world_.coverage.insert("etcd: a snapshot replaces the keyspace");
  inner().state_lost(now);
}

void EtcdPort::lost(replica::Ticket ticket, Now now) {
  world_.tell("s{} etcd: request {} is lost", server_.id().value, ticket);
  world_.coverage.insert("etcd: a request is lost");
  inner().lost(ticket, now);
}

ErrorCode EtcdPort::plan(std::string_view request, replica::Proposer& proposer, Now now) {
  const Zxid zxid = proposer.zxid();
  WatchedProposer watched(proposer);
  const ErrorCode code = inner().plan(request, watched, now);
  world_.tell("s{} etcd: plans {} with code {}", server_.id().value, text(zxid), static_cast<int>(code));
  history_.planned[zxid] = {std::string(request), code, watched.has_changes};
  return code;
}

}  // namespace paddock::sim
