#!/usr/bin/env python3
"""Installs the Python package in each documented way, into a new virtual environment outside the checkout, and uses it.

  installs.py SERVER --build BUILD-DIRECTORY [Wheel|Source]        Source needs a package index
"""
import os
import platform
import re
import runpy
import shutil
import signal
import subprocess
import sys
import sysconfig
import tempfile
import zipfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import ONLINE, cases, missing
from install.release_number import RELEASE
from manual.pages import TOP, blocks

NEWEST_ON_RHEL_9 = {"GLIBC": (2, 34), "GLIBCXX": (3, 4, 29), "CXXABI": (1, 3, 13), "GCC": (7, 0, 0), "OPENSSL": (3, 0, 0)}
START_SERVER = "import paddock.testing; paddock.testing.Server().close()"


class InstallCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.bin = self.home / "my venv/bin"
        self.environment = {name: value for name, value in os.environ.items() if name not in ("PYTHONPATH", "PADDOCKD")}
        self.run_command(sys.executable, "-m", "venv", "--without-pip", self.bin.parent)
        # pip, pytest and kazoo are those of the tests.
        [packages] = self.bin.parent.glob("lib/python*/site-packages")
        (packages / "tests.pth").write_text(sysconfig.get_path("purelib"))

    def run_command(self, *words, status=0, **variables):
        done = subprocess.run(words, cwd=self.home, env=self.environment | variables, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, f"{words}:\n{done.stdout}")
        return done.stdout

    def python(self, *words, **more):
        return self.run_command(self.bin / "python", *words, **more)

    def install(self, *words, **more):
        return self.run_command(ONLINE, self.bin / "python", "-m", "pip", "install", *words, **more)

    def check_package(self, **variables):
        """Returns its directory."""
        [example] = blocks(TOP / "docs/dev-server.md", "Test a Python program with pytest")
        (self.home / "test_takeover.py").write_text(example)
        for plugin in ([], ["-p", "paddock.pytest_plugin"]):
            self.assertIn("1 passed", self.python("-m", "pytest", *plugin, "test_takeover.py", **variables))
        [package] = self.bin.parent.glob("lib/*/site-packages/paddock")
        self.assertIn(f"libpaddock.so.2 => {package}/", self.run_command("ldd", package / "libpaddock_python.so"))
        self.assertTrue((package / "py.typed").is_file())
        self.assertTrue((package.parent / f"paddock_client-{RELEASE}.dist-info/licenses/LICENSE").is_file())
        return package


class Wheel(InstallCase):
    def test_the_tag_covers_what_a_newer_compiler_needs(self):
        platform_tag = runpy.run_path(str(TOP / "scripts/write-wheel"))["platform_tag"]
        for needed, tag in (("GLIBCXX_3.4.29 CXXABI_1.3.13", "manylinux_2_34"), ("GLIBCXX_3.4.30", "manylinux_2_35"), ("GLIBC_2.38", "manylinux_2_38"),
                            ("CXXABI_1.3.15", "manylinux_2_39"), ("CXXABI_1.3.99", "linux"), ("GLIBCXX_3.4.99", "linux")):
            self.assertEqual(platform_tag(f" GLIBC_2.17 {needed}"), f"{tag}_{platform.machine()}", needed)

    def test_one_install_gives_the_library_the_server_and_the_shell_without_a_compiler(self):
        missing.require("patchelf")
        build = cases.options.build.resolve()
        self.run_command(TOP / "scripts/package", "wheel", PADDOCK_BUILD=str(build))
        [wheel] = build.glob("packages/*.whl")
        if platform.libc_ver() == ("glibc", "2.36"):
            self.assertIn("-py3-none-manylinux_2_34_", wheel.name)
        with zipfile.ZipFile(wheel) as archive:
            self.assertIn("/licenses/libsnappy", " ".join(archive.namelist()))
            self.assertIn("/licenses/libre2", " ".join(archive.namelist()))
        self.install("--no-index", wheel, PATH="/nonexistent")
        package = self.check_package(PATH="/nonexistent")

        loaded = re.findall(r"(\S+)\.so\S* => (.*)", self.run_command("ldd", *package.glob("bin/*"), *package.glob("*.so*")))
        self.assertEqual({name for name, path in loaded if not path.startswith(str(package))} - {"libdl", "libm", "libresolv"},
                         {"libc", "libgcc_s", "libstdc++", "libssl", "libcrypto"})
        if "manylinux_2_34_" in wheel.name:
            headers = self.run_command("objdump", "-p", *package.glob("bin/*"), *package.rglob("*.so*"))
            for library, newest in NEWEST_ON_RHEL_9.items():
                needed = [tuple(map(int, version.split("."))) for version in re.findall(rf" {library}_([\d.]+)", headers)]
                self.assertLessEqual(max(needed), newest, library)

        output = self.python("-c", "import paddock.testing, subprocess\n"
                             "with paddock.testing.Server(program='paddockd') as server:\n"
                             "    subprocess.run(['paddock', '-s', server.address(), 'lock', 'a', '--', '/bin/cat', '/proc/self/status'])",
                             PATH=str(self.bin))
        ignored = int(re.search(r"SigIgn:\s*(\w+)", output)[1], 16)
        self.assertFalse(ignored & 1 << signal.SIGXFSZ - 1, "the job has inherited a signal that Python ignores")

        self.python("-m", "pip", "uninstall", "--yes", "paddock-client")
        self.assertEqual(list(self.bin.parent.rglob("*paddock*")), [])


class Source(InstallCase):
    def setUp(self):
        super().setUp()
        self.checkout = self.home / "checkout"
        for part in ("client", "protocol", "scripts"):
            shutil.copytree(TOP / part, self.checkout / part)
        for part in ("CMakeLists.txt", "LICENSE", ".gitignore"):
            shutil.copy(TOP / part, self.checkout)

    def check_source_install(self, requirement):
        self.install(requirement)
        shutil.rmtree(self.checkout)
        self.assertEqual(list(self.bin.glob("paddock*")), [], "they would hide the real programs")
        self.assertRegex(self.python("-c", START_SERVER, status=1, PATH="/nonexistent"), "(?s)set PADDOCKD.*scripts/package wheel")
        server = Path(cases.options.server).resolve()
        self.python("-c", START_SERVER, PATH=str(server.parent))
        self.check_package(PADDOCKD=str(server))

    def test_a_path_installs_the_library(self):
        self.check_source_install("./checkout/client/python")

    def test_a_git_url_installs_the_library(self):
        git = ("git", "-C", self.checkout, "-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false")
        for words in (["init"], ["add", "--all"], ["commit", "--message=all"]):
            self.run_command(*git, *words)
        self.check_source_install(f"git+{self.checkout.as_uri()}#subdirectory=client/python")

    def test_missing_system_packages_are_named_in_one_command(self):
        hidden = " ".join(f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in ("fmt", "nlohmann_json"))
        self.assertIn("sudo apt install libfmt-dev nlohmann-json3-dev\n", self.install("./checkout/client/python", status=1, CMAKE_ARGS=hidden))
        self.assertRegex(self.install("./checkout/client/python", status=1, CXX="/nonexistent/g++"),
                         r"sudo apt install libboost\S*-dev libfmt-dev libssl-dev nlohmann-json3-dev\n")


if __name__ == "__main__":
    cases.parse(("--build", {"type": Path, "required": True}))
    cases.run()
