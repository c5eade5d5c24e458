"""Clusters that serve the etcd API, Paddock's and real etcd's, and the outside programs that use them.

Both kinds of cluster have the same methods, so that a test can be proved against etcd. etcd_gateway.py has the client.
"""
import contextlib
import fcntl
import functools
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

from . import ONLINE
from .ensemble import Ensemble
from .etcd_gateway import EtcdError, Gateway
from .links import route_quorum
from .servers import free_port

TOP = Path(__file__).resolve().parents[2]
ETCD = "etcd"  # in place of the path of a paddockd: the reference server
ETCD_VERSION = "3.7.5"
PATIENT = {"paddock.etcd.requestTimeoutMs": 60000}  # settings for a test that must pass on a machine that stalls
SKIPPED = 77


def skip(reason):
    print(f"skipped: {reason}", flush=True)
    sys.exit(SKIPPED)


@contextlib.contextmanager
def _locked_cache(name):
    """Yields the cache directory. Tests that run at the same time build each program once."""
    cache = Path(os.environ.get("PADDOCK_CACHE", Path.home() / ".cache/paddock"))
    cache.mkdir(parents=True, exist_ok=True)
    with open(cache / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield cache


@functools.cache
def fetch(peer, version):
    """Returns the directory of a peer of scripts/fetch-peer, or skips the test program."""
    with _locked_cache(peer):
        done = subprocess.run([TOP / "scripts/fetch-peer", peer, version], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode == SKIPPED:
        skip(f"this test needs {peer} {version}")
    done.check_returncode()
    return Path(done.stdout.strip())


def etcd_program(name):
    """Returns the path of etcd, etcdctl or etcdutl."""
    return fetch("etcd", ETCD_VERSION) / name


@functools.cache
def _go_program(name, directory):
    """Builds the Go module in tests/etcd/`directory` if it has changed, and returns the path of its program."""
    etcd_program("etcd")  # has downloaded and compiled the libraries
    if not shutil.which("go"):
        skip("this test needs Go")
    source = TOP / "tests/etcd" / directory
    with _locked_cache(name) as cache:
        program = cache / name
        if subprocess.run([ONLINE, "go", "mod", "download"], cwd=source, check=False).returncode != 0:
            skip(f"the Go modules of {name} cannot be downloaded")
        subprocess.run([ONLINE, "go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "."], cwd=source,
                       env=os.environ | {"CGO_ENABLED": "0"}, check=True)
    return program


def driver():
    """Returns the path of the tests' Go client."""
    return _go_program("etcd-driver", "driver")


def kubernetes_storage():
    """Returns the path of the program that runs Kubernetes' storage layer."""
    return _go_program("kubernetes-storage", "kubernetes_storage")


def run(*command, stdin="", timeout=300, **options):
    """Returns the output of a command that must succeed."""
    done = subprocess.run(list(map(str, command)), input=stdin, capture_output=True, text=True, timeout=timeout, check=False,
                          **options)
    assert done.returncode == 0, f"{' '.join(map(str, command))} exited with {done.returncode}:\n{done.stdout}{done.stderr}"
    return done.stdout


def end_process(process):
    process.kill()
    process.wait()


class _EtcdPorts:
    """The interface of both kinds of cluster. Servers are numbered from 1, and `etcd_addresses` maps the numbers to (host, port)."""

    tls_context = None  # of gateway()

    def endpoints(self, *numbers, scheme=""):
        """Returns the comma-separated endpoints of these servers, or of all."""
        addresses = [self.etcd_addresses[number] for number in numbers or self.etcd_addresses]
        return ",".join(f"{scheme}{host}:{port}" for host, port in addresses)

    def urls(self):
        return self.endpoints(scheme="https://" if self.tls_context else "http://")

    def gateway(self, number=1, **options):
        return Gateway(self.etcd_addresses[number], **{"context": self.tls_context, **options})

    def etcdctl(self, *arguments, stdin=""):
        return run(etcd_program("etcdctl"), "--endpoints", self.endpoints(), "--dial-timeout=60s", "--command-timeout=60s",
                   *arguments, stdin=stdin)

    def others(self, number):
        return [other for other in self.etcd_addresses if other != number]

    def wait_for(self, what, happened, seconds=60, pause_s=0.05):
        """Returns the first true result of `happened`."""
        deadline = time.monotonic() + seconds
        while not (result := happened()):
            self.complain_of_the_dead()
            if time.monotonic() > deadline:
                raise AssertionError(f"{what}: not within {seconds} s\n{self.describe()}")
            time.sleep(pause_s)
        return result

    def wait_etcd(self, *numbers):
        """Waits until these servers, or all, answer a linearizable read."""
        for number in numbers or self.etcd_addresses:
            self.wait_for(f"the etcd port of server {number}", functools.partial(self._answers, number), 120)
        return self

    def _answers(self, number):
        try:
            self.gateway(number, timeout=10).range("ready")
        except EtcdError as error:
            return error.message == "etcdserver: user name is empty"
        except OSError:
            return False
        return True

    def wait_members(self):
        """Waits until every server knows the URLs of all. A server announces its URL after its start."""
        def is_complete(number):
            return all("clientURLs" in member for member in self.gateway(number).call("cluster/member/list")["members"])
        self.wait_for("the URLs of all members", lambda: all(map(is_complete, self.etcd_addresses)))

    def kill_leader(self):
        """Returns the number of the killed server, once the others have elected a new leader."""
        leader = self.wait_leader()
        self.kill(leader)
        self.wait_leader()
        return leader


class EtcdEnsemble(_EtcdPorts, Ensemble):
    """An Ensemble whose servers have an etcd port. `with_port`: their numbers, if only some have one."""

    def __init__(self, directory, kinds, settings=None, with_port=None, **options):
        super().__init__(directory, kinds, settings, **options)
        self.etcd_addresses = {}
        for number in with_port or self.members:
            self.open_port(number)

    def open_port(self, number):
        """Takes effect at the next start of that server."""
        self[number].settings["paddock.etcd.port"] = port = free_port()
        self.etcd_addresses[number] = (self[number].address[0], port)

    def use_tls(self, keys, server, client):
        """Before the start: the etcd ports require TLS and a certificate. `server` and `client` are names in `keys`."""
        for member in self:
            member.settings |= {"paddock.etcd.ssl.keyStore.location": keys.store(server),
                                "paddock.etcd.ssl.trustStore.location": keys.ca}
        self.tls_context = keys.context(client)
        return self


class _EtcdMember:
    def __init__(self, command, directory):
        self.command = command
        self.log_path = directory / "server.log"
        self.process = None
        directory.mkdir(parents=True, exist_ok=True)

    @property
    def pid(self):
        return self.process.pid

    @property
    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def start(self):
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self):
        if self.process is not None:
            end_process(self.process)

    def log_tail(self, lines=10):
        return "\n".join(self.log_path.read_text(errors="replace").splitlines()[-lines:])


class EtcdCluster(_EtcdPorts):
    """Real etcd. `flags` are added to each server's command. `hosts` are as for Ensemble. With `make_link`, the servers
    reach each other through the relays that it returns (links.py)."""

    def __init__(self, directory, count=1, flags=(), hosts=None, make_link=None):
        hosts = dict(enumerate(hosts or [("127.0.0.1", ())] * count, 1))
        self.etcd_addresses = {number: (host, free_port()) for number, (host, _) in hosts.items()}
        bound = {number: (host, free_port()) for number, (host, _) in hosts.items()}
        peers = {number: f"http://{host}:{make_link((host, port)).port if make_link else port}"
                 for number, (host, port) in bound.items()}
        self.members = {}
        for number, (host, wrapper) in hosts.items():
            own, url = Path(directory) / f"etcd{number}", self.endpoints(number, scheme="http://")
            self.members[number] = _EtcdMember([
                *wrapper, etcd_program("etcd"), f"--name={number}", f"--data-dir={own / 'data'}", "--log-level=warn",
                f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
                f"--listen-peer-urls=http://{host}:{bound[number][1]}", f"--initial-advertise-peer-urls={peers[number]}",
                "--initial-cluster=" + ",".join(f"{name}={peer}" for name, peer in peers.items()), *flags], own)

    def __getitem__(self, number):
        return self.members[number]

    def __iter__(self):
        return iter(self.members.values())

    def start(self, *numbers, wait=True):
        for number in numbers or self.members:
            if not self[number].is_running:
                self[number].start()
        return self.wait_etcd(*numbers) if wait else self

    def kill(self, *numbers):
        for number in numbers or self.members:
            self[number].kill()

    def complain_of_the_dead(self):
        for member in self:
            assert member.is_running or member.process is None or member.process.returncode < 0, member.log_tail()

    def describe(self):
        return "\n".join(f"--- etcd {number}\n{member.log_tail()}" for number, member in self.members.items())

    def wait_leader(self, among=None):
        def find():
            for number in among or self.members:
                with contextlib.suppress(OSError):  # unlike Status, the metrics need no token
                    if b"\netcd_server_is_leader 1" in self.gateway(number).http("GET", "/metrics")[1]:
                        return number
            return None
        return self.wait_for("a leader", find, pause_s=0.2)


def make_cluster(program, directory, count=3, settings=None, hosts=None, make_link=None):
    """Returns a cluster that is not started yet. `program` is a paddockd, to which `settings` apply, or ETCD."""
    if str(program) == ETCD:
        return EtcdCluster(directory, count, hosts=hosts, make_link=make_link)
    # As with etcd's flags, a follower answers a write before the leader commits it.
    ensemble = EtcdEnsemble(directory, [program] * count, {"paddock.followerCommit": "true"} | (settings or {}), hosts=hosts)
    if make_link:
        route_quorum(ensemble, make_link)
    return ensemble


def start_cluster(case, program, count=3, name="cluster", **options):
    """Starts a cluster in the directory of a ServerCase, which kills it at its end."""
    cluster = make_cluster(program, case.directory / name, count, **options)
    case.addCleanup(cluster.kill)
    return cluster.start().wait_etcd()


def grpc_bridge(case, endpoint):
    """Returns a Gateway whose calls reach `endpoint` as gRPC, through etcd's own gateway code."""
    process = subprocess.Popen([driver(), "bridge", "--endpoints", endpoint], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    case.addCleanup(end_process, process)
    return Gateway(("127.0.0.1", json.loads(process.stdout.readline())["port"]))
