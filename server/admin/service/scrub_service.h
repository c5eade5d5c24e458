// ScrubService runs the store's scrubber in a server. It connects the scrubber with the replica and the
// change history, and turns its findings into log events, metrics and the health report.
//
// Owner: LocalServer. Threads: the loop thread.
#pragma once

#include <string>
#include <vector>

#include "server/admin/service/server_parts.h"
#include "server/store/scrub/scrubber.h"

namespace paddock {

class ScrubService {
 public:
  // `parts` must outlive it.
  explicit ScrubService(const ServerParts& parts);

  // Makes the store give back disk space once the server is quiet after large deletions.
  void tick(Instant now);
  void settings_changed() { scrubber_.adjust(parts_.settings.scrub); }
  // See ServerView::start_scrub().
  int64_t start(const std::string& address);
  // Blocks until known corruption is repaired. Call it once, after the loop has ended.
  void finish();

  reports::ServerReport::Scrub report(WallTime now) const;
  void add_metrics(std::vector<admin::Metric>& metrics) const;

 private:
  store::ScrubHooks hooks();

  const ServerParts& parts_;
  int64_t peak_bytes_;  // of the tree, since space was last given back
  Instant sampled_at_;
  Zxid sampled_zxid_;
  int64_t sampled_bytes_ = 0;
  store::Scrubber scrubber_;  // last, because its thread uses the other members
};

}  // namespace paddock
