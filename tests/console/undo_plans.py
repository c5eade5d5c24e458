#!/usr/bin/env python3
"""The console's undo over HTTP, under the seccomp filter: it gives the same tree as the shell's, applies only the plan that its visitor
has seen, and has that visitor's rights and limits.

  undo_plans.py SERVER [--directory DIR] [--seeds N] [test names]
"""
import os
import random
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.admin import AdminCase
from harness.console import Visitor, create_all
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

SUPER, ALICE, BOB = "super:test", "alice:pw", "bob:pw"
HELD = b"#consul 0 1 0 11111111-2222-3333-4444-555555555555\nx"
PRIVATE = [make_digest_acl("alice", "pw", all=True)]
FOREIGN = [make_digest_acl("bob", "pw", all=True)]
ACLS = [OPEN_ACL_UNSAFE, OPEN_ACL_UNSAFE, PRIVATE, PRIVATE + FOREIGN, [*PRIVATE, make_acl("world", "anyone", read=True)]]
RARE_ACLS = [FOREIGN, [*FOREIGN, make_digest_acl("alice", "pw", read=True)]]

Json = dict[str, Any]


class Undoer(Visitor):
    def __init__(self, port: int, login: str = "") -> None:
        super().__init__(port, login)
        self.login = login

    def follow(self, job: Json) -> Json:
        while job.get("state") in ("waiting", "running"):
            job = self.send("undo/status", {"id": job["id"]})
        return job

    def plan(self, path: str, kind: str = "deletion", **more: object) -> Json:
        return self.follow(self.send("undo", {"kind": kind, "path": path, "login": self.login, **more}))

    def start(self, plan: Json) -> Json:
        return self.send("undo/apply", {"id": plan["id"], "login": self.login})

    def apply(self, plan: Json) -> Json:
        return self.follow(self.start(plan))

    def point(self) -> str:
        return self.send("point")["at"]

    def last_change(self, path: str) -> Json:
        return self.send("history", path=path)["changes"][0]


class UndoCase(AdminCase):
    def serve(self, settings: Json | None = None) -> None:
        self.server = self.start({"paddock.seccomp": "true", "audit.enable": "true", **(settings or {})})
        self.connect()

    def connect(self) -> None:
        self.zk = self.client(self.server)
        self.zk.add_auth("digest", SUPER)

    def paddock(self, *words: str, login: str = SUPER) -> subprocess.CompletedProcess[str]:
        user, password = login.split(":")
        return subprocess.run([Path(cases.options.server).with_name("paddock"), "-s", f"127.0.0.1:{self.server.port}", "--digest", user, *words],
                              env=os.environ | {"PADDOCK_PASSWORD": password}, capture_output=True, text=True, timeout=120, check=False)

    def delete_tree(self, root: str, children: int) -> None:
        paths = [root, *(f"{root}/{number}" for number in range(children))]
        create_all(self.zk, paths)
        self.assertEqual(self.paddock("deleteall", root).returncode, 0)


