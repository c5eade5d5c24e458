#!/usr/bin/env python3
"""Tests the runner with small suites under the real ctest: verdicts, skips, retries, resuming, stages and selection."""
import contextlib
import functools
import io
import os
import select
import signal
import subprocess
import sys
import tempfile
import textwrap
import traceback
import unittest
from pathlib import Path
from unittest import mock

import promises
import run
import selection
from ctest import TOP, Ctest, only_started_slowly, tests
from prerequisites import Prerequisites
from results import Results
from skips import AllowedSkips, skipped_cases

sys.path.append(str(TOP / "tests"))
from harness.ensemble import Ensemble
from harness.servers import free_port, free_ports_at

TOO_LATE = """Traceback (most recent call last):
  File "tests/process/ensemble.py", line 70, in test_all
    session.call("create", body)
TimeoutError: no answer to request 7
"""
SLOW_START = """Traceback (most recent call last):
  File "tests/process/ensemble.py", line 60, in setUp
    ensemble.start()
harness.servers.SlowStart: paddockd has not opened its port:
"""
UNEQUAL = """Traceback (most recent call last):
  File "tests/process/ensemble.py", line 80, in test_all
    self.assertEqual(first, second)
AssertionError: '/a' != '/b'
"""
CATCH2_SKIP = """0.001 s: an earlier case
-------------------------------------------------------------------------------
a client connects over IPv6
-------------------------------------------------------------------------------
tests/unit/client/client_test.cpp:230
...............................................................................

tests/unit/client/client_test.cpp:236: warning:
  skipped: this machine has
  no IPv6

0.000 s: a client connects over IPv6
0.002 s: a later case
"""
PROGRAM = textwrap.dedent(f"""
    import sys, unittest
    sys.path.insert(0, "{TOP / 'tests'}")
    from harness import cases
    class Some(unittest.TestCase):
        def test_runs(self): pass
        def test_skips(self): self.skipTest("no tool")
    class Inherited(Some):
        @classmethod
        def setUpClass(cls): raise unittest.SkipTest("no peer")
    class Empty(unittest.TestCase): pass
    if __name__ == "__main__":
        cases.main() if sys.argv[1:] else unittest.main()
""")


class SuiteCase(unittest.TestCase):
    """Provides a build directory whose tests are shell commands, and rejects skips."""

    def setUp(self):
        self.build = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(mock.patch.dict(os.environ, CI="true", PADDOCK_STRICT="ON"))
        self.write("prerequisites.tsv")
        self.program = self.write("program.py", PROGRAM)

    def write(self, name, text=""):
        (self.build / name).write_text(text)
        return self.build / name

    def add(self, name, script="true", properties="", stage="quick"):
        with open(self.build / "CTestTestfile.cmake", "a") as file:
            file.write(f"add_test({name} sh -c [=[echo {name} >>started; {script}]=])\n"
                       f"set_tests_properties({name} PROPERTIES SKIP_RETURN_CODE 77 LABELS {stage} {properties})\n")

    def started(self):
        """Returns the tests that have started since the last call."""
        names = sorted((self.build / "started").read_text().split())
        self.write("started")
        return names

    def run_suite(self, allowed=""):
        results = Results(allowed=AllowedSkips(self.write("skips.txt", allowed)))
        Ctest(build=self.build, results=results).run([])
        return results

    def assert_counts(self, results, line):
        self.assertEqual(results.summary().splitlines()[-1], line, results.summary())


