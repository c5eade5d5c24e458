#!/usr/bin/env python3
"""The ports for operators: where they listen, who is answered there, and what becomes of the server's clients meanwhile.

  ports.py SERVER [--directory DIR] [test names]
"""
import socket
import ssl
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.admin import AdminCase
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.http import ask
from harness.keys import Keys
from harness.servers import free_port
from kazoo.client import KazooClient


class Ports(AdminCase):
    def test_this_machine_alone_unless_told_otherwise(self):
        server = self.start()
        self.assertEqual(ask(self.port, "/livez").text, "ok")
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.2", self.port), timeout=20)
        server.wait_logged("event=admin_listening address=127.0.0.1 .*admin.serverAddress=0.0.0.0 opens the port to others")
        server.kill()
        server = self.start(serverAddress="")
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.2", self.port), timeout=20)
        server.kill()
        self.start(serverAddress="0.0.0.0")
        socket.create_connection(("127.0.0.2", self.port), timeout=20).close()

    def test_a_port_that_is_taken_keeps_nobody_from_starting(self):
        with socket.socket() as taken:
            taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            taken.bind(("127.0.0.1", self.port))
            taken.listen()
            server = self.start()
            server.wait_logged("event=admin_not_listening .*admin.serverPort")
            self.assertEqual(server.mode(), "standalone")
        server.wait_logged("event=admin_listening")
        self.assertEqual(ask(self.port, "/livez").text, "ok")

    def test_settings(self):
        server = self.start(commandURL="/zk/", idleTimeout="100")
        self.assertEqual(ask(self.port, "/zk/ruok").json(), {"command": "ruok", "error": None})
        self.assertIn('<a href="/zk/ruok">ruok</a>', ask(self.port, "/zk").text)
        self.assertEqual(ask(self.port, "/commands/ruok").status, 404)
        with socket.create_connection(("127.0.0.1", self.port), timeout=20) as idle:
            self.assertEqual(idle.recv(1), b"")
        server.kill()
        self.start(enableServer="false")
        with self.assertRaises(ConnectionRefusedError):
            ask(self.port, "/livez")

    def test_a_secret_is_not_shown(self):
        server = self.make_server({"admin.enableServer": "true", "admin.serverPort": self.port,
                                   "ssl.keyStore.password": "hidden1", "X.password": "hidden2"}).start()
        for command in ("initial_configuration", "system_properties"):
            text = ask(self.port, f"/commands/{command}").text
            self.assertIn("ssl.keyStore.password", text)
            self.assertNotIn("hidden", text)
        self.assertTrue(server.is_running)

    def test_a_strict_server_answers_too(self):
        server = self.make_server({"admin.enableServer": "true", "admin.serverPort": self.port, "paddock.hardening": "strict"})
        server.start()
        for path in ("/commands/monitor", "/commands/environment", "/metrics", "/readyz"):
            self.assertEqual(ask(self.port, path).status, 200, path)

    def test_methods(self):
        self.start()
        self.assertEqual(ask(self.port, "/commands/ruok", "POST", b"x").status, 405)
        self.assertEqual(ask(self.port, "/commands/ruok", "DELETE").status, 405)
        self.assertEqual(ask(self.port, "/commands/ruok", "OPTIONS").headers["Allow"], "GET, HEAD, POST, OPTIONS")
        self.assertEqual(ask(self.port, "/commands/ruok", "HEAD").headers["Content-Length"], "42")

    def test_a_slow_reader_of_a_long_answer_disturbs_no_client(self):
        server = self.start()
        client = KazooClient(f"127.0.0.1:{server.port}")
        client.start()
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.ensure_path("/long")
        name = "x" * 900
        for first in range(0, 20000, 1000):
            turn = client.transaction()
            for number in range(first, first + 1000):
                turn.create(f"/long/{name}{number}", ephemeral=True)
            turn.commit()
        slow = []
        for _ in range(2):
            slow.append(socket.create_connection(("127.0.0.1", self.port), timeout=60))
            slow[-1].sendall(b"GET /commands/dump HTTP/1.1\r\nHost: localhost\r\n\r\n")
        self.assertTrue(slow[0].recv(100).startswith(b"HTTP/1.1 200"))
        for _ in range(100):
            client.get("/long")
        self.assertEqual(ask(self.port, "/livez").text, "ok")
        paths = ask(self.port, "/commands/dump").json()["session_id_to_ephemeral_paths"]
        self.assertEqual([len(each) for each in paths.values()], [20000])
        for each in slow:
            each.close()


