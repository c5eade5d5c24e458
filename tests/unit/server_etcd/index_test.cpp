// The index with enough keys for a tree of three levels, and the stored format.
#include "server/etcd/index.h"

#include <fmt/format.h>

#include <catch2/catch.hpp>
#include <map>
#include <set>

#include "protocol/base/random.h"
#include "protocol/etcd/codec.h"
#include "server/etcd/request.h"

namespace paddock::etcd {
namespace {

// An index with the log nodes that it points into.
struct IndexedLog {
  Index index;
  std::map<Position, std::string> nodes;
  int64_t revision = 1;

  void add(std::string data) {
    const Position position = position_of(++revision);
    const auto& node = nodes[position] = std::move(data);
    if (!index.add(position, node)) FAIL("a change is refused");
  }
  void put(std::string_view key, int64_t lease = 0) {
    add(encode(KeyValue{key, 1, revision + 1, 1, "v", lease}));
  }

  void sweep(int64_t compact_revision) {
    while (index.sweep_state(compact_revision) != Index::SweepState::done) {
      Budget budget(1000);
      index.trim(compact_revision, budget);
      std::vector<Position> garbage;
      index.collect_garbage(compact_revision, [&](Position node, const Version*) {
        garbage.push_back(node);
        return garbage.size() < 300;
      });
      for (const Position node : garbage) {
        if (!index.remove(node, nodes.at(node))) FAIL("a removal is refused");
        nodes.erase(node);
      }
    }
  }

  int64_t count(const KeyRange& range, int64_t at_revision, Budget budget = Budget::unlimited()) const {
    int64_t count = 0;
    return index.keys().count(range, end_of(at_revision), budget, count) ? -1 : count;
  }

