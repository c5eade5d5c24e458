#!/usr/bin/env python3
"""Random programs on <paddock/paddock.h> under faults: random_programs.py SERVER --programs DIRECTORY [--seed N] [--rounds N]
[--tsan]

Four processes (random_client.cpp) share locks, groups and settings in all layouts. A round injects each kind of fault once.
The seed decides the programs and the faults, but not the timing."""
import collections
import contextlib
import random
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import facade
from harness import cases
from kazoo.client import KazooClient
from kazoo.exceptions import NoNodeError
from kazoo.security import ACL, ANYONE_ID_UNSAFE, OPEN_ACL_UNSAFE, Permissions
from relay import Relay

SESSION_S = 4
ROUND_TRIP_MS = 10
PATIENCE_S = 60
WATCHED = [f"/watched/{number}" for number in range(30)]
LOCKS = ["/leader", "/locks/0", "/locks/1", "/locks/inner"]
MOST_IMPATIENT_NODES = 30  # of four threads; each may have a few from earlier attempts and sessions
# The values of paddock::Errc.
OK, TIMEOUT, UNAVAILABLE, CANCELLED, LOST, NO_AUTH, CLOSED, NOT_RELEASED = 0, 1, 2, 3, 4, 11, 15, 17

setUpModule = facade.setUpModule


class Term(NamedTuple):
    client: Client
    call: str
    kind: str
    path: str
    fence: int
    start: float
    checked: float
    wrote: float
    end: float


