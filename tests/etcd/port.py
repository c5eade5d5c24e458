#!/usr/bin/env python3
"""The etcd port of one server: bad input, TLS, shutdown and mistakes in its settings. Needs no outside client.

  port.py PADDOCKD [--directory DIR] [test names]
"""
import contextlib
import re
import signal
import socket
import ssl
import struct
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PATIENT, start_cluster
from harness.etcd_gateway import EtcdError, Gateway
from harness.keys import Keys
from harness.servers import free_port

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, CONTINUATION = 0, 1, 3, 4, 6, 7, 9
END_STREAM, END_HEADERS = 1, 4


def frame(kind, flags=0, stream=0, payload=b""):
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS)


def request_head(stream, method="KV/Put", flags=END_HEADERS, more=None):
    fields = {":method": "POST", ":scheme": "http", ":authority": "test", ":path": f"/etcdserverpb.{method}",
              "content-type": "application/grpc", **(more or {})}
    return frame(HEADERS, flags, stream, b"".join(
        bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode() for name, value in fields.items()))


def call(stream, message, method="KV/Put"):
    body = struct.pack(">BI", 0, len(message)) + message
    pieces = [frame(DATA, 0, stream, body[at:at + 16384]) for at in range(0, len(body), 16384)]
    return request_head(stream, method) + b"".join(pieces) + frame(DATA, END_STREAM, stream)


def field(number, content):
    size, length = len(content), b""
    while size >= 128:
        length, size = length + bytes([size & 127 | 128]), size >> 7
    return bytes([number << 3 | 2]) + length + bytes([size]) + content


def frames_of(connection):
    """Yields (type, flags, stream, payload) until the server closes the connection."""
    with connection.makefile("rb") as source:
        while len(head := source.read(9)) == 9:
            yield (*struct.unpack(">BBI", head[3:]), source.read(int.from_bytes(head[:3], "big")))


def response_of(connection, stream):
    """Returns the body of a response, which is empty after an error."""
    body = b""
    for kind, flags, number, payload in frames_of(connection):
        if number == stream and kind == DATA:
            body += payload
        if number == stream and kind == HEADERS and flags & END_STREAM:
            return body
    raise AssertionError("the connection was closed")


class PortCase(cases.ServerCase):
    def configure(self, settings=None):
        self.address = ("127.0.0.1", free_port())
        self.server = self.make_server({"paddock.etcd.port": self.address[1], **(settings or {})})
        self.client = Gateway(self.address)
        return self.server

    def connect(self):
        return self.enterContext(socket.create_connection(self.address, timeout=120))


