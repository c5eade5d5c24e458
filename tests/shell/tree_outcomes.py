#!/usr/bin/env python3
"""The output, exit code and resulting tree of each tree command, source and situation are those in tree_outcomes.txt.

tree_outcomes.py SERVER --shell build/bin/paddock. PADDOCK_REWRITE=1 writes the file; review its diff as you would code.
"""
import os
import re
from pathlib import Path

from shell_case import main  # isort: skip
from harness.wire import OPEN_ACL, set_body
from tree_case import HELD, OWNER, PRIVATE, READABLE, SESSION, Node, TreeCase

EPHEMERAL = Node(b"session", is_ephemeral=True)
NO_CREATE = [(19, "world", "anyone")]
READ_ONLY = [(1, "world", "anyone")]
ACL_NAMES = {str(OPEN_ACL): "", str(PRIVATE): "(private)", str(READABLE): "(readable)", str(NO_CREATE): "(rwa)",
             str(READ_ONLY): "(r)"}
# The wanted and the present tree. The shell logs in where the name begins with "owner".
SITUATIONS = {
    "absent": ({"": b"r", "/a": None, "/a/b": b"", "/a-b": b"\xff"}, {}),
    "different": ({"": b"", "/a": None, "/b": b"old", "/c": b""}, {"": b"", "/a": b"", "/b": b"new", "/d": b"", "/d/e": b""}),
    "sequential": ({"": b"", "/n0000000007": b""}, {}),
    "masked": ({"": b"", "/a": Node(b"old", READABLE), "/b": Node(b"", READABLE)}, {"": b"", "/a": b"new"}),
    "held": ({"": b"", "/a": b"free", "/b": HELD}, {"": b"", "/a": HELD, "/c": HELD}),
    "sessions": ({"": b"", "/sessions": b"", "/sessions/1": SESSION}, {"": b"", "/sessions": b"", "/sessions/2": SESSION}),
    "occupied": ({"": b"", "/a": b"old"}, {"": b"", "/a": EPHEMERAL}),
    "undeletable": ({"": b""}, {"": b"", "/a": b"", "/a/b": EPHEMERAL}),
    "omitted": ({"": b"", "/a": EPHEMERAL}, {"": b"", "/a": b"new"}),
    "large": ({"": b""}, {}),
    "chroot": ({"": b"", "/zookeeper": b"old"}, {"": b""}),
    "unreadable-source": ({"": b"", "/a": Node(b"old", PRIVATE)}, {"": b"", "/a": b"new"}),
    "unreadable": ({"": b"", "/a": b"old"}, {"": b"", "/a": Node(b"new", PRIVATE)}),
    "unwritable": ({"": b"", "/a": b"old"}, {"": b"", "/a": Node(b"new", READ_ONLY), "/b": b""}),
    "owner-closed": ({"": Node(b"", NO_CREATE), "/a": b""}, {}),
    "owner-private": ({"": b"", "/a": Node(b"secret", PRIVATE)}, {}),
}
COMMANDS = ("diff -a", "cp", "cp -r", "cp -r --overwrite", "mirror", "mirror -a")


def tree_text(tree):
    def text(path, node):
        data = {HELD: "held", SESSION: "record", None: "null"}.get(node.data) or repr(node.data)[1:]
        return (f"{path or '/'}={data if len(data) < 50 else 'large'}{ACL_NAMES.get(str(node.acl), node.acl)}"
                + "(ephemeral)" * node.is_ephemeral)
    return " ".join(text(*item) for item in sorted(tree.items())) or "absent"


class Outcomes(TreeCase):
    maxDiff = None

    def record(self, name, wanted, present):
        for root in ("/s", "/t"):
            self.trees.replace(root, wanted)
            if name == "large":
                self.trees.each("setData", [set_body(root, b"x" * (0xfffff - 22))])
        point = hex(self.trees.last_zxid)
        options = OWNER if name.startswith("owner") else ()
        options, target = (("-s", self.address + "/t"), "/") if name == "chroot" else (options, "/t")

        def outcome(*words):
            code, out, err = self.run_shell(*options, *words)
            lines = [f"exit {code}", *out.splitlines(), *("! " + line for line in err.splitlines())]
            return "".join(f"    {re.sub(r'127.0.0.1:[0-9]+', 'SERVER', line)}\n" for line in lines)

        sources = {"server": f"zk://{self.address}/s", "json": f"json:{name}.json", "dir": f"dir:{name}"}
        groups = {}
        for kind in ("json", "dir"):
            groups.setdefault(outcome("cp", "-r", "-a", target, sources[kind]), {}).setdefault("export to", []).append(kind)
        # The history comes first, because the plan of a restore depends on all later writes.
        runs = [(command + " --at", "history", point) for command in ("diff -a", "restore --yes", "restore --yes --missing")]
        runs += [(command, kind, source) for command in COMMANDS for kind, source in sources.items()]
        for command, kind, source in runs:
            self.trees.replace("/t", present)
            text = outcome(*command.split(), source, target)
            groups.setdefault(f"{text}    = {tree_text(self.trees.read('/t'))}\n", {}).setdefault(command, []).append(kind)
        return f"{name}\n" + "".join("".join(f"  {command} {'|'.join(kinds)}\n" for command, kinds in commands.items()) + text
                                     for text, commands in groups.items())

    def test_every_outcome_is_the_recorded_one(self):
        self.directory.chmod(0o700)  # the exports are private wherever the test runs
        text = "\n".join(self.record(name, *trees) for name, trees in SITUATIONS.items())
        recorded = Path(__file__).with_suffix(".txt")
        if os.environ.get("PADDOCK_REWRITE"):
            recorded.write_text(text)
        self.assertEqual(recorded.read_text(), text)


if __name__ == "__main__":
    main()
