#!/usr/bin/python3
"""`paddock backup` and `paddock restore --from` (docs/backup.md), on one server and on an ensemble that has lost its disks.

  backups.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import fcntl
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.keys import Keys
from harness.servers import free_port
from harness.tree import read_tree
from harness.wire import Closed, Session, create_body, path_body, set_body

PATIENCE_S = 300
ADMIN = {"admin.enableServer": "true", "admin.rateLimiterIntervalInMS": 0}
OWN = ("/zookeeper/config",)


def data_of(address):
    """Path and data of what a restore brings back."""
    return {path: data for path, (data, stat) in read_tree(address, ignore=OWN).items() if dict(stat)["ephemeralOwner"] <= 0}


def session_or_none(address, last_zxid):
    try:
        return Session(address, last_zxid=last_zxid)
    except (Closed, OSError):
        return None


class Backups(ServerCase):
    def setUp(self):
        super().setUp()
        self.folder = self.directory / "backups"

    def start(self, settings=None):
        self.port = free_port()
        self.server = self.make_server(ADMIN | {"admin.serverPort": self.port} | (settings or {})).start()
        self.session = Session(self.server.address)
        return self.server

    def paddock(self, *words, text="", **environment):
        """Exit code, output and errors."""
        known = {"PATH": os.environ["PATH"], "HOME": str(self.directory), "TZ": "UTC", "LANG": "C.UTF-8"}
        done = subprocess.run([cases.options.shell, *map(str, words)], input=text, text=True, capture_output=True,
                              timeout=PATIENCE_S, env=known | environment, check=False)
        return done.returncode, done.stdout, done.stderr

    def ask(self, *words, port=None, **more):
        return self.paddock(*words, "--admin", f"127.0.0.1:{port or self.port}", **more)

    def taken(self, *words, port=None):
        """Makes a backup, and returns what it says of itself."""
        code, out, err = self.paddock("-o", "json", "backup", *words, self.folder, "--admin", f"127.0.0.1:{port or self.port}")
        self.assertEqual(code, 0, err)
        self.assertEqual(err, "")
        return json.loads(out)

    def create(self, path, data=b""):
        err = self.session.call("create", create_body(path, data))[1]
        self.assertEqual(err, 0)

    def test_only_what_is_new_takes_space_and_every_backup_comes_back(self):
        self.start()
        # Chance decides the size of each changed block, up to 1 MiB. A third of this tree is more than all of them together.
        for number in range(3000):
            self.create(f"/n{number:04}", os.urandom(5000))
        first, tree = self.taken(), data_of(self.server.address)
        self.assertEqual(first["new_bytes"], first["bytes"])
        self.session.call("setData", set_body("/n1500", b"changed"))
        self.session.call("delete", path_body("/n0001")[:-1] + b"\xff" * 4)
        self.create("/more")
        second = self.taken()
        self.assertLess(second["new_bytes"], second["bytes"] / 3)
        self.assertEqual(len(self.paddock("backup", "--list", self.folder)[1].splitlines()), 2)
        self.assertEqual(self.paddock("backup", "--check", self.folder)[:2], (0, "2 backups, 0 of them damaged\n"))

        now = data_of(self.server.address)
        code, out, err = self.ask("restore", "--from", self.folder, "--at", first["zxid"])
        self.assertEqual((code, out), (1, ""), err)
        for line in ("+ /n0001", "~ /n1500", "- /more", "1 to create, 1 to change, 1 to delete", "Nothing was changed"):
            self.assertIn(line, err)
        self.assertEqual(data_of(self.server.address), now)
        code, out, err = self.ask("restore", "--from", self.folder, "--at", first["zxid"], text="yes\n")
        self.assertEqual(code, 0, err)
        self.assertRegex(out, r"^Restored \d+ nodes; the tree begins at zxid 0x")
        self.assertEqual(data_of(self.server.address), tree)
        # The restore has made a backup of the tree that it replaced.
        self.assertEqual(self.ask("restore", "--from", self.folder, "--at", second["zxid"], "--yes")[0], 0)
        self.assertEqual(data_of(self.server.address), now)
        self.assertEqual(self.ask("restore", "--from", self.folder, "--at", second["zxid"], "--yes")[1], "Nothing has to be done\n")

    def test_a_restore_that_was_only_shown_leaves_the_newest_backup_the_newest(self):
        self.start()
        self.create("/app")
        self.taken()
        tree = data_of(self.server.address)
        self.create("/mistake")
        self.assertIn("Nothing was changed", self.ask("restore", "--from", self.folder)[2])
        self.assertIn("Restored", self.ask("restore", "--from", self.folder, "--yes")[1])
        self.assertEqual(data_of(self.server.address), tree)
        self.assertEqual(self.paddock("backup", "--check", self.folder)[:2], (0, "2 backups, 0 of them damaged\n"))

    def test_an_ensemble_that_lost_its_disks_begins_with_a_backup(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, dict(ADMIN))
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            member.settings["admin.serverPort"] = free_port()
        ensemble.start()
        ports = [member.settings["admin.serverPort"] for member in ensemble]
        self.session = Session(ensemble[1].address)
        self.create("/app", b"1")
        self.create("/app/db", b"2")
        self.taken(port=ports[1])
        for number in range(300):
            self.create(f"/lost{number}")
        seen = self.session.last_zxid
        ensemble.kill()
        for member in ensemble:
            shutil.rmtree(member.settings["dataDir"])
        ensemble.start()
        with self.assertRaises((Closed, OSError)):
            Session(ensemble[1].address, last_zxid=seen)
        code, _, err = self.ask("restore", "--from", self.folder, "--yes", port=ports[2])
        self.assertEqual(code, 0, err)
        # The leader has answered. A follower may be about to take the restored tree, and still turn this client away.
        back = ensemble.wait_for("server 2 to let the client in", lambda: session_or_none(ensemble[2].address, seen))
        _, err, reader = back.call("getData", path_body("/app/db"))
        self.assertEqual((err, reader.buffer()), (0, b"2"))
        self.assertNotEqual(back.call("exists", path_body("/lost1"))[1], 0)
        ensemble.wait_equal()

    def test_a_damaged_backup_is_named_and_never_restored(self):
        self.start()
        self.create("/a", b"x" * 1000)
        self.taken()
        self.create("/b")
        block = next(path for path in (self.folder / "blocks").rglob("*") if path.is_file())
        sound = block.read_bytes()
        block.write_bytes(sound[:500] + b"?" + sound[501:])
        tree = data_of(self.server.address)
        code, _, err = self.paddock("backup", "--check", self.folder)
        self.assertEqual(code, 1)
        self.assertIn(f"{block}: is damaged", err)
        for remove in (False, True):
            if remove:
                block.unlink()
            code, out, err = self.ask("restore", "--from", self.folder, "--yes")
            self.assertEqual((code, out), (1, ""))
            self.assertIn(str(block), err)
            self.assertIn("cannot be restored", err)
            self.assertEqual(data_of(self.server.address), tree)
        self.session.call("delete", path_body("/b")[:-1] + b"\xff" * 4)
        self.taken()

    def test_old_backups_go_and_the_newest_stays(self):
        self.start()
        self.taken()
        listed = self.folder / "backups"
        old = next(listed.iterdir())
        old.rename(listed / ("20010101T000000Z" + old.name[16:]))
        self.create("/a", b"x" * 1000)
        self.assertEqual(self.taken("--keep", "30")["nodes"], 5)
        self.assertEqual(len(list(listed.iterdir())), 1)
        self.assertEqual(self.paddock("backup", "--check", self.folder)[0], 0)

    def start_with_tls(self, settings):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server", hosts="IP:127.0.0.1")
        keys.issue("operator", "/CN=operator")
        self.start({"admin.forceHttps": "true", **keys.quorum_settings("server"), **settings})
        return keys

    def test_a_backup_goes_and_comes_back_over_tls(self):
        keys = self.start_with_tls({"admin.needClientAuth": "true", "admin.commandURL": "/zk"})
        for number in range(10):
            self.create(f"/n{number}", os.urandom(500_000))
        tree = data_of(self.server.address)
        admin = ("--admin", f"https://127.0.0.1:{self.port}/zk")
        code, _, err = self.paddock("--ca", keys.ca, "backup", self.folder, *admin)
        self.assertEqual(code, 3)
        self.assertIn("--cert FILE", err)
        shown = ("--ca", keys.ca, "--cert", keys.store("operator"))
        code, _, err = self.paddock(*shown, "backup", self.folder, *admin)
        self.assertEqual(code, 0, err)
        self.create("/mistake")
        code, _, err = self.paddock(*shown, "restore", "--from", self.folder, "--yes", *admin)
        self.assertEqual(code, 0, err)
        self.assertEqual(data_of(self.server.address), tree)

    def test_no_backup_comes_from_a_server_that_does_not_prove_its_name(self):
        keys = self.start_with_tls({})
        strangers = Keys(self.directory / "strangers", "Another CA")
        for trusted, address, reason in ((strangers, "https://127.0.0.1", "its certificate is refused"),
                                         (keys, "https://localhost", "hostname mismatch"),
                                         (keys, "127.0.0.1", "write --admin https://127.0.0.1")):
            code, out, err = self.paddock("--ca", trusted.ca, "backup", self.folder, "--admin", f"{address}:{self.port}")
            self.assertEqual((code, out), (3, ""), err)
            self.assertIn(reason, err)
        code, _, err = self.paddock("--ca", keys.ca, "--any-host", "backup", self.folder, "--admin", f"https://localhost:{self.port}")
        self.assertEqual(code, 0, err)

    def test_what_goes_wrong_has_an_exit_code(self):
        self.start()
        code, out, err = self.paddock("backup", self.folder, "--admin", f"127.0.0.1:{free_port()}")
        self.assertEqual((code, out), (3, ""))
        self.assertIn("No admin port answers", err)
        self.assertEqual(self.ask("restore", "--from", self.folder)[0], 1)  # there is none
        self.assertEqual(self.ask("restore", "--from", self.folder, "/a")[0], 2)
        code, _, err = self.paddock("-s", f"127.0.0.1:{self.server.port}", "setAcl", "/", "digest:ann:x:cdrwa")
        self.assertEqual(code, 0, err)
        self.assertEqual(self.ask("backup", self.folder)[0], 4)
        code, _, err = self.ask("backup", self.folder, "--digest", "super", PADDOCK_PASSWORD="test")
        self.assertEqual(code, 0, err)
        with open(self.folder / "LOCK", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            code, _, err = self.ask("backup", self.folder, "--digest", "super", PADDOCK_PASSWORD="test")
        self.assertEqual(code, 1)
        self.assertIn("another paddock writes into it", err)


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
