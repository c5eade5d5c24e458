#include "znode/read.h"

#include "protocol/base/check.h"
#include "protocol/jute/codec.h"
#include "znode/nodes/tree_walk.h"
#include "znode/reads/reading.h"

namespace paddock::znode {
namespace {

using client::OpCode;

ErrorCode exists(Reading& reading, const client::PathWatchRequest& request) {
  if (request.path.is_null()) return ErrorCode::marshalling_error;
  if (request.path.view().find('\0') != std::string_view::npos) return ErrorCode::bad_arguments;
  NodeIndex node = kNoNode;
  const ErrorCode err = reading.find(request.path, client::kPermRead, node);
  if (err != ErrorCode::ok && err != ErrorCode::no_node) return err;
  if (request.watch) {
    reading.watches.add(WatchTable::data, WatchMode::standard, request.path.view(),
                        reading.request.connection);
  }
  if (err == ErrorCode::ok) jute::encode(reading.body, reading.state.visible_stat(node));
  return err;
}

ErrorCode read_children2(Reading& reading, const client::PathWatchRequest& request) {
  if (const ErrorCode err = read_children(reading, request); err != ErrorCode::ok) return err;
  const Tree& tree = reading.state.tree();
  jute::encode(reading.body, reading.state.visible_stat(tree.find(request.path.view())));
  return ErrorCode::ok;
}

ErrorCode read_acl(Reading& reading, const client::PathRecord& request) {
  NodeIndex node = kNoNode;
  const ErrorCode err = reading.find(request.path, client::kPermRead | client::kPermAdmin, node);
  if (err != ErrorCode::ok) return err;
  const Tree& tree = reading.state.tree();
  const AclView& acl = reading.state.acls().list(tree.acl(node));
  if (allows(acl, client::kPermAdmin, reading.who, reading.state.options())) {
    jute::encode(reading.body, acl);
  } else {
    AclView masked = acl;
    std::vector<std::string> storage;
    mask_digests(masked, storage);
    jute::encode(reading.body, masked);
  }
  jute::encode(reading.body, reading.state.visible_stat(node));
  return ErrorCode::ok;
}

ErrorCode count_descendants(Reading& reading, const client::PathRecord& request) {
  NodeIndex node = kNoNode;
  const ErrorCode err = reading.find(request.path, client::kPermRead, node);
  if (err != ErrorCode::ok) return err;
  const Tree& tree = reading.state.tree();
  int32_t total = -1;  // all below it, not the node itself
  if (node == kRoot) {
    total += static_cast<int32_t>(tree.node_count());
    if (const NodeIndex hidden = reading.state.hidden_child(node); hidden != kNoNode)
      total -= static_cast<int32_t>(reading.state.acls().references(tree.acl(hidden)));
  } else {
    for_each_below(tree, node, [&](NodeIndex) { ++total; });
  }
  if (request.path.view().empty())
    ++total;  // ZooKeeper knows the root as "/" too, and that begins with "" + "/"
  reading.body.write_int(total);
  return ErrorCode::ok;
}

// As Java's trim(), which takes every control character for a blank.
std::string_view trimmed_by_java(std::string_view text) {
  const auto is_blank = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

ErrorCode list_ephemerals(Reading& reading, const client::GetEphemeralsRequest& request) {
  const Tree& tree = reading.state.tree();
  const std::string_view asked = trimmed_by_java(request.prefix.view());
  const std::string_view prefix = asked.empty() || asked == "/" ? "" : request.prefix.view();
  std::vector<std::string> paths;
  for (const NodeIndex node : tree.ephemerals_of(reading.request.session.value)) {
    std::string path = tree.path(node);
    if (path.starts_with(prefix)) paths.push_back(std::move(path));
  }
  reading.body.write_int(static_cast<int32_t>(paths.size()));
  for (const std::string& path : paths) reading.body.write_buffer(path);
  return ErrorCode::ok;
}

ErrorCode who_am_i(Reading& reading) {
  reading.body.write_int(static_cast<int32_t>(reading.who.size()));
  for (const Identity& identity : reading.who) {
    reading.body.write_buffer(identity.scheme);
    reading.body.write_buffer(display_user(identity));
  }
  return ErrorCode::ok;
}

template <class Record>
ErrorCode decode_and(Reading& reading, ErrorCode (*answer)(Reading&, const Record&)) {
  const auto record = jute::decoded<Record>(reading.request.body);
  return record ? answer(reading, *record) : ErrorCode::marshalling_error;
}

}  // namespace

ErrorCode Reading::find(const jute::Text& path, int32_t perms, NodeIndex& node) const {
  if (path.is_null()) return ErrorCode::marshalling_error;
  if (!passes_gate(path.view())) return ErrorCode::no_auth;
  node = state.tree().find(path.view());
  if (node == kNoNode) return ErrorCode::no_node;
  return allows(node, perms) ? ErrorCode::ok : ErrorCode::no_auth;
}

void Reading::write_data(NodeIndex node) {
  const jute::Buffer data = state.tree().data(node);
  if (data.size() < kMinSharedBytes || request.shared == nullptr) return body.write_buffer(data);
  body.write_int(static_cast<int32_t>(data.size()));
  request.shared->add(body.out().size(), state.tree().shared_data(node, *request.outdated));
}

void Reading::truncate(size_t size) {
  body.out().resize(size);
  if (request.shared != nullptr) request.shared->truncate(size);
}

ErrorCode read_data(Reading& reading, const client::PathWatchRequest& request) {
  NodeIndex node = kNoNode;
  const ErrorCode err = reading.find(request.path, client::kPermRead, node);
  if (err != ErrorCode::ok) return err;
  if (request.watch) {
    reading.watches.add(WatchTable::data, WatchMode::standard, request.path.view(),
                        reading.request.connection);
  }
  reading.write_data(node);
  jute::encode(reading.body, reading.state.visible_stat(node));
  return ErrorCode::ok;
}

ErrorCode read_children(Reading& reading, const client::PathWatchRequest& request) {
  NodeIndex node = kNoNode;
  const ErrorCode err = reading.find(request.path, client::kPermRead, node);
  if (err != ErrorCode::ok) return err;
  if (request.watch) {
    reading.watches.add(WatchTable::child, WatchMode::standard, request.path.view(),
                        reading.request.connection);
  }
  const State& state = reading.state;
  const Listing listing{state.tree(), node, state.last_applied(), state.hidden_child(node)};
  if (ChildLists* const lists = reading.request.lists) {
    lists->append(listing, reading.body, reading.request.shared, reading.request.outdated);
  } else {
    encode_children(listing, reading.body);
  }
  return ErrorCode::ok;
}

ErrorCode read(const State& state, Watches& watches, const ReadRequest& request, jute::Writer& body,
               WatchSink& sink) {
  const Identities& who = request.identities != nullptr ? *request.identities : kNobody;
  Reading reading{state, watches, request, who, body};
  switch (request.type) {
    case OpCode::exists:
      return decode_and(reading, exists);
    case OpCode::get_data:
      return decode_and(reading, read_data);
    case OpCode::get_children:
      return decode_and(reading, read_children);
    case OpCode::get_children2:
      return decode_and(reading, read_children2);
    case OpCode::get_acl:
      return decode_and(reading, read_acl);
    case OpCode::get_all_children_number:
      return decode_and(reading, count_descendants);
    case OpCode::get_ephemerals:
      return decode_and(reading, list_ephemerals);
    case OpCode::who_am_i:
      return who_am_i(reading);
    case OpCode::multi_read:
      return read_multi(reading);
    case OpCode::check_watches:
      return check_watches(reading);
    case OpCode::remove_watches:
      return remove_watches(reading);
    case OpCode::add_watch:
      return add_watch(reading);
    case OpCode::set_watches:
    case OpCode::set_watches2:
      return set_watches(reading, sink);
    default:
      break;
  }
  PADDOCK_CHECK(false, "{} is no read", client::name_of(request.type));
  return ErrorCode::unimplemented;
}

}  // namespace paddock::znode
