#!/usr/bin/env python3
"""etcd's clients use the memory that is free, and wait when it is short. Needs no outside client.

  memory.py PADDOCKD [--directory DIR] [test names]
"""
import base64
import collections
import http.client
import json
import re
import socket
import struct
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PATIENT
from harness.http import ask
from harness.servers import free_port
from port import (
    DATA,
    END_STREAM,
    HEADERS,
    PREFACE,
    SETTINGS,
    PortCase,
    field,
    frame,
    frames_of,
    request_head,
)

LIMIT_MIB = 128
WINDOW_UPDATE = 8
INITIAL_WINDOW = 65535
WIDE_WINDOW = 1 << 30


class GrpcClient:
    """One connection that obeys flow control. Stream 0 stands for the connection."""

    def __init__(self, connection):
        self.connection = connection
        self.frames = frames_of(connection)
        self.windows = collections.defaultdict(lambda: INITIAL_WINDOW)
        self.unsent = {}
        self.bodies = {}
        self.ended = set()
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.sendall(PREFACE + frame(SETTINGS, payload=struct.pack(">HI", 4, WIDE_WINDOW))
                           + frame(WINDOW_UPDATE, payload=struct.pack(">I", WIDE_WINDOW)))

    def start(self, method, body):
        stream = 2 * len(self.bodies) + 1
        self.bodies[stream] = bytearray()
        self.unsent[stream] = memoryview(body)
        self.connection.sendall(request_head(stream, method))
        self.send()
        return stream

    def send(self):
        for stream, rest in list(self.unsent.items()):
            while size := min(len(rest), 16384, self.windows[0], self.windows[stream]):
                self.connection.sendall(frame(DATA, 0, stream, rest[:size]))
                self.windows[0] -= size
                self.windows[stream] -= size
                rest = self.unsent[stream] = rest[size:]
            if not rest:
                del self.unsent[stream]

    def run_until(self, is_done):
        while not is_done():
            kind, flags, stream, payload = next(self.frames)
            if kind == DATA:
                self.bodies[stream] += payload
            elif kind == HEADERS and flags & END_STREAM:
                self.ended.add(stream)
            elif kind == WINDOW_UPDATE:
                self.windows[stream] += int.from_bytes(payload, "big")
                self.send()

    def finish(self):
        """Returns all responses. That of a failed call is empty."""
        self.run_until(lambda: len(self.ended) == len(self.bodies))
        return list(self.bodies.values())

    def messages(self, stream):
        body, found, at = self.bodies[stream], [], 0
        while (end := at + 5 + int.from_bytes(body[at + 1:at + 5], "big")) <= len(body):
            found.append(body[at + 5:end])
            at = end
        return found


def framed(message):
    return struct.pack(">BI", 0, len(message)) + message


def unused_put(size):
    """A write that stores nothing, because its put is in the branch that is not taken."""
    return framed(field(3, field(2, field(1, b"key") + field(2, bytes(size)))))


