#include "server/admin/service/remark_log.h"

#include <variant>

#include "server/logging/logger.h"
#include "server/net/address_watch.h"

namespace paddock {
namespace {

constexpr int64_t kStrangersIntervalMs = 1000;
constexpr int64_t kLargeAnswersIntervalMs = 1000;
constexpr int64_t kSaslFailuresIntervalMs = 1000;
constexpr int64_t kExpiredIntervalMs = 1000;
constexpr int64_t kLimitsIntervalMs = 1000;
constexpr int64_t kRefusalsIntervalMs = 10'000;
constexpr int64_t kExcessIntervalMs = 60'000;
// Quotas are made by clients. Beyond this all begin anew, and tell a little more often.
constexpr size_t kMaxQuotas = 1000;
constexpr size_t kMaxNameBytes = 100;
constexpr size_t kMaxReasonBytes = 300;
constexpr size_t kMaxPathBytes = 200;

const char* limit_name(const znode::QuotaExcess& excess) {
  const bool counts = excess.what == znode::QuotaExcess::What::count;
  if (excess.hard) return counts ? "countHardLimit" : "byteHardLimit";
  return counts ? "countSoftLimit" : "byteSoftLimit";
}

struct Refusal {
  const char* reason;  // "{}": what the replica says of it
  const char* advice;
};

// By ClientRefused::Why.
constexpr std::array<Refusal, zookeeper::ClientRefused::kWays> kRefusals = {{
    {"it is ahead: it has seen zxid {}",
     "it can connect to a server that is up to date; if dataDir was emptied or restored, restart the client"},
    {"it did not ask for read-only service, and {}",
     "check the other servers, or set canBeReadOnly in the client"},
    {"it sent a request before it authenticated by {}",
     "see enforce.auth.schemes and sessionRequireClientSASLAuth"},
    {"its scheme {} is unknown here, or its credentials are invalid", "see authProvider.* and addauth"},
    {"it logs in by SASL, and no login is configured{}",
     "java.security.auth.login.config must name a file with the section Server, or with the section that "
     "sasl.serverconfig names"},
    {"connection_throttle_tokens are used up{}",
     "see connection_throttle_tokens and connection_throttle_fill_time"},
    {"this server does not serve clients now: {}",
     "see event=looking in this log, and check that the other servers are running"},
    {"this server is drained{}", "it is about to be stopped; `paddock undrain` lets it accept clients again"},
    {"it is a ClickHouse with {}, which only ClickHouse Keeper supports",
     "remove that setting from the <zookeeper> section of ClickHouse's configuration"},
}};

}  // namespace

int64_t RemarkLog::Repeated::happened(Instant now, int64_t interval_ms) {
  ++untold_;
  if (told_ && now < told_at_.plus_ms(interval_ms)) return 0;
  told_ = true;
  told_at_ = now;
  return std::exchange(untold_, 0);
}

void RemarkLog::tell(const replica::Remark& remark, Instant now) {
  std::visit([&](const auto& kind) { take(kind, now); }, remark);
}

void RemarkLog::tell(const zookeeper::Remark& remark, Instant now) {
  std::visit([&](const auto& kind) { take(kind, now); }, remark);
}

void RemarkLog::take(const zookeeper::UnknownEnsemble& stranger, Instant now) {
  const int64_t times = strangers_.happened(now, kStrangersIntervalMs);
  if (times == 0) return;
  logging::warn("unexpected_ensemble", {{"name", std::string_view(stranger.name).substr(0, kMaxNameBytes)},
                                        {"address", logging::word(stranger.address)},
                                        {"times", times}});
}

void RemarkLog::take(const znode::QuotaExcess& excess, Instant now) {
  if (excesses_.size() > kMaxQuotas) excesses_.clear();
  const int kind = 2 * static_cast<int>(excess.what) + static_cast<int>(excess.hard);
  const int64_t times = excesses_[{excess.path, kind}].happened(now, kExcessIntervalMs);
  if (times == 0) return;
  logging::warn("quota_exceeded", {{"path", excess.path},
                                   {"limit", logging::word(limit_name(excess))},
                                   {"allowed", excess.limit},
                                   {"used", excess.used},
                                   {"times", times}});
}

// jute.maxbuffer is ours; what the client has set its own to decides whether it takes the answer.
void RemarkLog::take(const zookeeper::LargeAnswer& answer, Instant now) {
  using Outcome = zookeeper::LargeAnswer::Outcome;
  const int64_t times = large_answers_.happened(now, kLargeAnswersIntervalMs);
  if (times == 0) return;
  const bool above = answer.outcome == Outcome::above_maximum;
  const char* const unsent = answer.outcome == Outcome::closed ? "closed" : "refused";
  logging::warn("large_answer", {{"op", logging::word(client::name_of(answer.type))},
                                 {"path", std::string_view(answer.path).substr(0, kMaxPathBytes)},
                                 {"bytes", answer.bytes},
                                 {"limit", answer.limit},
                                 {"key", logging::word(above ? "paddock.maxAnswerBytes" : "jute.maxbuffer")},
                                 {"done", logging::word(answer.outcome == Outcome::sent ? "sent" : unsent)},
                                 {"session", logging::hex(answer.session.value)},
                                 {"address", logging::word(answer.address)},
                                 {"times", times}});
}

void RemarkLog::take(const zookeeper::SaslFailure& failure, Instant now) {
  const int64_t times = sasl_failures_.happened(now, kSaslFailuresIntervalMs);
  if (times == 0) return;
  logging::warn("sasl_failed", {{"reason", std::string_view(failure.reason).substr(0, kMaxReasonBytes)},
                                {"address", logging::word(failure.address)},
                                {"times", times}});
}

void RemarkLog::take(const zookeeper::LossyDigest& digest, Instant now) {
  const int64_t times = lossy_digests_.happened(now, kSaslFailuresIntervalMs);
  if (times == 0) return;
  logging::warn(
      "lossy_digest",
      {{"user", std::string_view(digest.user).substr(0, kMaxNameBytes)},
       {"advice",
        "ZooKeeper in the C locale hashed this non-ASCII password differently, so the login gets NoAuth; "
        "replace the hash in the ACLs or in superDigest; see docs/migrating.md#passwords-that-are-not-ascii"},
       {"address", logging::word(digest.address)},
       {"times", times}});
}

void RemarkLog::take(const zookeeper::WrongSuperPassword& login, Instant now) {
  const int64_t times = wrong_super_passwords_.happened(now, kRefusalsIntervalMs);
  if (times == 0) return;
  logging::warn(
      "wrong_super_password",
      {{"user", std::string_view(login.user).substr(0, kMaxNameBytes)},
       {"advice",
        "the login grants no identity; use the current password, or give superDigest a name that no "
        "application uses"},
       {"address", logging::word(login.address)},
       {"times", times}});
}

void RemarkLog::take(const zookeeper::LimitReached& reached, Instant now) {
  const int64_t times = limits_[reached.key].happened(now, kLimitsIntervalMs);
  if (times == 0) return;
  if (reached.advice != nullptr) {
    logging::warn("limit_reached", {{"key", logging::word(reached.key)},
                                    {"limit", reached.limit},
                                    {"address", logging::word(reached.address)},
                                    {"advice", reached.advice},
                                    {"times", times}});
    return;
  }
  logging::warn("limit_reached", {{"key", logging::word(reached.key)},
                                  {"limit", reached.limit},
                                  {"address", logging::word(reached.address)},
                                  {"times", times}});
}

void RemarkLog::take(const zookeeper::ClientRefused& refused, Instant now) {
  const auto way = static_cast<size_t>(refused.why);
  const int64_t times = refusals_[way].happened(now, kRefusalsIntervalMs);
  if (times == 0) return;
  const std::string detail = refused.detail.substr(0, kMaxNameBytes);
  using Why = zookeeper::ClientRefused::Why;
  const bool lacks_address = (refused.why == Why::not_serving || refused.why == Why::read_only) &&
                             !net::own_address_problem().empty();
  const char* const advice =
      lacks_address ? "see event=own_address_unavailable in this log" : kRefusals[way].advice;
  logging::warn("client_refused", {{"reason", fmt::format(fmt::runtime(kRefusals[way].reason), detail)},
                                   {"advice", advice},
                                   {"address", logging::word(refused.address)},
                                   {"times", times}});
}

void RemarkLog::take(const zookeeper::SessionExpired& expired, Instant now) {
  const int64_t times = expired_.happened(now, kExpiredIntervalMs);
  if (times == 0) return;
  logging::info("session_expired",
                {{"session", logging::hex(expired.session.value)},
                 {"address", logging::word(expired.address.empty() ? "none" : expired.address)},
                 {"times", times}});
}

void RemarkLog::take(const replica::IntegrityEvent& event, Instant) {
  using Kind = replica::IntegrityEvent::Kind;
  switch (event.kind) {
    case Kind::found:
      return logging::error("state_corrupt", {{"finding", event.detail}});
    case Kind::reload_failed:
      return logging::error("state_reload_failed", {{"reason", "this server's files are damaged too"}});
    case Kind::repaired:
      return logging::warn("state_repaired", {{"how", event.detail}});
    case Kind::tolerated:
      return logging::error("state_not_repaired", {{"reason", event.detail}});
  }
}

void RemarkLog::take(const zab::PriorityEvent& event, Instant) {
  using Kind = zab::PriorityEvent::Kind;
  switch (event.kind) {
    case Kind::transfer:
      return logging::info("priority_transfer", {{"server", event.server}, {"attempt", event.attempt}});
    case Kind::cancelled:
      return logging::warn("priority_transfer_cancelled", {{"server", event.server}});
    case Kind::overdue:
      return logging::warn("priority_transfer_overdue", {{"server", event.server}, {"reason", event.reason}});
  }
}

void RemarkLog::take(const replica::UnreadableMembers& unreadable, Instant now) {
  if (unreadable_members_.happened(now, kExcessIntervalMs) == 0) return;
  logging::error(
      "configuration_unreadable",
      {{"reason", std::string_view(unreadable.reason).substr(0, kMaxReasonBytes)},
       {"consequence",
        "this server does not fall back to an older configuration, so it neither votes nor joins"}});
}

// An operator's own doing: each step is told.
void RemarkLog::take(const zookeeper::MaintenanceStep& step, Instant) {
  using Stage = client::MaintenanceStage;
  const char* name = "in_service";
  switch (step.stage) {
    case Stage::in_service:
      break;
    case Stage::asking:
      name = "asking";
      break;
    case Stage::refused:
      name = "refused";
      break;
    case Stage::letting_go:
      name = "letting_go";
      break;
    case Stage::handing_over:
      name = "handing_over";
      break;
    case Stage::drained:
      name = "drained";
      break;
  }
  logging::info("maintenance", {{"stage", logging::word(name)},
                                {"clients", step.clients},
                                {"asked_by", logging::word(step.asked_by)}});
}

// The replica adds up the connections of a batch, and failovers are rare.
void RemarkLog::take(const zookeeper::FailoverClosed& closed, Instant) {
  logging::warn("failover_closed", {{"connections", closed.connections}, {"reason", closed.reason}});
}

// At most once a tick, and a server that is cut off accepts no new sessions.
void RemarkLog::take(const zookeeper::CutOffClosed& closed, Instant) {
  logging::warn("cut_off_closed",
                {{"connections", closed.connections}, {"unconfirmed_ms", closed.unconfirmed_ms}});
}

// Once an epoch.
void RemarkLog::take(const zookeeper::KeeperWritesUnavailable& unavailable, Instant) {
  logging::warn("keeper_writes_unavailable",
                {{"leader", unavailable.leader.value},
                 {"closed_connections", unavailable.closed_connections},
                 {"reason", "the leader or the observer master is Apache ZooKeeper or an older Paddock"},
                 {"consequence", "ClickHouse gets only the read extensions, and cannot run transactions"}});
}

// Once an epoch.
void RemarkLog::take(const zookeeper::ReadsByTransactions& reads, Instant) {
  logging::warn(
      "reads_by_transactions",
      {{"leader", reads.leader.value},
       {"reason",
        "it is not known to confirm a sync with a quorum, so a sync does not make reads linearizable"},
       {"consequence", "each round of reads waits for a transaction that changes nothing"}});
}

}  // namespace paddock
