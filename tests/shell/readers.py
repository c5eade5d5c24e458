#!/usr/bin/env python3
"""After a copy, an export, a load or an undo with default options, no client reads a value that it could not read before.

readers.py SERVER --shell build/bin/paddock. The server has isolation. PADDOCK_SEEDS sets the number of seeds.
"""
import base64
import hashlib
import itertools
import os
import random
import re
import stat
import subprocess
from collections import Counter

from shell_case import PATIENCE_S, free_port, main  # isort: skip
from harness.jute import Writer
from harness.wire import OPEN_ACL, Session, path_body, set_body
from tree_case import SESSION_TIMEOUT_MS, Node, TreeCase

SUPER = ("--digest", "super:test")
VALUE = re.compile(rb"value-\d+")


def acl_of(*users):
    return [(31, "digest", f"{user}:" + base64.b64encode(hashlib.sha1(f"{user}:secret".encode()).digest()).decode()) for user in users]


GATES = {"web": acl_of("web"), "shop": acl_of("shop"), "both": acl_of("web", "shop"), "public": OPEN_ACL}
ACLS = [OPEN_ACL] * 4 + [acl_of("web"), acl_of("shop"), acl_of("web", "shop"), [*acl_of("web"), (1, "world", "anyone")]]


class ReadersCase(TreeCase):
    def start_server(self, name, isolation="true", **settings):
        port = free_port()
        admin = {"admin.enableServer": "true", "admin.serverPort": port, "admin.serverAddress": "127.0.0.1", "admin.rateLimiterIntervalInMS": 0}
        server = super().start_server(name, forceSync="no", **{"paddock.isolation": isolation}, **admin, **settings)
        server.wait_listening(("127.0.0.1", port))
        return server

    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))
        self.clients = {}
        for user in ("web", "shop", "anyone"):
            self.clients[user] = Session(("127.0.0.1", self.server.port), timeout_ms=SESSION_TIMEOUT_MS)
            self.addCleanup(self.clients[user].close)
            if user != "anyone":
                self.clients[user].call("auth", Writer().int(0).text("digest").buffer(f"{user}:secret".encode()).bytes())

    def tops(self):
        return ["/" + name for name in self.trees.call("getChildren", path_body("/"))[2].texts() if name != "zookeeper"]

    def paths(self):
        return sorted(top + path for top in self.tops() for path in self.trees.read(top))

    def readable(self):
        """The pairs of a client and a value that it can read now."""
        pairs, paths = set(), self.paths()
        for user, client in self.clients.items():
            for _ in [client.submit("getData", path_body(path)) for path in paths]:
                _, _, err, reader = client.reply()
                pairs |= {(user, value) for value in VALUE.findall(reader.buffer() or b"")} if err == 0 else set()
        return pairs

    def set_acl(self, paths, acl):
        self.trees.each("setACL", [Writer().text(path).acl(acl).int(-1).bytes() for path in paths])

    def admin(self, *words, code=0):
        got, _, err = self.run_shell(*SUPER, *words)
        self.assertEqual(got, code, err)
        return err


