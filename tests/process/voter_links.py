#!/usr/bin/env python3
"""The number of failures that `paddock health` reports is measured, and the probes behind it raise no false alarm.

  voter_links.py SERVER [--commit PREVIOUS_RELEASE] [--directory DIR] [test names]

Runs itself in namespaces, as partition.py does.
"""
import contextlib
import functools
import itertools
import json
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.cases import ServerCase
from harness.console import HOST_FINDINGS
from harness.ensemble import APACHE, Ensemble
from harness.etcd import fetch
from harness.http import ask
from harness.keys import Keys
from harness.proxy import Proxy
from harness.quorum_sasl import DEMANDS, digest_login
from harness.servers import free_port
from partition import Network, enter_namespaces, host, sh

IDS = (1, 2, 3)
LINKS = list(itertools.permutations(IDS, 2))
LEADER = 3
SPARE_HOST = host(4)
UNRELATED = HOST_FINDINGS | {"certificate_expiry", "version_differs"}
NOISE = r"Received connection request|writing challenge|exception in LearnerHandler|event=(election_port|link_lost|peer_(tls|unreachable))"
PATIENCE_S = 120
OUTAGE_S = 5  # how long an expected outage is watched


@functools.cache
def network():
    return Network(4)


def paddock(members, *words, seconds=PATIENCE_S):
    servers = ",".join(f"{member.address[0]}:{member.port}" for member in members)
    return subprocess.run([Path(cases.options.server).with_name("paddock"), "-s", servers, *words],
                          capture_output=True, text=True, timeout=seconds, check=False)


def can_write(members, seconds):
    deadline = time.monotonic() + seconds
    with contextlib.suppress(subprocess.TimeoutExpired):
        while (left := deadline - time.monotonic()) > 0:
            if paddock(members, "set", "/", "written", seconds=left).returncode == 0:
                return True
    return False


def port_of(ensemble, number, port):
    return ensemble[number].settings[f"server.{number}"].split(":")[1 if port == "quorum" else 2]


def drop_rule(ensemble, source, target, port):
    return f"from {host(source)} to {host(target)} ipproto tcp dport {port_of(ensemble, target, port)} blackhole"


def wait_equal_logs(ensemble, members):
    ensemble.wait_for("equal logs", lambda: len({re.search(r"Logged: (\w+)", member.words("hist"))[1] for member in members}) == 1)


def bootstrap(ensemble):
    """Leaves the servers stopped with equal logs, so that the highest id wins the next election."""
    wait_equal_logs(ensemble.start(), ensemble)
    for member in ensemble:
        member.pause()  # or the last two could begin another epoch
    ensemble.kill()


class Health:
    def __init__(self, members):
        self.text = paddock(members, "-o", "json", "health").stdout
        self.rows = {row["id"]: row for row in map(json.loads, self.text.splitlines())}
        self.tolerated = next(iter(self.rows.values()))["tolerated_failures"]
        self.findings = [finding for row in self.rows.values() for finding in row["findings"]
                         if finding["severity"] != "info" and finding["what"] not in UNRELATED]

    def links(self, state):
        return {(number, link["to"]) for number, row in self.rows.items() for link in row["links"] if link["state"] == state}

    def about(self, what):
        return "\n".join(f"{finding['text']} {finding['remedy']}" for finding in self.findings if finding["what"] == what)

    def is_clean(self):
        return self.links("ok") == set(LINKS) and not self.findings and self.tolerated == 1


class LinkCase(ServerCase):
    def make(self, name="ensemble", kinds=None, settings=None):
        ensemble = Ensemble(self.directory / name, kinds or [cases.options.server] * 3,
                            {"syncLimit": 300, "preAllocSize": 1024, **(settings or {})}, hosts=network().places(3))
        self.addCleanup(ensemble.kill)
        return ensemble

    def wait_health(self, members, matches):
        deadline = time.monotonic() + PATIENCE_S
        while not matches(health := Health(members)):
            self.assertLess(time.monotonic(), deadline, health.text)
            time.sleep(1)
        return health

    @functools.cached_property
    def keys(self):
        """Each server has a CA of its own."""
        keys = {number: Keys(self.directory / f"keys{number}", f"CA {number}") for number in IDS}
        for number in IDS:
            keys[number].issue("server", f"/CN=server {number}", f"IP:{host(number)}")
        return keys

    def use_tls(self, member, trusted=IDS):
        member.directory.mkdir(parents=True, exist_ok=True)
        store = member.directory / "trusted.pem"
        store.write_text("".join(self.keys[number].ca.read_text() for number in trusted))
        member.settings |= {"sslQuorum": "true", **self.keys[member.number].quorum_settings("server"), "ssl.quorum.trustStore.location": store}


