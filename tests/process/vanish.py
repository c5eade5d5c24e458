#!/usr/bin/env python3
"""A server whose machine is gone, at the settings that ZooKeeper's documentation gives: no process there says goodbye.

  vanish.py SERVER [--directory DIR] [--shell CLIENT] [--busy SECONDS] [test names]
  vanish.py SERVER --measure COUNT          prints how many ms it takes until a new session can write, so many times

Runs itself in namespaces, as partition.py does. SERVER: a paddockd or 'apache'.
"""
import functools
import json
import os
import re
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import STALL_KEY, Ensemble, Member
from harness.wire import Closed, Session, create_body, path_body
from history import Load
from partition import Network, enter_namespaces, host, sh

COUNT = 3
CLIENTS = COUNT + 1  # a machine for clients
SETTINGS = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5, "minSessionTimeout": 4000}
SYNC_LIMIT_S = 10
# A test machine may be four times slower than that takes, and still there is no doubt that nobody waited for syncLimit.
EARLY_S = 5
EPHEMERAL = 1
TIMEOUT_MS = 4000


class Machines(Network):
    """What is sent to a machine that has vanished is lost, and it says nothing."""

    def vanish(self, number):
        for rule in (f"to {host(number)} blackhole", f"from {host(number)} blackhole"):
            sh(f"ip rule add {rule}")
            self.cuts.append(rule)

    def come_back(self, number):
        for rule in [rule for rule in self.cuts if rule.endswith(f" {host(number)} blackhole")]:
            sh(f"ip rule del {rule}")
            self.cuts.remove(rule)


@functools.cache
def machines():
    """Those of all tests."""
    return Machines(CLIENTS)


def write_somewhere(members, path, seconds=60):
    """The first write of a session that did not exist before."""
    deadline = time.monotonic() + seconds
    attempt = 0
    while time.monotonic() < deadline:
        attempt += 1
        try:
            session = Session(members[attempt % len(members)].address, socket_timeout=20)
            if session.id and session.call("create", create_body(f"{path}-{attempt}"))[1] == 0:
                return session
        except (Closed, OSError):
            pass
        time.sleep(0.002)
    raise AssertionError(f"no write within {seconds} s")


