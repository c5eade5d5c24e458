#!/usr/bin/env python3
"""Whom the ports trust, and what --check says of a CA that they do not: tls_trust.py SERVER [--directory DIR] [test names]"""
import functools
import re
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.aged_keys import DAY, AgedKeys
from harness.cases import ServerCase
from harness.ensemble import Ensemble, write
from harness.http import ask
from harness.java import jdk_tool
from harness.keys import PASSWORD, Keys, run
from harness.revoking import RevokingKeys, Teller
from harness.servers import free_port
from harness.tls import TlsSession
from harness.wire import Closed

NO_STORE = "trustStore.location: it is not set, so no client certificate is accepted"


def check(server):
    """The exit code and the output of --check, by the program under test."""
    data = Path(server.settings["dataDir"])
    data.mkdir(parents=True, exist_ok=True)
    (data / "myid").write_text(f"{getattr(server, 'number', 1)}\n")
    server.write_config(server.directory / "zoo.cfg")
    done = subprocess.run([Path(cases.options.server).resolve(), "--check", server.directory / "zoo.cfg"], env=server.environment,
                          capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, done.stdout + done.stderr


def import_ca(store, keys):
    run(*jdk_tool("keytool"), "-importcert", "-noprompt", "-alias", keys.ca.parent.name, "-file", keys.ca,
        "-keystore", store, "-storepass", PASSWORD)
    return store


def merge_keys(store, other):
    run(*jdk_tool("keytool"), "-importkeystore", "-srckeystore", other, "-srcstorepass", PASSWORD,
        "-destkeystore", store, "-deststorepass", PASSWORD)
    return store


def one_store(prefix, store):
    return {f"{prefix}{kind}.{key}": value for kind in ("keyStore", "trustStore")
            for key, value in (("location", store), ("password", PASSWORD))}


class Trust(ServerCase):
    def setUp(self):
        super().setUp()
        self.company, self.clients = Keys(self.directory / "company", "Company"), Keys(self.directory / "clients", "Clients")
        self.company.issue("server", "/CN=server")
        self.company.issue("other", "/CN=other team")
        self.clients.issue("application", "/CN=application")
        self.secure = ("127.0.0.1", free_port())
        self.port = {"secureClientPort": self.secure[1], "secureClientPortAddress": "127.0.0.1"}

    def is_admitted(self, issuer, name):
        context = self.company.context()
        context.load_cert_chain(issuer.store(name))
        try:
            TlsSession(self.secure, context).close()
        except (Closed, OSError):
            return False
        return True

    def assert_other_team_is_refused(self, server, pattern):
        code, output = check(server)
        self.assertEqual(code, 0, output)
        self.assertRegex(output, f"(?m)^advice: {pattern}")
        server.start().wait_logged(pattern)
        self.assertFalse(self.is_admitted(self.company, "other"))
        server.kill()

    def test_the_ca_of_the_own_key_is_trusted_only_after_its_import(self):
        store = import_ca(self.company.pkcs12("server"), self.clients)
        server = self.make_server(self.port | one_store("ssl.", store) | {"ssl.trustStore.legacyRules": "true"})
        self.assertIn("ssl.trustStore.legacyRules: unknown, and without effect", check(server)[1])
        self.assert_other_team_is_refused(server, "ssl.trustStore.location: .*: CN=Company is not trusted.*keytool -importcert")
        import_ca(store, self.company)
        self.assertNotIn("is not trusted", check(server)[1])
        server.start()
        self.assertTrue(self.is_admitted(self.company, "other"))
        self.assertTrue(self.is_admitted(self.clients, "application"))

    def test_the_cas_of_the_system_are_not_trusted(self):
        server = self.make_server(self.port | {"ssl.keyStore.location": self.company.store("server")},
                                  environment={"SSL_CERT_FILE": str(self.company.ca)})
        server.settings |= {"clientPort": None, "clientPortAddress": None}
        self.assertRegex(check(server)[1], f"ssl.{NO_STORE}.*\ninvalid configuration")
        server.settings |= {"clientPort": server.port, "clientPortAddress": "127.0.0.1"}
        self.assert_other_team_is_refused(server, f"ssl.{NO_STORE}")

    def test_the_admin_and_metrics_ports_do_not_trust_the_cas_of_the_system_either(self):
        key = self.company.store("server")
        settings = {"admin.enableServer": "true", "admin.forceHttps": "true", "admin.needClientAuth": "true",
                    "ssl.quorum.keyStore.location": key, "metricsProvider.ssl.keyStore.location": key, "metricsProvider.httpsPort": 7001,
                    "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"}
        _, output = check(self.make_server(settings, environment={"SSL_CERT_FILE": str(self.company.ca)}))
        self.assertCountEqual(re.findall(rf"advice: (\S+)\.{NO_STORE}", output), ("ssl.quorum", "metricsProvider.ssl"))

    def make_ensemble(self, store):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"sslQuorum": "true"} | one_store("ssl.quorum.", store))
        self.addCleanup(ensemble.kill)
        return ensemble

    def test_a_peer_store_without_a_trusted_entry_stops_the_start(self):
        store = self.company.pkcs12("server")
        member = self.make_ensemble(store)[1]
        code, output = check(member)
        self.assertEqual(code, 2)
        self.assertIn("CN=Company is not trusted", output)
        self.assertEqual(member.start().wait(60), 1)
        self.assertIn("keytool -importcert", member.log_tail())
        import_ca(store, self.company)
        self.assertEqual(check(member)[0], 0)

    def test_peers_use_the_keys_of_one_store_by_their_purpose(self):
        for name in "client", "server":
            self.company.issue(name, f"/CN={name}", extensions=f"extendedKeyUsage={name}Auth")
        store = merge_keys(self.company.pkcs12("client"), self.company.pkcs12("server"))
        ensemble = self.make_ensemble(store)
        for member in ensemble:
            member.settings["ssl.quorum.trustStore.location"] = self.company.ca
        write(ensemble.start()[1], "/whole")

    def test_health_follows_the_key_that_replaces_an_expired_one(self):
        keys = AgedKeys(self.directory / "aged")
        for name, days in ("renewed", 20), ("old", 8 / DAY):
            keys.issue(name, f"/CN={name}", days=(-1, days))
            run("openssl", "pkcs12", "-export", "-in", keys.path(name), "-name", name, "-passout", f"pass:{PASSWORD}",
                "-out", keys.path(name, "p12"))
        admin_port = free_port()
        self.make_server(self.port | {
            "ssl.keyStore.location": merge_keys(keys.path("old", "p12"), keys.path("renewed", "p12")), "ssl.keyStore.password": PASSWORD,
            "ssl.clientAuth": "none", "admin.enableServer": "true", "admin.serverPort": admin_port}).start()

        def names_only_the_renewed_key():
            findings = ask(admin_port, "/console/picture").json()["reasons"]
            return [each["text"].split()[-1] for each in findings if each["what"] == "certificate_expiry"] == ["CN=renewed."]
        deadline = time.monotonic() + 40
        while not names_only_the_renewed_key():
            self.assertLess(time.monotonic(), deadline, "health still names the expired key")
            time.sleep(0.25)

    def test_peers_without_a_trust_store_refuse_a_certificate_that_only_its_responder_revokes(self):
        port = free_port()
        teller = Teller(port)
        self.addCleanup(teller.close)
        keys = RevokingKeys(self.directory / "public", f"127.0.0.1:{port}")
        keys.issue("s1", "/CN=s1")
        keys.issue_told("s2", "/CN=s2", crl=None, ocsp="/ocsp")
        keys.issue_told("s3", "/CN=s3", crl=None, ocsp="/ocsp")
        keys.revoke("s3")
        # The responder shares its files among requests, so it answers one at a time.
        lock = threading.Lock()

        @functools.cache
        def respond(request):
            with lock:
                return keys.answer(request)
        teller.pages["/ocsp"] = respond
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"sslQuorum": "true", "ssl.quorum.crl": "true"})
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            member.settings["ssl.quorum.keyStore.location"] = keys.store(f"s{member.number}")
            member.environment["SSL_CERT_FILE"] = str(keys.ca)
        ensemble.initialize(1, 2).start(1, 2)
        ensemble[3].start()
        ensemble[1].wait_logged("CN=s3 is revoked")
        self.assertIsNone(ensemble[3].mode())


if __name__ == "__main__":
    cases.main()