class Verdicts(SuiteCase):
    def test_every_kind_of_failure_is_counted_and_only_failures_show_their_output(self):
        self.add("good_3.9.5", "echo chatter; echo '1/1 Test #9: nested ...***Failed 0.1 sec'")
        self.add("exits", "printf 'the %s' cause; exit 1", "FIXTURES_SETUP data")
        self.add("dependent", properties="FIXTURES_REQUIRED data")
        self.add("aborts", "ulimit -c 0; kill -ABRT $$")
        self.add("mismatch", properties="PASS_REGULAR_EXPRESSION absent")
        self.assert_counts(self.run_suite(), "1 passed, 4 failed")
        self.assertIn("the cause", self.output.getvalue())
        self.assertNotIn("chatter", self.output.getvalue())

    def test_durations_of_cases_are_shown_for_a_crash_but_not_for_a_failed_assertion(self):
        self.add("asserts", "printf '0.112 s: %s\\n' earlier; printf 'the %s\\n' assertion; exit 1")
        self.add("aborts", "printf '0.112 s: %s\\n' last; ulimit -c 0; kill -ABRT $$")
        self.assert_counts(self.run_suite(), "0 passed, 2 failed")
        self.assertIn("the assertion", self.output.getvalue())
        self.assertNotIn("s: earlier", self.output.getvalue())
        self.assertIn("s: last", self.output.getvalue())

    def test_a_run_without_tests_fails(self):
        self.write("CTestTestfile.cmake")
        self.assert_counts(self.run_suite(), "0 passed, 1 failed")

    def test_a_slow_start_is_retried_once_and_reported(self):
        self.write("late", SLOW_START)
        self.add("once", "test -e tried || { touch tried; cat late; false; }")
        self.add("always", "cat late; false")
        results = self.run_suite()
        self.assertEqual(self.started(), ["always", "always", "once", "once"])
        self.assertEqual(list(results.failures()), ["always"])
        self.assertIn("once (Failed)", results.summary())

    def test_no_other_failure_is_retried(self):
        self.assertTrue(only_started_slowly("Failed", SLOW_START + SLOW_START))
        for status in ("Timeout", "Exception: SegFault"):
            self.assertFalse(only_started_slowly(status, SLOW_START), status)
        for other in (TOO_LATE, UNEQUAL, "TimeoutError: no end after 840 s\n", "log.cpp:7: CHECK failed: zxid > last",
                      "ERROR: AddressSanitizer: heap-use-after-free"):
            self.assertFalse(only_started_slowly("Failed", other), other)
            self.assertFalse(only_started_slowly("Failed", SLOW_START + other), other)
        self.assertFalse(only_started_slowly("Failed", "3 assertions failed"))

    def test_the_harness_reports_a_slow_start_only_for_a_silent_process_that_never_ran_before(self):
        silent = self.write("silent", "#!/bin/sh\nexec sleep 600\n")
        silent.chmod(0o755)
        ensemble = Ensemble(self.build, [silent])
        self.addCleanup(ensemble.kill)
        self.enterContext(mock.patch.object(ensemble, "wait_serving", functools.partial(ensemble.wait_serving, seconds=0)))

        def is_retried(action):
            try:
                action()
            except (AssertionError, RuntimeError):
                return only_started_slowly("Failed", traceback.format_exc())
            self.fail("nothing was raised")
        self.assertTrue(is_retried(ensemble.start))
        self.assertTrue(is_retried(lambda: ensemble[1].wait_ready(0)))
        self.assertFalse(is_retried(lambda: ensemble.wait_for("a promise", lambda: False, 0)))
        ensemble.kill()
        self.assertFalse(is_retried(ensemble.start))
        self.assertFalse(is_retried(lambda: ensemble[1].wait_ready(0)))


