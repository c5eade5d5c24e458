#!/usr/bin/python3
"""Follows docs/secure-ensemble.md on separate hosts: secure_ensemble.py SERVER --build BUILD-DIRECTORY --compiler CXX [test names]"""
import json
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, missing
from harness.java import SHORT_RUN
from harness.servers import apache_classpath
from manual.hosts import Hosts, isolate
from manual.pages import TOP, blocks
from manual.readme import commands_in

PAGE = TOP / "docs/secure-ensemble.md"
FIRST = ("zk1", "zk2", "zk3")
AS_WEB = "paddock --profile prod/clients/web/web.profile"
TIMEOUT_S = 120
OF_THE_MACHINE = {"high_latency", "slow_response", "low_disk"}  # findings about the machine that runs the test

# Writes until its input ends, and then prints the acknowledged writes that are missing, and the changes of its connection.
WRITER = """
import json, select, sys
from kazoo.client import KazooClient
from kazoo.retry import KazooRetry
zk = KazooClient(sys.argv[1], timeout=40, use_ssl=True, ca="servers-ca.pem", certfile="client.pem", keyfile="client.pem")
zk.start(120)
states, written, retry = [], set(), KazooRetry(max_tries=-1, max_delay=1, ignore_expire=False)
zk.add_listener(states.append)
print("connected", flush=True)
while not written or not select.select([sys.stdin], [], [], 0.1)[0]:
    written.add(retry(zk.create, "/web/write-", sequence=True).removeprefix("/web/"))
print(json.dumps({"missing": sorted(written - set(retry(zk.get_children, "/web"))), "states": states}))
zk.stop()
"""


