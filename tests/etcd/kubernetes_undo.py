#!/usr/bin/env python3
"""A real kube-apiserver keeps running while its keys are deleted and restored.

  kubernetes_undo.py SERVER --shell PROGRAM [--directory DIR]
"""
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import kube_apiserver as kube
from harness import cases
from harness.etcd import etcd_program, run, start_cluster
from harness.servers import free_port

CONFIGMAPS, SECRETS = f"{kube.SHOP}/configmaps", f"{kube.SHOP}/secrets"
# The version 0 is answered from the watch cache.
LISTS = [CONFIGMAPS, f"{CONFIGMAPS}?resourceVersion=0", SECRETS, kube.WIDGETS]


class Undone(kube.Kubernetes):
    @staticmethod
    def objects(api):
        """Returns the lists, without what a new put changes."""
        try:
            return [[(item["metadata"]["name"], item["metadata"]["uid"], item.get("data")) for item in api.call("GET", path)["items"]]
                    for path in LISTS]
        except AssertionError:  # a custom resource is served some time after its definition has returned
            return None

    def test_kubernetes_lists_the_same_objects_after_a_deletion_is_undone_from_the_history_and_from_a_backup(self):
        cluster = start_cluster(self, cases.options.server, 1, settings={"admin.enableServer": "true", "admin.serverPort": free_port()})
        paddock = cases.options.shell, "-s", f"127.0.0.1:{cluster[1].port}"
        api = self.start_apiserver(cluster, "--etcd-compaction-interval=0")
        self.fill(cluster, api)
        sizes = [kube.OBJECTS] * 3 + [1]
        cluster.wait_for("the watch cache", lambda: list(map(len, self.objects(api) or [])) == sizes)
        before = self.objects(api)
        run(*paddock, "backup", self.directory / "backups")

        for source in ("--at", str(time.time_ns() // 1_000_000)), ("--from", self.directory / "backups"):
            cluster.etcdctl("del", "--prefix", "/registry/")
            cluster.wait_for("the deletion", lambda: not api.call("GET", LISTS[1])["items"])
            if source[0] == "--from":
                cluster.gateway().compact(cluster.gateway().put("compact_rev_key"))
            done = subprocess.run([*paddock, "etcd", "restore", "--prefix", "/registry/", "--yes", *source],
                                  capture_output=True, text=True, timeout=300, check=False)
            # At any moment, the API server may create its own objects again, such as the default namespace.
            self.assertEqual(done.returncode, int("has changed meanwhile" in done.stderr), done.stderr)
            self.assertRegex(done.stdout, r"^\d+ created, ")
            cluster.wait_for("the restored objects", lambda: self.objects(api) == before, 120, pause_s=0.5)
            self.assert_conflict(api, "configmaps", "item-000")
        api.create(CONFIGMAPS, "afterwards")


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    kube.kubernetes_program("kubectl")
    etcd_program("etcdctl")
    cases.run()
