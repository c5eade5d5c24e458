#!/usr/bin/env python3
"""No metric hides an event behind a constant: it reports the real value, or the manual lists it with the reason.

  constant_metrics.py SERVER [--directory DIR] Listed|Measured|Remote|Compared

Remote runs in a network namespace of its own. Compared runs Apache ZooKeeper beside SERVER; --reference names the release.
"""
import contextlib
import re
import sys
import time
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1]), str(Path(__file__).resolve().parents[1] / "process")]
from harness import cases
from harness.admin import AdminCase
from harness.ensemble import Ensemble
from harness.http import ask
from harness.jute import Writer
from harness.keys import Keys
from harness.servers import Server, free_port
from harness.tls import TlsSession
from harness.wire import Closed, Session, create_body, path_body, set_body
from metrics import scrape
from partition import enter_namespaces, sh

REPOSITORY = Path(__file__).resolve().parents[2]
THROTTLE = {"connection_throttle_tokens": 5, "connection_throttle_fill_time": 3_600_000, "connection_throttle_freeze_time": 0}
LITERAL = r"(?:int64_t\{-?\d+\}|-?\d[\d.]*|true|false|(?:admin::)?(?:Distribution|Totals)(?:\(\)|\{\}))"
NAME_WITH_LITERAL = re.compile(rf'(?:\{{|\b(?:add|gauge|counter)\()"(\w*[a-z\d])",\s*{LITERAL}\s*[,)}}]')
LOOP_WITH_LITERAL = re.compile(rf"name :\s*\{{([^}}]*)\}}\)[^;]*name, {LITERAL}")


def listed(value=".*?"):
    """The metrics in the manual's table of constants that have this value."""
    section = (REPOSITORY / "docs/metrics.md").read_text().split("\n## Constant metrics\n")[1].split("\n## ")[0]
    return set(re.findall(r"`(\w+)`", "".join(re.findall(rf"^\| ([^|]*) \| {value} \| .+ \|$", section, re.MULTILINE))))


def written_as_literals(text):
    return {*NAME_WITH_LITERAL.findall(text), *re.findall(r"\w+", " ".join(LOOP_WITH_LITERAL.findall(text)))}


class Listed(cases.ServerCase):
    def test_the_manual_lists_exactly_the_metrics_that_the_source_sets_to_a_literal(self):
        sources = [text for path in (REPOSITORY / "server").rglob("*.cpp") if re.search(r"\bMetric\b", text := path.read_text())]
        self.assertEqual(written_as_literals("\n".join(sources)), listed())

    def test_the_help_texts_name_the_same_constants(self):
        texts = (REPOSITORY / "server/admin/metric_help.cpp").read_text()
        for value in "01":
            self.assertEqual(set(re.findall(rf'"(\w+)",\s*"Always {value}', texts)), listed(value))

    def test_the_admin_commands_report_no_literal_as_a_measurement(self):
        found = written_as_literals((REPOSITORY / "server/admin/command_reports.cpp").read_text())
        # A format, a detail of ZooKeeper's implementation, and the response of a server that is in no quorum.
        self.assertEqual(found, {"digest_version", "provider_null", "voting"})


class MetricsCase(AdminCase):
    def tls_settings(self):
        self.keys = Keys(self.directory / "keys")
        self.keys.issue("both", "/CN=both")
        self.secure = ("127.0.0.1", free_port())
        return {"serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory", "secureClientPort": self.secure[1],
                "secureClientPortAddress": self.secure[0], "ssl.keyStore.location": self.keys.store("both"),
                "ssl.trustStore.location": self.keys.ca, "ssl.hostnameVerification": "false"}

    def plaintext(self):
        """The local and the remote count, on which Prometheus' page and two commands must agree."""
        counts = [tuple(values[f"non_mtls{joint}{origin}_conn_count"] for origin in ("local", "remote")) for values, joint in (
            (scrape(self.port), "_"), (ask(self.port, "/commands/monitor").json(), "_"),
            (ask(self.port, "/commands/server_stats").json()["server_stats"], ""))]
        self.assertEqual(len(set(counts)), 1, counts)
        return counts[0]

    def fail_handshake(self, server):
        with self.assertRaises((Closed, OSError)):
            TlsSession(self.secure, self.keys.context())
        self.wait_for("the failed handshake is counted", lambda: int(server.metrics()["unsuccessful_handshake"]) > 0)

    def exhaust_throttle(self, server):
        def drops_at_random():
            with contextlib.suppress(Closed):
                Session(server.address).close()
            return float(server.metrics()["connection_drop_probability"]) > 0
        self.wait_for("the drop probability rises", drops_at_random, seconds=60)


