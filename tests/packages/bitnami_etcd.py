#!/usr/bin/env python3
"""The image in the place of Bitnami's etcd image: the root password, and the pods, hooks and jobs of its chart.

  bitnami_etcd.py SERVER [--directory DIR] [test names]         exits with 77 without root

The pods have the variables of the chart's versions 8.12 and 12.0, except that each listens on a loopback address of its own.
"""
import os
import socket
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, missing
from harness.etcd_gateway import EtcdError, Gateway
from harness.keys import Keys
from packages.containers import ContainerCase
from packages.engine import PATIENCE_S, enter_private_network

SCRIPTS = "/opt/bitnami/scripts/etcd"
DOMAIN = "etcd-headless.shop.svc.cluster.local"
PASSWORD = "a $ecret: with 'quotes'"
# A loaded machine must not cause elections or timeouts.
PATIENT = {"ETCD_BCRYPT_COST": "4", "ETCD_ELECTION_TIMEOUT": "20000", "ETCD_UNSAFE_NO_FSYNC": "true", "ETCDCTL_COMMAND_TIMEOUT": "60s"}
LOOPBACK, OUTSIDE = Gateway(("127.0.0.1", 2379)), Gateway(("127.0.0.2", 2379))


def is_listening(address):
    with socket.socket() as probe:
        return probe.connect_ex(address) == 0


class BitnamiCase(ContainerCase):
    def setUp(self):
        missing.require("curl", "/usr/bin/etcdctl")
        super().setUp()

    def start(self, *words, **options):
        return super().start(*words, **PATIENT | options)

    def wait_until(self, container, what, condition):
        self.wait_for(f"{what}; see {container.output}", lambda: condition() or container.process.poll() is not None, PATIENCE_S)
        self.assertIsNone(container.process.poll(), container.log())

    def logged(self, container, text):
        self.wait_until(container, text, lambda: text in container.log())
        return container

    def ready(self, container):
        self.logged(container, '"status":"SERVING"')
        self.wait_until(container, "the probe", lambda: container.execute(f"{SCRIPTS}/healthcheck.sh"))
        return container

    def assert_needs_login(self, client):
        with self.assertRaisesRegex(EtcdError, "user name is empty"):
            client.get("key", serializable=True)


