#!/usr/bin/env python3
"""Programs on the libraries that most clients use, libzookeeper_mt of the C client and the Java client's jar, and on our own,
take all that those can do to one server and to three: tests/compat/libraries/{c,java}, built here, and cpp, which is built
with the tree.

  libraries.py SERVER [--directory DIR] [--jars apache-3.9.5] [--program build/bin/client_tour] [test names]

SERVER: a paddockd, or 'apache'. --jars: the release of the Java client, Debian's if nothing is said. --program: the C++ one.
"""
import ctypes
import shutil
import subprocess
import sys
import threading
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
sys.path.insert(0, str(HERE))
from harness import cases, missing
from harness.cases import ServerCase
from harness.dynamic import DynamicEnsemble
from harness.ensemble import Ensemble
from harness.java import SHORT_RUN, jdk_tool
from harness.keys import PASSWORD, Keys
from harness.proxy import Proxy
from harness.servers import apache_classpath, free_port
from security import DN, NETTY, SASL_PROVIDER, SUBJECT

SOURCES = HERE / "libraries"
C_LIBRARY = "libzookeeper_mt.so.2"
PATIENCE_S = 120
SHORT = {"tickTime": 200, "maxSessionTimeout": 60000}
REAPING = {"znode.container.checkIntervalMs": 100}


def build(name, command):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"{name} does not build:\n{done.stdout}{done.stderr}")


class Programs:
    """Both programs, built once. What a machine lacks is said when it is needed."""

    def __init__(self, directory):
        self.directory = directory
        self._c = self._java = None

    def c(self):
        if self._c is None:
            if not Path("/usr/include/zookeeper/zookeeper.h").exists():
                missing.skip_for("ZooKeeper's C library", "libzookeeper-mt-dev")
            program = self.directory / "c_library"
            flags = ["-std=c11", "-D_GNU_SOURCE", "-DTHREADED", "-O1", "-g", "-Wall", "-Wextra", "-Werror"]
            sources = sorted((SOURCES / "c").glob("*.c"))
            build("the C program", ["gcc", *flags, *sources, "-o", program, "-lzookeeper_mt", "-lpthread"])
            self._c = program
        return [str(self._c)]

    def java(self, *defines):
        jars = apache_classpath(cases.options.jars)
        if self._java is None:
            classes = self.directory / "classes"
            flags = ["-Xlint:all,-classfile,-path,-processing,-try", "-Werror", "-cp", jars]
            sources = sorted((SOURCES / "java").glob("*.java"))
            build("the Java program", [*jdk_tool("javac"), *flags, "-d", classes, *sources])
            self._java = classes
        quiet = [f"-Dlog4j.configuration=file:{SOURCES / 'java' / 'log4j.properties'}",
                 "-Dorg.slf4j.simpleLogger.showDateTime=true"]
        return ["java", "-Xmx256m", *SHORT_RUN, *quiet,
                *(f"-D{key}={value}" for key, value in defines), "-cp", f"{self._java}:{jars}", "Main"]


def wires(proxy):
    """What a program asks for while its connection goes through `proxy`."""
    return {"cut": proxy.cut, "refuse": lambda: proxy.cut(refuse=True), "mend": proxy.mend,
            "lose the next reply": proxy.lose_next_reply}


