#!/usr/bin/python3
"""Only a few clients get a large receive buffer: receive_buffers.py SERVER [--directory DIR] [test names].

real_cgroup.py shows that this keeps a server within a container's limit.
"""
import http.client
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd_gateway import encode
from harness.greed import framed
from harness.servers import free_port
from harness.wire import Session, create_body, four_letter, set_body
from response_memory import LIMIT, NO_THREADS, THREADS, TIMEOUT_MS
from slow_senders import FIRST_BYTES, UPLOAD, finish

UNCAPPED = 2  # connections of each port, at this limit
GROWN_BYTES = 256 << 10
HOLDERS = 120  # their uploads need more than the free memory
# Its comparison fails, so nothing is stored.
TXN = encode({"compare": [{"key": b"none", "target": "VERSION", "version": 1}],
              "success": [{"request_put": {"key": b"none", "value": bytes(700_000)}}]})


def server_buffer(client):
    """The size of the receive buffer at the server's end of a client's socket."""
    pair = f"sport = :{client.getpeername()[1]} and dport = :{client.getsockname()[1]}"
    text = subprocess.run(["ss", "-tmnH", pair], capture_output=True, text=True, check=True).stdout
    return int(re.search(r"\brb(\d+)", text)[1])


def write_large(session):
    return session.call("setData", set_body("/value", bytes(1_000_000)))[1] == 0


def send_txn(connection):
    connection.request("POST", "/v3/kv/txn", TXN)
    response = connection.getresponse()
    return response.read() and response.status == 200


class ReceiveBuffers(cases.ServerCase):
    def start(self, settings):
        self.server = self.make_server({"maxSessionTimeout": TIMEOUT_MS, "maxClientCnxns": 0, "forceSync": "no", **LIMIT, **settings}).start()
        self.connect().call("create", create_body("/value"))

    def connect(self):
        session = Session(self.server.address, TIMEOUT_MS, socket_timeout=120)
        self.addCleanup(session.close)
        return session

    def enlarge(self, client, upload):
        """`client` is a socket, and `upload` returns whether it has succeeded."""
        self.wait_for("a larger buffer", lambda: self.assertTrue(upload()) or server_buffer(client) > GROWN_BYTES, 60)

    def assert_capped(self, client, upload):
        initial = server_buffer(client)
        self.assertTrue(all(upload() for _ in range(10)))
        self.assertLessEqual(server_buffer(client), 2 * initial)  # the first read precedes the cap

    def enlarged_session(self):
        session = self.connect()
        self.enlarge(session.wire.socket, lambda: write_large(session))
        return session

    def check_uploaders(self, settings):
        self.start(settings)
        first = [self.enlarged_session() for _ in range(UNCAPPED)]
        late = self.connect()
        self.assert_capped(late.wire.socket, lambda: write_large(late))
        first[0].call("closeSession")
        self.wait_for("the end of its connection", lambda: f"Connections: {UNCAPPED + 2}\n" in four_letter(self.server.address, "srvr"))
        self.enlarged_session()

    def test_later_uploaders_are_capped_until_an_earlier_one_leaves(self):
        self.check_uploaders(NO_THREADS)

    def test_uploaders_on_io_threads_are_capped_too(self):
        self.check_uploaders(THREADS)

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
        def write():
            late.wire.send_raw(framed("setData", set_body("/value", bytes(30_000))) * 30)
            return {late.reply()[2] for _ in range(30)} == {0}

        self.start({**NO_THREADS, "paddock.maxRequestsPerConnection": 1})  # so that the pipeline waits
        for _ in range(UNCAPPED):
            self.enlarged_session()
        late = self.connect()
        self.assert_capped(late.wire.socket, write)

    def test_later_uploaders_on_etcds_port_are_capped(self):
        port = free_port()
        self.start({**NO_THREADS, "paddock.etcd.port": port, "paddock.etcd.requestTimeoutMs": 60_000})
        self.server.wait_logged("event=etcd_ready ")
        for number in range(UNCAPPED + 1):
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
            self.addCleanup(connection.close)
            connection.connect()
            check = self.enlarge if number < UNCAPPED else self.assert_capped
            check(connection.sock, lambda connection=connection: send_txn(connection))


if __name__ == "__main__":
    cases.main()
