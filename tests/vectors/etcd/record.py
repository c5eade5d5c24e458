#!/usr/bin/env python3
"""Records a snapshot of a real etcd, and that server's responses, for the tests of `paddock etcd import`.

Usage: record.py ETCD ETCDCTL NAME    writes NAME.db.gz and NAME.json.gz
"""

import base64
import gzip
import json
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

EVERYTHING = {"key": "AA==", "range_end": "AA=="}


def b64(data):
    return base64.b64encode(data if isinstance(data, bytes) else data.encode()).decode()


def free_url():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return f"http://127.0.0.1:{listener.getsockname()[1]}"


def fill(call):
    def put(key, value, **more):
        return {"key": b64(key), "value": b64(value), **more}

    call("lease/grant", {"ID": 4660, "TTL": 3600})
    call("lease/grant", {"ID": -5, "TTL": 7200})
    for batch in range(12):
        puts = [{"request_put": put(f"/app/{batch * 100 + n:04}", f"value {n}")} for n in range(100)]
        call("kv/txn", {"success": puts})
    call("kv/put", put("/app/0000", "before the compaction"))
    compacted = call("kv/deleterange", {"key": b64("/app/0001")})["header"]["revision"]
    call("kv/put", put("/app/0000", "after the compaction"))
    call("kv/put", put("/leased", "on a lease", lease=4660))
    call("kv/put", put(b"\x00\xff binary", b"\x00\x01\xfe"))
    call("kv/put", put("/large", "x" * ((3 << 19) - 1000)))
    call("kv/put", put("/app/0001", "created again"))
    call("kv/deleterange", {"key": b64("/app/0010"), "range_end": b64("/app/0020")})
    call("kv/compaction", {"revision": compacted, "physical": True})
    call("auth/role/add", {"name": "reader"})
    call("auth/role/grant", {"name": "reader", "perm": {"key": b64("/app/"), "range_end": b64("/app0")}})
    for user, password, role in ("root", "root secret", "root"), ("alice", "pässword", "reader"):
        call("auth/user/add", {"name": user, "password": password})
        call("auth/user/grant", {"user": user, "role": role})
    call("auth/user/add", {"name": "by-certificate", "options": {"no_password": True}})
    return int(compacted)


def main(etcd, etcdctl, name):
    url = free_url()

    def call(path, body):
        with urllib.request.urlopen(f"{url}/v3/{path}", json.dumps(body).encode()) as response:
            return json.load(response)

    with tempfile.TemporaryDirectory() as directory:
        options = ["--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", free_url()]
        server = subprocess.Popen([etcd, "--data-dir", f"{directory}/data", *options], stderr=subprocess.DEVNULL)
        try:
            while subprocess.run([etcdctl, "--endpoints", url, "endpoint", "health"], check=False).returncode:
                time.sleep(0.2)
            compacted = fill(call)
            recorded = {
                "compacted": compacted,
                "now": call("kv/range", EVERYTHING),
                "at_compaction": call("kv/range", {**EVERYTHING, "revision": compacted}),
            }
            call("auth/enable", {})
            saved = pathlib.Path(directory, "snapshot.db")
            subprocess.run([etcdctl, "--endpoints", url, "--user", "root:root secret", "snapshot", "save", saved], check=True)
            pathlib.Path(f"{name}.db.gz").write_bytes(gzip.compress(saved.read_bytes(), mtime=0))
            pathlib.Path(f"{name}.json.gz").write_bytes(gzip.compress(json.dumps(recorded).encode(), mtime=0))
        finally:
            server.terminate()
            server.wait()


if __name__ == "__main__":
    main(*sys.argv[1:])
