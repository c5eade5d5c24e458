#!/usr/bin/env python3
"""A reload changes another member's address, and names have both IPv4 and IPv6 addresses.

  member_addresses.py PADDOCKD --shell PADDOCK [--directory DIR] [test names]

It runs in its own namespaces, as stale_names.py does.
"""
import contextlib
import re
import signal
import socket
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble, write
from harness.keys import Keys
from harness.servers import free_port
from partition import enter_namespaces, sh
from stale_names import NUMBERS, REFUSING, SILENT, isolate_names, with_hosts

SILENT_IPV6 = "2001:db8:9::9"
WAIT_S = 60


def reload(member, settings):
    """Returns what the reload has logged."""
    before = member.log_path.read_text()
    member.settings |= settings
    member.write_config(member.directory / "zoo.cfg")
    member.process.send_signal(signal.SIGHUP)
    member.wait_logged(f"(?s)(event=reloaded.*){{{before.count('event=reloaded') + 1}}}", WAIT_S)
    return member.log_path.read_text()[len(before):]


def fail_over(ensemble):
    leader = ensemble.wait_leader()
    ensemble.kill(leader)
    others = [number for number in NUMBERS if number != leader]
    ensemble.wait_leader(others)
    ensemble.wait_serving(*others)
    write(ensemble[others[0]], "/after")


class Reload(cases.ServerCase):
    def make(self, settings=None):
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, settings)
        self.addCleanup(self.ensemble.kill)
        return self.ensemble

    def moved_line(self, number, address="127.0.2.1"):
        key = f"server.{number}"
        return {key: self.ensemble[number].settings[key].replace("127.0.0.1", address)}

    def replace_machine(self, number):
        ensemble = self.ensemble.start()
        write(ensemble[1], "/before")
        line = self.moved_line(number)
        ensemble.kill(number)
        for survivor in (member for member in ensemble if member.is_running):
            self.assertIn("changed=1 restart_needed=0", reload(survivor, line))
            survivor.wait_logged(f"event=setting_changed key=server.{number} .*to=.127.0.2.1", WAIT_S)
        ensemble.replace(number, cases.options.server)
        ensemble[number].settings |= line
        self.assertIn("/before", ensemble.start().wait_equal())
        for member in ensemble:
            self.assertIn(f"server.{number}=127.0.2.1:", member.words("conf"))
        fail_over(ensemble)

    def test_the_replacement_of_the_lowest_id_joins_and_completes_a_quorum(self):
        self.make()
        self.replace_machine(1)

    def test_so_does_that_of_the_highest_id_with_a_certificate_for_its_new_address(self):
        keys = Keys(self.directory / "keys")
        keys.issue("old", "/CN=old", "IP:127.0.0.1")
        keys.issue("new", "/CN=new", "IP:127.0.2.1,IP:127.0.0.1")
        self.make(keys.quorum_settings("old") | {"sslQuorum": "true"})[3].settings |= keys.quorum_settings("new")
        self.replace_machine(3)

    def health(self, member):
        done = subprocess.run([cases.options.shell, "-s", f"127.0.0.1:{member.port}", "health", "--verbose"],
                              capture_output=True, text=True, timeout=WAIT_S, check=False)
        return done.stdout + done.stderr

    def test_a_change_waits_until_the_member_has_moved_and_a_later_reload_replaces_it(self):
        ensemble = self.make().start()
        for address in ("127.0.2.8", "127.0.2.9"):
            line = self.moved_line(1, address)
            reload(ensemble[2], line)
            ensemble[2].wait_logged(f"event=setting_deferred key=server.1 to=.{address}.*still answers at 127.0.0.1", WAIT_S)
        self.assertRegex(self.health(ensemble[2]), r"new address 127.0.2.9:\d+ of server 1, because that server still answers at 127.0.0.1")
        ensemble.kill(1)
        self.wait_for("the other cause", lambda: "nothing accepts connections there yet" in self.health(ensemble[2]))
        reload(ensemble[2], line)
        self.assertIn("server.1=127.0.0.1:", ensemble[2].words("conf"))
        ensemble[1].settings |= line
        ensemble.start(1, wait=False)
        ensemble[2].wait_logged("event=setting_changed key=server.1 from=.127.0.0.1.*to=.127.0.2.9", WAIT_S)
        self.assertNotIn("new address", self.health(ensemble[2]))

    def test_a_deferred_change_does_not_apply_in_an_outage_and_the_old_line_cancels_it(self):
        ensemble = self.make({"cnxTimeout": 500}).start()
        originals = {member: dict(member.settings) for member in ensemble}
        for member in ensemble:
            others = [number for number in NUMBERS if number != member.number]
            reload(member, self.moved_line(others[0], SILENT) | self.moved_line(others[1], REFUSING))
            member.wait_logged("(?s)(event=setting_deferred.*){2}", WAIT_S)
        peer_ports = [port for n in NUMBERS for port in ensemble[n].settings[f"server.{n}"].split(":")[1:]]
        with contextlib.ExitStack() as outage:
            # The rule for local addresses would otherwise come first.
            sh("ip rule add pref 20 lookup local", "ip rule del pref 0")
            for port in peer_ports:
                sh(f"ip rule add pref 10 ipproto tcp dport {port} blackhole")
                outage.callback(sh, "ip rule del pref 10")
            self.wait_for("failed checks", lambda: all(len(re.findall(r"Pending address: .*failed", member.words("srvr more"))) == 2
                                                       for member in ensemble), WAIT_S)
        for member in ensemble:
            self.wait_for("answers", lambda member=member: len(re.findall(r"Pending address: .*open", member.words("srvr more"))) == 2, WAIT_S)
            reload(member, originals[member])
            self.assertNotIn("event=setting_changed", member.log_path.read_text())
        self.assertNotIn("new address", self.health(ensemble[1]))
        fail_over(ensemble)

    def test_a_line_that_had_the_address_of_another_member_is_corrected_although_that_one_answers(self):
        member = self.make()[3]
        correct, member.settings["server.1"] = member.settings["server.1"], member.settings["server.2"]
        self.ensemble.start(2, 3, wait=False)
        for number in (2, 3):
            self.ensemble[number].wait_logged("event=listening", WAIT_S)
        reload(member, {"server.1": correct})
        member.wait_logged("event=setting_changed key=server.1", WAIT_S)
        self.ensemble.start()

    def test_the_own_address_and_any_change_beside_a_new_role_or_member_need_a_restart(self):
        member = self.make().start()[2]
        original, moved = dict(member.settings), self.moved_line(1)
        self.assertIn("changed=0 restart_needed=1", reload(member, self.moved_line(2)))
        for other in ({"server.3": original["server.3"] + ":observer"}, {"server.4": "127.0.2.4:2888:3888"}):
            self.assertIn("changed=0 restart_needed=2", reload(member, original | moved | other))


