#!/usr/bin/python3
"""The examples of docs/python.md, and the package's type hints: documentation.py SERVER"""
import os
import re
import sys
from pathlib import Path

sys.path[1:1] = [str(Path(__file__).resolve().parents[1] / folder) for folder in (".", "runner")]
import checkers
from harness import cases
from manual.pages import TOP, code_blocks
from python_case import Case

MISTAKES = """\
import paddock
paddock.connect("127.0.0.1").set("/a", "text")
paddock.connect("127.0.0.1", layout="java")
paddock.aio.connect("127.0.0.1").set("/a", b"")
fence: str = paddock.connect("127.0.0.1").lock("/a").acquire().fence
"""


def examples(language):
    return "\n".join(block.text for block in code_blocks(TOP / "docs/python.md") if block.language == language)


class Examples(Case):
    def test_the_examples_print_what_the_page_shows(self):
        program = self.python("-X", "dev", "-c", examples("python").replace("127.0.0.1:2181", self.hosts))
        self.assertEqual(program.finish(), (examples("text").splitlines(), 0))


class Types(cases.ServerCase):
    def mypy(self, directory, *arguments):
        try:
            modules = checkers.from_registry("mypy", checkers.MYPY)
        except checkers.MissingChecker as missing:
            self.skipTest(str(missing))
        command = [sys.executable, "-m", "mypy", "--strict", f"--cache-dir={self.directory.parent / 'mypy'}", *arguments]
        return checkers.findings(command, directory, PYTHONPATH=f"{modules}:{os.environ['PYTHONPATH']}")

    def test_the_package_passes_mypy_strict(self):
        self.assertEqual(self.mypy(TOP / "client/python", "paddock"), "")

    def test_mypy_strict_accepts_the_examples_and_finds_a_programs_mistakes(self):
        (self.directory / "examples.py").write_text(examples("python"))
        (self.directory / "mistakes.py").write_text(MISTAKES)
        findings = self.mypy(self.directory, "examples.py", "mistakes.py")
        self.assertEqual(re.findall(r"(\S+): error", findings), [f"mistakes.py:{line}" for line in range(2, 6)], findings)


if __name__ == "__main__":
    cases.main()
