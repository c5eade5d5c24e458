#!/usr/bin/env python3
"""Unchanged clients of Consul work through kills of the leader and of an agent:
agent_clients.py SERVER --shell PADDOCK ConsulCommands|ConsulTemplate|Spring|Patroni|Terraform|Vault.

The clients come from scripts/fetch-peer. If one cannot be had, the exit code is 77.
"""
import json
import os
import shutil
from pathlib import Path

from agent_case import PATIENCE_S, AgentCase, Api, consul_program
from discovery_case import cases, parse
from harness.etcd import end_process, fetch, run, skip
from harness.http import ask
from harness.patroni import Node, require_patroni
from harness.servers import free_port

SHORT_SESSION = "--timeout", "15000"


class ClientCase(AgentCase):
    def setUp(self):
        super().setUp()
        self.ensemble = self.start_ensemble()
        self.first, self.second = (self.agent(name, options=SHORT_SESSION) for name in "ab")

    def eventually(self, read, expected):
        self.wait_equal(read, expected, PATIENCE_S)

    def fail_over(self):
        self.kill_leader(self.ensemble)
        self.eventually(lambda: self.first.answers("session/list") and self.second.answers("session/list"), True)


class ConsulCommands(ClientCase):
    require = staticmethod(consul_program)

    @staticmethod
    def command(agent, name, *words):
        return [consul_program(), *name.split(), f"-http-addr=127.0.0.1:{agent.port}", *words]

    def consul(self, agent, name, *words, **options):
        return run(*self.command(agent, name, *words), **options)

    def test_members_maint_and_reload(self):
        self.first.register("web")
        self.eventually(lambda: [line.split()[:4] for line in self.consul(self.second, "members").splitlines()[1:]],
                        [[name, "127.0.0.1:0", "alive", "client"] for name in "ab"])
        self.assertEqual(len(self.consul(self.second, "catalog nodes", "-detailed").splitlines()), 3)
        self.consul(self.first, "maint", "-enable", "-reason=reboot")
        self.consul(self.first, "reload")
        self.assertIn("reboot", self.consul(self.first, "maint"))
        self.eventually(lambda: self.second.instances("web"), {"a/web": "critical"})
        self.assertEqual(self.consul(self.second, "catalog services", "-node=a"), "web\n")
        self.consul(self.first, "maint", "-disable")
        self.eventually(lambda: self.second.instances("web"), {"a/web": "passing"})

    def test_leave_and_force_leave(self):
        def members():
            return [line.split()[:3:2] for line in self.consul(self.first, "members").splitlines()[1:]]
        dying = self.agent("c", options=("--timeout", "2000"))
        dying.register("web")
        self.eventually(lambda: len(members()), 3)
        dying.kill()
        self.consul(self.second, "leave")
        self.eventually(members, [["a", "alive"], ["c", "failed"]])
        self.consul(self.first, "force-leave", "-prune", "c")
        self.assertEqual(members(), [["a", "alive"]])

    def test_info(self):
        self.first.register("web", Check={"TTL": "1h"})
        self.assertIn("agent:\n\tcheck_monitors = 0\n\tcheck_ttls = 1\n\tchecks = 1\n\tservices = 1\nbuild:\n", self.consul(self.first, "info"))
        self.assertIn("\tserver = true\n", self.consul(Api(self.ensemble[1].http_port), "info"))

    def test_kv_and_services(self):
        keys = [{"key": key, "flags": 3, "value": "eA=="} for key in ("app/", "app/a", "app/a/b", "app/ü 100%")]
        self.consul(self.first, "kv import", "-", stdin=json.dumps(keys))
        self.consul(self.first, "services register", "-name=web", "-port=80", "-tag=v1", "-meta=zone=b")
        (self.directory / "db.hcl").write_text('service { name = "db"\n check { ttl = "1h"\n status = "passing" } }\n')
        self.consul(self.first, "services register", self.directory / "db.hcl")
        self.fail_over()
        self.first.kill()
        self.assertEqual(json.loads(self.consul(self.second, "kv export", "app/")), keys)
        self.first.start()
        self.consul(self.first, "kv put", "-cas", f"-modify-index={self.second.entry('app/a')['ModifyIndex']}", "app/a", "new")
        self.assertEqual(self.consul(self.second, "kv get", "app/a"), "new\n")
        self.assertEqual(self.consul(self.second, "kv get", "-keys"), "app/\n")
        self.consul(self.second, "kv delete", "-recurse", "app")
        self.assertEqual(self.consul(self.first, "kv get", "-recurse"), "")
        self.eventually(lambda: self.consul(self.second, "catalog services").split(), ["consul", "db", "web"])
        self.consul(self.first, "services deregister", "-id=web")
        self.eventually(lambda: self.consul(self.second, "catalog services").split(), ["consul", "db"])

    def test_lock_and_semaphore(self):
        journal = self.directory / "journal"
        journal.touch()

        def contend(agent, prefix, *flags):
            name = f"{prefix}-{agent.node}"
            # The loop ends with the test, whatever becomes of its parent.
            script = f"trap 'echo end {name} >> journal; exit' TERM; echo start {name} >> journal; while [ -e journal ]; do sleep 0.1; done"
            return self.spawn(name, self.command(agent, "lock", *flags, prefix, script))

        def events(prefix):
            return [line.replace(f"{prefix}-", "") for line in journal.read_text().splitlines() if prefix in line]
        self.addCleanup(journal.unlink)
        contend(self.first, "lock", "-monitor-retry=10")
        self.eventually(lambda: events("lock"), ["start a"])
        successor = contend(self.second, "lock")
        for agent in self.first, self.second:
            contend(agent, "semaphore", "-n=2", "-monitor-retry=10")
        self.eventually(lambda: sorted(events("semaphore")), ["start a", "start b"])
        holder = self.second.holder("lock/.lock")
        self.fail_over()
        self.eventually(lambda: self.first.answers("kv/lock/.lock") and self.first.holder("lock/.lock"), holder)
        self.assertEqual(events("lock"), ["start a"])
        self.first.kill()
        self.eventually(lambda: events("lock"), ["start a", "end a", "start b"])
        successor.terminate()
        successor.wait(PATIENCE_S)
        self.assertIsNone(self.second.holder("lock/.lock"))


