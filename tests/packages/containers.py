#!/usr/bin/env python3
"""Containers of the image with volumes: where the data goes, that the next container finds it, and who owns it.

  containers.py SERVER [--directory DIR] [test names]         exits with 77 without root
"""
import contextlib
import functools
import os
import re
import shutil
import signal
import subprocess
import sys
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.etcd_gateway import Gateway
from harness.wire import four_letter
from packages.engine import (
    PATIENCE_S,
    REPOSITORY,
    Container,
    Engine,
    Image,
    enter_private_network,
)

# isort: split
import yaml  # after the harness, which skips the test if this is missing

BITNAMI, CONFLUENT = {"ALLOW_ANONYMOUS_LOGIN": "yes"}, {"ZOOKEEPER_CLIENT_PORT": "2181"}
BITNAMI_ETCD = {"ALLOW_NONE_AUTHENTICATION": "yes"}
BITNAMI_DATA, CONFLUENT_DATA, CONFLUENT_LOG = "/bitnami/zookeeper/data", "/var/lib/zookeeper/data", "/var/lib/zookeeper/log"
DEBEZIUM_DATA, DEBEZIUM_LOG = "/zookeeper/data", "/zookeeper/txns"
DEBEZIUM_MEMBER = {"SERVER_ID": "2", "SERVER_COUNT": "3"}
WURSTMEISTER = "/opt/zookeeper-3.4.13"
SMALL_LOG = {"JVMFLAGS": "-Dzookeeper.preAllocSize=1024", "PADDOCK_SETTINGS": "preAllocSize=1024"}
# The choice looks only at the names of files.
STATE, LOG = ("paddock/FORMAT", "paddock/epochs"), ("paddock/FORMAT", "paddock/wal/0000000000000001.log")
APACHE_STATE, APACHE_LOG, ETCD = ("version-2/snapshot.0",), ("version-2/log.1",), ("member/snap/db",)
NO_DATA = ("lost+found/", "myid", "version-2/snapshot.+0", "paddock/LOCK")
ANONYMOUS = "0123456789abcdef" * 4
THREE = " ".join(f"server.{n}=127.0.0.{n}:2888:3888;2181" for n in (1, 2, 3))


@functools.cache
def image():
    root = cases.options.directory.resolve() / "image"
    shutil.rmtree(root, ignore_errors=True)
    return Image(root, Path(cases.options.server).resolve().parent)


