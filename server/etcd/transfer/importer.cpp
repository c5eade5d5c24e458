#include "server/etcd/transfer/importer.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <vector>

#include "protocol/base/text.h"
#include "protocol/etcd/codec.h"
#include "protocol/jute/codec.h"
#include "server/etcd/auth/auth_store.h"
#include "server/etcd/service.h"
#include "server/etcd/transfer/imported_nodes.h"

namespace paddock::etcd {
namespace {

using etcd_snapshot::ImportReply;
using etcd_snapshot::ImportRequest;
using etcd_snapshot::Manifest;
using ImportedRecord = etcd_snapshot::Record;

static_assert(etcd_snapshot::kMaxImportedChanges == kMaxSub + 1);
static_assert(etcd_snapshot::kMaxImportedRevision < kMaxRevision);

// Servers exchange these numbers, so they never change.
constexpr uint8_t kImportOperation = 96;
constexpr uint8_t kCollectOperation = 97;

// The leader's refusals must be errors that refusal_for() knows.
constexpr Error kImportNotEmpty = Error::user_exists;

constexpr int64_t kImportIdleMs = 60'000;
constexpr size_t kCollectedAtOnce = 1000;
constexpr size_t kImportEnvelopeBytes = 1024;  // of a request or a transaction around one record

// The changes of one transaction, with their bytes.
class ImportBatch {
 public:
  void add(znode::ReservedChange::Kind kind, std::string path, std::string data = {}) {
    const std::string_view kept_path = texts_.emplace_back(std::move(path));
    changes_.push_back({kind, kept_path, texts_.emplace_back(std::move(data))});
  }
  void create(std::string path, std::string data = {}) {
    add(znode::ReservedChange::Kind::create, std::move(path), std::move(data));
  }
  const std::vector<znode::ReservedChange>& changes() const { return changes_; }