class Measured(MetricsCase):
    def test_plaintext_connections_count_after_they_close_and_after_srst(self):
        server = self.start(self.tls_settings())
        before, _ = self.plaintext()
        TlsSession(self.secure, self.keys.context("both")).close()
        self.assertEqual(self.plaintext(), (before, 0))
        Session(server.address).close()
        self.assertEqual(self.plaintext(), (before + 1, 0))
        server.words("srst")
        self.assertEqual(int(server.metrics()["non_mtls_local_conn_count"]), before + 3, "four-letter words count too")

    def test_a_port_for_both_protocols_counts_only_plaintext(self):
        server = self.start(self.tls_settings() | {"client.portUnification": "true"})
        before, _ = self.plaintext()
        TlsSession(server.address, self.keys.context("both")).close()
        self.assertEqual(self.plaintext(), (before, 0))
        Session(server.address).close()
        self.assertEqual(self.plaintext(), (before + 1, 0))

    def test_a_client_without_a_certificate_is_a_failed_authentication(self):
        server = self.start(self.tls_settings())
        self.fail_handshake(server)
        self.assertEqual(server.metrics()["auth_failed_count"], "1")
        server.words("srst")
        self.assertEqual(server.metrics()["auth_failed_count"], "0")

    def test_the_drop_probability_rises_by_the_configured_step_and_survives_srst(self):
        server = self.start(THROTTLE | {"connection_throttle_drop_increase": 0.25})
        self.assertEqual(scrape(self.port)["connection_drop_probability"], 0)
        self.exhaust_throttle(server)
        server.words("srst")
        self.assertEqual(scrape(self.port)["connection_drop_probability"], 0.25)

    def test_a_throttled_client_is_a_rejected_connection(self):
        server = self.start(THROTTLE)
        self.exhaust_throttle(server)
        metrics = scrape(self.port)
        self.assertGreater(metrics["connection_rejected"], 0)
        self.assertEqual(metrics["connection_rejected"], metrics["paddock_connections_throttled"])

    def test_a_long_list_of_children_is_a_cache_hit_from_its_third_request(self):
        server = self.start()
        client = self.client(server)
        for number in range(16):
            client.create(f"/n{number}")
        for path in ["/"] * 7 + ["/n0"]:
            client.get_children(path)
        self.assertEqual([server.metrics()[f"response_packet_get_children_cache_{kind}"] for kind in ("hits", "misses")], ["5", "3"])

    def test_last_snapshot_has_the_time_of_the_checkpoint(self):
        def last():
            return ask(self.port, "/commands/last_snapshot").json()
        began = int(time.time())
        server = self.start()
        self.wait_for("the time stays behind the clock", lambda: int(time.time()) > last()["timestamp"])
        first = last()
        self.assertGreaterEqual(first["timestamp"], began)
        self.client(server).create("/a")
        ask(self.port, "/commands/snapshot?streaming=false", headers={"Authorization": "digest super:test"})
        self.wait_for("the next checkpoint", lambda: last()["zxid"] != first["zxid"])
        self.assertGreater(last()["timestamp"], first["timestamp"])
        self.assertGreater(int(server.metrics()["cnt_snapshottime"]), 0)

    def test_a_follower_that_the_leader_does_not_list_is_non_voting_and_an_observer_is_not(self):
        def counts():
            metrics = ensemble[ensemble.wait_leader()].metrics()
            return [metrics.get(f"synced_{kind}") for kind in ("followers", "non_voting_followers", "observers")]
        ensemble = Ensemble(self.directory, [cases.options.server] * 5, observers=(4,))
        self.addCleanup(ensemble.kill)
        for number in (1, 2, 3, 4):
            del ensemble[number].settings["server.5"]
        ensemble.start(1, 2, 3, 4)
        ensemble.wait_for("only voting followers", lambda: counts() == ["2", "0", "1"])
        ensemble.start(5)
        ensemble.wait_for("a non-voting follower", lambda: counts() == ["3", "1", "1"])


class Remote(MetricsCase):
    def test_the_manuals_commands_find_a_remote_plaintext_client(self):
        sh("ip address replace 192.0.2.1/32 dev lo")
        server = self.start(self.tls_settings() | {"clientPortAddress": None})
        before, _ = self.plaintext()
        self.addCleanup(TlsSession(self.secure, self.keys.context("both")).close)
        self.addCleanup(Session(("192.0.2.1", server.port)).close)
        self.assertEqual(self.plaintext(), (before, 1))
        connections = ask(self.port, "/commands/connections").json()["connections"]
        self.assertEqual([one["remote_socket_address"].split(":")[0] for one in connections if one["session_id"]], ["192.0.2.1"])


class Compared(MetricsCase):
    def metrics_after_workload(self, program, name):
        server = Server(program, self.directory / name, free_port(), self.tls_settings() | THROTTLE | {"ensembleAuthName": "ours",
                        "authProvider.1": "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider"})
        self.addCleanup(server.kill)
        session = Session(server.start().wait_listening(self.secure).address)
        self.addCleanup(session.close)
        session.call("exists", path_body("/n0", watch=True))
        for number in range(20):
            session.call("create", create_body(f"/n{number}", b"x", flags=number % 2))
        for _ in range(3):
            session.call("getChildren2", path_body("/", watch=True))
            for path in ("/n0", "/n1", "/n2"):
                session.call("getData", path_body(path, watch=True))
        session.call("setData", set_body("/n0", b"y"))
        session.call("delete", Writer().text("/n1").int(-1).bytes())
        session.call("auth", Writer().int(0).text("ensemble").buffer(b"ours").bytes())
        Session(server.address).move(server.address).close()
        self.fail_handshake(server)
        self.exhaust_throttle(server)
        return {key: float(value) for key, value in server.metrics().items() if re.fullmatch(r"-?[\d.]+", value)}

    def test_whatever_apache_counts_in_a_workload_is_counted_or_listed(self):
        theirs = self.metrics_after_workload(cases.options.reference, "apache")
        ours = self.metrics_after_workload(cases.options.server, "paddock")
        # These depend on timing: a duration may round to 0 ms, and a slow server has queues and timeouts.
        timed = r"(?!cnt_).*(latency|time)$|outstanding_|stale_|sessionless_|fsync_threshold_"
        counted = {name for name in ours if theirs.get(name, 0) > 0 and not re.match(timed, name)}
        counted.remove("cnt_snapshottime")  # Only ZooKeeper writes a snapshot when it starts.
        self.assertGreater(len(counted), 30)
        self.assertEqual({name for name in counted if ours[name] <= 0} - listed("0"), set())


if __name__ == "__main__":
    cases.parse(("--reference", {"default": "apache"}))
    if "Remote" in cases.options.rest:
        enter_namespaces()
    cases.run()
