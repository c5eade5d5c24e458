#!/usr/bin/env python3
"""Does an operator's ordinary jobs with the commands of the manual, one after another, while a client writes.

  jobs.py SERVER --commit PREVIOUS_RELEASE [--directory DIR] [test names]

A job creates the situation that its section describes, replays the section, and checks the result. check_after_job() follows each.
"""
import base64
import hashlib
import re
import shlex
import sys
import time
import unittest
from ipaddress import ip_address
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, missing
from harness.etcd import fetch
from harness.java import SHORT_RUN
from manual.catalog import Job
from manual.hosts import isolate
from manual.pages import TOP, blocks
from manual.secure_ensemble import AS_WEB, FIRST, TIMEOUT_S, EnsembleCase
from manual.transcripts import first_missing_line, steps

UPGRADING, MIGRATING = Job.UPGRADE.page, Job.MIGRATE.page
PLAIN_SERVERS = "zk1:2181,zk2:2181,zk3:2181"
# For the writer where zk2 is destroyed, because kazoo can spend its whole session timeout on a silent host.
SURVIVORS = "zk1:2281,zk3:2281"
PURGE_SCRIPT = Path("/var/lib/dpkg/info/zookeeper.postrm")
JAAS = "/etc/zookeeper/conf/jaas.conf"
SUPER_HASH = base64.b64encode(hashlib.sha1(b"super:SECRET").digest()).decode()


class ShownOutput(unittest.TestCase):
    def test_loops_and_continued_lines_are_one_command(self):
        self.assertEqual(steps("$ for a in b; do\n  c\ndone\nd\n\ne\n$ f \\\n  g\n$ h\ni"),
                         [("for a in b; do\n  c\ndone", "d\n\ne"), ("f \\\n  g", ""), ("h", "i")])

    def test_figures_may_differ_but_not_names_words_or_the_order(self):
        shown = "zk1:2281  leader  0x1f  ...\nRestored 6 nodes"
        self.assertIsNone(first_missing_line(shown, "zk1:2281 follower 0x2 3.5\na warning\nRestored 70 nodes"))
        for old, new in (("zk1", "zk2"), ("2281", "2181"), ("leader", "observer"), ("Restored", "Not Restored"), ("nodes", "nodes of 7")):
            self.assertIsNotNone(first_missing_line(shown, shown.replace(old, new)), new)
        self.assertEqual(first_missing_line("a\nb", "b\na"), "b")


class Catalog(unittest.TestCase):
    def test_each_job_has_commands_that_a_test_takes(self):
        sources = "".join(path.read_text() for folder in ("manual", "interop") for path in (TOP / "tests" / folder).glob("*.py"))
        taken = set(re.findall(r"\bJob\.([A-Z_]+)\b(?!\.page)", sources))
        self.assertEqual([job.name for job in Job if job.name not in taken or not job.blocks()], [])


class JobCase(EnsembleCase):
    voters, observers = 3, 0  # a job that changes the members sets them

    def do(self, *jobs):
        for job in jobs:
            print(f"=== {job.__name__}", flush=True)
            began = time.monotonic()
            job()
            self.check_after_job(voters=self.voters, observers=self.observers)
            print(f"=== {job.__name__} passed in {time.monotonic() - began:.0f} s", flush=True)

    def replace_machine(self, old, new):
        self.hosts.destroy(old)
        self.hosts.boot(new)

    def leader_last(self):
        leader = self.wait_healthy()
        return sorted(FIRST, key=lambda name: name == leader)

    def starts(self):
        return [self.hosts[name].log().count("event=start ") for name in FIRST]

    def assert_servers_run(self, programs):
        for name in FIRST:
            self.hosts[name].run(f"test /proc/$(systemctl show --property=MainPID --value paddockd)/exe -ef {shlex.quote(str(programs))}/paddockd")


