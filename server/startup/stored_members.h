// Reports whether the server.N lines or the members in the data apply, if they differ
// (zab/membership/stored_configs.h). The start and --check use the same words.
//
// Threads: the main thread. Nothing changes on disk.
#pragma once

#include <string>

#include "protocol/reports/port_report.h"
#include "server/config/settings/settings.h"
#include "server/store/contract.h"
#include "znode/state.h"

namespace paddock {

void log_ignored_members(const Settings& settings, const znode::State& state,
                         const store::Recovered& recovered);

// For health. Empty without reconfigEnabled, because etcd's initial members are expected to be outdated.
reports::IgnoredMembers ignored_members(const Settings& settings, const znode::State& state,
                                        const store::Recovered& recovered);

// A line for --check. It loads the tree. Empty if nothing is ignored, or if the data is in use or unreadable.
std::string preview_ignored_members(const Settings& settings);

}  // namespace paddock
