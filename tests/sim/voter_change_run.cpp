#include "tests/sim/voter_change_run.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "tests/sim/election_mesh.h"
#include "tests/sim/ensemble.h"
#include "tests/sim/operator/deployment.h"
#include "tests/sim/standing_run.h"

namespace paddock::sim {
namespace {

using ServerIds = Deployment::Ids;

// The server.N lines of one file. A single line means a standalone server.
struct ServerLines {
  ServerIds voters;
  ServerIds observers = {};

  ServerIds members() const {
    ServerIds all = voters;
    all.insert(all.end(), observers.begin(), observers.end());
    return all;
  }
  bool lists(int64_t id) const { return std::ranges::count(members(), id) > 0; }
  zab::Membership membership() const {
    zab::Membership result;
    for (const int64_t id : members()) result.members[ServerId{id}] = member_of(ServerId{id});
    for (const int64_t id : observers) result.members[ServerId{id}].observer = true;
    return result;
  }
};

struct VoterChange {
  const char* name;
  uint64_t weight;
  std::vector<ServerLines> files;  // in the order of the edits; only one: the faults strike the first start
  bool may_wipe = true;
  ServerIds absent = {};  // these never run, and the others must manage without them
};

// With an even number of previous voters, a wiped disk is an exception of the failure model.
const std::vector<VoterChange>& voter_changes() {
  static const ServerLines one{{1}};
  static const ServerLines three{{1, 2, 3}};
  static const ServerLines five{{1, 2, 3, 4, 5}};
  static const std::vector<VoterChange> changes{
      {"bootstraps three voters", 3, {three}},
      {"bootstraps five voters", 1, {five}},
      {"grows from one to three", 5, {one, three}},
      {"grows from three to five", 8, {three, five}},
      {"grows twice", 2, {one, three, five}},
      {"changes the new voters again", 1, {three, five, {{1, 2, 3, 4, 6}}}},
      {"shrinks from five to three", 1, {five, three}},
      {"lets previous voters observe", 2, {three, {{3, 4, 5}, {1, 2}}}},
      {"grows from two to three", 1, {{{1, 2}}, three}, false},
      {"halves four voters", 1, {{{1, 2, 3, 4}}, {{1, 2}}}, false},
      {"grows to three without a new server", 1, {one, three}, false, {3}},
      {"grows to five without an old and a new server", 1, {three, five}, false, {3, 5}},
  };
  return changes;
}

const VoterChange& draw_voter_change(Random& random) {
  uint64_t total = 0;
  for (const VoterChange& change : voter_changes()) total += change.weight;
  uint64_t left = random.below(total);
  auto change = voter_changes().begin();
  for (; left >= change->weight; ++change) left -= change->weight;
  return *change;
}

class VoterChangeRun {
 public:
  explicit VoterChangeRun(Deployment& site)
      : site_(site), random_(site.random), change_(draw_voter_change(random_)), may_wipe_(change_.may_wipe) {}

  void run() {
    site_.note(change_.name);
    for (const int64_t id : change_.files.front().members()) give_file(id, 0);
    if (change_.files.size() > 1) {
      site_.repair();
      site_.converge(site_.members);
      site_.await_clients();
    }
    for (const int64_t id : change_.absent) remove(id);
    for (size_t file = std::min<size_t>(1, last_file()); file <= last_file(); ++file) {
      for (uint64_t left = 1 + random_.below(3); left > 0; --left) {
        const int64_t down = stop_two_followers();
        edit_some_files(file);
        strike_next_epoch(down);
      }
    }
    finish();
  }

 private:
  size_t last_file() const { return change_.files.size() - 1; }
  bool is_absent(int64_t id) const { return std::ranges::count(change_.absent, id) > 0; }
  bool has_entered_epoch(int64_t id) { return site_.disk(id).epochs.current > 0; }
  void pass_time(int64_t ms) {
    site_.run_until([] { return false; }, ms);
  }

  // --- Files

  // It stops the server, which reads the file at its next start.
  void give_file(int64_t id, size_t file) {
    const ServerLines& lines = change_.files[file];
    site_.stop(id);
    site_.world.tell("s{} gets file {}", id, file);
    site_.server(id).files().replace(lines.membership());
    site_.setups[id].is_standalone = lines.members().size() == 1;
    if (file_of_.insert_or_assign(id, file).second) site_.members.push_back(id);
  }

