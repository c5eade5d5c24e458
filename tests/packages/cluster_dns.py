"""The name server of the played pods (kubernetes.py), with the delays of a real cluster.

`paddock-headless` and `POD.paddock-headless` are the headless Service. Their answers, also negative ones, are cached for `cache_s`.
`paddock` stands for the client Service's virtual address, so it is never cached. Both follow a change of the endpoints only after
`endpoint_delay_s`. A pod always resolves its own name, as it does through the kubelet's /etc/hosts.
"""
import socket
import socketserver
import struct
import threading
import time

ADDRESS = "10.0.1.1"  # the router of the first pod
HEADLESS, SERVICE = "paddock-headless", "paddock"
API_ADDRESS = "10.0.1.1"  # of the API server, which nothing calls


class Query(socketserver.BaseRequestHandler):
    def handle(self):
        packet, connection = self.request
        labels, at = [], 12
        while length := packet[at]:
            labels.append(packet[at + 1:at + 1 + length].decode())
            at += 1 + length
        addresses = self.server.resolve(".".join(labels), self.client_address[0])
        is_type_a = packet[at + 1:at + 3] == b"\0\1"
        records = [struct.pack(">HHHIH4s", 0xC00C, 1, 1, 0, 4, socket.inet_aton(each)) for each in addresses if is_type_a]
        no_error, no_such_name = 0x8580, 0x8583
        header = struct.pack(">2s5H", packet, no_error if addresses else no_such_name, 1, len(records), 0, 0)
        connection.sendto(header + packet[12:at + 5] + b"".join(records), self.client_address)


class ClusterDns(socketserver.UDPServer):
    def __init__(self):
        super().__init__((ADDRESS, 53), Query)
        self.cache_s = self.endpoint_delay_s = 0
        self.api_addresses = [API_ADDRESS]
        self.own_names = {}  # address: pod
        self.changes = [(0, {})]  # when each set of endpoints takes effect
        self.cache = {}  # name: (time of the lookup, addresses)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def publish(self, endpoints):
        """`endpoints` maps pods to addresses."""
        self.changes.append((time.monotonic() + self.endpoint_delay_s, endpoints))

    def endpoints(self):
        return next(endpoints for due, endpoints in reversed(self.changes) if due <= time.monotonic())

    def expire(self):
        self.cache = {}

    def resolve(self, name, client=None):
        if name == "kubernetes.default.svc":
            return self.api_addresses
        pod, _, domain = name.partition(".")
        if domain in ("", HEADLESS) and self.own_names.get(client) == pod:
            return [client]
        addresses = [address for each, address in self.endpoints().items() if name in (SERVICE, HEADLESS, f"{each}.{HEADLESS}")]
        entry = self.cache.get(name)
        if name == SERVICE or not entry or time.monotonic() - entry[0] >= self.cache_s:
            entry = self.cache[name] = (time.monotonic(), addresses)
        return entry[1]
