#!/usr/bin/env python3
"""A follower answers a write whose acknowledgements cannot reach the leader, and nobody misses that write (rule "follower commit").

  follower_commit.py SERVER --shim SLOW_SYNC_SHIM [test names]

Relays hold the messages, and syncLimit is ten minutes, so no result depends on the machine's speed.
"""
import contextlib
import itertools
import re
import socket
import sys
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor, wait
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PATIENT, EtcdEnsemble
from harness.jute import Writer
from harness.links import Link, route_quorum
from harness.servers import free_port, preload_environment
from harness.wire import Session, create_body, path_body, read_stat, set_body
from slow_peers import SETTINGS

KEY = "/key"
SETTING = "paddock.followerCommit"
ENABLED = {SETTING: "true"}
ATTEMPTS, ATTEMPT_S = 10, 3
WRONG_RESPONSE_S = 0.5  # the time that a server gets to respond too early


class HoldingLink(Link):
    """`flows` holds both directions. `to_leader` holds one, and is cleared when the learner has sent `last_bytes`."""

    def __init__(self, target):
        self.last_bytes = None
        self.to_leader = threading.Event()
        self.to_leader.set()
        self._sockets = []
        super().__init__(target)

    def relay(self, source, sink):
        self._sockets.append(source)
        with contextlib.suppress(OSError):
            is_from_learner = source.getsockname()[1] == self.port
            while data := source.recv(1 << 20):
                self.flows.wait()
                if is_from_learner:
                    self.to_leader.wait()
                    if self.last_bytes and self.last_bytes in data:
                        self.to_leader.clear()
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def release(self):
        self.last_bytes = None
        self.to_leader.set()
        self.flows.set()

    def cut(self):
        """Breaks the connections, and loses what is held."""
        for end in list(self._sockets):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        self.release()


def get(session):
    _, error, reader = session.call("getData", path_body(KEY))
    assert error == 0, error
    return reader.buffer().decode()


def sync_and_get(session):
    assert session.call("sync", Writer().text(KEY).bytes())[1] == 0
    return get(session)


def value_in_snapshot(member):
    url = f"http://127.0.0.1:{member.settings['admin.serverPort']}/commands/snapshot"
    with urllib.request.urlopen(urllib.request.Request(url, headers={"Authorization": "ip"}), timeout=120) as response:
        assert "may_be_stale" not in response.headers
        return re.search(rb"initial|value-\d{4}", response.read())[0].decode()


