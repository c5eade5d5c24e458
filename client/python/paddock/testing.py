"""A private ZooKeeper-compatible server for tests, with session expiry, partitions and restarts, for any client library.

    with paddock.testing.Server() as server:    # under pytest: the fixture paddock_server
        zk = KazooClient(server.address("worker-1"))
        zk.start()
        server.expire_session("worker-1")

It wraps <paddock/testing.h>. Any thread may call any method. The methods block, but Ctrl-C interrupts them and other
greenlets keep running. The server belongs to the process that created it, and ends with that process at the latest.
"""

import ctypes
import os
from collections.abc import Mapping
from typing import NoReturn, Self

from . import _core, _native, _waiting
from ._errors import BadArguments, Error, Forked
lazy from . import Connection, aio

__all__ = ["Server"]

# A setting that opens a port, and the one for its address. The other ports use the address of the client port.
_ADDRESS_SETTINGS = {
    "admin.enableServer": "admin.serverAddress",
    "metricsProvider.className": "metricsProvider.httpHost",
    "secureClientPort": "secureClientPortAddress",
}


class Server:
    """A paddockd with its own loopback ports and temporary directory. It accepts sessions when the constructor returns.

    `program` is the path of paddockd. The default is $PADDOCKD, then the one that came with this package, then PATH.
    `settings` are added to zoo.cfg, such as {"enforceQuota": True}. Session timeouts may range from 0.2 to 600 seconds.
    Raises Unavailable, with the server's log, if it does not start.

    The server keeps its data under $TMPDIR, and does not sync it. It has its own process group, so it survives Ctrl-C in a
    debugger. A forked child can use the addresses that its parent has requested, but cannot cause faults. If that child outlives
    a killed parent, the data stays until the child exits.
    """

    def __init__(self, program: str | os.PathLike[str] | None = None, settings: Mapping[str, object] | None = None) -> None:
        arguments = [_default_program() if program is None else os.fspath(program), *_lines({} if settings is None else settings)]
        self._handle = _native.new_handle()
        self._process = _native.fork_count()
        self._addresses: dict[str | None, str] = {}
        try:
            self._call("open", *arguments)
            self.address()
        except BaseException:
            op = _native.new_handle()
            self._begin(op, "close")  # an interrupt must not wait for the start to finish
            _native.library().paddock_op_free(op)
            raise

    def address(self, client: str | None = None) -> str:
        """Returns the connect string, which never changes. Each name gets its own, so that a fault can affect one client."""
        name = _name(client)
        if client not in self._addresses:
            self._addresses[client] = self._call("address", *name)[0].decode()
        return self._addresses[client]

    def expire_session(self, client: str | Connection | aio.Connection | None = None) -> None:
        """Ends the sessions at address(client), that of a Paddock connection, or all. Their ephemeral nodes are deleted.

        It then waits until the clients that were connected and are not cut off have new sessions. Some libraries start
        none, so except for a Paddock connection it waits at most 5 seconds.
        """
        if isinstance(connection := getattr(client, "_client", None), _core.Client):
            self._call("expire_connection", str(connection.session().handle))
        else:
            self._call("expire_session", *_name(client))

    def cut_off(self, client: str | None = None) -> None:
        """Begins a partition for address(client), or for all. Connections stay open but deliver nothing, and sessions time out."""
        self._call("cut_off", *_name(client))

    def reconnect(self, client: str | None = None) -> None:
        """Ends the partition for address(client), or for all."""
        self._call("reconnect", *_name(client))

    def stop(self) -> None:
        """Kills the server if it runs. It keeps its nodes and sessions, and no session expires until start()."""
        self._call("stop")

    def start(self) -> None:
        """Starts the server unless it runs, and returns when it accepts sessions."""
        self._call("start")

    def restart(self) -> None:
        """Does stop() and start()."""
        self._call("restart")

    def close(self) -> None:
        """Kills the server and deletes its data. A second call does nothing, and neither does one in a forked child."""
        if self._process == _native.fork_count():
            self._call("close")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"<paddock.testing.Server at {getattr(self, '_addresses', {}).get(None)}>"

    def __reduce__(self) -> NoReturn:
        raise TypeError("a test server cannot be pickled; pass its address() to the other process")

    def _begin(self, op: int, call: str, *arguments: str) -> None:
        if any("\0" in argument for argument in arguments):
            raise BadArguments("the test server's program, settings and names must not contain NUL")
        function = _native.library().paddock_testing_call
        function.restype = None
        function(ctypes.c_uint64(op), ctypes.c_uint64(self._handle), call.encode(),
                 (ctypes.c_char_p * len(arguments))(*map(os.fsencode, arguments)), ctypes.c_size_t(len(arguments)))

    def _call(self, call: str, *arguments: str) -> list[bytes]:
        if self._process != _native.fork_count():
            raise Forked("the test server belongs to the parent process; cause faults there, and call address() before fork()")
        try:
            return _waiting.run(_core.perform(lambda op: self._begin(op, call, *arguments)))
        except Error as error:
            message = str(error).replace("paddock::testing::", "paddock.testing.")
            if "cannot find the program paddockd;" in message:
                message += (". An install from source has no server. In Paddock's checkout, `scripts/build` builds "
                            "build/bin/paddockd, and `scripts/package wheel` a wheel that includes it.")
            raise type(error)(message) from None


def _default_program() -> str:
    """Returns "" to let the library search."""
    bundled = os.path.join(os.path.dirname(_native.PATH), "bin", "paddockd")
    return bundled if not os.environ.get("PADDOCKD") and os.path.exists(bundled) else ""


def _name(client: object) -> list[str]:
    if client is not None and not isinstance(client, str):
        raise TypeError(f"client must be a name, not {type(client).__name__}; connect it to address(name), and pass that name")
    return [] if client is None else [client]


def _lines(settings: Mapping[str, object]) -> list[str]:
    if not isinstance(settings, Mapping):
        raise TypeError(f'settings must be a mapping such as {{"enforceQuota": True}}, not {type(settings).__name__}')
    loopback = {address: "127.0.0.1" for port, address in _ADDRESS_SETTINGS.items() if port in settings}
    lines = []
    for key, value in {**loopback, **settings}.items():
        if key in ("clientPort", "clientPortAddress"):
            raise BadArguments(f"the test server chooses {key} itself; remove the setting, and connect to address()")
        line = f"{key}={str(value).lower() if isinstance(value, bool) else value}"
        if "\n" in line or "\r" in line:
            raise BadArguments(f"the setting {key!r} must fit on one line")
        lines.append(line)
    return lines
