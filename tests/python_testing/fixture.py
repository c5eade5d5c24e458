#!/usr/bin/env python3
"""Runs pytest and programs that use paddock.testing, and watches their processes, ports and files.

  fixture.py SERVER --build BUILD-DIRECTORY [test names]
"""
import contextlib
import os
import signal
import subprocess
import sys
import textwrap
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.missing import require_modules
from harness.servers import free_port
from manual.pages import TOP, code_blocks

PYTEST = ["-m", "pytest", "-q", "-p", "paddock.pytest_plugin", "-p", "no:cacheprovider", "--basetemp=pytest"]
LOOPBACK, LISTENING = "0100007F", "0A"  # in /proc/net/tcp


def require(*packages):
    require_modules(*(package.removeprefix("pytest-") for package in packages))


def listening_hosts(pids):
    sockets = set()
    for pid in pids:
        for descriptor in Path(f"/proc/{pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                sockets.add(os.readlink(descriptor))
    rows = [line.split() for table in Path("/proc/net").glob("tcp*") for line in table.read_text().splitlines()[1:]]
    return {row[9]: row[1].split(":")[0] for row in rows if row[3] == LISTENING and f"socket:[{row[9]}]" in sockets}


class Fixture(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.temporary = self.directory / "temporary files"
        self.temporary.mkdir()
        (self.directory / "pytest.ini").touch()
        self.environment = os.environ | {"PYTHONPATH": str(cases.options.build.resolve() / "python"), "TMPDIR": str(self.temporary),
                                         "PADDOCKD": str(Path(cases.options.server).resolve()), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}

    def start(self, *arguments):
        process = self.enterContext(subprocess.Popen(
            [sys.executable, "-u", *arguments], cwd=self.directory, env=self.environment, text=True, start_new_session=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)
        return process

    def start_program(self, source):
        return self.start("-c", "from paddock.testing import Server\n" + textwrap.dedent(source))

    def start_pytest(self, source, *arguments):
        require("pytest")
        (self.directory / "test_it.py").write_text(textwrap.dedent(source))
        return self.start(*PYTEST, *arguments)

    def expect(self, process, line):
        if (printed := process.stdout.readline()) != line + "\n":
            self.fail(printed + process.communicate(timeout=120)[0])

    def finish(self, process):
        output = process.communicate("\n", timeout=600)[0]
        self.assertEqual(process.returncode, 0, output)
        self.wait_for_cleanup()
        return output

    def processes(self):
        """The servers and their cleaners, whose arguments name the temporary directory."""
        found = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                if bytes(self.temporary) in Path(f"/proc/{pid}/cmdline").read_bytes():
                    found.append(int(pid))
        return found

    def leftovers(self):
        return [*self.processes(), *self.temporary.iterdir()]

    def wait_for_cleanup(self):
        self.wait_for("a process or file is left", lambda: not self.leftovers(), 120)

    def test_an_applications_suite_passes_under_xdist(self):
        require("kazoo", "pytest-xdist")
        self.finish(self.start_pytest(Path(__file__).with_name("user_suite.py").read_text(), "-p", "xdist.plugin", "-n", "2"))

    def test_the_examples_of_the_manual_pass(self):
        require("kazoo")
        test, conftest = (block.text for block in code_blocks(TOP / "docs/dev-server.md") if block.language == "python")
        (self.directory / "conftest.py").write_text(conftest)
        del self.environment["PADDOCKD"]  # the package must find the build's
        self.assertIn("1 passed", self.finish(self.start_pytest(test)))

    def test_only_the_fixture_loads_native_code(self):
        self.finish(self.start_pytest("""
            def test_it(request):
                assert "libpaddock" not in open("/proc/self/maps").read()
                request.getfixturevalue("paddock_server")
                assert "libpaddock" in open("/proc/self/maps").read()
            """))

    def test_a_killed_pytest_leaves_nothing(self):
        for kill, fault in ((os.kill, "restart"), (os.killpg, "cut_off"), (os.killpg, "stop")):
            with self.subTest(fault):
                pytest = self.start_pytest(f"def test_it(paddock_server): paddock_server.{fault}(); print('ready'); input()", "-s")
                self.expect(pytest, "ready")
                self.assertTrue(list(self.temporary.iterdir()))
                kill(pytest.pid, signal.SIGKILL)
                self.wait_for_cleanup()

    def test_close_removes_everything_before_it_returns(self):
        program = self.start_program("server = Server(); server.close(); print('closed'); input()")
        self.expect(program, "closed")
        self.assertEqual(self.leftovers(), [])

    def test_a_server_that_is_never_closed_ends_with_the_program(self):
        self.assertRegex(self.finish(self.start_program("server = Server(); print(server.address())")), r"^127\.0\.0\.1:\d+\n$")

    def test_the_server_survives_a_handled_ctrl_c(self):
        output = self.finish(self.start_program("""
            import os, signal, paddock
            signal.signal(signal.SIGINT, lambda *_: print("handled"))
            with Server() as server, paddock.connect(server.address()) as zk:
                os.killpg(os.getpid(), signal.SIGINT)
                print(zk.children("/", timeout=120))
            """))
        self.assertRegex(output, "(?s)handled.*zookeeper")

    def test_ctrl_c_during_the_start_leaves_nothing_while_the_program_goes_on(self):
        slow, gate = self.directory / "slow", self.directory / "gate"
        os.mkfifo(gate)
        slow.write_text('#!/bin/sh\ncat gate\nexec "$PADDOCKD" "$@"\n')
        slow.chmod(0o755)
        program = self.start_program("""
            import signal
            signal.signal(signal.SIGINT, signal.default_int_handler)
            try:
                Server(program="./slow")
            except KeyboardInterrupt:
                print("interrupted")
            input()
            """)
        with gate.open("w"):
            program.send_signal(signal.SIGINT)
            self.expect(program, "interrupted")
        self.wait_for_cleanup()
        self.finish(program)

    def test_all_ports_are_on_loopback_even_those_that_settings_open(self):
        settings = {"admin.enableServer": True, "admin.serverPort": free_port(), "paddock.etcd.port": free_port(),
                    "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
                    "metricsProvider.httpPort": free_port()}
        program = self.start_program(f"with Server(settings={settings}) as server: server.address('worker-1'); print('ready'); input()")
        self.expect(program, "ready")
        pids, hosts = [program.pid, *self.processes()], {}
        self.wait_for("four ports of the server and two proxies", lambda: hosts.update(listening_hosts(pids)) or len(hosts) >= 6, 120)
        self.assertEqual(set(hosts.values()), {LOOPBACK})
        self.finish(program)

    def test_a_client_on_gevent_reconnects_while_expire_session_waits(self):
        require("kazoo", "gevent")
        self.finish(self.start("-c", textwrap.dedent("""
            from gevent import monkey; monkey.patch_all()
            import gevent, kazoo.client, kazoo.handlers.gevent, paddock.testing
            with paddock.testing.Server() as server:
                zk = kazoo.client.KazooClient(server.address(), timeout=120, handler=kazoo.handlers.gevent.SequentialGeventHandler())
                zk.start(120)
                states = []
                zk.add_listener(states.append)
                server.expire_session()
                assert states
                zk.stop()
            """)))


if __name__ == "__main__":
    cases.parse(("--build", {"type": Path, "required": True}))
    cases.run()
