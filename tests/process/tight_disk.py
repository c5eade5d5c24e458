#!/usr/bin/env python3
"""A snapshot or a restore on a volume that has little room for it.

  tight_disk.py SERVER --shell PADDOCK [--directory DIR] [test names]

Runs itself in namespaces, to mount small volumes; exits with 77 where it may not.
"""
import contextlib
import random
import re
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import etcd_cases
from harness.etcd_cases import EtcdCase
from harness.jute import Writer
from harness.stored_log import is_purged
from harness.wire import Session, create_body
from partition import enter_namespaces

VALUE = random.Random(1).randbytes(1 << 19)


class TightDisk(EtcdCase):
    def mount(self, volume, size_mib):
        volume.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size_mib}m", "none", volume], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", volume], check=False)
        return volume

    def create(self, first, end):
        with contextlib.closing(Session(self.cluster[1].address, 40_000)) as session:
            for number in range(first, end):
                self.assertEqual(session.call("create", create_body(f"/n{number}", VALUE))[1], 0)

    def fall_behind(self, own_mib, leaders_mib):
        """Server 3 has a volume of 32 MiB, and needs a snapshot."""
        self.make(3, {"preAllocSize": 1024, "commitLogCount": 1, "paddock.checkpoint.tailBytes": 65536})
        volume = self.mount(Path(self.cluster[3].settings["dataDir"]), 32)
        self.cluster.start()
        self.create(0, 2 * own_mib)
        self.cluster.wait_equal()
        self.cluster[3].terminate()
        self.cluster.wait_leader(among=(1, 2))
        self.create(2 * own_mib, 2 * leaders_mib)
        # These include the first transaction that server 3 lacks, even if that began a new segment.
        segments = [path for number in (1, 2) for path in Path(self.cluster[number].settings["dataDir"]).glob("paddock/wal*/*.log")]
        with contextlib.closing(Session(self.cluster[1].address, 40_000)) as session:
            def are_purged():
                session.call("create", create_body("/churn", VALUE))
                session.call("delete", Writer().text("/churn").int(-1).bytes())
                return all(map(is_purged, segments))

            self.cluster.wait_for("the purge of the log", are_purged, 120)
        return volume

    def test_a_follower_has_room_for_the_changes_but_not_for_a_second_copy(self):
        volume = self.fall_behind(16, 22)
        self.cluster.start(3)
        self.assertTrue((volume / "paddock/checkpoint.1").exists() or (volume / "paddock/checkpoint.2").exists())
        self.cluster.kill(3)
        self.cluster.start(3)
        self.cluster.wait_equal()

    def test_a_snapshot_that_cannot_fit_is_refused_until_there_is_room(self):
        volume = self.fall_behind(4, 40)
        follower = self.cluster.start(3, wait=False)[3]
        follower.wait_logged("event=snapshot_refused", 120)
        self.cluster.wait_for("the reason", lambda: "MiB are missing" in follower.words("srvr"))
        missing = int(re.search(r"missing_mib=(\d+)", follower.log_path.read_text())[1])
        self.assertIn(missing, range(8, 16))
        self.cluster.wait_for("the removal of its files", lambda: shutil.disk_usage(volume).free > 20 << 20)
        subprocess.run(["mount", "-o", f"remount,size={32 + missing + 4}m", volume], check=True)
        self.cluster.wait_serving(3)
        self.cluster.wait_equal()

    def test_an_offline_restore_that_cannot_fit_changes_nothing(self):
        self.start()
        self.create(0, 24)
        self.paddock("backup", self.directory / "backups")
        volume = self.mount(self.directory / "small", 16)
        restore = ("restore", "--from", self.directory / "backups", "--data-dir", volume)
        self.assertRegex(self.paddock(*restore, code=1), r"1\d MiB are missing")
        self.assertEqual(list(volume.iterdir()), [])
        subprocess.run(["mount", "-o", "remount,size=28m", volume], check=True)
        self.paddock(*restore)


if __name__ == "__main__":
    enter_namespaces()
    etcd_cases.main()
