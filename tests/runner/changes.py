#!/usr/bin/python3
"""Chooses the long tests of the modules that a change touches, from changes.txt.

  changes.py [BASE]        prints the choice for the files that differ from the commit BASE

The choice depends only on the names of the changed files and on the table, never on the clock or the caches.
"""
import dataclasses
import itertools
import re
import subprocess
import sys
from pathlib import Path

from sources import TOP, project_files

TABLE = Path(__file__).with_name("changes.txt")
BUDGET_S = 800  # the sum of the recorded durations; two tests run at once


@dataclasses.dataclass
class Row:
    prefixes: tuple  # of paths
    seconds: dict  # by test, the most valuable first


@dataclasses.dataclass
class Choice:
    chosen: list
    left_out: list

    def report(self):
        return (f"long tests of the changed modules: {', '.join(self.chosen) or 'none'}\n"
                f"long tests of the changed modules that did not fit: {', '.join(self.left_out) or 'none'}")


def read_table(path=TABLE):
    rows = []
    for row in re.split(r"\n(?=\S)", re.sub(r"#.*", "", path.read_text())):
        prefixes, _, tests = row.partition(":")
        if row.strip():
            rows.append(Row(tuple(prefixes.split()), {name: int(seconds) for name, seconds in map(str.split, tests.split(","))}))
    return rows


def choose(changed, rows, budget_s=BUDGET_S, unavailable=()):
    """The touched rows take turns, so that each gets its first test before any gets its second."""
    touched = [row.seconds.items() for row in rows if any(path.startswith(row.prefixes) for path in changed)]
    choice = Choice([], [])
    for name, seconds in dict(filter(None, itertools.chain(*itertools.zip_longest(*touched)))).items():
        if seconds <= budget_s and name not in unavailable:
            choice.chosen.append(name)
            budget_s -= seconds
        else:
            choice.left_out.append(name)
    return choice


def _git(top, *arguments):
    """Returns None if git fails or is missing."""
    try:
        return subprocess.run(["git", "-C", top, *arguments], capture_output=True, text=True, check=True).stdout.strip()
    except (OSError, subprocess.CalledProcessError):
        return None


def has_commit(commit, top=TOP):
    return _git(top, "cat-file", "-e", f"{commit}^{{commit}}") is not None


def previous_release(top=TOP):
    return re.search(r"^set\(PADDOCK_PREVIOUS_RELEASE (\w+)\)", (top / "tests/CMakeLists.txt").read_text(), re.MULTILINE)[1]


def default_base(top=TOP):
    """Where a branch left origin/main. Nothing marks the start of a submission on main itself, so the previous release is the base there."""
    fork = _git(top, "merge-base", "HEAD", "origin/main")
    return fork if fork and fork != _git(top, "rev-parse", "HEAD") else previous_release(top)


def changed_files(base, top=TOP):
    """Includes deleted and uncommitted files. Returns all files if the checkout lacks the commit."""
    changed = _git(top, "diff", "-z", "--name-only", "--no-renames", "--relative", base, "--")
    if changed is None:
        print(f"this checkout does not have the commit {base}, so all files count as changed", file=sys.stderr)
        return project_files(top)
    return list(filter(None, f"{changed}\0{_git(top, 'ls-files', '-z', '--others', '--exclude-standard')}".split("\0")))


def choose_since(base=None, unavailable=()):
    return choose(changed_files(base or default_base()), read_table(), unavailable=unavailable)


if __name__ == "__main__":
    print(choose_since(*sys.argv[1:]).report())
