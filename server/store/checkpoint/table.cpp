#include "server/store/checkpoint/table.h"

#include <leveldb/comparator.h>
#include <leveldb/env.h>
#include <leveldb/options.h>
#include <leveldb/table.h>
#include <leveldb/table_builder.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "server/store/disk_turns.h"

namespace paddock::store {
namespace {

constexpr size_t kTableBlockBytes = 32 << 10;
constexpr size_t kTableFooterBytes = 48;
constexpr size_t kTableWriteBytes = 256 << 10;
// An idle log can wake up and then wait for a sync of a table, so that one must be short.
constexpr uint64_t kTableSyncBytes = 8 << 20;
// After a block that compresses poorly, this much is stored as it is before the next attempt.
constexpr uint64_t kCompressionPauseBytes = 16 * kTableBlockBytes;

std::string_view view_of(const leveldb::Slice& slice) {
  return {slice.data(), slice.size()};
}

leveldb::Slice slice_of(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}

class InternalKeyOrder final : public leveldb::Comparator {
 public:
  int Compare(const leveldb::Slice& left, const leveldb::Slice& right) const override {
    // The scan reports a key that is too short.
    if (left.size() < kTagBytes || right.size() < kTagBytes) return left.compare(right);
    return compare_internal_keys(view_of(left), view_of(right));
  }
  const char* Name() const override { return "paddock.InternalKeyOrder"; }
  void FindShortestSeparator(std::string* /*start*/, const leveldb::Slice& /*limit*/) const override {}
  void FindShortSuccessor(std::string* /*key*/) const override {}
};

leveldb::Options table_options(const InternalKeyOrder& order, bool compresses = false) {
  leveldb::Options options;
  options.comparator = &order;
  options.paranoid_checks = true;  // verifies the index
  options.block_size = kTableBlockBytes;
  options.compression = compresses ? leveldb::kSnappyCompression : leveldb::kNoCompression;
  return options;
}

// Keeps the first fault for its owner, and writes nothing after it.
class TableOutput final : public leveldb::WritableFile {
 public:
  void open(Env& env, const std::string& path) {
    auto file = env.open(path, Env::Open::create);
    status_ = file.ok() ? (*file)->truncate(0) : file.fault();
    if (status_.ok()) file_ = std::move(*file);
    turns_ = env.turns_of(path);
    buffer_.reserve(2 * kTableWriteBytes);
  }
  void finish() {
    write_buffer();
    if (status_.ok()) status_ = file_->sync_data();
  }
  const Status& status() const { return status_; }

  leveldb::Status Append(const leveldb::Slice& data) override {
    buffer_.append(data.data(), data.size());
    if (buffer_.size() >= kTableWriteBytes) write_buffer();
    if (status_.ok() && written_ - synced_ >= kTableSyncBytes) {
      status_ = file_->sync_data();
      synced_ = written_;
      written_back_ = written_ - written_ % File::kPageBytes;
    }
    return {};
  }
  leveldb::Status Close() override { return {}; }
  leveldb::Status Flush() override { return {}; }
  leveldb::Status Sync() override { return {}; }

 private:
  void write_buffer() {
    if (status_.ok() && !buffer_.empty()) status_ = file_->write_at(written_, buffer_);
    written_ += buffer_.size();
    buffer_.clear();
    if (turns_ != nullptr) write_back_in_turns();
  }
  // Pieces end at page boundaries, so that no page is written twice.
  void write_back_in_turns() {
    while (status_.ok()) {
      const std::optional<size_t> piece = turns_->piece_bytes();
      if (!piece || written_ - written_back_ < *piece) return;
      status_ = turns_->in_turn(
          [&] { return file_->write_back(written_back_, *piece, File::WriteBack::complete); });
      written_back_ += *piece;
    }
  }

  std::unique_ptr<File> file_;
  DiskTurns* turns_ = nullptr;
  std::string buffer_;
  uint64_t written_ = 0;
  uint64_t written_back_ = 0;
  uint64_t synced_ = 0;
  Status status_ = ok_status();
};

// Builds Table::outline.
class OutlineWriter final : public leveldb::WritableFile {
 public:
  explicit OutlineWriter(const InternalKeyOrder& order) : builder_(table_options(order, true), this) {}
  ~OutlineWriter() override {
    if (!is_finished_) builder_.Abandon();
  }

