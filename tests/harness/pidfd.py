"""Descriptors of processes. Builds of Python for old versions of Linux lack os.pidfd_open(), so these call the C library."""
import ctypes
import os

_libc = ctypes.CDLL(None, use_errno=True)


def _checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def open_process(pid):
    return _checked(_libc.pidfd_open(pid, 0))


def send_signal(descriptor, number):
    _checked(_libc.pidfd_send_signal(descriptor, number, None, 0))
