#!/usr/bin/env python3
"""The change history of real servers: bursts, crashes, wrong clocks, purges and rolled-back streams (docs/undo.md).

  change_history.py SERVER --shell PADDOCK --shim CLOCK_SHIM [--directory DIR] [test names]
"""
import json
import os
import struct
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.servers import preload_environment
from harness.wire import Session, create_body, set_body

HOUR_MS = 3_600_000


class HistoryCase(ServerCase):
    def paddock(self, address, *words, text=None):
        """Returns the exit code, the output and the errors."""
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory), "TZ": "UTC", "LANG": "C.UTF-8"}
        servers = address if isinstance(address, str) else f"{address[0]}:{address[1]}"
        done = subprocess.run([cases.options.shell, "-s", servers, *words], input=text, text=True,
                              capture_output=True, timeout=600, env=environment, check=False)
        return done.returncode, done.stdout, done.stderr

    def out(self, address, *words, text=None):
        code, out, err = self.paddock(address, *words, text=text)
        self.assertEqual(code, 0, f"{words}: {err}")
        return out

    def rows(self, address, *words):
        return [json.loads(line) for line in self.out(address, "-o", "json", *words).splitlines()]

    def newest(self, address, path):
        return self.rows(address, "history", "-n", "1", path)[0]

    def stored_bytes(self, server):
        return b"".join(path.read_bytes() for path in (server.directory / "data/paddock/history").iterdir())


class OneServer(HistoryCase):
    def start_with_clock(self, shift_ms):
        self.clock = self.directory / "clock"
        self.clock.write_bytes(struct.pack("q", shift_ms))
        environment = {**preload_environment(cases.options.shim), "PADDOCK_CLOCK_FILE": str(self.clock)}
        return self.make_server(environment=environment).start()

    def shift_clock(self, shift_ms):
        with self.clock.open("r+b") as file:
            file.write(struct.pack("q", shift_ms))

    def test_a_deletion_larger_than_one_response_is_streamed_and_undone(self):
        address = self.make_server().start().address
        self.out(address, text="create /config one\nset /config two\n")
        early = self.rows(address, "history", "/config")[-1]["zxid"]
        session = Session(address, 60000)
        session.call("create", create_body("/app"))
        value = b"x" * 900_000
        for number in range(80):
            zxid, err, _ = session.call("create", create_body(f"/app/{number}", value))
            self.assertEqual(err, 0)
        session.close()
        self.out(address, "deleteall", "/app")
        self.assertEqual(self.out(address, "watch", "--from", hex(zxid), "-n", "81", "/app").count(" deleted "), 81)
        self.assertEqual(self.out(address, "history", "-r", "-n", "81", "/app").count(" deleted "), 81)
        self.assertIn("81 created", self.out(address, "restore", "--at", hex(zxid), "--yes", "/app"))
        self.assertEqual(self.out(address, "get", "--at", early, "/config"), "one\n")

    def test_a_new_server_keeps_its_history_when_it_is_killed(self):
        server = self.make_server().start()
        self.out(server.address, text="create /db one\nset /db two\ndelete /db\n")
        for _ in range(2):
            server.kill()
            server.start()
            self.assertEqual([row["change"] for row in self.rows(server.address, "history", "/db")],
                             ["deleted", "set", "created"])
        self.assertEqual(self.rows(server.address, "history")[0]["limit"], "none")

    def test_times_resolve_past_a_stray_timestamp_and_a_repeated_time_is_refused(self):
        address = self.start_with_clock(-10 * HOUR_MS).address
        self.out(address, "create", "/a", "first")
        self.shift_clock(-8 * HOUR_MS)
        self.out(address, "set", "/a", "stray")
        self.shift_clock(-10 * HOUR_MS)
        self.out(address, "set", "/a", "good")
        good = self.newest(address, "/a")
        self.shift_clock(-5 * HOUR_MS)
        self.out(address, "set", "/a", "later")
        self.assertEqual(self.out(address, "get", "--at", str(good["time"] + HOUR_MS), "/a"), "good\n")

        twice = self.newest(address, "/a")
        self.wait_for("a later millisecond", lambda: self.out(address, "set", "/a", "next") is not None and
                      self.newest(address, "/a")["time"] > twice["time"])
        self.shift_clock(-6 * HOUR_MS)
        self.out(address, "set", "/a", "set back")
        code, _, err = self.paddock(address, "get", "--at", str(twice["time"]), "/a")
        self.assertEqual(code, 2)
        self.assertRegex(err, r"ambiguous.*0x\w+ or 0x\w+")

    def test_values_older_than_the_retention_time_are_unreadable_and_leave_the_disk(self):
        server = self.start_with_clock(-30 * 24 * HOUR_MS)
        self.out(server.address, text="create /db hunter2\ndelete /db\n")
        self.shift_clock(0)
        code, out, err = self.paddock(server.address, "history", "/db")
        self.assertEqual((code, out), (1, ""))
        self.assertIn("paddock.history.hours", err)
        server.terminate()
        self.assertIn(b"hunter2", self.stored_bytes(server))
        server.start()
        oldest = server.directory / "data/paddock/history/0000000100000000.0.past"
        self.wait_for("the expired file is deleted", lambda: not oldest.exists())

    def test_the_reach_names_the_size_limit(self):
        server = self.make_server(defines={"paddock.history.maxBytes": str(1 << 20)}).start()
        session = Session(server.address)
        first = session.call("create", create_body("/a"))[0]
        for _ in range(60):
            session.call("setData", set_body("/a", os.urandom(100_000)))
        session.close()
        self.wait_for("the size limit", lambda: int(self.rows(server.address, "history")[0]["zxid"], 16) > first and
                      self.rows(server.address, "history", "--reach")[0]["limit"] == "size")
        self.assertIn("paddock.history.maxBytes", self.paddock(server.address, "history", "-n", "1", "/a")[2])

    def test_a_mirror_hears_of_acl_changes_and_not_of_a_node_that_never_existed(self):
        address = self.make_server().start().address
        self.out(address, text="create /app x\ncreate /app/a public\n")
        start = self.newest(address, "/app/a")["zxid"]
        self.out(address, text='addauth digest ann:pw\nsetAcl /app/a auth::cdrwa\nset /app/a secret\nset /app/a again\n'
                               'multi "create /app/b x; delete /app/b"\nsetAcl /app/a world:anyone:r\n')
        rows = self.rows(address, "watch", "--from", start, "-n", "2", "/app")
        self.assertEqual([(row["change"], row["path"], row["cause"]) for row in rows],
                         [("deleted", "/app/a", "acl"), ("created", "/app/a", "acl")])
        self.assertEqual(rows[1]["after"]["data"], "again")

    def test_a_position_beyond_the_end_of_its_epoch_is_refused(self):
        server = self.make_server().start()
        self.out(server.address, "create", "/app", "x")
        lost = int(self.newest(server.address, "/app")["zxid"], 16) + 1000
        server.terminate()
        server.start()
        code, _, err = self.paddock(server.address, "watch", "--from", hex(lost), "/app")
        self.assertEqual(code, 1)
        self.assertIn("rolled it back", err)


