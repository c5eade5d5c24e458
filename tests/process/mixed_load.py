#!/usr/bin/env python3
"""ZooKeeper, etcd, Consul, DNS and admin clients use three servers at once, before and after the leader restarts.

  mixed_load.py SERVER [--sanitized] [--directory DIR]

--sanitized: SERVER was built with sanitizers (scripts/build asan-draft --target paddockd).
"""
import http.client
import itertools
import re
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS), str(TESTS / "etcd")]
import port as grpc
from harness import cases, discovery, missing
from harness.etcd import PATIENT, EtcdEnsemble
from harness.http import ask
from harness.jute import Writer
from harness.keys import Keys
from harness.servers import free_port
from harness.wire import Session, create_body, path_body, set_body
from io_threads import TlsSession

ROUNDS = 20  # of each client, on each server and in each phase
EPHEMERAL = 1
SESSION_MS = 60_000
PORT_KEYS = ("secureClientPort", "admin.serverPort", "paddock.discovery.httpPort", "paddock.discovery.dnsPort")
SETTINGS = PATIENT | {"initLimit": 600, "syncLimit": 300, "admin.enableServer": "true", "admin.portUnification": "true",
                      "ssl.handshakeDetectionTimeoutMillis": 60_000, "nio.sessionlessCnxnTimeout": 60_000,
                      "preAllocSize": 1024, "paddock.checkpoint.tailBytes": 1 << 20}
REPORT = re.compile(r"^.*(Sanitizer|runtime error:|CHECK failed)", re.MULTILINE)


def sanitizer_wrapper():
    """AddressSanitizer of clang 14 crashes at random with the wide address randomization of newer kernels."""
    return ["setarch", "-R"] if subprocess.run(["setarch", "-R", "true"], check=False).returncode == 0 else []


class MixedLoadCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        if not missing.has_dns(*sanitizer_wrapper(), cases.options.server):
            missing.skip_for_dns()
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server")
        self.context = keys.context("server")
        stores = keys.quorum_settings("server") | {"ssl.keyStore.location": keys.store("server"),
                                                   "ssl.trustStore.location": keys.ca}
        self.cluster = EtcdEnsemble(self.directory, [cases.options.server] * 3, SETTINGS | stores)
        self.addCleanup(self.assert_no_report)
        self.addCleanup(self.cluster.kill)
        for member in self.cluster:
            member.settings |= {key: free_port() for key in PORT_KEYS}
            if cases.options.sanitized:
                member.defines["paddock.seccomp"] = "false"  # a report needs other system calls
                member.environment["UBSAN_OPTIONS"] = "print_stacktrace=1"
                member.wrapper = sanitizer_wrapper()
        self.names = (f"n{number}" for number in itertools.count())

    def assert_no_report(self):
        for member in self.cluster:
            log = member.log_path.read_text(errors="replace")
            if found := REPORT.search(log):
                self.fail(f"{member}:\n{log[found.start():][:20_000]}")

    def succeed(self, session, op, body):
        _, error, reader = session.call(op, body)
        self.assertEqual(error, 0, op)
        return reader

    def use_znodes(self, session, name):
        self.succeed(session, "create", create_body(f"/{name}"))
        for number in range(ROUNDS):
            value = bytes([number]) * number ** 3 * 10
            self.succeed(session, "getData", path_body(f"/{name}", watch=True))
            self.succeed(session, "setData", set_body(f"/{name}", value))
            self.succeed(session, "create", create_body(f"/{name}/{number}", flags=EPHEMERAL))
            self.assertEqual(self.succeed(session, "getData", path_body(f"/{name}")).buffer(), value)
        self.assertEqual(len(session.events), ROUNDS)
        self.succeed(session, "delete", Writer().text(f"/{name}/0").int(-1).bytes())
        self.succeed(session, "closeSession", b"")

    def zookeeper(self, member, name):
        self.use_znodes(Session(member.address, SESSION_MS, socket_timeout=60), name)

    def zookeeper_with_tls(self, member, name):
        self.use_znodes(TlsSession(("127.0.0.1", member.settings["secureClientPort"]), self.context, SESSION_MS), name)

    def etcd_json(self, member, name):
        client = self.cluster.gateway(member.number)
        lease = client.grant(600)
        with client.watch(f"{name}/", prefix=True) as watch:
            for number in range(ROUNDS):
                key = f"{name}/{number}".encode()
                revision = client.put(key, "x" * number ** 3, lease=lease)
                self.assertTrue(client.txn([{"key": key, "target": "MOD", "mod_revision": revision}],
                                           [{"request_put": {"key": key, "value": b"new", "lease": lease}}])["succeeded"])
                self.assertEqual(len(client.items(f"{name}/")), number + 1)
            client.call("lease/revoke", {"ID": lease})
            self.assertEqual(len(watch.events(3 * ROUNDS)), 3 * ROUNDS)

    def etcd_grpc(self, member, name):
        key = grpc.field(1, name.encode())
        for number in range(ROUNDS):
            value = b"value %d" % number
            for method, message in (("KV/Put", key + grpc.field(2, value)), ("KV/Range", key)):
                with socket.create_connection(self.cluster.etcd_addresses[member.number], 120) as connection:
                    connection.sendall(grpc.PREFACE + grpc.call(1, message, method))
                    response = grpc.response_of(connection, 1)
            self.assertIn(value, response)

    def discovery(self, member, name):
        session = Session(member.address, SESSION_MS, socket_timeout=60)
        self.succeed(session, "sync", Writer().text("/services").bytes())
        self.succeed(session, "create", create_body(f"/services/{name}"))
        for number in range(ROUNDS):
            address = f"10.0.0.{number + 1}"
            self.succeed(session, "create", create_body(f"/services/{name}/{number}", discovery.instance(name, number, address),
                                                        flags=EPHEMERAL))

            def resolve(**options):
                return discovery.resolve(member.settings["paddock.discovery.dnsPort"], f"{name}.service.consul", **options)
            self.cluster.wait_for(f"{address} in DNS", lambda address=address: address in resolve(tcp=True).answers, pause_s=0.01)
            for kind in (discovery.A, discovery.SRV):
                self.assertEqual(resolve(kind=kind, edns=1232).code, discovery.NOERROR)
            listed = ask(member.settings["paddock.discovery.httpPort"], f"/v1/health/service/{name}?stale")
            self.assertEqual(len(listed.json()), number + 1)
        self.succeed(session, "closeSession", b"")

    def admin(self, member, _):
        for path in ("/metrics", "/commands/connections", "/commands/monitor", "/commands/watches"):
            self.assertEqual(ask(member.settings["admin.serverPort"], path).status, 200)
            connection = http.client.HTTPSConnection("127.0.0.1", member.settings["admin.serverPort"], timeout=60,
                                                     context=self.context)
            self.addCleanup(connection.close)
            connection.request("GET", path)
            self.assertEqual(connection.getresponse().status, 200)

    def load(self):
        clients = (self.zookeeper, self.zookeeper_with_tls, self.etcd_json, self.etcd_grpc, self.discovery, self.admin)
        jobs = [(client, member, next(self.names)) for member in self.cluster for client in clients]
        with ThreadPoolExecutor(len(jobs)) as pool:
            for done in [pool.submit(*job) for job in jobs]:
                done.result()

    def start_cluster(self):
        self.cluster.start().wait_etcd()
        self.succeed(Session(self.cluster[1].address), "create", create_body("/services"))


class MixedLoad(MixedLoadCase):
    def test_all_clients_get_correct_responses_and_all_servers_exit_cleanly(self):
        self.start_cluster()
        self.load()
        client = self.cluster.gateway()
        client.compact(client.put("compacted"))
        self.assertEqual(self.cluster[self.cluster.wait_leader()].terminate(120), 0)
        self.cluster.wait_leader()
        self.cluster.start().wait_etcd()
        self.load()
        self.cluster.wait_equal(seconds=120)
        self.assertEqual([member.terminate(120) for member in self.cluster], [0, 0, 0])


if __name__ == "__main__":
    cases.parse(("--sanitized", {"action": "store_true"}))
    cases.run()
