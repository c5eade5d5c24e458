"""An application that creates nodes below /writes until its input ends: writer.py SERVERS [CA CERTIFICATE]

For each line of input, it completes one more write and prints a report in JSON:
  kept, lost  the zxids of the acknowledged writes that exist, and of those that have disappeared since the last report
  states      the changes of its connection since the last report
"""
import contextlib
import itertools
import json
import select
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, SessionExpiredError, SessionMovedError


def main(servers, ca=None, certificate=None):
    zk = KazooClient(servers, timeout=40, connection_retry={"max_tries": -1, "max_delay": 1},
                     use_ssl=bool(ca), ca=ca, certfile=certificate, keyfile=certificate)
    zk.start(120)
    states, reported, acknowledged, is_asked = [], 0, {}, False
    zk.add_listener(states.append)
    for name in map(str, itertools.count()):
        if select.select([sys.stdin], [], [], 0.1)[0]:
            if not sys.stdin.readline():
                return
            is_asked = True
        with contextlib.suppress(ConnectionLoss, SessionExpiredError, SessionMovedError):
            acknowledged[name] = zk.create(f"/writes/{name}", include_data=True)[1].czxid
            if is_asked:
                lost = [acknowledged.pop(each) for each in acknowledged.keys() - zk.get_children("/writes")]
                changes = states[reported:]
                print(json.dumps({"kept": list(acknowledged.values()), "lost": sorted(lost), "states": changes}), flush=True)
                reported, is_asked = reported + len(changes), False


if __name__ == "__main__":
    main(*sys.argv[1:])
