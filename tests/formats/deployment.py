"""Starts the programs of one version on the directories of a sample, and reads everything that they serve.

record.py and stored_formats.py share it, so both use the same configuration and ask the same questions. Stored data
contains addresses, so the ports are fixed, and the caller must have a network namespace of its own.
"""
import contextlib
import importlib
import os
import re
import subprocess
import sys
import time
from pathlib import Path

sys.path[1:1] = [str(Path(__file__).resolve().parents[1] / directory) for directory in (".", "process", "discovery")]
from agent_case import Api
from harness.ensemble import Member
from harness.etcd import PATIENT, end_process, run
from harness.etcd_cases import EVERYTHING, SUPER_PASSWORD
from harness.etcd_entry import EntryMember
from harness.etcd_gateway import EtcdError, Gateway
from harness.http import ask
from kazoo.client import KazooClient

SAMPLES = Path(__file__).resolve().with_name("samples")
SIZES = {"standalone": 1, "ensemble": 3}
EXPORTS = {"dir": "export", "json": "export.json"}  # of /app, by their kind
SESSION_TIMEOUT_MS = 600_000
ETCD_PASSWORD = "sample"
PATIENCE_S = 120
PEER_URL = "http://127.0.0.1:2380"
ENTRY_IDENTITY = {"name": "sample", "initial-advertise-peer-urls": PEER_URL, "initial-cluster": f"sample={PEER_URL}"}


def wait_for(what, happened):
    deadline = time.monotonic() + PATIENCE_S
    while not happened():
        if time.monotonic() > deadline:
            raise AssertionError(f"{what}: not within {PATIENCE_S} s")
        time.sleep(0.02)


def make_original(store):
    """Rewrites PLACE, so that a start does not take the extracted directory for a copy."""
    place = store / "PLACE"
    if place.exists():
        place.write_text(f"paddock-place {run('stat', '--printf', '%.9W', place)}\n")


class Deployment(contextlib.ExitStack):
    """Owns the processes that it starts; close() kills them. `features` names what the sample contains."""

    def __init__(self, programs, directory, features):
        super().__init__()
        self.programs, self.directory, self.features = programs, directory, features

    def server(self, name, number=1, size=1):
        """Returns a server that is not started yet."""
        settings = {"clientPort": 2180 + number, "clientPortAddress": "127.0.0.1", "tickTime": 500, "initLimit": 120,
                    "syncLimit": 60, "maxSessionTimeout": SESSION_TIMEOUT_MS, "preAllocSize": 1024, "reconfigEnabled": "false"}
        if size > 1:
            settings |= {f"server.{peer}": f"127.0.0.1:{2880 + peer}:{3880 + peer}" for peer in range(1, size + 1)}
            settings["dataLogDir"] = self.directory / name / str(number) / "log"
        if "history" in self.features:
            settings["paddock.history.hours"] = 1_000_000  # a sample must not expire
        if "backups" in self.features:
            settings |= {"admin.enableServer": "true", "admin.serverPort": 8080 + number, "admin.rateLimiterIntervalInMS": 0}
        if "etcd" in self.features:
            settings |= {"paddock.etcd.port": 2370 + number, "paddock.etcd.bcryptCost": 4, **PATIENT}
        server = Member(number, self.programs / "paddockd", self.directory / name / str(number), settings)
        self.callback(server.kill)
        return server

    def start(self, name, settings=None):
        """Returns the servers of the directory `name`, once they serve."""
        size = SIZES.get(name, 1)
        servers = [self.server(name, number, size) for number in range(1, size + 1)]
        for server in servers:
            server.settings |= settings or {}
            server.start()
        return [server.wait_ready(PATIENCE_S) for server in servers]

    def paddock(self, server, *words):
        address = ["-s", f"127.0.0.1:{server.port}"] if server else []
        return run(self.programs / "paddock", *address, *words,
                   env={"PATH": os.environ["PATH"], "HOME": str(self.directory), "PADDOCK_PASSWORD": SUPER_PASSWORD})

    def connect(self, server, **options):
        """Returns a connection of the Python package that was built with the programs."""
        sys.path.insert(0, str(self.programs.parent / "python"))
        return importlib.import_module("paddock").connect(f"127.0.0.1:{server.port}", session_timeout=PATIENCE_S, **options)

    def start_agent(self, server, name="agent"):
        api = Api(8500)
        self.callback(end_process, subprocess.Popen(
            [self.programs / "paddock", "-s", f"127.0.0.1:{server.port}", "agent", "--listen", f"127.0.0.1:{api.port}",
             "--node", "sample", "--advertise", "127.0.0.1", "--data-dir", self.directory / name / "files"]))
        wait_for("the agent", lambda: api.answers("session/list"))
        return api

    def start_entry_point(self, name="entry-point", *flags):
        """Returns the port of a member that is started with etcd's flags, in the directory `name`."""
        client = "http://127.0.0.1:2379"
        member = EntryMember(self.programs / "paddockd", self.directory / name, ENTRY_IDENTITY | {
            "data-dir": "data", "listen-client-urls": client, "advertise-client-urls": client, "listen-peer-urls": PEER_URL})
        member.command += ["--etcd", *flags]
        member.log_path.unlink(missing_ok=True)
        member.start()
        self.callback(end_process, member.process)
        wait_for("the entry point", lambda: not member.is_running or "ready to serve client requests" in member.log())
        assert member.is_running, member.log()
        return 2379


