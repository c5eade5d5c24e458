#!/usr/bin/python3
"""What scripts do to DATA_DIR/member: they test for it, delete it, move it, copy it and replace it.

  member_directory.py PADDOCKD --shell PADDOCK [--commit COMMIT] [--directory DIR] Scripts|Restores|Upgrade      Upgrade starts from COMMIT
"""
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import etcd_program, fetch, run
from restored_snapshots import SnapshotCase

COPIED = "was copied without its data"


class DirectoryCase(SnapshotCase):
    def lone(self, command=None, has_wal_dir=False):
        """Leaves a stopped member with the value "old"."""
        self.cluster = self.members("a")
        self.member = self.cluster[1]
        self.data = self.member.flags["data-dir"]
        self.member.command = command or self.member.command
        if has_wal_dir:
            self.member.flags["wal-dir"] = self.member.directory / "wal"
        self.assertIsNone(self.exchange("old"))

    def exchange(self, value):
        """Runs the member for one write, and returns the value that it had."""
        client = self.cluster.start().gateway()
        found = client.get("key")
        client.put("key", value)
        self.cluster.kill()
        return found

    def shell(self, command):
        run("sh", "-ec", command, cwd=self.member.directory)


class Scripts(DirectoryCase):
    def test_each_way_to_remove_it_empties_the_member_and_keeps_the_data(self):
        self.lone()
        for number, command in enumerate(("rm -r data/member", "rm -r data/member/*", "rm data/member/*/*"), 1):
            self.shell(f"test -s data/member/snap/db; test -s data/member/wal/*.wal; {command}")
            self.assertIsNone(self.exchange(command))
            self.assertIn(f"its previous data is kept in {self.data}/paddock-{number}", self.member.log())
        run(cases.options.shell, "histories", "back", "--yes", self.data, "1")
        self.assertEqual(self.exchange("later"), "old")
        self.shell("rm -r data/member")
        self.assertIsNone(self.exchange("last"))

    def test_moving_it_back_brings_back_its_data_and_log(self):
        self.lone(has_wal_dir=True)
        self.shell("mv data/member first")
        self.assertIsNone(self.exchange("new"))
        self.shell("mv data/member second; cp -r first data/member")
        self.assertEqual(self.exchange("older"), "old")
        self.shell("mv data/member third; mv wal third-wal; mv second data/member; mkdir wal; mv third-wal/paddock-* wal")
        self.assertEqual(self.exchange("newer"), "new")
        self.shell("rm -r data/member wal; mv third data/member; mv third-wal wal")
        self.assertEqual(self.exchange("last"), "older")

    def test_a_start_completes_interrupted_renames(self):
        self.lone(has_wal_dir=True)
        aside = ["echo $N > data/etcd-entry/moving", "mv wal/paddock wal/$N", "mv data/paddock data/$N", "mv data/myid data/$N",
                 "mv data/etcd-entry data/$N/etcd-entry.aside"]
        back = ["mv data/$N data/paddock", "mv wal/$N wal/paddock", "rm data/paddock/etcd-entry.aside/moving", "mv data/paddock/myid data"]
        for done in range(1, len(aside + back) + 1):
            self.shell(";".join([f"N=paddock-{100 + done}", *(aside + back)[:done]]))
            self.assertEqual(self.exchange("old"), "old", done)
        self.shell(";".join(["N=paddock-200; mv data/member away", *aside[:2]]))
        self.assertIsNone(self.exchange("new"))
        self.shell("rm -r data/member; mv away data/member")
        self.assertEqual(self.exchange("last"), "old")

    def test_a_copy_without_the_data_or_a_part_of_it_stops_the_start(self):
        self.lone()
        self.shell("mv data whole; mkdir data; cp -a whole/member data")
        self.assert_stops(self.member, COPIED)
        self.shell("rm -r data; cp -r whole data")
        self.cluster.start()
        self.shell("cp -a data/member backup")
        self.assertEqual(self.member.terminate(), 0)
        for command, reason in (("cp -a backup/. data/member", COPIED), ("rm -r data/member/wal", "is incomplete"),
                                ("rm data/member/snap/db", "is incomplete")):
            self.shell(command)
            self.assert_stops(self.member, reason)
            self.shell("rm -r data/member data/etcd-entry/member-id")
            self.assertEqual(self.exchange("old"), "old")
        self.shell("rm -r data/paddock")
        self.assert_stops(self.member, "paddock is missing")

    def test_a_removal_while_the_member_runs_applies_at_the_next_start(self):
        self.lone()
        self.cluster.start()
        self.shell("rm -r data/member")
        self.assertEqual(self.member.terminate(), 0)
        self.assertIsNone(self.exchange("new"))

    def test_a_removed_member_returns_once_it_is_emptied(self):
        cluster = self.members("abc").start()
        cluster.gateway().put("key", "value")
        cluster.wait_members()
        cluster.change_members("remove", ID=3)
        self.assertEqual(cluster[3].process.wait(120), 0)
        cluster[3].process = None
        shutil.rmtree(cluster[3].flags["data-dir"] / "member")
        cluster.wait_etcd(1, 2).change_members("add", peerURLs=[cluster.peer_urls["c"]])
        cluster[3].flags["initial-cluster-state"] = "existing"
        self.assertEqual(cluster.start(3).gateway(3).get("key"), "value")
        self.assertEqual(cluster.member_list(3)["c"]["ID"], "4")


