#!/usr/bin/env python3
"""Names that no name server answers for: nobody else waits for them, and no process does when it ends.

  names.py SERVER [--shell PADDOCK] [--directory DIR] [test names]

Runs itself in namespaces, as partition.py does: the only name server there takes questions and says nothing.
"""
import os
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.etcd_entry import EntryCluster
from harness.keys import Keys
from harness.wire import Session, create_body
from partition import enter_namespaces, sh

# One look-up takes the system's resolver 150 s: whoever waits for it is too late for every limit here.
RESOLVER = "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n"
KNOWN = "127.0.0.1 localhost s1.good s2.good s3.good\n"  # all others are the name server's
PATIENCE_S = 60


def replace(path, text, directory):
    """Mounts a new file over `path` in these namespaces. A lookup sees the old text or the new one, and never an empty file,
    which would send it to the silent name server."""
    place = Path(path).resolve()  # it may be a link into /run, which is empty here
    if not place.exists():
        place.parent.mkdir(parents=True, exist_ok=True)
        place.touch()
    with tempfile.NamedTemporaryFile("w", dir=directory, prefix=f"{place.name}.", delete=False) as own:
        own.write(text)
    os.chmod(own.name, 0o644)
    sh(f"mount --bind {own.name} {place}")


class Names(ServerCase):
    @classmethod
    def setUpClass(cls):
        directory = cases.options.directory.resolve()
        directory.mkdir(parents=True, exist_ok=True)
        replace("/etc/resolv.conf", RESOLVER, directory)
        replace("/etc/hosts", KNOWN, directory)
        replace("/etc/nsswitch.conf", "hosts: files dns\n", directory)
        cls.silent = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        cls.silent.bind(("127.0.0.1", 53))
        cls.addClassCleanup(cls.silent.close)

    def change(self, path, text):
        """Applies until the end of the test."""
        replace(path, text, cases.options.directory.resolve())
        self.addCleanup(sh, f"umount --lazy {Path(path).resolve()}")

    def make_ensemble(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        for number in ensemble.members:
            self.rename(ensemble, number, "good")
        return ensemble

    def rename(self, ensemble, number, kind):
        """That server's name ends so from the next start on."""
        for member in ensemble:
            _, ports = member.settings[f"server.{number}"].split(":", 1)
            member.settings[f"server.{number}"] = f"s{number}.{kind}:{ports}"

    def end_soon(self, ensemble, *numbers):
        for number in numbers:
            ensemble[number].process.terminate()
        for number in numbers:
            self.assertEqual(ensemble[number].wait(PATIENCE_S), 0)

    def test_a_verified_member_moves_with_its_name_and_keeps_its_vote(self):
        ensemble = self.make_ensemble()
        for member in ensemble:
            member.settings["paddock.verifyPeerAddresses"] = "true"
        ensemble.start()
        for moved in (1, 3):
            ensemble.kill(moved)
            others = Path("/etc/hosts").read_text().replace(f" s{moved}.good", "")
            self.change("/etc/hosts", f"{others}127.0.1.{moved} s{moved}.good\n")
            ensemble.start(moved)
        ensemble.kill(2)
        ensemble.wait_leader([1, 3])
        ensemble.wait_serving(1, 3)

    def test_etcd_peers_accept_a_short_wildcard_and_a_final_dot(self):
        self.change("/etc/hosts", "127.0.0.1 localhost a.etcd b.etcd b.etcd.\n")
        keys = Keys(self.directory / "keys")
        keys.issue("peer", "/CN=peer", "DNS:*.etcd")
        cluster = EntryCluster(cases.options.server, self.directory, "ab")
        self.addCleanup(cluster.kill)
        urls = {name: cluster.peer_urls[name].replace("http://127.0.0.1", f"https://{host}")
                for name, host in (("a", "a.etcd"), ("b", "b.etcd."))}
        for member in cluster:
            member.flags |= {
                "listen-peer-urls": member.flags["listen-peer-urls"].replace("http:", "https:"),
                "initial-advertise-peer-urls": urls[member.flags["name"]],
                "initial-cluster": ",".join(f"{name}={url}" for name, url in urls.items()),
                "peer-cert-file": keys.store("peer", "signed"), "peer-key-file": keys.store("peer", "key"),
                "peer-trusted-ca-file": keys.ca, "peer-client-cert-auth": "true"}
        cluster.start().gateway(1).put("key", "value")
        self.assertEqual(cluster.gateway(2).get("key"), "value")

    def fail_leader_without_dns(self, resolver):
        """The followers have never dialed each other's quorum port."""
        ensemble = self.make_ensemble().start()
        leader = ensemble.wait_leader()
        others = ensemble.followers()
        self.change("/etc/resolv.conf", resolver)
        self.change("/etc/hosts", "127.0.0.1 localhost\n")
        ensemble.kill(leader)
        ensemble.wait_leader(others)
        ensemble.wait_serving(*others)
        self.assertEqual(Session(ensemble[others[0]].address).call("create", create_body("/after"))[1], 0)

    def test_a_leader_is_replaced_while_the_name_server_hangs(self):
        self.fail_leader_without_dns(RESOLVER)

    def test_a_leader_is_replaced_while_the_name_server_refuses(self):
        self.fail_leader_without_dns("nameserver 127.0.0.2\n")

    def test_a_client_moves_to_a_server_that_it_has_never_used_while_the_name_server_hangs(self):
        if cases.options.shell is None:
            self.skipTest("without --shell")
        ensemble = self.make_ensemble().start()
        servers = ",".join(f"s{member.number}.good:{member.port}" for member in ensemble)
        shell = subprocess.Popen([cases.options.shell, "-s", servers], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                 text=True)
        self.addCleanup(shell.kill)
        print("create -e /before", file=shell.stdin, flush=True)
        ensemble.wait_for("the shell's node", lambda: "/before" in ensemble[1].words("dump"))
        (used,) = [member.number for member in ensemble if "sid=" in member.words("cons")]
        self.change("/etc/hosts", "127.0.0.1 localhost\n")
        ensemble.kill(used)
        others = [member for member in ensemble if member.number != used]
        ensemble.wait_for("the shell's session", lambda: any("sid=" in member.words("cons") for member in others))
        self.assertIn("before", shell.communicate("ls /\n", timeout=PATIENCE_S)[0])

    def test_a_majority_serves_whoever_of_them_has_a_name_that_hangs(self):
        ensemble = self.make_ensemble().start()
        Session(ensemble[2].address).call("create", create_body("/before"))
        ensemble.stop()
        for dead in (1, 3):
            with self.subTest(dead=dead):
                alive = [number for number in ensemble.members if number != dead]
                self.rename(ensemble, dead, "dead")
                ensemble.start(*alive, wait=False)
                ensemble.wait_serving(*alive, seconds=PATIENCE_S)
                self.assertEqual(Session(ensemble[2].address).call("create", create_body(f"/{dead}"))[1], 0)
                self.end_soon(ensemble, *alive)
                self.rename(ensemble, dead, "good")

    def test_a_server_whose_own_name_hangs_holds_up_no_other_and_ends_when_it_is_told_to(self):
        ensemble = self.make_ensemble()
        self.rename(ensemble, 1, "dead")
        ensemble.initialize(2, 3).start(wait=False)
        ensemble.wait_serving(2, 3, seconds=PATIENCE_S)
        ensemble[1].wait_logged("event=listening", PATIENCE_S)
        self.end_soon(ensemble, 1, 2, 3)

    def test_a_server_that_waits_for_the_name_of_its_client_port_can_be_ended(self):
        server = self.make_server({"clientPortAddress": "port.dead"}).start(wait=False)
        server.wait_logged("event=recovered", PATIENCE_S)
        server.process.terminate()
        self.assertEqual(server.wait(PATIENCE_S), -signal.SIGTERM)

    def test_so_can_the_first_process_of_a_container(self):
        # The kernel keeps signals that are not handled from such a one.
        server = self.make_server({"clientPortAddress": "port.dead"}, wrapper=["unshare", "--pid", "--kill-child"])
        server.start(wait=False)
        server.wait_logged("event=recovered", PATIENCE_S)
        (inside,) = Path(f"/proc/{server.pid}/task/{server.pid}/children").read_text().split()
        os.kill(int(inside), signal.SIGTERM)
        self.assertEqual(server.wait(PATIENCE_S), 128 + signal.SIGTERM)

    def test_a_client_finds_the_server_behind_two_names_that_hang(self):
        if cases.options.shell is None:
            self.skipTest("without --shell")
        server = self.make_server().start()
        found = subprocess.run([cases.options.shell, "-s", f"one.dead:1,two.dead:1,127.0.0.1:{server.port}", "ls", "/"],
                               capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual((found.returncode, found.stdout.split()), (0, ["[zookeeper]"]), found.stderr)


if __name__ == "__main__":
    enter_namespaces()
    cases.parse(("--shell", {}))
    cases.run()
