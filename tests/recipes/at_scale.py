#!/usr/bin/env python3
"""Recipes with many znodes leave no directories and need few round trips: at_scale.py SERVER --agent PROGRAM --sharing-agent PROGRAM --shell PROGRAM."""
import contextlib
import socket
import subprocess
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.agent import Agent
from harness.discovery import instance
from harness.proxy import Proxy
from harness.servers import Server, free_port
from kazoo.client import KazooClient

MANY = 1000


class SlowLink(Proxy):
    """Forwards the waiting requests every 10 ms, and counts these round trips."""

    trips = 0

    def _pump(self, pair, source, sink, replies):
        if replies:
            return super()._pump(pair, source, sink, replies)
        with contextlib.suppress(OSError):
            while source.recv(1, socket.MSG_PEEK):
                time.sleep(0.01)
                self.trips += 1
                sink.sendall(source.recv(1 << 20))
        return self._close(pair)


class CountingLink(Proxy):
    """Counts the bytes that the server sends."""

    received = 0

    def _pump(self, pair, source, sink, replies):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                self.received += len(data) if replies else 0
                sink.sendall(data)
        self._close(pair)


class Case(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.server = Server(cases.options.server, self.directory / "server", free_port(), {"maxSessionTimeout": 60000},
                             {"znode.container.checkIntervalMs": 50})
        self.addCleanup(self.server.kill)
        self.server.start()
        self.address = f"127.0.0.1:{self.server.port}"
        self.client = KazooClient(self.address, timeout=60)
        self.client.start(120)
        self.addCleanup(self.client.close)
        self.addCleanup(self.client.stop)

    def agent(self, program=None):
        agent = Agent(program or cases.options.agent, self.address, 60000)
        self.addCleanup(agent.close)
        return agent

    def shell(self, *words):
        return subprocess.run([cases.options.shell, "-s", self.address, *words], text=True, capture_output=True, timeout=120, check=False)


class Layouts(Case):
    def await_top_level(self, *names):
        self.wait_for(f"only {names} remain", lambda: set(self.client.get_children("/")) == {"zookeeper", *names}, 60)

    def test_curators_layout_leaves_only_the_parents_and_the_directories_that_kazoo_uses_remain(self):
        agent = self.agent()
        for style in ("kazoo", "bridge", "curator"):
            for recipe in ("lock", "read", "write"):
                agent.ask("release", agent.ask(recipe, f"/{style}/{recipe}", style, "-")[0])
        agent.ask("semaphore", "/curator/semaphore", "curator", "-", 2)
        self.assertEqual(agent.next(agent.ask("latch", "/curator/latch", "curator")[0])[0], "gained")
        agent.ask("member", "/curator/group", "ann", "curator")
        self.wait_for("the member", lambda: self.client.exists("/curator/group/ann"), 60)
        agent.close()
        self.wait_for("no directory in /curator", lambda: not self.client.get_children("/curator"), 60)
        self.await_top_level("kazoo", "bridge", "curator")
        for style in ("kazoo", "bridge"):
            self.assertCountEqual(self.client.get_children(f"/{style}"), ["lock", "read", "write"])

    def test_each_style_can_choose_the_type_of_its_directories(self):
        for words in (("lock", "/kept/a", "--style", "curator", "--no-containers"), ("lock", "a", "--containers"),
                      ("elect", "a", "--style", "bridge", "--containers"), ("semaphore", "a", "-n", "2", "--containers")):
            self.assertEqual(self.shell(*words, "--", "true").returncode, 0, words)
        self.await_top_level("kept")

    def test_a_semaphore_is_acquired_again_after_its_containers_were_deleted(self):
        agent = self.agent()
        fences = []
        for _ in range(3):
            tag, (fence, _) = agent.ask("semaphore", "/a/b", "curator", "-", 1)
            fences.append(int(fence))
            agent.ask("release", tag)
            self.wait_for("no semaphore", lambda: not self.client.get_children("/a"), 60)
        self.assertEqual(fences, sorted(set(fences)))

    def test_a_bridge_semaphore_is_rejected_and_creates_nothing(self):
        agent = self.agent()
        self.assertEqual(agent.next(agent.begin("semaphore", "/a", "bridge", "-", 2)), ["BadArguments"])
        done = self.shell("semaphore", "a", "-n", "2", "--style", "bridge", "--", "echo", "ran")
        self.assertEqual((done.returncode, done.stdout), (125, ""))
        self.assertIn("cannot share a semaphore", done.stderr)
        self.assertEqual(self.client.get_children("/"), ["zookeeper"])

    def test_a_bridge_contender_has_two_nodes_and_is_listed_once(self):
        agent = self.agent()
        agent.ask("read", "/a", "bridge", "-")
        self.assertEqual(len(self.client.get_children("/a")), 2)
        self.assertEqual(agent.ask("contenders", "/a")[1], ["agent"])


class LongQueues(Case):
    """Unrelated children make a directory as expensive to list as contenders do."""

    def setUp(self):
        super().setUp()
        self.client.create("/lock")
        for request in [self.client.create_async(f"/lock/unrelated-{index}") for index in range(MANY)]:
            request.get(60)
        self.link = CountingLink(self.server.address)
        self.addCleanup(self.link.close)
        self.address = self.link.address

    def join(self, style):
        agent = self.agent()
        tag = agent.begin("lock", "/lock", style, "-")
        agent.settle()
        return agent, tag

    def test_a_handover_does_not_list_the_directory(self):
        for style in ("kazoo", "curator", "bridge"):
            holder = self.agent()
            held, _ = holder.ask("lock", "/lock", style, "-")
            waiter, waiting = self.join(style)
            before = self.link.received
            holder.ask("release", held)
            self.assertEqual(waiter.next(waiting)[0], "ok")
            self.assertLess(self.link.received - before, 2 * MANY, style)
            waiter.ask("release", waiting)
            self.assertEqual(len(self.client.get_children("/lock")), MANY)

    def test_a_bridge_contender_that_has_lost_its_second_node_joins_again(self):
        holder = self.agent()
        held, _ = holder.ask("lock", "/lock", "curator", "-")
        before = set(self.client.get_children("/lock"))
        waiter, waiting = self.join("bridge")
        first, second = sorted(set(self.client.get_children("/lock")) - before, key=lambda name: name[-10:])
        self.client.delete(f"/lock/{second}")
        holder.ask("release", held)
        result, _, node = waiter.next(waiting)
        self.assertEqual(result, "ok")
        self.assertNotEqual(node, f"/lock/{first}")

    def test_kazoo_takes_its_turn_between_two_contenders_of_the_library(self):
        holder = self.agent()
        held, _ = holder.ask("lock", "/lock", "kazoo", "-")
        lock = self.client.Lock("/lock")
        with ThreadPoolExecutor(1) as thread:
            acquired = thread.submit(lock.acquire, timeout=60)
            self.wait_for("kazoo's node", lambda: len(self.client.get_children("/lock")) == MANY + 2, 60)
            waiter, waiting = self.join("kazoo")
            holder.ask("release", held)
            self.assertTrue(acquired.result())
        waiter.settle()
        self.assertTrue(waiter.silent(waiting, 0))
        lock.release()
        self.assertEqual(waiter.next(waiting)[0], "ok")


class RoundTrips(Case):
    def setUp(self):
        super().setUp()
        self.link = SlowLink(self.server.address)
        self.addCleanup(self.link.close)
        self.address = self.link.address

    @contextlib.contextmanager
    def few_round_trips(self):
        before = self.link.trips
        yield
        self.assertLess(self.link.trips - before, MANY / 4)

    def write_all(self, operation, nodes):
        transaction = self.client.transaction()
        for arguments in nodes:
            getattr(transaction, operation)(*arguments)
        self.assertFalse([result for result in transaction.commit() if isinstance(result, Exception)])

    def test_a_tree_cache_pipelines_its_start_bursts_of_changes_and_reconnections(self):
        paths = ["/tree", *(f"/tree/{index:04}{leaf}" for index in range(MANY // 2) for leaf in ("", "/leaf"))]
        self.write_all("create", [(path, b"1") for path in paths])
        agent = self.agent()

        def expect(change, order, data):
            self.assertEqual([agent.next(cache) for _ in paths], [[change, path, data] for path in order])

        with self.few_round_trips():
            cache, _ = agent.ask("watch", "/tree", "tree")
            expect("created", paths, "1")
        with self.few_round_trips():
            self.write_all("set_data", [(path, b"2") for path in paths])
            expect("changed", paths, "2")
        with self.few_round_trips():
            self.link.cut(refuse=True)
            self.write_all("set_data", [(path, b"3") for path in paths])
            self.link.mend()
            expect("changed", paths, "3")
        self.write_all("delete", [(path,) for path in reversed(paths)])
        expect("deleted", reversed(paths), "3")

    def test_contenders_members_and_instances_are_read_in_few_round_trips(self):
        names = [f"{index:04}" for index in range(MANY)]
        self.write_all("create", [("/lock",), ("/group",), ("/services",), ("/services/web",)])
        self.write_all("create", [(f"/lock/{uuid.uuid4().hex}__lock__000000{name}", name.encode()) for name in names])
        self.write_all("create", [(f"/group/{name}__party__", name.encode()) for name in names])
        self.write_all("create", [(f"/services/web/{name}", instance("web", name)) for name in names])
        agent = self.agent()
        for side, words in ((agent, ("contenders", "/lock")), (agent, ("members", "/group")),
                            (self.agent(cases.options.sharing_agent), ("instances", "/services", "web"))):
            with self.subTest(words), self.few_round_trips():
                self.assertEqual(side.ask(*words)[1], names)
        with self.few_round_trips():
            self.assertEqual(len(self.shell("-o", "json", "holders", "/lock").stdout.splitlines()), MANY)


if __name__ == "__main__":
    cases.parse(*((option, {"type": Path, "required": True}) for option in ("--agent", "--sharing-agent", "--shell")))
    cases.run()
