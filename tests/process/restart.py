#!/usr/bin/env python3
"""How long a server with many nodes is away when it is started again.

  restart.py SERVER [--nodes 5000000] [--seconds 5] [--directory DIR] [test names]

Runs itself in namespaces, as partition.py does. It needs 400 bytes of disk a node.
"""
import shutil
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.benchmark import cpu_seconds
from harness.cases import ServerCase
from harness.snapshot import write_snapshot
from harness.wire import Session, create_body, path_body
from partition import enter_namespaces

CHILDREN = 1000
DATA = bytes(range(100))
PATIENCE_S = 600  # of what is not measured


def tree(nodes):
    """That many, in pairs of path and cversion."""
    for parent in range(nodes // (CHILDREN + 1)):
        yield f"/service-{parent}", CHILDREN
        for child in range(CHILDREN):
            yield f"/service-{parent}/item-{child:010}", 0


class Restart(ServerCase):
    def setUp(self):
        super().setUp()
        self.addCleanup(shutil.rmtree, self.directory / "server" / "data")
        self.server = self.make_server()
        write_snapshot(self.server.settings["dataDir"], tree(cases.options.nodes), data=DATA)
        self.server.start(wait=False).wait_ready(PATIENCE_S)
        self.count = self.server.metrics()["znode_count"]
        self.assertGreater(int(self.count), cases.options.nodes // (CHILDREN + 1) * CHILDREN)

    def assert_soon_back(self, how):
        began = time.monotonic()
        self.server.start(wait=False).wait_ready(PATIENCE_S)
        seconds = time.monotonic() - began
        work = cpu_seconds(self.server.pid)
        print(f"{self.count} nodes, {how}: serves after {seconds:.2f} s, {work:.2f} s of a processor", flush=True)
        self.assertEqual(self.server.metrics()["znode_count"], self.count)
        _, err, reader = Session(self.server.address).call("getData", path_body(f"/service-0/item-{CHILDREN - 1:010}"))
        self.assertEqual((err, reader.buffer()), (0, DATA))
        # A busy machine lets it wait for its processor.
        self.assertLess(min(seconds, work), cases.options.seconds)

    def wait_checkpoint(self):
        """It is filled from the snapshot while the server serves."""
        base = self.server.settings["dataDir"] / "paddock" / "BASE"
        deadline = time.monotonic() + PATIENCE_S
        while "state checkpoint" not in base.read_text():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.1)

    def test_soon_back(self):
        self.server.terminate(PATIENCE_S)
        self.assert_soon_back("stopped, from a snapshot")
        self.wait_checkpoint()
        self.server.terminate(PATIENCE_S)
        self.assert_soon_back("stopped")
        session = Session(self.server.address)
        self.assertEqual(session.call("create", create_body("/last"))[1], 0)
        self.count = str(int(self.count) + 1)
        self.server.kill()
        self.assert_soon_back("killed")


if __name__ == "__main__":
    enter_namespaces()
    cases.parse(("--nodes", {"type": int, "default": 5000000}), ("--seconds", {"type": float, "default": 5}))
    cases.run()