class Stages:
    """The stages that each of the programs has; `program` is its command."""

    BROKEN = ("reconnects", "ends")  # of one server
    ENDING = ("ends",)  # of any

    @classmethod
    def setUpClass(cls):
        directory = cases.options.directory.resolve() / cls.__name__
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(parents=True)
        cls.programs = Programs(directory)

    def program(self):
        raise NotImplementedError

    def run_stages(self, stages, servers, direct=None, answers=None, program=None, member=0):
        """Runs the program, answers what it asks, and fails with what it says."""
        log = self.directory / "client.log"
        command = [*(program or self.program()), stages, servers, direct or servers, str(member)]
        with open(log, "a") as errors:
            process = subprocess.Popen(command, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                                       bufsize=1)
        timer = threading.Timer(PATIENCE_S, process.kill)
        timer.start()
        said = []
        try:
            for line in process.stdout:
                said.append(line)
                if line.startswith("ask "):
                    answer = self.answer(line[4:].strip(), answers or {})
                    process.stdin.write(f"{answer or 'done'}\n")
                    process.stdin.flush()
            code = process.wait()
        finally:
            timer.cancel()
            process.kill()
            process.wait()
            process.stdin.close()
            process.stdout.close()
        tail = "\n".join(log.read_text(errors="replace").splitlines()[-30:])
        if code != 0 or said[-1:] != ["done\n"]:
            self.fail(f"ended with {code}:\n{''.join(said)}\n--- {log}\n{tail}")

    def answer(self, words, answers):
        for begin, act in answers.items():
            if words == begin:
                return act()
            if words.startswith(begin + " 0x"):
                return act(words[len(begin) + 1:])
        self.fail(f"the program asks for what this test has not: {words}")

    def standalone(self, settings=None, defines=None):
        return self.make_server({**SHORT, **(settings or {})}, {**REAPING, **(defines or {})}).start()

    def three(self, kind=Ensemble, **more):
        if kind is Ensemble:
            more.setdefault("settings", {})["extendedTypesEnabled"] = "true"
            more["defines"] = {**REAPING, **more.get("defines", {})}
        ensemble = kind(self.directory, [cases.options.server] * 3, **more)
        self.addCleanup(ensemble.kill)
        return ensemble.start()

    def two_of(self, ensemble):
        """The servers of a program's first and second session: a follower and the leader.
        With Apache ZooKeeper both are followers. Its leader answers a sync before it has applied what a follower has told."""
        first, other = ensemble.followers()
        return ensemble[first], ensemble[other if self.is_apache else ensemble.wait_leader()]

    def proxied(self, target):
        proxy = Proxy(target)
        self.addCleanup(proxy.close)
        # Twice: the Java client sleeps for a second before it goes round its servers again.
        return proxy, f"{proxy.address},{proxy.address}"

    def test_one_server(self):
        self.run_stages(",".join(self.PLAIN), address(self.standalone()))

    def test_three_servers(self):
        self.run_stages(",".join(self.PLAIN), *map(address, self.two_of(self.three())))

    def test_broken_connections(self):
        server = self.standalone()
        proxy, servers = self.proxied(server.address)
        # Apache ZooKeeper may neither answer nor close a connection that comes while it starts. So none comes before it serves.
        direct = Proxy(server.address)
        self.addCleanup(direct.close)

        def restart():
            server.kill()
            for each in (proxy, direct):
                each.cut(refuse=True)
            server.start()
            for each in (proxy, direct):
                each.mend()

        self.run_stages(",".join(self.BROKEN), servers, direct.address, {**wires(proxy), "restart": restart})

    def test_broken_connections_to_one_of_three(self):
        ensemble = self.three()
        servers = ",".join(map(address, ensemble))
        killed = []

        def server_of(session):
            found = [member for member in ensemble if session in member.words("cons")]
            self.assertEqual(len(found), 1, f"{session} is on {found}")
            return found[0]

        def kill_server_of(session):
            killed.append(server_of(session).number)
            ensemble.kill(*killed)

        def others_than(session):
            return ",".join(address(member) for member in ensemble if member is not server_of(session))

        self.run_stages("moves", servers, servers, {
            "kill the server of": kill_server_of, "revive": lambda: ensemble.start(*killed),
            "the other servers than that of": others_than})
        first, second = self.two_of(ensemble.start())
        proxy, servers = self.proxied(first.address)
        self.run_stages(",".join(self.ENDING), servers, address(second), wires(proxy))

    def test_more_than_jute_maxbuffer(self):
        if self.is_apache:
            self.skipTest("Apache ZooKeeper has both libraries come back with the same for ever")
        self.run_crowds("crowds")

    def run_crowds(self, stages):
        server = self.standalone()
        proxy, servers = self.proxied(server.address)
        self.run_stages(stages, servers, address(server), wires(proxy))

    def test_a_server_without_a_quorum(self):
        # Without local sessions ZooKeeper serves nobody who comes then.
        local = {"localSessionsEnabled": "true", "localSessionsUpgradingEnabled": "true"} if self.is_apache else {}
        ensemble = self.three(settings=local, defines={"readonlymode.enabled": "true"})
        alone = ensemble[ensemble.followers()[0]]
        others = [number for number in ensemble.members if number != alone.number]

        def leave_alone():
            ensemble.wait_equal()  # it must have what it is to show
            ensemble.kill(*others)
            ensemble.wait_for("reading only", lambda: alone.words("isro") == "ro")

        def reunite():
            ensemble.start(*others)
            ensemble.wait_for("writing again", lambda: alone.words("isro") == "rw")

        self.run_stages("read_only", ",".join(map(address, ensemble)), None,
                        {"leave one server alone": leave_alone, "reunite": reunite})

    def test_the_configuration(self):
        ensemble = self.three(DynamicEnsemble)
        stays, leaves = ensemble.followers()
        self.run_stages("reconfigures", address(ensemble[stays]), member=leaves)


def address(server):
    return "%s:%d" % server.address


