#include "tests/sim/promotion_run.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "tests/sim/client.h"
#include "tests/sim/election_mesh.h"
#include "tests/sim/ensemble.h"
#include "tests/sim/outage.h"
#include "tests/sim/rules.h"
#include "tests/sim/server.h"
#include "tests/sim/standing_run.h"
#include "tests/sim/world.h"

namespace paddock::sim {
namespace {

class PromotionRun {
 public:
  explicit PromotionRun(const RunOptions& options)
      : random_(options.seed),
        trace_(options.trace),
        world_(make_knobs(random_), trace_, Random(~options.seed)),
        elections_(options.seed % 4 == 0 ? 2 : 0) {
    world_.mesh = std::make_unique<ElectionMesh>(world_);
    world_.rules = std::make_unique<Rules>(world_);
    world_.settled = true;
    for (int id = 1; id <= world_.knobs.servers(); ++id) {
      world_.servers.push_back(std::make_unique<Server>(world_, ServerId{id}, Random(random_.next())));
      healthy_.insert(ServerId{id});
    }
    writer_ = std::make_unique<Client>(world_, 1, Random(random_.next()));
  }

  void play() {
    for (const auto& server : world_.servers) server->start();
    writer_->start();
    require_progress();
    for (; elections_ > 0; --elections_) {
      for (const auto& server : world_.servers) server->learners().break_links();
      require_progress();
    }
    Server& leader = world_.server(new_voter().replica()->engine().status().leader());
    world_.quiet = true;
    // The leader closes the connection if a request of the session arrives late through its previous server.
    const bool is_proposed = propose_promotion(leader) || propose_promotion(leader);
    require(is_proposed, "Z13", "the promotion is not proposed");
    fail(leader);
    note_coverage();
    for (const ServerId id : healthy_) {
      if (!random_.one_in(4)) continue;
      pass_trips(random_.one_in(2) ? 1 : 20);
      world_.server(id).crash(true);
      world_.server(id).start();
    }
    require_progress();
  }

  void report(RunResult& result) const {
    result.knobs = fmt::format("promotion, {}", world_.knobs.describe());
    result.hash = trace_.hash();
    result.virtual_ms = world_.scheduler.now().ms();
    result.events = world_.scheduler.events();
    result.servers = world_.servers.size();
    result.reconfigurations = world_.rules->configs().changes();
    result.coverage = world_.coverage;
  }
  const Trace& trace() const { return trace_; }

 private:
  static Knobs make_knobs(Random& random) {
    Knobs knobs;
    knobs.voters = random.one_in(4) ? 5 : 3;
    knobs.observers = random.one_in(2) ? 1 : 0;
    knobs.spares = 1 - knobs.observers;
    knobs.reconfig_every = 1;
    knobs.config_loss = knobs.observers > 0 && random.one_in(2) ? 1 : 0;
    knobs.tick_ms = 500;
    // The slower network exceeds the time that an election waits for late votes.
    knobs.wire = random.one_in(3) ? Delay{20'000, 40'000, 50} : Delay{1000, 2000, 50};
    knobs.sync = {500, 2000, 50};
    knobs.real_log = false;
    knobs.clients = 1;
    knobs.think_ms = 100;
    knobs.in_flight = 16;
    knobs.session_timeout_ms = 10'000;
    return knobs;
  }

  Server& new_voter() { return *world_.servers.back(); }

  // Returns false if the client loses its connection first.
  bool propose_promotion(Server& leader) {
    writer_->move_to(leader.id());
    await("the client does not connect", [this] { return writer_->is_idle(); });
    request_promotion();
    const auto is_proposed = [&] { return leader.replica()->engine().status().configs().is_pending(); };
    await("the promotion is not proposed", [&] { return is_proposed() || !writer_->is_connected(); });
    return is_proposed();
  }

  void request_promotion() {
    zab::Membership added;
    added.members[new_voter().id()] = member_of(new_voter().id());
    const std::string text = added.to_text();
    const std::string line = text.substr(0, text.find('\n'));
    client::ReconfigRequest body;
    body.joining = line;
    body.config_id = -1;
    Request request;
    request.operation = {client::OpCode::reconfig, "/zookeeper/config", false, {}};
    request.body = jute::encoded(body);
    writer_->ask(std::move(request));
  }

  // The leader loses its links one by one, while the client writes.
  void fail(Server& leader) {
    healthy_.erase(leader.id());
    world_.quiet = false;
    std::vector<ServerId> order;
    for (const ServerId id : healthy_) {
      order.push_back(id);
      std::swap(order.back(), order[random_.below(order.size())]);
    }
    for (const ServerId id : order) {
      if (id != order.front() || random_.one_in(2)) pass_trips(4);
      world_.tell("s{} -> s{} is cut", leader.id().value, id.value);
      world_.net.sever(leader.machine(), world_.server(id).machine());
      writer_->think();
      writer_->think();
    }
    random_.one_in(3) ? leader.pause(kForever) : leader.crash(true);
    if (world_.knobs.voters == 5) world_.server(healthy_.extract(healthy_.begin()).value()).crash(true);
  }

  void note_coverage() {
    const zab::Engine& promoted = new_voter().replica()->engine();
    size_t holders = 0;
    bool is_ahead = true;
    for (const ServerId id : healthy_) {
      if (id == new_voter().id()) continue;
      const zab::Engine& voter = world_.server(id).replica()->engine();
      if (voter.status().configs().is_pending()) ++holders;
      is_ahead = is_ahead && promoted.status().last_logged() > voter.status().last_logged();
    }
    if (holders == 0) return;
    if (!promoted.status().configs().is_voter(new_voter().id())) {
      world_.coverage.insert(world_.knobs.observers > 0 ? "promotion: the observer does not know of it"
                                                        : "promotion: the new server does not know of it");
    } else if (is_ahead && holders + 1 < healthy_.size()) {
      world_.coverage.insert("promotion: a voter does not know the best candidate");
    }
  }

  void require_progress() {
    require(await_commit(world_, *writer_, healthy_, deadline()), "P1",
            "a healthy quorum has committed nothing");
    await("a healthy server does not serve", [this] {
      return std::ranges::all_of(healthy_,
                                 [this](ServerId id) { return world_.server(id).replica()->serving(); });
    });
  }

  template <class Done>
  void await(const char* failure, const Done& done) {
    const Instant end = deadline();
    while (!done()) require(world_.scheduler.step(end), "Z13", "{}", failure);
  }

  Instant deadline() const {
    const size_t broken = world_.servers.size() - healthy_.size();
    return world_.scheduler.now().plus_ms(progress_bound_ms(world_.knobs, broken));
  }

  // Runs for a random time of up to `most` typical network delays.
  void pass_trips(int64_t most) {
    const auto most_ns = static_cast<uint64_t>(most * world_.knobs.wire.typical_us * 1000);
    world_.run_until(Instant{world_.scheduler.now().ns + static_cast<int64_t>(random_.below(most_ns))});
  }

  Random random_;
  Trace trace_;
  World world_;
  // Before the promotion. In every fourth round of an election, a new voter yields even to a shorter log.
  int elections_;
  std::set<ServerId> healthy_;
  std::unique_ptr<Client> writer_;
};

}  // namespace

RunResult run_promotion(const RunOptions& options) {
  PromotionRun run(options);
  const StandingRun standing(options.seed, run.trace());
  RunResult result;
  result.violation = violation_by([&] { run.play(); });
  if (result.violation && options.tail != nullptr) run.trace().print_tail(options.tail);
  run.report(result);
  return result;
}

}  // namespace paddock::sim
