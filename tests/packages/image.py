#!/usr/bin/env python3
"""The image without a container engine: the last stage of the Dockerfile is carried out in an empty Debian, and its containers are
processes there, with a network and numbers of processes of their own.

  image.py SERVER --build BUILD-DIRECTORY [--directory DIR]     ends with 77 where there is no root, debootstrap or mirror
"""
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from packages.engine import stages
from packages.machine import Machine, base_system, need_mirror

REPOSITORY = Path(__file__).resolve().parents[2]
PATIENCE_S = 60
# As manifests do that pass over the entry point.
OWN_CONFIGURATION = """data=/var/lib/zookeeper/data
printf '%s\n' clientPort=2181 dataDir=$data initLimit=300 syncLimit=10 standaloneEnabled=false '4lw.commands.whitelist=*' \
  server.1=localhost:2888:3888 group.1=1 weight.1=10 >/conf/zoo.cfg
echo 'JVMFLAGS="-Xms128M -Xmx4G -XX:+AlwaysPreTouch -Djute.maxbuffer=8388608"' >/conf/java.env
chown -R zookeeper $data && echo 1 >$data/myid && zkServer.sh start-foreground"""
# The root, but for the volumes.
READ_ONLY = """mount --bind "$0" "$0"
for volume in data datalog logs; do mount --bind "$0/$volume" "$0/$volume"; done
mount -o remount,bind,ro "$0" """


def volume_at(path):
    return f'mount --bind "$0/{path}" "$0/{path}"'


