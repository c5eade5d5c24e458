#!/usr/bin/env python3
"""The Helm chart: its objects, its installation on a real kube-apiserver, and its pods, which run as in kubernetes.py.

  chart.py SERVER [--directory DIR] [--commit PREVIOUS_RELEASE] Rendered|Installed|Running|RollingBack
"""
import base64
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import urllib.request
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1]), str(Path(__file__).resolve().parents[1] / "etcd")]
from harness import cases
from harness.discovery import NXDOMAIN, A, dns_query, exchange_udp
from harness.etcd import fetch, run, start_cluster
from harness.etcd_gateway import Gateway
from harness.keys import Keys
from harness.rollback import export_in_place, quarantine
from harness.wire import Session, path_body
from kube_apiserver import SHOP, TOKEN, Kubernetes
from kubernetes import (
    ASSIGNED_USER,
    PATIENCE_S,
    REPOSITORY,
    Load,
    PodCase,
    enter_namespaces,
    outdated,
)

# isort: split
import yaml  # after the harness, which skips the test if this is missing

CHART = REPOSITORY / "conf" / "helm" / "paddock"
COMPONENT = "app.kubernetes.io/component"
EVERYTHING = ("tls.clientSecret=tls,tls.peerSecret=tls,tls.allowPlaintext=false,logins.jaasSecret=logins,logins.superUserSecret=logins,"
              "logins.sessionSecret=sessions,etcd.enabled=true,discovery.enabled=true,backup.enabled=true,networkPolicy.enabled=true,"
              "prometheus.podMonitor=true,prometheus.rules=true,"
              "zoneSpread=required,storage.className=fast,image.pullSecrets={registry},extraConfig={maxClientCnxns=0}")
PRODUCTION = yaml.safe_load("""
nodeSelector: {pool: storage}
tolerations: [{key: dedicated, operator: Exists}]
priorityClassName: critical
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: ssd, operator: Exists}]}]}
podLabels: {team: "42"}
podAnnotations: {sidecar.istio.io/inject: "false"}
serviceAccount: {create: true, annotations: {role: storage}}
image: {pullPolicy: Never}
extraEnv: [{name: TZ, value: UTC}]
extraVolumes: [{name: scratch, emptyDir: {}}]
extraVolumeMounts: [{name: scratch, mountPath: /tmp}]
service: {type: LoadBalancer, annotations: {internal: "true"}}
etcd: {service: {type: NodePort}}
updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}
metrics: {enabled: true}
backup: {enabled: true}
""")
SET_PRODUCTION = f"--set-json={json.dumps(PRODUCTION)}"
STATEFUL_SET = "/apis/apps/v1/namespaces/shop/statefulsets/zk"


def helm_directory():
    return fetch("helm", "4.2.0")


def render(values, *flags, release="paddock", chart=CHART):
    """Returns the objects by kind and name."""
    text = run(helm_directory() / "helm", "template", release, chart, "--namespace=shop", "--set", values, *flags)
    items = [item for item in yaml.safe_load_all(text) if item]
    objects = {(item["kind"], item["metadata"]["name"]): item for item in items}
    assert len(objects) == len(items), "two objects have one name"
    return objects


def make_parent(directory, *aliases):
    """Returns the chart that `helm create` writes, with this one as a dependency under each alias."""
    shutil.rmtree(directory, ignore_errors=True)
    run(helm_directory() / "helm", "create", directory)
    shutil.copytree(CHART, directory / "charts/paddock")
    dependencies = [{"name": "paddock", "version": "*", "condition": f"{alias}.enabled"} | ({} if alias == "paddock" else {"alias": alias})
                    for alias in aliases]
    with open(directory / "Chart.yaml", "a") as chart:
        yaml.safe_dump({"dependencies": dependencies}, chart)
    return directory


def everything_for(*aliases):
    return ",".join(f"{alias}.{value}" for alias in aliases for value in f"enabled=true,{EVERYTHING}".split(","))


def names_of(objects, wanted="StatefulSet"):
    return sorted(name for kind, name in objects if kind == wanted)


def pod_templates(objects):
    """By the name of the object that creates the pods."""
    specs = {name: item["spec"].get("jobTemplate", item)["spec"] for (kind, name), item in objects.items()
             if kind in ("StatefulSet", "Deployment", "CronJob", "Job")}
    return {name: spec["template"] for name, spec in specs.items()}


def selectors_in(value):
    """Every label selector below `value`, except those that select all pods."""
    if isinstance(value, list):
        return [selector for item in value for selector in selectors_in(item)]
    if not isinstance(value, dict):
        return []
    own = [selector.get("matchLabels", selector) for key, selector in value.items()
           if key in ("selector", "podSelector", "labelSelector") and selector]
    return own + selectors_in(list(value.values()))


