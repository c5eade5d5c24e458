#!/usr/bin/env python3
"""`paddock health` compares the data of Apache ZooKeeper servers, by whatever they allow.

  compared_replicas.py SERVER [--apache apache-3.10.0] [--directory DIR] [test names]         SERVER: a paddockd
"""
import json
import subprocess
import threading
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

import mixed
from harness import cases
from harness.ensemble import Ensemble
from harness.servers import free_port
from harness.snapshot import write_snapshot
from harness.wire import Session, create_body
from mixed import MixedCase

HOSTS = [(f"127.0.0.{number}", ()) for number in (1, 2, 3)]
WHITELIST = "4lw.commands.whitelist"
NODES = {"/a": 0}
WRITES = 150  # a digest is kept every 128 transactions
FIRST_DIFFERS = {1: ["replicas_differ"]}


class ComparedReplicas(MixedCase):
    def start_from_snapshots(self, layout, words, first_nodes=NODES, first_data=b"right", admin_port=None):
        """All snapshots have the same zxid, so the leader repairs nothing. Server 1 joins as a follower."""
        self.ensemble = Ensemble(self.directory, self.programs(layout), {**mixed.PATIENCE, WHITELIST: words},
                                 hosts=HOSTS)
        self.addCleanup(self.ensemble.kill)
        for member in self.ensemble:
            # The leader's /zookeeper/config stays as empty as in these snapshots, so only its address identifies it.
            member.port = member.settings["clientPort"] = self.ensemble[1].port
            member.address = (member.address[0], member.port)
            data = Path(member.settings["dataDir"])
            is_first = member.number == 1
            write_snapshot(data, first_nodes if is_first else NODES, data=first_data if is_first else b"right")
            for epoch in ("currentEpoch", "acceptedEpoch"):
                (data / "version-2" / epoch).write_text("1")
            if admin_port:
                member.settings |= {"admin.enableServer": "true", "admin.serverAddress": member.address[0],
                                    "admin.serverPort": admin_port}
        # A server that joins an established quorum gets a snapshot, so server 1 must be part of the first quorum.
        self.ensemble.start(1, 3).start(2)
        self.assertEqual(self.ensemble[1].mode(), "follower")

    def health(self, *options):
        """Returns {server: its findings about the comparison}."""
        servers = ",".join(f"{host}:{port}" for host, port in self.ensemble.addresses)
        command = [Path(cases.options.server).with_name("paddock"), "-s", servers, "-o", "json", "health", *options]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
        rows = [json.loads(line) for line in done.stdout.splitlines()]
        self.assertEqual(len(rows), 3, done.stdout + done.stderr)
        self.notes = [note for row in rows for note in row["notes"]]
        found = {number: [finding["what"] for finding in row["findings"]
                          if finding["what"] in ("replicas_differ", "unexamined") and finding["where"] == "server"]
                 for number, row in enumerate(rows, 1)}
        is_healthy = all(finding["severity"] == "info" for row in rows for finding in row["findings"])
        self.assertEqual(done.returncode, 0 if is_healthy else 1)
        return {number: conditions for number, conditions in found.items() if conditions}

    def write_through(self, number):
        with closing(Session(self.ensemble[number].address, 60000)) as session:
            for _ in range(WRITES):
                session.submit("create", create_body("/n", flags=2))
            self.assertEqual([session.reply()[2] for _ in range(WRITES)], [0] * WRITES)

    def keep_writing(self):
        is_over = threading.Event()

        def write():
            while not is_over.is_set():
                self.write_through(2)
        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(is_over.set)

    def test_equal_replicas_raise_no_alarm_under_steady_writes(self):
        self.start_from_snapshots("aaa", "*")
        self.assertEqual(self.health(), {})
        self.keep_writing()
        for _ in range(5):
            self.assertEqual(self.health(), {})

    def test_another_value_is_found_by_the_admin_server_and_the_default_whitelist_is_explained(self):
        port = free_port()
        self.start_from_snapshots("aaa", "srvr", first_data=b"wrong", admin_port=port)
        for member in self.ensemble:
            host = member.address[0]
            member.wait_listening((host, port))
            # A JVM that has just started takes seconds for its first response.
            with closing(HTTPConnection(host, port, timeout=60)) as admin:
                admin.request("GET", "/commands/configuration")
                self.assertEqual(json.load(admin.getresponse())["server_id"], member.number)
        self.assertEqual(self.health(), {number: ["unexamined"] for number in (1, 2, 3)})
        self.assertIn("data not compared: whitelist hash and mntr, or use --admin-port", self.notes)
        closed = free_port()
        self.health("--admin-port", str(closed))
        self.assertIn(f"data not compared: no AdminServer on port {closed}; whitelist hash and mntr", self.notes)
        self.assertEqual(self.health("--admin-port", str(port)), FIRST_DIFFERS)

    def test_another_value_is_found_by_hash_until_the_server_is_emptied(self):
        self.start_from_snapshots("aaa", "srvr,hash", first_data=b"wrong")
        for number in (1, 2, 3):
            self.write_through(number)
        self.assertEqual(self.health(), FIRST_DIFFERS)
        self.ensemble.kill(1)
        self.ensemble.replace(1, cases.options.apache)
        self.ensemble.start(1)
        self.write_through(1)
        self.assertEqual(self.health(), {})

    def test_another_value_is_found_by_mntr_in_a_mixed_ensemble(self):
        self.start_from_snapshots("apa", "srvr,mntr", first_data=b"wrong")
        self.assertEqual(self.health().get(1), ["replicas_differ"])

    def test_another_node_is_found_by_srvr_alone(self):
        self.start_from_snapshots("aaa", "srvr", first_nodes=NODES | {"/ghost": 0})
        self.assertEqual(self.health(), FIRST_DIFFERS)


if __name__ == "__main__":
    mixed.main()
