#!/usr/bin/env python3
"""The same requests go to `paddock agent` and to a real Consul: agent_differential.py SERVER --shell PADDOCK.

Session ids and indexes differ, so a request names them by placeholders, and a response is compared after they have been replaced.
Two known differences are not compared: Consul returns a service's empty address, and no type for a file's check outside a service.
An invalid filter gets status 500 from Consul, and 400 from Paddock.
"""
import contextlib
import fnmatch
import http.server
import json
import random
import re
import ssl
import subprocess
from urllib.parse import parse_qs, quote, urlsplit

from agent_case import PATIENCE_S, AgentCase, Api, consul_program, operation
from discovery_case import Backend, cases, parse
from harness.discovery import instance, resolve
from harness.servers import free_port

UNKNOWN = "11111111-1111-1111-1111-111111111111"
KEYS = ["a", "a/", "a/b", "a/b/", "a/b/c", "ab", "a-b", "a.b", ".../x", "100%", "%2F", "%", "sp ace", "ü/😀", "q?#&+", "a/.b", 'a"\\']
CHECK_FIELDS = "Node", "CheckID", "Name", "Status", "Notes", "ServiceID", "ServiceName", "Type"
HOST_FILE = r'''node_meta { rack = "r1" } # comment
services { name = "db", tags = ["x", "\u00e9\x41\101\t\\", "${f("\n")}",] port = 0x50 meta = [] }
services {
  name = "web" /* comment */ port = 010
  meta = { "a_b" = "1", AB = "2" }
  tagged_addresses "wan" { address = "192.0.2.1" port = 443 }
  check {
    ttl = "1h"
    status = "passing"
    notes = <<-END
      one
        two \n
      END
  }
}
check = { id = "disk" name = "Disk" ttl = "1h" notes = <<END
  three
END
}
'''
COMPARISONS = ("{0} == {1}", "{0} != {1}", "{1} in {0}", "{1} not in {0}", "{0} contains {1}", "{0} not contains {1}", "{0} matches {1}",
               "{0} not matches {1}", "{0} is empty", "{0} is not empty")
# Selectors, also invalid ones, each with a value to compare it with.
NODE_SELECTORS = {"ID": "`-`", "Node": "a", "Address": "`127.0.0.1`", "Datacenter": "dc1", "TaggedAddresses": "lan", "TaggedAddresses.wan": "127",
                  "TaggedAddresses.lan_ipv4": "127",
                  "Meta": "rack", "Meta.rack": "r1", "Meta.none": '""', "Meta.rack.x": "a", "CreateIndex": "1", "node": "a"}
SERVICE_SELECTORS = {
    "ID": "api1", "Service": "api", "Address": "`10.0.0.1`", "Port": "81", "Tags": "prod", "Tags.prod": "a", "Meta": "env", "Meta.env": "qa",
    'Meta["a-b"]': "1.5", "Kind": '""', "EnableTagOverride": "true", "Weights": "1", "Weights.Passing": "3", "Weights.Warning": "2",
    "TaggedAddresses.wan": "a", "TaggedAddresses.wan.Address": "192", "TaggedAddresses.wan.Port": "443",
    "TaggedAddresses.lan_ipv4.Port": "81"}
MESH_SELECTORS = {"Connect.Native": "false", "Proxy.DestinationServiceName": '""', "Proxy.LocalServicePort": "0", "Proxy.Upstreams": "a",
                  "Proxy.Upstreams.Datacenter": "a", "Proxy.MeshGateway.Mode": "a", "Proxy.Expose.Paths.Path": "a", "Proxy.Config": "a"}
CHECK_SELECTORS = {"Node": "a", "CheckID": "serfHealth", "Name": "Disk", "Status": "warning", "Notes": "note", "Output": "alive", "Type": "ttl",
                   "ServiceID": "api1", "ServiceName": "api", "ServiceTags": "prod", "Definition.HTTP": "a"}
FILTER_SYNTAX = ("ID==api1", " (\n( ID\t== api1 ) ) ", "not not ID == api1", r'ID == "\x61\160\u00691"', r"ID matches `^\w+[12]$`",
                 'ID matches "(?i)API1"', 'Meta[ `env` ] == qa', 'Weights["Passing"] == 3', 'Port == "0x51"', 'Port == "0121"', "Port != -1",
                 "PROD in Tags", "ID != a.b", "ID == and", "EnableTagOverride == 1", "", " ", "ID", "ID ==", "ID = api1", "ID == api-1", "()",
                 "ID == 'api1'", 'ID == "api1', r'ID == "a\"b"', r'ID matches "\d"', "ID matches `(`", "ID matches `(?=a)`", "(ID == a",
                 "ID == a)", "ID == a AND ID == b", "ID == a or", '"api1" == ID', 'a in "Tags"', "Port == 081", "Port == 81.0", "Port == 81x",
                 "Meta.a-b == 1", "Meta.1 == 1", "Meta[env] == qa", "Tags is", 'EnableTagOverride == ""', "Address == 10.0.0.1")

