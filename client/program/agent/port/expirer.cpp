#include "client/program/agent/port/expirer.h"

#include <utility>

#include "client/program/shell/output/errors.h"

namespace paddock::agent {
namespace {

constexpr int64_t kConfirmQuorumMs = 500;
constexpr int64_t kQuorumGapMs = 2000;
constexpr int64_t kClaimSpreadMs = 500;  // most of a fleet then sees that the seat is taken
constexpr int64_t kElectionRetryMs = 10'000;
constexpr int64_t kSeatStaggerMs = 200;  // the later seats usually find nothing to do

}  // namespace

Expirer::Expirer(Connection& connection, const Layout& layout, Writer& writer, std::string node_id)
    : connection_(connection),
      layout_(layout),
      writer_(writer),
      node_id_(std::move(node_id)),
      first_session_(connection.client().listen_events(
          layout.sessions(), [this](const client::Event&) { look_at_ = Instant{}; })) {}

void Expirer::tick() {
  const Instant now = monotonic_now();
  if (const Connection::Source source = connection_.source(false); std::exchange(source_, source) != source) {
    term_.reset();
    seats_.reset();
    claim_at_.reset();
    is_refused_ = false;
    look_at_ = now;
  }
  if (source_.zk == nullptr) return;
  if (!seats_) return look_for_sessions(now);
  seats_->tick();
  if (seats_->is_settled()) stand(now);
  if (term_) expire(now);
}

// An agent that may not read the sessions must not take a seat. A change of their ACL has no event.
void Expirer::look_for_sessions(Instant now) {
  if (now < look_at_) return;
  look_at_ = now.plus_ms(kElectionRetryMs);
  source_.zk->exists(layout_.sessions(), true, [](const auto&) {});
  source_.zk->get(layout_.sessions(), false, [this](const auto& sessions) {
    if (!sessions || seats_) return;
    seats_ = std::make_shared<Mirror>(connection_, Scope{layout_.expirers(), 1}, Mirror::Listener{});
    seats_->follow();
  });
}

// An agent replaces the seat of its previous session. It does so only once, because the clones of a machine
// share their node id, and would keep restarting each other's periods.
void Expirer::stand(Instant now) {
  const SessionId session = source_.zk->session_id();
  std::optional<size_t> available;
  for (size_t seat = 0; seat < kSeats; ++seat) {
    const Node* node = seats_->subtree().find(layout_.expirer_path(seat));
    if (node != nullptr && node->stat.ephemeral_owner == session.value) {
      seated_session_ = session;
      return begin_term(seat);
    }
    if (node == nullptr ? !available : node->data == node_id_ && seated_session_ != session) available = seat;
  }
  is_refused_ = is_refused_ && available.has_value();
  is_refused_ ? begin_term(kSeats) : term_.reset();
  if (!available) return claim_at_.reset();
  const Instant claim_at = claim_at_.value_or(now.plus_ms(static_cast<int64_t>(random_()) % kClaimSpreadMs));
  claim_at_ = claim_at;
  if (now < claim_at) return;
  claim_at_ = now.plus_ms(kRequestMs + kElectionRetryMs);
  const auto done = [this, source = source_](const http::Response& response) {
    if (source != source_) return;
    is_refused_ = response.status != 200;
    claim_at_ = is_refused_ ? std::optional(monotonic_now().plus_ms(kElectionRetryMs)) : std::nullopt;
    if (seats_) seats_->confirm();
  };
  writer_.submit(ClaimEphemeral{layout_.expirer_path(*available), node_id_, true}, done);
}

void Expirer::begin_term(size_t seat) {
  if (term_) return;
  client::shell::print_notice(seat < kSeats ? "elected to expire sessions"
                                            : "expiring sessions without a seat in " + layout_.expirers());
  term_ = std::make_shared<Term>(Term{Expiry(layout_), seat});
  const Mirror::Listener listener{[term = term_.get()](const std::string& path, const Node* node) {
    term->expiry.observe(path, node, monotonic_now());
  }};
  for (const std::string& parent : {layout_.agents(), layout_.sessions(), layout_.delays()})
    term_->mirrors.emplace_back(std::make_shared<Mirror>(connection_, Scope{parent, 1}, listener))->follow();
}

void Expirer::expire(Instant now) {
  for (const auto& mirror : term_->mirrors) mirror->tick();
  if (term_->confirmed_at.plus_ms(kConfirmQuorumMs) <= now && !std::exchange(term_->is_confirming, true)) {
    const auto done = [weak = std::weak_ptr(term_)](const client::Outcome<client::Stat>& outcome) {
      const auto term = weak.lock();
      if (!term) return;
      term->is_confirming = false;
      if (!outcome && outcome.err != ErrorCode::no_node) return;
      const Instant answered = monotonic_now();
      const int64_t gap_ms = answered.ms() - std::exchange(term->confirmed_at, answered).ms();
      if (gap_ms > kQuorumGapMs) term->expiry.discount(gap_ms - kConfirmQuorumMs, answered);
    };
    source_.zk->freshly([&] { source_.zk->exists(layout_.sessions(), false, done); });
  }
  if (term_->confirmed_at.plus_ms(kQuorumGapMs) < now) return;
  for (Command& command : term_->expiry.take_due(now, static_cast<int64_t>(term_->seat) * kSeatStaggerMs))
    writer_.submit_once(std::move(command));
}

}  // namespace paddock::agent
