#!/usr/bin/env python3
"""Runs the first examples that a user meets, and compares their output: readme.py SERVER --build BUILD-DIRECTORY [test names]

One bash runs a page's `console` blocks in order, in a directory that looks like a built checkout. Only the port numbers are changed.
"""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.servers import free_ports_at
from manual.pages import TOP, code_blocks

README, TUTORIAL = TOP / "README.md", TOP / "docs/tutorial.md"
FENCING, LIBRARY = TOP / "docs/guarantees.md", TOP / "docs/library.md"
# scripts/ensemble derives each server's quorum, election and admin port from its client port.
PORT_OFFSETS = [kind + server for kind in (0, 707, 1707, 5899) for server in range(6)]
TUTORIAL_PORT = 2191
QUICKSTART_ADDRESS = "127.0.0.1:2181"
END_OF_COMMAND = "--- exit code"
# A server's pid, role, zxid and number of connections differ from run to run.
SERVER_STATE = re.compile(r"\d+ (leader|follower) 0x[0-9a-f]+ \d+$")
TOKEN = re.compile(r"(?<=token )\d+")


def commands_in(transcript):
    """(command, expected output) for each `$ ` line. A command includes its here-document."""
    for step in re.split(r"(?m)^\$ ", transcript)[1:]:
        command = re.match(r"[^\n]*<<'(\w+)'\n.*?\n\1$|[^\n]*", step, re.DOTALL | re.MULTILINE)[0]
        yield command, step[len(command):]


def normalized(output):
    return [TOKEN.sub("N", SERVER_STATE.sub("SERVING", " ".join(line.split()))) for line in output.strip().splitlines()]


def fetch(url, accept="*/*"):
    with urllib.request.urlopen(urllib.request.Request(url, headers={"Accept": accept}), timeout=60) as response:
        return response.read()


class ReadmeCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        for name in ("scripts", "conf", "docs"):
            (self.directory / name).symlink_to(TOP / name)
        (self.directory / "build").mkdir()
        for name in ("bin", "python", "cmake_install.cmake"):
            (self.directory / "build" / name).symlink_to(cases.options.build.resolve() / name)
        self.port = free_ports_at(PORT_OFFSETS)
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith(("PADDOCK", "PYTHONPATH"))}
        if shutil.which("ccache"):
            self.environment["CMAKE_CXX_COMPILER_LAUNCHER"] = "ccache"
        if cases.options.compiler:
            self.environment["CXX"] = cases.options.compiler
        self.addCleanup(self.bash, "scripts/ensemble stop")

    def bash(self, script):
        return subprocess.run(["bash", "-c", script], cwd=self.directory, env=self.environment, text=True, check=False, timeout=600,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

    def start_standalone(self):
        """Stands in for the server of scripts/quickstart. Returns its address."""
        self.environment["PADDOCK_SERVER"] = f"127.0.0.1:{self.make_server().start().port}"
        return self.environment["PADDOCK_SERVER"]

    def replay(self, page):
        """Returns the output of the commands."""
        transcript = "\n".join(block.text for block in code_blocks(page) if block.language == "console")
        transcript = re.sub(r"\b(219[123]|809[012])\b", lambda port: str(int(port[0]) - TUTORIAL_PORT + self.port), transcript)
        if QUICKSTART_ADDRESS in transcript:
            transcript = transcript.replace(QUICKSTART_ADDRESS, self.start_standalone())
        steps = list(commands_in(transcript))
        self.assertTrue(steps)
        output = self.bash("".join(f"{command}\necho {END_OF_COMMAND} $?\n" for command, _ in steps))
        results = re.findall(rf"(.*?){END_OF_COMMAND} (\d+)\n", output, re.DOTALL)
        self.assertEqual(len(results), len(steps), output)
        for (command, expected), (printed, code) in zip(steps, results):
            self.assertEqual((normalized(printed), code), (normalized(expected), "0"), f"{command}\n{printed}")
        return output


class Examples(ReadmeCase):
    def test_the_readme_examples_print_what_it_shows(self):
        self.replay(README)

    def test_the_kazoo_fencing_example_writes_increasing_tokens(self):
        [example] = (block.text for block in code_blocks(FENCING) if block.language == "python")
        program = (f"import threading\nfrom kazoo.client import KazooClient\nzk = KazooClient('{self.start_standalone()}')\nzk.start(60)\n"
                   f"write = print\n{example}\n{example}\nzk.stop()")
        first, second = map(int, subprocess.check_output([sys.executable, "-c", program], text=True).split())
        self.assertLess(first, second)

    def test_the_ensemble_script_opens_the_etcd_ports(self):
        port = self.port + 3
        self.environment |= {"PADDOCK_PORT": str(self.port), "PADDOCK_ETCD_PORT": str(port)}
        self.assertIn("clients:", self.bash("scripts/ensemble start"))
        for each in range(port, port + 3):
            self.assertIn(b"etcdserver", fetch(f"http://127.0.0.1:{each}/version"))

    def test_each_server_of_the_ensemble_script_has_a_console_that_shows_all_three(self):
        self.environment["PADDOCK_PORT"] = str(self.port)
        consoles = re.findall(r"http://\S+", self.bash("scripts/ensemble start"))
        self.assertEqual(len(set(consoles)), 3)
        for url in consoles:
            self.assertIn(b"<title>", fetch(url, "text/html"))
            self.wait_for(f"{url} to show that one server may fail",
                          lambda url=url: json.loads(fetch(f"{url}console/picture"))["tolerated_failures"] == 1, 120)

    def test_the_cpp_example_is_the_file_that_the_commands_build(self):
        shown = next(block.text for block in code_blocks(LIBRARY) if block.language == "cpp")
        self.assertEqual(shown, (TOP / "docs/example-client/leader.cpp").read_text().rstrip())


class Tutorial(ReadmeCase):
    """Separate, because it waits for two sessions to expire."""

    def kill_programs(self):
        """Ends the store and the workers if the tutorial has not reached its own cleanup."""
        for file in (self.directory / "tutorial").glob("*.pid"):
            pid = int(file.read_text())
            with contextlib.suppress(OSError):
                if Path(f"/proc/{pid}/cwd").resolve() == self.directory:
                    os.kill(pid, signal.SIGKILL)

    def test_the_commands_print_what_the_page_shows(self):
        self.environment["PADDOCK_ENSEMBLE"] = str(self.directory / "tutorial")
        self.addCleanup(self.kill_programs)
        output = self.replay(TUTORIAL)
        self.assertEqual(len(re.findall(r" leader +0x", output)), 1, output)
        first, second, third, stale = map(int, TOKEN.findall(output))
        self.assertTrue(first < second == stale < third, output)


class Compiled(ReadmeCase):
    """Separate, because it compiles a program."""

    def test_the_cpp_example_builds_and_prints_what_the_page_shows(self):
        self.replay(LIBRARY)


if __name__ == "__main__":
    cases.parse(("--build", {"type": Path, "required": True}), ("--compiler", {}))
    cases.run()
