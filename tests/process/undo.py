#!/usr/bin/env python3
"""The past of every node, and the way back to it (docs/undo.md).

  undo.py SERVER --shell PADDOCK [--shim SO] [--nodes N] [--directory DIR] [test names]
"""
import base64
import bisect
import hashlib
import itertools
import json
import os
import pty
import random
import re
import subprocess
import sys
import threading
import time
from collections import deque
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.jute import Writer
from harness.proxy import Proxy
from harness.wire import Closed, Session, create_body, path_body, read_stat, set_body
from power_cut import Disk

PATIENCE_S = 600
SMALL_LOG = {"zookeeper.preAllocSize": "1024", "paddock.checkpoint.tailBytes": "262144"}  # checkpoints are written often
WINDOW = 200
AS_ANN = ("--digest", "ann:pw")


class UndoCase(ServerCase):
    def paddock(self, address, *words, text=None):
        """Exit code, output and errors."""
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory), "TZ": "UTC", "LANG": "C.UTF-8",
                       "PADDOCK_SERVER": f"{address[0]}:{address[1]}"}
        done = subprocess.run([cases.options.shell, *words], input=text, text=True, capture_output=True,
                              timeout=PATIENCE_S, env=environment, check=False)
        return done.returncode, done.stdout, done.stderr

    def out(self, address, *words, text=None):
        code, out, err = self.paddock(address, *words, text=text)
        self.assertEqual(code, 0, f"{words}: {err}")
        return out


def pipelined(session, requests):
    """Yields (request, zxid, reader) for each (op, body, ...) in order, some at a time."""
    waiting = deque()
    for request in requests:
        session.submit(*request[:2])
        waiting.append(request)
        if len(waiting) == WINDOW:
            yield answer(session, waiting)
    while waiting:
        yield answer(session, waiting)


def answer(session, waiting):
    request = waiting.popleft()
    _, zxid, err, reader = session.reply()
    assert err == 0, f"{request[0]}: {err}"
    return request, zxid, reader


def zxid_of(session):
    return session.call("sync", Writer().text("/").bytes())[0]


class OneServer(UndoCase):
    def setUp(self):
        super().setUp()
        self.server = self.make_server().start()

    def run_paddock(self, *words, text=None):
        return self.paddock(self.server.address, *words, text=text)

    def ask(self, *words, text=None):
        return self.out(self.server.address, *words, text=text)

    def point(self):
        session = Session(self.server.address)
        zxid = zxid_of(session)
        session.close()
        return hex(zxid)