class EachLink(LinkCase):
    """Each test breaks each of the six links in one way, in six ensembles that run side by side."""

    def check_each_link(self, damage, ports, cause, is_mutual=False):
        ensembles = {(source, target): self.make(f"{source}-to-{target}") for source, target in LINKS}
        for link, ensemble in ensembles.items():
            bootstrap(ensemble)
            damage(ensemble, *link)

        def examine(link):
            return self.examine(ensembles[link], link, {link, link[::-1]} if is_mutual else {link}, ports, cause)
        with ThreadPoolExecutor(len(LINKS)) as pool:
            results = dict(zip(LINKS, pool.map(examine, LINKS), strict=True))
        # Between followers, the direction that matters depends on their ids and logs. Health reports the worse case.
        worse = min(results[1, 2][1], results[2, 1][1])
        self.assertEqual({link: reported for link, (reported, _) in results.items()},
                         {link: real if LEADER in link else worse for link, (_, real) in results.items()})

    def examine(self, ensemble, link, broken, ports, cause):
        """Returns the reported and the real number of tolerated failures."""
        source, target = link
        used_host, quorum, election = ensemble[source].settings[f"server.{target}"].split(":")
        address = f"{used_host}:{election if ports[0] == 'election' else quorum}"
        finding = rf"Server {source} \S+ cannot reach the {ports[0]} port of server {target} at {address}: .*{cause}"
        last = min(link)
        ensemble.start(*(set(IDS) - {last}))
        self.assertEqual(ensemble.wait_leader(), LEADER)
        is_left_out = ("election" in ports and (LEADER, last) in broken) or ("quorum" in ports and (last, LEADER) in broken)
        ensemble.start(last, wait=not is_left_out)
        health = self.wait_health(ensemble, lambda health: {link} <= health.links("broken") <= broken and
                                  all(row["links"] for row in health.rows.values()) and
                                  re.search(finding, health.about("peer_unreachable")) and
                                  sum(bool(row["mode"]) for row in health.rows.values()) == 3 - is_left_out)
        self.assertNotIn("Start", health.text)
        seconds = PATIENCE_S if health.tolerated else OUTAGE_S
        survives_each = all(self.survives(ensemble, number, seconds) for number in IDS)
        ensemble.kill()
        return health.tolerated, int(survives_each)

    def survives(self, ensemble, number, seconds):
        """Followers are only frozen, so that each trial begins in the state that health has seen. The leader comes last."""
        serving = [member for member in ensemble if member.mode()]
        wait_equal_logs(ensemble, serving)
        others = [member for member in serving if member.number != number]
        if number == LEADER:
            ensemble.kill(number)
            return can_write(others, seconds)
        ensemble[number].pause()
        has_written = can_write(others, seconds)
        ensemble[number].resume()
        return has_written

    def test_a_firewall_drops_the_election_port(self):
        self.check_each_link(lambda *link: sh(f"ip rule add {drop_rule(*link, 'election')}"), ["election"], "timed out")

    def test_a_firewall_drops_the_quorum_port(self):
        self.check_each_link(lambda *link: sh(f"ip rule add {drop_rule(*link, 'quorum')}"), ["quorum"], "timed out")

    def test_a_line_has_an_old_host(self):
        def damage(ensemble, source, target):
            settings = ensemble[source].settings
            settings[f"server.{target}"] = settings[f"server.{target}"].replace(host(target), SPARE_HOST)
        self.check_each_link(damage, ["election", "quorum"], r"refused\. The server\.\d lines differ")

    def test_a_line_has_a_wrong_quorum_port(self):
        def damage(ensemble, source, target):
            ensemble[source].settings[f"server.{target}"] = f"{host(target)}:{free_port()}:{port_of(ensemble, target, 'election')}"
        self.check_each_link(damage, ["quorum"], r"another port\. The server\.\d lines differ")

    def test_a_certificate_is_rejected(self):
        def damage(ensemble, source, target):
            for member in ensemble:
                self.use_tls(member, set(IDS) - {target} if member.number == source else IDS)
        self.check_each_link(damage, ["election", "quorum"], "certificate verify failed", is_mutual=True)


