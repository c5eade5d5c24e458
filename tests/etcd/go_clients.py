#!/usr/bin/env python3
"""etcdctl and Go's concurrency package print the same with three servers as with real etcd.

  go_clients.py SERVER [--directory DIR] [test names]      SERVER is a paddockd; for GoClients, or `etcd`
"""
import json
import shlex
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import (
    ETCD,
    PATIENT,
    EtcdEnsemble,
    driver,
    end_process,
    etcd_program,
    run,
    start_cluster,
)
from harness.keys import Keys

# Each entry is a command, or a command and its input.
KEYS = [
    "put fruit/apple red", "put fruit/banana yellow", "put fruit/apple green --prev-kv", ("put note", "two\nlines"),
    "get fruit/apple", "get fruit/ --prefix", "get fruit/ --prefix --keys-only --limit 1", "get fruit/apple --rev 2",
    "get fruit/b --from-key --print-value-only", "get fruit/ --prefix --sort-by MODIFY --order DESCEND", "get '' --prefix --hex",
    "get missing", "get fruit/apple --rev 99", "put missing --ignore-value", "put key value --lease 1234",
    ("txn", 'value("fruit/apple") = "green"\n\nput fruit/cherry red\nget fruit/cherry\n\nget note\n\n'),
    ("txn", 'mod("fruit/apple") < "2"\n\nput fruit/apple late\n\ndel note\n\n'),
    "del fruit/ --prefix --prev-kv", "del missing", "compaction 4", "compaction 4", "get fruit/apple --rev 3",
    "watch fruit/apple --rev 2", "lease list", "lease timetolive 1234", "lease revoke 1234", "lease keep-alive --once 1234",
    "lock job echo locked", "get job --prefix", "alarm list", "alarm disarm",
]
USERS = [
    "auth enable", "user add root:secret", "user add alice:password", "role add app",
    "role grant-permission app readwrite app/ --prefix", "role grant-permission app read a z", "user grant-role alice app",
    "--user alice:password put before enabled", "auth enable", "get before", "--user alice:wrong get before",
    "--user alice:password get before", "--user alice:password put before denied", "--user alice:password put app/key value",
    "--user alice:password lock app/job echo locked", "--user alice:password watch zebra", "--user alice:password user list",
    "--user root:secret user list", "--user root:secret role get app", "--user root:secret user get alice --detail",
    ("--user root:secret user passwd alice --interactive=false", "new\n"), "--user alice:password get app/key",
    "--user alice:new get app/key", "--user root:secret auth disable", "get app/key",
]


def etcdctl_command(cluster, *arguments):
    return [etcd_program("etcdctl"), "--endpoints", cluster.urls(), "--dial-timeout=60s", "--command-timeout=60s", *arguments]


def transcript(cluster, script):
    lines = []
    for entry in script:
        command, stdin = entry if isinstance(entry, tuple) else (entry, "")
        done = subprocess.run(etcdctl_command(cluster, *shlex.split(command)), input=stdin, capture_output=True, text=True,
                              timeout=120, check=False)
        errors = [line for line in done.stderr.splitlines() if not line.startswith("{")]  # without the client's log
        lines += [f"$ etcdctl {command}", *done.stdout.splitlines(), *errors, f"exit code {done.returncode}"]
    return "\n".join(lines)


