#!/usr/bin/env python3
"""The settings that are new in Apache ZooKeeper 3.10, and those that the two programs read differently.

  apache_settings.py SERVER [--directory DIR] [test names]         The class Shared also passes with SERVER apache-3.10.0.
"""
import re
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble, write
from harness.greed import multi
from harness.keys import PASSWORD, Keys
from harness.servers import APACHE, free_port
from harness.tls import TlsSession
from harness.wire import Closed, Session, create_body, path_body

BAD_ARGUMENTS = -8
JVM_TRUST = "javax.net.ssl.trustStore"


class SettingsCase(ServerCase):
    def make_keys(self):
        self.servers, self.clients = Keys(self.directory / "servers", "Servers"), Keys(self.directory / "clients", "Clients")
        self.servers.issue("server", "/CN=server", extensions="extendedKeyUsage=serverAuth")
        self.servers.issue("stranger", "/CN=stranger")
        self.clients.issue("client", "/CN=client", extensions="extendedKeyUsage=clientAuth")
        self.secure = ("127.0.0.1", free_port())
        return {"secureClientPort": self.secure[1], "secureClientPortAddress": "127.0.0.1",
                "ssl.keyStore.location": self.servers.store("server")}

    def is_admitted(self, issuer, name):
        context = self.servers.context()
        context.load_cert_chain(issuer.store(name))
        try:
            TlsSession(self.secure, context).close()
        except (Closed, OSError):
            return False
        return True

    def paddockd(self, *arguments):
        done = subprocess.run([Path(cases.options.server).resolve(), *arguments], capture_output=True, text=True, timeout=60, check=False)
        return done.returncode, done.stdout + done.stderr

    def check(self, server):
        server.directory.mkdir(exist_ok=True)
        server.write_config(server.directory / "zoo.cfg")
        return self.paddockd("--check", *server.command()[1:])

    def health(self, *servers):
        addresses = ",".join(f"127.0.0.1:{server.port}" for server in servers)
        done = subprocess.run([Path(cases.options.server).resolve().with_name("paddock"), "-s", addresses, "-o", "json", "health"],
                              capture_output=True, text=True, timeout=60, check=False)
        self.assertIn('"findings"', done.stdout, done.stderr)
        return done.stdout


class Shared(SettingsCase):
    def test_the_server_trust_store_replaces_the_common_one_and_is_reloaded(self):
        settings = self.make_keys()
        trusted = Path(shutil.copy(self.clients.ca, self.directory / "trusted.pem"))
        settings |= {"ssl.trustStore.location": self.servers.ca, "client.certReload": "true"}
        self.make_server(settings, {"zookeeper.ssl.server.trustStore.location": trusted}).start().wait_listening(self.secure)
        self.assertTrue(self.is_admitted(self.clients, "client"))
        self.assertFalse(self.is_admitted(self.servers, "stranger"))
        Path(shutil.copy(self.servers.ca, self.directory / "next.pem")).replace(trusted)
        self.wait_for("the reload", lambda: self.is_admitted(self.servers, "stranger"))
        self.assertFalse(self.is_admitted(self.clients, "client"))

    def test_an_unreadable_client_key_store_does_not_stop_the_client_port(self):
        settings = self.make_keys() | {"ssl.trustStore.location": self.clients.ca, "ssl.client.keyStore.location": "missing.pem"}
        self.make_server(settings).start().wait_listening(self.secure)
        self.assertTrue(self.is_admitted(self.clients, "client"))

    def test_the_revocation_option_of_the_jvm_is_the_default_of_ssl_crl(self):
        settings = self.make_keys() | {"ssl.trustStore.location": self.clients.ca}
        for own, is_admitted in ({}, False), ({"ssl.crl": "false"}, True):  # the certificate names no list
            with self.make_server(settings | own, {"com.sun.net.ssl.checkRevocation": "true"}).start() as server:
                server.wait_listening(self.secure)
                self.assertEqual(self.is_admitted(self.clients, "client"), is_admitted)

    def test_multi_read_limits_count_operations_values_and_names(self):
        server = self.make_server({"multiRead.maxOps": 5}, {"zookeeper.multiRead.maxResponseBytes": 400}).start()
        session = Session(server.address)
        for path, size in ("/empty", 0), ("/one", 1), ("/hundred", 100), ("/hundred/" + "n" * 96, 0):
            session.call("create", create_body(path, b"x" * size))
        for op, paths, expected in (("getData", ["/empty"] * 5, 0), ("getData", ["/empty"] * 6, BAD_ARGUMENTS),
                                    ("getData", ["/hundred"] * 4 + ["/none"], 0), ("getData", ["/hundred"] * 4 + ["/one"], BAD_ARGUMENTS),
                                    ("getChildren", ["/hundred"] * 4, 0), ("getChildren", ["/hundred"] * 5, BAD_ARGUMENTS)):
            with self.subTest(op=op, paths=paths):
                self.assertEqual(session.call("multiRead", multi(op, map(path_body, paths)))[1], expected)

    def test_a_multi_read_limit_of_zero_is_none(self):
        session = Session(self.make_server({"multiRead.maxOps": 0, "multiRead.maxResponseBytes": 0}).start().address)
        session.call("create", create_body("/value", b"x" * 70_000))
        self.assertEqual(session.call("multiRead", multi("getData", [path_body("/value")] * 1001))[1], 0)


