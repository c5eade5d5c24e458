"""The common base of the tests of `paddock agent`."""
import base64
import json
import os
import re
from urllib.parse import quote

from discovery_case import DiscoveryCase, cases
from harness.etcd import fetch
from harness.http import ask
from harness.servers import free_port

PATIENCE_S = 180


def consul_program():
    return fetch("consul", "1.7") / "bin/consul"


def operation(verb, key, value="", **fields):
    """One operation of a transaction."""
    return {"KV": {"Verb": verb, "Key": key, "Value": base64.b64encode(value.encode()).decode() or None, **fields}}


class Api:
    """Consul's HTTP API on a local port."""

    def __init__(self, port):
        self.port = port

    def call(self, method, path, body=None, **options):
        return ask(self.port, f"/v1/{path}", method, json.dumps(body) if isinstance(body, (dict, list)) else body, **options)

    def ok(self, method, path, body=None):
        """The JSON value of a response that must have status 200."""
        response = self.call(method, path, body)
        assert response.status == 200, f"{method} {path}: {response.status} {response.text}"
        return response.json() if response.text else None

    def put(self, key, value="", query=""):
        return self.ok("PUT", f"kv/{quote(key)}?{query}", value)

    def entry(self, key):
        """With the value decoded. None if there is no such key."""
        response = self.call("GET", f"kv/{quote(key)}")
        if response.status == 404:
            return None
        assert response.status == 200, response
        return response.json()[0] | {"Value": base64.b64decode(response.json()[0]["Value"] or "")}

    def holder(self, key):
        return (self.entry(key) or {}).get("Session")

    def index(self, path):
        return int(self.call("GET", path).headers["X-Consul-Index"])

    def session(self, **fields):
        return self.ok("PUT", "session/create", {"LockDelay": "0s", **fields})["ID"]

    def register(self, name, **fields):
        self.ok("PUT", "agent/service/register", {"Name": name, **fields})

    def instances(self, name, query=""):
        """The worst status of each instance, by node and id."""
        def worst(checks):
            return max((check["Status"] for check in checks), key=["passing", "warning", "critical"].index)
        return {f"{entry['Node']['Node']}/{entry['Service']['ID']}": worst(entry["Checks"])
                for entry in self.ok("GET", f"health/service/{name}?{query}")}

    def answers(self, path="agent/self", statuses=(200,)):
        try:
            return self.call("GET", path).status in statuses
        except OSError:
            return False


class Agent(Api):
    """Keeps its port and its data directory when it is started again."""

    def __init__(self, case, node, flags, options, servers, environment):
        super().__init__(free_port())
        self.case, self.node, self.environment, self.process = case, node, os.environ | environment, None
        self.command = [cases.options.shell.resolve(), "-s", servers, *options, "agent", "--listen", f"127.0.0.1:{self.port}",
                        "--node", node, "--advertise", "127.0.0.1", "--data-dir", case.directory / f"data-{node}", *flags]

    def start(self, connected=True):
        self.process = self.case.spawn(f"agent-{self.node}", self.command, env=self.environment)

        def is_ready():
            assert self.process.poll() is None, self.process.log.read_text()
            return self.answers("session/list" if connected else "agent/self", (200, 403))
        self.case.wait_for("the agent's start", is_ready, PATIENCE_S)
        return self

    def session_id(self):
        """Of the main ZooKeeper session."""
        return re.findall(r"connected with the session (0x\w+)", self.process.log.read_text())[-1]

    def kill(self):
        self.process.kill()
        self.process.wait()


class AgentCase(DiscoveryCase):
    def agent(self, node="a", *flags, options=(), servers=None, environment=None, connected=True):
        return Agent(self, node, flags, options, servers or self.servers, environment or {}).start(connected)

    def kill_leader(self, ensemble):
        ensemble.kill(ensemble.wait_leader())
        ensemble.wait_leader()
