#!/usr/bin/env python3
"""Hosts that die, and hosts that must not appear dead: agent_hosts.py SERVER --shell PADDOCK DeadHosts|DeadServers|HealthyHosts."""
import re
import signal
import time

from agent_case import PATIENCE_S, AgentCase, Api
from discovery_case import cases, parse
from harness.discovery import SRV, PendingQuery, instance, resolve
from harness.ensemble import Ensemble
from kazoo.security import OPEN_ACL_UNSAFE, make_acl

SOON_DEAD = "--timeout", "3000"
HOUR_MS = 3_600_000
KNOWN = "/services-known"


def blocked_on(api, path):
    return PendingQuery(api.port, f"/v1/{path}?index={api.index(path)}")


def members(api):
    return {member["Name"]: member["Status"] for member in api.ok("GET", "agent/members")}


class DeadHosts(AgentCase):
    def setUp(self):
        super().setUp()
        self.port = Api(self.start({"tickTime": 200, "maxSessionTimeout": 60000, "4lw.commands.whitelist": "*"}).http_port)
        self.zk = self.client()

    def host(self, *flags, name="Host", options=SOON_DEAD, **more):
        agent = self.agent(name, *flags, options=options, **more)
        agent.register("web", Port=80, Tags=["v1"], Check={"TTL": "1h", "Status": "passing"})
        self.wait_for("the copy", lambda: self.zk.exists(f"{KNOWN}/nodes/{name.lower()}") and self.copies("web"), PATIENCE_S)
        return agent

    def copies(self, service):
        return self.zk.exists(f"{KNOWN}/instances/{service}") and self.zk.get_children(f"{KNOWN}/instances/{service}")

    def kill(self, agent):
        agent.kill()
        self.wait_equal(lambda: members(self.port).get(agent.node), 4)

    def test_a_silent_host_turns_critical_everywhere_and_returns(self):
        host, other = self.host(options=()), self.agent("b")
        session = host.session()
        self.assertTrue(host.put("lock", query=f"acquire={session}"))
        owner = self.zk.exists("/services-nodes/host").ephemeralOwner
        self.assertEqual(re.search(rf"sid={owner:#x},.*?to=(\d+)", self.server.words("cons"))[1], "10000")
        self.wait_equal(lambda: members(self.port), {"Host": 1, "b": 1})
        paths = "health/service/web", "health/node/host", "health/state/critical", "agent/members"
        waiting = [blocked_on(api, path) for api in (other, self.port) for path in paths]
        host.process.send_signal(signal.SIGSTOP)
        for query in waiting:
            self.assertRegex(str(query.result()[2]), "Agent not live or unreachable|'Status': 4")
        for api in other, self.port:
            self.assertEqual((api.instances("web", "tag=v1"), api.instances("web", "passing")), ({"Host/web": "critical"}, {}))
            self.assertEqual([(one["Node"], one["CheckID"]) for one in api.ok("GET", "health/state/critical")], [("Host", "serfHealth")])
            self.assertEqual(api.ok("GET", "catalog/services"), {"consul": [], "web": ["v1"]})
            self.assertEqual(list(api.ok("GET", "catalog/node/host")["Services"]), ["web"])
        for path in *paths, "catalog/nodes", "catalog/service/web":
            self.assertEqual(other.ok("GET", path), self.port.ok("GET", path), path)
        self.assertEqual((self.zk.get_children("/services/web"), self.zk.get_children("/services-nodes")), ([], ["b"]))
        self.assertEqual(self.server.metrics()["paddock_discovery_critical_instances"], "1")
        self.wait_equal(lambda: resolve(self.server.dns_port, "web.service.consul").answers, [])
        host.process.send_signal(signal.SIGCONT)
        self.wait_equal(lambda: (other.instances("web"), members(other)), ({"Host/web": "passing"}, {"Host": 1, "b": 1}))

    def test_a_dead_host_outlasts_a_restart_of_the_server_until_force_leave(self):
        host, other = self.host(), self.agent("b")
        host.register("a/b")
        self.wait_for("the copy", lambda: self.copies("%%a%2fb"), PATIENCE_S)
        self.kill(host)
        self.server.kill()
        self.server.start()
        self.wait_for("the agent's return", lambda: other.answers("catalog/services"), PATIENCE_S)
        self.assertEqual([self.port.instances(name) for name in ("web", "a/b")], [{"Host/web": "critical"}, {"Host/a/b": "critical"}])
        index = other.index("health/service/web")
        waiting = [blocked_on(api, "health/service/web") for api in (other, self.port)]
        other.ok("PUT", "agent/force-leave/HOST")
        self.assertEqual([query.result()[2] for query in waiting], [[], []])
        self.assertGreater(self.agent("c").index("health/service/web"), index)
        self.assertEqual(other.ok("GET", "catalog/services"), {"consul": []})
        self.assertNotIn("Host", members(other))
        self.assertIn("No node found", other.call("PUT", "agent/force-leave/host").text)

    def test_catalog_deregister_removes_one_service_of_a_dead_host_or_all_of_it(self):
        host, other = self.host(), self.agent("b")
        other.register("web")
        host.register("web", ID="web@Host-/2")
        host.register("a/b")
        self.wait_for("the copies", lambda: len(self.copies("web")) == 3 and self.copies("%%a%2fb"), PATIENCE_S)
        self.kill(host)
        for api, fields, status, text in ((self.port, {}, 501, "paddock agent"), (other, {"CheckID": "service:web"}, 501, "ServiceID"),
                                          (other, {"Service": "web"}, 400, "Service"), (other, {"Datacenter": "dc2"}, 501, "dc1")):
            response = api.call("PUT", "catalog/deregister", {"Node": "Host"} | fields)
            self.assertEqual((response.status, text in response.text), (status, True), response.text)
        for service, left in ("web", {"web@Host-/2", "a/b"}), ("a/b", {"web@Host-/2"}):
            waiting = [blocked_on(api, "catalog/node/host") for api in (other, self.port)]
            self.assertIs(other.ok("PUT", "catalog/deregister", {"Node": "HOST", "ServiceID": service}), True)
            self.assertEqual([set(query.result()[2]["Services"]) for query in waiting], [left, left])
        for node in "Host", "Host", "b":  # a repetition and a running host change nothing
            self.assertIs(other.ok("PUT", "catalog/deregister", {"Datacenter": "dc1", "Node": node}), True)
            self.assertEqual((self.port.instances("web"), members(other)), ({"b/web": "passing"}, {"b": 1}))

    def test_catalog_deregister_need_not_wait_until_the_host_is_known_to_be_dead(self):
        other, host = self.agent("b"), self.host()
        host.kill()
        self.assertIs(other.ok("PUT", "catalog/deregister", {"Node": "Host"}), True)
        self.wait_equal(lambda: (self.port.instances("web"), members(other)), ({}, {"b": 1}))

    def test_catalog_deregister_says_how_to_remove_an_instance_without_an_agent(self):
        agent = self.agent()
        self.zk.create("/services/web/1", instance("web", 1), makepath=True)
        response = agent.call("PUT", "catalog/deregister", {"Node": "10.0.0.1"})
        self.assertEqual((response.status, "paddock rm /services/NAME/ID" in response.text), (409, True))
        self.assertEqual(self.spawn("rm", [cases.options.shell.resolve(), "-s", self.servers, "rm", "/services/web/1"]).wait(PATIENCE_S), 0)
        self.assertIs(agent.ok("PUT", "catalog/deregister", {"Node": "10.0.0.1"}), True)

    def test_catalog_deregister_does_not_confirm_the_removal_of_a_dead_hosts_instance_that_its_agent_did_not_register(self):
        host, other = self.host(), self.agent("b")
        self.zk.create("/services/db/1", b'{"name": "db", "id": "1", "address": "Host", "port": 5432}', makepath=True)
        self.kill(host)
        for service, status in ("1", 409), ("unknown", 200), ("web", 200), ("web", 200):
            self.assertEqual(other.call("PUT", "catalog/deregister", {"Node": "Host", "ServiceID": service}).status, status, service)
        self.assertEqual(list(self.port.ok("GET", "catalog/node/host")["Services"]), ["1"])

    def test_a_clean_stop_and_a_deregistration_leave_nothing_and_never_look_like_a_failure(self):
        host, other = self.host(options=()), self.agent("b")
        for number in range(200):
            host.register("many", ID=f"many{number}")
        for change, name in (lambda: host.ok("PUT", "agent/service/deregister/web"), "web"), (host.process.terminate, "many"):
            waiting = [blocked_on(api, f"health/service/{name}") for api in (other, self.port)]
            change()
            self.assertEqual([query.result()[2] for query in waiting], [[], []])
        self.assertEqual(host.process.wait(PATIENCE_S), 0)
        self.assertEqual((members(other), self.copies("web"), self.copies("many")), ({"b": 1}, [], []))

    def test_a_host_that_returns_with_other_services_or_a_new_data_directory_drops_the_old_ones(self):
        host = self.host()
        self.kill(host)
        host.command[host.command.index("--data-dir") + 1] = self.directory / "new"
        host.start().register("db")
        self.wait_equal(lambda: self.port.ok("GET", "catalog/services"), {"consul": [], "db": []})
        self.assertEqual(members(self.port), {"Host": 1})

    def test_a_running_host_restores_its_copies_after_force_leave(self):
        host = self.host()
        index = self.zk.exists(f"{KNOWN}/instances/web").pzxid
        host.ok("PUT", "agent/force-leave/host")
        self.wait_for("the copy", lambda: self.zk.exists(f"{KNOWN}/instances/web").pzxid > index and self.copies("web"), PATIENCE_S)
        host.ok("PUT", "agent/check/warn/service:web")
        self.wait_for("the status", lambda: b"warning" in self.zk.get(f"{KNOWN}/instances/web/{self.copies('web')[0]}")[0], PATIENCE_S)
        self.kill(host)
        self.assertEqual([check["Status"] for check in self.port.ok("GET", "health/node/host")], ["critical", "warning"])

    def sweep(self, name):
        """Starts an agent that finds a sweep overdue."""
        if self.zk.exists(f"{KNOWN}/sweep"):
            self.zk.delete(f"{KNOWN}/sweep")
        return self.agent(name)

    def test_a_dead_host_is_removed_after_72_hours_and_its_return_restarts_them(self):
        hosts = {name: self.host(name=name) for name in ("old", "recent", "returning")}
        self.wait_equal(lambda: len(self.copies("web")), 3)
        for host in hosts.values():
            host.kill()
        self.wait_equal(lambda: set(members(self.port).values()), {4})
        self.sweep("a")
        for name, hours in ("old", 72), ("recent", 71), ("returning", 72):
            mark = f"{KNOWN}/nodes/{name}/failed"
            self.wait_for("the mark", lambda mark=mark: self.zk.exists(mark), PATIENCE_S)
            self.zk.set(mark, b"%d" % (int(self.zk.get(mark)[0]) - hours * HOUR_MS))
        hosts["returning"].start()
        self.wait_equal(lambda: self.zk.exists(mark), None)
        self.kill(hosts["returning"])
        self.sweep("b")
        self.wait_for("the new mark", lambda: self.zk.exists(mark) and "old" not in members(self.port), PATIENCE_S)
        self.assertEqual(self.port.instances("web"), {"recent/web": "critical", "returning/web": "critical"})

    def test_an_acl_of_the_service_hides_its_dead_instances(self):
        host, other = self.host("--digest", "app", environment={"PADDOCK_PASSWORD": "secret"}), self.agent("b")
        self.kill(host)
        self.assertEqual(other.instances("web"), {"Host/web": "critical"})
        self.assertEqual(other.call("PUT", "agent/force-leave/host").status, 403)
        for body in {"Node": "Host"}, {"Node": "Host", "ServiceID": "web"}:
            self.assertEqual(other.call("PUT", "catalog/deregister", body).status, 403)
        self.client(auth_data=[("digest", "app:secret")]).set_acls("/services/web", [make_acl("auth", "", all=True)])
        self.assertEqual([api.instances("web") for api in (other, self.port)], [{}, {}])

    def test_an_agent_that_may_not_store_copies_serves_and_says_what_to_allow(self):
        for path in "/services", "/services-nodes":
            self.zk.create(path)
        self.zk.set_acls("/", [make_acl("world", "anyone", read=True, admin=True)])
        host = self.agent("Host", options=SOON_DEAD)
        host.register("web")
        self.wait_for("the message", lambda: f"{KNOWN}: the server rejects a write: NoAuth" in host.process.log.read_text(), PATIENCE_S)
        self.wait_equal(lambda: host.instances("web"), {"Host/web": "passing"})
        self.zk.set_acls("/", OPEN_ACL_UNSAFE)
        self.zk.create(KNOWN)
        self.zk.set_acls("/", [make_acl("world", "anyone", read=True)])
        self.wait_for("the copy", lambda: self.copies("web"), PATIENCE_S)

    def restart(self, settings):
        self.zk.stop()
        self.server.kill()
        self.server.settings.update(settings)
        self.server.start()

    def test_an_agent_with_one_connection_names_the_limit_and_recovers(self):
        self.restart({"maxClientCnxns": 2})
        occupant = self.client()
        host = self.agent("Host", options=SOON_DEAD, connected=False)
        host.register("web")
        self.wait_for("the message", lambda: "Check maxClientCnxns" in host.process.log.read_text(), PATIENCE_S)
        occupant.stop()
        self.wait_for("the second connection", lambda: host.answers("catalog/services"), PATIENCE_S)
        self.wait_equal(lambda: self.port.instances("web"), {"Host/web": "passing"})

    def test_an_agent_whose_copies_exceed_a_quota_serves_and_says_what_to_raise(self):
        self.restart({"enforceQuota": "true"})
        self.zk = self.client()
        self.zk.create(KNOWN)
        limits = f"/zookeeper/quota{KNOWN}/zookeeper_limits"
        self.zk.create(limits, b"count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=1", makepath=True)
        self.zk.create(f"/zookeeper/quota{KNOWN}/zookeeper_stats", b"count=0,bytes=0")
        host = self.agent("Host", options=SOON_DEAD)
        host.register("web")
        self.wait_for("the message", lambda: "Raise the quota" in host.process.log.read_text(), PATIENCE_S)
        self.wait_equal(lambda: self.port.instances("web"), {"Host/web": "passing"})
        self.zk.set(limits, b"count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=100")
        self.wait_for("the copy", lambda: self.copies("web"), PATIENCE_S)


