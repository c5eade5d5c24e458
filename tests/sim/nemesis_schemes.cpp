// Schemes: faults that hit several machines so that one rule alone keeps them harmless. Chance brings their
// mixtures, too, but once in thousands of seeds.
#include "tests/sim/learner_port.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/rules.h"

namespace paddock::sim {

Server* Nemesis::serving_leader() {
  for (const auto& server : world_.servers) {
    const bool leads = server->up() && server->replica()->engine().status().role() == zab::Role::leading;
    if (leads && server->replica()->serving()) return server.get();
  }
  return nullptr;
}

// Its power is gone, or its cable: nobody is told, and it comes back with its disk or as it was. Sometimes it
// is paused meanwhile, and does not know how late it is; sometimes another server is on its side of the cut,
// and hears that the machine is there. (C14.)
void Nemesis::vanish() {
  Server* leader = serving_leader();
  Server& server = leader != nullptr && !random_.one_in(4) ? *leader : any_server();
  if (!server.up()) return;
  const bool incoming = !random_.one_in(4), outgoing = !random_.one_in(4) || !incoming;
  Server& companion = any_server();
  const bool is_accompanied = &companion != &server && random_.one_in(2);
  // Long enough for sessions to end elsewhere.
  const int64_t lasts_ns =
      lasting_ns() + (is_accompanied ? int64_t{1'000'000} * world_.knobs.session_timeout_ms : 0);
  cut_off(server, incoming, outgoing, lasts_ns);
  if (is_accompanied) {
    cut_off(companion, true, true, lasts_ns);
    world_.net.heal(server.machine(), companion.machine());
    world_.net.heal(companion.machine(), server.machine());
  }
  if (random_.one_in(is_accompanied ? 2 : 3)) {
    server.pause(Instant{world_.scheduler.now().ns + (is_accompanied ? lasts_ns : lasting_ns())});
  } else if (incoming && outgoing && random_.one_in(2)) {
    server.crash(true);
    bring_back(server, lasts_ns);
  }
  if (random_.one_in(2)) scatter_clients(lasts_ns);
}

// The leader is cut off and the others start anew, so they elect while it still believes that it leads, and
// clients come to it that have heard of later things. (Rules "sync asks a quorum" and "elections without a
// wait"; C4, C10.)
void Nemesis::depose_leader() {
  Server* leader = serving_leader();
  if (leader == nullptr) return;
  world_.tell("s{} is deposed", leader->id().value);
  const int64_t lasts_ns = lasting_ns();
  cut_off(*leader, true, true, lasts_ns);
  for (const auto& server : world_.servers) {
    if (server.get() == leader || !server->up()) continue;
    server->crash(false);
    bring_back(*server, 1'000'000 * static_cast<int64_t>(1 + random_.below(20)));
  }
  scatter_clients(lasts_ns);
}

// Each client comes back, here or elsewhere, maybe before what it asked for is done.
void Nemesis::scatter_clients(int64_t within_ns) {
  for (const auto& client : clients_) {
    const auto wait_ns = static_cast<int64_t>(random_.below(static_cast<uint64_t>(within_ns))) + 1;
    world_.scheduler.after_ns(wait_ns, [this, &client = *client] {
      if (!stopped_) client.disconnect();
    });
  }
}

// One follower's log is quick, all others' are stuck, and it joins its leader anew: what it acknowledged, and
// is made to cut, is durable nowhere. (Z11; C2 over connections.)
void Nemesis::hurry_one_follower() {
  Server* leader = serving_leader();
  Server& follower =
      *world_.servers[random_.below(static_cast<uint64_t>(world_.knobs.voters + world_.knobs.spares))];
  if (leader == nullptr || leader == &follower || !follower.up()) return;
  world_.tell("of all logs only that of s{} goes on", follower.id().value);
  const int64_t lasts_ns = lasting_ns();
  for (const auto& server : world_.servers) {
    if (server.get() != &follower) server->disk().stall(Instant{world_.scheduler.now().ns + lasts_ns});
  }
  const auto wait_ns = static_cast<int64_t>(random_.below(static_cast<uint64_t>(lasts_ns))) + 1;
  world_.scheduler.after_ns(wait_ns, [this, &follower] {
    if (!stopped_) follower.learners().break_links();
  });
  scatter_clients(lasts_ns);
}

void Nemesis::interrupt() {
  waiting_ = true;
}

// A server ends when it has promised an epoch and not entered it: its vote names less than it knows of.
// (Rules "history before epoch" and "forgotten promises"; Z7.)
void Nemesis::lie_in_wait(Server& server) {
  const store::Epochs& epochs = server.disk().durable().epochs;
  if (!waiting_ || stopped_ || !world_.is_voter(server.id()) || epochs.accepted == epochs.current) return;
  waiting_ = false;
  const auto soon = static_cast<uint64_t>(2 * world_.net.delay_ns()) + 1;
  world_.scheduler.after_ns(static_cast<int64_t>(random_.below(soon)), [this, &server] {
    if (stopped_) return;
    world_.coverage.insert("ended between promise and epoch");
    take_down(server, random_.one_in(2));
  });
}

// Who stays is a quorum. They come back when somebody starts them.
std::set<ServerId> Nemesis::send_away_all_but(const Server& leader, const Server& follower) {
  std::set<ServerId> staying;
  for (const auto& server : world_.servers) staying.insert(server->id());
  const size_t first = random_.below(world_.servers.size());
  for (size_t i = 0; i < world_.servers.size(); ++i) {
    Server& server = *world_.servers[(first + i) % world_.servers.size()];
    std::set<ServerId> others = staying;
    others.erase(server.id());
    if (&server == &leader || &server == &follower || !world_.is_quorum(others)) continue;
    staying = std::move(others);
    server.crash(random_.one_in(2));
  }
  return staying;
}

// The leader goes on with no more followers than it needs. One of them loses what they commit, the others go
// away, and those who missed it come back: with it they are a quorum that must not begin. (Rule "forgotten
// promises"; Z8.)
void Nemesis::forget_commits() {
  Server* leader = serving_leader();
  Server& follower = *world_.servers[random_.below(static_cast<uint64_t>(world_.knobs.voters))];
  if (leader == nullptr || leader == &follower || !follower.up()) return;
  world_.tell("s{} is about to forget", follower.id().value);
  const std::set<ServerId> staying = send_away_all_but(*leader, follower);
  const bool rots = world_.knobs.wipe == 0 || (world_.knobs.rot > 0 && random_.one_in(2));
  const int64_t lasts_ns = lasting_ns();
  world_.scheduler.after_ns(lasts_ns, [this, &follower, staying, rots, lasts_ns] {
    if (stopped_) return;
    const bool forgets = may_damage(follower);
    if (forgets) {
      world_.coverage.insert("commits are forgotten");
      rots ? rot(follower) : wipe(follower);
    }
    for (const auto& server : world_.servers) {
      const bool stays = server.get() != &follower && staying.contains(server->id());
      if (stays && forgets) server->crash(random_.one_in(2));
      bring_back(*server, stays ? lasts_ns : static_cast<int64_t>(random_.below(20'000'000)));
    }
  });
}

void Nemesis::restart_leader() {
  Server* const leader = serving_leader();
  if (leader == nullptr) return;
  leader->crash(random_.one_in(2));
  bring_back(*leader, static_cast<int64_t>(random_.below(30'000'000)));
}

// A client leaves writes behind, on its server or on the way to it, and continues on another server. The first
// server does not notice. One or two leaders fail meanwhile, and the next one knows nothing of the move. It all
// happens within the time that the first server holds its clients. (Rule "moved sessions"; C16 to C18.)
void Nemesis::migrate_session() {
  Client& client = *clients_[random_.below(clients_.size())];
  if (!client.server()) return;
  Server& first = world_.server(*client.server());
  world_.tell("a session is about to move away from s{}", first.id().value);
  const int64_t step_ns = int64_t{world_.knobs.session_timeout_ms} * 1000 *
                          static_cast<int64_t>(20 + random_.below(40));  // ten steps: 0.2 to 0.6 timeouts
  const Instant end{world_.scheduler.now().ns + 11 * step_ns};
  const auto at_step = [&](int64_t step, std::function<void()> action) {
    world_.scheduler.after_ns(step * step_ns, [this, action = std::move(action)] {
      if (!stopped_) action();
    });
  };
  if (random_.one_in(2)) {
    cut_off(first, true, true, 10 * step_ns);
  } else {
    client.stall(end);
  }
  for (int request = 0; request < 3; ++request) client.think();
  if (random_.one_in(2)) at_step(1, [this] { restart_leader(); });
  at_step(3, [&client, end] {
    client.stall(end);
    client.disconnect();
  });
  at_step(6, [&client] { client.think(); });
  at_step(8, [this] { restart_leader(); });
}

// A client's server is paused for up to two thirds of the session timeout, maybe while the leader changes. It
// resumes and finds old requests. Soon afterwards it is cut off, and the client reaches nobody any more, so
// nothing renews the session after the last response. (Rule "responses renew sessions"; C14.)
void Nemesis::strand_client() {
  Client& client = *clients_[random_.below(clients_.size())];
  if (!client.server()) return;
  Server& server = world_.server(*client.server());
  world_.tell("a client of s{} is about to be stranded", server.id().value);
  const int64_t timeout_ns = int64_t{1'000'000} * world_.knobs.session_timeout_ms;
  const auto up_to = [this](int64_t ns) {
    return static_cast<int64_t>(random_.below(static_cast<uint64_t>(ns))) + 1;
  };
  const int64_t pause_ns = timeout_ns / 3 + up_to(timeout_ns / 3);
  const Instant resumes{world_.scheduler.now().ns + pause_ns};
  if (random_.one_in(4)) {
    // Or the client is silent, and its next request reaches a server that has just been cut off.
    client.stall(resumes);
    world_.scheduler.after_ns(pause_ns - up_to(timeout_ns / 5), [this, &server, timeout_ns] {
      if (!stopped_) cut_off(server, true, true, 2 * timeout_ns);
    });
    world_.scheduler.after_ns(pause_ns + timeout_ns / 20, [this, &client] {
      if (!stopped_) client.die(world_.knobs.session_timeout_ms);
    });
    return;
  }
  server.pause(resumes);
  if (serving_leader() != &server && random_.one_in(2)) restart_leader();
  const int64_t cut_ns = pause_ns + up_to(timeout_ns / (random_.one_in(2) ? 3 : 20));
  world_.scheduler.after_ns(cut_ns, [this, &server, timeout_ns] {
    if (!stopped_) cut_off(server, true, true, 2 * timeout_ns);
  });
  const int64_t silence_ns = cut_ns + (random_.one_in(2) ? 0 : up_to(timeout_ns / 3));
  world_.scheduler.after_ns(silence_ns, [this, &client] {
    if (!stopped_) client.die(world_.knobs.session_timeout_ms);
  });
}

// A disk is lost or hangs within a few round trips of the proposal of a reconfiguration, and the leader often
// fails too. (Rules "both quorums", "pending voters take part" and "forgotten promises".)
void Nemesis::disturb_reconfiguration(Server& server) {
  const Knobs& knobs = world_.knobs;
  if (knobs.reconfig_fault == 0 || stopped_) return;
  const zab::Configs& configs = server.replica()->engine().status().configs();
  if (!configs.is_pending() || configs.proposed().version <= seen_proposal_) return;
  seen_proposal_ = configs.proposed().version;
  if (!random_.one_in(knobs.reconfig_fault)) return;
  const auto soon = static_cast<uint64_t>(4 * world_.net.delay_ns()) + 1;
  world_.scheduler.after_ns(static_cast<int64_t>(random_.below(soon)), [this, &knobs] {
    if (stopped_) return;
    world_.coverage.insert("reconfig: a disk fault follows the proposal");
    const uint64_t kind = random_.below(3);
    if (kind == 0 && knobs.copy > 0) {
      copy_disk();
    } else if (kind < 2) {
      wipe_disk();
    } else {
      hang_disk();
    }
    if (random_.one_in(2)) restart_leader();
  });
}

// The oracle must not allow a voter that has missed a write or an epoch of the other one.
bool Nemesis::may_be_allowed(const Server& server) const {
  const DiskImage& own = server.disk().durable();
  const DiskImage& other = world_.server(ServerId{3 - server.id().value}).disk().asked();
  return own.holds(world_.rules->chronicle().last()) && own.epochs.current >= other.epochs.accepted;
}

// The permission is revoked, and given again when the last answer has run out. A lost disk could not recover
// without it. (Z7, Z8, Z11.)
void Nemesis::turn_oracle() {
  if (!world_.damaged.empty()) return;
  world_.tell("the oracle allows no voter");
  world_.oracle.revoke(world_.scheduler.now());
  world_.scheduler.after_ns((QuorumOracle::kAnswerLastsMs + 1) * 1'000'000, [this] {
    if (stopped_ || world_.oracle.acting_alone(world_.scheduler.now())) return;
    ServerId next{random_.one_in(2) ? 1 : 2};
    if (!may_be_allowed(world_.server(next))) next = ServerId{3 - next.value};
    if (!may_be_allowed(world_.server(next))) return;
    world_.tell("the oracle allows s{}", next.value);
    world_.coverage.insert("oracle: the permission is given again");
    world_.oracle.allow(next);
  });
}

}  // namespace paddock::sim
