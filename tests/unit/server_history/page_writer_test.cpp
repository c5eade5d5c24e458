#include "server/history/page_writer.h"

#include <catch2/catch.hpp>

#include "protocol/base/random.h"
#include "tests/support/disks/faulty_env.h"
#include "tests/support/files/temporary_directory.h"

namespace paddock::history {
namespace {

constexpr const char* kPath = "/data/file";

std::string some_bytes(Random& random, size_t count) {
  std::string bytes(count, ' ');
  for (char& c : bytes) c = static_cast<char>('a' + random.below(26));
  return bytes;
}

void append(PageWriter& writer, std::string_view bytes) {
  bytes.copy(writer.room_for(bytes.size() + 100), bytes.size());
  writer.made(bytes.size());
}

// Zeros follow up to the end of the page. Beyond it there may be something of a write that failed.
void check_file(const std::string& content, const std::string& expected) {
  const size_t pages = (expected.size() + store::File::kPageBytes - 1) / store::File::kPageBytes;
  REQUIRE(content.size() >= pages * store::File::kPageBytes);
  CHECK(content.starts_with(expected));
  const auto rest = content.substr(expected.size(), pages * store::File::kPageBytes - expected.size());
  CHECK(rest == std::string(rest.size(), '\0'));
}

TEST_CASE("what is appended follows what was there, though some writes fail") {
  store::FaultyEnv env;
  Random random(GENERATE(range(1, 20)));
  REQUIRE(env.make_directories("/data").ok());
  auto file = *env.open(kPath, store::Env::Open::create);
  PageWriter writer;
  writer.begin();
  std::string expected;
  for (int i = 0; i < 30; ++i) {
    std::string group;
    for (uint64_t parts = 1 + random.below(3); parts > 0; --parts) {
      const std::string part =
          some_bytes(random, random.one_in(5) ? random.below(2 << 20) : random.below(9000));
      append(writer, part);
      group += part;
    }
    const bool fails = random.one_in(4);
    if (fails) env.fail_at(env.operations() + 1);
    const bool is_written = writer.write(*file).ok();
    CHECK(is_written != fails);
    if (is_written) expected += group;
  }
  append(writer, "the end");
  REQUIRE(writer.write(*file).ok());
  check_file(env.content(kPath), expected + "the end");
}

TEST_CASE("a real file takes it past the page cache, or, where that cannot be, as any other") {
  const tests::TemporaryDirectory directory;
  auto file = *store::posix_env().open(directory.at("pages"), store::Env::Open::create);
  Random random(1);
  PageWriter writer;
  writer.begin();
  std::string expected;
  for (const size_t bytes : {100, 5000, 1 << 20, 4096, 1}) {
    expected += some_bytes(random, bytes);
    append(writer, std::string_view(expected).substr(expected.size() - bytes));
    REQUIRE(writer.write(*file).ok());
  }
  check_file(*file->read_at(0, 4 << 20), expected);
}

}  // namespace
}  // namespace paddock::history
