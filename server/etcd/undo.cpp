#include "server/etcd/undo.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "protocol/etcd/codec.h"
#include "protocol/jute/codec.h"
#include "server/etcd/audit.h"
#include "server/etcd/auth/access.h"

namespace paddock::etcd {
namespace {

using etcd_snapshot::UndoKey;
using etcd_snapshot::UndoReply;
using etcd_snapshot::UndoRequest;
using AuditResult = replica::AuditRecord::Result;

// Servers exchange this number, so it never changes.
constexpr uint8_t kStampFloorOperation = 120;

constexpr int64_t kUndoPageItems = 2048;
constexpr size_t kUndoPageBytes = 512 << 10;
constexpr int64_t kUndoEnvelopeBytes = 1024;
constexpr std::string_view kUndoAuditName = "etcdRestore";
constexpr std::string_view kUndoMemoryAdvice =
    "a server is near its memory limit; paddock health names it. Raise its paddock.maxMemoryMiB or the "
    "memory of its container or machine, or delete keys and compact the keyspace";
// A client that is identified by its certificate has the credential 0.
constexpr uint64_t kUndoCredential = 1;

// While authentication is enabled, the user root exists and has all permissions.
Identity undo_identity() {
  return {"root", kUndoCredential, static_cast<uint8_t>(Proof::certificate)};
}

template <class Operation>
Operation undo_operation(const UndoKey& key) {
  if (key.value.is_null()) return Operation{DeleteRangeRequest{key.key.view()}};
  return Operation{PutRequest{key.key.view(), key.value.view(), key.lease}};
}

// After the first write it is too late to learn when the floor took effect.
bool needs_floor_stamp(const Header& header, int64_t revision) {
  return revision > 1 && revision == header.revision_floor && revision != header.floor_stamp.revision;
}

void report_undo_failure(const Outcome& outcome, const Undo::Done& done) {
  const auto report = [&](UndoReply::Outcome kind, const std::string& message) { done({kind, message}); };
  if (outcome.error == Error::no_space) {
    return report(UndoReply::refused,
                  "The etcd keyspace is full (paddock.etcd.quotaBytes), or a server is short of memory "
                  "(paddock.maxMemoryMiB) or of disk space");
  }
  // A lease has ended since this server looked. The next attempt leaves its keys out.
  const bool may_pass = outcome.error == Error::lease_not_found ||
                        (code_of(outcome.error) == GrpcCode::unavailable && outcome.message.empty());
  const std::string_view cause = outcome.message.empty() ? text_of(outcome.error) : outcome.message;
  report(may_pass ? UndoReply::interrupted : UndoReply::refused,
         fmt::format("The ensemble cannot restore keys: {}", cause));
}

}  // namespace

bool is_undo_write(const Identity& identity) {
  return identity.credential == kUndoCredential && identity.state == static_cast<uint8_t>(Proof::certificate);
}

void Undo::execute(std::string request, replica::AuditRecord author, Done done) {
  const auto task = std::make_shared<Task>();
  task->bytes = std::move(request);
  task->author = std::move(author);
  task->done = std::move(done);
  auto decoded = jute::decoded<UndoRequest>(task->bytes);
  if (!decoded || std::max(decoded->keys.size(), decoded->lease_ids.size()) > etcd_snapshot::kMaxUndoItems)
    return report_undo_failure({Error::malformed_request}, task->done);
  task->request = std::move(*decoded);
  host_.after_read_round([this, task](const Outcome& round) {
    if (round.error != Error::ok) return report_undo_failure(round, task->done);
    perform(task);
  });
}

void Undo::perform(const std::shared_ptr<Task>& task) {
  const UndoRequest& request = task->request;
  UndoReply& reply = task->reply;
  if (!host_.store().has_root()) {
    return task->done(
        {UndoReply::refused, "No server serves the etcd API. Set paddock.etcd.port and restart the servers"});
  }
  reply.status = status();
  if (host_.is_short_of_memory()) reply.message = kUndoMemoryAdvice;
  if (host_.replica().server().full_disk)
    reply.message = "the disks are nearly full; paddock health names them";
  if (request.step != UndoRequest::status && request.keyspace != reply.status.keyspace) {
    return task->done({UndoReply::refused,
                       "An import, a restore or a forced recovery has replaced the etcd keyspace meanwhile"});
  }
  if (request.revision < 0 || request.revision > kMaxRevision)
    return report_undo_failure({Error::malformed_request}, task->done);
  switch (request.step) {
    case UndoRequest::status:
      break;
    case UndoRequest::stamps:
      read_stamps(*task);
      break;
    case UndoRequest::read:
      if (request.revision > reply.status.revision)
        return report_undo_failure({Error::future_revision}, task->done);
      read_keys(*task);
      break;
    case UndoRequest::leases:
      for (const int64_t lease : request.lease_ids) {
        const bool exists = host_.store().leases().find(lease) != nullptr;
        reply.results.items.push_back(exists ? UndoReply::done : UndoReply::lease_ended);
      }
      break;
    case UndoRequest::begin:
      if (!host_.replica().is_audited()) break;
      for (auto& record :
           audit_records(PutRequest{request.prefix.view()}, task->author, host_.store().index(), 0)) {
        record.operation = kUndoAuditName;
        record.result = AuditResult::invoked;
        host_.replica().audit(std::move(record));
      }
      break;
    case UndoRequest::write:
      return write(task);
    default:
      return report_undo_failure({Error::malformed_request}, task->done);
  }
  task->done(reply);
}

// --- Reads

etcd_snapshot::UndoStatus Undo::status() const {
  const Store& store = host_.store();
  const Header& header = store.header();
  const int64_t quota = host_.options().quota_bytes;
  const int64_t free_bytes = quota == 0 ? INT64_MAX : std::max<int64_t>(quota - store.size_bytes(), 0);
  const bool is_full = header.has_alarm(AlarmType::no_space) || host_.is_short_of_memory();
  constexpr int64_t kNumbersBytes = 48;  // of an encoded KeyValue
  return {.keyspace = {header.generation, header.revision_floor},
          .revision = store.revision(),
          .compact_revision = header.compact_revision,
          .zxid = host_.replica().state().last_applied().value,
          .free_bytes = is_full ? 0 : free_bytes,
          .version_bytes = Index::kQuotaOverhead + kNumbersBytes,
          .max_write_bytes = static_cast<int64_t>(host_.replica().max_request_bytes()) - kUndoEnvelopeBytes};
}

// The log nodes up to the floor were imported or restored, so their own times say nothing.
void Undo::read_stamps(Task& task) const {
  const Store& store = host_.store();
  const Header& header = store.header();
  const znode::Tree& tree = host_.replica().state().tree();
  auto& stamps = task.reply.stamps.items;
  const auto add_node = [&](int64_t revision, std::string_view path) {
    const znode::NodeIndex node = tree.find(path);
    if (node == znode::kNoNode) return;
    const auto stat = tree.persisted(node);
    stamps.push_back({revision, stat.czxid, stat.ctime});
  };
  int64_t revision = std::max({task.request.revision, header.revision_floor, header.compact_revision});
  if (revision == header.revision_floor) {
    if (const FloorStamp& raised = header.floor_stamp; raised.revision == revision) {
      stamps.push_back({revision, raised.zxid, raised.time_ms});
    } else if (revision == 1) {
      add_node(revision, znode::kReservedRoot);
    }
    ++revision;
  }
  for (const int64_t last = std::min(revision + kUndoPageItems, store.revision()); revision <= last;
       ++revision)
    add_node(revision, store.paths().change(position_of(revision)));
}

void Undo::read_keys(Task& task) const {
  const UndoRequest& request = task.request;
  const Store& store = host_.store();
  const bool is_past = request.revision != 0;
  if (is_past && request.revision < store.header().compact_revision) {
    task.reply.outcome = UndoReply::compacted;
    return;
  }
  const Position at = is_past ? end_of(request.revision) : store.position();
  const std::string_view first = std::max({request.prefix.view(), request.from.view(), kZeroByte});
  int64_t visited = 0;
  size_t bytes = 0;
  store.index().keys().for_each({first, kZeroByte}, at, false, [&](const Key& key) {
    if (!key.name().starts_with(request.prefix.view())) return false;
    if (++visited > kUndoPageItems || bytes >= kUndoPageBytes) {
      task.reply.next = key.name();
      return false;
    }
    if (const Version* version = key.at(at)) {
      const KeyValue kv = version->decoded();
      const bool has_ended = is_past && kv.lease != 0 && has_lease_ended(*version, kv.lease);
      task.reply.keys.items.push_back({kv.key, kv.value, kv.lease, kv.mod_revision, has_ended});
      bytes += kv.key.size() + kv.value.size();
    }
    return true;
  });
}

// Clients may choose the ids of their leases, so a lease that is younger than the version is another one.
bool Undo::has_lease_ended(const Version& version, int64_t lease) const {
  const Store& store = host_.store();
  const znode::Tree& tree = host_.replica().state().tree();
  const znode::NodeIndex granted = tree.find(store.paths().lease(lease));
  if (granted == znode::kNoNode) return true;
  // An import or a restore creates the nodes in any order.
  if (revision_of(version.begin) <= store.header().revision_floor) return false;
  const znode::NodeIndex put = tree.find(store.paths().change(version.begin));
  return put != znode::kNoNode && tree.persisted(put).czxid < tree.persisted(granted).czxid;
}

// --- Writes

// Each key has a nested transaction, so that a concurrent writer holds up only its own key.
void Undo::write(const std::shared_ptr<Task>& task) {
  const std::vector<UndoKey>& keys = task->request.keys.items;
  task->reply.results.items.assign(keys.size(), UndoReply::lease_ended);
  TxnRequest txn;
  for (size_t i = 0; i < keys.size(); ++i) {
    const UndoKey& key = keys[i];
    if (key.lease != 0 && host_.store().leases().find(key.lease) == nullptr) continue;
    TxnRequest guarded;
    guarded.compare.push_back(
        {.target = CompareTarget::mod, .key = key.key.view(), .mod_revision = key.mod_revision});
    guarded.success.push_back(undo_operation<RequestOp>(key));
    txn.success.push_back({std::move(guarded)});
    task->submitted.push_back(i);
  }
  if (task->submitted.empty()) return task->done(task->reply);
  host_.execute(Method::txn, undo_identity(), encode(txn),
                [this, task](const Outcome& outcome) { finish_write(*task, outcome); });
}

void Undo::finish_write(Task& task, const Outcome& outcome) {
  const std::vector<UndoKey>& keys = task.request.keys.items;
  TxnResponse response;
  if (outcome.error != Error::ok || decode(outcome.response, response) != Error::ok ||
      response.responses.size() != task.submitted.size()) {
    const Outcome failure = outcome.error == Error::ok ? Outcome{Error::timeout} : outcome;
    const bool is_unknown = code_of(failure.error) == GrpcCode::unavailable;
    for (const size_t i : task.submitted)
      audit(task, keys[i], is_unknown ? AuditResult::invoked : AuditResult::failure);
    return report_undo_failure(failure, task.done);
  }
  for (size_t n = 0; n < task.submitted.size(); ++n) {
    const UndoKey& key = keys[task.submitted[n]];
    const auto* guarded = std::get_if<TxnResponse>(&response.responses[n].response);
    const bool is_written = guarded != nullptr && guarded->succeeded;
    if (is_written) audit(task, key, AuditResult::success);
    // An earlier attempt, whose response was lost, may have written it.
    task.reply.results.items[task.submitted[n]] =
        is_written || is_as_wanted(key) ? UndoReply::done : UndoReply::changed_meanwhile;
  }
  task.reply.status = status();
  task.done(task.reply);
}

bool Undo::is_as_wanted(const UndoKey& wanted) const {
  const Version* version = host_.store().index().get(wanted.key.view(), host_.store().position());
  if (version == nullptr || wanted.value.is_null()) return version == nullptr && wanted.value.is_null();
  const KeyValue kv = version->decoded();
  return kv.value == wanted.value.view() && kv.lease == wanted.lease;
}

// --- The time of the revision floor

void Undo::stamp_floor() {
  const Store& store = host_.store();
  if (is_stamping_ || !store.is_ready() || !host_.replica().server().is_leader) return;
  if (!needs_floor_stamp(store.header(), store.revision())) return;
  is_stamping_ = true;
  host_.propose(kStampFloorOperation, {}, {}, [this](const Outcome&) { is_stamping_ = false; });
}

std::optional<Error> Undo::plan(uint8_t operation, const Identity&, std::string_view, Plan& plan) {
  if (operation != kStampFloorOperation) return std::nullopt;
  if (!needs_floor_stamp(plan.header(), plan.revision())) return Error::ok;
  Header header = plan.header();
  header.floor_stamp = {header.revision_floor, plan.zxid().value, host_.now().wall.ms};
  return plan.propose({}, &header);
}

// --- The audit log

void Undo::audit(const Task& task, const UndoKey& key, AuditResult result) {
  if (!host_.replica().is_audited()) return;
  replica::AuditRecord about = task.author;
  about.result = result;
  for (auto& record : audit_records(undo_operation<Request>(key), about, host_.store().index(), 0))
    host_.replica().audit(std::move(record));
}

void Undo::audit_denial(replica::AuditRecord author) {
  if (!host_.replica().is_audited()) return;
  author.operation = kUndoAuditName;
  author.result = AuditResult::failure;
  host_.replica().audit(std::move(author));
}

}  // namespace paddock::etcd
