#include "server/etcd_entry/start/etcd_quarantine.h"

#include <fmt/format.h>

#include <filesystem>

#include "protocol/config/durable_files.h"
#include "protocol/config/owned_files.h"
#include "server/etcd_entry/start/etcd_files.h"
#include "server/etcd_entry/start/etcd_stamps.h"

namespace paddock {
namespace {

using etcd_entry::entry_files;
using etcd_entry::EntryFiles;
using etcd_entry::MemberLayout;
using store::DataDirs;

Status move_configuration(const std::string& server_dir, const std::string& name) {
  const std::string kept = server_dir + "/" + name;
  Status done = make_private_directory(kept);
  if (done) done = remove_durably(store::kInitializeFile.in(server_dir));
  if (done) done = rename_if_there(etcd_entry::myid_in(server_dir), etcd_entry::myid_in(kept));
  if (!done) return done;
  return rename_if_there(entry_files(server_dir).directory, kept + "/" + etcd_entry::kQuarantinedEntryName);
}

Status move_store(const DataDirs& place, const std::string& name) {
  Status done = ok_status();
  if (place.has_log_dir() && is_pair(place))
    done = rename_if_there(place.store().log, place.log_dir + "/" + name);
  if (done) done = rename_if_there(place.store().data, place.data_dir + "/" + name);
  return done ? move_configuration(place.data_dir, name) : done;
}

Status finish_return(const MemberLayout& layout, const DataDirs& place) {
  const std::string store = place.store().data;
  const EntryFiles returned{store + "/" + etcd_entry::kQuarantinedEntryName};
  const std::string entry = entry_files(place.data_dir).directory;
  if (!is_present(returned.directory)) return ok_status();
  Status done = ok_status();
  const std::string name = first_word_in(returned.move_note());
  if (!name.empty() && place.has_log_dir() && !is_present(place.store().log))
    done = rename_if_there(place.log_dir + "/" + name, place.store().log);
  if (done) done = remove_durably(returned.move_note());
  if (done && is_present(entry)) done = quarantine_configuration(layout, place);
  if (done) done = rename_if_there(etcd_entry::myid_in(store), etcd_entry::myid_in(place.data_dir));
  if (done) done = remove_durably(returned.member_id());
  // In the earlier layout, the data now belongs to the `member` that is in place.
  const std::string id = stamp_in(layout.database()).id;
  if (done && place.data_dir == layout.data_dir && !id.empty())
    done = durable_files::replace(returned.member_id(), id + "\n");
  return done ? rename_if_there(returned.directory, entry) : done;
}

}  // namespace

std::string unused_quarantine_name(const MemberLayout& layout, const std::string& log_dir) {
  for (int number = 1;; ++number) {
    std::string name = fmt::format("{}{}", store::kAsidePrefix, number);
    const auto is_in = [&](const std::string& directory) {
      return !directory.empty() && is_present(fmt::format("{}/{}", directory, name));
    };
    if (!is_in(layout.data_dir) && !is_in(layout.member()) && !is_in(log_dir)) return name;
  }
}

Result<std::string> quarantine_member(const MemberLayout& layout, const DataDirs& place) {
  const EntryFiles entry = entry_files(place.data_dir);
  if (!is_present(place.store().data) && !is_present(entry.config())) {
    owned_files::remove_tree(entry.directory);  // it holds only notes
    return std::string();
  }
  const std::string name = unused_quarantine_name(layout, place.log_dir);
  Status done = make_private_directory(entry.directory);
  if (done) done = durable_files::replace(entry.move_note(), name + "\n");
  if (done) done = move_store(place, name);
  if (!done) return done.fault();
  return place.data_dir + "/" + name;
}

Status quarantine_configuration(const MemberLayout& layout, const DataDirs& place) {
  return move_configuration(place.data_dir, unused_quarantine_name(layout, place.log_dir));
}

Status finish_quarantine(const MemberLayout& layout, const DataDirs& place,
                         std::vector<std::string>& notices) {
  if (const std::string name = first_word_in(entry_files(place.data_dir).move_note()); !name.empty()) {
    if (Status moved = move_store(place, name); !moved) return moved;
    notices.push_back(fmt::format("the previous data is kept in {}/{}", place.data_dir, name));
  }
  return finish_return(layout, place);
}

}  // namespace paddock
