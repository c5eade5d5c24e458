#!/usr/bin/env python3
"""ClickHouse continues on another ensemble after `paddock import`, and loses nothing.

  clickhouse_import.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import contextlib
import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.clickhouse import ClickHouse, require_clickhouse
from harness.ensemble import Ensemble
from harness.etcd import end_process, fetch, run
from harness.http import ask
from harness.keeper import ENABLED, OrdinarySession, create
from harness.servers import free_port

PATIENCE_S = 180
SERVER_CONFIGURATION = """<yandex>
<logger><level>warning</level><console>1</console></logger>
<listen_host>127.0.0.1</listen_host><http_port>{http}</http_port><tcp_port>{tcp}</tcp_port>
<interserver_http_host>127.0.0.1</interserver_http_host><interserver_http_port>{peers}</interserver_http_port>
<path>{directory}/data/</path><mark_cache_size>10000000</mark_cache_size><timezone>UTC</timezone>
<zookeeper><node><host>127.0.0.1</host><port>{zookeeper}</port></node></zookeeper>
<profiles><default/></profiles><quotas><default/></quotas>
<users><default><password/><networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota></default></users>
</yandex>"""


class ExactCounters(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.source = self.make_server(ENABLED | {"maxSessionTimeout": 10000}).start()

    def move(self):
        """Returns a server of the new ensemble that has copied the import from another one."""
        ensemble = Ensemble(self.directory / "new", [cases.options.server] * 3, ENABLED | {"syncLimit": 150, "initLimit": 150})
        self.addCleanup(ensemble.kill)
        self.wait_for("the end of the sessions", lambda: int(self.source.metrics()["ephemerals_count"]) == 0, PATIENCE_S)
        run(cases.options.shell, "-s", f"127.0.0.1:{self.source.port}", "import", "--data-dir", ensemble[1].settings["dataDir"])
        self.source.kill()
        ensemble.start().wait_leader()
        return ensemble[3]

    def start_server(self, zookeeper):
        root, self.http = fetch("clickhouse", "18.16"), free_port()
        directory = self.directory / "clickhouse"
        directory.mkdir(exist_ok=True)
        config = directory / "config.xml"
        config.write_text(SERVER_CONFIGURATION.format(http=self.http, tcp=free_port(), peers=free_port(), directory=directory,
                                                      zookeeper=zookeeper.port))
        libraries = ":".join({str(path.parent) for path in root.rglob("lib*.so*")})
        with open(directory / "log", "ab") as log:
            process = subprocess.Popen([root / "usr/sbin/clickhouse-server", f"--config-file={config}"], cwd=directory, stdout=log,
                                       stderr=log, env=os.environ | {"LD_LIBRARY_PATH": libraries})
        self.addCleanup(end_process, process)

        def is_writable():
            assert process.poll() is None, (directory / "log").read_text()[-3000:]
            with contextlib.suppress(OSError):
                return self.sql("SELECT sum(is_readonly) FROM system.replicas") in ("", "0")
        self.wait_for("ClickHouse", is_writable, PATIENCE_S)
        return process

    def sql(self, statement):
        response = ask(self.http, "/", "POST", statement)
        self.assertEqual(response.status, 200, response.text)
        return response.text.strip()

    def insert_and_merge(self, numbers):
        for number in numbers:
            self.sql(f"INSERT INTO {'ab'[number % 2]} VALUES ({number})")
        for table in "ab":
            self.sql(f"SYSTEM SYNC REPLICA default.{table}")
        self.sql("OPTIMIZE TABLE a")
        for table in "ab":
            self.assertEqual(self.sql(f"SELECT n FROM {table} ORDER BY n").split(), list(map(str, range(numbers.stop))))

    def test_replicated_inserts_continue(self):
        process = self.start_server(self.source)
        for table in "ab":
            self.sql(f"CREATE TABLE {table} (n UInt64) ENGINE=ReplicatedMergeTree('/tables/t', '{table}') ORDER BY n")
        self.insert_and_merge(range(20))
        process.terminate()
        process.wait(PATIENCE_S)
        self.start_server(self.move())
        self.sql("INSERT INTO a VALUES (19)")  # a duplicate, which only the imported block hashes reveal
        self.insert_and_merge(range(20, 30))

    def start_library(self, zookeeper):
        clickhouse = ClickHouse(self.directory / "chdb", [zookeeper.address])
        self.addCleanup(clickhouse.kill)
        clickhouse.sql("SET async_insert=0", "CREATE DATABASE IF NOT EXISTS d ENGINE=Atomic",
                       "CREATE TABLE IF NOT EXISTS d.rows (id UInt64) ENGINE=MergeTree ORDER BY id",
                       "CREATE TABLE IF NOT EXISTS d.map (id UInt64, v String) ENGINE=KeeperMap('/map') PRIMARY KEY id")
        for _ in range(5):
            serial = clickhouse.sql("SELECT generateSerialID('ids')")
            clickhouse.sql("BEGIN TRANSACTION", f"INSERT INTO d.rows VALUES ({serial})", "COMMIT",
                           "BEGIN TRANSACTION", "INSERT INTO d.rows VALUES (1000)", "ROLLBACK", f"INSERT INTO d.map VALUES ({serial}, '')")
        return clickhouse

    def test_transactions_serial_ids_and_keeper_maps_continue(self):
        self.start_library(self.source).kill()
        clickhouse = self.start_library(self.move())
        expected = list(map(str, range(10)))
        self.assertEqual(clickhouse.sql("SELECT id FROM d.map ORDER BY id").split(), expected)
        self.assertEqual(clickhouse.sql("BEGIN TRANSACTION", "SELECT id FROM d.rows ORDER BY id").split(), expected)


class CountersThatJump(ExactCounters):
    """The source looks like Keeper, so the counters continue at their upper bounds."""

    def move(self):
        with contextlib.closing(OrdinarySession(self.source.address)) as session:
            session.build(create("/keeper"), create("/keeper/api_version"))
        return super().move()


if __name__ == "__main__":
    cases.parse(("--shell", {"required": True}))
    require_clickhouse()
    fetch("clickhouse", "18.16")
    cases.run()