class DualStack(cases.ServerCase):
    def wrapper(self, file, names):
        path = self.directory / file
        path.write_text("".join(f"{address} {name}\n" for name, addresses in names.items() for address in addresses))
        return [*with_hosts(path), "env", "RESOLV_MULTI=on"]

    def form_and_fail_over(self, own, others):
        """The arguments are what a server's name resolves to, on itself and on the others."""
        names = {m: {f"s{n}": [each.format(n) for each in (own if n == m else others)] for n in NUMBERS} for m in NUMBERS}
        ensemble = Ensemble(self.directory, [cases.options.server] * 3,
                            hosts=[("127.0.0.1", self.wrapper(f"hosts{m}", names[m])) for m in NUMBERS])
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            for n in NUMBERS:
                member.settings[f"server.{n}"] = member.settings[f"server.{n}"].replace("127.0.0.1", f"s{n}")
        fail_over(ensemble.start())

    def test_an_ensemble_works_while_ipv6_is_dropped(self):
        self.form_and_fail_over(("2001:db8::{}", "10.8.0.{}"), (SILENT_IPV6, "10.8.0.{}"))

    def test_an_ensemble_works_while_ipv4_is_dropped(self):
        self.form_and_fail_over(("2001:db8::{}", "10.8.0.{}"), ("2001:db8::{}", SILENT))

    def test_servers_that_listen_only_on_ipv6_are_reached(self):
        self.form_and_fail_over(("2001:db8::{}",), ("2001:db8::{}", REFUSING))

    def named_server(self, settings=None):
        return self.make_server({"clientPortAddress": "both"} | (settings or {}),
                                wrapper=self.wrapper("hosts", {"both": ("::1", "127.0.0.1")}))

    def test_every_port_listens_on_both_addresses_and_clients_pass_a_silent_one(self):
        ports = {key: free_port() for key in ("admin.serverPort", "metricsProvider.httpPort", "paddock.etcd.port",
                                              "paddock.discovery.httpPort", "paddock.discovery.dnsPort")}
        names = ("admin.serverAddress", "metricsProvider.httpHost", "paddock.etcd.address", "paddock.discovery.address")
        server = self.named_server(ports | dict.fromkeys(names, "both") | {
            "admin.enableServer": "true",
            "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"}).start()
        for family, address in ((socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1")):
            for port in (server.port, *ports.values()):
                server.wait_listening((address, port))
            dns_port = ports["paddock.discovery.dnsPort"]
            table = Path("/proc/net/udp" if family == socket.AF_INET else "/proc/net/udp6")
            self.wait_for("the UDP port", lambda table=table, port=dns_port: f":{port:04X} " in table.read_text())
            with socket.socket(family, socket.SOCK_DGRAM) as udp:
                udp.settimeout(WAIT_S)
                udp.sendto(b"id\0\0\0\1\0\0\0\0\0\0\6consul\0\0\6\0\1", (address, dns_port))
                self.assertEqual(udp.recv(512)[:2], b"id")
        for addresses in ((SILENT, "::1"), (SILENT_IPV6, "10.8.0.1", "127.0.0.1")):
            shell = [*self.wrapper("client", {"both": addresses}), cases.options.shell, "-s", f"both:{server.port}"]
            listed = subprocess.run([*shell, "ls", "/"], capture_output=True, text=True, timeout=WAIT_S, check=True)
            self.assertIn("zookeeper", listed.stdout)

    def test_a_further_address_in_use_is_a_warning_and_is_bound_when_it_is_free(self):
        server = self.named_server()
        with socket.create_server(("::1", server.port), family=socket.AF_INET6):
            server.start().wait_logged("event=own_address_unavailable host=both .*in use", WAIT_S)
            write(server, "/served")
        server.wait_logged("event=own_address_available host=both", WAIT_S)
        server.wait_listening(("::1", server.port))


if __name__ == "__main__":
    enter_namespaces()
    cases.parse(("--shell", {"type": lambda path: Path(path).resolve(), "required": True}))
    isolate_names()
    sh("ip address add 2001:db8:9::1/64 dev void nodad")
    for host in NUMBERS:
        sh(f"ip address add 2001:db8::{host}/128 dev lo nodad", f"ip address add 10.8.0.{host}/32 dev lo")
    cases.run()
