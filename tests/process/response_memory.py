#!/usr/bin/env python3
"""Unsent responses share the tree's values and are bounded: response_memory.py SERVER [--directory DIR] [test names]."""
import os
import select
import signal
import socket
import ssl
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.greed import multi
from harness.http import ask
from harness.jute import Writer
from harness.keys import Keys
from harness.servers import free_port
from harness.tls import TlsWire
from harness.wire import (
    OPS,
    Closed,
    Session,
    Wire,
    create_body,
    path_body,
    read_stat,
    set_body,
)

LIMIT = {"paddock.maxMemoryMiB": 128}
THREADS = {"paddock.ioThreads": 2, "paddock.ioThreadsMinConnections": 0}
NO_THREADS = {"paddock.ioThreads": 0}
TIMEOUT_MS = 600_000
SSL_OP_NO_ENCRYPT_THEN_MAC = 1 << 19


class SlowReader(Session):
    """A session whose socket holds little, so that the responses wait in the server."""

    def __init__(self, address, context=None):
        self.context = context
        super().__init__(address, TIMEOUT_MS, socket_timeout=120)

    def connect(self, address, timeout):
        wire = TlsWire(address, timeout, self.context) if self.context else Wire(address, timeout)
        wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 << 10)
        return wire

    def pipeline(self, requests):
        frames = []
        for op, body in requests:
            self.xid += 1
            frames.append(struct.pack(">iii", len(body) + 8, self.xid, OPS[op]) + body)
        self.wire.send_raw(b"".join(frames))


def anonymous_peak_mib(server):
    lines = Path(f"/proc/{server.pid}/status").read_text().splitlines()
    kib = {line.split(":")[0]: int(line.split()[1]) for line in lines if line.startswith(("VmHWM", "RssFile"))}
    return (kib["VmHWM"] - kib["RssFile"]) >> 10


