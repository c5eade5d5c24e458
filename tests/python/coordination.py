#!/usr/bin/env python3
"""Counters, barriers, kept.set() and the recursive remove of the Python package: coordination.py SERVER"""
import asyncio
import collections
import contextlib
import logging
import math
import random
import struct
import sys
import threading
import unittest
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))
from api import Awaited
from harness import cases
from harness.ensemble import Ensemble
from harness.proxy import Proxy
from kazoo.security import make_acl
from python_case import LIMIT, LONG_SESSION, Case, Program, example, in_thread, paddock

MULTI = 14


class BothApis:
    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().slow_callback_duration = math.inf
        self.zk, self.other = self.open(), self.connect()

    async def test_a_counter_starts_at_0_and_ids_at_1(self) -> None:
        self.assertEqual([await self.zk.add("/a/count", delta) for delta in (5, -7, 0, 2**62)], [5, -2, -2, 2**62 - 2])
        self.assertEqual([await self.zk.next_id("/a/ids", count) for count in (1, 100, 1)], [1, 2, 102])
        await self.open(layout="curator").add("/binary", -3)
        self.assertEqual([self.other.get(path).data for path in ("/a/ids", "/binary")], [b"102", struct.pack(">q", -3)])

    async def test_a_counter_refuses_other_data_and_an_overflow(self) -> None:
        for data, delta, text in ((b"1.5", 1, "decimal integer"), (b"%d" % (2**63 - 1), 1, "64 bits"), (b"0", 2**63, "delta")):
            await self.zk.set("/count", data)
            with self.assertRaisesRegex(paddock.BadArguments, text):
                await self.zk.add("/count", delta)
            self.assertEqual(self.other.get("/count").data, data)
        with self.assertRaisesRegex(paddock.BadArguments, "count"):
            await self.zk.next_id("/count", 0)

    async def test_a_barrier_that_is_not_complete_times_out_or_is_cancelled_and_leaves_no_node(self) -> None:
        cancel = threading.Event()
        with self.assertRaisesRegex(paddock.LockTimeout, "^barrier /b: .*2 parties"):
            await self.zk.barrier("/b", 2, 0)
        self.wait_for_nodes("/b", 0)
        in_thread(lambda: (self.wait_for_nodes("/b", 1), cancel.set()))
        with self.assertRaises(paddock.Cancelled):
            await self.zk.barrier("/b", 2, cancel=cancel)
        with self.assertRaises(paddock.LockTimeout):  # the node of the cancelled call does not count
            await self.zk.barrier("/b", 2, 0)
        self.wait_for_nodes("/b", 0)
        waiter = in_thread(self.other.barrier, "/b", 2)
        self.wait_for_nodes("/b", 1)
        await self.zk.barrier("/b", 2, 0)
        waiter.result(LIMIT)
        self.wait_for_nodes("/b", 0)

    async def test_a_kept_node_changes_its_data_without_leaving(self) -> None:
        async with self.zk.keep_node("/workers/a", b"starting") as kept:
            created = self.other.exists("/workers/a").created_zxid
            for data in (b"ready", b"", b"ready"):
                await kept.set(data)
                self.assertEqual(self.other.get("/workers/a").data, data)
            with self.assertRaisesRegex(paddock.BadArguments, r"call set\(\) on the result of keep_node"):
                await self.zk.set("/workers/a", b"undone")
            with self.assertRaises(paddock.BadArguments):
                await kept.set(bytes(2 << 20))
            self.assertEqual(self.other.exists("/workers/a").created_zxid, created)
            self.other.remove("/workers/a")
            self.wait_for_nodes("/workers", 1)
            self.assertEqual(self.other.get("/workers/a").data, b"ready")
        with self.assertRaises(paddock.Closed):
            await kept.set(b"late")

    async def test_a_tree_is_removed_in_few_transactions_and_may_be_missing(self) -> None:
        self.other.multi([paddock.WriteOp.create(path) for path in ("/t", "/t-beside", *(f"/t/{number}" for number in range(450)))])
        await self.zk.create("/t/7" + "/deep" * 20)
        before = self.other.exists("/t-beside").created_zxid + 21
        for _ in range(2):
            await self.zk.remove("/t", recursive=True)
        self.assertEqual(self.nodes("/"), ["t-beside"])
        self.assertLess(self.other.exists("/").children_zxid - before, 50)

    async def test_a_recursive_remove_refuses_what_it_would_break(self) -> None:
        await self.zk.create("/t/data")
        for path, version, text in (("/", None, "name a node below it"), ("/t", 0, "takes no version")):
            with self.assertRaisesRegex(paddock.BadArguments, text):
                await self.zk.remove(path, version, recursive=True)
        for obstacle, text in ((lambda: self.zk.keep_node("/t/a/kept"), "keeps /t/a/kept"), (lambda: self.zk.lock("/t/l"), "the lock /t/l")):
            async with obstacle():
                with self.assertRaisesRegex(paddock.BadArguments, text):
                    await self.zk.remove("/t", recursive=True)
        self.assertIn("data", self.nodes("/t"))
        await self.zk.remove("/t", recursive=True)
        self.kazoo.create("/closed/child", makepath=True)
        self.kazoo.set_acls("/closed", [make_acl("world", "anyone", read=True)])
        with self.assertRaises(paddock.NoAuth):
            await self.zk.remove("/closed", recursive=True)


