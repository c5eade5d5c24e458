"""Patroni with PostgreSQL. Each node runs in namespaces of its own. There it is not root, which PostgreSQL refuses, and one kill
ends all its processes."""
import json
import os
import subprocess
import sys
from pathlib import Path

from .etcd import fetch, skip
from .etcd_gateway import Gateway
from .servers import free_port

PATRONI_VERSION = "5.0.0"
OWN_HOST = ["unshare", "--map-user=65534", "--map-group=65534", "--ipc", "--pid", "--mount-proc", "--kill-child"]
TIMES = {"ttl": 20, "loop_wait": 1, "retry_timeout": 9}  # Patroni accepts no shorter ttl


def postgres_directory():
    found = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"))
    if not found:
        skip("this test needs Debian's PostgreSQL server: apt-get install postgresql")
    return found[-1].parent


class Node:
    """Owns the processes of one Patroni and its PostgreSQL."""

    def __init__(self, directory, name, store):
        """`store`: the section of the configuration that names the coordination service."""
        self.name, self.port = name, free_port()
        self.api = Gateway(("127.0.0.1", free_port()))
        api, database = f"127.0.0.1:{self.api.address[1]}", f"127.0.0.1:{self.port}"
        configuration = directory / f"{name}.yml"
        configuration.write_text(json.dumps({
            "scope": "shop", "name": name, "restapi": {"listen": api, "connect_address": api}, "watchdog": {"mode": "off"},
            **store,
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
        package = fetch("patroni", PATRONI_VERSION)
        environment = os.environ | {"PYTHONPATH": str(package), "HOME": str(directory)}
        # As process 1, Patroni starts a child through multiprocessing's fork server, which cannot load the main module of `-m patroni`.
        with open(self.log_path, "wb") as log:
            self.process = subprocess.Popen([*OWN_HOST, sys.executable, package / "bin/patroni", configuration], cwd=directory,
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


def require_patroni():
    """Skips the test program unless Patroni can run here."""
    postgres_directory()
    if subprocess.run([*OWN_HOST, "true"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
        skip("namespaces are not allowed here")
    fetch("patroni", PATRONI_VERSION)
