"""The cases that real_cgroup.py runs as root in its virtual machine. They change its control groups and its loopback device.

Each case starts an empty server with default limits in a new control group, and loads it from outside that group.
"""
import http.client
import os
import socket
import subprocess
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness.etcd_gateway import Gateway, encode
from harness.greed import framed
from harness.watch_leak import NO_NODE, leak_watches
from harness.wire import Session, create_body, path_body, set_body

GROUPS, DATA = Path("/sys/fs/cgroup"), Path("/data")
LIMIT_MIB = 128
WAITING_UPLOADS = 300  # docs/limits.md states this number for the limit above
PORT, ETCD_PORT = 2181, 2379
PATIENCE_S = 600
UPLOAD = framed("setData", set_body("/value", os.urandom(800_000)))
# Its comparison fails, so nothing is stored.
TXN = encode({"compare": [{"key": b"none", "target": "VERSION", "version": 1}],
              "success": [{"request_put": {"key": b"none", "value": bytes(400_000)}}]})


def run_all(work, clients):
    """Returns the set of the results."""
    with ThreadPoolExecutor(len(clients)) as pool:
        return set(pool.map(work, clients))


def warm_up(senders):
    """The kernel enlarges the buffer of a client whose upload does not wait. A write that fails spares the emulated disk."""
    for sender in senders:
        assert sender.call("setData", set_body("/none", bytes(800_000)))[1] == NO_NODE


def tc(*commands):
    for command in commands:
        subprocess.run(["tc", *command.split()], check=True)


