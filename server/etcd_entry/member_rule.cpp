#include "server/etcd_entry/member_rule.h"

namespace paddock::etcd_entry {

MemberAction member_action(const MemberFindings& found) {
  if (found.database == MemberFile::ours) return MemberAction::keep;
  if (found.database == MemberFile::etcds)
    return found.wal == MemberFile::ours ? MemberAction::refuse_incomplete : MemberAction::read_etcd_files;
  if (found.wal == MemberFile::missing) return found.has_run ? MemberAction::empty : MemberAction::keep;
  return found.wal == MemberFile::etcds && !found.has_store ? MemberAction::read_etcd_files
                                                            : MemberAction::keep;
}

MemberAction earlier_member_action(const EarlierFindings& found) {
  using File = MemberFile;
  if (found.database != File::ours) {
    if (found.wal == File::ours) return MemberAction::refuse_incomplete;
    if (found.database == File::etcds || found.wal == File::etcds) return MemberAction::read_etcd_files;
    if (found.created_id.empty() || found.follows_earlier_release) return MemberAction::keep;
    const bool is_replaced = found.has_data && found.store.id != found.created_id;
    return is_replaced ? MemberAction::forget_cluster : MemberAction::empty;
  }
  const MemberStamp& member = found.member;
  const bool is_completed = member.id == found.created_id;
  // An interrupted start may not have written the WAL yet.
  if (found.wal == File::missing && is_completed) return MemberAction::refuse_incomplete;
  if (member.id == found.store.id)
    return member.serial < found.store.serial ? MemberAction::refuse_copy : MemberAction::keep;
  if (is_completed) return MemberAction::keep;
  const bool is_aside = member.id == found.aside.id && member.serial >= found.aside.serial;
  return is_aside ? MemberAction::bring_back : MemberAction::refuse_copy;
}

}  // namespace paddock::etcd_entry