class Skips(SuiteCase):
    def test_ci_rejects_a_skipped_case_unless_it_is_listed_for_that_test(self):
        for name in ("listed", "unlisted"):
            self.add(name, f"{sys.executable} program.py server Some")
        results = self.run_suite("listed | *.test_skips | a reason\nunlisted | *.test_other | a reason")
        self.assertEqual(list(results.failures()), ["unlisted"])
        self.assertIn("  listed | Some.test_skips | no tool", results.summary())
        del os.environ["PADDOCK_STRICT"]
        self.assert_counts(results, "2 passed, 0 failed")

    def test_a_test_that_runs_nothing_never_passes(self):
        self.add("whole", "echo skipped: no namespaces; exit 77")
        self.add("disabled", properties="DISABLED ON")
        for name in ("Some.test_skips", "Inherited", "Empty"):
            self.add(name, f"{sys.executable} program.py server {name}")
        results = self.run_suite("* | * | anything")
        self.assert_counts(results, "0 passed, 5 failed")
        del os.environ["PADDOCK_STRICT"]
        self.assert_counts(results, "0 passed, 1 failed, 4 skipped")
        self.assertIn("whole (no namespaces)", results.summary())

    def test_a_missing_package_is_a_named_skip_outside_ci_but_other_errors_fail(self):
        start = f"import subprocess, sys, unittest\nsys.path.insert(0, '{TOP / 'tests'}')\nfrom harness import cases\n"
        in_case = "class Some(unittest.TestCase):\n    def test_it(self): subprocess.run(['{}'])\ncases.main()"
        for name, text in {"module": "import kazoo.client", "tool": in_case.format("tmux"), "typo": "import kazooo",
                           "product": in_case.format("paddockd")}.items():
            self.write(f"{name}.py", start + text)
            self.add(name, f"PATH=/nonexistent {sys.executable} -IS {name}.py server")
        results = self.run_suite()
        self.assert_counts(results, "0 passed, 4 failed")
        del os.environ["PADDOCK_STRICT"]
        self.assertCountEqual(results.failures(), ["typo", "product"])
        self.assertIn("module (needs the Python module kazoo (tests/requirements.txt))", results.summary())
        self.assertIn("tool | Some.test_it | needs tmux", results.summary())

    def test_skips_are_noticed_in_a_program_without_the_harness(self):
        self.add("plain", f"{sys.executable} program.py")
        self.assertIn("2 unnamed", self.run_suite().failures()["plain"])

    def test_a_skipped_catch2_case_is_named(self):
        self.assertEqual(skipped_cases(CATCH2_SKIP), {"a client connects over IPv6": "this machine has no IPv6"})

    def test_a_listed_skip_needs_a_reason(self):
        for line in ("test | case", "test | case | "):
            self.assertRaises(ValueError, AllowedSkips, self.write("skips.txt", line))


class Resuming(SuiteCase):
    def test_an_interrupted_run_stops_its_tests_and_continues_after_those_that_passed(self):
        os.mkfifo(self.build / "running")
        self.add("first")
        # timeout does not pass on a signal that arrives before its fork() has returned, so the test waits until it sleeps.
        self.write("endless", "until grep -q '^State:.S' /proc/$PPID/status; do :; done; sleep 600 >running & wait")
        self.add("second", f"test -e resumed || exec '{TOP}/tests/harness/in_directory' data sh endless", "DEPENDS first")
        script = f"import pathlib, run; run.run_release_check('a', directory=pathlib.Path('{self.build}'))"
        for interruption in (signal.SIGINT, signal.SIGKILL):
            with subprocess.Popen(["env", "--default-signal=INT", sys.executable, "-c", script], cwd=Path(__file__).parent,
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, process_group=0) as runner:
                next(line for line in runner.stdout if "Passed" in line)
                with open(self.build / "running") as running:
                    os.killpg(runner.pid, interruption)
                    self.assertTrue(select.select([running], [], [], 60)[0], "the test's child is still running")
            self.assertEqual(self.started(), ["first", "second"])
            resumed = self.write("resumed")
            self.assert_counts(run.run_release_check("a", directory=self.build), "2 passed, 0 failed")
            self.assertEqual(self.started(), ["second"])
            resumed.unlink()

    def check(self, commit="a", **choice):
        return run.run_release_check(commit, directory=self.build, **choice)

    def test_failed_and_skipped_tests_run_again_with_their_fixtures_and_older_results_are_named(self):
        self.add("good")
        self.add("setup", properties="FIXTURES_SETUP data")
        self.add("bad", "false", "FIXTURES_REQUIRED data")
        self.add("skipped", "exit 77")
        self.add("partial", "echo 'skipped case: one | no tool'")
        again = ["bad", "partial", "setup", "skipped"]
        for commit, expected in (("old", [*again, "good"]), ("old", again), ("new", again)):
            results = self.check(commit)
            self.assert_counts(results, "2 passed, 3 failed")
            self.assertCountEqual(self.started(), expected)
        self.assertIn("results of other commits:\n  old: good\n", results.summary())

    def test_stages_add_up_to_a_complete_pass_which_clears_the_record(self):
        for name, stage in (("first", "quick"), ("second", "long"), ("third", "faults")):
            self.add(name, stage=stage)
        for choice, expected in (({"stages": ["long"]}, ["second"]), ({"stages": ["long", "faults"]}, ["third"]),
                                 ({"selection": ["-R", "third"]}, ["third"]), ({"selection": ["-j1"]}, ["first"]),
                                 ({}, ["first", "second", "third"])):
            self.assertEqual(self.check(**choice).failures(), {})
            self.assertEqual(self.started(), expected)

    def test_the_failure_of_a_deleted_test_is_forgotten(self):
        self.add("deleted", "false")
        self.check()
        self.write("CTestTestfile.cmake")
        self.add("kept")
        self.assert_counts(self.check(), "1 passed, 0 failed")


