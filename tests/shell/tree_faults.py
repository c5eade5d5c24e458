#!/usr/bin/env python3
"""No tree command reports a false success or reveals a secret, whatever hinders it.

tree_faults.py SERVER --shell build/bin/paddock. PADDOCK_SEEDS sets the number of seeds. Each seed runs every command with every fault.
"""
import itertools
import json
import os
import random
import re
import signal
import subprocess
import threading
from collections import Counter

from shell_case import PATIENCE_S, cases, free_port, main  # isort: skip
from harness.jute import Writer
from harness.wire import OPEN_ACL, create_body, set_body
from lock_step import HANDSHAKE, PING, WRITES, LockStep
from tree_case import OWNER, PRIVATE, READABLE, Node, TreeCase, pass_through_git

SUPER = ("--digest", "super:test")
OTHER_USER = ("--digest", "eve:password")
SEALED = [(17, *PRIVATE[0][1:])]  # not even its owner may write it or create children
COMMANDS = ("export", "part", "rollback", "load", "mirror", "undo", "undelete", "restore")
FAULTS = ("kill", "interrupt", "permission", "quota", "writer")


def is_at_or_below(path, top):
    return (path + "/").startswith(top + "/")


def random_node(rng, acls):
    """Only private nodes hold secrets, so that the value alone shows a leak."""
    acl = rng.choice(acls)
    values = (b"secret-1", b"secret-2" * 9) if acl in (PRIVATE, SEALED) else (None, b"", b"one", b"two" * 20)
    return Node(rng.choice(values), acl)


def grow(rng, tree, names, count, acls):
    for _ in range(count):
        parent = rng.choice([path for path in tree if path.count("/") < 3])
        tree.setdefault(f"{parent}/{rng.choice(names)}", random_node(rng, acls))
    return tree


def random_trees(rng):
    """Returns the wanted tree and a damaged one."""
    acls = [OPEN_ACL, OPEN_ACL, OPEN_ACL, PRIVATE, READABLE]
    wanted = grow(rng, {"": Node(b"root")}, "abc", 16, acls)
    lost = rng.sample(sorted(wanted)[1:], 2)
    present = {}
    for path, node in wanted.items():
        if not any(is_at_or_below(path, top) for top in lost):
            present[path] = random_node(rng, acls) if rng.random() < 0.4 else node
        elif rng.random() < 0.4:
            wanted[path] = random_node(rng, [SEALED])
    return wanted, grow(rng, present, "xy", 2, acls)


