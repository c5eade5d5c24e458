"""Runs Apache ZooKeeper and Paddock with one configuration, and finds out which callers each admits."""
import contextlib
import socket
import struct
import subprocess
import time
from pathlib import Path

from harness.java import SHORT_RUN, jdk_tool
from harness.keys import run
from harness.servers import Server, apache_classpath, free_port

TIMEOUT_S = 60
CONNECT_REQUEST = struct.pack(">iiqiqi", 45, 0, 0, 10000, 0, 16) + bytes(17)
# A vote of server 3 from an old round, which a server that looks for a leader responds to.
VOTE = struct.pack(">iiqqqqi", 40, 0, 3, 0, 0, 0, 1)


def joined(properties):
    return ",".join(f"{key}={value}" for key, value in properties.items())


class Ports:
    """A standalone server's secure client port, or the election port of the only running server of three."""

    def __init__(self):
        self.plain, self.secure = free_port(), free_port()
        self.members = {number: (free_port(), free_port()) for number in (1, 2, 3)}

    def settings(self, kind, directory):
        """Prepares the data directory too."""
        (directory / "data").mkdir(parents=True)
        (directory / "data" / "myid").write_text("1\n")
        settings = {"dataDir": directory / "data", "clientPort": self.plain, "clientPortAddress": "127.0.0.1", "tickTime": 2000,
                    "initLimit": 30, "syncLimit": 30, "admin.enableServer": "false", "maxClientCnxns": 0, "forceSync": "no",
                    "preAllocSize": 64}
        if kind == "peer":
            lines = {f"server.{number}": f"127.0.0.1:{quorum}:{election}" for number, (quorum, election) in self.members.items()}
            return settings | lines | {"sslQuorum": "true"}
        return settings | {"secureClientPort": self.secure, "secureClientPortAddress": "127.0.0.1",
                           "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"}

    def address(self, kind):
        return "127.0.0.1", self.members[1][1] if kind == "peer" else self.secure

    def is_open(self, kind):
        with contextlib.suppress(ConnectionRefusedError), socket.create_connection(self.address(kind)):
            return True
        return False

    def admits(self, kind, context):
        """A timeout is no refusal, and fails the test."""
        own = f"127.0.0.1:{self.members[3][1]}".encode()
        request = struct.pack(">qqi", -65536, 3, len(own)) + own + VOTE if kind == "peer" else CONNECT_REQUEST
        with socket.create_connection(self.address(kind), TIMEOUT_S) as plain:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            try:
                with context.wrap_socket(plain, server_hostname="127.0.0.1") as secure:
                    secure.sendall(request)
                    return secure.recv(1) != b""
            except TimeoutError:
                raise
            except OSError:
                return False


def wait_until(has_started):
    deadline = time.monotonic() + TIMEOUT_S
    while not has_started():
        assert time.monotonic() < deadline, "the server neither opens its ports nor exits"
        time.sleep(0.02)


def write_config(path, settings):
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()), encoding="latin-1")


class Apache:
    """One JVM for the whole test (ApacheHost.java). `system_ca` stands for the CAs of the operating system."""

    def __init__(self, release, directory, system_ca):
        directory.mkdir(parents=True)
        classpath = apache_classpath(release)
        run(*jdk_tool("javac"), "-proc:none", "-nowarn", "-cp", classpath, "-d", directory, Path(__file__).with_name("ApacheHost.java"))
        system_store = directory / "system.jks"
        with open(directory / "apache.log", "wb") as log:
            self.process = subprocess.Popen(
                ["java", "-Xmx512m", *SHORT_RUN, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                 f"-Djavax.net.ssl.trustStore={system_store}", "-cp", f"{directory}:{classpath}", "ApacheHost"],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        self.write_store(system_store, "JKS", "changeit", {}, [system_ca])

    def command(self, *fields):
        print(*fields, sep="\t", file=self.process.stdin, flush=True)
        response = self.process.stdout.readline().strip()
        assert response == "ok", f"{fields}: {response or 'the JVM has exited'}"

    def write_store(self, path, kind, password, properties, entries):
        self.command("store", path, kind, password.encode().hex(), joined(properties), *entries)

    @contextlib.contextmanager
    def serving(self, directory, settings, defines, is_open):
        """Yields why the server has not started, or None. Apache ZooKeeper reads its stores only when a caller arrives."""
        write_config(directory / "zoo.cfg", settings)
        self.command("start", directory / "zoo.cfg", joined(defines))
        wait_until(is_open)
        yield None
        self.command("stop")

    def close(self):
        self.process.kill()
        self.process.wait()


class Paddockd(Server):
    def write_config(self, path):
        write_config(path, self.settings)


class Paddock:
    def __init__(self, program, system_ca):
        self.program, self.system_ca = program, system_ca

    @contextlib.contextmanager
    def serving(self, directory, settings, defines, is_open):
        """Yields why the server has not started, or None."""
        with Paddockd(self.program, directory, settings["clientPort"], settings, defines, {"SSL_CERT_FILE": str(self.system_ca)}) as server:
            server.start(wait=False)
            # The ports are reserved before the stores are read, and a standalone server responds before it accepts sessions.
            state = "Mode: standalone" if "secureClientPort" in settings else "not currently serving"
            wait_until(lambda: not server.is_running or (state in server.words("srvr") and is_open()))
            yield None if server.is_running else server.log_tail(1)
