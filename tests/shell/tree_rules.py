#!/usr/bin/env python3
"""cp and mirror skip what they must not write, and say so: tree_rules.py SERVER --shell build/bin/paddock."""
import base64
import itertools
import json
import os
import random
import re
import subprocess
import tempfile
from pathlib import Path
from urllib.parse import unquote

from shell_case import PATIENCE_S, Server, cases, free_port, main  # isort: skip
from harness.jute import Writer
from harness.wire import OPEN_ACL, create_body
from lock_step import CREATES, LockStep
from tree_case import HELD, OWNER, PRIVATE, READABLE, SESSION, Node, TreeCase, Trees

EPHEMERAL = Node(b"session", is_ephemeral=True)
MASKED = (31, "digest", "app:x")
MANY = {f"/n{i:04}": b"" for i in range(1100)}  # more than one batch


class Rules(TreeCase):
    def assert_exits(self, code, words, *messages):
        got, _, err = self.run_shell(*words)
        self.assertEqual(got, code, err)
        for message in messages:
            self.assertIn(message, err)

    def test_masked_acls_do_not_lock_the_owner_out(self):
        self.trees.put("/app", {"": Node(b"good", READABLE)})
        self.assert_exits(0, ("cp", "-a", "/app", "json:f"), "masked digests")
        self.out(*OWNER, "set", "/app", "bad")
        self.assert_exits(1, (*OWNER, "mirror", "-a", "json:f", "/app"), "/app is left out", "omit -a")
        self.out(*OWNER, "mirror", "json:f", "/app")
        self.assertEqual(self.trees.read("/app"), {"": Node(b"good", READABLE)})

    def test_locks_and_the_records_of_sessions_stay_unless_they_are_included(self):
        common = {"": b"", "/delays": b"", "/kv": b"", "/sessions": b""}
        self.trees.put("/old", {**common, "/delays/old": b"", "/kv/leader": b"free"})
        self.trees.put("/old/kv", MANY)
        self.trees.put("/consul", {**common, "/delays/new": b"", "/kv/leader": HELD, "/kv/new": HELD, "/sessions/1": SESSION})
        expected = self.trees.read("/consul") | {"/kv" + path: Node() for path in MANY}
        self.assert_exits(1, ("mirror", "/old", "/consul"), "--include-held",
                          *(f"/consul/{path} is left alone" for path in ("delays", "kv/leader", "kv/new", "sessions")))
        self.assertEqual(self.trees.read("/consul"), expected)
        self.out("mirror", "--include-held", "/old", "/consul")
        self.assertEqual(self.trees.read("/consul"), self.trees.read("/old"))

    def test_an_ephemeral_node_keeps_its_data_until_its_session_ends(self):
        self.trees.put("", {"/s": b"", "/s/a": b"old", "/s/a/b": b"", "/t": b""})
        client = Trees(self.server)
        self.addCleanup(client.close)
        client.put("/t", {"/a": EPHEMERAL})
        self.assert_exits(1, ("mirror", "/s", "/t"), "/t/a is left out: an ephemeral node")
        self.assertEqual(self.trees.read("/t/a"), {"": EPHEMERAL})
        client.call("closeSession")
        self.out("mirror", "/s", "/t")
        self.assertEqual(self.trees.read("/t"), self.trees.read("/s"))

    def test_a_value_that_just_fits_a_lowered_limit_is_copied_and_a_larger_one_leaves_no_node(self):
        server = self.start_server("small", **{"jute.maxbuffer": 4096})
        trees = Trees(server)
        self.addCleanup(trees.close)
        self.trees.put("", {"/a": Node(b"x" * 4074, [(1, "world", "anyone")]), "/b": b"x" * 5000})
        self.out("cp", "-a", "/a", f"zk://127.0.0.1:{server.port}/a")
        self.assertEqual(trees.read("/a"), self.trees.read("/a"))
        self.assert_exits(3, ("cp", "/b", f"zk://127.0.0.1:{server.port}/b"), "jute.maxbuffer")
        self.assertEqual(trees.read("/b"), {})

    def test_mirror_never_deletes_the_servers_nodes(self):
        self.trees.put("", {"/a": b"", "/a/zookeeper": b"", "/zookeeper/quota/a": b""})
        (self.directory / "empty").mkdir()
        (self.directory / "empty/.null").touch()
        self.assert_exits(1, ("-s", self.address + "/a", "mirror", "dir:empty", "/"), "/zookeeper is not deleted")
        self.out("mirror", "dir:empty", "/")
        self.assert_exits(1, ("mirror", "dir:empty", "/zookeeper/quota"), "belongs to the servers")
        self.assert_exits(1, ("-s", self.address + "/zookeeper/quota", "mirror", "dir:empty", "/"), "belongs to the servers")
        self.assertEqual((self.trees.read("/a"), self.trees.read("/zookeeper/quota/a")), ({}, {"": Node()}))

    def test_mirror_never_deletes_what_its_source_omits(self):
        self.trees.put("", {"/s": b"", "/s/a": EPHEMERAL, "/t": b"", "/t/a": b"", "/t/a/b": Node(b"", PRIVATE)})
        self.out(*OWNER, "cp", "-r", "-a", "/t", "dir:saved")
        (self.directory / "links").mkdir()
        (self.directory / "links" / "a").symlink_to("../saved")
        for source, code in (("dir:links", 1), ("/s", 0)):
            self.assert_exits(1, (*OWNER, "mirror", source, "/t"), "/t/a is not deleted")
            self.assert_exits(code, ("mirror", "-a", source, "dir:saved"), "saved/a is not deleted")
        self.assertIn("/a/b", self.trees.read("/t"))
        self.out(*OWNER, "diff", "-a", "dir:saved", "/t")

    def test_a_protected_parent_gets_its_acl_after_the_last_batch_and_after_a_failure(self):
        acl = [(1, "world", "anyone")]
        self.trees.put("/s", {"": Node(b"", acl), **MANY})
        self.trees.put("/existing", {"": b"", "/unwanted": b""})
        for target in ("/new", "/existing"):
            self.out(*OWNER, "mirror", "-a", "/s", target)
            self.assertEqual(self.trees.read(target), self.trees.read("/s"))
        nodes = json.loads(self.out("cp", "-r", "-a", "/s", "json:-"))
        nodes[0]["acl"] = [{"scheme": "digest", "id": PRIVATE[0][2], "perms": "cdrwa"}]
        nodes[-1]["acl"][0]["scheme"] = "unknown"
        self.assertEqual(self.run_shell("cp", "-r", "-a", "json:-", "/failed", text=json.dumps(nodes))[0], 1)
        self.assertEqual(self.trees.read("/failed")[""].acl, PRIVATE)

    def test_mirror_keeps_the_node_of_a_dot_file(self):
        self.trees.put("/t", {"": b"", "/.env": b"x"})
        (self.directory / "conf").mkdir()
        (self.directory / "conf" / ".env").touch()
        self.assert_exits(1, ("mirror", "dir:conf", "/t"), "/t/.env is not deleted")
        self.out("deleteall", "/t/.env")
        self.out("mirror", "dir:conf", "/t")

    def test_mirror_deletes_nothing_if_it_may_not_create(self):
        self.trees.put("", {"/s": b"", "/s/new": b"", "/t": Node(b"", [(11, "world", "anyone")]), "/t/old": b""})
        self.assert_exits(4, ("mirror", "/s", "/t"), "/t/new", "/t/old is not deleted")
        self.assertIn("/old", self.trees.read("/t"))

    def test_a_secret_is_written_only_after_its_acl(self):
        self.trees.put("", {"/s": Node(b"secret", [(17, *PRIVATE[0][1:])]), "/fixed": Node(b"", [(15, "world", "anyone")]),
                            "/open": b""})
        self.assert_exits(4, (*OWNER, "mirror", "-a", "/s", "/fixed"))
        self.assertEqual(self.trees.read("/fixed")[""].data, b"")
        self.out(*OWNER, "mirror", "-a", "/s", "/open")
        self.assertEqual(self.trees.read("/open"), self.trees.read("/s"))

    def test_a_restore_does_not_write_a_secret_whose_acl_it_may_not_set(self):
        for path, perms in (("/writable", 31), ("/read-only", 17)):
            self.trees.put(path, {"": Node(b"secret", [(perms, "ip", "127.0.0.1")])})
            point = hex(self.trees.last_zxid)
            self.out("-c", f"setAcl {path} world:anyone:cdrw\nset {path} public")
            self.assert_exits(4, ("restore", "--yes", "--at", point, path))
            self.assertEqual(self.trees.read(path)[""].data, b"public")

    def test_a_restore_that_stops_after_a_secret_has_protected_it_and_is_finished_by_the_next(self):
        server = self.start_server("quotas", enforceQuota="true")
        trees, there = Trees(server), ("-s", f"127.0.0.1:{server.port}")
        self.addCleanup(trees.close)
        secret = Node(b"secret", [(17, "ip", "127.0.0.1")])
        trees.put("/s", {"": b"", "/key": secret, "/large": Node(b"x" * 100, [(31, "ip", "127.0.0.0/8")])})
        restore = (*there, "restore", "--yes", "--add-readers", "--at", hex(trees.last_zxid), "/s")
        self.out(*there, "-c", "setAcl /s/key world:anyone:cdrwa\nset /s/key public\nset /s/large x\nsetAcl /s/large ip:127.0.0.1:cdrwa\n"
                               "setquota -B 10 /s/large")
        self.assert_exits(1, restore, "readable by others in /s/large,")
        self.assertEqual({scheme for _, scheme, _ in trees.read("/s/key")[""].acl}, {"ip"})
        self.out(*there, "delquota", "/s/large")
        code, _, err = self.run_shell(*restore)
        self.assertEqual((code, "Warning" in err, trees.read("/s/key")), (0, False, {"": secret}), err)

    def test_an_acl_is_not_widened_over_a_secret_that_may_not_be_replaced(self):
        public = Node(b"public", [(17, "world", "anyone")])
        self.trees.put("", {"/s": public, "/t": public})
        point = hex(self.trees.last_zxid)
        for words in (("restore", "--yes", "--add-readers", "--at", point, "/t"), ("mirror", "-a", "/s", "/t")):
            self.out("-c", "setAcl /t ip:127.0.0.1:rwa\nset /t secret\nsetAcl /t ip:127.0.0.1:ra")
            self.assert_exits(4, words)
            self.assertEqual(self.trees.read("/t"), {"": Node(b"secret", [(17, "ip", "127.0.0.1")])})
            self.out("setAcl", "/t", "ip:127.0.0.1:rwa")
            self.out(*words)
            self.assertEqual(self.trees.read("/t"), {"": public})

    def test_mirror_replaces_a_temporary_or_forbidding_acl_above_many_nodes(self):
        self.trees.put("/s", {"": Node(b"", PRIVATE), **MANY})
        self.out(*OWNER, "cp", "-r", "-a", "/s", "json:f")
        for target, acl in (("/interrupted", [*PRIVATE, (31, "ip", "127.0.0.1")]), ("/forbidding", [(17, "world", "anyone")])):
            self.trees.put(target, {"": Node(b"", acl)})
            self.out("mirror", "-a", "json:f", target)
            self.assertEqual(self.trees.read(target), self.trees.read("/s"))

    def test_a_killed_copy_is_finished_with_the_same_password_although_only_its_temporary_acl_admits_that(self):
        foreign = [(31, "digest", "bob:" + "A" * 27 + "=")]
        source = self.load({"": foreign, "/a": None, "/a/b": None, "/c": None})
        creations = itertools.count(1)

        def admits(opcode):
            if opcode in CREATES and next(creations) == 3:
                shell.kill()
                return False
            return True

        with LockStep(("127.0.0.1", self.server.port), admits) as proxy:
            shell = subprocess.Popen([cases.options.shell, "-s", proxy.address, *OWNER], stdin=subprocess.PIPE, text=True, cwd=self.directory,
                                     env=self.environment)
            shell.communicate(f"mirror -a {source} /t\n", timeout=PATIENCE_S)
        self.assertEqual({path: [name.split("-")[0] for _, _, name in node.acl[1:]] for path, node in self.trees.read("/t").items()},
                         {"": ["paddock"], "/a": ["paddock"]})
        self.assert_exits(4, ("--digest", "app:other", "mirror", "-a", source, "/t"))
        self.out(*OWNER, "mirror", source, "/t")
        self.assertEqual(self.trees.read("/t"), dict.fromkeys(("", "/a", "/a/b", "/c"), Node(b"", foreign)))

    def test_a_copy_needs_no_permission_on_existing_ancestors(self):
        self.trees.put("/apps", {"": Node(b"", PRIVATE), "/web": b"", "/web/a": b"x"})
        self.out("cp", "/apps/web/a", "/apps/web/old/a")
        self.assertEqual(self.trees.read("/apps/web/old/a"), {"": Node(b"x")})

    def load(self, tree):
        """Writes a JSON tree from relative paths and their ACLs, or None for no ACL. Returns its name for the shell."""
        def entries(acl):
            return [{"scheme": scheme, "id": name, "perms": "".join(letter for bit, letter in enumerate("rwcda") if perms >> bit & 1)}
                    for perms, scheme, name in acl]
        nodes = [{"path": path, "data": "", **({"acl": entries(acl)} if acl else {})} for path, acl in tree.items()]
        (self.directory / "load.json").write_text(json.dumps(nodes))
        return "json:load.json"

    def test_a_new_node_without_an_acl_gets_the_final_acl_of_its_parent_in_every_batch(self):
        fixed = [(1, *PRIVATE[0][1:])]
        source = self.load({"": None, "/fixed": fixed, **{"/fixed" + path: None for path in MANY}, "/fixed/z": None, "/fixed/z/z": None,
                            "/open": OPEN_ACL, "/open/a": None, "/private": None, "/private/a": None})
        self.trees.put("", {"/app": Node(b"", READABLE), "/old": Node(b"", READABLE), "/old/private": Node(b"", PRIVATE)})
        for words, root, private in ((("cp", "-r"), "/app/missing/new", READABLE), (("mirror",), "/old", PRIVATE)):
            self.assert_exits(0, (*OWNER, *words, "-a", source, root), "the source has no ACL for")
            expected = {"": READABLE, "fixed": fixed, "open": OPEN_ACL, "private": private}
            for path, node in self.trees.read(root).items():
                self.assertEqual(node.acl, expected[(path + "/").split("/")[1]], path)
        self.assertEqual(self.trees.read("/app")["/missing"].acl, READABLE)

    def test_missing_ancestors_get_the_roots_acl_unless_it_forbids_creating(self):
        shared, in_subnet = [(5, "world", "anyone")], [(31, "ip", "127.0.0.0/8")]
        self.trees.put("", {"/shared": Node(b"", shared), "/locks": Node(b"", [(31, "digest", "admin:hash"), *shared])})
        for number, (parent, acl, expected) in enumerate((("/shared", PRIVATE, PRIVATE), ("/locks", PRIVATE, PRIVATE), ("/locks", in_subnet, in_subnet),
                                                          ("/shared", [(1, *PRIVATE[0][1:])], shared))):
            code, _, err = self.run_shell(*OWNER, "cp", "-r", "-a", self.load({"": acl}), f"{parent}/{number}/a/copy")
            self.assertEqual((code, "the parent's ACL was used" in err), (0, expected != acl), err)
            self.assertEqual([node.acl for node in self.trees.read(f"{parent}/{number}").values()], [expected, expected, acl])

    def test_a_copy_to_an_existing_root_writes_nothing_without_overwrite(self):
        self.trees.put("", {"/s": b"", "/s/a": b"", "/t": b"", "/hidden": Node(b"", [(4, "world", "anyone")])})
        for root in ("/t", "/hidden"):
            self.assert_exits(1, ("cp", "-r", "/s", root), "Node already exists: " + root)
            self.assertEqual(list(self.trees.read(root)), [""])
        self.out("cp", "-r", self.load({"/b": None}), "/t")
        self.out("-s", self.address + "/t", "cp", "-r", self.load({"": None, "/c": None}), "/")
        self.out("cp", "-r", "--overwrite", "/s", "/t")
        self.assertEqual(set(self.trees.read("/t")), {"", "/a", "/b", "/c"})

    def test_a_new_node_without_an_acl_is_skipped_if_that_of_its_parent_is_masked_or_hidden(self):
        source = self.load({"": None, "/a": None})
        for parent, perms in (("/masked", 5), ("/hidden", 4)):
            acl = [*PRIVATE, (perms, "world", "anyone")]
            self.trees.put(parent, {"": Node(b"", acl)})
            for root in ("/new", "/missing/new"):
                self.assert_exits(4, ("cp", "-r", "-a", source, parent + root), "ADMIN on the parent")
            self.assertEqual(list(self.trees.read(parent)), [""])
            self.out(*OWNER, "cp", "-r", "-a", source, parent + "/new")
            self.assertEqual(self.trees.read(parent + "/new"), {"": Node(b"", acl), "/a": Node(b"", acl)})

    def test_a_new_node_is_not_opened_because_the_acl_of_its_parent_was_skipped(self):
        self.trees.put("/t", {"": b""})
        self.assert_exits(4, ("mirror", "-a", self.load({"": [MASKED], "/a": None}), "/t"), "/t/a")
        self.assertEqual(self.trees.read("/t"), {"": Node()})

    def test_a_copy_adds_readers_only_on_request(self):
        secret = Node(b"x", PRIVATE)
        self.trees.put("/secret", {"": secret})
        for place in ("json:f", "dir:d"):
            self.out(*OWNER, "cp", "/secret", place)
        for source in ("/secret", "json:f", "dir:d"):
            for present, flags in (({}, ()), ({"": Node(b"", PRIVATE)}, ()), ({"": b""}, ("-a",))):
                self.trees.replace("/t", present)
                self.assertEqual(self.run_shell(*OWNER, "mirror", *flags, source, "/t")[::2], (0, ""))
                self.assertEqual(self.trees.read("/t"), {"": secret})
            self.trees.replace("/t", {"": b""})
            self.assert_exits(1, (*OWNER, "mirror", source, "/t"), "/t is left out: more clients", "--add-readers")
            self.assertEqual(self.trees.read("/t"), {"": Node()})
            for present, flag in (({"": b""}, "--add-readers"), ({}, "--no-acls")):
                self.trees.replace("/t", present)
                self.assert_exits(0, (*OWNER, "mirror", flag, source, "/t"), "readable by others in /t")
                self.assertEqual(self.trees.read("/t"), {"": Node(b"x")})
        self.out(*OWNER, "mirror", "/t", "/secret")
        self.assertEqual(self.trees.read("/secret"), {"": secret})
        self.assert_exits(0, (*OWNER, "mirror", "-a", "/t", "/secret"), "readable by others in /secret")
        self.assert_exits(2, ("cp", "-a", "--no-acls", "/t", "/u"))

    def test_an_export_keeps_open_nodes_open_below_protected_ones(self):
        tree = {"": Node(), "/a": Node(), "/b": Node(b"", PRIVATE), "/b/c": Node(), "/b/c/d": Node(), "/e": Node()}
        self.trees.put("/top", {"": Node(b"", READABLE)})
        for place in ("json:f", "dir:d"):
            self.trees.replace("/top/app", tree)
            self.out(*OWNER, "cp", "-r", "/top/app", place)
            self.trees.replace("/top/app", {})
            self.assertEqual(self.run_shell(*OWNER, "cp", "-r", place, "/top/app")[::2], (0, ""))
            self.assertEqual(self.trees.read("/top/app"), tree)
        self.assertEqual([path for path, node in read_json(self.directory / "f").items() if node.acl], ["", "/b", "/b/c"])

    def test_a_masked_node_is_copied_only_if_everybody_may_read_it(self):
        self.trees.put("/s", {"": b"", "/public": Node(b"x", READABLE), "/secret": Node(b"y", [(15, *PRIVATE[0][1:]), (31, "digest", "bob:hash")]),
                              "/shown": Node(b"z", [(31, "digest", "bob:hash"), (1, "world", "anyone")])})
        self.assert_exits(1, (*OWNER, "cp", "-r", "/s", "/t"), "/t/secret is left out", "--no-acls")
        self.assertEqual(self.trees.read("/t"), {"": Node(), "/public": Node(b"x", READABLE), "/shown": Node(b"z")})
        self.out(*OWNER, "mirror", "--no-acls", "/s", "/t")

    def test_an_acl_that_the_destination_rejects_names_the_way_out(self):
        source = self.load({"": [(31, "unknown", "x")]})
        self.assert_exits(1, ("cp", source, "/t"), "--no-acls")
        self.out("cp", "--no-acls", source, "/t")

    def test_a_copied_queue_keeps_its_order(self):
        self.trees.put("/s", {"": b"", "/queue": b""})
        self.trees.each("create", [create_body("/s/queue/n", flags=2)] * 30)
        self.trees.each("delete", [Writer().text(f"/s/queue/n{number:010}").int(-1).bytes() for number in range(28)])
        self.trees.put("/s", MANY | {"/z" + path[1:]: b"" for path in MANY})  # the queue is in neither the first batch nor the last
        self.out("setAcl", "/s/queue", "world:anyone:cr")
        for place in ("json:f", "dir:d"):
            self.out("cp", "-r", "/s", place)
        for number, source in enumerate(("/s", "json:f", "dir:d")):
            for _ in range(2):
                self.assertEqual(self.run_shell("mirror", source, f"/t{number}")[::2], (0, ""))
            self.assertEqual(self.trees.read(f"/t{number}/queue"), self.trees.read("/s/queue"))
            self.assertEqual(self.out("create", "-s", f"/t{number}/queue/n"), f"Created /t{number}/queue/n0000000030\n")
        self.assert_exits(0, ("cp", "-r", self.load({"": None, "/at-1700000000": None}), "/times"), "could not be raised to 1700000001")
        self.assertEqual(self.run_shell("cp", "-r", "/times", "/again")[::2], (0, ""))


