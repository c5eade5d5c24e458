#!/usr/bin/env python3
"""Authentication on the etcd port, and the other ways in which a key could be disclosed.

  etcd_auth.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import signal
import sys
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import etcd_cases
from harness.etcd_cases import SUPER_PASSWORD, EtcdCase
from harness.etcd_gateway import EtcdError, prefix_range
from harness.http import ask
from harness.keys import Keys

DENIED = "etcdserver: permission denied"
WORDS = ("cons", "dump", "wchc", "wchp", "stat", "mntr", "conf")
PAGES = ("metrics", "commands/top", "commands/slow_requests", "commands/events", "commands/dump", "commands/snapshot")


class Authentication(EtcdCase):
    def with_token(self, number, client):
        return self.cluster.gateway(number, token=client.token)

    def admin(self, page, authorization="ip"):
        url = f"http://127.0.0.1:{self.cluster[1].settings['admin.serverPort']}/{page}"
        try:
            with urllib.request.urlopen(urllib.request.Request(url, headers={"Authorization": authorization})) as response:
                return response.status, response.read()
        except urllib.error.HTTPError as error:
            return error.code, error.read()

    def test_every_server_accepts_a_token_also_after_a_pause_an_election_and_a_restart(self):
        self.start(3)
        leader = self.cluster.wait_leader()
        lagging, other = self.cluster.others(leader)
        self.cluster[lagging].pause()
        first = self.cluster.gateway(other)
        first.add_user("app", "password", "app/")
        first.enable_auth("root password")
        app = first.login("app", "password")
        self.cluster[lagging].resume()
        self.with_token(lagging, app).put("app/a", "1")
        self.cluster.kill_leader()
        self.cluster.start().wait_etcd()
        for number in self.cluster.members:
            self.assertEqual(self.with_token(number, app).get("app/a"), "1")
            self.assert_refused(DENIED, self.with_token(number, app).put, "other")
            self.assert_refused("user name is empty", self.cluster.gateway(number).put, "app/a")

    def test_a_change_of_rights_or_of_the_password_applies_at_once_on_all_servers(self):
        clients = self.start(3)
        clients[0].add_user("app", "password")
        root = clients[0].enable_auth("root password")
        apps = [client.login("app", "password") for client in clients]
        for app in apps:
            root.call("auth/role/grant", {"name": "app", "perm": {"permType": "READWRITE", **prefix_range("app/")}})
            app.put("app/a")
            root.call("auth/role/revoke", {"role": "app", **prefix_range("app/")})
            self.assert_refused(DENIED, app.get, "app/a")
            self.assert_refused(DENIED, app.put, "app/a")
        root.call("auth/user/changepw", {"name": "app", "password": "new"})
        for app in apps:
            self.assert_refused("invalid auth token", app.get, "app/a")
        self.assert_refused("authentication failed", clients[1].login, "app", "password")
        self.assertEqual(clients[1].login("app", "new").call("auth/user/get", {"name": "app"})["roles"], ["app"])

    def test_concurrent_changes_of_one_role_are_all_kept(self):
        clients = self.start(3)
        clients[0].call("auth/role/add", {"name": "wide"})

        def grant(number):
            clients[number % 3].call("auth/role/grant", {"name": "wide", "perm": {"key": b"%02d" % number}})

        with ThreadPoolExecutor(12) as pool:
            list(pool.map(grant, range(36)))
        self.assertEqual(len(clients[2].call("auth/role/get", {"role": "wide"})["perm"]), 36)
        self.assertEqual(clients[1].call("auth/status")["authRevision"], "38")

    def test_no_call_discloses_a_key_without_permission(self):
        client, = self.start()
        lease = client.grant(600)
        client.put("secret/key", "hidden", lease=lease)
        client.add_user("app", "password", "app/")
        client.call("auth/role/grant", {"name": "app", "perm": {"permType": "WRITE", "key": b"secret/drop"}})
        client.enable_auth("root password")
        app, key = client.login("app", "password"), {"key": b"secret/key"}
        for path, request in (
            ("kv/range", {"key": b"app/", "range_end": b"\0", "count_only": True, "serializable": True}),
            ("kv/txn", {"compare": [{"target": "VALUE", "value": b"hidden", **key}]}),
            ("kv/txn", {"failure": [{"request_txn": {"success": [{"request_range": key}]}}]}),
            ("kv/put", {"key": b"secret/drop", "prev_kv": True}),
            ("kv/deleterange", {"key": b"secret/drop", "prev_kv": True}),
            ("kv/put", {"key": b"app/a", "lease": lease}),
            ("lease/timetolive", {"ID": lease, "keys": True}),
            ("lease/revoke", {"ID": lease}),
            ("lease/leases", {}),
            ("kv/compaction", {"revision": 2}),
            ("election/leader", {"name": b"secret"}),
            ("lock/lock", {"name": b"secret"}),
            ("auth/user/list", {}),
            ("auth/user/get", {"name": "root"}),
            ("auth/user/grant", {"user": "app", "role": "root"}),
        ):
            with self.subTest(path=path, request=request):
                self.assert_refused(DENIED, app.call, path, request)
                self.assert_refused("user name is empty", client.call, path, request)
        with app.stream("watch", {"create_request": key | {"start_revision": 1}}) as watch:
            self.assertIn(DENIED, watch.next()["cancel_reason"])
        with app.stream("election/observe", {"name": b"secret"}) as observer:
            self.assert_refused(DENIED, observer.next)

    def test_operators_need_a_login_to_see_keys_once_authentication_is_enabled(self):
        for extra in {}, {"skipACL": "yes", "paddock.admin.trustRootAcl": "true"}:
            client, = self.start(settings=extra | {"4lw.commands.whitelist": "*"}, name=f"with{len(extra)}")
            for _ in range(20):
                client.put("classified/key", "classified value")
            self.assertIn(b"classified", self.admin("commands/top")[1])
            self.assertIn(b"classified value", self.admin("commands/snapshot")[1])
            client.enable_auth("root password").put("classified/later")
            shown = {page: self.admin(page)[1].decode(errors="replace") for page in PAGES}
            shown |= {word: self.cluster[1].words(word) for word in WORDS}
            shown |= {"top": self.paddock("top"), "ls": self.paddock("ls", "-R", "/")}
            self.assertEqual([name for name, text in shown.items() if "classified" in text], [])
            self.assertEqual(self.admin("commands/snapshot")[0], 403)
            self.assertIn("etcd's authentication is enabled", self.paddock("backup", self.directory / "backups", code=4))
            self.assertIn(b"classified value", self.admin("commands/snapshot", f"digest super:{SUPER_PASSWORD}")[1])
            self.cluster.kill()

    def start_protected(self, protection, settings=None):
        """Returns a client of one server whose keys are protected by "users" or by "certificates"."""
        cluster = self.make(settings=settings, name=protection)
        if protection == "certificates":
            keys = Keys(self.directory / "keys")
            keys.issue("server", "/CN=server")
            keys.issue("client", "/CN=client")
            cluster.use_tls(keys, "server", "client")
        client = cluster.start().wait_etcd().gateway()
        return client.enable_auth("root password") if protection == "users" else client

    def status(self, command, login, remote, method="GET"):
        """A forwarding header makes a request count as remote."""
        headers = {"Authorization": login} | ({"X-Forwarded-For": "192.0.2.7"} if remote else {})
        answers = []
        def is_answered():
            answers.append(ask(self.cluster[1].settings["admin.serverPort"], f"/commands/{command}", method, headers=headers, raw=True))
            return answers[-1].status != 429
        self.wait_for("the end of the previous snapshot", is_answered)
        return answers[-1].status

    def test_the_acl_of_the_root_opens_no_route_to_protected_keys_for_another_machine(self):
        for protection in "users", "certificates":
            with self.subTest(protection):
                client = self.start_protected(protection, {"paddock.admin.trustRootAcl": "true"})
                for _ in range(20):
                    client.put("classified/key")
                self.paddock("setAcl", "/", "world:anyone:cdrwa,ip:127.0.0.1:cdrwa")
                self.assertEqual(self.status("snapshot", "ip", remote=True), 403)
                for command in "restore", "restore_etcd":
                    self.assertEqual(self.status(command, "ip", remote=True, method="POST"), 403)
                self.assertEqual(self.status("snapshot", f"digest super:{SUPER_PASSWORD}", remote=True), 200)
                self.assertEqual([page for page in PAGES[:-1] if b"classified" in self.admin(page)[1]], [])
                self.paddock("backup", self.directory / f"backups-{protection}")
                self.cluster.kill()

    def test_one_setting_closes_the_route_over_loopback(self):
        for protection in "users", "certificates":
            with self.subTest(protection):
                self.start_protected(protection)
                server = self.cluster[1]
                self.paddock("setAcl", "/", "world:anyone:cdrwa,ip:127.0.0.1:cdrwa")
                self.assertEqual(self.status("snapshot", "ip", remote=False), 200)
                server.kill()
                server.settings["paddock.etcd.localBackups"] = "false"
                self.cluster.start().wait_serving()
                self.assertEqual(self.status("snapshot", "ip", remote=False), 403)
                self.paddock("etcd", "restore", "--all-keys", "--at", 1, "--dry-run", code=4)
                self.paddock("backup", "--digest", "super", self.directory / f"backups-{protection}")
                self.cluster.kill()

    def test_a_limit_on_a_prefix_applies_to_keys_that_diagnostics_hide(self):
        root = self.start_protected("users")
        self.paddock("limit", "add", "/paddock-etcd/busy", "--requests", 1000)
        for key in "/busy/classified", "/busy/classified", "/other":
            root.put(key)
        limit, = ask(self.cluster[1].settings["admin.serverPort"], "/commands/limits").json()["limits"]
        self.assertEqual(limit["passed"], 2)
        self.paddock("setAcl", "/", "world:anyone:cdrwa,ip:127.0.0.1:cdrwa")
        remote = {"Authorization": "ip", "X-Forwarded-For": "192.0.2.7"}
        limit, = ask(self.cluster[1].settings["admin.serverPort"], "/commands/limits", headers=remote).json()["limits"]
        self.assertEqual((limit["name"], limit["passed"]), ("/paddock-etcd/(hidden)", 0))

    def test_failed_logins_are_limited_also_if_they_arrive_together(self):
        root = self.start_protected("users", {"paddock.maxAuthFailuresPerMinute": 3})
        server = self.cluster[1]
        self.assert_refused("authentication failed", root.login, "nobody", "guess")
        with ThreadPoolExecutor(12) as pool:
            list(pool.map(lambda guess: self.assert_refused("authentication failed", root.login, "root", str(guess)), range(12)))
        self.assert_refused("authentication failed", root.login, "root", "root password")
        metrics = server.metrics()
        self.assertEqual((metrics["paddock_etcd_logins_failed_total"], metrics["paddock_etcd_logins_limited_total"]), ("3", "11"))
        root.put("a token stays valid")
        server.wait_logged("event=limit_reached key=paddock.maxAuthFailuresPerMinute limit=3 address=127.0.0.1")
        server.settings["paddock.maxAuthFailuresPerMinute"] = 0
        server.write_config(server.directory / "zoo.cfg")
        server.process.send_signal(signal.SIGHUP)
        server.wait_logged("event=reloaded")
        root.login("root", "root password")

    def test_the_loop_serves_other_calls_while_passwords_are_hashed(self):
        client, = self.start(settings={"paddock.etcd.bcryptCost": 20})
        with ThreadPoolExecutor() as pool:
            adding = pool.submit(client.call, "auth/user/add", {"name": "slow", "password": "password"})
            for number in range(20):
                client.put("key", str(number))
            self.assertFalse(adding.done())
            self.cluster.kill()
            self.assertRaises((OSError, EtcdError), adding.result)

    def test_the_audit_log_names_logins_and_changes_but_no_password(self):
        log = self.directory / "audit.log"
        client, = self.start(settings={"audit.enable": "true", "paddock.audit.file": log})
        root = client.enable_auth("classified")
        self.assert_refused("authentication failed", client.login, "root", "classified too")
        root.call("auth/role/add", {"name": "last"})
        self.wait_for("the audit log", lambda: 'role "last"' in log.read_text())
        self.assertRegex(log.read_text(), 'operation=etcdAuthenticate\tznode=user "root"\tresult=failure')
        self.assertRegex(log.read_text(), "user=etcd:root\t.*operation=etcdRoleAdd")
        self.assertNotIn("classified", log.read_text())


if __name__ == "__main__":
    etcd_cases.main()
