#!/usr/bin/env python3
"""`paddock wait-ready`: waiting.py SERVER --shell build/bin/paddock [test names], where SERVER is a program or `apache`."""
import json
import os
import re
import shlex
import signal
import subprocess

from shell_case import PATIENCE_S, Server, ShellCase, cases, free_port, main

# isort: split
from harness.ensemble import Ensemble
from harness.keys import Keys

NETTY = "org.apache.zookeeper.server.NettyServerCnxnFactory"
LOGIN_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule"


def local(server):
    return "{}:{}".format(*server.address)


def serving(*names):
    return "".join(f"{name} is serving clients\n" for name in names)


class WaitCase(ShellCase):
    def setUp(self):
        cases.ServerCase.setUp(self)  # without the standalone server, which most cases do not need
        self.environment = {name: os.environ[name] for name in ("PATH", "LD_LIBRARY_PATH") if name in os.environ}
        self.environment["HOME"] = str(self.directory)

    def new_server(self, name, port=None, **settings):
        server = Server(cases.options.server, self.directory / name, port or free_port(), settings)
        server.address = (server.settings["clientPortAddress"], server.port)
        self.addCleanup(server.kill)
        return server

    def tls_settings(self, keys, port, address="127.0.0.1"):
        return {"secureClientPortAddress": address, "secureClientPort": port, "serverCnxnFactory": NETTY,
                "ssl.keyStore.location": keys.store("server"), "ssl.trustStore.location": keys.ca}

    def spawn(self, *words):
        self.errors = self.directory / "errors"
        with self.errors.open("w") as errors:
            process = subprocess.Popen(["env", "--default-signal", cases.options.shell, *words], stdout=subprocess.PIPE, stderr=errors,
                                       text=True, cwd=self.directory, env=self.environment)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def assert_waits(self, process, cause):
        def is_reported():
            self.assertIsNone(process.poll(), self.errors.read_text())
            return re.search(f"(?m)^Waiting: {cause}", self.errors.read_text())
        self.wait_for(cause, is_reported, PATIENCE_S)

    def assert_succeeds(self, process, *names):
        self.assertEqual((process.communicate(timeout=2 * PATIENCE_S)[0], process.returncode), (serving(*names), 0), self.errors.read_text())


class OneServer(WaitCase):
    def test_it_waits_for_the_start_and_needs_no_word_permission_or_chroot_and_leaves_no_session(self):
        server = self.new_server("server", **{"4lw.commands.whitelist": "srvr,dump"})
        name = local(server)
        waiting = self.spawn("-s", f"{name}/missing", "wait-ready")
        self.assert_waits(waiting, f"{name} is not listening")
        server.start(wait=False)
        self.assert_succeeds(waiting, name)
        self.out("-s", name, "--digest", "ann:secret", "setAcl", "/", "auth::cdrwa")
        self.assertEqual(self.run_shell("-s", name, "ls", "/")[0], 4)
        self.assertEqual(self.run_shell("wait-ready", name), (0, serving(name), ""))
        self.assertEqual(self.documents("-s", name, "wait-ready"), [{"server": name, "serving": True}])
        self.assertEqual(self.out("-s", name, "-c", "wait-ready"), serving(name))
        sessions = server.words("dump")
        self.assertIn("SessionTracker dump", sessions)
        self.assertNotRegex(sessions, r"0x[0-9a-f]{10}")

    def test_it_works_with_tls_and_sasl_and_ends_at_a_wrong_setting(self):
        keys, port = Keys(self.directory), free_port()
        keys.issue("server", "/CN=server")
        keys.issue("client", "/CN=client")
        jaas = self.directory / "server.jaas"
        jaas.write_text(f'Server {{ {LOGIN_MODULE} required user_ann="secret" user_bob="other"; }};\n')
        server = self.new_server("server", **self.tls_settings(keys, port), **{
            "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
            "enforce.auth.enabled": "true", "enforce.auth.schemes": "sasl"})
        server.defines |= {"java.security.auth.login.config": jaas, "zookeeper.fips-mode": "false"}  # that mode refuses DIGEST-MD5
        server.start()
        secure, tls = f"127.0.0.1:{port}", ("--ca", str(keys.ca), "--cert", str(keys.store("client")))
        self.environment["PADDOCK_PASSWORD"] = "secret"
        self.assertEqual(self.out("-s", secure, *tls, "--sasl", "ann", "wait-ready"), serving(secure))
        self.assertEqual(self.out("wait-ready", local(server)), serving(local(server)))
        # Each would exceed the harness's timeout if it waited.
        for words, wanted_code, text in (((secure, *tls, "--sasl", "bob"), 4, "refused the login"), ((secure,), 3, "requires TLS"),
                                         ((secure, "--tls"), 3, "is not trusted"), ((secure, "--cert", "missing.pem"), 2, "missing.pem"),
                                         ((secure, "--timeout", "soon"), 2, "is not a duration"), (("http://zk1",), 2, "is a URL")):
            code, out, err = self.run_shell("wait-ready", *words)
            self.assertEqual((code, out, text in err), (wanted_code, "", True), err)