class Warnings(TreeCase):
    def warning(self, *words):
        code, _, err = self.run_shell(*OWNER, *words)
        self.assertEqual(code, 0, err)
        return err

    def test_an_export_says_when_all_users_can_read_protected_data(self):
        self.trees.put("/secret", {"": Node(b"x", PRIVATE)})
        self.addCleanup(os.umask, os.umask(0o022))
        with tempfile.TemporaryDirectory(dir="/tmp") as shared:
            Path(shared).chmod(0o755)
            for kind in ("json", "dir"):
                self.assertIn("all users", self.warning("mirror", "--add-readers", "/secret", f"{kind}:{shared}/{kind}"))
                self.assertEqual(self.warning("mirror", "/secret", f"{kind}:{shared}/{kind}"), "")
            with Path(shared, "redirected").open("w") as output:
                done = subprocess.run([cases.options.shell, *OWNER, "cp", "/secret", "json:-"], stdout=output, stderr=subprocess.PIPE, text=True,
                                      env=self.environment, timeout=PATIENCE_S, check=True)
            self.assertIn("all users", done.stderr)

    def test_a_destination_that_looks_like_a_file_or_a_server_gets_its_spelling(self):
        self.trees.put("/a", {"": b"x"})
        for typed, meant in (("./s.json", "json:./s.json"), ("S.JSON", "json:S.JSON"), ("zk2:2181/app", "zk://zk2:2181/app"),
                             ("a:1,b:2/app", "zk://a:1,b:2/app"), ("./saved", "dir:./saved"), ("JSON:f", "json:f"),
                             ("zk:/zk2/app", "zk://zk2/app"), ("zk2.example.com/app", "zk://zk2.example.com/app")):
            self.assertIn(f"write {meant}\n", self.warning("cp", "/a", typed))
            self.assertEqual(self.trees.read("/" + typed.removeprefix("./")), {"": Node(b"x")})
        self.assertEqual(self.warning("-c", "cp a b\ncp a /c.json\ncp a v1.2\ncd a\ncp . ../d"), "")