class EnsembleCase(cases.ServerCase):
    """An operator's machine and three hosts with the packages. create() sets them up as the manual does."""

    def setUp(self):
        super().setUp()
        self.hosts = Hosts(self.directory, Path(cases.options.server).resolve().parent)
        self.addCleanup(self.hosts.close)
        self.hosts.boot("operator", *FIRST)
        self.operator = self.hosts["operator"]
        self.exports = ""
        self.commands = []  # of the manual and of `paddock init`

    def shell(self, script, **options):
        return self.operator.run(self.exports + script, **options)

    def enter(self, script):
        """Types each command, and then those that `paddock init` prints. Returns the output of the last typed one."""
        output = ""
        for command in re.findall(r"(?m)^[^#\n](?:.*\\\n)*.*", script):
            self.commands.append(command)
            if command.startswith("export "):
                self.exports += command + "\n"
            elif not ("install.sh --remove" in command and command.split("@")[-1] not in self.hosts):
                output = self.shell(command, typed="yes\n")
                if command.startswith("paddock init "):
                    self.enter(output)
        return output

    def replay(self, transcript):
        for command, expected in commands_in(transcript):
            self.assertEqual(self.enter(command).strip(), expected.strip())

    def wait_until(self, script, pattern):
        deadline = time.monotonic() + TIMEOUT_S
        while not re.search(pattern, output := self.shell(script, code=None)):
            self.assertLess(time.monotonic(), deadline, output)
            time.sleep(0.5)

    def wait_healthy(self, voters=3, observers=0):
        """Returns the leader's name."""
        deadline = time.monotonic() + TIMEOUT_S
        wanted = ["follower"] * (voters - 1) + ["leader"] + ["observer"] * observers
        while True:
            output = self.shell("paddock -o json health", code=None)
            rows = [json.loads(line) for line in output.splitlines() if line.startswith('{"server"')]
            findings = {finding["what"] for row in rows for finding in row["findings"]}
            if findings <= OF_THE_MACHINE and sorted(str(row.get("mode")) for row in rows) == wanted:
                return next(row["server"].split(":")[0] for row in rows if row["mode"] == "leader")
            self.assertLess(time.monotonic(), deadline, output)
            time.sleep(0.5)

    def create(self):
        init, select = blocks(PAGE, "Create the ensemble")
        export, health = select.splitlines()
        self.replay(init)
        self.enter(export)
        self.assertEqual(health, "paddock health")
        self.commands.append(health)
        self.wait_healthy()
        for transcript in blocks(PAGE, "Admit an application"):
            self.replay(transcript)

    def start_writer(self, servers="zk1:2281,zk2:2281,zk3:2281"):
        """Returns a function that stops it, checks that no write is lost, and returns the changes of its connection."""
        script = f"cd prod/clients/web; exec {shlex.join([sys.executable, '-c', WRITER, servers])}"
        writer = subprocess.Popen(self.operator.command(script), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(writer.kill)
        self.assertEqual(writer.stdout.readline(), "connected\n")

        def finish():
            result = json.loads(writer.communicate(timeout=TIMEOUT_S)[0])
            self.assertEqual(result["missing"], [])
            self.assertNotIn("LOST", result["states"])
            return result["states"]
        return finish

    def check_after_job(self, **members):
        """Health is clean, a backup succeeds, and the ensemble survives the loss of its leader."""
        leader = self.hosts[self.wait_healthy(**members)]
        leader.run("systemctl start paddock-backup; systemctl crash paddockd")
        self.wait_until(f"{AS_WEB} create -s /web/failover-", "Created")
        leader.run("systemctl start paddockd")
        self.wait_healthy(**members)


class Setup(EnsembleCase):
    def test_twelve_commands_lead_to_a_first_write_on_hosts_that_admit_no_stranger(self):
        missing.require("curl")
        self.create()
        self.assertLessEqual(len(self.commands), 12, self.commands)
        self.assertEqual([path.name for path in self.operator.home.iterdir()], ["prod"])
        server = self.hosts["zk1"]
        report = server.run("paddockd --check /etc/paddock/zoo.cfg", user="paddock")
        # Advice on the disks and the descriptor limit concerns the machine.
        self.assertNotRegex(report, r"without effect|critical|zoo\.cfg:|advice: (?!dataDir|dataLogDir|ulimit)")
        self.assertNotRegex(server.log(), "odd_setting|ignored_setting|unknown_settings|runs_as_root")
        listening = re.findall(r"(\S+):(\d+) ", server.run("ss -Hltn"))
        self.assertEqual({port for address, port in listening if address != "127.0.0.1"} - {"2888"}, {"2281", "3888", "7000"})
        self.assertEqual(server.run("cd /etc/paddock; stat -c %U:%a server.pem session-secret super-password").split(), ["paddock:600"] * 3)
        self.assertRegex(server.run("curl -so /dev/null -w %{http_code} -H 'Authorization: ip' 127.0.0.1:8080/commands/snapshot"), "40[13]")

        self.shell("paddock --profile none -s zk1:2281 -t 1 --ca prod/ca/servers-ca.pem ls /", code=3)
        self.enter("paddock init prod --client prometheus")
        scrape = "cd prod/clients/prometheus; curl -sS --cacert servers-ca.pem 'https://zk1:7000/metrics?name[]=uptime'"
        self.assertNotIn("uptime", self.shell(scrape, code=None))
        self.assertIn("uptime", self.shell(scrape + " --cert client.pem"))
        for command in ("create /top", "ls /prometheus", "delete /locks", "reconfig -remove 3", "drain zk1:2281"):
            self.shell(f"{AS_WEB} {command}", code=4)
        self.shell("paddock --profile prod/clients/prometheus/prometheus.profile get /web/greeting", code=4)
        self.shell("cd prod/clients/web\n" + blocks(PAGE, "Locks and services in the shell")[0])
        self.shell("paddock --profile prod/clients/prometheus/prometheus.profile ls /locks/nightly", code=4)
        self.shell(f"{AS_WEB} elect scheduler -- true")
        self.shell("paddock limit add --requests 100 x509:CN=web; paddock limit remove x509:CN=web")

    def test_a_loopback_member_of_a_remote_server_does_not_get_the_login_of_a_profile(self):
        remote = "initLimit=10 syncLimit=5 standaloneEnabled=false 'server.1=0.0.0.0:2888:3888' 'server.2=127.0.0.1:2889:3889:observer;127.0.0.1:2181'"
        self.hosts["zk1"].run(f"printf '%s\\n' {remote} >>/etc/paddock/zoo.cfg; echo 1 >/var/lib/paddock/myid")
        for name in ("zk1", "operator"):
            self.hosts[name].run(f"systemctl start paddockd; paddock -t {TIMEOUT_S} ls /")
        self.shell("umask 077; printf '%s\\n' server=zk1:2181 digest=ann password=secret >p")
        self.assertIn("digest: ann", self.shell("paddock --profile p whoami"))
        for host in ("localhost", "127.0.0.1", "0.0.0.0"):
            self.assertNotIn("digest: ann", self.shell(f"paddock --profile p -s {host}:2181 whoami"))
        for command in ("health", "history purge /a"):
            output = self.shell(f"paddock --profile p {command}", code=None)
            self.assertEqual(("server.2" in output, "127.0.0.1:2181" in output), (True, False), output)
        self.assertIn("accepts only local clients", self.shell("paddock --profile p backup b", code=3))

    def test_the_installer_names_each_obstacle_and_keeps_what_is_on_the_host(self):
        server = self.hosts["zk1"]
        install = "sh prod/servers/zk1/install.sh root@zk1"
        self.shell("paddock init prod zk1 zk2 zk3; paddock init other zk1")
        self.shell("printf 'dataLogDir = /var/lib/fast disk\\r\\nmaxCnxns=many\\n' >>prod/servers/zk1/zoo.cfg")
        server.run("mkdir /var/lib/paddock/paddock; echo '# mine' >>/etc/paddock/zoo.cfg")
        self.assertIn("move these away, and run this again:\n/var/lib/paddock/paddock\n", self.shell(install, code=1))
        server.run("mv /var/lib/paddock/paddock /var/lib/old")
        self.assertRegex(self.shell(install, code=1), "(?s)maxCnxns.*Correct /etc/paddock/zoo.cfg")
        server.run("sed -i s/=many/=500/ /etc/paddock/zoo.cfg")
        self.shell(install.replace("root@", "--no-start root@"))
        server.run("systemctl is-active paddockd", code=1)
        self.assertIn("started server 1", self.shell(install))
        self.wait_for("the server listens", lambda: "event=listening" in server.log(), TIMEOUT_S)
        self.assertIn("this host is server 1", self.shell("sh prod/servers/zk2/install.sh root@zk1", code=1))
        self.assertIn("another ensemble", self.shell("sh other/servers/zk1/install.sh --remove root@zk1", code=1))
        server.run("grep =500 /etc/paddock/zoo.cfg; grep '# mine' /etc/paddock/zoo.cfg.~1~; ls '/var/lib/fast disk/paddock'")
        server.run("systemctl stop paddockd; mv /etc/paddock /var/lib/paddock/paddock/etc; mv /var/lib/paddock /var/lib/old/")
        self.enter("paddock init other zk1")


class Clients(EnsembleCase):
    def test_each_library_writes_a_private_node_with_the_issued_files(self):
        missing.require("javac")
        self.create()
        build = cases.options.build.resolve()
        runs = {
            "Python": ("hello.py", ["env", f"PYTHONPATH={build}/python", sys.executable, "hello.py"]),
            "kazoo": ("hello.py", [sys.executable, "hello.py"]),
            "Java": ("Hello.java", ["java", *SHORT_RUN, "-cp", apache_classpath(), "Hello.java"]),
            "C++": ("hello.cpp", ["./a.out"]),
        }
        directory = self.operator.home / "prod/clients/web"
        for heading, (file, command) in runs.items():
            with self.subTest(heading):
                [source] = blocks(PAGE, heading)
                (directory / file).write_text(source)
                if heading == "C++":
                    subprocess.run([cases.options.compiler, "-std=c++20", f"-I{TOP}/client/facade/headers", file, f"-L{build}/lib",
                                    f"-Wl,-rpath,{build}/lib", "-lpaddock"], cwd=directory, check=True)
                self.shell(f"cd prod/clients/web; {shlex.join(command)}")
                node = re.search(r"/web/\w+", source)[0]
                self.assertEqual(self.shell(f"paddock -c 'get --fresh {node}' -c 'getAcl {node}'"), "hello\n'x509,'CN=web\n: cdrwa\n")


class Jobs(EnsembleCase):
    def test_a_renewal_disconnects_nobody_and_a_backup_is_restored(self):
        missing.require("openssl")
        self.create()
        finish = self.start_writer()
        self.shell("cp -r prod old")
        self.replay(*blocks(PAGE, "Renew certificates"))
        for name in FIRST:
            old, new = (self.shell(f"openssl x509 -noout -serial -in {each}/servers/{name}/server.pem") for each in ("old", "prod"))
            self.assertNotEqual(old, new)
            for port in (2281, 3888, 7000):
                self.wait_until(f"openssl s_client -connect {name}:{port} -cert old/servers/{name}/server.pem | openssl x509 -noout -serial", new)
            self.assertEqual(self.hosts[name].log().count("event=start "), 1)
        self.assertEqual(finish(), [])
        self.shell("paddock --profile old/clients/web/web.profile get /web/greeting")

        back_up, restore = blocks(PAGE, "Back up and restore")
        self.enter(back_up)
        self.shell("paddock deleteall /web")
        self.enter(restore)
        self.check_after_job()
        self.assertEqual(self.shell(f"{AS_WEB} get --fresh /web/greeting"), "hello\n")

        self.hosts["zk1"].run(f"systemctl start paddock-backup; cp -a /var/lib/paddock-backups {shlex.quote(str(self.directory))}")
        for name in FIRST:
            self.hosts.destroy(name)
        self.hosts.boot(*FIRST)
        (self.directory / "paddock-backups").rename(self.hosts["zk1"].disk / "var/lib/paddock-backups")
        for name in FIRST:
            self.shell(f"sh prod/servers/{name}/install.sh --no-start root@{name}")
        self.hosts["zk1"].run("paddock restore --from /var/lib/paddock-backups --data-dir /var/lib/paddock", user="paddock")
        for name in FIRST:
            self.hosts[name].run("systemctl enable --now paddockd")
        self.wait_healthy()
        self.assertEqual(self.shell(f"{AS_WEB} get --fresh /web/greeting"), "hello\n")

    def test_the_ensemble_grows_and_shrinks_while_a_client_writes(self):
        self.create()
        finish = self.start_writer()
        self.hosts.boot("zk4", "zk5", "zk6")
        grow, observe = blocks(PAGE, "Add servers")
        self.replay(grow)
        self.enter(observe)
        self.check_after_job(voters=5, observers=1)
        self.enter(*blocks(PAGE, "Remove servers"))
        self.hosts["zk4"].run("grep -r 'PRIVATE KEY' /etc/paddock || systemctl is-active paddockd", code=1)
        self.check_after_job(observers=1)
        finish()

    def test_a_removed_leader_joins_again_although_it_restarts_before_the_reconfig(self):
        self.create()
        name = self.wait_healthy()
        self.enter(f"paddock init prod --remove {name} 2>/dev/null")  # it warns of two voters
        install, reconfig = self.shell(f"paddock init prod {name}").splitlines()[-2:]
        self.hosts[name].run(shlex.join(["mv", *self.shell(install, code=1).splitlines()[1:], "."]))
        self.shell(f"{install}; paddock -s {name}:2281 -t {TIMEOUT_S} ls /")
        self.hosts[name].run("systemctl restart paddockd")
        self.shell(reconfig)
        self.check_after_job()

    def test_a_dead_server_is_replaced_under_its_own_name_and_under_another(self):
        self.create()
        finish = self.start_writer("zk1:2281,zk3:2281")  # kazoo can spend its whole session timeout on a silent host
        for commands, name in zip(blocks(PAGE, "Replace a dead server"), ("zk2", "zk7"), strict=True):
            self.hosts.destroy("zk2")
            self.hosts.boot(name)
            self.enter(commands)
            self.check_after_job()
        finish()


if __name__ == "__main__":
    isolate()
    cases.parse(("--build", {"type": Path, "required": True}), ("--compiler", {"default": "c++"}))
    cases.run()