def settings_of(objects):
    [container] = objects["StatefulSet", "paddock"]["spec"]["template"]["spec"]["containers"]
    [extra] = [variable["value"] for variable in container["env"] if variable["name"] == "ZOO_CFG_EXTRA"]
    return extra.split()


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
                              ("fullnameOverride=Zk", "pattern"), ("podSecurityContext.runAsUser=0", "minimum"),
                              (r"podLabels.app\.kubernetes\.io/component=db", "the Services select by it"),
                              ("extraEnv[0].name=ZOO_CFG_EXTRA", "already set"), ("extraEnv[0].name=ZOO_DATA_DIR", "already set"),
                              ("updateStrategy.rollingUpdate.maxUnavailable=2", "must be 1"), ("service.type=Nodeport", "one of"),
                              ("tls.allowPlaintext=false", "needs tls.clientSecret"),
                              ("etcd.enabled=true,backup.enabled=true", "needs a login")):
            with self.subTest(values), self.assertRaisesRegex(AssertionError, cause):
                render(values)

    def test_plaintext_beside_tls_needs_a_choice(self):
        def ports(values):
            return [port["port"] for port in render(values)["Service", "paddock"]["spec"]["ports"]]
        for values in ("tls.clientSecret=tls", "tls.clientSecret=tls,networkPolicy.enabled=true", "tls.clientSecret=tls,tls.allowPlaintext=null"):
            self.assertRaisesRegex(AssertionError, "set tls.allowPlaintext=false and networkPolicy.enabled=true", render, values)
        self.assertEqual(ports("tls.clientSecret=tls,tls.allowPlaintext=false,networkPolicy.enabled=true"), [2281])
        self.assertEqual(ports("tls.clientSecret=tls,tls.allowPlaintext=true"), [2181, 2281])
        self.assertEqual(ports("tls.peerSecret=tls"), [2181])
        self.assertIn({"port": 2181}, render("networkPolicy.enabled=true")["NetworkPolicy", "paddock"]["spec"]["ingress"][2]["ports"])

    def test_the_session_secret_is_mounted_and_never_world_readable(self):
        for ids in ("openshift=false", "openshift=true"):
            objects = render(f"logins.sessionSecret=sessions,{ids}")
            pod = pod_templates(objects)["paddock"]["spec"]
            self.assertEqual(pod["volumes"], [{"name": "session", "secret": {"secretName": "sessions", "defaultMode": 0o440}}])
            [mount] = [each["mountPath"] for each in pod["containers"][0]["volumeMounts"] if each["name"] == "session"]
            self.assertIn(f"sessionSecretFile={mount}/session-secret", settings_of(objects))

    def test_the_network_policy_keeps_clients_off_the_plaintext_peer_and_admin_ports(self):
        rules = render(EVERYTHING)["NetworkPolicy", "paddock"]["spec"]["ingress"]
        [clients] = [rule for rule in rules if rule["from"] == [{"podSelector": {}}]]
        self.assertEqual({port["port"] for port in clients["ports"]}, {2281, 2379, 8500, 8600})

    def test_a_release_has_the_names_claims_and_selector_of_chart_0_2_0(self):
        parent = make_parent(self.directory / "shop", "paddock")
        for objects in (render(EVERYTHING, release="zk"), render(everything_for("paddock"), release="zk", chart=parent),
                        render("paddock.fullnameOverride=zk," + everything_for("paddock"), release="zk", chart=parent)):
            self.assertEqual([name for name in names_of(objects, "Service") if name != "zk-shop"],
                             ["zk", "zk-discovery", "zk-etcd", "zk-headless"])
            self.assertEqual(names_of(objects, "PersistentVolumeClaim"), ["zk-backups"])
            spec = objects["StatefulSet", "zk"]["spec"]
            self.assertEqual((spec["selector"], spec["serviceName"]), ({"matchLabels": {"app.kubernetes.io/name": "zk"}}, "zk-headless"))
            self.assertEqual([claim["metadata"] for claim in spec["volumeClaimTemplates"]], [{"name": "data"}])

    def test_a_release_named_like_another_program_selects_none_of_its_pods(self):
        objects = render(EVERYTHING, release="zookeeper")
        del objects["StatefulSet", "zookeeper"]["spec"]["selector"]  # immutable; its controller also checks a pod's name and owner
        ours = [pod["metadata"]["labels"] for pod in pod_templates(objects).values()]
        for selector in selectors_in(list(objects.values())):
            self.assertTrue(any(selector.items() <= labels.items() for labels in ours), selector)
            self.assertIn(selector.get(COMPONENT), ("paddock", "paddock-backup"))

    def test_a_server_outlives_its_endpoints_and_still_has_time_to_stop(self):
        pod = pod_templates(render("replicas=3"))["paddock"]["spec"]
        program, seconds = pod["containers"][0]["lifecycle"]["preStop"]["exec"]["command"]
        self.assertEqual(program, "sleep")
        self.assertIn(int(seconds), range(5, pod["terminationGracePeriodSeconds"] - 30))

    def test_an_aliased_a_nested_and_a_wrapped_dependency_keep_the_name_of_chart_0_2_0(self):
        outer = self.directory / "outer"
        run(helm_directory() / "helm", "create", outer)
        make_parent(outer / "charts/shop", "paddock")
        wrapper = make_parent(self.directory / "zk", "paddock")
        shutil.rmtree(wrapper / "templates")
        for chart in (make_parent(self.directory / "shop", "zookeeper"), outer, wrapper):
            with self.subTest(chart.name):
                spec = render("global.region=eu", release="zk", chart=chart)["StatefulSet", "zk"]["spec"]
                self.assertEqual(spec["selector"], {"matchLabels": {"app.kubernetes.io/name": "zk"}})
        self.assertEqual(names_of(render("global.region=eu", release="shop", chart=outer)), ["shop-shop-paddock"])

    def test_a_second_dependency_never_takes_or_changes_the_name_of_the_first(self):
        parent = make_parent(self.directory / "shop", "first", "second")
        with self.assertRaisesRegex(AssertionError, "would be named zk"):
            render("global.region=eu", release="zk", chart=parent)
        self.assertEqual(names_of(render("second.fullnameOverride=other", release="zk", chart=parent)), ["other", "zk"])

    def test_each_dependency_has_valid_names_of_its_own_and_selects_only_its_own_pods(self):
        aliases = ("paddock", "second", "Third_one")
        parent = make_parent(self.directory / "shop", *aliases)
        for release in ("shop", "my-shop", "1.production", "shop" + "x" * 49):
            with self.subTest(release):
                objects = render("global.region=eu," + everything_for(*aliases), release=release, chart=parent)
                pods = pod_templates(objects)
                self.assertEqual(len(names_of(objects)), 3)
                for name in names_of(objects):
                    self.assertRegex(name, "^[a-z][-a-z0-9]{0,43}[a-z0-9]$")
                    own = [item for (_, each), item in objects.items()
                           if each in (name + suffix for suffix in ("", "-etcd", "-discovery", "-headless", "-backup"))]
                    selected = {pod for selector in selectors_in(own) for pod, template in pods.items()
                                if selector.items() <= template["metadata"]["labels"].items()}
                    [bind] = [job for job in names_of(objects, "Job") if job.startswith(f"{name}-bind-")]
                    self.assertLessEqual(len(bind), 63)
                    self.assertEqual(selected, {name, f"{name}-backup", bind})
                    self.assertEqual(set(re.findall(r"([-\w]+)-headless", json.dumps(own))), {name})

    def test_a_parent_can_switch_off_rename_and_address_its_dependencies(self):
        parent = make_parent(self.directory / "paddock", "paddock", "second")
        (parent / "templates/address.yaml").write_text(
            'kind: ConfigMap\nmetadata: {name: address}\ndata: {host: {{ include "paddock.chart.name" .Subcharts.paddock }}}\n')
        objects = render("second.enabled=false", chart=parent)
        self.assertEqual(names_of(objects), ["paddock-paddock"])
        self.assertEqual(objects["ConfigMap", "address"]["data"], {"host": "paddock-paddock"})
        self.assertEqual(names_of(render("second.fullnameOverride=zk", chart=parent)), ["paddock-paddock", "zk"])
        with self.assertRaisesRegex(AssertionError, "would be named zk"):
            render("paddock.fullnameOverride=zk,second.fullnameOverride=zk", chart=parent)

    def test_the_ids_of_all_pods_can_be_changed_or_left_out(self):
        keys, openshift = ("runAsUser", "runAsGroup", "fsGroup"), "--api-versions=security.openshift.io/v1"
        large = self.directory / "large.yaml"
        large.write_text("podSecurityContext: {runAsUser: 1000660000, runAsGroup: 0}\n")
        for flags, ids in (([], [1000] * 3), ([openshift], [None] * 3), (["--set=openshift=true"], [None] * 3),
                           ([openshift, "--set=openshift=false"], [1000] * 3), ([f"--values={large}"], [1000660000, 0, 1000]),
                           ([f"--set=podSecurityContext.{key}=null" for key in keys], [None] * 3),
                           # What `helm upgrade --reuse-values` leaves of the values that chart 0.2.0 lacks.
                           (["--set=podSecurityContext=null,openshift=null,fullnameOverride=null"], [1000] * 3)):
            with self.subTest(flags):
                pods = pod_templates(render(EVERYTHING, *flags)).values()
                self.assertEqual([[pod["spec"]["securityContext"].get(key) for key in keys] for pod in pods], [ids] * 3)

    def test_the_memory_limit_of_the_container_becomes_that_of_the_server(self):
        values = self.directory / "values.yaml"
        for quantity, mib in (("512Mi", 512), ("1.5Gi", 1536), (".5Gi", 512), ("+2Gi", 2048), ("1048576Ki", 1024), ("1Ti", 1 << 20),
                              ("1G", 953), ("500M", 476), ("500000k", 476), ("1073741824", 1024), ('"1073741824"', 1024), ("129e6", 123),
                              ('"1E9"', 953), ("1288490188800m", 1228), ("1E", 2**31 - 1), ("512m", None), ("null", None)):
            with self.subTest(quantity):
                values.write_text(f"resources: {{limits: {{memory: {quantity}}}}}\n")
                self.assertEqual(settings_of(render("replicas=3", f"--values={values}"))[1:], [f"paddock.maxMemoryMiB={mib}"] * bool(mib))
        self.assertEqual(settings_of(render("resources=null"))[1:], [])
        for own in ("paddock.maxMemoryMiB=0", "zookeeper.paddock.maxMemoryMiB=700"):
            self.assertEqual(settings_of(render(f"resources.limits.memory=1Gi,extraConfig={{{own}}}"))[1:], [own])

    def test_only_the_discovery_and_headless_services_lead_to_pods_that_are_not_ready(self):
        ports = {name: {port["port"] for port in item["spec"]["ports"]} for (kind, name), item in render(EVERYTHING).items()
                 if kind == "Service" and item["spec"].get("publishNotReadyAddresses")}
        self.assertEqual(ports, {"paddock-discovery": {8500, 8600}, "paddock-headless": {2181, 2281, 2379, 2888, 3888, 7000, 8080}})

    def test_the_values_for_production_reach_the_servers_and_the_jobs(self):
        objects = render("replicas=3", SET_PRODUCTION)
        pods = pod_templates(objects)
        self.assertEqual(len(pods), 3)
        for name, pod in pods.items():
            spec = pod["spec"]
            for key in ("nodeSelector", "tolerations", "priorityClassName"):
                self.assertEqual(spec[key], PRODUCTION[key])
            self.assertEqual(spec["affinity"]["nodeAffinity"], PRODUCTION["affinity"]["nodeAffinity"])
            self.assertEqual("podAntiAffinity" in spec["affinity"], name == "paddock")
            self.assertEqual(set(pod["metadata"]["labels"]), {"team", "app.kubernetes.io/name", COMPONENT})
            self.assertLessEqual(PRODUCTION["podAnnotations"].items(), pod["metadata"]["annotations"].items())
            self.assertEqual((spec["serviceAccountName"], spec["automountServiceAccountToken"]), ("paddock", False))
            self.assertEqual(spec["containers"][0]["imagePullPolicy"], "Never")
        [server] = pods["paddock"]["spec"]["containers"]
        self.assertIn(*PRODUCTION["extraEnv"], server["env"])
        self.assertIn(*PRODUCTION["extraVolumeMounts"], server["volumeMounts"])
        self.assertEqual(pods["paddock"]["spec"]["volumes"], PRODUCTION["extraVolumes"])
        self.assertEqual(objects["StatefulSet", "paddock"]["spec"]["updateStrategy"], PRODUCTION["updateStrategy"])
        for kind, key in (("Service", "service"), ("ServiceAccount", "serviceAccount")):
            self.assertEqual(objects[kind, "paddock"]["metadata"]["annotations"], PRODUCTION[key]["annotations"])
        self.assertEqual({name: objects["Service", name]["spec"].get("type") for name in names_of(objects, "Service")},
                         {"paddock": "LoadBalancer", "paddock-etcd": "NodePort", "paddock-discovery": None, "paddock-headless": None})

    def test_an_existing_account_and_an_own_anti_affinity_replace_those_of_the_chart(self):
        own = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "rack"}]}}
        objects = render("serviceAccount.name=ours", f"--set-json=affinity={json.dumps(own)}")
        spec = pod_templates(objects)["paddock"]["spec"]
        self.assertEqual((spec["affinity"], spec["serviceAccountName"], names_of(objects, "ServiceAccount")), (own, "ours", []))

    def test_metrics_need_no_operator(self):
        expected = render("prometheus.podMonitor=true")
        del expected["PodMonitor", "paddock"]
        self.assertEqual(render("metrics.enabled=true"), expected)

    def test_the_reused_values_of_chart_0_3_0_are_enough(self):
        newer = [*PRODUCTION.keys() - {"image", "etcd", "backup"}, "global", "image.pullPolicy", "etcd.service", "discovery.service"]
        self.assertEqual(render(EVERYTHING, *(f"--set={key}=null" for key in newer)), render(EVERYTHING))

    def test_all_pods_use_the_global_registry_and_pull_secrets(self):
        for repository, path in (("paddock", "paddock"), ("team/paddock", "team/paddock"), ("example.org/team/paddock", "team/paddock"),
                                 ("localhost/paddock", "paddock"), ("host:5000/paddock", "paddock"), ("mirror.test/all/paddock", "paddock")):
            objects = render(f"{EVERYTHING},image.repository={repository},image.tag=x,global.imageRegistry=mirror.test/all",
                             '--set-json=global.imagePullSecrets=["registry", "plain", {"name": "named"}]')
            for pod in pod_templates(objects).values():
                self.assertEqual(pod["spec"]["containers"][0]["image"], f"mirror.test/all/{path}:x")
                self.assertEqual([secret["name"] for secret in pod["spec"]["imagePullSecrets"]], ["registry", "plain", "named"])

    def test_claims_without_a_class_use_the_global_one(self):
        for values, classes in (("global.storageClass=a,global.defaultStorageClass=b", ["a", "a"]), ("global.storageClass=-", ["", ""]),
                                ("global.defaultStorageClass=b,storage.className=own", ["own", "b"])):
            objects = render(f"backup.enabled=true,{values}")
            claims = [*objects["StatefulSet", "paddock"]["spec"]["volumeClaimTemplates"], objects["PersistentVolumeClaim", "paddock-backups"]]
            self.assertEqual([claim["spec"]["storageClassName"] for claim in claims], classes)

    def test_the_rules_are_the_shipped_alerts(self):
        self.assertEqual(render(EVERYTHING)["PrometheusRule", "paddock"]["spec"],
                         yaml.safe_load((REPOSITORY / "conf/monitoring/alerts.yml").read_text()))


