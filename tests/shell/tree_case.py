"""What the tests of cp, mirror, diff and restore share: trees that are written and read without the shell."""
import base64
import hashlib
import os
from typing import NamedTuple

from shell_case import ShellCase  # isort: skip
from harness.jute import Writer
from harness.wire import OPEN_ACL, Session, create_body, path_body, read_stat

OWNER = ("--digest", "app:secret")
PRIVATE = [(31, "digest", "app:" + base64.b64encode(hashlib.sha1(b"app:secret").digest()).decode())]
READABLE = [*PRIVATE, (1, "world", "anyone")]
HELD = b"#consul 0 1 0 session\nvalue"
SESSION = b'{"lockDelayNs":0,"ttlMs":10000}'
NO_NODE = -101
SESSION_TIMEOUT_MS = 600_000  # an idle Session sends no pings


class Node(NamedTuple):
    data: bytes | None = b""
    acl: list = OPEN_ACL
    is_ephemeral: bool = False


def pass_through_git(directory):
    """Git keeps no empty directory."""
    for inner, _, _ in os.walk(directory, topdown=False):
        if not os.listdir(inner):
            os.rmdir(inner)


class Trees(Session):
    """A session of the super user. A tree maps relative paths to Nodes, or to their data."""

    def __init__(self, server):
        super().__init__(("127.0.0.1", server.port), timeout_ms=SESSION_TIMEOUT_MS)
        self.call("auth", Writer().int(0).text("digest").buffer(b"super:test").bytes())

    def each(self, op, bodies):
        readers = []
        for first in range(0, len(bodies), 100):
            for _ in [self.submit(op, body) for body in bodies[first:first + 100]]:
                _, _, err, reader = self.reply()
                assert err == 0, (op, err)
                readers.append(reader)
        return readers

    def put(self, root, tree):
        nodes = {root + path: node if isinstance(node, Node) else Node(node) for path, node in tree.items()}
        self.each("create", [create_body(path, node.data, node.acl, int(node.is_ephemeral))
                             for path, node in sorted(nodes.items())])

    def read(self, root):
        tree = {}
        level = [] if self.call("exists", path_body(root))[1] == NO_NODE else [""]
        while level:
            bodies = [path_body(root + path) for path in level]
            acls = self.each("getACL", [body[:-1] for body in bodies])
            for path, data, acl in zip(level, self.each("getData", bodies), acls, strict=True):
                tree[path] = Node(data.buffer(), [tuple(one) for one in acl.acl()], read_stat(data)["ephemeralOwner"] != 0)
            lists = zip(level, self.each("getChildren", bodies), strict=True)
            level = [f"{path}/{name}" for path, names in lists for name in names.texts()]
        return tree

    def replace(self, root, tree):
        self.each("delete", [Writer().text(root + path).int(-1).bytes() for path in reversed(self.read(root))])
        self.put(root, tree)


class TreeCase(ShellCase):
    def setUp(self):
        super().setUp()
        self.trees = Trees(self.server)
        self.addCleanup(self.trees.close)

    def start_server(self, name, **settings):
        return super().start_server(name, maxSessionTimeout=SESSION_TIMEOUT_MS, **settings)
