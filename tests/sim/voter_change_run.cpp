#include "tests/sim/voter_change_run.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "tests/sim/election_mesh.h"
#include "tests/sim/mixed_files.h"
#include "tests/sim/operator/deployment.h"
#include "tests/sim/standing_run.h"
#include "tests/sim/voter_changes.h"

namespace paddock::sim {
namespace {

class VoterChangeRun {
 public:
  explicit VoterChangeRun(Deployment& site)
      : site_(site), random_(site.random), change_(draw_voter_change(random_)), may_wipe_(change_.may_wipe) {}

  void run() {
    site_.note(change_.name);
    site_.world.tell("the ids are {}", fmt::join(change_.servers, ", "));
    for (const int64_t id : change_.servers) site_.add_server(id);
    for (const int64_t id : change_.files.front().members()) give_file(id, 0);
    if (change_.files.size() > 1) {
      site_.repair();
      site_.converge(site_.members);
      site_.await_clients();
    }
    for (const int64_t id : change_.absent) remove(id);
    for (size_t file = std::min<size_t>(1, last_file()); file <= last_file(); ++file) {
      if (file > 0 && random_.one_in(4)) {
        restart_one_by_one(file);
        continue;
      }
      for (uint64_t left = 1 + random_.below(3); left > 0; --left) {
        const std::optional<int64_t> down = stop_two_followers();
        edit_some_files(file);
        strike_next_epoch(down);
        if (file > 0 && random_.one_in(3)) run_without(draw_dead_server());
      }
    }
    finish();
  }

 private:
  size_t last_file() const { return change_.files.size() - 1; }
  bool is_absent(int64_t id) const { return std::ranges::count(change_.absent, id) > 0; }
  bool has_entered_epoch(int64_t id) { return site_.disk(id).epochs.current > 0; }
  ServerIds members_except(std::optional<int64_t> id) const {
    return id ? site_.members_except(*id) : site_.members;
  }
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

  // --- Old and new files side by side

  std::optional<int64_t> draw_dead_server() {
    return random_.one_in(4) ? std::nullopt : std::optional(site_.any(site_.members));
  }

  void run_without(std::optional<int64_t> dead) {
    if (dead) site_.stop(*dead);
    start_all(members_except(dead));
    require_progress_with_mixed_files(site_);
  }

  // The manual's procedure, usually beside a dead server. Each restart is a crash.
  void restart_one_by_one(size_t file) {
    site_.note("restarts the servers one by one");
    const std::optional<int64_t> dead = draw_dead_server();
    const ServerIds old = site_.shuffled(members_except(dead));
    const ServerLines& lines = change_.files[file];
    for (const int64_t id : lines.members()) {
      if (!is_absent(id) && !file_of_.contains(id)) give_file(id, file);
    }
    run_without(dead);
    for (const int64_t id : old) {
      if (!lines.lists(id)) continue;
      site_.wait(1000);
      give_file(id, file);
      site_.wait(1000);
      run_without(dead);
    }
  }

  // --- Faults

  // The first misses some writes. Returns the second, which stays down for the next epoch.
  std::optional<int64_t> stop_two_followers() {
    ServerIds followers = site_.shuffled(change_.files.front().voters);
    std::erase(followers, site_.leader());
    if (followers.size() < 2 || random_.one_in(4)) return std::nullopt;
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
  void strike_next_epoch(std::optional<int64_t> down) {
    for (const int64_t id : site_.shuffled(members_except(down))) {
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
  const VoterChange change_;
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
