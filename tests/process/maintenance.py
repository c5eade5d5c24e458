#!/usr/bin/env python3
"""Servers that are drained, stopped and started again, one after the other, while clients of two libraries work: no request
fails and no session ends. Refusals, and an even load.

  maintenance.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import json
import logging
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.wire import Closed, Session, create_body, path_body
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

PATIENCE_S = 120
KAZOO_CLIENTS, SHELLS = 12, 4
SESSION_S = 30
# A client thinks for so long between an answer and its next question: more than a busy machine keeps the news from it
# that its connection has ended.
PAUSE_S = 0.5

DRAINED, REFUSED, WRONG_USAGE, NOT_PERMITTED = 0, 1, 2, 4


class KazooWorker:
    """Counts with a kazoo client: every set follows on the version that the last one left."""

    def __init__(self, number, servers):
        self.path = f"/kazoo-{number}"
        self.states = []
        self.count = 0
        self.problem = None
        self.stopping = threading.Event()
        self.client = KazooClient(servers, timeout=SESSION_S)
        self.client.start(SESSION_S)
        self.session = self.client.client_id[0]
        self.client.add_listener(self.states.append)
        self.client.create(self.path, b"0", ephemeral=True)
        self.thread = threading.Thread(target=self.run, daemon=True)

    def run(self):
        try:
            while not self.stopping.is_set():
                stat = self.client.set(self.path, str(self.count + 1).encode(), version=self.count)
                self.count += 1
                if stat.version != self.count:
                    raise AssertionError(f"version {stat.version} behind {self.count - 1}")
                time.sleep(PAUSE_S)
                value, _ = self.client.get(self.path)
                if int(value) != self.count:
                    raise AssertionError(f"{value} read behind {self.count}")
                time.sleep(PAUSE_S)
        except (KazooException, AssertionError, ValueError) as error:  # told by the checker, on its thread
            self.problem = repr(error)

    def check(self):
        known = self.client.client_id  # none between two connections
        if self.problem or "LOST" in self.states or (known and known[0] != self.session):
            raise AssertionError(f"{self.path} after {self.count}: {self.problem}, states {self.states}")

    def end(self):
        self.stopping.set()
        self.thread.join(PATIENCE_S)
        self.client.stop()
        self.client.close()


class ShellWorker:
    """The same with our own client: a `paddock` that reads a command from time to time, and ends with 0 if none has failed."""

    def __init__(self, number, servers, directory):
        self.path = f"/shell-{number}"
        self.count = 0
        self.problem = None
        self.stopping = threading.Event()
        self.errors = directory / f"shell-{number}.err"
        with self.errors.open("w") as errors:
            self.process = subprocess.Popen(
                [cases.options.shell, "-s", servers, "-o", "json", "--timeout", str(SESSION_S * 1000)],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True)
        self.ask(f"create -e {self.path} 0")
        self.thread = threading.Thread(target=self.run, daemon=True)

    def ask(self, command):
        self.process.stdin.write(command + "\n")
        self.process.stdin.flush()
        return json.loads(self.process.stdout.readline())

    def run(self):
        try:
            while not self.stopping.is_set():
                self.ask(f"set -s -v {self.count} {self.path} {self.count + 1}")
                self.count += 1
                time.sleep(PAUSE_S)
        except (OSError, ValueError) as error:  # told by the checker, on its thread
            self.problem = repr(error)

    def check(self):
        errors = self.errors.read_text()
        if self.problem or errors or self.process.poll() is not None:
            raise AssertionError(f"{self.path} after {self.count}: {self.problem}, {errors}")

    def end(self):
        self.stopping.set()
        self.thread.join(PATIENCE_S)
        self.process.stdin.close()
        if self.process.wait(PATIENCE_S) != 0:
            raise AssertionError(f"{self.path} after {self.count}: {self.errors.read_text()}")


class MaintenanceCase(ServerCase):
    def setUp(self):
        super().setUp()
        logging.getLogger("kazoo").setLevel(logging.CRITICAL)
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, settings={"maxClientCnxns": 0})
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start()
        self.servers = ",".join(self.address(number) for number in self.ensemble.members)
        self.workers = []

    def address(self, number):
        host, port = self.ensemble[number].address
        return f"{host}:{port}"

    def run_shell(self, *words, text=None):
        """Exit code, output and errors."""
        done = subprocess.run([cases.options.shell, "-s", self.servers, *words], input=text, capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
        return done.returncode, done.stdout, done.stderr

    def drain(self, number):
        code, out, errors = self.run_shell("drain", self.address(number))
        self.assertEqual((code, out, errors), (DRAINED, f"{self.address(number)} is drained: stop it now\n", ""),
                         self.ensemble.describe())

    def undrain(self, number):
        self.assertEqual(self.run_shell("undrain", self.address(number)), (0, f"{self.address(number)} takes clients\n", ""))

    def begin_load(self):
        self.workers = [KazooWorker(number, self.servers) for number in range(KAZOO_CLIENTS)]
        self.workers += [ShellWorker(number, self.servers, self.directory) for number in range(SHELLS)]
        for worker in self.workers:
            worker.thread.start()

    def wait_progress(self):
        """Everybody has got two more answers, and nobody an error."""
        targets = [worker.count + 2 for worker in self.workers]

        def happened():
            for worker in self.workers:
                worker.check()
            return all(worker.count >= target for worker, target in zip(self.workers, targets, strict=True))
        self.ensemble.wait_for("progress of all clients", happened)

    def end_load(self):
        for worker in self.workers:
            worker.end()


class Unnoticed(MaintenanceCase):
    def test_each_server_is_drained_stopped_and_started_the_leader_last(self):
        self.begin_load()
        first_leader = self.ensemble.wait_leader()
        for number in [*self.ensemble.followers(), first_leader]:
            self.wait_progress()
            self.drain(number)
            self.assertEqual(self.ensemble[number].mode(), "follower")
            self.wait_progress()
            self.assertEqual(self.ensemble[number].terminate(), 0)
            self.wait_progress()
            self.ensemble.start(number)
        self.assertNotEqual(self.ensemble.wait_leader(), first_leader)
        self.wait_progress()
        code, out, errors = self.run_shell("-o", "json", "balance", "--yes")
        self.assertEqual(code, 0, errors)
        counts = [server["clients"] for server in json.loads(out)["servers"]]
        self.assertEqual(sum(counts), len(self.workers))
        self.assertLessEqual(max(counts) - min(counts), 1)
        self.wait_progress()
        self.end_load()

    def test_a_drained_server_takes_clients_again_when_it_is_told_to(self):
        number = self.ensemble.followers()[0]
        self.begin_load()
        self.drain(number)
        self.wait_progress()
        with self.assertRaises(Closed):
            Session(self.ensemble[number].address)
        self.undrain(number)
        Session(self.ensemble[number].address).call("closeSession")
        self.wait_progress()
        self.end_load()


class Refused(MaintenanceCase):
    def test_a_server_that_the_others_need_is_not_drained(self):
        leader, (one, other) = self.ensemble.wait_leader(), self.ensemble.followers()
        self.ensemble.kill(other)
        for number in (leader, one):
            code, out, errors = self.run_shell("drain", self.address(number))
            self.assertEqual((code, out), (REFUSED, ""))
            self.assertIn(f"server {other} is missing", errors)
            Session(self.ensemble[number].address).call("closeSession")
        self.ensemble.start(other)
        self.drain(one)
        code, _, errors = self.run_shell("drain", self.address(other))
        self.assertEqual(code, REFUSED)
        self.assertIn(f"server {one} is missing or drained", errors)

    def test_only_who_has_all_rights_on_the_root_drains_a_server(self):
        address = self.address(1)
        session = Session(self.ensemble[1].address)
        session.call("create", create_body("/a"))
        session.call("closeSession")
        self.assertEqual(self.run_shell("setAcl", "/", "world:anyone:r")[0], 0)
        self.assertEqual(self.run_shell("drain", address)[0], NOT_PERMITTED)
        self.assertEqual(self.run_shell("undrain", address)[0], NOT_PERMITTED)

    def test_balance_asks_before_it_moves_anybody(self):
        sessions = [Session(self.ensemble[1].address, 30000) for _ in range(4)]
        code, out, errors = self.run_shell("balance")
        self.assertEqual((code, out), (REFUSED, ""))
        self.assertIn(f"{self.address(1)}: 4 clients -> 2", errors)
        self.assertIn("Nothing was changed", errors)
        self.assertEqual([session.call("exists", path_body("/"))[1] for session in sessions], [0] * 4)


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