class SecureEnsemble(JobCase):
    def test_each_job_works_at_the_first_attempt_and_loses_no_write(self):
        missing.require("openssl")
        self.do(self.set_up, self.admit_an_application, self.run_a_cron_job, self.schedule_backups, self.restore_everything,
                self.restore_one_subtree, self.undo_a_delete, self.change_a_setting, self.restart_all_servers, self.renew_certificates,
                self.throttle_a_client, self.replace_a_dead_server, self.grow_to_five, self.add_an_observer, self.shrink_to_three,
                self.replace_a_dead_server_under_another_name)

    def assert_application_has_its_node(self):
        self.assertEqual(self.shell(f"{AS_WEB} -c 'get --fresh /web/greeting' -c 'getAcl /web/greeting' -c 'getAcl /web'"),
                         "hello\n'x509,'CN=web\n: cdrwa\n'x509,'CN=web\n: cdrw\n")

    def set_up(self):
        self.follow(Job.CREATE)
        self.start_writer(SURVIVORS)

    def admit_an_application(self):
        self.follow(Job.ADMIT)
        self.assert_application_has_its_node()

    def run_a_cron_job(self):
        self.hosts.boot("app1", "app2")
        first, second = self.hosts["app1"], self.hosts["app2"]
        for host in (first, second):
            host.run("cd /usr/local/bin; cat >report; chmod +x report", typed="#!/bin/sh\necho $$ $HOLDER\n")
        distribute, crontab, holders = Job.CRON.blocks()
        self.replay(distribute)
        *_, user, command = crontab.split(maxsplit=6)
        as_cron = f"exec env HOLDER=$$ PATH=/usr/bin:/bin sh -c {shlex.quote('exec ' + command)}"
        for early, late in ((first, second), (second, first)):
            holder = self.spawn(early, as_cron, user)
            report_pid, holder_pid = map(int, self.read_line(holder).split())
            early.run(f"while [ -e /proc/{report_pid} ]; do sleep 0.1; done")
            refusal = late.run(as_cron, user=user, code=124).strip()
            self.assertTrue(refusal)
            self.assertIn(f"`{refusal}`", Job.CRON.page.read_text())
            self.replay(holders.replace("app1", early.name))
            early.run(f"kill {holder_pid}")  # instead of waiting for five minutes
            self.assertEqual(holder.wait(TIMEOUT_S), 0)

    def schedule_backups(self):
        self.follow(Job.SCHEDULE_BACKUPS)
        self.hosts["zk1"].run("systemctl is-enabled paddock-backup.timer")

    def restore_everything(self):
        self.shell("paddock delete /web/greeting")
        output = self.follow(Job.RESTORE)
        saved, restored = (int(re.search(rf"{text}zxid (0x\w+)", output)[1], 16) for text in ("The backup of .*", "the tree begins at "))
        report = self.writer_report()
        self.assertTrue(report["lost"])
        self.assertEqual(report["lost"], sorted(zxid for zxid in report["kept"] + report["lost"] if saved < zxid <= restored))
        self.assertIn("LOST", report["states"])
        self.assert_application_has_its_node()

    def restore_one_subtree(self):
        self.shell("paddock delete /web/greeting")
        self.follow(Job.RESTORE_SUBTREE)
        self.assert_application_has_its_node()

    def undo_a_delete(self):
        self.follow(Job.UNDO_DELETE)
        self.assertNotRegex(self.shell(f"{AS_WEB} history /web"), r"digest:super:\S+=")
        self.assert_application_has_its_node()

    def change_a_setting(self):
        self.follow(Job.CHANGE_SETTING)
        self.wait_for("zk1 applies it", lambda: "event=setting_changed key=maxClientCnxns" in self.hosts["zk1"].log(), TIMEOUT_S)

    def restart_all_servers(self):
        stop, start = Job.STOP.blocks()
        self.replay(stop)
        self.hosts["zk1"].run("systemctl is-active paddockd", code=3)
        self.replay(start)
        self.replay(*blocks(Job.STOP.page, "Check the ensemble"))
        before = self.starts()
        self.follow(Job.ROLLING_RESTART)
        self.assertEqual(self.starts(), [count + 1 for count in before])

    def renew_certificates(self):
        before = self.starts()
        self.shell("cp -r prod old")
        self.follow(Job.RENEW)
        for name in FIRST:
            self.shell(f"cmp -s {{old,prod}}/servers/{name}/server.pem", code=1)
            self.wait_for_certificate(name, 2281)
        self.assertEqual(self.starts(), before)
        self.assert_application_has_its_node()

    def throttle_a_client(self):
        host = self.hosts["app1"]
        reads = "until [ -e repaired ]; do printf '%-1000s\\n' 'get /web/greeting'; done"  # few of these long lines fit into the pipe
        flood = self.spawn(host, f"{reads} | paddock --profile /etc/web/web.profile --stop >/dev/null")
        self.wait_until("paddock top --once -n 1", r"x509:CN=web +([6-9]\d|100) ")
        limit, release = Job.THROTTLE.blocks()
        listed = re.findall(r"(?m)^(\d+(?:\.\d+){3}|fd00:[0-9a-f:]+) ", self.follow(Job.FIND_LOAD))
        self.assertTrue(set(map(ip_address, listed)) & set(map(ip_address, host.addresses)), listed)
        self.replay(limit)
        self.wait_until("paddock -o json limit list", '"delayed":[1-9]')
        self.check_writer()
        host.run("touch repaired")
        self.replay(release)
        self.assertEqual(flood.wait(TIMEOUT_S), 0)

    def replace_a_dead_server(self):
        self.replace_machine("zk2", "zk2")
        self.replay(Job.REPLACE_SERVER.blocks()[0])

    def grow_to_five(self):
        self.hosts.boot("zk4", "zk5")
        before = self.starts()
        self.follow(Job.ADD_SERVERS)
        self.assertEqual(self.starts(), before)
        self.voters = 5

    def add_an_observer(self):
        self.hosts.boot("zk6")
        self.follow(Job.ADD_OBSERVER)
        self.observers = 1

    def shrink_to_three(self):
        self.follow(Job.REMOVE_SERVERS)
        self.hosts["zk4"].run("grep -r 'PRIVATE KEY' /etc/paddock || systemctl is-active paddockd", code=3)
        self.voters = 3

    def replace_a_dead_server_under_another_name(self):
        self.replace_machine("zk2", "zk7")
        self.replay(Job.REPLACE_SERVER.blocks()[1])


