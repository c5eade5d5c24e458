#!/usr/bin/env python3
"""Volumes that are mounted under running servers, and a directory that a service's sandbox protects.

  mounts.py SERVER --shim BLIND_WATCH_SHIM [--directory DIR] [test names]         SERVER: a paddockd

It runs in namespaces of its own, so it needs no rights.
"""
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.servers import preload_environment
from harness.wire import Session, set_body
from leftovers import VALUE, LeftoverCase
from partition import enter_namespaces


class MountCase(LeftoverCase):
    def mount(self, volume, directory):
        volume.mkdir(exist_ok=True)
        subprocess.run(["mount", "--bind", volume, directory], check=True)

    def unmount(self, directory):
        subprocess.run(["umount", directory], check=True)

    def fill_segments(self, member):
        session = Session(member.address, 40_000)
        self.addCleanup(session.close)
        for _ in range(30):
            self.assertEqual(session.call("setData", set_body("/first", VALUE))[1], 0)

    def await_restart(self, member):
        member.wait_logged("(?s)event=directory_changed .*event=listening ", 60)

    def await_stop(self, member):
        # If the member has noticed the mount first, the signal ends its restart.
        self.assertIn(member.wait(60), (0, -signal.SIGTERM), member.log_tail())


class MountedOver(MountCase):
    def await_advice(self, ensemble, advice):
        servers = ",".join(f"{host}:{port}" for host, port in ensemble.addresses)
        for member in ensemble:
            member.wait_logged(f"event=awaits_servers .*{advice}", 60)
        self.assertIn(advice, self.paddock("-s", servers, "-o", "json", "health", code=1))

    def test_log_disks_that_are_mounted_late_one_by_one_stop_nobody(self):
        ensemble = self.start(3, has_log_dir=True)
        for member in ensemble:
            log, volume = member.settings["dataLogDir"], member.directory / "volume"
            member.terminate()
            log.rename(volume)
            log.mkdir()
            ensemble.start(member.number)
            self.mount(volume, log)
            self.await_restart(member)
            ensemble.wait_serving()
        ensemble.wait_leader()
        self.fill_segments(ensemble[1])
        self.assert_all_hold(ensemble, {"first"})
        self.assertTrue(all(member.is_running for member in ensemble))

    def test_members_that_await_their_disks_serve_once_those_are_mounted(self):
        ensemble = self.start(3, has_log_dir=True)
        ensemble.stop()
        for member in ensemble:  # the log's directory appears only with its volume
            member.settings["dataLogDir"] = member.directory / "mount" / "log"
            for name in ("mount", "volume"):
                (member.directory / name).mkdir()
            (member.directory / "log").rename(member.directory / "volume" / "log")
        ensemble.start(wait=False)
        for member in ensemble:
            member.wait_logged("(?s)event=disk_missing .*event=listening ")
        for member in ensemble:
            self.mount(member.directory / "volume", member.directory / "mount")
        self.assert_all_hold(ensemble, {"first"})

    def check_empty_volumes_on_all(self, key):
        ensemble = self.start(3, has_log_dir=key == "dataLogDir")
        for member in ensemble:  # so that none can copy the data from another
            member.pause()
        for member in ensemble:
            self.mount(member.directory / "volume", member.settings[key])
        for member in ensemble:
            member.resume()
            self.await_restart(member)
        self.await_advice(ensemble, "unmount the volume")
        self.assertEqual([member.mode() for member in ensemble], [None] * 3)
        ensemble.stop()
        for member in ensemble:
            self.unmount(member.settings[key])
        ensemble.start(1, 2)  # the mounts have not cost the original disks their votes
        self.assert_all_hold(ensemble.start(), {"first"})

    def test_empty_volumes_over_all_logs_can_be_unmounted(self):
        self.check_empty_volumes_on_all("dataLogDir")

    def test_empty_volumes_over_all_data_start_no_empty_cluster(self):
        self.check_empty_volumes_on_all("dataDir")

    def test_a_member_does_not_vote_with_an_older_log_that_a_mount_reveals(self):
        ensemble = self.start(3, has_log_dir=True)
        member = ensemble[3]
        member.terminate()
        shutil.copytree(member.settings["dataLogDir"], member.directory / "volume")
        ensemble.start(3)
        ensemble.kill(2)
        ensemble.wait_leader([1, 3])
        self.write(ensemble[1], "acknowledged")
        ensemble.kill(1)
        self.mount(member.directory / "volume", member.settings["dataLogDir"])
        self.await_restart(member)
        ensemble.start(2, wait=False)
        ensemble[2].wait_logged("event=awaits_servers .*server 3", 60)
        self.assertEqual([ensemble[2].mode(), member.mode()], [None, None])
        ensemble.start(1)
        self.assert_all_hold(ensemble, {"first", "acknowledged"})

    def test_a_revealed_copy_stays_marked_without_a_repair(self):
        ensemble = self.start(3, has_log_dir=False)
        member = ensemble[3]
        member.terminate()
        self.data_of(member).rename(member.directory / "volume")  # a rename keeps it the original
        ensemble.start(3)
        self.mount(member.directory / "volume", self.data_of(member))
        self.await_restart(member)
        self.write(member, "second")
        self.assert_all_hold(ensemble, {"first", "second"})
        self.assertNotIn("event=storage_", member.log_path.read_text())

    def test_a_member_that_needs_a_new_segment_right_after_the_mount_reports_no_disk_failure(self):
        ensemble = self.start(3, has_log_dir=True)
        leader = ensemble[ensemble.wait_leader()]
        for member in ensemble:
            if member is leader:
                continue
            self.mount(member.directory / "volume", member.settings["dataLogDir"])
            self.fill_segments(leader)
            self.await_restart(member)
            ensemble.wait_serving()
        self.assert_all_hold(ensemble, {"first"})

    def test_a_stop_right_after_the_mount_does_not_close_the_store_in_the_volume(self):
        ensemble = self.start(3, has_log_dir=True)
        member = ensemble[2]
        self.fill_segments(member)
        self.mount(member.directory / "volume", member.settings["dataLogDir"])
        member.process.terminate()
        self.await_stop(member)
        self.unmount(member.settings["dataLogDir"])
        ensemble.start(2)
        self.assert_all_hold(ensemble, {"first"})

    def test_a_stop_that_coincides_with_the_restart_is_not_lost(self):
        ensemble = self.start(3, has_log_dir=True)
        for member in ensemble:
            member.pause()
            self.mount(member.directory / "volume", member.settings["dataLogDir"])
            member.process.terminate()
        time.sleep(1.1)  # the next check of the directories is then due together with the signal
        for member in ensemble:
            member.resume()
        for member in ensemble:
            self.await_stop(member)


