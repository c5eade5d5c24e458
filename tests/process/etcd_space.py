#!/usr/bin/env python3
"""The limits that keep etcd's clients from taking the memory or the time of ZooKeeper's clients.

  etcd_space.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import signal
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import etcd_cases
from harness.etcd_cases import EtcdCase
from harness.etcd_gateway import EtcdError, prefix_range
from harness.wire import Session, create_body

NO_SPACE = "database space exceeded"
TOO_LARGE = "request is too large"
MEGABYTE = 1_000_000


def put_op(key, value="", **fields):
    return {"request_put": {"key": key.encode(), "value": value.encode(), **fields}}


def accepts_puts(client, value="v"):
    try:
        client.put("probe", value)
    except EtcdError as error:
        assert NO_SPACE in error.message, error
        return False
    return True


def fill(client, count, value="v", **fields):
    for first in range(0, count, 125):
        client.txn(success=[put_op(f"/k/{n:06}", value, **fields) for n in range(first, first + 125)])


class Space(EtcdCase):
    def metric(self, name, server=1):
        return int(self.cluster[server].metrics()[name])

    def set_memory_limit(self, server, mebibytes):
        member = self.cluster[server]
        member.settings["paddock.maxMemoryMiB"] = mebibytes
        member.write_config(member.directory / "zoo.cfg")
        member.process.send_signal(signal.SIGHUP)
        self.cluster.wait_for("the new limit",
                              lambda: self.metric("paddock_etcd_memory_limit_bytes", server) == mebibytes << 20)

    def anonymous_mebibytes(self, server):
        status = Path(f"/proc/{self.cluster[server].pid}/status").read_text()
        return next(int(line.split()[1]) for line in status.splitlines() if line.startswith("RssAnon")) >> 10

    def test_a_follower_near_its_memory_limit_stops_etcd_before_zookeeper_and_health_names_it(self):
        clients = self.start(3)
        leader = self.cluster.wait_leader()
        full = self.cluster.others(leader)[0]
        client = clients[leader - 1]
        first = client.put("probe", "first")
        self.set_memory_limit(full, 2 * self.anonymous_mebibytes(full) + 64)
        self.cluster.wait_for("NOSPACE", lambda: not accepts_puts(client, "x" * 200_000), 300, pause_s=0)
        self.cluster[full].wait_logged("event=etcd_memory_limit ")
        for member in self.cluster:
            session = Session(member.address)
            self.addCleanup(session.close)
            self.assertEqual(session.call("create", create_body(f"/app{member.number}"))[1], 0)

        # Freed buffers can end the alarm for a moment. With this limit it lasts.
        self.set_memory_limit(full, self.anonymous_mebibytes(full))
        self.cluster.wait_for("NOSPACE", lambda: not accepts_puts(client))
        self.assertIn(f"NOSPACE of server {full}", self.paddock("health", server=leader, code=1))
        self.assert_refused(NO_SPACE, client.call, "auth/user/add", {"name": "new", "password": "secret"})
        advice = self.paddock("etcd", "restore", "--prefix", "probe", "--at", first, "--yes", server=leader, code=1)
        self.assertIn("paddock.maxMemoryMiB", advice)
        self.assertNotIn("quota", advice)
        self.set_memory_limit(full, 4 * self.anonymous_mebibytes(full))
        self.cluster.wait_for("the end of the alarm", lambda: accepts_puts(client))

    def test_pages_of_the_program_and_its_libraries_do_not_count_against_the_memory_limit(self):
        (client,) = self.start()
        # Those pages take more memory than an empty server allocates.
        self.set_memory_limit(1, 2 * self.anonymous_mebibytes(1) + 8)
        self.assertTrue(accepts_puts(client))
        session = Session(self.cluster[1].address)
        self.addCleanup(session.close)
        self.assertEqual(session.call("create", create_body("/app"))[1], 0)

    def test_a_deletion_and_a_compaction_at_its_revision_remove_the_znodes(self):
        (client,) = self.start()
        fill(client, 5000)
        client.compact(client.delete("/k/", prefix=True)["header"]["revision"])
        self.cluster.wait_for("the sweep", lambda: self.metric("paddock_etcd_stored_bytes") < 1000)
        self.assertLess(self.metric("znode_count"), 20)

    def test_the_compactor_of_kubernetes_ends_the_alarm_of_the_quota(self):
        (client,) = self.start(settings={"paddock.etcd.quotaBytes": 100_000})
        self.cluster.wait_for("NOSPACE", lambda: not accepts_puts(client, "x" * 5000), pause_s=0)
        revision = client.range("probe")["header"]["revision"]
        key = b"compact_rev_key"
        self.assertTrue(client.txn([{"key": key, "target": "VERSION", "version": 0}],
                                   [put_op(key.decode(), str(revision))], [{"request_range": {"key": key}}])["succeeded"])
        self.assertFalse(accepts_puts(client))
        client.compact(revision)
        self.cluster[1].wait_logged("event=etcd_no_space_cleared ")
        self.assertTrue(accepts_puts(client))

    def test_comparisons_over_many_keys_are_answered_in_a_read_and_refused_in_a_write(self):
        (client,) = self.start()
        lease = client.grant(600)
        fill(client, 2000, lease=lease)
        compares = [{**prefix_range("/k/"), "target": "VERSION", "result": "GREATER", "version": 0}] * 26
        self.assertTrue(client.txn(compares, [{"request_range": {"key": b"a"}}])["succeeded"])
        self.assert_refused(TOO_LARGE, client.txn, compares, [put_op("a")])
        self.assertTrue(client.txn(compares[1:], [put_op("a")])["succeeded"])
        self.assertEqual(len(client.call("lease/timetolive", {"ID": lease, "keys": True})["keys"]), 2000)

    def test_ignore_value_may_copy_8_mebibytes_and_a_server_that_was_down_receives_them(self):
        clients = self.start(3)
        self.cluster.wait_members()
        leader = self.cluster.wait_leader()
        follower, absent = self.cluster.others(leader)
        client = clients[follower - 1]
        for n in range(9):
            client.put(f"/k/{n}", "x" * MEGABYTE)
        self.cluster.kill(absent)
        touches = [put_op(f"/k/{n}", ignore_value=True) for n in range(9)]
        self.assert_refused(TOO_LARGE, client.txn, (), touches)
        client.txn(success=touches[:8])
        for restarted in ([absent], list(self.cluster.members)):
            self.cluster.kill(*restarted)
            self.cluster.start(*restarted).wait_etcd()
            (last,) = clients[absent - 1].range("/k/7")["kvs"]
            self.assertEqual((last["version"], len(last["value"])), (2, MEGABYTE))

    def test_a_transaction_stays_within_zookeepers_limit_if_a_member_may_be_apache(self):
        self.make(3)
        del self.cluster[3].settings["paddock.etcd.port"]
        self.cluster.start().wait_etcd(1, 2)
        client = self.cluster.gateway(1)
        for n in range(3):
            client.put(f"/k/{n}", "x" * MEGABYTE)
        self.assert_refused(TOO_LARGE, client.txn, (), [put_op(f"/k/{n}", ignore_value=True) for n in range(3)])

    def test_a_raised_request_limit_needs_no_other_setting(self):
        clients = self.start(3, {"paddock.etcd.maxRequestBytes": 3 * MEGABYTE})
        client = clients[self.cluster.others(self.cluster.wait_leader())[0] - 1]
        client.put("key", "x" * (3 * MEGABYTE - 100))
        self.assert_refused(TOO_LARGE, client.put, "key", "x" * 3 * MEGABYTE)
        for other in clients:
            self.assertEqual(len(other.get("key")), 3 * MEGABYTE - 100)


if __name__ == "__main__":
    etcd_cases.main()
