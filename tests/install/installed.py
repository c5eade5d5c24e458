#!/usr/bin/env python3
"""The installed client: installed.py SERVER --build BUILD-DIRECTORY [--cmake PROGRAM] [--compiler PROGRAM]"""
import re
import shutil
import subprocess
import sys
from pathlib import Path

import host_project
import plugin

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases  # noqa: E402
from harness.servers import Server, free_port  # noqa: E402

DOCS = Path(__file__).resolve().parents[2] / "docs"
EXAMPLE = DOCS / "example-client"
RUN_SECONDS = 120  # for all recipes on a busy machine; they take two
SEPARATE_ASIO = """
#define BOOST_ASIO_SEPARATE_COMPILATION
#include <utility>
#include <boost/asio.hpp>
#include <cstdio>
int main() {
  boost::asio::io_context io;
  boost::asio::post(boost::asio::any_io_executor(io.get_executor()), [] { std::puts("posted"); });
  io.run();
}
"""


class Installed(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.prefix = self.directory / "prefix"
        self.run_one(cases.options.cmake, "--install", cases.options.build, "--component", "client",
                     "--prefix", self.prefix)

    def run_one(self, *words, status=0, timeout=None):
        try:
            done = subprocess.run(list(map(str, words)), text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  timeout=timeout)
        except subprocess.TimeoutExpired as late:
            self.fail(f"{words} does not come to its end:\n{(late.stdout or b'').decode()}")
        self.assertEqual(done.returncode, status, f"{words}:\n{done.stdout}")
        return done.stdout

    def test_an_example_project_is_built_with_the_package_and_runs(self):
        build = self.directory / "example"
        ccache = shutil.which("ccache")
        self.run_one(cases.options.cmake, "-G", "Ninja", "-S", EXAMPLE, "-B", build, f"-DCMAKE_PREFIX_PATH={self.prefix}",
                     f"-DCMAKE_CXX_COMPILER={cases.options.compiler}", "-DCMAKE_BUILD_TYPE=Debug",
                     *([f"-DCMAKE_CXX_COMPILER_LAUNCHER={ccache}"] if ccache else []))
        self.run_one(cases.options.cmake, "--build", build)
        server = Server(cases.options.server, self.directory / "server", free_port(), {"tickTime": 500})
        self.addCleanup(server.kill)
        server.start()
        self.run_visits(build, server)
        self.run_recipes(build, server)

    def configure(self, name, lines, *options, status=0):
        """Configures a new project in the directory `name`, and returns CMake's output as one line."""
        source = self.directory / name
        source.mkdir()
        host_project.write(source)
        (source / "plugin.cpp").write_text(plugin.SOURCE)
        (source / "CMakeLists.txt").write_text(f"cmake_minimum_required(VERSION 3.25)\nproject(mine CXX)\n{lines}\n")
        return " ".join(self.run_one(cases.options.cmake, "-G", "Ninja", "-S", source, "-B", source / "build", f"-DCMAKE_PREFIX_PATH={self.prefix}",
                                     f"-DCMAKE_CXX_COMPILER={cases.options.compiler}", *options, status=status).split())

    def test_the_libraries_link_into_a_shared_library(self):
        self.configure("plugin", "find_package(paddock REQUIRED)\n" + plugin.TARGET)
        self.run_one(cases.options.cmake, "--build", self.directory / "plugin/build")
        server = Server(cases.options.server, self.directory / "server", free_port(), {"tickTime": 500})
        self.addCleanup(server.kill)
        self.assertIn("lock: Ok", plugin.run(self.directory / "plugin/build", server.start()))

    def test_a_project_keeps_its_headers_and_its_asio_and_links_both_kinds_of_library(self):
        self.configure("host", host_project.INCLUDES + "find_package(paddock REQUIRED)\n" + host_project.TARGET)
        self.run_one(cases.options.cmake, "--build", self.directory / "host/build")
        self.assertEqual(self.run_one(self.directory / "host/build/host", cases.options.server, timeout=RUN_SECONDS), host_project.OUTPUT)

    def test_a_project_that_compiles_asio_separately_links_with_ours(self):
        (self.directory / "separate.cpp").write_text(SEPARATE_ASIO)
        self.configure("separate", "find_package(paddock REQUIRED)\nadd_executable(separate ../separate.cpp)\n"
                       "target_link_libraries(separate paddock::asio)")
        self.run_one(cases.options.cmake, "--build", self.directory / "separate/build")
        self.assertEqual(self.run_one(self.directory / "separate/build/separate"), "posted\n")

    def test_the_package_satisfies_requests_for_earlier_releases_but_not_for_later_ones(self):
        self.configure("earlier", "find_package(paddock 0.1 REQUIRED)\nfind_package(paddock 0.2 REQUIRED)")
        self.assertIn("compatible with requested version", self.configure("later", "find_package(paddock 0.999 REQUIRED)", status=1))

    def test_another_release_of_boost_is_rejected_with_the_reason(self):
        boost = self.directory / "boost"
        boost.mkdir()
        (boost / "BoostConfig.cmake").write_text("add_library(Boost::headers INTERFACE IMPORTED)\n")
        (boost / "BoostConfigVersion.cmake").write_text("set(PACKAGE_VERSION 1.999.0)\nset(PACKAGE_VERSION_COMPATIBLE TRUE)\n")
        for name, lines in (("linked", "find_package(paddock REQUIRED)\n" + plugin.TARGET),
                            ("required", "find_package(paddock REQUIRED COMPONENTS recipes)")):
            output = self.configure(name, lines, f"-DBoost_DIR={boost}", status=1)
            self.assertRegex(output, r"built with Boost 1\.\d+, but this project uses Boost 1\.999\..*does not link")
        self.configure("shared", "find_package(paddock REQUIRED)\n" + plugin.TARGET.replace("::recipes", "::paddock"), f"-DBoost_DIR={boost}")
        output = self.configure("optional", 'find_package(paddock QUIET)\nmessage("found: ${paddock_FOUND}")', f"-DBoost_DIR={boost}")
        self.assertIn("found: 0", output)

    def test_the_library_does_not_rely_on_fmt_core_which_lacks_format_since_12_2(self):
        sources = [path for part in ("client", "protocol") for path in (DOCS.parent / part).rglob("*") if path.suffix in (".h", ".cpp")]
        self.assertIn(DOCS.parent / "protocol/base/check.h", sources)
        self.assertEqual([path for path in sources if "<fmt/core.h>" in path.read_text()], [])

    def run_visits(self, build, server):
        fences = []
        for visit in range(1, 3):
            out = self.run_one(build / "visits", f"127.0.0.1:{server.port}")
            told = re.fullmatch(r"visit (\d+) under fence (\d+)\n", out)
            self.assertIsNotNone(told, out)
            self.assertEqual(int(told[1]), visit)
            fences.append(int(told[2]))
        self.assertGreater(fences[1], fences[0])

    def run_recipes(self, build, server):
        def names_of(out):
            return [line for line in out.splitlines() if not line.startswith(" ")]

        recipes = (build / "recipes", f"127.0.0.1:{server.port}")
        everything = names_of(self.run_one(*recipes, timeout=RUN_SECONDS))
        self.assertIn("lock", everything)
        chosen = [everything[-1], everything[0]]
        self.assertEqual(names_of(self.run_one(*recipes, *chosen, timeout=RUN_SECONDS)), chosen)
        self.assertIn("no example nonsense", self.run_one(*recipes, "lock", "nonsense", status=1, timeout=RUN_SECONDS))

    def test_a_header_that_is_installed_includes_only_such_as_are(self):
        root = self.prefix / "include" / "paddock"
        headers = sorted(root.rglob("*.h"))
        self.assertIn(root / "client" / "recipes" / "lock.h", headers)
        self.assertFalse((root / "client" / "program").exists())
        self.assertFalse((root / "client" / "connection").exists())
        missing = [f"{header.relative_to(root)}: {name}" for header in headers
                   for name in re.findall(r'^#include "(.*)"', header.read_text(), re.MULTILINE)
                   if not (header.parent / name).exists()]
        self.assertEqual(missing, [])

    def test_nothing_of_the_build_tree_is_named_in_the_package(self):
        for path in (self.prefix / "lib").rglob("*.cmake"):
            self.assertNotIn(str(cases.options.build), path.read_text(), path)


if __name__ == "__main__":
    cases.parse(("--build", {"type": Path, "required": True}), ("--cmake", {"default": "cmake"}),
                ("--compiler", {"default": "c++"}))
    cases.run()
