#!/usr/bin/env python3
"""Checks on three machines what docs/secure-ensemble.md, docs/operating.md and docs/members.md say between their commands, which tests/manual/jobs.py replays.
Also runs the commands of docs/monitoring.md and docs/admin-port.md, the first ensemble of docs/tls.md, and the recoveries of docs/restore.md.

  operating.py SERVER [--directory DIR] [test names]         SERVER: a paddockd

Runs itself in namespaces, for the machines of the page (machines.py); 77 where it may not.
"""
import re
import sys
import threading
import time
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1]), str(Path(__file__).resolve().parents[1] / "process")]
from harness import cases
from harness.tree import read_tree
from machines import REPOSITORY, SETTINGS, Network
from manual.catalog import Job
from manual.pages import blocks
from partition import enter_namespaces
from witnesses import Witnesses

ADMIN_PORT = REPOSITORY / "docs" / "admin-port.md"
MONITORING = REPOSITORY / "docs" / "monitoring.md"
METRICS = REPOSITORY / "docs" / "metrics.md"
BACKUP = REPOSITORY / "docs" / "backup.md"
VOTERS = [f"server.{n}=zk{n}:2888:3888\n" for n in (1, 2, 3)]
ALL = "zk1:2181,zk2:2181,zk3:2181"
PATIENCE_S = 120


def recovery_commands(job):
    """The page uses the package's dataDir, and these machines use ZooKeeper's."""
    [commands] = [script for script in job.scripts() if "paddock histories" in script]
    return commands.removeprefix("ssh -t root@zk1 ").replace("/var/lib/paddock", "/var/lib/zookeeper")


