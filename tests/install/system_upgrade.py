#!/usr/bin/env python3
"""A build directory follows changes of the system's files, although they keep their old modification times.

  system_upgrade.py SERVER --build BUILD-DIRECTORY --cmake PROGRAM --compiler PROGRAM [test names]

The cases build a small project with Paddock's CMake modules, against a header, a library and a compiler of their own.
"""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases

MODULES = Path(__file__).resolve().parents[2] / "scripts/cmake"
PACKAGE_TIME = (1_600_000_000, 1_600_000_000)
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(small LANGUAGES CXX)
include(PaddockToolchain)
include_directories(SYSTEM "${SYSTEM}")
link_directories("${SYSTEM}")
add_library(plain plain.cpp)
add_executable(small main.cpp)
set_target_properties(small PROPERTIES UNITY_BUILD ON)
target_precompile_headers(small PRIVATE <system.h>)
target_link_libraries(small plain system)
if(NOT UNCHECKED)
  include(PaddockInputs)
endif()
"""
MAIN = """
#include <stdio.h>
int plain(), library();
int main() { printf("header %d %d, library %d, compiler %d", HEADER, plain(), library(), COMPILER); }
"""


class Upgrades(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.source, self.system = self.directory / "source", self.directory / "the system"
        self.source.mkdir(parents=True)
        self.system.mkdir()
        (self.source / "CMakeLists.txt").write_text(PROJECT)
        (self.source / "main.cpp").write_text(MAIN)
        (self.source / "plain.cpp").write_text("#include <system.h>\nint plain() { return HEADER; }\n")
        self.install_header(1)
        self.install_library(1)
        self.install_compiler(1)

    def call(self, *command):
        done = subprocess.run(command, cwd=self.source, env=os.environ | {"CCACHE_DIR": str(self.directory / "ccache")},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def install(self, name, text):
        (self.system / name).write_text(text)
        os.utime(self.system / name, PACKAGE_TIME)

    def install_header(self, version):
        self.install("system.h", f"#define HEADER {version}\n")

    def install_library(self, version):
        self.install("library.cpp", f"int library() {{ return {version}; }}\n")
        self.call(cases.options.compiler, "-c", self.system / "library.cpp")
        self.call(os.environ.get("AR", "ar"), "rcs", self.system / "libsystem.a", "library.o")
        os.utime(self.system / "libsystem.a", PACKAGE_TIME)

    def install_compiler(self, version):
        self.compiler = self.system / Path(cases.options.compiler).name  # ccache recognizes the kind by the name
        self.install(self.compiler.name, f'#!/bin/sh\nexec "{cases.options.compiler}" -DCOMPILER={version} "$@"\n')
        self.compiler.chmod(0o755)

    def configure(self, *options):
        self.call(cases.options.cmake, "-B", "build", "-G", "Ninja", f"-DCMAKE_MODULE_PATH={MODULES}", f"-DSYSTEM={self.system}",
                  f"-DCMAKE_CXX_COMPILER={self.compiler}", *options)

    def build(self, header=1, library=1, compiler=1):
        """Checks the versions in the program, and returns the build's output."""
        output = self.call(cases.options.cmake, "--build", "build")
        self.assertEqual(self.call("build/bin/small"), f"header {header} {header}, library {library}, compiler {compiler}", output)
        return output

    def test_a_changed_header_library_or_compiler_reaches_the_program(self):
        self.configure()
        self.build()
        for version in (2, 30, 1):  # the same size, another size, and one that ccache has seen
            self.install_header(version)
            self.assertIn("system.h has changed", self.build(header=version))
        self.install_library(2)
        self.build(library=2)
        self.install_compiler(2)
        self.build(library=2, compiler=2)
        self.assertNotIn("Building", self.build(library=2, compiler=2))

    def test_a_header_that_is_dated_during_the_last_build_reaches_the_program(self):
        self.configure()
        self.build()
        self.install_header(2)
        self.call("touch", "-r", "build/inputs/stamp", self.system / "system.h")
        self.build(header=2)

    def test_a_new_build_directory_gets_no_outdated_object_from_ccache(self):
        for version in (1, 2):
            self.install_header(version)
            self.configure()
            self.build(header=version)
            shutil.rmtree(self.source / "build")

    def test_a_directory_that_was_built_without_the_check_recovers(self):
        self.configure("-DUNCHECKED=ON", "-DPADDOCK_CCACHE=OFF")
        self.build()
        self.install_header(20)
        self.configure("-DUNCHECKED=OFF")
        self.build(header=20)

    def test_unused_and_reinstalled_files_rebuild_nothing_and_an_edit_only_its_object(self):
        self.configure("-DPADDOCK_CCACHE=OFF")
        self.build()
        self.install("unused.h", "")
        self.assertNotIn("Building", self.build())
        self.install("unused.h", "// upgraded")
        os.utime(self.system / "system.h", (1, 1))
        self.assertNotIn("Building", self.build())
        (self.source / "main.cpp").write_text(MAIN + "// edited\n")
        self.assertEqual(self.build().count("Building"), 1)


class ThisBuild(cases.ServerCase):
    def test_every_object_depends_on_the_stamp(self):
        objects = re.findall(r"^build (.*): CXX_COMPILER(.*?)(?:\|\||$)", (cases.options.build / "build.ninja").read_text(), re.MULTILINE)
        self.assertGreater(len(objects), 50)
        self.assertEqual([name for name, inputs in objects if "inputs/stamp" not in inputs], [])


if __name__ == "__main__":
    cases.parse(("--build", {"type": Path, "required": True}), ("--cmake", {"default": "cmake"}), ("--compiler", {"default": "c++"}))
    cases.run()
