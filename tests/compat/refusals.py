#!/usr/bin/env python3
"""The stock C, Java, kazoo, Go and Node clients meet each of Paddock's own limits, survive, and are served again.

  refusals.py SERVER [--directory DIR] [test names]

The server's metrics list its limits, and each needs a row here. A program in refusals/ wraps each library. It reads lines
of "COMMAND TEXT N N N N", and prints ZooKeeper's error code for each:

  connect ADDRESS, close, auth USER:PASSWORD     report no result
  exists PATH WATCHES, children PATH, delete PATH
  create PATH BYTES FLAGS ACL_ENTRIES            0 entries select the scheme `auth`
  multi PATH BYTES FLAGS ACL_ENTRIES COUNT       creates PATH0, PATH1...
  events                                         prints the number of NodeCreated events
  multiRead PATH COUNT                           only Java; prints the number of results
"""
import os
import re
import select
import shutil
import signal
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from harness import ONLINE, cases, keeper, missing
from harness.ensemble import Ensemble
from harness.http import ask
from harness.java import SHORT_RUN, jdk_tool
from harness.jute import Writer
from harness.known_keys import known_keys
from harness.proxy import Proxy
from harness.servers import Server, apache_classpath, free_port
from harness.snapshot import write_snapshot
from harness.wire import Closed, Session, create_body, path_body

SOURCES = HERE / "refusals"
PATIENCE_S = 60
SESSION_MS = 600_000
OK, SYSTEM_ERROR, CONNECTION_LOSS, MARSHALLING_ERROR, BAD_ARGUMENTS = 0, -1, -4, -5, -8
NO_NODE, INVALID_ACL = -101, -114
EPHEMERAL, EPHEMERAL_SEQUENTIAL = 1, 3
CREATOR_ACL = 0

ONLY_DELAY = {"paddock.maxRequestsPerConnection", "paddock.maxRequestBytesPerConnection"}
# No stock client asks for the change history, and the queue fills only behind a hung disk.
IN_UNIT_TESTS = {"history_queries"}
ROWS = set()


def build(*command, **options):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False, **options)
    assert done.returncode == 0, f"{command[0]} has failed:\n{done.stdout}{done.stderr}"


def build_drivers(directory):
    """Returns the command of each client."""
    if not Path("/usr/include/zookeeper/zookeeper.h").exists():
        missing.skip_for("ZooKeeper's C library", "libzookeeper-mt-dev")
    for program, package in ("go", "golang-go"), ("npm", "npm"):
        if not shutil.which(program):
            missing.skip_for(program, package)
    missing.require_modules("kazoo")
    jars = apache_classpath()
    build("gcc", "-DTHREADED", "-Wall", "-Wextra", "-Werror", SOURCES / "driver.c", "-o", directory / "c", "-lzookeeper_mt")
    build(*jdk_tool("javac"), "-proc:none", "-cp", jars, "-d", directory, SOURCES / "Driver.java")
    build(ONLINE, "go", "build", "-trimpath", "-buildvcs=false", "-o", directory / "go", ".", cwd=SOURCES / "go",
          env=os.environ | {"CGO_ENABLED": "0"})
    for source in [HERE / "node" / name for name in ("package.json", "package-lock.json", ".npmrc")] + [SOURCES / "driver.js"]:
        shutil.copy(source, directory)
    build(ONLINE, "npm", "ci", "--prefer-offline", cwd=directory)
    log = f"-Dlog4j.configuration=file:{HERE / 'libraries/java/log4j.properties'}"
    return {"C": [directory / "c"], "Java": ["java", "-Xmx64m", *SHORT_RUN, log, "-cp", f"{directory}:{jars}", "Driver"],
            "kazoo": [sys.executable, SOURCES / "driver.py"], "Go": [directory / "go"], "Node": ["node", directory / "driver.js"]}


