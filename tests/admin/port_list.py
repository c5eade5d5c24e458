#!/usr/bin/env python3
"""The list of ports describes every port, and each port does what the list promises.

  port_list.py SERVER [--directory DIR] [test names]
"""
import contextlib
import os
import re
import signal
import socket
import struct
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, missing
from harness.admin import AdminCase
from harness.aged_keys import CA, AgedKeys
from harness.ensemble import Ensemble
from harness.etcd_gateway import Gateway
from harness.http import ask
from harness.keys import Keys
from harness.known_keys import known_keys
from harness.servers import free_port

TOP = Path(__file__).resolve().parents[2]
PROMETHEUS = {"metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"}
PORT_KEYS = ("secureClientPort", "observerMasterPort", "admin.serverPort", "metricsProvider.httpPort", "metricsProvider.httpsPort",
             "paddock.etcd.port", "paddock.discovery.httpPort", "paddock.discovery.dnsPort")
GROUPS = ("ssl.", "ssl.quorum.", "metricsProvider.ssl.", "paddock.etcd.ssl.")
FOREIGN = "192.0.2.13"  # reserved for documentation; the servers only try to bind it


def check(directory, settings, *flags):
    """Returns the exit code and the output of --check."""
    config = directory / "checked.cfg"
    config.write_text("".join(f"{key}={value}\n" for key, value in settings.items() if value is not None))
    done = subprocess.run([Path(cases.options.server).resolve(), "--check", *flags, config], capture_output=True, text=True,
                          timeout=120, check=False)
    return done.returncode, done.stdout


def checked_ports(output):
    """Returns (name, key, number) of each port that --check prints."""
    return {(name, key, int(number)) for name, key, number in re.findall(r"(?m)^port (\w+) \((\S+)\): \S+:(\d+);", output)}


def listening(pid):
    own = set()
    for descriptor in Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            own.add(os.readlink(descriptor))
    numbers = set()
    for table, state in ("tcp", "0A"), ("tcp6", "0A"), ("udp", "07"), ("udp6", "07"):
        path = Path(f"/proc/{pid}/net/{table}")
        rows = [line.split() for line in path.read_text().splitlines()[1:]] if path.exists() else []
        numbers |= {int(row[1].split(":")[1], 16) for row in rows if row[3] == state and f"socket:[{row[9]}]" in own}
    return numbers


def series(text, name):
    """Returns the labels and the value of each series of a metric."""
    return [(dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value))
            for labels, value in re.findall(rf"(?m)^{name}\{{(.*)\}} (\S+)$", text)]


def findings(server):
    return ask(server.settings["admin.serverPort"], "/console/picture").json()["reasons"]