class Asked(OneServer):
    def test_a_deleted_tree_is_told_and_comes_back(self):
        self.ask(text="create /app x\ncreate /app/db one\nset /app/db two\ncreate /app/db/pool 16\n"
                      "create -s /app/job- x\ncreate -s /app/job- y\ncreate /app/closed z world:anyone:cdr,ip:127.0.0.1:cdrwa\n")
        before = self.point()
        tree = self.ask("cp", "-r", "-a", "/app", "json:-")
        self.ask(text="deleteall /app\ncreate /app new\ncreate /app/later x\n")
        self.assertEqual(self.ask("get", "--at", before, "/app/db"), "two\n")
        self.assertEqual(self.ask("ls", "--at", before, "/app"), "[closed, db, job-0000000001, job-0000000002]\n")
        self.assertEqual(self.ask("ls", "-R", "--at", before, "/app/db"), "/app/db\n/app/db/pool\n")
        self.assertEqual(self.ask("tree", "--at", before, "/app/db"), "/app/db\n└── pool\n")
        self.assertEqual(self.run_paddock("diff", "--at", before, "/app/db", "/app")[1], "+- /\n++ /later\n-- /pool\n")
        changes = self.ask("history", "/app/db").splitlines()
        self.assertEqual([line.split()[3] for line in changes], ["deleted", "set", "created"])
        self.assertIn('set /app/db "one" -> "two" by session 0x', changes[1])
        self.assertIn(" of 127.0.0.1", changes[1])
        self.assertEqual(self.run_paddock("history", "-n", "0", "/app/db"), (0, "", ""))
        self.assertIn("/app/job-0000000002", self.ask("history", "-r", "/app"))

        code, out, err = self.run_paddock("restore", "--at", before, "/app")
        self.assertEqual((code, out), (1, ""))
        self.assertIn("5 to create, 1 to change, 1 to delete", err)
        self.assertIn("Nothing was changed", err)
        self.assertEqual(self.ask("get", "/app"), "new\n")
        self.ask("restore", "--at", before, "--yes", "/app")
        self.assertEqual(self.ask("cp", "-r", "-a", "/app", "json:-"), tree)
        self.assertEqual(self.ask("create", "-s", "/app/job-", "x"), "Created /app/job-0000000005\n")
        self.assertEqual(self.run_paddock("restore", "--at", before, "--missing", "--yes", "/app")[1], "Nothing has to be done\n")

    def test_rights_hold_in_the_past(self):
        self.ask("create", "/secret", "open for a moment")
        open_then = self.point()
        for_ann = "addauth digest ann:pw\n"
        self.ask(text=for_ann + "setAcl /secret auth::cdrwa\n")
        for _ in range(2):
            code, out, err = self.run_paddock("-c", "addauth digest eve:pw", "-c", f"get --at {open_then} /secret")
            self.assertEqual((code, out), (4, ""), err)
            self.assertEqual(self.ask(text=f"{for_ann}get --at {open_then} /secret\n"), "open for a moment\n")
            self.assertIn("Changes are left out", self.run_paddock("history", "/secret")[2])
            self.run_paddock(text=for_ann + "delete /secret\n")  # and the same again

    def test_a_difference_is_told_that_lies_far_into_long_data(self):
        session = Session(self.server.address)
        values = ["x" * 900_000 + f"-{number}" for number in range(8)]
        session.call("create", create_body("/long", b""))
        for _ in pipelined(session, (("setData", set_body("/long", value.encode())) for value in values)):
            pass
        session.close()
        self.assertRegex(self.ask("history", "-r", "-n", "1", "/"), r'set /long \.\.\."x+-6" -> \.\.\."x+-7" by')
        told = [json.loads(line)["after"]["data"] for line in self.ask("-o", "json", "history", "/long").splitlines()]
        self.assertTrue(told == [*reversed(values), ""], "JSON has the whole data of every version")

    def test_a_tree_takes_a_few_questions_for_each_level_and_not_one_for_each_parent(self):
        session = Session(self.server.address)
        paths = ["/topics"] + [f"/topics/{topic}{below}" for topic in range(300) for below in ("", "/0", "/0/state")]
        # No answer has room for this family together with others.
        paths += ["/topics/7/" + letter * 900_000 for letter in "abcde"]
        for _ in pipelined(session, (("create", create_body(path, b"")) for path in paths)):
            pass
        before = hex(zxid_of(session))
        session.close()
        listed = self.ask("ls", "-R", "/topics")
        self.ask("deleteall", "/topics")
        received = int(self.server.srvr("Received"))
        told = self.ask("ls", "-R", "--at", before, "/topics")
        self.assertTrue(sorted(told.splitlines()) == sorted(listed.splitlines()), "the same paths")
        self.assertLess(int(self.server.srvr("Received")) - received, 100)

    def test_what_cannot_be_told_is_refused_with_the_reason(self):
        self.ask("create", "/a", "x")
        for words, reason in ((("get", "--at", "1 year ago", "/a"), "is not a valid time"),
                              (("get", "--at", "2000-01-01", "/a"), "The history of this server begins 20"),
                              (("get", "--at", "2100-01-01", "/a"), "lies in the future"),
                              (("get", "--at", "0x7fffffffffffff", "/a"), "has not seen that zxid yet"),
                              (("get", "-w", "--at", "0x1", "/a"), "exclude each other")):
            code, out, err = self.run_paddock(*words)
            self.assertIn(reason, err)
            self.assertIn(code, (1, 2))
            self.assertEqual(out, "")

    def test_no_history_is_kept_where_none_is_wanted(self):
        folder = self.server.directory / "data/paddock/history"
        self.ask("create", "/a", "x")
        self.server.terminate()
        self.assertTrue(list(folder.iterdir()))
        self.server.defines["paddock.history.hours"] = "0"
        self.server.start()
        self.assertFalse(folder.exists())
        self.assertIn("keeps no history", self.run_paddock("get", "--at", "0x1", "/a")[2])

    def test_it_keeps_to_its_limit(self):
        self.server.terminate()
        self.server.defines["paddock.history.maxBytes"] = str(1 << 20)
        self.server.start()
        session = Session(self.server.address)
        session.call("create", create_body("/a", b""))
        first = zxid_of(session)
        noise = random.Random(1)
        for _ in pipelined(session, (("setData", set_body("/a", noise.randbytes(10000))) for _ in range(1000))):
            pass
        session.close()
        self.server.terminate()
        size = sum(path.stat().st_size for path in (self.server.directory / "data/paddock/history").iterdir())
        self.assertLess(size, 2 << 20)
        self.server.start()
        self.assertIn("The history of this server begins", self.run_paddock("get", "--at", hex(first), "/a")[2])
        self.assertEqual(len(self.ask("history", "-n", "30", "/a").splitlines()), 30)


