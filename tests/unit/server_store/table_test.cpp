// One table of the checkpoint: the order of its entries, its compression and its checksums.
#include "server/store/checkpoint/table.h"

#include <catch2/catch.hpp>
#include <map>
#include <random>

#include "server/store/checkpoint/entry_order.h"
#include "tests/support/disks/faulty_env.h"

namespace paddock::store {
namespace {

// Writes one entry for each value, in the order of `values`.
std::shared_ptr<Table> table_of(Env& env, const std::vector<std::string>& values,
                                TableCompression compression) {
  REQUIRE(env.make_directories("/data").ok());
  TableWriter writer(env, "/data/000002.ldb", 2, compression);
  for (size_t index = 0; index < values.size(); ++index)
    REQUIRE(writer.add(fmt::format("{:04}", index), make_tag(1, true), values[index]).ok());
  return *writer.finish();
}

// Nothing if the scan fails.
std::optional<std::vector<std::string>> values_in(Env& env, const std::shared_ptr<Table>& table) {
  std::vector<std::string> values;
  TableScan scan(env, {table});
  while (const TableScan::Entry* const entry = scan.next()) values.emplace_back(entry->value);
  return scan.status().ok() ? std::optional(values) : std::nullopt;
}

TEST_CASE("compression pauses after a block that does not shrink, and resumes later") {
  const size_t value_bytes = GENERATE(4096U, 65'536U);
  std::vector<std::string> values((2 << 20) / value_bytes, std::string(value_bytes, '.'));
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  for (size_t at = 0; at < 65'536; ++at)
    values[at / value_bytes][at % value_bytes] = static_cast<char>(random());
  FaultyEnv env;
  const std::shared_ptr<Table> table = table_of(env, values, TableCompression::snappy);
  CHECK(table->listed.file_bytes > 512 << 10);
  CHECK(table->listed.file_bytes < 768 << 10);
  CHECK((values_in(env, table) == values));
}

TEST_CASE("no flipped bit in a table gives other values, with or without compression") {
  const TableCompression compression = GENERATE(TableCompression::none, TableCompression::snappy);
  // The checksum treats words and the remaining bytes differently.
  const std::vector<std::string> values{std::string(100, 'a'), std::string(GENERATE(range(1U, 9U)), 'b')};
  FaultyEnv env;
  const std::shared_ptr<Table> table = table_of(env, values, compression);
  REQUIRE(values_in(env, table) == values);
  const std::string intact = env.content(table->path);
  for (size_t at = 0; at < intact.size(); ++at) {
    std::string content = intact;
    content[at] = static_cast<char>(content[at] ^ 1 << at % 8);
    env.overwrite(table->path, content);
    INFO("offset " << at);
    REQUIRE(values_in(env, table).value_or(values) == values);
  }
}

TEST_CASE("a scan that ignores values gets the keys and sizes of a compressed table without its file") {
  std::vector<std::string> values(3000);
  for (size_t index = 0; index < values.size(); ++index) values[index].resize(index, '.');
  FaultyEnv env;
  const std::shared_ptr<Table> table = table_of(env, values, TableCompression::snappy);
  REQUIRE(env.remove(table->path).ok());
  TableScan scan(env, {table}, TableScan::Values::ignored);
  size_t count = 0;
  for (; const TableScan::Entry* const entry = scan.next(); ++count) {
    REQUIRE(entry->key == fmt::format("{:04}", count));
    REQUIRE(entry->value_bytes == count);
  }
  CHECK(scan.status().ok());
  CHECK(count == values.size());
}

TEST_CASE("a table whose keys are a large part of it keeps no outline in memory") {
  FaultyEnv env;
  CHECK(table_of(env, std::vector<std::string>(1000, "."), TableCompression::snappy)->outline.empty());
}

TEST_CASE("the entries of a delta are ordered bytewise, and the last one of each key counts") {
  constexpr std::string_view kAlphabet("\0\1a\xff", 4);
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  znode::Delta delta;
  for (int count = GENERATE(0, 1, 50, 3000); count > 0; --count) {
    std::string key(random() % 20, 'a');
    for (auto rest = random() % 4; rest > 0; --rest) key += kAlphabet[random() % kAlphabet.size()];
    delta.add(key, std::nullopt);
  }
  std::map<std::string_view, const znode::Delta::Entry*> expected;
  for (const znode::Delta::Entry& entry : delta.entries) expected[entry.key] = &entry;
  const auto ordered = newest_entries_by_key(delta);
  REQUIRE(ordered.size() == expected.size());
  size_t index = 0;
  for (const auto& newest : expected) REQUIRE(ordered[index++] == newest.second);
}

}  // namespace
}  // namespace paddock::store
