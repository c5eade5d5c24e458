#!/usr/bin/env python3
"""Tests how mutants become switches, and the verdicts of scripts/mutants on a stand-in for a simulator."""
import argparse
import contextlib
import io
import runpy
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from mutants import (
    SWITCH,
    TABLE,
    MutantError,
    Record,
    parse,
    read_table,
    squeeze,
    switched_sources,
)

SCRIPT = runpy.run_path(str(Path(__file__).resolve().parents[2] / "scripts/mutants"))
SOURCE = "if (a &&\n    b) run();\nstop();\nstop();\n"
# Seed 3 kills `weak`. Nothing kills `tough`, and no seed reaches any other mutant. Seed 2 fails without a mutant.
SIMULATOR = """#!/bin/sh
echo 'reached mutant weak'; echo 'reached mutant tough'
case "$PADDOCK_MUTANT $*" in 'weak --seed 3' | *' --seed 2') echo "seed $2 breaks R1: two holders"; exit 1 ;; esac
"""


def mutant(name, excerpt="[-run();-]"):
    return parse(f"# {name}: A bug.\n@ code.cpp\n{excerpt}\n", "recipe_sim")[0]


class InTemporaryTree(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.top / SWITCH).parent.mkdir(parents=True)
        (self.top / SWITCH).touch()


class Switches(InTemporaryTree):
    def switched(self, *excerpts):
        (self.top / "code.cpp").write_text(SOURCE)
        sources = switched_sources(self.top, [mutant(f"m{i}", excerpt) for i, excerpt in enumerate(excerpts)])
        return squeeze(sources["code.cpp"].partition("\n")[2].replace("::paddock::mutants::", ""))

    def test_mutants_of_the_same_lines_nest(self):
        self.assertEqual(
            self.switched("a && [-b-]{+c+})", "([-a && b-]{+true+})", "[-if (a && b) run();-]", "{+if (MUTANT) return;+} if"),
            squeeze('''if (is_on<"m3">()) return;
                       { if (is_on<"m2">()) {} else { if (choose<"m1">(true, a && choose<"m0">(c, b))) run(); } }
                       stop(); stop();'''))

    def test_a_mutant_that_does_not_apply_is_named(self):
        for excerpts, problem in ((["[-walk();-]"], "m0: .* nowhere"), (["[-stop();-]"], "m0: .* more than once"),
                                  (["run();"], "m0 marks no change"), (["{+return;+} run();"], "m0 has no switch"),
                                  (["a [-&& b-]"], r"m0 removes part of a statement .*\[-old-\]\{\+new\+\}"),
                                  (["[-a && b-]{+c+}", "[-b) run();-]"], "m1 and m0 overlap")):
            with self.subTest(problem), self.assertRaisesRegex(MutantError, problem):
                self.switched(*excerpts)


class Verdicts(InTemporaryTree):
    def setUp(self):
        super().setUp()
        self.programs = self.top / "build/bin"
        self.programs.mkdir(parents=True)
        (self.programs / "recipe_sim").write_text(SIMULATOR)
        (self.programs / "recipe_sim").chmod(0o755)
        self.enterContext(mock.patch.dict(SCRIPT["kill"].__globals__, TOP=self.top, TREE=self.top))
        self.printed = self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def kill(self, records, update=False):
        options = argparse.Namespace(update=update, jobs=1, compare=None, cpu_s=0.1, first_seed=1)
        table = {name: Record("R1", f"recipe_sim --seed {seed}") for name, seed in records.items()}
        return SCRIPT["kill"]([mutant(name) for name in records], table, options)

    def test_a_record_must_fail_with_its_mutant_and_pass_without_it(self):
        self.assertEqual([self.kill({"weak": seed}) for seed in (1, 2, 3)], [False, False, True])

    def test_an_update_replaces_a_stale_record_and_tells_survivors_from_unreached_mutants(self):
        self.assertFalse(self.kill({"weak": 1, "tough": 1, "hidden": 1}, update=True))
        self.assertEqual({name: (record.rule, record.trial) for name, record in read_table(self.top).items()},
                         {"weak": ("R1", "recipe_sim --seed 3"), "tough": (None, "recipe_sim"), "hidden": (None, "recipe_sim")})
        self.assertIn("tough: SURVIVED", self.printed.getvalue())
        self.assertIn("hidden: NEVER REACHED", self.printed.getvalue())

    def test_the_check_needs_a_passing_record_for_exactly_the_mutants(self):
        good = Record("R1", "recipe_sim --seed 3")
        self.assertTrue(SCRIPT["check"]({"weak": None}, {"weak": good}, self.programs, 1))
        for table, problem in (({}, "weak has no record"), ({"weak": Record(None, "recipe_sim")}, "weak has no record"),
                               ({"weak": good, "gone": good}, f"{TABLE} lists gone"),
                               ({"weak": Record("R1", "recipe_sim --seed 2")}, "--seed 2 breaks R1"),
                               ({"weak": Record("WRONG", "scenario renamed")}, "renamed does not run")):
            with self.subTest(problem):
                self.assertFalse(SCRIPT["check"]({"weak": None}, table, self.programs, 1))
                self.assertIn(problem, self.printed.getvalue().splitlines()[-1])


if __name__ == "__main__":
    unittest.main()
