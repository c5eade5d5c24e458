#!/usr/bin/env python3
"""A running server gets another address, and its name follows, as after a new DHCP lease or `docker network connect`.

  address_change.py SERVER [--directory DIR] [test names]

Runs itself in namespaces, as partition.py does. Names come from /etc/hosts only.
"""
import socket
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from elections import reconfig_body
from harness import cases
from harness.cases import ServerCase
from harness.discovery import A, dns_query, exchange_udp
from harness.ensemble import Ensemble, write
from harness.keys import Keys
from harness.servers import Server
from harness.wire import Closed, Session, create_body, path_body
from names import replace
from partition import Network, enter_namespaces, host, sh

PATIENCE_S = 60


def accepts(address, port):
    try:
        socket.create_connection((address, port), 5).close()
    except OSError:
        return False
    return True


def answers_dns(address):
    try:
        return exchange_udp((address, 8600), dns_query("web.service.consul", A))
    except OSError:
        return None


def epoch_of(member):
    """0 while it does not serve."""
    return int(member.srvr("Zxid") or "0", 16) >> 32


class AddressChange(ServerCase):
    @classmethod
    def setUpClass(cls):
        directory = cases.options.directory.resolve()
        directory.mkdir(parents=True, exist_ok=True)
        replace("/etc/hosts", "", directory)
        replace("/etc/nsswitch.conf", "hosts: files\n", directory)
        replace("/etc/host.conf", "multi on\n", directory)
        cls.network = Network(3)

    def setUp(self):
        super().setUp()
        for number in (1, 2, 3):
            sh(f"ip -n s{number} address flush dev eth{number}")
            self.add_address(number, host(number))
        self.names = {}
        self.publish(zk1=[host(1)], zk2=[host(2)], zk3=[host(3)])

    def add_address(self, number, address):
        if ":" in address:
            return sh(f"ip -n s{number} address add {address}/64 dev eth{number} nodad")
        # Without a prefix, so that the removal of one address leaves the others.
        return sh(f"ip -n s{number} address add {address}/32 dev eth{number}",
                  f"ip -n s{number} route replace default via 10.0.{number}.1 dev eth{number} onlink")

    def remove_address(self, number, address):
        sh(f"ip -n s{number} address del {address}/{64 if ':' in address else 32} dev eth{number}")

    def publish(self, **names):
        """Overwrites the file in one write, so that no lookup finds it empty."""
        self.names |= names
        lines = "".join(f"{address} {name}\n" for name, addresses in self.names.items() for address in addresses)
        with open("/etc/hosts", "r+b", buffering=0) as hosts:
            hosts.write(f"127.0.0.1 localhost\n{lines}".ljust(1000, "\n").encode())

    def move(self, member, address):
        self.remove_address(member.number, member.address[0])
        self.add_address(member.number, address)
        self.publish(**{f"zk{member.number}": [address]})
        member.address = (address, member.port)

    def make_ensemble(self, settings=None, observers=()):
        places = [(f"zk{number}", wrapper) for number, (_, wrapper) in enumerate(self.network.places(3), 1)]
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, settings, observers=observers, hosts=places)
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            member.address = (host(member.number), member.port)
        return ensemble

    def start_standalone(self, settings=None):
        server = self.make_server({"clientPortAddress": "zk1", **(settings or {})}, wrapper=("ip", "netns", "exec", "s1"))
        server.address = (self.names["zk1"][0], server.port)
        return server.start()

    def wait_accepting(self, address, *ports):
        for port in ports:
            self.wait_for(f"port {port} on {address}", lambda port=port: accepts(address, port), PATIENCE_S)

    def test_a_server_logs_why_it_is_cut_off_and_rejoins_when_its_name_has_the_new_address(self):
        ensemble = self.make_ensemble()
        moved = ensemble[1]
        moved.settings["clientPortAddress"] = "0.0.0.0"
        ensemble.start()
        self.add_address(1, "10.0.1.3")
        moved.address = ("10.0.1.3", moved.port)
        self.remove_address(1, host(1))
        lost = f"this machine no longer has the address {host(1)}"
        moved.wait_logged(f'event=own_address_unavailable host=zk1 reason="{lost}"', PATIENCE_S)
        self.wait_for("the reason", lambda: f"Reason: {lost}" in moved.words("srvr"), PATIENCE_S)
        with self.assertRaises((OSError, Closed)):
            Session(moved.address)
        moved.wait_logged('event=client_refused .* advice="see event=own_address_unavailable', PATIENCE_S)
        self.publish(zk1=[])
        moved.wait_logged(f"{lost}; zk1 cannot be resolved", PATIENCE_S)
        self.publish(zk1=["10.0.1.3"])
        moved.wait_logged("event=own_address_available host=zk1 address=10.0.1.3", PATIENCE_S)
        ensemble.wait_serving(1)
        write(moved, "/after")

    def test_a_leader_with_peer_tls_moves_and_the_voters_form_a_quorum_again(self):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server", hosts="DNS:zk1,DNS:zk2,DNS:zk3")
        settings = {"sslQuorum": "true", "paddock.verifyPeerAddresses": "true", **keys.quorum_settings("server")}
        # The observer cannot lead, and the voters need each other.
        ensemble = self.make_ensemble(settings, observers=[1]).start()
        leader = ensemble[ensemble.wait_leader()]
        before = epoch_of(leader)
        self.move(leader, f"10.0.{leader.number}.3")
        ensemble.wait_for("a new epoch", lambda: all(epoch_of(member) > before for member in ensemble), PATIENCE_S)
        write(ensemble[1], "/after")
        ensemble.wait_equal()

    def test_an_observer_master_moves_while_its_old_address_remains(self):
        ensemble = self.make_ensemble({"observerMasterPort": 2191}, observers=[1]).start()
        [number] = ensemble.followers()
        session = Session(ensemble[number].address, 60000)
        self.add_address(number, f"10.0.{number}.3")
        self.publish(**{f"zk{number}": [f"10.0.{number}.3"]})
        self.wait_accepting(f"10.0.{number}.3", 2191, ensemble[number].port)
        ensemble.kill(1)
        ensemble.start(1)
        self.assertEqual(session.call("create", create_body("/undisturbed"))[1], 0)
        self.assertTrue(accepts(host(number), ensemble[number].port))

    def test_a_server_that_has_lost_one_of_two_addresses_leads_and_listens_there_again_later(self):
        ensemble = self.make_ensemble({"multiAddress.enabled": "true", "standaloneEnabled": "false"}, observers=[1, 2])
        _, quorum, election = ensemble[3].settings["server.3"].split(":")
        for member in ensemble:
            member.settings["server.3"] = f"spare:{quorum}:{election}|zk3:{quorum}:{election}"
        ensemble[3].settings["electionPortBindRetry"] = 0
        self.publish(spare=["10.0.3.3"])
        ensemble.start()
        self.add_address(3, "10.0.3.4")
        self.publish(spare=["10.0.3.4"])
        self.wait_accepting("10.0.3.4", int(quorum), int(election))

    def test_every_port_that_is_bound_to_the_name_follows_it(self):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server")
        server = self.start_standalone({
            "secureClientPort": 2281, "secureClientPortAddress": "zk1", "ssl.keyStore.location": keys.store("server"),
            "ssl.trustStore.location": keys.ca, "admin.enableServer": "true", "admin.serverAddress": "zk1", "admin.serverPort": 8080,
            "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
            "metricsProvider.httpHost": "zk1", "paddock.etcd.port": 2379, "paddock.etcd.address": "zk1",
            "paddock.discovery.httpPort": 8500, "paddock.discovery.dnsPort": 8600})
        before = host(1)
        for address in ("10.0.1.3", "10.0.1.4", "10.0.1.3"):
            self.add_address(1, address)
            self.remove_address(1, before)
            self.publish(zk1=[address])
            self.wait_accepting(address, server.port, 2281, 8080, 7000, 2379, 8500, 8600)
            self.wait_for("DNS over UDP", lambda address=address: answers_dns(address), PATIENCE_S)
            before = address

    def test_the_client_port_that_a_reconfiguration_has_named_follows_that_name(self):
        ensemble = self.make_ensemble({"reconfigEnabled": "true", "skipACL": "yes"}).start()
        [number, _] = ensemble.followers()
        member = ensemble[number]
        line = f"server.{number}={member.settings[f'server.{number}']};zk{number}:2182"
        self.assertEqual(Session(ensemble[ensemble.wait_leader()].address).call("reconfig", reconfig_body(line))[1], 0)
        self.wait_accepting(host(number), 2182)
        self.move(member, f"10.0.{number}.3")
        self.wait_accepting(f"10.0.{number}.3", 2182)

    def test_a_name_moves_from_ipv4_to_ipv6(self):
        if not Path("/proc/net/if_inet6").exists():
            self.skipTest("this kernel has no IPv6")
        server = self.start_standalone()
        sh("ip address replace fd00:1::1/64 dev router1 nodad")
        self.add_address(1, "fd00:1::2")
        self.remove_address(1, host(1))
        self.publish(zk1=["fd00:1::9", "fd00:1::2"])
        self.wait_accepting("fd00:1::2", server.port)

    def test_a_name_that_leads_elsewhere_or_to_a_taken_port_leaves_the_server_as_it_is(self):
        server = self.start_standalone()
        session = Session(server.address, 40000)
        self.add_address(1, "10.0.1.3")
        self.publish(zk1=["0.0.0.0"])
        server.wait_logged("zk1 resolves to 0.0.0.0, which is not an address of this machine", PATIENCE_S)
        self.assertFalse(accepts("10.0.1.3", server.port))
        self.assertEqual(session.call("exists", path_body("/"))[1], 0)

        other = Server(cases.options.server, self.directory / "other", server.port, {"clientPortAddress": "10.0.1.3"},
                       wrapper=server.wrapper)
        self.addCleanup(other.kill)
        other.address = ("10.0.1.3", server.port)
        other.start()
        self.publish(zk1=["10.0.1.3"])
        server.wait_logged(f"cannot listen on 10.0.1.3:{server.port}: Address already in use", PATIENCE_S)
        self.assertEqual(session.call("exists", path_body("/"))[1], 0)
        other.kill()
        server.wait_logged("event=own_address_available host=zk1 address=10.0.1.3", PATIENCE_S)
        self.assertTrue(accepts("10.0.1.3", server.port))


if __name__ == "__main__":
    enter_namespaces()
    cases.main()
