#!/usr/bin/env python3
"""Watches of children, kept nodes and registrations under faults, and the manual's pool of workers: watches.py SERVER [--seed N]"""
import contextlib
import itertools
import json
import random
import sys
import threading
import time
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))
from harness.ensemble import Ensemble
from kazoo.security import OPEN_ACL_UNSAFE, make_acl
from python_case import (
    LIMIT,
    LONG_SESSION,
    Case,
    Relay,
    cases,
    example,
    in_thread,
    paddock,
)
from round_trips import CountingRelay

WriteOp = paddock.WriteOp
SHORT_SESSION = 3
EXISTS, GET_DATA, SET_DATA = 3, 4, 5  # opcodes


class Latest:
    """Reads a watch on a thread, and keeps its latest state."""

    def __init__(self, watch):
        self.state = watch.next(LIMIT)
        in_thread(self.read, watch)

    def read(self, watch):
        for state in watch:
            self.state = state


class ThreeServers(Case):
    def start_ensemble(self):
        settings = {"forceSync": "no", "minSessionTimeout": 1000, "maxSessionTimeout": LONG_SESSION * 1000}
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, settings)
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start()
        self.servers = ",".join(f"127.0.0.1:{member.port}" for member in self.ensemble)
        self.direct = self.connect(self.servers)

    def replace_leader(self):
        leader = self.ensemble.wait_leader()
        self.ensemble.kill(leader)
        self.ensemble.wait_leader()
        self.ensemble.start(leader)


class RandomChanges(ThreeServers):
    def change(self, choices):
        path, other = (f"/d/{choices.randrange(30)}" for _ in range(2))
        data = choices.randbytes(choices.choice((0, 1, 8, 3000)))
        with contextlib.suppress(paddock.NoNode, paddock.NodeExists, paddock.NotEmpty, paddock.UnknownOutcome):
            kind = choices.choices(("set", "remove", "replace", "move", "clear"), (50, 20, 15, 14, 1))[0]
            if kind == "set":
                self.direct.set(path, data, timeout=LIMIT)
            elif kind == "remove":
                self.direct.remove(path, timeout=LIMIT)
            elif kind == "clear":
                names = self.direct.children("/d", timeout=LIMIT)
                self.direct.multi([*(WriteOp.remove(f"/d/{name}") for name in names), WriteOp.remove("/d")], timeout=LIMIT)
            else:
                self.direct.multi([WriteOp.remove(path), WriteOp.create(path if kind == "replace" else other, data)], timeout=LIMIT)

    def keep_changing(self, choices, stop):
        for count in itertools.count():
            self.change(choices)
            if stop.wait(0.005) and count >= 50:
                return

    def is_equal_to_the_tree(self, watched):
        """Reads the tree each time, because a write with an unknown outcome may still happen."""
        try:
            tree = {name: self.direct.get(f"/d/{name}", timeout=LIMIT) for name in self.direct.children("/d", timeout=LIMIT)}
        except paddock.NoNode:
            return all(isinstance(each.state.error, paddock.NoNode) for each in watched)
        return all(each.state.nodes == tree for each in watched)

    def owner_of_the_kept_node(self):
        found = self.direct.exists("/kept", timeout=LIMIT)
        return found and found.owner_session

    # --- Faults. Each calls `meanwhile` while the watcher is cut off, so that the last changes have no later event.

    def disconnect(self, meanwhile):
        for relay in self.relays:
            relay.flows.clear()
        meanwhile()
        for relay in self.relays:
            relay.disconnect()
            relay.flows.set()

    def expire(self, meanwhile):
        self.disconnect(lambda: (self.wait_for("the expiry", lambda: not self.owner_of_the_kept_node(), LIMIT), meanwhile()))

    def fail_the_leader(self, meanwhile):
        self.replace_leader()
        meanwhile()

    def test_the_watch_ends_equal_to_the_tree_after_each_fault(self):
        self.start_ensemble()
        self.relays, choices = [Relay(member) for member in self.ensemble], random.Random(cases.options.seed)
        zk = self.connect(",".join(relay.address for relay in self.relays), session_timeout=SHORT_SESSION)
        self.enterContext(zk.keep_node("/kept", timeout=LIMIT))
        watched = [Latest(each.watch_child_nodes("/d")) for each in (zk, zk, self.connect(self.servers))]
        faults = [*[self.disconnect] * 3, *[self.expire] * 2, self.fail_the_leader]
        for fault in choices.sample(faults, len(faults)):
            stop = threading.Event()
            self.addCleanup(stop.set)
            writer = in_thread(self.keep_changing, random.Random(choices.random()), stop)

            def finish(stop=stop, writer=writer):
                stop.set()
                writer.result(LIMIT)

            fault(choices.choice((finish, lambda: None)))
            self.wait_for("the kept node", lambda: self.owner_of_the_kept_node() == zk.status().session_id, LIMIT)
            finish()
            self.wait_for(f"the tree after {fault.__name__}", lambda: self.is_equal_to_the_tree(watched), LIMIT)


