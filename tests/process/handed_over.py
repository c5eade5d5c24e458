#!/usr/bin/env python3
"""A server that is started while an earlier process still has its directories or ports: right behind a kill it takes the
system an instant to take that one apart. The new one waits, says for what, and serves.

  handed_over.py SERVER [--directory DIR] [test names]
"""
import fcntl
import signal
import socket
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble


def listener(port):
    held = socket.socket()
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    held.bind(("127.0.0.1", port))
    held.listen()
    return held


class HandedOver(ServerCase):
    def test_the_locks_of_both_directories(self):
        log = self.directory / "log"
        server = self.make_server({"dataLogDir": log})
        for directory in (Path(server.settings["dataDir"]), log):
            (directory / "paddock").mkdir(parents=True, exist_ok=True)
            path = directory / "paddock" / "LOCK"
            with open(path, "w") as held:
                fcntl.flock(held, fcntl.LOCK_EX)
                server.start(wait=False)
                server.wait_logged(f"event=waiting .*{path}")
            server.wait_ready()
            server.kill()

    def test_the_client_port(self):
        server = self.make_server()
        with listener(server.port):
            server.start(wait=False)
            server.wait_logged(f"event=waiting .*:{server.port}")
        server.wait_ready()

    def test_the_ports_for_other_servers(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        ensemble.initialize(2, 3).start(2, 3)
        for name, port in zip(("quorum", "election"), ensemble[1].settings["server.1"].split(":")[1:3]):
            with listener(int(port)):
                ensemble.start(1, wait=False)
                ensemble[1].wait_logged(f"event=waiting .*{name} port.*:{port}")
            ensemble.wait_serving()
            ensemble.kill(1)

    def test_kills_and_starts_in_a_row(self):
        server = self.make_server().start()
        for _ in range(20):
            killed = server.process
            killed.send_signal(signal.SIGKILL)
            server.start()
            killed.wait()

    def test_who_waits_ends_when_told(self):
        server = self.make_server()
        with listener(server.port):
            server.start(wait=False)
            server.wait_logged("event=waiting")
            server.terminate(5)


if __name__ == "__main__":
    cases.main()
