#!/usr/bin/env python3
"""A program that follows the changes of a subtree (`paddock watch --from`) hears of each once and in order, or is told what is missing.

  followed.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import bisect
import itertools
import json
import os
import random
import re
import signal
import subprocess
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.wire import Closed, Session, create_body, set_body
from undo import pipelined, zxid_of

KEYS = [f"/app/{number}" for number in range(5)]
PATIENCE_S = 60


class Follower:
    """The shell as a program that reads its lines sees it."""

    def __init__(self, addresses, start, *words):
        servers = ",".join(f"{host}:{port}" for host, port in addresses)
        self.process = subprocess.Popen([cases.options.shell, "-s", servers, "-t", "60", "-o", "json", "watch", "--from", start,
                                         *words, "/app"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.changes = []
        self.thread = threading.Thread(target=self.read)

    def read(self):
        for line in self.process.stdout:
            self.changes.append(json.loads(line))

    def versions(self):
        """By node, in the order in which they were told; None where it went."""
        told = {}
        for change in self.changes:
            told.setdefault(change["path"], []).append(change["after"] and change["after"]["stat"]["version"])
        return told

    def end(self, interrupts=True):
        """Returns the text on its standard error."""
        if interrupts:
            self.process.send_signal(signal.SIGINT)
        self.thread.join(PATIENCE_S)
        said = self.process.stderr.read()
        self.process.wait(PATIENCE_S)
        self.process.stdout.close()
        self.process.stderr.close()
        return said


class Followed(ServerCase):
    def follow(self, addresses, start, *words, reads=True):
        follower = Follower(addresses, start, *words)
        self.addCleanup(lambda: follower.process.poll() is None and follower.process.kill())
        if reads:
            follower.thread.start()
        return follower

    def make_tree(self, address):
        session = Session(address, 60000)
        for path in ("/app", *KEYS):
            self.assertEqual(session.call("create", create_body(path))[1], 0)
        return session

    def test_each_change_is_told_once_and_in_order_though_servers_die(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        ensemble.start()
        session = self.make_tree(ensemble.addresses[0])
        follower = self.follow(ensemble.addresses, hex(zxid_of(session)))
        written = dict.fromkeys(KEYS, 0)
        for victim in (1, 2, 3):
            for number in range(1000):
                path = KEYS[number % len(KEYS)]
                if number == 500:
                    ensemble.kill(victim)
                    survivor = next(member for member in ensemble if member.is_running)
                    session = session.move(survivor.address)
                try:
                    err = session.call("setData", set_body(path, b"%d" % number))[1]
                except (Closed, OSError):
                    session = session.move(survivor.address)
                    continue  # it may have happened: the versions say so
                self.assertEqual(err, 0)
                written[path] += 1
            ensemble.start(victim)
            ensemble.wait_equal()
        tree = ensemble.wait_equal()
        last = {path: dict(tree[path][1])["version"] for path in KEYS}
        ensemble.wait_for("all changes", lambda: {path: versions[-1] for path, versions in follower.versions().items()} == last, PATIENCE_S)
        said = follower.end()
        for path, versions in follower.versions().items():
            self.assertGreaterEqual(len(versions), written[path])
            self.assertEqual(versions, list(range(1, last[path] + 1)))
        zxids = [int(change["zxid"], 16) for change in follower.changes]
        self.assertEqual(zxids, sorted(zxids))
        self.assertNotIn("are unavailable", said)
        self.assertIn(f"To go on from here: watch --from {zxids[-1]:#x} /app", said)

    def test_it_goes_on_where_it_ended_and_never_within_a_transaction(self):
        server = self.make_server().start()
        session = self.make_tree(server.address)
        start = hex(zxid_of(session))
        script = "multi \"create /app/a x; create /app/b y; set /app/0 z\"\nsetAcl /app/1 world:anyone:cdra\nset /app/0 last\n"
        subprocess.run([cases.options.shell, "-s", f"127.0.0.1:{server.port}"], input=script, text=True, check=True,
                       stdout=subprocess.DEVNULL)
        first = self.follow([server.address], start, "-n", "1")
        said = first.end(interrupts=False)
        self.assertEqual([(change["path"], change["change"]) for change in first.changes],
                         [("/app/a", "created"), ("/app/b", "created"), ("/app/0", "set")])
        position = said.strip().splitlines()[-1].split()[-2]
        second = self.follow([server.address], position, "-n", "2")
        second.end(interrupts=False)
        self.assertEqual([(change["path"], change["change"]) for change in second.changes], [("/app/1", "setAcl"), ("/app/0", "set")])

    def test_whoever_does_not_read_takes_no_memory_and_hears_of_what_is_gone(self):
        server = self.make_server(defines={"paddock.history.maxBytes": str(8 << 20)}).start()
        session = self.make_tree(server.address)
        follower = self.follow([server.address], hex(zxid_of(session)), reads=False)
        noise = random.Random(1)
        changes = (("setData", set_body(KEYS[0], noise.randbytes(1000))) for _ in range(40000))
        for _ in pipelined(session, changes):
            pass
        resident_mib = int(Path(f"/proc/{follower.process.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE") >> 20
        self.assertLess(resident_mib, 80)
        follower.thread.start()
        self.wait_for("the last change", lambda: follower.changes and follower.changes[-1]["after"]["stat"]["version"] == 40000,
                      PATIENCE_S)
        said = follower.end()
        self.assertIn("are unavailable: the history of this server begins then", said)
        # The history may drop its oldest file while the stream moves to it, so several gaps can precede one change.
        gap_ends = [int(zxid, 16) for zxid in re.findall(r"are unavailable: .*, after zxid (0x[0-9a-f]+)", said)]
        self.assertEqual(gap_ends, sorted(set(gap_ends)))
        zxids = [int(change["zxid"], 16) for change in follower.changes]
        versions = [0, *follower.versions()[KEYS[0]]]
        jumps = {index for index, (before, after) in enumerate(itertools.pairwise(versions)) if after != before + 1}
        self.assertEqual({bisect.bisect(zxids, end) for end in gap_ends}, jumps, said)


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()
