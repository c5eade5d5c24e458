#!/usr/bin/env python3
"""Runs the examples of docs/etcd.md and docs/migrating-others.md, and compares their output. Only the addresses are changed.

  etcd_manual.py SERVER --shell PROGRAM [--directory DIR]
"""
import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import ETCD, end_process, etcd_program, start_cluster
from manual.pages import TOP, code_blocks
from manual.readme import commands_in

PAGE = TOP / "docs/etcd.md"
MOVING_IN = TOP / "docs/migrating-others.md"
INTERRUPT = "^C"  # ends the output of a command that does not exit by itself


class Manual(cases.ServerCase):
    maxDiff = None

    def replay(self, page, addresses):
        ensemble = start_cluster(self, cases.options.server)
        directories = [etcd_program("etcdctl").parent, cases.options.shell.resolve().parent, os.environ["PATH"]]
        environment = {"PATH": ":".join(map(str, directories)), "HOME": str(self.directory), "ETCDCTL_COMMAND_TIMEOUT": "60s",
                       "ETCDCTL_DIAL_TIMEOUT": "60s", "PADDOCK_SERVER": f"127.0.0.1:{ensemble[1].port}"}
        transcript = "\n".join(block.text for block in code_blocks(page) if block.language == "console")
        for shown, real in {"127.0.0.1:2379": ensemble.endpoints(1), **addresses}.items():
            transcript = transcript.replace(shown, real)
        self.assertTrue(transcript)
        for command, output in commands_in(transcript):
            expected = output.strip().splitlines()
            endpoints = {} if "--endpoints" in command else {"ETCDCTL_ENDPOINTS": ensemble.endpoints(1)}
            process = subprocess.Popen(["bash", "-c", command], cwd=self.directory, env=environment | endpoints, text=True,
                                       stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            self.addCleanup(end_process, process)
            if expected[-1:] == [INTERRUPT]:
                printed = [process.stdout.readline().rstrip("\n") for _ in expected[:-1]] + [INTERRUPT]
                end_process(process)
            else:
                printed = process.communicate(timeout=300)[0].strip().splitlines()
                self.assertEqual(process.returncode, 0, f"{command}\n{printed}")
            self.assertEqual(printed, expected, command)
        return ensemble

    def test_the_examples_print_what_the_page_shows(self):
        self.replay(PAGE, {})

    def test_the_steps_for_moving_in_copy_the_keys(self):
        etcd = start_cluster(self, ETCD, 1, "etcd")
        client = etcd.gateway()
        for number in range(120):
            client.put(f"/config/{number % 100}", "value")
        client.put("/leader", "first", lease=client.grant(3600))
        ensemble = self.replay(MOVING_IN, {"old-etcd:2379": etcd.endpoints()})
        self.assertEqual(ensemble.gateway(2).range("/", prefix=True)["kvs"], client.range("/", prefix=True)["kvs"])


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    etcd_program("etcdctl")
    cases.run()
