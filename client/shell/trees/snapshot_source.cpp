#include "client/shell/trees/snapshot_source.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <unordered_map>
#include <vector>

#include "client/shell/backups/stored_tree.h"
#include "client/shell/input/file_bytes.h"
#include "client/shell/input/interrupt.h"
#include "client/shell/trees/subtree.h"
#include "client/wire.h"

namespace paddock::client::shell {
namespace {

class SnapshotNodes : public quorum::SnapshotVisitor {
 public:
  SnapshotNodes(const TakeNode& take, bool with_acls) : take_(take), with_acls_(with_acls) {}

  Status session(const quorum::SessionTimeout& /*session*/) override { return ok_status(); }

  Status acl(const quorum::SnapshotAcl& acl) override {
    acls_[acl.id] = wire::from_records(acl.acl);
    return ok_status();
  }

  Status node(const quorum::SnapshotNode& node) override {
    Stat stat;
    stat.ephemeral_owner = node.stat.ephemeral_owner;
    if (code_ != ExitCode::ok || !is_part_of_tree("/", node.path.view(), stat)) return ok_status();
    // The stored cversion counts only creations, so it is the sequence counter.
    code_ = take_({node.path.str(), node.data.str(), node.data.is_null(),
                   with_acls_ ? acls_[node.acl_id] : std::vector<OwnedAcl>(),
                   NodeVersions{node.stat.version, node.stat.aversion, node.stat.cversion}});
    return ok_status();
  }

  ExitCode code() const { return code_; }

 private:
  const TakeNode& take_;
  const bool with_acls_;
  std::unordered_map<int64_t, std::vector<OwnedAcl>> acls_{{kOpenAclId, {world_acl()}}};
  ExitCode code_ = ExitCode::ok;
};

}  // namespace

ExitCode SnapshotSource::read(const TakeNode& take) {
  const auto input = open_input(file_);
  if (!input) return shell_.fail(ExitCode::refused, input.fault().message);
  const auto fail = [this](std::string_view why) {
    return shell_.fail(ExitCode::refused, fmt::format("{}: {}", file_, why));
  };
  SnapshotNodes nodes(take, with_acls_);
  StoredTree file(nodes);
  std::string piece(size_t{1} << 20, '\0');
  for (size_t size = piece.size(); size == piece.size();) {
    if (interrupt::requested()) return shell_.interrupted();
    size = std::fread(piece.data(), 1, piece.size(), input->get());
    if (std::ferror(input->get()) != 0) return fail(std::strerror(errno));
    if (const Status added = file.add({piece.data(), size}); !added.ok()) return fail(added.fault().message);
    if (nodes.code() != ExitCode::ok) return nodes.code();
  }
  const Status complete = file.finish();
  return complete.ok() ? ExitCode::ok : fail(complete.fault().message);
}

}  // namespace paddock::client::shell
