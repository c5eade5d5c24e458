#!/usr/bin/env python3
"""The move of release 0.3.0's data into DATA_DIR/member, and back, with that release's own programs.

  earlier_layout.py PADDOCKD --shell PADDOCK --shim SO (--commit COMMIT | --before DIR) [--directory DIR] Upgrades|PowerCuts
"""
import itertools
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import fetch, run
from harness.servers import preload_environment
from member_directory import DirectoryCase
from process.power_cut import Disk

COPIED = "was copied without its data"


class LayoutCase(DirectoryCase):
    def setUp(self):
        super().setUp()
        self.earlier = [(cases.options.before or fetch("paddock", cases.options.commit)).resolve() / "paddockd", "--etcd"]
        self.current = [Path(cases.options.server).resolve(), "--etcd"]

    def exchange_with(self, command, value):
        self.member.command = command
        return self.exchange(value)

    def roll_back(self, data=None):
        return run(self.current[0], "--etcd-rollback", data or self.data)

    def link_to_another_disk(self):
        """Returns the directory that holds `member` from now on."""
        disk = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.shell(f"mv data/member {disk}; ln -s {disk}/member data")
        return disk


class Upgrades(LayoutCase):
    def test_a_cluster_is_upgraded_rolled_back_and_upgraded_again_one_member_at_a_time(self):
        cluster = self.members("ab")
        cluster[2].flags["wal-dir"] = cluster[2].directory / "wal"
        for member in cluster:
            member.command = self.earlier
        cluster.start()
        cluster[cluster.add_member("c")].command = self.earlier
        cluster.start()
        cluster.wait_for("the third vote", lambda: cluster.gateway(3).http("GET", "/readyz")[0] == 200)
        cluster.wait_members()
        members = cluster.member_list(1)
        for step, (command, number) in enumerate(itertools.product((self.current, self.earlier, self.current), (1, 2, 3))):
            member, data = cluster[number], cluster[number].flags["data-dir"]
            cluster.gateway(number).put("key", str(step))
            self.assertEqual(member.terminate(), 0)
            member.command = command
            if command is self.earlier:
                self.assert_stops(member, COPIED)
                self.assertIn("moved back", self.roll_back(data))
                self.assertIn("Nothing has to be moved", self.roll_back(data))
            self.assertEqual(cluster.start().gateway(number).get("key"), str(step))
            self.assertEqual(cluster.member_list(number), members)
            self.assertEqual(os.listdir(data) == ["member"], command is self.current)
        self.assertEqual([*self.directory.rglob("paddock-*"), *self.directory.rglob("damaged-*")], [])

    def test_the_data_moves_only_after_the_checks_and_the_logged_command_moves_it_back(self):
        self.lone(self.earlier)
        self.member.command = self.current
        self.assert_checks_come_first()
        self.cluster.start()
        command = re.search("run `paddockd (--etcd-rollback [^`]*)`", self.member.log())[1]
        self.cluster.kill()
        self.shell(f"{self.current[0]} {command}")
        self.assertEqual(self.exchange_with(self.earlier, "new"), "old")

    def test_a_rollback_refuses_a_running_member_and_a_wrong_directory(self):
        self.lone()
        self.cluster.start()
        for directory, reason in ((self.data, "Stop the member first"), (self.directory, "holds no member")):
            with self.assertRaisesRegex(AssertionError, reason):
                self.roll_back(directory)
        self.cluster.kill()
        self.roll_back(self.data / "member")
        self.assertEqual(self.exchange_with(self.earlier, "new"), "old")

    def test_a_rollback_does_not_hand_over_the_log_of_other_data(self):
        self.lone(wal_dir="wal")
        self.shell("mv data/member first")
        self.exchange("other")
        self.shell("rm -r data/member; mv first data/member")
        with self.assertRaisesRegex(AssertionError, "Start the member once with this release"):
            self.roll_back()
        self.exchange("old")
        self.roll_back()
        self.assertEqual(self.exchange_with(self.earlier, "new"), "old")

    def test_a_rollback_does_not_hand_over_an_incomplete_member(self):
        self.lone()
        self.shell("echo other >data/member/snap/db")
        with self.assertRaisesRegex(AssertionError, "Start the member once with this release"):
            self.roll_back()
        self.follow_advice("is incomplete")
        self.roll_back()
        self.assertEqual(self.exchange_with(self.earlier, "new"), "old")

    def test_a_removal_under_the_earlier_release_empties_the_member_and_its_data_can_return(self):
        self.lone(self.earlier, "wal")
        self.shell("mv data/member first")
        self.assertIsNone(self.exchange_with(self.current, "new"))
        self.assertEqual(sorted(os.listdir(self.data)), ["member", "paddock-1"])
        self.shell("mv data/member second; mv first data/member")
        self.assertEqual(self.exchange("older"), "old")
        self.shell("rm -r data/member; mv second data/member")
        self.assertEqual(self.exchange("last"), "new")

    def test_a_restore_beside_the_earlier_data_replaces_it_once(self):
        self.lone(self.earlier)
        self.restore(self.member, self.snapshot_with("saved"))
        self.assertEqual(self.exchange_with(self.current, "later"), "saved")
        self.assertEqual(sorted(os.listdir(self.data)), ["member", "paddock-1"])
        self.roll_back()
        self.assertEqual(self.exchange_with(self.earlier, "last"), "later")
        self.assertEqual(self.exchange_with(self.current, "last"), "last")

    def test_the_tools_bring_back_a_quarantine_beside_member(self):
        self.lone(self.earlier, "wal")
        self.shell("rm -r data/member")
        self.assertIsNone(self.exchange("new"))
        self.assertEqual(self.exchange_with(self.current, "newer"), "new")
        log = ("--log-dir", self.member.flags["wal-dir"])
        shown = subprocess.run([cases.options.shell, "histories", "show", self.data, *log], capture_output=True, text=True,
                               timeout=120, check=False)
        self.assertIn(f"{self.data}/paddock-1", shown.stdout)
        run(cases.options.shell, "histories", "back", "--yes", self.data, "1", *log)
        self.assertEqual(self.exchange("last"), "old")

    def test_a_removal_under_a_release_that_ignores_member_keeps_the_data(self):
        self.lone(self.earlier)
        self.shell("rm -r data/member; sed -i '/^# The removal/d' data/etcd-entry/zoo.cfg")
        self.assertEqual(self.exchange_with(self.current, "new"), "old")

    def test_a_copy_or_a_part_of_the_earlier_member_stops_the_start_with_a_command_that_works(self):
        self.lone(self.earlier)
        self.shell("cp -a data/member outdated")
        self.exchange("old")
        self.shell("mv data whole")
        self.member.command = self.current
        for command, reason, value in (("cp -a whole/. data; cp -a outdated/. data/member", COPIED, "old"),
                                       ("cp -a whole/. data; rm -r data/member/snap", "is incomplete", "old"),
                                       ("cp -a whole/member data", COPIED, None)):
            self.shell(f"rm -rf data; mkdir data; {command}")
            self.follow_advice(reason)
            self.assertEqual(self.exchange("new"), value)

    def test_data_that_the_earlier_release_wrote_while_member_was_away_is_quarantined(self):
        self.lone()
        self.shell("mv data/member away")
        self.assertIsNone(self.exchange_with(self.earlier, "other"))
        self.shell("rm -r data/member; mv away data/member")
        self.assertEqual(self.exchange_with(self.current, "new"), "old")
        self.assertEqual(sorted(os.listdir(self.data)), ["member", "paddock-1"])

    def test_a_store_that_cannot_move_is_linked_by_hand(self):
        self.lone(self.earlier)
        self.shell("mv data/paddock disk; ln -s ../disk data/paddock")
        self.member.command = self.current
        self.assert_stops(self.member, f"Link it at {self.data}/member/paddock instead")
        self.shell("rm data/paddock; ln -s ../../disk data/member/paddock")
        self.assertEqual(self.exchange("new"), "old")

    def test_a_log_where_the_data_belongs_is_moved_by_hand(self):
        self.lone(self.earlier, "data/member")
        self.member.command = self.current
        self.assert_stops(self.member, "Move it to another directory")
        self.shell("mkdir wal; mv data/member/paddock wal")
        self.member.flags["wal-dir"] = "wal"
        self.assertEqual(self.exchange("new"), "old")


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

    def fingerprint(self):
        database = self.data / "member/snap/db"
        names = (path.relative_to(root).parts for root in self.roots for path in root.rglob("*"))
        return frozenset(parts for parts in names if not any("scrap" in part for part in parts[:-1])), database.is_file() and database.read_text()

    def try_earlier_release(self):
        """Returns whether it refuses to start. Otherwise it must have the data."""
        self.member.command = self.earlier
        self.member.log_path.write_text("")
        self.member.start()
        self.wait_for("release 0.3.0", lambda: "ready to serve" in self.member.log() or not self.member.is_running, 120)
        if self.member.is_running:
            self.assertEqual(self.cluster.wait_etcd().gateway().get("key"), "old")
            self.cluster.kill()
            return False
        self.assertEqual(self.member.process.wait(), 1, self.member.log())
        self.assertIn(COPIED, self.member.log())
        self.member.process = None
        return True

    def check_state(self):
        """Both ways out of the state lead to the data."""
        if (state := self.fingerprint()) in self.refusals:
            return
        self.save_state("interrupted")
        self.refusals[state] = self.try_earlier_release()
        self.assertEqual(self.exchange_with(self.current, "new"), "old")
        self.assertEqual([name for name in os.listdir(self.data) if not name.startswith("paddock-")], ["member"])
        self.restore_state("interrupted")
        self.roll_back()
        self.assertFalse(self.try_earlier_release())

    def interrupt(self, is_rollback, other_disk=None):
        self.roots, self.refusals = [self.member.directory, *filter(None, [other_disk])], {}
        flags = [f"--{name}={value}" for name, value in self.member.flags.items()]
        command = [self.current[0], "--etcd-rollback", self.data] if is_rollback else self.current + flags
        self.save_state("first")
        for step in itertools.count(1):
            self.restore_state("first")
            disk = None if other_disk else Disk(cases.options.shim, self.member.directory)
            shim = disk.environment() if disk else preload_environment(cases.options.shim.resolve())
            done = subprocess.run(command, env=self.member.variables | shim | {"PADDOCK_SHIM_KILL_AT": str(step)},
                                  capture_output=True, timeout=120, check=False)
            self.assertIn(done.returncode, (0, -signal.SIGKILL), done.stderr)
            is_done = not is_rollback and (self.data / "member/etcd-entry/zoo.cfg.tmp").exists()
            self.save_state("killed")
            if disk:
                disk.cut()
                self.check_state()
                self.restore_state("killed")
            self.check_state()
            if done.returncode == 0 or is_done:
                break
        self.assertEqual(set(self.refusals.values()), {False, True})
        print(f"{step} steps, {len(self.refusals)} states, of which release 0.3.0 refuses {sum(self.refusals.values())}")

    def test_the_move(self):
        self.lone(self.earlier, "wal")
        self.interrupt(is_rollback=False)

    def test_the_move_of_a_release_without_member(self):
        self.lone(self.earlier)
        self.shell("cd data; rm -r member paddock/MEMBER etcd-entry/member-id etcd-entry/restored")
        self.interrupt(is_rollback=False)

    def test_the_rollback(self):
        self.lone(wal_dir="wal")
        self.interrupt(is_rollback=True)

    def test_the_move_to_another_disk(self):
        self.lone(self.earlier)
        self.interrupt(False, self.link_to_another_disk())

    def test_the_rollback_from_another_disk(self):
        self.lone()
        self.interrupt(True, self.link_to_another_disk())


if __name__ == "__main__":
    cases.parse(("--shell", {"required": True}), ("--before", {"type": Path}), ("--commit", {}))
    cases.run()
