"""Runs ctest, shows its progress and the output of failed tests, and records each result as it arrives.

In CI and the release check, a test runs once more, alone, if its only failure is that a process did not come up at its first start, because a
shared machine may stall. Nothing else is retried: a wait that ends without its event, or a test that hangs, is a broken promise.
"""
import collections
import json
import re
import subprocess
from pathlib import Path

from results import SKIPPED, Result, Results, is_strict
from skips import skipped_cases

TOP = Path(__file__).resolve().parents[2]
BUILD = TOP / "build"

# Lines of `ctest --verbose`, the only mode that passes on the output of a test that passes.
OUTPUT = re.compile(r"(\d+): (.*\n?)")
RESULT = re.compile(r" *(?:\d+/\d+ +)?Test +#(\d+): (\S+) \.+ *(.*?)(?: *([0-9.]+) sec)?$")
NOISE = re.compile(r"$|test \d+$|UpdateCTestConfiguration|(Done c|C)onstructing a list|Updating test list|Added \d+ tests|Checking test dep")
CTEST_SUMMARY = re.compile(r"The following tests passed:|\d+% tests passed")  # it counts skipped tests as passed
# Catch2 prints one for each case. They locate a hang or a crash, but bury a failed assertion, which names its own case.
CASE_DURATION = re.compile(r"^\d+\.\d{3} s: .*\n", re.MULTILINE)

# The name of the exception begins the line after the indented ones.
EXCEPTION = re.compile(r"^Traceback \(most recent call last\):\n(?:[ \t].*\n|\n)*([\w.]+)", re.MULTILINE)
SLOW_START = "harness.servers.SlowStart"
DEFECT = re.compile(r"Sanitizer|runtime error:|CHECK failed|LOST:|^TimeoutError: no end after", re.MULTILINE)


def only_started_slowly(status, output):
    return status == "Failed" and set(EXCEPTION.findall(output)) == {SLOW_START} and not DEFECT.search(output)


def job_count():
    """The number of busy processes that the machine's processors, memory and quotas allow."""
    return int(subprocess.run([TOP / "scripts/jobs"], capture_output=True, text=True, check=True).stdout)


def named(names):
    """The arguments with which ctest runs just these tests."""
    return ["-R", "^(" + "|".join(map(re.escape, names)) + ")$"]


def _result(status, seconds, output):
    result = Result(status.replace("***", " ").strip(" :"), float(seconds or 0), skipped_cases=skipped_cases(output))
    if result.status == SKIPPED:
        result.skip_reason = output.strip().rpartition("\n")[2].removeprefix("skipped: ")
    elif result.status == "Not Run (Disabled)":
        result.status, result.skip_reason = SKIPPED, "disabled on this system"
    return result


class Ctest:
    def __init__(self, jobs=None, build=BUILD, results=None):
        self.build = build
        self.jobs = jobs or job_count() + 1  # tests also wait for timers and disks
        self.results = results or Results()

    def run(self, choice):
        """`choice`: arguments of ctest."""
        for name, output in self._run_once(choice).items():
            if is_strict() and only_started_slowly(self.results.by_test[name].status, output):
                print(f"a process of {name} did not start in time; running the test once more, alone", flush=True)
                self._run_once(named([name]))

    def run_named(self, names, options=()):
        """A name that ctest does not know is a failure. The names replace any -R in ctest's `options`."""
        if names:
            self.run([*options, *named(names)])
        self.results.require(names)

    def _run_once(self, arguments):
        """Returns {name: output} of the tests that failed."""
        command = ["ctest", "--test-dir", self.build, "--verbose", "--no-tests=error", "--parallel", str(self.jobs), *arguments]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace") as process:
            process.stdout.reconfigure(newline="\n")  # a carriage return in a test's output does not start a line
            failed = self._read(process.stdout, shows_all=not {"-V", "-VV", "--verbose"}.isdisjoint(arguments))
        if process.returncode < 0:
            raise KeyboardInterrupt  # the tests that were running have no result
        if process.returncode != 0 and not failed:
            self.results.add("ctest", Result(f"exited with {process.returncode}"))
        return failed

    def _read(self, lines, shows_all):
        running = collections.defaultdict(list)  # the output so far, by the number of the test
        failed, is_over = {}, False
        for line in lines:
            is_over = is_over or CTEST_SUMMARY.match(line)
            shown = "" if is_over or NOISE.match(line) else line
            if found := OUTPUT.match(line):
                running[found[1]].append(found[2])
                shown = ""
            elif found := RESULT.match(line):
                number, name, status, seconds = found.groups()
                output = "".join(running.pop(number, []))
                result = _result(status, seconds, output)
                self.results.add(name, result)
                if result.has_failed:
                    failed[name] = output
                    shown += CASE_DURATION.sub("", output) if result.status == "Failed" else output
            print(line if shows_all else shown, end="", flush=True)
        return failed


def tests(build=BUILD, selection=()):
    """Returns {name: (the words of its command, its labels)} for all tests, or those that ctest's arguments `selection` choose."""
    command = ["ctest", "--test-dir", build, *selection, "--quiet", "--show-only=json-v1"]
    known = json.loads(subprocess.run(command, check=True, capture_output=True, text=True).stdout)["tests"]
    labels = {test["name"]: next((p["value"] for p in test["properties"] if p["name"] == "LABELS"), []) for test in known}
    return {test["name"]: (test.get("command", []), labels[test["name"]]) for test in known}
