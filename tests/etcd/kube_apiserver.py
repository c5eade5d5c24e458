#!/usr/bin/env python3
"""A real kube-apiserver and kubectl on three servers.

  kube_apiserver.py SERVER [--shell PROGRAM] [--directory DIR] Serving|Imported      SERVER is a paddockd; for Serving, or `etcd`
"""
import http.client
import json
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import (
    ETCD,
    EtcdEnsemble,
    end_process,
    etcd_program,
    fetch,
    run,
    start_cluster,
)
from harness.etcd_gateway import EtcdError
from harness.keys import Keys
from harness.servers import free_port

KUBERNETES_VERSION = "1.34.3"
TOKEN = "token-of-the-administrator"
SHOP = "/api/v1/namespaces/shop"
WIDGETS = "/apis/example.com/v1/namespaces/shop/widgets"
WIDGET_DEFINITION = {
    "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "widgets.example.com"},
    "spec": {"group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
             "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}}
OBJECTS, PAGE = 60, 25
EVENT_TTL_S = 10
NO_LEADER_GRACE_S = 3
COMPACTION_INTERVAL_S = 20  # a paginated list must end within this time


def kubernetes_program(name):
    return fetch("kubernetes", KUBERNETES_VERSION) / name


class ApiServer:
    """Owns its process. Secrets bypass the watch cache, so that their lists and watches reach the store."""

    def __init__(self, directory, keys, cluster, *flags):
        self.directory, self.keys, self.port = directory, keys, free_port()
        (directory / "tokens.csv").write_text(f"{TOKEN},admin,1,system:masters\n")
        self.log_path = directory / f"kube-apiserver-{self.port}.log"
        key, certificate = keys.store("apiserver", "key"), keys.store("apiserver", "signed")
        with open(self.log_path, "wb") as log:
            self.process = subprocess.Popen([
                kubernetes_program("kube-apiserver"), f"--etcd-servers={cluster.urls()}",
                "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", f"--secure-port={self.port}",
                "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24", f"--tls-cert-file={certificate}",
                f"--tls-private-key-file={key}", f"--token-auth-file={directory / 'tokens.csv'}", "--authorization-mode=RBAC",
                f"--service-account-key-file={certificate}", f"--service-account-signing-key-file={key}",
                "--service-account-issuer=https://127.0.0.1", "--watch-cache-sizes=secrets#0", *flags], stdout=log, stderr=log)

    def is_ready(self):
        assert self.process.poll() is None, f"kube-apiserver has exited:\n{self.log_path.read_text()[-3000:]}"
        try:
            return self.request("GET", "/readyz")[0] == 200
        except OSError:
            return False

    def request(self, method, path, body=None):
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=120, context=self.keys.context())
        try:
            headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def call(self, method, path, body=None):
        status, text = self.request(method, path, body)
        assert status in (200, 201), f"{method} {path}: {status} {text}"
        return json.loads(text)

    def create(self, path, name, **fields):
        return self.call("POST", path, {"metadata": {"name": name}, **fields})

    def kubectl_command(self, *arguments):
        return [kubernetes_program("kubectl"), "--kubeconfig=/dev/null", f"--cache-dir={self.directory / 'kubectl'}",
                f"--server=https://127.0.0.1:{self.port}", f"--certificate-authority={self.keys.ca}", f"--token={TOKEN}",
                "--namespace=shop", *arguments]

    def kubectl(self, *arguments, stdin=""):
        return run(*self.kubectl_command(*arguments), stdin=stdin)


def version_of(item):
    return item["metadata"]["resourceVersion"]


class Kubernetes(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.keys = Keys(self.directory / "keys")
        self.keys.issue("apiserver", "/CN=apiserver")

    def start_apiserver(self, cluster, *flags):
        api = ApiServer(self.directory, self.keys, cluster, *flags)
        self.addCleanup(end_process, api.process)
        cluster.wait_for("kube-apiserver", api.is_ready, 300, pause_s=0.5)
        return api

    def fill(self, cluster, api):
        api.kubectl("create", "namespace", "shop")
        api.kubectl("create", "--validate=false", "--filename=-", stdin=json.dumps(WIDGET_DEFINITION))
        for number in range(OBJECTS):
            api.create(f"{SHOP}/configmaps", f"item-{number:03}", data={"number": str(number)})
            api.create(f"{SHOP}/secrets", f"item-{number:03}", stringData={"number": str(number)})
        cluster.wait_for("the custom resource", lambda: api.request("GET", WIDGETS)[0] == 200)
        api.create(WIDGETS, "first", apiVersion="example.com/v1", kind="Widget")

    def create_event(self, api):
        api.create(f"{SHOP}/events", "happened", involvedObject={"kind": "ConfigMap", "namespace": "shop", "name": "item-000"})

    def assert_conflict(self, api, kind, name):
        """Updates an object twice from the same version. Returns the version after the first update."""
        item = api.call("GET", f"{SHOP}/{kind}/{name}")
        item["metadata"]["labels"] = {"updated-from": version_of(item)}
        updated = api.call("PUT", f"{SHOP}/{kind}/{name}", item)
        item["metadata"]["labels"] = {"updated": "too-late"}
        late = subprocess.run(api.kubectl_command("replace", "--validate=false", "--filename=-"), input=json.dumps(item),
                              capture_output=True, text=True, timeout=120, check=False)
        self.assertIn("Error from server (Conflict)", late.stderr)
        return version_of(updated)


class Serving(Kubernetes):
    def watch(self, api, kind):
        """Returns a kubectl that has printed the one object that it watches."""
        command = api.kubectl_command("get", kind, "item-000", "--watch", "--output-watch-events",
                                      "--output=jsonpath={.type} {.object.metadata.resourceVersion}{'\\n'}")
        process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        self.addCleanup(end_process, process)
        self.assertRegex(process.stdout.readline(), r"^ADDED \d+$")
        return process

    def assert_pages_are_one_snapshot(self, api, kind):
        page = api.call("GET", f"{SHOP}/{kind}?limit={PAGE}")
        api.call("DELETE", f"{SHOP}/{kind}/item-{OBJECTS - 1:03}")
        names = []
        while True:
            names += [item["metadata"]["name"] for item in page["items"]]
            self.assertEqual(page["metadata"].get("remainingItemCount", 0), OBJECTS - len(names))
            if not page["metadata"].get("continue"):
                break
            page = api.call("GET", f"{SHOP}/{kind}?limit={PAGE}&continue={page['metadata']['continue']}")
        self.assertEqual(names, [f"item-{number:03}" for number in range(OBJECTS)])
        api.create(f"{SHOP}/{kind}", names[-1])
        self.assertEqual(len(api.kubectl("get", kind, f"--chunk-size={PAGE}", "--output=name").split()), OBJECTS)

    def test_kubernetes_works_before_and_after_a_kill_of_the_leader(self):
        cluster = start_cluster(self, cases.options.server)
        api = self.start_apiserver(cluster, f"--event-ttl={EVENT_TTL_S}s", f"--etcd-compaction-interval={COMPACTION_INTERVAL_S}s")
        self.fill(cluster, api)
        early = version_of(api.call("GET", f"{SHOP}/secrets/item-000"))
        watchers = {kind: self.watch(api, kind) for kind in ("configmaps", "secrets")}

        def exercise():
            for kind, watcher in watchers.items():
                self.assert_pages_are_one_snapshot(api, kind)
                version = self.assert_conflict(api, kind, "item-000")
                self.assertEqual(watcher.stdout.readline(), f"MODIFIED {version}\n")

        exercise()
        self.create_event(api)
        began = time.monotonic()
        killed = cluster.kill_leader()
        cluster.wait_etcd(*cluster.others(killed))
        if time.monotonic() - began > NO_LEADER_GRACE_S:  # on a slow machine the watches may rightly have ended
            watchers |= {kind: self.watch(api, kind) for kind in watchers}
        exercise()
        cluster.start()

        cluster.wait_for("the expiry of an event", lambda: api.request("GET", f"{SHOP}/events/happened")[0] == 404, 120, pause_s=0.5)
        old_list = f"{SHOP}/secrets?resourceVersion={early}&resourceVersionMatch=Exact&limit=1"
        cluster.wait_for("a compaction", lambda: api.request("GET", old_list)[0] == 410, 10 * COMPACTION_INTERVAL_S, pause_s=0.5)
        with self.assertRaisesRegex(EtcdError, "has been compacted"):
            cluster.wait_etcd().gateway(killed).range("/registry/", revision=early)
        for kind, watcher in watchers.items():
            api.kubectl("delete", kind, "item-000")
            self.assertRegex(watcher.stdout.readline(), r"^DELETED \d+$")


class Imported(Kubernetes):
    def test_kubernetes_serves_the_same_objects_and_versions_over_tls_after_an_import(self):
        paths = [f"{SHOP}/configmaps", f"{SHOP}/secrets", f"{SHOP}/events", WIDGETS, "/api/v1/namespaces",
                 "/apis/rbac.authorization.k8s.io/v1/clusterroles"]
        etcd = start_cluster(self, ETCD, 1, "etcd")
        api = self.start_apiserver(etcd)
        self.fill(etcd, api)
        self.create_event(api)
        last_version = self.assert_conflict(api, "secrets", "item-001")
        api.call("DELETE", f"{SHOP}/secrets/item-002")
        before = {path: api.call("GET", path)["items"] for path in paths}
        end_process(api.process)
        event = etcd.gateway().range("/registry/events/shop/happened")["kvs"][0]
        snapshot = self.directory / "snapshot.db"
        etcd.etcdctl("snapshot", "save", snapshot)
        etcd.kill()

        self.keys.issue("paddock", "/CN=paddock")
        ensemble = EtcdEnsemble(self.directory / "ensemble", [cases.options.server] * 3).use_tls(self.keys, "paddock", "apiserver")
        self.addCleanup(ensemble.kill)
        ensemble.start().wait_etcd()
        run(cases.options.shell, "-s", f"127.0.0.1:{ensemble[1].port}", "etcd", "import", snapshot, "--yes")
        self.assertEqual(ensemble.gateway(2).range(event["key"])["kvs"], [event])
        self.assertIn("grantedTTL", ensemble.gateway(3).call("lease/timetolive", {"ID": event["lease"]}))
        api = self.start_apiserver(ensemble, f"--etcd-cafile={self.keys.ca}", f"--etcd-certfile={self.keys.store('apiserver', 'signed')}",
                                   f"--etcd-keyfile={self.keys.store('apiserver', 'key')}")
        ensemble.wait_for("the custom resource", lambda: api.request("GET", WIDGETS)[0] == 200)
        for path in paths:
            self.assertEqual(api.call("GET", path)["items"], before[path], path)
        self.assertGreater(int(self.assert_conflict(api, "secrets", "item-001")), int(last_version))


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path}))
    kubernetes_program("kubectl")
    if "Serving" not in cases.options.rest:
        etcd_program("etcd")
    cases.run()
