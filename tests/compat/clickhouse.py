#!/usr/bin/env python3
"""ClickHouse's own client on three servers with Keeper's extensions, also while the leader is killed.

  clickhouse.py SERVER [--directory DIR] [test names]
"""
import contextlib
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.clickhouse import ClickHouse, QueryFailed, require_clickhouse
from harness.ensemble import Ensemble
from harness.keeper import ENABLED, OrdinarySession, sync

SETTINGS = {"syncLimit": 150, "initLimit": 150}
ROUNDS = 4
RECOVERY_S = 180


class Workload:
    """Each step can be repeated after a failure of unknown outcome."""

    def __init__(self, clickhouse):
        self.sql = clickhouse.sql
        self.rounds = 0
        self.tables = 0
        self.may_fail = False
        self.sql("CREATE TABLE d.map (key UInt64, value String) ENGINE=KeeperMap('/map') PRIMARY KEY key",
                 "CREATE TABLE d.debits (round UInt64) ENGINE=MergeTree ORDER BY round",
                 "CREATE TABLE d.credits (round UInt64) ENGINE=MergeTree ORDER BY round")

    def transaction(self, number):
        with contextlib.suppress(QueryFailed):
            self.sql("ROLLBACK")  # of an attempt that failed
        if self.sql("BEGIN TRANSACTION", f"SELECT count() FROM d.debits WHERE round = {number}") == "0":
            self.sql(f"INSERT INTO d.debits VALUES ({number})", f"INSERT INTO d.credits VALUES ({number})")
        self.sql("COMMIT", "BEGIN TRANSACTION", "INSERT INTO d.debits VALUES (1000000)", "ROLLBACK")

    def keeper_map(self, number):
        self.sql(f"INSERT INTO d.map VALUES ({number}, 'new'), (1000000, 'temporary')",
                 f"ALTER TABLE d.map UPDATE value = 'updated' WHERE key = {number}", "DELETE FROM d.map WHERE key = 1000000")

    def replicated_table(self, _):
        self.tables += 1  # an interrupted statement can leave its replica behind
        self.sql("CREATE TABLE IF NOT EXISTS d.replicated (n UInt64) "
                 f"ENGINE=ReplicatedMergeTree('/tables/{self.tables}', 'one') ORDER BY n",
                 "SELECT total_replicas FROM system.replicas", "DROP TABLE d.replicated SYNC")

    def run(self, until):
        while not until():
            for step in (self.transaction, self.keeper_map, self.replicated_table):
                self.repeat(step)
            self.rounds += 1

    def repeat(self, step):
        deadline = time.monotonic() + RECOVERY_S
        while True:
            try:
                return step(self.rounds)
            except QueryFailed as failure:
                if not self.may_fail or time.monotonic() > deadline:
                    raise
                print(f"repeating {step.__name__}: {failure}", flush=True)
                time.sleep(0.5)


class RealClient(ServerCase):
    def start(self, settings):
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, SETTINGS | settings)
        self.addCleanup(self.ensemble.kill)
        self.leader = self.ensemble[self.ensemble.start().wait_leader()]
        self.follower = self.ensemble[self.ensemble.followers()[0]]

    def start_clickhouse(self, *servers):
        clickhouse = ClickHouse(self.directory / "clickhouse", [server.address for server in servers])
        self.addCleanup(clickhouse.kill)
        clickhouse.sql("SET async_insert=0, keeper_max_retries=0, insert_keeper_max_retries=0", "CREATE DATABASE d ENGINE=Atomic")
        return clickhouse

    def names(self, path):
        with contextlib.closing(OrdinarySession(self.follower.address)) as session:
            session.do(sync())
            return session.names(path)

    def work_through_a_kill(self, *servers):
        clickhouse = self.start_clickhouse(*servers)
        workload = Workload(clickhouse)
        workload.run(until=lambda: workload.rounds == ROUNDS)
        self.assertEqual(self.names("/tables"), [])
        self.assertGreater(int(servers[0].metrics()["op_count_multi_read"]), 0)
        workload.may_fail = True
        last_round = float("inf")
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(workload.run, until=lambda: workload.rounds > last_round)
            try:
                self.wait_for("another round", lambda: workload.rounds > ROUNDS or running.done(), RECOVERY_S)
                self.leader.kill()
            finally:
                last_round = workload.rounds + ROUNDS
            running.result()
        expected = str(list(range(workload.rounds))).replace(" ", "")
        clickhouse.sql("BEGIN TRANSACTION")
        for table in ("debits", "credits"):
            self.assertEqual(clickhouse.sql(f"SELECT arraySort(groupArray(round)) FROM d.{table}").strip('"'), expected)
        clickhouse.sql("COMMIT")
        self.assertEqual(clickhouse.sql("SELECT key, value FROM d.map ORDER BY key").splitlines(),
                         [f'{number},"updated"' for number in range(workload.rounds)])
        self.assertNotIn(str(workload.tables), self.names("/tables"))
        clickhouse.kill()
        self.ensemble.start().wait_equal()

    def test_a_client_of_a_follower_works_through_a_kill_of_the_leader(self):
        self.start(ENABLED)
        self.work_through_a_kill(self.follower)

    def test_a_client_of_the_killed_leader_continues_with_a_new_session(self):
        self.start(ENABLED)
        self.work_through_a_kill(self.leader, self.follower)

    def test_a_scan_above_the_ordinary_limits_works(self):
        self.start(ENABLED | {"paddock.hardening": "strict"})
        clickhouse = self.start_clickhouse(self.follower)
        clickhouse.sql("CREATE TABLE d.map (key String, value String) ENGINE=KeeperMap('/map') PRIMARY KEY key")
        for first in range(0, 12_000, 400):
            clickhouse.sql("INSERT INTO d.map SELECT leftPad(toString(number), 80, 'k'), repeat('v', 1800) "
                           f"FROM numbers({first}, 400)")
        self.assertEqual(clickhouse.sql("SELECT count(), sum(length(value)) FROM d.map SETTINGS max_threads=1"), "12000,21600000")
        clickhouse.sql("DROP TABLE d.map SYNC")
        self.assertEqual(self.names("/maps"), [])

    def test_without_the_setting_only_transactions_are_refused(self):
        self.start({})
        workload = Workload(self.start_clickhouse(self.follower))
        workload.keeper_map(0)
        workload.replicated_table(0)
        self.assertRaisesRegex(QueryFailed, "feature flags", workload.transaction, 0)


if __name__ == "__main__":
    cases.parse()
    require_clickhouse()
    cases.run()
