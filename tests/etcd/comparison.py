"""Sends each request to real etcd and to the server under test, and compares the responses."""
import base64
import collections
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PATIENT, EtcdCluster, grpc_bridge, start_cluster
from harness.etcd_gateway import EtcdError, Gateway, decode, encode

SORT_FIELDS = {"VERSION": "version", "CREATE": "create_revision", "MOD": "mod_revision", "VALUE": "value"}
# These differ between any two clusters, so only their presence is compared.
IDENTIFIERS = {"cluster_id", "member_id", "raft_term", "token"}
MOST_DIFFERENCES = 5  # most later ones follow from the first
SHOWN_CHARACTERS = 1500


def without_identifiers(value):
    if isinstance(value, dict):
        return {name: "present" if name in IDENTIFIERS else without_identifiers(inner) for name, inner in value.items()}
    return list(map(without_identifiers, value)) if isinstance(value, list) else value


def normalized(path, request, response):
    """Removes what etcd leaves undefined, and what depends on the time."""
    response = without_identifiers(response)
    if path == "kv/range" and request.get("sort_target") in SORT_FIELDS and "kvs" in response:
        # The order of ties is undefined, and with a limit so is the choice among them.
        kvs = response.pop("kvs")
        response["order"] = [kv.get(SORT_FIELDS[request["sort_target"]]) for kv in kvs]
        if not response.get("more"):
            response["kvs"] = sorted(kvs, key=lambda kv: base64.b64decode(kv["key"]))
    if path.endswith("lease/timetolive") and "grantedTTL" in response:
        response["TTL"] = 0 <= int(response.get("TTL", 0)) <= int(response["grantedTTL"])
        response.get("keys", []).sort()
    if path == "auth/role/get" and "perm" in response:
        # Permissions are ordered by their key alone.
        response["order"] = [permission["key"] for permission in response["perm"]]
        response["perm"].sort(key=lambda permission: (permission["key"], permission.get("range_end", "")))
    if path.endswith("lease/leases"):
        response.get("leases", []).sort(key=lambda lease: lease["ID"])
    return response


def outcome(function, *arguments):
    try:
        return function(*arguments)
    except EtcdError as error:
        return {"error": error.message, "code": error.code, "http": error.status}


class Comparison(cases.ServerCase):
    """`clients` is a pair: the client of etcd, then the client of one of the three servers under test."""

    over_grpc = False

    def setUp(self):
        super().setUp()
        self.reference = EtcdCluster(self.directory / "reference", flags=["--unsafe-no-fsync", "--bcrypt-cost=4"])
        self.addCleanup(self.reference.kill)
        self.reference.start(wait=False)
        self.tested = start_cluster(self, cases.options.server, settings=PATIENT)
        self.reference.wait_etcd()
        self.addresses = {number: self._address(self.tested, number) for number in (1, 2, 3)}
        self.clients = (Gateway(self._address(self.reference, 1)), Gateway(self.addresses[1]))
        self.differences = []
        self.outcomes = collections.Counter()

    def tearDown(self):
        self.assertFalse(bool(self.differences), f"seed {cases.options.seed}:\n" + "\n".join(self.differences))

    def _address(self, cluster, number):
        return grpc_bridge(self, cluster.endpoints(number)).address if self.over_grpc else cluster.etcd_addresses[number]

    def compare(self, what, expected, found):
        if expected == found:
            return
        lines = [what, f"  etcd:   {decode(expected)}", f"  tested: {decode(found)}"]
        self.differences.append("\n".join(line[:SHOWN_CHARACTERS] for line in lines))
        self.assertLess(len(self.differences), MOST_DIFFERENCES, "too many differences")

    def same(self, path, request=None, clients=None):
        """Returns etcd's decoded response, or {"error": its message, ...}."""
        request = request or {}
        expected, found = (outcome(client.call, path, request) for client in clients or self.clients)
        self.outcomes[expected.get("error", path).removeprefix("etcdserver: ")] += 1
        self.compare(f"{path} {request}", normalized(path, request, expected), normalized(path, request, found))
        return decode(expected)

    def open_streams(self, path, *requests, clients=None):
        return [self.enterContext(client.stream(path, *requests)) for client in clients or self.clients]

    def same_next(self, what, streams):
        """Compares the next message of both streams, and returns etcd's."""
        expected, found = (without_identifiers(outcome(stream.next_raw)) for stream in streams)
        for message in (expected, found):
            if message and ("events" in message or "compact_revision" in message):
                message.pop("header")  # etcd sends its current revision, or none; docs/etcd.md lists the difference
        self.compare(what, expected, found)
        return decode(expected)

    def same_http(self, path, body, method="POST"):
        """For a body that is no valid request. The text of the error is the JSON parser's own."""
        statuses = [client.http(method, path, body if isinstance(body, bytes) else encode(body))[0] for client in self.clients]
        self.compare(f"{method} {path} {body}", *statuses)

    def login(self, name, password):
        return tuple(client.login(name, password) for client in self.clients)
