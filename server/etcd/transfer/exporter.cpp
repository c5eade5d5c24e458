#include "server/etcd/transfer/exporter.h"

#include <algorithm>
#include <boost/crc.hpp>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/etcd/codec.h"
#include "protocol/etcd_snapshot/records.h"
#include "protocol/etcd_snapshot/snapshot_writer.h"
#include "server/etcd/auth/auth_store.h"
#include "server/etcd/evaluate.h"
#include "server/etcd/transfer/history_reader.h"
#include "znode/digests/state_check.h"

namespace paddock::etcd {
namespace {

using ExportedRecord = etcd_snapshot::Record;

constexpr size_t kMaxExports = 16;
// The size of etcd's messages.
constexpr size_t kExportChunkBytes = size_t{32} << 10;
// For a checksum without the help of the processor.
constexpr int64_t kUnitsPerExportChunk = 1536;
constexpr int64_t kUnitsPerExportedEntity = 8;

// With the default slice, a million keys are sorted at once, in 16 MiB.
size_t export_window(const ServiceOptions& options) {
  return static_cast<size_t>(options.slice_units) * 256;
}

// One call that is being answered.
class Export {
 public:
  Export(ExtensionHost& host, CallId id)
      : call(id), hold(host.holds(), host.store().header().compact_revision) {}
  virtual ~Export() = default;

  // Returns the outcome when the call is to end. Requires: hold.is_held().
  virtual std::optional<Outcome> advance(const Index& index, Outbox& outbox, Budget& budget) = 0;

  const CallId call;
  RevisionHold hold;
  bool is_blocked = false;  // until the outbox has room
  Instant advanced;         // when it last had room
};

// The first pass over the records measures the database, and the second one sends it. The checksum, without
// which the file is invalid, follows only after a check of the memory from which the records came.
class SnapshotExport final : public Export {
 public:
  SnapshotExport(ExtensionHost& host, CallId id, const AuthStore& auth)
      : Export(host, id),
        state_(host.replica().state()),
        header_(host.response_header()),
        manifest_{host.store().revision(), host.store().header().compact_revision, auth.settings().enabled,
                  auth.settings().revision},
        history_(end_of(manifest_.compacted), position_of(manifest_.compacted), host.store().position(),
                 export_window(host.options())),
        writer_(std::make_unique<etcd_snapshot::SnapshotWriter>(manifest_)) {
    for (const auto& [name, role] : auth.roles()) {
      // bbolt has no empty keys.
      if (!name.empty()) auth_records_.emplace_back(ExportedRecord::role, etcd_snapshot::encode(role));
    }
    for (const auto& [name, user] : auth.users())
      auth_records_.emplace_back(ExportedRecord::user, etcd_snapshot::encode(user));
    const LeaseTable::Map& leases = host.store().leases().all();
    leases_.reserve(leases.size());
    for (const auto& [lease_id, lease] : leases)
      leases_.emplace_back(static_cast<uint64_t>(lease_id), lease.record.ttl_s);
  }

  std::optional<Outcome> advance(const Index& index, Outbox& outbox, Budget& budget) override {
    if (!sort_leases(budget)) return std::nullopt;
    if (size_ == 0) {
      if (!add_records(index, budget)) return std::nullopt;
      size_ = writer_->finish();
      writer_ = std::make_unique<etcd_snapshot::SnapshotWriter>(manifest_, size_);
      next_entity_ = 0;
      history_.rewind();
    }
    while (!budget.is_spent()) {
      if (!is_written_ && has_room()) {
        is_written_ = add_records(index, budget);
        if (is_written_ && writer_->finish() != size_)
          return Outcome{Error::corrupt, "etcdserver: the snapshot differs from its measured size"};
        continue;
      }
      if (outbox.room(call) == 0) break;
      if (is_written_ && writer_->pending() == 0) return verify_and_end(outbox, budget);
      const std::string_view chunk = writer_->take(kExportChunkBytes);
      sent_ += chunk.size();
      send(outbox, chunk);
      budget.spend(kUnitsPerExportChunk);
    }
    return std::nullopt;
  }

 private:
  bool has_room() const { return writer_->pending() < kExportChunkBytes; }

  void send(Outbox& outbox, std::string_view blob) const {
    outbox.send(call, encode(SnapshotResponse{header_, size_ - sent_, blob, std::string(kClusterVersion)}));
  }

  std::optional<Outcome> verify_and_end(Outbox& outbox, Budget& budget) {
    constexpr size_t kCheckedBytes = 64 << 10;
    const znode::StateCheck::Result result = check_.step(state_, kCheckedBytes);
    budget.spend(kUnitsPerExportChunk);
    if (result == znode::StateCheck::Result::running) return std::nullopt;
    if (result == znode::StateCheck::Result::corrupt)
      return Outcome{Error::corrupt, "etcdserver: this member's data in memory is corrupt"};
    send(outbox, writer_->checksum());
    return Outcome{};
  }

