#!/usr/bin/env python3
"""Follows docs/secure-ensemble.md and docs/connecting.md on separate hosts.

  secure_ensemble.py SERVER --build BUILD-DIRECTORY --compiler CXX [test names]
"""
import json
import re
import select
import shlex
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, missing
from harness.java import SHORT_RUN
from harness.servers import apache_classpath
from manual.catalog import Job
from manual.hosts import Hosts, isolate
from manual.pages import TOP, blocks
from manual.transcripts import first_missing_line, steps

FIRST = ("zk1", "zk2", "zk3")
# What `paddock health` must print where a page omits its table. A leader matches "follower" too.
HEALTH_TABLE = "SERVER MODE ZXID NODES ... NOTES\n" + "\n".join(f"{name}:... follower 0x1 1 ..." for name in FIRST)
AS_WEB = "paddock --profile prod/clients/web/web.profile"
TIMEOUT_S = 120
OF_THE_MACHINE = {"high_latency", "slow_response", "low_disk", "slow_disk"}  # findings about the machine that runs the test
WRITER = Path(__file__).resolve().with_name("writer.py")


class EnsembleCase(cases.ServerCase):
    """An operator's machine and three hosts with the packages. create() sets them up as the manual does."""

    has_packages = True
    intended_findings = frozenset()  # health must report these

    def setUp(self):
        super().setUp()
        self.hosts = Hosts(self.directory, Path(cases.options.server).resolve().parent)
        self.addCleanup(self.hosts.close)
        self.hosts.boot("operator")
        self.hosts.boot(*FIRST, has_packages=self.has_packages)
        self.operator = self.hosts["operator"]
        self.exports = ""
        self.commands = []  # of the manual and of `paddock init`

    def shell(self, script, **options):
        return self.operator.run(self.exports + script, **options)

    def spawn(self, host, script, user="root"):
        process = subprocess.Popen(host.command(script, user), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.kill)
        return process

    def read_line(self, process):
        self.assertTrue(select.select([process.stdout], [], [], TIMEOUT_S)[0], f"no output from {process.args}")
        return process.stdout.readline()

    def enter(self, command, **options):
        """Types a command on the operator's machine, and then those that `paddock init` prints. Returns the output of the first."""
        self.commands.append(command)
        if command.startswith("export "):
            self.exports += command + "\n"
            return ""
        output = self.shell(command, typed="yes\nyes\n", **options)  # a restore asks again if clients have written meanwhile
        if command.startswith("paddock init ") and " >/dev/null" not in command:
            for printed in re.findall(r"(?m)^[^#\n](?:.*\\\n)*.*", output):
                if "install.sh --remove" not in printed or printed.split("@")[-1] in self.hosts:
                    self.enter(printed)
        return output

    def replay(self, transcript, host=None, code=0):
        """Runs a `console` block, by default on the operator's machine, and returns the output.

        Each command must work at the first attempt and print what the page shows. Only `health` is repeated, as by an operator who
        waits for a server.
        """
        run = host.run if host else self.enter
        outputs = []
        # `break` keeps an operator's terminal open, but would hide the failure from this test.
        for command, printed in steps(transcript.replace("|| break", "|| exit")):
            is_health = "health" in command.split()
            shown = HEALTH_TABLE if is_health and printed in ("", "...") else printed
            output = run(command, code=None if is_health else 1 if "diff" in command.split() else code)
            deadline = time.monotonic() + TIMEOUT_S
            while is_health and first_missing_line(shown, output) and time.monotonic() < deadline:
                time.sleep(0.5)
                output = self.shell(command, code=None)
            self.assertIsNone(first_missing_line(shown, output), f"the manual shows this line for `{command}`, which printed:\n{output}")
            outputs.append(output)
        return "".join(outputs)

    def follow(self, job):
        """Replays every block of the job's section."""
        transcripts = job.blocks()
        self.assertTrue(transcripts, f"{job.page.name} has no commands under '{job.heading}'")
        return "".join(self.replay(transcript) for transcript in transcripts)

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
            if findings - OF_THE_MACHINE == self.intended_findings and sorted(str(row.get("mode")) for row in rows) == wanted:
                return next(row["server"].split(":")[0] for row in rows if row["mode"] == "leader")
            self.assertLess(time.monotonic(), deadline, output)
            time.sleep(0.5)

    def create(self):
        self.follow(Job.CREATE)
        self.wait_healthy()
        self.follow(Job.ADMIT)

    def start_writer(self, servers="zk1:2281,zk2:2281,zk3:2281", tls=("prod/admin/servers-ca.pem", "prod/admin/client.pem")):
        self.shell("paddock create /writes")
        self.writer = self.spawn(self.operator, f"exec {shlex.join([sys.executable, str(WRITER), servers, *tls])}")
        self.check_writer()

    def writer_report(self):
        print(file=self.writer.stdin, flush=True)
        return json.loads(self.read_line(self.writer))

    def check_writer(self):
        """It can write, and has lost neither a write nor its session. Returns the changes of its connection."""
        report = self.writer_report()
        self.assertEqual(report["lost"], [])
        self.assertNotIn("LOST", report["states"])
        return report["states"]

    def check_after_job(self, backup_host="zk1", **members):
        """Health is clean, the next backup succeeds, and the ensemble survives the loss of its leader."""
        leader = self.hosts[self.wait_healthy(**members)]
        for host in {self.hosts[backup_host], leader}:
            host.run("systemctl start paddock-backup")
        leader.crash_server()
        self.check_writer()
        leader.run("systemctl start paddockd")
        self.wait_healthy(**members)

    def wait_for_certificate(self, name, port):
        """Until the port presents the certificate that is now in `prod`."""
        file = f"prod/servers/{name}/server.pem"
        serial = self.shell(f"openssl x509 -noout -serial -in {file}")
        self.wait_until(f"openssl s_client -connect {name}:{port} -cert {file} | openssl x509 -noout -serial", serial)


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
        self.shell("cd prod/clients/web\n" + blocks(Job.ADMIT.page, "Locks and services in the shell")[0])
        self.shell("paddock --profile prod/clients/prometheus/prometheus.profile ls /locks/nightly", code=4)
        self.shell(f"{AS_WEB} elect scheduler -- true")
        self.shell("paddock limit add --requests 100 x509:CN=web; paddock limit remove x509:CN=web")

    def test_a_loopback_member_of_a_remote_server_does_not_get_the_login_of_a_profile(self):
        remote = "initLimit=10 syncLimit=5 standaloneEnabled=false 'server.1=0.0.0.0:2888:3888' 'server.2=127.0.0.1:2889:3889:observer;127.0.0.1:2181'"
        self.hosts["zk1"].run(f"printf '%s\\n' {remote} >>/etc/paddock/zoo.cfg; echo 1 >/var/lib/paddock/myid")
        self.hosts["zk1"].run("systemctl start paddockd")
        self.spawn(self.operator, "exec paddockd /etc/paddock/zoo.cfg", user="paddock")
        for name in ("zk1", "operator"):
            self.hosts[name].run(f"paddock -t {TIMEOUT_S} ls /")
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
        self.assertIn("Use the directory zk1, or the host zk2", self.shell("sh prod/servers/zk2/install.sh root@zk1", code=1))
        server.run("mkdir /var/lib/paddock/paddock; echo '# mine' >>/etc/paddock/zoo.cfg")
        self.assertIn("move these away, and run this again:\n/var/lib/paddock/paddock\n", self.shell(install, code=1))
        server.run("mv /var/lib/paddock/paddock /var/lib/old")
        self.assertRegex(self.shell(install, code=1), "(?s)maxCnxns.*Correct /etc/paddock/zoo.cfg")
        server.run("sed -i s/=many/=500/ /etc/paddock/zoo.cfg")
        self.shell(install.replace("root@", "--no-start root@"))
        server.run("systemctl is-active paddockd", code=3)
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
                [source] = blocks(Job.ADMIT.page, heading)
                (directory / file).write_text(source)
                if heading == "C++":
                    subprocess.run([cases.options.compiler, "-std=c++20", f"-I{TOP}/client/facade/headers", file, f"-L{build}/lib",
                                    f"-Wl,-rpath,{build}/lib", "-lpaddock"], cwd=directory, check=True)
                self.shell(f"cd prod/clients/web; {shlex.join(command)}")
                node = re.search(r"/web/\w+", source)[0]
                self.assertEqual(self.shell(f"paddock -c 'get --fresh {node}' -c 'getAcl {node}'"), "hello\n'x509,'CN=web\n: cdrwa\n")


