// A file is a sequence of frames, followed by preallocated zeros. A frame is 7 bytes of little-endian length,
// one byte with the amount of padding, a walpb.Record, and the padding.
#include "protocol/etcd_snapshot/wal_reader.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <protozero/pbf_reader.hpp>
#include <set>

#include "protocol/json/document.h"

namespace paddock::etcd_snapshot {
namespace {

constexpr uint64_t kWalMetadata = 1;
constexpr uint64_t kWalEntry = 2;
constexpr uint64_t kWalHardState = 3;
constexpr uint64_t kWalSnapshot = 5;
constexpr uint64_t kMaxWalRecordBytes = 128 << 20;

// These two throw protozero::exception if the message is malformed.
uint64_t wal_number(std::string_view message, uint32_t tag) {
  protozero::pbf_reader reader(message.data(), message.size());
  return reader.next(tag, protozero::pbf_wire_type::varint) ? reader.get_uint64() : 0;
}

std::string_view wal_bytes(std::string_view message, uint32_t tag) {
  protozero::pbf_reader reader(message.data(), message.size());
  if (!reader.next(tag, protozero::pbf_wire_type::length_delimited)) return {};
  const protozero::data_view view = reader.get_view();
  return {view.data(), view.size()};
}

// `request` is an InternalRaftRequest, or a request of the v2 API, which has no header.
bool is_wal_write(std::string_view request) {
  constexpr uint32_t kHeader = 100;
  // Put, DeleteRange, Txn, LeaseGrant, LeaseRevoke, and the calls of Auth that change something.
  // A missing compaction or alarm loses no data.
  constexpr auto kWrites = std::to_array<uint32_t>(
      {4, 5, 6, 8, 9, 1000, 1011, 1100, 1102, 1103, 1104, 1105, 1200, 1201, 1203, 1204});
  bool has_header = false;
  bool has_write = false;
  for (protozero::pbf_reader reader(request.data(), request.size()); reader.next(); reader.skip()) {
    has_header = has_header || reader.tag() == kHeader;
    has_write = has_write || std::ranges::binary_search(kWrites, reader.tag());
  }
  return has_header && has_write;
}

}  // namespace

bool WalSummary::is_fresh_restore() const {
  return is_complete && term == 1 && members.contains(member_id) && last_index == members.size() &&
         snapshot_index == last_index;
}

int64_t WalSummary::writes_after(uint64_t index) const {
  return writes.end() - std::ranges::upper_bound(writes, index);
}

void WalReader::read(std::istream& file) {
  std::array<char, 8> head{};
  std::string record;
  const bool was_complete = summary_.is_complete;
  summary_.is_complete = false;
  while (file.read(head.data(), head.size())) {
    uint64_t size = 0;
    for (size_t i = head.size() - 1; i-- > 0;) size = size << 8 | static_cast<unsigned char>(head[i]);
    if (size == 0) break;
    if (size > kMaxWalRecordBytes) return;
    record.resize(size + (static_cast<unsigned char>(head.back()) & 7U));
    if (!file.read(record.data(), static_cast<std::streamsize>(record.size()))) return;
    try {
      add_record({record.data(), size});
    } catch (const protozero::exception&) {
      return;
    } catch (const nlohmann::json::exception&) {
      return;
    }
  }
  summary_.is_complete = was_complete && (file.good() || file.gcount() == 0);
}

void WalReader::add_record(std::string_view record) {
  const uint64_t type = wal_number(record, 1);
  const std::string_view data = wal_bytes(record, 3);
  if (type == kWalMetadata) {
    summary_.member_id = wal_number(data, 1);
    summary_.cluster_id = wal_number(data, 2);
  } else if (type == kWalEntry) {
    add_entry(data);
  } else if (type == kWalHardState) {
    summary_.term = std::max(summary_.term, wal_number(data, 1));
  } else if (type == kWalSnapshot) {
    summary_.snapshot_index = wal_number(data, 1);
  }
}

void WalReader::add_entry(std::string_view entry) {
  const bool is_member_change = wal_number(entry, 1) != 0;
  const uint64_t term = wal_number(entry, 2);
  const std::string_view data = wal_bytes(entry, 4);
  summary_.last_index = wal_number(entry, 3);
  summary_.term = std::max(summary_.term, term);
  // An entry replaces the earlier ones from its index on.
  std::vector<uint64_t>& writes = summary_.writes;
  writes.erase(std::ranges::lower_bound(writes, summary_.last_index), writes.end());
  if (!is_member_change && is_wal_write(data)) writes.push_back(summary_.last_index);
  if (!is_member_change || term != 1) return;
  const json::Document json = json::read_or_null(wal_bytes(data, 4));  // at() throws for null
  WalMember member;
  json.at("name").get_to(member.name);
  json.at("peerURLs").get_to(member.peer_urls);
  summary_.members[wal_number(data, 3)] = std::move(member);
}

Result<WalSummary> summarize_wal(const std::string& directory) {
  std::error_code error;
  std::set<std::string> paths;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().extension() == ".wal") paths.insert(entry->path());
  }
  if (error) return make_fault("{}: {}", directory, error.message());
  if (paths.empty()) return make_fault("{} has no .wal file", directory);
  WalReader reader;
  for (const std::string& path : paths) {
    std::ifstream file;
    if (std::filesystem::is_regular_file(path, error)) file.open(path, std::ios::binary);
    if (file.is_open()) reader.read(file);
    if (!file.is_open() || file.bad()) return make_fault("{} cannot be read", path);
  }
  return reader.summary();
}

}  // namespace paddock::etcd_snapshot
