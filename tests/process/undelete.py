#!/usr/bin/env python3
"""Getting deleted nodes back: who deleted them, the moment before, and one subtree of a backup (docs/undo.md, docs/restore.md).

  undelete.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import json
import re
import shlex
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.jute import Writer
from harness.servers import free_port
from harness.snapshot import write_snapshot
from harness.wire import Session, create_body, path_body

SESSION_MS = 600000  # the sessions of the tests send no pings
SETTINGS = {"preAllocSize": 1024, "maxSessionTimeout": SESSION_MS}
AS_ANN = ("--digest", "ann:secret")
EPHEMERAL = 1


class UndeleteCase(cases.ServerCase):
    def paddock(self, *words, code=0, text="", server=None, chroot="", seconds=120):
        """Returns the output, and keeps the messages in self.messages."""
        environment = {"PADDOCK_SERVER": f"127.0.0.1:{(server or self.server).port}{chroot}"}
        done = subprocess.run([cases.options.shell, "-t", str(seconds), *map(str, words)], input=text, text=True, capture_output=True,
                              cwd=self.directory, env=environment, timeout=300, check=False)
        self.messages = done.stderr
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def export(self, place):
        return json.loads(self.paddock("cp", *AS_ANN, "-r", "-a", place, "json:-"))


class Moment(UndeleteCase):
    def setUp(self):
        super().setUp()
        self.server = self.make_server(SETTINGS).start()
        self.paddock(text="".join(f"create -p /app/{group}/{number} value\n" for group in "abc" for number in range(3)))

    def test_the_command_that_history_prints_restores_the_whole_subtree(self):
        self.paddock("delete", "/app/a/0")
        tree = self.export("/app")
        self.paddock("deleteall", "/app")
        last = int(json.loads(self.paddock("-o", "json", "history", "-n", "1", "/app"))["zxid"], 16)
        self.paddock("restore", "--at", hex(last - 1), "--missing", "/app", code=1)
        self.assertRegex(self.messages, "had already begun.* restore --missing /app\n")
        self.paddock("history", "/app/b/1")
        command = shlex.split(re.search("To undo the deletion: paddock (.*)", self.messages)[1])
        self.paddock(*command, code=1)
        self.assertRegex(self.messages, r"(?s)The deletion of /app began at .*includes 1 more.*12 to create.*--at 0x.*Nothing was changed")
        self.paddock(*command, "--yes")
        self.assertEqual(self.export("/app"), tree)

    def test_a_deletion_by_two_sessions_lists_candidates_of_which_one_restores_all(self):
        tree = self.export("/app")
        self.paddock(text="deleteall /app/a\ndelete /app/b/0\n")
        self.paddock("deleteall", "/app")
        self.paddock("restore", "--missing", "--yes", "/app", code=2)
        points = {count: zxid for zxid, count in re.findall(r"--at (0x\w+): before (\d+) deletions", self.messages)}
        self.assertEqual(list(points), ["8", "13"])
        self.paddock("stat", "/app", code=1)
        self.paddock("restore", "--missing", "--yes", "--at", points["13"], "/app")
        self.assertEqual(self.export("/app"), tree)

    def test_a_deletion_that_is_refused_at_its_root_is_reported_and_can_be_undone_whole(self):
        tree = self.export("/app")
        self.paddock("setAcl", "/", "world:anyone:r")
        self.paddock("deleteall", "/app", code=4)
        self.assertIn("Already deleted below /app: at least 12 nodes", self.messages)
        self.paddock("history", "-r", "-n", "2", "/app")
        self.paddock(*shlex.split(re.search("points to go back to: paddock (.*)", self.messages)[1]), code=2)
        self.paddock("restore", "--missing", "--yes", "--at", re.search(r"--at (0x\w+): before 12 deletions", self.messages)[1], "/app")
        self.assertEqual(self.export("/app"), tree)

    def test_a_recreated_node_gets_a_candidate_and_an_unknown_one_an_error(self):
        self.paddock(text="deleteall /app\ncreate /app\n")
        self.paddock("restore", "--missing", "--yes", "/app", code=2)
        self.assertRegex(self.messages, r"(?s)before 13 deletions.*/app exists")
        self.paddock("restore", "--missing", "--yes", "/typo", code=1)
        self.assertIn("has no deletion of /typo", self.messages)

    def test_a_counter_that_is_too_far_behind_fails_the_restore(self):
        self.server.kill()
        write_snapshot(self.directory / "busy", {"/queue": 30_000_000})
        self.server = self.make_server(SETTINGS | {"dataDir": self.directory / "busy"}).start()
        job = self.paddock("create", "-s", "/queue/job-", "x").split()[1]
        self.paddock("deleteall", "/queue")
        self.assertEqual(json.loads(self.paddock("-o", "json", "restore", "--missing", "--yes", "/queue", code=1))["skipped"], 1)
        self.assertIn("/queue: new sequential nodes there may get numbers below 0030000001", self.messages)
        self.assertEqual(self.paddock("get", job), "x\n")

    def test_an_earlier_deletion_of_more_nodes_is_named_with_its_point(self):
        tree = self.export("/app")
        self.paddock(text="deleteall /app\ncreate /app\ndelete /app\n")
        self.paddock("restore", "--missing", "/app", code=1)
        self.paddock("restore", "--missing", "--yes", "--at", re.search(r"with 13 nodes; --at (\w+)", self.messages)[1], "/app")
        self.assertEqual(self.export("/app"), tree)

    def test_a_user_who_cannot_see_all_deletions_gets_no_success(self):
        self.paddock("create", *AS_ANN, "/app/secret", "x", "auth::cdrwa")
        tree = self.export("/app")
        self.paddock("deleteall", *AS_ANN, "/app")
        self.paddock("restore", "--missing", "--yes", "/app", code=2)
        self.assertIn("ACLs hide some changes", self.messages)
        self.paddock("restore", *AS_ANN, "--missing", "--yes", "/app")
        self.assertEqual(self.export("/app"), tree)

    def test_a_node_that_cannot_be_restored_is_a_failure(self):
        self.paddock(*AS_ANN, text="create /masked x auth::cdrwa,world:anyone:r\ndelete /masked\ncreate -e /lock\ndelete /lock\n")
        self.assertEqual(self.paddock("restore", "--missing", "--yes", "/masked", code=4), "")
        self.assertEqual(self.paddock("restore", "--missing", "--yes", "/lock", code=1), "")

    def test_a_deletion_that_begins_an_epoch_is_undone_below_a_chroot(self):
        tree = self.export("/app")
        session = Session(self.server.address, SESSION_MS)
        self.server.terminate()
        session = session.move(self.server.start().address)
        for path in ("/app/a/0", "/app/a/1", "/app/a/2", "/app/a"):
            self.assertEqual(session.call("delete", Writer().text(path).int(-1).bytes())[1], 0)
        self.paddock("restore", "--missing", "--yes", "/a", chroot="/app")
        self.assertEqual(self.export("/app"), tree)


class Authors(UndeleteCase):
    def test_every_server_names_the_users_or_the_server_that_knows(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, SETTINGS)
        self.addCleanup(ensemble.stop)
        for member in ensemble:
            for other in ensemble:
                member.settings[f"server.{other.number}"] += f";127.0.0.1:{other.port}"
        ensemble.start()
        down, self.server = (ensemble[number] for number in ensemble.followers())
        self.paddock("create", *AS_ANN, "/app", "x", "auth::cdrwa,world:anyone:w", server=down)
        for member in ensemble:
            self.paddock("set", "--digest", f"user{member.number}:x", "/app", "y", server=member)
        for member in ensemble:
            users = re.findall(r"of 127.0.0.1 \(digest:(\w+)\)", self.paddock("history", *AS_ANN, "/app", server=member))
            self.assertEqual((users, self.messages), (["user3", "user2", "user1", "ann"], ""))
        down.kill()
        self.assertEqual(len(self.paddock("history", *AS_ANN, "/app", seconds=10).splitlines()), 4)
        self.assertIn(f"It began on server {down.number} (127.0.0.1)", self.messages)


class FromBackup(UndeleteCase):
    history_hours = 1

    def setUp(self):
        super().setUp()
        port = free_port()
        self.server = self.make_server(SETTINGS | {"admin.enableServer": "true", "admin.serverPort": port, "admin.serverAddress": "127.0.0.1",
                                                   "admin.rateLimiterIntervalInMS": 0, "paddock.history.hours": self.history_hours}).start()
        self.server.wait_listening(("127.0.0.1", port))
        self.paddock(*AS_ANN, text="create -p /app/queue\ncreate /app/secret old auth::cdrwa\ncreate /app-other old\n"
                                   "create -s /app/queue/job-\ndelete /app/queue/job-0000000000\n")

    def back_up(self):
        return json.loads(self.paddock("-o", "json", "backup", "saved"))["name"]

    def restore(self, *words, **more):
        return self.paddock("restore", *AS_ANN, "--from", "saved", "--yes", *words, **more)

    def test_one_subtree_returns_with_acls_and_counters_while_the_rest_and_held_locks_stay(self):
        holder = Session(self.server.address, SESSION_MS)
        self.assertEqual(holder.call("create", create_body("/app/released", flags=EPHEMERAL))[1], 0)
        tree = self.export("/app")
        self.back_up()
        self.paddock(*AS_ANN, text="create -s /app/queue/job-\ndeleteall /app\ncreate -p /app/new\nset /app-other new\n")
        self.assertEqual(holder.call("create", create_body("/app/held", flags=EPHEMERAL))[1], 0)
        self.restore("--subtree", "/app", "--missing")
        self.assertEqual(self.paddock("ls", "/app"), "[held, new, queue, secret]\n")
        self.restore("--subtree", "/app")
        self.assertEqual(self.export("/app"), tree)
        self.assertEqual(holder.call("exists", path_body("/app/held"))[1], 0)
        self.assertEqual(self.paddock("get", "/app-other"), "new\n")
        self.assertGreater(int(self.paddock("create", "-s", "/app/queue/job-")[-11:]), 1 if self.history_hours else 0)

    def test_recreated_parents_are_named_with_a_command_that_changes_only_them(self):
        self.paddock(*AS_ANN, text="set /app settings\ncreate /app/secret/a x\ncreate /app/job x\ncreate /app/leaf old\n"
                                   "create /app/set old\ncreate /app/set/a\n")
        tree, point = self.export("/app"), json.loads(self.paddock("-o", "json", "get", "-s", "/app/set/a"))["stat"]["czxid"]
        self.back_up()
        self.paddock("restore", "--from", "saved", "--recreated", code=2)
        for words in [("--from", "saved", "--subtree"), *[("--at", point)] * self.history_hours]:
            self.paddock(*AS_ANN, text="deleteall /app\ncreate -p /app/secret/new\ncreate /app/leaf new\ncreate /app/set\nset /app/set new\n")
            self.paddock("restore", *AS_ANN, "--missing", "--yes", *words, "/app")
            self.assertEqual(re.findall(r"(\S+) was created again", self.messages), ["/app", "/app/secret"])
            command = shlex.split(re.search("To restore only these nodes: paddock (.*)", self.messages)[1])
            self.paddock("delete", "/app/job")
            before = self.export("/app")
            self.paddock(*("ann:secret" if word == "ann" else word for word in command))
            repaired = {node["path"]: node for node in tree if node["path"] in ("", "/secret")}
            self.assertEqual(self.export("/app"), [repaired.get(node["path"], node) for node in before])

    def test_a_held_consul_key_is_restored_only_on_request(self):
        held = "#consul 0 1 0 session\nvalue"
        self.paddock("create", "/app/leader", "free")
        self.back_up()
        self.paddock("set", "/app/leader", held)
        self.restore("--subtree", "/app")
        self.assertIn("/app/leader is left alone", self.messages)
        self.assertEqual(self.paddock("get", "/app/leader"), held + "\n")
        self.restore("--subtree", "/app", "--include-held")
        self.assertEqual(self.paddock("get", "/app/leader"), "free\n")

    def test_diff_cp_and_restore_read_the_chosen_backup(self):
        tree, first = self.export("/app"), self.back_up()
        self.paddock("set", *AS_ANN, "/app/secret", "new")
        self.back_up()
        self.assertEqual(self.paddock("diff", *AS_ANN, "-a", "--versions", "backup:saved", "/"), "")
        self.assertEqual(self.paddock("diff", f"backup:saved@{first}:/app", "backup:saved:/app", code=1), "+- /secret\n")
        self.assertEqual(self.paddock("diff", *AS_ANN, "--at", first, "backup:saved:/app", code=1), "+- /secret\n")
        self.paddock("cp", *AS_ANN, "-r", "-a", f"backup:saved@{first}:/app", "/copy")
        self.assertEqual(self.export("/copy"), tree)
        self.paddock("cp", "backup:saved:/app", "/single")
        self.assertEqual(self.paddock("ls", "/single"), "[]\n")
        self.paddock("restore", "--from", "saved", "--at", first, "--subtree", "/app", "--yes", code=4)
        self.assertIn("Repeat it with a login", self.messages)
        self.restore("--at", first, "--subtree", "/secret", chroot="/app")
        self.assertEqual(self.export("/app"), tree)

    def test_a_restore_of_one_value_needs_less_memory_than_the_subtree_has(self):
        count, size = 400, 250_000
        session = Session(self.server.address, SESSION_MS)
        for number in range(count):
            self.assertEqual(session.call("create", create_body(f"/app/{number}", b"x" * size))[1], 0)
        point = hex(session.last_zxid)
        self.back_up()
        for words in [("--from", "saved", "--subtree"), *[("--at", point)] * self.history_hours]:
            self.paddock("set", "/app/7", "bad")
            with subprocess.Popen([cases.options.shell, "-s", f"127.0.0.1:{self.server.port}", *AS_ANN], cwd=self.directory, env={}, text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as shell:
                print("restore --yes", *words, "/app\npwd", file=shell.stdin, flush=True)
                self.assertEqual(shell.stdout.readline(), "0 created, 1 changed, 0 deleted; 0 ACLs changed\n")
                peak_kib = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{shell.pid}/status").read_text())[1])
            self.assertLess(peak_kib * 1024, count * size)
            self.assertEqual(self.paddock("get", "/app/7"), "x" * size + "\n")

    def test_a_mistake_or_a_damaged_backup_changes_nothing(self):
        self.back_up()
        self.paddock(text="delete /app/queue\ncreate /later\n")
        tree = self.export("/")
        for words in (["--subtree", ""], ["--subtree="], ["--subtree", "/zookeeper"], ["/app"], ["--subtree", "/app", "/app"],
                      ["--subtree", "/app", "--data-dir", "data"]):
            self.restore(*words, code=2)
        self.paddock("restore", "--subtree", "/app", "--at", "0x100000002", "/app", code=2)
        self.paddock("mirror", "backup:saved:", "/app", code=2)
        self.paddock("cp", "-r", "/app", "backup:saved:/app", code=2)
        self.restore("--subtree", "/later", code=1)
        self.assertIn("The backup has no node /later", self.messages)
        self.paddock("mirror", "backup:saved:/later", "/app", code=1)
        [block] = self.directory.glob("saved/blocks/*/*")
        block.write_bytes(block.read_bytes()[:-1] + b"x")
        self.restore("--subtree", "/app", code=1)
        self.assertIn("is damaged", self.messages)
        self.paddock("mirror", "backup:saved:/app", "/copy", code=1)
        self.assertEqual(self.export("/"), tree)

    def test_a_remote_destination_is_refused_unless_it_is_a_local_directory(self):
        for remote in ("s3://bucket/zk", "backup@localhost:/srv/zk", "localhost:22/zk"):
            self.paddock("backup", remote, code=2)
            self.assertIn("rclone", self.messages)
            self.assertFalse((self.directory / remote.split("/")[0]).exists())
            self.paddock("backup", re.search(r"write (\S+)", self.messages)[1])
            self.assertEqual(self.messages, "")
            for words in (["backup"], ["backup", "--check"], ["restore", "--from"]):
                self.paddock(*words, remote)
                self.assertIn(f"is the local directory {self.directory}", self.messages)
        self.paddock("backup", "2026-12-26T18:30")
        self.assertEqual(self.messages, "")


class WithoutHistory(FromBackup):
    history_hours = 0


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