class Reports(LinkCase):
    def test_a_new_firewall_rule_shows_everywhere_until_it_is_removed(self):
        port = free_port()
        ensemble = self.make(settings={"admin.enableServer": "true", "admin.serverPort": port, "admin.serverAddress": "0.0.0.0"}).start()
        leader, (low, high) = ensemble.wait_leader(), ensemble.followers()

        def wait_shown(number, path, pattern):
            ensemble.wait_for(pattern, lambda: time.sleep(0.2) or re.search(pattern, ask(port, path, host=host(number)).text))

        def wait_metrics(broken):
            wait_shown(leader, "/metrics", rf"(?m)^paddock_tolerated_failures {1 - broken}")
            wait_shown(high, "/metrics", rf'paddock_peer_unreachable\{{peer="{low}",?\}} {broken}')
            wait_shown(high, "/metrics", rf'finding="peer_unreachable",\S+ {broken}')

        self.wait_health(ensemble, Health.is_clean)
        rule = drop_rule(ensemble, high, low, "election")
        sh(f"ip rule add {rule}")
        self.wait_health([ensemble[leader]], lambda health: health.links("broken") == {(high, low)} and health.tolerated == 0)
        done = paddock(ensemble, "health", "--verbose")
        self.assertEqual(done.returncode, 1)
        self.assertIn("The ensemble tolerates no failure. 1 of 6 links is broken.", done.stderr)
        ensemble[high].wait_logged(rf"event=peer_unreachable server={low} address={host(low)}:\d+ .*timed out")
        wait_shown(low, "/console/picture", f"cannot reach the election port of server {low}.*tolerates no failure")
        wait_metrics(broken=1)

        sh(f"ip rule del {rule}")
        self.wait_health(ensemble, Health.is_clean)
        ensemble[high].wait_logged(f"event=peer_reachable server={low}")
        wait_metrics(broken=0)

    def test_a_login_that_only_one_follower_rejects_is_named(self):
        ensemble = self.make(settings=DEMANDS)
        for member in ensemble:
            digest_login(member)
        bootstrap(ensemble)
        low, high = 1, 2
        for number, old, new in ((high, 'username="us"', 'username="new"'), (LEADER, "user_us=", 'user_new="secret" user_us=')):
            path = ensemble[number].directory / "quorum.jaas"
            path.write_text(path.read_text().replace(old, new))
        ensemble.start(high, LEADER).start(low, wait=False)
        self.wait_health(ensemble, lambda health: (high, low) in health.links("broken") and health.tolerated == 0 and
                         re.search(r"at \S+: [^.]*(login|SASL)", health.about("peer_unreachable")))


