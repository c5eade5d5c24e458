#include "server/etcd_entry/member_rule.h"

#include <catch2/catch.hpp>
#include <utility>

namespace paddock::etcd_entry {
namespace {

using File = MemberFile;

TEST_CASE("only the removal of both the database and the WAL empties a member that has run") {
  CHECK(member_action({File::missing, File::missing, true, true}) == MemberAction::empty);
  CHECK(member_action({File::missing, File::missing, true, false}) == MemberAction::keep);
  CHECK(member_action({File::ours, File::missing, true, true}) == MemberAction::keep);
  CHECK(member_action({File::missing, File::ours, true, true}) == MemberAction::keep);
  CHECK(member_action({File::missing, File::etcds, true, true}) == MemberAction::keep);
  CHECK(member_action({}) == MemberAction::keep);
}

TEST_CASE("a database of etcd is a restore, unless it lies beside the placeholder") {
  CHECK(member_action({File::etcds, File::etcds, true, true}) == MemberAction::read_etcd_files);
  CHECK(member_action({File::etcds, File::missing}) == MemberAction::read_etcd_files);
  CHECK(member_action({File::missing, File::etcds}) == MemberAction::read_etcd_files);
  CHECK(member_action({File::etcds, File::ours, true, true}) == MemberAction::refuse_incomplete);
}

// --- The rule of the earlier layout

// After a start of release 0.3.0.
EarlierFindings stamped() {
  return {File::ours, File::ours, {"a", 3}, {"a", 3}, {}, "a", true};
}

EarlierFindings without_member(EarlierFindings found) {
  found.database = found.wal = File::missing;
  found.member = {};
  return found;
}

TEST_CASE("only the removal of a member directory that release 0.3.0 created empties a member") {
  EarlierFindings found = without_member(stamped());
  CHECK(earlier_member_action(found) == MemberAction::empty);
  CHECK(earlier_member_action({}) == MemberAction::keep);
  SECTION("after a rollback") {
    found.follows_earlier_release = true;
    CHECK(earlier_member_action(found) == MemberAction::keep);
  }
  SECTION("before the directory was completed") {
    found.created_id.clear();
    CHECK(earlier_member_action(found) == MemberAction::keep);
  }
  SECTION("after an offline restore") {
    found.store = {};
    CHECK(earlier_member_action(found) == MemberAction::forget_cluster);
    found.has_data = false;
    CHECK(earlier_member_action(found) == MemberAction::empty);
  }
}

TEST_CASE("a start that is interrupted at any step of the stamping keeps the data") {
  EarlierFindings found{.has_data = true};
  found.store = {"a", 0};
  CHECK(earlier_member_action(found) == MemberAction::keep);
  found.database = File::ours;
  found.member = {"a", 1};
  CHECK(earlier_member_action(found) == MemberAction::keep);
  found.wal = File::ours;
  CHECK(earlier_member_action(found) == MemberAction::keep);
  found.store.serial = 1;
  CHECK(earlier_member_action(found) == MemberAction::keep);
  found.created_id = "a";
  found.member.serial = 2;
  CHECK(earlier_member_action(found) == MemberAction::keep);
}

TEST_CASE("a member directory brings back its own data, and no copy of it starts") {
  EarlierFindings found = stamped();
  found.member.serial = 2;
  CHECK(earlier_member_action(found) == MemberAction::refuse_copy);
  found.member = {"b", 5};
  CHECK(earlier_member_action(found) == MemberAction::refuse_copy);
  found.aside = {"b", 5};
  CHECK(earlier_member_action(found) == MemberAction::bring_back);
  found.aside.serial = 6;
  CHECK(earlier_member_action(found) == MemberAction::refuse_copy);
  CHECK(earlier_member_action({File::ours, File::ours, {"a", 3}}) == MemberAction::refuse_copy);
}

TEST_CASE("a member directory does not undo the operator's quarantine or restore") {
  EarlierFindings found = stamped();
  found.aside = std::exchange(found.store, {});
  CHECK(earlier_member_action(found) == MemberAction::keep);
}

TEST_CASE("etcd's files are read as such, but not if they are mixed with ours") {
  const auto action = [](File database, File wal) {
    EarlierFindings found = stamped();
    found.database = database;
    found.wal = wal;
    return earlier_member_action(found);
  };
  CHECK(action(File::etcds, File::etcds) == MemberAction::read_etcd_files);
  CHECK(action(File::etcds, File::missing) == MemberAction::read_etcd_files);
  CHECK(action(File::missing, File::etcds) == MemberAction::read_etcd_files);
  CHECK(action(File::ours, File::etcds) == MemberAction::keep);  // a converted restore
  CHECK(action(File::etcds, File::ours) == MemberAction::refuse_incomplete);
  CHECK(action(File::missing, File::ours) == MemberAction::refuse_incomplete);
  CHECK(action(File::ours, File::missing) == MemberAction::refuse_incomplete);
}

}  // namespace
}  // namespace paddock::etcd_entry
