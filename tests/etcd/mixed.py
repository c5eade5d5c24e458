#!/usr/bin/env python3
"""The etcd API in an ensemble with a server of Apache ZooKeeper: mixed.py SERVER [--directory DIR]"""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import APACHE, write
from harness.etcd import PATIENT, EtcdEnsemble
from harness.etcd_gateway import EtcdError
from harness.wire import Session, create_body, path_body

UNAVAILABLE = 14
NO_AUTH = -102
RESERVED_ROOT = "/paddock-etcd"


class Mixed(cases.ServerCase):
    """Server 3 is the old one. Of servers with equal logs, the one with the highest number is elected."""

    def setUp(self):
        super().setUp()
        self.ensemble = EtcdEnsemble(self.directory, [cases.options.server] * 2 + [APACHE], with_port=(1, 2))
        self.ensemble[1].settings |= PATIENT
        self.addCleanup(self.ensemble.kill)
        self.client = self.ensemble.gateway(1)

    def call(self, number, *request):
        """Returns ZooKeeper's error code."""
        session = Session(self.ensemble[number].address)
        try:
            return session.call(*request)[1]
        finally:
            session.close()

    def elect_the_old_server(self):
        def is_elected():
            """Server 1 wins if it has logged one more transaction. It then brings server 3 up to date."""
            self.ensemble.kill(1, 2)
            return self.ensemble.start(3, 1).wait_leader() == 3
        self.ensemble.wait_for("the old server as the leader", is_elected, 300)
        self.ensemble.start()

    def assert_writes_are_refused_and_znodes_work(self, path):
        for write_to_etcd in (lambda: self.client.put("refused"), lambda: self.client.grant(600)):
            with self.assertRaisesRegex(EtcdError, "leader") as refusal:
                write_to_etcd()
            self.assertEqual(refusal.exception.code, UNAVAILABLE)
        for member in self.ensemble:
            self.assertEqual(self.call(member.number, "create", create_body(f"{path}-{member.number}")), 0)

    def test_writes_need_a_new_leader_and_the_old_server_keeps_the_keys(self):
        self.ensemble.initialize(1, 2, 3)
        self.elect_the_old_server()
        self.assert_writes_are_refused_and_znodes_work("/before")

        self.ensemble.kill_leader()
        self.ensemble.start().wait_etcd()
        watch = self.enterContext(self.ensemble.gateway(2).watch("key/", prefix=True))
        self.client.put("key/leased", "1", lease=self.client.grant(600))
        self.client.put("key/large", "x" * 900_000)
        self.assertEqual(len(watch.events(2)), 2)
        write(self.ensemble[3], "/has-caught-up")
        for number in (1, 3):
            self.assertEqual(self.call(number, "create", create_body(f"{RESERVED_ROOT}/intruder")), NO_AUTH)
            self.assertEqual(self.call(number, "getData", path_body(RESERVED_ROOT)), NO_AUTH)
        stored = self.client.range("key/", prefix=True)["kvs"]

        self.elect_the_old_server()
        self.assert_writes_are_refused_and_znodes_work("/between")
        self.assertEqual(self.client.range("key/", prefix=True)["kvs"], stored)

        # Servers without data get the keys from the old leader.
        for number in (1, 2):
            self.ensemble.kill(number)
            self.ensemble.replace(number, cases.options.server)
            self.ensemble.start()
            write(self.ensemble[number], f"/replaced-{number}")
        self.ensemble.kill_leader()
        self.ensemble.wait_etcd()
        self.assertEqual(self.client.range("key/", prefix=True)["kvs"], stored)
        self.assertEqual(self.client.put("key/later"), 4)
        self.client.call("lease/revoke", {"ID": stored[1]["lease"]})
        self.assertEqual(list(self.client.items("key/")), ["key/large", "key/later"])


if __name__ == "__main__":
    cases.main()
