#!/usr/bin/env python3
"""Ensembles of real servers: killed, stopped and restarted under load, in every part.

  ensemble.py SERVER [--directory DIR] [test names]         SERVER: a paddockd, or 'apache'
"""
import shutil
import socket
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import DEFAULT_STALL_DETECTOR, Ensemble
from harness.tree import read_tree
from harness.wire import Closed, Session, create_body, path_body, set_body

from history import Load


class EnsembleCase(ServerCase):
    SETTINGS = None

    def make_ensemble(self, count, settings=None, **more):
        ensemble = Ensemble(self.directory, [cases.options.server] * count, settings or self.SETTINGS, **more)
        self.addCleanup(ensemble.kill)
        return ensemble.start()


class Together(EnsembleCase):
    def test_what_is_written_through_one_server_is_read_on_each(self):
        ensemble = self.make_ensemble(3)
        for member in ensemble:
            session = Session(member.address)
            self.assertEqual(session.call("create", create_body(f"/by-{member.number}", b"here"))[1], 0)
            session.call("closeSession")
        tree = ensemble.wait_equal()
        self.assertEqual([path for path in sorted(tree) if path.startswith("/by-")], ["/by-1", "/by-2", "/by-3"])

    def test_sequential_numbers_given_through_all_servers_are_unique_and_without_a_gap(self):
        ensemble = self.make_ensemble(3)
        sessions = [Session(member.address) for member in ensemble]
        sessions[0].call("create", create_body("/q"))
        for session in sessions:
            for _ in range(200):
                session.submit("create", create_body("/q/n-", flags=2))
        paths = [session.reply()[3].text() for session in sessions for _ in range(200)]
        self.assertEqual(sorted(paths), [f"/q/n-{i:010d}" for i in range(600)])

    def test_a_session_moves_between_servers_with_what_it_owns(self):
        ensemble = self.make_ensemble(3)
        session = Session(ensemble[1].address, 20000)
        session.call("create", create_body("/mine", flags=1))
        for number in (2, 3, 1, 3):
            moved = session.move(ensemble[number].address)
            self.assertEqual(moved.id, session.id)
            self.assertEqual(moved.call("setData", set_body("/mine", str(number).encode()))[1], 0)
            session = moved
        self.assertEqual(ensemble.wait_equal()["/mine"][0], b"3")
        moved.call("closeSession")
        self.assertNotIn("/mine", ensemble.wait_equal())

    def test_a_silent_session_expires_on_all_servers(self):
        ensemble = self.make_ensemble(3)
        for member in ensemble:
            Session(member.address, 2000).call("create", create_body(f"/of-{member.number}", flags=1))
        began = time.monotonic()
        for member in ensemble:
            ensemble.wait_for("expiry", lambda: not [p for p in read_tree(member.address) if p.startswith("/of-")], 15)
        self.assertGreater(time.monotonic() - began, 1.0)
        ensemble.wait_equal()

    def test_a_server_that_comes_late_catches_up(self):
        ensemble = self.make_ensemble(3)
        late = ensemble.followers()[0]
        ensemble.kill(late)
        with Load(ensemble) as load:
            load.wait_progress(3000)
            ensemble.start(late)
            load.wait_progress(300)
        load.check()

    def test_an_ensemble_without_a_quorum_does_not_serve(self):
        ensemble = self.make_ensemble(3)
        leader = ensemble.wait_leader()
        session = Session(ensemble[leader].address, 10000)
        ensemble.kill(*ensemble.followers())
        ensemble.wait_for("the leader gives up", lambda: ensemble[leader].mode() is None)
        with self.assertRaises((Closed, OSError)):
            session.call("exists", path_body("/"))
        with self.assertRaises((Closed, OSError)):
            Session(ensemble[leader].address, 10000)
        self.assertIn("not currently serving", ensemble[leader].words("srvr"))


