#!/usr/bin/env python3
"""The peer port of the etcd entry point: forwarded ports, upgrades, and the certificates that etcd accepts or generates.

  peer_port.py PADDOCKD [--commit PREVIOUS_RELEASE] [--directory DIR] [test names]
"""
import socket
import ssl
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import fetch
from harness.etcd_entry import ELECTION_PORT_OFFSET, EntryCluster
from harness.etcd_gateway import Gateway
from harness.keys import Keys
from harness.proxy import Proxy
from harness.servers import free_port


class PeerCase(cases.ServerCase):
    def cluster(self, names, scheme="http", extensions=""):
        cluster = EntryCluster(cases.options.server, self.directory / scheme, names, scheme)
        self.addCleanup(cluster.kill)
        if scheme == "https":
            self.keys = Keys(self.directory / "keys")
            self.keys.issue("member", "/CN=member", extensions=extensions)
            cluster.tls_context = self.keys.context("member")
            for member in cluster:
                for group in ("", "peer-"):
                    member.flags |= {f"{group}cert-file": self.keys.store("member", "signed"), f"{group}trusted-ca-file": self.keys.ca,
                                     f"{group}key-file": self.keys.store("member", "key")}
        return cluster

    def check_failover(self, cluster, value):
        leader = cluster.wait_leader()
        others = cluster.others(leader)
        cluster.kill(leader)
        cluster.wait_etcd(*others)
        cluster.gateway(others[0]).put("key", value)
        cluster.start()
        self.assertEqual(cluster.gateway(leader).get("key"), value)


class OnePort(PeerCase):
    def check_forwarded(self, scheme):
        cluster = self.cluster("abc", scheme)
        for member in cluster:
            inner = ("127.0.0.2", free_port())  # so the election port is not at the advertised host
            proxy = Proxy(inner)
            self.addCleanup(proxy.close)
            member.flags |= {"listen-peer-urls": f"{scheme}://{inner[0]}:{inner[1]}",
                             "initial-advertise-peer-urls": f"{scheme}://{proxy.address}"}
        for member in cluster:
            member.flags["initial-cluster"] = ",".join(f"{m.flags['name']}={m.flags['initial-advertise-peer-urls']}" for m in cluster)
        self.check_failover(cluster.start(), "value")

    def test_a_cluster_fails_over_with_only_its_peer_ports_forwarded(self):
        self.check_forwarded("http")

    def test_a_cluster_with_tls_fails_over_with_only_its_peer_ports_forwarded(self):
        self.check_forwarded("https")

    def test_a_cluster_forms_although_its_election_ports_are_taken(self):
        cluster = self.cluster("ab")
        for url in cluster.peer_urls.values():
            self.enterContext(socket.create_server(("127.0.0.1", int(url.rpartition(":")[2]) + ELECTION_PORT_OFFSET)))
        cluster.start().gateway().put("key", "value")
        self.assertEqual(cluster.gateway(2).get("key"), "value")

    def test_a_member_without_the_shared_port_stays_in_the_cluster(self):
        cluster = self.cluster("abc")
        cluster[2].variables["PADDOCK_SETTINGS"] = "paddock.sharedPeerPort=false"
        cluster.start()
        for value in ("first", "second"):
            self.check_failover(cluster, value)


class Certificates(PeerCase):
    def test_only_the_extended_key_usage_counts_but_not_on_zookeepers_port(self):
        cluster = self.cluster("ab", "https", "keyUsage=keyEncipherment\nextendedKeyUsage=serverAuth,clientAuth")
        self.keys.issue("usual", "/CN=usual")
        zookeeper = ("127.0.0.1", free_port())
        cluster[1].variables["PADDOCK_SETTINGS"] = (f"secureClientPort={zookeeper[1]} ssl.trustStore.location={self.keys.ca} "
                                                    f"ssl.keyStore.location={self.keys.store('usual')}")
        cluster.start()
        self.keys.issue("any", "/CN=any", extensions="extendedKeyUsage=anyExtendedKeyUsage\nnsCertType=server")
        self.assertIsNone(cluster.gateway(context=self.keys.context("any")).get("key"))
        self.keys.issue("web", "/CN=web", extensions="extendedKeyUsage=serverAuth")
        foreign = Keys(self.directory / "foreign")
        foreign.issue("member", "/CN=member", extensions="keyUsage=keyEncipherment")
        stranger = self.keys.context()
        stranger.load_cert_chain(foreign.store("member"))
        for context in (self.keys.context("web"), stranger):
            with self.assertRaises(OSError):
                cluster.gateway(context=context).get("key")

        def srvr(name):
            with self.keys.context(name).wrap_socket(socket.create_connection(zookeeper, 60)) as connection:
                connection.sendall(b"srvr")
                return connection.recv(100)
        self.assertIn(b"version", srvr("usual"))
        with self.assertRaises(OSError):
            srvr("member")

    def test_generated_certificates_are_kept_until_they_are_unusable(self):
        cluster = EntryCluster(cases.options.server, self.directory, "ab", "https")
        self.addCleanup(cluster.kill)
        cluster.tls_context = ssl.create_default_context()
        cluster.tls_context.check_hostname, cluster.tls_context.verify_mode = False, ssl.CERT_NONE
        for member in cluster:
            member.flags |= {"auto-tls": "true", "peer-auto-tls": "true"}
        cluster.start().gateway().put("key", "value")
        self.assertEqual(cluster[1].log().count("authenticates nobody"), 2)
        fixtures = cluster[1].flags["data-dir"] / "fixtures"
        self.assertEqual((fixtures / "client" / "key.pem").stat().st_mode & 0o777, 0o600)
        pinned = ssl.create_default_context(cafile=fixtures / "client" / "cert.pem")
        cluster.kill()
        (fixtures / "peer/key.pem").write_text("")
        cluster.start()
        self.assertEqual(Gateway(cluster.etcd_addresses[1], context=pinned).get("key"), "value")


class Upgrade(PeerCase):
    def check_upgrade(self, scheme, order):
        previous = next(fetch("paddock", cases.options.commit).rglob("paddockd"))
        cluster = self.cluster("abc", scheme)
        current = cluster[1].command
        for member in cluster:
            member.command = [previous, "--etcd"]
        cluster.start()
        for number in order:
            self.assertEqual(cluster[number].terminate(), 0)
            cluster[number].command = current
            cluster.start()
            for value in ("first", "second"):
                self.check_failover(cluster, value)

    def test_each_mix_with_the_previous_release_fails_over(self):
        self.check_upgrade("http", (1, 2, 3))

    def test_each_mix_with_the_previous_release_fails_over_with_tls(self):
        self.check_upgrade("https", (3, 2, 1))


if __name__ == "__main__":
    cases.parse(("--commit", {}))
    cases.run()
