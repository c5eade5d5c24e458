#!/usr/bin/env python3
"""`paddock import`, `diff --versions`, and what copies and the health check say about sequence counters.

  tree_import.py SERVER --shell PADDOCK [--source apache] [--directory DIR] [test names]
"""
import os
import random
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.etcd_cases import SUPER_PASSWORD
from harness.fake_keeper import FakeKeeper
from harness.servers import Server, free_port
from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl

KEEPER_NODES = {"/keeper": 0, "/keeper/api_version": 0}


class ImportCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.target = self.make_server()

    def paddock(self, server, *words, code=0):
        done = subprocess.run([cases.options.shell, "-s", f"127.0.0.1:{server.port}", *map(str, words)], text=True, check=False,
                              capture_output=True, timeout=300, env=os.environ | {"PADDOCK_PASSWORD": SUPER_PASSWORD})
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def run_import(self, source, *words, code=0):
        return self.paddock(source, "import", "--data-dir", self.target.settings["dataDir"], *words, code=code)

    def assert_refused(self, source, text, code=1):
        self.assertIn(text, self.run_import(source, code=code))
        self.assertFalse(self.target.settings["dataDir"].exists())

    def connect(self, server):
        client = KazooClient(f"127.0.0.1:{server.port}", timeout=40, auth_data=[("digest", "super:" + SUPER_PASSWORD)])
        client.start(60)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client


class FromZooKeeper(ImportCase):
    def setUp(self):
        super().setUp()
        self.source = Server(cases.options.source or cases.options.server, self.directory / "source", free_port())
        self.addCleanup(self.source.kill)
        self.old = self.connect(self.source.start())

    def fill(self, choose):
        paths = [self.old.create("/app", None)]
        for _ in range(300):
            path, step = choose.choice(paths), choose.randrange(5)
            if step == 0:
                self.old.set(path, choose.randbytes(choose.randrange(50)))
            elif step == 1:
                self.old.set_acls(path, [make_digest_acl(choose.choice("abc"), "pw", all=True), make_acl("world", "anyone", read=True)])
            elif step == 2:
                self.old.delete(self.old.create(path + "/gone-", sequence=True))
            else:
                paths.append(self.old.create(path + "/n-", choose.choice([None, b"", b"x"]), sequence=True))
        return paths

    def test_a_new_ensemble_has_the_same_data_acls_stats_and_counters(self):
        paths = self.fill(random.Random(1))
        self.paddock(self.source, "setquota", "-n", 1000, self.old.create("/limited"))
        self.old.create("/locks/n-", ephemeral=True, sequence=True, makepath=True)
        ensemble = Ensemble(self.directory / "new", [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        self.target = ensemble[1]
        self.assertIn("Ephemeral nodes that are left out: 1", self.run_import(self.source, "--digest", "super"))
        self.assertIn("is not empty", self.run_import(self.source, code=1))
        ensemble.start().wait_leader()
        new = self.connect(ensemble[3])
        self.paddock(ensemble[3], "diff", "--versions", f"zk://127.0.0.1:{self.source.port}/", "/")
        self.assertIn("1000", self.paddock(ensemble[3], "listquota", "/limited"))
        self.assertEqual(new.get_children("/locks"), [])
        for path in paths:
            self.assertEqual((new.get(path), new.get_acls(path)), (self.old.get(path), self.old.get_acls(path)))
        for path in ["", "/locks", *paths]:
            self.assertEqual(new.create(path + "/next-", sequence=True), self.old.create(path + "/next-", sequence=True))
        self.assertGreater(new.set("/app", b"").mzxid, self.old.last_zxid)

    def test_an_unreadable_node_or_a_masked_acl_is_named_and_nothing_is_written(self):
        owner = make_digest_acl("ann", "pw", all=True)
        self.old.create("/secret", acl=[owner])
        self.assert_refused(self.source, "/secret", code=4)
        self.old.set_acls("/secret", [owner, make_acl("world", "anyone", read=True)])
        self.assert_refused(self.source, "/secret", code=4)

    def test_a_copy_names_the_import_and_diff_shows_what_it_has_lost(self):
        self.old.create("/table/log", makepath=True)
        self.assertNotIn("import", self.paddock(self.source, "cp", "-r", "/table", "/copy"))
        self.old.delete(self.old.create("/table/log/n-", sequence=True))
        self.old.set("/table/log", b"")
        self.assertIn("paddock import", self.paddock(self.source, "mirror", "/table", "/copy"))
        self.paddock(self.source, "diff", "/table", "/copy")
        self.assertEqual(self.paddock(self.source, "diff", "--versions", "/table", "/copy", code=1),
                         "+- /log (version: 1 and 0) (counter: 1 and 0)\n")
        self.paddock(self.source, "diff", "--versions", "/table", "json:none.json", code=2)


class FromKeeper(ImportCase):
    def keeper(self, cversions, **more):
        source = FakeKeeper(cversions, **more)
        self.addCleanup(source.stop)
        return source

    def check_converted_counter(self, system_nodes):
        """After a conversion from ZooKeeper, cversion is the counter itself. ZooKeeper's rule would halve it."""
        source = self.keeper(system_nodes | {"/zookeeper": 0, "/log": 40}, zxid=5000 << 32)
        self.assertIn("upper bound", self.run_import(source))
        new = self.connect(self.target.start())
        self.paddock(self.target, "diff", "--versions", f"zk://127.0.0.1:{source.port}/log", "/log")
        self.assertEqual(new.create("/log/n-", sequence=True), "/log/n-0000000040")
        self.assertEqual(sorted(new.get_children("/")), ["log", "zookeeper"])
        self.assertGreater(new.last_zxid, source.zxid)

    def test_a_counter_of_converted_data_is_not_lowered(self):
        self.check_converted_counter(KEEPER_NODES)

    def test_a_keeper_without_its_system_nodes_is_recognized(self):
        self.check_converted_counter({})

    def test_a_change_of_a_node_that_was_already_read_fails_the_import(self):
        source = self.keeper({"/a": 0, "/b": 1, "/b/last": 0})
        source.before_read = lambda path: path == "/b/last" and source.cversions.update({"/a": 2})
        self.assert_refused(source, "changed during the import, at /a")

    def test_a_path_that_zookeeper_forbids_is_named(self):
        self.assert_refused(self.keeper({"/a\nb": 0}), '"/a\\nb" is not valid')

    def test_health_names_the_counter_that_is_nearest_to_its_end(self):
        source = self.keeper(KEEPER_NODES | {"/wrapped": 2**31 + 5, "/high": 2_000_000_000, "/rising": (3 << 29) - 1})
        self.assert_refused(source, "/wrapped may exceed")
        self.run_import(source, "--allow-exhausted")
        new = self.connect(self.target.start())
        for path in "/wrapped", "/high":
            self.assertIn(path, self.paddock(self.target, "health", code=1))
            new.delete(path)
        self.assertEqual(int(self.target.metrics()["paddock_sequence_numbers_left"]), 1 << 29)
        new.create("/rising/child")
        self.assertEqual(int(self.target.metrics()["paddock_sequence_numbers_left"]), (1 << 29) - 1)


if __name__ == "__main__":
    cases.parse(("--shell", {"required": True}), ("--source", {}))
    cases.run()
