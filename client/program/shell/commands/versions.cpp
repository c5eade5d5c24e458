#include "client/program/shell/commands/versions.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <map>
#include <unordered_set>
#include <utility>

#include "client/program/shell/commands/purging.h"
#include "client/program/shell/ensemble/attendance.h"
#include "client/program/shell/history/authors.h"
#include "client/program/shell/history/deletion_point.h"
#include "client/program/shell/history/time_range.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/input/when.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/progress.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/etcd_paths.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kChangesShown = 100;
constexpr size_t kChangesAmongHidden = 10'000;
// So much equal text is shown around a difference.
constexpr size_t kContext = 16;
constexpr size_t kTextShown = 200;
// The search for the newest changes takes so much of a node's data.
constexpr int32_t kDataBytes = 64 << 10;

// Text in quotes, which stays on its line.
std::string quoted(std::string_view text) {
  std::string quote = "\"";
  for (const char c : text) {
    if (c == '\n') {
      quote += "\\n";
    } else if (c == '"' || c == '\\') {
      quote += fmt::format("\\{}", c);
    } else if (static_cast<unsigned char>(c) < ' ' || c == 0x7f) {
      quote += fmt::format("\\x{:02x}", static_cast<unsigned>(c));
    } else {
      quote += c;
    }
  }
  return quote + '"';
}

bool continues_letter(char c) {
  return (static_cast<unsigned char>(c) & 0xC0) == 0x80;
}

// `text` without the parts that both versions share, but for some letters. `begin`, `end`: so much is shared.
std::string shortened(std::string_view text, size_t begin, size_t end) {
  if (!is_utf8(text)) return fmt::format("{} bytes", text.size());
  size_t from = begin > kContext ? begin - kContext : 0;
  size_t to = std::min(text.size(), text.size() - end + kContext);
  to = std::min(to, from + kTextShown);
  while (from > 0 && continues_letter(text[from])) --from;
  while (to < text.size() && continues_letter(text[to])) ++to;
  return fmt::format("{}{}{}", from > 0 ? "..." : "", quoted(text.substr(from, to - from)),
                     to < text.size() ? "..." : "");
}

std::string data_text(const std::optional<std::string>& data) {
  return data ? shortened(*data, 0, 0) : "null";
}

bool exists(const NodeVersion& version) {
  return version.presence == Presence::present || version.purged;
}

std::string value_text(const NodeVersion& version) {
  return version.purged ? "(purged)" : data_text(version.data);
}

// A stream also reports nodes that an ACL reveals or hides. To its reader they are created and deleted.
std::string_view kind_of(const NodeChange& change) {
  if (!exists(change.after)) return "deleted";
  if (!exists(change.before)) return "created";
  if (change.before.stat.czxid != change.after.stat.czxid) return "replaced";
  return change.before.stat.version != change.after.stat.version ? "set" : "setAcl";
}

bool is_unreadable(const NodeVersion& version) {
  return version.presence == Presence::hidden && !version.purged;
}

std::string acl_on_line(const std::vector<OwnedAcl>& acl) {
  std::string text;
  for (const OwnedAcl& entry : acl) {
    text += fmt::format("{}{}:{}:{}", text.empty() ? "" : ",", entry.scheme, entry.id,
                        permission_letters(entry.perms));
  }
  return text;
}

std::string difference_of(const NodeChange& change) {
  const std::string_view kind = kind_of(change);
  if (is_unreadable(change.after)) return "(no longer readable)";
  if (kind == "created")
    return value_text(change.after) + (is_unreadable(change.before) ? " (now readable)" : "");
  if (kind == "deleted") return value_text(change.before);
  if (kind == "setAcl") return acl_on_line(change.before.acl) + " -> " + acl_on_line(change.after.acl);
  if (change.before.purged || change.after.purged)
    return value_text(change.before) + " -> " + value_text(change.after);
  return difference_text(change.before.data, change.after.data);
}

Json json_of(const NodeVersion& version) {
  if (!exists(version)) return nullptr;
  Json document = {{"stat", stat_json(version.stat)}, {"acl", acl_json(version.acl)}};
  put_data(document, version.data.value_or(""), !version.data);
  if (version.purged) document["purged"] = true;
  return document;
}

