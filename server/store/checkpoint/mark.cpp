#include "server/store/checkpoint/mark.h"

#include <utility>

#include "protocol/jute/codec.h"
#include "server/store/little_endian.h"
#include "znode/digests/digest.h"
#include "znode/nodes/node_store.h"
#include "znode/session_table.h"

namespace paddock::store {
namespace {

constexpr uint32_t kCheckpointVersion = 1;
constexpr size_t kMarkBytes = 52;

// False if the entry is malformed.
bool add_to_checksum(const TableScan::Entry& entry, znode::StateChecksum& sums) {
  if (entry.key.starts_with(znode::kSessionKey)) {
    if (entry.key.size() != 9 || entry.value.size() != 4) return false;
    sums.session_hash +=
        // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it reads four bytes, not a C string
        znode::session_hash_share(jute::load_long(entry.key.data() + 1), jute::load_int(entry.value.data()));
    return true;
  }
  const auto node = znode::read_node_entry(entry.value);
  if (!node || !entry.key.starts_with(znode::kNodeKey)) return false;
  const std::string_view path = entry.key.substr(1);
  (znode::is_digested(path) ? sums.tree_digest : sums.system_digest) +=
      znode::node_digest(znode::digest_prefix(path, node->data), node->stat);
  if (!node->acl.empty()) sums.acl_hash += znode::acl_hash_share(path, node->acl);
  return true;
}

}  // namespace

std::string encode_mark(const Mark& mark) {
  std::string bytes;
  append_to(bytes, kCheckpointVersion);
  append_to(bytes, mark.applied.value);
  append_to(bytes, mark.checksum.tree_digest);
  append_to(bytes, mark.checksum.system_digest);
  append_to(bytes, mark.checksum.acl_hash);
  append_to(bytes, mark.checksum.session_hash);
  append_to(bytes, checksum_of(bytes));
  return bytes;
}

Result<Mark> decode_mark(const std::string& directory, std::string_view bytes) {
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it reads four bytes, not a C string
  const uint32_t version = bytes.size() < 4 ? kCheckpointVersion : load<uint32_t>(bytes.data());
  if (version != kCheckpointVersion) {
    return make_fault(FaultKind::corrupt, "{}: checkpoint format version {}; this server reads version {}",
                      directory, version, kCheckpointVersion);
  }
  if (bytes.size() != kMarkBytes || load<uint64_t>(bytes.data() + 44) != checksum_of(bytes.substr(0, 44))) {
    return make_fault(FaultKind::corrupt, "{}: the record of the checkpoint's zxid is corrupt", directory);
  }
  Mark mark;
  mark.applied = Zxid{load<int64_t>(bytes.data() + 4)};
  mark.checksum = {load<uint64_t>(bytes.data() + 12), load<uint64_t>(bytes.data() + 20),
                   load<uint64_t>(bytes.data() + 28), load<uint64_t>(bytes.data() + 36)};
  return mark;
}

TableVerifier::TableVerifier(Env& env, std::string directory, const Tables& tables, Visit visit)
    : directory_(std::move(directory)), tables_(tables), visit_(std::move(visit)), scan_(env, tables) {}

Result<bool> TableVerifier::advance(size_t bytes) {
  size_t read_bytes = 0;
  while (const TableScan::Entry* const entry = scan_.next()) {
    if (entry->is_newest && entry->has_value()) {
      if (entry->key == kMarkKey) {
        mark_bytes_ = entry->value;
      } else if (!add_to_checksum(*entry, sums_)) {
        return make_fault(FaultKind::corrupt, "{}: an entry is malformed", tables_[entry->table]->path);
      } else if (visit_) {
        visit_(*entry);
      }
    }
    read_bytes += entry->bytes();
    if (read_bytes >= bytes) return false;
  }
  if (!scan_.status().ok()) return scan_.status().fault();
  const auto mark = decode_mark(directory_, mark_bytes_);
  if (!mark.ok()) return mark.fault();
  if (sums_ == mark->checksum) return true;
  return make_fault(FaultKind::corrupt, "{}: the data does not match its digest at zxid 0x{:x}", directory_,
                    mark->applied.value);
}

Status verify_tables(Env& env, const std::string& directory, const Tables& tables,
                     const TableVerifier::Visit& visit) {
  const Result<bool> verified = TableVerifier(env, directory, tables, visit).advance(SIZE_MAX);
  return verified.ok() ? ok_status() : verified.fault();
}

}  // namespace paddock::store