class ManyChildren(Case):
    def test_the_names_are_sorted_in_whichever_order_they_were_created(self):
        zk, choices = self.connect(), random.Random(cases.options.seed)
        mixed = {"x" * choices.randrange(40) + "".join(choices.choices("ab é€", k=choices.randint(1, 6))) for _ in range(3000)}
        for number, names in enumerate(([], ["a"], list(map(str, range(3000))), choices.sample(sorted(mixed), len(mixed)))):
            path = f"/{number}"
            zk.multi([WriteOp.create(path), *(WriteOp.create(f"{path}/{name}") for name in names)], timeout=LIMIT)
            with zk.watch_children(path) as states:
                self.assertEqual((zk.children(path, timeout=LIMIT), states.next(LIMIT).children), (sorted(names), sorted(names)))

    def test_one_change_among_10000_children_reads_little_data(self):
        (relay, hosts), other, reads = self.relay(), self.connect(), []
        other.create("/d")
        for first in range(0, 10000, 1000):
            other.multi([WriteOp.create(f"/d/{number}", bytes(200)) for number in range(first, first + 1000)], timeout=LIMIT)
        relay.before_request(GET_DATA, lambda: reads.append(1))
        with self.connect(hosts).watch_child_nodes("/d") as states:
            while (nodes := states.next(LIMIT).nodes) is None:  # a busy machine needs more than 5 s
                pass
            self.assertEqual((len(nodes), len(reads)), (10000, 10000))
            for change, name, node in ((WriteOp.set("/d/7", b"1"), "7", paddock.Node(b"1", 1)), (WriteOp.remove("/d/8"), "8", None),
                                       (WriteOp.create("/d/new"), "new", paddock.Node(b"", 0))):
                other.multi([change])
                self.assertEqual(states.next(LIMIT).nodes.get(name), node)
            self.assertLessEqual(len(reads), 10003)