class GoClients(cases.ServerCase):
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.reference = start_cluster(self, ETCD, 1, "reference")
        self.tested = start_cluster(self, cases.options.server, settings=PATIENT)

    def assert_same(self, function):
        self.assertEqual(function(self.reference), function(self.tested))

    def background(self, cluster, *arguments):
        process = subprocess.Popen(etcdctl_command(cluster, *arguments), stdout=subprocess.PIPE, text=True)
        self.addCleanup(end_process, process)
        return process

    def test_etcdctl_reads_and_writes_keys(self):
        self.assert_same(lambda cluster: transcript(cluster, KEYS))

    def test_etcdctl_manages_users(self):
        self.assert_same(lambda cluster: transcript(cluster, USERS))

    def test_etcdctl_watches_an_election(self):
        def watch(cluster):
            watcher = self.background(cluster, "watch", "office/", "--prefix", "--prev-kv", "--rev=1")
            candidate = self.background(cluster, "elect", "office", "proposal")
            key = candidate.stdout.readline()
            candidate.terminate()
            return "".join(watcher.stdout.readline() for _ in range(8)).replace(key, "KEY\n")
        self.assert_same(watch)

    def test_etcdctl_finds_all_members_healthy(self):
        self.tested.wait_members()
        first = [etcd_program("etcdctl"), "--endpoints", self.tested.endpoints(1), "--command-timeout=60s", "--write-out=json"]
        health = json.loads(run(*first, "endpoint", "health", "--cluster"))
        self.assertEqual({entry["endpoint"]: entry["health"] for entry in health},
                         dict.fromkeys(self.tested.endpoints(scheme="http://").split(","), True))
        statuses = [entry["Status"] for entry in json.loads(run(*first, "endpoint", "status", "--cluster"))]
        self.assertEqual(sorted(status["leader"] == status["header"]["member_id"] for status in statuses), [False, False, True])
        self.assertEqual(self.tested.etcdctl("defrag").count("Finished defragmenting"), 3)

    def test_make_mirror_copies_the_keys_back_to_etcd(self):
        source, copy = self.tested.gateway(), self.reference.gateway()
        for first in range(0, 2500, 100):  # more than two pages of make-mirror
            source.txn(success=[{"request_put": {"key": b"/key/%d" % number, "value": b"%d" % number}}
                                for number in range(first, first + 100)])
        self.background(self.tested, "make-mirror", self.reference.endpoints())
        self.tested.wait_for("the first copy", lambda: copy.get("/key/999"), 300)
        source.delete("/key/7")
        source.put("/key/last", "written later")
        self.tested.wait_for("the later changes", lambda: copy.get("/key/last"))
        self.assertEqual(copy.items("/"), source.items("/"))

    def test_the_concurrency_package(self):
        self.assert_same(lambda cluster: run(driver(), "recipes", "--endpoints", cluster.endpoints(), timeout=400))

    def test_the_concurrency_package_with_authentication(self):
        client = self.tested.gateway()
        client.add_user("app", "password", "/recipes/")
        client.enable_auth("secret")
        self.assertEqual(run(driver(), "recipes", "--endpoints", self.tested.endpoints(), "--user", "app:password", timeout=400),
                         run(driver(), "recipes", "--endpoints", self.reference.endpoints(), timeout=400))


class Certificates(cases.ServerCase):
    def test_the_common_name_of_a_client_certificate_is_its_user(self):
        keys, stranger = Keys(self.directory / "keys"), Keys(self.directory / "stranger", "Another CA")
        stranger.issue("root", "/CN=root")
        for name in ("server", "root", "app"):
            keys.issue(name, f"/O=Shop/CN={name}")
        cluster = EtcdEnsemble(self.directory / "cluster", [cases.options.server] * 3).use_tls(keys, "server", "root")
        self.addCleanup(cluster.kill)
        cluster.start().wait_etcd()
        client = cluster.gateway()
        client.add_user("app", "unused", "app/")
        client.enable_auth("secret")

        def put(key, issuer, name, seconds=60):
            certificate = [f"--cert={issuer.store(name, 'signed')}", f"--key={issuer.store(name, 'key')}"] if name else []
            command = etcdctl_command(cluster, f"--command-timeout={seconds}s", f"--cacert={keys.ca}", *certificate, "put", key, "v")
            done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
            return (done.stdout or done.stderr).splitlines()[-1]

        self.assertEqual(put("app/key", keys, "app"), "OK")
        self.assertEqual(put("other", keys, "app"), "Error: etcdserver: permission denied")
        self.assertEqual(put("other", keys, "root"), "OK")
        # etcdctl repeats a failed handshake until its timeout.
        self.assertRegex(put("app/refused", stranger, "root", 2), "^Error")
        self.assertRegex(put("app/refused", keys, None, 2), "^Error")
        self.assertEqual(client.login("app", "unused").items("app/"), {"app/key": "v"})


if __name__ == "__main__":
    cases.parse()
    driver()
    cases.run()
