#include "protocol/etcd_snapshot/import_messages.h"

#include <algorithm>

#include "protocol/etcd_snapshot/records.h"

namespace paddock::etcd_snapshot {
namespace {

constexpr int64_t kMaxLeaseSeconds = 9'000'000'000;

bool is_valid_change(const Record& record) {
  const auto version = decode_version(record.bytes.view());
  if (!version || version->key.empty()) return false;
  if (record.revision < 1 || record.revision > kMaxImportedRevision) return false;
  if (record.sub < 0 || record.sub > INT32_MAX) return false;
  return record.kind == Record::deletion ||
         (version->mod_revision == record.revision && version->create_revision >= 1 &&
          version->create_revision <= record.revision && version->version >= 1 &&
          version->version <= kMaxImportedRevision);
}

bool is_valid_lease(const Record& record) {
  const auto lease = decode_lease(record.bytes.view());
  return lease && lease->id != 0 && lease->ttl <= kMaxLeaseSeconds;
}

}  // namespace

Manifest adjusted(Manifest manifest, int64_t revision) {
  if (revision <= 1) return manifest;
  // Such a watcher resumes at revision + 1, which must be below the compaction revision.
  manifest.compacted = std::max(manifest.compacted, revision + 2);
  manifest.revision = std::max(manifest.revision, manifest.compacted);
  return manifest;
}

Status check_record(const Record& record) {
  switch (record.kind) {
    case Record::put:
    case Record::deletion:
      if (is_valid_change(record)) return ok_status();
      return make_fault("the change at revision {} is malformed", record.revision);
    case Record::lease:
      return is_valid_lease(record) ? ok_status() : make_fault("a lease is malformed");
    case Record::user:
      return decode_user(record.bytes.view()) ? ok_status() : make_fault("a user is malformed");
    case Record::role:
      return decode_role(record.bytes.view()) ? ok_status() : make_fault("a role is malformed");
    default:
      return make_fault("a record has the unknown type {}", record.kind);
  }
}

}  // namespace paddock::etcd_snapshot