class Limited(unittest.TestCase):
    def start(self, settings=""):
        name = self.id().rpartition(".")[2]
        self.group, directory = GROUPS / name, DATA / name
        self.group.mkdir()
        directory.mkdir()
        (self.group / "memory.max").write_text(f"{LIMIT_MIB}M")
        (directory / "zoo.cfg").write_text(f"dataDir={directory}/data\nclientPort={PORT}\nmaxClientCnxns=0\nadmin.enableServer=false\n"
                                           f"maxSessionTimeout={PATIENCE_S * 1000}\n{settings}")
        self.log = directory / "log"
        with self.log.open("w") as log:
            self.server = subprocess.Popen(["sh", "-c", f"echo $$ > {self.group}/cgroup.procs && exec paddockd {directory}/zoo.cfg"],
                                           stdout=log, stderr=log)
        self.peaks = {"anon": 0, "sock": 0, "both": 0}
        sampler = threading.Thread(target=self.sample)
        sampler.start()
        self.addCleanup(self.stop, sampler)
        self.wait_logged("event=etcd_ready " if settings else "event=serving ")
        self.assertEqual(self.connect().call("create", create_body("/value"))[1], 0)

    def read_numbers(self, name):
        return {key: int(value) for key, value in map(str.split, (self.group / name).read_text().splitlines())}

    def sample(self):
        while self.server.poll() is None:
            stat = self.read_numbers("memory.stat")
            stat["both"] = stat["anon"] + stat["sock"]
            self.peaks = {key: max(peak, stat[key] >> 20) for key, peak in self.peaks.items()}
            time.sleep(0.2)

    def stop(self, sampler):
        exit_code = self.server.poll()
        self.server.kill()
        sampler.join()
        print(f"peaks in MiB: {self.peaks}", file=sys.stderr)
        self.assertEqual((exit_code, self.read_numbers("memory.events")["oom_kill"]), (None, 0), self.log.read_text()[-2000:])

    def wait_for(self, what, happened):
        deadline = time.monotonic() + PATIENCE_S
        while not happened():
            self.assertTrue(self.server.poll() is None and time.monotonic() < deadline, what)
            time.sleep(0.2)

    def wait_logged(self, text):
        self.wait_for(text, lambda: text in self.log.read_text())

    def connect(self):
        session = Session(("127.0.0.1", PORT), PATIENCE_S * 1000, socket_timeout=PATIENCE_S)
        self.addCleanup(session.close)
        return session

    def test_the_stated_number_of_uploads_can_wait(self):
        self.start()
        senders = [self.connect() for _ in range(WAITING_UPLOADS)]
        warm_up(senders)
        for sender in senders:
            sender.wire.send_raw(UPLOAD[:-1])
        self.wait_logged("a large request of 127.0.0.1 waits")
        self.assertEqual(self.connect().call("setData", set_body("/value", bytes(10_000)))[1], 0)
        for sender in senders:
            sender.wire.send_raw(UPLOAD[-1:])
        self.assertEqual({sender.reply()[2] for sender in senders}, {0})

    def test_uploads_over_a_slow_link(self):
        self.start()
        subprocess.run(["ip", "link", "set", "lo", "mtu", "1500"], check=True)
        self.addCleanup(subprocess.run, ["ip", "link", "set", "lo", "mtu", "65536"], check=True)
        senders = [self.connect() for _ in range(WAITING_UPLOADS)]
        tc("qdisc add dev lo root handle 1: htb",
           "class add dev lo parent 1: classid 1:1 htb rate 20mbit burst 256k cburst 256k quantum 60000",
           "qdisc add dev lo parent 1:1 bfifo limit 2000000",
           f"filter add dev lo parent 1: protocol ip u32 match ip dport {PORT} 0xffff flowid 1:1")
        self.addCleanup(tc, "qdisc del dev lo root")
        for sender in senders:
            sender.wire.send_raw(UPLOAD)
        self.assertEqual({sender.reply()[2] for sender in senders}, {0})

    def check_pipelines(self, request, count):
        self.start()
        senders = [self.connect() for _ in range(60)]
        warm_up(senders * 2)

        def write(sender):
            sender.wire.send_raw(request * count)
            return frozenset(sender.reply()[2] for _ in range(count))
        self.assertEqual(run_all(write, senders), {frozenset({0})})

    def test_pipelined_uploads(self):
        self.check_pipelines(UPLOAD, 4)

    def test_pipelined_writes_that_need_no_turn(self):
        self.check_pipelines(framed("setData", set_body("/value", os.urandom(50_000))), 60)

    def test_uploads_on_etcds_port(self):
        self.start(f"paddock.etcd.port={ETCD_PORT}\npaddock.etcd.requestTimeoutMs={PATIENCE_S * 1000}\n")
        senders = [http.client.HTTPConnection("127.0.0.1", ETCD_PORT, timeout=PATIENCE_S) for _ in range(WAITING_UPLOADS)]
        for sender in senders:
            self.addCleanup(sender.close)
            sender.request("POST", "/v3/kv/txn", TXN[:-1], {"Content-Length": len(TXN)})
        self.wait_logged("event=etcd_client ")
        for sender in senders:
            sender.send(TXN[-1:])
        self.assertEqual({sender.getresponse().status for sender in senders}, {200})
        Gateway(("127.0.0.1", ETCD_PORT), timeout=PATIENCE_S).put("key", "value")
        self.assertNotIn("event=etcd_memory_limit", self.log.read_text())

    def test_stalled_readers_of_values_that_change(self):
        self.start()
        writer = self.connect()
        for _ in range(200):
            writer.wire.send_raw(UPLOAD)
            self.assertEqual(writer.reply()[2], 0)
            reader = self.connect()
            reader.wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 << 10)
            reader.wire.send_raw(framed("getData", path_body("/value")) * 8)
        self.assertEqual(self.connect().call("getData", path_body("/value"))[1], 0)

    def test_leaked_watches(self):
        self.start()
        self.assertLess(leak_watches(self.connect(), "/" + "x" * 4000, 50_000), 50_000)
        self.assertEqual(self.connect().call("setData", set_body("/value", bytes(10_000)))[1], 0)


if __name__ == "__main__":
    if os.getppid() != 1 or not Path("/tools/paddockd").exists():
        sys.exit("run real_cgroup.py instead")
    unittest.main()
