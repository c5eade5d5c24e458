#!/usr/bin/env python3
"""Random Python programs beside kazoo, under faults: seeded.py SERVER [--seed N] [--rounds N]

Three processes (seeded_worker.py) and a kazoo client share locks and a semaphore. A round injects each kind of fault once.
The seed decides the programs and the faults, but not the timing. kazoo gets no faults, because it would not stop in time.
The session of the last worker never expires, so that an expiry cannot hide a leaked node.
"""
import collections
import itertools
import json
import random
import signal
import subprocess
import sys
import threading
import time
import unittest
from collections.abc import Callable

import seeded_worker
from kazoo.recipe.lock import Lock, Semaphore
from python_case import LIMIT, LONG_SESSION, Case, Relay, cases, in_thread
from seeded_worker import PATHS, PERMITS, SHORT_SESSION, Term

# The test continues until it has seen each of these.
OUTCOMES = {"thread ok", "thread KeyboardInterrupt", "thread Cancelled", "task ok", "task CancelledError", "child ok"}


def overlaps(terms: list[Term], end_of: Callable[[Term], float]) -> list[list[Term]]:
    """The sets of simultaneous terms that their lock must not admit."""
    found, running = [], collections.defaultdict(list)
    for new in sorted((term for term in terms if end_of(term) >= term.start), key=lambda term: term.start):
        together = running[new.path] = [*(old for old in running[new.path] if end_of(old) > new.start), new]
        if len(together) > (PERMITS if new.kind == "semaphore" else 1) and any(term.kind != "read_lock" for term in together):
            found.append(together)
    return found


def falling_fences(terms: list[Term]) -> list[tuple[Term, Term]]:
    exclusive = [term for term in terms if term.kind in ("lock", "write_lock", "lead") and term.confirmed]
    pairs = itertools.pairwise(sorted(exclusive, key=lambda term: (term.path, term.start)))
    return [(old, new) for old, new in pairs if old.path == new.path and old.fence >= new.fence]


class Checker(unittest.TestCase):
    def test_it_rejects_exactly_the_holders_that_a_lock_must_not_admit(self) -> None:
        for kinds, is_wrong in ((["lock", "lead"], True), (["read_lock"] * 3, False), (["read_lock", "write_lock"], True),
                                (["semaphore"] * PERMITS, False), (["semaphore"] * (PERMITS + 1), True)):
            terms = [Term("thread", kind, "/a", start, start) for start, kind in enumerate(kinds)]
            self.assertEqual(bool(overlaps(terms, lambda _: 9)), is_wrong, kinds)
            self.assertEqual(overlaps(terms, lambda term: term.start + 1), [])

    def test_it_rejects_a_fence_that_does_not_increase(self) -> None:
        terms = [Term("thread", "lock", "/a", fence, start, start + 1) for start, fence in enumerate([1, 2, 2])]
        self.assertEqual(falling_fences(terms), [(terms[1], terms[2])])


