"""ClickHouse Keeper's protocol extensions (docs/compatibility.md): requests, and a session that starts as ClickHouse's does.

A result is the decoded response or an `Error`. The result of a multi or multiRead is the list of its parts' results. Decoding is
as strict as ClickHouse's: a part of another type, or a byte too many, fails the test.
"""
import collections
import enum
import struct
from typing import NamedTuple

from .jute import Writer
from .wire import OPEN_ACL, OPS, Session, create_body, path_body, read_stat, set_body

ENABLED = {"paddock.keeperExtensions": "true"}
FLAGS_PATH = "/keeper/feature_flags"
ALL_FLAGS, READ_FLAGS = b"\xff\x70", b"\xc5\x30"
# These stay out of wire.OPS, which lists what Apache ZooKeeper knows.
CODES = OPS | {"filteredList": 500, "checkNotExists": 501, "createIfNotExists": 502, "removeRecursive": 503, "checkStat": 504,
               "tryRemove": 505, "listWithData": 506, "listRecursive": 507}
ALL, PERSISTENT_ONLY, EPHEMERAL_ONLY = 0, 1, 2
EPHEMERAL, SEQUENTIAL, CONTAINER = 1, 2, 4
CREATED, DELETED, CHANGED, CHILDREN_CHANGED = 1, 2, 3, 4
_STAT_FIELDS = ("czxid", "mzxid", "ctime", "mtime", "version", "cversion", "aversion", "ephemeralOwner", "dataLength",
                "numChildren", "pzxid")
_AUTH_XID = -4


class Error(enum.Enum):
    ROLLED_BACK = 0  # in a multi, before the part that failed
    NOT_TRIED = -2  # after it
    MARSHALLING = -5
    UNIMPLEMENTED = -6
    OPERATION_TIMEOUT = -7
    BAD_ARGUMENTS = -8
    NO_NODE = -101
    NO_AUTH = -102
    BAD_VERSION = -103
    NO_CHILDREN_FOR_EPHEMERALS = -108
    NODE_EXISTS = -110
    NOT_EMPTY = -111
    INVALID_ACL = -114
    NOT_READ_ONLY = -119
    EPHEMERAL_ON_LOCAL_SESSION = -120
    QUOTA_EXCEEDED = -125
    THROTTLED = -127


class Request(NamedTuple):
    op: str
    body: bytes
    parts: tuple = ()


class Listing(NamedTuple):
    names: list
    stat: dict
    stats: list = ()
    values: list = ()


def _numbered(op, path, number):
    return Request(op, Writer().text(path).int(number).bytes())


def create(path, data=b"", acl=OPEN_ACL, flags=0):
    return Request("createContainer" if flags == CONTAINER else "create", create_body(path, data, acl, flags))


def create_if_not_exists(path, data=b"", acl=OPEN_ACL, flags=0):
    return Request("createIfNotExists", create_body(path, data, acl, flags))


def set_data(path, data, version=-1):
    return Request("setData", set_body(path, data, version))


def delete(path, version=-1):
    return _numbered("delete", path, version)


def try_remove(path, version=-1):
    return _numbered("tryRemove", path, version)


def remove_recursive(path, limit=1000):
    return Request("removeRecursive", Writer().text(path).raw(struct.pack(">I", limit)).bytes())


def check(path, version=-1):
    return _numbered("check", path, version)


def check_not_exists(path, version=-1):
    return _numbered("checkNotExists", path, version)


def check_stat(path, node_version=-1, **fields):
    stat = struct.pack(">qqqqiiiqiiq", *(fields.get(name, -1) for name in _STAT_FIELDS))
    return Request("checkStat", Writer().text(path).int(node_version).raw(stat).bytes())


def exists(path, watch=False):
    return Request("exists", path_body(path, watch))


def get(path, watch=False):
    return Request("getData", path_body(path, watch))


def children(path, watch=False):
    return Request("getChildren", path_body(path, watch))


def children_and_stat(path, watch=False):
    return Request("getChildren2", path_body(path, watch))


def filtered_list(path, which=ALL, watch=False):
    return Request("filteredList", path_body(path, watch) + bytes([which]))


def list_with_data(path, which=ALL, watch=False, stats=True, values=True):
    return Request("listWithData", path_body(path, watch) + bytes([which, stats, values]))


