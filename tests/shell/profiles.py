#!/usr/bin/env python3
"""Profiles, and who gets their secrets: profiles.py SERVER --shell build/bin/paddock."""
import http.server
import re
import shlex
import socket
import socketserver
import struct
import subprocess
import threading
import urllib.request

from shell_case import PATIENCE_S, REPOSITORY, ShellCase, cases, free_port, main

# isort: split
from harness.ensemble import Ensemble
from harness.keys import Keys

DEFAULT = ".config/paddock/default.profile"
SUPER = ("digest=super", "password=test")  # of every server of the harness


class ProfileCase(ShellCase):
    def setUp(self):
        super().setUp()
        del self.environment["PADDOCK_SERVER"]

    def write(self, name, *lines, encoding="utf-8", newline="\n"):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes((newline.join(lines) + newline).encode(encoding))
        path.chmod(0o600)
        return path

    def select(self, *lines):
        self.environment["PADDOCK_PROFILE"] = str(self.write("etc/prod.profile", *lines))

    def users(self, *words, **environment):
        code, out, err = self.run_shell(*words, **environment)
        self.assertEqual(code, 0, err)
        return re.findall(r"(?m)^(?:digest|x509): (.*)", out)

    def serve(self, handler):
        port = socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler)
        self.addCleanup(port.server_close)
        threading.Thread(target=port.serve_forever, args=(0.02,)).start()
        self.addCleanup(port.shutdown)
        return f"127.0.0.1:{port.server_address[1]}"

    def imitate_apache(self):
        """Returns the address of a follower that reports no members, and a list of all that it receives."""
        received = []

        class Follower(socketserver.StreamRequestHandler):
            def handle(self):
                received.append(first := self.request.recv(4096))
                if first.startswith(b"srvr"):
                    self.wfile.write(b"Zookeeper version: 3.8.0-x, built on 2022\nZxid: 0x1\nMode: follower\nNode count: 5\n")
                elif first.startswith(b"\0"):
                    self.wfile.write(struct.pack(">iiiqi17x", 37, 0, 30000, 1, 16))
                    while size := self.rfile.read(4):
                        received.append(request := self.rfile.read(int.from_bytes(size, "big")))
                        xid = int.from_bytes(request[:4], "big", signed=True)
                        self.wfile.write(struct.pack(">iiqi", 16, xid, 1, 0 if xid < 0 else -101))

        return self.serve(Follower), received

    def start_with_admin_port(self, name, **settings):
        admin = free_port()
        server = self.start_server(name, **{"admin.enableServer": "true", "admin.serverPort": admin,
                                            "admin.rateLimiterIntervalInMS": 0, **settings})
        server.wait_listening(("127.0.0.1", admin))
        return server, f"127.0.0.1:{admin}"


class ConflictingVariables(ProfileCase):
    def setUp(self):
        super().setUp()
        self.test = f"127.0.0.1:{self.start_server('test').port}"
        for server in (self.address, self.test):
            self.out("-s", server, "create", "-p", "/app/db", server)
        self.select(f"server={self.address}")
        self.environment["PADDOCK_SERVER"] = self.test

    def test_commands_warn_and_use_the_profile(self):
        for line in ("get /app/db", "find /app", "set /app x", "cp -r /app /copy", "mirror /app dir:saved", "lock job -- true"):
            code, _, err = self.run_shell(*line.split())
            self.assertEqual(code, 0, err)
            self.assertIn(f"warning: PADDOCK_PROFILE selects {self.address} ", err)
        self.assertEqual(self.out("get", "/app/db"), self.address + "\n")
        self.assertEqual(self.run_shell("help")[2], "")

    def test_commands_that_replace_a_subtree_refuse(self):
        (self.directory / "empty").mkdir()
        lines = ("deleteall /app", "rmr /app", "rm -r /app", "mirror dir:empty /app", "cp -r --overwrite dir:empty /app",
                 "setAcl -R /app ip:192.0.2.1:r", "restore --at 0x100000001 --yes /app", "restore --from empty --yes",
                 "history purge -r /app", "find /app -delete", "etcd restore --all-keys --at 1 --yes", "etcd import --yes none.db")
        for line in lines:
            for code, _, err in (self.run_shell(*line.split()), self.run_shell(text=f"connect\n{line}\n")):
                self.assertEqual(code, 2, line)
                self.assertIn("disagree. Choose with -s or --profile", err)
        self.assertEqual(self.run_shell("deleteall", "/app", PADDOCK_SERVER=self.address + "/chroot")[0], 2)
        self.assertEqual(self.out("get", "/app/db"), self.address + "\n")

    def test_an_option_or_a_shared_server_settles_it(self):
        profile = self.environment["PADDOCK_PROFILE"]
        for server, words, variable in ((self.test, ("-s", self.test), self.test), (self.test, ("--profile", "none"), self.test),
                                        (self.address, ("--profile", profile), self.test), (self.address, (), ""),
                                        (self.address, (), f"{self.test},localhost:{self.server.port}")):
            self.out("-s", server, "create", "/scratch")
            code, _, err = self.run_shell(*words, "deleteall", "/scratch", PADDOCK_SERVER=variable)
            self.assertEqual((code, "PADDOCK_SERVER" in err), (0, False), err)
        self.out(text=f"connect {self.test}\ndeleteall /app\n")
        self.assertEqual(self.out("ls", "/app"), "[db]\n")

    def test_the_backup_unit_gets_no_warning(self):
        unit = (REPOSITORY / "conf/debian/paddock-backup.service").read_text()
        variables = dict(word.split("=") for word in re.search(r"(?m)^Environment=(.*)", unit)[1].split())
        server, _ = self.start_with_admin_port("production")
        self.select(f"server=127.0.0.1:{server.port}", *SUPER)
        self.assertIn("PADDOCK_SERVER", self.run_shell("backup", "b")[2])
        self.assertEqual(self.run_shell("backup", "b", **variables)[::2], (0, ""))


