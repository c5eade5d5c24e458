#include "znode/prepare.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/client/keeper.h"
#include "protocol/jute/codec.h"
#include "protocol/txn/txn.h"
#include "znode/writes/preparation.h"
#include "znode/writes/txn_size.h"

namespace paddock::znode {
namespace {

using client::OpCode;

// A transaction exceeds its request by at most this, unless the request is a multi or expands an ACL.
constexpr size_t kBeyondBody = 96;

// Decoded requests and fixed ACL lists; kept so that a request finds the room that an earlier one needed.
struct Scratch {
  AclView acl;
  client::CreateRequest create;
  client::CreateTtlRequest create_ttl;
  client::SetAclRequest set_acl;
  std::vector<client::MultiOp> ops;
};

// What became of a request, beside the transaction's record.
struct Outcome {
  ErrorCode err = ErrorCode::ok;      // the whole request failed: an error transaction
  ErrorCode failure = ErrorCode::ok;  // of a multi's operation
  bool error_has_digest = false;      // as ZooKeeper has it for reads in a multi, and for nothing else
  bool omits_digest = false;          // Java would read the digest of a bare closeSession as its paths

  bool has_digest() const { return err == ErrorCode::ok ? !omits_digest : error_has_digest; }
};

template <class Record>
bool decode_body(const Preparation& preparation, Record& record) {
  jute::Reader reader(preparation.request.body);
  return jute::decode(reader, record);
}

template <class Record, class Prepare>
ErrorCode decode_and(Preparation& preparation, Prepare prepare, jute::Writer& txn) {
  Record record;
  if (!decode_body(preparation, record)) return ErrorCode::marshalling_error;
  return prepare(preparation, record, txn);
}

ErrorCode create(Preparation& preparation, Scratch& scratch, jute::Writer& txn) {
  const client::CreateRequest& request = scratch.create;
  if (!decode_body(preparation, scratch.create)) return ErrorCode::marshalling_error;
  return prepare_create(
      preparation,
      CreateOrder{preparation.request.type, request.path, request.data, request.acl, request.flags, -1}, txn);
}

ErrorCode create_ttl(Preparation& preparation, Scratch& scratch, jute::Writer& txn) {
  const client::CreateTtlRequest& request = scratch.create_ttl;
  if (!decode_body(preparation, scratch.create_ttl)) return ErrorCode::marshalling_error;
  return prepare_create(
      preparation,
      CreateOrder{OpCode::create_ttl, request.path, request.data, request.acl, request.flags, request.ttl_ms},
      txn);
}

ErrorCode set_acl(Preparation& preparation, Scratch& scratch, jute::Writer& txn) {
  if (!decode_body(preparation, scratch.set_acl)) return ErrorCode::marshalling_error;
  return prepare_set_acl(preparation, scratch.set_acl, txn);
}

// Only the leader's own: a client's, forwarded by a Java learner, is answered as ZooKeeper up to 3.8 does.
ErrorCode delete_container(Preparation& preparation, jute::Writer& txn) {
  if (preparation.request.session != SessionId{}) return ErrorCode::bad_arguments;
  const auto request = jute::decoded<client::PathRecord>(preparation.request.body);
  return request ? prepare_delete_container(preparation, request->path, txn) : ErrorCode::marshalling_error;
}

ErrorCode create_session(Preparation& preparation, jute::Writer& txn) {
  const auto request = jute::decoded<client::CreateSessionRequest>(preparation.request.body);
  if (!request) return ErrorCode::marshalling_error;
  jute::encode(txn, txn::CreateSessionTxn{request->timeout_ms});
  return ErrorCode::ok;
}

ErrorCode reconfig(Preparation& preparation, jute::Writer& txn) {
  if (!jute::decoded<client::ReconfigRequest>(preparation.request.body)) return ErrorCode::marshalling_error;
  const ReconfigAnswer* answer = preparation.request.reconfig;
  const bool is_from_server = answer != nullptr && answer->is_from_server;
  if (!preparation.options().reconfig_enabled && !is_from_server) return ErrorCode::reconfig_disabled;
  if (const ErrorCode err = preparation.session_error(); err != ErrorCode::ok) return err;
  if (!answer || (preparation.options().standalone && !is_from_server)) return ErrorCode::unimplemented;
  if (answer->err != ErrorCode::ok) return answer->err;
  return prepare_config(preparation, answer->config, txn);
}

Outcome multi(Preparation& preparation, Scratch& scratch, jute::Writer& txn) {
  jute::Reader reader(preparation.request.body);
  if (!client::decode_multi(reader, scratch.ops)) return {ErrorCode::marshalling_error};
  const int64_t limit = preparation.options().limits.multi_operations;
  if (is_over(limit, static_cast<int64_t>(scratch.ops.size()))) {
    return {preparation.refuse(OwnLimit::multi_operations, limit)};
  }
  Outcome outcome;
  outcome.err = prepare_multi(preparation, scratch.ops, txn, outcome.failure);
  outcome.error_has_digest =
      !scratch.ops.empty() && std::holds_alternative<client::PathWatchRequest>(scratch.ops.front().body);
  return outcome;
}

Outcome extended_multi(Preparation& preparation, jute::Writer& txn) {
  Outcome outcome;
  outcome.err = prepare_extended_multi(preparation, txn, outcome.failure);
  return outcome;
}

OpCode txn_type_of(const WriteRequest& request) {
  return request.type == client::keeper::kExtendedMulti ? OpCode::multi : request.type;
}

Outcome prepare_record(Preparation& preparation, Scratch& scratch, jute::Writer& txn) {
  if (preparation.request.type == client::keeper::kExtendedMulti) return extended_multi(preparation, txn);
  switch (preparation.request.type) {
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
      return {create(preparation, scratch, txn)};
    case OpCode::create_ttl:
      return {create_ttl(preparation, scratch, txn)};
    case OpCode::remove:
      return {decode_and<client::DeleteRequest>(preparation, prepare_delete, txn)};
    case OpCode::delete_container:
      return {delete_container(preparation, txn)};
    case OpCode::set_data:
      return {decode_and<client::SetDataRequest>(preparation, prepare_set_data, txn)};
    case OpCode::set_acl:
      return {set_acl(preparation, scratch, txn)};
    case OpCode::multi:
      return multi(preparation, scratch, txn);
    case OpCode::reconfig:
      return {reconfig(preparation, txn)};
    case OpCode::create_session:
      return {create_session(preparation, txn)};
    case OpCode::close_session:
      return {.omits_digest = !prepare_close_session(preparation, txn)};
    default:
      return {ErrorCode::unimplemented};  // no transaction, but a learner may forward it
  }
}

// An undo log costs time, so the overlay keeps one only for requests that can fail after they have changed
// it.
bool may_be_revoked(const Preparation& preparation) {
  const WriteRequest& request = preparation.request;
  if (request.type == OpCode::close_session) return false;
  if (txn_type_of(request) == OpCode::multi || request.type == OpCode::reconfig) return true;
  if (!txn_fits(request.body.size() + kBeyondBody, preparation.options())) return true;
  const bool has_acl = request.type != OpCode::set_data && request.type != OpCode::remove;
  const Identities& who = preparation.who;
  return has_acl && !who.empty() && (who.size() > 1 || who.front().scheme != "ip");
}

void write_header(const Preparation& preparation, OpCode type, jute::Writer& txn) {
  jute::encode(txn, txn::TxnHeader{preparation.request.session.value, preparation.request.cxid.value,
                                   preparation.zxid.value, preparation.now.ms, static_cast<int32_t>(type)});
}

}  // namespace

struct Preparer::Impl {
  explicit Impl(const State& state) : state(state), overlay(state) {}

