#!/usr/bin/env python3
"""An ensemble imports replicas that differ at the same zxid. Only a quorum may replace a tree, and a copy is kept.

  diverged_replicas.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import sys
from contextlib import closing
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import etcd_cases
from harness.ensemble import write
from harness.etcd_cases import EtcdCase
from harness.http import ask
from harness.snapshot import write_snapshot
from harness.wire import Session, path_body

# The padding makes the saved file longer than one piece of the checkpoint.
NODES = {"/owner": 0} | {f"/padding{number}": 0 for number in range(3)}


def value_of(name):
    return name.encode() * 200_000


def owner_on(member):
    with closing(Session(member.address)) as session:
        _, error, reply = session.call("getData", path_body("/owner"))
    assert error == 0, error
    return reply.buffer()[:3].decode()


def saved_trees(member):
    return list(Path(member.settings["dataDir"]).glob("paddock/diverged*"))


class DivergedReplicas(EtcdCase):
    def import_replicas(self, *names):
        for member, name in zip(self.make(3), names, strict=True):
            data = Path(member.settings["dataDir"])
            write_snapshot(data, NODES, data=value_of(name))
            for epoch in ("currentEpoch", "acceptedEpoch"):
                (data / "version-2" / epoch).write_text("1")

    def test_a_stale_leader_is_kept_until_a_quorum_outvotes_it_and_diff_reads_its_saved_tree(self):
        self.import_replicas("new", "new", "old")
        self.cluster.initialize(2, 3).start(2, 3)
        stale = self.cluster[3]
        write(stale, "/any")
        self.cluster[2].wait_logged("event=state_not_repaired .*no quorum of voters agrees", 60)
        self.assertEqual([owner_on(self.cluster[number]) for number in (2, 3)], ["new", "old"])
        health = self.paddock("health", "--verbose", server=2, code=1)
        self.assertRegex(health, r"Server 2 .*has other data than server 3")
        self.assertRegex(health, r"Server 3 .*has other data than server 2")
        self.assertIn("\npaddock_state_differs 1", ask(stale.settings["admin.serverPort"], "/metrics").text)

        self.cluster.start(1)
        stale.wait_logged("event=state_repaired", 60)
        self.cluster.wait_serving()
        self.assertEqual([owner_on(member) for member in self.cluster], ["new"] * 3)
        self.assertEqual([len(saved_trees(member)) for member in self.cluster], [0, 0, 1])
        (saved,) = saved_trees(stale)
        self.assertEqual(self.paddock("diff", "-a", f"snapshot:{saved}", "/", code=1).count("+- /"), len(NODES))
        self.assertIn("oldold", self.paddock("snapshot", "-l", saved, "/owner"))
        health = self.paddock("health", "--verbose", code=1)
        self.assertIn(f"snapshot:DATADIR/paddock/{saved.name}", health)
        self.assertNotIn("memory", health)

        stale.kill()
        self.cluster.start()
        self.assertEqual((owner_on(stale), saved_trees(stale)), ("new", [saved]))
        saved.write_bytes(saved.read_bytes()[:-100_000])
        self.assertIn("truncated", self.paddock("diff", f"snapshot:{saved}", "/", code=1))

    def test_a_server_that_cannot_save_its_tree_keeps_it_and_serves(self):
        self.import_replicas("old", "new", "new")
        stale = self.cluster[1]
        stale.settings["paddock.diskReserveMiB"] = 1 << 30
        self.cluster.start()
        write(self.cluster[2], "/any")
        stale.wait_logged("event=state_not_repaired .*cannot be saved", 60)
        self.assertEqual((owner_on(stale), saved_trees(stale)), ("old", []))
        self.assertIn("cannot save its own first", self.paddock("health", "--verbose", code=1))


if __name__ == "__main__":
    etcd_cases.main()
