#!/usr/bin/env python3
"""Files that a server had removed come back with a copy, quarantined data is put back, and a disk is mounted late.

  leftovers.py SERVER [--directory DIR] [test names]         SERVER: a paddockd
"""
import json
import random
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.stored_log import is_purged
from harness.wire import Session, set_body
from histories import HistoryCase

VALUE = random.Random(1).randbytes(100_000)


class LeftoverCase(HistoryCase):
    def start(self, count, has_log_dir):
        ensemble = Ensemble(self.directory / "ensemble", [cases.options.server] * count,
                            defines={"zookeeper.preAllocSize": "1024", "paddock.checkpoint.tailBytes": "65536"})
        self.addCleanup(ensemble.kill)
        if has_log_dir:
            for member in ensemble:
                member.settings["dataLogDir"] = member.directory / "log"
        ensemble.start()
        self.write(ensemble[1], "first")
        return ensemble

    def directories_of(self, member):
        return [Path(member.settings[key]) for key in ("dataLogDir", "dataDir") if key in member.settings]

    def histories(self, member, command, *words, code=0):
        log = ["--log-dir", member.settings["dataLogDir"]] if "dataLogDir" in member.settings else []
        return self.paddock("-o", "json", "histories", command, *log, self.data_of(member), *words, code=code)


class Copied(LeftoverCase):
    def check(self, count, has_log_dir):
        ensemble = self.start(count, has_log_dir)
        directories = [directory for member in ensemble for directory in self.directories_of(member)]
        ensemble.stop()
        for directory in directories:
            shutil.copytree(directory, f"{directory}.copy")
        first_segments = [path for directory in directories for path in directory.glob("paddock/wal*/*.log")]
        session = Session(ensemble.start()[1].address, 40_000)
        self.addCleanup(session.close)

        def are_purged():
            self.assertEqual(session.call("setData", set_body("/first", VALUE))[1], 0)
            return all(map(is_purged, first_segments))

        ensemble.wait_for("the purge of the first segments", are_purged, 120)
        self.write(ensemble[1], "last")
        ensemble.stop()
        for directory in directories:
            shutil.copytree(directory, f"{directory}.copy", dirs_exist_ok=True)
            shutil.rmtree(directory)
            Path(f"{directory}.copy").rename(directory)
        self.paddock("log", "verify", *self.directories_of(ensemble[1]))
        self.assertEqual(json.loads(self.histories(ensemble[1], "show"))["history"], "A")
        self.assert_all_hold(ensemble.start(), {"first", "last"})
        for member in ensemble:
            member.wait_logged(r"event=leftover_files .*\.log")
            self.assertNotRegex(member.log_path.read_text(), "event=(damaged|storage_|history_damaged)")

    def test_an_ensemble_starts_from_a_second_copy_over_the_first(self):
        self.check(3, has_log_dir=False)

    def test_a_single_server_with_a_log_directory_does(self):
        self.check(1, has_log_dir=True)