class EveryPort(AdminCase):
    def issue(self, group, name):
        """The key and the certificate are two files, and the key's name cannot be guessed from the certificate's."""
        self.keys.issue("next", f"/CN={name}")
        os.replace(self.keys.store("next", "key"), self.keys.store(group + "private", "pem"))
        os.replace(self.keys.store("next", "signed"), self.keys.store(group + "public", "crt"))

    def start_everything(self, tls=True, settings=None):
        """Returns a leader and a follower on which every port is enabled."""
        self.keys = Keys(self.directory / "keys")
        self.keys.issue("client", "/CN=client")
        other = Keys(self.directory / "other", "Other CA")
        trusted = self.directory / "joined.pem"
        trusted.write_text(other.ca.read_text().strip() + self.keys.ca.read_text())  # no newline between them
        common = PROMETHEUS | {"admin.enableServer": "true", "metricsProvider.httpHost": "127.0.0.1", "syncLimit": 100}
        for group in GROUPS if tls else ("ssl.", "metricsProvider.ssl."):
            self.issue(group, group + "first")
            common |= {group + "keyStore.location": self.keys.store(group + "public", "crt"),
                       group + "keyStore.keyLocation": self.keys.store(group + "private", "pem"),
                       group + "trustStore.location": trusted}
        if tls:
            common |= {"sslQuorum": "true", "admin.portUnification": "true"}
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 2, common | (settings or {}))
        self.addCleanup(self.ensemble.kill)
        for member in self.ensemble:
            member.settings |= {key: free_port() for key in PORT_KEYS}
            member.settings["paddock.etcd.metricsUrls"] = f"http{'s' if tls else ''}://127.0.0.1:{free_port()}"
        leader = self.ensemble.start().wait_leader()
        return self.ensemble[leader], self.ensemble[3 - leader]

    @staticmethod
    def metrics(member):
        return ask(member.settings["admin.serverPort"], "/metrics").text

    def open_ports(self, member):
        """Returns the labels of the ports that listen now, by their number."""
        ports = {int(labels["address"].rsplit(":", 1)[1]): labels for labels, _ in series(self.metrics(member), "paddock_port_up")}
        return {number: ports[number] for number in listening(member.pid)}

    def test_the_sockets_the_keys_and_the_manual_agree_with_the_list(self):
        members = self.start_everything()
        opened = set()
        for member in members:
            code, output = check(self.directory, member.settings)
            self.assertEqual(code, 0, output)
            self.assertNotIn("without effect", output)
            listed = checked_ports(output)
            self.assertLessEqual(listening(member.pid), {number for _, _, number in listed})
            opened |= {labels["port"] for labels in self.open_ports(member).values()}
            picture = ask(member.settings["admin.serverPort"], "/console/picture").json()
            shown, = (server["ports"] for server in picture["servers"] if server["self"])
            self.assertEqual({(port["name"], port["setting"], int(port["address"].rsplit(":", 1)[1])) for port in shown}, listed)
            self.assertTrue(all(port["up"] and bool(port["certificates"]) == (port["tls"] != "off") for port in shown), shown)
        self.assertEqual(opened, {name for name, _, _ in listed})

        urls = {"paddock.etcd.port": None, "paddock.etcd.listenUrls": f"https://127.0.0.1:{free_port()}"}
        listed |= checked_ports(check(self.directory, members[0].settings | urls)[1])
        forwarded = {"paddock.sharedPeerPort": "true", "paddock.peerListenPort": free_port()}
        listed |= checked_ports(check(self.directory, members[0].settings | forwarded)[1])
        declared = {(name, key) for name, key, _ in listed}
        known = [name for name, key in known_keys(cases.options.server).items()
                 if name.endswith(("Port", ".port", "Urls")) and key.kind != "flag" and key.has_effect]
        self.assertEqual(set(known), {key for _, key in declared} - {"server.N"},
                         "declare each port in server/config/settings/port_list.cpp, and enable it in this test")
        table = (TOP / "docs/security.md").read_text().split("## Ports")[1].split("\n#")[0]
        documented = {(name, key) for name, keys in re.findall(r"(?m)^\| `(\w+)` \|([^|]*)\|", table)
                      for key in re.findall(r"`([^`]+)`", keys)}
        self.assertEqual(documented, declared)

    def test_requests_are_counted_for_their_port(self):
        leader, _ = self.start_everything(tls=False)
        def counts():
            return {labels["port"]: value for labels, value in series(self.metrics(leader), "paddock_port_requests_total")}
        before = counts()
        self.assertGreater(min(before["quorum"], before["election"]), 0)
        Gateway(("127.0.0.1", leader.settings["paddock.etcd.port"])).range("key")
        ask(leader.settings["paddock.discovery.httpPort"], "/v1/catalog/services")
        ask(leader.settings["metricsProvider.httpPort"], "/livez")
        after = counts()
        self.assertEqual({name for name in after if after[name] > before[name]} - {"quorum", "election"},
                         {"etcd", "discovery_http", "metrics", "admin"})
        self.client(leader).get("/")
        self.assertGreater(counts()["client"], after["client"])

    def served_names(self, members):
        names = {}
        for member in members:
            for number, labels in self.open_ports(member).items():
                if labels["tls"] == "off":
                    continue
                with socket.create_connection(("127.0.0.1", number), timeout=60) as plain, \
                        self.keys.context("client").wrap_socket(plain) as secured:
                    names[member.number, labels["port"]] = secured.getpeercert()["subject"][0][0][1]
        return names

    def assert_renewed(self, members, renew):
        first = self.served_names(members)
        self.assertEqual({port for _, port in first}, {"secure_client", "quorum", "election", "observer_master", "admin",
                                                       "secure_metrics", "etcd", "etcd_metrics"})
        for group in GROUPS:
            self.issue(group, group + "second")
        renew()
        expected = {(group + "keyStore", f"CN={group}second") for group in GROUPS}
        expected |= {(group + "trustStore", f"CN={name} CA") for group in GROUPS for name in ("Test", "Other")}
        def are_reported(member):
            return {(labels["store"], labels["subject"]) for labels, _ in series(self.metrics(member), "paddock_certificate_days")} == expected
        self.wait_for("the new certificates", lambda: all(map(are_reported, members)), 120)
        self.assertEqual(self.served_names(members), {port: name.replace("first", "second") for port, name in first.items()})
        return expected

    def test_every_certificate_is_reloaded_and_has_a_metric_and_a_finding(self):
        members = self.start_everything()
        expected = self.assert_renewed(members, lambda: None)
        # The test's certificates last for 30 days.
        def found():
            texts = "\n".join(finding["text"] for finding in findings(members[0]) if finding["what"] == "certificate_expiry")
            return set(re.findall(r"certificate in (\S+) that expires in .*: (.*)\.", texts))
        self.wait_for("a finding for each certificate", lambda: found() == expected, 60)

    def test_sighup_reloads_the_certificates_that_are_not_reloaded_automatically(self):
        members = self.start_everything(settings={"client.certReload": "false", "sslQuorumReloadCertFiles": "false"})
        self.assert_renewed(members, lambda: [member.process.send_signal(signal.SIGHUP) for member in members])

    def test_a_tcp_probe_is_neither_a_refused_client_nor_a_warning(self):
        jaas = self.directory / "jaas.conf"
        module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
        jaas.write_text(f'QuorumServer {{ {module} user_zk="pw"; }};\nQuorumLearner {{ {module} username="zk" password="pw"; }};\n')
        sasl = {f"quorum.auth.{key}": "true" for key in ("enableSasl", "learnerRequireSasl", "serverRequireSasl")}
        base = self.directory
        for name, tls, settings in ("tls", True, {}), ("plain", False, {}), ("sasl", False, sasl | {"java.security.auth.login.config": jaas}):
            with self.subTest(name):
                self.directory = base / name
                for member in self.start_everything(tls, settings):
                    self.assert_probes_are_ignored(member)
                self.ensemble.kill()

    def assert_probes_are_ignored(self, member):
        def reloads():
            """The log is in order, so its record of a reload marks a point in time."""
            count = member.log_path.read_text().count("event=reloaded")
            member.process.send_signal(signal.SIGHUP)
            self.wait_for("the reload", lambda: member.log_path.read_text().count("event=reloaded") > count, 60)
        reloads()
        for number in self.open_ports(member):
            with socket.create_connection(("127.0.0.1", number), timeout=60) as reset, \
                    socket.create_connection(("127.0.0.1", number), timeout=60) as closed:
                reset.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                # The server has accepted both connections when it answers the end of the second.
                closed.shutdown(socket.SHUT_WR)
                with contextlib.suppress(ConnectionResetError):
                    while closed.recv(4096):
                        pass
        self.assertEqual([labels for labels, value in series(self.metrics(member), "paddock_refused_total") if value], [])
        reloads()
        since = member.log_path.read_text().split("event=reloaded")[-2]
        self.assertNotRegex(since, r"warning event=(link_lost|election_port|client|etcd_client|admin|peer_tls|discovery\w*) ")


