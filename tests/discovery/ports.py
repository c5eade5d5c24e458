#!/usr/bin/env python3
"""The HTTP and DNS ports of service discovery, with no other program: ports.py SERVER --shell PADDOCK [test names]."""
import socket
import struct

from discovery_case import DiscoveryCase, cases, parse
from harness import discovery
from harness.discovery import (
    AAAA,
    NOERROR,
    NXDOMAIN,
    SERVFAIL,
    SRV,
    PendingQuery,
    instance,
    resolve,
)
from harness.http import ask
from kazoo.retry import KazooRetry
from kazoo.security import OPEN_ACL_UNSAFE, make_digest_acl

SPRING = "org.springframework.cloud.zookeeper.discovery.ZookeeperInstance"


class Case(DiscoveryCase):
    def metric(self, name, server=None):
        return int((server or self.server).metrics()[f"paddock_discovery_{name}"])

    def block(self, path, index, server=None):
        """A query that the server holds."""
        server = server or self.server
        before = self.metric("waiting_queries", server)
        query = PendingQuery(server.http_port, f"/v1/{path}{'&' if '?' in path else '?'}index={index}&wait=5m")
        self.addCleanup(query.close)
        self.wait_equal(lambda: self.metric("waiting_queries", server), before + 1)
        return query

    def addresses(self, name, server=None):
        return sorted(resolve((server or self.server).dns_port, f"{name}.service.consul").answers)