class ThreeServers(HistoryCase):
    def test_a_purge_reaches_every_server_needs_admin_and_names_a_stopped_server(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"tickTime": 2000, "initLimit": 60, "syncLimit": 60})
        self.addCleanup(ensemble.kill)
        ensemble.start()
        stopped = ensemble.followers()[0]
        address = next(member.address for member in ensemble if member.number != stopped)
        as_ann = "addauth digest ann:pw\n"
        self.out(address, text=as_ann + "create /db x\ncreate /db/pw hunter2 auth::cdrwa,world:anyone:r\nset /db/pw harmless\n")
        ensemble.wait_equal()
        everyone = ",".join(f"{host}:{port}" for host, port in (member.address for member in ensemble))
        self.assertEqual(self.paddock(everyone, "history", "purge", "/db/pw")[0], 4)
        self.assertEqual(self.paddock(everyone, "history", "purge", "/mistyped")[0], 1)
        self.assertIn("hunter2", self.out(address, "history", "/db/pw"))

        ensemble.kill(stopped)
        code, out, err = self.paddock(everyone, text=as_ann + "history purge /db/pw\n")
        self.assertEqual((code, out.count("purged 1 value")), (3, 2), out + err)
        self.assertIn(f":{ensemble[stopped].address[1]}: NOT purged", out)
        self.assertRegex(err, "transaction log.*backup")
        ensemble.start(stopped)
        # The servers share a host and the configuration has no client ports, so one address does not locate the others.
        code, out, err = self.paddock(address, text=as_ann + "history purge /db/pw\n")
        self.assertEqual((code, out.count("NOT purged"), out.count("name it in -s")), (3, 2, 2), out + err)
        self.assertEqual(self.out(everyone, text=as_ann + "history purge -r /db\n").count("purged 0 values"), 2)
        ensemble.stop()
        for member in ensemble:
            self.assertNotIn(b"hunter2", self.stored_bytes(member))
        ensemble.start()
        for member in ensemble:
            self.assertIn('(purged) -> "harmless"', self.out(member.address, "history", "/db/pw"))


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