class Quarantined(LeftoverCase):
    def check(self, has_log_dir):
        ensemble = self.start(3, has_log_dir)
        ensemble.stop()
        for member in ensemble:
            (self.data_of(member) / "paddock/epochs").rename(member.directory / "epochs")
        ensemble.start(wait=False)
        for member in ensemble:
            member.wait_logged("event=awaits_servers .*paddock histories back", 60)
        self.assertIn("paddock histories back", ensemble[1].words("srvr"))
        servers = ",".join(f"{host}:{port}" for host, port in ensemble.addresses)
        self.assertIn("paddock histories back", self.paddock("-s", servers, "-o", "json", "health", code=1))
        ensemble.stop()
        for member in ensemble:
            own = self.data_of(member) / "paddock"
            self.assertRegex(self.histories(member, "show"), "not usable: .*epochs is missing")
            self.histories(member, "back", "damaged-1", "--yes", code=1)
            (member.directory / "epochs").rename(own / "damaged-1/epochs")
            (own / "diverged-1").touch()
            if has_log_dir:  # as release 0.2.0 may have numbered it
                log = Path(member.settings["dataLogDir"]) / "paddock"
                (log / "damaged-1").rename(log / "damaged-2")
            self.assertIn("usable; to put it back", self.histories(member, "show"))
            self.histories(member, "back", "damaged-1", "--yes")
            self.assertTrue((self.data_of(member) / "paddock-1/DAMAGE").exists())
            self.assertTrue((own / "diverged-1").exists())
            self.assertTrue((own / "ID").exists())
        self.assert_all_hold(ensemble.start(), {"first"})

    def test_servers_without_data_name_the_command_that_puts_it_back(self):
        self.check(has_log_dir=False)

    def test_the_log_is_put_back_from_its_own_directory(self):
        self.check(has_log_dir=True)

    def test_the_log_of_an_earlier_quarantine_does_not_replace_a_lost_one(self):
        ensemble = self.start(1, has_log_dir=True)
        ensemble.stop()
        log, data = (directory / "paddock" for directory in self.directories_of(ensemble[1]))
        for own in (log, data):
            for name in ("damaged-1", "damaged-2"):
                shutil.copytree(own, own / name, ignore=shutil.ignore_patterns("damaged-*"))
        max(log.glob("damaged-2/wal*/*.log")).unlink()
        self.histories(ensemble[1], "back", "damaged-2", "--yes", code=1)
        self.histories(ensemble[1], "back", "damaged-1", "--yes")


class Unmounted(LeftoverCase):
    def swap_log_disk(self, member):
        """Mounts or unmounts it: the directory that was hidden takes the place of dataLogDir."""
        log, hidden = Path(member.settings["dataLogDir"]), member.directory / "hidden"
        hidden.mkdir(exist_ok=True)
        log.rename(member.directory / "swapped")
        hidden.rename(log)
        (member.directory / "swapped").rename(hidden)

    def files_of(self, member):
        return {path: path.stat().st_mtime_ns for directory in self.directories_of(member) for path in directory.glob("paddock/**/*")}

    def test_members_wait_for_their_log_disks_and_serve_all_data_once_those_are_mounted(self):
        ensemble = self.start(3, has_log_dir=True)
        ensemble.stop()
        for member in ensemble:
            self.swap_log_disk(member)
        before = [self.files_of(member) for member in ensemble]
        ensemble.start(wait=False)
        for member in ensemble:
            member.wait_logged("event=disk_missing .*Mount the disk")
            member.wait_logged("event=awaits_servers .*mount its disk and restart it", 60)
        servers = ",".join(f"{host}:{port}" for host, port in ensemble.addresses)
        self.assertIn("mount its disk", self.paddock("-s", servers, "-o", "json", "health", code=1))
        ensemble.stop()
        self.assertEqual([self.files_of(member) for member in ensemble], before)
        for member in ensemble:
            self.swap_log_disk(member)
        self.assert_all_hold(ensemble.start(), {"first"})

    def test_a_late_member_copies_the_leader_and_does_not_vote_with_the_log_that_the_mount_reveals(self):
        ensemble = self.start(3, has_log_dir=True)
        late = ensemble[3]
        late.terminate()
        self.swap_log_disk(late)
        late.start()
        names = ["first"]

        def serves():
            names.append(f"write-{len(names)}")
            self.write(ensemble[1], names[-1])
            return late.mode()

        ensemble.wait_for("the late member's recovery under writes", serves)
        self.assertRegex(late.log_path.read_text(), "(?s)event=disk_missing.*event=damaged")
        self.assertNotIn("storage_repaired", late.log_path.read_text())

        # Only server 1 and the late member acknowledge this write.
        ensemble.kill(2)
        self.write(ensemble[1], "acknowledged")
        ensemble.kill(1, 3)
        self.swap_log_disk(late)
        ensemble.start(2, 3, wait=False)
        ensemble[2].wait_logged("event=awaits_servers .*server 3", 60)
        self.assertEqual([ensemble[2].mode(), late.mode()], [None, None])
        self.assert_all_hold(ensemble.start(), {*names, "acknowledged"})


if __name__ == "__main__":
    cases.main()
