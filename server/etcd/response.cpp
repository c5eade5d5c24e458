#include "server/etcd/response.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "protocol/etcd/codec.h"
#include "server/etcd/evaluate.h"
#include "server/etcd/fields.h"

namespace paddock::etcd {
namespace {

constexpr size_t kQuickBytes = size_t{16} << 10;
// A response of this size takes less memory than the call that would wait for room.
constexpr size_t kTinyBytes = 512;
// Below the 256 KiB from which each allocation maps new pages (server/system/process.cpp).
constexpr size_t kResponsePieceBytes = size_t{224} << 10;

// Field numbers of etcd's responses.
constexpr uint32_t kRangeKvs = 2;
constexpr uint32_t kRangeMore = 3;
constexpr uint32_t kRangeCount = 4;
constexpr uint32_t kPutPrevKv = 2;
constexpr uint32_t kDeletePrevKvs = 3;
constexpr uint32_t kTxnResponses = 3;
constexpr uint32_t kStreamRangeResponse = 1;

void append_count(std::string& out, const RangeReader& reader) {
  append_number_field(out, kRangeMore, reader.has_more() ? 1 : 0);
  append_number_field(out, kRangeCount, reader.count());
}

}  // namespace

std::optional<std::string> quick_response(const Request& request, const Index& index,
                                          const ResponseHeader& header, const Outbox& outbox, CallId call) {
  if (const auto* put = std::get_if<PutRequest>(&request); put != nullptr && !put->prev_kv) {
    return encode(HeaderResponse{header});
  }
  const auto* range = std::get_if<RangeRequest>(&request);
  if (range == nullptr || !range->range_end.empty() || range->revision > 0 || range->keys_only ||
      range->count_only || range->min_mod_revision != 0 || range->max_mod_revision != 0 ||
      range->min_create_revision != 0 || range->max_create_revision != 0) {
    return std::nullopt;
  }
  const Version* version = index.get(range->key, end_of(header.revision));
  if (version == nullptr) return encode(HeaderResponse{header});
  if (version->size > kQuickBytes || (version->size > kTinyBytes && outbox.room(call) == 0))
    return std::nullopt;
  std::string response;
  response.reserve(version->size + 64);
  encode(HeaderResponse{header}, response);
  append_field(response, kRangeKvs, version->encoded());
  append_number_field(response, kRangeCount, 1);
  return response;
}

// --- The parts

Error Response::begin(const Request& request, bool is_stream) {
  is_stream_ = is_stream;
  Error error = Error::malformed_request;
  if (const auto* range = std::get_if<RangeRequest>(&request)) error = add(*range, &header_);
  if (const auto* put = std::get_if<PutRequest>(&request)) error = add(*put, &header_);
  if (const auto* deletion = std::get_if<DeleteRangeRequest>(&request)) error = add(*deletion, &header_);
  if (const auto* txn = std::get_if<TxnRequest>(&request)) error = add(*txn, &header_);
  return error == Error::ok && take_change() != nullptr ? Error::corrupt : error;
}

// The next change that the leader has made for this request, or null.
const Change* Response::take_change() {
  if (header_.revision == base_) return nullptr;
  const auto change = index_.log_from(next_);
  if (change == index_.log().end() || change->position != next_) return nullptr;
  ++next_;
  return &*change;
}

ResponseHeader Response::inner_header() const {
  return {.revision = next_ == end_of(base_) ? base_ : base_ + 1};
}

void Response::add_bytes(std::string bytes) {
  parts_.push_back({Part::Kind::bytes, 0, std::move(bytes)});
}

void Response::add_keys(const RangeRequest& range, Position at, uint32_t field) {
  oldest_ = std::min(oldest_, at);
  parts_.push_back({Part::Kind::keys, readers_.size()});
  readers_.emplace_back(range, at, field);
}

// In each add(), `header` is null for an operation of a transaction.
Error Response::add(const RangeRequest& range, const ResponseHeader* header) {
  if (const Error error = check_read_revision(range.revision, base_, compact_revision_); error != Error::ok) {
    return error;
  }
  reads_history_ = reads_history_ || range.revision > 0;
  add_bytes(encode(HeaderResponse{header != nullptr ? *header : inner_header()}));
  add_keys(range, range.revision > 0 ? end_of(range.revision) : next_, kRangeKvs);
  parts_.push_back({Part::Kind::count, readers_.size() - 1});
  return Error::ok;
}

Error Response::add(const PutRequest& put, const ResponseHeader* header) {
  const Change* change = take_change();
  if (change == nullptr || change->deletion || change->key->name() != put.key) return Error::corrupt;
  add_bytes(encode(HeaderResponse{header != nullptr ? *header : inner_header()}));
  if (put.prev_kv) add_keys({.key = put.key}, change->position, kPutPrevKv);
  return Error::ok;
}

Error Response::add(const DeleteRangeRequest& deletion, const ResponseHeader* header) {
  // If the next change deletes a key of the range, it is this operation's. A search for keys in the range
  // could pass over a million deleted ones.
  const Change* change = take_change();
  if (change != nullptr &&
      (!change->deletion || change->deletion->keys.empty() ||
       !KeyRange{deletion.key, deletion.range_end}.contains(change->deletion->keys.front()->name()))) {
    --next_;
    change = nullptr;
  }
  const size_t deleted = change == nullptr ? 0 : change->deletion->keys.size();
  add_bytes(encode(
      DeleteRangeResponse{header != nullptr ? *header : inner_header(), static_cast<int64_t>(deleted)}));
  if (deletion.prev_kv && change != nullptr) {
    add_keys({.key = deletion.key, .range_end = deletion.range_end}, change->position, kDeletePrevKvs);
  }
  return Error::ok;
}

Error Response::add(const TxnRequest& txn, const ResponseHeader* header) {
  const bool succeeded = comparisons_hold(txn, index_, end_of(base_));
  add_bytes(encode(TxnResponse{header != nullptr ? *header : ResponseHeader{}, succeeded, {}}));
  for (const RequestOp& op : succeeded ? txn.success : txn.failure) {
    parts_.push_back({Part::Kind::open, kTxnResponses});
    parts_.push_back({Part::Kind::open, op.request.index()});  // ResponseOp numbers its fields alike
    const Error error = std::visit(
        [this](const auto& request) {
          if constexpr (std::is_same_v<decltype(request), const std::monostate&>) {
            return Error::key_not_found;
          } else {
            return this->add(request, nullptr);
          }
        },
        op.request);
    if (error != Error::ok) return error;
    parts_.push_back({Part::Kind::close});
    parts_.push_back({Part::Kind::close});
  }
  return Error::ok;
}

// --- Sending

bool Response::measure(Budget& budget) {
  for (; measured_ < readers_.size(); ++measured_) {
    RangeReader& reader = readers_[measured_];
    sort_bytes_ -= reader.sort_bytes();
    const bool is_measured = reader.measure(index_, budget);
    sort_bytes_ += reader.sort_bytes();
    if (!is_measured) return false;
  }
  if (measured_ > readers_.size()) return true;
  ++measured_;
  // Backwards, because a nested message begins with its size.
  std::vector<size_t> size_at_close;
  for (auto part = parts_.rbegin(); part != parts_.rend(); ++part) {
    if (part->kind == Part::Kind::close) size_at_close.push_back(size_);
    if (part->kind == Part::Kind::keys) size_ += readers_[part->number].size();
    if (part->kind == Part::Kind::count) append_count(part->bytes, readers_[part->number]);
    if (part->kind == Part::Kind::open) {
      append_field_head(part->bytes, static_cast<uint32_t>(part->number), size_ - size_at_close.back());
      size_at_close.pop_back();
    }
    size_ += part->bytes.size();
  }
  return true;
}

bool Response::write(std::string& out, size_t limit, Budget& budget, bool cuts) {
  for (; written_ < parts_.size(); ++written_) {
    const Part& part = parts_[written_];
    out += part.bytes;
    if (part.kind == Part::Kind::keys && !readers_[part.number].write(index_, out, limit, budget, cuts))
      return false;
  }
  return true;
}

Response::Progress Response::send(Outbox& outbox, CallId call, Budget& budget) {
  if (!measure(budget)) return Progress::more;
  const size_t room = size_ <= kTinyBytes ? size_ : outbox.room(call);
  if (room == 0) return Progress::blocked;
  const size_t limit = std::min(room, kResponsePieceBytes);
  if (is_stream_) return send_stream_piece(outbox, call, limit, budget);

  std::string piece;
  piece.reserve(std::min(size_ - sent_, limit + limit / 16));
  // Otherwise each of many readers would get a copy of one large value.
  const bool is_complete = write(piece, limit, budget, /*cuts=*/outbox.is_full());
  const bool is_first = sent_ == 0;
  sent_ += piece.size();
  if (is_first && is_complete) {
    outbox.reply(call, std::move(piece));
    return Progress::done;
  }
  if (piece.capacity() > 2 * piece.size()) piece.shrink_to_fit();  // the outbox counts only the size
  if (is_first) {
    outbox.begin_message(call, size_, std::move(piece));
  } else if (!piece.empty()) {
    outbox.continue_message(call, std::move(piece));
  }
  if (is_complete) outbox.finish(call);
  return is_complete ? Progress::done : Progress::more;
}

// Each piece is a message of its own, unless it continues a KeyValue. The message with the last KeyValue has
// the header and the count, because Kubernetes stops reading at the key that completes its page.
Response::Progress Response::send_stream_piece(Outbox& outbox, CallId call, size_t limit, Budget& budget) {
  std::string keys;
  RangeReader& reader = readers_.front();
  const size_t rest = reader.cut_bytes();
  const bool is_complete = reader.write(index_, keys, rest > 0 ? std::min(limit, rest) : limit, budget,
                                        /*cuts=*/rest > 0 || outbox.is_full());
  if (keys.empty() && !is_complete) return Progress::more;
  if (rest > 0) {
    outbox.continue_message(call, std::move(keys));
  } else {
    begin_stream_message(outbox, call, keys);
  }
  if (is_complete) outbox.finish(call);
  return is_complete ? Progress::done : Progress::more;
}

void Response::begin_stream_message(Outbox& outbox, CallId call, std::string_view keys) const {
  const RangeReader& reader = readers_.front();
  const bool is_last = reader.has_begun_all();
  const std::string_view header = is_last ? std::string_view(parts_.front().bytes) : std::string_view();
  const std::string_view count = is_last ? std::string_view(parts_.back().bytes) : std::string_view();
  const size_t size = header.size() + keys.size() + count.size();
  std::string message;
  message.reserve(field_size(size));
  append_field_head(message, kStreamRangeResponse, size + reader.cut_bytes());
  // A KeyValue that was cut must end the piece. Protobuf allows the fields in any order.
  if (reader.cut_bytes() > 0) {
    message.append(header).append(count).append(keys);
  } else {
    message.append(header).append(keys).append(count);
  }
  outbox.begin_message(call, field_size(size + reader.cut_bytes()), std::move(message));
}

std::string Response::whole() {
  Budget budget = Budget::unlimited();
  measure(budget);
  std::string response;
  response.reserve(size_);
  write(response, SIZE_MAX, budget, /*cuts=*/false);
  return response;
}

}  // namespace paddock::etcd
