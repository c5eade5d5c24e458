#!/usr/bin/env python3
"""What the manual says about other libraries: other_libraries.py SERVER --programs DIRECTORY --shell PROGRAM --commit COMMIT

It runs each row of the table in client.md, and the fencing examples of guarantees.md. COMMIT is the previous release."""
import functools
import itertools
import queue
import re
import subprocess
import sys
import textwrap
import threading
import time
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in (".", "recipes", "manual")]
import curator
from harness import ONLINE, cases
from harness.agent import Agent
from harness.go import write_module
from harness.java import SHORT_RUN
from kazoo.client import KazooClient
from pages import TOP, code_blocks
from relay import Relay

PATIENCE_S = 120
SESSION_S = 9
OUR_COMMANDS = {"with_lock": "lock", "lead": "elect", "with_read_lock": "read", "with_write_lock": "write", "with_semaphore": "semaphore"}
CURATOR_COMMANDS = {"InterProcessMutex": "lock", "LeaderSelector": "elect", "LeaderLatch": "latch", "readLock": "read", "writeLock": "write",
                    "InterProcessSemaphoreV2": "semaphore"}
GO_HOLDER = """package main
import ("fmt"; "io"; "os"; "time"; "github.com/go-zookeeper/zk")
func main() {
  conn, _, _ := zk.Connect([]string{os.Args[1]}, time.Minute, zk.WithLogInfo(false))
  defer conn.Close()
  if err := zk.NewLock(conn, os.Args[2], zk.WorldACL(zk.PermAll)).Lock(); err != nil { panic(err) }
  fmt.Println("holds")
  io.ReadAll(os.Stdin)
}
"""
# Each wraps an example. Its `write` prints the token and the time.
GO_EXAMPLE = """package main
import ("errors"; "fmt"; "os"; "time"; "github.com/go-zookeeper/zk")
func write(token int64) bool { fmt.Println(token, time.Now().UnixMilli()); time.Sleep(50 * time.Millisecond); return true }
func example(conn *zk.Conn) error {
EXAMPLE
}
func main() { conn, _, _ := zk.Connect([]string{os.Args[1]}, SESSION * time.Second); example(conn) }
"""
KAZOO_EXAMPLE = """import sys, threading, time
from kazoo.client import KazooClient
def write(token):
    print(token, int(time.time() * 1000), flush=True)
    time.sleep(0.05)
    return True
zk = KazooClient(sys.argv[1], timeout=SESSION)
zk.start(120)
EXAMPLE
"""
CURATOR_EXAMPLE = """import java.util.concurrent.atomic.*; import org.apache.curator.framework.*; import org.apache.curator.framework.recipes.locks.*;
import org.apache.zookeeper.Watcher; import org.apache.zookeeper.data.Stat;
public class Example {
  static boolean write(long token) throws Exception { System.out.println(token + " " + System.currentTimeMillis()); Thread.sleep(50); return true; }
  public static void main(String[] words) throws Exception {
    var client = CuratorFrameworkFactory.builder().connectString(words[0]).sessionTimeoutMs(SESSION * 1000).ensembleTracker(false)
        .retryPolicy(new org.apache.curator.retry.RetryOneTime(100)).build();
    client.start();
    client.blockUntilConnected();
    try {
EXAMPLE
    } finally { System.exit(0); }
  }
}
"""


def build_go(directory, source):
    write_module(directory, "main.go", source)
    subprocess.run([ONLINE, "go", "build", "-trimpath", "-buildvcs=false", "-o", "program", "."], cwd=directory, check=True)
    return directory / "program"


