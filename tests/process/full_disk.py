#!/usr/bin/env python3
"""Servers whose disks fill up refuse growth and keep running.

  full_disk.py SERVER --shell PADDOCK [--directory DIR] [test names]

Runs itself in namespaces, to mount small volumes; exits with 77 where it may not.
"""
import itertools
import random
import signal
import subprocess
import sys
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name) for name in ("", "discovery")]
from agent_case import Api
from etcd_space import NO_SPACE, accepts_puts
from harness import etcd_cases
from harness.etcd import end_process
from harness.etcd_cases import EtcdCase
from harness.http import ask
from harness.jute import Writer
from harness.servers import free_port
from harness.wire import Session, create_body, path_body, set_body
from kazoo.client import KazooClient
from kazoo.exceptions import SystemZookeeperError
from partition import enter_namespaces

SYSTEM_ERROR = -1
LARGE = "v" * 5000  # too much for the reserve
VALUE = random.Random(1).randbytes(500_000)


class FullDisk(EtcdCase):
    def session(self, number=1):
        session = Session(self.cluster[number].address)
        self.addCleanup(session.close)
        return session

    def start_on_volumes(self, count, size_mib, settings=None):
        for member in self.make(count, settings):
            volume = member.directory / "data"
            volume.mkdir(parents=True, exist_ok=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size_mib}m", "none", volume], check=True)
            self.addCleanup(subprocess.run, ["umount", "--lazy", volume], check=False)
            (volume / "myid").write_text(str(member.number))
        self.cluster.start().wait_etcd()

    def fill(self, session):
        """Writes without a pause, and long after the first refusal. Returns the paths that were created."""
        created, refused = [], 0
        for first in itertools.count(0, 8):
            paths = [f"/n{number}" for number in range(first, first + 8)]
            for path in paths:
                session.submit("create", create_body(path, VALUE))
            errors = [session.reply()[2] for _ in paths]
            self.assertLessEqual(set(errors), {0, SYSTEM_ERROR})
            created += [path for path, error in zip(paths, errors) if error == 0]
            refused += errors.count(SYSTEM_ERROR)
            if refused > 400:
                return created

    def fill_log(self, session):
        for _ in range(100):
            for _ in range(100):
                session.submit("setData", set_body("/renewed", VALUE[:4000]))
            self.assertEqual({session.reply()[2] for _ in range(100)}, {0})

    def check_filling(self, count):
        self.start_on_volumes(count, 96)
        session = self.session()
        session.call("create", create_body("/renewed", VALUE[:4000]))
        created = self.fill(session)
        self.assertGreater(len(created) * len(VALUE), 24 << 20)
        for path in created * 2:
            self.assertIn(session.call("setData", set_body(path, VALUE))[1], (0, SYSTEM_ERROR))
        if count == 1:  # sessions and deletes need a log: write more than the reserve
            self.fill_log(session)
        self.cluster.complain_of_the_dead()
        self.cluster.kill()
        self.cluster.start()
        session = self.session(count)
        for path in created:
            self.assertTrue(session.call("getData", path_body(path))[2].buffer() == VALUE)
        for path in created[::2]:  # every table must be rewritten to give space back
            self.assertEqual(session.call("delete", Writer().text(path).int(-1).bytes())[1], 0)
        self.cluster.wait_for("room", lambda: session.call("create", create_body("/again", VALUE))[1] == 0, 120)

    def test_a_standalone_server_survives_its_full_disk_and_deletes_make_room(self):
        self.check_filling(1)

    def test_an_ensemble_survives_its_full_disks_and_deletes_make_room(self):
        self.check_filling(3)

    def check_small_overwrites(self, count):
        """Each replaced value stays on disk until a merge, and together they are several times the free space."""
        self.start_on_volumes(count, 96)
        session = self.session()
        session.wire.timeout = 120
        values = random.Random(2)

        def write(op, body_of, numbers):
            for number in numbers:
                session.submit(op, body_of(f"/n{number}", values.randbytes(4000)))
            return {session.reply()[2] for _ in numbers}
        nodes = next(first for first in itertools.count(0, 100) if write("create", create_body, range(first, first + 100)) != {0})
        order, errors = values.sample(range(nodes), nodes), set()
        for first in range(0, nodes, 100):
            errors |= write("setData", set_body, order[first:first + 100])
        self.assertLessEqual(errors, {0, SYSTEM_ERROR})
        self.assertEqual(self.session(count).call("create", create_body("/lock", b"holder", flags=1))[1], 0)
        self.cluster.wait_for("an overwrite", lambda: write("setData", set_body, [0]) == {0}, 120)
        self.cluster.complain_of_the_dead()

    def test_small_overwrites_do_not_fill_the_disk_of_a_standalone_server(self):
        self.check_small_overwrites(1)

    def test_small_overwrites_do_not_fill_the_disks_of_an_ensemble(self):
        self.check_small_overwrites(3)

    def metric(self, series):
        lines = ask(self.cluster[1].settings["admin.serverPort"], "/metrics").text.splitlines()
        return next(float(line.split()[-1]) for line in lines if line.startswith(series))

    def check_warning(self, size_mib, settings=None):
        """Another program fills the volume until the server warns, and then by a further 3 %."""
        self.start_on_volumes(1, size_mib, settings)
        self.paddock("health")
        with open(self.cluster[1].directory / "data" / "other", "wb", buffering=0) as other:
            while self.metric('paddock_disk_free_bytes{directory="data"') >= self.metric('paddock_disk_warning_bytes{directory="data"'):
                other.write(bytes(1 << 20))
            other.write(bytes((size_mib << 20) // 32))
        self.wait_for("the measurement", lambda: f"Disk free: {self.metric('paddock_disk_free_bytes'):.0f}\n"
                      in self.cluster[1].words("srvr more"))
        self.assertIn("of the disk free", self.paddock("health", code=1))
        self.paddock("create", "/accepted", "value")

    def test_health_warns_well_before_the_default_reserve(self):
        self.check_warning(64)

    def test_health_warns_well_before_a_large_configured_reserve(self):
        self.check_warning(128, {"paddock.diskReserveMiB": 64})

    def kazoo(self, number):
        host, port = self.cluster[number].address
        client = KazooClient(f"{host}:{port}")
        self.addCleanup(client.stop)
        client.start()
        return client

    def test_kazoo_survives_refusals_and_its_recipes_continue_beside_a_runaway_client(self):
        self.start(3)
        client, runaway = self.kazoo(1), self.kazoo(1)
        self.set_full(True)
        transaction = client.transaction()
        transaction.create("/data", LARGE.encode())
        self.assertIsInstance(transaction.commit_async().get(timeout=60)[0], SystemZookeeperError)
        self.assertRaises(SystemZookeeperError, client.create_async("/data", LARGE.encode()).get, timeout=60)
        for words, text in ((["create", "/data", LARGE], ""), (["multi"], f"create /data {LARGE}\ncommit\n")):
            self.assertIn("paddock.diskReserveMiB", self.paddock(*words, text=text, code=1))
        for is_ephemeral in (False, True):
            with self.assertRaises(SystemZookeeperError):
                for _ in range(1000):
                    runaway.create("/" + "r" * 3000, ephemeral=is_ephemeral, sequence=True)

        identifier = "worker-7.example.com:8080/" * 10
        for number, recipe in enumerate((client.Lock, client.ReadLock, client.WriteLock, client.Semaphore)):
            with recipe(f"/new/{number}/lock", identifier):
                pass
        client.Election("/new/election", identifier).run(client.Party("/new/party", identifier).join)
        self.assertEqual(list(client.Party("/new/party")), [identifier])
        for command in ("lock", "elect"):
            self.paddock(command, f"/shell/{command}", "--", "true")

    def set_full(self, is_full):
        for member in list(self.cluster)[:2]:
            member.settings["paddock.diskReserveMiB"] = 2_000_000_000 if is_full else 0
            member.write_config(member.directory / "zoo.cfg")
            member.process.send_signal(signal.SIGHUP)
        for member in self.cluster:
            self.wait_for("the decision", lambda port=member.settings["admin.serverPort"]:
                          f"\npaddock_disk_full {is_full:d}" in ask(port, "/metrics").text)

    def test_etcd_clients_see_nospace_and_keep_their_leases(self):
        clients = self.start(3)
        lease = clients[0].grant(600)
        revision = clients[0].put("key", "value", lease=lease)
        self.set_full(True)
        for client in clients:
            self.assertFalse(accepts_puts(client))
            self.assert_refused(NO_SPACE, client.grant, 60)
            self.assertEqual([alarm["alarm"] for alarm in client.call("maintenance/alarm")["alarms"]], ["NOSPACE"])
            self.assertEqual(client.get("key"), "value")
            with client.stream("lease/keepalive", {"ID": lease}) as stream:
                self.assertEqual(int(stream.next()["TTL"]), 600)
        self.assertIn("disks are full", self.paddock("health", code=1))
        clients[2].delete("key")
        clients[2].compact(revision)
        clients[2].call("lease/revoke", {"ID": lease})
        self.set_full(False)
        self.assertTrue(accepts_puts(clients[2]))
        self.assertFalse(clients[2].call("maintenance/alarm").get("alarms"))

    def start_agent(self, node):
        api = Api(free_port())
        command = self.command("agent", "--listen", f"127.0.0.1:{api.port}", "--node", node, "--advertise", "127.0.0.1",
                               "--data-dir", self.directory / node)
        self.addCleanup(end_process, subprocess.Popen(command))
        self.wait_for("the agent", lambda: api.answers("session/list"), 60)
        return api

    def test_consul_sessions_are_renewed_and_ended_and_keys_are_deleted(self):
        self.start()
        api = self.start_agent("a")
        session = api.session(TTL="600s", LockDelay="15s")
        for key in ("released", "held"):
            self.assertTrue(api.put(key, LARGE, f"acquire={session}"))
        self.set_full(True)
        self.assertEqual(api.call("PUT", "kv/new", LARGE).status, 500)
        for size in 4000, 100, 1:  # until the agent's share of the budget is used up
            for number in itertools.count():
                if api.call("PUT", f"kv/busy/{size}-{number}", "v" * size).status == 500:
                    break
        for agent in [api, self.start_agent("b")] * 12:
            agent.ok("PUT", f"session/renew/{session}")
        self.assertTrue(api.put("released", LARGE, f"release={session}"))
        self.assertTrue(api.ok("DELETE", "kv/released"))
        self.assertTrue(api.ok("PUT", f"session/destroy/{session}"))
        self.assertIsNone(api.holder("held"))


if __name__ == "__main__":
    enter_namespaces()
    etcd_cases.main()
