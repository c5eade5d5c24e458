#!/usr/bin/env python3
"""Whatever a server holds survives a copy out and back, byte for byte: copies.py SERVER --shell build/bin/paddock."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness.jute import Writer
from harness.wire import OPEN_ACL, Session, create_body, path_body
from shell_case import ShellCase, main

# A path, its data and its ACL: what one client may leave in everybody's backup.
ODD = [
    ("/odd", b"x", [(31, "digest", b"m\xfcller:x"), (31, "world", "anyone")]),
    ("/odd/null", None, OPEN_ACL),
    ("/odd/empty", b"", [(1, "digest", "a,b:c="), (31, "world", "anyone")]),
    ("/odd/binary", bytes(range(256)), [(95, "world", "anyone")]),
    ("/odd/%2E.~'\"\u00e4 \u20ac", b"%", OPEN_ACL),
    ("/odd/" + "%" * 300, b"long", OPEN_ACL),
    ("/odd/" + "%" * 300 + "/" + "." * 400, b"longer", [(31, "ip", "127.0.0.1"), (1, "digest", b"\xff\x00:y")]),
    ("/closed", b"to new children", [(17, "world", "anyone")]),
    ("/closed/inner", None, [(17, "world", "anyone")]),
    ("/closed/inner/leaf", b"", [(1, "world", "anyone"), (16, "ip", "127.0.0.1")]),
]


class Copies(ShellCase):
    def setUp(self):
        super().setUp()
        session = Session(("127.0.0.1", self.server.port))
        for path, data, _ in ODD:
            self.assertEqual(session.call("create", create_body(path, data))[1], 0, path)
        for path, _, acl in ODD:
            body = Writer().text(path).acl(acl).int(-1).bytes()
            self.assertEqual(session.call("setACL", body)[1], 0, path)
        session.close()

    def held_by(self, server, below=""):
        """path -> (data, ACL) of what ODD names, as bytes of the replies."""
        session = Session(("127.0.0.1", server.port))
        held = {}
        for path, _, _ in ODD:
            _, err, data = session.call("getData", path_body(below + path))
            _, _, acl = session.call("getACL", Writer().text(below + path).bytes())
            entries = [(acl.int(), acl.buffer(), acl.buffer()) for _ in range(acl.int())] if err == 0 else None
            held[path] = (err, data.buffer() if err == 0 else None, entries)
        session.close()
        return held

    def test_a_backup_of_everything_comes_back_as_it_was(self):
        expected = self.held_by(self.server)
        self.assertEqual([err for err, _, _ in expected.values()], [0] * len(ODD))
        for place in ("json:all.json", "dir:all"):
            with self.subTest(place):
                self.out("cp", "-r", "-a", "/", place)
                fresh = self.start_server(place[:3])
                there = f"zk://127.0.0.1:{fresh.port}/"
                self.out("cp", "-r", "-a", place, there)
                self.assertEqual(self.held_by(fresh), expected)
                # Again, over what is there.
                self.out("mirror", "-a", place, there)
                self.assertEqual(self.held_by(fresh), expected)
                self.assertEqual(self.run_shell("diff", "-a", place, "/")[:2], (0, ""))

    def test_copies_between_nodes_and_servers_are_the_same(self):
        expected = self.held_by(self.server)
        other = self.start_server("other")
        for path in ("/odd", "/closed"):
            self.out("cp", "-r", "-a", path, f"zk://127.0.0.1:{other.port}/deep/copy{path}")
            self.out("cp", "-r", "-a", path, "/copy" + path)
        self.assertEqual(self.held_by(other, "/deep/copy"), expected)
        self.assertEqual(self.held_by(self.server, "/copy"), expected)

    def test_a_tree_is_not_copied_into_itself_whatever_its_server_is_called(self):
        port = self.server.port
        names = [f"zk://{host}:{port}" for host in ("127.1", "localhost", "127.0.0.1")]
        for name in names:
            for words in (("mirror", "/odd", name + "/odd/below"),
                          ("mirror", name + "/odd", "/"), ("cp", "-r", name + "/odd", "/odd"),
                          ("-s", self.address + "/odd", "mirror", "/null", name + "/odd")):
                self.assertEqual(self.run_shell(*words), (2, "", "one of the two paths is inside the other\n"), words)
        self.assertEqual(self.out("ls", "/"), "[closed, odd, zookeeper]\n")
        self.out("cp", "-r", "/odd", names[0] + "/beside")

    def test_exports_of_earlier_versions_are_read(self):
        (self.directory / "old.json").write_text(
            '[\n{"path":"","data":"x","acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}]},\n'
            '{"path":"/a","base64":"AP8=","acl":[{"scheme":"digest","id":"u:h=","perms":"r"},'
            '{"scheme":"world","id":"anyone","perms":"cdrwa"}]}\n]\n')
        self.out("cp", "-r", "-a", "json:old.json", "/old")
        self.assertEqual(self.out("getAcl", "/old/a"), "'digest,'u:h=\n: r\n'world,'anyone\n: cdrwa\n")
        (self.directory / "old").mkdir()
        (self.directory / "old" / "a%25b").write_text("x")
        self.out("cp", "-r", "-a", "dir:old", "/old-folder")
        self.assertEqual(self.out("get", "/old-folder/a%b"), "x\n")

    def test_json_that_would_end_its_reader_is_refused(self):
        (self.directory / "deep.json").write_text("[" * 100000 + "]" * 100000)
        self.assertEqual(self.run_shell("cp", "-r", "json:deep.json", "/deep"),
                         (1, "", 'deep.json, line 1: a node must be an object with "path" and "data"\n'))


if __name__ == "__main__":
    main()
