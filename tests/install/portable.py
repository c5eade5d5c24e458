#!/usr/bin/env python3
"""Checks that the archive needs nothing newer than glibc 2.34: portable.py BUILD-DIRECTORY

Exits with 77 (skipped) unless the machine has Debian 12's glibc. A newer one makes ordinary calls refer to newer symbols.
"""
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
OLDEST_GLIBC = 34


def output(*command, **more):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, **more).stdout


class Archive(unittest.TestCase):
    build: Path

    def test_it_resolves_all_symbols_without_a_newer_glibc_or_the_machines_libstdcxx(self):
        (self.build / "packages").mkdir(exist_ok=True)
        (self.build / "packages/paddock-0.1.0-linux-x86_64.tar.gz").touch()  # the script must replace an earlier release's archive
        output(TOP / "scripts/package", "tar", env=os.environ | {"PADDOCK_BUILD": str(self.build), "PADDOCK_SITE": "OFF"})
        [archive] = (self.build / "packages").glob("*.tar.gz")
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        output("tar", "-xzf", archive, "-C", root, "--strip-components=1")
        self.assertEqual([(root / name).exists() for name in ("docs/README.md", "site")], [True, False])
        programs = [root / "bin/paddockd", root / "bin/paddock"]
        [library] = root.glob("sdk/**/libpaddock.so")
        too_new = [f"{file.name}: {symbol}@GLIBC_2.{minor}" for file in [*programs, *root.glob("lib/**/*.so*"), library]
                   for minor, symbol in re.findall(r"GLIBC_2\.(\d+)\S* +(\S+)", output("objdump", "-T", file))
                   if int(minor) > OLDEST_GLIBC]
        self.assertEqual(too_new, [], "use an older function, or syscall()")
        for program in programs:
            resolved = output("ldd", "-r", program, stderr=subprocess.STDOUT)
            self.assertIn(f"libstdc++.so.6 => {root}/", resolved)
            self.assertNotRegex(resolved, "undefined symbol|not found|no version information")


if __name__ == "__main__":
    Archive.build = Path(sys.argv.pop(1)).resolve()
    if platform.libc_ver() != ("glibc", "2.36") or not (shutil.which("dpkg") and shutil.which("patchelf")):
        print("skipped: the portable archive is built on Debian 12, with patchelf")
        sys.exit(77)
    unittest.main()
