#!/usr/bin/env python3
"""Follows docs/migrating.md with a running ensemble of Apache ZooKeeper: its commands, as they stand there, under load.

  migrating.py SERVER [--apache apache-3.9.5] [--directory DIR] [test names]         SERVER: a paddockd

Runs itself in namespaces, for the machines of the page (machines.py); 77 where it may not.
"""
import contextlib
import re
import sys
import time
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1]), str(Path(__file__).resolve().parents[1] / "process")]
import mixed
from harness import cases
from harness.tree import read_tree
from harness.wire import four_letter
from machines import SETTINGS, Network
from manual.catalog import Job
from manual.transcripts import scripts
from partition import enter_namespaces
from witnesses import Witnesses

PAGE = Job.MIGRATE.page
PATIENCE_S = 120
PASSWORD, HASH = "test", "D/InIHSb7yEEbrWz8b9l71RjZJU="
VOTERS = "".join(f"server.{n}=zk{n}:2888:3888\n" for n in (1, 2, 3))


def with_super_user():
    return SETTINGS + Job.MIGRATE_TO_NEW_NAMES.scripts()[0].replace("HASH", HASH) + "\n"


class Guide(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.network = Network(self.directory, Path(cases.options.server).resolve().parent)
        self.addCleanup(self.network.end)

    def add_machines(self, *names):
        machines = [self.network.add(name) for name in names]
        for machine in machines:
            machine.take(f"10.9.0.{self.network.machines.index(machine) + 1}")
        self.network.name({machine.name: machine.address for machine in machines})
        return machines

    def start_apache(self, *names, settings=SETTINGS, voters=VOTERS):
        """Machines with running servers of Apache ZooKeeper."""
        machines = self.add_machines(*names)
        for number, machine in enumerate(machines, 1):
            machine.install_apache(cases.options.apache, settings + voters, number)
            machine.run("systemctl start zookeeper")
        for machine in machines:
            machine.run("until echo srvr | nc -q 2 -w 5 127.0.0.1 2181 | grep Mode; do sleep 0.2; done")
        return machines

    def prepare(self, *machines):
        """The chapters that come first."""
        [for_all] = scripts(PAGE, "Compare the replicas")
        [on_each] = scripts(PAGE, "Before you begin")
        for machine in machines:
            told = machine.run(on_each)
            self.assertNotIn("no server would start", told)
            self.assertIn("data of Apache ZooKeeper, which the first start imports", told)
            self.assertRegex(told, r"(?m)^-Dzookeeper\.log\.dir=")
        if len(machines) > 1:
            self.wait_healthy(machines[0], for_all)

    def wait_healthy(self, machine, look):
        """A JVM that a busy machine holds up may be away for a moment."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            health = machine.run(f"{look} || [ $? = 1 ]")  # which says that versions differ
            if sorted(re.findall(r" (leader|follower|observer|standalone) ", health)) == ["follower", "follower", "leader"]:
                return
            self.assertLess(time.monotonic(), deadline, health)

    def mode(self, machine):
        deadline = time.monotonic() + PATIENCE_S
        while True:
            with contextlib.suppress(OSError):
                said = four_letter((machine.address, 2181), "srvr")
                if "Mode: " in said:
                    return said.split("Mode: ")[1].split()[0]
            self.assertLess(time.monotonic(), deadline, f"{machine.name} does not serve")
            time.sleep(0.1)

    def leader_last(self, machines):
        left = list(machines)
        while left:
            machine = min(left, key=lambda machine: self.mode(machine) == "leader")
            left.remove(machine)
            yield machine

    def watch_step(self, machine, witnesses):
        witnesses.wait_progress()
        witnesses.signal()
        self.assertIn(self.mode(machine), ("follower", "leader"))

    def end(self, witnesses, machines):
        answered = witnesses.finish()
        print(f"{answered} requests were answered, none failed", flush=True)
        for machine in machines:  # an Apache server that led in vain after the last step returns only after initLimit
            self.assertIn(self.mode(machine), ("follower", "leader", "standalone"))
        trees = [read_tree((machine.address, 2181), ignore=("/zookeeper/config",)) for machine in machines]
        witnesses.check_tree(trees[0])
        for machine, tree in zip(machines, trees, strict=True):
            self.assertEqual(tree, trees[0], f"{machine.name} is not like {machines[0].name}")

    def witnesses(self, machines):
        return Witnesses(self, self.network.paddock / "paddock", [machine.address for machine in machines])


class InPlace(Guide):
    def test_with_systemd_and_back(self):
        machines = self.start_apache("zk1", "zk2", "zk3")
        witnesses = self.witnesses(machines)
        self.prepare(*machines)
        replace, look = Job.MIGRATE.scripts()
        for machine in self.leader_last(machines):
            self.assertIn("is serving clients", machine.run(replace))
            self.wait_healthy(machine, look)
            self.watch_step(machine, witnesses)
        for machine in machines:
            self.assertTrue((machine.root / "var/lib/zookeeper/version-2.imported").is_dir())

        [export_and_start] = Job.RETURN_TO_APACHE.scripts()
        for machine in self.leader_last(machines):
            machine.run(export_and_start)
            self.watch_step(machine, witnesses)
        self.end(witnesses, machines)

    def test_with_scripts_and_a_dynamic_configuration(self):
        machines = self.start_apache("zk1", "zk2", "zk3", settings=with_super_user())
        witnesses = self.witnesses(machines)
        self.prepare(*machines)
        [replace] = scripts(PAGE, "Without systemd")
        for machine in self.leader_last(machines):
            machine.unpack_archive()
            self.assertRegex(machine.run(replace), r"(?m)^Mode: (leader|follower)$")
            self.watch_step(machine, witnesses)
        self.end(witnesses, machines)

    def test_a_server_that_does_not_start_is_given_back(self):
        machines = self.start_apache("zk1", "zk2", "zk3")
        witnesses = self.witnesses(machines)
        self.prepare(*machines)
        first = next(self.leader_last(machines))
        replace, _ = Job.MIGRATE.scripts()
        *replace, _, _ = replace.splitlines()
        first.write("etc/zookeeper/conf/zoo.cfg", SETTINGS + VOTERS + "electionAlg=1\n")
        first.run("\n".join(replace))
        self.assertIn("electionAlg", first.run("! paddockd --probe ready /etc/paddock/zoo.cfg; cat /var/log/paddockd.log"))
        first.write("etc/zookeeper/conf/zoo.cfg", SETTINGS + VOTERS)
        [give_back] = scripts(PAGE, "If a server does not become ready")
        first.run(give_back.replace("disable --now paddockd", "disable --now paddockd || true"))  # systemd does not mind one that has ended
        first.run("until zkServer.sh status; do sleep 0.2; done")
        self.watch_step(first, witnesses)
        self.end(witnesses, machines)


class OnNewMachines(Guide):
    def test_under_the_old_names(self):
        machines = self.start_apache("zk1", "zk2", "zk3")
        addresses = [machine.address for machine in machines]
        witnesses = self.witnesses(machines)
        self.prepare(*machines)
        fetch, stop, start = Job.MIGRATE_TO_NEW_MACHINES.scripts()
        install, *_ = scripts(PAGE, "Before you begin")[0].splitlines()
        for number, old in enumerate(self.leader_last(machines), 1):
            [new] = self.add_machines(f"new{number}")
            new.run(install)
            new.run(fetch.replace("OLD=zk1", f"OLD={old.name}"))
            self.assertRegex(old.run(stop), r"(?m)^stopped$")
            address = old.address
            old.give_up_address()
            new.give_up_address()
            new.take(address)
            new.run(start)
            self.watch_step(new, witnesses)
            machines[machines.index(old)] = new
        self.assertEqual([machine.address for machine in machines], addresses)
        self.end(witnesses, machines)

    def operate(self, machine, script):
        """Runs the operator's commands on the machine that they change. tests/manual/jobs.py runs them from another host."""
        local = 'ssh() { bash -c "${*:2}"; }; scp() { cp "$1" "${2#*:}"; }; cd /var/log; export PADDOCK_PASSWORD=SECRET\n'
        machine.run((local + script).replace("ssh root@zk1 cat ", f"cat {self.network.directory}/zk1").replace("SECRET", PASSWORD))

    def test_under_new_names(self):
        old = self.start_apache("zk1", "zk2", "zk3", settings=with_super_user())
        new = self.add_machines("zk4", "zk5", "zk6")
        witnesses = self.witnesses([*old, *new])
        self.prepare(*old)
        _, _, join, _, leave = Job.MIGRATE_TO_NEW_NAMES.scripts()
        install, *_ = scripts(PAGE, "Before you begin")[0].splitlines()
        for number, machine in enumerate(new, 4):
            machine.run(install)
            self.operate(machine, join.replace("N=4 NEW=zk4", f"N={number} NEW={machine.name}"))
            self.watch_step(machine, witnesses)
        for machine in self.leader_last(old):
            self.operate(machine, leave.replace("zk1", machine.name).replace("-remove 1", f"-remove {machine.name[2:]}"))
            witnesses.wait_progress()
            witnesses.signal()
        self.end(witnesses, new)


class OneServer(Guide):
    def test_it_is_replaced(self):
        [machine] = self.start_apache("zk1", voters="")
        witnesses = self.witnesses([machine])
        self.prepare(machine)
        replace, _ = Job.MIGRATE.scripts()
        self.assertIn("is serving clients", machine.run(replace))
        self.assertRegex(machine.run("paddockd --probe ready /etc/paddock/zoo.cfg"), r"(?m)^ready: .*Mode: standalone$")
        witnesses.wait_progress()
        witnesses.signal()
        self.end(witnesses, [machine])


if __name__ == "__main__":
    enter_namespaces()
    mixed.main()