class SeparateStores(SettingsCase):
    def test_peers_use_one_pair_of_stores_for_each_direction(self):
        self.make_keys()
        outgoing = Path(shutil.copy(self.servers.store("stranger"), self.directory / "outgoing.pem"))
        settings = {"sslQuorum": "true", "ssl.quorum.keyStore.location": self.servers.store("server"),
                    "ssl.quorum.trustStore.location": self.servers.ca, "ssl.quorum.server.trustStore.location": self.clients.ca}
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, settings)
        self.addCleanup(ensemble.kill)
        (self.directory / "password").write_text(PASSWORD)
        for number in 1, 2:
            ensemble[number].settings |= {"ssl.quorum.client.keyStore.location": self.clients.pkcs12("client"),
                                          "ssl.quorum.client.keyStore.passwordPath": self.directory / "password"}
        ensemble[3].settings["ssl.quorum.client.keyStore.location"] = outgoing
        ensemble.initialize(1, 2).start(1, 2).start(3, wait=False)
        ensemble[2].wait_logged("certificate verify failed")
        self.assertIsNone(ensemble[3].mode())
        Path(shutil.copy(self.clients.store("client"), self.directory / "next.pem")).replace(outgoing)
        ensemble.wait_serving()
        write(ensemble[3], "/through-the-third")
        # The certificates of the harness expire within 30 days.
        for report in self.health(ensemble[3]), self.check(ensemble[3])[1]:
            for store in "keyStore", "trustStore", "client.keyStore", "server.trustStore":
                self.assertIn(f"certificate in ssl.quorum.{store}", report)
        outgoing.unlink()
        code, said = self.check(ensemble[3])
        self.assertEqual(code, 2)
        self.assertIn("ssl.quorum.client.keyStore.location: ", said)

    def test_the_shell_prefers_the_client_key_store(self):
        self.make_server(self.make_keys() | {"ssl.server.trustStore.location": self.clients.ca}).start().wait_listening(self.secure)
        properties = self.directory / "client.properties"
        properties.write_text(f"zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location={self.servers.ca}\n"
                              f"zookeeper.ssl.keyStore.location={self.servers.store('server')}\n"
                              f"zookeeper.ssl.client.keyStore.location={self.clients.store('client')}\n")
        said = subprocess.check_output([Path(cases.options.server).resolve().with_name("paddock"), "-s", f"127.0.0.1:{self.secure[1]}",
                                        "--client-configuration", properties, "whoami"], text=True, timeout=60)
        self.assertIn("CN=client", said)

    def test_check_names_the_store_that_cannot_be_loaded(self):
        settings = self.make_keys()
        for store, expected, start in ("server.trustStore", 2, ""), ("client.keyStore", 0, "advice: "):
            code, said = self.check(self.make_server(settings | {f"ssl.{store}.location": "missing.pem"}))
            self.assertEqual(code, expected, said)
            self.assertRegex(said, f"(?m)^{start}ssl.{store}.location: .*missing.pem")


