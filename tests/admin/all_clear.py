#!/usr/bin/env python3
"""`paddock health` and the console never call an ensemble healthy that they did not examine, or that refuses writes.

  all_clear.py SERVER [--directory DIR] [test names]
"""
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.admin import AdminCase
from harness.console import HOST_FINDINGS, own_findings
from harness.ensemble import Ensemble
from harness.etcd import PATIENT
from harness.etcd_gateway import EtcdError, Gateway
from harness.http import ask
from harness.keys import Keys
from harness.servers import free_port
from harness.wire import Session, create_body
from health import conditions, paddock, rows

TOP = Path(__file__).resolve().parents[2]
SYSTEM_ERROR = -1


def picture(member):
    return ask(member.settings["admin.serverPort"], "/console/picture").json()


def in_console(member):
    """(condition, server) of each finding."""
    return {(reason["what"], reason["server"]) for reason in own_findings(picture(member))}


def in_shell(port, *options):
    return {(finding["what"], row["id"] if finding["where"] == "server" else None)
            for row in rows(port, *options) for finding in row["findings"] if finding["what"] not in HOST_FINDINGS}


class AllClear(AdminCase):
    def ensemble(self, size, settings=None, kinds=None):
        ensemble = Ensemble(self.directory, kinds or [cases.options.server] * size, settings)
        self.addCleanup(ensemble.kill)
        for member in ensemble:
            if not member.is_apache:
                member.settings.update({"admin.enableServer": "true", "admin.serverPort": free_port()})
        return ensemble

    def grow_halfway(self, ensemble):
        """Servers 4 and 5 run, but the other three have not been restarted with their lines."""
        lines = {key: ensemble[4].settings[key] for key in ("server.4", "server.5")}
        for number in (1, 2, 3):
            for key in lines:
                del ensemble[number].settings[key]
        ensemble.start(1, 2, 3).start(4, 5)
        return lines

    def test_new_servers_are_reported_until_they_vote(self):
        ensemble = self.ensemble(5)
        lines = self.grow_halfway(ensemble)
        expected = {("not_voting", 4), ("not_voting", 5)}
        for given in ([4], [5, 4, 3, 2, 1], [1, 2, 3, 4, 5]):
            ports = ",127.0.0.1:".join(str(ensemble[number].port) for number in given)
            ensemble.wait_for(f"the findings from {given}", lambda ports=ports: in_shell(ports) == expected)
            ensemble.wait_for("the tolerance", lambda ports=ports: {row["tolerated_failures"] for row in rows(ports)} == {1})
        # The old servers do not know of them, but the leader does.
        ensemble.wait_for("the findings from an old server", lambda: in_shell(ensemble[1].port) >= expected)
        for number in (1, 4):
            ensemble.wait_for("the console", lambda number=number: in_console(ensemble[number]) >= expected)
        for number in (1, 2, 3):
            ensemble.kill(number)
            ensemble[number].settings.update(lines)
            ensemble.start(number)
        ensemble.wait_for("five voters", lambda: not in_shell(ensemble[1].port) and rows(ensemble[1].port)[0]["tolerated_failures"] == 2)
        ensemble.wait_for("the sentence", lambda: "5 of 5 voters are up. The ensemble tolerates 2 failures."
                          in paddock("-s", f"127.0.0.1:{ensemble[1].port}", "health", "--verbose").stderr)

    def test_apache_servers_are_identified_and_their_voters_are_read(self):
        ensemble = self.ensemble(5, kinds=["apache"] * 3 + [cases.options.server] * 2)
        self.grow_halfway(ensemble)
        ports = ",127.0.0.1:".join(str(ensemble[number].port) for number in (5, 4, 3, 2, 1))
        ensemble.wait_for("the findings", lambda: {one for one in in_shell(ports) if one[0] != "version_differs"}
                          == {("not_voting", 4), ("not_voting", 5)})
        ensemble.wait_for("the rows", lambda: [(row["id"], row["tolerated_failures"]) for row in rows(ports)]
                          == [(number, 1) for number in (5, 4, 3, 2, 1)])
        # The configuration has no client ports, so the others cannot be found.
        ensemble.wait_for("unknown servers", lambda: in_shell(ensemble[1].port) == {("unexamined", 2), ("unexamined", 3)})

    def test_apache_followers_are_healthy_before_the_first_write_of_an_epoch(self):
        ensemble = self.ensemble(2, {"localSessionsEnabled": "true"}, kinds=["apache"] * 2)
        ports = ",127.0.0.1:".join(str(member.port) for member in ensemble.start())
        # Without a transaction there is no digest to compare, which is only a note.
        ensemble.wait_for("a healthy ensemble", lambda: in_shell(ports) == {("unexamined", 1), ("unexamined", 2)})
        self.assertEqual({finding["severity"] for row in rows(ports) for finding in row["findings"]}, {"info"})

    def with_tls(self, ensemble, keys):
        """Adds a TLS port to each server, and returns the shell's options."""
        keys.issue("server", "/CN=server")
        for member in ensemble:
            member.settings.update({"secureClientPort": free_port(), "ssl.keyStore.location": keys.store("server"),
                                    "ssl.trustStore.location": keys.ca})
        return "--ca", keys.ca, "--cert", keys.store("server")

    def test_a_follower_that_clients_cannot_reach_is_a_finding(self):
        ensemble = self.ensemble(3)
        tls = self.with_tls(ensemble, Keys(self.directory / "keys"))
        foreign = Keys(self.directory / "foreign", "Another CA")
        foreign.issue("server", "/CN=server")
        ensemble[1].settings["ssl.keyStore.location"] = foreign.store("server")
        ensemble.start()
        ports = ",127.0.0.1:".join(str(ensemble[number].settings["secureClientPort"]) for number in (1, 2, 3))

        def first_row():
            found = rows(ports, *tls)
            return len(found) == 3 and found[0]["zxid"] and found[0]
        row = ensemble.wait_for("its report through the leader", first_row)
        self.assertIn("unreachable", [finding["what"] for finding in row["findings"]])
        self.assertIn("certificate is refused", " ".join(row["notes"]))
        self.assertEqual(paddock("-s", f"127.0.0.1:{ports}", *tls, "health").returncode, 1)

    def test_findings_without_a_quorum_are_the_same_with_tls(self):
        ensemble = self.ensemble(5)
        tls = self.with_tls(ensemble, Keys(self.directory / "keys"))
        ports = {member.number: member.settings.pop("secureClientPort") for member in ensemble}
        lines = {f"server.{number}": f"{ensemble[1].settings[f'server.{number}']};;127.0.0.1:{port}" for number, port in ports.items()}
        for member in ensemble:
            member.settings.update(lines)
            del member.settings["clientPort"], member.settings["clientPortAddress"]
        ensemble.start(1, 2, wait=False)
        for number in (1, 2):
            ensemble[number].wait_logged("event=admin_listening")
        expected = {("no_quorum", None), ("not_serving", 1), ("not_serving", 2), *(("unreachable", number) for number in (3, 4, 5))}
        for found in (lambda: in_console(ensemble[1]), lambda: in_shell(ports[1], *tls)):
            ensemble.wait_for("the findings", lambda found=found: {one for one in found() if one[0] != "certificate_expiry"} == expected)
        ensemble.wait_for("the names", lambda: re.search(r"missing voters: 3 .*, 4 .*, 5 ", picture(ensemble[1])["reasons"][0]["advice"]))

    def test_the_memory_limit_is_critical_while_it_refuses_writes(self):
        server = self.start()
        session = Session(server.address)
        self.addCleanup(session.close)

        def set_limit(mebibytes):
            server.settings["paddock.maxMemoryMiB"] = mebibytes
            server.write_config(server.directory / "zoo.cfg")
            server.process.send_signal(signal.SIGHUP)
        set_limit(1)
        self.wait_for("the finding", lambda: conditions(server.port) == {"memory_limit"}, 60)
        self.assertEqual(session.call("create", create_body("/more", bytes(5000)))[1], SYSTEM_ERROR)
        self.assertIn("\npaddock_memory_full 1", ask(self.port, "/metrics").text)
        self.assertEqual(ask(self.port, "/readyz").status, 200, "an operator must be able to connect and delete")
        set_limit(100_000)
        self.wait_for("the end of the finding", lambda: not conditions(server.port), 60)

    def test_the_session_limit_is_a_warning(self):
        server = self.start({"paddock.maxSessions": 1})
        self.assertEqual(conditions(server.port), set())
        self.client(server)
        self.assertEqual(conditions(server.port), {"session_limit"})

    def test_each_etcd_alarm_is_critical_and_listed_once(self):
        ensemble = self.ensemble(3, PATIENT)
        for member in ensemble:
            member.settings["paddock.etcd.port"] = free_port()
        ensemble.start()
        etcd = Gateway(("127.0.0.1", ensemble[1].settings["paddock.etcd.port"]))
        etcd.put("key")
        for alarm, condition in (("NOSPACE", "etcd_space"), ("CORRUPT", "etcd_unavailable")):
            etcd.call("maintenance/alarm", {"action": "ACTIVATE", "memberID": 1, "alarm": alarm})
            self.assertRaises(EtcdError, etcd.put, "key")
            ensemble.wait_for("a finding of each server", lambda condition=condition:
                              in_shell(ensemble[1].port) == {(condition, number) for number in (1, 2, 3)})
            self.assertEqual([reason["level"] for reason in picture(ensemble[1])["reasons"] if alarm in reason["text"]], ["trouble"])
            self.assertEqual(paddock("-s", f"127.0.0.1:{ensemble[1].port}", "health", "--verbose").stderr.count(f"alarm {alarm}"), 1)
            etcd.call("maintenance/alarm", {"action": "DEACTIVATE", "memberID": 1, "alarm": alarm})

    def test_the_version_identifies_the_sources_and_suits_zookeepers_tools(self):
        server = self.start()
        version = paddock("--version").stdout.split()[1]
        self.assertRegex(version, r"^\d+\.\d+\.\d+-src-[0-9a-f]{8}$")
        self.assertRegex(server.words("srvr"), rf"^Zookeeper version: 3\.9\.5-paddock-{version}, built on ")

        def digest(name, change=""):
            """Of a small tree without git."""
            root = self.directory / name
            for path in ("CMakeLists.txt", "scripts/cmake/PaddockVersion.cmake", "server/system/version.cpp"):
                (root / path).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(TOP / path, root / path)
            with open(root / "server/system/version.cpp", "a") as source:
                source.write(change)
            return subprocess.run(["cmake", "-P", root / "scripts/cmake/PaddockVersion.cmake"], stdout=subprocess.PIPE, text=True,
                                  check=True).stdout
        self.assertEqual(digest("one"), digest("copy"))
        self.assertNotEqual(digest("one"), digest("changed", "\n"))


if __name__ == "__main__":
    cases.main()