class SmallServer(PortCase):
    def start(self, threads=0):
        self.configure({"paddock.maxMemoryMiB": LIMIT_MIB, "paddock.ioThreads": threads, "admin.enableServer": "true",
                        "admin.serverPort": free_port(), "forceSync": "no", **PATIENT}).start()
        self.server.wait_logged("event=etcd_ready ")
        self.wait_for("a measurement", lambda: self.metric("paddock_etcd_memory_limit_bytes") > 0)

    def metric(self, name):
        lines = ask(self.server.settings["admin.serverPort"], "/metrics").text.splitlines()
        return next(float(line.split()[1]) for line in lines if line.startswith(name))

    def peak_percent(self):
        kib = dict(re.findall(r"(\w+):\s*(\d+) kB", Path(f"/proc/{self.server.pid}/status").read_text()))
        return (int(kib["VmHWM"]) - int(kib["RssFile"])) * 100 // (LIMIT_MIB << 10)

    def post(self, path, body):
        connection = http.client.HTTPConnection(*self.address, timeout=120)
        self.addCleanup(connection.close)
        connection.request("POST", "/v3/" + path, body)
        return connection

    def test_watchers_get_the_free_memory_and_their_refusal_is_logged_and_counted(self):
        self.start()

        def add_watchers(client):
            stream = client.start("Watch/Watch", framed(field(1, field(1, b"k" * 4000))) * 100)
            client.run_until(lambda: len(client.messages(stream)) == 100)
            return b"too many requests" not in client.bodies[stream]

        greedy = GrpcClient(self.connect())
        self.assertFalse(all(add_watchers(greedy) for _ in range(400)))
        self.assertIn(self.peak_percent(), range(60, 80))
        self.server.wait_logged(f"event=limit_reached key=paddock.maxMemoryMiB limit={LIMIT_MIB} address=127.0.0.1 ")
        self.assertGreater(self.metric('paddock_limit_reached_total{key="paddock.maxMemoryMiB"'), 0)
        self.client.put("other", "1")
        greedy.connection.shutdown(socket.SHUT_RDWR)
        self.wait_for("closed watchers", lambda: self.metric("paddock_etcd_watchers ") == 0)
        self.assertTrue(add_watchers(GrpcClient(self.connect())))

    def test_a_burst_of_large_writes_succeeds_beside_stalled_senders(self):
        self.start(threads=2)
        request = unused_put(1_000_000)
        for stalled in [GrpcClient(self.connect()) for _ in range(2)]:
            for _ in range(12):
                stalled.start("KV/Txn", request[:1000])
        clients = [GrpcClient(self.connect()) for _ in range(3)]
        for client in clients * 16:
            client.start("KV/Txn", request)
        small = clients[0].start("KV/Put", framed(field(1, b"small")))
        clients[0].run_until(lambda: small in clients[0].ended)
        with ThreadPoolExecutor(len(clients)) as pool:
            self.assertTrue(all(all(responses) for responses in pool.map(GrpcClient.finish, clients)))
        self.assertLess(self.peak_percent(), 75)

    def test_a_smaller_write_passes_senders_that_hold_the_free_memory(self):
        self.start()
        request = unused_put(800_000)
        slow = [GrpcClient(self.connect()) for _ in range(10)]
        for client in slow * 10:
            client.start("KV/Txn", request[:1000])
        self.server.wait_logged("delayed a large request")
        nearby = GrpcClient(self.connect())
        nearby.start("KV/Txn", unused_put(100_000))
        self.assertTrue(all(nearby.finish()))
        for client in slow:
            client.unsent = dict.fromkeys(client.bodies, memoryview(request)[1000:])
        with ThreadPoolExecutor(len(slow)) as pool:
            self.assertTrue(all(pool.map(lambda client: client.send() or all(client.finish()), slow)))
        self.assertLess(self.peak_percent(), 75)

    def test_a_burst_of_large_json_writes_succeeds(self):
        self.start()
        body = json.dumps({"failure": [{"request_put": {"key": "aw==", "value": "A" * 1_600_000}}]}).encode()
        with ThreadPoolExecutor(28) as pool:
            self.assertEqual(set(pool.map(lambda _: self.post("kv/txn", body).getresponse().status, range(28))), {200})
        self.assertLess(self.peak_percent(), 75)

    def test_many_late_readers_of_a_large_value_all_get_it_within_the_limit(self):
        self.start()
        value = b"0123456" * 200_000
        self.client.put("k", value)
        clients = [GrpcClient(self.connect()) for _ in range(4)]
        for client in clients * 15:
            client.start("KV/Range", framed(field(1, b"k")))
        responses = [self.post("kv/range", '{"key":"aw=="}').getresponse() for _ in range(60)]
        self.assertTrue(self.client.get("k") == value.decode())
        encoded = base64.b64encode(value).decode()
        self.assertTrue(all(json.load(response)["kvs"][0]["value"] == encoded for response in responses))
        self.assertTrue(all(value in body for client in clients for body in client.finish()))
        self.assertLess(self.peak_percent(), 75)


if __name__ == "__main__":
    cases.main()
