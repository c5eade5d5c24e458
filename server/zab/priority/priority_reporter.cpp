#include "server/zab/priority/priority_reporter.h"

#include <string>

namespace paddock::zab {

PriorityReporter::PriorityReporter(const Context& context, PriorityState& priority, DiskState& disk,
                                   const LeaderLink& link, ServerId leader)
    : context_(context), priority_(priority), disk_(disk), link_(link), leader_(leader), began_(context.now) {
  priority_.manual_until = {};
}

quorum::Impairment PriorityReporter::impairment() const {
  const bool is_slow = disk_.wait_ms(context_.now) > PriorityState::kMaxLagMs;
  return is_slow ? quorum::Impairment::slow_disk : priority_.impairment;
}

void PriorityReporter::pinged() {
  if (context_.now >= began_.plus_ms(priority_.probation_ms())) priority_.attempts.clear(leader_);
  priority_.expire_attempts(context_.now);
  if (!sent_ && priority_.options.priority == PriorityOptions::kDefault) return;
  if (sent_ && sent_->priority == priority_.options.priority && sent_->impairment == impairment()) return;
  send({});
}

void PriorityReporter::advance() {
  if (has_tested_disk() && !sent_->has_tested_disk) send({.round = round_, .heard = {}});
}

void PriorityReporter::take_notice(std::string_view data, bool has_apache_observers) {
  using Kind = quorum::PriorityNotice::Kind;
  const auto notice = quorum::decode_priority_notice(data);
  if (!notice) return;
  const bool is_chosen = notice->server == context_.self();
  // A leader that hands over in good order has not failed.
  if (notice->kind == Kind::transfer || notice->kind == Kind::manual) priority_.attempts.clear(leader_);
  if (notice->kind == Kind::transfer) {
    if (context_.configs.is_voter(notice->server))
      priority_.attempts.add(notice->server, notice->priority, context_.now, notice->attempts);
    return;
  }
  if (notice->kind == Kind::manual) {
    if (is_chosen) priority_.manual_until = context_.now.plus_ms(priority_.probation_ms());
    return;
  }
  if (notice->kind != Kind::check || !is_chosen) {
    disk_test_.reset();
  } else if (!disk_test_) {
    // An idle disk may hang unnoticed. This rewrites, unchanged, the file that a new leader writes first.
    disk_test_ = disk_.test();
  }
  for (const ServerId peer : notice->peers) {
    const bool is_other = peer != context_.self() && context_.configs.find(peer) != nullptr;
    if (is_other && (context_.is_voter() || context_.configs.is_voter(peer))) probe_targets_.push_back(peer);
  }
  round_ = notice->round;
  has_apache_observers_ = has_apache_observers;
  send({.round = round_, .heard = std::exchange(heard_, {})});
}

void PriorityReporter::take_probe(ServerId from) {
  if (context_.configs.find(from) != nullptr) heard_.insert(from);
}

void PriorityReporter::send(quorum::PriorityReport report) {
  report.priority = priority_.options.priority;
  report.impairment = impairment();
  report.has_tested_disk = has_tested_disk();
  report.has_apache_observers = has_apache_observers_;
  const std::string data = quorum::encode_priority_report(report);
  link_.send(encode_packet(PacketType::priority, Zxid{}, quorum::Buffer(data)));
  sent_ = std::move(report);
}

}  // namespace paddock::zab
