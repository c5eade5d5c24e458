#!/usr/bin/env python3
"""An earlier version's data and servers beside this one's: forth, back and forth again, with one history in the end.

  upgraded.py SERVER --before EARLIER [--directory DIR] [test names]         both: a paddockd
  upgraded.py SERVER --commit 2b80b7a                                        builds that one first (scripts/fetch-peer paddock)
"""
import json
import subprocess
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "tests"))
from harness import cases
from harness.ensemble import Ensemble
from histories import HistoryCase
from history import Load


class Upgraded(HistoryCase):
    def setUp(self):
        super().setUp()
        self.before, self.now = cases.options.before, cases.options.server

    def change(self, ensemble, number, kind):
        ensemble[number].terminate()
        ensemble.replace(number, kind, fresh=False)
        ensemble.start(number)

    def test_a_lone_server_goes_forth_and_back(self):
        ensemble = Ensemble(self.directory / "alone", [self.before])
        self.addCleanup(ensemble.kill)
        self.with_servers(ensemble[1])
        ensemble.start()
        written = set()
        for turn, kind in enumerate((self.now, self.before, self.now, self.now, self.before, self.before, self.now)):
            name = f"turn-{turn}"
            self.write(ensemble[1], name)
            written.add(name)
            self.change(ensemble, 1, kind)
            self.assertEqual(self.written(ensemble[1]), written)

    def test_an_ensemble_goes_forth_and_back_one_server_after_the_other_under_load(self):
        ensemble = Ensemble(self.directory / "three", [self.before] * 3)
        self.addCleanup(ensemble.kill)
        ensemble.start()
        with Load(ensemble) as load:
            for kind in (self.now, self.before, self.now):
                for number in (2, 3, 1):
                    load.wait_progress()
                    self.change(ensemble, number, kind)
                    load.wait_progress()
        load.check()
        self.assertEqual(load.expired, 0)
        servers = ",".join(f"{host}:{port}" for host, port in ensemble.addresses)
        rows = [json.loads(line) for line in self.paddock("-s", servers, "-o", "json", "histories").splitlines()]
        self.assertEqual([row["history"] for row in rows], ["A"] * 3)


def built(commit):
    """Its paddockd, or the end of this program with 77, which is skipped."""
    done = subprocess.run([TOP / "scripts/fetch-peer", "paddock", commit], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        sys.exit(done.returncode)
    return Path(done.stdout.strip()) / "paddockd"


if __name__ == "__main__":
    cases.parse(("--before", {"type": Path}), ("--commit", {}))
    if cases.options.before is None:
        cases.options.before = built(cases.options.commit)
    cases.run()
