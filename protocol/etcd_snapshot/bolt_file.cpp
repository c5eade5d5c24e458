#include "protocol/etcd_snapshot/bolt_file.h"

#include <utility>

#include "protocol/etcd_snapshot/bolt_format.h"

namespace paddock::etcd_snapshot {
namespace {

constexpr uint64_t kSmallestPage = 1024;
constexpr uint64_t kLargestPage = 16 << 20;
constexpr size_t kMetaBytes = 64;
// A branch has at least two children, so no file has a deeper tree.
constexpr int kMaxDepth = 48;

// bbolt writes in the byte order of its host, and etcd's supported hosts are little-endian.
uint64_t little_endian(std::string_view bytes, size_t offset, size_t width) {
  uint64_t value = 0;
  for (size_t i = width; i-- > 0;) value = value << 8 | static_cast<unsigned char>(bytes[offset + i]);
  return value;
}

struct BoltMeta {
  uint64_t page_size = 0;
  uint64_t root = 0;
  uint64_t pages = 0;
  uint64_t transaction = 0;
};

Result<BoltMeta> read_meta(const ReadAt& read, uint64_t offset, uint64_t file_size) {
  if (offset + kPageHeaderBytes + kMetaBytes > file_size)
    return make_fault("it is truncated: it has only {} bytes", file_size);
  const auto bytes = read(offset + kPageHeaderBytes, kMetaBytes);
  if (!bytes) return bytes.fault();
  const std::string_view meta = *bytes;
  if (little_endian(meta, 0, 4) != kBoltMagic || little_endian(meta, 56, 8) != fnv1a(meta.substr(0, 56)))
    return make_fault("it is damaged: the meta page at offset {} has a wrong checksum", offset);
  if (const uint64_t version = little_endian(meta, 4, 4); version != kBoltVersion)
    return make_fault("it has version {} of the bbolt format; only {} is supported", version, kBoltVersion);
  const uint64_t page_size = little_endian(meta, 8, 4);
  if (page_size < kSmallestPage || page_size > kLargestPage)
    return make_fault("it is damaged: its page size is {}", page_size);
  return BoltMeta{page_size, little_endian(meta, 16, 8), little_endian(meta, 40, 8),
                  little_endian(meta, 48, 8)};
}

// bbolt itself falls back on the other meta page if one is damaged. That could silently drop the last
// transaction, so both must be intact here.
Result<BoltMeta> newest_meta(const ReadAt& read, uint64_t file_size) {
  auto first = read_meta(read, 0, file_size);
  if (!first) return first;
  auto second = read_meta(read, first->page_size, file_size);
  if (!second) return second;
  if (second->page_size != first->page_size) return make_fault("it is damaged: its meta pages disagree");
  return second->transaction > first->transaction ? second : first;
}

bool holds_its_elements(std::string_view page) {
  return page.size() >= kPageHeaderBytes &&
         little_endian(page, 10, 2) <= (page.size() - kPageHeaderBytes) / kElementBytes;
}

}  // namespace

bool BoltFile::has_signature(std::string_view head) {
  return head.size() >= kSignatureBytes && little_endian(head, kPageHeaderBytes, 4) == kBoltMagic;
}

Result<BoltFile> BoltFile::open(ReadAt read, uint64_t size) {
  const auto meta = newest_meta(read, size);
  if (!meta) return meta.fault();
  if (meta->pages > size / meta->page_size) {
    return make_fault("it is truncated: it holds {} of {} pages of {} bytes", size / meta->page_size,
                      meta->pages, meta->page_size);
  }
  BoltFile file(std::move(read));
  file.page_size_ = meta->page_size;
  file.is_read_.resize(meta->pages);
  const Visitor add_bucket = [&](std::string_view name, std::string_view header) -> Status {
    if (header.size() < kBucketHeaderBytes) return make_fault("it is damaged: a bucket has no header");
    file.buckets_.emplace(name, header);
    return ok_status();
  };
  Scan scan{add_bucket, true};
  if (const Status scanned = file.scan_page(meta->root, 0, scan); !scanned) return scanned.fault();
  return file;
}

Status BoltFile::scan(std::string_view bucket, const Visitor& visit) {
  const auto found = buckets_.find(bucket);
  if (found == buckets_.end()) return ok_status();
  const std::string_view header = found->second;
  Scan scan{visit};
  if (const uint64_t root = little_endian(header, 0, 8); root != 0) return scan_page(root, 0, scan);
  return scan_leaf(header.substr(kBucketHeaderBytes), scan);
}

Result<std::string> BoltFile::read_page(uint64_t id) {
  if (id < 2 || id >= is_read_.size()) return make_fault("it is damaged: page {} does not exist", id);
  auto page = read_(id * page_size_, page_size_);
  if (!page) return page;
  const uint64_t count = 1 + little_endian(*page, 12, 4);
  if (little_endian(*page, 0, 8) != id || count > is_read_.size() - id)
    return make_fault("it is damaged: page {} has a wrong header", id);
  for (uint64_t part = id; part < id + count; ++part) {
    if (is_read_[part]) return make_fault("it is damaged: page {} is used twice", part);
    is_read_[part] = true;
  }
  return count == 1 ? std::move(page) : read_(id * page_size_, count * page_size_);
}

Status BoltFile::scan_page(uint64_t id, int depth, Scan& scan) {
  const auto page = read_page(id);
  if (!page) return page.fault();
  const uint64_t type = little_endian(*page, 8, 2);
  if (type == kLeafPage) return scan_leaf(*page, scan);
  const uint64_t count = little_endian(*page, 10, 2);
  if (type != kBranchPage || count == 0 || !holds_its_elements(*page) || depth >= kMaxDepth)
    return make_fault("it is damaged: page {} is not a valid branch or leaf", id);
  for (size_t i = 0; i < count; ++i) {
    const uint64_t child = little_endian(*page, kPageHeaderBytes + i * kElementBytes + 8, 8);
    if (Status scanned = scan_page(child, depth + 1, scan); !scanned) return scanned;
  }
  return ok_status();
}

Status BoltFile::scan_leaf(std::string_view page, Scan& scan) {
  if (!holds_its_elements(page) || little_endian(page, 8, 2) != kLeafPage)
    return make_fault("it is damaged: a leaf page has a wrong header");
  const uint64_t count = little_endian(page, 10, 2);
  // Entries must not overlap, or a small file could yield a huge amount of data.
  uint64_t used = kPageHeaderBytes + count * kElementBytes;
  for (size_t i = 0; i < count; ++i) {
    const size_t element = kPageHeaderBytes + i * kElementBytes;
    const bool is_bucket = (little_endian(page, element, 4) & kBucketElement) != 0;
    const uint64_t start = element + little_endian(page, element + 4, 4);
    const uint64_t key_size = little_endian(page, element + 8, 4);
    const uint64_t value_size = little_endian(page, element + 12, 4);
    if (start < used || start + key_size + value_size > page.size() || is_bucket != scan.holds_buckets)
      return make_fault("it is damaged: page {} has an invalid entry", little_endian(page, 0, 8));
    used = start + key_size + value_size;
    const std::string_view key = page.substr(start, key_size);
    if (scan.last_key && key <= *scan.last_key)
      return make_fault("it is damaged: the keys of page {} are out of order", little_endian(page, 0, 8));
    scan.last_key = key;
    if (Status visited = scan.visit(key, page.substr(start + key_size, value_size)); !visited) return visited;
  }
  return ok_status();
}

}  // namespace paddock::etcd_snapshot
