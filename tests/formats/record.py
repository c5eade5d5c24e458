#!/usr/bin/env python3
"""Adds a sample for stored_formats.py: the files that one version writes, and what its clients read from them.

  record.py build/bin 0.2.0                            writes samples/0.2.0.tar.xz
  record.py OLD/bin NAME --features history backups    for a version that has only these features

The directory `python` beside that of the programs must have the Python package of the same version.
It works in namespaces of its own, so that the sample contains no path, name or address of this machine.
"""
import argparse
import base64
import contextlib
import hashlib
import json
import os
import socket
import struct
import subprocess
import sys
from pathlib import Path

from deployment import (
    ENTRY_IDENTITY,
    ETCD_PASSWORD,
    EXPORTS,
    PATIENCE_S,
    SAMPLES,
    SESSION_TIMEOUT_MS,
    SIZES,
    Deployment,
    add_learner,
    etcd_client,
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
from harness.etcd import etcd_program, run
from harness.jute import Writer
from harness.wire import Session, create_body
from kazoo.security import make_acl, make_digest_acl
from partition import enter_namespaces

FEATURES = ["history", "backups", "etcd", "merged_tables", "backup_time", "offline_restore", "entry_point", "agent",
            "end_record", "scrub", "changed_timeouts", "ended_leases", "members", "agent_nodes", "compressed_tables",
            "wal_dir", "dead_hosts", "init", "exports", "isolation", "compressed_log", "linked_values", "lazy_log", "pair",
            "recoveries", "guards", "shared_names", "queues"]
DIRECTORY = Path("/run/sample")  # enter_namespaces() mounts an empty /run
SPARSE_COPY = Path("/run/sparse")
EPHEMERAL, CONTAINER, WITH_TTL = 1, 4, 5
LONGEST_TTL_MS = 2**40 - 1  # 34 years
FREQUENT_CHECKPOINTS = {"paddock.checkpoint.tailBytes": 1}
NOISE = base64.b64encode(hashlib.shake_128().digest(9000))  # Snappy cannot shorten it, but xz finds its repetitions


def write_znodes(server, root):
    """Writes every kind of node and transaction. Returns the versions of one node as [path, zxid, data]."""
    with super_user(server) as client:
        client.create(f"/zookeeper/quota{root}/zookeeper_limits", b"count=1000,bytes=-1", makepath=True)
        client.create(f"/zookeeper/quota{root}/zookeeper_stats", b"count=0,bytes=0")
        client.create(root)
        for name, data in {"null": None, "binary": bytes(range(256)), "größe": b"large " * 8000, "changed": b"", "gone": b""}.items():
            client.create(f"{root}/{name}", data)
        client.create(f"{root}/private", b"secret", [make_digest_acl("alice", "sample", all=True)])
        client.set_acls(f"{root}/binary", [make_acl("ip", "192.0.2.0/24", write=True), make_acl("world", "anyone", read=True)])
        for _ in range(3):
            client.create(f"{root}/queue/item-", sequence=True, makepath=True)
        client.create(f"{root}/of-a-closed-session", ephemeral=True)
        with client.transaction() as multi:
            multi.check(root, 0)
            multi.delete(f"{root}/gone")
            multi.create(f"{root}/multi", b"created")
            multi.set_data(f"{root}/multi", b"set")
        values = [f"version-{number}." * 60 for number in range(80)]
        versions = [[f"{root}/changed", client.set(f"{root}/changed", value.encode()).mzxid, value] for value in values]
    return versions[::39]


def leave_session(server, root):
    """Creates an ephemeral node and the kinds of node that kazoo lacks. Returns the open session's id and password."""
    session = Session(server.address, SESSION_TIMEOUT_MS)
    for operation, body in (("create", create_body(f"{root}/ephemeral", flags=EPHEMERAL)),
                            ("createContainer", create_body(f"{root}/container", flags=CONTAINER)),
                            ("create", create_body(f"{root}/container/child")),
                            ("createTTL", create_body(f"{root}/ttl", flags=WITH_TTL) + Writer().long(LONGEST_TTL_MS).bytes())):
        assert session.call(operation, body)[1] == 0, operation
    session.close()
    return [session.id, session.password.hex()]


def change_timeout(server):
    """Logs a second createSession for one session. Returns its id and password."""
    first = Session(server.address, SESSION_TIMEOUT_MS // 2)
    first.close()
    Session(server.address, SESSION_TIMEOUT_MS, first.id, first.password).close()
    return [first.id, first.password.hex()]


def write_keys(etcd, prefix):
    etcd.put(f"{prefix}/changed", "first")
    second = etcd.put(f"{prefix}/changed", "second")
    etcd.txn(success=[{"request_put": {"key": prefix.encode() + name, "value": bytes(range(256))}} for name in (b"/gone", b"\0\xff")])
    etcd.delete(f"{prefix}/gone")
    etcd.put(f"{prefix}/leased", lease=etcd.grant(LONGEST_TTL_MS // 1000))
    if not etcd.token:
        etcd.compact(second)
        etcd.add_user("alice", ETCD_PASSWORD, prefix)
        etcd.enable_auth(ETCD_PASSWORD)


def write_until_merged(server):
    """Adds small tables to the checkpoint until a merge has shortened their list."""
    checkpoint = server.settings["dataDir"] / "paddock/checkpoint"
    wait_for("the first checkpoint", (checkpoint / "CURRENT").exists)
    [manifest] = checkpoint.glob("MANIFEST-??????")
    sizes = []

    def has_merged():
        sizes.append(manifest.stat().st_size)
        return sizes[-1] < max(sizes) / 2

    with super_user(server) as client:
        wait_for("a merge", lambda: client.set("/checkpointed", b"merged") and has_merged())


def write_until_spare(server):
    """Fills half of the log's segment, so that the server prepares the next one."""
    with super_user(server) as client:
        wait_for("the spare segment", lambda: client.set("/", NOISE) and any(server.directory.glob("*/paddock/spare.log")))


def take_backup(deployment, server):
    contents = {"znodes": read_znodes(server)}
    if "etcd" in deployment.features:
        contents["keyspace"] = read_keyspace(etcd_client(server.settings["paddock.etcd.port"]))
    admin = f"127.0.0.1:{server.settings['admin.serverPort']}"  # early versions do not ask the server for it
    taken = deployment.paddock(server, "-o", "json", "backup", "--admin", admin, "--digest", "super", DIRECTORY / "backups")
    return contents | {"zxid": json.loads(taken)["zxid"]}


def found_ensemble(deployment):
    """Lets servers 1 and 2 begin alone. One that joins later gets a random base, but start_outcomes.py names the directories of base 0."""
    with deployment:
        founders = [deployment.server("ensemble", number, SIZES["ensemble"]) for number in (1, 2)]
        for server in founders:
            server.settings["dataDir"].mkdir(parents=True)
            (server.settings["dataDir"] / "initialize").touch()
            server.start()
        for server in founders:
            server.wait_ready(PATIENCE_S)
        for server in founders:
            assert server.terminate() == 0, server.log_tail()


def record_servers(deployment, name):
    """Two runs fill the checkpoint and stop cleanly. The third is killed, so its writes are only in the log."""
    expected = {"versions": [], "sessions": [], "backups": []}
    for root, settings in (("/checkpointed", FREQUENT_CHECKPOINTS), ("/later", FREQUENT_CHECKPOINTS), ("/logged", None)):
        servers = deployment.start(name, settings)
        first = servers[0]
        if "etcd" in deployment.features:
            write_keys(etcd_client(first.settings["paddock.etcd.port"]), root)
            expected["etcd"] = read_etcd(etcd_client(first.settings["paddock.etcd.port"]))
        expected["versions"] += write_znodes(first, root)
        expected["sessions"].append(leave_session(first, root))
        if "changed_timeouts" in deployment.features:
            expected["sessions"].append(change_timeout(first))
        if "scrub" in deployment.features and name == "standalone":
            if settings:
                deployment.paddock(first, "scrub", f"127.0.0.1:{first.port}")
            expected["scrub_time"] = read_scrub_time(first)
        if "merged_tables" in deployment.features and root == "/checkpointed":
            write_until_merged(first)
        if "compressed_log" in deployment.features and root == "/logged":
            write_until_spare(first)
        if "backups" in deployment.features and name == "standalone" and settings:  # a backup updates the checkpoint
            expected["backups"].append(take_backup(deployment, first))
            if "backup_time" in deployment.features:
                expected["backup_time"] = first.metrics()["paddock_last_backup_timestamp_seconds"]
        expected["znodes"] = read_znodes(first)
        assert all(read_znodes(server) == expected["znodes"] for server in servers)
        if settings:
            for server in servers:
                assert server.terminate() == 0, server.log_tail()
        deployment.close()
    if "compressed_log" in deployment.features:
        newest = max(first.directory.glob("*/paddock/wal*/*.log"))
        assert (newest.parents[1] / "FORMAT").read_text().split() == ["paddock-store", "2"]
        assert b"TXNZ" in newest.read_bytes().partition(b"/logged")[2], "no record after the checkpoint is compressed"
    return expected


def record_compressed_table(deployment):
    """Overwrites a tree of 5 MB twice, so that a delta replaces data and is compressed."""
    value = b"compressed" * 10_000
    with deployment:
        # By default, a busy server would collect all of these writes in one delta.
        (server,) = deployment.start("compressed", {"paddock.checkpoint.tailBytes": 16 << 20})
        with super_user(server) as client:
            for number in [*range(50)] * 3:
                client.ensure_path(f"/{number}")
                client.set(f"/{number}", value)
        znodes = read_znodes(server)
        assert server.terminate() == 0, server.log_tail()
    tables = [path.read_bytes() for path in (server.settings["dataDir"] / "paddock/checkpoint").glob("*.ldb")]
    assert any(b"compressed" in table and value not in table for table in tables), "no table is compressed"
    return znodes


def record_linked_values(deployment):
    """Overwrites a node until the change history refers to the log. Returns the SHA-256 of its value by zxid."""
    values = [b"%d %s%s" % (number, NOISE, b"x" * (number % 2 * 4000)) for number in range(80)]  # the log compresses every second
    with deployment:
        (server,) = deployment.start("linked", {"paddock.history.maxBytes": 2 << 20})
        with super_user(server) as client:
            client.create("/large")
            digests = {hex(client.set("/large", value).mzxid): hashlib.sha256(value).hexdigest() for value in values}
        assert server.terminate() == 0, server.log_tail()
    history = server.settings["dataDir"] / "paddock/history"
    assert any(path.stat().st_nlink == 2 for path in history.glob("*.values")), "no segment of the log is linked"
    segments = [path.read_bytes() for path in history.glob("*.past")]
    assert any(b"pas3" in segment and b"slev" in segment for segment in segments), "no closed segment has references"
    return digests


def record_lazy_log(deployment):
    """With forceSync=no, the checkpoint gets a node that the log has not synced."""
    with deployment:
        (server,) = deployment.start("lazy", FREQUENT_CHECKPOINTS | {"forceSync": "no"})
        with super_user(server) as client:
            zxid = client.exists(client.create("/unsynced", b"in the checkpoint")).czxid
            wait_for("the checkpoint", lambda: client.set("/", b"") and int(server.metrics()["paddock_checkpoint_zxid"]) >= zxid)
        znodes = read_znodes(server)
    assert any((server.settings["dataDir"] / "paddock/wal/END.log.new").read_bytes()[80:88]), "the end record has no mark"
    return znodes


def record_recovery(deployment):
    """Replaces the disk of server 3, and keeps the old one in `retired`."""
    with deployment:
        servers = [deployment.server("replaced", number, 3).start() for number in (1, 2, 3)]
        with super_user(servers[2].wait_ready(PATIENCE_S)) as client:
            client.create("/before")
        assert servers[2].terminate() == 0, servers[2].log_tail()
        (DIRECTORY / "retired").mkdir()
        servers[2].directory.rename(DIRECTORY / "retired/3")
        servers[2].start().wait_ready(PATIENCE_S)
        with super_user(servers[0].wait_ready(PATIENCE_S)) as client:
            client.create("/after")
            entry = struct.pack(">qi", 3, client.last_zxid >> 32)
    assert entry in (servers[0].settings["dataDir"] / "paddock/HISTORY").read_bytes(), "HISTORY lacks the recovery"
    servers[2].wipe()  # the test needs only the old disk


def record_offline_restores(deployment):
    """One restore completes. A limit on the size of files interrupts the other."""
    restore = [deployment.programs / "paddock", "restore", "--from", DIRECTORY / "backups", "--data-dir"]
    run(*restore, DIRECTORY / "restored/1/data")
    subprocess.run(["prlimit", "--fsize=4096", "--core=0", *restore, DIRECTORY / "interrupted/1/data"], capture_output=True, check=False)
    assert (DIRECTORY / "interrupted/1/data/paddock/RESTORING").exists()


def record_entry_point(deployment):
    with deployment:
        port = deployment.start_entry_point()
        write_keys(etcd_client(port), "/entry")
        etcd = etcd_client(port)
        return {"etcd": read_etcd(etcd), "members": etcd.call("cluster/member/list")["members"]}


def record_wal_dir(deployment):
    with deployment:
        port = deployment.start_entry_point("wal-dir", "--wal-dir=log")
        write_keys(etcd_client(port), "/separate")
        return read_etcd(etcd_client(port))


def record_members(deployment):
    """A member starts from etcdutl's restore, is forced into a new cluster, and gets a removed and a joining peer."""
    snapshot = DIRECTORY / "snapshot.db"
    with deployment:
        port = deployment.start_entry_point()
        run(etcd_program("etcdctl"), f"--endpoints=127.0.0.1:{port}", f"--user=root:{ETCD_PASSWORD}", "snapshot", "save", snapshot)
    run(etcd_program("etcdutl"), "snapshot", "restore", snapshot, "--data-dir", DIRECTORY / "members/data",
        *(f"--{name}={value}" for name, value in ENTRY_IDENTITY.items()))
    snapshot.unlink()
    with deployment:
        write_keys(etcd_client(deployment.start_entry_point("members")), "/after-the-restore")
    with deployment:
        etcd = etcd_client(deployment.start_entry_point("members", "--force-new-cluster"))
        etcd.call("cluster/member/remove", {"ID": add_learner(etcd)})
        add_learner(etcd)
        return read_member(etcd)


def record_agent(deployment):
    with deployment:
        api = deployment.start_agent(*deployment.start("agent"))
        for key, value, query in (("app/mode", "on", "flags=42"), ("app/", "", ""), ("app/größe 100%", bytes(range(256)), "")):
            assert api.put(key, value, query)
        assert api.put("app/lock", "held", f"acquire={api.session(Name='holder', TTL='24h', Checks=[])}")
        api.register("web", Port=8080, Tags=["blue"], Meta={"zone": "a"}, Check={"TTL": "24h"})
        if "agent_nodes" in deployment.features:
            assert api.put("app/permanent", "held", f"acquire={api.session(Name='permanent', Checks=[])}")
            api.register("rpc", Check={"GRPC": "127.0.0.1:2371", "Interval": "1h"})
            api.ok("PUT", "agent/check/register", {"Name": "disk", "TTL": "24h"})
            api.ok("PUT", "agent/maintenance?enable=true&reason=sample")
        wait_for("the instance", lambda: api.instances("web"))
        return read_agent(api)


def record_dead_host(deployment):
    with deployment:
        api = deployment.start_agent(*deployment.start("dead-host"), "dead-host")
        api.register("web", Port=8080, Tags=["blue"])
        wait_for("the instance", lambda: api.instances("web"))
    with deployment:
        return read_dead_host(deployment)


def record_init(deployment):
    """Leaves a directory with a revoked key, a further administrator, and the first round of a CA's replacement."""
    for words in (["zk1", "zk2", "zk3", "--client", "web"], ["--revoke", "web"], ["--admin", "second"], ["--new-ca"]):
        deployment.paddock(None, "init", DIRECTORY / "prod", *words)


def record_shared_names(deployment):
    for words in (["--shared-name", "zk.example.org,old.example.org"], ["--remove", "old.example.org"]):
        deployment.paddock(None, "init", DIRECTORY / "isolated", *words)


def record_exports(deployment):
    with deployment:
        (server,) = deployment.start("exported")
        write_znodes(server, "/app")
        for kind, name in EXPORTS.items():
            deployment.paddock(server, "--digest", "super", "cp", "-r", "-a", "/app", f"{kind}:{DIRECTORY / name}")
        return read_znodes(server)


def record_guards(deployment):
    """Backs up and exports an open node that only the ACL of its top-level node protects."""
    guarded = DIRECTORY / "guarded"
    with deployment:
        (server,) = deployment.start("guarded", {"paddock.isolation": "true"})
        with super_user(server) as client:
            client.create("/app", acl=[make_digest_acl("alice", "sample", all=True)])
            client.create("/app/config/token", b"secret", makepath=True)
        deployment.paddock(server, "backup", "--digest", "super", guarded / "backups")
        for kind, name in EXPORTS.items():
            deployment.paddock(server, "--digest", "super", "cp", "-r", "/app/config", f"{kind}:{guarded / name}")
    server.wipe()
    deployment.paddock(None, "restore", "--from", guarded / "backups", "--data-dir", server.settings["dataDir"])
    assert (guarded / "backups/ISOLATED").exists()
    assert (server.settings["dataDir"] / "paddock/ISOLATED").exists()
    assert all('"guard"' in (guarded / name).read_text() for name in ("export/.acl", "export.json"))


def record_queues(deployment):
    """Leaves a failed item, one that was delivered once, two new ones, and a counter in each layout."""
    with deployment:
        (server,) = deployment.start("queues")
        with deployment.connect(server) as zk:
            zk.enqueue("/jobs", b"failed")
            zk.take("/jobs").acquire().release()
            with contextlib.suppress(TimeoutError):
                zk.take("/jobs", 2, max_attempts=1).acquire()
            zk.enqueue("/jobs", b"retried")
            zk.take("/jobs").acquire().release()
            zk.enqueue("/jobs", b"late", priority=999)
            zk.enqueue("/jobs", b"urgent", priority=0)
            assert [len(zk.children(f"/jobs/{name}")) for name in ("entries", "attempts", "failed/entries")] == [3, 1, 1]
        for layout in ("kazoo", "curator"):
            with deployment.connect(server, layout=layout) as zk:
                assert zk.next_id(f"/ids/{layout}", 1000) == 1
        assert server.terminate() == 0, server.log_tail()


def record(deployment):
    found_ensemble(deployment)
    expected = {name: record_servers(deployment, name) for name in SIZES} | {"features": deployment.features}
    if "compressed_tables" in deployment.features:
        expected["compressed"] = record_compressed_table(deployment)
    if "linked_values" in deployment.features:
        expected["linked"] = record_linked_values(deployment)
    if "lazy_log" in deployment.features:
        expected["lazy"] = record_lazy_log(deployment)
    if "recoveries" in deployment.features:
        record_recovery(deployment)
    if "offline_restore" in deployment.features:
        record_offline_restores(deployment)
    if "entry_point" in deployment.features:
        expected["entry_point"] = record_entry_point(deployment)
    if "members" in deployment.features:
        expected["members"] = record_members(deployment)
    if "agent" in deployment.features:
        expected["agent"] = record_agent(deployment)
    if "wal_dir" in deployment.features:
        expected["wal_dir"] = record_wal_dir(deployment)
    if "dead_hosts" in deployment.features:
        expected["dead_host"] = record_dead_host(deployment)
    if "init" in deployment.features:
        record_init(deployment)
    if "isolation" in deployment.features:
        deployment.paddock(None, "init", DIRECTORY / "isolated", "zk1", "zk2", "zk3", "--isolate", "--client", "web", "--reader", "monitor")
    if "shared_names" in deployment.features:
        record_shared_names(deployment)
    if "exports" in deployment.features:
        expected["exported"] = record_exports(deployment)
    if "guards" in deployment.features:
        record_guards(deployment)
    if "queues" in deployment.features:
        record_queues(deployment)
    return expected | {"written_by": run(deployment.programs / "paddockd", "--version").strip()}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=Path, help="the directory of paddockd and paddock")
    parser.add_argument("name")
    parser.add_argument("--features", nargs="*", choices=FEATURES, default=FEATURES)
    options = parser.parse_args()
    archive = SAMPLES / f"{options.name}.tar.xz"
    if archive.exists():
        parser.error(f"{archive} exists, and a sample is never replaced")
    if not (options.programs / "paddockd").is_file():
        parser.error(f"{options.programs} has no paddockd")
    if socket.gethostname() != "sample":
        if "members" in options.features:
            etcd_program("etcdutl")  # the namespaces have no route to a registry
        os.execvp("unshare", ["unshare", "-Uru", "sh", "-c", 'hostname sample && exec "$@"', "sh", sys.executable, *sys.argv])
    enter_namespaces()
    os.environ["PADDOCK_TEST_IO_THREADS"] = ""  # the version's own default
    with Deployment(options.programs.resolve(), DIRECTORY, options.features) as deployment:
        expected = record(deployment)
    (DIRECTORY / "expected.json").write_text(json.dumps(expected, indent=1, sort_keys=True))
    # Each test extracts the archive, and the preallocated logs have 340 MB of zeros.
    run("cp", "--archive", "--sparse=always", DIRECTORY, SPARSE_COPY)
    run("tar", "--create", "--xz", "--sparse", "--sort=name", "--exclude=server.log", "--file", archive, "-C", SPARSE_COPY, ".")
    print(f"{archive}: {archive.stat().st_size // 1024} KiB")


if __name__ == "__main__":
    main()
