#!/usr/bin/env python3
"""Bits change in the memory of a running server. No client, backup or other server may keep them.

  memory_faults.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import os
import re
import struct
import sys
from contextlib import closing, suppress
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import etcd_cases
from harness.etcd_cases import EtcdCase
from harness.etcd_gateway import EtcdError
from harness.http import ask
from harness.wire import Closed, Session, create_body, path_body, set_body

RIGHT, WRONG = b"primary=database-0001", b"primary=database-0003"
LARGEST_HEAP = 1 << 29  # sanitizers map terabytes


def call(member, operation, body):
    with closing(Session(member.address, timeout_ms=40000)) as session:
        _, error, reply = session.call(operation, body)
    assert error == 0, error
    return reply


def read(member):
    return call(member, "getData", path_body("/db")).buffer()


class MemoryFaults(EtcdCase):
    def start_with_value(self, count):
        """Returns the leader."""
        self.start(count)
        leader = self.cluster[self.cluster.wait_leader() if count > 1 else 1]
        call(leader, "create", create_body("/db", RIGHT))
        for member in self.cluster:
            self.assertEqual(read(member), RIGHT)
        return leader

    def flip(self, member, right=RIGHT, wrong=WRONG):
        """Changes every copy of the bytes in the server's memory."""
        member.pause()
        changed = 0
        with open(f"/proc/{member.pid}/mem", "r+b", 0) as memory:
            for line in Path(f"/proc/{member.pid}/maps").read_text().splitlines():
                span, access = line.split()[:2]
                first, last = (int(address, 16) for address in span.split("-"))
                if access == "rw-p" and last - first <= LARGEST_HEAP:
                    for found in re.finditer(re.escape(right), os.pread(memory.fileno(), last - first, first)):
                        changed += os.pwrite(memory.fileno(), wrong, first + found.start())
        member.resume()
        self.assertGreater(changed, 0)

    def wait_repaired(self, member, how="reloaded"):
        member.wait_logged(f'event=state_repaired how="{how}', 60)
        self.cluster.wait_serving()
        for each in self.cluster:
            self.assertEqual(read(each), RIGHT)

    def back_up(self, member):
        self.paddock("backup", self.directory / "backups", server=member.number)
        return b"".join(block.read_bytes() for block in self.directory.glob("backups/blocks/*/*"))

    def test_a_backup_waits_for_the_repair_of_a_standalone_server_and_health_reports_it(self):
        server = self.start_with_value(1)
        self.flip(server)
        self.assertIn(RIGHT, self.back_up(server))
        self.wait_repaired(server)
        self.assertIn("data in memory was repaired", self.paddock("health", code=1))
        self.assertIn("\npaddock_state_repairs_total 1", ask(server.settings["admin.serverPort"], "/metrics").text)
        server.kill()
        self.cluster.start()
        self.assertEqual(read(server), RIGHT)

    def test_a_stop_stores_nothing_wrong(self):
        server = self.start_with_value(1)
        self.flip(server)
        server.terminate()
        self.cluster.start()
        self.assertEqual(read(server), RIGHT)

    def test_a_new_follower_gets_no_wrong_transaction_from_the_leaders_cache(self):
        leader = self.start_with_value(3)
        replaced = self.cluster[self.cluster.others(leader.number)[0]]
        replaced.kill()
        replaced.wipe()
        self.flip(leader)
        replaced.start()
        self.wait_repaired(leader)
        self.assertEqual(int(replaced.metrics()["digest_mismatches_count"]), 0)

    def test_a_leader_builds_no_transaction_on_a_wrong_stat(self):
        leader = self.start_with_value(3)
        follower = self.cluster[self.cluster.others(leader.number)[0]]
        stat = call(leader, "exists", path_body("/db"))
        _, _, ctime, mtime = (stat.long() for _ in range(4))
        self.flip(leader, struct.pack("=qqi", ctime, mtime, 0), struct.pack("=qqi", ctime, mtime, 64))
        with suppress(Closed, OSError):  # on a slow machine, the transfer may outlast the connection
            call(follower, "setData", set_body("/db", RIGHT))
        self.wait_repaired(leader)
        stat = call(follower, "exists", path_body("/db"))
        self.assertEqual([stat.long() for _ in range(4)][2], ctime)
        self.assertLessEqual(stat.int(), 1)

    def test_a_wrong_session_timeout_is_repaired(self):
        server = self.start_with_value(1)
        with closing(Session(server.address)) as session:
            self.flip(server, *(struct.pack("=qi", session.id, session.timeout_ms ^ bit) for bit in (0, 1)))
            self.back_up(server)
        server.wait_logged("event=state_corrupt .*sessions")
        self.wait_repaired(server)

    def test_an_etcd_snapshot_of_wrong_data_fails(self):
        server = self.start_with_value(1)
        client = self.cluster.gateway()
        client.put("key", RIGHT.decode())
        self.flip(server)
        with self.assertRaisesRegex(EtcdError, "corrupt"), client.stream("maintenance/snapshot", {}) as stream:
            while stream.next():
                pass
        self.wait_repaired(server)
        self.cluster.wait_etcd()
        self.assertEqual(client.get("key"), RIGHT.decode())

    def test_a_leader_whose_checkpoint_is_damaged_too_copies_its_only_peer(self):
        leader = self.start_with_value(3)
        self.back_up(leader)
        call(leader, "setData", set_body("/db", RIGHT))
        absent, peer = (self.cluster[number] for number in self.cluster.others(leader.number))
        absent.kill()
        for table in leader.directory.glob("**/checkpoint*/*.ldb"):
            with table.open("r+b") as file:
                file.write(b"damage")
        self.flip(leader)
        with suppress(Closed, OSError):
            for number in range(8):  # enough for a delta
                call(peer, "create", create_body(f"/n{number}", bytes(800_000)))
        leader.wait_logged('event=state_repaired how="copied', 60)
        absent.start()
        self.wait_repaired(leader, "copied")


if __name__ == "__main__":
    etcd_cases.main()
