#!/usr/bin/env python3
"""The storage layer of Kubernetes 1.38, which lists with RangeStream. tests/etcd/kubernetes_storage is its program.

  kube_storage.py PADDOCKD [--directory DIR] [test names]
"""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PATIENT, kubernetes_storage, run
from port import PortCase

STALLED_READERS = 100


def exercise(address, stalled_readers=0):
    return run(kubernetes_storage(), "--endpoint={}:{}".format(*address), f"--stalled-readers={stalled_readers}")


class Storage(PortCase):
    def test_lists_watches_and_updates(self):
        self.configure().start().wait_logged("event=etcd_ready ")
        self.assertEqual(exercise(self.address), "ok\n")

    def test_stalled_readers_do_not_break_the_pages_of_a_small_server(self):
        self.configure({"paddock.maxMemoryMiB": 128, **PATIENT}).start().wait_logged("event=etcd_ready ")
        self.assertEqual(exercise(self.address, STALLED_READERS), "ok\n")


if __name__ == "__main__":
    cases.main()
