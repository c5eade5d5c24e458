#include "protocol/etcd_snapshot/snapshot_writer.h"

#include <array>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/etcd_snapshot/records.h"

namespace paddock::etcd_snapshot {
namespace {

void append_big_endian(std::string& out, int64_t number) {
  std::array<char, 8> bytes{};
  for (size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<char>(static_cast<uint64_t>(number) >> (56 - 8 * i));
  out.append(bytes.data(), bytes.size());
}

}  // namespace

void append_revision_key(std::string& out, const Record& change) {
  append_big_endian(out, change.revision);
  out.push_back('_');
  append_big_endian(out, change.sub);
  if (change.kind == Record::deletion) out.push_back('t');
}

SnapshotWriter::SnapshotWriter(const Manifest& manifest) : manifest_(manifest) {}

SnapshotWriter::SnapshotWriter(const Manifest& manifest, uint64_t database_size)
    : manifest_(manifest), bolt_(database_size, output_) {}

void SnapshotWriter::enter(Bucket bucket) {
  constexpr std::array<std::string_view, 4> kNames = {"authRoles", "authUsers", "lease", "key"};
  PADDOCK_CHECK(bucket >= bucket_, "the records of a snapshot are out of order");
  for (auto left = static_cast<size_t>(bucket_); left < static_cast<size_t>(bucket); ++left)
    bolt_.end_bucket(kNames[left]);
  bucket_ = bucket;
}

void SnapshotWriter::add(const Record& record) {
  if (taken_ != 0) output_.erase(0, std::exchange(taken_, 0));
  const std::string_view bytes = record.bytes.view();
  key_.clear();
  if (record.kind == Record::role) {
    enter(Bucket::roles);
    key_ = decode_role(bytes).value_or(StoredRole{}).name;
  } else if (record.kind == Record::user) {
    enter(Bucket::users);
    key_ = decode_user(bytes).value_or(StoredUser{}).name;
  } else if (record.kind == Record::lease) {
    enter(Bucket::leases);
    append_big_endian(key_, decode_lease(bytes).value_or(StoredLease{}).id);
  } else {
    enter(Bucket::changes);
    append_revision_key(key_, record);
    last_revision_ = record.revision;
  }
  bolt_.add(key_, bytes);
}

void SnapshotWriter::add_compaction(std::string_view name) {
  key_.clear();
  append_revision_key(key_, {Record::put, manifest_.compacted, 0, {}});
  bolt_.add(name, key_);
}

uint64_t SnapshotWriter::finish() {
  // After a restore the newest revision has no change. etcdutl takes the revision from the last entry, also
  // for --bump-revision, so the file gets a deletion of no key.
  if (manifest_.revision > last_revision_) add({Record::deletion, manifest_.revision, 0, {}});
  enter(Bucket::rest);

  if (manifest_.compacted > 0) {
    add_compaction("finishedCompactRev");
    add_compaction("scheduledCompactRev");
  }
  bolt_.end_bucket("meta");

  bolt_.add("authEnabled", std::string(1, manifest_.auth_enabled ? '\1' : '\0'));
  key_.clear();
  append_big_endian(key_, manifest_.auth_revision);
  bolt_.add("authRevision", key_);
  bolt_.end_bucket("auth");

  for (const char* name : {"alarm", "cluster", "members", "members_removed"}) bolt_.end_bucket(name);
  return bolt_.finish();
}

std::string_view SnapshotWriter::take(size_t limit) {
  const std::string_view bytes = std::string_view(output_).substr(taken_, limit);
  taken_ += bytes.size();
  digest_.add(bytes);
  return bytes;
}

}  // namespace paddock::etcd_snapshot
