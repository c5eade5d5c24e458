#!/usr/bin/env python3
"""Backup and restore as docs/backup.md and docs/restore.md say, on one server and on ensembles, and what becomes of bad files and dying servers.

  restore.py SERVER [--directory DIR] [test names]
"""
import gzip
import http.client
import itertools
import re
import shutil
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.http import ask
from harness.keys import Keys
from harness.servers import APACHE, free_port
from harness.snapshot import write_snapshot
from harness.tree import read_tree
from harness.wire import Closed, Session, four_letter, path_body
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException, NoAuthError
from kazoo.security import make_digest_acl

DOCS = Path(__file__).resolve().parents[2] / "docs"
SECTIONS = {"Backup": ("backup.md", "With curl"), "Restore": ("restore.md", "Restore with curl")}
SUPER = {"Authorization": "digest super:test"}
RESTORE = "/commands/restore"
LARGE = 100000  # nodes: a restore of them takes a moment


def guide(section):
    """The commands of a section, in their order."""
    page, heading = SECTIONS[section]
    text = (DOCS / page).read_text().split(f"\n### {heading}\n")[1].split("\n#")[0]
    return re.findall(r"(?s)```sh\n(.*?)```", text)


def lasting(address):
    """The tree that a restore brings back, path -> what is to be the same."""
    tree = {}
    for path, (data, stat) in read_tree(address, ignore=("/zookeeper/config",)).items():
        stat = dict(stat)
        if path not in ("/", "/zookeeper") and stat["ephemeralOwner"] <= 0:
            # A client sees the count of what was ever created below a node mixed with that of what is there.
            created = (stat["cversion"] + stat["numChildren"]) // 2
            tree[path] = data, created, *(stat[key] for key in ("version", "aversion", "ctime", "mtime", "ephemeralOwner"))
    return tree


