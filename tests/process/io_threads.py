#!/usr/bin/env python3
"""I/O threads, TLS session resumption and a storm of TLS clients.

  io_threads.py SERVER [--directory DIR] [test names]
"""
import contextlib
import os
import signal
import ssl
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, missing
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.keys import Keys
from harness.servers import free_port
from harness.tls import TlsWire
from harness.wire import Closed, Session, create_body, path_body, set_body

PROVIDER = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
THREE_THREADS = {"paddock.ioThreads": 3, "paddock.ioThreadsMinConnections": 0}
EPHEMERAL = 1


def metrics_settings():
    return {"metricsProvider.className": PROVIDER, "metricsProvider.httpHost": "127.0.0.1",
            "metricsProvider.httpPort": free_port()}


def metric(server, name):
    port = server.settings["metricsProvider.httpPort"]
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as response:
        lines = response.read().decode().splitlines()
    return next(float(line.split()[-1]) for line in lines if line.startswith(name + " "))


def thread_names(server):
    names = (comm.read_text().strip() for comm in Path(f"/proc/{server.pid}/task").glob("*/comm"))
    return sorted(name for name in names if name.startswith(("paddock-io-", "paddock-tls-")))


class ResumingContext:
    """Offers the TLS session of `earlier`."""

    def __init__(self, context, earlier):
        self.context = context
        self.session = earlier.wire.socket.session

    def wrap_socket(self, plain):
        return self.context.wrap_socket(plain, session=self.session)


class TlsSession(Session):
    def __init__(self, address, context, timeout_ms=30000):
        self.context = context
        super().__init__(address, timeout_ms, socket_timeout=60)

    def connect(self, address, timeout):
        return TlsWire(address, timeout, self.context)

    def identities(self):
        reader = self.call("whoAmI")[2]
        return [(reader.text(), reader.text()) for _ in range(reader.int())]


class Threads(ServerCase):
    def test_connections_move_to_the_threads_once_there_are_enough(self):
        server = self.make_server({"paddock.ioThreads": 2, "paddock.ioThreadsMinConnections": 10,
                                   **metrics_settings()}).start()
        sessions = [Session(server.address) for _ in range(5)]
        self.assertEqual(metric(server, "paddock_io_threads"), 2)
        self.assertEqual(metric(server, "paddock_io_thread_connections"), 0)
        sessions += [Session(server.address) for _ in range(15)]
        for session in sessions:
            self.assertEqual(session.call("exists", path_body("/"))[1], 0)
        self.assertEqual(metric(server, "paddock_io_thread_connections"), 20)
        self.assertEqual(thread_names(server), ["paddock-io-0", "paddock-io-1"])
        for session in sessions:
            session.close()
        self.wait_for("the threads close their sockets", lambda: metric(server, "paddock_io_thread_connections") == 0)

    def test_every_thread_but_the_main_one_has_a_name(self):
        server = self.make_server({"admin.enableServer": "true", "admin.serverPort": free_port(), "audit.enable": "true",
                                   "paddock.etcd.port": free_port(), "paddock.discovery.httpPort": free_port(),
                                   **metrics_settings()}).start()
        self.assertEqual(Session(server.address).call("create", create_body("/n"))[1], 0)

        def names():
            found = {}
            for task in Path(f"/proc/{server.pid}/task").iterdir():
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has exited
                    found[int(task.name)] = (task / "comm").read_text().strip()
            return found
        # A new thread has its creator's name until it runs.
        self.wait_for("the names", lambda: [tid for tid, name in names().items() if not name.startswith("paddock-")] == [server.pid])
        self.wait_for("the usual threads", lambda: {"paddock-log", "paddock-ckpt", "paddock-history", "paddock-http", "paddock-catalog",
                                                    "paddock-events", "paddock-audit"} <= set(names().values()))
        self.assertEqual(names()[server.pid], "paddockd")

    def test_a_server_that_is_pinned_to_one_cpu_polls_only_on_request(self):
        missing.require("strace")
        cpu = min(os.sched_getaffinity(0))
        for poll_us in None, 200:
            with self.subTest(poll_us=poll_us):
                trace = self.directory / f"trace-{poll_us}"
                # The event loop yields between two polls. strace follows only the main thread.
                wrapper = ["strace", "-D", "-e", "trace=sched_yield", "-o", trace, "taskset", "-c", str(cpu)]
                server = self.make_server({"paddock.idlePollUs": poll_us}, wrapper=wrapper).start()
                session = Session(server.address)
                for _ in range(300):
                    self.assertEqual(session.call("exists", path_body("/"))[1], 0)
                    time.sleep(0.005)  # a loop that is never idle does not poll
                server.kill()
                self.wait_for("the end of the trace", lambda trace=trace: "+++" in trace.read_text())
                self.assertEqual("sched_yield" in trace.read_text(), poll_us is not None)

    def test_an_event_arrives_before_a_response_that_shows_its_change(self):
        server = self.make_server(THREE_THREADS).start()
        writer = Session(server.address)
        writer.call("create", create_body("/n", b"0"))
        watchers = [Session(server.address) for _ in range(6)]
        for value in range(1, 100):
            for watcher in watchers:
                watcher.call("getData", path_body("/n", watch=True))
            writer.submit("setData", set_body("/n", b"%d" % value))
            for watcher in watchers:
                while int(watcher.call("getData", path_body("/n"))[2].buffer()) < value:
                    pass
                self.assertEqual(len(watcher.events), value)
            writer.reply()

    def test_a_server_that_is_stopped_delivers_the_responses_to_all_writes_that_it_has_accepted(self):
        server = self.make_server(THREE_THREADS).start()
        sessions = [Session(server.address) for _ in range(6)]
        for number, session in enumerate(sessions):
            for index in range(50):
                session.submit("create", create_body(f"/n-{number}-{index}"))
        server.terminate()
        self.assertEqual(server.process.returncode, 0)
        answered = 0
        for session in sessions:
            try:
                while session.wire.frame():
                    answered += 1
            except Closed:
                pass
        reader = Session(server.start().address).call("getChildren", path_body("/"))[2]
        self.assertEqual(sum(reader.text().startswith("n-") for _ in range(reader.int())), answered)


