#!/usr/bin/env python3
"""The etcd entry point: flags, variables, the configuration file, listeners, restarts and etcd's own data.

  entry_point.py PADDOCKD --shell PADDOCK [--directory DIR] [test names]
"""
import base64
import hashlib
import http.client
import os
import socket
import ssl
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import run
from harness.etcd_entry import ELECTION_PORT_OFFSET, EntryCluster, entry_program
from harness.etcd_gateway import EtcdError, Gateway
from harness.keys import Keys
from harness.servers import free_port


def listening_ports(pid):
    sockets = set()
    for descriptor in Path(f"/proc/{pid}/fd").iterdir():
        try:
            sockets.add(os.readlink(descriptor))
        except FileNotFoundError:
            continue
    rows = [line.split() for table in Path(f"/proc/{pid}/net").glob("tcp*") for line in table.read_text().splitlines()[1:]]
    return {int(row[1].rpartition(":")[2], 16) for row in rows if row[3] == "0A" and f"socket:[{row[9]}]" in sockets}


def port_of(url):
    return int(url.rpartition(":")[2])


class EntryCase(cases.ServerCase):
    def cluster(self, *names, **options):
        cluster = EntryCluster(cases.options.server, self.directory, names, **options)
        self.addCleanup(cluster.kill)
        return cluster


class OneMember(EntryCase):
    def exit_of(self, *words, **variables):
        done = subprocess.run([entry_program(cases.options.server), *words], cwd=self.directory, env=variables,
                              capture_output=True, text=True, timeout=120, check=False)
        return done.returncode, done.stdout + done.stderr

    def test_a_mistake_has_etcds_exit_code_and_writes_nothing(self):
        for words, variables, code, text in [
            (["--version"], {}, 0, "etcd Version: 3.7."),
            (["--help"], {}, 0, "--listen-client-urls"),
            (["--nmae=a"], {}, 2, "flag provided but not defined: -nmae"),
            (["start"], {}, 1, "is not a valid flag"),
            (["--name=a"], {"ETCD_NAME": "b"}, 1, "conflicting environment variable"),
            (["--listen-client-urls=http://127.0.0.1:1"], {}, 1, "--advertise-client-urls is required"),
            (["--config-file=missing.yml"], {}, 1, "missing.yml"),
            ([], {"ETCD_PROXY": "on"}, 1, "ETCD_PROXY is not supported"),
        ]:
            with self.subTest(text):
                ended, said = self.exit_of(*words, **variables)
                self.assertEqual(ended, code, said)
                self.assertIn(text, said)
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_etcds_own_data_stops_the_start_and_stays_untouched(self):
        for name, flag in (("data/member/snap/db", "--data-dir=data"), ("wal/0-0.wal", "--wal-dir=wal")):
            (self.directory / name).parent.mkdir(parents=True)
            (self.directory / name).write_text("etcd's")
            before = sorted(self.directory.rglob("*"))
            code, said = self.exit_of(flag)
            self.assertEqual(code, 1)
            self.assertIn("paddock etcd import", said)
            self.assertEqual(sorted(self.directory.rglob("*")), before)

    def test_variables_and_a_file_start_the_same_member(self):
        cluster = self.cluster("solo")
        member, url = cluster[1], cluster.urls()
        flags, member.flags = member.flags | {"snapshot-count": 5, "max-request-bytes": 4 << 20}, {}
        member.variables = {f"ETCD_{name.upper().replace('-', '_')}": str(value) for name, value in flags.items()}
        notifications = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        notifications.bind(f"\0paddock-test-notify-{os.getpid()}")
        notifications.settimeout(120)
        member.variables["NOTIFY_SOCKET"] = f"@paddock-test-notify-{os.getpid()}"
        member.start()
        self.assertEqual(notifications.recv(100), b"READY=1")
        cluster.gateway().put("large", "x" * (3 << 20))
        listed = cluster.member_list(1)["solo"]
        self.assertEqual((listed["peerURLs"], listed["clientURLs"]), ([cluster.peer_urls["solo"]], [url]))
        peer = port_of(cluster.peer_urls["solo"])
        self.assertEqual(listening_ports(member.pid), {port_of(url), peer, peer + ELECTION_PORT_OFFSET})
        self.assertEqual(member.terminate(), 0)
        self.assertEqual(member.log().count("--snapshot-count"), 1)
        self.assertIn("ready to serve client requests", member.log())

        file = member.directory / "etcd.yml"
        text = "".join(f"{name}: {value}\r\n" for name, value in flags.items()) + "initial-cluster-state: existing\r\n"
        file.write_bytes(text.encode("utf-8-sig"))
        member.flags, member.variables = {"config-file": file, "name": "other"}, {"ETCD_DATA_DIR": "elsewhere"}
        cluster.start()
        self.assertEqual(len(cluster.gateway().get("large")), 3 << 20)
        self.assertEqual(list(cluster.member_list(1)), ["solo"])

    def test_each_listener_has_its_scheme_and_a_renewed_pair_of_files_is_served_once_it_is_complete(self):
        keys = Keys(self.directory / "keys")
        for name in ("first", "second", "client"):
            keys.issue(name, f"/CN={name}")
        cluster = self.cluster("solo")
        member = cluster[1]
        secure, metrics = (("127.0.0.1", free_port()) for _ in range(2))
        urls = [cluster.urls(), f"https://127.0.0.1:{secure[1]}"]
        member.flags |= {"listen-client-urls": ",".join(urls), "advertise-client-urls": ",".join(urls),
                         "listen-metrics-urls": f"http://127.0.0.1:{metrics[1]}", "trusted-ca-file": keys.ca,
                         "cert-file": keys.store("first", "signed"), "key-file": keys.store("first", "key")}
        cluster.start()
        cluster.gateway().put("key", "value")
        self.assertEqual(cluster.member_list(1)["solo"]["clientURLs"], urls)
        self.assertEqual(Gateway(secure, context=keys.context("client")).get("key"), "value")
        for context in (None, keys.context()):
            with self.assertRaises(OSError):
                Gateway(secure, context=context).get("key")
        for path in ("/health", "/livez", "/readyz", "/version"):
            self.assertEqual(Gateway(metrics).http("GET", path)[0], 200)
        with self.assertRaises(EtcdError):
            Gateway(metrics).get("key")

        def served():
            with keys.context("client").wrap_socket(socket.create_connection(secure, 60)) as connection:
                return connection.getpeercert()["subject"][0][0][1]
        os.replace(keys.store("second", "key"), keys.store("first", "key"))
        cluster.wait_for("the warning", lambda: "no certificate for the private key" in member.log())
        self.assertEqual(served(), "first")
        os.replace(keys.store("second", "signed"), keys.store("first", "signed"))
        cluster.wait_for("the new certificate", lambda: served() == "second", pause_s=0.2)

    def test_unusual_flags_that_etcd_accepts_start_the_member(self):
        keys = Keys(self.directory / "keys")
        for name in ("server", "client"):
            keys.issue(name, f"/CN={name}")
        cluster = self.cluster("solo")
        metrics = ("127.0.0.1", free_port())
        cluster[1].flags |= {"initial-cluster": "default=http://localhost:2380", "bcrypt-cost": 100,
                             "cipher-suites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_3DES_EDE_CBC_SHA",
                             "listen-metrics-urls": f"https://127.0.0.1:{metrics[1]}", "trusted-ca-file": keys.ca,
                             "cert-file": keys.store("server", "signed"), "key-file": keys.store("server", "key")}
        cluster.start()
        cluster.gateway().add_user("app", "password", "app/")
        self.assertEqual(list(cluster.member_list(1)), ["solo"])
        self.assertEqual(Gateway(metrics, context=keys.context("client")).http("GET", "/metrics")[0], 200)
        with self.assertRaises(OSError):
            Gateway(metrics, context=keys.context()).http("GET", "/metrics")


