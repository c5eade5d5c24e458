#!/usr/bin/env python3
"""The move of release 0.3.0's data into DATA_DIR/member, from the stored sample of that release.

  earlier_layout.py PADDOCKD --shell PADDOCK --shim SO [--directory DIR] Upgrades|PowerCuts
"""
import itertools
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from formats.deployment import ENTRY_IDENTITY, PEER_URL, SAMPLES, etcd_client
from harness import cases
from harness.etcd import etcd_program, run
from harness.servers import preload_environment
from member_directory import DirectoryCase
from process.partition import enter_namespaces
from process.power_cut import Disk

COPIED = "was copied without its data"
KEY, OLD = "/entry/changed", "second"  # in the sample


class LayoutCase(DirectoryCase):
    def earlier(self, wal_dir=None):
        """Leaves a stopped member with the data of the sample."""
        self.cluster = self.members("a")
        self.member = self.cluster[1]
        self.data = self.member.flags["data-dir"]
        self.member.flags |= ENTRY_IDENTITY | {"listen-peer-urls": PEER_URL}
        self.member.variables["PADDOCK_SETTINGS"] = "preAllocSize=1024"
        self.unpack_sample()
        if wal_dir:  # the sample has no separate log
            self.member.flags["wal-dir"] = self.member.directory / wal_dir
            self.shell(f"mkdir -p {wal_dir}/paddock; mv data/paddock/wal {wal_dir}/paddock")
            self.shell(f"cp data/paddock/FORMAT data/paddock/MEMBER {wal_dir}/paddock")

    def unpack_sample(self):
        run("tar", "--extract", "--no-same-owner", "--strip-components=2", "--file", SAMPLES / "0.3.0.tar.xz",
            "-C", self.member.directory, "./entry-point/data")
        # Most of its 64 MiB are preallocated, and would make each copy slow.
        self.shell("fallocate --dig-holes data/paddock/wal/0000000000000002.log")

    def exchange(self, value, logs="", key=KEY):
        """The sample needs a login."""
        self.cluster.start()
        client = etcd_client(self.cluster.etcd_addresses[1][1])
        found = client.get(key)
        client.put(key, value)
        self.member.wait_logged(logs)
        self.cluster.kill()
        return found


class Upgrades(LayoutCase):
    def test_the_data_moves_only_after_the_checks(self):
        self.earlier()
        self.assert_checks_come_first()
        self.assertEqual(self.exchange("new", logs=f"the data has moved into {self.data}/member"), OLD)
        self.assertEqual(os.listdir(self.data), ["member"])
        self.assertEqual(self.exchange("last"), "new")

    def test_a_removal_under_the_earlier_release_empties_the_member_and_its_data_can_return(self):
        self.earlier("wal")
        self.shell("mv data/member first")
        self.assertIsNone(self.exchange("new"))
        self.assertEqual(sorted(os.listdir(self.data)), ["member", "paddock-1"])
        self.shell("mv data/member second; mv first data/member")
        self.assertEqual(self.exchange("older"), OLD)
        self.shell("rm -r data/member; mv second data/member")
        self.assertEqual(self.exchange("last"), "new")

    def test_a_restore_beside_the_earlier_data_replaces_it_once(self):
        self.earlier()
        self.restore(self.member, self.snapshot_with("saved"))
        self.assertEqual(self.exchange("later", key="key"), "saved")
        self.assertEqual(sorted(os.listdir(self.data)), ["member", "paddock-1"])
        self.assertEqual(self.exchange("last", key="key"), "later")

    def test_the_tools_bring_back_a_quarantine_beside_member(self):
        self.earlier("wal")
        self.shell("rm -r data/member")
        self.assertIsNone(self.exchange("new"))
        log = ("--log-dir", self.member.flags["wal-dir"])
        shown = subprocess.run([cases.options.shell, "histories", "show", self.data, *log], capture_output=True, text=True,
                               timeout=120, check=False)
        self.assertIn(f"{self.data}/paddock-1", shown.stdout)
        run(cases.options.shell, "histories", "back", "--yes", self.data, "1", *log)
        self.assertEqual(self.exchange("last"), OLD)

    def test_a_removal_under_a_release_that_ignores_member_keeps_the_data(self):
        self.earlier()
        self.shell("rm -r data/member; sed -i '/^# The removal/d' data/etcd-entry/zoo.cfg")
        self.assertEqual(self.exchange("new"), OLD)

    def test_a_copy_or_a_part_of_the_earlier_member_stops_the_start_with_a_command_that_works(self):
        self.earlier()
        self.shell("mv data whole")
        for command, reason, value in (("cp -a whole/. data; sed -i '1s/ 2$/ 1/' data/member/snap/db", COPIED, OLD),  # of an earlier start
                                       ("cp -a whole/. data; rm -r data/member/snap", "is incomplete", OLD),
                                       ("cp -a whole/member data", COPIED, None)):
            self.shell(f"rm -rf data; mkdir data; {command}")
            self.follow_advice(reason)
            self.assertEqual(self.exchange("new"), value)

    def test_data_that_the_earlier_release_wrote_while_member_was_away_is_quarantined(self):
        self.earlier()
        self.exchange("new")
        self.shell("mv data/member away")
        self.unpack_sample()
        self.shell("rm -r data/member; mv away data/member")
        self.assertEqual(self.exchange("last"), "new")
        self.assertEqual(sorted(os.listdir(self.data)), ["member", "paddock-1"])

    def test_a_store_that_cannot_move_is_linked_by_hand(self):
        self.earlier()
        self.shell("mv data/paddock disk; ln -s ../disk data/paddock")
        self.assert_stops(self.member, f"Link it at {self.data}/member/paddock instead")
        self.shell("rm data/paddock; ln -s ../../disk data/member/paddock")
        self.assertEqual(self.exchange("new"), OLD)

    def test_a_log_where_the_data_belongs_is_moved_by_hand(self):
        self.earlier("data/member")
        self.assert_stops(self.member, "Move it to another directory")
        self.shell("mkdir wal; mv data/member/paddock wal")
        self.member.flags["wal-dir"] = "wal"
        self.assertEqual(self.exchange("new"), OLD)


