#include "server/store/directory/place_file.h"
#include "server/store/directory/directory_id_file.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "server/store/directory/quarantine.h"
#include "server/store/store_opening.h"
#include "tests/support/disks/faulty_env.h"
#include "tests/support/files/temporary_directory.h"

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

// Some file systems, such as those of FUSE, report none.
bool has_birth_times(const tests::TemporaryDirectory& root) {
  root.write("PLACE", "");
  if (!birth_of(root.path()).empty()) return true;
  WARN("skipped: the file system of TMPDIR has no birth times");
  return false;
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
  if (!has_birth_times(root)) return;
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
  if (!has_birth_times(root)) return;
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

TEST_CASE("a copy from a file system without birth times is recognized on one that has them") {
  FaultyEnv env;
  REQUIRE(env.make_directories("/data").ok());
  env.hide_births(true);
  REQUIRE(note_place(env, "/data").ok());
  CHECK_FALSE(*is_copy(env, "/data"));
  env.hide_births(false);
  CHECK(*is_copy(env, "/data"));
}

TEST_CASE("a directory keeps its id when it moves, and gets a new one as a copy or after a quarantine") {
  const tests::TemporaryDirectory root;
  if (!has_birth_times(root)) return;
  const std::string first = root.path() + "/first", moved = root.path() + "/moved";
  const auto id_after_start = [](const std::string& data_dir, uint64_t unused, bool ensemble = true) {
    starts_as_copy(data_dir, ensemble);
    return *load_directory_id(posix_env(), data_dir + "/paddock", unused);
  };
  CHECK(id_after_start(first, 1) == 1);
  std::filesystem::rename(first, moved);
  CHECK(id_after_start(moved, 2) == 1);
  for (const bool ensemble : {true, false}) {
    copy_later(moved + "/paddock", first + "/paddock");
    CHECK(id_after_start(first, 3, ensemble) == 3);
  }
  REQUIRE(quarantine_store(posix_env(), DataDirs{moved}.store(), "corrupt").ok());
  CHECK(id_after_start(moved, 4) == 4);
  std::filesystem::resize_file(moved + "/paddock/DIRECTORY_ID", 20);
  CHECK(id_after_start(moved, 5) == 5);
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
