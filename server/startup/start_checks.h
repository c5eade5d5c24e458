// The checks that a start passes before it opens the store. Opening the store can import Apache ZooKeeper's
// data or quarantine corrupt files, and neither may happen in a start that then fails for a foreseeable
// reason.
//
// These functions create and change no file. They wait for a previous process that is still exiting
// (start_patience.h), so they block.
#pragma once

#include "protocol/base/result.h"
#include "server/config/settings/settings.h"
#include "server/net/port_reservation.h"
#include "server/store/store.h"

namespace paddock {

// Fails if another Paddock or Apache ZooKeeper server uses dataDir or dataLogDir.
Status expect_unused_directories(const store::StoreOptions& options);

// Loads the key and trust stores of the client and peer ports.
Status check_tls_keys(const Settings& settings);

// Settings::unsupported_restrictions stop an import and a new ensemble. A server with data of its own, and a
// member that joins, start with a critical finding instead, so that no upgrade or repair fails over them.
Status check_restrictions(const Settings& settings);
// The rest of that rule, once the store is open. An empty member cannot know whether its ensemble exists, so
// this marks it as one that does not vote until a leader has synchronized it.
Status check_restrictions(const Settings& settings, store::Recovered& recovered);

// Fails if an offline restore has marked the data as isolated, and paddock.isolation has no value.
Status check_restored_isolation(const config::Config& config);

// Reserves every port without which the server does not start. The admin and metrics ports are optional.
Status reserve_ports(const Settings& settings, net::PortReservation& ports);

}  // namespace paddock
