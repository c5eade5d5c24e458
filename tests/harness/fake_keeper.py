"""A server that answers ZooKeeper's reads from a dictionary, for sources that no program in the tests can be."""
import socketserver
import struct
import threading

from .jute import Reader, Writer
from .wire import OPS

NO_NODE = -101


class _Connection(socketserver.StreamRequestHandler):
    def receive(self):
        length = self.rfile.read(4)
        return Reader(self.rfile.read(int.from_bytes(length, "big"))) if length else None

    def send(self, writer):
        self.wfile.write(Writer().buffer(writer.bytes()).bytes())

    def handle(self):
        self.receive()
        self.send(Writer().int(0).int(30000).long(1).buffer(bytes(16)))
        while request := self.receive():
            xid, op = request.int(), request.int()
            body = b"" if request.done() else self.server.respond(op, request.text())
            self.send(Writer().int(xid).long(self.server.zxid).int(NO_NODE if body is None else 0).raw(body or b""))


class FakeKeeper(socketserver.ThreadingTCPServer):
    """`cversions` has an entry for each node. As in ClickHouse Keeper, the open ACL is an empty list."""

    daemon_threads = True

    def __init__(self, cversions, zxid=1000):
        super().__init__(("127.0.0.1", 0), _Connection)
        self.cversions, self.zxid = {"/": 0} | cversions, zxid
        self.port = self.server_address[1]
        self.before_read = lambda path: None
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self):
        self.shutdown()
        self.server_close()

    def respond(self, op, path):
        if op == OPS["sync"]:
            return Writer().text(path).bytes()
        self.before_read(path)
        if path not in self.cversions:
            return None
        names = [name for parent, _, name in (one.rpartition("/") for one in self.cversions) if name and (parent or "/") == path]
        stat = struct.pack(">qqqqiIiqiiq", 5, 6, 7, 8, 9, self.cversions[path], 0, 0, 0, len(names), 5)
        return {OPS["exists"]: Writer(), OPS["getData"]: Writer().buffer(b""), OPS["getACL"]: Writer().int(0),
                OPS["getChildren2"]: Writer().texts(names)}[op].raw(stat).bytes()
