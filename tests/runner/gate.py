"""Runs the tests of gate.txt and those of the changed modules after `scripts/test`, and reports the results of all.

`.ci/run` calls it, and passes on its argument, the commit from which changes count.
"""
import subprocess
import sys
from pathlib import Path

from changes import choose_since, has_commit, previous_release
from ctest import BUILD, TOP, Ctest, tests
from results import Results
from run import QUICK_RESULTS, build, conclude, failed_build, quick_tests

LIST = Path(__file__).with_name("gate.txt")


def read_gate(path=LIST):
    """Returns {test: its build targets}."""
    lines = (line.partition("#")[0].split() for line in path.read_text().splitlines())
    return {words[0]: words[1:] for words in lines if words}


def with_targets(names, entries, directory=BUILD):
    """Returns {test: the build targets of the programs in its command}."""
    return {name: [Path(word).stem for word in entries[name][0] if Path(word).parent == directory / "bin"] for name in names}


def run_gate(gate, directory=BUILD):
    results = Results()
    results.by_test = Results(directory / QUICK_RESULTS).by_test
    if "build" in results.failures():
        return results
    results.require(quick_tests(directory))
    targets = [target for needed in gate.values() for target in needed]
    if targets and not build(*targets):
        return failed_build(results)
    Ctest(build=directory, results=results).run_named(list(gate))
    return results


def main(base=None):
    entries = tests()
    # A shallow clone cannot build the previous release.
    unavailable = [] if has_commit(previous_release()) else [name for name in entries if "versions" in entries[name][1]]
    choice = choose_since(base, unavailable)
    results = run_gate(with_targets(filter(entries.__contains__, choice.chosen), entries) | read_gate())
    subprocess.run([TOP / "scripts/slowest", BUILD], check=False)
    print(f"\n{choice.report()}")
    return conclude(results)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
