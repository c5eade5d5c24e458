#!/usr/bin/env python3
"""No undo and no restore gives a lock of etcd or Consul a second holder, or keeps a released one taken for ever.

  restored_locks.py SERVER --shell PADDOCK [--directory DIR] [test names]
"""
import base64
import contextlib
import json
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import etcd_cases
from harness.etcd import PATIENT, end_process
from harness.etcd_cases import EtcdCase
from harness.http import ask
from harness.servers import free_port


class LockCase(EtcdCase):
    def begin(self, count=1, settings=None):
        self.folder = self.directory / "backups"
        self.client = self.start(count, PATIENT | (settings or {}))[0]

    def restore(self, *words, server=1):
        self.paddock(*words, "--from", self.folder, "--yes", server=server)
        self.cluster.wait_etcd()

    def restore_offline(self, *words):
        self.cluster.kill()
        data = Path(self.cluster[1].settings["dataDir"])
        shutil.rmtree(data)
        (data / ".config/rclone").mkdir(parents=True)
        self.paddock("restore", "--from", self.folder, "--data-dir", data, *words)
        self.cluster.start().wait_etcd()


class Etcd(LockCase):
    def lock(self, name, lease):
        self.client.call("lock/lock", {"name": name.encode(), "lease": lease})

    def queue(self, name):
        found = self.client.range(name + "/", prefix=True).get("kvs", [])
        return sorted((pair["create_revision"], pair["lease"]) for pair in found)

    def renew(self, lease):
        with self.client.stream("lease/keepalive", {"ID": lease}) as stream:
            return int(stream.next().get("TTL", 0))

    def test_an_undo_leaves_leased_keys_alone_unless_it_is_told_otherwise(self):
        self.begin()
        client, lease = self.client, self.client.grant(600)
        client.put("/a/released", "old", lease=lease)
        client.put("/a/taken", "old")
        then = client.put("/a/plain", "old")
        client.delete("/a/", prefix=True)
        for key in "/a/taken", "/a/new":
            client.put(key, "held", lease=lease)
        undo = "etcd", "restore", "--prefix", "/a/", "--at", then, "--yes"
        self.assertIn("Leased keys that are left alone: 3", self.paddock(*undo))
        self.assertEqual(client.items("/a/"), {"/a/plain": "old", "/a/taken": "held", "/a/new": "held"})
        self.paddock(*undo, "--include-held")
        self.assertEqual(client.items("/a/"), {"/a/plain": "old", "/a/taken": "old", "/a/released": "old"})

    def check_holders_stay(self, *command):
        self.begin(3)
        client = self.client
        early = client.grant(600)
        self.lock("/both", early)
        client.put("/data", "saved")
        self.paddock("backup", self.folder)
        late = client.grant(600)
        self.lock("/early", early)
        self.lock("/late", late)
        client.put("/leader", "me", lease=late)
        client.put("/data", "mistake", lease=late)
        queues = {name: self.queue(name) for name in ("/both", "/early", "/late")}
        self.restore(*command, server=self.cluster.followers()[0])
        self.cluster.kill()
        self.cluster.start().wait_etcd()
        self.assertEqual({name: self.queue(name) for name in queues}, queues)
        self.assertEqual((client.get("/leader"), self.renew(early), self.renew(late)), ("me", 0, 0))
        client.call("lease/revoke", {"ID": late})
        self.assertEqual((client.get("/leader"), client.get("/data")), (None, "saved"))
        self.lock("/late", client.grant(600, late))
        self.assertEqual(self.renew(late), 600)
        self.cluster.wait_etcd()

    def test_a_restore_of_the_whole_tree_keeps_held_locks_and_ends_their_renewals(self):
        self.check_holders_stay("restore")

    def test_a_restore_of_the_keyspace_keeps_held_locks_and_ends_their_renewals(self):
        self.check_holders_stay("etcd", "restore")

    def test_a_released_lock_in_the_backup_ends_although_its_client_keeps_renewing(self):
        self.begin()
        lease = self.client.grant(10)
        self.lock("/job", lease)
        self.paddock("backup", self.folder)
        self.client.delete("/job/", prefix=True)
        self.restore("etcd", "restore")
        self.cluster.wait_for("the end of the lease", lambda: self.renew(lease) == 0 and not self.queue("/job"), pause_s=0.5)

    def test_locks_are_kept_first_if_not_all_leased_keys_fit(self):
        self.begin(settings={"jute.maxbuffer": 65536})
        self.client.put("/data")
        self.paddock("backup", self.folder)
        events = self.client.grant(3600)
        for number in range(100):
            self.client.put(f"/events/{number}", "x" * 1000, lease=events)
        self.lock("/job", self.client.grant(7200))
        self.client.put("/leader", "me", lease=self.client.grant(600))
        self.restore("etcd", "restore")
        self.assertEqual((len(self.queue("/job")), self.client.get("/leader")), (1, "me"))
        self.assertLess(len(self.client.items("/events/")), 100)

    def test_an_offline_restore_ends_renewals_and_delays_new_locks(self):
        self.begin()
        lease = self.client.grant(600)
        self.paddock("backup", self.folder)
        self.lock("/job", lease)
        began = time.time()
        self.restore_offline("--lock-delay", 12)
        self.assertEqual(self.renew(lease), 0)
        self.lock("/job", self.client.grant(600))
        self.assertGreater(time.time() - began, 12)


