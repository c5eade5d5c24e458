// Rule "stale names".
#include "server/peer_identity/directory_table.h"

#include <catch2/catch.hpp>

namespace paddock::peer_identity {
namespace {

constexpr uint64_t kOldDirectory = 11;
constexpr uint64_t kNewDirectory = 12;

}  // namespace

TEST_CASE("Only the named successor inherits the table of directories, and only in the next epoch") {
  const int64_t successor = GENERATE(2, 3);
  const uint32_t epoch = GENERATE(6U, 7U);
  DirectoryTable table(ServerId{2}, 22);
  table.replace({{ServerId{1}, kOldDirectory}, {ServerId{3}, 33}});
  table.note_transfer(ServerId{successor}, 5);
  table.begin_leading();
  table.note_introduced(LinkId{1}, ServerId{1}, kNewDirectory);
  table.note_synchronizing(LinkId{1});
  table.note_established(epoch);
  CHECK(table.ids().contains(ServerId{3}) == (successor == 2 && epoch == 6));
  CHECK(table.ids().at(ServerId{1}) == kNewDirectory);
}

TEST_CASE("A replacement without a directory id changes the table too, but gets no copy of it") {
  DirectoryTable table(ServerId{2}, 22);
  table.replace({{ServerId{1}, kOldDirectory}});
  table.note_introduced(LinkId{3}, ServerId{3}, 33);
  CHECK(table.note_active(LinkId{3}));
  table.note_introduced(LinkId{1}, ServerId{1}, 0);
  CHECK(table.ids().at(ServerId{1}) == kOldDirectory);
  CHECK(table.note_synchronizing(LinkId{1}) == std::vector{LinkId{3}});
  CHECK(table.ids().at(ServerId{1}) == 0);
  CHECK_FALSE(table.note_active(LinkId{1}));
}

}  // namespace paddock::peer_identity