class Worker:
    def __init__(self, name: str, session: int, relay: Relay, hosts: str) -> None:
        self.relay = relay
        self.elections = [f"/{name}-thread", f"/{name}-task"]
        self.events: dict[str, list] = collections.defaultdict(list)
        self.process = subprocess.Popen([sys.executable, seeded_worker.__file__, hosts, name, str(session), str(cases.options.seed)],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.reader = in_thread(self.read)

    def read(self) -> None:
        for kind, value in map(json.loads, self.process.stdout):
            self.events[kind].append(value)

    def leads(self, after_fence: int = 0) -> bool:
        return all(max(self.events[f"leads {path}"], default=0) > after_fence for path in self.elections)

    def terms(self) -> list[Term]:
        return [Term(**fields) for fields in self.events["term"]]

    def had_time_to_stop(self, term: Term) -> bool:
        """A child does not report its pauses."""
        return term.actor != "child" and not any(first < term.end < last + SHORT_SESSION for first, last in self.events["paused"])


class Seeded(Case):
    def setUp(self) -> None:
        super().setUp()
        self.random = random.Random(cases.options.seed)
        self.kazoo_terms: list[Term] = []
        self.stop = threading.Event()
        self.addCleanup(self.stop.set)
        self.workers = []
        for number, session in enumerate((SHORT_SESSION, SHORT_SESSION, LONG_SESSION), 1):
            self.workers.append(Worker(f"worker-{number}", session, *self.relay()))
            self.addCleanup(self.workers[-1].process.kill)

    def until(self, what: str, happened: Callable[[], object]) -> None:
        def has_happened() -> object:
            self.assertEqual([worker.process.poll() for worker in self.workers], [None] * len(self.workers), "a worker has failed")
            return happened()

        self.wait_for(what, has_happened, LIMIT)

    def hold_with_kazoo(self, kind: str, lock: Lock | Semaphore) -> int:
        with lock:
            start = time.monotonic()
            fence = self.kazoo.exists(lock.create_path if kind == "semaphore" else f"{lock.path}/{lock.node}").czxid
            end = time.monotonic()
        self.kazoo_terms.append(Term("kazoo", kind, lock.path, fence, start, end, end))
        return fence

    def contend_with_kazoo(self, kind: str, lock: Lock | Semaphore) -> None:
        self.hold_with_kazoo(kind, lock)
        while not self.stop.wait(0.1):
            self.hold_with_kazoo(kind, lock)

    # --- Faults. Their sleeps are their durations.

    def outlast_the_sessions(self, victim: Worker, heal: Callable[[], object]) -> None:
        takeovers = [in_thread(self.hold_with_kazoo, "lead", self.kazoo.Lock(path)) for path in victim.elections]
        fence = min(takeover.result(LIMIT) for takeover in takeovers)
        heal()
        self.until("the deposed leaders to lead again", lambda: victim.leads(fence))

    def partition_until_expiry(self) -> None:
        victim = self.random.choice(self.workers[:-1])
        victim.relay.flows.clear()
        self.outlast_the_sessions(victim, victim.relay.flows.set)

    def pause_until_expiry(self) -> None:
        victim = self.random.choice(self.workers[:-1])
        victim.process.send_signal(signal.SIGSTOP)
        self.outlast_the_sessions(victim, lambda: victim.process.send_signal(signal.SIGCONT))

    def partition_briefly(self) -> None:
        victims = self.random.sample(self.workers, 2)
        for victim in victims:
            victim.relay.flows.clear()
        time.sleep(self.random.uniform(0.5, 3))
        for victim in victims:
            victim.relay.flows.set()

    def break_connections(self) -> None:
        for victim in self.random.sample(self.workers, len(self.workers)):
            victim.relay.disconnect()
            time.sleep(0.2)

    def outcomes(self) -> collections.Counter[str]:
        return collections.Counter(outcome for worker in self.workers for outcome in worker.events["outcome"])

    def let_them_work(self) -> None:
        def count() -> int:
            return sum(len(worker.events["term"]) for worker in self.workers)

        wanted = count() + self.random.randrange(30, 60)
        self.until("progress", lambda: count() >= wanted)

    def test_no_holders_overlap_and_nothing_is_left(self) -> None:
        # kazoo 2.8's reader also waits for writers that came after it, so it would deadlock.
        locks = {"lock": self.kazoo.Lock(PATHS["lock"]), "write_lock": self.kazoo.WriteLock(PATHS["write_lock"]),
                 "semaphore": self.kazoo.Semaphore(PATHS["semaphore"], max_leases=PERMITS)}
        contenders = [in_thread(self.contend_with_kazoo, kind, lock) for kind, lock in locks.items()]
        self.until("the first leaders", lambda: all(worker.leads() for worker in self.workers))
        faults = [self.partition_until_expiry, self.pause_until_expiry, self.partition_briefly, self.break_connections]
        for _ in range(cases.options.rounds):
            for fault in self.random.sample(faults, len(faults)):
                self.let_them_work()
                fault()
        self.let_them_work()
        self.until("every outcome", lambda: self.outcomes().keys() >= OUTCOMES)

        self.stop.set()
        for worker in self.workers:
            print(file=worker.process.stdin, flush=True)
        self.until("the end of the work", lambda: all(worker.events["stopped"] for worker in self.workers))
        for contender in contenders:
            contender.result(LIMIT)
        for name in self.kazoo.get_children("/"):
            self.wait_for_nodes(f"/{name}", 0)
        for worker in self.workers:
            worker.process.stdin.close()
            self.assertEqual(worker.process.wait(LIMIT), 0)
            worker.reader.result(LIMIT)

        terms = [*self.kazoo_terms, *(term for worker in self.workers for term in worker.terms())]
        unpaused = [*self.kazoo_terms, *(term for worker in self.workers for term in worker.terms() if worker.had_time_to_stop(term))]
        print(f"seed {cases.options.seed}: {len(terms)} holds, {len(self.kazoo_terms)} by kazoo, {len(unpaused)} without a pause;",
              dict(sorted(self.outcomes().items())), file=sys.stderr)
        self.assertEqual(overlaps(terms, lambda term: term.confirmed), [], "a check, write or block succeeded after the lock passed on")
        self.assertEqual(overlaps(unpaused, lambda term: term.end), [], "a work did not stop in time")
        self.assertEqual(falling_fences(terms), [])


if __name__ == "__main__":
    cases.parse(("--seed", {"type": int, "default": 1}), ("--rounds", {"type": int, "default": 1}))
    cases.run()
