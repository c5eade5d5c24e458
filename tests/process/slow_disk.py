#!/usr/bin/env python3
"""Backups, joining servers and health on slow disks.

  slow_disk.py SERVER --shell PADDOCK --shim SLOW_SYNC_SHIM [--commit EARLIER] [test names]
"""
import http.server
import json
import os
import signal
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import APACHE, Ensemble
from harness.etcd import fetch
from harness.keys import Keys
from harness.servers import free_port, preload_environment
from harness.volume import Volume
from harness.wire import Session, create_body, path_body, set_body

VALUE_BYTES = 100_000


def admin_settings():
    return {"admin.enableServer": "true", "admin.serverPort": free_port(), "admin.rateLimiterIntervalInMS": 0}


def admin_of(server):
    return f"127.0.0.1:{server.settings['admin.serverPort']}"


def get(server, path):
    headers = {"Authorization": "ip"} if path.startswith("/commands") else {}
    with urllib.request.urlopen(urllib.request.Request(f"http://{admin_of(server)}{path}", headers=headers), timeout=120) as response:
        return response.read()


class SlowDiskCase(cases.ServerCase):
    def start_shell(self, *words):
        process = subprocess.Popen([cases.options.shell, *map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(process.kill)
        return process

    def finish(self, process):
        output = process.communicate(timeout=400)[0]
        return process.returncode, output

    def shell(self, *words):
        return self.finish(self.start_shell(*words))

    def health(self, server):
        return self.shell("-s", f"127.0.0.1:{server.port}", "health", "--verbose")

    def findings(self, server):
        rows = self.shell("-s", f"127.0.0.1:{server.port}", "-o", "json", "health")[1].splitlines()
        return [finding["what"] for row in rows if row.startswith("{") for finding in json.loads(row)["findings"]]

    def volume(self, name):
        volume = Volume(self.directory / name)
        self.addCleanup(volume.close)
        return volume

    def fill_checkpoint(self, server, megabytes, parent=""):
        """A backup brings the checkpoint up to date, however seldom the server cuts a delta by itself."""
        session = Session(server.address)
        paths = [f"{parent}/n{number}" for number in range(megabytes * 1_000_000 // VALUE_BYTES)]
        for path in paths:
            self.assertEqual(session.call("create", create_body(path, os.urandom(VALUE_BYTES)))[1], 0)
        session.call("closeSession")  # its expiry would be a write in the middle of the case
        get(server, "/commands/snapshot?streaming=false")
        tables = Path(server.settings["dataDir"]).glob("paddock/checkpoint*/*.ldb")
        self.assertGreaterEqual(sum(table.stat().st_size for table in tables), megabytes * 1_000_000)
        return paths

    def keep_cold(self, volume, interval_s=1):
        """As in a container whose memory is too small for the page cache."""
        done = threading.Event()

        def drop():
            while not done.wait(interval_s):
                volume.drop_cache(syncs=False)
        volume.drop_cache()
        thread = threading.Thread(target=drop)
        thread.start()
        self.addCleanup(lambda: (done.set(), volume.limit(), thread.join()))


class Reports(SlowDiskCase):
    """These need no volume."""

    def test_health_names_a_log_disk_whose_syncs_are_slow_until_they_are_fast_again(self):
        switch = self.directory / "blocks"
        environment = {**preload_environment(cases.options.shim), "PADDOCK_SLOW_FILE": str(switch), "PADDOCK_SLOW_PATH": "/wal"}
        server = self.make_server(admin_settings() | {"dataLogDir": self.directory / "log"}, environment=environment).start()
        session = Session(server.address, 60_000)

        def write_slowly(seconds):
            switch.touch()
            session.submit("setData", set_body("/", b"x"))
            time.sleep(seconds)  # the duration of the sync
            switch.unlink()
            self.assertEqual(session.reply()[2], 0)

        def write_slowly_and_ask():
            write_slowly(2)
            return "slow_disk" in self.findings(server)

        self.assertFalse(write_slowly_and_ask())
        self.wait_for("the finding", write_slowly_and_ask, 120)
        write_slowly(2)
        metrics, picture = get(server, "/metrics").decode(), json.loads(get(server, "/console/picture"))
        code, output = self.health(server)
        self.assertEqual(code, 1, output)
        self.assertRegex(output, r"has a slow disk: writes wait [\d.]+ s for a sync in its dataLogDir")
        self.assertIn('paddock_health_finding{finding="slow_disk",severity="warning"', metrics)
        self.assertIn("slow_disk", [reason["what"] for reason in picture["reasons"]])
        self.wait_for("the end of the finding", lambda: time.sleep(1) or "slow_disk" not in self.findings(server), 120)

    def test_the_shell_calls_only_a_disabled_backup_disabled(self):
        class Busy(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(503)
                self.send_header("Content-Type", "text/plain;charset=utf-8")
                self.end_headers()
                self.wfile.write(b"the server is too busy to answer\n")

        with http.server.HTTPServer(("127.0.0.1", free_port()), Busy) as busy:
            threading.Thread(target=busy.serve_forever, daemon=True).start()
            code, output = self.shell("backup", self.directory / "backups", "--admin", f"127.0.0.1:{busy.server_port}")
            busy.shutdown()
        self.assertEqual(code, 1, output)
        self.assertIn("status 503: the server is too busy to answer", output)

        server = self.make_server(admin_settings() | {"admin.snapshot.enabled": "false"}).start()
        server.wait_listening(("127.0.0.1", server.settings["admin.serverPort"]))
        self.assertIn("disabled in zoo.cfg", self.shell("backup", self.directory / "backups", "--admin", admin_of(server))[1])


class Backups(SlowDiskCase):
    def start(self, megabytes, settings=None):
        self.disk = self.volume("disk")
        self.server = self.make_server(admin_settings() | {"dataDir": self.disk.path / "data"} | (settings or {})).start()
        self.addCleanup(self.disk.limit)
        self.server.wait_listening(("127.0.0.1", self.server.settings["admin.serverPort"]))
        return self.fill_checkpoint(self.server, megabytes)

    def start_backup(self, name="backups"):
        return self.start_shell("backup", self.directory / name, "--admin", admin_of(self.server))

    def await_reads(self):
        before = self.disk.traffic()
        self.wait_for("reads", lambda: (self.disk.traffic() - before).read_bytes > 1_000_000)

    def test_a_backup_outlasts_the_timeouts_of_the_port_and_the_shell_and_another_waits_for_it(self):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server", hosts="IP:127.0.0.1")
        self.start(20, {"admin.portUnification": "true", **keys.quorum_settings("server")})
        self.disk.drop_cache()
        self.disk.limit(mb_per_s=0.3)
        began = time.monotonic()
        first = self.start_shell("--ca", keys.ca, "backup", self.directory / "first", "--admin", f"https://{admin_of(self.server)}")
        self.await_reads()
        second = self.start_backup()
        code, output = self.finish(first)
        self.assertEqual(code, 0, output)
        self.assertGreater(time.monotonic() - began, 60)
        code, output = self.finish(second)
        self.assertEqual(code, 0, output)
        self.assertIn("waiting, because another snapshot is in progress", output)

    def test_a_backup_skips_obsolete_entries_for_longer_than_the_port_waits_for_a_piece(self):
        self.start(2)
        session = Session(self.server.address)
        session.call("create", create_body("/z"))
        for path in self.fill_checkpoint(self.server, 12, "/z"):  # too little for a merge
            self.assertEqual(session.call("delete", path_body(path)[:-1] + b"\xff" * 4)[1], 0)
        get(self.server, "/commands/snapshot?streaming=false")
        self.keep_cold(self.disk, 15)
        self.disk.limit(mb_per_s=0.3)
        before = self.disk.traffic()
        code, output = self.finish(self.start_backup())
        self.assertEqual(code, 0, output)
        self.assertGreater((self.disk.traffic() - before).read_bytes, 24_000_000)

    def test_a_backup_from_a_disk_that_hangs_fails_with_that_reason_and_the_next_one_works(self):
        self.start(10)
        self.disk.drop_cache()
        self.disk.limit(mb_per_s=0.5)
        backup = self.start_backup()
        self.await_reads()
        self.disk.limit(latency_ms=40_000)
        code, output = self.finish(backup)
        self.disk.limit()
        self.assertEqual(code, 1, output)
        self.assertIn("The disk of dataDir has made no progress for 30 s", output)
        code, output = self.finish(self.start_backup())
        self.assertEqual(code, 0, output)

    def test_the_shell_stops_waiting_at_an_interrupt_and_for_a_frozen_server(self):
        self.start(10)
        self.disk.drop_cache()
        self.disk.limit(mb_per_s=0.3)
        backup = self.start_backup()
        self.await_reads()
        self.server.pause()
        other = self.start_backup("other")
        backup.send_signal(signal.SIGINT)
        self.assertEqual(self.finish(backup)[0], 130)
        self.assertIsNone(other.poll())
        code, output = self.finish(other)
        self.assertEqual(code, 3, output)
        self.assertIn("timed out", output)


class JoiningCase(SlowDiskCase):
    def start_two(self, learner_program, leader_program=None, has_tls=False):
        """Server 1 has yet to join, and initLimit is 4 s."""
        self.disks = {number: self.volume(f"disk{number}") for number in (1, 2, 3)}
        self.ensemble = Ensemble(self.directory, [learner_program] + [leader_program or cases.options.server] * 2, {"initLimit": 20})
        self.addCleanup(self.ensemble.kill)
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server", hosts="IP:127.0.0.1")
        for member in self.ensemble:
            self.addCleanup(self.disks[member.number].limit)
            member.settings |= {"dataDir": self.disks[member.number].path / "data", **({} if member.is_apache else admin_settings())}
            if has_tls:
                member.settings |= {"sslQuorum": "true", **keys.quorum_settings("server")}
        self.ensemble.initialize(2, 3).start(2, 3)
        self.learner, self.leader = self.ensemble[1], self.ensemble[self.ensemble.wait_leader(among=(2, 3))]
        self.fill_checkpoint(self.leader, 12)

    def join(self):
        """Returns the number of snapshots that the leader has begun."""
        before = int(self.leader.metrics()["snap_count"])
        self.ensemble.start(1)
        attempts = int(self.leader.metrics()["snap_count"]) - before
        for disk in self.disks.values():
            disk.limit()
        self.ensemble.wait_equal()
        return attempts

    def join_slow_leader(self, learner_program, **more):
        self.start_two(learner_program, **more)
        disk = self.disks[self.leader.number]
        self.keep_cold(disk)
        disk.limit(mb_per_s=1, iops=100)
        before = disk.traffic()
        attempts = self.join()
        self.assertGreater((disk.traffic() - before).read_bytes, 20_000_000)
        return attempts

    def join_with_slow_disk(self, **more):
        self.start_two(cases.options.server, **more)
        self.disks[1].limit(mb_per_s=2, iops=200)
        return self.join()


class Joining(JoiningCase):
    def test_a_server_joins_a_leader_with_a_slow_disk_at_the_first_attempt(self):
        self.assertEqual(self.join_slow_leader(cases.options.server, has_tls=True), 1)

    def test_apache_joins_a_leader_with_a_slow_disk_at_a_later_attempt(self):
        self.assertGreater(self.join_slow_leader(APACHE), 1)

    def test_a_server_with_a_slow_disk_joins_at_the_first_attempt(self):
        self.assertEqual(self.join_with_slow_disk(), 1)


class PreviousRelease(JoiningCase):
    def setUp(self):
        super().setUp()
        self.old = fetch("paddock", cases.options.commit) / "paddockd"

    def test_it_joins_a_leader_with_a_slow_disk(self):
        self.assertEqual(self.join_slow_leader(self.old), 1)

    def test_it_leads_a_server_with_a_slow_disk(self):
        self.assertEqual(self.join_with_slow_disk(leader_program=self.old), 1)


class Backlog(SlowDiskCase):
    def test_health_names_a_data_disk_that_cannot_keep_up(self):
        disk = self.volume("disk")
        server = self.make_server({"dataDir": disk.path / "data", "dataLogDir": self.directory / "log", "paddock.maxMemoryMiB": 256}).start()
        self.addCleanup(disk.limit)
        done = threading.Event()

        def write():
            session = Session(server.address, 40_000, socket_timeout=300)
            for number in range(200):
                session.call("create", create_body(f"/n{number}"))
            while not done.is_set():
                session.call("setData", set_body(f"/n{session.xid % 200}", os.urandom(VALUE_BYTES)))

        disk.limit(mb_per_s=1, iops=100)
        writer = threading.Thread(target=write, daemon=True)
        writer.start()
        self.addCleanup(done.set)
        self.wait_for("the finding", lambda: time.sleep(1) or "slow_disk" in self.findings(server), 120)
        self.assertIn("writes are delayed until its dataDir has caught up", self.health(server)[1])
        disk.limit()
        done.set()
        writer.join()
        self.wait_for("the end of the finding", lambda: time.sleep(1) or "slow_disk" not in self.findings(server), 120)

    def test_the_historys_lag_and_gap_are_information_and_it_can_be_turned_off(self):
        disk = self.volume("disk")
        server = self.make_server({"dataDir": disk.path / "data", "dataLogDir": self.directory / "log",
                                   "paddock.history.maxBytes": 64 << 20}).start()
        self.addCleanup(disk.limit)
        session = Session(server.address, 40_000, socket_timeout=300)
        session.call("create", create_body("/n"))
        disk.limit(mb_per_s=1, iops=100)
        seen = set()

        def write_and_ask():
            for _ in range(50):
                session.call("setData", set_body("/n", os.urandom(VALUE_BYTES)))
            time.sleep(0.5)  # at most 10 MB/s, so that the lag is seconds before the queue is full
            seen.update(self.findings(server))
            return {"history_lagging", "history_gap"} <= seen

        self.wait_for("both findings", write_and_ask, 300)
        self.assertIn("paddock.history.hours=0", self.health(server)[1])
        disk.limit()
        self.wait_for("a healthy server", lambda: self.health(server)[0] == 0 and "history_lagging" not in self.findings(server), 120)
        self.assertIn("history_gap", self.findings(server))
        server.terminate(120)
        server.settings["paddock.history.hours"] = 0
        self.assertNotIn("history_gap", self.findings(server.start()))


if __name__ == "__main__":
    cases.parse(("--shell", {}), ("--commit", {}))
    cases.run()
