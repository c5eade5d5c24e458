#include "protocol/etcd_snapshot/bolt_writer.h"

#include <array>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/etcd_snapshot/bolt_format.h"

namespace paddock::etcd_snapshot {
namespace {

constexpr size_t kWrittenPageBytes = 4096;
// A leaf of one page would be half empty with values of a few KiB, which Kubernetes has. bbolt splits a large
// leaf when it first changes it.
constexpr size_t kLeafBytes = 8 * kWrittenPageBytes;
// So many revisions fit a branch of one page.
constexpr size_t kBranchChildren = 116;
// bbolt asserts this of every branch when it deletes keys.
constexpr size_t kMinBranchChildren = 2;
constexpr uint64_t kFreelistPageId = 2;

void append_little_endian(std::string& out, uint64_t number, size_t width) {
  std::array<char, 8> bytes{};
  for (size_t i = 0; i < width; ++i) bytes[i] = static_cast<char>(number >> (8 * i));
  out.append(bytes.data(), width);
}

size_t pages_for(size_t bytes) {
  return (bytes + kWrittenPageBytes - 1) / kWrittenPageBytes;
}

std::string meta_of(uint64_t pages, uint64_t transaction) {
  std::string meta;
  append_little_endian(meta, kBoltMagic, 4);
  append_little_endian(meta, kBoltVersion, 4);
  append_little_endian(meta, kWrittenPageBytes, 4);
  append_little_endian(meta, 0, 4);          // flags
  append_little_endian(meta, pages - 1, 8);  // the list of buckets
  append_little_endian(meta, 0, 8);          // its sequence
  append_little_endian(meta, kFreelistPageId, 8);
  append_little_endian(meta, pages, 8);
  append_little_endian(meta, transaction, 8);
  append_little_endian(meta, fnv1a(meta), 8);
  return meta;
}

}  // namespace

BoltWriter::BoltWriter(uint64_t size, std::string& out) : out_(&out), next_page_(0) {
  for (uint64_t transaction = 0; transaction < 2; ++transaction) {
    const std::string meta = meta_of(size / kWrittenPageBytes, transaction);
    begin_page(kMetaPage, 0, kPageHeaderBytes + meta.size());
    out.append(meta);
    end_page(kPageHeaderBytes + meta.size());
  }
  begin_page(kFreelistPage, 0, kPageHeaderBytes);
  end_page(kPageHeaderBytes);
}

void BoltWriter::add(std::string_view key, std::string_view value) {
  if (!elements_.empty() && leaf_bytes() + kElementBytes + key.size() + value.size() > kLeafBytes)
    add_child(0, write_leaf(0));
  if (elements_.empty()) first_key_ = key;
  elements_.push_back({key.size(), value.size()});
  content_bytes_ += key.size() + value.size();
  if (out_ != nullptr) content_.append(key).append(value);
}

void BoltWriter::end_bucket(std::string_view name) {
  add_child(0, write_leaf(0));
  size_t level = 0;
  for (; levels_[level].size() > 1; ++level) add_child(level + 1, write_branch(level, levels_[level].size()));
  roots_.emplace(name, levels_[level].front().page);
  levels_.clear();
}

uint64_t BoltWriter::finish() {
  for (const auto& [name, root] : roots_) {
    std::string header;
    append_little_endian(header, root, 8);
    header.resize(kBucketHeaderBytes);
    add(name, header);
  }
  const uint64_t root = write_leaf(kBucketElement).page;
  PADDOCK_CHECK(root + 1 == next_page_ && levels_.empty(), "the list of buckets is larger than a page");
  return next_page_ * kWrittenPageBytes;
}

// A level that has a parent always keeps enough pages for another branch.
void BoltWriter::add_child(size_t level, Child child) {
  if (level == levels_.size()) levels_.emplace_back();
  levels_[level].push_back(std::move(child));
  if (levels_[level].size() == kBranchChildren + kMinBranchChildren)
    add_child(level + 1, write_branch(level, kBranchChildren));
}

size_t BoltWriter::leaf_bytes() const {
  return kPageHeaderBytes + elements_.size() * kElementBytes + content_bytes_;
}

// An element has the distance from itself to its key.
BoltWriter::Child BoltWriter::write_leaf(uint64_t flags) {
  const uint64_t page = begin_page(kLeafPage, elements_.size(), leaf_bytes());
  if (out_ != nullptr) {
    size_t distance = elements_.size() * kElementBytes;
    for (const Element& element : elements_) {
      append_little_endian(*out_, flags | uint64_t{distance} << 32, 8);
      append_little_endian(*out_, element.key_size | uint64_t{element.value_size} << 32, 8);
      distance = distance + element.key_size + element.value_size - kElementBytes;
    }
    out_->append(content_);
  }
  end_page(leaf_bytes());
  elements_.clear();
  content_.clear();
  content_bytes_ = 0;
  return {std::exchange(first_key_, {}), page};
}

// Takes the first `count` pages of the level as its children.
BoltWriter::Child BoltWriter::write_branch(size_t level, size_t count) {
  std::vector<Child>& children = levels_[level];
  size_t bytes = kPageHeaderBytes + count * kElementBytes;
  for (size_t i = 0; i < count; ++i) bytes += children[i].first_key.size();
  Child branch{children.front().first_key, begin_page(kBranchPage, count, bytes)};
  if (out_ != nullptr) {
    size_t distance = count * kElementBytes;
    for (size_t i = 0; i < count; ++i) {
      append_little_endian(*out_, distance | uint64_t{children[i].first_key.size()} << 32, 8);
      append_little_endian(*out_, children[i].page, 8);
      distance = distance + children[i].first_key.size() - kElementBytes;
    }
    for (size_t i = 0; i < count; ++i) out_->append(children[i].first_key);
  }
  end_page(bytes);
  children.erase(children.begin(), children.begin() + static_cast<ptrdiff_t>(count));
  return branch;
}

// `bytes` includes the header. Returns the id of the page.
uint64_t BoltWriter::begin_page(uint64_t type, size_t elements, size_t bytes) {
  if (out_ != nullptr) {
    append_little_endian(*out_, next_page_, 8);
    append_little_endian(*out_, type, 2);
    append_little_endian(*out_, elements, 2);
    append_little_endian(*out_, pages_for(bytes) - 1, 4);
  }
  return std::exchange(next_page_, next_page_ + pages_for(bytes));
}

void BoltWriter::end_page(size_t bytes) {
  if (out_ != nullptr) out_->append(pages_for(bytes) * kWrittenPageBytes - bytes, '\0');
}

}  // namespace paddock::etcd_snapshot