  void remove(int64_t id) {
    site_.stop(id);
    std::erase(site_.members, id);
  }

  // An edit can be reverted, except to a standalone server, which gives up the writes that it lacks.
  void edit_some_files(size_t file) {
    const uint64_t extent = random_.below(4);
    const int64_t leader = site_.leader();
    const auto is_edited = [&](int64_t id) {
      return extent == 0 || (extent == 1 ? random_.one_in(2) : id == leader);
    };
    const bool may_revert = file > 0 && change_.files[file - 1].members().size() > 1;
    for (const int64_t id : change_.files[file].members()) {
      if (is_absent(id)) continue;
      const auto known = file_of_.find(id);
      if (known == file_of_.end() || (known->second != file && is_edited(id))) {
        give_file(id, file);
      } else if (known->second == file && may_revert && change_.files[file - 1].lists(id) &&
                 random_.one_in(6)) {
        give_file(id, file - 1);
      } else if (random_.one_in(4)) {
        site_.stop(id);
      }
    }
  }

  // --- Faults

  // The first misses some writes. Returns the second, which stays down for the next epoch, or 0.
  int64_t stop_two_followers() {
    ServerIds followers = site_.shuffled(change_.files.front().voters);
    std::erase(followers, site_.leader());
    if (followers.size() < 2 || random_.one_in(4)) return 0;
    if (!random_.one_in(4)) {
      site_.stop(followers[0]);
      site_.wait(1000);
    }
    site_.stop(followers[1]);
    return followers[1];
  }

  // Returns a server that has just taken a step towards an epoch, or any server if none does.
  int64_t await_step() {
    const uint64_t step = random_.below(7);
    const auto mark_of = [&](int64_t id) -> int64_t {
      const DiskImage& disk = site_.disk(id);
      if (step == 0) return disk.epochs.current;
      if (step == 1) return disk.epochs.current == 0 ? disk.last().value : 0;
      if (step == 2) return site_.server(id).up() && site_.server(id).replica()->serving() ? 1 : 0;
      return disk.epochs.accepted;
    };
    std::map<int64_t, int64_t> marks;
    for (const int64_t id : site_.members) marks[id] = mark_of(id);
    int64_t found = site_.any(site_.members);
    const bool is_of_previous_voter = change_.files.front().voters.size() > 1 && !random_.one_in(4);
    const auto is_wanted = [&](int64_t id) {
      return is_of_previous_voter ? change_.files.front().lists(id) && site_.leader() != id
                                  : random_.one_in(2);
    };
    site_.run_until(
        [&] {
          for (auto& [id, mark] : marks) {
            const int64_t before = std::exchange(mark, mark_of(id));
            if (mark <= before || !is_wanted(id)) continue;
            found = id;
            return true;
          }
          return false;
        },
        2000);
    return found;
  }

  // One server is cut off at a step of the next epoch, together with some others. Both sides then run.
  void strike_next_epoch(int64_t down) {
    for (const int64_t id : site_.shuffled(site_.members_except(down))) {
      if (!random_.one_in(12)) site_.start(id);
    }
    const int64_t victim = await_step();
    ServerIds behind{victim};
    ServerIds ahead;
    for (const int64_t id : site_.members_except(victim)) {
      const bool is_likely = !site_.server(id).up() || file_of_[id] < file_of_[site_.leader()];
      (random_.one_in(10) != is_likely ? behind : ahead).push_back(id);
    }
    // What the victim is about to send may still arrive.
    for (const int64_t other : ahead)
      site_.world.net.cut(site_.server(other).machine(), site_.server(victim).machine());
    site_.wait(20);
    const bool resets = random_.one_in(2);
    for (const int64_t one : behind) {
      for (const int64_t other : ahead) site_.cut(one, other, resets);
    }
    if (random_.one_in(3)) site_.stop(victim);
    if (random_.one_in(8)) site_.stop(site_.leader());
    site_.wait(500);
    if (!random_.one_in(4)) start_all(behind);
    pass_time(3000);
    site_.wait(2000);
    if (!ahead.empty() && random_.one_in(2)) wipe_one_of(ahead, behind);
    site_.world.net.heal_all();
  }

