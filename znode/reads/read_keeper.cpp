// ClickHouse Keeper's listings, and its form of multiRead.
#include <utility>

#include "protocol/client/keeper.h"
#include "protocol/client/multi.h"
#include "protocol/jute/codec.h"
#include "protocol/jute/endian.h"
#include "znode/keeper.h"
#include "znode/reads/reading.h"

namespace paddock::znode {
namespace {

using client::OpCode;
namespace keeper = client::keeper;

// Answers one request. An operation that fails sets no watch, except as `exists` does.
class KeeperReading {
 public:
  KeeperReading(Reading& reading, WatchSink& sink, Omissions& omissions)
      : reading_(reading),
        tree_(reading.state.tree()),
        body_(reading.body),
        sink_(sink),
        omissions_(omissions),
        begin_(reading.body.out().size()),
        bytes_before_(reading.output_bytes()) {}

  ErrorCode answer() {
    const ReadRequest& request = reading_.request;
    ErrorCode err = ErrorCode::marshalling_error;
    if (request.type == OpCode::multi_read) {
      err = multi_read(request.body);
    } else if (const auto record = keeper::record_of(request.type, request.body)) {
      err = one({request.type, *record});
    }
    const bool is_too_large = is_over_limit();
    if (err == ErrorCode::ok && !is_too_large) return err;
    reading_.truncate(begin_);
    omissions_ = {.after_bytes = omissions_.after_bytes, .is_over_limit = is_too_large};
    return is_too_large ? ErrorCode::marshalling_error : err;
  }

 private:
  // A child that is filtered out adds no bytes, but costs as much time as this many.
  static constexpr size_t kBytesPerVisit = 16;
  // A reference to a shorter value would need more memory than the copy.
  static constexpr size_t kMinOmittedBytes = 128;
  // The length of a frame is a signed 32-bit number.
  static constexpr size_t kMaxBodyBytes = INT32_MAX - 16;

  size_t written() const { return reading_.output_bytes() - bytes_before_; }
  bool is_over_limit() const {
    return written() + visits_ * kBytesPerVisit > reading_.request.max_bytes ||
           written() + omissions_.bytes > kMaxBodyBytes;
  }

  bool may_read(NodeIndex node) const { return reading_.allows(node, client::kPermRead); }

  // `path`: of the node or its parent. Quota statistics and the configuration change without a setData.
  void write_value(NodeIndex node, std::string_view path) {
    const jute::Buffer data = tree_.data(node);
    if (written() < omissions_.after_bytes || data.size() < kMinOmittedBytes ||
        path.starts_with("/zookeeper"))
      return reading_.write_data(node);
    body_.write_int(static_cast<int32_t>(data.size()));
    omissions_.values.push_back({body_.out().size(), node});
    omissions_.bytes += data.size();
  }

  template <class Record>
  static Record fields_of(const keeper::Operation& operation) {
    return jute::decoded<Record>(operation.record).value_or(Record{});
  }

  ErrorCode ordinary(OpCode type, std::string_view record) {
    ReadRequest part = reading_.request;
    part.type = type;
    part.body = record;
    return read(reading_.state, reading_.watches, part, body_, sink_);
  }

  // Appends nothing unless it returns ok.
  ErrorCode one(const keeper::Operation& operation) {
    if (operation.type == OpCode::get_data) return get_data(fields_of<client::PathWatchRequest>(operation));
    if (operation.type == keeper::kListRecursive)
      return list_recursive(fields_of<keeper::SubtreeRequest>(operation));
    if (!keeper::is_extension(operation.type)) return ordinary(operation.type, operation.record);
    const auto request = fields_of<keeper::ListRequest>(operation);
    // This is ClickHouse's usual listing, so it uses the cache of long lists.
    if (operation.type == keeper::kFilteredList && request.filter == 0)
      return ordinary(OpCode::get_children2, operation.record);
    return list(request);
  }

  ErrorCode multi_read(std::string_view request) {
    keeper::Operations counted(keeper::Operations::Of::multi_read, request);
    for (size_t count = 1; counted.next(); ++count) {
      if (count > kMaxKeeperReadOperations) return ErrorCode::bad_arguments;
    }
    if (!counted.is_complete()) return ErrorCode::marshalling_error;
    keeper::Operations operations(keeper::Operations::Of::multi_read, request);
    for (auto operation = operations.next(); operation && !is_over_limit(); operation = operations.next()) {
      const size_t before = body_.out().size();
      client::MultiHeader header{static_cast<int32_t>(operation->type), false, 0};
      jute::encode(body_, header);
      header.err = static_cast<int32_t>(one(*operation));
      if (header.err == 0) continue;
      reading_.truncate(before);
      jute::encode(body_, header);
    }
    client::encode_multi_end(body_);
    return ErrorCode::ok;
  }

