#!/usr/bin/env python3
"""Service discovery of the Python package, beside the discovery ports and the shell: services.py SERVER"""
import contextlib
import random
import socket
import sys
import urllib.request
from pathlib import Path

sys.path[1:1] = [str(Path(__file__).resolve().parents[1] / folder) for folder in (".", "discovery")]
from discovery_case import FAST_CHECKS, DiscoveryCase
from harness import cases
from harness.discovery import PendingQuery, instance, resolve
from harness.servers import free_port
from kazoo.security import make_acl, make_digest_acl
from python_case import LIMIT, Case, example, in_thread, paddock
from secure_case import SecureCase

InstanceInfo = paddock.InstanceInfo


def passing(http_port, name):
    status, _, entries = PendingQuery(http_port, f"/v1/health/service/{name}?passing").result()
    assert status == 200, entries
    found = [InstanceInfo(one["Address"], one["Port"], tuple(one["Tags"]), one["Meta"]) for one in (entry["Service"] for entry in entries)]
    return sorted(found, key=lambda one: (one.address, one.port))


def until_instances(states, expected):
    while states.next(LIMIT).instances != expected:
        pass


def random_record(choices, port):
    def of_agent(status):
        checks = [{"CheckID": "c", "Name": "c", "Status": status}]
        return instance("web", port, port=port, enabled=status != "critical",
                        payload={"consul": {"ID": "web", "Node": f"n{port}", "NodeAddress": "10.0.0.1", "Checks": checks}})

    return choices.choice([
        instance("web", port, port=port), instance("web", port, " [fd00::1]", None, sslPort=port),
        instance("web", port, "host", port, {"tags": "a,b", "weight": 2}), instance("web", port, port=port, enabled=False),
        *(instance("web", port, port=port, payload={"metadata": {"instance_status": status}}) for status in ("up", "DOWN")),
        *map(of_agent, ("passing", "warning", "critical")),
        instance("web", port, None), instance("web", port, port=70000), instance("web", port, port=port, serviceType=7), b"", b"[]"])


class Consumers(DiscoveryCase, Case):
    def test_the_list_and_the_watch_agree_with_passing_after_each_random_change(self):
        server, choices = self.start({"forceSync": "no"}), random.Random(1)
        client, zk, sizes = self.client(), self.connect(self.servers), set()
        with zk.watch_instances("web") as states:
            watched = states.next(LIMIT).instances
            for _ in range(200):
                directory, port = choices.choice(("web", "web", "Web", "web2")), choices.randrange(1, 5)
                port += 10 * (directory == "Web")
                path = f"/services/{directory}/{port}"
                if choices.random() < 0.2:
                    client.delete(choices.choices((path, f"/services/{directory}", "/services"), (8, 2, 1))[0], recursive=True)
                else:
                    zk.set(path, random_record(choices, port))
                expected = passing(server.http_port, "web")
                self.assertEqual(zk.instances("web"), expected)
                while watched != expected:
                    watched = states.next(LIMIT).instances
                sizes.add(len(expected))
        self.assertLessEqual({0, 1, 2, 3}, sizes)

    def test_dns_consul_and_the_shell_see_an_instance_through_a_lost_session(self):
        server = self.start({"tickTime": 100})
        relay, _ = self.relay()
        here = InstanceInfo("10.0.0.7", 80, ("v2",), {"zone": "b"})
        zk = self.connect(relay.address, session_timeout=2)
        with zk.register_instance("web", here.address, here.port, tags=here.tags, metadata=here.metadata) as registration:
            self.wait_equal(lambda: passing(server.http_port, "web"), [here])
            self.wait_equal(lambda: resolve(server.dns_port, "v2.web.service.consul").answers, ["10.0.0.7"])
            shown = self.spawn("show", self.shell_command("show", "web"))
            shown.wait(LIMIT)
            self.assertRegex(shown.log.read_text(), "10.0.0.7:80 .*passing")
            relay.flows.clear()
            self.wait_equal(lambda: self.health("web"), {})
            self.assertRaises(paddock.Unavailable, registration.set_healthy, False, timeout=0)
            relay.flows.set()
            self.wait_equal(lambda: self.health("web"), {"10.0.0.7:80": "critical"})
            registration.set_healthy(True)
            self.wait_equal(lambda: passing(server.http_port, "web"), [here])

    def test_a_refusal_in_a_later_session_is_logged_and_the_instance_returns_after_it(self):
        self.start({"tickTime": 100})
        relay, _ = self.relay()
        client, zk = self.client(), self.connect(relay.address, session_timeout=2)
        with zk.register_instance("web", "a", 80), self.assertLogs("paddock", "WARNING") as logged:
            client.set_acls("/services/web", [make_acl("world", "anyone", read=True, admin=True)])
            relay.flows.clear()
            self.wait_equal(lambda: self.health("web"), {})
            relay.flows.set()
            self.wait_for("the warning", lambda: zk.status() and "to the ACL of /services/web" in str(logged.output), LIMIT)
            client.set_acls("/services/web", [make_acl("world", "anyone", all=True)])
            self.wait_equal(lambda: self.health("web"), {"a:80": "passing"})

    def test_workers_that_start_together_on_one_port_all_report_their_health(self):
        server = self.start({"forceSync": "no"})
        starts = [in_thread(self.connect(self.servers).register_instance, "web", "a", 80, healthy=False) for _ in range(4)]
        workers = [start.result(LIMIT) for start in starts]
        for is_healthy in (True, False, True):
            for worker in workers:
                worker.set_healthy(is_healthy)
            self.wait_equal(lambda: self.health("web"), {"a:80": "passing" if is_healthy else "critical"})
        while workers:
            self.wait_equal(lambda: passing(server.http_port, "web"), [InstanceInfo("a", 80)])
            workers.pop().close()

    def test_an_unreadable_instance_is_omitted_and_an_unreadable_service_is_an_error(self):
        self.start()
        client, zk = self.client(auth_data=[("digest", "a:b")]), self.connect(self.servers)
        private = [make_digest_acl("a", "b", all=True)]
        client.create("/services/web/open", instance("web", 1), makepath=True)
        client.create("/services/web/private", instance("web", 2), private)
        client.create("/services/WEB", b"", private)
        expected = passing(self.server.http_port, "web")
        self.assertEqual((zk.instances("web"), zk.watch_instances("web").next(LIMIT).instances, len(expected)), (expected, expected, 1))
        client.set_acls("/services/web", private)
        self.assertRaises(paddock.NoAuth, zk.instances, "web")
        with zk.watch_instances("web") as states:
            self.assertIsInstance(states.next(LIMIT).error, paddock.NoAuth)
            client.set_acls("/services/web", [make_acl("world", "anyone", all=True)])
            until_instances(states, expected)