class Jobs(EnsembleCase):
    """The details and the rarer jobs. jobs.py has the ordinary ones."""

    def test_a_renewal_disconnects_nobody_and_a_backup_survives_the_loss_of_all_hosts(self):
        missing.require("openssl")
        self.create()
        self.start_writer()
        self.shell("cp -r prod old")
        self.replay(*Job.RENEW.blocks())
        for name in FIRST:
            old, new = (self.shell(f"openssl x509 -noout -serial -in {each}/servers/{name}/server.pem") for each in ("old", "prod"))
            self.assertNotEqual(old, new)
            for port in (2281, 3888, 7000):
                self.wait_for_certificate(name, port)
            self.assertEqual(self.hosts[name].log().count("event=start "), 1)
        self.assertEqual(self.check_writer(), [])
        self.shell("paddock --profile old/clients/web/web.profile get /web/greeting")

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

    def test_a_removed_leader_joins_again_although_it_restarts_before_the_reconfig(self):
        self.create()
        self.start_writer()
        name = self.wait_healthy()
        self.enter(f"paddock init prod --remove {name} 2>/dev/null")  # it warns of two voters
        install, reconfig = self.shell(f"paddock init prod {name}").splitlines()[-2:]
        self.hosts[name].run(shlex.join(["mv", *self.shell(install, code=1).splitlines()[1:], "."]))
        self.shell(f"{install}; paddock -s {name}:2281 -t {TIMEOUT_S} ls /")
        self.hosts[name].run("systemctl restart paddockd")
        self.shell(reconfig)
        self.check_after_job()


if __name__ == "__main__":
    isolate()
    cases.parse(("--build", {"type": Path, "required": True}), ("--compiler", {"default": "c++"}))
    cases.run()
