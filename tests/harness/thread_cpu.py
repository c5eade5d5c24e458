"""CPU time of each thread of some processes, from the scheduler's statistics in /proc."""
import contextlib
import threading
import time
from pathlib import Path
from typing import NamedTuple

SAMPLE_S = 0.2


class ThreadId(NamedTuple):
    pid: int
    tid: int


def read_cpu_ns(pids):
    used = {}
    for pid in pids:
        for task in Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has exited
                used[ThreadId(pid, int(task.name))] = int((task / "schedstat").read_text().split()[0])
    return used


def thread_name(thread):
    """A thread that has no name of its own inherits the program's, so it is shown by its ID."""
    if thread.tid == thread.pid:
        return "main"
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        name = Path(f"/proc/{thread.pid}/task/{thread.tid}/comm").read_text().strip()
        if name != Path(f"/proc/{thread.pid}/comm").read_text().strip():
            return name
    return f"thread {thread.tid}"


class ThreadSampler:
    """Samples the processes in the background during a `with` block. The load generator says afterwards which part of
    that time it has measured."""

    def __init__(self, pids):
        self._pids = list(pids)
        self._samples = []
        self._done = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self):
        self._sample()
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._done.set()
        self._thread.join()
        self._sample()

    def _run(self):
        while not self._done.wait(SAMPLE_S):
            self._sample()

    def _sample(self):
        self._samples.append((time.monotonic(), read_cpu_ns(self._pids)))

    def shares(self, begin, end):
        """The share of a core that each thread used between two times of the monotonic clock."""
        inside = [sample for sample in self._samples if begin <= sample[0] <= end]
        if len(inside) < 2:
            raise SystemExit(f"a measurement of {end - begin:.1f} s is too short for CPU times; raise --duration")
        (first_time, first), (last_time, last) = inside[0], inside[-1]
        return {thread: (used - first.get(thread, 0)) / 1e9 / (last_time - first_time) for thread, used in last.items()}
