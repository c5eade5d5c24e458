#!/usr/bin/env python3
"""`paddock etcd restore --prefix`, and what the commands for znodes say about etcd's keys (docs/undo.md).

  etcd_undo.py SERVER --shell PADDOCK --shim CLOCK_SHIM [--directory DIR] [test names]
"""
import json
import random
import re
import socket
import struct
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, etcd_snapshot
from harness.etcd import end_process
from harness.etcd_cases import EVERYTHING, EtcdCase
from harness.jute import Reader, Writer
from harness.keys import Keys
from harness.servers import preload_environment
from harness.users import as_another_user
from harness.wire import Session, Wire, create_body, path_body

HOUR_MS = 3_600_000
ASK_SERVER, DENIED = 2003, 2
LARGEST = bytes(range(256)) * 6143  # a put of it is just below paddock.etcd.maxRequestBytes


def moment(shift_ms=0):
    """Returns a time after the earlier writes and before the later ones, as --at takes it."""
    now = time.time_ns() // 1_000_000 + 1
    while time.time_ns() // 1_000_000 <= now:
        pass
    return now + shift_ms


class UndoSession(Session):
    def undo_outcome(self):
        """Asks for the status, as the command does first."""
        request = Writer().int(0).long(0).long(0).long(0).buffer(b"").buffer(b"").int(0).int(0).bytes()
        self.xid += 1
        self.wire.send(struct.pack(">ii", self.xid, ASK_SERVER) +
                       Writer().text("etcd_undo").buffer(Writer().long(0).bool(True).buffer(request).bytes()).bytes())
        return Reader(self.reply()[3].buffer()).int()


class RemoteSession(UndoSession):
    """The server treats only 127.0.0.1 as its own machine."""

    def connect(self, address, timeout):
        wire = Wire(address, timeout)
        wire.socket.close()
        wire.socket = socket.create_connection(address, timeout, source_address=("127.0.0.2", 0))
        return wire