  void watch(WatchTable table, std::string_view path) {
    reading_.watches.add(table, WatchMode::standard, path, reading_.request.connection);
  }

  ErrorCode get_data(const client::PathWatchRequest& request) {
    NodeIndex node = kNoNode;
    if (const ErrorCode err = reading_.find(request.path, client::kPermRead, node); err != ErrorCode::ok)
      return err;
    if (request.watch) watch(WatchTable::data, request.path.view());
    write_value(node, request.path.view());
    jute::encode(body_, reading_.state.visible_stat(node));
    return ErrorCode::ok;
  }

  // Fills children_. A filter, a stat or a value reveals something about a child, so it needs READ there.
  ErrorCode select_children(NodeIndex node, keeper::ListFilter filter, bool reveals_children) {
    children_.clear();
    const NodeIndex hidden = reading_.state.hidden_child(node);
    for (NodeIndex child = tree_.first_child(node); child != kNoNode; child = tree_.next_sibling(child)) {
      ++visits_;
      if (child == hidden) continue;
      if (reveals_children && !may_read(child)) return ErrorCode::no_auth;
      const bool is_ephemeral = tree_.kind(child) == NodeKind::ephemeral;
      if (filter == keeper::ListFilter::all || is_ephemeral == (filter == keeper::ListFilter::ephemeral))
        children_.push_back(child);
    }
    return ErrorCode::ok;
  }

  template <class Write>
  void write_children(bool is_wanted, const Write& write) {
    body_.write_int(is_wanted ? static_cast<int32_t>(children_.size()) : 0);
    for (size_t i = 0; is_wanted && i < children_.size() && !is_over_limit(); ++i) write(children_[i]);
  }

  ErrorCode list(const keeper::ListRequest& request) {
    if (request.filter > static_cast<uint8_t>(keeper::ListFilter::ephemeral)) return ErrorCode::bad_arguments;
    const bool with_stat = request.with_stat.value_or(false);
    const bool with_data = request.with_data.value_or(false);
    NodeIndex node = kNoNode;
    ErrorCode err = reading_.find(request.path, client::kPermRead, node);
    if (err != ErrorCode::ok) return err;
    err = select_children(node, keeper::ListFilter{request.filter},
                          request.filter != 0 || with_stat || with_data);
    if (err != ErrorCode::ok) return err;
    if (request.watch) watch(WatchTable::child, request.path.view());
    write_children(true, [&](NodeIndex child) { body_.write_buffer(tree_.name(child)); });
    jute::encode(body_, reading_.state.visible_stat(node));
    if (!request.with_stat.has_value()) return ErrorCode::ok;
    write_children(with_stat, [&](NodeIndex child) { jute::encode(body_, tree_.stat(child)); });
    write_children(with_data, [&](NodeIndex child) { write_value(child, request.path.view()); });
    return ErrorCode::ok;
  }

  // Breadth first. Nobody may read the reserved subtree, so it is skipped like any unreadable one.
  ErrorCode list_recursive(const keeper::SubtreeRequest& request) {
    NodeIndex top = kNoNode;
    if (const ErrorCode err = reading_.find(request.path, client::kPermRead, top); err != ErrorCode::ok)
      return err;
    const size_t max_nodes = static_cast<uint32_t>(request.max_nodes);
    const size_t count_at = body_.out().size();
    body_.write_int(0);
    std::vector<NodeIndex> queue{top};
    const auto has_room = [&] { return queue.size() <= max_nodes && !is_over_limit(); };
    for (size_t next = 0; next < queue.size() && has_room(); ++next) {
      NodeIndex child = tree_.first_child(queue[next]);
      for (; child != kNoNode && has_room(); child = tree_.next_sibling(child)) {
        ++visits_;
        if (!may_read(child)) continue;
        queue.push_back(child);
        body_.write_buffer(tree_.path(child));
      }
    }
    jute::store_int(body_.out().data() + count_at, static_cast<int32_t>(queue.size() - 1));
    return ErrorCode::ok;
  }

  Reading& reading_;
  const Tree& tree_;
  jute::Writer& body_;
  WatchSink& sink_;
  Omissions& omissions_;
  const size_t begin_;  // of the body in the writer's buffer
  const size_t bytes_before_;
  size_t visits_ = 0;
  std::vector<NodeIndex> children_;
};

}  // namespace

ErrorCode read_for_keeper(const State& state, Watches& watches, const ReadRequest& request,
                          jute::Writer& body, WatchSink& sink, Omissions& omissions) {
  Reading reading{state, watches, request, request.identities != nullptr ? *request.identities : kNobody,
                  body};
  return KeeperReading(reading, sink, omissions).answer();
}

}  // namespace paddock::znode
