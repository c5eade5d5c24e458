#!/usr/bin/env python3
"""An error names its cause, and its advice works: advice.py SERVER --shell build/bin/paddock."""
import contextlib
import os
import re
import shlex
import socketserver
import ssl
import struct
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from shell_case import Server, ShellCase, cases, free_port, main

# isort: split
from harness.ensemble import Ensemble
from harness.jute import Writer
from harness.keys import Keys
from kazoo.client import KazooClient

PASSWORD = {"PADDOCK_PASSWORD": "secret"}
# The shell probes for as long as it has tried to connect, up to this many seconds.
TIMEOUT = ("-t", "2")


def local(port):
    return f"127.0.0.1:{port}"


@contextlib.contextmanager
def server_that_answers(text):
    """Yields the address of a server that grants a session, and responds to every request with this string."""
    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            has_session = False
            while length := self.rfile.read(4):
                xid = self.rfile.read(struct.unpack(">i", length)[0])[:4]
                reply = Writer().raw(xid).long(1).int(0).text(text) if has_session else Writer().int(0).int(30000).long(1).buffer(bytes(16))
                self.wfile.write(Writer().buffer(reply.bytes()).bytes())
                has_session = True

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield local(server.server_address[1])
        finally:
            server.shutdown()


class FailedConnections(ShellCase):
    def assert_diagnoses(self, *expectations):
        """Each expectation is (port, words, exit code, text). The commands run at the same time, because each waits for its timeout."""
        with ThreadPoolExecutor(len(expectations)) as pool:
            results = list(pool.map(lambda each: self.run_shell("-s", local(each[0]), *TIMEOUT, *each[1]), expectations))
        for (port, words, wanted_code, text), (code, _, err) in zip(expectations, results, strict=True):
            with self.subTest(words=words, text=text):
                self.assertIn(f"{local(port)} {text}", err)
                self.assertEqual(code, wanted_code)

    def start_lone_voter(self, name, **settings):
        port, *peer_ports = (free_port() for _ in range(7))
        members = {f"server.{n + 1}": f"127.0.0.1:{peer_ports[2 * n]}:{peer_ports[2 * n + 1]}" for n in range(3)}
        server = Server(cases.options.server, self.directory / name, port, {"initLimit": 5, "syncLimit": 2, **members, **settings})
        self.addCleanup(server.kill)
        (self.directory / name / "data").mkdir(parents=True)
        (self.directory / name / "data/myid").write_text("1\n")
        server.start(wait=False).wait_listening(server.address)
        return server

    def test_a_port_of_another_protocol_and_one_sided_tls_are_told_apart(self):
        keys = Keys(self.directory)
        keys.issue("server", "/CN=server", hosts="IP:127.0.0.1")
        keys.issue("client", "/CN=client")
        admin, secure, etcd = (free_port() for _ in range(3))
        server = self.start_server("ports", **{
            "admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": admin, "paddock.etcd.port": etcd,
            "secureClientPortAddress": "127.0.0.1", "secureClientPort": secure,
            "ssl.keyStore.location": keys.store("server"), "ssl.trustStore.location": keys.ca})
        for port in (admin, secure, etcd):
            server.wait_listening(("127.0.0.1", port))
        ca = ("--ca", str(keys.ca))
        self.assert_diagnoses((etcd, ("ls", "/"), 3, "is a port for etcd's clients"),
                              (etcd, ("lock", "job", "--", "true"), 125, "is a port for etcd's clients"),
                              (admin, ("ls", "/"), 3, "speaks HTTP, as the admin port does"),
                              (secure, ("ls", "/"), 3, "requires TLS"),
                              (secure, ("health",), 1, "requires TLS"),
                              (secure, ("word", "srvr"), 1, "requires TLS"),
                              (secure, ("histories",), 0, "requires TLS"),
                              (secure, ("--tls", "ls", "/"), 3, "is not trusted"),
                              (server.port, ("--tls", "ls", "/"), 3, "does not use TLS"))
        self.assertEqual(self.out("-s", local(secure), "ls", "/", *ca, "--cert", str(keys.store("client"))), "[zookeeper]\n")
        for port in (server.port, etcd):
            self.assertIn("admin.serverPort", self.run_shell("backup", "--admin", local(port), "backups", PADDOCK_SERVER="")[2])

    def test_advice_on_client_certificates_and_on_a_drained_tls_server_works(self):
        keys, strangers, secure = Keys(self.directory), Keys(self.directory / "strangers", "Other CA"), free_port()
        keys.issue("server", "/CN=server", hosts="IP:127.0.0.1")
        for authority in (keys, strangers):
            authority.issue("client", "/CN=client")
        ensemble = Ensemble(self.directory / "ensemble", [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        ensemble[1].settings |= {
            "secureClientPortAddress": "127.0.0.1", "secureClientPort": secure, "ssl.enabledProtocols": "TLSv1.2",
            "ssl.keyStore.location": keys.store("server"), "ssl.trustStore.location": keys.ca}
        ensemble.start()
        ensemble[1].wait_listening(("127.0.0.1", secure))
        ca = ("--ca", str(keys.ca))
        self.assert_diagnoses((secure, (*ca, "ls", "/"), 3, "rejects the handshake"),
                              (secure, (*ca, "--cert", str(strangers.store("client")), "ls", "/"), 3, "does not trust the client"))
        access = ("-s", local(secure), *ca, "--cert", str(keys.store("client")))
        self.out(*access, "drain", local(secure))
        self.out(*shlex.split(re.search("run: paddock (.*)", self.run_shell(*access, *TIMEOUT, "ls", "/")[2])[1]))
        self.assertEqual(self.out(*access, "ls", "/"), "[zookeeper]\n")

    def test_advice_on_another_host_name_and_on_unusable_certificates_works(self):
        keys, secure = Keys(self.directory), free_port()
        keys.issue("server", "/CN=server", hosts="DNS:other.example")
        keys.issue("client", "/CN=client")
        keys.issue("unfit", "/CN=client", extensions="extendedKeyUsage=serverAuth")
        server = self.start_server("renamed", **{
            "secureClientPortAddress": "127.0.0.1", "secureClientPort": secure, "ssl.enabledProtocols": "TLSv1.2",
            "ssl.keyStore.location": keys.store("server"), "ssl.trustStore.location": keys.ca})
        server.wait_listening(("127.0.0.1", secure))
        ls = ("--ca", str(keys.ca), "ls", "/", "--cert")
        self.assert_diagnoses((secure, (*ls, str(keys.store("client"))), 3, "has another name"),
                              (secure, ("--any-host", *ls, str(keys.store("unfit"))), 3, "rejects this client"))
        self.assertEqual(self.out("-s", local(secure), "--any-host", *ls, str(keys.store("client"))), "[zookeeper]\n")

    def test_a_tls_port_that_waits_for_a_whole_record_as_apaches_does_is_recognized(self):
        keys, context = Keys(self.directory), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        keys.issue("server", "/CN=server")
        context.load_cert_chain(keys.store("server"))

        def handshake(connection, *_):
            with contextlib.suppress(OSError), context.wrap_socket(connection, server_side=True) as secured:
                secured.recv(4)

        with socketserver.ThreadingTCPServer(("127.0.0.1", 0), handshake) as server:
            threading.Thread(target=server.serve_forever).start()
            try:
                self.assert_diagnoses((server.server_address[1], ("ls", "/"), 3, "requires TLS"))
            finally:
                server.shutdown()

    def test_an_unknown_word_is_suspected_only_if_the_server_answers_others(self):
        self.assertIn("may not know the word 'abcd'", self.run_shell("word", "abcd")[2])
        self.assertIn("Mode: standalone", self.out("word", "srvr"))
        strict = local(self.start_server("strict", **{"4lw.commands.whitelist": "srvr"}).port)
        self.assertEqual(self.run_shell("-s", strict, "word", "mntr")[2], f"{strict}: does not allow 'mntr' (4lw.commands.whitelist)\n")
        self.server.kill()
        self.assertNotIn("may not know", self.run_shell("word", "abcd")[2])
        self.assertIn("may not know", self.run_shell("-s", f"{strict},{self.address}", "word", "abcd")[2])

    def test_the_connection_limit_is_named_and_closing_a_connection_helps(self):
        server = self.start_server("full", maxClientCnxns=1)
        client = KazooClient(local(server.port), timeout=60)
        self.addCleanup(client.stop)
        client.start(60)
        self.assert_diagnoses((server.port, ("ls", "/"), 3, "closes connections without a response"),
                              (server.port, ("--tls", "ls", "/"), 3, "closes connections without a response"))
        client.stop()
        self.assertEqual(self.out("-s", local(server.port), "ls", "/"), "[zookeeper]\n")

    def test_a_server_without_a_quorum_says_so_to_every_kind_of_command(self):
        port = self.start_lone_voter("lone").port
        text = "is running, but is not part of a quorum"
        self.assert_diagnoses((port, ("ls", "/"), 3, text), (port, ("top", local(port)), 3, text),
                              (port, ("elect", "job", "--", "true"), 125, text), (port, ("service", "list"), 3, text))

    def test_a_stopped_server_is_named_and_starting_it_or_naming_another_helps(self):
        server = self.start_server("stopped")
        server.kill()
        port, text = server.port, "is not listening. Start the server, or name another: paddock --server"
        self.assert_diagnoses((port, ("ls", "/"), 3, text), (port, ("--tls", "ls", "/"), 3, text), (port, ("health",), 1, text),
                              (port, ("lock", "job", "--", "true"), 125, text), (port, ("service", "list"), 3, text))
        self.assertIn("Check that the server is running", self.run_shell("backup", "--admin", local(port), "backups", PADDOCK_SERVER="")[2])
        self.environment["PADDOCK_SERVER"] = local(port)
        self.assertEqual(self.out("--server", self.address, "ls", "/"), "[zookeeper]\n")
        server.start()
        self.assertEqual(self.out("ls", "/"), "[zookeeper]\n")

    def test_a_frozen_server_is_told_from_a_stopped_one(self):
        port = self.server.port
        self.server.pause()
        self.assert_diagnoses((port, ("ls", "/"), 3, "does not respond"), (port, ("--tls", "ls", "/"), 3, "does not respond"))
        self.assertIn("not a quorum or election port", self.run_shell("-t", "0.5", "ls", "/")[2])
        self.server.resume()
        self.assertEqual(self.out("ls", "/"), "[zookeeper]\n")

    def test_an_unknown_host_is_named_and_its_address_helps(self):
        unknown = f"paddock.invalid:{self.server.port}"
        self.assertIn(f"{unknown} cannot be resolved", self.run_shell("-s", unknown, *TIMEOUT, "ls", "/")[2])
        self.assertEqual(self.out("-s", local(self.server.port), "ls", "/"), "[zookeeper]\n")

    def test_a_url_is_rejected_as_a_url(self):
        for before in ("", "127.0.0.1:2181,"):
            code, _, err = self.run_shell("-s", f"{before}http://{self.address}", "ls", "/")
            self.assertEqual((code, err), (2, f"'http://{self.address}' is a URL; write HOST:PORT without 'http://'\n"))


class Logins(ShellCase):
    def as_bob(self, *words, text=None):
        code, out, err = self.run_shell(*words, text=text, **PASSWORD)
        self.assertEqual(code, 0, f"{words}: {err}")
        return out

    def test_digest_works_before_and_after_the_command_and_in_a_script(self):
        self.assertIn("--digest", self.run_shell("create", "/wrong", "x", "digest:bob:secret:cdrwa")[2])
        self.as_bob("create", "--digest", "bob", "/private", "value", "auth::cdrwa")
        self.assertEqual(self.run_shell("get", "/private")[0], 4)
        for words in (("--digest", "bob", "get", "/private"), ("get", "/private", "--digest=bob"),
                      ("--digest", "bob:secret", "-c", "close", "-c", "connect", "-c", "get /private"),
                      ("-c", "sync", "-c", "get --digest bob /private")):
            self.assertIn("value\n", self.as_bob(*words), words)
        self.as_bob("multi", "--digest", "bob", "set /private new", "--read-only")
        self.as_bob("--digest", "bob", "set", "/private", "--", "--digest")
        self.assertEqual(self.as_bob("--digest", "bob", "get", "/private"), "--digest\n")
        self.assertEqual(self.run_shell("get", "/private", "--digest", "bob")[::2], (2, "--digest: $PADDOCK_PASSWORD is not set\n"))

    def test_every_command_takes_the_login_options_after_its_name(self):
        commands = set(re.findall(r"(?m)^  ([\w-]+)", self.out("help"))) - {"service", "multi"} | {"service list"}
        self.assertGreater(len(commands), 50)
        # The unknown flag comes last, so the command is parsed completely and does not run.
        for command in sorted(commands):
            with self.subTest(command):
                code, _, err = self.run_shell(*command.split(), "--digest", "bob", "--sasl", "bob", "--read-only", "--unknown", **PASSWORD)
                self.assertEqual(code, 125 if command in ("lock", "elect", "semaphore") else 2)
                self.assertIn("unknown flag --unknown", err)

    def test_programs_log_in_and_protect_their_nodes_with_a_digest_before_the_command(self):
        show_acl = ("sh", "-c", f'"{cases.options.shell}" --digest bob getAcl "$PADDOCK_NODE"')
        for words in (("lock", "job"), ("elect", "job"), ("semaphore", "-n", "2", "job"),
                      ("service", "register", "web", "--address", "10.0.0.7", "--port", "80")):
            self.assertIn("'digest,'bob:", self.as_bob("--digest", "bob", *words, "--", *show_acl), words)

    def test_a_lock_reads_the_login_options_that_its_error_recommends(self):
        self.as_bob("--digest", "bob", "create", "/private", "", "auth::cdrwa")
        self.assertIn("log in with --digest, --sasl, --kerberos or --cert", self.run_shell("lock", "/private", "--", "true")[2])
        self.as_bob("lock", "/private", "--digest", "bob", "--", "true")
        self.assertIn("--sasl: $PADDOCK_PASSWORD is not set", self.run_shell("lock", "/private", "--sasl", "bob", "--", "true")[2])
        self.assertIn("missing.pem", self.run_shell("lock", "/private", "--cert", "missing.pem", "--", "true")[2])
        self.assertEqual(self.out("lock", "job", "--", "echo", "--sasl", "--tls"), "--sasl --tls\n")

    def test_every_kind_of_command_says_how_to_log_in_where_that_is_required(self):
        server = self.start_server("strict", **{"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"})
        for words in (("ls", "/"), ("lock", "job", "--", "true"), ("service", "list"),
                      ("service", "register", "web", "--address", "10.0.0.7", "--port", "80", "--", "true")):
            self.assertIn("requires a login (enforce.auth.enabled); use --digest", self.run_shell("-s", local(server.port), *words)[2])
            self.as_bob("-s", local(server.port), "--digest", "bob", *words)

    def test_the_login_of_one_command_is_not_sent_to_other_servers(self):
        other = local(self.start_server("other").port)
        self.assertIn("bob", self.as_bob("-c", "ls / --digest bob", "-c", "connect", "-c", "whoami"))
        self.assertNotIn("bob", self.as_bob("-c", "ls / --digest bob", "-c", f"connect {other}", "-c", "whoami"))
        self.assertIn("bob", self.as_bob("-c", f"connect {other} --digest bob", "-c", "whoami"))
        self.assertNotIn("bob", self.as_bob("--digest", "bob", "-c", f"connect {other}", "-c", "whoami"))

    def test_a_backup_logs_in_with_a_digest_before_the_command(self):
        admin = free_port()
        server = self.start_server("backed-up", **{"admin.enableServer": "true", "admin.serverPort": admin})
        server.wait_listening(("127.0.0.1", admin))
        self.environment["PADDOCK_SERVER"] = local(server.port)
        self.as_bob("--digest", "bob", "setAcl", "/", "auth::cdrwa,world:anyone:r")
        self.assertIn("log in with --digest", self.run_shell("backup", "backups")[2])
        code, _, err = self.run_shell("backup", "--digest", "bob:outdated", "backups")
        self.assertEqual(code, 4)
        self.assertIn("the login as 'bob' was rejected", err)
        self.assertNotRegex(err, "outdated|log in with")
        self.as_bob("--digest", "bob", "backup", "backups")

    def test_a_suggested_command_repeats_the_user_but_not_the_password(self):
        self.out("create", "-p", "/app/a")
        err = self.run_shell("--digest", "bob:secret", "find", "/app", "-delete")[2]
        self.assertIn("--digest bob restore", err)
        self.assertNotIn("secret", err)


class Hints(ShellCase):
    def test_a_script_stops_at_a_cd_with_an_unset_variable(self):
        self.out(text="create /app\ncreate /app/app\n")
        for typed, advice in (("cd", "Write cd /"), ("cd ''", "Write cd /"), ("cd /app/", "Remove the slash"),
                              ("cd /", "Write /app"), ("cd /\ncd app", "Write /app/app"),
                              ("cd /\ncd /app\ncd -", "Write /app")):
            code, _, err = self.run_shell(text=f"{typed}\ndeleteall app\n")
            self.assertEqual((code, advice in err), (2, True), err)
        self.assertEqual(self.out("-c", "cd /", "-c", "cd app", "-c", "ls"), "[app]\n")
        for change in ("set app x", "create -s app/", "multi 'delete app/app'", "find app -delete", "mirror /app/app app"):
            code, _, err = self.run_shell("-c", "cd /", "-c", change)
            self.assertEqual((code, "Write /app" in err), (2, True), err)
        self.out(text="cd /\ncd /app\ndeleteall app\ncd ..\nset app x\ncd /\ndeleteall /app\n")

    def test_a_habit_from_another_tool_leads_to_the_command_that_works(self):
        for typed, code, advice, corrected in (
                ("create /a hello world", 2, "quote the data", "create /a 'hello world'"),
                ("set /a hello world", 2, "quote the data", "set /a 'hello world'"),
                ("export /a f", 1, "cp -r PATH json:FILE", "cp -r /a json:f"),
                ("import f", 2, "cp -r json:FILE PATH", "cp -r json:f /b"),
                ("snapshot save f", 1, "backup DIR", "help backup"),
                ("member list", 127, "'config'", "config"),
                ("mntr", 127, "'word mntr'", "word mntr"),
                ("--cacert f ls", 2, "'--ca'", None),
                ("ls --cacert=f", 2, "'--ca'", None),
                ("-s '@;@' ls", 2, "separate servers with commas", "-s @,@ ls"),
                ("lock -n job -- true", 125, "'--wait 0'", "lock --wait 0 job -- true"),
                ("setquota -N 1 /b", 1, "enforceQuota=true", None),
                ("create /c x auth::cdrwa", 1, "log in first", "create /c x auth::cdrwa --digest bob:secret"),
                ("setAcl /a auth::cdrwa", 1, "log in first", "setAcl /a auth::cdrwa --digest bob:secret")):
            with self.subTest(typed):
                got, _, err = self.run_shell(*shlex.split(typed.replace("@", self.address)))
                self.assertEqual((got, advice in err), (code, True), err)
                if corrected:
                    self.out(*shlex.split(corrected.replace("@", self.address)))

    def test_create_points_out_input_that_it_does_not_read(self):
        (self.directory / "value").write_text("v")
        done = subprocess.run(["sh", "-c", '{ "$0" create /a; "$0" create -f - /b; "$0" create /c; } <value', cases.options.shell],
                              cwd=self.directory, env=self.environment, capture_output=True, text=True, check=True)
        self.assertEqual(done.stderr.count("add -f -"), 1)
        self.assertEqual(self.out("-c", "get /a", "-c", "get /b"), "null\nv\n")

    def test_the_owner_is_unknown_unless_the_servers_list_their_connections(self):
        script = ("-c", "create -e /e", "-c", "owner /e")
        strict = local(self.start_server("strict", **{"4lw.commands.whitelist": "srvr"}).port)
        self.assertRegex(self.run_shell("-s", strict, *script)[2], "0x[0-9a-f]+ is unknown.*4lw.commands.whitelist")
        self.assertIn(self.address, self.out(*script))
        self.assertIn("No server has a connection", self.run_shell("session", "0x1")[2])

    def test_a_lock_below_a_protected_root_prints_the_administrators_command(self):
        self.out("--digest", "admin:secret", "setAcl", "/", "auth::cdrwa")
        lock = ("--digest", "bob:secret", "lock", "job", "--", "true")
        self.out("--digest", "admin:secret", *shlex.split(re.search("run: paddock (.*)", self.run_shell(*lock)[2])[1]))
        self.out(*lock)

    def test_a_single_command_warns_of_what_ends_with_its_session(self):
        warning = "warning: the session ends with this command"
        for words in (("create", "-e", "/a"), ("multi", "create -e /b"), ("addauth", "digest", "bob:secret")):
            code, _, err = self.run_shell(*words)
            self.assertEqual((code, err.count(warning)), (0, 1), words)
        for words in (("create", "/c"), ("-c", "create -e /d"), ("--zkcli", "create", "-e", "/e")):
            self.assertEqual(self.run_shell(*words)[::2], (0, ""), words)

    def test_undo_and_an_incomplete_restore_lead_to_both_kinds_of_restore(self):
        self.assertIn("did you mean 'restore'?", self.run_shell("undo")[2])
        self.server.kill()
        for words in (("restore",), ("restore", "backups")):
            code, _, err = self.run_shell(*words)
            self.assertEqual(code, 2)
            self.assertRegex(err, "restore --at WHEN PATH.*restore --from DIR")

    def test_a_question_that_nobody_answers_names_the_flag_for_scripts(self):
        self.out("create", "/app")
        self.server.kill()
        words = ("histories", "aside", str(self.server.settings["dataDir"]))
        code, _, err = self.run_shell(*words, text="")
        self.assertEqual(code, 1)
        self.assertIn("add --yes", err)
        self.out(*words, "--yes")

    def test_a_limit_for_a_name_that_is_not_utf8_is_refused_and_one_for_the_address_works(self):
        name = os.fsdecode(b"digest:m\xfcller")
        for words in ("add", name, "--requests", "5"), ("remove", name):
            code, _, err = self.run_shell("limit", *words)
            self.assertEqual(code, 2, err)
            self.assertIn("not valid UTF-8; give the client's address", err)
        self.assertEqual(self.documents("limit", "list"), [])
        self.out("limit", "add", "192.0.2.7", "--requests", "5")
        self.out("limit", "remove", "192.0.2.7")

    def test_a_malformed_response_ends_the_shell_with_an_error(self):
        for answer, cause in ('{"removed":"yes"}', "Unexpected error"), ("[" * 100000, "more than 100 levels"):
            with self.subTest(cause), server_that_answers(answer) as address:
                code, _, err = self.run_shell("limit", "remove", "/a", "--at", address)
                self.assertEqual((code, cause in err), (1, True), err)

    def test_top_ranks_only_valid_paths_of_applications(self):
        self.out("lock", "job", "--", "true")
        self.out("-c", "create /queue", "-c", "create -s /queue/", "-c", "get --fresh /queue", "-c", "config")
        paths = set(re.findall(r"(?<!\S)/\S*", self.out("top", "--once", "-n", "100")))
        self.assertLessEqual({"/queue", "/locks/job"}, paths)
        self.assertEqual([path for path in paths if "//" in path or "zookeeper" in path or (path != "/" and path.endswith("/"))], [])


if __name__ == "__main__":
    main()
