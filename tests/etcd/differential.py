#!/usr/bin/env python3
"""Compares three servers with real etcd, response by response, through the JSON gateway and through gRPC.

  differential.py SERVER [--seed N] [--rounds N] [--directory DIR] [test names]      SERVER is a paddockd, or `etcd`
"""
import json

from comparison import Comparison, cases, outcome, without_identifiers
from harness.etcd import driver
from harness.etcd_gateway import Gateway, prefix_range
from random_requests import KEYS, LEASES, LONG_TTL_S, RandomRequests

EVERYTHING = {"key": b"\x00", "range_end": b"\x00"}
CALLS_PER_ROUND = 100
# Random requests that never led to these would prove little.
REQUIRED_OUTCOMES = {"kv/range", "kv/put", "kv/deleterange", "kv/txn", "kv/compaction", "lease/revoke", "key not found",
                     "duplicate key given in txn request", "requested lease not found", "lease already exists",
                     "mvcc: required revision has been compacted", "mvcc: required revision is a future revision"}


def put(key, value=b"v", **fields):
    return {"request_put": {"key": key, "value": value, **fields}}


def get(key, **fields):
    return {"request_range": {"key": key, **fields}}


def delete(key, **fields):
    return {"request_delete_range": {"key": key, **fields}}


def nested(*success, **fields):
    return {"request_txn": {"success": list(success), **fields}}


def puts(count, prefix=b"many/"):
    return [put(prefix + b"%03d" % number) for number in range(count)]


def events_until(stream, revision):
    """Returns the events up to the first one at or after `revision`, or the response that cancels the watcher."""
    events = []
    while not events or int(events[-1]["kv"]["mod_revision"]) < revision:
        response = stream.next_raw()
        if response.get("canceled"):
            return [*events, response | {"header": None}]
        is_split = events and events[-1]["kv"]["mod_revision"] == response["events"][0]["kv"]["mod_revision"]
        assert not is_split, f"a revision is split between two responses: {response}"
        events += response["events"]
    return [event for event in events if int(event["kv"]["mod_revision"]) <= revision]