class Configured(EnsembleCase):
    def make(self, count, **settings):
        ensemble = Ensemble(self.directory, [cases.options.server] * count, settings=settings)
        self.addCleanup(ensemble.kill)
        return ensemble

    def assert_refused(self, member, *words):
        member.start()
        self.assertNotEqual(member.wait(), 0)
        for word in words:
            self.assertIn(word, member.log_tail(1))

    def test_a_voter_that_may_not_stand_alone_leads_an_ensemble_of_itself(self):
        ensemble = self.make(1, standaloneEnabled="false").start()
        self.assertEqual(ensemble[1].mode(), "leader")
        self.assertEqual(Session(ensemble[1].address).call("create", create_body("/a"))[1], 0)

    def test_an_oracle_beside_groups_is_refused_with_file_line_and_key(self):
        settings = {"oraclePath": "/oracle", "group.1": "1:2:3"}
        self.assert_refused(self.make(3, **settings)[1], "zoo.cfg:", ": oraclePath ")

    def test_a_port_between_servers_that_is_taken_is_refused_by_its_address(self):
        for position, name in ((1, "quorum"), (2, "election")):
            with self.subTest(port=name), socket.socket() as other:
                member = self.make(3)[1]
                port = int(member.settings["server.1"].split(":")[position])
                other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # as the ports were looked for
                other.bind(("127.0.0.1", port))
                other.listen()
                self.assert_refused(member, f"{name} port: cannot listen on 127.0.0.1:{port}")


class Quiet(EnsembleCase):
    """A leader that leaves clients to the others (leaderServes)."""

    def serving(self, count):
        """When so many serve clients: the numbers of those and of those that do not."""
        running = [member for member in self.ensemble if member.is_running]

        def find():
            serving = [member.number for member in running if member.mode()]
            return serving if len(serving) == count else None
        serving = self.ensemble.wait_for(f"{count} that serve", find)
        return serving, [member.number for member in running if member.number not in serving]

    def test_the_leader_serves_nobody_until_it_leads_no_more(self):
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"leaderServes": "no"})
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start(wait=False)
        serving, quiet = self.serving(2)
        leader = self.ensemble[quiet[0]]
        self.assertEqual({self.ensemble[number].mode() for number in serving}, {"follower"})
        self.assertEqual(leader.words("srvr"), "This ZooKeeper instance is not currently serving requests\n")
        self.assertEqual(leader.words("ruok"), "imok")
        with self.assertRaises(Closed):
            Session(leader.address)
        session = Session(self.ensemble[serving[0]].address)
        self.assertEqual(session.call("create", create_body("/a", flags=1))[1], 0)
        # Of the two that are left one leads. The third serves again when it follows.
        leader.kill()
        self.serving(1)
        leader.start()
        self.ensemble.wait_for("its service", lambda: leader.mode() == "follower")
        self.assertEqual(session.move(leader.address).call("setData", set_body("/a", b""))[1], 0)


class Initialized(EnsembleCase):
    """With db.autocreate=false a server without data is not taken for a new one (its operator says so by a file)."""

    def make(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, defines={"zookeeper.db.autocreate": "false"})
        self.addCleanup(ensemble.kill)
        return ensemble

    def initialize(self, member):
        directory = Path(member.settings["dataDir"])
        directory.mkdir(parents=True, exist_ok=True)
        (directory / "initialize").touch()
        return directory / "initialize"

    def test_new_servers_that_are_said_to_be_form_an_ensemble(self):
        ensemble = self.make()
        files = [self.initialize(member) for member in ensemble]
        ensemble.start()
        self.assertEqual([file.exists() for file in files], [False] * 3)
        self.assertEqual(Session(ensemble[1].address).call("create", create_body("/a"))[1], 0)
        ensemble.kill()
        ensemble.start()
        self.assertEqual(Session(ensemble[2].address).call("exists", path_body("/a"))[1], 0)

    def test_an_empty_server_does_not_count_but_is_given_all(self):
        ensemble = self.make()
        for member in ensemble:
            self.initialize(member)
        ensemble.start()
        self.assertEqual(Session(ensemble[1].address).call("create", create_body("/a"))[1], 0)
        ensemble.wait_equal()
        ensemble.kill(2, 3)
        shutil.rmtree(ensemble[3].settings["dataDir"])
        ensemble.start(3, wait=False)
        # It would be the second of three.
        time.sleep(3)
        self.assertEqual([ensemble[1].mode(), ensemble[3].mode()], [None, None])
        ensemble.start(2)
        ensemble.wait_serving()
        self.assertEqual(Session(ensemble[3].address).call("exists", path_body("/a"))[1], 0)
        ensemble.kill(2)
        ensemble.wait_serving(1, 3)


