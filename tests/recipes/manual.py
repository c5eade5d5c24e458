#!/usr/bin/env python3
"""The C++ examples of the README and the manual: manual.py SERVER --build BUILD-DIRECTORY [--cmake PROGRAM] [--compiler PROGRAM]

Each program is built with the installed library, and must print the text block that follows it. A block without a main() in library.md, or among the
recipes of client.md, continues the first program there. The other blocks are compiled as the body of a function."""
import os
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases

DOCS = Path(__file__).resolve().parents[2] / "docs"
ADDRESS = "127.0.0.1:2181"
EXAMPLE = re.compile(r"^```cpp\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?", re.MULTILINE | re.DOTALL)
INCLUDE = re.compile(r"^#include .*\n", re.MULTILINE)
# Without the precompiled header, each program would parse Asio again.
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(manual LANGUAGES CXX)
find_package(paddock 0.1 REQUIRED)
add_compile_options(-Wall -Wextra -Werror $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)
link_libraries(paddock::recipes paddock::paddock)
add_executable(fragments fragments.cpp)
target_precompile_headers(fragments PRIVATE <client/recipes/blocking.h> <iostream>)
foreach(name {programs})
  add_executable(${{name}} ${{name}}.cpp)
  target_precompile_headers(${{name}} REUSE_FROM fragments)
endforeach()
"""
FRAGMENTS = """{includes}
using namespace paddock::client;
using namespace std::chrono_literals;
{functions}
int main() {{}}
"""


def examples(page, start=0, end=sys.maxsize):
    """Yields (name, code, expected output or None) for the blocks between two offsets."""
    text = (DOCS / page).read_text()
    for block in EXAMPLE.finditer(text, start, end):
        line = text.count("\n", 0, block.start()) + 1
        yield f"{Path(page).stem}_line_{line}", block[1], block[2]


def continued_programs(found):
    """The examples, each completed with the first program up to the line that declares `zk`."""
    first, *others = found
    start = re.match(r".*?(BlockingClient|auto) zk.*?\n", first[1], re.DOTALL)[0]
    yield first
    for name, code, output in others:
        yield name, code if "int main(" in code else "".join(INCLUDE.findall(code)) + start + INCLUDE.sub("", code) + "}\n", output


def as_functions(fragments):
    return FRAGMENTS.format(
        includes="".join(line for _, code in fragments for line in INCLUDE.findall(code)),
        functions="".join(f"void {name}([[maybe_unused]] BlockingClient& zk) {{\n{INCLUDE.sub('', code)}}}\n" for name, code in fragments))


class Manual(cases.ServerCase):
    def run_one(self, *words, timeout=None):
        done = subprocess.run(list(map(str, words)), text=True, capture_output=True, timeout=timeout, check=False)
        self.assertEqual(done.returncode, 0, f"{words}:\n{done.stdout}{done.stderr}")
        return done.stdout

    def test_every_example_compiles_and_prints_what_the_page_shows(self):
        recipes = (DOCS / "client.md").read_text().index("\n## Recipes\n")
        found = [*examples("../README.md"), *examples("client.md", end=recipes), *continued_programs(examples("library.md")),
                 *continued_programs(examples("client.md", start=recipes)),
                 ("leader", (DOCS / "example-client/leader.cpp").read_text(), "page 1\npage 2\nI am the leader\n")]
        programs = [example for example in found if "int main(" in example[1]]
        server = self.make_server().start()
        os.environ["PADDOCKD"] = server.program
        source, build, prefix = (self.directory / name for name in ("source", "build", "prefix"))
        source.mkdir()
        for name, code, _ in programs:
            (source / f"{name}.cpp").write_text(code.replace(ADDRESS, f"127.0.0.1:{server.port}"))
        (source / "fragments.cpp").write_text(as_functions([(name, code) for name, code, _ in found if "int main(" not in code]))
        (source / "CMakeLists.txt").write_text(PROJECT.format(programs=" ".join(name for name, _, _ in programs)))

        cmake = cases.options.cmake
        self.run_one(cmake, "--install", cases.options.build, "--component", "client", "--prefix", prefix)
        self.run_one(cmake, "-G", "Ninja", "-S", source, "-B", build, f"-DCMAKE_PREFIX_PATH={prefix}",
                     f"-DCMAKE_CXX_COMPILER={cases.options.compiler}")
        self.run_one(cmake, "--build", build, "--parallel", "2", "--", "-k", "0")
        for name, _, output in programs:
            with self.subTest(name):
                self.assertEqual(self.run_one(build / name, timeout=120), output)

    def test_every_recipe_of_the_table_has_an_example_its_znodes_and_its_failures(self):
        text = (DOCS / "client.md").read_text()
        sections = {heading.lower().replace(" ", "-"): body
                    for heading, body in re.findall(r"^## (.*?)\n(.*?)(?=^## |\Z)", text, re.MULTILINE | re.DOTALL)}
        rows = re.findall(r"^\| \[([\w, ]+)\]\(#([\w-]+)\) \|", text, re.MULTILINE)
        for names, anchor in rows:
            for wanted in (*(f"{name} " for name in names.split(", ")), "```cpp", "**Znodes.**", "**On failure.**"):
                self.assertIn(wanted, sections[anchor])
        headers = (DOCS.parent / "client/recipes").glob("blocking_*.h")
        classes = {name for header in headers for name in re.findall(r"^class (\w+)", header.read_text(), re.MULTILINE)}
        self.assertEqual({name for names, _ in rows for name in names.split(", ")}, classes - {"LockGuard", "OnClientThread"})


if __name__ == "__main__":
    cases.parse(("--build", {"type": Path, "required": True}), ("--cmake", {"default": "cmake"}), ("--compiler", {"default": "c++"}))
    cases.run()
