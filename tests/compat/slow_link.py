#!/usr/bin/env python3
"""aiozk, kazoo and the Java client keep their connection during and after a write that arrives slowly.

  slow_link.py PADDOCKD [--directory DIR] [test names]
"""
import asyncio
import socket
import sys
import time
from pathlib import Path

from kazoo.client import KazooClient

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import fetch, run
from harness.proxy import Proxy
from harness.servers import SHORT_RUN, apache_classpath

TIMEOUT_S = 12
VALUE_BYTES = 900_000
SMALL_BUFFER = 16 << 10
# The server sends an unrequested ping response after 0.65 session timeouts without output.
UPLOADS_S = [share * TIMEOUT_S for share in (0.8, 1.15, 1.45)]


class SlowLink(Proxy):
    """Takes `upload_s` to pass a value to the server, and counts its connections."""

    def __init__(self, target, upload_s):
        self.connections = 0
        self._bytes_per_s = VALUE_BYTES / upload_s
        super().__init__(target)
        self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, SMALL_BUFFER)

    def _connect(self):
        self.connections += 1
        return super()._connect()

    def _pump(self, pair, source, sink, replies):
        if replies:
            super()._pump(pair, source, sink, replies)
            return
        free_at = 0
        try:
            while data := source.recv(SMALL_BUFFER):
                # A late wake-up is made up for, but an idle link saves nothing.
                free_at = max(free_at, time.monotonic() - 0.1) + len(data) / self._bytes_per_s
                time.sleep(max(0, free_at - time.monotonic()))
                sink.sendall(data)
        except OSError:
            pass
        self._close(pair)


class SlowUploads(cases.ServerCase):
    def check(self, write_and_idle, connections=1):
        """`write_and_idle` writes a value through the address that it gets, and then does nothing for a session timeout."""
        server = self.make_server({"tickTime": 2000}).start()
        for upload_s in UPLOADS_S:
            with self.subTest(upload_s=upload_s):
                link = SlowLink(server.address, upload_s)
                self.addCleanup(link.close)
                write_and_idle(link.address)
                self.assertEqual(link.connections, connections)

    def test_aiozk(self):
        sys.path.insert(0, str(fetch("aiozk", "0.32.0")))
        from aiozk import ZKClient

        async def write_and_idle(address):
            client = ZKClient(address, session_timeout=TIMEOUT_S)
            await client.start()
            with self.assertNoLogs("aiozk.connection", "WARNING"):
                await client.create("/aiozk-", bytes(VALUE_BYTES), sequential=True)
                await asyncio.sleep(TIMEOUT_S)
            await client.close()
        # aiozk first asks for the server's version on a connection of its own.
        self.check(lambda address: asyncio.run(asyncio.wait_for(write_and_idle(address), 10 * TIMEOUT_S)), connections=2)

    def test_kazoo(self):
        def write_and_idle(address):
            client = KazooClient(address, timeout=TIMEOUT_S)
            client.start()
            try:
                # Otherwise the kernel takes the whole value, and kazoo gives up on its ping, also with ZooKeeper.
                client._connection._socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, SMALL_BUFFER)
                client.create("/kazoo-", bytes(VALUE_BYTES), sequence=True)
                time.sleep(TIMEOUT_S)
            finally:
                client.stop()
        self.check(write_and_idle)

    def test_java(self):
        self.check(lambda address: run("java", *SHORT_RUN, "-cp", apache_classpath(), Path(__file__).with_name("SlowUpload.java"),
                                       address, TIMEOUT_S * 1000, VALUE_BYTES))


if __name__ == "__main__":
    cases.main()