class Killed(EnsembleCase):
    SETTINGS = DEFAULT_STALL_DETECTOR
    ROUNDS = 5

    def test_the_leader_again_and_again(self):
        ensemble = self.make_ensemble(3)
        with Load(ensemble) as load:
            for _ in range(self.ROUNDS):
                load.wait_progress()
                leader = ensemble.wait_leader()
                ensemble.kill(leader)
                load.wait_progress()
                ensemble.start(leader)
        load.check()
        self.assertEqual(load.expired, 0)

    def test_a_follower_again_and_again(self):
        ensemble = self.make_ensemble(3)
        with Load(ensemble) as load:
            for _ in range(self.ROUNDS):
                load.wait_progress()
                follower = ensemble.wait_for("a follower", ensemble.followers)[0]
                ensemble.kill(follower)
                load.wait_progress()
                ensemble.start(follower)
        load.check()
        self.assertEqual(load.expired, 0)

    def test_a_majority_with_and_without_the_leader(self):
        ensemble = self.make_ensemble(3)
        with Load(ensemble) as load:
            for with_leader in (True, False, True):
                load.wait_progress()
                leader = ensemble.wait_leader()
                followers = [number for number in (1, 2, 3) if number != leader]
                gone = [leader, followers[0]] if with_leader else followers
                ensemble.kill(*gone)
                ensemble.start(*gone, wait=False)
                ensemble.wait_serving()
        load.check()

    def test_all_at_once(self):
        ensemble = self.make_ensemble(3)
        with Load(ensemble) as load:
            for _ in range(self.ROUNDS):
                load.wait_progress()
                ensemble.kill()
                ensemble.start()
        load.check()

    def test_two_of_five(self):
        ensemble = self.make_ensemble(5)
        with Load(ensemble) as load:
            for _ in range(2):
                load.wait_progress()
                leader = ensemble.wait_leader()
                gone = [leader, ensemble.followers()[0]]
                ensemble.kill(*gone)
                load.wait_progress()
                ensemble.start(*gone)
        load.check()


