#!/usr/bin/env python3
"""The pods of conf/kubernetes, played: each with a network, a host name and an address of its own, which changes with every new pod.

  kubernetes.py SERVER [--directory DIR] [test names]

Environment, command and probes are the manifest's. `Cluster.step` does what the controller of StatefulSets does, in its order; a
container that has ended is started anew; names and endpoints can be late (cluster_dns.py). Runs itself in namespaces, as
tests/process/partition.py does; 77 where it may not.
"""
import itertools
import math
import re
import shlex
import shutil
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1]), str(Path(__file__).resolve().parents[1] / "process")]
from harness import cases
from harness.discovery import A, dns_query, exchange_udp
from harness.ensemble import JVM_FLAGS
from harness.etcd_gateway import Gateway
from harness.servers import apache_classpath
from harness.tree import read_tree
from harness.wire import Closed, Session, create_body, four_letter
from names import replace
from packages import cluster_dns
from partition import enter_namespaces, sh

# isort: split
import yaml  # after the harness, which skips the test if this is missing

REPOSITORY = Path(__file__).resolve().parents[2]
GUIDE = REPOSITORY / "docs" / "kubernetes.md"
MANIFEST = REPOSITORY / "conf" / "kubernetes" / "paddock.yaml"
ENTRY_POINT = REPOSITORY / "conf" / "image" / "docker-entrypoint.sh"
PLACES = {"/docker-entrypoint.sh": str(ENTRY_POINT), "/usr/share/paddock/image": str(ENTRY_POINT.parent)}  # in the image, and here
NODE_EXISTS = -110
ASSIGNED_USER = 1000660000  # as OpenShift gives it to a pod that names none
PATIENCE_S = 60
DNS_CACHE_S = 10
LOCAL = "127.0.0.1 localhost\n"


def stateful_set():
    return next(part for part in yaml.safe_load_all(MANIFEST.read_text()) if part["kind"] == "StatefulSet")


def placed(words):
    for there, here in PLACES.items():
        words = [word.replace(there, here) for word in words]
    return words


class Pod:
    def __init__(self, cluster, number, template):
        self.cluster, self.number, self.template = cluster, number, template
        self.name, self.told = f"paddock-{number}", ""
        self.address = f"10.0.{number + 1}.{next(cluster.generations[number])}"
        [self.container] = template["spec"]["containers"]
        ids = template["spec"]["securityContext"]
        user, group = ids.get("runAsUser", ASSIGNED_USER), ids.get("runAsGroup", 0)
        self.inside = ["ip", "netns", "exec", f"s{number}", "unshare", "--uts", "sh", "-c",
                       f'hostname {self.name}; exec unshare --map-user={user} --map-group={group} "$@"', "sh"]
        data = cluster.directory / self.name
        data.mkdir(exist_ok=True)
        (data / "logs").mkdir(exist_ok=True)
        self.environment = {
            "PATH": f"{cluster.programs}:/usr/sbin:/usr/bin:/sbin:/bin", "HOSTNAME": self.name, "ZOO_DATA_DIR": str(data),
            "ZOO_LOG_DIR": f"{data}/logs", "ZOO_CONF_DIR": f"{data}/conf", "ZOOCFGDIR": f"{data}/conf",
            "KUBERNETES_SERVICE_HOST": cluster_dns.API_ADDRESS,
            **{variable["name"]: variable["value"].replace("$(POD_NAME)", self.name) for variable in self.container["env"]}}
        if self.environment["ZOO_CONF_DIR"] == f"{data}/conf":
            shutil.rmtree(data / "conf", ignore_errors=True)  # it is the container's
        (data / "conf").mkdir(exist_ok=True)
        sh(f"ip netns exec s{number} ip addr add {self.address}/24 dev eth0",
           f"ip netns exec s{number} ip route replace default via 10.0.{number + 1}.1")
        self.log = cluster.directory / f"{self.name}.log"
        cluster.dns.own_names[self.address] = self.name
        self.start_container()

    def start_container(self):
        self.ready, self.failures = False, 0
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.inside + placed(self.container["command"]), env=self.environment, stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL)

    def is_ready(self):
        if self.process.poll() is not None:
            self.start_container()
        passed = self.passes("readinessProbe")
        self.failures = 0 if passed else self.failures + 1
        self.ready = passed or (self.ready and self.failures < 3)  # the kubelet's view, with the default failureThreshold
        return passed

    def passes(self, probe):
        """Runs a probe or a lifecycle hook."""
        action = self.container.get(probe) or self.container["lifecycle"][probe]
        done = subprocess.run(self.inside + placed(action["exec"]["command"]), env=self.environment, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_S, check=False)
        self.told = done.stdout
        return done.returncode == 0

    def mode(self):
        """Nothing while it does not serve."""
        return four_letter((self.address, 2181), "srvr").partition("Mode: ")[2].partition("\n")[0]

    def end(self):
        self.process.terminate()
        self.process.wait(self.template["spec"]["terminationGracePeriodSeconds"])
        sh(f"ip netns exec s{self.number} ip addr del {self.address}/24 dev eth0")


