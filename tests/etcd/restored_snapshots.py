#!/usr/bin/env python3
"""The ways from etcd's files into Paddock: directories of `etcdutl snapshot restore`, `--from`, and a member's database.

  restored_snapshots.py PADDOCKD --shell PADDOCK [--directory DIR] [test names]
"""
import re
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import etcd_program, run
from harness.etcd_cases import EtcdCase, main
from harness.etcd_entry import EntryCluster, entry_program


class SnapshotCase(EtcdCase):
    def members(self, names, is_etcd=False):
        cluster = EntryCluster(cases.options.server, self.directory, names)
        self.addCleanup(cluster.kill)
        for member in cluster if is_etcd else ():
            member.command = [etcd_program("etcd")]
        return cluster

    def save(self, cluster, name, *flags):
        run(etcd_program("etcdctl"), "--endpoints", cluster.endpoints(1), "--dial-timeout=60s", *flags, "snapshot", "save",
            self.directory / name)
        return self.directory / name

    def snapshot_with(self, value):
        """All of these snapshots have the same revision and number of records."""
        source = self.members([f"source-{value}"]).start()
        source.gateway().put("key", value)
        path = self.save(source, f"{value}.db")
        source.kill()
        return path

    def restore(self, member, path, keeps_rest=False):
        """Replaces the directory `member`, or with `keeps_rest` only snap and wal in it."""
        flags = [f"--{name}={value}" for name, value in member.flags.items() if name.startswith(("name", "initial-", "wal-"))]
        run(etcd_program("etcdutl"), "snapshot", "restore", path, "--data-dir", member.directory / "new", *flags)
        data = member.flags["data-dir"]
        data.mkdir(exist_ok=True)
        for name in ("member/snap", "member/wal") if keeps_rest else ("member",):
            shutil.rmtree(data / name, ignore_errors=True)
            (member.directory / "new" / name).rename(data / name)
        shutil.rmtree(member.directory / "new")

    def assert_stops(self, member, text):
        member.log_path.write_text("")
        member.start()
        self.assertEqual(member.process.wait(120), 1, member.log())
        self.assertIn(text, member.log())
        self.assertNotIn("ready to serve", member.log())
        member.process = None


class Directories(SnapshotCase):
    def test_a_majority_serves_etcds_history_leases_and_users_without_the_initial_flags(self):
        etcd = self.members(["etcd"], is_etcd=True).start()
        first = etcd.gateway().put("key", "old")
        etcd.gateway().put("key", "new", lease=etcd.gateway().grant(3600, 7))
        expected = self.everything(etcd.gateway().enable_auth("secret"))["kvs"]
        path = self.save(etcd, "etcd.db", "--user=root:secret")
        etcd.kill()
        cluster = self.members("abc")
        cluster[2].flags["wal-dir"] = cluster[2].directory / "wal"
        for member in cluster:
            self.restore(member, path)
            del member.flags["initial-cluster"], member.flags["initial-advertise-peer-urls"]
        before = (cluster[1].flags["data-dir"] / "member/snap/db").read_bytes()
        root = cluster.start(1, 2).gateway().login("root", "secret")
        self.assertEqual((self.everything(root)["kvs"], root.get("key", revision=first)), (expected, "old"))
        self.assertEqual(root.call("lease/timetolive", {"ID": 7})["grantedTTL"], "3600")
        self.assertEqual(root.put("later", "value"), first + 2)
        self.assertEqual(cluster.start().gateway(3, token=root.token).get("later"), "value")
        cluster.kill()
        self.assertEqual(cluster.start().gateway(2).login("root", "secret").get("later"), "value")
        self.assertEqual((cluster[1].flags["data-dir"] / "member/snap/db.restored").read_bytes(), before)

    def test_a_member_with_another_snapshot_stays_out_until_it_has_the_same(self):
        right, wrong = self.snapshot_with("right"), self.snapshot_with("wrong")
        cluster = self.members("abc")
        for member, path in zip(cluster, (right, right, wrong), strict=True):
            self.restore(member, path)
        cluster.start(1, 3, wait=False)
        cluster.wait_for("the conflict", lambda: all("event=another_history" in cluster[number].log() for number in (1, 3)))
        self.assertEqual(cluster.start(2).gateway(2).get("key"), "right")
        self.assertNotEqual(cluster.gateway(3).http("GET", "/health")[0], 200)
        cluster.kill(3)
        self.restore(cluster[3], right)
        self.assertEqual(cluster.start().gateway(3).get("key"), "right")

    def test_only_a_new_restore_replaces_the_data(self):
        path, cluster = self.snapshot_with("saved"), self.members("a")
        member, data = cluster[1], cluster[1].flags["data-dir"]
        self.restore(member, path)
        (data / "member.bak").mkdir()
        cluster.start().gateway().put("key", "later")

        def value_after(change):
            cluster.kill()
            change()
            return cluster.start().gateway().get("key")
        database = data / "member/snap/db"
        self.assertEqual(value_after(lambda: shutil.move(shutil.copy(database, member.directory), database)), "later")
        self.assertEqual(value_after(lambda: run("cp", "-r", data.rename(member.directory / "old"), data)), "later")
        self.assertEqual(value_after(lambda: self.restore(member, path, True)), "saved")
        self.assertEqual(value_after(lambda: self.restore(member, self.snapshot_with("other"), True)), "other")
        self.assertEqual(sorted(kept.name for kept in data.glob("member/paddock-*")), ["paddock-1", "paddock-2"])
        cluster.kill()
        database.write_text("damaged")
        self.assert_stops(member, "To continue with Paddock's data")
        command = re.search("run `(mv [^`]*)`", member.log())[1]
        self.assertEqual(value_after(lambda: run("sh", "-ec", command)), "other")
        cluster.kill()
        shutil.rmtree(data / "member/paddock")
        self.assert_stops(member, "has already been used")

    def test_an_interrupted_conversion_is_repeated(self):
        cluster = self.members("a")
        data = cluster[1].flags["data-dir"]
        self.restore(cluster[1], self.snapshot_with("saved"))
        (data / "member/myid.tmp").mkdir()
        self.assert_stops(cluster[1], "myid")
        (data / "member/myid.tmp").rmdir()
        self.assertEqual(cluster.start().gateway().get("key"), "saved")
        self.assertEqual(list(data.rglob("paddock-*")), [])

    def test_a_damaged_restore_and_one_in_which_etcd_has_run_are_refused(self):
        path, cluster = self.snapshot_with("saved"), self.members("a", is_etcd=True)
        member, data = cluster[1], cluster[1].flags["data-dir"]
        self.restore(member, path)
        cluster.start().kill()
        member.command = [entry_program(cases.options.server)]
        self.assert_stops(member, "etcd's own data")
        self.restore(member, path)
        run("truncate", "--size=8192", data / "member/snap/db")
        self.assert_stops(member, "member/snap/db")
        self.assertEqual([entry.name for entry in data.iterdir()], ["member"])

    def test_members_that_replace_etcds_one_at_a_time_stop_until_they_have_its_snapshot(self):
        cluster = self.members("abc", is_etcd=True)
        for member in cluster:
            member.flags = {name: value.replace("http:", "https:") if "peer" in name or name == "initial-cluster" else value
                            for name, value in member.flags.items()} | {"peer-auto-tls": "true"}
        cluster.start().gateway().put("key", "value")
        path = self.save(cluster, "etcd.db")
        for member, state in zip(cluster, ("existing", "new", None), strict=True):
            member.kill()
            shutil.rmtree(member.flags["data-dir"])
            member.command = [entry_program(cases.options.server)]
            if state:
                member.variables["ETCD_INITIAL_CLUSTER_STATE"] = state
                self.assert_stops(member, "is a real etcd")
        self.assert_stops(cluster[2], "an earlier start found a real etcd")
        for member in cluster:
            self.restore(member, path)
        self.assertEqual(cluster.start().gateway(3).get("key"), "value")