class DeadServers(AgentCase):
    def expect(self, server, alive):
        ports = {number: int(server.settings[f"server.{number}"].split(":")[1]) for number in (1, 2, 3)}
        self.wait_equal(lambda: {one["Name"]: one["Status"] for one in self.get("agent/members?wan=1", server)[1]},
                        {f"127.0.0.1-{port}.dc1": 1 if number in alive else 4 for number, port in ports.items()})
        self.wait_equal(lambda: {port for port, _ in resolve(server.dns_port, "consul.service.consul", SRV).answers},
                        {ports[number] for number in alive})
        self.assertEqual(len(self.get("status/peers", server)[1]), 3)

    def test_a_dead_leader_leaves_the_dns_of_all_servers_and_returns(self):
        ensemble = self.start_ensemble()
        dead = ensemble.wait_leader()
        ensemble.kill(dead)
        alive = {1, 2, 3} - {dead}
        for number in alive:
            self.expect(ensemble[number], alive)
        ensemble.start(dead)
        for member in ensemble:
            self.expect(member, {1, 2, 3})

    def test_a_hung_follower_leaves_before_its_sync_limit_under_a_leader_without_discovery_ports(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"paddock.idlePollUs": 0, "syncLimit": 3000})
        self.addCleanup(ensemble.kill)
        leader = ensemble.start().wait_leader()
        asked, hung = (member for member in ensemble if member.number != leader)
        asked.kill()
        ensemble.start(self.add_ports(asked).number)
        self.expect(asked, {1, 2, 3})
        hung.pause()
        self.expect(asked, {leader, asked.number})
        hung.resume()
        self.expect(asked, {1, 2, 3})


