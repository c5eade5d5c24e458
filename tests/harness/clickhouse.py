"""ClickHouse's own engine and ZooKeeper client, from the Python package chdb-core, in a process of its own."""
import json
import os
import select
import subprocess
import sys

from .etcd import fetch

CHDB_VERSION = "26.12.0"
_CONFIGURATION = """<clickhouse>
<zookeeper>
  {nodes}<zookeeper_load_balancing>in_order</zookeeper_load_balancing>
  <session_timeout_ms>30000</session_timeout_ms><operation_timeout_ms>30000</operation_timeout_ms>
</zookeeper>
<allow_experimental_transactions>1</allow_experimental_transactions>
<keeper_map_path_prefix>/maps</keeper_map_path_prefix>
<send_crash_reports><enabled>false</enabled></send_crash_reports>
</clickhouse>"""
# One line of JSON in each direction per statement. The library can abort while it shuts down, so it is never shut down.
_PROGRAM = """
import json, os, sys
from chdb import _chdb
connection = _chdb.connect("file:db?config-file=clickhouse.xml")
for line in sys.stdin:
    try:
        response = {"rows": connection.query(json.loads(line), "CSV").bytes().decode().strip()}
    except Exception as error:
        response = {"error": str(error)}
    print(json.dumps(response), flush=True)
os._exit(0)
"""


class QueryFailed(Exception):
    pass


def require_clickhouse():
    """Returns the directory of the package, or skips the test program."""
    return fetch("chdb-core", CHDB_VERSION)


class ClickHouse:
    """Owns its process, not its directory. It connects to the first of `addresses` that responds, when a statement first needs it."""

    def __init__(self, directory, addresses):
        directory.mkdir(parents=True, exist_ok=True)
        nodes = "".join(f"<node><host>{host}</host><port>{port}</port></node>" for host, port in addresses)
        (directory / "clickhouse.xml").write_text(_CONFIGURATION.format(nodes=nodes))
        self.log_path = directory / "clickhouse.log"
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen([sys.executable, "-c", _PROGRAM], cwd=directory, text=True, stdin=subprocess.PIPE,
                                            stdout=subprocess.PIPE, stderr=log,
                                            env=os.environ | {"PYTHONPATH": str(require_clickhouse())})

    def submit(self, statement):
        print(json.dumps(statement), file=self.process.stdin, flush=True)

    def result(self, seconds=180):
        """Returns the rows of the submitted statement as CSV, or raises QueryFailed."""
        answered = select.select([self.process.stdout], [], [], seconds)[0]
        line = self.process.stdout.readline() if answered else ""
        assert line, f"ClickHouse does not respond (exit code {self.process.poll()}):\n{self.log_path.read_text()[-3000:]}"
        response = json.loads(line)
        if "error" in response:
            raise QueryFailed(response["error"])
        return response["rows"]

    def sql(self, *statements):
        """Returns the rows of the last statement."""
        for statement in statements:
            self.submit(statement)
            rows = self.result()
        return rows

    def kill(self):
        self.process.kill()
        self.process.wait()
