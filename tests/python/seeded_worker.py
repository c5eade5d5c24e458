"""One process of seeded.py: seeded_worker.py HOSTS NAME SESSION_SECONDS SEED

Its threads, asyncio tasks and forked children take random locks, and give up at random moments. Each output line is an event
in JSON, with times of time.monotonic(). An input line stops the work but keeps the sessions; the end of the input closes them.
An exception that the contract does not allow ends the process.
"""
import asyncio
import contextlib
import dataclasses
import gc
import json
import logging
import os
import random
import signal
import sys
import threading
import time
import traceback
import warnings
from collections.abc import Callable, Iterator
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "client/python"))  # selection.py imports this file without a build
import paddock
import paddock.aio

SHORT_SESSION = 4
PERMITS = 2
PATHS = {"lock": "/exclusive", "read_lock": "/shared", "write_lock": "/shared", "semaphore": "/counted"}
INNER, GROUP = "/inner", "/group"
ALLOWED = (paddock.LockLost, paddock.Unavailable, paddock.UnknownOutcome, paddock.Cancelled, TimeoutError, KeyboardInterrupt)
Held = paddock.Held | paddock.aio.Held


@dataclasses.dataclass
class Term:
    """The work ran from `start` to `end`, and the library claims that the lock was held until at least `confirmed`."""

    actor: str
    kind: str
    path: str
    fence: int
    start: float
    confirmed: float = 0
    end: float = 0

    @contextlib.contextmanager
    def confirming(self) -> Iterator[None]:
        before = time.monotonic()
        yield
        self.confirmed = before


def report(kind: str, value: object = None) -> None:
    os.write(1, json.dumps([kind, value]).encode() + b"\n")  # one write, so that lines do not mix


def or_exit(function: Callable[[], object]) -> None:
    try:
        function()
    except BaseException:  # noqa: BLE001 - the exit code fails the test
        os.write(2, traceback.format_exc().encode())
        os._exit(1)


class Actor:
    """The choices and records of one thread, task or child."""

    def __init__(self, zk: paddock.Connection | paddock.aio.Connection, name: str, seed: str, stop: threading.Event) -> None:
        self.zk, self.name, self.stop = zk, name, stop
        self.random = random.Random(f"{seed} {name}")
        self.terms: list[Term] = []

    def moment(self) -> float:
        """Spread over the phases of a call, from before its first request to after its release."""
        return 10 ** self.random.uniform(-3.5, 0)

    def choose_lock(self, is_inner: bool, cancel: threading.Event | None = None) -> tuple[str, str, paddock.Lock | paddock.aio.Lock]:
        kind, path = ("lock", INNER) if is_inner else self.random.choice(list(PATHS.items()))
        arguments = (path, PERMITS) if kind == "semaphore" else (path,)
        return kind, path, getattr(self.zk, kind)(*arguments, timeout=self.random.choice([0, self.moment(), 2, 5]), cancel=cancel)

    def choose_steps(self, path: str) -> list[str]:
        return self.random.choices(["sleep", "write", "read", *(["nest"] if path != INNER else [])], k=self.random.randrange(3))

    @contextlib.contextmanager
    def working(self, kind: str, path: str, held: Held) -> Iterator[Term]:
        term = Term(self.name, kind, path, held.fence, time.monotonic())
        self.terms.append(term)
        try:
            yield term
        finally:
            term.end = time.monotonic()

    @contextlib.contextmanager
    def attempt(self, allowed: tuple[type[BaseException], ...] = ALLOWED) -> Iterator[None]:
        outcome = "ok"
        try:
            yield
        except allowed as error:
            outcome = type(error).__name__
        while self.terms:
            report("term", dataclasses.asdict(self.terms.pop()))
        report("outcome", f"{self.name.partition('-')[0]} {outcome}")


class ThreadActor(Actor):
    def hold(self, is_inner: bool = False, cancel: threading.Event | None = None) -> None:
        kind, path, lock = self.choose_lock(is_inner, cancel)
        with lock as held, self.working(kind, path, held) as term:
            for step in self.choose_steps(path):
                self.step(step, held, term)
        term.confirmed = term.end

    def step(self, step: str, held: paddock.Held, term: Term) -> None:
        calls = self.random.choice([held, self.zk])
        if step == "write":
            with term.confirming():
                calls.set("/state", b"%d" % held.fence)
        elif step == "read":
            calls.members(GROUP)
        elif step == "nest":
            self.hold(is_inner=True)
        else:
            held.sleep(self.random.uniform(0, 0.05))
        with term.confirming():
            held.check()

    def hold_until_cancelled(self) -> None:
        cancel = threading.Event()
        timer = threading.Timer(self.moment(), cancel.set)
        timer.start()
        try:
            self.hold(cancel=cancel)
        finally:
            timer.cancel()

    def hold_until_interrupted(self) -> None:
        """Only for the main thread."""
        try:
            signal.signal(signal.SIGALRM, signal.default_int_handler)
            signal.setitimer(signal.ITIMER_REAL, self.moment())
            self.hold()
        finally:
            signal.signal(signal.SIGALRM, lambda *_: None)
            signal.setitimer(signal.ITIMER_REAL, 0)

    def join(self) -> None:
        with self.zk.join(GROUP, self.name, timeout=self.moment()):
            self.hold()

    def hold_in_a_child(self) -> None:
        child = ThreadActor(self.zk, "child", str(self.random.random()), self.stop)

        def run() -> None:
            with child.attempt(), self.zk:
                child.hold()

        if (process := os.fork()) == 0:
            or_exit(run)
            os._exit(0)
        assert os.waitpid(process, 0)[1] == 0

    def repeat(self, *actions: Callable[[ThreadActor], None]) -> None:
        while not self.stop.wait(self.random.uniform(0, 0.1)):
            with self.attempt():
                self.random.choice(actions)(self)

    def lead(self, path: str) -> None:
        def work(held: paddock.Held) -> None:
            with self.working("lead", path, held) as term:
                report(f"leads {path}", held.fence)
                while True:
                    self.step(self.random.choice(["write", "read", *["sleep"] * 8]), held, term)

        while not self.stop.is_set():
            with self.attempt((paddock.UnknownOutcome,)):
                self.zk.lead(path, work, shutdown=self.stop)