class Commands(SnapshotCase):
    def test_each_online_restore_takes_a_snapshot_keeps_the_znodes_and_can_be_undone(self):
        path = self.snapshot_with("saved")
        client, = self.start()
        self.paddock("create", "/app", "znode")
        for command in (("etcd", "restore", "--prefix", "k"), ("etcd", "restore"), ("restore",)):
            seen = client.put("key", "later")
            said = self.paddock(*command, "--from", path, "--yes")
            self.assertEqual(client.get("key"), "saved")
            self.assertGreater(client.put("other"), seen)
        self.assertIn("znode", self.paddock("get", "/app"))
        self.paddock(*re.search("to undo the restore: (.*)", said)[1].split(), "--yes")
        self.paddock("restore", "--from", path, "--znodes-only", code=2)
        self.paddock("restore", "--from", path, "--at", "1 day ago", code=2)
        path.write_bytes(path.read_bytes().replace(b"saved", b"SAVED"))
        self.assertIn("checksum", self.paddock("restore", "--from", path, "--yes", code=1))
        self.assertEqual(client.get("key"), "later")

    def test_an_offline_restore_raises_the_revision_and_seeds_a_cluster(self):
        path, cluster = self.snapshot_with("saved"), self.members("abc")
        run(cases.options.shell, "restore", "--from", path, "--data-dir", cluster[1].flags["data-dir"])
        for member in cluster:
            member.flags["initial-cluster-state"] = "existing"
        client = cluster.start().gateway(3)
        self.assertEqual(client.get("key"), "saved")
        self.assertGreater(client.put("other"), 10**9)
        self.assert_refused("compacted", client.get, "key", revision=2)

    def test_a_database_is_refused_while_writes_are_only_in_the_wal(self):
        etcd = self.members(["etcd"], is_etcd=True)
        etcd[1].flags["backend-batch-interval"] = "1h"
        etcd.start()
        for number in range(3):
            etcd.gateway().put("key", str(number))
        etcd.kill()
        database = etcd[1].flags["data-dir"] / "member/snap/db"
        client, = self.start()
        for command in (("etcd", "import"), ("restore", "--from")):
            self.assertIn("lacks 3 writes", self.paddock(*command, database, "--skip-hash-check", "--yes", code=1))
        copy = shutil.copy(database, self.directory)
        self.assertIn("WAL cannot be checked", self.paddock("etcd", "import", copy, "--skip-hash-check", "--dry-run"))
        etcd.start().gateway().delete("missing")  # is logged, but changes nothing
        etcd[1].terminate()
        self.assertNotIn("WAL", self.paddock("etcd", "import", database, "--skip-hash-check", "--yes"))
        self.assertEqual(client.get("key"), "2")


if __name__ == "__main__":
    main()
