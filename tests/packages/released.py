#!/usr/bin/env python3
"""Installs what scripts/package has written outside the checkout, and runs kazoo's suite and a failover on the installed programs.

  released.py SERVER --packages DIRECTORY [--directory DIR] [Debian|Archive|Wheel]     SERVER: the paddockd that was packaged
"""
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS))
from harness import cases
from packages.machine import Machine, need_mirror


def run(*command):
    subprocess.run(command, check=True)


def packages(pattern):
    found = sorted(cases.options.packages.glob(pattern))
    assert found, f"{cases.options.packages} has no {pattern}; run scripts/package"
    return found


class Installed:
    """A subclass provides install(), which returns the directory of paddockd and paddock."""

    @classmethod
    def setUpClass(cls):
        cls.home = Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve()
        cls.bin = cls.install()

    def run_suite(self, program, *arguments):
        run(sys.executable, TESTS / program, self.bin / "paddockd", "--directory", self.directory, *arguments)

    def check_site(self, directory):
        for name in ("index.html", "licenses.txt", "_static/search-data.js"):
            self.assertTrue((directory / name).is_file(), name)

    def test_it_is_the_packaged_version(self):
        installed, packaged = (subprocess.check_output([path, "--version"]) for path in (self.bin / "paddockd", cases.options.server))
        self.assertEqual(installed, packaged)

    def test_kazoos_suite_passes(self):
        self.run_suite("compat/kazoo_suite.py", "--servers", "3")

    def test_no_write_is_lost_in_a_failover(self):
        self.run_suite("process/ensemble.py", "Killed")


class Debian(Installed, cases.ServerCase):
    @classmethod
    def install(cls):
        """apt installs them on an empty Debian. The returned scripts run its programs on this machine's network and test files."""
        machine = Machine(cls.home / "debian")
        cls.addClassCleanup(machine.remove)
        need_mirror()
        names = [Path(shutil.copy(package, machine.root / "tmp")).name for package in packages("paddock[d_]*.deb")]
        machine.apt("update")
        machine.apt("install", *(f"/tmp/{name}" for name in names))
        files = cases.options.directory.resolve()
        (machine.root / files.relative_to("/")).mkdir(parents=True)
        share = f'mount --bind {shlex.quote(str(files))} "$0"{shlex.quote(str(files))}'
        for name in ("paddockd", "paddock"):
            command = machine.command(f"/usr/bin/{name}", own_network=False, prepare=share)
            (cls.home / name).write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
            (cls.home / name).chmod(0o755)
        return cls.home

    def test_it_has_the_manuals_site(self):
        self.check_site(self.home / "debian/usr/share/doc/paddock/site")


class Archive(Installed, cases.ServerCase):
    @classmethod
    def install(cls):
        run("tar", "-xzf", *packages("*.tar.gz"), "-C", cls.home, "--strip-components=1")
        return cls.home / "bin"

    def test_it_has_the_manuals_site(self):
        self.check_site(self.home / "site")

    def test_the_shell_prints_its_transcripts(self):
        self.run_suite("shell/transcripts.py", "--shell", self.bin / "paddock")


class Wheel(Installed, cases.ServerCase):
    @classmethod
    def install(cls):
        run(sys.executable, "-m", "venv", "--without-pip", "--system-site-packages", cls.home)
        run(cls.home / "bin/python", "-I", "-m", "pip", "install", "--no-index", *packages("*.whl"))
        return cls.home / "bin"


if __name__ == "__main__":
    cases.parse(("--packages", {"type": Path, "required": True}))
    cases.options.directory.mkdir(parents=True, exist_ok=True)
    os.environ.pop("PYTHONPATH", None)  # the checkout's package would hide the installed one
    cases.run()