 private:
  std::deque<std::string> texts_;
  std::vector<znode::ReservedChange> changes_;
};

void report_import_outcome(const Outcome& outcome, const Importer::Done& done) {
  const auto report = [&](ImportReply::Outcome kind, const std::string& message) { done({kind, message}); };
  const std::string cause = outcome.message.empty() ? std::string(text_of(outcome.error)) : outcome.message;
  if (outcome.error == Error::ok) return done({});
  if (outcome.error == kImportUnknown) return report(ImportReply::interrupted, "The leader has changed");
  if (outcome.error == kImportReplaced)
    return report(ImportReply::refused, "Another import has replaced this one");
  if (outcome.error == kImportNotEmpty)
    return report(ImportReply::refused, "The keyspace is not empty: a client has written to it meanwhile");
  if (outcome.error == Error::no_space)
    return report(ImportReply::refused,
                  "A server is near its memory limit or short of disk space; `paddock health` names it");
  const bool may_pass = code_of(outcome.error) == GrpcCode::unavailable && outcome.message.empty();
  report(may_pass ? ImportReply::interrupted : ImportReply::refused, "The ensemble cannot import: " + cause);
}

}  // namespace

// --- On the receiving server

void Importer::execute(const ImportRequest& request, Done done) {
  if (request.step == ImportRequest::status) {
    return host_.after_read_round(
        [this, manifest = request.manifest, done = std::move(done)](const Outcome& round) {
          if (round.error != Error::ok) return report_import_outcome(round, done);
          report_status(manifest, done);
        });
  }
  std::string body = jute::encoded(request);
  if (body.size() + kImportEnvelopeBytes / 2 > host_.replica().max_request_bytes())
    return report_import_outcome({Error::request_too_large}, done);
  host_.propose(kImportOperation, {}, std::move(body),
                [done = std::move(done)](const Outcome& outcome) { report_import_outcome(outcome, done); });
}

void Importer::report_status(const Manifest& manifest, const Done& done) const {
  const Store& store = host_.store();
  const std::string problem = obstacle(manifest);
  ImportReply reply{problem.empty() ? ImportReply::ok : ImportReply::refused, problem};
  const znode::Tree& tree = host_.replica().state().tree();
  if (const znode::NodeIndex live = tree.find(store.paths().generation()); live != znode::kNoNode)
    reply.last_import = parse_number(tree.data(live).view()).value_or(0);
  reply.revision = store.revision();
  reply.leases = static_cast<int64_t>(store.leases().all().size());
  reply.max_record_bytes =
      static_cast<int64_t>(host_.replica().max_request_bytes()) - static_cast<int64_t>(kImportEnvelopeBytes);
  done(reply);
}

std::string Importer::obstacle(const Manifest& manifest) const {
  if (!host_.store().has_root())
    return "No server serves the etcd API. Set paddock.etcd.port and restart the servers";
  if (host_.store().index().has_any({kZeroByte, kZeroByte}, host_.store().position()))
    return "The etcd keyspace is not empty. To replace it, first delete all keys: etcdctl del \"\" "
           "--from-key";
  if (authentication_.has_users_or_roles()) {
    return "The etcd keyspace is not empty: it has users or roles, which the import would replace. First "
           "disable authentication and delete them with etcdctl";
  }
  const double needed = static_cast<double>(manifest.bytes) +
                        static_cast<double>(manifest.records) * static_cast<double>(Index::kQuotaOverhead);
  const auto quota = static_cast<double>(host_.options().quota_bytes);
  if (quota == 0 || needed <= quota) return {};
  constexpr double kMebibyte = 1 << 20;
  return fmt::format(
      "The snapshot needs {:.1f} MiB, and the quota is {:.1f} MiB. Raise paddock.etcd.quotaBytes on all "
      "servers, or compact etcd and save it again",
      needed / kMebibyte, quota / kMebibyte);
}

// --- On the leader

std::optional<Error> Importer::plan(uint8_t operation, const Identity&, std::string_view body, Plan& plan) {
  if (operation == kCollectOperation) return plan_collection(plan);
  if (operation == kRestoreOperation) return plan_restore(body, plan);
  if (operation != kImportOperation) return std::nullopt;
  const auto request = jute::decoded<ImportRequest>(body);
  if (!request) return Error::malformed_request;
  if (request->step == ImportRequest::begin) return plan_begin(request->id, plan);
  if (!staging_) return kImportUnknown;
  if (staging_->id != request->id) return kImportReplaced;
  staging_->heard = host_.now().monotonic;
  Error error = Error::malformed_request;
  if (request->step == ImportRequest::add) error = plan_records(*request, plan);
  if (request->step == ImportRequest::commit) error = plan_commit(request->manifest, plan);
  if (error == Error::not_leader) return error;
  if (error != Error::ok || request->step == ImportRequest::commit) staging_.reset();
  return error;
}

void Importer::plan_reset() {
  staging_.reset();
}

Error Importer::plan_begin(int64_t id, Plan& plan) {
  int64_t newest = std::max(newest_generation_, plan.header().generation);
  const znode::Tree& tree = host_.replica().state().tree();
  if (const znode::NodeIndex root = tree.find(znode::kReservedRoot); root != znode::kNoNode) {
    for (auto node = tree.first_child(root); node != znode::kNoNode; node = tree.next_sibling(node))
      newest = std::max(newest, parse_number(tree.name(node)).value_or(0));
  }
  if (newest == INT64_MAX) return Error::malformed_request;
  const Paths paths(newest + 1);
  ImportBatch batch;
  batch.create(paths.generation(), std::to_string(id));
  for (const std::string& directory : {paths.log(), paths.leases(), paths.auth()}) batch.create(directory);
  if (const Error error = plan.propose(batch.changes(), nullptr); error != Error::ok) return error;
  newest_generation_ = newest + 1;
  staging_ = Staging{id, newest_generation_, host_.now().monotonic};
  return Error::ok;
}

Error Importer::plan_records(const ImportRequest& request, Plan& plan) {
  if (host_.is_short_of_memory()) return Error::no_space;
  if (request.records.empty()) return Error::ok;
  const Paths paths(staging_->generation);
  Position last = staging_->last_change;
  ImportBatch batch;
  const CreateNode create = [&](std::string path, std::string data) {
    batch.create(std::move(path), std::move(data));
  };
  for (const ImportedRecord& record : request.records) {
    if (!import_record(record, paths, last, create)) return Error::malformed_request;
  }
  if (const Error error = plan.propose(batch.changes(), nullptr); error != Error::ok) return error;
  staging_->last_change = last;
  staging_->records += static_cast<int64_t>(request.records.size());
  return Error::ok;
}

Error Importer::plan_commit(const Manifest& manifest, Plan& plan) {
  const auto is_revision = [](int64_t number) {
    return number >= 0 && number <= etcd_snapshot::kMaxImportedRevision;
  };
  if (manifest.records != staging_->records || !is_revision(manifest.revision) ||
      !is_revision(manifest.compacted) || !is_revision(manifest.auth_revision) ||
      manifest.revision < std::max(manifest.compacted, revision_of(staging_->last_change))) {
    return Error::malformed_request;
  }
  if (host_.store().index().has_any({kZeroByte, kZeroByte}, end_of(plan.revision())) ||
      authentication_.has_users_or_roles())
    return kImportNotEmpty;

  const Manifest effective = adjusted(manifest, plan.revision());
  Header header = plan.header();
  header.generation = staging_->generation;
  header.revision_floor = std::max<int64_t>(effective.revision, 1);
  header.compact_revision = effective.compacted;
  header.lease_clock_ms = 0;
  header.alarms.clear();
  const AuthSettings settings{manifest.auth_enabled, std::max<int64_t>(manifest.auth_revision, 1),
                              manifest.auth_enabled ? host_.options().secure_random(kTokenSecretBytes) : ""};
  ImportBatch batch;
  batch.create(Paths(header.generation).auth() + '/' + std::string(kSettingsNodeName),
               encode_auth_settings(settings));
  return plan.propose(batch.changes(), &header);
}

// The sender has verified the nodes. It learns of each refusal, and then does not commit.
Error Importer::plan_restore(std::string_view body, Plan& plan) {
  const auto request = jute::decoded<RestoreRequest>(body);
  if (!request) return Error::malformed_request;
  if (request->step == RestoreRequest::begin) return plan_begin(request->id, plan);
  if (!staging_) return kImportUnknown;
  if (staging_->id != request->id) return kImportReplaced;
  staging_->heard = host_.now().monotonic;
  if (request->step == RestoreRequest::add) {
    if (host_.replica().server().is_short_of_memory || host_.replica().server().full_disk) {
      staging_.reset();  // ZooKeeper's writes need the memory of the staged nodes
      return Error::no_space;
    }
    const Paths paths(staging_->generation);
    ImportBatch batch;
    for (const RestoredNode& node : request->nodes) {
      std::string path = paths.generation() + node.path.str();
      if (path.starts_with(paths.log())) staging_->puts.add(node.data.view());
      batch.create(std::move(path), node.data.str());
    }
    return plan.propose(batch.changes(), nullptr);
  }
  if (request->step != RestoreRequest::commit || request->revision < 1 || request->revision > kMaxRevision)
    return Error::malformed_request;
  Header header = plan.header();
  const BackupPuts puts = std::move(staging_->puts);
  header.generation = std::exchange(staging_, std::nullopt)->generation;
  header.revision_floor = header.compact_revision =
      raised_revision(request->revision, plan.revision(), {request->age_ms, request->extra});
  header.lease_clock_ms = request->lease_clock_ms;
  header.alarms.clear();
  if (!decode_header(encode_header(header))) return Error::malformed_request;
  return commit_restore(std::move(header), puts, request->revision, plan);
}

// The held keys join the restored generation in the transaction that makes it live, so no lock is missed.
// The sender has waited for each of its batches, so the applied tree has all staged nodes.
Error Importer::commit_restore(Header header, const BackupPuts& puts, int64_t saved_revision, Plan& plan) {
  using Kind = znode::ReservedChange::Kind;
  const HeldKeys held(
      host_.store().index(), [&plan](int64_t lease) { return plan.ttl_of(lease); },
      host_.replica().max_request_bytes() / 2);
  if (held.lock_delay_ms() > 0) header.lock_delay = {host_.now().wall.ms, held.lock_delay_ms()};
  ImportBatch batch;
  for (auto& [path, data] : held.nodes(puts, header, std::max(saved_revision, plan.revision()) + 1)) {
    const bool exists = host_.replica().state().tree().find(path) != znode::kNoNode;
    batch.add(exists ? Kind::set_data : Kind::create, std::move(path), std::move(data));
  }
  return plan.propose(batch.changes(), &header);
}

// --- Abandoned and replaced generations

void Importer::tick() {
  if (staging_ && host_.now().monotonic > staging_->heard.plus_ms(kImportIdleMs)) staging_.reset();
  collect_garbage();
}

void Importer::collect_garbage() {
  if (is_collecting_ || !host_.replica().server().is_leader || !host_.store().is_ready()) return;
  if (find_garbage(host_.store().header().generation) == znode::kNoNode) return;
  is_collecting_ = true;
  host_.propose(kCollectOperation, {}, {}, [this](const Outcome& outcome) {
    is_collecting_ = false;
    if (outcome.error == Error::ok) collect_garbage();
  });
}

znode::NodeIndex Importer::find_garbage(int64_t planned_generation) const {
  const znode::Tree& tree = host_.replica().state().tree();
  if (!host_.store().has_root()) return znode::kNoNode;
  const znode::NodeIndex root = tree.find(znode::kReservedRoot);
  for (auto node = tree.first_child(root); node != znode::kNoNode; node = tree.next_sibling(node)) {
    // A node with another name belongs to a later version.
    const std::optional<int64_t> generation = parse_number(tree.name(node));
    if (generation && generation != planned_generation && generation != host_.store().header().generation &&
        !(staging_ && generation == staging_->generation)) {
      return node;
    }
  }
  return znode::kNoNode;
}

// It reads the applied tree. If that lacks outstanding changes, the proposal fails and the next tick repeats
// it.
Error Importer::plan_collection(Plan& plan) {
  const znode::NodeIndex top = find_garbage(plan.header().generation);
  if (top == znode::kNoNode) return Error::ok;
  const znode::Tree& tree = host_.replica().state().tree();
  const auto deepest = [&](znode::NodeIndex node) {
    while (tree.first_child(node) != znode::kNoNode) node = tree.first_child(node);
    return node;
  };
  ImportBatch batch;
  for (znode::NodeIndex node = deepest(top); batch.changes().size() < kCollectedAtOnce;) {
    batch.add(znode::ReservedChange::Kind::remove, tree.path(node));
    if (node == top) break;
    const znode::NodeIndex next = tree.next_sibling(node);
    node = next == znode::kNoNode ? tree.parent(node) : deepest(next);
  }
  return plan.propose(batch.changes(), nullptr);
}

Importer& importer_of(const Service& service) {
  Importer* importer = nullptr;
  for (const auto& extension : service.extensions()) {
    if (importer == nullptr) importer = dynamic_cast<Importer*>(extension.get());
  }
  PADDOCK_CHECK(importer != nullptr, "the etcd service has no importer");
  return *importer;
}

}  // namespace paddock::etcd
