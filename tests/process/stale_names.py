#!/usr/bin/env python3
"""Servers return at new addresses, and their peers' DNS never learns those (rules "stale names", "one machine per vote").

  stale_names.py PADDOCKD [--directory DIR] [test names]

It runs in its own namespaces, where each server has its own /etc/hosts and there is no name server.
"""
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble, Member, write
from harness.etcd_entry import EntryCluster, EntryMember
from harness.keys import Keys
from harness.servers import free_port
from names import replace
from partition import enter_namespaces, sh

NUMBERS = (1, 2, 3)
# The addresses that a stale name can have.
SILENT, REFUSING, MISSING = "10.9.0.9", "127.0.9.9", None


def with_hosts(path):
    """The start of a command for which that file is /etc/hosts."""
    return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(path)]


class Hosts:
    """The /etc/hosts of one server."""

    def __init__(self, path):
        self.path, self.addresses = path, {}
        path.touch()
        for number in NUMBERS:
            self.set(number, f"127.0.1.{number}")
        self.wrapper = with_hosts(path)

    def set(self, number, address):
        self.addresses[number] = address
        lines = (f"{each} s{n}.pods" if each else "" for n, each in self.addresses.items())
        # The other lines keep their bytes, so a concurrent lookup finds them.
        with self.path.open("r+") as file:
            file.write("".join(f"{line:40}\n" for line in lines))


class NamedCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.hosts = {number: Hosts(self.directory / f"hosts{number}") for number in NUMBERS}

    def move(self, number, stale):
        """Only that server knows its new address, which is the result."""
        for each, hosts in self.hosts.items():
            hosts.set(number, f"127.0.2.{number}" if each == number else stale)
        return self.hosts[number].addresses[number]

    def issue_certificates(self):
        keys = Keys(self.directory / "keys")
        for number in NUMBERS:
            keys.issue(f"s{number}", f"/CN=s{number}", f"DNS:s{number}.pods")
        return keys


