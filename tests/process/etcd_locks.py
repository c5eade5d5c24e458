#!/usr/bin/env python3
"""The Lock and Election services of the etcd port.

  etcd_locks.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import http.client
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import etcd_cases
from harness.etcd_cases import EtcdCase
from harness.etcd_gateway import decode, encode


def lock(client, lease):
    return decode(client.call("lock/lock", {"name": b"job", "lease": lease}))["key"]


def unlock(client, key):
    client.call("lock/unlock", {"key": key.encode()})


class Locks(EtcdCase):
    def setUp(self):
        super().setUp()
        self.pool = ThreadPoolExecutor(8)
        self.addCleanup(self.pool.shutdown)

    def wait_queued(self, client, count):
        self.cluster.wait_for(f"{count} contenders", lambda: len(client.items("job/")) == count)

    def test_a_lock_excludes_contenders_of_all_servers(self):
        clients = self.start(3)
        clients[0].put("counter", "0")

        def count(client):
            lease = client.grant(600)
            for _ in range(8):
                key = lock(client, lease)
                client.put("counter", str(int(client.get("counter")) + 1))
                unlock(client, key)

        list(self.pool.map(count, clients * 2))
        self.assertEqual((clients[0].get("counter"), clients[0].items("job/")), ("48", {}))

    def test_waiters_keep_their_order_through_an_election_and_behind_a_key_of_a_go_client(self):
        self.start(3)
        first, second = (self.cluster.gateway(number) for number in self.cluster.others(self.cluster.wait_leader()))
        holder = first.grant(600)
        first.put(f"job/{holder:x}", lease=holder)
        early = self.pool.submit(lock, first, first.grant(600, 0xB))
        self.wait_queued(first, 2)
        late = self.pool.submit(lock, second, second.grant(600, 0xA))
        self.wait_queued(first, 3)
        self.cluster.kill_leader()
        first.call("lease/revoke", {"ID": holder})
        self.assertEqual(early.result(), "job/b")
        self.assertEqual(lock(second, 0xB), "job/b")
        self.assertFalse(late.done())
        unlock(first, "job/b")
        self.assertEqual(late.result(), "job/a")

    def test_a_waiter_that_disconnects_or_loses_its_lease_leaves_the_queue(self):
        client, = self.start()
        held = lock(client, 0)
        self.assertEqual(client.call("lease/timetolive", {"ID": int(held[4:], 16)})["grantedTTL"], "60")
        unlock(client, held)
        held = lock(client, client.grant(600))
        impatient = http.client.HTTPConnection(*client.address)
        impatient.request("POST", "/v3/lock/lock", encode({"name": b"job", "lease": client.grant(600)}))
        self.wait_queued(client, 2)
        expiring = self.pool.submit(lock, client, client.grant(600, 1))
        self.wait_queued(client, 3)
        last = self.pool.submit(lock, client, client.grant(600, -255))
        self.wait_queued(client, 4)
        impatient.close()
        client.call("lease/revoke", {"ID": 1})
        self.assert_refused("mutex: session is expired", expiring.result)
        self.wait_queued(client, 2)
        self.assertFalse(last.done())
        unlock(client, held)
        self.assertEqual(last.result(), "job/-ff")
        self.assert_refused("requested lease not found", lock, client, 1)

    def test_an_observer_sees_each_leader_and_each_value(self):
        first, second, third = self.start(3)

        def campaign(client, value):
            return client.call("election/campaign", {"name": b"job", "lease": client.grant(600), "value": value})["leader"]

        self.assert_refused("election: no leader", third.call, "election/leader", {"name": b"job"})
        with third.stream("election/observe", {"name": b"job"}) as observer:
            leader = campaign(first, b"one")
            self.assertEqual(observer.next()["kv"]["value"], "one")
            successor = self.pool.submit(campaign, second, b"four")
            self.wait_queued(first, 2)
            for value in b"two", b"three":
                first.call("election/proclaim", {"leader": leader, "value": value})
            first.call("election/resign", {"leader": leader})
            self.assertEqual([observer.next()["kv"]["value"] for _ in range(3)], ["two", "three", "four"])
            self.assert_refused("election: not leader", first.call, "election/proclaim", {"leader": leader})
            self.assertEqual(third.call("election/leader", {"name": b"job"})["kv"]["key"], successor.result()["key"])
            second.call("election/resign", {"leader": successor.result()})
            campaign(first, b"five")
            self.assertEqual(observer.next()["kv"]["value"], "five")


if __name__ == "__main__":
    etcd_cases.main()
