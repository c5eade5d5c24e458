#!/usr/bin/python3
"""What may be tried again, and what is due."""
import contextlib
import io
import tempfile
import time
import unittest
from pathlib import Path

from ctest import RESULT, Ctest, ran_out_of_patience
from share import due

TOO_LATE = """Traceback (most recent call last):
  File "tests/process/ensemble.py", line 70, in test_all
    ensemble.wait_leader()
TimeoutError: a leader: not within 60 s
server 1 (paddock) runs
"""
UNEQUAL = """Traceback (most recent call last):
  File "tests/process/ensemble.py", line 80, in test_all
    self.assertEqual(first, second)
AssertionError: '/a' != '/b'
"""


class Patience(unittest.TestCase):
    def test_a_result_is_read_from_what_ctest_says(self):
        line = " 12/171 Test  #81: interop_together_3.9.5 ......***Timeout 600.01 sec"
        self.assertEqual(RESULT.match(line).groups(), ("interop_together_3.9.5", "Timeout", "600.01"))
        line = "  2/6 Test #3: seg ..............................***Exception: SegFault  0.00 sec"
        self.assertEqual(RESULT.match(line).groups(), ("seg", "Exception: SegFault", "0.00"))

    def test_only_a_test_that_found_nothing_but_slowness_is_tried_again(self):
        self.assertTrue(ran_out_of_patience("Timeout", "ensemble_killed: round 3"))
        self.assertTrue(ran_out_of_patience("Failed", TOO_LATE))
        self.assertTrue(ran_out_of_patience("Failed", TOO_LATE.replace("TimeoutError: a leader:",
                                                                       "RuntimeError: paddockd does not serve after 60 s:")))
        self.assertTrue(ran_out_of_patience("Failed", "Fatal Python error: Aborted\nTimeoutError: no end after 840 s\n"))
        self.assertFalse(ran_out_of_patience("Failed", UNEQUAL))
        self.assertFalse(ran_out_of_patience("Timeout", UNEQUAL))
        self.assertFalse(ran_out_of_patience("Failed", TOO_LATE + UNEQUAL))
        self.assertFalse(ran_out_of_patience("Failed", "3 assertions failed"))
        self.assertFalse(ran_out_of_patience("Exception: SegFault", TOO_LATE))
        self.assertFalse(ran_out_of_patience("Timeout", "log.cpp:7: CHECK failed: zxid > last"))
        self.assertFalse(ran_out_of_patience("Timeout", "ERROR: AddressSanitizer: heap-use-after-free"))


class Deadline(unittest.TestCase):
    def run_until_soon(self, script):
        with tempfile.TemporaryDirectory() as build, contextlib.redirect_stdout(io.StringIO()):
            Path(build, "CTestTestfile.cmake").write_text(f'add_test(endless sh -c "{script}; exec tail -f /dev/null")\n')
            run = Ctest(build=build)
            run.run([], time.time() + 4)
        return run

    def test_a_test_that_runs_at_the_deadline_ends_without_a_verdict(self):
        run = self.run_until_soon("true")
        self.assertEqual((run.failed, run.cut_off, run.seconds), ({}, ["endless"], {}))

    def test_the_deadline_hides_nothing_that_a_test_has_found_out(self):
        run = self.run_until_soon("echo LOST: /a")
        self.assertEqual((run.failed, run.cut_off), ({"endless": "Timeout"}, []))


KNOWN = {
    "kill": ("python3 tests/process/crash.py", ["process", "quick"]),
    "chaos": ("python3 tests/process/chaos.py", ["process"]),
    "faults": ("python3 tests/process/faults.py", ["process"]),
    "interop_killed": ("python3 tests/interop/killed.py", ["interop"]),
    "interop_killed_3.9.5": ("python3 tests/interop/killed.py --apache apache-3.9.5", ["interop"]),
    "interop_fetch": ("scripts/fetch-peer", ["interop", "setup"]),
    "tickets_self": ("python3 tests/compat/tickets.py apache", ["compat"]),
    "asan_server_store": ("sanitized asan test_server_store", ["sanitizer"]),
}


class Due(unittest.TestCase):
    def test_what_the_change_touched_comes_first(self):
        for tree in map(str, range(20)):
            names = due(KNOWN, ["server/store/log/wal.cpp"], tree)
            self.assertEqual(set(names[:2]), {"faults", "asan_server_store"})
            self.assertEqual(due(KNOWN, ["tests/process/chaos.py"], tree)[0], "chaos")

    def test_the_sanitized_server_and_the_slow_linters_precede_what_the_change_touched(self):
        known = KNOWN | {"sanitized_server": ("sanitized", ["sanitizer"]), "new_files_tidy": ("lint.py --tidy", ["unit"])}
        self.assertEqual(set(due(known, ["server/store/log/wal.cpp"], "1")[:2]), {"sanitized_server", "new_files_tidy"})

    def test_releases_of_apache_take_turns_and_apache_alone_waits_for_a_changed_test(self):
        orders = {tuple(due(KNOWN, ["docs/shell.md"], str(tree))) for tree in range(40)}
        self.assertGreater(len(orders), 4)
        for names in orders:
            self.assertEqual(sum(name.startswith("interop_killed") for name in names), 1)
            self.assertFalse({"kill", "interop_fetch", "tickets_self"} & set(names))
        self.assertTrue(any("interop_killed_3.9.5" in names for names in orders))
        self.assertIn("tickets_self", due(KNOWN, ["tests/harness/wire.py"], "1"))


if __name__ == "__main__":
    unittest.main()
