#!/usr/bin/env python3
"""Checks that some ctest entry selects each test case, and that each entry has one stage and a clean environment.
The lists of stages and skips may name only entries that exist.

  selection.py BUILD        a configured build directory; nothing has to be built
"""
import fnmatch
import importlib.util
import itertools
import json
import multiprocessing
import re
import runpy
import sys
import unittest
from pathlib import Path

from ctest import tests
from run import STAGES
from skips import AllowedSkips
from sources import TOP, project_files
from tidy import sources_of

PYTHON_CASE = re.compile(r"^ +def test|^class .*\n(?:.*\n)*if __name__", re.MULTILINE)  # a class may only inherit its cases
SELECTOR = re.compile(r"[A-Z]\w*(\.test\w*)?")
CATCH2_CASE = re.compile(r"^(?:\w*TEST_CASE\w*|SCENARIO)\((.*?)\) \{", re.MULTILINE | re.DOTALL)
HIDDEN_TAG = re.compile(r'"(\[[^]]*\])*\[(\.|!hide)')


def _cases_of(program):
    """Returns the names of the cases as Class.method. Imports the program, so it needs a process of its own."""
    sys.path[0] = str(program.parent)
    for name in {path.stem for path in program.parent.glob("*.py")} - {__name__}:
        sys.modules.pop(name, None)
    classes = {name: value for name, value in runpy.run_path(str(program), run_name="listed").items()
               if isinstance(value, type) and issubclass(value, unittest.TestCase) and value.__module__ == "listed"}
    return [f"{name}.{method}" for name, value in classes.items() for method in unittest.TestLoader().getTestCaseNames(value)]


def selects(arguments, case):
    """Whether a test program with these arguments runs the case against Paddock."""
    if arguments[:1] == ["apache"]:
        return False
    names = [word for word in arguments if SELECTOR.fullmatch(word)]
    patterns = [word if "*" in word else f"*{word}*" for option, word in itertools.pairwise(arguments) if option == "-k"]
    is_named = not names or case in names or case.partition(".")[0] in names
    return is_named and (not patterns or any(fnmatch.fnmatchcase(f"__main__.{case}", pattern) for pattern in patterns))


def unselected_python_cases(files, commands):
    """Yields (file, case)."""
    calls = {}  # program -> the arguments of each call
    for command in commands:
        for at, word in enumerate(command):
            if word.endswith(".py"):
                calls.setdefault(Path(word).resolve(), []).append(command[at + 1:])
    calls = {path: calls.get(path, []) if "__main__" in path.read_text() else [] for path in files}
    # A call that would select any case spares the import.
    programs = [path for path in files
                if not any(selects(call, "") for call in calls[path]) and PYTHON_CASE.search(path.read_text())]
    with multiprocessing.get_context("fork").Pool(1, maxtasksperchild=1) as pool:
        for program, cases in zip(programs, pool.map(_cases_of, programs, chunksize=1), strict=True):
            yield from ((program, case) for case in cases if not any(selects(call, case) for call in calls[program]))


def unselected_catch2_cases(files, compile_commands, entries):
    """Yields (file, case). The entry NAME runs all cases of the target test_NAME, except hidden ones."""
    tested = set()
    for compilation in compile_commands:
        target = re.search(r"CMakeFiles/test_(\w+)\.dir/", compilation["command"])
        if target and target[1] in entries:
            tested.update(Path(source).resolve() for source in sources_of(Path(compilation["file"])))
    for path in files:
        for case in CATCH2_CASE.findall(path.read_text()):
            if path not in tested or HIDDEN_TAG.search(case):
                yield path, case


def misregistered(entries):
    """Yields messages."""
    for name, (command, labels) in entries.items():
        if len(set(labels) & set(STAGES)) != 1:
            yield f"{name} needs the label of exactly one test preset, but has {labels}"
        if command[:1] != [str(TOP / "tests/harness/clean_environment")]:
            yield f"{name} would inherit the user's environment; register it with paddock_add_test()"


def main(build):
    if lacking := [module for module in ("kazoo", "yaml") if importlib.util.find_spec(module) is None]:
        print(f"skipped: the tests cannot be imported without the Python modules {', '.join(lacking)}")
        return 77
    entries = tests(build)
    files = [TOP / path for path in project_files() if path.startswith("tests/")]
    if "server_discovery_dns" in entries:  # reports these cases as skipped in a build without ldns
        files.remove(TOP / "tests/unit/server_discovery/zone_test.cpp")
    unselected = [
        *unselected_python_cases([path for path in files if path.suffix == ".py"], [command for command, _ in entries.values()]),
        *unselected_catch2_cases([path for path in files if path.suffix == ".cpp"],
                                 json.loads((build / "compile_commands.json").read_text()), entries)]
    problems = [f"{path.relative_to(TOP)}: no ctest entry selects {case}" for path, case in unselected]
    problems += misregistered(entries)
    problems += [f"stages.cmake: no test matches {rule}" for rule in (build / "unused_stage_rules.txt").read_text().split()]
    problems += [f"skips.txt: there is no test {name}" for name, _ in AllowedSkips().patterns if not fnmatch.filter(entries, name)]
    print("\n".join(problems) or f"the {len(entries)} ctest entries select every case")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])) if len(sys.argv) == 2 else __doc__)
