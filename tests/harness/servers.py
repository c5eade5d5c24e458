"""Servers to test: Apache ZooKeeper (the oracle: Debian's package, or a release that was fetched) and paddockd, started
the same way."""
import itertools
import os
import re
import shutil
import signal
import socket
import subprocess
import time
from pathlib import Path

from . import missing
from .java import SHORT_RUN
from .wire import four_letter

APACHE = "apache"  # Debian's; "apache-3.9.5": what scripts/fetch-peer zookeeper 3.9.5 has fetched
SUPER_DIGEST = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="  # password "test", as kazoo's harness sets it
IO_THREADS = "2"  # as on a server with six processors; a machine with two would never use them
_ADMIN_JARS = ("jackson-core jackson-databind jackson-annotations jetty9-server jetty9-servlet jetty9-http jetty9-io "
               "jetty9-security jetty9-util jetty9-util-ajax javax.servlet-api servlet-api javax-servlet-api").split()
_JARS = ("zookeeper zookeeper-jute slf4j-api log4j-1.2 slf4j-log4j12 netty-all netty-common netty-buffer "
         "netty-handler netty-transport netty-resolver netty-codec snappy-java commons-cli commons-io "
         "metrics-core audience-annotations yetus-audience-annotations").split() + _ADMIN_JARS


def is_apache(program):
    return re.fullmatch(rf"{APACHE}(-[0-9.]+)?", str(program)) is not None


def apache_classpath(program=APACHE):
    missing.require("java")
    if program != APACHE:
        cache = Path(os.environ.get("PADDOCK_CACHE", Path.home() / ".cache" / "paddock"))
        fetched = cache / program.replace(APACHE, "zookeeper")
        if not fetched.is_dir():
            raise SystemExit(f"{fetched} is missing: scripts/fetch-peer zookeeper {program.removeprefix(APACHE)[1:]}")
        # Up to 3.9, the AdminServer runs on Debian's Jetty. Later releases are fetched with their own.
        admin_jars = () if any(fetched.glob("jetty-server-*.jar")) else _ADMIN_JARS
        return ":".join([f"{fetched}/*", *(f"/usr/share/java/{name}.jar" for name in admin_jars)])
    jars = [Path("/usr/share/java") / f"{name}.jar" for name in _JARS]
    if not jars[0].exists():
        missing.skip_for("Apache ZooKeeper", "libzookeeper-java")
    return ":".join(str(jar) for jar in jars if jar.exists())


def preload_environment(library):
    """The variables that load a library into a server. LD_PRELOAD alone cannot hold a path with a space."""
    library = Path(library).resolve()
    search_path = ":".join(filter(None, (str(library.parent), os.environ.get("LD_LIBRARY_PATH"))))
    return {"LD_PRELOAD": library.name, "LD_LIBRARY_PATH": search_path}


class SlowStart(RuntimeError):
    """A process did not come up at its first start. CI retries only this failure (tests/runner/ctest.py). A restart is
    different: that a server recovers is a promise."""


