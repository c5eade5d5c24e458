#!/usr/bin/env python3
"""The pods of Pravega's zookeeper-operator (conf/image/operator.sh), played as in kubernetes.py.

  pravega.py SERVER [--directory DIR] [test names]

The operator's StatefulSet is OrderedReady, and only ready pods have names.
"""
import contextlib
import math
import re
import shlex
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import JVM_FLAGS
from harness.servers import apache_classpath
from harness.wire import Closed, Session, create_body, path_body
from kubernetes import NODE_EXISTS, PATIENCE_S, PodCase, enter_namespaces, outdated, sh

CONFIG = """4lw.commands.whitelist=cons, envi, conf, crst, srvr, stat, mntr, ruok
dataDir={data}
standaloneEnabled=false
reconfigEnabled=true
skipACL=yes
initLimit=10
syncLimit=2
tickTime=2000
preAllocSize=1024
quorumListenOnAllIPs=false
dynamicConfigFile={data}/zoo.cfg.dynamic
"""
ENVIRONMENT = """DOMAIN=paddock-headless
QUORUM_PORT=2888
LEADER_PORT=3888
CLIENT_HOST=paddock
CLIENT_PORT=2181
CLUSTER_NAME=paddock
CLUSTER_SIZE=3
"""
MEMBERS = [f"server.{n + 1}=paddock-{n}.paddock-headless:2888:3888:participant;0.0.0.0:2181" for n in range(3)]


def action(*command):
    return {"exec": {"command": list(command)}}


class OperatorCase(PodCase):
    def setUp(self):
        super().setUp()
        self.cluster.publishes_not_ready = False
        self.cluster.dns.cache_s, self.cluster.dns.endpoint_delay_s = 2, 0.5
        for number in range(3):
            conf = self.directory / f"paddock-{number}-conf"
            conf.mkdir()
            (conf / "zoo.cfg").write_text(CONFIG.format(data=self.directory / f"paddock-{number}"))
            (conf / "env.sh").write_text(ENVIRONMENT)
        self.stateful["spec"]["podManagementPolicy"] = "OrderedReady"
        self.template = self.stateful["spec"]["template"]
        self.template["spec"]["containers"][0].update(
            command=["zookeeperStart.sh"], readinessProbe=action("zookeeperReady.sh"), livenessProbe=action("zookeeperLive.sh"),
            lifecycle={"preStop": action("zookeeperTeardown.sh")},
            env=[{"name": "ZOO_CONF_DIR", "value": f"{self.directory}/$(POD_NAME)-conf"}, {"name": "JOIN_PATIENCE_S", "value": "2"}])

    def until(self, what, happened):
        """The probes keep running meanwhile."""
        def check():
            self.cluster.probe_all()
            with contextlib.suppress(Closed, OSError):
                return happened()
        self.wait_for(what, check, 2 * PATIENCE_S)

    def call(self, number, *request):
        return Session((self.cluster.pods[number].address, 2181)).call(*request)

    def create(self, path, data=b""):
        self.until(path, lambda: self.call(0, "create", create_body(path, data))[1] in (0, NODE_EXISTS))

    def members(self, number=0):
        return re.findall(r"server\..*", self.call(number, "getData", path_body("/zookeeper/config"))[2].buffer().decode())

    def install(self, replicas=3, stateful=None):
        self.cluster.apply({"spec": (stateful or self.stateful)["spec"] | {"replicas": replicas}})
        # From now on a slow response must not pass for a missing ensemble.
        with (self.directory / "paddock-0-conf/env.sh").open("a") as variables:
            variables.write("JOIN_PATIENCE_S=10\n")
        self.create("/kept")
        self.wait_complete()

    def wait_complete(self):
        """Every pod is a voter under its name, and has the data."""
        pods = self.cluster.pods
        self.until("all members serve the data", lambda: len(self.cluster.dns.endpoints()) == len(pods) and all(
            self.members(n) == MEMBERS[:len(pods)] and self.call(n, "exists", path_body("/kept"))[1] == 0 for n in pods))

    def converge(self, stateful=None):
        self.cluster.apply(stateful or self.stateful)
        self.wait_complete()

    def crash(self, number, wiped=False):
        self.cluster.pods[number].process.kill()
        self.cluster.delete(number, wiped)

    def start(self, number):
        """No readiness probe has run when this returns."""
        self.cluster.create(number, self.template)
        self.cluster.wait("livenessProbe", [number])
        return self.cluster.pods[number]

    @contextlib.contextmanager
    def without_link_to_leader(self, number):
        rule = f"from 10.0.{number + 1}.0/24 ipproto tcp dport 2888 prohibit"
        sh(f"ip rule add {rule}")
        try:
            yield
        finally:
            sh(f"ip rule del {rule}")


