"""Runs ctest, shows what it says as it says it, and keeps the results.

In CI (CI=true) a test that ran out of patience gets one more try, alone: a machine that is lent to many may stand still for a
while. What a test found out is never tried again.
"""
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
BUILD = TOP / "build"
SLOWEST_SHOWN = 10

RESULT = re.compile(r"^ *\d+/\d+ Test +#\d+: (\S+) \.+ *(?:\*\*\*)?([A-Za-z: ]+?) +([0-9.]+) sec")
PASSED = ("Passed", "Skipped")
# An exception that ended a test, as Python tells it: its name begins the line behind the indented ones.
EXCEPTION = re.compile(r"^Traceback \(most recent call last\):\n(?:[ \t].*\n|\n)*([\w.]+)(?::? *(.*))?", re.MULTILINE)
IMPATIENT = re.compile(r"TimeoutError|socket\.timeout|TimeoutExpired")
FOUND_OUT = re.compile(r"Sanitizer|runtime error:|CHECK failed|LOST:")
HUNG = re.compile(r"^TimeoutError: no end after", re.MULTILINE)  # tests/harness/in_directory
NOT_STARTED = re.compile(r"does not serve after \d+ s")


def ran_out_of_patience(status, output):
    """Whether nothing was found out but that something took too long."""
    if FOUND_OUT.search(output) or status not in ("Timeout", "Failed"):  # otherwise a signal ended it
        return False
    exceptions = EXCEPTION.findall(output)
    return bool(status == "Timeout" or HUNG.search(output) or exceptions) and all(IMPATIENT.search(name) or NOT_STARTED.search(said) for name, said in exceptions)


def named(names):
    """The arguments with which ctest runs just these tests."""
    return ["-R", "^(" + "|".join(map(re.escape, names)) + ")$"]


class Ctest:
    def __init__(self, jobs=None, build=BUILD):
        self.build = build
        self.jobs = jobs or os.cpu_count()
        self.seconds = {}  # of each test that ran
        self.failed = {}  # name -> how
        self.skipped = []
        self.tried_again = []
        self.cut_off = []

    def run(self, choice, deadline=None):
        """True if none failed. `choice`: arguments of ctest. `deadline`: seconds since 1970, and still ahead.

        At the deadline ctest ends the tests that run. Such a test has no verdict, unless it has found something out by then.
        """
        # ctest takes whole seconds, and its timer may be early by a little.
        stop = ["--stop-time", time.strftime("%H:%M:%S", time.localtime(deadline + 2))] if deadline else []
        failed = self._run_once([*choice, "--parallel", str(self.jobs), *stop])
        is_late = deadline and time.time() >= deadline
        for name, (status, output) in failed.items():
            if is_late and status == "Timeout" and ran_out_of_patience(status, output):
                self.cut_off.append(name)
                del self.seconds[name]
                continue
            if os.environ.get("CI") and ran_out_of_patience(status, output):
                print(f"{name} ran out of patience: once more, alone", flush=True)
                self.tried_again.append(name)
                again = self._run_once(named([name]))
                status = again[name][0] if name in again else None
            if status:
                self.failed[name] = status
        return not self.failed

    def _run_once(self, arguments):
        """{name: (how it failed, what it said)}; what a failed test said is shown."""
        command = ["ctest", "--test-dir", str(self.build), "--output-on-failure", "--no-tests=error", *arguments]
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
        failed, current = {}, None
        for line in process.stdout:
            sys.stdout.write(line)
            sys.stdout.flush()
            found = RESULT.match(line)
            if found:
                name, status, taken = found.groups()
                self.seconds[name] = max(float(taken), self.seconds.get(name, 0))
                current = None
                if status == "Skipped":
                    self.skipped.append(name)
                elif status not in PASSED:
                    current = failed[name] = [status, []]
            elif current:
                current[1].append(line)
        process.stdout.close()
        if process.wait() != 0 and not failed:
            failed["ctest"] = [f"ended with {process.returncode}", []]
        return {name: (status, "".join(said)) for name, (status, said) in failed.items()}

    def print_summary(self):
        slowest = sorted(self.seconds.items(), key=lambda item: -item[1])[:SLOWEST_SHOWN]
        print("\nthe slowest tests:\n" + "\n".join(f"  {taken:6.1f} s  {name}" for name, taken in slowest))
        if self.skipped:
            print(f"\nskipped, for what they need is not here: {' '.join(self.skipped)}")
        if self.tried_again:
            print(f"\nran out of patience once: {' '.join(self.tried_again)}")
        if self.cut_off:
            print(f"\nwithout a verdict, for the time was over: {' '.join(self.cut_off)}")
        for name, status in self.failed.items():
            print(f"\nFAILED: {name} ({status})")
        if not self.failed:
            print(f"\n{len(self.seconds) - len(self.skipped)} tests passed")
        sys.stdout.flush()


def tests():
    """{name: (command, labels)} of all that ctest knows."""
    known = json.loads(subprocess.run(["ctest", "--test-dir", str(BUILD), "--show-only=json-v1"], check=True, capture_output=True,
                                      text=True).stdout)["tests"]
    labels = {test["name"]: next((p["value"] for p in test["properties"] if p["name"] == "LABELS"), []) for test in known}
    return {test["name"]: (" ".join(test.get("command", [])), labels[test["name"]]) for test in known}
