#!/usr/bin/env python3
"""The Python package with TLS and logins, and beside kazoo, Curator and Spring: interoperation.py SERVER"""
import os
import signal
import subprocess
import sys
from pathlib import Path
from unittest import mock

sys.path[1:1] = [str(Path(__file__).resolve().parents[1] / folder) for folder in (".", "recipes")]
import curator
from harness import cases
from harness.agent import Agent
from harness.java import SHORT_RUN, jdk_tool
from harness.kerberos import REALM, Kdc
from harness.keys import PASSWORD, Keys
from harness.servers import free_port
from python_case import LIMIT, Case, in_thread, paddock

TlsFiles, UserLogin = paddock.TlsFiles, paddock.UserLogin


class LoginCase(Case):
    def start_with_sasl(self, jaas, **defines):
        (self.directory / "jaas").write_text(jaas)
        return self.make_server({"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"},
                                {"java.security.auth.login.config": self.directory / "jaas", **defines}).start()

    def assert_private(self, hosts, anonymous_hosts=None, **options):
        with self.connect(hosts, private_nodes=True, **options) as zk, zk.lock("/locks/a", LIMIT):
            zk.set("/private", b"1")
            self.assertEqual(zk.get("/private").data, b"1")
        with self.connect(anonymous_hosts or hosts) as anonymous:
            self.assertRaises(paddock.NoAuth, anonymous.get, "/private")


