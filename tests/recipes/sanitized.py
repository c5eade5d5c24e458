#!/usr/bin/env python3
"""The client library under a sanitizer: sanitized.py SERVER --build DIRECTORY --compiler PROGRAM

DIRECTORY holds a build of the project in library/, which contains only the client library and the test programs."""
import os
import re
import signal
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases

PROJECT = Path(__file__).resolve().parent / "library"
# GCC's ThreadSanitizer fails with the wide address randomization of newer kernels.
FIXED_ADDRESSES = ["setarch", "-R"] if subprocess.run(["setarch", "-R", "true"], check=False).returncode == 0 else []


def run(*words, timeout=None):
    return subprocess.run(list(map(str, words)), text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=timeout, check=False)


def build(target):
    return run(cases.options.cmake, "--build", cases.options.build, "--target", target)


def setUpModule():
    os.environ["ASAN_OPTIONS"] = "detect_stack_use_after_return=1"  # g++ has no compiler option for it


class ProgramCase(cases.ServerCase):
    def program(self, name):
        """Starts a server. Returns a function that runs the program with further arguments."""
        server = self.make_server().start()
        return lambda *words: run(*FIXED_ADDRESSES, cases.options.build / name, f"127.0.0.1:{server.port}", *words, timeout=240)


class BlockingInterface(ProgramCase):
    def test_every_check_passes_without_a_report(self):
        blocking_calls = self.program("blocking_calls")
        names = blocking_calls().stdout.splitlines()
        self.assertIn("threads share every operation", names)
        for name in names:
            with self.subTest(name):
                done = blocking_calls(name)
                self.assertEqual((done.returncode, done.stdout), (0, ""), done.stdout)

    def test_a_call_from_the_wrong_thread_names_the_function_and_aborts_before_a_race(self):
        blocking_calls = self.program("blocking_calls")
        for call, function in [("loop", "Client::get"), ("strand", "Client::get"), ("pick", "ServiceProvider::pick"),
                               ("nodes", "TreeCache::nodes"), ("is_leader", "LeaderLatch::is_leader"),
                               ("cancel", "a Subscription"), ("acquire", "Lock::acquire")]:
            with self.subTest(call):
                done = blocking_calls("wrong-thread", call)
                self.assertEqual(done.returncode, -signal.SIGABRT, done.stdout)
                self.assertIn(f"{function} was called from the wrong thread", done.stdout)
                self.assertNotIn("Sanitizer", done.stdout)


class Coroutines(ProgramCase):
    def test_temporaries_as_arguments_are_destroyed_once(self):
        done = self.program("natural_calls")()
        self.assertEqual((done.returncode, done.stdout), (0, "ok\n"), done.stdout)

    def test_gcc_12_rejects_the_calls_that_it_would_miscompile(self):
        macros = run(cases.options.compiler, "-dM", "-E", "-x", "c++", "/dev/null").stdout
        built = build("rejected_calls")
        if "#define __GNUC__ 12\n" not in macros:
            self.assertEqual(built.returncode, 0, built.stdout)
            raise unittest.SkipTest("this compiler does not have the fault")
        functions = re.findall(r"^Async<void> (rejected_\w+)", (PROJECT / "rejected_calls.cpp").read_text(), re.MULTILINE)
        rejected = re.findall(r"In function \S+ (rejected_\w+)\(.*\n.*error: .*Declare it as a variable", built.stdout)
        self.assertIn("rejected_update", functions)
        self.assertEqual(sorted(rejected), sorted(functions), built.stdout)


class DroppedHandles(unittest.TestCase):
    def test_the_compiler_warns_about_each_dropped_lock_handle_and_about_nothing_else(self):
        built = build("dropped_handles")
        self.assertEqual(built.returncode, 0, built.stdout)
        lines = list(enumerate((PROJECT / "dropped_handles.cpp").read_text().splitlines(), 1))
        warned = {int(number) for number in re.findall(r"dropped_handles\.cpp:(\d+):\d+: warning", built.stdout)}
        if "#define __clang__ " not in run(cases.options.compiler, "-dM", "-E", "-x", "c++", "/dev/null").stdout:
            warned |= {number for number, line in lines if line.endswith("clang warns")}
        self.assertEqual(warned, {number for number, line in lines if line.endswith(" warns")}, built.stdout)


if __name__ == "__main__":
    cases.parse(("--build", {"type": Path, "required": True}), ("--cmake", {"default": "cmake"}), ("--compiler", {"default": "c++"}))
    cases.run()
