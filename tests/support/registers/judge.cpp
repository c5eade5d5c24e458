#include "tests/support/registers/judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <unordered_map>
#include <unordered_set>
#include <utility>

namespace paddock::registers {
namespace {

using Kind = Request::Kind;

constexpr int32_t kMissing = -1;  // instead of data: there is no node
constexpr int32_t kUnread = 0;    // data that nobody has read: one is as good as another

struct Node {
  int32_t data = kMissing;
  int32_t version = 0;
  friend bool operator==(const Node&, const Node&) = default;
};

// A request and its answer, with numbers instead of data.
struct Call {
  const History::Entry* entry = nullptr;
  int32_t writes = kUnread;
  int32_t reads = kUnread;
  // The last one before it that has no answer either, and has the same effect wherever it is placed.
  std::optional<size_t> twin = {};
  bool is_placed = false;
};

std::pair<ErrorCode, Node> outcome(const Call& call, const Node& node) {
  const Request& request = call.entry->request;
  const bool is_there = node.data != kMissing;
  if (request.kind == Kind::create) {
    return is_there ? std::pair(ErrorCode::node_exists, node)
                    : std::pair(ErrorCode::ok, Node{call.writes, 0});
  }
  if (!is_there) return {ErrorCode::no_node, node};
  if (request.kind == Kind::read) return {ErrorCode::ok, node};
  if (request.version != -1 && request.version != node.version) return {ErrorCode::bad_version, node};
  return {ErrorCode::ok, request.kind == Kind::set ? Node{call.writes, node.version + 1} : Node{}};
}

// What the node is after the call. Nothing: it cannot have been made of this node, or there is no use in
// saying so.
std::optional<Node> after(const Call& call, const Node& node) {
  const auto [err, next] = outcome(call, node);
  const auto& answer = call.entry->answer;
  if (!answer) return next == node ? std::nullopt : std::optional(next);
  if (answer->err != err) return std::nullopt;
  const Kind kind = call.entry->request.kind;
  const bool tells_version = err == ErrorCode::ok && (kind == Kind::read || kind == Kind::set);
  if (tells_version && answer->version != next.version) return std::nullopt;
  if (err == ErrorCode::ok && kind == Kind::read && call.reads != node.data) return std::nullopt;
  return next;
}

std::string describe(const History::Entry& entry) {
  static constexpr const char* kKinds[] = {"read", "create", "set", "remove"};
  const Request& request = entry.request;
  return fmt::format("{} {} '{}' if version {}, asked at {}, answered at {}: error {}, '{}', version {}",
                     kKinds[static_cast<int>(request.kind)], entry.path, request.data, request.version,
                     entry.asked_at, entry.answered_at, static_cast<int>(entry.answer->err),
                     entry.answer->data, entry.answer->version);
}

std::vector<Call> calls_of(const std::vector<const History::Entry*>& entries) {
  std::unordered_map<std::string_view, int32_t> read;
  for (const History::Entry* entry : entries) {
    const bool found =
        entry->request.kind == Kind::read && entry->answer && entry->answer->err == ErrorCode::ok;
    if (found) read.emplace(entry->answer->data, static_cast<int32_t>(read.size()) + 1);
  }
  const auto number_of = [&read](std::string_view data) {
    const auto found = read.find(data);
    return found == read.end() ? kUnread : found->second;
  };
  std::vector<Call> calls;
  std::map<std::tuple<Kind, int32_t, int32_t>, size_t> last;
  for (const History::Entry* entry : entries) {
    const Request& request = entry->request;
    if (!entry->answer && request.kind == Kind::read) continue;
    Call call{entry};
    call.writes = number_of(request.data);
    if (entry->answer) {
      call.reads = number_of(entry->answer->data);
    } else {
      const auto [twin, is_first] = last.try_emplace(
          {request.kind, request.kind == Kind::remove ? 0 : call.writes, request.version}, calls.size());
      if (!is_first) call.twin = std::exchange(twin->second, calls.size());
    }
    calls.push_back(call);
  }
  return calls;
}

// The calls of one node and their ends, in the order of time. A call that is given its place in the order
// that explains everything is taken out, with its end, and put back when that has led nowhere.
class Search {
 public:
  Search(std::vector<Call> calls, uint64_t most_steps) : calls_(std::move(calls)), steps_left_(most_steps) {
    std::vector<std::pair<size_t, Event>> events;
    for (size_t i = 0; i < calls_.size(); ++i) {
      events.push_back({calls_[i].entry->asked_at, {i, false}});
      if (calls_[i].entry->answer) events.push_back({calls_[i].entry->answered_at, {i, true}});
    }
    std::ranges::sort(events, {}, &std::pair<size_t, Event>::first);
    events_.push_back({SIZE_MAX, false});  // in front of the first one, and behind the last
    ends_.resize(calls_.size(), 0);
    for (const auto& [time, event] : events) {
      if (event.is_end) ends_[event.call] = events_.size();
      events_.push_back(event);
    }
    for (size_t i = 0; i < events_.size(); ++i) {
      events_[i].next = (i + 1) % events_.size();
      events_[i].previous = (i + events_.size() - 1) % events_.size();
    }
    unexplained_ = static_cast<size_t>(std::ranges::count_if(ends_, [](size_t end) { return end != 0; }));
  }

