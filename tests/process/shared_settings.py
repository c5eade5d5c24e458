#!/usr/bin/env python3
"""Health compares the servers' settings, and shows the clients' certificates: shared_settings.py SERVER [test names]"""
import json
import re
import signal
import ssl
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.aged_keys import CA, DAY, AgedKeys
from harness.console import HOST_FINDINGS, Visitor
from harness.ensemble import Ensemble
from harness.http import ask
from harness.servers import free_port
from harness.tls import TlsSession
from harness.wire import Session

PATIENCE_S = 60
IDLE_MS = 600_000
SUPER_DIGEST = "DigestAuthenticationProvider.superDigest"
ALGORITHM = "DigestAuthenticationProvider.digestAlg"
OLD_DIGEST, NEW_DIGEST = (f"super:{letter * 27}=" for letter in "AB")


def paddock(*words, **options):
    command = [Path(cases.options.server).with_name("paddock"), *map(str, words)]
    return subprocess.run(command, capture_output=True, text=True, check=False, **options)


class IdleSession(TlsSession):
    """Outlasts the test without a ping."""

    def __init__(self, address, context):
        self.context = context
        Session.__init__(self, address, IDLE_MS)


class Comparison(cases.ServerCase):
    def make_ensemble(self, settings):
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, settings)
        self.addCleanup(self.ensemble.kill)
        for member in self.ensemble:
            del member.defines[f"zookeeper.{SUPER_DIGEST}"]  # it would override zoo.cfg
        self.servers = ",".join(f"{host}:{port}" for host, port in self.ensemble.addresses)
        return self.ensemble

    def secrets(self, *letters):
        path = self.directory / f"secrets-{''.join(letters)}"
        path.write_text("".join(letter * 32 + "\n" for letter in letters))
        path.chmod(0o600)
        return path

    def restart(self, number, settings):
        self.ensemble.kill(number)
        self.ensemble[number].settings.update(settings)
        self.ensemble.start()

    def reload(self, number, settings):
        member = self.ensemble[number]
        reloads = member.log_path.read_text().count("event=reloaded")
        member.settings.update(settings)
        member.write_config(member.directory / "zoo.cfg")
        member.process.send_signal(signal.SIGHUP)
        self.wait_for("the reload", lambda: member.log_path.read_text().count("event=reloaded") > reloads, PATIENCE_S)

    def rows(self):
        return [json.loads(line) for line in paddock("-s", self.servers, "-o", "json", "health").stdout.splitlines()]

    def expect(self, *wanted):
        """Waits for exactly these pairs of a server and a finding. Returns those findings."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            found = {(row["id"], finding["what"]): finding for row in self.rows() for finding in row["findings"]
                     if finding["what"] not in HOST_FINDINGS}
            if found.keys() == set(wanted):
                return [found[pair] for pair in wanted]
            self.assertLess(time.monotonic(), deadline, found)
            time.sleep(0.2)

    def test_a_password_counts_after_a_restart_and_an_administrator_after_a_reload(self):
        ensemble = self.make_ensemble({SUPER_DIGEST: OLD_DIGEST, "sessionSecretFile": self.secrets("a")})
        port = free_port()
        ensemble[3].settings.update({"admin.enableServer": "true", "admin.serverPort": port, "metricsProvider.httpPort": free_port(),
                                     "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"})
        ensemble.start()
        self.expect()
        carol = {"X509AuthenticationProvider.superUser.carol": "CN=carol"}
        self.restart(1, {SUPER_DIGEST: NEW_DIGEST, "sessionSecretFile": self.secrets("b", "a")} | carol)
        self.restart(2, {SUPER_DIGEST: NEW_DIGEST, ALGORITHM: "sha-1", "X509AuthenticationProvider.superUser": "CN=carol"})
        self.expect((3, "super_password_differs"), (3, "administrators_differ"))
        self.reload(3, {SUPER_DIGEST: NEW_DIGEST} | carol)
        [finding] = self.expect((3, "super_password_differs"))
        self.assertIn("than servers 1, 2", finding["text"])
        self.assertEqual(paddock("-s", f"127.0.0.1:{ensemble[1].port}", "health").returncode, 1)
        sample = 'paddock_health_finding{finding="super_password_differs",severity="warning"} 1'
        self.wait_for("the metric", lambda: sample in ask(ensemble[3].settings["metricsProvider.httpPort"], "/metrics").text, PATIENCE_S)
        self.wait_for("the console", lambda: "super_password_differs" in ask(port, "/console/picture").text, PATIENCE_S)
        self.restart(3, {})
        self.expect()

    def test_the_passwords_checksum_depends_on_the_secret_and_is_missing_without_one(self):
        ensemble = self.make_ensemble({SUPER_DIGEST: OLD_DIGEST})
        for number, letter in ((1, "a"), (2, "b")):
            ensemble[number].settings["sessionSecretFile"] = self.secrets(letter)
        ensemble[3].settings[SUPER_DIGEST] = NEW_DIGEST
        ensemble.start()
        first, second, third = (re.findall(r"Super password checksum: \w+\t(\w+)", paddock("-s", f"127.0.0.1:{member.port}", "word", "srvr more").stdout)
                                for member in ensemble)
        self.assertEqual((len(first), len(second), third), (1, 1, []))
        self.assertNotEqual(first, second)
        self.expect()
        self.assertEqual([row["not_checked"] for row in self.rows()], [["super_password"]] * 3)
        self.assertRegex(paddock("-s", self.servers, "health", "--verbose").stderr, f"{ensemble[3].port}: .* not checked.* Set sessionSecretFile")
        for number in (2, 3):
            self.restart(number, {"sessionSecretFile": self.secrets("a")})
        self.expect((3, "super_password_differs"))
        self.assertEqual([row["not_checked"] for row in self.rows()], [[]] * 3)

    def test_a_lower_max_buffer_is_named_by_health_and_by_the_snapshot_that_exceeds_it(self):
        ensemble = self.make_ensemble({"jute.maxbuffer": 4 << 20, "paddock.checkpoint.tailBytes": 65536})
        ensemble[3].settings["jute.maxbuffer"] = None
        ensemble.start()
        [finding] = self.expect((3, "max_buffer_differs"))
        ensemble.kill(3)
        ensemble.wait_leader(among=(1, 2))
        # They move the checkpoint, which the leader sends as the snapshot, past the first large value.
        large_writes = "create /large\n" + f"set /large {'x' * 3_000_000}\n" * 4
        created = paddock("-s", f"127.0.0.1:{ensemble[1].port}", input=large_writes)
        self.assertEqual(created.returncode, 0, created.stderr)
        ensemble.replace(3, cases.options.server)
        ensemble.start(3, wait=False)
        ensemble[3].wait_logged("a snapshot has data of 3000000 bytes.* set jute.maxbuffer", PATIENCE_S)
        self.restart(3, dict([re.search(r"Set (\S+)=(\d+)", finding["remedy"]).groups()]))
        self.expect()

    def test_a_round_of_new_cas_counts_when_it_is_loaded_and_an_added_ca_is_information(self):
        prod = self.directory / "prod"
        rounds = []
        for words in (["127.0.0.1"], ["--new-ca"], ["--new-ca"], ["--new-ca"]):
            self.assertEqual(paddock("init", prod, *words).returncode, 0)
            rounds.append({path.name: path.read_text() for path in (prod / "servers/127.0.0.1").glob("*.pem")})
            second = int(time.time())
            self.wait_for("a later second for the new CA", lambda second=second: time.time() > second + 1.1)
        ensemble = self.make_ensemble({"sslQuorum": "true"})

        def install(number, files):
            for name, text in files.items():
                (ensemble[number].directory / "staged").write_text(text)
                (ensemble[number].directory / "staged").replace(ensemble[number].directory / name)
        for member in ensemble:
            member.directory.mkdir(exist_ok=True)
            install(member.number, rounds[0])
            key, cas = member.directory / "server.pem", member.directory / "both-cas.pem"
            member.settings.update({"ssl.quorum.keyStore.location": key, "ssl.quorum.trustStore.location": member.directory / "servers-ca.pem",
                                    "secureClientPort": free_port(), "ssl.keyStore.location": key, "ssl.trustStore.location": cas})
        ensemble.start()
        for number in (1, 2, 3):
            install(1, rounds[number])
            self.reload(1, {})
            finding, _ = self.expect((2, "ca_round_differs"), (3, "ca_round_differs"))
            self.assertIn(f"--new-ca --round {number}", finding["remedy"])
            for other in (2, 3):
                install(other, rounds[number])
                self.reload(other, {})
            self.expect()
        self.assertEqual(paddock("init", self.directory / "other", "127.0.0.1").returncode, 0)
        install(2, {"both-cas.pem": rounds[3]["both-cas.pem"] + (self.directory / "other/servers/127.0.0.1/both-cas.pem").read_text()})
        self.reload(2, {})
        [finding] = self.expect((2, "cas_differ"))
        self.assertEqual(finding["severity"], "info")


class ClientCertificates(cases.ServerCase):
    def test_only_administrators_and_readers_learn_whose_certificate_expires(self):
        keys = AgedKeys(self.directory / "keys")
        keys.issue("ca", "/CN=Example CA", days=(-1, 400), extensions=CA + "keyUsage=keyCertSign\n")
        for name, days in (("server", 300), ("admin", 1.5), ("auditor", 300), ("web", 100.5), ("billing", 2.5)):
            keys.issue(name, f"/CN={name}", "ca", (-1, days), "subjectAltName=IP:127.0.0.1\n")
        secure, console = free_port(), free_port()
        server = self.make_server({
            "secureClientPort": secure, "ssl.keyStore.location": keys.path("server"), "ssl.trustStore.location": keys.path("ca", "crt"),
            "X509AuthenticationProvider.superUser": "CN=admin", "paddock.reader.auditor": "CN=auditor", "4lw.commands.whitelist": "*",
            "admin.enableServer": "true", "admin.serverPort": console, "paddock.console.tree": "true", "maxSessionTimeout": IDLE_MS})
        server.start().wait_listening(("127.0.0.1", console))

        def output(name, *words):
            done = paddock("-s", f"127.0.0.1:{secure}", "--ca", keys.path("ca", "crt"), "--cert", keys.path(name), *words)
            return done.stdout + done.stderr

        def connect(name):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            context.load_cert_chain(keys.path(name))
            self.addCleanup(IdleSession(("127.0.0.1", secure), context).close)
        output("admin", "setAcl", "/", "x509:CN=admin:cdrwa,world:anyone:r")
        connect("web")
        self.assertIn("the certificate of CN=web expires in 100 days", output("admin", "health", "--verbose"))
        connect("billing")
        for name in ("admin", "auditor"):
            self.assertRegex(output(name, "health", "--verbose"), "info: .* expires in 2 days: CN=billing. Give that client")
            self.assertRegex(output(name, "session", "-a"), r"user x509:CN=billing, certificate from CN=Example CA, expires \d{4}-")
        [row] = [json.loads(line) for line in output("admin", "-o", "json", "session", "-a").splitlines() if "billing" in line]
        self.assertEqual((row["subject"], row["issuer"]), ("CN=billing", "CN=Example CA"))
        self.assertAlmostEqual(row["expires_ms"] / 1000, time.time() + 2.5 * DAY, delta=3600)
        [shown] = Visitor(console).send("sessions", match="billing")["sessions"]
        self.assertEqual(shown["certificate"], {"subject": "CN=billing", "issuer": "CN=Example CA", "expires": row["expires_ms"]})

        self.assertIn("has a client whose certificate expires in 2 days.", output("web", "health", "--verbose"))
        self.assertIn("only to administrators and readers", output("web", "session", "-a"))
        for words in (["health", "--verbose"], ["-o", "json", "health"], ["session", "-a"], ["word", "srvr more"], ["word", "cons"]):
            self.assertNotIn("billing", output("web", *words))


if __name__ == "__main__":
    cases.main()