class ZooKeeperStart(NamedCase):
    def setUp(self):
        super().setUp()
        # An election empties the leader's table, so a stall of the machine must not cause one.
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"initLimit": 300, "syncLimit": 300},
                                 hosts=[("127.0.0.1", hosts.wrapper) for hosts in self.hosts.values()])
        self.addCleanup(self.ensemble.kill)
        for member in self.ensemble:
            member.environment["KUBERNETES_SERVICE_HOST"] = "127.0.0.1"  # turns paddock.followMovedPeers on
            for n in NUMBERS:
                member.settings[f"server.{n}"] = member.settings[f"server.{n}"].replace("127.0.0.1", f"s{n}.pods")

    def make_follow(self, number):
        """A transfer can end in an election, after which the old leader would wait for DNS."""
        if self.ensemble.wait_leader() == number:
            self.ensemble[number].terminate()
            self.ensemble.wait_leader()
            self.ensemble.start()

    def start_with_data(self):
        write(self.ensemble.start()[1], "/before")
        self.ensemble.wait_equal()
        return self.ensemble

    def run_and_stop_a_replacement(self, is_copy=False):
        """Another machine takes the name and the id of server 1."""
        old, hosts = self.ensemble[1], Hosts(self.directory / "hosts4")
        for each in (hosts, self.hosts[2], self.hosts[3]):
            each.set(1, "127.0.3.1")
        settings = old.settings | {"clientPort": free_port(), "dataDir": self.directory / "new" / "data"}
        if is_copy:
            shutil.copytree(old.settings["dataDir"], settings["dataDir"])
        self.ensemble.members[1] = Member(1, old.program, self.directory / "new", settings, wrapper=hosts.wrapper)
        self.addCleanup(old.kill)
        self.ensemble.start().kill(1)
        self.ensemble.members[1] = old

    def assert_waits_for_dns(self, reason):
        ensemble, address = self.ensemble, self.hosts[1].addresses[1]
        leader = ensemble[ensemble.wait_leader([2, 3])]
        leader.wait_logged(f"server 1 is not called at {address} until s1.pods resolves .*{reason}", 60)
        write(leader, "/meanwhile")
        self.assertFalse(ensemble[1].mode())
        for hosts in self.hosts.values():
            hosts.set(1, address)
        ensemble.wait_serving(1)

    def boot_the_replaced_machine(self, is_copy):
        self.start_with_data()[1].terminate()
        self.run_and_stop_a_replacement(is_copy)
        self.ensemble.start(1, wait=False)
        self.assert_waits_for_dns("another data directory")

    def test_outside_kubernetes_a_moved_server_waits_for_dns(self):
        for member in self.ensemble:
            del member.environment["KUBERNETES_SERVICE_HOST"]
        ensemble = self.start_with_data()
        self.make_follow(1)
        ensemble.kill(1)
        self.move(1, REFUSING)
        ensemble.start(1, wait=False)
        self.assert_waits_for_dns("paddock.followMovedPeers is off")

    def test_the_setting_overrides_the_environment_and_the_check_shows_the_result(self):
        member = self.ensemble.start()[1]
        for variable, setting, expected in (("", None, "false"), ("127.0.0.1", None, "true"), ("", "true", "true"),
                                            ("127.0.0.1", "false", "false")):
            defines = [f"-Dpaddock.followMovedPeers={setting}"] if setting else []
            checked = subprocess.run([*self.hosts[1].wrapper, member.program, "--check", *defines, member.directory / "zoo.cfg"], text=True,
                                     env=member.environment | {"KUBERNETES_SERVICE_HOST": variable}, capture_output=True, check=True)
            self.assertIn(f"(paddock.followMovedPeers={expected})", checked.stdout)

    def test_a_replaced_machine_that_boots_again_stays_out(self):
        self.boot_the_replaced_machine(is_copy=False)

    def test_so_does_one_whose_replacement_began_with_a_copy_of_its_files(self):
        self.boot_the_replaced_machine(is_copy=True)

    def test_a_process_loses_its_granted_address_when_it_is_replaced(self):
        ensemble = self.start_with_data()
        self.make_follow(1)
        ensemble.kill(1)
        self.move(1, REFUSING)
        ensemble.start()[1].pause()
        self.run_and_stop_a_replacement()
        ensemble[1].resume()
        self.assert_waits_for_dns("another data directory")

    def test_a_server_that_has_missed_an_election_waits_for_dns(self):
        ensemble = self.start_with_data()
        ensemble.kill(1)
        ensemble.kill(ensemble.wait_leader())
        ensemble.start(2, 3)
        self.move(1, REFUSING)
        ensemble.start(1, wait=False)
        self.assert_waits_for_dns("does not know its data directory")

    def test_a_rolling_restart_that_begins_with_a_planned_transfer_needs_no_dns(self):
        ensemble = self.start_with_data()

        def stop_leader():
            """Returns it if the successor that it named leads the next epoch, and is the one that has to call."""
            old = ensemble[ensemble.start().wait_leader()]
            epoch, logged = int(old.srvr("Zxid"), 16) >> 32, len(old.log_path.read_text())
            old.terminate()
            new = ensemble[ensemble.wait_leader()]
            is_named = f"server {new.number} takes over" in old.log_path.read_text()[logged:]
            return is_named and int(new.srvr("Zxid"), 16) >> 32 == epoch + 1 and new.number > old.number and old
        old = ensemble.wait_for("a transfer to a higher id", stop_leader, 120)
        self.move(old.number, SILENT)
        leader = ensemble.start().wait_leader()
        third = 6 - leader - old.number
        ensemble[third].terminate()
        address = self.move(third, SILENT)
        ensemble.start()
        old.wait_logged(f"found server {third} at {address}", 60)
        ensemble[leader].terminate()
        ensemble.wait_leader()
        ensemble.wait_serving(old.number, third)
        write(old, "/after")

    def test_a_follower_that_the_leader_does_not_list_yet_learns_new_addresses(self):
        ensemble = self.start_with_data()
        leader = ensemble.wait_leader()
        settings = ensemble[leader].settings | {"clientPort": free_port(), "dataDir": self.directory / "new" / "data",
                                                "server.4": f"127.0.1.4:{free_port()}:{free_port()}"}
        added = Member(4, cases.options.server, self.directory / "new", settings, wrapper=Hosts(self.directory / "hosts4").wrapper)
        added.settings["paddock.followMovedPeers"] = "true"
        ensemble.members[4] = added
        ensemble.start(4)
        moved = min(set(NUMBERS) - {leader})
        ensemble[moved].terminate()
        address = self.move(moved, SILENT)
        ensemble.start(moved)
        added.wait_logged(f"found server {moved} at {address}", 60)

    def replace_two_and_stop_the_third(self, order, stale, is_used=True):
        ensemble = self.ensemble.start()
        if is_used:
            write(ensemble[1], "/before")
            ensemble.wait_equal()
        first, second, third = order
        for number, finders in ((first, (second, third)), (second, (first, third))):
            self.make_follow(number)
            ensemble[number].terminate()
            address = self.move(number, stale)
            ensemble.start(number)
            for finder in finders:
                ensemble[finder].wait_logged(f"found server {number} at {address}", 60)
            write(ensemble[number], f"/{number}")
            ensemble.wait_equal()
        ensemble[third].terminate()
        ensemble.wait_leader([first, second])
        ensemble.wait_serving(first, second)
        write(ensemble[first], "/after")

    def test_replaced_servers_elect_a_leader_while_their_old_addresses_are_silent(self):
        self.replace_two_and_stop_the_third((3, 2, 1), SILENT)

    def test_a_server_that_gets_the_identity_of_the_cluster_only_when_it_joins_is_found(self):
        self.replace_two_and_stop_the_third((3, 2, 1), SILENT, is_used=False)

    def test_a_smaller_id_is_called_back_while_its_old_address_refuses(self):
        self.replace_two_and_stop_the_third((2, 3, 1), REFUSING)

    def test_replaced_servers_without_names_elect_a_leader_over_tls(self):
        keys = self.issue_certificates()
        for member in self.ensemble:
            member.settings |= keys.quorum_settings(f"s{member.number}") | {"sslQuorum": "true"}
        self.replace_two_and_stop_the_third((1, 3, 2), MISSING)


