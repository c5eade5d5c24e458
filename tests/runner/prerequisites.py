"""Builds what tests need besides the release preset: sanitized programs, packages, earlier releases and etcd.

CMake lists the commands in prerequisites.tsv (paddock_prerequisite). They run one at a time and at the lowest priority, so they
use the processors while other tests wait for timers and disks. A test whose prerequisite has failed never runs a stale program.
"""
import contextlib
import os
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from ctest import TOP
from results import SKIPPED, Result

EXIT_SKIPPED = 77
LINES_SHOWN = 40


def read_commands(directory):
    """Returns {test: its commands}."""
    commands = {}
    for line in (directory / "prerequisites.tsv").read_text().splitlines():
        name, *words = line.split("\t")
        commands.setdefault(name, []).append(words)
    return commands


def joined(names, commands):
    """Returns (command, tests) pairs. Commands that differ only after --target become one, which keeps all processors busy."""
    groups = {}
    for name in names:
        for words in commands.get(name, ()):
            at = words.index("--target") + 1 if "--target" in words else len(words)
            targets, users = groups.setdefault(tuple(words[:at]), ({}, []))
            targets.update(dict.fromkeys(words[at:]))
            users.append(name)
    return [([*start, *targets], users) for start, (targets, users) in groups.items()]


class Prerequisites:
    """Starts the builds for `batches`, lists of tests in the order of their runs. Leaving the context ends the builds."""

    def __init__(self, directory, batches):
        self.log = directory / "prerequisites.log"
        self.log.write_text("")
        self.pool = ThreadPoolExecutor(1)
        self.lock = threading.Lock()  # guards the next two
        self.running, self.is_stopped = None, False
        self.builds = {}  # test -> its (command, future) pairs
        commands = read_commands(directory)
        for batch in batches:
            for command, users in joined(batch, commands):
                future = self.pool.submit(self._build, command)
                for name in users:
                    self.builds.setdefault(name, []).append((command, future))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with self.lock, contextlib.suppress(ProcessLookupError):
            self.is_stopped = True
            if self.running and self.running.returncode is None:
                os.killpg(self.running.pid, signal.SIGTERM)
        self.pool.shutdown(cancel_futures=True)

    def __contains__(self, name):
        return name in self.builds

    def _build(self, command):
        """Returns the exit code and the last lines of the output."""
        with self.log.open("a+", errors="replace") as log:
            print("==", *command, file=log, flush=True)
            start = log.tell()
            with self.lock:
                if self.is_stopped:
                    return -signal.SIGTERM, []
                self.running = subprocess.Popen(["nice", "-n", "19", *command], cwd=TOP, stdin=subprocess.DEVNULL, stdout=log,
                                                stderr=log, process_group=0)
            code = self.running.wait()
            log.seek(start)
            lines = log.read().splitlines()[-LINES_SHOWN:]
        if code not in (0, EXIT_SKIPPED) and not self.is_stopped:
            print("\n".join([f"{' '.join(command)} has exited with {code}:", *lines]), flush=True)
        return code, lines

    def wait(self, name):
        """Returns None when the test can run, and otherwise its result."""
        for command, future in self.builds[name]:
            if not future.done():
                print(f"waiting for {' '.join(command)}; its output is in {self.log}", flush=True)
            code, lines = future.result()
            if code == EXIT_SKIPPED:
                return Result(SKIPPED, skip_reason="".join(lines[-1:]).removeprefix("skipped: "))
            if code != 0:
                return Result(f"its prerequisite has failed; see {self.log}")
        return None
