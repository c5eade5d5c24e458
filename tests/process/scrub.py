#!/usr/bin/env python3
"""Corruption of the files of running servers, the scrub, and what operators see of both (docs/troubleshooting.md#data-corruption).

  scrub.py SERVER --shell PADDOCK [--seed N] [test names]
"""
import json
import os
import random
import shutil
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.jute import Writer
from harness.servers import Server, free_port
from harness.tree import read_tree
from harness.wire import Session, create_body, set_body

DEFINES = {"zookeeper.preAllocSize": "1024", "paddock.scrub.bytesPerSecond": str(1 << 30)}
# Each kind of file, and the offsets that its checksums cover for certain.
KINDS = {
    "table": ("checkpoint*/*.ldb", range(60)),
    "manifest": ("checkpoint*/MANIFEST-*", range(40)),
    "current": ("checkpoint*/CURRENT", range(16)),
    "old segment": ("wal*/*.log", range(512, 590)),
    "newest segment": ("wal*/*.log", range(80)),
    "end record": ("wal*/END.log.new", range(100, 4000)),
    "epochs": ("epochs", range(40)),
    "format": ("FORMAT", range(16)),
    "identity": ("HISTORY", range(24)),
    "base": ("BASE", range(60)),
    "id": ("ID", range(20)),
    "change history": ("history/*.past", range(60)),
}
ONLY_IN_ENSEMBLES = ("identity", "base", "id")
# A normal write replaces these, possibly before a scrub reads them.
SHORT_LIVED = ("manifest", "old segment", "end record")


def name_of(server):
    return f"127.0.0.1:{server.port}"


def files_of(server):
    return Path(server.settings["dataDir"]) / "paddock"


def paddock(*words):
    return subprocess.run([cases.options.shell, *map(str, words)], capture_output=True, text=True, timeout=300, check=False)


def flip(path, offset, bit=0):
    with path.open("r+b") as file:
        byte = os.pread(file.fileno(), 1, offset)[0]
        os.pwrite(file.fileno(), bytes([byte ^ 1 << bit]), offset)


def largest_table(server):
    return max(files_of(server).glob("checkpoint*/*.ldb"), key=lambda path: path.stat().st_size)


class ScrubCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.random = random.Random(f"{cases.options.seed} {self.id()}")
        self.written = {}

    def admin_port(self):
        return {"admin.enableServer": "true", "admin.serverPort": free_port(), "admin.rateLimiterIntervalInMS": 0}

    def start_one(self, defines=None):
        return self.make_server(self.admin_port(), DEFINES | (defines or {})).start()

    def start_three(self):
        # The leader must stay the same on a slow machine.
        settings = {"tickTime": 2000, "initLimit": 30, "syncLimit": 30, "paddock.leaderStallMs": 0}
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, settings, DEFINES)
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            member.settings |= self.admin_port()
        return ensemble.start()

    def run_shell(self, *words):
        done = paddock(*words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def write(self, server, count, size=100_000):
        session = Session(server.address)
        for _ in range(count):
            path, data = f"/n{len(self.written)}", self.random.randbytes(size)
            self.assertEqual(session.call("create", create_body(path, data))[1], 0)
            self.written[path] = data
        session.call("closeSession")
        session.close()

    def expect_all_data(self, server):
        tree = read_tree(server.address)
        self.assertEqual([path for path, data in self.written.items() if tree.get(path, (None,))[0] != data], [])

    def scrub(self, server, *flags):
        return json.loads(self.run_shell("-o", "json", "scrub", *flags, name_of(server)))

    def url(self, server, path=""):
        server.wait_listening(("127.0.0.1", server.settings["admin.serverPort"]))
        return f"http://127.0.0.1:{server.settings['admin.serverPort']}{path}"

    def metric(self, server, name):
        with urllib.request.urlopen(self.url(server, "/metrics"), timeout=60) as response:
            return next(float(line.split()[1]) for line in response.read().decode().splitlines() if line.startswith(name + " "))

    def back_up(self, server):
        """This also brings the checkpoint up to date."""
        self.run_shell("backup", "--admin", self.url(server), self.directory / "backups")

    def expect_complete_backup(self, server):
        self.back_up(server)
        directory = self.directory / "restored"
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        self.run_shell("restore", "--from", self.directory / "backups", "--data-dir", directory / "data")
        restored = Server(cases.options.server, directory, free_port(), defines=DEFINES)
        self.addCleanup(restored.kill)
        self.expect_all_data(restored.start())
        restored.kill()

    def replace_disk(self, ensemble, number):
        ensemble.kill(number)
        shutil.rmtree(files_of(ensemble[number]))
        ensemble.start(number)

    def damage(self, server, kind):
        pattern, offsets = KINDS[kind]
        paths = sorted(files_of(server).glob(pattern))
        if kind in ("table", "change history"):
            path = max(paths, key=lambda each: each.stat().st_size)
        elif kind == "old segment":
            path = paths[-2]
        else:
            path = paths[-1 if kind == "newest segment" else 0]
        how = self.random.choice(("flip", "flip", "truncate", "delete"))
        print(f"seed {cases.options.seed}: {how} {path}", flush=True)
        if how == "flip":
            flip(path, self.random.choice(offsets), self.random.randrange(8))
        elif how == "truncate":
            os.truncate(path, self.random.choice(offsets))
        else:
            path.unlink()


class EveryFile(ScrubCase):
    def fill_history(self, server):
        """Each append rewrites the last page of the file, which would undo the damage if that were its first page."""
        session = Session(server.address)
        self.written["/n0"] = self.random.randbytes(100_000)
        self.assertEqual(session.call("setData", set_body("/n0", self.written["/n0"]))[1], 0)
        session.call("closeSession")
        session.close()
        self.wait_for("the change history", lambda: any(path.stat().st_size > 100_000 for path in files_of(server).glob("history/*.past")), 60)

    def damage_each_kind(self, server, kinds):
        """First one at a time, with a scrub after each. Then all at once."""
        self.fill_history(server)
        for kind in self.random.sample(kinds, len(kinds)):
            self.write(server, 12 if kind == "old segment" else 1)
            before = self.scrub(server)["repairs"]
            self.damage(server, kind)
            after = self.scrub(server)["repairs"]
            self.assertIn(after - before, (0, 1) if kind in SHORT_LIVED else (1,), kind)
        self.write(server, 1)
        self.back_up(server)
        self.write(server, 12)
        for kind in kinds:
            self.damage(server, kind)

    def check_member(self, role):
        ensemble = self.start_three()
        # A server that has received a snapshot has all kinds of files.
        for _ in range(3):
            self.write(ensemble[ensemble.wait_leader()], 12)
            for member in ensemble:
                self.back_up(member)
        for member in ensemble:
            member.terminate()
            ensemble.start(member.number)
        for member in ensemble:
            self.replace_disk(ensemble, member.number)
            ensemble.wait_serving()
        victim = ensemble[ensemble.wait_leader() if role == "leader" else ensemble.followers()[0]]
        self.back_up(victim)
        self.damage_each_kind(victim, list(KINDS))
        scrubs = victim.log_path.read_text().count("event=scrub_completed")
        self.expect_complete_backup(victim)
        self.replace_disk(ensemble, next(number for number in ensemble.followers() if number != victim.number))
        self.wait_for("the scrub after the repair", lambda: victim.log_path.read_text().count("event=scrub_completed") > scrubs, 120)
        self.assertEqual(victim.mode(), role)
        ensemble.kill()
        ensemble.start()
        ensemble.wait_equal()
        self.expect_all_data(victim)
        self.assertEqual(list(files_of(victim).glob("damaged-*")), [])

    def test_a_leader_loses_nothing(self):
        self.check_member("leader")

    def test_a_follower_loses_nothing(self):
        self.check_member("follower")

    def test_a_standalone_server_loses_nothing(self):
        server = self.start_one()
        self.write(server, 12)
        self.back_up(server)
        self.damage_each_kind(server, [kind for kind in KINDS if kind not in ONLY_IN_ENSEMBLES])
        self.expect_complete_backup(server)
        self.wait_for("the scrub after the repair", lambda: self.scrub(server, "--status")["result"] == "idle", 120)
        server.kill()
        self.expect_all_data(server.start())


class Readers(ScrubCase):
    def test_an_idle_new_leader_repairs_its_checkpoint_for_a_new_server(self):
        ensemble = self.start_three()
        for _ in range(3):
            self.write(ensemble[1], 12)
            for member in ensemble:
                self.back_up(member)
        ensemble.stop()
        leader = ensemble[ensemble.start().wait_leader()]
        flip(largest_table(leader), 1000)
        new = ensemble.followers()[0]
        self.replace_disk(ensemble, new)
        leader.wait_logged("event=storage_repaired part=checkpoint")
        self.expect_all_data(ensemble[new])

    def test_a_follower_catches_up_despite_a_corrupt_log_of_the_leader(self):
        ensemble = self.start_three()
        self.write(ensemble[1], 1)
        ensemble.wait_equal()
        behind = ensemble.followers()[0]
        ensemble.kill(behind)
        others = [member for member in ensemble if member.number != behind]
        self.write(others[0], 15)
        # After a clean restart, these transactions are only on disk.
        for member in others:
            member.terminate()
        leader = ensemble[ensemble.start(*(member.number for member in others)).wait_leader()]
        for path in files_of(leader).glob("wal*/*.log"):
            if (offset := path.read_bytes().find(self.written["/n3"])) >= 0:
                flip(path, offset)
        ensemble.start(behind)
        leader.wait_logged("event=storage_repaired part=log")
        self.expect_all_data(ensemble[behind])

    def test_a_repair_at_startup_is_reported_after_further_restarts(self):
        ensemble = self.start_three()
        victim = ensemble[ensemble.followers()[0]]
        victim.kill()
        flip(largest_table(victim), 10)
        ensemble.start(victim.number)
        victim.terminate()
        ensemble.start(victim.number)
        self.assertEqual(self.scrub(victim, "--status")["last_repaired"], "startup")
        self.assertEqual(self.metric(victim, "paddock_storage_repairs_total"), 1)


class Operator(ScrubCase):
    def start_with_data(self, defines=None):
        server = self.start_one(defines)
        self.write(server, 3)
        self.back_up(server)
        return server

    def test_health_and_metrics_show_the_scrub_and_the_repair(self):
        server = self.start_with_data()
        self.assertEqual(self.metric(server, "paddock_last_scrub_timestamp_seconds"), 0)
        self.assertEqual(self.scrub(server)["result"], "intact")
        flip(largest_table(server), 1000)
        self.assertEqual(self.scrub(server)["result"], "repaired")
        health = paddock("-s", name_of(server), "-o", "json", "health")
        self.assertEqual(health.returncode, 1)
        self.assertIn("storage_repaired", [finding["what"] for finding in json.loads(health.stdout)["findings"]])
        self.assertIsNotNone(json.loads(health.stdout)["scrub_age_ms"])
        self.assertGreater(self.metric(server, "paddock_last_scrub_timestamp_seconds"), 0)
        self.assertEqual(self.metric(server, "paddock_storage_corrupt"), 0)

    def test_a_scheduled_scrub_needs_no_operator(self):
        server = self.start_with_data({"paddock.scrub.intervalSeconds": "1"})
        flip(largest_table(server), 1000)
        server.wait_logged("event=storage_repaired part=checkpoint", 60)

    def test_a_standalone_server_repairs_its_files_before_it_stops(self):
        server = self.start_with_data()
        for kind in ("table", "newest segment", "epochs"):
            self.damage(server, kind)
        server.terminate()
        self.expect_all_data(server.start())

    def test_starting_a_scrub_needs_all_permissions_on_the_root(self):
        server = self.start_one()
        request = urllib.request.Request(self.url(server, "/commands/scrub"), b"", {"Authorization": "ip"})
        with urllib.request.urlopen(request, timeout=60) as response:
            self.assertEqual(json.load(response)["number"], 1)
        self.run_shell("-s", name_of(server), "setAcl", "/", "world:anyone:r")
        self.assertNotEqual(paddock("scrub", name_of(server)).returncode, 0)
        with self.assertRaisesRegex(urllib.error.HTTPError, "403"):
            urllib.request.urlopen(request, timeout=60)

    def test_log_verify_finds_a_corrupt_checkpoint(self):
        server = self.start_with_data()
        server.terminate()
        data = files_of(server).parent
        self.assertIn("checkpoint", json.loads(self.run_shell("-o", "json", "log", "verify", data)))
        flip(largest_table(server), 150_000)
        for places in ((data,), (files_of(server) / "wal", data)):
            done = paddock("log", "verify", *places)
            self.assertEqual(done.returncode, 1)
            self.assertIn(largest_table(server).name, done.stdout)
            self.assertIn("damaged:", done.stdout)

    def test_an_idle_server_gives_back_the_space_of_deleted_data(self):
        server = self.start_one()
        self.write(server, 24, 500_000)
        self.back_up(server)
        session = Session(server.address)
        self.addCleanup(session.close)
        for path in self.written:
            self.assertEqual(session.call("delete", Writer().text(path).int(-1).bytes())[1], 0)
        self.wait_for("the checkpoint shrinks", lambda: self.metric(server, "paddock_data_bytes") < 4 << 20, 60)
        self.assertLess(self.metric(server, "paddock_log_bytes"), 3 << 20)


if __name__ == "__main__":
    cases.parse(("--shell", {"required": True}), ("--seed", {"type": int, "default": 1}))
    cases.run()
