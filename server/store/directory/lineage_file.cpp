// Slot (little-endian), at offsets 0 and 64 KiB:
//   u64 magic | u32 epoch | u32 size | u64 generation | lineage | u64 XXH3-64 of all before
//
// One is written while the other keeps what belongs to the epoch that is current, so whichever epoch a crash
// leaves finds its own.
#include "server/store/directory/lineage_file.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "server/store/directory/durable_file.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/layout.h"
#include "server/store/little_endian.h"

namespace paddock::store {
namespace {

constexpr uint64_t kHistoryMagic = 0x31545349484b4450;  // "PDKHIST1"
constexpr size_t kLineageSlotBytes = 64 << 10;
constexpr size_t kLineageHeadBytes = 24;
constexpr size_t kLineageSumBytes = 8;

struct LineageSlot {
  uint32_t epoch = 0;
  uint64_t generation = 0;
  std::string lineage;
};
using LineageSlots = std::array<std::optional<LineageSlot>, 2>;

std::string encode_lineage_slot(const LineageSlot& slot) {
  std::string bytes;
  append_to(bytes, kHistoryMagic);
  append_to(bytes, slot.epoch);
  append_to(bytes, static_cast<uint32_t>(slot.lineage.size()));
  append_to(bytes, slot.generation);
  bytes += slot.lineage;
  append_to(bytes, checksum_of(bytes));
  return bytes;
}

// Nothing for one that is not whole.
std::optional<LineageSlot> decode_lineage_slot(std::string_view bytes) {
  if (bytes.size() < kLineageHeadBytes || load<uint64_t>(bytes.data()) != kHistoryMagic) return std::nullopt;
  const size_t size = load<uint32_t>(bytes.data() + 12);
  if (size > bytes.size() - kLineageHeadBytes) return std::nullopt;
  const size_t whole = kLineageHeadBytes + size;
  if (bytes.size() < whole + kLineageSumBytes) return std::nullopt;
  if (load<uint64_t>(bytes.data() + whole) != checksum_of(bytes.substr(0, whole))) return std::nullopt;
  return LineageSlot{load<uint32_t>(bytes.data() + 8), load<uint64_t>(bytes.data() + 16),
                     std::string(bytes.substr(kLineageHeadBytes, size))};
}

// A file that cannot be read as one says nothing: what is not known makes no difference to anybody.
Result<LineageSlots> read_lineage_slots(Env& env, const std::string& directory) {
  LineageSlots slots;
  const auto bytes = read_whole_file(env, kLineageFile.in(directory));
  if (!bytes.ok()) return bytes.fault().error_number == ENOENT ? Result<LineageSlots>(slots) : bytes.fault();
  for (size_t i = 0; i < slots.size(); ++i) {
    const size_t begin = std::min(i * kLineageSlotBytes, bytes->size());
    slots[i] = decode_lineage_slot(std::string_view(*bytes).substr(begin, kLineageSlotBytes));
  }
  return slots;
}

// Index of the slot that counts in this epoch.
std::optional<size_t> slot_of(const LineageSlots& slots, uint32_t epoch) {
  std::optional<size_t> newest;
  for (size_t i = 0; i < slots.size(); ++i) {
    const bool counts = slots[i] && slots[i]->epoch == epoch;
    if (counts && (!newest || slots[i]->generation > slots[*newest]->generation)) newest = i;
  }
  return newest;
}

Status write_lineage_slot(Env& env, const std::string& directory, size_t index, const std::string& slot) {
  auto file = env.open(kLineageFile.in(directory), Env::Open::existing);
  if (!file.ok() && file.fault().error_number == ENOENT) {
    std::string content = slot;
    content.resize(2 * kLineageSlotBytes);
    return write_whole_file(env, directory, kLineageFile.name, content);
  }
  if (!file.ok()) return file.fault();
  if (Status done = (*file)->write_at(index * kLineageSlotBytes, slot); !done.ok()) return done;
  return (*file)->sync_data();
}

// Keeps the slot of `kept_epoch`. What can be read is durable, because startup rewrites the file.
Status store_lineage(Env& env, const std::string& directory, uint32_t kept_epoch, uint32_t epoch,
                     const std::string& lineage) {
  if (lineage.size() > kLineageSlotBytes - kLineageHeadBytes - kLineageSumBytes)
    return make_fault("{}/{}: the file is too large ({} bytes)", directory, kLineageFile.name, lineage.size());
  const auto slots = read_lineage_slots(env, directory);
  if (!slots.ok()) return slots.fault();
  const auto found = slot_of(*slots, epoch);
  if (epoch != kept_epoch && found && (*slots)[*found]->lineage == lineage) return ok_status();
  uint64_t generation = 0;
  for (const auto& slot : *slots) generation = std::max(generation, slot ? slot->generation : 0);
  const size_t kept = slot_of(*slots, kept_epoch).value_or(1);
  return write_lineage_slot(env, directory, 1 - kept, encode_lineage_slot({epoch, generation + 1, lineage}));
}

}  // namespace

Result<std::string> read_lineage(Env& env, const std::string& directory, uint32_t current_epoch) {
  const auto slots = read_lineage_slots(env, directory);
  if (!slots.ok()) return slots.fault();
  const auto found = slot_of(*slots, current_epoch);
  return found ? (*slots)[*found]->lineage : std::string();
}

Status note_lineage(Env& env, const std::string& directory, const WriteEpochs& epochs) {
  if (epochs.lineage.empty()) return ok_status();
  const auto stored = noted_epoch(env, directory);
  if (!stored.ok()) return stored.fault();
  return store_lineage(env, directory, *stored, epochs.epochs.current, epochs.lineage);
}

Status note_next_lineage(Env& env, const std::string& directory, const WriteEpochs& epochs) {
  const auto [accepted, current] = epochs.epochs;
  if (epochs.next_lineage.empty() || accepted == current) return ok_status();
  return store_lineage(env, directory, current, accepted, epochs.next_lineage);
}

}  // namespace paddock::store