# What Consul's responses have and Paddock's may lack, as patterns for the paths of fields().
ABSENT_FIELDS = (
    "/DebugConfig/*",  # Consul does not keep its format stable
    "/Coord*", "/Stats/serf_?an*", "*/Tags/wan_join_port",  # there is no gossip
    "/Stats/raft*", "*/Tags/raft_vsn", "/Stats/runtime*",  # and neither Raft nor Go
    "*Meta/consul-network-segment",  # a label for Consul Enterprise
    "x-consul-effective-consistency")
# The reference is a server. Consul's other agents lack these too, and Paddock's agent/members lists only agents.
SERVER_FIELDS = "*/Tags/port", "/Stats/consul/bootstrap", "/Stats/consul/known_datacenters", "/Stats/consul/leader*"
# The reference is Consul 1.7. Consul 1.14, which Paddock reports as its version, also has these.
LATER_FIELDS = {"check": {"Interval": "", "Timeout": "", "ExposedPort": 0},
                "local service": {"Datacenter": "dc1"},
                "service": {"PeerName": ""},
                "catalog entry": {"ServiceSocketPath": ""},
                "proxy": {"Mode": ""},
                "configuration": {"PrimaryDatacenter": "dc1", "BuildDate": "1970-01-01T00:00:01Z"},
                "build": {"version_metadata": ""},
                "read transaction": {"NotModified": False, "Backend": 0, "ResultsFilteredByACLs": False}}


def fields(value, path=""):
    """The path and the type of each member of a JSON value. The elements of a list share a path, and the service `consul` is left out."""
    found = {(path, type(value))}
    members = value.items() if isinstance(value, dict) else [("[]", one) for one in value] if isinstance(value, list) else ()
    for name, member in members:
        if not (isinstance(member, dict) and member.get("ID") == "consul"):
            found |= fields(member, f"{path}/{name}")
    return found