class Compose(BitnamiCase):
    def test_a_scripts_own_etcd_needs_no_password_and_opens_only_what_it_names(self):
        for variables, is_open in (({}, False), ({"ETCD_LISTEN_CLIENT_URLS": "http://0.0.0.0:2379"}, True),
                                   ({"ALLOW_NONE_AUTHENTICATION": "yes"}, True)):
            with self.alone(variables):
                self.ready(self.start("sh", "-c", "etcd & wait", **{"ALLOW_NONE_AUTHENTICATION": "no"} | variables))
                LOOPBACK.put("key")
                self.assertEqual(is_listening(OUTSIDE.address), is_open)

    def test_bitnamis_own_start_needs_a_password(self):
        for words in ((), (f"{SCRIPTS}/run.sh",), ("sh", "-c", "/run.sh")):
            with self.alone(words):
                self.assertIn("set ETCD_ROOT_PASSWORD", self.output(*words, code=1, ALLOW_NONE_AUTHENTICATION="no"))
                self.ready(self.start(*words, ALLOW_NONE_AUTHENTICATION="no", ETCD_ROOT_PASSWORD=PASSWORD))
                self.assert_needs_login(OUTSIDE)
                OUTSIDE.login("root", PASSWORD).put("key")

    def test_no_client_is_served_before_authentication_is_enabled(self):
        # At this cost, the password is not hashed before the test ends.
        self.logged(self.start(ETCD_ROOT_PASSWORD=PASSWORD, ETCD_BCRYPT_COST="31"), '"status":"SERVING"')
        with Gateway(LOOPBACK.address, timeout=1).stream("watch", {"create_request": {"key": b"key"}}) as watch:
            calls = [LOOPBACK.stream(path, request) for path, request in (
                ("kv/put", {"key": b"key"}), ("kv/range", {"key": b"key", "serializable": True}),
                ("auth/user/add", {"name": "root", "options": {"no_password": True}}))]
            self.assertEqual([LOOPBACK.http("GET", page)[0] for page in ("/livez", "/readyz")], [200, 503])
            for call in calls:
                with call, self.assertRaisesRegex(EtcdError, "request timed out"):
                    call.next()
            self.assertRaises(TimeoutError, watch.next)

    def test_a_stored_password_stays_and_each_start_enables_authentication(self):
        options = {"volumes": {"/bitnami/etcd": "data"}, "ALLOW_NONE_AUTHENTICATION": "yes"}
        container = self.ready(self.start(**options))
        LOOPBACK.put("key", "value")
        LOOPBACK.call("auth/user/add", {"name": "root", "password": "stored"})
        for disables in (False, True, False):
            container.kill()
            container = self.ready(self.start(ETCD_ROOT_PASSWORD=PASSWORD, **options))
            self.assert_needs_login(LOOPBACK)
            self.assertRaisesRegex(EtcdError, "authentication failed", LOOPBACK.login, "root", PASSWORD)
            root = LOOPBACK.login("root", "stored")
            self.assertEqual(root.call("auth/role/list")["roles"], ["root"])
            if disables:
                root.call("auth/disable")
            self.assertEqual((LOOPBACK if disables else root).get("key"), "value")

    def test_the_password_file_takes_precedence_and_is_not_copied(self):
        secret = self.file("secret", PASSWORD + "\n")
        secret.chmod(0o400)
        for words, at, variables in (((), "/bitnami/etcd", {}), (("etcd",), "/default.etcd", {"ETCD_ROOT_PASSWORD": "other"})):
            with self.alone(words):
                container = self.ready(self.start(*words, volumes={at: "data", "/secret": secret}, ETCD_ROOT_PASSWORD_FILE="/secret", **variables))
                LOOPBACK.login("root", PASSWORD).put("key")
                container.kill()
                for path in (container.output, *filter(Path.is_file, self.engine.volume("data").rglob("*"))):
                    self.assertFalse(PASSWORD.encode() in path.read_bytes(), path)

    def test_an_unusable_password_stops_the_start(self):
        for text, message in ((None, "/secret"), ("\n", "is empty"), ("x" * 73, "at most 72 bytes"), ("a\0b", "zero byte")):
            volumes = {"/secret": self.file("secret", text)} if text else {}
            self.assertRegex(self.output(code=1, user=1001, volumes=volumes, ETCD_ROOT_PASSWORD_FILE="/secret"),
                             f"ETCD_ROOT_PASSWORD_FILE: .*{message}")


