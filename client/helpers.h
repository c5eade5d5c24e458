// What programs do again and again, over Operations. Lost connections are survived where asking twice does no
// harm; where it would, the outcome is connection_loss and the caller has to look.
//
// New znodes, missing parents included, get the client's ACL for their path (Client::acl_for).
//
// `limits` bound the whole helper; reaching one gives operation_timeout and leaves done what is done.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/coroutine.h"

namespace paddock::client {

// Creates what is missing of `path`, persistent and empty; in the next session where this one ends. no_node:
// the chroot of the connect string is missing, which can only be made from above.
Async<Outcome<Nothing>> ensure_path(ClientPtr zk, std::string path, Limits limits = {});
// The same with `mode`, which is persistent or container. The server deletes a container some time after its
// last child, so the caller must repeat the call if its next request fails with no_node.
Async<Outcome<Nothing>> ensure_directory(ClientPtr zk, std::string path, CreateMode mode, Limits limits = {});
// The same, but only the last `levels` znodes of `path` get `mode`. Those above them are persistent.
inline constexpr size_t kAllLevels = static_cast<size_t>(-1);
Async<Outcome<Nothing>> ensure_levels(ClientPtr zk, std::string path, CreateMode mode, size_t levels,
                                      Limits limits = {});

// The node and all that is below it, parents before their children, siblings by name. It takes many requests:
// what is deleted meanwhile may be missing, and what is created. no_node: there is no such node.
Async<Outcome<std::vector<std::string>>> list_tree(ClientPtr zk, std::string path, Limits limits = {});

// Deletes the node and everything below it; what appears meanwhile too. A missing node is fine.
Async<Outcome<Nothing>> remove_tree(ClientPtr zk, std::string path, Limits limits = {});

// True, after a pause: this error says nothing of the request, but that the server has too much to do, or has
// no quorum or no disk space. Later it may be done.
Async<bool> is_for_later(ClientPtr zk, ErrorCode err);

// Deletes this node of ours, through lost connections and what is_for_later(), until it is gone or nobody
// answers any more.
Async<ErrorCode> remove_surely(ClientPtr zk, std::string path);
// The same, without waiting for it.
void remove_later(ClientPtr zk, const std::string& path);

// Tells from the results of the attempts to delete an ephemeral node whether something else removed it first.
class RemovalEvidence {
 public:
  void add(ErrorCode result);
  // False if an attempt may have deleted the node, even one that got no response.
  bool was_missing() const { return was_missing_; }

 private:
  bool may_have_deleted_ = false;
  bool was_missing_ = false;
};
// remove_surely(), which also adds each result to `evidence`. That may be null, and must outlive the call.
Async<ErrorCode> remove_with_evidence(ClientPtr zk, std::string path, RemovalEvidence* evidence);

// Creates the node, and first what is missing above it. node_exists: there is one, as it was; so it is also
// when the reply to our own creation was lost.
Async<ErrorCode> create_with_parents(ClientPtr zk, std::string path, std::string data, CreateOptions options,
                                     Limits limits = {});

// Afterwards the node holds `data`, whether it was there or not; missing parents are created.
Async<Outcome<Nothing>> create_or_set(ClientPtr zk, std::string path, std::string data, Limits limits = {});

// Replaces the node's data by what `change` makes of it; nothing from `change` leaves it as it is. Asked
// again while others change the node; connection_loss says that it is unknown whether ours was the last
// change. The value: what the node holds now.
using Change = std::function<std::optional<std::string>(const NodeData&)>;
Async<Outcome<NodeData>> update(ClientPtr zk, std::string path, Change change, Limits limits = {});
template <coro_detail::OwningTemporary F>
Async<Outcome<NodeData>> update(ClientPtr zk, std::string path, F&& change, Limits limits = {},
                                coro_detail::CaptureCheck<F> = {}) {
  return update(std::move(zk), std::move(path), Change(std::forward<F>(change)), std::move(limits));
}

// A node that is found again when the reply to its creation is lost, by a name that begins with a GUID.
struct ProtectedNode {
  std::string directory;
  std::string prefix;  // with the GUID: no other node's
  std::string rest;
  std::string data;
  CreateOptions options;
  CreateMode parent_mode = CreateMode::persistent;  // of missing directories; see ensure_levels()
  size_t parent_levels = kAllLevels;
  [[no_unique_address]] coro_detail::CoAwaitCheck co_await_check = PADDOCK_CO_AWAIT_CHECK;
};
// Creates it, with the directory where that is missing. Its owner is the session of this moment: what an
// older session left behind is deleted. Not to be given up half-way, so without limits; session_expired when
// the session ended meanwhile: make a new GUID. If Asio cancels the caller, the node is deleted.
Async<Outcome<Created>> create_protected(ClientPtr zk, ProtectedNode node);

// 32 hexadecimal digits, never the same twice.
std::string make_guid();
// The same with dashes, as Java writes it.
std::string with_dashes(const std::string& guid);

}  // namespace paddock::client
