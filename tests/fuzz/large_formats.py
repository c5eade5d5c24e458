"""Encoders for the inputs of large_shapes.py. They check no limit."""
import gzip
import struct
import sys
import tempfile
import zlib
from collections.abc import Callable, Iterable
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from harness import etcd_snapshot


def sample(name: str) -> bytes:
    return (HERE / "corpus" / name).read_bytes()


def numbered(pattern: bytes, count: int, separator: bytes = b"") -> bytes:
    """`pattern` for each number from 1 on, which replaces every %d."""
    return separator.join(pattern.replace(b"%d", b"%d" % number) for number in range(1, count + 1))


def padded(before: bytes, after: bytes = b"", filler: bytes = b"x") -> Callable[[int], bytes]:
    """Builds inputs of exactly the given size."""
    return lambda size: before + filler * (size - len(before) - len(after)) + after


def nest(inner: bytes, levels: int, head: Callable[[int], bytes]) -> bytes:
    """`head` returns what precedes content of a given size. This takes linear time."""
    heads, size = [], len(inner)
    for _ in range(levels):
        heads.append(head(size))
        size += len(heads[-1])
    return b"".join(reversed(heads)) + inner


# --- Jute

def i32(*values: int) -> bytes:
    return struct.pack(f">{len(values)}i", *values)


def i64(*values: int) -> bytes:
    return struct.pack(f">{len(values)}q", *values)


def sized(data: bytes) -> bytes:
    return i32(len(data)) + data


def vector(item: bytes, count: int) -> bytes:
    return i32(count) + item * count


ANYONE = i32(31) + sized(b"world") + sized(b"anyone")
MULTI_END = i32(-1) + b"\1" + i32(-1)
SUBTREE_MARK = MULTI_END + b"subtree1"
STAT = bytes(60)


def operation(opcode: int, record: bytes) -> bytes:
    return i32(opcode) + b"\0" + i32(-1) + record


def create(path: bytes, data: bytes = b"", entries: int = 1) -> bytes:
    return sized(path) + sized(data) + vector(ANYONE, entries) + i32(0)


def subtree_query(path: bytes, prefixes: int = 0) -> bytes:
    return sized(path) + i32(2**31 - 1, 0) + vector(sized(b"a"), prefixes) + i32(-1)


def txn(opcode: int, record: bytes, zxid: int = 1) -> bytes:
    return i64(1) + i32(1) + i64(zxid, 1) + i32(opcode) + record


def set_data_txn(size: int, zxid: int = 1) -> bytes:
    return txn(5, sized(b"/a") + sized(bytes(size)) + i32(1), zxid)


def packet(data: bytes, identities: int = 0) -> bytes:
    return i32(1) + i64(1) + sized(data) + vector(sized(b"ip") + sized(b"a"), identities)


def notification(config: bytes, extension: bytes = b"") -> bytes:
    return i32(0) + i64(1, 1, 1, 1) + i32(2) + sized(config) + extension


# --- Snapshots, logs and checkpoints

SNAPSHOT_HEAD = b"ZKSN" + i32(2) + i64(-1)


def wide_paths(count: int) -> list[bytes]:
    return [b"/%d" % number for number in range(count)]


def deep_paths(count: int) -> list[bytes]:
    return [b"/a" * level for level in range(1, count + 1)]


def snapshot_stream(paths: Iterable[bytes] = (), data: bytes = b"", sessions: int = 0, entries: int = 1) -> bytes:
    nodes = b"".join(sized(path) + sized(data) + i64(1) + STAT for path in (b"", *paths))
    return vector(i64(1) + i32(1), sessions) + vector(i64(1) + vector(ANYONE, entries), 1) + nodes + sized(b"/")


def java_snapshot(stream: bytes) -> bytes:
    return SNAPSHOT_HEAD + stream + i64(zlib.adler32(SNAPSHOT_HEAD + stream)) + sized(b"/")


def java_log(entry: bytes, count: int = 1) -> bytes:
    return b"ZKLG" + i32(2) + i64(0) + (i64(zlib.adler32(entry)) + sized(entry) + b"B") * count


def checkpoint(paths: Iterable[bytes], data: bytes = b"") -> bytes:
    pieces = (piece for path in (b"", *paths) for piece in (b"n" + path, b"\1" + STAT + b"\0" + sized(data)))
    return b"".join(struct.pack(">H", len(piece)) + piece for piece in pieces)


def history_record(path: bytes) -> bytes:
    return b"\0\1\0\1\1" + short_sized(path)


def bolt_file(keys: int, value: bytes = b"") -> bytes:
    with tempfile.TemporaryDirectory() as directory:
        changes = [etcd_snapshot.put(2 + number, 0, b"%d" % number, value) for number in range(keys)]
        return etcd_snapshot.write(Path(directory) / "snapshot", changes).read_bytes()


