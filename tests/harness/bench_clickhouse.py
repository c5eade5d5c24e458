"""scripts/bench-vs-zookeeper --clickhouse: the load of `paddock bench --ops clickhouse`. The script describes the method."""
import bisect
import threading
import time
from functools import partial

from .bench_servers import PADDOCK, ZOOKEEPER, Load, Subject, side_by_side
from .benchmark import cpu_seconds, resident_mib, written_bytes

# The title of each row, and its percentage of lists.
LOADS = {"mix": ("90 % multis, 10 % lists", 10), "multi": ("multis", 0), "list": ("50 % multis, 50 % lists", 50)}
ROWS = tuple(LOADS)
CONNECTIONS, INFLIGHT = 20, 4
SAMPLE_S = 0.1
NO_HISTORY = Subject("Paddock, no change history", PADDOCK.program, {"paddock.history.hours": 0})
FIGURES = {"per_s": "requests per second", "cpu_us": "CPU of all servers, us per request", "p99": "p99, us",
           "written": "bytes written per request and server", "rss": "RSS of the largest server, MiB"}


class UsageSampler:
    """Samples what the processes have used in the background, during a `with` block."""

    def __init__(self, pids):
        self._pids = pids
        self._samples = []
        self._done = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._done.set()
        self._thread.join()

    def _run(self):
        while not self._done.wait(SAMPLE_S):
            self._samples.append((time.monotonic(), sum(map(cpu_seconds, self._pids)), written_bytes(self._pids),
                                  max(map(resident_mib, self._pids))))

    def between(self, begin, end):
        """CPU seconds and bytes written per second, and the most MiB of one process."""
        inside = self._samples[bisect.bisect(self._samples, (begin,)):bisect.bisect(self._samples, (end,))]
        if len(inside) < 2:
            raise SystemExit(f"a measurement of {end - begin:.1f} s is too short for CPU times; raise --duration")
        seconds, cpu, written = (last - first for first, last in zip(inside[0][:3], inside[-1][:3]))
        return cpu / seconds, written / seconds, max(sample[3] for sample in inside)


def load_of(row):
    return Load("clickhouse", CONNECTIONS, INFLIGHT, size=1024, extra=("--read-percent", str(LOADS[row][1])))


def measure(row, seconds, deployment):
    pids = [endpoint.pid for endpoint in deployment]
    with UsageSampler(pids) as sampler:
        report = load_of(row).run(deployment, seconds)
    rate = report["ops_per_s"]
    if not rate:
        raise SystemExit(f"no request was answered in {seconds} s")
    cpu, written, rss = sampler.between(report["began_s"], report["began_s"] + report["seconds"])
    return {"per_s": rate, "p99": report["latency_us"]["p99"], "cpu_us": cpu / rate * 1e6,
            "written": written / rate / len(pids), "rss": rss}


def compare(setup, rows, options, running=None):
    with side_by_side((ZOOKEEPER, PADDOCK, NO_HISTORY), setup, options, running) as comparison:
        comparison.warm("clickhouse", load_of("mix").warmup_rate)
        comparison.measure({row: partial(measure, row, options.long_duration) for row in rows})
        comparison.print_table(f"ClickHouse, {setup.title}, {CONNECTIONS} x {INFLIGHT} in flight",
                               [(row, key, f"{LOADS[row][0]}: {title}") for row in rows for key, title in FIGURES.items()])
