"""Tells the segments of a server's log from those that it only keeps for copies (server/store/log/end_record.h)."""
import struct

END_RECORD = "END.log.new"


def is_purged(segment):
    """Whether the log has given up the segment at this path."""
    try:
        record = segment.with_name(END_RECORD).read_bytes()
    except FileNotFoundError:
        return not segment.exists()
    slots = [record[offset:offset + 64] for offset in (0, 4096)]
    _, first_segment = max(struct.unpack("<8xQ40xQ", slot.ljust(64, b"\0")) for slot in slots)
    return not segment.exists() or int(segment.stem, 16) < first_segment