class Faults(TreeCase):
    maxDiff = None

    def start_server(self, name, **settings):
        port = free_port()
        admin = {"admin.enableServer": "true", "admin.serverPort": port, "admin.serverAddress": "127.0.0.1", "admin.rateLimiterIntervalInMS": 0}
        server = super().start_server(name, enforceQuota="true", forceSync="no", **admin, **settings)
        server.wait_listening(("127.0.0.1", port))
        return server

    def delete(self, paths):
        self.trees.each("delete", [Writer().text(path).int(-1).bytes() for path in sorted(paths, reverse=True)])

    def damage(self, root, wanted, present):
        """Keeps the nodes that both trees have. No secret is readable in between."""
        self.delete(root + path for path in wanted.keys() - present.keys())
        for path in sorted(wanted.keys() & present.keys()):
            if present[path] != wanted[path]:
                self.trees.each("setData", [set_body(root + path, b"")])
                self.trees.each("setACL", [Writer().text(root + path).acl(present[path].acl).int(-1).bytes()])
                self.trees.each("setData", [set_body(root + path, present[path].data)])
        self.trees.put(root, {path: node for path, node in present.items() if path not in wanted})

    def write_meanwhile(self, rng, root, wanted):
        """Makes one change as another client, if possible where the command has work left. Returns its relative path."""
        tree = {path: node for path, node in self.trees.read(root).items() if not node.is_ephemeral}
        path = rng.choice(sorted(path for path in tree if tree[path] != wanted.get(path)) or sorted(tree))
        action = rng.choice(("set", "create", "delete"))
        if action == "delete" and path and self.trees.call("delete", Writer().text(root + path).int(-1).bytes())[1] == 0:
            return path
        if action == "create" and self.trees.call("create", create_body(f"{root}{path}/a", b"theirs"))[1] == 0:
            return path + "/a"
        self.trees.each("setData", [set_body(root + path, b"theirs")])
        return path

    def hinder(self, rng, fault, words, root, tree, requests=None):
        """Runs the command, which reads or writes `root`. The fault comes within its first `requests` requests.

        Returns its exit code, its messages, and the paths that another client has written."""
        if fault == "quota":
            size = sum(len(node.data or b"") for node in tree.values())
            self.out(*SUPER, "setquota", *rng.choice((("-N", str(len(tree))), ("-N", str(len(tree) - 2)), ("-B", str(size // 2)))), root)
        login = OTHER_USER if fault == "permission" else OWNER
        is_export = words[-1] != root
        countdown, written, has_started = rng.randrange(requests or (3 * len(tree) if is_export else 8)), [], threading.Event()

        def admits(opcode):
            nonlocal countdown
            if opcode in WRITES or (is_export and opcode not in (HANDSHAKE, PING)):
                countdown -= 1
                has_started.wait()
                if countdown == -1 and fault == "writer":
                    written.append(self.write_meanwhile(rng, root, tree))
                elif countdown == -1 and fault in ("kill", "interrupt"):
                    shell.send_signal(signal.SIGKILL if fault == "kill" else signal.SIGINT)
            return fault != "kill" or countdown >= 0

        with LockStep(("127.0.0.1", self.server.port), admits) as proxy, subprocess.Popen(
                ["env", "--default-signal", cases.options.shell, "-s", proxy.address, *login, *words], cwd=self.directory, env=self.environment,
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as shell:
            has_started.set()
            try:
                err = shell.communicate(timeout=PATIENCE_S)[1]
            finally:
                shell.kill()
        if fault == "quota":
            self.out(*SUPER, "delquota", root)
        return shell.returncode, err, written

    def assert_equal_but_for(self, root, expected, said, written):
        named = re.findall(rf"^{root}(\S*) is (?:left|not deleted)", said, re.MULTILINE)
        trees = [{path: node for path, node in tree.items() if not node.is_ephemeral and path not in named and path not in written}
                 for tree in (self.trees.read(root), expected)]
        self.assertEqual(*trees, said)

    def assert_no_secret_was_readable(self, root):
        """The change history has every state that a node has had. The owner's hash is a secret too, unless the test has put it there."""
        for change in self.documents(*SUPER, "history", "-r", "-n", "100000", root):
            node = change.get("after") or {}
            acl = [(entry["scheme"], entry["id"], set(entry["perms"])) for entry in node.get("acl", ())]
            if (node.get("data") or "").startswith("secret"):
                self.assertEqual({scheme for scheme, _, perms in acl if "r" in perms}, {"digest"}, json.dumps(change))
                self.outcomes["secret"] += 1
            if ("world", "anyone") in [(scheme, name) for scheme, name, perms in acl if "a" in perms]:
                self.assertNotIn(PRIVATE[0][2], [name for _, name, _ in acl], json.dumps(change))

    def travel(self, rng, place):
        if place.startswith("dir:") and rng.random() < 0.7:
            pass_through_git(self.directory / place.removeprefix("dir:"))

    def check_part(self, rng, fault, root, place):
        """After an export of one subtree, the whole and that part load as one state of it, or not at all."""
        wanted, earlier = random_trees(rng)
        part = rng.choice([path for path in sorted(wanted) if path.count("/") == 1])
        self.trees.put(root, earlier)
        self.out(*OWNER, "mirror", "-a", root, place)
        self.trees.replace(root, wanted)
        rest = {path: node for path, node in earlier.items() if not is_at_or_below(path, part)}
        states = [self.trees.read(root + part)]
        code, err, _ = self.hinder(rng, fault, ("mirror", "-a", root + part, place + part), root, wanted, 3 * len(states[0]))
        states.append(self.trees.read(root + part))
        if code != 0:
            states.append({path.removeprefix(part): node for path, node in earlier.items() if path not in rest})
        self.travel(rng, place)
        wholes = [rest | {part + path: node for path, node in state.items()} for state in states]
        for source, copy, expected in ((place, root + "-whole", wholes), (place + part, root + "-part", states)):
            loaded, _, load_err = self.run_shell(*OWNER, "cp", "-r", "-a", source, copy)
            if code == 0 and "masked" not in err:
                self.assertEqual(loaded, 0, load_err)
            if loaded == 0:
                self.assertIn(self.trees.read(copy), expected, err)
            if self.trees.read(copy):
                self.assert_no_secret_was_readable(copy)
        return code

    def check_rollback(self, rng, fault, root, place):
        """A script makes a directory, exports into it, and mirrors it back even if the export has not written anything."""
        wanted, _ = random_trees(rng)
        self.trees.put(root, wanted)
        (self.directory / place.removeprefix("dir:")).mkdir()
        code, err, _ = self.hinder(rng, fault, ("mirror", "-a", root, place), root, wanted, 3)
        states = [wanted, self.trees.read(root)]
        loaded, _, load_err = self.run_shell(*SUPER, "mirror", "-a", place, root)
        self.assertIn(self.trees.read(root), states, err + load_err)
        self.assertTrue(code == 0 or loaded != 0, err)
        return code

    def check_export(self, rng, fault, root, place):
        """Whatever the export has left is loaded only if it is one whole state of the tree."""
        wanted, earlier = random_trees(rng)
        self.trees.put(root, earlier)
        self.out(*OWNER, "mirror", "-a", root, place)
        self.trees.replace(root, wanted)
        code, err, _ = self.hinder(rng, fault, ("mirror", "-a", root, place), root, wanted)
        self.travel(rng, place)
        loaded, _, load_err = self.run_shell(*OWNER, "cp", "-r", "-a", place, root + "-copy")
        if code == 0 and "masked" not in err:
            self.assertEqual(loaded, 0, load_err)
        if loaded == 0:
            self.assertIn(self.trees.read(root + "-copy"), [wanted, self.trees.read(root), *[earlier] * (code != 0)], err)
        self.assert_no_secret_was_readable(root + "-copy")
        return code

    def check_write(self, rng, command, fault, root, place):
        wanted, present = random_trees(rng)
        self.trees.put(root, wanted)
        for path in rng.sample(sorted(wanted), 3):  # these get sequence counters
            self.trees.put(root, {path + "/gone": b""})
            self.delete([root + path + "/gone"])
        point = hex(self.trees.last_zxid)
        if command == "load":
            self.out(*OWNER, "cp", "-r", "-a", root, place)
            self.travel(rng, place)
        elif command == "mirror":
            self.trees.put(root + "-source", wanted)
        elif command == "restore":
            self.out("backup", root[1:] + "-backups")
        self.damage(root, wanted, present)
        words = {"load": ("mirror", "-a", place), "mirror": ("mirror", "-a", root + "-source"), "undo": ("restore", "--yes", "--at", point),
                 "undelete": ("restore", "--yes", "--missing", "--at", point),
                 "restore": ("restore", "--yes", "--from", root[1:] + "-backups", "--subtree")}[command]
        if words[0] == "restore":  # the damage may have protected a node
            words = (words[0], "--add-readers", *words[1:])
        if words[0] == "restore" and rng.random() < 0.5:
            self.trees.put(root + rng.choice(sorted(present)), {"/lock": Node(is_ephemeral=True)})
        expected = wanted | present if command == "undelete" else wanted
        code, err, written = self.hinder(rng, fault, (*words, root), root, expected)
        if code == 0:
            self.assert_equal_but_for(root, expected, err, written)
        else:
            # A killed command is finished with the same login. Other faults can leave a sealed node without its children.
            again, _, said = self.run_shell(*(OWNER if fault == "kill" else SUPER), *words, root)
            self.assertEqual(again, 0, err + said)
            self.assert_equal_but_for(root, expected, said, written)
        self.assert_no_secret_was_readable(root)
        return code

    def test_after_exit_code_0_the_trees_are_equal_and_no_secret_was_ever_readable(self):
        self.outcomes = Counter()
        for seed, command, fault in itertools.product(range(int(os.environ.get("PADDOCK_SEEDS", "1"))), COMMANDS, FAULTS):
            name = f"{command}-{fault}-{seed}"
            rng = random.Random(name)
            place = ("dir:" if command in ("part", "rollback") else rng.choice(("dir:", "json:"))) + name
            check = {"export": self.check_export, "part": self.check_part, "rollback": self.check_rollback}.get(command)
            with self.subTest(name):
                code = check(rng, fault, "/" + name, place) if check else self.check_write(rng, command, fault, "/" + name, place)
                self.outcomes[fault if code else "success"] += 1
        self.assertEqual(self.outcomes.keys(), {*FAULTS, "success", "secret"}, "every fault must have stopped some command")


if __name__ == "__main__":
    main()
