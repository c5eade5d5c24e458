#include "client/shell/commands/versions.h"

#include <algorithm>
#include <limits>
#include <map>
#include <unordered_set>
#include <utility>

#include "client/shell/input/interrupt.h"
#include "client/shell/output/json_forms.h"
#include "client/shell/output/text_forms.h"
#include "client/shell/trees/subtree.h"
#include "client/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kChangesShown = 100;
// So much equal text is shown around a difference.
constexpr size_t kContext = 16;
constexpr size_t kTextShown = 200;
// The search for the newest changes takes so much of a node's data, and of all nodes of one question.
constexpr size_t kDataBytes = 64 << 10;
constexpr size_t kAllDataBytes = 4 << 20;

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

std::string_view kind_of(const NodeChange& change) {
  const bool was_there = change.before.presence == Presence::present;
  const bool is_there = change.after.presence == Presence::present;
  if (!was_there) return "created";
  if (!is_there) return "deleted";
  if (change.before.stat.czxid != change.after.stat.czxid) return "replaced";
  return change.before.stat.version != change.after.stat.version ? "set" : "setAcl";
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
  if (kind == "created") return data_text(change.after.data);
  if (kind == "deleted") return data_text(change.before.data);
  if (kind == "setAcl") return acl_on_line(change.before.acl) + " -> " + acl_on_line(change.after.acl);
  return difference_text(change.before.data, change.after.data);
}

std::string author_of(const NodeChange& change) {
  std::string text = fmt::format("session {}", hex_text(change.session));
  if (change.address) text += fmt::format(" of {}", *change.address);
  if (!change.user.empty()) text += fmt::format(" ({})", change.user);
  return text;
}

Json json_of(const NodeVersion& version) {
  if (version.presence != Presence::present) return nullptr;
  Json document = {{"stat", stat_json(version.stat)}, {"acl", acl_json(version.acl)}};
  put_data(document, version.data.value_or(""), !version.data);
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
      for (const std::string& name : answers[i].value.names) paths.push_back(join_path(level[i], name));
    }
  }
  return paths;
}

// Earlier versions of the server tell it of one node at a time, and look through the whole history for each.
ExitCode known_paths_of_each(Shell& shell, const std::string& root, std::vector<std::string>& paths) {
  paths = {root};
  for (size_t i = 0; i < paths.size(); ++i) {
    PastQuery query;
    query.task = PastTask::names;
    query.paths = {paths[i]};
    PastView view;
    do {
      if (const ExitCode code = ask_past(shell, query, view); code != ExitCode::ok) return code;
      for (const std::string& name : view.names) paths.push_back(join_path(query.paths.front(), name));
      if (!view.names.empty()) query.after = view.names.back();
      if (interrupt::requested()) return shell.interrupted();
    } while (view.more);
  }
  return ExitCode::ok;
}

// All paths that are, or have been, at or below `root` since the history begins. Those that are there lead to
// those that have gone from below them, and these to further ones.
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
      const auto view = try_past(shell, query);
      if (view.err == ErrorCode::bad_arguments) return known_paths_of_each(shell, root, paths);
      if (PastView told; !view || view.value.reach != PastReach::reached) {
        if (const ExitCode code = ask_past(shell, query, told); code != ExitCode::ok) return code;
        continue;  // it was for a moment only
      }
      for (const std::string& path : view.value.names) {
        if (known.insert(path).second) paths.push_back(path);
      }
      if (!view.value.names.empty()) query.after = view.value.names.back();
      has_more = view.value.more;
    }
  }
  return ExitCode::ok;
}

// The newest changes of these paths, all in one request, the newest first.
ExitCode read_changes(Shell& shell, const std::vector<std::string>& paths, size_t most,
                      std::vector<NodeChange>& changes, bool& hidden) {
  PastQuery query;
  query.task = PastTask::changes;
  query.paths = paths;
  query.data_bytes = static_cast<int32_t>(std::min(kDataBytes, kAllDataBytes / paths.size()));
  PastView view;
  do {
    if (const ExitCode code = ask_past(shell, query, view); code != ExitCode::ok) return code;
    hidden |= view.hidden;
    for (NodeChange& change : view.changes) changes.push_back(std::move(change));
    if (!changes.empty()) query.before_zxid = changes.back().zxid;
    if (interrupt::requested()) return shell.interrupted();
  } while (view.more && changes.size() < most);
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

}  // namespace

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
  const std::string time =
      fmt::format("{}.{:03}", local_time_text(change.time_ms, "%Y-%m-%d %H:%M:%S"), change.time_ms % 1000);
  const std::string plain = fmt::format("{} {} {} {} {} by {}", time, hex_text(change.zxid), kind,
                                        change.path, difference_of(change), author_of(change));
  Json document = {{"path", change.path},
                   {"change", kind},
                   {"zxid", hex_text(change.zxid)},
                   {"time", change.time_ms},
                   {"session", hex_text(change.session)}};
  if (change.address) document["address"] = *change.address;
  if (!change.user.empty()) document["user"] = change.user;
  document["before"] = json_of(change.before);
  document["after"] = json_of(change.after);
  shell.out().row(plain, std::move(document));
}

ExitCode tell_history(Shell& shell, const Arguments& arguments) {
  if (const ExitCode code = shell.ensure_session(); code != ExitCode::ok) return code;
  const auto most = arguments.count_of(kChangesFlag.name, kChangesShown);
  if (!most) return shell.wrong_usage(most.fault().message);
  if (*most == 0) return ExitCode::ok;
  std::vector<std::string> paths = {arguments.at(0)};
  if (arguments.has(kBelowFlag.name)) {
    if (const ExitCode code = known_paths(shell, arguments.at(0), paths); code != ExitCode::ok) return code;
  }
  std::vector<NodeChange> changes;
  bool hidden = false;
  for (size_t first = 0; first < paths.size();) {
    const std::vector<std::string> some = paths_at_once(paths, first);
    first += some.size();
    if (const ExitCode code = read_changes(shell, some, *most, changes, hidden); code != ExitCode::ok)
      return code;
  }
  std::stable_sort(changes.begin(), changes.end(),
                   [](const NodeChange& a, const NodeChange& b) { return a.zxid > b.zxid; });
  if (changes.size() > *most) changes.resize(*most);
  if (const ExitCode code = complete_data(shell, changes); code != ExitCode::ok) return code;
  for (const NodeChange& change : changes) show_change(shell, change);
  if (hidden)
    shell.complain("Changes are left out: the ACLs since then do not let you read the node of that time");
  if (changes.empty() && !hidden) shell.complain("Nothing has changed there since the history begins");
  return changes.empty() ? ExitCode::refused : ExitCode::ok;
}

}  // namespace paddock::client::shell
