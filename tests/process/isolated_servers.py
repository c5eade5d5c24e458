#!/usr/bin/env python3
"""Isolation and readers on real servers: settings, the shell, the etcd port and health. isolated_servers.py SERVER [test names]"""
import contextlib
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.etcd_gateway import EtcdError, Gateway
from harness.keys import Keys
from harness.proxy import Proxy
from harness.servers import Server, free_port
from process.revoked_certificates import PATIENCE_S, KeysCase, findings, paddock

NO_PERMISSION = 4
PERMISSION_DENIED = 7
ROLES = {"X509AuthenticationProvider.superUser": "CN=admin", "paddock.reader.bob": "CN=bob"}
ISOLATED = ROLES | {"paddock.isolation": "true"}


def reload(server, settings):
    count = server.log_path.read_text().count("event=reloaded")
    server.settings.update(settings)
    server.write_config(server.directory / "zoo.cfg")
    server.process.send_signal(signal.SIGHUP)
    server.wait_logged(f"(?s)(event=reloaded.*){{{count + 1}}}")


class IsolatedCase(KeysCase):
    def setUp(self):
        super().setUp()
        for name in ("admin", "bob", "app"):
            self.keys.issue(name, f"/CN={name}")

    def run_as(self, name, *words, code=0):
        done = self.shell(name, *words)
        self.assertEqual(done.returncode, code, f"{name}: {words}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr


class Shell(IsolatedCase):
    def start(self, settings):
        server = self.make_secure_server(settings).start()
        self.run_as("admin", "-c", "create /app '' x509:CN=app:cdrw", "-c", "create /locks '' world:anyone:cr",
                    "-c", "setAcl / x509:CN=admin:cdrwa,world:anyone:r")
        self.run_as("app", "-c", "create /app/open one", "-c", "create /app/private two auth::cdrwa", "-c", "set /app/private three")
        return server

    def test_a_reader_inspects_everything_and_changes_nothing(self):
        self.start(ISOLATED)
        self.assertIn("standalone", self.shell("bob", "health").stdout)
        for command, shown in (("tree /", "private"), ("du /", "/app"), ("history /app/private", "three"), ("history -r /", "/app/open"),
                               ("top --once", "x509:CN=app"), ("cp -r -a / json:-", "three"), ("whoami", "reader"), ("events", ""), ("slow", ""),
                               ("limit list", "")):
            self.assertIn(shown, self.run_as("bob", *command.split()))
        self.assertIn("a reader can change nothing", self.run_as("bob", "lock", "nightly", "--", "true", code=125))
        for command in ("set /app/open x", "create /locks/a", "delete /app/open", "setAcl /app/open world:anyone:r"):
            self.assertIn("a reader can change nothing", self.run_as("bob", *command.split(), code=NO_PERMISSION))
        for command in ("limit add --requests 1 /app", "history purge /app/open", f"drain 127.0.0.1:{self.secure[1]}", "scrub"):
            self.run_as("bob", *command.split(), code=NO_PERMISSION)
        self.run_as("app", "lock", "nightly", "--", "true")

    def test_a_refusal_names_the_gate_and_its_remedy_works(self):
        server = self.start(ISOLATED | {"enforceQuota": "true"})
        self.keys.issue("other", "/CN=other")
        for command in ("get /app/open", "get /app/missing", "create /app/open/a"):
            self.assertIn("with isolation, the ACL of /app must admit you", self.run_as("other", *command.split(), code=NO_PERMISSION))
        self.assertIn("/app must exist and let you read", self.run_as("other", "history", "/app/open", code=NO_PERMISSION))
        self.assertIn("name your own subtree", self.run_as("app", "history", "-r", "/", code=NO_PERMISSION))
        self.assertIn("name your own subtree", self.run_as("app", "watch", "--from", server.srvr("Zxid"), "/", code=NO_PERMISSION))
        self.assertIn("three", self.run_as("app", "history", "-r", "/app"))
        self.assertIn("a change of a quota needs", self.run_as("app", "setquota", "-N", "100", "/app", code=NO_PERMISSION))
        self.run_as("admin", "setquota", "-N", "100", "/app")
        self.run_as("app", "delquota", "/app", code=NO_PERMISSION)
        self.run_as("admin", "setAcl", "/app", "x509:CN=app:cdrw,x509:CN=other:r")
        self.assertEqual(self.run_as("other", "get", "/app/open"), "one\n")
        self.assertIn("check the ACL of the node", self.run_as("other", "get", "/app/private", code=NO_PERMISSION))

    def test_a_refused_watch_warns_and_delivers_once_the_client_is_admitted(self):
        self.start(ISOLATED)
        self.keys.issue("other", "/CN=other")
        self.assertEqual(self.run_as("app", "-c", "addWatch /app/open", "-c", "addWatch /app/missing"), "")
        self.assertIn("no permission to read /app.", self.run_as("other", "addWatch", "/app"))
        command = [Path(cases.options.server).with_name("paddock"), "-s", f"127.0.0.1:{self.secure[1]}", "--ca", self.keys.ca,
                   "--cert", self.keys.store("other"), "watch", "-n", "1", "/app/open"]
        watch = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(watch.kill)
        self.assertIn("Watching", watch.stderr.readline())
        self.assertRegex(watch.stderr.readline(), "^Warning: .* read /app/open.* the ACL of /app must admit you")
        self.run_as("admin", "-c", "setAcl /app x509:CN=app:cdrw,x509:CN=other:r", "-c", "set /app/open two")
        self.assertEqual(watch.stdout.readline(), "NodeDataChanged /app/open\n")

    def test_a_copy_leaves_the_protection_of_its_top_level_node_only_on_request(self):
        self.start(ISOLATED)
        self.keys.issue("other", "/CN=other")
        self.run_as("admin", "-c", "create -p /app/config/password hidden", "-c", "create /both '' x509:CN=app:r,x509:CN=other:r",
                    "-c", "create /own '' x509:CN=app:r", "-c", "create /public", "-c", "create /public/kept '' x509:CN=app:r")
        for command in ("cp -r -a /app /app-old", "cp -r /app/config /app/old", "cp -r /app/config /own/config", "cp -a /app/private /public/private",
                        "cp --overwrite /app/open /public/kept", "cp -r /locks /public/locks"):
            self.assertNotIn("Warning", self.run_as("admin", *command.split()), command)
        for command, copy in (("cp -r -a /app/config /old", "/old/password"), ("mirror /app/config /both/config", "/both/config/password"),
                              ("cp -r -a /app /public/app", "/public/app/config/password"), ("cp /app/config/password /top", "/top"),
                              (f"cp -r zk://127.0.0.1:{self.secure[1]}/app/config /remote", "/remote/password")):
            self.assertRegex(self.run_as("admin", *command.split(), code=1), "(?s)is left out: more clients .*--add-readers")
            self.run_as("admin", "stat", copy, code=1)
            words = (*command.split(), "--add-readers", *["--overwrite"] * command.startswith("cp"))
            self.assertIn("Warning: protected data is now readable by others", self.run_as("admin", *words))
            self.assertEqual(self.run_as("other", "get", copy), "hidden\n")

    def test_a_copy_from_a_chroot_to_an_ensemble_without_isolation_is_skipped(self):
        self.start(ISOLATED)
        self.run_as("app", "create", "-p", "/app/a/b/c", "hidden")
        port = free_port()
        other = Server(cases.options.server, self.directory / "other", free_port(), {
            "secureClientPort": port, "secureClientPortAddress": "127.0.0.1",
            "ssl.keyStore.location": self.keys.store("server"), "ssl.trustStore.location": self.keys.ca})
        self.addCleanup(other.kill)
        other.start()
        for number, (chroot, source) in enumerate((("", "/"), ("", "/app"), ("/app", "/a"), ("/app/a", "/b"))):
            done = paddock("-s", f"127.0.0.1:{self.secure[1]}{chroot}", "--ca", self.keys.ca, "--cert", self.keys.store("admin"),
                           "cp", "-r", source, f"zk://127.0.0.1:{port}/copy{number}")
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertIn("is left out: more clients could read it", done.stderr)

    def test_an_export_of_guarded_nodes_is_private(self):
        self.start(ISOLATED)
        with tempfile.NamedTemporaryFile(dir="/tmp") as file:
            for before, after in ((0o640, 0o640), (0o644, 0o600)):
                Path(file.name).chmod(before)
                self.assertNotIn("Warning", self.run_as("app", "cp", "--overwrite", "/app/open", f"json:{file.name}"))
                self.assertEqual(Path(file.name).stat().st_mode & 0o777, after)

    def test_without_isolation_a_top_level_node_causes_no_warning_of_a_copy(self):
        self.start(ROLES)
        self.assertNotIn("Warning", self.run_as("admin", "cp", "/app/open", "/copy"))

    def test_an_application_restores_its_whole_subtree_without_admin_on_the_gate(self):
        server = self.start(ISOLATED)
        point = server.srvr("Zxid")
        self.run_as("app", "-c", "deleteall /app/open", "-c", "set /app/private four", "-c", "create /app/new", "-c", f"restore --yes --at {point} /app")
        self.assertEqual(self.run_as("app", "ls", "/app"), "[open, private]\n")
        self.assertEqual(self.run_as("app", "-c", "get /app/open", "-c", "get /app/private"), "one\nthree\n")

    def test_a_reload_changes_the_readers_but_not_the_isolation(self):
        port = free_port()
        server = self.start(ROLES | {"metricsProvider.httpHost": "127.0.0.1", "metricsProvider.httpPort": port,
                                     "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"})
        self.assertEqual(self.run_as("bob", "get", "/app/private"), "three\n")
        self.run_as("bob", "set", "/app/open", "x", code=NO_PERMISSION)
        reload(server, {"paddock.reader.bob": None, "paddock.reader.a": "CN=app", "paddock.reader.b": "CN=x", "paddock.isolation": "true"})
        self.run_as("bob", "get", "/app/private", code=NO_PERMISSION)
        self.run_as("bob", "set", "/app/open", "x")
        self.run_as("app", "set", "/app/open", "x", code=NO_PERMISSION)
        server.wait_listening(("127.0.0.1", port))
        metrics = Gateway(("127.0.0.1", port)).http("GET", "/metrics")[1].decode()
        self.assertRegex(metrics, r"(?m)^paddock_isolation 0\b")
        self.assertRegex(metrics, r"(?m)^paddock_readers 2\b")


class Check(IsolatedCase):
    def check(self, settings):
        server = self.make_secure_server(settings)
        server.directory.mkdir(exist_ok=True)
        server.write_config(server.directory / "zoo.cfg")
        done = subprocess.run([server.program, "--check", server.directory / "zoo.cfg"], capture_output=True, text=True, check=False)
        return done.stdout + done.stderr

    def test_it_names_what_is_without_effect(self):
        self.assertNotIn("isolation", self.check({}).replace(str(self.directory), ""))
        output = self.check(ISOLATED | {"skipACL": "yes", "paddock.reader.a": "carol", "paddock.reader.b": "CN=admin",
                                        "paddock.etcd.port": free_port(), "paddock.etcd.tls": "true"})
        for text in ("isolation: on; 3 readers", "paddock.isolation, because skipACL", "paddock.reader.a, because it is not a certificate's subject",
                     "paddock.reader.b, because CN=admin is a super user", "Set sessionSecretFile", "the etcd port serves only super users"):
            self.assertIn(text, output)


class EtcdPort(IsolatedCase):
    def start(self, settings):
        self.etcd = ("127.0.0.1", free_port())
        server = self.make_secure_server({"paddock.etcd.port": self.etcd[1], "paddock.etcd.tls": "true", "paddock.etcd.bcryptCost": 4} | settings)
        server.start().wait_listening(self.etcd)
        return server

    def call(self, name, path, request=None, token=None):
        return Gateway(self.etcd, token, context=self.keys.context(name)).call(path, request)

    def assert_refused(self, name, path, request=None):
        with self.assertRaisesRegex(EtcdError, "enables etcd's users") as raised:
            self.call(name, path, request)
        self.assertEqual(raised.exception.code, PERMISSION_DENIED)

    def test_with_isolation_only_a_super_user_is_served_until_it_enables_the_users(self):
        self.start(ISOLATED)
        self.call("admin", "kv/put", {"key": b"a"})
        for name in ("app", "bob"):
            for path, request in (("kv/range", {"key": b"a"}), ("auth/user/add", {"name": "root", "password": "mine"}), ("auth/enable", None)):
                self.assert_refused(name, path, request)
            self.assertEqual(Gateway(self.etcd, context=self.keys.context(name)).http("GET", "/health")[0], 200)
        self.call("admin", "auth/user/add", {"name": "root", "password": "secret"})
        self.call("admin", "auth/user/grant", {"user": "root", "role": "root"})
        self.call("admin", "auth/enable")
        token = self.call("app", "auth/authenticate", {"name": "root", "password": "secret"})["token"]
        self.assertEqual(self.call("app", "kv/range", {"key": b"a"}, token)["count"], "1")

    def test_without_isolation_only_readers_are_refused_also_after_a_reload(self):
        server = self.start(ROLES)
        self.call("app", "kv/put", {"key": b"a"})
        self.assert_refused("bob", "kv/put", {"key": b"a"})
        reload(server, {"paddock.reader.bob": "CN=app", "paddock.isolation": "true"})
        self.call("bob", "kv/put", {"key": b"a"})
        self.assert_refused("app", "kv/put", {"key": b"a"})

    def test_a_port_with_its_own_trust_store_follows_etcds_rules(self):
        own = Keys(self.directory / "etcd-keys")
        own.issue("app", "/CN=app")
        self.start(ISOLATED | {"paddock.etcd.ssl.trustStore.location": own.ca})
        context = own.context("app")
        context.load_verify_locations(self.keys.ca)
        Gateway(self.etcd, context=context).call("kv/put", {"key": b"a"})


class FromElsewhere(Proxy):
    """A server shows everything to a client on 127.0.0.1."""

    def _connect(self):
        return socket.create_connection(self._target, source_address=("127.0.0.2", 0))


class ReaderBesideEtcd(IsolatedCase):
    def setUp(self):
        super().setUp()
        self.keys.issue("server", "/CN=server")
        stores = {"ssl.keyStore.location": self.keys.store("server"), "ssl.trustStore.location": self.keys.ca}
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, ISOLATED | stores | {"paddock.etcd.bcryptCost": 4})
        self.addCleanup(ensemble.kill)
        self.ports = []
        for member in ensemble:
            member.settings.update({"secureClientPort": free_port(), "secureClientPortAddress": "127.0.0.1", "paddock.etcd.port": free_port()})
            proxy = self.enterContext(contextlib.closing(FromElsewhere(("127.0.0.1", member.settings["secureClientPort"]))))
            self.ports.append(proxy.address.split(":"))
        self.admin, self.etcd = ("127.0.0.1", free_port()), ("127.0.0.1", ensemble[2].settings["paddock.etcd.port"])
        ensemble[2].settings.update({"admin.enableServer": "true", "admin.serverAddress": self.admin[0], "admin.serverPort": self.admin[1]})
        ensemble.start()
        for address in (self.admin, self.etcd):
            ensemble[2].wait_listening(address)
        self.secure = self.ports[1]

    def assert_hidden(self, secret, *commands):
        for command in commands:
            self.assertEqual([secret in self.run_as(name, "-o", "json", *command.split()) for name in ("admin", "bob")], [True, False], command)

    def assert_load_is_hidden(self, secret):
        # The first server knows of these clients only from the replies of the second.
        for address in self.ports[:2]:
            self.secure = address
            self.run_as("bob", "sync", "/")
            self.assertIn(secret, self.reports_of_top("admin")[-1])
            self.assertNotIn(secret, "".join(self.reports_of_top("bob")))

    def reports_of_top(self, name):
        """Returns reports up to the first that has the second server's user. A report omits a peer that needs more than a second to reply."""
        reports = []

        def has_second_server():
            reports.append(self.run_as(name, "-o", "json", "top", "--once", "--day", "-n", "100"))
            return "x509:CN=app" in reports[-1]
        self.wait_for(f"{name} sees the users of the second server", has_second_server, PATIENCE_S)
        return reports

    def add_limit(self, name):
        self.run_as("admin", "limit", "add", "--at", ":".join(self.secure), "--requests", "1000", name)

    def assert_limit_is_hidden(self, secret):
        self.add_limit(secret)
        self.assert_hidden(secret, f"limit list --at {':'.join(self.secure)}", "events -n 100")

    def test_it_sees_zookeepers_users_but_nothing_of_etcd_and_takes_no_backup(self):
        self.run_as("admin", "-c", "create /app '' x509:CN=app:cdrw", "-c", "setAcl / x509:CN=admin:cdrwa,world:anyone:r")
        self.run_as("app", "create", "/app/a")
        gateway = Gateway(self.etcd)
        gateway.call("kv/put", {"key": b"secret-key"})
        self.assert_load_is_hidden("secret-key")
        self.assert_limit_is_hidden("/paddock-etcd/secret-key")
        gateway.call("auth/user/add", {"name": "root", "password": "secret"})
        gateway.call("auth/user/grant", {"user": "root", "role": "root"})
        gateway.call("auth/enable")
        Gateway(self.etcd, gateway.call("auth/authenticate", {"name": "root", "password": "secret"})["token"]).call("kv/put", {"key": b"b"})
        self.assert_load_is_hidden("etcd:root")
        self.assert_limit_is_hidden("etcd:root")

        self.add_limit("x509:CN=app")
        self.assertIn("x509:CN=app", self.run_as("bob", "limit", "list", "--at", ":".join(self.secure)))
        self.assertIn("user x509:CN=bob", self.run_as("bob", "session", "-a"))
        self.assertNotIn("CN=", self.shell("app", "session", "-a").stdout)
        self.run_as("bob", "etcd", "restore", "--prefix", "secret", "--at", "1", "--dry-run", code=NO_PERMISSION)
        self.run_as("bob", "backup", "--admin", f"127.0.0.1:{self.admin[1]}", self.directory / "backups", code=NO_PERMISSION)