class Stages(SuiteCase):
    def test_ci_runs_its_own_stages_and_needs_a_result_of_every_quick_test(self):
        self.add("recorded")
        run.run_quick("old", self.build)
        for name, stage in (("forgotten", "quick"), ("slow", "long"), ("linter", "lint"), ("released", "package")):
            self.add(name, stage=stage)
        results = run.run_ci("new", self.build)
        self.assertEqual(self.started(), ["linter", "recorded", "slow"])
        self.assertEqual(results.failures(), {"forgotten": "did not run"})
        self.assert_counts(results, "3 passed, 1 failed")
        self.assertIn("old: recorded", results.summary())

    def run_with(self, prerequisites):
        """`prerequisites`: {test: (shell script, its arguments...)}. The scripts run in the build directory."""
        self.write("prerequisites.tsv", "".join("\t".join([name, "env", "-C", str(self.build), "sh", "-c", *words]) + "\n"
                                                for name, words in prerequisites.items()))
        return run.run_tests(list(tests(self.build)), Results(), self.build)

    def test_a_build_overlaps_the_tests_of_an_earlier_stage_and_its_own_tests_wait_for_it(self):
        os.mkfifo(self.build / "meeting")
        self.add("earlier", "echo >meeting", "TIMEOUT 120")
        self.add("later", "test -e built", stage="asan")
        self.assert_counts(self.run_with({"later": ["timeout 120 cat meeting && touch built"]}), "2 passed, 0 failed")

    def test_an_interruption_ends_the_running_build_and_starts_no_other(self):
        os.mkfifo(self.build / "running")
        self.write("prerequisites.tsv", f"a\tsh\t-c\tsleep 600 >'{self.build}/running' & wait\nb\ttouch\t{self.build}/second\n")
        with Prerequisites(self.build, [["a", "b"]]):
            running = self.enterContext(open(self.build / "running"))
        self.assertTrue(select.select([running], [], [], 60)[0], "the build's child is still running")
        self.assertFalse((self.build / "second").exists())

    def test_the_targets_of_one_build_are_built_together(self):
        for name in ("a", "b"):
            self.add(name)
        self.run_with({name: ['echo "$@" >>builds', "--target", f"test_{name}"] for name in ("a", "b")})
        self.assertEqual((self.build / "builds").read_text(), "test_a test_b\n")

    def test_no_test_runs_after_its_build_has_failed_or_was_impossible(self):
        for name in ("broken", "lacking", "other"):
            self.add(name)
        del os.environ["PADDOCK_STRICT"]
        results = self.run_with({"broken": ["printf 'the %s' cause; exit 1"], "lacking": ["echo skipped: no compiler; exit 77"]})
        self.assertEqual(self.started(), ["other"])
        self.assert_counts(results, "1 passed, 1 failed, 1 skipped")
        self.assertIn("lacking (no compiler)", results.summary())
        self.assertIn("the cause", self.output.getvalue())

    def test_an_entry_needs_exactly_one_stage_and_a_clean_environment(self):
        clean = [str(TOP / "tests/harness/clean_environment")]
        entries = {"good": (clean, ["unit", "quick"]), "none": (clean, ["unit"]), "two": (clean, ["quick", "long"]),
                   "bare": (["true"], ["long"])}
        self.assertEqual([message.split()[0] for message in selection.misregistered(entries)], ["none", "two", "bare"])


