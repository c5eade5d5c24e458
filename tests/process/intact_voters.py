#!/usr/bin/env python3
"""An ensemble serves without an operator when its connected servers provably have every committed write.

  intact_voters.py SERVER [--directory DIR] [test names]         SERVER: a paddockd
"""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.servers import APACHE
from process.histories import HistoryCase


class Paddock(HistoryCase):
    def assert_running_servers_hold(self, ensemble, *names):
        self.write(next(member for member in ensemble if member.is_running), "later")
        self.assertLessEqual({f"/{name}" for name in (*names, "later")}, set(ensemble.wait_equal()))

    def start_with_a_lagging_server(self, count):
        """Returns a stopped ensemble, in which only server 1 lacks the node /last."""
        ensemble = self.make(count).start()
        self.write(ensemble[1], "first")
        ensemble.wait_equal()
        ensemble.kill(1)
        self.write(ensemble[2], "last")
        ensemble.wait_equal()
        ensemble.kill()
        return ensemble

    def test_one_of_two_voters_is_wiped(self):
        ensemble = self.make(2).start()
        self.write(ensemble[1], "first")
        for number in (1, 2):
            ensemble.kill(number)
            ensemble.replace(number, cases.options.server)
            ensemble.start()
            self.assert_running_servers_hold(ensemble, "first")

    def test_one_of_four_voters_is_dead_and_one_is_wiped(self):
        ensemble = self.start_with_a_lagging_server(4)
        ensemble.replace(3, cases.options.server)
        ensemble.start(1, 2, 3)
        self.assert_running_servers_hold(ensemble, "first", "last")

    def test_six_voters_are_cut_to_three(self):
        ensemble = self.start_with_a_lagging_server(6)
        for number in (1, 2, 3):
            self.with_servers(ensemble[number], 1, 2, 3)
        ensemble.start(1, 2, 3)
        self.assert_running_servers_hold(ensemble, "first", "last")

    def test_lagging_observers_become_the_voters_and_get_the_last_write(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 6, observers=(4, 5, 6))
        self.addCleanup(ensemble.kill)
        ensemble.start()
        self.write(ensemble[1], "first")
        ensemble.wait_equal()
        ensemble.kill(4, 5, 6)
        self.write(ensemble[1], "last")
        ensemble.kill()
        for member in ensemble:
            member.settings["peerType"] = "observer" if member.number <= 3 else "participant"
            for number in range(1, 7):
                addresses = member.settings[f"server.{number}"].removesuffix(":observer")
                member.settings[f"server.{number}"] = addresses + (":observer" if number <= 3 else "")
        ensemble.start()
        self.assert_running_servers_hold(ensemble, "first", "last")
        ensemble.wait_for("three observers", lambda: [ensemble[n].mode() for n in (1, 2, 3)] == ["observer"] * 3)


class UnderApache(HistoryCase):
    def test_an_empty_server_votes_without_waiting_for_sync_limit(self):
        """syncLimit is ten minutes, which is far more than this test waits."""
        ensemble = Ensemble(self.directory, [APACHE] * 3, {"syncLimit": 3000})
        self.addCleanup(ensemble.kill)
        ensemble.start(2, 3)
        self.write(ensemble[2], "first")
        ensemble.replace(1, cases.options.server)
        ensemble.start(1)
        ensemble.wait_for("a follower", lambda: ensemble[1].mode() == "follower")
        ensemble.kill(5 - ensemble.wait_leader())
        self.write(ensemble[1], "later")
        self.assertLessEqual({"/first", "/later"}, set(ensemble.wait_equal()))


if __name__ == "__main__":
    cases.main()
