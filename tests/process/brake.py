#!/usr/bin/env python3
"""A client floods a subtree of a real ensemble: the servers name it, an operator slows it down, and the others recover.

  brake.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import json
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.greed import GREEDY_ADDRESS, Other, framed, greedy
from harness.jute import Reader, Writer
from harness.wire import OPS, PING_XID, Session, create_body, path_body, read_stat, set_body

PATIENCE_S = 120
# No server fails here, and the flood can delay a follower of a busy machine for seconds.
SETTINGS = {"maxClientCnxns": 0, "syncLimit": 300}
CONNECTIONS = 12
VALUE = b"x" * 50_000
FLOOD = b"".join(framed("setData", set_body(f"/flood/{number}", VALUE)) for number in range(10))
# A hundredth of what the flood would like.
BYTES_PER_S = 200_000


class Braked(ServerCase):
    def setUp(self):
        super().setUp()
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, settings=SETTINGS)
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start()
        self.servers = ",".join(f"127.0.0.1:{member.address[1]}" for member in self.ensemble)

    def shell(self, *words):
        done = subprocess.run([cases.options.shell, "-s", self.servers, "-o", "json", *words], capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""), self.ensemble.describe())
        return [json.loads(line) for line in done.stdout.splitlines()]

    def waits(self, other):
        """The median of some rounds of somebody who asks for little, in ms."""
        other.taken_waits()
        taken = []

        def happened():
            self.assertIsNone(other.lost)
            taken.extend(other.taken_waits())
            return len(taken) >= 30
        self.ensemble.wait_for("answers", happened, PATIENCE_S)
        return statistics.median(taken) * 1000

    def test_a_flood_is_named_and_slowed_down_and_the_others_recover(self):
        leader = self.ensemble[self.ensemble.wait_leader()]
        session = Session(leader.address)
        for path in ("/small", "/flood", *(f"/flood/{number}" for number in range(10))):
            self.assertEqual(session.call("create", create_body(path))[1], 0)
        self.assertEqual(session.call("closeSession")[1], 0)  # or it would expire in a slow run
        other = Other(leader.address, 0, 30_000)
        other.start()
        self.addCleanup(other.over.set)
        quiet = self.waits(other)
        with greedy(self.ensemble[self.ensemble.followers()[0]].address, FLOOD, True, CONNECTIONS) as process:
            self.ensemble.wait_for("the flood in the numbers", lambda: self.first("bytes", "subtrees") == "/flood")
            self.ensemble.wait_for("the flood's address", lambda: self.first("writes", "clients") == GREEDY_ADDRESS)
            # The machine's own load can change between the two measurements, so the pair may be repeated.
            for pairs in range(1, 6):
                loud = self.waits(other)
                calm = self.waits_with_limit(other)
                print(f"  a write and a read: quiet {quiet:.1f} ms, beside the flood {loud:.1f} ms, with the limit {calm:.1f} ms",
                      flush=True)
                if calm < loud / 2:
                    break
            self.assertLess(calm, loud / 2)
            self.assertTrue(process.is_alive())
            told = [event["event"] for event in self.shell("events", "-n", "1000")]
            self.assertEqual(told.count("operator_limit"), 3 * 2 * pairs)
            self.assertNotIn("session_expired", told)

    def waits_with_limit(self, other):
        """As waits(), while the flood is limited. Also checks the flood's rate, which no load can raise."""
        began = time.monotonic()
        [set_limit] = self.shell("limit", "add", "/flood", "--bytes", str(BYTES_PER_S))
        self.assertEqual(len(set_limit["servers"]), 3)
        self.ensemble.wait_for("requests that are held back", lambda: any(limit["waiting"] for limit in self.shell("limit", "list")))
        self.waits(other)  # until the writes in flight are done
        before = self.flood_writes()
        calm = min(self.waits(other) for _ in range(2))
        writes = self.flood_writes() - before
        seconds = time.monotonic() - began + 1  # with the burst
        # Each connection may exceed the limit by one request in a quarter of its 30 s.
        self.assertLess(writes, seconds * (BYTES_PER_S / len(VALUE) + CONNECTIONS / 7.5))
        self.shell("limit", "remove", "/flood")
        self.assertEqual(self.shell("limit", "list"), [])
        return calm

    def flood_writes(self):
        session = Session(self.ensemble[self.ensemble.wait_leader()].address)
        self.addCleanup(session.close)
        writes = sum(read_stat(session.call("exists", path_body(f"/flood/{number}"))[2])["version"] for number in range(10))
        session.call("closeSession")
        return writes

    def first(self, by, rows):
        [top] = self.shell("top", "--by", by)
        return top[rows][0]["name"] if top[rows] else None

    def test_heartbeats_pass_while_a_client_has_to_wait_for_longer_than_its_session_may_be_silent(self):
        member = self.ensemble[1]
        self.shell("create", "/slow")
        self.shell("limit", "add", "/slow", "--bytes", "1")
        session = Session(member.address, 4000)  # only now, because it sends no pings while the shell runs
        began = time.monotonic()
        for number in range(8):
            session.submit("setData", set_body("/slow", b"%d" % number))
        for _ in range(8):
            self.assertEqual(session.reply()[2], 0)
        self.assertGreater(time.monotonic() - began, session.timeout_ms / 1000)
        self.assertEqual(session.call("closeSession")[1], 0)

    def test_a_ping_after_a_backlog_gets_one_response_ahead_of_the_backlog(self):
        self.shell("limit", "add", "/slow", "--bytes", "1")
        session = Session(self.ensemble[1].address, 60_000)
        self.addCleanup(session.close)
        requests = [session.submit("exists", path_body("/slow")) for _ in range(300)]
        session.wire.send(Writer().int(PING_XID).int(OPS["ping"]).bytes())
        requests.append(session.submit("exists", path_body("/slow")))
        xids = []
        while PING_XID not in xids:
            xids.append(Reader(session.wire.frame()).int())
        self.shell("limit", "remove", "/slow")
        while requests[-1] not in xids:
            xids.append(Reader(session.wire.frame()).int())
        xids.remove(PING_XID)
        self.assertEqual(xids, requests)


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