class Client:
    def __init__(self, server, layout, seed):
        self.relay = Relay(server, ROUND_TRIP_MS)
        self.layout = layout
        self.events = collections.defaultdict(list)
        self.watches = {}
        self.leader_fence = 0
        words = [*facade.program("facade_random_client"), self.relay.address, SESSION_S * 1000, layout, seed, len(WATCHED)]
        self.process = subprocess.Popen(list(map(str, words)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def __repr__(self):
        return f"{self.layout} client {self.process.pid}"

    def read(self):
        for line in self.process.stdout:
            kind, *words = line.split()
            if kind == "watch":
                self.watches[words[0]] = " ".join(words[1:])
            elif kind == "leads":
                self.leader_fence = int(words[0])
            else:
                self.events[kind].append(words)

    def terms(self):
        return [Term(self, *words[:3], int(words[3]), *map(float, words[4:])) for words in self.events["term"]]

    def was_paused(self, start, end):
        return any(float(first) < end and start < float(last) for first, last in self.events["paused"])


class RandomPrograms(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.random = random.Random(cases.options.seed)
        self.problems = collections.defaultdict(list)
        self.deleted_fences = set()
        self.impatient_nodes = 0
        self.server = self.make_server({"tickTime": 200, "maxSessionTimeout": 60000, "forceSync": "no"},
                                       {"znode.container.checkIntervalMs": 500}).start()
        self.admin = KazooClient(f"127.0.0.1:{self.server.port}", timeout=60)
        self.admin.start(PATIENCE_S)
        self.addCleanup(self.admin.stop)
        for path in ("/busy", "/data", "/watched", "/leader"):
            self.admin.create(path)
        self.admin.ChildrenWatch("/busy", self.count_impatient_nodes)
        layouts = ["kazoo", "curator", "both", self.random.choice(["kazoo", "curator"])]
        self.clients = [Client(self.server, layout, cases.options.seed * 10 + number) for number, layout in enumerate(layouts)]
        for client in self.clients:
            self.addCleanup(client.process.kill)

    def count_impatient_nodes(self, names):
        self.impatient_nodes = max(self.impatient_nodes, len(names))

    def eventually(self, problem, find):
        """Records what `find` still returns when the patience ends."""
        deadline = time.monotonic() + cases.options.patience
        while (found := find()) and time.monotonic() < deadline:
            time.sleep(0.05)
        self.problems[problem] += found

    def ask(self, client, command):
        before = len(client.events["done"])
        client.process.stdin.write(command + "\n")
        self.wait_for(f"{client} to {command}", lambda: len(client.events["done"]) > before, 2 * PATIENCE_S)

    def leader(self):
        """The fences give the order, because the reports of two clients can arrive out of order."""
        return max(self.clients, key=lambda client: client.leader_fence)

    # --- Faults. Their sleeps are their durations.

    def outlast_the_session(self, victim):
        """Returns a little after another client has been elected."""
        time.sleep(SESSION_S / 2)
        self.change_a_setting()
        self.eventually("no other leader is elected", lambda: [victim] if self.leader() is victim else [])
        time.sleep(0.5)

    def partition_until_expiry(self):
        victim = self.leader()
        victim.relay.flows.clear()
        self.outlast_the_session(victim)
        victim.relay.flows.set()

    def pause_until_expiry(self):
        victim = self.leader()
        victim.process.send_signal(signal.SIGSTOP)
        self.outlast_the_session(victim)
        victim.process.send_signal(signal.SIGCONT)

    def partition_briefly(self):
        victims = self.random.sample(self.clients, 2)
        for victim in victims:
            victim.relay.flows.clear()
        time.sleep(1.5)
        for victim in victims:
            victim.relay.flows.set()

    def break_connections(self):
        for _ in range(3):
            self.random.choice(self.clients).relay.disconnect()
            self.change_a_setting()
            time.sleep(0.2)

    def deny_access(self):
        denied = {path: self.random.choice([Permissions.DELETE, Permissions.CREATE, Permissions.READ]) for path in [*LOCKS, "/data"]}
        denied |= {self.random.choice(LOCKS[1:]): Permissions.DELETE, self.change_a_setting(): Permissions.READ}
        for path, permission in denied.items():
            with contextlib.suppress(NoNodeError):
                self.admin.set_acls(path, [ACL(Permissions.ALL & ~permission, ANYONE_ID_UNSAFE)])
                if path in WATCHED:
                    self.admin.set(path, b"hidden")
        time.sleep(1)
        for path in denied:
            with contextlib.suppress(NoNodeError):
                self.admin.set_acls(path, OPEN_ACL_UNSAFE)

    def delete_lock_nodes(self):
        for path in LOCKS:
            with contextlib.suppress(NoNodeError):
                for name in self.admin.get_children(path):
                    self.deleted_fences.add(self.admin.get(f"{path}/{name}")[1].czxid)
                    self.admin.delete(f"{path}/{name}")

    def close_a_connection(self):
        self.ask(self.random.choice([self.leader(), *self.clients]), "close")

    def change_a_setting(self):
        path, value = self.random.choice(WATCHED[:5]), b"%d" % self.random.randrange(1000)
        self.admin.set(path, value) if self.admin.exists(path) else self.admin.create(path, value)
        return path

    def flicker(self, path):
        """Some of these states last for less than a round trip."""
        durations = random.Random(f"{cases.options.seed}{path}")
        for _ in range(5):
            for change in (self.admin.create, self.admin.delete):
                change(path)
                time.sleep(durations.uniform(0, 2 * ROUND_TRIP_MS / 1000))

    # --- Checks

    def children(self, path):
        with contextlib.suppress(NoNodeError):
            return [f"{path}/{name}" for name in self.admin.get_children(path)]
        return []

    def left_nodes(self):
        directories = [*LOCKS, "/busy", "/groups/kazoo", "/groups/curator", "/semaphores/kazoo", "/semaphores/kazoo-__lock__",
                       "/semaphores/curator/locks", "/semaphores/curator/leases", *self.children("/unshared")]
        return [node for directory in directories for node in self.children(directory)]

    def stale_watches(self):
        current = {path: self.admin.get(path)[0].decode() if self.admin.exists(path) else "missing" for path in WATCHED}
        current |= {"/groups/kazoo": "members,last", "/groups/curator": "members,last"}
        return [(client, path, seen) for client in self.clients for path, seen in client.watches.copy().items() if seen != current[path]]

    def check_terms(self, terms, succeeded):
        ways = {
            "a write is applied after the lock has passed on": lambda old, new: old.wrote > new.start,
            "is_lost() is false after the lock has passed on": lambda old, new: old.checked > new.start and old.fence not in self.deleted_fences,
            "a call succeeds although its lock has passed on": lambda old, new: old.call in succeeded and old.kind != "lead"
            and old.fence not in self.deleted_fences,
            "works overlap": lambda old, new: old.fence not in self.deleted_fences and not old.client.was_paused(new.start - SESSION_S, old.end),
        }
        running = collections.defaultdict(list)
        for new in sorted(terms, key=lambda term: term.start):
            running[new.path] = [old for old in running[new.path] if old.end > new.start]
            # A paused holder can record its start after that of its successor, so the fences give the order.
            pairs = [sorted((other, new), key=lambda term: term.fence) for other in running[new.path] if {other.kind, new.kind} != {"read"}]
            for problem, applies in ways.items():
                found = [pair for pair in pairs if applies(*pair)]
                if new.kind == "semaphore":
                    found = found if len(found) > 1 and all(pair[1] is new for pair in found) else []
                self.problems[problem] += found
            running[new.path].append(new)

    def check_results(self, terms, results):
        runs = collections.Counter(term.call for term in terms)
        allowed_runs = {OK: {1}, NOT_RELEASED: {1}, LOST: {0, 1}, CLOSED: {0, 1}, TIMEOUT: {0}, UNAVAILABLE: {0}, CANCELLED: {0}, NO_AUTH: {0}}
        for call, kind, path, code in results:
            if code not in allowed_runs or (kind != "lead" and runs[call] not in allowed_runs[code]):
                self.problems["a result does not match the runs of its work"].append((call, kind, path, code, runs[call]))
            if code == TIMEOUT and path.startswith("/unshared"):
                self.problems["a free lock times out"].append(path)
        created = set(self.children("/data"))
        self.problems["a write's result is wrong"] += [(path, result) for client in self.clients for path, result in client.events["create"]
                                                       if result != "unknown" and (result == "applied") != (path in created)]

    def test_the_contract_holds_through_all_faults(self):
        self.wait_for("a leader", lambda: self.leader().leader_fence, PATIENCE_S)
        faults = [self.partition_until_expiry, self.pause_until_expiry, self.partition_briefly, self.break_connections, self.deny_access,
                  self.delete_lock_nodes, self.close_a_connection]
        for _ in range(cases.options.rounds):
            for fault in self.random.sample(faults, len(faults)):
                fault()
                time.sleep(self.random.uniform(0.3, 0.7))
        for client in self.clients:
            self.ask(client, "stop")
        self.eventually("nodes are left", self.left_nodes)
        self.admin.create("/groups/kazoo/last__party__", b"last", makepath=True)
        self.admin.create("/groups/curator/last", makepath=True)
        # Last, because a reconnection would repair a stale watch.
        with ThreadPoolExecutor(5) as pool:
            list(pool.map(self.flicker, WATCHED[5:]))
        self.eventually("a watch stays on an old value", self.stale_watches)
        for client in self.clients:
            self.assertEqual(len(client.watches), len(WATCHED) + 1)
            client.process.stdin.close()
        for client in self.clients:
            self.assertEqual(client.process.wait(2 * PATIENCE_S), 0)
            client.reader.join()
            self.problems["threads or descriptors are left"] += [left for left in client.events["left"] if left != ["0", "0"]]

        terms = [term for client in self.clients for term in client.terms()]
        results = [(*words[:3], int(words[3])) for client in self.clients for words in client.events["result"]]
        self.check_terms(terms, {call for call, _, _, code in results if code == OK})
        self.check_results(terms, results)
        if self.impatient_nodes > MOST_IMPATIENT_NODES:
            self.problems["timed-out attempts pile up"].append(self.impatient_nodes)
        print(f"seed {cases.options.seed}: {len(terms)} works, at most {self.impatient_nodes} nodes in /busy, results by code:",
              sorted(collections.Counter(code for *_, code in results).items()), file=sys.stderr)
        found = [f"{problem} ({len(examples)} times): {examples[0]}" for problem, examples in self.problems.items() if examples]
        self.assertFalse(found, "\n" + "\n".join(found))
        self.assertGreater(len({term.kind for term in terms}), 2)


if __name__ == "__main__":
    cases.parse(*facade.OPTIONS, ("--seed", {"type": int, "default": 1}), ("--rounds", {"type": int, "default": 1}),
                ("--patience", {"type": int, "default": PATIENCE_S}))
    cases.run()
