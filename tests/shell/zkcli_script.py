#!/usr/bin/env python3
"""Paddock's zkCli.sh rejects and tolerates what Apache's does, and logs in as Apache's does.

  zkcli_script.py SERVER --shell build/bin/paddock"""
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness.java import SHORT_RUN
from harness.kerberos import KERBEROS_MODULE, REALM, Kdc
from shell_case import PATIENCE_S, REPOSITORY, ShellCase, cases, main

APACHE = "/usr/share/zookeeper/bin/zkCli.sh"
INVALID = ("deleteall /app/", 'set "" x', "get app", "delete /app//a", "ls /app/./a", "stat /app/a/..", "ls //",
           "create /app/new/ x", "create -s /app// x", "create -s new x", "create /\u00e4/\U0001f600 x", "create /a\x01b x",
           "getAcl /app/", "setAcl /app/ world:anyone:r", "sync app", "getEphemerals /app/", "getAllChildrenNumber /app/",
           "setquota -n 1 /app/")
SASL_PROVIDER = {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}
DIGEST_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required"


class ScriptCase(ShellCase):
    def setUp(self):
        super().setUp()
        shutil.copytree(REPOSITORY / "scripts" / "bin", self.directory / "bin")
        (self.directory / "bin" / "paddock").symlink_to(cases.options.shell)

    def zkcli(self, *words, text="", program=None, **environment):
        done = subprocess.run([program or self.directory / "bin" / "zkCli.sh", "-server", self.address, *words], input=text,
                              text=True, capture_output=True, check=False, timeout=PATIENCE_S * 3, cwd=self.directory,
                              env={**self.environment, **environment})
        return done.returncode, done.stdout, done.stderr


class Paths(ScriptCase):
    def test_invalid_paths_are_rejected_in_apaches_words(self):
        self.out(text="create /app x\ncreate /app/a x\n")
        script = "".join(line + "\n" for line in INVALID)
        theirs = self.zkcli(text=script + "quit\n", program=APACHE, CLIENT_JVMFLAGS=" ".join(SHORT_RUN))[2]
        theirs = [line for line in theirs.splitlines() if line.startswith(("Path ", "Invalid path"))]
        self.assertEqual(len(theirs), len(INVALID))
        code, out, ours = self.zkcli(text=script)
        self.assertEqual((code, out, ours.splitlines()), (1, "", theirs))
        for words in (("multi", "delete /app/a/"), ("mirror", "/zookeeper/quota", "/app/"), ("cd", "app")):
            self.assertEqual(self.zkcli(*words)[0], 1, words)
        self.assertEqual(self.out("ls", "-R", "/app"), "/app\n/app/a\n")

    def test_what_apache_accepts_is_accepted(self):
        self.out("create", "/q")
        self.assertEqual(self.zkcli(text="create -s /q/ x\ncreate -s /q/. x\n")[1],
                         "Created /q/0000000000\nCreated /q/.0000000001\n")
        self.assertEqual(self.zkcli("create", "/q/m", "-s", "host:80")[1], "Created /q/m0000000002\n")


class Tolerance(ScriptCase):
    def apache(self, *words, text=""):
        return self.zkcli(*words, text=text, program=APACHE, CLIENT_JVMFLAGS=" ".join(SHORT_RUN))

    def test_a_piped_script_exits_with_the_code_of_its_last_command(self):
        for script, code in (("get /none\nls /\nquit\n", 0), ("ls /\nget /none\n\nquit\n", 1), ("get app\nnope\nclose\n", 0)):
            self.assertEqual((self.apache(text=script)[0], self.zkcli(text=script)[0]), (code, code), script)
        self.assertEqual(self.zkcli(text="get /none\n# a comment\n")[0], 1)

    def test_surplus_arguments_are_ignored_with_a_warning(self):
        lines = ("create /a x world:anyone:cdrwa more", "create /b x", "create /c x", "set /a two words here", "delete /b /a",
                 "deleteall /c /a", "setAcl /a world:anyone:rda more", "addauth digest ann:two hidden", "whoami more")
        for run in (self.apache, self.zkcli):
            code, _, err = run(text="".join(line + "\n" for line in lines) + "quit now\n")
            self.assertEqual((code, self.out("-c", "ls /\nget /a\ngetAcl /a\ndelete /a")),
                             (0, "[a, zookeeper]\ntwo\n'world,'anyone\n: dra\n"))
        self.assertEqual(err.count("ignores the surplus argument"), 8, err)
        self.assertIn("'words' 'here'", err)
        self.assertNotIn("hidden", err)
        self.assertEqual(self.zkcli("getAllChildrenNumber", "/zookeeper/quota", "more")[:2], (0, "0\n"))

    def test_a_version_still_guards_a_write_and_other_commands_stay_strict(self):
        self.out("create", "/a", "x")
        self.assertEqual(self.zkcli("set", "/a", "y", "7", "more")[0], 5)
        for line in ("addWatch /a more", "mirror /a /b /c"):
            self.assertEqual(self.zkcli(*line.split())[0], 2, line)

    def test_the_scripts_also_run_with_sh(self):
        def run(script, *words):
            done = subprocess.run(["sh", f"bin/{script}", *words], text=True, capture_output=True, check=False,
                                  timeout=PATIENCE_S, cwd=self.directory, env=self.environment)
            return done.returncode, done.stdout, done.stderr
        self.assertEqual(run("zkCli.sh", "-server", self.address, "create", "/a b"), (0, "Created /a b\n", ""))
        (self.directory / "bin" / "paddockd").symlink_to(Path(cases.options.server).resolve())
        for script in ("zkServer.sh", "zkServer-initialize.sh"):
            self.assertRegex("".join(run(script, "--help")[1:]), "(?im)^usage: ")

    def test_paddock_and_stop_tolerate_nothing(self):
        for run in (self.run_shell, lambda **more: self.zkcli("--stop", **more)):
            self.assertEqual(run(text="get /none\nls /\n")[0], 1)
            self.assertEqual(run(text="whoami more\n")[0], 2)


