#!/usr/bin/env python3
"""Checks the tables of docs/internals/testing.md that name the tests of each promise in docs/guarantees.md and docs/failure-model.md.

  promises.py BUILD        a configured build directory; nothing has to be built
"""
import ast
import functools
import re
import sys
from pathlib import Path

from ctest import tests
from run import CI_STAGES, in_stages
from selection import CATCH2_CASE, selects
from sources import TOP

SECTION = re.compile(r"^##+ (.*)", re.MULTILINE)
TABLE = re.compile(r"^\| \[(.*)\]\(\.\./(?:guarantees|failure-model)\.md#.*\) \| Tests \|\n[-|]+((?:\n\|.*)+)", re.MULTILINE)
ENTRY = re.compile(r"`([^`]+)`([^`]*)")
CASE_OR_RULE = re.compile(r'"[^"]+"|\b[A-Z]\d+')
SIMULATORS = {"sim_fixed_seeds": "tests/sim", "sim_voter_changes": "tests/sim", "recipe_sim": "tests/recipe_sim", "peer_sim": "tests/peer_sim"}


@functools.cache
def simulator_source(entry):
    sources = (path for path in (TOP / SIMULATORS[entry]).rglob("*") if path.suffix in (".cpp", ".h"))
    return "".join(path.read_text() for path in sources if not path.stem.endswith("_test"))


@functools.cache
def case_names(entry, *command):
    """Returns the names of the cases that the entry runs. Those of Python have spaces for underscores."""
    if entry == "scenarios":
        return [path.name for path in (TOP / "tests/scenarios").glob("*.scenario")]
    for at, word in enumerate(command):
        if word.endswith(".py"):
            classes = [node for node in ast.parse(Path(word).read_text()).body if isinstance(node, ast.ClassDef)]
            names = [f"{each.name}.{node.name}" for each in classes for node in each.body if isinstance(node, ast.FunctionDef)]
            return [name.replace("_", " ") for name in names if ".test" in name and selects(list(command[at + 1:]), name)]
    return [name for path in (TOP / "tests/unit" / entry).glob("*.cpp") for name in CATCH2_CASE.findall(path.read_text())]


def runs(entry, command, name):
    if entry in SIMULATORS:
        return bool(re.search(f'"{re.escape(name)}[a-z]?"', simulator_source(entry)))  # C6 reports its parts as C6a, C6b, ...
    return any(name in case for case in case_names(entry, *command))


def problems(guarantees, testing, ci_commands):
    """Yields messages. Takes the texts of both pages, and {entry: its command} for the tests of every CI run."""
    tables = dict(TABLE.findall(testing))
    yield from (f'the section "{name}" of the guarantees has no rows' for name in SECTION.findall(guarantees) if name not in tables)
    for row in "".join(tables.values()).strip().splitlines():
        promise, _, named = row.strip("| ").partition(" | ")
        if not ENTRY.match(named):
            yield f'the row "{promise}" names no test'
        for entry, details in ENTRY.findall(named):
            if entry not in ci_commands:
                yield f"{entry} is in no stage of CI; see tests/stages.cmake"
                continue
            yield from (f"{entry} has no case or rule {name}" for name in CASE_OR_RULE.findall(details)
                        if not runs(entry, ci_commands[entry], name.strip('"')))


def main(build):
    entries = tests(build)
    ci_commands = {name: entries[name][0] for name in in_stages(CI_STAGES, entries)}
    guarantees = "".join((TOP / "docs" / page).read_text() for page in ("guarantees.md", "failure-model.md"))
    found = list(problems(guarantees, (TOP / "docs/internals/testing.md").read_text(), ci_commands))
    print("\n".join(f"testing.md: {problem}" for problem in found) or "CI runs every test that a promise names")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])) if len(sys.argv) == 2 else __doc__)