class EtcdStart(NamedCase):
    def start(self, scheme="http"):
        cluster = self.cluster = EntryCluster(cases.options.server, self.directory, "abc")
        self.addCleanup(cluster.kill)
        self.scheme, keys = scheme, self.issue_certificates()
        urls = {name: f"{scheme}://s{number}.pods:2380" for number, name in enumerate("abc", 1)}
        for number, member in cluster.members.items():
            member.command = self.hosts[number].wrapper + member.command
            member.flags |= {"initial-cluster": ",".join(map("=".join, urls.items())),
                             "initial-advertise-peer-urls": urls[member.flags["name"]],
                             "listen-peer-urls": f"{scheme}://127.0.1.{number}:2380"}
            if scheme == "https":
                member.flags |= {"peer-cert-file": keys.store(f"s{number}", "signed"), "peer-trusted-ca-file": keys.ca,
                                 "peer-key-file": keys.store(f"s{number}", "key"), "peer-client-cert-auth": "true"}
        cluster.start().gateway().put("kept", "value")
        self.wait_ready(*NUMBERS)
        return cluster

    def status(self, number, path="/readyz"):
        return self.cluster.gateway(number).http("GET", path)[0]

    def wait_ready(self, *numbers):
        self.cluster.wait_for(f"{numbers} ready", lambda: all(self.status(number) == 200 for number in numbers))

    def wait_logged(self, number, text):
        self.cluster.wait_for(f"'{text}' in the log of member {number}", lambda: text in self.cluster[number].log())

    def restart_elsewhere(self, number, stale):
        self.cluster.kill(number)
        address = self.move(number, stale)
        self.cluster[number].flags["listen-peer-urls"] = f"{self.scheme}://{address}:2380"
        self.cluster.start(number)
        return address

    def serve_and_then_vote(self, number, stale):
        cluster = self.cluster
        address = self.restart_elsewhere(number, stale)
        cluster.gateway(number).put("unverified", "value")
        self.assertEqual([self.status(number, path) for path in ("/livez", "/readyz", "/health")], [200, 503, 503])
        self.assertIn(b"wait for DNS", cluster.gateway(number).http("GET", "/readyz")[1])
        self.wait_logged(number, f"has not found this server at s{number}.pods:2380 yet")
        for hosts in self.hosts.values():
            hosts.set(number, address)
        self.wait_ready(number)
        cluster.kill(2)
        cluster.wait_etcd(number)
        self.assertEqual(cluster.gateway(number).get("unverified"), "value")

    def test_a_returned_member_serves_at_once_and_is_ready_when_its_name_resolves(self):
        self.start()
        self.serve_and_then_vote(3, REFUSING)

    def test_so_does_the_smallest_id_over_tls_while_its_old_address_is_silent(self):
        self.start("https")
        self.serve_and_then_vote(1, SILENT)

    def test_a_clone_beside_a_cut_off_original_has_no_vote_and_gives_way_to_it(self):
        cluster = self.start()
        original, port = cluster[3], free_port()
        original.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, original.process.pid, os.WSTOPPED | os.WNOWAIT)
        # The clone of a block device has the same inodes, so Paddock cannot tell it from the original. Without its
        # PLACE file, neither can it tell this copy.
        clone = cluster.members[4] = EntryMember(None, self.directory / "clone", original.flags | {
            "data-dir": self.directory / "clone" / "data", "listen-peer-urls": "http://127.0.2.3:2380",
            "listen-client-urls": f"http://127.0.0.1:{port}"})
        shutil.copytree(original.flags["data-dir"], clone.flags["data-dir"], ignore=shutil.ignore_patterns("PLACE"))
        clone.command, cluster.etcd_addresses[4] = original.command, ("127.0.0.1", port)
        cluster.start(4).gateway(4).put("through the clone", "value")
        self.assertEqual(self.status(4), 503)

        leader = cluster.wait_leader([1, 2])
        cluster.kill(3 - leader)
        cluster.wait_for("the end of the quorum", lambda: "leader" not in cluster.gateway(leader).call("maintenance/status"))
        original.process.send_signal(signal.SIGCONT)
        self.wait_ready(leader, 3)
        self.assertEqual(cluster.gateway(3).get("through the clone"), "value")
        self.assertNotIn("leader", cluster.gateway(4).call("maintenance/status"))


def isolate_names():
    """Only /etc/hosts has names, and SILENT drops all packets."""
    cases.options.directory.mkdir(parents=True, exist_ok=True)
    replace("/etc/nsswitch.conf", "hosts: files\n", cases.options.directory.resolve())
    sh("ip link add void arp off type veth peer name sink", "ip address add 10.9.0.1/24 dev void", "ip link set void up",
       "ip link set sink up")


if __name__ == "__main__":
    enter_namespaces()
    cases.parse()
    isolate_names()
    cases.run()
