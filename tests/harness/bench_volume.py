"""scripts/bench-vs-zookeeper --rows volume: overwrites at a fixed rate on a volume with limited bandwidth and IOPS."""
import collections
import contextlib
import os
import subprocess
import threading
import time
import unittest
from functools import partial

from .bench_rounds import Comparison
from .bench_servers import SETUPS, Subject, deploy
from .volume import Volume
from .wire import Session, create_body, set_body

MB_PER_S, IOPS = 10, 250
PERCENTS = (40, 60)  # of the bandwidth that the clients' values take
NODES, VALUE_BYTES = 200, 100_000
MOST_IN_FLIGHT = 1000
MIN_SECONDS = 60  # the page cache and the queues hide an overload for a while


def overwrite(session, per_second, seconds):
    """Returns the latency of each write in seconds, from the time when it was due, and the share that was answered in the period."""
    count, began = round(per_second * seconds), time.monotonic()
    room, due_times = threading.Semaphore(MOST_IN_FLIGHT), collections.deque()

    def send():
        for number in range(count):
            due_times.append(began + number / per_second)
            time.sleep(max(0, began + number / per_second - time.monotonic()))
            room.acquire()
            session.submit("setData", set_body(f"/n{number % NODES}", os.urandom(VALUE_BYTES)))

    threading.Thread(target=send, daemon=True).start()
    latencies, in_time = [], 0
    for _ in range(count):
        if session.wire.frame()[12:16] != bytes(4):  # reply() would send pings in the middle of a write
            raise SystemExit("a write has failed")
        room.release()
        latencies.append(time.monotonic() - due_times.popleft())
        in_time += time.monotonic() <= began + seconds + 1
    return sorted(latencies), in_time / count


def measure(percent, options, subject):
    with Volume(options.directory / "volume") as volume:
        on_volume = Subject(subject.title, subject.program, subject.settings | {"dataDir": volume.path / "data"})
        with deploy(on_volume, SETUPS["plain"], options) as deployment:
            server, = deployment.servers
            with contextlib.closing(Session(server.address, 40_000, socket_timeout=600)) as session:
                for number in range(NODES):
                    session.call("create", create_body(f"/n{number}", os.urandom(VALUE_BYTES)))
                subprocess.run(["sync", "--file-system", volume.path], check=True)  # other disks could outlast the session
                volume.limit(MB_PER_S, IOPS)
                before = volume.traffic()
                latencies, served = overwrite(session, MB_PER_S * 1e6 * percent / 100 / VALUE_BYTES, max(options.long_duration, MIN_SECONDS))
            written = (volume.traffic() - before).written_bytes
            figures = {"p50_ms": latencies[len(latencies) // 2] * 1000, "p99_ms": latencies[len(latencies) * 99 // 100] * 1000,
                       "served": served * 100, "bytes": written / len(latencies) / VALUE_BYTES}
            if not server.is_apache:
                figures["dropped"] = int(server.metrics()["paddock_history_dropped"])
            volume.limit()
            return figures


def compare_on_limited_volume(subjects, options):
    comparison = Comparison({subject.title: subject for subject in subjects}, options.rounds)
    try:
        comparison.measure({f"{percent} %": partial(measure, percent, options) for percent in PERCENTS})
    except unittest.SkipTest as reason:
        raise SystemExit(f"--rows volume: {reason}") from None
    titles = {"p50_ms": "p50, ms", "p99_ms": "p99, ms", "served": "writes served in the period, %",
              "bytes": "bytes to the device per client byte", "dropped": "batches left out of the change history"}
    comparison.print_table(f"one server on {MB_PER_S} MB/s and {IOPS} IOPS",
                           [(f"{percent} %", key, f"at {percent} %: {title}") for percent in PERCENTS for key, title in titles.items()])
