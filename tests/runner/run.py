"""Builds and runs a choice of the tests, stage by stage. `scripts/test --help` lists the arguments."""
import argparse
import json
import os
import signal
import subprocess
import sys
import time

from ctest import BUILD, TOP, Ctest, named, tests
from prerequisites import Prerequisites
from results import Result, Results

STAGES = [preset["name"] for preset in json.loads((TOP / "CMakePresets.json").read_text())["testPresets"]
          if not preset.get("hidden")]
CI_STAGES = ("quick", "long", "asan", "lint")
# These options of ctest would change the choice of tests a second time, or hide their results.
UNSUPPORTED = {"-I", "--tests-information", "-U", "--union", "-Q", "--quiet", "--print-labels"}
# Relative to the build directory.
QUICK_RESULTS, ALL_RESULTS = "results/quick.json", "results/all.json"


def build(*targets):
    """Builds these targets, or all. Returns whether that succeeded."""
    started = time.monotonic()
    command = [TOP / "scripts/build", "release", *(["--target", *targets] if targets else [])]
    if subprocess.run(command, check=False).returncode:
        return False
    print(f"built in {(time.monotonic() - started) / 60:.1f} minutes", flush=True)
    return True


def current_commit():
    try:
        command = ["git", "-C", TOP, "describe", "--always", "--abbrev=8", "--exclude=*", "--dirty= with changes"]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()
    except (OSError, subprocess.CalledProcessError):
        return "an unknown commit"


def in_stages(stages, entries):
    """`entries`: the result of tests()."""
    return [name for name, (_, labels) in entries.items() if not set(stages).isdisjoint(labels)]


def run_tests(names, results, directory=BUILD, ctest_options=()):
    """Runs the tests in the order of their stages. Their prerequisites are built meanwhile, at the lowest priority."""
    entries = tests(directory)
    by_stage = {stage: [name for name in in_stages([stage], entries) if name in names] for stage in STAGES}
    ctest = Ctest(build=directory, results=results)
    with Prerequisites(directory, by_stage.values()) as prerequisites:
        for stage, chosen in by_stage.items():
            if not chosen:
                continue
            started = time.monotonic()
            print(f"== stage {stage}: {len(chosen)} tests", flush=True)
            ready = [name for name in chosen if name not in prerequisites]
            ctest.run_named(ready, ctest_options)
            obstacles = {name: prerequisites.wait(name) for name in chosen if name in prerequisites}
            for name, obstacle in obstacles.items():
                if obstacle:
                    results.add(name, obstacle)
            ctest.run_named([name for name, obstacle in obstacles.items() if not obstacle], ctest_options)
            print(f"== stage {stage} took {(time.monotonic() - started) / 60:.1f} minutes", flush=True)
    results.require(names)
    return results


def run_quick(commit, directory=BUILD):
    """Leaves its results for run_ci()."""
    return run_tests(in_stages(["quick"], tests(directory)), Results(directory / QUICK_RESULTS, commit), directory)


def run_ci(commit, directory=BUILD):
    """Runs the rest of CI's stages. The verdict includes the last run of the quick tests."""
    results, entries = Results(commit=commit), tests(directory)
    results.by_test = Results(directory / QUICK_RESULTS).by_test
    results.require(in_stages(CI_STAGES[:1], entries))
    return run_tests(in_stages(CI_STAGES[1:], entries), results, directory)


def run_release_check(commit, stages=STAGES, selection=(), directory=BUILD):
    """Runs each test of `stages` that has not passed. The tests that ctest's arguments `selection` choose run in any case."""
    results, entries = Results(directory / ALL_RESULTS, commit), tests(directory)
    results.keep_only(entries)  # no run would replace the failure of a deleted test, or of ctest itself
    selected = tests(directory, selection)
    names = in_stages(stages, selected)
    remaining = [name for name in names if len(selected) < len(entries) or not results.is_done(name)]
    if len(remaining) < len(names):
        print(f"resuming: {len(names) - len(remaining)} of {len(names)} tests have passed; --restart runs them again", flush=True)
    run_tests(remaining, results, directory, selection)
    if unfinished := [name for name in entries if not results.is_done(name)]:
        print(f"\n{len(unfinished)} of the release check's {len(entries)} tests have not passed yet")
    elif not results.failures():
        results.path.unlink()
    results.keep_only([*names, "ctest"])
    return results if names else failure("ctest", "no test matches")


def failure(name, status):
    results = Results()
    results.add(name, Result(status))
    return results


def parse(arguments):
    """Returns the options, and the arguments for ctest."""
    parser = argparse.ArgumentParser(prog="scripts/test", usage="see %(prog)s --help", add_help=False, allow_abbrev=False)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--all", action="store_true")
    mode.add_argument("--ci", action="store_true")
    parser.add_argument("--restart", action="store_true")
    parser.add_argument("--stage", action="append", choices=STAGES)
    options, selection = parser.parse_known_args(arguments)
    if options.restart and not options.all:
        parser.error("--restart needs --all")
    if options.ci and len(arguments) > 1:
        parser.error("--ci takes no other argument")
    if unsupported := UNSUPPORTED.intersection(selection):
        parser.error(f"{unsupported.pop()} works only with ctest itself: ctest --test-dir build ...")
    return options, selection


def run(arguments):
    options, selection = parse(arguments)
    if not arguments:
        (BUILD / QUICK_RESULTS).unlink(missing_ok=True)
        return run_quick(current_commit()) if build("quick_programs") else failure("build", "Failed")
    if options.ci and not (BUILD / QUICK_RESULTS).exists():
        return failure("quick", "did not run; run scripts/test first")
    if not build():
        return failure("build", "Failed")
    stages = options.stage or STAGES
    names = in_stages(stages, tests(BUILD, selection))
    if not {"-N", "--show-only"}.isdisjoint(selection):
        sys.exit(subprocess.run(["ctest", "--test-dir", BUILD, *selection, *named(names)], check=False).returncode)
    if not names:
        return failure("ctest", "no test matches; scripts/test -N lists all")
    if not (options.all or options.ci or options.stage) and len(names) == len(tests()):  # ctest ignores a mistyped argument
        return failure("ctest", f"{' '.join(selection)} selects every test; add -R NAME, --stage NAME or --all")
    # The installation may upgrade the C library, after which a build would compile everything again. So it comes second.
    if set(names) - set(in_stages(["quick"], tests())):
        subprocess.run([TOP / "scripts/install-dependencies", "test"], check=True)
    if options.ci or options.all:
        os.environ["PADDOCK_STRICT"] = "ON"
    if options.ci:
        return run_ci(current_commit())
    if options.restart:
        (BUILD / ALL_RESULTS).unlink(missing_ok=True)
    if options.all:
        return run_release_check(current_commit(), stages, selection)
    return run_tests(names, Results(), BUILD, selection)


def conclude(results):
    """Prints the summary, and returns the exit code."""
    print(results.summary(), flush=True)
    return 1 if results.failures() else 0


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the builds in the background end too
    try:
        sys.exit(conclude(run(sys.argv[1:])))
    except KeyboardInterrupt:
        print("\ninterrupted" + ("; scripts/test --all resumes the run" if "--all" in sys.argv else ""), file=sys.stderr)
        sys.exit(130)
