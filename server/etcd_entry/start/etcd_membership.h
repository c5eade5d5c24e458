// The steps of the etcd entry point that need the network or the stored data to decide on a member's cluster:
// the lookup of an empty member's id, the peer port of a lone member, and --force-new-cluster.
//
// Threads: the main thread, before the log is opened. They block.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/config/settings/settings.h"
#include "server/etcd_entry/start/etcd_member_dir.h"
#include "server/etcd_entry/translate.h"
#include "server/store/contract.h"
#include "znode/state.h"

namespace paddock {

// Like etcd_entry::translate(), but with these steps. An empty member in the state `existing` waits here
// until a peer responds. It changes no data, except that a member which a peer refuses gets DATA_SEEN.
// `is_restored`: a restore is about to replace the data.
Result<etcd_entry::Translation> resolve_membership(const etcd_entry::Flags& flags,
                                                   const etcd_entry::Environment& environment,
                                                   etcd_entry::DataDirectory directory,
                                                   const EtcdMemberDir& member, bool is_restored);

// The server's checks of its settings, keys and ports, for a start that changes data before the server runs.
Status check_translation(const etcd_entry::Translation& translation);

// Changes the store so that this member continues alone. Requires: translation.is_forced.
Status force_new_cluster(const etcd_entry::Flags& flags, const store::DataDirs& place,
                         etcd_entry::Translation& translation);

// Records whether this start had --force-new-cluster. Requires: the translation has been written, so that a
// start which is interrupted before that repeats the recovery.
Status record_membership(const etcd_entry::Flags& flags, const etcd_entry::EntryFiles& entry);

// The refusal of a member that would run standalone because it cannot open its peer port.
Fault missing_peer_port(const Settings& settings);

// The files of a member can lag behind its log. Fails if they make it standalone although its cluster has
// grown.
Status expect_no_later_members(const Settings& settings, const znode::State& state,
                               const store::Recovered& recovered);

}  // namespace paddock