class ContainerCase(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.engine = Engine(image(), self.directory)
        self.containers = []
        self.addCleanup(self.remove_all)

    def remove_all(self):
        for container in self.containers:
            container.kill()
        shutil.rmtree(self.directory / "volumes", ignore_errors=True)

    @contextlib.contextmanager
    def alone(self, *description):
        """A subtest that leaves no container and no volume."""
        with self.subTest(description):
            try:
                yield
            finally:
                self.remove_all()

    def start(self, *words, **options):
        self.containers.append(Container(self.engine, *words, **SMALL_LOG | options))
        return self.containers[-1]

    def output(self, *words, code=0, **options):
        container = self.start(*words, **options)
        self.assertEqual(container.wait(), code, container.log())
        return container.log()

    def serving(self, *words, until="event=serving", **options):
        container = self.start(*words, **options)
        self.wait_for(until, lambda: until in container.log() or container.process.poll() is not None, PATIENCE_S)
        self.assertIn(until, container.log())
        return container

    def holding(self, contents):
        """Volumes with these files at these paths. A text instead of files is passed on."""
        volumes = {}
        for at, files in contents.items():
            volumes[at] = files if isinstance(files, str) else at.replace("/", "-")
            for name in () if isinstance(files, str) else files:
                path = self.engine.volume(volumes[at], at) / name
                path.parent.mkdir(parents=True, exist_ok=True)
                path.mkdir() if name.endswith("/") else path.write_text("1")
        return volumes

    def file(self, name, text):
        (self.directory / name).write_text(text)
        (self.directory / name).chmod(0o755)
        return self.directory / name

    def bitnamis_volume(self):
        os.chown(self.engine.volume("bitnami"), 1001, 0)
        return "bitnami"

    def owners(self, volume):
        top = self.engine.volume(volume)
        return {path.lstat().st_uid for path in (top, *top.rglob("*"))}


class ZooKeeper(ContainerCase):
    def check_choices(self, *rows):
        """Each row: the volumes, the variables, and the expected dataDir and dataLogDir."""
        for contents, variables, *expected in rows:
            with self.alone(contents, variables):
                config = self.output("cat", "/conf/zoo.cfg", volumes=self.holding(contents), **variables)
                self.assertEqual(re.findall(r"(?m)^data(?:Log)?Dir=(.*)", config), expected)

    def keeps_znode(self, *words, handed_over=False, then=None, **options):
        """`then`: options that differ in the second container."""
        first = self.serving(*words, **options)
        self.assertTrue(first.execute("zkCli.sh", "create", "/kept"))
        first.kill()
        second = self.serving(*words, replaces=first if handed_over else None, **options | (then or {}))
        self.assertTrue(second.execute("zkCli.sh", "stat", "/kept"), second.log())
        return second

    def test_a_new_server_uses_what_is_mounted_whatever_the_variables_say(self):
        for variables in ({}, BITNAMI, CONFLUENT):
            self.check_choices(({}, variables, "/data"),
                               ({"/data": NO_DATA}, variables, "/data"),
                               ({"/data": (), "/datalog": ()}, variables, "/data", "/datalog"),
                               ({"/bitnami": ()}, variables, BITNAMI_DATA),
                               ({CONFLUENT_DATA: ()}, variables, CONFLUENT_DATA),
                               ({"/var/lib/zookeeper": ()}, variables, CONFLUENT_DATA, CONFLUENT_LOG),
                               ({f"{WURSTMEISTER}/data": ()}, variables, f"{WURSTMEISTER}/data"))

    def test_a_new_server_prefers_a_volume_that_outlasts_the_container(self):
        self.check_choices(({"/data": (), "/bitnami/zookeeper": "tmpfs"}, BITNAMI, "/data"),
                           ({"/data": (), CONFLUENT_DATA: ANONYMOUS}, CONFLUENT, "/data"),
                           ({CONFLUENT_DATA: (), CONFLUENT_LOG: ANONYMOUS}, CONFLUENT, CONFLUENT_DATA),
                           ({"/var": "tmpfs"}, CONFLUENT, "/data"),
                           ({"/data": (), "/bitnami": ()}, BITNAMI, BITNAMI_DATA),
                           ({"/bitnami": (), "/datalog": ()}, BITNAMI, BITNAMI_DATA, "/datalog"),
                           ({"/datalog": ()}, {}, "/datalog"),
                           ({"/data/version-2": ()}, {}, "/data/version-2"))

    def test_a_new_log_goes_to_a_tmpfs_only_if_it_is_named_or_the_data_is_on_one(self):
        self.check_choices(({"/bitnami/zookeeper": (), "/datalog": "tmpfs"}, BITNAMI, BITNAMI_DATA),
                           ({CONFLUENT_DATA: (), CONFLUENT_LOG: "tmpfs"}, CONFLUENT, CONFLUENT_DATA),
                           ({CONFLUENT_DATA: (), CONFLUENT_LOG: "tmpfs", "/datalog": ()}, CONFLUENT, CONFLUENT_DATA, "/datalog"),
                           ({DEBEZIUM_DATA: (), DEBEZIUM_LOG: "tmpfs"}, {}, DEBEZIUM_DATA),
                           ({"/datalog": "tmpfs"}, {}, "/data"),
                           ({"/own": (), "/datalog": "tmpfs"}, {"ZOO_DATA_DIR": "/own"}, "/own"),
                           ({"/data": APACHE_STATE, "/datalog": "tmpfs"}, {}, "/data"),
                           ({"/data": STATE, "/datalog": "tmpfs"}, {}, "/data"),
                           ({"/data": "tmpfs", "/datalog": "tmpfs"}, {}, "/data", "/datalog"),
                           ({"/data": (), "/datalog": "tmpfs"}, {"ZOO_DATA_LOG_DIR": "/datalog"}, "/data", "/datalog"))
        last = self.keeps_znode(volumes={"/bitnami/zookeeper": "data", "/datalog": "tmpfs"}, **BITNAMI)
        self.assertNotIn("warning: ", last.log())

    def test_an_existing_log_on_a_tmpfs_is_found_and_reported(self):
        wal = "/datalog/paddock/wal"
        output = self.output("sh", "-c", f"mkdir -p {wal} && /docker-entrypoint.sh cat /conf/zoo.cfg", entrypoint=["env"],
                             volumes=self.holding({BITNAMI_DATA: STATE, "/datalog": "tmpfs"}), **BITNAMI)
        self.assertIn("dataLogDir=/datalog\n", output)
        self.assertIn("the transaction log is in /datalog, a tmpfs", output)

    def test_a_log_that_a_tmpfs_has_lost_is_reported_and_the_manuals_steps_restore_the_data(self):
        options = {"volumes": {"/bitnami/zookeeper": "data", "/datalog": "tmpfs"}, **BITNAMI}
        first = self.serving(ZOO_CFG_EXTRA="dataLogDir=/datalog", **options)
        self.assertTrue(first.execute("zkCli.sh", "create", "/kept"))
        self.assertTrue(first.execute("paddock", "backup", f"{BITNAMI_DATA}/.backup"))
        os.kill(first.first_process(), signal.SIGTERM)
        first.wait()
        self.assertIn("If it was in /datalog, that tmpfs has lost it", self.output(code=3, **options))
        self.output("paddock", "histories", "aside", BITNAMI_DATA, "lost-log", "--log-dir", BITNAMI_DATA, "--yes", **options)
        self.assertIn("/kept", self.output("paddock", "snapshot", "-l", f"{BITNAMI_DATA}/paddock-lost-log", **options))
        self.output("paddock", "restore", "--from", f"{BITNAMI_DATA}/.backup", "--data-dir", BITNAMI_DATA, **options)
        for _ in range(2):
            server = self.serving(**options)
            self.assertTrue(server.execute("zkCli.sh", "stat", "/kept"))
            self.assertNotIn("tmpfs", server.log())
            server.kill()

    def test_a_member_whose_log_was_on_a_tmpfs_recovers_and_keeps_its_next_log(self):
        def member(n, **options):
            servers = " ".join(f"server.{m}=127.0.0.{m}:2888:3888;127.0.0.{m}:2181" for m in (1, 2, 3))
            return self.start(volumes={"/data": f"data{n}", "/datalog": "tmpfs"}, ZOO_SERVERS=servers, ZOO_MY_ID=str(n),
                              ZOO_ADMINSERVER_ENABLED="false", **options)

        def wait_for_service(container):
            self.wait_for("the member's start", lambda: "event=serving" in container.log(), PATIENCE_S)
            return container
        first, *_ = map(wait_for_service, [member(1, ZOO_DATA_LOG_DIR="/datalog"), member(2), member(3)])
        self.assertTrue(first.execute("zkCli.sh", "create", "/kept"))
        for has_lost_log in True, False:
            first.kill()
            first = wait_for_service(member(1))
            self.assertEqual("that tmpfs has lost it" in first.log(), has_lost_log)
            self.assertEqual("event=damaged" in first.log(), has_lost_log)
            self.assertTrue(first.execute("zkCli.sh", "stat", "/kept"))

    def test_debeziums_volumes_are_used_unless_the_old_place_holds_data(self):
        apaches = {DEBEZIUM_DATA: APACHE_STATE, DEBEZIUM_LOG: APACHE_LOG}
        self.check_choices(({DEBEZIUM_DATA: ()}, {}, DEBEZIUM_DATA),
                           ({"/zookeeper": ()}, {}, DEBEZIUM_DATA, DEBEZIUM_LOG),
                           (apaches, {}, DEBEZIUM_DATA, DEBEZIUM_LOG),
                           (apaches | {"/data": STATE + LOG}, {}, "/data"),
                           (apaches | {"/data": STATE + LOG}, CONFLUENT, "/data"),
                           (apaches | {"/data": APACHE_STATE + APACHE_LOG}, {}, "/data"),
                           ({DEBEZIUM_DATA: (), DEBEZIUM_LOG: (), "/data": STATE + LOG}, BITNAMI, "/data"))
        with self.alone("any user"):
            self.keeps_znode(volumes={DEBEZIUM_DATA: "data", DEBEZIUM_LOG: "log"}, user=4711)
        self.keeps_znode(volumes={DEBEZIUM_DATA: self.bitnamis_volume()})
        self.assertEqual(self.owners("bitnami"), {1001})

    def test_a_member_of_debeziums_ensemble_does_not_run_standalone(self):
        checked = self.output("paddockd", "--check", "/conf/zoo.cfg", volumes={DEBEZIUM_DATA: "data"}, **DEBEZIUM_MEMBER)
        self.assertIn("server 2 of 3", checked)
        self.assertEqual(re.findall(r"(?m)^server\.\d=(.*?):", checked), ["zookeeper-1", "0.0.0.0", "zookeeper-3"])
        self.assertNotIn("SERVER_COUNT", self.output("true", ZOO_SERVERS=THREE, ZOO_MY_ID="2", **DEBEZIUM_MEMBER))

    def test_without_debeziums_volume_its_variables_apply_unless_the_server_has_run_alone(self):
        joins, alone = "server 2 of 3", "SERVER_COUNT is ignored, because the data is not in /zookeeper/data"
        for files, variables, expected in (
                ((), {}, joins), (NO_DATA, {}, joins), ((), {"ZOO_MY_ID": "1", "user": 4711, "read_only": True}, joins),
                ((*APACHE_STATE, "version-2/currentEpoch"), {}, joins), ((*STATE, ".member-by-server-count"), {}, joins),
                (STATE + LOG, {}, alone), (APACHE_STATE, {}, alone), (APACHE_LOG, {}, alone), ((), {"SERVER_ID": ""}, alone),
                ((*STATE, "paddock/ID"), {"ZOO_STANDALONE_ENABLED": "false"}, alone),
                ((), {"ZOO_CFG_EXTRA": "server.1=a:2888:3888 server.2=b:2888:3888"}, "ZOO_CFG_* also lists the servers")):
            with self.alone(files, variables):
                report = 'echo "server $(cat /data/myid) of $(cat /conf/zoo.cfg /data/conf/zoo.cfg | grep -s ^server | sort -u | wc -l)"'
                output = self.output("sh", "-c", report, volumes=self.holding({"/data": files}), **DEBEZIUM_MEMBER | variables)
                self.assertIn(expected, output)
                self.assertEqual("SERVER_COUNT is ignored" in output, joins not in output, output)

    def test_debeziums_servers_without_volumes_form_one_ensemble_at_every_start(self):
        hosts = self.file("hosts", "127.0.0.1 localhost\n" + "".join(f"127.0.0.{n} zookeeper-{n}\n" for n in (1, 2, 3)))

        def start(n, replaces):
            # These containers share a network, so each binds its own address.
            own = f"server.{n}=zookeeper-{n}:2888:3888;127.0.0.{n}:2181"
            script = f"sed -i '/^clientPort=/d; s/^server.{n}=0.0.0.0:.*/{own}/' /conf/zoo.cfg && zkServer.sh start-foreground"
            return self.start("sh", "-c", script, volumes={"/etc/hosts": hosts}, replaces=replaces, ZOO_ADMINSERVER_ENABLED="false",
                              SERVER_ID=str(n), SERVER_COUNT="3")
        servers = [None] * 3
        for command in "create", "stat":
            servers = [start(n, old) for n, old in enumerate(servers, 1)]
            self.wait_for("a quorum", lambda now=servers: all("event=serving" in one.log() for one in now), PATIENCE_S)
            self.assertTrue(servers[0].execute("zkCli.sh", command, "/kept"))
            self.assertTrue(servers[2].execute("sh", "-c", "paddock -s 127.0.0.3 sync / && paddock -s 127.0.0.3 stat /kept"))
            for server in servers:
                self.assertNotIn("is ignored", server.log())
                server.kill()

    def test_a_standalone_server_with_debeziums_variables_joins_only_after_it_is_emptied(self):
        volumes = {"/data": "data"}
        last = self.keeps_znode(volumes=volumes, then=DEBEZIUM_MEMBER)
        self.assertIn("or empty /data, which holds the data of a standalone server", last.log())
        self.assertTrue(last.execute("paddock", "backup", "/data/.backup"))
        last.kill()
        shutil.rmtree(self.engine.volume("data") / "paddock")
        self.output("paddock", "restore", "--from", "/data/.backup", "--data-dir", "/data", volumes=volumes, **DEBEZIUM_MEMBER)
        self.assertIn("server 2 of 3", self.output("paddockd", "--check", "/conf/zoo.cfg", volumes=volumes, **DEBEZIUM_MEMBER))

    def test_a_server_that_has_only_prepared_to_join_and_then_run_alone_stays_standalone(self):
        volumes = {"/data": "data"}
        self.output("true", volumes=volumes, **DEBEZIUM_MEMBER)
        self.assertIn("SERVER_COUNT is ignored", self.keeps_znode(volumes=volumes, then=DEBEZIUM_MEMBER).log())

    def test_a_server_that_cannot_join_debeziums_ensemble_serves_once_the_count_is_removed(self):
        volumes = {"/data": "data"}
        for number in "0", "4":
            self.assertIn("must be between 1 and SERVER_COUNT", self.output(code=2, volumes=volumes, SERVER_ID=number, SERVER_COUNT="3"))
        member = self.start(volumes=volumes, **DEBEZIUM_MEMBER)
        self.wait_for("the member's id", (self.engine.volume("data") / "paddock/ID").exists, PATIENCE_S)
        member.kill()
        self.assertTrue(self.serving(volumes=volumes, SERVER_ID="2").execute("zkCli.sh", "create", "/alone"))

    def test_data_in_an_anonymous_volume_beside_a_mounted_directory_causes_a_warning(self):
        volumes = {"/srv/state": "state"}
        for words in ((), ("etcd",), ("sh", "-c", "zkServer.sh start-foreground")):
            with self.alone(words):
                self.assertIn("/srv/state is mounted, but the data is in /data", self.serving(*words, volumes=volumes).log())
        self.assertEqual(self.output("true", volumes=volumes), "")
        for options in ({"volumes": volumes, "ZOO_DATA_DIR": "/srv/state"},
                        {"volumes": {"/srv/file": self.file("file", ""), "/tmp": "tmpfs", "/srv/other": ANONYMOUS}}):
            with self.alone(options):
                self.assertNotIn("warning: ", self.serving(**options).log())

    def test_a_named_directory_is_used_as_it_is(self):
        several = {BITNAMI_DATA: STATE + LOG, CONFLUENT_DATA: APACHE_STATE}
        self.check_choices((several, {"ZOO_DATA_DIR": "/tmp/own"}, "/tmp/own"),
                           (several, {"ZOO_DATA_DIR": "/data"}, "/data"),
                           (several, {"ZOO_CFG_EXTRA": "dataDir=/tmp/own dataLogDir=/tmp/log"}, "/tmp/own", "/tmp/log"),
                           ({}, {"ZOO_DATA_LOG_DIR": "/datalog"}, "/data", "/datalog"),
                           ({"/datalog": ()}, {"ZOO_DATA_DIR": "/data", "ZOO_DATA_LOG_DIR": ""}, "/data"),
                           ({}, {"ZOO_DATA_DIR": "relative"}, "/data/relative"))

    def test_existing_data_wins_and_its_log_stays_where_it_is(self):
        self.check_choices(({"/data": STATE, "/datalog": LOG, "/bitnami": ()}, BITNAMI, "/data", "/datalog"),
                           ({"/data": STATE + LOG, "/datalog": ()}, {}, "/data"),
                           ({"/data": APACHE_STATE, "/datalog": APACHE_LOG}, CONFLUENT, "/data", "/datalog"),
                           ({"/data": (), "/datalog": APACHE_LOG, "/bitnami": ()}, BITNAMI, "/data", "/datalog"),
                           ({"/data": APACHE_STATE}, {}, "/data"),
                           ({"/var/lib/zookeeper": APACHE_STATE + APACHE_LOG}, CONFLUENT, "/var/lib/zookeeper"),
                           ({"/data": STATE + LOG + APACHE_STATE, "/datalog": APACHE_LOG}, {}, "/data", "/datalog"),
                           ({"/data": (), "/datalog": (), f"{WURSTMEISTER}/data": APACHE_LOG}, {}, f"{WURSTMEISTER}/data"),
                           ({BITNAMI_DATA: STATE, "/datalog": LOG}, BITNAMI, BITNAMI_DATA, "/datalog"),
                           ({"/own": APACHE_STATE, "/datalog": APACHE_LOG}, CONFLUENT | {"ZOO_DATA_DIR": "/own"}, "/own", "/datalog"))

    def test_data_stays_where_the_previous_release_put_it(self):
        everywhere = {"/data": STATE, "/datalog": LOG, BITNAMI_DATA: STATE + LOG, CONFLUENT_DATA: STATE, CONFLUENT_LOG: LOG}
        ignored = {"ZOO_DATA_DIR": "/data", "ZOO_DATA_LOG_DIR": "/datalog"}
        self.check_choices((everywhere, {}, "/data", "/datalog"),
                           (everywhere, BITNAMI | CONFLUENT, BITNAMI_DATA),
                           (everywhere, CONFLUENT, CONFLUENT_DATA, CONFLUENT_LOG),
                           ({BITNAMI_DATA: STATE + LOG}, BITNAMI | ignored, BITNAMI_DATA),
                           ({CONFLUENT_DATA: STATE, CONFLUENT_LOG: LOG}, CONFLUENT | ignored, CONFLUENT_DATA, CONFLUENT_LOG))

    def test_several_directories_with_data_stop_the_server_but_not_a_shell(self):
        volumes = self.holding({BITNAMI_DATA: APACHE_STATE, CONFLUENT_DATA: STATE})
        self.assertIn(f"several directories hold data: {BITNAMI_DATA}, {CONFLUENT_DATA}.", self.output(code=1, volumes=volumes))
        self.output("true", volumes=volumes)
        self.assertIn(f"dataDir={BITNAMI_DATA}\n", self.output("cat", "/conf/zoo.cfg", volumes=volumes | {CONFLUENT_DATA: volumes[BITNAMI_DATA]}))

    def test_data_that_the_user_cannot_read_is_not_passed_over(self):
        volumes = self.holding({CONFLUENT_DATA: APACHE_STATE})
        self.engine.volume(volumes[CONFLUENT_DATA]).chmod(0o700)
        self.assertIn(f"user 4711 may not write in {CONFLUENT_DATA}", self.output(code=1, user=4711, volumes=volumes | {"/data": "empty"}))

    def test_kafkas_scram_module_is_skipped_only_beside_a_supported_one(self):
        def options(modules):
            return {"volumes": {"/jaas.conf": self.file("jaas.conf", f"Server {{ {modules} }};")},
                    "SERVER_JVMFLAGS": "-Djava.security.auth.login.config=/jaas.conf"}
        scram = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="other";'
        digest = 'org.apache.zookeeper.server.auth.DigestLoginModule required user_kafka="secret";'
        self.assertIn("ScramLoginModule is not supported", self.output(code=2, **options(scram)))
        self.assertIn("own.Module is not supported", self.output(code=2, **options(f"{digest} own.Module required;")))
        server = self.serving(**options(f"{scram} {digest}"))
        self.assertRegex(server.log(), "warning event=ignored_setting .*ScramLoginModule is skipped")
        self.assertTrue(server.execute("env", "PADDOCK_PASSWORD=secret", "paddock", "--sasl", "kafka", "whoami"))
        self.assertFalse(server.execute("env", "PADDOCK_PASSWORD=other", "paddock", "--sasl", "admin", "whoami"))

    def test_a_replaced_container_has_the_data(self):
        for words, options in (((), {"volumes": {"/data": "data"}}),
                               ((), {"volumes": {"/data": "data", "/datalog": "log"}, "then": CONFLUENT}),
                               ((), {"handed_over": True, **BITNAMI}),
                               ((), {"volumes": {"/data/version-2": "data"}}),
                               ((), {"volumes": {"/bitnami": "data"}, "user": 4711, "read_only": True}),
                               ((), {"volumes": {"/data": "data"}, "capabilities": (), **BITNAMI}),
                               (("start-foreground",), {"volumes": {CONFLUENT_DATA: "data"}, "entrypoint": ["zkServer.sh"]}),
                               (("sh", "-c", "sh /etc/confluent/docker/run"), {"volumes": {"/data": "data"}, **CONFLUENT}),
                               (("zookeeper-server-start", "/etc/kafka/zookeeper.properties"), {"volumes": {"/data": "data"}})):
            with self.alone(words, options):
                container = self.keeps_znode(*words, **options)
                self.assertTrue(container.execute("zkServer.sh", "status"))
                self.assertNotRegex(container.log(), "warning: |event=data_in_container")

    def test_a_log_in_an_anonymous_volume_is_reported_and_its_loss_is_refused(self):
        volumes = {"/data": "data"}
        last = self.keeps_znode(volumes=volumes, handed_over=True, ZOO_DATA_LOG_DIR="/datalog", then={"ZOO_DATA_LOG_DIR": "/datalog/."})
        self.assertIn("/datalog is not a named volume", last.log())
        last.kill()
        self.assertIn("its log is elsewhere or lost", self.output(code=3, volumes=volumes))

    def test_a_log_that_is_lost_beside_its_data_is_refused(self):
        volumes = {"/bitnami": "data"}
        self.serving(volumes=volumes).kill()
        shutil.rmtree(self.engine.volume("data") / "zookeeper/data/paddock/wal")
        self.assertIn("event=not_started", self.output(code=3, volumes=volumes))

    def test_data_that_is_unused_or_in_the_containers_layer_is_reported(self):
        log = self.serving(volumes=self.holding({BITNAMI_DATA: APACHE_STATE}), ZOO_DATA_DIR="/tmp/own").log()
        self.assertIn(f"{BITNAMI_DATA} holds data that is not used", log)
        self.assertIn('warning event=data_in_container directory="/tmp/own"', log)

    def test_the_start_line_has_absolute_directories(self):
        log = self.serving("sh", "-c", "cd /data && paddockd 2181 ./relative/").log()
        self.assertIn('data_dir="/data/relative" data_log_dir="/data/relative"', log)

    def fill_source(self):
        """The volume `source`, from which `paddockd --export` makes Apache ZooKeeper's files."""
        server = self.serving(volumes={"/data": "source"})
        self.assertTrue(server.execute("zkCli.sh", "create", "/kept"))
        server.kill()

    def test_an_import_whose_result_was_not_on_the_volume_is_not_followed_by_an_empty_start(self):
        self.fill_source()
        self.output("paddockd", "--export", "/source", "/apache", volumes={"/source": "source", "/apache": "apache"})
        volumes = {"/data/version-2": self.engine.volume("apache") / "version-2"}
        first = self.serving(volumes=volumes)
        self.assertIn("/data/version-2 is mounted, but the data is in /data", first.log())
        first.kill()
        self.assertIn("was imported, but /data/paddock holds no data", self.output(code=3, volumes=volumes))

    def test_bitnamis_volume_keeps_its_owner_and_apaches_data(self):
        self.fill_source()
        for words, options in (((), {}), (("bash", "-c", "zkServer.sh start-foreground"), {}),
                               (("/opt/bitnami/scripts/zookeeper/run.sh",), {"capabilities": ("chown", "setuid", "setgid")})):
            with self.subTest(words):
                shutil.rmtree(self.engine.volume("bitnami"))
                volumes = {"/bitnami/zookeeper": self.bitnamis_volume()}
                self.output("sh", "-c", f"paddockd --export /source {BITNAMI_DATA} && chown -R 1001 /bitnami/zookeeper",
                            volumes=volumes | {"/source": "source"})
                container = self.serving(*words, volumes=volumes, **BITNAMI, **options)
                self.assertTrue(container.execute("zkCli.sh", "stat", "/kept"))
                container.kill()
                self.assertEqual(self.owners("bitnami"), {1001})

    def test_variables_that_a_shell_sets_reach_the_start_script(self):
        for script, variables in ((f"ZOO_MY_ID=2 ZOO_SERVERS='{THREE}' zkServer.sh start-foreground", {}),
                                  ("ZOO_MY_ID=2 /docker-entrypoint.sh zkServer.sh start-foreground", {"ZOO_SERVERS": THREE}),
                                  ("ZOOKEEPER_SERVER_ID=2 /etc/confluent/docker/run", {"ZOOKEEPER_SERVERS": THREE, **CONFLUENT})):
            with self.alone(script):
                container = self.serving("bash", "-c", script, until="event=listening", **variables)
                self.assertTrue(container.execute("sh", "-c", "paddockd --check /conf/zoo.cfg | grep -x 'server 2 of 3'"))

    def test_a_shell_can_edit_the_generated_configuration(self):
        self.serving("bash", "-c", "echo 4lw.commands.whitelist=ruok >>/conf/zoo.cfg && /run.sh", **BITNAMI)
        self.assertEqual(four_letter(("127.0.0.1", 2181), "ruok"), "imok")

    def test_a_script_that_is_mounted_over_a_start_script_runs(self):
        script = self.file("own.sh", "#!/bin/sh\necho own script\nexec /docker-entrypoint.sh\n")
        for at in ("/run.sh", "/scripts/run.sh"):
            with self.alone(at):
                self.assertIn("own script", self.serving(at, volumes={at: script}).log())

    def test_a_mounted_configuration_names_the_directory_that_gets_myid(self):
        config = self.file("zoo.cfg", f"dataDir=/own\ninitLimit=5\nsyncLimit=2\n{THREE.replace(' ', chr(10))}\n")
        for at, words in (("/conf/zoo.cfg", ()), (f"{WURSTMEISTER}/conf/zoo.cfg", ()), ("/zk.properties", ("zookeeper-server-start", "/zk.properties"))):
            with self.alone(at):
                self.serving(*words, until="event=listening", volumes={at: config, "/own": "own"}, ZOO_MY_ID="3", **BITNAMI)
                self.assertEqual((self.engine.volume("own") / "myid").read_text(), "3\n")
        volumes = self.holding({"/data": STATE}) | {f"{WURSTMEISTER}/conf/zoo.cfg": config}
        self.assertIn("The data is in /data", self.output(code=1, volumes=volumes))

    def test_a_relative_directory_in_a_mounted_configuration_leads_to_the_volume_or_stops_the_start(self):
        config = {"/conf/zoo.cfg": self.file("zoo.cfg", "dataDir=./data\ndataLogDir=log\nclientPort=2181\n")}
        for words, options in (((), {"volumes": config | {"/data": "data"}, "user": 4711}),
                               (("sh", "-c", "zkServer.sh start-foreground"), {"volumes": config | {"/bitnami": "data"}}),
                               ((), {"volumes": config, "handed_over": True})):
            with self.alone(words, options):
                container = self.keeps_znode(*words, **options)
                self.assertTrue(container.execute("zkServer.sh", "status"))
                self.assertNotRegex(container.log(), "warning: |event=data_in_container")
        self.file("zoo.cfg", "dataDir=other\nclientPort=2181\n")
        self.assertIn("cannot lead to /data;", self.output(code=1, volumes=config | self.holding({"/data": APACHE_STATE})))

    def test_a_configuration_that_zoocfgdir_names_is_not_generated_again(self):
        config = self.engine.volume("data", "/data") / "conf" / "zoo.cfg"
        config.parent.mkdir()
        config.write_text("dataDir=/data\nclientPort=2190\n")
        server = self.serving("start-foreground", entrypoint=["zkServer.sh"], volumes={"/data": "data"}, read_only=True, ZOOCFGDIR="/data/conf")
        self.assertIn("event=listening port=2190", server.log())

    def test_with_bitnamis_variables_the_admin_port_is_open_on_loopback(self):
        self.serving(**BITNAMI)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.assertEqual(direct.open("http://127.0.0.1:8080/commands/ruok", timeout=PATIENCE_S).status, 200)
        with self.assertRaisesRegex(OSError, "refused"):
            direct.open("http://127.0.0.2:8080/commands/ruok", timeout=PATIENCE_S)


class Etcd(ContainerCase):
    def serving(self, *words, **options):
        return super().serving(*words, until='"status":"SERVING"', **options)

    def test_the_directory_is_found_below_the_working_directory_of_any_image(self):
        for contents, flags, variables, *expected in (
                ({}, (), {}, "/data/default.etcd", ""),
                ({}, (), BITNAMI_ETCD, "/data/default.etcd", ""),
                ({"/a.etcd": NO_DATA}, ("--name=a",), BITNAMI_ETCD, "/a.etcd", ""),
                ({"/var/lib/etcd": ()}, (), {}, "/var/lib/etcd/default.etcd", ""),
                ({"/bitnami/etcd": ()}, (), {}, "/bitnami/etcd/data", ""),
                ({"/etcd-data": ()}, (), {"ETCD_DATA_DIR": "./etcd-data"}, "/etcd-data", ""),
                ({"/default.etcd": (), "/wal": ()}, ("--wal-dir=wal",), {}, "/default.etcd", "/wal"),
                ({"/default.etcd": ()}, ("--wal-dir=wal",), {}, "/default.etcd", ""),
                ({"/default.etcd": ()}, ("--wal-dir=/wal",), {}, "/default.etcd", "/wal"),
                ({"/default.etcd": ETCD, "/var/lib/etcd": ()}, (), {}, "/default.etcd", ""),
                ({"/default.etcd/member": ()}, (), {}, "/default.etcd", ""),
                ({"/default.etcd/member": STATE + LOG, "/wal": ()}, ("--wal-dir=wal",), {}, "/default.etcd", ""),
                ({"/default.etcd/member": STATE, "/wal": LOG}, ("--wal-dir=wal",), {}, "/default.etcd", "/wal"),
                ({"/default.etcd/member": STATE + ETCD}, (), {}, "/default.etcd/member", ""),
                ({"/default.etcd": ETCD}, ("--data-dir=/own",), {}, "/own", ""),
                ({"/default.etcd": ETCD, "/var/lib/etcd/default.etcd": STATE}, (), {}, "/var/lib/etcd/default.etcd", ""),
                ({"/bitnami/etcd/data": STATE, "/var/lib/etcd/default.etcd": STATE}, (), BITNAMI_ETCD, "/bitnami/etcd/data", "")):
            with self.alone(contents, flags, variables):
                found = self.output(*flags, entrypoint=["env", "-C", "/var/lib/etcd", "paddockd", "--image-directories", "etcd"],
                                    volumes=self.holding(contents), **variables)
                self.assertEqual(found.split("\n")[:2], expected)

    def test_a_replaced_container_has_the_keys(self):
        config = self.file("etcd.yml", "data-dir: relative\n")
        for words, options in ((("etcd",), {"volumes": {"/default.etcd": "data"}}),
                               (("etcd", "--data-dir=/own"), {"volumes": {"/own/member": "data"}, "read_only": True}),
                               (("--name=a",), {"volumes": {"/var/lib/etcd": "data"}, "entrypoint": ["/usr/local/bin/etcd"]}),
                               (("sh", "-c", "etcd --config-file /etcd.yml"), {"volumes": {"/relative": "data", "/etcd.yml": config}}),
                               ((), {"volumes": {"/bitnami/etcd": "data"}, "user": 4711, "read_only": True, **BITNAMI_ETCD}),
                               ((), {"volumes": {"/bitnami/etcd": "data"}, "capabilities": (), **BITNAMI_ETCD}),
                               (("etcd",), {})):
            with self.alone(words, options):
                first = self.serving(*words, **options)
                Gateway(("127.0.0.1", 2379)).put("key", "value")
                first.kill()
                self.serving(*words, replaces=None if options else first, **options)
                self.assertEqual(Gateway(("127.0.0.1", 2379)).get("key"), "value")

    def exchange(self, value, *words, **options):
        """Runs a container for one write, and returns the value that it had."""
        container, client = self.serving(*words, **options), Gateway(("127.0.0.1", 2379))
        found = client.get("key")
        client.put("key", value)
        container.kill()
        return found

    def move_beside_member(self, data):
        """Imitates the layout of release 0.3.0, and keeps all owners."""
        for path in list((data / "member").iterdir()):
            if path.name not in ("snap", "wal"):
                path.rename(data / path.name)
        (data / "member/snap/db").write_bytes((data / "paddock/MEMBER").read_bytes())

    def test_the_earlier_layout_is_upgraded_and_keeps_its_owner(self):
        for at, data, owner, user in (("/bitnami/etcd", "/bitnami/etcd/data", 1001, 0), ("/bitnami/etcd", "/bitnami/etcd/data", 1001, 1001),
                                      ("/bitnami/etcd/data/member", "/bitnami/etcd/data/member", 1001, 0),
                                      ("/default.etcd/member", "/default.etcd/member", 0, 0)):
            with self.alone(at, user):
                os.chown(self.engine.volume("data"), owner, 0)
                options = {"volumes": {at: "data"}, "user": user, **BITNAMI_ETCD}
                self.exchange("old", ETCD_DATA_DIR=data, **options)
                for value in ("old", "new"):
                    self.move_beside_member(self.engine.volume("data") / Path(data).relative_to(at))
                    self.assertEqual(self.exchange("new", **options), value)
                    self.assertEqual(self.owners("data"), {owner})

    def test_data_that_belongs_to_root_on_bitnamis_volume_stays_roots(self):
        for directory_owner in (0, 1001):
            with self.alone(directory_owner):
                volumes, data = {"/bitnami/etcd": self.bitnamis_volume()}, self.engine.volume("bitnami") / "data"
                self.exchange("old", "--etcd", "--data-dir=/bitnami/etcd/data", entrypoint=["paddockd"], volumes=volumes)
                self.move_beside_member(data)
                self.assertEqual(self.owners("bitnami"), {1001})
                # Releases up to 0.4.0 did not give root's files to the volume's owner.
                for path in data.rglob("*"):
                    os.lchown(path, 0, 0)
                os.chown(data, directory_owner, 0)
                for _ in range(2):
                    self.assertEqual(self.exchange("old", volumes=volumes, **BITNAMI_ETCD), "old")
                    self.assertEqual((data / "member/paddock").stat().st_uid, 0)

    def test_etcds_own_data_stops_the_start_with_advice_that_the_image_can_follow(self):
        volumes = self.holding({"/default.etcd": ETCD})
        self.assertRegex(self.output("etcd", code=1, volumes=volumes), "/default.etcd holds etcd's own data.*`etcdctl snapshot restore`")
        self.assertIn("run etcdctl snapshot restore", self.output(code=1, ETCD_START_FROM_SNAPSHOT="yes", **BITNAMI_ETCD))
        volumes |= self.holding({"/bitnami/etcd/data": ETCD})
        self.assertIn("several directories hold data: /bitnami/etcd/data, /default.etcd.", self.output("etcd", code=1, volumes=volumes))

    def test_bitnamis_script_starts_etcd_as_the_owner_of_the_volume(self):
        for words in (("/opt/bitnami/scripts/etcd/run.sh",), ("bash", "-c", "/opt/bitnami/scripts/etcd/run.sh")):
            with self.alone(words):
                self.serving(*words, volumes={"/bitnami/etcd": self.bitnamis_volume()}).kill()
                self.assertEqual(self.owners("bitnami"), {1001})

    def test_bitnamis_configuration_applies_unless_it_would_leave_data_behind(self):
        at, url = "/opt/bitnami/etcd/conf/etcd.yaml", "http://127.0.0.1:12379"
        config = self.file("etcd.yaml", f"listen-client-urls: {url}\ndata-dir: /data/own\n")
        for options in ({"volumes": {at: config}}, {"ETCD_CFG_LISTEN_CLIENT_URLS": url, "ETCD_CFG_DATA_DIR": "/data/own", **BITNAMI_ETCD}):
            with self.alone(options):
                self.serving(**options)
                Gateway(("127.0.0.1", 12379)).put("key", "value")
                with self.assertRaises(ConnectionRefusedError):
                    Gateway(("127.0.0.1", 2379)).put("key", "value")
                for at in ("/bitnami/etcd/data", "/bitnami/etcd/data/member"):
                    volumes = options.get("volumes", {}) | self.holding({at: STATE})
                    self.assertIn("The data is in /bitnami/etcd/data", self.output(code=1, **options | {"volumes": volumes}))

    def test_flags_do_not_open_a_plaintext_port_beside_a_file_that_demands_tls(self):
        for text, code in (("client-transport-security:\n  cert-file: /cert.pem\n", 1), ("listen-client-urls: https://0.0.0.0:2379\n", 1),
                           ("client-transport-security:\n  cert-file: ''\n  key-file: # cert-file: none\n", 0)):
            volumes = {"/opt/bitnami/etcd/conf/etcd.yaml": self.file("etcd.yaml", text)}
            self.assertIn("etcd.yaml demands TLS" if code else "etcd.yaml is ignored",
                          self.output("etcd", "--version", code=code, volumes=volumes, **BITNAMI_ETCD))
        self.assertIn("ETCD_CFG_* demands TLS", self.output("etcd", "--name=a", code=1, ETCD_CFG_CLIENT_CERT_FILE="/cert.pem", **BITNAMI_ETCD))

    def test_a_shell_that_calls_the_default_start_script_gets_etcd(self):
        self.serving("sh", "-c", "/run.sh", user=1001, **BITNAMI_ETCD)


class ComposeFile(ContainerCase):
    def network(self, number):
        """A process that holds a network with the address 10.0.NUMBER.2, routed through the test's."""
        holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo && exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(holder.communicate)
        holder.stdout.readline()
        subprocess.run(["sh", "-ec", f"""echo 1 >/proc/sys/net/ipv4/ip_forward
            ip link add host{number} up type veth peer name eth0 netns {holder.pid}
            ip address add 10.0.{number}.1/24 dev host{number}
            nsenter --net=/proc/{holder.pid}/ns/net sh -ec 'ip link set lo up; ip link set eth0 up
              ip address add 10.0.{number}.2/24 dev eth0; ip route add default via 10.0.{number}.1'"""], check=True)
        return holder

    def test_three_servers_become_healthy_and_keep_their_data_across_down_and_up(self):
        services = yaml.safe_load((REPOSITORY / "conf" / "compose.yaml").read_text())["services"]
        hosts = self.file("hosts", "127.0.0.1 localhost\n" + "".join(f"10.0.{n}.2 {name}\n" for n, name in enumerate(services)))
        networks = {name: self.network(n) for n, name in enumerate(services)}

        def up(name):
            volumes = {at: volume for volume, at in (entry.split(":") for entry in services[name]["volumes"])}
            return self.serving(until="event=listening", network=networks[name], volumes=volumes | {"/etc/hosts": hosts},
                                **services[name]["environment"])

        def is_healthy(name, container):
            return container.execute(*services[name]["healthcheck"]["test"][1:])

        for command in ("create", "stat"):
            first, *others = services
            running = {first: up(first)}
            self.assertFalse(is_healthy(first, running[first]))
            running |= {name: up(name) for name in others}
            self.wait_for("health", lambda running=running: all(is_healthy(*entry) for entry in running.items()), PATIENCE_S)
            self.assertTrue(running[first].execute("zkCli.sh", command, "/kept"))
            for container in running.values():
                container.kill()


if __name__ == "__main__":
    enter_private_network()
    cases.main()
