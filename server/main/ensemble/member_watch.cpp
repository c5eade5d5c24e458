#include "server/main/ensemble/member_watch.h"

#include <filesystem>

#include "protocol/base/host_port.h"
#include "protocol/config/durable_files.h"
#include "server/etcd_entry/member_layout.h"
#include "server/logging/logger.h"

namespace paddock {

MemberWatch::MemberWatch(const PortMembers& port, Peers& peers, const std::string& data_dir)
    : port_(port), peers_(peers), marker_(etcd_entry::entry_files(data_dir).removed()) {
  peers_.set_directory_source([this] { return zab::encode_directory(refresh()); });
}

zab::MemberDirectory MemberWatch::refresh() {
  zab::MemberDirectory directory = port_.directory();
  is_alone_ =
      directory.committed.members.size() == 1 && directory.joining.members.empty() && directory.is_leader;
  if (directory.joining == joining_) return directory;
  for (const auto& [id, member] : directory.joining.members) {
    if (joining_.members.contains(id)) continue;
    const std::string address = join_host_port(member.quorum.front().host, member.quorum.front().port);
    logging::info("etcd_member_joining", {{"server", id.value}, {"address", logging::word(address)}});
  }
  joining_ = directory.joining;
  peers_.set_joining(joining_);
  return directory;
}

bool MemberWatch::tick() {
  refresh();
  if (is_removed_ || !port_.is_removed()) return false;
  is_removed_ = true;
  logging::warn("etcd_member_removed",
                {{"remark", "the member has been permanently removed from the cluster"}});
  // Without the marker, the next start synchronizes once more and then stops here again.
  std::error_code absent;
  if (!std::filesystem::exists(std::filesystem::path(marker_).parent_path(), absent)) return true;
  if (const Status written = durable_files::replace(marker_, ""); !written)
    logging::error("configuration_not_written", {{"reason", written.fault().message}});
  return true;
}

}  // namespace paddock