  void add(std::string_view internal_key, size_t value_bytes) {
    std::array<char, sizeof(uint32_t)> size{};
    store_to(size.data(), static_cast<uint32_t>(value_bytes));
    builder_.Add(slice_of(internal_key), {size.data(), size.size()});
  }
  // A copy without spare capacity. Empty if it would exceed `max_bytes`.
  std::string finish(uint64_t max_bytes) {
    is_finished_ = true;
    builder_.Finish();
    return bytes_.size() <= max_bytes ? bytes_ : std::string();
  }

  leveldb::Status Append(const leveldb::Slice& data) override {
    bytes_.append(data.data(), data.size());
    return {};
  }
  leveldb::Status Close() override { return {}; }
  leveldb::Status Flush() override { return {}; }
  leveldb::Status Sync() override { return {}; }

 private:
  std::string bytes_;
  leveldb::TableBuilder builder_;
  bool is_finished_ = false;
};

// The footer begins with two offsets and two sizes, as varints. It has no checksum, and LevelDB allocates
// whatever size it finds there.
bool is_plausible_footer(std::string_view footer, uint64_t file_bytes) {
  size_t at = 0;
  for (int field = 0; field < 4; ++field) {
    uint64_t value = 0;
    for (int shift = 0;; shift += 7) {
      const auto byte = static_cast<uint8_t>(footer[at++]);
      value |= uint64_t{byte & 0x7fU} << shift;
      if (value > file_bytes || shift > 49) return false;
      if (byte < 0x80) break;
    }
  }
  return true;
}

// A block ends with the checksum of all its other bytes.
bool is_intact_block(std::string_view block) {
  if (block.size() < sizeof(uint32_t)) return false;
  const size_t checked = block.size() - sizeof(uint32_t);
  return load<uint32_t>(block.data() + checked) == masked_crc32c(block.substr(0, checked));
}

// The one open file of a scan, and its first fault.
struct ScanFile {
  Result<std::string> read(const Table& wanted, uint64_t offset, size_t count) {
    if (table != &wanted) {
      auto opened = env.open(wanted.path, Env::Open::existing);
      if (!opened.ok()) return opened.fault();
      file = std::move(*opened);
      table = &wanted;
    }
    return file->read_at(offset, count);
  }

  Env& env;
  const Table* table = nullptr;
  std::unique_ptr<File> file = nullptr;
  Status status = ok_status();
};

// A position in one table. While it is suspended, it holds no block.
class TableCursor final : public leveldb::RandomAccessFile {
 public:
  // It begins suspended, before the first entry.
  TableCursor(ScanFile& file, std::shared_ptr<Table> table, size_t index, TableScan::Values values)
      : file_(file),
        table_(std::move(table)),
        index_(index),
        reads_outline_(values == TableScan::Values::ignored && !table_->outline.empty()),
        key_(table_->listed.smallest) {}

  size_t index() const { return index_; }
  std::string_view internal_key() const { return key_; }
  bool is_suspended() const { return !entries_; }
  // Requires: !is_suspended().
  std::string_view value() const { return value_; }
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it reads four bytes, not a C string
  size_t value_bytes() const { return reads_outline_ ? load<uint32_t>(value_.data()) : value_.size(); }

  // Moves to the next entry, or resumes at the current one. False at the end, and after a fault.
  bool step(const leveldb::Options& options) {
    if (entries_) {
      entries_->Next();
    } else if (!resume(options)) {
      return false;
    }
    if (!passed(entries_->status()) || !entries_->Valid()) return false;
    key_ = view_of(entries_->key());
    value_ = view_of(entries_->value());
    return key_.size() >= kTagBytes || passed(leveldb::Status::Corruption("a key is too short"));
  }
  void suspend() {
    suspended_at_ = key_;
    key_ = suspended_at_;
    entries_.reset();
  }