class Cluster:
    """`generations`: the last part of the address of each number's next pod."""

    def __init__(self, directory):
        self.directory = directory
        self.programs = directory / "bin"
        shutil.copytree(REPOSITORY / "scripts" / "bin", self.programs)
        for name in ("paddockd", "paddock"):
            (self.programs / name).symlink_to(Path(cases.options.server).resolve().with_name(name))
        for name in ("Start", "Ready", "Live", "Teardown", "Metrics"):
            (self.programs / f"zookeeper{name}.sh").symlink_to(ENTRY_POINT.with_name("operator.sh"))
        self.generations = [itertools.count(2) for _ in range(5)]
        self.pods = {}
        self.dns = cluster_dns.ClusterDns()
        self.publishes_not_ready = True  # publishNotReadyAddresses of the headless Service

    def create(self, number, template):
        self.pods[number] = Pod(self, number, template)

    def publish(self, *numbers):
        """The names of these pods, and of no others."""
        self.dns.publish({self.pods[n].name: self.pods[n].address for n in numbers})

    def publish_endpoints(self):
        self.publish(*(number for number, pod in self.pods.items() if pod.ready or self.publishes_not_ready))

    def probe_all(self):
        """One round of the kubelets' readiness probes. Returns the numbers of the ready pods."""
        for pod in self.pods.values():
            pod.is_ready()
        self.publish_endpoints()
        return {number for number, pod in self.pods.items() if pod.ready}

    def begin_deletion(self, number):
        """Everything before SIGTERM. The hook only takes time unless endpoints are late, so it runs only then."""
        pod = self.pods.pop(number)
        self.publish_endpoints()
        if self.dns.endpoint_delay_s and "preStop" in pod.container.get("lifecycle", {}):
            pod.passes("preStop")
        return pod

    def delete(self, number, wiped=False):
        self.begin_deletion(number).end()
        if wiped:
            shutil.rmtree(self.directory / f"paddock-{number}")

    def apply(self, stateful):
        """`kubectl apply`, and the end of what follows from it."""
        deadline = time.monotonic() + PATIENCE_S * 2
        while not self.step(stateful):
            if time.monotonic() > deadline:
                raise AssertionError("\n".join(f"{pod.name}: {pod.told}\n{pod.log.read_text()[-2000:]}" for pod in self.pods.values()))
            time.sleep(0.1)

    def step(self, stateful):
        """One look of the controller (updateStatefulSet in pkg/controller/statefulset). True when it has nothing left to do."""
        spec = stateful["spec"]
        wanted, template, ordered = range(spec["replicas"]), spec["template"], spec["podManagementPolicy"] == "OrderedReady"
        # Where names depend on readiness, every pod's probe matters, and not only the one that the controller waits for.
        is_ready = (lambda number: self.pods[number].is_ready()) if self.publishes_not_ready else self.probe_all().__contains__
        for number in wanted:
            if number not in self.pods:
                self.create(number, template)
                self.publish_endpoints()
                if ordered:
                    return False
            elif ordered and not is_ready(number):
                return False
        for number in sorted(self.pods.keys() - wanted, reverse=True):
            self.delete(number)
            if ordered:
                return False
        for number in reversed(wanted):
            if self.pods[number].template != template:
                self.renew(number, template, wiped=not spec.get("volumeClaimTemplates"))
                return False
            if not is_ready(number):
                return False
        return True

    def renew(self, number, template, wiped=False):
        self.delete(number, wiped)
        self.create(number, template)
        self.publish_endpoints()

    def wait_ready(self, *numbers):
        self.wait("readinessProbe", numbers or self.pods)

    def wait_roles(self):
        """One leads, and all others follow."""
        deadline = time.monotonic() + PATIENCE_S
        wanted = ["follower"] * (len(self.pods) - 1) + ["leader"]
        while (modes := sorted(pod.mode() for pod in self.pods.values())) != wanted:
            if time.monotonic() > deadline:
                raise AssertionError(f"roles: {modes}")
            time.sleep(0.1)

    def wait(self, probe, numbers):
        deadline = time.monotonic() + PATIENCE_S
        for number in numbers:
            while not self.pods[number].passes(probe):
                if time.monotonic() > deadline:
                    raise AssertionError(f"{probe} of {number}: {self.pods[number].told}\n{self.pods[number].log.read_text()[-3000:]}")
                time.sleep(0.1)

    def end(self):
        """All pods are lost at once. Their volumes stay."""
        for pod in self.pods.values():
            pod.process.kill()
            pod.process.wait()
        for pod in self.pods.values():
            sh(f"ip netns exec s{pod.number} ip addr flush dev eth0")
        self.pods = {}
        self.publish()