class BadInput(PortCase):
    def peak_memory(self):
        return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.server.pid}/status").read_text())[1]) << 10

    def assert_disconnected(self, data):
        with self.connect() as connection, contextlib.suppress(ConnectionError):
            connection.sendall(data)
            while connection.recv(1 << 16):
                pass

    def test_broken_frames_and_floods_close_only_their_connection(self):
        self.configure({"paddock.etcd.maxStreams": 100, "paddock.ioThreads": 1}).start()
        self.client.put("kept", "1")
        watch = self.enterContext(self.client.watch("kept"))
        before = self.peak_memory()
        streams = range(1, 60_000, 2)
        inputs = {
            "a ZooKeeper client": struct.pack(">i", 45) + bytes(45),
            "a TLS client": b"\x16\x03\x01\x00\x05hello",
            "a wrong preface": b"PRI * HTTP/2.0\r\n\r\nXX\r\n\r\n",
            "an oversized frame": PREFACE + frame(HEADERS, END_HEADERS, 1, bytes(20_000)),
            "broken header compression": PREFACE + frame(HEADERS, END_HEADERS, 1, b"\xff" * 20),
            "data without a stream": PREFACE + frame(DATA, 0, 0, b"x"),
            "pings": PREFACE + frame(PING, payload=bytes(8)) * 200_000,
            "settings": PREFACE + frame(SETTINGS) * 200_000,
            "empty data": PREFACE + request_head(1) + frame(DATA, 0, 1) * 200_000,
            "continuations": PREFACE + request_head(1, flags=0) + frame(CONTINUATION, 0, 1) * 200_000,
            "streams": PREFACE + frame(SETTINGS, 1) + b"".join(map(request_head, streams)),
            "endless HTTP headers": b"GET / HTTP/1.1\r\n" + b"X: y\r\n" * 100_000,
        }
        for name, data in inputs.items():
            with self.subTest(name):
                self.assert_disconnected(data)
        with self.connect() as connection, contextlib.suppress(ConnectionError):
            connection.sendall(PREFACE + b"".join(request_head(n, "Watch/Watch") + frame(RST_STREAM, 0, n, b"\0\0\0\x08")
                                                  for n in streams))
        self.client.put("kept", "2")
        self.assertEqual(watch.events(1)[0]["kv"]["value"], "2")
        self.assertLess(self.peak_memory() - before, 64 << 20)
        self.server.wait_logged("event=etcd_client .*ZooKeeper clients must use the client port")

    def test_rejected_streams_are_logged_at_a_limited_rate(self):
        self.configure({"paddock.ioThreads": 1}).start()
        connection = self.connect()
        malformed = b"".join(request_head(stream, more={"Token": "secret"}) for stream in range(1, 400, 2))
        connection.sendall(PREFACE + malformed + call(401, field(1, b"key")))
        self.assertNotEqual(response_of(connection, 401), b"")
        self.server.wait_logged("event=etcd_client .*rejected a stream from 127.0.0.1 .*'Token' has an upper-case letter")
        log = self.server.log_path.read_text()
        self.assertLess(log.count("rejected a stream"), 20)
        self.assertNotIn("secret", log)

    def test_a_bad_request_gets_an_error_and_its_connection_goes_on(self):
        self.configure().start()
        nested = b""
        for _ in range(5000):
            nested = field(2, field(4, nested))
        connection = self.connect()
        connection.sendall(PREFACE)
        for stream, request in {1: call(1, b"\x0a\x7f"), 3: call(3, nested, "KV/Txn"), 5: call(5, b"", "KV/Nothing"),
                                7: request_head(7) + frame(DATA, 0, 7, b"\0\xff\xff\xff\xff")}.items():
            connection.sendall(request)
            self.assertEqual(response_of(connection, stream), b"")
        connection.sendall(call(9, field(1, b"key") + field(2, b"value")))
        self.assertNotEqual(response_of(connection, 9), b"")
        self.assertEqual(self.client.get("key"), "value")
        for body, status in {b"{": 400, b'{"key":"?"}': 400, b'{"x":' + b"[" * 100_000: 400, b" " * (5 << 20): 429}.items():
            self.assertEqual(self.client.http("POST", "/v3/kv/put", body)[0], status)