class Chart(BitnamiCase):
    def setUp(self):
        super().setUp()
        hosts = "127.0.0.1 localhost\n" + "".join(f"127.0.1.{n + 1} etcd-{n}.{DOMAIN} {DOMAIN}\n" for n in range(3))
        self.mounts = {"/etc/hosts": self.file("hosts", hosts), "/secret": self.file("secret", PASSWORD)}
        self.values = {"ALLOW_NONE_AUTHENTICATION": "no", "ETCD_ROOT_PASSWORD_FILE": "/secret"}
        self.scheme, self.pods, self.pod_options = "http", {}, {}

    def options(self, volumes, **variables):
        temporary = Path(tempfile.mkdtemp(dir=self.directory))
        temporary.chmod(0o777)
        return {"user": 1001, "read_only": True, "volumes": self.mounts | volumes | {"/tmp": temporary}, "ETCD_ON_K8S": "yes",
                **self.values, **variables}

    @staticmethod
    def listed(replicas, scheme, port):
        return ",".join(f"etcd-{n}={scheme}://etcd-{n}.{DOMAIN}:{port}" for n in range(replicas))

    def create(self, number, replicas, claim="data", **variables):
        name, address = f"etcd-{number}", f"127.0.1.{number + 1}"
        self.pod_options[number] = self.options(
            {"/bitnami/etcd": f"{claim}-{number}"}, ETCD_NAME=name, ETCD_DATA_DIR="/bitnami/etcd/data", ETCD_CLUSTER_DOMAIN=DOMAIN,
            ETCD_ADVERTISE_CLIENT_URLS=f"{self.scheme}://{name}.{DOMAIN}:2379,{self.scheme}://etcd.shop.svc.cluster.local:2379",
            ETCD_LISTEN_CLIENT_URLS=f"{self.scheme}://{address}:2379", ETCD_LISTEN_PEER_URLS=f"http://{address}:2380",
            ETCD_INITIAL_ADVERTISE_PEER_URLS=f"http://{name}.{DOMAIN}:2380", ETCD_INITIAL_CLUSTER=self.listed(replicas, "http", 2380),
        ) | variables
        return self.restart_container(number)

    def restart_container(self, number):
        if number in self.pods:
            self.pods[number].kill()
        self.pods[number] = self.start(**self.pod_options[number])
        return self.pods[number]

    def bring_up(self, numbers, replicas, **options):
        for pod in [self.create(number, replicas, **options) for number in numbers]:
            self.ready(pod)

    def upgrade_hook(self, replicas, code=0):
        return self.output(f"{SCRIPTS}/preupgrade.sh", entrypoint=[f"{SCRIPTS}/entrypoint.sh"], code=code,
                           **self.options({}, ETCD_INITIAL_CLUSTER=self.listed(replicas, self.scheme, 2379)))

    def snapshot_job(self, code=0):
        os.chown(self.engine.volume("snapshots"), 1001, 0)
        self.output(entrypoint=[f"{SCRIPTS}/snapshot.sh"], code=code,
                    **self.options({"/snapshots": "snapshots"}, MY_STS_NAME="etcd", ETCD_CLUSTER_DOMAIN=DOMAIN))
        return sorted(path.name for path in self.engine.volume("snapshots").iterdir())

    def client(self, number):
        self.ready(self.pods[number])
        client = Gateway((f"127.0.1.{number + 1}", 2379))
        if "ETCD_ROOT_PASSWORD_FILE" not in self.values:
            return client
        self.assert_needs_login(client)
        return client.login("root", PASSWORD)

    def members(self):
        return {member.get("name"): member["ID"] for member in self.client(0).call("cluster/member/list", {"linearizable": True})["members"]}

    def assert_cluster(self, size):
        for number in range(size):
            self.ready(self.pods[number])
        self.assertEqual([self.client(number).get("key") for number in range(size)], ["value"] * size)
        self.assertEqual(set(self.members()), {f"etcd-{number}" for number in range(size)})

    def install(self, replicas):
        self.bring_up(range(replicas), replicas)
        self.client(0).put("key", "value")

    def test_scaling_up_down_and_up_again_on_the_old_volumes(self):
        self.install(1)
        self.upgrade_hook(3)
        self.bring_up((1, 2), 3)
        self.assert_cluster(3)
        self.pods[2].kill()  # so it does not learn of its removal
        self.upgrade_hook(1)
        self.assertEqual(self.pods[1].wait(), 0)
        self.assert_cluster(1)
        for number in (1, 2):
            self.assertEqual(self.restart_container(number).wait(), 1)
            self.assertIn(f"delete the pod etcd-{number}", self.pods[number].log())
        self.assert_cluster(1)
        self.bring_up((1, 2), 3)
        self.assert_cluster(3)

    def test_new_pods_form_no_cluster_while_the_first_is_down(self):
        self.install(1)
        self.pods[0].kill()
        for number in (1, 2):
            self.logged(self.create(number, 3), "above all etcd-0")
        self.assertIn("--no-hooks", self.upgrade_hook(3, code=1))
        self.create(0, 3)
        self.assert_cluster(3)

    def test_a_pod_that_the_list_lacks_joins_with_the_right_password(self):
        self.install(1)
        pod = self.create(1, 1, ETCD_ROOT_PASSWORD_FILE="", ETCD_ROOT_PASSWORD="wrong")
        self.assertEqual(pod.wait(), 1)
        self.assertIn("root's current password", pod.log())
        self.create(1, 1)
        self.assert_cluster(2)

    def test_after_kubectl_scale_an_empty_first_pod_does_not_replace_the_data(self):
        self.install(1)
        for number in (1, 2):
            self.ready(self.create(number, 1))
        self.create(0, 1, claim="new")
        self.assert_cluster(3)
        for pod in self.pods.values():
            pod.kill()
        self.ready(self.create(0, 1, claim="alone"))  # it cannot tell this from an installation
        self.bring_up((1, 2), 1)
        self.assertEqual(self.client(1).get("key"), "value")
        self.assertIn("belongs to a different cluster", self.pods[1].log())
        self.create(0, 1, claim="newer")
        self.assert_cluster(3)

    def test_the_upgrade_hook_keeps_a_listed_member_with_another_peer_url(self):
        self.install(1)
        self.ready(self.create(1, 1, ETCD_INITIAL_ADVERTISE_PEER_URLS="http://127.0.1.2:2380"))
        self.upgrade_hook(2)
        self.assert_cluster(2)

    def test_the_members_survive_the_loss_of_a_volume_and_of_all_pods(self):
        self.install(3)
        members = self.members()
        self.ready(self.create(0, 3, claim="new"))
        for pod in self.pods.values():
            pod.kill()
        first = self.restart_container(0)
        self.wait_until(first, "its port", lambda: is_listening(("127.0.1.1", 2379)))
        self.assertFalse(first.execute(f"{SCRIPTS}/healthcheck.sh"))
        self.bring_up((1, 2), 3)
        self.assert_cluster(3)
        self.assertEqual(self.members(), members)

    def test_an_empty_member_starts_if_the_quorum_needs_it(self):
        self.install(2)
        self.create(1, 2, claim="new")
        self.assert_cluster(2)

    def test_in_older_charts_all_pods_but_the_first_leave_when_they_stop(self):
        self.values = {"ALLOW_NONE_AUTHENTICATION": "yes", "ETCD_INITIAL_CLUSTER_STATE": "new"}
        self.install(3)
        self.assertTrue(self.pods[0].execute(f"{SCRIPTS}/prestop.sh"))
        self.assertTrue(self.pods[1].execute("env", "ETCD_DISABLE_PRESTOP=yes", f"{SCRIPTS}/prestop.sh"))
        for _ in range(2):
            self.assert_cluster(3)
            for number in (2, 1):
                self.pods[number].execute(f"{SCRIPTS}/prestop.sh")  # the server's exit may end it
                self.assertEqual(self.pods[number].wait(), 0)
                self.assert_cluster(number)
            self.pods[0].kill()
            for number in (1, 2):
                self.logged(self.restart_container(number), "waiting for a cluster")
            self.create(0, 3)
        self.assert_cluster(3)
        self.assertTrue((self.engine.volume("data-1") / "data/member.removed/paddock").is_dir())

    def test_the_snapshot_job_skips_a_dead_pod_and_prunes_only_after_a_success(self):
        earlier = ["db-2001-01-01_00-00", "db-2002-01-01_00-00", "db-2003-01-01_00-00.part"]
        for name in earlier:
            (self.engine.volume("snapshots") / name).touch()
        self.assertEqual(self.snapshot_job(code=1), earlier)
        self.install(3)
        self.pods[0].kill()
        self.assertEqual(self.client(1).get("key"), "value")
        *kept, new = self.snapshot_job()
        self.assertEqual(kept, earlier[1:])
        restore = f"etcdctl snapshot restore /snapshots/{new} --data-dir=/data/restored && exec etcd --data-dir=/data/restored"
        self.ready(self.start("sh", "-c", restore, volumes={"/snapshots": "snapshots"}))
        self.assertEqual(LOOPBACK.login("root", PASSWORD).get("key"), "value")

    def test_the_scripts_work_with_tls(self):
        keys = Keys(self.directory / "keys")
        keys.issue("etcd", "/CN=etcd", f"DNS:*.{DOMAIN}")
        self.mounts |= {"/etcd.pem": self.file("etcd.pem", keys.store("etcd").read_text()), "/ca.pem": self.file("ca.pem", keys.ca.read_text())}
        self.scheme, login = "https", self.values
        files = {"ETCD_CERT_FILE": "/etcd.pem", "ETCD_KEY_FILE": "/etcd.pem"}
        for values in (files | {"ETCD_TRUSTED_CA_FILE": "/ca.pem", "ETCD_CLIENT_CERT_AUTH": "true"},
                       files | {"ETCD_EXTRA_AUTH_FLAGS": "--insecure-skip-tls-verify"}, {"ETCD_AUTO_TLS": "true"}):
            with self.alone(values):
                self.values = login | values
                self.ready(self.create(0, 1))
                self.ready(self.create(1, 2))
                self.values |= {"ETCD_CERT_FILE": values.get("ETCD_CERT_FILE", "/not-mounted")}
                self.assertEqual(len(self.snapshot_job()), 1)
                self.upgrade_hook(1)
                self.assertEqual(self.pods[1].wait(), 0)


if __name__ == "__main__":
    enter_private_network()
    cases.main()