class Hindered(OneServer):
    """A restore meets lost connections, other clients, and nodes that it may not see."""

    def restore(self, point, path, *flags):
        return self.run_paddock("restore", "--at", point, "--yes", *flags, path)

    def restart(self, defines):
        self.server.terminate()
        self.server.defines.update(defines)
        self.server.start()

    def kill_behind(self, replies, *words):
        """Kills the command when it has had so many replies. False: it needs fewer."""
        proxy = Proxy(self.server.address)
        self.addCleanup(proxy.close)
        lost = proxy.lose_next_reply(skip=replies, refuse=True)
        with subprocess.Popen([cases.options.shell, "-s", proxy.address, *words], stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as command:
            while not lost.wait(0.01) and command.poll() is None:
                pass
            command.kill()
        return lost.is_set()

    def test_a_restore_that_is_killed_anywhere_is_finished_by_the_next(self):
        for number, flags in enumerate(([], ["--missing"])):
            for replies in itertools.count(1):
                root = f"/app-{number}-{replies}"
                self.ask(text=f"create {root} x\ncreate {root}/queue x\n" + f"create -e -s {root}/queue/n x\n" * 3 +
                         f"create {root}/fixed x\ncreate {root}/fixed/a x\nsetAcl {root}/fixed world:anyone:rd\n")
                before, tree = self.point(), self.ask("cp", "-r", "-a", root, "json:-")
                self.ask("deleteall", root)
                was_killed = self.kill_behind(replies, "restore", "--at", before, "--yes", *flags, root)
                self.ask("restore", "--at", before, "--yes", *flags, root)
                self.assertEqual(self.ask("cp", "-r", "-a", root, "json:-"), tree)
                self.assertEqual(self.ask("create", "-s", f"{root}/queue/n", "x"), f"Created {root}/queue/n0000000003\n")
                if not was_killed:
                    self.assertGreater(replies, 5)
                    break

    def test_a_queue_stays_closed_to_others_until_its_numbers_have_passed(self):
        self.server.terminate()
        self.server.defines["zookeeper.enforceQuota"] = "true"
        self.server.start()
        self.ask(text="create /app x\ncreate /app/queue x\n" + "create -e -s /app/queue/n x\n" * 3)
        restore = f"addauth digest ann:pw\nrestore --at {self.point()} --missing --yes /app\n"
        self.ask(text="delete /app/queue\nsetquota -N 2 /app\n")
        self.assertIn("The restore is incomplete", self.run_paddock(text=restore)[2])
        self.ask("delquota", "/app")
        self.assertEqual(self.run_paddock("create", "-s", "/app/queue/n", "x")[0], 4)
        self.ask(text=restore)
        self.assertEqual(self.ask("create", "-s", "/app/queue/n", "x"), "Created /app/queue/n0000000003\n")

    def test_a_node_that_is_made_during_the_question_keeps_its_acl(self):
        self.ask(text="create /app x\ncreate -e -s /app/n x\n")
        before = self.point()
        self.ask("delete", "/app")
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        with subprocess.Popen([cases.options.shell, "-s", "{}:{}".format(*self.server.address), "restore", "--at", before, "/app"],
                              stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as restore:
            try:
                self.assertEqual(restore.stdout.readline(), "+ /app\n")
                self.ask("create", "/app", "new", "ip:127.0.0.1:cdrwa")
                acl = self.ask("getAcl", "/app")
            finally:
                os.write(keyboard, b"yes\n")
            said = restore.stdout.read()
        self.assertEqual(self.ask("getAcl", "/app"), acl)
        self.assertIn("Type yes:", said)
        self.assertIn("/app has changed meanwhile", said)

    def test_nodes_that_are_created_again_during_the_question_stay(self):
        self.ask(text="create /app x\ncreate /app/db old\ncreate /app/acl x\n")
        before = self.point()
        self.ask(text="delete /app/db\ncreate /app/db wrong\ncreate /app/leader stale\ncreate /app/new x\n"
                      "delete /app/acl\ncreate /app/acl x ip:127.0.0.1:cdrwa\n")
        holder = Session(self.server.address)
        self.addCleanup(holder.close)
        with subprocess.Popen([cases.options.shell, "-s", "{}:{}".format(*self.server.address), "restore", "--add-readers", "--at", before, "/app"],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as restore:
            self.assertTrue(any("to create" in line for line in restore.stdout))
            self.ask(text="delete /app/db\ncreate /app/db newest\ndelete /app/leader\n"
                          "delete /app/acl\ncreate /app/acl x ip:127.0.0.0/8:cdrwa\n")
            self.assertEqual(holder.call("create", create_body("/app/leader", flags=1))[1], 0)
            said = restore.communicate("yes\n")[0]
        self.assertEqual(self.ask("get", "/app/db"), "newest\n")
        self.assertEqual(self.ask("ls", "/app"), "[acl, db, leader]\n")
        self.assertIn("127.0.0.0/8", self.ask("getAcl", "/app/acl"))
        self.assertEqual(restore.returncode, 1)
        for name in ("db", "leader", "acl"):
            self.assertIn(f"/app/{name} has changed meanwhile", said)

    def test_the_largest_value_that_the_server_accepts_comes_back(self):
        for limit in (0xfffff, 100_000):
            self.server.terminate()
            self.server.defines["jute.maxbuffer"] = limit
            self.server.start()
            path = f"/large{limit}"
            value = b"x" * (limit - 8 - len(set_body(path, b"")))
            session = Session(self.server.address)
            session.call("create", create_body(path, b""))
            self.assertEqual(session.call("setData", set_body(path, value))[1], 0)
            session.close()
            before = self.point()
            self.ask("delete", path)
            self.assertEqual(self.restore(before, path, "--missing")[:2], (0, "1 created, 0 changed, 0 deleted; 0 ACLs changed\n"))
            self.assertEqual(self.run_paddock("diff", "-a", "--at", before, path)[:2], (0, ""))

    def test_a_tree_at_its_quota_comes_back(self):
        self.server.terminate()
        self.server.defines["zookeeper.enforceQuota"] = "true"
        self.server.start()
        self.ask(text="create /app x\nsetquota -N 2 /app\ncreate /app/old x\n")
        before = self.point()
        self.ask(text="delete /app/old\ncreate /app/new x\n")
        self.assertEqual(self.restore(before, "/app")[:2], (0, "1 created, 0 changed, 1 deleted; 0 ACLs changed\n"))

    def test_a_chroot_and_a_login_are_honoured(self):
        self.ask(text="create /app x\ncreate /app/zookeeper old\naddauth digest ann:pw\nsetAcl /app auth::cdrwa\n")
        before = self.point()
        self.ask(text="addauth digest ann:pw\ndelete /app/zookeeper\ncreate /outside x\n")
        subprocess.run([cases.options.shell, "-s", "{}:{}/app".format(*self.server.address), "restore", "--digest", "ann", "--at", before,
                        "--yes", "/"], env={"PADDOCK_PASSWORD": "pw"}, capture_output=True, timeout=PATIENCE_S, check=True)
        self.assertEqual(self.ask(text="get /app/zookeeper\nget /outside\n"), "old\nx\n")

    def test_nothing_is_deleted_below_a_node_that_was_protected_for_a_while(self):
        self.ask(text="create /app x\ncreate /app/db x\ncreate /app/db/pool 16\n")
        before = self.point()
        self.ask(text="addauth digest ann:pw\nsetAcl /app/db auth::cdrwa\nsetAcl /app/db world:anyone:cdrwa\n")
        self.assertIn("1 nodes are left out", self.restore(before, "/app")[2])
        self.assertEqual(self.ask("get", "/app/db/pool"), "16\n")

    def test_a_step_without_permission_is_named_and_the_others_are_done(self):
        self.ask(text="create /app x\ncreate /app/a x\ncreate /app/a/gone x\ncreate /app/b x world:anyone:ra\n")
        before = self.point()
        self.ask(text="delete /app/a/gone\nsetAcl /app/a world:anyone:r\nsetAcl /app/b world:anyone:cdrwa\ncreate /app/b/new x\n")
        code, out, err = self.restore(before, "/app")
        self.assertEqual((code, out), (4, "0 created, 0 changed, 1 deleted; 1 ACLs changed\n"))
        self.assertRegex(err, "permission.*/app/a/gone")

    def test_steps_that_only_the_old_acl_allows_are_done_by_one_run(self):
        self.ask(text="create /app old\ncreate /app/queue x\ncreate /app/queue/a x\n" + "create -e -s /app/queue/n x\n" * 2)
        before, tree = self.point(), self.ask("cp", "-r", "-a", "/app", "json:-")
        self.ask(text="deleteall /app/queue\nset /app new\ncreate /app/new x\ncreate /app/new/a x\nsetAcl /app world:anyone:ra\n")
        code, out, err = self.restore(before, "/app")
        self.assertEqual((code, out), (0, "2 created, 1 changed, 2 deleted; 1 ACLs changed\n"), err)
        self.assertNotIn("meanwhile", err)
        self.assertEqual(self.ask("cp", "-r", "-a", "/app", "json:-"), tree)
        self.assertEqual(self.ask("create", "-s", "/app/queue/n", "x"), "Created /app/queue/n0000000003\n")

    def test_a_node_gets_its_old_acl_though_neither_acl_lets_its_data_change(self):
        self.ask("create", "/app", "old", "world:anyone:ra")
        before, acl = self.point(), self.ask("getAcl", "/app")
        self.ask(text="setAcl /app world:anyone:rwa\nset /app new\nsetAcl /app world:anyone:cra\n")
        self.assertEqual(self.restore(before, "/app")[:2], (4, "0 created, 0 changed, 0 deleted; 1 ACLs changed\n"))
        self.assertEqual(self.ask("getAcl", "/app"), acl)

    def test_numbers_pass_below_a_long_path(self):
        path = "/" + "q" * 4000
        self.ask(text=f"create {path} x\n")
        session = Session(self.server.address)
        for _ in pipelined(session, (("create", create_body(f"{path}/{number}", b"")) for number in range(200))):
            pass
        before = hex(zxid_of(session) - 200)
        session.close()
        self.ask("deleteall", path)
        self.assertEqual(self.restore(before, path)[0], 0)
        self.assertEqual(self.ask("create", "-s", f"{path}/n", "x"), f"Created {path}/n0000000200\n")

    def test_a_missing_parent_is_named_before_the_question(self):
        self.ask(text="create /app x\ncreate /app/db x\n")
        before = self.point()
        self.ask("deleteall", "/app")
        code, _, err = self.run_paddock("restore", "--at", before, "/app/db")
        self.assertEqual(code, 1)
        self.assertIn("The parent of /app/db is also missing", err)

    def test_an_undo_that_may_not_read_a_node_fails_until_it_has_the_login(self):
        for number, (mistake, flags) in enumerate((("set {}/db bad", ()), ("deleteall {}", ("--missing",)))):
            root = f"/app{number}"
            self.ask(*AS_ANN, text=f"create {root}\ncreate {root}/db good auth::cdrwa\n")
            before = self.point()
            self.ask(*AS_ANN, text=mistake.format(root))
            code, _, err = self.restore(before, root, "--digest", "ann:outdated", *flags)
            self.assertEqual(code, 4, err)
            self.assertRegex(err, f"(?s){root}/db is left out.*incomplete: 1 skipped. Repeat it with a login")
            self.assertEqual(self.restore(before, root, *AS_ANN, *flags)[0], 0)
            self.assertEqual(self.ask(*AS_ANN, "get", f"{root}/db"), "good\n")

    def test_an_undo_of_a_purged_value_fails_unless_it_keeps_existing_nodes(self):
        self.ask("create", "/app", "old")
        before = self.point()
        self.ask(text="set /app new\nhistory purge /app\n")
        code, _, err = self.restore(before, "/app")
        self.assertEqual(code, 1, err)
        self.assertIn("Write purged values with create or set", err)
        self.assertEqual(self.restore(before, "/app", "--missing")[0], 0)

    def test_a_masked_acl_is_no_failure_if_the_node_is_unchanged_or_stays_anyway(self):
        self.ask(*AS_ANN, text="create /app\ncreate /app/masked x auth::cdrwa,world:anyone:r\ncreate /app/db x\n")
        before = self.point()
        self.ask("delete", "/app/db")
        self.assertEqual(self.restore(before, "/app")[:2], (0, "1 created, 0 changed, 0 deleted; 0 ACLs changed\n"))
        self.ask(*AS_ANN, "set", "/app/masked", "y")
        self.assertEqual([self.restore(before, "/app", *flags)[0] for flags in ((), ("--missing",))], [4, 0])

    def test_a_temporary_acl_reveals_no_hash_of_the_password_whatever_the_digest_algorithm(self):
        for number, (algorithm, name) in enumerate((("SHA1", "sha1"), ("SHA-256", "sha256"), ("SHA3-512", "sha3_512"))):
            self.restart({"zookeeper.DigestAuthenticationProvider.digestAlg": algorithm})
            root, own = f"/app{number}", base64.b64encode(hashlib.new(name, b"ann:pw").digest()).decode()
            self.ask(text=f"create {root}\ncreate {root}/fixed\ncreate {root}/fixed/a\nsetAcl {root}/fixed world:anyone:rda\n")
            before, tree = self.point(), self.ask("cp", "-r", "-a", root, "json:-")
            self.ask(*AS_ANN, text=f"cp -r -a {root}/fixed {root}-copy\ndeleteall {root}\n")
            later = self.ask(*AS_ANN, text=f"restore --at {before} --yes {root}\ncreate {root}-own x auth::cdrwa\ngetAcl {root}-own\n")
            self.assertEqual(re.findall("'digest,'(.*)", later), ["ann:" + own], "the user's session has no further login")
            self.assertEqual(self.ask("cp", "-r", "-a", root, "json:-"), tree)
            for path in (f"{root}/fixed", f"{root}-copy"):
                history = self.ask("-o", "json", "history", path)
                self.assertEqual(len(set(re.findall(r'"id":"(paddock-temporary-[^"]*)', history))), 1, history)
                self.assertNotIn(own, history)

    def test_a_stopped_restore_with_a_password_is_finished_by_that_password_also_from_another_root(self):
        self.restart({"zookeeper.enforceQuota": "true"})
        for number, path in enumerate(("", "/fixed")):
            root = f"/app{number}"
            self.ask(text=f"create {root}\ncreate {root}/fixed\ncreate {root}/fixed/a large\nsetAcl {root}/fixed world:anyone:rd\n")
            before, tree = self.point(), self.ask("cp", "-r", "-a", root, "json:-")
            self.ask(text=f"deleteall {root}/fixed\nsetquota -B 2 {root}\n")
            self.assertEqual(self.restore(before, root, "--missing", *AS_ANN)[0], 1)
            self.ask("delquota", root)
            self.assertEqual(self.restore(before, root + path, "--missing", "--digest", "ann:other")[0], 4)
            self.assertEqual(self.restore(before, root + path, "--missing", *AS_ANN)[0], 0)
            self.assertEqual(self.ask("cp", "-r", "-a", root, "json:-"), tree)

    def test_a_refused_second_connection_is_named_and_nothing_is_left_closed(self):
        self.ask(text="create /app\ncreate -e /app/lock\n")
        before = self.point()
        self.ask("deleteall", "/app")
        self.server.settings["maxClientCnxns"] = 1
        self.restart({})
        code, _, err = self.restore(before, "/app", *AS_ANN)
        self.assertEqual((code, "maxClientCnxns" in err), (3, True), err)
        self.server.settings["maxClientCnxns"] = 2
        self.restart({})
        self.assertEqual(self.restore(before, "/app", *AS_ANN)[:2], (0, "1 created, 0 changed, 0 deleted; 0 ACLs changed\n"))

    def test_a_node_that_is_closed_for_the_password_itself_is_finished(self):
        """Release 0.5.0 has left such nodes."""
        self.ask(text="create /app x\ncreate /app/a\nsetAcl /app world:anyone:rd\n")
        before, tree = self.point(), self.ask("cp", "-r", "-a", "/app", "json:-")
        self.ask(*AS_ANN, text="deleteall /app\ncreate /app x world:anyone:rd,auth::cda\n")
        self.assertEqual(self.restore(before, "/app", "--missing", *AS_ANN)[0], 0)
        self.assertEqual(self.ask("cp", "-r", "-a", "/app", "json:-"), tree)

    def test_queues_come_back_with_their_counters_at_a_full_quota_while_the_server_deletes_empty_containers(self):
        self.restart({"zookeeper.enforceQuota": "true", "znode.container.checkIntervalMs": 1})
        for number, kind in enumerate(("", "-c")):
            root = f"/app{number}"
            self.ask(text=f"create {root}\ncreate {kind} {root}/jobs\n" + f"create -s {root}/jobs/n x\n" * 3 +
                          f"create {root}/locks\ncreate -e -s {root}/locks/n\n")
            session = Session(self.server.address)
            pair = (("create", create_body(f"{root}/jobs/x", b"")), ("delete", Writer().text(f"{root}/jobs/x").int(-1).bytes()))
            for _ in pipelined(session, pair * 900):
                pass
            session.close()
            tree = self.ask("cp", "-r", "-a", root, "json:-")
            self.ask("setquota", "-N", "6", root)
            before = self.point()
            self.ask("deleteall", f"{root}/locks")
            self.run_paddock("deleteall", f"{root}/jobs")  # the server may be the first to delete the container
            self.assertEqual(self.restore(before, root, "--missing")[:2], (0, "5 created, 0 changed, 0 deleted; 0 ACLs changed\n"))
            self.assertEqual(self.ask("cp", "-r", "-a", root, "json:-"), tree)
            self.assertEqual(self.ask(text=f"delquota {root}\ncreate -s {root}/jobs/n\ncreate -s {root}/locks/n\n"),
                             f"Created {root}/jobs/n0000000903\nCreated {root}/locks/n0000000001\n")

    def test_a_quota_that_is_too_small_is_named_as_the_only_cause(self):
        self.restart({"zookeeper.enforceQuota": "true"})
        self.ask(text="create /app\ncreate -p /app/a/b/c\n")
        before = self.point()
        self.ask(text="deleteall /app/a\nsetquota -N 1 /app\n")
        code, _, err = self.restore(before, "/app")
        self.assertEqual((code, "raise the quota with setquota" in err, "meanwhile" in err), (1, True, False), err)
        self.ask("setquota", "-N", "4", "/app")
        self.assertEqual(self.restore(before, "/app")[0], 0)


class Crashed(UndoCase):
    """Killed under load, again and again: what was acknowledged is told as it was, and nothing else."""
    ROUNDS = 6
    KEYS = 10

    def test_nothing_is_lost_by_a_crash(self):
        chance = random.Random(7)
        data = self.directory / "server" / "data"
        data.mkdir(parents=True)
        disk = Disk(cases.options.shim.resolve(), data) if cases.options.shim else None
        server = self.make_server(defines=SMALL_LOG, environment=disk.environment() if disk else {})
        server.start()
        session = Session(server.address)
        session.call("create", create_body("/k", b""))
        # Of each key: (zxid, value), in order.
        truth = {f"/k/{number}": [] for number in range(self.KEYS)}
        for path, values in truth.items():
            values.append((session.call("create", create_body(path, b"0"))[0], "0"))
        session.close()
        self.points = []  # that were acknowledged, and so all in front of them
        for turn in range(self.ROUNDS):
            self.write_until_killed(server, truth, turn, chance)
            if disk:
                disk.cut()
            server.start()
            self.read_truth(server, truth)
            self.compare(server, truth, chance)
        self.assertNotIn("event=history_gap", server.log_path.read_text())

    def write_until_killed(self, server, truth, turn, chance):
        session = Session(server.address)
        paths = list(truth)
        most = chance.randrange(2000, 20000)

        def requests():
            for number in range(10 * most):
                value = f"{turn}-{number}-" + "x" * 50
                path = chance.choice(paths)
                yield "setData", set_body(path, value.encode()), path, value
        try:
            for count, ((_, _, path, value), zxid, _) in enumerate(pipelined(session, requests())):
                truth[path].append((zxid, value))
                self.points.append(zxid)
                if count == most:
                    server.kill()
        except (Closed, OSError):
            pass
        self.assertFalse(server.is_running)

    def read_truth(self, server, truth):
        """The last writes were not acknowledged, and may have happened."""
        session = Session(server.address)
        for path, values in truth.items():
            _, err, reader = session.call("getData", path_body(path))
            self.assertEqual(err, 0)
            value = reader.buffer().decode()
            zxid = read_stat(reader)["mzxid"]
            if zxid > values[-1][0]:
                values.append((zxid, value))
        session.close()

    def compare(self, server, truth, chance):
        script, expected = [], []
        for _ in range(100):
            point, path = chance.choice(self.points), chance.choice(list(truth))
            values = truth[path]
            script.append(f"get --at {point:#x} {path}\n")
            expected.append(values[bisect.bisect_right(values, (point, "\x7f")) - 1][1])
        self.assertEqual(self.out(server.address, text="".join(script)).splitlines(), expected)


class Restored(UndoCase):
    """An operator deletes the wrong tree while others work."""

    def test_many_nodes_come_back_while_others_notice_nothing(self):
        # Nobody loses a leader because the machine is busy.
        patient = {"tickTime": 2000, "initLimit": 60, "syncLimit": 60}
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, patient)
        self.addCleanup(ensemble.kill)
        ensemble.start()
        address = ensemble.addresses[0]
        session = Session(address, 60000)
        for path in ("/app", "/busy"):
            session.call("create", create_body(path, b""))
        folders = [f"/app/{number}" for number in range(100)]
        nodes = [f"{folder}/{number}" for folder in folders for number in range(cases.options.nodes // 100)]
        for _ in pipelined(session, (("create", create_body(path, path.encode())) for path in folders + nodes)):
            pass
        before = hex(zxid_of(session))
        session.close()

        others = [Other(member.address, number) for number, member in enumerate(ensemble)]
        self.addCleanup(lambda: [other.stop() for other in others])
        began = time.monotonic()
        self.out(address, "deleteall", "/app")
        deleted = time.monotonic()
        self.assertIn(f"{len(nodes) + 101} created", self.out(address, "restore", "--at", before, "--yes", "/app"))
        restored = time.monotonic()
        for other in others:
            other.stop()
            self.assertIsNone(other.failure)
        print(f"{len(nodes)} nodes: deleted in {deleted - began:.1f} s, back in {restored - deleted:.1f} s; others wrote "
              f"{sum(other.writes for other in others)} times, and waited for {max(other.longest_s for other in others) * 1000:.0f} ms "
              "at most", file=sys.stderr)
        session = Session(address, 60000)
        for (_, _, path), _, reader in pipelined(session, (("getData", path_body(path), path) for path in folders + nodes)):
            self.assertEqual(reader.buffer(), path.encode())
        session.close()
        self.asks_a_server_without_a_past(ensemble, before)

    def asks_a_server_without_a_past(self, ensemble, before):
        """It was given a snapshot, and says so; the others still know."""
        fresh = ensemble.followers()[0]
        ensemble.kill(fresh)
        ensemble.replace(fresh, cases.options.server)
        ensemble.start(fresh)
        words = ("get", "--at", before, "/app/1/1")
        self.assertIn("The history of this server begins", self.paddock(ensemble[fresh].address, *words)[2])
        other = next(member for member in ensemble if member.number != fresh)
        self.assertEqual(self.out(other.address, *words), "/app/1/1\n")


class Other:
    """A client with work of its own."""

    def __init__(self, address, number):
        self.path = f"/busy/{number}"
        self.writes = 0
        self.longest_s = 0
        self.failure = None
        self.is_stopping = False
        self.session = Session(address)
        self.session.call("create", create_body(self.path, b""))
        self.thread = threading.Thread(target=self.work)
        self.thread.start()

    def work(self):
        try:
            while not self.is_stopping:
                began = time.monotonic()
                err = self.session.call("setData", set_body(self.path, str(self.writes).encode()))[1]
                self.longest_s = max(self.longest_s, time.monotonic() - began)
                assert err == 0, f"setData: {err}"
                self.writes += 1
        except (AssertionError, Closed, OSError) as failure:
            self.failure = failure

    def stop(self):
        self.is_stopping = True
        self.thread.join()


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}), ("--nodes", {"type": int, "default": 100000}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
