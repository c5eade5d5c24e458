#!/usr/bin/env python3
"""An export or a load that exits with 0 has done what it promised: exports.py SERVER --shell build/bin/paddock."""
import fcntl
import itertools
import json
import os
import re
import resource
import signal
import socket
import stat
import struct
import subprocess
from pathlib import Path

from shell_case import PATIENCE_S, cases, main  # isort: skip
from harness import missing
from harness.jute import Writer
from harness.proxy import Proxy
from harness.wire import OPEN_ACL, OPS, create_body, set_body
from tree_case import OWNER, PRIVATE, READABLE, Node, TreeCase, Trees, pass_through_git
from tree_rules import read_json

MARK = ".paddock-incomplete"
SECRET = Node(b"secret", PRIVATE)
PRIVATE_JSON = [{"scheme": "digest", "id": PRIVATE[0][2], "perms": "cdrwa"}]


class BeforeRequest(Proxy):
    """Calls `hook` with the opcode of each request, before the server gets it."""

    def __init__(self, server, hook):
        self.hook = hook
        super().__init__(("127.0.0.1", server.port))

    def _pump(self, pair, source, sink, replies):
        if replies:
            super()._pump(pair, source, sink, replies)
            return
        try:
            if source.recv(4, socket.MSG_PEEK | socket.MSG_WAITALL) == b"srvr":
                super()._pump(pair, source, sink, replies)
                return
            with source.makefile("rb") as requests:
                while size := requests.read(4):
                    frame = requests.read(int.from_bytes(size, "big"))
                    if struct.unpack_from(">i", frame)[0] > 0:  # neither a handshake, a login nor a ping
                        self.hook(struct.unpack_from(">i", frame, 4)[0])
                    sink.sendall(size + frame)
        except OSError:
            pass
        self._close(pair)