def random_tree(rng, acls):
    tree = {"": Node(rng.choice((b"", b"root")))}
    for _ in range(rng.randrange(25)):
        parent = rng.choice([path for path, node in tree.items() if not node.is_ephemeral and path.count("/") < 3])
        data = rng.choice((None, b"", b"one", b"one", b"two", b"\xff\0", HELD))
        tree.setdefault(f"{parent}/{rng.choice(('a', 'a-b', '.c', '%', 'zookeeper'))}",
                        Node(data, rng.choice([OPEN_ACL] * 12 + acls), rng.random() < 0.1))
    return tree


def read_json(file):
    def node(one):
        text = one.get("data")
        data = base64.b64decode(one["base64"]) if "base64" in one else None if text is None else text.encode()
        return Node(data, [(sum(1 << "rwcda".index(letter) for letter in entry["perms"]), entry["scheme"], entry["id"])
                           for entry in one.get("acl", ())])
    return {one["path"]: node(one) for one in json.loads(file.read_text())}


def read_directory(top):
    acls, tree = read_json(top / ".acl"), {}
    for file in (top, *top.rglob("[!.]*")):
        path, data = unquote(str(file).removeprefix(str(top))), file / ".data" if file.is_dir() else file
        tree[path] = Node(data.read_bytes() if data.exists() else None, acls.get(path, Node()).acl)
    return tree


