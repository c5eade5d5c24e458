#!/usr/bin/env python3
"""Any server of an ensemble tells what the clients of all of them ask for (`top` with servers=all).

  load_of_all.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.http import ask
from harness.masters import MasterEnsemble
from harness.servers import free_port
from harness.wire import Session, create_body, path_body

ALL = "/commands/top?servers=all&by=reads"
# The servers are given a second; the rest is for a busy machine.
PATIENCE_S = 10


class LoadOfAll(ServerCase):
    def start(self, ensemble):
        self.addCleanup(ensemble.kill)
        self.ports = {}
        for member in ensemble:
            self.ports[member.number] = free_port()
            member.settings |= {"admin.enableServer": "true", "admin.serverPort": self.ports[member.number]}
        return ensemble.start()

    def read_much(self, member):
        """So many reads as its number says, of a node of its own."""
        session = Session(member.address)
        self.assertEqual(session.call("create", create_body(f"/of-{member.number}"))[1], 0)
        for _ in range(member.number):
            self.assertEqual(session.call("exists", path_body(f"/of-{member.number}"))[1], 0)

    def load_at(self, number):
        began = time.monotonic()
        answer = ask(self.ports[number], ALL).json()
        self.assertIsNone(answer["error"])
        self.assertLess(time.monotonic() - began, PATIENCE_S)
        return answer

    def test_each_server_knows_the_clients_of_all_also_of_observers_behind_followers(self):
        ensemble = MasterEnsemble(self.directory, [cases.options.server] * 5, 2)
        self.start(ensemble)
        masters = ensemble.wait_mastered()
        for member in ensemble:
            self.read_much(member)
        for member in ensemble:
            answer = self.load_at(member.number)
            self.assertEqual((answer["servers"], answer["missing"]), ([1, 2, 3, 4, 5], []))
            self.assertEqual([(row["name"], row["reads"]) for row in answer["paths"][:5]],
                             [(f"/of-{number}", number) for number in (5, 4, 3, 2, 1)])
        servers = ",".join(f"{host}:{port}" for host, port in ensemble.addresses)
        told = subprocess.run([cases.options.shell, "-s", servers, "top"], capture_output=True, text=True, timeout=60, check=True)
        self.assertIn(" on 5 servers ", told.stdout)
        victim = next(number for number in ensemble.followers() if number != masters[4])
        ensemble.kill(victim)
        asked = masters[4]
        ensemble.wait_for("an answer without the dead server", lambda: self.load_at(asked)["missing"] == [victim])

    def test_a_server_of_another_kind_is_named_as_missing(self):
        ensemble = self.start(Ensemble(self.directory, [cases.options.server, cases.options.server, "apache"]))
        ensemble.wait_leader()
        for number in (1, 2):
            self.read_much(ensemble[number])
            answer = self.load_at(number)
            self.assertIn(number, answer["servers"])
            self.assertIn(3, answer["missing"])
            self.assertEqual(sorted(answer["servers"] + answer["missing"]), [1, 2, 3])
        self.assertNotIn("unexpected quorum packet", ensemble[3].log_tail(1 << 20))

    def test_a_server_that_stands_alone_tells_of_itself(self):
        port = free_port()
        server = self.make_server({"admin.enableServer": "true", "admin.serverPort": port}).start()
        Session(server.address).call("exists", path_body("/zookeeper"))
        answer = ask(port, ALL).json()
        self.assertEqual((len(answer["servers"]), answer["missing"], answer["total"]["reads"]), (1, [], 1))
        self.assertEqual(ask(port, "/commands/top?servers=some").json()["error"], "servers must be this or all")


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
