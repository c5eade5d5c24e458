#!/usr/bin/env python3
"""Today's programs serve everything that earlier versions stored. record.py made the samples with those versions.

  stored_formats.py SERVER [--directory DIR] [test names]        SERVER: a paddockd with a paddock beside it
"""
import functools
import hashlib
import json
import os
import shutil
from pathlib import Path

from deployment import (
    EXPORTS,
    PATIENCE_S,
    SAMPLES,
    SESSION_TIMEOUT_MS,
    Deployment,
    add_learner,
    etcd_client,
    make_original,
    read_agent,
    read_dead_host,
    read_etcd,
    read_keyspace,
    read_member,
    read_scrub_time,
    read_znodes,
    super_user,
    wait_for,
)
from harness import cases
from harness.etcd import run
from harness.wire import Session
from partition import enter_namespaces


@functools.cache
def recorded(archive):
    return json.loads(run("tar", "--extract", "--to-stdout", "--occurrence", "--file", archive, "./expected.json"))


def for_each_sample(feature=None):
    """Calls the test with a Deployment on a fresh copy of each sample that has the feature, and with the recorded responses."""
    def decorate(test):
        def run_all(case):
            archives = [path for path in sorted(SAMPLES.glob("*.tar.xz")) if feature in (None, *recorded(path)["features"])]
            case.assertTrue(archives, "no sample has this feature")
            for archive in archives:
                directory, expected = case.directory / archive.name.removesuffix(".tar.xz"), recorded(archive)
                directory.mkdir()
                run("tar", "--extract", "--file", archive, "-C", directory)
                programs = Path(cases.options.server).resolve().parent
                with case.subTest(directory.name):
                    with Deployment(programs, directory, expected["features"]) as deployment:
                        test(case, deployment, expected)
                    # A copy has up to 350 MB of preallocated logs, so only that of a failure is kept.
                    shutil.rmtree(directory)
        return run_all
    return decorate


def restorable(znodes):
    """Returns what a restore keeps: neither zxids nor ephemeral nodes, nor the counts that include those."""
    fields = ("data", "acl", "version", "aversion", "ctime", "mtime")
    return {path: {field: node[field] for field in fields} for path, node in znodes.items()
            if not node["ephemeralOwner"] and not path.endswith("/zookeeper_stats")}