class RandomMirrors(TreeCase):
    """PADDOCK_SEEDS sets the number of seeds."""

    def place(self, kind, name, tree):
        """Stores `tree`. Returns its name for the shell, and a function that reads it."""
        trees = {"other": self.other, "backup": self.saved}.get(kind, self.trees)
        trees.put("/" + name, tree)
        if kind == "backup":
            self.out("-s", self.saved_address, "backup", name)
            return f"backup:{name}:/{name}", lambda: trees.read("/" + name)
        if kind in ("here", "other"):
            return self.other_address * (kind == "other") + "/" + name, lambda: trees.read("/" + name)
        self.out(*(OWNER if name.startswith("t") else ()), "cp", "-r", "-a", "/" + name, f"{kind}:{name}")
        return f"{kind}:{name}", lambda: (read_json if kind == "json" else read_directory)(self.directory / name)

    def check(self, seed, source_kind, target_kind):
        name = f"{seed}{source_kind}{target_kind}"
        rng = random.Random(name)
        with_acls = rng.random() < 0.5
        source, read_source = self.place(source_kind, "s" + name, random_tree(rng, [READABLE, [(19, "world", "anyone")]]))
        target, read_target = self.place(target_kind, "t" + name, random_tree(rng, [READABLE, PRIVATE] * (seed % 2)))
        wanted, before = read_source(), read_target()
        code, _, err = self.run_shell("mirror", *["-a"] * with_acls, source, target)
        after = read_target()
        skips = re.findall(rf"^(?:Insufficient permission : )?/?t{name}(\S*)", err, re.MULTILINE)
        is_server = target_kind in ("here", "other")
        self.assertIn(code, (1, 4) if skips and is_server else (0,), err)
        if not is_server:
            skips = [unquote(path) for path in skips]
            self.assertTrue(all(wanted[path].is_ephemeral for path in skips), err)

        def content(node):
            if node is None or node.is_ephemeral:
                return None
            return node.data, with_acls and [entry if is_server or entry not in PRIVATE else MASKED for entry in node.acl]

        for path in wanted.keys() | after.keys():
            if not any((path + "/").startswith(skip + "/") for skip in skips):
                self.assertEqual(content(after.get(path)), content(wanted.get(path)), f"{path}\n{err}")
        for path, node in before.items() if is_server else ():
            if node.is_ephemeral or node.data == HELD or wanted.get(path, Node()).is_ephemeral:
                self.assertEqual(after.get(path), node, f"{path}\n{err}")
        if is_server:
            self.assertEqual([path for path, node in after.items() if MASKED in node.acl], [])
            self.assertNotIn("", skips, "a skip of the root would excuse every difference")

    def test_every_difference_after_a_mirror_lies_at_or_below_a_reported_skip(self):
        server = self.start_server("other")
        self.other, self.other_address = Trees(server), f"zk://127.0.0.1:{server.port}"
        self.addCleanup(self.other.close)
        # Apache ZooKeeper 3.8 takes no backups, so they always come from Paddock.
        admin = {"admin.enableServer": "true", "admin.serverPort": free_port(), "admin.rateLimiterIntervalInMS": 0}
        server = Server(cases.options.shell.with_name("paddockd"), self.directory / "saved", free_port(), {"maxSessionTimeout": 60000, **admin})
        self.addCleanup(server.kill)
        server.start().wait_listening(("127.0.0.1", admin["admin.serverPort"]))
        self.saved, self.saved_address = Trees(server), f"127.0.0.1:{server.port}"
        self.addCleanup(self.saved.close)
        kinds = ("here", "other", "json", "dir")
        for case in itertools.product(range(int(os.environ.get("PADDOCK_SEEDS", "8"))), (*kinds, "backup"), kinds):
            with self.subTest(case):
                self.check(*case)


if __name__ == "__main__":
    main()
