#!/usr/bin/env python3
"""What surrounds an etcd cluster works with Paddock: Prometheus, load balancers, and the maintenance commands of etcdctl.

  tools.py PADDOCKD [--directory DIR] [test names]
"""
import json
import re
import subprocess
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS), str(TESTS / "admin")]
from harness import cases
from harness.etcd import ETCD, PATIENT, EtcdEnsemble, etcd_program, run, start_cluster
from harness.etcd_gateway import EtcdError
from harness.wire import Session, create_body
from metrics import names, scrape, without_help
from monitoring import evaluate, promtool

DEBIAN_ETCDCTL = Path("/usr/bin/etcdctl")
# By the alert rules and the dashboards in contrib/mixin of etcd 3.7, except etcd_network_peer_sent_failures_total.
READ_BY_ETCDS_MIXIN = {
    "etcd_disk_backend_commit_duration_seconds_bucket", "etcd_disk_wal_fsync_duration_seconds_bucket",
    "etcd_mvcc_db_total_size_in_bytes", "etcd_mvcc_db_total_size_in_use_in_bytes",
    "etcd_network_client_grpc_received_bytes_total", "etcd_network_client_grpc_sent_bytes_total",
    "etcd_network_peer_received_bytes_total", "etcd_network_peer_round_trip_time_seconds_bucket",
    "etcd_network_peer_sent_bytes_total", "etcd_server_has_leader", "etcd_server_leader_changes_seen_total",
    "etcd_server_proposals_applied_total", "etcd_server_proposals_committed_total", "etcd_server_proposals_failed_total",
    "etcd_server_proposals_pending", "etcd_server_quota_backend_bytes", "grpc_server_handled_total",
    "grpc_server_handling_seconds_bucket", "grpc_server_started_total", "process_resident_memory_bytes",
}
PUT = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"'


def samples_of(cluster, number):
    return scrape(cluster.etcd_addresses[number][1])


def call_counters(cluster):
    """The gRPC counters of server 1. etcd's page has lines that scrape() does not accept."""
    text = cluster.gateway().http("GET", "/metrics")[1].decode()
    return {sample: float(value) for sample, value in re.findall(r"^(grpc_server_(?:started|handled)_total\S+) (\S+)$", text, re.MULTILINE)}


class Metrics(cases.ServerCase):
    def test_the_series_of_etcds_rules_and_dashboards_exist_and_are_true(self):
        cluster = start_cluster(self, cases.options.server, settings=PATIENT | {"paddock.etcd.quotaBytes": 10**8})
        leader = cluster.wait_leader()
        before = samples_of(cluster, leader)
        client = cluster.gateway(leader)
        for number in range(10):
            client.put(f"key/{number}", "x" * 10_000)
        client.range("key/", prefix=True)
        after = samples_of(cluster, leader)
        self.assertEqual(READ_BY_ETCDS_MIXIN - names(after), set())
        self.assertEqual(without_help(cluster.etcd_addresses[leader][1]), [])
        manual = (TESTS.parent / "docs/metrics.md").read_text()
        self.assertEqual({name for name in names(after) if re.sub("_(bucket|count|sum)$", "", name) not in manual
                          and not name.startswith("process_")}, set())

        grown = {sample: value - before.get(sample, 0) for sample, value in after.items()}
        self.assertEqual(grown[f"grpc_server_handling_seconds_count{{{PUT}}}"], 10)
        for name, least in {"etcd_server_proposals_committed_total": 10, "etcd_disk_wal_fsync_duration_seconds_count": 1,
                            "etcd_network_client_grpc_received_bytes_total": 100_000,
                            "etcd_network_client_grpc_sent_bytes_total": 100_000, "etcd_network_peer_sent_bytes_total": 100_000,
                            "etcd_network_peer_received_bytes_total": 200}.items():
            self.assertGreaterEqual(grown[name], least, name)
        self.assertEqual(after["etcd_mvcc_db_total_size_in_bytes"], int(client.call("maintenance/status")["dbSize"]))
        self.assertEqual(after["etcd_server_quota_backend_bytes"], 10**8)
        self.assertEqual(after["etcd_debugging_mvcc_keys_total"], 10)
        self.assertEqual([samples_of(cluster, number)["etcd_server_is_leader"] for number in cluster.others(leader)], [0, 0])

    def test_calls_are_counted_as_etcd_counts_them(self):
        def counted(cluster):
            before, client = call_counters(cluster), cluster.gateway()
            client.put("a")
            client.get("a")
            client.http("GET", "/health")
            for call in (lambda: client.put(""), lambda: client.get("a", revision=99), lambda: client.put("a", lease=7)):
                self.assertRaises(EtcdError, call)
            self.enterContext(client.watch("a"))
            return {sample: value - before[sample] for sample, value in call_counters(cluster).items() if value != before[sample]}
        self.assertEqual(counted(start_cluster(self, cases.options.server, 1, settings=PATIENT)),
                         counted(start_cluster(self, ETCD, 1, "reference")))

    def test_an_alert_on_has_leader_fires_when_the_quorum_is_lost_and_not_before(self):
        promtool()
        cluster = start_cluster(self, cases.options.server, settings=PATIENT)
        leader = cluster.wait_leader()
        survivor, other = cluster.others(leader)
        cluster.wait_etcd(survivor)
        scrapes = [samples_of(cluster, survivor)]
        cluster.kill_leader()
        cluster.wait_etcd(survivor)
        scrapes.append(samples_of(cluster, survivor))
        self.assertGreater(*(samples["etcd_server_leader_changes_seen_total"] for samples in reversed(scrapes)))
        cluster.kill(other)
        cluster.wait_for("the loss of the quorum", lambda: b"NO LEADER" in cluster.gateway(survivor).http("GET", "/health")[1])
        scrapes.append(samples_of(cluster, survivor))

        cluster.kill(survivor)
        cluster[survivor].start()
        cluster[survivor].wait_listening(cluster.etcd_addresses[survivor], 120)
        scrapes.append(samples_of(cluster, survivor))
        self.assertNotIn("etcd_mvcc_db_total_size_in_bytes", scrapes[-1], "the size is not known yet")
        cluster.start(other).wait_etcd(survivor)
        scrapes.append(samples_of(cluster, survivor))

        rules, test = self.directory / "rules.yml", self.directory / "test.yml"
        rules.write_text(json.dumps({"groups": [{"name": "etcd", "rules": [
            {"alert": "NoLeader", "expr": "etcd_server_has_leader == 0", "for": "1m"}]}]}))
        test.write_text(json.dumps({"rule_files": [str(rules)], "tests": [{
            "interval": "1m",  # each scrape stands for ten minutes
            "input_series": [{"series": "etcd_server_has_leader",
                              "values": " ".join(f"{samples['etcd_server_has_leader']}x9" for samples in scrapes)}],
            "alert_rule_test": [{"eval_time": f"{10 * stage + 5}m", "alertname": "NoLeader", "exp_alerts": [{}] * fires}
                                for stage, fires in enumerate([False, False, True, True, False])]}]}))
        self.assertEqual(evaluate(test), "")

    def test_probes_get_the_status_that_etcd_gives(self):
        def statuses(cluster):
            return {(method, path): cluster.gateway().http(method, path)[0] for method in ("GET", "HEAD", "OPTIONS", "POST")
                    for path in ("/", "/health", "/version", "/livez", "/readyz", "/metrics")}
        self.assertEqual(statuses(start_cluster(self, cases.options.server, 1, settings=PATIENT)),
                         statuses(start_cluster(self, ETCD, 1, "reference")))


