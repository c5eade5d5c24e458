#!/usr/bin/env python3
"""A hung disk in health, the log, the metrics and `drain`.

  hung_disk.py SERVER --shell PADDOCK --shim SLOW_SYNC_SHIM [test names]
"""
import subprocess
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from harness.servers import free_port, preload_environment
from harness.wire import Session, create_body

# The server with the hung disk stays connected, and keeps its role.
SETTINGS = {"tickTime": 2000, "initLimit": 30, "syncLimit": 300, "paddock.leaderStallMs": 0}


def name_of(server):
    return f"{server.address[0]}:{server.address[1]}"


def shell(server, *words):
    done = subprocess.run([cases.options.shell, "-s", name_of(server), *words], capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, done.stdout + done.stderr


class HungDisk(cases.ServerCase):
    def switch_of(self, server):
        """The server's syncs block while this file exists."""
        return self.directory / f"hangs-{server.address[1]}"

    def prepare(self, server):
        server.environment = {**preload_environment(cases.options.shim), "PADDOCK_SLOW_FILE": str(self.switch_of(server))}
        server.settings |= {"admin.enableServer": "true", "admin.serverPort": free_port()}

    def metrics_of(self, server):
        with urllib.request.urlopen(f"http://127.0.0.1:{server.settings['admin.serverPort']}/metrics", timeout=60) as response:
            return response.read().decode().splitlines()

    def start_three(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, SETTINGS)
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            self.prepare(member)
        leader = ensemble[ensemble.start().wait_leader()]
        return leader, *(member for member in ensemble if member is not leader)

    def assert_drain_refused(self, server, hung):
        code, output = shell(server, "drain", name_of(server))
        self.assertEqual(code, 1, output)
        self.assertIn(f"server {hung.number} is missing or drained, or has a hung disk", output)

    def test_a_followers_disk_is_reported_and_blocks_other_drains_until_it_works(self):
        leader, hung, healthy = self.start_three()
        self.switch_of(hung).touch()
        self.assert_drain_refused(leader, hung)
        self.assert_drain_refused(healthy, hung)
        hung.wait_logged("event=disk_hung", 60)
        code, output = shell(leader, "health", "--verbose")
        self.assertNotEqual(code, 0, output)
        self.assertRegex(output, rf"Server {hung.number}\b.* has a hung disk: a write to its dataDir")
        self.assertIn("tolerates no failure", output)
        self.assertIn("paddock_disk_hung 1", self.metrics_of(hung))
        self.assertIn("paddock_disk_hung 0", self.metrics_of(healthy))

        self.switch_of(hung).unlink()
        hung.wait_logged("event=disk_resumed", 60)
        self.assertNotIn("hung disk", shell(leader, "health")[1])
        code, output = shell(healthy, "drain", name_of(healthy))
        self.assertEqual(code, 0, output)

    def test_a_leaders_disk_blocks_the_drain_of_a_follower_but_not_its_own(self):
        leader, follower, _ = self.start_three()
        self.switch_of(leader).touch()
        self.assert_drain_refused(follower, leader)
        leader.wait_logged("event=disk_hung", 60)
        self.assertRegex(shell(follower, "health")[1], r"leader .* hung disk")
        code, output = shell(leader, "drain", name_of(leader))
        self.assertEqual(code, 0, output)

    def test_a_standalone_server_logs_it_while_its_event_loop_waits_for_the_disk(self):
        server = self.make_server()
        self.prepare(server)
        server.start()
        session = Session(server.address)
        # After a run of single writes, the loop thread syncs the log itself.
        for number in range(20):
            session.call("create", create_body(f"/{number}"))
        self.switch_of(server).touch()
        with ThreadPoolExecutor() as pool:
            pool.submit(session.call, "create", create_body("/last"))
            server.wait_logged("event=disk_hung", 60)
            self.switch_of(server).unlink()
        server.wait_logged("event=disk_resumed", 60)


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path}))
    cases.run()
