// Streaming of very large responses. A response is evaluated at one zxid and written to its connection's
// output, but without its values (znode::Omissions). They are inserted piece by piece, as fast as the client
// reads. Other clients are served between the pieces, and no copy of the whole response exists.
//
// Threads: the loop thread.
//
// Invariants
// 1. The client receives each value as it was when the request was evaluated.
// 2. Later responses and watch events follow in the same output, so their order is unchanged.
//
// Example. The output is "..[3]..[3]..", where the values of /a and /b are omitted. A piece takes the output
// up to and including /a. A transaction then sets /b, so PinnedValues copies its old value. The next piece
// inserts that copy, and ends with the watch event for /b.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/txn/txn.h"
#include "server/zookeeper/api/output.h"
#include "znode/keeper.h"

namespace paddock::zookeeper {

// The values that all streams of a server have yet to send. A value is copied only if it changes before then.
//
// Owner: Service. It must outlive the streams, and they must end before a snapshot replaces the tree.
class PinnedValues {
 public:
  using Key = std::pair<znode::NodeIndex, int64_t>;  // the node and its mzxid

  PinnedValues(const znode::State& state, znode::OutdatedBytes outdated)
      : state_(state), outdated_(std::move(outdated)) {}

  Key pin(znode::NodeIndex node);
  // Appends the value, by reference if it is large. Returns its size.
  size_t append(const Key& key, ClientOutput& piece) const;
  void unpin(const Key& key);
  bool is_empty() const { return pins_.empty(); }

  // Call it before each transaction is applied, unless is_empty().
  void copy_changed(const txn::Txn& txn);
  size_t copied_bytes() const { return copied_bytes_; }

 private:
  struct Pin {
    uint32_t uses = 0;
    std::unique_ptr<std::string> copy;
  };

  Key key_of(znode::NodeIndex node) const { return {node, state_.tree().persisted(node).mzxid}; }
  void copy(znode::NodeIndex node);
  void copy_changed(const txn::TxnBody& body);

  const znode::State& state_;
  const znode::OutdatedBytes outdated_;
  boost::unordered_flat_map<Key, Pin> pins_;
  size_t copied_bytes_ = 0;
};

// Owner: a ClientConnection, while its output lacks values.
class ResponseStream {
 public:
  ResponseStream(PinnedValues& values, Zxid began_at) : values_(values), began_at_(began_at) {}
  ~ResponseStream();
  ResponseStream(const ResponseStream&) = delete;
  ResponseStream& operator=(const ResponseStream&) = delete;

  // Requires: the offsets lie in the connection's output, after all earlier ones.
  void add(const znode::Omissions& omissions);
  // Fills `piece` with the next `bytes` or slightly more. The last piece has all the remaining output. It
  // takes the bytes of the output's `shared` parts as it passes them.
  void next_piece(std::string_view output, znode::SharedParts& shared, size_t bytes, ClientOutput& piece);
  bool is_done() const { return gaps_.empty(); }
  size_t omitted_bytes() const { return omitted_bytes_; }  // in total
  Zxid began_at() const { return began_at_; }

 private:
  struct Gap {
    size_t offset = 0;
    PinnedValues::Key value;
  };

  // Returns the number of bytes.
  size_t take_until(size_t end, std::string_view output, znode::SharedParts& shared, ClientOutput& piece);

  PinnedValues& values_;
  const Zxid began_at_;
  std::deque<Gap> gaps_;
  size_t taken_ = 0;  // of the output
  size_t taken_parts_ = 0;
  size_t omitted_bytes_ = 0;
};

}  // namespace paddock::zookeeper
