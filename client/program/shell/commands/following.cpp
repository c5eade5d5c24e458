#include "client/program/shell/commands/following.h"

#include <memory>
#include <optional>

#include "client/changes.h"
#include "client/program/shell/commands/versions.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/input/when.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/standard_output.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/programs/program.h"
#include "client/program/shell/trees/etcd_paths.h"
#include "client/program/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kLookForReaderMs = 500;

// A stream on the connection's thread, where it also ends.
class Following {
 public:
  // The stream's own watch tells of what the stream tells.
  Following(Shell& shell, std::string path, const PastPoint& from)
      : shell_(shell), path_(std::move(path)), from_(from) {
    shell_.redirect_events([](const Event&) {});
  }
  ~Following() {
    shell_.zk().call<Nothing>([stream = stream_, path = path_](Client& client, Callback<Nothing> done) {
      stream->reset();
      client.remove_watches(path, WatcherType::any, std::move(done));
    });
    shell_.redirect_events(nullptr);
  }
  Following(const Following&) = delete;
  Following& operator=(const Following&) = delete;

  // operation_timeout: nothing has happened for a moment.
  Outcome<ChangeSet> next() {
    return shell_.zk().call<ChangeSet>(
        [stream = stream_, path = path_, from = from_](Client& client, Callback<ChangeSet> done) {
          if (!*stream) stream->emplace(client.changes(path, from));
          (*stream)->next(std::move(done), Deadline::in_ms(kLookForReaderMs));
        });
  }

 private:
  Shell& shell_;
  const std::string path_;
  const PastPoint from_;
  const std::shared_ptr<std::optional<ChangeStream>> stream_ =
      std::make_shared<std::optional<ChangeStream>>();
};

// As `watch` names the events of watches, which know no change of an ACL.
const char* event_of(const NodeChange& change) {
  if (change.after.presence != Presence::present) return "NodeDeleted";
  const bool is_new = (change.before.presence != Presence::present && !change.before.purged) ||
                      change.before.stat.czxid != change.after.stat.czxid;
  if (is_new) return "NodeCreated";
  return change.before.stat.version != change.after.stat.version ? "NodeDataChanged" : "NodeAclChanged";
}

std::string gap_message(const ChangeSet& gap) {
  const char* const reason =
      gap.gap_reason == PastRefusal::restored ? "a backup was restored, and the stream continues then"
      : gap.gap_reason == PastRefusal::rolled_back
          ? "the position was rolled back, and the stream continues then"
      : gap.gap_reason == PastRefusal::gap ? "the history of this server has a gap until then"
                                           : "the history of this server begins then";
  return fmt::format("Gap: changes before {} are unavailable: {}, after zxid {}. Read the subtree again",
                     exact_time_text(gap.time_ms), reason, hex_text(gap.zxid));
}

void tell(Shell& shell, const ChangeSet& set, const std::string& command) {
  if (set.is_gap) shell.complain(gap_message(set));
  for (const NodeChange& change : set.nodes) {
    if (command.empty()) {
      show_change(shell, change);
    } else {
      run_for_event(shell, event_of(change), change.path, set.zxid, command);
    }
  }
  flush_output();
}

}  // namespace

void run_for_event(Shell& shell, std::string_view event, const std::string& path, int64_t zxid,
                   const std::string& command) {
  const auto code = run_program(
      {"sh", "-c", command},
      {{"PADDOCK_EVENT", std::string(event)}, {"PADDOCK_PATH", path}, {"PADDOCK_ZXID", hex_text(zxid)}});
  if (!code) {
    shell.complain(code.fault().message);
  } else if (*code != 0) {
    shell.complain(fmt::format("watch: {} exited with {}", command, *code));
  }
}

ExitCode follow_changes(Shell& shell, const Arguments& arguments, int64_t limit, const std::string& command) {
  const std::string& path = arguments.at(0);
  const auto from = parse_when(arguments.text(kFromPointFlag.name), clock_ms());
  if (!from) return shell.wrong_usage("--from: " + from.fault().message);
  if (const ExitCode code = check_history_covers(shell, path); code != ExitCode::ok) return code;
  PastView view;
  if (const ExitCode code = locate(shell, *from, view); code != ExitCode::ok) return code;
  int64_t position = view.zxid;
  if (path == "/") note_history_lacks_etcd(shell, path);
  shell.complain(fmt::format("Following {} from zxid {}; Ctrl-C ends it", path, hex_text(position)));
  {
    Following following(shell, path, {position, 0});
    for (int64_t seen = 0; seen < limit && !interrupt::requested();) {
      if (command.empty() && nobody_reads_output()) break;
      const Outcome<ChangeSet> set = following.next();
      if (set.err == ErrorCode::operation_timeout) continue;
      if (!set && interrupt::requested()) break;
      if (set.err == ErrorCode::no_auth)
        return shell.refuse(set.err, path, shell.isolation_advice().for_history(shell, path));
      if (!set) return shell.refuse(set.err, path);
      tell(shell, set.value, command);
      seen += static_cast<int64_t>(set.value.nodes.size());
      position = set.value.zxid;
    }
    interrupt::clear();  // it was the way to end this
  }
  shell.complain(fmt::format("To go on from here: watch --from {} {}", hex_text(position), path));
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