class PowerCuts(LayoutCase):
    """Each test kills a move before each of its syncs. It tries what is left, and what was durable at that time."""

    def restore_state(self, name):
        for root in self.roots:
            shutil.rmtree(root)
            run("cp", "-a", self.directory / name / root.name, root)

    def save_state(self, name):
        shutil.rmtree(self.directory / name, ignore_errors=True)
        (self.directory / name).mkdir()
        run("cp", "-a", *self.roots, self.directory / name)

    def check_state(self):
        """The next start has the data, and no earlier release could have started on a part of it."""
        database = self.data / "member/snap/db"
        is_stamped = database.is_file() and "layout-2" in database.read_text()
        names = (path.relative_to(root).parts for root in self.roots for path in root.rglob("*"))
        state = frozenset(parts for parts in names if not any("scrap" in part for part in parts[:-1])), is_stamped
        if state in self.states:
            return
        self.states.add(state)
        self.assertTrue(is_stamped or self.entries <= set(os.listdir(self.data)))
        self.assertEqual(self.exchange("new"), OLD)
        self.assertEqual([name for name in os.listdir(self.data) if not name.startswith("paddock-")], ["member"])

    def interrupt(self, other_disk=None):
        self.roots, self.states = [self.member.directory, *filter(None, [other_disk])], set()
        self.entries = set(os.listdir(self.data))
        command = self.member.command + [f"--{name}={value}" for name, value in self.member.flags.items()]
        self.save_state("first")
        for step in itertools.count(1):
            self.restore_state("first")
            disk = None if other_disk else Disk(cases.options.shim, self.member.directory)
            shim = disk.environment() if disk else preload_environment(cases.options.shim.resolve())
            done = subprocess.run(command, env=self.member.variables | shim | {"PADDOCK_SHIM_KILL_AT": str(step)},
                                  capture_output=True, timeout=120, check=False)
            self.assertEqual(done.returncode, -signal.SIGKILL, done.stderr)
            is_done = (self.data / "member/etcd-entry/zoo.cfg.tmp").exists()
            self.save_state("killed")
            if disk:
                disk.cut()
                self.check_state()
                self.restore_state("killed")
            self.check_state()
            if is_done:
                break
        self.assertEqual({is_stamped for _, is_stamped in self.states}, {False, True})
        print(f"{step} steps, {len(self.states)} states")

    def test_the_move(self):
        self.earlier("wal")
        self.interrupt()

    def test_the_move_of_a_release_without_member(self):
        self.earlier()
        self.shell("cd data; rm -r member paddock/MEMBER etcd-entry/member-id etcd-entry/restored")
        self.interrupt()

    def test_the_move_to_another_disk(self):
        self.earlier()
        disk = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.shell(f"mv data/member {disk}; ln -s {disk}/member data")
        self.interrupt(disk)


if __name__ == "__main__":
    if "Upgrades" in sys.argv:
        etcd_program("etcdutl")  # a first fetch needs the network, which the namespace lacks
    enter_namespaces()  # the sample contains the addresses of the peer ports
    cases.parse(("--shell", {"required": True}))
    cases.run()