class FollowerCommit(cases.ServerCase):
    def start(self, settings=ENABLED):
        self.pool = ThreadPoolExecutor(4)
        self.addCleanup(self.pool.shutdown)
        self.ensemble = EtcdEnsemble(self.directory, [cases.options.server] * 3, SETTINGS | PATIENT | settings)
        self.addCleanup(self.ensemble.kill)
        for member in self.ensemble:
            member.environment.update(preload_environment(cases.options.shim), PADDOCK_SLOW_FILE=str(member.directory / "slow"))
            member.settings.update({"admin.enableServer": "true", "admin.serverPort": free_port()})
        links = route_quorum(self.ensemble, HoldingLink)
        self.leader = self.ensemble[self.ensemble.start().wait_etcd().wait_leader()]
        self.follower, self.other = (self.ensemble[number] for number in self.ensemble.others(self.leader.number))
        self.links = [links[member.number, self.leader.number] for member in (self.follower, self.other)]
        self.values = (f"value-{number:04}" for number in itertools.count(1))
        self.writer, *self.readers = (self.session(member) for member in (self.follower, self.leader, self.other))
        self.assertEqual(self.writer.call("create", create_body(KEY, b"initial"))[1], 0)

    def session(self, member):
        session = Session(member.address, 600_000, socket_timeout=120)
        self.addCleanup(session.close)
        return session

    def set(self, value):
        self.assertEqual(self.writer.call("setData", set_body(KEY, value.encode()))[1], 0)

    def begin_held(self, write):
        """Only the request reaches the leader, and only the follower gets the proposal. Returns the value and a future."""
        for session in (*self.readers, self.writer):
            sync_and_get(session)
        value, (own_link, other_link) = next(self.values), self.links
        own_link.last_bytes = value.encode()
        other_link.flows.clear()
        written = self.pool.submit(write, value)
        self.ensemble.wait_for("the forwarded request", lambda: not own_link.to_leader.is_set())
        return value, written

    def release(self):
        for link in self.links:
            link.release()

    def write_held(self, write):
        """Returns the value, with the links still held. A follower waits for the COMMIT if the machine has stalled for a second,
        so there are several attempts."""
        for _ in range(ATTEMPTS):
            value, written = self.begin_held(write)
            if wait([written], ATTEMPT_S).done:
                written.result()
                return value
            self.release()
            written.result()
        raise AssertionError(f"no write was answered without a COMMIT\n{self.ensemble.describe()}")

    def assert_all_return(self, value, reads):
        """The other follower first gets its link back with a blocked disk. It confirms the leader, but cannot commit the write."""
        blocked = self.other.directory / "slow"
        blocked.touch()
        results = [self.pool.submit(read) for read in reads]
        self.links[1].release()
        wait(results, WRONG_RESPONSE_S)
        blocked.unlink()
        self.assertEqual([result.result() for result in results], [value] * len(reads))

    def test_the_follower_answers_before_the_leader_commits_and_a_sync_elsewhere_includes_the_write(self):
        self.start()
        value = self.write_held(self.set)
        self.assertEqual(get(self.writer), value)
        self.assertNotEqual(get(self.readers[0]), value)
        self.assert_all_return(value, [partial(sync_and_get, reader) for reader in self.readers])

    def test_linearizable_reads_turn_it_on_and_include_the_write(self):
        self.start({"paddock.linearizableReads": "true"})
        self.assert_all_return(self.write_held(self.set), [partial(get, reader) for reader in self.readers])

    def test_etcd_gets_elsewhere_include_the_put(self):
        self.start()
        writer, *readers = (self.ensemble.gateway(member.number) for member in (self.follower, self.leader, self.other))
        self.assert_all_return(self.write_held(partial(writer.put, KEY)), [partial(reader.get, KEY) for reader in readers])

    def test_snapshots_elsewhere_include_the_write(self):
        self.start()
        self.assert_all_return(self.write_held(self.set), [partial(value_in_snapshot, member) for member in (self.leader, self.other)])

    def test_without_the_setting_the_snapshot_of_a_lagging_follower_includes_the_write(self):
        self.start({})
        self.links[1].flows.clear()
        value = next(self.values)
        self.set(value)
        snapshot = self.pool.submit(value_in_snapshot, self.other)
        wait([snapshot], WRONG_RESPONSE_S)
        self.release()
        self.assertEqual(snapshot.result(), value)

    def test_the_leader_accepts_the_writer_at_its_first_attempt_and_shows_it_the_write(self):
        def reconnect_and_get():
            self.writer.close()
            with contextlib.closing(self.writer.move(self.leader.address, seconds=0)) as moved:
                return get(moved)

        self.start()
        self.assert_all_return(self.write_held(self.set), [reconnect_and_get])

    def assert_survives_the_death_of(self, *members):
        value = self.write_held(self.set)
        self.ensemble.kill(*(member.number for member in members))
        for link in self.links:
            link.cut()
        self.ensemble.start(self.follower.number).wait_leader()
        self.ensemble.start().wait_equal()
        for member in self.ensemble:
            reader = self.session(member).call("getData", path_body(KEY))[2]
            self.assertEqual(reader.buffer().decode(), value, member)
            self.assertEqual(f"value-{read_stat(reader)['version']:04}", value, "each write is applied once")

    def test_the_write_survives_the_leaders_death(self):
        self.start()
        self.assert_survives_the_death_of(self.leader)

    def test_the_write_survives_the_leaders_death_and_the_followers_restart(self):
        self.start()
        self.assert_survives_the_death_of(self.leader, self.follower)

    def assert_follower_waits(self):
        value, written = self.begin_held(self.set)
        self.assertFalse(wait([written], ATTEMPT_S).done)
        self.release()
        written.result()
        self.assertEqual(get(self.writer), value)

    def test_by_default_the_follower_waits_for_the_commit(self):
        self.start({})
        self.assert_follower_waits()

    def test_the_setting_takes_precedence_over_linearizable_reads(self):
        self.start({"paddock.linearizableReads": "true", SETTING: "false"})
        self.assert_follower_waits()

    def test_the_first_voter_that_restarts_without_the_setting_turns_it_off_for_all(self):
        self.start()
        self.ensemble.kill(self.other.number)
        del self.other.settings[SETTING]
        self.ensemble.start(self.other.number).wait_etcd()
        self.readers[1] = self.session(self.other)
        self.assert_follower_waits()


if __name__ == "__main__":
    cases.main()
