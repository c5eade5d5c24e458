#!/usr/bin/env python3
"""`find -older` and `-delete`, as docs/shell.md uses them: cleanup.py SERVER --shell build/bin/paddock --shim build/bin/clock_shim.so"""
import json
import shlex
import struct
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.servers import Server, free_port, preload_environment
from manual.pages import TOP, blocks
from manual.transcripts import first_missing_line, steps
from shell.shell_case import PATIENCE_S, ShellCase, main

DAY_MS = 86_400_000


class Cleanup(ShellCase):
    """The server's clock is 40 days behind, until return_to_today()."""

    def start_server(self, name):
        self.clock = self.directory / "clock"
        self.clock.write_bytes(struct.pack("q", -40 * DAY_MS))
        shim = {**preload_environment(cases.options.shim), "PADDOCK_CLOCK_FILE": str(self.clock)}
        server = Server(cases.options.server, self.directory / name, free_port(), environment=shim)
        self.addCleanup(server.kill)
        return server.start()

    def return_to_today(self):
        with self.clock.open("r+b") as file:
            file.write(struct.pack("q", 0))

    def create(self, root, paths):
        (self.directory / "tree.json").write_text(json.dumps([{"path": path, "data": "x"} for path in ("", *paths)]))
        self.out("cp", "-r", "json:tree.json", root)

    def test_the_manuals_commands_delete_50000_old_nodes(self):
        self.create("/jobs", [f"/job-{number:05}" for number in range(50_000)])
        self.return_to_today()
        self.out("create", "/jobs/job-new")
        path = f"{cases.options.shell.parent}:{self.environment['PATH']}"
        for command, shown in steps(*blocks(TOP / "docs/shell.md", "Delete old nodes")):
            began = time.monotonic()
            done = subprocess.run(["sh", "-c", command], env=self.environment | {"PATH": path}, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_S, check=True)
            print(f"{time.monotonic() - began:.1f} s: {command}\n{done.stdout}", file=sys.stderr)
            self.assertIsNone(first_missing_line(shown, done.stdout.replace(f" -s {self.address}", "")))
            self.assertIn("50000", done.stdout)
        self.assertEqual(self.out("ls", "/jobs"), "[job-new]\n")

    def test_age_counts_from_the_last_write_and_the_printed_command_undoes_a_deletion(self):
        odd = "/it's \"a\" b; c"
        self.create("/jobs", ["/done", "/done/log", odd, "/busy", "/busy/log", "/written"])
        self.return_to_today()
        self.out(text="set /jobs/written y\ncreate /jobs/busy/new\n")
        before = self.out("find", "/jobs")
        self.assertEqual(self.out("find", "/jobs", "-older", "30d").splitlines(),
                         ["/jobs" + each for each in ("", "/busy", "/busy/log", "/done", "/done/log", odd)])
        self.assertEqual(self.run_shell("find", "/jobs", "-older", "6w")[:2], (1, ""))
        self.assertEqual(self.documents("find", "/jobs", "-older", "6w", "-delete"), [{"deleted": 0}])
        self.assertEqual(self.out("find", "/jobs", "-d", "1", "-name", "done", "-delete"), "Deleted 0 nodes\n")
        code, out, err = self.run_shell("find", "/jobs", "-older", "30d", "-delete")
        self.assertEqual((code, out), (0, "Deleted 4 nodes\n"))
        self.assertIn("children that are not deleted: /jobs/busy\n", err)
        self.assertEqual(self.out("find", "/jobs").split(), ["/jobs", "/jobs/busy", "/jobs/busy/new", "/jobs/written"])
        self.out(*shlex.split(err.split("To restore them: ")[1])[1:])
        self.assertEqual(self.out("find", "/jobs"), before)

    def test_an_ephemeral_node_is_deleted_only_on_request(self):
        script = "create -p -e /jobs/lock/holder\nfind /jobs -older 1d -delete\nfind /jobs -e -delete\nls /jobs/lock\n"
        self.assertEqual(self.out(text=script).splitlines()[-3:], ["Deleted 0 nodes", "Deleted 1 node", "[]"])

    def test_a_missing_permission_fails_after_the_other_nodes_are_deleted(self):
        self.create("/jobs", ["/a", "/b", "/b/kept", "/c"])
        self.out("setAcl", "/jobs/b", "world:anyone:ra")
        code, out, err = self.run_shell("find", "/jobs", "-delete")
        self.assertEqual((code, out), (4, "Deleted 2 nodes\n"))
        self.assertIn("/jobs/b/kept", err)
        self.out("setAcl", "/jobs/b", "world:anyone:cdrwa")
        self.assertEqual(self.out("find", "/jobs", "-delete"), "Deleted 2 nodes\n")

    def test_an_unset_variable_or_an_age_without_a_unit_deletes_nothing(self):
        self.create("/jobs", ["/a"])
        for words, cause in (([], "needs a PATH"), ([""], "is empty"), (["/"], "whole tree"), (["/jobs/.."], "whole tree"),
                             (["/jobs/"], "final slash"), (["/jobs//a"], "empty component"), (["/jobs", "-older", "30"], "-older"),
                             (["/jobs", "-older", ""], "-older"), (["/jobs", "-older", "-1d"], "-older")):
            code, _, err = self.run_shell("find", "-delete", *words)
            self.assertEqual(code, 2, words)
            self.assertIn(cause, err)
        self.assertEqual(self.out(text="cd /jobs\nfind . -older 30d -delete\n"), "Deleted 1 node\n")


if __name__ == "__main__":
    main()
