#include "server/etcd_entry/member_rule.h"

#include <catch2/catch.hpp>
#include <utility>

namespace paddock::etcd_entry {
namespace {

using File = MemberFindings::File;

// After a start of this release.
MemberFindings stamped() {
  return {File::ours, File::ours, {"a", 3}, {"a", 3}, {}, "a", true};
}

MemberFindings without_member(MemberFindings found) {
  found.database = found.wal = File::missing;
  found.member = {};
  return found;
}

TEST_CASE("only the removal of a member directory that this release created empties a member") {
  MemberFindings found = without_member(stamped());
  CHECK(member_action(found) == MemberAction::empty);
  CHECK(member_action({}) == MemberAction::keep);
  SECTION("after a rollback") {
    found.follows_earlier_release = true;
    CHECK(member_action(found) == MemberAction::keep);
  }
  SECTION("before the directory was completed") {
    found.created_id.clear();
    CHECK(member_action(found) == MemberAction::keep);
  }
  SECTION("after an offline restore") {
    found.store = {};
    CHECK(member_action(found) == MemberAction::forget_cluster);
    found.has_data = false;
    CHECK(member_action(found) == MemberAction::empty);
  }
}

TEST_CASE("a start that is interrupted at any step of the stamping keeps the data") {
  MemberFindings found{.has_data = true};
  found.store = {"a", 0};
  CHECK(member_action(found) == MemberAction::keep);
  found.database = File::ours;
  found.member = {"a", 1};
  CHECK(member_action(found) == MemberAction::keep);
  found.wal = File::ours;
  CHECK(member_action(found) == MemberAction::keep);
  found.store.serial = 1;
  CHECK(member_action(found) == MemberAction::keep);
  found.created_id = "a";
  found.member.serial = 2;
  CHECK(member_action(found) == MemberAction::keep);
}

TEST_CASE("a member directory brings back its own data, and no copy of it starts") {
  MemberFindings found = stamped();
  found.member.serial = 2;
  CHECK(member_action(found) == MemberAction::refuse_copy);
  found.member = {"b", 5};
  CHECK(member_action(found) == MemberAction::refuse_copy);
  found.aside = {"b", 5};
  CHECK(member_action(found) == MemberAction::bring_back);
  found.aside.serial = 6;
  CHECK(member_action(found) == MemberAction::refuse_copy);
  CHECK(member_action({File::ours, File::ours, {"a", 3}}) == MemberAction::refuse_copy);
}

TEST_CASE("a member directory does not undo the operator's quarantine or restore") {
  MemberFindings found = stamped();
  found.aside = std::exchange(found.store, {});
  CHECK(member_action(found) == MemberAction::keep);
}

TEST_CASE("etcd's files are read as such, but not if they are mixed with ours") {
  const auto action = [](File database, File wal) {
    MemberFindings found = stamped();
    found.database = database;
    found.wal = wal;
    return member_action(found);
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
