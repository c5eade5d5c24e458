"""The servers of scripts/bench-vs-zookeeper, and the loads of `paddock bench` on them.

A setup is a kind of deployment, and gives one table. A subject is a program with its settings, and gives one column.
"""
import contextlib
import shutil
import struct
import subprocess
import tempfile
import threading
from dataclasses import dataclass, field
from pathlib import Path

from .bench_rounds import WarmComparison
from .benchmark import APACHE_RELEASE, JVM_FLAGS, PADDOCKD, TOP, bench, fetch_apache
from .ensemble import STALL_KEY, Ensemble
from .keys import Keys
from .links import route_quorum
from .servers import APACHE, Server, free_port
from .thread_cpu import ThreadSampler, thread_name
from .wire import OPS, PING_XID, Closed, Session


@dataclass(frozen=True)
class Setup:
    title: str
    servers: int
    tls: bool
    make_link: object = None  # for relays between the servers (links.py)


@dataclass(frozen=True)
class Subject:
    title: str
    program: object
    settings: dict = field(default_factory=dict)
    jvm_flags: tuple = tuple(JVM_FLAGS)


SETUPS = {"plain": Setup("one server", 1, False), "tls": Setup("one server, TLS", 1, True),
          "three": Setup("three servers", 3, False), "three-tls": Setup("three servers, TLS", 3, True)}
DO_NOTHING = Subject("a server that does nothing", TOP / "tests/costs/do_nothing_server.c")
ZOOKEEPER = (Subject("Debian's Apache ZooKeeper", APACHE) if APACHE_RELEASE == "debian"
             else Subject(f"Apache ZooKeeper {APACHE_RELEASE}", f"{APACHE}-{APACHE_RELEASE}"))
PADDOCK = Subject("Paddock", PADDOCKD)
# The harness would shorten the timeouts and turn the stall detector off.
SETTINGS = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5, "snapCount": 100000, "minSessionTimeout": 4000, STALL_KEY: 1500}
WARMUP_KEYS = 1000  # each window of a warm-up creates its keys again
PING_S = 0.1


class RsaKeys(Keys):
    """Most certificates have RSA keys, whose handshakes are the expensive ones for a server."""

    EC = ("-newkey", "rsa:2048", "-nodes")


@dataclass
class Endpoint:
    """A server's process and the port on which it gets the load."""

    pid: int
    port: int
    log_tail: object = str

    @property
    def address(self):
        return "127.0.0.1", self.port


@dataclass
class Deployment:
    """Running servers. Iteration yields their endpoints."""

    subject: Subject
    servers: object  # an Ensemble or a list
    authority: object = None  # the CA's certificate, with TLS

    def __iter__(self):
        for server in self.servers:
            yield Endpoint(server.pid, server.settings["secureClientPort"] if self.authority else server.port, server.log_tail)

    def only(self, role):
        """The "leader" or one "follower"."""
        leader = self.servers.wait_leader()
        return Deployment(self.subject, [self.servers[leader if role == "leader" else leader % 3 + 1]], self.authority)


@contextlib.contextmanager
def run_do_nothing(directory):
    program, port = directory / "do_nothing_server", free_port()
    subprocess.run(["cc", "-O2", "-o", program, DO_NOTHING.program], check=True)
    with subprocess.Popen([program, str(port)], stdout=subprocess.PIPE) as process:
        try:
            if not process.stdout.readline():
                raise SystemExit(f"{program} did not start")
            yield Deployment(DO_NOTHING, [Endpoint(process.pid, port)])
        finally:
            process.kill()


def keep_awake(address, done):
    """Apache ZooKeeper 3.8.0 can hold a request until the next one arrives (ZOOKEEPER-4537), and `paddock bench` sends no pings."""
    while not done.wait(1):
        with contextlib.suppress(Closed, OSError), contextlib.closing(Session(address, socket_timeout=2)) as session:
            while not done.wait(PING_S):
                session.wire.send(struct.pack(">ii", PING_XID, OPS["ping"]))
                while session.wire.readable():
                    session.wire.frame()