class Health(cases.ServerCase):
    def wait_named(self, ensemble, finding, *expected):
        self.wait_for(f"{finding} names {expected}", lambda: list(expected) == [
            number for number, names in enumerate(findings(*ensemble), 1) if finding in names], PATIENCE_S)

    def test_it_warns_until_all_servers_agree_and_nothing_weakens_them(self):
        secret = self.directory / "secret"
        secret.write_text("s" * 32)
        secret.chmod(0o600)
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"sessionSecretFile": secret}, observers=(3,))
        self.addCleanup(ensemble.kill)
        ensemble[1].settings["paddock.isolation"] = ensemble[2].settings["paddock.isolation"] = "true"
        ensemble[1].start()
        self.wait_for("server 1 listens", lambda: "event=listening" in ensemble[1].log_path.read_text(), PATIENCE_S)
        self.assertNotIn("isolation_weakened", findings(ensemble[1])[0], "an empty tree without a leader says nothing about the ensemble")
        ensemble.start(2, 3)
        self.wait_named(ensemble, "isolation_differs", 3)
        self.wait_named(ensemble, "isolation_weakened", 1, 2)
        self.assertEqual(paddock("-s", f"127.0.0.1:{ensemble[1].port}", "setAcl", "/", "world:anyone:r").returncode, 0)
        self.wait_named(ensemble, "isolation_weakened")

        ensemble[3].terminate()
        ensemble[3].settings.update({"paddock.isolation": "true", "skipACL": "yes"})
        ensemble.start(3)
        self.wait_named(ensemble, "isolation_differs")
        self.wait_named(ensemble, "isolation_weakened", 3)

        for number, differing in ((1, (1,)), (2, (3,)), (3, ())):
            reload(ensemble[number], {"paddock.reader.bob": "CN=bob"})
            self.wait_named(ensemble, "readers_differ", *differing)


if __name__ == "__main__":
    cases.parse()
    cases.run()
