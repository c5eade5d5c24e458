#!/usr/bin/env python3
"""Tab completion in a real bash and zsh, and the manual pages: completion.py SERVER --shell build/bin/paddock."""
import os
import pty
import re
import select
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from shell_case import PATIENCE_S, REPOSITORY, ShellCase, cases, main

# Stands in for the program, so that a completed line shows its words instead of running.
WRAPPER = """#!/bin/sh
case "$*" in --complete* | completion* | *--help) exec {program} "$@" ;; esac
printf '<%s>' "$@"; echo ' was run'
"""
HOSTILE = "$(touch hacked) it's"


class Completion(ShellCase):
    def check_completion(self, shell, setup):
        for path in ("/app", "/host:80", "/two words", "/" + HOSTILE):
            self.out("create", path)
        (self.directory / "value.txt").touch()
        wrapper = self.directory / "paddock"
        wrapper.write_text(WRAPPER.format(program=cases.options.shell))
        wrapper.chmod(0o755)
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        # The server is named only on the command lines that need it.
        environment = {"PATH": f"{self.directory}:{os.environ['PATH']}", "HOME": str(self.directory), "TERM": "xterm"}
        process = subprocess.Popen(["setsid", "-c", *shell], stdin=theirs, stdout=theirs, stderr=theirs, cwd=self.directory,
                                   env=environment)
        os.close(theirs)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def enter(line, pattern):
            os.write(ours, line.encode() + b"\n")
            seen = ""
            while not (found := re.search(pattern, seen)):
                self.assertTrue(select.select([ours], [], [], PATIENCE_S)[0], f"{line!r} printed {seen!r}")
                seen += os.read(ours, 4096).decode(errors="replace")
            return found[1]

        enter(f"{setup}; PS1=rea''dy", "(ready)")
        server = ["-s", self.address]
        for typed, words in (("deletea\t/x", ["deleteall", "/x"]), ("--kerb\tls", ["--kerberos", "ls"]),
                             ("create --or\t", ["create", "--or-set"]), ("ls -o js\t", ["ls", "-o", "json"]),
                             ("set -f val\t", ["set", "-f", "value.txt"]), ("lock --kill-a\t", ["lock", "--kill-after"]),
                             (f"-s {self.address} get /a\t/x", [*server, "get", "/app/x"]),
                             (f"-s {self.address} get /host:\t", [*server, "get", "/host:80"]),
                             (f"-s {self.address} get /two\\ w\t", [*server, "get", "/two words"]),
                             (f"-s {self.address} get /\\$\t", [*server, "get", "/" + HOSTILE])):
            with self.subTest(typed):
                shown = enter("paddock " + typed, r"(?s)(<.*>) was run.*ready")
                self.assertEqual(shown, "".join(f"<{word}>" for word in words))
        self.assertFalse((self.directory / "hacked").exists())

    def test_bash_completes_commands_options_files_and_paths(self):
        self.check_completion(["bash", "--norc", "-i"], "source <(paddock completion bash)")

    @unittest.skipUnless(shutil.which("zsh"), "zsh is not installed")
    def test_zsh_completes_commands_options_files_and_paths(self):
        (self.directory / "functions").mkdir()
        shutil.copy(REPOSITORY / "conf" / "completion" / "paddock.zsh", self.directory / "functions" / "_paddock")
        self.check_completion(["zsh", "-f", "-i"], "fpath+=$PWD/functions; autoload compinit; compinit -u -D")


class ManualPages(ShellCase):
    def page(self, name, program):
        """The page as `man` shows it, or its source without groff."""
        path = self.directory / f"{name}.1"
        subprocess.run(["cmake", f"-DPAGE={name}", "-DVERSION=1.0", f"-DPROGRAM={program}", f"-DOUTPUT={path}",
                        "-P", REPOSITORY / "scripts" / "cmake" / "PaddockManuals.cmake"], check=True)
        if not shutil.which("groff"):
            return path.read_text().replace("\\-", "-")
        done = subprocess.run(["groff", "-ww", "-k", "-man", "-Tascii", "-P-cbou", "-rLL=300n", path], capture_output=True, check=False, text=True)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return done.stdout

    def test_the_pages_describe_every_command_and_option(self):
        page = self.page("paddock", cases.options.shell)
        commands = [line.split()[0] for line in self.out("help").splitlines() if line.startswith("  ")]
        for word in (*commands, *re.findall(r"--[a-z-]+", self.out("--help") + self.out("lock", "--help"))):
            self.assertIn(word, page)
        self.assertIn("--check", self.page("paddockd", self.server.program))

    def test_a_cross_build_without_an_emulator_gets_pages(self):
        self.assertIn("paddock help", self.page("paddock", ""))
        self.assertIn("SIGHUP", self.page("paddockd", ""))


if __name__ == "__main__":
    main()
