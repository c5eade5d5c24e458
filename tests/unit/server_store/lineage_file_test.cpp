#include "server/store/directory/lineage_file.h"

#include <catch2/catch.hpp>

#include "server/store/directory/epoch_file.h"
#include "tests/support/files/temporary_directory.h"

namespace paddock::store {
namespace {

struct Server {
  tests::TemporaryDirectory root;
  Env& env = posix_env();

  Server() { REQUIRE(write_epochs(env, root.path(), {}).ok()); }
  void note(uint32_t epoch, const std::string& lineage) {
    REQUIRE(note_lineage(env, root.path(), {{}, {epoch, epoch}, lineage}).ok());
  }
  void enter(uint32_t epoch, const std::string& lineage) {
    note(epoch, lineage);
    REQUIRE(write_epochs(env, root.path(), {epoch, epoch}).ok());
  }
  std::string lineage(uint32_t epoch) {
    const auto found = read_lineage(env, root.path(), epoch);
    REQUIRE(found.ok());
    return *found;
  }
};

}  // namespace

TEST_CASE("a lineage is known with the epoch that it was written for, whichever a crash leaves") {
  Server server;
  CHECK(server.lineage(0).empty());
  server.enter(3, "three");
  server.note(4, "four");  // and a crash: epoch 3 is still the current one
  CHECK(server.lineage(3) == "three");
  server.note(5, "five");
  CHECK(server.lineage(3) == "three");
  CHECK(server.lineage(4).empty());
  server.enter(5, "five again");
  CHECK(server.lineage(5) == "five again");
  server.enter(6, "");
  CHECK(server.lineage(6).empty());  // an earlier version of the server has entered it
}

TEST_CASE("a damaged lineage is not known") {
  Server server;
  server.enter(1, "one");
  auto file = server.env.open(server.root.path() + "/HISTORY", Env::Open::existing);
  REQUIRE(file.ok());
  REQUIRE((*file)->write_at(25, "x").ok());
  CHECK(server.lineage(1).empty());
}

}  // namespace paddock::store
