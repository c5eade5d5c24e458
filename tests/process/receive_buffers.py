#!/usr/bin/env python3
"""Only a few distant clients get a large receive buffer: receive_buffers.py SERVER [--directory DIR] [test names].

real_cgroup.py shows that this keeps a server within a container's limit.
"""
import http.client
import re
import socket
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd_gateway import encode
from harness.greed import framed
from harness.servers import free_port
from harness.wire import Session, Wire, create_body, four_letter, set_body
from response_memory import LIMIT, NO_THREADS, THREADS, TIMEOUT_MS
from slow_senders import FIRST_BYTES, UPLOAD, finish

UNCAPPED = 2  # distant connections of each port, at this limit
GROWN_BYTES = 256 << 10
HOLDERS = 120  # their uploads need more than the free memory
# Its comparison fails, so nothing is stored.
TXN = encode({"compare": [{"key": b"none", "target": "VERSION", "version": 1}],
              "success": [{"request_put": {"key": b"none", "value": bytes(700_000)}}]})


def server_end(client):
    """What the kernel reports of the server's end of a client's socket. Empty during the handshake."""
    pair = f"sport = :{client.getpeername()[1]} and dport = :{client.getsockname()[1]}"
    text = subprocess.run(["ss", "-tminH", pair], capture_output=True, text=True, check=True).stdout
    return text if text.startswith("ESTAB") else ""


def server_buffer(client):
    return int(re.search(r"\brb(\d+)", server_end(client))[1])


class SessionOn(Session):
    """A session on a socket that is connected already."""

    def connect(self, address, timeout):
        return Wire(None, timeout, connected=address)


def write_large(session):
    return session.call("setData", set_body("/value", bytes(1_000_000)))[1] == 0


def write_many(session, size):
    count = 900_000 // size
    session.wire.send_raw(framed("setData", set_body("/value", bytes(size))) * count)
    return {session.reply()[2] for _ in range(count)} == {0}


def send_txn(connection):
    connection.request("POST", "/v3/kv/txn", TXN)
    response = connection.getresponse()
    return response.read() and response.status == 200


class ReceiveBuffers(cases.ServerCase):
    def start(self, settings):
        self.server = self.make_server({"maxSessionTimeout": TIMEOUT_MS, "maxClientCnxns": 0, "forceSync": "no", **LIMIT, **settings}).start()
        self.connect().call("create", create_body("/value"))

    def dial(self, port, is_distant):
        """A distant client's kernel delays the last packet of its handshake by up to 200 ms, which needs no privileges."""
        client = socket.socket()
        self.addCleanup(client.close)
        client.settimeout(120)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, is_distant)
        client.connect(("127.0.0.1", port))
        self.wait_for("the end of the handshake", lambda: server_end(client), 60)
        measured = re.search(r"\bminrtt:([\d.]+)", server_end(client))
        if is_distant or (measured and float(measured[1]) < 1):
            return client
        client.close()  # a busy machine has paused during the handshake, so this client is not nearby
        return self.dial(port, is_distant)

    def connect(self, is_distant=False):
        session = SessionOn(self.dial(self.server.port, is_distant), TIMEOUT_MS, socket_timeout=120)
        self.addCleanup(session.close)
        return session

    def enlarge(self, client, upload):
        """`client` is a socket, and `upload` returns whether it has succeeded."""
        self.wait_for("a larger buffer", lambda: self.assertTrue(upload()) or server_buffer(client) > GROWN_BYTES, 60)

    def assert_capped(self, client, upload):
        initial = server_buffer(client)
        self.assertTrue(all(upload() for _ in range(10)))
        self.assertLessEqual(server_buffer(client), 2 * initial)  # the first read precedes the cap

    def assert_never_grows(self, client, upload):
        initial = server_buffer(client)
        self.assertTrue(all(upload() for _ in range(10)))
        self.assertLessEqual(server_buffer(client), initial)

    def enlarged_session(self):
        session = self.connect(is_distant=True)
        self.enlarge(session.wire.socket, lambda: write_large(session))
        return session

    def check_uploaders(self, settings):
        self.start(settings)
        first = [self.enlarged_session() for _ in range(UNCAPPED)]
        late = self.connect(is_distant=True)
        self.assert_capped(late.wire.socket, lambda: write_large(late))
        first[0].call("closeSession")
        self.wait_for("the end of its connection", lambda: f"Connections: {UNCAPPED + 2}\n" in four_letter(self.server.address, "srvr"))
        self.enlarged_session()

    def test_later_uploaders_are_capped_until_an_earlier_one_leaves(self):
        self.check_uploaders(NO_THREADS)

    def test_uploaders_on_io_threads_are_capped_too(self):
        self.check_uploaders(THREADS)

    def check_nearby_clients(self, settings):
        self.start(settings)
        for _ in range(UNCAPPED + 1):
            nearby = self.connect()
            self.assert_never_grows(nearby.wire.socket, lambda nearby=nearby: write_many(nearby, 10_000) and write_large(nearby))
        for _ in range(UNCAPPED):
            self.enlarged_session()

    def test_nearby_clients_are_capped_from_the_start_and_leave_the_permits_to_distant_ones(self):
        self.check_nearby_clients(NO_THREADS)

    def test_nearby_clients_on_io_threads_are_capped_from_the_start_too(self):
        self.check_nearby_clients(THREADS)

    def test_without_a_limit_a_nearby_client_is_not_capped(self):
        self.start({"paddock.maxMemoryMiB": 0})
        session = self.connect()
        self.enlarge(session.wire.socket, lambda: write_large(session))

    def test_a_buffer_does_not_shrink_while_its_upload_waits(self):
        """The kernel would drop packets, and the client's retransmissions would back off."""
        self.start(NO_THREADS)
        waiting = self.enlarged_session()
        size = server_buffer(waiting.wire.socket)
        holders = [self.connect() for _ in range(HOLDERS)]
        for sender in [*holders, waiting]:
            sender.wire.send_raw(UPLOAD[:FIRST_BYTES])
        self.server.wait_logged("a large request of 127.0.0.1 waits")
        for holder in holders:
            holder.close()
        self.assertEqual(finish(waiting), 0)
        self.assertGreaterEqual(server_buffer(waiting.wire.socket), size)

    def test_a_pipeline_of_smaller_writes_is_capped(self):
        self.start({**NO_THREADS, "paddock.maxRequestsPerConnection": 1})  # so that the pipeline waits
        for _ in range(UNCAPPED):
            self.enlarged_session()
        late = self.connect(is_distant=True)
        self.assert_capped(late.wire.socket, lambda: write_many(late, 30_000))

    def test_nearby_clients_and_later_uploaders_on_etcds_port_are_capped(self):
        port = free_port()
        self.start({**NO_THREADS, "paddock.etcd.port": port, "paddock.etcd.requestTimeoutMs": 60_000})
        self.server.wait_logged("event=etcd_ready ")
        nearby = [(False, self.assert_never_grows)] * (UNCAPPED + 1)
        for is_distant, check in [*nearby, *[(True, self.enlarge)] * UNCAPPED, (True, self.assert_capped)]:
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
            connection.sock = self.dial(port, is_distant)
            check(connection.sock, lambda connection=connection: send_txn(connection))


if __name__ == "__main__":
    cases.main()
