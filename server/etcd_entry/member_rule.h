// Decides how a member starts, from the files in DATA_DIR/member (member_layout.h). Pure.
//
// Scripts for etcd delete or replace `member` as a whole, or only its directories snap and wal:
//
//   snap/db    wal                       action
//   our stamp  any                       keep
//   etcd's     our placeholder           refuse_incomplete
//   etcd's     other                     read_etcd_files
//   missing    missing                   empty if the store has run there, otherwise keep
//   missing    etcd's, without a store   read_etcd_files
//   missing    other                     keep
#pragma once

#include <cstdint>
#include <string>

namespace paddock::etcd_entry {

enum class MemberFile : uint8_t { missing, ours, etcds };

struct MemberFindings {
  MemberFile database = MemberFile::missing;
  MemberFile wal = MemberFile::missing;
  bool has_store = false;
  bool has_run = false;  // the entry point has started a server with this store, in this directory
};

enum class MemberAction : uint8_t {
  keep,
  empty,  // quarantine the data and the cluster's configuration
  read_etcd_files,
  refuse_incomplete,
  // Only in the earlier layout:
  forget_cluster,  // quarantine only the configuration
  bring_back,      // exchange the current data for that of `aside`
  refuse_copy,
};

MemberAction member_action(const MemberFindings& found);

// --- The rule of release 0.3.0, which applies once more before its data moves into `member`
//
// Its data is beside `member`, and a stamp in snap/db ties the two together:
//
//   member holds           other findings                              action
//   no database, no WAL    release 0.3.0 did not create it             keep
//                          a tool has written other data since         forget_cluster
//                          otherwise                                   empty
//   etcd's files                                                       read_etcd_files
//   a part of our files                                                refuse_incomplete
//   our stamp              its data has a higher serial number         refuse_copy
//                          its data is current, or a tool replaced it  keep
//                          its data was quarantined                    bring_back
//                          otherwise                                   refuse_copy

struct MemberStamp {
  std::string id{};    // empty if there is no stamp
  int64_t serial = 0;  // release 0.3.0 raises it at each start and each clean stop
};

struct EarlierFindings {
  MemberFile database = MemberFile::missing;
  MemberFile wal = MemberFile::missing;
  MemberStamp member{};      // in our database
  MemberStamp store{};       // in the current data
  MemberStamp aside{};       // in quarantined data with the id of `member`
  std::string created_id{};  // of the last `member` that was completed in this directory
  bool has_data = false;
  bool follows_earlier_release = false;  // the last start was by a release that ignores `member`
};

MemberAction earlier_member_action(const EarlierFindings& found);

}  // namespace paddock::etcd_entry