class TaskActor(Actor):
    async def hold(self, is_inner: bool = False) -> None:
        kind, path, lock = self.choose_lock(is_inner)
        async with lock as held:
            with self.working(kind, path, held) as term:
                for step in self.choose_steps(path):
                    await self.step(step, held, term)
        term.confirmed = term.end

    async def step(self, step: str, held: paddock.aio.Held, term: Term) -> None:
        calls = self.random.choice([held, self.zk])
        if step == "write":
            with term.confirming():
                await calls.set("/state", b"%d" % held.fence)
        elif step == "read":
            await calls.members(GROUP)
        elif step == "nest":
            await self.hold(is_inner=True)
        else:
            await asyncio.sleep(self.random.uniform(0, 0.05))
        with term.confirming():
            held.check()

    async def join(self) -> None:
        async with self.zk.join(GROUP, self.name), self.zk.watch_members(GROUP):
            await self.hold()

    async def repeat(self) -> None:
        while not self.stop.is_set():
            task = asyncio.create_task(self.random.choice([self.hold, self.hold, self.join])())
            # A second cancellation interrupts the clean-up after the first.
            first = self.moment()
            for delay in (first, first + self.moment() / 100)[:self.random.randrange(3)]:
                asyncio.get_running_loop().call_later(delay, task.cancel)
            with self.attempt((*ALLOWED, asyncio.CancelledError)):
                await task
            await asyncio.sleep(self.random.uniform(0, 0.1))

    async def lead(self, path: str) -> None:
        async def work(held: paddock.aio.Held) -> None:
            with self.working("lead", path, held) as term:
                report(f"leads {path}", held.fence)
                await self.step("write", held, term)
                await asyncio.Event().wait()  # only the cancellation at a loss or at the shutdown ends this

        while not self.stop.is_set():
            with self.attempt((paddock.UnknownOutcome,)):
                await self.zk.lead(path, work, shutdown=self.stop)


def report_pauses(stop: threading.Event) -> None:
    """The contract does not ask a process to stop while it gets no CPU time."""
    last, has_stopped = time.monotonic(), False
    while not has_stopped:
        has_stopped = stop.wait(0.02)
        before, last = last, time.monotonic()
        if last - before > 0.2:
            report("paused", (before, last))


def start_thread(function: Callable[[], object]) -> threading.Thread:
    thread = threading.Thread(target=or_exit, args=(function,))
    thread.start()
    return thread


def run_actors(hosts: str, name: str, session: float, seed: str) -> None:
    zk, async_zk = (module.connect(hosts, session_timeout=session) for module in (paddock, paddock.aio))
    stop, stopped = threading.Event(), threading.Event()
    actions = [ThreadActor.hold, ThreadActor.hold_until_cancelled, ThreadActor.join]
    if session == SHORT_SESSION:  # a child that exits while it is cut off leaves its nodes to the expiry
        actions.append(ThreadActor.hold_in_a_child)

    async def run_tasks() -> None:
        await asyncio.gather(TaskActor(async_zk, "leader-task", seed, stop).lead(f"/{name}-task"),
                             *(TaskActor(async_zk, f"task-{number}", seed, stop).repeat() for number in range(2)))

    monitor = start_thread(lambda: report_pauses(stopped))
    threads = [start_thread(lambda: (sys.stdin.readline(), stop.set())),
               start_thread(lambda: asyncio.run(run_tasks())),
               start_thread(lambda: ThreadActor(zk, "leader-thread", seed, stop).lead(f"/{name}-thread")),
               start_thread(lambda: ThreadActor(zk, "thread-1", seed, stop).repeat(*actions))]
    zk.children("/", timeout=None)  # loads the library, because CPython's imports are not safe against interrupts
    ThreadActor(zk, "thread-main", seed, stop).repeat(ThreadActor.hold_until_interrupted)
    for thread in threads:
        thread.join()
    stopped.set()
    monitor.join()
    report("stopped")
    sys.stdin.read()
    zk.close()
    asyncio.run(async_zk.close())


def main() -> None:
    def threads_and_descriptors() -> list[int]:
        gc.collect()
        return [len(os.listdir(f"/proc/self/{entries}")) for entries in ("task", "fd")]

    logging.disable()
    warnings.filterwarnings("ignore", "This process")  # Python 3.12 warns of each fork() beside threads
    hosts, name, session, seed = sys.argv[1:]
    before = threads_and_descriptors()
    run_actors(hosts, name, float(session), f"{seed} {name}")
    deadline = time.monotonic() + 60
    while (after := threads_and_descriptors()) != before:  # nothing announces the exit of a native thread
        assert time.monotonic() < deadline, f"threads and descriptors: {before} at the start, {after} at the end"
        time.sleep(0.05)


if __name__ == "__main__":
    or_exit(main)
