#!/usr/bin/env python3
"""The entry point of the image, as plain processes in a folder: what it makes of the variables of each image.

  entry_point.py SERVER [--directory DIR] [test names]         SERVER: a paddockd
"""
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, missing
from harness.keys import PASSWORD, Keys
from harness.servers import free_port

PATIENCE_S = 60
SOURCES = Path(__file__).resolve().parents[2]
SOMEBODY = 54321  # a user that no file knows
PERSON = ["setpriv", f"--reuid={SOMEBODY}", f"--regid={SOMEBODY}", "--clear-groups"] if os.geteuid() == 0 else ["setpriv"]
MADE_FROM_NOTHING = """dataDir={0}/data
dataLogDir={0}/log
tickTime=2000
initLimit=5
syncLimit=2
autopurge.snapRetainCount=3
autopurge.purgeInterval=0
maxClientCnxns=60
standaloneEnabled=true
admin.enableServer=true
admin.serverAddress=0.0.0.0
server.1=localhost:2888:3888;2181
"""


class EntryPoint(cases.ServerCase):
    @classmethod
    def setUpClass(cls):
        """Another user runs the entry point, and may be unable to read the checkout. So it gets a copy."""
        cls.home = Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve()
        cls.entry_point = cls.home / "image" / "docker-entrypoint.sh"
        shutil.copytree(SOURCES / "conf" / "image", cls.home / "image")
        shutil.copytree(SOURCES / "scripts" / "bin", cls.home / "bin")
        for name in ("paddockd", "paddock"):
            shutil.copy(Path(cases.options.server).resolve().with_name(name), cls.home)
        for path in [cls.home, *cls.home.rglob("*")]:
            path.chmod(0o755)
        cls.enterClassContext(contextlib.chdir(cls.home))
        probe = subprocess.run([*PERSON, cls.home / "paddock", "--version"], capture_output=True, text=True, check=False)
        if probe.returncode != 0 and (probe.stderr.startswith("setpriv:") or "error while loading shared libraries" in probe.stderr):
            raise unittest.SkipTest(f"user {SOMEBODY} cannot run a program in TMPDIR: {probe.stderr}")

    def setUp(self):
        super().setUp()
        self.directory = self.home / self.directory.name
        self.programs = self.directory / "bin"
        shutil.copytree(self.home / "bin", self.programs)
        for name in ("paddockd", "paddock"):
            (self.programs / name).symlink_to(self.home / name)
        for name in ("conf", "data", "log", "logs"):
            (self.directory / name).mkdir()
            (self.directory / name).chmod(0o777)
        self.environment = {
            "PATH": f"{self.programs}:/usr/sbin:/usr/bin:/sbin:/bin", "ZOO_CONF_DIR": f"{self.directory}/conf",
            "ZOOCFGDIR": f"{self.directory}/conf", "ZOO_DATA_DIR": f"{self.directory}/data",
            "ZOO_DATA_LOG_DIR": f"{self.directory}/log", "ZOO_LOG_DIR": f"{self.directory}/logs"}

    def command(self, *words):
        return [*PERSON, self.entry_point, *words]

    def run_one(self, *words, code=0, **variables):
        done = subprocess.run(self.command(*words), text=True, capture_output=True, check=False, timeout=PATIENCE_S,
                              env=self.environment | variables)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def made(self, **variables):
        """The settings of a new container, which paddockd must take."""
        (self.directory / "conf" / "zoo.cfg").unlink(missing_ok=True)
        self.run_one("bash", "-c", f"paddockd --check '{self.directory}/conf/zoo.cfg'", **variables)
        text = (self.directory / "conf" / "zoo.cfg").read_text()
        return dict(line.split("=", 1) for line in text.splitlines())

    def test_etcds_command_flags_or_variables_start_the_etcd_entry_point(self):
        for words in (("etcd", "--version"), ("/usr/local/bin/etcd", "--version"), ("--version",)):
            self.assertIn("etcd Version", self.run_one(*words))
        refused = {"ETCD_ADVERTISE_CLIENT_URLS": "http://127.0.0.1:2379", "ETCD_DATA_DIR": f"{self.directory}/data", "ETCD_PROXY": "on"}
        self.assertIn("ETCD_PROXY is not supported", self.run_one("zkServer.sh", "start-foreground", code=1, **refused))
        self.assertEqual(list((self.directory / "conf").iterdir()), [])
        self.assertIn("dataDir", self.made(**refused))

    def test_flags_and_a_file_keep_bitnamis_data_directory_for_etcd(self):
        data = self.directory / "data"
        bitnami = {"ALLOW_NONE_AUTHENTICATION": "yes", "ETCD_VOLUME_DIR": str(data)}
        self.assertIn("keyspace would be empty", self.run_one("etcd", "--version", code=1, ETCD_START_FROM_SNAPSHOT="yes", **bitnami))
        self.assertIn("restores no snapshot", self.run_one("etcd", "--version", ETCD_DISASTER_RECOVERY="yes", **bitnami))
        (data / "etcd.yml").write_text("name: a\n")
        for words, name in ((["--name=a"], "data"), (["--config-file", data / "etcd.yml"], "data"), (["-data-dir", data / "own"], "own")):
            (data / name / "member/snap").mkdir(parents=True, exist_ok=True)
            (data / name / "member/snap/db").touch()  # which stops the start
            self.assertIn(f"{data / name} holds etcd's own data", self.run_one("etcd", *words, code=1, **bitnami))

    def test_a_start_from_a_snapshot_is_refused_for_an_emptied_member(self):
        for layout, name, code in (("earlier", "paddock/FORMAT", 0), ("earlier", "etcd-entry/member-id", 1),
                                   ("earlier", "member/snap/other", 1), ("earlier", "member/snap/db", 0),
                                   ("current", "member/paddock/FORMAT", 0), ("current", "member/paddock/MEMBER", 1),
                                   ("current", "member/snap/db", 0)):
            data = self.directory / "data" / layout
            variables = {"ALLOW_NONE_AUTHENTICATION": "yes", "ETCD_DATA_DIR": str(data), "ETCD_START_FROM_SNAPSHOT": "yes"}
            (data / name).parent.mkdir(parents=True, exist_ok=True)
            (data / name).touch()
            self.assertIn("keyspace would be empty" if code else "etcd Version", self.run_one("etcd", "--version", code=code, **variables))

    def start(self, **variables):
        with open(self.directory / "log.txt", "wb") as log:
            server = subprocess.Popen(self.command("zkServer.sh", "start-foreground"), stdout=log, stderr=log,
                                      env=self.environment | variables)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        return server

    def wait_until(self, command, **variables):
        deadline = time.monotonic() + PATIENCE_S
        while subprocess.run(["bash", "-c", command], env=self.environment | variables, stdout=subprocess.DEVNULL,
                             stderr=subprocess.DEVNULL, timeout=PATIENCE_S, check=False).returncode != 0:
            self.assertLess(time.monotonic(), deadline, f"{command}:\n{(self.directory / 'log.txt').read_text()}")
            time.sleep(0.05)

    def test_without_variables_it_writes_what_the_official_image_writes(self):
        self.run_one("true")
        self.assertEqual((self.directory / "conf" / "zoo.cfg").read_text(), MADE_FROM_NOTHING.format(self.directory))
        self.assertEqual((self.directory / "data" / "myid").read_text(), "1\n")

    def test_variables_of_the_official_image(self):
        made = self.made(ZOO_MY_ID="2",
                         ZOO_SERVERS="server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888:observer;2182 server.3=zoo3:2888:3888;2181",
                         ZOO_TICK_TIME="500", ZOO_4LW_COMMANDS_WHITELIST="srvr, ruok", ZOO_CFG_EXTRA="jute.maxbuffer=8192 quorumListenOnAllIPs=true initLimit=7")
        self.assertEqual((self.directory / "data" / "myid").read_text(), "2\n")
        self.assertEqual(made | {"server.2": "zoo2:2888:3888:observer;2182", "server.1": "zoo1:2888:3888;2181", "tickTime": "500",
                                 "4lw.commands.whitelist": "srvr, ruok", "jute.maxbuffer": "8192", "initLimit": "7"}, made)

    def test_what_is_there_stays(self):
        (self.directory / "conf" / "zoo.cfg").write_text("mine")
        (self.directory / "data" / "myid").write_text("7")
        self.run_one("true", ZOO_MY_ID="3", ZOO_TICK_TIME="500")
        self.assertEqual((self.directory / "conf" / "zoo.cfg").read_text(), "mine")
        self.assertEqual((self.directory / "data" / "myid").read_text(), "7")

    def test_any_user_serves_though_the_folder_of_the_configuration_is_read_only(self):
        port = free_port()
        (self.directory / "conf").chmod(0o555)
        server = self.start(ZOO_SERVERS=f"server.1=localhost:2888:3888;127.0.0.1:{port}", ZOO_4LW_COMMANDS_WHITELIST="*",
                            ZOO_CFG_EXTRA=f"admin.serverPort={free_port()}")
        # What charts and operators ask.
        for probe in (f"echo ruok | timeout 2 nc -w 2 localhost {port} | grep imok",
                      f"{{ echo ruok; sleep 1; }} | nc 127.0.0.1 {port} | grep imok",
                      f"exec 3<>/dev/tcp/127.0.0.1/{port}; printf ruok >&3; [[ $(cat <&3) == imok ]]",
                      f"[[ $(exec 3<>/dev/tcp/127.0.0.1/{port}; printf mntr >&3; grep zk_server_state <&3) == *standalone ]]",
                      f"cd '{self.directory}' && ./bin/zkCli.sh -server 127.0.0.1:{port} ls / | grep zookeeper",
                      "zkServer.sh status | grep 'Mode: standalone'"):
            with self.subTest(probe):
                if " nc " in probe:
                    missing.require("nc")
                self.wait_until(probe)
        server.send_signal(signal.SIGTERM)
        self.assertEqual(server.wait(PATIENCE_S), 0)

    def test_a_folder_that_is_somebody_elses_is_named(self):
        (self.directory / "data").chmod(0o555)
        self.assertIn(f"may not write in {self.directory}/data", self.run_one("true", code=1))

    def test_values_in_files(self):
        (self.directory / "secret").write_text("8\n")
        self.run_one("true", ZOO_MY_ID_FILE=f"{self.directory}/secret")
        self.assertEqual((self.directory / "data" / "myid").read_text(), "8\n")
        (self.directory / "data" / "myid").unlink()
        self.run_one("true", ZOO_SERVER_ID_FILE=f"{self.directory}/secret")
        self.assertEqual((self.directory / "data" / "myid").read_text(), "8\n", "it also tells whose variables they are")
        self.assertIn("ZOO_MY_ID_FILE: cannot read /nowhere", self.run_one("true", code=1, ZOO_MY_ID_FILE="/nowhere"))

    def test_variables_of_bitnamis_image(self):
        many = "a.x:2888:3888::4 b.x:2888:3888:observer::7 c.x:2888:3888::9"
        made = self.made(ZOO_SERVER_ID="4", ZOO_SERVERS=many, ZOO_PORT_NUMBER="2191", ZOO_AUTOPURGE_INTERVAL="6", ZOO_LISTEN_ALLIPS_ENABLED="yes",
                         ZOO_CFG_ssl_fips="x", ZOO_LOG_LEVEL="ERROR", ZOO_ENABLE_PROMETHEUS_METRICS="yes", ZOO_PROMETHEUS_METRICS_PORT_NUMBER="9141")
        self.assertEqual((self.directory / "data" / "myid").read_text(), "4\n")
        self.assertEqual(made | {"server.4": "a.x:2888:3888;2191", "server.7": "b.x:2888:3888:observer;2191", "autopurge.purgeInterval": "6",
                                 "quorumListenOnAllIPs": "true", "ssl.fips": "x", "4lw.commands.whitelist": "srvr, mntr",
                                 "admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "metricsProvider.httpPort": "9141"}, made)
        made = self.made(ZOO_SERVER_ID="4", ZOO_SERVERS="a:2888:3888,b:2888:3888;c:2888:3888;d:2888:3888")
        self.assertEqual(made["server.3"], "c:2888:3888;2181")
        made = self.made(ALLOW_ANONYMOUS_LOGIN="yes", ZOO_SERVERS="a:2888:3888")
        self.assertEqual([key for key in made if key.startswith("server.")], [], "a single one stands alone")
        self.assertEqual(made["clientPort"], "2181")

    def test_logins_of_bitnamis_image(self):
        port = free_port()
        self.start(ZOO_ENABLE_AUTH="yes", ZOO_SERVER_USERS="ann,bob", ZOO_SERVER_PASSWORDS='se"cret,hid\\den', ZOO_PORT_NUMBER=str(port),
                   ZOO_ENABLE_ADMIN_SERVER="no")
        for user, password in (("ann", 'se"cret'), ("bob", "hid\\den")):
            self.wait_until(f"paddock -s 127.0.0.1:{port} --sasl {user} whoami | grep {user}", PADDOCK_PASSWORD=password)
        refused = subprocess.run([self.programs / "paddock", "-s", f"127.0.0.1:{port}", "--sasl", "ann", "ls", "/"], capture_output=True,
                                 env=self.environment | {"PADDOCK_PASSWORD": "wrong"}, timeout=PATIENCE_S, check=False)
        self.assertEqual(refused.returncode, 4)
        self.assertIn("users (ann bob)", self.run_one("true", code=1, ZOO_ENABLE_AUTH="yes", ZOO_SERVER_USERS="ann,bob", ZOO_SERVER_PASSWORDS="x",
                                                      ZOO_CONF_DIR=f"{self.directory}/logs", ZOOCFGDIR=""))

    def test_stores_of_bitnamis_image(self):
        keys = Keys(self.directory / "keys")
        keys.issue("server", "/CN=server")
        store = keys.pkcs12("server")
        for path in keys.directory.iterdir():
            path.chmod(0o644)
        (self.directory / "password").write_text(f"{PASSWORD}\n")
        variables = {}
        for part in ("CLIENT", "QUORUM"):
            variables.update({
                f"ZOO_TLS_{part}_ENABLE": "true", f"ZOO_TLS_{part}_KEYSTORE_FILE": str(store), f"ZOO_TLS_{part}_TRUSTSTORE_FILE": str(keys.ca),
                f"ZOO_TLS_{part}_KEYSTORE_PASSWORD_FILE": f"{self.directory}/password"})
        made = self.made(ALLOW_ANONYMOUS_LOGIN="yes", ZOO_SERVERS="a:1:2,b:1:2,c:1:2", ZOO_TLS_PORT_NUMBER="3182", **variables)
        self.assertEqual(made | {"secureClientPort": "3182", "ssl.clientAuth": "need", "ssl.keyStore.password": PASSWORD, "sslQuorum": "true",
                                 "ssl.quorum.keyStore.location": str(store), "ssl.quorum.trustStore.location": str(keys.ca)}, made)

    def test_variables_of_confluents_image(self):
        made = self.made(ZOOKEEPER_CLIENT_PORT="32181", ZOOKEEPER_SERVER_ID="2", ZOOKEEPER_SERVERS="a:2888:3888;b:2888:3888;c:2888:3888",
                         ZOOKEEPER_GROUPS="1:2;3", ZOOKEEPER_SSL_QUORUM_CLIENT_AUTH="want")
        self.assertEqual((self.directory / "data" / "myid").read_text(), "2\n")
        self.assertEqual(made | {"clientPort": "32181", "server.3": "c:2888:3888", "initLimit": "10", "syncLimit": "5", "group.1": "1:2", "group.2": "3",
                                 "ssl.quorum.clientAuth": "want"}, made)
        self.assertIn("ZOOKEEPER_SERVER_ID is not", self.run_one("zkServer.sh", "start-foreground", code=1,
                                                                 ZOOKEEPER_CLIENT_PORT="2181", ZOOKEEPER_SERVERS="a:1:2",
                                                                 ZOO_CONF_DIR=f"{self.directory}/logs", ZOOCFGDIR="",
                                                                 ZOO_DATA_DIR=f"{self.directory}/log"))

    def test_a_list_of_servers_applies_beside_the_variables_of_any_other_image(self):
        official = "server.1=a:2888:3888;2181 server.2=b:2888:3888;2181 server.3=c:2888:3888;2181"
        lists = ({"ZOO_SERVERS": official, "ZOO_MY_ID": "2"}, {"ZOO_SERVERS": f'"{official.replace(" ", ",")}"', "ZOO_SERVER_ID": "2"},
                 {"ZOO_SERVERS": "a:2888:3888,b:2888:3888,c:2888:3888", "ZOO_MY_ID": "2"},
                 {"ZOOKEEPER_SERVERS": "a:2888:3888;b:2888:3888;c:2888:3888", "ZOOKEEPER_SERVER_ID": "2"},
                 {"ZOOKEEPER_SERVERS": official, "ZOOKEEPER_SERVER_ID": "2", "ZOO_SERVERS": "a:2888:3888", "ZOO_MY_ID": "1"})
        for variables in lists:
            for stray in ({}, {"ALLOW_ANONYMOUS_LOGIN": "yes"}, {"ZOOKEEPER_CLIENT_PORT": "2181"}):
                with self.subTest(variables=variables, stray=stray):
                    (self.directory / "data" / "myid").unlink(missing_ok=True)
                    checked = self.run_one("paddockd", "--check", self.directory / "conf" / "zoo.cfg", **variables, **stray)
                    self.assertIn("server 2 of 3\n", checked)
                    self.assertIn("clientPort=2181\n", checked)

    def test_the_client_port_comes_from_the_list_or_else_from_a_variable(self):
        plain, with_port = "server.1=localhost:2888:3888", "server.1=localhost:2888:3888;2183"
        for variables, port in (({"ZOO_SERVERS": plain}, "2181"), ({"ZOO_SERVERS": plain, "ZOO_PORT": "2182"}, "2182"),
                                ({"ZOO_PORT": "2182"}, "2182"), ({"ZOO_PORT": "tcp://10.0.0.1:2182"}, "2181"),
                                ({"ZOO_SERVERS": with_port, "ZOO_PORT": "2182", "ZOOKEEPER_CLIENT_PORT": "2184"}, "2183"),
                                ({"ZOOKEEPER_CLIENT_PORT": "2184", "ALLOW_ANONYMOUS_LOGIN": "yes"}, "2184"),
                                ({"ZOOKEEPER_CLIENT_PORT": "2184", "ZOO_SERVER_ID": "1"}, "2181")):
            with self.subTest(variables):
                self.assertIn(f"clientPort={port}\n", self.run_one("paddockd", "--check", self.directory / "conf" / "zoo.cfg", **variables))

    def test_a_server_for_tls_alone_gets_no_plaintext_port(self):
        for variables in ({"ZOO_SERVERS": "server.1=localhost:2888:3888", "ZOO_CFG_EXTRA": "secureClientPort=2281"},
                          *({"ZOOKEEPER_SECURE_CLIENT_PORT": "2281", name: value} for name, value in (
                              ("ALLOW_ANONYMOUS_LOGIN", "yes"), ("ZOO_PORT", "2181"), ("ZOO_STANDALONE_ENABLED", "false"),
                              ("ZOO_SERVERS", "a:2888:3888,b:2888:3888,c:2888:3888")))):
            self.assertNotRegex(self.run_one("cat", self.directory / "conf" / "zoo.cfg", **variables), "clientPort=|2181")

    def test_kafkas_plain_login_module_lists_digest_users(self):
        port, jaas = free_port(), self.directory / "jaas.conf"
        jaas.write_text('Server { org.apache.kafka.common.security.plain.PlainLoginModule required username="zk" user_kafka="secret"; };')
        self.start(ZOOKEEPER_CLIENT_PORT=str(port), ZOOKEEPER_ADMIN_ENABLE_SERVER="false", KAFKA_OPTS=f"-Djava.security.auth.login.config={jaas}")
        self.wait_until(f"paddock -s 127.0.0.1:{port} --sasl kafka whoami | grep kafka", PADDOCK_PASSWORD="secret")
        self.wait_until(f"paddock -s 127.0.0.1:{port} --sasl kafka ls /; [[ $? == 4 ]]", PADDOCK_PASSWORD="wrong")

    def test_every_level_of_log4j_is_a_level_of_the_server(self):
        for given, level in (("FATAL", "critical"), ("ALL", "trace"), ("OFF", "off"), ("WARN, stdout", "warn"), ("LOUD", None)):
            with self.subTest(given):
                made = self.made(ZOOKEEPER_CLIENT_PORT="2181", ZOOKEEPER_LOG4J_ROOT_LOGLEVEL=given)
                self.assertEqual(made.get("paddock.log.level"), level)
        self.assertEqual(self.made(ZOO_SERVER_ID="1", ZOO_LOG_LEVEL="FATAL")["paddock.log.level"], "critical")

    def test_what_waits_for_confluents_image_finds_it_ready(self):
        for name in ("cub", "zookeeper-shell"):
            (self.programs / name).symlink_to(self.entry_point.with_name("confluent-tools.sh"))
        port = free_port()
        self.run_one("cub", "zk-ready", f"127.0.0.1:{port}", "1", code=1)
        self.run_one("cub", "kafka-ready", "1", "1", code=2)
        self.start(ZOOKEEPER_CLIENT_PORT=str(port), ZOOKEEPER_CLIENT_PORT_ADDRESS="127.0.0.1", ZOOKEEPER_ADMIN_ENABLE_SERVER="false",
                   KAFKA_OPTS="-Xmx1g\n -javaagent:/opt/exporter.jar=7071:/opt/rules.yml")
        self.wait_until(f"grep 'binding to port .*127.0.0.1:{port}' '{self.directory}/log.txt'")
        self.wait_until(f"cub zk-ready 127.0.0.1:{port}/kafka 30")
        self.wait_until(f"zookeeper-shell 127.0.0.1:{port} ls / | grep -F '[zookeeper]'")
        self.wait_until(f"echo 'ls /' | zookeeper-shell 127.0.0.1:{port} | grep -F '[zookeeper]'")
        self.assertIn("-javaagent:/opt/exporter.jar is ignored", (self.directory / "log.txt").read_text())

    def test_a_service_of_kubernetes_is_no_setting(self):
        made = self.made(ZOOKEEPER_CLIENT_PORT="tcp://10.0.0.1:2181")
        self.assertEqual(made["server.1"], "localhost:2888:3888;2181")


if __name__ == "__main__":
    cases.main()
