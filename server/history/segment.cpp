#include "server/history/segment.h"

#include <optional>
#include <utility>

#include "server/history/hashes.h"
#include "server/store/little_endian.h"

namespace paddock::history {
namespace {

constexpr uint32_t kTrailerMagic = 0x64656c73;  // "sled"
constexpr size_t kTrailerBytes = 8 + 4 + 4 + 8 + 4 * 8;

using BlockPointer = std::shared_ptr<const StoredBlock>;

struct Trailer {
  uint64_t index_offset = 0;
  Span span;
};

std::optional<Trailer> decode_trailer(std::string_view bytes) {
  if (bytes.size() != kTrailerBytes || store::load<uint32_t>(bytes.data() + 8) != kTrailerMagic ||
      store::load<uint64_t>(bytes.data()) != checksum_of(bytes.substr(8))) {
    return std::nullopt;
  }
  Trailer trailer;
  trailer.index_offset = store::load<uint64_t>(bytes.data() + 16);
  trailer.span.after.value = store::load<int64_t>(bytes.data() + 24);
  trailer.span.until.value = store::load<int64_t>(bytes.data() + 32);
  trailer.span.after_ms = store::load<int64_t>(bytes.data() + 40);
  trailer.span.until_ms = store::load<int64_t>(bytes.data() + 48);
  return trailer;
}

// Returns nothing if the file is not sealed.
Result<std::optional<Trailer>> read_trailer(store::File& file, uint64_t size) {
  if (size < kTrailerBytes) return std::optional<Trailer>();
  const auto bytes = file.read_at(size - kTrailerBytes, kTrailerBytes);
  if (!bytes.ok()) return bytes.fault();
  const auto trailer = decode_trailer(*bytes);
  return trailer && trailer->index_offset <= size - kTrailerBytes ? trailer : std::optional<Trailer>();
}

Span span_of(const StoredBlocks& blocks) {
  const Span& first = blocks.front()->head.span;
  const Span& last = blocks.back()->head.span;
  return {first.after, last.until, first.after_ms, last.until_ms};
}

bool follows(const BlockHead& previous, const BlockHead& next) {
  return previous.traits.is_continued ? previous.span == next.span : previous.span.until == next.span.after;
}

void drop_incomplete_group(StoredBlocks& blocks) {
  while (!blocks.empty() && blocks.back()->head.traits.is_continued) blocks.pop_back();
}

// Returns the block at `offset` if all of it is intact, otherwise null. `size` is that of the file.
Result<BlockPointer> read_block(store::File& file, uint64_t offset, uint64_t size) {
  const auto begun = file.read_at(offset, BlockHead::kBytes);
  if (!begun.ok()) return begun.fault();
  const auto head = decode_head(*begun);
  if (!head || offset > size || head->block_bytes() > size - offset) return BlockPointer();
  const auto read = file.read_at(offset, head->block_bytes());
  if (!read.ok()) return read.fault();
  const std::string_view bytes = *read;
  if (!is_intact(bytes) || !unpack(*head, bytes.substr(head->head_bytes() + head->filter_bytes)).ok())
    return BlockPointer();
  const std::string filter(bytes.substr(head->head_bytes(), head->filter_bytes));
  return BlockPointer(std::make_shared<StoredBlock>(StoredBlock{*head, filter, offset}));
}

// Returns the consecutive intact blocks at the start of the file.
Result<StoredBlocks> read_blocks(store::File& file, uint64_t size) {
  StoredBlocks blocks;
  for (uint64_t offset = 0; offset < size; offset += blocks.back()->head.block_bytes()) {
    const auto block = read_block(file, offset, size);
    if (!block.ok()) return block.fault();
    if (!*block || (!blocks.empty() && !follows(blocks.back()->head, (*block)->head))) break;
    blocks.push_back(*block);
  }
  drop_incomplete_group(blocks);
  return blocks;
}

Result<std::string> read_packed(store::File& file, const StoredBlock& block) {
  return file.read_at(block.offset + block.head.head_bytes() + block.head.filter_bytes,
                      block.head.packed_bytes);
}

Result<std::string> unpack_block(const Segment& segment, const StoredBlock& block, std::string_view packed) {
  auto records = unpack(block.head, packed);
  if (records.ok()) return records;
  return make_fault("{}: at offset {}: {}", segment.path, block.offset, records.fault().message);
}

Result<Segment> seal_file(store::File& file, const std::string& path, const StoredBlocks& blocks) {
  const auto size = append_index(file, blocks, blocks.back()->offset + blocks.back()->head.block_bytes());
  if (!size.ok()) return size.fault();
  return Segment{path, span_of(blocks), *size, true, {}};
}

}  // namespace

std::string encode_index(const StoredBlocks& blocks, uint64_t block_bytes) {
  std::string index;
  for (const auto& block : blocks) index += encode_head(block->head, block->filter);
  const Span span = span_of(blocks);
  std::string trailer;
  store::append_to(trailer, uint64_t{0});
  store::append_to(trailer, kTrailerMagic);
  store::append_to(trailer, static_cast<uint32_t>(blocks.size()));
  store::append_to(trailer, block_bytes);
  store::append_to(trailer, span.after.value);
  store::append_to(trailer, span.until.value);
  store::append_to(trailer, span.after_ms);
  store::append_to(trailer, span.until_ms);
  store::store_to(trailer.data(), checksum_of(std::string_view(trailer).substr(8)));
  return index + trailer;
}

Result<uint64_t> append_index(store::File& file, const StoredBlocks& blocks, uint64_t block_bytes) {
  const std::string encoded = encode_index(blocks, block_bytes);
  const std::string_view index(encoded.data(), encoded.size() - kTrailerBytes);
  Status done = file.truncate(block_bytes);
  if (done.ok()) done = file.write_at(block_bytes, index);
  // The blocks are synced even if there is no room for the index.
  if (Status synced = file.sync_data(); done.ok()) done = std::move(synced);
  if (done.ok()) done = file.write_at(block_bytes + index.size(), encoded.substr(index.size()));
  if (done.ok()) done = file.sync_data();
  if (!done.ok()) return done.fault();
  return block_bytes + encoded.size();
}

bool is_unfinished_segment(store::Env& env, const std::string& path) {
  const auto file = env.open(path, store::Env::Open::existing);
  const auto head = file.ok() ? (*file)->read_at(0, BlockHead::kBytes) : file.fault();
  if (!head.ok()) return false;
  return head->size() < BlockHead::kBytes || head->find_first_not_of('\0') == head->npos ||
         decode_head(*head);
}

Result<Segment> open_segment(store::Env& env, const std::string& path,
                             const std::function<void(uint64_t bytes)>& on_cut) {
  auto file = env.open(path, store::Env::Open::existing);
  if (!file.ok()) return file.fault();
  const auto size = (*file)->size();
  if (!size.ok()) return size.fault();
  const auto trailer = read_trailer(**file, *size);
  if (!trailer.ok()) return trailer.fault();
  if (*trailer) return Segment{path, (*trailer)->span, *size, true, {}};

  const auto blocks = read_blocks(**file, *size);
  if (!blocks.ok()) return blocks.fault();
  if (blocks->empty()) return make_fault("{}: holds no complete block", path);
  const uint64_t end = blocks->back()->offset + blocks->back()->head.block_bytes();
  const auto rest = (*file)->read_at(end, store::File::kPageBytes);
  if (!rest.ok()) return rest.fault();
  // The last page is padded with zeros.
  if (rest->find_first_not_of('\0') != rest->npos) on_cut(*size - end);
  auto sealed = seal_file(**file, path, *blocks);
  if (sealed.ok()) return sealed;
  return Segment{path, span_of(*blocks), end, false, *blocks};
}

Result<StoredBlocks> read_index(store::Env& env, const Segment& segment) {
  if (!segment.is_sealed) return segment.blocks;
  auto file = env.open(segment.path, store::Env::Open::existing);
  if (!file.ok()) return file.fault();
  const auto trailer = read_trailer(**file, segment.bytes);
  if (!trailer.ok()) return trailer.fault();
  const Fault damage = make_fault("{}: its index is corrupted", segment.path);
  if (!*trailer) return damage;
  const uint64_t begin = (*trailer)->index_offset;
  const auto index = (*file)->read_at(begin, segment.bytes - kTrailerBytes - begin);
  if (!index.ok()) return index.fault();
  StoredBlocks blocks;
  uint64_t offset = 0;
  for (std::string_view rest = *index; !rest.empty();) {
    const auto head = decode_head(rest);
    if (!head || !is_intact(rest)) return damage;
    const std::string filter(rest.substr(head->head_bytes(), head->filter_bytes));
    blocks.push_back(std::make_shared<const StoredBlock>(StoredBlock{*head, filter, offset}));
    rest.remove_prefix(head->head_bytes() + filter.size());
    offset += head->block_bytes();
  }
  if (offset != begin || blocks.empty() || span_of(blocks) != segment.span) return damage;
  return blocks;
}

Result<std::string> read_records(store::Env& env, const Segment& segment, const StoredBlock& block) {
  if (block.batch) return block.batch->records.unpacked();
  auto file = env.open(segment.path, store::Env::Open::existing);
  if (!file.ok()) return file.fault();
  const auto packed = read_packed(**file, block);
  if (!packed.ok()) return packed.fault();
  return unpack_block(segment, block, *packed);
}

Status verify_segment(store::Env& env, const Segment& segment) {
  const auto blocks = read_index(env, segment);
  if (!blocks.ok()) return blocks.fault();
  const auto file = env.open(segment.path, store::Env::Open::existing);
  if (!file.ok()) return file.fault();
  for (const auto& listed : *blocks) {
    const auto block = read_block(**file, listed->offset, listed->offset + listed->head.block_bytes());
    if (!block.ok()) return block.fault();
    if (!*block) return make_fault("{}: at offset {}: the block is corrupted", segment.path, listed->offset);
  }
  return ok_status();
}

Result<std::vector<StoredBlocks>> intact_blocks(store::Env& env, const Segment& segment) {
  auto file = env.open(segment.path, store::Env::Open::existing);
  if (!file.ok()) return file.fault();
  auto blocks = read_index(env, segment);
  if (!blocks.ok()) blocks = read_blocks(**file, segment.bytes);
  if (!blocks.ok()) return blocks.fault();
  std::vector<StoredBlocks> sequences(1);
  bool is_in_bad_group = false;
  for (const auto& block : *blocks) {
    const auto packed = read_packed(**file, *block);
    if (!packed.ok()) return packed.fault();
    const bool is_bad = is_in_bad_group || !unpack(block->head, *packed).ok();
    is_in_bad_group = is_bad && block->head.traits.is_continued;
    if (is_bad) {
      drop_incomplete_group(sequences.back());
      sequences.emplace_back();
    } else {
      sequences.back().push_back(block);
    }
  }
  std::erase_if(sequences, [](const StoredBlocks& sequence) { return sequence.empty(); });
  return sequences;
}

Result<Segment> copy_blocks(store::Env& env, const Segment& source, const StoredBlocks& blocks,
                            const std::string& path, const EditRecords& edit) {
  auto from = env.open(source.path, store::Env::Open::existing);
  if (!from.ok()) return from.fault();
  auto to = env.open(path, store::Env::Open::create);
  if (!to.ok()) return to.fault();
  StoredBlocks copies;
  uint64_t offset = 0;
  for (const auto& block : blocks) {
    auto packed = read_packed(**from, *block);
    if (!packed.ok()) return packed.fault();
    StoredBlock copy{block->head, block->filter, offset};
    if (edit) {
      auto records = unpack_block(source, *block, *packed);
      if (!records.ok()) return records.fault();
      const auto is_edited = edit(block->head, *records);
      if (!is_edited.ok()) return is_edited.fault();
      if (*is_edited) *packed = repack(copy.head, *records);
    }
    if (Status done = (*to)->write_at(offset, encode_head(copy.head, copy.filter) + *packed); !done.ok())
      return done.fault();
    offset += copy.head.block_bytes();
    copies.push_back(std::make_shared<const StoredBlock>(std::move(copy)));
  }
  return seal_file(**to, path, copies);
}

}  // namespace paddock::history
