#!/usr/bin/env python3
"""One address that asks for as much as it can, and what becomes of the others.

  greedy.py SERVER [--directory DIR] [test names]
"""
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.greed import KINDS, TIMEOUT_MS, Other, greed, make_crowd, multi
from harness.wire import Closed, Session, create_body, path_body

SECONDS = 1.5  # of each kind
# What a client may wait for its heartbeat: libraries give up after two thirds of the timeout.
PATIENCE = TIMEOUT_MS / 1000 * 2 / 3


class Greedy(ServerCase):
    def test_nobody_else_loses_a_heartbeat(self):
        server = self.make_server({"maxClientCnxns": 60, "minSessionTimeout": 1000}).start()
        make_crowd(Session(server.address))
        others = [Other(server.address, number) for number in range(3)]
        for other in others:
            other.start()
            self.addCleanup(other.over.set)
        time.sleep(0.5)
        self.tell("nothing", others)
        for kind in KINDS:
            with self.subTest(kind), greed(server.address, kind) as process:
                time.sleep(SECONDS)
                self.assertTrue(process.is_alive())
            self.tell(kind, others)

    def test_a_large_multi_read_is_answered_or_closes_the_connection(self):
        server = self.make_server().start()
        session = Session(server.address)
        session.call("create", create_body("/value", b"x" * 500_000))
        for _ in range(4):
            self.assertEqual(session.call("multiRead", multi("getData", [path_body("/value")] * 4))[1], 0)
            session.close()
            session = session.move(server.address)
        # ZooKeeper 3.10 serves 64 MiB of values.
        self.assertEqual(session.call("multiRead", multi("getData", [path_body("/value")] * 134))[1], 0)
        with self.assertRaises(Closed):
            session.call("multiRead", multi("getData", [path_body("/value")] * 140))
        self.assertEqual(session.move(server.address).call("getData", path_body("/value"))[1], 0)

    def tell(self, kind, others):
        waits = []
        for other in others:
            self.assertIsNone(other.lost)
            waits += other.taken_waits()
        self.assertTrue(waits, "nothing was answered")
        waits.sort()
        print(f"  {kind}: {len(waits)} rounds, p50 {waits[len(waits) // 2] * 1000:.1f} ms, "
              f"p99 {waits[len(waits) * 99 // 100] * 1000:.1f} ms, longest {waits[-1] * 1000:.1f} ms", flush=True)
        self.assertLess(waits[-1], PATIENCE)


if __name__ == "__main__":
    cases.main()
