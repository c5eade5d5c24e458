#!/usr/bin/env python3
"""A member whose zoo.cfg has lost the other voters does not serve alone, and both ways out of that refusal work.

  lone_member.py SERVER [--directory DIR] [test names]         SERVER: a paddockd
"""
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.ensemble import Ensemble
from histories import HistoryCase


class Alone(HistoryCase):
    def start(self, ids, observers=()):
        self.ensemble = Ensemble(self.directory / "ensemble", [cases.options.server] * len(ids), ids=ids, observers=observers)
        self.addCleanup(self.ensemble.kill)
        self.member = self.ensemble[ids[-1]]
        self.member.settings["dataLogDir"] = self.member.directory / "the log"
        self.ensemble.start()
        self.write(self.member, "first")
        self.settings = dict(self.member.settings)

    def configure(self, *numbers, **more):
        kept = {f"server.{number}" for number in numbers}
        self.member.settings = {key: value for key, value in self.settings.items()
                                if key != "peerType" and (key in kept or not key.startswith("server."))} | more

    def expect_refusal(self, voters):
        """Returns the arguments of the command that the refusal names."""
        self.assertEqual(self.member.start().wait(60), 3)
        checked = subprocess.run([self.member.program, "--check", self.member.directory / "zoo.cfg"], text=True,
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False)
        self.assertNotEqual(checked.returncode, 0)
        for text in (self.member.log_tail(2), checked.stdout):
            self.assertRegex(text, rf"other voters \({voters}\).*Restore the server.N lines.*paddock histories continue")
        return shlex.split(re.search("`paddock (histories continue .*)`", checked.stdout)[1])

    def rejoin(self):
        self.member.settings = self.settings
        self.ensemble.start()
        self.write(self.member, "second")
        self.assert_all_hold(self.ensemble, {"first", "second"})

    def test_it_refuses_every_file_without_another_voter_and_rejoins_with_its_lines(self):
        self.start([0, 7, 254])
        self.member.kill()
        for numbers, more in (((), {}), ((254,), {}), ((254,), {"standaloneEnabled": "false"}), ((), {"reconfigEnabled": "true"})):
            with self.subTest(numbers=numbers, **more):
                self.configure(*numbers, **more)
                self.expect_refusal("server.0, server.7")
        self.rejoin()

    def test_an_observer_refuses_too(self):
        self.start([1, 2, 3], observers=[3])
        self.member.terminate()
        self.configure()
        self.expect_refusal("server.1, server.2")
        self.rejoin()

    def test_it_continues_alone_after_the_named_command_and_grows_again(self):
        self.start([1, 2, 3])
        self.ensemble.stop()
        self.configure()
        self.paddock(*self.expect_refusal("server.1, server.2"), "--yes")
        for _ in range(2):
            self.ensemble.start(3)
            self.write(self.member, "second")
            self.member.terminate()
        for number in (1, 2):
            shutil.rmtree(self.data_of(self.ensemble[number]))
        self.rejoin()

    def test_a_copy_starts_alone(self):
        self.start([1, 2, 3])
        self.member.terminate()
        copies = {key: shutil.copytree(self.settings[key], f"{self.settings[key]}.copy") for key in ("dataDir", "dataLogDir")}
        self.configure(**copies)
        self.ensemble.start(3)
        self.assertEqual(self.written(self.member), {"first"})


if __name__ == "__main__":
    cases.main()
