// Disks that lose what they held. What an ensemble must survive is the loss of some voters' disks as long as
// the others are a quorum, and the next one only when the last one has its history again (rule
// "forgotten promises").
#include <algorithm>
#include <set>

#include "tests/sim/nemesis.h"
#include "tests/sim/rules.h"

namespace paddock::sim {

// A server that has entered no epoch counts as empty, whatever it has accepted or logged.
bool Nemesis::is_sound(const Server& server) const {
  return !world_.damaged.contains(server.id()) && server.disk().durable().epochs.current > 0;
}

bool Nemesis::can_do_without(const Server& server) const {
  std::set<ServerId> sound;
  for (const auto& other : world_.servers) {
    if (other.get() != &server && is_sound(*other)) sound.insert(other->id());
  }
  if (!world_.is_quorum(sound)) return false;
  // Without its data, the server knows only the configuration in its file.
  return !world_.knobs.reconfigures() ||
         (is_quorum_after_restart(sound) && sim::is_quorum(server.files().membership(), sound));
}

// A reconfiguration is pending for them until one of them has stored that it is committed.
bool Nemesis::is_quorum_after_restart(const std::set<ServerId>& servers) const {
  const ConfigHistory& configs = world_.rules->configs();
  Zxid known;
  for (const ServerId id : servers) {
    if (world_.is_voter(id)) known = std::max(known, world_.server(id).disk().durable().commit_point);
  }
  return world_.is_quorum(servers) && sim::is_quorum(configs.committed_since(known), servers);
}

bool Nemesis::has_lost_quorum() const {
  if (!world_.knobs.reconfigures() || world_.damaged.empty()) return false;
  std::set<ServerId> intact;
  for (const auto& server : world_.servers) {
    if (!world_.damaged.contains(server->id())) intact.insert(server->id());
  }
  return !is_quorum_after_restart(intact);
}

void Nemesis::note_loss(Server& server, const char* kind) {
  Zxid& held = world_.damaged[server.id()];
  held = std::max(held, server.disk().durable().last());
  if (world_.rules->configs().changes() > 0) world_.coverage.insert(fmt::format("reconfig: a {} disk", kind));
}

// Before anything was committed nobody could tell a wiped server from a new one.
bool Nemesis::may_damage(const Server& server) const {
  const bool has_run = server.disk().durable().epochs.current > 0;
  return has_run && !world_.rules->chronicle().log().empty() && can_do_without(server);
}

void Nemesis::wipe(Server& server) {
  server.crash(true);
  world_.tell("the disk of s{} is wiped", server.id().value);
  note_loss(server, "wiped");
  server.disk().wipe();
}

void Nemesis::rot(Server& server) {
  server.crash(random_.one_in(2));
  note_loss(server, "corrupt");
  if (random_.one_in(2) && server.disk().shorten_log()) {
    world_.tell("the log of s{} loses its end", server.id().value);
    world_.coverage.insert("a shortened log");
    return;
  }
  world_.tell("the disk of s{} rots", server.id().value);
  server.disk().rot();
}

void Nemesis::wipe_disk() {
  Server& server = any_server();
  if (!may_damage(server)) return;
  wipe(server);
  bring_back(server, lasting_ns());
}

void Nemesis::rot_disk() {
  Server& server = any_server();
  if (!may_damage(server)) return;
  rot(server);
  bring_back(server, lasting_ns());
}

// Rule "copied directories". Requires: there is a copy.
void Nemesis::mount_copy(Server& server) {
  DiskImage copy = copies_[random_.below(copies_.size())];
  // A server that is a quorum by the copy's configuration takes the copy for a restored backup.
  const Zxid committed = std::max(copy.commit_point, copy.checkpoint.applied);
  if (sim::is_quorum(world_.rules->configs().at(committed), {server.id()})) return;
  server.crash(true);
  copy.is_copy = true;
  world_.tell("s{} gets a copied directory that ends at {}", server.id().value, text(copy.last()));
  world_.coverage.insert("a copied directory");
  note_loss(server, "copied");
  server.mount(std::move(copy));
}

void Nemesis::copy_disk() {
  const Server& original = any_server();
  if (is_sound(original)) copies_.push_back(original.disk().durable());
  Server& server = any_server();
  if (copies_.empty() || !may_damage(server)) return;
  mount_copy(server);
  bring_back(server, lasting_ns());
}

// A scrub follows at once, because clients may read a wrong value until a check finds it. The repair is what
// is tested, under all other faults. After three reloads a process needs a peer, and may have none.
void Nemesis::flip_memory_bit() {
  Server& server = any_server();
  if (!server.up() || server.paused() || world_.knobs.java_peers.contains(server.id())) return;
  replica::TestReplica& replica = *server.replica();
  if (replica.is_state_corrupt() || replica.status(server.now()).integrity.corruptions >= 3) return;
  const znode::Tree& tree = replica.state().tree();
  const auto node = static_cast<znode::NodeIndex>(random_.below(tree.index_end()));
  if (!tree.is_live(node) || tree.data(node).size() == 0) return;
  world_.tell("a bit of {} changes in the memory of s{}", tree.path(node), server.id().value);
  const_cast<char&>(tree.data(node).view().back()) ^= 1;
  server.input([](replica::TestReplica& damaged, Now now) {
    znode::StateCheck check;
    damaged.check_state(check, SIZE_MAX, now);
  });
}

}  // namespace paddock::sim