  // The library reads either the footer or one complete block.
  leveldb::Status Read(uint64_t offset, size_t count, leveldb::Slice* result, char* scratch) const override {
    const auto bytes = read_source(offset, count);
    if (!bytes.ok()) {
      if (file_.status.ok()) file_.status = bytes.fault();
      return leveldb::Status::IOError(bytes.fault().message);
    }
    if (bytes->size() < count) return leveldb::Status::Corruption("the file is truncated");
    const uint64_t file_bytes = source_bytes();
    if (count == kTableFooterBytes && offset + count == file_bytes) {
      if (!is_plausible_footer(*bytes, file_bytes))
        return leveldb::Status::Corruption("the footer is invalid");
    } else if (has_fast_crc32c() && !is_intact_block(*bytes)) {
      return leveldb::Status::Corruption("block checksum mismatch");
    }
    std::memcpy(scratch, bytes->data(), count);
    *result = leveldb::Slice(scratch, count);
    return {};
  }

 private:
  uint64_t source_bytes() const {
    return reads_outline_ ? table_->outline.size() : table_->listed.file_bytes;
  }
  Result<std::string> read_source(uint64_t offset, size_t count) const {
    if (reads_outline_) return table_->outline.substr(std::min(offset, source_bytes()), count);
    return file_.read(*table_, offset, count);
  }
  bool resume(const leveldb::Options& options) {
    if (!reader_) {
      leveldb::Table* opened = nullptr;
      if (!passed(leveldb::Table::Open(options, this, source_bytes(), &opened))) return false;
      reader_.reset(opened);
    }
    leveldb::ReadOptions reading;
    // Read() verifies the blocks where it can: Debian builds the library without the CPU's CRC instruction.
    reading.verify_checksums = !has_fast_crc32c();
    entries_.reset(reader_->NewIterator(reading));
    if (suspended_at_.empty()) {
      entries_->SeekToFirst();
    } else {
      entries_->Seek(suspended_at_);
    }
    return true;
  }
  bool passed(const leveldb::Status& status) {
    if (!status.ok() && file_.status.ok())
      file_.status = make_fault(FaultKind::corrupt, "{}: {}", table_->path, status.ToString());
    return file_.status.ok();
  }

  ScanFile& file_;
  const std::shared_ptr<Table> table_;
  const size_t index_;
  const bool reads_outline_;
  std::unique_ptr<leveldb::Table> reader_;
  std::unique_ptr<leveldb::Iterator> entries_;
  std::string suspended_at_;
  std::string_view key_;
  std::string_view value_;
};

bool precedes(const std::unique_ptr<TableCursor>& left, const std::unique_ptr<TableCursor>& right) {
  return compare_internal_keys(left->internal_key(), right->internal_key()) < 0;
}

}  // namespace

struct TableWriter::Impl {
  Impl(Env& env_in, TableCompression compression)
      : env(env_in), may_compress(compression == TableCompression::snappy) {}

  void adapt_compression();