@contextlib.contextmanager
def run_servers(subject, setup, directory):
    settings = {**SETTINGS, **subject.settings}
    if setup.servers == 1:
        servers = [Server(subject.program, directory, free_port(), settings)]
    else:
        servers = Ensemble(directory, [subject.program] * setup.servers, settings)
    if setup.make_link:
        route_quorum(servers, setup.make_link)
    if keys := RsaKeys(directory / "keys") if setup.tls else None:
        keys.issue("server", "/CN=localhost")
    done = threading.Event()
    try:
        for server in servers:
            server.jvm_flags = list(subject.jvm_flags)
            if setup.tls:
                server.settings.update({
                    "secureClientPort": free_port(), "secureClientPortAddress": "127.0.0.1", "ssl.clientAuth": "none",
                    "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
                    "ssl.keyStore.location": keys.store("server"), "ssl.trustStore.location": keys.ca})
            server.start(wait=False)
        deployment = Deployment(subject, servers, keys and keys.ca)
        for server, endpoint in zip(servers, deployment, strict=True):
            server.wait_ready(120).wait_listening(endpoint.address)
            if server.is_apache and setup.servers > 1:
                threading.Thread(target=keep_awake, args=(server.address, done), daemon=True).start()
        yield deployment
    finally:
        done.set()
        for server in servers:
            server.kill()


@contextlib.contextmanager
def deploy(subject, setup, options):
    """Yields a new Deployment. Its files are removed unless the benchmark fails."""
    if subject.program == ZOOKEEPER.program:
        fetch_apache()
    directory = Path(tempfile.mkdtemp(dir=options.directory))
    with run_do_nothing(directory) if subject is DO_NOTHING else run_servers(subject, setup, directory) as deployment:
        yield deployment
    shutil.rmtree(directory)


@contextlib.contextmanager
def side_by_side(subjects, setup, options, running=None):
    """Yields a WarmComparison of the subjects. `running` is a Deployment of one of them, which is reused and keeps running."""
    with contextlib.ExitStack() as stack:
        targets = {subject.title: running if running and running.subject is subject
                   else stack.enter_context(deploy(subject, setup, options)) for subject in subjects}
        yield WarmComparison(targets, options.rounds, options.warmer)


@dataclass(frozen=True)
class Load:
    """The arguments of `paddock bench`."""

    ops: str
    connections: int
    inflight: int
    keys: int = 10_000
    size: int = 100
    extra: tuple = ("--keep",)

    def __str__(self):
        return f"{self.ops} {self.connections} x {self.inflight}"

    def run(self, deployment, seconds, keys=None):
        keys_option = () if self.ops == "lock" else ("--keys", str(keys or self.keys))
        return bench(deployment, self.ops, seconds, *keys_option, *self.extra, connections=self.connections,
                     inflight=self.inflight, warmup=0, size=self.size, authority=deployment.authority)

    def warmup_rate(self, deployment, seconds):
        return self.run(deployment, seconds, min(self.keys, WARMUP_KEYS))["ops_per_s"]

    def measure(self, deployment, seconds):
        with ThreadSampler(endpoint.pid for endpoint in deployment) as sampler:
            report = self.run(deployment, seconds)
        if not (rate := report["ops_per_s"]):
            raise SystemExit(f"{self}: no request was answered in {seconds} s")
        shares = sampler.shares(report["began_s"], report["began_s"] + report["seconds"])
        busiest = sorted(shares, key=shares.get, reverse=True)
        serial = shares[busiest[0]]
        return {"per_s": rate, "p50": report["latency_us"]["p50"], "p99": report["latency_us"]["p99"],
                "cpu": sum(shares.values()) * 100, "generator_cpu": report["own_cpu_s"] / report["seconds"] * 100,
                "all_us": sum(shares.values()) / rate * 1e6, "serial_us": serial / rate * 1e6, "ceiling": rate / serial,
                "threads": [(thread_name(thread), shares[thread] / rate * 1e6) for thread in busiest]}


def load_lines(row):
    """Table lines for the figures of Load.measure()."""
    return [(row, "per_s", f"{row}s per second"), (row, "p50", f"{row}s: p50, us"), (row, "p99", f"{row}s: p99, us"),
            (row, "cpu", f"{row}s: CPU of the servers, % of a core"),
            (row, "generator_cpu", f"{row}s: CPU of the load generator, % of a core")]
