#include "server/peer_identity/directory_table.h"

namespace paddock::peer_identity {

void DirectoryTable::begin_leading() {
  replace({{self_, directory_}});
}

// After a gap in the epochs, another leader may have synchronized a replacement.
void DirectoryTable::note_established(uint32_t epoch) {
  if (epoch == inherited_epoch_ + 1) {
    for (const auto& [server, directory] : inherited_) {
      if (!ids_.contains(server)) record(server, directory);
    }
  }
  inherited_.clear();
}

void DirectoryTable::note_introduced(LinkId link, ServerId server, uint64_t directory) {
  // An observer without an id has a negative one.
  if (server != self_ && server.value >= 0) learners_.try_emplace(link, Learner{server, directory});
}

std::vector<LinkId> DirectoryTable::note_synchronizing(LinkId link) {
  const auto found = learners_.find(link);
  if (found == learners_.end() || !record(found->second.server, found->second.directory)) return {};
  std::vector<LinkId> links;
  for (const auto& [each, learner] : learners_) {
    if (learner.has_copy) links.push_back(each);
  }
  return links;
}

bool DirectoryTable::note_active(LinkId link) {
  const auto found = learners_.find(link);
  if (found == learners_.end() || found->second.directory == 0) return false;
  found->second.has_copy = true;
  return true;
}

void DirectoryTable::replace(quorum::DirectoryIds ids) {
  learners_.clear();
  ids_ = std::move(ids);
  has_changed_ = true;
}

void DirectoryTable::note_transfer(ServerId successor, uint32_t epoch) {
  if (successor != self_) return;
  inherited_ = ids_;
  inherited_epoch_ = epoch;
}

bool DirectoryTable::record(ServerId server, uint64_t directory) {
  const auto known = ids_.find(server);
  if (known == ids_.end() ? ids_.size() >= quorum::kMaxDirectoryIds : known->second == directory)
    return false;
  ids_[server] = directory;
  has_changed_ = true;
  return true;
}

}  // namespace paddock::peer_identity
