#!/usr/bin/env python3
"""Large requests that arrive slowly: slow_senders.py SERVER [--directory DIR] [test names]."""
import struct
import sys
import time
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

from kazoo.client import KazooClient

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.greed import framed
from harness.wire import PING_XID, Closed, Session, create_body, path_body, set_body
from response_memory import LIMIT, NO_THREADS, THREADS, anonymous_peak_mib

LONG_TIMEOUT_MS, SHORT_TIMEOUT_MS = 600_000, 3000
FIRST_BYTES = 80_000  # more than the server reads before it claims the memory, and less than the sockets hold
UPLOAD = framed("setData", set_body("/value", bytes(1_000_000)))
# The beginning of a request that gets no turn, not even an expedited one, while any other request holds memory.
HUGE_BYTES = 100 << 20
HUGE_UPLOAD = struct.pack(">i", HUGE_BYTES) + UPLOAD[4:]


def finish(session):
    """Returns the error code of the upload."""
    session.wire.send_raw(UPLOAD[FIRST_BYTES:])
    return session.reply()[2]


class SlowSenders(cases.ServerCase):
    def start(self, settings):
        self.server = self.make_server({"minSessionTimeout": SHORT_TIMEOUT_MS, "maxSessionTimeout": LONG_TIMEOUT_MS,
                                        "maxClientCnxns": 0, "forceSync": "no", **settings}).start()
        self.nearby = self.connect()
        self.nearby.call("create", create_body("/value"))

    def connect(self, timeout_ms=LONG_TIMEOUT_MS):
        session = Session(self.server.address, timeout_ms, socket_timeout=120)
        self.addCleanup(session.close)
        return session

    def begin_uploads(self, count):
        senders = [self.connect() for _ in range(count)]
        for sender in senders:
            sender.wire.send_raw(UPLOAD[:FIRST_BYTES])
        self.server.wait_logged("a large request of 127.0.0.1 waits")
        return senders

    def begin_upload_with_node(self, path, upload=UPLOAD):
        session = self.connect(SHORT_TIMEOUT_MS)
        self.assertEqual(session.call("create", create_body(path, flags=1))[1], 0)
        session.wire.send_raw(upload[:FIRST_BYTES * 2])
        return session

    def exists(self, path):
        return self.nearby.call("exists", path_body(path))[1] == 0

    def test_slow_senders_stay_within_the_limit_and_a_smaller_write_passes_them(self):
        self.start({**LIMIT, **NO_THREADS})
        senders = self.begin_uploads(120)
        self.assertEqual(self.nearby.call("setData", set_body("/value", bytes(100_000)))[1], 0)
        with ThreadPoolExecutor(len(senders)) as pool:
            self.assertEqual(set(pool.map(finish, senders)), {0})
        self.assertLess(anonymous_peak_mib(self.server), 100)

    def check_disconnecting_waiters(self, settings):
        """Each waiter gets its buffer before the server reads the end of its stream. The last upload waits for all of them."""
        self.start({**LIMIT, **settings})
        senders = self.begin_uploads(250)
        last = self.connect()
        last.wire.send_raw(UPLOAD[:FIRST_BYTES])
        for sender in reversed(senders):  # those that hold the memory leave last
            sender.close()
        self.assertEqual(finish(last), 0)
        self.assertLess(anonymous_peak_mib(self.server), 80)

    def test_waiters_that_disconnect_together_stay_within_the_limit(self):
        self.check_disconnecting_waiters(NO_THREADS)

    def test_waiters_that_disconnect_from_io_threads_stay_within_the_limit(self):
        self.check_disconnecting_waiters(THREADS)

    def check_waiters(self, settings):
        """The senders in front hold the memory until they have been silent for 30 s."""
        self.start({**LIMIT, "jute.maxbuffer": HUGE_BYTES, **settings})
        senders = self.begin_uploads(120)
        patient = self.connect(SHORT_TIMEOUT_MS)
        patient.wire.send_raw(UPLOAD[:FIRST_BYTES * 2])
        self.begin_upload_with_node("/dead", HUGE_UPLOAD)
        alive = self.begin_upload_with_node("/alive", HUGE_UPLOAD)
        with self.assertRaises(Closed):
            while True:
                self.assertEqual(struct.unpack_from(">i", alive.wire.frame()), (PING_XID,))
        alive = alive.move(self.server.address)
        self.addCleanup(alive.close)
        self.wait_for("the end of the dead session", lambda: alive.call("exists", path_body("/dead"))[1] != 0)
        self.assertTrue(self.exists("/alive"))
        for sender in senders:
            sender.close()
        patient.wire.send_raw(UPLOAD[FIRST_BYTES * 2:])
        self.assertEqual(struct.unpack_from(">i", patient.wire.frame()), (PING_XID,))
        self.assertEqual(patient.reply()[2], 0)

    def test_a_dead_waiter_loses_its_nodes_and_live_ones_keep_their_sessions(self):
        self.check_waiters(NO_THREADS)

    def test_waiters_are_treated_alike_on_io_threads(self):
        self.check_waiters(THREADS)

    def test_a_lock_holder_passes_the_waiting_senders(self):
        self.start(LIMIT)
        senders = self.begin_uploads(120)
        holder = self.connect(4 * SHORT_TIMEOUT_MS)
        self.assertEqual(holder.call("create", create_body("/lock", flags=1))[1], 0)
        with ThreadPoolExecutor(1) as pool:
            write = pool.submit(holder.call, "setData", set_body("/value", bytes(1_000_000)))
            # At this pace, the queue is far longer than the holder's timeout.
            while wait([write], timeout=0.3).not_done:
                senders.pop(0).close()
        self.assertEqual(write.result()[1], 0)

    def test_kazoo_stays_connected_while_its_write_waits(self):
        self.start(LIMIT)
        senders = self.begin_uploads(120)
        client, states = KazooClient(f"127.0.0.1:{self.server.port}", timeout=9), []
        client.start()
        self.addCleanup(client.stop)
        client.add_listener(states.append)
        result = client.set_async("/value", bytes(900_000))
        self.begin_upload_with_node("/dead")
        self.wait_for("two short session timeouts", lambda: not self.exists("/dead"))
        for sender in senders:
            sender.close()
        self.assertEqual((result.get(timeout=60).dataLength, states), (900_000, []))

    def test_a_session_lasts_while_its_request_arrives_and_ends_if_that_stops(self):
        self.start({})
        slow = self.begin_upload_with_node("/slow")
        self.begin_upload_with_node("/frozen")
        sent = FIRST_BYTES * 2
        while self.exists("/frozen"):
            slow.wire.send_raw(UPLOAD[sent:sent + 1000])
            sent += 1000
            time.sleep(0.05)  # the speed of the link
        slow.wire.send_raw(UPLOAD[sent:])
        self.assertEqual(slow.reply()[2], 0)
        self.assertTrue(self.exists("/slow"))


if __name__ == "__main__":
    cases.main()
