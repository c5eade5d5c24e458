#!/usr/bin/env python3
"""Another project that takes Paddock from a git URL and keeps its own settings: embedded.py SERVER [--cmake PROGRAM] [--compiler PROGRAM]"""
import re
import shutil
import subprocess
import sys
from pathlib import Path

import host_project
import plugin

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.servers import Server, free_port
from manual.pages import blocks

TOP = Path(__file__).resolve().parents[2]
PARTS = ("CMakeLists.txt", "client", "protocol", "scripts", "LICENSE")
# It has targets and options of names that one could think of here, takes warnings for errors, and no build type.
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(mine LANGUAGES CXX)
add_compile_options(-Wall -Wextra -Werror)
add_library(client INTERFACE)
add_library(recipes INTERFACE)
{host_includes}include(FetchContent)
FetchContent_Declare(paddock GIT_REPOSITORY "{url}" GIT_TAG main)
FetchContent_MakeAvailable(paddock)
add_executable(visits "{example}/main.cpp")
target_link_libraries(visits PRIVATE paddock::recipes)
{host_target}{install}
get_directory_property(options COMPILE_OPTIONS)
message(STATUS "settings: '${{CMAKE_BUILD_TYPE}}' '${{CMAKE_CXX_STANDARD}}' '${{options}}' '${{CMAKE_RUNTIME_OUTPUT_DIRECTORY}}'")
"""


class Embedded(cases.ServerCase):
    def run_one(self, *words, folder=None, status=0):
        done = subprocess.run(list(map(str, words)), text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, cwd=folder, check=False)
        self.assertEqual(done.returncode, status, f"{words}:\n{done.stdout}")
        return done.stdout

    def make_repository(self):
        """Of the files as they are here, committed or not."""
        repository = self.directory / "paddock.git"
        repository.mkdir()
        for part in PARTS:
            copy = shutil.copytree if (TOP / part).is_dir() else shutil.copy
            copy(TOP / part, repository / part)
        git = ("git", "-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false")
        self.run_one(*git, "init", "--quiet", "--initial-branch=main", folder=repository)
        self.run_one(*git, "add", "--all", folder=repository)
        self.run_one(*git, "commit", "--quiet", "--message=all", folder=repository)
        return repository.as_uri()

    def test_a_project_gets_the_client_and_the_recipes_and_keeps_its_settings(self):
        source, build = self.directory / "mine", self.directory / "build"
        source.mkdir()
        [install] = blocks(TOP / "docs/library.md", "Installing a program that uses FetchContent")
        (source / "CMakeLists.txt").write_text(PROJECT.format(url=self.make_repository(), example=TOP / "docs/example-client",
                                                              host_includes=host_project.INCLUDES, host_target=host_project.TARGET,
                                                              install=re.sub(r"\bmine\b", "host", install)))
        host_project.write(source)
        ccache = shutil.which("ccache")
        told = self.run_one(cases.options.cmake, "-G", "Ninja", "-S", source, "-B", build, f"-DCMAKE_CXX_COMPILER={cases.options.compiler}",
                            *([f"-DCMAKE_CXX_COMPILER_LAUNCHER={ccache}"] if ccache else []))
        self.assertIn("settings: '' '' '-Wall;-Wextra;-Werror' ''", told)
        targets = self.run_one(cases.options.cmake, "--build", build, "--target", "help")
        self.assertNotIn("paddockd", targets)
        self.assertNotIn("test", re.findall(r"^(\w+): phony", targets, re.MULTILINE))
        self.run_one(cases.options.cmake, "--build", build)

        server = Server(cases.options.server, self.directory / "server", free_port(), {"tickTime": 500})
        self.addCleanup(server.kill)
        server.start()
        self.assertRegex(self.run_one(build / "visits", f"127.0.0.1:{server.port}"), r"^visit 1 under fence \d+\n$")
        self.assertEqual(self.run_one(build / "host", cases.options.server), host_project.OUTPUT)

        self.run_one(cases.options.cmake, "--install", build, "--prefix", self.directory / "prefix")
        shutil.rmtree(build)
        self.assertEqual(self.run_one(self.directory / "prefix/bin/host", cases.options.server), host_project.OUTPUT)

    def test_kerberos_headers_are_needed_only_if_kerberos_is_wanted(self):
        source, build, missing = self.directory / "mine", self.directory / "build", self.directory / "missing"
        source.mkdir()
        (source / "plugin.cpp").write_text(plugin.SOURCE)
        (source / "CMakeLists.txt").write_text(
            f'cmake_minimum_required(VERSION 4.4)\nproject(mine CXX)\nadd_subdirectory("{TOP}" paddock)\n{plugin.TARGET}')
        for header in re.findall(r"#include <(.*\.h)>", (TOP / "protocol/gssapi/runtime.h").read_text()):
            (missing / header).parent.mkdir(parents=True, exist_ok=True)
            (missing / header).write_text("#error this header is not installed\n")

        def configure(*options, status=0):
            return self.run_one(cases.options.cmake, "-G", "Ninja", "-S", source, "-B", build, f"-DCMAKE_CXX_COMPILER={cases.options.compiler}",
                                f"-DCMAKE_CXX_COMPILER_LAUNCHER={shutil.which('ccache') or ''}", *options, status=status)

        def compiles_gssapi():  # the build names the module's headers in any case, because it copies them
            return bool(re.search(r"gssapi\S*\.o\b", (build / "build.ninja").read_text()))

        configure()
        self.assertTrue(compiles_gssapi())
        configure("-DPADDOCK_KERBEROS=OFF")
        self.assertFalse(compiles_gssapi())
        self.assertIn("libkrb5-dev", configure("-DPADDOCK_KERBEROS=ON", f"-DCMAKE_CXX_FLAGS=-I{missing}", status=1))
        self.assertIn("built without Kerberos", configure("-UPADDOCK_KERBEROS"))
        self.run_one(cases.options.cmake, "--build", build, "--parallel", 2)
        server = Server(cases.options.server, self.directory / "server", free_port(), {"tickTime": 500})
        self.addCleanup(server.kill)
        self.assertRegex(plugin.run(build, server.start()), r"lock: Ok\nkerberos: .*-DPADDOCK_KERBEROS=ON")


if __name__ == "__main__":
    cases.parse(("--cmake", {"default": "cmake"}), ("--compiler", {"default": "c++"}))
    cases.run()
