#include "server/store/checkpoint/checkpoint.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "server/store/checkpoint/entry_stream.h"
#include "server/store/checkpoint/table_merger.h"
#include "server/store/checkpoint/table_set.h"
#include "znode/checkpoint/sorted_loader.h"

namespace paddock::store {
namespace {

// Compression costs CPU time at every scan, including the one at startup. It is therefore used only where a
// small state is replaced again and again, as by a queue: there the writes far exceed what a scan reads.
TableCompression compression_for(const znode::Delta& delta, uint64_t previous_state_bytes,
                                 const CheckpointOptions& options) {
  constexpr uint64_t kMaxStateInDeltas = 32;
  constexpr uint64_t kMinEntryBytes = 256;  // on average; smaller entries cost more CPU time than I/O
  const uint64_t max_state_bytes = kMaxStateInDeltas * options.delta_bytes;
  const bool is_bulky =
      delta.bytes >= std::max<uint64_t>(options.delta_bytes / 2, delta.entries.size() * kMinEntryBytes);
  const bool is_state_small = delta.state_bytes != 0 && delta.state_bytes <= max_state_bytes;
  const bool mostly_replaces = delta.state_bytes < previous_state_bytes + delta.bytes / 2;
  if (!is_bulky || !is_state_small || !mostly_replaces) return TableCompression::none;
  const bool has_room = missing_bytes(options.free_bytes(), kCompressionNeed.bytes(max_state_bytes)) == 0;
  return has_room ? TableCompression::snappy : TableCompression::none;
}

}  // namespace

struct Checkpoint::Impl {
  Impl(Env& env_in, const std::string& directory_in, CheckpointOptions options_in)
      : env(env_in),
        directory(directory_in),
        options(std::move(options_in)),
        tables(env_in, directory_in, options.on_corruption, options.retention),
        merger(env_in, tables, options) {}

  Status recover();
  Status read_state(znode::State& state) const;
  Status add(znode::Delta delta, const OnDeltaProgress& on_progress = {});
  Status repeat_mark();

