#!/usr/bin/env python3
"""A server that has only a container's memory limit, or only its machine's memory:

  container_memory.py SERVER [--directory DIR] [test names]

Each server gets a mount namespace in which files of the test replace those of the kernel. Nothing enforces such a limit, so the tests
compare the peak of the server's memory with it.
"""
import json
import os
import signal
import struct
import subprocess
import sys
import zlib
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble, write
from harness.etcd_gateway import EtcdError, Gateway
from harness.http import ask
from harness.jute import Writer
from harness.servers import free_port
from harness.wire import Session, create_body, path_body, read_stat
from receive_buffers import GROWN_BYTES, server_buffer, write_large

LIMIT_MIB = 128
VALUE = os.urandom(100_000)
PATIENT = {"tickTime": 2000, "maxSessionTimeout": 600_000}
FIRST_ZXID = 0x100000001


def leave_apache_data(data, writes, epoch=1):
    """A snapshot with the node /state, and a log that overwrites it so often."""
    snapshot = Writer().raw(b"ZKSN").int(2).long(-1).int(0).int(0)
    for path in ("", "/zookeeper", "/zookeeper/config", "/zookeeper/quota", "/state"):
        snapshot.text(path).buffer(b"").long(-1).raw(struct.pack(">qqqqiiiqq", *[0] * 9))
    body = snapshot.text("/").bytes()
    folder = Path(data) / "version-2"
    folder.mkdir(parents=True)
    (folder / "snapshot.0").write_bytes(body + Writer().long(zlib.adler32(body)).text("/").bytes())
    for name in ("acceptedEpoch", "currentEpoch"):
        (folder / name).write_text(str(epoch))
    with open(folder / f"log.{FIRST_ZXID:x}", "wb") as log:
        log.write(Writer().raw(b"ZKLG").int(2).long(0).bytes())
        for number in range(writes):
            txn = Writer().long(1).int(number).long(FIRST_ZXID + number).long(0).int(5).text("/state").buffer(VALUE).int(number + 1).bytes()
            log.write(Writer().long(zlib.adler32(txn)).buffer(txn).raw(b"B").bytes())


class MemoryCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.group = self.directory / "cgroup"
        (self.group / "memory").mkdir(parents=True)
        self.meminfo = self.directory / "meminfo"
        self.resize_group(None)
        self.resize_machine(64 << 10)
        self.resize(LIMIT_MIB)
        script = 'mount --bind "$1" /sys/fs/cgroup && mount --bind "$2" /proc/meminfo && shift 2 && exec "$@"'
        self.wrapper = ["unshare", "--map-root-user", "--mount", "sh", "-c", script, "sh", str(self.group), str(self.meminfo)]
        if subprocess.run([*self.wrapper, "true"], capture_output=True, check=False).returncode:
            self.skipTest("a mount namespace cannot be created")

    def resize_group(self, mebibytes):
        for name in ("memory.max", "memory/memory.limit_in_bytes"):
            (self.group / "new").write_text(f"{mebibytes << 20}\n" if mebibytes else "max\n")
            (self.group / "new").replace(self.group / name)

    def resize_machine(self, mebibytes):
        self.meminfo.write_text(f"MemTotal: {mebibytes << 10} kB\n")

    def server(self, settings=None):
        return self.make_server(PATIENT | (settings or {}), wrapper=self.wrapper)

    def ensemble(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, PATIENT, hosts=[("127.0.0.1", self.wrapper)] * 3)
        self.addCleanup(ensemble.kill)
        return ensemble

    def session(self, server):
        session = Session(server.address, 600_000)
        session.wire.timeout = 120
        self.addCleanup(session.close)
        return session

    def findings(self, server):
        shell = Path(cases.options.server).with_name("paddock")
        text = subprocess.run([shell, "-s", f"127.0.0.1:{server.port}", "-o", "json", "health"], capture_output=True, text=True,
                              check=False, timeout=120).stdout
        return {finding["what"]: finding for line in text.splitlines() for finding in json.loads(line)["findings"]}

    def check(self, server):
        return subprocess.run([*self.wrapper, cases.options.server, "--check", server.directory / "zoo.cfg"], capture_output=True,
                              text=True, check=True, timeout=120).stdout

    def add(self, session, numbers):
        """Returns whether all nodes were created."""
        for number in numbers:
            session.submit("create", create_body(f"/n{number}", VALUE))
        return {session.reply()[2] for _ in numbers} == {0}

    def fill(self, session, after_each=lambda count: None):
        """Returns about how many nodes fit."""
        for first in range(0, 15 * LIMIT_MIB, 25):
            if not self.add(session, range(first, first + 25)):
                return first
            after_each(first + 25)
        raise AssertionError("no write was refused")

    def assert_stayed_below_the_limit(self, server):
        lines = Path(f"/proc/{server.pid}/status").read_text().splitlines()
        kib = {line.split(":")[0]: int(line.split()[1]) for line in lines if line.startswith(("VmHWM", "RssFile"))}
        self.assertLess((kib["VmHWM"] - kib["RssFile"]) >> 10, LIMIT_MIB)

    def version_of_state(self, server):
        return read_stat(self.session(server).call("exists", path_body("/state"))[2])["version"]


