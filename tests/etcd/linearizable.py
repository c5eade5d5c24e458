#!/usr/bin/env python3
"""Checks that the histories of Go clients on three servers are linearizable, and that watchers miss nothing, under faults.

  linearizable.py SERVER [--seed N] [--rounds N] [--directory DIR] Killed|Partitioned      SERVER is a paddockd, or `etcd`

Partitioned runs in network namespaces, and is skipped where they are not allowed. driver/history_check.go has the rules.
"""
import json
import random
import subprocess
import sys
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / part) for part in (".", "process")]
from harness import cases
from harness.ensemble import DEFAULT_STALL_DETECTOR
from harness.etcd import driver, end_process, start_cluster
from partition import Network, enter_namespaces

WRITES_PER_STEP = 30  # through each server that can write


class History(cases.ServerCase):
    def begin(self, *flags, hosts=None):
        self.random = random.Random(cases.options.seed)
        self.cluster = start_cluster(self, cases.options.server, settings=DEFAULT_STALL_DETECTOR, hosts=hosts)
        command = [cases.options.driver, "history", "--endpoints", self.cluster.endpoints(), f"--seed={cases.options.seed}", *flags]
        self.clients = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                        text=True, bufsize=1)
        self.addCleanup(end_process, self.clients)
        self.wait_writes(1, 2, 3)

    def acknowledged(self):
        self.clients.stdin.write("\n")
        line = self.clients.stdout.readline()
        assert line, f"the clients have exited:\n{self.clients.stderr.read()}"
        return dict(enumerate(json.loads(line)["acknowledged"], 1))

    def wait_writes(self, *numbers):
        before = self.acknowledged()

        def progressed():
            now = self.acknowledged()
            return all(now[number] >= before[number] + WRITES_PER_STEP for number in numbers)
        self.cluster.wait_for(f"writes through the servers {numbers}", progressed, 120)

    def verdict(self):
        """Returns what the check found wrong, or an empty text."""
        summary, problem = self.clients.communicate(timeout=300)
        print(summary, end="")
        self.assertEqual(self.clients.returncode != 0, bool(problem), problem)
        return problem


class Killed(History):
    def test_kills_of_the_leader_a_follower_and_all(self):
        self.begin()
        for _ in range(cases.options.rounds):
            for victims in self.random.sample(["leader", "leader", "follower", "all"], 4):
                leader = self.cluster.wait_leader()
                killed = {"leader": [leader], "follower": [self.random.choice(self.cluster.others(leader))], "all": [1, 2, 3]}[victims]
                self.cluster.kill(*killed)
                self.wait_writes(*{1, 2, 3}.difference(killed))
                self.cluster.start()
                self.wait_writes(1, 2, 3)
        self.assertEqual(self.verdict(), "")


class Partitioned(History):
    @classmethod
    def setUpClass(cls):
        cls.network = Network(3)

    def begin(self, *flags):
        self.addCleanup(self.network.heal)
        super().begin(*flags, hosts=self.network.places(3))

    def isolate(self, number, cut):
        others = self.cluster.others(number)
        cut(number, *others)
        self.cluster.wait_leader(others)
        self.wait_writes(*others)
        self.network.heal()
        self.wait_writes(1, 2, 3)

    def test_a_server_is_cut_off_while_its_clients_still_reach_it(self):
        self.begin()
        for _ in range(cases.options.rounds):
            self.isolate(self.cluster.wait_leader(), self.network.cut)
            self.isolate(self.random.choice(self.cluster.others(self.cluster.wait_leader())), self.network.cut)
            self.isolate(self.cluster.wait_leader(), self.network.cut_one_way)
        self.assertEqual(self.verdict(), "")

    def test_the_check_detects_the_stale_results_of_serializable_reads(self):
        self.begin("--serializable")
        self.isolate(self.cluster.others(self.cluster.wait_leader())[0], self.network.cut)
        self.assertIn("not linearizable", self.verdict())


if __name__ == "__main__":
    cases.parse(("--seed", {"type": int, "default": 1}), ("--rounds", {"type": int, "default": 2}), ("--driver", {}))
    if not cases.options.driver:
        cases.options.driver = driver()  # outside the namespaces, where modules can be downloaded
        sys.argv.append(f"--driver={cases.options.driver}")
    if not any(name.startswith("Killed") for name in cases.options.rest):
        enter_namespaces()
    cases.run()