class ExportCase(TreeCase):
    def setUp(self):
        super().setUp()
        self.directory.chmod(0o700)  # no warning about readable exports, wherever the test runs

    def owner(self, *words, code=0):
        """Returns the errors and warnings."""
        got, _, err = self.run_shell(*OWNER, *words)
        self.assertEqual(got, code, err)
        return err

    def start_shell(self, *words, **more):
        shell = subprocess.Popen([cases.options.shell, *OWNER, *words], cwd=self.directory, env=self.environment,
                                 **{"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **more})
        self.addCleanup(shell.communicate)
        self.addCleanup(shell.kill)
        return shell

    def fail_to_export(self, *words):
        """Runs the command on a disk that is full after 8 KiB."""
        def limit():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (8192, 8192))
        self.assertEqual(self.start_shell(*words, preexec_fn=limit).wait(PATIENCE_S), 1)

    def proxy(self, server, hook):
        proxy = BeforeRequest(server, hook)
        self.addCleanup(proxy.close)
        return proxy.address


class Interruptions(ExportCase):
    def setUp(self):
        super().setUp()
        self.tree = {"": SECRET, "/a": SECRET, "/a/b": SECRET, "/large": Node(b"x" * 50_000, PRIVATE), "/z": SECRET}
        self.trees.put("/app", self.tree)

    def test_no_command_reads_a_failed_export_until_it_is_repeated(self):
        self.fail_to_export("cp", "-r", "-a", "/app", "dir:all/saved")
        for words in (("mirror", "-a", "dir:all/saved", "/app"), ("cp", "-r", "dir:all/saved/", "/copy"),
                      ("mirror", "dir:all/saved/a", "/app/a"), ("mirror", "dir:all", "/app"),
                      ("diff", "dir:all/saved", "/app"), ("cp", "-r", "dir:all/saved", "json:f")):
            self.assertIn("saved is an incomplete export", self.owner(*words, code=1).replace("saved/ ", "saved "))
        self.assertEqual((self.trees.read("/app/z"), self.trees.read("/copy")), ({"": SECRET}, {}))
        for flags in (("-r",), ("--overwrite",)):
            self.assertIn("cp -r --overwrite", self.owner("cp", *flags, "/app", "dir:all/saved", code=1))
        self.owner("cp", "-r", "-a", "--overwrite", "/app", "dir:all/saved")
        self.owner("mirror", "-a", "dir:all/saved", "/copy")
        self.assertEqual(self.trees.read("/copy"), self.tree)

    def test_a_failed_export_loads_with_its_acls_once_its_mark_is_deleted(self):
        self.fail_to_export("cp", "-r", "-a", "/app", "dir:saved")
        refusal = self.owner("cp", "-r", "-a", "dir:saved", "/copy", code=1)
        (self.directory / refusal.partition("To load it anyway, delete ")[2].strip()).unlink()
        self.owner("cp", "-r", "-a", "dir:saved", "/copy")
        self.assertEqual({path: node.acl for path, node in self.trees.read("/copy").items()},
                         dict.fromkeys(("", "/a", "/a/b", "/large"), PRIVATE))

    def test_a_killed_mirror_leaves_its_mark_only_if_it_has_changed_something(self):
        self.trees.put("/app/a", {f"/n{i:04}": b"" for i in range(1000)})  # so the values take two batches
        self.owner("mirror", "/app", "dir:saved")
        for is_changed in (False, True):
            self.trees.each("setData", [set_body("/app/a", b"new")] * is_changed)
            reads, shells = itertools.count(), []

            def kill_at_the_second_batch(op, reads=reads, shells=shells):
                if op == OPS["getData"] and next(reads) == 1000:
                    shells[0].kill()
            shells.append(self.start_shell("-s", self.proxy(self.server, kill_at_the_second_batch), stdin=subprocess.PIPE))
            shells[0].communicate(b"mirror /app dir:saved\n", PATIENCE_S)
            self.assertEqual(shells[0].returncode, -signal.SIGKILL)
            self.assertEqual("incomplete" in self.owner("diff", "dir:saved", "/app", code=int(is_changed)), is_changed)
        self.owner("mirror", "/app", "dir:saved")
        self.owner("diff", "dir:saved", "/app")

    def test_a_mirror_completes_an_interrupted_export_of_a_subdirectory(self):
        self.fail_to_export("cp", "-r", "/app", "dir:all/app")
        (self.directory / "all/.null").touch()
        self.owner("mirror", "/", "dir:all")
        self.owner("diff", "dir:all/app", "/app")

    def test_a_linked_directory_is_not_taken_for_a_missing_one(self):
        (self.directory / "map/..data/nested").mkdir(parents=True)
        for name in ("nested/inner", "plain"):
            (self.directory / "map/..data" / name).write_text("x")
            (self.directory / "map" / name.split("/")[0]).symlink_to("..data/" + name.split("/")[0])
        for words in (("cp", "-r", "dir:map", "/new"), ("mirror", "dir:map", "/new"), ("diff", "dir:map", "/new"),
                      ("diff", "/new", "dir:map"), ("mirror", "dir:map", "json:f"), ("mirror", "dir:map", "dir:d")):
            self.assertIn("map/nested is left out", self.owner(*words, code=1))
        self.assertEqual(set(self.trees.read("/new")), {"", "/plain"})
        self.assertFalse((self.directory / "f").exists())
        self.assertIn("incomplete export", self.owner("mirror", "dir:d", "/new", code=1))
        self.owner("cp", "dir:map", "/single")
        subprocess.run(["cp", "-rL", "map", "followed"], cwd=self.directory, check=True)
        self.owner("mirror", "dir:followed", "/new")
        self.assertEqual(set(self.trees.read("/new")), {"", "/plain", "/nested", "/nested/inner"})
        self.trees.put("/new/other", {"": b""})
        self.assertEqual(self.run_shell("diff", "dir:map", "/new")[:2], (1, "++ /other\n"))

    def test_an_export_does_not_clear_the_mark_of_one_that_is_running(self):
        (self.directory / "saved").mkdir()
        with (self.directory / "saved" / MARK).open("w") as running:
            fcntl.flock(running, fcntl.LOCK_EX)
            self.assertIn("Another export is writing", self.owner("mirror", "/app", "dir:saved", code=1))
        self.owner("mirror", "/app", "dir:saved")
        self.assertFalse((self.directory / "saved" / MARK).exists())


class Acls(ExportCase):
    def test_a_file_that_was_added_to_an_export_gets_its_parents_acl(self):
        tree = {"": SECRET, "/public": Node(b"x")}
        self.trees.put("/app", tree)
        self.owner("cp", "-r", "-a", "/app", "dir:conf")
        self.assertEqual(self.owner("cp", "-r", "-a", "dir:conf", "/copy"), "")
        self.assertEqual(self.trees.read("/copy"), tree)
        (self.directory / "conf/token").write_text("secret")
        self.assertIn("no ACL for /app/token,", self.owner("mirror", "-a", "dir:conf", "/app"))
        self.assertEqual(self.trees.read("/app"), {**tree, "/token": SECRET})

    def test_an_export_without_acls_neither_opens_a_node_nor_passes_a_comparison(self):
        tree = {"": SECRET, "/db": SECRET}
        self.trees.put("/app", tree)
        for place in ("json:f", "dir:d"):
            self.owner("cp", "-r", "--no-acls", "/app", place)
            self.assertIn("records no ACL for /app, /app/db.", self.owner("mirror", "-a", place, "/app"))
            self.assertEqual(self.trees.read("/app"), tree)
            for sides in ((place, "/app"), ("/app", place)):
                self.assertIn("ACLs of /, /db were not compared", self.owner("diff", "-a", *sides, code=1))
            self.owner("diff", place, "/app")
            # A second export does not make the unknown ACLs open.
            self.assertIn("records no ACL", self.owner("mirror", "-a", place, "dir:second"))
            self.assertIn("not compared", self.owner("diff", "-a", "dir:second", "/app", code=1))
            self.owner("mirror", "-a", "/app", place)
            self.owner("diff", "-a", place, "/app")

    def test_masked_digests_do_not_pass_a_comparison(self):
        self.trees.put("", {"/a": Node(b"", READABLE), "/b": Node(b"", READABLE)})
        code, out, err = self.run_shell("diff", "-a", "/a", "/b")
        self.assertEqual((code, out), (1, ""))
        self.assertIn("they are masked", err)
        self.owner("diff", "-a", "/a", "/b")

    def test_an_acl_file_of_0_5_0_keeps_its_meaning_and_warns_below_a_protected_parent(self):
        (self.directory / "old/private").mkdir(parents=True)
        for name in ("public", "private/added"):
            (self.directory / "old" / name).touch()
        entries = [{"path": "/private", "acl": PRIVATE_JSON}]
        (self.directory / "old/.acl").write_text(json.dumps(entries))
        self.trees.put("/below", {"": SECRET})
        self.assertIn("that applies to /private/added.", self.owner("cp", "-r", "-a", "dir:old", "/below/a"))
        self.assertEqual({path: node.acl for path, node in self.trees.read("/below/a").items()},
                         {"": OPEN_ACL, "/public": OPEN_ACL, "/private": PRIVATE, "/private/added": OPEN_ACL})
        (self.directory / "old/.acl").write_text(json.dumps([*entries, {"path": "/private/added", "acl": PRIVATE_JSON}]))
        self.assertEqual(self.owner("mirror", "-a", "dir:old", "/below/a"), "")
        self.assertEqual(self.trees.read("/below/a/private/added")[""].acl, PRIVATE)

    def test_no_acls_adds_no_hash_to_an_export_that_has_acls(self):
        self.trees.put("/app", {"": SECRET})
        self.owner("mirror", "/app", "dir:saved")
        self.assertIn("Delete that file", self.owner("mirror", "--no-acls", "/app", "dir:saved", code=1))
        (self.directory / "saved/.acl").unlink()
        self.owner("mirror", "--no-acls", "/app", "dir:saved")
        self.assertFalse((self.directory / "saved/.acl").exists())

    def test_an_acl_file_of_a_newer_format_is_refused(self):
        (self.directory / "new").mkdir()
        (self.directory / "new/.acl").write_text('[{"path":"","data":"paddock-acl-format 3"}]')
        for flags in ((), ("-a",)):
            self.assertRegex(self.owner("cp", "-r", *flags, "dir:new", "/copy", code=1), "(?s)newer format.*--no-acls")
        self.owner("cp", "-r", "--no-acls", "dir:new", "/copy")

    def test_an_export_does_not_leave_outdated_an_acl_file_that_it_cannot_read(self):
        self.trees.put("/app", {"": SECRET})
        (self.directory / "saved").mkdir()
        (self.directory / "saved/.acl").write_text('[{"path":"","data":"paddock-acl-format 3"}]')
        self.assertIn("mirror -a", self.owner("mirror", "/app", "dir:saved", code=1))
        self.assertEqual(os.listdir(self.directory / "saved"), [".acl"])
        self.owner("mirror", "-a", "/app", "dir:saved")
        self.owner("diff", "-a", "/app", "dir:saved")

    def test_a_mirror_without_acls_leaves_no_outdated_entry(self):
        self.trees.put("/app", {"": Node(b"", READABLE), "/db": b"public", "/gone": b""})
        self.owner("mirror", "-a", "/app", "dir:saved")
        (self.directory / "saved/.acl").chmod(0o600)
        tree = {"": Node(b"", READABLE), "/db": SECRET, "/new": SECRET}
        self.trees.replace("/app", tree)
        self.owner("mirror", "/app", "dir:saved")
        self.assertEqual(set(read_json(self.directory / "saved/.acl")), set(tree))
        self.assertEqual(stat.S_IMODE((self.directory / "saved/.acl").stat().st_mode), 0o600)
        self.out("cp", "--overwrite", "/app", "dir:saved")  # sees only a masked digest
        self.owner("mirror", "-a", "dir:saved", "/copy")
        self.assertEqual(self.trees.read("/copy"), tree)


class Parts(ExportCase):
    def setUp(self):
        super().setUp()
        self.tree = {"": Node(None), "/%a": Node(), "/%a/token": Node(b"public"), "/db": SECRET, "/db/password": SECRET}
        self.trees.put("/app", self.tree)
        self.owner("mirror", "-a", "/app", "dir:saved")

    def assert_loads(self, place, root):
        self.trees.replace("/copy", {})
        self.assertEqual(self.owner("cp", "-r", "-a", place, "/copy"), "")
        self.assertEqual(self.trees.read("/copy"), self.trees.read(root))

    def test_a_part_is_loaded_with_the_acls_of_its_export(self):
        (self.directory / "link").symlink_to("saved/db")
        for place in ("dir:saved/db", "dir:saved/db/", "dir:saved/%25a/../db/.", "dir:link"):
            self.assert_loads(place, "/app/db")

    def test_an_export_of_a_part_updates_the_acls_of_the_whole(self):
        for acl, flags, part in ((PRIVATE, ("-a",), "/%a"), (READABLE, (), "/%a"), (PRIVATE, ("-a",), "/%a/token")):
            self.trees.replace("/app/%a/token", {"": Node(b"x", acl)})
            self.owner("mirror", *flags, "/app" + part, "dir:saved" + part.replace("%", "%25"))
            self.assert_loads("dir:saved", "/app")

    def test_an_export_of_a_part_keeps_what_that_of_another_part_has_saved_meanwhile(self):
        self.trees.put("/app/db", {f"/n{i:04}": b"" for i in range(1000)})  # so the values take two batches
        self.trees.replace("/app/%a/token", {"": SECRET})
        reads = itertools.count()

        def export_another_part(op):
            if op == OPS["getData"] and next(reads) == 1000:
                self.owner("mirror", "-a", "/app/%a", "dir:saved/%25a")
        self.owner("-s", self.proxy(self.server, export_another_part), "mirror", "-a", "/app/db", "dir:saved/db")
        self.assert_loads("dir:saved", "/app")

    def test_a_second_acl_file_is_refused_until_it_is_deleted_or_replaced(self):
        second = self.directory / "saved/db/.acl"
        for repair in (second.unlink, *(lambda part=part: self.owner("mirror", "-a", "/app" + part, "dir:saved" + part) for part in ("", "/db"))):
            second.write_text(json.dumps([{"path": "", "acl": PRIVATE_JSON}]))
            for words in (("cp", "-r", "-a", "dir:saved", "/new"), ("cp", "-r", "-a", "dir:saved/db", "/new"), ("mirror", "/app", "dir:saved")):
                self.assertIn("db/.acl is inside the export", self.owner(*words, code=1))
            self.assertEqual(self.trees.read("/new"), {})
            repair()
            self.assert_loads("dir:saved", "/app")

    def test_a_directory_of_several_exports_is_loaded_with_the_acls_of_each(self):
        self.owner("mirror", "/app/db", "dir:all/%25db")
        self.owner("mirror", "/app/%a", "dir:all/open")
        self.owner("cp", "-r", "dir:all/", "/copy")
        self.assertEqual([self.trees.read("/copy" + path) for path in ("/%db", "/open")], [self.trees.read("/app" + path) for path in ("/db", "/%a")])

    def test_a_part_does_not_replace_an_acl_file_that_it_cannot_read(self):
        (self.directory / "saved/.acl").write_text("damaged")
        self.owner("cp", "-r", "-a", "dir:saved/db", "/new", code=1)
        self.assertIn("/saved with mirror -a", self.owner("mirror", "-a", "/app/db", "dir:saved/db", code=1))
        self.owner("mirror", "-a", "/app", "dir:saved")
        self.assert_loads("dir:saved/db", "/app/db")

    def test_an_acl_file_of_another_program_or_in_a_shared_directory_makes_no_export(self):
        for name, mode, text in (("other", 0o700, "allow all"), ("shared", 0o1777, "[]")):
            (self.directory / name).mkdir()
            (self.directory / name).chmod(mode)
            (self.directory / name / ".acl").write_text(text)
            self.owner("mirror", "-a", "/app", f"dir:{name}/saved")
            self.assert_loads(f"dir:{name}/saved", "/app")
            self.assertEqual((self.directory / name / ".acl").read_text(), text)


class Directories(ExportCase):
    def setUp(self):
        super().setUp()
        self.tree = {"": Node(None), "/.null": Node(None), "/a": Node(b"a"), "/a/flag": Node(None), "/b": Node(b"b")}
        self.trees.put("/app", self.tree)
        self.owner("mirror", "/app", "dir:saved")

    def test_a_tree_too_deep_for_files_is_refused_soon_and_fits_json(self):
        # Python removes the test's directory by recursion.
        self.addCleanup(subprocess.run, ["rm", "-rf", self.directory / "deep"], check=True)
        self.trees.put("/deep", {"/a" * level: Node(None) for level in range(2100)})
        before = os.times()
        self.assertIn("Export this tree to json:", self.owner("cp", "-r", "/deep", "dir:deep", code=1))
        after = os.times()
        self.assertLess(after.children_user + after.children_system - before.children_user - before.children_system, 20)
        self.owner("cp", "-r", "/deep", "json:deep.json")
        self.owner("diff", "/deep", "json:deep.json")

    def test_a_mirror_deletes_nothing_for_an_empty_directory_until_it_is_marked(self):
        (self.directory / "empty/.git").mkdir(parents=True)
        self.owner("mirror", "/app", "json:f")
        self.owner("mirror", "dir:empty", "/new")
        self.owner("mirror", "--keep", "dir:empty", "/app")
        places = ("/app", "dir:saved", "json:f")
        for place in places:
            refusal = self.owner("mirror", "dir:empty", place, code=1)
            self.owner("diff", place, "/app")
        self.assertEqual(self.trees.read("/app"), self.tree)
        (self.directory / refusal.partition("create the file ")[2].strip()).touch()
        for place in places:
            self.owner("mirror", "dir:empty", place)
            self.owner("diff", place, "/new")

    def test_a_mirror_changes_nothing_in_a_directory_with_files_that_no_export_wrote(self):
        for number, first in enumerate(((), ("mirror", "--keep"), ("cp", "-r", "--overwrite"))):
            project = self.directory / str(number)
            (project / "src").mkdir(parents=True)
            (project / "src/main.py").touch()
            if first:
                self.owner(*first, "/app", f"dir:{number}")
            files = sorted(project.rglob("*"))
            refusal = self.owner("mirror", "/app", f"dir:{number}", code=1)
            self.assertEqual(sorted(project.rglob("*")), files)
            action, file = re.search(r"such files, (create|delete).* (\S+)$", refusal).groups()
            (Path.touch if action == "create" else Path.unlink)(self.directory / file)
            self.owner("mirror", "/app", f"dir:{number}")
            self.owner("diff", "/app", f"dir:{number}")

    def test_the_files_of_protected_nodes_are_private_also_in_an_earlier_export(self):
        self.addCleanup(os.umask, os.umask(0o022))
        for place in ("dir:earlier", "json:earlier.json"):
            self.owner("mirror", "/app", place)
        self.assertEqual(stat.S_IMODE((self.directory / "earlier.json").stat().st_mode), 0o644)
        self.assertFalse((self.directory / "earlier/.acl").exists())
        self.owner("setAcl", "/app/a", "auth::cdrwa")
        for place in ("dir:earlier", "json:earlier.json", "dir:new", "json:new.json"):
            self.owner("mirror", "/app", place)
        self.owner("mirror", "/app/a", "dir:part")
        modes = {"earlier": 0o755, "earlier/.acl": 0o600, "earlier/a/.data": 0o600, "earlier/b": 0o644, "earlier.json": 0o600, "new.json": 0o600,
                 "new": 0o755, "new/.acl": 0o600, "new/a": 0o700, "new/a/.data": 0o600, "new/b": 0o644, "part": 0o700}
        self.assertEqual({name: stat.S_IMODE((self.directory / name).stat().st_mode) for name in modes}, modes)

    def test_an_export_survives_git_also_if_an_earlier_release_has_begun_it(self):
        for mark in list(self.directory.glob("saved/*/**/.null")):
            mark.unlink()
        for tree in (self.tree, {"": Node(b"x"), "/a": Node(None)}, {"": Node(None)}):
            self.trees.replace("/app", tree)
            self.owner("mirror", "/app", "dir:saved")
            pass_through_git(self.directory / "saved")
            self.owner("mirror", "dir:saved", "/copy")
            self.assertEqual(self.trees.read("/copy"), tree)

    def test_an_export_leaves_older_generations_alone_and_keeps_the_modes(self):
        (self.directory / "saved/..data").mkdir()
        (self.directory / "saved/b").rename(self.directory / "saved/..data/b")
        (self.directory / "saved/b").symlink_to("..data/b")
        (self.directory / "saved/a/.data").chmod(0o640)
        subprocess.run(["cp", "-al", "saved", "older"], cwd=self.directory, check=True)
        changed = {"": Node(b"x"), "/a": Node(b"y"), "/b": Node(b"z")}
        self.trees.replace("/app", changed)
        self.owner("mirror", "/app", "dir:saved")
        for name, tree in (("older", self.tree), ("saved", changed)):
            self.owner("mirror", "dir:" + name, "/copy")
            self.assertEqual(self.trees.read("/copy"), tree)
        self.assertEqual(stat.S_IMODE((self.directory / "saved/a/.data").stat().st_mode), 0o640)
        self.assertTrue((self.directory / "saved/b").is_symlink())

    def test_an_export_fails_if_two_nodes_would_get_one_file(self):
        self.trees.put("/app", {"/c": b"c", "/d": b"d"})
        for target in ("d", "b", "a/.data"):
            (self.directory / "saved/c").unlink(missing_ok=True)
            (self.directory / "saved/c").symlink_to(target)
            self.assertIn("Delete that link", self.owner("mirror", "/app", "dir:saved", code=1))
        (self.directory / "saved/c").unlink()
        os.link(self.directory / "saved/b", self.directory / "saved/c")
        self.owner("mirror", "/app", "dir:saved")
        self.owner("diff", "/app", "dir:saved")

    def test_no_link_lets_a_value_overwrite_another_file_of_the_export(self):
        self.trees.put("/app", {"/c": b"c", "/c/d": b"d"})
        layouts = ({"a/.data": "../b"}, {"b": ".acl"}, {"a/flag/.null": "../../b"}, {"b": "../outside/d", "c": "../outside"},
                   {"a/.data": "../../outside/.data", "c": "../outside"}, {"a": "../outside", "b": "../outside/.data"})
        (self.directory / "outside").mkdir()
        for number, links in enumerate(layouts):
            self.owner("mirror", "-a", "/app", f"dir:{number}")
            for name, target in links.items():
                (self.directory / f"{number}/{name}").rename(self.directory / f"old-{number}-{name[0]}")
                (self.directory / f"{number}/{name}").symlink_to(target)
            with self.subTest(links):
                self.assertIn("Delete that link", self.owner("mirror", "/app", f"dir:{number}", code=1))
                for name in links:
                    (self.directory / f"{number}/{name}").unlink()
                self.owner("mirror", "/app", f"dir:{number}")
                self.owner("diff", "-a", "/app", f"dir:{number}")

    def test_a_linked_file_keeps_its_target_when_its_node_gets_a_child(self):
        (self.directory / "saved/b").rename(self.directory / "outside")
        (self.directory / "saved/b").symlink_to("../outside")
        self.trees.put("/app/b", {"/child": b""})
        for _ in range(2):
            self.owner("mirror", "/app", "dir:saved")
            self.owner("diff", "/app", "dir:saved")
        self.assertTrue((self.directory / "saved/b/.data").samefile(self.directory / "outside"))


class JsonFiles(ExportCase):
    TEXT = '[\n{"path":"","data":"new"}\n]\n'

    def setUp(self):
        super().setUp()
        self.trees.put("", {"/app": b"new", "/large": b"x" * 50_000})
        self.file = self.directory / "disk/f"
        self.file.parent.mkdir()
        self.file.write_text("old")

    def test_a_repeated_export_keeps_the_mode(self):
        for mode in (0o600, 0o664, 0o400):
            self.file.chmod(mode)
            (self.directory / "disk/f.part").write_text("left by a killed export")
            self.owner("cp", "/app", "json:disk/f")
            self.assertEqual((stat.S_IMODE(self.file.stat().st_mode), self.file.read_text()), (mode, self.TEXT))

    def test_an_export_replaces_the_target_of_links_in_one_step(self):
        (self.directory / "disk/inner").symlink_to("f")
        (self.directory / "outer").symlink_to("disk/inner")
        self.fail_to_export("cp", "/large", "json:outer")
        self.assertEqual(self.file.read_text(), "old")
        for _ in ("existing", "missing"):
            self.owner("cp", "/app", "json:outer")
            self.assertEqual(self.file.read_text(), self.TEXT)
            self.file.unlink()
        self.assertEqual(os.listdir(self.file.parent), ["inner"])
        self.assertTrue((self.directory / "outer").is_symlink())
        self.file.symlink_to("inner")
        self.assertIn("symbolic link", self.owner("cp", "/app", "json:outer", code=1))

    def traced_export(self, name, *options, code=0):
        """Returns the names of the successful calls that strace shows, each with its last path, and the errors."""
        missing.require("strace")
        trace = self.directory / "trace"
        done = subprocess.run(["strace", "-fy", "-o", trace, *options, cases.options.shell, *OWNER, "cp", "/app", f"json:{name}"],
                              cwd=self.directory, env=self.environment, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertEqual(self.file.read_text(), self.TEXT)
        return re.findall(r'(fsync|syncfs|rename)\w*\(.*[<"](.+)[>"].*= 0', trace.read_text()), done.stderr

    def test_an_export_syncs_its_file_and_then_the_directory_that_gets_the_name(self):
        file = self.file.resolve()
        (self.directory / "link").symlink_to(file)
        calls, _ = self.traced_export("link", "-e", "trace=fsync,/^rename")
        self.assertEqual(calls, [("fsync", f"{file}.part"), ("rename", str(file)), ("fsync", str(file.parent))])

    def test_an_export_fails_if_its_directory_cannot_be_synced(self):
        file = self.file.resolve()
        _, errors = self.traced_export(file, "-P", file.parent, "-e", "inject=fsync:error=EIO", code=1)
        self.assertIn(f"{file}: Input/output error", errors)
        self.traced_export(file, "-P", file.parent, "-e", "inject=fsync:error=EINVAL")

    def test_an_export_into_an_unreadable_directory_syncs_the_file_system(self):
        file = self.file.resolve()
        calls, _ = self.traced_export(file, "-P", file.parent, "-P", file, "-e", "inject=openat:error=EACCES")
        self.assertIn(("syncfs", str(file)), calls)

    def test_a_fifo_is_written_directly(self):
        os.mkfifo(fifo := self.directory / "fifo")
        with open(os.open(fifo, os.O_RDONLY | os.O_NONBLOCK)) as reader:
            self.owner("cp", "/app", "json:fifo")
            self.assertEqual((reader.read(), fifo.is_fifo()), (self.TEXT, True))

    def test_an_open_descriptor_gets_only_the_tree(self):
        (self.directory / "stdout").symlink_to("/proc/self/fd/1")
        self.assertEqual(self.out("cp", "/app", "json:stdout"), self.TEXT)
        with self.file.open("a") as output:
            self.assertEqual(self.start_shell("cp", "/app", "json:stdout", stdout=output).wait(PATIENCE_S), 0)
            shell = self.start_shell("cp", "/app", f"json:/proc/self/fd/{output.fileno()}", pass_fds=[output.fileno()])
            self.assertEqual(shell.wait(PATIENCE_S), 0)
        self.assertEqual(self.file.read_text(), "old" + 2 * self.TEXT)

    def test_an_export_does_not_publish_the_unfinished_file_of_a_later_one(self):
        self.trees.put("/app", {f"/n{i:04}": b"" for i in range(1000)})
        reads, part = itertools.count(), self.directory / "disk/f.part"

        def start_another_export(op):
            if op == OPS["getData"] and next(reads) == 1000:
                part.unlink()
                part.write_text("[")
        proxy = self.proxy(self.server, start_another_export)
        self.assertIn("another export", self.owner("-s", proxy, "cp", "-r", "/app", "json:disk/f", code=1))
        self.assertEqual((self.file.read_text(), part.read_text()), ("old", "["))
        self.owner("cp", "-r", "/app", "json:disk/f")


class LiveCase(ExportCase):
    TREE = dict.fromkeys(("", "/done", "/key", "/todo", "/todo/a", "/todo/a/part", "/todo/b"), b"old")

    @staticmethod
    def write(trees, states):
        """Moves a job, and protects a node before it stores a secret there. Appends each state to `states`."""
        move = [("delete", Writer().text("/jobs" + path).int(-1).bytes()) for path in ("/todo/a/part", "/todo/a")]
        move += [("create", create_body("/jobs/done/a", b"old")), ("setData", set_body("/jobs/todo/b", b"new"))]
        multi = b"".join(struct.pack(">i?i", OPS[op], False, -1) + body for op, body in move) + struct.pack(">i?i", -1, True, -1)
        for op, body in (("multi", multi), ("setACL", Writer().text("/jobs/key").acl(PRIVATE).int(-1).bytes()),
                         ("setData", set_body("/jobs/key", b"secret"))):
            trees.each(op, [body])
            states.append(trees.read("/jobs"))

    def exports(self, server, source):
        """Writes before the first request of an export, then before the second, and so on.

        Yields whether each export is a state that the tree has had, and its warnings."""
        trees = Trees(server)
        self.addCleanup(trees.close)
        for moment in itertools.count():
            trees.replace("/jobs", self.TREE)
            states, requests = [trees.read("/jobs")], itertools.count()

            def hook(op, moment=moment, states=states, requests=requests):
                if op != OPS["closeSession"] and next(requests) == moment:
                    self.write(trees, states)
            code, _, err = self.run_shell(*OWNER, *(word.format(self.proxy(server, hook)) if "{}" in word else word for word in source), "json:f")
            self.assertEqual(code, int("the source changed" in err), err)
            if len(states) == 1:
                self.assertNotIn("Warning", err)
                return
            exported = read_json(self.directory / "f")
            self.assertNotEqual(exported["/key"], Node(b"secret"), moment)
            yield exported in states, err


class LiveTrees(LiveCase):
    def test_an_export_is_the_tree_at_one_moment_or_says_that_the_source_changed(self):
        server = self.server if self.is_apache else self.start_server("forgetful", **{"paddock.history.hours": 0})
        results = list(self.exports(server, ("-s", "{}", "cp", "-r", "-a", "/jobs")))
        self.assertIn(False, [is_state for is_state, _ in results])
        for is_state, err in results:
            self.assertTrue(is_state or "the source changed while it was read" in err, err)

    def test_a_mirror_of_a_source_that_changed_deletes_nothing_unless_that_is_allowed(self):
        server = self.server if self.is_apache else self.start_server("forgetful", **{"paddock.history.hours": 0})
        trees = Trees(server)
        self.addCleanup(trees.close)
        trees.put("/jobs", self.TREE)
        self.trees.put("/copy", {"": b"", "/only": b""})
        self.owner("mirror", "/copy", "dir:saved")

        def write(op):
            if op == OPS["getData"]:
                trees.each("setData", [set_body("/jobs/key", b"new")])
        source = f"zk://{self.proxy(server, write)}/jobs"
        for place in ("/copy", "dir:saved"):
            self.assertIn("--allow-changes", self.owner("mirror", source, place, code=1))
            self.assertEqual(self.run_shell("diff", f"zk://127.0.0.1:{server.port}/jobs", place)[1], "++ /only\n")
            self.assertIn("the source changed", self.owner("mirror", "--allow-changes", source, place))
            self.owner("diff", f"zk://127.0.0.1:{server.port}/jobs", place)


class LiveTreesWithHistory(LiveCase):
    def test_an_export_is_the_tree_at_one_moment(self):
        for source in (("-s", "{}/jobs", "cp", "-r", "-a", "/"), ("cp", "-r", "-a", "zk://app@{}/jobs")):
            results = {(is_state, "Warning" in err) for is_state, err in self.exports(self.server, source)}
            self.assertEqual(results, {(True, False)}, source)

    def test_a_value_that_is_purged_during_an_export_gives_a_warning(self):
        self.trees.put("/jobs", self.TREE)
        reads = itertools.count()

        def purge(op):
            if op == OPS["getData"] and next(reads) == 0:
                self.out("-c", "set /jobs/key new\nhistory purge /jobs/key")
        self.assertIn("at /jobs/key.", self.owner("cp", "-r", f"zk://app@{self.proxy(self.server, purge)}/jobs", "json:f", code=1))
        self.assertEqual(read_json(self.directory / "f")["/key"].data, b"new")


if __name__ == "__main__":
    main()
