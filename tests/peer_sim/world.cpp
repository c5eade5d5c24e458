#include "tests/peer_sim/world.h"

#include <fmt/format.h>

#include "tests/peer_sim/server.h"

namespace paddock::peer_sim {

std::string host_of(ServerId id) {
  return fmt::format("zk{}", id.value);
}

std::string name_of(MachineId machine) {
  return fmt::format("machine {}", static_cast<char>('A' + machine));
}

World::World(uint64_t seed, const Settings& chosen, std::FILE* live)
    : settings(chosen), random(seed), trace(live), network(scheduler, Random(random.next()), chosen.network) {
  for (MachineId each = 0; each < kMachines; ++each) {
    Machine& machine = machines.at(each);
    machine.id = ServerId{static_cast<int64_t>(each) + 1};
    machine.directory = 100 + each;
    machine.disk.initialized = false;
    network.assign_new_address(each);
    if (each != kExtraMachine) network.set_record(host_of(machine.id), network.address_of(each));
  }
}

World::~World() = default;

void World::start(MachineId machine) {
  Machine& started = machines.at(machine);
  if (started.server != nullptr) return;
  note(fmt::format("{} starts as server {} at {}", name_of(machine), started.id.value,
                   network.address_of(machine)));
  network.set_powered(machine, true);
  started.server = processes_.emplace_back(std::make_unique<Server>(*this, machine)).get();
}

void World::stop(MachineId machine, bool loses_power) {
  Machine& stopped = machines.at(machine);
  if (stopped.server == nullptr) return;
  note(fmt::format("{} {}", name_of(machine), loses_power ? "loses its power" : "is killed"));
  stopped.server = nullptr;
  stopped.disk.crash(random.below(stopped.disk.waiting() + 1));
  network.end_process(machine, loses_power);
  network.set_powered(machine, !loses_power);
}

void World::note_commit(MachineId machine, size_t position, const scenarios::Record& record) {
  if (position == committed_.size()) committed_.push_back(record);
  const scenarios::Record& first = committed_.at(position);
  if (first == record) return;
  throw sim::Violation{"I1",
                       fmt::format("{} commits {} from {} where {} from {} was committed", name_of(machine),
                                   sim::text(record.zxid), record.word, sim::text(first.zxid), first.word)};
}

void World::note_heard(MachineId receiver, MachineId sender) {
  if (shut_out_ != sender || intrusion_) return;
  intrusion_ = {"I2", fmt::format("{} hears {} as server {}", name_of(receiver), name_of(sender),
                                  machines.at(sender).id.value)};
  note(intrusion_->what);
}

}  // namespace paddock::peer_sim
