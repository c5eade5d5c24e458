#!/usr/bin/env python3
"""`paddock backup` and `paddock restore --from` (docs/backup.md, docs/restore.md), on one server and on an ensemble that has lost its disks.

  backups.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import errno
import fcntl
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, missing
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.keys import Keys
from harness.servers import Server, free_port
from harness.tree import read_tree
from harness.wire import Closed, Session, create_body, path_body, set_body
from manual.pages import TOP, blocks

PATIENCE_S = 300
ADMIN = {"admin.enableServer": "true", "admin.rateLimiterIntervalInMS": 0}
OWN = ("/zookeeper/config",)
EPHEMERAL = 1
SKIPPED_EPOCHS = 1000


def data_of(address):
    """Path and data of what a restore brings back."""
    return {path: data for path, (data, stat) in read_tree(address, ignore=OWN).items() if dict(stat)["ephemeralOwner"] <= 0}


def session_or_none(address, last_zxid):
    try:
        return Session(address, last_zxid=last_zxid)
    except (Closed, OSError):
        return None


class Backups(ServerCase):
    def setUp(self):
        super().setUp()
        self.folder = self.directory / "backups"

    def start(self, settings=None):
        self.port = free_port()
        self.server = self.make_server(ADMIN | {"admin.serverPort": self.port} | (settings or {})).start()
        self.server.wait_listening(("127.0.0.1", self.port))
        self.session = Session(self.server.address)
        return self.server

    def paddock(self, *words, text="", **environment):
        """Exit code, output and errors."""
        known = {"PATH": os.environ["PATH"], "HOME": str(self.directory), "TZ": "UTC", "LANG": "C.UTF-8"}
        done = subprocess.run([cases.options.shell, *map(str, words)], input=text, text=True, capture_output=True,
                              timeout=PATIENCE_S, env=known | environment, check=False)
        return done.returncode, done.stdout, done.stderr

    def ask(self, *words, port=None, **more):
        return self.paddock(*words, "--admin", f"127.0.0.1:{port or self.port}", **more)

    def taken(self, *words, port=None):
        """Makes a backup, and returns what it says of itself."""
        code, out, err = self.paddock("-o", "json", "backup", *words, self.folder, "--admin", f"127.0.0.1:{port or self.port}")
        self.assertEqual(code, 0, err)
        self.assertEqual(err, "")
        return json.loads(out)

    def create(self, path, data=b""):
        err = self.session.call("create", create_body(path, data))[1]
        self.assertEqual(err, 0)

    def test_only_what_is_new_takes_space_and_every_backup_comes_back(self):
        self.start()
        # Chance decides the size of each changed block, up to 1 MiB. A third of this tree is more than all of them together.
        for number in range(3000):
            self.create(f"/n{number:04}", os.urandom(5000))
        first, tree = self.taken(), data_of(self.server.address)
        self.assertEqual(first["new_bytes"], first["bytes"])
        self.session.call("setData", set_body("/n1500", b"changed"))
        self.session.call("delete", path_body("/n0001")[:-1] + b"\xff" * 4)
        self.create("/more")
        second = self.taken()
        self.assertLess(second["new_bytes"], second["bytes"] / 3)
        self.assertEqual(len(self.paddock("backup", "--list", self.folder)[1].splitlines()), 2)
        self.assertEqual(self.paddock("backup", "--check", self.folder)[:2], (0, "2 backups, 0 of them damaged\n"))

        now = data_of(self.server.address)
        code, out, err = self.ask("restore", "--from", self.folder, "--at", first["zxid"])
        self.assertEqual((code, out), (1, ""), err)
        for line in ("+ /n0001", "~ /n1500", "- /more", "1 to create, 1 to change, 1 to delete", "Nothing was changed"):
            self.assertIn(line, err)
        self.assertEqual(data_of(self.server.address), now)
        code, out, err = self.ask("restore", "--from", self.folder, "--at", first["zxid"], text="yes\n")
        self.assertEqual(code, 0, err)
        self.assertRegex(out, r"^Restored \d+ nodes; the tree begins at zxid 0x")
        self.assertEqual(data_of(self.server.address), tree)
        # The restore has made a backup of the tree that it replaced.
        self.assertEqual(self.ask("restore", "--from", self.folder, "--at", second["zxid"], "--yes")[0], 0)
        self.assertEqual(data_of(self.server.address), now)
        self.assertEqual(self.ask("restore", "--from", self.folder, "--at", second["zxid"], "--yes")[1], "Nothing has to be done\n")

    def test_a_restore_that_was_only_shown_leaves_the_newest_backup_the_newest(self):
        self.start()
        self.create("/app")
        self.taken()
        tree = data_of(self.server.address)
        self.create("/mistake")
        self.assertIn("Nothing was changed", self.ask("restore", "--from", self.folder)[2])
        self.assertIn("Restored", self.ask("restore", "--from", self.folder, "--yes")[1])
        self.assertEqual(data_of(self.server.address), tree)
        self.assertEqual(self.ask("restore", "--from", self.folder, "--yes")[1], "Nothing has to be done\n")
        self.assertEqual(self.paddock("backup", "--check", self.folder)[:2], (0, "2 backups, 0 of them damaged\n"))

    def test_an_ensemble_that_lost_its_disks_begins_with_a_backup(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, dict(ADMIN))
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            member.settings["admin.serverPort"] = free_port()
        ensemble.start()
        ports = [member.settings["admin.serverPort"] for member in ensemble]
        self.session = Session(ensemble[1].address)
        self.create("/app", b"1")
        self.create("/app/db", b"2")
        # The admin port of any member will do.
        ensemble.wait_equal()  # server 2 provides the backup
        self.assertEqual(self.ask("-s", f"127.0.0.1:{ensemble[1].port}", "backup", self.folder, port=ports[1])[::2], (0, ""))
        for number in range(300):
            self.create(f"/lost{number}")
        seen = self.session.last_zxid
        ensemble.kill()
        for member in ensemble:
            shutil.rmtree(member.settings["dataDir"])
        ensemble.start()
        with self.assertRaises((Closed, OSError)):
            Session(ensemble[1].address, last_zxid=seen)
        code, _, err = self.ask("restore", "--from", self.folder, "--yes", port=ports[2])
        self.assertEqual(code, 0, err)
        # The leader has answered. A follower may be about to take the restored tree, and still turn this client away.
        back = ensemble.wait_for("server 2 to let the client in", lambda: session_or_none(ensemble[2].address, seen))
        _, err, reader = back.call("getData", path_body("/app/db"))
        self.assertEqual((err, reader.buffer()), (0, b"2"))
        self.assertNotEqual(back.call("exists", path_body("/lost1"))[1], 0)
        ensemble.wait_equal()
        self.assertEqual(self.ask("restore", "--from", self.folder, "--yes", port=ports[2])[:2], (0, "Nothing has to be done\n"))

    def test_fencing_tokens_rise_if_a_second_backup_goes_into_the_running_ensemble(self):
        ensemble, leader = self.start_leader_of_three({})
        first = self.taken(port=leader.settings["admin.serverPort"])
        self.create("/second")
        second = self.taken(port=leader.settings["admin.serverPort"])
        admin_port = ensemble[1].settings["admin.serverPort"]

        def lose_all_disks_and_restore(backup):
            ensemble.kill()
            for member in ensemble:
                shutil.rmtree(member.settings["dataDir"])
            code, _, err = self.paddock("restore", "--from", self.folder, "--at", backup["zxid"], "--data-dir", ensemble[1].settings["dataDir"])
            self.assertEqual(code, 0, err)
            ensemble.start()

        def lock():
            """Returns the fencing token."""
            self.session = ensemble.wait_for("a session", lambda: session_or_none(ensemble[1].address, 0))
            self.addCleanup(self.session.close)
            self.assertEqual(self.session.call("create", create_body("/lock", flags=EPHEMERAL))[1], 0)
            return self.session.last_zxid

        lose_all_disks_and_restore(first)
        offline = lock()
        self.assertNotIn("/second", data_of(ensemble[1].address))
        code, _, err = self.ask("restore", "--from", self.folder, "--at", second["zxid"], "--yes", port=admin_port)
        self.assertEqual(code, 0, err)
        online = lock()
        self.assertIn("/second", data_of(ensemble[1].address))
        self.assertGreater(online, offline)

        # After another loss, a backup since the recovery protects the restore of any older one beside it.
        self.taken(port=admin_port)
        lose_all_disks_and_restore(second)
        self.assertGreaterEqual(lock() >> 32, (online >> 32) + SKIPPED_EPOCHS)

    def start_leader_of_three(self, settings):
        """Returns the ensemble and its leader, which has acknowledged a write."""
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, ADMIN | settings)
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            member.settings["admin.serverPort"] = free_port()
        leader = ensemble[ensemble.start().wait_leader()]
        self.session = Session(leader.address)
        self.create("/a")
        return ensemble, leader

    def back_up(self, server):
        return self.paddock("-s", f"127.0.0.1:{server.port}", "-o", "json", "backup", self.folder)

    def assert_backup_warns(self, server):
        code, out, err = self.back_up(server)
        self.assertEqual(code, 0, err)
        self.assertIn("can lack the latest writes", err)
        self.assertTrue(json.loads(out)["may_be_stale"])
        self.assertGreaterEqual(int(json.loads(out)["zxid"], 16), self.session.last_zxid)
        server.wait_logged("event=stale_snapshot")

    def test_a_leader_whose_followers_hang_gives_a_backup_with_a_warning(self):
        ensemble, leader = self.start_leader_of_three({"syncLimit": 3000})
        code, out, err = self.back_up(leader)
        self.assertEqual((code, err), (0, ""))
        self.assertNotIn("may_be_stale", out)
        for number in ensemble.followers():
            ensemble[number].pause()
        self.assert_backup_warns(leader)

    def test_a_read_only_server_gives_a_backup_with_a_warning(self):
        ensemble, leader = self.start_leader_of_three({"readonlymode.enabled": "true"})
        ensemble.kill(*ensemble.followers())
        ensemble.wait_for("read-only mode", lambda: leader.words("isro") == "ro")
        self.assert_backup_warns(leader)

    def test_a_server_without_a_leader_refuses_a_backup_and_advises_a_copy_of_its_files(self):
        ensemble, leader = self.start_leader_of_three({})
        ensemble.kill(*ensemble.followers())
        ensemble.wait_for("the loss of the quorum", lambda: not leader.mode())
        code, _, err = self.back_up(leader)
        self.assertEqual(code, 1, err)
        self.assertIn("docs/backup.md#copy-the-files-of-a-running-server", err)
        copy = shutil.copytree(leader.directory / "data", self.directory / "copy")
        code, out, err = self.paddock("log", "verify", copy)
        self.assertEqual(code, 0, out + err)

    def test_a_restore_through_a_server_that_does_not_serve_gets_no_advice_about_backups(self):
        ensemble, leader = self.start_leader_of_three({})
        self.assertEqual(self.back_up(leader)[0], 0)
        ensemble.kill(*ensemble.followers())
        ensemble.wait_for("the loss of the quorum", lambda: not leader.mode())
        _, _, err = self.ask("restore", "--from", self.folder, port=leader.settings["admin.serverPort"])
        self.assertRegex(err, "(?s)cannot show its changes.*when the server has a leader")
        self.assertNotIn("docs/backup.md#copy-the-files-of-a-running-server", err)

    def run_with_failing_calls(self, errors, *words, wrapper=()):
        """`errors` maps the names of system calls to the error that each returns."""
        import pyseccomp as seccomp
        calls = seccomp.SyscallFilter(seccomp.ALLOW)
        for name, error in errors.items():
            calls.add_rule(seccomp.ERRNO(error), name)
        return subprocess.run([*wrapper, cases.options.shell, "-s", f"127.0.0.1:{self.server.port}", *words], preexec_fn=calls.load,
                              env={"HOME": str(self.directory), "PATH": os.environ["PATH"]}, text=True, capture_output=True, timeout=PATIENCE_S, check=False)

    def test_an_interrupted_sync_of_the_file_system_fails_no_backup_or_export(self):
        self.start()
        self.create("/a", b"x")
        for words in (["backup", self.folder], ["cp", "-r", "/a", f"dir:{self.directory / 'export'}"]):
            done = self.run_with_failing_calls({"syncfs": errno.EINTR}, *words)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertFalse((self.directory / "export/.paddock-incomplete").exists())

    def test_on_fuse_every_file_is_synced_and_the_errors_of_other_programs_are_ignored(self):
        missing.require("fuse-overlayfs", "strace")
        self.start()
        self.create("/a", b"x")
        self.create("/a/b", b"y")
        for name in ("lower", "upper", "work", "fuse"):
            (self.directory / name).mkdir()
        mount, upper, trace = (self.directory / name for name in ("fuse", "upper", "trace"))
        options = f"lowerdir={self.directory}/lower,upperdir={upper},workdir={self.directory}/work"
        on_fuse = ["unshare", "--map-root-user", "--mount", "--pid", "--fork", "--mount-proc", "sh", "-c",
                   'fuse-overlayfs -o "$0" "$1" && shift && "$@"; exit', options, mount]
        if subprocess.run([*on_fuse, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("FUSE cannot be mounted here")
        for words, written in ((["backup", mount / "new/saved"], "new/saved/blocks"), (["cp", "-r", "/a", f"dir:{mount}/new/export"], "new/export")):
            done = self.run_with_failing_calls({"syncfs": errno.EIO}, *words, wrapper=[*on_fuse, "strace", "-fy", "-e", "fsync", "-o", trace])
            self.assertEqual(done.returncode, 0, done.stderr)
            paths = [path.relative_to(upper) for path in (upper / written).rglob("*") if not path.name.startswith(".wh.")]
            self.assertGreater(len(paths), 1)
            synced = set(map(Path, re.findall(r"fsync\(\d+<(.*)>", trace.read_text())))
            self.assertLessEqual({mount / each for path in paths for each in (path, *path.parents)}, synced)

    def test_an_export_that_cannot_be_synced_stays_marked_as_incomplete(self):
        self.start()
        self.create("/a", b"x")
        for errors in ({"syncfs": errno.EIO}, {"syncfs": errno.EINTR, "fsync": errno.EIO}):
            export = self.directory / "-".join(errors)
            done = self.run_with_failing_calls(errors, "cp", "-r", "/a", f"dir:{export}")
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertIn("Input/output error", done.stderr)
            self.assertTrue((export / ".paddock-incomplete").exists())

    def test_a_damaged_backup_is_named_and_never_restored(self):
        self.start()
        self.create("/a", b"x" * 1000)
        self.taken()
        self.create("/b")
        block = next(path for path in (self.folder / "blocks").rglob("*") if path.is_file())
        sound = block.read_bytes()
        block.write_bytes(sound[:500] + b"?" + sound[501:])
        tree = data_of(self.server.address)
        code, _, err = self.paddock("backup", "--check", self.folder)
        self.assertEqual(code, 1)
        self.assertIn(f"{block}: is damaged", err)
        for remove in (False, True):
            if remove:
                block.unlink()
            code, out, err = self.ask("restore", "--from", self.folder, "--yes")
            self.assertEqual((code, out), (1, ""))
            self.assertIn(str(block), err)
            self.assertIn("cannot be restored", err)
            self.assertEqual(data_of(self.server.address), tree)
        self.session.call("delete", path_body("/b")[:-1] + b"\xff" * 4)
        self.taken()

    def test_old_backups_go_and_the_newest_stays(self):
        self.start()
        self.taken()
        listed = self.folder / "backups"
        old = next(listed.iterdir())
        old.rename(listed / ("20010101T000000Z" + old.name[16:]))
        self.create("/a", b"x" * 1000)
        self.assertEqual(self.taken("--keep", "30")["nodes"], 5)
        self.assertEqual(len(list(listed.iterdir())), 1)
        self.assertEqual(self.paddock("backup", "--check", self.folder)[0], 0)

    def off_site(self, step, folder):
        """Returns the exit code of the manual's commands to upload, fetch or prune. A local directory is the bucket."""
        missing.require("rclone")
        scripts = dict(zip(("upload", "fetch", "prune"), blocks(TOP / "docs/backup.md", "Copy backups off the machine"), strict=True))
        settings = {"PATH": f"{Path(cases.options.shell).resolve().parent}:{os.environ['PATH']}", "HOME": str(self.directory),
                    "RCLONE_CONFIG": os.devnull, "RCLONE_CONFIG_REMOTE_TYPE": "local", "PADDOCK_SERVER": f"127.0.0.1:{self.server.port}"}
        return subprocess.run(["bash", "-c", scripts[step].replace("/var/lib/paddock-backups", str(folder))], cwd=self.directory, env=settings,
                              stdout=subprocess.DEVNULL, timeout=PATIENCE_S, check=False).returncode

    def lose_the_host_of_two_uploaded_backups(self):
        """One of them is 60 days old. Returns the bucket's directory of backups."""
        self.start()
        self.taken()
        self.stamp(next((self.folder / "backups").iterdir()).name, -60)
        self.create("/a")
        self.taken()
        self.assertEqual(self.off_site("upload", self.folder), 0)
        shutil.rmtree(self.folder)
        self.create("/b")
        return self.directory / "bucket/paddock/backups"

    def assert_bucket_restores(self, count):
        fetched = self.directory / "fetched"
        self.assertEqual(self.off_site("fetch", fetched), 0)
        self.assertEqual(self.paddock("backup", "--check", fetched)[:2], (0, f"{count} backups, 0 of them damaged\n"))

    def test_the_upload_of_a_new_host_keeps_the_earlier_backups(self):
        self.lose_the_host_of_two_uploaded_backups()
        self.taken("--keep", "30")
        self.assertEqual(self.off_site("upload", self.folder), 0)
        self.assert_bucket_restores(3)

    def test_pruning_from_a_new_host_removes_only_the_expired_backup(self):
        listed = self.lose_the_host_of_two_uploaded_backups()
        expired, recent = sorted(listed.iterdir())
        self.assertEqual(self.off_site("prune", self.folder), 0)
        self.assertEqual((expired.exists(), recent.exists()), (False, True))
        self.assert_bucket_restores(2)

    def test_pruning_deletes_nothing_if_a_backup_is_damaged(self):
        listed = self.lose_the_host_of_two_uploaded_backups()
        before = set(listed.iterdir())
        for block in listed.parent.glob("blocks/*/*"):
            block.write_bytes(b"damaged")
        self.assertNotEqual(self.off_site("prune", self.folder), 0)
        self.assertEqual(set(listed.iterdir()), before)

    def start_second(self, settings):
        """Another server on the same host."""
        second = Server(cases.options.server, self.directory / "second", free_port(), ADMIN | settings)
        self.addCleanup(second.kill)
        return second.start()

    def test_the_admin_port_is_that_of_the_named_server(self):
        self.start({"admin.commandURL": "/zk"})
        self.create("/production")
        other_port = free_port()
        second = self.start_second({"admin.serverPort": other_port}).wait_listening(("127.0.0.1", other_port))
        named = ("-s", f"127.0.0.1:{self.server.port}")
        self.assertEqual(self.paddock(*named, "backup", self.folder)[::2], (0, ""))
        for words in (("backup", self.folder), ("restore", "--yes", "--from", self.folder)):
            code, out, err = self.ask(*named, *words, port=other_port)
            self.assertEqual((code, out), (1, ""), err)
            self.assertIn("is not the admin port of", err)
            code, out, err = self.paddock("-s", f"127.0.0.1:{self.server.port}/production", *words)
            self.assertEqual((code, out), (2, ""), err)
            self.assertIn("chroot /production", err)
        self.assertNotIn("/production", data_of(second.address))
        self.assertEqual(self.paddock("-s", f"127.0.0.1:{second.port}", "restore", "--yes", "--from", self.folder)[0], 0)
        self.assertIn("/production", data_of(second.address))

    def test_a_server_whose_admin_port_another_server_has_is_not_backed_up(self):
        self.start()
        second = self.start_second({"admin.serverPort": self.port})
        code, out, err = self.paddock("-s", f"127.0.0.1:{second.port}", "backup", self.folder)
        self.assertEqual((code, out), (3, ""), err)
        self.assertIn("has no admin port", err)

    def test_the_commands_wait_out_the_rate_limit(self):
        self.start({"admin.rateLimiterIntervalInMS": 2000})
        self.taken()
        self.taken()
        tree = data_of(self.server.address)
        for _ in range(2):
            self.assertEqual(self.paddock("-s", f"127.0.0.1:{self.server.port}", "create", "/mistake")[0], 0)
            code, out, err = self.ask("restore", "--from", self.folder, "--yes")
            self.assertEqual((code, out[:8]), (0, "Restored"), err)
            self.assertEqual(data_of(self.server.address), tree)

    def test_a_change_during_the_question_is_shown_and_kept(self):
        self.start()
        self.taken()
        self.create("/mistake")
        for path, answers, code in (("/late", "yes\n", 1), ("/later", "yes\nyes\n", 0)):
            with subprocess.Popen([cases.options.shell, "-s", f"127.0.0.1:{self.server.port}", "restore", "--from", self.folder],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as restore:
                self.assertTrue(any("replaces the whole tree" in line for line in restore.stdout))
                self.create(path)
                said = restore.communicate(answers)[0]
            self.assertEqual(restore.returncode, code, said)
            self.assertIn(f"- {path}\n", said)
            self.assertEqual(path in data_of(self.server.address), code != 0)
        self.assertEqual(self.ask("restore", "--from", self.folder, "--yes", "--at", re.search(r"--at (\S+)", said)[1])[0], 0)
        self.assertIn("/later", data_of(self.server.address))

    def stamp(self, name, days):
        """Makes a backup look as if a clock that is wrong by so many days had taken it."""
        path = self.folder / "backups" / name
        ms = int(time.time() * 1000) + days * 86400_000
        text = re.sub(r"time_ms \d+", f"time_ms {ms}", path.read_text().rpartition("sha256 ")[0])
        path.unlink()
        path.with_name(time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(ms // 1000)) + name[16:]).write_text(
            f"{text}sha256 {hashlib.sha256(text.encode()).hexdigest()}\n")

    def test_wrong_clocks_in_a_folder_of_an_earlier_version_change_neither_the_newest_backup_nor_keep(self):
        self.start()
        zxids = []
        for number, days in enumerate((-60, -3, 400, -2, -400)):
            self.create(f"/n{number}")
            taken = self.taken()
            zxids.append(taken["zxid"])
            self.stamp(taken["name"], days)
        (self.folder / "ORDER").unlink()
        self.create("/mistake")
        self.assertIn(f"(zxid {zxids[4]})", self.ask("restore", "--from", self.folder)[2].splitlines()[0])
        self.assertIn(f"(zxid {zxids[3]})", self.ask("restore", "--from", self.folder, "--at", "1 day ago")[2])
        zxids.append(self.taken("--keep", "30")["zxid"])
        listed = self.paddock("-o", "json", "backup", "--list", self.folder)[1].splitlines()
        self.assertEqual([json.loads(line)["zxid"] for line in listed], zxids[1:])

    def test_a_restore_that_cannot_save_the_present_tree_changes_it_only_on_request(self):
        self.start()
        self.taken()
        tree = data_of(self.server.address)
        self.create("/work")
        # These directories make the first and the last step of saving fail, also for root.
        for obstacle in ("LOCK", "ORDER.part/file"):
            folder = shutil.copytree(self.folder, self.directory / obstacle[:4], ignore=shutil.ignore_patterns("LOCK"))
            (folder / obstacle).mkdir(parents=True)
            code, _, err = self.ask("restore", "--from", folder, "--yes")
            self.assertEqual(code, 1, err)
            self.assertRegex(err, "(?s)The present tree cannot be saved.*--allow-unsaved")
            self.assertIn("/work", data_of(self.server.address))
        self.assertEqual(self.ask("restore", "--from", folder, "--yes", "--allow-unsaved")[0], 0)
        self.assertEqual(data_of(self.server.address), tree)

    def test_a_full_disk_blocks_neither_keep_nor_a_restore(self):
        private = ["unshare", "--map-root-user", "--mount"]
        if subprocess.run([*private, "mount", "-t", "tmpfs", "none", self.directory], capture_output=True, check=False).returncode:
            self.skipTest("a small file system cannot be mounted")
        self.start()
        self.create("/app")
        for days in (-62, -61, -60):
            self.session.call("setData", set_body("/app", os.urandom(1_000_000)))
            self.stamp(self.taken()["name"], days)
        tree = data_of(self.server.address)
        (self.directory / "small").mkdir()
        for words, code in (("backup --keep 30", 0), ("restore --yes --from", 1), ("restore --yes --allow-unsaved --from", 0)):
            self.session.call("setData", set_body("/app", os.urandom(1_000_000)))
            script = f'mount -t tmpfs -o size=3500k none "$1" && cp -r "$2"/. "$1" && "$0" -s 127.0.0.1:{self.server.port} {words} "$1"'
            done = subprocess.run([*private, "sh", "-c", script, cases.options.shell, self.directory / "small", self.folder],
                                  capture_output=True, text=True, timeout=PATIENCE_S, check=False)
            self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn("The present tree cannot be saved", done.stderr)
        self.assertTrue(data_of(self.server.address) == tree, "the tree of the newest backup")

    def start_with_tls(self, settings):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server", hosts="IP:127.0.0.1")
        keys.issue("operator", "/CN=operator")
        self.start({"admin.forceHttps": "true", **keys.quorum_settings("server"), **settings})
        return keys

    def test_a_backup_goes_and_comes_back_over_tls(self):
        keys = self.start_with_tls({"admin.needClientAuth": "true", "admin.commandURL": "/zk"})
        for number in range(10):
            self.create(f"/n{number}", os.urandom(500_000))
        tree = data_of(self.server.address)
        admin = ("--admin", f"https://127.0.0.1:{self.port}/zk")
        code, _, err = self.paddock("--ca", keys.ca, "backup", self.folder, *admin)
        self.assertEqual(code, 3)
        self.assertIn("--cert FILE", err)
        shown = ("--ca", keys.ca, "--cert", keys.store("operator"))
        code, _, err = self.paddock(*shown, "backup", self.folder, *admin)
        self.assertEqual(code, 0, err)
        self.create("/mistake")
        code, _, err = self.paddock("-s", f"127.0.0.1:{self.server.port}", *shown, "restore", "--from", self.folder, "--yes")
        self.assertEqual(code, 0, err)
        self.assertEqual(data_of(self.server.address), tree)

    def test_no_backup_comes_from_a_server_that_does_not_prove_its_name(self):
        keys = self.start_with_tls({})
        strangers = Keys(self.directory / "strangers", "Another CA")
        for trusted, address, reason in ((strangers, "https://127.0.0.1", "its certificate is refused"),
                                         (keys, "https://localhost", "hostname mismatch"),
                                         (keys, "127.0.0.1", "write --admin https://127.0.0.1")):
            code, out, err = self.paddock("--ca", trusted.ca, "backup", self.folder, "--admin", f"{address}:{self.port}")
            self.assertEqual((code, out), (3, ""), err)
            self.assertIn(reason, err)
        code, _, err = self.paddock("--ca", keys.ca, "--any-host", "backup", self.folder, "--admin", f"https://localhost:{self.port}")
        self.assertEqual(code, 0, err)

    def test_a_diff_names_the_side_that_lacks_the_subtree(self):
        self.start()
        self.create("/mail")
        self.taken()
        server, saved = ("-s", f"127.0.0.1:{self.server.port}"), f"backup:{self.folder}:/mail"
        self.assertEqual(self.paddock(*server, "delete", "/mail")[0], 0)
        for trees, side in ((saved, "/mail"), "right"), (("/mail", saved), "left"):
            code, out, err = self.paddock(*server, "diff", *trees)
            self.assertEqual((code, out), (1, ""))
            self.assertIn(f"Node does not exist: /mail (on the {side} side)", err)
        self.assertEqual(self.paddock(*server, "restore", "--from", self.folder, "--subtree", "/mail", "--yes")[0], 0)
        self.assertEqual(self.paddock(*server, "diff", saved, "/mail")[:2], (0, ""))

    def test_backups_that_the_user_may_not_read_are_not_called_missing(self):
        self.start()
        self.taken()
        without_capabilities = ["setpriv", "--bounding-set=-all"] * (os.geteuid() == 0)
        listing = [*without_capabilities, cases.options.shell, "backup", "--list", self.folder]
        self.folder.chmod(0)
        try:
            done = subprocess.run(listing, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        finally:
            self.folder.chmod(0o700)
        self.assertEqual(done.returncode, 1)
        self.assertIn("cannot read the backups: Permission denied. Run this as their owner or as root", done.stderr)
        self.assertIn("holds no backups", self.paddock("backup", "--list", self.directory / "other")[2])

    def test_the_backups_of_another_user_are_not_called_damaged(self):
        if os.geteuid() != 0:
            self.skipTest("only root can give the backups to another user")
        self.start()
        self.taken()
        subprocess.run(["chown", "-R", "61234", self.folder], check=True)
        for directory in self.folder, self.folder / "backups":
            directory.chmod(0o755)
        server = ("-s", f"127.0.0.1:{self.server.port}")
        for words in ("backup", "--check", self.folder), (*server, "diff", f"backup:{self.folder}:/", "/"):
            done = subprocess.run(["setpriv", "--bounding-set=-all", cases.options.shell, *words],
                                  capture_output=True, text=True, timeout=PATIENCE_S, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn("cannot read the backups: Permission denied. Run this as their owner or as root", done.stderr)
            self.assertNotRegex(done.stdout + done.stderr, " damaged|cannot be restored")
        self.assertEqual(self.paddock("backup", "--check", self.folder)[0], 0)

    def test_what_goes_wrong_has_an_exit_code(self):
        self.start()
        code, out, err = self.paddock("backup", self.folder, "--admin", f"127.0.0.1:{free_port()}")
        self.assertEqual((code, out), (3, ""))
        self.assertIn("No admin port answers", err)
        self.assertEqual(self.ask("restore", "--from", self.folder)[0], 1)  # there is none
        self.assertEqual(self.ask("restore", "--from", self.folder, "/a")[0], 2)
        code, _, err = self.paddock("-s", f"127.0.0.1:{self.server.port}", "setAcl", "/", "digest:ann:x:cdrwa")
        self.assertEqual(code, 0, err)
        self.assertEqual(self.ask("backup", self.folder)[0], 4)
        code, _, err = self.ask("backup", self.folder, "--digest", "super", PADDOCK_PASSWORD="test")
        self.assertEqual(code, 0, err)
        with open(self.folder / "LOCK", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            code, _, err = self.ask("backup", self.folder, "--digest", "super", PADDOCK_PASSWORD="test")
        self.assertEqual(code, 1)
        self.assertIn("another paddock process is writing to it", err)


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
