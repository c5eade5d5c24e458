#include "server/net/wires/send_queue.h"

#include <algorithm>
#include <utility>

namespace paddock::net {
namespace {

// Small outputs are joined up to this size.
constexpr size_t kJoinedOutputBytes = 16 << 10;
// A larger string has its own mapping, whose unused pages take no memory.
constexpr size_t kLargestShrunkOutput = 4 << 20;

}  // namespace

std::string_view SendQueue::Output::piece(size_t number) const {
  const size_t part = number / 2;
  if (number % 2 == 1) return shared[part].second.view();
  const size_t begin = part == 0 ? 0 : shared[part - 1].first;
  const size_t end = part == shared.size() ? bytes.size() : shared[part].first;
  return std::string_view(bytes).substr(begin, end - begin);
}

void SendQueue::append(std::string_view bytes) {
  if (bytes.empty()) return;
  if (empty() || outputs_.back().bytes.size() + bytes.size() > kJoinedOutputBytes) outputs_.emplace_back();
  outputs_.back().bytes += bytes;
  size_ += bytes.size();
}

void SendQueue::append(std::string&& bytes, SharedParts&& shared, size_t written) {
  if (shared.empty() && bytes.size() - written <= kJoinedOutputBytes)
    return append(std::string_view(bytes).substr(written));
  // The bound on unsent responses counts the size, not the capacity.
  if (bytes.size() <= kLargestShrunkOutput && bytes.capacity() > bytes.size() + bytes.size() / 4)
    bytes.shrink_to_fit();
  size_ += bytes.size() + size_of(shared);
  outputs_.push_back({std::move(bytes), std::move(shared)});
  consume(written);
}

size_t SendQueue::head(std::span<std::string_view> views, size_t max_bytes) const {
  size_t count = 0;
  size_t piece = piece_;
  size_t offset = offset_;
  for (size_t output = output_; output < outputs_.size(); ++output, piece = 0) {
    for (; piece < outputs_[output].piece_count(); ++piece, offset = 0) {
      if (count == views.size() || max_bytes == 0) return count;
      const std::string_view view = outputs_[output].piece(piece).substr(offset, max_bytes);
      if (!view.empty()) views[count++] = view;
      max_bytes -= view.size();
    }
  }
  return count;
}

void SendQueue::consume(size_t count) {
  size_ -= count;
  if (empty()) return clear();
  for (offset_ += count; offset_ >= outputs_[output_].piece(piece_).size();) {
    Output& output = outputs_[output_];
    offset_ -= output.piece(piece_).size();
    if (piece_ % 2 == 1) output.shared[piece_ / 2].second = {};
    if (++piece_ < output.piece_count()) continue;
    const Output written = std::move(output);  // an assignment would keep the string's capacity
    ++output_;
    piece_ = 0;
  }
  if (output_ > outputs_.size() / 2)
    outputs_.erase(outputs_.begin(), outputs_.begin() + static_cast<ptrdiff_t>(std::exchange(output_, 0)));
}

}  // namespace paddock::net