class Untouched(MountCase):
    """The shim keeps the server from noticing the mount, so that only its descriptors protect the volume."""

    def contents(self, volume):
        return {path: (path.stat().st_mtime_ns, path.is_file() and path.read_bytes()) for path in [volume, *volume.rglob("*")]}

    def check(self, count, key, below="."):
        ensemble = self.start(count, has_log_dir=key == "dataLogDir")
        server = ensemble[1]
        directory, volume, flag = server.settings[key] / below, server.directory / "volume", self.directory / "blind"
        self.fill_segments(server)
        server.terminate()
        shutil.copytree(directory, volume)
        server.environment |= preload_environment(cases.options.shim) | {
            "PADDOCK_BLIND_ROOT": str(server.settings[key]), "PADDOCK_BLIND_FLAG": str(flag)}
        ensemble.start()
        self.write(server, "second")
        before = self.contents(volume)
        flag.touch()
        self.mount(volume, directory)

        self.fill_segments(server)
        self.paddock("scrub", f"127.0.0.1:{server.port}")
        if count > 1:
            self.replace_leader(ensemble, server)
        self.fill_segments(server)
        self.write(server, "third")
        self.assertEqual(server.terminate(), 0)
        self.assertNotRegex(server.log_path.read_text(), "event=(directory_changed|storage_|disk_failed|history_failing)")
        after = self.contents(volume)
        self.assertEqual([path for path in before.keys() | after.keys() if before.get(path) != after.get(path)], [])

        self.unmount(directory)
        flag.unlink()
        self.assert_all_hold(ensemble.start(), {"first", "second", "third"})
        self.assertNotIn("event=damaged", server.log_path.read_text())

    def replace_leader(self, ensemble, survivor):
        leader = ensemble.wait_leader()
        stopped = [leader] if leader != survivor.number else ensemble.followers()
        epoch = int(survivor.srvr("Zxid"), 16) >> 32
        ensemble.kill(*stopped)
        ensemble.wait_for("the end of the epoch", lambda: not survivor.mode() or len(stopped) == 1)
        ensemble.start()
        self.write(survivor, "second")
        self.assertGreater(int(survivor.srvr("Zxid"), 16) >> 32, epoch)

    def test_a_busy_standalone_server_changes_no_byte_of_a_volume_over_its_data(self):
        self.check(1, "dataDir")

    def test_nor_of_one_over_its_log(self):
        self.check(1, "dataLogDir")

    def test_nor_of_one_over_its_store_directory(self):
        self.check(1, "dataDir", "paddock")

    def test_a_member_changes_no_byte_through_a_scrub_an_election_and_a_stop(self):
        self.check(3, "dataDir")


