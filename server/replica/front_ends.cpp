#include "server/replica/front_ends.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"

namespace paddock::replica {
namespace {

// Room for the header of a REQUEST and for the front end's id.
constexpr size_t kEnvelopeBytes = 64;

std::string shown_path(std::string_view key) {
  std::string path(znode::kReservedRoot);
  if (!key.empty() && !key.starts_with('/')) path += '/';
  return path.append(key.substr(0, insight::Load::kMostPathBytes));
}

}  // namespace

class FrontEnds::Link final : public FrontEndHost, public RequestOwner {
 public:
  Link(FrontEndId id, FrontEnd& front_end, const Parts& parts, Calls& calls)
      : id(static_cast<char>(id)), front_end(front_end), parts_(parts), calls_(calls) {}

  Ticket ticket_of(Origin origin) const { return origin.owner == this ? origin.tag : 0; }

  const znode::State& state() const override { return parts_.machine.state(); }
  const zab::Membership& membership() const override { return parts_.machine.membership(); }
  const ServerState& server() const override { return parts_.server; }
  bool is_reconfiguring() const override {
    return parts_.engine.status().configs().proposed().version != membership().version;
  }
  std::vector<ConnectedServer> connected_servers() const override {
    std::vector<ConnectedServer> servers;
    for (const zab::EngineMetrics::Peer& peer : parts_.engine.status().metrics().peers)
      servers.push_back({peer.server, peer.acknowledged, peer.has_member_changes});
    return servers;
  }

  Ticket submit(std::string request, OnFailover on_failover) override {
    PADDOCK_CHECK(request.size() <= max_request_bytes(), "a front end submits {} bytes", request.size());
    request.insert(request.begin(), id);
    return parts_.pending.enqueue(*this, std::move(request), on_failover);
  }
  size_t max_request_bytes() const override { return state().options().max_txn_bytes - kEnvelopeBytes; }
  size_t pending_bytes() const override { return parts_.pending.independent_bytes(); }
  Ticket ask_leader(std::string question) override { return parts_.pending.ask(*this, id + question); }
  bool withdraw(Ticket ticket) override { return parts_.pending.withdraw(ticket); }
  void synced(uint64_t ticket, std::string_view answer, Now now) override {
    front_end.answered(ticket, answer.empty() ? std::nullopt : std::optional(answer.substr(1)), now);
  }
  void lost(uint64_t ticket, const Request&, Now now) override { front_end.lost(ticket, now); }

  uint64_t start_read_round() override { return wanted_round = parts_.read_rounds.want(); }
  bool transfer_leadership(ServerId successor, Instant asked_at) override {
    return parts_.engine.transfer_leadership_to(successor, asked_at);
  }

  bool admit(const RequestInfo& request, bool is_retry, Now now) override;
  void observe(const RequestInfo& request, Now now) override;
  bool is_audited() const override { return parts_.audit != nullptr; }
  void audit(AuditRecord record) override {
    if (is_audited()) parts_.audit->push_back(std::move(record));
  }

  const char id;
  FrontEnd& front_end;
  bool is_state_ready = false;  // as last reported
  uint64_t wanted_round = 0;    // 0: all of its rounds have been reported

