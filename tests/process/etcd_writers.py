#!/usr/bin/env python3
"""Concurrent etcd writers with authentication: etcd_writers.py SERVER [--directory DIR] [test names]."""
import contextlib
import http.client
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PATIENT
from harness.etcd_cases import EtcdCase
from harness.etcd_gateway import encode

WRITERS = 16


def put_repeatedly(client, key, count):
    """Returns the revisions. One connection serves all puts, so that they follow each other closely."""
    revisions = []
    with contextlib.closing(http.client.HTTPConnection(*client.address, timeout=120)) as connection:
        for number in range(count):
            connection.request("POST", "/v3/kv/put", encode({"key": key.encode(), "value": b"%d" % number}),
                               {"Authorization": client.token})
            response = json.loads(connection.getresponse().read())
            assert "header" in response, response
            revisions.append(int(response["header"]["revision"]))
    return revisions


class Writers(EtcdCase):
    def check_writers(self, servers, puts):
        # Without syncs, as with a fast disk, log writes complete both on the event loop and on the log thread.
        clients = self.start(servers, PATIENT | {"forceSync": "no"})
        for user in range(WRITERS):
            clients[0].add_user(f"user{user}", "password", f"{user}/")
        root = clients[0].enable_auth("root password")
        writers = [clients[user % servers].login(f"user{user}", "password") for user in range(WRITERS)]
        first = root.put("before") + 1
        self.addCleanup(self.cluster.complain_of_the_dead)
        with ThreadPoolExecutor(WRITERS) as pool:
            runs = list(pool.map(lambda user: put_repeatedly(writers[user], f"{user}/key", puts), range(WRITERS)))
        self.assertEqual(sorted(revision for run in runs for revision in run), list(range(first, first + WRITERS * puts)))
        for user, (writer, run) in enumerate(zip(writers, runs, strict=True)):
            self.assertEqual(run, sorted(run))
            [stored] = writer.range(f"{user}/key")["kvs"]
            self.assertEqual((stored["value"], stored["version"], stored["mod_revision"]), (str(puts - 1), puts, run[-1]))
            self.assert_refused("permission denied", writer.put, f"{(user + 1) % WRITERS}/key")

    def test_every_put_to_one_server_gets_its_own_revision(self):
        self.check_writers(servers=1, puts=300)

    def test_every_put_to_three_servers_gets_its_own_revision(self):
        self.check_writers(servers=3, puts=50)


if __name__ == "__main__":
    cases.main()
