#include "tests/sim/divergence_run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "protocol/jute/codec.h"
#include "tests/sim/operator/deployment.h"
#include "tests/sim/standing_run.h"

namespace paddock::sim {
namespace {

constexpr std::string_view kVariantNode = "/variant";

// The data of the node by which the trees differ. Empty: the tree lacks it.
std::string variant_of(const znode::State& state) {
  const znode::NodeIndex node = state.tree().find(kVariantNode);
  return node == znode::kNoNode ? "" : state.tree().data(node).str();
}

std::string variant_of(const StateImage& image) {
  znode::State state{znode::Options{}};
  image.load_into(state);
  return variant_of(state);
}

void add_variant(StateImage& image, const std::string& variant) {
  std::string& entry = image.entries[fmt::format("n{}", kVariantNode)];
  jute::Writer writer(entry);
  writer.write_byte(1);  // the layout of znode/checkpoint/delta.h
  jute::encode(writer, client::StatPersisted{});
  writer.write_bool(false);
  writer.write_buffer(variant);
  image = *decode_stream(encode_stream(image), image.applied);  // recomputes the checksums
}

// Follows each server's tree, and plays the host that saves it.
class VariantObserver final : public Observer {
 public:
  struct Seat {
    std::string variant;
    bool can_save = true;
    std::optional<std::string> saved = {};
    bool needs_snapshot = false;               // its last one came because the leader's log began too late
    std::optional<std::string> replaced = {};  // its previous variant, until it serves the new one
    uint64_t life = 0;
  };

  using Observer::Observer;

  std::optional<std::string> variant_of_quorum() const {
    for (const auto& [id, seat] : seats) {
      const std::string& variant = seat.variant;
      const auto equal =
          std::ranges::count_if(seats, [&](const auto& s) { return s.second.variant == variant; });
      if (2 * equal > std::ssize(seats)) return variant;
    }
    return std::nullopt;
  }

  std::map<ServerId, Seat> seats;  // empty until the trees differ

 private:
  void packet_sent(Server& server, LinkId link, ServerId peer, const quorum::QuorumPacket& packet) override {
    Observer::packet_sent(server, link, peer, packet);
    if (seats.empty() || packet.type != static_cast<int32_t>(quorum::PacketType::snap)) return;
    const Zxid base = server.disk().durable().base;
    const DiskImage& theirs = world_.server(peer).disk().durable();
    seats.at(peer).needs_snapshot = base > theirs.commit_point;
  }

  void stepped(Server& server) override {
    Observer::stepped(server);
    if (seats.empty() || server.replica()->is_replacing_state()) return;
    Seat& seat = seats.at(server.id());
    save(server, seat);
    const std::string variant = variant_of(server.replica()->state());
    // A received snapshot is in memory before it is durable, so a crash can bring the previous tree back.
    const bool has_restarted = std::exchange(seat.life, server.life()) != server.life();
    if (has_restarted && variant == seat.replaced) {
      world_.coverage.insert("divergence: a crash undoes a replacement");
      seat.variant = variant;
    }
    if (has_restarted || server.replica()->serving()) seat.replaced.reset();
    if (variant == seat.variant) return;
    require(variant == variant_of_quorum(), "D1", "s{} replaces its tree by one that no quorum has",
            server.id().value);
    require(seat.needs_snapshot || seat.saved == seat.variant, "D2", "s{} replaces its tree without a copy",
            server.id().value);
    world_.coverage.insert("divergence: a tree is replaced");
    seat.replaced = std::exchange(seat.variant, variant);
    if (variant_of(server.disk().durable().checkpoint) != variant && !std::exchange(has_cut_power_, true))
      cut_power_at_once(server);
  }

  // Other faults rarely hit the short time until a received snapshot is durable.
  void cut_power_at_once(Server& server) {
    world_.scheduler.after_ns(0, [&server] {
      if (!server.up()) return;
      server.crash(true);
      server.start();
    });
  }

