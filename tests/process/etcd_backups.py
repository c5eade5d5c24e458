#!/usr/bin/env python3
"""`paddock backup`, `restore --from` and the commands that walk the whole tree, on an ensemble that has etcd keys.

  etcd_backups.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import etcd_cases
from harness.etcd_cases import EtcdCase

LARGE = "x" * ((3 << 19) - 100)


class Backups(EtcdCase):
    def setUp(self):
        super().setUp()
        self.folder = self.directory / "backups"

    def restore(self, *words, **options):
        shown = self.paddock("restore", "--from", self.folder, "--yes", *words, **options)
        self.cluster.wait_etcd()
        return shown

    def test_a_restore_brings_keys_and_leases_back_at_a_higher_revision(self):
        clients = self.start(3)
        first = clients[0]
        first.put("large", LARGE)
        first.put("leased", lease=first.grant(600, 7))
        first.put("key", "saved")
        saved = self.everything(first)
        self.paddock("backup", self.folder)
        first.call("lease/revoke", {"ID": 7})
        first.delete("large")
        first.put("later")
        seen = first.put("key", "changed")
        self.cluster.wait_etcd()  # a server that lags would send the put to its new watcher
        watches = [self.enterContext(client.watch("key")) for client in clients]

        shown = self.restore()
        self.assertIn("etcd's keys, leases and users are replaced", shown)
        self.assertNotIn("paddock-etcd", shown)
        for client, watch in zip(clients, watches):
            self.assertGreater(watch.next()["compact_revision"], seen + 1)
            restored = self.everything(client)
            self.assertTrue(restored["kvs"] == saved["kvs"])
            self.assertGreater(restored["header"]["revision"], seen)
            self.assertEqual(restored["header"]["cluster_id"], saved["header"]["cluster_id"])
            self.assert_refused("compacted", client.get, "key", revision=seen)
        first.call("lease/revoke", {"ID": 7})
        self.assertIsNone(first.get("leased"))
        seen = first.put("key", "again")
        self.restore(server=2)
        self.cluster.kill()
        self.cluster.start().wait_etcd()
        self.assertEqual((first.get("key"), first.get("large") == LARGE), ("saved", True))
        self.assertGreater(first.put("key"), seen)

    def test_after_the_loss_of_all_disks_no_revision_goes_back_and_users_return(self):
        client, = self.start()
        client.put("key", "saved")
        root = client.enable_auth("root password")
        self.paddock("backup", "--digest", "super", self.folder)
        seen = max(root.put("key", "lost") for _ in range(20))
        self.assertIn("etcd's authentication is enabled", self.paddock("restore", "--from", self.folder, "--yes", code=4))
        self.cluster.kill()

        client, = self.start(name="new")
        self.restore()
        root = client.login("root", "root password")
        self.assertEqual(root.get("key"), "saved")
        with root.watch("key", start_revision=seen + 1) as watch:
            self.assertGreater(watch.next()["compact_revision"], seen)
        self.assertEqual(root.call("cluster/member/list")["members"][0]["clientURLs"],
                         [self.cluster.endpoints(scheme="http://")])

    def test_a_backup_from_before_the_etcd_port_empties_the_keyspace(self):
        self.make()
        port = self.cluster[1].settings.pop("paddock.etcd.port")
        self.cluster.start()
        self.paddock("create", "/znode")
        self.paddock("backup", self.folder)
        self.assertIn("paddock.etcd.port", self.paddock("etcd", "import", "--yes", Path(__file__).parents[1] /
                                                        "fuzz/corpus/etcd_snapshot/small", code=1))
        self.cluster.kill()
        self.cluster[1].settings["paddock.etcd.port"] = port
        client = self.cluster.start().wait_etcd().gateway()
        seen = client.put("key")
        self.assertIn("all etcd keys, leases and users are deleted", self.restore())
        self.assertIsNone(client.get("key"))
        self.assertGreater(client.put("key"), seen)
        self.paddock("stat", "/znode")

    def test_commands_on_the_whole_tree_leave_the_keyspace_alone(self):
        client, = self.start()
        client.put("large", LARGE)
        self.paddock("create", "/znode", "data")
        point = self.paddock("stat", "/znode").split("mZxid = ")[1].split()[0]
        client.put("key", "value")
        self.paddock("set", "/znode", "changed")
        copy = f"json:{self.directory}/tree.json"
        for words in (("ls", "-R", "/"), ("tree", "/"), ("du", "/"), ("find", "/"), ("cp", "-r", "/", copy), ("diff", "/", copy),
                      ("restore", "--yes", "--at", point, "/")):
            with self.subTest(words):
                self.assertNotIn("paddock-etcd", self.paddock(*words))
        self.assertEqual((self.paddock("get", "/znode"), client.get("key")), ("data\n", "value"))
        self.cluster.stop()
        self.paddock("export", self.cluster[1].settings["dataDir"], self.directory / "exported")


if __name__ == "__main__":
    etcd_cases.main()