  // Heapsort, because it can stop after any step.
  bool sort_leases(Budget& budget) {
    const auto count = static_cast<ptrdiff_t>(leases_.size());
    for (; sort_steps_ < 2 * count; ++sort_steps_, budget.spend(kUnitsPerExportedEntity)) {
      if (budget.is_spent()) return false;
      if (sort_steps_ < count) {
        std::push_heap(leases_.begin(), leases_.begin() + sort_steps_ + 1);
      } else {
        std::pop_heap(leases_.begin(), leases_.end() - (sort_steps_ - count));
      }
    }
    return true;
  }

  // Returns true when the writer has got all records of this pass.
  bool add_records(const Index& index, Budget& budget) {
    const auto add = [&](const ExportedRecord& record) {
      writer_->add(record);
      if (size_ != 0) budget.spend_bytes(record.bytes.size());
      return has_room();
    };
    for (; next_entity_ < auth_records_.size() + leases_.size(); ++next_entity_) {
      if (budget.is_spent() || !has_room()) return false;
      budget.spend(kUnitsPerExportedEntity);
      if (next_entity_ < auth_records_.size()) {
        add({auth_records_[next_entity_].first, 0, 0, auth_records_[next_entity_].second});
        continue;
      }
      const auto [id, ttl_s] = leases_[next_entity_ - auth_records_.size()];
      const std::string lease =
          etcd_snapshot::encode(etcd_snapshot::StoredLease{static_cast<int64_t>(id), ttl_s});
      add({ExportedRecord::lease, 0, 0, lease});
    }
    return history_.read(index, budget, add);
  }

  const znode::State& state_;
  znode::StateCheck check_;
  const ResponseHeader header_;
  const etcd_snapshot::Manifest manifest_;
  std::vector<std::pair<ExportedRecord::Kind, std::string>> auth_records_;
  std::vector<std::pair<uint64_t, int64_t>> leases_;  // the id and the TTL
  ptrdiff_t sort_steps_ = 0;
  size_t next_entity_ = 0;  // among the roles, users and leases
  HistoryReader history_;
  std::unique_ptr<etcd_snapshot::SnapshotWriter> writer_;
  uint64_t size_ = 0;  // of the database; 0 during the first pass
  uint64_t sent_ = 0;
  bool is_written_ = false;
};

// etcd's hash: a CRC-32C of the changes after the compaction revision, and of the older versions that are
// still current at the revision.
class HashExport final : public Export {
 public:
  HashExport(ExtensionHost& host, CallId id, int64_t revision)
      : Export(host, id),
        response_{host.response_header(), 0, host.store().header().compact_revision, revision},
        history_(end_of(revision), end_of(response_.compact_revision), end_of(revision),
                 export_window(host.options())) {
    if (response_.compact_revision == 0) response_.compact_revision = -1;
  }

  std::optional<Outcome> advance(const Index& index, Outbox& /*outbox*/, Budget& budget) override {
    while (!budget.is_spent()) {
      if (!is_read_ && pending_.size() - hashed_ < kExportChunkBytes) {
        pending_.erase(0, std::exchange(hashed_, 0));
        is_read_ = history_.read(index, budget, [this](const ExportedRecord& record) {
          etcd_snapshot::append_revision_key(pending_, record);
          return pending_.append(record.bytes.view()).size() < kExportChunkBytes;
        });
        continue;
      }
      const std::string_view chunk = std::string_view(pending_).substr(hashed_, kExportChunkBytes);
      crc_.process_bytes(chunk.data(), chunk.size());
      hashed_ += chunk.size();
      budget.spend(kUnitsPerExportChunk);
      if (is_read_ && hashed_ == pending_.size()) {
        response_.hash = crc_.checksum();
        return Outcome{.response = encode(response_)};
      }
    }
    return std::nullopt;
  }

 private:
  HashKvResponse response_;
  HistoryReader history_;
  boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true> crc_;
  std::string pending_ = "key";  // etcd begins with the name of its bucket
  size_t hashed_ = 0;
  bool is_read_ = false;
};

class Exporter final : public Extension {
 public:
  Exporter(ExtensionHost& host, Authentication& authentication)
      : host_(host), authentication_(authentication) {}

  bool serves(Method method) const override {
    return method == Method::snapshot || method == Method::hash_kv;
  }

