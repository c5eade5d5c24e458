#!/usr/bin/env python3
"""Leaders that write 50 times a second while an ensemble restarts: restarts.py SERVER [--rounds N]"""
import asyncio
import contextlib
import logging
import sys
import threading
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from python_case import LIMIT, in_thread, paddock

WRITE_INTERVAL = 0.02


class Election:
    """Two contenders, each with its own connection and thread."""

    def __init__(self, hosts, api):
        self.path = f"/elections/{api.__name__}"
        self.shutdown = threading.Event()
        self.working, self.overlaps = [], []
        self.fences = []  # of each write that has succeeded
        self.contenders = [in_thread(api, self, hosts) for _ in range(2)]

    @contextlib.contextmanager
    def term(self, held):
        self.working.append(held)
        if len(self.working) > 1:
            self.overlaps.append(repr(self.working))
        try:
            yield
        finally:
            self.working.remove(held)

    def with_threads(self, hosts):
        def work(held):
            with self.term(held):
                while True:
                    held.set(self.path + "-progress", b"%d" % held.fence)
                    self.fences.append(held.fence)
                    held.sleep(WRITE_INTERVAL)

        with paddock.connect(hosts) as zk:
            zk.lead(self.path, work, shutdown=self.shutdown)

    def with_asyncio(self, hosts):
        async def work(held):
            with self.term(held):
                while True:
                    await held.set(self.path + "-progress", b"%d" % held.fence)
                    self.fences.append(held.fence)
                    await held.sleep(WRITE_INTERVAL)

        async def contend():
            async with paddock.aio.connect(hosts) as zk:
                await zk.lead(self.path, work, shutdown=self.shutdown)

        asyncio.run(contend())


class RollingRestarts(cases.ServerCase):
    def assert_someone_leads(self, election):
        before = len(election.fences)
        self.wait_for(f"writes of the leader of {election.path}", lambda: len(election.fences) > before + 3, LIMIT)
        self.assertEqual([contender.exception() for contender in election.contenders if contender.done()], [])
        self.assertEqual(election.overlaps, [])

    def test_one_of_two_contenders_leads_after_every_restart_and_never_both(self):
        logging.getLogger("paddock").setLevel(logging.ERROR)
        ensemble = Ensemble(self.directory, [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        hosts = ",".join(f"{host}:{port}" for host, port in ensemble.start().addresses)
        elections = [Election(hosts, api) for api in (Election.with_threads, Election.with_asyncio)]
        for election in elections:
            self.addCleanup(election.shutdown.set)
            self.assert_someone_leads(election)
        for number in range(cases.options.rounds):
            for member in ensemble:
                member.terminate() if number % 2 else member.kill()
                ensemble.start()
                for election in elections:
                    self.assert_someone_leads(election)
        for election in elections:
            election.shutdown.set()
            self.assertEqual([contender.result(LIMIT) for contender in election.contenders], [None, None])
            self.assertEqual(election.fences, sorted(election.fences))
            print(f"{election.path}: {len(election.fences)} writes in {len(set(election.fences))} terms")


if __name__ == "__main__":
    cases.parse(("--rounds", {"type": int, "default": 2, "help": "each restarts all three servers"}))
    cases.run()
