"""scripts/bench-vs-zookeeper --rows busy: single requests beside two processes that compute all the time."""
import contextlib
import os
import subprocess
import sys
from functools import partial
from pathlib import Path

from .bench_servers import Load

# It ends with its parent, even if that is killed.
BUSY_PROGRAM = """
import os, sys
os.sched_setaffinity(0, [int(sys.argv[1])])
while os.getppid() == int(sys.argv[2]):
    sum(range(1_000_000))
"""


def set_affinity(pids, cores):
    for pid in pids:
        for thread in Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(ProcessLookupError):
                os.sched_setaffinity(int(thread.name), cores)


@contextlib.contextmanager
def busy_processes(deployment):
    """Keeps two cores busy, and confines the servers and this process's new children to them."""
    allowed = os.sched_getaffinity(0)
    cores = sorted(allowed)[:2]
    pids = [os.getpid(), *(server.pid for server in deployment)]
    with contextlib.ExitStack() as stack:
        stack.callback(set_affinity, pids, allowed)
        set_affinity(pids, cores)
        for core in cores:
            process = stack.enter_context(subprocess.Popen([sys.executable, "-c", BUSY_PROGRAM, str(core), str(os.getpid())]))
            stack.callback(process.kill)
        yield


def measure_latency_us(load, seconds, deployment):
    with busy_processes(deployment):
        return load.run(deployment, seconds)["latency_us"]


def compare_beside_busy_processes(comparison, options):
    loads = {ops: Load(ops, 1, 1, keys=5) for ops in ("read", "write")}
    # Pipelined requests bring a JVM's code to the thresholds of its compiler much sooner.
    for load in (Load("mixed", 20, 16), Load("mixed", 1, 1, keys=5)):
        comparison.warm(str(load), load.warmup_rate)
    comparison.measure({f"busy {ops}": partial(measure_latency_us, load, options.duration) for ops, load in loads.items()})
    comparison.print_table("one request at a time beside two busy processes",
                           [(f"busy {ops}", key, f"{ops}s: {key}, us") for ops in loads for key in ("p50", "p99")])
