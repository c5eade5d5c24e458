#!/usr/bin/env python3
"""Members on one host, started with the flags and certificate files of kubeadm, serve a real kube-apiserver.

  kubeadm.py PADDOCKD [--directory DIR]
"""
import itertools
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import run
from harness.etcd_entry import EntryCluster
from harness.etcd_gateway import Gateway
from harness.keys import Keys
from harness.servers import free_port
from kube_apiserver import SHOP, Kubernetes, kubernetes_program

PROBES = ("/livez", "/readyz", "/health?exclude=NOSPACE&serializable=true")


class Kubeadm(Kubernetes):
    def issue(self, authority, name, common_name, usage):
        """Returns a certificate file and an RSA key file, which is in PKCS #1 format as kubeadm's are."""
        certificate, key = authority.store(name, "crt"), authority.store(name, "key")
        run("openssl", "genrsa", "-traditional", "-out", key, "2048")
        run("openssl", "req", "-x509", "-key", key, "-CA", authority.ca, "-CAkey", authority.store("ca", "key"), "-subj",
            f"/CN={common_name}", "-addext", "basicConstraints=critical,CA:FALSE", "-addext", f"extendedKeyUsage={usage}",
            "-addext", f"subjectAltName=DNS:{common_name},DNS:localhost,IP:127.0.0.1,IP:::1", "-out", certificate)
        return certificate, key

    def configure(self, member):
        name, url = member.flags["name"], member.flags["listen-client-urls"]
        for group in ("", "peer-"):
            certificate, key = self.issue(self.authority, group + name, name, "serverAuth,clientAuth")
            member.flags |= {f"{group}cert-file": certificate, f"{group}key-file": key, f"{group}trusted-ca-file": self.authority.ca,
                             f"{group}client-cert-auth": "true"}
        member.flags |= {"listen-client-urls": f"{url},{url.replace('127.0.0.1', '127.0.0.2')}",
                         "listen-metrics-urls": f"http://127.0.0.1:{free_port()}", "snapshot-count": 10000,
                         "feature-gates": "InitialCorruptCheck=true", "watch-progress-notify-interval": "5s"}

    def assert_probes_pass(self, member):
        probes = Gateway(("127.0.0.1", int(member.flags["listen-metrics-urls"].rpartition(":")[2])))
        self.assertEqual([probes.http("GET", path)[0] for path in PROBES], [200] * len(PROBES))

    def start_control_plane(self, *names):
        self.authority = authority = Keys(self.directory / "pki", "etcd-ca")
        cluster = EntryCluster(cases.options.server, self.directory, names, "https")
        self.addCleanup(cluster.kill)
        for member in cluster:
            self.configure(member)
        certificate, key = self.issue(authority, "apiserver-etcd-client", "kube-apiserver-etcd-client", "clientAuth")
        cluster.tls_context = authority.context()
        cluster.tls_context.load_cert_chain(certificate, key)
        for member in cluster.start():
            self.assert_probes_pass(member)
        api = self.start_apiserver(cluster, f"--etcd-cafile={authority.ca}", f"--etcd-certfile={certificate}", f"--etcd-keyfile={key}")
        api.create("/api/v1/namespaces", "shop")
        return cluster, api

    def join(self, cluster, name):
        """The steps of `kubeadm join --control-plane`."""
        number = cluster.add_member(name, is_learner=True)
        self.configure(cluster[number])
        listed = cluster.start(number, wait=False).wait_for("the learner's name", lambda: cluster.member_list(1).get(name), pause_s=0.2)
        cluster.change_members("promote", ID=listed["ID"])
        self.assert_probes_pass(cluster.wait_etcd(number)[number])

    def test_no_write_fails_or_is_lost_while_one_member_grows_to_three_and_a_dead_leader_is_replaced(self):
        cluster, api = self.start_control_plane("node-z")
        written, stopped = [], threading.Event()

        def write():
            for number in itertools.count():
                written.append(api.create(f"{SHOP}/secrets", f"item-{number:06}")["metadata"]["name"])
                if stopped.wait(0.02):
                    return
        writer = self.enterContext(ThreadPoolExecutor(1)).submit(write)
        self.addCleanup(stopped.set)

        def await_writes():
            wanted = len(written) + 5
            cluster.wait_for("more writes", lambda: writer.done() or len(written) >= wanted)
        for name in ("node-y", "node-x"):
            await_writes()
            self.join(cluster, name)
        # As with kubeadm, this kube-apiserver knows only the member on its own node.
        cluster.gateway(cluster.wait_leader()).call("maintenance/transfer-leadership", {"targetID": 2})
        cluster.kill(2)
        await_writes()
        dead, = (member for member in cluster.member_list(1).values() if member["peerURLs"][0] == cluster.peer_urls["node-y"])
        cluster.change_members("remove", ID=dead["ID"])
        self.join(cluster, "node-w")
        await_writes()
        stopped.set()
        writer.result()
        self.assertEqual(api.kubectl("get", "secrets", "--output=name").split(), [f"secret/{name}" for name in written])
        cluster.kill(1)
        stored = cluster.wait_etcd(4).gateway(4).items("/registry/secrets/shop/", keys_only=True)
        self.assertEqual([key.rpartition("/")[2] for key in stored], written)

    def test_kubernetes_works_before_and_after_a_kill_of_the_leader(self):
        cluster, api = self.start_control_plane("node-a", "node-b", "node-c")
        api.create(f"{SHOP}/secrets", "before", stringData={"a": "1"})
        killed = cluster.kill_leader()
        cluster.wait_etcd(*cluster.others(killed))
        api.create(f"{SHOP}/secrets", "after", stringData={"a": "2"})
        self.assert_conflict(api, "secrets", "before")
        cluster[killed].flags["initial-cluster-state"] = "existing"
        cluster.start()
        self.assertEqual(cluster.gateway(killed).range("/registry/secrets/shop/after")["count"], 1)
        self.assertEqual(api.kubectl("get", "secrets", "--output=name").split(), ["secret/after", "secret/before"])


if __name__ == "__main__":
    cases.parse()
    kubernetes_program("kubectl")
    cases.run()