class Logins(ScriptCase):
    def setUp(self):
        super().setUp()
        self.server_flag = self.jaas("server", f'Server {{ {DIGEST_MODULE} user_ann="a b" user_bob="secret"; }};')
        server = self.start_server("sasl", **{"java.security.auth.login.config": self.directory / "server.jaas"}, **SASL_PROVIDER)
        self.address = f"127.0.0.1:{server.port}"
        self.flag = self.jaas("client", f'Client {{ {DIGEST_MODULE} username="bob" password="secret"; }};\r\n'
                                        f'Other {{ {DIGEST_MODULE} username="ann" password="a b"; }};\r\n', "utf-8-sig")

    def jaas(self, name, text, encoding="utf-8"):
        (self.directory / f"{name}.jaas").write_text(text, encoding=encoding)
        return f"-Djava.security.auth.login.config={self.directory}/{name}.jaas"

    def user(self, *words, **environment):
        code, out, err = self.zkcli(*words, "whoami", **environment)
        self.assertEqual((code, err), (0, ""))
        return out.partition("sasl: ")[2].partition("\n")[0]

    def test_the_jaas_file_of_the_jvm_flags_gives_the_login(self):
        self.assertEqual(self.user(CLIENT_JVMFLAGS="-Xmx1g " + self.flag), "bob")
        self.assertEqual(self.user(JVMFLAGS=self.flag.replace("=", "=file:")), "bob")
        self.assertEqual(self.user(JVMFLAGS=self.flag + " -Dzookeeper.sasl.clientconfig=Other"), "ann")
        self.assertEqual(self.user(JVMFLAGS=self.flag + " -Dzookeeper.sasl.client=false"), "")
        self.assertEqual(self.user(JVMFLAGS=self.server_flag), "")
        self.assertEqual(self.user("--sasl", "ann", JVMFLAGS=self.flag, PADDOCK_PASSWORD="a b"), "ann")
        self.assertIn("sasl: bob", self.out("-s", self.address, "--jaas", "client.jaas", "whoami"))
        # A configuration file may be a pipe.
        self.assertIn("sasl: bob", self.out("-s", self.address, "--client-configuration", "/dev/stdin", "whoami",
                                            text=self.flag.removeprefix("-D")))

    def test_a_kerberos_section_logs_in_with_a_keytab_or_a_ticket_cache(self):
        kdc = Kdc(self.directory / "kdc").start()
        self.addCleanup(kdc.kill)
        self.jaas("service", kdc.login("Server", f"zk/localhost@{REALM}", kdc.add("zk/localhost")))
        server = self.start_server("kerberos", **SASL_PROVIDER, **{"java.security.krb5.conf": kdc.config,
                                   "java.security.auth.login.config": self.directory / "service.jaas"})
        self.address = f"localhost:{server.port}"
        keytab = kdc.login("Client", f"bob@{REALM}", kdc.add("bob"))
        cache = f'Client {{ {KERBEROS_MODULE} required useTicketCache=true ticketCache="{kdc.tickets("bob")}"; }};'
        for section, service in ((keytab, "sasl.client.username=zk"), (cache, f"server.principal=zk/localhost@{REALM}")):
            flags = f"{self.jaas('tickets', section)} -Djava.security.krb5.conf={kdc.config} -Dzookeeper.{service}"
            self.assertEqual(self.user(CLIENT_JVMFLAGS=flags), f"bob@{REALM}")

    def test_the_variables_of_bitnamis_image_give_the_login(self):
        (self.directory / "password").write_text("a b\n")
        login = {"ZOO_ENABLE_AUTH": "yes", "ZOO_CLIENT_USER": "ann", "JVMFLAGS": self.server_flag}
        self.assertEqual(self.user(**login, ZOO_CLIENT_PASSWORD="a b"), "ann")
        self.assertEqual(self.user(**login, ZOO_CLIENT_PASSWORD_FILE="password"), "ann")
        self.assertEqual(self.user(ZOO_CLIENT_USER="ann", ZOO_CLIENT_PASSWORD="a b"), "")

    def test_a_wrong_password_fails_and_an_unusable_file_is_reported(self):
        wrong = self.jaas("wrong", f'Client {{ {DIGEST_MODULE} username="bob" password="guess"; }};')
        self.assertEqual(self.zkcli("ls", "/", JVMFLAGS=wrong)[:2], (4, ""))
        broken = self.jaas("broken", f'Client {{\n{DIGEST_MODULE} password="secret')
        code, out, err = self.zkcli("ls", "/", JVMFLAGS=broken)
        self.assertEqual((code, out), (0, "[zookeeper]\n"))
        self.assertIn("broken.jaas, line 2", err)
        self.assertNotIn("secret", err)
        self.assertEqual(self.run_shell("--jaas", "broken.jaas", "ls")[0], 2)


if __name__ == "__main__":
    main()
