// What DATA_DIR/member means for a start. etcd keeps everything there, so scripts delete, move and replace
// it. Paddock's data is beside it, and a stamp in member/snap/db ties the two together. Pure.
//
//   member holds           other findings                              action
//   no database, no WAL    this release did not create it              keep
//                          a tool has written other data since         forget_cluster
//                          otherwise                                   empty
//   etcd's files                                                       read_etcd_files
//   a part of our files                                                refuse_incomplete
//   our stamp              its data has a higher serial number         refuse_copy
//                          its data is current, or a tool replaced it  keep
//                          its data was set aside                      bring_back
//                          otherwise                                   refuse_copy
#pragma once

#include <cstdint>
#include <string>

namespace paddock::etcd_entry {

struct MemberStamp {
  std::string id{};    // random; empty if there is no stamp
  int64_t serial = 0;  // rises at each start and each clean stop, which outdates earlier copies
};

struct MemberFindings {
  enum class File : uint8_t { missing, ours, etcds };

  File database = File::missing;  // member/snap/db
  File wal = File::missing;       // member/wal/*.wal
  MemberStamp member{};           // in our database
  MemberStamp store{};            // in the current data
  MemberStamp aside{};            // in data that was set aside with the id of `member`
  std::string created_id{};       // of the last `member` that was completed in this directory
  bool has_data = false;
  bool follows_earlier_release = false;  // the last start was by a release that ignores `member`
};

enum class MemberAction : uint8_t {
  keep,
  empty,           // set the data and the cluster's configuration aside
  forget_cluster,  // set only the configuration aside
  bring_back,      // exchange the current data for that of `aside`
  read_etcd_files,
  refuse_incomplete,
  refuse_copy,
};

MemberAction member_action(const MemberFindings& found);

}  // namespace paddock::etcd_entry
