#!/usr/bin/env python3
"""A leader whose process stalls while its host still acknowledges: stalled_leader.py SERVER [test names].

syncLimit is ten minutes here, so any election is the work of the stall detector.
"""
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import STALL_KEY, Ensemble, write
from harness.wire import Closed, Session, create_body, path_body
from history import Load

SETTINGS = {"tickTime": 2000, "initLimit": 30, "syncLimit": 300}


class StalledLeader(cases.ServerCase):
    def start(self, stall_ms, count=3, observers=()):
        self.ensemble = Ensemble(self.directory, [cases.options.server] * count, {**SETTINGS, STALL_KEY: stall_ms},
                                 observers=observers)
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start()

    def freeze_leader(self):
        leader = self.ensemble[self.ensemble.wait_leader()]
        leader.pause()
        return leader, [member for member in self.ensemble if member is not leader]

    def test_a_frozen_leader_is_replaced_and_no_acknowledged_write_is_lost(self):
        self.start(1500)
        with Load(self.ensemble, timeout_ms=60000) as load:
            load.wait_progress()
            leader, others = self.freeze_leader()
            self.ensemble.wait_leader([member.number for member in others])
            self.ensemble.wait_for("the reason in a log", lambda: any(
                STALL_KEY + ")" in member.log_path.read_text() for member in others))
            leader.resume()
            self.ensemble.wait_for("the old leader follows", lambda: leader.mode() == "follower")
            load.wait_progress()
        load.check()

    def test_an_observer_moves_to_the_new_leader(self):
        self.start(1500, count=4, observers=(4,))
        _, others = self.freeze_leader()
        new = self.ensemble[self.ensemble.wait_leader([member.number for member in others])]
        write(new, "/after")
        epoch = int(new.srvr("Zxid"), 16) >> 32
        self.ensemble.wait_for("the observer has the new epoch",
                               lambda: int(self.ensemble[4].srvr("Zxid") or "0", 16) >> 32 >= epoch)

    def test_a_leader_that_rejoins_late_gives_its_lock_holder_no_false_assurance(self):
        self.start(1500)
        holder = Session(self.ensemble[self.ensemble.wait_leader()].address, timeout_ms=15000)
        self.addCleanup(holder.close)
        self.assertEqual(holder.call("create", create_body("/lock", flags=1))[1], 0)
        leader, others = self.freeze_leader()
        holder.submit("exists", path_body("/lock"))
        time.sleep(9)  # the length of the fault, just below the time for which the holder trusts its session
        leader.resume()
        try:
            holder.wire.frame()
        except Closed:
            return  # the holder knows that its lock is in doubt
        trusted_until = time.monotonic() + 10
        leader.pause()
        rival = Session(self.ensemble[self.ensemble.wait_leader([member.number for member in others])].address)
        self.addCleanup(rival.close)
        self.ensemble.wait_for("the lock is free", lambda: rival.call("exists", path_body("/lock"))[1] != 0)
        self.assertGreaterEqual(time.monotonic(), trusted_until)

    def test_a_failover_logs_why_it_closes_connections(self):
        self.start(1500)
        self.ensemble.wait_leader()
        survivor = self.ensemble[self.ensemble.followers()[0]]
        client = Session(survivor.address)
        self.addCleanup(client.close)
        self.ensemble.kill(*[member.number for member in self.ensemble if member is not survivor])
        self.ensemble.wait_for("the reason in the log", lambda: (
            'event=failover_closed connections=1 reason="this server has found no leader' in survivor.log_path.read_text()))

    def test_a_pause_below_the_configured_limit_causes_no_election(self):
        self.start(120_000)
        leader, _ = self.freeze_leader()
        time.sleep(3)  # the length of the fault, twice the default limit
        leader.resume()
        write(leader, "/after")
        self.assertEqual(self.ensemble.wait_leader(), leader.number)


if __name__ == "__main__":
    cases.main()
