#!/usr/bin/env python3
"""zoo.cfg and what belongs to it, as people, editors and zkServer.sh hand it over: understood as a clean file is, or told.

  configuration.py SERVER [--directory DIR] [test names]
"""
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase

LINES = ("tickTime=1900", "maxClientCnxns=7", "initLimit=11")


class Configuration(ServerCase):
    def setUp(self):
        super().setUp()
        if self.is_apache:
            self.skipTest("Paddock's own")
        self.config = self.directory / "zoo.cfg"
        self.lines = [f"dataDir={self.directory}/data", "clientPort=21810", "clientPortAddress=127.0.0.1", *LINES]

    def check(self, data, *flags, environment=None):
        """Exit code and output of --check."""
        self.config.write_bytes(data if isinstance(data, bytes) else data.encode())
        done = subprocess.run([Path(cases.options.server).resolve(), "--check", *flags, self.config], capture_output=True,
                              text=True, timeout=60, check=False, env=environment or {})
        return done.returncode, done.stdout + done.stderr

    def test_a_file_is_the_same_however_it_was_saved(self):
        clean = self.check("\n".join(self.lines))
        self.assertEqual(clean[0], 0, clean[1])
        self.assertIn("tickTime=1900\nmaxClientCnxns=7\n", clean[1])
        for end in ("\n", "\r\n", "\r"):
            text = end.join(self.lines)
            for coding in ("utf-8", "utf-16-le", "utf-16-be"):
                for first in (text, f"# ours{end}{end}{text}{end}{end}"):
                    with self.subTest(end=end, coding=coding):
                        self.assertEqual(self.check(("\ufeff" + first).encode(coding)), clean)
        for separator in (" = ", ":", "\t", " "):
            with self.subTest(separator=separator):
                self.assertEqual(self.check("\n".join(line.replace("=", separator) for line in self.lines)), clean)

    def test_what_operators_will_regret(self):
        """The machine's part of it; server_config's tests have the rest."""
        data = self.directory / "not-there-yet" / "data"
        advice = self.check(f"dataDir={data}\nclientPort=2181\n")[1]
        self.assertRegex(advice, "(?m)^advice: data(Log)?Dir: ")  # in a container another one
        self.assertTrue(advice.endswith("valid; standalone\n"), advice)
        limited = subprocess.run(["prlimit", "--nofile=1024:1024", Path(cases.options.server).resolve(), "--check", self.config],
                                 capture_output=True, text=True, timeout=60, check=True)
        self.assertIn("advice: ulimit -n: 1024 file descriptors", limited.stdout)
        memory = Path("/dev/shm")
        if f" {memory} tmpfs " in Path("/proc/mounts").read_text():
            self.assertIn(f"advice: dataDir: {memory}/x is in memory", self.check(f"dataDir={memory}/x\nclientPort=2181\n")[1])

    def test_an_ensemble_of_a_windows_editor(self):
        dynamic = self.directory / "zoo.cfg.dynamic"
        members = "".join(f"server.{n}=127.0.0.1:{n}001:{n}002;{n}003\r\n" for n in (1, 2, 3))
        data = self.directory / "data"
        data.mkdir()
        for coding in ("utf-8-sig", "utf-16"):
            with self.subTest(coding):
                dynamic.write_bytes(members.encode(coding))
                (data / "myid").write_bytes("2\r\n".encode(coding))
                code, said = self.check(f"dataDir={data}\r\ninitLimit=5\r\nsyncLimit=2\r\ndynamicConfigFile={dynamic}\r\n".encode(coding))
                self.assertEqual(code, 0, said)
                self.assertIn("clientPort=2003\n", said)
                self.assertIn("server 2 of 3\n", said)

    def test_what_would_not_start_is_told_with_its_line(self):
        code, said = self.check("datadir=/data\nclientPort=1\n")
        self.assertEqual(code, 2)
        self.assertIn(f"{self.config}:1: datadir: unknown, and without effect; did you mean dataDir?", said)
        code, said = self.check("\n".join([*self.lines, "secureClientPort=21811", "ssl.keystore.location=/server.pem"]))
        self.assertEqual(code, 2)
        self.assertIn("did you mean ssl.keyStore.location?", said)
        self.assertIn("ssl.keyStore.location: it is not set", said)

    def test_a_key_in_capitals_gets_the_right_spelling(self):
        code, said = self.check("DATADIR=/data\nclientPort=1\n")
        self.assertEqual(code, 2)
        self.assertIn("DATADIR: unknown, and without effect; did you mean dataDir?", said)

    def test_a_file_without_an_end_is_refused(self):
        self.assertIn("/dev/zero is larger than 64 MiB", self.check("\n".join([*self.lines, "dynamicConfigFile=/dev/zero"]))[1])
        self.config = Path("/dev/zero")
        code, said = self.check("")
        self.assertEqual(code, 2)
        self.assertIn("/dev/zero is larger than 64 MiB", said)

    def test_enforcing_digest_gets_a_warning_that_it_admits_anybody(self):
        jaas = self.directory / "jaas.conf"
        jaas.write_text('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="secret"; };')
        sasl = [f"java.security.auth.login.config={jaas}", "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"]
        for schemes, warns in (("digest", True), ("sasl,digest", True), ("sasl", False)):
            code, said = self.check("\n".join([*self.lines, "enforce.auth.enabled=true", f"enforce.auth.schemes={schemes}", *sasl]))
            self.assertEqual((code, "digest admits anybody" in said), (0, warns), said)

    def test_linearizable_reads_and_a_read_only_server_exclude_each_other(self):
        code, said = self.check("\n".join([*self.lines, "paddock.linearizableReads=true"]))
        self.assertEqual(code, 0, said)
        self.assertNotIn("linearizableReads", said)
        code, said = self.check("\n".join([*self.lines, "paddock.linearizableReads=true", "readonlymode.enabled=true"]))
        self.assertEqual(code, 2)
        self.assertIn("paddock.linearizableReads and readonlymode.enabled exclude each other", said)

    def test_the_log_names_what_is_odd(self):
        server = self.make_server({"server.1": "127.0.0.1:1:2", "skipacl": "yes"})
        self.addCleanup(server.kill)
        write = server.write_config
        server.write_config = lambda path: (write(path), path.open("a").write("server.1=127.0.0.1:3:4\n"))
        server.start()
        server.wait_logged(r"event=odd_setting remark=\".*zoo.cfg:\d+: server\.1: without effect: it is given again in line \d+")
        server.wait_logged(r"did you mean skipACL\?")

    def test_the_flags_of_a_jvm_count(self):
        """From the environment, and from java.env beside zoo.cfg."""
        ruok = "-Dzookeeper.4lw.commands.whitelist=ruok,srvr"
        for name in ("JVMFLAGS", "SERVER_JVMFLAGS", "java.env"):
            with self.subTest(name):
                given = {} if name == "java.env" else {name: f"-Xmx1g {ruok}"}
                server = self.make_server(environment=given)
                del server.settings["4lw.commands.whitelist"]
                server.directory.mkdir(exist_ok=True)
                (server.directory / "java.env").write_text(f'export JVMFLAGS="{ruok} $JVMFLAGS"\n' if not given else "")
                server.start()
                self.assertEqual(server.words("ruok"), "imok")
                server.kill()


if __name__ == "__main__":
    cases.main()
