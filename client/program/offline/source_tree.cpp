#include "client/program/offline/source_tree.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/program/shell/trees/subtree.h"
#include "protocol/base/paths.h"

namespace paddock::client::tools {
namespace {

constexpr int kMaxImportChecks = 2;

class ImportReader {
 public:
  ImportReader(shell::Shell& shell, SourceTree& source)
      : shell_(shell), session_(shell.zk()), source_(source) {}

  // no_node stands for any change of the source.
  tree::Error run() {
    if (tree::Error error = tree::sync(session_)) return error;
    const auto traits = shell::probe_server(shell_.zk());
    if (!traits) return tree::Failure{traits.err, "/"};
    source_.rule = traits.value.rule;
    has_keeper_nodes_ = traits.value.has_keeper_nodes;
    if (tree::Error error = read()) return error;
    shell_.complain(fmt::format("Read {} nodes; checking that none has changed", source_.nodes.size()));
    // A write during a check can hit a node that the check has passed. Sessions use zxids too, so a new zxid
    // is a reason to look again, but not to fail.
    for (int pass = 0; pass < kMaxImportChecks; ++pass) {
      if (tree::Error error = tree::sync(session_)) return error;
      const Zxid before = note_zxid();
      if (tree::Error error = check(); error || note_zxid() == before) return error;
    }
    shell_.complain("The source is still committing transactions. Compare it later with diff --versions");
    return {};
  }

 private:
  Zxid note_zxid() {
    const auto seen = shell_.zk().call<Zxid>([](Client& client, const Callback<Zxid>& done) {
      done({ErrorCode::ok, client.session_handle().last_zxid});
    });
    source_.last_zxid = std::max(source_.last_zxid, seen.value);
    return seen.value;
  }

  tree::Error read() {
    const auto progress = session_.progress("nodes read", 0);
    const tree::Reader reader = [&](std::vector<tree::Visit>& batch) {
      tree::Error error = tree::server_reader(session_, {.data = true, .acls = true})(batch);
      for (size_t i = 0; i < batch.size() && !error; ++i) error = inspect(batch[i].node, batch[i].children);
      progress(batch.size());
      return error;
    };
    return tree::walk({"/"}, reader, [this](tree::Node&& node) {
      source_.nodes.add(node);
      return tree::Error();
    });
  }

  tree::Error inspect(tree::Node& node, std::vector<std::string>& children) {
    if (node.state == tree::State::absent) return tree::Failure{ErrorCode::no_node, node.path};
    if (node.is_ephemeral() || node.acl == tree::open_acl()) node.acl.clear();
    if (tree::has_masked_digest(node.acl)) return tree::Failure{ErrorCode::no_auth, node.path};
    const Stat& stat = node.stat;
    source_.last_zxid = Zxid{std::max({source_.last_zxid.value, stat.czxid, stat.mzxid, stat.pzxid})};
    // ZooKeeper's rule cannot produce an odd sum.
    if (((stat.cversion ^ stat.num_children) & 1) != 0 && !is_special_path(node.path))
      source_.rule = shell::CounterRule::upper_bound;
    if (node.path == "/zookeeper") std::erase(children, "config");
    if (has_keeper_nodes_ && node.path == "/") std::erase(children, "keeper");
    for (const std::string& name : children) {
      const std::string path = child_path(node.path, name);
      if (!name.empty() && name.find('/') == std::string::npos && is_valid_path(path)) continue;
      return tree::failure(
          fmt::format("The path {:?} is not valid in ZooKeeper. Rename or delete that node", path));
    }
    return {};
  }

  tree::Error check() {
    const tree::PackedNodes& nodes = source_.nodes;
    const auto progress = session_.progress("nodes checked", nodes.size());
    for (size_t next = 0; next < nodes.size();) {
      std::vector<tree::Request> requests(std::min(tree::kBatchNodes, nodes.size() - next));
      for (size_t i = 0; i < requests.size(); ++i) requests[i].path = nodes.path(next + i);
      progress(requests.size());
      for (const tree::Response& response : session_.send(std::move(requests))) {
        if (response.err != ErrorCode::ok) return tree::Failure{response.err, nodes.at(next).path};
        if (response.stat != nodes.stat(next)) return tree::Failure{ErrorCode::no_node, nodes.at(next).path};
        ++next;
      }
    }
    return {};
  }

  shell::Shell& shell_;
  shell::TreeSession session_;
  SourceTree& source_;
  bool has_keeper_nodes_ = false;
};

}  // namespace

shell::ExitCode read_source_tree(shell::Shell& shell, SourceTree& tree) {
  tree::Error error = ImportReader(shell, tree).run();
  if (error && error->err == ErrorCode::no_auth)
    return shell.refuse(error->err, error->path,
                        "the import needs READ and ADMIN on every node: use --digest");
  if (error && error->err == ErrorCode::no_node) {
    error = tree::failure(
        fmt::format("The source has changed during the import, at {}. Stop all its clients, wait "
                    "until their sessions have expired, and run the import again",
                    error->path));
  }
  return shell::report_error(shell, error);
}

}  // namespace paddock::client::tools
