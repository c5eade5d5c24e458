#include "server/zab/packets.h"

#include <string>

#include "protocol/client/opcode.h"
#include "protocol/client/records.h"
#include "protocol/jute/codec.h"

namespace paddock::zab {
namespace {

constexpr size_t kPacketHead = 4 + 8 + 4 + 4;
constexpr std::string_view kNullVector = "\xff\xff\xff\xff";

struct PacketPrefix {
  int32_t type;
  int64_t zxid;
  int32_t data_bytes;
};
static_assert(jute::min_encoded_size<PacketPrefix>() == kPacketDataOffset);

std::string int_bytes(int32_t value) {
  std::string bytes;
  jute::Writer(bytes).write_int(value);
  return bytes;
}

}  // namespace

Bytes encode_packet(PacketType type, Zxid zxid, const quorum::Buffer& data, std::string_view authinfo) {
  std::string bytes;
  bytes.reserve(kPacketHead + data.size() + authinfo.size());
  jute::Writer writer(bytes);
  writer.write_int(static_cast<int32_t>(type));
  writer.write_long(zxid.value);
  writer.write_buffer(data);
  if (authinfo.empty()) {
    writer.write_int(-1);
  } else {
    writer.write_raw(authinfo);
  }
  return Bytes(std::move(bytes));
}

Bytes encode_packet(BytesPool& pool, PacketType type, Zxid zxid, std::string_view data,
                    std::string_view authinfo) {
  const auto prefix = jute::encoded_numbers(
      PacketPrefix{static_cast<int32_t>(type), zxid.value, static_cast<int32_t>(data.size())});
  return pool.join({{prefix.data(), prefix.size()}, data, authinfo.empty() ? kNullVector : authinfo});
}

Bytes encode_learner_info(ServerId self, bool votes, uint32_t accepted_epoch, int64_t config_version,
                          int32_t protocol) {
  const std::string info = jute::encoded(quorum::LearnerInfo{self.value, protocol, config_version});
  return encode_packet(votes ? PacketType::follower_info : PacketType::observer_info,
                       Zxid::of(accepted_epoch, 0), info);
}

Bytes encode_leader_info(uint32_t epoch, std::string_view summary, int32_t protocol) {
  const std::string data = int_bytes(protocol).append(summary);
  return encode_packet(PacketType::leader_info, Zxid::of(epoch, 0), data);
}

Bytes encode_ack_epoch(Zxid position, int32_t current_epoch, std::string_view summary) {
  return encode_packet(PacketType::ack_epoch, position, int_bytes(current_epoch).append(summary));
}

Bytes encode_empty_multi(int64_t session_id, int32_t cxid) {
  const quorum::ForwardedHead head{session_id, cxid, static_cast<int32_t>(client::OpCode::multi)};
  return encode_packet(PacketType::request, Zxid{-1},
                       jute::encoded(head) + jute::encoded(client::MultiHeader{-1, true, -1}));
}

Bytes encode_commit(Zxid zxid, const Bytes& txn, std::optional<ServerId> leader) {
  const bool informs = !txn.empty();
  if (!leader) {
    return informs ? encode_packet(PacketType::inform, zxid, txn.view())
                   : encode_packet(PacketType::commit, zxid);
  }
  std::string data;
  jute::Writer(data).write_long(leader->value);
  data.append(txn.view());
  return encode_packet(informs ? PacketType::inform_and_activate : PacketType::commit_and_activate, zxid,
                       data);
}

std::optional<ServerId> decode_leader(const quorum::Buffer& data) {
  jute::Reader reader(data.view());
  const int64_t leader = reader.read_long();
  if (!reader.ok()) return std::nullopt;
  return ServerId{leader};
}

std::optional<int32_t> decode_int(const quorum::Buffer& data) {
  jute::Reader reader(data.view());
  const int32_t value = reader.read_int();
  if (!reader.ok()) return std::nullopt;
  return value;
}

}  // namespace paddock::zab
