#!/usr/bin/env python3
"""Observers of one kind that follow followers of the other (observerMasterPort).

  observer_master.py SERVER [--apache apache-3.9.5] [--directory DIR] [test names]         SERVER: a paddockd
"""
import mixed
from exercise import DEFINES, Exercise
from harness.ensemble import write
from harness.masters import MasterEnsemble
from harness.wire import Session, create_body, path_body, set_body
from mixed import PATIENCE, MixedCase

LONG_MS = 60000  # nobody pings these sessions while the ensemble is busy


class ObserverMaster(MixedCase):
    def make(self, layout):
        self.ensemble = MasterEnsemble(self.directory, self.programs(layout), 2, PATIENCE, defines=DEFINES)
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start()
        return self.ensemble.wait_mastered()

    def everything_goes_on(self, layout):
        """Whatever clients do goes through every server; then a master and the leader die in turn, and come back. The
        sessions that observers serve live on."""
        masters = self.make(layout)
        ensemble = self.ensemble
        Exercise(self, ensemble, "all").run()
        self.check_agreement(ensemble)
        session = Session(ensemble[4].address, LONG_MS)
        self.assertEqual(session.call("create", create_body("/mine", flags=1))[1], 0)
        for victim in (masters[4], ensemble.wait_leader()):
            ensemble.kill(victim)
            ensemble.wait_leader()
            ensemble.wait_mastered()
            ensemble.wait_serving(*[member.number for member in ensemble if member.is_running])
            session = session.move(ensemble[4].address)
            self.assertEqual(session.call("setData", set_body("/mine", b"%d" % victim))[1], 0)
            for number in range(20):
                write(ensemble[5], f"/without-{victim}-{number}")
            ensemble.start(victim)
            ensemble.wait_equal()
        for observer in (4, 5):
            ensemble.kill(observer)
            for number in range(20):
                write(ensemble[ensemble.wait_leader()], f"/{observer}-was-away-{number}")
            ensemble.start(observer)
            session = session.move(ensemble[4].address)
        ensemble.wait_mastered()
        self.assertIn("/mine", ensemble.wait_equal())

    def test_observers_of_apache_follow_paddock(self):
        self.everything_goes_on("pppaa")

    def test_writes_right_behind_a_sync_are_answered_through_apache(self):
        """An observer of Apache ZooKeeper answers nothing any more when such a write comes back before the sync."""
        self.make("pppaa")
        for observer in (4, 5):
            session = Session(self.ensemble[observer].address, LONG_MS)
            self.assertEqual(session.call("create", create_body(f"/{observer}"))[1], 0)
            for number in range(200):
                asked = [session.submit("sync", path_body("/")), session.submit("setData", set_body(f"/{observer}", b"%d" % number))]
                self.assertEqual([session.reply()[::2] for _ in asked], [(xid, 0) for xid in asked])

    def test_paddock_observers_follow_apache(self):
        self.everything_goes_on("aaapp")

    def test_observers_of_both_kinds_follow_followers_of_both_kinds(self):
        masters = self.make("papap")
        Exercise(self, self.ensemble, "all").run()
        self.check_agreement(self.ensemble)
        self.remark(f"led by {self.ensemble.wait_leader()}, observers and their masters {masters}")


if __name__ == "__main__":
    mixed.main()
