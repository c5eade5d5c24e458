#!/usr/bin/env python3
"""`paddock restore --at` against a simple model of the tree, after seeded random operations (docs/undo.md).

  undo_model.py SERVER --shell PADDOCK [--seeds N] [--directory DIR] [test names]
"""
import random
import re
import sys
from collections import namedtuple
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.http import ask
from harness.jute import Reader, Writer
from harness.servers import free_port
from harness.wire import Session, create_body, set_body
from undo import UndoCase, zxid_of

HOUR_MS = 3600_000
CONTAINER = -(1 << 63)
# The types of nodes as their owners are stored. A TTL is the low part of a negative number.
LASTING = (0, 0, 0, CONTAINER, -(1 << 56) + HOUR_MS, -(1 << 56) + 2 * HOUR_MS)
OPEN = ((31, "world", "anyone"),)
# Each of them lets the shell do everything.
PERMISSIVE = (OPEN, OPEN, ((31, "ip", "127.0.0.1"),), ((1, "world", "anyone"), (31, "ip", "127.0.0.0/8")))
# READ and ADMIN; READ and DELETE; READ alone; a digest that the shell sees masked; nothing.
RESTRICTIVE = (*PERMISSIVE, *PERMISSIVE, ((17, "world", "anyone"),), ((9, "world", "anyone"),), ((1, "world", "anyone"),),
               ((15, "world", "anyone"), (31, "digest", "ann:hash")), ((31, "digest", "ann:hash"),))

Node = namedtuple("Node", "data acl owner")


def is_at_or_below(path, top):
    return path == top or path.startswith(top + "/")


def is_ephemeral(node):
    return node.owner > 0


class Mutator:
    """Changes a subtree at random as the super user, and keeps the model of it: path -> Node."""

    def __init__(self, session, root, seed, acls):
        self.session, self.root, self.acls = session, root, acls
        self.chance = random.Random(seed)
        self.tree = {}
        self.create(root, Node(b"root", OPEN, 0))

    def call(self, op, body):
        err = self.session.call(op, body)[1]
        assert err == 0, f"{op}: {err}"

    def data(self):
        return self.chance.choice((None, b"", b"one", b"two", self.chance.randbytes(2000)))

    def create(self, path, node):
        if node.owner == CONTAINER:
            self.call("createContainer", create_body(path, node.data, node.acl, 4))
        elif node.owner < 0:
            self.call("createTTL", create_body(path, node.data, node.acl, 5) + Writer().long(node.owner + (1 << 56)).bytes())
        else:
            self.call("create", create_body(path, node.data, node.acl, int(is_ephemeral(node))))
        self.tree[path] = node

    def delete(self, top):
        for path in sorted((path for path in self.tree if is_at_or_below(path, top)), reverse=True):
            self.call("delete", Writer().text(path).int(-1).bytes())
            del self.tree[path]

    def run(self, steps):
        for _ in range(steps):
            path = self.chance.choice(sorted(self.tree))
            node, action = self.tree[path], self.chance.random()
            owner = self.chance.choice((*LASTING, self.session.id))
            child = f"{path}/{self.chance.choice('abc')}"
            if action < 0.55:
                if child not in self.tree and not is_ephemeral(node) and child.count("/") <= 4:
                    self.create(child, Node(self.data(), self.chance.choice(self.acls), owner))
            elif action < 0.67:
                self.tree[path] = node._replace(data=self.data())
                self.call("setData", set_body(path, self.tree[path].data))
            elif action < 0.79:
                self.tree[path] = node._replace(acl=self.chance.choice(self.acls))
                self.call("setACL", Writer().text(path).acl(self.tree[path].acl).int(-1).bytes())
            elif path != self.root:
                below = {other: self.tree[other] for other in sorted(self.tree) if other.startswith(path + "/")}
                self.delete(path)
                if action < 0.92:  # the same subtree again, perhaps with another type at its top
                    self.create(path, node._replace(owner=owner))
                    for other in () if is_ephemeral(self.tree[path]) else below:
                        self.create(other, below[other])


def restored(then, now):
    """The model: the old tree without its ephemeral nodes, around the ephemeral nodes that exist now."""
    held = [path for path, node in now.items() if is_ephemeral(node)]
    tree = {path: node for path, node in now.items() if any(is_at_or_below(one, path) for one in held)}
    for path, node in then.items():
        if not is_ephemeral(node) and not any(is_at_or_below(path, one) for one in held):
            tree[path] = node._replace(owner=tree.get(path, node).owner)
    return tree


