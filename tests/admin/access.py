#!/usr/bin/env python3
"""The admin port gives a caller no more than the client port would, and it works behind proxies.

  access.py SERVER [--directory DIR] [test names]
"""
import socket
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.admin import AdminCase
from harness.http import ask
from harness.users import as_another_user
from health import paddock, rows
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl, make_digest_acl, make_digest_acl_credential

# A forwarding header makes a request count as remote.
REMOTE = {"X-Forwarded-For": "192.0.2.7"}
ANONYMOUS = {"Authorization": "ip"}
SUPER_DIGEST = "zookeeper.DigestAuthenticationProvider.superDigest"
SECRET_PATH = "/vault/key-of-ann"
# xid, the opcode for the change history, and a PastRequest for the changes of one path
CHANGES_OF_PUBLIC = struct.pack(">iiiqqii7siqi", 1, 2002, 2, 0, 0, 1, 7, b"/public", 0, 0, 0)


class Access(AdminCase):
    def start_protected(self, settings=None):
        server = self.start({"admin.rateLimiterIntervalInMS": 0, **(settings or {})})
        client = self.client(server)
        client.add_auth("digest", "ann:pw")
        acl = [make_digest_acl("ann", "pw", all=True)]
        client.create("/vault", acl=acl)
        client.create(SECRET_PATH, b"gold", acl=acl)
        return server, client

    def snapshot(self, headers):
        answers = []
        def is_answered():
            answers.append(ask(self.port, "/commands/snapshot", headers=headers, raw=True))
            return answers[-1].status != 429
        self.wait_for("the end of the previous snapshot", is_answered)
        return answers[-1]

    def test_a_snapshot_needs_the_right_to_read_every_node(self):
        server, client = self.start_protected()
        refused = self.snapshot(ANONYMOUS | REMOTE)
        self.assertEqual(refused.status, 403)
        self.assertIn(b"paddock.admin.trustRootAcl", refused.text)
        self.assertEqual(self.snapshot({"Authorization": "digest eve:pw"} | REMOTE).status, 403)
        self.assertEqual(self.snapshot(ANONYMOUS | {"Host": "192.0.2.1:8080"}).status, 403)
        for headers in (ANONYMOUS, {"Authorization": "Digest ann:pw"} | REMOTE, {"Authorization": "digest super:test"} | REMOTE):
            self.assertIn(b"gold", self.snapshot(headers).text)
        server.wait_logged(r'event=snapshot_download address=127\.0\.0\.1 user="digest:ann"')
        client.set_acls("/", [make_acl("world", "anyone", all=True), make_digest_acl("boss", "pw", all=True)])
        self.assertEqual(self.snapshot({"Authorization": "digest boss:pw"} | REMOTE).status, 200)
        self.assertEqual(self.snapshot(ANONYMOUS | REMOTE).status, 403)

    def test_a_restore_needs_the_right_to_change_every_node(self):
        server = self.start({"admin.rateLimiterIntervalInMS": 0})
        self.client(server).create("/read-only", acl=[make_acl("world", "anyone", read=True)])
        file = self.snapshot(ANONYMOUS | REMOTE)
        self.assertEqual(file.status, 200)
        self.assertEqual(ask(self.port, "/commands/restore", "POST", b"", ANONYMOUS | REMOTE).status, 403)
        self.assertEqual(ask(self.port, "/commands/restore", "POST", file.text, ANONYMOUS).status, 200)
        server.wait_logged(r'event=restore_requested address=127\.0\.0\.1 user="anonymous"')

    def test_another_local_user_needs_a_login_once_a_node_is_protected(self):
        server = self.start({"admin.rateLimiterIntervalInMS": 0, "paddock.seccomp": "true"})
        client = self.client(server)
        file = self.snapshot(ANONYMOUS).text
        with as_another_user(self):
            self.assertEqual(self.snapshot(ANONYMOUS).status, 200)
        client.create("/vault", b"gold", acl=[make_digest_acl("ann", "pw", all=True)])
        with as_another_user(self):
            refused = self.snapshot(ANONYMOUS)
            self.assertEqual(refused.status, 403)
            self.assertIn(b"as root or the server's user", refused.text)
            for command in ("restore", "restore_znodes", "restore_etcd", "backup_done"):
                self.assertEqual(ask(self.port, f"/commands/{command}", "POST", b"", ANONYMOUS).status, 403)
            self.assertEqual(ask(self.port, "/commands/dump").status, 200)
            self.assertIn(b"gold", self.snapshot({"Authorization": "digest super:test"}).text)
        self.assertIn(b"gold", self.snapshot(ANONYMOUS).text)
        self.assertEqual(ask(self.port, "/commands/restore", "POST", file, ANONYMOUS).status, 200)

    def test_the_old_password_of_the_super_user_opens_none_of_its_nodes(self):
        server = self.start({"admin.rateLimiterIntervalInMS": 0})
        def restart(user, password):
            server.terminate()
            server.defines[SUPER_DIGEST] = make_digest_acl_credential(user, password)
            server.start()
        def read(login):
            client = self.client(server)
            client.add_auth("digest", login)
            try:
                return client.get("/vault")[0]
            finally:
                client.stop()
        owner = self.client(server)
        owner.add_auth("digest", "super:test")
        owner.create("/vault", b"gold", acl=[make_acl("auth", "", all=True)])
        owner.stop()
        old = {"Authorization": "digest super:test"} | REMOTE
        restart("super", "new")
        self.assertEqual(self.snapshot(old).status, 403)
        server.wait_logged('event=wrong_super_password user="super" .* address=127.0.0.1')
        self.assertRaises(NoAuthError, read, "super:test")
        self.wait_for("the client port's event", lambda: server.log_path.read_text().count("event=wrong_super_password") == 2)
        self.assertEqual(read("super:new"), b"gold")
        restart("operator", "new")
        self.assertEqual(read("super:test"), b"gold")
        self.assertEqual(self.snapshot(old).status, 200)

    def test_lists_of_paths_need_the_right_to_read_every_node(self):
        commands = ("dump", "watches", "wchc", "watches_by_path", "wchp")
        client = self.client(self.start())
        for command in commands:
            self.assertEqual(ask(self.port, f"/commands/{command}", headers=REMOTE).status, 200)
        client.add_auth("digest", "ann:pw")
        client.create("/vault", acl=[make_digest_acl("ann", "pw", all=True)])
        client.create(SECRET_PATH, ephemeral=True)
        client.get(SECRET_PATH, watch=lambda event: None)
        for command in commands:
            refused = ask(self.port, f"/commands/{command}", headers=REMOTE)
            self.assertEqual(refused.status, 403)
            self.assertIn("Log in as the super user", refused.text)
            for headers in ({}, {"Authorization": "digest super:test"} | REMOTE):
                self.assertIn(SECRET_PATH, ask(self.port, f"/commands/{command}", headers=headers).text)

    def test_health_mentions_a_missing_session_secret_only_if_clients_authenticate(self):
        server = self.start()
        def severities():
            return [each["severity"] for each in rows(server.port)[0]["findings"] if each["what"] == "no_session_secret"]
        self.assertEqual(severities(), ["info"])
        self.assertIn("Set sessionSecretFile", paddock("-s", f"127.0.0.1:{server.port}", "health", "--verbose").stderr)
        secret = self.directory / "secret"
        secret.write_text("s" * 32 + "\n")
        secret.chmod(0o600)
        server.terminate()
        server.settings["sessionSecretFile"] = secret
        server.start()
        self.assertEqual(severities(), [])
        server.terminate()
        del server.settings["sessionSecretFile"], server.defines[SUPER_DIGEST]
        server.start()
        self.assertEqual(severities(), [])

    def test_a_login_that_the_client_port_requires_is_required_for_a_snapshot(self):
        self.start({"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"})
        self.assertEqual(self.snapshot(ANONYMOUS | REMOTE).status, 403)
        self.assertEqual(self.snapshot({"Authorization": "digest any:one"} | REMOTE).status, 200)

    def test_one_setting_restores_the_rule_of_apache_zookeeper(self):
        self.start_protected({"paddock.admin.trustRootAcl": "true"})
        self.assertEqual(self.snapshot(ANONYMOUS | REMOTE).status, 200)

    def test_diagnostics_hide_protected_paths_and_user_names(self):
        _, client = self.start_protected()
        client.create("/public")
        for _ in range(20):
            client.get(SECRET_PATH)
            client.get("/public")
        for path in ("/commands/top", "/commands/top?servers=all"):
            self.assertIn(SECRET_PATH, ask(self.port, path).text)
            self.assertIn(SECRET_PATH, ask(self.port, path, headers={"Authorization": "digest ann:pw"} | REMOTE).text)
            hidden = ask(self.port, path, headers=REMOTE).text
            self.assertIn("/public", hidden)
            self.assertNotRegex(hidden, "vault|ann")
        self.assertNotIn("vault", ask(self.port, "/metrics", headers=REMOTE).text)

    def test_the_change_history_hides_its_authors_from_a_remote_client(self):
        server, client = self.start_protected()
        client.create("/public")
        def history(source):
            """What a client at this address learns about the change of /public."""
            with socket.create_connection(("127.0.0.1", server.port), timeout=60, source_address=(source, 0)) as connection, \
                    connection.makefile("rb") as replies:
                def call(body):
                    connection.sendall(struct.pack(">i", len(body)) + body)
                    return replies.read(struct.unpack(">i", replies.read(4))[0])
                call(struct.pack(">iqiqi16s", 0, 0, 30000, 0, 16, bytes(16)))
                return call(CHANGES_OF_PUBLIC)
        author = struct.pack(">q", client.client_id[0])
        for secret in (b"digest:ann", author):
            self.assertIn(secret, history("127.0.0.1"))
            self.assertNotIn(secret, history("127.0.0.9"))
        self.assertIn(b"/public", history("127.0.0.9"))

    def test_a_port_on_all_addresses_takes_any_host_but_its_console_does_not(self):
        self.start({"paddock.admin.hostNames": "ops.example, other.example:443"}, serverAddress="0.0.0.0")
        service = {"Host": "zk.default.svc"}
        self.assertEqual(ask(self.port, "/commands/stat", headers=service).status, 200)
        self.assertEqual(ask(self.port, "/metrics", headers=service).status, 200)
        self.assertEqual(ask(self.port, "/console/setup", headers=service).status, 403)
        self.assertEqual(ask(self.port, "/commands/stat", headers=service | {"Sec-Fetch-Site": "cross-site"}).status, 403)
        self.assertEqual(ask(self.port, "/console/setup", headers={"Host": "Other.example"}).status, 200)

    def test_the_console_works_behind_a_reverse_proxy(self):
        self.start()
        page = {"X-Paddock-Console": "login", "Origin": "https://ops.example"}
        self.assertEqual(ask(self.port, "/console/api/login", "POST", "{}", page | {"Sec-Fetch-Site": "same-origin"}).status, 200)
        self.assertEqual(ask(self.port, "/console/api/login", "POST", "{}", page | {"Sec-Fetch-Site": "same-site"}).status, 403)
        self.assertEqual(ask(self.port, "/console/events", "HEAD").headers["X-Accel-Buffering"], "no")

    def test_a_client_that_expects_100_continue_gets_it(self):
        self.start()
        body = b'{"percentage": 0}'
        with socket.create_connection(("127.0.0.1", self.port), timeout=60) as connection, connection.makefile("rb") as answer:
            connection.sendall(b"POST http://localhost/commands/shed HTTP/1.1\r\nHost: localhost\r\nAuthorization: IP\r\n"
                               b"Expect: 100-continue\r\nContent-Length: %d\r\n\r\n" % len(body))
            self.assertEqual(answer.readline() + answer.readline(), b"HTTP/1.1 100 Continue\r\n\r\n")
            connection.sendall(body)
            self.assertIn(b" 200 ", answer.readline())
        self.assertIn("WWW-Authenticate", ask(self.port, "/commands/snapshot").headers)


if __name__ == "__main__":
    cases.main()
