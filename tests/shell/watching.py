#!/usr/bin/env python3
"""What `paddock watch` reports after a reconnection: watching.py SERVER --shell build/bin/paddock."""
import subprocess

from shell_case import PATIENCE_S, ShellCase, cases, main

# isort: split
from harness.proxy import Proxy


class Reconnections(ShellCase):
    def setUp(self):
        super().setUp()
        self.out(text="create /app\ncreate /app/old x\ncreate /app/same x\n")
        self.proxy = Proxy(("127.0.0.1", self.server.port))
        self.addCleanup(self.proxy.close)

    def watch(self, *words, chroot=""):
        command = [cases.options.shell, "-s", self.proxy.address + chroot, "-t", str(PATIENCE_S), "--timeout", "60000", "watch", *words]
        watcher = self.enterContext(subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=self.environment))
        self.addCleanup(watcher.kill)
        self.assertIn("Watching", watcher.stderr.readline())
        return watcher

    def miss(self, script):
        self.proxy.cut(refuse=True)
        self.out(text=script)
        self.proxy.mend()

    def rest(self, watcher):
        lines = watcher.communicate(timeout=PATIENCE_S)[0].splitlines()
        self.assertEqual(watcher.returncode, 0)
        return lines

    def test_missed_events_arrive_once_and_in_order(self):
        watcher = self.watch("/", "-n", "8", chroot="/app")
        self.out("set", "/app/old", "seen")
        self.miss("create /app/new\nset /app/new x\nsetAcl /app/new world:anyone:rw\ncreate /other\ndelete /app/old\n"
                  "create /app/private x ip:192.0.2.1:r\nmulti delete /app/same; create /app/same\n")
        self.out("create", "/app/meanwhile")
        self.miss("create /app/last\n")
        self.assertEqual(self.rest(watcher), ["NodeDataChanged /old", "NodeCreated /new", "NodeDataChanged /new", "NodeDeleted /old",
                                              "NodeDeleted /same", "NodeCreated /same", "NodeCreated /meanwhile", "NodeCreated /last"])

    def test_a_change_that_the_history_hides_causes_a_resync(self):
        watcher = self.watch("/app", "-n", "1")
        self.miss("set /app/old missed\nsetAcl /app/old world:anyone:a\nsetAcl /app/old world:anyone:cdrwa\n")
        self.assertEqual(self.rest(watcher), ["Resync /app"])

    def test_a_connection_may_break_among_the_events_of_one_transaction(self):
        paths = [f"/app/{number:03}{'x' * 1000}" for number in range(200)]  # more than the proxy reads at once
        watcher = self.watch("/app", "-n", "201")
        lost = self.proxy.lose_next_reply(skip=1)
        self.out(text="multi\n" + "".join(f"create {path}\n" for path in paths) + "commit\n")
        self.assertTrue(lost.wait(PATIENCE_S))
        self.out("create", "/app/last")
        self.assertEqual(self.rest(watcher), [f"NodeCreated {path}" for path in (*paths, "/app/last")])

    def test_a_restart_of_the_server_loses_no_event(self):
        watcher = self.watch("/app", "-n", "2")
        self.proxy.cut(refuse=True)
        self.out("create", "/app/before")
        self.server.terminate()
        self.server.start()
        self.out("create", "/app/after")
        self.proxy.mend()
        self.assertEqual(self.rest(watcher), ["NodeCreated /app/before", "NodeCreated /app/after"])

    def test_a_resync_runs_the_command(self):
        watcher = self.watch("/app", "-m", "PERSISTENT", "-n", "1", "--exec", "echo $PADDOCK_EVENT $PADDOCK_PATH")
        self.miss("create /app/new\n")
        self.assertEqual(self.rest(watcher), ["Resync /app"])


if __name__ == "__main__":
    main()
