#!/usr/bin/env python3
"""With default settings, the cost of a request is the sum of its operations, ACL entries and identities, not their product.

  large_requests.py SERVER [--directory DIR] [test names]         SERVER: a paddockd
"""
import base64
import contextlib
import hashlib
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.jute import Writer
from harness.thread_cpu import read_cpu_ns
from harness.wire import OPS, Session, create_body, path_body, set_body

MAX_CPU_SECONDS = 3  # a tenth of it suffices
NO_AUTH = -102


def multi_body(operations):
    return b"".join(struct.pack(">i?i", OPS[op], False, -1) + body for op, body in operations) + struct.pack(">i?i", -1, True, -1)


def long_acl(login):
    """Only its last entry is for `login`."""
    digest = base64.b64encode(hashlib.sha1(login.encode()).digest()).decode()
    return [*((31, "digest", f"{number}:x") for number in range(30_000)), (31, "digest", f"{login.partition(':')[0]}:{digest}")]


class LargeRequests(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.server = self.make_server()
        self.server.start()
        self.session = Session(self.server.address, socket_timeout=120)
        self.addCleanup(self.session.close)

    @contextlib.contextmanager
    def cheap(self):
        before = sum(read_cpu_ns([self.server.pid]).values())
        yield
        seconds = (sum(read_cpu_ns([self.server.pid]).values()) - before) / 1e9
        print(f"{seconds:.2f} s of CPU", end=" ", flush=True)
        self.assertLess(seconds, MAX_CPU_SECONDS)

    def log_in(self, logins):
        for login in logins:
            self.session.submit("auth", Writer().int(0).text("digest").text(login).bytes())
        for _ in logins:
            self.assertEqual(self.session.reply()[2], 0)

    def multi(self, operations, op="multi"):
        _, err, reader = self.session.call(op, multi_body(operations))
        self.assertEqual((err, reader.int()), (0, OPS[operations[0][0]]))

    def test_many_identities(self):
        self.assertEqual(self.session.call("create", create_body("/a", acl=long_acl("19999:p")))[1], 0)
        self.assertEqual(self.session.call("getData", path_body("/a"))[1], NO_AUTH)
        with self.cheap():
            for first in range(0, 20_000, 500):
                self.log_in([f"{number}:p" for number in range(first, first + 500)])
            self.assertEqual(self.session.call("getData", path_body("/a"))[1], 0)
            self.multi([("setData", set_body("/a", b""))] * 15_000)

    def test_many_operations_on_a_long_acl(self):
        self.log_in(["ann:p"])
        self.assertEqual(self.session.call("create", create_body("/a", acl=long_acl("ann:p")))[1], 0)
        with self.cheap():
            self.multi([("create", create_body(f"/a/{number}")) for number in range(15_000)])
            self.multi([("setData", set_body("/a", b""))] * 15_000)
            self.multi([("getData", path_body("/a"))] * 15_000, "multiRead")


if __name__ == "__main__":
    cases.main()
