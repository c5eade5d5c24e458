#!/usr/bin/env python3
"""What monitoring reads: /metrics, mntr and `monitor` tell the same true numbers, by the names that tools look for.

  metrics.py SERVER [--directory DIR] [test names]
"""
import re
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.admin import AdminCase
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.http import ask
from harness.servers import free_port
from harness.wire import Session, four_letter

PROVIDER = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
SAMPLE = re.compile(r'([a-zA-Z_:][\w:]*)(?:\{(\w+="(?:[^"\\]|\\.)*",?)*\})? (-?[\d.]+(?:e[-+]?\d+)?|NaN)')
# Read by the public dashboards and alerts of ZooKeeper, as far as Paddock has a meaning for them.
READ_BY_DASHBOARDS = [
    "avg_latency", "fsynctime", "fsynctime_sum", "fsynctime_count", "open_file_descriptor_count", "max_file_descriptor_count",
    "znode_count", "approximate_data_size", "num_alive_connections", "snapshottime", "snapshottime_sum", "snapshottime_count",
    "watch_count", "connection_rejected", "ephemerals_count", "outstanding_requests", "outstanding_tls_handshake",
    "unrecoverable_error_count", "uptime", "digest_mismatches_count", "ensemble_auth_fail", "ensemble_auth_success",
    "ensemble_auth_skip", "response_packet_cache_hits", "response_packet_cache_misses",
    "response_packet_get_children_cache_hits", "response_packet_get_children_cache_misses", "sessionless_connections_expired",
    "add_dead_watcher_stall_time", "bytes_received_count", "connection_drop_count", "connection_drop_probability",
    "connection_request_count", "dbinittime", "dbinittime_count", "dbinittime_sum", "dead_watchers_cleared",
    "dead_watchers_queued", "global_sessions", "local_sessions", "last_client_response_size", "max_client_response_size",
    "min_client_response_size", "max_latency", "min_latency", "node_changed_watch_count_sum", "node_created_watch_count_sum",
    "node_deleted_watch_count_sum", "node_children_watch_count_sum", "packets_received", "packets_sent",
    "stale_sessions_expired", "startup_txns_loaded", "startup_txns_loaded_count", "startup_txns_loaded_sum",
    "tls_handshake_exceeded", "unsuccessful_handshake", "large_requests_rejected", "request_throttle_wait_count",
    "stale_requests_dropped", "readlatency", "readlatency_sum", "updatelatency", "updatelatency_sum",
]
# ZooKeeper reports these on every server, whatever its role. Zabbix marks an item as unsupported if its key is missing.
OF_ALL_ROLES = [
    "looking_count", "proposal_count", "commit_count", "learner_commit_received_count", "learner_proposal_received_count",
    "diff_count", "snap_count", "revalidate_count", "connection_revalidate_count", "stale_requests",
]
OF_ENSEMBLES = ["quorum_size", "election_time", "election_time_sum", "election_time_count", *OF_ALL_ROLES]
OF_LEADERS = [
    "learners", "synced_followers", "synced_observers", "synced_non_voting_followers", "pending_syncs", "leader_uptime",
    "last_proposal_size", "max_proposal_size", "min_proposal_size",
]


def scrape(port, path="/metrics"):
    """Sample -> value, as Prometheus reads them; what it would refuse is an error."""
    answer = ask(port, path)
    assert answer.type == "text/plain;version=0.0.4;charset=utf-8", answer.type
    samples, families = {}, set()
    for line in answer.text.splitlines():
        if line.startswith("# TYPE "):
            family = line.split()[2]
            assert family not in families, f"{family} comes twice"
            families.add(family)
        elif not line.startswith("#"):
            assert SAMPLE.fullmatch(line), line
            sample, value = line.rsplit(" ", 1)
            assert sample not in samples, f"{sample} comes twice"
            samples[sample] = float(value)
    return samples


def without_help(port):
    """The metrics whose HELP text only repeats the name. server/admin/metric_help.cpp has the texts."""
    return re.findall(r"^# HELP (\w+) \S*$", ask(port, "/metrics").text, re.MULTILINE)


def names(samples):
    return {sample.split("{")[0] for sample in samples}