class Lifecycle(PortCase):
    def test_a_shutdown_ends_streams_with_unavailable(self):
        self.configure().start()
        watch = self.enterContext(self.client.watch("key"))
        idle = self.connect()
        idle.sendall(PREFACE + call(1, field(1, b"other")))
        response_of(idle, 1)
        self.assertEqual(self.server.terminate(), 0)
        with self.assertRaisesRegex(EtcdError, "server stopped"):
            watch.next()
        self.assertIn(GOAWAY, [kind for kind, *_ in frames_of(idle)])
        self.assertNotIn("drain_given_up", self.server.log_path.read_text())

    def test_a_leader_that_is_stopped_commits_the_call_that_is_still_arriving(self):
        cluster = start_cluster(self, cases.options.server, settings=PATIENT)
        leader = cluster.wait_leader()
        self.address = cluster.etcd_addresses[leader]
        connection = self.connect()
        frames = frames_of(connection)
        head, request = request_head(1), call(1, field(1, b"key") + field(2, b"value"))
        connection.sendall(PREFACE + head + frame(PING, payload=bytes(8)))
        next(kind for kind, *_ in frames if kind == PING)
        cluster[leader].process.send_signal(signal.SIGTERM)
        seen = []
        for kind, _, _, payload in frames:
            seen.append((kind, payload[:4] if kind == GOAWAY else None))
            if kind == PING:
                connection.sendall(request.removeprefix(head) + frame(PING, 1, payload=payload))
        self.assertEqual([step for step in seen if step[0] in (GOAWAY, PING)],
                         [(GOAWAY, b"\x7f\xff\xff\xff"), (PING, None), (GOAWAY, b"\0\0\0\1")])
        self.assertIn((DATA, None), seen)
        self.assertEqual(cluster[leader].wait(), 0)
        self.assertEqual(cluster.gateway(cluster.others(leader)[0]).get("key"), "value")

    def test_an_exceeded_quota_is_logged(self):
        self.configure({"paddock.etcd.quotaBytes": 10_000}).start()
        with self.assertRaisesRegex(EtcdError, "database space exceeded"):
            for _ in range(10):
                self.client.put("key", "x" * 5000)
        self.server.wait_logged("event=etcd_no_space .*quota=10000")

    def test_tls_requires_a_trusted_certificate_and_reloads_its_own(self):
        keys, strangers = Keys(self.directory / "keys"), Keys(self.directory / "strangers", "Other CA")
        keys.issue("server", "/CN=first")
        keys.issue("client", "/CN=alice")
        strangers.issue("client", "/CN=alice")
        self.configure({"paddock.etcd.ssl.keyStore.location": keys.store("server"),
                        "paddock.etcd.ssl.trustStore.location": keys.ca}).start()
        Gateway(self.address, context=keys.context("client")).put("key", "value")
        untrusted = keys.context()
        untrusted.load_cert_chain(strangers.store("client"))
        for context in (None, keys.context(), untrusted):
            with self.assertRaises(OSError):
                Gateway(self.address, context=context).get("key")

        context = keys.context("client")
        context.set_alpn_protocols(["http/1.1", "h2"])
        with context.wrap_socket(self.connect()) as connection:
            self.assertEqual(connection.selected_alpn_protocol(), "h2")
            connection.sendall(PREFACE + call(1, field(1, b"key"), "KV/Range"))
            self.assertIn(b"value", response_of(connection, 1))

        def has_new_certificate():
            with contextlib.suppress(ssl.SSLError), context.wrap_socket(self.connect()) as connection:
                return "second" in str(connection.getpeercert()["subject"])
        keys.issue("server", "/CN=second")
        self.server.process.send_signal(signal.SIGHUP)
        self.wait_for("the new certificate", has_new_certificate, 60)

    def test_check_prints_the_settings_and_reports_a_port_that_the_server_would_only_retry(self):
        discovery = free_port()
        server = self.configure({"paddock.etcd.name": "north", "paddock.discovery.httpPort": discovery,
                                 "admin.enableServer": "true", "admin.serverPort": discovery})
        server.directory.mkdir()
        server.write_config(self.directory / "zoo.cfg")
        said = subprocess.run([server.program, "--check", self.directory / "zoo.cfg"], capture_output=True, text=True,
                              timeout=60, check=True).stdout
        for line in (f"paddock.etcd.port={self.address[1]}", "paddock.etcd.name=north", f"paddock.discovery.httpPort={discovery}",
                     f"admin.serverPort, because {discovery} is already used as paddock.discovery.httpPort: without effect"):
            self.assertIn(line, said.splitlines())

    def test_a_mistake_in_the_settings_is_named(self):
        server = self.configure()
        server.directory.mkdir()
        usual = dict(server.settings)
        for settings, message in [
            ({"paddock.etcd.port": server.port}, "already used as clientPort"),
            ({"paddock.etcd.port": 70000}, "paddock.etcd.port"),
            ({"paddock.etcd.address": "http://127.0.0.1:2379"}, "without a scheme and a port"),
            ({"paddock.etcd.advertiseClientUrl": "http://0.0.0.0:2379"}, "that clients can reach"),
            ({"paddock.etcd.address": "127.0.0.1,127.0.0.2"}, "set paddock.etcd.listenUrls"),
            ({"paddock.etcd.advertiseClientUrl": "http://${POD_NAME}.etcd:2379"}, "is not a host name"),
            ({"paddock.etcd.listenUrls": "http://127.0.0.1:2379"}, "replaces this key"),
            ({"paddock.etcd.metricsUrls": f"http://0.0.0.0:{self.address[1]}"}, "already used as paddock.etcd.port"),
            ({"paddock.discovery.httpPort": self.address[1]}, "already used as paddock.discovery.httpPort"),
            ({"paddock.discovery.dnsPort": free_port(), "paddock.discovery.address": "a,b"}, "paddock.discovery.address"),
            ({"paddock.etcd.ssl.clientAuth": "need"}, "set paddock.etcd.ssl.keyStore.location"),
            ({"paddock.etcd.ssl.clientAuth": "need", "paddock.etcd.tls": "false"}, "accepts only plaintext"),
            ({"paddock.etcd.tls": "yes"}, "not true, false or optional"),
            ({"paddock.etcd.tls": "true"}, "set paddock.etcd.ssl.keyStore.location"),
            ({"paddock.etcd.ssl.keyStore.location": "missing.pem"}, "client certificates need a CA"),
            ({"paddock.etcd.ssl.keyStore.location": "missing.pem", "paddock.etcd.ssl.clientAuth": "none"}, "missing.pem"),
        ]:
            with self.subTest(message):
                server.settings = usual | settings
                server.write_config(self.directory / "zoo.cfg")
                done = subprocess.run([server.program, "--check", self.directory / "zoo.cfg"], capture_output=True, text=True,
                                      timeout=60, check=False)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stdout + done.stderr)


if __name__ == "__main__":
    cases.main()
