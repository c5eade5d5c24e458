#!/usr/bin/python3
"""A leader whose process stalls while its host still acknowledges: stalled_leader.py SERVER [test names].

syncLimit is ten minutes here, so any election is the work of the stall detector.
"""
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import STALL_KEY, Ensemble, write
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

    def test_a_pause_below_the_configured_limit_causes_no_election(self):
        self.start(120_000)
        leader, _ = self.freeze_leader()
        time.sleep(3)  # the length of the fault, twice the default limit
        leader.resume()
        write(leader, "/after")
        self.assertEqual(self.ensemble.wait_leader(), leader.number)


if __name__ == "__main__":
    cases.main()
