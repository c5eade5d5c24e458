"""Builds and runs a choice of the tests: `scripts/test` says how to call it."""
import os
import subprocess
import sys
import tempfile
import time

from ctest import TOP, Ctest

# What the quick tests start, besides the unit tests.
QUICK_TARGETS = ["paddockd", "paddock", "unit_tests", "quick_programs"]
LONG_TESTS_AT_ONCE = 2  # for each processor: most of them wait for timers and disks


def build(*targets):
    subprocess.run([TOP / "scripts/build", "release", *(["--target", *targets] if targets else [])], check=True)


def main(arguments, marker):
    """`marker`: a file that is older than all that is compiled now."""
    started = time.monotonic()
    if not arguments:
        build(*QUICK_TARGETS)
        choice = ["-L", "quick"]
    else:
        build()
        choice = [] if arguments == ["--all"] else arguments
    print(f"built in {(time.monotonic() - started) / 60:.1f} minutes", flush=True)
    run = Ctest(LONG_TESTS_AT_ONCE * os.cpu_count() if arguments == ["--all"] else None)
    passed = run.run(choice)
    subprocess.run([TOP / "scripts/slowest", TOP / "build", marker], check=True)
    run.print_summary()
    return 0 if passed else 1


if __name__ == "__main__":
    with tempfile.NamedTemporaryFile() as begun:
        sys.exit(main(sys.argv[1:], begun.name))