class UndoCase(EtcdCase):
    def undo(self, prefix, *words, **options):
        return self.paddock("etcd", "restore", "--prefix", prefix, "--yes", *words, **options)

    def report(self, *words):
        return json.loads(self.paddock("-o", "json", "etcd", "restore", *words).splitlines()[-1])

    def revision_at(self, when):
        return self.report("--all-keys", "--dry-run", "--at", when)["revision"]

    def asking(self, *words, server=1):
        """Returns the command, which has shown its plan and waits for the answer."""
        command = subprocess.Popen(self.command("etcd", "restore", *words, server=server), stdin=subprocess.PIPE,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(end_process, command)
        self.assertTrue(any(" to create, " in line for line in command.stdout))
        return command

    def answer_yes(self, command, code=0):
        shown = command.communicate("yes\n", timeout=300)[0]
        self.assertEqual(command.returncode, code, shown)
        return shown

    def revision(self, client):
        return self.everything(client, count_only=True)["header"]["revision"]

    @staticmethod
    def contents(client, **fields):
        """The keys with their values and leases, in base64."""
        found = client.call("kv/range", EVERYTHING | fields).get("kvs", [])
        return {kv["key"]: (kv.get("value"), kv.get("lease")) for kv in found}


class Revisions(UndoCase):
    def test_the_plan_is_shown_and_watchers_see_the_restore_as_new_writes(self):
        self.start(3)
        follower = self.cluster.followers()[0]
        client = self.cluster.gateway(follower)
        live, ended = client.grant(600), client.grant(600)
        for key, lease in ("/a/gone", 0), ("/a/set", 0), ("/a/same", 0), ("/a/live", live), ("/a/ended", ended), ("/b", 0):
            then = client.put(key, "old", lease=lease)
        client.call("lease/revoke", {"ID": ended})
        client.grant(600, ended)
        client.delete("/a/", prefix=True)
        for key, value in ("/a/same", "old"), ("/a/set", "new"), ("/a/new", "new"), ("/b", "new"):
            now = client.put(key, value)

        words = "etcd", "restore", "--prefix", "/a/", "--at", then, "--include-held"
        self.assertEqual(self.paddock(*words, "--dry-run").splitlines(), [
            f"Back to revision {then}; the keyspace is at revision {now}", "+ /a/gone", "+ /a/live",
            f"~ /a/set (now at revision {now - 2})", "- /a/new (created since)", "/a/ended is left alone: its lease has ended",
            "2 to create, 1 to change, 1 to delete; 1 left alone", "Nothing was changed"])
        self.assertIn("Nothing was changed", self.paddock(*words, text="no\n", code=1))
        self.assertEqual(self.report(*words[2:], "--dry-run", "--missing"), {
            "restored": False, "revision": then, "created": 2, "changed": 0, "deleted": 0, "ended_leases": 1, "skipped": 0})
        self.assertEqual(self.revision(client), now)

        with client.watch("/", prefix=True) as watch:
            self.assertIn("2 created, 1 changed, 1 deleted", self.paddock(*words, text="yes\n", server=follower))
            self.assertEqual([(event.get("type", "PUT"), event["kv"]["key"]) for event in watch.events(4)],
                             [("PUT", "/a/gone"), ("PUT", "/a/live"), ("DELETE", "/a/new"), ("PUT", "/a/set")])
        self.assertEqual(client.items("/"), {"/a/gone": "old", "/a/live": "old", "/a/same": "old", "/a/set": "old", "/b": "new"})
        self.assertEqual(client.range("/a/live")["kvs"][0]["lease"], live)
        self.assertIn("Nothing has to be done", self.undo("/a/", "--at", then))
        self.undo("/a/", "--at", now, "--include-held")
        self.assertEqual(self.contents(client), self.contents(client, revision=now))

    def test_what_clients_do_while_the_question_is_open_stays(self):
        client, = self.start()
        lease = client.grant(600)
        client.put("/a/leased", "old", lease=lease)
        for key in "created", "changed", "quiet":
            then = client.put(f"/a/{key}", "old")
        client.delete("/a/", prefix=True)
        client.put("/a/changed", "new")
        client.put("/a/newer", "new")
        command = self.asking("--prefix", "/a/", "--at", then, "--include-held")
        for key in "created", "changed", "newer", "unseen":
            last = client.put(f"/a/{key}", "meanwhile")
        client.call("lease/revoke", {"ID": lease})
        client.compact(last)
        shown = self.answer_yes(command, code=1)
        self.assertIn("clients have changed 3 of the keys", shown)
        self.assertIn("/a/newer has changed meanwhile", shown)
        self.assertIn("/a/leased is left alone", shown)
        self.assertIn("1 created, 0 changed, 0 deleted; 4 skipped", shown)
        self.assertEqual(client.items("/a/"), {"/a/quiet": "old"} | {
            f"/a/{key}": "meanwhile" for key in ("created", "changed", "newer", "unseen")})

    def test_leased_keys_that_are_left_alone_are_no_failure(self):
        client, = self.start()
        lease = client.grant(600)
        then = client.put("/a/leased", "old", lease=lease)
        client.delete("/a/leased")
        self.assertIn("1 left alone", self.undo("/a/", "--at", then))
        command = self.asking("--prefix", "/a/", "--at", then, "--include-held")
        client.call("lease/revoke", {"ID": lease})
        self.assertIn("its lease has ended meanwhile", self.answer_yes(command))

    def test_binary_keys_and_the_largest_values_return_under_any_limit_on_operations(self):
        client, = self.start(settings={"paddock.etcd.maxTxnOps": 1})
        for key, value in (b"\0", b""), (b"\xff\xff", LARGEST), (b"\xff\xff\xff\0", b"\0"), (b"line\n+ forged", b"x"):
            then = client.put(key, value)
        client.call("kv/deleterange", EVERYTHING)
        self.assertIn("2 created", self.undo("\udcff\udcff", "--at", then))
        self.assertIn("+ line\\x0a+ forged\n", self.paddock("etcd", "restore", "--all-keys", "--yes", "--at", then))
        self.assertTrue(self.contents(client) == self.contents(client, revision=then))

    def test_many_keys_return_through_a_change_of_the_leader_and_a_killed_command(self):
        count = 6000
        changes = [etcd_snapshot.put(2 + number // 100, number % 100, b"/k/%05d" % number, b"v") for number in range(count)]
        self.start(3)
        follower = self.cluster.followers()[0]
        client = self.cluster.gateway(follower)
        self.paddock("etcd", "import", "--yes", etcd_snapshot.write(self.directory / "many.db", changes))
        then = client.delete("/k/", prefix=True)["header"]["revision"] - 1
        words = "--prefix", "/k/", "--at", then
        for interrupt in end_process, lambda _: self.cluster.kill_leader():
            command = self.asking(*words, server=follower)
            with client.watch("/k/", prefix=True) as watch:
                command.stdin.write("yes\n")
                command.stdin.flush()
                watch.events(1)
            interrupt(command)
            code = command.wait(300)
            if interrupt is end_process:
                client.delete("/k/00", prefix=True)  # the first run may have finished
        self.assertEqual(code, 0)
        found = client.range("/k/", prefix=True, keys_only=True)
        self.assertEqual((found["count"], {kv["version"] for kv in found["kvs"]}), (count, {1}))

    def test_bad_input_changes_nothing(self):
        client, = self.start(settings={"paddock.etcd.quotaBytes": 1 << 20})
        client.put("/a/key")
        client.compact(client.put("/a/large", "x" * 600_000))
        now = client.delete("/a/", prefix=True)["header"]["revision"]
        for code, message, words in (
                (1, "etcd restore --from BACKUPS --prefix /a/", ("--prefix", "/a/", "--at", 2)),
                (1, "no key with the prefix '/b/' at revision 3", ("--prefix", "/b/", "--at", 3)),
                (1, "leave it out", ("--prefix", "/paddock-etcd/a/", "--at", 3)),
                (1, "paddock.etcd.quotaBytes", ("--prefix", "/a/", "--at", 3)),
                (1, "in the future", ("--prefix", "/a/", "--at", "0x7f00000000")),
                (2, "in the future", ("--prefix", "/a/", "--at", now + 1)),
                (2, "in the future", ("--prefix", "/a/", "--at", "2200-01-01")),
                (2, "not a revision", ("--prefix", "/a/", "--at", 0)),
                (2, "not a revision", ("--prefix", "/a/", "--at", 10**30)),
                (2, "is not a valid time", ("--prefix", "/a/", "--at", "soon")),
                (2, "--all-keys", ("--prefix", "", "--at", 3)),
                (2, "--at", ("--prefix", "/a/")),
                (2, "--prefix", ("--at", 3))):
            with self.subTest(words):
                self.assertIn(message, self.paddock("etcd", "restore", "--yes", *words, code=code))
        self.assertEqual(self.revision(client), now)
        self.assertNotIn("alarms", client.call("maintenance/alarm", {"action": "GET"}))

    def test_with_authentication_and_tls_only_an_administrator_restores_and_is_audited(self):
        log, keys = self.directory / "audit.log", Keys(self.directory / "keys")
        keys.issue("server", "/CN=server")
        keys.issue("client", "/CN=client")
        self.make(settings={"audit.enable": "true", "paddock.audit.file": log}).use_tls(keys, "server", "client")
        root = self.cluster.start().wait_etcd().gateway().enable_auth("root password")
        then = root.put("/a/secret", "old")
        root.delete("/a/secret")
        self.assertNotIn("secret", self.undo("/a/", "--at", then, "--dry-run", code=4))
        self.undo("/a/", "--at", then, "--digest", "super")
        self.assertEqual(root.get("/a/secret"), "old")
        self.wait_for("the audit log", lambda: re.search(r"super.*127.0.0.1.*etcdPut.*/a/secret.*success", log.read_text()))
        self.assertRegex(log.read_text(), r"(?s)etcdRestore\sresult=failure.*etcdRestore\sznode=/paddock-etcd/a/\s")
        self.assertEqual(log.read_text().count("etcdPut"), 2)

    def test_another_local_user_needs_a_login(self):
        self.start()[0].put("/a")
        address = self.cluster[1].address
        with as_another_user(self):
            other = UndoSession(address, timeout_ms=60000)
        self.assertEqual(other.undo_outcome(), DENIED)
        self.assertEqual(UndoSession(address, timeout_ms=60000).undo_outcome(), 0)

    def test_the_client_port_opens_no_way_to_protected_keys_that_the_admin_port_does_not(self):
        client, = self.start()
        then = client.put("/a")
        remote = RemoteSession(self.cluster[1].address, timeout_ms=60000)
        self.assertEqual(remote.undo_outcome(), DENIED)
        self.paddock("setAcl", "/", "world:anyone:cdrwa,ip:127.0.0.0/24:cdrwa")
        self.assertEqual(remote.undo_outcome(), 0)
        client.enable_auth("root password")
        self.assertEqual(remote.undo_outcome(), DENIED)
        self.undo("/a", "--at", then)
        self.cluster.kill()
        self.cluster[1].settings["admin.snapshot.enabled"] = "false"
        self.cluster.start().wait_etcd()
        self.undo("/a", "--at", then, code=4)
        self.undo("/a", "--at", then, "--digest", "super")


class Times(UndoCase):
    def test_a_time_or_a_zxid_selects_a_revision_with_and_without_a_change_history(self):
        for hours in 168, 0:
            too_early = moment()
            client, = self.start(settings={"paddock.history.hours": hours}, name=str(hours))
            marks = {client.put("/a", str(number)): moment() for number in range(3)}
            zxid = self.cluster[1].srvr("Zxid")
            client.delete("/a")
            self.assertEqual(self.revision_at(zxid), 4)
            self.assertIn("That point is --at 3", self.undo("/a", "--at", marks[3], "--dry-run"))
            self.cluster.kill()
            self.cluster.start().wait_etcd()
            self.assertEqual([self.revision_at(when) for when in marks.values()], list(marks))
            self.assertIn("before the etcd keyspace was created", self.undo("/a", "--at", too_early, code=1))
            client.compact(3)
            self.assertEqual(self.revision_at(marks[3]), 3)
            self.assertRegex(self.undo("/a", "--at", marks[2], code=1), "compacted.*etcd restore --from")
            self.cluster.kill()

    def test_a_stray_timestamp_is_ignored_and_a_repeated_time_is_refused(self):
        clock = self.directory / "clock"
        clock.touch()

        def set_clock(hours):
            with clock.open("r+b") as file:
                file.write(struct.pack("q", hours * HOUR_MS))

        set_clock(-10)
        self.make()[1].environment |= {**preload_environment(cases.options.shim), "PADDOCK_CLOCK_FILE": str(clock)}
        client = self.cluster.start().wait_etcd().gateway()
        client.put("/a", "first")
        set_clock(-8)
        client.put("/a", "stray")
        set_clock(-10)
        good = client.put("/a", "good")
        set_clock(-5)
        later, twice = client.put("/a", "later"), moment(-5 * HOUR_MS)
        self.assertEqual([self.revision_at(moment(hours * HOUR_MS)) for hours in (-9, -7)], [good, good])
        client.put("/a", "next")
        set_clock(-6)
        last = client.put("/a", "set back")
        self.assertRegex(self.undo("/a", "--at", twice, code=2), f"ambiguous.*: {later} or {last}")

    def test_a_time_before_an_import_or_a_restore_is_refused_and_one_just_after_it_is_not(self):
        client, = self.start()
        snapshot = etcd_snapshot.write(self.directory / "small.db", [etcd_snapshot.put(n, 0, b"/a", b"%d" % n) for n in (2, 3)])
        folder = self.directory / "backups"
        for words in ("etcd", "import", snapshot), ("restore", "--from", folder):
            before = moment()
            self.paddock(*words, "--yes")
            self.cluster.wait_etcd()
            self.wait_for("the leader's note of the time", lambda: subprocess.run(
                self.command("etcd", "restore", "--all-keys", "--dry-run", "--at", moment()), capture_output=True,
                check=False).returncode == 0)
            after = moment()
            client.delete("/a")
            self.assertIn("before an import, a restore", self.undo("/a", "--at", before, code=1))
            self.undo("/a", "--at", after)
            self.assertEqual(client.get("/a"), "3")
            self.paddock("backup", folder)
            client.put("/a", "after the backup")


class Backups(UndoCase):
    def setUp(self):
        super().setUp()
        self.folder = self.directory / "backups"

    def test_a_prefix_returns_from_a_backup_and_other_keys_znodes_and_sessions_stay(self):
        client, = self.start()
        choose, leases = random.Random(1), [client.grant(600) for _ in range(4)]
        for step in range(200):
            key = f"/{choose.choice('abc')}/{choose.randrange(30):02}"
            if step % 25 == 10:
                client.call("kv/deleterange", {"key": key.encode(), "range_end": key.encode()[:-1] + b"~"})
            elif step in (100, 150):
                client.call("lease/revoke", {"ID": leases.pop()})
            elif step % 7 == 0:
                client.delete(key)
            else:
                client.put(key, str(step), lease=choose.choice([0, 0, *leases]))
        client.put("/b/ended", "old", lease=leases[0])
        client.put("/b/live", "old", lease=leases[1])
        saved = client.range("/b/", prefix=True)["kvs"]
        self.paddock("backup", self.folder)
        session = Session(self.cluster[1].address, timeout_ms=60000)
        session.call("create", create_body("/mine", flags=1))
        client.call("lease/revoke", {"ID": leases[0]})
        client.delete("/", prefix=True)
        client.put("/a/new")
        client.compact(client.put("/b/new"))

        wanted = {kv["key"]: (kv["value"], kv.get("lease")) for kv in saved if kv.get("lease") != leases[0]}
        with client.watch("/", prefix=True) as watch:
            self.assertIn("- /b/new (not in the backup)", self.undo("/b/", "--from", self.folder, "--include-held"))
            self.assertEqual({event["kv"]["key"] for event in watch.events(len(wanted) + 1)}, {*wanted, "/b/new"})
        found = {kv["key"]: (kv.get("value"), kv.get("lease")) for kv in self.everything(client)["kvs"]}
        self.assertEqual(found, wanted | {"/a/new": (None, None)})
        self.assertEqual(session.call("exists", path_body("/mine"))[1], 0)
        self.assertIn("Nothing has to be done", self.undo("/b/", "--from", self.folder))

    def test_a_wrong_prefix_a_damaged_backup_or_a_restore_meanwhile_changes_nothing(self):
        client, = self.start()
        client.put("/a/key", "saved")
        self.paddock("backup", self.folder)
        client.put("/a/key", "new")
        command = self.asking("--prefix", "/a/", "--from", self.folder)
        self.paddock("restore", "--from", self.folder, "--yes")
        self.assertIn("has replaced the etcd keyspace", self.answer_yes(command, code=1))

        now = client.put("/b/key")
        self.assertIn("no key with the prefix '/b/' in that backup", self.undo("/b/", "--from", self.folder, code=1))
        self.undo("/a/", "--from", self.directory / "missing", code=1)
        for block in (self.folder / "blocks").glob("*/*"):
            block.write_bytes(block.read_bytes()[:-1])
        self.assertIn("cannot be restored", self.undo("/a/", "--from", self.folder, code=1))
        self.assertEqual(self.revision(client), now)


class ZnodeCommands(UndoCase):
    def test_they_name_the_tool_that_sees_the_keys(self):
        client, = self.start()
        client.put("/config/mode")
        zxid, path = self.cluster[1].srvr("Zxid"), "/paddock-etcd/config"
        client.delete("/config/mode")
        for words in (("history", path), ("history", "-r", path), ("history", "purge", path), ("get", "--at", zxid, path),
                      ("ls", "--at", zxid, path), ("tree", "--at", zxid, path), ("diff", "--at", zxid, path),
                      ("restore", "--yes", "--at", zxid, path), ("watch", "--from", zxid, path),
                      ("history", "/config"), ("get", "--at", zxid, "/config"), ("restore", "--at", zxid, "/config")):
            with self.subTest(words):
                self.assertIn("paddock etcd restore --prefix /config --at", self.paddock(*words, code=1))
        self.assertNotIn("Nothing has changed", self.paddock("history", path, code=1))
        self.assertIn("does not cover etcd's keys", self.paddock("restore", "--yes", "--at", zxid, "/"))
        for command in "ls", "get", "stat", "find", "du", "tree", "deleteall", "watch", "addWatch":
            with self.subTest(command):
                self.assertIn("etcdctl", self.paddock(command, path, code=1))
        self.assertIn("etcdctl", self.paddock("ls", "/paddock-etcd", code=4))
        self.assertNotIn("etcd", self.paddock("get", "/config", code=1))


if __name__ == "__main__":
    cases.parse(("--shell", {"required": True}))
    cases.run()
