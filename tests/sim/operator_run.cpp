#include "tests/sim/operator_run.h"

#include <array>
#include <span>

#include "tests/sim/operator/actions.h"
#include "tests/sim/standing_run.h"

namespace paddock::sim {
namespace {

void operate(Deployment& site) {
  using namespace actions;
  constexpr std::array kActions{grow,
                                grow,
                                shrink,
                                replace_machines,
                                restart_all,
                                copy_directory,
                                copy_directory,
                                wipe_directory,
                                revert_directory,
                                wipe_majority,
                                wipe_majority,
                                mount_foreign_directory,
                                force_recovery,
                                restore_offline,
                                restore_online,
                                restore_online,
                                import_keys};
  constexpr std::array kMemberActions{add_members,    add_members,   add_members,         remove_member,
                                      remove_member,  remove_member, add_mistyped_member, update_member,
                                      force_recovery, restore_online};
  using Choices = std::span<void (*const)(Deployment&)>;
  const Choices choices = site.has_member_api ? Choices(kMemberActions) : Choices(kActions);
  bootstrap(site);
  if (!site.has_member_api && site.random.one_in(5)) upgrade(site);
  for (uint64_t left = 2 + site.random.below(4); left > 0; --left)
    choices[site.random.below(choices.size())](site);
}

}  // namespace

RunResult run_operators(const RunOptions& options) {
  Trace trace(options.trace);
  Random random(options.seed);
  const bool has_member_api = random.one_in(4) || options.members;
  const bool has_etcd = has_member_api || !random.one_in(3);
  Deployment site(trace, random, has_etcd, has_member_api);
  const StandingRun standing(options.seed, trace);
  return site.report(
      violation_by([&] { operate(site); }), options.tail,
      has_etcd ? "an operator, with ZooKeeper and etcd clients" : "an operator, with ZooKeeper clients");
}

}  // namespace paddock::sim
