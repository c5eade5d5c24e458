#!/usr/bin/env python3
"""Tests what CMake and the server say about missing libraries: dependencies.py SERVER --cmake PROGRAM --compiler PROGRAM --dns BOOL"""
import os
import subprocess
import sys
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import CMAKE_GENERATOR, cases
from harness.servers import free_port

TOP = Path(__file__).resolve().parents[2]
# It finds headers and libraries only in CMAKE_PREFIX_PATH, as if none were installed.
PROJECT = f"""
cmake_minimum_required(VERSION 4.4)
project(bare CXX)
set(CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES "")
set(CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES "")
get_filename_component(CMAKE_IGNORE_PREFIX_PATH "${{CMAKE_CXX_COMPILER}}/../.." ABSOLUTE)
set(CMAKE_FIND_USE_CMAKE_ENVIRONMENT_PATH OFF)
foreach(package Boost Catch2 fmt OpenSSL spdlog)
  set(CMAKE_DISABLE_FIND_PACKAGE_${{package}} ON)
endforeach()
list(APPEND CMAKE_MODULE_PATH "{TOP}/scripts/cmake")
include(PaddockDependencies)
"""


def run(*command):
    return subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)


class Dependencies(cases.ServerCase):
    def configure(self, *options):
        """Returns what CMake prints before its only error, and that error."""
        (self.directory / "CMakeLists.txt").write_text(PROJECT)
        output = run(cases.options.cmake, "-S", self.directory, "-B", self.directory / "build", CMAKE_GENERATOR,
                     f"-DCMAKE_CXX_COMPILER={cases.options.compiler}", *options).stdout
        self.assertEqual(output.count("CMake Error"), 1, output)
        return output.split("CMake Error")

    def test_one_error_lists_all_missing_libraries_and_ldns_only_if_it_is_required(self):
        notices, error = self.configure("-DPADDOCK_TESTS=ON")
        for name in ("Boost 1.81", "Catch2", "fmt", "OpenSSL 3", "libseccomp-dev", "protozero", "libre2-dev", "xxHash", "environment.yml"):
            self.assertIn(name, error)
        self.assertIn("leaves out the DNS port", notices)
        self.assertNotIn("libldns-dev", error)
        self.assertIn("libldns-dev", self.configure("-DPADDOCK_DNS=ON")[1])
        self.assertIn("must be ON, OFF or AUTO", self.configure("-DPADDOCK_DNS=OF")[1])

    def test_a_library_in_a_prefix_is_found_but_its_header_is_not_enough(self):
        prefix = self.directory / "prefix"
        for path in ("include/seccomp.h", "lib/libseccomp.so", "include/yaml.h"):
            (prefix / path).parent.mkdir(parents=True, exist_ok=True)
            (prefix / path).touch()
        _, error = self.configure(f"-DCMAKE_PREFIX_PATH={prefix}")
        self.assertNotIn("libseccomp", error)
        self.assertIn("libyaml", error)

    def test_a_conda_environment_without_the_compiler_is_used_only_on_request(self):
        base = self.directory / "base"
        for name in ("bin", "conda-meta", "lib/cmake/nlohmann_json"):
            (base / name).mkdir(parents=True)
        (base / "lib/cmake/nlohmann_json/nlohmann_jsonConfig.cmake").write_text('message(NOTICE "nlohmann_json from conda")')
        with mock.patch.dict(os.environ, PATH=f"{base}/bin:{os.environ['PATH']}"):
            self.assertNotIn("nlohmann_json from conda", self.configure()[0])
            self.assertIn("nlohmann_json from conda", self.configure("-Unlohmann_json_DIR", f"-DCMAKE_PREFIX_PATH={base}/")[0])

    def test_version_and_check_name_the_dns_port_exactly_if_it_was_left_out(self):
        is_left_out = cases.options.dns == "FALSE"
        server, config = self.make_server(), self.directory / "zoo.cfg"
        server.write_config(config)
        for done in run(server.program, "--version"), run(server.program, "--check", config):
            self.assertEqual((done.returncode, "built without: the DNS port" in done.stdout), (0, is_left_out), done.stdout)
        server.settings["paddock.discovery.dnsPort"] = free_port()
        server.write_config(config)
        done = run(server.program, "--check", config)
        self.assertEqual((done.returncode != 0, "install ldns" in done.stdout), (is_left_out, is_left_out), done.stdout)


if __name__ == "__main__":
    cases.parse(("--cmake", {"required": True}), ("--compiler", {"required": True}), ("--dns", {"choices": ("TRUE", "FALSE")}))
    cases.run()
