#!/usr/bin/env python3
"""ClickHouse Keeper's protocol extensions, through a client that sends the raw protocol (docs/compatibility.md).

  keeper_extensions.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import base64
import hashlib
import re
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from change_history import HistoryCase
from harness import cases
from harness.ensemble import Ensemble
from harness.jute import Reader
from harness.keeper import (
    ALL,
    ALL_FLAGS,
    CHANGED,
    CHILDREN_CHANGED,
    CONTAINER,
    CREATED,
    DELETED,
    ENABLED,
    EPHEMERAL,
    EPHEMERAL_ONLY,
    FLAGS_PATH,
    PERSISTENT_ONLY,
    SEQUENTIAL,
    Error,
    KeeperSession,
    Listing,
    OrdinarySession,
    Request,
    add_watch,
    check,
    check_not_exists,
    check_stat,
    children,
    children_and_stat,
    create,
    create_if_not_exists,
    delete,
    exists,
    filtered_list,
    get,
    list_recursive,
    list_with_data,
    multi,
    multi_read,
    remove_recursive,
    set_data,
    sync,
    try_remove,
)
from harness.masters import MasterEnsemble
from harness.wire import Closed, Wire, connect_request

READ, WRITE, CREATE, DELETE, EVERYTHING = 1, 2, 4, 8, 31
ALICE = "alice:secret"
MIB = 1 << 20
MAX_READS = 262_144
# Only a test's own kill may cause an election: 30 s.
PATIENT = {"syncLimit": 150, "initLimit": 150}
NEW_READS = (filtered_list("/"), list_with_data("/"), list_recursive("/"))
NEW_WRITES = (check_not_exists("/new"), create_if_not_exists("/new"), remove_recursive("/old"), check_stat("/old"),
              try_remove("/old"))


def others_may(permissions):
    """An ACL that gives Alice every permission."""
    digest = base64.b64encode(hashlib.sha1(ALICE.encode()).digest()).decode()
    return [(EVERYTHING, "digest", f"alice:{digest}"), (permissions, "world", "anyone")]


def fill(session, parent, names, value=b"", per_multi=400):
    session.build(create(parent))
    for first in range(0, len(names), per_multi):
        session.build(multi(*(create(f"{parent}/{name}", value) for name in names[first:first + per_multi])))


class KeeperCase(HistoryCase):
    def start_server(self, settings=None):
        self.server = self.make_server(ENABLED | (settings or {})).start()
        return self.connect(self.server)

    def start_ensemble(self, voters=3, observers=0, settings=None):
        self.ensemble = Ensemble(self.directory, [cases.options.server] * (voters + observers),
                                 ENABLED | PATIENT | (settings or {}), observers=range(voters + 1, voters + observers + 1))
        self.addCleanup(self.ensemble.kill)
        return self.ensemble.start()

    def with_role(self, role):
        return self.ensemble.wait_for(f"a {role}", lambda: next((m for m in self.ensemble if m.mode() == role), None))

    def connect(self, server, credential=None):
        session = KeeperSession(server.address, credential)
        self.addCleanup(session.close)
        self.assertEqual(session.flags, ALL_FLAGS)
        return session

    def connect_other(self, server):
        session = OrdinarySession(server.address)
        self.addCleanup(session.close)
        return session

    def expect(self, session, *steps):
        """Pipelines the request of each pair, and compares its result."""
        results = session.pipeline(*(request for request, _ in steps))
        for number, ((request, expected), result) in enumerate(zip(steps, results, strict=True)):
            self.assertEqual(result, expected, f"step {number}: {request.op} {request.body[:80]}")

    def expect_alone_and_in_a_multi(self, session, *steps):
        """For writes that can be repeated."""
        self.expect(session, *steps)
        self.expect(session, *((multi(request), [expected]) for request, expected in steps))


class Tour(KeeperCase):
    """Every operation, below a node of its own."""

    def tour(self, session, root):
        session.build(create(root))
        for part in (self.listings, self.multi_reads, self.checks, self.creations, self.removals, self.multis):
            session.build(create(f"{root}/{part.__name__}"))
            part(session, f"{root}/{part.__name__}")

    def listings(self, session, top):
        values = {"plain": b"1", "empty": b"", "mine": b"22", "box": b"333"}
        session.build(create(f"{top}/plain", b"1"), create(f"{top}/empty"), create(f"{top}/mine", b"22", flags=EPHEMERAL),
                      create(f"{top}/box", b"333", flags=CONTAINER), create(f"{top}/plain/a"), create(f"{top}/plain/a/b"))
        stat = session.do(exists(top))
        stats = {name: session.do(exists(f"{top}/{name}")) for name in values}
        for which, names in ((ALL, values), (PERSISTENT_ONLY, ["box", "empty", "plain"]), (EPHEMERAL_ONLY, ["mine"])):
            listing = session.do(filtered_list(top, which))
            self.assertCountEqual(listing.names, names)
            self.assertEqual(listing.stat, stat)
            for with_stats, with_values in ((True, True), (True, False), (False, True), (False, False)):
                listing = session.do(list_with_data(top, which, stats=with_stats, values=with_values))
                self.assertCountEqual(listing.names, names)
                self.assertEqual(listing, Listing(listing.names, stat, [stats[name] for name in listing.names if with_stats],
                                                  [values[name] for name in listing.names if with_values]))
        paths = session.do(list_recursive(top, 2**32 - 1))
        self.assertCountEqual(paths[:4], [f"{top}/{name}" for name in values])
        self.assertEqual(paths[4:], [f"{top}/plain/a", f"{top}/plain/a/b"])
        self.expect(session, (list_recursive(top, 5), paths[:5]), (list_recursive(top, 0), []),
                    (list_recursive(f"{top}/empty"), []),
                    *((read(f"{top}/none"), Error.NO_NODE) for read in (filtered_list, list_with_data, list_recursive)))

    def multi_reads(self, session, top):
        session.build(create(f"{top}/a", b"value"), create(f"{top}/a/b"))
        reads = [read(path) for path in (f"{top}/none", f"{top}/a") for read in
                 (exists, get, children, children_and_stat, filtered_list, list_with_data, list_recursive)]
        singly = session.pipeline(*reads)
        self.assertEqual(singly[:7], [Error.NO_NODE] * 7)
        self.expect(session, (multi_read(*reads), singly), (multi_read(*reversed(reads)), singly[::-1]), (multi_read(), []))

    def checks(self, session, top):
        node = f"{top}/node"
        session.build(create(node), set_data(node, b"abc"), create(f"{node}/child"), create(f"{node}/gone"), delete(f"{node}/gone"),
                      create(f"{top}/mine", flags=EPHEMERAL))
        self.expect_alone_and_in_a_multi(
            session, (check_not_exists(f"{top}/none"), None), (check_not_exists(f"{top}/none/deeper"), None),
            (check_not_exists(node), Error.NODE_EXISTS), (check_not_exists(node, 1), Error.NODE_EXISTS),
            (check_not_exists(node, 0), None), (check_stat(node), None), (check_stat(node, 1), None),
            (check_stat(node, 0), Error.BAD_VERSION), (check_stat(f"{top}/none"), Error.NO_NODE))
        for path in (node, f"{top}/mine"):
            stat = session.do(exists(path))
            self.expect_alone_and_in_a_multi(
                session, (check_stat(path, **stat), None),
                *((check_stat(path, **{field: value + 1}), Error.BAD_VERSION) for field, value in stat.items()))

    def creations(self, session, top):
        self.expect(session, (create_if_not_exists(f"{top}/a", b"first"), f"{top}/a"),
                    (create_if_not_exists(f"{top}/mine", flags=EPHEMERAL), f"{top}/mine"))
        self.assertEqual(session.do(exists(f"{top}/mine"))["ephemeralOwner"], session.id)
        before = session.pipeline(get(top), get(f"{top}/a"))
        self.assertEqual(before[1][0], b"first")
        self.expect_alone_and_in_a_multi(
            session, (create_if_not_exists(f"{top}/a", b"second", flags=EPHEMERAL), f"{top}/a"),
            (create_if_not_exists(f"{top}/none/a"), Error.NO_NODE),
            (create_if_not_exists(f"{top}/mine/a"), Error.NO_CHILDREN_FOR_EPHEMERALS),
            (create_if_not_exists(f"{top}/b", acl=[]), Error.INVALID_ACL),
            (create_if_not_exists(f"{top}/s-", flags=SEQUENTIAL), Error.BAD_ARGUMENTS))
        self.assertEqual(session.pipeline(get(top), get(f"{top}/a")), before)

    def removals(self, session, top):
        session.build(*(create(f"{top}/{name}") for name in ("a", "a/b", "a/b/c", "ab", "leaf")),
                      create(f"{top}/a/mine", flags=EPHEMERAL))
        before = session.pipeline(exists(top), list_recursive(top))
        self.expect_alone_and_in_a_multi(
            session, (try_remove(f"{top}/none/deeper"), None), (try_remove(f"{top}/a"), None), (try_remove(f"{top}/leaf", 3), None),
            (remove_recursive(f"{top}/none/deeper"), None), (remove_recursive(f"{top}/a", 3), Error.NOT_EMPTY),
            (remove_recursive("/", 2**32 - 1), Error.BAD_ARGUMENTS), (remove_recursive("/zookeeper"), Error.BAD_ARGUMENTS))
        self.assertEqual(session.pipeline(exists(top), list_recursive(top)), before)
        self.expect(session, (try_remove(f"{top}/leaf", 0), None), (remove_recursive(f"{top}/a", 4), None),
                    (list_recursive(top), [f"{top}/ab"]), (remove_recursive(f"{top}/ab", 2**32 - 1), None), (children(top), []))

    def multis(self, session, top):
        a, b, c = f"{top}/a", f"{top}/a/b", f"{top}/a/b/c"
        steps = ((check_not_exists(a), None), (create_if_not_exists(a), a), (create_if_not_exists(a), a), (create(b), b),
                 (create(c), c), (try_remove(b), None), (check_stat(b, numChildren=1, cversion=1), None),
                 (remove_recursive(b, 2), None), (remove_recursive(b), None), (check_not_exists(c), None),
                 (create_if_not_exists(b, b"again"), b), (check_stat(b, numChildren=0, dataLength=5), None), (check(a, 0), None),
                 (create(c), c), (delete(c), None), (remove_recursive(a, 2), None), (try_remove(a), None), (create(a), a))
        requests, results = zip(*steps, strict=True)
        self.expect(session, (multi(*requests, check_not_exists(a), remove_recursive(top)),
                              [Error.ROLLED_BACK] * len(steps) + [Error.NODE_EXISTS, Error.NOT_TRIED]),
                    (children(top), []), (multi(*requests), list(results)))
        zxid = session.reply_zxid
        self.expect(session, (list_recursive(top), [a]), (check_stat(a, czxid=zxid), None))
        # The leader prepares these before it has applied the first.
        self.expect(session, *((create(f"{a}/{number}"), f"{a}/{number}") for number in range(20)), (try_remove(f"{a}/0"), None),
                    (remove_recursive(a, 19), Error.NOT_EMPTY), (remove_recursive(a, 20), None),
                    (create(f"{a}/late"), Error.NO_NODE), (create_if_not_exists(a), a), (list_recursive(top), [a]))


class Basics(Tour):
    def test_every_operation_works_through_a_leader_a_follower_and_an_observer(self):
        self.start_ensemble(observers=1)
        for role in ("leader", "follower", "observer"):
            with self.subTest(role):
                self.tour(self.connect(self.with_role(role)), f"/{role}")
        self.ensemble.wait_equal()

    def assert_knows_no_extension(self, server):
        for request in NEW_READS + NEW_WRITES:
            session = self.connect_other(server)
            session.do(exists("/"))
            self.assertEqual(session.do(request), Error.UNIMPLEMENTED, request.op)
        for request in NEW_WRITES:
            self.assertEqual(self.connect_other(server).do(multi(request)), Error.MARSHALLING, request.op)
        self.expect(self.connect_other(server), (exists("/keeper"), Error.NO_NODE), (get(FLAGS_PATH), Error.NO_NODE),
                    (multi_read(get("/none"), children("/old")), [Error.NO_NODE, []]))
        self.assertEqual(self.connect_other(server).names("/"), ["old", "zookeeper"])

    def test_the_setting_is_off_by_default(self):
        server = self.make_server().start()
        self.connect_other(server).build(create("/old"))
        self.expect(self.connect_other(server), (get(FLAGS_PATH), Error.NO_NODE), (get("/keeper/api_version"), Error.NO_NODE),
                    (filtered_list("/"), Error.UNIMPLEMENTED))
        self.assert_knows_no_extension(server)
        self.assertNotIn("\t1", server.words("ftfl"))

    def test_other_clients_see_no_difference(self):
        self.start_server().build(create("/old"))
        self.assert_knows_no_extension(self.server)

    def test_the_flags_and_the_api_version_are_announced(self):
        session = self.start_server({"4lw.commands.whitelist": "srvr"})
        self.assertEqual(session.do(get("/keeper/api_version"))[0], b"2")
        self.assertEqual(session.do(get("/keeper/availability_zone")), Error.NO_NODE)
        self.assertEqual(self.server.words("apiv").strip(), "2")
        flags = dict(line.split("\t") for line in self.server.words("ftfl").splitlines())
        self.assertEqual([name for name, value in flags.items() if value == "1"], [
            "filtered_list", "multi_read", "check_not_exists", "create_if_not_exists", "remove_recursive", "multi_watches",
            "check_stat", "persistent_watches", "try_remove", "list_with_stat_and_data", "get_children_recursive"])
        self.assertEqual(flags["create_with_stats"], "0")

    def test_a_handshake_for_compression_gets_an_ordinary_session(self):
        self.start_server()
        wire = Wire(self.server.address)
        self.addCleanup(wire.close)
        wire.send(struct.pack(">i", 10) + connect_request(30000)[4:])
        response = Reader(wire.frame())
        self.assertEqual((response.int(), response.int()), (0, 30000))

    def test_a_handshake_for_long_xids_or_tracing_is_refused_with_the_name_of_the_setting(self):
        for version, options, setting in ((11, b"\0", "use_xid_64"), (12, b"\1\0", "pass_opentelemetry_tracing_context")):
            self.start_server()
            wire = Wire(self.server.address)
            self.addCleanup(wire.close)
            # ClickHouse leaves the options out of the length.
            wire.send_raw(struct.pack(">ii", 45, version) + options + connect_request(30000)[4:])
            self.assertRaises(Closed, wire.frame)
            self.server.wait_logged(setting)
            self.server.terminate()
        self.assertNotRegex(self.server.log_path.read_text(), "event=client_refused.*zxid")


class Features(Tour):
    def test_every_operation_works_without_io_threads(self):
        self.tour(self.start_server({"paddock.ioThreads": 0}), "/tour")

    def test_every_operation_works_through_an_observer_of_a_follower(self):
        ensemble = MasterEnsemble(self.directory, [cases.options.server] * 4, 1, ENABLED | PATIENT)
        self.addCleanup(ensemble.kill)
        ensemble.start().wait_mastered()
        self.tour(self.connect(ensemble[4]), "/tour")
        ensemble.wait_equal()

    def test_reads_need_permission_for_every_node_that_they_show(self):
        self.start_server()
        alice, stranger = self.connect(self.server, ALICE), self.connect(self.server)
        alice.build(create("/top"), create("/top/open"), create("/top/closed", b"secret", others_may(WRITE)),
                    create("/top/closed/inner"))
        refused = (filtered_list("/top/closed"), list_with_data("/top/closed"), list_recursive("/top/closed"),
                   filtered_list("/top", PERSISTENT_ONLY), list_with_data("/top", stats=False), list_with_data("/top", values=False))
        self.expect(stranger, *((read, Error.NO_AUTH) for read in refused),
                    (multi_read(*refused, children("/top/open")), [Error.NO_AUTH] * len(refused) + [[]]))
        self.assertCountEqual(stranger.do(filtered_list("/top")).names, ["closed", "open"])
        self.assertEqual(stranger.do(list_recursive("/top")), ["/top/open"])
        alice.build(*refused, multi_read(*refused))
        self.assertIn("/top/closed/inner", alice.do(list_recursive("/top")))

    def test_writes_need_the_permissions_of_their_ordinary_forms(self):
        self.start_server()
        alice, stranger = self.connect(self.server, ALICE), self.connect(self.server)
        alice.build(create("/top"), create("/top/free"), create("/top/kept", acl=others_may(READ)), create("/top/kept/node"),
                    create("/top/hidden", acl=others_may(WRITE | CREATE | DELETE)))
        before = alice.do(list_recursive("/top"))
        writes = (check_not_exists("/top/hidden", 9), check_stat("/top/hidden"), create_if_not_exists("/top/kept/new"),
                  try_remove("/top/kept/node"), remove_recursive("/top/kept/node"), remove_recursive("/top"))
        self.expect_alone_and_in_a_multi(stranger, *((write, Error.NO_AUTH) for write in writes),
                                         # ClickHouse sends this for every ancestor, also below a protected root.
                                         (create_if_not_exists("/top/kept/node"), "/top/kept/node"))
        self.assertEqual(alice.do(list_recursive("/top")), before)
        alice.build(*writes)
        self.assertEqual(alice.do(exists("/top")), Error.NO_NODE)

    def test_quotas_count_only_what_changes(self):
        session = self.start_server({"enforceQuota": "true"})
        usage = "/zookeeper/quota/q/zookeeper_stats"
        session.build(create("/q"), create("/zookeeper/quota/q"),
                      create("/zookeeper/quota/q/zookeeper_limits", b"count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=3"),
                      create(usage, b"count=1,bytes=0"), create_if_not_exists("/q/a", b"12"), create_if_not_exists("/q/a/b", b"3"))
        self.expect_alone_and_in_a_multi(session, (create_if_not_exists("/q/c"), Error.BAD_ARGUMENTS),
                                         (create_if_not_exists("/q/a", b"long value"), "/q/a"), (try_remove("/q/a"), None))
        self.assertRegex(session.do(get(usage))[0], rb"count=3,bytes=3\b")
        session.build(remove_recursive("/q/a"))
        self.assertRegex(session.do(get(usage))[0], rb"count=1,bytes=0\b")
        session.build(create_if_not_exists("/q/c"))

    def test_watches_fire_as_for_the_ordinary_writes_with_the_same_effect(self):
        writer = self.start_server()
        once, persistent, recursive = (self.connect_other(self.server) for _ in range(3))
        writer.build(create("/w"), create("/w/a"), create("/w/a/b"), create("/w/leaf"))
        once.pipeline(children("/w", True), get("/w/a", True), get("/w/a/b", True), exists("/w/new", True), get("/w/leaf", True))
        persistent.build(add_watch("/w/a", recursive=False))
        recursive.build(add_watch("/w", recursive=True))
        writer.pipeline(create_if_not_exists("/w/a"), try_remove("/w/a"), remove_recursive("/w/new"), check_not_exists("/w/new"),
                        check_stat("/w/a"), remove_recursive("/w/a", 1), multi(remove_recursive("/w"), check("/none")))
        self.assertEqual([session.take_events() for session in (once, persistent, recursive)], [[], [], []])
        writer.build(remove_recursive("/w/a"), create_if_not_exists("/w/new"), try_remove("/w/leaf"))
        changes = [(DELETED, "/w/a/b"), (DELETED, "/w/a"), (CREATED, "/w/new"), (DELETED, "/w/leaf")]
        self.assertEqual(recursive.take_events(), changes)
        self.assertEqual(once.take_events(), [*changes[:2], (CHILDREN_CHANGED, "/w"), *changes[2:]])
        self.assertEqual(persistent.take_events(), [(CHILDREN_CHANGED, "/w/a"), (DELETED, "/w/a")])

    def test_the_new_reads_set_watches_alone_and_in_a_multi_read(self):
        watcher = self.start_server()
        writer = self.connect_other(self.server)
        for top, run in (("/alone", watcher.pipeline), ("/together", lambda *reads: watcher.do(multi_read(*reads)))):
            lists = {f"{top}/{read.__name__}": read for read in (children, children_and_stat, filtered_list, list_with_data)}
            writer.build(*map(create, (top, f"{top}/value", f"{top}/unwatched", *lists)))
            run(*(read(path, watch=True) for path, read in lists.items()), get(f"{top}/value", True), exists(f"{top}/new", True),
                get(f"{top}/none", True), list_with_data(f"{top}/none", watch=True), list_with_data(f"{top}/unwatched"),
                list_recursive(top))
            writer.build(*(create(f"{path}/{name}") for path in (*lists, f"{top}/unwatched") for name in "ab"),
                         set_data(f"{top}/value", b"1"), create(f"{top}/new"), create(f"{top}/none"), create(f"{top}/none/a"))
            self.assertEqual(watcher.take_events(),
                             [*((CHILDREN_CHANGED, path) for path in lists), (CHANGED, f"{top}/value"), (CREATED, f"{top}/new")])

    def test_the_history_shows_each_change_and_a_recursive_remove_can_be_undone(self):
        session = self.start_server()
        session.build(create_if_not_exists("/app", b"top"), create_if_not_exists("/app/db", b"value"),
                      create_if_not_exists("/app/db", b"ignored"), try_remove("/app"), check_stat("/app/db"))
        before = session.reply_zxid
        session.build(remove_recursive("/app"))
        address = self.server.address
        self.assertCountEqual([(row["path"], row["change"]) for row in self.rows(address, "history", "-r", "/app")],
                              [(path, change) for path in ("/app", "/app/db") for change in ("created", "deleted")])
        self.assertIn("2 created", self.out(address, "restore", "--at", hex(before), "--yes", "/app"))
        self.assertEqual([value for value, _ in session.pipeline(get("/app"), get("/app/db"))], [b"top", b"value"])

    def test_the_audit_log_has_every_created_and_deleted_node(self):
        self.start_server({"audit.enable": "true"})
        alice, stranger = self.connect(self.server, ALICE), self.connect(self.server)
        alice.build(create_if_not_exists("/a", acl=others_may(READ)), create_if_not_exists("/a"), try_remove("/none"),
                    multi(check_not_exists("/a/b"), create_if_not_exists("/a/b"), create("/a/c"), try_remove("/a/c")))
        self.assertEqual(stranger.do(remove_recursive("/a")), Error.NO_AUTH)
        alice.build(remove_recursive("/a"))
        self.server.terminate()
        lines = (Path(self.server.settings["dataDir"]) / "zookeeper_audit.log").read_text().splitlines()
        entries = [dict(re.findall(r"(\w+)=([^\t]*)", line)) for line in lines if "session=" in line]
        self.assertEqual([(entry["operation"], entry["znode"]) for entry in entries
                          if entry["result"] == "success" and "alice" in entry["user"]],
                         [("create", "/a"), ("create", "/a/b"), ("create", "/a/c"), ("delete", "/a/c"), ("delete", "/a/b"),
                          ("delete", "/a")])
        self.assertEqual([entry["result"] for entry in entries if "alice" not in entry["user"]], ["failure"])

    def test_invalid_requests_fail_and_change_nothing(self):
        session = self.start_server()
        session.build(create("/old"), create("/old/child"))
        for path in ("", "old", "/old/", "/old/../old", "/old\0"):
            for write in (check_not_exists, check_stat, create_if_not_exists, try_remove, remove_recursive):
                self.assertEqual(session.do(write(path)), Error.BAD_ARGUMENTS, f"{write.__name__} {path!r}")
        self.assertEqual(session.do(filtered_list("/old", 3)), Error.BAD_ARGUMENTS)
        truncated = [Request(request.op, request.body[:-1]) for request in NEW_READS + NEW_WRITES]
        misplaced = [multi(remove_recursive("/old"), filtered_list("/")), multi_read(get("/old"), remove_recursive("/old"))]
        for request in truncated + misplaced:
            self.assertEqual(self.connect(self.server).do(request), Error.MARSHALLING, request)
        self.expect(session, (list_recursive("/old"), ["/old/child"]), (exists("/new"), Error.NO_NODE))

    def test_a_restart_replays_the_new_writes(self):
        self.tour(self.start_server(), "/tour")
        for stop in (self.server.kill, self.server.terminate):
            session = self.connect(self.server)
            reads = [get(path) for path in session.do(list_recursive("/tour"))]
            before = session.pipeline(*reads)
            stop()
            session = self.connect(self.server.start())
            self.assertEqual(len(session.do(list_recursive("/tour"))), len(reads))
            self.assertEqual(session.pipeline(*reads), before)

    def test_a_local_session_becomes_global_for_an_ephemeral_node(self):
        self.start_ensemble(settings={"localSessionsEnabled": "true", "localSessionsUpgradingEnabled": "true"})
        for role in ("leader", "follower"):
            server, path = self.with_role(role), f"/{role}"
            for request in (create_if_not_exists(path, flags=EPHEMERAL), multi(create_if_not_exists(path, flags=EPHEMERAL))):
                session, witness = self.connect(server), self.connect_other(server)
                session.build(create_if_not_exists("/plain"), remove_recursive("/plain"), request)
                self.assertEqual(witness.do(exists(path))["ephemeralOwner"], session.id)
                session.call("closeSession")
                self.assertEqual(witness.pipeline(sync(), exists(path))[1], Error.NO_NODE)

    def test_a_local_session_that_cannot_become_global_owns_no_node(self):
        self.start_ensemble(settings={"localSessionsEnabled": "true"})
        session = self.connect(self.with_role("follower"))
        self.expect_alone_and_in_a_multi(session, (create_if_not_exists("/mine", flags=EPHEMERAL), Error.BAD_ARGUMENTS))
        self.expect(session, (exists("/mine"), Error.NO_NODE), (create_if_not_exists("/plain"), "/plain"))

    def test_linearizable_reads_wait_for_the_leader(self):
        self.start_ensemble(settings={"paddock.linearizableReads": "true"})
        leader, follower = self.with_role("leader"), self.with_role("follower")
        reads = (*NEW_READS, multi_read(list_with_data("/")))
        sessions = [self.connect(follower) for _ in reads]
        leader.pause()
        for session, read in zip(sessions, reads, strict=True):
            session.send(read)
            self.assertFalse(session.wire.readable(0.2), read.op)
        leader.resume()
        for session in sessions:
            self.assertNotIsInstance(session.result(), Error)


class Failover(KeeperCase):
    ATTEMPTS = 4

    def steps(self, top):
        """Each write fails or has another result if an earlier one is lost or repeated."""
        steps = [(create(top), top)]
        for number in range(20):
            node, older = f"{top}/{number}", f"{top}/{number - 1}"
            steps += [(multi(check_not_exists(node), remove_recursive(older), create_if_not_exists(node), try_remove(top),
                             create(f"{node}/a"), create(f"{node}/b")), [None, None, node, None, f"{node}/a", f"{node}/b"]),
                      (create_if_not_exists(node), node), (remove_recursive(node, 2), Error.NOT_EMPTY),
                      (multi(remove_recursive(node), check_stat(node)), [Error.ROLLED_BACK, Error.NO_NODE]),
                      (try_remove(f"{node}/a"), None), (check_stat(top, numChildren=1), None)]
        return [*steps, (create(f"{top}/last-write"), f"{top}/last-write"), (children(f"{top}/19"), ["b"])]

    def survive(self, interrupt, metric):
        """A server closes its connections if an election is slow, so a busy machine may need another attempt."""
        for attempt in range(self.ATTEMPTS):
            leader, follower = self.with_role("leader"), self.with_role("follower")
            session, top = self.connect(follower), f"/attempt-{attempt}"
            requests, results = zip(*self.steps(top), strict=True)
            interrupt(leader, follower, lambda session=session, requests=requests: session.send(*requests), top)
            try:
                self.assertEqual(session.results(), list(results))
            except Closed:
                follower.wait_logged("event=failover_closed")
                self.ensemble.start()
                continue
            self.assertGreater(int(follower.metrics()[metric]), 0)
            self.expect(session, (remove_recursive(top, 4), None))
            self.ensemble.start().wait_equal()
            return
        self.fail("every failover closed the connection")

    def test_writes_that_the_old_leader_never_saw_are_submitted_again(self):
        def interrupt(leader, follower, send, _):
            leader.pause()
            send()
            self.wait_for("requests in flight", lambda: int(follower.srvr("Outstanding")) > 0)
            leader.kill()
        self.start_ensemble()
        self.survive(interrupt, "paddock_failover_writes_resubmitted")

    def test_writes_that_were_logged_but_not_committed_are_answered_from_the_log(self):
        def has_logged(server, path):
            return any(path.encode() in log.read_bytes() for log in Path(server.settings["dataDir"]).rglob("*.log"))

        def interrupt(leader, follower, send, top):
            majority = [member for member in self.ensemble if member not in (leader, follower)]
            for member in majority:
                member.pause()
            send()
            self.wait_for("the proposals in the follower's log", lambda: has_logged(follower, f"{top}/1/a"))
            leader.kill()
            for member in majority:
                member.resume()
        self.start_ensemble(voters=4)  # the leader and one follower are no quorum, and the next leader needs that follower
        self.survive(interrupt, "paddock_failover_writes_answered")

    def test_a_moved_session_that_repeats_an_xid_stops_no_server(self):
        # A server finds the transaction of a write by session and xid, so it mistakes the earlier write for the new one.
        self.start_ensemble(observers=1, settings={"paddock.transparentFailover": "false"})
        leader, observer = self.with_role("leader"), self.with_role("observer")
        followers = [self.ensemble[number] for number in self.ensemble.followers()]
        for earlier in (multi(create("/short")), multi(*(create(f"/long-{number}") for number in range(3))), create("/single")):
            old = self.connect(leader)
            self.ensemble.wait_equal()
            for follower in followers:
                follower.pause()
            old.send(earlier)
            self.wait_for("the old write in flight", lambda: leader.srvr("Outstanding") == "1")
            new = KeeperSession(observer.address, session_id=old.id, password=old.password)
            self.addCleanup(new.close)
            new.send(multi(create_if_not_exists("/a"), create_if_not_exists("/b")))
            self.wait_for("the new write in flight", lambda: observer.srvr("Outstanding") == "1")
            for follower in followers:
                follower.resume()
            self.assertRaises(Closed, new.result)
            self.ensemble.wait_equal()
            self.assertTrue(observer.is_running, observer.log_tail())


class Large(KeeperCase):
    def peak_mib(self):
        return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.server.pid}/status").read_text())[1]) >> 10

    def test_a_table_scan_passes_the_strict_limits_and_keeps_its_place_among_writes(self):
        session = self.start_server({"paddock.hardening": "strict"})
        names = [f"{number:0120}" for number in range(12_000)]
        fill(session, "/table", names, b"v" * 1800)
        scan = multi_read(*(get(f"/table/{name}") for name in names))
        self.assertGreater(len(scan.body), 1.4 * MIB)
        first, last = f"/table/{names[0]}", f"/table/{names[-1]}"
        _, rows, _, after = session.pipeline(set_data(first, b"before"), scan, set_data(last, b"after"), get(last))
        self.assertEqual([value for value, _ in rows], [b"before"] + [b"v" * 1800] * (len(names) - 1))
        self.assertEqual(after[0], b"after")

    def start_huge_read(self, server, values=200):
        """Returns a session that has yet to read a response of that many MB, and the paths in it."""
        session = self.connect(server)
        paths = [f"/huge/{number}" for number in range(20)]
        session.build(create("/huge"))
        for path in paths:
            session.build(create(path, self.value_of(path)))
        paths *= values // len(paths)
        session.send(multi_read(*(get(path, watch=True) for path in paths)))
        self.assertTrue(session.wire.readable(60))
        return session, paths

    def value_of(self, path):
        return path.encode().ljust(1_000_000, b".")

    def assert_values(self, rows, paths):
        self.assertEqual([path for path, (value, _) in zip(paths, rows, strict=True) if value != self.value_of(path)], [])

    def test_a_huge_response_takes_little_memory_holds_up_nobody_and_shows_one_state(self):
        for threads in (0, 2):
            bystander = self.start_server({"paddock.ioThreads": threads, "paddock.ioThreadsMinConnections": 0})
            reader, paths = self.start_huge_read(self.server, values=400)
            reader.send(exists("/huge"))
            bystander.build(set_data("/huge/0", b"changed"), try_remove("/huge/1"), remove_recursive("/huge"), create("/other"),
                            create("/other/node", b"x" * 1_000_000))
            self.assert_values(reader.result(), paths)
            self.assertEqual(reader.events, [])
            self.assertEqual(reader.result(), Error.NO_NODE)
            self.assertEqual(len(reader.events), 20)
            self.assertLess(self.peak_mib(), 250)
            self.server.kill()
            self.server.wipe()

    def test_large_reads_that_wait_for_a_write_are_not_all_answered_at_once(self):
        session = self.start_server()
        fill(session, "/table", [f"{number:04}" for number in range(5000)], b"v" * 100)
        session.send(set_data("/table", b""), *[multi_read(*[list_with_data("/table")] * 10)] * 60)  # 9 MB each
        session.result()
        self.assertEqual(len(session.result()), 10)
        self.assertLess(self.peak_mib(), 250)

    def test_a_huge_response_continues_through_a_failover(self):
        self.start_ensemble()
        leader, follower = self.with_role("leader"), self.with_role("follower")
        reader, paths = self.start_huge_read(follower, values=100)
        leader.kill()
        self.connect(self.ensemble[self.ensemble.wait_leader()]).build(remove_recursive("/huge"))
        try:
            self.assert_values(reader.result(), paths)
        except Closed:  # only after a slow election
            follower.wait_logged("event=failover_closed.*no leader")

    def test_an_unread_response_does_not_prevent_a_shutdown(self):
        self.start_server()
        self.start_huge_read(self.server)
        self.assertEqual(self.server.terminate(60), 0)

    def test_a_multi_read_above_its_limits_is_refused(self):
        session = self.start_server({"paddock.maxAnswerBytes": MIB})
        fill(session, "/table", [f"{number:04}" for number in range(2000)])
        self.expect(session, (multi_read(*[exists("/")] * (MAX_READS + 1)), Error.BAD_ARGUMENTS),
                    (multi_read(*[list_with_data("/table")] * 10), Error.MARSHALLING),
                    # An empty result is work too.
                    (multi_read(*[filtered_list("/table", EPHEMERAL_ONLY)] * 1000), Error.MARSHALLING),
                    (multi_read(exists("/none")), [Error.NO_NODE]))
        self.server.wait_logged("event=limit_reached.*paddock.maxAnswerBytes")
        long_path = exists("/" + "x" * (MIB - 100))
        self.expect(session, (multi_read(*[long_path] * 32), [Error.NO_NODE] * 32))
        self.assertRaises(Closed, session.do, multi_read(*[long_path] * 33))
        self.expect(self.connect(self.server), (multi_read(*[exists("/none")] * 100_000), [Error.NO_NODE] * 100_000))

    def test_the_watches_of_a_multi_read_count_towards_the_limit(self):
        session = self.start_server({"paddock.maxWatchesPerConnection": 10})
        reads = [exists(f"/{number}", watch=True) for number in range(11)]
        self.expect(session, (multi_read(*reads), Error.OPERATION_TIMEOUT), (multi_read(*reads[:10]), [Error.NO_NODE] * 10),
                    (list_with_data("/", watch=True), Error.OPERATION_TIMEOUT))

    def test_with_the_settings_of_the_manual_large_multis_cause_no_election(self):
        manual = (Path(__file__).resolve().parents[2] / "docs/compatibility.md").read_text()
        self.start_ensemble(settings=dict(line.split("=") for line in manual.split("```properties")[1].split("```")[0].split()))
        session = self.connect(self.with_role("follower"))
        session.build(create("/map"))
        epoch = session.reply_zxid >> 32
        session.build(*(multi(*(create(f"/map/{size}-{number}", bytes(size)) for number in range(rows)))
                        for rows, size in ((50_000, 100), (60, MIB), (60, MIB + 1))))
        self.assertEqual((session.do(exists("/map"))["numChildren"], session.reply_zxid >> 32), (50_120, epoch))

    def test_other_requests_keep_their_size_limit(self):
        self.start_server()
        for session, request in ((self.connect(self.server), create_if_not_exists("/large", bytes(MIB + 100))),
                                 (self.connect(self.server), multi(create("/large", bytes(MIB + 100)))),
                                 (self.connect_other(self.server), multi_read(*[get("/" + "x" * 1000)] * 1100))):
            self.assertRaises(Closed, session.do, request)
        self.assertEqual(self.connect(self.server).names("/"), ["zookeeper"])

    def test_a_recursive_remove_that_exceeds_one_transaction_answers_not_empty(self):
        self.start_ensemble()
        session = self.connect(self.with_role("follower"))
        session.build(create("/table"))
        for half in ("/table/a", "/table/b"):  # 1.2 MB of paths each, where a transaction holds 2 MiB
            fill(session, half, [f"{number:0600}" for number in range(2000)])
        self.expect_alone_and_in_a_multi(session, (remove_recursive("/table", 10_000), Error.NOT_EMPTY))
        self.expect(session, (multi(remove_recursive("/table/a", 10_000), remove_recursive("/table/b", 10_000)),
                              [Error.ROLLED_BACK, Error.NOT_EMPTY]),
                    (check_stat("/table/a", numChildren=2000), None), (remove_recursive("/table/a", 10_000), None),
                    (remove_recursive("/table", 10_000), None), (exists("/table"), Error.NO_NODE))
        self.ensemble.wait_equal()


if __name__ == "__main__":
    cases.parse(("--shell", {"type": lambda text: Path(text).resolve(), "required": True}))
    cases.run()
