#!/usr/bin/env python3
"""`paddock etcd import`, with snapshots that were recorded from etcd and with generated ones.

  etcd_import.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import gzip
import json
import struct
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import etcd_cases, etcd_snapshot
from harness.etcd_cases import EVERYTHING, EtcdCase
from harness.jute import Reader, Writer
from harness.wire import Session, create_body, path_body

TESTS = Path(__file__).resolve().parents[1]
SMALL = TESTS / "fuzz/corpus/etcd_snapshot/small"  # a=3 and c=4, at revision 6
BEGIN, ADD, COMMIT = 1, 2, 3
ASK_SERVER = 2003


class Import(EtcdCase):
    def recorded(self, version):
        path = self.directory / f"{version}.db"
        path.write_bytes(gzip.decompress((TESTS / f"vectors/etcd/{version}.db.gz").read_bytes()))
        return path, json.loads(gzip.decompress((TESTS / f"vectors/etcd/{version}.json.gz").read_bytes()))

    def load(self, path, *words, **options):
        return self.paddock("etcd", "import", "--yes", *words, path, **options)

    def step(self, session, step, keys=()):
        """Sends one request of an import of a single key, as the command does. Returns the message of a refusal."""
        request = Writer().int(step).long(77).long(2).long(0).bool(False).long(0).long(1).long(0).int(len(keys))
        for key in keys:
            request.int(0).long(2).long(0).buffer(etcd_snapshot.put(2, 0, key, b"staged")[1])
        fragment = Writer().long(0).bool(True).buffer(request.bytes()).bytes()
        session.xid += 1
        session.wire.send(struct.pack(">ii", session.xid, ASK_SERVER) + Writer().text("etcd_import").buffer(fragment).bytes())
        reply = Reader(session.reply()[3].buffer())
        reply.int()
        return reply.text()

    def node_count(self):
        return int(self.cluster.wait_etcd(1)[1].metrics()["paddock_etcd_znodes"])

    def test_every_server_serves_what_etcd_served_and_zookeeper_clients_notice_nothing(self):
        for version in "3.4.23", "3.7.4":
            path, expected = self.recorded(version)
            self.start(3, name=version)
            session = Session(self.cluster[1].address, timeout_ms=60000)
            session.call("create", create_body("/mine", flags=1))
            shown = self.paddock("etcd", "import", path, text="yes\n", server=self.cluster.followers()[0])
            self.assertIn("1193 keys", shown)
            self.assertIn("3 users and 1 role; authentication is enabled", shown)
            self.assertEqual(session.call("exists", path_body("/mine"))[1], 0)
            self.cluster.kill(2)
            self.cluster.start().wait_etcd()
            for number in self.cluster.members:
                root = self.cluster.gateway(number).login("root", "root secret")
                now = root.call("kv/range", EVERYTHING)
                self.assertEqual(now["header"]["revision"], expected["now"]["header"]["revision"])
                self.assertTrue(now["kvs"] == expected["now"]["kvs"])
            old = root.call("kv/range", EVERYTHING | {"revision": expected["compacted"]})
            self.assertTrue(old["kvs"] == expected["at_compaction"]["kvs"])
            self.assert_refused("compacted", root.get, "/app/0000", revision=expected["compacted"] - 1)
            with root.watch("/app/", prefix=True, start_revision=16) as watch:
                self.assertEqual([event["kv"]["mod_revision"] for event in watch.events(12)], [16, 20] + [21] * 10)

            alice = self.cluster.gateway(1).login("alice", "pässword")
            self.assertEqual(alice.get("/app/0001"), "created again")
            self.assert_refused("permission denied", alice.get, "/large")
            self.assertGreater(int(root.call("lease/timetolive", {"ID": -5})["TTL"]), 6000)
            root.call("lease/revoke", {"ID": 4660})
            self.assertEqual((root.get("/leased"), root.put("next")), (None, 23))
            self.cluster.kill()

    def test_nothing_changes_without_consent_or_with_a_bad_file(self):
        client, = self.start()
        nodes, whole, bad = self.node_count(), SMALL.read_bytes(), self.directory / "bad.db"
        self.assertIn("2 keys", self.paddock("etcd", "import", "--dry-run", SMALL))
        self.assertIn("Nothing was changed", self.paddock("etcd", "import", SMALL, text="no\n", code=1))
        for content, message in ((whole[:9000], "truncated"), (whole[:-32], "no checksum"), (b"", "empty"),
                                 (whole[:9000] + b"\xff" + whole[9001:], "damaged"), (gzip.compress(whole), "gzip")):
            bad.write_bytes(content)
            self.assertIn(message, self.load(bad, code=1))
        self.assertIn("No such file", self.load(self.directory / "missing", code=1))
        self.assertIn("directory", self.load(self.directory, code=1))
        large = etcd_snapshot.write(bad, [etcd_snapshot.put(2, 0, b"huge", bytes(3 << 20))])
        self.assertRegex(self.load(large, code=1), '"huge" has .* jute.maxbuffer')
        self.assertEqual(self.node_count(), nodes)
        bad.write_bytes(whole[:-32])
        self.load(bad, "--skip-hash-check")
        self.assertEqual(client.get("a"), "3")

    def test_a_keyspace_in_use_is_refused_and_its_revision_never_goes_back(self):
        client, = self.start()
        for _ in range(8):
            client.put("mine")
        self.assertIn("not empty", self.load(SMALL, code=1))
        seen = client.delete("mine")["header"]["revision"]
        client.call("auth/role/add", {"name": "role"})
        self.assertIn("users or roles", self.load(SMALL, code=1))
        client.call("auth/role/delete", {"role": "role"})
        with client.watch("a") as watch:
            self.load(SMALL)
            self.assertEqual(watch.next()["compact_revision"], seen + 2)
        found = client.range("a")
        self.assertEqual((found["header"]["revision"], found["kvs"][0]["mod_revision"]), (seen + 2, 4))

    def test_an_interrupted_import_is_invisible_is_cleaned_up_and_can_be_repeated(self):
        clients = self.start(3)
        nodes = self.node_count()
        session = Session(self.cluster[self.cluster.followers()[0]].address, timeout_ms=60000)
        self.assertEqual([self.step(session, BEGIN), self.step(session, ADD, [b"staged"])], ["", ""])
        self.assertGreater(self.node_count(), nodes)
        self.cluster.kill_leader()
        self.cluster.start().wait_etcd()
        self.cluster.wait_for("the clean-up", lambda: self.node_count() == nodes)
        for client in clients:
            found = self.everything(client)
            self.assertEqual((found["header"]["revision"], found.get("kvs")), (1, None))

        session = Session(self.cluster[1].address, timeout_ms=60000)
        self.assertEqual([self.step(session, BEGIN), self.step(session, ADD, [b"staged"])], ["", ""])
        self.load(SMALL)
        self.assertNotEqual(self.step(session, COMMIT), "")
        self.assertEqual([kv["key"] for kv in self.everything(clients[2])["kvs"]], ["a", "c"])

    def test_a_write_during_the_import_is_kept_and_the_import_refused(self):
        client, = self.start()
        session = Session(self.cluster[1].address, timeout_ms=60000)
        self.assertEqual([self.step(session, BEGIN), self.step(session, ADD, [b"staged"])], ["", ""])
        client.put("mine")
        self.assertIn("not empty", self.step(session, COMMIT))
        self.assertEqual([kv["key"] for kv in self.everything(client)["kvs"]], ["mine"])

    def test_the_command_starts_again_when_the_leader_dies(self):
        changes = [etcd_snapshot.put(2 + number, 0, b"key%05d" % number, b"value") for number in range(10000)]
        path = etcd_snapshot.write(self.directory / "many.db", changes)
        self.start(3)
        follower = self.cluster.followers()[0]
        with subprocess.Popen(self.command("etcd", "import", "--yes", path, server=follower)) as command:
            self.cluster[follower].wait_logged("event=etcd_import_begins", 120)
            self.cluster.kill_leader()
        self.assertEqual(command.returncode, 0)
        found = self.everything(self.cluster.gateway(follower), count_only=True)
        self.assertEqual((found["count"], found["header"]["revision"]), (10000, 10001))

    def test_the_history_up_to_a_huge_deletion_is_left_out(self):
        keys = [b"%05d" % number for number in range(66000)]
        changes = [etcd_snapshot.put(2, 0, b"old", b"kept")]
        changes += [etcd_snapshot.put(3 + number // 100, number % 100, key, b"") for number, key in enumerate(keys)]
        changes += [etcd_snapshot.deletion(700, sub, key) for sub, key in enumerate(keys)]
        changes += [etcd_snapshot.put(700, len(keys), b"last", b"kept"), etcd_snapshot.put(705, 0, b"new", b"kept")]
        client, = self.start()
        self.assertIn("history up to it is left out", self.load(etcd_snapshot.write(self.directory / "huge.db", changes)))
        found = self.everything(client, revision=701)
        self.assertEqual(([kv["key"] for kv in found["kvs"]], found["header"]["revision"]), (["last", "old"], 705))

    def test_watchers_get_the_deletions_at_the_compaction_revision(self):
        changes = [etcd_snapshot.put(2, 0, b"/kept", b"1"), etcd_snapshot.deletion(5, 0, b"/a"), etcd_snapshot.deletion(5, 1, b"/b"),
                   etcd_snapshot.put(6, 0, b"/a", b"again")]
        client, = self.start()
        path = etcd_snapshot.write(self.directory / "compacted.db", changes, compacted=5)
        self.assertIn("2 keys, with a history of 4 changes", self.load(path))
        for _ in "imported", "restarted":
            with client.watch("/", prefix=True, start_revision=5, prev_kv=True) as watch:
                events = [(event.get("type"), event["kv"]["key"], event.get("prev_kv")) for event in watch.events(3)]
            self.assertEqual(events, [("DELETE", "/a", None), ("DELETE", "/b", None), (None, "/a", None)])
            self.assertEqual(client.items("/", revision=5), {"/kept": "1"})
            self.assert_refused("compacted", client.get, "/a", revision=1)
            self.cluster.kill()
            self.cluster.start().wait_etcd()

    def test_the_quota_and_the_permissions_of_the_root_apply(self):
        self.start(settings={"paddock.etcd.quotaBytes": 1 << 20})
        self.assertIn("paddock.etcd.quotaBytes", self.load(self.recorded("3.7.4")[0], code=1))
        self.paddock("setAcl", "/", "world:anyone:r")
        self.load(SMALL, code=4)
        self.load(SMALL, "--digest", "super")


if __name__ == "__main__":
    etcd_cases.main()
