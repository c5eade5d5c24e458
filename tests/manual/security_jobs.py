#!/usr/bin/env python3
"""Adds TLS, revokes a certificate and protects nodes as the manual does, while a client writes: security_jobs.py SERVER [test names]"""
import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, missing
from harness.etcd import fetch
from harness.java import SHORT_RUN
from manual.catalog import Job
from manual.hosts import isolate
from manual.jobs import PLAIN_SERVERS, JobCase, is_selected
from manual.secure_ensemble import AS_WEB, FIRST, TIMEOUT_S

NO_PERMISSION = 4
AS_KAFKA = "paddock --profile prod/clients/kafka/kafka.profile"
JAVA = f"java {' '.join(SHORT_RUN)}"
NEIGHBOR, TOPICS = (Path(__file__).resolve().with_name(name) for name in ("Neighbor.java", "Topics.java"))


class RunningEnsemble(JobCase):
    def test_a_plaintext_ensemble_gets_tls_and_revokes_a_certificate(self):
        missing.require("openssl")
        self.do(self.add_tls, self.revoke)

    def add_tls(self):
        configuration, start = Job.BOOTSTRAP.blocks()
        self.shell("cat >zoo.cfg", typed=configuration + "\n")
        self.replay(start)
        self.start_writer(PLAIN_SERVERS, tls=())
        issue, install, *_ = Job.CREATE_WITH_OWN_CA.blocks()
        self.shell(issue + "\nissue web clients-ca")
        for name in FIRST:
            self.shell(f"openssl verify -x509_strict -CAfile servers-ca.pem {name}.pem; scp {name}.pem ./*-ca.pem root@{name}:")
            self.hosts[name].run(install.replace("zk1", name))

        script, accept, connect, move, remaining, refuse = Job.ADD_TLS.blocks()
        self.shell("cat >roll.sh", typed=script + "\n")
        for step in (accept, connect):
            self.replay(step)
            self.assertIn("CONNECTED", self.check_writer())
            self.hosts["zk1"].run("systemctl start paddock-backup")
        self.replay(move)
        self.check_writer()
        self.writer.stdin.close()
        self.writer.wait(TIMEOUT_S)
        self.shell("paddock deleteall /writes")
        self.start_writer(tls=("servers-ca.pem", "admin.pem"))
        self.assertEqual(self.replay(remaining), "")
        self.replay(refuse)
        self.intended_findings = {"no_session_secret"}
        self.assertIn("CONNECTED", self.check_writer())
        for name in FIRST:
            report = self.hosts[name].run("paddockd --check /etc/paddock/zoo.cfg", user="paddock")
            self.assertNotRegex(report, r"port (client|quorum|election) .*TLS: (off|optional)")

    def revoke(self):
        def reads(name):
            return f"paddock -s {name}:2281 -t 2 --cert web.pem ls / 2>&1 && echo admitted"
        self.wait_until(reads("zk1"), "admitted")
        self.check_writer()
        for name in FIRST:  # a colleague's revocation, saved without a line end
            self.hosts[name].run("printf '1 CN=earlier' >/etc/paddock/revoked-certificates")
        append, try_old_key = Job.REVOKE_WITH_OWN_CA.blocks()
        self.replay(append)
        for name in FIRST:
            self.wait_until(reads(name), "has revoked the client certificate")
            self.assertIn("2 subjects", self.hosts[name].run("paddockd --check /etc/paddock/zoo.cfg", user="paddock"))
        self.replay(try_old_key, code=None)
        self.assertEqual(self.check_writer(), [])


class Mistakes(JobCase):
    def test_the_messages_name_the_port_and_the_profile_and_the_agent_publishes_ipv4(self):
        self.create()
        for command in ("-s zk1 -t 1 ls /", "-t 1 drain zk1"):
            self.assertIn("To use the profile, write zk1:2281", self.shell(f"paddock {command}", code=None))
        self.shell("mkdir -p config/paddock; ln -s $PADDOCK_PROFILE config/paddock/default.profile")
        as_default = "XDG_CONFIG_HOME=$PWD/config PADDOCK_PROFILE= paddock -t 1"
        self.assertIn("write zk1:2281", self.shell(f"{as_default} -s zk1 ls /", code=None))
        self.assertNotIn("warning", self.shell(f"{as_default} -s zk1:2181 ls /", code=None))
        advice = "paddock --profile /etc/paddock/admin.profile"
        self.assertIn(advice, self.hosts["zk1"].run("paddock health", code=None))
        self.assertIn("leader", self.hosts["zk1"].run(f"{advice} -s zk1:2281,zk2:2281,zk3:2281 health", code=None))

        self.spawn(self.operator, self.exports + "exec paddock agent --data-dir agent")
        self.wait_until("curl -s 127.0.0.1:8500/v1/agent/self", "Member")
        node = json.loads(self.shell("curl -s 127.0.0.1:8500/v1/agent/self"))
        self.assertEqual(node["Member"]["Addr"], self.operator.addresses[0])

    def test_an_offline_restore_accepts_the_copies_of_myid(self):
        self.create()
        server = self.hosts["zk1"]
        server.run("systemctl start paddock-backup; mkdir data; touch data/{myid,myid.~1~,myid~}")
        self.assertIn("Restored", server.run("paddock restore --from /var/lib/paddock-backups --data-dir data"))


