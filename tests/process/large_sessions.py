#!/usr/bin/env python3
"""No client stops an ensemble with a transaction that is too large, and catching up needs little memory.

  large_sessions.py SERVER [--directory DIR] [test names]
"""
import os
import re
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble, write
from harness.jute import Writer
from harness.servers import APACHE
from harness.wire import Session, create_body, path_body, set_body

EPHEMERAL = 1
BAD_ARGUMENTS = -8
NODES = 3000
# Together above twice the default jute.maxbuffer.
PATHS = [f"/{number:0999d}" for number in range(NODES)]
LARGER_BUFFER = {"jute.maxbuffer": 8_000_000}


def pipeline(session, op, bodies, window=200):
    """Returns the set of error codes."""
    errors = set()
    for first in range(0, len(bodies), window):
        xids = [session.submit(op, body) for body in bodies[first:first + window]]
        errors.update(session.reply()[2] for _ in xids)
    return errors


def own_many_nodes(member):
    session = Session(member.address)
    assert pipeline(session, "create", [create_body(path, flags=EPHEMERAL) for path in PATHS]) == {0}
    return session


def prove_long_names(session):
    for user in "abc":
        credential = (user * 300_000 + ":secret").encode()
        session.wire.send(struct.pack(">ii", -4, 100) + Writer().int(0).text("digest").buffer(credential).bytes())
        assert session.reply()[2] == 0


def create_with_expanding_acl(session):
    """A request of 60 bytes whose ACL expands to 2.7 MB."""
    prove_long_names(session)
    return session.call("create", create_body("/acl", acl=[(perms, "auth", "") for perms in (29, 30, 31)]))[1]


def peak_mib(member):
    return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{member.pid}/status").read_text())[1]) >> 10


class EnsembleCase(ServerCase):
    def make_ensemble(self, kinds=None, **more):
        ensemble = Ensemble(self.directory, kinds or [cases.options.server] * 3, {"syncLimit": 100}, **more)
        self.addCleanup(ensemble.kill)
        return ensemble.start()

    def assert_without_election(self, ensemble, action):
        def epochs():
            return {int(member.srvr("Zxid"), 16) >> 32 for member in ensemble}
        write(ensemble[1], "/before")
        ensemble.wait_for("one epoch", lambda: len(epochs()) == 1)
        before = epochs()
        action()
        for member in ensemble:
            write(member, f"/after{member.number}")
        self.assertEqual(epochs(), before)

    def assert_nodes_are_gone(self, ensemble):
        for member in ensemble:
            write(member, f"/synced{member.number}")
            children = Session(member.address).call("getChildren", path_body("/"))[2].int()
            self.assertLess(children, 20, member)


class Large(EnsembleCase):
    def test_a_session_too_large_to_list_ends_and_every_watch_fires(self):
        ensemble = self.make_ensemble()
        owner = own_many_nodes(ensemble[1])
        watcher = Session(ensemble[2].address)
        watcher.call("sync", Writer().text("/").bytes())
        self.assertEqual(pipeline(watcher, "exists", [path_body(path, True) for path in PATHS]), {0})
        self.assert_without_election(ensemble, lambda: owner.call("closeSession"))
        self.assert_nodes_are_gone(ensemble)
        watcher.call("exists", path_body("/"))
        self.assertEqual(sorted(path for _, _, path in watcher.events), PATHS)

    def test_an_acl_that_expands_beyond_the_limit_is_refused(self):
        ensemble = self.make_ensemble()
        session = Session(ensemble[ensemble.followers()[0]].address)
        self.assert_without_election(ensemble, lambda: self.assertEqual(create_with_expanding_acl(session), BAD_ARGUMENTS))

    def test_followers_take_oversized_transactions_that_are_already_in_the_log(self):
        """A larger jute.maxbuffer stands in for the versions that logged them whatever the limit was."""
        ensemble = self.make_ensemble(defines=LARGER_BUFFER)
        write(ensemble[1], "/first")
        ensemble.kill(1)
        ensemble.wait_leader()
        ensemble.wait_serving(2, 3)
        own_many_nodes(ensemble[2]).call("closeSession")
        self.assertEqual(create_with_expanding_acl(Session(ensemble[2].address)), 0)
        ensemble.kill()
        for member in ensemble:
            del member.defines["jute.maxbuffer"]
        ensemble.start()
        self.assert_nodes_are_gone(ensemble)
        ensemble.stop()
        ensemble[1].wipe()
        ensemble.start()  # by a snapshot
        self.assert_nodes_are_gone(ensemble)

    def test_a_follower_with_a_smaller_buffer_backs_off_and_names_the_reason(self):
        ensemble = self.make_ensemble()
        ensemble.kill(1)
        ensemble.wait_leader()
        ensemble.wait_serving(2, 3)
        write(ensemble[2], "/large", b"x" * 500_000)
        ensemble[1].defines["jute.maxbuffer"] = 10_000
        ensemble[1].start()
        ensemble.wait_for("the reason", lambda: "Reason: the link to server" in ensemble[1].words("srvr"))
        ensemble[1].wait_logged("event=awaits_servers .*fails repeatedly: .*limit")
        self.assertLess(ensemble[1].log_path.read_text().count("event=link_lost"), 50)