class SameAsShell(UndoCase):
    """Each seed runs twice, in two subtrees. The console undoes one, and the shell the other."""

    def setUp(self) -> None:
        super().setUp()
        # Otherwise the server may delete an empty container between the two restores.
        self.serve({"znode.container.checkIntervalMs": "2000000000"})
        self.inspector = Undoer(self.port, SUPER)

    def paths(self, path: str) -> list[str]:
        if not self.zk.exists(path):
            return []
        return [path, *(below for name in sorted(self.zk.get_children(path)) for below in self.paths(f"{path}/{name}"))]

    def tree(self, root: str) -> Json:
        def describe(path: str) -> tuple[object, ...]:
            node = self.inspector.send("node", path=path)
            stat = node["stat"]
            return node["data"], node["acl"], stat["kind"], stat.get("ttl_ms"), stat["cversion"] + stat["numChildren"]
        return {path.removeprefix(root): describe(path) for path in self.paths(root)}

    def grow(self, draw: random.Random, root: str) -> None:
        parents = [self.zk.create(root, b"root", acl=draw.choice(ACLS))]
        for number in range(draw.randint(3, 14)):
            path, kind = f"{draw.choice(parents)}/n{number}-", draw.choice(["plain"] * 4 + ["sequential"] * 2 + ["gone", "ephemeral", "held", "ttl", "container"])
            acl, data = draw.choice(RARE_ACLS if draw.random() < 0.08 else ACLS), draw.choice([None, b"", b"value", draw.randbytes(40)])
            if kind == "ttl":
                self.assertEqual(self.paddock("create", "-t", "3600000", path, "expiring").returncode, 0)
            elif kind == "container":
                self.inspector.change("create", path, data, mode="container")
            else:
                path = self.zk.create(path, HELD if kind == "held" else data, acl=acl, ephemeral=kind == "ephemeral", sequence=kind in ("sequential", "gone"))
            if kind == "gone":
                self.zk.delete(path)
            elif kind != "ephemeral":
                parents.append(path)

    def damage(self, draw: random.Random, root: str) -> None:
        """Protects some nodes, deletes all or some, and creates parents again as an application would."""
        paths = self.paths(root)
        for path in paths:
            if draw.random() < 0.1:
                self.zk.set_acls(path, PRIVATE)
        gone = paths[draw.choice([0, 0, draw.randrange(len(paths))]):]
        for path in reversed(gone):
            self.zk.delete(path)
        for path in gone:
            if draw.random() < 0.3 and self.zk.exists(path.rpartition("/")[0] or "/"):
                self.zk.create(path, draw.choice([b"", b"", b"new"]))

    def assert_same_plan(self, plan: Json, shell: subprocess.CompletedProcess[str], roots: tuple[str, str]) -> None:
        printed = [line.replace(roots[1], roots[0]) for line in shell.stderr.splitlines()]
        self.assertEqual(sorted(step["text"] for step in plan["steps"]), sorted(line for line in printed if line[:2] in ("+ ", "~ ", "- ")), shell.stderr)

    def test_a_deletion_is_undone_as_by_the_shell(self) -> None:
        totals = {"created": 0, "changed": 0, "acls": 0, "skips": 0, "counters": 0}
        for seed in range(cases.options.seeds):
            with self.subTest(seed=seed):
                roots, points = (f"/console-{seed}", f"/shell-{seed}"), []
                for root in roots:
                    draw = random.Random(seed)
                    self.grow(draw, root)
                    points.append(self.inspector.point())
                    self.damage(draw, root)
                login, adds_readers = (ALICE if seed % 3 == 0 else SUPER), seed % 4 == 3
                visitor = Undoer(self.port, login)
                plan = visitor.plan(roots[0], at=points[0], add_readers=adds_readers)
                report = visitor.apply(plan)
                visitor.send("logout", {})
                shell = self.paddock("restore", "--at", points[1], "--missing", "--recreated", "--all", "--yes", *["--add-readers"] * adds_readers,
                                     roots[1], login=login)
                self.assert_same_plan(plan, shell, roots)
                self.assertEqual(self.tree(roots[0]), self.tree(roots[1]))
                for key in totals:
                    totals[key] += report[key] if key in ("created", "changed", "acls") else len(plan[key])
        self.assertNotIn(0, totals.values(), totals)

    def test_the_start_of_a_deletion_is_found_as_by_the_shell(self) -> None:
        for seed in range(cases.options.seeds // 4):
            with self.subTest(seed=seed):
                roots = (f"/console-{seed}", f"/shell-{seed}")
                for root in roots:
                    self.grow(random.Random(seed), root)
                    self.assertEqual(self.paddock("deleteall", root).returncode, 0)
                plan = self.inspector.plan(roots[0], zxid=self.inspector.last_change(roots[0])["zxid"])
                self.assertTrue(self.inspector.apply(plan)["is_complete"])
                self.assert_same_plan(plan, self.paddock("restore", "--missing", "--all", "--yes", roots[1]), roots)
                self.assertEqual(self.tree(roots[0]), self.tree(roots[1]))

    def test_a_write_is_undone_as_by_the_shell(self) -> None:
        for seed in range(cases.options.seeds * 2):
            with self.subTest(seed=seed):
                roots, kind, adds_readers = (f"/console-{seed}", f"/shell-{seed}"), ("data", "acl")[seed % 2], seed % 3 == 0
                for root in roots:
                    draw = random.Random(seed)
                    self.zk.create(root, draw.choice([None, b"", b"old", HELD]), acl=draw.choice(ACLS))
                    point = self.inspector.point()
                    if kind == "data":
                        self.zk.set(root, draw.choice([None, b"new"]))
                    else:
                        self.zk.set_acls(root, draw.choice(ACLS))
                plan = self.inspector.plan(roots[0], kind, zxid=self.inspector.last_change(roots[0])["zxid"], add_readers=adds_readers)
                self.inspector.apply(plan)
                self.assert_same_plan(plan, self.paddock("restore", "--at", point, "--yes", *["--add-readers"] * adds_readers, roots[1]), roots)
                self.assertEqual(self.tree(roots[0]), self.tree(roots[1]))


class Plans(UndoCase):
    def test_no_undo_fills_an_isolated_node_that_was_created_again_with_an_open_acl(self) -> None:
        self.serve({"paddock.isolation": "true"})
        self.zk.create("/web", acl=PRIVATE)
        self.zk.create("/web/secret", b"gold")
        admin = Undoer(self.port, SUPER)
        point = admin.point()
        self.zk.delete("/web", recursive=True)
        self.zk.create("/web")
        self.assertIn("Set its ACL first", str(admin.plan("/web/secret", at=point)["failure"]))
        self.assertTrue(admin.apply(admin.plan("/web", at=point))["is_complete"])
        self.assertEqual((self.zk.get_acls("/web")[0], self.zk.get("/web/secret")[0]), (PRIVATE, b"gold"))

    def test_a_plan_belongs_to_its_token_and_its_login(self) -> None:
        self.serve()
        self.zk.delete(self.zk.create("/secret", b"gold", acl=PRIVATE))
        alice, bob, twin = Undoer(self.port, ALICE), Undoer(self.port, BOB), Undoer(self.port, ALICE)
        self.assertEqual(bob.plan("/secret")["failure"]["cause"], "NoAuth")
        plan = alice.plan("/secret")
        for other in (bob, twin):
            for request in ("undo/status", "undo/stop", "undo/apply"):
                self.assertEqual(other.send(request, {"id": plan["id"], "login": other.login})["error"], "NoPlan")
        self.assertEqual(bob.send("undo", {"kind": "deletion", "path": "/secret", "login": ALICE})["error"], "OtherLogin")
        self.assertEqual(alice.send("undo/apply", {"id": plan["id"], "login": SUPER})["error"], "OtherLogin")
        self.assertEqual(alice.send("undo/status", {"id": plan["id"]}), plan)
        alice.send("logout", {})
        self.wait_for("the end of the token", lambda: alice.send("undo/status", {"id": plan["id"]}).get("error") == "LoggedOut")
        self.assertEqual(alice.start(plan)["error"], "LoggedOut")
        self.assertIsNone(self.zk.exists("/secret"))
        self.assertEqual(twin.apply(twin.plan("/secret"))["created"], 1)

    def test_only_the_previewed_steps_are_applied_and_only_once(self) -> None:
        self.serve()
        visitor = Undoer(self.port)
        create_all(self.zk, ["/app", "/app/a", "/app/b", "/app/c"])
        at = visitor.point()
        self.zk.delete("/app/a")
        self.zk.delete("/app/b")
        plan = visitor.plan("/app", at=at)
        self.zk.create("/app/b", b"new")
        self.zk.delete("/app/c")
        report = visitor.apply(plan)
        self.assertEqual((report["created"], report["is_complete"], report["skips"]), (1, False, ["/app/b has changed meanwhile, and stays as it is"]))
        self.assertEqual((sorted(self.zk.get_children("/app")), self.zk.get("/app/b")[0]), (["a", "b"], b"new"))
        self.zk.delete("/app/a")
        self.assertEqual((visitor.apply(plan), self.zk.exists("/app/a")), (report, None))

    def test_a_node_that_is_opened_after_the_preview_does_not_get_the_secret(self) -> None:
        self.serve()
        alice = Undoer(self.port, ALICE)
        self.zk.set(self.zk.create("/n", b"secret", acl=PRIVATE), b"public")
        plan = alice.plan("/n", "data", zxid=alice.last_change("/n")["zxid"])
        self.zk.set_acls("/n", OPEN_ACL_UNSAFE)
        self.assertEqual((len(plan["steps"]), alice.apply(plan)["is_complete"], self.zk.get("/n")[0]), (1, False, b"public"))

    def test_the_undo_has_only_the_rights_of_its_visitor(self) -> None:
        self.serve()
        self.zk.create("/app", acl=[*PRIVATE, make_acl("world", "anyone", read=True)])
        self.zk.delete(self.zk.create("/app/n", b"one"))
        for login in ("", BOB, "super:wrong"):
            visitor = Undoer(self.port, login)
            report = visitor.apply(visitor.plan("/app/n"))
            self.assertEqual((report["created"], report["lacks_permission"]), (0, True), login)
        alice = Undoer(self.port, ALICE)
        self.assertTrue(alice.apply(alice.plan("/app/n"))["is_complete"])

    def test_the_visitor_is_the_author_and_keeps_no_temporary_login(self) -> None:
        self.serve()
        self.zk.create("/app", acl=PRIVATE)
        self.zk.create("/app/n", acl=PRIVATE)
        self.zk.delete("/app", recursive=True)
        alice = Undoer(self.port, ALICE)
        plan = alice.plan("/app")
        self.assertNotIn(PRIVATE[0].id.id, str(plan))
        self.assertTrue(alice.apply(plan)["is_complete"])
        change = Undoer(self.port, SUPER).last_change("/app/n")
        self.assertEqual(change["address"], "127.0.0.1")
        self.assertIn("digest:alice", change["user"])
        audit, line = Path(self.server.settings["dataDir"]) / "zookeeper_audit.log", r"user=\S*alice\S*\t.*operation=create\tznode=/app/n\t.*result=success"
        self.wait_for("the undo in the audit log", lambda: re.search(line, audit.read_text()))
        alice.change("create", "/later", acl=[{"scheme": "auth", "id": "", "perms": 31}])
        self.assertEqual([self.zk.get_acls(path)[0] for path in ("/app", "/later")], [PRIVATE, PRIVATE])

    def test_a_batch_of_deletions_is_atomic_and_audited(self) -> None:
        self.serve()
        create_all(self.zk, ["/a", "/b"])
        alice = Undoer(self.port, ALICE)
        self.assertEqual(alice.send("delete", {"nodes": [{"path": "/a", "version": 0}, {"path": "/b", "version": 1}]}),
                         {"deleted": 0, "cause": "BadVersion", "path": "/b"})
        self.assertEqual(alice.send("delete", {"nodes": [{"path": "/a", "version": 0}, {"path": "/b", "version": 0}]}), {"deleted": 2})
        audit = Path(self.server.settings["dataDir"]) / "zookeeper_audit.log"
        self.wait_for("the deletion in the audit log", lambda: re.search(r"user=\S*alice\S*\t.*operation=delete\tznode=/b\t.*result=success", audit.read_text()))


class Limits(UndoCase):
    def test_ten_thousand_nodes_are_undone_and_more_need_the_shell(self) -> None:
        self.serve({"audit.enable": "false"})
        self.delete_tree("/fits", 9999)
        self.delete_tree("/large", 10_000)
        visitor = Undoer(self.port)
        self.assertEqual(visitor.apply(visitor.plan("/fits"))["created"], 10_000)
        self.assertEqual(visitor.plan("/large")["failure"]["cause"], "TooMuch")
        self.assertEqual(visitor.plan("/large", at=hex(int(visitor.last_change("/large")["zxid"], 16) - 10_001))["failure"]["cause"], "TooMuch")

    def test_all_plans_together_take_at_most_64_mib(self) -> None:
        self.serve()
        visitors = [Undoer(self.port) for _ in range(2)]
        for number in range(70):
            self.zk.create(f"/app/{number % 2}/{number}", b"x" * 1_000_000, makepath=True)
        at = visitors[0].point()
        for half in range(2):
            self.zk.delete(f"/app/{half}", recursive=True)
        self.assertEqual(visitors[0].plan("/app", at=at)["failure"], {"cause": "TooMuch", "most_nodes": 10_000, "most_bytes": 64 << 20})
        plans = [visitor.plan(f"/app/{half}", at=at) for half, visitor in enumerate(visitors)]
        self.assertEqual([plan["creates"] for plan in plans], [36, 36])
        self.assertEqual(visitors[0].start(plans[0])["error"], "NoPlan")
        self.assertEqual(visitors[1].apply(plans[1])["created"], 36)

    def test_a_server_with_a_memory_limit_plans_less(self) -> None:
        self.serve({"paddock.maxMemoryMiB": "128"})
        for number in range(30):
            self.zk.create(f"/app/{number}", b"x" * 1_000_000, makepath=True)
        self.zk.delete("/app", recursive=True)
        failure = Undoer(self.port).plan("/app")["failure"]
        self.assertEqual(failure["cause"], "TooMuch")
        self.assertLess(failure["most_bytes"], 30_000_000)

    def test_a_value_that_just_fits_into_a_request_returns(self) -> None:
        self.serve({"jute.maxbuffer": "10000"})
        value = b"x" * (10_000 - 20 - len("/n"))
        self.zk.set(self.zk.create("/n"), value)
        self.zk.delete("/n")
        visitor = Undoer(self.port)
        self.assertTrue(visitor.apply(visitor.plan("/n"))["is_complete"])
        self.assertEqual((self.zk.get("/n")[0], self.zk.get_acls("/n")[0]), (value, OPEN_ACL_UNSAFE))

    def test_a_server_without_a_history_says_so(self) -> None:
        self.serve({"paddock.history.hours": "0"})
        self.zk.delete(self.zk.create("/n"))
        visitor = Undoer(self.port)
        self.assertEqual(visitor.send("point"), {"kept": False, "at": None})
        self.assertIn("keeps no change history", visitor.plan("/n")["failure"]["text"])


class SlowUndo(UndoCase):
    """A rate limit keeps an undo running for minutes."""
    NODES = 5001

    def setUp(self) -> None:
        super().setUp()
        self.serve()
        self.delete_tree("/app", self.NODES - 1)
        self.visitor = Undoer(self.port)
        self.plan = self.visitor.plan("/app")
        self.assertEqual(self.paddock("limit", "add", "/app", "--requests", "40", "--for", "600").returncode, 0)
        self.assertEqual(self.visitor.start(self.plan)["state"], "running")

    def assert_finished_by_another_plan(self) -> None:
        visitor = Undoer(self.port)
        self.assertTrue(visitor.apply(visitor.plan("/app", at=self.plan["at"]))["is_complete"])
        self.assertEqual((self.zk.exists("/app").numChildren, self.zk.get_acls("/app")[0]), (self.NODES - 1, OPEN_ACL_UNSAFE))

    def test_others_wait_and_a_stop_counts_exactly(self) -> None:
        other = Undoer(self.port)
        waiting = other.send("undo", {"kind": "deletion", "path": "/app", "at": self.plan["at"], "login": ""})
        self.assertEqual(waiting["state"], "waiting")
        self.assertEqual(self.visitor.plan("/app")["error"], "Undoing")
        report = self.visitor.follow(self.visitor.send("undo/stop", {"id": self.plan["id"]}))
        self.assertEqual(self.paddock("limit", "remove", "/app").returncode, 0)
        self.assertEqual((report["failure"], report["created"]), ({"cause": "Stopped"}, 1 + self.zk.exists("/app").numChildren))
        self.assertEqual(other.follow(waiting)["creates"], self.NODES - report["created"])
        self.assert_finished_by_another_plan()

    def test_it_is_finished_after_its_visitor_has_left(self) -> None:
        self.visitor.send("logout", {})
        self.wait_for("the end of the token", lambda: self.visitor.send("undo/status", {"id": self.plan["id"]}).get("error") == "LoggedOut")
        self.assertEqual(self.paddock("limit", "remove", "/app").returncode, 0)
        self.wait_for("all nodes", lambda: self.zk.exists("/app").numChildren == self.NODES - 1)

    def test_the_server_stops_cleanly_meanwhile(self) -> None:
        self.assertEqual(self.server.terminate(), 0)
        self.server.start()
        self.connect()
        self.paddock("limit", "remove", "/app")
        self.assertLess(self.zk.exists("/app").numChildren, self.NODES - 1)
        self.assert_finished_by_another_plan()


if __name__ == "__main__":
    cases.parse(("--seeds", {"type": int, "default": 12}))
    cases.run()