class Tls(ServerCase):
    def setUp(self):
        super().setUp()
        self.port = free_port()
        self.keys = Keys(self.directory / "keys")
        self.keys.issue("server", "/CN=server")
        self.keys.issue("operator", "/CN=operator")
        self.settings = {"admin.enableServer": "true", "admin.serverPort": self.port, "admin.serverAddress": "127.0.0.1",
                         **self.keys.quorum_settings("server")}

    def fetch(self, scheme, shown=None):
        context = self.keys.context(shown)
        with urllib.request.urlopen(f"{scheme}://localhost:{self.port}/commands/ruok", timeout=60, context=context) as answer:
            return answer.read().decode(), answer.headers

    def test_both_on_one_port(self):
        self.make_server(self.settings | {"admin.portUnification": "true"}).start()
        self.assertIn('"error" : null', self.fetch("http")[0])
        text, headers = self.fetch("https")
        self.assertIn('"error" : null', text)
        self.assertIn("max-age=86400", headers["Strict-Transport-Security"])

    def test_nothing_but_tls(self):
        self.make_server(self.settings | {"admin.forceHttps": "true"}).start()
        self.assertIn('"error" : null', self.fetch("https")[0])
        with self.assertRaises((OSError, urllib.error.URLError)):
            self.fetch("http")

    def test_a_client_that_never_shakes_hands_is_hung_up_on(self):
        self.make_server(self.settings | {"admin.forceHttps": "true", "admin.idleTimeout": 200}).start()
        with socket.create_connection(("127.0.0.1", self.port), timeout=20) as silent:
            self.assertEqual(silent.recv(1), b"")

    def test_a_certificate_is_asked_back(self):
        self.make_server(self.settings | {"admin.forceHttps": "true", "admin.needClientAuth": "true"}).start()
        self.assertIn('"error" : null', self.fetch("https", "operator")[0])
        with self.assertRaises((ssl.SSLError, OSError, urllib.error.URLError)):
            self.fetch("https")


class SecureMetrics(ServerCase):
    """As ZooKeeper 3.10 has them."""

    def setUp(self):
        super().setUp()
        if self.is_apache:
            self.skipTest("no release that is tried has it")
        self.port, self.secure_port = free_port(), free_port()
        self.keys = Keys(self.directory / "keys")
        for name in ("server", "monitor"):
            self.keys.issue(name, f"/CN={name}")
        self.settings = {"metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
                         "metricsProvider.httpHost": "127.0.0.1", "metricsProvider.httpsPort": self.secure_port,
                         "metricsProvider.ssl.keyStore.location": self.keys.store("server"),
                         "metricsProvider.ssl.trustStore.location": self.keys.ca}

    def fetch(self, scheme, port, shown=None):
        with urllib.request.urlopen(f"{scheme}://localhost:{port}/metrics", timeout=60, context=self.keys.context(shown)) as answer:
            return answer.read().decode()

    def test_a_certificate_is_demanded_unless_told_otherwise(self):
        server = self.make_server(self.settings).start()
        self.assertIn("\nznode_count ", self.fetch("https", self.secure_port, "monitor"))
        with self.assertRaises((ssl.SSLError, OSError, urllib.error.URLError)):
            self.fetch("https", self.secure_port)
        server.kill()
        self.make_server(self.settings | {"metricsProvider.ssl.need.client.auth": "false"}).start()
        self.assertIn("\nznode_count ", self.fetch("https", self.secure_port))

    def test_both_ports(self):
        self.make_server(self.settings | {"metricsProvider.httpPort": self.port}).start()
        self.assertIn("\nznode_count ", self.fetch("http", self.port))
        self.assertIn("\nznode_count ", self.fetch("https", self.secure_port, "monitor"))
        with self.assertRaises((OSError, urllib.error.URLError)):
            self.fetch("http", self.secure_port)

    def test_both_on_one_port(self):
        self.make_server(self.settings | {"metricsProvider.httpPort": self.secure_port}).start()
        self.assertIn("\nznode_count ", self.fetch("http", self.secure_port))
        self.assertIn("\nznode_count ", self.fetch("https", self.secure_port, "monitor"))


