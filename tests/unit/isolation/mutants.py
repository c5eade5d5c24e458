#!/usr/bin/env python3
"""Removes each check of checks.mutants in turn, and requires test_isolation to fail. The format is that of scripts/mutants.

  mutants.py --check     only checks that each mutant applies to the sources
  mutants.py --build     builds test_isolation with all mutants as switches, in a copy of the sources
  mutants.py [PROGRAM]   runs that program with each switch
"""
import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from runner import patched
from runner.mutants import parse, switched_sources

TREE = patched.TOP / "build/isolation-mutants"
MUTANTS = parse(Path(__file__).with_name("checks.mutants").read_text(), "test_isolation")


def run(program, mutant):
    return subprocess.run([program, "--abort"], env=os.environ | {"PADDOCK_MUTANT": mutant}, capture_output=True, text=True, errors="replace",
                          check=False)


def kills_all(program):
    unchanged = run(program, "")
    if unchanged.returncode != 0:
        sys.exit(f"it fails without a mutant:\n{unchanged.stdout}")
    survivors = [mutant for mutant in MUTANTS if "FAILED:" not in run(program, mutant.name).stdout]
    for mutant in survivors:
        print(f"{mutant.name} survives: {mutant.description}")
    print(f"{len(MUTANTS) - len(survivors)} of {len(MUTANTS)} mutants killed")
    return not survivors


def main(argument=TREE / "build/bin/test_isolation"):
    if argument not in ("--check", "--build"):
        return kills_all(argument)
    sources = switched_sources(patched.TOP, MUTANTS)
    if argument == "--check":
        return True
    patched.copy_tree(sources, TREE)
    patched.configure(TREE)
    return patched.builds("the code with the switches", "test_isolation", TREE)


if __name__ == "__main__":
    sys.exit(0 if main(*sys.argv[1:]) else 1)
