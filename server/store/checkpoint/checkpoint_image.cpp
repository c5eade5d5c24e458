#include "server/store/checkpoint/checkpoint_image.h"

#include <utility>

#include "protocol/jute/codec.h"
#include "server/store/checkpoint/mark.h"
#include "znode/checkpoint/delta.h"

namespace paddock::store {
namespace {

constexpr size_t kImageStepBytes = 32 << 10;

// The entry belongs to the state, and is of this kind.
bool is_live(const TableScan::Entry& entry, char kind) {
  return entry.is_newest && entry.has_value() && entry.key.starts_with(kind);
}

}  // namespace

CheckpointImage::CheckpointImage(Env& env, std::string directory, Tables tables, Zxid zxid,
                                 std::function<bool(const Fault&)> report)
    : env_(env),
      directory_(std::move(directory)),
      tables_(std::move(tables)),
      zxid_(zxid),
      report_(std::move(report)) {}

CheckpointImage::~CheckpointImage() = default;

Fault CheckpointImage::malformed(std::string_view key) const {
  return make_fault(FaultKind::corrupt, "{}: the checkpoint's entry '{}' is malformed", directory_, key);
}

Status CheckpointImage::advance() {
  return nodes_ ? write_nodes() : verify_some();
}

Bytes CheckpointImage::take(size_t bytes) {
  Bytes piece(ready_.substr(0, bytes));
  ready_.erase(0, piece.size());
  return piece;
}

Status CheckpointImage::verify_some() {
  const auto collect = [this](const TableScan::Entry& entry) {
    if (entry.key.starts_with(znode::kSessionKey)) {
      sessions_.push_back({jute::load_long(entry.key.data() + 1), jute::load_int(entry.value.data())});
    } else if (const auto node = znode::read_node_entry(entry.value); node && !node->acl.empty()) {
      acl_ids_.try_emplace(std::string(node->acl), static_cast<int64_t>(acl_ids_.size()) + 1);
    }
  };
  if (!verifier_) verifier_ = std::make_unique<TableVerifier>(env_, directory_, tables_, collect);
  const Result<bool> verified = verifier_->advance(kImageStepBytes);
  if (!verified.ok()) return verified.fault();
  if (!*verified) return ok_status();
  verifier_.reset();
  writer_.session_count(sessions_.size());
  for (const quorum::SessionTimeout& session : std::exchange(sessions_, {})) writer_.session(session);
  write_acls();
  nodes_ = std::make_unique<TableScan>(env_, tables_);
  return ok_status();
}

void CheckpointImage::write_acls() {
  writer_.acl_count(acl_ids_.size());
  for (const auto& [bytes, id] : acl_ids_) {
    quorum::SnapshotAcl acl{id, {}};
    jute::Reader reader(bytes);
    jute::decode(reader, acl.acl);
    writer_.acl(acl);
  }
}

Status CheckpointImage::write_nodes() {
  size_t read_bytes = 0;
  while (const TableScan::Entry* const entry = nodes_->next()) {
    if (is_live(*entry, znode::kNodeKey)) {
      const auto node = znode::read_node_entry(entry->value);
      if (!node) return malformed(entry->key);
      const auto acl = acl_ids_.find(std::string(node->acl));
      const int64_t acl_id = acl == acl_ids_.end() ? client::kOpenAclId : acl->second;
      writer_.node({entry->key.substr(1), node->data, acl_id, node->stat});
    }
    read_bytes += entry->bytes();
    if (read_bytes >= kImageStepBytes) return ok_status();
  }
  if (!nodes_->status().ok()) return nodes_->status();
  writer_.end_of_nodes();
  writer_.signature();
  written_ = true;
  return ok_status();
}

}  // namespace paddock::store