class ConsulTemplate(ClientCase):
    @staticmethod
    def require():
        return fetch("consul-template", "0.39.1") / "consul-template"

    def test_a_template_follows_keys_and_services(self):
        output = self.directory / "output"
        output.touch()
        (self.directory / "template").write_text('{{keyOrDefault "app/mode" "none"}}{{range tree "app/flags"}} {{.Key}}={{.Value}}{{end}}'
                                                 '{{range service "web"}} {{.Node}}:{{.Port}}{{end}}')
        self.spawn("consul-template", [self.require(), f"-consul-addr=127.0.0.1:{self.second.port}", "-template=template:output",
                                       "-consul-retry-max-backoff=1s", "-consul-retry-attempts=0"])
        self.eventually(output.read_text, "none")
        self.first.put("app/mode", "on")
        self.first.put("app/flags/x/y", "1")
        for agent in self.first, self.second:
            agent.register("web", Port=80, Check={"TTL": "1h", "Status": "passing"})
        self.eventually(output.read_text, "on x/y=1 a:80 b:80")
        self.fail_over()
        self.first.ok("DELETE", "kv/app/flags?recurse")
        self.eventually(output.read_text, "on a:80 b:80")
        self.second.kill()
        self.first.ok("DELETE", "kv/app/mode")
        self.second.start()
        self.first.kill()
        self.eventually(output.read_text, "none b:80")


