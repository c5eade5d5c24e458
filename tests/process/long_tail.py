#!/usr/bin/env python3
"""Servers whose checkpoint is far behind their log: long_tail.py SERVER --shim SLOW_SYNC_SHIM [test names]."""
import random
import re
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.servers import preload_environment
from harness.wire import Session, create_body, path_body, set_body

NOISE = random.Random(1).randbytes(200_000)
NODES = 60


def value(number):
    return NOISE[number:number + 100_000]


class LongTail(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.hung = self.directory / "hung"  # while it exists, no table is synced, so the tail does not depend on timing
        self.environment = {**preload_environment(cases.options.shim), "PADDOCK_SLOW_FILE": str(self.hung),
                            "PADDOCK_SLOW_PATH": ".ldb"}

    def session(self, server):
        session = Session(server.address, 40_000)
        self.addCleanup(session.close)
        return session

    def write(self, server, count):
        session = self.session(server)
        for number in range(count):
            path = f"/n{number % NODES}"
            request = ("create", create_body(path, value(number))) if number < NODES else ("setData", set_body(path, value(number)))
            self.assertEqual(session.call(*request)[1], 0)

    def assert_holds(self, server, count):
        session = self.session(server)
        for number in range(count - NODES, count):
            _, error, reader = session.call("getData", path_body(f"/n{number % NODES}"))
            self.assertEqual((error, reader.buffer() == value(number)), (0, True), number)

    def assert_replayed(self, server, count):
        self.assertGreaterEqual(int(re.findall(r"event=recovered .*replayed=(\d+)", server.log_path.read_text())[-1]), count)
        self.assert_holds(server, count)
        self.assertNotIn("event=history_gap", server.log_path.read_text())

    def test_a_killed_server_and_its_live_copy_replay_in_pieces(self):
        count = 1500
        data, copy = self.directory / "server" / "data", self.directory / "copy"
        self.addCleanup(shutil.rmtree, data)  # cleanups run in reverse order, so the server has exited by then
        server = self.make_server(environment=self.environment).start()
        self.hung.touch()
        self.write(server, count)
        shutil.copytree(data, copy, ignore=shutil.ignore_patterns("spare.log"))
        server.kill()
        self.hung.unlink()
        server.start()
        self.assert_replayed(server, count)
        lines = Path(f"/proc/{server.pid}/status").read_text().splitlines()
        kib = {line.split(":")[0]: int(line.split()[1]) for line in lines if line.startswith(("VmHWM", "RssFile"))}
        self.assertLess((kib["VmHWM"] - kib["RssFile"]) << 10, count * len(value(0)) * 2 // 3)

        server.kill()
        shutil.rmtree(data)
        copy.rename(data)
        server.start().wait_logged("event=live_copy ")
        self.assert_replayed(server, count)

    def test_an_ensemble_changes_its_leader_and_restarts(self):
        count = 300
        ensemble = Ensemble(self.directory, [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            member.environment.update(self.environment)
        ensemble.start()
        leader, followers = ensemble.wait_leader(), ensemble.followers()
        self.hung.touch()
        self.write(ensemble[leader], count)
        ensemble.wait_equal()
        ensemble.kill(leader)
        self.assert_holds(ensemble[ensemble.wait_leader(followers)], count)
        ensemble.kill()
        self.hung.unlink()
        ensemble.start()
        for member in ensemble:
            self.assert_replayed(member, count)
        ensemble.wait_equal()

    def test_a_learner_gets_a_snapshot_without_a_long_tail(self):
        count = 250
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"initLimit": 1000})
        self.addCleanup(ensemble.kill)
        ensemble.start()
        leader, learner = ensemble[ensemble.wait_leader()], ensemble.followers()[0]
        ensemble.kill(learner)
        ensemble[learner].wipe()
        self.write(leader, count)
        written = int(leader.srvr("Zxid"), 16)
        ensemble.start(learner)
        self.assert_holds(ensemble[learner], count)
        base = (Path(ensemble[learner].settings["dataDir"]) / "paddock/BASE").read_text()
        self.assertGreaterEqual(int(re.search(r"zxid (\w+)", base)[1], 16), written)


if __name__ == "__main__":
    cases.main()
