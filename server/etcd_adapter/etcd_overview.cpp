#include "server/etcd_adapter/etcd_overview.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/admin/http_commands.h"
#include "server/admin/service/etcd_key_access.h"
#include "server/console/json.h"
#include "server/etcd/auth/authentication.h"
#include "server/etcd/store.h"
#include "server/system/clock.h"

namespace paddock {
namespace {

constexpr int64_t kScanSliceUnits = 4096;
constexpr std::chrono::milliseconds kPauseBetweenSlices{1};
constexpr std::chrono::seconds kMinPauseBetweenScans{3};
// The time of a scan can include a pause of the process.
constexpr std::chrono::seconds kMaxPauseBetweenScans{120};
// A page that is opened later waits for a new result.
constexpr std::chrono::seconds kUsageIsOutdated{30};

console::Json prefixes_json(const etcd::PrefixUsage& usage) {
  console::Json list = console::Json::array();
  for (const etcd::PrefixUsage& child : usage.children) {
    list.push_back({{"prefix", child.prefix},
                    {"keys", child.keys},
                    {"versions", child.versions},
                    {"bytes", child.bytes},
                    {"children", prefixes_json(child)}});
  }
  return list;
}

console::Json figures_json(const etcd::ServiceStats& stats) {
  console::Json calls = console::Json::array();
  for (size_t i = 0; i < static_cast<size_t>(etcd::Method::metrics); ++i) {
    if (stats.calls.at(i) == 0) continue;
    calls.push_back({{"method", etcd::info_of(static_cast<etcd::Method>(i)).name},
                     {"total", stats.calls.at(i)},
                     {"failed", stats.failed_calls.at(i)}});
  }
  // A revision can exceed what a JavaScript number holds.
  return {{"ready", stats.is_ready},
          {"revision", std::to_string(stats.revision)},
          {"compact_revision", std::to_string(stats.compact_revision)},
          {"keys", stats.keys},
          {"bytes", stats.size_bytes},
          {"quota_bytes", stats.quota_bytes},
          {"leases", stats.leases},
          {"watch_streams", stats.watch_streams},
          {"watchers", stats.watchers},
          {"slow_watchers", stats.slow_watchers},
          {"events", stats.events_sent},
          {"calls", std::move(calls)}};
}

}  // namespace

http::AnswerMaker EtcdOverview::answer(const http::Request& request) {
  const char* const hidden = why_names_are_hidden(request);
  if (const Clock::time_point time = Clock::now(); hidden == nullptr && !scan_ && time >= next_scan_) {
    if (time > next_scan_ + kUsageIsOutdated) usage_ = nullptr;
    scan_began_ = time;
    scan_.emplace();
    scan_slice();
  }
  return [stats = service_.stats(), at_ms = now().wall.ms, hidden,
          usage = hidden == nullptr ? usage_ : nullptr] {
    console::Json json = figures_json(stats);
    json["at"] = at_ms;
    json["hidden"] = hidden == nullptr ? console::Json() : console::Json(hidden);
    json["prefixes"] = usage ? prefixes_json(*usage) : console::Json();
    json["scanned_bytes"] = usage ? console::Json(usage->bytes) : console::Json();
    return console::answer_of(json);
  };
}

const char* EtcdOverview::why_names_are_hidden(const http::Request& request) const {
  if (etcd::is_auth_enabled(parts_.replica.state())) return "users";
  if (are_etcd_keys_protected(parts_.settings, parts_.replica.state())) return "certificates";
  if (!parts_.settings.admin.console_tree) return "setting";
  const bool is_permitted =
      view_.permits(admin::caller_of(view_, request), admin::Permission::see_everything);
  return is_permitted ? nullptr : "permission";
}

void EtcdOverview::scan_slice() {
  if (!scan_ || !service_.store().is_ready()) {
    scan_.reset();
    usage_ = nullptr;
    return;
  }
  etcd::Budget budget(kScanSliceUnits);
  if (scan_->advance(service_.store().index(), budget)) {
    usage_ = std::make_shared<const etcd::PrefixUsage>(scan_->result());
    scan_.reset();
    const Clock::time_point time = Clock::now();
    const Clock::duration pause = 9 * (time - scan_began_);
    next_scan_ = time + std::clamp<Clock::duration>(pause, kMinPauseBetweenScans, kMaxPauseBetweenScans);
    return;
  }
  pause_.expires_after(kPauseBetweenSlices);
  pause_.async_wait([this](const boost::system::error_code& stopped) {
    if (!stopped) scan_slice();
  });
}

}  // namespace paddock
