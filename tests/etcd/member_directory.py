#!/usr/bin/env python3
"""What scripts do to DATA_DIR/member: they test for it, delete it, move it, copy it, link it and replace it.

  member_directory.py PADDOCKD --shell PADDOCK [--directory DIR] Scripts|Restores
"""
import re
import shutil
import socket
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import etcd_program, run
from restored_snapshots import SnapshotCase

FOREIGN_LOG = "does not belong to the data"


class DirectoryCase(SnapshotCase):
    def lone(self, wal_dir=None):
        """Leaves a stopped member with the value "old"."""
        self.cluster = self.members("a")
        self.member = self.cluster[1]
        self.data = self.member.flags["data-dir"]
        self.member.variables["PADDOCK_SETTINGS"] = "preAllocSize=1024"
        if wal_dir:
            self.member.flags["wal-dir"] = self.member.directory / wal_dir
        self.assertIsNone(self.exchange("old"))

    def exchange(self, value, logs=""):
        """Runs the member for one write and until its log has the text `logs`. Returns the value that it had."""
        client = self.cluster.start().gateway()
        found = client.get("key")
        client.put("key", value)
        self.member.wait_logged(logs)
        self.cluster.kill()
        return found

    def shell(self, command):
        run("sh", "-ec", command, cwd=self.member.directory)

    def follow_advice(self, reason):
        """Runs the command that the refused start suggests."""
        self.assert_stops(self.member, reason)
        self.shell(re.search("run `((?:mv|mkdir) [^`]*)`", self.member.log())[1])

    def files(self):
        return {path: path.is_file() and path.read_bytes() for path in self.data.rglob("*")}

    def assert_checks_come_first(self):
        """A start with a busy port or without its key changes no file."""
        before, flags = self.files(), self.member.flags
        with socket.create_server(self.cluster.etcd_addresses[1]):
            self.assert_stops(self.member, "in use")
        url = flags["listen-client-urls"].replace("http:", "https:")
        self.member.flags = flags | {"listen-client-urls": url, "cert-file": "missing.pem", "key-file": "missing.pem"}
        self.assert_stops(self.member, "missing.pem")
        self.member.flags = flags
        self.assertEqual(self.files(), before)