class Security(LoginCase):
    def test_a_digest_login_owns_its_private_nodes_and_hides_its_secret(self):
        login = UserLogin("app", "hidden")
        self.assert_private(self.hosts, login=login)
        self.assertNotIn("hidden", repr(login) + repr(TlsFiles(password="hidden", ca_password="hidden")))

    def test_a_sasl_login_succeeds_only_with_its_password(self):
        server = self.start_with_sasl('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="right"; };')
        hosts = f"127.0.0.1:{server.port}"
        self.assertRaises(paddock.AuthFailed, self.connect(hosts, login=UserLogin("app", "wrong", "sasl")).get, "/")
        self.assertRaises(paddock.AuthFailed, list, self.connect(hosts, login=UserLogin("app", "wrong", "sasl")).watch_status())
        self.assert_private(hosts, login=UserLogin("app", "right", "sasl"))

    def test_every_kind_of_call_reports_that_the_server_requires_a_login(self):
        server = self.make_server({"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"}).start()
        calls = [("get", "/a"), ("set", "/a", b""), ("add", "/a"), ("barrier", "/a", 2, LIMIT), ("keep_node", "/a"), ("join", "/a", "b"),
                 ("enqueue", "/a", b"")]
        for name, *arguments in calls:
            with self.subTest(name):
                zk = self.connect(f"127.0.0.1:{server.port}")
                self.assertRaises(paddock.AuthFailed, getattr(zk, name), *arguments)

    def start_with_tls(self):
        keys, port = Keys(self.directory / "keys"), free_port()
        keys.issue("server", "/CN=server", hosts="DNS:localhost")
        keys.issue("client", "/CN=client")
        server = self.make_server({"secureClientPort": port, "secureClientPortAddress": "127.0.0.1",
                                   "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
                                   "ssl.keyStore.location": keys.store("server"), "ssl.trustStore.location": keys.ca}).start()
        return keys, port, server

    def test_a_child_that_is_forked_while_a_thread_sets_up_tls_can_connect(self):
        keys, port, _ = self.start_with_tls()
        self.connect(f"localhost:{port}", tls=TlsFiles(keys.ca, keys.store("client"))).get("/")  # a JVM's first one is slow
        program = self.program("""
            zk = paddock.connect(hosts, tls=paddock.TlsFiles("keys/ca.pem", "keys/client.pem"))
            for step in range(10):
                if os.fork() == 0:  # OpenSSL is not initialized yet
                    threading.Thread(target=zk.get, args=("/",), daemon=True).start()
                    while len(os.listdir("/proc/self/task")) < 3:
                        time.sleep(0.0001)
                    time.sleep(step / 1000)  # varies the moment
                    os.wait() if os.fork() else print(zk.children("/"))
                    os._exit(0)
                os.wait()
            """, hosts=f"localhost:{port}")
        self.assertEqual(program.finish(), (["['zookeeper']"] * 10, 0))

    def test_fork_waits_for_a_reconnection_that_is_loading_renewed_tls_files(self):
        keys = Keys(self.directory / "keys")
        os.mkfifo(self.directory / "renewed.pem")
        program = self.program(f"""
            import shutil, subprocess
            paddock._native.logger.disabled = True
            zk = paddock.connect(hosts, tls=paddock.TlsFiles(shutil.copy("{keys.ca}", "ca.pem")))
            zk.status()
            os.wait() if os.fork() else os._exit(0)  # after this, the first connection delays no fork()
            os.rename("renewed.pem", "ca.pem")
            slow_disk = "exec 3>ca.pem; cp {keys.ca} new.pem; mv new.pem ca.pem; echo; sleep 0.3; touch loaded; cat ca.pem >&3"
            subprocess.Popen(slow_disk, shell=True, stdout=subprocess.PIPE).stdout.readline()
            print(os.path.exists("loaded")) if os.fork() else os._exit(0)
            """, hosts=f"127.0.0.1:{free_port()}")
        self.assertEqual(program.finish(), (["True"], 0))

    def test_exit_frees_the_state_of_openssl_only_if_no_connection_uses_it(self):
        _, port, _ = self.start_with_tls()
        # This handler runs after the clean-up that `import ssl` registers. A connection that is open by then can crash.
        handler = "import ctypes; libc = ctypes.CDLL(None); libc.__cxa_atexit(libc._exit, ctypes.c_void_p(4), None); import ssl"
        # Some builds of OpenSSL have no such clean-up, so all handlers must run.
        probe = "import ctypes, ssl; ctypes.CDLL('libcrypto.so.3').OPENSSL_atexit(ctypes.CDLL(None).abort)"
        status = subprocess.run([sys.executable, "-c", probe], check=False).returncode
        while_open = {-signal.SIGABRT: 3, 0: 4}[status]
        for ending, code in (("held.release(); zk.close()", 4), ("zk.close()", 4), ("", while_open)):
            program = self.program(f"""
                paddock._native.logger.disabled = True
                zk = paddock.connect(hosts, tls=paddock.TlsFiles("keys/ca.pem", "keys/client.pem"))
                held = zk.lock("/l").acquire()
                {ending}
                sys.exit(3)
                """, first=handler, hosts=f"localhost:{port}")
            self.assertEqual(program.finish(), ([], code))

    def test_tls_presents_the_clients_certificate_and_checks_the_servers_name(self):
        keys, port, server = self.start_with_tls()
        plain, by_address = f"127.0.0.1:{server.port}", f"127.0.0.1:{port}"
        pem, store = TlsFiles(keys.ca, keys.store("client", "signed"), keys.store("client", "key")), keys.pkcs12("client")
        self.assert_private(f"localhost:{port}", plain, tls=pem)
        self.assertRaises(paddock.Unavailable, self.connect(by_address, tls=pem).get, "/", timeout=1)
        self.assertRaises(paddock.BadArguments, self.connect(by_address, tls=TlsFiles(keys.ca, store, password="wrong")).get, "/")
        self.assert_private(by_address, plain, tls=TlsFiles(keys.ca, store, password=PASSWORD, verify_host=False))


class Kerberos(LoginCase):
    def test_a_principal_logs_in_with_its_keytab(self):
        kdc = Kdc(self.directory / "kdc").start()
        self.addCleanup(kdc.kill)
        server = self.start_with_sasl(kdc.login("Server", f"zookeeper/localhost@{REALM}", kdc.add("zookeeper/localhost")),
                                      **{"java.security.krb5.conf": kdc.config})
        with mock.patch.dict(os.environ, KRB5_CONFIG=str(kdc.config)):
            self.assert_private(f"localhost:{server.port}", login=UserLogin(f"app@{REALM}", str(kdc.add("app")), "kerberos"))


