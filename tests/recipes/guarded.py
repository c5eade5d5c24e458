#!/usr/bin/env python3
"""paddock lock, elect, semaphore and holders: guarded.py SERVER --shell build/bin/paddock."""
import os
import pty
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases, pidfd  # noqa: E402
from harness.proxy import Proxy  # noqa: E402
from harness.servers import Server, free_port  # noqa: E402
from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError

SHORT_SESSION = ("--timeout", "6000")
# Prints three process IDs: its own, a child's, and that of an orphan in another session. All ignore SIGTERM.
STUBBORN = "trap '' TERM; sleep 1000 & a=$!; b=$(setsid sleep 1000 >&- & echo $!); echo $$ $a $b; wait"


def is_running(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except OSError:
        return False


class Guarded(cases.ServerCase):
    def setUp(self):
        super().setUp()
        self.server = Server(cases.options.server, self.directory / "server", free_port(),
                             {"tickTime": 500, "maxSessionTimeout": 60000})
        self.addCleanup(self.server.kill)
        self.server.start()
        self.servers = "127.0.0.1:%d" % self.server.port

    def start(self, *words, servers=None):
        process = subprocess.Popen([str(cases.options.shell), "-s", servers or self.servers, *words], text=True,
                                   start_new_session=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(lambda: process.poll() is None and process.kill())
        return process

    def run_one(self, *words):
        process = self.start(*words)
        out, err = process.communicate(timeout=120)
        return process.returncode, out, err

    def hold(self, *words, script="echo $$; exec sleep 1000", servers=None):
        """Returns the process of paddock and the numbers that the script prints once it runs."""
        holder = self.start(*words, "--", "sh", "-c", script, servers=servers)
        pids = [int(word) for word in holder.stdout.readline().split()]
        self.assertTrue(pids, "" if pids else holder.stderr.read())
        for pid in pids:
            handle = pidfd.open_process(pid)
            self.addCleanup(os.close, handle)
            self.addCleanup(self.kill_if_left, handle)
        return holder, pids

    def kill_if_left(self, handle):
        try:
            pidfd.send_signal(handle, signal.SIGKILL)
        except ProcessLookupError:
            pass

    def proxy(self):
        proxy = Proxy(self.server.address)
        self.addCleanup(proxy.close)
        return proxy

    def kazoo(self):
        client = KazooClient(self.servers)
        client.start(60)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client

    def holders(self, *words):
        code, out, err = self.run_one("holders", *words)
        self.assertIn(code, (0, 1), err)
        return [tuple(line.split()[:2]) for line in out.splitlines()[1:]]

    def await_file(self, path):
        limit = time.monotonic() + 60
        while not path.exists():
            self.assertLess(time.monotonic(), limit, f"no {path}")
            time.sleep(0.05)

    def test_the_command_gets_fence_and_node_and_its_exit_code_is_passed_on(self):
        code, out, err = self.run_one("lock", "job", "--", "sh", "-c", 'echo "$PADDOCK_FENCE $PADDOCK_NODE"; exit 7')
        self.assertEqual(code, 7, err)
        fence, node = out.split()
        self.assertTrue(node.startswith("/locks/job/"))
        again = self.run_one("lock", "job", "--", "sh", "-c", 'echo "$PADDOCK_FENCE"')[1]
        self.assertGreater(int(again), int(fence))
        self.assertEqual(self.run_one("elect", "boss", "--id", "me", "--", "sh", "-c", "kill -9 $$")[0], 128 + 9)

    def test_by_default_a_lock_and_an_election_have_a_node_for_kazoo_and_one_for_curator(self):
        for command in ("lock", "elect"):
            self.hold(command, f"/{command}")
            self.assertRegex(" ".join(sorted(self.kazoo().get_children(f"/{command}"))), r"^_c_\S+-lock-\d+ \w+__lock__\d+$")

    def test_who_cannot_have_it_in_time_says_so(self):
        held = self.directory / "held"
        holder = self.start("lock", "job", "--", "sh", "-c", f"touch {held}; exec sleep 60")
        self.await_file(held)
        code, _, err = self.run_one("lock", "job", "--wait", "0.3", "--", "true")
        self.assertEqual(code, 124)
        self.assertIn("/locks/job: not acquired in time", err)
        holder.send_signal(signal.SIGTERM)  # is passed on
        self.assertEqual(holder.wait(60), 128 + signal.SIGTERM)
        self.assertEqual(self.run_one("lock", "job", "--wait", "30", "--", "true")[0], 0)

    def test_a_semaphore_lets_as_many_in_as_it_has_leases(self):
        marks = [self.directory / f"in-{i}" for i in range(2)]
        holders = [self.start("semaphore", "-n", "2", "seats", "--", "sh", "-c", f"touch {mark}; exec sleep 60")
                   for mark in marks]
        for mark in marks:
            self.await_file(mark)
        self.assertEqual(self.run_one("semaphore", "-n", "2", "seats", "--wait", "0.3", "--", "true")[0], 124)
        for holder in holders:
            holder.send_signal(signal.SIGTERM)
            holder.wait(60)

    def test_the_command_is_ended_when_the_lock_is_lost(self):
        proxy = Proxy(self.server.address)
        self.addCleanup(proxy.close)
        held, told = self.directory / "held", self.directory / "told"
        script = f"trap 'touch {told}; exit 0' TERM; touch {held}; while :; do sleep 0.05; done"
        holder = self.start("lock", "job", "--stop-on-suspension", "--", "sh", "-c", script, servers=proxy.address)
        self.await_file(held)
        proxy.cut()
        self.assertEqual(holder.wait(60), 123)
        self.assertTrue(told.exists())

    def test_a_reconnection_does_not_end_the_command(self):
        proxy, finish = self.proxy(), self.directory / "finish"
        script = f"echo $$; until [ -e {finish} ]; do sleep 0.05; done"
        holder, _ = self.hold("lock", "job", script=script, servers=proxy.address)
        for _ in range(2):
            self.assertTrue(proxy.lose_next_reply().wait(60))  # the second needs a new connection
        finish.touch()
        self.assertEqual(holder.wait(60), 0, holder.stderr.read())

    def test_without_a_server_the_command_is_gone_before_the_next_holder_starts(self):
        proxy = self.proxy()
        holder, pids = self.hold(*SHORT_SESSION, "lock", "job", "--kill-after", "60", script=STUBBORN, servers=proxy.address)
        proxy.cut(refuse=True)
        self.assertTrue(self.kazoo().Lock("/locks/job").acquire(timeout=60))
        self.assertEqual(list(filter(is_running, pids)), [])
        self.assertEqual(holder.wait(60), 123)
        self.assertIn("--kill-after does not fit", holder.stderr.read())

    def test_through_suspension_stops_the_command_when_the_session_has_expired(self):
        proxy = self.proxy()
        holder, _ = self.hold(*SHORT_SESSION, "lock", "job", "--through-suspension", servers=proxy.address)
        proxy.cut(refuse=True)
        self.assertEqual(holder.wait(60), 123)

    def test_no_signal_for_paddock_lets_the_command_outlive_the_lock(self):
        client = self.kazoo()
        signals = (signal.SIGKILL, signal.SIGSTOP, signal.SIGUSR1, signal.SIGQUIT, signal.SIGHUP, signal.SIGALRM)
        held = {how: self.hold(*SHORT_SESSION, "lock", how.name, "--kill-after", "1", script="ulimit -c 0; " + STUBBORN)
                for how in signals}
        for how, (holder, _) in held.items():
            os.killpg(holder.pid, how)
        for how, (_, pids) in held.items():
            with self.subTest(how.name):
                self.assertTrue(client.Lock(f"/locks/{how.name}").acquire(timeout=60))
                self.assertEqual(list(filter(is_running, pids)), [])
        stopped = held[signal.SIGSTOP][0]
        stopped.send_signal(signal.SIGCONT)
        self.assertEqual(stopped.wait(60), 123)

    def test_killing_the_supervisor_too_ends_the_process_group(self):
        holder, (supervisor, *pids) = self.hold("lock", "job", script="sleep 1000 & echo $PPID $$ $!; wait")
        holder.send_signal(signal.SIGSTOP)
        os.kill(supervisor, signal.SIGKILL)
        holder.kill()
        self.wait_for("the command runs on", lambda: not any(map(is_running, pids)), 60)

    def test_a_command_may_handle_sigusr1_and_leave_a_daemon(self):
        script = "trap 'exit 3' USR1; setsid sleep 1000 >&- 2>&- & echo $!; wait"
        holder, (daemon,) = self.hold("lock", "job", script=script)
        holder.send_signal(signal.SIGUSR1)
        self.assertEqual(holder.wait(60), 3)
        self.assertTrue(is_running(daemon))

    def test_a_lock_lasts_until_the_background_jobs_of_its_command_have_ended(self):
        script = "sleep 1000 >&- 2>&- & echo $!; exit 3"
        holder, (job,) = self.hold("lock", "job", script=script)
        self.assertRegex(holder.stderr.readline(), f"still held for process {job},.* -- setsid -w COMMAND")
        self.assertEqual(self.run_one("lock", "job", "--wait", "0", "--", "true")[0], 124)
        os.kill(job, signal.SIGKILL)
        self.assertEqual(holder.wait(60), 3)

        holder, (daemon,) = self.hold("lock", "job", script=f"setsid -w sh -c '{script}'")
        self.assertEqual((holder.wait(60), is_running(daemon)), (3, True))

    def test_a_lock_waits_for_a_background_job_without_reading_the_list_of_processes_again(self):
        holder, (supervisor, job) = self.hold("lock", "job", script="sleep 1000 >&- 2>&- & echo $PPID $!")
        self.assertIn(f"still held for process {job},", holder.stderr.readline())
        def bytes_read():
            return Path(f"/proc/{supervisor}/io").read_text().splitlines()[0]
        before = bytes_read()
        self.assertEqual(self.run_one("lock", "job", "--wait", "1", "--", "true")[0], 124)
        self.assertEqual(bytes_read(), before)

    def test_a_lock_does_not_wait_for_a_job_that_a_daemon_has_not_reaped(self):
        # The command exits only after the daemon has left its session.
        script = "echo $( (sleep 1000 >&- & exec setsid sh -c 'echo $0 $$; exec sleep 1000 >&-' $!) 2>&- &)"
        holder, (job, daemon) = self.hold("lock", "job", script=script)
        self.assertIn(f"still held for process {job},", holder.stderr.readline())
        os.kill(job, signal.SIGKILL)
        self.assertEqual((holder.wait(60), is_running(daemon)), (0, True))

    def test_a_lock_waits_for_a_background_job_if_proc_does_not_show_it(self):
        # /proc then belongs to another PID namespace.
        private = ["unshare", "--map-root-user", "--pid", "--kill-child"]
        if subprocess.run([*private, "true"], capture_output=True, check=False).returncode:
            self.skipTest("no PID namespace")
        holder = subprocess.Popen([*private, cases.options.shell, "-s", self.servers, "lock", "job", "--",
                                   "sh", "-c", "exec 3<&0; cat <&3 2>&- & exit 3"],
                                  text=True, start_new_session=True, stdin=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(holder.kill)
        self.assertIn("still held for process group", holder.stderr.readline())
        holder.communicate(timeout=60)
        self.assertEqual(holder.returncode, 3)

    def test_a_leadership_lasts_as_long_as_the_daemon_of_its_command(self):
        script = "setsid sleep 1000 >&- 2>&- & echo $!"
        leaders = {name: self.hold("elect", name, script=script) for name in ("resigns", "loses")}
        for name, (holder, (daemon,)) in leaders.items():
            self.assertRegex(holder.stderr.readline(), f"still held for process {daemon},.* SIGTERM")
            self.assertEqual(self.run_one("elect", name, "--wait", "0", "--", "true")[0], 124)
        leaders["resigns"][0].terminate()
        client = self.kazoo()
        client.delete("/elections/loses/" + client.get_children("/elections/loses")[0])
        self.assertEqual([(holder.wait(60), is_running(daemon)) for holder, (daemon,) in leaders.values()],
                         [(128 + signal.SIGTERM, False), (123, False)])

        code, daemon, _ = self.run_one("elect", "fails", "--", "sh", "-c", f"{script}; exit 3")
        self.assertEqual((code, is_running(int(daemon))), (3, False))

    def test_at_a_terminal_the_command_reads_the_keyboard_and_still_ends_with_paddock(self):
        script = "trap '' HUP; read word; sleep 1000 & echo got $word $$ $!; wait"
        pid, terminal = pty.fork()
        if pid == 0:
            os.execv(cases.options.shell, ["paddock", "-s", self.servers, "lock", "job", "--", "sh", "-c", script])
        with os.fdopen(terminal, "rb") as screen:
            os.write(terminal, b"key\n")
            line = next(line for line in screen if line.startswith(b"got key"))
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
            self.wait_for("the command runs on", lambda: not any(is_running(int(word)) for word in line.split()[2:]), 60)

    def test_wait_0_tries_once(self):
        for words in (("lock", "job"), ("elect", "job"), ("semaphore", "-n", "1", "job")):
            with self.subTest(words[0]):
                self.assertEqual(self.run_one(*words, "--wait", "0", "--", "echo", "ran")[:2], (0, "ran\n"))
                self.hold(*words)
                self.assertEqual(self.run_one(*words, "--wait", "0", "--", "echo", "ran")[:2], (124, ""))

    def test_wait_0_behind_a_stalled_contender_of_a_semaphore_exits_with_124(self):
        self.hold("lock", "/semaphores/job-__lock__")
        self.assertEqual(self.run_one("semaphore", "-n", "1", "job", "--wait", "0", "--", "echo", "ran")[:2], (124, ""))

    def test_a_digest_login_protects_the_lock_and_leaves_other_locks_to_other_users(self):
        stranger = self.kazoo()
        self.hold("lock", "job", "--digest", "ann:secret", "--acl", "auth::cdrwa,world:anyone:r", "--id", "ann")
        for_kazoo, for_curator = stranger.get_children("/locks/job")
        for node in (for_kazoo, for_curator):
            self.assertRaises(NoAuthError, stranger.delete, f"/locks/job/{node}")
            self.assertRaises(NoAuthError, stranger.set, f"/locks/job/{node}", b"")
        self.assertEqual(self.holders("job"), [("holder", "ann")])
        code, _, err = self.run_one("lock", "job", "--", "true")
        self.assertEqual(code, 125)
        self.assertIn("NoAuth", err)

        os.environ["PADDOCK_PASSWORD"] = "other"
        self.addCleanup(os.environ.pop, "PADDOCK_PASSWORD")
        self.hold("lock", "own", "--digest", "bob", "--id", "bob")
        self.assertEqual(self.run_one("holders", "own")[0], 4)
        self.assertEqual(self.holders("own", "--digest", "bob:other"), [("holder", "bob")])

        stranger.create("/open")
        self.assertIn("lets any client delete", self.run_one("lock", "/open", "--digest", "bob", "--", "true")[2])
        self.assertIn("requires a login", self.run_one("lock", "new", "--acl", "auth::cdrwa", "--", "true")[2])

    def test_holders_shows_who_holds_and_who_waits(self):
        self.assertEqual(self.run_one("holders", "job")[0], 1)
        for words, roles in [(("lock", "a", "--style", "kazoo"), ["holder"]), (("elect", "b"), ["leader"]),
                             (("semaphore", "c", "-n", "2"), ["holder"] * 2),
                             (("semaphore", "/d", "-n", "2", "--style", "curator"), ["holder"] * 2)]:
            with self.subTest(words):
                for index in range(len(roles)):
                    self.hold(*words, "--id", str(index))
                self.start(*words, "--id", str(len(roles)), "--", "true")
                expected = [(role, str(index)) for index, role in enumerate([*roles, "waiting"])]
                self.wait_for(expected, lambda name=words[1], expected=expected: self.holders(name) == expected, 60)
        client = self.kazoo()
        for name in ("ann", "bob"):
            client.ReadLock("/shared", name).acquire()
        self.assertEqual(self.holders("/shared"), [("holder", "ann"), ("holder", "bob")])

    def test_a_terminal_that_is_closed_ends_the_command_and_then_the_lock(self):
        held, told = self.directory / "held", self.directory / "told"
        script = f"trap 'touch {told}; exit 5' HUP; touch {held}; while :; do sleep 0.05; done"
        holder = self.start("lock", "job", "--", "sh", "-c", script)
        self.await_file(held)
        holder.send_signal(signal.SIGHUP)
        self.assertEqual(holder.wait(60), 5)
        self.assertTrue(told.exists())
        self.assertEqual(self.run_one("lock", "job", "--wait", "10", "--", "true")[0], 0)  # not after a session's timeout

    def test_what_the_command_has_started_ends_with_it(self):
        proxy = Proxy(self.server.address)
        self.addCleanup(proxy.close)
        held = self.directory / "held"
        script = f"sleep 1000 & echo $! > {held}.part; mv {held}.part {held}; wait"
        holder = self.start(*SHORT_SESSION, "lock", "job", "--", "sh", "-c", script, servers=proxy.address)
        self.await_file(held)
        proxy.cut(refuse=True)
        self.assertEqual(holder.wait(60), 123)
        stat = Path("/proc") / held.read_text().strip() / "stat"
        self.assertTrue(not stat.exists() or " Z " in stat.read_text(), "it goes on without the lock")

    def test_a_server_that_is_not_there_is_not_waited_for(self):
        nobody = "127.0.0.1:%d" % free_port()
        process = self.start("-t", "0.5", "lock", "job", "--", "true", servers=nobody)
        self.assertEqual(process.wait(60), 125)
        self.assertIn(f"cannot connect to {nobody} within 0.5 s", process.stderr.read())

    def test_a_command_that_does_not_exist_and_words_that_make_no_sense(self):
        self.assertEqual(self.run_one("lock", "job", "--", "/no/such/command")[0], 127)
        self.assertEqual(self.run_one("lock", "job")[0], 125)
        code, _, err = self.run_one("lock", "job", "true")
        self.assertEqual(code, 125)
        self.assertIn("put the command after --", err)
        self.assertIn("'x' is not kazoo", self.run_one("lock", "job", "--style", "x", "--", "true")[2])
        self.assertIn("Usage: paddock lock [OPTIONS] NAME -- COMMAND", self.run_one("lock", "--help")[1])
        self.assertEqual(self.run_one("semaphore", "seats", "--", "true")[0], 125)
        for words in (("",), ("job", "--wait", ""), ("job", "--wait", "5 years"), ("job", "--acl", "all"), ("job", "--digest", ""),
                      ("job", "--stop-on-suspension", "--through-suspension")):
            self.assertEqual(self.run_one("lock", *words, "--", "echo", "ran")[:2], (125, ""), words)


if __name__ == "__main__":
    cases.parse(("--shell", {"type": Path, "required": True}))
    cases.run()