class TlsCase(ServerCase):
    def setUp(self):
        super().setUp()
        self.keys = Keys(self.directory / "keys")
        self.keys.issue("server", "/CN=server")
        self.keys.issue("bob", "/CN=bob")
        self.context = self.keys.context("bob")

    def tls_settings(self):
        return {"secureClientPort": free_port(), "secureClientPortAddress": "127.0.0.1",
                "ssl.keyStore.location": self.keys.store("server"), "ssl.trustStore.location": self.keys.ca,
                **metrics_settings()}

    def connect(self, server, context=None, timeout_ms=30000):
        return TlsSession(("127.0.0.1", server.settings["secureClientPort"]), context or self.context, timeout_ms)


class Resumption(TlsCase):
    def test_a_resumed_session_keeps_the_identity_of_its_certificate(self):
        server = self.make_server(self.tls_settings() | THREE_THREADS).start()
        for version in (ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2):
            self.context.maximum_version = version
            session = self.connect(server)
            for _ in range(2):
                session = self.connect(server, ResumingContext(self.context, session))
                self.assertTrue(session.wire.socket.session_reused)
                self.assertIn(("x509", "CN=bob"), session.identities())
        self.assertEqual(metric(server, 'paddock_tls_handshakes_total{kind="full"}'), 2)
        self.assertEqual(metric(server, 'paddock_tls_handshakes_total{kind="resumed"}'), 4)

    def test_a_ticket_does_not_bypass_a_new_trust_store(self):
        server = self.make_server(self.tls_settings()).start()
        resuming = ResumingContext(self.context, self.connect(server))
        Keys(self.directory / "other", "Other CA").ca.replace(self.keys.ca)
        server.process.send_signal(signal.SIGHUP)
        server.wait_logged("were reloaded")
        with self.assertRaises((Closed, OSError)):
            self.connect(server, resuming)

    def test_resumption_can_be_turned_off(self):
        server = self.make_server(self.tls_settings() | {"paddock.tlsResumption": "false"}).start()
        session = self.connect(server, ResumingContext(self.context, self.connect(server)))
        self.assertFalse(session.wire.socket.session_reused)


class Storm(TlsCase):
    CLIENTS = 600

    def test_a_storm_of_tls_clients_expires_no_session_and_causes_no_election(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"paddock.ioThreads": 0})
        self.addCleanup(ensemble.stop)
        for member in ensemble:
            member.settings |= self.tls_settings()
        ensemble.start()
        leader = ensemble[ensemble.wait_leader()]
        bystander = self.connect(leader, timeout_ms=10000)
        epoch = bystander.call("create", create_body("/alive", flags=EPHEMERAL))[0] >> 32

        with ThreadPoolExecutor(200) as pool:
            arrivals = [pool.submit(self.connect, leader) for _ in range(self.CLIENTS)]
            while wait(arrivals, timeout=0.05).not_done:
                self.assertEqual(bystander.call("exists", path_body("/alive"))[1], 0)
        self.assertEqual(len({arrival.result().id for arrival in arrivals}), self.CLIENTS)
        zxid, error, _ = bystander.call("setData", set_body("/alive", b"still"))
        self.assertEqual((zxid >> 32, error), (epoch, 0))
        self.assertEqual(thread_names(leader), ["paddock-tls-0"])
        # No signature takes less than 10 us.
        self.assertGreater(metric(leader, 'paddock_thread_cpu_seconds_total{thread="tls"}'), self.CLIENTS * 10e-6)


if __name__ == "__main__":
    cases.main()
