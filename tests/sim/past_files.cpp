#include "tests/sim/past_files.h"

#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "server/history/record.h"
#include "tests/sim/trace.h"
#include "tests/sim/violation.h"
#include "znode/reserved.h"

namespace paddock::sim {
namespace {

using Change = std::pair<Zxid, std::string>;

// Each server makes the node of the configuration by itself.
bool is_servers_own(std::string_view path) {
  return path.starts_with("/zookeeper");
}

bool is_told_right(const history::Record& record, const Chronicle& chronicle) {
  const auto expected = chronicle.node(record.path, before(record.zxid));
  if (!expected || !record.before) return !expected && !record.before;
  const history::Image& told = *record.before;
  return told.stat == expected->stat && told.data.view() == expected->data &&
         told.data.is_null() == expected->null_data && told.acl == expected->acl;
}

// Its data or its ACL were set, or it came or went.
bool has_changed(const Chronicle& chronicle, const std::string& path, Zxid zxid) {
  if (is_servers_own(path) || znode::is_reserved_path(path)) return false;
  const auto old = chronicle.node(path, before(zxid));
  const auto now = chronicle.node(path, zxid);
  if (!old || !now) return old.has_value() != now.has_value();
  return old->stat.czxid != now->stat.czxid || old->stat.mzxid != now->stat.mzxid ||
         old->stat.aversion != now->stat.aversion;
}

void check_piece(ServerId server, const history::Batch& piece, const Chronicle& chronicle) {
  std::set<Change> told;
  const std::string run = piece.records.unpacked();
  history::RecordReader reader(run, {piece.span.after, piece.span.after_ms});
  while (const auto record = reader.next()) {
    require(chronicle.find(record->zxid) != nullptr, "U1",
            "the history of s{} tells of {}, which was not committed", server.value, text(record->zxid));
    require(is_servers_own(record->path) || is_told_right(*record, chronicle), "U1",
            "the history of s{} tells another {} than there was in front of {}", server.value, record->path,
            text(record->zxid));
    told.emplace(record->zxid, record->path);
  }
  require(reader.ok(), "U1", "the history of s{} cannot be read behind {}", server.value,
          text(piece.span.after));
  for (const Committed& entry : chronicle.log()) {
    if (entry.zxid <= piece.span.after || entry.zxid > piece.span.until) continue;
    for (const std::string& path : chronicle.touched(entry.zxid)) {
      require(told.contains({entry.zxid, path}) || !has_changed(chronicle, path, entry.zxid), "U2",
              "the history of s{} does not know that {} changes at {}", server.value, path, text(entry.zxid));
    }
  }
}

}  // namespace

std::optional<history::ResumePoint> PastFiles::start(ServerId server, const history::BaseInUse& base,
                                           const store::Recovered& recovered) {
  // Files that are damaged are put aside with all others of the server.
  const bool is_lost = recovered.empty || !recovered.damage.empty();
  // The node of the configuration may change between an epoch's beginning and its first transaction.
  const bool is_between = recovered.checkpoint.counter() == 0;
  require(!written_ || is_lost || is_between || written_->base != base.number ||
              written_->until >= recovered.checkpoint,
          "U3", "s{} has a history up to {}, and a checkpoint at {}", server.value,
          text(written_.value_or(history::ResumePoint()).until), text(recovered.checkpoint));
  if (written_ && history::why_not_resumable(*written_, base, recovered, true) != nullptr)
    written_ = durable_ = std::nullopt;
  require(!written_ || written_->base == base.number, "U2",
          "s{} continues the history of a state that a snapshot has replaced", server.value);
  return written_;
}

void PastFiles::take(ServerId server, const std::vector<history::Batch>& pieces, uint64_t base,
                     bool before_checkpoint, bool is_corrupt, const Chronicle& chronicle) {
  for (const history::Batch& piece : pieces) {
    const bool reports_gap = is_corrupt && piece.is_skipped_for_corruption;
    const Zxid start = reports_gap ? *piece.skipped_after : piece.span.after;
    require(!written_ || written_->base != base || written_->until == start, "U2",
            "the history of s{} has a gap in front of {}", server.value, text(piece.span.after));
    check_piece(server, piece, chronicle);
    written_ = history::ResumePoint{piece.span.until, piece.span.until_ms, base};
  }
  if (before_checkpoint) durable_ = written_;
}

void PastFiles::crash(bool lossy) {
  if (lossy) written_ = durable_;
}

}  // namespace paddock::sim
