#!/usr/bin/env python3
"""A server that comes back is brought up to date by a leader of the other kind: DIFF, TRUNC and SNAP in both directions.

  rejoined.py SERVER [--apache apache-3.9.5] [--directory DIR] [test names]         SERVER: a paddockd
"""
import re

import mixed
from harness.ensemble import write
from harness.wire import Session, create_body
from mixed import MixedCase

from process.history import Load

# What 3.8.0 and 3.9.5 say as leader (of TRUNC nothing) and as follower.
SENT = {"diff": "Sending DIFF", "snap": "Sending snapshot"}
TAKEN = {"diff": "Getting a diff", "trunc": "Truncating log", "snap": "Getting a snapshot"}


class Rejoined(MixedCase):
    """Server 3 is of one kind, the others of the other."""

    def test_paddock_by_a_diff(self):
        self.late("aap", "diff")

    def test_paddock_by_trunc(self):
        self.with_a_tail("aap", "trunc", writes=0)

    def test_paddock_by_a_snapshot_instead_of_its_tail(self):
        self.with_a_tail("aap", "snap", writes=5)

    def test_apache_by_a_diff(self):
        self.late("ppa", "diff")

    def test_apache_by_trunc(self):
        self.with_a_tail("ppa", "trunc", writes=0)

    def test_apache_by_trunc_and_what_came_after(self):
        self.with_a_tail("ppa", "trunc", writes=5)

    def test_paddock_with_an_empty_disk_under_load(self):
        """It takes the snapshot under an id that has no vote, and comes back as itself (rule "forgotten promises"). How it is
        brought up to date then is the Java leader's choice: it remembers 500 transactions."""
        ways = self.with_an_empty_disk("aap")
        self.assertIn(ways, (["snap", "diff"], ["snap", "snap"]))

    def test_apache_with_an_empty_disk_under_load(self):
        """A JVM on a busy machine has needed 11 s for the snapshot. Past initLimit it would come again, for a diff."""
        self.assertEqual(self.with_an_empty_disk("ppa", {"initLimit": 300}), ["snap"])

    def with_an_empty_disk(self, layout, settings=None):
        """Its snapshot is written while the leader goes on; no digest differs behind it."""
        ensemble = self.make_mixed(layout, settings)
        ensemble.kill(3)
        ensemble.wait_leader((1, 2))
        ensemble.wait_serving(1, 2)
        with Load(ensemble, workers=3, window=3) as load:
            load.wait_progress(2000)
            before = {member.number: len(log_of(member)) for member in ensemble}
            ensemble.replace(3, ensemble[3].program)
            ensemble.start(3)
            load.wait_progress(500)
        self.check_agreement(ensemble, load.check())
        return self.ways_of_synchronisation(ensemble, before)

    def late(self, layout, expected):
        ensemble = self.make_mixed(layout)
        write(ensemble[3], "/before")
        ensemble.kill(3)
        leader = ensemble.wait_leader()
        for number in range(100):
            write(ensemble[leader], f"/n-{number}")
        self.come_back(ensemble, expected)

    def with_a_tail(self, layout, expected, writes):
        """The leader, 3, has logged what nobody else has; the others have gone on without it."""
        ensemble = self.make_mixed(layout)
        ensemble.make_lead(3)
        write(ensemble[1], "/committed")
        ensemble.wait_equal()
        session = Session(ensemble[3].address, 20000)
        for follower in (1, 2):
            ensemble[follower].pause()
        for number in range(5):
            session.submit("create", create_body(f"/tail-{number}"))
        ensemble.wait_for("the tail in the leader's log", lambda: has_logged(ensemble[3], b"/tail-4"))
        ensemble.kill()
        ensemble.start(1, 2)
        for number in range(writes):
            write(ensemble[1], f"/later-{number}")
        tree = self.come_back(ensemble, expected)
        self.assertIn("/committed", tree)
        self.assertEqual([path for path in tree if path.startswith("/tail")], [])

    def come_back(self, ensemble, expected):
        before = {member.number: len(log_of(member)) for member in ensemble}
        ensemble.start(3)
        for member in ensemble:
            write(member, f"/together-{member.number}")
        tree = ensemble.wait_equal()
        self.assertEqual(self.ways_of_synchronisation(ensemble, before), [expected])
        return tree

    def ways_of_synchronisation(self, ensemble, before):
        """In order, as those of Apache ZooKeeper tell it, of what they have sent or taken."""
        said = "".join(log_of(member)[before[member.number]:] for member in ensemble if member.is_apache)
        if ensemble[3].is_apache:
            return in_order(TAKEN, said)
        self.assertIn("Synchronizing with Learner sid: 3", said)
        return in_order(SENT, said) or ["trunc"]


def in_order(ways, said):
    found = {at.start(): way for way, words in ways.items() for at in re.finditer(words, said)}
    return [found[at] for at in sorted(found)]


def has_logged(member, text):
    files = member.settings["dataDir"].rglob("*")
    return any(text in file.read_bytes() for file in files if file.is_file() and "log" in file.name + file.parent.name)


def log_of(member):
    return member.log_path.read_text(errors="replace")


if __name__ == "__main__":
    mixed.main()