class Etcdctl(cases.ServerCase):
    def test_check_datascale_measures_the_memory(self):
        cluster = start_cluster(self, cases.options.server, 1, settings=PATIENT)
        self.assertIn("PASS: Approximate system memory used", cluster.etcdctl("check", "datascale"))

    def test_an_older_etcdctl_reaches_the_advertised_urls(self):
        if not DEBIAN_ETCDCTL.exists():
            self.skipTest("the package etcd-client is not installed")
        cluster = start_cluster(self, cases.options.server, settings=PATIENT)
        cluster.wait_members()
        etcdctl = [DEBIAN_ETCDCTL, "--endpoints", cluster.endpoints(1), "--dial-timeout=60s", "--command-timeout=60s"]
        self.assertEqual(len(run(*etcdctl, "endpoint", "status", "--cluster").splitlines()), 3)
        self.assertEqual(run(*etcdctl, "defrag", "--cluster").count("Finished defragmenting"), 3)

    def test_move_leader_needs_root_keeps_zookeeper_clients_connected_and_is_audited(self):
        cluster = EtcdEnsemble(self.directory / "cluster", [cases.options.server] * 3, PATIENT | {"audit.enable": "true"})
        self.addCleanup(cluster.kill)
        for member in cluster:
            member.settings["paddock.audit.file"] = self.directory / f"audit{member.number}.log"
        cluster.start().wait_etcd()
        cluster.gateway().add_user("app", "password", "app/")
        cluster.gateway().enable_auth("secret")
        leader = cluster.wait_leader()
        chosen = min(cluster.others(leader))  # an election would prefer the other one
        sessions = [Session(member.address, socket_timeout=120) for member in cluster]
        for session in sessions:
            self.addCleanup(session.close)

        def move(user, member):
            done = subprocess.run([etcd_program("etcdctl"), "--endpoints", cluster.endpoints(), "--dial-timeout=60s",
                                   "--command-timeout=60s", "--user", user, "move-leader", f"{member:x}"],
                                  capture_output=True, text=True, timeout=300, check=False)
            return (done.stdout or done.stderr).splitlines()[-1]

        self.assertEqual(move("app:password", chosen), "Error: etcdserver: permission denied")
        self.assertEqual(move("root:secret", 0xAB), "Error: etcdserver: bad leader transferee")
        self.assertEqual(move("root:secret", chosen), f"Leadership transferred from {leader} to {chosen}")
        self.assertEqual(cluster.wait_leader(), chosen)
        for number, session in enumerate(sessions):
            self.assertEqual(session.call("create", create_body(f"/{number}"))[1], 0)

        def records():
            text = (self.directory / f"audit{leader}.log").read_text()
            return re.findall(r"user=(\S+)\t.*operation=etcdMoveLeader\tznode=member (\w+)\tresult=(\w+)", text)
        cluster.wait_for("the audit records", lambda: len(records()) >= 3)
        self.assertEqual(records(), [("etcd:app", str(chosen), "failure"), ("etcd:root", "ab", "failure"),
                                     ("etcd:root", str(chosen), "success")])


if __name__ == "__main__":
    cases.parse()
    etcd_program("etcdctl")
    cases.run()
