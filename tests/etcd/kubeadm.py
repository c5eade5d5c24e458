#!/usr/bin/python3
"""Three members on one host, started with the flags and certificate files of kubeadm, serve a real kube-apiserver.

  kubeadm.py PADDOCKD [--directory DIR]
"""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd import PORTS, run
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

    def test_kubernetes_works_before_and_after_a_kill_of_the_leader(self):
        authority = Keys(self.directory / "pki", "etcd-ca")
        cluster = EntryCluster(cases.options.server, self.directory, ["node-a", "node-b", "node-c"], "https")
        self.addCleanup(cluster.kill)
        metrics = {number: ("127.0.0.1", free_port(*PORTS)) for number in cluster.members}
        for number, member in cluster.members.items():
            name, url = member.flags["name"], member.flags["listen-client-urls"]
            for group in ("", "peer-"):
                certificate, key = self.issue(authority, group + name, name, "serverAuth,clientAuth")
                member.flags |= {f"{group}cert-file": certificate, f"{group}key-file": key, f"{group}trusted-ca-file": authority.ca,
                                 f"{group}client-cert-auth": "true"}
            member.flags |= {"listen-client-urls": f"{url},{url.replace('127.0.0.1', '127.0.0.2')}",
                             "listen-metrics-urls": f"http://127.0.0.1:{metrics[number][1]}", "snapshot-count": 10000,
                             "feature-gates": "InitialCorruptCheck=true", "watch-progress-notify-interval": "5s"}
        certificate, key = self.issue(authority, "apiserver-etcd-client", "kube-apiserver-etcd-client", "clientAuth")
        cluster.tls_context = authority.context()
        cluster.tls_context.load_cert_chain(certificate, key)
        cluster.start()
        for address in metrics.values():
            self.assertEqual([Gateway(address).http("GET", path)[0] for path in PROBES], [200] * len(PROBES))

        api = self.start_apiserver(cluster, f"--etcd-cafile={authority.ca}", f"--etcd-certfile={certificate}", f"--etcd-keyfile={key}")
        api.create("/api/v1/namespaces", "shop")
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