class Threads(BothApis, Case, unittest.IsolatedAsyncioTestCase):
    def open(self, **options: object) -> Awaited:
        return Awaited(self.connect(**options))


class Tasks(BothApis, Case, unittest.IsolatedAsyncioTestCase):
    def open(self, **options: object) -> paddock.aio.Connection:
        zk = paddock.aio.connect(self.hosts, session_timeout=LONG_SESSION, **options)
        self.addAsyncCleanup(zk.close)
        return zk

    async def test_concurrent_calls_keep_their_order_and_barriers_do_not_block_each_other(self) -> None:
        self.assertEqual(await asyncio.gather(*(self.zk.next_id("/ids") for _ in range(20))), list(range(1, 21)))
        await asyncio.gather(*(self.zk.barrier("/b", 50, LIMIT) for _ in range(50)))
        async with self.zk.keep_node("/kept") as kept:
            await asyncio.gather(*(kept.set(b"%d" % number) for number in range(20)))
            self.assertEqual(self.other.get("/kept").data, b"19")


class Fencing(Case):
    def test_a_write_fails_if_either_node_of_its_lock_is_deleted_on_its_way(self) -> None:
        relay, hosts = self.relay()
        victims = []
        relay.before_request(MULTI, lambda: victims and self.kazoo.delete(victims.pop()))
        zk = self.connect(hosts)
        zk.add("/tree/count")
        writes = (lambda held: held.add("/tree/count"), lambda held: held.next_id("/tree/new"), lambda held: held.barrier("/tree", 1),
                  lambda held: held.remove("/tree", recursive=True), lambda held: held.set("/tree/count", b"7"))
        before = self.kazoo.exists("/tree"), self.kazoo.exists("/tree/count")
        for write in writes:
            for index in range(2):
                with self.assertRaises(paddock.LockLost), zk.lock("/l") as held:
                    victims.append(f"/l/{self.nodes('/l')[index]}")
                    self.assertRaises((paddock.LockLost, paddock.UnknownOutcome), write, held)
                self.wait_for_nodes("/l", 0)
        zk.create("/after")
        self.assertEqual((self.kazoo.exists("/tree"), self.kazoo.exists("/tree/count")), before)

    def test_the_deletion_of_either_node_frees_a_lock_whose_work_continues(self) -> None:
        for index in range(2):
            with self.assertRaises(paddock.LockLost), self.connect().lock("/l"):
                self.kazoo.delete(f"/l/{self.nodes('/l')[index]}")
                self.connect().lock("/l", LIMIT).acquire().release()

    def test_a_kept_node_can_announce_the_loss_of_a_lock(self) -> None:
        zk = self.connect()
        with zk.keep_node("/role", b"primary") as kept, self.assertRaises(paddock.LockLost), zk.lock("/l") as held:
            self.depose("/l")
            self.wait_for("the loss", held.is_lost, LIMIT)
            kept.set(b"standby")
            self.assertEqual(self.kazoo.get("/role")[0], b"standby")


class Barriers(Case):
    def test_no_party_passes_a_round_before_all_have_arrived(self) -> None:
        self.kazoo.create("/b/nested", makepath=True)
        self.kazoo.set("/b", b"kept")
        shared, arrivals = self.connect(), []

        def take_part(zk: paddock.Connection) -> None:
            for number in range(30):
                arrivals.append(number)
                zk.barrier("/b", 4, LIMIT)
                self.assertEqual(arrivals.count(number), 4)

        for party in [in_thread(take_part, zk) for zk in (shared, shared, self.connect(), self.connect())]:
            party.result(LIMIT)
        self.wait_for_nodes("/b", 1)
        self.assertEqual(self.kazoo.get("/b")[0], b"kept")

    def test_a_latecomer_waits_for_the_next_round_after_a_crash_inside_a_round(self) -> None:
        crashed = self.kazoo.create("/b/" + "a" * 32, makepath=True)
        self.kazoo.create("/b/ready")
        zk = self.connect()
        self.assertRaisesRegex(paddock.LockTimeout, "previous round", zk.barrier, "/b", 2, 0)
        latecomer = in_thread(zk.barrier, "/b", 2)
        self.kazoo.delete(crashed)
        self.wait_for("the next round", lambda: len(nodes := self.nodes("/b")) == 1 and nodes != ["ready"] and "a" * 32 not in nodes, LIMIT)
        self.assertFalse(latecomer.done())
        self.connect().barrier("/b", 2, LIMIT)
        latecomer.result(LIMIT)

    def test_a_party_joins_again_after_its_session_has_expired(self) -> None:
        relay, hosts = self.relay()
        waiter = in_thread(self.connect(hosts, session_timeout=4).barrier, "/b", 2)
        self.wait_for_nodes("/b", 1)
        relay.flows.clear()
        self.wait_for_nodes("/b", 0)
        relay.flows.set()
        self.connect().barrier("/b", 2, LIMIT)
        waiter.result(LIMIT)