class PrivateNodes(JobCase):
    def test_kafka_and_curator_work_side_by_side_and_learn_nothing_of_each_other(self):
        missing.require("javac")
        self.create()
        self.start_writer()
        for name in FIRST:  # Java's clients must also connect while a revocation list is in force
            self.hosts[name].run("echo 1 CN=former >/etc/paddock/revoked-certificates")
        self.start_kafka()
        self.start_curator()
        self.check_both("before")
        leader = self.hosts[self.wait_healthy()]
        leader.crash_server()
        self.check_both("during")
        leader.run("systemctl start paddockd")
        self.wait_healthy()
        self.check_both("after")
        self.assertIsNone(self.broker.poll())
        self.assertNotIn("NoAuth", self.shell("cat kafka.log"))

    def start_kafka(self):
        admit, settings = Job.PROTECT_KAFKA.blocks()
        self.replay(admit)
        own = "broker.id=1\nlog.dirs=kafka-logs\nlisteners=PLAINTEXT://127.0.0.1:9092\nzookeeper.connection.timeout.ms=100000\n"
        self.shell("rm -rf /etc/kafka; cp -r prod/clients/kafka /etc/kafka; cat >server.properties", typed=f"{settings}\n{own}")
        self.broker = self.spawn(self.operator, f"exec {JAVA} -cp '{cases.options.kafka}/*' kafka.Kafka server.properties &>kafka.log")
        self.wait_until("paddock ls /kafka/brokers/ids; paddock get /kafka/controller; tail -n 5 kafka.log", r'"brokerid":1')

    def start_curator(self):
        source, start = Job.PROTECT_CURATOR.blocks()
        prefix = f"cd prod/clients/web; export CLASSPATH='{cases.options.curator}/*' JDK_JAVA_OPTIONS='{' '.join(SHORT_RUN)}'\n"
        self.shell("cat >prod/clients/web/Private.java", typed=source)
        self.shell(prefix + start)
        self.assertEqual(self.shell(f"{AS_WEB} get --fresh /web/config/password"), "hidden\n")
        self.curator = self.spawn(self.operator, f"{prefix}exec {start.replace('Private.java', str(NEIGHBOR))} 2>curator.log")
        # Kafka's certificate watches the whole tree meanwhile.
        self.spawn(self.operator, f"exec {AS_KAFKA} watch / >seen-by-kafka")
        self.wait_for_kafkas_watch("start")

    def wait_for_kafkas_watch(self, name):
        self.wait_until(f"{AS_KAFKA} create -s /kafka/mark-{name} >/dev/null; cat seen-by-kafka", f"/kafka/mark-{name}")

    def check_both(self, name):
        """Each application writes a node with this name, and cannot find that of the other."""
        self.shell(f"{JAVA} -cp '{cases.options.kafka}/*' {TOPICS} {name}")
        self.assertEqual(self.shell(f"{AS_KAFKA} -c 'sync /' -c 'getAcl /kafka/brokers/topics/{name}'"), "Sync is OK\n'world,'anyone\n: cdrwa\n")
        print(name, file=self.curator.stdin, flush=True)
        self.assertEqual(self.read_line(self.curator), f"wrote {name}; of Kafka it has seen []\n")
        self.assertEqual(self.shell(f"{AS_WEB} get --fresh /web/orders/{name}"), "hidden\n")
        for profile, node, secret in ((AS_KAFKA, f"/web/orders/{name}", "orders|hidden"), (AS_WEB, f"/kafka/brokers/topics/{name}", "brokers|cluster")):
            top = "/" + node.split("/")[1]
            for command in (f"get {node}", f"stat {node}-missing", f"set {node} x", f"delete {node}", f"ls {top}", f"history {node}",
                            f"setquota -N 1 {top}"):
                self.shell(f"{profile} {command}", code=NO_PERMISSION)
            self.assertNotRegex(self.shell(f"{profile} -c 'tree /' -c 'history -r /'", code=NO_PERMISSION), secret)
        self.wait_for_kafkas_watch(name)
        self.assertNotIn("/web/", self.shell("cat seen-by-kafka"))


if __name__ == "__main__":
    cases.parse()
    # A first fetch needs the network, which isolate() takes away.
    if is_selected(PrivateNodes):
        cases.options.curator, cases.options.kafka = fetch("curator", "5.4.0"), fetch("kafka", "3.9.1")
    isolate()
    cases.run()
