#!/usr/bin/env python3
"""`paddock health`, the console, the probes and the metrics agree about the state of an ensemble, and the log explains it.

  health.py SERVER [--directory DIR] [test names]
"""
import json
import os
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.admin import AdminCase
from harness.console import HOST_FINDINGS, own_findings
from harness.ensemble import Ensemble
from harness.http import ask
from harness.keys import Keys
from harness.servers import free_port

COLUMNS = ["SERVER", "MODE", "ZXID", "NODES", "CONNS", "WAITING", "AVG_MS", "ANSWER_MS", "VERSION", "NOTES"]


def paddock(*words):
    program = Path(cases.options.server).with_name("paddock")
    return subprocess.run([program, *map(str, words)], capture_output=True, text=True, timeout=120, check=False)


def rows(port, *options):
    return [json.loads(line) for line in paddock("-s", f"127.0.0.1:{port}", *options, "-o", "json", "health").stdout.splitlines()]


def conditions(port, *options):
    return {finding["what"] for row in rows(port, *options) for finding in row["findings"]} - HOST_FINDINGS


class Health(AdminCase):
    def ensemble(self, size=3, settings=None):
        """All servers share one host, and the configuration names no client ports."""
        ensemble = Ensemble(self.directory, [cases.options.server] * size, settings)
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            member.settings.update({"admin.enableServer": "true", "admin.serverPort": free_port()})
        ensemble.start()
        return ensemble, ensemble[ensemble.wait_leader()]

    def console_line(self, member):
        findings = own_findings(ask(member.settings["admin.serverPort"], "/console/picture").json())
        return findings[0]["text"] if findings else ""

    def test_every_server_reports_each_member_once(self):
        ensemble, leader = self.ensemble()
        for member in ensemble:
            def complete(port=member.port):
                found = rows(port)
                return all(row["zxid"] for row in found) and found
            found = ensemble.wait_for("a report of every server", complete)
            self.assertEqual(sorted(row["id"] for row in found), [1, 2, 3])
            self.assertEqual([row["id"] for row in found if row["mode"] == "leader"], [leader.number])
        self.assertEqual(len(rows(f"{leader.port},localhost:{leader.port}")), 3)

    def test_a_lost_follower_is_named_and_the_columns_keep_their_order(self):
        ensemble, leader = self.ensemble()
        lost, other = (member for member in ensemble if member is not leader)
        lost.kill()
        leader.wait_logged(rf"event=peer_lost server={lost.number} .*reason=")
        ensemble.wait_for("a missing voter", lambda: conditions(other.port) == {"voters_missing", "unreachable"})
        done = paddock("-s", f"127.0.0.1:{lost.port},127.0.0.1:{other.port}", "health")
        self.assertEqual(done.returncode, 1)
        self.assertEqual(done.stdout.splitlines()[0].split(), COLUMNS)
        ensemble.wait_for("the console's warning", lambda: "1 of 3 servers is missing" in self.console_line(other))
        self.assertEqual(ask(other.settings["admin.serverPort"], "/readyz").status, 200)

    def test_a_dead_server_on_the_command_line_is_listed_once(self):
        ensemble, leader = self.ensemble()
        lost, other = (member for member in ensemble if member is not leader)
        ports = f"{leader.port},127.0.0.1:{other.port},127.0.0.1:{lost.port}"
        lost.kill()
        self.assertEqual([(row["server"], row["id"]) for row in rows(ports)],
                         [(f"127.0.0.1:{member.port}", member.number) for member in (leader, other, lost)])
        other.kill()
        ensemble.wait_for("the loss of the quorum", lambda: "no_quorum" in conditions(ports))
        self.assertEqual(sorted(row["id"] for row in rows(ports)), [1, 2, 3])

    def test_a_frozen_leader_is_critical_everywhere(self):
        ensemble, leader = self.ensemble(settings={"tickTime": 2000, "syncLimit": 150})
        follower = next(member for member in ensemble if member is not leader)
        leader.pause()
        ensemble.wait_for("the finding", lambda: "leader_unresponsive" in conditions(follower.port))
        self.assertIn("writes are blocked", self.console_line(follower))
        self.assertRegex(ask(follower.settings["admin.serverPort"], "/metrics").text,
                         r'paddock_health_findings\{severity="critical",?\} [1-9]')

    def test_the_log_says_why_an_election_began(self):
        ensemble, leader = self.ensemble(settings={"tickTime": 400, "syncLimit": 10})
        follower = next(member for member in ensemble if member is not leader)
        leader.pause()
        follower.wait_logged(rf"event=peer_lost server={leader.number} role=leader reason=.*syncLimit", 60)
        follower.wait_logged(r"event=looking .*reason=.*syncLimit")

    def test_a_weighted_quorum_promises_nothing_that_one_loss_would_break(self):
        weights = {"group.1": "1:2:3:4:5", "weight.1": 4}
        ensemble, _ = self.ensemble(5, weights)
        ensemble.kill(5)
        ensemble.wait_for("the warning", lambda: "the loss of one more could stop" in self.console_line(ensemble[2]))

    def test_events_of_all_servers_come_in_one_list(self):
        ensemble, leader = self.ensemble()
        def events():
            answer = ask(leader.settings["admin.serverPort"], "/commands/events?servers=all").json()
            return not answer["missing"] and answer["events"]
        found = ensemble.wait_for("a reply of every server", events)
        self.assertEqual({event["server"] for event in found if event["event"] == "start"}, {1, 2, 3})

    def test_a_drained_server_is_reported(self):
        ensemble, leader = self.ensemble()
        drained = next(member for member in ensemble if member is not leader)
        self.assertEqual(paddock("-s", f"127.0.0.1:{leader.port}", "drain", f"127.0.0.1:{drained.port}").returncode, 0)
        ensemble.wait_for("the finding", lambda: conditions(leader.port) == {"drained"})

    def test_health_uses_tls_and_warns_of_a_certificate_that_expires(self):
        soon = self.directory / "soon.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "5",
                        "-subj", "/CN=soon", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", soon, "-out", soon],
                       check=True, capture_output=True)
        secure = free_port()
        self.start({"secureClientPort": secure, "ssl.clientAuth": "none", "ssl.keyStore.location": soon})
        self.assertEqual(conditions(secure, "--ca", soon), {"certificate_expiry"})
        self.assertEqual(ask(self.port, "/readyz").status, 200)

    def test_a_certificate_that_could_not_be_read_is_tried_again(self):
        keys = Keys(self.directory / "keys")
        keys.issue("old", "/CN=old")
        keys.issue("new", "/CN=new")
        store = Path(keys.store("old"))
        # Root reads every file, so the server runs without that capability.
        wrapper = ("setpriv", "--bounding-set", "-dac_override,-dac_read_search", "--inh-caps", "-all") if os.geteuid() == 0 else ()
        if wrapper and subprocess.run([*wrapper, "true"], check=False).returncode != 0:
            self.skipTest("capabilities cannot be dropped here")
        server = self.make_server({"secureClientPort": free_port(), "ssl.keyStore.location": store}, wrapper=wrapper).start()
        Path(keys.store("new")).chmod(0)
        Path(keys.store("new")).replace(store)
        os.kill(server.pid, signal.SIGHUP)
        server.wait_logged("Permission denied")
        store.chmod(0o600)
        os.kill(server.pid, signal.SIGHUP)
        server.wait_logged("were reloaded")


if __name__ == "__main__":
    cases.main()