class WithTestServer(Case):
    def test_a_party_that_expires_after_its_round_has_opened_does_not_count_for_the_next(self) -> None:
        server = self.enterContext(paddock.testing.Server(cases.options.server))
        slow, zk = self.connect(server.address("slow")), self.connect(server.address())
        zk.create("/b")
        waiter = in_thread(slow.barrier, "/b", 2)
        self.wait_for("the waiter", lambda: zk.children("/b"), LIMIT)
        server.cut_off("slow")
        zk.barrier("/b", 2, LIMIT)
        server.expire_session("slow")
        self.assertRaises(paddock.LockTimeout, zk.barrier, "/b", 2, 0)
        second_round = in_thread(zk.barrier, "/b", 2)
        server.reconnect("slow")
        waiter.result(LIMIT)
        self.assertEqual(zk.exists("/b").version, 1)  # the number of rounds
        slow.barrier("/b", 2, LIMIT)
        second_round.result(LIMIT)


class BesideKazoo(Case):
    def test_a_counter_is_shared_with_kazoo(self) -> None:
        zk, theirs = self.connect(), self.kazoo.Counter("/count")
        self.kazoo.ensure_path("/count")
        ours = [in_thread(lambda: [zk.next_id("/count") for _ in range(20)]) for _ in range(2)]
        ids = []
        for _ in range(20):
            theirs += 1
            ids.append(theirs.post_value)
        self.assertEqual(sorted(ids + ours[0].result(LIMIT) + ours[1].result(LIMIT)), list(range(1, 61)))

    def test_a_round_is_shared_with_kazoos_double_barrier_whoever_arrives_last(self) -> None:
        zk = self.connect()

        def with_kazoo(path: str) -> None:
            barrier = self.kazoo.DoubleBarrier(path, 2)
            barrier.enter()
            self.assertTrue(barrier.participating)
            barrier.leave()

        def with_paddock(path: str) -> None:
            zk.barrier(path, 2, LIMIT)

        for path, first, last in (("/1", with_kazoo, with_paddock), ("/2", with_paddock, with_kazoo)):
            waiter = in_thread(first, path)
            self.wait_for_nodes(path, 1)
            self.assertFalse(waiter.done())
            in_thread(last, path).result(LIMIT)
            waiter.result(LIMIT)


class LostResponses(Case):
    def test_each_call_survives_the_loss_of_any_of_its_responses(self) -> None:
        proxy = Proxy(self.server.address)
        self.addCleanup(proxy.close)
        zk, ids, sums, unknown = self.connect(proxy.address + self.root), [], [], 0
        kept = self.enterContext(zk.keep_node("/kept"))
        for skip in range(4):
            def lose(skip: int = skip) -> None:
                proxy.lose_next_reply(skip)

            self.kazoo.ensure_path("/tree/a/b")
            lose()
            ids.append(zk.next_id("/ids"))
            lose()
            zk.remove("/tree", recursive=True)
            lose()
            kept.set(b"%d" % skip)
            lose()
            zk.barrier("/b", 1, LIMIT)
            lose()
            try:
                sums.append(zk.add("/count"))
            except paddock.UnknownOutcome:
                unknown += 1
            self.assertEqual([self.connect().get("/kept").data, self.kazoo.exists("/tree")], [b"%d" % skip, None])
        self.assertEqual(ids, sorted(set(ids)))
        self.assertIn(int(zk.get("/count").data) - len(sums), range(unknown + 1))

    def test_a_kept_node_gets_the_data_of_a_failed_call_after_the_outage(self) -> None:
        relay, hosts = self.relay()
        with self.connect(hosts).keep_node("/kept", b"old") as kept:
            relay.flows.clear()
            self.assertRaises(paddock.Unavailable, kept.set, b"new", timeout=0.1)
            relay.flows.set()
            self.wait_for("the data", lambda: self.kazoo.get("/kept")[0] == b"new", LIMIT)


