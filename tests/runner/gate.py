"""Runs the tests of gate.txt and those of the changed modules after `scripts/test`, and reports the results of all.

`.ci/run` calls it, and passes on its argument, the commit from which changes count.
"""
import contextlib
import os
import signal
import subprocess
import sys
from pathlib import Path

from changes import choose_since, has_commit, previous_release
from ctest import BUILD, TOP, Ctest, tests
from results import Results
from run import QUICK_RESULTS, build, conclude, failed_build, quick_tests

LIST = Path(__file__).with_name("gate.txt")
# The prefixes of the tests that use what the script `prepare` builds.
PREPARED = ("asan_", "sanitized_", "default_compiler", "changed_files_tidy", "etcd_differential", "etcd_linearizable")


def read_gate(path=LIST):
    """Returns {test: its build targets}."""
    lines = (line.partition("#")[0].split() for line in path.read_text().splitlines())
    return {words[0]: words[1:] for words in lines if words}


def with_targets(names, entries, directory=BUILD):
    """Returns {test: the build targets of the programs in its command}."""
    return {name: [Path(word).stem for word in entries[name][0] if Path(word).parent == directory / "bin"] for name in names}


@contextlib.contextmanager
def preparing():
    """Installs the long tests' packages. Then the slow builds run beside the block, whose tests mostly wait for timers and disks."""
    subprocess.run([TOP / "scripts/install-dependencies", "test"], check=True)
    path = BUILD / "prepare.log"
    with path.open("w") as log, subprocess.Popen(["nice", "-n", "19", LIST.with_name("prepare")], stdout=log, stderr=log,
                                                 process_group=0) as builds:
        try:
            yield
            print(f"waiting for the background builds; see {path}", flush=True)
            builds.wait()
        finally:
            if builds.poll() is None:
                os.killpg(builds.pid, signal.SIGTERM)
    subprocess.run(["grep", "^prepare: ", path], check=False)


def run_gate(gate, directory=BUILD, preparation=contextlib.nullcontext):
    results = Results()
    results.by_test = Results(directory / QUICK_RESULTS).by_test
    if "build" in results.failures():
        return results
    results.require(quick_tests(directory))
    targets = [target for needed in gate.values() for target in needed]
    if targets and not build(*targets):
        return failed_build(results)
    # The build comes first, because the installation may upgrade the C library, after which it would compile everything again.
    ctest = Ctest(build=directory, results=results)
    with preparation():
        ctest.run_named([name for name in gate if not name.startswith(PREPARED)])
    ctest.run_named([name for name in gate if name.startswith(PREPARED)])
    return results


def main(base=None):
    entries = tests()
    # A shallow clone cannot build the previous release.
    unavailable = [] if has_commit(previous_release()) else [name for name in entries if "versions" in entries[name][1]]
    choice = choose_since(base, unavailable)
    results = run_gate(with_targets(filter(entries.__contains__, choice.chosen), entries) | read_gate(), preparation=preparing)
    subprocess.run([TOP / "scripts/slowest", BUILD], check=False)
    print(f"\n{choice.report()}")
    return conclude(results)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
