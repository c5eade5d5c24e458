#!/usr/bin/env python3
"""Leadership with the C++ recipes under faults: leadership.py SERVER --service PROGRAM --checks PROGRAM.

Three instances of a service (leader_service.cpp) use LossPolicy::before_expiry on three servers. Their work takes time to stop.
"""
import contextlib
import queue
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.agent import Agent
from harness.ensemble import Ensemble
from harness.proxy import Proxy

# A server that is cut off may go on answering for syncLimit: 20 s, which is longer than a session in the partition test.
SETTINGS = {"tickTime": 500, "initLimit": 60, "syncLimit": 40}
STOP_MS = 1000
ROLLING_RESTARTS = 10


class Link(Proxy):
    """Delivers nothing while `up` is clear, not even the end of a connection."""

    def __init__(self, target):
        self.up = threading.Event()
        self.up.set()
        super().__init__(target)

    def disconnect_callers(self):
        for caller, _ in list(self._pairs):
            with contextlib.suppress(OSError):
                caller.shutdown(socket.SHUT_RDWR)

    def _connect(self):
        # Apache's leader opens its port only after the election. A follower retries a refused connection, but not a closed one.
        for _ in range(100):
            with contextlib.suppress(ConnectionRefusedError):
                return super()._connect()
            time.sleep(0.05)
        return super()._connect()

    def _pump(self, pair, source, sink, replies):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                self.up.wait()
                sink.sendall(data)
        self.up.wait()
        self._close(pair)


class Handover(cases.ServerCase):
    def test_the_blocking_and_asynchronous_recipes_pass_their_handover_checks(self):
        command = [cases.options.checks, f"127.0.0.1:{self.make_server().start().port}"]
        names = [name for name in subprocess.check_output(command, text=True).splitlines() if name.startswith("handover: ")]
        self.assertTrue(names)
        for name in names:
            with self.subTest(name):
                done = subprocess.run([*command, name], text=True, capture_output=True, timeout=240, check=False)
                self.assertEqual(done.returncode, 0, done.stderr)


