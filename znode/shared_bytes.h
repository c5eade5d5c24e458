// Responses refer to large values and cached child lists instead of copying them. The memory of such a value
// belongs to the tree. If the value changes while responses still refer to it, the tree hands the old memory
// over to them, and the last one frees it.
//
// Threads: that of the tree. The Bytes may go to any thread, and may outlive the tree.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/bytes.h"

namespace paddock::znode {

// Anything smaller is copied. It is the size of a TLS record.
inline constexpr size_t kMinSharedBytes = 16 << 10;

// The bytes that only responses keep in memory, because their value has changed.
using OutdatedBytes = std::shared_ptr<std::atomic<size_t>>;

// An output buffer omits these parts. Each has its offset in the buffer and its bytes. The offsets ascend.
using SharedParts = std::vector<std::pair<size_t, Bytes>>;

struct SharedOutput {
  void add(size_t offset, Bytes part) {
    bytes += part.size();
    parts.emplace_back(offset, std::move(part));
  }
  // The buffer is cut to this size. A part at that offset stays, because each follows its own length field.
  void truncate(size_t size) {
    for (; !parts.empty() && parts.back().first > size; parts.pop_back()) bytes -= parts.back().second.size();
  }

  SharedParts parts;
  size_t bytes = 0;  // of the parts
};

// Lends one buffer. `Memory` owns the buffer, and keeps its address when it is moved. While is_lent(), the
// buffer's owner must not change or free it except by hand_over().
template <class Memory>
class Lender {
 public:
  Bytes lend(std::string_view bytes, const OutdatedBytes& outdated) {
    if (!loan_) loan_ = std::make_shared<Loan>(outdated);
    return {{loan_, bytes.data()}, bytes.size()};  // NOLINT(bugprone-suspicious-stringview-data-usage)
  }
  bool is_lent() {
    if (loan_.use_count() > 1) return true;
    // Unlike use_count(), the release of the last reference is ordered after other threads' reads.
    loan_.reset();
    return false;
  }
  // Requires: is_lent() has returned true.
  void hand_over(Memory memory, size_t bytes) {
    loan_->memory = std::move(memory);
    loan_->bytes = bytes;
    *loan_->outdated += bytes;
    loan_.reset();
  }

 private:
  struct Loan {
    explicit Loan(OutdatedBytes count) : outdated(std::move(count)) {}
    ~Loan() { *outdated -= bytes; }
    Loan(const Loan&) = delete;
    Loan& operator=(const Loan&) = delete;

    const OutdatedBytes outdated;
    Memory memory;
    size_t bytes = 0;
  };

  std::shared_ptr<Loan> loan_;
};

}  // namespace paddock::znode