class Membership(OperatorCase):
    def test_pods_are_added_in_order_and_only_an_unwanted_one_is_removed(self):
        self.install()
        config = (self.directory / "paddock-0/conf/zoo.cfg").read_text()
        self.assertIn("admin.serverAddress=0.0.0.0\n", config)
        self.create("/zookeeper-operator")
        self.create("/zookeeper-operator/paddock", b"CLUSTER_SIZE=2")
        self.assertTrue(self.cluster.pods[1].passes("preStop"))
        self.assertEqual(self.members(), MEMBERS)
        self.until("the removal", lambda: self.cluster.pods[2].passes("preStop") and self.members() == MEMBERS[:2])
        self.until("the probe fails", lambda: "has been removed" in self.cluster.pods[2].told)
        self.crash(2)
        pod = self.start(2)
        self.until("the probe fails after a restart", lambda: "has been removed" in pod.told)
        self.assertEqual(self.members(), MEMBERS[:2])
        self.assertTrue(self.shell("set", "/zookeeper-operator/paddock", "CLUSTER_SIZE=3"))
        self.crash(2)
        self.converge()

    def shell(self, *words):
        pod = self.cluster.pods[0]
        pod.container = pod.container | {"shell": action("paddock", "-s", "localhost:2181", *words)}
        return pod.passes("shell")

    def test_a_pod_that_restarts_before_its_first_probe_joins(self):
        self.install(1)
        self.wait_for("the new pod follows", self.start(1).mode, PATIENCE_S)
        self.crash(1)
        self.converge()

    def test_a_pod_that_was_left_as_an_observer_gets_its_vote(self):
        self.install()
        self.assertTrue(self.shell("reconfig", "-add", MEMBERS[2].replace("participant", "observer")))
        self.wait_complete()

    def test_the_first_pod_waits_less_than_its_liveness_probe(self):
        script = (self.cluster.programs / "zookeeperStart.sh").read_text()
        self.assertLessEqual(int(re.search(r"JOIN_PATIENCE_S:-(\d+)", script)[1]), 20)

    def test_the_first_pod_founds_nothing_while_dns_is_down(self):
        known, self.cluster.dns.api_addresses = self.cluster.dns.api_addresses, []
        self.cluster.create(0, self.stateful["spec"]["template"])
        pod = self.cluster.pods[0]
        self.assertEqual(pod.process.wait(PATIENCE_S), 1)
        self.assertIn("check the cluster's DNS", pod.log.read_text())
        self.cluster.dns.api_addresses = known
        self.until("it serves", pod.mode)