class Disaster(JobCase):
    def test_the_secure_ensemble_continues_from_its_only_survivor(self):
        self.create()
        self.shell("paddock -s zk1:2281 get --fresh /web/greeting")  # the survivor must have this write
        for name in ("zk2", "zk3"):
            self.replace_machine(name, name)
        self.shell("for name in zk2 zk3; do sh prod/servers/$name/install.sh root@$name; done")
        self.follow(Job.FORCE_RECOVERY)
        self.assertEqual(self.shell(f"{AS_WEB} -s zk3:2281 get /web/greeting"), "hello\n")
        self.start_writer()
        self.check_after_job()


class Password(JobCase):
    def test_a_new_super_password_replaces_the_old_one_also_on_a_replacement(self):
        self.create()
        self.start_writer(SURVIVORS)
        # init keeps an edited file, and the hash must suit its algorithm.
        self.shell("sed -i /digestAlg/d prod/servers/zk2/zoo.cfg; cp prod/ca/super-password old")
        self.follow(Job.CHANGE_PASSWORD)
        self.check_after_job()
        self.replace_machine("zk2", "zk2")
        self.replay(Job.REPLACE_SERVER.blocks()[0])
        self.check_after_job(backup_host="zk2")
        for name in FIRST:
            for file, code in (("old", 4), ("prod/admin/super-password", 0)):
                self.shell(f"PADDOCK_PASSWORD=$(cat {file}) {AS_WEB} -s {name}:2281 --digest super create /{name}", code=code)


class Monitoring(JobCase):
    def test_prometheus_scrapes_the_secure_ensemble(self):
        self.create()
        issue, configuration, query = Job.ALERTS.blocks()
        self.replay(issue)
        self.shell(f"mkdir etc; cp {shlex.quote(str(TOP))}/conf/monitoring/alerts.yml prod/clients/prometheus/*.pem etc")
        self.shell("cat >etc/prometheus.yml", typed=configuration + "\nglobal: {scrape_interval: 2s}\n")
        self.enter(f"export PATH=$PATH:{shlex.quote(cases.options.prometheus_path)}")
        self.spawn(self.operator, self.exports + "exec prometheus --config.file=etc/prometheus.yml --log.level=warn")
        self.wait_until(steps(query)[0][0], "=> 3 ")
        self.replay(query)