  Env& env;
  const std::string directory;
  const CheckpointOptions options;
  TableSet tables;
  TableMerger merger;
  std::mutex write_mutex;  // orders write() and repeat_mark()
  std::optional<Mark> mark;
};

Status Checkpoint::Impl::recover() {
  const Status recovered = tables.recover();
  const auto bytes = recovered.ok() ? tables.read_mark() : recovered.fault();
  if (!bytes.ok()) return bytes.fault();
  if (!*bytes) {
    if (tables.version().tables.empty()) return ok_status();
    return make_fault(FaultKind::corrupt, "{}: the checkpoint has data, but no record of its zxid", directory);
  }
  const auto found = decode_mark(directory, **bytes);
  if (!found.ok()) return found.fault();
  mark = *found;
  return ok_status();
}

Status Checkpoint::Impl::read_state(znode::State& state) const {
  state.begin_load();
  znode::SortedLoader loader(state);
  EntryStream entries(env, tables.version().tables);
  Status loaded = ok_status();
  while (const EntryStream::Batch* const batch = entries.next()) {
    batch->for_each([&](std::string_view key, std::string_view value) {
      if (key != kMarkKey) loaded = loader.load(key, value);
      return loaded.ok();
    });
    if (!loaded.ok()) return make_fault(FaultKind::corrupt, "{}: {}", directory, loaded.fault().message);
  }
  loader.finish();
  if (!entries.status().ok()) return entries.status();
  loaded = state.finish_load(mark->applied, mark->checksum);
  return loaded.ok() ? loaded : make_fault(FaultKind::corrupt, "{}: {}", directory, loaded.fault().message);
}

Status Checkpoint::Impl::add(znode::Delta delta, const OnDeltaProgress& on_progress) {
  const uint64_t bytes = delta.bytes;
  const TableCompression compression = compression_for(delta, tables.version().state_bytes, options);
  if (Status done = tables.add(std::move(delta), compression, on_progress); !done.ok()) return done;
  merger.added(bytes);
  return ok_status();
}

// The table with the newest mark cannot be replaced, so the mark gets a table of its own.
Status Checkpoint::Impl::repeat_mark() {
  const std::lock_guard lock(write_mutex);
  znode::Delta delta;
  delta.state_bytes = tables.version().state_bytes;
  if (mark) delta.add(kMarkKey, encode_mark(*mark));
  return tables.add(std::move(delta));
}

Checkpoint::Checkpoint(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Checkpoint::~Checkpoint() = default;

Result<std::unique_ptr<Checkpoint>> Checkpoint::open(Env& env, const std::string& directory,
                                                     const CheckpointOptions& options) {
  if (Status done = env.make_directories(directory); !done.ok()) return done.fault();
  auto impl = std::make_unique<Impl>(env, directory, options);
  if (Status done = impl->recover(); !done.ok()) return done.fault();
  return std::unique_ptr<Checkpoint>(new Checkpoint(std::move(impl)));
}

bool Checkpoint::is_broken() const {
  return impl_->tables.is_broken();
}

Result<bool> Checkpoint::check(Zxid floor) const {
  if (applied() < floor) {
    return make_fault(
        FaultKind::corrupt,
        "{}: the checkpoint has lost data: it is at zxid 0x{:x}, but the log records that it had reached 0x{:x}",
        impl_->directory, applied().value, floor.value);
  }
  for (const std::shared_ptr<Table>& table : impl_->tables.version().tables) {
    const auto file = impl_->env.open(table->path, Env::Open::existing);
    const auto size = file.ok() ? (*file)->size() : file.fault();
    if (!size.ok()) return size.fault();
    if (*size < table->listed.file_bytes)
      return make_fault(FaultKind::corrupt, "{}: the file is truncated", table->path);
  }
  return impl_->mark.has_value();
}

Result<bool> Checkpoint::load(znode::State& state, Zxid floor) {
  Impl& impl = *impl_;
  if (auto has_state = check(floor); !has_state.ok() || !*has_state) return has_state;
  if (Status done = impl.read_state(state); !done.ok()) return done.fault();
  if (Status done = impl.tables.take_over(); !done.ok()) return done.fault();
  return true;
}

Status Checkpoint::write(znode::Delta delta, const std::function<void(size_t)>& on_progress) {
  Impl& impl = *impl_;
  const std::lock_guard lock(impl.write_mutex);
  PADDOCK_CHECK(!impl.mark || delta.applied >= impl.mark->applied,
                "a delta at 0x{:x} is older than the checkpoint at 0x{:x}", delta.applied.value,
                impl.mark->applied.value);
  const Mark mark{delta.applied, delta.checksum};
  delta.add(kMarkKey, encode_mark(mark));
  if (Status done = impl.add(std::move(delta), on_progress); !done.ok()) return done;
  impl.mark = mark;
  return ok_status();
}

Status Checkpoint::fill(znode::Delta entries) {
  PADDOCK_CHECK(!impl_->mark, "{}: the checkpoint at 0x{:x} is already complete", impl_->directory,
                applied().value);
  return impl_->add(std::move(entries));
}

Status Checkpoint::await_merges() {
  impl_->merger.await_idle();
  return impl_->tables.note(ok_status());
}

std::unique_ptr<CheckpointImage> Checkpoint::open_image() const {
  TableSet::Version version = impl_->tables.version();
  return std::make_unique<CheckpointImage>(
      impl_->env, impl_->directory, std::move(version.tables), applied(),
      [&tables = impl_->tables, rebuilds = version.rebuilds](const Fault& fault) {
        return tables.note_corruption(fault, rebuilds).ok();
      });
}

Status Checkpoint::verify(Env& reader) const {
  return verify_tables(reader, impl_->directory, impl_->tables.version().tables);
}

bool Checkpoint::is_corrupt() const {
  return impl_->tables.is_corrupt();
}

TableSet& Checkpoint::tables() {
  return impl_->tables;
}

Result<Tables> Checkpoint::seal_corrupt_tables() {
  PADDOCK_CHECK(is_corrupt(), "{}: merges have not been stopped", impl_->directory);
  impl_->merger.await_idle();
  Tables sealed = impl_->tables.version().tables;
  if (Status done = impl_->repeat_mark(); !done.ok()) return done.fault();
  return sealed;
}

Status Checkpoint::reclaim_space() {
  if (Status done = impl_->repeat_mark(); !done.ok()) return done;
  impl_->merger.collect_now();
  return ok_status();
}

Zxid Checkpoint::applied() const {
  return impl_->mark ? impl_->mark->applied : Zxid{};
}

uint64_t Checkpoint::written_bytes() const {
  return impl_->tables.written_bytes();
}

uint64_t Checkpoint::garbage_bytes() const {
  return impl_->merger.garbage_bytes();
}

uint64_t Checkpoint::live_bytes() const {
  uint64_t bytes = 0;
  for (const std::shared_ptr<Table>& table : impl_->tables.version().tables)
    bytes += table->listed.file_bytes;
  return bytes;
}

}  // namespace paddock::store