class BesideKazoo(Case):
    def test_each_kind_of_lock_excludes_kazoos_in_both_directions(self):
        zk, kazoo = self.connect(), self.kazoo
        for ours, theirs in ((zk.lock("/l", 0), kazoo.Lock("/l")), (self.connect(layout="kazoo").lock("/b", 0), kazoo.Lock("/b")),
                             (zk.read_lock("/r", 0), kazoo.WriteLock("/r")), (zk.write_lock("/w", 0), kazoo.ReadLock("/w")),
                             (zk.semaphore("/s", 1, 0), kazoo.Semaphore("/s"))):
            with ours:
                self.assertFalse(theirs.acquire(blocking=False))
            self.assertTrue(theirs.acquire(timeout=LIMIT))
            self.assertRaises(paddock.LockTimeout, ours.acquire)

    def test_elections_and_groups_are_kazoos(self):
        zk, seen = self.connect(id="ours"), []
        zk.lead("/e", lambda _: seen.extend(self.kazoo.Election("/e").contenders()))
        self.kazoo.Election("/e", "theirs").run(lambda: seen.append(zk.leader("/e")))
        party = self.kazoo.Party("/g", "theirs")
        party.join()
        with zk.join("/g", "ours"):
            self.assertEqual([seen, zk.members("/g"), sorted(party)], [["ours", "theirs"]] * 3)


class BesideCurator(Case):
    def start_curator(self) -> Agent:
        cases.options.jars = curator.fetch("5.4.0")
        java = Agent(*curator.command(), self.hosts)
        self.addCleanup(java.close)
        return java

    def test_each_kind_of_lock_is_handed_to_curator_and_back(self):
        zk, java = self.connect(layout="curator"), self.start_curator()
        for ours, queue, *theirs in ((zk.lock("/l"), ("/l", 2), "lock", "/l"), (zk.read_lock("/r"), ("/r", 2), "write", "/r"),
                                     (zk.write_lock("/w"), ("/w", 2), "read", "/w"),
                                     (zk.semaphore("/s", 1), ("/s/locks", 1), "semaphore", "/s", "curator", "-", 1)):
            with ours:
                tag = java.begin(*theirs)
                self.wait_for_nodes(*queue)
                self.assertTrue(java.silent(tag, 0.3))
            self.assertEqual(java.next(tag, LIMIT)[0], "ok")
            waiter = in_thread(ours.acquire)
            self.wait_for_nodes(*queue)
            self.assertRaises(TimeoutError, waiter.result, 0.3)
            java.ask("release", tag)
            waiter.result(LIMIT).release()

    def test_the_default_layout_excludes_curator(self):
        zk, java = self.connect(), self.start_curator()
        with zk.lock("/l"):
            tag = java.begin("lock", "/l")
            self.wait_for_nodes("/l", 3)
            self.assertTrue(java.silent(tag, 0.3))
        self.assertEqual(java.next(tag, LIMIT)[0], "ok")
        self.assertRaises(paddock.LockTimeout, zk.lock("/l", 0).acquire)

    def test_a_counter_is_shared_with_a_distributed_atomic_long(self) -> None:
        zk, java = self.connect(layout="curator"), self.start_curator()
        self.assertEqual([zk.add("/ours", -7), java.ask("add", "/ours", "int64", 2, timeout=LIMIT)[1]], [-7, ["-5"]])
        self.assertEqual([java.ask("add", "/ids", "int64", 1)[1], zk.next_id("/ids")], [["1"], 2])
        ours = in_thread(lambda: [zk.next_id("/ids") for _ in range(20)])
        theirs = [int(java.ask("add", "/ids", "int64", 1, timeout=LIMIT)[1][0]) for _ in range(20)]
        self.assertEqual(sorted(theirs + ours.result(LIMIT)), list(range(3, 43)))
        self.assertRaisesRegex(paddock.BadArguments, "layout of its writers", self.connect().add, "/ids")

    def test_a_round_is_shared_with_a_double_barrier_whoever_arrives_last(self) -> None:
        zk, java = self.connect(), self.start_curator()

        def with_curator(path: str) -> None:
            for step in ("enter", "leave"):
                java.ask(step, path, 3, timeout=LIMIT)

        def with_paddock(path: str) -> None:
            zk.barrier(path, 3, LIMIT)

        for position in range(3):
            path, parties = f"/{position}", []
            for arrived in range(3):
                self.wait_for_nodes(path, arrived)
                self.assertFalse(any(party.done() for party in parties))
                parties.append(in_thread(with_curator if arrived == position else with_paddock, path))
            for party in parties:
                party.result(LIMIT)
            self.wait_for_nodes(path, 0)

    def test_a_consumer_with_its_own_payload_class_reads_a_tagged_instance(self):
        jars, zk = f"{curator.fetch('5.4.0')}/*", self.connect()
        for service, port, options in (("default", 2, {}), ("default", 3, {"healthy": False}),
                                       ("map", 2, {"payload_class": "java.util.LinkedHashMap"})):
            self.enterContext(zk.register_instance(service, "a", port, tags=["v2"], metadata={"zone": "b"}, **options))
        subprocess.run([*jdk_tool("javac"), "-proc:none", "-cp", jars, "-d", self.directory, Path(__file__).with_name("TypedLookup.java")],
                       check=True)
        found = subprocess.check_output(["java", *SHORT_RUN, "-cp", f"{self.directory}:{jars}", "TypedLookup", self.hosts, "default", "map"],
                                        text=True, timeout=LIMIT)
        self.assertEqual(found.splitlines(), ["default [1, 2]", "map fails"])

    def test_curator_and_the_package_find_each_others_healthy_instances(self):
        zk, java = self.connect(), self.start_curator()
        with zk.register_instance("web", "10.0.0.7", 80, tags=["v2"], metadata={"zone": "b"}) as instance:
            java.ask("provide", "web", timeout=LIMIT)
            for is_healthy, picked in ((True, "10.0.0.7:80"), (False, "-"), (True, "10.0.0.7:80")):
                instance.set_healthy(is_healthy)
                self.wait_for(picked, lambda picked=picked: java.ask("pick", "web")[1] == [picked], LIMIT)
        java.ask("register", "web", "theirs", 81)
        self.assertEqual([instance.port for instance in zk.instances("web")], [81])