@contextlib.contextmanager
def super_user(server):
    client = KazooClient(f"127.0.0.1:{server.port}", timeout=PATIENCE_S, auth_data=[("digest", f"super:{SUPER_PASSWORD}")])
    client.start(PATIENCE_S)
    try:
        yield client
    finally:
        client.stop()
        client.close()


def etcd_client(port):
    """Waits until the port serves, and logs in as root if authentication is enabled."""
    gateway = Gateway(("127.0.0.1", port))

    def is_ready():
        with contextlib.suppress(OSError):
            return gateway.http("GET", "/health")[0] == 200
        return False
    wait_for("the etcd port", is_ready)
    try:
        gateway.range("any")
    except EtcdError:
        return gateway.login("root", ETCD_PASSWORD)
    return gateway


def read_znodes(server):
    """Returns {path: its data, ACL and stat}. Of the server's own nodes, it includes only the quotas."""
    nodes = {}
    with super_user(server) as client:
        client.sync("/")
        paths = [f"{parent}/{name}" for parent in ("", "/zookeeper/quota") for name in client.get_children(parent or "/")]
        paths.remove("/zookeeper")
        for path in paths:
            data, stat = client.get(path)
            acl = [f"{entry.id.scheme}:{entry.id.id}:{entry.perms}" for entry in client.get_acls(path)[0]]
            nodes[path] = {"data": None if data is None else data.decode("latin-1"), "acl": acl, **stat._asdict()}
            paths.extend(f"{path}/{name}" for name in client.get_children(path))
    return nodes


def read_scrub_time(server):
    port = server.settings["admin.serverPort"]
    server.wait_listening(("127.0.0.1", port))
    metrics = ask(port, "/metrics").text
    return float(re.search(r"^paddock_last_scrub_timestamp_seconds (\S+)", metrics, re.MULTILINE)[1])


def read_keyspace(etcd):
    """Returns the part of etcd's state that a restore keeps."""
    leases = [etcd.call("lease/timetolive", lease | {"keys": True}) for lease in etcd.call("lease/leases")["leases"]]
    return {
        "keys": etcd.call("kv/range", EVERYTHING)["kvs"],
        "leases": {lease["ID"]: [lease["grantedTTL"], lease.get("keys")] for lease in leases},
        "users": {name: etcd.call("auth/user/get", {"name": name})["roles"] for name in etcd.call("auth/user/list")["users"]},
        "roles": {name: etcd.call("auth/role/get", {"role": name}).get("perm") for name in etcd.call("auth/role/list")["roles"]},
        "needs_login": etcd.token is not None,
    }


def read_etcd(etcd):
    """Returns the keyspace, the cluster's identity, and the keys or the error at each revision."""
    def keys_at(revision):
        try:
            return etcd.call("kv/range", EVERYTHING | {"revision": revision}).get("kvs")
        except EtcdError as error:
            return error.message
    header = etcd.range("any")["header"]
    return {"keyspace": read_keyspace(etcd), "cluster_id": header["cluster_id"],
            "revisions": [keys_at(revision) for revision in range(1, header["revision"] + 1)]}


def read_member(etcd):
    """Unlike read_etcd(), this skips the earlier revisions, of which a forced recovery adds a billion."""
    header = etcd.range("any")["header"]
    return {"keyspace": read_keyspace(etcd), "cluster_id": header["cluster_id"], "revision": header["revision"],
            "members": etcd.call("cluster/member/list")["members"]}


def add_learner(etcd):
    """Returns the id of a learner that is never started."""
    return int(etcd.call("cluster/member/add", {"peerURLs": ["http://127.0.0.1:2390"], "isLearner": True})["member"]["ID"])


def read_dead_host(deployment):
    """Asks a server, because an agent would remove the host once the sample is 72 hours old."""
    api = Api(8501)
    deployment.start("dead-host", {"paddock.discovery.httpPort": api.port})
    wait_for("the dead host", lambda: api.answers("health/service/web") and not api.ok("GET", "health/service/web?passing"))
    (instance,) = api.ok("GET", "health/service/web")
    return {"node": instance["Node"]["Node"], "port": instance["Service"]["Port"], "tags": instance["Service"]["Tags"],
            "checks": {check["CheckID"]: check["Status"] for check in instance["Checks"]}}


def read_agent(api):
    return {path: api.ok("GET", path) for path in ("kv/?recurse", "session/list", "agent/services")} | {
        "checks": sorted(api.ok("GET", "agent/checks"))}
