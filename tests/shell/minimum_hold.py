#!/usr/bin/env python3
"""`paddock lock --min-hold`: minimum_hold.py SERVER --shell build/bin/paddock."""
import os
import select
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import pidfd
from shell_case import PATIENCE_S, ShellCase, cases, main

LOCK = ("lock", "job", "--min-hold", "1h")


class MinimumHold(ShellCase):
    def start(self, *words):
        process = self.enterContext(subprocess.Popen([cases.options.shell, *words], env=self.environment, text=True,
                                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(process.kill)
        return process

    def hold_after_job(self):
        """Returns `paddock` and its znode, once the job has exited with 7 and its supervisor has reported that."""
        holder = self.start(*LOCK, "--", "sh", "-c", "echo $PPID $PADDOCK_NODE; exit 7")
        supervisor, node = holder.stdout.readline().split()
        ended = pidfd.open_process(int(supervisor))
        self.addCleanup(os.close, ended)
        self.assertTrue(select.select([ended], [], [], PATIENCE_S)[0])
        return holder, node

    def test_later_starts_skip_the_job_until_a_signal_ends_the_hold(self):
        holder, _ = self.hold_after_job()
        self.assertEqual(self.run_shell(*LOCK, "--", "echo", "again"), (124, "", "/locks/job: not acquired: it is taken\n"))
        waiter = self.start("lock", "job", "--min-hold", "1ms", "--wait", "1h", "--", "true")
        while "waiting" not in self.out("holders", "job"):
            self.assertIsNone(waiter.poll())
        holder.terminate()
        self.assertEqual(holder.wait(PATIENCE_S), 7)
        self.assertEqual(waiter.wait(PATIENCE_S), 0)

    def test_the_hold_ends_by_itself_and_not_early(self):
        began = time.monotonic()
        self.out("lock", "job", "--min-hold", "500ms", "--", "true")
        self.assertGreaterEqual(time.monotonic() - began, 0.5)

    def test_a_loss_keeps_the_exit_code_only_after_the_job_has_ended(self):
        holder, node = self.hold_after_job()
        self.out("delete", node)
        self.assertEqual(holder.wait(PATIENCE_S), 7)
        self.assertIn("lost during --min-hold", holder.stderr.read())
        holder = self.start(*LOCK, "--", "sh", "-c", "echo $PADDOCK_NODE; exec cat")
        self.out("delete", holder.stdout.readline().strip())
        self.assertEqual(holder.wait(PATIENCE_S), 123)

    def test_a_job_that_was_stopped_or_could_not_start_is_not_held(self):
        self.assertEqual(self.run_shell(*LOCK, "--", "/no/such/job")[0], 127)
        holder = self.start(*LOCK, "--wait", "1m", "--", "sh", "-c", "echo; exec cat")
        holder.stdout.readline()
        holder.terminate()
        self.assertEqual(holder.wait(PATIENCE_S), 143)


if __name__ == "__main__":
    main()