  std::vector<std::string> keys(const KeyRange& range, int64_t at_revision) const {
    std::vector<std::string> found;
    index.for_each(range, end_of(at_revision), [&](const Version& version) {
      found.emplace_back(version.key());
      return true;
    });
    return found;
  }
};

}  // namespace

TEST_CASE("the index lists and counts old revisions while its tree grows and shrinks") {
  Random random(GENERATE(as<uint64_t>{}, 1, 2));
  const auto any_key = [&] { return fmt::format("{:05}", random.below(20'000)); };
  IndexedLog log;
  std::set<std::string> live;
  for (int round = 0; round < 6; ++round) {
    const std::set<std::string> before = live;
    const int64_t old_revision = log.revision;
    for (int i = 0; i < (round < 3 ? 3000 : 100); ++i) log.put(*live.insert(any_key()).first);
    for (int i = 0; i < 3; ++i) {
      const std::string first = any_key();
      const std::string end = round < 3 ? first + "~" : std::max(first, any_key());
      log.add(encode_tombstone({{first, end}}));
      live.erase(live.lower_bound(first), live.lower_bound(end));
    }
    log.sweep(old_revision);
    for (int i = 0; i < 10; ++i) {
      const std::string first = i == 0 ? "0" : any_key();
      const std::string end = i == 0 ? "3" : std::max(first, any_key());
      const std::set<std::string>& keys = i % 2 == 0 ? live : before;
      const int64_t revision = i % 2 == 0 ? log.revision : old_revision;
      const std::vector<std::string> expected(keys.lower_bound(first), keys.lower_bound(end));
      CHECK((log.keys({first, end}, revision) == expected));
      CHECK(log.count({first, end}, revision) == static_cast<int64_t>(expected.size()));
    }
  }
  log.add(encode_tombstone({{kZeroByte, kZeroByte}}));
  log.put("last");
  log.sweep(log.revision);
  CHECK(log.nodes.size() == 1);
  CHECK(log.keys({kZeroByte, kZeroByte}, log.revision) == std::vector<std::string>{"last"});
}

TEST_CASE("counting the rest of a list visits only the keys near its bounds and near later creations") {
  IndexedLog log;
  for (int i = 0; i < 10'000; ++i) log.put(fmt::format("{:05}", i));
  const int64_t listed = log.revision;
  for (int i = 0; i < 10'000; i += 10) log.put(fmt::format("{:05}", i));
  log.put("05000+");
  CHECK(log.count({"00500", "09500"}, listed, Budget(200)) == 9000);
}

TEST_CASE("keys are ordered as unsigned bytes, whatever prefixes they share") {
  Random random(1);
  IndexedLog log;
  std::set<std::string> live;
  const auto any_key = [&] {
    std::string key(random.one_in(2) ? 300 : 1, 'p');
    for (uint64_t left = random.below(8); left > 0; --left) key.push_back("\0a\xff"[random.below(3)]);
    return key;
  };
  for (int i = 0; i < 3000; ++i) {
    const std::string key = any_key();
    if ((log.index.get(key, kNever) != nullptr) != live.contains(key)) FAIL("a search is wrong");
    log.put(*live.insert(key).first);
  }
  CHECK(
      (log.keys({kZeroByte, kZeroByte}, log.revision) == std::vector<std::string>(live.begin(), live.end())));
}

TEST_CASE("ascending keys are found in a tree of three levels, before and after most of it is removed") {
  constexpr int kKeys = 6000;
  const auto name_of = [](int number) {
    return fmt::format("/registry/pods/namespace-{}/{:04}", number / 1000, number);
  };
  IndexedLog log;
  const auto count_found = [&](std::string_view suffix) {
    int found = 0;
    for (int i = 0; i < kKeys; ++i)
      found += log.index.get(name_of(i).append(suffix), kNever) != nullptr ? 1 : 0;
    return found;
  };
  for (int i = 0; i < kKeys; ++i) log.put(name_of(i));
  CHECK(count_found("") == kKeys);
  CHECK(count_found(kZeroByte) == 0);
  log.add(encode_tombstone({{name_of(100), name_of(kKeys - 100)}}));
  log.put("/a");
  log.put("/z");
  log.sweep(log.revision);
  CHECK(count_found("") == 200);
  for (int i = kKeys - 1; i >= 0; --i) log.put(name_of(i));
  CHECK(count_found("") == kKeys);
  CHECK(log.count({kZeroByte, kZeroByte}, log.revision) == kKeys + 2);
}

TEST_CASE("a revocation deletes the keys of its lease in order, however many they are") {
  const int count = GENERATE(30, 3000);
  IndexedLog log;
  for (int i = 0; i < 1000; ++i) log.put(fmt::format("other{}", i));
  log.put("0002+", 7);
  log.add(encode_tombstone({{"0002+"}}));
  std::vector<std::string> leased;
  for (int i = count; i > 0; --i) log.put(fmt::format("{:04}", i), i % 2 == 0 ? 7 : 8);
  for (int i = 2; i <= count; i += 2) leased.push_back(fmt::format("{:04}", i));
  log.add(encode_tombstone({.lease = 7}));
  std::vector<std::string> deleted;
  for (const Key* key : log.index.log().back().deletion->keys) deleted.emplace_back(key->name());
  CHECK((deleted == leased));
  CHECK(log.count({"0", "9"}, log.revision) == count / 2);
}

TEST_CASE("planned changes are invisible to reads, and can be taken back") {
  IndexedLog log;
  log.put("a", 7);
  log.put("b", 7);
  Index& index = log.index;
  const int64_t size = index.size_bytes(0);
  index.plan_put(position_of(4), {"a", 2, 4, 2, "w"}, index.keys().find("a"));
  index.plan_put(position_of(4, 1), {"c", 4, 4, 1, "w", 7}, nullptr);
  index.plan_deletion(position_of(5), {.lease = 7});
  CHECK(log.keys({"a", "z"}, 5) == std::vector<std::string>{"a"});
  CHECK(log.keys({"a", "z"}, 3) == std::vector<std::string>{"a", "b"});
  CHECK(index.keys_of_lease(7, end_of(3)).size() == 2);
  CHECK_FALSE(index.has_keys(7));

  index.roll_back(0);
  CHECK(log.count({"a", "z"}, 9) == 2);
  CHECK(index.get("a", end_of(9))->decoded().value == "v");
  CHECK(index.keys_of_lease(7, end_of(9)).size() == 2);
  CHECK(index.size_bytes(0) == size);
}

TEST_CASE("a deletion that was taken back leaves counts as cheap as they were") {
  IndexedLog log;
  for (int i = 0; i < 10'000; ++i) log.put(fmt::format("{:05}", i));
  log.index.plan_deletion(position_of(log.revision + 1), {{"00000"}});
  log.index.plan_deletion(position_of(log.revision + 1, 1), {{kZeroByte, kZeroByte}});
  log.index.roll_back(0);
  CHECK(log.count({"00500", "09500"}, log.revision, Budget(200)) == 9000);
}

TEST_CASE("the index refuses removals that would revive a key") {
  IndexedLog log;
  log.put("a");
  log.put("a");
  log.add(encode_tombstone({{"a"}}));
  CHECK_FALSE(log.index.remove(position_of(3), log.nodes.at(position_of(3))));
  CHECK_FALSE(log.index.remove(position_of(4), log.nodes.at(position_of(4))));
}

TEST_CASE("the stored format does not change") {
  using namespace std::string_literals;
  const Paths paths(3);
  CHECK(paths.change(position_of(0x12345, 17)) == "/paddock-etcd/3/log/12/12345.11");
  CHECK(paths.lease(-2) == "/paddock-etcd/3/leases/fffffffffffffffe");
  CHECK(encode_header({1, 2, 3, 4, 5, 6, {Alarm{{7, AlarmType::no_space}}}, {{8, "u"}}}) ==
        "\x08\x01\x10\x02\x18\x03\x20\x04\x28\x05\x30\x06\x3a\x04\x08\x07\x10\x01\x42\x05\x08\x08\x22\x01u");
  CHECK(encode_header({.alarms = {Alarm{{7, AlarmType::no_space}, AlarmCause::memory}}})
            .ends_with("\x3a\x06\x08\x07\x10\x01\x78\x02"));
  CHECK(encode_tombstone({{"k", "l"}}) == "\x12\x01k\x1a\x01l");
  CHECK(encode_tombstone({.lease = 9}) == "\x20\x09");
  CHECK(encode_lease({60, 61}) == "\x08\x3c\x10\x3d");
  CHECK(encode_proposal(Operation::txn, {"u", 2, 1}, "x") == "\3\1\2\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0ux"s);
}

TEST_CASE("malformed names and records are rejected") {
  for (const char* name : {"", "1", "1.", ".1", "0.0", "01.0", "A.0", "1.10000", "7fffffffffff.0", "1.0.0"}) {
    CHECK_FALSE(parse_change(name));
  }
  CHECK_FALSE(parse_lease("0"));
  CHECK_FALSE(decode_header(""));
  CHECK_FALSE(decode_header(encode_header({.layout_version = 2})));
  CHECK_FALSE(decode_header(encode_header({.compact_revision = -1})));
  CHECK_FALSE(decode_put(encode(KeyValue{.value = "no key"})));
  CHECK_FALSE(decode_put(encode(KeyValue{"first"}) + encode(KeyValue{"second"})));
  CHECK_FALSE(decode_tombstone("\x12\x05k"));
  CHECK_FALSE(decode_lease(encode_lease({0, 0})));
  CHECK_FALSE(decode_proposal(encode_proposal(Operation::put, {"user"}, "").substr(0, 20)));
}

}  // namespace paddock::etcd
