#include "server/etcd/audit.h"

#include <fmt/format.h>

#include <string>

#include "server/etcd/evaluate.h"
#include "znode/reserved.h"

namespace paddock::etcd {
namespace {

constexpr size_t kMaxAuditedKeyBytes = 1024;

// A key is any bytes, and must not be able to forge a line or a field of the log.
std::string printable_key(std::string_view key) {
  std::string text;
  for (const char byte : key.substr(0, kMaxAuditedKeyBytes)) {
    if (byte > ' ' && byte <= '~' && byte != '\\') {
      text.push_back(byte);
    } else {
      text += fmt::format("\\x{:02x}", static_cast<uint8_t>(byte));
    }
  }
  return key.size() > kMaxAuditedKeyBytes ? text + "..." : text;
}

// As in `paddock top`, a key is shown below the reserved root.
std::string audited_path(std::string_view key, std::string_view range_end = {}) {
  std::string path =
      fmt::format("{}{}{}", znode::kReservedRoot, key.starts_with('/') ? "" : "/", printable_key(key));
  return range_end.empty() ? path : fmt::format("{} to {}", path, printable_key(range_end));
}

template <class Variant>
bool describe_key_write(const Variant& request, replica::AuditRecord& record) {
  if (const auto* put = std::get_if<PutRequest>(&request)) {
    record.operation = "etcdPut";
    record.znode = audited_path(put->key);
    return true;
  }
  const auto* deletion = std::get_if<DeleteRangeRequest>(&request);
  if (deletion == nullptr) return false;
  record.operation = "etcdDeleteRange";
  record.znode = audited_path(deletion->key, deletion->range_end);
  return true;
}

}  // namespace

std::vector<replica::AuditRecord> audit_records(const Request& request, replica::AuditRecord record,
                                                const Index& index, Position before) {
  const auto* txn = std::get_if<TxnRequest>(&request);
  if (txn != nullptr && record.result == replica::AuditRecord::Result::success) {
    std::vector<replica::AuditRecord> records;
    for_each_executed(*txn, index, before, [&](const RequestOp& op) {
      if (describe_key_write(op.request, record)) records.push_back(record);
      return Error::ok;
    });
    return records;
  }
  if (txn != nullptr) {
    record.operation = "etcdTxn";
    record.znode = audited_path(first_key(request));
  } else if (const auto* compaction = std::get_if<CompactionRequest>(&request)) {
    record.operation = "etcdCompact";
    record.znode = fmt::format("revision {}", compaction->revision);
  } else if (const auto* grant = std::get_if<LeaseGrantRequest>(&request)) {
    record.operation = "etcdLeaseGrant";
    record.znode = fmt::format("lease {:016x}", static_cast<uint64_t>(grant->id));
  } else if (const auto* revocation = std::get_if<LeaseStatus>(&request)) {
    record.operation = "etcdLeaseRevoke";
    record.znode = fmt::format("lease {:016x}", static_cast<uint64_t>(revocation->id));
  } else if (const auto* alarm = std::get_if<AlarmRequest>(&request)) {
    record.operation = alarm->action == AlarmAction::activate ? "etcdAlarmActivate" : "etcdAlarmDisarm";
  } else if (!describe_key_write(request, record)) {
    return {};
  }
  return {std::move(record)};
}

}  // namespace paddock::etcd