  void save(Server& server, Seat& seat) {
    const auto request = server.replica()->save_request();
    if (!request || server.disk().durable().checkpoint.applied < request->zxid) return;
    if (seat.can_save) seat.saved = variant_of(server.disk().durable().checkpoint);
    server.input([id = request->id, can_save = seat.can_save](replica::TestReplica& replica, Now now) {
      replica.tree_saved(id, can_save ? Result<std::string>("saved") : make_fault("the disk is full"), now);
    });
  }

  bool has_cut_power_ = false;
};

void diverge(Deployment& site, VariantObserver& observer) {
  site.stop_all();
  const Deployment::Ids ids = site.shuffled(site.members);
  const size_t odd = 1 + site.random.below(ids.size() - 1);
  for (size_t i = 0; i < ids.size(); ++i) {
    const std::string variant = i >= odd ? "" : site.random.one_in(2) ? "a" : "b";
    observer.seats[ServerId{ids[i]}] = {variant, !site.random.one_in(4)};
    site.world.tell("s{} has the variant '{}'", ids[i], variant);
    if (variant.empty()) continue;
    DiskImage image = site.disk(ids[i]);
    add_variant(image.checkpoint, variant);
    site.server(ids[i]).disk().replace(std::move(image));
  }
}

bool is_resolved(Deployment& site, const VariantObserver& observer, int64_t id) {
  Server& server = site.server(id);
  if (!server.replica()->serving()) return false;
  const VariantObserver::Seat& seat = observer.seats.at(server.id());
  const replica::IntegrityStatus status = server.replica()->status(server.now()).integrity;
  const bool equals_leader = seat.variant == observer.seats.at(ServerId{site.leader()}).variant;
  if (!equals_leader && std::ranges::count(status.differs_from, site.leader()) == 0) return false;
  const std::optional<std::string> agreed = observer.variant_of_quorum();
  if (!agreed) return true;
  if (seat.variant == agreed) return equals_leader && status.tolerated == 0;
  return !seat.can_save && status.cannot_save;
}

void play_divergence(Deployment& site) {
  VariantObserver observer(site.world);
  site.configure(site.random.one_in(3) ? Deployment::Ids{1, 2, 3, 4, 5} : Deployment::Ids{1, 2, 3});
  site.settle();
  diverge(site, observer);
  const std::optional<std::string> agreed = observer.variant_of_quorum();
  site.world.coverage.insert(agreed ? "divergence: a quorum agrees" : "divergence: no quorum agrees");
  for (uint64_t rounds = 1 + site.random.below(3); rounds > 0; --rounds) {
    site.repair();
    site.wait(1500);
    site.trouble();
  }
  site.converge(site.members);
  site.await_clients();
  const auto are_all_resolved = [&] {
    return std::ranges::all_of(site.members, [&](int64_t id) { return is_resolved(site, observer, id); });
  };
  const Instant deadline = site.world.scheduler.now().plus_ms(Deployment::kLimitMs);
  while (!are_all_resolved()) {
    require(site.world.scheduler.now() < deadline, "D3", "a difference is neither repaired nor reported");
    site.wait(200);
  }
  site.await_clients();
}

}  // namespace

RunResult run_divergence(const RunOptions& options) {
  Trace trace(options.trace);
  Random random(options.seed);
  const bool has_etcd = random.one_in(3);
  Deployment site(trace, random, has_etcd, false, Deployment::Logs::kept);
  const StandingRun standing(options.seed, trace);
  RunResult result;
  result.violation = violation_by([&] { play_divergence(site); });
  if (result.violation && options.tail != nullptr) trace.print_tail(options.tail);
  result.knobs = "replicas that differ";
  result.hash = trace.hash();
  result.virtual_ms = site.world.scheduler.now().ms();
  result.events = site.world.scheduler.events();
  result.coverage = site.world.coverage;
  return result;
}

}  // namespace paddock::sim
