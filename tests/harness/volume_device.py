"""The device of a Volume (volume.py): a FUSE file system that consists of one file, and delays its reads and writes.

Usage: volume_device.py FUSE CONTENT SHARED, which are the descriptors of /dev/fuse, of the file that holds the bytes, and of a `Shared`.

Operations complete in the order of their arrival, so a small write waits for the large ones before it. A flush is free, as on a volume that
acknowledges only durable writes. The layouts are those of <linux/fuse.h>, version 7.31.
"""
import collections
import ctypes
import errno
import mmap
import os
import select
import stat
import struct
import sys
import time

OPERATION_BYTES = 256 << 10
BURST_SECONDS = 0.1  # an idle device saves up this much of its rates

FORGET, GETATTR, OPEN, READ, WRITE, RELEASE, INIT, INTERRUPT, BATCH_FORGET = 2, 3, 14, 15, 16, 18, 26, 36, 42
ASYNC_READ, BIG_WRITES, ASYNC_DIO, MAX_PAGES = 1 << 0, 1 << 5, 1 << 15, 1 << 22
FOPEN_DIRECT_IO, FOPEN_PARALLEL_DIRECT_WRITES = 1 << 0, 1 << 6
MAX_BACKGROUND = 256

IN_HEADER = struct.Struct("<4xIQ24x")  # opcode, unique
TRANSFER_IN = struct.Struct("<8xQI20x")  # offset, size
OUT_HEADER = struct.Struct("<IiQ")  # length, error, unique
INIT_OUT = struct.Struct("<II4xIHHI4xH34x")  # major, minor, flags, max_background, congestion_threshold, max_write, max_pages
ATTR_OUT = struct.Struct("<Q8xQQ44xII20x")  # seconds of validity, inode, size, mode, links
OPEN_OUT = struct.Struct("<8xI4x")  # flags
WRITE_OUT = struct.Struct("<I4x")  # size


class Shared(ctypes.Structure):
    """The test writes the limits, and the device writes the counters."""
    _fields_ = [*((name, ctypes.c_double) for name in ("seconds_per_byte", "seconds_per_operation", "latency_seconds")),
                *((name, ctypes.c_uint64) for name in ("reads", "read_bytes", "writes", "written_bytes"))]


class Device:
    def __init__(self, fuse, content, shared):
        self.fuse, self.content = fuse, content
        self.shared = Shared.from_buffer(mmap.mmap(shared, 0))
        self.request = memoryview(bytearray(OPERATION_BYTES + mmap.PAGESIZE))
        self.busy_until = 0
        self.delayed = collections.deque()  # (when it is due, unique, response)

    def run(self):
        test = os.getppid()
        while True:
            wait = min(self.delayed[0][0] - time.monotonic(), 1) if self.delayed else None
            # A test that was killed has not lifted its limits, and a slow unmount would block every sync(2) of the machine.
            if wait is not None and (wait <= 0 or os.getppid() != test):
                self.respond(*self.delayed.popleft()[1:])
            elif select.select([self.fuse], [], [], wait)[0]:
                os.readv(self.fuse, [self.request])
                self.handle(*IN_HEADER.unpack_from(self.request))

    def respond(self, unique, response=b"", error=0):
        os.writev(self.fuse, [OUT_HEADER.pack(OUT_HEADER.size + len(response), -error, unique), response])

    def handle(self, opcode, unique):
        if opcode in (READ, WRITE):
            self.transfer(opcode, unique)
        elif opcode == INIT:
            self.respond(unique, INIT_OUT.pack(7, 31, ASYNC_READ | BIG_WRITES | ASYNC_DIO | MAX_PAGES, MAX_BACKGROUND, MAX_BACKGROUND,
                                               OPERATION_BYTES, OPERATION_BYTES // mmap.PAGESIZE))
        elif opcode == GETATTR:
            self.respond(unique, ATTR_OUT.pack(1 << 30, 1, os.fstat(self.content).st_size, stat.S_IFREG | 0o600, 1))
        elif opcode == OPEN:
            self.respond(unique, OPEN_OUT.pack(FOPEN_DIRECT_IO | FOPEN_PARALLEL_DIRECT_WRITES))
        elif opcode == RELEASE:
            self.respond(unique)
        elif opcode not in (FORGET, BATCH_FORGET, INTERRUPT):  # these get no response
            self.respond(unique, error=errno.ENOSYS)  # for a flush, Linux takes this as success

    def transfer(self, opcode, unique):
        offset, size = TRANSFER_IN.unpack_from(self.request, IN_HEADER.size)
        shared = self.shared
        if opcode == READ:
            response = os.pread(self.content, size, offset)
            shared.reads += 1
            shared.read_bytes += size
        else:
            data = self.request[IN_HEADER.size + TRANSFER_IN.size:][:size]
            response = WRITE_OUT.pack(os.pwrite(self.content, data, offset))
            shared.writes += 1
            shared.written_bytes += size
        now = time.monotonic()
        self.busy_until = max(self.busy_until, now - BURST_SECONDS) + max(shared.seconds_per_operation, size * shared.seconds_per_byte)
        self.delayed.append((max(self.busy_until, now) + shared.latency_seconds, unique, response))


if __name__ == "__main__":
    try:
        Device(*map(int, sys.argv[1:])).run()
    except OSError as failure:
        if failure.errno not in (errno.ENODEV, errno.ECONNABORTED):  # the file is no longer mounted
            raise