class ThreeInstances(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, SETTINGS)
        self.addCleanup(self.ensemble.kill)
        self.instances = {}
        self.events = []  # (time, instance, "started" or "stopped")
        self.links = []  # (one end, the other end, Link); an end is the number of a server or the name of an instance

    def start_instances(self, timeout_ms, servers_of):
        for name in "abc":
            self.instances[name] = Agent(cases.options.service, servers_of(name), timeout_ms, STOP_MS)
            self.addCleanup(self.instances[name].kill)
        self.wait_settled()

    def working(self):
        for name, instance in self.instances.items():
            with contextlib.suppress(queue.Empty):
                while True:
                    what, time_ms = instance.next("work", 0)
                    self.events.append((int(time_ms), name, what))
        return [name for name, what in {name: what for _, name, what in self.events}.items() if what == "started"]

    def wait_settled(self):
        """Waits until all instances are candidates and one works. Returns that one."""
        def leader():
            if any(instance.ask("candidates", timeout=120)[1] != ["3"] for instance in self.instances.values()):
                return None
            working = self.working()
            return working[0] if len(working) == 1 and self.leads(working[0]) else None
        return self.ensemble.wait_for("three candidates and one leader", leader, 120)

    def leads(self, name):
        return self.instances[name].ask("leads")[1] == ["true"]

    def wait_successor(self, old):
        self.ensemble.wait_for(f"a successor of {old}", lambda: set(self.working()) - {old}, 120)

    def link(self, source, server, port):
        link = Link(("127.0.0.1", int(port)))
        self.addCleanup(link.close)
        self.links.append((source, server, link))
        return link.address

    def route_servers_through_links(self):
        for member in self.ensemble:
            for other in {1, 2, 3} - {member.number}:
                host, *ports = member.settings[f"server.{other}"].split(":")
                linked = [self.link(member.number, other, port).split(":")[1] for port in ports]
                member.settings[f"server.{other}"] = ":".join([host, *linked])

    @contextlib.contextmanager
    def partition(self, *side):
        cut = [link for one, other, link in self.links if (one in side) != (other in side)]
        for link in cut:
            link.up.clear()
        yield [link for one, _, link in self.links if link in cut and one not in side]
        for link in cut:
            link.up.set()

    def move(self, name, server):
        """Reconnects the instance to that server."""
        others = [link for one, other, link in self.links if one == name and other != server]
        for link in others:
            link.cut(refuse=True)
        self.wait_settled()
        for link in others:
            link.mend()

    def test_ten_rolling_restarts_do_not_change_the_leader(self):
        self.ensemble.start()
        self.start_instances(30000, lambda _: ",".join(f"{host}:{port}" for host, port in self.ensemble.addresses))
        for _ in range(ROLLING_RESTARTS):
            for member in self.ensemble:
                member.terminate(60)
                self.ensemble.start()
                self.wait_settled()
                self.assertEqual(len(self.events), 1, self.events)

    def test_no_two_instances_work_at_once_in_partitions(self):
        self.route_servers_through_links()
        self.ensemble.start()
        self.start_instances(10000, lambda name: ",".join(self.link(name, member.number, member.port) for member in self.ensemble))
        for company in (None, "follower", "leader"):
            old = self.wait_settled()
            server = {"follower": self.ensemble.followers()[0], "leader": self.ensemble.wait_leader()}.get(company)
            if server:
                self.move(old, server)
            with self.partition(old, server) as inbound:
                # The majority notices at once and elects a leader. The minority notices nothing.
                for link in inbound:
                    link.disconnect_callers()
                self.wait_successor(old)
                self.assertFalse(self.leads(old), company)
            self.ensemble.wait_leader()
            self.ensemble.wait_serving()
        self.wait_settled()
        order = [what for _, _, what in sorted(self.events, key=lambda event: (event[0], event[2] == "started"))]
        self.assertEqual(order, ["started", "stopped"] * (len(order) // 2) + ["started"], sorted(self.events))
        times = sorted(time_ms for time_ms, _, _ in self.events)
        print("ms between two leaders:", [start - stop for stop, start in zip(times[1::2], times[2::2], strict=True)], file=sys.stderr)

        old = self.wait_settled()
        paused = self.instances[old]
        paused.process.send_signal(signal.SIGSTOP)
        self.wait_successor(old)
        question = paused.begin("leads")
        paused.process.send_signal(signal.SIGCONT)
        self.assertEqual(paused.next(question), ["ok", "false"])

    def test_a_successor_that_is_cut_off_at_once_stops_in_time(self):
        for member in self.ensemble:
            member.settings["tickTime"] = 2000  # an Apache follower reports its sessions twice per tick
        self.route_servers_through_links()
        self.ensemble.start()
        leader, follower = self.ensemble.wait_leader(), self.ensemble.followers()[0]
        ports = {member.number: member.port for member in self.ensemble}
        for name, server in zip("abc", (leader, follower, leader), strict=True):
            instance = self.instances[name] = Agent(cases.options.service, f"127.0.0.1:{ports[server]}", 18000, 3500)
            self.addCleanup(instance.kill)
            self.ensemble.wait_for(f"{name} in the queue", lambda one=instance: one.ask("candidates")[1] == [str(len(self.instances))], 120)
        first, second, third = self.instances.values()
        second.ask("candidates")
        self.assertTrue(second.silent("work", 5))  # its next ping is almost due
        first.process.stdin.close()
        self.assertEqual(second.next("work")[0], "started")
        with self.partition(follower):
            stopped_ms, started_ms = (int(instance.next("work")[1]) for instance in (second, third))
        self.assertLess(stopped_ms, started_ms)


if __name__ == "__main__":
    cases.parse(("--service", {"type": Path}), ("--checks", {"type": Path}))
    cases.run()