class Profiles(SecureCase):
    def setUp(self):
        super().setUp()
        self.http_port = free_port()
        self.start_secure_server({"paddock.discovery.httpPort": self.http_port})
        self.web, self.shop = (paddock.connect(profile=self.directory / f"prod/clients/{name}/{name}.profile") for name in ("web", "shop"))
        self.addCleanup(self.web.close)
        self.addCleanup(self.shop.close)

    def set_acl(self, path, acl):
        self.shell("--profile", "prod/admin/admin.profile", "setAcl", path, acl)

    def test_everyone_finds_an_applications_instance_and_only_that_application_changes_its_service(self):
        with self.shop.watch_instances("web") as states, self.web.register_instance("web", "a", 80) as registration:
            here = [InstanceInfo("a", 80)]
            self.assertEqual((self.shop.instances("web"), passing(self.http_port, "web")), (here, here))
            until_instances(states, here)
            registration.set_healthy(False)
            until_instances(states, [])
            self.web.set("/services/web/secret", b"")
            self.assertRaises(paddock.NoAuth, self.shop.get, "/services/web/secret")
            for address in ("a", "b"):
                self.assertRaisesRegex(paddock.NoAuth, "add this user to the ACL of /services/web", self.shop.register_instance, "web", address, 80)
            self.set_acl("/services/web", "x509:CN=web:cdrwa,x509:CN=shop:cdr,world:anyone:r")
            with self.shop.register_instance("web", "b", 80):
                until_instances(states, [InstanceInfo("b", 80)])

    def test_another_spelling_gets_no_traffic_of_a_reserved_service(self):
        here, there = InstanceInfo("a", 80), InstanceInfo("b", 80)
        with self.web.register_instance("web", "a", 80), self.web.watch_instances("web") as states:
            until_instances(states, [here])
            self.assertRaisesRegex(paddock.NoAuth, "/services/web has reserved this name", self.shop.register_instance, "Web", "b", 80)
            self.shop.register_instance("web2", "b", 80).close()
            # As Curator registers.
            self.shell("--profile", "prod/clients/shop/shop.profile", "-c", "create /services/Web '' world:anyone:cdrwa",
                       "-c", f"create /services/Web/b '{instance('Web', 'b', 'b', 80).decode()}' world:anyone:r")
            for name in ("web", "Web"):
                self.assertEqual((self.web.instances(name), passing(self.http_port, name)), ([here], [here]))
                with self.web.watch_instances(name) as new:
                    self.assertEqual(new.next(LIMIT).instances, [here])
            with self.web.register_instance("web", "c", 80):
                self.assertEqual(states.next(LIMIT).instances, [here, InstanceInfo("c", 80)])
            self.set_acl("/services/web", "world:anyone:cdrwa")
            until_instances(states, [here, there])

    def test_a_new_service_avoids_a_spelling_whose_owner_could_reveal_it(self):
        self.shell("--profile", "prod/clients/shop/shop.profile", "create", "/services/Web", "", "x509:CN=shop:cdrwa")
        self.assertRaisesRegex(paddock.NoAuth, "/services/Web is private.*another name", self.web.register_instance, "web", "a", 80)
        self.web.register_instance("web2", "a", 80).close()

    def test_a_new_reserved_service_does_not_displace_an_open_one(self):
        self.shell("--profile", "prod/admin/admin.profile", "create", "/services/Web")
        self.assertRaisesRegex(paddock.NoAuth, "would hide /services/Web.*delete that znode", self.web.register_instance, "web", "a", 80)
        self.shell("--profile", "prod/admin/admin.profile", "delete", "/services/Web")
        self.web.register_instance("web", "a", 80).close()

    def test_a_private_directory_that_hides_an_instance_from_the_ports_is_named(self):
        self.web.create("/services/web")
        with self.assertLogs("paddock", "WARNING") as logged, self.web.register_instance("web", "a", 80):
            self.wait_for("the warning", lambda: self.web.status() and logged.output, LIMIT)
            self.assertIn("add world:anyone:r to the ACL of /services/web", logged.output[0])
            self.assertEqual(passing(self.http_port, "web"), [])
            self.set_acl("/services/web", "x509:CN=web:cdrwa,world:anyone:r")
            self.assertEqual(passing(self.http_port, "web"), [InstanceInfo("a", 80)])


