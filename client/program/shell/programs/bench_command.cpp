// The command `bench` (client/program/bench/bench.h).
#include <cerrno>
#include <fstream>

#include "client/program/bench/bench.h"
#include "client/program/shell/connection_diagnosis.h"
#include "client/program/shell/programs/commands.h"
#include "protocol/json/document.h"

namespace paddock::client::shell {
namespace {

constexpr const char* kBenchDetails =
    R"(Creates its nodes below the root, warms up until two windows of 5 s differ by less than 5 % (or the cap is
reached), measures, and deletes what it created.

--ops clickhouse sends what ClickHouse's replicated tables do: multis of five to ten creates, sets and deletes, and
lists of four directories with --keys children each. Its defaults are --size 1024 and --read-percent 10 (the lists).

--ops lock passes one lock among clients of the C++ library, each of which releases it at once and asks again.
An operation is one handover, and its latency counts from the start of a release until the next client has the lock.

Otherwise latency counts from just before a request is written to its socket until its reply has been read.
Exit codes: 0 success; 1 requests failed; 2 invalid arguments; 3 a server is unreachable; 4 the login failed.)";

Status read_bench_flags(const Arguments& arguments, bench::BenchOptions& load) {
  using bench::Ops;
  cli::FlagReader reader(arguments);
  // In the order of Ops.
  load.ops =
      static_cast<Ops>(reader.choice("--ops", {"read", "write", "create", "mixed", "clickhouse", "lock"}, 3));
  const bool is_lock = load.ops == Ops::lock;
  const bool is_clickhouse = load.ops == Ops::clickhouse;
  reader.choice("--policy", {"before_expiry", "suspended", "lost"});
  load.policy = arguments.text("--policy", load.policy);
  load.connections = reader.integer("--connections", 1, 10000, is_lock ? 16 : load.connections);
  load.connections = reader.integer("--contenders", 1, 10000, load.connections);
  load.inflight = reader.integer("--inflight", 1, 65536, is_lock ? 1 : load.inflight);
  load.size = reader.integer("--size", 0, 1 << 20, is_lock ? 0 : is_clickhouse ? 1024 : load.size);
  load.read_percent = reader.integer("--read-percent", 0, 100, is_clickhouse ? 10 : load.read_percent);
  load.keys = reader.integer("--keys", 1, 99'999'999, is_lock ? 0 : 10000);
  load.nodes = reader.integer("--nodes", 0, 99'999'999, 0);
  constexpr config::DurationRule kTwoWeeks{.max_ms = 14 * config::kMsPerDay};
  load.duration_s = static_cast<double>(reader.duration_ms("--duration", 10'000, kTwoWeeks)) / 1000;
  load.warmup_cap_s = static_cast<double>(reader.duration_ms("--warmup", 60'000, kTwoWeeks)) / 1000;
  load.root = arguments.text("--root", load.root);
  load.keep = arguments.has("--keep");
  for (const char* flag : {"--inflight", "--size", "--read-percent", "--keys", "--nodes"}) {
    if (is_lock && arguments.has(flag)) reader.fail(fmt::format("{} does not apply to --ops lock", flag));
  }
  for (const char* flag : {"--contenders", "--policy"}) {
    if (!is_lock && arguments.has(flag)) reader.fail(fmt::format("{} needs --ops lock", flag));
  }
  reader.exclude("--contenders", "--connections");
  if (const int64_t least = int64_t{load.connections} * load.inflight; is_clickhouse && load.keys < least)
    reader.fail(
        fmt::format("--ops clickhouse needs --keys of at least {} (--connections times --inflight)", least));
  return reader.status();
}

ExitCode show_bench_report(Shell& shell, const bench::Report& report, const std::string& file) {
  const Json document = bench::to_json(report);
  const std::string text = json::write(document, {.indent = 2}) + '\n';
  file == "-" ? shell.out().raw(text) : shell.out().show(bench::to_text(report), document);
  if (!file.empty() && file != "-" && !(std::ofstream(file) << text << std::flush))
    return shell.fail(ExitCode::refused, "bench: cannot write " + file);
  return report.errors == 0 ? ExitCode::ok : ExitCode::refused;
}

ExitCode run_benchmark(Shell& shell, const Arguments& arguments) {
  const cli::Target& target = shell.options();
  bench::BenchOptions load;
  const Status valid = read_bench_flags(arguments, load);
  const auto client = valid ? program_client(target, arguments) : valid.fault();
  if (!client) return shell.wrong_usage("bench: " + client.fault().message);
  load.servers = client->servers;
  load.client = client->options;
  load.client.renew_sessions = false;
  load.connect_timeout_ms = static_cast<int>(target.connection.connect_timeout_ms);
  if (target.connection.transport) load.tls = target.tls;
  const auto report = bench::run_bench(load);
  if (report) return show_bench_report(shell, *report, arguments.text("--json"));
  const ExitCode code =
      report.fault().error_number == EACCES ? ExitCode::not_permitted : ExitCode::unreachable;
  shell.fail(code, "bench: " + report.fault().message);
  if (code == ExitCode::unreachable) print_diagnoses(load.servers.hosts, target.connection);
  return code;
}

}  // namespace

Command bench_command() {
  return {.name = "bench",
          .summary = "measure the throughput and latency of a server",
          .flags = {{"--server", "SERVERS", "replaces the option --server of paddock", "-s"},
                    {"--connections", "N", "connections, each with a session (20)"},
                    {"--inflight", "N", "requests in flight on each (16)"},
                    {"--size", "BYTES", "data of a node (100)"},
                    {"--ops", "OPS", "read, write, create, mixed, clickhouse or lock (mixed)"},
                    {"--contenders", "N", "for lock, the same as --connections (16)"},
                    {"--policy", "POLICY", "for lock: before_expiry, suspended or lost (before_expiry)"},
                    {"--read-percent", "P", "share of reads in mixed (80)"},
                    {"--keys", "N", "nodes that reads and writes choose from (10000)"},
                    {"--nodes", "N", "additional nodes to create before the load (0)"},
                    {"--duration", "SECONDS", "time to measure; 0: only prepare (10)"},
                    {"--warmup", "SECONDS", "cap of the warm-up; 0: none (60)"},
                    {"--root", "PATH", "the parent of its nodes (/paddock-bench)"},
                    {"--keep", "", "leave the nodes in place"},
                    {"--json", "FILE", "the result as JSON; - is standard output, instead of the text"},
                    kDigestFlag},
          .examples = {"paddock bench --ops read --duration 5", "paddock bench --ops lock --contenders 16",
                       "paddock bench --nodes 1000000 --duration 0 --keep   (fills a server)"},
          .paths = 0,
          .needs_session = false,
          .run = run_benchmark,
          .is_program = true,
          .details = kBenchDetails};
}

}  // namespace paddock::client::shell
