// File operations that the steps of the etcd entry point share, and two of its small files: the certificates
// of --auto-tls and --peer-auto-tls, and the note of a peer at which a real etcd responded.
//
// Every change is durable when the function returns. Threads: the main thread. All functions block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/etcd_entry/translate.h"
#include "server/startup/listings.h"

namespace paddock {

// For messages. The image has no etcdutl, but its etcdctl can still restore a snapshot.
const char* etcd_restore_command();

// The store in a dataDir or dataLogDir, and those that have been set aside there.
std::string store_path(const std::string& directory);
std::vector<std::string> quarantines_in(const std::string& directory);
// The current epoch of the store in `server_dir`. Nothing if it cannot be read.
std::optional<uint32_t> epoch_in(const std::string& server_dir);
// Whether a server has run alone on that store, or has joined a cluster. An unreadable store may have.
inline bool has_joined_cluster(const std::string& server_dir) {
  return epoch_in(server_dir) != 0U;
}

// These return nothing for a missing file, and also for an unreadable one. expect_readable() fails for that.
bool is_present(const std::string& path);
// etcd's files can be large.
std::string first_bytes_of(const std::string& path);
std::string first_word_in(const std::string& path);
// One word that survives a rename, chown and touch, but no copy. Inode numbers alone are reused.
std::string file_identity(const std::string& path);
Status expect_readable(const std::string& path);

Status rename_if_there(const std::string& from, const std::string& to);
Status remove_durably(const std::string& path);
// Creates `to`, and syncs its data.
Status copy_content(const std::string& from, const std::string& to);
// Only the owner may enter it, as with etcd's directories. An existing directory keeps its permissions.
Status make_private_directory(const std::string& path);

// Keeps the certificate of an earlier start until it is about to expire, because clients may have pinned it.
Status provide_certificate(const etcd_entry::AutoCertificate& wanted);

// Returns the reason to stop. The note outlasts the last etcd: members that were swapped one at a time would
// otherwise form an empty cluster when their supervisors restart them.
Fault note_etcd_peer(const std::string& server_dir, const std::string& address);
// For a member that could form an empty cluster. Fails if there is such a note.
Status expect_no_etcd_peer(const std::string& server_dir);

}  // namespace paddock