class Metrics(AdminCase):
    not_for_apache = "its releases come without the provider"

    def setUp(self):
        super().setUp()
        self.metrics_port = free_port()
        self.settings = {"metricsProvider.className": PROVIDER, "metricsProvider.httpPort": self.metrics_port,
                         "metricsProvider.httpHost": "127.0.0.1", "admin.enableServer": "true", "admin.serverPort": self.port}

    def test_every_dashboard_finds_its_names(self):
        self.make_server(self.settings).start()
        found = names(scrape(self.metrics_port))
        self.assertEqual(set(READ_BY_DASHBOARDS) - found, set())
        for counter in ("connection_rejected", "bytes_received_count", "unrecoverable_error_count"):
            self.assertIn(f"{counter}_total", found, "the name from ZooKeeper 3.10 on")
        self.assertNotIn("znode_count_total", found)
        self.assertEqual(without_help(self.metrics_port), [])

    def test_numbers_are_true(self):
        server = self.make_server(self.settings).start()
        client = self.client(server)
        before = scrape(self.metrics_port)
        for number in range(10):
            client.create(f"/n{number}", b"x" * 100, ephemeral=True)
        told = []
        client.get("/n0", watch=told.append)
        client.set("/n0", b"y")
        for _ in range(20):
            client.get("/n1")
        after = scrape(self.metrics_port)
        grown = {name: after[name] - before[name] for name in after if name in before}
        self.assertEqual(grown["znode_count"], 10)
        self.assertEqual(after["ephemerals_count"], 10)
        self.assertEqual(after["num_alive_connections"], 1)
        self.assertEqual(grown["op_count_create_total"], 10)
        self.assertEqual(grown["op_count_get_data_total"], 21)
        self.assertEqual(grown["updatelatency_count"], 11)
        self.assertGreaterEqual(grown["readlatency_count"], 21)
        self.assertGreaterEqual(grown["fsynctime_count"], 1)
        self.assertGreater(after["fsynctime_sum"], 0)
        self.assertEqual(grown["node_changed_watch_count_sum"], 1)
        self.assertGreater(after["process_resident_memory_bytes"], 1 << 20)

    def test_one_sample_alone(self):
        self.make_server(self.settings).start()
        self.assertEqual(names(scrape(self.metrics_port, "/metrics?name[]=uptime&name[]=znode_count")), {"uptime", "znode_count"})

    def test_without_the_process(self):
        self.make_server(self.settings | {"metricsProvider.exportJvmInfo": "false"}).start()
        self.assertFalse([name for name in scrape(self.metrics_port) if name.startswith("process_")])

    def test_mntr_and_monitor_say_the_same(self):
        server = self.make_server(self.settings).start()
        monitor = ask(self.port, "/commands/monitor").json()
        self.assertEqual(set(server.metrics()), set(monitor) - {"command", "error"})
        self.assertEqual(monitor["znode_count"], int(server.metrics()["znode_count"]))

    def test_in_an_ensemble(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, self.settings | {"admin.enableServer": "false"})
        self.addCleanup(ensemble.kill)
        ports = {member.number: free_port() for member in ensemble}
        for member in ensemble:
            member.settings["metricsProvider.httpPort"] = ports[member.number]
        ensemble.start()
        leader = ensemble.wait_leader()
        client = self.client(ensemble[leader])
        for number in range(10):
            client.create(f"/n{number}", b"x" * 100)
        follower = next(number for number in ensemble.members if number != leader)
        at_leader = scrape(ports[leader])
        self.assertEqual(set(OF_ENSEMBLES + OF_LEADERS) - names(at_leader), set())
        self.assertEqual(at_leader["quorum_size"], 3)
        self.assertGreaterEqual(at_leader["proposal_count"], 11)
        self.assertGreaterEqual(at_leader["commit_count"], 11)
        self.assertGreater(at_leader["last_proposal_size"], 100)
        self.assertGreaterEqual(at_leader["election_time_count"], 1)
        self.assertGreaterEqual(at_leader["looking_count"], 1)
        ensemble.wait_for("the follower's commits", lambda: scrape(ports[follower])["learner_commit_received_count"] >= 10)
        self.assertNotIn("leader_uptime", scrape(ports[follower]))
        self.assertEqual(set(OF_ENSEMBLES) - names(scrape(ports[follower])), set())
        self.assertEqual(without_help(ports[leader]), [])
        Session(ensemble[leader].address).move(ensemble[follower].address).close()
        self.assertGreaterEqual(scrape(ports[follower])["connection_revalidate_count"], 1)
        self.assertGreaterEqual(scrape(ports[leader])["revalidate_count"], 1)


