#!/usr/bin/env python3
"""Lines for systemd's journal begin with their priority, and no others do: journal.py SERVER [test names]."""
import os
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases

TIME = r"\d{4}-\d\d-\d\dT\S+"


class Journal(cases.ServerCase):
    def service(self, settings, inode_offset=0):
        """The server's output file takes the place of the journal's stream."""
        server = self.make_server(settings, environment=dict(os.environ))
        server.directory.mkdir()
        server.log_path.touch()
        stream = server.log_path.stat()
        server.environment["JOURNAL_STREAM"] = f"{stream.st_dev}:{stream.st_ino + inode_offset}"
        return server

    def output_of(self, server):
        server.start().terminate()
        return server.log_path.read_text()

    def test_each_line_has_the_priority_of_its_level(self):
        output = self.output_of(self.service({"noSuchKey": 1}))
        self.assertEqual(set(re.findall(rf"(?m)^(<\d>|){TIME} (\w+) event=", output)), {("<4>", "warning"), ("<6>", "info")})

    def test_every_line_of_a_refusal_is_an_error(self):
        server = self.service({"tickTime": "2OOO"})
        self.assertEqual(server.start(wait=False).wait(60), 2)
        lines = server.log_path.read_text().splitlines()
        self.assertIn("tickTime", lines[0])
        self.assertLessEqual({line[:3] for line in lines}, {"<2>", "<3>"})

    def test_a_pipe_that_inherits_the_variable_gets_no_priorities(self):
        self.assertRegex(self.output_of(self.service({}, inode_offset=1)), rf"\A({TIME} .*\n)+\Z")

    def test_a_log_file_gets_no_priorities(self):
        log = self.directory / "events.log"
        self.output_of(self.service({"paddock.log.file": log}))
        self.assertRegex(log.read_text(), rf"\A({TIME} .*\n)+\Z")


if __name__ == "__main__":
    cases.main()
