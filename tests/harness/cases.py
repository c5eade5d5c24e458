"""Test programs that take the server to test: PROGRAM SERVER [--directory DIR] [--shim SO] [unittest arguments]."""
import argparse
import io
import shutil
import sys
import time
import unittest
from pathlib import Path

from .missing import SKIPPED, reason_to_skip
from .servers import Server, free_port, is_apache

options = None


class ServerCase(unittest.TestCase):
    """Each case has a directory of its own and ends the servers that it started."""

    def setUp(self):
        self.directory = options.directory.resolve() / self.id().rsplit(".", 1)[-1]
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir(parents=True)
        self.is_apache = is_apache(options.server)

    def make_server(self, settings=None, defines=None, **more):
        server = Server(options.server, self.directory / "server", free_port(), settings, defines, **more)
        self.addCleanup(server.kill)
        return server

    def wait_for(self, what, happened, seconds=20):
        deadline = time.monotonic() + seconds
        while not happened():
            self.assertLess(time.monotonic(), deadline, what)
            time.sleep(0.01)


def parse(*more):
    """Reads the command line; `more`: further options, as (name, arguments of add_argument)."""
    global options
    parser = argparse.ArgumentParser()
    parser.add_argument("server")
    parser.add_argument("--directory", type=Path, default=Path("cases"))
    parser.add_argument("--shim", type=Path)
    for name, arguments in more:
        parser.add_argument(name, **arguments)
    options, options.rest = parser.parse_known_args()


def report_skip(case, reason):
    """Prints the line from which tests/runner/skips.py learns of a skipped case."""
    sys.stderr.write(f"\nskipped case: {case} | {' '.join(reason.split())}\n")


class Told(unittest.TextTestResult):
    """Says at once why a test fails: the end of a long report may be cut off."""

    has_passes = False

    def addSuccess(self, test):
        super().addSuccess(test)
        self.has_passes = True

    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        report_skip(test.id().replace("__main__.", ""), reason)

    def addError(self, test, err):
        if reason := reason_to_skip(err[1]):
            self.addSkip(test, reason)
            return
        super().addError(test, err)
        self.tell(self.errors)

    def addFailure(self, test, err):
        super().addFailure(test, err)
        self.tell(self.failures)

    def addSubTest(self, test, subtest, err):
        if err and (reason := reason_to_skip(err[1])):
            self.addSkip(subtest, reason)
            return
        super().addSubTest(test, subtest, err)
        if err is None:
            self.has_passes = True
        else:
            self.tell(self.failures if issubclass(err[0], test.failureException) else self.errors)

    def tell(self, reports):
        self.stream.writeln(reports[-1][1])
        self.stream.flush()

    def printErrors(self):
        """They have been told."""


def run():
    # kazoo's threads may log until the very end. Python aborts if one of them then holds the lock of a buffer.
    sys.stderr = io.TextIOWrapper(io.FileIO(sys.stderr.fileno(), "w", closefd=False), errors="backslashreplace", write_through=True)
    result = unittest.main(module="__main__", argv=[sys.argv[0], "-v", *options.rest], warnings="ignore", exit=False,
                           testRunner=unittest.TextTestRunner(verbosity=2, resultclass=Told, warnings="ignore")).result
    if not result.wasSuccessful():
        sys.exit(1)
    if result.has_passes:
        sys.exit(0)
    if not result.skipped:
        sys.exit("no case was selected")
    print("skipped: every case was skipped", file=sys.stderr)
    sys.exit(SKIPPED)


def main():
    parse()
    run()
