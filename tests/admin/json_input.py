#!/usr/bin/env python3
"""Every request that takes JSON refuses deep, wide and long input, names the limit, and costs little CPU time.

  json_input.py SERVER [--directory DIR] [test names]
"""
import json
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.admin import AdminCase
from harness.benchmark import cpu_seconds
from harness.console import Visitor
from harness.http import ask
from harness.jute import Writer
from harness.wire import Session

ASK_SERVER = 2003
MAX_DEPTH, MAX_MEMBERS, MAX_PARAMETER_BYTES, MAX_BODY_BYTES = 100, 5000, 64 << 10, 1 << 20
# For all requests of a test. A parser in quadratic time needs more for a single one.
MAX_CPU_S = 10


def deep(depth):
    return '{"a":' + "[" * (depth - 1) + "]" * (depth - 1) + ',"b":1}'


def wide(members):
    return "{" + ",".join(f'"{number:x}":0' for number in range(members)) + "}"


def long(size):
    return ('{"a":[' + "0," * (size // 2 - 10) + "0]}").ljust(size)


class JsonInput(AdminCase):
    def setUp(self):
        super().setUp()
        self.server = self.start()

    def check_limits(self, send, max_bytes):
        """`send` returns the text of the response."""
        too_deep, too_wide, too_long = "more than 100 levels", "more than 5000 members", f"more than {max_bytes} bytes"
        for document in deep(MAX_DEPTH), wide(MAX_MEMBERS), long(max_bytes):
            self.assertNotRegex(send(document), "more than|JSON")
        refused = [(deep(MAX_DEPTH + 1), too_deep), (deep(30000), too_deep), (deep(400000), too_deep),
                   (wide(MAX_MEMBERS + 1), too_wide), (wide(80000), too_wide), ('{"a":0' + ',"a":0' * MAX_MEMBERS + "}", too_wide)]
        if max_bytes < MAX_BODY_BYTES:  # the HTTP server itself refuses a larger body
            refused.append((long(max_bytes + 1), too_long))
        for document, cause in refused:
            self.assertIn(cause if len(document) <= max_bytes else too_long, send(document))
        self.assertIn("UTF-8", send(b'{"a":"caf\xe9"}'))
        self.assertLess(cpu_seconds(self.server.process.pid), MAX_CPU_S)

    def test_the_questions_of_the_client_port(self):
        session = Session(self.server.address)
        for command in "status", "sessions", "top", "events", "add_limit", "remove_limit":
            def send(document, command=command):
                session.xid += 1
                parameters = document if isinstance(document, bytes) else document.encode()
                session.wire.send(struct.pack(">ii", session.xid, ASK_SERVER) + Writer().text(command).buffer(parameters).bytes())
                return json.loads(session.reply()[3].text()).get("error", "")
            with self.subTest(command):
                self.check_limits(send, MAX_PARAMETER_BYTES)

    def test_the_commands_of_the_admin_port(self):
        for command in "add_limit", "remove_limit", "shed_connections":
            def send(document, command=command):
                response = ask(self.port, f"/commands/{command}", "POST", document, {"Authorization": "digest super:test"})
                self.assertEqual(response.status, 400)
                return response.json()["error"]
            with self.subTest(command):
                self.check_limits(send, MAX_PARAMETER_BYTES)

    def test_the_requests_of_the_console(self):
        headers = {"X-Paddock-Console": Visitor(self.port).token}
        for name in "login", "nodes", "listings", "instances", "change":
            def send(document, name=name):
                return ask(self.port, f"/console/api/{name}", "POST", document, headers).json().get("text", "")
            with self.subTest(name):
                self.check_limits(send, MAX_PARAMETER_BYTES if name == "login" else MAX_BODY_BYTES)


if __name__ == "__main__":
    cases.main()