class Outages(OperatorCase):
    def test_all_pods_return(self):
        self.install()
        self.cluster.end()
        self.converge()

    def test_all_pods_return_and_the_second_has_lost_its_volume(self):
        self.install()
        self.crash(1, wiped=True)
        self.cluster.end()
        self.converge()

    def test_the_first_pod_is_replaced_with_and_without_its_volume(self):
        self.install()
        for wiped in (False, True):
            self.crash(0, wiped)
            self.converge()

    def test_an_empty_first_pod_founds_nothing_beside_a_member_without_a_quorum(self):
        self.install()
        self.crash(2)
        self.crash(0, wiped=True)
        self.until("the quorum is lost", lambda: not self.cluster.pods[1].mode())
        for _ in range(3):
            self.assertEqual(self.cluster.probe_all(), {1})
        self.cluster.dns.cache["paddock-headless"] = (math.inf, [])
        pod = self.start(0)
        self.cluster.dns.expire()
        self.until("it waits for the others", lambda: "holds no data, and waits" in pod.log.read_text())
        self.assertEqual(pod.mode(), "")
        self.converge()

    def test_an_empty_pod_that_the_quorum_needs_names_the_way_to_its_name(self):
        (self.directory / "paddock-0-conf/env.sh").write_text(ENVIRONMENT.replace("SIZE=3", "SIZE=2"))
        self.install(2)
        self.crash(0, wiped=True)
        pod = self.start(0)
        self.until("the advice", lambda: "set publishNotReadyAddresses on the Service paddock-headless" in pod.told)
        self.cluster.publishes_not_ready = True
        self.wait_complete()

    def test_a_first_pod_that_started_empty_and_alone_leaves_the_service(self):
        self.install()
        self.crash(0, wiped=True)
        self.cluster.end()
        self.wait_for("the names are gone", lambda: not self.cluster.dns.resolve("paddock-headless"), PATIENCE_S)
        pod = self.start(0)
        self.until("the probe fails", lambda: not self.cluster.step(self.stateful) and not pod.ready and "different cluster" in pod.told)
        self.crash(0, wiped=True)
        self.converge()


class Updates(OperatorCase):
    def test_a_rolling_update(self):
        self.install()
        self.converge(outdated(self.stateful, REVISION="2"))

    def test_a_rolling_update_without_volumes_keeps_the_data(self):
        del self.stateful["spec"]["volumeClaimTemplates"]
        self.install()
        self.converge(outdated(self.stateful, REVISION="2"))

    def assert_update_waits_for(self, number, wiped):
        self.install()
        self.crash(number, wiped)
        self.create("/later")
        update = outdated(self.stateful, REVISION="2")
        with self.without_link_to_leader(number):
            self.start(number)
            pods = dict(self.cluster.pods)
            for _ in range(5):
                self.cluster.step(update)
            self.until("the reason", lambda: "has not joined a quorum" in pods[number].told)
            self.assertEqual(self.cluster.pods, pods)
            self.crash(number)  # an address that it has registered is now wrong
        self.converge()

    def test_no_voter_is_stopped_while_an_empty_one_recovers(self):
        self.assert_update_waits_for(1, wiped=True)

    def test_no_voter_is_stopped_while_the_last_one_cannot_join(self):
        self.assert_update_waits_for(2, wiped=False)

    def test_pods_of_the_operators_own_image_get_this_one(self):
        """Apache ZooKeeper, with the files and the readiness of the operator's image."""
        before = outdated(self.stateful)
        java = shlex.join(["java", *JVM_FLAGS, "-Dzookeeper.admin.enableServer=false", "-Dsun.net.inetaddr.ttl=1",
                           "-Dsun.net.inetaddr.negative.ttl=1", "-cp", apache_classpath(), "org.apache.zookeeper.server.quorum.QuorumPeerMain"])
        script = f"""cd "$ZOO_DATA_DIR"; cp "$ZOO_CONF_DIR/zoo.cfg" conf; echo $((${{HOSTNAME##*-}} + 1)) >myid
            printf '%s\\n' {shlex.join(MEMBERS)} >zoo.cfg.dynamic; exec {java} "$PWD/conf/zoo.cfg" """
        before["spec"]["template"]["spec"]["containers"][0].update(
            command=["bash", "-ec", script], readinessProbe=action("zookeeperLive.sh"), lifecycle={})
        self.install(stateful=before)
        self.converge()
        for number in range(3):
            self.assertTrue((self.directory / f"paddock-{number}/version-2.imported").is_dir())


if __name__ == "__main__":
    enter_namespaces()
    cases.main()
