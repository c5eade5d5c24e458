#include "protocol/etcd_snapshot/snapshot_reader.h"

#include <zlib.h>

#include <array>
#include <catch2/catch.hpp>
#include <map>
#include <string>
#include <vector>

#include "protocol/base/random.h"
#include "protocol/etcd_snapshot/records.h"

namespace paddock::etcd_snapshot {
namespace {

// zlib also reads files that are not compressed.
std::string recorded(const std::string& path) {
  gzFile file = gzopen((PADDOCK_SOURCE_DIR "/tests/" + path).c_str(), "rb");
  REQUIRE(file != nullptr);
  std::string content;
  std::array<char, 1 << 16> buffer{};
  for (int count = 0; (count = gzread(file, buffer.data(), buffer.size())) > 0;)
    content.append(buffer.data(), static_cast<size_t>(count));
  gzclose(file);
  return content;
}

std::string small_snapshot(const std::string& name = "small") {
  return recorded("fuzz/corpus/etcd_snapshot/" + name);
}

struct Content {
  SnapshotInfo info;
  std::map<std::string, std::string> keys = {};
  std::vector<int64_t> leases = {};
  std::vector<StoredUser> users = {};
  std::vector<StoredRole> roles = {};
};

Result<Content> read_all(std::string_view file, Checksum checksum = Checksum::required) {
  const ReadAt read = [&](uint64_t offset, size_t size) -> Result<std::string> {
    if (offset > file.size() || size > file.size() - offset) FAIL("a read outside the file");
    return std::string(file.substr(offset, size));
  };
  const auto size = verify_snapshot(read, file.size(), checksum);
  if (!size) return size.fault();
  Content content;
  const auto info = scan_snapshot(read, *size, [&](const Record& record) {
    const std::string_view bytes = record.bytes.view();
    if (record.kind == Record::put)
      content.keys[std::string(decode_version(bytes)->key)] = decode_version(bytes)->value;
    if (record.kind == Record::deletion) content.keys.erase(std::string(decode_version(bytes)->key));
    if (record.kind == Record::lease) content.leases.push_back(decode_lease(bytes)->id);
    if (record.kind == Record::user) content.users.push_back(*decode_user(bytes));
    if (record.kind == Record::role) content.roles.push_back(*decode_role(bytes));
    return ok_status();
  });
  if (!info) return info.fault();
  content.info = *info;
  return content;
}

std::string fault_of(std::string_view file, Checksum checksum = Checksum::required) {
  const auto content = read_all(file, checksum);
  return content ? "" : content.fault().message;
}

}  // namespace

TEST_CASE("snapshots of etcd 3.4 and 3.7 yield their keys, revisions, leases, users and roles") {
  const std::string version = GENERATE("3.4.23", "3.7.4");
  const auto content = read_all(recorded("vectors/etcd/" + version + ".db.gz"));
  REQUIRE(content.ok());
  CHECK(content->info.etcd_version == version.substr(0, 3) + ".0");
  CHECK(content->info.manifest.revision == 21);
  CHECK(content->info.manifest.compacted == 15);
  CHECK(content->info.manifest.auth_enabled);
  CHECK(content->keys.size() == 1193);
  CHECK(content->keys.at("/app/0001") == "created again");
  CHECK(content->keys.at("/large").size() == (3 << 19) - 1000);
  CHECK(content->leases == std::vector<int64_t>{4660, -5});
  REQUIRE(content->users.size() == 3);
  CHECK(content->users[0].roles == std::vector<std::string>{"reader"});
  CHECK(content->users[1].no_password);
  CHECK(content->roles == std::vector<StoredRole>{{"reader", {{StoredPermission::read, "/app/", "/app0"}}}});
}

TEST_CASE("a snapshot of an unused etcd is at revision 1") {
  const auto content = read_all(small_snapshot("empty"));
  REQUIRE(content.ok());
  CHECK(content->info.manifest.revision == 1);
  CHECK(content->info.manifest.records == 0);
}

TEST_CASE("a revision that etcdutl has bumped is kept, and its empty entry is no key") {
  const auto content = read_all(small_snapshot("bumped"));
  REQUIRE(content.ok());
  CHECK(content->info.manifest.revision == 1006);
  CHECK(content->info.manifest.compacted == 1006);
  CHECK(content->keys == std::map<std::string, std::string>{{"a", "3"}, {"c", "4"}});
}

TEST_CASE("a file that is truncated anywhere is refused as truncated") {
  const std::string file = small_snapshot();
  for (size_t missing = 1; missing + BoltFile::kSignatureBytes < file.size();
       missing += missing < 40 ? 1 : 257)
    CHECK_THAT(fault_of(file.substr(0, file.size() - missing)), Catch::Contains("truncated"));
}

TEST_CASE("a changed bit is refused") {
  const std::string file = small_snapshot();
  Random random(1);
  for (int round = 0; round < 200; ++round) {
    std::string damaged = file;
    char& byte = damaged[random.below(file.size())];
    byte = static_cast<char>(byte ^ (1 << random.below(8)));
    CHECK_THAT(fault_of(damaged), Catch::Contains("damaged"));
  }
}

TEST_CASE("a database without a checksum is read only on request") {
  const std::string file = small_snapshot();
  const std::string database = file.substr(0, file.size() - 32);
  CHECK_THAT(fault_of(database), Catch::Contains("--skip-hash-check"));
  CHECK(fault_of(database, Checksum::skipped).empty());
}

TEST_CASE("without a checksum, damage never leads outside the file") {
  const std::string file = small_snapshot();
  int refused = 0;
  for (size_t offset = 0; offset < file.size(); ++offset) {
    if (file[offset] == 0 && offset % 4096 >= 512) continue;
    std::string damaged = file;
    damaged[offset] = static_cast<char>(~damaged[offset]);
    refused += fault_of(damaged, Checksum::skipped).empty() ? 0 : 1;
  }
  CHECK(refused > 300);
}

TEST_CASE("other kinds of file are named") {
  CHECK(fault_of("") == "it is empty");
  CHECK_THAT(fault_of("\x1f\x8b\x08"), Catch::Contains("gzip"));
  CHECK_THAT(fault_of("ZKSN0000"), Catch::Contains("ZooKeeper"));
  CHECK_THAT(fault_of(std::string(8192, 'x')), Catch::Contains("etcdctl snapshot save"));
}

TEST_CASE("in a keyspace that was used, no revision goes back and old watchers are compacted") {
  CHECK(adjusted({.revision = 50, .compacted = 0}, 1).compacted == 0);
  CHECK(adjusted({.revision = 50, .compacted = 0}, 7).compacted == 9);
  CHECK(adjusted({.revision = 50, .compacted = 20}, 7).compacted == 20);
  CHECK(adjusted({.revision = 50, .compacted = 20}, 7).revision == 50);
  CHECK(adjusted({.revision = 50, .compacted = 20}, 70).revision == 72);
}

}  // namespace paddock::etcd_snapshot