class EitherLimit:
    """The tests for both kinds of limit. resize() changes it."""

    def test_health_warns_before_the_first_refusal_and_more_memory_ends_it(self):
        server = self.server().start()
        self.assertIn(f"\npaddock.maxMemoryMiB={LIMIT_MIB}\n", self.check(server))
        session = self.session(server)
        warned = []
        full = self.fill(session, lambda count: "low_memory" in self.findings(server) and warned.append(count))
        self.assertGreater(min(warned) * len(VALUE), LIMIT_MIB << 18)
        self.assertGreaterEqual(full - min(warned), 50)
        self.assert_stayed_below_the_limit(server)
        server.wait_logged(f"event=limit_reached key=paddock.maxMemoryMiB limit={LIMIT_MIB} ")
        self.resize(4 * LIMIT_MIB)
        self.wait_for("the new limit", lambda: not self.findings(server).keys() & {"low_memory", "memory_limit"}, 60)
        self.assertTrue(self.add(session, range(10_000, 10_200)))

    def test_an_ensemble_that_was_filled_serves_again_after_all_servers_are_killed(self):
        ensemble = self.ensemble().start()
        full = self.fill(self.session(ensemble[ensemble.wait_leader()]))
        for member in ensemble:
            self.assert_stayed_below_the_limit(member)
        ensemble.kill()
        ensemble.start()
        session = self.session(ensemble[1])
        for number in range(full // 2, full):
            self.assertEqual(session.call("delete", Writer().text(f"/n{number}").int(-1).bytes())[1], 0)
        for member in ensemble:
            own = self.session(member)
            self.assertEqual(own.call("exists", path_body("/n0"))[1], 0)
            ensemble.wait_for("room", lambda own=own, member=member: self.add(own, [10_000 + member.number]))
            self.assert_stayed_below_the_limit(member)


class Container(EitherLimit, MemoryCase):
    resize = MemoryCase.resize_group

    def test_a_metric_shows_the_sockets_of_the_control_group(self):
        port = free_port()
        self.server({"admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": port}).start()
        self.assertIn("\npaddock_memory_socket_bytes 0\n", ask(port, "/metrics").text)
        (self.group / "memory.stat").write_text("anon 4096\nsock 7340032\n")
        self.assertIn("\npaddock_memory_socket_bytes 7340032\n", ask(port, "/metrics").text)

    def test_a_setting_of_0_refuses_nothing(self):
        self.resize(32)
        server = self.server({"paddock.maxMemoryMiB": 0}).start()
        self.assertIn("the kernel kills the server at this control group's limit of 32 MiB", self.check(server))
        self.assertTrue(self.add(self.session(server), range(400)))
        self.assertEqual(self.findings(server).keys() & {"low_memory", "memory_limit"}, set())

    def test_a_log_of_apache_that_exceeds_the_limit_is_imported(self):
        server = self.server()
        writes = 12 * LIMIT_MIB
        leave_apache_data(server.settings["dataDir"], writes)
        self.assertEqual(self.version_of_state(server.start()), writes)
        self.assert_stayed_below_the_limit(server)

    def test_a_server_that_has_imported_a_long_uncommitted_tail_takes_its_leaders_data(self):
        ensemble = self.ensemble()
        for member in ensemble:
            leave_apache_data(member.settings["dataDir"], 300 if member.number == 1 else 10)
        ensemble.start(2, 3)
        write(ensemble[2], "/later")
        ensemble.start(1)
        self.assertIn("/later", ensemble.wait_equal())
        self.assertEqual(self.version_of_state(ensemble[1]), 10)


class Machine(EitherLimit, MemoryCase):
    resize = MemoryCase.resize_machine

    def test_the_limit_is_reported_and_the_setting_that_health_names_turns_it_off(self):
        self.resize_group(8 * LIMIT_MIB)
        port = free_port()
        server = self.server({"admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": port}).start()
        self.assertIn(f"not set, so this machine's memory of {LIMIT_MIB} MiB applies", self.check(server))
        session = self.session(server)
        self.fill(session)
        self.assertIn(f"\npaddock_memory_limit_bytes {LIMIT_MIB << 20}\n", ask(port, "/metrics").text)
        self.assertRegex(str(self.findings(server)), "memory of the machine.*paddock.maxMemoryMiB=0")

        server.settings["paddock.maxMemoryMiB"] = 0
        server.write_config(server.directory / "zoo.cfg")
        self.assertIn(f"with 0, the kernel kills the server at this machine's memory of {LIMIT_MIB} MiB", self.check(server))
        server.process.send_signal(signal.SIGHUP)
        self.wait_for("the reload", lambda: "\npaddock_memory_limit_bytes 0\n" in ask(port, "/metrics").text, 60)
        self.assertTrue(self.add(session, range(10_000, 10_400)))
        self.assertEqual(self.findings(server).keys() & {"low_memory", "memory_limit"}, set())

    def test_a_setting_above_the_machines_memory_applies_and_check_advises_against_it(self):
        self.resize(32)
        server = self.server({"paddock.maxMemoryMiB": 1024}).start()
        self.assertIn("advice: paddock.maxMemoryMiB: with 1024, the kernel kills the server at this machine's memory", self.check(server))
        self.assertTrue(self.add(self.session(server), range(400)))

    def test_the_socket_of_a_client_is_not_capped(self):
        session = self.session(self.server().start())
        session.call("create", create_body("/value"))
        self.wait_for("a larger buffer", lambda: write_large(session) and server_buffer(session.wire.socket) > GROWN_BYTES, 60)

    def test_etcds_writes_stop_before_zookeepers(self):
        port = free_port()
        server = self.server({"paddock.etcd.port": port}).start()
        server.wait_logged("event=etcd_ready ")
        etcd = Gateway(("127.0.0.1", port))
        with self.assertRaisesRegex(EtcdError, "database space exceeded"):
            for _ in range(3 * LIMIT_MIB):
                etcd.put("key", "x" * 500_000)
        self.assertTrue(self.add(self.session(server), range(5)))


if __name__ == "__main__":
    cases.main()
