#include "server/replica/front_ends/front_ends.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "server/replica/clients/maintenance.h"
#include "server/replica/front_ends/front_end_wire.h"

namespace paddock::replica {

FrontEnds::FrontEnds(ReplicaState& replica, insight::Brakes& limits, Random random)
    : replica_(replica), limits_(limits), random_(random) {
  server_.self = replica.options.engine.self;
}

void FrontEnds::attach(FrontEndId id, FrontEnd& front_end) {
  const SessionId session = front_end_session(server_.self, static_cast<uint32_t>(random_.next()));
  links_.push_back(std::make_unique<FrontEndLink>(id, front_end, replica_, server_, limits_, session));
  front_end.attached(*links_.back());
}

void FrontEnds::follow(const zab::SequenceItem& item, Now now) {
  if (const auto* serving = std::get_if<zab::Serving>(&item)) {
    is_exact_ = true;
    is_leading_ = serving->role == zab::Role::leading;
    leader_ = is_leading_ ? server_.self : replica_.engine.leader();
  } else if (std::holds_alternative<zab::StateBegin>(item)) {
    is_exact_ = false;
  } else if (!replica_.restore.open && services_ended_ == replica_.services_ended) {
    // The frequent items change nothing else that cannot wait for the end of the batch.
    for (const auto& link : links_) link->report_read_rounds(now);
    return;
  }
  update(now);
}

void FrontEnds::update(Now now) {
  ServerState next = server_;
  next.has_leader = replica_.service != nullptr && !replica_.service->is_read_only();
  next.is_leader = next.has_leader && is_leading_;
  next.leader = next.has_leader ? leader_ : ServerId{-1};
  next.can_submit = next.has_leader && (is_leading_ || replica_.syncs_are_proof);
  if (next.has_leader) next.epoch = std::max(next.epoch, replica_.state->last_applied().epoch());
  next.is_drained = replica_.maintenance != nullptr && replica_.maintenance->is_drained();
  next.is_short_of_memory = replica_.short_of_memory;

  const ServerState last = std::exchange(server_, next);
  if (std::exchange(services_ended_, replica_.services_ended) != replica_.services_ended) {
    syncs_.clear();
    for (const auto& link : links_) link->leader_lost(last.epoch, now);
  }
  for (const auto& link : links_) {
    link->set_state_ready(is_exact_ && !replica_.restore.open, now);
    if (next != last) link->front_end().server_changed(now);
    link->report_read_rounds(now);
  }
}

void FrontEnds::synced(std::string_view data, Now now) {
  if (syncs_.empty()) return;
  FrontEndLink* const link = syncs_.front();
  syncs_.pop_front();
  link->synced(data, now);
}

void FrontEnds::flush(Now now) {
  if (links_.empty()) return;
  update(now);
  for (const auto& link : links_) link->flush(syncs_, now);
}

void FrontEnds::work(Now now) {
  for (const auto& link : links_) link->front_end().work(now);
}

bool FrontEnds::has_work() const {
  return std::ranges::any_of(links_, [](const auto& link) { return link->front_end().has_work(); });
}

void FrontEnds::tick(Now now) {
  for (const auto& link : links_) link->front_end().tick(now);
}

bool FrontEnds::is_idle() const {
  return std::ranges::all_of(links_, [](const auto& link) { return link->is_idle(); });
}

FrontEnd* FrontEnds::addressee(std::string_view body) const {
  for (const auto& link : links_) {
    if (body.starts_with(static_cast<char>(link->id()))) return &link->front_end();
  }
  return nullptr;
}

ErrorCode FrontEnds::plan(std::string_view body, Proposer& proposer, Now now) {
  FrontEnd* const front_end = addressee(body);
  return front_end != nullptr ? front_end->plan(body.substr(1), proposer, now) : ErrorCode::unimplemented;
}

std::string FrontEnds::answer(std::string_view body, Now now) {
  FrontEnd* const front_end = addressee(body);
  return front_end != nullptr ? body.front() + front_end->answer(body.substr(1), now) : std::string();
}

}  // namespace paddock::replica