class Client:
    """One library in a process of its own. A crash or a hang fails the call, and the next call starts a new process."""

    def __init__(self, name, command, directory):
        self.name, self.command, self.log = name, command, directory / f"{name}.log"
        self.path = f"/{name:_<5}"
        self.process = None

    def __call__(self, command, text="-", *numbers):
        if self.process is None:
            with self.log.open("a") as log:
                self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0)
        self.process.stdin.write(" ".join(map(str, [command, text, *numbers, 0, 0, 0, 0][:6])).encode() + b"\n")
        has_ended = select.select([self.process.stdout], [], [], PATIENCE_S)[0]
        line = self.process.stdout.readline() if has_ended else b""
        if not line:
            self.stop()
            raise AssertionError(f"{self.name} {'crashes' if has_ended else 'hangs'} at {command}:\n{self.log.read_text()[-1500:]}")
        return int(line)

    def create(self, suffix="", size=0, flags=0, acl_entries=1):
        return self("create", self.path + suffix, size, flags, acl_entries)

    def multi(self, suffix="", size=0, flags=0, acl_entries=1, count=2):
        return self("multi", self.path + suffix, size, flags, acl_entries, count)

    def exists(self, suffix="", watch=False):
        return self("exists", self.path + suffix, int(watch))

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.communicate()
        self.process = None


def row(key, settings, only=None, counters=None):
    """Runs the method for each client, or for those in `only`, with a new server. The log and the metric must name `key`.
    `counters`: the server starts with these nodes and sequence counters."""
    ROWS.add(key)

    def decorate(method):
        def test(self):
            for client in [client for client in self.clients if only is None or client.name in only]:
                with self.subTest(client.name):
                    self.start(key, settings, client.name, counters)
                    try:
                        method(self, client)
                        self.assert_reported()
                    except BaseException:
                        client.stop()
                        raise
                    else:
                        client("close")
                    finally:
                        self.doCleanups()
        return test
    return decorate


def raw_row(key, settings):
    """For a limit that no stock client can be driven to."""
    ROWS.add(key)

    def decorate(method):
        def test(self):
            self.start(key, settings, "raw")
            method(self)
            self.assert_reported()
        return test
    return decorate