class C(Stages, ServerCase):
    PLAIN = ("creates", "operations", "multis", "asynchronous", "watches", "rights", "chroot")

    def program(self):
        return self.programs.c()

    def test_tls(self):
        if not hasattr(ctypes.CDLL(C_LIBRARY), "zookeeper_init_ssl"):
            self.skipTest(f"{C_LIBRARY} of this machine is built without TLS: it has no zookeeper_init_ssl")
        self.fail(f"{C_LIBRARY} can do TLS now, and nobody has written that stage")


class Secured(Stages):
    """Those of the programs that log in and speak TLS."""

    def logging_in(self, password):
        """The program, as bob with that password."""
        raise NotImplementedError

    def certified(self, keys, trust):
        """The program, as bob with the keys of that store, who trusts whom the other names; both of Java's kind."""
        raise NotImplementedError

    def jaas(self, section, options):
        path = self.directory / f"{section}.jaas"
        module = "org.apache.zookeeper.server.auth.DigestLoginModule"
        path.write_text(f"{section} {{\n  {module} required\n  {options};\n}};\n")
        return path

    def test_sasl(self):
        login = self.jaas("Server", 'user_bob="secret"')
        server = self.standalone(SASL_PROVIDER, {"java.security.auth.login.config": login})
        proxy, servers = self.proxied(server.address)
        for stage, password in (("sasl", "secret"), ("sasl_refused", "guess")):
            self.run_stages(stage, servers, None, wires(proxy), self.logging_in(password))

    def test_tls(self):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server")
        keys.issue("bob", SUBJECT)
        secure = ("127.0.0.1", free_port())
        # A server of 3.9 takes TLSv1.3 alone if nothing is said, which a client of 3.8 does not speak.
        server = self.standalone({**NETTY, "secureClientPort": secure[1], "secureClientPortAddress": secure[0],
                                  "ssl.keyStore.location": keys.store("server"), "ssl.trustStore.location": keys.ca,
                                  "ssl.hostnameVerification": "false", "ssl.enabledProtocols": "TLSv1.2,TLSv1.3"})
        proxy, servers = self.proxied(secure)
        self.run_stages("tls", servers, address(server), wires(proxy), self.certified(*keys.keytool("bob", "jks", "JKS")))


class Java(Secured, ServerCase):
    PLAIN = ("creates", "operations", "multis", "asynchronous", "watches", "persistent_watches", "rights", "chroot")

    def program(self, *defines):
        return self.programs.java(*defines)

    def logging_in(self, password):
        known = self.jaas("Client", f'username="bob" password="{password}"')
        # The client of 3.9 else refuses DIGEST-MD5.
        return self.program(("java.security.auth.login.config", known), ("zookeeper.fips-mode", "false"))

    def certified(self, keys, trust):
        return self.program(
            ("zookeeper.ssl.keyStore.location", keys), ("zookeeper.ssl.keyStore.password", PASSWORD),
            ("zookeeper.ssl.trustStore.location", trust), ("zookeeper.ssl.trustStore.password", PASSWORD),
            ("client.subject", DN))


class Cpp(Secured, ServerCase):
    """Our own client. Its program needs what is said in stages.h and at the heads of tls.cpp and logins.cpp."""

    PLAIN = ("creates", "operations", "raw", "multis", "asynchronous", "tokens", "blocking", "limits", "watches",
             "persistent_watches", "listeners", "rights", "chroot", "helpers")
    BROKEN = ("reconnects", "rearms", "recovers", "handover", "ends", "renews")
    ENDING = ("ends", "renews")

    def program(self, **environment):
        if cases.options.program is None:
            self.fail("where is the C++ program? --program build/bin/client_tour")
        settings = (f"{key}={value}" for key, value in environment.items())
        return ["env", *settings, str(cases.options.program.resolve())]

    def logging_in(self, password):
        return self.program(SASL_USER="bob", SASL_PASSWORD=password)

    def certified(self, keys, trust):
        strangers = Keys(self.directory / "strangers").ca
        return self.program(TLS_KEYS=keys, TLS_TRUSTED=trust, TLS_PASSWORD=PASSWORD, TLS_SUBJECT=DN,
                            TLS_STRANGERS=strangers)

    def test_more_than_jute_maxbuffer(self):
        # A client that does not take it Apache ZooKeeper has come back with the same for ever.
        self.run_crowds("crowds" if self.is_apache else "crowds,narrow")

    def test_every_change(self):
        self.run_stages("no_changes" if self.is_apache else "changes", address(self.standalone()))


if __name__ == "__main__":
    cases.parse(("--jars", {"default": "apache"}), ("--program", {"type": Path}))
    cases.run()
