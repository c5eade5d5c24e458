#!/usr/bin/python3
"""Holds new files against clang-format and ruff, and with --tidy against clang-tidy. Older files are left alone.

  lint.py [--tidy] [FILE...]     without files: those that the change has brought
"""
import argparse
import concurrent.futures
import json
import os
import re
import subprocess
import sys
from pathlib import Path

from change import TOP, git, new_files

TIDY = TOP / "build/tidy"


def complaints(command):
    """What it says if it fails."""
    done = subprocess.run(command, cwd=TOP, capture_output=True, text=True, check=False)
    return done.stdout + done.stderr if done.returncode else ""


def ruff():
    """Debian has none: a release of PyPI."""
    fetched = subprocess.run([TOP / "scripts/fetch-peer", "ruff", "0.17.8"], stdout=subprocess.PIPE, text=True, check=False)
    return f"{fetched.stdout.strip()}/bin/ruff" if fetched.returncode == 0 else None


def source_with(path):
    """A .cpp file that is this file, or includes it through as few headers as possible."""
    reached = [path]
    for each in reached:
        if each.endswith(".cpp"):
            return each
        users = git("grep", "-lF", f'#include "{each}"', "--", "*.cpp", "*.h").split()
        users += git("grep", "-lF", f'#include "{Path(each).name}"', "--", str(Path(each).parent)).split()
        reached.extend(user for user in users if user not in reached)
    return path


def compiled_with(files):
    """The units that hold any of these files, in a build without precompiled headers. Most units join several files."""
    subprocess.run(["cmake", "-S", TOP, "-B", TIDY, "-G", "Ninja", "-DCMAKE_CXX_COMPILER=clang++", "-DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON",
                    "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON"], check=True, stdout=subprocess.DEVNULL)
    wanted = {str(TOP / source_with(path)) for path in files}
    units = {entry["file"] for entry in json.loads((TIDY / "compile_commands.json").read_text())}
    return [unit for unit in sorted(units)
            if wanted & {unit, *(re.findall(r'^#include "(.*)"', Path(unit).read_text(), re.MULTILINE) if unit.endswith("_cxx.cxx") else [])}]


def tidy(sources):
    """Only what these files say is judged, whatever else their units hold."""
    # clang-tidy compares the ends of names: the compiler finds a header through the link in its room's include folder.
    lines = json.dumps([{"name": f"/{path}"} for path in sources])
    command = ["clang-tidy", "-p", TIDY, "--quiet", "--warnings-as-errors=*", "--header-filter=.*", f"--line-filter={lines}"]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return list(pool.map(lambda unit: complaints([*command, unit]), compiled_with(sources)))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--tidy", action="store_true")
    parser.add_argument("files", nargs="*")
    options = parser.parse_args()
    files = options.files or new_files()
    sources = [path for path in files if path.endswith((".cpp", ".h"))]
    scripts = [path for path in files if path.endswith(".py")]
    if options.tidy:
        told = tidy(sources) if sources else []
    else:
        told = [complaints(["clang-format", "--dry-run", "-Werror", path]) for path in sources]
        program = ruff() if scripts else None
        if program:
            told.append(complaints([program, "check", "--output-format", "concise", *scripts]))
        elif scripts:
            print("no ruff: new Python was not looked at")
    print("".join(told), end="")
    print(f"{len(files)} new files")
    return 1 if any(told) else 0


if __name__ == "__main__":
    sys.exit(main())
