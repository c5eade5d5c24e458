"""A client of etcd's JSON gateway that needs only the standard library.

call() and stream() exchange messages as they are on the wire, except that bytes in a request are encoded as base64.
The other methods take text, and return decoded messages: keys and values as text, and integers as numbers.
"""
import base64
import http.client
import json

BYTES_FIELDS = {"key", "keys", "value", "range_end"}
TEXT_FIELDS = {"name", "token", "cancel_reason", "roles", "users"}  # may consist of digits


class EtcdError(Exception):
    """`code` is the gRPC status, and `status` the HTTP status."""

    def __init__(self, status, body):
        super().__init__(f"HTTP {status}: {body}")
        self.status = status
        self.code = body.get("code")
        self.message = body.get("message")


def as_bytes(text):
    return text.encode() if isinstance(text, str) else text


def prefix_range(prefix):
    """Returns the fields of a request that select all keys with this prefix."""
    key = as_bytes(prefix)
    return {"key": key, "range_end": key[:-1] + bytes([key[-1] + 1])}


def encode(message):
    return json.dumps(message, default=lambda value: base64.b64encode(value).decode()).encode()


def decode(value, field=None):
    if isinstance(value, dict):
        return {name: decode(inner, name) for name, inner in value.items()}
    if isinstance(value, list):
        return [decode(inner, field) for inner in value]
    if field in BYTES_FIELDS:
        return base64.b64decode(value).decode(errors="backslashreplace")
    if isinstance(value, str) and field not in TEXT_FIELDS and value.removeprefix("-").isdigit():
        return int(value)
    return value


class Stream:
    """A streaming call. Owns its connection."""

    def __init__(self, connection):
        self._connection = connection
        self._response = None

    def send(self, message):
        """Only for a stream that was opened without messages. etcd's own gateway does not answer such a stream."""
        data = encode(message)
        self._connection.send(b"%x\r\n%s\r\n" % (len(data), data))

    def next_raw(self):
        """Returns the next message, or None at the end of the stream."""
        self._response = self._response or self._connection.getresponse()
        line = self._response.readline()
        if not line:
            return None
        message = json.loads(line)
        if "result" not in message:
            raise EtcdError(self._response.status, message["error"] if isinstance(message.get("error"), dict) else message)
        return message["result"]

    def next(self):
        return decode(self.next_raw())

    def events(self, count):
        """Returns the events of the next watch responses, as soon as there are at least `count`."""
        events = []
        while len(events) < count:
            response = self.next()
            assert response is not None and not response.get("canceled"), f"the watch ended with {response} after {events}"
            events += response.get("events", [])
        return events

    def close(self):
        if self._response:
            self._response.close()
        self._connection.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


class Gateway:
    """Uses a new connection for each call, so threads may share it. `context` is an SSLContext."""

    def __init__(self, address, token=None, timeout=60, context=None):
        self.address = address
        self.token = token
        self.timeout = timeout
        self.context = context

    def _connect(self):
        if self.context:
            return http.client.HTTPSConnection(*self.address, timeout=self.timeout, context=self.context)
        return http.client.HTTPConnection(*self.address, timeout=self.timeout)

    def _headers(self):
        return {"Authorization": self.token} if self.token else {}

    def http(self, method, path, body=None):
        """Returns the status and the body."""
        connection = self._connect()
        try:
            connection.request(method, path, body, self._headers())
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def call(self, path, request=None):
        """`path` is relative to /v3/. Raises EtcdError."""
        status, body = self.http("POST", f"/v3/{path}", encode(request or {}))
        if status != 200:
            raise EtcdError(status, json.loads(body))
        return json.loads(body)

    def stream(self, path, *requests):
        connection = self._connect()
        if requests:
            connection.request("POST", f"/v3/{path}", b"".join(map(encode, requests)), self._headers())
        else:
            connection.putrequest("POST", f"/v3/{path}")
            for name, value in {"Transfer-Encoding": "chunked", **self._headers()}.items():
                connection.putheader(name, value)
            connection.endheaders()
        return Stream(connection)

    def put(self, key, value="", **fields):
        """Returns the revision."""
        return int(self.call("kv/put", {"key": as_bytes(key), "value": as_bytes(value), **fields})["header"]["revision"])

    def range(self, key, prefix=False, **fields):
        return decode(self.call("kv/range", _selection(key, prefix) | fields))

    def get(self, key, **fields):
        """Returns the value, or None if the key does not exist."""
        found = self.range(key, **fields).get("kvs")
        return found[0].get("value", "") if found else None

    def items(self, prefix, **fields):
        return {kv["key"]: kv.get("value", "") for kv in self.range(prefix, prefix=True, **fields).get("kvs", [])}

    def delete(self, key, prefix=False, **fields):
        return decode(self.call("kv/deleterange", _selection(key, prefix) | fields))

    def txn(self, compare=(), success=(), failure=()):
        return decode(self.call("kv/txn", {"compare": compare, "success": success, "failure": failure}))

    def compact(self, revision):
        self.call("kv/compaction", {"revision": revision})

    def grant(self, ttl, lease=0):
        """Returns the id of the lease."""
        return int(self.call("lease/grant", {"TTL": ttl, "ID": lease})["ID"])

    def watch(self, key, prefix=False, **fields):
        """Returns the Stream, after the response that confirms the watcher."""
        stream = self.stream("watch", {"create_request": _selection(key, prefix) | fields})
        created = stream.next()
        assert created.get("created") and not created.get("canceled"), f"the watcher was refused: {created}"
        return stream

    def login(self, name, password):
        """Returns a client of the same server with that user's token."""
        token = self.call("auth/authenticate", {"name": name, "password": password})["token"]
        return Gateway(self.address, token, self.timeout, self.context)

    def add_user(self, name, password, prefix=None):
        """Adds a user with a role of the same name, which may read and write below `prefix`."""
        self.call("auth/user/add", {"name": name, "password": password})
        self.call("auth/role/add", {"name": name})
        self.call("auth/user/grant", {"user": name, "role": name})
        if prefix:
            self.call("auth/role/grant", {"name": name, "perm": {"permType": "READWRITE", **prefix_range(prefix)}})

    def enable_auth(self, root_password):
        """Returns root's client."""
        self.add_user("root", root_password)
        self.call("auth/enable")
        return self.login("root", root_password)


def _selection(key, prefix):
    return prefix_range(key) if prefix else {"key": as_bytes(key)}
