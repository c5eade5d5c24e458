#!/usr/bin/env python3
"""The etcd API on three servers, through the JSON gateway. Needs no outside program.

  basics.py SERVER [--directory DIR] [test names]      SERVER is a paddockd, or `etcd`
"""
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PATIENT, start_cluster
from harness.etcd_gateway import EtcdError, decode


def changes(events):
    return [(event.get("type", "PUT"), event["kv"]["key"], event["kv"]["mod_revision"]) for event in events]


class Basics(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.cluster = start_cluster(self, cases.options.server, settings=PATIENT)
        self.clients = [self.cluster.gateway(number) for number in (1, 2, 3)]

    def assert_refused(self, message, call, *arguments, **fields):
        with self.assertRaises(EtcdError) as refusal:
            call(*arguments, **fields)
        self.assertEqual(refusal.exception.message, f"etcdserver: {message}")

    def watch(self, client, *arguments, **fields):
        return self.enterContext(client.watch(*arguments, **fields))

    def test_all_servers_serve_one_keyspace_with_its_history(self):
        first, second, third = self.clients
        watch = self.watch(third, "app/", prefix=True)
        self.assertEqual([first.put("app/a", "1"), second.put("app/b", "2"), third.put("app/a", "3")], [2, 3, 4])
        page = first.range("app/", prefix=True, limit=1)
        self.assertEqual((page["kvs"], page["more"], page["count"]),
                         ([{"key": "app/a", "value": "3", "create_revision": 2, "mod_revision": 4, "version": 2}], True, 2))

        swap = {"compare": [{"key": b"app/a", "target": "MOD", "mod_revision": 4}],
                "success": [{"request_put": {"key": b"app/c"}}, {"request_delete_range": {"key": b"app/b"}}],
                "failure": [{"request_range": {"key": b"app/a"}}]}
        self.assertTrue(second.txn(**swap)["succeeded"])
        self.assertEqual(third.delete("app/", prefix=True)["deleted"], 2)
        self.assertNotIn("succeeded", first.txn(**swap))
        self.assertEqual(changes(watch.events(7)), [
            ("PUT", "app/a", 2), ("PUT", "app/b", 3), ("PUT", "app/a", 4), ("PUT", "app/c", 5), ("DELETE", "app/b", 5),
            ("DELETE", "app/a", 6), ("DELETE", "app/c", 6)])

        first.compact(3)
        self.assertEqual(second.items("app/", revision=3), {"app/a": "1", "app/b": "2"})
        self.assert_refused("mvcc: required revision has been compacted", second.get, "app/a", revision=2)
        self.assertEqual(self.watch(second, "app/a", start_revision=2).next()["compact_revision"], 3)

    def test_the_servers_describe_one_cluster(self):
        self.cluster.wait_members()
        statuses = [decode(client.call("maintenance/status")) for client in self.clients]
        for client in self.clients:
            members = decode(client.call("cluster/member/list"))["members"]
            self.assertEqual({member["ID"]: member["clientURLs"] for member in members},
                             {status["header"]["member_id"]: [self.cluster.endpoints(number, scheme="http://")]
                              for number, status in enumerate(statuses, 1)})
            self.assertEqual(json.loads(client.http("GET", "/health")[1])["health"], "true")
        self.assertEqual(len({status["header"]["cluster_id"] for status in statuses}), 1)

    def test_keys_leases_and_watches_survive_the_leader_and_a_restart_of_all(self):
        leader = self.cluster.wait_leader()
        client, other = (self.cluster.gateway(number) for number in self.cluster.others(leader))
        watch = self.watch(other, "job/", prefix=True)
        lease = client.grant(600)
        client.put("job/kept", "before", lease=lease)
        self.cluster.kill(leader)
        self.cluster.wait_leader()
        self.cluster.wait_etcd(*self.cluster.others(leader))
        client.put("job/brief", lease=client.grant(5))
        expected = [("PUT", "job/kept", 2), ("PUT", "job/brief", 3), ("DELETE", "job/brief", 4)]
        self.assertEqual(changes(watch.events(3)), expected)

        self.cluster.kill()
        self.cluster.start().wait_etcd()
        returned = self.cluster.gateway(leader)
        self.assertEqual(changes(self.watch(returned, "job/", prefix=True, start_revision=1).events(3)), expected)
        with returned.stream("lease/keepalive", {"ID": lease}) as renewal:
            self.assertEqual(renewal.next()["TTL"], 600)
        returned.call("lease/revoke", {"ID": lease})
        self.assertEqual(client.items("job/"), {})

    def test_a_user_holds_a_lock_and_sees_only_its_own_keys(self):
        first, second, third = self.clients
        first.put("secret", "hidden")
        first.add_user("app", "password", "app/")
        first.enable_auth("root password")
        self.assert_refused("user name is empty", second.get, "app/a")
        self.assert_refused("authentication failed, invalid user ID or password", second.login, "app", "wrong")
        holder, waiter = second.login("app", "password"), third.login("app", "password")
        self.assert_refused("permission denied", holder.get, "secret")

        held = holder.call("lock/lock", {"name": b"app/lock", "lease": holder.grant(600)})
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(waiter.call, "lock/lock", {"name": b"app/lock", "lease": waiter.grant(600, 0xABC)})
            self.cluster.wait_for("a second contender", lambda: len(holder.items("app/lock/")) == 2)
            self.assertFalse(waiting.done())
            holder.call("lock/unlock", {"key": held["key"]})
            self.assertEqual(decode(waiting.result())["key"], "app/lock/abc")


if __name__ == "__main__":
    cases.main()
