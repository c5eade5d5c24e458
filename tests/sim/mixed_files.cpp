#include "tests/sim/mixed_files.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/outage.h"
#include "tests/sim/violation.h"

namespace paddock::sim {
namespace {

// It judges by the files and the disks, and not by what the engines conclude from them.
class MixedFiles {
 public:
  explicit MixedFiles(Deployment& site) : site_(site) {
    for (const int64_t id : site.members) {
      if (!site.server(id).up()) continue;
      running_.insert(ServerId{id});
      if (site.disk(id).epochs.current > 0) with_data_.insert(ServerId{id});
    }
  }

  bool is_majority_running() const {
    return !running_.empty() &&
           std::ranges::all_of(running_, [this](ServerId id) { return file_of(id).is_quorum(running_); });
  }

  bool is_progress_promised() const {
    std::set<std::string> files;
    for (const ServerId id : running_) files.insert(file_of(id).to_text());
    return files.size() <= 2 &&
           std::ranges::any_of(with_data_, [this](ServerId id) { return may_lead_all(id); });
  }

  bool has_wait_reason() const {
    return std::ranges::any_of(running_, [this](ServerId id) {
      return site_.engine(id.value).status().wait_reason().kind != zab::WaitReason::Kind::none;
    });
  }

  size_t stopped() const { return site_.members.size() - running_.size(); }

 private:
  const zab::Membership& file_of(ServerId id) const { return site_.server(id.value).files().membership(); }
  zab::Position position_of(ServerId id) const {
    const DiskImage& disk = site_.disk(id.value);
    return {disk.epochs.current, disk.last()};
  }

  // The candidate has the newest data, and every file gives it a vote. The voters with data that its own file
  // lists are a quorum of every file, and of the voters with which each disk was last used.
  bool may_lead_all(ServerId candidate) const {
    std::set<ServerId> electors = with_data_;
    std::erase_if(electors, [&](ServerId id) { return !file_of(id).is_voter(id); });
    return std::ranges::all_of(running_, [&](ServerId id) {
      const zab::Membership& file = file_of(id);
      if (!file.is_voter(candidate) || !file.is_quorum(electors)) return false;
      if (!with_data_.contains(id)) return true;
      std::set<ServerId> listed = electors;
      std::erase_if(listed, [&](ServerId each) { return !file.is_voter(each); });
      const std::vector<zab::Membership> used_with =
          site_.engine(id.value).status().log_summary().lineage.voter_sets(id);
      return position_of(id) <= position_of(candidate) &&
             std::ranges::all_of(used_with, [&](const auto& voters) { return voters.is_quorum(listed); });
    });
  }

  Deployment& site_;
  std::set<ServerId> running_;
  std::set<ServerId> with_data_;
};

}  // namespace

void require_progress_with_mixed_files(Deployment& site) {
  constexpr int64_t kUsualMs = 10'000;
  if (!MixedFiles(site).is_majority_running()) return site.wait(1000);
  if (site.commits_within(kUsualMs)) return void(site.world.coverage.insert("mixed files: progress"));
  const MixedFiles files(site);
  const int64_t bound_ms = progress_bound_ms(site.world.knobs, files.stopped());
  if (files.is_progress_promised()) {
    require(site.commits_within(bound_ms), "H10", "a healthy quorum with mixed files has committed nothing");
    return;
  }
  site.world.coverage.insert("mixed files: a wait");
  const auto is_explained = [&files] { return files.has_wait_reason(); };
  require(site.run_until(is_explained, kUsualMs) || site.commits_within(bound_ms), "H10",
          "a connected majority with mixed files waits without a reason");
}

}  // namespace paddock::sim
