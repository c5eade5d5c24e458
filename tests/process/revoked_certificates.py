#!/usr/bin/env python3
"""The file revoked-certificates, further super users, and addresses as common names: revoked_certificates.py SERVER [test names]"""
import contextlib
import http.client
import json
import os
import signal
import socket
import ssl
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.etcd import etcd_program
from harness.keys import Keys, run
from harness.servers import free_port
from harness.tls import TlsSession
from harness.wire import Closed, create_body, path_body

FILE = "revoked-certificates"
NO_AUTH = -102
PATIENCE_S = 60


def paddock(*words):
    return subprocess.run([Path(cases.options.server).with_name("paddock"), *map(str, words)], capture_output=True, text=True, check=False)


def findings(*members):
    """The names of each server's findings."""
    output = paddock("-s", ",".join(f"{host}:{port}" for host, port in (member.address for member in members)), "-o", "json", "health").stdout
    return [{finding["what"] for finding in json.loads(line)["findings"]} for line in output.splitlines()]


def put_list(server, content):
    staged = server.directory / "staged"
    server.directory.mkdir(exist_ok=True)
    staged.write_bytes(content if isinstance(content, bytes) else content.encode())
    os.replace(staged, server.directory / FILE)


class KeysCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.keys = Keys(self.directory / "keys")

    def begin_of(self, name):
        date = run("openssl", "x509", "-noout", "-startdate", "-in", self.keys.store(name)).strip().removeprefix("notBefore=")
        return ssl.cert_time_to_seconds(date)

    def make_secure_server(self, settings=None):
        for name in ("server", "web", "shop"):
            self.keys.issue(name, f"/O=Example, Inc./CN={name}")
        self.secure = ("127.0.0.1", free_port())
        stores = {f"{group}.{store}.location": file for group in ("ssl", "ssl.quorum", "metricsProvider.ssl")
                  for store, file in (("keyStore", self.keys.store("server")), ("trustStore", self.keys.ca))}
        return self.make_server({"secureClientPort": self.secure[1], "secureClientPortAddress": "127.0.0.1"} | stores | (settings or {}))

    def session(self, name):
        session = TlsSession(self.secure, self.keys.context(name))
        self.addCleanup(session.close)
        return session

    def shell(self, name, *words):
        return paddock("-s", f"127.0.0.1:{self.secure[1]}", "--ca", self.keys.ca, "--cert", self.keys.store(name), *words)

    def assert_closes(self, connection):
        """The server ends a connection that sends nothing."""
        connection.settimeout(PATIENCE_S)
        with contextlib.suppress(ConnectionResetError, ssl.SSLEOFError):
            self.assertEqual(connection.recv(1), b"")


