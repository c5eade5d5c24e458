#!/usr/bin/env python3
"""Clients whose input a server does not read stay connected, dead ones expire, and all of them take little memory.

  unread_clients.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import socket
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.greed import framed
from harness.jute import Reader
from harness.keys import Keys
from harness.servers import free_port
from harness.tls import TlsWire
from harness.wire import PING_XID, Session, Wire, create_body, path_body, set_body
from response_memory import LIMIT, NO_THREADS, THREADS, TIMEOUT_MS, anonymous_peak_mib

PATIENCE_S = 120
SHORT_TIMEOUT_MS = 4000
EPHEMERAL = 1
IP_MINTTL = 21


def drop_all_packets(client: socket.socket) -> None:
    """The kernel acknowledges nothing on this socket any more, as if its host were dead. This needs no privileges."""
    client.setsockopt(socket.IPPROTO_IP, IP_MINTTL, 255)


class Writer(Session):
    def __init__(self, address, timeout_ms: int, context=None) -> None:
        self.context = context
        super().__init__(address, timeout_ms, socket_timeout=PATIENCE_S)

    def connect(self, address, timeout: float) -> Wire:
        return TlsWire(address, timeout, self.context) if self.context else Wire(address, timeout)

    def pipeline(self, count: int, size: int) -> None:
        self.wire.send_raw(framed("setData", set_body("/slow", bytes(size))) * count)

    def await_ping_response(self) -> None:
        while Reader(self.wire.frame()).int() != PING_XID:
            pass


class ThrottledCase(cases.ServerCase):
    """A server with little memory, on which /slow takes only the writes that keep their sessions alive."""

    def start(self, settings: dict) -> None:
        self.server = self.make_server({"tickTime": 500, "maxSessionTimeout": TIMEOUT_MS, "maxClientCnxns": 0, "forceSync": "no",
                                        **LIMIT, **settings}).start()
        self.shell("create", "/slow")
        self.shell("limit", "add", "/slow", "--bytes", "1")
        self.observer = self.connect()

    def shell(self, *words: str) -> None:
        subprocess.run([cases.options.shell, "-s", f"127.0.0.1:{self.server.port}", *words], capture_output=True,
                       timeout=PATIENCE_S, check=True)

    def connect(self, timeout_ms: int = TIMEOUT_MS, address=None, context=None) -> Writer:
        writer = Writer(address or self.server.address, timeout_ms, context)
        self.addCleanup(writer.wire.close)
        return writer

    def exists(self, path: str) -> bool:
        return self.observer.call("exists", path_body(path))[1] == 0


class UnreadClients(ThrottledCase):
    def holder(self, lock: str, count: int, **where) -> Writer:
        holder = self.connect(SHORT_TIMEOUT_MS, **where)
        self.assertEqual(holder.call("create", create_body(lock, flags=EPHEMERAL))[1], 0)
        holder.pipeline(count, 10_000)
        return holder

    def check_liveness(self, **where) -> None:
        self.connect(**where).pipeline(250, 10_000)  # it takes all that is read ahead of large backlogs
        self.holder("/frozen", 30, **where)
        live, dead = self.holder("/live", 100, **where), self.holder("/dead", 100, **where)
        dead.await_ping_response()
        drop_all_packets(dead.wire.socket)
        self.wait_for("the end of the dead host's lock", lambda: not self.exists("/dead"), 60)
        self.wait_for("the end of the frozen client's lock", lambda: not self.exists("/frozen"), 60)
        self.assertTrue(self.exists("/live"))
        for _ in range(4):
            live.await_ping_response()

    def test_only_the_live_client_keeps_its_lock(self) -> None:
        self.start(NO_THREADS)
        self.check_liveness()

    def test_only_it_keeps_its_lock_with_tls_on_io_threads(self) -> None:
        keys = Keys(self.directory / "keys")
        port = free_port()
        keys.issue("server", "/CN=server")
        keys.issue("bob", "/CN=bob")
        self.start({"secureClientPort": port, "secureClientPortAddress": "127.0.0.1", "ssl.keyStore.location": keys.store("server"),
                    "ssl.trustStore.location": keys.ca, **THREADS})
        self.check_liveness(address=("127.0.0.1", port), context=keys.context("bob"))

    def test_many_pipelines_take_little_memory_and_delay_nobody_else(self) -> None:
        self.start(NO_THREADS)
        writers = [self.connect() for _ in range(300)]
        for writer in writers:
            writer.pipeline(6, 60_000)
        for _ in range(20):  # each is a turn of the loop, in which the server reads all writers that it may
            self.assertEqual(self.observer.call("setData", set_body("/", bytes(60_000)))[1], 0)
        self.assertLess(anonymous_peak_mib(self.server), 72)
        self.shell("limit", "remove", "/slow")
        self.assertEqual({writer.reply()[2] for writer in writers for _ in range(6)}, {0})

    def test_throttled_uploads_do_not_hold_up_the_upload_of_another_client(self) -> None:
        self.start(NO_THREADS)
        for _ in range(80):
            self.connect().pipeline(1, 100_000)
        for _ in range(3):
            self.assertEqual(self.observer.call("setData", set_body("/", bytes(900_000)))[1], 0)


def main() -> None:
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.options.shell = cases.options.shell.resolve()
    cases.run()


if __name__ == "__main__":
    main()