def wal_entry(index: int, data: bytes, is_member_change: bool = False) -> bytes:
    record = b"\x08\x02" + field(3, b"\x08" + varint(is_member_change) + b"\x10\x01\x18" + varint(index) + field(4, data))
    return struct.pack("<Q", len(record)) + record


# --- Protobuf

def varint(number: int) -> bytes:
    data = bytearray()
    while number > 127:
        data.append(number & 127 | 128)
        number >>= 7
    return bytes([*data, number])


def short_sized(data: bytes) -> bytes:
    return varint(len(data)) + data


def field(tag: int, data: bytes) -> bytes:
    return varint(tag << 3 | 2) + short_sized(data)


def nested_txn(levels: int, list_tag: int = 2) -> bytes:
    """Each transaction takes two levels of messages. Responses have the list tag 3."""
    def head(size: int) -> bytes:
        inner = b"\x22" + varint(size)
        return varint(list_tag << 3 | 2) + varint(len(inner) + size) + inner

    return nest(b"", levels, head)


# --- HTTP and DNS

def frame(kind: int, flags: int, payload: bytes, stream: int = 1) -> bytes:
    return i32(len(payload))[1:] + bytes([kind, flags]) + i32(stream) + payload


def header(name: bytes, value: bytes) -> bytes:
    length = bytes([len(value)]) if len(value) < 127 else b"\x7f" + varint(len(value) - 127)
    return b"\0" + short_sized(name) + length + value


SETTINGS = frame(4, 0, b"", 0)
HTTP2_PREFACE = b"\xffPRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + SETTINGS
GRPC_HEADERS = b"\x83\x86\x01\x01h" + header(b":path", b"/etcdserverpb.KV/Put") + header(b"content-type", b"application/grpc")


def grpc_call(message: bytes = b"", headers: bytes = b"", is_compressed: bool = False, stream: int = 1) -> bytes:
    block = GRPC_HEADERS + headers
    body = bytes([is_compressed]) + sized(gzip.compress(message) if is_compressed else message)

    def frames(data: bytes, first: int, later: int, last_flag: int) -> bytes:
        return b"".join(frame(later if at else first, last_flag * (at + 16384 >= len(data)), data[at:at + 16384], stream)
                        for at in range(0, len(data), 16384))

    return frames(block, 1, 9, 4) + frames(body, 0, 0, 1)


def dns_query(name: bytes, size: int = 0) -> bytes:
    """An EDNS option pads it to `size`."""
    query = struct.pack(">6H", 1, 0, 1, 0, 0, 1) + name + b"\0" + struct.pack(">2H", 1, 1)
    padding = max(size - len(query) - 15, 0)
    return query + b"\0" + struct.pack(">2HI3H", 41, 4096, 0, padding + 4, 12, padding) + bytes(padding)


# --- Key stores

def der_head(tag: int, size: int) -> bytes:
    width = (size.bit_length() + 7) // 8
    return bytes([tag, size]) if size < 128 else bytes([tag, 128 + width]) + size.to_bytes(width, "big")


def der(tag: int, content: bytes) -> bytes:
    return der_head(tag, len(content)) + content


def bag_head(kind: int, size: int, value_tag: int = 0x30) -> bytes:
    """What precedes the `size` bytes of content of a PKCS12 bag's value."""
    value = der_head(value_tag, size)
    head = der(6, bytes.fromhex("2a864886f70d010c0a01") + bytes([kind])) + der_head(0xA0, len(value) + size) + value
    return der_head(0x30, len(head) + size) + head


def pkcs12(bags: bytes) -> bytes:
    def content(data: bytes) -> bytes:
        return der(0x30, der(6, bytes.fromhex("2a864886f70d010701")) + der(0xA0, der(4, der(0x30, data))))

    return der(0x30, b"\2\1\3" + content(content(bags)))


def revocation_list(serials: int, issuer_parts: int = 1) -> bytes:
    algorithm, time = der(0x30, der(6, b"\x2b\x65\x70")), der(0x17, b"260101000000Z")
    issuer = der(0x30, der(0x31, der(0x30, der(6, b"\x55\4\3") + der(12, b"a"))) * issuer_parts)
    entries = b"".join(der(0x30, der(2, b"\1" + i32(serial)) + time) for serial in range(serials))
    return der(0x30, der(0x30, algorithm + issuer + time + der(0x30, entries)) + algorithm + der(3, bytes(65)))


def key_store(entry: bytes, count: int = 1) -> bytes:
    return b"\xfe\xed\xfe\xed" + i32(1) + vector(entry, count) + bytes(20)
