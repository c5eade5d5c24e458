"""Runs three servers under a typical load, so that they write a profile: train.py PADDOCKD PADDOCK DIRECTORY

It needs openssl and etcdctl, but no root. The servers listen on free ports of the loopback address. DIRECTORY is emptied first, and
removed after a success.
"""
import contextlib
import http.client
import os
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

HOST = "127.0.0.1"
TIMEOUT_S = 300
PORT_NAMES = ("client", "secure", "quorum", "election", "admin", "etcd", "discovery")
# A user's profile, endpoints or proxy must not lead the load to another server.
ENVIRONMENT = {"PATH": os.environ["PATH"], "PADDOCK_PROFILE": "none", "ETCDCTL_API": "3"}
ENVIRONMENT |= {name: os.environ[name] for name in ("LD_LIBRARY_PATH",) if name in os.environ}

Word = str | int | float | Path


def run(*command: Word, stdin: str = "") -> str:
    done = subprocess.run([str(word) for word in command], input=stdin, env=ENVIRONMENT, text=True, capture_output=True,
                          timeout=TIMEOUT_S, check=False)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))} has exited with {done.returncode}:\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout


@contextlib.contextmanager
def in_background(*command: Word) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen([str(word) for word in command], env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def require_running(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is not None:
        sys.exit(f"{process.args!r} has exited early with {process.returncode}")


def reserve_port(reservations: contextlib.ExitStack) -> int:
    """A bound socket keeps outgoing connections off the port. With SO_REUSEADDR on both, a server can still listen there."""
    holder = reservations.enter_context(socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind((HOST, 0))
    return int(holder.getsockname()[1])


class Server:
    def __init__(self, number: int, program: Path, directory: Path, cleanup: contextlib.ExitStack) -> None:
        self.number = number
        self.program = program
        self.directory = directory / f"server-{number}"
        self.ports = {name: reserve_port(cleanup) for name in PORT_NAMES}
        self.process: subprocess.Popen[bytes] | None = None
        cleanup.callback(self.kill)

    def address(self, port: str = "client") -> str:
        return f"{HOST}:{self.ports[port]}"

    def configure(self, servers: Sequence[Server], keys: Path, settings: dict[str, Word]) -> None:
        self.directory.mkdir(exist_ok=True)
        (self.directory / "myid").write_text(f"{self.number}\n")
        lines: dict[str, Word] = {
            "dataDir": self.directory, "tickTime": 2000, "initLimit": 30, "syncLimit": 15, "maxClientCnxns": 0,
            "paddock.leaderStallMs": 0,  # an election on a busy build machine would fail the load
            "preAllocSize": 16384, "paddock.checkpoint.tailBytes": 16 << 20,
            "clientPort": self.ports["client"], "clientPortAddress": HOST,
            "secureClientPort": self.ports["secure"], "secureClientPortAddress": HOST,
            "admin.serverPort": self.ports["admin"], "admin.serverAddress": HOST, "paddock.etcd.port": self.ports["etcd"],
            "paddock.discovery.httpPort": self.ports["discovery"],
            "ssl.keyStore.location": keys / "key.pem", "ssl.trustStore.location": keys / "certificate.pem",
            "ssl.quorum.keyStore.location": keys / "key.pem", "ssl.quorum.trustStore.location": keys / "certificate.pem",
            **{f"server.{each.number}": f"{each.address('quorum')}:{each.ports['election']}" for each in servers}, **settings}
        (self.directory / "zoo.cfg").write_text("".join(f"{key}={value}\n" for key, value in lines.items()))

    def start(self) -> None:
        with open(self.directory / "server.log", "ab") as log:
            self.process = subprocess.Popen([self.program, self.directory / "zoo.cfg"], env=ENVIRONMENT, stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log)

    def stop(self) -> None:
        """The server writes its profile when it exits."""
        assert self.process is not None
        self.process.terminate()
        if (code := self.process.wait(TIMEOUT_S)) != 0:
            sys.exit(f"server {self.number} has exited with {code}")

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()


class Training:
    def __init__(self, program: Path, shell: Path, directory: Path, cleanup: contextlib.ExitStack) -> None:
        self.shell = shell
        self.directory = directory
        self.servers = [Server(number, program, directory, cleanup) for number in (1, 2, 3)]
        key, certificate = directory / "key.pem", directory / "certificate.pem"
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", 2, "-subj", "/CN=training",
            "-addext", f"subjectAltName=IP:{HOST}", "-keyout", key, "-out", certificate)
        key.write_text(key.read_text() + certificate.read_text())
        self.tls: list[Word] = ["--ca", certificate, "--cert", key]

    def addresses(self, port: str = "client") -> str:
        return ",".join(server.address(port) for server in self.servers)

    def start(self, servers: Sequence[Server], settings: dict[str, Word] | None = None) -> None:
        for server in servers:
            server.configure(self.servers, self.directory, settings or {})
            server.start()
        for server in servers:
            run(self.shell, "-s", server.address(), "-t", TIMEOUT_S // 2, "wait-ready")

    def stop(self) -> None:
        for server in self.servers:
            server.stop()

    def bench(self, options: str, *, addresses: str = "", is_secure: bool = False, seconds: float = 1) -> None:
        addresses = addresses or self.addresses("secure" if is_secure else "client")
        run(self.shell, *(self.tls if is_secure else []), "-s", addresses, "bench", "--warmup", 0, "--duration", seconds,
            *options.split())

    def send_zookeeper_requests(self, is_secure: bool) -> None:
        for server in self.servers:
            address = server.address("secure" if is_secure else "client")
            self.bench("--ops write --keys 100 --connections 1 --inflight 1", addresses=address, is_secure=is_secure)
        with in_background(self.shell, "-s", self.addresses(), "watch", "/") as watch:
            self.bench("--ops create --inflight 4", is_secure=is_secure, seconds=0.5)
            require_running(watch)
        for options in ("--ops write", "--ops read", "--ops mixed --connections 200 --inflight 1",
                        "--ops clickhouse --keys 1000 --connections 5", "--ops lock"):
            self.bench(options, is_secure=is_secure)
        self.bench("--ops mixed --size 200000 --keys 20 --connections 4 --inflight 2", is_secure=is_secure, seconds=0.3)

    def send_shell_commands(self) -> None:
        commands = ("create -p /shell/{0}/a data", "create -e -s /shell/{0}/e-", "get -w /shell/{0}/a", "ls -w /shell/{0}", "stat /shell/{0}",
                    "set /shell/{0}/a more", "getAcl /shell/{0}", "sync /shell", "get --fresh /shell/{0}/a", "deleteall /shell/{0}")
        for server in self.servers:
            run(self.shell, "-s", server.address(), "--stop", stdin="".join(f"{line.format(n)}\n" for n in range(50) for line in commands))
        run(self.shell, "-s", self.addresses(), "backup", self.directory / "backups")

    def send_etcd_requests(self) -> None:
        etcdctl = ("etcdctl", "--command-timeout=60s", "--dial-timeout=60s", f"--endpoints={self.addresses('etcd')}")
        with in_background(*etcdctl, "watch", "--prefix", "") as watch:
            for number in range(10):
                lease = run(*etcdctl, "lease", "grant", 600).split()[1]
                run(*etcdctl, "put", f"--lease={lease}", f"/leased/{number}", "value")
                run(*etcdctl, "lease", "keep-alive", "--once", lease)
                run(*etcdctl, "get", f"/leased/{number}")
                puts = "".join(f"put /keys/{number}/{key} {'v' * 40 * key}x\n" for key in range(100))
                run(*etcdctl, "txn", stdin=f'mod("/leased/{number}") > "0"\n\n{puts}\n\n')
                run(*etcdctl, "get", "--prefix", "/keys/")
                run(*etcdctl, "lease", "revoke", lease)
            require_running(watch)  # the compaction below may cancel it
            # Ten thousand concurrent puts, and then a range delete and a compaction.
            run(*etcdctl, "check", "datascale", "--auto-compact")

    def look_up_services(self) -> None:
        record = """create -p /services/web/{0} '{{"name":"web","id":"{0}","address":"192.0.2.{0}","port":80,"serviceType":"STATIC"}}'\n"""
        run(self.shell, "-s", self.addresses(), "--stop", stdin="".join(map(record.format, range(1, 100))))
        with contextlib.closing(http.client.HTTPConnection(self.servers[0].address("discovery"), timeout=TIMEOUT_S)) as connection:
            for path in ("/v1/health/service/web?passing", "/v1/catalog/service/web", "/v1/catalog/services") * 100:
                connection.request("GET", path)
                if b"web" not in (body := connection.getresponse().read()):
                    sys.exit(f"{path} has returned {body!r}")

    def catch_up(self) -> None:
        """From the leader's memory, from its log, and by a snapshot."""
        late, others = self.servers[0], ",".join(server.address() for server in self.servers[1:])
        for nodes, is_wiped in ((10, False), (300_000, False), (0, True)):
            late.stop()
            self.bench(f"--ops write --keys 10 --nodes {nodes} --keep --root /kept-{nodes}", addresses=others, seconds=0)
            if is_wiped:
                shutil.rmtree(late.directory / "paddock")
            self.start([late])

    def run(self) -> None:
        self.start(self.servers)
        self.send_zookeeper_requests(is_secure=False)
        self.send_shell_commands()
        self.send_etcd_requests()
        self.look_up_services()
        self.catch_up()
        self.stop()
        self.start(self.servers, {"sslQuorum": "true", "paddock.ioThreads": 2, "paddock.followerCommit": "true"})
        self.send_zookeeper_requests(is_secure=True)
        self.stop()


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    program, shell, directory = (Path(word).resolve() for word in sys.argv[1:])
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    began = time.monotonic()
    for number in (signal.SIGHUP, signal.SIGTERM):  # by default they skip the cleanup, and a server survives SIGHUP
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda received, _: sys.exit(128 + received))
    with contextlib.ExitStack() as cleanup:
        Training(program, shell, directory, cleanup).run()
    shutil.rmtree(directory)
    print(f"the training took {time.monotonic() - began:.0f} s")


if __name__ == "__main__":
    main()