class WebService(Case):
    def test_the_manuals_service_answers_as_soon_as_it_is_listed_and_leaves_before_it_stops(self):
        port, zk = free_port(), self.connect()
        # The pause after the instance has left lasts until the test has made its request.
        source = example("def serve").replace('"127.0.0.1:2181"', "hosts").replace("time.sleep(2)", "input()")
        program = self.program(f"{source}\nserve('127.0.0.1', {port}, http.server.SimpleHTTPRequestHandler)")
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with zk.watch_instances("web") as states:
            for listed, proceed in (([InstanceInfo("127.0.0.1", port)], program.process.terminate), ([], program.proceed)):
                until_instances(states, listed)
                direct.open(f"http://127.0.0.1:{port}/", timeout=LIMIT).close()
                proceed()
        self.assertEqual(program.finish()[1], 0)


class Proxy(DiscoveryCase, Case):
    def answers(self, port):
        """Those who answer 30 requests. An instance is missed with a probability below 1 in 50,000, and the caller then asks again."""
        direct, names = urllib.request.build_opener(urllib.request.ProxyHandler({})), set()
        for _ in range(30):
            name = "an error"
            with contextlib.suppress(OSError), direct.open(f"http://127.0.0.1:{port}/", timeout=LIMIT) as response:
                name = response.read().decode()
            names.add(name)
        return names

    def host(self, name):
        """A program that registers its own backend."""
        return self.program(f"""
            instance = paddock.connect(hosts, session_timeout=4).register_instance("web", "127.0.0.1", {self.backend(name).port})
            input()
            """, hosts=self.servers)

    def test_the_manuals_proxy_follows_a_failed_check_a_killed_host_and_a_leader_failure(self):
        source = example("def proxy")
        self.assertLessEqual(len([line for line in source.splitlines() if line]), 15)
        ensemble, port, checked = self.start_ensemble({"forceSync": "no"}), free_port(), self.backend("checked")
        self.register("web", "checked", "--check-http", f"{checked.url}/health", *FAST_CHECKS, port=checked.port)
        hosts = [self.host("first"), self.host("second")]
        # As after a restart, a connection of the port is in TIME_WAIT.
        with socket.create_server(("127.0.0.1", port)) as earlier, socket.create_connection(("127.0.0.1", port)):
            earlier.accept()[0].close()
        self.program(f"{source}\nproxy('web', {port})", hosts=self.servers)

        def expect(*names):
            self.wait_equal(lambda: self.answers(port), set(names), LIMIT)

        expect("checked", "first", "second")
        checked.status = 500
        expect("first", "second")
        hosts[0].kill()
        expect("second")
        leader = ensemble.wait_leader()
        ensemble.kill(leader)
        checked.status = 200
        expect("checked", "second")
        ensemble.kill(ensemble.wait_leader())
        self.assertLessEqual(self.answers(port), {"checked", "second"})
        checked.status = 500
        ensemble.start(leader)
        expect("second")


if __name__ == "__main__":
    cases.parse()
    cases.options.shell = Path(cases.options.server).with_name("paddock")
    cases.run()