class Hosts(LinkCase):
    def test_an_own_name_on_loopback_is_named_with_a_line_that_fixes_it(self):
        ensemble = self.make()
        for member in ensemble:
            names = self.directory / f"hosts{member.number}"
            names.write_text("".join(f"{'127.0.1.1' if number == member.number else host(number)} zk{number}\n" for number in IDS))
            member.wrapper += ["sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(names)]
            member.settings |= {f"server.{number}": f"zk{number}:2888:3888" for number in IDS}
        ensemble.start(wait=False)

        def check():
            return subprocess.run([*ensemble[1].wrapper, ensemble[1].program, "--check", ensemble[1].directory / "zoo.cfg"],
                                  capture_output=True, text=True, timeout=PATIENCE_S, check=True).stdout
        advice = r"loopback address 127\.0\.1\.1, to which zk1 resolves.*Add (\w+)=(\w+) to its zoo\.cfg"
        ensemble[1].wait_logged(f"event=peer_ports_on_loopback .*{advice}", PATIENCE_S)
        self.assertRegex(check(), advice)
        health = self.wait_health(ensemble, lambda health: len(health.about("peer_ports_on_loopback").splitlines()) == 3)
        self.assertNotIn("Start", health.text)

        key, value = re.search(advice, health.text).groups()
        ensemble.kill()
        for member in ensemble:
            member.settings[key] = value
        self.wait_health(ensemble.start(), Health.is_clean)
        self.assertNotIn("127.0.1.1", check())

    def test_differing_lines_that_work_are_no_finding_and_only_the_given_server_is_timed(self):
        ensemble = self.make(settings={"quorumListenOnAllIPs": "true"})
        sh("ip netns exec s2 ip addr add 10.0.2.3/24 dev eth2")
        ensemble[1].settings["server.2"] = ensemble[1].settings["server.2"].replace(host(2), "10.0.2.3")
        ensemble.start()
        self.wait_health([ensemble[1]], lambda health: health.is_clean() and
                         [number for number in IDS if health.rows[number]["answer_ms"] is not None] == [1])


class DrainCase(LinkCase):
    def drain(self, member, code):
        done = paddock([member], "drain", f"{member.address[0]}:{member.port}")
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stderr


class Drain(DrainCase):
    def test_the_leader_is_drained_only_after_the_link_between_its_followers_is_repaired(self):
        ensemble = self.make()
        for member in ensemble:
            self.use_tls(member)
        leader, (low, high) = ensemble[ensemble.start().wait_leader()], ensemble.followers()
        rule = drop_rule(ensemble, high, low, "quorum")
        sh(f"ip rule add {rule}")
        self.wait_health(ensemble, lambda health: health.links("broken"))
        self.assertIn(f"not drained: without it there is no quorum, because server {high} cannot reach server {low} at {host(low)}:",
                      self.drain(leader, 1))
        self.assertTrue(can_write([leader], PATIENCE_S))

        sh(f"ip rule del {rule}")
        self.wait_health(ensemble, Health.is_clean)
        self.drain(leader, 0)
        ensemble.kill(low)
        self.assertIn(f"drained, but do not stop it: without it there is no quorum, because server {low} is missing", self.drain(leader, 1))
        ensemble.start(low)
        self.drain(leader, 0)
        leader.kill()
        self.assertTrue(can_write([ensemble[low], ensemble[high]], PATIENCE_S))


class DrainUnderApache(DrainCase):
    def test_a_follower_is_not_drained_while_the_other_is_drained_or_has_just_lost_power(self):
        ensemble = self.make(kinds=[cases.options.server, cases.options.server, APACHE])
        for member in ensemble:
            member.settings |= {f"server.{n}": f"{member.settings[f'server.{n}']};{host(n)}:{ensemble[n].port}" for n in IDS}
        ensemble.start().make_lead(3)
        self.drain(ensemble[2], 0)
        self.assertIn("because server 2 is missing or drained", self.drain(ensemble[1], 1))

        self.addCleanup(network().heal)
        network().cut(2, 1, 3)
        ensemble.kill(2)
        self.assertIn("because server 2 is missing or drained", self.drain(ensemble[1], 1))
        network().heal()
        ensemble.start(2)
        self.drain(ensemble[1], 0)
        ensemble.kill(1)
        self.assertTrue(can_write([ensemble[2]], PATIENCE_S))


class RefusedPort(LinkCase):
    """The others reach server 2 through proxies, as if it ran in a container that publishes only its election port."""

    def check_named_until_published(self, kind):
        ensemble = Ensemble(self.directory, [cases.options.server, kind, cases.options.server], {"initLimit": 20, "preAllocSize": 1024})
        self.addCleanup(ensemble.kill)

        def publish(port):
            number = int(port_of(ensemble, 2, port))
            self.addCleanup(Proxy(("127.0.0.1", number), ("127.0.2.1", number)).close)
        ensemble.initialize(1, 2)
        ensemble[1].settings["server.2"] = ensemble[2].settings["server.2"].replace("127.0.0.1", "127.0.2.1") + f";127.0.0.1:{ensemble[2].port}"
        running = [ensemble[1], ensemble.start(2, wait=False)[2]]
        ensemble[2].wait_listening(("127.0.0.1", int(port_of(ensemble, 2, "election"))))
        publish("election")
        ensemble.start(1, wait=False)
        finding = r"quorum port of server 2 at 127\.0\.2\.1:\d+: Connection refused, although it is the elected leader\. Publish that port"
        self.wait_health(running, lambda health: re.search(finding, health.about("peer_unreachable")))
        ensemble[1].wait_logged("event=peer_unreachable server=2 .*elected leader")
        publish("quorum")
        self.assertTrue(can_write(running, PATIENCE_S))
        self.wait_health(running, lambda health: not health.links("broken"))

    def test_the_quorum_port_of_an_elected_server_is_named_until_it_is_published(self):
        self.check_named_until_published(cases.options.server)

    def test_so_is_that_of_an_elected_apache_server(self):
        self.check_named_until_published(APACHE)


class MixedCase(LinkCase):
    def watch_probes(self, ensemble, prober=1, probed=2):
        """Waits for three more rounds of probes, which take longer than a failure needs to count."""
        ages = []

        def count_rounds():
            time.sleep(0.5)
            ages.extend(map(int, re.findall(rf"Peer probe: {probed}\telection\t\S+\topen\t(\d+)", ensemble[prober].words("srvr more"))))
            return sum(later < earlier for earlier, later in itertools.pairwise(ages))
        ensemble.wait_for("three rounds", lambda: count_rounds() >= 3, PATIENCE_S)

    def check_stays_clean(self, ensemble, checked):
        self.wait_health(ensemble, lambda health: health.links("ok") == checked and not health.findings)
        offsets = {member: len(member.log_path.read_text()) for member in ensemble}
        self.watch_probes(ensemble)
        for member in ensemble:
            log = member.log_path.read_text()
            self.assertNotRegex(log[offsets[member]:], NOISE)
            self.assertNotIn("paddock/probe", log)
        self.wait_health(ensemble, lambda health: not health.findings and health.tolerated == 1 and
                         health.links("not_checked") == set(LINKS) - checked)


class Apache(MixedCase):
    def test_it_gets_no_probe_that_it_would_log_as_a_leader_or_as_a_follower(self):
        ensemble = self.make(kinds=[cases.options.server, cases.options.server, APACHE]).start()
        ensemble.make_lead(3)
        self.check_stays_clean(ensemble, {(1, 2), (2, 1)})
        ensemble.kill(3)
        ensemble.wait_leader()
        self.check_stays_clean(ensemble.start(), {(1, 2), (2, 1)})

    def test_its_quorum_port_is_not_probed_while_it_may_still_try_to_lead(self):
        ensemble = self.make(kinds=[cases.options.server, cases.options.server, APACHE], settings={"syncLimit": 25, "initLimit": 300}).start()
        ensemble.make_lead(3)
        ensemble[3].pause()
        ensemble.wait_for("another leader", lambda: any("Mode: leader" in ensemble[number].words("srvr") for number in (1, 2)))
        self.watch_probes(ensemble)

        def result():
            return re.search(r"Peer probe: 3\tquorum\t\S+\t(\w+)", ensemble[1].words("srvr more"))[1]
        self.assertEqual(result(), "unknown")
        ensemble.wait_for("a probe after initLimit", lambda: result() == "open", PATIENCE_S)

    def test_its_quorum_port_is_not_probed_after_an_election_in_which_it_voted_for_another_server(self):
        ensemble = self.make(kinds=[APACHE, cases.options.server, cases.options.server], settings={"initLimit": 3000}).start()
        ensemble.make_lead(3)
        self.watch_probes(ensemble, prober=2, probed=3)
        for number in (2, 3):
            self.assertRegex(ensemble[number].words("srvr more"), r"Peer probe: 1\tquorum\t\S+\tunknown")

    def test_a_broken_link_to_its_quorum_port_stays_reported_during_an_election(self):
        ensemble = self.make(kinds=[APACHE, cases.options.server, cases.options.server]).start()
        ensemble.make_lead(3)
        rule = drop_rule(ensemble, 2, 1, "quorum")
        sh(f"ip rule add {rule}")
        self.wait_health(ensemble, lambda health: health.links("broken") == {(2, 1)})
        ensemble.make_lead(2)
        self.assertEqual(Health(ensemble).links("broken"), {(2, 1)})

        sh(f"ip rule del {rule}")
        self.wait_health(ensemble, lambda health: not health.links("broken"))


class PreviousRelease(MixedCase):
    def test_it_answers_the_probes_with_tls_and_a_login_and_logs_nothing(self):
        previous = fetch("paddock", cases.options.commit) / "paddockd"
        ensemble = self.make(kinds=[cases.options.server, cases.options.server, previous], settings=DEMANDS)
        for member in ensemble:
            self.use_tls(member)
            digest_login(member)
        reports_probes = "Peer process" in ensemble.start()[3].words("srvr more")
        self.check_stays_clean(ensemble, {link for link in LINKS if link[0] != 3 or reports_probes})


if __name__ == "__main__":
    cases.parse(("--commit", {}))
    enter_namespaces()
    cases.run()
