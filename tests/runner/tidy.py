"""Runs clang-tidy.

Most of clang-tidy's time goes into the headers of Asio, Catch2 and the standard library. The files of one CMake target are
therefore checked together, as one generated unit.

A unit that passes leaves a stamp in the user's cache, and is not checked again. The stamp's name is a hash of the unit's
files, the project's headers that they include, the options and clang-tidy's version, so stamps do not change the result.
"""
import concurrent.futures
import dataclasses
import functools
import hashlib
import json
import os
import re
import shlex
import subprocess
from pathlib import Path

from checkers import from_system
from ctest import job_count
from sources import TOP, project_files

BUILD = TOP / "build/tidy"
INCLUDE = re.compile(r'^#include "(.*)"', re.MULTILINE)
# A source that no target compiles is an example program. It gets the compiler options of this file.
LIKE_AN_EXAMPLE = "client/facade/backend.cpp"
NEEDS_OTHER_LIBRARIES = ("tests/catch3/",)
# The wildcards of .clang-tidy also select these checks, which do not fit the project.
UNSUITABLE_CHECKS = (
    "bugprone-chained-comparison",  # Catch2's macros expand to one
    "bugprone-unchecked-optional-access",  # it cannot see a class's invariants, and _GLIBCXX_ASSERTIONS checks each access
    "bugprone-throwing-static-initialization",  # a constant that cannot be allocated should end the program
    "performance-enum-size",  # it would change the layout of installed types
)


class Stamps:
    def __init__(self, directory, settings, top=TOP):
        """`settings`: clang-tidy's version and configuration."""
        self.directory, self.settings, self.top = directory, settings, top
        self._read = functools.cache(lambda path: (top / path).read_text(errors="replace"))

    def of(self, unit):
        """Returns the path of the unit's stamp, which is the same for every checkout of these sources."""
        digest = hashlib.sha256(f"{self.settings} {unit.options} {unit.files}".replace(str(self.top), "").encode())
        reached = list(unit.files)
        for path in reached:
            digest.update(f"\0{path}\0{self._read(path)}".encode())
            for name in INCLUDE.findall(self._read(path)):
                for header in (name, os.path.normpath(Path(path).parent / name)):
                    if header not in reached and (self.top / header).is_file():
                        reached.append(header)
        return self.directory / digest.hexdigest()

    def mark_passed(self, unit):
        """Uses the content that of() has read, so a file that was edited since does not count as checked."""
        self.directory.mkdir(parents=True, exist_ok=True)
        self.of(unit).touch()


@dataclasses.dataclass
class Unit:
    name: str
    options: list  # of the compiler
    files: list = dataclasses.field(default_factory=list)


def includers(files, top=TOP):
    """Returns {header: the files that include it}."""
    known, result = set(files), {}
    for path in files:
        if path.endswith((".h", ".hpp", ".cpp")):
            for name in INCLUDE.findall((top / path).read_text(errors="replace")):
                header = name if name in known else os.path.normpath(Path(path).parent / name)
                result.setdefault(header, []).append(path)
    return result


def source_with(path, included_by):
    """Returns the nearest .cpp file that is `path` or includes it, or `path` itself if there is none."""
    reached = [path]
    for each in reached:
        reached.extend(user for user in included_by.get(each, ()) if user not in reached)
    sources = [each for each in reached if each.endswith(".cpp")]
    return max(sources, key=lambda source: len(Path(os.path.commonpath([source, path])).parts), default=path)


def compiler_options(command):
    """Keeps the options that affect parsing. The precompiled header is included as text, so nothing has to be built."""
    words = shlex.split(command)
    options = [word for word in words if word.startswith(("-D", "-I", "-W", "-std="))]
    for at, word in enumerate(words):
        if word == "-isystem":
            options += words[at:at + 2]
        elif word.endswith("cmake_pch.hxx"):
            options += ["-include", word]
    return options


def sources_of(compiled):
    """Returns the sources of a file in compile_commands.json, which CMake may have generated from several."""
    return INCLUDE.findall(compiled.read_text()) if compiled.name.endswith("_cxx.cxx") else [compiled]


def configure():
    """Returns {source: (name of its unit, compiler options)}. With a batch size of 0, each target is one unit."""
    subprocess.run([from_system("cmake"), "-S", TOP, "-B", BUILD, "-G", "Ninja", f"-DCMAKE_CXX_COMPILER={from_system('clang++-22')}",
                    "-DPADDOCK_UNITY_BATCH=0", "-DPADDOCK_WERROR=ON", "-DCMAKE_DISABLE_PRECOMPILE_HEADERS=OFF"], check=True,
                   stdout=subprocess.DEVNULL)
    compiled = {}
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        unit = Path(entry["file"])
        for source in sources_of(unit):
            compiled[os.path.relpath(source, TOP)] = (str(unit), compiler_options(entry["command"]))
    return compiled


def plan(files, compiled, included_by):
    """Groups the files into units."""
    units = {}
    for path in files:
        source = source_with(path, included_by)
        name, options = compiled.get(source) or (source, [*compiled[LIKE_AN_EXAMPLE][1], f"-I{TOP}"])
        units.setdefault(name, Unit(name, options)).files.append(path)
    return list(units.values())


def check(program, unit):
    """Returns the findings in the unit's files."""
    generated = BUILD / "units" / f"{hashlib.sha256(unit.name.encode()).hexdigest()[:16]}.cpp"
    generated.parent.mkdir(parents=True, exist_ok=True)
    generated.write_text("".join(f'#include "{TOP / path}"\n' for path in sorted(unit.files, key=lambda path: Path(path).name)))
    # clang-tidy compares the ends of names, so this also matches a header that is found through a module's include directory.
    only = json.dumps([{"name": f"/{path}"} for path in unit.files])
    command = [program, f"--config-file={TOP / '.clang-tidy'}", "--quiet", "--warnings-as-errors=*", "--header-filter=.*",
               f"--checks={','.join(f'-{name}' for name in UNSUITABLE_CHECKS)}", f"--line-filter={only}", generated, "--", *unit.options]
    done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
    if done.returncode == 0:
        return ""
    found = done.stdout if done.returncode == 1 and done.stdout else f"{unit.name}: {done.stdout}{done.stderr}"
    return re.sub(rf"{re.escape(str(BUILD))}/rooms/\w+/|{re.escape(str(TOP))}/", "", found)


def run(files):
    """Prints the findings, and returns whether there are none."""
    program = from_system("clang-tidy-22")
    version = re.findall(r"version (\S+)", subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout)
    cache = Path(os.environ.get("PADDOCK_CACHE") or Path.home() / ".cache/paddock")
    stamps = Stamps(cache / "tidy", f"{version} {UNSUITABLE_CHECKS} {(TOP / '.clang-tidy').read_text()}")
    files = [path for path in files if not path.startswith(NEEDS_OTHER_LIBRARIES)]
    planned = plan(files, configure(), includers(project_files())) if files else []
    units = [unit for unit in planned if not stamps.of(unit).exists()]
    print(f"clang-tidy: {len(files)} files in {len(planned)} units, of which {len(planned) - len(units)} have passed before", flush=True)
    passed = True
    with concurrent.futures.ThreadPoolExecutor(job_count()) as pool:
        for unit, found in zip(units, pool.map(lambda unit: check(program, unit), units), strict=True):
            if found:
                print(found, flush=True)
                passed = False
            else:
                stamps.mark_passed(unit)
    print(f"clang-tidy: {'passed' if passed else 'FAILED'}")
    return passed