class LostSessions(Case):
    def fragile(self):
        relay, hosts = self.relay()
        return relay, self.connect(hosts, session_timeout=SHORT_SESSION)

    def owner(self, path):
        found = self.kazoo.exists(path)
        return found and found.ephemeralOwner

    def test_a_kept_node_that_another_client_takes_meanwhile_is_reported_and_returns(self):
        (relay, zk), other = self.fragile(), self.connect()
        with zk.keep_node("/a", b"ours"), self.assertLogs("paddock", "WARNING") as logged:
            relay.flows.clear()
            self.wait_for("the expiry", lambda: not self.owner("/a"), LIMIT)
            with other.keep_node("/a", b"theirs"):
                relay.flows.set()
                self.wait_for("the warning", lambda: zk.status() and "another client has created it" in str(logged.output), LIMIT)
                self.assertEqual(other.get("/a"), paddock.Node(b"theirs", 0))
            self.wait_for("its return", lambda: self.owner("/a") == zk.status().session_id, LIMIT)

    def test_a_kept_node_that_cannot_return_within_its_session_is_reported(self):
        zk = self.connect()

        def take():
            self.connect().multi([WriteOp.remove("/d/a"), WriteOp.create("/d/a")])

        def deny():
            self.kazoo.set_acls("/d", [make_acl("world", "anyone", read=True, delete=True, admin=True)])
            self.kazoo.delete("/d/a")

        with zk.keep_node("/d/a"):
            for disturb, cause, repair in ((take, "another client has created it", lambda: self.kazoo.delete("/d/a")),
                                           (deny, "permission denied", lambda: self.kazoo.set_acls("/d", OPEN_ACL_UNSAFE))):
                with self.assertLogs("paddock", "WARNING") as logged:
                    disturb()
                    self.wait_for(cause, lambda cause=cause: zk.status() and cause in str(logged.output), LIMIT)
                repair()
                self.wait_for("its return", lambda: self.owner("/d/a") == zk.status().session_id, LIMIT)

    def test_the_last_registration_keeps_the_node_whichever_session_expires(self):
        (old_relay, old), (new_relay, new), path = self.fragile(), self.fragile(), "/services/web/a:80"
        draining = old.register_instance("web", "a", 80)
        with draining, new.register_instance("web", "a", 80), old.keep_node("/old"):
            draining.set_healthy(False, timeout=LIMIT)
            new_relay.flows.clear()
            self.wait_for("the predecessor", lambda: self.owner(path) == old.status().session_id, LIMIT)
            new_relay.flows.set()
            self.wait_for("the successor", lambda: self.owner(path) == new.status().session_id, LIMIT)
            old_relay.flows.clear()
            self.wait_for("the expiry", lambda: not self.owner("/old"), LIMIT)
            old_relay.flows.set()
            self.wait_for("the new session", lambda: self.owner("/old"), LIMIT)
            for is_healthy in (True, False):
                draining.set_healthy(is_healthy, timeout=LIMIT)
            self.wait_for("the successor", lambda: self.owner(path) == new.status().session_id, LIMIT)
            self.wait_for("its health", lambda: new.instances("web", timeout=LIMIT), LIMIT)

    def test_the_last_registration_takes_the_node_back_if_its_predecessor_returns_first_after_a_deletion(self):
        (relay, hosts), old, path = self.relay(), self.connect(), "/services/web/a:80"
        new = self.connect(hosts)
        with old.register_instance("web", "a", 80, healthy=False):
            registered = json.loads(old.get(path).data)["registrationTimeUTC"]
            self.wait_for("a later time", lambda: time.time() * 1000 > registered + 1, LIMIT)
            with new.register_instance("web", "a", 80):
                relay.flows.clear()
                self.kazoo.delete(path)
                self.wait_for("the predecessor", lambda: self.owner(path) == old.status().session_id, LIMIT)
                relay.flows.set()
                self.wait_for("the successor", lambda: old.instances("web"), LIMIT)

    def replace_node(self, path, record):
        """Does what a registration does to the node of another."""
        replacement = self.kazoo.transaction()
        replacement.delete(path)
        replacement.create(path, ephemeral=True)
        replacement.set_data(path, json.dumps(record).encode())
        replacement.commit()

    def test_a_successor_keeps_the_node_even_if_its_clock_is_behind(self):
        new, path, ahead = self.connect(), "/services/web/a:80", 2**60
        record = {"name": "web", "id": "a:80", "address": "a", "port": 80, "registrationTimeUTC": ahead}
        self.kazoo.create(path, json.dumps(record).encode(), ephemeral=True, makepath=True)
        with new.register_instance("web", "a", 80) as successor:
            successor.set_healthy(False)
            self.assertGreater(json.loads(new.get(path).data)["registrationTimeUTC"], ahead)
            with self.connect().register_instance("web", "a", 80, tags=["last"]):
                for is_healthy in (True, False):
                    successor.set_healthy(is_healthy)
                self.assertEqual(new.instances("web"), [paddock.InstanceInfo("a", 80, ("last",))])

    def test_a_successor_takes_the_node_back_after_a_late_replacement_by_its_predecessor(self):
        new, path = self.connect(), "/services/web/a:80"
        with new.register_instance("web", "a", 80):
            self.replace_node(path, json.loads(new.get(path).data) | {"registrationTimeUTC": 1, "enabled": False})
            self.wait_for("the successor", lambda: new.instances("web"), LIMIT)

    def test_a_replacement_has_neither_the_old_version_nor_that_of_a_new_node(self):
        zk, path = self.connect(), "/services/web/a:80"
        for version in range(10):
            self.kazoo.create(path, ephemeral=True, makepath=True)
            for _ in range(version):
                self.kazoo.set(path, b"")
            with zk.register_instance("web", "a", 80):
                self.assertNotIn(zk.get(path).version, (0, version))
            self.wait_for_nodes("/services/web", 0)

    def test_a_write_of_the_predecessor_that_is_in_flight_does_not_reach_the_successors_node(self):
        relay, hosts = self.relay()
        sent, proceed, new = threading.Event(), threading.Event(), self.connect()
        self.addCleanup(proceed.set)
        relay.before_request(SET_DATA, lambda: (sent.set(), proceed.wait()))
        with self.connect(hosts).register_instance("web", "a", 80) as draining:
            written = in_thread(draining.set_healthy, False, timeout=LIMIT)
            self.assertTrue(sent.wait(LIMIT))
            with new.register_instance("web", "a", 80):
                proceed.set()
                written.result(LIMIT)
                self.assertEqual(new.instances("web"), [paddock.InstanceInfo("a", 80)])


