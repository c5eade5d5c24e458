#include "server/store/snapshot/checkpoint_patch.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "server/store/checkpoint/mark.h"
#include "server/store/directory/base.h"
#include "server/store/directory/durable_file.h"
#include "server/store/little_endian.h"

namespace paddock::store {
namespace {

// Besides the key and the value: the tag, three lengths, and a share of the block's index and checksum.
constexpr uint64_t kTableEntryOverhead = 14;
// A merge can remove a table between the read of the manifest and its link.
constexpr int kShareAttempts = 3;

uint64_t table_bytes_of(std::string_view key, std::string_view value = {}) {
  return key.size() + value.size() + kTableEntryOverhead;
}

}  // namespace

Status CheckpointPatch::begin() {
  is_discarded_ = !options_.has_room(0);
  for (int attempts = options_.present.empty() ? 0 : kShareAttempts;; --attempts) {
    if (Status done = remove_directory(env_, options_.directory); !done.ok()) return done;
    if (!is_discarded_) {
      if (Status done = env_.make_directories(options_.directory); !done.ok()) return done;
    }
    shared_.clear();
    known_.clear();
    deletion_bytes_ = 0;
    tables_ = std::make_unique<TableSet>(env_, options_.directory);
    if (attempts == 0 || share_present().ok()) return ok_status();
  }
}

Status CheckpointPatch::copy_manifest() {
  const auto current = read_whole_file(env_, options_.present + "/CURRENT");
  if (!current.ok()) return current.fault();
  const std::string name = current->substr(0, current->find('\n'));
  const auto manifest = read_whole_file(env_, options_.present + "/" + name);
  if (!manifest.ok()) return manifest.fault();
  const Status copied = write_whole_file(env_, options_.directory, name, *manifest);
  return copied.ok() ? write_whole_file(env_, options_.directory, "CURRENT", *current) : copied;
}

Status CheckpointPatch::share_present() {
  if (is_discarded_) tables_ = std::make_unique<TableSet>(env_, options_.present);
  Status done = is_discarded_ ? ok_status() : copy_manifest();
  if (done.ok()) done = tables_->recover();
  shared_ = tables_->version().tables;
  for (const std::shared_ptr<Table>& table : shared_) {
    if (!done.ok() || is_discarded_) break;
    done = env_.link(options_.present + table->path.substr(table->path.rfind('/')), table->path);
  }
  if (!done.ok()) return done;
  done = verify_tables(env_, options_.present, shared_, [this](const TableScan::Entry& entry) {
    known_.push_back({checksum_of(entry.key), checksum_of(entry.value)});
    deletion_bytes_ += table_bytes_of(entry.key);
  });
  std::ranges::sort(known_, {}, &Known::key_hash);
  const bool is_ambiguous = std::ranges::adjacent_find(known_, {}, &Known::key_hash) != known_.end();
  return is_ambiguous ? make_fault("{}: two keys have the same hash", options_.present) : done;
}

uint64_t CheckpointPatch::present_bytes() const {
  uint64_t bytes = 0;
  for (const std::shared_ptr<Table>& table : shared_) bytes += table->listed.file_bytes;
  return bytes;
}

Status CheckpointPatch::feed(std::string_view piece) {
  if (!parsed_.ok()) return written_;
  if (const auto fed = parser_.feed(piece); !fed.ok()) parsed_ = fed.fault();
  if (written_.ok()) written_ = take_parsed();
  return written_;
}

Status CheckpointPatch::session(const quorum::SessionTimeout& session) {
  entries_.session(session.session_id, session.timeout_ms, incoming_);
  return ok_status();
}

Status CheckpointPatch::acl(const quorum::SnapshotAcl& acl) {
  entries_.acl(acl.id, acl.acl);
  return ok_status();
}

// An entry holds its ACL by value, so one piece can expand to many times its size.
Status CheckpointPatch::node(const quorum::SnapshotNode& node) {
  entries_.node(node.path.view(), node.data, node.acl_id, node.stat, incoming_);
  if (incoming_.bytes >= options_.table_bytes) written_ = take_parsed();
  return written_;
}

CheckpointPatch::Known* CheckpointPatch::find(std::string_view key) {
  const uint64_t hash = checksum_of(key);
  const auto found = std::ranges::lower_bound(known_, hash, {}, &Known::key_hash);
  return found != known_.end() && found->key_hash == hash ? &*found : nullptr;
}

Status CheckpointPatch::take_parsed() {
  const znode::Delta parsed = std::exchange(incoming_, {});
  for (const znode::Delta::Entry& entry : parsed.entries) {
    const std::string_view value = entry.value.value_or("");
    unshared_bytes_ += table_bytes_of(entry.key, value);
    Known* const known = find(entry.key);
    if (known != nullptr && !std::exchange(known->is_in_stream, true)) {
      deletion_bytes_ -= std::min(deletion_bytes_, table_bytes_of(entry.key));
      if (known->value_hash == checksum_of(value)) continue;
    }
    batch_.add(entry.key, value);
    batch_bytes_ += table_bytes_of(entry.key, value);
    if (batch_bytes_ < options_.table_bytes) continue;
    if (Status done = flush(); !done.ok()) return done;
  }
  return ok_status();
}

Status CheckpointPatch::flush() {
  const uint64_t bytes = std::exchange(batch_bytes_, 0);
  flushed_bytes_ += bytes;
  znode::Delta batch = std::exchange(batch_, {});
  if (is_discarded_) return ok_status();
  return is_admitted_ || options_.has_room(bytes) ? tables_->add(std::move(batch)) : discard();
}

Status CheckpointPatch::add_deletions() {
  TableScan scan(env_, shared_);
  while (const TableScan::Entry* const entry = scan.next()) {
    const Known* const known = entry->is_newest && entry->has_value() ? find(entry->key) : nullptr;
    if (known == nullptr || known->is_in_stream) continue;
    batch_.add(entry->key, std::nullopt);
    batch_bytes_ += table_bytes_of(entry->key);
    if (batch_bytes_ < options_.table_bytes) continue;
    if (Status done = flush(); !done.ok()) return done;
  }
  return scan.status();
}

Status CheckpointPatch::finish(Zxid applied) {
  admit();
  if (!parsed_.ok()) return make_fault("{}: {}", options_.directory, parsed_.fault().message);
  if (!parser_.ended()) return make_fault("{}: the snapshot is truncated", options_.directory);
  Status done = deletion_bytes_ > 0 ? add_deletions() : ok_status();
  batch_.add(kMarkKey, encode_mark({applied, entries_.checksum()}));
  if (done.ok()) done = flush();
  return done.ok() ? verify_tables(env_, options_.directory, tables_->version().tables) : done;
}

Status CheckpointPatch::discard() {
  is_discarded_ = true;
  return remove_directory(env_, options_.directory);
}

}  // namespace paddock::store