class Case(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.server = self.make_server({"tickTime": 500, "maxSessionTimeout": 60000, "forceSync": "no"}).start()
        self.address = f"127.0.0.1:{self.server.port}"
        self.kazoo = KazooClient(self.address, timeout=60)
        self.kazoo.start(PATIENCE_S)
        self.addCleanup(self.kazoo.stop)

    def start(self, *words):
        process = subprocess.Popen(list(map(str, words)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.kill)
        return process


class Contender:
    """`acquire` blocks until it has the lock, and returns a function that releases it."""

    def __init__(self, acquire):
        self.holds, self.may_release = threading.Event(), threading.Event()
        threading.Thread(target=self.run, args=(acquire,), daemon=True).start()

    def run(self, acquire):
        release = acquire()
        self.holds.set()
        self.may_release.wait()
        release()


class Table(Case):
    """The functions named through_* acquire a lock for a Contender."""

    def through_agent(self, agent, command, path):
        with self.agent_input:
            tag = agent.begin(command, path, *(("curator", "-", 2) if agent is self.java and command == "semaphore" else ()))
        answer = agent.next(tag, None)
        if command == "latch":
            answer = agent.next(tag, None)
        assert answer[0] in ("ok", "gained"), answer

        def release():
            with self.agent_input:
                agent.begin("release", tag)
        return release

    def through_process(self, *words):
        process = self.start(*words)
        assert process.stdout.readline() == "holds\n"
        return process.stdin.close

    def through_shell(self, shell, command, layout, path):
        return self.through_process(shell, "-s", self.address, command, path, "--style", layout.replace("both", "bridge"), "--",
                                    "sh", "-c", "echo holds; cat")

    def through_kazoo(self, recipe, path):
        if recipe == "Election":
            elected, done = queue.Queue(), threading.Event()
            threading.Thread(target=self.kazoo.Election(path).run, args=(lambda: (elected.put(True), done.wait()),), daemon=True).start()
            elected.get()
            return done.set
        lock = self.kazoo.Semaphore(path, max_leases=2) if recipe == "Semaphore" else getattr(self.kazoo, recipe)(path)
        lock.acquire()
        return lock.release

    def setUp(self):
        super().setUp()
        self.agent_input = threading.Lock()
        self.java = None
        self.agents = {layout: Agent(cases.options.programs.resolve() / "facade_agent", self.address, 60000, layout)
                       for layout in ("kazoo", "curator", "both")}
        for agent in self.agents.values():
            self.addCleanup(agent.kill)

    def nodes(self, path):
        return sum(stat.numChildren for suffix in ("", "-__lock__", "/locks", "/leases") if (stat := self.kazoo.exists(path + suffix)))

    def check_rows(self, library, theirs):
        """`theirs(recipe, layout, path)` acquires a lock. Each pair gets a path for either order, and all run at the same time."""
        contests = {}
        for recipes, layouts, calls in table()[library]:
            for recipe, layout, call in itertools.product(recipes, layouts, calls):
                sides = {call: functools.partial(self.through_agent, self.agents[layout], OUR_COMMANDS[call])}
                if call in ("with_lock", "lead"):
                    sides["shell-" + call] = functools.partial(self.through_shell, cases.options.shell, OUR_COMMANDS[call], layout)
                for name, ours in sides.items():
                    other = functools.partial(theirs, recipe, layout)
                    contests[f"/{recipe}-{layout}-{name}"], contests[f"/{name}-{layout}-{recipe}"] = (other, ours), (ours, other)
        self.assertTrue(contests)
        holders = {path: [Contender(functools.partial(first, path)) for _ in range(2 if "with_semaphore" in path else 1)]
                   for path, (first, _) in contests.items()}
        self.wait_for("the holders", lambda: all(holder.holds.is_set() for group in holders.values() for holder in group), PATIENCE_S)
        # The holder of a permit gives up the semaphore's inner lock in the background.
        self.wait_for("only holders", lambda: not any(self.nodes(path + suffix) for path in contests for suffix in ("-__lock__", "/locks")), PATIENCE_S)
        before = {path: self.nodes(path) for path in contests}
        waiters = {path: Contender(functools.partial(second, path)) for path, (_, second) in contests.items()}
        self.wait_for("the waiters' nodes", lambda: all(self.nodes(path) > before[path] for path in contests), PATIENCE_S)
        time.sleep(2)  # in which a waiter could wrongly take the lock
        self.assertEqual([path for path, waiter in waiters.items() if waiter.holds.is_set()], [])
        for group in holders.values():
            group[0].may_release.set()
        self.assertEqual([path for path, waiter in waiters.items() if not waiter.holds.wait(PATIENCE_S)], [])

    def test_the_table_has_no_other_rows(self):
        self.assertEqual(set(table()), {"kazoo", "Curator", "Go", "Paddock's shell"})

    def test_kazoo(self):
        self.check_rows("kazoo", lambda recipe, _, path: self.through_kazoo(recipe, path))

    def test_curator(self):
        cases.options.jars = curator.fetch("5.4.0")
        self.java = Agent(*curator.command(), self.address)
        self.addCleanup(self.java.kill)
        self.check_rows("Curator", lambda recipe, _, path: self.through_agent(self.java, CURATOR_COMMANDS[recipe], path))

    def test_go(self):
        holder = build_go(self.directory / "go", GO_HOLDER)
        self.check_rows("Go", lambda _recipe, _layout, path: self.through_process(holder, self.address, path))

    def test_the_previous_release(self):
        fetched = subprocess.check_output([TOP / "scripts/fetch-peer", "paddock", cases.options.commit], text=True).strip()
        self.check_rows("Paddock's shell", functools.partial(self.through_shell, Path(fetched) / "paddock"))


def table():
    """{library: [(its recipes, our layouts, our calls)]}"""
    section = (TOP / "docs/client.md").read_text().split("### Sharing locks with other libraries")[1].split("\n#")[0]
    rows = {}
    for line in [line for line in section.splitlines() if line.startswith("| ")][1:]:
        library, *cells = line.strip("| ").split(" | ")
        rows.setdefault(library, []).append([re.findall(r"`(\w+)`", cell) for cell in cells])
    return rows


class Fencing(Case):
    def source(self, template, language):
        [example] = (block.text for block in code_blocks(TOP / "docs/guarantees.md") if block.language == language)
        return template.replace("SESSION", str(SESSION_S)).replace("EXAMPLE", textwrap.dedent(example))

    def check_example(self, *command):
        tokens = []
        for is_cut_off in (False, True):
            relay = Relay(self.server)
            holder = self.start(*command, relay.address)
            tokens.append(int(holder.stdout.readline().split()[0]))
            [name] = self.kazoo.get_children("/locks/report")
            gone = queue.Queue()
            stat = self.kazoo.exists(f"/locks/report/{name}", lambda _, gone=gone: gone.put(time.time() * 1000))
            self.assertEqual(tokens[-1], stat.czxid)
            relay.flows.clear() if is_cut_off else self.kazoo.delete(f"/locks/report/{name}")
            gone_ms = gone.get(timeout=PATIENCE_S)
            relay.flows.set()
            holder.wait(PATIENCE_S)
            if is_cut_off:
                self.assertLess(int(holder.stdout.readlines()[-1].split()[1]), gone_ms)
        self.assertLess(*tokens)

    def test_kazoo_stops_after_a_deletion_and_before_an_expiry(self):
        self.check_example(sys.executable, "-c", self.source(KAZOO_EXAMPLE, "python"))

    def test_curator_stops_after_a_deletion_and_before_an_expiry(self):
        (self.directory / "Example.java").write_text(self.source(CURATOR_EXAMPLE, "java"))
        self.check_example("java", *SHORT_RUN, "-cp", curator.fetch("5.4.0") + "/*", self.directory / "Example.java")

    def test_go_stops_after_a_deletion_and_before_an_expiry(self):
        self.check_example(build_go(self.directory / "go", self.source(GO_EXAMPLE, "go")))


if __name__ == "__main__":
    cases.parse(("--programs", {"type": Path, "required": True}), ("--shell", {"type": Path, "required": True}), ("--commit", {"required": True}))
    cases.run()
