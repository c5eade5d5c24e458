#!/usr/bin/env python3
"""`etcdctl snapshot save` and `endpoint hashkv`. A real etcd and `paddock etcd import` restore the files.

  snapshots.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import base64
import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PATIENT, EtcdCluster, etcd_program, run
from harness.etcd_cases import EVERYTHING, EtcdCase


def puts(numbers, value):
    return [{"request_put": {"key": b"/many/%05d" % number, "value": value}} for number in numbers]


class Snapshots(EtcdCase):
    def save(self, *flags, server=1):
        path = self.directory / "snapshot.db"
        run(etcd_program("etcdctl"), "--endpoints", self.cluster.endpoints(server), "--dial-timeout=60s", *flags,
            "snapshot", "save", path)
        return path

    @staticmethod
    def status(path):
        return json.loads(run(etcd_program("etcdutl"), "snapshot", "status", "--write-out=json", path))

    def restore_in_etcd(self, path, *flags):
        etcd = EtcdCluster(self.directory / "etcd")
        self.addCleanup(etcd.kill)
        own = ("--name=", "--data-dir=", "--initial-")
        run(etcd_program("etcdutl"), "snapshot", "restore", path, *flags,
            *[word for word in map(str, etcd[1].command) if word.startswith(own)])
        return etcd.start().gateway()

    def restore_in_paddock(self, path):
        self.cluster.kill()
        client, = self.start(settings=PATIENT, name="imported")
        self.paddock("etcd", "import", "--yes", path)
        return client

    @staticmethod
    def content(client, compacted, changes):
        """What must be the same after a restore."""
        now = client.call("kv/range", EVERYTHING)
        with client.stream("watch", {"create_request": EVERYTHING | {"start_revision": compacted}}) as watch:
            events = watch.events(changes)
        leases = [client.call("lease/timetolive", {"ID": lease["ID"], "keys": True})
                  for lease in client.call("lease/leases")["leases"]]
        return {"revision": now["header"]["revision"], "keys": now["kvs"], "events": events,
                "old keys": client.call("kv/range", EVERYTHING | {"revision": compacted})["kvs"],
                "leases": {lease["ID"]: (lease["grantedTTL"], sorted(lease.get("keys", []))) for lease in leases}}

    @staticmethod
    def hashes(client, revisions):
        return [client.call("maintenance/hashkv", {"revision": revision}) | {"header": None} for revision in revisions]

    def test_etcd_and_paddock_serve_the_keys_the_history_the_leases_and_the_logins_of_a_snapshot(self):
        client = self.start(3, PATIENT)[0]
        for first in range(0, 3000, 100):  # enough leaves for two levels of branches
            client.txn(success=puts(reversed(range(first, first + 100)), b"v" * 1400))
        client.put("/large", bytes(range(256)) * 6000)
        client.put(b"\0\xff")
        compacted = client.delete("/many/0001", prefix=True)["header"]["revision"]
        client.put("/app/leased", "1", lease=client.grant(3600, -5))
        client.grant(7200, 9)
        client.put("/many/00000", "changed")
        client.delete("/many/0002", prefix=True)
        client.compact(compacted)
        client.add_user("alice", "pässword", "/app/")
        root = client.enable_auth("secret")
        expected = self.content(root, compacted, 22)
        revisions = 0, compacted, compacted + 1
        hashes = self.hashes(root, revisions)

        path = self.save("--user=root:secret", server=self.cluster.followers()[0])
        status = self.status(path)
        self.assertEqual((status["revision"], status["totalKey"]), (int(expected["revision"]), len(expected["keys"])))
        etcd = self.restore_in_etcd(path)
        self.assertEqual(self.hashes(etcd.login("root", "secret"), revisions), hashes)
        for restored in etcd, self.restore_in_paddock(path):
            root = restored.login("root", "secret")
            for name, found in self.content(root, compacted, 22).items():
                self.assertTrue(found == expected[name], name)
            self.assert_refused("compacted", root.get, "/large", revision=compacted - 1)
            alice = restored.login("alice", "pässword")
            self.assertEqual(alice.get("/app/leased"), "1")
            self.assert_refused("permission denied", alice.get, "/large")
            # This makes bbolt merge and free all pages.
            revision = root.delete("/many/", prefix=True)["header"]["revision"]
            root.call("lease/revoke", {"ID": -5})
            root.call("kv/compaction", {"revision": revision + 1, "physical": True})
            self.assertEqual(list(root.items("/")), ["/large"])

    def test_an_empty_keyspace_is_restored(self):
        self.start(settings=PATIENT)
        path = self.save()
        self.assertEqual(self.status(path)["totalKey"], 0)
        for restored in self.restore_in_etcd(path), self.restore_in_paddock(path):
            self.assertEqual(restored.put("first"), 2)

    def test_a_revision_without_a_change_does_not_go_back(self):
        client, = self.start(settings=PATIENT)
        client.put("kept", "1")
        path = self.save()
        for _ in range(5):
            client.put("kept", "2")
        client.delete("kept")
        self.paddock("etcd", "import", "--yes", path)  # raises the revision
        revision = client.range("kept")["header"]["revision"]
        path = self.save()
        self.assertEqual((self.status(path)["revision"], self.status(path)["totalKey"]), (revision, 1))
        etcd = self.restore_in_etcd(path, "--bump-revision=100", "--mark-compacted")
        self.assertEqual((etcd.get("kept"), etcd.put("next")), ("1", revision + 101))

    def test_only_root_gets_a_snapshot_or_a_hash_and_the_gateway_sends_the_same_file(self):
        client, = self.start(settings=PATIENT)
        client.put("/app/key", "value" * 20000)
        client.add_user("alice", "password", "/")
        root = client.enable_auth("secret")
        for other, message in (client, "user name is empty"), (client.login("alice", "password"), "permission denied"):
            self.assert_refused(message, other.call, "maintenance/hashkv")
            with other.stream("maintenance/snapshot", {}) as stream:
                self.assert_refused(message, stream.next_raw)
        with root.stream("maintenance/snapshot", {}) as stream:
            file = b"".join(base64.b64decode(message["blob"]) for message in iter(stream.next_raw, None))
        self.assertTrue(file == self.save("--user=root:secret").read_bytes())

    def test_etcdctl_shows_one_hash_for_all_servers(self):
        client = self.start(3, PATIENT)[0]
        revision = client.put("a", "1")
        client.put("a", "2")
        hashes = [{entry["HashKV"]["hash"] for entry in json.loads(self.cluster.etcdctl("endpoint", "hashkv", "-w=json", flag))}
                  for flag in ("--rev=0", f"--rev={revision}")]
        self.assertEqual([len(found) for found in hashes], [1, 1])
        self.assertNotEqual(*hashes)


if __name__ == "__main__":
    cases.parse(("--shell", {"required": True}))
    etcd_program("etcdutl")
    cases.run()
