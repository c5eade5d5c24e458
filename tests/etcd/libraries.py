#!/usr/bin/env python3
"""Java's jetcd and Python's aetcd on three servers, with and without authentication.

  libraries.py SERVER [--directory DIR] Java|Python      SERVER is a paddockd, or `etcd`
"""
import asyncio
import importlib
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PATIENT, fetch, run, start_cluster
from harness.java import SHORT_RUN, jdk_tool

PEERS = {"Java": ("jetcd", "0.8.6"), "Python": ("aetcd", "1.0.0")}
JAVA_PROGRAM = Path(__file__).resolve().with_name("JetcdRecipes.java")
JAVA_OUTPUT = """\
the second client waits for the lock: true
it gets the lock after an unlock: true
renewed for 600 s
the first client gets it after a revocation: true
observed: first
observed: still first
observed: second
leader: second
a late proclamation: NotLeaderException
watched: PUT, DELETE
"""


class Library:
    """exercise() uses keys below app/."""

    def test_without_and_with_authentication(self):
        self.cluster = start_cluster(self, cases.options.server, settings=PATIENT)
        self.exercise()
        client = self.cluster.gateway()
        client.delete("app/", prefix=True)
        client.add_user("app", "password", "app/")
        client.enable_auth("secret")
        self.exercise("app", "password")


class Java(Library, cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.jars = f"{fetch(*PEERS['Java'])}/*"
        run(*jdk_tool("javac"), "-Xlint", "-proc:none", "-cp", self.jars, "-d", self.directory, JAVA_PROGRAM)

    def exercise(self, *login):
        urls = self.cluster.endpoints(1, 2, scheme="http://").split(",")
        self.assertEqual(run("java", *SHORT_RUN, "-cp", f"{self.directory}:{self.jars}", JAVA_PROGRAM.stem, *urls, *login),
                         JAVA_OUTPUT)


class Python(Library, cases.ServerCase):
    def setUp(self):
        super().setUp()
        sys.path.insert(0, str(fetch(*PEERS["Python"])))
        self.aetcd = importlib.import_module("aetcd")

    def exercise(self, *login):
        async def with_two_clients():
            first, second = (self.aetcd.Client(*self.cluster.etcd_addresses[number], *login, connect_wait_timeout=60)
                             for number in (1, 2))
            async with first, second:
                await self.use(first, second)
                if login:
                    with self.assertRaisesRegex(self.aetcd.ClientError, "permission denied"):
                        await first.get(b"secret")
        asyncio.run(asyncio.wait_for(with_two_clients(), 180))

    async def use(self, first, second):
        watch = await second.watch_prefix(b"app/key/")
        lease = await first.lease(600)
        await first.put(b"app/key/1", b"one", lease=lease)
        await first.put(b"app/key/2", b"two")
        self.assertEqual([await second.replace(b"app/key/2", b"two", b"three") for _ in range(2)], [True, False])
        self.assertEqual([kv.value for kv in await first.get_prefix(b"app/key/")], [b"one", b"three"])
        self.assertEqual((await lease.refresh()).TTL, 600)
        await lease.revoke()
        events = aiter(watch)
        self.assertEqual([(event.kind, event.kv.key) for event in [await anext(events) for _ in range(4)]],
                         [("PUT", b"app/key/1"), ("PUT", b"app/key/2"), ("PUT", b"app/key/2"), ("DELETE", b"app/key/1")])
        await watch.cancel()

        async with first.lock(b"app/lock", 600):
            self.assertFalse(await second.lock(b"app/lock", 600).acquire(0))
        self.assertTrue(await second.lock(b"app/lock", 600).acquire(60))


if __name__ == "__main__":
    cases.parse()
    for name in PEERS.keys() & set(cases.options.rest) or PEERS:
        fetch(*PEERS[name])
    cases.run()