class Stopped(EnsembleCase):
    SETTINGS = DEFAULT_STALL_DETECTOR

    def test_a_leader_that_comes_back_follows_and_has_committed_nothing_meanwhile(self):
        ensemble = self.make_ensemble(3)
        with Load(ensemble) as load:
            load.wait_progress()
            old = ensemble.wait_leader()
            others = [number for number in (1, 2, 3) if number != old]
            ensemble[old].pause()
            ensemble.wait_leader(others)
            load.wait_progress()
            ensemble[old].resume()
            ensemble.wait_for("the old leader follows", lambda: ensemble[old].mode() == "follower")
            load.wait_progress()
        load.check()

    def test_a_leader_that_comes_back_answers_nothing_of_the_past_to_what_it_was_asked_meanwhile(self):
        ensemble = self.make_ensemble(3)
        old = ensemble.wait_leader()
        others = [number for number in (1, 2, 3) if number != old]
        session = Session(ensemble[old].address, 20000)
        session.call("create", create_body("/a", b"old"))
        ensemble[old].pause()
        new = ensemble.wait_leader(others)
        ensemble.wait_serving(new)
        self.assertEqual(Session(ensemble[new].address, 20000).call("setData", set_body("/a", b"new"))[1], 0)
        session.submit("getData", path_body("/a"))
        time.sleep(4)  # longer than syncLimit and two ticks: the bound of a leader that has lost its quorum
        ensemble[old].resume()
        try:
            _, _, err, reader = session.reply()
            self.assertEqual((err, reader.buffer()), (0, b"new"))
        except Closed:
            pass

    def test_a_follower_that_comes_back_catches_up(self):
        ensemble = self.make_ensemble(3)
        with Load(ensemble) as load:
            load.wait_progress()
            follower = ensemble.followers()[0]
            ensemble[follower].pause()
            load.wait_progress(1000)
            time.sleep(4)  # longer than syncLimit: the leader has given it up
            ensemble[follower].resume()
            ensemble.wait_serving(follower)
            load.wait_progress()
        load.check()

    def test_all_one_after_the_other_in_any_order(self):
        ensemble = self.make_ensemble(3)
        with Load(ensemble, timeout_ms=60000) as load:
            for order in ((1, 2, 3), (3, 1, 2), (2, 3, 1)):
                load.wait_progress()
                for number in order:
                    ensemble[number].pause()
                time.sleep(1)
                for number in reversed(order):
                    ensemble[number].resume()
                ensemble.wait_serving()
        load.check()


def epoch_of(member):
    zxid = next(line for line in member.words("srvr").splitlines() if line.startswith("Zxid: "))
    return int(zxid.removeprefix("Zxid: "), 16) >> 32


class RolledOver(EnsembleCase):
    def test_a_counter_that_is_used_up_costs_no_connection(self):
        # Long enough epochs: a server that the machine holds up for a whole one is left behind, and has to join anew.
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, defines={"paddock.lastCounter": "3000"})
        self.addCleanup(ensemble.kill)
        ensemble.start()
        leader = ensemble.wait_leader()
        epoch = epoch_of(ensemble[leader])
        with Load(ensemble) as load:
            load.wait_progress(20000, seconds=120)
        load.check()
        self.assertGreater(epoch_of(ensemble[leader]) - epoch, 5)
        self.assertEqual(ensemble.wait_leader(), leader)
        self.assertEqual(load.expired, 0)
        self.assertEqual(load.moves, 0)


class Restarted(EnsembleCase):
    SETTINGS = DEFAULT_STALL_DETECTOR

    def test_one_after_the_other_under_load_without_a_lost_session(self):
        ensemble = self.make_ensemble(3)
        with Load(ensemble) as load:
            for _ in range(2):
                for number in (1, 2, 3):
                    load.wait_progress()
                    self.assertEqual(ensemble[number].terminate(), 0 if not self.is_apache else 143)
                    load.wait_progress()
                    ensemble.start(number)
        load.check()
        self.assertEqual(load.expired, 0)

    def test_passwords_become_secret_and_the_secret_is_changed_without_a_lost_session(self):
        if self.is_apache:
            self.skipTest("Apache ZooKeeper computes passwords from ids")
        first, second = "1" * 64, "2" * 64
        ensemble = self.make_ensemble(3)
        with Load(ensemble) as load:
            steps = ("zookeeper", first), (first, "zookeeper"), (first, second), (second, first), (second,)
            for lines in steps:
                for number in (1, 2, 3):
                    load.wait_progress()
                    ensemble[number].terminate()
                    secrets = ensemble[number].directory / "session-secrets"
                    secrets.write_text("\n".join(lines))
                    secrets.chmod(0o600)
                    ensemble[number].settings["sessionSecretFile"] = secrets
                    load.wait_progress()
                    ensemble.start(number)
        load.check()
        self.assertEqual(load.expired, 0)

    def test_five_servers_one_after_the_other(self):
        ensemble = self.make_ensemble(5)
        with Load(ensemble) as load:
            for number in range(1, 6):
                ensemble[number].terminate()
                load.wait_progress()
                ensemble.start(number)
        load.check()


if __name__ == "__main__":
    cases.main()