// The nodes at and below `root` that this session may see, the root first.
std::vector<std::string> present_paths(Shell& shell, const std::string& root) {
  std::vector<std::string> paths = {root};
  for (size_t first = 0; first < paths.size() && !interrupt::requested();) {
    const std::vector<std::string> level(paths.begin() + static_cast<ptrdiff_t>(first), paths.end());
    first = paths.size();
    const auto answers = shell.zk().call_each<Children>(
        level.size(), [level](Client& client, size_t i, Callback<Children> done) {
          client.children(level[i], false, std::move(done));
        });
    for (size_t i = 0; i < level.size(); ++i) {
      for (const std::string& name : answers[i].value.names) paths.push_back(child_path(level[i], name));
    }
  }
  return paths;
}

struct FoundChanges {
  std::vector<NodeChange> changes;  // newest first
  bool hidden = false;
  PastView last;  // the last answer, for the reach of the history
};

int32_t limit_of(size_t changes) {
  return static_cast<int32_t>(std::min<size_t>(changes, std::numeric_limits<int32_t>::max()));
}

// Appends up to `most` of the newest changes that `query` selects.
ExitCode read_changes(Shell& shell, PastQuery query, size_t most, FoundChanges& found) {
  query.data_bytes = kDataBytes;
  Progress progress("read", 0);
  PastView& view = found.last;
  for (size_t count = 0; count < most; count += view.changes.size()) {
    // Among many hidden changes, a small limit would take many requests.
    query.most_changes = limit_of(found.hidden ? std::max(most, kChangesAmongHidden) : most - count);
    if (const ExitCode code = ask_past(shell, query, view); code != ExitCode::ok) return code;
    found.hidden |= view.hidden;
    if (query.task == PastTask::subtree) {
      query.before_zxid = view.zxid;
    } else if (!view.changes.empty()) {
      query.before_zxid = view.changes.back().zxid;
    }
    // A server of release 0.8.0 ignores the lower bound.
    for (NodeChange& change : view.changes) {
      if (change.zxid > query.after_zxid) found.changes.push_back(std::move(change));
    }
    progress.add(view.changes.size());
    if (interrupt::requested()) return shell.interrupted();
    const bool has_passed_bound = query.before_zxid != 0 && query.before_zxid - 1 <= query.after_zxid;
    if (!view.more || has_passed_bound) break;
  }
  return ExitCode::ok;
}

bool is_cut(const NodeVersion& version) {
  return version.data && std::ssize(*version.data) < version.stat.data_length;
}

// read_changes() gets only the beginning of long data, and the difference may lie behind it.
ExitCode complete_data(Shell& shell, std::vector<NodeChange>& changes) {
  std::map<std::string, std::map<int64_t, NodeChange*>> cut;  // by path and zxid
  for (NodeChange& change : changes) {
    if (is_cut(change.before) || is_cut(change.after)) cut[change.path][change.zxid] = &change;
  }
  for (auto& [path, left] : cut) {
    PastQuery query;
    query.task = PastTask::changes;
    query.paths = {path};
    query.data_bytes = std::numeric_limits<int32_t>::max();
    query.most_changes = limit_of(left.size());
    while (!left.empty()) {
      if (interrupt::requested()) return shell.interrupted();
      const int64_t newest = left.rbegin()->first;
      query.before_zxid = newest + 1;
      PastView view;
      if (const ExitCode code = ask_past(shell, query, view); code != ExitCode::ok) return code;
      for (NodeChange& whole : view.changes) {
        if (const auto found = left.extract(whole.zxid)) *found.mapped() = std::move(whole);
      }
      // An ACL has hidden the change meanwhile, or the history has dropped it.
      if (left.erase(newest) > 0)
        shell.complain(
            fmt::format("{} at {}: only the beginning of the data is known", path, hex_text(newest)));
    }
  }
  return ExitCode::ok;
}

std::string age_text(int64_t ms) {
  const int64_t minutes = std::max<int64_t>(0, ms) / 60'000;
  if (minutes < 2) return fmt::format("{} s", std::max<int64_t>(0, ms) / 1000);
  if (minutes < 120) return fmt::format("{} min", minutes);
  return minutes < 2880 ? fmt::format("{} h", minutes / 60) : fmt::format("{} days", minutes / 1440);
}