class Load(threading.Thread):
    """Creates /load-0, /load-1, ... through whoever takes them, and notes how long it ever had to wait."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.written, self.longest_s, self.problem = cluster, 0, 0, None
        self.stopping = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.join()

    def run(self):
        last = time.monotonic()
        while not self.stopping.is_set():
            for pod in list(self.cluster.pods.values()):
                if self.cluster.pods.get(pod.number) is not pod:  # its address is gone, and would cost a connect timeout
                    continue
                try:
                    session = Session((pod.address, 2181), 10000, socket_timeout=5)
                    while not self.stopping.is_set():
                        error = session.call("create", create_body(f"/load-{self.written}"))[1]
                        if error not in (0, NODE_EXISTS):
                            self.problem = error
                            return
                        self.written += 1
                        self.longest_s, last = max(self.longest_s, time.monotonic() - last), time.monotonic()
                except (Closed, OSError):
                    time.sleep(0.01)


def outdated(stateful, **variables):
    """The same with other variables."""
    changed = yaml.safe_load(yaml.safe_dump(stateful))
    [container] = changed["spec"]["template"]["spec"]["containers"]
    container["env"] = [variable for variable in container["env"] if variable["name"] not in variables]
    container["env"] += [{"name": name, "value": value} for name, value in variables.items()]
    return changed


def sized(stateful, replicas, listed=None):
    """With so many pods and, unless said otherwise, as many servers in ZOO_SERVERS."""
    changed = outdated(stateful, ZOO_SERVERS=servers(listed or replicas))
    changed["spec"]["replicas"] = replicas
    return changed


def servers(count):
    return " ".join(f"server.{n + 1}=paddock-{n}.paddock-headless:2888:3888;2181" for n in range(count))


class PodCase(cases.ServerCase):
    @classmethod
    def setUpClass(cls):
        directory = cases.options.directory.resolve()
        directory.mkdir(parents=True, exist_ok=True)
        replace("/etc/hosts", LOCAL, directory)
        replace("/etc/nsswitch.conf", "hosts: files dns\n", directory)
        replace("/etc/resolv.conf", f"nameserver {cluster_dns.ADDRESS}\n", directory)
        if Path("/run/netns/s0").exists():  # an earlier class has made the network
            return
        for n in range(5):
            sh(f"ip netns add s{n}", f"ip link add router{n} type veth peer name eth0 netns s{n}", f"ip addr add 10.0.{n + 1}.1/24 dev router{n}",
               f"ip link set router{n} up", f"ip netns exec s{n} ip link set eth0 up", f"ip netns exec s{n} ip link set lo up")

    def setUp(self):
        super().setUp()
        self.cluster = Cluster(self.directory)
        self.addCleanup(self.cluster.dns.close)
        self.addCleanup(self.cluster.end)
        self.stateful = stateful_set()

    def assert_all_hold(self, count):
        for pod in self.cluster.pods.values():
            tree = read_tree((pod.address, 2181))
            self.assertEqual([n for n in range(count) if f"/load-{n}" not in tree], [], pod.name)

    def grow(self, *steps):
        """From the first to the last under load; between them the controller has begun, and not ended."""
        self.cluster.apply(steps[0])
        with Load(self.cluster) as load:
            while load.written < 100:
                self.assertIsNone(load.problem)
                time.sleep(0.01)
            for step in steps[1:-1]:
                for _ in range(10):
                    self.assertFalse(self.cluster.step(step))
            self.cluster.apply(steps[-1])
            enough = load.written + 100
            while load.written < enough:
                self.assertIsNone(load.problem)
                time.sleep(0.01)
        self.assertEqual(len(self.cluster.pods), steps[-1]["spec"]["replicas"])
        self.cluster.wait_roles()
        self.assert_all_hold(load.written)
        print(f"{load.written} writes, the longest wait {load.longest_s:.1f} s", file=sys.stderr)


class Pods(PodCase):
    def test_all_start_before_their_names_are_there_and_are_replaced_under_load(self):
        for number in range(3):
            self.cluster.create(number, self.stateful["spec"]["template"])
        self.cluster.wait("startupProbe", range(3))
        self.cluster.wait("livenessProbe", range(3))
        self.assertEqual([pod.passes("readinessProbe") for pod in self.cluster.pods.values()], [False] * 3)
        self.cluster.publish(0, 1, 2)
        self.cluster.wait_ready()
        with Load(self.cluster) as load:
            self.cluster.apply(outdated(self.stateful, ZOO_MAX_CLIENT_CNXNS="0"))
        self.assertIsNone(load.problem)
        self.assertGreater(load.written, 0)
        self.assert_all_hold(load.written)
        print(f"{load.written} writes, the longest wait {load.longest_s:.1f} s", file=sys.stderr)

    def test_bitnamis_probe_passes_without_a_quorum_and_fails_without_a_server(self):
        template = self.stateful["spec"]["template"]
        template["spec"]["containers"][0]["livenessProbe"] = {"exec": {"command": ["/usr/share/paddock/image/healthcheck.sh"]}}
        self.cluster.apply(self.stateful)
        self.cluster.wait("livenessProbe", range(3))
        survivor = self.cluster.pods[0]
        for number in (1, 2):
            self.cluster.pods[number].end()
        while survivor.passes("readinessProbe"):
            pass
        self.cluster.wait("livenessProbe", [0])
        self.assertFalse(self.cluster.pods[1].passes("livenessProbe"))
        # The chart sets this variable. A mistake in the configuration must not end a running server.
        for pod in self.cluster.pods.values():
            pod.environment["ZOO_PORT_NUMBER"] = "2181"
        (self.directory / "paddock-0/conf/zoo.cfg").write_text("tickTime=soon\n")
        self.cluster.wait("livenessProbe", [0])
        self.assertFalse(self.cluster.pods[1].passes("livenessProbe"))

    def test_a_pod_in_read_only_mode_is_not_ready(self):
        self.cluster.apply(outdated(self.stateful, ZOO_CFG_EXTRA="quorumListenOnAllIPs=true readonlymode.enabled=true"))
        for cut in ("from 10.0.3.0/24 to 10.0.0.0/16 ipproto tcp dport 2888-3888", "to 10.0.3.0/24 ipproto tcp dport 2888-3888"):
            sh(f"ip rule add {cut} prohibit")
            self.addCleanup(sh, f"ip rule del {cut} prohibit")
        self.cluster.renew(2, self.cluster.pods[2].template)
        pod = self.cluster.pods[2]
        self.cluster.wait("startupProbe", [2])
        self.wait_for("read-only mode", lambda: pod.mode() == "read-only", PATIENCE_S)
        self.assertTrue(pod.passes("livenessProbe"))
        for arguments in ([], ["--ordered"]):
            pod.container["readinessProbe"]["exec"]["command"][1:] = arguments
            self.assertFalse(pod.passes("readinessProbe"), pod.told)

    def test_one_in_read_only_mode_grows_to_three(self):
        stateful = outdated(self.stateful, ZOO_CFG_EXTRA="quorumListenOnAllIPs=true readonlymode.enabled=true")
        self.grow(sized(stateful, 1), sized(stateful, 3))

    def test_the_documented_variable_opens_every_port_of_the_services(self):
        extra = re.search(r'kubectl set env statefulset paddock ZOO_CFG_EXTRA="(.*?)"', GUIDE.read_text(), re.DOTALL)[1]
        self.cluster.apply(outdated(self.stateful, ZOO_CFG_EXTRA=extra))
        first, last = self.cluster.pods[0].address, self.cluster.pods[2].address
        Gateway((first, 2379)).put("key", "value")
        self.assertEqual(Gateway((last, 2379)).get("key"), "value")
        services = [part for part in yaml.safe_load_all(MANIFEST.read_text()) if part["kind"] == "Service" and "clusterIP" not in part["spec"]]
        ports = [port for service in services for port in service["spec"]["ports"]]
        self.assertEqual({port["port"] for port in ports}, {2181, 2379, 8500, 8600})
        for port in ports:
            if port.get("protocol") == "UDP":
                self.assertTrue(exchange_udp((last, port["port"]), dns_query("web.service.consul", A)))
            else:
                socket.create_connection((last, port["port"]), PATIENCE_S).close()

    def test_one_grows_to_three(self):
        self.grow(sized(self.stateful, 1), sized(self.stateful, 3))

    def test_one_grows_to_five_by_kubectl_scale_and_then_set_env(self):
        """As docs/kubernetes.md has it."""
        command = re.search(r'kubectl set env statefulset paddock (ZOO_SERVERS="\$\(.*?\)")\n', GUIDE.read_text(), re.DOTALL)[1]
        said = subprocess.run(["bash", "-c", f'{command}; echo "$ZOO_SERVERS"'], stdout=subprocess.PIPE, text=True, check=True).stdout
        self.grow(sized(self.stateful, 1), sized(self.stateful, 5, listed=1), outdated(sized(self.stateful, 5), ZOO_SERVERS=said))

    def test_one_grows_to_three_by_kubectl_set_env_and_then_scale(self):
        self.grow(sized(self.stateful, 1), sized(self.stateful, 1, listed=3), sized(self.stateful, 3))

    def test_one_that_stood_alone_becomes_an_ensemble_of_one(self):
        self.grow(outdated(sized(self.stateful, 1), ZOO_STANDALONE_ENABLED="true"), sized(self.stateful, 1))

    def test_one_that_stood_alone_grows_to_three(self):
        self.grow(outdated(sized(self.stateful, 1), ZOO_STANDALONE_ENABLED="true"), sized(self.stateful, 3))

    def test_one_grows_to_five(self):
        self.grow(sized(self.stateful, 1), sized(self.stateful, 5))

    def test_three_grow_to_five(self):
        self.grow(sized(self.stateful, 3), sized(self.stateful, 5))

    def test_five_shrink_to_three_and_grow_again_with_their_old_disks(self):
        self.grow(sized(self.stateful, 5), sized(self.stateful, 3))
        self.grow(sized(self.stateful, 3), sized(self.stateful, 5))

    def test_pods_that_are_made_one_after_the_other(self):
        ordered = sized(self.stateful, 3)
        ordered["spec"]["podManagementPolicy"] = "OrderedReady"
        [container] = ordered["spec"]["template"]["spec"]["containers"]
        container["readinessProbe"]["exec"]["command"].append("--ordered")
        self.grow(ordered, sized(ordered, 5))

    def test_the_first_of_pods_in_order_says_whom_it_waits_for(self):
        """With a probe that wants a quorum there is never a second one."""
        self.cluster.create(0, self.stateful["spec"]["template"])
        self.cluster.publish(0)
        self.cluster.wait("startupProbe", [0])
        first = self.cluster.pods[0]
        deadline = time.monotonic() + PATIENCE_S
        while "waits for servers 2 and 3" not in first.log.read_text():
            self.assertLess(time.monotonic(), deadline, first.log.read_text())
            time.sleep(0.05)
        self.assertFalse(first.passes("readinessProbe"))
        self.assertIn("waits for servers 2 and 3", first.told)

    def zookeepers_template(self):
        """A pod with ZooKeeper's official image, whose entry point writes the same configuration."""
        template = outdated(self.stateful, ZOO_ADMINSERVER_ENABLED="false")["spec"]["template"]
        [container] = template["spec"]["containers"]
        java = shlex.join(["java", *JVM_FLAGS, "-cp", apache_classpath(), "org.apache.zookeeper.server.quorum.QuorumPeerMain"])
        [*shell, script] = container["command"]
        container["command"] = [*shell, script.replace("zkServer.sh start-foreground", f"{java} $ZOO_CONF_DIR/zoo.cfg")]
        container["readinessProbe"] = {"exec": {"command": ["zkServer.sh", "status"]}}
        return template

    def test_pods_of_zookeepers_image_get_this_one_under_load(self):
        before = outdated(self.stateful)
        before["spec"]["template"] = self.zookeepers_template()
        self.grow(before, self.stateful)
        for number in range(3):
            self.assertTrue((self.cluster.directory / f"paddock-{number}" / "version-2.imported").is_dir())