class PlainEnsemble(JobCase):
    """The ensemble that secure-ensemble.md configures by hand."""

    def test_the_members_change_with_restarts_and_a_reload(self):
        self.do(self.bootstrap, self.grow_to_five, self.shrink_to_three, self.replace_a_dead_server)

    def test_the_members_change_with_reconfig(self):
        self.bootstrap()
        self.do(self.add_an_observer, self.remove_the_observer)

    def bootstrap(self):
        configuration, start = Job.BOOTSTRAP.blocks()
        self.shell("cat >zoo.cfg", typed=configuration + "\n")
        self.replay(start)
        self.start_writer(SURVIVORS.replace("2281", "2181"), tls=())

    def grow_to_five(self):
        self.hosts.boot("zk4", "zk5")
        self.follow(Job.ADD_SERVERS_BY_HAND)
        self.voters = 5

    def shrink_to_three(self):
        self.follow(Job.REMOVE_SERVERS_BY_HAND)
        self.voters = 3

    def replace_a_dead_server(self):
        self.replace_machine("zk2", "zk7")
        self.follow(Job.REPLACE_SERVER_BY_HAND)

    def add_an_observer(self):
        settings, add, _ = Job.RECONFIG.blocks()
        self.shell("cat >>zoo.cfg", typed=settings.replace("HASH", SUPER_HASH) + "\n")
        for name in FIRST:
            self.shell(f"scp zoo.cfg root@{name}:/etc/paddock/; ssh root@{name} chown -R paddock: /etc/paddock")
        self.replay(Job.ROLLING_RESTART.blocks()[0].replace("2281", "2181"))
        self.intended_findings = {"no_session_secret"}
        self.hosts.boot("zk6")
        self.replay(add)
        self.observers = 1

    def remove_the_observer(self):
        for mistake in ("reconfig -remove 6", "--digest super reconfig -add 'server.8=zk8:2888:3888;2181' -remove 1,2"):
            self.assertIn(f"| `{self.shell(f'paddock {mistake}', code=None).splitlines()[0]}` |", Job.RECONFIG.page.read_text())
        self.replay(Job.RECONFIG.blocks()[2])
        self.observers = 0


class Upgrade(JobCase):
    has_packages = False

    def test_an_ensemble_with_tls_is_upgraded_and_rolled_back(self):
        missing.require("openssl")
        self.do(self.set_up, self.upgrade, self.roll_back)

    def test_an_ensemble_that_init_has_made_is_rolled_back_and_upgraded(self):
        for name in FIRST:
            self.hosts[name].install(self.hosts.programs)
        self.create()
        self.start_writer()
        self.do(self.roll_back, self.upgrade)

    def set_up(self):
        """The previous release runs with certificates of the operator's own, as in tls.md."""
        issue, install, settings, _ = Job.CREATE_WITH_OWN_CA.scripts()
        configuration, start = Job.BOOTSTRAP.blocks()
        self.shell(issue)
        for name in FIRST:
            self.hosts[name].install(cases.options.previous)
            self.shell(f"scp {name}.pem ./*-ca.pem root@{name}:")
            self.hosts[name].run(install.replace("zk1", name))
            self.hosts[name].run("cat >/etc/paddock/backup.env", typed='PADDOCK_SERVER=\nBACKUP_OPTIONS="--admin 127.0.0.1:8080"\n')
            self.hosts[name].run("install -o paddock -m 600 /dev/null /etc/paddock/secret; cat >/etc/paddock/secret", typed="s" * 32 + "\n")
        settings += "\nsessionSecretFile=/etc/paddock/secret"
        self.shell("cat >zoo.cfg", typed=configuration.replace("clientPort=2181", settings) + "\n")
        self.shell("printf '%s\\n' server=zk1:2281,zk2:2281,zk3:2281 ca=servers-ca.pem cert=admin.pem >admin.profile")
        self.enter("export PADDOCK_PROFILE=$PWD/admin.profile")
        self.replay(start.replace("2181", "2281"))
        self.start_writer(tls=("servers-ca.pem", "admin.pem"))

    def install_on_each(self, programs, job):
        self.operator.download(programs)
        replace, = job.blocks()
        for name in self.leader_last():
            self.replay(replace.replace("zk1", name))
            self.replay("$ paddock health")
            self.check_writer()
        self.assert_servers_run(programs)

    def upgrade(self):
        self.install_on_each(self.hosts.programs, Job.UPGRADE)

    def roll_back(self):
        self.install_on_each(cases.options.previous, Job.ROLL_BACK)