class UnsupportedRestrictions(SettingsCase):
    def assert_refused(self, server, key):
        code, said = self.check(server)
        self.assertEqual(code, 2)
        self.assertRegex(said, f"{key} .*\ninvalid configuration")
        self.assertEqual(server.start(wait=False).wait(), 2)
        self.assertIn(key, server.log_tail())
        self.assertFalse((server.settings["dataDir"] / "paddock").exists())

    def assert_critical(self, server, key):
        self.assertRegex(self.health(server), r'"unsupported_restriction"')
        code, said = self.check(server)
        self.assertEqual(code, 0, said)
        self.assertIn(f"critical: {key} ", said)

    def test_they_stop_a_new_server_but_not_one_with_data(self):
        settings = self.make_keys()
        key, value = "authProvider.x509", "com.example.Provider"
        server = self.make_server(settings, {key: value})
        self.assert_refused(server, key)
        del server.defines[key]
        write(server.start(), "/kept")
        server.terminate()
        server.defines[key] = value
        self.assert_critical(server.start(), key)

    def test_the_jvms_trust_store_is_harmless_on_the_client_port(self):
        server = self.make_server(self.make_keys(), {JVM_TRUST: self.clients.ca})
        self.assertNotIn("unsupported_restriction", self.health(server.start()))
        self.assertFalse(self.is_admitted(self.clients, "client"))

    def test_they_stop_a_new_ensemble_and_an_import_but_not_a_member_that_joins(self):
        self.make_keys()
        ensemble = Ensemble(self.directory, [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        third = ensemble[3]
        third.settings |= {"portUnification": "true", "ssl.quorum.keyStore.location": self.servers.store("server")}
        third.defines[JVM_TRUST] = self.clients.ca
        data = third.settings["dataDir"]
        for name in "initialize", "version-2/snapshot.5":
            (data / name).parent.mkdir(parents=True, exist_ok=True)
            (data / name).touch()
            (data / "myid").write_text("3\n")
            self.assert_refused(third, JVM_TRUST)
            (data / name).unlink()
        ensemble.start(wait=False)
        third.wait_logged("event=unsupported_restriction .*starts no new one")
        ensemble[1].wait_logged("event=awaits_servers")
        ensemble.kill(1, 2)
        ensemble.initialize(1, 2).start().wait_serving()
        self.assert_critical(third, JVM_TRUST)


class Differences(SettingsCase):
    def differences(self, lines, *options):
        config = self.directory / "zoo.cfg"
        config.write_text(f"dataDir={self.directory}\nclientPort=2181\n{lines}\n", encoding="utf-8")
        code, said = self.paddockd("--check", *options, config)
        self.assertEqual(code, 0, said)
        return [line.replace(str(config), "zoo.cfg") for line in said.splitlines() if "Apache ZooKeeper" in line]

    def test_check_names_each_difference_once(self):
        for lines, options, expected in (
            ("jute.maxbuffer=10485760", [], "zoo.cfg:3: jute.maxbuffer: .* only the option -Djute.maxbuffer=10485760$"),
            ("", ["-Dzookeeper.jute.maxbuffer=5"], "-D option: jute.maxbuffer: .* only the option -Djute.maxbuffer=5$"),
            ("maxCnxns=5", ["-Dzookeeper.maxCnxns=6"], "-D option: maxCnxns: .* the value in zoo.cfg:3 instead"),
            ("superUser.1=hidden", ["-Dzookeeper.superUser.1=other"], "-D option: superUser.1: .* the value in zoo.cfg:3 instead$"),
            ("maxCnxns=0100", [], "zoo.cfg:3: maxCnxns: .* octal"),
            ("superUser=rené", [], "zoo.cfg:3: superUser: .* ISO 8859-1"),
            ("ssl.ocsp=true", [], "zoo.cfg:3: ssl.ocsp: .* without ssl.crl=true"),
        ):
            with self.subTest(lines=lines, options=options):
                [said] = self.differences(lines, *options)
                self.assertRegex(said, expected)

    def test_check_is_silent_where_both_read_the_same(self):
        lines = "jute.maxbuffer=5\nmaxCnxns=6\nsuperUser=ren\\u00e9\n# café\nssl.ocsp=true\nssl.crl=true\ncnxTimeout=0x100"
        self.assertEqual(self.differences(lines, "-Djute.maxbuffer=7", "-Dzookeeper.maxCnxns=6", "-Dzookeeper.log.dir=/x"), [])

    def test_export_names_the_option_with_which_apache_loads_the_data(self):
        server = self.make_server({"jute.maxbuffer": 5_000_000})
        value = b"x" * 3_000_000
        write(server.start(), "/usual", value[:1_000_000])
        server.terminate()
        self.assertNotIn("jute.maxbuffer", self.paddockd("--export", server.directory / "zoo.cfg", self.directory / "usual")[1])
        write(server.start(), "/large", value)
        server.terminate()
        self.assertIn("-Djute.maxbuffer=5000000 ", self.paddockd("--export", server.directory / "zoo.cfg", self.directory / "known")[1])
        code, said = self.paddockd("--export", server.settings["dataDir"], server.settings["dataDir"])
        self.assertEqual(code, 0, said)
        server.program = APACHE
        server.defines["jute.maxbuffer"] = re.search(r"-Djute\.maxbuffer=(\d+)", said)[1]
        self.assertEqual(Session(server.start().address).call("getData", path_body("/large"))[2].buffer(), value)

    def test_health_warns_of_a_limit_that_an_apache_member_lacks(self):
        ensemble = Ensemble(self.directory, [APACHE, cases.options.server, cases.options.server], {"jute.maxbuffer": 5_000_000})
        self.addCleanup(ensemble.kill)
        ensemble[3].defines["jute.maxbuffer"] = 5_000_000
        ensemble.initialize(2, 3).start(2, 3)
        self.assertNotIn("max_buffer_differs", self.health(*ensemble))
        report = self.health(*ensemble.start())
        self.assertRegex(report, r"Server 2 [^\"]* has jute.maxbuffer=5000000")
        self.assertNotRegex(report, r"Server 3 [^\"]* has jute.maxbuffer")


if __name__ == "__main__":
    cases.main()
