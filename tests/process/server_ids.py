#!/usr/bin/env python3
"""An ensemble works with any server ids: 0, those that do not fit a byte or 32 bits, and the largest.

  server_ids.py SERVER [--commit PREVIOUS_RELEASE] [--directory DIR] [test names]         SERVER: a paddockd
"""
import shlex
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import APACHE
from harness.etcd import EtcdEnsemble, fetch
from harness.keys import Keys
from harness.wire import Session, create_body, path_body
from waits import WaitCase

LARGEST = 2**63 - 2  # the next one stands for an observer without an id
FIRST_THAT_WRAPS = 2**63 - 2**32 + 1  # see recovering_id()
NO_NODE = -101


class IdCase(WaitCase):
    def wipe(self, number):
        """The server returns without data, and then completes a quorum."""
        self.ensemble.kill(number)
        self.ensemble.replace(number, self.ensemble[number].program)
        self.ensemble.start(number)
        member = self.ensemble[number]
        self.ensemble.wait_for(f"a vote of {member}", lambda: member.mode() in ("follower", "leader"))
        other = next(each for each in self.ensemble.members if each != number)
        self.ensemble.kill(other)
        self.write(member, f"after-{number}")
        self.ensemble.start(other)


class AnyIds(IdCase):
    def operate(self, *ids):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server", hosts="IP:127.0.0.1")
        settings = {"sslQuorum": "true", "paddock.verifyPeerAddresses": "true", **keys.quorum_settings("server")}
        settings["extendedTypesEnabled"] = "true" if max(ids) < 255 else "false"
        self.ensemble = EtcdEnsemble(self.directory, [cases.options.server] * 3, settings, ids=ids)
        self.addCleanup(self.ensemble.kill)
        self.fill(*ids)
        for number in ids:
            self.wipe(number)
        self.assertLessEqual({"/kept", *(f"/after-{number}" for number in ids)}, self.ensemble.wait_equal().keys())
        for member in self.ensemble:
            self.check_session(member)
        self.check_etcd(ids)
        self.check_health(ids)
        self.check_priority(ids[0])
        self.check_priority(ids[2])

    def check_session(self, member):
        session = Session(member.address)
        self.assertEqual(session.call("create", create_body("/ephemeral", b"", flags=1))[1], 0)
        session.call("closeSession")
        session.close()
        session = Session(member.address)
        self.addCleanup(session.close)
        self.assertEqual(session.call("exists", path_body("/ephemeral"))[1], NO_NODE)

    def check_etcd(self, ids):
        self.ensemble.wait_etcd().wait_members()
        own_ids = set()
        for number in ids:
            gateway = self.ensemble.gateway(number)
            gateway.put("key", str(number))
            own_ids.add(gateway.range("key")["header"]["member_id"])
        members = self.ensemble.gateway(ids[0]).call("cluster/member/list")["members"]
        self.assertEqual({int(member["ID"]) for member in members}, set(map(int, own_ids)))
        self.assertEqual(sorted(member["name"] for member in members), sorted(f"paddock-{number}" for number in ids))

    def check_health(self, ids):
        """One server reports the others."""
        self.paused = set(ids[1:])
        self.ensemble.wait_for("a row for each server", lambda: set(self.health()) == set(ids))

    def check_priority(self, preferred):
        self.ensemble.stop()
        for member in self.ensemble:
            member.settings |= {"paddock.leaderPriority": f"{preferred}=5", "paddock.leaderPriorityDelayMs": 1000}
        self.ensemble.start()
        self.ensemble.wait_for(f"server {preferred} as the leader", lambda: self.ensemble[preferred].mode() == "leader")

    def test_from_zero(self):
        self.operate(0, 1, 2)

    def test_around_a_byte(self):
        self.operate(0, 255, 256)

    def test_around_32_bits(self):
        self.operate(2**31 - 1, 2**31, 2**32)

    def test_the_largest(self):
        self.operate(FIRST_THAT_WRAPS - 1, FIRST_THAT_WRAPS, LARGEST)


class ReservedIds(IdCase):
    def test_they_are_refused_and_another_id_joins(self):
        self.create(ids=(1, 2, LARGEST))
        for each in self.ensemble:
            each.settings["extendedTypesEnabled"] = "false"
        member = self.ensemble[LARGEST]
        directory = self.directory / "reserved"
        directory.mkdir()
        common = f"dataDir={directory}\nclientPort=0\ninitLimit=5\nsyncLimit=5\n"
        for reserved in (LARGEST + 1, -1, -5):
            lines = f"server.1=127.0.0.1:1:2\nserver.{reserved}=127.0.0.1:3:4\n"
            (directory / "dynamic").write_text(lines)
            for myid, settings in ((1, lines), (reserved, f"dynamicConfigFile={directory}/dynamic\n")):
                (directory / "myid").write_text(str(myid))
                (directory / "zoo.cfg").write_text(common + settings)
                for flags in (["--check"], []):
                    output = self.run_printed(shlex.join([str(member.program), *flags, str(directory / "zoo.cfg")]), code=2)
                    self.assertIn(f"the server id {reserved} is reserved; use one from 0 to {LARGEST}", output)
        self.fill(1, 2, LARGEST)
        for flag in ("-add", "-members"):
            words = ["paddock", "-s", "{}:{}".format(*member.address), "reconfig", flag, f"server.{LARGEST + 1}=127.0.0.1:1:2;3"]
            self.assertIn("is reserved", self.run_printed(shlex.join(words), code=2))


class MixedCase(IdCase):
    def wipe_server_0(self, own, others):
        self.create([own, others, others], ids=(0, 1, 2)).initialize(0, 1, 2)
        self.ensemble.start(1, 2)
        self.write(self.ensemble.start(0)[0], "kept")
        self.wipe(0)
        self.assert_serves({"kept", "after-0"})
        self.ensemble.kill()


class BesideApache(MixedCase):
    def test_a_wiped_server_0_joins_apache(self):
        self.wipe_server_0(cases.options.server, APACHE)

    def test_a_wiped_apache_server_0_joins(self):
        self.wipe_server_0(APACHE, cases.options.server)


class PreviousRelease(MixedCase):
    def setUp(self):
        super().setUp()
        self.previous = fetch("paddock", cases.options.commit) / "paddockd"

    def test_a_wiped_server_0_joins_it(self):
        self.wipe_server_0(cases.options.server, self.previous)

    def test_its_wiped_server_0_joins(self):
        self.wipe_server_0(self.previous, cases.options.server)


if __name__ == "__main__":
    cases.parse(("--commit", {}))
    cases.run()
