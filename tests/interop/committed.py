#!/usr/bin/env python3
"""Paddock servers keep committed writes when an Apache server has stored an epoch without its transactions (ZOOKEEPER-4643).

  committed.py SERVER [--apache apache-3.9.5] [--directory DIR] [test names]         SERVER: a paddockd
"""
import mixed
from harness.ensemble import write
from harness.tree import read_tree
from harness.wire import Session, set_body
from mixed import REFUSAL, MixedCase
from process.history import Load

WRITES = {f"/order-{number}" for number in range(10)}


class Committed(MixedCase):
    def test_a_paddock_quorum_elects_one_of_its_own(self):
        ensemble = self.stop_with_misleading_epoch("ppa")
        ensemble.start(2, 3, wait=False)
        self.wait_refusal(2)
        ensemble[2].wait_logged("event=leader_refused")
        ensemble.start()
        self.assertLessEqual(WRITES, set(ensemble.wait_equal()))

    def test_a_run_is_not_repeated_if_a_paddock_server_lacks_a_write_that_it_acknowledged(self):
        ensemble = self.make_mixed("ppp")
        self.load = Load(ensemble, workers=3)
        with self.load:
            ensemble.wait_for("writes through server 1", lambda: self.load.created_through(ensemble[1]))
        ensemble.wait_equal()
        self.check_committed_writes_kept()
        session = Session(ensemble[1].address)
        self.addCleanup(session.close)
        self.assertEqual(session.call("setData", set_body(next(iter(self.load.created_through(ensemble[1]))), b"other"))[1], 0)
        self.assertRaisesRegex(AssertionError, "discarded committed writes", self.check_committed_writes_kept)

    def test_a_voter_and_an_observer_keep_what_an_apache_majority_has_lost(self):
        ensemble = self.stop_with_misleading_epoch("paap", observers=(4,))
        # First TRUNC; then snapshots of later epochs; at last from a leader whose vote shows no gap.
        ensemble.start(2, 3)
        self.check_refusal(1, 4)
        write(ensemble[3], "/later")
        self.check_refusal(1, 4)
        ensemble.kill()
        ensemble.start(2, 3)
        self.assertFalse(WRITES & set(read_tree(ensemble[3].address, ())))
        self.check_refusal(1, 4)

        # The operator decides for Paddock's data.
        ensemble.kill()
        for number in (2, 3):
            ensemble.replace(number, ensemble[number].program)
        ensemble.start(1, 2)
        ensemble.start()
        self.assertLessEqual(WRITES, set(ensemble.wait_equal()))

    def stop_with_misleading_epoch(self, layout, **more):
        """Server 3 misses the writes. Its files are then those of a crash in the next epoch's synchronization."""
        ensemble = self.make_mixed(layout, {"initLimit": 300}, **more)
        write(ensemble[3], "/before")
        ensemble.kill(3)
        leader = ensemble.wait_leader()
        for path in sorted(WRITES):
            write(ensemble[leader], path)
        ensemble.wait_equal()
        epoch = int(ensemble[leader].srvr("Zxid"), 16) >> 32
        ensemble.kill()
        for name in ("acceptedEpoch", "currentEpoch"):
            (ensemble[3].settings["dataDir"] / "version-2" / name).write_text(str(epoch + 1))
        return ensemble

    def check_refusal(self, *numbers):
        self.ensemble.start(*numbers, wait=False)
        for number in numbers:
            self.wait_refusal(number)
        self.ensemble.kill(*numbers)

    def wait_refusal(self, number):
        member = self.ensemble[number]
        self.ensemble.wait_for("a refusal", lambda: member.mode() or REFUSAL in member.words("hist"))
        self.assertFalse(member.mode(), f"{member} serves")


if __name__ == "__main__":
    mixed.main()