  void write_digest(jute::Writer& txn) const {
    jute::encode(txn, txn::TxnDigest{txn::kDigestVersion, static_cast<int64_t>(overlay.digest())});
  }

  const State& state;
  Overlay overlay;
  Scratch scratch;
  std::deque<Zxid> outstanding;
};

Preparer::Preparer(const State& state) : impl_(std::make_unique<Impl>(state)) {}
Preparer::~Preparer() = default;

Prepared Preparer::prepare(const WriteRequest& request, Zxid zxid, WallTime now) {
  Prepared prepared;
  Preparation preparation{impl_->state,
                          impl_->overlay,
                          impl_->scratch.acl,
                          request,
                          request.identities != nullptr ? *request.identities : kNobody,
                          zxid,
                          now,
                          prepared.excesses};
  prepared.txn.reserve(request.body.size() + kBeyondBody);
  jute::Writer txn(prepared.txn);
  impl_->outstanding.push_back(zxid);
  impl_->overlay.begin(zxid, may_be_revoked(preparation));
  write_header(preparation, txn_type_of(request), txn);
  Outcome outcome = prepare_record(preparation, impl_->scratch, txn);
  const size_t bytes = prepared.txn.size() + (outcome.has_digest() ? txn::kDigestBytes : 0);
  if (outcome.err == ErrorCode::ok && !txn_fits(bytes, preparation.options())) {
    impl_->overlay.revoke();
    outcome = {preparation.refuse_transaction_size()};
  }
  // The C client aborts if a multi's error is in the header of the response. With the error in the multi's
  // own transaction, servers of any version put it into the body.
  if (outcome.err != ErrorCode::ok && preparation.exceeded && request.type == OpCode::multi) {
    prepared.txn.clear();
    prepared.txn.shrink_to_fit();
    write_header(preparation, OpCode::multi, txn);
    write_refused_multi(impl_->scratch.ops.size(), outcome.err, txn);
    if (txn_fits(prepared.txn.size() + txn::kDigestBytes, preparation.options()))
      outcome = {.failure = outcome.err};
  }
  if (outcome.err != ErrorCode::ok) {
    prepared.txn.clear();
    prepared.txn.shrink_to_fit();  // the log and its cache would keep the whole buffer
    write_header(preparation, OpCode::error, txn);
    jute::encode(txn, txn::ErrorTxn{static_cast<int32_t>(outcome.err)});
  }
  if (outcome.has_digest()) impl_->write_digest(txn);
  prepared.err = outcome.err != ErrorCode::ok ? outcome.err : outcome.failure;
  prepared.exceeded = preparation.exceeded;
  return prepared;
}

ErrorCode Preparer::prepare_reserved(const ReservedWrite& write, std::span<const ReservedChange> changes,
                                     std::string& txn) {
  constexpr size_t kBytesPerChange = 64;  // beyond the path and the data
  WriteRequest request;
  request.session = write.session;
  request.cxid = write.cxid;
  std::vector<QuotaExcess> none;
  Preparation preparation{impl_->state, impl_->overlay, impl_->scratch.acl, request,
                          kNobody,      write.zxid,     write.now,          none};
  constexpr size_t kBytesPerTxn = txn::kHeaderBytes + txn::kDigestBytes + sizeof(int32_t);
  size_t bytes = kBytesPerTxn;
  size_t largest = 0;
  for (const ReservedChange& change : changes) {
    const size_t size = change.path.size() + change.data.size() + kBytesPerChange;
    bytes += size;
    largest = std::max(largest, size);
  }
  const bool is_large_allowed = write.may_be_large && bytes <= ReservedWrite::kMaxLargeBytes;
  if (changes.empty() || !txn_fits(is_large_allowed ? kBytesPerTxn + largest : bytes, preparation.options()))
    return ErrorCode::bad_arguments;

  txn.reserve(bytes);
  jute::Writer writer(txn);
  const bool is_multi = changes.size() > 1;
  impl_->overlay.begin(write.zxid, is_multi);
  write_header(preparation, is_multi ? OpCode::multi : reserved_txn_type(changes.front()), writer);
  if (const ErrorCode err = prepare_reserved_changes(preparation, changes, writer); err != ErrorCode::ok) {
    if (is_multi) impl_->overlay.revoke();
    txn.clear();
    return err;
  }
  impl_->outstanding.push_back(write.zxid);
  impl_->write_digest(writer);
  return ErrorCode::ok;
}

size_t Preparer::take_touched_bytes() {
  return impl_->overlay.take_touched_bytes();
}

void Preparer::applied(Zxid zxid) {
  while (!impl_->outstanding.empty() && impl_->outstanding.front() <= zxid) impl_->outstanding.pop_front();
  impl_->overlay.applied(zxid);
}

void Preparer::reset() {
  impl_->outstanding.clear();
  impl_->overlay.reset();
}

size_t Preparer::outstanding() const {
  return impl_->outstanding.size();
}

}  // namespace paddock::znode