class Selection(ProfileCase):
    def test_the_order_is_flags_selected_profile_variables_default_profile(self):
        other = f"127.0.0.1:{self.start_server('other').port}"
        for name, user in ((DEFAULT, "home"), ("xdg/paddock/default.profile", "xdg"), ("a", "a"), ("b", "b")):
            self.write(name, f"server={self.address}", f"digest={user}", "password=right")
        self.assertEqual(self.users("whoami"), ["home"])
        self.assertEqual(self.users("whoami", XDG_CONFIG_HOME=str(self.directory / "xdg")), ["xdg"])
        self.assertEqual(self.users("whoami", PADDOCK_SERVER=other), [])
        self.assertEqual(self.users("whoami", PADDOCK_SERVER=other, PADDOCK_PROFILE="a"), ["a"])
        self.assertEqual(self.users("whoami", "--profile", "b", PADDOCK_PROFILE="a"), ["b"])
        self.assertEqual(self.users("--profile", "b", "whoami", "--digest", "c:x"), ["c"])
        self.out("create", "/private", "", "auth::cdrwa")
        self.out("get", "/private", "--digest", "home")
        self.assertEqual(self.run_shell("get", "/private", "--digest", "somebody")[0], 2)
        self.assertEqual(self.run_shell("holders", "/private", "--digest", "somebody:x")[0], 4)
        self.assertEqual(self.run_shell("get", "/private", PADDOCK_PASSWORD="wrong")[0], 4)
        self.assertEqual(self.run_shell("get", "/private", PADDOCK_PASSWORD="wrong", PADDOCK_PROFILE=DEFAULT)[0], 0)

    def test_a_broken_default_profile_stops_only_commands_that_would_use_it(self):
        self.write(DEFAULT, "broken")
        self.assertEqual(self.run_shell("-s", self.address, "ls")[0], 2)
        for words in (("--zkcli", "ls", "/"), ("--profile", "none", "ls"), ("help",), ("lock", "--help"), ("version",)):
            self.out("-s", self.address, *words)

    def test_an_unusable_default_profile_does_not_block_another_server(self):
        for line in ("digest=ann", "cert=missing.pem"):
            self.write(DEFAULT, f"server=127.0.0.1:{free_port()}", line)
            self.assertEqual(self.users("-s", self.address, "whoami"), [])
            self.assertEqual(self.users("whoami", PADDOCK_SERVER=self.address), [])
            self.assertEqual(self.run_shell("ls")[0], 2)

    def test_a_lock_exits_with_125_if_the_profile_or_the_login_is_unusable(self):
        self.write("p", f"server={self.address}", *SUPER)
        for line in ("--profile missing lock job -- true", "--profile p lock job --digest bob -- true"):
            self.assertEqual(self.run_shell(*line.split())[0], 125, line)

    def test_commands_on_local_directories_neither_read_nor_name_the_profile(self):
        server, admin = self.start_with_admin_port("other")
        self.out("-s", f"127.0.0.1:{server.port}", "backup", "--admin", admin, "b")
        self.select("broken")
        for line in ("backup --check b", "backup --list b", "restore --from b --data-dir copy", "histories show copy"):
            self.out(*line.split())
        self.select(f"server={self.address}")
        code, _, err = self.run_shell("-c", "histories aside copy --yes")
        self.assertEqual((code, "Using the profile" in err), (0, False), err)

    def test_a_mistake_is_named_with_its_line_and_without_the_password(self):
        for line, cause in (("pasword=hunter2", "line 4: unknown key 'pasword'; did you mean 'password'?"),
                            ("hunter2==", "line 4: expected KEY=VALUE"), ("digest=ann:hunter2", "line 4: digest takes only the user"),
                            ("server=b", "line 4: server is given twice"), ("ca=", "line 4: the value of ca is empty"),
                            ("tls=maybe", "line 4: tls must be true or false"), ("password=hunter2", "needs a line digest=USER"),
                            ("ca=missing.pem", "etc/missing.pem")):
            self.write("etc/p", "# comment", "", f"server={self.address}", line, newline="\r\n")
            code, _, err = self.run_shell("--profile", "etc/p", "ls")
            self.assertEqual((code, cause in err, "etc/p" in err, "hunter2" in err), (2, True, True, False), err)
        for path, cause in (("missing", "No such file"), ("etc", "Is a directory"), ("/dev/zero", "larger"), ("/dev/null", "server=")):
            self.assertIn(cause, self.run_shell("-s", self.address, "--profile", path, "ls")[2])

    def test_a_profile_is_read_as_editors_save_it(self):
        self.out("-s", self.address, "--digest", "ann:\u00e4 #=:", "create", "/private", "", "auth::cdrwa")
        for encoding, newline in (("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("utf-8", "\r")):
            self.write("p", f" Server = {self.address} ", "", "DIGEST=ann", "password=\u00e4 #=:", encoding=encoding, newline=newline)
            self.out("--profile", "p", "get", "/private")

    def test_a_confirmation_and_a_suggested_command_name_the_profile(self):
        self.write("p", f"server={self.address}", "digest=ann", "password=hunter2")
        self.out("--profile", "p", "create", "-p", "/app/a", "x", "auth::cdrwa")
        words = shlex.split(self.run_shell("--profile", "p", "find", "/app", "-delete")[2].partition("To restore them: paddock ")[2])
        self.assertNotIn("hunter2", str(words))
        code, _, err = self.run_shell(*(word for word in words if word != "--yes"), text="yes\n")
        self.assertIn(f"Using the profile p ({self.address})", err)
        self.assertEqual((code, self.out("--profile", "p", "get", "/app/a")), (0, "x\n"))


class Chroot(ProfileCase):
    def setUp(self):
        super().setUp()
        self.out("-s", self.address, "-c", "create /app real", "-c", "create -p /staging/app staging", "-c", "create -p /test/app test")

    def test_a_server_of_the_profile_keeps_its_chroot_unless_it_has_its_own(self):
        self.select(f"server={self.address}/staging")
        for suffix, value in (("", "staging"), ("/", "real"), ("/test", "test")):
            self.assertEqual(self.out("-s", self.address + suffix, "get", "/app"), value + "\n")
            self.assertEqual(self.out("-c", f"connect localhost:{self.server.port}{suffix}", "-c", "get /app"), value + "\n")
        self.assertEqual(self.out("--zkcli", "-server", self.address, "get", "/app"), "real\n")
        self.out("-s", self.address, "lock", "job", "--", "true")
        self.assertEqual(self.out("ls", "/"), "[app, locks]\n")
        self.assertIn("use -s HOST:PORT/", self.run_shell("-s", self.address, "config", "-w")[2])
        self.out("-s", self.address + "/", "config", "-w")

    def test_the_default_profile_gives_its_chroot_only_to_its_own_servers(self):
        self.write(DEFAULT, f"server={self.address}/staging")
        self.assertEqual(self.run_shell("get", "/app", PADDOCK_SERVER=self.address)[1], "staging\n")
        self.write(DEFAULT, f"server={self.imitate_apache()[0]}/staging")
        self.out("-s", self.address, "deleteall", "/test")

    def test_a_deletion_on_another_server_must_name_its_root(self):
        self.select(f"server={self.imitate_apache()[0]}/staging")
        for words in (("-s", self.address, "deleteall", "/app"), ("-s", self.address + "/", "-c", f"connect {self.address}\ndeleteall /app")):
            code, _, err = self.run_shell(*words)
            self.assertEqual((code, f"Write {self.address}/staging for that chroot" in err), (2, True), err)
        self.out("-s", self.address + "/staging", "deleteall", "/app")
        self.assertEqual(self.out("-s", self.address, "get", "/app"), "real\n")
        self.out("-s", self.address + "/", "deleteall", "/app")


class DigestOption(ProfileCase):
    def setUp(self):
        super().setUp()
        self.out("-s", self.address, "create", "/a")
        self.start = ("-s", self.address, "--digest", "super:test")

    def test_no_way_to_name_another_server_sends_it_the_password(self):
        other, received = self.imitate_apache()
        for line in ("cp /a zk://@/a", "diff zk://@/a /a", "-c 'connect @' -c 'stat /'", "undrain @", "top --once @", "wait-ready -t 0.1 @"):
            self.assertIn("without the login of --digest", self.run_shell(*self.start, *shlex.split(line.replace("@", other)))[2], line)
        self.run_shell("-s", self.address, "-c", "ls --digest super:test", "-c", f"cp /a zk://{other}/a")
        self.select(f"server={other}")
        self.assertIn("without the login of --digest", self.run_shell(*self.start, "cp", "/a", f"zk://{other}/a")[2])
        self.assertNotIn(b"super:test", b"".join(received))

    def test_another_server_gets_the_password_on_request(self):
        other = f"127.0.0.1:{self.start_server('other').port}"
        self.out("-s", other, "setAcl", "/", "ip:192.0.2.1:cdrwa")
        code, _, err = self.run_shell(*self.start, "cp", "/a", f"zk://{other}/a")
        self.assertEqual((code, f"write zk://USER@{other}/a" in err), (4, True), err)
        self.out(*self.start, "cp", "/a", f"zk://super@{other}/a")
        self.assertEqual(self.run_shell("-s", self.address, "cp", "/a", f"zk://super@{other}/b", PADDOCK_PASSWORD="test")[0], 0)
        self.out(*self.start, "undrain", other, "--digest", "super:test")
        self.out("--digest", "super:test", "undrain", other)
        self.assertEqual(self.users(*self.start, "-c", f"connect {other}\nconnect {self.address}\nwhoami"), ["super"])

    def test_a_user_in_a_path_does_not_get_the_password_of_the_profile(self):
        other, received = self.imitate_apache()
        self.select(f"server={self.address}", *SUPER)
        self.assertIn("$PADDOCK_PASSWORD is not set", self.run_shell("cp", "/a", f"zk://super@{other}/a")[2])
        self.assertEqual(received, [])


class SecureServer(ProfileCase):
    def setUp(self):
        super().setUp()
        keys, port = Keys(self.directory / "etc"), free_port()
        for name in ("server", "admin"):
            keys.issue(name, f"/CN={name}")
        keys.store("admin", "key").rename(keys.directory / "private").chmod(0o600)
        self.tls = {"secureClientPortAddress": "127.0.0.1", "ssl.keyStore.location": keys.store("server"),
                    "ssl.trustStore.location": keys.ca, "ssl.clientAuth": "want"}
        server, self.admin = self.start_with_admin_port("secure", secureClientPort=port, **self.tls)
        server.wait_listening(("127.0.0.1", port))
        self.write("etc/password", "test")
        self.select(f"server=127.0.0.1:{port}", "ca=ca.pem", "cert=admin.signed", "key=private", "digest=super", "password-file=password")
        self.out("setAcl", "/", "ip:192.0.2.1:cdrwa")

    def test_every_kind_of_command_works_with_a_link_as_the_default_profile(self):
        (self.directory / DEFAULT).parent.mkdir(parents=True)
        (self.directory / DEFAULT).symlink_to(self.environment.pop("PADDOCK_PROFILE"))
        self.assertCountEqual(self.users("whoami"), ["CN=admin", "super"])
        for line in ("lock job -- true", "service register web --address 10.0.0.7 --port 80 -- true", "service list", "word srvr",
                     "top --once", "slow --digest super", "bench --duration 0 --connections 1", f"backup --admin {self.admin} b",
                     "create /later", "restore --from b --yes"):
            self.out(*line.split())
        self.assertEqual(self.out("--complete", "get", "/l"), "paths\n/locks\n")

    def test_the_agent_and_the_command_of_the_backup_timer_use_it(self):
        unit = dict(re.findall(r"(?m)^(\w+)=(.*)", (REPOSITORY / "conf/debian/paddock-backup.service").read_text()))
        variables = {"PADDOCK_SERVER": self.address, "BACKUP_DIR": "backups", "BACKUP_KEEP_DAYS": "30"}
        subprocess.run(["sh", "-c", unit["ExecStart"].replace("/usr/bin/paddock", '"$0"'), cases.options.shell], check=True,
                       env=self.environment | variables, cwd=self.directory, timeout=PATIENCE_S)
        port = free_port()
        with subprocess.Popen([cases.options.shell, "agent", "--listen", str(port)], env=self.environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as agent:
            try:
                self.assertTrue(any("connected" in line for line in agent.stdout))
                request = urllib.request.Request(f"http://127.0.0.1:{port}/v1/kv/a", b"x", method="PUT")
                urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE_S).close()
            finally:
                agent.kill()
        self.assertIn("'digest,'super:", self.out("getAcl", "/consul"))

    def test_private_locks_closes_a_lock_to_all_but_the_certificate(self):
        self.out("create", "/locks")
        lines = (self.directory / "etc/prod.profile").read_text().splitlines()[:4]
        for value, acl in (("true", "'x509,'CN=admin"), ("false", "'world,'anyone")):
            self.select(*lines, f"private-locks={value}")
            self.out("lock", value, "--", "true")
            self.assertEqual(self.out("getAcl", f"/locks/{value}"), f"{acl}\n: cdrwa\n")

    def test_a_secret_that_others_can_read_gets_a_warning(self):
        for name, warns in (("password", True), ("private", True), ("admin.signed", False), ("prod.profile", False)):
            (self.directory / "etc" / name).chmod(0o644)
            code, _, err = self.run_shell("ls")
            self.assertEqual((code, f"{name} contains a secret" in err), (0, warns), err)
            (self.directory / "etc" / name).chmod(0o600)
        self.assertEqual(self.run_shell("ls")[2], "")
        self.write("p", f"server={self.address}", *SUPER).chmod(0o644)
        self.assertIn("p contains a secret", self.run_shell("--profile", "p", "ls")[2])

    def test_another_server_of_the_same_ca_does_not_get_the_certificate(self):
        port = free_port()
        self.start_server("other", secureClientPort=port, **self.tls).wait_listening(("127.0.0.1", port))
        self.assertEqual(self.users("-s", f"127.0.0.1:{port}", "--ca", "etc/ca.pem", "whoami"), [])


class Scope(ProfileCase):
    def test_no_way_to_name_another_server_sends_it_the_login(self):
        other = f"127.0.0.1:{self.start_with_admin_port('other')[0].port}"
        self.out("-s", other, "setAcl", "/", "ip:192.0.2.1:cdrwa")
        self.out("-s", self.address, "create", "/a")
        self.select(f"server={self.address}", *SUPER)
        # Each would succeed with the login.
        for line, wanted in (("-s @ ls /", 4), ("-c 'connect @' -c 'ls /'", 4), ("cp /a zk://@/a", 4), ("undrain @", 4),
                             ("top --once @", 4), ("limit list --at @", 4), ("-s @ lock job -- true", 125), ("-s @ backup b", 4),
                             ("bench -s @ --duration 0 --connections 1", 3), ("-c 'ls --digest super' -c 'cp /a zk://@/a'", 4),
                             ("undrain @ --digest super", 2), ("-c 'undrain @ --digest super'", 2), ("-c 'connect @ --digest super'", 2)):
            code, _, err = self.run_shell(*shlex.split(line.replace("@", other)))
            self.assertEqual((code, f"{other} without the profile" in err), (wanted, True), f"{line}: {err}")
        self.assertEqual(self.users("-s", f"{self.address},{other}", "whoami"), [])
        self.assertEqual(self.users("-s", other, "-c", "whoami", "-c", f"connect {self.address}", "-c", "whoami"), ["super"])
        self.out("cp", "/a", f"zk://super@{other}/a", "--digest", "super:test")
        self.select(f"server={self.address},{other}", *SUPER)
        self.out("-s", other, "ls", "/")

    def test_a_port_that_imitates_the_admin_port_gets_the_login_only_if_the_profile_names_it(self):
        with socket.create_connection(self.server.address, PATIENCE_S) as connection:
            connection.sendall(b"srvr more")
            instance = re.search(r"Instance: (\S+)", connection.makefile().read())[1]
        logins = []

        class Imitation(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                logins.extend(self.headers.get_all("Authorization", []))
                self.send_response(200)
                self.end_headers()
                self.wfile.write(f'{{"instance":"{instance}"}}'.encode())

        address = self.serve(Imitation)
        self.select(f"server={self.address}", *SUPER)
        self.assertIn("its line admin=", self.run_shell("backup", "--admin", address, "b")[2])
        self.run_shell("-c", f"backup --admin {address} --digest super b")
        self.assertEqual(logins, ["ip"])
        self.select(f"server={self.address}", f"admin={address}", *SUPER)
        self.run_shell("backup", "b")
        self.assertEqual(logins, ["ip", "digest super:test"])
        self.select(f"server={self.address}", f"admin=https://{address}", *SUPER)
        self.assertIn("Add https://", self.run_shell("backup", "--admin", address, "b")[2])
        self.assertEqual(logins[2:], ["ip"])

    def test_the_servers_of_the_profile_do_not_get_the_password_for_another_server(self):
        address, received = self.imitate_apache()
        for login in (SUPER, ("digest=bob",)):
            self.write(DEFAULT, f"server={address}", *login)
            self.assertEqual(self.users("-s", self.address, "--digest", "bob", "whoami", PADDOCK_PASSWORD="hunter2"), ["bob"])
        self.assertIn(b"srvr", b"".join(received))
        self.assertNotIn(b"hunter2", b"".join(received))

    def test_no_flag_turns_off_tls_for_the_query(self):
        address, received = self.imitate_apache()
        self.select(f"server={address}", "tls=true", *SUPER)
        self.out("-s", self.address, "--tls=false", "ls")
        self.assertEqual({data[:1] for data in received}, {b"\x16"})  # a TLS handshake

    def test_a_command_with_two_other_addresses_queries_the_servers_once(self):
        address, received = self.imitate_apache()
        self.out("-s", self.address, "create", "/a")
        self.select(f"server={address}")
        self.out("-s", self.address, "cp", "/a", f"zk://localhost:{self.server.port}/b")
        self.assertEqual(b"".join(received).count(b"srvr"), 1)

    def test_the_default_profile_warns_only_if_it_may_have_been_meant(self):
        down = f"127.0.0.1:{free_port()}"
        self.write(DEFAULT, f"server={down}", *SUPER)
        self.assertIn("whose servers did not respond", self.run_shell("-s", self.address, "ls")[2])
        self.write(DEFAULT, f"server={self.address}", *SUPER)
        self.assertIn(f"do not report {down}.", self.run_shell("-s", f"{self.address},{down}", "ls")[2])
        self.assertNotIn("without the profile", self.run_shell("-s", down, "word", "srvr")[2])

    def test_the_default_profile_supplies_no_servers_for_another_admin_port_or_an_import(self):
        other, admin = self.start_with_admin_port("other")
        self.write(DEFAULT, f"server={self.address}", *SUPER)
        self.out("backup", "--admin", admin, "b")
        self.out("-s", f"127.0.0.1:{other.port}", "create", "/later")
        code, _, err = self.run_shell("restore", "--admin", admin, "--from", "b", "--yes")
        self.assertEqual((code, "Using the profile" in err), (0, False), err)
        self.assertIn("is not the admin port", self.run_shell("--profile", DEFAULT, "backup", "--admin", admin, "b")[2])
        self.assertIn("name the source", self.run_shell("import", "--data-dir", "copy")[2])
        self.out("--profile", DEFAULT, "import", "--data-dir", "copy")

    def test_a_member_gets_the_login_if_a_server_of_the_profile_reports_it(self):
        ensemble = Ensemble(self.directory / "ensemble", [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        for member in ensemble.members.values():
            for number in ensemble.members:
                member.settings[f"server.{number}"] += f";127.0.0.1:{ensemble[number].port}"
        ensemble.start()
        self.select(f"server=127.0.0.1:{ensemble[1].port}", *SUPER)
        self.out("setAcl", "/", "ip:192.0.2.1:cdrwa")
        for host in ("127.0.0.1", "localhost"):
            self.assertEqual(self.users("-s", f"{host}:{ensemble[2].port}", "whoami"), ["super"])
        self.out("undrain", f"127.0.0.1:{ensemble[3].port}")
        self.out("events")
        start = ("--profile", "none", "-s", f"127.0.0.1:{ensemble[1].port}", "--digest", "super:test")
        self.assertEqual(self.users(*start, "-c", f"connect 127.0.0.1:{ensemble[2].port}", "-c", "whoami"), ["super"])
        self.out(*start, "undrain", f"127.0.0.1:{ensemble[3].port}")


if __name__ == "__main__":
    main()
