#!/usr/bin/env python3
"""Lock holders on followers notice nothing when other servers die: steady_holders.py SERVER --shell PROGRAM.

Curator's LeaderLatch, a kazoo lock and `paddock lock` are held through servers 1 and 2 of five. The other three servers,
one of which leads, are killed and restarted in turn.
"""
import re
import subprocess
import sys
import time
from pathlib import Path

import curator

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.agent import Agent
from harness.ensemble import Ensemble
from kazoo.client import KazooClient

SETTINGS = {"tickTime": 2000, "initLimit": 30, "syncLimit": 10}
HOME, VICTIMS = (1, 2), (3, 4, 5)
KILLS = 20


class SteadyHolders(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.curator_command = curator.command()
        self.ensemble = Ensemble(self.directory, [cases.options.server] * 5, SETTINGS)
        self.addCleanup(self.ensemble.kill)
        self.ensemble.start()
        self.servers = ",".join(f"127.0.0.1:{self.ensemble[number].port}" for number in HOME)
        # Among equal logs the highest number wins, so this cannot recur once clients are connected.
        while (leader := self.ensemble.wait_leader()) in HOME:
            self.restart(leader)

    def restart(self, number):
        """Returns the seconds until the other servers served again."""
        self.ensemble.wait_for("equal logs", self.have_equal_logs)
        began = time.monotonic()
        self.ensemble.kill(number)
        self.ensemble.wait_leader()
        self.ensemble.wait_serving(*(member.number for member in self.ensemble if member.is_running))
        outage_s = time.monotonic() - began
        self.ensemble.start(number)
        return outage_s

    def have_equal_logs(self):
        zxids = {member.srvr("Zxid") for member in self.ensemble}
        return len(zxids) == 1 and None not in zxids

    def hold_latch(self):
        agent = Agent(*self.curator_command, self.servers)
        self.addCleanup(agent.close)
        tag, _ = agent.ask("latch", "/latch", timeout=120)
        self.assertEqual(agent.next(tag, 120), ["gained"])
        return agent, tag

    def hold_kazoo_lock(self):
        client = KazooClient(self.servers, timeout=30)
        client.start(60)
        self.addCleanup(lambda: (client.stop(), client.close()))
        self.assertTrue(client.Lock("/kazoo-lock").acquire(timeout=60))
        states = []
        client.add_listener(states.append)
        return client, states

    def hold_shell_lock(self):
        process = subprocess.Popen([cases.options.shell, "-s", self.servers, "lock", "--stop-on-suspension", "/shell-lock",
                                    "--", "cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self.addCleanup(lambda: (process.kill(), process.wait()))
        self.check_command_runs(process)
        return process

    def check_command_runs(self, process):
        process.stdin.write("running\n")
        self.assertEqual(process.stdout.readline(), "running\n")

    def connections(self):
        """The client port and the ID of each session on the holders' servers."""
        listed = "".join(self.ensemble[number].words("cons", timeout=30) for number in HOME)
        return set(re.findall(r":(\d+)\[.*sid=(0x\w+)", listed))

    def test_no_holder_sees_a_state_change_in_twenty_kills(self):
        agent, latch = self.hold_latch()
        kazoo, kazoo_states = self.hold_kazoo_lock()
        shell = self.hold_shell_lock()
        connections = self.connections()
        self.assertEqual(len(connections), 3)
        kazoo.create("/kills")
        for kill in range(KILLS):
            leader = self.ensemble.wait_leader()
            self.assertIn(leader, VICTIMS)
            # Three of four kills hit the leader.
            outage_s = self.restart(leader if kill % 4 else next(number for number in VICTIMS if number != leader))
            self.assertEqual(self.connections(), connections, f"after kill {kill + 1}, whose election took {outage_s:.1f} s")
            self.assertEqual(kazoo.set("/kills", b"").version, kill + 1)
        self.assertEqual(kazoo_states, [])
        # Curator responds after it has told the latch of every earlier event.
        agent.ask("value", "/kills")
        self.assertTrue(agent.silent(latch, 0), "the latch has lost its leadership")
        self.check_command_runs(shell)
        shell.stdin.close()
        self.assertEqual(shell.wait(60), 0)


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}), ("--curator", {"default": "5.4.0"}))
    cases.options.jars = curator.fetch(cases.options.curator)
    cases.run()