  Verdict::Kind run() {
    size_t at = events_[0].next;
    while (unexplained_ > 0) {
      if (steps_left_-- == 0) return Verdict::Kind::undecided;
      if (!events_[at].is_end) {
        at = place(at) ? events_[0].next : events_[at].next;
        continue;
      }
      // All that was called before this answer was tried.
      if (placed_.size() >= furthest_) {
        furthest_ = placed_.size();
        stuck_ = events_[at].call;
      }
      if (placed_.empty()) return Verdict::Kind::impossible;
      at = take_back();
    }
    return Verdict::Kind::linearizable;
  }
  const History::Entry& stuck() const { return *calls_[stuck_].entry; }

 private:
  struct Event {
    size_t call;
    bool is_end;
    size_t previous = 0;
    size_t next = 0;
  };
  struct Placed {
    size_t event;
    Node before;
    size_t latest;
  };
  // What remains to be tried depends on no more than that: the node, the latest call that has its place, and
  // those before it that have none.
  using Situation = std::vector<int64_t>;
  struct HashOfSituation {
    size_t operator()(const Situation& situation) const {
      uint64_t hash = 14695981039346656037U;
      for (const int64_t part : situation) hash = (hash ^ static_cast<uint64_t>(part)) * 1099511628211U;
      return hash;
    }
  };

  void unlink(size_t at) {
    events_[events_[at].previous].next = events_[at].next;
    events_[events_[at].next].previous = events_[at].previous;
  }
  void link(size_t at) {
    events_[events_[at].previous].next = at;
    events_[events_[at].next].previous = at;
  }

  // False: not here, or not again.
  bool place(size_t at) {
    const size_t number = events_[at].call;
    Call& call = calls_[number];
    if (call.twin && !calls_[*call.twin].is_placed) return false;
    const std::optional<Node> next = after(call, node_);
    if (!next) return false;
    const size_t latest = std::max(latest_, number);
    Situation situation{next->data, next->version, static_cast<int64_t>(latest)};
    for (size_t i = events_[0].next; i != 0 && !events_[i].is_end && events_[i].call < latest;
         i = events_[i].next) {
      if (i != at) situation.push_back(static_cast<int64_t>(events_[i].call));
    }
    if (!tried_.insert(std::move(situation)).second) return false;
    placed_.push_back({at, node_, latest_});
    node_ = *next;
    latest_ = latest;
    call.is_placed = true;
    unlink(at);
    if (ends_[number] != 0) {
      unlink(ends_[number]);
      --unexplained_;
    }
    return true;
  }

  // Returns what is to be tried instead.
  size_t take_back() {
    const Placed last = placed_.back();
    placed_.pop_back();
    const size_t number = events_[last.event].call;
    if (ends_[number] != 0) {
      link(ends_[number]);
      ++unexplained_;
    }
    link(last.event);
    calls_[number].is_placed = false;
    node_ = last.before;
    latest_ = last.latest;
    return events_[last.event].next;
  }

  std::vector<Call> calls_;
  std::vector<Event> events_;  // a ring; number 0 is none
  std::vector<size_t> ends_;   // by call; 0: it has none
  size_t unexplained_ = 0;     // answers
  Node node_;
  size_t latest_ = 0;
  std::vector<Placed> placed_;
  std::unordered_set<Situation, HashOfSituation> tried_;
  size_t furthest_ = 0;
  size_t stuck_ = 0;
  uint64_t steps_left_;
};

}  // namespace

Verdict judge(const History& history, uint64_t most_steps) {
  std::map<std::string_view, std::vector<const History::Entry*>> nodes;
  for (const History::Entry& entry : history.entries()) nodes[entry.path].push_back(&entry);
  Verdict verdict;
  for (const auto& [path, entries] : nodes) {
    Search search(calls_of(entries), most_steps);
    const Verdict::Kind kind = search.run();
    if (kind == Verdict::Kind::impossible) return {kind, describe(search.stuck())};
    if (kind == Verdict::Kind::undecided) verdict.kind = kind;
  }
  return verdict;
}

}  // namespace paddock::registers