 private:
  const Parts& parts_;
  Calls& calls_;
};

bool FrontEnds::Link::admit(const RequestInfo& request, bool is_retry, Now now) {
  insight::Brakes& limits = parts_.activity.limits;
  if (limits.empty()) return true;
  limits.tick(now.monotonic);
  const insight::Brakes::Ids ids = limits.for_request(*request.client, shown_path(request.key));
  if (!limits.take(ids, request.bytes, now.monotonic)) return false;
  if (is_retry) {
    limits.begins_to_wait(ids);
    limits.waited(ids, now.monotonic.ms() - request.received.ms());
  }
  return true;
}

void FrontEnds::Link::observe(const RequestInfo& request, Now now) {
  using insight::Kind;
  Activity& activity = parts_.activity;
  if (!activity.limits.empty() && request.kind == Kind::read)
    activity.limits.charge(activity.limits.for_request(*request.client, shown_path(request.key)),
                           request.bytes);
  const int64_t waited_us = request.kind == Kind::event ? 0 : (now.monotonic.ns - request.received.ns) / 1000;
  if (request.kind != Kind::event)
    (request.kind == Kind::write ? calls_.writes_us : calls_.reads_us).add(waited_us);
  const std::string_view key = request.is_key_hidden ? std::string_view() : request.key;
  if (const auto bytes = static_cast<size_t>(request.bytes); !activity.load.skips(bytes)) {
    const uint64_t sample =
        activity.load.note(request.kind, bytes, shown_path(key), request.client, now.monotonic);
    activity.load.answered(sample, 0, waited_us);
  }
  if (waited_us * 1000 < Activity::kSlowNs) return;
  insight::SlowRequest slow;
  slow.times_us[static_cast<size_t>(insight::WritePhase::quorum)] = waited_us;
  slow.operation = request.operation;
  slow.path = shown_path(key).substr(0, insight::Load::kMostPathBytes);
  slow.client = request.client;
  slow.bytes = request.bytes;
  activity.note_slow(std::move(slow), now.monotonic);
}

FrontEnds::FrontEnds(const Parts& parts) : parts_(parts), reported_(parts.server) {}

FrontEnds::~FrontEnds() = default;

void FrontEnds::attach(FrontEndId id, FrontEnd& front_end) {
  front_end.attached(*links_.emplace_back(std::make_unique<Link>(id, front_end, parts_, calls_)));
}

void FrontEnds::before(const txn::Txn& txn, Origin origin, Now now) {
  for (const auto& link : links_) {
    if (link->is_state_ready) link->front_end.before(txn, link->ticket_of(origin), now);
  }
}

void FrontEnds::applied(const txn::Txn& txn, Origin origin, Now now) {
  for (const auto& link : links_) {
    const Ticket ticket = link->ticket_of(origin);
    if (link->is_state_ready) {
      link->front_end.applied(txn, ticket, now);
    } else if (ticket != 0) {
      link->front_end.lost(ticket, now);
    }
  }
}

void FrontEnds::read_round_done(uint64_t round, Now now) {
  for (const auto& link : links_) {
    if (link->wanted_round == 0) continue;
    if (link->wanted_round <= round) link->wanted_round = 0;
    link->front_end.read_round_done(round, now);
  }
}

void FrontEnds::data_moved(znode::NodeIndex node, const char* old_data) {
  for (const auto& link : links_) {
    if (link->is_state_ready) link->front_end.data_moved(node, old_data);
  }
}

void FrontEnds::update(Now now) {
  const bool is_ready = is_caught_up_ && !parts_.server.is_restoring && !parts_.server.is_state_suspect;
  const bool has_server_changed = std::exchange(reported_, parts_.server) != parts_.server;
  for (const auto& link : links_) {
    if (std::exchange(link->is_state_ready, is_ready) != is_ready)
      is_ready ? link->front_end.state_ready(now) : link->front_end.state_lost(now);
    if (has_server_changed) link->front_end.server_changed(now);
  }
}

void FrontEnds::work(Now now) {
  for (const auto& link : links_) link->front_end.work(now);
}

bool FrontEnds::has_work() const {
  return std::ranges::any_of(links_, [](const auto& link) { return link->front_end.has_work(); });
}

void FrontEnds::tick(Now now) {
  for (const auto& link : links_) link->front_end.tick(now);
}

FrontEnd* FrontEnds::addressee(std::string_view body) const {
  for (const auto& link : links_) {
    if (body.starts_with(link->id)) return &link->front_end;
  }
  return nullptr;
}

ErrorCode FrontEnds::plan(std::string_view body, Proposer& proposer, Now now) {
  FrontEnd* const front_end = addressee(body);
  return front_end != nullptr ? front_end->plan(body.substr(1), proposer, now) : ErrorCode::unimplemented;
}

std::string FrontEnds::answer(std::string_view body, Now now) {
  FrontEnd* const front_end = addressee(body);
  return front_end != nullptr ? body.front() + front_end->answer(body.substr(1), now) : std::string();
}

}  // namespace paddock::replica
