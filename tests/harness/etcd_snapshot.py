"""Writes files in the format of `etcdctl snapshot save`, for contents that are too large to record."""
import hashlib
import struct

PAGE = 4096
FANOUT = 200


def _varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)


def _bytes_field(tag, data):
    return bytes([tag << 3 | 2]) + _varint(len(data)) + data


def put(revision, sub, key, value):
    """An entry of the bucket `key` that creates a key."""
    numbers = b"\x10" + _varint(revision) + b"\x18" + _varint(revision) + b"\x20\x01"
    return struct.pack(">qcq", revision, b"_", sub), _bytes_field(1, key) + numbers + _bytes_field(5, value)


def deletion(revision, sub, key):
    return struct.pack(">qcqc", revision, b"_", sub, b"t"), _bytes_field(1, key)


class _Pages:
    def __init__(self):
        self.data = bytearray(2 * PAGE)

    def add(self, kind, entries, element):
        """`entries` are (key, bytes that follow it, argument of `element`). Returns the first key and the page id."""
        page, offset, elements = len(self.data) // PAGE, 16 * len(entries), []
        for key, value, argument in entries:
            elements.append(element(offset, key, value, argument))
            offset += len(key) + len(value) - 16
        body = b"".join(elements) + b"".join(key + value for key, value, _ in entries)
        count = -(-(16 + len(body)) // PAGE)
        self.data += (struct.pack("<QHHI", page, kind, len(entries), count - 1) + body).ljust(count * PAGE, b"\0")
        return entries[0][0] if entries else b"", page

    def tree(self, items, flags=0):
        """Returns the root page of sorted (key, value) pairs."""
        def leaf(offset, key, value, _):
            return struct.pack("<IIII", flags, offset, len(key), len(value))

        def branch(offset, key, _, page):
            return struct.pack("<IIQ", offset, len(key), page)

        level = [self.add(2, [(*item, 0) for item in items[at:at + FANOUT]], leaf) for at in range(0, len(items) or 1, FANOUT)]
        while len(level) > 1:
            level = [self.add(1, [(key, b"", page) for key, page in level[at:at + FANOUT]], branch)
                     for at in range(0, len(level), FANOUT)]
        return level[0][1]


def write(path, changes, compacted=0):
    """`changes` come from put() and deletion(), in the order of their revisions."""
    pages = _Pages()
    compaction = [(b"finishedCompactRev", struct.pack(">qcq", compacted, b"_", 0))] if compacted else []
    buckets = [(name, struct.pack("<QQ", pages.tree(items), 0)) for name, items in ((b"key", changes), (b"meta", compaction))]
    root = pages.tree(buckets, flags=1)
    for number in 0, 1:
        meta = struct.pack("<IIIIQQQQQ", 0xED0CDAED, 2, PAGE, 0, root, 0, 2**64 - 1, len(pages.data) // PAGE, number)
        checksum = 0xCBF29CE484222325
        for byte in meta:
            checksum = (checksum ^ byte) * 0x100000001B3 % 2**64
        page = struct.pack("<QHHI", number, 4, 0, 0) + meta + struct.pack("<Q", checksum)
        pages.data[number * PAGE:number * PAGE + len(page)] = page
    path.write_bytes(pages.data + hashlib.sha256(pages.data).digest())
    return path
