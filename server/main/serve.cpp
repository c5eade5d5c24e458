#include "server/main/serve.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <random>
#include <variant>

#include "protocol/config/held_directories.h"
#include "server/admin/service/audit_log.h"
#include "server/admin/service/disk_watchdog.h"
#include "server/config/config.h"
#include "server/config/settings/settings.h"
#include "server/confinement/confinement.h"
#include "server/etcd_adapter/etcd_port.h"
#include "server/etcd_entry/start/etcd_files.h"
#include "server/etcd_entry/start/etcd_membership.h"
#include "server/logging/logger.h"
#include "server/main/commands/dev_command.h"
#include "server/main/discovery_port.h"
#include "server/main/ensemble/directory_watch.h"
#include "server/main/ensemble/empty_member_watch.h"
#include "server/main/ensemble/recovery_watch.h"
#include "server/main/history_files.h"
#include "server/main/host.h"
#include "server/main/memory_trimmer.h"
#include "server/main/reload.h"
#include "server/main/revocation_file.h"
#include "server/main/signals.h"
#include "server/net/polling_loop.h"
#include "server/net/threads/mailbox.h"
#include "server/recovery/accepted_copy.h"
#include "server/recovery/ownership.h"
#include "server/startup/disk_budget.h"
#include "server/startup/disk_wait.h"
#include "server/startup/recorded_id.h"
#include "server/startup/start_checks.h"
#include "server/startup/stored_members.h"
#include "server/store/directory/plan.h"
#include "server/store/large_records.h"
#include "server/system/clock.h"
#include "server/system/image.h"
#include "server/system/process.h"
#include "server/system/service_manager.h"
#include "server/system/version.h"