class Migration(JobCase):
    has_packages = False

    def test_debians_zookeeper_is_replaced_in_place(self):
        self.start_zookeeper()
        self.do(self.migrate, self.remove_zookeeper)

    def test_data_in_debians_default_directory_is_moved_and_imported(self):
        self.start_zookeeper(data_directory="/tmp/zookeeper")
        advice = re.search(r"(?s)run `(mv /tmp/zookeeper.+?)` after\s+`(.+?)`, and set `(dataDir=.+?)`", MIGRATING.read_text())
        move, stop, setting = advice.groups()
        self.migrate(lambda transcript: transcript.replace(
            f"$ {stop}\n", f"$ {stop}\n$ {move}\n$ sed -i 's|^dataDir=.*|{setting}|' /etc/zookeeper/conf/zoo.cfg\n"))
        for name in FIRST:
            self.assertIn("event=data_taken_over", self.hosts[name].log())
            self.hosts[name].run("test -d /var/lib/zookeeper/version-2.imported && test ! -e /tmp/zookeeper/paddock")
        self.do(self.remove_zookeeper)
        self.assert_version_after_a_reboot("-paddock-")

    def test_the_servers_return_to_zookeeper_and_migrate_again(self):
        self.start_zookeeper()
        self.migrate()
        for name in self.leader_last():
            self.replay(*Job.RETURN_TO_APACHE.blocks(), self.hosts[name])
            self.check_writer()
        self.assertNotIn("paddock", self.shell("paddock health | grep ^zk"))
        self.assert_version_after_a_reboot("Zookeeper version: 3.8.0-")
        self.do(self.replace_in_place)
        self.assert_version_after_a_reboot("-paddock-")

    def assert_version_after_a_reboot(self, version):
        host = self.hosts[self.leader_last()[0]]
        host.reboot()
        self.assertIn(version, host.run("paddock -s 127.0.0.1:2181 wait-ready; paddock -s 127.0.0.1:2181 word srvr"))
        self.assertEqual(host.run("systemctl start multi-user.target; systemctl is-active paddockd zookeeper | sort"), "active\ninactive\n")
        self.check_writer()

    def test_debians_zookeeper_is_replaced_by_machines_with_new_names(self):
        new = ("zk4", "zk5", "zk6")
        self.hosts.boot(*new)
        self.start_zookeeper(",".join(FIRST + new))
        settings, restart, join, health, leave = Job.MIGRATE_TO_NEW_NAMES.blocks()
        for name in FIRST:
            self.hosts[name].run("cat >>/etc/zookeeper/conf/zoo.cfg", typed=settings.replace("HASH", SUPER_HASH) + "\n")
        self.replay(restart)
        for number, name in enumerate(new, 4):
            self.replay(join.replace("N=4 NEW=zk4", f"N={number} NEW={name}"))
        leader = re.search(r"(?m)^(zk\d):2181 +leader", self.replay(health))[1]
        for name in sorted(FIRST, key=lambda name: name == leader):
            self.replay(leave.replace("zk1", name).replace("-remove 1", f"-remove {name[2:]}"))
            self.check_writer()
        self.enter(f"export PADDOCK_SERVER={','.join(new)}")
        self.intended_findings = {"no_session_secret"}
        self.check_after_job(backup_host="zk4")

    def install_init_script(self, host):
        # Java's management agent crashes on a machine with cgroup v1, of which the host shows nothing.
        host.run(f"""cp {shlex.quote(str(cases.options.zookeeperd))}/etc/init.d/zookeeper /etc/init.d/
            echo 'JAVA_OPTS="-XX:-UseContainerSupport -Xmx256m {" ".join(SHORT_RUN)}"' >/etc/default/zookeeper
            update-rc.d zookeeper defaults; systemctl daemon-reload""")

    def install_purge_script(self, host):
        host.run(f"install -D /dev/stdin {PURGE_SCRIPT}", typed=PURGE_SCRIPT.read_text())

    def purge_zookeeper(self, host):
        host.run("apt purge zookeeper; test -e /var/lib/zookeeper/paddock/FORMAT")

    def start_zookeeper(self, writers_servers=PLAIN_SERVERS, data_directory="/var/lib/zookeeper"):
        missing.require("/usr/share/zookeeper/bin/zkServer.sh", "java", "ps")
        # ZooKeeper 3.8.0 does not reliably form an ensemble from names that resolve to 127.0.1.1, even with quorumListenOnAllIPs.
        members = "".join(f"server.{n}={self.hosts[name].addresses[0]}:2888:3888\n" for n, name in enumerate(FIRST, 1))
        for number, name in enumerate(FIRST, 1):
            self.install_init_script(self.hosts[name])
            self.install_purge_script(self.hosts[name])
            self.hosts[name].run(f"""cd /etc/zookeeper/conf
                sed -i 's|^dataDir=.*|dataDir={data_directory}|' zoo.cfg; cat >>zoo.cfg; echo {number} >myid
                install -d -o zookeeper -g zookeeper /var/{{lib,log}}/zookeeper {data_directory}
                ln -s $PWD/myid /var/lib/zookeeper/; ln -sf $PWD/myid {data_directory}/
                systemctl start zookeeper""", typed=members)
        self.enter(f"export PADDOCK_SERVER={PLAIN_SERVERS}")
        for name in FIRST:
            self.shell(f"paddock -s {name}:2181 -t {TIMEOUT_S} wait-ready")
        self.start_writer(writers_servers, tls=())

    def migrate(self, adapt=lambda transcript: transcript):
        self.replay(*blocks(MIGRATING, "Compare the replicas"))
        self.replay(*blocks(MIGRATING, "If the data is not compared"))
        self.replace_in_place(adapt)

    def replace_in_place(self, adapt=lambda transcript: transcript):
        order = self.leader_last()  # health is clean only if it has compared the data
        for name in FIRST:
            self.hosts[name].download(self.hosts.programs)
            self.replay(*blocks(MIGRATING, "Before you begin"), self.hosts[name])
        replace, health = Job.MIGRATE.blocks()
        for name in order:
            self.replay(adapt(replace), self.hosts[name])
            self.assertFalse(self.hosts[name].succeeds("runuser -u nobody -- test -r /etc/paddock/zoo.cfg"))
            self.purge_zookeeper(self.hosts[name])
            self.replay(health)
            self.check_writer()
        self.assert_servers_run(self.hosts.programs)

    def remove_zookeeper(self):
        for name in FIRST:
            # The next start needs a file in ZooKeeper's directory.
            self.hosts[name].run(f"cat >{JAAS}; echo java.security.auth.login.config={JAAS} >>/etc/paddock/zoo.cfg",
                                 typed='Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_web="secret"; };')
            self.install_purge_script(self.hosts[name])  # as an upgrade of the package does
            self.hosts[name].run(*blocks(MIGRATING, "After the migration"))
            self.purge_zookeeper(self.hosts[name])
        # With that file, a restarted server has logins, and still no session secret.
        self.hosts[self.leader_last()[0]].run("systemctl restart paddockd")
        self.intended_findings = {"no_session_secret"}


def is_selected(case):
    return not cases.options.rest or any(name.startswith(case.__name__) for name in cases.options.rest)


if __name__ == "__main__":
    cases.parse(("--commit", {"required": True}))
    # A first fetch needs the network, which isolate() takes away.
    if is_selected(Monitoring):
        cases.options.prometheus_path = f"{fetch('prometheus', '2.34.0')}:{fetch('promtool', '2')}"
    if is_selected(Upgrade):
        cases.options.previous = fetch("paddock", cases.options.commit)
    if is_selected(Migration):
        cases.options.zookeeperd = fetch("zookeeperd", "3.8.0")
    isolate()
    cases.run()