class Standalone(MountCase):
    def test_it_serves_a_volume_that_is_mounted_after_its_start(self):
        ensemble = self.start(1, has_log_dir=False)
        server = ensemble[1]
        server.terminate()
        self.data_of(server).rename(server.directory / "volume")
        ensemble.start()
        self.mount(server.directory / "volume", self.data_of(server))
        self.await_restart(server)
        self.assert_all_hold(ensemble, {"first"})
        server.terminate()
        self.assert_all_hold(ensemble.start(), {"first"})

    def test_an_unused_server_moves_to_an_empty_volume(self):
        server = self.make_server().start()
        Session(server.address).call("closeSession")  # as a probe does
        self.mount(self.directory / "volume", self.data_of(server))
        self.await_restart(server)
        self.write(server, "first")
        self.assertTrue((self.directory / "volume/paddock/FORMAT").exists())

    def test_it_does_not_start_empty_on_a_volume_that_hides_its_writes(self):
        ensemble = self.start(1, has_log_dir=False)
        server = ensemble[1]
        self.mount(server.directory / "volume", self.data_of(server))
        self.assertEqual(server.wait(60), 3)
        self.assertIn("unmount the volume", server.log_tail())
        self.assertEqual(server.start().wait(60), 3)
        self.unmount(self.data_of(server))
        self.assert_all_hold(ensemble.start(), {"first"})


class TwoVolumes(MountCase):
    """The servers have formed an empty ensemble before their volumes are mounted, one after the other."""

    def check(self, count, first, second):
        ensemble = self.start(count, has_log_dir=True)
        ensemble.stop()
        for server in ensemble:
            for key in (first, second):
                server.settings[key].rename(server.directory / key)
        self.write(ensemble.start()[1], *(f"accidental-{number}" for number in range(5)))
        for server in ensemble:
            self.mount(server.directory / first, server.settings[first])
            self.assertEqual(server.wait(60), 3)
            self.assertIn("mount both volumes", server.log_tail())
            self.assertEqual(server.start().wait(60), 3)
        for server in ensemble:
            self.mount(server.directory / second, server.settings[second])
        self.assert_all_hold(ensemble.start(), {"first"})
        self.assertFalse([server for server in ensemble if "event=damaged" in server.log_path.read_text()])

    def test_a_standalone_server_replays_no_foreign_log_onto_its_data(self):
        self.check(1, "dataDir", "dataLogDir")

    def test_nor_its_log_onto_foreign_data(self):
        self.check(1, "dataLogDir", "dataDir")

    def test_members_keep_their_data_although_the_accidental_ensemble_has_a_leader(self):
        self.check(3, "dataDir", "dataLogDir")


class Sandbox(cases.ServerCase):
    def test_a_service_is_told_how_to_make_its_directories_writable(self):
        for key in ("dataDir", "dataLogDir", "paddock.log.file"):
            with self.subTest(key):
                home = self.directory / key
                home.mkdir()
                subprocess.run(["mount", "--bind", "-o", "ro", home, home], check=True)
                server = self.make_server({key: home / "log" if key == "paddock.log.file" else home},
                                          environment={**os.environ, "INVOCATION_ID": "1f"})
                server.log_path.unlink(missing_ok=True)
                self.assertNotEqual(server.start(wait=False).wait(60), 0)
                self.assertRegex(server.log_tail(), "Read-only file system .*ReadWritePaths=")
                subprocess.run(["umount", home], check=True)
                server.start().terminate()
                shutil.rmtree(server.directory / "data", ignore_errors=True)


if __name__ == "__main__":
    enter_namespaces()
    cases.main()
