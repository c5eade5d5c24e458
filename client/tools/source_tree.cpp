#include "client/tools/source_tree.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/shell/input/interrupt.h"
#include "client/shell/output/progress.h"
#include "client/shell/trees/subtree.h"
#include "protocol/base/paths.h"
#include "protocol/client/owner.h"
#include "protocol/jute/codec.h"

namespace paddock::client::tools {
namespace {

using shell::ExitCode;

class SourceReader {
 public:
  SourceReader(shell::Shell& shell, SourceTree& tree) : shell_(shell), tree_(tree) {}

  ExitCode run() {
    if (const ExitCode code = sync(); code != ExitCode::ok) return code;
    const auto traits = shell::probe_server(shell_.zk());
    if (!traits) return refuse(traits.err, "/");
    tree_.rule = traits.value.rule;
    has_keeper_nodes_ = traits.value.has_keeper_nodes;
    tree_.nodes.push_back({paths_.copy("/")});
    if (const ExitCode code = each_batch("nodes read", 0, &SourceReader::read); code != ExitCode::ok)
      return code;
    shell_.complain(fmt::format("Read {} nodes; checking that none has changed", tree_.nodes.size()));
    // A write during a check can hit a node that the check has passed. Sessions use zxids too, so a new zxid
    // is a reason to look again, but not to fail.
    for (int pass = 0; pass < kMaxChecks; ++pass) {
      if (const ExitCode code = sync(); code != ExitCode::ok) return code;
      const Zxid before = note_zxid();
      const ExitCode code = each_batch("nodes checked", tree_.nodes.size(), &SourceReader::check);
      if (code != ExitCode::ok || note_zxid() == before) return code;
    }
    shell_.complain("The source is still committing transactions. Compare it later with diff --versions");
    return ExitCode::ok;
  }

 private:
  static constexpr size_t kBatchNodes = 1000;
  static constexpr int kMaxChecks = 2;
  using Batch = std::vector<SourceNode*>;
  using AclAndStat = std::pair<std::vector<OwnedAcl>, Stat>;

  ExitCode changed(std::string_view path) {
    return shell_.fail(
        ExitCode::refused,
        fmt::format("The source has changed during the import, at {}. Stop all its clients, wait "
                    "until their sessions have expired, and run the import again",
                    path));
  }

  ExitCode refuse(ErrorCode err, std::string_view path) {
    if (shell::interrupt::requested()) return shell_.interrupted();
    if (err == ErrorCode::no_node) return changed(path);
    return shell_.refuse(
        err, path,
        err == ErrorCode::no_auth ? "the import needs READ and ADMIN on every node: use --digest" : "");
  }

  ExitCode sync() {
    const auto synced = shell_.zk().call<Nothing>(
        [](Client& client, Callback<Nothing> done) { client.sync("/", std::move(done)); });
    return synced ? ExitCode::ok : refuse(synced.err, "/");
  }

  Zxid note_zxid() {
    const auto seen = shell_.zk().call<Zxid>([](Client& client, const Callback<Zxid>& done) {
      done({ErrorCode::ok, client.session_handle().last_zxid});
    });
    tree_.last_zxid = std::max(tree_.last_zxid, seen.value);
    return seen.value;
  }

  // `step` may append nodes.
  ExitCode each_batch(std::string_view label, size_t total, ExitCode (SourceReader::*step)(const Batch&)) {
    shell::Progress progress(label, total);
    for (size_t next = 0; next < tree_.nodes.size();) {
      Batch batch;
      while (next < tree_.nodes.size() && batch.size() < kBatchNodes) batch.push_back(&tree_.nodes[next++]);
      if (const ExitCode code = (this->*step)(batch); code != ExitCode::ok) return code;
      progress.add(batch.size());
    }
    return ExitCode::ok;
  }

  // Sends one request for each node, and gives each response to `take`. The requests own their paths, because
  // they may outlive an interrupted command.
  template <class T, class Send>
  ExitCode request(const Batch& batch, Send send, ExitCode (SourceReader::*take)(SourceNode&, T&)) {
    std::vector<Bytes> paths;
    paths.reserve(batch.size());
    for (const SourceNode* node : batch) paths.push_back(node->path);
    auto responses = shell_.zk().call_each<T>(
        batch.size(), [paths = std::move(paths), send](Client& client, size_t i, Callback<T> done) {
          send(client, std::string(paths[i].view()), std::move(done));
        });
    for (size_t i = 0; i < batch.size(); ++i) {
      const ExitCode code = responses[i] ? (this->*take)(*batch[i], responses[i].value)
                                         : refuse(responses[i].err, batch[i]->path.view());
      if (code != ExitCode::ok) return code;
    }
    return ExitCode::ok;
  }

