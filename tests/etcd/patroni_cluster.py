#!/usr/bin/python3
"""Patroni with two PostgreSQL nodes keeps its state on three servers: bootstrap, switchover and failover.

  patroni_cluster.py SERVER [--directory DIR]      SERVER is a paddockd, or `etcd`

Each node runs in namespaces of its own. There it is not root, which PostgreSQL refuses, and one kill ends all its processes.
"""
import json
import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PORTS, end_process, fetch, skip, start_cluster
from harness.etcd_gateway import Gateway
from harness.servers import free_port

PATRONI_VERSION = "4.1.5"
OWN_HOST = ["unshare", "--map-user=65534", "--map-group=65534", "--ipc", "--pid", "--mount-proc", "--kill-child"]
TIMES = {"ttl": 20, "loop_wait": 1, "retry_timeout": 9}  # Patroni accepts no shorter ttl
PATIENCE_S = 180


def postgres_directory():
    found = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"))
    if not found:
        skip("this test needs Debian's PostgreSQL server: apt-get install postgresql")
    return found[-1].parent


class Node:
    """Owns the processes of one Patroni and its PostgreSQL."""

    def __init__(self, directory, name, endpoints):
        self.name, self.port = name, free_port(*PORTS)
        self.api = Gateway(("127.0.0.1", free_port(*PORTS)))
        api, database = f"127.0.0.1:{self.api.address[1]}", f"127.0.0.1:{self.port}"
        configuration = directory / f"{name}.yml"
        configuration.write_text(json.dumps({
            "scope": "shop", "name": name, "restapi": {"listen": api, "connect_address": api}, "watchdog": {"mode": "off"},
            "etcd3": {"hosts": endpoints, "username": "patroni", "password": "password"},
            "bootstrap": {"dcs": TIMES, "initdb": ["no-sync", {"locale": "C"}, {"encoding": "UTF8"}]},
            "postgresql": {
                "listen": database, "connect_address": database, "data_dir": str(directory / name),
                "bin_dir": str(postgres_directory()), "pgpass": str(directory / f"{name}.pgpass"),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                "basebackup": ["no-sync", {"checkpoint": "fast"}],
                "pg_hba": ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
                "parameters": {"fsync": "off", "shared_buffers": "16MB", "unix_socket_directories": "",
                               "dynamic_shared_memory_type": "mmap"}}}))
        self.log_path = directory / f"{name}.log"
        environment = os.environ | {"PYTHONPATH": str(fetch("patroni", PATRONI_VERSION)), "HOME": str(directory)}
        with open(self.log_path, "wb") as log:
            self.process = subprocess.Popen([*OWN_HOST, "/usr/bin/python3", "-m", "patroni", configuration], cwd=directory,
                                            env=environment, stdout=log, stderr=log)

    def has_role(self, role):
        assert self.process.poll() is None, f"Patroni has exited:\n{self.log_path.read_text()[-3000:]}"
        try:
            return self.api.http("GET", f"/{role}")[0] == 200
        except OSError:
            return False

    def sql(self, statement):
        """Returns the output, or None after an error."""
        done = subprocess.run([postgres_directory() / "psql", "-XAt", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres",
                               "-c", statement], capture_output=True, text=True, timeout=60, check=False)
        return done.stdout.strip() if done.returncode == 0 else None


class Patroni(cases.ServerCase):
    def start_node(self, name):
        node = Node(self.directory, name, self.cluster.endpoints())
        self.addCleanup(end_process, node.process)
        return node

    def wait(self, what, happened):
        self.cluster.wait_for(what, happened, PATIENCE_S, pause_s=0.25)

    def assert_replicates(self, primary, replica, order):
        self.wait(f"{primary.name} as the primary", lambda: primary.has_role("primary"))
        self.wait(f"{replica.name} as a replica", lambda: replica.has_role("replica"))
        self.wait("a write", lambda: primary.sql(f"create table if not exists order_{order} as select {order}"))
        self.wait("replication", lambda: replica.sql(f"table order_{order}") == str(order))

    def stored(self, number, key):
        return self.cluster.gateway(number).login("patroni", "password").get(f"/service/shop/{key}")

    def test_bootstrap_switchover_and_failover_while_leaders_are_killed(self):
        self.cluster = start_cluster(self, cases.options.server)
        self.cluster.gateway().add_user("patroni", "password", "/service/")
        self.cluster.gateway().enable_auth("secret")
        first = self.start_node("first")
        self.wait("the bootstrap", lambda: first.has_role("primary"))
        second = self.start_node("second")
        self.assert_replicates(first, second, 1)

        survivor = self.cluster.others(self.cluster.kill_leader())[0]
        self.assert_replicates(first, second, 2)
        # Patroni refuses a switchover until the candidate has published its state.
        switchover = json.dumps({"leader": "first", "candidate": "second"})
        self.wait("a switchover", lambda: second.has_role("primary") or first.api.http("POST", "/switchover", switchover)[0] == 200)
        self.assert_replicates(second, first, 3)
        self.assertEqual(self.stored(survivor, "leader"), "second")

        self.cluster.start().wait_etcd()
        end_process(second.process)
        survivor = self.cluster.others(self.cluster.kill_leader())[0]
        self.wait("a failover", lambda: first.has_role("primary") and first.sql("select pg_is_in_recovery()") == "f")
        self.assertEqual(self.stored(survivor, "leader"), "first")
        self.assertEqual(first.sql("insert into order_3 values (4)"), "INSERT 0 1")
        self.assertEqual(first.sql("select sum(n) from (table order_1 union table order_2 union table order_3) as orders(n)"), "10")


if __name__ == "__main__":
    cases.parse()
    postgres_directory()
    if subprocess.run([*OWN_HOST, "true"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
        skip("namespaces are not allowed here")
    fetch("patroni", PATRONI_VERSION)
    cases.run()
