#include "protocol/config/durable_files.h"

#include <sys/stat.h>

#include <catch2/catch.hpp>
#include <cerrno>
#include <filesystem>

#include "tests/support/files/temporary_directory.h"

namespace paddock::durable_files {

TEST_CASE("a replacement overwrites the longer leftover of an earlier attempt") {
  const tests::TemporaryDirectory directory;
  const std::string path = directory.write("file", "old");
  directory.write("file.tmp", "left by a crash");
  REQUIRE(replace(path, "new").ok());
  CHECK(tests::content_of(path) == "new");
  CHECK_FALSE(std::filesystem::exists(path + ".tmp"));
}

TEST_CASE("a failed replacement keeps the old content, names its step, and sets errno") {
  const tests::TemporaryDirectory directory;
  const std::string path = directory.write("file", "old");
  std::filesystem::create_directory(path + ".tmp");
  const Status failed = replace(path, "new");
  const int error = errno;
  REQUIRE_FALSE(failed.ok());
  CHECK(error == EISDIR);
  CHECK(failed.fault().message == "cannot create " + path + ".tmp: Is a directory");
  CHECK(commit(directory.at("missing"), path).fault().message ==
        "cannot replace " + path + ": No such file or directory");
  CHECK(tests::content_of(path) == "old");
}

TEST_CASE("a staged file has its mode and is prepared before it gets any content") {
  const tests::TemporaryDirectory directory;
  const std::string path = directory.at("secret");
  const auto refuse = [] {
    errno = EPERM;
    return false;
  };
  CHECK(stage(path, "key", {.mode = 0600, .prepare = refuse}).fault().message ==
        "cannot write " + path + ": Operation not permitted");
  struct stat about {};
  REQUIRE(::stat(path.c_str(), &about) == 0);
  CHECK((about.st_mode & ACCESSPERMS) == 0600);
  CHECK(about.st_size == 0);
  CHECK_FALSE(stage(path, "key", {.flags = O_EXCL}).ok());
}

}  // namespace paddock::durable_files