class OneServer(Case):
    def test_instances_of_all_writers_appear_alike(self):
        self.start()
        client = self.client()
        spring = {"@class": SPRING, "id": "web", "name": "web", "metadata": {"instance_status": "UP", "tags": "v2,blue"}}
        client.create("/services/web/curator", instance("web", "curator", "10.0.0.1"), ephemeral=True, makepath=True)
        client.create("/services/web/spring", instance("web", "spring", "10.0.0.2", payload=spring), ephemeral=True)
        client.create("/services/web/off", instance("web", "off", "10.0.0.3", enabled=False))
        self.register("web", "shell", "--tag", "v2", "--meta", "zone=b", address="2001:db8::4", port=81)
        self.wait_equal(lambda: self.health("web"), {"curator": "passing", "spring": "passing", "shell": "passing", "off": "critical"})
        self.assertEqual(sorted(self.health("WEB", query="passing&tag=V2")), ["shell", "spring"])
        self.assertEqual(self.get("catalog/services")[1], {"consul": [], "web": ["blue", "v2"]})
        entry = self.get("catalog/service/web")[1][2]
        self.assertEqual((entry["ServiceAddress"], entry["ServicePort"], entry["ServiceMeta"]), ("2001:db8::4", 81, {"zone": "b"}))
        self.assertEqual([check["ServiceID"] for check in self.get("health/state/critical")[1]], ["off"])
        self.assertEqual(len(self.get("health/checks/web")[1]), 4)
        self.assertEqual(len(self.get("catalog/nodes")[1]), 4)
        self.assertEqual(self.get("agent/self")[1]["Config"]["Datacenter"], "dc1")
        self.assertEqual(self.get("status/peers")[1], [self.get("status/leader")[1]])
        self.wait_equal(lambda: resolve(self.server.dns_port, "v2.web.service.dc1.consul", AAAA).answers, ["2001:db8::4"])
        self.assertEqual(self.addresses("web"), ["10.0.0.1", "10.0.0.2"])
        response = resolve(self.server.dns_port, "_web._blue.service.consul", SRV)
        self.assertEqual(response.answers, [(8080, "0a000002.addr.dc1.consul")])
        self.assertEqual(response.additional, {"0a000002.addr.dc1.consul": "10.0.0.2"})

        client.stop()
        self.assertEqual(sorted(self.health("web")), ["off", "shell"])
        self.wait_equal(lambda: self.addresses("web"), [])

    def test_a_blocking_query_returns_with_the_change_of_its_own_service(self):
        self.start()
        client = self.client()
        query = self.block("health/service/web", self.get("health/service/web")[0])
        client.create("/services/other/1", instance("other", 1), makepath=True)
        transaction = client.transaction()
        transaction.create("/services/web")
        transaction.create("/services/web/1", instance("web", 1))
        transaction.commit()
        _, created, entries = query.result()
        self.assertEqual((created, len(entries)), (client.exists("/services/web/1").czxid, 1))

        query = self.block("health/service/web", created)
        client.delete("/services/web", recursive=True)
        _, removed, entries = query.result()
        self.assertEqual(entries, [])
        self.assertGreater(removed, created)
        self.assertEqual(self.get(f"health/service/web?index={removed}&wait=10ms"), (removed, []))
        client.stop()
        self.server.terminate()
        self.server.start()
        self.assertGreaterEqual(self.get("health/service/web")[0], removed)

    def test_only_what_an_anonymous_client_may_read_is_shown(self):
        self.start()
        client = self.client(auth_data=[("digest", "a:b")])
        private = [make_digest_acl("a", "b", all=True)]
        client.create("/services/web/open", instance("web", "open"), makepath=True)
        client.create("/services/web/secret", instance("web", "secret", "10.9.9.9", payload={"tags": ["hidden"]}), acl=private)
        self.assertEqual(self.get("catalog/services")[1]["web"], [])
        for path in ("/services/web/open", "/services/web", "/services"):
            index = self.get("health/service/web")[0]
            query = self.block("health/service/web", index)
            client.set_acls(path, private)
            self.assertEqual(query.result()[2], [])
            self.assertEqual(self.get("health/state/any")[1], [])
            self.wait_equal(lambda: self.addresses("web"), [])
            client.set_acls(path, OPEN_ACL_UNSAFE)
            self.assertEqual(self.health("web"), {"open": "passing"})

    def test_a_server_that_requires_a_login_shows_nothing(self):
        self.start({"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"})
        self.client(auth_data=[("digest", "a:b")]).create("/services/web/1", instance("web", 1), makepath=True)
        self.assertEqual(self.health("web"), {})
        self.server.wait_logged("event=discovery_empty")

    def test_malformed_instances_are_skipped_and_text_stays_text(self):
        self.start({"paddock.discovery.basePath": "/a/b/", "paddock.discovery.domain": "Example.Test."})
        client = self.client()
        name, tag = 'w"e\\b.ü <i>', 'a"\\\n\0 é.x'
        client.create(f"/a/b/{name}/good", instance(name, 1, payload={"tags": [tag], "meta": {tag: tag}}), makepath=True)
        broken = [b"", b"\xff", b"[" * 200_000, instance(name, 2, port=70000), instance(name, 3, None), b" " * 900_000]
        for number, data in enumerate(broken):
            client.create(f"/a/b/{name}/{number}", data)
        self.assertEqual(self.get("catalog/services")[1][name], [tag])
        self.assertEqual(self.metric("skipped_instances"), len(broken))
        self.server.wait_logged('event=discovery_instance_skipped .*/4" reason="it has no address"')
        self.wait_equal(lambda: resolve(self.server.dns_port, [tag, name, "service", "example", "test"]).answers, ["10.0.0.1"])

    def test_everything_else_is_refused_with_a_reason(self):
        self.start()
        for method, path, status, text in (
                ("GET", "/v1/kv/a", 501, "/v1/health/service/NAME"), ("PUT", "/v1/agent/service/register", 501, "paddock service register"),
                ("PUT", "/v1/session/create", 501, "paddock agent"), ("GET", "/v1/health/connect/a", 501, "supported"), ("GET", "/ui", 404, ""),
                ("DELETE", "/v1/catalog/services", 405, "supported"), ("GET", "/v1/catalog/services?wait=5", 400, "unit"),
                ("GET", "/v1/health/service/a?filter=x", 400, "filter"), ("GET", "/v1/catalog/services?dc=dc2", 500, "dc1"),
                ("GET", "/v1/" + "x" * 20_000, 431, "")):
            response = ask(self.server.http_port, path, method)
            self.assertEqual(response.status, status, path[:50])
            self.assertIn(text, response.text)
        address = ("127.0.0.1", self.server.dns_port)
        self.assertEqual(resolve(self.server.dns_port, "example.test").code, SERVFAIL)
        for query in (discovery.dns_query("a.consul", 1)[:-3], discovery.dns_query("a.consul", 1) + bytes(5000)):
            self.assertEqual(discovery.exchange_udp(address, query).code, discovery.FORMERR)
        with socket.create_connection(address, 30) as connection:
            connection.sendall(struct.pack(">H", 60_000))
            self.assertEqual(connection.recv(1), b"")

    def test_waiting_queries_are_bounded_and_a_client_that_leaves_frees_its_place(self):
        self.start({"paddock.discovery.maxWaitingQueries": 2})
        index = self.get("catalog/services")[0]
        first, second = (self.block("catalog/services", index) for _ in range(2))
        status, _, text = PendingQuery(self.server.http_port, f"/v1/catalog/services?index={index}").result()
        self.assertEqual((status, "maxWaitingQueries" in text), (429, True))
        self.assertEqual(self.get("catalog/services")[0], index)
        first.close()
        self.wait_equal(lambda: self.metric("waiting_queries"), 1)
        third = self.block("catalog/services", index)
        self.client().create("/services/web/1", instance("web", 1), makepath=True)
        self.assertEqual([query.result()[2]["web"] for query in (second, third)], [[], []])

    def test_a_response_that_does_not_fit_is_marked_as_truncated(self):
        self.start({"paddock.discovery.address": "0.0.0.0"})
        client, port = self.client(), self.server.dns_port
        client.ensure_path("/services/web")
        transaction = client.transaction()
        for number in range(100):
            transaction.create(f"/services/web/{number}", instance("web", number, f"10.0.1.{number}"))
        transaction.commit()
        self.wait_equal(lambda: len(resolve(port, "web.service.consul", tcp=True).answers), 100)
        for kind, edns, is_complete in ((1, None, False), (1, 1232, False), (1, 4096, True), (SRV, 4096, False), (SRV, 8192, True)):
            response = resolve(port, "web.service.consul", kind, edns)
            self.assertEqual((response.is_truncated, len(set(response.answers)) == 100), (not is_complete, is_complete))
            self.assertLessEqual(response.size, edns or 512)
        self.assertEqual(len(resolve(port, "web.service.consul", SRV, tcp=True).additional), 100)
        self.assertEqual([resolve(port, name).code for name in ("service.consul", "none.service.consul")], [NOERROR, NXDOMAIN])
        # A wildcard socket would answer from 127.0.0.1.
        self.assertTrue(discovery.exchange_udp(("127.0.0.2", port), discovery.dns_query("web.service.consul", 1)).answers)

    def test_a_resolver_gets_no_more_records_than_bind_accepts(self):
        self.start()
        client, port = self.client(), self.server.dns_port
        client.ensure_path("/services/web")
        transaction = client.transaction()
        for number in range(150):
            transaction.create(f"/services/web/{number}", instance("web", number, f"10.0.1.{number}"))
        transaction.commit()
        self.wait_equal(lambda: len(resolve(port, "web.service.consul", tcp=True).answers), 150)
        for kind, tcp in ((1, False), (1, True), (SRV, False), (SRV, True)):
            for as_resolver, count in ((True, 100), (False, 150)):
                response = resolve(port, "web.service.consul", kind, 8192, tcp, as_resolver)
                self.assertEqual((len(set(response.answers)), response.is_truncated), (count, False))

    def test_host_names_in_the_zone_are_followed(self):
        self.start()
        client, port = self.client(), self.server.dns_port
        for name, address in (("web", "10.0.0.1"), ("alias", "Web.service.consul."), ("outer", "alias.service.dc1.consul")):
            client.create(f"/services/{name}/1", instance(name, 1, address), makepath=True)
        self.wait_equal(lambda: resolve(port, "outer.service.consul").answers, ["alias.service.dc1.consul", "web.service.consul", "10.0.0.1"])
        response = resolve(port, "_outer._tcp.consul", SRV)
        self.assertEqual(response.answers, [(8080, "alias.service.dc1.consul")])
        self.assertEqual(response.additional, {"alias.service.dc1.consul": "web.service.consul", "web.service.consul": "10.0.0.1"})

    def test_the_ports_are_off_by_default_and_wrong_settings_stop_the_start(self):
        server = self.make_server().start()
        self.assertEqual([name for name in server.metrics() if "discovery" in name], [])
        server.kill()
        port = server.port
        for key, value in (("basePath", "services"), ("basePath", "/"), ("httpPort", 70000), ("dnsPort", port), ("datacenter", "a.b"),
                           ("maxStaleMs", 5)):
            server = self.make_server({f"paddock.discovery.{key}": value, "clientPort": port}).start(wait=False)
            self.assertNotEqual(server.wait(60), 0)
            self.assertIn(f"paddock.discovery.{key}", server.log_tail(3))