namespace paddock {
namespace {

constexpr auto kLogPatience = std::chrono::seconds(1);

using AuditResult = replica::AuditRecord::Result;

void audit_own(AuditLog* audit, std::string_view operation, AuditResult result) {
  if (audit != nullptr) audit->write_own(operation, result);
}

[[noreturn]] void refuse(ExitCode code, const Fault& fault, AuditLog* audit = nullptr) {
  audit_own(audit, "serverStart", AuditResult::failure);
  logging::print_to_terminal(fault.message);
  logging::critical("not_started", {{"reason", fault.message}});
  exit_program(code);
}

// Called on the thread that met the fault. The loop may be anywhere; nothing unacknowledged is lost by ending
// here.
void disk_failed(const Fault& fault, AuditLog* audit) {
  const bool full = fault.error_number == ENOSPC;
  const char* const advice = full ? "free space in dataDir and dataLogDir, then start again"
                                  : "check the disk and its file system, then start again";
  logging::print_to_terminal(
      fmt::format("{}; {}. Everything that was acknowledged is on disk.", fault.message, advice));
  logging::critical("disk_failed", {{"reason", fault.message}, {"advice", advice}});
  audit_own(audit, "serverStop", AuditResult::invoked);
  exit_program(kDiskFault);
}

uint64_t seed() {
  std::random_device device;
  return uint64_t{device()} << 32 | device();
}

std::string joined(const std::vector<std::string>& keys) {
  return fmt::format("{}", fmt::join(keys, ","));
}

// Before anything can end the start: they may be the reason.
void log_remarks(const config::Config& config) {
  if (!config.unknown_keys.empty()) {
    logging::warn("unknown_settings", {{"keys", joined(config.unknown_keys)}});
  }
  for (const std::string& remark : config.remarks) logging::warn("odd_setting", {{"remark", remark}});
  if (!config.idle_keys.empty()) {
    logging::info("settings_without_effect",
                  {{"keys", joined(config.idle_keys)},
                   {"reason", "they configure features that Paddock does not have"}});
  }
}

// ZooKeeper's words, which Testcontainers and similar tools wait for.
std::string binding_text(const Settings& settings, const Host& host) {
  const bool is_plain = settings.clients.port >= 0;
  if (!is_plain && settings.clients.secure_port < 0) return "there is no port for ZooKeeper's clients";
  const std::string& address = is_plain ? settings.clients.address : settings.clients.secure_address;
  return fmt::format("binding to port {}/{}:{}", address.empty() ? "0.0.0.0" : "",
                     address.empty() ? "0.0.0.0" : address,
                     is_plain ? host.client_port() : host.secure_client_port());
}

void warn_of_container_layer(const std::string& directory) {
  if (!runs_in_image() || MountTable().holding(store::DataDirs{directory}.store().data).kind != Mount::Kind::layer) return;
  logging::warn("data_in_container",
                {{"directory", directory},
                 {"consequence", "it is in the container's own layer, not in a volume, and is lost when the "
                                 "container is replaced"}});
}

void log_start(const Settings& settings) {
  const std::string data_dir = absolute_directory(settings.store.data_dir);
  const std::string log_dir = absolute_directory(settings.store.data_log_dir);
  logging::info("start", {{"version", logging::word(paddock_version())},
                          {"data_dir", data_dir},
                          {"data_log_dir", log_dir}});
  warn_of_container_layer(data_dir);
  if (log_dir != data_dir) warn_of_container_layer(log_dir);
  for (const std::string& option : settings.ignored) logging::warn("ignored_setting", {{"option", option}});
  if (!settings.store.wal.sync) {
    logging::warn("unsafe_setting", {{"key", logging::word("forceSync")},
                                     {"consequence", "a power cut loses acknowledged writes"}});
  }
  if (settings.znode.skip_acl)
    logging::warn("unsafe_setting",
                  {{"key", logging::word("skipACL")}, {"consequence", "no ACL is checked"}});
}

// Behind everything that a server opens with privileges: a log file in a directory of root's, low ports.
Status give_up_what_a_server_does_not_need() {
  if (auto confined = confinement::confine(); !confined) return confined;
  logging::info("confined");
  if (user_is_root()) {
    logging::warn(
        "runs_as_root",
        {{"consequence", "an attacker who controls this process can change every file on the machine"}});
  }
  return ok_status();
}

// The largest of what lies beside each other: a checkpoint, or a snapshot from which one is being filled.
int64_t stored_tree_bytes(const std::string& data_dir) {
  uintmax_t largest = 0;
  std::error_code unknown;
  for (const auto& entry : std::filesystem::directory_iterator(store::DataDirs{data_dir}.store().data, unknown)) {
    uintmax_t bytes = entry.is_regular_file(unknown) ? entry.file_size(unknown) : 0;
    const std::string name = entry.path().filename();
    if (!store::base_of(name, store::kCheckpointPart) && !store::base_of(name, store::kSnapshotPart)) continue;
    for (const auto& file : std::filesystem::directory_iterator(entry, unknown))
      bytes += file.file_size(unknown);
    largest = std::max(largest, bytes);
  }
  return static_cast<int64_t>(largest);
}

// What the configuration was read from, and came to.
struct Origin {
  config::CommandLine command_line;
  config::Config config;
  bool is_new_etcd_member = false;
  std::optional<EtcdMemberDir> etcd_member{};
  std::optional<ServerId> etcd_peer_with_data{};
  bool is_confined = false;  // by an earlier run in this process
  bool has_leader_offer = false;  // the last run has waited for a missing disk, and stopped for that offer
  bool is_dev = false;
  bool has_etcd_flags = etcd_member.has_value();
  bool has_changed_directory = false;  // the last run has stopped for that reason
  OpenedDirectories directories{};