class Vanished(ServerCase):
    @classmethod
    def setUpClass(cls):
        cls.network = machines()

    def make_ensemble(self, kinds=None, settings=None):
        self.addCleanup(self.network.heal)
        kinds = kinds or [cases.options.server] * COUNT
        ensemble = Ensemble(self.directory, kinds, {**SETTINGS, **(settings or {})}, hosts=self.network.places(len(kinds)))
        self.addCleanup(ensemble.kill)
        ensemble.start()
        leader = ensemble.wait_leader()
        return ensemble, leader, [ensemble[number] for number in ensemble.members if number != leader]

    def test_the_others_go_on_soon(self):
        ensemble, leader, others = self.make_ensemble()
        self.network.vanish(leader)
        began = time.monotonic()
        write_somewhere(others, "/after").close()
        took = time.monotonic() - began
        print(f"{took * 1000:.0f} ms ", end="", flush=True)
        self.assertLess(took, EARLY_S)
        self.network.heal()
        ensemble.wait_serving()
        ensemble.wait_equal()

    def test_a_paused_leader_is_not_taken_for_unreachable(self):
        """Its host acknowledges, and the stall detector is off."""
        ensemble, leader, others = self.make_ensemble()
        epoch = int(others[0].srvr("Zxid"), 16) >> 32
        ensemble[leader].pause()
        try:
            time.sleep(SYNC_LIMIT_S / 2)  # what is shown is that nothing happens
        finally:
            ensemble[leader].resume()
        session = write_somewhere(others, "/still")
        self.assertEqual(session.last_zxid >> 32, epoch)
        self.assertEqual(ensemble.wait_leader(), leader)

    def test_a_network_pause_below_the_limit_causes_no_election(self):
        """TCP sends nothing from about 3.1 s to 6.3 s after the first loss, so the leader is silent beyond the limit."""
        ensemble, leader, others = self.make_ensemble(settings={"paddock.unreachableMs": 5500, "syncLimit": 30})
        epoch = int(others[0].srvr("Zxid"), 16) >> 32
        began = time.monotonic()
        self.network.vanish(leader)
        time.sleep(3.6)  # the length of the fault
        self.network.come_back(leader)
        if time.monotonic() - began > 5.4:
            self.skipTest("a busy machine has made the pause too long")
        self.assertEqual(write_somewhere(others, "/after").last_zxid >> 32, epoch)
        self.assertEqual(ensemble.wait_leader(), leader)

    def test_a_busy_machine_keeps_its_leader(self):
        """Under load, beside twice as many busy loops as there are processors."""
        ensemble, leader, others = self.make_ensemble()
        epoch = int(others[0].srvr("Zxid"), 16) >> 32
        loops = [subprocess.Popen([sys.executable, "-c", "while True: pass"]) for _ in range(2 * os.cpu_count())]
        self.addCleanup(lambda: [loop.wait() for loop in loops])
        self.addCleanup(lambda: [loop.kill() for loop in loops])
        with Load(ensemble) as load:
            load.wait_progress()
            time.sleep(cases.options.busy)  # what is shown is that nothing happens
            load.wait_progress()
        load.check()
        self.assertEqual(int(others[0].srvr("Zxid"), 16) >> 32, epoch)
        self.assertEqual(ensemble.wait_leader(), leader)

    def check_holders(self, cut, paused=False):
        """A client that reaches the leader alone asks it all the time. Another one gets the lock when that one has heard
        nothing for long enough to know that it is lost."""
        ensemble, leader, others = self.make_ensemble(settings=None if cut else {STALL_KEY: 1500})
        holder = Session(ensemble[leader].address, TIMEOUT_MS)
        self.assertEqual(holder.call("create", create_body("/lock", flags=EPHEMERAL))[1], 0)
        heard = [0.0]

        def hold():
            while True:
                try:
                    holder.submit("exists", path_body("/lock"))
                    while holder.wire.readable(0.02):
                        holder.wire.frame()
                        heard[0] = time.monotonic()
                except (Closed, OSError):
                    return
        thread = threading.Thread(target=hold, daemon=True)
        thread.start()
        self.wait_for("the holder gets responses", lambda: heard[0] > 0)
        if cut:
            self.network_cut(cut, leader, others)
        if paused:
            ensemble[leader].pause()
            self.addCleanup(ensemble[leader].resume)
        waiting = write_somewhere(others, "/waiting")
        self.assertGreater(heard[0], 0)
        free = time.monotonic()
        while waiting.call("exists", path_body("/lock"))[1] == 0:
            free = time.monotonic()  # not before this moment
            time.sleep(0.005)
        if paused:
            ensemble[leader].resume()
        thread.join(60)  # until its connection is closed
        self.assertFalse(thread.is_alive())
        self.assertLess(heard[0] + TIMEOUT_MS / 1000 * 2 / 3, free)

    def network_cut(self, cut, leader, others):
        numbers = [member.number for member in others]
        if cut != "from them":
            self.network.cut_one_way(leader, *numbers)
        if cut != "to them":
            for number in numbers:
                self.network.cut_one_way(number, leader)

    def test_a_lock_has_one_holder(self):
        self.check_holders("both ways")

    def test_a_lock_has_one_holder_when_the_leader_is_not_heard(self):
        self.check_holders("to them")

    def test_a_lock_has_one_holder_when_the_leader_hears_nobody(self):
        self.check_holders("from them")

    def test_a_lock_has_one_holder_when_the_leader_was_paused(self):
        self.check_holders("both ways", paused=True)

    def test_a_lock_has_one_holder_when_a_frozen_leader_is_replaced(self):
        self.check_holders(None, paused=True)

    def test_where_apache_is_needed_sync_limit_stays(self):
        ensemble, leader, others = self.make_ensemble([cases.options.server, "apache", cases.options.server])
        if ensemble[leader].is_apache:
            ensemble.kill(leader)
            leader = ensemble.wait_leader()
            ensemble.start()
            others = [member for member in ensemble if member.number != leader]
        self.network.vanish(leader)
        began = time.monotonic()
        write_somewhere(others, "/after").close()
        self.assertGreater(time.monotonic() - began, SYNC_LIMIT_S / 2)


class Defaults(ServerCase):
    """Failover as the README describes it: no `paddock.*` setting, and clients that write throughout."""

    def check_failover(self, break_leader, repair_leader, reason):
        defaults = dict.fromkeys((STALL_KEY, "paddock.ioThreads", "paddock.ioThreadsMinConnections"))
        ensemble = Ensemble(self.directory, [cases.options.server] * COUNT, SETTINGS | defaults, hosts=machines().places(COUNT))
        self.addCleanup(machines().heal)
        self.addCleanup(ensemble.kill)
        with Load(ensemble.start(), timeout_ms=40000) as load:
            load.wait_progress()
            leader = ensemble[ensemble.wait_leader()]
            others = [member for member in ensemble if member is not leader]
            break_leader(leader)
            write_somewhere(others, "/after").close()
            ensemble.wait_for(f"the reason '{reason}'", lambda: any(reason in member.log_path.read_text() for member in others), 20)
            repair_leader(leader)
            ensemble.wait_for("the old leader follows", lambda: leader.mode() == "follower")
            load.wait_progress()
        load.check()
        self.assertEqual(load.expired, 0)

    def test_a_frozen_leader_is_replaced_by_the_stall_detector(self):
        self.check_failover(Member.pause, Member.resume, f"a quorum agrees ({STALL_KEY})")

    def test_a_leader_whose_host_vanishes_is_replaced_as_unreachable(self):
        self.check_failover(lambda leader: machines().vanish(leader.number), lambda leader: machines().come_back(leader.number),
                            "its host is unreachable for a quorum")


