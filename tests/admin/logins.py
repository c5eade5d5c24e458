#!/usr/bin/env python3
"""Commands that demand a login: snapshots of a server that goes on serving, and connections that are shed.

  logins.py SERVER [--directory DIR] [test names]
"""
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.admin import AdminCase
from harness.http import ask
from harness.servers import APACHE, Server, free_port
from kazoo.client import KazooState
from kazoo.security import make_acl, make_digest_acl

ANYBODY = {"Authorization": "digest any:body"}
SUPER = {"Authorization": "digest super:test"}
SNAPSHOT = "/commands/snapshot"


class Logins(AdminCase):
    not_for_apache = "its answers are recorded in answers-3.9.5.json"

    def told(self, *arguments, **more):
        answer = ask(self.port, *arguments, **more)
        return answer.status, answer.json()["error"]

    def test_who_may(self):
        server = self.start()
        self.assertEqual(self.told(SNAPSHOT), (401, "Auth info is missing for the command"))
        for wrong in ("unknown scheme", "digest a:b c", "digest", "x509"):
            with self.subTest(wrong):
                self.assertEqual(self.told(SNAPSHOT, headers={"Authorization": wrong}), (401, "Not authenticated"))
        client = self.client(server)
        client.set_acls("/", [make_digest_acl("owner", "secret", all=True), make_digest_acl("reader", "secret", read=True)])
        for other in ("digest any:body", "digest reader:secret", "digest owner:wrong", "ip"):
            with self.subTest(other):
                self.assertEqual(self.told(SNAPSHOT, headers={"Authorization": other}), (403, "Not authorized"))
        for known in ("digest owner:secret", "digest super:test"):
            with self.subTest(known):
                self.wait_for_turn(known)

    def test_a_proxy_speaks_for_others_only_where_it_is_trusted(self):
        server = self.start()
        self.client(server).set_acls("/", [make_acl("ip", "192.0.2.7", all=True)])
        forwarded = {"Authorization": "ip", "X-Forwarded-For": "192.0.2.1, 192.0.2.7"}
        self.assertEqual(self.told(SNAPSHOT, headers=forwarded), (403, "Not authorized"))
        server.kill()
        server.settings["IPAuthenticationProvider.usexforwardedfor"] = "true"
        server.start()
        self.assertEqual(ask(self.port, f"{SNAPSHOT}?streaming=false", headers=forwarded).status, 200)
        for other in ("192.0.2.7, 192.0.2.1", "192.0.2.7,", "192.0.2.70", "unknown", ""):
            with self.subTest(other):
                self.assertEqual(self.told(SNAPSHOT, headers=forwarded | {"X-Forwarded-For": other}), (403, "Not authorized"))

    def wait_for_turn(self, login):
        """One snapshot every 0.3 s."""
        deadline = time.monotonic() + 60
        while (answer := ask(self.port, f"{SNAPSHOT}?streaming=false", headers={"Authorization": login})).status == 429:
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)
        self.assertEqual(answer.status, 200, answer.text)
        return answer

    def test_limits(self):
        server = self.start(rateLimiterIntervalInMS="2000000000")
        self.assertEqual(ask(self.port, SNAPSHOT, headers=ANYBODY).status, 200)
        self.assertEqual(self.told(SNAPSHOT, headers=ANYBODY), (429, None))
        server.kill()
        self.start(**{"snapshot.enabled": "false"})
        self.assertEqual(self.told(SNAPSHOT, headers=ANYBODY), (503, None))

    def test_a_snapshot_holds_all_that_was_acknowledged(self):
        """While others write on; and both kinds of server start from it."""
        server = self.start()
        client = self.client(server)
        client.create("/first", b"1" * 1000)
        for number in range(200):
            client.create(f"/first/{number}", b"x" * 100)
        ended = threading.Event()

        def write_on():
            other = self.client(server)
            number = 0
            while not ended.is_set():
                other.create(f"/later{number}", b"")
                number += 1

        writer = threading.Thread(target=write_on)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(ended.set)
        answer = ask(self.port, SNAPSHOT, headers=ANYBODY, raw=True)
        self.assertEqual((answer.status, answer.type), (200, "application/octet-stream"))
        ended.set()
        for program in (cases.options.server, APACHE):
            with self.subTest(program):
                directory = self.directory / f"from-{Path(program).name}"
                (directory / "data/version-2").mkdir(parents=True)
                name = f"snapshot.{answer.headers['last_zxid'].removeprefix('0x')}"
                (directory / "data/version-2" / name).write_bytes(answer.text)
                restored = Server(program, directory, free_port(), {"snapshot.trust.empty": "true"})
                self.addCleanup(restored.kill)
                restored.start()
                reader = self.client(restored)
                self.assertEqual(reader.get("/first")[0], b"1" * 1000)
                self.assertEqual(len(reader.get_children("/first")), 200)
                self.assertEqual(reader.get("/first/7")[1].czxid, client.get("/first/7")[1].czxid)

    def test_connections_are_shed(self):
        server = self.start()
        lost = []
        for number in range(10):
            client = self.client(server)
            client.add_listener(lambda state, number=number: lost.append(number) if state == KazooState.SUSPENDED else None)
        for body, error in (("", "Request body is required"), ("{}", "Missing required field: percentage"),
                            ('{"percentage": 101}', "Percentage must be between 0 and 100")):
            self.assertEqual(self.told("/commands/shed_connections", "POST", body, headers=ANYBODY), (400, error))
        self.assertEqual(ask(self.port, "/commands/shed", "POST", "[", ANYBODY).status, 400)
        self.assertEqual(self.told("/commands/shed", "POST", '{"percentage": 30}'), (401, "Auth info is missing for the command"))
        answer = ask(self.port, "/commands/shed", "POST", '{"percentage": 30}', SUPER).json()
        self.assertEqual((answer["connections_shed"], answer["percentage_requested"]), (3, 30))
        deadline = time.monotonic() + 60
        while len(lost) < 3:
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)


if __name__ == "__main__":
    cases.main()