  bool starts_again() const { return has_leader_offer || has_changed_directory; }
};

// Exits if the start is bound to fail. Nothing on disk has changed at that point.
void check_before_start(const Settings& settings, net::PortReservation& ports, AuditLog* audit) {
  if (auto unused = expect_unused_directories(settings.store); !unused) {
    refuse(kBadDataDirectory, unused.fault(), audit);
  }
  if (auto able = check_restrictions(settings); !able) refuse(kBadInvocation, able.fault(), audit);
  if (auto loaded = check_tls_keys(settings); !loaded) refuse(kUnexpected, loaded.fault(), audit);
  if (auto reserved = reserve_ports(settings, ports); !reserved) refuse(kUnexpected, reserved.fault(), audit);
}

void warn_of_changed_id(const Settings& settings) {
  const int64_t recorded = recorded_server_id(settings.store.data_dir).value_or(settings.server_id);
  if (recorded == settings.server_id) return;
  const std::string remark = fmt::format("{}/myid says {}, but server {} last ran in this directory",
                                         settings.store.data_dir, settings.server_id, recorded);
  logging::warn("odd_setting", {{"remark", remark}});
}

void log_leftovers(const std::vector<std::string>& paths) {
  constexpr size_t kMaxNamed = 10;
  if (paths.empty()) return;
  const auto named = static_cast<ptrdiff_t>(std::min(paths.size(), kMaxNamed));
  logging::info("leftover_files", {{"count", paths.size()},
                                   {"files", joined({paths.begin(), paths.begin() + named})},
                                   {"consequence", "the data does not need them, so they are ignored"}});
}

// What the store and the change history report. Their threads and the loop itself (an inline log write)
// produce these, so they share one Mailbox: asio::post would not keep their order.
using Completion = std::variant<DiskSeq, store::HistoryFetched, store::SnapshotPiece, history::Response>;

struct CompletionDispatch {
  void operator()(DiskSeq seq) const { host.persisted(seq); }
  void operator()(const store::HistoryFetched& history) const { host.history_fetched(history); }
  void operator()(const store::SnapshotPiece& piece) const { host.snapshot_piece(piece); }
  void operator()(const history::Response& answer) const { host.past_answered(answer); }

  Host& host;
};

EmptyMemberWatch::Options empty_member_options(const Settings& settings, const Origin& origin, AuditLog* audit) {
  EmptyMemberWatch::Options options{settings.store.dirs().store().data};
  options.on_disk_failure = [audit](const Fault& fault) { disk_failed(fault, audit); };
  // Manifests for etcd often have no probes. Only an exit then keeps a rollout from replacing the next member.
  if (origin.is_new_etcd_member)
    options.on_refusal = [audit](const Fault& fault) { refuse(kUnexpected, fault, audit); };
  return options;
}

// A test connects as soon as it has read the address, and an open port does not yet accept sessions.
void announce_once_serving(boost::asio::steady_timer& timer, const replica::Replica& replica, std::string text) {
  timer.expires_after(std::chrono::milliseconds(2));
  timer.async_wait([&timer, &replica, text = std::move(text)](const boost::system::error_code& error) {
    if (error) return;
    if (!replica.serving()) return announce_once_serving(timer, replica, text);
    print_output(text);
  });
}

Host::Ports make_ports(AdminHooks& admin, net::IoThreads& threads) {
  const ServerParts& parts = admin.parts;
  Host::Ports ports;
  ports.push_back(std::make_unique<EtcdPort>(admin, threads));
  ports.push_back(make_discovery_port(parts.io, parts.settings, parts.replica, parts.step));
  return ports;
}

// One run of the server, from its start to a shutdown or a restart within the process.
struct Run {
  boost::asio::io_context& io;
  Origin& origin;
  AuditLog* const audit;
  net::PortReservation& ports;
  RevocationFile& revocations;
  Settings settings;
  DiskWatchdog watchdog{store::posix_env(), settings.replica.engine.hung_disk_ms()};
  Host* host = nullptr;  // there is one before the first completion is worked off
  std::function<void(Completion)> complete{};
  bool is_stopping = false;

