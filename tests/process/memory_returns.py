#!/usr/bin/env python3
"""After scattered deletes, a full server has room again: memory_returns.py SERVER [--directory DIR] [test names]."""
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.greed import multi
from harness.jute import Writer
from harness.wire import Session, create_body, path_body

NODE_BYTES = 150


def succeeded(reply):
    _, error, body = reply
    return error == 0 and struct.unpack_from(">i", body.data, body.at)[0] != -1


class MemoryReturns(cases.ServerCase):
    def fill(self, session, prefix, size, wanted_bytes=1 << 40):
        """Creates nodes until they take `wanted_bytes`, or until the server refuses. Returns their paths."""
        value, created = b"v" * size, []
        while len(created) * (size + NODE_BYTES) < wanted_bytes:
            paths = [f"{prefix}{len(created) + number}" for number in range(max(1, 400_000 // (size + NODE_BYTES)))]
            if not succeeded(session.call("multi", multi("create", [create_body(path, value) for path in paths]))):
                break
            created += paths
        return created

    def fill_patiently(self, session, prefix, size, wanted_bytes):
        """A refusal may be due to writes that wait for the disk. Returns the paths once they take `wanted_bytes`."""
        created = []

        def is_done():
            missing = wanted_bytes - len(created) * (size + NODE_BYTES)
            created.extend(self.fill(session, f"{prefix}{len(created)}-", size, missing))
            return len(created) * (size + NODE_BYTES) >= wanted_bytes
        self.wait_for(f"room for {wanted_bytes} bytes", is_done, 60)
        return created

    def check(self, old_size, new_size):
        server = self.make_server({"maxSessionTimeout": 600_000, "paddock.maxMemoryMiB": 64}).start()
        session = Session(server.address, 600_000, socket_timeout=120)
        self.addCleanup(session.close)
        paths = self.fill_patiently(session, "/old", old_size, 32 << 20) + self.fill(session, "/more", old_size)
        deleted = [path for number, path in enumerate(paths) if number % 2]
        for first in range(0, len(deleted), 1000):
            bodies = [Writer().text(path).int(-1).bytes() for path in deleted[first:first + 1000]]
            self.assertTrue(succeeded(session.call("multi", multi("delete", bodies))))
        self.fill_patiently(session, "/new", new_size, len(deleted) * (old_size + NODE_BYTES) * 2 // 3)
        for path in paths[::998]:
            self.assertEqual(session.call("getData", path_body(path))[2].buffer(), b"v" * old_size)

    def test_large_values_fit_where_small_ones_were(self):
        self.check(2000, 200_000)

    def test_large_values_fit_where_tiny_nodes_were(self):
        self.check(20, 200_000)

    def test_small_values_fit_where_large_ones_were(self):
        self.check(30_000, 1000)


if __name__ == "__main__":
    cases.main()
