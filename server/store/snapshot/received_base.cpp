#include "server/store/snapshot/received_base.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/store/directory/durable_file.h"
#include "server/store/snapshot/checkpoint_patch.h"
#include "server/store/snapshot/snapshot_file.h"

namespace paddock::store {
namespace {

constexpr uint64_t kSnapshotBufferBytes = 1 << 20;  // that SnapshotFileWriter may not have written yet

}  // namespace

bool ReceivedBase::fits_easily(const Options& options, uint64_t bytes) {
  const uint64_t segment_bytes = options.wal.segment_bytes;
  return missing_bytes(options.free_log_bytes(), kAmpleSnapshotNeed.bytes(0, segment_bytes)) == 0 &&
         missing_bytes(options.checkpoint.free_bytes(), kAmpleSnapshotNeed.bytes(bytes, segment_bytes)) == 0;
}

ReceivedBase::ReceivedBase(Env& env, const Options& options, const Base& present, const Plan& plan,
                           std::function<Status()> make_room)
    : env_(env), options_(options), present_(present), plan_(plan), make_room_(std::move(make_room)) {}

ReceivedBase::~ReceivedBase() = default;

uint64_t ReceivedBase::missing_data_bytes(uint64_t needed) const {
  return missing_bytes(options_.checkpoint.free_bytes(),
                       needed + snapshot_margin(options_.wal.segment_bytes));
}

uint64_t ReceivedBase::missing_log_bytes() const {
  const uint64_t segment_bytes = options_.wal.segment_bytes;
  return missing_bytes(options_.free_log_bytes(), segment_bytes + snapshot_margin(segment_bytes));
}

Status ReceivedBase::make_room() {
  return make_room_ ? std::exchange(make_room_, nullptr)() : ok_status();
}

Status ReceivedBase::begin(uint64_t number, Zxid zxid) {
  base_ = {number, false, zxid};
  const auto can_begin = [this] { return missing_log_bytes() == 0 && missing_data_bytes(0) == 0; };
  if (plan_.form != Form::adaptive || !can_begin()) {
    if (Status done = make_room(); !done.ok()) return done;
  }
  if (!can_begin()) return change_to_tables();
  auto staged = StagedBase::begin(env_, options_.directories, number, zxid, options_.wal);
  if (!staged.ok()) return staged.fault();
  staged_ = std::move(*staged);
  return plan_.form == Form::tables ? change_to_tables() : ok_status();
}

bool ReceivedBase::file_has_room(uint64_t more_bytes) const {
  const uint64_t total = received_bytes_ + more_bytes;
  uint64_t ahead = kSnapshotFileNeed.bytes(total);
  if (plan_.form == Form::file) {
    const auto checkpoint =
        static_cast<uint64_t>(plan_.checkpoint_per_stream_byte * static_cast<double>(total));
    ahead = std::max(missing_bytes(plan_.present_bytes, checkpoint),
                     std::min(received_bytes_, kSnapshotBufferBytes));
  }
  return missing_data_bytes(more_bytes + ahead) == 0;
}

Status ReceivedBase::provide_for(uint64_t more_bytes) {
  if (patch_ || is_admitted_ || file_has_room(more_bytes)) return ok_status();
  if (Status done = make_room(); !done.ok()) return done;
  return file_has_room(more_bytes) ? ok_status() : change_to_tables();
}

Status ReceivedBase::change_to_tables() {
  const StoreDirectories& directories = options_.directories;
  patch_ = std::make_unique<CheckpointPatch>(
      env_, CheckpointPatch::Options{
                checkpoint_directory(directories, base_.number),
                present_.has_checkpoint ? checkpoint_directory(directories, present_.number) : "",
                options_.checkpoint.delta_bytes,
                [this](uint64_t bytes) { return staged_ && missing_data_bytes(bytes) == 0; }});
  if (Status done = patch_->begin(); !done.ok() || !staged_) return done;
  if (Status done = staged_->finish_snapshot_early(); !done.ok()) return done;
  const std::string path = snapshot_path(directories, base_.number);
  const auto file = SnapshotFileReader::open(env_, path);
  if (!file.ok()) return file.fault();
  while (true) {
    const auto next = (*file)->next();
    if (!next.ok()) return next.fault();
    const std::optional<std::string>& piece = *next;
    if (!piece) return remove_file_if_there(env_, directories.data, path);
    if (Status done = patch_->feed(*piece); !done.ok()) return done;
  }
}

Status ReceivedBase::append_chunk(std::string_view bytes) {
  if (Status done = provide_for(bytes.size()); !done.ok()) return done;
  received_bytes_ += bytes.size();
  return patch_ ? patch_->feed(bytes) : staged_->append_chunk(bytes);
}

Result<std::optional<ReceivedBase::Refusal>> ReceivedBase::admit(uint64_t more_bytes) {
  if (Status done = provide_for(more_bytes); !done.ok()) return done.fault();
  is_admitted_ =
      !patch_ || (!patch_->is_discarded() && missing_data_bytes(patch_->unwritten_bytes() + more_bytes) == 0);
  if (is_admitted_) {
    if (patch_) patch_->admit();
    return std::optional<Refusal>();
  }
  if (Status done = patch_->discard(); !done.ok()) return done.fault();
  return std::optional(measure_refusal(more_bytes));
}

// The present checkpoint is removed before a snapshot file is copied into the new one.
ReceivedBase::Refusal ReceivedBase::measure_refusal(uint64_t more_bytes) const {
  const uint64_t as_tables = patch_->patch_bytes() + more_bytes;
  const uint64_t as_file =
      received_bytes_ + more_bytes +
      std::max(missing_bytes(patch_->present_bytes(), patch_->unshared_bytes() + more_bytes),
               std::min(received_bytes_, kSnapshotBufferBytes));
  const uint64_t needed = std::min(as_tables, as_file);
  const double ratio = static_cast<double>(patch_->unshared_bytes() + more_bytes) /
                       static_cast<double>(std::max<uint64_t>(1, received_bytes_ + more_bytes));
  const Plan next{as_file < as_tables ? Form::file : Form::tables, ratio, patch_->present_bytes()};
  if (staged_) return {missing_data_bytes(needed), next};
  const uint64_t log_bytes = options_.wal.segment_bytes + snapshot_margin(options_.wal.segment_bytes);
  if (options_.directories.log == options_.directories.data)
    return {missing_data_bytes(needed + log_bytes), next};
  return {missing_data_bytes(needed) + missing_log_bytes(), next};
}

Result<Wal*> ReceivedBase::wal() {
  if (!patch_ || !patch_->is_discarded()) return &staged_->wal();
  return Fault{fmt::format("{}: the snapshot at zxid 0x{:x} does not fit: No space left on device",
                           options_.directories.data, base_.zxid.value),
               FaultKind::system, ENOSPC};
}

Result<std::unique_ptr<StagedBase>> ReceivedBase::finish() {
  if (const auto log = wal(); !log.ok()) return log.fault();
  if (Status done = patch_ ? patch_->finish(base_.zxid) : ok_status(); !done.ok()) return done.fault();
  return std::move(staged_);
}

Status ReceivedBase::abandon() {
  Status done = patch_ ? patch_->discard() : ok_status();
  return done.ok() && staged_ ? staged_->abandon() : done;
}

}  // namespace paddock::store
