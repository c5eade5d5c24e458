#include "server/store/directory/place_file.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "server/store/store_opening.h"
#include "tests/disks/faulty_env.h"
#include "tests/files/temporary_directory.h"

namespace paddock::store {
namespace {

std::string birth_of(const std::string& directory) {
  const auto file = posix_env().open(directory + "/PLACE", Env::Open::existing);
  REQUIRE(file.ok());
  return *(*file)->birth();
}

bool is_a_copy(const std::string& directory) {
  const auto copy = is_copy(posix_env(), directory);
  REQUIRE(copy.ok());
  return *copy;
}

// Made behind the original by the clock of the file system, which goes on every few milliseconds.
void copy_later(const std::string& from, const std::string& to) {
  std::filesystem::create_directories(std::filesystem::path(to).parent_path());
  do {
    std::filesystem::remove_all(to);
    std::filesystem::copy(from, to, std::filesystem::copy_options::recursive);
  } while (birth_of(from) == birth_of(to));
}

// As a member of an ensemble starts, or a server that stands alone.
bool starts_as_copy(const std::string& data_dir, bool ensemble) {
  StoreOptions options;
  options.data_dir = options.data_log_dir = data_dir;
  options.ensemble = ensemble;
  znode::State state({});
  const auto opened = open_store(posix_env(), options, state);
  REQUIRE(opened.ok());
  return opened->recovered.copied;
}

}  // namespace

TEST_CASE("a directory that was moved knows its place, one that was copied does not") {
  const tests::TemporaryDirectory root;
  const std::string original = root.path() + "/original", moved = root.path() + "/moved";
  std::filesystem::create_directory(original);
  CHECK_FALSE(is_a_copy(original));
  REQUIRE(note_place(posix_env(), original).ok());
  CHECK_FALSE(is_a_copy(original));
  std::filesystem::rename(original, moved);
  CHECK_FALSE(is_a_copy(moved));
  copy_later(moved, original);
  CHECK(is_a_copy(original));
  REQUIRE(note_place(posix_env(), original).ok());
  CHECK_FALSE(is_a_copy(original));
}

TEST_CASE("a copy is told from its original until its server has entered an epoch, or has stood alone") {
  const tests::TemporaryDirectory root;
  const std::string original = root.path() + "/original", copy = root.path() + "/copy";
  CHECK_FALSE(starts_as_copy(original, false));
  copy_later(original + "/paddock", copy + "/paddock");
  for (int start = 0; start < 2; ++start) {
    CHECK(starts_as_copy(copy, true));
    CHECK_FALSE(starts_as_copy(original, true));
  }
  CHECK_FALSE(starts_as_copy(copy, false));
  CHECK_FALSE(starts_as_copy(copy, true));
}

TEST_CASE("a crash while the place is noted makes no copy of an original") {
  for (uint64_t cut = 1; cut < 8; ++cut) {
    for (const Fate& fate : {Fate::keep_all(), Fate::lose_all(), Fate::torn(cut), Fate::torn(cut + 100)}) {
      FaultyEnv env;
      REQUIRE(env.make_directories("/data").ok());
      env.cut_power_at(env.operations() + cut);
      (void)note_place(env, "/data");
      const auto after = env.after_crash(fate);
      const auto copy = is_copy(*after, "/data");
      REQUIRE(copy.ok());
      CHECK_FALSE(*copy);
    }
  }
}

}  // namespace paddock::store