class Tools(ServerCase):
    """How programs read mntr, by the rules in their source."""

    def setUp(self):
        super().setUp()
        self.server = self.make_server().start()
        self.lines = four_letter(self.server.address, "mntr").splitlines()

    def test_telegraf(self):
        """One line that does not match loses all."""
        if self.is_apache:
            self.skipTest("its newest releases have lines that do not")
        for line in self.lines:
            self.assertRegex(line, r"^zk_(\w+)\s+([\w\.\-]+)")

    def test_collectd(self):
        """It reads 4096 bytes, and whole numbers."""
        if self.is_apache:
            self.skipTest("its order is a hash table's")
        begun = four_letter(self.server.address, "mntr").encode()[:4096].decode()
        for key in [
            "avg_latency", "min_latency", "max_latency", "packets_received", "packets_sent", "num_alive_connections",
            "outstanding_requests", "znode_count", "watch_count", "ephemerals_count", "approximate_data_size",
        ]:
            self.assertRegex(begun, rf"\nzk_{key}\t\d+.*\n")

    def test_datadog(self):
        """It parses stat line by line, and takes int(float(value)) of mntr."""
        lines = iter(four_letter(self.server.address, "stat").splitlines())
        self.assertRegex(next(lines), r"^Zookeeper version: (\d+\.\d+\.\d+)")
        self.assertEqual(next(lines), "Clients:")
        while next(lines):
            pass
        for wanted in (r"Latency min/avg/max: \d+/[\d.]+/\d+", r"Received: \d+", r"Sent: \d+", r"Connections: \d+",
                       r"Outstanding: \d+", r"Zxid: 0x\w+", r"Mode: \w+", r"Node count: \d+"):
            self.assertRegex(next(lines), f"^{wanted}$")
        for line in self.lines[2:]:
            int(float(line.split("\t")[1]))

    def test_netdata(self):
        """Lines of exactly two fields, several of them."""
        self.assertGreater(len([line for line in self.lines if len(line.split()) == 2]), 20)

    def test_zktop(self):
        """It reads stat and srvr: an address in each client's line, and the numbers behind it."""
        text = four_letter(self.server.address, "stat")
        self.assertRegex(text, r"\n /127\.0\.0\.1:\d+\[\d+\]\(queued=\d+,recved=\d+,sent=\d+\)\n")

    def test_zabbix(self):
        """Its template reads `monitor` and `connections` over HTTP."""
        port = free_port()
        self.server.kill()
        self.server.settings.update({"admin.enableServer": "true", "admin.serverPort": port})
        self.server.start()
        monitor = ask(port, "/commands/monitor").json()
        for key in [
            "version", "server_state", "uptime", "avg_latency", "max_latency", "min_latency", "packets_received",
            "packets_sent", "num_alive_connections", "outstanding_requests", "znode_count", "watch_count", "ephemerals_count",
            "approximate_data_size", "global_sessions", "local_sessions", "open_file_descriptor_count",
            "max_file_descriptor_count", "connection_drop_count", "connection_rejected", "bytes_received_count",
            "throttled_ops", "avg_fsynctime", "cnt_fsynctime", "avg_snapshottime", "cnt_snapshottime", "avg_election_time",
            "cnt_election_time", *OF_ALL_ROLES,
        ]:
            self.assertIn(key, monitor)
        connections = ask(port, "/commands/connections").json()
        self.assertEqual((connections["connections"], connections["secure_connections"]), ([], []))


class Probes(ServerCase):
    def setUp(self):
        super().setUp()
        if self.is_apache:
            self.skipTest("Paddock's own")

    def test_a_server_alone(self):
        port = free_port()
        self.make_server({"admin.enableServer": "true", "admin.serverPort": port}).start()
        for probe in ("/livez", "/readyz"):
            self.assertEqual((ask(port, probe).status, ask(port, probe).text), (200, "ok"))
        self.assertEqual(ask(port, "/readyz?verbose").text, "[+]clients ok\nreadyz check passed\n")

    def test_without_a_quorum_it_lives_and_is_not_ready(self):
        port = free_port()
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"admin.enableServer": "true", "admin.serverPort": port})
        self.addCleanup(ensemble.kill)
        ensemble.start(1, wait=False)
        deadline = time.monotonic() + 60
        while True:
            try:
                answer = ask(port, "/readyz")
                break
            except ConnectionRefusedError:
                self.assertLess(time.monotonic(), deadline)
                time.sleep(0.01)
        self.assertEqual(answer.status, 503)
        self.assertIn("[-]quorum failed: no leader is known\n[-]clients failed: none is served", answer.text)
        self.assertEqual(ask(port, "/livez").status, 200)


if __name__ == "__main__":
    cases.main()