class Image(cases.ServerCase):
    """One image; each test is a container of it, which leaves its folders empty."""

    @classmethod
    def setUpClass(cls):
        cls.home = cases.options.directory.resolve() / "image"
        shutil.rmtree(cls.home, ignore_errors=True)
        cls.home.mkdir(parents=True)
        cls.machine = Machine(cls.home / "root")
        cls.addClassCleanup(cls.machine.remove)
        subprocess.run([REPOSITORY / "scripts" / "package", "deb"], check=True, stdout=subprocess.DEVNULL,
                       env=os.environ | {"PADDOCK_BUILD": str(cases.options.build), "PADDOCK_SITE": "OFF"})
        cls.variables, cls.settings = {}, {}
        building, last = stages()
        (cls.home / "paddock").mkdir()
        (cls.home / "paddock" / "build").symlink_to(cases.options.build)
        for word, rest in building[building.index(("RUN", "scripts/package deb")) + 1:]:
            assert word == "RUN", word
            subprocess.run(["sh", "-c", rest], cwd=cls.home / "paddock", check=True)
        for word, rest in last:
            if word == "ENV":
                cls.variables.update(pair.split("=", 1) for pair in rest.split())
            elif word == "COPY":
                cls.copy(*rest.split())
            elif word == "RUN":
                cls.machine.run("sh", "-c", rest, own_network=False, **cls.variables)
            elif word in ("ENTRYPOINT", "CMD"):
                cls.settings[word] = json.loads(rest)
            else:
                cls.settings[word] = rest

    @classmethod
    def copy(cls, *words):
        source, target = (word for word in words if not word.startswith("--"))
        source = cls.home / source.lstrip("/") if words[0].startswith("--from") else REPOSITORY / source
        target = cls.machine.root / target.lstrip("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        subprocess.run(["cp", "-dRT", "--preserve=mode", source, target], check=True)

    def tearDown(self):
        for folder in ("conf", "data", "datalog", "logs", "bitnami/zookeeper/data", "var/lib/zookeeper/data", "var/lib/zookeeper/log", "tmp"):
            for path in (self.machine.root / folder).iterdir():
                shutil.rmtree(path) if path.is_dir() else path.unlink()

    def start(self, *words, user=None, prepare="", **variables):
        """As an engine does: the entry point is the first process of its own. `user`: its number, root if not given."""
        person = [] if user is None else ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]
        command = self.machine.command("sh", "-ec", 'cd "$0" && exec "$@"', self.settings["WORKDIR"], *person,
                                       *(words or self.settings["ENTRYPOINT"] + self.settings["CMD"]), prepare=prepare)
        at = command.index("unshare")
        command[at + 1:at + 1] = ["--pid", "--fork", "--kill-child"]
        with open(self.directory / "log", "ab") as log:
            container = subprocess.Popen(command, env=self.machine.environment(**self.variables | variables), stdout=log, stderr=log)
        self.addCleanup(self.stop, container, signal.SIGKILL)
        return container

    def wait_until(self, command):
        """A probe, executed inside."""
        deadline = time.monotonic() + PATIENCE_S
        while self.machine.run("bash", "-c", f"cd {self.settings['WORKDIR']} && {command} && echo fine", code=None,
                               **self.variables).splitlines()[-1:] != ["fine"]:
            self.assertLess(time.monotonic(), deadline, f"{command}:\n{(self.directory / 'log').read_text()}")
            time.sleep(0.1)

    def stop(self, container, signal_number=signal.SIGTERM):
        """The engine's signal goes to the first process inside: all others end with that."""
        if container.poll() is None:
            for first in Path(f"/proc/{container.pid}/task/{container.pid}/children").read_text().split():
                os.kill(int(first), signal_number)
            container.wait(PATIENCE_S)

    def owner(self, path):
        return (self.machine.root / path).stat().st_uid

    def test_root_becomes_zookeeper(self):
        container = self.start()
        self.wait_until("echo ruok | nc -q 1 -w 2 localhost 2181 | grep imok || ./bin/zkServer.sh status | grep Mode")
        self.wait_until("./bin/zkCli.sh ls / | grep zookeeper")
        self.assertEqual(self.owner("data/myid"), 1000)
        self.assertEqual(self.owner("data/paddock/wal"), 1000)
        self.stop(container)
        self.assertIn("event=stopped", (self.directory / "log").read_text())

    def test_any_user_on_a_read_only_root(self):
        container = self.start(user=4711, prepare=READ_ONLY)
        self.wait_until("zkServer.sh status | grep 'Mode: standalone'")
        self.assertEqual(list((self.machine.root / "conf").iterdir()), [])
        self.stop(container)

    def test_in_the_place_of_etcd(self):
        url = "http://127.0.0.1:2379"
        flags = ("--data-dir=/data/etcd", f"--listen-client-urls={url}", f"--advertise-client-urls={url}")
        for words, variables in (((*self.settings["ENTRYPOINT"], "etcd", *flags), {}), (("/usr/local/bin/etcd", *flags), {}),
                                 ((), {"ALLOW_NONE_AUTHENTICATION": "yes", "ETCD_DATA_DIR": "/data/etcd"})):
            container = self.start(*words, **variables)
            self.wait_until("/usr/local/bin/etcdctl endpoint health")
            self.stop(container)
        self.assertEqual((self.directory / "log").read_text().count("event=stopped"), 3)

    def test_it_has_the_tools_of_health_checks_a_utf8_locale_and_no_packages(self):
        self.machine.run("sh", "-ec", "for tool in curl nc openssl wget zookeeper-server-start; do command -v $tool; done", **self.variables)
        self.assertEqual(self.machine.run("locale", "charmap", **self.variables), "UTF-8\n")
        self.assertEqual([rest for word, rest in stages()[-1] if word == "COPY" and ".deb" in rest], [])
        self.assertTrue((self.machine.root / "lib").is_symlink())

    def test_its_etcdctl_restores_a_snapshot_as_the_messages_advise(self):
        container = self.start("etcd")
        self.wait_until("etcdctl put key value && etcdctl snapshot save /tmp/snapshot.db")
        self.stop(container)
        self.machine.run("/docker-entrypoint.sh", "etcdctl", "snapshot", "restore", "/tmp/snapshot.db", "--data-dir=/data/restored", **self.variables)
        container = self.start("etcd", "--data-dir=/data/restored")
        self.wait_until("etcdctl get key | grep value")
        self.stop(container)

    def test_as_bitnamis_chart_calls_it(self):
        script = "[[ -f /bitnami/zookeeper/data/myid ]] || export ZOO_SERVER_ID=1; exec /entrypoint.sh /run.sh"
        container = self.start("bash", "-ec", script, user=1001, prepare=volume_at("bitnami/zookeeper"),
                               ZOO_DATA_LOG_DIR="", ZOO_PORT_NUMBER="2181", ALLOW_ANONYMOUS_LOGIN="yes",
                               ZOO_SERVERS="zk-0.zk-headless.default.svc.cluster.local:2888:3888::1 ", ZOO_4LW_COMMANDS_WHITELIST="srvr, mntr, ruok")
        self.wait_until('echo "ruok" | timeout 2 nc -w 2 localhost 2181 | grep imok')
        self.wait_until("/opt/bitnami/scripts/zookeeper/healthcheck.sh")
        self.assertEqual(self.owner("bitnami/zookeeper/data/paddock"), 1001)
        self.stop(container)

    def test_a_command_that_writes_the_configuration_itself(self):
        self.start("bash", "-c", OWN_CONFIGURATION, user=1000)
        self.wait_until("exec 3<>/dev/tcp/127.0.0.1/2181; printf mntr >&3; grep -P 'zk_server_state\\tleader' <&3")
        self.wait_until("./bin/zkCli.sh ls / | grep zookeeper")
        self.assertIn("jute.maxbuffer", (self.machine.root / "conf" / "java.env").read_text())

    def test_as_confluents_image_is_started(self):
        container = self.start("/etc/confluent/docker/run", user=1000, prepare=volume_at("var/lib/zookeeper"),
                               ZOOKEEPER_CLIENT_PORT="32181", ZOOKEEPER_TICK_TIME="2000")
        self.wait_until("cub zk-ready localhost:32181 30")
        self.wait_until("zookeeper-shell localhost:32181 ls / | grep zookeeper")
        self.assertTrue((self.machine.root / "var/lib/zookeeper/log/paddock").exists())
        self.stop(container)


if __name__ == "__main__":
    cases.parse(("--build", {"type": Path, "required": True}))
    cases.options.build = cases.options.build.resolve()
    base_system()
    need_mirror()
    cases.run()