class Operating(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.network = Network(self.directory, Path(cases.options.server).resolve().parent)
        self.addCleanup(self.network.end)
        self.machines = []
        for number in (1, 2, 3):
            machine = self.network.add(f"zk{number}")
            machine.take(f"10.9.0.{number}")
            machine.run("apt install ./paddockd_*.deb ./paddock_*.deb")
            machine.write("var/lib/zookeeper/myid", f"{number}\n")
            self.configure(machine)
            self.machines.append(machine)
        self.network.name({machine.name: machine.address for machine in self.machines})

    def configure(self, machine, voters=VOTERS, more=""):
        machine.write("etc/paddock/zoo.cfg", SETTINGS + "".join(voters) + more)

    def start(self, machines=None):
        for machine in machines or self.machines:
            machine.run("systemctl start paddockd")

    def wait_healthy(self):
        deadline = time.monotonic() + PATIENCE_S
        while True:
            health = self.machines[0].run(f"paddock -s {ALL} health || true")
            if sorted(re.findall(r"(?m)^zk\d:2181 +(leader|follower) ", health)) == ["follower", "follower", "leader"]:
                return
            self.assertLess(time.monotonic(), deadline, health)

    def wait_said(self, machine, text):
        log = machine.root / "var/log/paddockd.log"
        self.wait_for(text, lambda: log.exists() and text in log.read_text(), PATIENCE_S)

    def trees(self):
        return [read_tree((machine.address, 2181), ignore=("/zookeeper/config",)) for machine in self.machines]

    def test_a_first_ensemble_with_tls_is_backed_up_and_recovers_from_the_loss_of_all_disks(self):
        issue, install, settings, health = Job.CREATE_WITH_OWN_CA.blocks()
        configuration, _ = Job.BOOTSTRAP.blocks()
        [restore] = Job.RESTORE_OFFLINE.blocks()
        _, timer = blocks(BACKUP, "Over TLS")
        first = self.machines[0]
        here = f"cd {self.directory.resolve()}\n"
        first.run(here + issue)
        for number, machine in enumerate(self.machines, 1):
            machine.run(here + install.replace("zk1", machine.name))
            machine.write("etc/paddock/zoo.cfg", configuration.replace("clientPort=2181", settings) + "\n")
            machine.run(f"echo {number} >/var/lib/paddock/myid; systemctl start paddockd")
        shell = health.removesuffix(" health")
        serving = f"{here}until [ $({health} | grep -cE ' (leader|follower) ') = 3 ]; do sleep 0.2; done\n"
        backups = self.directory.resolve() / "backups"
        first.run(f"{serving}{shell} create /kept saved\nset -a\n{timer}\npaddock backup $BACKUP_OPTIONS {backups}")

        for machine in self.machines:
            machine.run("systemctl stop paddockd; rm -r /var/lib/paddock/paddock")
        first.run(restore.replace("/backups/paddock", str(backups)))
        self.start(self.machines[::-1])
        self.assertIn("saved", first.run(f"{serving}{shell} get /kept"))

    def test_the_first_start_without_one_of_them(self):
        first, second, third = self.machines
        self.start([first, second])
        self.wait_said(first, "event=awaits_servers")
        for machine in (first, second):
            machine.run("systemctl stop paddockd; touch /var/lib/zookeeper/initialize; systemctl start paddockd")
        first.run("until paddock ls /; do sleep 0.2; done; paddock create /early x")
        self.start([third])
        self.wait_healthy()
        self.assertIn("/early", self.trees()[2])

    def test_from_one_server_to_three(self):
        first, *others = self.machines
        self.configure(first, [])
        self.start([first])
        first.run("until paddock ls /; do sleep 0.2; done; paddock create /old x")
        self.configure(first)
        self.start(others)
        first.run("systemctl restart paddockd")
        self.wait_healthy()
        self.assertIn("/old", self.trees()[2])

    def test_servers_are_maintained_and_restarted_in_turn_while_programs_work(self):
        self.start()
        self.wait_healthy()
        witnesses = Witnesses(self, self.network.paddock / "paddock", [machine.address for machine in self.machines])
        witnesses.wait_progress()
        witnesses.signal()

        is_over = threading.Event()
        served = threading.Thread(target=self.network.serve_ssh, args=[is_over])
        served.start()
        try:
            [restart] = Job.ROLLING_RESTART.scripts()
            restart = f"export PADDOCK_SERVER={ALL}\n" + restart.replace("2281", "2181").replace("root@", "")
            self.assertTrue(restart.endswith(" balance"))
            told = self.machines[0].run(restart + " --yes || [ $? = 1 ]")  # clients go where they like
        finally:
            is_over.set()
            served.join()
        self.assertEqual(re.findall(r"(zk\d):2181 is drained: stop it now", told), ["zk1", "zk2", "zk3"])
        witnesses.signal()
        witnesses.finish()
        trees = self.trees()
        witnesses.check_tree(trees[0])
        self.assertEqual(trees, trees[:1] * 3)

    def test_a_machine_is_replaced(self):
        self.start()
        self.wait_healthy()
        self.machines[0].run("paddock create /kept x")
        self.machines[2].run("systemctl stop paddockd; rm -r /var/lib/zookeeper/paddock; systemctl start paddockd")
        self.wait_healthy()
        self.assertIn("/kept", self.trees()[2])

    def test_a_server_with_other_data_is_found_and_joins_as_a_new_one(self):
        first, _, third = self.machines
        self.configure(third, [])
        self.start([third])
        third.run("until paddock ls /; do sleep 0.2; done; paddock create /own x; systemctl stop paddockd")
        self.configure(third)
        for machine in self.machines[:2]:
            machine.write("var/lib/zookeeper/initialize", "")
        self.start(self.machines[:2])
        first.run("until paddock ls /; do sleep 0.2; done; paddock create /theirs x")
        self.start([third])
        self.wait_said(third, "event=another_history")
        who, show, aside, back = recovery_commands(Job.QUARANTINE).splitlines()
        self.assertRegex(first.run(who.replace("a:2181,b:2181,c:2181", ALL).replace("#", "|| [ $? = 1 ]  #")), r"(?s)A.*B")
        third.run(f"systemctl stop paddockd\n{show}\necho yes | {aside}\nsystemctl start paddockd")
        self.wait_healthy()
        self.assertNotIn("/own", self.trees()[2])
        third.run(f"systemctl stop paddockd\necho yes | {back}")
        self.configure(third, [])
        third.run("systemctl start paddockd; until paddock ls /; do sleep 0.2; done; paddock get /own")

    def test_one_survivor_goes_on_after_a_disaster(self):
        self.start()
        self.wait_healthy()
        survivor, *lost = self.machines
        survivor.run("paddock create /saved x; until paddock get --fresh /saved; do sleep 0.2; done")
        for machine in lost:
            machine.run("systemctl stop paddockd; rm -r /var/lib/zookeeper/paddock")
        go_on = recovery_commands(Job.FORCE_RECOVERY)
        survivor.run(f"systemctl stop paddockd\npaddock histories show /var/lib/zookeeper\necho yes | {go_on.strip()}\nsystemctl start paddockd")
        self.start(lost)
        self.wait_healthy()
        self.assertIn("/saved", self.trees()[1])

    def test_the_commands_of_the_page_for_monitoring(self):
        first, second, _ = self.machines
        settings = SETTINGS.replace("admin.enableServer=false\n", "")
        [provider] = blocks(METRICS, "Metrics")
        first.write("etc/paddock/zoo.cfg", settings + provider + "\n")
        second.write("etc/paddock/zoo.cfg", settings + "".join(VOTERS))
        self.start([first, second])
        first.run("until paddock ls /; do sleep 0.2; done")
        [commands] = blocks(ADMIN_PORT, "Commands")
        told = first.run(f"cd /var/lib/zookeeper\n{commands}\ncurl 'localhost:7000/metrics?name[]=uptime'")
        self.assertEqual(told.count('"error" : null'), 3)
        self.assertIn('"missing" : [ ]', told)
        self.assertRegex(told, r"(?m)^uptime [\d.]+")
        readiness, _ = blocks(MONITORING, "Probes")
        ask, *expected = readiness.splitlines()
        self.wait_said(second, "event=awaits_servers")
        for line, begins in zip(second.run(f"curl -s {ask.split()[-1]}").splitlines(), expected, strict=True):
            self.assertTrue(line.startswith(begins), line)  # a server without data also says for whom it waits


if __name__ == "__main__":
    enter_namespaces()
    cases.main()
