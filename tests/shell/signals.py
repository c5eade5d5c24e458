#!/usr/bin/env python3
"""Each signal reaches the command of `paddock lock` once at a terminal: signals.py SERVER --shell build/bin/paddock."""
import os
import pty
import signal
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from shell_case import PATIENCE_S, ShellCase, cases, main

# Records each signal in a file until SIGUSR1, which is delivered after pending signals with lower numbers.
RECORDER = f"""
import os, signal, sys
wanted = [signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGUSR1]
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
signal.alarm({PATIENCE_S})
if sys.argv[2] == "own-group":
    os.setpgid(0, 0)
with open(sys.argv[1], "w", buffering=1) as record:
    print("ready", file=record)
    while (number := signal.sigwait(wanted)) != signal.SIGUSR1:
        print(number.name, file=record)
"""


class AtTerminal(ShellCase):
    def start(self, *words, group="shared"):
        self.record = self.directory / "record"
        self.record.write_text("")
        self.pid, terminal = pty.fork()
        if self.pid == 0:
            for number in (signal.SIGHUP, signal.SIGQUIT):
                signal.signal(number, signal.SIG_DFL)
            os.execve(cases.options.shell, ["paddock", *words, "--", sys.executable, "-c", RECORDER, self.record, group], self.environment)
        self.terminal = os.fdopen(terminal, "wb", buffering=0)
        self.addCleanup(self.terminal.close)
        self.await_record("ready")

    def await_record(self, word):
        self.wait_for(word, lambda: word in self.record.read_text(), PATIENCE_S)

    def assert_received_once(self, name):
        self.await_record(name)
        os.kill(self.pid, signal.SIGCONT)
        os.kill(self.pid, signal.SIGUSR1)
        self.assertEqual(os.waitpid(self.pid, 0)[1], 0)
        self.assertEqual(self.record.read_text().split(), ["ready", name])

    def test_a_key_is_not_forwarded_to_a_command_that_has_received_it(self):
        for words, key, name in ((("lock", "a"), b"\x03", "SIGINT"), (("elect", "a"), b"\x1c", "SIGQUIT"),
                                 (("semaphore", "-n", "1", "a"), b"\x03", "SIGINT")):
            with self.subTest(words):
                self.start(*words)
                # The kernel would merge a second signal that arrives before the command has taken the first.
                os.kill(self.pid, signal.SIGSTOP)
                os.waitpid(self.pid, os.WUNTRACED)
                self.terminal.write(key)
                self.assert_received_once(name)

    def test_ctrl_c_is_forwarded_to_a_command_that_has_left_the_foreground(self):
        self.start("lock", "a", group="own-group")
        self.terminal.write(b"\x03")
        self.assert_received_once("SIGINT")

    def test_a_signal_from_another_process_is_forwarded(self):
        self.start("lock", "a")
        os.kill(self.pid, signal.SIGINT)
        self.assert_received_once("SIGINT")

    def test_a_hangup_is_forwarded_if_paddock_leads_the_session(self):
        self.start("lock", "a")
        self.terminal.close()
        self.assert_received_once("SIGHUP")


if __name__ == "__main__":
    main()
