"""Finds or installs the linters, and runs all of them except clang-tidy.

Each check takes paths relative to `top` and returns its findings as text, which is empty if the files pass.
"""
import os
import shutil
import subprocess
import sys
from pathlib import Path

from sources import TOP, language

# Other releases format the same code differently or add rules, so these are pinned.
CLANG_FORMAT, RUFF, MYPY, ESLINT = "14.0.6", "0.17.9", "2.5.0", "10.17.0"
PYTHON = "3.15"


class MissingChecker(Exception):
    """A linter is not installed and could not be installed. In CI, the run must fail."""


def install_packages():
    subprocess.run([TOP / "scripts/install-dependencies", "lint"], stdout=sys.stderr, check=False)


def from_system(*names):
    """Returns the first of these programs that exists, after installing the linters' packages if none does."""
    if not any(map(shutil.which, names)):
        install_packages()
    for name in names:
        if program := shutil.which(name):
            return program
    raise MissingChecker(f"{names[-1]} is missing, and scripts/install-dependencies lint did not install it")


def from_registry(name, version):
    """Returns the directory into which this release has been fetched."""
    command = [TOP / "scripts/fetch-peer", name, version]
    fetched = subprocess.run(command, capture_output=True, text=True, check=False)
    if fetched.returncode != 0:
        install_packages()  # pip or npm may be missing
        fetched = subprocess.run(command, capture_output=True, text=True, check=False)
    if fetched.returncode != 0:
        raise MissingChecker(f"{name} {version} is missing and could not be fetched:\n{fetched.stderr.strip()}")
    return Path(fetched.stdout.strip())


def findings(command, top, **environment):
    done = subprocess.run(command, cwd=top, env=os.environ | environment, capture_output=True, text=True, errors="replace",
                          check=False)
    if done.returncode == 0:
        return ""
    return done.stdout + done.stderr or f"{command[0]} exited with {done.returncode}\n"


def clang_format(files, top):
    program = shutil.which(f"clang-format-{CLANG_FORMAT.split('.')[0]}")
    program = program or from_registry("clang-format", CLANG_FORMAT) / "clang_format/data/bin/clang-format"
    return findings([program, f"--style=file:{TOP / '.clang-format'}", "--dry-run", "-Werror", *files], top)


def ruff(files, top):
    return findings([from_registry("ruff", RUFF) / "bin/ruff", "check", "--no-cache", "--output-format=concise",
                     f"--target-version=py{PYTHON.replace('.', '')}", *files], top)


def mypy(files, top):
    """Checks each file separately, because scripts in different directories may have the same name."""
    modules = str(from_registry("mypy", MYPY))
    # Scripts may use the test harness and libraries such as kazoo, which have no annotations.
    lenient = ["--ignore-missing-imports", "--follow-imports=silent", "--allow-untyped-calls", "--allow-untyped-decorators",
               "--allow-subclassing-any", "--no-warn-return-any", "--implicit-reexport"]
    command = [sys.executable, "-m", "mypy", "--strict", *lenient, f"--python-version={PYTHON}", "--no-error-summary",
               f"--cache-dir={top / 'build/mypy'}"]
    return "".join(findings([*command, path], top, PYTHONPATH=modules) for path in files)


def shellcheck(files, top):
    return findings([from_system("shellcheck"), "--format=gcc", "--external-sources", "--source-path=SCRIPTDIR", *files], top)


def eslint(files, top):
    modules = from_registry("eslint", ESLINT) / "node_modules"
    return findings([from_system("node"), modules / "eslint/bin/eslint.js", "--config", TOP / "tests/runner/eslint.config.cjs",
                     "--max-warnings=0", *files], top, NODE_PATH=str(modules))


def gofmt(files, top):
    done = subprocess.run([from_system("gofmt"), "-d", *files], cwd=top, capture_output=True, text=True, check=False)
    return done.stdout + done.stderr  # the exit code of older releases does not show a difference


def go_vet(files, top):
    """Checks the packages of these files. It compiles what they import, which takes minutes the first time."""
    command = [from_system("go"), "vet", "-trimpath", "."]  # with the flags of the tests' builds, to share their cache
    return "".join(findings(command, top / package, CGO_ENABLED="0") for package in sorted({Path(path).parent for path in files}))


def assignments(files, top=TOP, slow=False):
    """Returns {check: its files} for the checks that have any. `slow` selects the checks that compile instead of the others."""
    languages = {path: language(path, top) for path in files}

    def written_in(*names):
        return [path for path in files if languages[path] in names]

    assigned = {go_vet: written_in("go")} if slow else {
        clang_format: written_in("c++", "c"),
        ruff: written_in("python"),
        mypy: [path for path in written_in("python") if not path.startswith("tests/")],
        shellcheck: written_in("shell"),
        eslint: written_in("javascript"),
        gofmt: written_in("go"),
    }
    return {check: paths for check, paths in assigned.items() if paths}