class StoredFormats(cases.ServerCase):
    def assert_kept(self, found, expected, where=""):
        """Compares JSON values. A later version may add fields to an object."""
        if isinstance(expected, dict):
            for name, value in expected.items():
                self.assertIn(name, found, where)
                self.assert_kept(found[name], value, f"{where} {name}")
        elif isinstance(expected, list):
            self.assertEqual(len(found), len(expected), f"{where}: {found}")
            for index, value in enumerate(expected):
                self.assert_kept(found[index], value, f"{where} {index}")
        else:
            self.assertEqual(found, expected, where)

    def assert_znodes(self, found, expected):
        self.assertCountEqual(found, expected)
        self.assert_kept(found, expected)

    def check_served(self, deployment, server, expected):
        self.assert_znodes(read_znodes(server), expected["znodes"])
        for session_id, password in expected["sessions"]:
            session = Session(server.address, SESSION_TIMEOUT_MS, session_id, bytes.fromhex(password))
            session.close()
            self.assertEqual(session.id, session_id)
        if "history" in deployment.features:
            for path, zxid, data in expected["versions"]:
                self.assertEqual(deployment.paddock(server, "get", "--at", hex(zxid), path).strip(), data)
        if "etcd" in expected:
            self.assert_kept(read_etcd(etcd_client(server.settings["paddock.etcd.port"])), expected["etcd"])
        if "backup_time" in expected:
            self.assertEqual(server.metrics()["paddock_last_backup_timestamp_seconds"], expected["backup_time"])
        # A member that cannot read its files copies the leader's data, and would pass the checks above.
        self.assertEqual([*server.directory.rglob("damaged-*"), *server.directory.rglob("*.aside")], [])

    def check_opens_and_continues(self, deployment, name, expected):
        servers = deployment.start(name, {"paddock.checkpoint.tailBytes": 1024})  # adds new tables to the old ones
        for server in servers:
            self.check_served(deployment, server, expected)
        with super_user(servers[0]) as client:
            self.assertEqual(client.create("/checkpointed/queue/item-", b"new" * 1000, sequence=True), "/checkpointed/queue/item-0000000003")
            self.assertGreater(client.last_zxid, max(node["mzxid"] for node in expected["znodes"].values()))
        continued = expected | {"znodes": read_znodes(servers[0])}
        deployment.close()
        for server in deployment.start(name):
            self.check_served(deployment, server, continued)

    def check_restored(self, server, backup):
        self.assert_znodes(restorable(read_znodes(server.wait_ready())), restorable(backup["znodes"]))
        if "keyspace" in backup:
            self.assert_kept(read_keyspace(etcd_client(server.settings["paddock.etcd.port"])), backup["keyspace"])

    @for_each_sample()
    def test_a_standalone_server_serves_all_its_data_and_adds_to_it(self, deployment, expected):
        deployment.paddock(None, "log", "verify", deployment.directory / "standalone/1/data")
        self.check_opens_and_continues(deployment, "standalone", expected["standalone"])

    @for_each_sample()
    def test_an_ensemble_serves_all_its_data_and_adds_to_it(self, deployment, expected):
        self.check_opens_and_continues(deployment, "ensemble", expected["ensemble"])

    @for_each_sample("end_record")
    def test_the_end_record_reveals_a_shortened_log(self, deployment, _):
        data = deployment.directory / "standalone/1/data"
        newest = max(data.glob("paddock/wal*/*.log"))
        os.truncate(newest, newest.read_bytes().index(b"/logged"))
        with self.assertRaisesRegex(AssertionError, "its end is lost"):
            deployment.paddock(None, "log", "verify", data)

    @for_each_sample("compressed_tables")
    def test_a_compressed_table_is_read(self, deployment, expected):
        self.assert_znodes(read_znodes(*deployment.start("compressed")), expected["compressed"])

    @for_each_sample("linked_values")
    def test_the_change_history_finds_its_values_in_the_log(self, deployment, expected):
        (server,) = deployment.start("linked")
        values = deployment.paddock(server, *(word for zxid in expected["linked"] for word in ("-c", f"get --at {zxid} /large")))
        self.assertEqual([hashlib.sha256(value.encode()).hexdigest() for value in values.splitlines()], [*expected["linked"].values()])

    @for_each_sample("lazy_log")
    def test_a_log_that_was_not_synced_may_end_before_the_checkpoint(self, deployment, expected):
        store = deployment.directory / "lazy/1/data/paddock"
        make_original(store)
        newest = max(store.glob("wal/*.log"))
        content = newest.read_bytes()
        newest.write_bytes(content[:content.index(b"/unsynced")].ljust(len(content), b"\0"))
        self.assert_znodes(read_znodes(*deployment.start("lazy")), expected["lazy"])

    @for_each_sample("pair")
    def test_the_log_of_another_store_is_refused(self, deployment, _):
        server = deployment.server("ensemble", 1, 3)
        server.settings["dataLogDir"] = deployment.directory / "ensemble/2/log"
        self.assertNotEqual(server.start().wait(PATIENCE_S), 0)
        self.assertIn("belong to different stores", server.log_tail())

    @for_each_sample("recoveries")
    def test_a_replaced_disk_completes_no_quorum(self, deployment, _):
        witness, retired = deployment.server("replaced", 1, 3), deployment.server("retired", 3, 3)
        for server in (witness, retired):
            make_original(server.settings["dataDir"] / "paddock")
            server.start()
        retired.wait_logged("another disk has taken the place of this one", PATIENCE_S)
        self.assertEqual([server for server in (witness, retired) if server.mode()], [])

    @for_each_sample("scrub")
    def test_the_time_of_the_last_scrub_is_kept(self, deployment, expected):
        (server,) = deployment.start("standalone", {"paddock.scrub.intervalSeconds": 0})
        self.assertGreater(expected["standalone"]["scrub_time"], 0)
        self.assertEqual(read_scrub_time(server), expected["standalone"]["scrub_time"])

    @for_each_sample("backups")
    def test_each_backup_is_restored_offline(self, deployment, expected):
        for backup in expected["standalone"]["backups"]:
            deployment.paddock(None, "restore", "--from", deployment.directory / "backups", "--at", backup["zxid"],
                               "--data-dir", deployment.directory / backup["zxid"] / "1/data")
            self.check_restored(*deployment.start(backup["zxid"]), backup)
            deployment.close()

    @for_each_sample("backups")
    def test_each_backup_is_restored_online_and_its_directory_takes_new_backups(self, deployment, expected):
        (server,), backups = deployment.start("standalone"), deployment.directory / "backups"
        for backup in expected["standalone"]["backups"]:
            if "keyspace" in backup:  # a restore keeps the keys of the present leases beside the backup's
                etcd = etcd_client(server.settings["paddock.etcd.port"])
                for lease in etcd.call("lease/leases")["leases"]:
                    etcd.call("lease/revoke", lease)
            deployment.paddock(server, "restore", "--from", backups, "--at", backup["zxid"], "--yes", "--digest", "super")
            self.check_restored(server, backup)
        deployment.paddock(server, "backup", "--digest", "super", backups)
        deployment.paddock(server, "backup", "--check", backups)

    @for_each_sample("offline_restore")
    def test_a_server_starts_on_a_restored_directory(self, deployment, expected):
        self.check_restored(*deployment.start("restored"), expected["standalone"]["backups"][-1])

    @for_each_sample("offline_restore")
    def test_an_interrupted_restore_is_not_served_until_it_is_repeated(self, deployment, expected):
        server = deployment.server("interrupted").start()
        self.assertNotEqual(server.wait(120), 0)
        self.assertIn("an offline restore was interrupted", server.log_tail())
        deployment.paddock(None, "restore", "--from", deployment.directory / "backups", "--data-dir", server.settings["dataDir"])
        self.check_restored(server.start(), expected["standalone"]["backups"][-1])

    @for_each_sample("ended_leases")
    def test_the_leases_of_a_restored_directory_cannot_be_renewed(self, deployment, _):
        (server,) = deployment.start("restored")
        etcd = etcd_client(server.settings["paddock.etcd.port"])
        with etcd.stream("lease/keepalive", etcd.call("lease/leases")["leases"][0]) as renewals:
            self.assertEqual(int(renewals.next().get("TTL", 0)), 0)

    @for_each_sample("members")
    def test_a_member_keeps_its_peers_and_repeats_neither_its_restore_nor_its_forced_recovery(self, deployment, expected):
        etcd = etcd_client(deployment.start_entry_point("members", "--force-new-cluster"))
        self.assert_kept(read_member(etcd), expected["members"])
        learner = int(expected["members"]["members"][-1]["ID"])
        etcd.call("cluster/member/remove", {"ID": learner})
        self.assertGreater(add_learner(etcd), learner)

    @for_each_sample("entry_point")
    def test_the_etcd_entry_point_keeps_its_identity_and_keys_and_accepts_a_member(self, deployment, expected):
        etcd = etcd_client(deployment.start_entry_point())
        self.assert_kept({"etcd": read_etcd(etcd), "members": etcd.call("cluster/member/list")["members"]}, expected["entry_point"])
        learner = add_learner(etcd)
        self.assertIn(learner, [int(member["ID"]) for member in etcd.call("cluster/member/list")["members"]])

    @for_each_sample("wal_dir")
    def test_a_member_with_a_separate_log_keeps_its_keys(self, deployment, expected):
        self.assert_kept(read_etcd(etcd_client(deployment.start_entry_point("wal-dir", "--wal-dir=log"))), expected["wal_dir"])

    @for_each_sample("dead_hosts")
    def test_a_dead_host_stays_listed_as_critical(self, deployment, expected):
        self.assertEqual(expected["dead_host"]["checks"]["serfHealth"], "critical")
        self.assertEqual(read_dead_host(deployment), expected["dead_host"])

    @for_each_sample("agent")
    def test_the_agent_keeps_its_keys_locks_and_services(self, deployment, expected):
        api = deployment.start_agent(*deployment.start("agent"))
        self.assert_kept(read_agent(api), expected["agent"])
        wait_for("the instance", lambda: api.instances("web"))
        self.assertFalse(api.put("app/lock", "taken", f"acquire={api.session()}"))

    @for_each_sample("init")
    def test_init_keeps_its_keys_revocations_and_administrators_and_continues_a_rotation(self, deployment, _):
        prod = deployment.directory / "prod"
        revoked = prod / "servers/zk1/revoked-certificates"
        kept = {path: path.read_bytes() for path in (revoked, *prod.rglob("*.key"), *prod.rglob("*.pem"))}
        revoked.unlink()
        self.assertIn("# Administrators: admin second", deployment.paddock(None, "init", prod))
        self.assertEqual([path for path, content in kept.items() if path.read_bytes() != content], [])
        self.assertIn("Round 2 of 3", deployment.paddock(None, "init", prod, "--new-ca"))

    @for_each_sample("isolation")
    def test_init_gives_a_new_server_the_isolation_and_the_readers(self, deployment, _):
        isolated = deployment.directory / "isolated"
        self.assertIn("# Readers: monitor", deployment.paddock(None, "init", isolated, "zk4", "zk5"))
        settings = (isolated / "servers/zk4/zoo.cfg").read_text().splitlines()
        self.assertLessEqual({"paddock.isolation=true", "paddock.reader.monitor=CN=monitor"}, set(settings))

    @for_each_sample("shared_names")
    def test_init_gives_a_new_server_the_shared_names_and_enforces_its_quotas(self, deployment, _):
        deployment.paddock(None, "init", deployment.directory / "isolated", "zk4", "zk5")
        files = deployment.directory / "isolated/servers/zk4"
        settings = {line for name in ("zoo.cfg", "install.conf") for line in (files / name).read_text().splitlines()}
        self.assertLessEqual({"enforceQuota=true", "shared-names=zk.example.org", "former-shared-names=old.example.org"}, settings)

    @for_each_sample("exports")
    def test_each_export_is_loaded_with_its_acls(self, deployment, expected):
        def exported(znodes):
            return {path: {"data": node["data"], "acl": node["acl"]} for path, node in znodes.items() if path.startswith("/app")}

        for kind, name in EXPORTS.items():
            (server,) = deployment.start(f"loaded-{kind}")
            deployment.paddock(server, "--digest", "super", "cp", "-r", "-a", f"{kind}:{deployment.directory / name}", "/app")
            self.assert_znodes(exported(read_znodes(server)), exported(expected["exported"]))
            deployment.close()

    @for_each_sample("guards")
    def test_the_backup_and_the_exports_of_an_isolated_server_keep_its_protection(self, deployment, _):
        (server,), guarded = deployment.start("not-isolated"), deployment.directory / "guarded"
        commands = {f"/{kind}": ["cp", "-r", f"{kind}:{guarded / name}", f"/{kind}"] for kind, name in EXPORTS.items()}
        commands["/app/config"] = ["restore", "--from", guarded / "backups", "--yes"]
        for root, command in commands.items():
            with self.assertRaisesRegex(AssertionError, "--add-readers"):
                deployment.paddock(server, "--digest", "super", *command)
            self.assertNotIn(f"{root}/token", read_znodes(server))
            deployment.paddock(server, "--digest", "super", *command, "--add-readers")
            self.assertEqual(read_znodes(server.wait_ready())[f"{root}/token"]["data"], "secret")

    @for_each_sample("guards")
    def test_a_directory_that_was_restored_from_an_isolated_server_needs_the_setting(self, deployment, _):
        server = deployment.server("guarded").start()
        self.assertNotEqual(server.wait(PATIENCE_S), 0)
        self.assertIn("Set paddock.isolation=true", server.log_tail())
        self.assertEqual(read_znodes(*deployment.start("guarded", {"paddock.isolation": "true"}))["/app/config/token"]["data"], "secret")

    @for_each_sample("queues")
    def test_the_library_continues_a_work_queue_and_its_ids(self, deployment, _):
        (server,) = deployment.start("queues")
        with deployment.connect(server) as zk:
            for queue, data, attempt in (("/jobs", b"urgent", 1), ("/jobs", b"retried", 2), ("/jobs", b"late", 1), ("/jobs/failed", b"failed", 1)):
                with zk.take(queue, PATIENCE_S) as item:
                    self.assertEqual((item.data, item.attempt), (data, attempt))
                    item.complete()
        for layout in ("kazoo", "curator"):
            with deployment.connect(server, layout=layout) as zk:
                self.assertEqual(zk.next_id(f"/ids/{layout}"), 1001)


if __name__ == "__main__":
    enter_namespaces()
    cases.main()
