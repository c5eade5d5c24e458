#!/usr/bin/env python3
"""Clients that come while a leader is elected, and try each server once without a pause, as some libraries do before they
give up.

  elections.py SERVER [--directory DIR] [test names]

Runs itself in namespaces, as partition.py does.
"""
import contextlib
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.jute import Writer
from harness.wire import Closed, Session
from partition import Network, enter_namespaces

COUNT = 3
ROUNDS = 9


def reconfig_body(joining=None, leaving=None):
    return Writer().text(joining).text(leaving).text(None).long(-1).bytes()


class Elections(ServerCase):
    @classmethod
    def setUpClass(cls):
        cls.network = Network(COUNT)

    def setUp(self):
        super().setUp()
        # The disconnect tells a client of a surviving server that the election has begun.
        settings = {"reconfigEnabled": "true", "standaloneEnabled": "false", "paddock.transparentFailover": "false"}
        self.ensemble = Ensemble(self.directory, [cases.options.server] * COUNT, settings, {"zookeeper.skipACL": "yes"},
                                 hosts=self.network.places(COUNT))
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start()

    def next_round(self):
        """The leader, and a client of the server that follows it in number."""
        self.ensemble.wait_serving()
        leader = self.ensemble.wait_leader()
        return leader, Session(self.ensemble[self.after(leader)].address)

    def after(self, number):
        return number % COUNT + 1

    def comes_back(self, lost, leader):
        """Once its server has hung up: whether one of them serves it, each asked once and its own one last."""
        with contextlib.suppress(Closed):
            while True:
                lost.wire.frame()
        own = self.after(leader)
        for number in (self.after(own), leader, own):
            with contextlib.suppress(Closed, OSError):
                Session(self.ensemble[number].address, lost.timeout_ms, lost.id, lost.password, lost.last_zxid)
                return True
        return False

    def assert_most(self, served):
        # An election may take longer than a client waits, on a busy machine.
        print(f"served in one round: {sum(served)} of {len(served)}", flush=True)
        self.assertGreater(sum(served), len(served) // 2)

    def test_the_leader_is_killed(self):
        served = []
        for _ in range(ROUNDS):
            leader, client = self.next_round()
            self.ensemble.kill(leader)
            served.append(self.comes_back(client, leader))
            self.ensemble.start(leader)
        self.assert_most(served)

    def test_the_leader_is_removed(self):
        served = []
        for _ in range(ROUNDS):
            leader, client = self.next_round()
            client.submit("reconfig", reconfig_body(leaving=str(leader)))
            served.append(self.comes_back(client, leader))
            _, other = self.next_round()
            host, port = self.ensemble[leader].address
            line = f"server.{leader}={self.ensemble[leader].settings[f'server.{leader}']}:participant;{host}:{port}"
            self.assertEqual(other.call("reconfig", reconfig_body(joining=line))[1], 0)
        self.assert_most(served)


if __name__ == "__main__":
    enter_namespaces()
    cases.main()