class Refusals(cases.ServerCase):
    @classmethod
    def setUpClass(cls):
        directory = cases.options.directory.resolve() / "drivers"
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(parents=True)
        cls.port, cls.admin_port = free_port(), free_port()
        cls.clients = [Client(name, command, directory) for name, command in build_drivers(directory).items()]
        for client in cls.clients:
            cls.addClassCleanup(client.stop)

    def start(self, key, settings, name, counters=None):
        self.key = key
        admin = {"admin.enableServer": "true", "admin.serverPort": self.admin_port, "admin.serverAddress": "127.0.0.1"}
        self.server = Server(cases.options.server, self.directory / name, self.port, {"maxSessionTimeout": SESSION_MS, **admin, **settings})
        self.addCleanup(self.server.kill)
        if counters:
            write_snapshot(self.directory / name / "data", counters)
        self.server.start().wait_listening(("127.0.0.1", self.admin_port))

    def counts(self):
        series = re.findall(r'^paddock_limit_reached_total\{key="(.+)"\} (\d+)', ask(self.admin_port, "/metrics").text, re.MULTILINE)
        return {key: int(count) for key, count in series}

    def assert_reported(self):
        self.server.wait_logged(f"event=limit_reached key={re.escape(self.key)} ")
        self.assertEqual([key for key, count in self.counts().items() if count], [self.key])

    def reload(self, value):
        reloads = self.server.log_path.read_text().count("event=reloaded")
        self.server.settings[self.key] = value
        self.server.write_config(self.server.directory / "zoo.cfg")
        self.server.process.send_signal(signal.SIGHUP)
        self.wait_for("the reload", lambda: self.server.log_path.read_text().count("event=reloaded") > reloads, PATIENCE_S)

    def session(self):
        session = Session(self.server.address, SESSION_MS)
        self.addCleanup(session.close)
        return session

    def connect(self, client, address=None):
        client("connect", address or f"127.0.0.1:{self.server.port}")
        self.wait_served(client)

    def wait_served(self, client):
        self.wait_for("a response", lambda: client("exists", "/") == OK, PATIENCE_S)

    def test_each_limit_of_the_server_has_a_row(self):
        self.start("", {}, "raw")
        listed = set(self.counts())
        self.assertEqual(listed, ROWS | IN_UNIT_TESTS)
        known = {key for key in known_keys(cases.options.server) if key.startswith("paddock.max")}
        self.assertEqual(known - listed, ONLY_DELAY, "add it to znode/own_limits.h")

    def check_shortage(self, client, metric, ample):
        def wait_for_metric(value):
            self.wait_for(metric, lambda: f"\n{metric} {value}" in ask(self.admin_port, "/metrics").text, PATIENCE_S)
        self.connect(client)
        wait_for_metric(1)
        self.assertEqual([client.create(size=5000), client.multi(size=3000), client.exists("0")], [SYSTEM_ERROR] * 2 + [NO_NODE])
        self.assertEqual([client.create("lock", 100, EPHEMERAL), client("delete", client.path + "lock")], [OK, OK])
        self.reload(ample)
        wait_for_metric(0)
        self.assertEqual([client.create(size=5000), client.multi(size=3000)], [OK, OK])

    @row("paddock.maxMemoryMiB", {"paddock.maxMemoryMiB": 1})
    def test_memory(self, client):
        self.check_shortage(client, "paddock_memory_full", 100_000)

    @row("paddock.diskReserveMiB", {"paddock.diskReserveMiB": 2_000_000_000})
    def test_disk_reserve(self, client):
        self.check_shortage(client, "paddock_disk_full", 0)

    def check_watches(self, client):
        self.connect(client)
        self.assertEqual([client.exists(name, watch=True) for name in "abc"], [NO_NODE, NO_NODE, SYSTEM_ERROR])
        self.assertEqual([client.create("a"), client.exists("c", watch=True), client.create("c")], [OK, NO_NODE, OK])
        self.wait_for("both events", lambda: client("events") >= 2, PATIENCE_S)

    @row("paddock.maxWatches", {"paddock.maxWatches": 2})
    def test_watches(self, client):
        self.check_watches(client)

    @row("paddock.maxWatchesPerConnection", {"paddock.maxWatchesPerConnection": 2})
    def test_watches_of_a_connection(self, client):
        self.check_watches(client)

    # kazoo does not restore its watches: it calls them when it loses the connection.
    @row("paddock.maxWatches", {"paddock.maxWatches": 3}, only=("C", "Java", "Go", "Node"))
    def test_a_reconnect_is_refused_until_its_watches_fit_into_twice_the_limit(self, client):
        proxy = Proxy(self.server.address)
        self.addCleanup(proxy.close)
        self.connect(client, proxy.address)
        self.assertEqual([client.exists(name, watch=True) for name in "abc"], [NO_NODE] * 3)
        self.reload(1)
        proxy.cut()
        self.wait_for("the refusal", lambda: self.counts()[self.key], PATIENCE_S)
        other = self.session()
        self.assertEqual(other.call("create", create_body(client.path + "a"))[1], OK)
        self.reload(2)
        self.wait_served(client)
        for name in "bc":
            self.assertEqual(other.call("create", create_body(client.path + name))[1], OK)
        self.wait_for("all events", lambda: client("events") == 3, PATIENCE_S)

    def check_ephemerals(self, client):
        self.connect(client)
        self.assertEqual(client.create("a", flags=EPHEMERAL), OK)
        self.assertEqual([client.create("b", flags=EPHEMERAL), client.multi(flags=EPHEMERAL)], [SYSTEM_ERROR] * 2)
        self.assertEqual([client("delete", client.path + "a"), client.create("b", flags=EPHEMERAL)], [OK, OK])

    @row("paddock.maxEphemeralsPerSession", {"paddock.maxEphemeralsPerSession": 1})
    def test_ephemerals(self, client):
        self.check_ephemerals(client)

    @row("paddock.maxEphemeralPathBytesPerSession", {"paddock.maxEphemeralPathBytesPerSession": 10})
    def test_paths_of_ephemerals(self, client):
        self.check_ephemerals(client)

    @row("paddock.maxMultiOperations", {"paddock.maxMultiOperations": 2})
    def test_operations_of_a_multi(self, client):
        self.connect(client)
        self.assertEqual([client.multi(count=3), client.exists("0"), client.multi(count=2)], [BAD_ARGUMENTS, NO_NODE, OK])
        if client.name == "Java":
            self.assertEqual([client("multiRead", "/", count) for count in (3, 2)], [BAD_ARGUMENTS, 2])

    @row("paddock.maxPathBytes", {"paddock.maxPathBytes": 10})
    def test_length_of_a_path(self, client):
        self.connect(client)
        self.assertEqual([client.create("too-long"), client.multi("too-long"), client.create()], [BAD_ARGUMENTS] * 2 + [OK])

    @row("paddock.maxPathDepth", {"paddock.maxPathDepth": 1})
    def test_depth_of_a_path(self, client):
        self.connect(client)
        self.assertEqual([client.create(), client.create("/a"), client.multi("/a"), client.multi()], [OK, BAD_ARGUMENTS, BAD_ARGUMENTS, OK])

    @row("sequence_numbers", {}, counters={"/lock": 2**31 - 1})
    def test_end_of_the_sequence_numbers(self, client):
        def contend():
            return [client("create", "/lock/a-", 0, EPHEMERAL_SEQUENTIAL, 1), client("multi", "/lock/b-", 0, EPHEMERAL_SEQUENTIAL, 1, 2)]
        self.connect(client)
        self.assertEqual(contend(), [BAD_ARGUMENTS] * 2)
        self.server.wait_logged("event=limit_reached .*delete it and create it again")
        self.assertEqual([client("delete", "/lock"), client("create", "/lock", 0, 0, 1), *contend()], [OK] * 4)

    @row("paddock.maxAclEntries", {"paddock.maxAclEntries": 2})
    def test_entries_of_an_acl(self, client):
        self.connect(client)
        self.assertEqual([client.create(acl_entries=3), client.multi(acl_entries=3), client.create(acl_entries=2)], [INVALID_ACL] * 2 + [OK])

    @row("jute.maxbuffer", {"jute.maxbuffer": 10_000, "jute.maxbuffer.extrasize": 1024})
    def test_size_of_a_transaction(self, client):
        self.connect(client)
        client("auth", "u" * 3000 + ":password")
        self.assertEqual([client.create(size=9000, acl_entries=CREATOR_ACL), client.multi(acl_entries=CREATOR_ACL, count=4),
                          client.exists("0"), client.multi(acl_entries=CREATOR_ACL)], [BAD_ARGUMENTS, BAD_ARGUMENTS, NO_NODE, OK])

    @row("paddock.maxAnswerBytes", {"paddock.maxAnswerBytes": 65536, "jute.maxbuffer": 65536})
    def test_size_of_a_response(self, client):
        self.connect(client)
        names = [letter * 20_000 for letter in "abcd"]
        self.assertEqual({client.create(name) for name in names}, {OK})
        self.assertEqual([client("children", "/"), client("delete", client.path + names[0]), client("children", "/")],
                         [MARSHALLING_ERROR, OK, OK])

    @row("multiRead.maxResponseBytes", {"paddock.hardening": "strict", "jute.maxbuffer": 10_000}, only=("Java",))
    def test_size_of_a_multi_read(self, client):
        self.connect(client)
        self.assertEqual([client.create(size=9000), client("multiRead", client.path, 20)], [OK, CONNECTION_LOSS])
        self.wait_served(client)
        self.assertEqual(client("multiRead", client.path, 10), 10)

    def check_refused_login(self, client, credential):
        """Some libraries end their session after a failed login, and others reconnect without it."""
        client("auth", credential)
        self.wait_for("the refusal", lambda: self.counts()[self.key], PATIENCE_S)
        client("close")
        self.reload(0)
        self.connect(client)
        for each in "first:password", credential:
            client("auth", each)
        self.assertEqual(client.create(acl_entries=CREATOR_ACL), OK)

    @row("paddock.maxIdentitiesPerConnection", {"paddock.maxIdentitiesPerConnection": 1})
    def test_identities(self, client):
        self.connect(client)
        client("auth", "first:password")
        self.check_refused_login(client, "second:password")

    @row("paddock.maxAuthFailuresPerMinute", {"paddock.maxAuthFailuresPerMinute": 1})
    def test_failed_logins(self, client):
        self.connect(client)
        self.assertNotEqual(self.session().call("auth", Writer().int(0).text("unknown").text("x").bytes())[1], OK)
        self.check_refused_login(client, "user:password")

    @row("paddock.maxSessions", {"paddock.maxSessions": 1})
    def test_sessions(self, client):
        other = self.session()
        client("connect", f"127.0.0.1:{self.server.port}")
        self.wait_for("the refusal", lambda: self.counts()[self.key], PATIENCE_S)
        other.call("closeSession")
        self.wait_served(client)

    @row("paddock.maxConnectsPerSecond", {})
    def test_rate_of_connections(self, client):
        def is_refused():
            client("close")
            self.connect(client)
            return self.counts()[self.key]
        self.reload(1)
        self.connect(client)
        self.wait_for("the refusal", is_refused, PATIENCE_S)

    def test_the_leader_reports_the_limit_for_the_client_of_a_follower(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"paddock.maxMultiOperations": 2})
        self.addCleanup(ensemble.kill)
        leader = ensemble[ensemble.start().wait_leader()]
        client = self.clients[0]
        self.addCleanup(client.stop)
        self.connect(client, f"127.0.0.1:{ensemble[ensemble.followers()[0]].port}")
        self.assertEqual([client.multi(count=3), client.multi(count=2)], [BAD_ARGUMENTS, OK])
        leader.wait_logged("event=limit_reached key=paddock.maxMultiOperations limit=2 address=127.0.0.1 ")

    @raw_row("paddock.maxEventBytes", {"paddock.maxEventBytes": 100_000})
    def test_unread_events(self):
        deaf, writer = self.session(), self.session()
        watch_all = Writer().text("/").int(1).bytes()
        self.assertEqual(deaf.call("addWatch", watch_all)[1], OK)
        path = "/" + "n" * 500_000

        def is_closed():
            self.assertEqual([writer.call("create", create_body(path))[1], writer.call("delete", Writer().text(path).int(-1).bytes())[1]], [OK, OK])
            return self.counts()[self.key]
        self.wait_for("the refusal", is_closed, PATIENCE_S)
        self.assertRaises(Closed, deaf.call, "exists", path_body("/"))
        moved = deaf.move(self.server.address)
        self.addCleanup(moved.close)
        self.assertEqual(moved.call("addWatch", watch_all)[1], OK)

    @raw_row("paddock.maxEphemeralsPerSession", {"paddock.maxEphemeralsPerSession": 1, "paddock.keeperExtensions": "true"})
    def test_clickhouse_keeps_its_code_for_ephemerals(self):
        session = keeper.KeeperSession(self.server.address)
        self.addCleanup(session.close)
        session.build(keeper.create("/a", flags=EPHEMERAL))
        for request in keeper.create("/b", flags=EPHEMERAL), keeper.create_if_not_exists("/b", flags=EPHEMERAL):
            self.assertEqual(session.do(request), keeper.Error.BAD_ARGUMENTS)

    @raw_row("paddock.keeperExtensions", {"paddock.keeperExtensions": "true"})
    def test_operations_of_clickhouses_multi_read(self):
        session = keeper.KeeperSession(self.server.address)
        self.addCleanup(session.close)
        self.assertEqual(session.do(keeper.multi_read(*[keeper.exists("/")] * ((1 << 18) + 1))), keeper.Error.BAD_ARGUMENTS)
        self.assertEqual(session.do(keeper.multi_read(keeper.exists("/none"))), [keeper.Error.NO_NODE])


if __name__ == "__main__":
    cases.main()