class Property(ReadersCase):
    def setUp(self):
        super().setUp()
        self.values = (f"value-{number}".encode() for number in itertools.count())
        self.outcomes = Counter()

    def plant(self, rng):
        for top in self.tops():
            self.trees.replace(top, {})
        for name, gate in GATES.items():
            tree = {"": Node(next(self.values), gate)}
            for _ in range(7):
                tree.setdefault(f"{rng.choice(sorted(tree))}/{rng.choice('ab')}", Node(next(self.values), rng.choice(ACLS)))
            self.trees.put("/" + name, tree)

    def run_checked(self, before, words, login=SUPER):
        """If the command has skipped something, it is repeated with the option that its message names."""
        code, _, err = self.run_shell(*login, *words)
        self.assertIn(code, (0,) if login == SUPER and "--add-readers" not in err else (0, 1, 4), f"{words}\n{err}")
        self.assertEqual(self.readable() - before, set(), f"{words}\n{err}")
        self.outcomes[words[0], "skipped" if code else "done"] += 1
        if login == SUPER and code:
            self.admin(*words, "--add-readers")
            self.outcomes["exposed on request"] += bool(self.readable() - before)

    def check_copy(self, rng, name, way):
        before, paths = self.readable(), self.paths()
        source = rng.choice([path for path in paths if path.count("/") < 3])
        others = [path for path in paths if not (path + "/").startswith(source + "/") and not source.startswith(path + "/")]
        target = rng.choice((rng.choice(others), rng.choice(others) + "/new", "/new", "/new/below", source + "-old"))
        if way == "backup":
            self.admin("backup", name)
            source = f"backup:{name}:{source}"
        elif way != "server":
            self.admin("mirror", source, f"{way}:{name}")
            source, top = f"{way}:{name}", self.directory / name
            for file in (top, *top.rglob("*")):
                if file.is_file() and file.stat().st_mode & (stat.S_IRGRP | stat.S_IROTH):
                    self.assertLessEqual({("anyone", value) for value in VALUE.findall(file.read_bytes())}, before, file)
            parts = [part.name for part in top.glob("*") if part.is_dir()]
            if parts and rng.random() < 0.3:
                source += "/" + min(parts)
        login = ("--digest", "web:secret") if rng.random() < 0.15 else SUPER
        self.run_checked(before, (*rng.choice((("cp", "-r", "--overwrite"), ("mirror",))), source, target), login)

    def check_undo(self, rng, name, way):
        top = rng.choice(("/public", "/both"))
        tree = {top + path: node for path, node in self.trees.read(top).items()}
        self.admin("backup", name)
        point = hex(self.trees.last_zxid)
        protected = rng.choice(sorted(tree))
        below = [path for path in sorted(tree) if (path + "/").startswith(protected + "/")]
        # `setAcl -R` misses a node that was deleted before it.
        if top == "/public" and len(below) > 1 and tree[below[-1]].acl == tree[below[-1].rpartition("/")[0]].acl == OPEN_ACL:
            self.trees.replace(below.pop(), {})
        self.set_acl(below, acl_of("web"))
        paths = [top + path for path in sorted(self.trees.read(top))]
        self.set_acl(rng.sample(paths, 2), rng.choice(ACLS[4:7]))
        before = self.readable()
        self.trees.each("setData", [set_body(path, b"damaged") for path in rng.sample(paths, 2)])
        deleted = rng.choice(paths[1:])
        self.trees.replace(deleted, rng.choice(({}, {}, {"": b"again"})))
        root = rng.choice((top, top, deleted))
        point = ("--at", point) if way == "history" else ("--from", name, "--subtree")
        self.run_checked(before, ("restore", "--yes", *["--missing"] * (rng.random() < 0.3), *point, root))

    def test_no_client_gains_a_value(self):
        checks = [(self.check_copy, way) for way in ("server", "json", "dir", "backup")] + [(self.check_undo, way) for way in ("history", "backup")]
        for seed, (check, way) in itertools.product(range(int(os.environ.get("PADDOCK_SEEDS", "12"))), checks):
            name = f"{check.__name__}-{way}-{seed}"
            with self.subTest(name):
                rng = random.Random(name)
                self.plant(rng)
                check(rng, name, way)
        self.assertEqual(set(+self.outcomes), {*itertools.product(("cp", "mirror", "restore"), ("skipped", "done")), "exposed on request"})