class Server:
    """One standalone server: 'apache', 'apache-VERSION' or the path of a paddockd. Owns its process, not its directory."""

    def __init__(self, program, directory, port, settings=None, defines=None, environment=None,
                 jvm_flags=("-Xmx1g", *SHORT_RUN), wrapper=()):
        self.program = str(program) if is_apache(program) else str(Path(program).resolve())
        self.directory = Path(directory)
        self.port = port
        self.address = ("127.0.0.1", port)
        self.settings = {"tickTime": 2000, "dataDir": self.directory / "data", "clientPort": port,
                         "clientPortAddress": "127.0.0.1", "maxClientCnxns": 0,
                         "4lw.commands.whitelist": "*", "admin.enableServer": "false",
                         "extendedTypesEnabled": "true", "reconfigEnabled": "true"}
        self.settings.update(settings or {})
        self.defines = {"zookeeper.DigestAuthenticationProvider.superDigest": SUPER_DIGEST}
        self.defines.update(defines or {})
        self.environment = dict(os.environ, **(environment or {}))
        self.jvm_flags = list(jvm_flags)
        self.wrapper = list(wrapper)
        self.log_path = self.directory / "server.log"
        self.process = None
        self.is_first_start = False

    @property
    def is_apache(self):
        return is_apache(self.program)

    @property
    def pid(self):
        return self.process.pid

    def io_thread_defines(self):
        """Moves every connection to one of PADDOCK_TEST_IO_THREADS threads. An empty value leaves the server's defaults."""
        count = os.environ.get("PADDOCK_TEST_IO_THREADS", IO_THREADS)
        wanted = {"paddock.ioThreads": count, "paddock.ioThreadsMinConnections": "0"} if count else {}
        return {key: value for key, value in wanted.items() if key not in self.settings}

    def command(self):
        # With the system calls that are left to a strict server: whatever a test makes it do must be among them.
        own = {} if self.is_apache else {"paddock.seccomp": "true"} | self.io_thread_defines()
        defines = [f"-D{key}={value}" for key, value in (own | self.defines).items()]
        config = str(self.directory / "zoo.cfg")
        if self.is_apache:
            return self.wrapper + ["java", *self.jvm_flags, *defines, "-Dfile.encoding=UTF-8", "-cp",
                                   apache_classpath(self.program), "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                                   config]
        return self.wrapper + [self.program, *defines, config]

    def start(self, wait=True, stderr=None):
        if "paddock.discovery.dnsPort" in self.settings and not missing.has_dns(*self.wrapper, self.program):
            missing.skip_for_dns()
        data = Path(self.settings["dataDir"])
        data.mkdir(parents=True, exist_ok=True)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.write_config(self.directory / "zoo.cfg")
        self.is_first_start = not self.log_path.exists()
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.command(), cwd=self.directory, stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log if stderr is None else stderr,
                                            env=self.environment)
        if wait:
            self.wait_ready()
        return self

    def write_config(self, path):
        """A setting of None leaves the server's default."""
        path.write_text("".join(f"{key}={value}\n" for key, value in self.settings.items() if value is not None))

    def wait_ready(self, seconds=60):
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            if self.process.poll() is not None:
                raise RuntimeError(f"{self.program} ended with {self.process.returncode}:\n{self.log_tail()}")
            try:
                if "Mode: " in four_letter(self.address, "srvr", timeout=5):
                    return self
            except OSError:
                pass
            time.sleep(0.005 if not self.is_apache else 0.05)
        self.raise_if_still_starting()
        raise RuntimeError(f"{self.program} does not serve after {seconds} s:\n{self.log_tail()}")

    def raise_if_still_starting(self):
        """For a wait that has failed. A server that responds, even without a leader, has started."""
        if self.is_first_start and self.is_running and not self.words("srvr"):
            raise SlowStart(f"{self.program} has not opened its port:\n{self.log_tail()}") from None

    def wait_listening(self, address, seconds=30):
        """On another port than the one that wait_ready() asks: they are not opened at once."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            try:
                socket.create_connection(address).close()
                return self
            except ConnectionRefusedError:
                time.sleep(0.05)
        raise AssertionError(f"{self.program} does not listen on {address}:\n{self.log_tail()}")

    def wait_logged(self, pattern, seconds=20):
        wait_for_log(self, pattern, seconds)

    def log_tail(self, lines=30):
        try:
            return "\n".join(self.log_path.read_text(errors="replace").splitlines()[-lines:])
        except FileNotFoundError:
            return "(no log)"

    def kill(self):
        """kill -9, and the end of the process."""
        if self.process is not None and self.process.poll() is None:
            self.process.send_signal(signal.SIGKILL)
        return self.wait()

    def pause(self):
        """SIGSTOP: it keeps its connections and says nothing. Until one of its threads has taken the signal the others go on,
        which on a busy machine is long enough to acknowledge something."""
        self.process.send_signal(signal.SIGSTOP)
        deadline = time.monotonic() + 10
        while not self.is_paused():
            if time.monotonic() > deadline:
                raise AssertionError(f"{self.program} does not stop")
            time.sleep(0.001)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def is_paused(self):
        """All of its threads."""
        for task in Path(f"/proc/{self.pid}/task").iterdir():
            try:
                state = (task / "stat").read_text().rsplit(")", 1)[1].split()[0]
            except (FileNotFoundError, ProcessLookupError):
                continue  # the thread has just ended
            if state not in "TtZ":
                return False
        return True

    @property
    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def words(self, word, timeout=5):
        """The lines of a four-letter word, '' if nobody answers."""
        try:
            return four_letter(self.address, word, timeout)
        except OSError:
            return ""

    def mode(self):
        """leader, follower, observer, standalone; None while it does not serve."""
        return self.srvr("Mode")

    def srvr(self, key):
        """That line of `srvr`; None while it does not serve."""
        for line in self.words("srvr").splitlines():
            if line.startswith(f"{key}: "):
                return line[len(key) + 2:]
        return None

    def metrics(self):
        """mntr as a dict, without "zk_"."""
        pairs = (line.split("\t", 1) for line in self.words("mntr").splitlines() if "\t" in line)
        return {key.removeprefix("zk_"): value for key, value in pairs}

    def terminate(self, seconds=20):
        if self.process is not None and self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
        return self.wait(seconds)

    def wait(self, seconds=20):
        return None if self.process is None else self.process.wait(seconds)

    def wipe(self):
        shutil.rmtree(self.directory, ignore_errors=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()


def wait_for_log(server, pattern, seconds):
    """A server responds before its log has been written, so call this before you kill it."""
    deadline = time.monotonic() + seconds
    while not re.search(pattern, server.log_path.read_text(errors="replace")):
        if time.monotonic() > deadline:
            raise AssertionError(f"{server.log_path} has no {pattern}:\n{server.log_tail()}")
        time.sleep(0.01)


PORT_POOL = range(22000, 30000)  # shared by all tests, and below Linux's ephemeral range
_claims = {}  # port -> the socket whose name says that it is taken


def free_port():
    """Returns a port on which nobody listens. It is given once, and no other test gets it until this process exits."""
    return free_ports_at([0])


def free_ports_at(offsets):
    """For programs that derive ports from a base port. Claims the base plus each offset as free_port does, and returns the base."""
    bases = PORT_POOL[:len(PORT_POOL) - max(offsets)]
    start = os.getpid() * 997  # processes start far apart, so a port that has just been released is rarely given again at once
    for step in range(len(bases)):
        base = bases[(start + step) % len(bases)]
        claimed = list(itertools.takewhile(_claim, (base + offset for offset in offsets)))
        if len(claimed) == len(offsets):
            return base
        for port in claimed:
            _claims.pop(port).close()
    raise RuntimeError(f"too few ports from {PORT_POOL[0]} to {PORT_POOL[-1]} are free; run fewer tests at once")


def _claim(port):
    if port in _claims:
        return False
    claim = socket.socket(socket.AF_UNIX)
    try:
        claim.bind(f"\0paddock-test-port-{port}")  # an abstract name goes with its process, and is of this network namespace
        with socket.socket() as probe:
            # As servers do: connections that ended within the last minute would keep a port from everybody, and every
            # four-letter word leaves one.
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            probe.bind(("127.0.0.1", port))
    except OSError:
        claim.close()
        return False
    _claims[port] = claim
    return True