std::string reach_text(const PastView& view) {
  std::string text =
      fmt::format("The history of this server is complete since {}, {} ago, after zxid {}{}",
                  exact_time_text(view.oldest_ms), age_text(clock_ms() - view.oldest_ms),
                  hex_text(view.oldest_zxid), limit_text(static_cast<PastLimit>(view.details.limit)));
  if (view.details.gaps.empty()) return text;
  text += fmt::format("\nOlder changes reach back to {}, after zxid {}",
                      exact_time_text(view.details.first_ms), hex_text(view.details.first_zxid));
  for (const PastGap& gap : view.details.gaps) text += "\n" + gap_text(gap);
  return text;
}

ExitCode list_changes(Shell& shell, const Arguments& arguments, const std::string& path) {
  const auto most =
      arguments.count_of(kChangesFlag.name, arguments.has(kSinceFlag.name) ? INT64_MAX : kChangesShown);
  if (!most) return shell.wrong_usage(most.fault().message);
  ZxidRange range;
  if (const ExitCode code = resolve_time_range(shell, arguments, range); code != ExitCode::ok) return code;
  if (*most == 0) return ExitCode::ok;
  PastQuery query;
  query.after_zxid = range.after;
  query.before_zxid = range.before;
  query.task = arguments.has(kBelowFlag.name) ? PastTask::subtree : PastTask::changes;
  query.paths = {path};
  FoundChanges found;
  if (const ExitCode code = read_changes(shell, query, *most, found); code != ExitCode::ok) return code;
  std::vector<NodeChange>& changes = found.changes;
  if (changes.size() > *most) changes.resize(*most);
  if (const ExitCode code = complete_data(shell, changes); code != ExitCode::ok) return code;
  complete_authors(shell, changes);
  if (interrupt::requested()) return shell.interrupted();
  for (const NodeChange& change : changes) show_change(shell, change);
  shell.out().flush();
  suggest_undelete(shell, path, changes);
  if (found.hidden)
    shell.complain("Changes are left out: later ACLs do not let you read the node as it was then");
  const bool is_covered = range.after != 0 && range.after >= found.last.oldest_zxid;
  if (changes.empty() && !found.hidden) {
    shell.complain(!has_time_range(arguments) ? "Nothing has changed there since the history begins"
                   : is_covered               ? "Nothing has changed there in that time"
                                              : "This server has recorded no change there in that time");
  }
  if (path == "/" || (changes.empty() && !found.hidden)) note_history_lacks_etcd(shell, path);
  const bool is_limited = found.last.details.limit != static_cast<int32_t>(PastLimit::none);
  const bool lacks_creation = changes.size() < *most && (changes.empty() || exists(changes.back().before));
  const bool may_lack_changes = arguments.has(kSinceFlag.name) ? !is_covered : is_limited || lacks_creation;
  if (may_lack_changes || ::isatty(STDERR_FILENO) != 0) shell.complain(reach_text(found.last));
  return changes.empty() ? ExitCode::refused : ExitCode::ok;
}

ExitCode show_reach(Shell& shell) {
  PastView view;
  if (const ExitCode code = locate(shell, {}, view); code != ExitCode::ok) return code;
  Json gaps = Json::array();
  for (const PastGap& gap : view.details.gaps) {
    gaps.push_back({{"from_zxid", hex_text(gap.after_zxid)},
                    {"from_time", gap.after_ms},
                    {"to_zxid", hex_text(gap.until_zxid)},
                    {"to_time", gap.until_ms}});
  }
  shell.out().show(reach_text(view),
                   {{"zxid", hex_text(view.oldest_zxid)},
                    {"time", view.oldest_ms},
                    {"limit", std::string(name_of(static_cast<PastLimit>(view.details.limit)))},
                    {"gaps", std::move(gaps)}});
  return ExitCode::ok;
}

}  // namespace

