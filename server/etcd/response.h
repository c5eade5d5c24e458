// Response: the response to a Range, RangeStream, Put, DeleteRange or Txn, produced in slices and in
// bounded memory. Results never travel between servers. The response to a write is read from the history
// after its transaction is applied: each operation reads at the position that it had in its revision.
//
// The request and the index must outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/etcd/call.h"
#include "server/etcd/budget.h"
#include "server/etcd/index.h"
#include "server/etcd/range_reader.h"
#include "server/etcd/request.h"

namespace paddock::etcd {

// The response to the most frequent requests, a plain put and a small read of one current key, without the
// cost of a Response. Nothing for other requests, or if the call must wait for room in the outbox.
std::optional<std::string> quick_response(const Request& request, const Index& index,
                                          const ResponseHeader& header, const Outbox& outbox, CallId call);

class Response {
 public:
  // `base`: the revision before the request. The header has the revision after it.
  Response(const Index& index, const ResponseHeader& header, int64_t base, int64_t compact_revision)
      : index_(index), header_(header), base_(base), compact_revision_(compact_revision) {}

  // Call it once, before the index changes. Error::corrupt: the leader has made other changes than the
  // request implies.
  [[nodiscard]] Error begin(const Request& request, bool is_stream);

  // False: the sweep has removed versions that the response needs, so it cannot go on.
  bool is_intact() const { return index_.is_intact(oldest_); }
  // The lowest position at which it reads, or kNever.
  Position oldest() const { return oldest_; }
  bool reads_history() const { return reads_history_; }

  enum class Progress : uint8_t {
    more,
    blocked,  // wait for room in the outbox
    done,     // everything is sent, and the call has ended
  };
  // Requires: is_intact().
  Progress send(Outbox& outbox, CallId call, Budget& budget);
  // Returns true when the size is known. send() calls it too. Requires: is_intact().
  bool measure(Budget& budget);
  bool is_measured() const { return measured_ > readers_.size(); }
  // The whole response at once, for a caller inside the server. Requires: it is not a stream.
  std::string whole();
  size_t size() const { return size_; }
  // The memory of its sorted ranges.
  size_t sort_bytes() const { return sort_bytes_; }

 private:
  // A response is a sequence of parts.
  struct Part {
    enum class Kind : uint8_t {
      bytes,
      open,   // begins the nested message with the number `number`
      close,  // ends it
      keys,   // the KeyValues of the reader with the index `number`
      count,  // RangeResponse::more and count of that reader
    };
    Kind kind;
    size_t number = 0;
    std::string bytes{};
  };

  ResponseHeader inner_header() const;
  void add_bytes(std::string bytes);
  void add_keys(const RangeRequest& range, Position at, uint32_t field);
  Error add(const RangeRequest& range, const ResponseHeader* header);
  Error add(const PutRequest& put, const ResponseHeader* header);
  Error add(const DeleteRangeRequest& deletion, const ResponseHeader* header);
  Error add(const TxnRequest& txn, const ResponseHeader* header);
  const Change* take_change();
  bool write(std::string& out, size_t limit, Budget& budget, bool cuts);
  Progress send_stream_piece(Outbox& outbox, CallId call, size_t limit, Budget& budget);
  void begin_stream_message(Outbox& outbox, CallId call, std::string_view keys) const;

  const Index& index_;
  const ResponseHeader header_;
  const int64_t base_;
  const int64_t compact_revision_;
  bool is_stream_ = false;
  bool reads_history_ = false;
  Position next_ = end_of(base_);  // of the request's next change
  Position oldest_ = kNever;       // at which a reader reads
  std::vector<Part> parts_;
  std::vector<RangeReader> readers_;
  size_t measured_ = 0;  // readers; one more once the size is known
  size_t written_ = 0;   // parts
  size_t size_ = 0;
  size_t sent_ = 0;
  size_t sort_bytes_ = 0;
};

}  // namespace paddock::etcd
