#!/usr/bin/env python3
"""<paddock/paddock.h> under faults: facade.py SERVER --programs DIRECTORY [--tsan] [--restarts NUMBER]

With --tsan, that directory holds a build of the project in sanitized/, which uses ThreadSanitizer."""
import contextlib
import itertools
import os
import queue
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in (".", "recipes")]
import leadership
from harness import cases
from harness.agent import Agent
from harness.ensemble import Ensemble
from kazoo.client import KazooClient
from sanitized import FIXED_ADDRESSES

ELECTIONS = ("/first", "/second", "/third")
OPTIONS = (("--programs", {"type": Path, "required": True}), ("--tsan", {"action": "store_true"}),
           ("--restarts", {"type": int, "default": 2}))


def setUpModule():
    if cases.options.tsan:
        os.environ["TSAN_OPTIONS"] = "halt_on_error=1"


def program(name):
    return [*(FIXED_ADDRESSES if cases.options.tsan else []), cases.options.programs.resolve() / name]


class Checks(cases.ServerCase):
    def test_every_check_passes_and_leaves_no_files(self):
        temporary = self.directory / "tmp"
        temporary.mkdir()
        environment = os.environ | {"PADDOCKD": str(Path(cases.options.server).resolve()), "TMPDIR": str(temporary)}
        names = subprocess.check_output(program("facade_checks"), text=True).splitlines()
        self.assertIn("no blocking callback delays lost", names)

        def run(name):
            return subprocess.run([*program("facade_checks"), name], cwd=self.directory, env=environment, text=True,
                                  capture_output=True, timeout=240, check=False)

        with ThreadPoolExecutor(3) as pool:  # they mostly wait
            for name, done in zip(names, pool.map(run, names), strict=True):
                with self.subTest(name):
                    self.assertEqual(done.returncode, -signal.SIGKILL if "is killed" in name else 0, done.stderr)
        # One of the checks kills itself.
        self.wait_for("an empty temporary directory", lambda: not list(temporary.iterdir()), 60)


@dataclass
class Term:
    instance: str
    started_ms: int
    fence: int
    stopped_ms: int | None = None
    last_write_ms: int | None = None  # when the last write that succeeded was begun
    was_paused: bool = False


class ThreeElections(cases.ServerCase):
    """Three instances (agent.cpp) campaign in three elections each, on three servers. Their work needs a second to stop."""

    link = leadership.ThreeInstances.link
    partition = leadership.ThreeInstances.partition
    route_servers_through_links = leadership.ThreeInstances.route_servers_through_links

    def setUp(self):
        super().setUp()
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, leadership.SETTINGS | {"maxSessionTimeout": 30000})
        self.addCleanup(self.ensemble.kill)
        self.links = []
        self.instances = {}
        self.tags = {}  # by (instance, election)
        self.terms = {election: [] for election in ELECTIONS}

    def start_instances(self, timeout_ms, servers_of):
        """Each instance leads one election at first, and is a candidate in the others."""
        for name, election in zip("abc", ELECTIONS, strict=True):
            self.instances[name] = Agent(*program("facade_agent"), servers_of(name), timeout_ms, "kazoo")
            self.addCleanup(self.instances[name].kill)
            self.tags[name, election] = self.instances[name].begin("lead", election)
        self.wait_for_leaders()
        for name, election in itertools.product("abc", ELECTIONS):
            if (name, election) not in self.tags:
                self.tags[name, election] = self.instances[name].begin("lead", election)

    def working(self):
        """The terms that have not stopped."""
        for (name, election), tag in self.tags.items():
            terms = self.terms[election]
            with contextlib.suppress(queue.Empty):
                while words := self.instances[name].next(tag, 0):
                    self.assertIn(words[0], ("started", "stopped"), words)
                    if words[0] == "started":
                        terms.append(Term(name, int(words[1]), int(words[2])))
                    else:
                        term = [term for term in terms if term.instance == name][-1]
                        term.stopped_ms, term.last_write_ms = int(words[1]), int(words[2])
        return {election: [term for term in terms if term.stopped_ms is None] for election, terms in self.terms.items()}

    def wait_for_leaders(self, other_than=None):
        self.wait_for("a leader in each election", seconds=120, happened=lambda: all(
            any(term.instance != other_than for term in terms) for terms in self.working().values()))

    def wait_for_writes(self):
        """Waits until each election's leader has written again, so it has a connection."""
        client = KazooClient(f"127.0.0.1:{self.ensemble[self.ensemble.wait_leader()].port}", timeout=30)
        client.start(60)

        def changes():
            return [stat.mzxid if (stat := client.retry(client.exists, f"{election}-state")) else 0 for election in ELECTIONS]

        try:
            before = changes()
            self.wait_for("a write of each leader", lambda: all(new > old for new, old in zip(changes(), before, strict=True)), 120)
        finally:
            client.stop()
            client.close()

    def busiest(self):
        self.wait_for("one leader in each election", lambda: all(len(terms) == 1 for terms in self.working().values()), 120)
        names = [term.instance for terms in self.working().values() for term in terms]
        return max(names, key=names.count)

    def finish(self):
        """Shuts the instances down, and checks all terms."""
        for instance in self.instances.values():
            instance.process.stdin.close()
        self.assertEqual([instance.process.wait(120) for instance in self.instances.values()], [0, 0, 0])
        self.wait_for("the end of every term", lambda: not any(self.working().values()))
        for election, terms in self.terms.items():
            for old, new in itertools.pairwise(sorted(terms, key=lambda term: term.started_ms)):
                self.assertLess(old.fence, new.fence, election)
                # A paused process cannot stop. The servers must reject what it writes when it resumes.
                self.assertLessEqual(old.last_write_ms if old.was_paused else old.stopped_ms, new.started_ms, (election, old, new))

    def test_rolling_restarts_change_no_leader(self):
        self.ensemble.start()
        self.start_instances(30000, lambda _: ",".join(f"{host}:{port}" for host, port in self.ensemble.addresses))
        for member in [*self.ensemble] * 2:
            member.terminate(60)
            self.ensemble.start()
            self.wait_for_writes()
        self.working()
        self.assertEqual([[term.stopped_ms for term in terms] for terms in self.terms.values()], [[None]] * 3, self.terms)
        self.finish()

    def test_terms_do_not_overlap_in_partitions_and_a_pause(self):
        self.route_servers_through_links()
        self.ensemble.start()
        self.start_instances(10000, lambda name: ",".join(self.link(name, member.number, member.port) for member in self.ensemble))
        for with_leading_server in (False, True):
            old = self.busiest()
            with self.partition(old, self.ensemble.wait_leader() if with_leading_server else None) as inbound:
                for link in inbound:
                    link.disconnect_callers()  # the majority notices at once, and the minority notices nothing
                self.wait_for_leaders(other_than=old)
            self.ensemble.wait_serving()
            self.wait_for_writes()

        old = self.busiest()
        paused = [term for terms in self.working().values() for term in terms if term.instance == old]
        self.instances[old].process.send_signal(signal.SIGSTOP)
        self.wait_for_leaders(other_than=old)
        self.wait_for_writes()
        resumed_ms = time.monotonic() * 1000
        self.instances[old].process.send_signal(signal.SIGCONT)
        self.wait_for("the end of the paused terms", lambda: self.working() and all(term.stopped_ms for term in paused), 60)
        for term in paused:
            term.was_paused = True
        print("ms from the end of the pause to the end of the work:", [round(term.stopped_ms - resumed_ms) for term in paused], file=sys.stderr)
        self.finish()