class Rollout(Case):
    def start(self, call: str, hosts: str | None = None, session_timeout: int = LONG_SESSION) -> Program:
        source = example("def roll_out")
        self.assertLessEqual(len(source.splitlines()), 30)
        return self.program(f"zk = paddock.connect(hosts, session_timeout={session_timeout})\n{source}\n{call}",
                            first="import logging; logging.disable()", hosts=hosts)

    def test_the_guides_rollout_survives_a_killed_worker_and_a_partition(self) -> None:
        (worker_link, behind_link), (deployer_link, deployer_hosts) = self.relay(), self.relay()
        # A worker applies a release only when the test lets it.
        follow = "follow_releases(lambda release: input(release.decode() + '\\n'))"
        steady, killed, cut_off = self.start(follow), self.start(follow, None, 2), self.start(follow, behind_link, 3)
        self.wait_for_nodes("/web/acks", 3)
        deployer = self.start("for release, fewest in ((b'v1', 1), (b'v2', 2)): roll_out(release, fewest); input('done\\n')", deployer_hosts)
        self.assertEqual([worker.line() for worker in (steady, killed, cut_off)], ["v1"] * 3)
        killed.kill()
        worker_link.flows.clear()
        steady.proceed()
        self.assertEqual(deployer.line(), "done")
        self.assertEqual([self.kazoo.get(f"/web/acks/{name}")[0] for name in self.nodes("/web/acks")], [b"0"])

        deployer_link.flows.clear()
        deployer.proceed()
        cut_off.proceed()
        deployer_link.disconnect()
        for link in (deployer_link, worker_link):
            link.flows.set()
        for worker in (steady, cut_off):
            self.assertEqual(worker.line(), "v2")
            for _ in range(3):  # a write that was repeated is applied again
                worker.proceed()
        self.assertEqual(deployer.line(), "done")


class Seeded(cases.ServerCase):
    """Three clients take ids and add, each through a link of its own to one of three servers."""

    def take_ids(self, zk: paddock.Connection, choices: random.Random, done: collections.Counter[int], number: int) -> None:
        while not self.stop.wait(0.005):
            count = choices.randint(1, 3)
            first = zk.next_id("/ids", count, timeout=LIMIT)
            self.ids += range(first, first + count)
            try:
                self.sums.append(zk.add("/count", timeout=LIMIT))
            except paddock.UnknownOutcome:
                self.unknown.append(number)
            done[number] += 1

    def expire(self, zk: paddock.Connection, proxy: Proxy) -> None:
        proxy.cut(refuse=True)
        self.wait_for("the expiry", lambda: zk.status().state == "expired", LIMIT)
        proxy.mend()

    def test_no_id_repeats_through_lost_responses_expiries_and_leader_failures(self) -> None:
        logging.getLogger("paddock").setLevel(logging.ERROR)
        self.addCleanup(logging.getLogger("paddock").setLevel, logging.NOTSET)
        choices, done = random.Random(cases.options.seed), collections.Counter()
        self.stop, self.ids, self.sums, self.unknown = threading.Event(), [], [], []
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"minSessionTimeout": 1000})
        self.addCleanup(ensemble.kill)
        proxies = [self.enterContext(contextlib.closing(Proxy(address))) for address in ensemble.start().addresses]
        clients = [self.enterContext(paddock.connect(proxy.address, session_timeout=2)) for proxy in proxies]
        self.addCleanup(self.stop.set)
        workers = [in_thread(self.take_ids, zk, random.Random(choices.random()), done, number) for number, zk in enumerate(clients)]
        for fault in choices.sample(["response"] * 12 + ["leader"] * 2 + ["expiry"], 15):
            victim = choices.randrange(3)
            if fault == "response":
                self.assertTrue(proxies[victim].lose_next_reply(choices.randrange(4)).wait(LIMIT))
            elif fault == "expiry":
                self.expire(clients[victim], proxies[victim])
            else:
                ensemble.kill(ensemble.wait_leader())
                ensemble.start()
            before = done.copy()
            self.wait_for("progress", lambda before=before: len(done - before) == 3 or any(each.done() for each in workers), LIMIT)
        self.stop.set()
        self.assertEqual([worker.result(LIMIT) for worker in workers], [None] * 3)
        self.assertEqual((len(set(self.ids)), len(set(self.sums))), (len(self.ids), len(self.sums)))
        self.assertIn(int(clients[0].get("/count").data) - len(self.sums), range(len(self.unknown) + 1))
        print(f"{len(self.ids)} ids up to {max(self.ids)}, {len(self.sums)} additions and {len(self.unknown)} unknown", file=sys.stderr)


if __name__ == "__main__":
    cases.parse(("--seed", {"type": int, "default": 1}))
    cases.run()
