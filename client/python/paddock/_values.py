"""The immutable values of the API, and the checks that turn arguments into the fields of the C interface.

A wrong type raises TypeError, and a wrong value BadArguments. Times are in seconds.
"""
import math
import os
import re
from collections.abc import Iterable
from dataclasses import KW_ONLY, dataclass, field
from typing import Literal, Protocol, Self, TypeVar, get_args

from ._errors import BadArguments, Error

T = TypeVar("T")
Data = bytes | bytearray | memoryview
File = str | os.PathLike[str]
# These three are in the order of the C++ enumerations.
Layout = Literal["kazoo", "curator", "both"]
LoginMethod = Literal["digest", "sasl", "kerberos"]
WriteKind = Literal["create", "set", "remove", "check"]

DEFAULT_TIMEOUT = 30.0
_INT32_MAX = 2**31 - 1
_SERVER = re.compile(r"(?:\[[^]]+\]|[^:\[\]]+)(?::([0-9]{1,5}))?")


class Event(Protocol):
    """An Event of threading, multiprocessing, asyncio or gevent."""

    def is_set(self) -> bool: ...


@dataclass(frozen=True)
class Node:
    """The value of a node. Its version is 0 at first, and each write adds 1."""

    data: bytes
    version: int


@dataclass(frozen=True)
class NodeState:
    """What watch() reports: `data` and `version`, or else `error`."""

    data: bytes | None = None
    version: int | None = None
    error: Error | None = None


@dataclass(frozen=True)
class GroupState:
    """What watch_members() reports: the sorted `members`, or else `error`."""

    members: list[str] | None = None
    error: Error | None = None


@dataclass(frozen=True)
class WriteOp:
    """One operation of multi(). With a version, it fails unless the node has that version."""

    kind: WriteKind
    path: str
    data: Data = b""
    version: int | None = None

    @classmethod
    def create(cls, path: str, data: Data = b"") -> Self:
        """Creates a node, whose parent must exist."""
        return cls("create", path, data)

    @classmethod
    def set(cls, path: str, data: Data, version: int | None = None) -> Self:
        """Writes to a node that exists."""
        return cls("set", path, data, version)

    @classmethod
    def remove(cls, path: str, version: int | None = None) -> Self:
        """Deletes a node that has no children."""
        return cls("remove", path, version=version)

    @classmethod
    def check(cls, path: str, version: int | None = None) -> Self:
        """Requires that the node exists, and changes nothing."""
        return cls("check", path, version=version)


@dataclass(frozen=True)
class TlsFiles:
    """PEM, PKCS12 or JKS files. Renewed files are read at the next connection to a server.

    `ca` has the certificate authorities to trust; the default is the system's. `certificate` and `key` are the client's
    own, and `password` is that of the key. With `verify_host`, a server's certificate must name the host in `servers`.
    """

    ca: File | None = None
    certificate: File | None = None
    key: File | None = None
    _: KW_ONLY
    password: str = field(default="", repr=False)
    ca_password: str = field(default="", repr=False)
    verify_host: bool = True


@dataclass(frozen=True)
class UserLogin:
    """A user and password. "digest" is ZooKeeper's ACL scheme, which sends them in clear text. "sasl" is DIGEST-MD5.

    With "kerberos", `user` is the principal and `secret` the path of its keytab. Omit both to use the tickets from kinit.
    """

    user: str = ""
    secret: str = field(default="", repr=False)
    method: LoginMethod = "digest"


def _wrong_type(name: str, expected: str, value: object, hint: str = "") -> TypeError:
    return TypeError(f"{name} must be {expected}, not {type(value).__name__}{hint}")


def _typed(name: str, value: object, kind: type[T]) -> T:
    if not isinstance(value, kind) or (kind is int and isinstance(value, bool)):
        raise _wrong_type(name, kind.__name__, value)
    return value


def _require(is_valid: object, problem: str) -> None:
    if not is_valid:
        raise BadArguments(problem)


def text(name: str, value: str) -> bytes:
    try:
        return _typed(name, value, str).encode()
    except UnicodeEncodeError as error:
        raise BadArguments(f"{name} cannot be encoded as UTF-8: {error.reason}") from None