class Situations(ReadersCase):
    def setUp(self):
        super().setUp()
        self.trees.put("/web", {"": Node(b"", GATES["web"]), "/config": b"", "/config/password": b"value-1"})
        self.trees.put("/public", {"": b"", "/a": b"value-2"})
        self.before = self.readable()

    def test_an_export_returns_below_its_own_gate_and_elsewhere_only_on_request(self):
        tree = self.trees.read("/web")
        for number, place in enumerate(("json:f", "dir:d")):
            self.admin("-s", self.address + "/web/config", "cp", "-r", "/", place)
            self.trees.replace("/web/config/password", {})
            self.assertEqual(self.admin("-s", self.address + "/web/config", "mirror", place, "/"), "")
            self.assertEqual(self.trees.read("/web"), tree)
            for flags in ((), ("-a",)):
                self.assertIn("--add-readers", self.admin("cp", "-r", *flags, place, f"/public/{number}", code=1))
            self.assertEqual(self.readable(), self.before)
        self.assertIn("readable by others", self.admin("cp", "-r", "--add-readers", "dir:d", "/public/copy"))
        self.assertIn(("anyone", b"value-1"), self.readable())

    def test_a_backup_keeps_its_gates_for_a_shell_whose_server_has_no_isolation(self):
        self.admin("backup", "saved")
        plain = ("-s", f"127.0.0.1:{self.start_server('plain', isolation='false').port}")
        self.assertIn("--add-readers", self.admin(*plain, "cp", "-r", "backup:saved:/web/config", "/copy", code=1))
        self.admin(*plain, "stat", "/copy/password", code=1)
        self.admin(*plain, "cp", "-r", "backup:saved:/web/config", "json:f")
        self.assertEqual(stat.S_IMODE((self.directory / "f").stat().st_mode), 0o600)
        for scope in ((), ("--subtree", "/web")):
            self.assertIn("Set paddock.isolation=true, or add --add-readers", self.admin(*plain, "restore", "--yes", "--from", "saved", *scope, code=1))
            self.admin(*plain, "stat", "/web", code=1)
        self.admin(*plain, "restore", "--yes", "--from", "saved", "--subtree", "/public")
        self.admin(*plain, "restore", "--yes", "--from", "saved", "--add-readers")
        self.admin(*plain, "backup", "open")
        self.admin(*plain, "create", "/only-here")
        self.admin(*plain, "backup", "open")
        self.admin("restore", "--from", "open", code=1)
        self.admin(*plain, "cp", "-r", "backup:open:/web/config", "/copy")

    def test_a_backup_that_is_restored_offline_is_not_served_without_a_decision_on_isolation(self):
        self.admin("backup", "saved")
        for name, isolation, code, flags in (("closed", "true", 4, ()), ("off", "false", 0, ()), ("open", None, 0, ("--add-readers",))):
            with self.subTest(name):
                self.admin("restore", "--from", "saved", "--data-dir", f"{name}/data", *flags)
                if isolation:
                    with self.assertRaisesRegex(RuntimeError, "ended with 2(?s:.*)Set paddock.isolation=true"):
                        self.start_server(name, isolation=None)
                    check = subprocess.run([self.server.program, "--check", self.directory / name / "zoo.cfg"],
                                           capture_output=True, text=True, timeout=PATIENCE_S, check=False)
                    self.assertNotEqual(check.returncode, 0)
                    self.assertIn("Set paddock.isolation=true", check.stdout)
                server = self.start_server(name, isolation=isolation)
                self.assertEqual(self.run_shell("-s", f"127.0.0.1:{server.port}", "get", "/web/config/password")[0], code)

    def test_the_tree_that_a_restore_saves_keeps_its_gates(self):
        plain = ("-s", f"127.0.0.1:{self.start_server('plain', isolation='false').port}")
        self.admin(*plain, "backup", "open")
        saved = re.search(r"--at (\S+)", self.admin("restore", "--yes", "--from", "open"))[1]
        self.assertIn("Set paddock.isolation=true", self.admin(*plain, "restore", "--yes", "--from", "open", "--at", saved, code=1))

    def test_no_restore_fills_a_gate_that_was_created_again_with_an_open_acl(self):
        self.admin("backup", "saved")
        point = hex(self.trees.last_zxid)
        def recreate():
            self.admin("deleteall", "/web")
            self.admin("create", "/web")
        recreate()
        missing = ("restore", "--yes", "--missing", "--at", point)
        for words in ((*missing, "/web"), (*missing, "/"), (*missing, "/web/config"), ("-s", self.address + "/web", *missing, "/"),
                      ("restore", "--yes", "--from", "saved", "--subtree", "/web/config")):
            self.assertIn("Set its ACL first", self.admin(*words, code=1))
            self.assertEqual(self.readable() - self.before, set())
        for commands in ([("restore", "--yes", "--at", point, "/web")], [(*missing, "--recreated", "/web")],
                         [("setAcl", "/web", f"digest:{GATES['web'][0][2]}:cdrwa"), (*missing, "/web/config")]):
            for words in commands:
                self.admin(*words)
            self.assertEqual(self.readable(), self.before)
            recreate()
        self.admin(*missing, "--add-readers", "/web/config")
        self.assertIn(("anyone", b"value-1"), self.readable())

    def test_a_mirror_that_skips_a_node_for_its_readers_deletes_nothing(self):
        self.assertIn("/public/a is not deleted", self.admin("mirror", "/web/config", "/public", code=1))
        self.admin("setAcl", "/public", ":".join((*GATES["web"][0][1:], "cdrwa")))
        self.admin("mirror", "/web/config", "/public")
        self.assertEqual(set(self.trees.read("/public")), {"", "/password"})

    def test_the_preview_shows_every_change_of_an_acl_without_its_hash(self):
        names = [f"/public/{number}" for number in range(25)]
        self.trees.put("", dict.fromkeys(names, b"old"))
        point = hex(self.trees.last_zxid)
        self.admin("backup", "saved")
        self.set_acl(names, acl_of("web"))
        self.trees.each("setData", [set_body(names[0], b"new")])
        for words in (("--from", "saved"), ("--at", point, "/public"), ("--from", "saved", "--subtree", "/public")):
            self.assertIn("--add-readers", self.admin("restore", "--yes", *words, code=1))
            self.assertEqual({tuple(self.trees.read(name)[""].acl) for name in names}, {tuple(acl_of("web"))})
            preview = self.admin("restore", "--add-readers", *words, code=1)
            self.assertEqual(preview.count("; ACL digest:web:cdrwa -> world:anyone:cdrwa; adds readers\n"), len(names), preview)
        self.assertEqual(self.trees.read(names[0])[""].data, b"old")
        self.admin("restore", "--yes", "--add-readers", "--from", "saved")
        self.assertEqual(self.out("get", names[1]), "old\n")

    def test_a_whole_restore_opens_a_node_that_was_deleted_while_protected_only_on_request(self):
        plain = ("-s", f"127.0.0.1:{self.start_server('plain', isolation='false').port}")
        self.out(*plain, text="create /app\ncreate /app/key value-3\ncreate /app/open\ncreate /again value-4\ncreate /other\n")
        self.admin(*plain, "backup", "saved")
        web = ":".join((*GATES["web"][0][1:], "cdrwa"))
        self.out(*plain, text=f"setAcl /app/key {web}\nsetAcl /again {web}\nset /app/open x\nset /other x\n")
        self.out(*plain, *SUPER, text="deleteall /app\ndelete /again\ncreate /again\n")
        restore = (*plain, "restore", "--yes", "--from", "saved")
        for login, reason in ((SUPER, "deleted since; ACL digest:web:cdrwa -> world:anyone:cdrwa"), ((), "it has been protected since")):
            code, _, err = self.run_shell(*login, *restore)
            self.assertEqual(code, 1, err)
            self.assertIn(f"+ /app\n+ /app/key; {reason}; adds readers\n+ /app/open\n~ /again; {reason}; adds readers\n~ /other\n", err)
            self.assertIn("--add-readers", err)
        self.admin(*plain, "stat", "/app", code=1)
        self.admin(*restore, "--add-readers")
        self.assertEqual(self.out(*plain, "get", "/app/key"), "value-3\n")

    def test_protection_counts_after_an_earlier_restore_and_behind_later_nodes_of_the_path(self):
        for number, earlier in enumerate((("--missing", "/public/a"), ("--from", "saved1"))):
            self.admin("backup", f"saved{number}")
            self.admin("delete", "/public/a")
            self.admin("restore", "--yes", *earlier)
            self.admin("setAcl", "/public/a", ":".join((*GATES["web"][0][1:], "cdrwa")))
            self.out(*SUPER, text="delete /public/a\ncreate /public/a\nset /public/a x\n" * 30)
            for login, scope in itertools.product((SUPER, ()), ((), ("--subtree", "/public"))):
                code, _, err = self.run_shell(*login, "restore", "--yes", "--from", f"saved{number}", *scope)
                self.assertEqual((code, "--add-readers" in err), (1, True), err)
                self.assertEqual(self.out("get", "/public/a"), "x\n")
            self.admin("restore", "--yes", "--add-readers", "--from", f"saved{number}", "--subtree", "/public")
            self.assertEqual(self.out("get", "/public/a"), "value-2\n")

    def test_a_whole_restore_without_a_login_judges_a_node_by_its_last_acl(self):
        self.trees.put("/public", {"/b": b"", "/c": b""})
        self.admin("backup", "saved")
        self.trees.each("setData", [set_body(path, b"new") for path in ("/public/c", "/web/config")])
        self.set_acl(["/public/a", "/public/b", "/public/c"], acl_of("web"))
        self.set_acl(["/public/b", "/public/c"], OPEN_ACL)
        self.out(*SUPER, text="delete /public/a\ndelete /public/b\n")
        code, _, err = self.run_shell("restore", "--yes", "--from", "saved")
        self.assertEqual(code, 1, err)
        self.assertIn("+ /public/a; it has been protected since; adds readers\n+ /public/b\n~ /public/c\n~ /web/config\n", err)

    def test_a_deleted_node_is_not_opened_after_its_parent_was_protected(self):
        point = hex(self.trees.last_zxid)
        self.admin("backup", "saved")
        self.trees.replace("/public/a", {})
        self.trees.put("/public/b", {"": b""})
        self.set_acl(["/public"], acl_of("web", "shop"))
        for words in (("--at", point), ("--from", "saved", "--subtree")):
            self.assertIn("/public/a is left out: it or an ancestor", self.admin("restore", "--yes", *words, "/public/a", code=1))
        self.assertIn("+ /public/a; adds readers", self.admin("restore", "--yes", "--add-readers", "--at", point, "/public/a"))


if __name__ == "__main__":
    main()
