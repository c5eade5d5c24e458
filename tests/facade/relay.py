"""The network between one client and a server: it delays the traffic, and can hold or break it."""
import contextlib
import socket
import time
from types import SimpleNamespace

from harness.links import DelayedLink


class Relay(DelayedLink):
    """While `flows` is clear, connections stay open but deliver nothing."""

    def __init__(self, server, round_trip_ms=0):
        self.sinks = []
        super().__init__(server.address, SimpleNamespace(delay_s=round_trip_ms / 2000))
        self.address = f"127.0.0.1:{self.port}"

    def _deliver(self, in_transit, sink):
        self.sinks.append(sink)
        with sink, contextlib.suppress(OSError):
            for due, data in iter(in_transit.get, None):
                time.sleep(max(0, due - time.monotonic()))
                self.flows.wait()
                sink.sendall(data)
            self.flows.wait()
            sink.shutdown(socket.SHUT_RDWR)

    def disconnect(self):
        while self.sinks:
            with contextlib.suppress(OSError):
                self.sinks.pop().shutdown(socket.SHUT_RDWR)
