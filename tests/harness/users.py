"""Acts as another user of this machine."""
import contextlib
import os

NOBODY = 65534


@contextlib.contextmanager
def as_another_user(case):
    """Sockets that are opened meanwhile belong to a user who is neither root nor the server's. Otherwise it skips `case`."""
    if os.geteuid() != 0:
        case.skipTest("only root can act as another user")
    try:
        os.seteuid(NOBODY)
    except OSError:
        case.skipTest("this user namespace has no other user")
    try:
        yield
    finally:
        os.seteuid(0)