// The live nodes lead to their deleted children, and those to theirs.
ExitCode known_paths(Shell& shell, const std::string& root, std::vector<std::string>& paths) {
  paths = present_paths(shell, root);
  std::unordered_set<std::string> known(paths.begin(), paths.end());
  for (size_t first = 0; first < paths.size();) {
    PastQuery query;
    query.task = PastTask::moves;
    query.paths = paths_at_once(paths, first);
    first += query.paths.size();
    bool has_more = true;
    while (has_more) {
      if (interrupt::requested()) return shell.interrupted();
      PastView view;
      if (const ExitCode code = ask_past(shell, query, view); code != ExitCode::ok) return code;
      for (const std::string& path : view.names) {
        if (known.insert(path).second) paths.push_back(path);
      }
      if (!view.names.empty()) query.after = view.names.back();
      has_more = view.more;
    }
  }
  return ExitCode::ok;
}

std::string difference_text(const std::optional<std::string>& before,
                            const std::optional<std::string>& after) {
  const std::string_view old = before ? std::string_view(*before) : "";
  const std::string_view now = after ? std::string_view(*after) : "";
  const size_t shorter = std::min(old.size(), now.size());
  const auto [first, ignored] =
      std::mismatch(old.begin(), old.begin() + static_cast<ptrdiff_t>(shorter), now.begin());
  const auto begin = static_cast<size_t>(first - old.begin());
  size_t end = 0;
  while (end < shorter - begin && old[old.size() - 1 - end] == now[now.size() - 1 - end]) ++end;
  return fmt::format("{} -> {}", before ? shortened(old, begin, end) : "null",
                     after ? shortened(now, begin, end) : "null");
}

void show_change(Shell& shell, const NodeChange& change) {
  const std::string_view kind = kind_of(change);
  const std::string time = exact_time_text(change.time_ms);
  const std::string plain = fmt::format("{} {} {} {} {} by {}", time, hex_text(change.zxid), kind,
                                        change.path, difference_of(change), author_text(change));
  Json document = {{"path", change.path},
                   {"change", kind},
                   {"zxid", hex_text(change.zxid)},
                   {"time", change.time_ms},
                   {"session", hex_text(change.session)}};
  if (change.address) document["address"] = *change.address;
  if (!change.user.empty()) document["user"] = change.user;
  if (is_unreadable(change.before) || is_unreadable(change.after)) document["cause"] = "acl";
  document["before"] = json_of(change.before);
  document["after"] = json_of(change.after);
  shell.out().row(plain, std::move(document));
}

bool asks_for_change_history(const Shell& shell, const Arguments& arguments) {
  return arguments.count() > 0 || arguments.has(kReachFlag.name) || has_time_range(arguments) ||
         (shell.history().empty() && !shell.options().zkcli_paths);
}

ExitCode tell_history(Shell& shell, const Arguments& arguments) {
  const bool is_purge = arguments.count() == 2;
  if (is_purge && arguments.at(0) != "purge")
    return shell.wrong_usage("history: give one PATH, or 'purge' and a PATH");
  if (is_purge && (arguments.has(kChangesFlag.name) || arguments.has(kReachFlag.name)))
    return shell.wrong_usage("history purge removes all earlier values: -n and --reach do not apply");
  if (has_time_range(arguments) && (arguments.count() != 1 || arguments.has(kReachFlag.name)))
    return shell.wrong_usage("history: --since and --until need a PATH, and apply to neither purge nor --reach");
  const std::string typed = arguments.count() > 0 ? arguments.at(arguments.count() - 1) : "/";
  if (const ExitCode code = shell.check_path(typed, is_purge ? PathUse::change : PathUse::read);
      code != ExitCode::ok)
    return code;
  if (const ExitCode code = shell.ensure_session(); code != ExitCode::ok) return code;
  if (const ExitCode code = shell.log_in(arguments); code != ExitCode::ok) return code;
  if (arguments.count() == 0 || arguments.has(kReachFlag.name)) return show_reach(shell);
  const std::string path = shell.resolve(typed);
  if (const ExitCode code = check_history_covers(shell, path); code != ExitCode::ok) return code;
  return is_purge ? purge_history(shell, arguments, path) : list_changes(shell, arguments, path);
}

}  // namespace paddock::client::shell
