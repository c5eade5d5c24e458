#!/usr/bin/env python3
"""Certificates that work with Apache ZooKeeper only because Java looks at them in its own way, and those that do not work there
either. Passes against Apache ZooKeeper too, but for what is Paddock's own.

  aged_certificates.py SERVER [--directory DIR] [test names]         SERVER: a paddockd, 'apache' or 'apache-3.9.5'
"""
import ssl
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import security
from harness import cases
from harness.aged_keys import CA, AgedKeys
from harness.cases import ServerCase
from harness.servers import free_port
from harness.wire import Closed, create_body

PAST, FUTURE = (-60, -5), (5, 60)


class Aged(ServerCase):
    """One server that trusts all authorities of a test."""

    def setUp(self):
        super().setUp()
        self.keys = AgedKeys(self.directory / "keys")
        self.keys.issue("server", "/CN=server", days=(-1, 20), extensions="subjectAltName=IP:127.0.0.1\n")
        self.secure = ("127.0.0.1", free_port())

    def start(self, *trusted, **defines):
        settings = dict(security.NETTY, secureClientPort=self.secure[1], secureClientPortAddress="127.0.0.1")
        settings.update({"ssl.keyStore.location": self.keys.path("server"), "ssl.clientHostnameVerification": "false",
                         "ssl.trustStore.location": self.keys.bundle("trusted", *trusted)})
        if self.is_apache:
            settings["ssl.hostnameVerification"] = "false"
        return self.make_server(settings, defines).start().wait_listening(self.secure)

    def is_served(self, name, *chain):
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_ciphers("DEFAULT@SECLEVEL=0")  # whatever it is, it is shown
        shown = self.keys.path(f"{name}-shown")
        shown.write_text(self.keys.path(name).read_text() + "".join(self.keys.path(each, "crt").read_text() for each in chain))
        context.load_cert_chain(shown)
        try:
            session = security.TlsSession(self.secure, context)
            return session.call("create", create_body(f"/by-{name}-{time.time_ns()}"))[1] == 0
        except (Closed, OSError, ssl.SSLError):
            return False

    def issue_all(self):
        issue = self.keys.issue
        issue("good", "/CN=good", extensions=CA)
        issue("old", "/CN=old", days=PAST, extensions=CA)
        issue("young", "/CN=young", days=FUTURE, extensions=CA)
        issue("zk", "/CN=zk", extensions=CA)
        issue("sha1", "/CN=sha1", "good", extensions=CA, digest="sha1")
        issue("no-ca", "/CN=no-ca", days=PAST, extensions="basicConstraints=critical,CA:false\n")

    def test_who_java_believes_is_served_and_nobody_else(self):
        self.issue_all()
        issue = self.keys.issue
        issue("of-old", "/CN=bob", "old")
        issue("of-young", "/CN=bob", "young")
        issue("like-issuer", "/CN=zk", "zk")
        issue("of-sha1", "/CN=bob", "sha1")
        issue("by-sha1", "/CN=bob", "good", digest="sha1")
        issue("expired-and-trusted", "/CN=bob", "good", days=PAST)
        issue("expired", "/CN=bob", "good", days=PAST)
        issue("expired-of-old", "/CN=bob", "old", days=PAST)
        issue("expired-like-issuer", "/CN=zk", "zk", days=PAST)
        issue("of-no-ca", "/CN=bob", "no-ca")
        issue("for-servers", "/CN=bob", "old", extensions="extendedKeyUsage=serverAuth\n")
        issue("for-secrets", "/CN=bob", "old", extensions="keyUsage=critical,keyEncipherment\n")
        issue("self-signed", "/CN=zk")
        issue("other-old", "/CN=old", days=PAST, extensions=CA)
        issue("of-other-old", "/CN=bob", "other-old")
        issue("old-middle", "/CN=middle", "good", days=PAST, extensions=CA)
        issue("of-old-middle", "/CN=bob", "old-middle")
        no_bob = "nameConstraints=critical,permitted;dirName:others\n[others]\nCN=alice\n"
        issue("limited", "/CN=limited", days=PAST, extensions=CA + no_bob)
        issue("of-limited", "/CN=bob", "limited")
        issue("limited-middle", "/CN=limited middle", "old", extensions=CA + no_bob)
        issue("of-limited-middle", "/CN=bob", "limited-middle")
        issue("alice-of-limited-middle", "/CN=alice", "limited-middle")
        self.start("good", "old", "young", "zk", "no-ca", "expired-and-trusted", "limited")
        for name, *chain in (["of-old"], ["of-old", "old"], ["of-old", "good"], ["of-young"], ["like-issuer"], ["like-issuer", "zk"],
                             ["of-sha1", "sha1"], ["by-sha1"], ["expired-and-trusted"], ["of-limited"],
                             ["alice-of-limited-middle", "limited-middle"]):
            with self.subTest(served=name, chain=chain):
                self.assertTrue(self.is_served(name, *chain))
        for name, *chain in (["expired"], ["expired-of-old"], ["expired-like-issuer"], ["of-no-ca"], ["for-servers"],
                             ["for-secrets"], ["self-signed"], ["of-other-old"], ["of-other-old", "other-old"],
                             ["of-old-middle", "old-middle"], ["of-limited-middle", "limited-middle"]):
            with self.subTest(refused=name, chain=chain):
                self.assertFalse(self.is_served(name, *chain))

    def test_the_log_says_what_to_renew(self):
        if self.is_apache:
            self.skipTest("Paddock's own")
        self.issue_all()
        self.keys.issue("of-old", "/CN=bob", "old")
        server = self.start("good", "old")
        self.assertTrue(self.is_served("of-old"))
        server.wait_logged(r"trustStore.location: .*: the certificate of CN=old expired on \d{4}-\d\d-\d\d")
        server.wait_logged(r"keyStore.location: .*: the certificate of CN=server expires on .*, in 19 days")
        server.wait_logged(r"CN=bob \(127.0.0.1\) is trusted, as in ZooKeeper, despite this defect: certificate has expired")

    def test_a_strict_server_makes_no_exception(self):
        if self.is_apache:
            self.skipTest("Paddock's own")
        self.issue_all()
        for name, subject, issuer in (("of-good", "/CN=bob", "good"), ("of-old", "/CN=bob", "old"), ("like-issuer", "/CN=zk", "zk")):
            self.keys.issue(name, subject, issuer)
        self.start("good", "old", "zk", **{"paddock.hardening": "strict"})
        self.assertEqual([self.is_served(name) for name in ("of-good", "of-old", "like-issuer")], [True, False, False])


if __name__ == "__main__":
    cases.main()
