#!/usr/bin/env python3
"""Checks that the distribution's compiler accepts the product without a warning. It generates no code.

The packages are built with that compiler, which lacks parts of C++23. The release check builds and runs those.
"""
import concurrent.futures
import json
import subprocess
import sys
from pathlib import Path

from ctest import TOP, job_count
from tidy import compiler_options, sources_of

BUILD = TOP / "build/warnings"
COMPILER = "/usr/bin/g++"


def units():
    """Yields (file, options). With a batch size of 0, each module is one file."""
    subprocess.run(["cmake", "-S", TOP, "-B", BUILD, "-G", "Ninja", f"-DCMAKE_CXX_COMPILER={COMPILER}", "-DCMAKE_BUILD_TYPE=Draft",
                    "-DPADDOCK_UNITY_BATCH=0", "-DPADDOCK_TESTS=OFF", "-DPADDOCK_WERROR=ON", "-DPADDOCK_DISTRIBUTION_COMPILER=ON"],
                   check=True, stdout=subprocess.DEVNULL)
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        unit = Path(entry["file"])
        if any(not Path(source).is_relative_to(BUILD) for source in sources_of(unit)):
            yield unit, compiler_options(entry["command"])


def findings(unit):
    file, options = unit
    done = subprocess.run([COMPILER, "-fsyntax-only", *options, file], capture_output=True, text=True, errors="replace", check=False)
    return "" if done.returncode == 0 else f"{file}:\n{done.stderr}"


def main():
    with concurrent.futures.ThreadPoolExecutor(job_count()) as pool:
        found = list(pool.map(findings, units()))
    print(f"{''.join(found)}{found.count('')} of {len(found)} units compile without a warning")
    return 0 if found and not any(found) else 1


if __name__ == "__main__":
    sys.exit(main())
