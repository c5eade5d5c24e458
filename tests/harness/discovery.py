"""Service discovery for tests and benchmarks: instances in Curator's layout, a DNS client, and blocking queries."""
import http.client
import json
import socket
import struct
from dataclasses import dataclass

from .missing import skip_for_dns

A, NS, CNAME, SOA, TXT, AAAA, SRV, OPT = 1, 2, 5, 6, 16, 28, 33, 41
NOERROR, FORMERR, SERVFAIL, NXDOMAIN = 0, 1, 2, 3


def instance(name, number, address="10.0.0.1", port=8080, payload=None, **more):
    """The bytes that Curator writes."""
    return json.dumps({"name": name, "id": str(number), "address": address, "port": port, "sslPort": None, "payload": payload,
                       "registrationTimeUTC": 1700000000000, "serviceType": "DYNAMIC", "uriSpec": None, **more}).encode()


def dns_query(name, kind, edns=None, as_resolver=False):
    """`name`: with dots, or a list of labels. `as_resolver`: with the DO bit, which needs `edns`."""
    labels = [label.encode() for label in (name.split(".") if isinstance(name, str) else name)]
    header = struct.pack(">6H", 0x1234, 0x0100, 1, 0, 0, int(edns is not None))
    question = b"".join(bytes([len(label)]) + label for label in labels) + struct.pack(">BHH", 0, kind, 1)
    return header + question + (b"" if edns is None else struct.pack(">BHHIH", 0, OPT, edns, 0x8000 if as_resolver else 0, 0))


@dataclass
class DnsResponse:
    code: int
    is_authoritative: bool
    is_truncated: bool
    size: int
    answers: list  # an address, a name, or (port, target)
    authority: list
    additional: dict  # addresses by name


def _name_at(data, at):
    labels = []
    while data[at]:
        if data[at] >= 0xc0:
            return ".".join([*labels, _name_at(data, int.from_bytes(data[at:at + 2], "big") & 0x3fff)[0]]), at + 2
        labels.append(data[at + 1:at + 1 + data[at]].decode())
        at += 1 + data[at]
    return ".".join(labels), at + 1


def _record_value(data, kind, at, length):
    if kind in (A, AAAA):
        return socket.inet_ntop(socket.AF_INET if kind == A else socket.AF_INET6, data[at:at + length])
    if kind == SRV:
        return int.from_bytes(data[at + 4:at + 6], "big"), _name_at(data, at + 6)[0]
    return _name_at(data, at)[0]


def parse_dns(data):
    _, flags, questions, *counts = struct.unpack_from(">6H", data)
    at = _name_at(data, 12)[1] + 4 if questions else 12
    sections = []
    for count in counts:
        sections.append([])
        for _ in range(count):
            owner, at = _name_at(data, at)
            kind, _, _, length = struct.unpack_from(">HHIH", data, at)
            if kind != OPT:
                sections[-1].append((owner, _record_value(data, kind, at + 10, length)))
            at += 10 + length
    assert at == len(data), "the counts of the header do not match the records"
    return DnsResponse(flags & 15, bool(flags & 0x400), bool(flags & 0x200), len(data), [value for _, value in sections[0]],
                       [owner for owner, _ in sections[1]], dict(sections[2]))


def exchange_udp(address, query):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.settimeout(30)
        udp.connect(address)  # so that a response from another address is dropped
        udp.send(query)
        return parse_dns(udp.recv(65536))


def resolve(port, name, kind=A, edns=None, tcp=False, as_resolver=False):
    if port is None:
        skip_for_dns()
    query = dns_query(name, kind, edns, as_resolver)
    if not tcp:
        return exchange_udp(("127.0.0.1", port), query)
    with socket.create_connection(("127.0.0.1", port), 30) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">H", len(query)) + query)
        return parse_dns(stream.read(int.from_bytes(stream.read(2), "big")))


class PendingQuery:
    """A request that has been sent, and whose response is read later."""

    def __init__(self, port, path):
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        self.connection.request("GET", path)

    def result(self):
        """The status, the index, and the JSON value or the text."""
        response = self.connection.getresponse()
        body = response.read()
        self.close()
        index = int(response.getheader("X-Consul-Index", "0"))
        return response.status, index, json.loads(body) if response.status == 200 else body.decode()

    def close(self):
        self.connection.close()
