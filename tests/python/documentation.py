#!/usr/bin/env python3
"""The examples of docs/python.md, and the package's type hints: documentation.py SERVER"""
import os
import re
import sys
from pathlib import Path

sys.path[1:1] = [str(Path(__file__).resolve().parents[1] / folder) for folder in (".", "runner")]
import checkers
from harness import cases
from manual.pages import TOP, code_blocks
from python_case import LIMIT, paddock
from secure_case import SecureCase

MISTAKES = """\
import paddock
paddock.connect("127.0.0.1").set("/a", "text")
paddock.connect("127.0.0.1", layout="java")
paddock.aio.connect("127.0.0.1").set("/a", b"")
fence: str = paddock.connect("127.0.0.1").lock("/a").acquire().fence
"""
NEEDS_PROFILE, NEEDS_PLAIN_PORT = "Connecting with a profile", "Options"  # the sections that say so


def examples(language, without=None):
    blocks = code_blocks(TOP / "docs/python.md")
    return "\n".join(block.text for block in blocks if block.language == language and block.heading != without)


class Examples(SecureCase):
    def test_the_examples_print_what_the_page_shows(self):
        address = f"127.0.0.1:{self.server.port}"  # a chroot would appear in the messages
        program = self.python("-X", "dev", "-c", examples("python", NEEDS_PROFILE).replace("127.0.0.1:2181", address))
        self.assertEqual(program.finish(), (examples("text", NEEDS_PROFILE).splitlines(), 0))

    def test_the_examples_work_with_the_profile_of_an_application(self):
        address, profile = self.start_secure_server(), "prod/clients/web/web.profile"
        source = examples("python", NEEDS_PLAIN_PORT).replace('"127.0.0.1:2181"', f'profile="{profile}"')
        program = self.python("-X", "dev", "-c", source.replace("/etc/web/web.profile", profile))
        self.assertEqual(program.finish(), (examples("text", NEEDS_PLAIN_PORT).splitlines(), 0))
        with paddock.connect(address) as zk:
            self.wait_for("the hint", lambda: "pass tls= or profile= to connect()" in self.failure_of(zk), LIMIT)

    def failure_of(self, zk):
        with self.assertRaises(paddock.Unavailable) as raised:
            zk.get("/", timeout=0.2)
        return str(raised.exception)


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
