#!/usr/bin/env python3
"""The server accepts every value that the manual shows for a setting: values.py SERVER"""
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from manual.pages import TOP, code_blocks, prose

CONFIGURATION = TOP / "docs/configuration.md"
USER_PAGES = [TOP / "README.md", *sorted((TOP / "docs").glob("*.md"))]
# Their names stand for a family of keys that needs an ensemble.
MEMBERSHIP = {"weight.N", "version"}
INVALID_VALUE = re.compile(r".*(?:is not a number|is neither|is not from|is not supported|part of the value).*")


def key_rows():
    """Yields (keys, {column: cell}) for each row of a table of keys."""
    columns = None
    for line in CONFIGURATION.read_text().splitlines():
        cells = [cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
        if not cells:
            columns = None
        elif columns is None:
            columns = cells
        elif columns[0] == "Key" and line.startswith("| `"):
            yield re.findall(r"`([^`]+)`", cells[0]), dict(zip(columns, cells, strict=True))


def values_in(column):
    """Returns {key: value}. A cell has one value for all of its keys, or one for each. Italics mark a description."""
    found = {}
    for keys, cells in key_rows():
        cell = cells.get(column, "")
        if cell and not cell.startswith("*"):
            values = [value.strip("`") for value in cell.split(", ")]
            found.update(zip(keys, values * len(keys) if len(values) == 1 else values, strict=True))
    return {key: value for key, value in found.items() if key not in MEMBERSHIP}


def assignments_in_the_text():
    """Returns each KEY=VALUE of a known key in the pages' sentences and configuration examples."""
    known = {key for keys, _ in key_rows() for key in keys}
    found = set()
    for page in USER_PAGES:
        found.update(re.findall(r"`([\w.]+)=([^`\n]+)`", prose(page.read_text())))
        for block in code_blocks(page):
            if block.language in ("properties", "ini"):
                found.update(re.findall(r"(?m)^([\w.]+)=(.+)$", block.text))
    return sorted((key, value) for key, value in found if key in known)


class Values(cases.ServerCase):
    def check(self, settings, *words):
        """Returns the exit code and the output of --check."""
        data = self.directory / "data"
        data.mkdir(exist_ok=True)
        config = self.directory / "zoo.cfg"
        config.write_text("".join(f"{key}={value}\n" for key, value in {"dataDir": data, "clientPort": 0, **settings}.items()))
        done = subprocess.run([cases.options.server, *(words or ("--check", config))], text=True, check=False, timeout=60,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.returncode, done.stdout

    def test_all_defaults_and_all_strict_values_can_be_pasted_together(self):
        defaults, strict = values_in("Default"), values_in("Strict")
        self.assertGreater(len(defaults), 150)
        self.assertGreater(len(strict), 15)
        for settings in (defaults, defaults | strict):
            self.assertEqual({key: value for key, value in settings.items() if " " in value}, {})
            code, output = self.check(settings)
            self.assertEqual((code, INVALID_VALUE.findall(output)), (0, []), output)

    def test_a_default_in_italics_does_not_look_like_a_value(self):
        cells = [cells.get(column, "") for _, cells in key_rows() for column in ("Default", "Strict")]
        self.assertEqual([cell for cell in cells if re.match(r"\*+-?\d", cell)], [])

    def test_every_value_in_the_text_has_the_form_that_its_key_needs(self):
        assignments = assignments_in_the_text()
        self.assertGreater(len(assignments), 50)
        for key, value in assignments:
            with self.subTest(key=key, value=value):
                self.assertEqual(INVALID_VALUE.findall(self.check({key: value})[1]), [])

    def test_a_value_with_a_unit_would_be_noticed(self):
        self.assertRegex(self.check({"paddock.maxAnswerBytes": "64 MiB"})[1], INVALID_VALUE)

    def test_a_memory_limit_below_the_documented_minimum_causes_a_warning(self):
        for mib, is_too_small in ((2, True), (127, True), (128, False), (0, False), (-1, False)):
            code, output = self.check({"paddock.maxMemoryMiB": mib})
            self.assertEqual((code, "use at least 128" in output), (0, is_too_small), output)

    def test_check_may_follow_the_file_and_other_misplaced_options_say_where_they_belong(self):
        config = self.directory / "zoo.cfg"
        code, output = self.check({}, config, "--check")
        self.assertEqual((code, output.splitlines()[-1:]), (0, self.check({})[1].splitlines()[-1:]))
        for option in ("--probe", "--export", "--etcd"):
            code, output = self.check({}, config, option)
            self.assertEqual(code, 2)
            self.assertIn(f"{option} must be the first argument", output)


if __name__ == "__main__":
    cases.parse()
    cases.run()
