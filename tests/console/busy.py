"""A server that is busy, as the page sees it: a real one behind a port that answers the commands about its load from here."""
import http.client
import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit


def row(name, reads, writes):
    return {"name": name, "reads": reads, "writes": writes, "bytes": 100 * (reads + writes), "time_ms": 0.5 * reads, "events": 3, "margin": 0}


def limit(number, body):
    kind = next(kind for kind in ("subtree", "client", "user") if kind in body)
    return {"id": number, "kind": kind, "name": body[kind], "requests_per_s": body["requests_per_s"], "bytes_per_s": None,
            "reach": "this server", "seconds_left": body["seconds"], "set_by": "127.0.0.1", "passed": 10, "delayed": 7, "waiting": 2,
            "longest_wait_ms": 950}


class Busy:
    """`limits`: what add_limit was told, as limits tells it. `knows`: False for a server without these commands."""

    def __init__(self, port, hostile="<b>x</b>", knows=True):
        self.port, self.hostile, self.knows, self.limits = port, hostile, knows, []
        busy = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *_):
                pass

            def do_GET(self):
                busy.answer(self, None)

            def do_POST(self):
                busy.answer(self, self.rfile.read(int(self.headers["Content-Length"])))
        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def answer(self, handler, body):
        name = urlsplit(handler.path).path.removeprefix("/commands/")
        told = self.commands(name, body)
        if told is None:
            return self.forward(handler, body)
        unknown = {"command": name, "error": f"Unknown command: {name}"}
        text = json.dumps({**told, "command": name, "error": None} if self.knows else unknown).encode()
        handler.send_response(200)
        handler.send_header("Content-Length", str(len(text)))
        handler.end_headers()
        handler.wfile.write(text)

    def commands(self, name, body):
        now = int(time.time() * 1000)
        if name == "top":
            total = row("", 1000, 200)
            return {"window": "minute", "by": "requests", "seconds": 60, "total": total,
                    "paths": [*(row(f"/zookeeper/quota/{i}", 901, 100) for i in range(8)), row("/app/flood/n", 900, 100),
                              row("/paddock-etcd/registry/a", 5, 1), row("/zookeeper-ui", 1, 1)],
                    "subtrees": [row("/app/flood", 950, 190), row("/zookeeper", 9, 0), row("/paddock-etcd/registry", 5, 1)],
                    "clients": [row("10.0.0.7", 980, 190)], "users": [row(f"digest:{self.hostile}", 3, 1)]}
        if name == "slow_requests":
            return {"threshold_ms": 100, "requests": [
                {"time_ms": now, "took_ms": 412.5, "part": "disk", "parts_ms": {"queue": 1, "disk": 405, "quorum": 6, "apply": 0, "socket": 0},
                 "operation": "setData", "path": "/app/flood", "client": "10.0.0.7", "user": self.hostile, "session": "0x1", "bytes": 9}]}
        if name == "events":
            return {"events": [{"number": 1, "time_ms": now, "level": "warning", "event": "slow_sync", "kind": "disk", "text": self.hostile, "fields": {}}], "last": 1}
        if name == "limits":
            return {"limits": self.limits}
        if name == "add_limit":
            self.limits.append(limit(len(self.limits) + 1, json.loads(body)))
            return {"limit": self.limits[-1]}
        if name == "remove_limit":
            self.limits = [one for one in self.limits if json.loads(body) != {one["kind"]: one["name"]}]
            return {"removed": True}
        return None

    def forward(self, handler, body):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        connection.request(handler.command, handler.path, body, dict(handler.headers))
        answer = connection.getresponse()
        handler.send_response(answer.status)
        for key, value in answer.getheaders():
            if key.lower() not in ("transfer-encoding", "connection"):
                handler.send_header(key, value)
        handler.send_header("Connection", "close")
        handler.end_headers()
        handler.close_connection = True
        try:
            while piece := answer.read1(1 << 16):
                handler.wfile.write(piece)
                handler.wfile.flush()
        except (OSError, http.client.HTTPException):
            pass  # the page was left, or the server ended
        connection.close()
