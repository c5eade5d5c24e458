#include "server/net/peers/address_verifier.h"

#include <boost/asio/post.hpp>
#include <chrono>
#include <limits>
#include <utility>

#include "protocol/quorum/address_check.h"

namespace paddock::net {
namespace {

constexpr size_t kMaxWaitingCallers = 4;
constexpr int64_t kProbeAnswerMs = 2000;  // in addition to the connect timeout
constexpr int64_t kSlowProbeMs = 500;
// An ElectionPeer keeps the connection that it has opened to a smaller id.
constexpr ServerId kProbedPeer{std::numeric_limits<int64_t>::min()};
constexpr int64_t kUnknownInstance = -1;  // no process draws it

}  // namespace

AddressVerifier::AddressVerifier(boost::asio::io_context& io, ElectionMeshOptions options,
                                 std::vector<PeerAddress> addresses)
    : io_(io),
      options_(std::move(options)),
      addresses_(std::move(addresses)),
      hello_(quorum::encode_hello({options_.self, std::string(quorum::kProbeAddress)})),
      deadline_(io) {}

void AddressVerifier::verify(int64_t instance, Verdict verdict) {
  if (instance == verified_) return verdict(Outcome::verified, "");
  if (waiting_.size() >= kMaxWaitingCallers && !waiting_.contains(instance)) return;
  waiting_[instance] = std::move(verdict);
  if (!probe_) start_probe();
}

void AddressVerifier::start_probe() {
  ElectionPeerOwner& owner = *this;
  probe_ = std::make_shared<ElectionPeer>(io_, kProbedPeer, owner);
  probe_->set_addresses(addresses_);
  probe_->call_back();
  await_answer(options_.connect_timeout_ms + kProbeAnswerMs);
}

void AddressVerifier::await_answer(int64_t left_ms) {
  deadline_.expires_after(std::chrono::milliseconds(kSlowProbeMs));
  deadline_.async_wait([self = shared_from_this(), probe = probe_, left_ms](const auto& stopped) {
    if (stopped || self->probe_ != probe) return;
    if (left_ms <= kSlowProbeMs) return self->finish(make_fault("no response"));
    self->await_answer(left_ms - kSlowProbeMs);
    for (const auto& [instance, verdict] : self->waiting_) verdict(Outcome::slow, "");
  });
}

void AddressVerifier::peer_message(ServerId /*peer*/, std::string_view body) {
  finish_soon(quorum::decode_identity(body).value_or(kUnknownInstance));
}

void AddressVerifier::peer_down(ServerId /*peer*/) {
  finish_soon(make_fault("the connection was closed"));
}

void AddressVerifier::peer_unreachable(ServerId /*peer*/, const std::string& why) {
  finish_soon(make_fault("{}", why));
}

// The probe cannot be closed from within its own callback. Its first result applies.
void AddressVerifier::finish_soon(const Result<int64_t>& found) {
  boost::asio::post(io_, [self = shared_from_this(), probe = probe_, found] {
    if (self->probe_ == probe) self->finish(found);
  });
}

void AddressVerifier::finish(const Result<int64_t>& found) {
  const auto callers = std::exchange(waiting_, {});
  close();
  if (found) verified_ = *found;
  const Outcome failure = found ? Outcome::other_process : Outcome::no_answer;
  const std::string reason = found ? "another process answers there" : found.fault().message;
  for (const auto& [instance, verdict] : callers)
    verdict(instance == verified_ ? Outcome::verified : failure, reason);
}

void AddressVerifier::close() {
  waiting_.clear();
  deadline_.cancel();
  if (const auto probe = std::exchange(probe_, nullptr)) probe->leave();
}

}  // namespace paddock::net