  Env& env;
  const bool may_compress;
  uint64_t compress_from = 0;  // an offset in the file
  uint64_t block_offset = 0;   // of the open block
  uint64_t entry_bytes_before_block = 0;
  std::shared_ptr<Table> table = std::make_shared<Table>();
  InternalKeyOrder order;
  TableOutput output;
  std::unique_ptr<OutlineWriter> outline = may_compress ? std::make_unique<OutlineWriter>(order) : nullptr;
  std::unique_ptr<leveldb::TableBuilder> builder;  // from the first entry until the table is finished
};

// Data that barely shrinks takes the longest to compress, and every later scan pays for it again.
void TableWriter::Impl::adapt_compression() {
  const uint64_t end = builder->FileSize();
  if (end == block_offset) return;
  const uint64_t entry_bytes = table->entry_bytes - entry_bytes_before_block;
  if (block_offset >= compress_from && end - block_offset > entry_bytes / 2)
    compress_from = end + kCompressionPauseBytes;
  block_offset = end;
  entry_bytes_before_block = table->entry_bytes;
  builder->ChangeOptions(table_options(order, end >= compress_from));  // fails only for another comparator
}

TableWriter::TableWriter(Env& env, std::string path, uint64_t number, TableCompression compression)
    : impl_(std::make_unique<Impl>(env, compression)) {
  impl_->table->path = std::move(path);
  impl_->table->listed.number = number;
}

TableWriter::~TableWriter() {
  if (impl_->builder) impl_->builder->Abandon();
  // On a full disk, the next start needs this space before it can remove anything.
  if (impl_->table && !impl_->table->listed.smallest.empty()) (void)impl_->env.remove(impl_->table->path);
}

Status TableWriter::add(std::string_view key, uint64_t tag, std::string_view value) {
  Table& table = *impl_->table;
  table.listed.largest = key;
  append_to(table.listed.largest, tag);
  if (!impl_->builder) {
    table.listed.smallest = table.listed.largest;
    impl_->output.open(impl_->env, table.path);
    impl_->builder = std::make_unique<leveldb::TableBuilder>(table_options(impl_->order, impl_->may_compress),
                                                             &impl_->output);
  }
  // A large value gets a block of its own, which a scan can release.
  if (value.size() > kTableBlockBytes) impl_->builder->Flush();
  impl_->builder->Add(table.listed.largest, slice_of(value));
  table.entry_bytes += key.size() + value.size();
  if (impl_->may_compress) {
    impl_->outline->add(table.listed.largest, value.size());
    impl_->adapt_compression();
  }
  return impl_->output.status();
}

Result<std::shared_ptr<Table>> TableWriter::finish() {
  const std::unique_ptr<leveldb::TableBuilder> builder = std::move(impl_->builder);
  if (!builder) return std::shared_ptr<Table>();
  builder->Finish();  // only the output can fail
  impl_->output.finish();
  if (!impl_->output.status().ok()) return impl_->output.status().fault();
  impl_->table->listed.file_bytes = builder->FileSize();
  if (impl_->may_compress) impl_->table->outline = impl_->outline->finish(impl_->table->entry_bytes / 32);
  return std::exchange(impl_->table, nullptr);
}

struct TableScan::Impl {
  explicit Impl(Env& env) : file{env} {}

  void step_first();
  void sift_down();

  ScanFile file;
  InternalKeyOrder order;
  const leveldb::Options options = table_options(order);
  std::vector<std::unique_ptr<TableCursor>> heap;  // the cursor with the lowest key is first
  std::string last_key;
  bool has_begun = false;
  Entry entry;
};

void TableScan::Impl::step_first() {
  TableCursor& cursor = *heap.front();
  if (cursor.step(options)) {
    sift_down();
    if (heap.front().get() != &cursor && cursor.value().size() > kTableBlockBytes) cursor.suspend();
  } else if (file.status.ok()) {
    file.table = nullptr;
    std::swap(heap.front(), heap.back());
    heap.pop_back();
    sift_down();
  } else {
    heap.clear();
  }
}

// Consecutive keys are often in the same table. That case takes two comparisons, unlike pop_heap and
// push_heap.
void TableScan::Impl::sift_down() {
  for (size_t parent = 0, child = 1; child < heap.size(); parent = child, child = 2 * child + 1) {
    if (child + 1 < heap.size() && precedes(heap[child + 1], heap[child])) ++child;
    if (!precedes(heap[child], heap[parent])) return;
    std::swap(heap[child], heap[parent]);
  }
}

TableScan::TableScan(Env& env, const Tables& tables, Values values) : impl_(std::make_unique<Impl>(env)) {
  for (size_t index = 0; index < tables.size(); ++index) {
    impl_->heap.push_back(std::make_unique<TableCursor>(impl_->file, tables[index], index, values));
  }
  std::sort(impl_->heap.begin(), impl_->heap.end(), precedes);
}

TableScan::~TableScan() = default;

const TableScan::Entry* TableScan::next() {
  Impl& scan = *impl_;
  if (scan.heap.empty()) return nullptr;
  do {
    scan.step_first();
    if (scan.heap.empty()) return nullptr;
  } while (scan.heap.front()->is_suspended());
  const TableCursor& cursor = *scan.heap.front();
  const std::string_view key = key_of(cursor.internal_key());
  const bool is_newest = !std::exchange(scan.has_begun, true) || key != scan.last_key;
  if (is_newest) scan.last_key = key;
  scan.entry = {key,       cursor.value(),      tag_of(cursor.internal_key()), cursor.index(),
                is_newest, cursor.value_bytes()};
  return &scan.entry;
}

const Status& TableScan::status() const {
  return impl_->file.status;
}

}  // namespace paddock::store