class BesideSpring(Case):
    def test_springs_load_balancer_calls_only_the_healthy_instances_of_its_class(self):
        fetched = subprocess.run([Path(__file__).resolve().parents[2] / "scripts/fetch-peer", "spring-zookeeper", "4.3.0"],
                                 text=True, stdout=subprocess.PIPE, check=False)
        if fetched.returncode == 77:
            self.skipTest("Spring Cloud ZooKeeper cannot be fetched")
        fetched.check_returncode()
        jars, zk = f"{fetched.stdout.strip()}/*", self.connect()
        classes = {"default": None, "map": "java.util.LinkedHashMap", "spring": "org.springframework.cloud.zookeeper.discovery.ZookeeperInstance"}
        for service, name in classes.items():
            for address, port in (("10.0.0.7", 1), ("fd00::7", 2), ("10.0.0.7", 3)):
                instance = self.enterContext(zk.register_instance(service, address, port, tags=["v2"], metadata={"zone": "b"}, payload_class=name))
            instance.set_healthy(False)
        subprocess.run([*jdk_tool("javac"), "-proc:none", "-cp", jars, "-d", self.directory, Path(__file__).with_name("SpringLookup.java")],
                       check=True)
        settings = ("spring.main.web-application-type=none", "spring.main.banner-mode=off", "logging.level.root=off",
                    f"spring.cloud.zookeeper.connect-string={self.hosts}", f"spring.cloud.zookeeper.block-until-connected-wait={LIMIT}")
        found = subprocess.check_output(["java", *SHORT_RUN, "-cp", f"{self.directory}:{jars}", "lookup.SpringLookup", *classes,
                                         *(f"--{setting}" for setting in settings)], text=True, timeout=2 * LIMIT)
        self.assertEqual(found.splitlines(), ["default [1  {}, 2  {}, 3  {}]", "map [nothing]",
                                              "spring [1 http://10.0.0.7:1 {zone=b}, 2 http://[fd00::7]:2 {zone=b}]"])


if __name__ == "__main__":
    cases.main()