class Spring(ClientCase):
    @staticmethod
    def require():
        if not shutil.which("javac"):
            skip("this test needs a JDK")
        return fetch("spring-consul", "4.3.0")

    def start_application(self, agent, *settings):
        """Returns a function that reads what the application sees: its setting, and the ports of the healthy instances."""
        port = free_port()
        process = self.spawn(f"spring-{agent.node}", [
            "java", "-Xmx200m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{self.require()}/*:.", "shop.SpringShop",
            f"--server.port={port}", "--server.address=127.0.0.1", "--spring.application.name=shop", "--spring.config.import=consul:",
            *(f"--spring.cloud.consul.{one}" for one in (
                "host=127.0.0.1", f"port={agent.port}", "discovery.hostname=127.0.0.1", "discovery.ip-address=127.0.0.1",
                "discovery.instance-id=shop", "discovery.query-passing=true", "config.watch.wait-time=2", *settings))])

        def view():
            self.assertIsNone(process.poll(), process.log.read_text()[-3000:])
            try:
                return ask(port, "/view").text
            except OSError:
                return None
        return port, process, view

    def test_registration_discovery_and_configuration(self):
        run("javac", "-proc:none", "-cp", f"{self.require()}/*", "-d", self.directory, Path(__file__).with_name("SpringShop.java"))
        self.first.put("config/shop/greeting", "hello")
        probed, _, view = self.start_application(self.first, "discovery.health-check-path=/health", "discovery.health-check-interval=1s")
        beating, process, other_view = self.start_application(self.second, "discovery.heartbeat.enabled=true", "discovery.heartbeat.ttl=10s")
        both = sorted([probed, beating])
        self.eventually(lambda: (view(), other_view()), (f"hello {both}",) * 2)
        self.fail_over()
        self.second.put("config/shop/greeting", "welcome")
        self.eventually(view, f"welcome {both}")
        self.second.kill()
        self.eventually(view, f"welcome [{probed}]")
        self.second.start()
        self.eventually(lambda: (view(), other_view()), (f"welcome {both}",) * 2)
        process.terminate()
        self.eventually(lambda: self.second.ok("GET", "agent/services"), {})


class Patroni(ClientCase):
    require = staticmethod(require_patroni)

    def start_node(self, agent):
        node = Node(self.directory, agent.node, {"consul": {"host": f"127.0.0.1:{agent.port}", "register_service": True}})
        self.addCleanup(end_process, node.process)
        return node

    def assert_replicates(self, primary, replica, order):
        self.eventually(lambda: (primary.has_role("primary"), replica.has_role("replica")), (True, True))
        self.wait_for("a write", lambda: primary.sql(f"create table if not exists order_{order} as select {order}"), PATIENCE_S)
        self.eventually(lambda: replica.sql(f"table order_{order}"), str(order))

    def test_the_primary_moves_when_its_agent_is_killed(self):
        first = self.start_node(self.first)
        self.eventually(lambda: first.has_role("primary"), True)
        second = self.start_node(self.second)
        self.assert_replicates(first, second, 1)
        self.fail_over()
        self.assert_replicates(first, second, 2)
        self.first.kill()
        self.eventually(lambda: second.sql("select pg_is_in_recovery()"), "f")
        self.assertNotEqual(first.sql("select pg_is_in_recovery()"), "f")
        self.assertEqual(self.second.entry("service/shop/leader")["Value"], b"b")
        self.eventually(lambda: self.second.instances("shop", "passing&tag=primary"), {"b/shop/b": "passing"})
        self.first.start()
        self.assert_replicates(second, first, 3)


