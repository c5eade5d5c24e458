#include "server/store/log/wal_tail.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "protocol/jute/codec.h"
#include "protocol/txn/txn.h"

namespace paddock::store {
namespace {

constexpr size_t kRecordOverheadBytes = 128;  // in memory
constexpr size_t kReplayPieceBytes = 1 << 20;

bool is_reconfiguration(std::string_view bytes) {
  if (bytes.size() < txn::kHeaderBytes) return false;
  const auto type =
      jute::decoded<int32_t>(bytes.substr(txn::kHeaderBytes - sizeof(int32_t), sizeof(int32_t)));
  return type == static_cast<int32_t>(client::OpCode::reconfig);
}

}  // namespace

void TailCollector::add(Zxid zxid, std::string_view txn, Zxid committed) {
  records_.push_back({{}, zxid, Bytes(std::string(txn))});
  bytes_ += txn.size() + kRecordOverheadBytes;
  for (; bytes_ > max_bytes_; records_.pop_front()) {
    const Append& oldest = records_.front();
    if (oldest.zxid > committed || is_reconfiguration(oldest.txn.view())) return;
    bytes_ -= oldest.txn.size() + kRecordOverheadBytes;
    if (!unloaded_) unloaded_ = UnloadedTail{oldest, {}, 0};
    unloaded_->last = oldest.zxid;
    ++unloaded_->count;
  }
}

std::vector<Append> TailCollector::take_records() {
  std::vector<Append> records(std::make_move_iterator(records_.begin()),
                              std::make_move_iterator(records_.end()));
  records_.clear();
  bytes_ = 0;
  return records;
}

Status read_unloaded(Env& env, std::span<const Segment> segments, const UnloadedTail& tail,
                     const std::function<void(std::span<const Append>)>& take) {
  std::vector<Append> piece = {tail.first};
  size_t bytes = 0;
  Zxid reached = tail.first.zxid;
  for (const Segment& segment : segments) {
    const Zxid end = std::min(segment.end.zxid, tail.last);
    if (end <= reached) continue;
    const auto file = env.open(segment.path, Env::Open::existing);
    if (!file.ok()) return file.fault();
    SegmentCursor cursor(**file, segment.header, segment.nearest(reached), segment.end.offset);
    while (reached < end) {
      const auto record = cursor.next();
      if (!record.ok()) return record.fault();
      if (!*record) return corruption_at(segment, cursor.position());
      if ((*record)->zxid <= reached) continue;
      if (bytes >= kReplayPieceBytes) {
        take(std::exchange(piece, {}));
        bytes = 0;
      }
      reached = (*record)->zxid;
      piece.push_back({{}, reached, Bytes(std::string((*record)->payload))});
      bytes += (*record)->payload.size() + kRecordOverheadBytes;
    }
  }
  take(piece);
  return ok_status();
}

}  // namespace paddock::store
