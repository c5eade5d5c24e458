#include "client/program/init/rotation.h"

#include "client/program/init/files.h"

namespace paddock::client::init {
namespace {

Result<int64_t> rounds_after(const Inventory& before, std::optional<int64_t> round) {
  if (!round) return before.ca_rounds + 1;
  if (*round < 1 || *round > kRoundsPerRotation) return make_fault("--round must be 1, 2 or 3");
  if (*round <= before.round() + 1) return before.ca_rounds - before.round() + *round;
  // One run too many has begun another rotation.
  if (before.rotation() > 1) return before.ca_rounds - 1;
  return make_fault("round {} must come first; leave out --round", before.round() + 1);
}

// Such as "give out the new FILE of these directories:", with a line for each.
std::string distribution(std::string_view file, const Inventory& inventory, const Script& script) {
  std::string text = fmt::format("give the new {} to everyone who has a copy of:\n  {}", file,
                                 script.path(admin_directory(kAdminName)));
  for (const std::string& name : inventory.admins) text += "\n  " + script.path(admin_directory(name));
  for (const std::string& name : inventory.readers) text += "\n  " + script.path(reader_directory(name));
  for (const std::string& name : inventory.clients) text += "\n  " + script.path(client_directory(name));
  return text;
}

}  // namespace

Status plan_round(std::optional<int64_t> round, Plan& plan, Script& script) {
  Inventory& inventory = plan.inventory;
  const auto rounds = rounds_after(inventory, round);
  if (!rounds) return rounds.fault();
  plan.changes_password = *rounds > inventory.ca_rounds && *rounds % kRoundsPerRotation == 0;
  if (*rounds < inventory.ca_rounds) {
    plan.warnings.push_back(fmt::format(
        "This goes back from round {}. If a server has that round already, return to it with --new-ca, one "
        "round per run",
        inventory.round()));
  }
  inventory.ca_rounds = *rounds;
  script.add_installs(fmt::format("Round {} of 3. Verify that every server {}.", inventory.round(),
                                  inventory.round() == 1 ? "is ready" : "has the previous round"),
                      "--verify");
  const std::string next =
      "Restart the applications that read it only once. Then run: " + script.init("--new-ca");
  if (inventory.round() == 1) {
    script.add_restarts("Trust the old and the new CAs. The servers restart one at a time.");
    script.add_note(
        fmt::format("Before round 2, {}\n{}", distribution("servers-ca.pem", inventory, script), next));
  } else if (inventory.round() == 2) {
    script.add_restarts("Install certificates from the new CA. The servers restart one at a time.");
    script.add_note(
        fmt::format("Before round 3, {}\n{}", distribution("client.pem", inventory, script), next));
  } else {
    script.add_restarts(
        "Drop the old CAs and the old session secret, and change the super password. The servers restart one "
        "at a time.\nThis locks out every client that lacks its client.pem of round 2.");
    script.add_note(
        fmt::format("So that no client trusts an old server key, {}\nThe first also has the new "
                    "super-password. The replacement is then complete.",
                    distribution("servers-ca.pem", inventory, script)));
  }
  return ok_status();
}

}  // namespace paddock::client::init
