#!/usr/bin/env python3
"""Runs scripts/quickstart with programs that are already built: quickstart.py SERVER [--directory DIR] [test names]

It works in a network namespace of its own, because the script uses the default ports.
"""
import os
import re
import signal
import socket
import subprocess
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
sys.path[1:1] = [str(TOP / "tests"), str(TOP / "tests/process")]
from harness import cases
from harness.http import ask
from partition import enter_namespaces


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Quickstart(cases.ServerCase):
    def quickstart(self, **variables):
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory), "PADDOCK_DATA": str(self.directory / "data"),
                       "PADDOCK_BIN": str(Path(cases.options.server).resolve().parent)}
        self.addCleanup(self.stop_server)
        done = subprocess.run([TOP / "scripts/quickstart"], env=environment | variables, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def stop_server(self):
        pid_file = self.directory / "data/paddockd.pid"
        if pid_file.exists():
            os.kill(int(pid_file.read_text()), signal.SIGKILL)
            pid_file.unlink()
            self.wait_for("the server to exit", lambda: not is_listening(2181) and not is_listening(8080), 120)

    def assert_ends_with_console(self, output, port):
        self.assertRegex(output, re.escape(f" http://127.0.0.1:{port}/\n") + r"\Z")
        self.assertIn("<title>", ask(port, "/", headers={"Accept": "text/html"}).text)

    def test_the_first_and_a_second_run_end_with_the_address_of_the_console(self):
        first = self.quickstart()
        self.assertRegex(first, r"(?s)will:.*127.0.0.1:2181, which only this machine.*Starting a server")
        self.assert_ends_with_console(first, 8080)
        again = self.quickstart()
        self.assertIn("running already", again)
        self.assert_ends_with_console(again, 8080)

    def test_every_port_is_on_loopback_until_the_user_follows_the_advice(self):
        def listening():
            return {line.split()[4] for line in subprocess.check_output(["ss", "-Hltun"], text=True).splitlines()}
        setting, config = re.search(r"other hosts +set (\S+) in (.*), and restart", self.quickstart()).groups()
        self.assertEqual(listening(), {"127.0.0.1:2181", "127.0.0.1:8080"})
        self.stop_server()
        Path(config).write_text(re.sub("clientPortAddress=.*", setting, Path(config).read_text()))
        self.assertNotRegex(self.quickstart(), "other hosts|only this machine")
        self.assertRegex(" ".join(sorted(listening())), r"^(\*|0\.0\.0\.0):2181 127\.0\.0\.1:8080$")

    def test_the_console_takes_another_port_if_8080_is_in_use(self):
        with socket.create_server(("127.0.0.1", 8080)):
            output = self.quickstart(SSH_CONNECTION="192.0.2.1 50000 192.0.2.2 22")
        self.assert_ends_with_console(output, 8081)
        self.assertIn("admin.serverPort=8081\n", Path(re.search(r"start again .*paddockd (.*)", output)[1]).read_text())
        self.assertIn("-L 8081:127.0.0.1:8081", output)

    def test_no_address_is_shown_for_a_server_without_an_admin_port(self):
        server = self.make_server().start()
        output = self.quickstart(PADDOCK_PORT=str(server.port))
        self.assertIn("web console is unavailable", output)
        self.assertNotIn("http://", output)


if __name__ == "__main__":
    enter_namespaces()
    cases.main()