def data(value: Data) -> bytes:
    if not isinstance(value, Data):
        raise _wrong_type("data", "bytes", value, "; use str.encode() for text")
    return bytes(value)


def integer(name: str, value: int, minimum: int) -> bytes:
    _require(minimum <= _typed(name, value, int) <= _INT32_MAX, f"{name} must be between {minimum} and {_INT32_MAX}")
    return b"%d" % value


def version(value: int | None) -> bytes:
    return b"" if value is None else integer("version", value, -_INT32_MAX - 1)  # versions wrap around


def seconds(name: str, value: float | None) -> float:
    """None, and any time that could overflow a clock, become infinity."""
    if value is None:
        return math.inf
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise _wrong_type(name, "a number of seconds", value)
    _require(value >= 0, f"{name} must be 0 or more seconds")
    return float(value) if value < _INT32_MAX else math.inf


def event(name: str, value: Event | None) -> Event | None:
    if value is not None and (isinstance(value, type) or not callable(getattr(value, "is_set", None))):
        raise _wrong_type(name, "an Event", value)
    return value


def _choice(name: str, value: str, literal: object) -> bytes:
    choices = get_args(literal)
    _require(value in choices, f"{name} must be one of {', '.join(map(repr, choices))}")
    return b"%d" % choices.index(value)


def _flag(name: str, value: bool) -> bytes:
    return b"%d" % _typed(name, value, bool)


def _file(name: str, value: File | None) -> bytes:
    if value is None or value == "":
        return b""
    if not isinstance(value, str | os.PathLike):
        raise _wrong_type(name, "a path", value)
    _require(os.path.exists(value), f"{name}: cannot find the file {os.fspath(value)}")
    return os.fsencode(os.path.abspath(value))  # the program may change its directory before the file is read


def operations(values: Iterable[WriteOp]) -> list[bytes]:
    fields = []
    for value in values:
        op = _typed("each operation", value, WriteOp)
        fields += [_choice("kind", op.kind, WriteKind), text("path", op.path), data(op.data), version(op.version)]
    return fields


def _servers(value: str) -> bytes:
    encoded = text("servers", value)
    found = [_SERVER.fullmatch(server.strip()) for server in value.partition("/")[0].split(",") if server.strip()]
    _require(found and value.isprintable() and all(match and 0 < int(match[1] or 1) < 65536 for match in found),
             f"servers must be HOST[:PORT][,HOST[:PORT]...][/ROOT], with IPv6 addresses in brackets, not {value!r}")
    return encoded


def _tls(tls: TlsFiles | None) -> list[bytes]:
    if tls is None:
        return [b"0"]
    _require(_typed("tls", tls, TlsFiles).certificate or not tls.key, "tls.key needs tls.certificate")
    return [b"1", _file("tls.ca", tls.ca), _file("tls.certificate", tls.certificate), _file("tls.key", tls.key),
            text("tls.password", tls.password), text("tls.ca_password", tls.ca_password),
            _flag("tls.verify_host", tls.verify_host)]


def _login(login: UserLogin | None) -> list[bytes]:
    if login is None:
        return [b"0"]
    is_kerberos = _typed("login", login, UserLogin).method == "kerberos"
    _require(login.user or is_kerberos, "login.user is empty")
    return [b"1", _choice("login.method", login.method, LoginMethod), text("login.user", login.user),
            text("login.secret", login.secret)]


def connection(servers: str, session_timeout: float, layout: Layout, identifier: str, tls: TlsFiles | None,
               login: UserLogin | None, private_nodes: bool) -> list[bytes]:
    """The library checks its options too, but only at the first call, because it starts its threads in doing so."""
    timeout_ms = seconds("session_timeout", session_timeout) * 1000
    _require(1 <= timeout_ms <= _INT32_MAX, "session_timeout must be between 0.001 seconds and 24 days")
    fields = [_servers(servers), b"%d" % round(timeout_ms), _choice("layout", layout, Layout), text("id", identifier),
              _flag("private_nodes", private_nodes), *_tls(tls), *_login(login)]
    _require(not private_nodes or login or (tls and tls.certificate), "private_nodes needs a login or a client certificate")
    return fields