class Selection(SuiteCase):
    def unselected(self, *calls):
        commands = [["python3", str(self.program), *call.split()] for call in calls]
        return [case for _, case in selection.unselected_python_cases([self.program], commands)]

    def test_a_python_case_must_be_selected_by_an_entry_that_tests_paddock(self):
        self.assertEqual(self.unselected("paddockd --rounds 2"), [])
        self.assertEqual(self.unselected("paddockd Some", "paddockd Inherited.test_runs"), ["Inherited.test_skips"])
        self.assertEqual(self.unselected("paddockd -k skips", "apache"), ["Some.test_runs", "Inherited.test_runs"])
        self.assertEqual(len(self.unselected()), 4)

    def test_a_catch2_case_must_be_visible_and_compiled_into_a_test(self):
        files = [self.write("a.cpp", 'TEST_CASE("runs") {}\nTEST_CASE("hidden", "[.slow]") {}\n'),
                 self.write("b.cpp", 'TEST_CASE("forgotten") {}\n')]
        compiled = [{"file": str(files[0]), "command": "c++ -o CMakeFiles/test_a.dir/a.o"}]
        self.assertEqual([case for _, case in selection.unselected_catch2_cases(files, compiled, {"a"})],
                         ['"hidden", "[.slow]"', '"forgotten"'])


class Ports(unittest.TestCase):
    def test_no_port_is_given_twice_or_to_another_process(self):
        ports = [free_port() for _ in range(400)]
        base = free_ports_at([0, 111])
        self.assertEqual(len({*ports, base, base + 111}), 402)
        other = f"from harness import servers; servers.PORT_POOL = {[*ports, base, base + 111]}; servers.free_port()"
        refused = subprocess.run([sys.executable, "-c", other], cwd=TOP / "tests", capture_output=True, text=True, check=False)
        self.assertIn("run fewer tests at once", refused.stderr)


class Promises(unittest.TestCase):
    def check(self, tests, guarantees="## Reads"):
        ci_commands = {"znode": [], "sim_fixed_seeds": [], "disks": [str(TOP / "tests/process/faults.py"), "paddockd", "Disks"]}
        return "\n".join(promises.problems(guarantees, f"| [Reads](../guarantees.md#reads) | Tests |\n|---|---|\n| A promise | {tests} |", ci_commands))

    def test_cases_and_rules_of_ci_are_accepted(self):
        self.assertEqual(self.check('`znode` "setData checks"; `sim_fixed_seeds` Z10, C6; `disks` "a failed sync"'), "")

    def test_a_promise_without_a_test_of_ci_is_reported(self):
        for tests, problem in (("none", "names no test"), ("`chaos`", "in no stage of CI"), ('`znode` "renamed"', "renamed"),
                               ("`sim_fixed_seeds` Z99", "Z99"), ('`disks` "sigterm under load"', "sigterm"), ("Z10 `znode`", "names no test")):
            with self.subTest(tests):
                self.assertIn(problem, self.check(tests))

    def test_a_section_without_rows_is_reported(self):
        self.assertIn("Leases", self.check("`znode`", "## Reads\n### Leases"))


if __name__ == "__main__":
    unittest.main()