class Ends(WaitCase):
    def test_the_timeout_names_each_missing_server_and_its_cause(self):
        running, stopped = self.new_server("running").start(), self.new_server("stopped")
        both = f"{local(stopped)},{local(running)}"
        (self.directory / "both.profile").write_text(f"server={both}\n")
        self.environment["PADDOCK_SERVER"] = both
        for words in (("-t", "1", "wait-ready"), ("wait-ready", "-t", "1s"), ("-t", "1h", "wait-ready", "--timeout", "1", both),
                      ("--profile", "both.profile", "wait-ready", "-t", "1")):
            code, _, err = self.run_shell(*words)
            self.assertEqual(code, 3, words)
            self.assertRegex(err, f"{local(stopped)}.* did not serve clients within 1 s.*raise -t\n{local(stopped)} is not listening. Start")
        code, _, err = self.run_shell("-o", "json", "wait-ready", "-t", "1")
        self.assertEqual((code, json.loads(err)["error"]), (3, "Unreachable"))
        stopped.start()
        self.assertEqual(self.out("wait-ready"), serving(local(stopped), local(running)))

    def test_a_frozen_server_is_waited_for_until_ctrl_c(self):
        server = self.new_server("server").start()
        server.pause()
        waiting = self.spawn("wait-ready", local(server))
        self.assert_waits(waiting, f"{local(server)} does not respond")
        waiting.send_signal(signal.SIGINT)
        self.assertEqual((waiting.communicate(timeout=PATIENCE_S)[0], waiting.returncode), ("", 130))


class Members(WaitCase):
    def new_ensemble(self, size, **more):
        ensemble = Ensemble(self.directory, [cases.options.server] * size, **more)
        self.addCleanup(ensemble.kill)
        return ensemble

    def test_a_server_counts_only_with_a_quorum_and_an_observer_counts_too(self):
        ensemble = self.new_ensemble(3, observers=(3,), defines={"readonlymode.enabled": "true"}).start()
        first, observer = local(ensemble[1]), local(ensemble[3])
        self.assertEqual(self.out("wait-ready", observer), serving(observer))
        ensemble.kill(2)
        ensemble.wait_for("read-only mode", lambda: ensemble[1].mode() == "read-only")
        waiting = self.spawn("--read-only", "-s", f"{first},{observer}", "wait-ready")
        self.assert_waits(waiting, f"{first} has no quorum, and is read-only")
        ensemble.start(2, wait=False)
        self.assert_succeeds(waiting, first, observer)

    def test_a_drained_server_is_waited_for_although_others_serve_and_each_cause_is_reported(self):
        ensemble = self.new_ensemble(3).start()
        name = local(ensemble[1])
        self.out("drain", name)
        ensemble.kill(1)
        waiting = self.spawn("-s", name, "wait-ready")
        self.assert_waits(waiting, f"{name} is not listening")
        waiting.send_signal(signal.SIGSTOP)
        ensemble.start(1)
        self.out("drain", name)
        waiting.send_signal(signal.SIGCONT)
        self.assert_waits(waiting, f"{name} is drained")
        self.out(*shlex.split(re.search("run: paddock (.*)", self.errors.read_text())[1]))
        self.assert_succeeds(waiting, name)
        ensemble.kill(2)
        ensemble.wait_serving(1, 3)
        self.assertEqual(self.run_shell("-s", name, "health")[0], 1)
        self.assertEqual(self.out("-s", name, "wait-ready"), serving(name))

    def test_a_profile_applies_as_soon_as_its_servers_report_the_member(self):
        keys, port = Keys(self.directory), free_port()
        keys.issue("server", "/CN=server", hosts="IP:127.0.0.1,IP:127.0.0.2")
        keys.issue("client", "/CN=client")
        ensemble = self.new_ensemble(2, hosts=[("127.0.0.1", ()), ("127.0.0.2", ())])
        for member in ensemble:
            member.settings |= self.tls_settings(keys, port, member.address[0])
        (self.directory / "first.profile").write_text(f"server=127.0.0.1:{port}\nca={keys.ca}\ncert={keys.store('client')}\n")
        second = f"127.0.0.2:{port}"
        ensemble.start(2, wait=False)
        waiting = self.spawn("--profile", "first.profile", "-s", second, "wait-ready")
        self.assert_waits(waiting, f"{second} requires TLS")
        ensemble.start(1, wait=False)
        self.assert_succeeds(waiting, second)


if __name__ == "__main__":
    main()