class Scripts(DirectoryCase):
    def test_it_is_the_only_entry_and_its_removal_empties_the_member(self):
        self.lone()
        for command in ("rm -r data/member", "rm -r data/member/*", "rm -r data/member/*/*"):
            self.shell(f"test $(ls -A data) = member; test -s data/member/snap/db; test -s data/member/wal/*.wal; {command}")
            self.assertIsNone(self.exchange(command))

    def test_the_removal_of_snap_and_wal_quarantines_the_data_and_that_of_one_keeps_it(self):
        self.lone(wal_dir="wal")
        for name in ("snap", "wal"):
            self.shell(f"rm -r data/member/{name}")
            self.assertEqual(self.exchange("old"), "old")
        self.shell("rm -r data/member/snap data/member/wal")
        self.assertIsNone(self.exchange("new", logs=f"its previous data is kept in {self.data}/member/paddock-1"))
        run(cases.options.shell, "histories", "back", "--yes", self.data, "1", "--log-dir", self.member.flags["wal-dir"])
        self.assertEqual(self.exchange("later"), "old")

    def test_a_copy_of_it_has_the_data_wherever_it_is_put(self):
        self.lone()
        self.shell("cp -r data/member copy")
        self.assertEqual(self.exchange("new"), "old")
        self.shell("mv data/member disk; ln -s ../disk data/member")
        self.assertEqual(self.exchange("linked"), "new")
        self.shell("mv disk unmounted")
        self.assert_stops(self.member, "is a link to ../disk, which is missing")
        self.shell("mv unmounted disk")
        self.assertEqual(self.exchange("linked"), "linked")
        self.shell("rm -r data; mkdir data; cp -r copy data/member")
        self.assertEqual(self.exchange("last"), "old")

    def test_a_separate_log_runs_only_with_its_own_data(self):
        self.lone(wal_dir="wal")
        self.shell("mv data/member first")
        self.assertIsNone(self.exchange("new"))
        self.shell("mv data/member second; cp -r first data/member")
        self.assertEqual(self.exchange("older"), "old")
        self.shell("mv data/member third; mv first data/member")
        self.assert_stops(self.member, FOREIGN_LOG)
        self.shell("mv data/member first; mv second data/member; cp -r wal older-wal")
        self.assertEqual(self.exchange("newer"), "new")
        self.shell("mv wal newer-wal; mv older-wal wal")
        self.assert_stops(self.member, FOREIGN_LOG)
        self.shell("rm -r wal; mv newer-wal wal")
        self.assertEqual(self.exchange("newest"), "newer")
        self.shell("rm -r data/member; mv first data/member")
        self.follow_advice(FOREIGN_LOG)
        self.assertIsNone(self.exchange("empty"))
        self.shell("rm -r data/member; mv third data/member")
        self.assertEqual(self.exchange("last"), "older")

    def test_an_older_copy_beside_a_newer_log_takes_the_leaders_data(self):
        cluster = self.members("abc")
        self.member = cluster[3]
        self.member.flags["wal-dir"] = self.member.directory / "wal"
        cluster.start().kill(3)
        self.shell("cp -a data/member copy")
        cluster.start().gateway(3).put("key", "later")
        cluster.kill(3)
        self.shell("rm -r data/member; mv copy data/member")
        self.assertEqual(cluster.start().gateway(3).get("key"), "later")
        self.member.wait_logged(f"is kept in {self.member.directory}/wal/paddock-1")

    def test_a_log_directory_may_be_etcds_default_or_the_data_directory(self):
        self.lone(wal_dir="data/member/wal")
        for wal_dir in ("data", "data/member"):
            self.assertEqual(self.exchange("new"), "old")
            self.shell("rm -r data/member")
            self.member.flags["wal-dir"] = wal_dir
            self.assertIsNone(self.exchange("old"))
        self.assertEqual(self.exchange("new"), "old")

    def test_a_start_completes_interrupted_renames(self):
        self.lone(wal_dir="wal")
        aside = ["echo $N > etcd-entry/moving", "mv ../../wal/paddock ../../wal/$N", "mv paddock $N", "mv myid $N",
                 "mv etcd-entry $N/etcd-entry.aside"]
        back = ["mv $N paddock", "mv ../../wal/$N ../../wal/paddock", "rm paddock/etcd-entry.aside/moving", "mv paddock/myid ."]
        for done in range(1, len(aside) + 1):
            self.shell(";".join([f"cd data/member; rm -r snap wal; N=paddock-{100 + done}", *aside[:done]]))
            self.assertIsNone(self.exchange("new"))
            run(cases.options.shell, "histories", "back", "--yes", self.data, 100 + done, "--log-dir", self.member.flags["wal-dir"])
            self.assertEqual(self.exchange("old"), "old", done)
        for done in range(1, len(back) + 1):
            self.shell(";".join(["cd data/member; N=paddock-200", *aside, *back[:done]]))
            self.assertEqual(self.exchange("old"), "old", done)

    def test_a_part_of_it_stops_the_start_with_a_command_that_works(self):
        self.lone(wal_dir="the log's")
        self.shell("echo other >data/member/snap/db")
        self.follow_advice("is incomplete")
        self.assertEqual(self.exchange("old"), "old")
        self.shell("echo paddock-member layout-3 0 >data/member/snap/db")
        self.assert_stops(self.member, "has layout-3")
        self.shell("echo paddock-member layout-2 0 >data/member/snap/db; rm -r data/member/paddock data/member/wal")
        self.follow_advice("paddock is missing")
        self.assertIsNone(self.exchange("new"))

    def test_a_removal_while_the_member_runs_applies_at_the_next_start(self):
        self.lone()
        self.cluster.start()
        self.shell("mv data/member removed; rm -rf removed || true")
        self.member.terminate()
        self.assertIsNone(self.exchange("new"))

    def test_a_new_cluster_is_forced_only_after_the_checks(self):
        self.lone()
        self.member.flags["force-new-cluster"] = "true"
        self.assert_checks_come_first()
        self.assertEqual(self.exchange("new", logs="this member continues alone"), "old")

    def test_the_tools_take_the_data_directory(self):
        self.lone()
        shell = cases.options.shell
        for words in (("log", "verify"), ("snapshot",), ("histories", "continue", "--yes")):
            run(shell, *words, self.data)
        run(cases.options.server, "--export", self.data, self.member.directory / "exported")
        undo = re.search("To undo this: paddock (.*)", run(shell, "histories", "aside", "--yes", self.data))[1]
        self.assertIn("paddock-1", run(shell, "histories", "show", self.data))
        self.shell(f"{Path(shell).resolve()} {undo} --yes")
        self.assertEqual(self.exchange("new"), "old")

    def test_a_zoo_cfg_does_not_start_empty_beside_it(self):
        self.lone()
        (self.directory / "server").mkdir()
        server = self.make_server({"dataDir": self.data}).start(wait=False)
        self.assertEqual(server.wait(120), 3)
        server.settings["dataDir"] = re.search(r"(/\S*) holds the data of a server that was started with etcd's", server.log_tail())[1]
        server.start()
        server.kill()
        self.assertEqual(self.exchange("new"), "old")

    def test_a_member_whose_log_disk_is_mounted_late_never_uses_the_outdated_log(self):
        cluster = self.members("abc")
        self.member = cluster[3]
        self.member.flags["wal-dir"] = self.member.directory / "wal"
        cluster.start()
        for command in ("mv wal disk", "rm -r wal; mv disk wal"):
            cluster.gateway(3).put("key", command)
            cluster.kill(3)
            self.shell(command)
            self.assertEqual(cluster.start().gateway(3).get("key"), command)
        self.member.wait_logged("does not belong to")

    def test_a_lone_member_whose_data_disk_is_not_mounted_does_not_start_empty(self):
        self.lone(wal_dir="wal")
        for mount_point in ("data", "data/member", "data/member/paddock"):
            self.shell(f"mv {mount_point} disk; mkdir {mount_point}")
            self.assert_stops(self.member, "mount its disk")
            self.shell(f"rm -r {mount_point}; mv disk {mount_point}")
            self.assertEqual(self.exchange("old"), "old")
        self.shell("mv data disk")
        self.follow_advice("mount its disk")
        self.assertIsNone(self.exchange("new"))
        self.shell("rm -r data; mv disk data")
        self.assertEqual(self.exchange("last"), "old")

    def test_a_member_whose_data_disk_is_mounted_late_does_not_vote_with_the_outdated_data(self):
        cluster = self.members("abc")
        self.member = cluster[3]
        self.member.flags["wal-dir"] = self.member.directory / "wal"
        cluster.start().gateway(3).put("key", "first")
        for command in ("mv data disk; mkdir data", "rm -r data; mv disk data"):
            self.assertEqual(self.member.terminate(), 0)
            self.shell(command)
            self.member.log_path.write_text("")
            cluster.start().gateway(3).put("key", command)
            self.member.wait_logged("event=damaged")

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

    def test_the_log_of_a_restore_without_its_database_stops_the_start_with_a_command_that_works(self):
        self.lone(wal_dir="wal")
        self.shell("rm -r wal")
        self.restore(self.member, self.snapshot_with("saved"))
        self.assert_checks_come_first()
        self.assertEqual(self.exchange("later"), "saved")
        self.shell("rm -r data/member")
        self.follow_advice("holds the log of a restore")
        self.assertIsNone(self.exchange("last"))

    def test_an_offline_restore_is_served_whether_or_not_it_was_removed(self):
        self.lone()
        path = self.snapshot_with("saved")
        for command in ("true", "rm -r data/member/*", "rm -r data/member"):
            (self.data / "member/etcd-entry/removed").touch()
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
            self.restore(member, path, keeps_rest=True)
        cluster.start().gateway(1).put("key", "later")
        self.assertEqual(cluster.gateway(2).get("key"), "later")
        cluster[1].wait_logged("the last start had it too")


if __name__ == "__main__":
    cases.parse(("--shell", {"required": True}))
    cases.run()
