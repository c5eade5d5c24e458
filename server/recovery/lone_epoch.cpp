#include "server/recovery/lone_epoch.h"

#include <algorithm>
#include <cmath>

#include "protocol/txn/txn.h"
#include "znode/reserved.h"

namespace paddock::recovery {

using client::OpCode;

uint32_t epochs_to_skip(int64_t age_ms) {
  constexpr double kMaxEpochsForAge = 400'000;
  return kSkippedEpochs +
         static_cast<uint32_t>(std::min(std::sqrt(static_cast<double>(age_ms)), kMaxEpochsForAge));
}

std::string lone_lineage(const zab::Lineage& lineage, const zab::EpochMark& mark) {
  zab::Lineage next = lineage.followed_by(mark, mark.previous_zxid.epoch(), {});
  next.owner.reset();
  return encode_lineage(next);
}

std::string header_txn(const znode::State& state, const etcd::Header& header, Zxid zxid, WallTime now) {
  const std::string data = etcd::encode_header(header);
  const auto encode = [&](OpCode type, const txn::TxnBody& body) {
    return txn::encode_txn({{0, 0, zxid.value, now.ms, static_cast<int32_t>(type)}, body, {}});
  };
  const znode::NodeIndex root = state.tree().find(znode::kReservedRoot);
  if (root == znode::kNoNode)
    return encode(OpCode::create, txn::CreateTxn{znode::kReservedRoot, data, znode::reserved_acl()});
  return encode(OpCode::set_data,
                txn::SetDataTxn{znode::kReservedRoot, data, state.tree().persisted(root).version});
}

std::string empty_txn(Zxid zxid, WallTime now) {
  return txn::encode_txn(
      {{0, 0, zxid.value, now.ms, static_cast<int32_t>(OpCode::error)}, txn::ErrorTxn{}, {}});
}

}  // namespace paddock::recovery
