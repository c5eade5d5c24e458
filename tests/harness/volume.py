"""A real ext4 volume with limited bandwidth and IOPS, like a cloud provider's.

    with Volume(directory / "disk") as disk:
        ...                                      # start a server whose dataDir is in disk.path, and fill it
        disk.limit(mb_per_s=10, iops=250)
        before = disk.traffic()

The file system is on a loop device, whose backing file volume_device.py serves through FUSE. The limits therefore apply below the page cache
and the journal, and to all writers together. A volume is unlimited at first. Without root, FUSE or loop devices, the case is skipped.

The first volume moves the calling thread into a mount namespace of its own, so a test that is killed leaves no mount behind. Only that thread,
and the threads and processes that it starts afterwards, see the volumes.
"""
import ctypes
import functools
import mmap
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import NamedTuple

from . import volume_device

CLONE_NEWNS = 0x20000
MFD_CLOEXEC = 1
PROGRAMS = ("losetup", "mkfs.ext4", "mount", "nsenter")

_libc = ctypes.CDLL(None, use_errno=True)


class Traffic(NamedTuple):
    """What the device has received. Subtract two readings for an interval."""
    reads: int
    read_bytes: int
    writes: int
    written_bytes: int

    def __sub__(self, earlier):
        return Traffic(*(now - then for now, then in zip(self, earlier, strict=True)))


def _skip(reason):
    raise unittest.SkipTest(f"a limited volume needs {reason}")


def _program(name):
    return shutil.which(name, path=f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin")


def _run(name, *words):
    return subprocess.run([_program(name), *words], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


@functools.cache
def _leave_mount_namespace():
    """Returns a descriptor of the previous one."""
    previous = os.open("/proc/self/ns/mnt", os.O_RDONLY)
    if _libc.unshare(CLONE_NEWNS) != 0:
        os.close(previous)
        _skip("permission to create a mount namespace")
    _run("mount", "--make-rprivate", "/")
    return previous


class Volume:
    """Stop the servers on a volume before you close it. Its content is then gone."""

    def __init__(self, path, size_gib=10):
        if os.geteuid() != 0 or not all(map(_program, PROGRAMS)):
            _skip(f"root and the programs {', '.join(PROGRAMS)}")
        self.path = Path(path).resolve()
        self.path.mkdir(parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile(dir=self.path.parent) as backing:
            self._serve(backing.name, size_gib << 30)
            try:
                self._mount(backing.name)
            finally:
                _run("umount", "--lazy", backing.name)  # the device exits once the loop device has released the file

    def _serve(self, backing, size):
        outside = _leave_mount_namespace()
        try:
            fuse = os.open("/dev/fuse", os.O_RDWR)
        except OSError as error:
            _skip(f"/dev/fuse: {error.strerror}")
        with open(fuse, "rb", buffering=0), tempfile.TemporaryFile(dir=self.path.parent) as content, \
                open(_libc.memfd_create(b"volume", MFD_CLOEXEC), "r+b") as shared:
            options = f"fd={fuse},rootmode=100000,user_id=0,group_id=0,max_read={volume_device.OPERATION_BYTES}"
            if _libc.mount(b"volume", os.fsencode(backing), b"fuse", 0, options.encode()) != 0:
                _skip(f"permission to mount FUSE: {os.strerror(ctypes.get_errno())}")
            content.truncate(size)
            shared.truncate(mmap.PAGESIZE)
            self._shared = volume_device.Shared.from_buffer(mmap.mmap(shared.fileno(), 0))
            # As the last process of the namespace, the device would unmount the volume while it exits, and wait for itself.
            descriptors = (fuse, content.fileno(), shared.fileno())
            self._device = subprocess.Popen(
                [_program("nsenter"), f"--mount=/proc/self/fd/{outside}", sys.executable, "-I", os.path.abspath(volume_device.__file__),
                 *map(str, descriptors)], pass_fds=(outside, *descriptors), stdin=subprocess.DEVNULL, start_new_session=True)

    def _mount(self, backing):
        try:
            loop = _run("losetup", "--find", "--show", "--direct-io=on", backing)
        except subprocess.CalledProcessError:
            _skip("a free loop device")
        try:
            # Initializing the inode tables in the background would use the bandwidth.
            _run("mkfs.ext4", "-q", "-E", "nodiscard,lazy_itable_init=1,lazy_journal_init=1", loop)
            _run("mount", "-o", "noinit_itable", loop, self.path)
        finally:
            _run("losetup", "--detach", loop)  # takes effect at the unmount

    def limit(self, mb_per_s=None, iops=None, latency_ms=0):
        """Replaces all limits; without arguments, it lifts them. Reads and writes share them. An operation has at most 256 KiB."""
        self._shared.seconds_per_byte = 1e-6 / mb_per_s if mb_per_s else 0
        self._shared.seconds_per_operation = 1 / iops if iops else 0
        self._shared.latency_seconds = latency_ms / 1000

    def traffic(self):
        return Traffic(*(getattr(self._shared, name) for name in Traffic._fields))

    def drop_cache(self, syncs=True):
        """Removes the content of all files from the page cache, so that the next read reaches the device.
        Without `syncs`, dirty pages stay, and the call does not wait behind the requests of a busy device."""
        for path in self.path.rglob("*"):
            try:
                with path.open("rb") as file:
                    if syncs:
                        os.fdatasync(file.fileno())
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            except (FileNotFoundError, IsADirectoryError):
                continue  # a running server removes files

    def close(self):
        self.limit()
        _run("umount", "--lazy", self.path)
        self._device.wait(120)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