class OwnNodes(Case):
    STEPS = 20

    def assert_cost(self, link, step, most_trips, most_requests):
        """Rounding down omits pings, and what only the first step does. A step may share a round trip with the previous one's cleanup."""
        trips, requests = link.round_trips, link.requests
        for number in range(self.STEPS):
            step(number)
        self.assertIn((link.round_trips - trips) // self.STEPS, range(1, most_trips + 1))
        self.assertIn((link.requests - requests) // self.STEPS, range(1, most_requests + 1))

    def test_the_round_trips_and_requests(self):
        link = self.enterContext(contextlib.closing(CountingRelay(self.server.address)))
        zk, curator = (self.connect(link.address + self.root, layout=layout) for layout in ("kazoo", "curator"))
        self.assert_cost(link, lambda _: zk.join("/g", "a").close(), 2, 3)
        with curator.join("/g", "b"):
            self.assert_cost(link, lambda _: curator.join("/g", "a").close(), 3, 5)
        # On Apache ZooKeeper, an empty transaction follows the sync.
        self.assert_cost(link, lambda _: zk.keep_node("/kept").close(), 4, 8 if self.is_apache else 7)
        with zk.keep_node("/kept") as kept, zk.register_instance("web", "a", 80) as instance:
            self.assert_cost(link, lambda number: kept.set(b"%d" % number), 2, 3)
            self.assert_cost(link, lambda number: instance.set_healthy(number % 2 == 1), 2, 3)

    def test_a_successor_with_the_same_version_is_spared_while_its_event_is_late(self):
        relay, hosts = self.relay()
        self.addCleanup(relay.responses.set)
        relay.before_request(EXISTS, relay.responses.set)
        zk, other = self.connect(hosts), self.connect()
        for version, closes in itertools.product((0, 2), (False, True)):
            path = f"/{version}-{closes}"
            with zk.keep_node(path) as ours:
                for number in range(version):
                    ours.set(b"ours %d" % number)
                relay.responses.clear()
                other.remove(path)
                self.kazoo.create(path, ephemeral=True)
                for _ in range(version):
                    self.kazoo.set(path, b"")
                successor = self.kazoo.get(path)
                if closes:
                    ours.close()
                else:
                    self.assertRaises(paddock.NodeExists, ours.set, b"late", timeout=LIMIT)
            self.assertEqual((zk.get(path).version, self.kazoo.get(path)), (version, successor))

    def test_a_change_just_before_or_after_a_write_is_undone(self):
        relay, hosts = self.relay()
        pending = []
        for opcode in (EXISTS, SET_DATA):
            relay.before_request(opcode, lambda: pending and pending.pop(0)())
        other = self.connect()
        changes = (lambda: other.set("/a", b"theirs"), lambda: other.remove("/a"))

        def is_restored(data):
            with contextlib.suppress(paddock.NoNode):
                return other.get("/a").data == data

        with self.connect(hosts).keep_node("/a") as kept:
            for number, (change, passing) in enumerate(itertools.product(changes, range(3))):
                data = b"%d" % number
                pending.extend([lambda: None] * passing + [change])
                kept.set(data, timeout=LIMIT)
                self.assertEqual(pending, [])
                self.wait_for("the data", lambda data=data: is_restored(data), LIMIT)
                change()
                self.wait_for("the data after a later change", lambda data=data: is_restored(data), LIMIT)


class Pool(ThreeServers):
    SHARDS = tuple(map(str, range(60)))  # one of three workers gets none with a probability below 1 in 10^10

    def worker(self, name):
        """Each term of its work has a node that names the shard and the worker."""
        source = example("def run_worker").replace('"127.0.0.1:2181", session_timeout=10', "hosts, session_timeout=4")
        return self.program(f"""{source}
async def work(shard, held):
    async with held.keep_node(f"/running/{{shard}}-{name}-{{held.fence}}"):
        await held.sleep(None)
asyncio.run(run_worker({self.SHARDS}, 2, work))""", hosts=self.servers)

    def expect_shared_by(self, *names):
        def is_shared():
            running = [node.split("-") for node in self.direct.children("/running", timeout=LIMIT)]
            return sorted(shard for shard, _, _ in running) == sorted(self.SHARDS) and {name for _, name, _ in running} == set(names)

        self.wait_for(f"each shard once among {names}", is_shared, LIMIT)

    def test_the_manuals_pool_survives_a_killed_worker_and_a_leader_failure(self):
        self.assertLessEqual(len(example("def run_worker").splitlines()), 40)
        self.start_ensemble()
        self.direct.create("/running")
        workers = {name: self.worker(name) for name in "abc"}
        self.expect_shared_by(*"abc")
        workers["a"].kill()
        self.expect_shared_by(*"bc")
        workers["b"].kill()
        self.replace_leader()
        self.expect_shared_by("c")
        self.worker("d")
        self.expect_shared_by(*"cd")


if __name__ == "__main__":
    cases.parse(("--seed", {"type": int, "default": 1}))
    cases.run()