class Probe(ServerCase):
    def setUp(self):
        super().setUp()
        if self.is_apache:
            self.skipTest("Paddock's own")

    def probe(self, *arguments, environment=None):
        done = subprocess.run([Path(cases.options.server).resolve(), "--probe", *arguments], capture_output=True, text=True,
                              timeout=60, check=False, env=environment or {})
        return done.returncode, done.stdout + done.stderr

    def test_a_server_alone(self):
        server = self.make_server().start()
        config = server.directory / "zoo.cfg"
        where = f"127.0.0.1:{server.port}"
        self.assertEqual(self.probe("ready", config), (0, f"ready: {where} says: Mode: standalone\n"))
        self.assertEqual(self.probe("live", str(server.port), "/data")[0], 0)
        self.assertEqual(self.probe("live", environment={"ZOO_CONF_DIR": str(server.directory)})[0], 0)
        server.kill()
        self.assertEqual(self.probe("live", config), (1, f"not live: {where} does not answer\n"))

    def test_without_a_quorum(self):
        server = self.make_server({"server.1": "127.0.0.1:1:" + str(free_port()), "server.2": "127.0.0.1:1:2",
                                   "server.3": "127.0.0.1:1:3", "initLimit": 5, "syncLimit": 2})
        (server.directory / "data").mkdir(parents=True)
        (server.directory / "data" / "myid").write_text("1")
        server.settings["server.1"] = f"127.0.0.1:{free_port()}:{free_port()}"
        server.start(wait=False)
        server.wait_logged("event=listening")
        config = server.directory / "zoo.cfg"
        self.assertEqual(self.probe("live", config)[0], 0)
        code, said = self.probe("ready", config)
        self.assertEqual(code, 1)
        self.assertIn("not ready: ", said)
        self.assertIn("not currently serving requests", said)

    def test_read_only_mode_is_live_but_not_ready(self):
        admin = free_port()
        ensemble = Ensemble(self.directory, [cases.options.server] * 3,
                            {"readonlymode.enabled": "true", "admin.enableServer": "true", "admin.serverPort": admin})
        self.addCleanup(ensemble.kill)
        server = ensemble.start(1)[1]
        self.assertEqual(server.mode(), "read-only")
        config = server.directory / "zoo.cfg"
        self.assertEqual(self.probe("live", config)[0], 0)
        self.assertEqual(self.probe("ready", config), (1, f"not ready: 127.0.0.1:{server.port} says: Mode: read-only\n"))
        answer = ask(admin, "/readyz")
        self.assertEqual(answer.status, 503)
        self.assertIn("[-]quorum failed: the server is in read-only mode\n", answer.text)
        ensemble.start(2, 3)
        ensemble.wait_for("readiness", lambda: ask(admin, "/readyz").status == 200)
        self.assertEqual(self.probe("ready", config)[0], 0)

    def test_with_tls_alone_it_asks_over_http(self):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server")
        admin = free_port()
        server = self.make_server({"secureClientPort": free_port(), "ssl.keyStore.location": keys.store("server"),
                                   "ssl.trustStore.location": keys.ca, "admin.enableServer": "true", "admin.serverPort": admin})
        del server.settings["clientPort"], server.settings["clientPortAddress"]
        server.start(wait=False)
        server.wait_logged("event=serving")
        self.assertEqual(self.probe("ready", server.directory / "zoo.cfg"), (0, f"ready: 127.0.0.1:{admin} says: ok\n"))

    def test_what_cannot_be_understood(self):
        self.assertEqual(self.probe("well")[0], 2)
        self.assertEqual(self.probe("ready", "/nothing/zoo.cfg")[0], 2)


if __name__ == "__main__":
    cases.main()
