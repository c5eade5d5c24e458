#!/usr/bin/python3
"""The Helm chart: its objects, its installation on a real kube-apiserver, and its pods, which run as in kubernetes.py.

  chart.py SERVER [--directory DIR] Rendered|Installed|Running
"""
import base64
import hashlib
import json
import os
import subprocess
import sys
import urllib.request
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1]), str(Path(__file__).resolve().parents[1] / "etcd")]
from harness import cases
from harness.etcd import fetch, run, start_cluster
from harness.etcd_gateway import Gateway
from harness.keys import Keys
from kube_apiserver import TOKEN, Kubernetes
from kubernetes import PATIENCE_S, REPOSITORY, PodCase, enter_namespaces, placed

# isort: split
import yaml  # after the harness, which skips the test if this is missing

CHART = REPOSITORY / "conf" / "helm" / "paddock"
EVERYTHING = ("tls.clientSecret=tls,tls.peerSecret=tls,tls.allowPlaintext=false,logins.jaasSecret=logins,logins.superUserSecret=logins,"
              "etcd.enabled=true,discovery.enabled=true,backup.enabled=true,networkPolicy.enabled=true,prometheus.podMonitor=true,"
              "prometheus.rules=true,zoneSpread=required,storage.className=fast,image.pullSecrets={registry},extraConfig={maxClientCnxns=0}")


def helm_directory():
    return fetch("helm", "4.2.0")


def render(values):
    """Returns the objects by kind and name."""
    text = run(helm_directory() / "helm", "template", "paddock", CHART, "--namespace=shop", "--set", values)
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(text) if item}


class Rendered(cases.ServerCase):
    def test_the_manifests_are_those_that_the_chart_generates(self):
        run(REPOSITORY / "scripts/manifests", self.directory, env=os.environ | {"PATH": f"{helm_directory()}:{os.environ['PATH']}"})
        for name in ("paddock.yaml", "backup.yaml"):
            self.assertEqual((self.directory / name).read_text(), (REPOSITORY / "conf/kubernetes" / name).read_text())

    def test_the_chart_and_its_image_have_the_number_of_the_release(self):
        release = run(cases.options.server, "--version").split()[1].partition("-")[0]
        chart, values = (yaml.safe_load((CHART / name).read_text()) for name in ("Chart.yaml", "values.yaml"))
        self.assertEqual({chart["version"], chart["appVersion"], values["image"]["tag"]}, {release})

    def test_mistyped_and_contradictory_values_are_refused(self):
        for values, cause in (("replicas=0", "minimum"), ("tls.clientsecret=a", "not allowed"), ("extraConfig={a=b c}", "pattern"),
                              ("replicas=null", "missing property"), ("storage.size=10GB", "pattern"),
                              ("resources.limit.memory=1Gi", "'limit'"), ("image.repository=paddock:1", "has a tag"),
                              ("networkPolicy.clients[0].podSelector.matchLabel.app=a", "'matchLabel'"),
                              ("extraConfig={reconfigEnabled=true}", "the chart sets the members"),
                              ("extraConfig={4lw.commands.whitelist=stat}", "must include ruok"),
                              ("leaderPriorities={1,2,3,4}", "more entries"), ("leaderPriorities={1001}", "maximum"),
                              ("tls.allowPlaintext=false", "needs tls.clientSecret"),
                              ("etcd.enabled=true,backup.enabled=true", "needs a login")):
            with self.subTest(values), self.assertRaisesRegex(AssertionError, cause):
                render(values)

    def test_a_single_pod_does_not_start_on_the_volume_of_a_larger_ensemble(self):
        def start(replicas):
            [container] = render(f"replicas={replicas}")["StatefulSet", "paddock"]["spec"]["template"]["spec"]["containers"]
            variables = {variable["name"]: variable["value"] for variable in container["env"]}
            # As on a read-only root, the entry point cannot write to ZOO_CONF_DIR.
            run(*(word.replace("zkServer.sh start-foreground", "true") for word in placed(container["command"])), env=variables | {
                "PATH": os.environ["PATH"], "HOSTNAME": "paddock-0", "ZOO_DATA_DIR": self.directory, "ZOO_LOG_DIR": self.directory,
                "ZOO_CONF_DIR": self.directory / "missing"})
        for replicas in (1, 1, 3):
            start(replicas)
        for _ in range(2):
            with self.assertRaisesRegex(AssertionError, "belongs to a larger ensemble"):
                start(1)
        start(3)

    def test_the_network_policy_keeps_clients_off_the_plaintext_peer_and_admin_ports(self):
        rules = render(EVERYTHING)["NetworkPolicy", "paddock"]["spec"]["ingress"]
        [clients] = [rule for rule in rules if rule["from"] == [{"podSelector": {}}]]
        self.assertEqual({port["port"] for port in clients["ports"]}, {2281, 2379, 8500, 8600})

    def test_the_rules_are_the_shipped_alerts(self):
        self.assertEqual(render(EVERYTHING)["PrometheusRule", "paddock"]["spec"],
                         yaml.safe_load((REPOSITORY / "conf/monitoring/alerts.yml").read_text()))