class Restores(DirectoryCase):
    def test_neither_etcd_nor_etcdutl_accepts_it(self):
        self.lone()
        flags = [f"--{name}={value}" for name, value in self.member.flags.items()]
        for is_restored in (False, True):
            if is_restored:
                self.restore(self.member, self.snapshot_with("old"))
                self.exchange("old")
            for command in ([etcd_program("etcd"), *flags], [etcd_program("etcdutl"), "snapshot", "status", "data/member/snap/db"],
                            [etcd_program("etcdutl"), "snapshot", "restore", "--skip-hash-check", "data/member/snap/db",
                             f"--data-dir=restored-{is_restored}"]):
                done = subprocess.run(command, cwd=self.member.directory, capture_output=True, text=True, timeout=120, check=False)
                self.assertNotEqual(done.returncode, 0, command)
                self.assertIn("invalid database", done.stdout + done.stderr)
            self.assertEqual(self.exchange("old"), "old")

    def test_moving_it_back_undoes_a_restore(self):
        self.lone()
        self.shell("mv data/member before")
        self.restore(self.member, self.snapshot_with("saved"))
        self.assertEqual(self.exchange("later"), "saved")
        self.shell("mv data/member after; mv before data/member")
        self.assertEqual(self.exchange("old"), "old")
        self.shell("rm -r data/member; mv after data/member")
        self.assertEqual(self.exchange("last"), "later")

    def test_an_offline_restore_is_served_whether_or_not_it_was_removed(self):
        self.lone()
        path = self.snapshot_with("saved")
        for command in ("true", "rm -r data/member"):
            (self.data / "etcd-entry/removed").touch()
            run(cases.options.shell, "histories", "aside", "--yes", self.data)
            self.shell(command)
            run(cases.options.shell, "restore", "--from", path, "--data-dir", self.data)
            self.assertEqual(self.exchange("later"), "saved")

    def test_a_restored_member_needs_no_name_or_url_and_can_be_forced_at_its_first_start(self):
        path, cluster = self.snapshot_with("saved"), self.members("abc")
        member = cluster[2]
        self.restore(member, path)
        del member.flags["name"], member.flags["initial-cluster"], member.flags["initial-advertise-peer-urls"]
        for is_forced in ("true", "false"):
            member.flags["force-new-cluster"] = is_forced
            self.assertEqual(cluster.start(2).gateway(2).get("key"), "saved")
            self.assertEqual({name: (each["ID"], each["peerURLs"]) for name, each in cluster.member_list(2).items()},
                             {"default": ("2", [cluster.peer_urls["b"]])})
            cluster.kill()

    def test_a_forgotten_force_flag_does_not_split_a_restored_cluster(self):
        path, cluster = self.snapshot_with("saved"), self.members("abc")
        cluster[1].flags["force-new-cluster"] = "true"
        cluster.start().kill()
        for member in cluster:
            self.restore(member, path)
        cluster.start().gateway(1).put("key", "later")
        self.assertEqual(cluster.gateway(2).get("key"), "later")
        self.assertIn("the last start had it too", cluster[1].log())


class Upgrade(DirectoryCase):
    def test_only_a_removal_after_a_start_of_this_release_empties_the_member(self):
        earlier = [fetch("paddock", cases.options.commit) / "paddockd", "--etcd"]
        current = [Path(cases.options.server).resolve(), "--etcd"]
        self.lone(earlier)
        value = "old"
        for command, is_removed in ((current, False), (earlier, False), (current, False), (earlier, True), (current, False)):
            if is_removed:
                self.shell("rm -r data/member")
            self.member.command = command
            self.assertEqual(self.exchange(value + "+"), value)
            value += "+"
        self.shell("rm -r data/member")
        self.assertIsNone(self.exchange("new"))


if __name__ == "__main__":
    cases.parse(("--shell", {"required": True}), ("--commit", {}))
    cases.run()