class TwoContenders(cases.ServerCase):
    """Their work writes 50 times a second, and throws if a write fails."""

    def setUp(self):
        super().setUp()
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, leadership.SETTINGS | {"maxSessionTimeout": 30000})
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start()
        servers = ",".join(f"{host}:{port}" for host, port in self.ensemble.addresses)
        self.agents = {name: Agent(*program("facade_agent"), servers, 30000, "kazoo") for name in "ab"}
        for agent in self.agents.values():
            self.addCleanup(agent.kill)
        self.tags = {name: agent.begin("write-often", "/election") for name, agent in self.agents.items()}
        self.terms = []

    def working(self):
        for name, agent in self.agents.items():
            with contextlib.suppress(queue.Empty):
                while words := agent.next(self.tags[name], 0):
                    self.assertIn(words[0], ("started", "stopped"), f"lead() has ended: {' '.join(words)}")
                    if words[0] == "started":
                        self.terms.append(Term(name, int(words[1]), int(words[2])))
                    else:
                        [term for term in self.terms if term.instance == name][-1].stopped_ms = int(words[1])
        return [term for term in self.terms if term.stopped_ms is None]

    def wait_for_a_writing_leader(self):
        client = KazooClient(f"127.0.0.1:{self.ensemble[self.ensemble.wait_leader()].port}", timeout=30)
        client.start(60)
        try:
            self.wait_for("the first write", lambda: client.retry(client.exists, "/election-state"), 120)
            before = client.retry(client.exists, "/election-state").version

            def has_written():
                data, stat = client.retry(client.get, "/election-state")
                return [term.fence for term in self.working()] == [int(data)] and stat.version > before + 5

            self.wait_for("one leader that writes", has_written, 120)
        finally:
            client.stop()
            client.close()

    def test_one_leads_after_every_restart_and_never_both(self):
        self.wait_for_a_writing_leader()
        for number, member in itertools.product(range(cases.options.restarts), self.ensemble):
            if number % 2:
                member.kill()
            else:
                member.terminate(60)
            self.ensemble.start()
            self.wait_for_a_writing_leader()
        for agent in self.agents.values():
            agent.process.stdin.close()
        self.assertEqual([agent.process.wait(120) for agent in self.agents.values()], [0, 0])
        self.wait_for("the end of every term", lambda: not self.working())
        print(f"{len(self.terms)} terms in {cases.options.restarts} rolling restarts", file=sys.stderr)
        for old, new in itertools.pairwise(sorted(self.terms, key=lambda term: term.fence)):
            self.assertLessEqual(old.stopped_ms, new.started_ms, (old, new))


if __name__ == "__main__":
    cases.parse(*OPTIONS)
    cases.run()