def list_recursive(path, limit=1000):
    return Request("listRecursive", Writer().text(path).raw(struct.pack(">I", limit)).bytes())


def add_watch(path, recursive):
    return _numbered("addWatch", path, int(recursive))


def sync():
    return Request("sync", Writer().text("/").bytes())


def _batch(op, parts):
    body = Writer()
    for part in parts:
        body.int(CODES[part.op]).bool(False).int(-1).raw(part.body)
    return Request(op, body.int(-1).bool(True).int(-1).bytes(), parts)


def multi(*parts):
    return _batch("multi", parts)


def multi_read(*parts):
    return _batch("multiRead", parts)


def _decode(request, reader, keeper_form):
    match request.op:
        case "create" | "createIfNotExists" | "sync":
            return reader.text()
        case "addWatch":
            return reader.int()
        case "createContainer":
            return reader.text(), read_stat(reader)
        case "exists" | "setData":
            return read_stat(reader)
        case "getData":
            return reader.buffer(), read_stat(reader)
        case "getChildren" | "listRecursive":
            return reader.texts()
        case "getChildren2" | "filteredList":
            return Listing(reader.texts(), read_stat(reader))
        case "listWithData":
            return Listing(reader.texts(), read_stat(reader), [read_stat(reader) for _ in range(reader.int())],
                           [reader.buffer() for _ in range(reader.int())])
        case "multi" | "multiRead":
            results = [_decode_part(part, reader, keeper_form and request.op == "multiRead") for part in request.parts]
            assert (reader.int(), reader.bool(), reader.int()) == (-1, True, -1), "more results than parts"
            return results
    return None


def _decode_part(part, reader, keeper_form):
    code, done, error = reader.int(), reader.bool(), reader.int()
    assert not done, "fewer results than parts"
    if code == -1 and not keeper_form:
        assert reader.int() == error
        return Error(error)
    assert code == CODES[part.op] and (keeper_form or not error), f"{part.op} got a result of type {code} with error {error}"
    return Error(error) if error else _decode(part, reader, keeper_form)


class OrdinarySession(Session):
    """Any other client. It expects Apache ZooKeeper's form of a multiRead."""

    keeper_form = False

    def __init__(self, address, credential=None, **more):
        super().__init__(address, **{"timeout_ms": 60000, "socket_timeout": 60.0, **more})
        self.in_flight = collections.deque()
        self.reply_zxid = 0
        if credential:
            self.wire.send(struct.pack(">ii", _AUTH_XID, OPS["auth"]) + Writer().int(0).text("digest").text(credential).bytes())
            assert self.reply()[2] == 0

    def send(self, *requests):
        """Sends the requests together and does not wait."""
        frames = []
        for request in requests:
            self.xid += 1
            self.in_flight.append((self.xid, request))
            frames.append(Writer().buffer(struct.pack(">ii", self.xid, CODES[request.op]) + request.body).bytes())
        self.wire.send_raw(b"".join(frames))

    def result(self):
        """Waits for the result of the oldest request in flight."""
        xid, request = self.in_flight.popleft()
        got, self.reply_zxid, error, reader = self.reply()
        assert got == xid, f"reply {got} to request {xid}"
        result = Error(error) if error else _decode(request, reader, self.keeper_form)
        assert reader.done(), f"the response to {request.op} has extra bytes"
        return result

    def results(self):
        return [self.result() for _ in range(len(self.in_flight))]

    def pipeline(self, *requests):
        self.send(*requests)
        return self.results()

    def do(self, request):
        return self.pipeline(request)[-1]

    def build(self, *requests):
        """Runs requests that must succeed."""
        for result in self.pipeline(*requests):
            for part in result if isinstance(result, list) else [result]:
                assert not isinstance(part, Error), part

    def names(self, path):
        return sorted(self.do(children(path)))

    def take_events(self):
        """Returns (type, path) of the events of all writes that have been acknowledged so far, in order."""
        self.pipeline(sync(), exists("/"))
        events, self.events = self.events, []
        return [(kind, path) for kind, _, path in events]


class KeeperSession(OrdinarySession):
    """Reads the feature flags first. `flags` is their value, or the error."""

    def __init__(self, address, credential=None, **more):
        super().__init__(address, credential, **more)
        found = self.do(get(FLAGS_PATH))
        self.keeper_form = not isinstance(found, Error)
        self.flags = found[0] if self.keeper_form else found
