#!/usr/bin/env python3
"""Leaked watches stay within the memory limit, and health names their client: watch_memory.py SERVER [--directory DIR] [test names]."""
import json
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd_gateway import Gateway
from harness.http import ask
from harness.jute import Writer
from harness.servers import free_port
from harness.watch_leak import NO_NODE, REFUSED, leak_watches
from harness.wire import Session, create_body, four_letter, path_body
from response_memory import TIMEOUT_MS, anonymous_peak_mib

LIMIT_MIB = 64
PREFIX = "/" + "x" * 900
TOO_MANY = (LIMIT_MIB << 20) // len(PREFIX)


class WatchMemory(cases.ServerCase):
    def start(self, settings=None):
        self.server = self.make_server({"maxSessionTimeout": TIMEOUT_MS, "maxClientCnxns": 0, "paddock.maxMemoryMiB": LIMIT_MIB,
                                        **(settings or {})}).start()

    def connect(self):
        session = Session(self.server.address, TIMEOUT_MS, socket_timeout=120)
        self.addCleanup(session.close)
        return session

    def findings(self):
        shell = Path(cases.options.server).with_name("paddock")
        text = subprocess.run([shell, "-s", f"127.0.0.1:{self.server.port}", "-o", "json", "health"], capture_output=True, text=True,
                              check=False, timeout=120).stdout
        return {finding["what"]: json.dumps(finding) for line in text.splitlines() for finding in json.loads(line)["findings"]}

    def watch_bytes(self):
        return int(re.search(r"\npaddock_memory_watch_bytes (\d+)", ask(self.server.settings["admin.serverPort"], "/metrics").text)[1])

    def assert_others_are_served(self):
        other = self.connect()
        self.assertEqual(other.call("create", create_body("/state", bytes(10_000)))[1], 0)
        self.assertEqual(leak_watches(other, "/other", 500), 500)
        self.assertLess(anonymous_peak_mib(self.server), LIMIT_MIB)

    def test_a_leak_is_stopped_and_named_and_ends_with_its_client(self):
        self.start({"admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": free_port()})
        leaker = self.connect()
        count = leak_watches(leaker, PREFIX, TOO_MANY)
        self.assertTrue(TOO_MANY // 2 < count < TOO_MANY, count)
        self.server.wait_logged("event=limit_reached key=paddock.maxMemoryMiB")
        self.assertEqual(leaker.call("exists", path_body("/none"))[1], NO_NODE)
        self.assert_others_are_served()

        self.assertTrue(LIMIT_MIB << 18 < self.watch_bytes() < LIMIT_MIB << 20, self.watch_bytes())
        finding = self.findings()["low_memory"]
        address = f"127.0.0.1:{leaker.wire.socket.getsockname()[1]}"
        self.assertIn(f"{address} holds {count} watches", finding)
        self.assertNotIn("Delete nodes", finding)
        self.assertNotIn(address, four_letter(self.server.address, "srvr more"))

        leaker.close()
        self.wait_for("the end of the warning", lambda: "low_memory" not in self.findings(), 60)
        # The server frees watches in slices, and the warning can end before the last one.
        self.wait_for("the release of the watches", lambda: self.watch_bytes() < 1 << 20, 60)
        self.assertEqual(leak_watches(self.connect(), PREFIX, 5000), 5000)

    def test_watches_are_restored_although_new_ones_are_refused(self):
        self.start()
        leaker = self.connect()
        leak_watches(leaker, PREFIX, TOO_MANY)
        for number in range(3):  # so that a trim cannot end the shortage
            leak_watches(self.connect(), f"/{number}{PREFIX}", 1000)
        self.assertEqual(leaker.call("addWatch", Writer().text("/new").int(0).bytes())[1], REFUSED)
        self.assertEqual(leaker.call("setWatches", Writer().long(0).int(0).int(1).text("/restored").int(0).bytes())[1], 0)
        self.connect().call("create", create_body("/restored"))
        leaker.call("sync", Writer().text("/").bytes())
        self.assertEqual([event[2] for event in leaker.events], ["/restored"])

    def test_a_few_watches_with_huge_paths_are_stopped(self):
        self.start()
        self.assertLess(leak_watches(self.connect(), "/" + "x" * 100_000, 999), 999)
        self.assert_others_are_served()

    def test_many_clients_that_each_leak_a_little_stay_within_the_limit(self):
        self.start()
        counts = [leak_watches(self.connect(), f"/{number}{PREFIX}", 900) for number in range(TOO_MANY // 900)]
        self.assertEqual((counts[0], min(counts)), (900, 10))
        self.assertLess(anonymous_peak_mib(self.server), LIMIT_MIB)
        self.assertIn("holds 900 watches", self.findings()["memory_limit"])

    def test_a_leak_does_not_stop_etcds_writes(self):
        port = free_port()
        self.start({"paddock.etcd.port": port, "paddock.etcd.requestTimeoutMs": 60_000, "paddock.maxMemoryMiB": 2 * LIMIT_MIB})
        self.server.wait_logged("event=etcd_ready ")
        self.assertLess(leak_watches(self.connect(), PREFIX, 2 * TOO_MANY), 2 * TOO_MANY)
        Gateway(("127.0.0.1", port)).put("key", "value")
        self.assertIn("watches", self.findings()["etcd_space"])

    def test_without_a_limit_the_memory_returns_when_the_watches_have_gone(self):
        self.start({"paddock.maxMemoryMiB": 0})
        leaker = self.connect()
        self.assertEqual(leak_watches(leaker, PREFIX, TOO_MANY), TOO_MANY)
        self.connect().call("create", create_body("/above-the-watches", bytes(10_000)))
        leaker.close()
        status = Path(f"/proc/{self.server.pid}/status")
        self.wait_for("a trim", lambda: int(status.read_text().partition("RssAnon:")[2].split()[0]) >> 10 < LIMIT_MIB // 2, 60)


if __name__ == "__main__":
    cases.main()
