#!/usr/bin/env python3
"""Patroni with two PostgreSQL nodes keeps its state on three servers: bootstrap, switchover and failover.

  patroni_cluster.py SERVER [--directory DIR]      SERVER is a paddockd, or `etcd`
"""
import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import end_process, start_cluster
from harness.patroni import Node, require_patroni

PATIENCE_S = 180


class Patroni(cases.ServerCase):
    def start_node(self, name):
        node = Node(self.directory, name, {"etcd3": {"hosts": self.cluster.endpoints(), "username": "patroni", "password": "password"}})
        self.addCleanup(end_process, node.process)
        return node

    def wait(self, what, happened):
        self.cluster.wait_for(what, happened, PATIENCE_S, pause_s=0.25)

    def assert_replicates(self, primary, replica, order):
        self.wait(f"{primary.name} as the primary", lambda: primary.has_role("primary"))
        self.wait(f"{replica.name} as a replica", lambda: replica.has_role("replica"))
        self.wait("a write", lambda: primary.sql(f"create table if not exists order_{order} as select {order}"))
        self.wait("replication", lambda: replica.sql(f"table order_{order}") == str(order))

    def stored(self, number, key):
        return self.cluster.gateway(number).login("patroni", "password").get(f"/service/shop/{key}")

    def test_bootstrap_switchover_and_failover_while_leaders_are_killed(self):
        self.cluster = start_cluster(self, cases.options.server)
        self.cluster.gateway().add_user("patroni", "password", "/service/")
        self.cluster.gateway().enable_auth("secret")
        first = self.start_node("first")
        self.wait("the bootstrap", lambda: first.has_role("primary"))
        second = self.start_node("second")
        self.assert_replicates(first, second, 1)

        survivor = self.cluster.others(self.cluster.kill_leader())[0]
        self.assert_replicates(first, second, 2)
        # Patroni refuses a switchover until the candidate has published its state.
        switchover = json.dumps({"leader": "first", "candidate": "second"})
        self.wait("a switchover", lambda: second.has_role("primary") or first.api.http("POST", "/switchover", switchover)[0] == 200)
        self.assert_replicates(second, first, 3)
        self.assertEqual(self.stored(survivor, "leader"), "second")

        self.cluster.start().wait_etcd()
        end_process(second.process)
        survivor = self.cluster.others(self.cluster.kill_leader())[0]
        self.wait("a failover", lambda: first.has_role("primary") and first.sql("select pg_is_in_recovery()") == "f")
        self.assertEqual(self.stored(survivor, "leader"), "first")
        self.assertEqual(first.sql("insert into order_3 values (4)"), "INSERT 0 1")
        self.assertEqual(first.sql("select sum(n) from (table order_1 union table order_2 union table order_3) as orders(n)"), "10")


if __name__ == "__main__":
    cases.parse()
    require_patroni()
    cases.run()