class OneServer(KeysCase):
    def line_for_web(self):
        return f"{self.begin_of('web') + 1} CN=web,O=Example\\, Inc.\n"

    def assert_revoked(self, address, context, session=None):
        with socket.create_connection(address, PATIENCE_S) as plain, self.assertRaisesRegex(ssl.SSLError, "(?i)certificate.revoked"):
            context.wrap_socket(plain, session=session).recv(1)

    def keep_alive(self, port, name):
        connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=PATIENCE_S, context=self.keys.context(name))
        self.addCleanup(connection.close)
        self.ask(connection)
        return connection

    def ask(self, connection, path="/version"):
        connection.request("GET", path)
        response = connection.getresponse()
        self.assertFalse(response.will_close)
        return response.read().decode()

    def test_every_port_closes_and_refuses_only_the_revoked_certificate(self):
        admin, metrics, etcd = ports = [free_port() for _ in range(3)]
        server = self.make_secure_server({
            "admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": admin, "admin.forceHttps": "true",
            "admin.needClientAuth": "true", "admin.idleTimeout": 600000, "metricsProvider.httpHost": "127.0.0.1",
            "metricsProvider.httpsPort": metrics, "paddock.etcd.port": etcd, "paddock.etcd.tls": "true",
            "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"}).start()
        for port in ports:
            server.wait_listening(("127.0.0.1", port))
        line = self.line_for_web()
        self.wait_for("a later second", lambda: time.time() > self.begin_of("web") + 1.1)
        self.keys.issue("renewed", "/O=Example, Inc./CN=web")
        sessions = {name: self.session(name) for name in ("web", "renewed", "shop")}
        kept = {name: [self.keep_alive(port, name) for port in ports] for name in sessions}

        put_list(server, f"{self.begin_of('renewed')} CN=web,O=Example\\, Inc.\n{line}")
        server.wait_logged("event=revocation_list_loaded .* subjects=1 .* closed_connections=4")
        for connection in (sessions["web"].wire.socket, *(each.sock for each in kept["web"])):
            self.assert_closes(connection)
        for port in (self.secure[1], *ports):
            self.assert_revoked(("127.0.0.1", port), self.keys.context("web"))
        for name in ("renewed", "shop"):
            for session in (sessions[name], self.session(name)):
                self.assertEqual(session.call("exists", path_body("/"))[1], 0)
            for connection in kept[name]:
                self.ask(connection)
        server.wait_logged("the certificate of CN=web.* is revoked")
        scraped = self.ask(kept["shop"][1], "/metrics")
        for name, value in (("subjects", 1), ("connections_total", 4), ("handshakes_total", 4)):
            self.assertRegex(scraped, rf"(?m)^paddock_revoked_{name} {value}\b")
        self.assertIn("has revoked the client certificate", self.shell("web", "-t", "2", "ls", "/").stderr)
        self.assertRegex(self.shell("renewed", "word", "srvr more").stdout, r"(?m)^Revoked certificates: \w{16}\t1\t\t")

    def test_a_go_client_connects_while_a_list_is_in_force(self):
        port = free_port()
        server = self.make_secure_server({"paddock.etcd.port": port, "paddock.etcd.tls": "true"})
        put_list(server, self.line_for_web())
        server.start()
        for name, is_accepted in (("shop", True), ("web", False)):
            store = self.keys.store(name)
            done = subprocess.run([etcd_program("etcdctl"), f"--endpoints=https://127.0.0.1:{port}", f"--cacert={self.keys.ca}", f"--cert={store}",
                                   f"--key={store}", f"--command-timeout={PATIENCE_S if is_accepted else 2}s", "put", "a", "b"],
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode == 0, is_accepted, done.stderr)

    def test_a_ticket_from_before_the_revocation_resumes_nothing(self):
        server = self.make_secure_server().start()

        def ruok(context, ticket=None):
            with socket.create_connection(self.secure, PATIENCE_S) as plain, context.wrap_socket(plain, session=ticket) as secure:
                secure.sendall(b"ruok")
                self.assertEqual((secure.recv(4), secure.session_reused), (b"imok", ticket is not None))
                return secure.session
        tickets = []
        for name in ("web", "shop"):
            for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
                context = self.keys.context(name)
                context.maximum_version = version
                tickets.append((context, ruok(context, ruok(context))))
        put_list(server, self.line_for_web())
        server.wait_logged("event=revocation_list_loaded")
        for context, ticket in tickets[:2]:
            self.assert_revoked(self.secure, context, ticket)
        for context, ticket in tickets[2:]:
            ruok(context, ticket)

    def test_a_damaged_file_keeps_the_list_and_prevents_a_start_and_a_missing_one_is_empty(self):
        server = self.make_secure_server({"paddock.hardening": "strict"})
        line = self.line_for_web()

        def check(content):
            put_list(server, content)
            done = subprocess.run([server.program, "--check", server.directory / "zoo.cfg"], capture_output=True, text=True, check=False)
            return done.returncode, done.stdout
        put_list(server, line)
        server.start()
        [shown] = [each for each in check(line)[1].splitlines() if each.startswith("revoked certificates: 1 subject in ")]
        saved = f"# leaked\r\n\r\n 5\tCN=web,O=Example\\, Inc. \r\n{line.strip()}"
        for encoding in ("utf-8-sig", "utf-16"):
            self.assertIn(shown, check(saved.encode(encoding))[1])
        for damaged in ("CN=web", "17", "17 web", "17 cn=web", "17 CN = web", "17 CN=web, O=a", "17 CN=web # leaked", "-1 CN=web", "1798797917000 CN=web",
                        "# old\r17 CN=web", "\0\0\0", "17 CN=web18 CN=shop", "17 CN=web;O=a"):
            code, output = check(f"1 CN=other\n{damaged}\n")
            self.assertEqual(code, 2, damaged)
            self.assertRegex(output, f"{FILE}.* 2.*copy it from another server")
        server.wait_logged("warning event=revocation_list_unusable")
        self.assert_revoked(self.secure, self.keys.context("web"))
        self.assertIn("revocations_unusable", findings(server)[0])

        server.terminate()
        self.assertEqual(server.start(wait=False).wait(PATIENCE_S), 2)
        put_list(server, line)
        server.start()
        self.assert_revoked(self.secure, self.keys.context("web"))
        self.assertNotIn("revocations_unusable", findings(server)[0])
        (server.directory / FILE).unlink()
        server.wait_logged("event=revocation_list_loaded .* subjects=0")
        self.session("web")

    def test_a_subject_as_openssl_prints_it_revokes_and_a_refusal_gives_the_spelling(self):
        server = self.make_secure_server().start()
        self.keys.issue("other", "/O=M\u00fcller=Meier/CN=other")
        self.session("other")
        subject = run("openssl", "x509", "-noout", "-subject", "-nameopt", "RFC2253", "-in", self.keys.store("other")).strip()
        line = f"{self.begin_of('other') + 1} {subject.removeprefix('subject=')}\n"
        put_list(server, line)
        server.wait_logged(r"event=revocation_list_unusable .*line 1: .* unescaped = .* as \\+=")
        put_list(server, line.replace("=Meier", "\\=Meier"))
        server.wait_logged("event=revocation_list_loaded .* closed_connections=1")
        self.assert_revoked(self.secure, self.keys.context("other"))

    def test_a_reload_adds_and_removes_a_super_user(self):
        server = self.make_secure_server().start()
        key = "X509AuthenticationProvider.superUser.web"
        other = self.session("shop")
        self.assertEqual(other.call("create", create_body("/private", acl=[(31, "auth", "")]))[1], 0)
        session = self.session("web")
        self.assertEqual(session.call("getData", path_body("/private"))[1], NO_AUTH)
        for subject, error in (("CN=web,O=Example\\\\, Inc.", 0), (None, NO_AUTH)):
            server.settings[key] = subject
            server.write_config(server.directory / "zoo.cfg")
            server.process.send_signal(signal.SIGHUP)
            self.assertRaises(Closed, session.wire.frame)
            session = self.session("web")
            self.assertEqual(session.call("getData", path_body("/private"))[1], error)
            self.assertEqual(other.call("getData", path_body("/private"))[1], 0)
        self.assertNotRegex(server.log_path.read_text(), "event=restart_needed|event=unknown_settings")

    def test_health_reports_services_that_the_discovery_ports_cannot_read(self):
        server = self.make_server({"paddock.discovery.httpPort": free_port()}).start()
        for command, is_hidden in (("ls /", False), ("create /services x world:anyone:ca", True), ("setAcl /services world:anyone:ra", False)):
            self.assertEqual(paddock("-s", f"127.0.0.1:{server.port}", *command.split()).returncode, 0)
            self.assertEqual("services_hidden" in findings(server)[0], is_hidden, command)


