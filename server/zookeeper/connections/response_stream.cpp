#include "server/zookeeper/connections/response_stream.h"

#include <variant>

#include "protocol/base/check.h"

namespace paddock::zookeeper {

// --- PinnedValues

PinnedValues::Key PinnedValues::pin(znode::NodeIndex node) {
  const Key key = key_of(node);
  ++pins_[key].uses;
  return key;
}

size_t PinnedValues::append(const Key& key, ClientOutput& piece) const {
  if (const Pin& pin = pins_.at(key); pin.copy) {
    piece.bytes += *pin.copy;
    return pin.copy->size();
  }
  PADDOCK_CHECK(key_of(key.first) == key, "the value of {:#x} has changed without a copy", key.second);
  const std::string_view value = state_.tree().data(key.first).view();
  if (value.size() < znode::kMinSharedBytes) {
    piece.bytes += value;
  } else {
    piece.shared.emplace_back(piece.bytes.size(), state_.tree().shared_data(key.first, outdated_));
  }
  return value.size();
}

void PinnedValues::unpin(const Key& key) {
  const auto found = pins_.find(key);
  if (--found->second.uses > 0) return;
  if (found->second.copy) copied_bytes_ -= found->second.copy->size();
  pins_.erase(found);
  if (pins_.empty()) pins_.rehash(0);  // frees the table
}

void PinnedValues::copy(znode::NodeIndex node) {
  const auto found = node == znode::kNoNode ? pins_.end() : pins_.find(key_of(node));
  if (found == pins_.end() || found->second.copy) return;
  found->second.copy = std::make_unique<std::string>(state_.tree().data(node).view());
  copied_bytes_ += found->second.copy->size();
}

void PinnedValues::copy_changed(const txn::TxnBody& body) {
  const znode::Tree& tree = state_.tree();
  if (const auto* set = std::get_if<txn::SetDataTxn>(&body)) {
    copy(tree.find(set->path.view()));
  } else if (const auto* deletion = std::get_if<txn::DeleteTxn>(&body)) {
    copy(tree.find(deletion->path.view()));
  } else if (const auto* close = std::get_if<txn::CloseSessionTxn>(&body)) {
    for (const jute::Text& path : close->paths) copy(tree.find(path.view()));
  } else if (const auto* multi = std::get_if<txn::MultiTxn>(&body)) {
    for (const txn::SubTxn& entry : multi->txns) {
      if (const auto part = txn::decode_sub_txn(entry)) copy_changed(*part);
    }
  }
}

void PinnedValues::copy_changed(const txn::Txn& txn) {
  copy_changed(txn.body);
  if (txn.header.type != static_cast<int32_t>(client::OpCode::close_session)) return;
  for (const znode::NodeIndex node : state_.tree().ephemerals_of(txn.header.session_id)) copy(node);
}

// --- ResponseStream

ResponseStream::~ResponseStream() {
  for (const Gap& gap : gaps_) values_.unpin(gap.value);
}

void ResponseStream::add(const znode::Omissions& omissions) {
  for (const znode::OmittedValue& value : omissions.values)
    gaps_.push_back({value.offset, values_.pin(value.node)});
  omitted_bytes_ += omissions.bytes;
}

void ResponseStream::next_piece(std::string_view output, znode::SharedParts& shared, size_t bytes,
                                ClientOutput& piece) {
  piece.bytes.reserve(bytes + bytes / 8);
  for (size_t size = 0; !gaps_.empty() && size < bytes; gaps_.pop_front()) {
    const Gap& gap = gaps_.front();
    size += take_until(gap.offset, output, shared, piece);
    size += values_.append(gap.value, piece);
    values_.unpin(gap.value);
  }
  if (gaps_.empty()) take_until(output.size(), output, shared, piece);
}

// A gap follows its own length field, so no shared part has its offset.
size_t ResponseStream::take_until(size_t end, std::string_view output, znode::SharedParts& shared,
                                  ClientOutput& piece) {
  size_t size = end - taken_;
  for (; taken_parts_ < shared.size() && shared[taken_parts_].first <= end; ++taken_parts_) {
    auto& [offset, part] = shared[taken_parts_];
    size += part.size();
    piece.shared.emplace_back(piece.bytes.size() + offset - taken_, std::move(part));
  }
  piece.bytes += output.substr(taken_, end - taken_);
  taken_ = end;
  return size;
}

}  // namespace paddock::zookeeper