class Client(ServerCase):
    """The C++ library, in the shell: it moves on when the machine of its server vanishes, a follower."""

    @classmethod
    def setUpClass(cls):
        cls.network = machines()

    def setUp(self):
        super().setUp()
        if not cases.options.shell:
            self.skipTest("no --shell")
        self.addCleanup(self.network.heal)
        self.ensemble = Ensemble(self.directory, [cases.options.server] * COUNT, SETTINGS,
                                 hosts=self.network.places(COUNT))
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start()
        leader = self.ensemble.wait_leader()
        self.followers = [number for number in self.ensemble.members if number != leader]
        servers = ",".join("{}:{}".format(*self.ensemble[number].address) for number in self.followers)
        command = ["ip", "netns", "exec", f"s{CLIENTS}", Path(cases.options.shell).resolve(), "--keep-going", "-s", servers]
        self.shell = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self.addCleanup(self.end_shell)
        self.ask()

    def end_shell(self):
        self.shell.stdin.close()
        self.shell.kill()
        self.shell.wait()
        self.shell.stdout.close()

    def ask(self, times=1):
        """How long an answer takes, in s."""
        began = time.monotonic()
        self.shell.stdin.write(times * "ls /\n")
        self.shell.stdin.flush()
        self.assertIn("zookeeper", self.shell.stdout.readline())
        return time.monotonic() - began

    def server(self):
        """That the shell has a connection with."""
        table = subprocess.run(["ip", "netns", "exec", f"s{CLIENTS}", "cat", "/proc/net/tcp"], check=True,
                               stdout=subprocess.PIPE, text=True).stdout
        found = re.findall(r": \S+ 02(..)000A:\S+ 01 ", table)
        self.assertEqual(len(found), 1, table)
        return int(found[0], 16)

    def test_with_a_request_under_way(self):
        self.network.vanish(self.server())
        took = self.ask(times=2)  # the first one is told that its connection is lost
        print(f"{took * 1000:.0f} ms ", end="", flush=True)
        self.assertLess(took, EARLY_S)

    def test_a_write_outlasts_a_pause_of_the_client_s_own_network(self):
        """No server answers, so the client keeps its connection."""
        self.network.vanish(CLIENTS)
        self.shell.stdin.write("create /during\nls /\n")
        self.shell.stdin.flush()
        time.sleep(1)  # the length of the fault
        self.network.come_back(CLIENTS)
        self.assertIn("Created /during", self.shell.stdout.readline())

    def test_an_idle_one(self):
        gone = self.server()
        self.network.vanish(gone)
        began = time.monotonic()
        others = [number for number in self.followers if number != gone]

        def has_moved():
            table = subprocess.run(["ip", "netns", "exec", f"s{CLIENTS}", "cat", "/proc/net/tcp"], check=True,
                                   stdout=subprocess.PIPE, text=True).stdout
            return any(re.search(rf": \S+ 02{number:02X}000A:\S+ 01 ", table) for number in others)
        self.ensemble.wait_for("the client has moved", has_moved, 30)
        took = time.monotonic() - began
        print(f"{took * 1000:.0f} ms ", end="", flush=True)
        self.assertLess(took, 2 * EARLY_S)  # it pings every 10 s, and gives up after 20 s


def measure(server, count, directory):
    """From the leader's disappearance to the answer to a write of a session that did not exist before, in ms."""
    network = Machines(COUNT)
    ensemble = Ensemble(directory, [server] * COUNT, SETTINGS, hosts=network.places(COUNT))
    took_ms = []
    try:
        ensemble.start()
        for number in range(count):
            leader = ensemble.wait_leader()
            others = [member for member in ensemble if member.number != leader]
            write_somewhere(others, f"/before-{number}").close()
            network.vanish(leader)
            began = time.monotonic()
            write_somewhere(others, f"/after-{number}").close()
            took_ms.append((time.monotonic() - began) * 1000)
            ensemble[leader].kill()
            network.heal()
            ensemble.start(leader)
    finally:
        ensemble.kill()
    return took_ms


if __name__ == "__main__":
    enter_namespaces()
    cases.parse(("--shell", {}), ("--measure", {"type": int}), ("--busy", {"type": float, "default": 10}))
    if cases.options.measure:
        print(json.dumps(measure(cases.options.server, cases.options.measure, cases.options.directory.resolve())))
    else:
        cases.run()
