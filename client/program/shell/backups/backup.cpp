#include "client/program/shell/backups/backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <numeric>
#include <optional>

#include "protocol/base/hash.h"
#include "protocol/base/hex.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

constexpr std::string_view kBackupHead = "paddock-backup 1\n";
constexpr std::string_view kChecksumLabel = "sha256 ";
constexpr const char* kTimeForm = "%Y%m%dT%H%M%SZ";
constexpr std::string_view kPreRestoreSuffix = "-pre-restore";
constexpr size_t kNameDigits = 64;

std::string utc_text(int64_t time_ms) {
  const std::time_t seconds = time_ms / 1000;
  std::tm fields{};
  ::gmtime_r(&seconds, &fields);
  char text[32];
  return {text, std::strftime(text, sizeof text, kTimeForm, &fields)};
}

bool is_block_name(std::string_view name) {
  return name.size() == kNameDigits && name.find_first_not_of("0123456789abcdef") == name.npos;
}

// "label value" at the front of `lines`.
std::optional<int64_t> take_field(std::string_view& lines, std::string_view label) {
  const size_t end = lines.find('\n');
  if (end == lines.npos || !lines.starts_with(label) || end <= label.size()) return std::nullopt;
  const auto value = parse_decoded(lines.substr(label.size() + 1, end - label.size() - 1));
  lines.remove_prefix(end + 1);
  return value;
}

}  // namespace

uint64_t Backup::bytes() const {
  return std::accumulate(blocks.begin(), blocks.end(), uint64_t{0},
                         [](uint64_t sum, const BackupBlock& block) { return sum + block.bytes; });
}

std::string Backup::name() const {
  return fmt::format("{}-{:016x}{}", utc_text(time_ms), zxid, is_pre_restore ? kPreRestoreSuffix : "");
}

std::optional<Backup> parse_backup_name(std::string_view name) {
  const std::vector<std::string_view> parts = split(name, '-');
  const auto zxid = parts.size() < 2 ? std::nullopt : paddock::parse_number(parts[1], 16);
  std::tm fields{};
  if (!zxid || ::strptime(std::string(parts[0]).c_str(), kTimeForm, &fields) == nullptr) return std::nullopt;
  const Backup backup{::timegm(&fields) * 1000, *zxid, 0, {}, name.ends_with(kPreRestoreSuffix)};
  return backup.name() == name ? std::optional(backup) : std::nullopt;
}

std::string encode_backup(const Backup& backup) {
  std::string text(kBackupHead);
  text += fmt::format("time_ms {}\nzxid 0x{:x}\nnodes {}\n", backup.time_ms, backup.zxid, backup.nodes);
  for (const BackupBlock& block : backup.blocks)
    text += fmt::format("block {} {}\n", block.name, block.bytes);
  return text + fmt::format("{}{}\n", kChecksumLabel, sha256_of(text));
}

Result<Backup> decode_backup(std::string_view text) {
  if (!text.starts_with("paddock-backup ")) return make_fault("it is not a backup manifest");
  if (!text.starts_with(kBackupHead)) return make_fault("it was written by a later version of paddock");
  const size_t end = text.size() - std::min(text.size(), kChecksumLabel.size() + kNameDigits + 1);
  if (text.substr(end) != fmt::format("{}{}\n", kChecksumLabel, sha256_of(text.substr(0, end))))
    return make_fault("its list of blocks is damaged");
  std::string_view lines = text.substr(kBackupHead.size(), end - kBackupHead.size());
  const auto time_ms = take_field(lines, "time_ms");
  const auto zxid = take_field(lines, "zxid");
  const auto nodes = take_field(lines, "nodes");
  const Fault malformed = make_fault("its list of blocks is malformed");
  if (!time_ms || !zxid || !nodes || *time_ms < 0 || *zxid < 0 || *nodes < 0) return malformed;
  Backup backup{*time_ms, *zxid, static_cast<uint64_t>(*nodes), {}};
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    const std::vector<std::string_view> words = split(line, ' ');
    const auto bytes = words.size() == 3 ? paddock::parse_number(words[2]) : std::nullopt;
    if (line.size() == lines.size() || !bytes || *bytes <= 0 || words[0] != "block" ||
        !is_block_name(words[1]))
      return malformed;
    backup.blocks.push_back({std::string(words[1]), static_cast<uint64_t>(*bytes)});
    lines.remove_prefix(line.size() + 1);
  }
  if (backup.blocks.empty()) return malformed;
  return backup;
}

std::string sha256_of(std::string_view bytes) {
  return to_hex(sha256(bytes));
}

}  // namespace paddock::client::shell