class LateNames(PodCase):
    def roll_with_stale_names(self, order):
        """The cache expires only while a readiness probe holds the rollout, so a write that depends on DNS never completes."""
        cluster, template = self.cluster, self.stateful["spec"]["template"]
        cluster.apply(self.stateful)
        cluster.dns.expire()
        cluster.dns.cache_s = math.inf
        with Load(cluster) as load:
            for number in order():
                for pod in cluster.pods.values():
                    cluster.dns.resolve(f"{pod.name}.paddock-headless")
                cluster.delete(number)
                enough = load.written + 10
                self.wait_for(f"writes without pod {number}", lambda enough=enough: load.written > enough, PATIENCE_S)
                cluster.create(number, template)
                cluster.publish_endpoints()
                expiry = time.monotonic() + DNS_CACHE_S
                while not cluster.pods[number].is_ready():
                    time.sleep(0.1)
                    if time.monotonic() > expiry:
                        cluster.dns.expire()
                        cluster.wait_ready(number)
        self.assert_all_hold(load.written)
        print(f"{load.written} writes, the longest wait {load.longest_s:.1f} s", file=sys.stderr)

    def test_writes_continue_in_a_rolling_restart(self):
        self.roll_with_stale_names(lambda: (2, 1, 0))

    def test_writes_continue_when_both_followers_move_and_then_the_leader(self):
        self.roll_with_stale_names(lambda: sorted((2, 1, 0), key=lambda number: self.cluster.pods[number].mode() == "leader"))

    def test_a_server_stops_only_after_the_service_has_dropped_it(self):
        self.cluster.apply(self.stateful)
        self.cluster.dns.endpoint_delay_s = 3
        pod = self.cluster.pods[2]
        self.cluster.begin_deletion(2)
        self.addCleanup(pod.end)
        self.assertNotIn(pod.address, self.cluster.dns.resolve("paddock"))
        self.assertTrue(pod.passes("livenessProbe"))


if __name__ == "__main__":
    enter_namespaces()
    cases.main()
