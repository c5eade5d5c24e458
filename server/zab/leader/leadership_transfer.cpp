#include "server/zab/leader/leadership_transfer.h"

#include <algorithm>
#include <tuple>

#include "protocol/jute/codec.h"

namespace paddock::zab {
namespace {

// The longest wait for a successor, plus two round trips.
constexpr int64_t kTransferMs = 500;
// What an election would wait. It limits the wait for a better successor, plus a round trip and a disk test.
constexpr int64_t kElectionMs = 20;
// How long the links stay open for the learners to read the successor's name, plus one round trip.
constexpr int64_t kDepartureMs = 500;
constexpr int64_t kUrgentDepartureMs = 100;

bool can_follow_successor(const Progress& learner) {
  return learner.is_active_voter() && learner.features().is_paddock;
}

}  // namespace

// --- Requests

void LeadershipTransfer::begin(Kind kind, Reason reason, Instant since) {
  if (kind <= kind_ || named_) return;
  if (!is_required()) {
    since_ = since;
    preferred_.reset();
    pings_.reset();
    deadline_.reset();
  }
  kind_ = kind;
  reason_ = reason;
  if (kind != Kind::voluntary) limit_wait(kTransferMs + 2 * farthest_ms(kind == Kind::urgent));
}

void LeadershipTransfer::note_hung_disk(bool writes_wait) {
  std::set<ServerId> others = context_.configs.voters_except(context_.self());
  // Voters that cannot reach this server may complete a quorum, and only an election can find them.
  if (!writes_wait) std::erase_if(others, [this](ServerId id) { return learners_.of_server(id) == nullptr; });
  if (context_.configs.is_quorum(others)) begin(Kind::urgent, Reason::hung_disk, context_.now);
}

void LeadershipTransfer::request(Reason reason) {
  const auto stays = [](const Progress& each) {
    return each.is_active_voter() && !each.is_draining();
  };
  if (context_.configs.is_quorum(learners_.servers(stays))) begin(Kind::voluntary, reason, context_.now);
}

bool LeadershipTransfer::request_to(ServerId successor, Instant since, Reason reason) {
  const Progress* const follower = learners_.of_server(successor);
  if (follower == nullptr || is_avoided(*follower) || choose(Among::connected, successor) != follower)
    return false;
  if (!check_.passes(*follower, since)) return false;
  begin(reason == Reason::priority_transfer ? Kind::optional : Kind::voluntary, reason, since);
  preferred_ = successor;
  return true;
}

void LeadershipTransfer::succeed_itself() {
  begin(Kind::voluntary, Reason::counter_exhausted, context_.now);
  std::set<ServerId> next_quorum = learners_.servers(can_follow_successor);
  next_quorum.insert(context_.self());
  if (context_.configs.sole() || !context_.configs.is_quorum_for_epoch(next_quorum)) return end_.set(reason_);
  out_.command(ListenForLearners{false});  // or the learners would rejoin the epoch that ends
  name(context_.self(), 0);
}

// --- Choosing the successor

// A follower that has joined since the PINGs were sent has shown that it runs.
bool LeadershipTransfer::is_responsive(const Progress& learner) const {
  const auto ping = pings_->find(learner.link());
  return ping == pings_->end() || learner.pings.answered() >= ping->second;
}

// A drained server is still a better leader than one whose tree is suspect.
bool LeadershipTransfer::is_avoided(const Progress& learner) const {
  return learner.is_draining() && !context_.is_state_suspect;
}

const Progress* LeadershipTransfer::choose(Among among, std::optional<ServerId> preferred) {
  const auto rank = [&](const Progress& each) {
    return std::tuple(!is_avoided(each), each.server() == preferred, each.rank, !each.acks.is_pending(),
                      each.server());
  };
  const Progress* best = nullptr;
  std::set<ServerId> next_quorum;
  if (kind_ != Kind::urgent) next_quorum.insert(context_.self());
  learners_.for_each([&](const Progress& each) {
    if (!can_follow_successor(each)) return;
    const bool is_fit = among == Among::checked ? check_.passes(each, since_) : check_.may_lead(each);
    if (among != Among::connected && !is_responsive(each)) return;
    next_quorum.insert(each.server());
    if (!is_fit || (among != Among::connected && each.acks.is_pending())) return;
    if (best == nullptr || rank(each) > rank(*best)) best = &each;
  });
  return context_.configs.is_quorum_for_epoch(next_quorum) ? best : nullptr;
}

void LeadershipTransfer::advance(bool is_drained, Zxid last_proposed) {
  if (!pings_) {
    pings_.emplace();
    learners_.for_each([&](Progress& learner) {
      if (!learner.is_active_voter()) return;
      learners_.ping(learner, last_proposed);
      (*pings_)[learner.link()] = learner.pings.sent();
    });
  }
  if (kind_ == Kind::optional) return advance_optional(is_drained);
  const Progress* const best = choose(Among::connected, preferred_);
  const Progress* ready = best != nullptr ? choose(Among::checked, preferred_) : nullptr;
  const Progress* const responsive = choose(Among::responsive, preferred_);
  if (is_drained) limit_wait(kTransferMs + 2 * farthest_ms(true));
  // An election also counts Apache voters, so it may succeed where no successor can be named.
  const auto could_elect = [this](const Progress& each) {
    return each.is_active_voter() && is_responsive(each);
  };
  if (is_drained && responsive == nullptr && kind_ == Kind::urgent &&
      context_.configs.is_quorum_for_epoch(learners_.servers(could_elect)))
    limit_wait(kElectionMs + farthest_ms(true));
  const bool is_late = deadline_ && context_.now >= *deadline_;
  if (ready == nullptr && is_late) ready = responsive;
  if (ready == nullptr || !is_drained) {
    if (is_late || (is_drained && best == nullptr)) end_.set(reason_, "; no successor was ready");
    return;
  }
  const bool is_as_good = ready->is_draining() == best->is_draining() && ready->rank == best->rank &&
                          best->server() != preferred_;
  if (ready == best || is_late || (is_as_good && responsive != best)) return name(ready->server(), check_.test_ms(*ready));
  if (is_as_good || kind_ == Kind::urgent)
    limit_wait(kElectionMs + best->pings.distance_ms() + check_.test_ms(*ready));
}

// Every learner must be ready, because one that reads the name too late may lose its clients.
void LeadershipTransfer::advance_optional(bool is_drained) {
  const Progress* const successor = learners_.of_server(*preferred_);
  if (successor == nullptr || successor->is_draining() || context_.now >= *deadline_) {
    out_.report(PriorityEvent{PriorityEvent::Kind::cancelled, preferred_->value, 0, {}});
    kind_ = Kind::none;
    return deadline_.reset();
  }
  const auto is_unready = [this](const Progress& each) {
    return each.is_active() &&
           (!each.features().is_paddock || !is_responsive(each) || each.acks.is_pending());
  };
  if (is_drained && learners_.servers(is_unready).empty() &&
      choose(Among::responsive, preferred_) == successor)
    name(*preferred_, check_.test_ms(*successor));
}

// One very slow link must not hold up a stop, so this is limited.
int64_t LeadershipTransfer::farthest_ms(bool voters_only) const {
  constexpr int64_t kMaxDistanceMs = 1000;
  int64_t farthest = 0;
  learners_.for_each([&](const Progress& each) {
    if (each.is_voter() || !voters_only) farthest = std::max(farthest, each.pings.distance_ms());
  });
  return std::min(farthest, kMaxDistanceMs);
}

void LeadershipTransfer::limit_wait(int64_t ms) {
  const Instant end = context_.now.plus_ms(ms);
  deadline_ = std::min(deadline_.value_or(end), end);
}

// --- Leaving

void LeadershipTransfer::name(ServerId successor, int64_t test_ms) {
  named_ = successor;
  delay_ms_ = std::max(farthest_ms(true), test_ms);
  const Bytes packet =
      encode_packet(PacketType::hand_over, Zxid{delay_ms_}, jute::encoded(quorum::HandOver{named_->value}));
  learners_.for_each([&](const Progress& each) {
    if (each.is_active() && each.features().is_paddock) learners_.send(each, packet);
  });
  deadline_ =
      context_.now.plus_ms((kind_ == Kind::urgent ? kUrgentDepartureMs : kDepartureMs) + farthest_ms(false));
  // A follower that is far behind would not read the name in time, and nobody should wait for it.
  learners_.close_if([this](const Progress& each) {
    return !each.is_active() || !each.features().is_paddock ||
           each.acks.is_late(kDepartureMs + each.pings.distance_ms(), context_.now);
  });
}

// Learners that are left without a quorum have read the name too, because it precedes the end of the link.
void LeadershipTransfer::await_departures(bool has_quorum) {
  if (context_.now >= *deadline_ || !has_quorum || learners_.paddock_links().empty())
    end_.set(reason_, fmt::format("; server {} takes over", named_->value));
}

Succession LeadershipTransfer::succession() const {
  return {kind_ == Kind::urgent ? std::nullopt : named_, named_.has_value(), is_required() && !named_,
          delay_ms_};
}

}  // namespace paddock::zab
