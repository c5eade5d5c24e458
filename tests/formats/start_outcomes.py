#!/usr/bin/env python3
"""The outcome of a start on each stored sample, with one file or directory removed, corrupt or left over.

  start_outcomes.py SERVER [--directory DIR] [test names]        SERVER: a paddockd with a paddock beside it

start_outcomes.txt records the outcomes, and PADDOCK_REWRITE=1 records them again. A row changes only on purpose.
Before each start, `paddockd --check` must predict its outcome and change nothing.
"""
import collections
import os
import re
import shutil
import subprocess
from pathlib import Path

from deployment import SAMPLES, make_original
from harness import cases
from harness.etcd import run
from partition import enter_namespaces

TABLE = Path(__file__).resolve().with_name("start_outcomes.txt")
SCRATCH = Path("/run/outcomes")  # in memory, because each start syncs a dozen times
MEMBERS = "initLimit=10\nsyncLimit=5\n" + "".join(f"server.{n}=127.0.0.1:{2880 + n}:{3880 + n}\n" for n in (1, 2, 3))
# The directory of the sample, whether it has a dataLogDir, and further settings.
ROLES = {"standalone": ("standalone/1", False, ""),
         "standalone with dataLogDir": ("standalone/1", True, ""),
         "member": ("standalone/1", False, MEMBERS),
         "member with dataLogDir": ("ensemble/1", True, MEMBERS)}
SMALL_FILES = ["FORMAT", "BASE", "epochs", "HISTORY", "PLACE", "ID", "DIRECTORY_ID", "LOCK", "SCRUB", "BACKUP", "PAIR"]
MARKS = ["DAMAGE", "RESTORING", "IMPORTING", "IMPORTED", "EXPORTED", "INITIALIZED"]
# DATA and LOG are the paddock directories of dataDir and dataLogDir.
CHANGES = [
    "nothing",
    "copy",
    *(f"remove DATA/{name}" for name in [*SMALL_FILES, "history", "checkpoint", "checkpoint/CURRENT", "checkpoint/MANIFEST-*",
                                         "checkpoint/*.ldb", "../version-2"]),
    *(f"remove LOG/{name}" for name in ["FORMAT", "PAIR", "spare.log", "wal", "wal/END.log.new", "wal/*.log"]),
    "remove DATA",
    "remove LOG",
    "remove DATA, remove LOG",
    *(f"corrupt DATA/{name}" for name in ["FORMAT", "BASE", "epochs", "HISTORY", "PLACE", "DIRECTORY_ID", "PAIR", "checkpoint/CURRENT"]),
    "corrupt LOG/wal/END.log.new",
    *(f"add DATA/{name}" for name in [*MARKS, "FORMAT.new", "recovery-request", "../initialize", "snapshot.7",
                                      "checkpoint.7/CURRENT", "damaged-1/epochs"]),
    "add LOG/wal.7/0000000000000001.log",
    *(f"add DATA/{name}, remove DATA/FORMAT" for name in ["DAMAGE", "RESTORING", "IMPORTING"]),
    "add DATA/RESTORING, remove DATA/epochs",
    "remove DATA, remove LOG, add DATA/DAMAGE",
    "export",
    "export, remove DATA, remove LOG",
    "export, remove DATA/FORMAT",
    "export, remove DATA/epochs",
    "export, add DATA/IMPORTING",
    "export, remove LOG",
]
# The first of these parts in an outcome selects the plan that --check must print.
PLANS = {"disk_missing": "^wait without a vote", "quarantines": "^quarantine", "starts empty": "^start without data", "opens": "open the data|^import"}


