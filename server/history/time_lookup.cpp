#include "server/history/time_lookup.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "server/history/recorder.h"
#include "server/history/step_detector.h"

namespace paddock::history {
namespace {

using Link = ClockSpan::Link;

// Two steps undo each other if their sizes differ by no more than this.
constexpr int64_t kStepToleranceMs = 1000;

// Spans without a link between them. The link before the run leads from `from_ms` to `first_ms`.
struct ClockRun {
  size_t begin = 0;
  size_t end = 0;
  Link link = Link::none;
  int64_t from_ms = 0;
  int64_t first_ms = 0;
  int64_t last_ms = 0;
  bool is_paired = false;  // its link begins or ends an excursion
  bool is_in_excursion = false;

  int64_t step_ms() const { return first_ms - from_ms; }
  bool goes_back() const { return step_ms() < -kClockJitterMs; }
};

struct Excursion {
  size_t begin = 0;  // of the spans
  size_t end = 0;
  int64_t error_ms = 0;  // how far the clock was ahead
  // When it took place by the corrected clock, as far as no run has these times.
  int64_t first_ms = 0;
  int64_t end_ms = 0;
};

std::vector<ClockRun> runs_of(const ClockSpans& spans) {
  std::vector<ClockRun> runs;
  for (size_t i = 0; i < spans.size(); ++i) {
    const ClockSpan& span = spans[i];
    if (runs.empty()) {
      runs.push_back({i, i, Link::none, span.first_ms, span.first_ms});
    } else if (span.link != Link::none) {
      runs.back().last_ms = span.from_ms;
      runs.push_back({i, i, span.link, span.from_ms, span.first_ms});
    }
    runs.back().end = i + 1;
  }
  runs.back().last_ms = INT64_MAX;
  return runs;
}

// Whether the link before `forward` is the counterpart of the backward step before `back`. A link that was
// not measured counts only if it skips times that the clock shows on the other side of the backward step.
bool undoes(const ClockRun& forward, const ClockRun& back, bool overlaps) {
  const int64_t size = -back.step_ms();
  const int64_t tolerance = std::min(kStepToleranceMs, size / 2);
  if (forward.is_paired || forward.step_ms() < size - tolerance) return false;
  return overlaps || (forward.link == Link::measured && forward.step_ms() <= size + tolerance);
}

std::vector<Excursion> find_excursions(std::vector<ClockRun>& runs) {
  std::vector<Excursion> excursions;
  const auto enclose = [&](size_t first, size_t next, int64_t error_ms, int64_t first_ms, int64_t end_ms) {
    runs[first].is_paired = runs[next].is_paired = true;
    for (size_t i = first; i < next; ++i) runs[i].is_in_excursion = true;
    excursions.push_back({runs[first].begin, runs[next].begin, error_ms, first_ms, end_ms});
  };
  // The clock was ahead.
  for (size_t b = 1; b < runs.size(); ++b) {
    const ClockRun& back = runs[b];
    for (size_t f = b - 1; back.goes_back() && f > 0 && !runs[f].goes_back(); --f) {
      if (!undoes(runs[f], back, runs[f].first_ms > back.first_ms)) continue;
      enclose(f, b, -back.step_ms(), runs[f].from_ms, std::min(runs[f].first_ms, back.first_ms));
      break;
    }
  }
  // The clock was behind.
  for (size_t b = 1; b < runs.size(); ++b) {
    const ClockRun& back = runs[b];
    if (!back.goes_back() || back.is_paired) continue;
    for (size_t f = b + 1; f < runs.size() && !runs[f].goes_back(); ++f) {
      if (!undoes(runs[f], back, runs[f].from_ms < back.from_ms)) continue;
      enclose(b, f, back.step_ms(), std::max(runs[f].from_ms, back.from_ms), runs[f].first_ms);
      break;
    }
  }
  return excursions;
}

// The first read error is kept and ends the lookup.
class RecordedTimes final : public ChangeTimes {
 public:
  explicit RecordedTimes(const Timeline& timeline) : timeline_(timeline) {}

  Zxid last_until(const ClockSpan& span, int64_t ms) override {
    Zxid point = span.after;
    keep(timeline_.walk_forward(span.after, span.until, {}, [&](const Record& record, const auto&) {
      const bool is_backdated = record.author.session == kRestoreSession && span.first_ms > record.time_ms;
      if ((is_backdated ? span.last_ms : record.time_ms) > ms) return false;
      point = record.zxid;
      return true;
    }));
    return point;
  }

  bool has_changes(Zxid after, Zxid until) override {
    bool found = std::ranges::any_of(timeline_.gaps(),
                                     [&](const Span& gap) { return after < gap.until && gap.after < until; });
    if (found) return true;
    keep(timeline_.walk_forward(after, until, {}, [&](const Record&, const auto&) {
      found = true;
      return false;
    }));
    return found;
  }

  const Status& status() const { return status_; }

 private:
  void keep(Status status) {
    if (status_.ok()) status_ = std::move(status);
  }

