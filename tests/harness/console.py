"""Asks a server as the page for operators does, without the page."""
import base64
import json
from urllib.parse import urlencode

from .http import ask

# Findings that the test machine causes: it is busy, or its disk is nearly full. The harness causes the last one, because it
# gives every server a super user.
HOST_FINDINGS = {"slow_response", "high_latency", "low_disk", "slow_disk", "no_session_secret"}


def own_findings(picture):
    """The warnings and errors in the console's picture that the test machine has not caused."""
    return [reason for reason in picture["reasons"] if reason["what"] not in HOST_FINDINGS]


def create_all(client, paths):
    """Creates many nodes, in this order, through a client of kazoo."""
    for first in range(0, len(paths), 1000):
        transaction = client.transaction()
        for path in paths[first:first + 1000]:
            transaction.create(path)
        if (created := transaction.commit()) != paths[first:first + 1000]:
            raise AssertionError(f"the nodes were not created: {created[:3]}")


class Visitor:
    """`login`: "user:password"; empty: nobody."""

    def __init__(self, port, login="", headers=None):
        self.port = port
        self.headers = headers or {}
        self.account = self.send("login", {"login": login}, token="login")
        self.token = self.account.get("token")

    def send(self, name, body=None, token=None, **query):
        path = f"/console/api/{name}" + (f"?{urlencode(query)}" if query else "")
        headers = {"X-Paddock-Console": token or self.token, "Host": f"127.0.0.1:{self.port}", **self.headers}
        if body is None:
            return ask(self.port, path, headers=headers).json()
        return ask(self.port, path, "POST", json.dumps(body), headers).json()

    def change(self, do, path, data=None, **more):
        body = {"do": do, "path": path, "data": None if data is None else base64.b64encode(data).decode(), **more}
        return self.send("change", body)

    def data(self, path):
        """Its bytes, or the name of what keeps them from being read."""
        node = self.send("node", path=path)
        if node.get("error") or node.get("data_error"):
            return node.get("error") or node["data_error"]
        return base64.b64decode(node["data"] or "")