class Redirector(Backend):
    """Answers `?status=302&to=LOCATION` and `?hops=N` with redirects. `seen` has the other requests, by sender and X-Case."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def respond(self):
            query = {name: values[0] for name, values in parse_qs(urlsplit(self.path).query).items()}
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if hops := int(query.get("hops", 0)):
                query = {"status": 302, "to": f"?hops={hops - 1}"}
            if "status" not in query:
                headers = [self.headers[name] for name in ("Authorization", "Cookie", "X.Token")]
                sender = self.headers["User-Agent"].split()[0]
                self.server.seen[sender, self.headers["X-Case"]] = self.command, self.path, body, headers, self.headers["Host"] == "site.test"
            self.send_response(int(query.get("status", 200)))
            if "to" in query:
                self.send_header("Location", query["to"])
            self.end_headers()

        do_GET = do_HEAD = do_POST = do_PUT = respond

        def log_message(self, *_):
            pass

    request_queue_size = 256

    def __init__(self, seen, *arguments, **options):
        self.seen = seen
        super().__init__("", *arguments, **options)


def redirect(url, to, status=302):
    return f"{url}?status={status}&to={quote(to, safe='')}"


class Side:
    """One of the two agents, with the sessions that the test has created in it."""

    def __init__(self, api):
        self.api, self.sessions, self.indexes = api, [], {}

    def normalized(self, value):
        if isinstance(value, list):
            return [self.normalized(one) for one in value]
        if not isinstance(value, dict):
            return value
        result = {name: self.normalized(one) for name, one in value.items() if name not in ("CreateIndex", "ModifyIndex")}
        for later in LATER_FIELDS["check"] if "CheckID" in value else LATER_FIELDS["local service"] if "Weights" in value else ():
            result.pop(later, None)
        if value.get("CheckID") == "disk":  # of HOST_FILE
            result["Type"] = ""
        if "Key" in value:
            indexes = value["CreateIndex"], value["ModifyIndex"]
            before = self.indexes.get(value["Key"], (0, 0))
            self.indexes[value["Key"]] = indexes
            result["indexes"] = indexes[0] == indexes[1], [(now > old) - (now < old) for now, old in zip(indexes, before)]
        return result

    def send(self, method, path, body):
        path = re.sub(r"<(\d+)>", lambda match: self.sessions[int(match[1])], path)
        path = re.sub(r"<index of (.*)>", lambda match: str(self.indexes.get(match[1], (0, 1))[1]), path)
        if isinstance(body, list):
            body = re.sub(r"<(\d+)>", lambda match: self.sessions[int(match[1])], json.dumps(body))
            body = re.sub(r'"<index of (.*?)>"', lambda match: str(self.indexes.get(match[1], (0, 1))[1]), body)
        response = self.api.call(method, path, body)
        if path == "session/create" and response.status == 200:
            self.sessions.append(response.json()["ID"])
        text = response.text
        for number, session in enumerate(self.sessions):
            text = text.replace(session, f"<{number}>")
        if response.type == "application/json" and text:
            return response.status, self.normalized(json.loads(text))
        return response.status, response.headers.get("Location", text)


class Differential(AgentCase):
    maxDiff = None

    def setUp(self):
        super().setUp()
        consul = Api(free_port())
        ports = {"http": consul.port, "dns": -1, "grpc": -1, "serf_wan": -1, "serf_lan": free_port(), "server": free_port()}
        (self.directory / "consul.json").write_text(json.dumps({"disable_update_check": True, "ports": ports, "connect": {"enabled": False}}))
        self.files = self.directory / "consul.d"
        self.files.mkdir()
        self.spawn("consul", [consul_program(), "agent", "-dev", "-bind", "127.0.0.1", "-node", "a", "-config-file", "consul.json",
                              "-config-dir", self.files])
        self.start()
        self.sides = Side(consul), Side(self.agent("a", "--config-dir", self.files))
        self.wait_for("Consul's start", lambda: consul.answers("health/node/a") and consul.ok("GET", "health/node/a"), PATIENCE_S)

    def same(self, method, path, body=None, view=lambda value: value):
        expected, actual = ((status, view(value)) for status, value in (side.send(method, path, body) for side in self.sides))
        self.assertEqual(actual, expected, f"{method} {path} {str(body)[:200]}")
        return actual[1]

    def same_status(self, method, path, body=None):
        self.same(method, path, body, lambda _: None)

    def test_key_names_listings_and_errors(self):
        self.same("GET", "kv/?keys")
        for key in KEYS:
            self.same("PUT", f"kv/{quote(key)}", key.encode())
        for path in "a//b", "/lead", "a/./b", "a/../c", "a%2F%2Fe", ".", "a//?flags=1", "":
            self.same("PUT", f"kv/{path}", "x")
        for prefix in [*KEYS, "", "none", "a/b/c/", "ü"]:
            for query in "", "raw", "recurse", "recurse&raw", "keys", "keys&separator=/", "keys&separator=b", "keys&seperator=/b":
                self.same("GET", f"kv/{quote(prefix)}?{query}")
        for value in b"", b"#consul directory\n", b"#consul 1 2 3 -\nx", bytes(range(256)) * 2048:
            self.same("PUT", "kv/a?flags=18446744073709551615", value)
            self.same("PUT", "kv/ab", value)
            self.same("GET", "kv/a?recurse")
        for query in ("flags=x", "flags=-1", "flags=18446744073709551616", "cas=", "cas=x", "cas=1&acquire=x", "acquire=", "acquire=x",
                      "release=x", f"acquire={UNKNOWN}"):
            self.same("PUT", f"kv/a?{query}", "changed")
        for path in "", "a?cas=x", "a?cas=0", "none?cas=5", "a?cas=1&recurse=", "none":
            self.same("DELETE", f"kv/{path}")
        self.same("POST", "kv/a")
        self.same_status("PUT", "kv/a", "x" * (512 * 1024 + 1))
        for path in "a?index=x", "a?wait=5", "a?stale&consistent", "a?ns=x", "%00":
            self.same_status("GET", f"kv/{path}")
        self.same("GET", "kv/?recurse")

    def test_random_writes_and_locks(self):
        choose = random.Random(1)
        live = []
        for step in range(600):
            if len(live) < 3:
                body = {"Behavior": choose.choice(["release", "delete"]), "LockDelay": "0s", "TTL": choose.choice(["", "1h"])}
                live.append(self.same("PUT", "session/create", body)["ID"])
            key, session, value = choose.choice(KEYS[:8]), choose.choice(live), choose.choice(["", "x", "y"])
            queries = [f"acquire={session}", f"release={session}", "cas=0", "", "flags=7", f"cas=<index of {key}>"]
            if step % 40 == 39:
                self.same("PUT", f"session/destroy/{live.pop(0)}")
            elif step % 5 == 4:
                self.same("DELETE", f"kv/{key}?{choose.choice(['', 'cas=1', f'cas=<index of {key}>', 'recurse'])}")
            else:
                self.same("PUT", f"kv/{key}?{choose.choice(queries)}", value)
            self.same("GET", "kv/?recurse")

    def test_random_transactions(self):
        def outcome(value):
            return value["Results"] or None, [(one["OpIndex"], re.sub(r"\d+ != \d+", "", one["What"])) for one in value["Errors"] or []]
        choose = random.Random(1)
        sessions = [self.same("PUT", "session/create", {"LockDelay": "0s"})["ID"] for _ in range(2)]
        verbs = ["set"] * 5 + ["cas", "lock", "lock", "unlock", "delete", "delete-cas", "delete-tree", "get", "get-tree", "check-index",
                               "check-session", "check-not-exists"]
        for _ in range(400):
            steps = [operation(choose.choice(verbs), key, str(choose.random()), Flags=choose.choice([0, 7]),
                               Index=choose.choice([0, f"<index of {key}>"]), Session=choose.choice(sessions))
                     for key in choose.choices(KEYS[:6], k=choose.randint(1, 4))]
            self.same("PUT", "txn", steps, outcome)
            self.same("GET", "kv/?recurse")
        for steps in ([], [operation("other", "a")], [operation("set", "")], [operation("lock", "a")], [operation("lock", "a", Session=UNKNOWN)],
                      [operation("set", f"many/{number}/key") for number in range(64)], [operation("delete-tree", "")]):
            self.same("PUT", "txn", steps, outcome)
        for body in ("", "{}", "[1]", [operation("set", "a")] * 129, [operation("set", "a", "x" * (600 << 10))],
                     [operation("set", "a", Value="?")], [operation("cas", "a", Index=-1)]):
            self.same_status("PUT", "txn", body)
        self.same_status("GET", "txn")

    def test_sessions_and_the_lock_delay(self):
        for body in (None, {"name": "x", "ttl": "10m", "lockdelay": "1ms", "behavior": "delete", "checks": []}, {"TTL": "0s"}, {"Other": 1},
                     {"LockDelay": 5}, {"LockDelay": 60_000_000_000}, {"NodeChecks": []}, {"Checks": ["serfHealth"]}, {"Node": "a"}):
            session = self.same("PUT", "session/create", body)["ID"]
            self.same("GET", f"session/info/{session}")
            self.same("PUT", f"session/renew/{session}")
        for body in {"TTL": "1s"}, {"TTL": "25h"}, {"TTL": "x"}, {"Behavior": "x"}, {"LockDelay": "x"}, {"Node": "z"}, {"Checks": ["z"]}:
            self.same("PUT", "session/create", body)
        for body in "{", {"TTL": 10}, {"Name": 5}:
            self.same_status("PUT", "session/create", body)
        for argument in "", "x", UNKNOWN:
            for method, action in ("PUT", "renew"), ("PUT", "destroy"), ("GET", "info"), ("GET", "node"), ("GET", "renew"):
                self.same(method, f"session/{action}/{argument}")
        for method, path in (("PUT", "kv/lock?acquire=<5>"), ("PUT", "session/destroy/<5>"), ("GET", "kv/lock"), ("PUT", "kv/lock?acquire=<0>"),
                             ("DELETE", "kv/lock"), ("PUT", "kv/lock?acquire=<0>"), ("PUT", "kv/other?acquire=<5>"), ("PUT", "session/renew/<5>")):
            self.same(method, path)
        for path in "session/list", "session/node/a":
            self.same("GET", path, view=lambda sessions: sorted(sessions, key=lambda one: one["ID"]))

    def same_registrations(self):
        def health(side):
            def view(entry):
                service = {name: entry["Service"][name] or None for name in ("ID", "Service", "Tags", "Port", "Meta", "Weights")}
                checks = sorted([check[name] for name in CHECK_FIELDS] for check in side.normalized(entry["Checks"]))
                return entry["Node"]["Node"], entry["Node"]["Address"], service, checks
            return [sorted(map(view, side.api.ok("GET", f"health/service/{query}")), key=str) for query in ("web", "web?passing", "db?tag=x")]
        self.same("GET", "agent/services")
        self.same("GET", "agent/checks")
        with contextlib.suppress(AssertionError):  # the comparison below shows the difference
            self.wait_for("", lambda: health(self.sides[0]) == health(self.sides[1]), 60)
        self.assertEqual(health(self.sides[1]), health(self.sides[0]))

    def same_nodes(self):
        def view(value):
            """Without the service `consul`, and with only the fields that both sides have."""
            if isinstance(value, list):
                return sorted((view(one) for one in value if one.get("ID") != "consul"), key=str)
            if value is None or value.get("Node", "") is None:
                return value
            if "Services" in value:
                services = value["Services"]
                return view(value["Node"]), type(services), view(list(services.values()) if isinstance(services, dict) else services)
            if "CheckID" in value:
                return [value[name] for name in CHECK_FIELDS]
            if "Datacenter" in value:
                meta = value.get("Meta") or value.get("NodeMeta") or {}
                return value["Node"], value["TaggedAddresses"]["lan"], meta.get("rack"), value.get("ServiceTaggedAddresses")
            return [value.get(name) or None for name in ("ID", "Service", "Tags", "Port", "TaggedAddresses", "EnableTagOverride")]
        self.same_registrations()
        paths = [f"{path}/{node}" for path in ("catalog/node", "catalog/node-services", "health/node") for node in ("a", "A", "none")]
        paths += [f"{path}?{query}" for query in ("", "node-meta=rack:r1", "node-meta=rack:r2", "node-meta=rack:r1&node-meta=x")
                  for path in ("catalog/nodes", "catalog/service/web", "health/checks/web", "health/state/any", "health/state/critical")]
        for path in paths:
            with self.subTest(path):
                self.same("GET", path, view=view)

    def test_a_file_in_hcl_and_the_checks_of_the_node(self):
        (self.files / "host.hcl").write_text(HOST_FILE)
        for path, body in (("reload", None), ("check/pass/disk", None), ("check/register", {"Name": "load", "TTL": "1h", "Status": "warning"}),
                           ("check/deregister/load", None), ("maintenance?enable=true", None), ("maintenance?enable=false", None),
                           ("maintenance?enable=1&reason=reboot", None), ("maintenance?enable=x", None), ("maintenance", None)):
            self.same("PUT", f"agent/{path}", body)
            self.same_nodes()
        for node in "none", "":
            self.same("PUT", f"agent/force-leave/{node}")
        for path in "agent/force-leave/a", "agent/leave", "catalog/node/", "health/node/", "agent/maintenance", "agent/reload":
            self.same_status("GET", path)
        (self.files / "host.hcl").write_text("services {")
        self.same_status("PUT", "agent/reload")
        self.same_nodes()

    def same_selection(self, path, expression):
        """On the agent and, unless the list is its own, on the server's port. Returns whether the expression is valid."""
        def entries(value):
            if isinstance(value, dict):
                value = value.get("Services", value) or []
            return value.values() if isinstance(value, dict) else value

        def name(entry):
            if "Checks" in entry:
                return entry["Service"]["ID"], len(entry["Checks"])
            return next(entry[field] for field in ("CheckID", "ServiceID", "Node", "ID") if field in entry)

        def selection(api, refusal):
            response = api.call("GET", f"{path}?filter={quote(expression)}")
            if response.status == refusal:
                return None
            self.assertEqual(response.status, 200, response.text)
            return sorted(one for one in map(name, entries(response.json())) if one != "consul")
        expected = selection(self.sides[0].api, 500)
        for api in [self.sides[1].api] + ([] if path.startswith("agent/") else [Api(self.server.http_port)]):
            self.assertEqual(selection(api, 400), expected, f"{path}: {expression}")
        return expected is not None

    def test_filters(self):
        (self.files / "host.hcl").write_text('node_meta { rack = "r1" }')
        self.same("PUT", "agent/reload")
        self.same("PUT", "agent/check/register", {"Name": "Disk", "TTL": "1h", "Status": "passing"})
        for number, fields in enumerate((
                {"Tags": ["prod", "v1"], "Meta": {"env": "qa", "a-b": "1.5"}, "Check": {"TTL": "1h", "Status": "warning", "Notes": "note"}},
                {"Tags": ["production"], "Meta": {"env": "qa2"}, "Weights": {"Passing": 3, "Warning": 2}, "Check": {"TTL": "1h"}},
                {"EnableTagOverride": True, "TaggedAddresses": {"wan": {"Address": "192.0.2.1", "Port": 443}}},
                {"Name": "other", "Meta": {"env": "live"}}), 1):
            self.same("PUT", "agent/service/register",
                      {"Name": "api", "ID": f"api{number}", "Address": f"10.0.0.{number}", "Port": 80 + number} | fields)
        for api in *(side.api for side in self.sides), Api(self.server.http_port):
            self.wait_equal(lambda api=api: [len(api.ok("GET", f"{path}?node-meta=rack:r1"))
                                             for path in ("health/state/any", "catalog/service/api", "catalog/service/other")], [4, 3, 1])

        def prefixed(prefix, selectors):
            return {prefix + name: value for name, value in selectors.items()}
        service, check = SERVICE_SELECTORS | MESH_SELECTORS, CHECK_SELECTORS
        lists = {"catalog/nodes": NODE_SELECTORS, "catalog/node/a": service, "catalog/node-services/a": service,
                 "catalog/service/api": NODE_SELECTORS | prefixed("Service", service) | {"ServiceName": "api", "NodeMeta.rack": "r1"},
                 "health/service/api": prefixed("Node.", NODE_SELECTORS) | prefixed("Service.", service) | prefixed("Checks.", check) | {"Checks": "a"},
                 "health/checks/api": check, "health/node/a": check, "health/state/any": check, "agent/checks": check,
                 "agent/services": SERVICE_SELECTORS}
        choose = random.Random(1)

        def combined(terms, depth):
            if depth == 0:
                return choose.choice(terms)
            form = choose.choice(["{} and {}", "{} or {}", "not {} and {}", "{} or not {}", "not ({} or {})"])
            return form.format(combined(terms, depth - 1), combined(terms, depth - 1))
        for path, selectors in lists.items():
            with self.subTest(path):
                terms = [form.format(*pair) for pair in selectors.items() for form in COMPARISONS]
                valid = [term for term in terms if self.same_selection(path, term)]
                for _ in range(20):
                    self.assertTrue(self.same_selection(path, combined(valid, 2)))
        for expression in FILTER_SYNTAX:
            with self.subTest(expression):
                self.same_selection("catalog/node/a", expression)
        for path in "kv/none", "session/list", "catalog/datacenters":
            self.same("GET", f"{path}?filter=x")

    def same_fields(self, expected, actual, absent=()):
        """Paddock may have more fields, and an empty list or map where Consul has null."""
        def all_fields(response):
            self.assertIn(response.status, (200, 409), response.text)
            return fields(response.json()) | {(name.lower(), str) for name in response.headers if name.lower().startswith("x-consul-")}
        ours = all_fields(actual)
        differences = sorted(path for path, _ in all_fields(expected) - ours - {(path, type(None)) for path, _ in ours})
        self.assertEqual([path for path in differences if not any(fnmatch.fnmatch(path, one) for one in (*ABSENT_FIELDS, *absent))], [])

    def test_every_response_has_the_fields_of_consuls(self):
        (self.files / "host.hcl").write_text(HOST_FILE.replace('rack = "r1"', ""))  # only agents have metadata
        self.same("PUT", "agent/reload")
        for name, address in ("four", "192.0.2.4"), ("six", "2001:db8::6"), ("named", "web.test"):
            self.same("PUT", "agent/service/register", {"Name": name, "Address": address, "Port": 80, "Tags": ["x"], "Check": {"TTL": "1h"}})
        self.same_registrations()
        consul, agent, server = *(side.api for side in self.sides), Api(self.server.http_port)
        for api in consul, agent, server:
            self.wait_equal(lambda api=api: len(api.ok("GET", "health/state/critical")), 4)  # with "disk"
        sessions = {api: api.session(TTL="1h", ServiceChecks=[{"ID": "service:web"}]) for api in (consul, agent)}

        def compare(api, method, path, body=None):
            with self.subTest(path, port="server" if api is server else "agent"):
                responses = [one.call(method, path.format(sessions.get(one)), body) for one in (consul, api)]
                self.same_fields(*responses, absent=SERVER_FIELDS if api is agent or path == "agent/members" else ())
        names = "web", "db", "four", "six", "named"
        shared = ["agent/self", "agent/members", "status/leader", "status/peers", "catalog/datacenters", "catalog/services", "catalog/nodes",
                  "catalog/node/a", "catalog/node-services/a", "catalog/node-services/none", "health/node/a", "health/state/any",
                  *(f"{path}/{name}" for path in ("catalog/service", "health/service", "health/checks") for name in names)]
        routes = re.findall(r"GET /v1/([a-z/-]+)", server.call("GET", "other").text)
        self.assertEqual([route for route in routes if not any(path.startswith(route) for path in shared)], ["agent/checks", "agent/services"])
        for path in *shared, "agent/members?wan=1":
            compare(server, "GET", path)
        for path in "session/create", "session/renew/{}", "kv/a?acquire={}":
            compare(agent, "PUT", path)
        for verb in "set", "get", "check-not-exists":
            compare(agent, "PUT", "txn", [operation(verb, "b", "x")])
        for path in (*shared, "agent/services", "agent/checks", *(f"agent/service/{name}" for name in names), "kv/a", "kv/?recurse", "kv/?keys",
                     "session/info/{}", "session/node/a", "session/list"):
            compare(agent, "GET", path)

        # An instance that no agent has registered lacks only the addresses that an agent adds to its services.
        self.client().create("/services/plain/1", instance("plain", "1", "192.0.2.9", payload={"tags": ["x"]}), makepath=True)
        for api in agent, server:
            self.wait_equal(lambda api=api: len(api.ok("GET", "health/service/plain")), 1)
            for path in "catalog/service", "health/service", "health/checks":
                with self.subTest(f"{path}/plain"):
                    self.same_fields(consul.call("GET", f"{path}/four"), api.call("GET", f"{path}/plain"), ["*Service*TaggedAddresses*"])

    def test_responses_have_the_fields_that_consul_has_added_since(self):
        agent = self.sides[1].api
        agent.register("web", Check={"TTL": "1h"})
        documents = [("local service", agent.ok("GET", "agent/services")["web"]), ("local service", agent.ok("GET", "agent/service/web")),
                     ("check", agent.ok("GET", "agent/checks")["service:web"]), ("read transaction", agent.ok("PUT", "txn", [operation("get-tree", "a")]))]
        for api in agent, Api(self.server.http_port):
            self.wait_equal(lambda api=api: len(api.ok("GET", "health/service/web")), 1)
            (health,), (entry,) = api.ok("GET", "health/service/web"), api.ok("GET", "catalog/service/web")
            own = api.ok("GET", "agent/self")
            documents += [("configuration", own["Config"]), ("build", own["Stats"]["build"]), ("service", health["Service"]), ("catalog entry", entry),
                          ("proxy", health["Service"]["Proxy"]), ("proxy", entry["ServiceProxy"]), *(("check", one) for one in health["Checks"])]
        for kind, document in documents:
            self.assertEqual({name: document.get(name) for name in LATER_FIELDS[kind]}, LATER_FIELDS[kind])

    def test_deregistration_from_the_catalog(self):
        for body in {"Node": "none"}, {"node": "a", "serviceid": "none", "Datacenter": "dc1", "Address": "", "CheckID": ""}, {}, {"ServiceID": "a"}:
            self.same("PUT", "catalog/deregister", body)
        for body in "", "{", {"Node": 1}, {"Node": "none", "Service": "web"}:
            self.same_status("PUT", "catalog/deregister", body)
        self.same("GET", "catalog/deregister")

    def test_service_names(self):
        names = ["a/b", "A/c", "a%2Fb", "100%", "%", ".", "..", "/x", "x/", "/nodes", "😀", "ü", "\ue000", "a\x01", " ", "a b", "a.b", "a?b#c",
                 "zookeeper", "n" * 500]
        for name in names:
            self.same("PUT", "agent/service/register", {"Name": name})
        self.same("GET", "agent/services")
        self.wait_equal(lambda: len(self.sides[0].api.ok("GET", "catalog/services")), len(names) + 1)
        for api in self.sides[1].api, Api(self.server.http_port):
            self.sides = self.sides[0], Side(api)
            self.same("GET", "catalog/services")
            self.same("GET", "catalog/node/a", view=lambda node: {one["Service"] for one in node["Services"].values()} - {"consul"})
            for name in {*names, "a/C", "a/d"} - {".", "..", "/x", "/nodes", "\ue000", "a\x01"}:  # Consul takes no URL with these
                self.same("GET", f"health/service/{quote(name)}", view=lambda entries: [one["Service"]["Service"] for one in entries])
        self.assertLessEqual({"a%2Fb", "100%", "%", "ü", "a b"}, set(self.client().get_children("/services")))
        self.wait_equal(lambda: resolve(self.server.dns_port, "a/b.service.consul").answers, ["127.0.0.1"])

    def test_check_urls_and_redirects(self):
        key, certificate = self.directory / "key.pem", self.directory / "certificate.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=web",
                        "-keyout", key, "-out", certificate], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        seen = {}
        own, other, secure = servers = Redirector(seen), Redirector(seen, "127.0.0.2"), Redirector(seen, tls=tls)
        for server in servers:
            self.addCleanup(server.close)
        start, port = f"{own.url}/a/b/c", own.port
        login = start.replace("//", "//me:p%40ss@")
        secrets = {"Authorization": ["Bearer x"], "Cookie": ["a=b"], "X.Token": ["t"]}
        urls = [own.url, f"{own.url}?x=1", f"HTTP://LocalHost:{port}/a#b", f"http://:{port}/", f"http://127.0.0.1:0{port}", login,
                f"http://me@127.0.0.1:{port}", f"{own.url}/a b/ü/{{x}}|^?y={{z}}", f"{own.url}/a%2Fb/../c", f"{own.url}//a", secure.url,
                f"127.0.0.1:{port}", f"ftp://127.0.0.1:{port}", "/health", "http://127.0.0.1:99999", f"{start}?status=302",
                *(f"{start}?hops={hops}" for hops in (6, 9, 10)),
                *(redirect(start, to) for to in ("d", "../d", "./", "../../../d", "/d/./e?x", "?x", "/d e", "/d#e", "ftp://127.0.0.2/",
                                                 f"//127.0.0.2:{other.port}/d", f"http://you:pw@127.0.0.2:{other.port}", secure.url)),
                *(redirect(login, to) for to in ("d", other.url)), redirect(secure.url.replace("//", "//me:pw@"), own.url)]
        checks = [{"HTTP": url} for url in urls]
        checks += [{"HTTP": redirect(start, "d", status), "Method": method, "Body": "" if method == "HEAD" else "ping"}
                   for status in (300, 301, 302, 303, 304, 307, 308) for method in ("POST", "HEAD")]
        checks += [{"HTTP": redirect(first, to), "Header": secrets | {"Host": ["site.test"]}}
                   for first, to in ((start, "d"), (start, other.url), (secure.url, own.url))]
        checks += [{"TCP": address} for address in (f":{port}", "127.0.0.1")]
        for number, check in enumerate(checks):
            header = check.get("Header", {}) | {"X-Case": [str(number)]}
            self.same("PUT", "agent/check/register", check | {"Name": str(number), "Interval": "1s", "Header": header, "TLSSkipVerify": True})

        def results(side, sender):
            states = side.api.ok("GET", "agent/checks")
            return [(check, states[str(number)]["Output"] and states[str(number)]["Status"], seen.get((sender, str(number))))
                    for number, check in enumerate(checks)]
        with contextlib.suppress(AssertionError):  # the comparison below shows the difference
            self.wait_for("", lambda: all(one[1] and one == ours for one, ours in zip(results(self.sides[0], "Consul"),
                                                                                      results(self.sides[1], "Paddock"))), 30)
        for expected, actual in zip(results(self.sides[0], "Consul"), results(self.sides[1], "Paddock")):
            with self.subTest(expected[0]):
                self.assertEqual(actual, expected)
        # Consul 1.7 sends the secrets again if the other host redirects to itself.
        for name, to in ("itself", "/"), ("back", own.url):
            check = {"HTTP": redirect(login, redirect(other.url, to)), "Interval": "1s", "Header": secrets | {"X-Case": [name]}}
            self.sides[1].api.ok("PUT", "agent/check/register", check | {"Name": name})
            self.wait_equal(lambda name=name: seen.get(("Paddock", name)), ("GET", "/", b"", [None, None, "t"], False))

    def test_registration(self):
        register = "agent/service/register"
        for body in ({}, "", {"Name": "w", "Other": 1}, {"Name": "w", "Address": "0.0.0.0"}, {"Name": "w", "Meta": {"a.b": "c"}},
                     {"Name": "w", "Meta": {"consul-x": "c"}}, {"Name": "w", "Weights": {"Passing": 0}}, {"Name": "w", "Checks": [{}]},
                     *({"Name": "w", "Check": check} for check in (
                         {"TCP": f"127.0.0.1:{self.server.port}"}, {"TTL": "1s", "Status": "x"}, {"Notes": "x"}, {"TTL": "1s", "Other": 1},
                         {"TTL": "1s", "Interval": "1s", "TCP": f"127.0.0.1:{self.server.port}"}))):
            self.same("PUT", register, body)
        for body in "{", "[]", {"Name": "w", "Port": "x"}, {"Name": "w", "Check": {"Args": ["true"], "Interval": "1s"}}:
            self.same_status("PUT", register, body)
        self.same("GET", register)
        for path, body in (
                (register, {"Name": "web", "Tags": ["a", "b"], "Port": 80, "Meta": {"tags": "v"}, "Check": {"TTL": "1h", "ServiceID": "web"}}),
                (register, {"name": "web", "id": "web/2", "enable_tag_override": True, "weights": {"passing": 3, "warning": 2}, "check": {},
                            "checks": [{"ttl": "1h", "status": "warning", "notes": "n"}, {"ttl": 3_600_000_000_000, "checkid": "own", "name": "N"}]}),
                (register, {"Name": "db", "Tags": ["x"], "Meta": None}),
                ("agent/check/pass/service:web?note=fine", None), ("agent/check/update/own", {"Status": "passing", "Output": "ok"}),
                ("agent/check/update/own", {"Status": "x"}), ("agent/check/fail/none", None),
                (register, {"Name": "web", "Tags": ["a", "b"], "Port": 81, "Check": {"TTL": "1h"}}),
                ("agent/service/maintenance/web?enable=true&reason=upgrade", None), ("agent/service/maintenance/db?enable=1", None),
                ("agent/service/maintenance/web?enable=false", None), ("agent/service/maintenance/web", None),
                ("agent/service/maintenance/web?enable=x", None), ("agent/service/maintenance/none?enable=true", None),
                ("agent/check/register", {"Name": "extra", "TTL": "1h", "ServiceID": "web"}),
                ("agent/check/register", {"Name": "lost", "TTL": "1h", "ServiceID": "none"}), ("agent/check/register", {"TTL": "1h"}),
                (register, {"Name": "web", "Tags": ["a", "b"]}), ("agent/check/deregister/extra", None),
                (f"{register}?replace-existing-checks=true", {"Name": "web"}),
                ("agent/service/deregister/web/2", None), ("agent/service/deregister/none", None), ("agent/service/deregister/", None)):
            self.same("PUT", path, body)
            self.same_registrations()


if __name__ == "__main__":
    parse()
    consul_program()
    cases.run()
