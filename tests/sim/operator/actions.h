// The operator's actions. Each begins and ends with an ensemble whose members all serve, and throws a
// Violation if a rule is broken. An action that does not suit the ensemble does nothing.
#pragma once

#include "tests/sim/operator/deployment.h"

namespace paddock::sim::actions {

// --- Configuration files and machines (machine_actions.cpp)
// The first action of a run.
void bootstrap(Deployment& site);
// From servers that record no cluster identity.
void upgrade(Deployment& site);
void restart_all(Deployment& site);
void grow(Deployment& site);
void shrink(Deployment& site);
void replace_machines(Deployment& site);

// --- Mistakes with data directories (directory_actions.cpp)
void copy_directory(Deployment& site);
void revert_directory(Deployment& site);
void wipe_directory(Deployment& site);
void wipe_majority(Deployment& site);
void mount_foreign_directory(Deployment& site);
// Starts a member on data of another cluster. It must stay out and keep that data, until it is quarantined.
void expect_quarantine(Deployment& site, int64_t id, Directory foreign);

// --- Recovery (recovery_actions.cpp)
void force_recovery(Deployment& site);
void restore_offline(Deployment& site);
// Of the whole tree, the znodes or etcd's keyspace.
void restore_online(Deployment& site);
void import_keys(Deployment& site);

// --- etcd's member API (member_actions.cpp). Requires: Deployment::has_member_api.
void add_members(Deployment& site);
void add_mistyped_member(Deployment& site);
void remove_member(Deployment& site);
void update_member(Deployment& site);

}  // namespace paddock::sim::actions