class Installed(Kubernetes):
    def helm(self, *arguments):
        return run(helm_directory() / "helm", "--kubeconfig=/dev/null", f"--kube-apiserver=https://127.0.0.1:{self.api.port}",
                   f"--kube-ca-file={self.keys.ca}", f"--kube-token={TOKEN}", "--namespace=shop", *arguments,
                   env=os.environ | {"HOME": str(self.directory)})

    def upgrade(self, values):
        return self.helm("upgrade", "zk", CHART, "--reset-then-reuse-values", "--set", values)

    def resize(self, replicas):
        return self.upgrade(f"replicas={replicas}")

    def finish_rollout(self):
        """Reports what the StatefulSet controller would, and returns the number of pods."""
        stateful = self.api.call("GET", STATEFUL_SET)
        count = stateful["spec"]["replicas"]
        stateful["status"] = {"replicas": count, "readyReplicas": count, "updatedReplicas": count,
                              "observedGeneration": stateful["metadata"]["generation"]}
        self.api.call("PUT", f"{STATEFUL_SET}/status", stateful)
        return count

    def start_namespace(self):
        self.api = self.start_apiserver(start_cluster(self, cases.options.server, count=1))
        self.api.create("/api/v1/namespaces", "shop")
        self.api.create(f"{SHOP}/serviceaccounts", "default")

    def stateful_spec(self):
        return self.api.call("GET", STATEFUL_SET)["spec"]

    def replace_pods(self, *numbers, ready=True):
        """Creates them from the current template, as the controller would. They have no node, so deletion is immediate."""
        metadata = self.stateful_spec()["template"]["metadata"]
        for number in numbers:
            path = f"{SHOP}/pods/zk-{number}"
            self.api.request("DELETE", path)
            pod = self.api.call("POST", f"{SHOP}/pods", {
                "metadata": metadata | {"name": f"zk-{number}"}, "spec": {"containers": [{"name": "paddock", "image": "paddock"}]}})
            pod["status"]["conditions"] = [{"type": "Ready", "status": str(ready)}]
            self.api.call("PUT", f"{path}/status", pod)

    def refusal(self, values, cause="which the quorum needs"):
        with self.assertRaisesRegex(AssertionError, cause) as raised:
            self.upgrade(values)
        return str(raised.exception).partition("UPGRADE FAILED")[2]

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
        self.assertRegex(self.resize(5), "Shrinking .* stops writes .* can end client sessions")
        with self.assertRaisesRegex(AssertionError, "until all 5 pods are updated and ready"):
            self.resize(3)
        self.assertEqual(self.finish_rollout(), 5)
        self.resize(3)
        self.assertEqual(self.finish_rollout(), 3)
        self.helm("uninstall", "zk")
        claim = json.loads(self.api.kubectl("get", "pvc", "zk-backups", "--output=json"))
        self.assertNotIn("deletionTimestamp", claim["metadata"])

    def test_all_pods_meet_the_restricted_pod_security_standard_with_and_without_ids(self):
        self.api = self.start_apiserver(start_cluster(self, cases.options.server, count=1))
        self.api.call("POST", "/api/v1/namespaces", {"metadata": {"name": "shop", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        self.api.create(f"{SHOP}/serviceaccounts", "default")
        for openshift in ("false", "true"):
            for name, pod in pod_templates(render(f"{EVERYTHING},openshift={openshift}")).items():
                pod["spec"]["volumes"].append({"name": "data", "persistentVolumeClaim": {"claimName": "data"}})
                self.api.create(f"{SHOP}/pods", f"{name}-{openshift}", spec=pod["spec"])
        pod["spec"]["securityContext"].pop("seccompProfile")
        with self.assertRaisesRegex(AssertionError, "violates PodSecurity"):
            self.api.create(f"{SHOP}/pods", "unconfined", spec=pod["spec"])

    def test_a_dependency_that_runs_under_the_name_of_the_release_keeps_it(self):
        def upgrade(*aliases, values="replicaCount=1"):
            # A dependency cannot see that its parent has given up the name.
            parent = make_parent(self.directory / "zk", *aliases)
            self.helm("upgrade", "--install", "--create-namespace", "zk", parent, "--set", f"fullnameOverride=app,{values}")
            return self.api.kubectl("get", "statefulsets", "--output=jsonpath={.items[*].metadata.name}").split()
        self.api = self.start_apiserver(start_cluster(self, cases.options.server, count=1))
        # The objects are then those of chart 0.2.0.
        upgrade("first", values="first.fullnameOverride=zk")
        self.api.kubectl("annotate", "statefulset", "zk", "paddock/dependency-")
        with self.assertRaisesRegex(AssertionError, "would be named zk"):
            upgrade("first", "second")
        self.assertEqual(upgrade("first"), ["zk"])
        self.assertEqual(upgrade("first", "second"), ["zk", "zk-second"])
        with self.assertRaisesRegex(AssertionError, "at least 2 must remain"):
            upgrade("first", "second", values="second.replicas=1")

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

    def test_the_way_out_of_a_refused_upgrade_works(self):
        self.start_namespace()
        self.helm("install", "zk", CHART)
        self.replace_pods(1, 2)
        self.replace_pods(0, ready=False)
        hold, resume, _ = re.findall(r"--set ([\w.]+=\w+)", self.refusal("image.tag=new", "would stop zk-2.*not ready: zk-0"))
        self.upgrade(f"image.tag=new,{hold}")
        self.refusal(resume)
        self.replace_pods(0)
        self.upgrade(resume)

    def test_only_an_upgrade_that_takes_a_live_quorum_is_refused(self):
        self.start_namespace()
        change = "image.tag=new"
        partition = f"{change},updateStrategy.rollingUpdate.partition"
        for replicas, trials in {
                1: [([], change, False)], 2: [([], change, False)],
                3: [([], change, False), ([0], change, True), ([1], "podLabels.a=b", True), ([2], change, False), ([0, 1], change, False),
                    ([0], "backup.enabled=true", False), ([0], f"{partition}=2", True), ([0], f"{partition}=3", False)],
                4: [([0], change, True)], 5: [([0], change, False), ([0, 3], change, True), ([0, 4], change, False)]}.items():
            self.helm("install", "zk", CHART, f"--set=replicas={replicas}")
            for down, values, refused in trials:
                with self.subTest(replicas=replicas, down=down, values=values):
                    self.replace_pods(*range(replicas))
                    self.replace_pods(*down, ready=False)
                    if refused:
                        self.refusal(values)
                    else:
                        self.helm("upgrade", "zk", CHART, "--dry-run=server", f"--set=replicas={replicas},{values}")
            self.helm("uninstall", "zk")

    def test_a_bad_upgrade_can_be_undone_and_an_override_lasts_for_one_upgrade(self):
        self.start_namespace()
        self.helm("install", "zk", CHART, "--set=image.tag=good")
        good = self.stateful_spec()
        self.replace_pods(0, 1, 2)
        self.upgrade("image.tag=bad")
        self.replace_pods(2, ready=False)
        self.upgrade("image.tag=good")
        self.replace_pods(2)
        self.api.call("DELETE", f"{SHOP}/pods/zk-0")
        override = re.search(r"add --set (\w+=\d+)", self.refusal("image.tag=bad"))[1]
        self.upgrade(f"image.tag=bad,{override}")
        self.refusal("image.tag=worse")
        self.upgrade("image.tag=good")  # the ready pods have this template
        self.upgrade("image.tag=bad,updateStrategy.type=OnDelete")
        self.replace_pods(2)
        self.helm("rollback", "zk", "1")
        self.assertEqual(self.stateful_spec(), good)

    def test_an_existing_release_keeps_its_storage_classes(self):
        def classes():
            claims = [*self.stateful_spec()["volumeClaimTemplates"], self.api.call("GET", f"{SHOP}/persistentvolumeclaims/zk-backups")]
            return [claim["spec"].get("storageClassName") for claim in claims]
        self.start_namespace()
        self.helm("install", "zk", CHART)
        self.replace_pods(0, 1, 2)
        for name in ("first", "second"):
            self.upgrade(f"backup.enabled=true,global.storageClass={name}")
            self.assertEqual(classes(), [None, "first"])
        self.helm("uninstall", "zk")
        self.helm("install", "zk", CHART, "--set=backup.enabled=true,global.storageClass=third")
        self.upgrade("global.storageClass=")
        self.assertEqual(classes(), ["third", "first"])

    def test_a_job_mounts_the_claim_for_backups_until_it_is_bound(self):
        def mounted():
            return self.api.kubectl("get", "jobs", "--output=jsonpath={..claimName}").split()
        self.start_namespace()
        self.helm("install", "zk", CHART, SET_PRODUCTION)
        self.assertEqual(mounted(), ["zk-backups"])
        self.upgrade("image.tag=other")
        self.assertEqual(mounted(), ["zk-backups"])
        self.api.kubectl("patch", "pvc", "zk-backups", "--subresource=status", '--patch={"status": {"phase": "Bound"}}')
        self.upgrade("image.tag=other")
        self.assertEqual(mounted(), [])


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
                       "jaas.conf": 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="hidden"; };'},
            "sessions": {"session-secret": os.urandom(32).hex()}}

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
                    (directory / key).unlink(missing_ok=True)
                    (directory / key).write_text(value)
                    (directory / key).chmod(volume["secret"].get("defaultMode", 0o644))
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

    def test_pods_with_every_option_and_an_assigned_user_serve_tls_logins_etcd_metrics_and_the_backup_job(self):
        self.cluster.apply(self.stateful_set(f"{EVERYTHING},openshift=true,resources.limits.memory=1Gi"))
        address, shell = self.cluster.pods[0].address, self.cluster.programs / "paddock"
        self.assertIn("bob", run(shell, "-s", "paddock:2281", "--ca", self.keys.ca, "--cert", self.keys.store("client"), "--sasl", "bob",
                                 "whoami", env={"PADDOCK_PASSWORD": "hidden"}))
        health = subprocess.run([shell, "-s", "paddock:2281", "--ca", self.keys.ca, "--cert", self.keys.store("client"), "-o", "json", "health"],
                                stdout=subprocess.PIPE, check=False)  # it warns that the test's certificates expire soon
        servers = [json.loads(line) for line in health.stdout.splitlines()]
        self.assertEqual(len(servers), 3)
        self.assertNotIn("no_session_secret", {finding["what"] for server in servers for finding in server["findings"]})
        gateway = Gateway((address, 2379), context=self.keys.context("client"))
        gateway.put("key", "value")
        self.assertEqual(gateway.get("key"), "value")
        self.assertEqual(gateway.call("cluster/member/list")["members"][0]["clientURLs"], ["https://paddock-0.paddock-headless.shop.svc:2379"])
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.assertIn(b"znode_count", direct.open(f"http://{address}:7000/metrics", timeout=PATIENCE_S).read())

        job = self.provide_secrets(render(EVERYTHING)["CronJob", "paddock-backup"]["spec"]["jobTemplate"]["spec"]["template"]["spec"])
        backups = self.directory / "backups"
        run(shutil.which("unshare"), f"--map-user={ASSIGNED_USER}", "--map-group=0", shell, *job["command"][1:-1], backups,
            env={variable["name"]: variable["value"] for variable in job["env"]})
        subprocess.run([shell, "backup", "--check", backups], check=True)

    def test_the_last_pod_is_not_ready_but_serves_what_needs_no_quorum(self):
        self.cluster.apply(self.stateful_set(
            "etcd.enabled=true,discovery.enabled=true,prometheus.podMonitor=true,extraConfig={readonlymode.enabled=true}"))
        survivor = self.cluster.pods[0]
        Gateway((survivor.address, 2379)).put("key", "value")
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        direct.open(f"http://{survivor.address}:8500/v1/catalog/services", timeout=PATIENCE_S).close()
        for number in (1, 2):
            self.cluster.pods[number].end()
        self.wait_for("read-only mode", lambda: survivor.mode() == "read-only", PATIENCE_S)
        self.assertFalse(survivor.passes("readinessProbe"))
        browser = {"Host": "paddock-0.paddock-headless", "Accept": "text/html"}
        for port, path in ((8500, "/v1/catalog/services?stale"), (8080, "/commands/ruok"), (8080, "/"), (7000, "/metrics"), (2379, "/metrics"),
                           (2379, "/health?serializable=true")):
            with self.subTest(port=port, path=path):
                request = urllib.request.Request(f"http://{survivor.address}:{port}{path}", headers=browser)
                direct.open(request, timeout=PATIENCE_S).close()
        self.assertEqual(exchange_udp((survivor.address, 8600), dns_query("web.service.consul", A)).code, NXDOMAIN)
        self.assertEqual(Session((survivor.address, 2181), read_only=True).call("exists", path_body("/"))[1], 0)

    def test_the_pod_with_the_highest_priority_leads(self):
        self.cluster.apply(self.stateful_set("leaderPriorities={10,0},extraConfig={paddock.leaderPriorityDelayMs=1000}"))
        self.wait_for("the transfer", lambda: self.cluster.pods[0].mode() == "leader", PATIENCE_S)

    def test_an_ensemble_gets_peer_tls_in_three_upgrades_and_grows_under_load(self):
        self.cluster.apply(self.stateful_set("replicas=3"))
        for mode in ("accept", "connect"):
            self.cluster.apply(self.stateful_set(f"tls.peerSecret=tls,tls.peerMode={mode}"))
        self.grow(self.stateful_set("tls.peerSecret=tls"), self.stateful_set("tls.peerSecret=tls,replicas=5"))


class RollingBack(PodCase):
    """`helm rollback` applies the manifest of the earlier revision, with that release's chart and programs."""

    def earlier_set(self, values):
        archive = subprocess.check_output(["git", "-C", REPOSITORY, "archive", cases.options.commit, "conf"])
        subprocess.run(["tar", "-xC", self.directory], input=archive, check=True)
        self.earlier = shutil.copytree(self.cluster.programs, self.directory / "earlier", symlinks=True)
        for name in ("paddockd", "paddock"):
            (self.earlier / name).unlink()
            (self.earlier / name).symlink_to(cases.options.previous / name)
        stateful = render(values, chart=self.directory / "conf/helm/paddock")["StatefulSet", "paddock"]
        return outdated(stateful, PATH=f"{self.earlier}:/usr/sbin:/usr/bin:/sbin:/bin")

    def await_refusal(self, stateful, number):
        """Returns the volume of that pod, at which the rollout must have stopped."""
        def has_reached():
            self.assertFalse(self.cluster.step(stateful))
            return "has format version 2" in self.cluster.pods[number].log.read_text()
        self.wait_for(f"the refusal of pod {number}", has_reached, PATIENCE_S * 2)
        self.cluster.pods[number].process.wait(PATIENCE_S)
        self.assertNotIn(stateful["spec"]["template"], [self.cluster.pods[lower].template for lower in range(number)])
        return self.directory / f"paddock-{number}"

    def test_the_rollout_stops_at_each_pod_until_its_data_is_quarantined(self):
        earlier = self.earlier_set("replicas=3")
        self.cluster.apply(render("replicas=3")["StatefulSet", "paddock"])
        with Load(self.cluster) as load:
            self.wait_for("writes", lambda: load.written > 10, PATIENCE_S)
            for number in (2, 1, 0):
                quarantine(cases.options.previous / "paddockd", self.await_refusal(earlier, number))
                self.cluster.renew(number, earlier["spec"]["template"])
            self.cluster.apply(earlier)
        self.assertIsNone(load.problem)
        self.assert_all_hold(load.written)

    def test_a_single_pod_starts_on_its_export(self):
        earlier = self.earlier_set("replicas=1")
        self.cluster.apply(render("replicas=1")["StatefulSet", "paddock"])
        with Load(self.cluster) as load:
            self.wait_for("writes", lambda: load.written > 10, PATIENCE_S)
            volume = self.await_refusal(earlier, 0)
            export_in_place(cases.options.server, volume, volume)
            self.cluster.renew(0, earlier["spec"]["template"])
            self.cluster.apply(earlier)
        self.assert_all_hold(load.written)


if __name__ == "__main__":
    cases.parse(("--commit", {}))
    if any(word.startswith(("Running", "RollingBack")) for word in sys.argv):
        helm_directory()  # the namespaces have no route to a registry
        cases.options.previous = cases.options.commit and fetch("paddock", cases.options.commit)
        enter_namespaces()
    cases.run()