  const Timeline& timeline_;
  Status status_ = ok_status();
};

class TimeLookup {
 public:
  TimeLookup(ChangeTimes& changes, ClockSpans spans)
      : changes_(changes),
        spans_(std::move(spans)),
        runs_(runs_of(spans_)),
        excursions_(find_excursions(runs_)) {}

  std::vector<TimeCandidate> resolve(int64_t ms) {
    // By falling precedence: the clock passed the time, an excursion showed it, a step skipped it.
    std::vector<TimeCandidate> passed, shown, skipped;
    for (const ClockRun& run : runs_) {
      std::optional<TimeCandidate> found;
      if (run.first_ms <= ms && ms <= run.last_ms) {
        found = {point_in(run.begin, run.end, ms)};
      } else if (run.from_ms < ms && ms < run.first_ms && !run.is_paired) {
        found = {spans_[run.begin - 1].until, run.link == Link::gap};
      }
      if (!found) continue;
      if (ms < run.first_ms && run.link == Link::measured) {
        skipped.push_back(*found);
      } else {
        (run.is_in_excursion && !divides_excursion(run, found->zxid) ? shown : passed).push_back(*found);
      }
    }
    for (const Excursion& excursion : excursions_) {
      if (ms <= excursion.first_ms || ms >= excursion.end_ms) continue;
      const Zxid point = point_in(excursion.begin, excursion.end, ms + excursion.error_ms);
      passed.push_back(outside_gaps(excursion, point));
    }
    return distinct(!passed.empty() ? passed : !shown.empty() ? shown : skipped);
  }

 private:
  // The last change at or before `ms` in these spans, or their beginning.
  Zxid point_in(size_t begin, size_t end, int64_t ms) {
    while (begin + 1 < end && spans_[begin].last_ms <= ms) ++begin;
    const ClockSpan& span = spans_[begin];
    return span.last_ms <= ms ? span.until : changes_.last_until(span, ms);
  }

  // A time at the edge of an excursion may belong to a gap next to it.
  TimeCandidate outside_gaps(const Excursion& excursion, Zxid point) const {
    for (size_t i = excursion.begin; i <= excursion.end; ++i) {
      if (spans_[i].link != Link::gap) continue;
      if (point == spans_[i].after || point == spans_[i - 1].until) return {spans_[i - 1].until, true};
    }
    return {point};
  }

  bool divides_excursion(const ClockRun& run, Zxid point) {
    return std::ranges::any_of(excursions_, [&](const Excursion& excursion) {
      return excursion.begin <= run.begin && run.begin < excursion.end &&
             changes_.has_changes(spans_[excursion.begin].after, point) &&
             changes_.has_changes(point, spans_[excursion.end - 1].until);
    });
  }

  // Candidates without a change between them are the same state.
  std::vector<TimeCandidate> distinct(std::vector<TimeCandidate> all) {
    std::ranges::sort(all, {}, &TimeCandidate::zxid);
    std::vector<TimeCandidate> states;
    for (const TimeCandidate& candidate : all) {
      if (states.empty() || changes_.has_changes(states.back().zxid, candidate.zxid)) {
        states.push_back(candidate);
      } else {
        states.back().is_in_gap = states.back().is_in_gap || candidate.is_in_gap;
      }
    }
    return states;
  }

  ChangeTimes& changes_;
  const ClockSpans spans_;
  std::vector<ClockRun> runs_;
  const std::vector<Excursion> excursions_;
};

}  // namespace

Result<std::vector<TimeCandidate>> resolve_time(const Timeline& timeline, int64_t ms,
                                                const std::optional<ClockStep>& pending) {
  auto spans = timeline.clock_spans();
  if (!spans.ok()) return spans.fault();
  if (pending) {
    const Zxid end = spans->back().until;
    spans->push_back({end, end, pending->to_ms, pending->to_ms, Link::measured, pending->from_ms});
  }
  RecordedTimes changes(timeline);
  std::vector<TimeCandidate> candidates = resolve_time(changes, std::move(*spans), ms);
  if (!changes.status().ok()) return changes.status().fault();
  return candidates;
}

std::vector<TimeCandidate> resolve_time(ChangeTimes& changes, ClockSpans spans, int64_t ms) {
  return TimeLookup(changes, std::move(spans)).resolve(ms);
}

Result<std::optional<Horizon>> find_horizon(const Timeline& timeline, int64_t now_ms, int64_t max_age_ms) {
  const int64_t ms = now_ms - max_age_ms;
  // A history that began recently has nothing to expire, even if a clock was far behind since then.
  const int64_t begins_ms = timeline.span().after_ms;
  if (ms < begins_ms && begins_ms <= now_ms) return std::optional<Horizon>();
  const auto candidates = resolve_time(timeline, ms);
  if (!candidates.ok()) return candidates.fault();
  if (candidates->empty()) return std::optional<Horizon>();
  return std::optional(Horizon{candidates->front().zxid, ms});
}

}  // namespace paddock::history