class Consul(LockCase):
    def setUp(self):
        super().setUp()
        self.begin()
        self.port = free_port()
        with open(self.directory / "agent.log", "wb") as log:
            agent = subprocess.Popen(self.command("agent", "--data-dir", self.directory / "agent", "--advertise", "127.0.0.1",
                                                  "--listen", f"127.0.0.1:{self.port}"), stdout=log, stderr=log)
        self.addCleanup(end_process, agent)
        self.wait_for_agent()
        self.first = self.session()
        self.put("kv/app/mode", "right")
        self.assertTrue(self.put(f"kv/app/released?acquire={self.first}").json())

    def put(self, route, body="x"):
        return ask(self.port, "/v1/" + route, "PUT", body)

    def wait_for_agent(self):
        def writes():
            with contextlib.suppress(OSError):
                return self.put("kv/probe").status == 200
        self.cluster.wait_for("the agent", writes, pause_s=0.2)

    def session(self, delay="0s"):
        return self.put("session/create", json.dumps({"TTL": "600s", "LockDelay": delay})).json()["ID"]

    def entry(self, key):
        return ask(self.port, "/v1/kv/app/" + key).json()[0]

    def move_locks(self):
        self.second = self.session()
        self.put("kv/app/mode", "wrong")
        self.assertTrue(self.put(f"kv/app/released?release={self.first}").json())
        self.assertTrue(self.put(f"kv/app/new/held?acquire={self.second}").json())

    def check_locks_are_unchanged(self):
        self.assertEqual(base64.b64decode(self.entry("mode")["Value"]), b"right")
        self.assertEqual([self.put(f"session/renew/{one}").status for one in (self.first, self.second)], [200, 200])
        self.assertFalse(self.put(f"kv/app/new/held?acquire={self.first}").json())
        self.assertNotIn("Session", self.entry("released"))
        self.put(f"session/destroy/{self.second}")
        self.assertTrue(self.put(f"kv/app/new/held?acquire={self.first}").json())

    def point(self):
        return hex(self.entry("released")["ModifyIndex"])

    def test_an_undo_of_the_whole_tree_leaves_locks_and_sessions_alone(self):
        point = self.point()
        self.move_locks()
        self.assertIn("Held keys that are left alone: 2", self.paddock("restore", "--at", point, "--yes", "/"))
        self.check_locks_are_unchanged()

    def test_a_key_that_is_restored_as_held_is_released_when_its_session_ends(self):
        point = self.point()
        self.move_locks()
        self.paddock("restore", "--at", point, "--yes", "--include-held", "/consul/kv/app")
        self.assertEqual(self.entry("released")["Session"], self.first)
        self.put(f"session/destroy/{self.first}")
        self.cluster.wait_for("the release", lambda: "Session" not in self.entry("released"), pause_s=0.2)

    def test_a_restore_from_a_backup_leaves_locks_and_sessions_alone(self):
        self.paddock("backup", self.folder)
        self.move_locks()
        self.restore("restore")
        self.wait_for_agent()
        self.check_locks_are_unchanged()

    def test_the_lock_delay_of_the_last_session_outlasts_a_restore(self):
        self.put(f"session/destroy/{self.first}")
        self.paddock("backup", self.folder)
        holder = self.session(delay="60s")
        self.assertTrue(self.put(f"kv/app/job?acquire={holder}").json())
        self.put(f"session/destroy/{holder}")
        self.restore("restore")
        self.wait_for_agent()
        self.assertFalse(self.put(f"kv/app/job?acquire={self.session()}").json())

    def test_a_blocking_query_from_before_a_restore_returns_the_restored_value(self):
        def wait_for_change(index):
            while (response := ask(self.port, f"/v1/kv/app/mode?index={index}&wait=10m")).status == 500:
                time.sleep(0.2)
            return base64.b64decode(response.json()[0]["Value"])
        self.paddock("backup", self.folder)
        for restore in lambda: self.restore("restore"), self.restore_offline:
            self.wait_for_agent()
            self.put("kv/app/mode", "wrong")
            waiting = ThreadPoolExecutor(1).submit(wait_for_change, self.entry("mode")["ModifyIndex"])
            restore()
            self.assertEqual(waiting.result(120), b"right")

    def test_an_offline_restore_ends_all_sessions(self):
        self.paddock("backup", self.folder)
        self.move_locks()
        self.restore_offline()
        self.wait_for_agent()
        self.assertEqual([self.put(f"session/renew/{one}").status for one in (self.first, self.second)], [404, 404])
        self.cluster.wait_for("the release", lambda: "Session" not in self.entry("released"), pause_s=0.2)


if __name__ == "__main__":
    etcd_cases.main()