class Findings(AdminCase):
    def test_an_expired_authority_does_not_hide_an_expired_key(self):
        keys = AgedKeys(self.directory / "keys")
        keys.issue("expired", "/CN=expired", days=(-20, -1), extensions=CA)
        settings = {"secureClientPort": free_port(), "ssl.keyStore.location": keys.path("expired"),
                    "ssl.trustStore.location": keys.issue("old-ca", "/CN=old-ca", days=(-20, -9), extensions=CA)}
        server = self.start(settings)
        self.assertEqual({(finding["level"], finding["text"].split()[-1]) for finding in findings(server)
                          if finding["what"] == "certificate_expiry"}, {("trouble", "CN=expired."), ("warning", "CN=old-ca.")})
        self.assertIn("advice: renew the certificate in ssl.keyStore: CN=expired has expired", check(self.directory, server.settings)[1])

    def test_a_port_that_cannot_be_opened_is_a_finding_until_it_opens(self):
        def down():
            return [finding["level"] for finding in findings(server) if finding["what"] == "port_down"]
        with socket.create_server(("127.0.0.1", free_port())) as taken:
            server = self.start(PROMETHEUS | {"metricsProvider.httpHost": "127.0.0.1", "metricsProvider.httpPort": taken.getsockname()[1]})
            self.assertEqual(down(), ["warning"])
            up = {labels["port"]: value for labels, value in series(ask(self.port, "/metrics").text, "paddock_port_up")}
            self.assertEqual(up, {"client": 1, "admin": 1, "metrics": 0})
        self.wait_for("the port", lambda: not down(), 60)

    def test_a_server_whose_address_is_not_there_yet_waits_if_the_retries_are_unlimited(self):
        if Path("/proc/sys/net/ipv4/ip_nonlocal_bind").read_text().strip() == "1":
            self.skipTest("this machine lets a process bind any address")
        ensemble = Ensemble(self.directory, [cases.options.server] * 2, {"paddock.peerListenAddress": FOREIGN, "electionPortBindRetry": 1})
        self.addCleanup(ensemble.kill)
        member = ensemble[1]
        self.assertEqual(member.start().wait(60), 1)
        self.assertIn("electionPortBindRetry=0", member.log_tail())
        self.assertEqual(check(self.directory, member.settings)[0], 2)
        member.settings["electionPortBindRetry"] = 0
        self.assertEqual(check(self.directory, member.settings)[0], 0)
        member.start()
        self.wait_for("the finding", lambda: "Port: election" in member.words("srvr more"), 60)
        self.assertRegex(member.words("srvr more"), "Port: election.*down")
        self.assertEqual(member.words("ruok"), "imok")


