"""Seeded random requests over a few keys and leases, so that they collide often. Some are invalid on purpose."""
import random

KEYS = [b"\x00", b"a", b"a\x00", b"a/", b"a/1", b"a/2", b"a0", b"b", b"b/1", b"c", b"\x80", b"\xff", b"\xff\xff"]
VALUES = [b"", b"\x00", b"1", b"10", b"2", b"\xfe\xff", "é\n\"".encode()]
LEASES = [1, 2, -3, 2**63 - 1]
LONG_TTL_S = 3600  # no lease expires during a test
COMPARED_FIELDS = {"VERSION": "version", "CREATE": "create_revision", "MOD": "mod_revision", "VALUE": "value", "LEASE": "lease"}


class RandomRequests:
    """The caller keeps `revision` and `compacted` up to date."""

    def __init__(self, seed, empty_ranges=True):
        self.empty_ranges = empty_ranges
        self.random = random.Random(seed)
        self.revision = 1
        self.compacted = 0

    def chance(self, probability):
        return self.random.random() < probability

    def flags(self, probability, *names):
        return {name: True for name in names if self.chance(probability)}

    def key(self):
        return b"" if self.chance(0.005) else self.random.choice(KEYS)

    def selection(self, ranges=0.5):
        if not self.chance(ranges):
            return {"key": self.key()}
        key, end = sorted(self.random.choices(KEYS, k=2), reverse=self.chance(0.1))
        is_open = self.chance(0.2) or (end <= key and not self.empty_ranges)
        return {"key": key, "range_end": b"\x00" if is_open else end}

    def some_revision(self):
        """Often one at the border of the history."""
        if self.chance(0.3):
            return max(1, self.random.choice([self.compacted, self.revision]) + self.random.randint(-1, 1))
        return self.random.randint(max(1, self.compacted, self.revision - 30), self.revision)

    def range(self, sorts=True):
        request = self.selection(0.8) | self.flags(0.12, "keys_only", "count_only")
        if self.chance(0.3):
            request["limit"] = self.random.randint(-1, 4)
        if self.chance(0.25):
            request["revision"] = self.some_revision()
        for name in self.flags(0.07, "min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision"):
            request[name] = self.some_revision()
        if self.chance(0.4):
            request["sort_order"] = self.random.choice(["ASCEND", "DESCEND"])
            if sorts:
                request["sort_target"] = self.random.choice(["KEY", "VERSION", "CREATE", "MOD", "VALUE"])
        return request

    def put(self):
        request = {"key": self.key()} | self.flags(0.3, "prev_kv") | self.flags(0.06, "ignore_value", "ignore_lease")
        if "ignore_value" not in request or self.chance(0.2):
            request["value"] = self.random.choice(VALUES)
        if self.chance(0.2):
            request["lease"] = self.random.choice(LEASES)
        return request

    def delete(self):
        return self.selection(0.25) | self.flags(0.5, "prev_kv")

    def bounded_delete(self):
        """etcd accepts a transaction that puts a key into an open-ended range that it deletes, and can crash later."""
        request = self.delete()
        if request.get("range_end") == b"\x00":
            request["range_end"] = KEYS[-1] + b"\x00"
        return request

    def comparison(self):
        target, field = self.random.choice(list(COMPARED_FIELDS.items()))
        operands = {"VERSION": [0, 1, 2, 3], "VALUE": VALUES, "LEASE": [0, *LEASES]}.get(target, [0, self.some_revision()])
        result = self.random.choice(["EQUAL", "GREATER", "LESS", "NOT_EQUAL"])
        operand = {} if self.chance(0.05) else {field: self.random.choice(operands)}
        return self.selection(0.25) | {"target": target, "result": result} | operand

    def operation(self, depth):
        kinds = {"request_range": lambda: self.range(sorts=False), "request_put": self.put,
                 "request_delete_range": self.bounded_delete, "request_txn": lambda: self.txn(depth + 1)}
        kind, = self.random.choices(list(kinds), [4, 4, 2, 1.5 if depth < 2 else 0])
        return {kind: kinds[kind]()}

    def txn(self, depth=0):
        return {"compare": [self.comparison() for _ in range(self.random.randint(0, 2))],
                "success": [self.operation(depth) for _ in range(self.random.randint(0, 4 - depth))],
                "failure": [self.operation(depth) for _ in range(self.random.randint(0, 2))]}

    def call(self):
        """Returns a path and a request of the KV or Lease service."""
        lease = {"ID": self.random.choice(LEASES)}
        calls = {"kv/range": self.range, "kv/put": self.put, "kv/deleterange": self.delete, "kv/txn": self.txn,
                 "lease/grant": lambda: lease | {"TTL": LONG_TTL_S}, "lease/revoke": lambda: lease,
                 "lease/timetolive": lambda: lease | self.flags(0.7, "keys"), "lease/leases": dict}
        path, = self.random.choices(list(calls), [25, 25, 5, 30, 5, 2, 3, 1])
        return path, calls[path]()

    def watcher(self):
        request = self.selection(0.7) | self.flags(0.5, "prev_kv")
        if self.chance(0.6):
            request["start_revision"] = self.some_revision()
        if self.chance(0.3):
            request["filters"] = [self.random.choice(["NOPUT", "NODELETE"])]
        return request

    def administration(self, users, roles):
        """Returns a path and a request that changes or reads permissions."""
        user, role, keys = self.random.choice(users), self.random.choice(roles), self.selection(0.8)
        permission = keys | {"permType": self.random.choice(["READ", "WRITE", "READWRITE", "READWRITE"])}
        calls = {"auth/role/grant": {"name": role, "perm": permission}, "auth/role/revoke": {"role": role, **keys},
                 "auth/role/add": {"name": role}, "auth/role/delete": {"role": role}, "auth/role/get": {"role": role},
                 "auth/user/grant": {"user": user, "role": role}, "auth/user/revoke": {"name": user, "role": role},
                 "auth/user/get": {"name": user}}
        path, = self.random.choices(list(calls), [8, 3, 4, 1, 2, 6, 1, 1])
        return path, calls[path]
