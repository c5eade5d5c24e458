#!/usr/bin/env python3
"""A rolling migration from Apache ZooKeeper 3.10 and back, under load, with TLS on the client, peer and admin ports.

  migrating_tls.py SERVER --apache apache-3.10.0 [--directory DIR] [test names]         SERVER: a paddockd

Each direction of each port has a CA of its own, so a server that takes the wrong store cannot join.
"""
import contextlib
import http.client
import json
import socket
import subprocess
import threading
from pathlib import Path

import mixed
from harness import cases
from harness.ensemble import Ensemble, Member
from harness.jute import Writer
from harness.keys import Keys
from harness.servers import free_port
from harness.tls import TlsSession
from harness.wire import Closed, path_body, read_stat
from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import NodeExistsError
from witnesses import PATIENCE_S, patient

WRITES_PER_STEP = 20


class TlsMember(Member):
    """Its only client port is the secure one."""

    context = None

    def write_config(self, path):
        renamed = {"clientPort": "secureClientPort", "clientPortAddress": "secureClientPortAddress"}
        path.write_text("".join(f"{renamed.get(key, key)}={value}\n" for key, value in self.settings.items()))

    def words(self, word, timeout=5):
        response = b""
        with contextlib.suppress(OSError), self.context.wrap_socket(socket.create_connection(self.address, timeout)) as connection:
            connection.sendall(word.encode())
            while piece := connection.recv(65536):
                response += piece
        return response.decode()


class Load(threading.Thread):
    """One session that owns an ephemeral node and creates numbered nodes."""

    def __init__(self, ensemble, servers, clients):
        super().__init__(daemon=True)
        self.client = KazooClient(",".join(f"{host}:{port}" for host, port in ensemble.addresses), timeout=60, use_ssl=True,
                                  ca=str(servers.ca), certfile=str(clients.store("application")), keyfile=str(clients.store("application")),
                                  connection_retry=patient(), command_retry=patient())
        self.states = []
        self.client.add_listener(self.states.append)
        self.client.start(timeout=PATIENCE_S)
        self.client.create("/owned", ephemeral=True)
        self.client.create("/load")
        self.acknowledged = 0
        self.over = threading.Event()

    def run(self):
        while not self.over.wait(0.05):
            with contextlib.suppress(NodeExistsError):  # the response to the first attempt was lost
                self.client.retry(self.client.create, f"/load/{self.acknowledged}", b"%d" % self.acknowledged)
            self.acknowledged += 1

    def close(self):
        self.over.set()
        self.client.stop()
        self.client.close()


class MigratingWithTls(mixed.MixedCase):
    def setUp(self):
        super().setUp()
        self.servers, self.peers, self.clients = (Keys(self.directory / name, name) for name in ("servers", "peers", "clients"))
        self.servers.issue("server", "/CN=server", extensions="extendedKeyUsage=serverAuth")
        self.servers.issue("operator", "/CN=operator")
        self.peers.issue("peer", "/CN=peer", extensions="extendedKeyUsage=clientAuth")
        self.clients.issue("application", "/CN=application")
        settings = {"sslQuorum": "true", "admin.enableServer": "true", "admin.forceHttps": "true", "admin.needClientAuth": "true",
                    "admin.serverAddress": "127.0.0.1", **mixed.PATIENCE}
        for group, callers, name in ("ssl.", self.clients, "application"), ("ssl.quorum.", self.peers, "peer"):
            settings |= {f"{group}keyStore.location": self.servers.store("server"), f"{group}trustStore.location": self.servers.ca,
                         f"{group}client.keyStore.location": callers.store(name), f"{group}server.trustStore.location": callers.ca}
        self.ensemble = Ensemble(self.directory, self.programs("aaa"), settings)
        for old in list(self.ensemble):
            member = TlsMember(old.number, old.program, old.directory, old.settings | {"admin.serverPort": free_port()})
            member.context = self.context(self.clients, "application")
            self.ensemble.members[old.number] = member
        self.addCleanup(self.ensemble.kill)

    def context(self, issuer, name):
        context = self.servers.context()
        context.load_cert_chain(issuer.store(name))
        return context

    def admin_state(self, member, context):
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", member.settings["admin.serverPort"], timeout=60,
                                                            context=context)) as connection:
            connection.request("GET", "/commands/mntr")
            return json.load(connection.getresponse())["server_state"]

    def check_ports(self, member):
        """Both kinds of server admit the same callers."""
        operator = self.context(self.servers, "operator")
        with self.assertRaises((Closed, OSError)):
            TlsSession(member.address, operator)
        self.assertIn(self.admin_state(member, operator), ("leader", "follower"))
        with self.assertRaises(OSError):
            self.admin_state(member, member.context)

    def replace_all(self, program, load):
        left = list(self.ensemble)
        while left:
            leader = self.ensemble.wait_leader()
            member = min(left, key=lambda one, leader=leader: one.number == leader)
            left.remove(member)
            member.terminate(60)
            if not member.is_apache:
                subprocess.run([member.program, "--export", member.directory / "zoo.cfg", member.settings["dataDir"]], check=True)
            member.program = program
            member.start()
            self.ensemble.wait_serving()
            goal = load.acknowledged + WRITES_PER_STEP
            self.ensemble.wait_for("more writes", lambda goal=goal: load.acknowledged >= goal, PATIENCE_S)
            self.check_ports(member)
            self.remark(f"{member} serves after {load.acknowledged} writes")

    def read_load(self, member, count):
        session = TlsSession(member.address, member.context)
        self.addCleanup(session.close)
        session.call("sync", Writer().text("/").bytes())
        nodes = {}
        for path in "/owned", *(f"/load/{number}" for number in range(count)):
            _, err, reader = session.call("getData", path_body(path))
            self.assertEqual(err, 0, f"{path} on {member}")
            nodes[path] = (reader.buffer(), read_stat(reader))
        return nodes

    def test_there_and_back_loses_no_write_and_no_session(self):
        self.ensemble.start()
        load = Load(self.ensemble, self.servers, self.clients)
        self.addCleanup(load.close)
        session_id = load.client.client_id[0]
        load.start()
        self.check_ports(self.ensemble[1])
        self.replace_all(str(Path(cases.options.server).resolve()), load)
        self.replace_all(cases.options.apache, load)
        load.over.set()
        load.join(PATIENCE_S)
        self.assertNotIn(KazooState.LOST, load.states)
        first, *others = (self.read_load(member, load.acknowledged) for member in self.ensemble)
        self.assertEqual(others, [first, first])
        self.assertEqual(first["/owned"][1]["ephemeralOwner"], session_id)
        self.assertEqual([first[f"/load/{number}"][0] for number in range(load.acknowledged)],
                         [b"%d" % number for number in range(load.acknowledged)])


if __name__ == "__main__":
    mixed.main()