class BothTransports:
    """Tests that run through the gateway and through gRPC."""

    def test_requests_at_and_beyond_the_limits(self):
        self.same("kv/range", EVERYTHING)
        for request in ({}, {"key": b"k", "ignore_value": True}, {"key": b"k", "lease": 9},
                        {"key": b"k", "value": b"x" * 1_500_000}, {"key": b"k", "value": b"x" * 1_600_000},
                        {"key": b"k" * 100_000}, {"key": bytes(range(256)), "value": bytes(range(256)), "prev_kv": True},
                        {"key": b"k", "ignore_value": True, "value": b"v"}, {"key": b"k", "ignore_lease": True, "lease": 9},
                        {"key": b"k", "ignore_value": True, "prev_kv": True}):
            self.same("kv/put", request)
        for request in ({}, {"key": b"k", "sort_order": 7}, {"key": b"k", "sort_target": 7}, {"key": b"k", "revision": -5},
                        {"key": b"k", "revision": 2**63 - 1}, EVERYTHING | {"limit": 2**63 - 1},
                        EVERYTHING | {"sort_target": "MOD"}, {"key": b"k", "range_end": b"k"}):
            self.same("kv/range", request)
        for operations in ([], [{}], puts(128), puts(129), [nested(*puts(127))], [nested(*puts(128))], [put(b"d"), put(b"d")],
                           [put(b"d"), delete(b"a", range_end=b"e")], [delete(b"d"), delete(b"a", range_end=b"e")],
                           [nested(put(b"d"), failure=[put(b"d")])], [nested(put(b"d")), nested(put(b"d"))],
                           [get(b"e"), put(b"e"), get(b"e"), nested(get(b"e"))], [put(b"f"), put(b"g", lease=9)],
                           [put(b"f"), get(b"f", revision=1000)], [get(b"e", serializable=True)]):
            self.same("kv/txn", {"success": operations})
        self.same("kv/txn", {"compare": [{"key": b"k"}] * 129})
        self.same("kv/txn", {"failure": [put(b"h", lease=9)]})
        self.same("kv/deleterange", {})
        for revision in (1000, 3, 3, 2, 0, -1):
            self.same("kv/compaction", {"revision": revision, "physical": True})
        self.same("kv/deleterange", EVERYTHING | {"prev_kv": True})

    def test_leases(self):
        for lease, ttl in ((1, 600), (1, 600), (-2, 9_000_000_000), (3, 9_000_000_001)):
            self.same("lease/grant", {"ID": lease, "TTL": ttl})
        for key, lease in ((b"c", 1), (b"a", 1), (b"b", 1), (b"moved", 1), (b"moved", -2), (b"left", 1), (b"left", 0)):
            self.same("kv/put", {"key": key, "lease": lease})
        for prefix in ("", "kv/"):
            for lease in (1, -2, 7, 0):
                self.same(f"{prefix}lease/timetolive", {"ID": lease, "keys": True})
            self.same(f"{prefix}lease/leases")
        renewals = self.open_streams("lease/keepalive", {"ID": 1}, {"ID": 7}, {"ID": -2})
        for number in range(4):
            self.same_next(f"keep-alive response {number}", renewals)

        watches = self.open_streams("watch", {"create_request": EVERYTHING | {"prev_kv": True, "filters": ["NOPUT"]}})
        self.same_next("the creation of a watcher", watches)
        for lease in (1, 1, 0):
            self.same("lease/revoke", {"ID": lease})
        self.same_next("the events of a revocation", watches)
        self.same("lease/grant", {"ID": 4, "TTL": 10})
        self.same("kv/txn", {"success": [put(b"y", lease=4), put(b"x", lease=4)]})
        self.same_next("the events of an expiry", watches)
        self.same("lease/timetolive", {"ID": 4})
        for lease, ttl in ((5, 0), (6, -1)):
            self.same("lease/grant", {"ID": lease, "TTL": ttl})

    def test_locks_and_elections(self):
        for lease in (0x1F, 0x20):
            self.same("lease/grant", {"ID": lease, "TTL": LONG_TTL_S})
        for lease in (0x1F, 0x1F, 0x99):
            self.same("lock/lock", {"name": b"lock", "lease": lease})
        self.same("kv/range", EVERYTHING)
        for key in (b"lock/1f", b"lock/1f", b""):
            self.same("lock/unlock", {"key": key})

        name = {"name": b"office"}
        self.same("election/leader", name)
        won = self.same("election/campaign", name | {"lease": 0x20, "value": b"first"})["leader"]
        leader = name | {"key": b"office/20", "rev": won["rev"], "lease": 0x20}
        observers = self.open_streams("election/observe", name)
        self.same_next("the first leader", observers)
        self.same("election/proclaim", {"leader": leader, "value": b"second"})
        self.same_next("a proclamation", observers)
        self.same("election/campaign", name | {"lease": 0x20, "value": b"third"})
        for request in ({}, {"leader": leader | {"rev": 1}}, {"leader": leader}, {"leader": leader}):
            self.same("election/resign", request)
            self.same("election/proclaim", request | {"value": b"late"})
            self.same("election/leader", name)

    def test_random_requests_and_watchers(self):
        requests = RandomRequests(cases.options.seed)
        for _ in range(cases.options.rounds):
            self.clients[1].address = self.addresses[requests.random.randint(1, 3)]
            self.same("kv/range", EVERYTHING)  # the new server is up to date from here on
            self.random_round(requests)
            if "error" not in self.same("kv/compaction", {"revision": (revision := requests.some_revision())}):
                requests.compacted = revision
        self.assertEqual(REQUIRED_OUTCOMES - set(self.outcomes), set())

    def random_round(self, requests):
        watchers = []
        for _ in range(CALLS_PER_ROUND):
            if requests.chance(0.05):
                watcher = requests.watcher()
                streams = self.open_streams("watch", {"create_request": watcher})
                if not self.same_next(f"watch {watcher}", streams).get("canceled"):
                    watchers.append((watcher, streams))
            response = self.same(*requests.call())
            requests.revision = response.get("header", {}).get("revision", requests.revision)

        # Every watcher gets an event from one of these two revisions.
        last_put = self.same("kv/txn", {"success": [put(key) for key in KEYS]})["header"]["revision"]
        requests.revision = self.same("kv/deleterange", EVERYTHING)["header"]["revision"]
        for watcher, streams in watchers:
            end = last_put if watcher.get("filters") == ["NODELETE"] else requests.revision
            expected, found = (events_until(stream, end) for stream in streams)
            first = next((i for i, pair in enumerate(zip(expected, found, strict=False)) if pair[0] != pair[1]), 0)
            self.compare(f"events of {watcher}, from number {first}", expected[first:], found[first:])
            for stream in streams:
                stream.close()

    def test_users_and_roles(self):
        root, alice = {"name": "root", "password": "secret"}, {"name": "alice", "password": "pässword"}
        readable = {"permType": "READ", **prefix_range("shared/")}
        for path, request in (
                ("status", {}), ("authenticate", root), ("disable", {}), ("enable", {}), ("user/add", {}), ("user/add", root),
                ("user/add", root), ("enable", {}), ("user/grant", {"user": "root", "role": "root"}), ("user/add", alice),
                ("user/add", {"name": "service", "options": {"no_password": True}}), ("role/add", {}),
                ("role/add", {"name": "app"}), ("role/add", {"name": "app"}), ("role/get", {"role": "nobody"}),
                ("role/grant", {"name": "app"}), ("role/grant", {"name": "nobody", "perm": readable}),
                ("role/grant", {"name": "app", "perm": {"key": b"b", "range_end": b"a"}}),
                ("role/grant", {"name": "app", "perm": readable | {"permType": "WRITE"}}),
                ("role/grant", {"name": "app", "perm": readable}),
                ("role/grant", {"name": "app", "perm": {"permType": "READWRITE", **prefix_range("app/")}}),
                ("role/grant", {"name": "app", "perm": {"permType": "WRITE", "key": b"drop"}}),
                ("role/revoke", {"role": "app", "key": b"other"}), ("role/get", {"role": "app"}),
                ("user/grant", {"user": "nobody", "role": "app"}), ("user/grant", {"user": "alice", "role": "nobody"}),
                ("user/revoke", {"name": "alice", "role": "app"}), ("user/grant", {"user": "alice", "role": "app"}),
                ("user/get", {"name": "alice"}), ("user/get", {"name": "nobody"}), ("user/list", {}), ("role/list", {}),
                ("user/changepw", {"name": "nobody", "password": "x"}), ("enable", {}),
                ("authenticate", alice | {"password": "wrong"}), ("authenticate", {"name": "nobody", "password": "x"}),
                ("authenticate", {"name": "service"}), ("authenticate", alice)):
            self.same(f"auth/{path}", request)

        as_root, as_alice = self.login(**root), self.login(**alice)
        forged = tuple(Gateway(client.address, "forged.1") for client in self.clients)
        self.same("lease/grant", {"ID": 1, "TTL": LONG_TTL_S}, as_root)
        self.same("kv/put", {"key": b"secret", "value": b"hidden", "lease": 1}, as_root)
        for clients in (self.clients, forged, as_alice):
            self.compare_what_a_user_may_do(clients)

        for path, request in (("user/delete", {"name": "root"}), ("user/revoke", {"name": "root", "role": "root"}),
                              ("role/delete", {"role": "root"}), ("role/get", {"role": "root"}), ("status", {}),
                              ("role/delete", {"role": "app"}), ("user/get", {"name": "alice"}),
                              ("user/changepw", alice | {"password": "new"}), ("authenticate", alice),
                              ("user/delete", {"name": "alice"}), ("disable", {})):
            self.same(f"auth/{path}", request, as_root)
            self.same("kv/range", {"key": b"app/key"}, as_alice)

    def compare_what_a_user_may_do(self, clients):
        for path, request in (
                ("kv/put", {"key": b"app/key"}), ("kv/put", {"key": b"shared/key"}), ("kv/range", prefix_range("shared/")),
                ("kv/range", EVERYTHING | {"count_only": True}), ("kv/put", {"key": b"drop"}), ("kv/range", {"key": b"drop"}),
                ("kv/put", {"key": b"drop", "prev_kv": True}), ("kv/deleterange", {"key": b"drop", "prev_kv": True}),
                ("kv/txn", {"compare": [{"key": b"secret", "target": "VALUE", "value": b"hidden"}]}),
                ("kv/txn", {"failure": [nested(get(b"secret"))]}), ("kv/txn", {"success": [put(b"drop", prev_kv=True)]}),
                ("kv/put", {"key": b"app/key", "lease": 1}), ("kv/txn", {"success": [put(b"app/key", lease=1)]}),
                ("lease/timetolive", {"ID": 1, "keys": True}), ("lease/timetolive", {"ID": 1}), ("lease/leases", {}),
                ("lease/revoke", {"ID": 1}), ("lease/grant", {"ID": 2, "TTL": LONG_TTL_S}), ("kv/compaction", {"revision": 1}),
                ("lock/lock", {"name": b"lock", "lease": 2}), ("lock/lock", {"name": b"app/lock", "lease": 2}),
                ("election/leader", {"name": b"secret"}), ("auth/user/list", {}), ("auth/user/get", {"name": "alice"}),
                ("auth/user/get", {"name": "root"}), ("auth/role/get", {"role": "app"}), ("auth/role/add", {"name": "own"}),
                ("auth/status", {}), ("auth/disable", {}), ("maintenance/alarm", {}), ("maintenance/defragment", {})):
            self.same(path, request, clients)
        for path in ("cluster/member/list", "maintenance/status"):
            self.compare(path, *(outcome(client.call, path).get("error") for client in clients))
        for keys in (prefix_range("app/"), EVERYTHING):
            self.same_next(f"watch {keys}", self.open_streams("watch", {"create_request": keys}, clients=clients))
        self.same_next("keep-alive of root's lease", self.open_streams("lease/keepalive", {"ID": 1}, clients=clients))

    def test_random_requests_with_random_permissions(self):
        users, roles = ["alice", "bob"], ["first", "second", "third"]
        for client in self.clients:
            for user in users:
                client.call("auth/user/add", {"name": user, "password": user})
            for lease in LEASES:
                client.grant(LONG_TTL_S, lease)
            client.enable_auth("secret")
        as_root, as_users = self.login("root", "secret"), [self.login(user, user) for user in users]
        # Whether etcd permits an empty range depends on the shape of its interval tree.
        requests = RandomRequests(cases.options.seed, empty_ranges=False)
        for _ in range(cases.options.rounds * CALLS_PER_ROUND // 2):
            if requests.chance(0.3):
                path, request = requests.administration(users, roles)
                if path == "auth/role/grant":  # etcd may keep both if it has the range already; docs/etcd.md lists this difference
                    self.same("auth/role/revoke", {"role": request["name"], **request["perm"]}, as_root)
                self.same(path, request, as_root)
                continue
            response = self.same(*requests.call(), requests.random.choice([as_root, *as_users, *as_users]))
            requests.revision = response.get("header", {}).get("revision", requests.revision)
        self.same("kv/range", EVERYTHING, as_root)
        self.assertIn("permission denied", self.outcomes)


class Json(BothTransports, Comparison):
    def test_the_forms_of_input(self):
        for request in ({"key": "YQ", "value": "-_8"}, {"key": "Yg==", "value": None, "prevKv": True, "unknown": [{"a": 1}]},
                        {"key": "Yw==", "lease": "0"}):
            self.same("kv/put", request)
        for fields in ({"rangeEnd": "eg==", "limit": 2}, {"range_end": "eg==", "limit": "2", "sortOrder": 2},
                       {"range_end": "eg==", "limit": 1e14}, {"range_end": "eg==", "Limit": 1}):
            self.same("kv/range", {"key": "YQ=="} | fields)
        self.same("lease/grant", {"ID": "9223372036854775807", "TTL": 6e2})
        for body in (b"{", b"[]", b"nonsense", b"", {"key": "not base64!"}, {"key": 5}, {"key": "YQ==", "limit": "many"},
                     {"key": "YQ==", "limit": 1.5}, {"key": "YQ==", "limit": 2**63}, {"key": "YQ==", "keys_only": "yes"}):
            self.same_http("/v3/kv/range", body)
        self.same_http("/v3beta/kv/range", {"key": "YQ=="})
        self.same_http("/v3/kv/unknown", {})
        self.same_http("/v2/keys/a", b"", "GET")
        for path in ("/health", "/livez", "/readyz"):
            self.compare(path, *((status, body.strip()) for status, body in (client.http("GET", path) for client in self.clients)))
        self.compare("/version", *(sorted(json.loads(client.http("GET", "/version")[1])) for client in self.clients))


class Grpc(BothTransports, Comparison):
    over_grpc = True

    def test_a_message_above_the_limit_of_grpc(self):
        self.same("kv/put", {"key": b"k", "value": b"x" * 2_200_000})
        self.same("kv/range", EVERYTHING)

    def test_many_watchers_share_a_stream(self):
        for key in (b"a", b"b", b"a"):
            self.same("kv/put", {"key": key})
        self.same("kv/deleterange", {"key": b"b"})
        self.same("kv/compaction", {"revision": 4})
        streams = self.open_streams("watch")

        def exchange(request, responses=1):
            for stream in streams:
                stream.send(request)
            for number in range(responses):
                self.same_next(f"response {number} to {request}", streams)

        for watcher in ({"key": b"a"}, {"key": b"x", "watch_id": 2}, {"key": b"y"}, {"key": b"z"}, {"key": b"x", "watch_id": 2},
                        {"key": b"b", "range_end": b"a"}, {"key": b"a", "start_revision": -1}, {}):
            exchange({"create_request": watcher})
        exchange({"progress_request": {}})
        exchange({"cancel_request": {"watch_id": 77}}, 0)
        exchange({"cancel_request": {"watch_id": 0}})
        exchange({"create_request": {"key": b"a", "start_revision": 3}}, 2)
        exchange({"create_request": {"key": b"a", "range_end": b"c", "start_revision": 4, "prev_kv": True}}, 1)
        self.compare("the events from the compaction revision", *(without_identifiers(stream.events(2)) for stream in streams))
        exchange({"create_request": {"key": b"future", "start_revision": 7}})
        for key in (b"future", b"future", b"x"):
            self.same("kv/put", {"key": key})
        self.compare("the events of two watchers", *(sorted(map(str, stream.events(2))) for stream in streams))


if __name__ == "__main__":
    cases.parse(("--seed", {"type": int, "default": 1}), ("--rounds", {"type": int, "default": 20}))
    driver()
    cases.run()