class SecuritySettings(AdminCase):
    def setUp(self):
        super().setUp()
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server")
        self.stores = lambda group: {group + "keyStore.location": keys.store("server"), group + "trustStore.location": keys.ca}
        self.base = {"dataDir": self.directory, "clientPort": 2181}
        (self.directory / "myid").write_text("1\n")
        self.jaas = self.directory / "jaas.conf"
        self.jaas.write_text('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="pw"; };\n')

    def ignored(self, settings, *flags):
        code, output = check(self.directory, self.base | settings, *flags)
        self.assertEqual(code, 0, output)
        return "\n".join(line for line in output.splitlines() if line.endswith("without effect"))

    def test_every_tls_key_is_reported_on_a_server_without_tls(self):
        settings = {name: {"text": "x", "flag": "true"}.get(key.kind, 1) for name, key in known_keys(cases.options.server).items()
                    if ".ssl." in "." + name and key.has_effect}
        self.assertGreater(len(settings), 50)
        self.assertEqual(set(settings) - set(re.split(r"[,\s]+", self.ignored(settings))), set())

    def test_a_setting_without_effect_is_reported_with_the_reason(self):
        secure = {"secureClientPort": 2281} | self.stores("ssl.")
        peers = {"initLimit": 5, "syncLimit": 5, "server.1": "127.0.0.1:2888:3888", "server.2": "127.0.0.1:2889:3889"}
        https = PROMETHEUS | {"metricsProvider.httpsPort": 7001} | self.stores("metricsProvider.ssl.")
        etcd = {"paddock.etcd.port": 2379}
        sasl = {"java.security.auth.login.config": self.jaas}
        provider = "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider"
        for context, key, value, reason in (
            (secure | {"ssl.clientAuth": "none"}, "ssl.crl", "true", "no client is asked"),
            (secure | {"ssl.clientAuth": "none"}, "X509AuthenticationProvider.superUser", "CN=a", "asked for a certificate"),
            (secure | {"ssl.hostnameVerification": "false"}, "ssl.clientHostnameVerification", "true", "is false"),
            (secure | {"client.portUnification": "true"}, "ssl.clientAuth", "need", "plaintext connections to 0.0.0.0:2181"),
            (secure | {"ssl.enabledProtocols": "TLSv1.3"}, "ssl.protocol", "TLSv1.2", "takes precedence"),
            (secure | {"clientPort": None}, "client.portUnification", "true", "clientPort is not set"),
            (secure | {"ssl.clientAuth": "none"}, "ssl.server.trustStore.location", secure["ssl.trustStore.location"], "no client is asked"),
            (secure, "ssl.server.trustStore.password", "hidden", "location is not set"),
            (self.stores("ssl.quorum.") | {"admin.forceHttps": "true"}, "ssl.quorum.client.keyStore.location", "other.pem", "between servers"),
            ({}, "sslQuorum", "true", "standalone"),
            ({}, "quorum.auth.enableSasl", "true", "standalone"),
            (peers, "ssl.quorum.clientAuth", "need", "neither sslQuorum"),
            (peers, "quorum.auth.server.saslLoginContext", "Ours", "enableSasl"),
            (peers | self.stores("ssl.quorum.") | {"portUnification": "true"}, "ssl.quorum.clientAuth", "need", "plaintext"),
            ({}, "admin.needClientAuth", "true", "admin.forceHttps"),
            ({"admin.serverAddress": "0.0.0.0"}, "admin.needClientAuth", "true", "admin.forceHttps"),
            ({}, "admin.forceHTTPS", "true", "did you mean admin.forceHttps"),
            (self.stores("ssl.quorum.") | {"admin.portUnification": "true"}, "admin.needClientAuth", "true", "plaintext"),
            (self.stores("ssl.quorum.") | {"admin.forceHttps": "true"}, "ssl.quorum.clientAuth", "need", "admin.needClientAuth"),
            ({}, "metricsProvider.httpsPort", 7001, "className"),
            (PROMETHEUS, "metricsProvider.ssl.need.client.auth", "true", "httpsPort"),
            (https | {"metricsProvider.httpPort": 7000}, "metricsProvider.ssl.need.client.auth", "true", "plaintext"),
            (etcd, "paddock.etcd.certificateUsers", "true", "asked for a certificate"),
            (etcd | secure | {"paddock.etcd.tls": "true"}, "paddock.etcd.ssl.keyStore.password", "hidden", "location is not set"),
            (etcd | sasl | self.stores("paddock.etcd.ssl.") | {"paddock.etcd.tls": "optional"}, "paddock.etcd.ssl.clientAuth", "need", "plaintext"),
            (etcd | self.stores("paddock.etcd.ssl."), "ssl.trustStore.location", "other.pem", "a store of its own"),
            ({}, "enforce.auth.schemes", "digest", "enforce.auth.enabled"),
            ({"enforce.auth.schemes": "digest,ip"}, "enforce.auth.enabled", "true", "scheme ip"),
            (sasl | {"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"}, "sessionRequireClientSASLAuth", "true", "another"),
            ({}, "superUser.1", "bob", "SASL"),
            (sasl, "SASLAuthenticationProvider.superPassword", "hidden", "user_super"),
            ({}, "DigestAuthenticationProvider.superDigest", "super:hidden", "USER:HASH"),
            ({}, "authProvider.1", "com.example.LdapAuthenticationProvider", "Java class"),
            ({}, "authProvider.1", provider, "ensembleAuthName"),
            ({}, "ensembleAuthName", "north", "authProvider.N"),
            ({}, "paddock.audit.file", "audit.log", "audit.enable"),
            ({}, "fips-mode", "true", "OpenSSL"),
        ):
            with self.subTest(key=key, reason=reason):
                said = self.ignored(context | {key: value})
                self.assertRegex(said, f"{re.escape(key)}.*{re.escape(reason)}")
                self.assertNotIn("hidden", said)
        self.assertIn("jdk.tls.server.protocols", self.ignored(secure, "-Djdk.tls.server.protocols=TLSv1.3"))
        for settings in {}, secure, https, peers | self.stores("ssl.quorum.") | {"sslQuorum": "true"}, etcd | self.stores("paddock.etcd.ssl."):
            self.assertEqual(self.ignored(settings), "")

    def test_check_prints_the_settings_of_the_etcd_and_discovery_ports(self):
        if not missing.has_dns(cases.options.server):
            missing.skip_for_dns()
        settings = {"paddock.etcd.port": 2379, "paddock.etcd.localBackups": "false", "paddock.etcd.maxStreams": 50,
                    "paddock.etcd.requestTimeoutMs": 3000, "paddock.etcd.progressIntervalMs": 5000, "paddock.etcd.tokenTtlSeconds": 60,
                    "paddock.etcd.bcryptCost": 5, "paddock.discovery.httpPort": 8500, "paddock.discovery.dnsPort": 8600,
                    "paddock.discovery.maxStaleMs": 10000, "paddock.discovery.maxWaitingQueries": 70}
        code, output = check(self.directory, self.base | settings)
        self.assertEqual(code, 0, output)
        self.assertEqual({f"{key}={value}" for key, value in settings.items()} - set(output.splitlines()), set())

    def test_the_admin_port_limits_guesses_of_the_super_password(self):
        self.start({"paddock.maxAuthFailuresPerMinute": 3})
        def status(password):
            return ask(self.port, "/commands/shed", "POST", '{"percentage": 0}', {"Authorization": f"digest super:{password}"}).status
        for password in "one", "two", "test":
            self.assertEqual(status(password), 200)
        status("three")
        self.assertEqual(status("test"), 401)


if __name__ == "__main__":
    cases.main()
