#!/usr/bin/env python3
"""What root writes into another user's data or backup directory belongs to that user, and passes through no link (docs/restore.md).

  run_as_root.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.servers import free_port

USER, GROUP = 4711, 4712
LINK_REFUSAL = "root follows no symbolic link"
SCRIPTS = Path(__file__).resolve().parents[2] / "scripts/bin"


def contents(directory):
    return {path: (path.lstat().st_uid, path.is_file() and path.read_bytes()) for path in [directory, *directory.rglob("*")]}


class RunAsRoot(cases.ServerCase):
    def setUp(self):
        if os.geteuid() != 0:
            self.skipTest("needs root")
        super().setUp()
        self.directory.chmod(0o755)
        self.paddockd = Path(cases.options.server).resolve()
        self.server = self.make_server({"admin.enableServer": "true", "admin.serverPort": free_port(), "admin.rateLimiterIntervalInMS": 0,
                                        "admin.serverAddress": "127.0.0.1", "preAllocSize": 1024})
        self.server.directory.mkdir()

    def users_directory(self, name):
        path = self.directory / name
        path.mkdir(0o700)
        os.chown(path, USER, GROUP)
        return path

    def assert_users(self, directory):
        paths = list(directory.rglob("*"))
        self.assertTrue(paths)
        self.assertEqual([path for path in paths if (path.lstat().st_uid, path.lstat().st_gid) != (USER, GROUP)], [])

    def execute(self, program, *words, code=0, as_user=False):
        """Returns both outputs. The user may be unable to reach the build directory by its path."""
        person = {"user": USER, "group": GROUP, "extra_groups": []} if as_user else {}
        with open(program, "rb") as file:
            done = subprocess.run([program, *map(str, words)], executable=f"/proc/self/fd/{file.fileno()}", pass_fds=[file.fileno()],
                                  cwd=self.directory, env={}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  text=True, timeout=300, check=False, **person)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def paddock(self, *words, **more):
        return self.execute(cases.options.shell, "-s", f"127.0.0.1:{self.server.port}", "-t", "60", *words, **more)

    def start(self):
        self.server.start().wait_listening(("127.0.0.1", self.server.settings["admin.serverPort"]))

    def run_until(self, text, *command):
        log = self.directory / "output"
        with open(log, "w") as output, subprocess.Popen(command, stdout=output, stderr=output, env={}) as process:
            try:
                self.wait_for(text, lambda: text in log.read_text() or process.poll() is not None, 120)
            finally:
                process.kill()
        self.assertIn(text, log.read_text())

    def test_nightly_backups_continue_after_a_backup_and_a_restore_by_root(self):
        self.start()
        backups = self.users_directory("backups")
        (self.directory / "named").symlink_to(backups)
        self.paddock("backup", "named/")
        self.paddock("backup", "backups/by/hand")
        self.paddock("create", "/mistake")
        self.assertIn("The present tree is kept", self.paddock("restore", "--from", backups, "--yes"))
        self.assert_users(backups)
        self.paddock("create", "/work")
        self.paddock("backup", "--keep", "30", "backups", as_user=True)
        self.assertEqual(self.paddock("backup", "--check", "backups", as_user=True), "3 backups, 0 of them damaged\n")

        os.chown(next(backups.glob("backups/*-pre-restore")), 0, 0)
        advice = re.search(r"As root, run: (.*)", self.paddock("backup", "--keep", "30", "backups", as_user=True, code=1))
        subprocess.run(advice[1].split(), cwd=self.directory, check=True)
        self.paddock("backup", "--keep", "30", "backups", as_user=True)

    def test_a_check_that_may_not_read_myid_names_the_user_who_may(self):
        data = self.directory / "private"
        data.mkdir(0o700)
        (data / "myid").write_text("7\n")
        config = self.directory / "ensemble.cfg"
        members = "".join(f"server.{number}=127.0.0.1:{free_port()}:{free_port()}\n" for number in (7, 8, 9))
        config.write_text(f"dataDir={data}\nclientPort={free_port()}\nadmin.enableServer=false\ninitLimit=10\nsyncLimit=5\n{members}")
        config.chmod(0o644)
        self.assertRegex(self.execute(self.paddockd, "--check", config, code=2, as_user=True), "run this as the server's user.*\nnot checked: ")
        self.assertIn("server 7 of 3", self.execute(self.paddockd, "--check", config))

    def test_a_backup_changes_nothing_through_a_link(self):
        self.start()
        outside = self.directory / "outside"
        outside.mkdir()
        (outside / "file").write_text("root's")
        before = contents(outside)
        for name, target in (("blocks", outside), ("backups", outside), ("LOCK", outside / "new")):
            with self.subTest(name):
                backups = self.users_directory(name)
                (backups / name).symlink_to(target)
                self.assertIn(LINK_REFUSAL, self.paddock("backup", "--keep", "1", backups, code=1))
                (backups / name).unlink()
                self.paddock("backup", backups)
        for link in (os.symlink, os.link):
            link(outside / "file", backups / "ORDER.part")
            self.paddock("backup", backups)
        self.assertEqual(contents(outside), before)

    def test_the_server_and_the_offline_commands_leave_only_files_of_the_owner(self):
        home = self.users_directory("home")
        data, log = self.users_directory("home/data"), self.users_directory("home/log")
        self.server.settings |= {"dataDir": data, "dataLogDir": log, "paddock.log.file": data / "server.log"}
        self.start()
        self.paddock("backup", "backups")
        self.paddock("import", "--data-dir", home / "imported")
        self.assertEqual(self.server.terminate(), 0)
        self.assert_users(home)
        (data / "server.log").unlink()
        self.execute(self.paddockd, "--export", self.server.directory / "zoo.cfg", self.users_directory("home/exported"))
        self.assert_users(home)
        for words in (["export", data, home / "copy"], ["histories", "continue", "--yes", data], ["histories", "aside", "--yes", data, "old"],
                      ["restore", "--from", "backups", "--data-dir", data], ["histories", "back", "--yes", data, "old"]):
            self.paddock(*words, "--log-dir", log)
            self.assert_users(home)

    def test_a_recovery_gives_a_linked_file_to_the_owner_unless_it_has_a_name_outside(self):
        self.start()
        self.assertEqual(self.server.terminate(), 0)
        data = self.server.directory / "data"
        inside, shared = data / "paddock/history/inside", data / "paddock/history/shared"
        for path, other_name in ((inside, data / "paddock/history/second"), (shared, self.directory / "outside")):
            path.touch()
            other_name.hardlink_to(path)
        os.chown(data, USER, GROUP)
        self.paddock("histories", "continue", "--yes", data)
        self.assertEqual((inside.stat().st_uid, shared.stat().st_uid), (USER, 0))

    def test_a_store_may_be_a_link_only_to_a_directory_of_the_same_user(self):
        data = self.server.settings["dataDir"] = self.users_directory("data")
        disk = self.directory / "disk"
        disk.mkdir()
        (data / "paddock").symlink_to(disk)
        self.assertNotEqual(self.server.start(wait=False).wait(120), 0)
        self.assertIn(LINK_REFUSAL, self.server.log_tail())
        self.assertIn(LINK_REFUSAL, self.execute(self.paddockd, "--check", self.server.directory / "zoo.cfg", code=2))
        self.assertEqual(contents(disk), {disk: (0, False)})
        os.chown(disk, USER, GROUP)
        self.assertEqual(self.server.start().terminate(), 0)
        self.assert_users(disk)

    def test_a_configured_directory_may_be_a_link_of_root_inside_the_data_directory(self):
        data = self.users_directory("data")
        (self.directory / "disk").mkdir()
        (data / "log").symlink_to("../disk")
        self.server.settings |= {"dataDir": data, "dataLogDir": data / "log"}
        self.assertEqual(self.server.start().terminate(), 0)
        os.lchown(data / "log", USER, GROUP)
        self.assertNotEqual(self.server.start(wait=False).wait(120), 0)
        self.assertIn("'log' is one", self.server.log_tail())

    def test_exports_belong_to_the_owner_and_pass_through_no_link(self):
        self.start()
        backups = self.users_directory("backups")
        self.paddock("create", "-p", "/app/a/b", "x")
        for place in ("dir:backups/app", "json:backups/app.json"):
            self.paddock("mirror", "-a", "/app", place)
        self.assert_users(backups)
        (backups / "app/a/b").chmod(0o600)
        self.paddock("set", "/app/a/b", "y")
        self.paddock("mirror", "/app", "dir:backups/app")
        self.assertEqual((backups / "app/a/b").stat().st_mode & 0o777, 0o600)
        (backups / "app/a").symlink_to((backups / "app/a").rename(self.directory / "outside"))
        self.paddock("set", "/app/a/b", "z")
        self.assertIn(LINK_REFUSAL, self.paddock("mirror", "/app", "dir:backups/app", code=1))
        self.assertEqual((self.directory / "outside/b").read_text(), "y")

    def test_a_repeated_export_keeps_the_owner_and_follows_no_link_of_another_user(self):
        self.start()
        self.paddock("create", "/app", "x")
        kept, victim = self.directory / "kept.json", self.directory / "victim"
        for file in (kept, victim):
            file.write_text("old")
        os.chown(kept, USER, GROUP)
        self.paddock("cp", "/app", "json:kept.json")
        self.assertEqual((kept.stat().st_uid, kept.stat().st_gid), (USER, GROUP))
        (self.users_directory("backups") / "link").symlink_to(victim)
        (self.directory / "own").symlink_to("backups/link")
        for name in ("backups/link", "own"):
            self.assertIn(LINK_REFUSAL, self.paddock("cp", "/app", "json:" + name, code=1))
        (shared := self.directory / "shared").mkdir()
        shared.chmod(0o1777)
        (shared / "link").symlink_to(victim)
        (shared / "file").touch()
        for name in ("link", "file"):
            os.lchown(shared / name, USER, GROUP)
            self.assertIn("belongs to another user", self.paddock("cp", "/app", f"json:shared/{name}", code=1))
            (shared / name).unlink()
            self.paddock("cp", "/app", f"json:shared/{name}")
        self.assertEqual(victim.read_text(), "old")

    def test_the_etcd_entry_point_leaves_only_files_of_the_owner(self):
        data = self.users_directory("data")
        client, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
        self.run_until("event=recovered", self.paddockd, "--etcd", f"--data-dir={data}", f"--listen-client-urls={client}",
                       f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}")
        self.assert_users(data)

    def test_the_files_of_an_agent_belong_to_the_owner(self):
        self.start()
        home = self.users_directory("home")
        agent = subprocess.Popen([cases.options.shell, "-s", f"127.0.0.1:{self.server.port}", "-t", "60", "agent",
                                  "--listen", str(free_port()), "--data-dir", home / "agent"], env={})
        self.addCleanup(agent.wait)
        self.addCleanup(agent.kill)
        self.wait_for("the agent stores its id", (home / "agent/node-id").exists, 120)
        self.assert_users(home)

    def test_the_pid_file_of_the_start_script_belongs_to_the_owner(self):
        data = self.server.settings["dataDir"] = self.users_directory("data")
        (data / "zookeeper_server.pid").symlink_to(self.directory / "outside")
        self.server.write_config(self.directory / "zoo.cfg")
        scripts = shutil.copytree(SCRIPTS, self.directory / "bin")
        (scripts / "paddockd").symlink_to(self.paddockd)

        def script(action):
            subprocess.run([scripts / "zkServer.sh", action, self.directory / "zoo.cfg"], check=True,
                           env={"PATH": os.environ["PATH"], "ZOO_LOG_DIR": str(self.directory)})
        self.addCleanup(script, "stop")
        script("start")
        self.assertEqual((data / "zookeeper_server.pid").lstat().st_uid, USER)
        self.assertFalse((self.directory / "outside").exists())


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