class ResponseMemory(cases.ServerCase):
    def start(self, settings):
        self.server = self.make_server({"maxSessionTimeout": TIMEOUT_MS, "admin.enableServer": "true", "admin.serverAddress": "127.0.0.1",
                                        "admin.serverPort": free_port(), **settings}).start()
        self.writer = self.connect()

    def connect(self, address=None, context=None):
        session = SlowReader(address or self.server.address, context)
        self.addCleanup(session.close)
        return session

    def write(self, op, body):
        self.assertEqual(self.writer.call(op, body)[1], 0)

    def metric(self, name):
        lines = ask(self.server.settings["admin.serverPort"], "/metrics").text.splitlines()
        return next(int(float(line.split()[1])) for line in lines if line.startswith(name + " "))

    def wait_for_backlog(self, readers):
        self.wait_for("responses for all readers", lambda: all(reader.wire.readable() for reader in readers), 60)

    def check_sharing(self, address=None, context=None):
        """Copies of what the readers are sent would take 190 MB, of which their sockets hold at most half."""
        old, new = os.urandom(900_000), os.urandom(900_000)
        names = [f"{number:04}" + "n" * 400 for number in range(2000)]
        self.write("create", create_body("/value", old))
        self.write("create", create_body("/list"))
        self.write("multi", multi("create", [create_body("/list/" + name) for name in names]))
        self.writer.call("getChildren", path_body("/list"))
        readers = [self.connect(address, context) for _ in range(24)]
        for reader in readers:
            reader.pipeline([("getData", path_body("/value")), ("getChildren", path_body("/list"))] * 4)
            reader.submit("setData", set_body("/", b""))
        self.wait_for("all requests read", lambda: read_stat(self.writer.call("exists", path_body("/"))[2])["version"] == len(readers), 60)
        self.write("setData", set_body("/value", new))
        self.write("delete", Writer().text("/list/" + names[0]).int(-1).bytes())
        self.writer.call("getChildren", path_body("/list"))
        self.assertIn(self.metric("paddock_unsent_response_bytes"), range(1_700_000, 1_900_000))
        encoded = b"".join(Writer().text(name).bytes() for name in names)
        for reader in readers:
            for _ in range(4):
                self.assertTrue(reader.reply()[3].buffer() == old)
                self.assertTrue(reader.wire.frame()[20:] == encoded)
            self.assertEqual(reader.reply()[2], 0)
        self.assertTrue(readers[0].call("getData", path_body("/value"))[2].buffer() == new)
        self.wait_for("freed responses", lambda: self.metric("paddock_unsent_response_bytes") == 0)
        self.assertLess(anonymous_peak_mib(self.server), 48)

    def start_with_tls(self, settings):
        """Returns the secure address and a client's context."""
        keys = Keys(self.directory / "keys")
        port = free_port()
        keys.issue("server", "/CN=server")
        keys.issue("bob", "/CN=bob")
        self.start({"secureClientPort": port, "secureClientPortAddress": "127.0.0.1", "ssl.keyStore.location": keys.store("server"),
                    "ssl.trustStore.location": keys.ca, **settings})
        return ("127.0.0.1", port), keys.context("bob")

    def test_readers_share_a_value_and_a_list_and_get_them_as_they_were(self):
        self.start(NO_THREADS)
        self.check_sharing()

    def test_they_share_with_tls(self):
        self.check_sharing(*self.start_with_tls(NO_THREADS))

    def test_they_share_with_tls_on_io_threads(self):
        self.check_sharing(*self.start_with_tls(THREADS))

    def test_a_long_response_outlasts_a_full_socket_with_a_cbc_cipher(self):
        """Without encrypt-then-MAC, which Java lacks, OpenSSL encrypts several records of a long write at once."""
        suites = "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256"
        address, context = self.start_with_tls({"ssl.ciphersuites": suites, **NO_THREADS})
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.options |= SSL_OP_NO_ENCRYPT_THEN_MAC
        context.set_ciphers("ECDHE-RSA-AES128-SHA256:ECDHE-ECDSA-AES128-SHA256")
        self.write("create", create_body("/small", b"x" * 15_000))
        reader = self.connect(address, context)
        reader.submit("multiRead", multi("getData", [path_body("/small")] * 800))
        self.wait_for("a full socket", lambda: self.metric("paddock_unsent_response_bytes") > 0, 60)
        self.assertGreater(len(reader.reply()[3].data), 12_000_000)

    def test_the_kernel_holds_little_for_a_slow_reader(self):
        """A control group is charged for socket buffers too."""
        self.start(LIMIT)
        self.write("create", create_body("/value", bytes(800_000)))
        reader = self.connect()
        reader.pipeline([("getData", path_body("/value"))] * 4)
        self.wait_for_backlog([reader])
        for _ in range(10):  # each takes a round of the loop, in which the server can write again
            self.writer.call("exists", path_body("/"))
        peer = f":{reader.wire.socket.getsockname()[1]:04X}"
        rows = [line.split() for table in Path("/proc/net").glob("tcp*") for line in table.read_text().splitlines()[1:]]
        queued, = (int(row[4].split(":")[0], 16) for row in rows if row[1].endswith(f":{self.server.port:04X}") and row[2].endswith(peer))
        self.assertLess(queued, 512 << 10)

    def test_many_stalled_readers_of_small_values_stay_bounded_and_delay_nobody(self):
        self.start(LIMIT)
        value = os.urandom(15_000)
        self.write("create", create_body("/small", value))
        self.write("create", create_body("/large", b"x" * 500_000))
        readers = [self.connect() for _ in range(40)]
        for reader in readers:
            # The reads wait for the write, and are then answered all at once.
            reader.pipeline([("setData", set_body("/", b""))] + [("getData", path_body("/small"))] * 1000)
        self.wait_for_backlog(readers)
        self.wait_for("a full budget", lambda: self.metric("paddock_unsent_response_bytes") >= 16 << 20, 60)
        for _ in range(100):
            self.write("setData", set_body("/", b"bystander"))
            self.assertEqual(len(self.writer.call("getData", path_body("/large"))[2].buffer()), 500_000)
        self.assertEqual(readers[0].reply()[2], 0)
        self.assertTrue(all(readers[0].reply()[3].buffer() == value for _ in range(1000)))
        self.assertLess(anonymous_peak_mib(self.server), 64)
        self.assertEqual(self.metric("paddock_slow_readers_closed_total"), 0)

    def test_a_large_read_gets_the_memory_of_a_reader_that_has_stalled(self):
        self.start(LIMIT)
        self.write("create", create_body("/small", b"x" * 15_000))
        stalled = self.connect()
        stalled.submit("multiRead", multi("getData", [path_body("/small")] * 1800))
        self.wait_for_backlog([stalled])
        _, error, reply = self.writer.call("multiRead", multi("getData", [path_body("/small")] * 100))
        self.assertEqual(error, 0)
        self.assertGreater(len(reply.data), 1_500_000)
        self.server.wait_logged("a large read of 127.0.0.1 waits")
        self.server.wait_logged("connection is closed: other clients wait")
        self.assertRaises(Closed, stalled.wire.frame)

    def test_a_stalled_reader_keeps_only_so_many_changed_values(self):
        self.start(LIMIT)
        self.write("create", create_body("/hot", b"x" * 900_000))
        stalled = self.connect()
        stalled.pipeline([("getData", path_body("/hot"))])
        with self.assertRaises(Closed):
            for _ in range(200):
                stalled.pipeline([("setData", set_body("/hot", b"y" * 900_000)), ("getData", path_body("/hot"))])
        self.server.wait_logged("a large read of 127.0.0.1 waits")
        self.server.wait_logged("connection is closed: (other clients wait|too many values have changed)")
        self.write("setData", set_body("/hot", b"z" * 900_000))
        self.assertLess(anonymous_peak_mib(self.server), 100)

    def check_reset_when_cut_off(self, settings):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"maxSessionTimeout": TIMEOUT_MS, **settings})
        self.addCleanup(ensemble.kill)
        ensemble.start()
        reader = self.writer = self.connect(ensemble[1].address)
        self.write("create", create_body("/value", b"x" * 500_000))
        reader.submit("multiRead", multi("getData", [path_body("/value")] * 2))
        self.wait_for_backlog([reader])
        for other in (2, 3):
            ensemble[other].process.send_signal(signal.SIGSTOP)
        # An orderly close could not pass the response, which the client does not read.
        errors = select.poll()
        errors.register(reader.wire.socket, select.POLLERR)
        self.assertTrue(errors.poll(60_000))
        self.assertRaises(Closed, reader.wire.frame)

    def test_a_server_that_is_cut_off_discards_its_queued_responses(self):
        self.check_reset_when_cut_off(NO_THREADS)

    def test_it_discards_them_on_io_threads_and_without_transparent_failover(self):
        self.check_reset_when_cut_off({"paddock.transparentFailover": "false", **THREADS})

    def check_sending_before_reading(self, settings):
        """kazoo does not read while it sends."""
        self.start({"paddock.maxMemoryMiB": 256, **settings})
        large, small = os.urandom(700_000), os.urandom(10_000)
        paths = [f"/v{number}" for number in range(20)]
        for path in paths:
            self.write("create", create_body(path, large))
        self.write("create", create_body("/small", small))
        reads = [("getData", path_body(path)) for path in paths + ["/small"] * 1000]
        self.writer.pipeline(reads + [("setData", set_body(path, large[::-1])) for path in paths])
        self.assertTrue([self.writer.reply()[3].buffer() for _ in reads] == [large] * 20 + [small] * 1000)
        self.assertEqual([self.writer.reply()[2] for _ in paths], [0] * 20)

    def test_a_client_that_reads_only_after_it_has_sent_makes_progress(self):
        self.check_sending_before_reading(NO_THREADS)

    def test_it_makes_progress_on_io_threads(self):
        self.check_sending_before_reading(THREADS)


if __name__ == "__main__":
    cases.main()
