"""scripts/bench-vs-zookeeper --many-clients: clients that send one request and wait for the response.

The script's help describes the rows.
"""
import resource
from functools import partial

from .bench_clients import tls_storm
from .bench_servers import (
    DO_NOTHING,
    PADDOCK,
    SETUPS,
    ZOOKEEPER,
    Load,
    Subject,
    load_lines,
    side_by_side,
)

ROWS = ("read", "write", "mix", "locks", "storm")
# Polling would count as CPU time of the loop thread.
THREADED = Subject("Paddock, 3 I/O threads", PADDOCK.program, {"paddock.ioThreads": 3, "paddock.idlePollUs": 0})
UNTHREADED = Subject("Paddock, no I/O threads", PADDOCK.program, {"paddock.ioThreads": 0, "paddock.idlePollUs": 0})
SUBJECTS = {"apache": ZOOKEEPER, "paddock": PADDOCK, "threads": THREADED, "no-threads": UNTHREADED, "nothing": DO_NOTHING}
WARMUP_HANDSHAKES_PER_S = 200  # sets the size of the storms of a warm-up


def has_row(subject, setup, row):
    if subject is DO_NOTHING:
        return row == "read" and setup == SETUPS["plain"]
    if subject in (THREADED, UNTHREADED):
        return row in ("read", "write")
    return row != ("locks" if setup.tls else "storm")


def load_of(row, options):
    if row == "locks":
        return Load("lock", options.contenders, 1)
    if row == "mix":
        return Load("mixed", options.connections, 1, extra=("--keep", "--read-percent", "90"))
    return Load(row, options.connections, 1)


def needs_warmup(row, rows, setup, deployment):
    """The warm-up of the mix runs the code of both reads and writes."""
    is_in_mix = row in ("read", "write") and "mix" in rows and has_row(deployment.subject, setup, "mix")
    return has_row(deployment.subject, setup, row) and not is_in_mix


def warmup_rate(row, options, deployment, seconds):
    addresses = [endpoint.address for endpoint in deployment]
    if row == "storm":
        count = min(options.storm, round(seconds * WARMUP_HANDSHAKES_PER_S))
        return count / tls_storm(addresses, count)["seconds"]
    return load_of(row, options).warmup_rate(deployment, seconds)


def measure(row, setup, options, deployment):
    if not has_row(deployment.subject, setup, row):
        return None
    addresses = [endpoint.address for endpoint in deployment]
    if row == "storm":
        return tls_storm(addresses, options.storm)
    figures = load_of(row, options).measure(deployment, options.duration)
    if deployment.subject is PADDOCK:  # it polls
        del figures["serial_us"], figures["ceiling"]
    return figures


def table_lines(options):
    for row in ("write", "read"):
        yield from load_lines(row)
        yield row, "all_us", f"{row}s: CPU of all threads, us each"
        yield row, "serial_us", f"{row}s: CPU of the busiest thread, us each"
        yield row, "ceiling", f"{row}s: computed ceiling with many cores, per second"
    yield "mix", "per_s", "90 % reads: requests per second"
    yield "mix", "p99", "90 % reads: p99, us"
    yield "locks", "per_s", f"lock handovers per second among {options.contenders} contenders"
    yield "locks", "all_us", "lock handovers: CPU of all threads, us each"
    storm = f"{options.storm:,} TLS clients connect"
    yield "storm", "wait_ms", f"{storm}: longest wait of a bystander, ms"
    yield "storm", "seconds", f"{storm}: time until all have a session, s"
    yield "storm", "failed", f"{storm}: clients that failed"


def print_threads(setup, results):
    """The threads of the last round that take at least 2 % of the servers' CPU time."""
    lines = []
    for subject, rows in results.items():
        for row in ("write", "read"):
            for result in rows.get(row, [])[-1:]:
                threads = [f"{name} {us:.1f}" for name, us in result["threads"] if us >= result["all_us"] / 50]
                lines.append(f"| {subject} | {row} | {', '.join(threads)} |")
    if lines:
        print(f"\n| {setup.title} | request | CPU by thread, us per request |", "|---|---|---|", *lines, "", sep="\n", flush=True)


def compare(setup, rows, options, running=None):
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    subjects = [subject for name, subject in SUBJECTS.items()
                if name in options.programs and any(has_row(subject, setup, row) for row in rows)]
    with side_by_side(subjects, setup, options, running) as comparison:
        # The sessions of a storm expire later, so it comes last.
        for group in (("mix", "read", "write"), ("locks",), ("storm",)):
            chosen = [row for row in group if row in rows and has_row(PADDOCK, setup, row)]
            for row in chosen:
                comparison.warm(f"many clients: {row}", partial(warmup_rate, row, options), partial(needs_warmup, row, chosen, setup))
            comparison.measure({row: partial(measure, row, setup, options) for row in chosen})
        comparison.print_table(f"{setup.title}, {options.connections} x 1 in flight", table_lines(options))
        print_threads(setup, comparison.results)