  // open_store() sets these. The replica takes `state` and `recovered`.
  std::unique_ptr<znode::State> state{};
  store::Recovered recovered{};
  DiskWait disk_wait{};
  bool awaits_disk = false;  // `store` is the placeholder of `disk_wait`
  std::unique_ptr<store::Store> store{};
  StartRecord start{};
};

// Exits if the data directory is unusable.
void open_store(Run& run) {
  Settings& settings = run.settings;
  Origin& origin = run.origin;
  AuditLog* const audit = run.audit;
  run.state = std::make_unique<znode::State>(settings.znode);
  znode::State& state = *run.state;
  store::Recovered& recovered = run.recovered;
  store::StoreEvents events;
  events.persisted = run.complete;
  events.history_fetched = run.complete;
  events.snapshot_piece = run.complete;
  events.failed = [audit](const Fault& fault) { disk_failed(fault, audit); };
  const Instant began = now().monotonic;
  expect_memory(stored_tree_bytes(settings.store.data_dir));
  // Two directories are copied and restored one by one, so no link may connect them.
  if (settings.history.hours > 0 && !settings.store.dirs().has_log_dir())
    settings.store.wal.large_records = std::make_shared<store::LargeRecords>();
  store::StoreOptions store_options = settings.store;
  store_options.repairs = true;
  store_options.wal.max_tail_bytes = store::kShortTailBytes;
  store_options.retention_clock = [] { return std::chrono::steady_clock::now(); };
  store_options.epoch_start = recovery::epoch_start_of;
  store_options.replaces_missing_disk = std::exchange(origin.has_leader_offer, false);
  origin.has_changed_directory = false;
  origin.directories.locate_before_opening(settings.store.dirs());
  store_options.has_hidden_writes = origin.directories.has_hidden_writes();
  auto store = store::Store::open(run.watchdog.env(), store_options, state, recovered, events);
  const bool awaits_disk = !store && store::is_missing_disk(store.fault());
  if (awaits_disk) {
    store = run.disk_wait.open_placeholder(store.fault(), store_options, state, recovered, events, [&run] {
      run.origin.has_leader_offer = !run.is_stopping;
      run.io.stop();
    });
  }
  if (!store && origin.has_etcd_flags && store::lacks_other_voters(store.fault()))
    refuse(kBadDataDirectory, missing_peer_port(settings), audit);
  if (!store) refuse(kBadDataDirectory, store.fault(), audit);
  if (!awaits_disk) origin.directories.locate_created();
  if (origin.config.flag("paddock.etcd.memberChanges")) {
    if (auto alone = expect_no_later_members(settings, state, recovered); !alone)
      refuse(kBadDataDirectory, alone.fault(), audit);
  }
  if (settings.quorum && !awaits_disk) {
    const Status recorded = record_server_id(settings.store.data_dir, settings.server_id);
    if (!recorded) refuse(kBadDataDirectory, recorded.fault(), audit);
    const auto directory = establish_directory_id(settings.store.data_dir);
    if (!directory) refuse(kBadDataDirectory, directory.fault(), audit);
    if (settings.peers) settings.peers->election.directory = *directory;
  }
  if (const auto member = awaits_disk ? std::nullopt : std::exchange(origin.etcd_member, std::nullopt)) {
    if (const Status stamped = stamp_etcd_member(*member); !stamped)
      refuse(kBadDataDirectory, stamped.fault(), audit);
  }
  if (const std::optional<Zxid> end = (*store)->live_copy_end()) {
    logging::warn("live_copy", {{"last_logged", logging::hex(end->value)},
                                {"consequence", "this is a copy of a running server, and lacks later writes"}});
  }
  log_leftovers((*store)->leftovers());
  log_ignored_members(settings, state, recovered);
  if ((*store)->has_started_over()) {
    logging::info("standalone_data_quarantined", {{"reason", std::string(store::kOnlySessions)},
                                                  {"consequence", "this server starts as an empty member"}});
  }
  if (!recovered.damage.empty() && !awaits_disk) {
    logging::error("damaged",
                   {{"reason", recovered.damage},
                    {"consequence",
                     fmt::format("it may have lost votes or writes that it acknowledged, so it does not vote "
                     "until it has synchronized with a leader. If no server has the data, `paddock "
                     "histories show {}` tells whether the quarantined files can be put back",
                     store::DataDirs{settings.replica.data_dir, settings.replica.log_dir}.arguments())}});
  }
  if (auto able = check_restrictions(settings, recovered); !able) refuse(kBadInvocation, able.fault(), audit);
  if (recovered.from_zookeeper) {
    logging::info("data_taken_over", {{"from", "Apache ZooKeeper"},
                                      {"kept_as", settings.store.dirs().java().data + ".imported"}});
  }
  const size_t replayed = recovered.tail.size() + (recovered.unloaded ? recovered.unloaded->count : 0);
  logging::info("recovered", {{"checkpoint", logging::hex(recovered.checkpoint.value)},
                              {"last_logged", logging::hex(recovered.last_logged.value)},
                              {"replayed", replayed}});

  run.awaits_disk = awaits_disk;
  run.store = std::move(*store);
  run.start = {now().monotonic.ms() - began.ms(), static_cast<int64_t>(replayed),
               ignored_members(settings, state, recovered)};
}

// Returns the forced recovery for which the server has stopped. Null: a shutdown, or `origin.starts_again()`.
std::shared_ptr<PendingRecovery> run_loop(Run& run) {
  boost::asio::io_context& io = run.io;
  Settings& settings = run.settings;
  Origin& origin = run.origin;
  AuditLog* const audit = run.audit;
  store::Recovered& recovered = run.recovered;
  replica::ReplicaOptions options = settings.replica;
  std::unique_ptr<history::SegmentSet> files = run.awaits_disk ? nullptr : open_history(settings, recovered);
  if (files) options.history = replica::HistoryOptions{files->resume_point()};
  if (origin.etcd_peer_with_data) recovered.has_seen_data = true;
  replica::Replica replica(options, std::move(run.state), recovered, Random(seed()), now());
  recovered = {};
  history::HistoryStoreEvents history_events;
  history_events.answered = run.complete;
  history_events.hold_checkpoint = [&run](Zxid zxid) { run.store->hold_checkpoint(zxid); };
  const std::unique_ptr<history::HistoryStore> history =
      keep_history(std::move(files), settings.znode, std::move(history_events));
  EmptyMemberWatch empty_member(replica.engine(), empty_member_options(settings, origin, audit));
  Host loop(io, settings, replica, *run.store, run.watchdog, audit, history.get(), run.start, Random(seed()),
            make_ports);
  run.host = &loop;
  if (!run.awaits_disk) loop.set_empty_member_watch(empty_member);
  if (origin.is_new_etcd_member) {
    loop.set_etcd_peer_handler([&](const std::string& address) {
      refuse(kUnexpected, note_etcd_peer(settings.store.data_dir, address), audit);
    });
  }

  if (const Status replayed = loop.replay(); !replayed) refuse(kBadDataDirectory, replayed.fault(), audit);

  MemoryTrimmer trimmer(io, replica);
  run.ports.release();
  auto started = loop.start();
  RecoveryWatch recovery_watch(io, origin.command_line, settings, replica);
  const DirectoryWatch directory_watch(io, origin.directories, [&run] {
    run.origin.has_changed_directory = !run.is_stopping;
    run.io.stop();
  });
  if (started && !directory_watch.is_watching()) started = make_fault("cannot start a thread; raise the limit on tasks");
  Reload reload(io, origin.command_line, origin.config, settings, loop, origin.has_etcd_flags);
  const auto stop = [&] {
    run.is_stopping = true;
    recovery_watch.close();
    loop.drain();
  };
  const auto reload_files = [&] {
    run.revocations.look();
    reload.begin();
  };
  // Not before: until here a signal ends the process at once, whatever the start waits for.
  Signals signals(io, {.stop = stop, .reload = reload_files, .terminal_closed = [&] { loop.drain(); }});

  if (started && settings.confined && !std::exchange(origin.is_confined, true))
    started = give_up_what_a_server_does_not_need();
  if (!started) refuse(kUnexpected, started.fault(), audit);
  audit_own(audit, "serverStart", AuditResult::success);
  logging::info("listening", {{"port", loop.client_port()},
                              {"secure_port", loop.secure_client_port()},
                              {"remark", binding_text(settings, loop)}});
  // Not at quorum, or starting the first server would wait for the others. etcd's units do expect that.
  if (!origin.has_etcd_flags) notify_service_manager("READY=1");
  boost::asio::steady_timer announcement(io);
  if (origin.is_dev)
    announce_once_serving(announcement, replica, dev_announcement(settings, loop.client_port(), loop.admin_port()));
  net::run_polling(io, std::chrono::microseconds(settings.idle_poll_us));

  recovery_watch.close();
  const bool starts_again = recovery_watch.accepted() || origin.starts_again();
  const zab::LogSummary log = replica.engine().status().log_summary();
  // Without other voters, only a change of the tree is a promise. A probe's session is none.
  const znode::State& state = replica.state();
  if (log.promises == zab::LogSummary::Promises::kept &&
      (settings.store.ensemble || state.tree().digest() != znode::State(state.options()).tree().digest()))
    origin.directories.note_acknowledged();
  if (starts_again) signals.prepare_restart();
  loop.finish();
  if (history) history->stop();  // before the checkpoint, which waits for it
  run.store.reset();             // finishes and flushes what was handed in
  audit_own(audit, "serverStop", AuditResult::invoked);
  if (!starts_again) logging::info("stopped");
  return recovery_watch.accepted();
}

std::shared_ptr<PendingRecovery> serve(const Settings& configured, AuditLog* audit, Origin& origin) {
  log_start(configured);
  boost::asio::io_context io(1);
  net::PortReservation ports(io);
  RevocationFile revocations(io, configured);
  if (auto opened = revocations.open(); !opened) refuse(kBadInvocation, opened.fault(), audit);
  if (auto kept = check_restored_isolation(origin.config); !kept)
    refuse(kBadInvocation, kept.fault(), audit);
  check_before_start(configured, ports, audit);
  if (configured.quorum) warn_of_changed_id(configured);
  Settings settings = fit_to_disk(configured);
  settings.replica.data_dir = absolute_directory(settings.store.data_dir);
  settings.replica.log_dir = absolute_directory(settings.store.data_log_dir);
  Run run{io, origin, audit, ports, revocations, std::move(settings)};
  const auto completions =
      std::make_shared<net::Mailbox<Completion>>(io, io, [&run](std::vector<Completion>& all) {
        for (const Completion& completion : all) std::visit(CompletionDispatch{*run.host}, completion);
      });
  run.complete = [completions](Completion completion) { completions->send(std::move(completion)); };
  open_store(run);
  return run_loop(run);
}

// Null if there is to be none.
AuditLog* open_audit_log(const config::Config& config) {
  const auto options = audit_options(config);
  if (!options) refuse(kBadInvocation, options.fault());
  if (!*options) return nullptr;
  const auto log = AuditLog::open(**options);
  if (!log) refuse(kBadInvocation, log.fault());
  return *log;
}

}  // namespace

void exit_program(ExitCode code) {
  logging::flush(kLogPatience);
  remove_dev_directory();
  // Not exit(): it would wait for a log thread whose sink may be blocked for good.
  std::_Exit(code);
}

// Written out here, because exit_program() leaves without it.
int print_output(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  return std::fflush(stdout) == 0 ? kFinished : kUnexpected;
}

int start_server(const config::CommandLine& command_line, const EtcdStart& etcd, bool is_dev) {
  const auto config = config::load_config(command_line);
  if (!config) {
    logging::print_to_terminal(config.fault().message + "\nTry paddockd --help.");
    return kBadInvocation;
  }
  recovery::keep_owners({config->data_dir, config->data_log_dir});
  auto log = log_options(*config);
  if (auto started = log ? logging::start(*log) : Status(log.fault()); !started) {
    logging::print_to_terminal(started.fault().message);
    return kBadInvocation;
  }
  log_etcd_notices(etcd);
  log_remarks(*config);
  AuditLog* const audit = open_audit_log(*config);
  auto settings = settings_of(*config);
  if (!settings) refuse(kBadInvocation, settings.fault(), audit);
  Origin origin{command_line, *config, etcd.is_new_member, etcd.member, etcd.peer_with_data};
  origin.is_dev = is_dev;
  while (true) {
    const owned_files::HeldDirectories held(data_directories(settings->store.dirs()));
    settings->etcd.service.root_password = etcd.root_password;
    if (const auto accepted = serve(*settings, audit, origin)) {
      carry_out(*accepted);
      settings = accepted->settings;
      origin.config = accepted->config;
      origin.is_new_etcd_member = false;
      origin.directories = {};
    } else if (!origin.starts_again()) {
      return kFinished;
    } else if (const auto next = config::load_config(command_line); next) {
      // The last run may have included a reload or a reconfiguration.
      if (auto reloaded = settings_of(*next)) {
        settings = std::move(reloaded);
        origin.config = *next;
      }
    }
  }
}

}  // namespace paddock
