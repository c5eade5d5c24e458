#!/usr/bin/env python3
"""Members of the etcd entry point that lose their volumes or move to another address.

  replaced_members.py PADDOCKD --shell PADDOCK [--directory DIR] [test names]
"""
import base64
import hashlib
import shutil
import signal
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import run
from harness.etcd_entry import ELECTION_PORT_OFFSET, EntryCluster
from harness.servers import free_port

DIGEST = base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()


class Members(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.cluster = EntryCluster(cases.options.server, self.directory, "abc")
        self.addCleanup(self.cluster.kill)
        self.cluster.start().gateway().put("precious", "value")
        for number in (1, 2, 3):
            self.assert_has_data(number)

    def assert_has_data(self, number):
        self.cluster.wait_etcd(number)
        self.assertEqual(self.cluster.gateway(number).get("precious"), "value")

    def take_volumes(self, *numbers):
        self.cluster.kill(*numbers)
        for number in numbers:
            member = self.cluster[number]
            member.flags["data-dir"].rename(member.directory / "lost")
            member.log_path.unlink()

    def move(self, number):
        """Changes only the flags of this member."""
        flags = self.cluster[number].flags
        old = flags["listen-peer-urls"]
        for name in ("listen-peer-urls", "initial-advertise-peer-urls", "initial-cluster"):
            flags[name] = flags[name].replace(old, old.replace("127.0.0.1", "127.0.0.2"))

    def wait_logged(self, number, text):
        self.cluster.wait_for(f"'{text}' in the log of member {number}", lambda: text in self.cluster[number].log())

    def test_wiped_members_wait_for_the_answer_of_a_slow_survivor(self):
        self.take_volumes(2, 3)
        self.cluster[1].process.send_signal(signal.SIGSTOP)
        self.cluster.start(2, 3, wait=False)
        for number in (2, 3):
            self.wait_logged(number, "unless it finds data on")
        self.cluster[1].process.send_signal(signal.SIGCONT)
        for number in (2, 3):
            self.wait_logged(number, "server 1 reported having data")
            self.assertNotIn("event=serving", self.cluster[number].log())

    def test_a_survivor_that_was_down_keeps_its_data_beside_an_empty_cluster(self):
        self.cluster.kill(1)
        self.take_volumes(2, 3)
        self.cluster.start(2, 3).start(1, wait=False)
        self.wait_logged(1, "event=another_history")
        self.cluster.kill()
        data = self.cluster[1].flags["data-dir"]
        run(cases.options.shell, "histories", "continue", "--yes", data)
        for number in (2, 3):
            shutil.rmtree(self.cluster[number].flags["data-dir"])
            self.cluster[number].flags["initial-cluster-state"] = "existing"
        self.cluster.start()
        self.assert_has_data(3)

    def test_the_state_existing_withdraws_an_earlier_start_as_new(self):
        self.take_volumes(1, 2, 3)
        self.cluster.start(1, wait=False)
        self.wait_logged(1, "event=looking")
        self.cluster.kill(1)
        self.cluster[1].flags["initial-cluster-state"] = "existing"
        self.cluster.start(1, wait=False)
        self.wait_logged(1, "waiting for a peer to report this member's id")

    def test_a_volume_that_has_moved_to_a_new_address_is_refused(self):
        self.cluster.kill(3)
        self.move(3)
        self.cluster.start(3, wait=False)
        self.wait_logged(3, "refuses this server")
        self.wait_logged(2, "claims to be server 3")

    def return_empty_behind_a_stale_name(self, number):
        """The member keeps its peer URL, which does not lead to it until its next start."""
        self.take_volumes(number)
        member = self.cluster[number]
        url = member.flags["listen-peer-urls"]
        member.flags["listen-peer-urls"] = url.replace("127.0.0.1", "127.0.0.2")
        member.start()
        self.assertEqual(member.process.wait(120), 1)
        self.assertRegex(member.log(), "which has data, refuses this server.* wiped or restored")
        member.process, member.flags["listen-peer-urls"] = None, url

    def test_an_empty_member_exits_when_it_is_refused_and_joins_at_its_next_start(self):
        for number, state in ((3, "new"), (1, "existing")):
            self.cluster[number].flags["initial-cluster-state"] = state
            self.return_empty_behind_a_stale_name(number)
            self.cluster.start(number)
            self.assert_has_data(number)

    def test_members_that_were_refused_form_no_cluster_until_they_are_wiped(self):
        for number in (3, 2):
            self.return_empty_behind_a_stale_name(number)
        self.take_volumes(1)
        self.cluster.start(wait=False)
        for number in (1, 2, 3):
            self.wait_logged(number, "seen that this cluster had data")
            self.assertNotIn("event=serving", self.cluster[number].log())
        self.cluster.kill(2, 3)
        shutil.rmtree(self.cluster[2].flags["data-dir"] / "member")
        for part in ("snap", "wal"):
            shutil.rmtree(self.cluster[3].flags["data-dir"] / "member" / part)
        self.assertIsNone(self.cluster.start().gateway().get("precious"))

    def test_a_replacement_at_a_new_address_is_refused_until_it_is_registered(self):
        self.take_volumes(1)
        self.move(1)
        self.cluster[1].flags["initial-cluster-state"] = "existing"
        self.cluster.start(1, wait=False)
        self.assertEqual(self.cluster[1].process.wait(120), 1)
        self.assertIn("no member with the peer URL", self.cluster[1].log())
        self.cluster[1].process = None

        self.cluster.kill()
        ports = {number: free_port() for number in (1, 2, 3)}
        for number, port in ports.items():
            self.cluster[number].variables = {"PADDOCK_CLIENT_ADDRESS": str(port), "PADDOCK_SETTINGS":
                                              f"reconfigEnabled=true DigestAuthenticationProvider.superDigest=super:{DIGEST}"}
        self.cluster.start(2, 3)
        peer = int(self.cluster.peer_urls["a"].rpartition(":")[2])
        run(cases.options.shell, "-s", f"127.0.0.1:{ports[2]}", "-c", "addauth digest super:secret", "-c",
            f"reconfig -add server.1=127.0.0.2:{peer}:{peer + ELECTION_PORT_OFFSET};127.0.0.1:{ports[1]}")
        self.cluster.start(1)
        self.cluster.kill()
        self.cluster.start(1, 2).gateway(1).put("later", "value")
        self.assert_has_data(1)


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path}))
    cases.run()
