#!/usr/bin/env python3
"""Clients that are turned away: what the server's log says of it, with address, reason and setting, and what mntr counts.

  turned_away.py SERVER [--directory DIR] [test names]
"""
import resource
import socket
import ssl
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import security
from harness import cases
from harness.cases import ServerCase
from harness.jute import Writer
from harness.keys import Keys
from harness.servers import free_port
from harness.wire import OPS, Closed, Session, create_body, path_body

REQUIRES_AUTH = -124


class TurnedAway(ServerCase):
    def count(self, server, name, least=1):
        """mntr is asked on a connection of its own."""
        value = int(server.metrics()[name])
        self.assertGreaterEqual(value, least, name)
        return value

    def assert_closed(self, address, said):
        with socket.create_connection(address, timeout=20) as client:
            client.sendall(said)
            try:
                self.assertEqual(client.recv(100), b"")
            except ConnectionResetError:
                pass

    def test_too_many_connections_of_one_address(self):
        server = self.make_server({"maxClientCnxns": 5}).start()
        held = [socket.create_connection(server.address, timeout=20) for _ in range(40)]
        for late in held[10:]:
            try:
                self.assertEqual(late.recv(1), b"")
            except ConnectionResetError:
                pass
        server.wait_logged(r"127\.0\.0\.1 is rejected: too many connections: it has 5, and maxClientCnxns=5")
        self.assertEqual(server.log_path.read_text().count("maxClientCnxns=5"), 1, "one line is enough for a while")
        for each in held:
            each.close()
        server.wait_ready()
        self.count(server, "connection_rejected", 30)

    def test_another_protocol_on_the_plain_port(self):
        server = self.make_server().start()
        self.assert_closed(server.address, b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        server.wait_logged(r"127\.0\.0\.1 is rejected: it speaks HTTP on clientPort")
        self.count(server, "paddock_other_protocol")

    def test_tls_on_the_plain_port(self):
        server = self.make_server().start()
        context = ssl.create_default_context()
        with self.assertRaises(OSError), socket.create_connection(server.address, timeout=20) as client:
            context.wrap_socket(client, server_hostname="localhost")
        server.wait_logged(r"127\.0\.0\.1 is rejected: it speaks TLS on clientPort; .*secureClientPort")

    def start_secure(self, settings=None):
        """The server, and its address for TLS."""
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server")
        secure = ("127.0.0.1", free_port())
        server = self.make_server({"secureClientPort": secure[1], "ssl.keyStore.location": keys.store("server"),
                                   "ssl.trustStore.location": keys.ca, **(settings or {})})
        return server.start(), secure

    def test_plain_on_the_port_for_tls(self):
        server, secure = self.start_secure()
        with self.assertRaises((Closed, OSError)):
            Session(secure)
        server.wait_logged(r"127\.0\.0\.1 is rejected: it does not speak TLS on secureClientPort")
        self.count(server, "unsuccessful_handshake")

    def test_who_has_seen_more_than_the_server_holds(self):
        server = self.make_server().start()
        with self.assertRaises((Closed, OSError)):
            Session(server.address, last_zxid=1 << 40)
        server.wait_logged(r"event=client_refused reason=\"it is ahead: it has seen zxid 0x10000000000, and this server is at "
                           r"0x.*address=127\.0\.0\.1")
        self.count(server, "paddock_clients_refused_ahead")

    def test_a_login_without_its_section(self):
        server = self.make_server().start()
        session = Session(server.address)
        session.wire.send(struct.pack(">ii", 1, OPS["sasl"]) + Writer().int(0).bytes())
        self.assertEqual(session.reply()[2], 0)
        server.wait_logged(r"no login is configured.*java\.security\.auth\.login\.config.*address=127\.0\.0\.1")
        self.count(server, "paddock_clients_refused_no_login")

    def test_without_a_login_that_is_demanded_the_server_starts_and_refuses(self):
        """As Apache ZooKeeper's, which passes this but for the log."""
        server = self.make_server(dict(security.SASL_PROVIDER, sessionRequireClientSASLAuth="true")).start()
        session = Session(server.address)
        self.assertEqual(session.call("getData", path_body("/"))[1], REQUIRES_AUTH)
        if not self.is_apache:
            server.wait_logged("it sent a request before it authenticated by sasl")
            server.wait_logged("no client can log in: java.security.auth.login.config is not set")
            self.count(server, "paddock_clients_refused_unproved")

    def test_more_that_begin_than_there_are_tokens(self):
        server = self.make_server({"connection_throttle_tokens": 1, "connection_throttle_fill_time": 1000000}).start()
        Session(server.address)
        with self.assertRaises((Closed, OSError)):
            Session(server.address)
        server.wait_logged(r"connection_throttle_tokens are used up.*address=127\.0\.0\.1")
        self.count(server, "paddock_clients_refused_throttled")

    def test_more_handshakes_than_are_allowed(self):
        server, secure = self.start_secure({"netty.server.outstandingHandshake.limit": 1})
        with socket.create_connection(secure), socket.create_connection(secure, timeout=20) as late:
            self.assertEqual(late.recv(1), b"")
            server.wait_logged(r"127\.0\.0\.1 is rejected: 1 TLS handshakes.*netty\.server\.outstandingHandshake\.limit=1")

    def test_a_server_without_a_leader(self):
        members = {f"server.{n}": f"127.0.0.1:{free_port()}:{free_port()}" for n in (1, 2, 3)}
        server = self.make_server({"initLimit": 10, "syncLimit": 5, **members})
        (server.directory / "data").mkdir(parents=True)
        (server.directory / "data" / "myid").write_text("1\n")
        server.start(wait=False)
        server.wait_logged("event=listening")
        with self.assertRaises((Closed, OSError)):
            Session(server.address)
        server.wait_logged(r"this server does not serve clients now: it has no leader.*address=127\.0\.0\.1")

    def test_no_descriptor_is_left(self):
        server = self.make_server().start()
        resource.prlimit(server.pid, resource.RLIMIT_NOFILE, (128, 128))
        held = []
        for _ in range(128):
            held.append(socket.create_connection(server.address, timeout=20))
        server.wait_logged(r"no file descriptor is left with \d+ connections open; raise the limit of open files")
        for each in held:
            each.close()
        server.wait_ready()
        self.count(server, "paddock_out_of_descriptors")

    def test_a_drop_is_counted_and_a_close_is_not(self):
        server = self.make_server().start()
        before = self.count(server, "connection_drop_count", 0)
        leaver = Session(server.address)
        self.assertEqual(leaver.call("create", create_body("/a"))[1], 0)
        leaver.call("closeSession")
        with self.assertRaises(Closed):
            leaver.wire.frame()
        leaver.wire.close()
        self.assertEqual(self.count(server, "connection_drop_count", 0), before)
        lost = Session(server.address)
        lost.wire.close()
        server.wait_ready()
        while self.count(server, "connection_drop_count", 0) == before:
            pass
        self.assertEqual(self.count(server, "connection_drop_count"), before + 1)


if __name__ == "__main__":
    cases.main()
