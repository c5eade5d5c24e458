#!/usr/bin/env python3
"""ZooKeeper's AdminServer: every command answers as Apache ZooKeeper 3.9.5 has answered, status, type, keys, order and layout.

  commands.py SERVER [--directory DIR] [--record FILE] [test names]

Recorded with: commands.py apache-3.9.5 --record tests/admin/answers-3.9.5.json
"""
import json
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.ensemble import Ensemble
from harness.http import ask
from harness.servers import free_port
from kazoo.client import KazooClient

RECORDED = Path(__file__).with_name("answers-3.9.5.json")

ALONE = [
    "connection_stat_reset", "crst", "configuration", "conf", "config", "connections", "cons", "hash", "dirs", "dump",
    "get_trace_mask", "gtmk", "initial_configuration", "icfg", "is_read_only", "isro", "last_snapshot", "lsnp", "leader",
    "lead", "observer_connection_stat_reset", "orst", "observers", "obsr", "ruok", "set_trace_mask",
    "set_trace_mask?traceMask=12", "set_trace_mask?traceMask=12x", "stmk?traceMask=12&traceMask=13",
    "set_trace_mask?traceMask=306", "server_stats", "srvr", "stats", "stat", "stat_reset", "srst", "voting_view", "watches",
    "wchc", "watches_by_path", "wchp", "watch_summary", "wchs", "zabstate", "nosuch", "RUOK", "ruok/", "ruok/x",
    "no%20such%3Cb%3E%22x",
]
IN_ENSEMBLE = ["leader", "observers", "voting_view", "zabstate", "server_stats", "configuration", "is_read_only"]
WITHOUT_QUORUM = [
    "ruok", "leader", "observers", "voting_view", "zabstate", "server_stats", "get_trace_mask", "is_read_only", "connections",
]


def shape(answer, directory):
    """Without what differs by nature: numbers, addresses, versions, the last operation of a client."""
    text = answer.text.replace(str(directory), "DIR")
    text = re.sub(r'("version" : )"[^"]*"', r'\1"V"', text)
    text = re.sub(r'("last_operation" : )"\w+"', r'\1"W"', text)
    text = re.sub(r"/(version-2|paddock)\b", "/D", text)
    text = re.sub(r"127\.0\.0\.1:\d+", "A", text)
    text = re.sub(r'("zxid" : )"[0-9a-f]+"', r'\1"X"', text)
    text = re.sub(r"0x[0-9a-f]+", "X", text)
    text = re.sub(r"-?\d+\.\d+(E-?\d+)?", "F", text)
    text = re.sub(r"-?\d+", "N", text)
    text = re.sub(r'\n +"N" : \[ \],', "", text)  # a time at which nobody expires any more
    # Java's order of statistics is that of its methods, which changes; and any of the servers may lead.
    if "provider_null" in text or "current_config" in text:
        text = "\n".join(sorted(line.rstrip(",") for line in text.splitlines()))
    return {"status": answer.status, "type": answer.type, "text": text}


# Of the observers of a leader: their links count nothing.
NOT_KNOWN = re.compile(r',\n    "(established|packets_received|packets_sent|requests|last_zxid)" : N')


class Commands(ServerCase):
    maxDiff = None

    def compare(self, section, shapes):
        file = cases.options.record
        known = json.loads(RECORDED.read_text()) if RECORDED.exists() else {}
        if file:
            known[section] = shapes
            file.write_text(json.dumps(known, indent=1, sort_keys=True) + "\n")
            return
        self.assertEqual(known[section].keys(), shapes.keys())
        for path, wanted in known[section].items():
            with self.subTest(path):
                if path == "observers" and not self.is_apache:
                    wanted["text"] = NOT_KNOWN.sub("", wanted["text"])
                self.assertEqual(shapes[path]["text"], wanted["text"])
                self.assertEqual(shapes[path], wanted)

    def ask_all(self, port, names):
        return {name: shape(ask(port, f"/commands/{name}"), self.directory) for name in names}

    def test_alone(self):
        port = free_port()
        server = self.make_server({"admin.enableServer": "true", "admin.serverPort": port}).start()
        client = KazooClient(f"127.0.0.1:{server.port}")
        client.start()
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.create('/a"<\u00fc', b"x", ephemeral=True)
        client.get('/a"<\u00fc', watch=print)
        self.compare("alone", self.ask_all(port, ALONE))

    def restoring(self, port, body=b"", login="digest super:test"):
        """Apache ZooKeeper says why in its log."""
        headers = {"Authorization": login, "Content-Type": "application/octet-stream"}
        told = shape(ask(port, "/commands/restore", "POST", body, headers if login else {}), self.directory)
        if told["status"] == 500:
            told["text"] = re.sub(r'("error" : )".*"', r"\1null", told["text"])
        return told

    def test_restore(self):
        def start(**settings):
            port = free_port()
            server = self.make_server({"admin.enableServer": "true", "admin.serverPort": port,
                                       "serializeLastProcessedZxid.enabled": "true"} | settings).start()
            return port, server
        port, server = start()
        client = KazooClient(f"127.0.0.1:{server.port}")
        client.start()
        client.create("/a", b"x")
        client.stop()
        client.close()
        backup = ask(port, "/commands/snapshot?streaming=true", headers={"Authorization": "digest super:test"}, raw=True).text
        told = {"restored": self.restoring(port, backup), "soon again": self.restoring(port, backup)}
        server.kill()
        port, server = start(**{"admin.rateLimiterIntervalInMS": 0})
        for name, body, login in (("no login", backup, None), ("unknown scheme", backup, "other any"), ("no body", b"", "digest a:b"),
                                  ("foreign", b"GIF89a" * 20, "digest a:b"), ("half", backup[:len(backup) // 2], "digest a:b")):
            while (answer := self.restoring(port, body, login))["status"] == 429:
                pass  # an interval of 0 ms ends with the next one
            told[name] = answer
        server.kill()
        port, server = start(**{"admin.restore.enabled": "false"})
        told["switched off"] = self.restoring(port, backup)
        self.compare("restore", told)

    def test_in_an_ensemble(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 4, {"admin.enableServer": "true"}, observers=(4,))
        self.addCleanup(ensemble.kill)
        ports = {member.number: free_port() for member in ensemble}
        for member in ensemble:
            member.settings["admin.serverPort"] = ports[member.number]
        ensemble.start()
        leader = ensemble.wait_leader()
        follower = next(number for number in (1, 2, 3) if number != leader)
        ensemble.wait_for("the observer's UPTODATE", lambda: ensemble[leader].metrics().get("synced_observers") == "1")
        for role, number in (("leader", leader), ("follower", follower), ("observer", 4)):
            self.compare(role, self.ask_all(ports[number], IN_ENSEMBLE))
        ensemble.kill(*{1, 2, 3} - {follower, leader})  # not the leader first: the others would elect another
        ensemble.kill(leader)
        ensemble.wait_for("no service", lambda: "not currently" in ask(ports[follower], "/commands/ruok").text)
        self.compare("without quorum", self.ask_all(ports[follower], WITHOUT_QUORUM))


if __name__ == "__main__":
    cases.parse(("--record", {"type": Path}))
    cases.run()
