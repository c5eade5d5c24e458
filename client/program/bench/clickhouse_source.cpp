#include "client/program/bench/clickhouse_source.h"

#include <fmt/format.h>

#include <utility>
#include <variant>

#include "protocol/client/create_mode.h"
#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "protocol/jute/endian.h"

namespace paddock::client::bench {
namespace {

constexpr size_t kSequenceDigits = 10;
constexpr uint64_t kFewestOps = 5;
constexpr uint64_t kMostOps = 10;
constexpr size_t kTextBytes = 1 << 20;

// At least `bytes` of entries that announce new parts.
std::string replication_log_text(size_t bytes, Random random) {
  std::string text;
  while (text.size() < bytes) {
    text += fmt::format(
        "format version: 4\ncreate_time: 2026-01-01 00:{0:02}:{1:02}\nsource replica: replica-{2}\n"
        "block_id: all_{3}_{4}\nget\nall_{5}_{5}_0\npart_type: Compact\n",
        random.below(60), random.below(60), random.below(20), random.next(), random.next(),
        random.below(1'000'000));
  }
  return text;
}

}  // namespace

ClickHouseSource::ClickHouseSource(const BenchOptions& options, const std::string& table, uint64_t seed)
    : table_(table),
      value_bytes_(static_cast<size_t>(options.size)),
      text_(replication_log_text(kTextBytes + value_bytes_, Random(seed))),
      keys_(options.keys),
      connections_(options.connections),
      list_percent_(static_cast<uint64_t>(options.read_percent)),
      replicas_(table + "/replica-{5:1}"),
      directories_{{{table + "/log", PathPattern(table + "/log/log-{10:1}"), true},
                    {table + "/parts", PathPattern(table + "/parts/all_{10:1}_{10:1}_0"), false},
                    {table + "/blocks", PathPattern(table + "/blocks/all_{20:1}_{20:1}"), false},
                    {table + "/queue", PathPattern(table + "/queue/queue-{10:1}"), true}}},
      random_(seed) {
  for (Directory& directory : directories_) {
    const int64_t step = directory.is_sequential ? 1 : connections_;
    for (int64_t first = 0; first < step; ++first)
      directory.windows.push_back({first, first + (keys_ - first + step - 1) / step * step});
  }
}

std::vector<ClickHouseSource::Nodes> ClickHouseSource::initial_nodes() const {
  std::vector<Nodes> nodes{{PathPattern(table_), 1}, {replicas_, connections_}};
  for (const Directory& directory : directories_) {
    nodes.push_back({PathPattern(directory.path), 1});
    nodes.push_back({directory.children, keys_});
  }
  return nodes;
}

std::array<std::vector<std::string>, 3> ClickHouseSource::remaining_paths() const {
  std::vector<std::string> in_directories;
  std::vector<std::string> in_table;
  for (const Directory& directory : directories_) {
    const auto step = static_cast<int64_t>(directory.windows.size());
    for (const Window& window : directory.windows) {
      for (int64_t number = window.oldest; number < window.next; number += step)
        in_directories.push_back(directory.children.path(number));
    }
    in_table.push_back(directory.path);
  }
  for (int64_t replica = 0; replica < connections_; ++replica) in_table.push_back(replicas_.path(replica));
  return {std::move(in_directories), std::move(in_table), std::vector<std::string>{table_}};
}

bool ClickHouseSource::append(std::string& out, int32_t xid, size_t connection) {
  const bool is_list = random_.below(100) < list_percent_;
  jute::Writer writer(out);
  const size_t start = writer.begin_frame();
  jute::encode(writer,
               RequestHeader{xid, static_cast<int32_t>(is_list ? OpCode::get_children2 : OpCode::multi)});
  if (is_list) {
    jute::encode(writer, PathWatchRequest{directories_[random_.below(directories_.size())].path, false});
  } else {
    write_multi(writer, connection);
  }
  writer.end_frame(start);
  return true;
}

std::string_view ClickHouseSource::next_value() {
  text_offset_ = (text_offset_ + value_bytes_) % kTextBytes;
  return std::string_view(text_).substr(text_offset_, value_bytes_);
}

void ClickHouseSource::write_multi(jute::Writer& writer, size_t connection) {
  const uint64_t count = kFewestOps + random_.below(kMostOps - kFewestOps + 1);
  ops_.clear();
  for (size_t i = 0; i < (count - 1) / 2; ++i) add_replacement(directories_[i], connection);
  const std::string replica = replicas_.path(static_cast<int64_t>(connection));
  while (ops_.size() < count) ops_.push_back({OpCode::set_data, SetDataRequest{replica, next_value(), -1}});
  encode_multi(writer, ops_);
}

void ClickHouseSource::add_replacement(Directory& directory, size_t connection) {
  Window& window = directory.windows[directory.is_sequential ? 0 : connection];
  directory.created = directory.children.path(window.next);
  directory.deleted = directory.children.path(window.oldest);
  const auto step = static_cast<int64_t>(directory.windows.size());
  window = {window.oldest + step, window.next + step};
  if (directory.is_sequential) directory.created.resize(directory.created.size() - kSequenceDigits);
  const CreateMode mode =
      directory.is_sequential ? CreateMode::persistent_sequential : CreateMode::persistent;
  ops_.push_back({OpCode::create,
                  CreateRequest{directory.created, next_value(), open_acl(), static_cast<int32_t>(mode)}});
  ops_.push_back({OpCode::remove, DeleteRequest{directory.deleted, -1}});
}

// The header of a failed multi reports success. Its first result has the type -1, which is no list's count.
ErrorCode ClickHouseSource::error_in(std::string_view body) const {
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it reads four bytes, not a C string
  if (body.size() < sizeof(int32_t) || jute::load_int(body.data()) != static_cast<int32_t>(OpCode::error))
    return ErrorCode::ok;
  jute::Reader reader(body);
  std::vector<MultiResult> results;
  if (!decode_multi_results(reader, results)) return ErrorCode::marshalling_error;
  for (const MultiResult& result : results) {
    const auto* const failure = std::get_if<ErrorResponse>(&result.body);
    if (failure != nullptr && failure->err != 0) return static_cast<ErrorCode>(failure->err);
  }
  return ErrorCode::marshalling_error;
}

}  // namespace paddock::client::bench
