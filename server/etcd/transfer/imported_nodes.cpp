#include "server/etcd/transfer/imported_nodes.h"

#include <algorithm>

#include "protocol/etcd/codec.h"
#include "protocol/etcd_snapshot/records.h"
#include "protocol/txn/txn.h"
#include "server/etcd/auth/auth_store.h"
#include "znode/reserved.h"

namespace paddock::etcd {
namespace {

using ImportedRecord = etcd_snapshot::Record;

// Requires for both: the record has passed check_record().
std::string imported_change(const ImportedRecord& record) {
  const etcd_snapshot::StoredVersion stored = *etcd_snapshot::decode_version(record.bytes.view());
  if (record.kind == ImportedRecord::deletion) return encode_tombstone({.range = {stored.key}});
  return encode(KeyValue{stored.key, stored.create_revision, stored.mod_revision, stored.version,
                         stored.value, stored.lease});
}

void add_imported_entity(const ImportedRecord& record, const Paths& paths, const CreateNode& create) {
  const std::string_view bytes = record.bytes.view();
  if (record.kind == ImportedRecord::user) {
    create(paths.auth() + '/' + user_node_name(etcd_snapshot::decode_user(bytes)->name), record.bytes.str());
  } else if (record.kind == ImportedRecord::role) {
    create(paths.auth() + '/' + role_node_name(etcd_snapshot::decode_role(bytes)->name), record.bytes.str());
  } else {
    const etcd_snapshot::StoredLease lease = *etcd_snapshot::decode_lease(bytes);
    const int64_t ttl_s = std::max(lease.ttl, kMinLeaseTtlS);
    const int64_t remaining_s = lease.remaining > 0 ? std::min(lease.remaining, ttl_s) : ttl_s;
    create(paths.lease(lease.id), encode_lease({ttl_s, remaining_s * 1000}));
  }
}

}  // namespace

bool import_record(const ImportedRecord& record, const Paths& paths, Position& last_change,
                   const CreateNode& create) {
  if (!check_record(record)) return false;
  if (record.kind != ImportedRecord::put && record.kind != ImportedRecord::deletion) {
    add_imported_entity(record, paths, create);
    return true;
  }
  if (record.sub > kMaxSub || position_of(record.revision, record.sub) <= last_change) return false;
  const Position position = position_of(record.revision, record.sub);
  if (last_change == 0 || bucket_of(position) != bucket_of(last_change))
    create(paths.bucket(bucket_of(position)), "");
  create(paths.change(position), imported_change(record));
  last_change = position;
  return true;
}

Result<std::unique_ptr<znode::State>> imported_state(const ImportSource& source,
                                                     const znode::Options& options) {
  auto state = std::make_unique<znode::State>(options);
  state->advance_to(Zxid::of(1, 0));
  const CreateNode create = [&](const std::string& path, const std::string& data) {
    const Zxid zxid = state->last_applied().next();
    state->apply({{0, 0, zxid.value, source.time.ms, static_cast<int32_t>(client::OpCode::create)},
                  txn::CreateTxn{path, data, znode::reserved_acl()},
                  {}});
  };
  const etcd_snapshot::Manifest& manifest = source.manifest;
  Header header;
  header.revision_floor = std::max<int64_t>(manifest.revision, 1);
  header.compact_revision = manifest.compacted;
  const Paths paths(header.generation);
  create(std::string(znode::kReservedRoot), encode_header(header));
  for (const std::string& directory : {paths.generation(), paths.log(), paths.leases(), paths.auth()})
    create(directory, "");
  create(paths.auth() + '/' + std::string(kSettingsNodeName),
         encode_auth_settings({manifest.auth_enabled, std::max<int64_t>(manifest.auth_revision, 1),
                               manifest.auth_enabled ? source.token_secret : ""}));
  Position last_change = 0;
  const Status scanned = source.scan([&](const ImportedRecord& record) -> Status {
    if (import_record(record, paths, last_change, create)) return ok_status();
    return make_fault("its record of revision {} cannot be stored", record.revision);
  });
  if (!scanned) return scanned.fault();
  return state;
}

}  // namespace paddock::etcd