class Installed(Kubernetes):
    def helm(self, *arguments):
        return run(helm_directory() / "helm", "--kubeconfig=/dev/null", f"--kube-apiserver=https://127.0.0.1:{self.api.port}",
                   f"--kube-ca-file={self.keys.ca}", f"--kube-token={TOKEN}", "--namespace=shop", *arguments,
                   env=os.environ | {"HOME": str(self.directory)})

    def upgrade(self, values):
        self.helm("upgrade", "zk", CHART, "--reset-then-reuse-values", "--set", values)

    def resize(self, replicas):
        self.upgrade(f"replicas={replicas}")

    def finish_rollout(self):
        """Reports what the StatefulSet controller would, and returns the number of pods."""
        path = "/apis/apps/v1/namespaces/shop/statefulsets/zk"
        stateful = self.api.call("GET", path)
        count = stateful["spec"]["replicas"]
        stateful["status"] = {"replicas": count, "readyReplicas": count, "updatedReplicas": count,
                              "observedGeneration": stateful["metadata"]["generation"]}
        self.api.call("PUT", f"{path}/status", stateful)
        return count

    def define_prometheus_kinds(self):
        for kind in ("PodMonitor", "PrometheusRule"):
            plural, schema = f"{kind.lower()}s", {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
            self.api.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", f"{plural}.monitoring.coreos.com", spec={
                "group": "monitoring.coreos.com", "scope": "Namespaced", "names": {"plural": plural, "kind": kind},
                "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]})
        self.api.kubectl("wait", "--for=condition=established", "crd", "--all")

    def test_a_release_is_installed_resized_only_safely_and_removed_without_its_backups(self):
        self.api = self.start_apiserver(start_cluster(self, cases.options.server, count=1))
        self.define_prometheus_kinds()
        self.helm("install", "zk", CHART, "--create-namespace", "--set", EVERYTHING)
        self.assertEqual(self.finish_rollout(), 3)
        with self.assertRaisesRegex(AssertionError, "at least 2 must remain"):
            self.resize(1)
        self.resize(5)
        with self.assertRaisesRegex(AssertionError, "until all 5 pods are updated and ready"):
            self.resize(3)
        self.assertEqual(self.finish_rollout(), 5)
        self.resize(3)
        self.assertEqual(self.finish_rollout(), 3)
        self.helm("uninstall", "zk")
        claim = json.loads(self.api.kubectl("get", "pvc", "zk-backups", "--output=json"))
        self.assertNotIn("deletionTimestamp", claim["metadata"])

    def test_tls_between_running_servers_changes_only_one_step_at_a_time(self):
        self.api = self.start_apiserver(start_cluster(self, cases.options.server, count=1))
        self.helm("install", "zk", CHART, "--create-namespace")
        self.finish_rollout()
        with self.assertRaisesRegex(AssertionError, "from off to require in one step"):
            self.upgrade("tls.peerSecret=tls")
        self.upgrade("tls.peerSecret=tls,tls.peerMode=accept")
        with self.assertRaisesRegex(AssertionError, "until all 3 pods are updated and ready"):
            self.upgrade("tls.peerMode=connect")
        for mode in ("connect", "require", "connect"):
            self.finish_rollout()
            self.upgrade(f"tls.peerMode={mode}")
        with self.assertRaisesRegex(AssertionError, "from connect to off in one step"):
            self.upgrade("tls.peerSecret=")


class Running(PodCase):
    def setUp(self):
        super().setUp()
        self.keys = Keys(self.directory / "keys")
        self.keys.issue("server", "/CN=server", hosts=",".join(["DNS:paddock", *(f"DNS:paddock-{n}.paddock-headless" for n in range(5))]))
        self.keys.issue("client", "/CN=client")
        self.secrets = {
            "tls": {"tls.crt": self.keys.store("server", "signed").read_text(), "tls.key": self.keys.store("server", "key").read_text(),
                    "ca.crt": self.keys.ca.read_text()},
            "logins": {"digest": "super:" + base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode(), "password": "secret",
                       "jaas.conf": 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="hidden"; };'}}

    def provide_secrets(self, pod):
        """Resolves the Secrets of a pod's spec as the kubelet does, but mounts them in the test's directory."""
        [container] = pod["containers"]
        mounts = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}
        replacements = {}
        for volume in pod.get("volumes", []):
            if "secret" in volume:
                directory = self.directory / volume["name"]
                directory.mkdir(exist_ok=True)
                for key, value in self.secrets[volume["secret"]["secretName"]].items():
                    (directory / key).write_text(value)
                replacements[mounts[volume["name"]]] = str(directory)
        for variable in container["env"]:
            source = variable.pop("valueFrom", {})
            if source == {"fieldRef": {"fieldPath": "metadata.name"}}:
                variable["value"] = replacements[f"$({variable['name']})"] = "$(POD_NAME)"  # each Pod fills it in
            if reference := source.get("secretKeyRef"):
                variable["value"] = replacements[f"$({variable['name']})"] = self.secrets[reference["name"]][reference["key"]]
            for old, new in replacements.items():
                variable["value"] = variable["value"].replace(old, new)
        return container

    def stateful_set(self, values):
        stateful = render(values)["StatefulSet", "paddock"]
        self.provide_secrets(stateful["spec"]["template"]["spec"])
        return stateful

    def test_pods_with_every_option_serve_tls_logins_etcd_metrics_and_the_backup_job(self):
        self.cluster.apply(self.stateful_set(EVERYTHING))
        address, shell = self.cluster.pods[0].address, self.cluster.programs / "paddock"
        self.assertIn("bob", run(shell, "-s", "paddock:2281", "--ca", self.keys.ca, "--cert", self.keys.store("client"), "--sasl", "bob",
                                 "whoami", env={"PADDOCK_PASSWORD": "hidden"}))
        gateway = Gateway((address, 2379), context=self.keys.context("client"))
        gateway.put("key", "value")
        self.assertEqual(gateway.get("key"), "value")
        self.assertEqual(gateway.call("cluster/member/list")["members"][0]["clientURLs"], ["https://paddock-0.paddock-headless.shop.svc:2379"])
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.assertIn(b"znode_count", direct.open(f"http://{address}:7000/metrics", timeout=PATIENCE_S).read())

        job = self.provide_secrets(render(EVERYTHING)["CronJob", "paddock-backup"]["spec"]["jobTemplate"]["spec"]["template"]["spec"])
        backups = self.directory / "backups"
        run(shell, *job["command"][1:-1], backups, env={variable["name"]: variable["value"] for variable in job["env"]})
        subprocess.run([shell, "backup", "--check", backups], check=True)

    def test_the_pod_with_the_highest_priority_leads(self):
        self.cluster.apply(self.stateful_set("leaderPriorities={10,0},extraConfig={paddock.leaderPriorityDelayMs=1000}"))
        self.wait_for("the transfer", lambda: self.cluster.pods[0].mode() == "leader", PATIENCE_S)

    def test_an_ensemble_gets_peer_tls_in_three_upgrades_and_grows_under_load(self):
        self.cluster.apply(self.stateful_set("replicas=3"))
        for mode in ("accept", "connect"):
            self.cluster.apply(self.stateful_set(f"tls.peerSecret=tls,tls.peerMode={mode}"))
        self.grow(self.stateful_set("tls.peerSecret=tls"), self.stateful_set("tls.peerSecret=tls,replicas=5"))


if __name__ == "__main__":
    if any(word.startswith("Running") for word in sys.argv):
        helm_directory()  # the namespaces have no route to a registry
        enter_namespaces()
    cases.main()