class ThreeServers(Case):
    def test_indexes_are_comparable_and_queries_outlast_the_leader(self):
        ensemble = self.start_ensemble()
        leader = ensemble.wait_leader()
        survivors = [member for member in ensemble if member.number != leader]
        client = self.client(f"127.0.0.1:{survivors[0].port}")
        client.create("/services/web/1", instance("web", 1), makepath=True)
        index, entries = self.get("health/service/web", survivors[0])
        self.assertEqual([self.get("health/service/web?consistent", member) for member in ensemble], [(index, entries)] * 3)
        self.assertEqual(len(self.get("status/peers", survivors[0])[1]), 3)
        for member in ensemble:
            own = self.get("agent/self", member)[1]
            is_named = f"{own['Member']['Addr']}:{own['Member']['Tags']['port']}" == self.get("status/leader", member)[1]
            self.assertEqual([is_named, own["Stats"]["consul"]["leader"] == "true"], [member.number == leader] * 2)

        queries = [self.block("health/service/web?stale", index, member) for member in survivors]
        ensemble.kill(leader)
        ensemble.wait_leader()
        changed = KazooRetry(max_tries=20)(client.set, "/services/web/1", instance("web", 1, "10.0.0.2")).mzxid
        for query in queries:
            _, index, entries = query.result()
            self.assertEqual(entries[0]["Service"]["Address"], "10.0.0.2")
            self.assertLessEqual(index, changed)
        ensemble.start(leader)
        self.assertEqual(self.get("health/service/web", ensemble[leader])[0], changed)

        client.stop()
        ensemble.kill(*[member.number for member in survivors])
        alone = ensemble[leader]
        self.wait_equal(lambda: self.get("status/leader", alone)[1], "")
        response = ask(alone.http_port, "/v1/health/service/web?stale")
        self.assertEqual((len(response.json()), response.headers["X-Consul-KnownLeader"]), (1, "false"))
        self.assertEqual(self.addresses("web", alone), ["10.0.0.2"])
        # After a restart without a quorum it cannot know whether its data is complete.
        alone.kill()
        alone.start().wait_listening(("127.0.0.1", alone.http_port))
        self.assertEqual(resolve(alone.dns_port, "web.service.consul").code, SERVFAIL)

    def test_a_server_without_a_quorum_stops_serving_at_the_age_limit(self):
        # With these limits the server keeps its leader throughout, as it does at first when it is cut off.
        ensemble = self.start_ensemble({"paddock.discovery.maxStaleMs": 3000, "syncLimit": 1000})
        leader = ensemble.wait_leader()
        alone = next(member for member in ensemble if member.number != leader)
        others = [member for member in ensemble if member is not alone]
        client = self.client(f"127.0.0.1:{alone.port}")
        client.create("/services/web/1", instance("web", 1), makepath=True)
        client.stop()
        self.wait_equal(lambda: self.addresses("web", alone), ["10.0.0.1"])
        for member in others:
            member.pause()
        try:
            self.wait_equal(lambda: resolve(alone.dns_port, "web.service.consul").code, SERVFAIL)
            self.assertGreaterEqual(self.metric("age_ms", alone), 3000)
        finally:
            for member in others:
                member.resume()
        self.wait_equal(lambda: self.addresses("web", alone), ["10.0.0.1"])


if __name__ == "__main__":
    parse()
    cases.run()
