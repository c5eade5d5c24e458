#include "tests/sim/output_hash.h"

#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "protocol/quorum/records.h"

namespace paddock::sim {
namespace {

class OutputHasher {
 public:
  OutputHasher(Trace& trace, ServerId server, Instant now) : trace_(trace), server_(server), now_(now) {}

  // `kind` separates the lists of a batch.
  template <class Item>
  void add_list(std::string_view kind, const std::vector<Item>& items) {
    if (items.empty()) return;
    add_all(kind, server_.value, now_.ns, items.size());
    for (const Item& item : items) add(item);
  }
  void add_call(const etcd::CallOutput& out) {
    add_all(server_.value, now_.ns, out.call.connection, out.call.stream, out.kind, out.last, out.code,
            out.remaining, out.head, out.shared, out.error);
  }

 private:
  template <class... Fields>
  void add_all(const Fields&... fields) {
    (add(fields), ...);
  }
  template <class Number, class = std::enable_if_t<std::is_integral_v<Number> || std::is_enum_v<Number>>>
  void add(Number number) {
    trace_.absorb(static_cast<uint64_t>(number));
  }
  template <class... Kinds>
  void add(const std::variant<Kinds...>& item) {
    add(item.index());
    std::visit([this](const auto& kind) { this->add(kind); }, item);
  }
  void add(std::string_view bytes) { trace_.absorb(bytes); }
  void add(const std::string& bytes) { trace_.absorb(bytes); }
  void add(const Bytes& bytes) { trace_.absorb(bytes.view()); }
  void add(Zxid zxid) { add(zxid.value); }
  void add(const std::vector<zab::Address>& addresses) {
    add(addresses.size());
    for (const zab::Address& address : addresses) add_all(address.host, address.port);
  }

  // --- Peers
  void add(const zab::PacketOut& out) { add_all(out.link.value, out.packet, out.is_urgent); }
  void add(const zab::SnapshotOut& out) { add_all(out.link.value, out.piece); }
  void add(const zab::NotificationOut& out) {
    const quorum::Notification& vote = out.message;
    add_all(out.to.value, vote.state, vote.leader.value, vote.zxid, vote.round, vote.peer_epoch, vote.version,
            vote.config, vote.extension);
  }
  void add(const zab::ConnectToLeader& dial) { add_all(dial.link.value, dial.leader.value, dial.addresses); }
  void add(const zab::CloseLink& close) { add(close.link.value); }
  void add(const zab::ListenForLearners& listen) { add_all(listen.on, listen.port); }
  void add(const zab::ElectionPeers& peers) {
    for (const auto& [peer, addresses] : peers.addresses) add_all(peer.value, addresses);
  }

  // --- Storage
  void add(const store::Append& work) { add_all(work.seq.value, work.zxid, work.txn); }
  void add(const store::Truncate& work) { add_all(work.seq.value, work.last); }
  void add(const store::WriteEpochs& work) {
    add_all(work.seq.value, work.epochs.accepted, work.epochs.current, work.lineage, work.enters);
  }
  void add(const store::Fence& work) { add(work.seq.value); }
  void add(const store::SnapshotBegin& work) { add_all(work.seq.value, work.zxid); }
  void add(const store::SnapshotChunk& work) { add_all(work.seq.value, work.bytes); }
  void add(const store::SnapshotEnd& work) { add_all(work.seq.value, work.committed); }
  void add(const store::SnapshotAbandon& work) { add(work.seq.value); }
  void add(const store::HistoryRead& read) {
    add_all(read.id, read.after, read.last, read.max_bytes, read.pin);
  }
  void add(const store::SnapshotRead& read) { add_all(read.id, read.close); }
  void add(const zab::MembershipChanged& change) { add_all(change.membership.to_text(), change.committed); }
  void add(const znode::Delta& delta) {
    const znode::StateChecksum& sums = delta.checksum;
    add_all(delta.applied, sums.tree_digest, sums.system_digest, sums.acl_hash, sums.session_hash);
    for (const znode::Delta::Entry& entry : delta.entries)
      add_all(entry.key, entry.value.has_value(), entry.value.value_or(""));
  }
  void add(const history::Batch& batch) {
    const history::Span& span = batch.span;
    add_all(span.after, span.until, span.after_ms, span.until_ms, batch.records.unpacked(), batch.base,
            batch.traits.is_continued, batch.traits.ends_restore);
    if (const auto& step = batch.traits.step) add_all(step->from_ms, step->to_ms, step->is_measured);
    for (const uint64_t key : batch.keys) add(key);
  }

  // --- Clients
  void add(const zookeeper::ClientOutput& out) {
    add_all(out.connection.value, out.bytes, out.close, out.valid_ms);
  }

  Trace& trace_;
  const ServerId server_;
  const Instant now_;
};

}  // namespace

void hash_output(Trace& trace, ServerId server, Instant now, const replica::TestWork& work) {
  OutputHasher hasher(trace, server, now);
  hasher.add_list("messages", work.peers.messages);
  hasher.add_list("links", work.peers.links);
  hasher.add_list("log", work.peers.disk);
  if (!work.peers.disk.empty()) trace.absorb(static_cast<uint64_t>(work.peers.committed.value));
  hasher.add_list("log reads", work.peers.history_reads);
  hasher.add_list("snapshot reads", work.peers.snapshot_reads);
  hasher.add_list("checkpoint", work.deltas);
  hasher.add_list("configurations", work.configs);
  hasher.add_list("change history", work.history);
  hasher.add_list("responses", work.clients);
}

void hash_output(Trace& trace, ServerId server, Instant now, const etcd::CallOutput& output) {
  OutputHasher(trace, server, now).add_call(output);
}

}  // namespace paddock::sim