class Peers(KeysCase):
    def make_ensemble(self, settings=None):
        hosts = [(f"127.0.0.{number}", ()) for number in (1, 2, 3)]
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"sslQuorum": "true"} | (settings or {}), hosts=hosts)
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            member.settings.update(self.keys.quorum_settings(f"s{member.number}"))
        return ensemble

    def test_health_names_a_stale_list_and_a_revoked_server_leaves_the_quorum(self):
        for number in (1, 2, 3):
            self.keys.issue(f"s{number}", f"/CN=s{number}", f"IP:127.0.0.{number}")
        ensemble = self.make_ensemble().start()

        def wait_differing(*expected):
            self.wait_for(f"health names {expected}", lambda: list(expected) == [
                number for number, names in enumerate(findings(*ensemble), 1) if "revocations_differ" in names], PATIENCE_S)
        put_list(ensemble[2], "7 CN=web\n")
        wait_differing(1, 3)
        put_list(ensemble[1], "5 CN=web\n7 CN=web\r\n")
        put_list(ensemble[3], "5 CN=web\n")
        wait_differing(3)
        put_list(ensemble[3], "7 CN=web\n")
        wait_differing()

        for number in (1, 2):
            put_list(ensemble[number], f"{self.begin_of('s3') + 1} CN=s3\n")
        ensemble[3].wait_logged("alert certificate revoked; see the file revoked-certificates there", PATIENCE_S)
        ensemble.wait_for("server 3 is out", lambda: ensemble[3].mode() is None)
        ensemble.wait_leader(among=(1, 2))

    def test_an_address_as_the_common_name_counts_unless_another_name_or_etcds_rule_applies(self):
        for number in (1, 2, 3):
            self.keys.issue(f"s{number}", f"/CN=127.0.0.{number}", "email:ops@example.org")
        self.secure = ("127.0.0.1", free_port())
        ensemble = self.make_ensemble()
        ensemble[1].settings.update({"secureClientPort": self.secure[1], "ssl.keyStore.location": self.keys.store("s1"),
                                     "ssl.trustStore.location": self.keys.ca})
        ensemble.start()
        self.assertEqual(self.shell("s2", "ls", "/").returncode, 0)
        refused = paddock("-s", f"127.0.0.2:{self.secure[1]}", "-t", "2", "--ca", self.keys.ca, "--cert", self.keys.store("s2"), "ls", "/")
        self.assertIn("IP address mismatch", refused.stderr)

        first = ensemble[1]
        for names, settings in (("DNS:other", {}), ("email:ops@example.org", {"paddock.peerCertificateRules": "etcd"})):
            ensemble.kill(1, 2, 3)
            self.keys.issue("s2", "/CN=127.0.0.2", names)
            first.settings.update(settings)
            first.log_path.unlink()
            ensemble.start(1, 2, wait=False)
            first.wait_logged("which is not for 127.0.0.2", PATIENCE_S)
            self.assertIsNone(first.mode())


if __name__ == "__main__":
    cases.main()
