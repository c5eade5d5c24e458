// watch, addWatch, removewatches and printwatches: what reports changes.
#include <cstdio>

#include "client/program/shell/commands/event_feed.h"
#include "client/program/shell/commands/following.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/etcd_paths.h"

namespace paddock::client::shell {
namespace {

Result<AddWatchMode> mode_of(const Arguments& arguments) {
  const std::string name = arguments.text("-m");
  if (name.empty() || name == "PERSISTENT_RECURSIVE") return AddWatchMode::persistent_recursive;
  if (name == "PERSISTENT") return AddWatchMode::persistent;
  return make_fault("-m needs PERSISTENT or PERSISTENT_RECURSIVE, not '{}'", name);
}

Outcome<Nothing> add(Shell& shell, const std::string& path, AddWatchMode mode) {
  return shell.zk().call<Nothing>(
      [=](Client& client, Callback<Nothing> done) { client.add_watch(path, mode, std::move(done)); });
}

Outcome<Nothing> remove(Shell& shell, const std::string& path, WatcherType type) {
  return shell.zk().call<Nothing>(
      [=](Client& client, Callback<Nothing> done) { client.remove_watches(path, type, std::move(done)); });
}

// A server accepts a watch on any path, and then withholds the events of unreadable nodes. The watch is still
// of use, because nodes below it may be readable, and the ACL can change.
void warn_if_unreadable(Shell& shell, const std::string& path) {
  if (shell.zk().exists(path).err != ErrorCode::no_auth) return;
  const std::string advice = shell.isolation_advice().for_path(shell, path);
  shell.complain(fmt::format("Warning: you have no permission to read {}. The watch reports only nodes that you may read ({})",
                             path, advice.empty() ? "an administrator can change its ACL" : advice));
}

ExitCode add_watch(Shell& shell, const Arguments& arguments) {
  const auto mode = mode_of(arguments);
  if (!mode) return shell.wrong_usage(mode.fault().message);
  if (const ExitCode code = check_watchable(shell, arguments.at(0)); code != ExitCode::ok) return code;
  const auto added = add(shell, arguments.at(0), mode.value());
  if (!added) return shell.refuse(added.err, arguments.at(0));
  warn_if_unreadable(shell, arguments.at(0));
  return ExitCode::ok;
}

std::string_view watch_event_name(const Event& event) {
  return event.type == kResyncEvent ? "Resync" : event_name(event.type);
}

// At once, so in a table without columns: nobody knows how wide the next ones are.
void show_event(Shell& shell, const Event& event) {
  const std::string text = fmt::format("{} {}", watch_event_name(event), event.path);
  if (shell.out().format() == Format::table) {
    shell.out().raw(text + '\n');
  } else {
    shell.out().row(
        text,
        {{"event", watch_event_name(event)}, {"path", event.path}, {"zxid", hex_text(event.zxid.value)}});
  }
  std::fflush(stdout);
}

// Up to `limit` events. False: the session has ended.
bool follow(Shell& shell, EventFeed& feed, int64_t limit, const std::string& command) {
  for (int64_t seen = 0; seen < limit; ++seen) {
    const auto event = feed.next(command.empty());
    if (!event) return interrupt::requested();
    if (command.empty()) {
      show_event(shell, *event);
    } else {
      run_for_event(shell, watch_event_name(*event), event->path, event->zxid.value, command);
    }
  }
  return true;
}

ExitCode watch(Shell& shell, const Arguments& arguments) {
  const auto mode = mode_of(arguments);
  if (!mode) return shell.wrong_usage(mode.fault().message);
  const auto limit = arguments.number("-n");
  if (!limit) return shell.wrong_usage(limit.fault().message);
  const std::string& path = arguments.at(0);
  const int64_t most = limit.value().value_or(INT64_MAX);
  if (arguments.has(kFromPointFlag.name)) {
    if (arguments.has("-m"))
      return shell.wrong_usage("--from and -m exclude each other: --from always covers the whole subtree");
    return follow_changes(shell, arguments, most, arguments.text("--exec"));
  }
  if (const ExitCode code = check_watchable(shell, path); code != ExitCode::ok) return code;
  note_walk_lacks_etcd(shell, path);
  EventFeed feed(shell, path, mode.value());
  if (const auto added = add(shell, path, mode.value()); !added) return shell.refuse(added.err, path);
  shell.complain(fmt::format("Watching {}; Ctrl-C ends it", path));
  warn_if_unreadable(shell, path);
  if (!follow(shell, feed, most, arguments.text("--exec"))) {
    return shell.fail(ExitCode::unreachable, "watch: the session has ended, or no server could be reached");
  }
  interrupt::clear();  // it was the way to end this
  remove(shell, path, WatcherType::any);
  return ExitCode::ok;
}

ExitCode remove_watches(Shell& shell, const Arguments& arguments) {
  WatcherType type = WatcherType::any;
  if (arguments.has("-c")) type = WatcherType::children;
  if (arguments.has("-d")) type = WatcherType::data;
  if (arguments.has("-p")) type = WatcherType::persistent;
  if (arguments.has("-r")) type = WatcherType::persistent_recursive;
  const auto removed = remove(shell, arguments.at(0), type);
  return removed ? ExitCode::ok : shell.refuse(removed.err, arguments.at(0));
}

ExitCode print_watches(Shell& shell, const Arguments& arguments) {
  if (arguments.count() == 0) {
    const bool on = shell.prints_events();
    shell.out().show(on ? "printwatches is on" : "printwatches is off", {{"printwatches", on}});
    return ExitCode::ok;
  }
  const std::string& choice = arguments.at(0);
  if (choice != "on" && choice != "off") return shell.wrong_usage("printwatches needs on or off");
  shell.print_events(choice == "on");
  return ExitCode::ok;
}

constexpr FlagSpec kModeFlag{
    "-m", "MODE",
    "PERSISTENT_RECURSIVE watches the subtree (default); PERSISTENT only the node and its child list"};

}  // namespace

Family watching_commands() {
  return {"Watch",
          {{
               .name = "watch",
               .parameters = "PATH",
               .summary = "print the changes in a subtree until Ctrl-C",
               .flags =
                   {{"-n", "COUNT", "exit after this number of events"},
                    kModeFlag,
                    kFromPointFlag,
                    {"--exec", "COMMAND",
                     "run with sh for each event, with $PADDOCK_EVENT, $PADDOCK_PATH and $PADDOCK_ZXID set"}},
               .examples = {"watch /app", "watch -n 1 /app/lock", "watch --from \"10 min ago\" /app",
                            "watch /app --exec 'echo $PADDOCK_EVENT $PADDOCK_PATH'"},
               .least = 1,
               .most = 1,
               .run = watch,
               .only_reads = true,
               .details = "After a reconnection, it reads the missed events from the change history. If it\n"
                          "cannot, it reports the event Resync for PATH. Read the subtree again then.",
           },
           {
               .name = "addWatch",
               .parameters = "PATH",
               .summary = "add a persistent watch; its events go to standard error",
               .flags = {kModeFlag},
               .examples = {"addWatch /app"},
               .least = 1,
               .most = 1,
               .run = add_watch,
               .only_reads = true,
           },
           {
               .name = "removewatches",
               .parameters = "PATH",
               .summary = "remove this session's watches from a node",
               .flags = {{"-c", "", "only child watches"},
                         {"-d", "", "only data watches"},
                         {"-p", "", "only persistent watches"},
                         {"-r", "", "only persistent recursive watches"},
                         {"-a", "", "all watches (default)"},
                         {"-l", "", "accepted for compatibility with zkCli and ignored"}},
               .least = 1,
               .most = 1,
               .run = remove_watches,
               .only_reads = true,
           },
           {
               .name = "printwatches",
               .parameters = "[on|off]",
               .summary = "show or set whether watch events are printed",
               .most = 1,
               .paths = 0,
               .needs_session = false,
               .run = print_watches,
           }}};
}

}  // namespace paddock::client::shell