class Restore(ServerCase):
    maxDiff = 2000

    def setUp(self):
        super().setUp()
        if self.is_apache:
            self.skipTest("its answers are recorded in answers-3.9.5.json")

    def start(self, **settings):
        self.port = free_port()
        given = {"admin.enableServer": "true", "admin.serverPort": self.port, "admin.rateLimiterIntervalInMS": 0}
        return self.make_server(given | settings).start()

    def ensemble(self, kinds=None):
        ensemble = Ensemble(self.directory, kinds or [cases.options.server] * 3,
                            {"admin.enableServer": "true", "admin.rateLimiterIntervalInMS": 0})
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            member.settings["admin.serverPort"] = free_port()
        return ensemble.start()

    def client(self, *servers, **options):
        client = KazooClient(",".join(f"127.0.0.1:{server.port}" for server in servers), **options)
        client.start(timeout=60)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client

    def follow(self, section, **ports):
        """Runs the guide's commands of a section; a, b and c are servers."""
        for command in guide(section):
            command = command.replace("super:secret", "super:test")
            for host, port in ports.items():
                command = command.replace(f"http://{host}:8080", f"http://127.0.0.1:{port}")
            told = subprocess.run(command, shell=True, cwd=self.directory, capture_output=True, text=True,
                                  timeout=300, check=False)
            self.assertEqual(told.returncode, 0, f"{command}\n{told.stdout}{told.stderr}")

    def restore(self, port, file, **more):
        return ask(port, RESTORE, "POST", file, SUPER, timeout=300, **more)

    def backup(self, port):
        answer = ask(port, "/commands/snapshot", headers=SUPER, raw=True)
        self.assertEqual(answer.status, 200)
        return answer.text

    def plant(self, client):
        """Something of everything."""
        client.create("/app", b"first")
        client.set("/app", b"second")
        client.create("/secret", b"", acl=[make_digest_acl("owner", "secret", read=True)])
        for _ in range(5):
            client.create("/app/job-", b"x", sequence=True)
        client.delete("/app/job-0000000004")
        client.create("/app/empty", b"")
        client.create("/app/empty/n", b"", sequence=True)
        client.delete("/app/empty/n0000000000")
        client.create("/app/mine", b"", ephemeral=True)
        client.create("/null", b"y" * 100000)

    def spoil(self, client):
        client.delete("/app/job-0000000001")
        client.create("/app/new", b"new")
        client.set("/app", b"third")
        client.create("/more", b"more")
        client.delete("/null")

    def check_restored(self, tree, *servers):
        client = self.client(*servers)
        self.assertEqual(client.get("/app")[0], b"second")
        with self.assertRaises(NoAuthError):
            client.get("/secret")
        self.assertIsNone(client.exists("/more"))
        self.assertIsNone(client.exists("/app/mine"))
        for server in servers:
            self.assertEqual(lasting(server.address), tree)
        # Names go on where they were, not where the backup's nodes end.
        self.assertEqual(client.create("/app/job-", sequence=True), "/app/job-0000000007")
        self.assertEqual(client.create("/app/empty/n", sequence=True), "/app/empty/n0000000001")
        client.create("/app/mine", ephemeral=True)

    # --- The guide

    def test_one_server(self):
        server = self.start()
        client = self.client(server)
        self.plant(client)
        tree = lasting(server.address)
        self.follow("Backup", a=self.port)
        self.spoil(client)
        session = Session(server.address, timeout_ms=30000)
        seen = server_zxid(server)
        self.follow("Restore", a=self.port, b=self.port)
        self.assertGreater(server_zxid(server), seen)
        with self.assertRaises(Closed):
            session.call("getData", path_body("/null"))
        self.check_restored(tree, server)
        now = lasting(server.address)
        server.kill()
        server.start()
        self.assertEqual(lasting(server.address), now)
        # The way back.
        self.assertEqual(self.restore(self.port, (self.directory / "before").read_bytes()).status, 200)
        self.assertEqual(self.client(server).get("/more")[0], b"more")

    def test_an_ensemble(self):
        """Each server by itself, too, as Apache ZooKeeper's guide has it."""
        ensemble = self.ensemble()
        ports = {host: member.settings["admin.serverPort"] for host, member in zip("abc", ensemble)}
        client = self.client(*ensemble)
        self.plant(client)
        tree = lasting(ensemble[1].address)
        self.follow("Backup", **ports)
        self.spoil(client)
        client.stop()
        self.follow("Restore", **ports)
        backup = (self.directory / "backup").read_bytes()
        early = self.client(*ensemble)
        session = early.client_id
        for port in ports.values():
            self.assertEqual(self.restore(port, backup).status, 200)
        early.get("/null")
        self.assertEqual(early.client_id, session)
        self.check_restored(tree, *ensemble)
        ensemble.wait_equal()

    def test_the_guides_command_keeps_the_earlier_backup_if_the_server_does_not_serve(self):
        ensemble = self.ensemble()
        port = ensemble[1].settings["admin.serverPort"]
        self.follow("Backup", a=port)
        earlier = (self.directory / "backup").read_bytes()
        ensemble.kill(2, 3)
        ensemble.wait_for("the loss of the quorum", lambda: not ensemble[1].mode())
        with self.assertRaises(AssertionError):
            self.follow("Backup", a=port)
        self.assertIn("not currently serving", (self.directory / "new").read_text())
        self.assertEqual((self.directory / "backup").read_bytes(), earlier)
        for command in "restore", "restore_etcd", "restore_znodes":
            self.assertEqual(ask(port, f"/commands/{command}", "POST", earlier, SUPER).status, 503)

    def test_only_streaming_false_gives_status_200_without_a_snapshot(self):
        self.start()
        def snapshot(streaming):
            while (answer := ask(self.port, f"/commands/snapshot?streaming={streaming}", headers=SUPER, raw=True)).status == 429:
                pass  # the previous one has not ended
            return answer.status, answer.text.startswith(b"ZKSN")
        self.assertEqual([snapshot(value) for value in ("True", "false", "1")], [(200, True), (200, False), (400, False)])

    def test_all_disks_are_lost(self):
        ensemble = self.ensemble()
        ports = {host: member.settings["admin.serverPort"] for host, member in zip("abc", ensemble)}
        client = self.client(*ensemble)
        self.plant(client)
        tree = lasting(ensemble[1].address)
        self.follow("Backup", **ports)
        for number in range(300):
            client.create(f"/lost{number}")
        seen = client.last_zxid
        ensemble.kill()
        for member in ensemble:
            shutil.rmtree(member.settings["dataDir"])
        ensemble.start()
        self.follow("Restore", **ports)
        # The same client comes back by itself.
        deadline = time.monotonic() + 60
        while True:
            try:
                self.assertIsNone(client.exists("/lost1"))
                break
            except KazooException:
                self.assertLess(time.monotonic(), deadline, "a client of the lost ensemble is turned away")
                time.sleep(0.05)
        self.assertGreater(client.last_zxid, seen)
        client.stop()
        self.check_restored(tree, *ensemble)
        ensemble.wait_equal()

    def test_beside_apache_zookeeper(self):
        """Its servers follow a restore like any other transactions. Under a leader of theirs there is none."""
        paddock = cases.options.server
        for kinds, leads in (([APACHE, paddock, paddock], True), ([paddock, paddock, APACHE], False)):
            with self.subTest(leads):
                shutil.rmtree(self.directory / "s1", ignore_errors=True)
                shutil.rmtree(self.directory / "s2", ignore_errors=True)
                shutil.rmtree(self.directory / "s3", ignore_errors=True)
                ensemble = self.ensemble(kinds)
                ensemble.make_lead(3)
                client = self.client(*ensemble)
                self.plant(client)
                tree = lasting(ensemble[2].address)
                port = ensemble[2].settings["admin.serverPort"]
                backup = self.backup(port)
                self.spoil(client)
                answer = self.restore(port, backup)
                if leads:
                    self.assertEqual(answer.status, 200, answer.text)
                    client.stop()
                    ensemble.wait_serving()  # a new epoch takes an election here, and a majority suffices
                    self.check_restored(tree, *ensemble)
                else:
                    self.assertEqual(answer.status, 500)
                    self.assertIn("needs a Paddock server as the leader", answer.json()["error"])
                    self.assertEqual(client.get("/more")[0], b"more")
                ensemble.wait_equal()
                ensemble.kill()

    # --- Bad files

    def test_what_is_no_snapshot_changes_nothing(self):
        server = self.start()
        client = self.client(server)
        self.plant(client)
        backup = self.backup(self.port)
        self.spoil(client)
        tree = read_tree(server.address)
        broken = bytearray(backup)
        broken[len(broken) // 2] ^= 1
        for name, body, reason in (("nothing", b"", "truncated"), ("half", backup[:len(backup) // 2], "truncated"),
                                   ("spoiled", bytes(broken), "."), ("foreign", b"PK\3\4" * 1000, "not a ZooKeeper snapshot"),
                                   ("more", backup + bytes(100), "after its end")):
            with self.subTest(name):
                answer = self.restore(self.port, body)
                self.assertEqual(answer.status, 500, answer.text)
                self.assertRegex(answer.json()["error"], reason)
                self.assertEqual(read_tree(server.address), tree)
        client.get("/more")  # by the session that it had
        self.assertEqual(self.restore(self.port, gzip.compress(backup)).status, 200)

    def test_files_that_were_moved_away(self):
        """ZooKeeper's guide has them moved. The server says how to put them back, and loses nothing."""
        server = self.start()
        client = self.client(server)
        client.create("/a", b"1")
        backup = self.backup(self.port)
        client.set("/a", b"2")
        data = Path(server.settings["dataDir"])
        aside = self.directory / "aside"
        (data / "paddock/FORMAT").rename(aside)
        answer = self.restore(self.port, backup)
        self.assertEqual(answer.status, 500)
        self.assertIn(f"put back the files that were in {data}", answer.json()["error"])
        client.set("/a", b"3")
        aside.rename(data / "paddock/FORMAT")

        (data / "paddock").rename(aside)
        self.assertEqual(server.wait(60), 3)
        self.assertIn(f"replace {data}/paddock with the directory that was moved", server.log_tail())
        shutil.rmtree(data / "paddock")
        aside.rename(data / "paddock")
        self.assertEqual(self.client(server.start()).get("/a")[0], b"3")
        self.assertEqual(self.restore(self.port, backup).status, 200)
        server.kill()
        server.start()
        self.assertEqual(self.client(server).get("/a")[0], b"1")

    def test_over_tls(self):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server")
        server = self.start(**keys.quorum_settings("server"), **{"admin.portUnification": "true"})
        client = self.client(server)
        client.create("/a", b"x" * 900000)
        backup = self.backup(self.port)
        client.set("/a", b"2")
        request = urllib.request.Request(f"https://localhost:{self.port}{RESTORE}", backup, SUPER)
        with urllib.request.urlopen(request, timeout=300, context=keys.context(None)) as answer:
            self.assertEqual(answer.status, 200)
        self.assertEqual(self.client(server).get("/a")[0], b"x" * 900000)

    def test_a_slow_upload_holds_nobody_up(self):
        server = self.start()
        client = self.client(server)
        client.create("/a", b"1")
        backup = self.backup(self.port)
        client.set("/a", b"2")
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        self.addCleanup(connection.close)
        connection.putrequest("POST", RESTORE)
        connection.putheader("Content-Length", str(len(backup)))
        connection.putheader(*next(iter(SUPER.items())))
        connection.endheaders()
        connection.send(backup[:100])
        deadline = time.monotonic() + 60
        while ask(self.port, RESTORE, "POST", backup, SUPER).status != 429:
            self.assertLess(time.monotonic(), deadline, "two at a time")
        client.set("/a", b"3")
        self.assertEqual(ask(self.port, "/commands/ruok").status, 200)
        connection.send(backup[100:])
        answer = connection.getresponse()
        self.assertEqual(answer.status, 200, answer.read())
        self.assertEqual(self.client(server).get("/a")[0], b"1")

    def test_an_upload_that_breaks_off_changes_nothing(self):
        server = self.start()
        client = self.client(server)
        client.create("/a", b"1")
        backup = self.backup(self.port)
        client.set("/a", b"2")
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        connection.putrequest("POST", RESTORE)
        connection.putheader("Content-Length", str(len(backup)))
        connection.putheader(*next(iter(SUPER.items())))
        connection.endheaders()
        connection.send(backup[:-1])
        connection.close()
        server.wait_logged("event=not_restored")
        self.assertEqual(client.get("/a")[0], b"2")
        self.assertEqual(self.restore(self.port, backup).status, 200)

    # --- Servers that die

    def large_backup(self, data):
        directory = self.directory / "large"
        shutil.rmtree(directory, ignore_errors=True)
        write_snapshot(directory, {f"/n{number}": 0 for number in range(LARGE)}, data=data)
        return next((directory / "version-2").iterdir()).read_bytes()

    def check_large(self, data, *servers):
        client = self.client(*servers)
        self.assertIsNone(client.exists("/old"))
        self.assertEqual(len(client.get_children("/")), LARGE + 1)
        self.assertEqual(client.get("/n7")[0], data)
        client.create("/works")

    def restore_aside(self, port, file):
        """In a thread; its answer, or what kept it from coming."""
        told = []

        def run():
            try:
                told.append(self.restore(port, file).status)
            except (OSError, http.client.HTTPException) as error:
                told.append(error)
        thread = threading.Thread(target=run)
        thread.start()
        self.addCleanup(thread.join)
        return thread, told

    def is_half_done(self, server):
        try:
            return "being restored" in four_letter(server.address, "srvr")
        except OSError:
            return False

    def half_way(self, server, port):
        """Restores that `server` was seen in the middle of: the data of the nodes, the file, its thread and what it was told.
        On a busy machine some are over before anybody looks."""
        deadline = time.monotonic() + 600
        for data in itertools.cycle((b"x" * 50, b"y" * 50)):
            file = self.large_backup(data)
            thread, told = self.restore_aside(port, file)
            while thread.is_alive():
                if self.is_half_done(server):
                    yield data, file, thread, told
                    break
            thread.join()
            self.assertLess(time.monotonic(), deadline, "no restore is met half way")

    def kill_half_way(self, server):
        """Starts it again with an interrupted restore. Returns the data of the backup's nodes, and its file."""
        for data, file, thread, _ in self.half_way(server, self.port):
            server.kill()
            thread.join()
            server.start(wait=False)
            while not (was_half_done := self.is_half_done(server)) and not server.mode():
                self.assertTrue(server.is_running)
            if was_half_done:
                return data, file  # otherwise its end was on the disk

    def test_the_shell_finishes_an_interrupted_restore(self):
        server = self.start()
        def shell(*words):
            done = subprocess.run([Path(server.program).with_name("paddock"), *words, self.directory / "backups", "--admin",
                                   f"127.0.0.1:{self.port}"], capture_output=True, text=True, timeout=300, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.client(server).create("/old")
        shell("backup")
        self.kill_half_way(server)
        self.assertEqual(ask(self.port, "/commands/snapshot", headers=SUPER).status, 503)
        shell("restore", "--yes", "--from")
        self.assertEqual(sorted(self.client(server).get_children("/")), ["old", "zookeeper"])

    def test_one_server_that_is_killed_half_way(self):
        server = self.start()
        self.client(server).create("/old")
        data, file = self.kill_half_way(server)
        self.assertEqual(ask(self.port, "/readyz").status, 503)
        server.kill()
        subprocess.run([Path(server.program).with_name("paddock"), "histories", "continue", "--yes", server.settings["dataDir"]],
                       check=True, capture_output=True, timeout=300)
        server.start(wait=False)
        self.wait_for("the start", lambda: self.is_half_done(server) or server.mode(), 300)
        self.assertTrue(self.is_half_done(server), "a forced recovery must not complete the restore")
        self.assertEqual(self.restore(self.port, file).status, 200)
        self.check_large(data, server)

    def test_an_ensemble_whose_leader_is_killed_half_way(self):
        ensemble = self.ensemble()
        leader = ensemble.wait_leader()
        follower, other = ensemble.followers()
        self.client(ensemble[other]).create("/old")
        data, _, thread, told = next(self.half_way(ensemble[other], ensemble[follower].settings["admin.serverPort"]))
        ensemble.kill(leader)
        thread.join()
        self.assertEqual(told, [200])
        ensemble.start()
        self.check_large(data, *ensemble)
        ensemble.wait_equal(seconds=120)


def server_zxid(server):
    return int(re.search(r"Zxid: (0x\w+)", four_letter(server.address, "srvr"))[1], 16)


if __name__ == "__main__":
    cases.main()
