#!/usr/bin/env python3
"""`paddockd --dev`, as docs/dev-server.md describes it: dev_server.py SERVER [test names]"""
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import ONLINE, cases
from harness.go import write_module
from harness.java import SHORT_RUN, jdk_tool
from harness.servers import apache_classpath, free_port
from harness.wire import four_letter
from manual.catalog import Job
from manual.pages import TOP, blocks
from manual.readme import commands_in, fetch

PAGE = TOP / "docs/dev-server.md"


class DevCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.temporary = self.directory / "tmp \\ü"
        self.foreign = self.temporary / "paddock-dev-other"
        self.foreign.mkdir(parents=True)
        (self.foreign / "kept").touch()
        self.environment = {"TMPDIR": str(self.temporary), "HOME": str(self.directory),
                            "PATH": f"{Path(cases.options.server).resolve().parent}:{os.environ['PATH']}"}

    def launch(self, *words, **variables):
        server = subprocess.Popen(["paddockd", "--dev", *words], cwd=self.directory, env=self.environment | variables, text=True,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True)
        self.enterContext(server)
        self.addCleanup(server.kill)
        return server

    def announcement(self, server):
        """The client's address, the console's URL and the data directory."""
        text = "".join(server.stdout.readline() for _ in range(3))
        found = re.fullmatch(r"address: 127.0.0.1:(\d+)\nconsole: (http://127.0.0.1:\d+/)\ndata: (.*) \(removed at exit\)\n", text)
        self.assertTrue(found, text or server.stderr.read())
        return ("127.0.0.1", int(found[1])), found[2], Path(found[3])

    def assert_clean(self):
        self.assertEqual(sorted(self.temporary.rglob("*")), [self.foreign, self.foreign / "kept"])


class DevServer(DevCase):
    def test_servers_run_side_by_side_and_remove_only_their_own_data_after_any_signal(self):
        servers = {each: self.launch("0") for each in (signal.SIGTERM, signal.SIGINT, signal.SIGKILL)}
        announced = {each: self.announcement(server) for each, server in servers.items()}
        for each, (address, console, data) in announced.items():
            self.assertIn("Mode: standalone", four_letter(address, "stat", timeout=60))
            self.assertIn(b"<title>", fetch(console, "text/html"))
            self.assertIn(f"0100007F:{address[1]:04X} 00000000:0000 0A", Path("/proc/net/tcp").read_text())
            (data / "paddock/link").symlink_to(self.foreign)
            os.killpg(servers[each].pid, each)
            if each != signal.SIGKILL:
                self.assertEqual((servers[each].wait(120), data.exists()), (0, False))
            self.assertNotIn("setting", servers[each].communicate(timeout=120)[1])
        self.assert_clean()

    def test_settings_come_from_a_file_and_from_options(self):
        port = free_port()
        (self.directory / "zoo.cfg").write_text("maxCnxns=50\r\ntickTime=700", encoding="utf-16")
        server = self.launch("-Dpaddock.hardening=strict", f"-DclientPort={port}", "zoo.cfg")
        self.assertEqual(self.announcement(server)[0][1], port)
        self.assertRegex(four_letter(("127.0.0.1", port), "conf", timeout=60), "tickTime=700")
        self.assertRegex(Path(f"/proc/{server.pid}/status").read_text(), r"Seccomp:\s+2")
        server.terminate()
        self.assertEqual(server.wait(120), 0)
        self.assert_clean()

    def test_configured_data_or_members_are_refused_and_a_failed_start_leaves_nothing(self):
        def refusal(*words, **variables):
            server = self.launch(*words, **variables)
            errors = server.communicate(timeout=120)[1]
            self.assertEqual(server.returncode, 2, errors)
            self.assert_clean()
            return errors
        for key in ("dataDir", "dataLogDir", "server.1", "dynamicConfigFile"):
            (self.directory / "zoo.cfg").write_text(f"clientPort=0\n{key} = x\n")
            self.assertIn(f"zoo.cfg:2: {key} is not allowed", refusal("zoo.cfg"))
            self.assertIn(f"{key} is not allowed", refusal("0", f"-D{key}=x"))
            self.assertIn(f"{key} is not allowed", refusal("0", JVMFLAGS=f"-Dzookeeper.{key}=x"))
        self.assertIn("omit --dev", refusal("0", self.foreign))
        self.assertIn("set TMPDIR", refusal("0", TMPDIR="missing"))
        self.assertIn("maxCnxns", refusal("0", "-DmaxCnxns=many"))

    def test_the_example_of_the_manual_writes_a_node(self):
        [example] = blocks(PAGE, "In a test suite")
        output = subprocess.check_output(["bash", "-c", example], env=self.environment, stderr=subprocess.STDOUT, text=True, timeout=120)
        self.assertIn("Created /greeting", output)
        self.assert_clean()

    def test_the_acl_example_of_the_manual_prints_what_it_shows(self):
        (host, port), _, _ = self.announcement(self.launch("0"))
        [transcript] = Job.PROTECT_NODE.blocks()
        for command, expected in commands_in(transcript):
            done = subprocess.run(["bash", "-c", command.replace("paddock ", f"paddock -s {host}:{port} -t 120 ")], env=self.environment,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
            self.assertEqual(done.stdout.strip(), expected.strip())


class Fixtures(DevCase):
    def output_of(self, *command):
        return subprocess.check_output(command, cwd=self.directory, env=self.environment, text=True, timeout=300)

    def test_the_java_fixture_serves_a_client_and_leaves_no_data(self):
        fixture, use, expected = blocks(PAGE, "Java")
        (self.directory / "Example.java").write_text(
            f"import org.apache.zookeeper.*;\n{fixture}\nclass Example {{ public static void main(String[] args) throws Exception {{ {use} }} }}")
        self.output_of(*jdk_tool("javac"), "-cp", apache_classpath(), "Example.java")
        self.assertEqual(self.output_of("java", *SHORT_RUN, "-cp", f"{apache_classpath()}:.", "Example").strip(), expected)
        self.assert_clean()

    def test_the_go_fixture_serves_a_client_and_leaves_no_data(self):
        [source] = blocks(PAGE, "Go")
        write_module(self.directory / "go", "example_test.go", source)
        subprocess.run([ONLINE, "go", "test", "-c", "-trimpath", "-buildvcs=false", "-vet=off", "-o", "program"],
                       cwd=self.directory / "go", check=True)
        self.assertIn("--- PASS: TestGreeting", self.output_of("go/program", "-test.v"))
        self.assert_clean()


if __name__ == "__main__":
    cases.main()