class HealthyHosts(AgentCase):
    def test_no_fault_of_one_server_removes_an_instance_or_ends_a_lock(self):
        ensemble = self.start_ensemble({"tickTime": 2000, "syncLimit": 5, "initLimit": 10, "paddock.leaderStallMs": 1500})
        agent, zk = self.agent(), self.client()
        agent.register("web")
        self.register("web", "plain")
        self.wait_equal(lambda: len(agent.instances("web", "passing")), 2)
        session = agent.session()
        self.assertTrue(agent.put("lock", query=f"acquire={session}"))
        paths = "/services/web", "/services-nodes"
        zk.sync("/")
        before = [zk.exists(path).pzxid for path in paths]
        owners = [zk.exists(f"/services/web/{name}").ephemeralOwner for name in zk.get_children("/services/web")]
        for owner in owners:
            connections = {member: member.words("cons") for member in ensemble}
            member = next(member for member, text in connections.items() if f"sid={owner:#x}," in text)
            self.assertRegex(connections[member], rf"sid={owner:#x},.*to=10000,")
            member.pause()
            time.sleep(14)  # longer than the session would last
            member.resume()
            ensemble.wait_serving()
        leader = ensemble.wait_leader()
        self.kill_leader(ensemble)
        ensemble.start(leader)
        for member in ensemble:
            member.terminate()
            ensemble.start(member.number)
        self.wait_for("the agent's return", lambda: agent.answers("kv/lock"), PATIENCE_S)
        zk = self.client()
        zk.sync("/")
        self.assertEqual([zk.exists(path).pzxid for path in paths], before)
        self.assertEqual(agent.holder("lock"), session)


if __name__ == "__main__":
    parse()
    cases.run()
