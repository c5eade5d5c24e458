#!/usr/bin/python3
"""A client that must wait for memory gets a small receive buffer: receive_buffers.py SERVER [--directory DIR] [test names].

real_cgroup.py shows that this keeps a server within a container's limit.
"""
import http.client
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd_gateway import encode
from harness.greed import framed
from harness.servers import free_port
from harness.wire import Session, create_body, set_body
from response_memory import LIMIT, NO_THREADS, THREADS, TIMEOUT_MS
from slow_senders import FIRST_BYTES, UPLOAD, finish

CAP = 128 << 10
UNCAPPED_UPLOADERS = 16  # at this limit
HOLDERS = 120  # their uploads need more than the free memory
# Its comparison fails, so nothing is stored.
TXN = encode({"compare": [{"key": b"none", "target": "VERSION", "version": 1}],
              "success": [{"request_put": {"key": b"none", "value": bytes(700_000)}}]})


def server_buffer(client):
    """The size of the receive buffer at the server's end of a client's socket."""
    pair = f"sport = :{client.getpeername()[1]} and dport = :{client.getsockname()[1]}"
    text = subprocess.run(["ss", "-tmnH", pair], capture_output=True, text=True, check=True).stdout
    return int(re.search(r"\brb(\d+)", text)[1])


class ReceiveBuffers(cases.ServerCase):
    def start(self, settings):
        self.server = self.make_server({"maxSessionTimeout": TIMEOUT_MS, "maxClientCnxns": 0, "forceSync": "no", **LIMIT, **settings}).start()
        self.connect().call("create", create_body("/value"))

    def connect(self):
        session = Session(self.server.address, TIMEOUT_MS, socket_timeout=120)
        self.addCleanup(session.close)
        return session

    def enlarge(self, client, upload):
        """Uploads without waiting for anybody, until the kernel has enlarged the buffer."""
        self.wait_for("a larger buffer", lambda: self.assertTrue(upload()) or server_buffer(client) > CAP, 60)

    def enlarged_session(self):
        session = self.connect()
        self.enlarge(session.wire.socket, lambda: session.call("setData", set_body("/value", bytes(1_000_000)))[1] == 0)
        return session

    def check_uploads(self, settings):
        self.start(settings)
        waiting, idle = self.enlarged_session(), self.enlarged_session()
        holders = [self.connect() for _ in range(HOLDERS)]
        for holder in holders:
            holder.wire.send_raw(UPLOAD[:FIRST_BYTES])
        self.server.wait_logged("a large request of 127.0.0.1 waits")
        waiting.wire.send_raw(UPLOAD[:FIRST_BYTES])
        self.wait_for("the cap", lambda: server_buffer(waiting.wire.socket) == CAP)
        self.assertGreater(server_buffer(idle.wire.socket), CAP)
        for holder in holders:
            holder.close()
        self.assertEqual(finish(waiting), 0)

    def test_an_upload_that_waits_is_capped_and_completes(self):
        self.check_uploads(NO_THREADS)

    def test_an_upload_on_an_io_thread_is_capped_too(self):
        self.check_uploads(THREADS)

    def test_only_some_of_the_clients_that_upload_get_a_large_buffer(self):
        self.start(NO_THREADS)
        sessions = [self.enlarged_session() for _ in range(UNCAPPED_UPLOADERS)]
        late = self.connect()
        for _ in range(10):
            self.assertEqual(late.call("setData", set_body("/value", bytes(1_000_000)))[1], 0)
        self.assertEqual(server_buffer(late.wire.socket), CAP)
        sessions[0].call("closeSession")
        self.enlarged_session()

    def test_a_crowd_that_pipelines_smaller_writes_is_capped(self):
        self.start(NO_THREADS)
        sessions = [self.enlarged_session() for _ in range(8)]
        writes = framed("setData", set_body("/value", bytes(30_000))) * 100

        def write(session):
            session.wire.send_raw(writes)
            return {session.reply()[2] for _ in range(100)}

        def is_any_capped():
            with ThreadPoolExecutor(len(sessions)) as pool:
                self.assertEqual(set().union(*pool.map(write, sessions)), {0})
            return any(server_buffer(session.wire.socket) == CAP for session in sessions)
        self.wait_for("the cap", is_any_capped, 60)

    def begin_txn(self, connection):
        connection.putrequest("POST", "/v3/kv/txn")
        connection.putheader("Content-Length", len(TXN))
        connection.endheaders(TXN[:FIRST_BYTES])
        return connection

    def finish_txn(self, connection):
        connection.send(TXN[FIRST_BYTES:])
        response = connection.getresponse()
        return response.read() and response.status == 200

    def test_an_upload_on_etcds_port_is_capped_and_completes(self):
        port = free_port()
        self.start({**NO_THREADS, "paddock.etcd.port": port, "paddock.etcd.requestTimeoutMs": 60_000})
        self.server.wait_logged("event=etcd_ready ")
        waiting, *holders = (http.client.HTTPConnection("127.0.0.1", port, timeout=120) for _ in range(HOLDERS))
        self.addCleanup(waiting.close)
        waiting.connect()
        self.enlarge(waiting.sock, lambda: self.finish_txn(self.begin_txn(waiting)))
        for holder in holders:
            self.addCleanup(holder.close)
            self.begin_txn(holder)
        self.server.wait_logged("event=etcd_client ")
        self.begin_txn(waiting)
        self.wait_for("the cap", lambda: server_buffer(waiting.sock) == CAP)
        for holder in holders:
            holder.close()
        self.assertTrue(self.finish_txn(waiting))


if __name__ == "__main__":
    cases.main()