class CatchingUp(EnsembleCase):
    def test_catching_up_takes_less_memory_than_was_missed(self):
        ensemble = self.make_ensemble()
        leader = ensemble[ensemble.wait_leader()]
        away = ensemble[ensemble.followers()[0]]
        write(away, "/node")
        away.terminate()
        before = peak_mib(leader)
        session = Session(leader.address)
        self.assertEqual(pipeline(session, "setData", [set_body("/node", os.urandom(500_000))] * 400, window=4), {0})
        ensemble.start()
        self.assertEqual(Session(away.address).call("getData", path_body("/node"))[1], 0)
        print(f"  peak MiB: {before} at rest, leader {peak_mib(leader)}, follower {peak_mib(away)}", flush=True)
        self.assertLess(max(peak_mib(leader), peak_mib(away)), before + 100)

    def fall_behind_a_large_tree(self):
        """Server 1 holds 100 MB and is down. The others have rewritten the tree until their logs no longer reach it."""
        ensemble = self.make_ensemble(defines={"zookeeper.preAllocSize": 4096})
        session = Session(ensemble[1].address)
        paths = [f"/n{number}" for number in range(200)]
        self.assertEqual(pipeline(session, "create", [create_body(path, os.urandom(500_000)) for path in paths], 4), {0})
        ensemble[1].terminate()
        ensemble.wait_leader()
        ensemble.wait_serving(2, 3)
        session = Session(ensemble[2].address)
        self.assertEqual(pipeline(session, "setData", [set_body(path, os.urandom(500_000)) for path in paths], 4), {0})
        # The log is purged only after a checkpoint, which a slow disk delays. A stop completes it.
        ensemble.stop()
        return ensemble.start(2, 3)

    def test_a_snapshot_replaces_a_large_tree_without_holding_both(self):
        ensemble = self.fall_behind_a_large_tree()
        ensemble.start()
        print(f"  peak MiB with a tree of 100 MB: {[peak_mib(member) for member in ensemble]}", flush=True)
        self.assertTrue((ensemble[1].directory / "data/paddock/wal.1").is_dir(), "no snapshot has begun a new log")
        self.assertLess(peak_mib(ensemble[1]), 200)


class WithApache(EnsembleCase):
    def test_an_apache_follower_deletes_the_nodes_by_itself(self):
        ensemble = self.make_ensemble([APACHE, cases.options.server, cases.options.server])
        if ensemble.wait_leader() == 1:
            ensemble.make_lead(3)
        owner = own_many_nodes(ensemble[2])
        self.assert_without_election(ensemble, lambda: owner.call("closeSession"))
        self.assert_nodes_are_gone(ensemble)
        ensemble.wait_equal()

    def test_both_kinds_of_leader_honour_close_session_txn_disabled(self):
        ensemble = self.make_ensemble([cases.options.server, cases.options.server, APACHE],
                                      defines={"zookeeper.closeSessionTxn.enabled": "false"})
        for leader in (3, 2):
            ensemble.make_lead(leader)
            owner = Session(ensemble[1].address)
            self.assertEqual(owner.call("create", create_body("/lock", flags=EPHEMERAL))[1], 0)
            self.assert_without_election(ensemble, lambda owner=owner: owner.call("closeSession"))
            self.assertNotIn("/lock", ensemble.wait_equal())


if __name__ == "__main__":
    cases.main()
