"""scripts/bench-vs-zookeeper --production: a tree of production size. The script describes the method."""
import contextlib
import dataclasses
import json
import math
import os
import resource
import statistics
import subprocess
import time
from functools import partial

from .bench_rounds import WarmComparison
from .bench_servers import PADDOCK, SETUPS, ZOOKEEPER, Subject, deploy
from .benchmark import TOP, cpu_seconds, resident_mib

ROWS = ("saturated", "equal-rate")
TABLES = 1000  # at scale 1
NODES_PER_TABLE, WATCHES_PER_TABLE, SESSIONS_PER_TABLE = 5007, 1000, 2
HEAP_GIB = 8  # at scale 1; about half of it is live
FIGURES = {"per_s": "requests per second", "p50_ms": "p50, ms", "p99_ms": "p99, ms", "p99.9_ms": "p99.9, ms",
           "cpu_us": "CPU of the server, us per request", "generator_cpu": "CPU of the load generator, % of a core",
           "checkpoints": "snapshots or checkpoint deltas written", "rss": "RSS, MiB"}


def compile_generator(directory):
    program = directory / "production_load"
    subprocess.run([os.environ.get("CXX", "c++"), "-std=c++23", "-O2", f"-I{TOP}", "-o", program,
                    TOP / "tests/costs/production_load.cpp", TOP / "client/program/bench/histogram.cpp"], check=True)
    return program


class LoadedServer:
    """A server with the tree, and the generator that holds its sessions and watches. Iteration yields the server."""

    def __init__(self, server, generator):
        self.server = server
        self._generator = generator

    def __iter__(self):
        yield self.server

    def wait_filled(self):
        """Returns the server's metrics."""
        self._read_report()
        return self.server.metrics()

    def _read_report(self):
        if line := self._generator.stdout.readline():
            return json.loads(line)
        raise SystemExit(f"the load generator has failed. The server's log ends with:\n{self.server.log_tail()}")

    def run(self, seconds, rate=0):
        """With a rate of 0, each session keeps one request in flight."""
        with contextlib.suppress(BrokenPipeError):  # _read_report() explains it
            self._generator.stdin.write(f"{seconds} {rate}\n".encode())
        return self._read_report()

    def warmup_rate(self, seconds):
        report = self.run(seconds)
        return report["count"] / report["seconds"]

    def checkpoints(self):
        return int(self.server.metrics().get("cnt_snapshottime", 0))

    def measure(self, seconds, rate=0):
        checkpoints = self.checkpoints()
        cpu = cpu_seconds(self.server.pid)
        report = self.run(seconds, rate)
        return {"per_s": report["count"] / report["seconds"],
                **{key: report[key] for key in ("p50_ms", "p99_ms", "p99.9_ms", "max_ms")},
                "cpu_us": (cpu_seconds(self.server.pid) - cpu) / report["count"] * 1e6,
                "generator_cpu": report["own_cpu_s"] / report["seconds"] * 100,
                "rss": resident_mib(self.server.pid), "checkpoints": self.checkpoints() - checkpoints}


@contextlib.contextmanager
def load(server, program, tables):
    """Begins to fill an empty server, and yields a LoadedServer. Call its wait_filled() first."""
    with subprocess.Popen([program, str(server.port), str(tables)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as generator:
        try:
            yield LoadedServer(server, generator)
        finally:
            generator.kill()


def subjects(options):
    heap = f"{max(2, math.ceil(HEAP_GIB * options.scale))}g"
    apache = dataclasses.replace(ZOOKEEPER, jvm_flags=(f"-Xms{heap}", f"-Xmx{heap}", "-XX:+UseG1GC"))
    print(f"{apache.title} runs with {' '.join(apache.jvm_flags)}.", flush=True)
    return [apache, PADDOCK, *([Subject("Paddock before", options.before)] if options.before else [])]


def compare(options):
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    program = compile_generator(options.directory)
    tables = max(1, round(TABLES * options.scale))
    with contextlib.ExitStack() as stack:
        began = time.monotonic()
        targets = {}
        for subject in subjects(options):
            server, = stack.enter_context(deploy(subject, SETUPS["plain"], options)).servers
            targets[subject.title] = stack.enter_context(load(server, program, tables))
        for title, target in targets.items():
            metrics = target.wait_filled()
            print(f"{title} has {metrics.get('znode_count')} znodes and {metrics.get('watch_count')} watches after "
                  f"{time.monotonic() - began:.0f} s.", flush=True)
        comparison = WarmComparison(targets, options.rounds, options.warmer)
        comparison.warm("production", LoadedServer.warmup_rate)
        comparison.measure({"saturated": partial(LoadedServer.measure, seconds=options.long_duration)})
        if "equal-rate" in options.rows:
            rate = statistics.median(figures["per_s"] for figures in comparison.results[ZOOKEEPER.title]["saturated"]) / 2
            comparison.measure({"equal-rate": partial(LoadedServer.measure, seconds=options.long_duration, rate=rate)})
        comparison.print_table(
            f"{tables * NODES_PER_TABLE:,} znodes, {tables * WATCHES_PER_TABLE:,} watches, {tables * SESSIONS_PER_TABLE:,} sessions",
            [(row, key, f"{row}: {title}") for row in ROWS for key, title in FIGURES.items()])