  ExitCode read(const Batch& batch) {
    const auto get = [](Client& zk, auto path, auto done) {
      zk.get(std::move(path), false, std::move(done));
    };
    const auto get_acl = [](Client& zk, auto path, auto done) {
      zk.get_acl(std::move(path), std::move(done));
    };
    const auto list = [](Client& zk, auto path, auto done) {
      zk.children(std::move(path), false, std::move(done));
    };
    if (const ExitCode code = request(batch, get, &SourceReader::take_data); code != ExitCode::ok)
      return code;
    Batch rest = batch;
    std::erase_if(rest, [](const SourceNode* node) { return node->is_ephemeral(); });
    if (const ExitCode code = request(rest, get_acl, &SourceReader::take_acl); code != ExitCode::ok)
      return code;
    std::erase_if(rest, [](const SourceNode* node) {
      return node->stat.num_children == 0 && node->path.view() != "/";
    });
    return request(rest, list, &SourceReader::take_children);
  }

  ExitCode take_data(SourceNode& node, NodeData& content) {
    const Stat& stat = content.stat;
    tree_.last_zxid = Zxid{std::max({tree_.last_zxid.value, stat.czxid, stat.mzxid, stat.pzxid})};
    // ZooKeeper's rule cannot produce an odd sum.
    if (!is_special_path(node.path.view()) && ((stat.cversion ^ stat.num_children) & 1) != 0)
      tree_.rule = shell::CounterRule::upper_bound;
    node.data = data_.copy(content.data);
    node.is_null = content.null;
    node.stat = stat;
    return ExitCode::ok;
  }

  ExitCode take_acl(SourceNode& node, AclAndStat& response) {
    const std::vector<OwnedAcl>& acl = response.first;
    if (acl.empty() || (acl.size() == 1 && acl.front() == OwnedAcl{})) return ExitCode::ok;
    jute::Vector<Acl> list = {};
    for (const OwnedAcl& entry : acl) {
      // Without ADMIN, ZooKeeper masks the hash. Nobody could authenticate to such a copy.
      if (entry.scheme == "digest" && entry.id.ends_with(":x"))
        return refuse(ErrorCode::no_auth, node.path.view());
      list.items.push_back({entry.perms, {entry.scheme, entry.id}});
    }
    node.acl = tree_.acls.try_emplace(jute::encoded(list), std::ssize(tree_.acls) + 1).first->second;
    return ExitCode::ok;
  }

  ExitCode take_children(SourceNode& parent, Children& children) {
    const std::string parent_path(parent.path.view());
    for (const std::string& name : children.names) {
      const std::string path = shell::join_path(parent_path, name);
      if (path == "/zookeeper/config" || (has_keeper_nodes_ && path == "/keeper")) continue;
      if (name.empty() || name.find('/') != std::string::npos || !is_valid_path(path)) {
        return shell_.fail(
            ExitCode::refused,
            fmt::format("The path {:?} is not valid in ZooKeeper. Rename or delete that node", path));
      }
      tree_.nodes.push_back({paths_.copy(path)});
    }
    return ExitCode::ok;
  }

  ExitCode check(const Batch& batch) {
    const auto exists = [](Client& zk, auto path, auto done) {
      zk.exists(std::move(path), false, std::move(done));
    };
    return request(batch, exists, &SourceReader::compare);
  }

  ExitCode compare(SourceNode& node, Stat& stat) {
    return stat == node.stat ? ExitCode::ok : changed(node.path.view());
  }

  shell::Shell& shell_;
  SourceTree& tree_;
  BytePacker paths_;
  BytePacker data_;
  bool has_keeper_nodes_ = false;
};

}  // namespace

Bytes BytePacker::copy(std::string_view bytes) {
  if (bytes.empty()) return {};
  if (bytes.size() > kBlockBytes / 16) return Bytes(std::string(bytes));
  if (!block_ || block_->size() + bytes.size() > kBlockBytes) {
    block_ = std::make_shared<std::string>();
    block_->reserve(kBlockBytes);
  }
  const size_t offset = block_->size();
  block_->append(bytes);
  return {std::shared_ptr<const char>(block_, block_->data() + offset), bytes.size()};
}

bool SourceNode::is_ephemeral() const {
  return stat.ephemeral_owner != 0 && stat.ephemeral_owner != kContainerOwner && stat.num_children == 0;
}

ExitCode read_source_tree(shell::Shell& shell, SourceTree& tree) {
  return SourceReader(shell, tree).run();
}

}  // namespace paddock::client::tools
