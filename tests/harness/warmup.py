"""Warms up servers before a benchmark. The same rule ends the warm-up of every program.

A JVM that shares its cores with the load can double its rate over minutes, by less than the noise from one window to the next.
The rule therefore uses the trend of many windows, and also waits for the JIT compiler.
"""
import itertools
import statistics
import time
from pathlib import Path
from typing import NamedTuple

from .thread_cpu import read_cpu_ns, thread_name

DEFAULT_LIMIT_S = 300
MIN_WINDOWS, MAX_TREND_WINDOWS = 6, 30
MAX_GAIN = 0.1
MAX_COMPILER_SHARE = 0.1
# The length of a window, and the least length of a server's first warm-up, in seconds. A new server also allocates its log files.
NATIVE_TIMES, JVM_TIMES = (0.5, 10), (2, 45)


class Window(NamedTuple):
    end_s: float  # since the start of the warm-up
    rate: float
    compiler_share: float = 0  # of the servers' CPU time, used by JIT compilers


def expected_gain(windows):
    """The share by which the rate would rise in a warm-up of twice the length, by the trend of the second half.

    The trend is the median of the slopes between all pairs (Theil-Sen), so a window with a snapshot or a pause does not tilt it."""
    recent = windows[(len(windows) - 1) // 2:][-MAX_TREND_WINDOWS:]
    slope = statistics.median((late.rate - early.rate) / (late.end_s - early.end_s) for early, late in itertools.combinations(recent, 2))
    return slope * recent[-1].end_s / statistics.mean(window.rate for window in recent)


def is_steady(windows, min_s=0):
    """Whether the rate has stopped rising. The trend must be flat without the last window too, which may be slow by chance."""
    if len(windows) < MIN_WINDOWS or windows[-1].end_s < min_s:
        return False
    latest = windows[-3:]
    return (all(window.rate > 0 for window in latest)
            and statistics.mean(window.compiler_share for window in latest) < MAX_COMPILER_SHARE
            and max(expected_gain(windows), expected_gain(windows[:-1])) < MAX_GAIN)


def warm_up(windows, limit_s, min_s=0):
    """Consumes windows until the rate is steady or the time is up. Returns them, and whether it is steady."""
    seen = []
    for window in windows:
        seen.append(window)
        if is_steady(seen, min_s) or window.end_s >= limit_s:
            break
    return seen, is_steady(seen, min_s)


def run_windows(load, pids, window_s):
    """Yields a Window for each call of `load(window_s)`, which returns a rate."""
    start = time.monotonic()
    while True:
        before = read_cpu_ns(pids)
        rate = load(window_s)
        used = {thread: total - before.get(thread, 0) for thread, total in read_cpu_ns(pids).items()}
        compilers = sum(used[thread] for thread in used if "CompilerThre" in thread_name(thread))  # the kernel truncates names
        yield Window(time.monotonic() - start, rate, compilers / max(1, sum(used.values())))


class Warmer:
    """Warms up each group of processes once for each load, for at most `limit_s`, and prints the outcome."""

    def __init__(self, limit_s):
        self._limit_s = limit_s
        self._outcomes = {}  # process IDs -> the name of a load -> whether it became steady

    def warm(self, program, pids, name, load):
        """Returns whether the rate became steady."""
        outcomes = self._outcomes.setdefault(tuple(pids), {})
        if name not in outcomes and self._limit_s > 0:
            is_jvm = Path(f"/proc/{pids[0]}/comm").read_text().strip() == "java"
            window_s, first_min_s = JVM_TIMES if is_jvm else NATIVE_TIMES
            windows, outcomes[name] = warm_up(run_windows(load, pids, window_s), self._limit_s, 0 if outcomes else first_min_s)
            shown = windows[::-(len(windows) // 12 + 1)][::-1]
            rates = " ".join(f"{window.rate:,.0f}" for window in shown)
            compiler = "; share of the JIT compiler: " + " ".join(f"{window.compiler_share:.2f}" for window in shown)
            print(f"warm-up, {program}, {name}: {'steady' if outcomes[name] else 'NOT STEADY'} after {windows[-1].end_s:.0f} s; "
                  f"per second: {rates}{compiler if is_jvm else ''}", flush=True)
        return outcomes.get(name, False)
