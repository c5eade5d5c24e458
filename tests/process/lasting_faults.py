#!/usr/bin/env python3
"""A healthy quorum commits while the other servers stay broken: lasting_faults.py SERVER --shim SLOW_SYNC_SHIM [test names].

initLimit is ten minutes here, so no test passes by waiting for it.
"""
import socket
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble, write
from harness.servers import preload_environment
from harness.wire import Session, set_body

SETTINGS = {"tickTime": 1000, "initLimit": 600, "syncLimit": 600}
QUORUM_PORT, ELECTION_PORT = 1, 2  # fields of a server line


class LastingFaults(cases.ServerCase):
    def start(self, count, **settings):
        self.ensemble = Ensemble(self.directory, [cases.options.server] * count, {**SETTINGS, **settings})
        self.addCleanup(self.ensemble.kill)
        for member in self.ensemble:
            member.environment.update(preload_environment(cases.options.shim),
                                      PADDOCK_SLOW_FILE=str(self.hang_file(member)))
        self.ensemble.start()
        leader = self.ensemble[self.ensemble.wait_leader()]
        return leader, [member for member in self.ensemble if member is not leader]

    def hang_file(self, member):
        """The member's syncs block while this file exists."""
        return self.directory / f"hangs{member.number}"

    def session(self, member):
        session = Session(member.address, 60_000)
        self.addCleanup(session.close)
        return session

    def misdirect(self, source, target, fields, refuses):
        """From its next start, `source` dials a port that refuses connections or never answers, instead of `target`."""
        line = self.ensemble[source].settings[f"server.{target}"].split(":")
        for field in fields:
            dead_end = socket.socket()
            self.addCleanup(dead_end.close)
            dead_end.bind(("127.0.0.1", 0))
            if not refuses:
                dead_end.listen()
            line[field] = str(dead_end.getsockname()[1])
        self.ensemble[source].settings[f"server.{target}"] = ":".join(line)

    def crash_all(self):
        """No server begins another epoch meanwhile, so their ids decide the next election."""
        for member in self.ensemble:
            member.pause()
        self.ensemble.kill()

    def restart_with_best_candidate(self, best, others):
        """`best` starts first, so that the others hear its vote."""
        self.ensemble.start(best, wait=False)
        self.ensemble.wait_for("its start", lambda: self.ensemble[best].log_path.read_text().count("event=listening") > 1)
        self.ensemble.start(*others, wait=False)

    def assert_commit_among(self, members):
        numbers = [member.number for member in members]
        self.ensemble.wait_leader(numbers)
        self.ensemble.wait_serving(*numbers)
        write(members[0], "/after")

    def test_a_leader_with_a_hung_disk_hands_over_and_follows_when_the_disk_recovers(self):
        leader, others = self.start(3, syncLimit=4)
        client = self.session(others[0])
        self.hang_file(leader).touch()
        self.assertEqual(client.call("setData", set_body("/", b"x"))[1], 0)
        self.assert_commit_among(others)
        self.hang_file(leader).unlink()
        self.ensemble.wait_for("the old leader follows", lambda: leader.mode() == "follower")
        self.assertIn("disk has completed no write within syncLimit", leader.log_path.read_text())
        self.ensemble.wait_equal()

    def test_a_leader_with_a_hung_disk_makes_way_for_a_voter_that_cannot_reach_it(self):
        leader, (stays, returns) = self.start(3, syncLimit=4)
        returns.kill()
        self.misdirect(returns.number, leader.number, [QUORUM_PORT], refuses=True)
        client = self.session(stays)
        self.hang_file(leader).touch()
        client.submit("setData", set_body("/", b"x"))
        returns.start()
        self.assert_commit_among([stays, returns])

    def test_a_majority_gives_up_a_candidate_that_only_one_of_them_reaches(self):
        self.start(5)
        self.crash_all()
        for number in (1, 2):
            self.misdirect(number, 5, [QUORUM_PORT], refuses=True)
            self.misdirect(number, 5, [ELECTION_PORT], refuses=False)
            self.misdirect(5, number, [QUORUM_PORT, ELECTION_PORT], refuses=True)
        self.restart_with_best_candidate(5, (3, 2, 1))
        self.assert_commit_among([self.ensemble[number] for number in (1, 2, 3)])

    def test_a_majority_gives_up_a_candidate_whose_quorum_port_is_blocked(self):
        self.start(3)
        self.crash_all()
        for number in (1, 2):
            self.misdirect(number, 3, [QUORUM_PORT], refuses=True)
        self.restart_with_best_candidate(3, (1, 2))
        self.assert_commit_among([self.ensemble[1], self.ensemble[2]])

    def test_a_stopping_leader_names_no_frozen_successor(self):
        leader, (*others, frozen) = self.start(5)
        frozen.pause()
        leader.terminate()
        self.assert_commit_among(others)
        for member in others:
            self.assertNotIn(f"lost server {frozen.number}", member.log_path.read_text().partition("transferred")[2])

    def test_a_stopping_leader_names_no_successor_whose_idle_disk_hangs(self):
        leader, (*others, hung) = self.start(5)
        self.hang_file(hung).touch()
        leader.terminate()
        self.assert_commit_among(others)
        self.assertRegex(leader.log_path.read_text(), rf"it is stopping; server [^{hung.number}] takes over")


if __name__ == "__main__":
    cases.main()
