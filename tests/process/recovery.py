#!/usr/bin/env python3
"""Forced recovery, the offline restore and the restore of one keyspace: what returns, and that no revision goes back.

  recovery.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import hashlib
import http.server
import json
import re
import resource
import shutil
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, etcd_cases
from harness.etcd import PATIENT
from harness.etcd_cases import EtcdCase
from harness.etcd_gateway import EtcdError
from kazoo.client import KazooClient

BILLION = 10**9
DAY_MS = 24 * 3600 * 1000
LAST_REVISION = 2**47


def files_in(directory):
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


class RecoveryCase(EtcdCase):
    def setUp(self):
        super().setUp()
        self.folder = self.directory / "backups"

    def make(self, count=1, settings=None, name="cluster"):
        return super().make(count, PATIENT | (settings or {}), name)

    def data(self, number=1):
        return Path(self.cluster[number].settings["dataDir"])

    def lose(self, *numbers):
        self.cluster.kill(*numbers)
        for number in numbers or self.cluster.members:
            shutil.rmtree(self.data(number))

    def zookeeper(self, number=1):
        client = KazooClient(f"127.0.0.1:{self.cluster[number].port}", timeout=60)
        client.start(60)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client

    def admin(self, command, body=None):
        request = urllib.request.Request(f"http://127.0.0.1:{self.cluster[1].settings['admin.serverPort']}/commands/{command}",
                                         body, {"Authorization": "ip"})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120) as response:
                return response.status, response.read()
        except urllib.error.HTTPError as error:
            return error.code, error.read()

    def set_backup_time(self, time_ms):
        """Of the only backup."""
        path, = (self.folder / "backups").iterdir()
        lines = [f"time_ms {time_ms}\n" if line.startswith("time_ms") else line for line in path.read_text().splitlines(True)[:-1]]
        path.write_text("".join(lines) + f"sha256 {hashlib.sha256(''.join(lines).encode()).hexdigest()}\n")

    def revision(self, number=1):
        return self.cluster.gateway(number).range("any")["header"]["revision"]

    def assert_compacted_after(self, seen, client):
        with client.watch("key", start_revision=seen + 1) as watch:
            while not (response := watch.next()).get("canceled"):
                self.assertNotIn("events", response)
        self.assertGreater(response["compact_revision"], seen + 1)


class ForcedRecovery(RecoveryCase):
    def lose_writes(self):
        """Server 1 misses writes of the others. Returns its last revision, and theirs."""
        clients = self.start(3)
        kept = clients[0].put("key", "kept")
        self.cluster[1].terminate()
        self.cluster.wait_etcd(2, 3)
        seen = max(clients[1].put("key", "lost") for _ in range(5))
        self.cluster.kill()
        return kept, seen

    def assert_raised_by_age(self, raised, saved, began):
        self.assertIn(raised - saved - BILLION, range(100, int((time.time() - began) * 1000) * 100, 100))

    def test_the_revision_rises_by_a_billion_and_a_lost_disk_stays_out(self):
        began = time.time()
        kept, seen = self.lose_writes()
        self.lose(2)
        shown = self.paddock("histories", "continue", "--yes", "--bump-revision", 7, self.data())
        raised = int(re.search(r"revision (\d+)", shown)[1])
        self.assert_raised_by_age(raised - 7, kept, began)
        self.cluster.start(1, 2).wait_etcd(1, 2)
        for number in (1, 2):
            client = self.cluster.gateway(number)
            self.assertEqual((client.get("key"), self.revision(number)), ("kept", raised))
            self.assert_compacted_after(seen, client)
        self.cluster.start(3, wait=False)
        self.cluster[3].wait_logged("event=another_history", 60)

    def test_a_bump_beyond_the_last_revision_is_refused_and_the_highest_one_leaves_room(self):
        client, = self.start()
        seen = client.put("key")
        self.cluster.stop()
        command = ("histories", "continue", "--yes", self.data(), "--bump-revision")
        for wrong in (-1, LAST_REVISION, "many"):
            self.paddock(*command, wrong, code=2)
        limit = int(self.paddock(*command, LAST_REVISION - 1, code=1).split("the limit is ")[1])
        self.cluster.start().wait_etcd()
        self.assertEqual(self.revision(), seen)
        for bump in (limit, 0):
            self.cluster.stop()
            self.paddock(*command, bump)
            self.cluster.start().wait_etcd()
            self.assertGreater(self.revision(), seen + 1)
            seen = client.put("key")

    def test_a_separate_log_must_be_named(self):
        began = time.time()
        client, = self.start(settings={"dataLogDir": self.directory / "log"})
        seen = client.put("key")
        self.cluster.kill()
        self.assertIn("--log-dir", self.paddock("histories", "continue", "--yes", self.data(), code=1))
        self.paddock("histories", "continue", "--yes", self.data(), "--log-dir", self.directory / "log")
        self.cluster.start().wait_etcd()
        self.assert_raised_by_age(self.revision(), seen, began)

    def test_a_standalone_server_that_gets_quarantined_data_back_passes_the_replaced_revision(self):
        server = self.make_server({"paddock.etcd.port": self.make()[1].settings["paddock.etcd.port"], **PATIENT})
        client = self.cluster.gateway()
        server.start()
        self.cluster.wait_etcd()
        client.put("key", "old")
        server.terminate()
        self.paddock("histories", "aside", "--yes", server.settings["dataDir"], "old")
        server.start()
        self.cluster.wait_etcd()
        seen = max(client.put("key", "new") for _ in range(5))
        server.terminate()
        self.paddock("histories", "back", "--yes", server.settings["dataDir"], "old")
        server.start()
        self.cluster.wait_etcd()
        self.assertEqual(client.get("key"), "old")
        self.assert_compacted_after(seen, client)


class OfflineRestore(RecoveryCase):
    def restore(self, *words, number=1, **options):
        return self.paddock("restore", "--from", self.folder, "--data-dir", self.data(number), *words, **options)

    def back_up_and_lose(self, value="saved"):
        client, = self.start()
        saved = client.put("key", value)
        self.paddock("backup", self.folder)
        self.lose()
        return client, saved

    def test_empty_servers_that_start_first_serve_nothing_until_they_have_the_backup(self):
        clients = self.start(3)
        clients[0].put("key", "saved", lease=clients[0].grant(600, 7))
        session = self.zookeeper()
        session.create("/znode", b"saved")
        session.create("/ephemeral", ephemeral=True)
        root = clients[0].enable_auth("root password")
        self.paddock("backup", "--digest", "super", self.folder)
        seen = root.put("key", "lost")
        session.stop()
        self.lose()

        self.cluster.start(2, 3, wait=False)
        for number in (2, 3):
            self.cluster[number].wait_logged("event=awaits_servers", 60)
            with self.assertRaises((EtcdError, OSError)):
                self.cluster.gateway(number, timeout=1).range("key", serializable=True)
        self.restore()
        self.cluster.start().wait_etcd()
        for client in clients:
            self.assert_refused("user name is empty", client.get, "key")
            root = client.login("root", "root password")
            self.assertEqual(root.range("key")["kvs"][0]["lease"], 7)
            self.assert_compacted_after(seen, root)
        self.assertEqual(sorted(self.zookeeper(3).get_children("/")), ["znode", "zookeeper"])
        self.cluster.kill(1)
        self.cluster.wait_etcd(2, 3)
        self.assertGreater(root.put("key"), seen + BILLION)

    def test_the_same_backup_is_safe_after_a_second_loss(self):
        client, saved = self.back_up_and_lose()
        seen, zxid = saved, 0
        for age_ms in (DAY_MS, DAY_MS + 60_000):
            taken_ms = int(time.time() * 1000) - age_ms
            self.set_backup_time(taken_ms)
            self.restore()
            self.cluster.start().wait_etcd()
            self.assertTrue(age_ms <= (self.revision() - saved - BILLION) / 100 <= time.time() * 1000 - taken_ms)
            self.assert_compacted_after(seen, client)
            self.assertGreater(int(self.cluster[1].srvr("Zxid"), 16) >> 32, zxid >> 32)
            seen, zxid = client.put("key"), int(self.cluster[1].srvr("Zxid"), 16)
            self.lose()

    def test_a_backup_with_a_wrong_time_is_restored(self):
        client, saved = self.back_up_and_lose()
        for time_ms in (1000, int(time.time() * 1000) + 365 * DAY_MS):
            self.set_backup_time(time_ms)
            self.restore()
            self.cluster.start().wait_etcd()
            self.assertTrue(saved + BILLION < client.put("key") < LAST_REVISION / 4)
            self.lose()

    def test_an_earlier_backup_passes_the_revision_of_a_later_one(self):
        client, _ = self.back_up_and_lose()
        first, = (self.folder / "backups").iterdir()
        self.restore("--bump-revision", 50 * BILLION)
        self.cluster.start().wait_etcd()
        self.paddock("backup", self.folder)
        seen = client.put("key", "lost")
        self.lose()
        self.restore("--at", first.name)
        self.cluster.start().wait_etcd()
        self.assertEqual(client.get("key"), "saved")
        self.assert_compacted_after(seen, client)

    def test_a_snapshot_file_is_restored_with_a_separate_log(self):
        client, = self.start(settings={"dataLogDir": self.directory / "log"})
        seen = client.put("key", "saved")
        self.folder.write_bytes(self.admin("snapshot")[1])
        self.lose()
        self.assertIn("log is not empty", self.restore("--log-dir", self.directory / "log", code=1))
        shutil.rmtree(self.directory / "log")
        self.restore("--log-dir", self.directory / "log")
        self.cluster.start().wait_etcd()
        self.assertEqual(client.get("key"), "saved")
        self.assert_compacted_after(seen, client)

    def test_bad_input_changes_nothing(self):
        self.back_up_and_lose()
        self.restore("--bump-revision", LAST_REVISION - 1, code=1)
        self.restore("--znodes-only", code=2)
        block = next(path for path in (self.folder / "blocks").rglob("*") if path.is_file())
        intact = block.read_bytes()
        block.write_bytes(intact[:-1])
        self.assertIn("cannot be restored", self.restore(code=1))
        self.assertFalse(self.data().exists())
        block.write_bytes(intact)

        self.data().mkdir()
        (self.data() / "myid").write_text("1\n")
        (self.data() / "notes").touch()
        self.assertIn("is not empty: it contains notes", self.restore(code=1))
        (self.data() / "notes").unlink()
        self.restore()
        before = files_in(self.data())
        self.assertRegex(self.restore(code=1), "would form a separate cluster.* Otherwise, .*histories aside")
        self.assertTrue(files_in(self.data()) == before)
        self.paddock("histories", "aside", "--yes", self.data())
        self.restore()

    def test_no_server_starts_after_an_interrupted_restore_until_it_is_repeated(self):
        client, _ = self.back_up_and_lose("x" * 200_000)
        limited = subprocess.run(self.command("restore", "--from", self.folder, "--data-dir", self.data()), check=False,
                                 capture_output=True, timeout=300,
                                 preexec_fn=lambda: (resource.setrlimit(resource.RLIMIT_FSIZE, (100_000, 100_000)),
                                                     resource.setrlimit(resource.RLIMIT_CORE, (0, 0))))
        self.assertNotEqual(limited.returncode, 0)
        self.assertEqual(self.cluster[1].start().wait(120), 3)
        self.assertIn("an offline restore was interrupted", self.cluster[1].log_tail())
        self.restore()
        self.cluster.start().wait_etcd()
        self.assertEqual(len(client.get("key")), 200_000)


class EarlierServer(http.server.BaseHTTPRequestHandler):
    """An admin port that knows no command. It records the requests."""

    def do_GET(self):
        self.server.requests.append(f"{self.command} {self.path}")
        body = json.dumps({"error": f"Unknown command: {self.path.rpartition('/')[2]}"}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_):
        pass


class OneKeyspace(RecoveryCase):
    def test_etcd_is_restored_while_znodes_and_sessions_stay(self):
        clients = self.start(3)
        client = clients[0]
        client.put("key", "saved", lease=client.grant(600, 7))
        client.put("large", "x" * ((3 << 19) - 100))
        for batch in range(12):
            client.txn(success=[{"request_put": {"key": f"many/{batch}/{n}".encode()}} for n in range(100)])
        client.delete("many/3/", prefix=True)
        saved = self.everything(client)
        session = self.zookeeper()
        session.create("/znode", b"old")
        self.paddock("backup", self.folder)
        session.set("/znode", b"new")
        session.create("/ephemeral", ephemeral=True)
        states = []
        session.add_listener(states.append)
        client.call("lease/revoke", {"ID": 7})
        client.delete("many/", prefix=True)
        seen = client.put("later")
        client.compact(seen)
        self.cluster.wait_etcd(2)  # a server that lags would send the deletion to its new watcher
        watch = self.enterContext(clients[1].watch("key"))

        self.paddock("etcd", "restore", "--from", self.folder, text="no\n", code=1)
        self.paddock("etcd", "restore", "--from", self.folder, "--dry-run", code=2)
        shown = self.paddock("etcd", "restore", "--from", self.folder, "--yes", "--bump-revision", 50 * BILLION,
                             server=self.cluster.followers()[0])
        self.assertGreater(watch.next()["compact_revision"], seen + 51 * BILLION)
        for other in clients:
            self.assertTrue(self.everything(other)["kvs"] == saved["kvs"])
        self.assertIn(f"it is at revision {self.revision()}", shown)
        self.assertEqual((session.get("/znode")[0], bool(session.exists("/ephemeral")), states), (b"new", True, []))
        client.call("lease/revoke", {"ID": 7})
        self.assertIsNone(client.get("key"))

        seen = self.revision()
        self.paddock("etcd", "restore", "--from", self.folder, "--yes", "--at", shown.split("--at ")[1].split()[0])
        self.assertEqual([pair["key"] for pair in self.everything(client)["kvs"]], ["large", "later"])
        self.assert_compacted_after(seen, client)

    def test_a_restore_of_etcd_survives_the_loss_of_the_leader(self):
        clients = self.start(3)
        for number in range(40):
            clients[0].put(f"key/{number}", "x" * 200_000)
        self.cluster.wait_etcd()
        self.paddock("backup", self.folder)
        clients[0].delete("key/", prefix=True)
        self.cluster.wait_etcd()
        follower = self.cluster.followers()[0]
        with subprocess.Popen(self.command("etcd", "restore", "--from", self.folder, "--yes", server=follower)) as command:
            self.cluster[follower].wait_logged("event=restore_begins", 120)
            self.cluster.kill_leader()
            self.assertEqual(command.wait(300), 0)
        self.assertEqual(clients[follower - 1].range("key/", prefix=True, count_only=True)["count"], 40)

    def test_znodes_are_restored_while_keys_revisions_and_watchers_stay(self):
        client, = self.start()
        first = client.put("key", "old")
        self.paddock("create", "/znode", "old")
        self.paddock("backup", self.folder)
        self.paddock("set", "/znode", "new")
        seen = client.put("key", "new", lease=client.grant(600))
        watch = self.enterContext(client.watch("key"))
        self.paddock("restore", "--from", self.folder, "--znodes-only", "--yes")
        self.assertEqual(self.paddock("get", "/znode"), "old\n")
        self.assertEqual((client.get("key"), client.get("key", revision=first), self.revision()), ("new", "old", seen))
        client.put("key", "next")
        self.assertEqual(watch.events(1)[0]["kv"]["mod_revision"], seen + 1)
        self.assertIn("Nothing has to be done", self.paddock("restore", "--from", self.folder, "--znodes-only"))

    def test_the_admin_port_raises_the_revision_by_the_age_and_refuses_bad_input(self):
        client, = self.start()
        saved = client.put("key", "saved")
        snapshot = self.admin("snapshot")[1]
        seen = client.put("key", "changed")
        for command, body, status in (("restore?bump_revision=-1", snapshot, 400), ("restore_znodes?age_ms=1", snapshot, 400),
                                      (f"restore?bump_revision={LAST_REVISION}", snapshot, 500),
                                      ("restore_etcd", snapshot[:-20], 500)):
            self.assertEqual(self.admin(command, body)[0], status, command)
        self.assertEqual(self.revision(), seen)
        self.assertEqual(self.admin("restore", snapshot)[0], 200)
        self.assertGreater(self.revision(), saved + BILLION)
        self.assertEqual(self.admin(f"restore?age_ms={DAY_MS}&bump_revision=5", snapshot)[0], 200)
        self.assertEqual((client.get("key"), self.revision()), ("saved", saved + BILLION + 100 * DAY_MS + 5))

    def test_an_earlier_server_is_sent_nothing(self):
        self.start()
        self.paddock("backup", self.folder)
        with http.server.HTTPServer(("127.0.0.1", 0), EarlierServer) as earlier:
            earlier.requests = []
            threading.Thread(target=earlier.serve_forever, daemon=True).start()
            for words in (("etcd", "restore"), ("restore", "--znodes-only"), ("restore", "--bump-revision", "1")):
                done = subprocess.run([cases.options.shell, *words, "--from", self.folder, "--yes", "--admin",
                                       f"127.0.0.1:{earlier.server_port}"], env={"HOME": str(self.directory)},
                                      capture_output=True, text=True, timeout=300, check=False)
                self.assertEqual((done.returncode, "upgrade it first" in done.stderr), (1, True), done.stderr)
            earlier.shutdown()
        self.assertEqual(set(earlier.requests), {"GET /commands/restore_etcd"})


class BackupJobs(RecoveryCase):
    def last_backup(self):
        return json.loads(self.admin("monitor")[1])["paddock_last_backup_timestamp_seconds"]

    def test_only_a_stored_backup_sets_the_metric_and_a_restart_keeps_it(self):
        self.start()
        self.admin("snapshot?confirm=true")
        self.assertEqual(self.last_backup(), 0)
        began = int(time.time())
        self.paddock("backup", self.folder)
        recorded = self.last_backup()
        self.assertGreaterEqual(recorded, began)
        self.cluster.wait_for("the file", (self.data() / "paddock/BACKUP").exists)
        self.cluster.kill()
        self.cluster.start()
        self.assertEqual(self.last_backup(), recorded)

    def test_a_complete_download_sets_the_metric(self):
        self.start()
        self.admin("snapshot")
        self.assertGreater(self.last_backup(), 0)


if __name__ == "__main__":
    etcd_cases.main()