class Terraform(ClientCase):
    @staticmethod
    def require():
        return fetch("terraform", "1.15.5") / "terraform"

    def test_the_state_and_its_lock_survive_a_kill_of_the_leader_during_an_apply(self):
        (self.directory / "large").write_text("x" * 300_000)  # the state is then split over several keys
        (self.directory / "main.tf").write_text("""
            terraform {
              backend "consul" { path = "state/shop" }
            }
            resource "terraform_data" "slow" {
              provisioner "local-exec" { command = "touch started; timeout 300 sh -c 'until [ -e proceed ]; do sleep 0.2; done'" }
            }
            resource "terraform_data" "large" { input = sensitive(file("large")) }
            """)

        def terraform(agent, *words):
            environment = os.environ | {"CONSUL_HTTP_ADDR": f"127.0.0.1:{agent.port}", "CHECKPOINT_DISABLE": "1", "HOME": str(self.directory)}
            return self.spawn(f"terraform-{words[0]}", [self.require(), *words, "-no-color"], env=environment)

        def output(process, code=0):
            self.assertEqual(process.wait(PATIENCE_S), code, process.log.read_text()[-3000:])
            return process.log.read_text()
        output(terraform(self.first, "init"))
        applying = terraform(self.first, "apply", "-auto-approve")
        self.eventually((self.directory / "started").exists, True)
        self.fail_over()
        self.assertIn("Error acquiring the state lock", output(terraform(self.second, "plan"), 1))
        (self.directory / "proceed").touch()
        self.assertIn("2 added", output(applying))
        self.assertIn(b"chunks", self.second.entry("state/shop")["Value"])
        self.assertIn("2 destroyed", output(terraform(self.second, "destroy", "-auto-approve")))


class Vault(ClientCase):
    @staticmethod
    def require():
        return fetch("vault", "2.0.1") / "vault"

    def start_vault(self, agent):
        vault = Api(free_port())
        listener = {"address": f"127.0.0.1:{vault.port}", "cluster_address": f"127.0.0.1:{free_port()}", "tls_disable": True}
        config = {"storage": {"consul": {"address": f"127.0.0.1:{agent.port}"}}, "listener": {"tcp": listener}, "disable_mlock": True,
                  "api_addr": f"http://{listener['address']}", "cluster_addr": f"https://{listener['cluster_address']}"}
        path = self.directory / f"vault-{agent.node}.json"
        path.write_text(json.dumps(config))
        vault.process = self.spawn(path.stem, [self.require(), "server", "-config", path], env=os.environ | {"HOME": str(self.directory)})
        self.eventually(lambda: vault.answers("sys/seal-status"), True)
        return vault

    def test_secrets_survive_kills_of_the_leader_and_of_the_active_vault(self):
        active, standby = self.start_vault(self.first), self.start_vault(self.second)
        keys = active.ok("PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1})
        for vault in active, standby:
            vault.ok("PUT", "sys/unseal", {"key": keys["keys"][0]})
            self.eventually(lambda: active.answers("sys/health"), True)

        def call(vault, method, path, body=None):
            response = vault.call(method, path, body, headers={"X-Vault-Token": keys["root_token"]})
            self.assertIn(response.status, (200, 204), response.text)
            return response.text and response.json()["data"]
        call(active, "POST", "sys/mounts/secret", {"type": "kv"})
        names = [f"{number:02}" for number in range(20)]
        for name in names:
            if name == "10":
                self.ensemble.kill(self.ensemble.wait_leader())
            call(active, "PUT", f"secret/shop/{name}", {"value": name})
        self.assertEqual(standby.call("GET", "sys/health").status, 429)
        end_process(active.process)
        self.eventually(lambda: standby.answers("sys/health"), True)
        self.assertEqual(call(standby, "GET", "secret/shop?list=true")["keys"], names)
        self.assertEqual([call(standby, "GET", f"secret/shop/{name}")["value"] for name in names], names)
        self.eventually(lambda: list(self.second.instances("vault", "passing&tag=active")), [f"b/vault:127.0.0.1:{standby.port}"])


if __name__ == "__main__":
    parse()
    for case in ClientCase.__subclasses__():
        if not cases.options.rest or any(name.startswith(case.__name__) for name in cases.options.rest):
            case.require()
    cases.run()
