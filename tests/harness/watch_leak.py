"""A client that keeps watching nodes that never appear."""
import struct

from .wire import OPS, path_body

NO_NODE, REFUSED = -101, -1
BATCH_BYTES = 200_000


def leak_watches(session, prefix, most):
    """Watches new paths until the server refuses one, or until it has set `most`. Returns the number that it has set."""
    head = struct.pack(">ii", 1, OPS["exists"]) + path_body(prefix + "0" * 8)[:-9]
    head = struct.pack(">i", len(head) + 9) + head
    batch = max(1, BATCH_BYTES // len(head))
    count = 0
    while count < most:
        numbers = range(count, min(count + batch, most))
        session.wire.send_raw(b"".join(b"%s%08d\1" % (head, number) for number in numbers))
        errors = [struct.unpack_from(">i", session.wire.frame(), 12)[0] for _ in numbers]
        assert set(errors) <= {NO_NODE, REFUSED}, set(errors)
        count += errors.count(NO_NODE)
        if REFUSED in errors:
            break
    return count