  void start_all(const ServerIds& ids) {
    for (const int64_t id : ids) site_.start(id);
  }

  // If all voters of an edited file are empty, they are a new ensemble.
  bool is_only_voter_with_data(int64_t id) {
    return std::any_of(change_.files.begin() + 1, change_.files.end(), [&](const ServerLines& lines) {
      return std::ranges::none_of(lines.voters,
                                  [&](int64_t other) { return other != id && has_entered_epoch(other); });
    });
  }

  // The wiped server meets the servers that are behind. The others fail, at once or after it has heard from
  // them briefly. Their transports then repeat their last notifications, and the next ones are late.
  void wipe_one_of(ServerIds ahead, const ServerIds& behind) {
    const int64_t wiped = site_.any(ahead);
    std::erase(ahead, wiped);
    if (!may_wipe_ || site_.setups[wiped].is_standalone || is_only_voter_with_data(wiped)) return;
    may_wipe_ = false;
    has_wiped_ = true;
    site_.note("wipes a disk");
    site_.mount(wiped);
    const bool is_heard = !random_.one_in(3);
    for (const int64_t id : ahead) {
      if (!is_heard) site_.stop(id);
      site_.world.mesh->delay_after_repetition(ServerId{id}, ServerId{wiped}, 3000);
    }
    site_.start(wiped);
    if (is_heard) site_.run_until([&] { return site_.disk(wiped).epochs.accepted > 0; }, 500);
    for (const int64_t id : ahead) site_.stop(id);
    site_.world.net.heal_all();
    start_all(behind);
    pass_time(4000);
  }

  // --- The end

  // The wiped disk may have been one of too few that had the data. The previous voters of an even number,
  // or of an edit that was not completed, may be needed too.
  bool may_need_operator() {
    std::set<ServerId> holders;
    for (const int64_t id : site_.members) {
      if (has_entered_epoch(id)) holders.insert(ServerId{id});
    }
    const auto lacks_quorum = [&](const ServerLines& lines) {
      return !lines.membership().is_quorum(holders);
    };
    return (has_wiped_ || change_.files.size() > 2) && std::ranges::any_of(change_.files, lacks_quorum);
  }

  void finish() {
    const ServerLines& last = change_.files.back();
    for (const int64_t id : ServerIds(site_.members)) {
      if (!last.lists(id)) remove_after_catching_up(id);
    }
    for (const int64_t id : last.members()) {
      if (!is_absent(id) && (!file_of_.contains(id) || file_of_[id] != last_file()))
        give_file(id, last_file());
    }
    site_.trouble();
    const auto serves = [this](int64_t id) { return site_.server(id).replica()->serving(); };
    if (site_.run_until([&] { return std::ranges::all_of(site_.members, serves); }, 15'000) ||
        !may_need_operator()) {
      site_.converge(site_.members);
      return site_.await_clients();
    }
    site_.note("is asked for help");
    for (const int64_t id : site_.members) {
      const auto explains = [&] {
        return serves(id) || site_.engine(id).status().wait_reason().kind != zab::WaitReason::Kind::none;
      };
      site_.await(explains, "a server waits without a reason");
    }
  }

  // The manual requires that the servers which remain have their data.
  void remove_after_catching_up(int64_t id) {
    site_.repair();
    site_.run_until(
        [this] {
          return std::ranges::all_of(site_.members, [this](int64_t each) { return has_entered_epoch(each); });
        },
        15'000);
    remove(id);
  }

  Deployment& site_;
  Random& random_;
  const VoterChange& change_;
  std::map<int64_t, size_t> file_of_;
  bool may_wipe_;
  bool has_wiped_ = false;
};

}  // namespace

RunResult run_voter_change(const RunOptions& options) {
  Trace trace(options.trace);
  Deployment site(trace, Random(options.seed), /*serves_etcd=*/false, /*changes_members=*/false);
  const StandingRun standing(options.seed, trace);
  return site.report(violation_by([&] { VoterChangeRun(site).run(); }), options.tail,
                     "a first start, or edited server.N lines");
}

}  // namespace paddock::sim
