#!/usr/bin/env python3
"""Fresh reads, by the client's wish and by the servers' setting, while leaders are killed, paused and cut off: what all clients
have heard must be linearizable.

  fresh_reads.py SERVER --clients PROGRAM [--directory DIR] [test names]         PROGRAM: build/bin/fresh_clients

With `Cut` as the test's name it runs itself in namespaces, as partition.py does, and ends with 77 where those are not allowed.
"""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.fresh_clients import IMPOSSIBLE, LINEARIZABLE, FreshClients
from partition import Network, enter_namespaces

ROUNDS = 3
CUTS = 20
BY_SERVERS = {"paddock.linearizableReads": "true"}


class FreshCase(ServerCase):
    def start(self, settings=None, hosts=None):
        """Three servers, and clients that read freshly; with `settings` of the servers it is for them to see to it."""
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, settings, hosts=hosts)
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start()
        return self.add_clients(plain=self.ensemble if settings else ())

    def add_clients(self, plain):
        clients = FreshClients(cases.options.clients, self.ensemble, plain)
        self.addCleanup(clients.kill)
        clients.wait_progress()
        return clients

    def expect(self, clients, expected):
        verdict, text = clients.judge()
        self.assertEqual(verdict, expected, text)

    def leader_and_others(self):
        leader = self.ensemble.wait_leader()
        return leader, [member.number for member in self.ensemble if member.number != leader]


class Fresh(FreshCase):
    def kill_leaders(self, clients):
        for _ in range(ROUNDS):
            leader, others = self.leader_and_others()
            self.ensemble.kill(leader)
            self.ensemble.wait_leader(others)
            clients.wait_progress()
            self.ensemble.start(leader)
            clients.wait_progress()
        self.expect(clients, LINEARIZABLE)

    def pause_leaders(self, clients):
        for _ in range(ROUNDS):
            leader, others = self.leader_and_others()
            self.ensemble[leader].pause()
            self.ensemble.wait_leader(others)
            clients.wait_progress()
            self.ensemble[leader].resume()
            clients.wait_progress()
            self.ensemble.wait_serving()
        self.expect(clients, LINEARIZABLE)

    def test_leaders_are_killed(self):
        self.kill_leaders(self.start())

    def test_leaders_are_killed_and_servers_see_to_it(self):
        self.kill_leaders(self.start(BY_SERVERS))

    def test_leaders_are_paused(self):
        self.pause_leaders(self.start())

    def test_leaders_are_paused_and_servers_see_to_it(self):
        self.pause_leaders(self.start(BY_SERVERS))


class Cut(FreshCase):
    @classmethod
    def setUpClass(cls):
        cls.network = Network(3)

    def start(self, settings=None):
        self.addCleanup(self.network.heal)
        return super().start(settings, self.network.places(3))

    def cut_leaders(self, clients):
        """From the others, in one direction or both. Clients reach everybody."""
        for deaf, mute in ((True, False), (False, True), (True, True)):
            leader, others = self.leader_and_others()
            for other in others:
                if deaf:
                    self.network.cut_one_way(other, leader)
                if mute:
                    self.network.cut_one_way(leader, other)
            self.ensemble.wait_leader(others)
            clients.wait_progress()
            self.network.heal()
            self.ensemble.wait_serving()
            clients.wait_progress()
        self.expect(clients, LINEARIZABLE)

    def test_leaders_are_cut_off(self):
        self.cut_leaders(self.start())

    def test_leaders_are_cut_off_and_servers_see_to_it(self):
        self.cut_leaders(self.start(BY_SERVERS))

    def test_usual_reads_of_a_server_that_is_cut_off_are_found_out(self):
        """Otherwise the others of these tests prove nothing."""
        self.start().kill()
        # The clients of that server stop at their first write, so one cut may show no stale read.
        for _ in range(CUTS):
            clients = self.add_clients(plain=self.ensemble)
            leader, (lonely, other) = self.leader_and_others()
            self.network.cut(lonely, leader, other)
            clients.wait_progress(1000)
            self.network.heal()
            self.ensemble.wait_serving()
            if clients.judge()[0] == IMPOSSIBLE:
                return
        self.fail(f"no stale read in {CUTS} cuts")


if __name__ == "__main__":
    cases.parse(("--clients", {"type": Path, "required": True}))
    if any(name.startswith("Cut") for name in cases.options.rest):
        enter_namespaces()
    cases.run()
