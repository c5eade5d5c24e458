#include "server/replica/roles/forwarding.h"

#include <string>
#include <utility>

#include "protocol/jute/codec.h"
#include "protocol/quorum/records.h"
#include "server/replica/front_ends/front_end_wire.h"
#include "server/replica/restore/restore_step.h"

namespace paddock::replica {
namespace {

using client::OpCode;

std::string encoded_identities(const znode::Identities& identities) {
  jute::Vector<client::Id> ids;
  for (const znode::Identity& identity : identities) ids.items.push_back({identity.scheme, identity.id});
  return jute::encoded(ids);
}

std::string request_data(const Submission& submission) {
  const quorum::ForwardedHead head{submission.session.value, submission.cxid.value,
                                   static_cast<int32_t>(submission.type)};
  std::string data;
  data.reserve(jute::encoded_size(head) + submission.body.size());
  jute::Writer writer(data);
  jute::encode(writer, head);
  writer.write_raw(submission.body);
  return data;
}

}  // namespace

Forwarding::Request Forwarding::forward(const Submission& submission) {
  Bytes data(request_data(submission));
  Bytes authinfo = authinfo_of(submission);
  if (submission.type == OpCode::sync) {
    syncs_.push_back(submission.connection);
  } else if (submission.type != kRestoreStep && submission.type != kFrontEndRequest) {
    writes_.push_back({submission, data, data.size() + authinfo.size()});
    bytes_ += writes_.back().bytes;
  }
  return {std::move(data), std::move(authinfo)};
}

// As Java's learners do: null for createSession, and never null for anything else.
Bytes Forwarding::authinfo_of(const Submission& submission) {
  if (submission.type == OpCode::create_session) return {};
  static const auto nobody = std::make_shared<const znode::Identities>();
  const SharedIdentities& identities = submission.identities ? submission.identities : nobody;
  if (!identities_ || *identities_ != *identities) {
    identities_ = identities;
    authinfo_ = Bytes(encoded_identities(*identities));
  }
  return authinfo_;
}

ConnectionId Forwarding::applied(const txn::TxnHeader& header) {
  if (writes_.empty() || !is_transaction_of(writes_.front().submission, header)) return {};
  const ConnectionId connection = writes_.front().submission.connection;
  bytes_ -= writes_.front().bytes;
  writes_.pop_front();
  return connection;
}

ConnectionId Forwarding::synced() {
  if (syncs_.empty()) return {};
  const ConnectionId asker = syncs_.front();
  syncs_.pop_front();
  return asker;
}

size_t Forwarding::adopt(SessionId session, ConnectionId connection) {
  size_t adopted = 0;
  for (Write& write : writes_) {
    if (write.submission.session != session) continue;
    write.submission.connection = connection;
    ++adopted;
  }
  return adopted;
}

std::vector<Unfinished> Forwarding::take_writes() {
  static const size_t kHeadBytes = jute::encoded_size(quorum::ForwardedHead{});
  std::vector<Unfinished> taken;
  bytes_ = 0;
  for (Write& write : std::exchange(writes_, {})) {
    taken.push_back({std::move(write.submission), std::string(write.data.view().substr(kHeadBytes))});
  }
  return taken;
}

void Forwarding::reset() {
  writes_.clear();
  bytes_ = 0;
  syncs_.clear();
}

}  // namespace paddock::replica