  void open(CallId id, Method method, const Identity& identity, std::string_view request) override {
    Call call{id, method, identity};
    Empty ignored;
    const Error error = method == Method::hash_kv ? decode(request, call.hash) : decode(request, ignored);
    if (error != Error::ok) return host_.finish(id, {error});
    if (!expects_leader()) return start(call);
    confirming_.insert(id);
    host_.after_read_round([this, call](Outcome round) {
      if (confirming_.erase(call.id) == 0) return;
      if (host_.store().is_ready()) return start(call);
      host_.finish(call.id, round.error != Error::ok ? std::move(round) : Outcome{Error::timeout});
    });
  }

  void cancelled(CallId call) override {
    confirming_.erase(call);
    std::erase_if(exports_, [&](const auto& running) { return running->call == call; });
  }

  void drained(uint64_t connection) override {
    for (const auto& running : exports_) {
      if (running->call.connection == connection) running->is_blocked = false;
    }
  }

  bool has_work() const override { return std::any_of(exports_.begin(), exports_.end(), can_advance); }

  // The calls take turns.
  void work(Budget& budget) override {
    if (host_.replica().server().has_leader) had_leader_at_ = host_.now().monotonic;
    const auto next = std::find_if(exports_.begin(), exports_.end(), can_advance);
    if (next == exports_.end()) return;
    std::unique_ptr<Export> running = std::move(*next);
    exports_.erase(next);
    if (!running->hold.is_held()) {
      return host_.finish(running->call,
                          {Error::timeout,
                           "etcdserver: the revision is no longer available; it was compacted and the client "
                           "read too slowly, or the server has loaded its keyspace again"});
    }
    // Other calls of the connection may have drained, which is no progress of this one.
    running->is_blocked = host_.outbox().room(running->call) == 0;
    std::optional<Outcome> outcome;
    if (!running->is_blocked) {
      running->hold.note_progress();
      running->advanced = host_.now().monotonic;
      outcome = running->advance(host_.store().index(), host_.outbox(), budget);
    }
    if (outcome) return host_.finish(running->call, std::move(*outcome));
    exports_.push_back(std::move(running));
  }

 private:
  struct Call {
    CallId id;
    Method method;
    Identity identity;
    HashKvRequest hash{};
  };

  static bool can_advance(const std::unique_ptr<Export>& running) {
    return !running->is_blocked || !running->hold.is_held();
  }

  // A call waits for the end of an election, but not for a quorum that is lost.
  bool expects_leader() const {
    if (host_.replica().server().has_leader) return true;
    const int64_t grace_ms = host_.options().no_leader_grace_ms;
    return had_leader_at_ && host_.now().monotonic < had_leader_at_->plus_ms(grace_ms);
  }

  void start(const Call& call) {
    const Store& store = host_.store();
    Error error = authentication_.check(call.identity, call.method, Empty{}, nullptr);
    if (error == Error::ok)
      error = check_read_revision(call.hash.revision, store.revision(), store.header().compact_revision);
    if (error == Error::ok && exports_.size() == kMaxExports && !end_stalled())
      error = Error::too_many_requests;
    if (call.method == Method::snapshot && host_.replica().is_audited()) audit(call, error);
    if (error != Error::ok) return host_.finish(call.id, {error});
    if (call.method == Method::snapshot) {
      exports_.push_back(std::make_unique<SnapshotExport>(host_, call.id, authentication_.applied()));
    } else {
      const int64_t revision = call.hash.revision > 0 ? call.hash.revision : store.revision();
      exports_.push_back(std::make_unique<HashExport>(host_, call.id, revision));
    }
  }

  // Clients that have stopped reading must not prevent all further backups.
  bool end_stalled() {
    const Instant since = host_.now().monotonic.plus_ms(-host_.options().hold_stall_ms);
    const auto stalled = std::find_if(exports_.begin(), exports_.end(), [&](const auto& running) {
      return running->is_blocked && running->advanced <= since;
    });
    if (stalled == exports_.end()) return false;
    const CallId call = (*stalled)->call;
    exports_.erase(stalled);
    host_.finish(call, {Error::timeout, "etcdserver: the client has stopped reading the snapshot"});
    return true;
  }

  void audit(const Call& call, Error error) {
    const Caller* const caller = host_.caller_of(call.id);
    replica::AuditRecord record;
    record.user = call.identity.user.empty() ? "" : "etcd:" + call.identity.user;
    record.address = caller != nullptr ? caller->address : "";
    record.operation = "etcdSnapshot";
    if (error != Error::ok) record.result = replica::AuditRecord::Result::failure;
    host_.replica().audit(std::move(record));
  }

  ExtensionHost& host_;
  Authentication& authentication_;
  std::set<CallId> confirming_;  // wait for a read round
  std::optional<Instant> had_leader_at_;
  std::deque<std::unique_ptr<Export>> exports_;
};

}  // namespace

std::unique_ptr<Extension> make_exporter(ExtensionHost& host, Authentication& authentication) {
  return std::make_unique<Exporter>(host, authentication);
}

}  // namespace paddock::etcd
