#!/usr/bin/env python3
"""A real kube-apiserver lists the right objects, without a restart, after recoveries that discard writes it has seen.

  kube_recovery.py SERVER --shell PROGRAM [--directory DIR]
"""
import json
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PATIENT, EtcdEnsemble, run
from harness.servers import free_port
from kube_apiserver import SHOP, Kubernetes, kubernetes_program

CONFIG_MAPS = f"{SHOP}/configmaps"


class Recovery(Kubernetes):
    def paddock(self, *words):
        return run(cases.options.shell, "-s", f"127.0.0.1:{self.cluster[1].port}", *words)

    def lose(self, *numbers):
        self.cluster.kill()
        for number in numbers:
            shutil.rmtree(self.cluster[number].settings["dataDir"])

    def listed(self, query):
        status, text = self.api.request("GET", CONFIG_MAPS + query)
        return status == 200 and {item["metadata"]["name"] for item in json.loads(text)["items"]}

    def expect(self, names):
        """In the watch cache, which only the cancellation of its watch corrects, and in a consistent list."""
        for query in ("?resourceVersion=0", ""):
            self.cluster.wait_for(f"the list {query}", lambda query=query: self.listed(query) == names, 300, pause_s=0.5)

    def create(self, prefix):
        names = {f"{prefix}-{number}" for number in range(10)}
        for name in names:
            self.api.create(CONFIG_MAPS, name)
        return names

    def test_lists_are_right_after_a_forced_recovery_a_total_loss_and_a_restore_of_the_keyspace(self):
        self.cluster = cluster = EtcdEnsemble(self.directory / "ensemble", [cases.options.server] * 3,
                                              PATIENT | {"admin.enableServer": "true", "syncLimit": 100})
        self.addCleanup(cluster.kill)
        for member in cluster:
            member.settings["admin.serverPort"] = free_port()
        self.api = self.start_apiserver(cluster.start().wait_etcd())
        self.api.create("/api/v1/namespaces", "shop")
        saved = self.create("saved")
        cluster.wait_etcd(1)
        backups, survivor = self.directory / "backups", cluster[1].settings["dataDir"]
        self.paddock("backup", backups)

        cluster[1].terminate()
        cluster.wait_etcd(2, 3)
        self.expect(saved | self.create("lost"))
        self.lose(2, 3)
        self.paddock("histories", "continue", "--yes", survivor)
        cluster.start().wait_etcd()
        self.expect(saved)
        self.expect(saved | self.create("after-recovery"))

        self.lose(1, 2, 3)
        cluster.start(2, 3, wait=False)
        self.paddock("restore", "--from", backups, "--data-dir", survivor)
        cluster.start().wait_etcd()
        self.expect(saved)
        self.expect(saved | self.create("after-restore"))

        cluster.gateway().delete("/registry/configmaps/shop/saved", prefix=True)
        self.paddock("etcd", "restore", "--from", backups, "--yes")
        self.expect(saved)
        self.expect(saved | self.create("last"))


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    kubernetes_program("kube-apiserver")
    cases.run()
