"""The common base of the tests of service discovery."""
import http.server
import subprocess
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, missing
from harness.discovery import PendingQuery
from harness.ensemble import Ensemble
from harness.servers import free_port
from kazoo.client import KazooClient

FAST_CHECKS = ("--check-interval", "50ms", "--check-timeout", "30s")


def parse(*more):
    cases.parse(("--shell", {"type": Path, "required": True}), *more)


class Backend(http.server.ThreadingHTTPServer):
    """A service that answers with its name. `status` is that of /health."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.server.last_headers = self.headers
            is_redirect = self.path == "/moved"
            self.send_response(302 if is_redirect else self.server.status if self.path == "/health" else 200)
            if is_redirect:
                self.send_header("Location", self.server.location)
            self.send_header("Content-Length", str(len(self.server.name)))
            self.end_headers()
            self.wfile.write(self.server.name.encode())

        def log_message(self, *_):
            pass

    def __init__(self, name, address="127.0.0.1", tls=None):
        super().__init__((address, 0), self.Handler)
        self.name, self.status, self.location, self.last_headers = name, 200, "health", {}
        self.address, self.port = self.server_address
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"http{'s' if tls else ''}://{self.address}:{self.port}"
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def handle_error(self, *_):
        """Checkers and proxies hang up as they like."""

    def close(self):
        self.shutdown()
        self.server_close()


class DiscoveryCase(cases.ServerCase):
    @staticmethod
    def add_ports(server):
        server.http_port = server.settings["paddock.discovery.httpPort"] = free_port()
        server.dns_port = None  # resolve() then skips the rest of the case
        if missing.has_dns(server.program):
            server.dns_port = server.settings["paddock.discovery.dnsPort"] = free_port()
        return server

    def start(self, settings=None):
        self.server = self.add_ports(self.make_server({"paddock.idlePollUs": 0, **(settings or {})})).start()
        self.servers = f"127.0.0.1:{self.server.port}"
        return self.server

    def start_ensemble(self, settings=None):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"paddock.idlePollUs": 0, **(settings or {})})
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            self.add_ports(member)
        self.servers = ",".join(f"127.0.0.1:{member.port}" for member in ensemble)
        return ensemble.start()

    def client(self, servers=None, **options):
        client = KazooClient(servers or self.servers, timeout=30, **options)
        client.start(60)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client

    def backend(self, *arguments, **options):
        backend = Backend(*arguments, **options)
        self.addCleanup(backend.close)
        return backend

    def get(self, path, server=None):
        """The index and the JSON value."""
        status, index, value = PendingQuery((server or self.server).http_port, f"/v1/{path}").result()
        self.assertEqual(status, 200, value)
        return index, value

    def health(self, name, server=None, query=""):
        """The status of each instance, by id."""
        entries = self.get(f"health/service/{name}?{query}", server)[1]
        return {entry["Service"]["ID"]: entry["Checks"][0]["Status"] for entry in entries}

    def wait_equal(self, read, expected, seconds=60):
        try:
            self.wait_for("", lambda: read() == expected, seconds)
        except AssertionError:
            self.assertEqual(read(), expected)

    def spawn(self, name, command, **options):
        """Its output goes to the file `process.log`, unless `options` say otherwise."""
        path = self.directory / f"{name}.log"
        with open(path, "ab") as log:
            process = subprocess.Popen([str(word) for word in command],
                                       **{"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log, "cwd": self.directory, **options})
        process.log = path
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def shell_command(self, *words, options=()):
        return [str(word) for word in (cases.options.shell.resolve(), "-s", self.servers, "-t", "60", *options, "service", *words)]

    def register(self, name, identifier, *more, address="127.0.0.1", port=8080, options=()):
        words = ("register", name, "--id", identifier, "--address", address, "--port", port, *more)
        return self.spawn(f"{name}-{identifier}", self.shell_command(*words, options=options))