class Ensemble(EntryCase):
    def test_a_drained_member_answers_probes_and_their_open_connection_does_not_delay_its_stop(self):
        cluster = self.cluster("a", "b", "c")
        member, shell_address, metrics_port = cluster[1], f"127.0.0.1:{free_port()}", free_port()
        member.variables = {"PADDOCK_CLIENT_ADDRESS": shell_address}
        member.flags["listen-metrics-urls"] = f"http://127.0.0.1:{metrics_port}"
        cluster.start()
        cluster.wait_for("the drain", lambda: subprocess.run([cases.options.shell, "-s", shell_address, "drain", shell_address],
                                                             capture_output=True, timeout=120, check=False).returncode == 0, pause_s=0.5)
        connection = http.client.HTTPConnection("127.0.0.1", metrics_port, timeout=120)
        self.addCleanup(connection.close)
        for path, status in {"/livez": 200, "/readyz": 503, "/metrics": 200}.items():
            connection.request("GET", path)
            response = connection.getresponse()
            response.read()
            self.assertEqual(response.status, status, path)
        self.assertEqual(member.terminate(), 0)
        self.assertNotIn("drain_given_up", member.log())

    def test_a_majority_bootstraps_and_members_keep_their_cluster_without_the_initial_flags(self):
        cluster = self.cluster("north", "east", "south")
        cluster[1].flags["listen-peer-urls"] = cluster.peer_urls["north"].replace("127.0.0.1", "0.0.0.0")
        cluster.start(1, 2)
        cluster.gateway(1).put("key", "value")
        self.assertEqual({name: member["peerURLs"] for name, member in cluster.member_list(2).items()},
                         {name: [url] for name, url in cluster.peer_urls.items()})
        cluster.start().wait_members()
        members = cluster.member_list(3)
        for member in cluster:
            peer = port_of(cluster.peer_urls[member.flags["name"]])
            self.assertEqual(listening_ports(member.pid) - {peer},
                             {port_of(member.flags["listen-client-urls"]), peer + ELECTION_PORT_OFFSET})

        cluster.kill()
        cluster[1].flags["initial-cluster-state"] = "existing"
        del cluster[2].flags["initial-cluster"], cluster[2].flags["initial-advertise-peer-urls"]
        cluster[3].flags |= {"initial-cluster-state": "existing", "data-dir": cluster[3].directory / "new-disk"}
        cluster.start()
        cluster.gateway(2).put("later", "value")
        for number in (1, 2, 3):
            self.assertEqual([cluster.gateway(number).get(key) for key in ("key", "later")], ["value"] * 2)
            self.assertEqual(cluster.member_list(number), members)

    def test_a_member_is_listed_under_its_new_name_and_a_later_member_can_take_the_old_one(self):
        cluster = self.cluster("one", "two").start()
        cluster.gateway().put("key", "value")
        cluster.kill(1)
        cluster[1].flags["name"] = "renamed"
        cluster.start()
        cluster.wait_for("the new name", lambda: all(set(cluster.member_list(number)) == {"renamed", "two"} for number in (1, 2)))
        self.assertEqual(cluster.member_list(2)["renamed"]["ID"], "1")
        later = cluster.add_member("later")
        flags = cluster[later].flags
        flags |= {"name": "one", "initial-cluster": flags["initial-cluster"].replace("later=", "one=")}
        self.assertEqual(cluster.start(later).gateway(later).get("key"), "value")
        self.assertEqual(cluster.member_list(later)["one"]["ID"], "3")

    def test_peer_tls_covers_both_peer_ports(self):
        keys = Keys(self.directory / "keys")
        keys.issue("member", "/CN=member")
        cluster = self.cluster("a", "b", scheme="https")
        cluster.tls_context = keys.context()
        for member in cluster:
            for group in ("", "peer-"):
                member.flags |= {f"{group}cert-file": keys.store("member", "signed"), f"{group}key-file": keys.store("member", "key")}
            member.flags |= {"peer-trusted-ca-file": keys.ca, "peer-client-cert-auth": "true"}
            member.flags["initial-cluster"] = member.flags["initial-cluster"].replace("127.0.0.1", "localhost")
        cluster.start()
        peer = port_of(cluster.peer_urls[cluster[cluster.wait_leader()].flags["name"]])
        for port in (peer, peer + ELECTION_PORT_OFFSET):
            keys.context("member").wrap_socket(socket.create_connection(("127.0.0.1", port), 60)).close()
            anonymous = keys.context()
            anonymous.maximum_version = ssl.TLSVersion.TLSv1_2  # which reports the refusal during the handshake
            with self.assertRaises(OSError):
                anonymous.wrap_socket(socket.create_connection(("127.0.0.1", port), 60))

    def test_the_shell_checks_the_health_and_adds_a_member_that_a_restart_keeps(self):
        cluster = self.cluster("a", "b", "c")
        digest = base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()
        for number, member in cluster.members.items():
            member.variables = {"PADDOCK_CLIENT_ADDRESS": str(free_port()), "PADDOCK_SETTINGS":
                                f"reconfigEnabled=true DigestAuthenticationProvider.superDigest=super:{digest}"}
            if number < 3:
                member.flags["initial-cluster"] = ",".join(f"{name}={cluster.peer_urls[name]}" for name in "ab")
        cluster[3].flags["initial-cluster-state"] = "existing"
        servers = ",".join(f"127.0.0.1:{member.variables['PADDOCK_CLIENT_ADDRESS']}" for member in cluster)
        cluster.start(1, 2).gateway().put("key", "value")
        cluster.start(3)
        peer = port_of(cluster.peer_urls["c"])
        run(cases.options.shell, "-s", servers, "-c", "addauth digest super:secret", "-c",
            f"reconfig -add server.3=127.0.0.1:{peer}:{peer + ELECTION_PORT_OFFSET};{servers.split(',')[2]}")
        cluster.wait_for("three members", lambda: all("c" in cluster.member_list(number) for number in (1, 2, 3)))
        cluster.wait_for("good health", lambda: subprocess.run([cases.options.shell, "-s", servers, "health"], capture_output=True,
                                                               timeout=120, check=False).returncode == 0, pause_s=0.5)
        cluster.kill()
        cluster.start(2, 3)
        self.assertEqual(cluster.gateway(2).get("key"), "value")
        self.assertEqual(list(cluster.member_list(2)), ["a", "b", "c"])


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path}))
    cases.run()
