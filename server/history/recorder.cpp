#include "server/history/recorder.h"

#include <algorithm>
#include <string>
#include <unordered_map>
#include <unordered_set>

#include "protocol/base/paths.h"
#include "server/history/hashes.h"
#include "server/history/image.h"

namespace paddock::history {
namespace {

using client::OpCode;

// A batch of this size compresses well and is still quick to decompress for one record.
constexpr size_t kBatchBytes = 64 << 10;
// A transaction continues in another batch beyond this size.
constexpr size_t kSplitBytes = 1 << 20;
constexpr size_t kLeastRecordBytes = 32;     // of nearly all records
constexpr size_t kMostRecordOverhead = 128;  // beside the path, the data and the ACL
// Replaying the log after a crash recovers all of a record except the client's address and user.
constexpr int64_t kFlushMs = 5000;

ParentCounts counts_of(const znode::State& state, znode::NodeIndex node) {
  znode::ChildCounts counts = state.tree().child_counts(node);
  if (state.hidden_child(node) != znode::kNoNode) --counts.child_count;
  return {counts.cversion, counts.pzxid, counts.child_count};
}

// The identities as whoAmI shows them, without the address.
[[gnu::noinline]] std::string users_of(const znode::Identities& identities) {
  std::string users;
  for (size_t i = 1; i < identities.size(); ++i) {
    if (!users.empty()) users += ',';
    users += identities[i].scheme;
    users += ':';
    users += znode::display_user(identities[i]);
  }
  return users;
}

// No other part of a write reads the old data, so it is not cached. It loads while the numbers are written.
// Inlined, because gcc drops a call to a function that only prefetches.
[[gnu::always_inline]] inline void prefetch(std::string_view data) {
  constexpr size_t kLineBytes = 64;
  const size_t bytes = std::min(data.size(), 4 * kLineBytes);
  for (size_t at = 0; at < bytes; at += kLineBytes) __builtin_prefetch(data.data() + at);
  __builtin_prefetch(data.data() + bytes);
}

bool has_failed(const txn::MultiTxn& multi) {
  return std::any_of(multi.txns.begin(), multi.txns.end(),
                     [](const txn::SubTxn& part) { return static_cast<OpCode>(part.type) == OpCode::error; });
}

}  // namespace

Recorder::Recorder(const std::optional<ResumePoint>& resume) {
  if (!resume) return;
  is_recording_ = true;
  clock_.reset(resume->until_ms);
  start_batch({resume->until, resume->until, resume->until_ms, resume->until_ms});
}

// The marker lets the next start resume here, even if the server is killed before it closes a batch.
void Recorder::begin(Zxid applied, WallTime now) {
  if (is_recording_) return;
  is_recording_ = true;
  clock_.reset(now.ms);
  const Span start{applied, applied, now.ms, now.ms};
  batches_.push_back({start, {}, {}, 0, {}, true});
  start_batch(start);
}

void Recorder::end() {
  if (batch_.records.size() > 0) cut();
  if (gap_) mark_gap();
  gap_.reset();
  is_recording_ = false;
  start_batch({});
}

void Recorder::set_memory(size_t held_bytes, size_t room_bytes) {
  room_bytes_ = room_bytes;
  if (!gap_ || held_bytes > room_bytes) return;
  mark_gap();
  gap_.reset();
  start_batch(Span(batch_.span));
}

// A long gap is reported when it begins and when it ends.
std::vector<Batch> Recorder::take() {
  if (gap_ && !gap_->has_marker) mark_gap();
  closed_bytes_ = 0;
  return std::exchange(batches_, {});
}

void Recorder::mark_gap() {
  if (gap_->after != batch_.span.until) batches_.push_back({batch_.span, {}, {}, 0, {}, true, gap_->after});
  gap_ = Gap{batch_.span.until, true};
}

void Recorder::observe(Now now, bool is_live) {
  clock_.observe(now, is_live);
  observed_ = now.wall;
  if (batch_.records.size() == 0) return;
  if (!flush_at_) flush_at_ = now.monotonic.plus_ms(kFlushMs);
  if (now.monotonic < *flush_at_) return;
  batch_.is_urgent = true;
  cut();
}

void Recorder::start_batch(const Span& span) {
  ++batch_number_;
  last_parent_ = {};
  flush_at_.reset();
  batch_ = Batch{span, BlockBuilder(kBatchBytes + kBatchBytes / 8), {}};
  batch_.keys.reserve(kBatchBytes / kLeastRecordBytes);
  writer_.emplace(batch_.records, RecordBase{span.after, span.after_ms});
}

// A small batch is copied, so that it does not hold its unused buffers while it waits for the disk.
void Recorder::close_batch(const Span& next) {
  if (batch_.records.size() < kBatchBytes / 2) {
    batches_.push_back(batch_);
  } else {
    batches_.push_back(std::move(batch_));
  }
  closed_bytes_ += batches_.back().memory_bytes();
  start_batch(next);
}

void Recorder::cut() {
  const Span span = batch_.span;
  if (!is_recording_ || span.until == span.after) return;
  close_batch({span.until, span.until, span.until_ms, span.until_ms});
}

std::shared_ptr<const Batch> Recorder::open_batch(Zxid applied) const {
  if (is_recording_) return std::make_shared<const Batch>(batch_);
  return std::make_shared<const Batch>(Batch{{applied, applied, observed_.ms, observed_.ms}, {}, {}});
}

znode::Witness* Recorder::before(const txn::Txn& txn, const znode::State& state, const LocalAuthor& client) {
  if (!is_recording_ || txn.zxid() <= batch_.span.until) return nullptr;
  time_ms_ = txn.header.time_ms;
  const bool is_restoring = txn.header.session_id == kRestoreSession.value;
  const bool fits = batch_.records.size() < kBatchBytes && txn.zxid() == batch_.span.until.next();
  if (!fits || is_restoring || !clock_.advance_smoothly(time_ms_)) prepare_batch(txn.header);
  header_ = &txn.header;
  state_ = &state;
  client_ = client;
  if (gap_ || closed_bytes_ > room_bytes_) {
    skip(txn.header);
  } else if (state.is_corrupt() && changes_corrupt_node(txn)) {
    skip(txn.header);
    mark_gap();
    batches_.back().is_skipped_for_corruption = true;
    gap_.reset();
    start_batch(Span(batch_.span));
  } else if (std::holds_alternative<txn::MultiTxn>(txn.body) ||
             static_cast<OpCode>(txn.header.type) == OpCode::close_session) {
    record_many(txn);
  } else {
    advance(txn.header);
    return this;
  }
  return nullptr;
}

// A server still applies transactions after a check has found its memory corrupt.
bool Recorder::changes_corrupt_node(const txn::Txn& txn) const {
  const znode::Tree& tree = state_->tree();
  const auto is_corrupt = [&](znode::NodeIndex node) {
    const znode::AclId acl = tree.acl(node);
    return !tree.is_intact(node, tree.path(node)) ||
           (acl != znode::kOpenAcl && !state_->acls().is_intact(acl));
  };
  std::vector<Touched> named = named_by(txn.body);
  if (const auto single = touched_by(txn.body)) named.push_back(*single);
  for (const Touched& each : named) {
    if (each.path.empty() || znode::is_reserved_path(each.path)) continue;
    // Corruption can also hide a node, or the parent of a new one.
    const znode::NodeIndex node = tree.find(each.path);
    if (node != znode::kNoNode ? is_corrupt(node)
                               : each.must_exist || tree.find(parent_path(each.path)) == znode::kNoNode)
      return true;
  }
  return static_cast<OpCode>(txn.header.type) == OpCode::close_session &&
         std::ranges::any_of(tree.ephemerals_of(txn.header.session_id), is_corrupt);
}

void Recorder::advance(const txn::TxnHeader& header) {
  batch_.span.until = Zxid{header.zxid};
  batch_.span.until_ms = clock_.clock_ms();
}

void Recorder::skip(const txn::TxnHeader& header) {
  if (!gap_) {
    cut();
    gap_ = Gap{batch_.span.until};
  }
  const Zxid zxid{header.zxid};
  batch_.span = {zxid, zxid, clock_.clock_ms(), clock_.clock_ms()};
  batch_.traits = {};
}

void Recorder::prepare_batch(const txn::TxnHeader& header) {
  const auto type = static_cast<OpCode>(header.type);
  const bool is_backdated = header.session_id == kRestoreSession.value && type != OpCode::create_session &&
                            type != OpCode::close_session;
  std::optional<ClockStep> step;
  if (is_backdated) {
    time_ms_ = clock_.clock_ms();
  } else {
    step = clock_.advance(header.time_ms);
  }
  const bool is_new_epoch = Zxid{header.zxid}.epoch() != batch_.span.until.epoch();
  if (step || is_new_epoch || batch_.records.size() >= kBatchBytes) cut();
  if (step) batch_.traits.step = step;
}

// Each gets its own copy of record(), without the branches and calls that it does not need.
[[gnu::flatten]] void Recorder::creates(const znode::HashedPath& path, znode::NodeIndex parent) {
  record(path, znode::kNoNode, parent, Effect::create_or_delete);
}
[[gnu::flatten]] void Recorder::removes(const znode::HashedPath& path, znode::NodeIndex node) {
  record(path, node, state_->tree().parent(node), Effect::create_or_delete);
}
[[gnu::flatten]] void Recorder::changes(const znode::HashedPath& path, znode::NodeIndex node) {
  record(path, node, state_->tree().parent(node), Effect::update);
}

std::optional<Recorder::Touched> Recorder::touched_by(const txn::TxnBody& body) {
  if (const auto* set = std::get_if<txn::SetDataTxn>(&body))
    return Touched{set->path.view(), Effect::update, true};
  if (const auto* created = std::get_if<txn::CreateTxn>(&body))
    return Touched{created->path.view(), Effect::create_or_delete};
  if (const auto* removed = std::get_if<txn::DeleteTxn>(&body))
    return Touched{removed->path.view(), Effect::create_or_delete, true};
  if (const auto* acl = std::get_if<txn::SetAclTxn>(&body))
    return Touched{acl->path.view(), Effect::update, true};
  if (const auto* container = std::get_if<txn::CreateContainerTxn>(&body))
    return Touched{container->path.view(), Effect::create_or_delete};
  if (const auto* with_ttl = std::get_if<txn::CreateTtlTxn>(&body))
    return Touched{with_ttl->path.view(), Effect::create_or_delete};
  return std::nullopt;
}

std::vector<Recorder::Touched> Recorder::named_by(const txn::TxnBody& body) {
  std::vector<Touched> touched;
  if (const auto* closed = std::get_if<txn::CloseSessionTxn>(&body)) {
    for (const jute::Text& path : closed->paths) touched.push_back({path.view(), Effect::create_or_delete});
  } else if (const auto* multi = std::get_if<txn::MultiTxn>(&body); multi != nullptr && !has_failed(*multi)) {
    touched.reserve(multi->txns.size());
    for (const txn::SubTxn& part : multi->txns) {
      const auto decoded = txn::decode_sub_txn(part);
      if (const auto node = decoded.ok() ? touched_by(*decoded) : std::nullopt) touched.push_back(*node);
    }
  }
  return merge_by_path(touched);
}

// This handles a multi or the end of a session. The records hold the nodes as they were before the whole
// transaction. A witness would see the effects of its earlier operations.
void Recorder::record_many(const txn::Txn& txn) {
  const bool ends_session = static_cast<OpCode>(txn.header.type) == OpCode::close_session;
  const std::vector<Touched> named = named_by(txn.body);
  // The transaction need not list the ephemeral nodes.
  std::vector<znode::NodeIndex> owned;
  if (ends_session) owned = state_->tree().ephemerals_of(txn.header.session_id);
  if (!has_room_for(named, owned)) return skip(txn.header);
  advance(txn.header);
  is_split_ = false;
  for (const Touched& node : named) record_part(node);
  if (!owned.empty()) record_owned(std::move(owned), named);
  last_parent_ = {};
  const bool ends_restore = ends_session && txn.header.session_id == kRestoreSession.value;
  if (ends_restore) batch_.traits.ends_restore = true;
  if (is_split_ || ends_restore) cut();
}

// A few bytes of a transaction can delete most of the tree, which frees nothing before the records exist.
bool Recorder::has_room_for(const std::vector<Touched>& named,
                            const std::vector<znode::NodeIndex>& owned) const {
  const znode::Tree& tree = state_->tree();
  const size_t room = room_bytes_ - closed_bytes_;
  size_t bytes = (named.size() + owned.size()) * kMostRecordOverhead;
  // Nodes share an ACL in the tree, but each record has a copy.
  const size_t most_acl_bytes = (named.size() + owned.size()) * state_->acls().largest_bytes();
  if (bytes + most_acl_bytes + 2 * static_cast<size_t>(tree.data_bytes()) <= room)
    return true;  // saves the lookups
  const auto add = [&](znode::NodeIndex node) {
    const Image image = image_of(*state_, node);
    bytes += image.data.size() + image.acl.size();
  };
  for (const Touched& each : named) {
    if (znode::is_reserved_path(each.path)) {
      bytes -= kMostRecordOverhead;
      continue;
    }
    bytes += each.path.size();
    const znode::NodeIndex node = tree.find(each.path);
    const bool is_owned = node != znode::kNoNode && !owned.empty() && tree.owner(node) == header_->session_id;
    if (node != znode::kNoNode && !is_owned) add(node);
  }
  for (const znode::NodeIndex node : owned) add(node);
  if (!owned.empty()) bytes += tree.ephemerals_held(header_->session_id).path_bytes;
  return bytes <= room;
}

// The nodes are sorted by czxid and path, so that every server records them in the same order, which a stream
// relies on within a large transaction. Only the paths of one czxid are in memory at a time.
void Recorder::record_owned(std::vector<znode::NodeIndex> owned, const std::vector<Touched>& named) {
  const znode::Tree& tree = state_->tree();
  std::unordered_set<std::string_view> recorded;
  for (const Touched& node : named) recorded.insert(node.path);
  const auto czxid_of = [&](znode::NodeIndex node) { return tree.persisted(node).czxid; };
  if (!std::ranges::is_sorted(owned, {}, czxid_of)) std::ranges::sort(owned, {}, czxid_of);
  std::vector<std::string> paths;
  for (auto next = owned.begin(); next != owned.end(); paths.clear()) {
    for (const int64_t czxid = czxid_of(*next); next != owned.end() && czxid_of(*next) == czxid; ++next)
      paths.push_back(tree.path(*next));
    std::ranges::sort(paths);
    for (const std::string& path : paths) {
      if (!recorded.contains(path)) record_part({path, Effect::create_or_delete});
    }
  }
}

// A node that is updated and then deleted counts as deleted.
std::vector<Recorder::Touched> Recorder::merge_by_path(const std::vector<Touched>& touched) {
  std::unordered_map<std::string_view, size_t> places;
  std::vector<Touched> unique;
  unique.reserve(touched.size());
  for (const Touched& node : touched) {
    const auto [place, is_new] = places.try_emplace(node.path, unique.size());
    if (is_new) unique.push_back(node);
    if (node.effect == Effect::create_or_delete) unique[place->second].effect = node.effect;
  }
  return unique;
}

void Recorder::record_part(const Touched& node) {
  if (batch_.records.size() >= kSplitBytes) {
    batch_.traits.is_continued = is_split_ = true;
    close_batch(Span(batch_.span));
  }
  if (!node.path.empty()) find_and_record(node.path, node.effect);
}

void Recorder::find_and_record(std::string_view text, Effect effect) {
  const znode::Tree& tree = state_->tree();
  const znode::HashedPath path(text);
  const znode::NodeIndex node = tree.find(path);
  if (node == znode::kNoNode && effect == Effect::update) return;
  znode::NodeIndex parent = znode::kNoNode;
  if (node != znode::kNoNode) {
    parent = tree.parent(node);
  } else if (text.size() > 1 && text.front() == '/') {
    parent = tree.find(parent_path(text));
  }
  record(path, node, parent, effect);
}

// The parts are passed separately: assembling a Record would take as long as writing it.
void Recorder::record(const znode::HashedPath& path, znode::NodeIndex node, znode::NodeIndex parent,
                      Effect effect) {
  if (znode::is_reserved_path(path.text)) return;
  const bool existed = node != znode::kNoNode;
  const Image before = existed ? image_of(*state_, node) : Image{};
  prefetch(before.data.view());
  const bool has_parent = parent != znode::kNoNode && effect == Effect::create_or_delete;
  const ParentCounts counts = has_parent ? counts_of(*state_, parent) : ParentCounts{};

  Change change{Zxid{header_->zxid}, time_ms_, {SessionId{header_->session_id}, {}, {}}, path.text};
  const uint32_t author = number_of(change.author);
  batch_.keys.push_back(path.hash);
  writer_->write(change, existed ? &before : nullptr, has_parent ? &counts : nullptr, author,
                 shared_with_last(path.text, parent, effect));
}

size_t Recorder::shared_with_last(std::string_view path, znode::NodeIndex parent, Effect effect) {
  const bool is_same = parent != znode::kNoNode && parent == last_parent_.node;
  if (!is_same) last_parent_ = {parent, path.rfind('/') + 1, false};
  const bool is_key_due =
      effect == Effect::create_or_delete && !last_parent_.has_key && path.size() > 1 && path.front() == '/';
  if (is_key_due) batch_.keys.push_back(key_of(parent_path(path)));
  last_parent_.has_key = last_parent_.has_key || is_key_due;
  return is_same ? last_parent_.bytes : 0;
}

// Returns the number of the current client. If it has none yet, fills in `author`, which is written instead.
uint32_t Recorder::number_of(Author& author) {
  if (client_.identities == nullptr || client_.identities->empty()) return RecordWriter::kNoNumber;
  AuthorMark& mark = *client_.mark;
  const size_t identities = client_.identities->size();
  if (mark.batch == batch_number_ && mark.identities == identities) return mark.number;
  user_ = users_of(*client_.identities);
  author.address = client_.identities->front().id;
  author.user = user_;
  mark = {batch_number_, writer_->authors(), identities};
  return RecordWriter::kNoNumber;
}

}  // namespace paddock::history