class Model(UndoCase):
    def setUp(self):
        super().setUp()
        self.port = free_port()
        self.server = self.make_server({"admin.enableServer": "true", "admin.serverPort": self.port, "admin.rateLimiterIntervalInMS": 0},
                                       {"znode.container.checkIntervalMs": HOUR_MS, "zookeeper.forceSync": "no"}).start()
        self.server.wait_listening(("127.0.0.1", self.port))
        self.session = Session(self.server.address, 40000)
        self.addCleanup(self.session.close)
        self.assertEqual(self.session.call("auth", Writer().int(0).text("digest").text("super:test").bytes())[1], 0)

    def stored(self, root):
        """The subtree as a snapshot has it: only that shows the types of nodes."""
        answers = []

        def download():
            answers.append(ask(self.port, "/commands/snapshot", headers={"Authorization": "digest super:test"}, raw=True))
            return answers[-1].status != 429
        self.wait_for("a snapshot", download)
        reader = Reader(answers[-1].text, 16)
        for _ in range(reader.int()):
            reader.long()
            reader.int()
        acls = {reader.long(): tuple(map(tuple, reader.acl())) for _ in range(reader.int())}
        tree = {}
        while (path := reader.text()) != "/":
            data, acl = reader.buffer(), acls.get(reader.long(), OPEN)
            stat = [reader.int() if size == "i" else reader.long() for size in "qqqqiiiqq"]
            if is_at_or_below(path, root):
                tree[path] = Node(data, acl, stat[7])
        return tree

    def play(self, seed, acls):
        """Returns the root, the restore point, and the trees at that point and now."""
        mutator = Mutator(self.session, f"/seed{seed}", seed, acls)
        mutator.run(40)
        point, then = hex(zxid_of(self.session)), dict(mutator.tree)
        mutator.run(mutator.chance.choice((5, 15, 40)))
        return mutator.root, point, then, mutator.tree

    def test_the_restored_tree_is_that_of_the_model(self):
        for seed in range(cases.options.seeds):
            with self.subTest(seed=seed):
                root, point, then, now = self.play(seed, PERMISSIVE)
                code, _, err = self.paddock(self.server.address, "restore", "--at", point, "--yes", "--all", "--add-readers", root)
                self.assertEqual(code, 0, err)
                tree = self.stored(root)
                self.assertEqual(tree, restored(then, now), err)
                self.assert_explained(then, now, tree, err)
                self.assertEqual(self.out(self.server.address, "restore", "--at", point, root), "Nothing has to be done\n")

    def test_with_missing_permissions_every_remaining_difference_is_reported(self):
        for seed in range(cases.options.seeds):
            with self.subTest(seed=seed):
                root, point, then, now = self.play(seed, RESTRICTIVE)
                code, _, err = self.paddock(self.server.address, "restore", "--at", point, "--yes", "--all", "--add-readers", root)
                self.assertIn(code, (0, 4), err)
                tree = self.stored(root)
                self.assert_explained(then, now, tree, err)
                if code == 0:
                    self.assertEqual(tree, restored(then, now), err)
                self.assertEqual((then.keys() & now.keys()) - tree.keys() - {path for path in then if is_ephemeral(then[path])}, set(), err)

    def assert_explained(self, then, now, tree, said):
        """Every change was in the plan, and every difference from the old tree was reported."""
        planned = set(re.findall(r"^[-+~] (/\S+)", said, re.MULTILINE))
        self.assertEqual({path for path in now.keys() | tree.keys() if now.get(path) != tree.get(path)} - planned, set(), said)
        reported = re.findall(r"/seed[\w/]+", re.sub(r"^[-+~] .*", "", said, flags=re.MULTILINE))
        old, new = ({path: node for path, node in one.items() if not is_ephemeral(node)} for one in (then, tree))
        for path in old.keys() | new.keys():
            if old.get(path) != new.get(path):
                self.assertTrue(any(is_at_or_below(path, top) for top in reported), f"{path}:\n{said}")
        self.assertEqual({path: node for path, node in now.items() if is_ephemeral(node)}.items() - tree.items(), set(), said)


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}), ("--seeds", {"type": int, "default": 15}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