class Directories:
    """A fresh copy of one server's directories."""

    def __init__(self, sample, role):
        source, has_log_dir, settings = ROLES[role]
        self.root = SCRATCH / "server"
        shutil.rmtree(self.root, ignore_errors=True)
        shutil.copytree(sample / source, self.root)
        self.data = self.root / "data/paddock"
        self.log = self.root / "log/paddock" if has_log_dir else self.data
        if not self.log.exists():  # as the server advises for a new dataLogDir
            self.log.mkdir(parents=True)
            for path in [*self.data.glob("wal*"), *self.data.glob("spare.log")]:
                path.rename(self.log / path.name)
            shutil.copy(self.data / "FORMAT", self.log)
        self.config = self.root / "zoo.cfg"
        self.config.write_text(f"dataDir={self.data.parent}\ndataLogDir={self.log.parent}\nclientPort=2181\npreAllocSize=1024\n"
                               f"admin.enableServer=false\nextendedTypesEnabled=true\npaddock.history.hours=1000000\n{settings}")

    def apply(self, change):
        """Returns False if the sample lacks the file."""
        if change != "copy":
            make_original(self.data)
        applied = [self.apply_step(*step.split(" ")) for step in change.split(", ")]
        return applied[0]

    def apply_step(self, verb, name=""):
        pattern = name.replace("DATA", str(self.data)).replace("LOG", str(self.log))
        if verb == "export":
            run(cases.options.server, "--export", self.config, self.data.parent)
        elif verb == "add":
            Path(pattern).parent.mkdir(exist_ok=True)
            Path(pattern).write_text("left over")
        elif name:
            found = sorted(SCRATCH.glob(os.path.relpath(pattern, SCRATCH)))
            if not found:
                return False
            if verb == "corrupt":
                found[-1].write_bytes(b"x" * found[-1].stat().st_size)
            else:
                run("rm", "-r", found[-1])
        return True

    def fingerprint(self):
        return {path: (about.st_ino, about.st_size, about.st_mtime_ns) for path in self.root.rglob("*") for about in [path.stat()]}

    def check(self):
        """Returns the plan that --check prints, or "refuses" and the cause."""
        before = self.fingerprint()
        done = subprocess.run([cases.options.server, "--check", self.config], capture_output=True, text=True, check=False)
        assert self.fingerprint() == before, "--check has changed a file"
        return re.search("^plan: (.*)", done.stdout, re.MULTILINE)[1] if done.returncode == 0 else "refuses: " + done.stdout.splitlines()[-2]

    def start(self):
        """Returns the first event of each name, up to the point where the server listens or exits."""
        events = {}
        with subprocess.Popen([cases.options.server, self.config], stderr=subprocess.PIPE, text=True) as server:
            for line in server.stderr:
                event = re.search(r" event=(\w+)", line)
                events.setdefault(event and event[1], line)
                if "listening" in events:
                    server.kill()
                    break
        return events

    def cause(self, line):
        """Returns the first sentence of an event's reason."""
        return self.abbreviate(re.split(r'\. |" |"$', line.split('reason="')[1])[0].strip())

    def abbreviate(self, text):
        """Removes the paths and numbers that differ between runs and samples."""
        text = text.replace(str(self.data), "DATA").replace(str(self.log), "LOG").replace(f"{self.root}/", "")
        return re.sub(r"0x[0-9a-f]+|\d{3,}", "N", text)

    def describe(self, events, last_zxid):
        if "listening" not in events:
            return f"refuses: {self.cause(events['not_started'])}"
        parts = [{last_zxid: "opens", "0x0": "starts empty"}.get(last_logged(events), "opens a part")]
        if "data_taken_over" in events:
            parts.append("imports")
        if "leftover_files" in events:
            files = re.search(r'files="?([^" ]+)', events["leftover_files"].split("count=")[1])[1]
            parts.append("leftovers " + " ".join(Path(path).name for path in files.split(",")))
        parts += [f"keeps {path.name}" for path in (self.root / "data").glob("version-2.imported*")]
        if any(self.root.glob("*/paddock/damaged-*/[!e]*")):
            parts.append("quarantines")
        parts += [f"{name}: {self.cause(events[name])}" for name in ("damaged", "disk_missing") if name in events]
        return ", ".join(parts)


def last_logged(events):
    assert "recovered" in events, events
    return re.search(r"last_logged=(\w+)", events["recovered"])[1]


class StartOutcomes(cases.ServerCase):
    maxDiff = None

    def outcomes_of(self, sample, role):
        """Yields each change that applies to the sample, with its outcome."""
        last_zxid = last_logged(Directories(sample, role).start())
        for change in CHANGES:
            directories = Directories(sample, role)
            if directories.apply(change):
                plan = directories.check()
                outcome = directories.describe(directories.start(), last_zxid)
                self.assert_predicts(directories.abbreviate(plan), outcome, f"{sample.name} | {role} | {change}")
                yield change, outcome

    def assert_predicts(self, plan, outcome, row):
        if outcome.startswith("refuses"):
            self.assertTrue(plan.startswith(outcome.replace('\\"', '"')), f"{row}: {plan}")
        else:
            self.assertRegex(plan, next(pattern for part, pattern in PLANS.items() if part in outcome), row)

    def test_every_start_has_the_recorded_outcome(self):
        rows = collections.defaultdict(lambda: collections.defaultdict(list))
        archives = sorted(SAMPLES.glob("*.tar.xz"))
        for archive in archives:
            sample = SCRATCH / archive.name.removesuffix(".tar.xz")
            sample.mkdir(parents=True)
            run("tar", "--extract", "--file", archive, "-C", sample, "./standalone", "./ensemble/1")
            # The older samples run only in the roles that they were stored in.
            for role in ROLES if archive == archives[-1] else ("standalone", "member with dataLogDir"):
                for change, outcome in self.outcomes_of(sample, role):
                    rows[list(ROLES).index(role), CHANGES.index(change)][outcome].append(sample.name)
        lines = [f"{list(ROLES)[role]} | {CHANGES[change]} | {outcome}" + (f" | {' '.join(samples)}" if len(outcomes) > 1 else "")
                 for (role, change), outcomes in sorted(rows.items()) for outcome, samples in outcomes.items()]
        if os.environ.get("PADDOCK_REWRITE"):
            TABLE.write_text("".join(f"{line}\n" for line in lines))
        self.assertEqual(lines, TABLE.read_text().splitlines())


if __name__ == "__main__":
    enter_namespaces()
    cases.main()
